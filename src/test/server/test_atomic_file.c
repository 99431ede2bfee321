/*-------------------------------------------------------------------------
 *
 * test_atomic_file.c
 *		Unit tests of how small files are replaced, and of who may read files.
 *
 * If this broke, a crash would leave half a file, or a file that its readers cannot open.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/atomic_file.h"
#include "common/file_modes.h"
#include "error_fixture.h"
#include "files_fixture.h"

/* Whether fchown() may set a file's owner, and its group. */
static bool may_set_owner;
static bool may_set_group;

/* The number of the call of fsync() that fails, from 1, or 0 if none does, and the errno of that call. */
static int	failing_sync;
static int	sync_errno;

int
fchown(int fd, uid_t owner, gid_t group)
{
	errno = EPERM;
	return may_set_group && (may_set_owner || owner == (uid_t) -1) ? 0 : -1;
}

/* Only a write with ATOMIC_FILE_ALWAYS_SYNC gets here; the others call pg_fsync() of the fixture. */
int
fsync(int fd)
{
	errno = sync_errno;
	return --failing_sync == 0 ? -1 : 0;
}

static mode_t
mode_of(const char *path)
{
	struct stat found;

	assert_int_equal(stat(path, &found), 0);
	return found.st_mode & ALLPERMS;
}

