/*-------------------------------------------------------------------------
 *
 * rejoin_tools.c
 *		Runs PostgreSQL's own programs on the data of a server that is down.
 *
 * Runs in the postmaster, which keeps its signals blocked until it serves clients,
 * and in what it starts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "access/xlog.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "failover/postmaster/rejoin_tools.h"
#include "failover/worker/archive_gap.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/guc.h"

#define ARGUMENTS_MAX		256
#define LINE_MAX_LENGTH		1024

#define PID_FILE			"postmaster.pid"

/* 'f' while the checkpoint is under way that follows each promotion. */
#define REWIND_QUESTION \
	"SELECT timeline_id = ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int" \
	" FROM pg_control_checkpoint(), pg_stat_file('PG_VERSION', true)," \
	" pg_ls_dir('global', true, false) AS name, pg_read_binary_file('PG_VERSION', 0, 1, true)" \
	" WHERE name = 'pg_control'"
#define CHECKPOINT_WAIT_S	600

#define PLACES_QUESTION \
	"SELECT pg_catalog.pg_tablespace_location(oid) FROM pg_catalog.pg_tablespace"

/*
 * What recovery needs, and notes in the control file.  In another directory it does not
 * find what ALTER SYSTEM or the command line have set.
 */
static const char *const recovery_settings[] = {
	"max_connections", "max_locks_per_transaction", "max_prepared_transactions",
	"max_wal_senders", "max_worker_processes", "track_commit_timestamp", "wal_level",
	"wal_log_hints"
};

static const int stop_signals[] = {SIGTERM, SIGINT, SIGQUIT};

/* ----------
 * While the server is to stop
 * ----------
 */

/* The program that runs gets SIGKILL then, and the next start goes on. */
static void
stop_at_once(SIGNAL_ARGS)
{
	(void) unlink(PID_FILE);
	_exit(0);
}

static void
set_stop_handlers(bool is_wanted, struct sigaction *former)
{
	struct sigaction stop = {.sa_handler = stop_at_once};
	sigset_t	signals;

	sigemptyset(&signals);
	for (int i = 0; i < lengthof(stop_signals); i++)
		sigaddset(&signals, stop_signals[i]);
	if (!is_wanted)
		(void) sigprocmask(SIG_BLOCK, &signals, NULL);
	for (int i = 0; i < lengthof(stop_signals); i++)
		(void) sigaction(stop_signals[i], is_wanted ? &stop : &former[i],
						 is_wanted ? &former[i] : NULL);
	if (is_wanted)
		(void) sigprocmask(SIG_UNBLOCK, &signals, NULL);
}

void
rejoin_tools_pause(int seconds)
{
	struct sigaction former[lengthof(stop_signals)];

	set_stop_handlers(true, former);
	pg_usleep(seconds * USECS_PER_SEC);
	set_stop_handlers(false, former);
}

/* ----------
 * Programs
 * ----------
 */

typedef struct Program
{
	char	   *arguments[ARGUMENTS_MAX];	/* the first is its path */
	int			count;
	const char *password;		/* or NULL */
	bool		is_answer;		/* its output is not for the log */
	List	   *lines;			/* of an answer, but for empty ones */
} Program;

static void
add_argument(Program *program, const char *argument)
{
	if (program->count >= ARGUMENTS_MAX - 1)
		elog(FATAL, "too many arguments for %s", program->arguments[0]);
	program->arguments[program->count++] = pstrdup(argument);
}

/* From where this server's own program is. */
static void
begin_program(Program *program, const char *name)
{
	char		directory[MAXPGPATH];

	memset(program, 0, sizeof(*program));
	strlcpy(directory, my_exec_path, sizeof(directory));
	get_parent_directory(directory);
	add_argument(program, psprintf("%s/%s", directory, name));
}

static void
become_program(const Program *program, int output, pid_t parent)
{
	sigset_t	none;
	int			input = open("/dev/null", O_RDONLY);

	/* It must not go on with the data when nobody keeps others out. */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		_exit(1);
	(void) dup2(input, STDIN_FILENO);
	(void) dup2(output, STDOUT_FILENO);
	(void) dup2(output, STDERR_FILENO);
	(void) setenv("LC_ALL", "C", 1);
	if (program->password != NULL)
		(void) setenv("PGPASSWORD", program->password, 1);
	(void) signal(SIGPIPE, SIG_DFL);
	sigemptyset(&none);
	(void) sigprocmask(SIG_SETMASK, &none, NULL);
	(void) execv(program->arguments[0], program->arguments);
	fprintf(stderr, "could not execute \"%s\": %s\n", program->arguments[0], strerror(errno));
	_exit(1);
}

