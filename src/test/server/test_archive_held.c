/*-------------------------------------------------------------------------
 *
 * test_archive_held.c
 *		Unit tests of held WAL on a disk that is nearly full, and of WAL that must not be held.
 *
 * If this broke, a primary whose backlog has filled its disk would lose that WAL as a
 * standby, or take the last room for copies of it.  t/445_archive_outage.pl has the rest.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "files_fixture.h"

/* For its static variable, which a new postmaster would reset. */
#undef fail
#include "failover/archive/archive_held.c"

#define SYSTEM			4242
#define SEGMENT_SIZE	(1024 * 1024)

/* The backlog: recovery still needs the second. */
#define OLD				"000000010000000000000003"
#define NEEDED			"000000010000000000000004"

static const ArchiveProgress lacks_both = {.timeline = 2,.first = 1,.segment = 5,.gap = {3, 5}};

static uint64 room;
static bool is_full;
static bool is_recycling;
static RaftPosition committed;
static SlotList slots;

/* The server frees memory by contexts. */
const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* ----------
 * The server
 * ----------
 */

int			wal_segment_size = SEGMENT_SIZE;
int			max_wal_size_mb;

bool
RecoveryInProgress(void)
{
	return true;
}

uint64
GetSystemIdentifier(void)
{
	return SYSTEM;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	*replayTLI = 1;
	return 5 * SEGMENT_SIZE;
}

TimeLineID
GetWALInsertionTimeLine(void)
{
	return 1;
}

void
GetOldestRestartPoint(XLogRecPtr *oldrecptr, TimeLineID *oldtli)
{
	*oldrecptr = 4 * SEGMENT_SIZE;
}

void
SetConfigOption(const char *name, const char *value, GucContext context, GucSource source)
{
	assert_string_equal(name, "wal_recycle");
	is_recycling = strcmp(value, "off") != 0;
}

int
MakePGDirectory(const char *directoryName)
{
	errno = ENOSPC;
	return is_full ? -1 : mkdir(directoryName, 0700);
}

int
fsync_fname_ext(const char *fname, bool isdir, bool ignore_perm, int elevel)
{
	return 0;
}

struct dirent *
ReadDirExtended(DIR *dir, const char *dirname, int elevel)
{
	return readdir(dir);
}

bool
rmtree(const char *path, bool rmtopdir)
{
	return nftw(path, remove_file, 16, FTW_DEPTH | FTW_PHYS) == 0;
}

/* No test here depends on the order. */
void
list_sort(List *list, list_sort_comparator cmp)
{
}

/* ----------
 * The rest of the extension
 * ----------
 */

uint64
wal_files_room(const char *path, uint64 reusable)
{
	return room;
}

TimeLineID
timelines_joined(void)
{
	return 1;
}

TimeLineID
timelines_of_data(void)
{
	return 1;
}

RaftPosition
progress_read_committed(void)
{
	return committed;
}

SlotList
slot_table_read(void)
{
	return slots;
}

/* ----------
 * Tests
 * ----------
 */

static void
write_unarchived(const char *name, XLogSegNo segment)
{
	XLogLongPageHeaderData header = {.std.xlp_pageaddr = segment * SEGMENT_SIZE,.xlp_sysid = SYSTEM};
	int			fd = open(path_in_wal(name), O_WRONLY | O_CREAT, 0600);

	assert_int_equal(write(fd, &header, sizeof(header)), sizeof(header));
	assert_int_equal(ftruncate(fd, SEGMENT_SIZE), 0);
	assert_int_equal(close(fd), 0);
	XLogArchiveNotify(name);
}

static int
names_of_held(const char *name)
{
	struct stat file;

	assert_int_equal(stat(psprintf(IN_WAL "/%s", name), &file), 0);
	return file.st_nlink;
}

