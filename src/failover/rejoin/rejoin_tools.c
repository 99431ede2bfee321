/*-------------------------------------------------------------------------
 *
 * rejoin_tools.c
 *		Runs PostgreSQL's own programs on the data of a server that is down.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "clock.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "config.h"
#include "failover/archive/archive_restore.h"
#include "failover/data/position.h"
#include "failover/data/tablespace_place.h"
#include "failover/lifecycle/leftovers.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_tools.h"
#include "failover/rejoin/rejoin_wal.h"
#include "failover/settings/standby_limits.h"
#include "failover/stream/conninfo.h"
#include "failover/wal/wal_end.h"
#include "miscadmin.h"
#include "process/client.h"
#include "process/program.h"
#include "replication/walreceiver.h"
#include "utils/builtins.h"
#include "utils/guc.h"

/* The programs report each second, which is too much for the log. */
#define PROGRESS_INTERVAL_NS	(10 * CLOCK_NS_PER_S)

/* What pg_rewind --progress says before it changes the first file. */
#define REWIND_BEGINS			"pg_rewind: need to copy"

/*
 * What recovery needs and notes in the control file, besides standby_limit_names.  In
 * another directory it does not find what ALTER SYSTEM or the command line have set.
 */
static const char *const recovery_settings[] = {
#if PG_VERSION_NUM >= 180000
	"max_active_replication_origins",
#endif
	"max_replication_slots", "track_commit_timestamp", "wal_level", "wal_log_hints"
};

typedef struct Output
{
	char	   *error;			/* its first, or NULL */
	uint64		progress_logged_ns; /* 0: never */
	bool		has_rewind_begun;
} Output;

void
rejoin_tools_pause(int seconds)
{
	pg_usleep(seconds * USECS_PER_SEC);
}

static void
log_line(Program *program, const char *line)
{
	Output	   *output = program->context;
	int			name_length = strlen(program->name);

	line += strspn(line, " \t");

	/* pg_rewind copies mostly WAL, and syncs nothing before its end. */
	if (output->has_rewind_begun && strstr(line, " kB (") != NULL)
		rejoin_wal_start_writeback();
	if (strstr(line, " kB (") != NULL && strstr(line, "(100%)") == NULL)
	{
		if (output->progress_logged_ns != 0 &&
			clock_now_ns() - output->progress_logged_ns < PROGRESS_INTERVAL_NS)
			return;
		output->progress_logged_ns = clock_now_ns();
	}
	if (strncmp(line, REWIND_BEGINS, strlen(REWIND_BEGINS)) == 0)
		output->has_rewind_begun = true;

	/* Errors begin with that name already. */
	if (strncmp(line, program->name, name_length) == 0 && line[name_length] == ':')
		ereport(LOG, (errmsg_internal("%s", line)));
	else
		ereport(LOG, (errmsg_internal("%s: %s", program->name, line)));
	if (output->error == NULL && strstr(line, ": error: ") != NULL)
		output->error = pstrdup(line);
}

/* Only a program that has a source has a timeout. */
static char *
run(Program *program, const RejoinSource *source, Output *output)
{
	memset(output, 0, sizeof(*output));
	program->take_line = log_line;
	program->context = output;
	if (program_run(program))
		return NULL;
	if (!program->has_timed_out)
		return output->error != NULL ? output->error : psprintf("%s has failed", program->name);
	rejoin_source_note_timeout(source);
	ereport(LOG,
			(errmsg("terminated %s because it has made no progress for %d s",
					program->name, program->timeout_s),
			 errhint("The limit is wal_receiver_timeout, and doubles for the next attempt.")));
	return psprintf("%s has made no progress for %d s", program->name, program->timeout_s);
}

static void
begin_client(Program *program, const char *name, const RejoinSource *source)
{
	program_begin(program, name);
	program->password = source->password;
	program->timeout_s = rejoin_source_timeout_s(source);
	program_add(program, "--progress");
}

