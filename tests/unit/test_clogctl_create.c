/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl create` refuses what would destroy data or not work, and the boot leaves Pacemaker's mirrors alone. */
#include "tests/unit/unit.h"

#include <string.h>
#include <unistd.h>

#include "daemons/clogctl/labels/create_check.h"
#include "daemons/shared/start/labelled_cib.h"

#define MIB UINT64_C(2048) /* sectors */

static struct create_request request;
static struct create_plan plan;
static struct guard guard;
static struct create_disk *const a = &request.disks[0];
static struct create_disk *const b = &request.disks[1];
static struct create_disk *const spare = &request.disks[2];

/* Blank disks of 16 MiB. */
static int begin(void **state)
{
	static const char *const paths[] = {"A", "B", "S"};

	(void)state;
	request = (struct create_request){
		.name = "data", .count = 3, .spare_count = 1, .region_size_sectors = 1024};
	for (size_t i = 0; i < request.count; i++)
		request.disks[i] = (struct create_disk){
			.path = paths[i],
			.disk = {.sectors = 16 * MIB, .sector_bytes = 512, .hardware_id = "naa.1"},
			.contents.is_empty = true,
			.extent = {.disk = {*paths[i]}, .sectors = 1},
			.whole = {.disk = {*paths[i]}, .sectors = 1}};
	return 0;
}

static void assert_size(uint64_t sectors)
{
	if (!create_check(&request, &plan, &guard))
		fail_msg("%s", plan.reason);
	assert_string_equal(guard.losses, "");
	assert_int_equal(plan.size_sectors, sectors);
}

static void assert_loss(const char *words)
{
	assert_true(create_check(&request, &plan, &guard));
	if (!strstr(guard.losses, words))
		fail_msg("\"%s\" lacks \"%s\"", guard.losses, words);
	*guard.losses = '\0';
}

static void assert_refused(const char *words)
{
	assert_false(create_check(&request, &plan, &guard));
	if (!strstr(plan.reason, words))
		fail_msg("\"%s\" lacks \"%s\"", plan.reason, words);
}

static void a_damaged_mirror_is_not_created_anew(void **state)
{
	(void)state;
	b->disk.label = (struct label){
		.kind = LABEL_DAMAGED, .header.name = "data", .record.generation = 2};
	assert_refused("clogctl repair");
	request.name = "other";
	assert_loss("B is not empty: it has the label of data");
}

static void a_leg_without_a_label_is_not_free(void **state)
{
	(void)state;
	a->is_unlabelled_leg = true;
	assert_loss("belongs to a mirror");
}

static void the_smallest_leg_decides_the_size(void **state)
{
	(void)state;
	a->disk.sectors = 100 * MIB;
	b->disk.sectors += 1;
	assert_size(13 * MIB);
	assert_int_equal(plan.reserved_sectors, 1024);
	spare->disk.sectors -= 1025;
	assert_refused("S is too small");
	request.size_sectors = 10 * MIB + 1;
	assert_size(10 * MIB + 1);
	request.size_sectors = 0;
	b->disk.sectors = MIB;
	assert_refused("B is too small");
}

static void sectors_and_regions_must_fit(void **state)
{
	(void)state;
	b->disk.sector_bytes = 4096;
	assert_refused("B has sectors of 4096 bytes");
	a->disk.sector_bytes = spare->disk.sector_bytes = 4096;
	request.size_sectors = MIB + 1;
	assert_refused("--size is not a multiple");
	request.size_sectors = 0;
	request.region_size_sectors = 4;
	assert_refused("--region-size");
	request.region_size_sectors = 1000;
	assert_refused("--region-size");
	request.region_size_sectors = 8 * MIB;
	assert_refused("larger than the mirror");
}

static void contents_are_losses_and_users_are_refusals(void **state)
{
	(void)state;
	spare->contents.is_empty = false;
	assert_loss("S is not empty: it has data without a signature");
	strcpy(spare->contents.signature.type, "xfs");
	assert_loss("S is not empty: it has the signature of xfs");
	b->disk.label = (struct label){
		.kind = LABEL_VALID, .header = {.name = "old"}, .record = {.generation = 1}};
	assert_loss("B is not empty: it has the label of old");
	b->use = LABELLED_IN_USE;
	assert_refused("B is in use");
	b->use = LABELLED_UNDECIDED;
	assert_refused("cannot tell");
	strcpy(a->users.mount_point, "/srv");
	assert_refused("A is in use");
	*a->users.mount_point = '\0';
	b->extent = a->extent;
	assert_refused("A and B are the same disk");
}

static void an_interrupted_creation_leaves_nothing_in_the_way(void **state)
{
	(void)state;
	b->disk.label = (struct label){.kind = LABEL_VALID, .header.name = "data"};
	assert_loss("B is not empty");
	b->contents.is_left_over = true;
	assert_size(13 * MIB);
}

static void kept_data_is_not_cut_off(void **state)
{
	(void)state;
	request.keeps_data = true;
	strcpy(a->probe.signature.type, "ext4");
	a->probe.file_system_bytes = 12 * MIB * 512;
	assert_refused("B is too small");
	request.size_sectors = 12 * MIB;
	assert_size(12 * MIB);
	request.size_sectors -= 8;
	assert_refused("would cut off");
	a->probe.file_system_bytes = 0;
	assert_loss("may cut off");
	request.size_sectors = 0;
	b->disk.sectors = spare->disk.sectors = 18 * MIB;
	assert_size(16 * MIB);
	assert_int_equal(plan.reserved_sectors, 0);
	*a->disk.hardware_id = '\0';
	assert_refused("A has no WWID");
}

static void disks_that_protect_nothing_need_a_confirmation(void **state)
{
	(void)state;
	spare->whole = b->whole;
	assert_loss("B and S are on the same disk");
	request.keeps_data = true;
	request.size_sectors = 12 * MIB;
	strcpy(a->probe.signature.type, "LVM2_member");
	assert_loss("A is a physical volume");
}

static void only_the_mirror_agent_owns_a_name(void **state)
{
	static const char cib[] =
		"<primitive id=\"a\" class=\"ocf\" provider=\"clogd\" type=\"mirror\">\n"
		" <instance_attributes><nvpair id=\"n\" name=\"name\" value=\"data\"/>\n"
		" <nvpair id=\"u\" name=\"uuid\" "
		"value=\"uuid\"/></instance_attributes></primitive>\n"
		"<primitive id=\"b\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\">\n"
		" <nvpair id=\"m\" name=\"name\" value=\"other\"/></primitive>\n";
	char path[] = "/tmp/clogd-test-XXXXXX";
	int descriptor = mkstemp(path);

	(void)state;
	assert_int_equal(write(descriptor, cib, strlen(cib)), strlen(cib));
	close(descriptor);
	assert_true(labelled_cib_has(path, "data"));
	assert_false(labelled_cib_has(path, "dat"));
	assert_false(labelled_cib_has(path, "uuid"));
	assert_false(labelled_cib_has(path, "other"));
	unlink(path);
	assert_false(labelled_cib_has(path, "data"));
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_smallest_leg_decides_the_size),
		TEST(a_leg_without_a_label_is_not_free),
		TEST(a_damaged_mirror_is_not_created_anew),
		TEST(sectors_and_regions_must_fit),
		TEST(contents_are_losses_and_users_are_refusals),
		TEST(an_interrupted_creation_leaves_nothing_in_the_way),
		TEST(kept_data_is_not_cut_off),
		TEST(disks_that_protect_nothing_need_a_confirmation),
		TEST(only_the_mirror_agent_owns_a_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
