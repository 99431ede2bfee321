/*-------------------------------------------------------------------------
 *
 * pgbouncer.c
 *		Pauses, repoints and resumes PgBouncer through its admin console.
 *
 * A pause outlasts the connection that asked for it, and has no owner: RESUME
 * ends the pause of any client.  PgBouncer's errors all have the same
 * SQLSTATE, so they are distinguished by their texts, which it does not
 * translate.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <poll.h>
#include <regex.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/client/query.h"
#include "bin/lib/clock.h"
#include "bin/lib/files.h"
#include "bin/lib/program.h"
#include "bin/switchover/pgbouncer.h"
#include "common/atomic_file.h"
#include "common/connstr.h"
#include "common/string.h"
#include "pqexpbuffer.h"

/* ----------
 * The file of database entries
 *
 * script/hooks/proxy_target.sh rewrites the same file after a failover.  The two
 * agree on the form of an entry, on the first line, and on the lock.  An entry
 * may hold a password, so no message quotes the file.
 *
 * Functions that can fail return a message, which the caller frees, or NULL.
 * ----------
 */

/*
 * The prefix of the temporary entry by which probe_file() tests that PgBouncer
 * includes the file.
 */
#define CTL_PGBOUNCER_PROBE		"pg_leaderctl_probe"

/* A file of database entries that PgBouncer includes, while it is locked. */
typedef struct CtlPoolerFile
{
	const char *path;
	int			lock;			/* descriptor of the locked directory; -1: not
								 * open */
	char	   *text;			/* the file's contents, without leftover probe
								 * entries */
	CtlPoolerTarget target;		/* host and port of its first entry */
	int			other_line;		/* line of an entry with another target; 0:
								 * none */
} CtlPoolerFile;

#define LOOK_INTERVAL_US		2000
#define FIRST_LINE				"; leader of term "

#define BLANK					"[[:blank:]]"
#define WORD					"([^[:space:]]+)"
#define ENTRY_PATTERN \
	"^" BLANK "*([^;#=[:space:]]+)" BLANK "*=" BLANK "*host=" WORD BLANK "+port=([0-9]+)([[:space:]]|$)"
#define NO_ENTRY_PATTERN		"^[[:space:]]*([;#]|(\\[databases\\])?[[:space:]]*$)"

/* The groups of ENTRY_PATTERN. */
enum
{
	ENTRY_NAME = 1, ENTRY_HOST, ENTRY_PORT, ENTRY_GROUPS
};

/*
 * Does the line match the regular expression?  Unless "groups" is NULL, it
 * gets ENTRY_GROUPS matches.
 */
static bool
matches(const char *line, const char *pattern, regmatch_t *groups)
{
	regex_t		regex;
	bool		found;

	if (regcomp(&regex, pattern, REG_EXTENDED) != 0)
		return false;
	found = regexec(&regex, line, groups ? ENTRY_GROUPS : 0, groups, 0) == 0;
	regfree(&regex);
	return found;
}

static bool
begins_with(const char *line, const char *prefix)
{
	return strncmp(line, prefix, strlen(prefix)) == 0;
}

static bool
group_is(const char *line, regmatch_t group, const char *text)
{
	return strlen(text) == group.rm_eo - group.rm_so && begins_with(line + group.rm_so, text);
}

static void
copy_group(char *copy, size_t size, const char *line, regmatch_t group)
{
	strlcpy(copy, line + group.rm_so, Min(size, group.rm_eo - group.rm_so + 1));
}

/*
 * Returns an allocated copy of the next line, with its newline, and advances
 * *rest.  Returns NULL at the end.
 */
static char *
next_line(const char **rest)
{
	const char *line = *rest;

	*rest += strcspn(line, "\n");
	*rest += **rest == '\n';
	return *rest == line ? NULL : pnstrdup(line, *rest - line);
}

/*
 * Locks the directory of PgBouncer's file of database entries, waiting until
 * deadline_us at most.  Returns an error message, or NULL.  The file itself
 * cannot carry the lock, because it is replaced when it is written.
 */
static char *
lock_directory(CtlPoolerFile *file, int64 deadline_us)
{
	char	   *directory = pg_strdup(file->path);

	get_parent_directory(directory);
	file->lock = open(directory[0] ? directory : ".", O_RDONLY | O_CLOEXEC);
	pg_free(directory);
	if (file->lock < 0)
		return psprintf("could not open the directory of file \"%s\": %m", file->path);
	while (flock(file->lock, LOCK_EX | LOCK_NB) != 0)
	{
		if (errno != EWOULDBLOCK || ctl_clock_now_us() >= deadline_us)
			return psprintf("could not lock the directory of file \"%s\": %m", file->path);
		pg_usleep(LOOK_INTERVAL_US);
	}
	return NULL;
}