/*
 * pg_basebackup forks a process that would stream WAL for ever if only its parent were
 * killed.  So this process stands between the postmaster and the program, and kills the
 * program's process group when either has ended.  It reaps these processes, as a
 * postmaster with process ID 1 would take their end for a crash.
 */
static void
guard_program(const Program *program, int output, pid_t parent)
{
	pid_t		self = getpid();
	pid_t		child;
	sigset_t	signals;
	int			status = -1;

	sigfillset(&signals);
	(void) sigprocmask(SIG_SETMASK, &signals, NULL);
	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
	if (prctl(PR_SET_PDEATHSIG, SIGHUP) != 0 || (child = fork()) < 0)
		_exit(1);

	/* Both set the group, as either may run first. */
	(void) setpgid(child, child);
	if (child == 0)
		become_program(program, output, self);
	while (getppid() == parent && waitpid(child, &status, WNOHANG) == 0)
		(void) sigwaitinfo(&signals, NULL);
	(void) kill(-child, SIGKILL);
	while (waitpid(-child, NULL, 0) > 0)
		;
	_exit(status == 0 ? 0 : 1);
}

static void
read_output(Program *program, int fd)
{
	const char *name = strrchr(program->arguments[0], '/') + 1;
	int			name_length = strlen(name);
	FILE	   *output = fdopen(fd, "r");
	char		line[LINE_MAX_LENGTH];

	while (output != NULL && fgets(line, sizeof(line), output) != NULL)
	{
		line[strcspn(line, "\r\n")] = '\0';
		if (line[0] == '\0')
			continue;
		if (program->is_answer)
		{
			program->lines = lappend(program->lines, pstrdup(line));
			continue;
		}

		/* Errors begin with that name already. */
		if (strncmp(line, name, name_length) == 0 && line[name_length] == ':')
			ereport(LOG, (errmsg_internal("%s", line)));
		else
			ereport(LOG, (errmsg_internal("%s: %s", name, line)));
	}
	if (output != NULL)
		fclose(output);
}

/* Has it succeeded? */
static bool
run(Program *program)
{
	struct sigaction former[lengthof(stop_signals)];
	pid_t		self = getpid();
	int			fds[2];
	pid_t		child;
	int			status = -1;

	if (pipe2(fds, O_CLOEXEC) != 0 || (child = fork()) < 0)
		ereport(FATAL,
				(errmsg("could not start \"%s\": %m", program->arguments[0])));
	if (child == 0)
		guard_program(program, fds[1], self);
	close(fds[1]);
	set_stop_handlers(true, former);
	read_output(program, fds[0]);
	while (waitpid(child, &status, 0) < 0 && errno == EINTR)
		;
	set_stop_handlers(false, former);
	return status == 0;
}

/* The lines are the rows, after any warnings; if false, the error. */
static bool
ask(const char *conninfo, const char *password, const char *question, List **lines)
{
	Program		psql;
	bool		is_answered;

	begin_program(&psql, "psql");
	psql.is_answer = true;
	psql.password = password;
	add_argument(&psql, "-XAtqw");
	add_argument(&psql, "-d");
	add_argument(&psql, conninfo);
	add_argument(&psql, "-c");
	add_argument(&psql, question);
	is_answered = run(&psql);
	*lines = psql.lines;
	return is_answered;
}

List *
rejoin_tools_places(const RejoinSource *source)
{
	List	   *places = NIL;
	List	   *lines;
	ListCell   *cell;

	if (!ask(source->conninfo, source->password, PLACES_QUESTION, &lines))
		return NIL;
	foreach(cell, lines)
	{
		char	   *line = lfirst(cell);

		if (is_absolute_path(line))
			places = lappend(places, line);
	}
	return places;
}

/* An error of libpq has several lines. */
static char *
join_lines(List *lines)
{
	StringInfoData text;
	ListCell   *cell;

	initStringInfo(&text);
	foreach(cell, lines)
	{
		if (text.len > 0)
			appendStringInfoChar(&text, '\n');
		appendStringInfoString(&text, lfirst(cell));
	}
	return text.data;
}

/*
 * What follows the expected first column in a replication command's answer, or NULL.
 * These commands need no right that a standby does not need anyway.
 */
static char *
ask_walsender(const RejoinSource *source, const char *command, const char *first_column)
{
	List	   *lines;
	bool		is_answered = ask(source->replication_conninfo, source->password, command, &lines);
	char	   *text = join_lines(lines);
	char	   *row = is_answered ? strstr(text, first_column) : NULL;

	if (row != NULL)
		return row + strlen(first_column);
	ereport(LOG,
			(is_answered ? errmsg("the server at the leader's address is not of this database system") :
			 errmsg("could not ask for the leader's timeline history"),
			 errdetail_internal("%s", text)));
	return NULL;
}