static void
pass_setting(Program *postgres, const char *name)
{
	program_add(postgres, psprintf("--%s=%s", name, GetConfigOption(name, false, false)));
}

/*
 * pg_rewind insists on a clean shutdown only to learn where the target's WAL ends.  The
 * data files need not be up to date: it copies each page that has changed since the last
 * common checkpoint, and recovery then begins at that checkpoint.  So they have to have
 * all that precedes it, which is certain if the control file names the last checkpoint
 * in the WAL.  That holds for a former primary; a standby's restartpoint is often older.
 *
 * Returns the end of WAL, or InvalidXLogRecPtr if the database has to be recovered.
 */
static XLogRecPtr
find_end_without_replay(const char *directory, const ControlFileData *control, TimeLineID timeline)
{
	WalHistory	history;
	RejoinScan	scan;

	/* pg_rewind of PostgreSQL 15 takes the timeline from the checkpoint. */
	if (control->state != DB_IN_ARCHIVE_RECOVERY ||
		control->checkPointCopy.ThisTimeLineID != timeline || control->minRecoveryPointTLI > timeline)
		return InvalidXLogRecPtr;

	/* An inconsistent backup has pages that its WAL does not cover. */
	if (!XLogRecPtrIsInvalid(control->backupStartPoint) || control->backupEndRequired ||
		access(psprintf("%s/" BACKUP_LABEL_FILE, directory), F_OK) == 0)
		return InvalidXLogRecPtr;
	if (!wal_history_read(XLOGDIR, timeline, &history))
		return InvalidXLogRecPtr;

	/* WAL that ends before minRecoveryPoint is damaged. */
	scan = rejoin_wal_scan(&history, control->checkPoint, HISTORY_NO_END);
	return scan.checkpoints == 1 && scan.end >= control->minRecoveryPoint ? scan.end : InvalidXLogRecPtr;
}

/*
 * Records the end of WAL as a standby's shutdown does.  If that is not beyond the fork,
 * pg_rewind would do nothing; recovery adds a checkpoint there.
 */
static bool
close_without_replay(const char *directory, ControlFileData *control, TimeLineID timeline,
					 XLogRecPtr fork)
{
	XLogRecPtr	end = find_end_without_replay(directory, control, timeline);

	if (end <= fork)
		return false;
	control->state = DB_SHUTDOWNED_IN_RECOVERY;
	control->minRecoveryPoint = end;
	control->minRecoveryPointTLI = timeline;
	update_controlfile(directory, control, true);
	return true;
}

/*
 * As pg_rewind would, but that one lets the configuration's data_directory lead it
 * astray.  Recovery must not remove WAL that pg_rewind needs to find the fork.  And it
 * syncs what it writes, as the next start believes a control file that says "shut down".
 */
char *
rejoin_tools_recover(const char *directory, TimeLineID timeline, XLogRecPtr fork)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(directory, &is_sound);
	char	   *path = psprintf("%s/%s", DataDir, directory);
	Program		postgres;
	Output		output;

	if (is_sound && (control->state == DB_SHUTDOWNED ||
					 control->state == DB_SHUTDOWNED_IN_RECOVERY ||
					 close_without_replay(directory, control, timeline, fork)))
		return NULL;
	ereport(LOG,
			(errmsg("replaying WAL in single-user mode to prepare for pg_rewind")));
	leftovers_remove(directory);
	program_begin(&postgres, "postgres");
	program_add(&postgres, "--single");
	program_add(&postgres, "-D");
	program_add(&postgres, path);
	program_add(&postgres, "-c");
	program_add(&postgres, psprintf("config_file=%s", ConfigFileName));
	program_add(&postgres, "-c");
	program_add(&postgres, psprintf("data_directory=%s", path));
	program_add(&postgres, "-c");
	program_add(&postgres, "wal_keep_size=1TB");
	for (int i = 0; i < lengthof(recovery_settings); i++)
		pass_setting(&postgres, recovery_settings[i]);
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
		pass_setting(&postgres, standby_limit_names[i]);
	program_add(&postgres, "template1");
	return run(&postgres, NULL, &output);
}