/*
 * Parses one line of PgBouncer's file of database entries.  Records the host
 * and port (the "target") of the first entry, and the line number of an entry
 * with another target.  Returns false if the line is not an entry, a comment,
 * a blank line or "[databases]".
 */
static bool
take_line(CtlPoolerFile *file, const char *line, int number)
{
	CtlPoolerTarget *target = &file->target;
	regmatch_t	groups[ENTRY_GROUPS];

	if (!matches(line, ENTRY_PATTERN, groups))
		return matches(line, NO_ENTRY_PATTERN, NULL);
	if (!target->host[0])
	{
		copy_group(target->host, sizeof(target->host), line, groups[ENTRY_HOST]);
		copy_group(target->port, sizeof(target->port), line, groups[ENTRY_PORT]);
	}
	else if (!group_is(line, groups[ENTRY_HOST], target->host) ||
			 !group_is(line, groups[ENTRY_PORT], target->port))
		file->other_line = number;
	return true;
}

/*
 * Reads and checks all lines of PgBouncer's file of database entries, and
 * stores them in file->text, except for temporary test entries that this
 * program has left behind.  Returns an error message, or NULL.
 */
static char *
read_entries(CtlPoolerFile *file, FILE *stream)
{
	PQExpBuffer text = createPQExpBuffer();
	char	   *error = NULL;
	char	   *line;

	for (int number = 1; !error && (line = pg_get_line(stream, NULL)) != NULL; number++)
	{
		if (!take_line(file, line, number))
			error = psprintf("line %d of file \"%s\" does not begin with \"NAME = host=HOST port=PORT\"",
							 number, file->path);
		else if (!begins_with(line, CTL_PGBOUNCER_PROBE))
			appendPQExpBufferStr(text, line);
		pg_free(line);
	}
	if (!error && (ferror(stream) || PQExpBufferBroken(text)))
		error = psprintf("could not read file \"%s\": %m", file->path);
	else if (!error && !file->target.host[0])
		error = psprintf("file \"%s\" has no database entry", file->path);
	if (!error)
		file->text = pg_strdup(text->data);
	destroyPQExpBuffer(text);
	return error;
}

/*
 * Locks and reads PgBouncer's file of database entries.  Returns an error
 * message, or NULL.  The caller must call file_close() in either case.
 */
static char *
file_open(CtlPoolerFile *file, const char *path, int64 deadline_us)
{
	struct stat status;
	FILE	   *stream;
	char	   *error;

	*file = (CtlPoolerFile)
	{
		.path = path,.lock = -1
	};
	if ((error = lock_directory(file, deadline_us)) != NULL)
		return error;
	if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode))
		return psprintf("\"%s\" is not a regular file", path);
	if (lstat(path, &status) == 0 && status.st_size > CTL_INPUT_MAX_BYTES)
		return psprintf("file \"%s\" is larger than 1 MB", path);
	if ((stream = fopen(path, "r")) == NULL)
		return psprintf("could not open file \"%s\": %m", path);
	error = read_entries(file, stream);
	fclose(stream);
	return error;
}

static void
file_close(CtlPoolerFile *file)
{
	if (file->lock >= 0)
		close(file->lock);
	pg_free(file->text);
}

/* Does an entry of PgBouncer's file of databases, perhaps the wildcard "*", apply to this database? */
static bool
file_covers(const CtlPoolerFile *file, const char *database)
{
	const char *rest = file->text;
	char	   *quoted = psprintf("\"%s\"", database);
	regmatch_t	groups[ENTRY_GROUPS];
	bool		found = false;
	char	   *line;

	while (!found && (line = next_line(&rest)) != NULL)
	{
		found = matches(line, ENTRY_PATTERN, groups) &&
			(group_is(line, groups[ENTRY_NAME], "*") ||
			 group_is(line, groups[ENTRY_NAME], database) ||
			 group_is(line, groups[ENTRY_NAME], quoted));
		pg_free(line);
	}
	pg_free(quoted);
	return found;
}

