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

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/file_modes.h"
#include "common/server_files.h"
#include "failover/files/leftovers.h"
#include "failover/guard/standby_limits.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_rules.h"
#include "failover/rejoin/rejoin_tools.h"
#include "failover/wal/wal_end.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_scan.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/marker_file.h"
#include "process/program.h"
#include "utils/guc.h"

/*
 * The programs report their progress each second, which is too much for the log.  So only one such line is
 * logged in this interval.
 */
#define PROGRESS_INTERVAL_NS	(10 * CLOCK_NS_PER_S)

/* While a standby is cloned, the primary is asked at this interval whether it is still there. */
#define WATCH_INTERVAL_NS		(2 * CLOCK_NS_PER_S)

/* The line that pg_rewind --progress prints before it changes the first file. */
#define REWIND_BEGINS			"pg_rewind: need to copy"

/*
 * The beginnings of pg_rewind's messages about a failed connection or query.  These words are in English, because the
 * program runs in the C locale.  What follows them may be in the server's language.
 */
#define REWIND_LOGIN_FAILS		"pg_rewind: error: connection to server"
static const char *const errors_of_source[] = {
	REWIND_LOGIN_FAILS, "pg_rewind: error: error running query", "pg_rewind: error: could not fetch ",
	"pg_rewind: error: could not clear ", "pg_rewind: error: could not prepare statement"
};

/* Once pg_rewind has begun to change files, it waits this long for data from a source that still accepts logins. */
#define BEGUN_REWIND_WAIT_S		3600

/* The service file of a program's login, in the data directory.  Base backups skip such a name. */
#define SERVICE_FILE			SCRATCH_PREFIX "_service"

/* The most shared buffers that the single-user server gets.  This is PostgreSQL's default of 128 MB. */
#define RECOVERY_BUFFERS		(128 * 1024 * 1024 / BLCKSZ)

/*
 * The settings that recovery depends on or records in the control file, besides standby_limit_names.  They are
 * passed to the single-user server explicitly, because it runs in another directory, and would not find the
 * values from ALTER SYSTEM or from the command line.  Nor does it correct unsuitable values.
 */
static const char *const recovery_settings[] = {
	COMPAT_SLOT_AND_ORIGIN_LIMITS, "fsync", "full_page_writes", "track_commit_timestamp", "wal_level", "wal_log_hints"
};

/* What is remembered of a program's output, and of the primary that is watched meanwhile.  It begins zeroed. */
typedef struct Output
{
	char	   *error;			/* the first error message, or NULL */
	uint64		progress_logged_ns; /* when progress was last logged; 0: never */
	bool		has_rewind_begun;
	const RejoinSource *rewind_source;
	uint64		copied_kb;		/* the greatest progress that was reported */
	uint64		copied_ns;		/* when that was; 0: never */
	Client		watch;			/* the session at the watched primary */
	uint64		watched_ns;		/* when that primary was last asked */
	bool		is_primary_lost;
} Output;

void
rejoin_tools_pause(int seconds)
{
	pg_usleep(seconds * USECS_PER_SEC);
}

/*
 * Takes one line of a program's output: logs it, except for too frequent reports of progress, and remembers
 * the first error and whether pg_rewind has begun to change files.
 */
static void
log_line(Program *program, const char *line)
{
	Output	   *output = program->context;
	int			name_length = strlen(program->name);

	line += strspn(line, " \t");
	if (strstr(line, " kB (") != NULL && strtou64(line, NULL, 10) > output->copied_kb)
	{
		output->copied_kb = strtou64(line, NULL, 10);
		output->copied_ns = clock_now_ns();
	}

	/*
	 * At each report of pg_rewind's progress, start writing the WAL to disk.
	 * pg_rewind copies mostly WAL, and syncs nothing before its end, so this
	 * shortens its final sync.
	 */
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

	/*
	 * Put the program's name before the line, unless the line begins with it,
	 * as error messages do.
	 */
	if (strncmp(line, program->name, name_length) == 0 && line[name_length] == ':')
		ereport(LOG, (errmsg_internal("%s", line)));
	else
		ereport(LOG, (errmsg_internal("%s: %s", program->name, line)));
	if (output->error == NULL && strstr(line, ": error: ") != NULL)
		output->error = pstrdup(line);
}

/*
 * Runs a program to its end, and returns NULL or a message about its failure.  "source" is NULL for a program
 * that connects to no server; only the others have a time limit.
 */
