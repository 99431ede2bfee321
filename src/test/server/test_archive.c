/*-------------------------------------------------------------------------
 *
 * test_archive.c
 *		Unit tests of what becomes of the WAL that a primary has not archived.
 *
 * If this broke, the archive would have a gap after a failover or switchover.
 *
 * The test is the failover worker, with a real pg_wal and a clock of its own.  So it
 * sees at once that something does not happen, which a test with servers can only
 * wait for: t/444_archive_gap.pl shows that the files reach the archive.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "common/file_perm.h"
#include "common/server_files.h"
#include "error_fixture.h"
#include "failover/archive/archive_command.h"
#include "failover/archive/archive_held.h"
#include "failover/archive/archive.h"
#include "failover/archive/archive_orphans.h"
#include "failover/archive/archive_retry.h"
#include "failover/wal/timelines.h"
#include "failover/fetch/archive_restore.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/retention/wal_retention.h"
#include "files_fixture.h"
#include "process/child_process.h"
#include "replication/message.h"
#include "shared_fixture.h"
#include "utils/timestamp.h"

#define LEADER			1
#define SYSTEM			4242
#define SEGMENT_SIZE	(1024 * 1024)
#define FETCHED			XLOGDIR "/pgsql_tmp.backlog"

/* The directory that stands for the archive.  There is a restore_command only while it exists. */
#define ARCHIVE			"archive"

/* Segments of timeline 1: the first that is not archived, and the one being replayed. */
#define UNARCHIVED		3
#define CURRENT			6

static bool is_in_recovery;
static bool is_restored;
static int	fetches;
static TimeLineID joined;
static time_t calendar_s = 1800000000;

/* A file that gap_outlasts() moves into the archive once the warning has begun, or NULL. */
static const char *late_file;

/* ----------
 * The server
 * ----------
 */

int			wal_segment_size = SEGMENT_SIZE;
int			max_slot_wal_keep_size_mb = -1;
int			max_wal_size_mb = 1024;
TimestampTz PgReloadTime;

/* For the whole program. */
time_t
time(time_t *result)
{
	if (result != NULL)
		*result = calendar_s;
	return calendar_s;
}

bool
RecoveryInProgress(void)
{
	return is_in_recovery;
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
	return CURRENT * SEGMENT_SIZE + 0x100;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	return CURRENT * SEGMENT_SIZE + 0x200;
}

TimeLineID
GetWALInsertionTimeLine(void)
{
	return 2;
}

bool
tliInHistory(TimeLineID tli, List *expectedTLEs)
{
	return tli <= ((TimeLineHistoryEntry *) linitial(expectedTLEs))->tli;
}

XLogRecPtr
tliSwitchPoint(TimeLineID tli, List *history, TimeLineID *nextTLI)
{
	const TimeLineHistoryEntry *newest = linitial(history);

	return tli < newest->tli ? newest->begin : InvalidXLogRecPtr;
}

static bool
is_done(const char *name)
{
	return files_exist(status_path(name, ".done"));
}

bool
XLogArchiveIsBusy(const char *xlog)
{
	return !is_done(xlog) && files_exist(psprintf(XLOGDIR "/%s", xlog));
}

FILE *
AllocateFile(const char *name, const char *mode)
{
	return fopen(name, mode);
}

int
FreeFile(FILE *file)
{
	return fclose(file);
}

/* From 16 on, the one of libpgcommon would clash with files_fixture.h when linked. */
bool
rmtree(const char *path, bool rmtopdir)
{
	return nftw(path, remove_file, 16, FTW_DEPTH | FTW_PHYS) == 0;
}

int
MakePGDirectory(const char *directoryName)
{
	return mkdir(directoryName, pg_dir_create_mode);
}

/* ----------
 * The rest of the worker
 * ----------
 */

XLogRecPtr
archive_progress_write(const ArchiveProgress *progress)
{
	archive_progress_store(progress);
	return GetFlushRecPtr(NULL);
}

void
archive_held_settle(const ArchiveProgress *report, bool is_succeeded, bool is_checkpoint)
{
}

void
archive_orphans_step(const ArchiveProgress *known)
{
}

void
archive_retry_offer(const char *name)
{
	if (!is_done(name))
		XLogArchiveNotify(name);
}

bool
archive_retry_is_in_run(void)
{
	return false;
}

bool
archive_retry_is_deferred(const char *name)
{
	return false;
}

const char *
archive_retry_step(TimeLineID timeline)
{
	return "";
}

const char *
archive_command_for_comparison(void)
{
	return files_exist(ARCHIVE) ? ARCHIVE : NULL;
}