/* Replaces the file atomically by this text.  Returns an error message, or NULL. */
static char *
file_write(const CtlPoolerFile *file, const char *text)
{
	/*
	 * Every user who could read the old file must be able to read the new
	 * one.
	 */
	const char *failed = atomic_file_write(file->path, text, strlen(text),
										   ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_KEEP_READERS);

	if (failed && strcmp(failed, "create") == 0)
		return psprintf("could not create a file in the directory of \"%s\": %m", file->path);
	return failed ? psprintf("could not %s file \"%s\": %m", failed, file->path) : NULL;
}

/*
 * Rewrites PgBouncer's file of database entries so that all entries have the
 * target's host and port.  Returns an error message, or NULL.
 */
static char *
file_repoint(const CtlPoolerFile *file, const CtlPoolerTarget *target)
{
	PQExpBuffer text = createPQExpBuffer();
	const char *rest = file->text;
	regmatch_t	groups[ENTRY_GROUPS];
	char	   *line;
	char	   *error;

	appendPQExpBuffer(text, FIRST_LINE INT64_FORMAT ", written by pg_leaderctl\n", target->term);
	while ((line = next_line(&rest)) != NULL)
	{
		if (matches(line, ENTRY_PATTERN, groups))
			appendPQExpBuffer(text, "%.*s%s port=%s%s", (int) groups[ENTRY_HOST].rm_so, line,
							  target->host, target->port, line + groups[ENTRY_PORT].rm_eo);
		else if (!begins_with(line, FIRST_LINE))
			appendPQExpBufferStr(text, line);
		pg_free(line);
	}
	error = PQExpBufferBroken(text) ? pg_strdup("out of memory") :
		file_write(file, text->data);
	destroyPQExpBuffer(text);
	return error;
}

/*
 * Runs the user's command that points a connection pooler at another server,
 * with that server's address in its environment, and kills it at the
 * deadline.  Returns an error message, or NULL.
 */
static char *
run_shell_command(const char *command, const CtlPoolerTarget *target, int64 deadline_us)
{
	ctl_program_set_variable("PG_LEADER_LEADER_ID", psprintf("%d", target->node_id));
	ctl_program_set_variable("PG_LEADER_TERM", psprintf(INT64_FORMAT, target->term));
	ctl_program_set_variable("PG_LEADER_LEADER_HOST", target->host);
	ctl_program_set_variable("PG_LEADER_LEADER_PORT", target->port);
	return ctl_program_run_shell(command, deadline_us);
}

/* ----------
 * The console
 * ----------
 */

#define DEFAULT_PORT			"6432"
#define POLL_MS					50
#define COMMAND_LIMIT_US		INT64CONST(10000000)
#define LOGINS_LIMIT_US			INT64CONST(1000000)
#define LOGINS_INTERVAL_US		5000

/*
 * A database that no entry names, so that PgBouncer's row for it shows where
 * the entry "*" points.
 */
#define FALLBACK_DATABASE		"pg_leaderctl_fallback"
#define FALLBACK_TRIES			3

/*
 * Stores an allocated message, or NULL, as the pooler's error.  Returns true
 * if it is NULL, which means success.
 */
static bool
set_error(CtlPooler *pooler, char *message)
{
	pg_free(pooler->error);
	pooler->error = message;
	pooler->hint = NULL;
	return !message;
}

static bool
fail_with_first_line(CtlPooler *pooler, const char *message)
{
	return set_error(pooler, pnstrdup(message, strcspn(message, "\n")));
}

static bool
error_has(const CtlPooler *pooler, const char *text)
{
	return pooler->error && strstr(pooler->error, text);
}

static const char *
port_of(const CtlPooler *pooler)
{
	return connstr_option(pooler->options, "port") ? connstr_option(pooler->options, "port") : DEFAULT_PORT;
}

const char *
ctl_pgbouncer_define(CtlPooler *pooler, const char *string)
{
	const char *host;

	/* Do not show libpq's error message, which might quote a password. */
	pooler->options = PQconninfoParse(string, NULL);
	if (!pooler->options)
		return "It must be a connection string, such as \"host=pool1 port=6432 user=admin\".";
	if (connstr_option(pooler->options, "password") || connstr_option(pooler->options, "sslpassword"))
		return "Other users could read a password on the command line; use a password file.";
	host = connstr_option(pooler->options, "host");
	if (!host || strchr(host, ','))
		return "It must name one host; repeat the option for each PgBouncer.";
	pooler->name = psprintf("%s:%s", host, port_of(pooler));
	return NULL;
}