static char *
run_program(Program *program, const RejoinSource *source, Output *output)
{
	Assert(!IsUnderPostmaster);
	program->take_line = log_line;
	program->context = output;
	if (program_run(program))
		return NULL;
	if (!program->has_timed_out)
		return output->error != NULL ? output->error : psprintf("%s has failed", program->name);
	rejoin_source_observe_timeout(source);
	ereport(LOG,
			(errmsg("terminated %s because it has made no progress for %d s",
					program->name, program->timeout_s),
			 errhint("The limit is wal_receiver_timeout, and doubles for the next attempt.")));
	return psprintf("%s has made no progress for %d s", program->name, program->timeout_s);
}

static CloneSource
describe_source(const RejoinSource *source)
{
	const CloneSource described = {
		.conninfo = source->conninfo,
		.service_file = psprintf("%s/" SERVICE_FILE, DataDir),
		.has_default_service = getenv("PGSERVICE") != NULL
	};

	return described;
}

/* Creates the service file of a login, and returns NULL or a message about the failure. */
static char *
write_service(const CloneLogin *login)
{
	int			fd = open(login->service_file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	ssize_t		length = strlen(login->service);
	char	   *error = NULL;

	if (fd < 0)
		return psprintf("could not create file \"%s\": %m", login->service_file);
	errno = ENOSPC;
	if (write(fd, login->service, length) != length)
		error = psprintf("could not write file \"%s\": %m", login->service_file);
	close(fd);
	return error;
}

/*
 * Like run_program(), for a program that connects to the source of a rewind or clone.  It gets the passwords of
 * the login, and a time limit on its silence.
 */
static char *
run_client(Program *program, const CloneLogin *login, const RejoinSource *source, Output *output)
{
	char	   *error = NULL;

	program->environment = login->environment;
	program->timeout_s = rejoin_source_timeout_s(source);

	/* An interrupted run may have left the file. */
	(void) unlink(login->service_file);
	if (login->service != NULL)
		error = write_service(login);
	if (error == NULL)
		error = run_program(program, source, output);
	(void) unlink(login->service_file);
	return error;
}

/* Adds this server's present value of a setting to the command line of a single-user server. */
static void
pass_setting(Program *postgres, const char *name)
{
	program_add(postgres, psprintf("--%s=%s", name, GetConfigOption(name, false, false)));
}

/*
 * Makes a single-user server do with little shared memory, of the kind that needs no reservation.  The postmaster
 * keeps its own meanwhile, and the host's huge pages or its limits may suffice for only one such server.
 */
static void
limit_shared_memory(Program *postgres)
{
	long		buffers = strtol(GetConfigOption("shared_buffers", false, false), NULL, 10);

	program_add(postgres, psprintf("--shared_buffers=%ld", Min(buffers, RECOVERY_BUFFERS)));
	program_add(postgres, "--wal_buffers=-1");
	program_add(postgres, "--min_dynamic_shared_memory=0");
	program_add(postgres, "--shared_memory_type=mmap");
	program_add(postgres, "--huge_pages=off");
}

/*
 * Returns the end of the database's WAL if pg_rewind can work on the database without a replay of that WAL.
 * Returns InvalidXLogRecPtr if the database has to be recovered first.  "fork" is where the source's history parts
 * from that WAL.
 */
static XLogRecPtr
find_end_without_replay(const char *directory, const ControlFileData *control, TimeLineID timeline, XLogRecPtr fork)
{
	bool		has_backup_label = access(psprintf("%s/" BACKUP_LABEL_FILE, directory), F_OK) == 0;
	List	   *history;
	WalScan		scan;

	if (!rejoin_rules_may_omit_replay(control, timeline, has_backup_label))
		return InvalidXLogRecPtr;
	history = wal_history_read(XLOGDIR, timeline);
	if (history == NIL)
		return InvalidXLogRecPtr;
	scan = wal_scan_records(history, control->checkPoint, HISTORY_NO_END);
	return rejoin_rules_end_without_replay(control, &scan, fork);
}

/*
 * Tries to mark the database as shut down without replaying its WAL, by recording the end of WAL in
 * the control file as a standby's shutdown does.  Returns whether it has.
 */
static bool
close_without_replay(const char *directory, ControlFileData *control, TimeLineID timeline,
					 XLogRecPtr fork)
{
	XLogRecPtr	end = find_end_without_replay(directory, control, timeline, fork);

	if (XLogRecPtrIsInvalid(end))
		return false;
	control->state = DB_SHUTDOWNED_IN_RECOVERY;
	control->minRecoveryPoint = end;
	control->minRecoveryPointTLI = timeline;
	update_controlfile(directory, control, true);
	return true;
}

/*
 * Recovers the database in single-user mode, unless it is shut down or can be marked so.  pg_rewind could run
 * that recovery itself, but its server would follow data_directory in the configuration to the wrong
 * directory.  The recovery here also keeps all WAL, which pg_rewind needs to find the fork.  And unlike
 * pg_rewind's, it runs with fsync, because the next start trusts a control file that says "shut down".
 */
char *
rejoin_tools_recover(const char *directory, TimeLineID timeline, XLogRecPtr fork)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(directory, &is_sound);
	char	   *path = psprintf("%s/%s", DataDir, directory);
	Program		postgres;
	Output		output = {0};

	if (is_sound)
	{
		if (rejoin_rules_is_shut_down(control))
			return NULL;
		if (close_without_replay(directory, control, timeline, fork))
			return NULL;
	}
	ereport(LOG,
			(errmsg("replaying WAL in single-user mode to prepare for pg_rewind")));
	leftovers_remove(directory);

	/*
	 * Remove the postmaster.pid of an interrupted earlier single-user
	 * recovery, which may be empty, or name what is now another process. That
	 * is safe: the earlier recovery has ended together with its postmaster,
	 * and PostgreSQL would also detect a surviving one by its shared memory.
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
	limit_shared_memory(&postgres);
	program_add(&postgres, "template1");
	return run_program(&postgres, NULL, &output);
}

/*
 * Lowers minRecoveryPoint of rewound data to the end of the source's last record.  pg_rewind sets it to the
 * source's insert position.  If the last record ends at the end of a page, that position is after the next
 * page's header, and replay would reach it only with a further record, which an idle primary never writes.
 */
static void
lower_min_recovery_point(const char *directory)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(directory, &is_sound);
	XLogRecPtr	end = wal_end_before(control->minRecoveryPoint);

	if (!is_sound || end == control->minRecoveryPoint)
		return;
	control->minRecoveryPoint = end;
	update_controlfile(directory, control, true);
}

