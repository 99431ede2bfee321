/*-------------------------------------------------------------------------
 *
 * test_timelines.c
 *		Unit tests of the timelines that a server's data has joined, and of the
 *		numbers that nobody has used.
 *
 * If this broke, a standby that was killed at a change of timelines would not
 * start again, or confirm commits that it does not have; or WAL would be removed
 * that is nowhere else.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "error_fixture.h"
#include "process/marker_file.h"
#include "failover/wal/timelines.h"
#include "files_fixture.h"

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

int			wal_segment_size = 0x1000000;

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	*replayTLI = 5;
	return 0x3000128;
}

static int
set_up(void **state)
{
	files_begin();
	files_write_control(1, 0);
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

static void
plant(const char *name)
{
	files_write(psprintf(XLOGDIR "/%s", name), "");
}

static bool
is_there(const char *name)
{
	return files_exist(psprintf(XLOGDIR "/%s", name));
}

/* ----------
 * What is removed before a start
 * ----------
 */

/* Of the timeline that the data has joined, and of those before it. */
static const char *const own_files[] = {
	"00000001.history", "000000010000000000000003", "0000000A.history",
	"0000000A00000000000000FF", "000000090000000000000004.partial",
	"0000000B0000000000000003.00000028.backup", "xlogtemp.4711"
};

static const char *const foreign_files[] = {
	"0000000B.history", "00000010.history", "0000000B0000000000000003",
	"000000100000000000000003.partial", "FFFFFFFF0000000000000003"
};

static void
plant_files(void)
{
	for (int i = 0; i < lengthof(own_files); i++)
		plant(own_files[i]);
	for (int i = 0; i < lengthof(foreign_files); i++)
	{
		plant(foreign_files[i]);
		files_write(status_path(foreign_files[i], i % 2 == 0 ? ".ready" : ".done"), "");
	}
}

static void
assert_clean(void)
{
	for (int i = 0; i < lengthof(own_files); i++)
	{
		if (!is_there(own_files[i]))
			fail_msg("%s was removed", own_files[i]);
	}
	for (int i = 0; i < lengthof(foreign_files); i++)
	{
		if (is_there(foreign_files[i]))
			fail_msg("%s is still there", foreign_files[i]);
	}
}

static void
test_files_of_foreign_timelines_are_removed(void **state)
{
	timelines_join(10);
	plant_files();
	timelines_clean();
	assert_clean();
	for (int i = 0; i < lengthof(foreign_files); i++)
	{
		assert_false(files_exist(status_path(foreign_files[i], ".ready")));
		assert_false(files_exist(status_path(foreign_files[i], ".done")));
	}
}

static void
test_crash_while_files_are_removed(void **state)
{
	int			steps = 0;

	timelines_join(10);
	plant_files();
	while (crashes_after(steps++, timelines_clean))
	{
		timelines_clean();
		assert_clean();
		plant_files();
	}
	assert_clean();
	assert_true(steps > lengthof(foreign_files));
}

/* Restored from a backup, or new to the cluster: which timelines are its own? */
static void
test_nothing_is_removed_before_a_timeline_was_recorded(void **state)
{
	plant_files();
	timelines_clean();
	for (int i = 0; i < lengthof(foreign_files); i++)
		assert_true(is_there(foreign_files[i]));
}

/* A primary that was killed right after its promotion needs its own WAL. */
static void
test_timeline_of_the_last_checkpoint_is_joined(void **state)
{
	timelines_join(4);
	files_write_control(10, 0);
	plant_files();
	timelines_clean();
	assert_clean();
	assert_int_equal(timelines_joined(), 4);

	files_write_control(4, 10);
	plant_files();
	timelines_clean();
	assert_clean();
}

/* ----------
 * What is noted
 * ----------
 */

static void
join_next(void)
{
	timelines_join(6);
}

static bool
is_copy(void)
{
	Marker		marker;

	return marker_file_read(TIMELINE_FILE, &marker) && marker.is_copy;
}

