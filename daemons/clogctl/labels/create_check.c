/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/labels/create_check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "daemons/clogctl/print/text.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/files/label_file.h"

#define MIB_SECTORS 2048

void create_check_survey(struct create_request *request)
{
	for (struct create_disk *disk = request->disks; disk < request->disks + request->count;
	     disk++) {
		unsigned int major_number = 0;
		unsigned int minor_number = 0;
		uint64_t number;

		(void)device_node_parse(disk->disk.number, &major_number, &minor_number);
		number = makedev(major_number, minor_number);
		disk_extent_find(LEG_DISK_SYSFS, number, &disk->extent);
		disk_extent_find_whole(LEG_DISK_SYSFS, number, &disk->whole);
		disk_users_find(LEG_DISK_SYSFS, "/proc/self/mountinfo", number, &disk->users);
		label_disk_read(&disk->disk, 1, LABEL_DISK_PATIENT_MS);
		if (!disk->disk.error)
			disk_probe_all(&disk->path, 1, LABEL_DISK_PATIENT_MS, &disk->probe);
		if (!disk->disk.error && !disk->probe.error)
			disk_loss_read(disk->path, &disk->disk.label, &disk->contents);
		disk->is_unlabelled_leg =
			*label_file_find_unlabelled(disk->disk.hardware_id, "").name;
		if (*disk->disk.label.header.uuid)
			disk->use = labelled_find_use(&disk->disk.label);
	}
}

static bool __attribute__((format(printf, 2, 3)))
refuse(struct create_plan *plan, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(plan->reason, sizeof(plan->reason), format, values);
	va_end(values);
	return false;
}

struct size {
	char text[TEXT_NUMBER];
};

static struct size size_of(uint64_t sectors)
{
	struct size size;

	text_bytes(size.text, sizeof(size.text), sectors * SECTOR_BYTES);
	return size;
}

/* --- each disk --- */

static bool is_kept(const struct create_request *request, const struct create_disk *disk)
{
	return request->keeps_data && disk == request->disks;
}

static bool check_use(const struct create_request *request, const struct create_disk *disk,
		      struct create_plan *plan)
{
	const char *mirror = disk->disk.label.header.name;
	int error = disk->disk.error ? disk->disk.error : disk->probe.error;

	if (!error)
		error = disk->contents.error;
	if (error)
		return refuse(plan, "cannot read %s: %s", disk->path, label_disk_error_text(error));
	for (const struct create_disk *other = request->disks; other < disk; other++)
		if (disk_extents_overlap(&other->extent, &disk->extent))
			return refuse(plan, "%s and %s are the same disk, or overlap", other->path,
				      disk->path);
	if (disk->use == LABELLED_IN_USE && !label_disk_is_clone(&disk->disk))
		return refuse(plan, "%s is in use: it belongs to the mirror %s, which is up",
			      disk->path, mirror);
	if (disk->use == LABELLED_UNDECIDED || disk->use == LABELLED_NO_DAEMON)
		return refuse(
			plan,
			"%s has the label of %s, and clogd cannot tell yet whether a node uses it",
			disk->path, mirror);
	if (*disk->users.mount_point)
		return refuse(plan, "%s is in use: it is mounted on %s", disk->path,
			      disk->users.mount_point);
	if (disk->users.holder_count)
		return refuse(plan, "%s is in use by the device %s", disk->path,
			      disk->users.holders[0]);
	return true;
}

static bool check_contents(const struct create_request *request, const struct create_disk *disk,
			   struct create_plan *plan)
{
	const struct label *label = &disk->disk.label;
	const char *mirror = *label->header.name ? label->header.name : "an unknown mirror";