/*
 * Returns whether pg_rewind is to go on waiting for a silent source.  Until it changes a file, it can simply be run
 * again.  After that, its end would make a clone necessary.
 */
static bool
extend_wait_for_source(Program *program, int idle_s)
{
	const Output *output = program->context;

	if (!output->has_rewind_begun || idle_s >= BEGUN_REWIND_WAIT_S)
		return false;
	if (!rejoin_source_tell_wait(output->rewind_source))
		return false;
	ereport(LOG,
			(errmsg("the rewind of node %d waits for node %d", guc_node_id, output->rewind_source->node_id),
			 errdetail("pg_rewind has made no progress for %d s.", idle_s)));
	return true;
}

/*
 * Returns whether an error of pg_rewind is likely to pass.  It has no SQLSTATE, but a failed login or query is, since
 * the like has just worked in the check before the rewind.
 */
static bool
is_transient(const char *error)
{
	for (int i = 0; i < lengthof(errors_of_source); i++)
	{
		if (strncmp(error, errors_of_source[i], strlen(errors_of_source[i])) == 0)
			return true;
	}
	return false;
}

char *
rejoin_tools_rewind(const char *directory, RejoinSource *source, bool *is_untouched)
{
	const CloneSource described = describe_source(source);
	const CloneLogin login = clone_command_login(&described);
	Program		rewind;
	Output		output = {.rewind_source = source};
	char	   *error;

	program_begin(&rewind, "pg_rewind");
	program_add(&rewind, "--progress");
	program_add(&rewind, "-D");
	program_add(&rewind, directory);
	program_add(&rewind, "--source-server");
	program_add(&rewind, login.conninfo);
	program_add(&rewind, "--no-ensure-shutdown");
	rewind.extends_timeout = extend_wait_for_source;
	error = run_client(&rewind, &login, source, &output);
	*is_untouched = error != NULL && !output.has_rewind_begun;
	source->is_busy = error != NULL && (rewind.has_timed_out || is_transient(error));
	source->may_stay_busy = !rewind.has_timed_out;

	/*
	 * pg_rewind leaves no backup label if it finds nothing to do, as with a
	 * later leader that has more of this server's timeline.  That counts as a
	 * failure, because the recovery before the rewind has written records to
	 * that timeline which the leader does not have.
	 */
	if (error == NULL && access(psprintf("%s/" BACKUP_LABEL_FILE, directory), F_OK) != 0)
		return pstrdup("pg_rewind has found nothing to do");
	if (error == NULL)
		lower_min_recovery_point(directory);
	return error;
}

/* Returns whether the base backup in the given directory has this server's system identifier, and logs if not. */
static bool
check_same_database(const char *directory)
{
	bool		is_own_sound;
	bool		is_copy_sound;
	const ControlFileData *own = get_controlfile(DataDir, &is_own_sound);
	const ControlFileData *copy = get_controlfile(directory, &is_copy_sound);

	if (rejoin_rules_is_same_database(is_own_sound ? own : NULL, is_copy_sound ? copy : NULL))
		return true;
	ereport(LOG,
			(errmsg("discarding the base backup because it is not of this database system"),
			 errdetail("Its system identifier is " UINT64_FORMAT ", and this server's is " UINT64_FORMAT ".",
					   copy->system_identifier, own->system_identifier),
			 errhint("Check which server answers at the leader's host and port.")));
	return false;
}