static int
set_up(void **state)
{
	may_set_owner = may_set_group = true;
	failing_sync = 0;
	files_begin();
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

static void
write_new(void)
{
	assert_null(atomic_file_write("file", "new", 3, 0));
}

static void
test_crash_leaves_old_or_new(void **state)
{
	char		seen[16] = "";

	files_write("file", "old");
	for (int steps = 0; crashes_after(steps, write_new); steps++)
	{
		strlcat(seen, files_read("file"), sizeof(seen));
		files_write("file", "old");
	}

	/* Before the removal of a leftover, and before each of the three syncs. */
	assert_string_equal(seen, "oldoldnewnew");
	assert_string_equal(files_read("file"), "new");
	assert_false(files_exist("file.tmp"));
}

static void
test_failure_leaves_nothing(void **state)
{
	assert_string_equal(atomic_file_write("none/file", "new", 3, 0), "create");
	assert_int_equal(errno, ENOENT);
	assert_string_equal(atomic_file_write("global", "new", 3, 0), "replace");
	assert_int_equal(errno, EISDIR);
	assert_false(files_exist("global.tmp"));
}

static void
test_link_and_mode_are_kept_on_request(void **state)
{
	struct stat found;

	files_write("global/file", "old");
	assert_int_equal(chmod("global/file", 0644), 0);
	assert_int_equal(symlink("global/file", "file"), 0);
	assert_null(atomic_file_write("file", "kept", 4, ATOMIC_FILE_KEEP_OWNER | ATOMIC_FILE_CONCURRENT));
	assert_int_equal(stat("global/file", &found), 0);
	assert_int_equal(found.st_mode & ACCESSPERMS, 0644);

	/* Otherwise no link is followed, nor one in the temporary file's place. */
	assert_int_equal(symlink("global/file", "file.tmp"), 0);
	write_new();
	assert_string_equal(files_read("global/file"), "kept");
	assert_int_equal(lstat("file", &found), 0);
	assert_int_equal(found.st_mode, S_IFREG | 0600);
}

/* A file of another user is replaced only if as much of its access can be kept as the flag demands. */
static void
test_file_of_another_user(void **state)
{
	static const struct
	{
		int			flags;
		bool		may_set_group;
		mode_t		mode;
		bool		is_replaced;
	}			cases[] = {
		{ATOMIC_FILE_KEEP_OWNER, true, 0644, false}, {ATOMIC_FILE_KEEP_MODE, false, 0600, true},
		{ATOMIC_FILE_KEEP_READERS, true, 0640, true}, {ATOMIC_FILE_KEEP_READERS, true, 0604, false},
		{ATOMIC_FILE_KEEP_READERS, false, 0644, true}, {ATOMIC_FILE_KEEP_READERS, false, 0640, false}
	};

	may_set_owner = false;
	for (int i = 0; i < lengthof(cases); i++)
	{
		files_write("file", "old");
		assert_int_equal(chmod("file", cases[i].mode), 0);
		may_set_group = cases[i].may_set_group;
		assert_int_equal(atomic_file_write("file", "new", 3, cases[i].flags) == NULL, cases[i].is_replaced);
		assert_string_equal(files_read("file"), cases[i].is_replaced ? "new" : "old");
		assert_int_equal(mode_of("file"), cases[i].mode);
		assert_false(files_exist("file.tmp"));
	}
}

/* The three syncs are those of the temporary file, of the renamed file, and of the directory. */
static void
test_failed_sync(void **state)
{
	static const struct
	{
		int			sync;
		int			number;
		const char *failed;
		const char *content;
	}			cases[] = {
		{1, EIO, "fsync", "old"}, {2, EIO, "fsync", "new"}, {3, EIO, "fsync", "new"},
		{1, EINVAL, "fsync", "old"}, {3, EINVAL, "", "new"}, {1, EINTR, "", "new"}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		const char *failed;

		files_write("file", "old");
		failing_sync = cases[i].sync;
		sync_errno = cases[i].number;
		failed = atomic_file_write("file", "new", 3, ATOMIC_FILE_ALWAYS_SYNC);
		assert_string_equal(failed != NULL ? failed : "", cases[i].failed);
		assert_string_equal(files_read("file"), cases[i].content);
		assert_false(files_exist("file.tmp"));
	}
}

/* If the suffix of the temporary file were cut off, the file itself would be removed as a leftover. */
static void
test_longest_path(void **state)
{
	char		path[PATH_MAX];

	memset(path, '/', sizeof(path));
	path[0] = '.';
	strcpy(path + sizeof(path) - sizeof("file"), "file");
	files_write("file", "old");
	assert_non_null(atomic_file_write(path, "new", 3, 0));
	assert_int_equal(errno, ENAMETOOLONG);
	assert_string_equal(files_read("file"), "old");

	strcpy(path + sizeof(path) - sizeof("file.tmp"), "file");
	assert_null(atomic_file_write(path, "new", 3, 0));
	assert_string_equal(files_read("file"), "new");
}

static void
test_copy_loses_group_access(void **state)
{
	assert_int_equal(mkdir("copy", 0700), 0);
	assert_int_equal(symlink("../global", "copy/tablespace"), 0);
	files_write("global/file", "");
	assert_int_equal(chmod("global", 0750), 0);
	assert_int_equal(chmod("global/file", 0640), 0);

	/* A copy whose top has the server's mode is left alone. */
	assert_true(file_modes_adjust("copy"));
	assert_int_equal(mode_of("global/file"), 0640);

	assert_int_equal(chown("copy", (uid_t) -1, getegid()), 0);
	assert_int_equal(chmod("copy", S_ISGID | 0750), 0);
	assert_true(file_modes_adjust("copy"));
	assert_int_equal(mode_of("copy"), S_ISGID | 0700);
	assert_int_equal(mode_of("global"), 0700);
	assert_int_equal(mode_of("global/file"), 0600);
	assert_false(file_modes_adjust("none"));
}

static void
test_directory_keeps_readers_out(void **state)
{
	files_write("global/file", "");
	assert_int_equal(chmod("global", 0755), 0);
	assert_int_equal(file_modes_effective("global/file", 0644), 0600);
	assert_int_equal(chmod(".", 0750), 0);
	assert_int_equal(file_modes_effective("global/file", 0644), 0640);
	assert_int_equal(file_modes_effective("/tmp", 0644), 0644);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_crash_leaves_old_or_new),
		TEST(test_failure_leaves_nothing),
		TEST(test_link_and_mode_are_kept_on_request),
		TEST(test_file_of_another_user),
		TEST(test_failed_sync),
		TEST(test_longest_path),
		TEST(test_copy_loses_group_access),
		TEST(test_directory_keeps_readers_out),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