	if (is_kept(request, disk) && label->kind != LABEL_NONE)
		return refuse(
			plan,
			"%s has the label of %s, so its data does not begin at its first sector; "
			"if "
			"that is only left over from an earlier use, erase it with 'clogctl wipe'",
			disk->path, mirror);
	if (is_kept(request, disk))
		return *disk->disk.hardware_id ||
		       refuse(plan,
			      "%s has no WWID, serial number or UUID, and without a label it could "
			      "not be found again: give it one, for example in the hypervisor",
			      disk->path);
	/* A new mirror would not know which of the legs has the newest data, nor perhaps where that begins. */
	if ((label->kind == LABEL_DAMAGED || label->is_overwritten) && label->record.generation &&
	    strcmp(mirror, request->name) == 0)
		return refuse(plan,
			      "%s has a damaged label of %s: to keep the data, see 'clogctl repair "
			      "--help'; to give it up, erase the label with 'clogctl wipe'",
			      disk->path, mirror);
	return true;
}

static const char *describe_fate(const struct create_request *request,
				 const struct create_disk *disk)
{
	if (request->is_nosync)
		return "The label would overwrite its first MiBs, and the rest would show in the "
		       "mirror";
	if (disk != request->disks ||
	    (!request->is_full_copy && disk->disk.label.kind != LABEL_NONE))
		return "";
	return request->is_full_copy
		       ? "Its first MiBs would be lost, and the rest would show in the mirror"
		       : "That would be lost (--keep-data would mirror it instead)";
}

static void add_losses(const struct create_request *request, const struct create_disk *disk,
		       struct guard *guard)
{
	const struct label *label = &disk->disk.label;
	bool is_repeated = disk->contents.is_left_over && !*disk->disk.signature &&
			   strcmp(label->header.name, request->name) == 0;

	if (disk->is_unlabelled_leg)
		guard_add_loss(guard,
			       "%s has no label, but belongs to a mirror that 'clogctl examine' "
			       "shows, which would lose that disk",
			       disk->path);
	else if (!is_kept(request, disk) && !is_repeated)
		disk_loss_add(guard, disk->path, label, &disk->contents,
			      describe_fate(request, disk));
}

/* A file system cannot be mounted from a disk that the mirror holds, but LVM's volumes can share that disk with the mirror. */
static void add_risks(const struct create_request *request, const struct create_disk *disk,
		      struct guard *guard)
{
	for (const struct create_disk *other = request->disks; other < disk; other++)
		if (disk_extents_overlap(&other->whole, &disk->whole))
			disk_loss_add_shared(guard, other->path, disk->path);
	if (is_kept(request, disk) && strcmp(disk->probe.signature.type, "LVM2_member") == 0)
		guard_add_risk(
			guard,
			"%s is a physical volume, so LVM may use it directly, and its writes "
			"would bypass the mirror. Create an empty mirror and use pvmove, or "
			"reject that disk in LVM's global_filter on all nodes",
			disk->path);
}

/* The mirror gets the largest sectors of its legs, and what is on it may need smaller ones. */
static bool check_sectors(const struct create_request *request, const struct create_disk *disk,
			  struct create_plan *plan)
{
	const struct create_disk *first = request->disks;

	if (disk->disk.sector_bytes > LABEL_BLOCK_BYTES)
		return refuse(plan, "%s has sectors of %" PRIu32 " bytes; at most %u are supported",
			      disk->path, disk->disk.sector_bytes, LABEL_BLOCK_BYTES);
	if (disk->disk.sector_bytes == first->disk.sector_bytes)
		return true;
	return refuse(plan,
		      "%s has sectors of %" PRIu32 " bytes, but %s of %" PRIu32
		      ": name disks with the same logical sector size",
		      disk->path, disk->disk.sector_bytes, first->path, first->disk.sector_bytes);
}

/* --- the mirror --- */

static bool check_regions(const struct create_request *request, struct create_plan *plan)
{
	uint64_t region = request->region_size_sectors;
	uint64_t least = plan->sector_bytes / SECTOR_BYTES > LOGARGS_REGION_SIZE_MIN
				 ? plan->sector_bytes / SECTOR_BYTES
				 : LOGARGS_REGION_SIZE_MIN;

	if ((region & (region - 1)) || region < least || region > UINT32_MAX)
		return refuse(plan, "--region-size: %s is not a power of two from %s to 1 TiB",
			      size_of(region).text, size_of(least).text);
	if (request->size_sectors * SECTOR_BYTES % plan->sector_bytes)
		return refuse(plan,
			      "--size is not a multiple of the disks' sectors of %" PRIu32 " bytes",
			      plan->sector_bytes);
	return true;
}