static void
ignore_notice(void *arg, const PGresult *notice)
{
}

static void
disconnect(PGconn **connection)
{
	PQfinish(*connection);
	*connection = NULL;
}

/*
 * Connects to PgBouncer's admin console, as pooler->console, and remembers
 * its address for later connections.  Returns false after an error.
 */
static bool
connect_console(CtlPooler *pooler)
{
	const PQconninfoOption *option = pooler->options;
	const char **keywords;
	const char **values;
	char		seconds[32];
	int			count = 0;

	while (option->keyword)
		option++;
	keywords = pg_malloc0((option - pooler->options + 8) * sizeof(char *));
	values = pg_malloc0((option - pooler->options + 8) * sizeof(char *));
	snprintf(seconds, sizeof(seconds), INT64_FORMAT, pooler->limit_us / 1000000 + 1);

#define ADD(keyword, value) \
	(keywords[count] = (keyword), values[count] = (value), count++)

	/*
	 * Begin with defaults that override the environment, whose values for
	 * these parameters are meant for the PostgreSQL servers, and not for
	 * PgBouncer.
	 */
	ADD("dbname", "dbname=pgbouncer hostaddr='' options='' port=" DEFAULT_PORT);
	for (option = pooler->options; option->keyword; option++)
		ADD(option->keyword, option->val);
	ADD("hostaddr", pooler->hostaddr);
	ADD("target_session_attrs", "any");
	ADD("connect_timeout", seconds);
#undef ADD

	pooler->console = PQconnectdbParams(keywords, values, true);
	pg_free(keywords);
	pg_free(values);
	if (PQstatus(pooler->console) != CONNECTION_OK)
	{
		(void) fail_with_first_line(pooler, PQerrorMessage(pooler->console));
		disconnect(&pooler->console);
		return false;
	}
	(void) PQsetNoticeReceiver(pooler->console, ignore_notice, NULL);
	if (!pooler->hostaddr)
		pooler->hostaddr = pg_strdup(PQhostaddr(pooler->console));
	return true;
}

/*
 * Waits up to wait_ms for input on the connection.  Returns true if
 * PQgetResult() would not block.
 */
static bool
has_answered(PGconn *connection, int wait_ms)
{
	struct pollfd await = {.fd = PQsocket(connection),.events = POLLIN};

	if (PQisBusy(connection))
		(void) poll(&await, 1, wait_ms);
	return !PQconsumeInput(connection) || !PQisBusy(connection);
}

/*
 * Returns the result that has arrived on the connection.  If that is an error,
 * stores it in the pooler and returns NULL.
 */
static PGresult *
take_result(CtlPooler *pooler, PGconn *connection)
{
	PGresult   *result = PQisBusy(connection) ? NULL : PQgetResult(connection);
	const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);

	if (PQresultStatus(result) == PGRES_COMMAND_OK || PQresultStatus(result) == PGRES_TUPLES_OK)
		return result;
	(void) fail_with_first_line(pooler, message ? message : PQerrorMessage(connection));
	PQclear(result);
	return NULL;
}

static bool
await_console(CtlPooler *pooler, int64 deadline_us)
{
	while (!has_answered(pooler->console, POLL_MS))
	{
		if (ctl_clock_now_us() >= deadline_us)
			return false;
	}
	return true;
}

/*
 * Runs a command on PgBouncer's admin console, and returns its result, or
 * NULL after an error.  The command must be safe to repeat, since it is sent
 * again if a reused connection turns out to be lost.
 */
static PGresult *
ask(CtlPooler *pooler, const char *command)
{
	bool		reused = pooler->console != NULL;
	PGresult   *result = NULL;
	int64		deadline_us;

	if (!reused && !connect_console(pooler))
		return NULL;
	deadline_us = ctl_clock_now_us() + pooler->limit_us;
	(void) PQsendQuery(pooler->console, command);
	if (!await_console(pooler, deadline_us))
	{
		(void) set_error(pooler, psprintf("no answer to %s within %g s", command,
										  pooler->limit_us / 1e6));
		disconnect(&pooler->console);
		return NULL;
	}
	result = take_result(pooler, pooler->console);

	if (await_console(pooler, deadline_us) && PQstatus(pooler->console) == CONNECTION_OK)
		PQclear(PQgetResult(pooler->console));
	else
		disconnect(&pooler->console);
	return !result && reused && !pooler->console ? ask(pooler, command) : result;
}

