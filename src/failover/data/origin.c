/*-------------------------------------------------------------------------
 *
 * origin.c
 *		Keeps the record of who has written the data directory.
 *
 * Runs in the postmaster, at its start and its exit, in the failover worker, and in a
 * single-user server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "common/timeline_history.h"
#include "failover/data/origin.h"
#include "failover/guard/standby_signal.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/wal/progress.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_scan.h"
#include "miscadmin.h"
#include "process/marker_file.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"

#define HAS_SAME_VALUE(state)	((int) ORIGIN_##state == (int) (state))

StaticAssertDecl(HAS_SAME_VALUE(DB_STARTUP) && HAS_SAME_VALUE(DB_SHUTDOWNED) &&
				 HAS_SAME_VALUE(DB_SHUTDOWNED_IN_RECOVERY) && HAS_SAME_VALUE(DB_SHUTDOWNING) &&
				 HAS_SAME_VALUE(DB_IN_CRASH_RECOVERY) && HAS_SAME_VALUE(DB_IN_ARCHIVE_RECOVERY) &&
				 HAS_SAME_VALUE(DB_IN_PRODUCTION),
				 "OriginState has the values of DBState");

#define OPTIONS_FILE	"postmaster.opts"

/* The greatest number of bytes that a checkpoint record takes in the WAL, including a page header within it. */
#define CHECKPOINT_SPAN	\
	(SizeOfXLogLongPHD + MAXALIGN(SizeOfXLogRecord + SizeOfXLogRecordDataHeaderShort + sizeof(CheckPoint)))

/*
 * Reads pg_leader's record of who has written the data directory from TIMELINE_FILE.  Returns whether
 * that file is a copy of the one that was written.
 */
static bool
read_record(OriginRecord *record)
{
	Marker		marker;

	record->joined = timelines_read_marker(&marker);
	origin_rules_parse(marker.rest, record);
	return marker.is_copy;
}

/*
 * Durably writes pg_leader's record of who has written the data directory.  The file is overwritten in
 * place if possible, so that a server with a full disk can still restart.  A copied file, or one with
 * another timeline, has to be replaced instead.
 */
static void
write_record(const OriginRecord *record)
{
	OriginRecord former;
	char		text[ORIGIN_TEXT_SIZE];

	origin_rules_format(record, text);
	if (read_record(&former) || former.joined != record->joined)
		marker_file_write(TIMELINE_FILE, record->joined, text);
	else
		marker_file_update(TIMELINE_FILE, text);
}

/* Returns the modification time of a file, or zero if the file does not exist. */
static struct timespec
time_written(const char *path)
{
	struct stat found = {0};

	if (stat(path, &found) != 0 && errno != ENOENT)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not stat file \"%s\": %m", path)));
	return found.st_mtim;
}

static ControlFileData *
read_control(void)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);

	if (!is_sound)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("incorrect checksum in control file")));
	return control;
}

/*
 * Scans the WAL of "joined", the timeline that pg_leader has recorded for this data, for what another
 * server may have written after the WAL that pg_leader is known to have had.  The scan begins early
 * enough to see whether the last known record is a shutdown checkpoint.  The result's "end" stays 0
 * unless all of that WAL could be read.
 */
static OriginWal
examine_wal(const ControlFileData *control, TimeLineID joined)
{
	OriginWal	wal = {0};
	RaftPosition confirmed;
	List	   *history = wal_history_read(XLOGDIR, joined);
	WalScan		scan;
	XLogRecPtr	from;

	if (history == NIL)
		return wal;
	(void) progress_read_confirmed(&confirmed);
	wal.own_end = confirmed.timeline == joined ? confirmed.lsn : wal_history_find(history, joined)->begin;
	from = wal.own_end - Min(wal.own_end, CHECKPOINT_SPAN);
	scan = wal_scan_records(history, Min(from - from % wal_segment_size, control->checkPoint), PG_UINT64_MAX);
	wal.shutdown_end = scan.shutdown_end;
	if (!scan.has_failed && scan.end > control->checkPoint && scan.end >= control->minRecoveryPoint)
		wal.end = scan.end;
	return wal;
}

/*
 * Reads what pg_leader has recorded of its last run, and compares that with PostgreSQL's files, to
 * judge who has written the data.  It stores the verdict in *record, along with "phase", which says
 * whether the server is starting or has stopped.  It does not write the record.
 */
