/*-------------------------------------------------------------------------
 *
 * test_start_sync.c
 *		A start uses syncfs() only if that leaves no volume of the database unsynced.
 *
 * The directories are real, but the mount at one of them is feigned.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/vfs.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "files_fixture.h"

#define TYPE_EXT4	0xef53
#define TYPE_FUSE	0x65735546

typedef struct Case
{
	const char *mount;
	uint32		type;
	const char *expected;		/* the method, and the calls of syncfs() */
	bool		fails;
} Case;

static const Case *present;
static const char *method;
static int	syncs;

static bool
is_mounted(const char *path)
{
	return strncmp(path, present->mount, strlen(present->mount)) == 0;
}

static int
feign_stat(const char *path, struct stat *found)
{
	int			result = stat(path, found);

	found->st_dev = is_mounted(path);
	return result;
}

static int
feign_statfs(const char *path, struct statfs *found)
{
	found->f_type = is_mounted(path) ? present->type : TYPE_EXT4;
	return 0;
}

#define stat(path, found)	feign_stat(path, found)
#define statfs(path, found)	feign_statfs(path, found)
#define syncfs(fd)			(syncs++, present->fails ? -1 : 0)
#include "failover/files/start_sync.c"

SettingInfo
setting_info_find(const char *name)
{
	SettingInfo info = {.source = PGC_S_DEFAULT};

	return info;
}

void
SetConfigOption(const char *name, const char *value, GucContext context, GucSource source)
{
	method = value;
}

static void
test_volumes(void **state)
{
	static const char *const directories[] = {"base/5", "pg_wal", "pg_tblspc/7/PG_15_1/5", "log"};
	static const Case cases[] = {
		{".", TYPE_XFS, "syncfs 0"},
		{".", TYPE_FUSE, "fsync 0"},
		{"./pg_wal", TYPE_XFS, "syncfs 1"},
		{"./pg_wal", TYPE_XFS, "fsync 1",.fails = true},
		{"./base/5", TYPE_XFS, "syncfs 1"},
		{"./pg_tblspc/7", TYPE_XFS, "syncfs 0"},
		{"./pg_tblspc/7", TYPE_FUSE, "fsync 0"},
		{"./pg_tblspc/7/PG_15_1", TYPE_XFS, "syncfs 1"},
		{"./log", TYPE_FUSE, "syncfs 0"}
	};

	files_begin();
	for (int i = 0; i < lengthof(directories); i++)
		assert_int_equal(pg_mkdir_p(pstrdup(directories[i]), S_IRWXU), 0);
	for (present = cases; present < cases + lengthof(cases); present++)
	{
		method = "fsync";
		syncs = 0;
		start_sync_prepare();
		assert_string_equal(psprintf("%s: %s %d", present->mount, method, syncs),
							psprintf("%s: %s", present->mount, present->expected));
	}
	files_end();
}

/* What palloc() returns is never freed here. */
const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_volumes),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("start_sync", tests, NULL, NULL);
}