/*
 * pg_rewind has recovery wait for the source's insert position.  Behind a page header,
 * replay reaches that only with a further record, which an idle primary never writes.
 */
static void
await_last_record_only(const char *directory)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(directory, &is_sound);
	XLogRecPtr	end = wal_end_before(control->minRecoveryPoint);

	if (!is_sound || end == control->minRecoveryPoint)
		return;
	control->minRecoveryPoint = end;
	update_controlfile(directory, control, true);
}

char *
rejoin_tools_rewind(const char *directory, const RejoinSource *source, bool *is_untouched)
{
	Program		rewind;
	Output		output;
	char	   *error;

	begin_client(&rewind, "pg_rewind", source);
	program_add(&rewind, "-D");
	program_add(&rewind, directory);
	program_add(&rewind, "--source-server");
	program_add(&rewind, source->conninfo);
	program_add(&rewind, "--no-ensure-shutdown");
	error = run(&rewind, source, &output);
	*is_untouched = error != NULL && !output.has_rewind_begun;

	/*
	 * It leaves no label if it finds nothing to do, as with a later leader
	 * that has more of this server's timeline.  But recovery has written
	 * records there which that one does not have.
	 */
	if (error == NULL && access(psprintf("%s/" BACKUP_LABEL_FILE, directory), F_OK) != 0)
		return pstrdup("pg_rewind has found nothing to do");
	if (error == NULL)
		await_last_record_only(directory);
	return error;
}

/* An address can lead to another database, and pg_basebackup copies any. */
static bool
is_same_database(const char *directory)
{
	bool		is_own_sound;
	bool		is_copy_sound;
	uint64		own = get_controlfile(DataDir, &is_own_sound)->system_identifier;
	uint64		copy = get_controlfile(directory, &is_copy_sound)->system_identifier;

	if (is_own_sound && is_copy_sound && own == copy)
		return true;
	ereport(LOG,
			(errmsg("discarding the base backup because it is not of this database system"),
			 errdetail("Its system identifier is " UINT64_FORMAT ", and this server's is " UINT64_FORMAT ".",
					   copy, own),
			 errhint("Check which server answers at the leader's host and port.")));
	return false;
}

char *
rejoin_tools_copy(const char *directory, const char *wal_directory, List *tablespaces,
				  const RejoinSource *source, WalHistory *history)
{
	Program		basebackup;
	Output		output;
	ControlFileData *control;
	bool		is_sound;
	ListCell   *cell;
	char	   *error;

	begin_client(&basebackup, "pg_basebackup", source);
	program_add(&basebackup, "-w");
	program_add(&basebackup, "-D");
	program_add(&basebackup, directory);
	program_add(&basebackup, "--waldir");
	program_add(&basebackup, wal_directory);
	program_add(&basebackup, "-d");
	program_add(&basebackup, source->conninfo);
	program_add(&basebackup, "--checkpoint=fast");
	program_add(&basebackup, "--no-manifest");
	program_add(&basebackup, "--label=" ARCHIVE_CLONE_LABEL);
	foreach(cell, tablespaces)
	{
		program_add(&basebackup, "-T");
		program_add(&basebackup, lfirst(cell));
	}
	if ((error = run(&basebackup, source, &output)) != NULL)
		return error;
	if (!is_same_database(directory))
		return pstrdup("the base backup is not of this database system");
	if (!file_modes_adjust(directory))
		return psprintf("could not change the permissions of the base backup: %m");
	rejoin_files_sync_copy();

	/* A standby's last restartpoint can be on an earlier timeline. */
	control = get_controlfile(directory, &is_sound);
	if (!wal_history_read(wal_directory,
						  Max(control->checkPointCopy.ThisTimeLineID, control->minRecoveryPointTLI),
						  history))
		return pstrdup("the history file of the base backup cannot be read");
	return NULL;
}