static const struct create_disk *find_smallest(const struct create_request *request, size_t count)
{
	const struct create_disk *smallest = request->disks + request->keeps_data;

	for (const struct create_disk *disk = smallest; disk < request->disks + count; disk++)
		if (disk->disk.sectors < smallest->disk.sectors)
			smallest = disk;
	return smallest;
}

static bool check_kept_size(const struct create_request *request, struct create_plan *plan)
{
	const struct create_disk *first = request->disks;
	uint64_t needed = first->probe.file_system_bytes / SECTOR_BYTES;

	if (plan->size_sectors > first->disk.sectors)
		return refuse(plan, "%s has %s, which is less than --size", first->path,
			      size_of(first->disk.sectors).text);
	if (plan->size_sectors < needed)
		return refuse(plan, "%s has a file system of %s, which --size would cut off",
			      first->path, size_of(needed).text);
	return true;
}

static void add_cut_off(const struct create_request *request, const struct create_plan *plan,
			struct guard *guard)
{
	const struct create_disk *first = request->disks;

	if (request->keeps_data && plan->size_sectors < first->disk.sectors &&
	    !first->probe.file_system_bytes && *first->probe.signature.type)
		guard_add_loss(guard, "--size may cut off the contents of %s (%s)", first->path,
			       first->probe.signature.type);
}

static bool choose_size(const struct create_request *request, struct create_plan *plan)
{
	const struct create_disk *leg =
		find_smallest(request, request->count - request->spare_count);
	const struct create_disk *smallest = find_smallest(request, request->count);
	uint32_t region = (uint32_t)request->region_size_sectors;
	uint64_t size = request->size_sectors;
	uint64_t offset;
	uint64_t taken;

	if (!size && request->keeps_data)
		size = request->disks[0].disk.sectors;
	label_lay_out(size && size < leg->disk.sectors ? size : leg->disk.sectors, region,
		      &plan->layout);
	offset = plan->layout.data_offset_bytes / SECTOR_BYTES;
	/* A disk that keeps its data has no room for the reserve. */
	plan->reserved_sectors = request->keeps_data ? 0 : region;
	taken = offset + plan->reserved_sectors;
	if (!size && leg->disk.sectors > taken)
		size = (leg->disk.sectors - taken) / MIB_SECTORS * MIB_SECTORS;
	plan->size_sectors = size;
	if (request->keeps_data && !check_kept_size(request, plan))
		return false;
	if (smallest->disk.sectors < taken + (size > MIB_SECTORS ? size : MIB_SECTORS))
		return refuse(
			plan,
			"%s is too small: it has %s, and needs %s for the data and %s for the "
			"label and the log",
			smallest->path, size_of(smallest->disk.sectors).text,
			size_of(size ? size : MIB_SECTORS).text, size_of(taken).text);
	if (region > size)
		return refuse(plan, "a region of %s is larger than the mirror, which has %s",
			      size_of(region).text, size_of(size).text);
	if (label_room_sectors(&plan->layout, smallest->disk.sectors, region) <
	    size + plan->reserved_sectors)
		return refuse(
			plan,
			"the mirror would have too many regions: give a larger --region-size");
	return true;
}

bool create_check(const struct create_request *request, struct create_plan *plan,
		  struct guard *guard)
{
	const struct create_disk *end = request->disks + request->count;

	*plan = (struct create_plan){.sector_bytes = request->disks[0].disk.sector_bytes};
	for (const struct create_disk *disk = request->disks; disk < end; disk++)
		if (!check_use(request, disk, plan) || !check_contents(request, disk, plan) ||
		    !check_sectors(request, disk, plan))
			return false;
	if (!check_regions(request, plan) || !choose_size(request, plan))
		return false;
	for (const struct create_disk *disk = request->disks; disk < end; disk++) {
		add_losses(request, disk, guard);
		add_risks(request, disk, guard);
	}
	add_cut_off(request, plan, guard);
	return true;
}