/* Runs a command on PgBouncer's admin console, and returns whether it has succeeded. */
static bool
order(CtlPooler *pooler, const char *command)
{
	PGresult   *result = ask(pooler, command);

	PQclear(result);
	return result != NULL;
}

static const char *
field(const PGresult *result, int row, const char *column)
{
	int			number = PQfnumber(result, column);

	return number < 0 ? "" : PQgetvalue(result, row, number);
}

/* ----------
 * Where it points
 * ----------
 */

static int
find_database(const PGresult *databases, const char *name)
{
	for (int row = 0; row < PQntuples(databases); row++)
	{
		if (strcmp(field(databases, row, "name"), name) == 0)
			return row;
	}
	return -1;
}

static bool
points_at(const PGresult *databases, int row, const CtlPoolerTarget *target)
{
	return strcmp(field(databases, row, "host"), target->host) == 0 &&
		strcmp(field(databases, row, "port"), target->port) == 0;
}

/*
 * Reloads PgBouncer, and returns the result of SHOW DATABASES, or NULL after
 * an error.  The caller has to inspect that result, because older versions do
 * not report a failed reload.
 *
 * The entry "*" appears there only through the databases that use it.
 * RECONNECT creates such a database, but PgBouncer may drop it again at any
 * moment, so we try several times.
 */
static PGresult *
reload(CtlPooler *pooler)
{
	PGresult   *databases = NULL;

	if (!order(pooler, "RELOAD"))
		return NULL;
	for (int i = 0; i < FALLBACK_TRIES; i++)
	{
		bool		has_fallback = order(pooler, "RECONNECT " FALLBACK_DATABASE);

		PQclear(databases);
		databases = ask(pooler, "SHOW DATABASES");
		if (!databases || !has_fallback || find_database(databases, FALLBACK_DATABASE) >= 0)
			break;
	}
	return databases;
}

/*
 * Did this database of PgBouncer point at the primary when we recorded its
 * databases, before the switchover?  Then it has to point at the new primary
 * afterwards.
 */
static bool
has_to_follow(const CtlPooler *pooler, const char *name)
{
	int			row = find_database(pooler->databases, name);

	return row >= 0 && points_at(pooler->databases, row, &pooler->former);
}

/*
 * Checks that at least one row of PgBouncer's SHOW DATABASES points at the
 * target server.  Once the databases from before the switchover are recorded
 * in pooler->databases, all that pointed at the primary then must do so.
 * Returns false, with an error in the pooler, otherwise.
 */
static bool
verify(CtlPooler *pooler, const PGresult *databases, const CtlPoolerTarget *target)
{
	bool		found = false;

	for (int row = 0; row < PQntuples(databases); row++)
	{
		const char *name = field(databases, row, "name");

		if (pooler->databases && !has_to_follow(pooler, name))
			continue;
		if (points_at(databases, row, target))
			found = true;
		else if (pooler->databases)
			return set_error(pooler,
							 psprintf("database \"%s\" points at %s:%s, not at %s:%s",
									  strcmp(name, FALLBACK_DATABASE) == 0 ? "*" : name,
									  field(databases, row, "host"), field(databases, row, "port"),
									  target->host, target->port));
	}
	return found ||
		set_error(pooler, psprintf("no database points at %s:%s", target->host, target->port));
}

static bool
run_command(CtlPooler *pooler, const CtlPoolerTarget *target)
{
	return set_error(pooler,
					 run_shell_command(pooler->command, target,
									   ctl_clock_now_us() + Max(COMMAND_LIMIT_US, pooler->limit_us)));
}

static bool
open_file(CtlPooler *pooler, CtlPoolerFile *file)
{
	return set_error(pooler, file_open(file, pooler->file,
									   ctl_clock_now_us() + pooler->limit_us));
}

bool
ctl_pgbouncer_repoint(CtlPooler *pooler, const CtlPoolerTarget *primary)
{
	PGresult   *databases;
	bool		done;

	if (pooler->file)
	{
		CtlPoolerFile file;

		done = open_file(pooler, &file) && set_error(pooler, file_repoint(&file, primary));
		file_close(&file);
	}
	else
		done = run_command(pooler, primary);
	if (!done || (databases = reload(pooler)) == NULL)
		return false;
	done = verify(pooler, databases, primary);
	PQclear(databases);
	return done;
}

/* ----------
 * The check
 * ----------
 */