/* ----------------------------------------------------------------
 * Asks another node's server whether data can be taken from it.
 *
 * Runs in the postmaster.
 * ----------------------------------------------------------------
 */

/* A replication command reads no more than one small file. */
#define COMMAND_TIMEOUT_S	10
#define CHECKPOINT_WAIT_S	600

#define DOUBLINGS_MAX		8

/*
 * Lists the files as pg_rewind does, and opens all that it copies, except for those of
 * relations.  This takes the same privileges.
 */
#define FILES_QUERY \
	"WITH RECURSIVE files (path, isdir) AS (" \
	" SELECT '.'::text, true UNION ALL" \
	" SELECT path || '/' || name, file.isdir FROM files," \
	"  pg_ls_dir(CASE WHEN files.isdir THEN path END, true, false) AS name," \
	"  pg_stat_file(path || '/' || name, true) AS file)" \
	" SELECT count(pg_read_binary_file(path, 0, 0, true)), pg_read_binary_file('PG_VERSION')" \
	" FROM files WHERE NOT isdir AND path !~ '/[0-9._fsmv]+$|/pgsql_tmp|" \
	"^[.]/pg_(dynshmem|notify|replslot|serial|snapshots|stat_tmp|subtrans)/'"

#define PLACES_QUERY \
	"SELECT pg_tablespace_location(oid), oid FROM pg_tablespace"

#define CONTROL_QUERY \
	"SELECT encode(pg_read_binary_file('" XLOG_CONTROL_FILE "'), 'hex')"

typedef struct ControlField
{
	const char *name;
	size_t		offset;
	size_t		size;
} ControlField;

#define CONTROL_FIELD(field, name) \
	{name, offsetof(ControlFileData, field), sizeof(((ControlFileData *) NULL)->field)}

/*
 * All that says how the data files are to be read.  pg_rewind keeps most of this server's
 * pages, but takes these from the source.  The versions come first, as they fix the layout.
 */
static const ControlField data_format[] = {
	CONTROL_FIELD(pg_control_version, "the version of pg_control"),
	CONTROL_FIELD(catalog_version_no, "the catalog version"),
	CONTROL_FIELD(data_checksum_version, "the use of data checksums"),
#if PG_VERSION_NUM >= 180000
	CONTROL_FIELD(default_char_signedness, "the signedness of characters"),
#endif
	CONTROL_FIELD(maxAlign, "the alignment of data"),
	CONTROL_FIELD(floatFormat, "the format of floating-point numbers"),
	CONTROL_FIELD(float8ByVal, "the passing of float8 values"),
	CONTROL_FIELD(blcksz, "the block size"),
	CONTROL_FIELD(relseg_size, "the segment size of relations"),
	CONTROL_FIELD(xlog_blcksz, "the block size of WAL"),
	CONTROL_FIELD(xlog_seg_size, "the segment size of WAL"),
	CONTROL_FIELD(nameDataLen, "the length of identifiers"),
	CONTROL_FIELD(indexMaxKeys, "the number of columns in an index"),
	CONTROL_FIELD(toast_max_chunk_size, "the size of TOAST chunks"),
	CONTROL_FIELD(loblksize, "the size of chunks of large objects")
};

/*
 * A source is silent during its checkpoint, too.  So the limit doubles until that fits
 * in.
 */
int
rejoin_source_timeout_s(const RejoinSource *source)
{
	return (int) (((int64) wal_receiver_timeout + 999) / 1000) << Min(Max(*source->timeouts, 0), DOUBLINGS_MAX);
}

void
rejoin_source_note_timeout(const RejoinSource *source)
{
	*source->timeouts = Min(*source->timeouts + 1, DOUBLINGS_MAX);
}

static void
ignore_notice(void *argument, const char *message)
{
}

