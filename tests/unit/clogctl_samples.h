/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Statuses as a daemon sends them, for the tests of what clogctl prints; and printing into a string. */
#ifndef CLOGD_TESTS_UNIT_CLOGCTL_SAMPLES_H
#define CLOGD_TESTS_UNIT_CLOGCTL_SAMPLES_H

#include <stdio.h>

#include "daemons/clogctl/answers/status.h"

/* One node of three, with a log for each state: see the names. */
#define SAMPLE_NODE                                                                              \
	"{\"id\":2,\"version\":\"0.1.0\",\"protocol\":1,\"quorate\":true,\"joined\":true,"       \
	"\"members\":[1,2,3],\"uptime_s\":4000,\"log_level\":\"info\",\"settings\":{\"window\":" \
	"1024,"                                                                                  \
	"\"hold_ms\":5000,\"fencing\":true},\"counters\":{\"kernel_requests\":17}}"
#define SAMPLE_LOG(name, uuid, state, reason, in_sync, rest)                          \
	"{\"uuid\":\"" uuid "\",\"name\":\"" name                                     \
	"\",\"type\":\"clustered-disk\",\"state\":\"" state "\",\"reason\":\"" reason \
	"\",\"region_size\":1024,\"regions\":128,\"in_sync\":" #in_sync               \
	",\"active_on\":[1,2,3],\"log_writer\":1,\"log_device\":{\"device\":\"/dev/"  \
	"log\",\"health\":\"A\"},"                                                    \
	"\"instances\":[{\"luid\":1,\"state\":\"active\"}]," rest                     \
	"\"counters\":{\"requests\":40,\"flushes\":7}}"
#define SAMPLE_FINE SAMPLE_LOG("fine", "LVM-abcfine", "active", "", 128, "")
#define SAMPLE_MARKED                                                                    \
	SAMPLE_LOG("marked", "LVM-abcmarked", "active", "", 128,                         \
		   "\"dirty\":12,\"retained\":3,\"marked\":[{\"node\":1,\"regions\":5}," \
		   "{\"node\":3,\"regions\":8}],")
#define SAMPLE_COPYING                                             \
	SAMPLE_LOG("copying", "LVM-abccopying", "active", "", 127, \
		   "\"resyncing\":[{\"node\":2,\"region\":9}],\"resync_limit\":104857600,")
#define SAMPLE_DIFFERS                                                              \
	SAMPLE_LOG("differs", "LVM-abcdiffers", "active", "", 128,                  \
		   "\"verified\":{\"node\":3,\"ended\":1700000000,\"regions\":128," \
		   "\"differing\":2,\"unproven\":1,\"unreadable\":0},")
/* The second leg failed, and the third one was taken out. */
#define SAMPLE_DEGRADED                                                                      \
	SAMPLE_LOG("degraded", "LVM-abcdegraded", "active", "leg 3 of 3 was taken out", 128, \
		   "\"degraded\":true,\"missed\":24,\"legs\":[{\"state\":\"in use\"},"       \
		   "{\"state\":\"not in use\",\"failing_on\":[],\"taken_out\":false,"        \
		   "\"returns_after_s\":60,\"since\":1700000000,\"failed_on\":[1,3]},"       \
		   "{\"state\":\"not in use\",\"failing_on\":[],\"taken_out\":true,"         \
		   "\"returns_after_s\":30}],")
/* At 512 KiB a second, 16 regions of it are left. */
#define SAMPLE_RESYNC                                            \
	SAMPLE_LOG("resync", "LVM-abcresync", "active", "", 112, \
		   "\"resyncing\":[{\"node\":2,\"region\":9}],\"resync_rate\":524288,")