/*
 * Returns whether the copy of a standby may go on, which it may while the primary is there.  Without a primary,
 * the other nodes may need this node's vote, which they would lack until the end of the copy.
 */
static bool
watch_primary(Program *program)
{
	Output	   *output = program->context;

	if (!output->is_primary_lost && clock_now_ns() - output->watched_ns >= WATCH_INTERVAL_NS)
	{
		output->is_primary_lost = !rejoin_source_is_alive(&output->watch);
		output->watched_ns = clock_now_ns();
	}
	return !output->is_primary_lost;
}

/* Runs pg_basebackup, sets copy->busy_s, and returns NULL or a message about the failure. */
static char *
run_copy(Program *basebackup, RejoinCopy *copy)
{
	uint64		began_ns = clock_now_ns();
	Output		output = {0};
	char	   *error;

	if (copy->watched != NULL)
	{
		output.watch = rejoin_source_watch(copy->watched);
		basebackup->goes_on = watch_primary;
	}
	error = run_client(basebackup, &copy->command.login, copy->source, &output);
	if (copy->watched != NULL)
		(void) client_close(&output.watch);
	copy->busy_s = (int64) (clock_elapsed_ns(began_ns, output.copied_ns) / CLOCK_NS_PER_S);
	if (error == NULL || !output.is_primary_lost)
		return error;
	ereport(LOG,
			(errmsg("terminated pg_basebackup because the primary, node %d, no longer answers",
					copy->watched->node_id)));
	return pstrdup("the primary was lost during the base backup");
}

bool
rejoin_tools_prepare_copy(RejoinCopy *copy, CloneShortage *shortage)
{
	const RejoinSource *source = copy->source;
	CloneRequest request = {
		.source = describe_source(source),
		.data = {.target = REJOIN_COPY,.place.directory = DataDir},
		.wal = {.target = rejoin_files_copy_of_wal(),.place.directory = psprintf("%s/" XLOGDIR, DataDir)},
		.checks_room = guc_clone_check_room,
		.max_rate_kb = guc_clone_max_rate_kb
	};
	ListCell   *cell;

	foreach(cell, source->places)
	{
		const TablespacePlace *wanted = lfirst(cell);
		const char *location = rejoin_files_place_of_copy(wanted, source->places);

		clone_command_add_tablespace(&request, wanted->oid, wanted->path, location,
									 psprintf("%s/" REJOIN_COPY, location));
	}
	clone_room_assess(&request, &source->sizes);

	/*
	 * Also map this server's own locations, for the case that the source
	 * could not be asked for its tablespaces.  pg_basebackup uses the first
	 * mapping that matches.
	 */
	foreach(cell, rejoin_files_own_places())
	{
		const char *location = lfirst(cell);

		clone_command_add_tablespace(&request, InvalidOid, location, location, psprintf("%s/" REJOIN_COPY, location));
	}
	return clone_command_make(&request, &copy->command, shortage);
}

char *
rejoin_tools_copy(RejoinCopy *copy)
{
	Program		basebackup;
	ControlFileData *control;
	Marker		joined;
	bool		is_sound;
	char	   *error;

	program_begin(&basebackup, "pg_basebackup");
	for (const char *const *argument = copy->command.arguments; *argument != NULL; argument++)
		program_add(&basebackup, *argument);
	error = run_copy(&basebackup, copy);
	if (error != NULL)
		return error;
	if (!check_same_database(REJOIN_COPY))
		return pstrdup("the base backup is not of this database system");
	if (!file_modes_adjust(REJOIN_COPY))
		return psprintf("could not change the permissions of the base backup: %m");
	rejoin_files_sync_copy();

	/*
	 * Read the history of the backup's latest timeline.  If the source is a
	 * standby, its last restartpoint can be on an earlier timeline than
	 * minRecoveryPoint.
	 */
	control = get_controlfile(REJOIN_COPY, &is_sound);
	copy->history = wal_history_read(rejoin_files_copy_of_wal(),
									 Max(control->checkPointCopy.ThisTimeLineID, control->minRecoveryPointTLI));
	if (copy->history == NIL)
		return pstrdup("the history file of the base backup cannot be read");

	/*
	 * The control file is copied last.  With a later timeline than the one on
	 * record, the data would count as foreign, and be kept.
	 */
	if (marker_file_read(REJOIN_COPY "/" TIMELINE_FILE, &joined) && control->minRecoveryPointTLI > joined.number)
		return pstrdup("the standby has followed a new primary during the base backup");
	return NULL;
}