bool
archive_restore_begin_other(Job *call, const char *command, const char *name, const char *path)
{
	is_restored = link(psprintf("%s/%s", command, name), path) == 0;
	call->is_running = true;
	return true;
}

RestoreResult
archive_restore_poll(Job *call)
{
	call->is_running = false;
	return is_restored ? RESTORE_FOUND : RESTORE_FAILED;
}

void
archive_restore_cancel(Job *call)
{
	call->is_running = false;
}

void
wal_fetch_prepare(WalSource *source, const PublishedState *published, int32 node_id,
				  const char *application_name)
{
	assert_int_equal(node_id, LEADER);
}

const char *
wal_fetch_from_node(const WalSource *source, TimeLineID timeline, XLogSegNo segment,
					const char *path, void (*progress) (void))
{
	return "no child runs";
}

TimeLineID
timelines_joined(void)
{
	return joined;
}

void
wal_fetch_close(void)
{
}

XLogSegNo
wal_retention_keep_unarchived(XLogSegNo segment)
{
	return segment;
}

/* ----------
 * Files
 * ----------
 */

static char *
name_of(XLogSegNo segment)
{
	char		name[MAXFNAMELEN];

	XLogFileName(name, 1, segment, SEGMENT_SIZE);
	return pstrdup(name);
}

static void
write_segment(const char *directory, XLogSegNo segment)
{
	XLogLongPageHeaderData header = {.std.xlp_pageaddr = segment * SEGMENT_SIZE,.xlp_sysid = SYSTEM};
	FILE	   *file = fopen(psprintf("%s/%s", directory, name_of(segment)), "w");

	assert_non_null(file);
	assert_int_equal(fwrite(&header, sizeof(header), 1, file), 1);
	assert_int_equal(ftruncate(fileno(file), SEGMENT_SIZE), 0);
	assert_int_equal(fclose(file), 0);
}

/* In the format of version 0.3, which overwrites only so much. */
static void
report_as_old_version(XLogSegNo segment)
{
	const ArchiveProgress report = {.without_gap = segment,.timeline = 1,.history_files = 1};
	int			fd = open(ARCHIVED_FILE, O_WRONLY | O_CREAT, 0600);

	assert_int_equal(write(fd, &report, 16), 16);
	assert_int_equal(close(fd), 0);
}

/* A walreceiver marks each segment as archived. */
static void
receive_from(XLogSegNo first)
{
	for (XLogSegNo segment = first; segment <= CURRENT; segment++)
	{
		write_segment(XLOGDIR, segment);
		XLogArchiveForceDone(name_of(segment));
	}
}

/* The child gets all that is not archived, and exits. */
pid_t
child_process_start(const ChildPlan *plan, int *socket)
{
	int			ends[2];

	fetches++;
	assert_int_equal(MakePGDirectory(FETCHED), 0);
	for (XLogSegNo segment = UNARCHIVED; segment < CURRENT; segment++)
		write_segment(FETCHED, segment);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	assert_int_equal(close(ends[1]), 0);
	*socket = ends[0];
	return getpid();
}

/* ----------
 * Tests
 * ----------
 */

static void
watch_for_a_minute(void)
{
	uint64		end_ns = now_ns + 60 * CLOCK_NS_PER_S;

	while (now_ns < end_ns)
	{
		shared_fixture_refresh();
		now_ns += archive_watch() * CLOCK_NS_PER_MS;
	}
}

/* The worker remembers when it has looked last, so the clock must not go back. */
static int
set_up(void **state)
{
	uint64		former_ns = now_ns;

	files_begin();
	shared_fixture_begin();
	now_ns = Max(now_ns, former_ns);
	shared_fixture_publish(LEADER, 1, 0);
	shared_fixture_enter(SERVER_STREAMING);
	is_in_recovery = true;
	fetches = 0;
	joined = 0;
	report_as_old_version(UNARCHIVED);
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	shared_fixture_end();
	return 0;
}

static void
test_clone_fetches_unarchived_wal(void **state)
{
	receive_from(CURRENT);
	watch_for_a_minute();
	assert_int_equal(fetches, 1);
	for (XLogSegNo segment = UNARCHIVED; segment < CURRENT; segment++)
		assert_true(files_exist(psprintf(XLOGDIR "/%s", name_of(segment))));
}

static bool
warns_of_gap(void)
{
	char		note[SHARED_NOTE_SIZE];

	watch_for_a_minute();
	failover_note_get(NOTE_ARCHIVE, note);
	return strstr(note, "from 0/400000 to 0/500000") != NULL;
}

