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
#include <sys/stat.h>
#include <unistd.h>

#include "bin/client/query.h"
#include "bin/lib/clock.h"
#include "bin/lib/program.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/switchover/pgbouncer.h"
#include "common/connstr.h"
#include "pqexpbuffer.h"

/* ----------
 * The console
 * ----------
 */

#define DEFAULT_PORT			"6432"
#define POLL_MS					50
#define PAUSE_ARRIVAL_MS		1000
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
await_console(CtlPooler *pooler, const CtlWait *wait)
{
	while (!has_answered(pooler->console, POLL_MS))
	{
		if (ctl_wait_is_over(wait))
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
	CtlWait		wait;

	if (!reused && !connect_console(pooler))
		return NULL;
	wait = ctl_wait_begin_fixed(pooler->limit_us);
	(void) PQsendQuery(pooler->console, command);
	if (!await_console(pooler, &wait))
	{
		(void) set_error(pooler, psprintf("no answer to %s within %g s", command,
										  pooler->limit_us / 1e6));
		disconnect(&pooler->console);
		return NULL;
	}
	result = take_result(pooler, pooler->console);

	if (await_console(pooler, &wait) && PQstatus(pooler->console) == CONNECTION_OK)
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

/*
 * Runs the user's command that points a connection pooler at another server,
 * with that server's address in its environment, and kills it at the
 * time limit.  Returns an error message, or NULL.
 */
static char *
run_shell_command(const char *command, const CtlPoolerTarget *target, int64 limit_us)
{
	ctl_program_set_variable("PG_LEADER_LEADER_ID", psprintf("%d", target->node_id));
	ctl_program_set_variable("PG_LEADER_TERM", psprintf(INT64_FORMAT, target->term));
	ctl_program_set_variable("PG_LEADER_LEADER_HOST", target->host);
	ctl_program_set_variable("PG_LEADER_LEADER_PORT", target->port);
	return ctl_program_run_shell(command, limit_us);
}

static bool
run_command(CtlPooler *pooler, const CtlPoolerTarget *target)
{
	return set_error(pooler, run_shell_command(pooler->command, target, Max(COMMAND_LIMIT_US, pooler->limit_us)));
}

static bool
open_file(CtlPooler *pooler, CtlPoolerFile *file)
{
	return set_error(pooler, ctl_pooler_file_open(file, pooler->file, pooler->limit_us));
}

bool
ctl_pgbouncer_repoint(CtlPooler *pooler, const CtlPoolerTarget *primary)
{
	PGresult   *databases;
	bool		done;

	if (pooler->file)
	{
		CtlPoolerFile file;

		done = open_file(pooler, &file) && set_error(pooler, ctl_pooler_file_repoint(&file, primary));
		ctl_pooler_file_close(&file);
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
		pooler->hint = ctl_hint(HINT_RESUME_POOLER_LATER);
	else if (error_has(pooler, "admin access needed"))
		pooler->hint = ctl_hint(HINT_ADMIT_POOLER_ADMIN);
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
	pooler->hint = ctl_hint(HINT_REPOINT_POOLER);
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
	bool		done = set_error(pooler, ctl_pooler_file_write(file, text));

	if (done)
	{
		PGresult   *databases = reload(pooler);
		char	   *error = ctl_pooler_file_write(file, file->text);

		if (error || !databases)
			done = error && set_error(pooler, error);
		else if (find_database(databases, name) < 0)
		{
			done = set_error(pooler, psprintf("a change of file \"%s\" has no effect", file->path));
			pooler->hint = ctl_hint(HINT_INCLUDE_POOLER_FILE);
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

		if (has_to_follow(pooler, name) && !ctl_pooler_file_covers(file, name))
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
observe_databases(CtlPooler *pooler, const CtlPoolerTarget *former)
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
		return run_command(pooler, primary) && observe_databases(pooler, primary);

	done = open_file(pooler, &file) && is_for_primary(pooler, &file, primary, addresses) &&
		probe_file(pooler, &file) && observe_databases(pooler, &file.target) &&
		file_covers_all(pooler, &file);
	ctl_pooler_file_close(&file);
	return done;
}

bool
ctl_pgbouncer_is_pointed_at(const CtlPooler *pooler, const CtlPoolerTarget *primary)
{
	return !pooler->command && strcmp(pooler->former.host, primary->host) == 0 &&
		strcmp(pooler->former.port, primary->port) == 0;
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
	CtlWait		wait = ctl_wait_begin_fixed(LOGINS_LIMIT_US);

	wait.interval_us = LOGINS_INTERVAL_US;
	for (;;)
	{
		PGresult   *pools = ask(pooler, "SHOW POOLS");
		bool		logs_in = false;

		for (int row = 0; row < PQntuples(pools); row++)
			logs_in = logs_in || strtol(field(pools, row, "sv_login"), NULL, 10) > 0;
		PQclear(pools);
		if (!logs_in || !ctl_wait_for(&wait, NULL))
			return;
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
	CtlWait		wait;

	for (int i = 0; i < count; i++)
	{
		if (!connect_pauser(&poolers[i]))
			return &poolers[i];
	}
	for (int i = 0; i < count; i++)
		await_logins(&poolers[i]);

	*began_us = ctl_clock_now_us();
	wait = ctl_wait_begin_fixed(limit_us);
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
			if (pooler->pauser && ctl_wait_is_over(&wait))
			{
				(void) set_error(pooler, psprintf("PAUSE did not complete within %g s", limit_us / 1e6));
				pooler->hint = ctl_hint(HINT_POOLER_AWAITS_SESSIONS);
				return pooler;
			}
		}
	}
	return NULL;
}

/*
 * Sends RESUME, and returns whether it has succeeded.  It can overtake a PAUSE
 * that is not answered yet, since they have different connections.  The pooler
 * would then stay paused, so RESUME is sent again when PAUSE has had its time.
 */
static bool
order_resume(CtlPooler *pooler)
{
	if (order(pooler, "RESUME"))
		return true;
	if (!pooler->pauser || !error_has(pooler, "not paused"))
		return false;
	(void) follow_pause(pooler, PAUSE_ARRIVAL_MS);
	return !*pooler->paused || order(pooler, "RESUME");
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
	if (*pooler->paused && !order_resume(pooler) && !error_has(pooler, "not paused") &&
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