static void
examine(const ControlFileData *control, OriginPhase phase, OriginRecord *record)
{
	OriginEvidence found = {
		.timeline = Max(control->checkPointCopy.ThisTimeLineID, control->minRecoveryPointTLI),
		.checkpoint = control->checkPoint,
		.state = (OriginState) control->state,
		.is_wal_minimal = control->wal_level == WAL_LEVEL_MINIMAL,
		.has_backup_label = access(BACKUP_LABEL_FILE, F_OK) == 0,
		.has_standby_signal = standby_signal_is_set(),
		.has_join_file = access(JOIN_VERIFIED_FILE, F_OK) == 0,
		.is_copy = read_record(record),
		.options_written = time_written(OPTIONS_FILE),
		.has_guard = standby_signal_is_guard(),
		.signal_written = time_written(STANDBY_SIGNAL_FILE)
	};

	if (origin_rules_depends_on_wal(record, &found))
		found.wal = examine_wal(control, record->joined);

	/*
	 * At a clean stop, act as if the beginning of the shutdown had been
	 * recorded.  The failover worker, which normally records it, may have
	 * been down when the shutdown began.
	 */
	if (phase == PHASE_STOPPED && record->phase == PHASE_RUNNING)
		record->phase = PHASE_STOPPING;
	origin_rules_set_verdict(record, origin_rules_judge(record, &found), found.timeline);
	if (origin_rules_is_adopted(record, &found))
		record->adopted_end = ORIGIN_ALL_WAL;

	/*
	 * Adopt the timeline of pg_control if it is later than the one that
	 * pg_leader has recorded ("joined").  Also adopt an earlier one if a
	 * primary outside the cluster has written to it: the later timeline does
	 * not continue that WAL, and recovery would refuse to start.
	 * timelines_clean() then removes the later timeline's files.
	 */
	if (found.timeline > record->joined ||
		(origin_rules_is_foreign(record->origin) &&
		 (found.state == ORIGIN_DB_SHUTDOWNED || found.state == ORIGIN_DB_IN_PRODUCTION) && !found.has_backup_label))
		record->joined = found.timeline;
	record->granted = 0;
	record->phase = phase;
	record->checkpoint = found.checkpoint;
	record->state = found.state;
}

/*
 * Records a clean stop of the server, so that the next start can tell whether anything has written the
 * data since.  This is an exit callback of the postmaster, and runs when all other processes have
 * ended.
 */
static void
record_stop(int code, Datum argument)
{
	ControlFileData *control;
	OriginRecord record;

	if (MyProcPid != PostmasterPid || code != 0 || access(XLOG_CONTROL_FILE, F_OK) != 0)
		return;
	control = read_control();
	if (control->state != DB_SHUTDOWNED && control->state != DB_SHUTDOWNED_IN_RECOVERY)
		return;
	examine(control, PHASE_STOPPED, &record);
	if (record.origin != ORIGIN_UNCLAIMED)
		write_record(&record);
}

/*
 * Changes wal_level in pg_control from minimal to replica after a clean shutdown, and returns whether it has.
 * pg_resetwal leaves the level minimal, with which no standby starts, but a server has to start as a standby
 * to find its leader.  The change is safe, because after a clean shutdown there is no WAL to replay that was
 * written at that level.
 */
static bool
allow_standby(ControlFileData *control)
{
	if (control->wal_level != WAL_LEVEL_MINIMAL || control->state != DB_SHUTDOWNED)
		return false;
	control->wal_level = WAL_LEVEL_REPLICA;
	update_controlfile(DataDir, control, true);
	return true;
}

static void
publish(Origin origin)
{
	LIFECYCLE_SET(origin, origin);
}

/*
 * If the data is a base backup that pg_leader has just taken of a primary, publishes the position at
 * which the backup started, and the WAL position that this node had confirmed before.  For a backup of
 * a standby, whose start proves nothing, it publishes the position that the primary had just before, if
 * the plan of the clone has that.
 *
 * A member is always stopped before it is cloned, whether by its own postmaster or by pg_leaderctl.  So such a
 * backup starts no earlier than any WAL that the primary has sent to the node, and the node can go on voting.
 * Recovery removes the backup label, so each backup is counted only once.
 */