/*
 * Promotes a server that lacks a segment, and checks that it warns of the gap.  Returns whether it
 * still does after so many seconds, and after a backup with that history file, if one is given.
 * The server has a process of its own, as a worker takes over only once.
 */
static bool
gap_outlasts(int seconds, const char *name, const char *text)
{
	int			status;

	assert_int_equal(unlink(ARCHIVED_FILE), 0);
	receive_from(UNARCHIVED);
	files_write(psprintf(XLOGDIR "/%s", name_of(UNARCHIVED + 1)), "damaged");
	files_write_history(2, "1\t0/600100\tpromoted\n");
	if (fork() == 0)
	{
		is_in_recovery = false;
		shared_fixture_enter(SERVER_PRIMARY);
		if (!warns_of_gap())
			_exit(2);
		calendar_s += seconds;
		if (late_file != NULL && rename(late_file, psprintf(ARCHIVE "/%s", late_file)) != 0)
			_exit(2);
		if (name != NULL)
			files_write(psprintf(XLOGDIR "/%s", name), text);
		_exit(warns_of_gap() ? 0 : 3);
	}
	assert_true(wait(&status) > 0);
	assert_true(WIFEXITED(status) && (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == 3));
	if (name != NULL)
		assert_int_equal(unlink(psprintf(XLOGDIR "/%s", name)), 0);
	return WEXITSTATUS(status) == 0;
}

#define BACKUP_OF(timeline)	"0000000" #timeline "0000000000000006.00000028.backup"
#define LABELED(label)		"BACKUP FROM: primary\nLABEL: " label "\nSTART TIMELINE: 2\n"

static void
test_which_backup_ends_the_warning(void **state)
{
	assert_false(gap_outlasts(0, BACKUP_OF(2), LABELED("nightly")));
	assert_false(gap_outlasts(0, BACKUP_OF(2), LABELED(ARCHIVE_CLONE_LABEL " by hand")));

	/*
	 * A node's clone, a backup that has yet to end, and one from before the
	 * gap.
	 */
	assert_true(gap_outlasts(0, BACKUP_OF(2), LABELED(ARCHIVE_CLONE_LABEL)));
	assert_true(gap_outlasts(0, BACKUP_OF(2), ""));
	assert_true(gap_outlasts(0, BACKUP_OF(1), LABELED("nightly")));
}

static void
test_warning_ends_after_a_day(void **state)
{
	ArchiveProgress report;

	assert_true(gap_outlasts(SECS_PER_DAY - 1, NULL, NULL));
	assert_false(gap_outlasts(SECS_PER_DAY, NULL, NULL));

	/* Even then the segment does not count as archived. */
	report = archive_progress_read(readTimeLineHistory(2));
	assert_true(archive_progress_lacks(&report, UNARCHIVED + 1));
}

/* Gives the archive the segment that the new primary lacks, with that size, after the warning has begun. */
static bool
gap_outlasts_file(off_t size)
{
	char	   *path = psprintf(ARCHIVE "/%s", name_of(UNARCHIVED + 1));
	bool		outlasts;

	assert_int_equal(MakePGDirectory(ARCHIVE), 0);
	write_segment(".", UNARCHIVED + 1);
	assert_int_equal(truncate(name_of(UNARCHIVED + 1), size), 0);
	late_file = name_of(UNARCHIVED + 1);
	outlasts = gap_outlasts(0, NULL, NULL);
	late_file = NULL;
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(ARCHIVE), 0);
	return outlasts;
}

static void
test_warning_ends_if_the_archive_has_the_wal(void **state)
{
	ArchiveProgress report;

	assert_true(gap_outlasts_file(SEGMENT_SIZE - 1));
	assert_false(gap_outlasts_file(SEGMENT_SIZE));
	assert_false(files_exist(XLOGDIR "/pgsql_tmp.gap"));

	/* A node that holds the segment must not release it for that. */
	report = archive_progress_read(readTimeLineHistory(2));
	assert_true(archive_progress_lacks(&report, UNARCHIVED + 1));
}

static void
test_gap_is_noticed_without_a_report(void **state)
{
	ArchiveProgress report;

	assert_true(gap_outlasts(0, NULL, NULL));

	/* Nobody is told that the gap is archived, not even version 0.3. */
	report = archive_progress_read(readTimeLineHistory(2));
	assert_true(archive_progress_lacks(&report, UNARCHIVED + 1));
	assert_true(report.without_gap <= UNARCHIVED + 1);
}

