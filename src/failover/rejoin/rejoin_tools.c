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
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/files/leftovers.h"
#include "failover/guard/standby_limits.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_tools.h"
#include "failover/wal/wal_end.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_scan.h"
#include "internals/compat.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/program.h"
#include "utils/guc.h"

/* The programs report each second, which is too much for the log. */
#define PROGRESS_INTERVAL_NS	(10 * CLOCK_NS_PER_S)

/* What pg_rewind --progress says before it changes the first file. */
#define REWIND_BEGINS			"pg_rewind: need to copy"

/* These are the words of libpq, which runs in the C locale.  What follows may be in the server's language. */
#define REWIND_LOGIN_FAILS		"pg_rewind: error: connection to server"

/*
 * What recovery needs and notes in the control file, besides standby_limit_names.  In
 * another directory it does not find what ALTER SYSTEM or the command line have set.
 */
static const char *const recovery_settings[] = {
	COMPAT_SLOT_AND_ORIGIN_LIMITS, "track_commit_timestamp", "wal_level", "wal_log_hints"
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
		wal_files_start_writeback();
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
	List	   *history;
	WalScan		scan;

	/* pg_rewind of PostgreSQL 15 takes the timeline from the checkpoint. */
	if (control->state != DB_IN_ARCHIVE_RECOVERY ||
		control->checkPointCopy.ThisTimeLineID != timeline || control->minRecoveryPointTLI > timeline)
		return InvalidXLogRecPtr;

	/* An inconsistent backup has pages that its WAL does not cover. */
	if (!XLogRecPtrIsInvalid(control->backupStartPoint) || control->backupEndRequired ||
		access(psprintf("%s/" BACKUP_LABEL_FILE, directory), F_OK) == 0)
		return InvalidXLogRecPtr;
	if ((history = wal_history_read(XLOGDIR, timeline)) == NIL)
		return InvalidXLogRecPtr;

	/* WAL that ends before minRecoveryPoint is damaged. */
	scan = wal_scan_records(history, control->checkPoint, HISTORY_NO_END);
	if (scan.has_failed || scan.end < control->minRecoveryPoint)
		return InvalidXLogRecPtr;
	return scan.checkpoints == 1 ? scan.end : InvalidXLogRecPtr;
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

	/*
	 * The lock file of an interrupted recovery may be empty, or name what is
	 * now another process.  That recovery has ended with its postmaster, and
	 * PostgreSQL would also find it by its shared memory.
	 */
	(void) unlink(psprintf("%s/postmaster.pid", directory));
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
rejoin_tools_rewind(const char *directory, RejoinSource *source, bool *is_untouched)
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
	 * The same login has just worked.  If it no longer does, the next check
	 * tells.
	 */
	source->is_busy = error != NULL && strncmp(error, REWIND_LOGIN_FAILS, strlen(REWIND_LOGIN_FAILS)) == 0;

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
				  const RejoinSource *source, List **history)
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
	*history = wal_history_read(wal_directory,
								Max(control->checkPointCopy.ThisTimeLineID, control->minRecoveryPointTLI));
	if (*history == NIL)
		return pstrdup("the history file of the base backup cannot be read");
	return NULL;
}
