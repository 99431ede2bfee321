/*-------------------------------------------------------------------------
 *
 * test_mount_point.c
 *		Unit tests of how a mount point is recognized.
 *
 * If this broke, a clone or an upgrade would move a volume, or delete its files.  The other tests replace this
 * function, since only root can mount.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/mount_point.h"

#ifdef STATX_ATTR_MOUNT_ROOT

/* What the kernel says of each path, or its error as a negative number. */
static int64 attributes = 0;

int
statx(int directory, const char *path, int flags, unsigned int mask, struct statx *found)
{
	memset(found, 0, sizeof(*found));
	found->stx_attributes = (uint64) attributes;
	errno = (int) -attributes;
	return attributes < 0 ? -1 : 0;
}

/* It has the device of its parent. */
static void
test_bind_mount(void **state)
{
	attributes = STATX_ATTR_MOUNT_ROOT;
	assert_true(mount_point_is("/proc/self"));
	attributes = ~STATX_ATTR_MOUNT_ROOT & PG_INT32_MAX;
	assert_false(mount_point_is("/proc/self"));
	attributes = -EIO;
	assert_true(mount_point_is("/proc/self"));
	attributes = -ENOSYS;
	assert_false(mount_point_is("/proc/self"));
}

#endif

static void
test_other_device(void **state)
{
	assert_true(mount_point_is("/proc"));
	assert_false(mount_point_is("/proc/self"));
	assert_false(mount_point_is("/proc/missing"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_other_device),
#ifdef STATX_ATTR_MOUNT_ROOT
		cmocka_unit_test(test_bind_mount),
#endif
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