static int
set_up(void **state)
{
	ControlFileData control = {.pg_control_version = PG_CONTROL_VERSION,.system_identifier = SYSTEM};

	files_begin();
	files_write(XLOG_CONTROL_FILE, "");
	update_controlfile(DataDir, &control, false);
	write_unarchived(OLD, 3);
	write_unarchived(NEEDED, 4);
	room = 2 * SEGMENT_SIZE;
	is_full = is_recycling_off = false;
	is_recycling = true;
	memset(&committed, 0, sizeof(committed));
	slots.count = 0;
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

static void
test_start_without_room_needs_no_copy(void **state)
{
	room = SEGMENT_SIZE;
	assert_null(archive_held_collect(HELD_AT_START));
	assert_false(is_recycling);
	archive_held_settle(&lacks_both, true, true);
	assert_int_equal(names_of_held(OLD), 1);
	assert_int_equal(names_of_held(NEEDED), 2);
	assert_int_equal(list_length(archive_held_orphans(&lacks_both)), 2);
}

static void
test_file_that_an_earlier_start_has_recycled_is_copied(void **state)
{
	assert_null(archive_held_collect(HELD_AT_START));
	assert_int_equal(rename(path_in_wal(NEEDED), path_in_wal("000000010000000000000009")), 0);
	room = 0;
	assert_null(archive_held_collect(HELD_AT_START));
	archive_held_settle(&lacks_both, true, true);
	assert_int_equal(names_of_held(NEEDED), 1);
}

static void
test_last_room_is_taken_only_before_a_restartpoint(void **state)
{
	assert_null(archive_held_collect(HELD_AT_START));
	assert_true(is_recycling);
	room = 0;
	archive_held_settle(&lacks_both, true, false);
	assert_int_equal(names_of_held(NEEDED), 2);
	assert_int_equal(list_length(archive_held_orphans(&lacks_both)), 1);
	assert_non_null(strstr(archive_held_describe(&lacks_both), "holds 2 WAL segments"));
	archive_held_settle(&lacks_both, true, true);
	assert_int_equal(names_of_held(NEEDED), 1);
	assert_true(files_exist(path_in_wal(NEEDED)));
}

static void
test_failure_to_hold_is_told(void **state)
{
	is_full = true;
	assert_non_null(archive_held_collect(HELD_AT_REJOIN));
}

/* pg_rewind removes what the source lacks in pg_wal, so it must not run while a segment is held there. */
static void
test_segments_leave_pg_wal_before_a_rewind(void **state)
{
	assert_null(archive_held_collect(HELD_AT_REJOIN));
	is_full = true;
	assert_non_null(archive_held_evacuate());
	is_full = false;

	/* This file can neither be renamed nor copied. */
	assert_int_equal(pg_mkdir_p(pstrdup(HELD_IN_DATA "/" OLD), 0700), 0);
	room = 0;
	assert_non_null(archive_held_evacuate());
	assert_true(files_exist(IN_WAL "/" OLD));

	assert_int_equal(rmdir(HELD_IN_DATA "/" OLD), 0);
	assert_null(archive_held_evacuate());
	assert_null(append_segments(NIL, IN_WAL));
	assert_int_equal(list_length(append_segments(NIL, HELD_IN_DATA)), 2);
}

static void
test_unreadable_segment_is_held(void **state)
{
	files_unreadable = path_in_wal(OLD);
	assert_null(archive_held_collect(HELD_AT_START));
	assert_int_equal(names_of_held(OLD), 2);

	/* The file cannot be copied, but it loses the name that is recycled. */
	files_unreadable = IN_WAL "/" OLD;
	archive_held_settle(&lacks_both, true, true);
	files_unreadable = NULL;
	assert_int_equal(names_of_held(OLD), 1);
}

static void
test_file_without_its_segment_is_not_held(void **state)
{
	files_write(path_in_wal(OLD), "short");
	assert_null(archive_held_collect(HELD_AT_START));
	assert_false(files_exist(IN_WAL "/" OLD));
}

/* What a server outside the cluster may have written must not reach the archive. */
static void
test_of_foreign_data_only_committed_segments_stay_held(void **state)
{
	assert_null(archive_held_collect(HELD_AT_START));
	committed.timeline = 1;
	committed.lsn = 5 * SEGMENT_SIZE;
	assert_null(archive_held_collect(HELD_OF_FOREIGN_DATA));
	assert_true(files_exist(IN_WAL "/" NEEDED));
	committed.lsn--;
	assert_null(archive_held_collect(HELD_OF_FOREIGN_DATA));
	assert_false(files_exist(IN_WAL "/" NEEDED));
	assert_true(files_exist(IN_WAL "/" OLD));
	committed.timeline = 0;
	assert_null(archive_held_collect(HELD_OF_FOREIGN_DATA));
	assert_false(files_exist(IN_WAL "/" OLD));
}

/* A segment with a file of its own is from before the data became foreign, and may be the only copy. */
static void
test_foreign_data_does_not_release_an_earlier_segment(void **state)
{
	assert_null(archive_held_collect(HELD_AT_START));
	archive_held_settle(&lacks_both, true, true);
	assert_null(archive_held_collect(HELD_OF_FOREIGN_DATA));
	assert_int_equal(names_of_held(OLD), 1);
}

static void
test_segment_that_a_slot_needs_stays_in_pg_wal(void **state)
{
	static ListedSlot listed[2];

	/* The second slot reserves no WAL. */
	listed[0].entry.restart_lsn = 4 * SEGMENT_SIZE - 1;
	slots.slots = listed;
	slots.count = lengthof(listed);
	assert_int_equal(archive_held_first_for_slots(), 3);
	assert_null(archive_held_collect(HELD_AT_START));
	archive_held_settle(&lacks_both, true, true);
	assert_true(files_exist(path_in_wal(OLD)));
	assert_int_equal(names_of_held(OLD), 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_start_without_room_needs_no_copy, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_file_that_an_earlier_start_has_recycled_is_copied, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_last_room_is_taken_only_before_a_restartpoint, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_failure_to_hold_is_told, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_segments_leave_pg_wal_before_a_rewind, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_unreadable_segment_is_held, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_file_without_its_segment_is_not_held, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_of_foreign_data_only_committed_segments_stay_held, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_foreign_data_does_not_release_an_earlier_segment, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_segment_that_a_slot_needs_stays_in_pg_wal, set_up, tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