static void
test_greatest_timeline_is_recorded(void **state)
{
	assert_int_equal(timelines_joined(), 0);
	timelines_join(5);
	timelines_join(4);
	assert_int_equal(timelines_joined(), 5);
	timelines_join(PG_UINT32_MAX);
	assert_int_equal(timelines_joined(), PG_UINT32_MAX);
}

/* Cut off to 32 bits, it would name timeline 1, and the WAL of all later ones would be removed. */
static void
test_timeline_that_is_too_large_is_an_error(void **state)
{
	files_write(TIMELINE_FILE, "4294967297 1 1\n");
	ASSERT_ERROR(timelines_clean(), "invalid timeline");
	ASSERT_ERROR(timelines_join(2), "invalid timeline");
}

/* At no moment is there another than the old note or the new one. */
static void
test_crash_while_a_timeline_is_recorded(void **state)
{
	bool		has_crashed;
	int			steps = 0;

	do
	{
		TimeLineID	found;

		(void) remove(TIMELINE_FILE);
		timelines_join(5);
		has_crashed = crashes_after(steps++, join_next);
		found = timelines_joined();
		assert_true(found == 6 || (has_crashed && found == 5));
		assert_false(is_copy());
		timelines_join(6);
		assert_int_equal(timelines_joined(), 6);
	} while (has_crashed);
	assert_true(steps > 3);
}

/* As cp, tar and pg_basebackup do. */
static void
copy_record(void)
{
	const char *text = files_read(TIMELINE_FILE);

	files_write("copy", text);
	assert_int_equal(rename("copy", TIMELINE_FILE), 0);
}

static void
test_copied_data_is_found_out(void **state)
{
	timelines_join(5);
	assert_false(is_copy());
	copy_record();
	assert_true(is_copy());
	assert_int_equal(timelines_joined(), 5);
}

/* The rest of the line is the record of origin.c. */
static void
test_rest_of_the_line_is_kept(void **state)
{
	Marker		marker;

	timelines_join(5);
	marker_file_update(TIMELINE_FILE, " 1 2");
	assert_false(is_copy());
	timelines_join(6);
	assert_true(marker_file_read(TIMELINE_FILE, &marker));
	assert_int_equal(marker.number, 6);
	assert_string_equal(marker.rest, " 1 2");
}

/* The data directory itself has moved, within its file system. */
static void
test_renamed_data_is_no_copy(void **state)
{
	timelines_join(5);
	assert_int_equal(rename(TIMELINE_FILE, "moved"), 0);
	assert_int_equal(rename("moved", TIMELINE_FILE), 0);
	assert_false(is_copy());
}

/* ----------
 * Numbers that nobody has used
 * ----------
 */

static void
reserve(void)
{
	(void) timelines_reserve(5, 9);
}

static void
assert_reserved(void)
{
	assert_false(is_there("00000005.history"));
	assert_true(is_there("00000006.history"));
	assert_true(is_there("00000007.history"));
	assert_true(is_there("00000008.history"));
	assert_false(is_there("00000009.history"));
}

static void
test_numbers_between_are_reserved(void **state)
{
	assert_int_equal(timelines_reserve(5, 6), 0);
	assert_false(is_there("00000006.history"));

	/* A real one stays as it is. */
	files_write_history(7, "5\t0/3000000\treal\n");
	assert_int_equal(timelines_reserve(5, 9), 2);
	assert_reserved();
	assert_string_equal(files_read(XLOGDIR "/00000007.history"), "5\t0/3000000\treal\n");
	assert_int_equal(timelines_reserve(5, 9), 0);

	/* No server ever follows a comment. */
	assert_int_equal(files_read(XLOGDIR "/00000006.history")[0], '#');
	assert_non_null(strchr(files_read(XLOGDIR "/00000006.history"), '\n'));

	/*
	 * A restore would fail on a comment that is archived before the real
	 * file.
	 */
	assert_false(XLogArchiveIsReady("00000006.history"));
}

/* The server starts again, and is elected again. */
static void
test_crash_while_numbers_are_reserved(void **state)
{
	int			steps = 0;

	timelines_join(5);
	while (crashes_after(steps++, reserve))
	{
		timelines_clean();
		assert_false(is_there("00000006.history"));
		reserve();
		assert_reserved();
		timelines_clean();
	}
	assert_true(steps > 3);
}

