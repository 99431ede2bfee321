/*-------------------------------------------------------------------------
 *
 * test_rejoin_save.c
 *		Unit tests of the copy of the WAL that a rejoin discards.
 *
 * If this broke, discarded commits would be lost, or their copies would fill
 * the disk.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <glob.h>
#include <signal.h>
#include <sys/resource.h>

#include "failover/rejoin/rejoin_save.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "error_fixture.h"
#include "failover/rejoin/rejoin_loss.h"
#include "failover/wal/wal_scan.h"
#include "files_fixture.h"

#define MB				(1024 * 1024)

/* Segments 1 to 4 exist, and have a commit each. */
#define LAST_SEGMENT	4

#define INCOMPLETE		REJOIN_SAVED "/pgsql_tmp_incomplete"

int			wal_segment_size = MB;

static RejoinLoss loss;
static int64 now_s = 0;
static int	commits_per_segment;
static bool has_failing_file;

/* The beginnings of the paths that cannot be created, renamed or removed as directories; NULL: there are none. */
static const char *uncreatable;
static const char *unmovable;
static const char *unremovable;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static bool
is_failing(const char *path, const char *beginning)
{
	errno = EIO;
	return beginning != NULL && strncmp(path, beginning, strlen(beginning)) == 0;
}

int
MakePGDirectory(const char *name)
{
	take_step();
	return is_failing(name, uncreatable) ? -1 : mkdir(name, 0700);
}

