/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/hangs/hang_text.h"

#include "common/text_append.h"

#define CANNOT_END "clogd cannot end I/O that waits "
#define USE_RETRY  "; to limit the wait, set no_path_retry in multipath.conf to a number"

static const char *const causes[HANG_CAUSES] = {
	[HANG_IN_DRIVER] = (CANNOT_END "in the disk's driver; set a timeout there"),
	[HANG_IN_SCSI] = (CANNOT_END "for a SCSI disk; to limit the wait, set its timeout "
				     "(/sys/block/*/device/timeout) and its adapter's eh_deadline"),
	[HANG_IN_ISCSI] = (CANNOT_END "for an iSCSI target; to limit the wait, set "
				      "replacement_timeout in iscsid.conf (with multipath: "
				      "fast_io_fail_tmo) and /sys/block/*/device/timeout"),
	[HANG_IN_FIBRE_CHANNEL] = (CANNOT_END "for a Fibre Channel port; to limit the wait, set "
					      "fast_io_fail_tmo, eh_deadline and "
					      "/sys/block/*/device/timeout"),
	[HANG_IN_NVME] = (CANNOT_END "for an NVMe controller; to limit the wait, set "
				     "nvme_core.io_timeout, and fast_io_fail_tmo for a fabric"),
	[HANG_IN_SUSPENDED] = (CANNOT_END "in a suspended device, which has no timeout; find it "
					  "with 'dmsetup info -c', and resume it"),
	[HANG_IN_MULTIPATH] = ("multipath has no path, and clogd lets the waiting I/O fail after "
			       "disk-timeout"),
	[HANG_NOT_HANDLED] = ("multipath has no path, and clogd is not handling the failed disks "
			      "of this mirror" USE_RETRY),
	[HANG_TIMEOUT_IS_OFF] = ("multipath has no path, and disk-timeout is off" USE_RETRY),
	[HANG_NO_OTHER_LEG] = "no other leg can take over, so I/O waits until a disk is back",
	[HANG_SHARED_WITH_MIRROR] = ("I/O waits until multipath has a path again, because another "
				     "mirror cannot do without that multipath device"),
	[HANG_SHARED_WITH_USER] = ("multipath has no path, and another volume on that device is "
				   "in use and would get errors" USE_RETRY),
	[HANG_LEFT_BEHIND] =
		("writes continue without that disk, but until its driver ends the waiting I/O, "
		 "the mirror can get no other legs and cannot be stopped"),
};

void hang_text_disks(char *text, size_t size, uint16_t places, const uint32_t *nodes, size_t count)
{
	const char *between = "";

	for (unsigned int place = 0; place <= LEGS_LOG_PLACE; place++) {
		unsigned int later = (unsigned int)places >> (place + 1);

		if (!(places & (1U << place)))
			continue;
		if (place == LEGS_LOG_PLACE)
			text_append(text, size, "%sthe log device", between);
		else
			text_append(text, size, "%sleg %u", between, place + 1);
		between = later & (later - 1) ? ", " : " and ";
	}
	text_append(text, size, " %s on node%s", places & (places - 1) ? "hang" : "hangs",
		    count > 1 ? "s" : "");
	for (size_t i = 0; i < count; i++)
		text_append(text, size, "%s %u", i ? "," : "", nodes[i]);
}

void hang_text_cause(char *text, size_t size, enum hang_cause cause, bool is_frozen)
{
	if (cause == HANG_NOT_HANDLED && is_frozen)
		text_append(text, size,
			    "multipath has no path, and clogd gives up no disk while it waits for "
			    "quorum or fencing");
	else
		text_append(text, size, "%s", causes[cause]);
}