/* As client_ask(); a timeout of 0 is none. */
static bool
ask(Client *session, const char *query, int timeout_s)
{
	session->deadline_ns = timeout_s > 0 ? clock_now_ns() + timeout_s * CLOCK_NS_PER_S : PG_UINT64_MAX;
	session->timeout_error = psprintf("the server has not answered for %d s", timeout_s);
	return client_ask(session, query);
}

static char *
make_conninfo(const RejoinSource *source, bool is_replication, char **password)
{
	return conninfo_for_rejoin(PrimaryConnInfo, source->name.host,
							   source->port, is_replication, password);
}

static Client
open_session(const RejoinSource *source, bool is_replication)
{
	Client		session = {.connection = PQconnectdb(make_conninfo(source, is_replication, NULL))};

	(void) PQsetNoticeProcessor(session.connection, ignore_notice, NULL);
	if (PQstatus(session.connection) != CONNECTION_OK)
		session.error = pchomp(PQerrorMessage(session.connection));
	return session;
}

/*
 * After a restart PostgreSQL tells the last whole record, but a bound can lie within the
 * next one.  A node of an older version does not know the setting.
 */
static void
ask_position(Client *session, RaftPosition *position)
{
	char	   *rest;

	if (ask(session, "SHOW " POSITION_SETTING, COMMAND_TIMEOUT_S) &&
		strtou64(client_value(session, 0), &rest, 16) == position->timeline)
		position->lsn = Max(position->lsn, strtou64(rest, NULL, 16));
	session->error = NULL;
}

/* Replication commands need no privilege that a standby does not need anyway. */
char *
rejoin_source_identify(RejoinSource *source)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);
	uint64		identifier = control->system_identifier;
	Client		session = open_session(source, true);
	const char *in_hot_standby = PQparameterStatus(session.connection, "in_hot_standby");
	TimeLineID	timeline;
	char	   *rest;

	pfree(control);
	source->is_primary = in_hot_standby != NULL && strcmp(in_hot_standby, "off") == 0;
	if (ask(&session, "IDENTIFY_SYSTEM", COMMAND_TIMEOUT_S) &&
		strtou64(client_value(&session, 0), NULL, 10) != identifier)
		session.error = pstrdup("the server at its address is not of this database system");
	if (session.error != NULL)
		return client_close(&session);

	source->position.timeline = timeline = (TimeLineID) strtoul(client_value(&session, 1), NULL, 10);
	source->position.lsn = strtou64(client_value(&session, 2), &rest, 16) << 32;
	source->position.lsn |= strtou64(rest + (*rest == '/'), NULL, 16);
	source->conninfo = make_conninfo(source, false, &source->password);
	if ((timeline == 1 || ask(&session, psprintf("TIMELINE_HISTORY %u", timeline), COMMAND_TIMEOUT_S)) &&
		!wal_history_parse(timeline, timeline == 1 ? "" : client_value(&session, 1), &source->history))
		session.error = psprintf("invalid data in its history file of timeline %u", timeline);
	if (session.error == NULL && !source->is_primary)
		ask_position(&session, &source->position);
	return client_close(&session);
}

/* pg_rewind of PostgreSQL 15 takes the source's timeline from its last checkpoint. */
static void
await_checkpoint(Client *session, const RejoinSource *source)
{
	for (int waited_s = 0; waited_s < CHECKPOINT_WAIT_S; waited_s++)
	{
		if (!ask(session, "SELECT timeline_id FROM pg_control_checkpoint()", rejoin_source_timeout_s(source)) ||
			strtou64(client_value(session, 0), NULL, 10) == source->position.timeline)
			return;
		if (waited_s % 60 == 1)
			ereport(LOG,
					(errmsg("waiting for the first checkpoint of node %d, which pg_rewind needs",
							source->node_id)));
		pg_usleep(USECS_PER_SEC);
	}
	session->error = psprintf("its first checkpoint has not ended in %d s", CHECKPOINT_WAIT_S);
}

