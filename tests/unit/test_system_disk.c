/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which devices this system runs from, as /proc and /sys show them. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "daemons/shared/disks/system_disk.h"

/* / is on the volume 253:5, which is on the mirror 253:2 and the disk 8:0; /usr on the mirror 253:3; /srv on 253:4. */
static const char make[] =
	"cd \"$1\" && mkdir -p dev/block/253:5/slaves/dm-2 dev/block/253:5/slaves/sda "
	"dev/block/253:3 dev/block/253:4 && echo 253:5 >dev/block/253:5/dev && "
	"echo 253:2 >dev/block/253:5/slaves/dm-2/dev && echo 8:0 >dev/block/253:5/slaves/sda/dev "
	"&& "
	"echo 253:3 >dev/block/253:3/dev && echo 253:4 >dev/block/253:4/dev && "
	"printf '%s\\n' '22 1 253:5 / / rw,relatime shared:1 - ext4 /dev/mapper/vg-root rw' "
	"'23 22 0:21 / /proc rw shared:13 - proc proc rw' "
	"'24 22 253:3 / /usr ro shared:2 - ext4 /dev/mapper/usr ro' "
	"'25 22 253:4 / /srv rw shared:3 - gfs2 /dev/mapper/srv rw' >mountinfo";

static char root[] = "/tmp/clogd-system-XXXXXX";

static int run(const char *script)
{
	char command[2048];

	(void)snprintf(command, sizeof(command), "set -- %s; %s", root, script);
	return system(command);
}

static int begin(void **state)
{
	(void)state;
	return mkdtemp(root) ? run(make) : -1;
}

static int end(void **state)
{
	(void)state;
	return run("rm -r \"$1\"");
}

static bool is_system(unsigned major_number, unsigned minor_number)
{
	char mountinfo[64];

	(void)snprintf(mountinfo, sizeof(mountinfo), "%s/mountinfo", root);
	return system_disk_is(mountinfo, root, major_number, minor_number);
}

static void the_programs_are_on_some_devices(void **state)
{
	(void)state;
	assert_true(is_system(253, 5));
	assert_true(is_system(253, 2));
	assert_true(is_system(8, 0));
	assert_true(is_system(253, 3));
	assert_false(is_system(253, 4));
	assert_false(is_system(253, 9));
	assert_false(system_disk_is("/nonexistent", root, 253, 5));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_programs_are_on_some_devices),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