int
rename(const char *from, const char *to)
{
	return is_failing(from, unmovable) ? -1 : renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int
rmdir(const char *path)
{
	return is_failing(path, unremovable) ? -1 : unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

int
close(int fd)
{
	assert_true(fd >= 0);
	return (int) syscall(SYS_close, fd);
}

struct dirent *
ReadDirExtended(DIR *dir, const char *dirname, int elevel)
{
	return ReadDir(dir, dirname);
}

char *
wal_files_name(List *history, XLogSegNo segment)
{
	return psprintf("%08X%016X", 3, (int) segment);
}

int
wal_scan_segments(List *history, XLogRecPtr from, XLogSegNo **segments)
{
	static XLogSegNo all[] = {0, 1, 2, 3, LAST_SEGMENT};
	int			first = Max(from / MB, 1);

	*segments = all + first;
	return LAST_SEGMENT + 1 - first;
}

WalScan
wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to)
{
	WalScan		scan = {.end = to,.has_failed = has_failing_file};

	scan.commits = (to / MB - from / MB) * commits_per_segment;
	return scan;
}

static int
set_up(void **state)
{
	files_begin();
	for (int i = 1; i <= LAST_SEGMENT; i++)
		files_write(psprintf(XLOGDIR "/%s", wal_files_name(NULL, i)), psprintf("%d", i));
	files_write_history(3, "1\t0/100\n");
	loss.history = wal_history_read(XLOGDIR, 3);
	assert_non_null(loss.history);
	loss.fork = 3 * MB + 0x28;
	loss.has_own_wal = true;
	loss.is_fork_unknown = false;
	guc_max_saved_wal_mb = 1024;
	commits_per_segment = 1;
	has_failing_file = false;
	uncreatable = unmovable = unremovable = NULL;
	now_s++;
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

/* The content of the saved files with such names, oldest directory first. */
static const char *
saved(const char *pattern)
{
	char	   *text = "";
	glob_t		found = {0};

	(void) glob(psprintf(REJOIN_SAVED "/*/%s", pattern), 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		text = psprintf("%s%s", text, files_read(found.gl_pathv[i]));
	globfree(&found);
	return text;
}

static const char *
saved_segments(void)
{
	return saved("0000000300*");
}

static void
save(void)
{
	assert_true(rejoin_save_wal(&loss, now_s));
}

static void
test_wal_beyond_the_fork_is_saved_once(void **state)
{
	save();
	save();
	assert_string_equal(saved_segments(), "34");
	assert_string_equal(saved("*.history"), "1\t0/100\n");
	assert_non_null(strstr(error.detail, "saved WAL: 2.  It starts at 0/300028"));
}

/* The rewind that follows destroys the original. */
static void
test_saved_wal_is_synced(void **state)
{
	files_sync_tree(".");
	save();
	assert_string_equal(saved_segments(), "34");
	files_assert_synced();
}

/* The next source of the same rejoin has less of this node's WAL. */
static void
test_earlier_fork_is_saved_too(void **state)
{
	save();
	loss.fork = 2 * MB;
	save();
	assert_string_equal(saved_segments(), "234" "34");
}

/* If the fork is unknown, any of the WAL may be this node's own. */
static void
test_all_is_saved_without_a_fork(void **state)
{
	loss.is_fork_unknown = true;
	save();
	assert_string_equal(saved_segments(), "1234");
}

/* It is a copy and no link, because recovery and pg_rewind write to the original. */
static void
test_segment_is_copied_whole(void **state)
{
	const char *name = wal_files_name(NULL, LAST_SEGMENT);
	glob_t		found;
	struct stat copy;

	assert_int_equal(truncate(psprintf(XLOGDIR "/%s", name), MB), 0);
	save();
	assert_int_equal(glob(psprintf(REJOIN_SAVED "/*/%s", name), 0, NULL, &found), 0);
	assert_int_equal(stat(found.gl_pathv[0], &copy), 0);
	assert_true(copy.st_size == MB && copy.st_nlink == 1);
	globfree(&found);
}

static void
test_file_that_cannot_be_read_is_not_saved(void **state)
{
	const char *segment = psprintf(XLOGDIR "/%s", wal_files_name(NULL, LAST_SEGMENT));

	files_unreadable = XLOGDIR "/00000003.history";
	assert_false(rejoin_save_wal(&loss, now_s));
	files_unreadable = NULL;

	/* A directory can be opened, but read() fails. */
	assert_true(remove(segment) == 0 && mkdir(segment, 0700) == 0);
	assert_false(rejoin_save_wal(&loss, now_s));
	assert_string_equal(saved("*"), "");
}

static void
test_nothing_beyond_the_fork(void **state)
{
	loss.has_own_wal = false;
	save();
	assert_false(files_exist(REJOIN_SAVED));
}

static void
test_oldest_make_room(void **state)
{
	guc_max_saved_wal_mb = 5;
	for (int first = 2; first <= 4; first++, now_s++)
	{
		loss.fork = first * MB;
		save();
	}
	assert_string_equal(saved_segments(), "34" "4");

	guc_max_saved_wal_mb = 0;
	save();
	assert_string_equal(saved("*"), "");

	/* A directory of the user's does not count, and stays. */
	assert_int_equal(mkdir(REJOIN_SAVED "/mine", 0700), 0);
	files_write(REJOIN_SAVED "/mine/000000010000000000000001", "");
	now_s++;
	save();
	assert_true(files_exist(REJOIN_SAVED "/mine/000000010000000000000001"));
}

/* After thousands of timelines, the history files can be larger than the segments. */
static void
test_history_counts_toward_the_limit(void **state)
{
	files_write_history(2, "1\t0/100\n");
	files_write_history(3, "1\t0/100\n2\t0/200\n");
	loss.history = wal_history_read(XLOGDIR, 3);
	guc_max_saved_wal_mb = 4;
	save();
	assert_string_equal(saved("*.history"), "1\t0/100\n2\t0/200\n");

	now_s++;
	save();
	assert_string_equal(saved_segments(), "34");

	now_s++;
	guc_max_saved_wal_mb = 2;
	save();
	assert_string_equal(saved("*"), "34");
}

static void
test_more_than_the_limit(void **state)
{
	guc_max_saved_wal_mb = 3;
	loss.fork = MB;
	save();
	assert_string_equal(saved_segments(), "123");
	assert_string_equal(error.detail, "Commits that were not saved: 1.");

	now_s++;
	loss.is_fork_unknown = true;
	save();
	assert_string_equal(saved_segments(), "234");
}

static bool
saves_on_full_disk(void)
{
	struct rlimit usual;
	struct rlimit none;
	bool		is_saved;

	assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
	none = usual;
	none.rlim_cur = 0;
	(void) signal(SIGXFSZ, SIG_IGN);
	(void) setrlimit(RLIMIT_FSIZE, &none);
	is_saved = rejoin_save_wal(&loss, now_s);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
	return is_saved;
}

static void
test_full_disk_matters_only_for_commits(void **state)
{
	assert_false(saves_on_full_disk());
	assert_false(saves_on_full_disk());
	assert_int_equal(rmdir(REJOIN_SAVED), 0);
	commits_per_segment = 0;
	assert_true(saves_on_full_disk());
}

static void
test_unreadable_wal_may_have_commits(void **state)
{
	commits_per_segment = 0;
	has_failing_file = true;
	assert_int_equal(remove(psprintf(XLOGDIR "/%s", wal_files_name(NULL, LAST_SEGMENT))), 0);
	assert_false(rejoin_save_wal(&loss, now_s));

	/* The operator can do without the copy. */
	guc_max_saved_wal_mb = 0;
	save();
}

static void
test_each_start_goes_on(void **state)
{
	guc_max_saved_wal_mb = 2;
	files_sync_tree(".");
	for (int steps = 0; crashes_after(steps, save); steps++, now_s++)
	{
		save();
		assert_string_equal(saved_segments(), "34");
		files_assert_synced();
	}
}

static int
count_open_files(void)
{
	int			count = 0;

	for (int fd = 0; fd < 256; fd++)
		count += fcntl(fd, F_GETFD) >= 0;
	return count;
}

/* The postmaster would pass an open file on to all its children. */
static void
test_no_file_stays_open(void **state)
{
	int			count = count_open_files();

	save();
	assert_int_equal(count_open_files(), count);
}

static void
test_complete_copy_is_neither_repeated_nor_reported_again(void **state)
{
	save();
	error.message[0] = '\0';
	save();
	assert_string_equal(error.message, "");

	/* The source changes, and then changes back. */
	loss.fork -= MB;
	save();
	loss.fork += MB;
	save();
	assert_string_equal(saved_segments(), "234" "34");
}

static void
test_limit_of_zero_leaves_no_directory(void **state)
{
	guc_max_saved_wal_mb = 0;
	save();
	assert_int_equal(rmdir(REJOIN_SAVED), 0);
}

/* The oldest copy is neither the first nor the last entry of its directory. */
static void
test_age_of_a_copy_is_told_by_its_name(void **state)
{
	static const int delays_s[] = {2, 1, 3, 4};
	int64		began_s = now_s;

	guc_max_saved_wal_mb = 5;
	for (int i = 0; i < lengthof(delays_s); i++)
	{
		now_s = began_s + delays_s[i];
		loss.fork = (delays_s[i] == 1 ? 3 : 4) * MB;
		save();
	}
	assert_string_equal(saved_segments(), "4" "4" "4");
}

static void
test_each_failed_step_fails_the_copy(void **state)
{
	static const struct
	{
		const char **fault;
		const char *path;
	}			rows[] = {
		{&uncreatable, REJOIN_SAVED},
		{&uncreatable, INCOMPLETE},
		{&files_unreadable, INCOMPLETE "/00000003.history"},
		{&unmovable, INCOMPLETE}
	};

	for (int i = 0; i < lengthof(rows); i++)
	{
		bool		is_saved;

		*rows[i].fault = rows[i].path;
		is_saved = rejoin_save_wal(&loss, now_s);
		*rows[i].fault = NULL;
		assert_false(is_saved);
		assert_string_equal(saved("*"), "");
	}
	save();
}

/* No further copy is given up for room that cannot be used. */
static void
test_failure_to_make_room_ends_the_removal(void **state)
{
	for (int i = 0; i < 2; i++, now_s++)
		save();
	guc_max_saved_wal_mb = 2;
	unmovable = REJOIN_SAVED "/pgsql_tmp.";
	assert_false(rejoin_save_wal(&loss, now_s));
	assert_string_equal(saved_segments(), "34" "34");

	unmovable = NULL;
	unremovable = INCOMPLETE;
	for (int i = 0; i < 2; i++)
	{
		assert_false(rejoin_save_wal(&loss, now_s));
		assert_string_equal(saved_segments(), "34");
	}
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_wal_beyond_the_fork_is_saved_once),
		TEST(test_saved_wal_is_synced),
		TEST(test_earlier_fork_is_saved_too),
		TEST(test_all_is_saved_without_a_fork),
		TEST(test_segment_is_copied_whole),
		TEST(test_file_that_cannot_be_read_is_not_saved),
		TEST(test_nothing_beyond_the_fork),
		TEST(test_oldest_make_room),
		TEST(test_history_counts_toward_the_limit),
		TEST(test_more_than_the_limit),
		TEST(test_full_disk_matters_only_for_commits),
		TEST(test_unreadable_wal_may_have_commits),
		TEST(test_each_start_goes_on),
		TEST(test_no_file_stays_open),
		TEST(test_complete_copy_is_neither_repeated_nor_reported_again),
		TEST(test_limit_of_zero_leaves_no_directory),
		TEST(test_age_of_a_copy_is_told_by_its_name),
		TEST(test_each_failed_step_fails_the_copy),
		TEST(test_failure_to_make_room_ends_the_removal),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