static void
test_old_version_confirms_nothing_by_itself(void **state)
{
	const ArchiveProgress own = {.timeline = 1,.first = 1,.segment = 2};
	ArchiveProgress known;

	archive_progress_store(&own);
	known = archive_progress_read(readTimeLineHistory(1));
	assert_true(archive_progress_confirms(&known, 1));
	report_as_old_version(CURRENT);
	known = archive_progress_read(readTimeLineHistory(1));
	assert_int_equal(known.segment, CURRENT);
	assert_false(archive_progress_confirms(&known, UNARCHIVED));
}

/* The next report of a primary of version 0.3 on timeline 2, as a standby takes it. */
static void
replay_old_report(ArchiveProgress *known, XLogSegNo segment)
{
	const ArchiveProgress report = {.without_gap = segment,.timeline = 2};
	xl_logical_message *message = palloc0(SizeOfLogicalMessage + 16);
	DecodedXLogRecord decoded = {.main_data = (char *) message};
	XLogReaderState record = {.record = &decoded};

	message->message_size = 16;
	memcpy(message->message, &report, 16);
	*known = archive_progress_decode(&record, known);
}

/* A clone that was promoted during its fetch has the first of the backlog, and not the next. */
static void
test_old_version_confirms_only_what_it_has_written(void **state)
{
	ArchiveProgress known = {.timeline = 1,.first = 1,.segment = UNARCHIVED};

	files_write_history(2, "1\t0/600100\tpromoted\n");
	replay_old_report(&known, UNARCHIVED);
	assert_true(archive_progress_confirms(&known, UNARCHIVED - 1));
	replay_old_report(&known, CURRENT + 1);
	assert_true(archive_progress_lacks(&known, UNARCHIVED + 1));
	replay_old_report(&known, CURRENT + 2);
	assert_true(archive_progress_lacks(&known, UNARCHIVED + 1));
	assert_true(archive_progress_confirms(&known, CURRENT));
}

/* The first segment that is to be archived, after a start with such a control file; 0: unknown. */
static XLogSegNo
start_from(DBState state)
{
	ControlFileData control = {.state = state,.checkPoint = UNARCHIVED * SEGMENT_SIZE};

	control.checkPointCopy.ThisTimeLineID = 1;
	control.pg_control_version = PG_CONTROL_VERSION;
	files_write(XLOG_CONTROL_FILE, "");
	update_controlfile(DataDir, &control, false);
	(void) unlink(ARCHIVED_FILE);
	archive_prepare();
	return archive_progress_read(readTimeLineHistory(1)).segment;
}

static void
test_only_a_plain_primarys_statuses_count(void **state)
{
	receive_from(1);
	XLogArchiveCleanup(name_of(CURRENT));
	assert_int_equal(start_from(DB_IN_PRODUCTION), CURRENT);
	XLogArchiveCleanup(name_of(2));
	assert_int_equal(start_from(DB_SHUTDOWNED), 2);

	assert_int_equal(start_from(DB_SHUTDOWNED_IN_RECOVERY), 0);
	files_write(BACKUP_LABEL_FILE, "");
	assert_int_equal(start_from(DB_IN_PRODUCTION), 0);
	assert_int_equal(unlink(BACKUP_LABEL_FILE), 0);
	joined = 1;
	assert_int_equal(start_from(DB_SHUTDOWNED), 0);
}

static void
test_new_primary_archives_inherited_wal(void **state)
{
	receive_from(UNARCHIVED - 1);
	files_write_history(2, "1\t0/600100\tpromoted\n");
	is_in_recovery = false;
	shared_fixture_enter(SERVER_PRIMARY);

	/* A segment that cannot be read at the moment is inherited too. */
	files_unreadable = psprintf(XLOGDIR "/%s", name_of(UNARCHIVED + 1));
	watch_for_a_minute();
	files_unreadable = NULL;
	for (XLogSegNo segment = UNARCHIVED; segment < CURRENT; segment++)
	{
		assert_true(XLogArchiveIsReady(name_of(segment)));
		assert_false(is_done(name_of(segment)));
	}

	/* Neither what the archive has, nor the partial segment of the fork. */
	assert_true(is_done(name_of(UNARCHIVED - 1)));
	assert_true(is_done(name_of(CURRENT)));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_clone_fetches_unarchived_wal, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_gap_is_noticed_without_a_report, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_which_backup_ends_the_warning, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_warning_ends_after_a_day, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_warning_ends_if_the_archive_has_the_wal, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_old_version_confirms_nothing_by_itself, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_old_version_confirms_only_what_it_has_written, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_only_a_plain_primarys_statuses_count, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_new_primary_archives_inherited_wal, set_up, tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
