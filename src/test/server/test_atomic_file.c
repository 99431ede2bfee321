/*-------------------------------------------------------------------------
 *
 * test_atomic_file.c
 *		Unit tests of how small files are replaced.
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
#include "error_fixture.h"
#include "files_fixture.h"

static int
set_up(void **state)
{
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

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_crash_leaves_old_or_new),
		TEST(test_failure_leaves_nothing),
		TEST(test_link_and_mode_are_kept_on_request),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