bool
rejoin_tools_history(const RejoinSource *source, RejoinHistory *history)
{
	bool		is_sound;
	uint64		identifier = get_controlfile(DataDir, &is_sound)->system_identifier;
	const char *text = ask_walsender(source, "IDENTIFY_SYSTEM", psprintf(UINT64_FORMAT "|", identifier));
	TimeLineID	timeline;

	if (text == NULL)
		return false;
	timeline = (TimeLineID) strtoul(text, NULL, 10);
	text = timeline == 1 ? "" :
		ask_walsender(source, psprintf("TIMELINE_HISTORY %u", timeline), ".history|");
	if (text == NULL)
		return false;
	if (rejoin_history_parse(timeline, text, history))
		return true;
	ereport(LOG,
			(errcode(ERRCODE_DATA_CORRUPTED),
			 errmsg("invalid data in the leader's history file of timeline %u", timeline)));
	return false;
}

bool
rejoin_tools_can_rewind(const RejoinSource *source)
{
	for (int waited_s = 0; waited_s < CHECKPOINT_WAIT_S; waited_s++)
	{
		List	   *lines;

		if (!ask(source->conninfo, source->password, REWIND_QUESTION, &lines))
		{
			ereport(LOG,
					(errmsg("pg_rewind cannot read the leader's files"),
					 errdetail_internal("%s", join_lines(lines))));
			return false;
		}
		if (lines != NIL && strcmp(llast(lines), "t") == 0)
			return true;
		rejoin_tools_pause(1);
	}
	return false;
}

/*
 * As pg_rewind would, but that one lets the configuration's data_directory lead it
 * astray.  Recovery must not remove WAL that pg_rewind needs to find the fork.  And it
 * syncs what it writes, as the next start believes a control file that says "shut down".
 */
bool
rejoin_tools_recover(const char *directory)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(directory, &is_sound);
	char	   *path = psprintf("%s/%s", DataDir, directory);
	Program		postgres;

	if (is_sound && (control->state == DB_SHUTDOWNED ||
					 control->state == DB_SHUTDOWNED_IN_RECOVERY))
		return true;
	begin_program(&postgres, "postgres");
	add_argument(&postgres, "--single");
	add_argument(&postgres, "-D");
	add_argument(&postgres, path);
	add_argument(&postgres, "-c");
	add_argument(&postgres, psprintf("config_file=%s", ConfigFileName));
	add_argument(&postgres, "-c");
	add_argument(&postgres, psprintf("data_directory=%s", path));
	add_argument(&postgres, "-c");
	add_argument(&postgres, "wal_keep_size=1TB");
	for (int i = 0; i < lengthof(recovery_settings); i++)
	{
		const char *name = recovery_settings[i];

		add_argument(&postgres, psprintf("--%s=%s", name, GetConfigOption(name, false, false)));
	}
	add_argument(&postgres, "template1");
	return run(&postgres);
}

bool
rejoin_tools_rewind(const char *directory, const RejoinSource *source)
{
	Program		rewind;

	begin_program(&rewind, "pg_rewind");
	rewind.password = source->password;
	add_argument(&rewind, "-D");
	add_argument(&rewind, directory);
	add_argument(&rewind, "--source-server");
	add_argument(&rewind, source->conninfo);
	add_argument(&rewind, "--no-ensure-shutdown");

	/*
	 * It leaves no label if it finds nothing to do, as with a later leader
	 * that has more of this server's timeline.  But recovery has written
	 * records there which that one does not have.
	 */
	return run(&rewind) && access(psprintf("%s/" BACKUP_LABEL_FILE, directory), F_OK) == 0;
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

bool
rejoin_tools_copy(const char *directory, const char *wal_directory, List *tablespaces,
				  const RejoinSource *source, RejoinHistory *history)
{
	Program		basebackup;
	bool		is_sound;
	ListCell   *cell;

	begin_program(&basebackup, "pg_basebackup");
	basebackup.password = source->password;
	add_argument(&basebackup, "-w");
	add_argument(&basebackup, "-D");
	add_argument(&basebackup, directory);
	add_argument(&basebackup, "--waldir");
	add_argument(&basebackup, wal_directory);
	add_argument(&basebackup, "-d");
	add_argument(&basebackup, source->conninfo);
	add_argument(&basebackup, "--checkpoint=fast");
	add_argument(&basebackup, "--no-manifest");
	add_argument(&basebackup, "--label=" ARCHIVE_GAP_CLONE_LABEL);
	foreach(cell, tablespaces)
	{
		add_argument(&basebackup, "-T");
		add_argument(&basebackup, lfirst(cell));
	}
	return run(&basebackup) && is_same_database(directory) &&
		rejoin_history_read(wal_directory,
							get_controlfile(directory, &is_sound)->checkPointCopy.ThisTimeLineID,
							history);
}