/*
 * Tests whether we could pause the pooler, without pausing it.  PgBouncer
 * always refuses to pause its console, but only after it has checked that the
 * user is an administrator, and that the pooler is not paused already.
 */
static bool
may_pause(CtlPooler *pooler)
{
	if (order(pooler, "PAUSE pgbouncer") || error_has(pooler, "cannot pause admin"))
		return true;
	if (error_has(pooler, "already suspended/paused"))
		pooler->hint = "Somebody else has paused it.  Run RESUME on its console when that is over.";
	else if (error_has(pooler, "admin access needed"))
		pooler->hint = "The user must be in PgBouncer's admin_users.";
	return false;
}

/*
 * Do all entries of PgBouncer's file of databases point at the primary, or at
 * one of "addresses"?  If not, sets an error: the file may be for another
 * cluster, or for a pool of standbys, and must not be changed.
 */
static bool
is_for_primary(CtlPooler *pooler, const CtlPoolerFile *file, const CtlPoolerTarget *primary,
			   char *const *addresses)
{
	char	   *address = psprintf("%s:%s", file->target.host, file->target.port);
	bool		known = strcmp(file->target.host, primary->host) == 0 &&
	strcmp(file->target.port, primary->port) == 0;

	for (; *addresses; addresses++)
		known = known || strcmp(*addresses, address) == 0;
	pg_free(address);
	if (file->other_line > 0)
		return set_error(pooler, psprintf("line %d of file \"%s\" points at another server than the first entry",
										  file->other_line, file->path));
	if (known)
		return true;
	(void) set_error(pooler, psprintf("file \"%s\" points at %s:%s, but the primary is at %s:%s",
									  file->path, file->target.host, file->target.port,
									  primary->host, primary->port));
	pooler->hint = "If it points at a former primary, repoint it: give the current primary as NODE.";
	return false;
}

/*
 * Tests that PgBouncer includes this file and can load its configuration.
 * Only a change that shows in PgBouncer proves that, so this adds an entry to
 * the file, reloads, and removes the entry again.
 */
static bool
probe_file(CtlPooler *pooler, const CtlPoolerFile *file)
{
	char	   *name = psprintf(CTL_PGBOUNCER_PROBE "_%d", (int) getpid());
	char	   *text = psprintf("%s%s%s = host=%s port=%s\n", file->text,
								file->text[strlen(file->text) - 1] == '\n' ? "" : "\n",
								name, file->target.host, file->target.port);
	bool		done = set_error(pooler, file_write(file, text));

	if (done)
	{
		PGresult   *databases = reload(pooler);
		char	   *error = file_write(file, file->text);

		if (error || !databases)
			done = error && set_error(pooler, error);
		else if (find_database(databases, name) < 0)
		{
			done = set_error(pooler, psprintf("a change of file \"%s\" has no effect", file->path));
			pooler->hint = "Its configuration must have an %include of the file, and no errors: see its log.";
		}
		PQclear(databases);
	}
	pg_free(name);
	pg_free(text);
	return done;
}

/*
 * Checks that the file that we are going to rewrite has an entry for each
 * database of PgBouncer that points at the primary.  Sets an error if it
 * lacks one.
 */
static bool
file_covers_all(CtlPooler *pooler, const CtlPoolerFile *file)
{
	for (int row = 0; row < PQntuples(pooler->databases); row++)
	{
		const char *name = field(pooler->databases, row, "name");

		if (has_to_follow(pooler, name) && !file_covers(file, name))
			return set_error(pooler, psprintf("database \"%s\" points at the primary, but is not in file \"%s\"",
											  strcmp(name, FALLBACK_DATABASE) == 0 ? "*" : name,
											  file->path));
	}
	return true;
}

/*
 * Reloads the pooler, records its databases for a comparison after the
 * switchover, and checks that some of them point at "former", the primary
 * that is to be replaced.
 */
static bool
note_databases(CtlPooler *pooler, const CtlPoolerTarget *former)
{
	pooler->former = *former;
	pooler->databases = reload(pooler);
	return pooler->databases && verify(pooler, pooler->databases, former);
}

bool
ctl_pgbouncer_check(CtlPooler *pooler, const CtlPoolerTarget *primary, char *const *addresses)
{
	CtlPoolerFile file;
	bool		done;

	if (!may_pause(pooler))
		return false;
	if (pooler->command)
		return run_command(pooler, primary) && note_databases(pooler, primary);

	done = open_file(pooler, &file) && is_for_primary(pooler, &file, primary, addresses) &&
		probe_file(pooler, &file) && note_databases(pooler, &file.target) &&
		file_covers_all(pooler, &file);
	file_close(&file);
	return done;
}