/* A running server never changes these fields, so a torn read does no harm. */
static void
compare_data_format(Client *session, const RejoinSource *source)
{
	bool		is_sound;
	const char *own = (const char *) get_controlfile(DataDir, &is_sound);
	char		other[sizeof(ControlFileData)];

	if (!ask(session, CONTROL_QUERY, rejoin_source_timeout_s(source)))
		return;
	if (strspn(client_value(session, 0), "0123456789abcdef") < 2 * sizeof(other))
	{
		session->error = pstrdup("its control file is too short");
		return;
	}
	(void) hex_decode(client_value(session, 0), 2 * sizeof(other), other);
	for (int i = 0; i < lengthof(data_format) && session->error == NULL; i++)
	{
		const ControlField *field = &data_format[i];

		if (memcmp(own + field->offset, other + field->offset, field->size) != 0)
			session->error = psprintf("the source differs from this server in %s", field->name);
	}
}

static List *
ask_places(Client *session)
{
	List	   *places = NIL;

	if (!ask(session, PLACES_QUERY, COMMAND_TIMEOUT_S))
		return NIL;
	for (int row = 0; row < PQntuples(session->result); row++)
	{
		TablespacePlace *place = palloc(sizeof(*place));

		place->path = pstrdup(PQgetvalue(session->result, row, 0));
		place->oid = atooid(PQgetvalue(session->result, row, 1));
		if (is_absolute_path(place->path))
			places = lappend(places, place);
	}
	return places;
}

/* A broken connection, a conflict, a lock, a lack of resources, or a cancellation. */
static bool
is_passing_sqlstate(const char *sqlstate)
{
	static const char *const prefixes[] = {"08", "40", "55P03", "53", "57"};

	for (int i = 0; i < lengthof(prefixes); i++)
	{
		if (strncmp(sqlstate, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return false;
}

/*
 * libpq tells the SQLSTATE of a refused login only in its message, after the severity, and
 * only if it was asked to beforehand.  So this takes a second attempt.
 */
static bool
has_passing_error(Client *session)
{
	static const char after_severity[] = ":  ";
	const char *sqlstate = PQresultErrorField(session->result, PG_DIAG_SQLSTATE);

	if (sqlstate != NULL || PQstatus(session->connection) == CONNECTION_OK)
		return sqlstate != NULL && is_passing_sqlstate(sqlstate);
	(void) PQsetErrorVerbosity(session->connection, PQERRORS_SQLSTATE);
	PQreset(session->connection);
	sqlstate = strstr(PQerrorMessage(session->connection), after_severity);
	if (sqlstate != NULL)
		return is_passing_sqlstate(sqlstate + strlen(after_severity));
	return !PQconnectionNeedsPassword(session->connection);
}

char *
rejoin_source_check_rewind(RejoinSource *source, XLogRecPtr fork)
{
	Client		session = open_session(source, false);
	char	   *segment = rejoin_wal_file_name(&source->history, fork / wal_segment_size);

	compare_data_format(&session, source);
	(void) ask(&session, FILES_QUERY, rejoin_source_timeout_s(source));
	await_checkpoint(&session, source);

	/* pg_rewind succeeds without the WAL that follows the fork. */
	if (!archive_restore_is_configured() &&
		ask(&session, psprintf("SELECT size FROM pg_stat_file('" XLOGDIR "/%s', true)", segment),
			rejoin_source_timeout_s(source)) && client_value(&session, 0)[0] == '\0')
		session.error = psprintf("it has removed WAL segment %s, which follows the fork", segment);
	source->places = ask_places(&session);
	source->is_busy = session.error != NULL && has_passing_error(&session);
	return client_close(&session);
}

List *
rejoin_source_places(const RejoinSource *source)
{
	Client		session = open_session(source, false);
	List	   *places = ask_places(&session);

	(void) client_close(&session);
	return places;
}
