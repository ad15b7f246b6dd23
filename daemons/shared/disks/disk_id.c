/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_id.h"

#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label/label.h"
#include "common/text_append.h"
#include "daemons/shared/dm/dm_table.h"

#define HEX_DIGITS      "0123456789abcdefABCDEF"
#define WWID_DIGITS_MIN 16
#define LVM_ID_LENGTH   64  /* of the volume group and the volume together */
#define LUKS_ID_LENGTH  44  /* "CRYPT-LUKS2-" and the UUID; the name of the mapping follows */
#define DM_UUID_MAX     128 /* a longer one is cut off */
#define VALUE_KEPT      112 /* leaves room for the kind, a hash and partition numbers */

/* The form that makes LVM and libblkid skip a device (dm.c), with the digits of a labelled disk's identity in between. */
#define MEMBER_PREFIX DM_INTERNAL_UUID "00000000000000000000000000"
#define DATA_SUFFIX   "-clogddisk"
#define LOG_SUFFIX    "-clogdlog"

static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

bool disk_id_is_multipath(const char *dm_uuid)
{
	return after(dm_uuid, DISK_ID_MULTIPATH);
}

static bool is_default(const char *word)
{
	/* Hypervisors name a disk without a serial number after its slot. */
	static const char *const slots[] = {
		"drive-*",
		"*QEMU_*_drive-*",
		"*QEMU_*_scsi[0-9]*-hd[0-9]*",
		"*QEMU_*_QM[0-9][0-9][0-9][0-9][0-9]",
		"*persistent-disk-[0-9]*",
	};

	for (size_t i = 0; i < sizeof(slots) / sizeof(slots[0]); i++)
		if (fnmatch(slots[i], word, 0) == 0)
			return true;
	return !word[strspn(word, "0-_:")] || !word[strspn(word, "fF-_:")];
}

/* As udev does for multipath: each run of blanks and special characters becomes one underscore, except at the ends. */
static void make_word(const char *value, size_t length, char word[DISK_ID_VALUE_SIZE])
{
	size_t size = 0;
	bool gap = false;

	/* The kernel prints the NULs that pad a vendor's identifier as "\0". */
	while (length >= 2 && strncmp(value + length - 2, "\\0", 2) == 0)
		length -= 2;
	for (size_t i = 0; i < length && size < DISK_ID_VALUE_SIZE - 2; i++) {
		if (!isalnum((unsigned char)value[i]) && !strchr("#+-.:=@", value[i])) {
			gap = size > 0;
			continue;
		}
		if (gap)
			word[size++] = '_';
		word[size++] = value[i];
		gap = false;
	}
	word[size] = '\0';
}

static void put_part(const char *kind, const char *value, size_t length, char id[DISK_ID_SIZE])
{
	char word[DISK_ID_VALUE_SIZE];

	make_word(value, length, word);
	if (is_default(word))
		return;
	text_append(id, DISK_ID_SIZE, "%s.%.*s", kind, VALUE_KEPT, word);
	if (strlen(word) > VALUE_KEPT)
		text_append(id, DISK_ID_SIZE, "~%016" PRIx64,
			    bytes_hash(BYTES_HASH_START, word, strlen(word)));
}

static void put(const char *kind, const char *value, char id[DISK_ID_SIZE])
{
	put_part(kind, value, strlen(value), id);
}

/* Arrays that give their WWID as a SCSI name string write it in upper case. */
static void put_hex(const char *kind, const char *value, char id[DISK_ID_SIZE])
{
	put(kind, value, id);
	for (char *at = id; *at; at++)
		*at = (char)tolower((unsigned char)*at);
}

static void put_partition(unsigned long partition, char id[DISK_ID_SIZE])
{
	if (*id && partition)
		text_append(id, DISK_ID_SIZE, "/%lu", partition);
}

/* False: it is not in one of the forms that the kernel gives to the WWIDs of SCSI and NVMe disks. */
static bool from_wwid(const char *wwid, char id[DISK_ID_SIZE])
{
	if (after(wwid, "naa."))
		put_hex("naa", after(wwid, "naa."), id);
	else if (after(wwid, "eui."))
		put_hex("eui", after(wwid, "eui."), id);
	else if (after(wwid, "uuid."))
		put_hex("uuid", after(wwid, "uuid."), id);
	else if (after(wwid, "t10."))
		put("t10", after(wwid, "t10."), id);
	else if (after(wwid, "nvme."))
		put("serial", wwid, id);
	else
		return false;
	return true;
}