/* ----------
 * Pause and resume
 * ----------
 */

/*
 * Waits up to LOGINS_LIMIT_US until the pooler is not logging in at a server.
 * PAUSE cuts off such a login and counts it as failed, after which the pool
 * stalls for server_login_retry.  The wait makes that rare, but cannot rule it
 * out.
 */
static void
await_logins(CtlPooler *pooler)
{
	int64		deadline_us = ctl_clock_now_us() + LOGINS_LIMIT_US;

	for (;;)
	{
		PGresult   *pools = ask(pooler, "SHOW POOLS");
		bool		logs_in = false;

		for (int row = 0; row < PQntuples(pools); row++)
			logs_in = logs_in || strtol(field(pools, row, "sv_login"), NULL, 10) > 0;
		PQclear(pools);
		if (!logs_in || ctl_clock_now_us() >= deadline_us)
			return;
		pg_usleep(LOGINS_INTERVAL_US);
	}
}

/*
 * Sets the connection to PgBouncer's admin console aside for PAUSE, and opens
 * a second one for RESUME.  Both exist before the pause, so that RESUME does not depend
 * on a new login.
 */
static bool
connect_pauser(CtlPooler *pooler)
{
	if (!may_pause(pooler))
		return false;
	pooler->pauser = pooler->console;
	return connect_console(pooler);
}

/*
 * Collects the answer to PAUSE, if it arrives within wait_ms, and then closes
 * that connection.  Returns false if the answer is an error.  If another
 * client had paused the pooler, the pause is not ours to end.
 */
static bool
follow_pause(CtlPooler *pooler, int wait_ms)
{
	PGresult   *result;

	if (!pooler->pauser || !has_answered(pooler->pauser, wait_ms))
		return true;
	result = take_result(pooler, pooler->pauser);
	if (!result && error_has(pooler, "already suspended/paused"))
		*pooler->paused = false;
	PQclear(result);
	disconnect(&pooler->pauser);
	return result != NULL;
}

CtlPooler *
ctl_pgbouncer_pause(CtlPooler *poolers, int count, int64 limit_us, bool (*is_interrupted) (void), int64 *began_us)
{
	for (int i = 0; i < count; i++)
	{
		if (!connect_pauser(&poolers[i]))
			return &poolers[i];
	}
	for (int i = 0; i < count; i++)
		await_logins(&poolers[i]);

	*began_us = ctl_clock_now_us();
	for (int i = 0; i < count; i++)
	{
		*poolers[i].paused = true;
		(void) PQsendQuery(poolers[i].pauser, "PAUSE");
	}

	for (CtlPooler *pooler = poolers; pooler < poolers + count; pooler++)
	{
		while (pooler->pauser)
		{
			if (!follow_pause(pooler, POLL_MS))
				return pooler;
			if (pooler->pauser && is_interrupted())
			{
				(void) set_error(pooler, pg_strdup("PAUSE was interrupted"));
				return pooler;
			}
			if (pooler->pauser && ctl_clock_now_us() >= *began_us + limit_us)
			{
				(void) set_error(pooler, psprintf("PAUSE did not complete within %g s", limit_us / 1e6));
				pooler->hint = "It waits for all transactions to end, and with pool_mode = session for all sessions.";
				return pooler;
			}
		}
	}
	return NULL;
}

bool
ctl_pgbouncer_resume(CtlPooler *pooler)
{
	if (*pooler->paused)
		(void) follow_pause(pooler, 0);

	/*
	 * A pooler that no longer listens counts as resumed, since its pause has
	 * ended with its process.
	 */
	if (*pooler->paused && !order(pooler, "RESUME") && !error_has(pooler, "not paused") &&
		!error_has(pooler, strerror(ECONNREFUSED)) && !error_has(pooler, strerror(ENOENT)))
		return false;
	*pooler->paused = false;
	disconnect(&pooler->pauser);
	return true;
}

void
ctl_pgbouncer_end(CtlPooler *pooler)
{
	disconnect(&pooler->console);
	disconnect(&pooler->pauser);
	PQclear(pooler->databases);
	pg_free(pooler->hostaddr);
	pg_free(pooler->error);
}