static void
publish_start_of_clone(void)
{
	static const char location_key[] = "START WAL LOCATION: ";
	static const char timeline_key[] = "\nSTART TIMELINE: ";
	FILE	   *file = AllocateFile(BACKUP_LABEL_FILE, "r");
	char		label[MAXPGPATH] = "";
	const char *location = label + strlen(location_key);
	const char *timeline;
	RaftPosition start;
	RaftPosition confirmed;

	if (file == NULL)
		return;
	label[fread(label, 1, sizeof(label) - 1, file)] = '\0';
	FreeFile(file);
	if (strstr(label, "\nLABEL: " ARCHIVE_CLONE_LABEL "\n") == NULL ||
		(timeline = strstr(label, timeline_key)) == NULL || !history_take_lsn(&location, &start.lsn))
		return;
	start.timeline = strtou64(timeline + strlen(timeline_key), NULL, 10);
	if (strstr(label, "\nBACKUP FROM: primary\n") == NULL && !rejoin_plan_read_vouched(&start))
		return;
	(void) progress_read_confirmed(&confirmed);
	LIFECYCLE_SET(confirmed_before, confirmed);
	LIFECYCLE_SET(cloned_at, start);
}

OutsideLoss
origin_assess_loss(const RejoinLoss *loss)
{
	OriginRecord record;

	(void) read_record(&record);
	if (record.joined != 0)
		examine(read_control(), PHASE_STARTING, &record);
	return outside_loss_assess(loss, &record);
}

bool
origin_begin(void)
{
	ControlFileData *control = read_control();
	OriginRecord record;

	examine(control, PHASE_STARTING, &record);
	if (record.origin != ORIGIN_UNCLAIMED)
		write_record(&record);
	publish(record.origin);

	/*
	 * The file by which "pg_leaderctl setup" vouches for the data is valid
	 * for this start only.  Remove it, now that the verdict on who has
	 * written the data is recorded.
	 */
	if (access(JOIN_VERIFIED_FILE, F_OK) == 0)
		(void) durable_unlink(JOIN_VERIFIED_FILE, ERROR);
	if (record.origin == ORIGIN_COPY || record.origin == ORIGIN_SHORT)
		LIFECYCLE_SET(is_copy, true);
	if (record.origin == ORIGIN_COPY)
		publish_start_of_clone();
	if (allow_standby(control))
		return true;
	on_shmem_exit(record_stop, (Datum) 0);
	return false;
}

void
origin_enter_single_user_mode(void)
{
	OriginRecord record;

	/*
	 * With standby.signal, a single-user server is about to refuse to start,
	 * and so will write nothing.
	 */
	if (standby_signal_is_set())
		return;
	(void) read_record(&record);
	if (record.joined == 0 || origin_rules_is_foreign(record.origin))
		return;
	origin_rules_set_verdict(&record, ORIGIN_UNMANAGED, record.joined);
	write_record(&record);
}

void
origin_accept(TimeLineID timeline, XLogRecPtr end)
{
	OriginRecord record;

	/*
	 * The modification time of postmaster.opts is recorded as evidence, by
	 * which a later start detects that another postmaster has run, so sync
	 * the file, or a power failure could change that time.
	 */
	fsync_fname(OPTIONS_FILE, false);
	(void) read_record(&record);
	origin_rules_accept(&record, timeline, end);
	record.options_written = time_written(OPTIONS_FILE);
	write_record(&record);
	publish(ORIGIN_OWN);
}

void
origin_reject(Origin origin)
{
	OriginRecord record;

	(void) read_record(&record);
	record.origin = origin;
	if (record.joined != 0)
		write_record(&record);
	publish(origin);
}

void
origin_grant(TimeLineID timeline)
{
	OriginRecord record;

	(void) read_record(&record);
	record.granted = timeline;
	write_record(&record);
}

void
origin_observe_shutdown(void)
{
	OriginRecord record;

	(void) read_record(&record);
	if (record.phase != PHASE_RUNNING || record.granted == 0)
		return;
	record.phase = PHASE_STOPPING;
	write_record(&record);
}

bool
origin_observe_damage(XLogRecPtr position, bool follows_leader)
{
	OriginRecord record;

	(void) read_record(&record);
	if (record.damaged_at == position)
		return false;
	record.damaged_at = position;
	record.own_checkpoint = follows_leader ? position : InvalidXLogRecPtr;
	write_record(&record);
	return true;
}