/* The WWID of a SCSI disk begins with the type of its designator in the VPD page 0x83. That of an NVMe disk is the kernel's. */
static bool from_multipath(const char *wwid, char id[DISK_ID_SIZE])
{
	bool is_hex = strlen(wwid) > WWID_DIGITS_MIN && !wwid[strspn(wwid, HEX_DIGITS)];

	if (*wwid == '3' && is_hex)
		put_hex("naa", wwid + 1, id);
	else if (*wwid == '2' && is_hex)
		put_hex("eui", wwid + 1, id);
	else if (*wwid == '1')
		put("t10", wwid + 1, id);
	else
		return from_wwid(wwid, id);
	return true;
}

bool disk_id_is_named(const char *id, const char *word)
{
	static const char *const prefixes[] = {"/dev/disk/by-id/",
					       "/dev/mapper/",
					       "dm-uuid-",
					       DISK_ID_MULTIPATH,
					       "scsi-",
					       "nvme-",
					       "wwn-",
					       "0x"};
	const char *dot = strchr(id, '.');
	char named[DISK_ID_SIZE] = "";

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (after(word, prefixes[i]))
			word = after(word, prefixes[i]);
	if (!dot)
		return false;
	return strcasecmp(word, id) == 0 || strcasecmp(word, dot + 1) == 0 ||
	       (from_multipath(word, named) && strcmp(named, id) == 0);
}

void disk_id_to_dm_uuid(const char *id, char uuid[DISK_ID_DM_UUID_SIZE])
{
	(void)snprintf(uuid, DISK_ID_DM_UUID_SIZE, MEMBER_PREFIX "%.*s%s", LABEL_ID_DIGITS,
		       id + strlen(LABEL_ID_PREFIX), strchr(id, '/') ? LOG_SUFFIX : DATA_SUFFIX);
}

/* `rest`: what follows MEMBER_PREFIX. */
static void from_member(const char *rest, char id[DISK_ID_SIZE])
{
	const char *suffix = rest + strspn(rest, HEX_DIGITS);
	bool is_log = strcmp(suffix, LOG_SUFFIX) == 0;

	if (suffix == rest + LABEL_ID_DIGITS && (is_log || strcmp(suffix, DATA_SUFFIX) == 0))
		text_append(id, DISK_ID_SIZE, LABEL_ID_PREFIX "%.*s%s", LABEL_ID_DIGITS, rest,
			    is_log ? LABEL_LOG_SUFFIX : "");
}

static void from_whole_map(const char *uuid, bool may_be_cut, char id[DISK_ID_SIZE])
{
	if (after(uuid, MEMBER_PREFIX))
		from_member(after(uuid, MEMBER_PREFIX), id);
	/* clogd's internal devices, and those whose UUID is made of a name or a device number. */
	if (after(uuid, DM_INTERNAL_UUID) || after(uuid, "CRYPT-PLAIN-") || after(uuid, "devnode_"))
		return;
	if (disk_id_is_multipath(uuid) && !may_be_cut &&
	    from_multipath(after(uuid, DISK_ID_MULTIPATH), id))
		return;
	if (after(uuid, "LVM-") && strlen(after(uuid, "LVM-")) == LVM_ID_LENGTH)
		put("lvm", after(uuid, "LVM-"), id);
	else if (after(uuid, "CRYPT-LUKS"))
		put_part("dm", uuid, strnlen(uuid, LUKS_ID_LENGTH), id);
	else
		put("dm", uuid, id);
}

/* kpartx puts "partN-" before the UUID of the whole device. */
static void from_map(const char *uuid, char id[DISK_ID_SIZE])
{
	const char *number = after(uuid, "part");
	char *end = NULL;
	unsigned long partition =
		number && isdigit((unsigned char)*number) ? strtoul(number, &end, 10) : 0;

	if (partition > UINT16_MAX || (partition && *end != '-'))
		partition = 0;
	from_whole_map(partition ? end + 1 : uuid, strlen(uuid) >= DM_UUID_MAX, id);
	put_partition(partition, id);
}

void disk_id_make(enum disk_id_source source, const char *value, unsigned partition,
		  char id[DISK_ID_SIZE])
{
	*id = '\0';
	if (source == DISK_ID_DM_UUID)
		from_map(value, id);
	else if (source == DISK_ID_MD_UUID)
		put_hex("md", value, id);
	else if (source == DISK_ID_SERIAL || !from_wwid(value, id))
		put("serial", value, id);
	put_partition(partition, id);
}