/* No leg works, one is out of use already, and the log is in memory. */
#define SAMPLE_STUCK                                                                              \
	"{\"uuid\":\"LVM-abcstuck\",\"name\":\"stuck\",\"type\":\"clustered-core\","              \
	"\"state\":\"active\",\"reason\":\"no leg works here: writes wait\","                     \
	"\"region_size\":1024,\"regions\":128,\"in_sync\":128,\"active_on\":[1,2,3],"             \
	"\"log_device\":{\"device\":\"\",\"health\":\"A\",\"in_memory\":true,\"in_memory_s\":75," \
	"\"failing_on\":[1,2]},\"instances\":[{\"luid\":1,\"state\":\"active\"}],"                \
	"\"writes_wait\":true,\"degraded\":true,\"missed\":24,\"legs\":[{\"state\":\"in use\","   \
	"\"failing_on\":[1,2,3]},{\"state\":\"not in use\",\"failing_on\":[2]}]}"
#define SAMPLE_HANGING                                                       \
	"{\"uuid\":\"disks\",\"name\":\"disks\",\"regions\":1,\"hanging\":[" \
	"{\"disk\":\"leg\",\"leg\":2,\"nodes\":[1,3]},{\"disk\":\"log\",\"nodes\":[2]}]}"
/* A disk in each state. */
#define SAMPLE_DISKS                                                                               \
	"{\"uuid\":\"disks\",\"name\":\"disks\",\"type\":\"clustered-core\",\"state\":\"active\"," \
	"\"region_size\":1024,\"regions\":128,\"in_sync\":120,\"active_on\":[1,2,3],"              \
	"\"device_set\":1,"                                                                        \
	"\"degraded\":true,\"missed\":24,\"log_device\":{\"in_memory\":true,\"failing_on\":[3],"   \
	"\"path\":\"/dev/sde\",\"id\":\"naa.5\"},\"legs\":["                                       \
	"{\"state\":\"in use\",\"path\":\"/dev/mapper/a\",\"id\":\"naa.1\"},"                      \
	"{\"state\":\"copying\",\"path\":\"/dev/sdb\",\"id\":\"naa.2\",\"lacks\":8},"              \
	"{\"state\":\"not in "                                                                     \
	"use\",\"path\":\"\",\"id\":\"naa.3\",\"lacks\":24,\"failing_on\":[1,2]},"                 \
	"{\"state\":\"not in use\",\"path\":\"/dev/sdd\",\"lacks\":24,\"taken_out\":true}]}"
#define SAMPLE_CHANGING                                              \
	SAMPLE_LOG(                                                  \
		"changing", "LVM-abcchanging", "suspended", "", 128, \
		"\"legs\":[{\"state\":\"in use\"},{\"state\":\"in use\"}],\"changing_legs\":[3],")
#define SAMPLE_FROZEN SAMPLE_LOG("frozen", "LVM-abcfrozen", "frozen", "no | quorum", 128, "")
#define SAMPLE_LOST                                          \
	SAMPLE_LOG("lost", "LVM-xyzlost", "active", "", 120, \
		   "\"waits_for_fencing\":true,\"unfenced\":[3],")
#define SAMPLE_NAMELESS                                                             \
	SAMPLE_LOG("", "LVM-0123456789012345678901234567890123456789", "suspended", \
		   "not in use on this node", 128, "")

/* Node 1 of two, which are parted and both quorate. */
#define SAMPLE_HALF                                                                           \
	"{\"node\":{\"id\":1,\"version\":\"0.1.0\",\"members\":[1],\"rivals\":[2]},\"logs\":" \
	"[" SAMPLE_FROZEN "]}"

/* The mirror "data" starts on no node. */
#define SAMPLE_MISSING                                                                     \
	"{\"node\":{\"id\":1,\"quorate\":true,\"missing\":[{\"uuid\":\"1-data\",\"name\":" \
	"\"data\"}]},\"logs\":[]}"

#define SAMPLE_STATUS(logs) "{\"node\":" SAMPLE_NODE ",\"logs\":[" logs "]}"

/* Parsed; it must be one. To be freed with status_free(). */
struct status sample_status(const char *text);

/* What was printed, as a string; free(3). */
struct printed {
	char *text;
	size_t size;
	FILE *out;
};
void printed_begin(struct printed *printed);
void printed_end(struct printed *printed); /* the text is there after it */

#endif