/* ----------
 * What a timeline has grown from
 * ----------
 */

static void
test_unjoined_timelines_are_abandoned(void **state)
{
	plant("000000050000000000000003");
	plant("000000060000000000000003");
	plant("000000070000000000000003");
	plant("000000090000000000000003");

	/* Data that pg_leader has not managed keeps its files. */
	assert_int_equal(timelines_abandon_unjoined(7), 5);
	assert_true(is_there("000000070000000000000003"));

	/* A joined timeline may have no whole record to replay yet. */
	timelines_join(6);
	files_write_history(6, "5\t0/3000130\tbeyond the end of this WAL\n");
	assert_int_equal(timelines_abandon_unjoined(6), 5);
	files_write_history(6, "5\t0/3000128\tat its end\n");
	assert_int_equal(timelines_abandon_unjoined(5), 5);
	assert_int_equal(timelines_abandon_unjoined(8), 6);
	assert_true(is_there("000000050000000000000003") && is_there("000000060000000000000003"));
	assert_false(is_there("000000070000000000000003"));
	assert_true(is_there("000000090000000000000003"));
}

static void
test_history_ends_at_the_fork(void **state)
{
	const XLogRecPtr fork = UINT64CONST(0x100000028);
	XLogRecPtr	begin = InvalidXLogRecPtr;

	files_write_history(7, "1\t0/3000000\tfirst\n\n4\t1/28\tsecond\n");
	assert_true(timelines_include(7, 4, fork, &begin));
	assert_int_equal(begin, fork);
	assert_false(timelines_include(7, 4, fork + 1, NULL));
	assert_true(timelines_include(7, 7, fork + 1, NULL));
	assert_true(timelines_include(7, 1, 0x3000000, NULL));
	assert_false(timelines_include(7, 1, 0x3000001, NULL));

	/* Of a leader that nobody followed, or one to come. */
	assert_false(timelines_include(7, 5, 0x28, NULL));
	assert_false(timelines_include(7, 8, 0x28, NULL));
}

/* A base backup has the last history file only. */
static void
test_missing_history_files_are_made(void **state)
{
	files_write_history(8, "1\t0/100\ta\n\n3\t0/200\tb\n\n\n6\t0/300\tc\n");
	files_write_history(5, "1\t0/180\tdead end\n");
	timelines_join(8);
	timelines_complete();
	assert_false(existsTimeLineHistory(1));
	assert_string_equal(files_read(XLOGDIR "/00000003.history"), "1\t0/100\ta\n");
	assert_string_equal(files_read(XLOGDIR "/00000006.history"), "1\t0/100\ta\n\n3\t0/200\tb\n\n");
	assert_string_equal(files_read(XLOGDIR "/00000005.history"), "1\t0/180\tdead end\n");
	assert_int_equal(files_read(XLOGDIR "/00000002.history")[0], '#');
	assert_int_equal(files_read(XLOGDIR "/00000004.history")[0], '#');
	assert_int_equal(files_read(XLOGDIR "/00000007.history")[0], '#');
	assert_false(existsTimeLineHistory(9));
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_files_of_foreign_timelines_are_removed),
		TEST(test_crash_while_files_are_removed),
		TEST(test_nothing_is_removed_before_a_timeline_was_recorded),
		TEST(test_timeline_of_the_last_checkpoint_is_joined),
		TEST(test_greatest_timeline_is_recorded),
		TEST(test_timeline_that_is_too_large_is_an_error),
		TEST(test_crash_while_a_timeline_is_recorded),
		TEST(test_copied_data_is_found_out),
		TEST(test_rest_of_the_line_is_kept),
		TEST(test_renamed_data_is_no_copy),
		TEST(test_numbers_between_are_reserved),
		TEST(test_crash_while_numbers_are_reserved),
		TEST(test_missing_history_files_are_made),
		TEST(test_unjoined_timelines_are_abandoned),
		TEST(test_history_ends_at_the_fork),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
