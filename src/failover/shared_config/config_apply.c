/*-------------------------------------------------------------------------
 *
 * config_apply.c
 *		The failover worker's child that tests, installs and reverts the shared configuration on this node.
 *
 * The child has no shared memory, and may be killed at any time.  config_sync.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "common/connstr.h"
#include "failover/guard/config_lines.h"
#include "failover/server/note_text.h"
#include "failover/shared_config/config_apply.h"
#include "failover/shared_config/config_check.h"
#include "failover/shared_config/config_fetch.h"
#include "failover/shared_config/config_rules.h"
#include "failover/shared_config/config_session.h"
#include "failover/shared_config/config_start.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/client.h"
#include "report/node_names.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#define LOGIN_ATTEMPTS		3
#define LOGIN_PAUSE_US		50000

/* The kinds of login that have to keep working after a change. */
typedef enum Login
{
	LOGIN_AS_NODE,
	LOGIN_FOR_REPLICATION,
	LOGIN_AS_OWNER,
	LOGIN_AS_SUPERUSER,
	LOGINS
} Login;

static const char *const login_names[LOGINS] = {
	[LOGIN_AS_NODE] = "the nodes",
	[LOGIN_FOR_REPLICATION] = "the standbys",
	[LOGIN_AS_OWNER] = "the server's operating system user",
	[LOGIN_AS_SUPERUSER] = "the superuser"
};

/* How far a test login gets. */
typedef enum Admission
{
	ADMISSION_NO_ROOM,			/* the server is full, which says nothing
								 * about the login */
	ADMISSION_NONE,
	ADMISSION_BY_PASSWORD,		/* the server asks for a password, which is
								 * not known here */
	ADMISSION_FULL
} Admission;

/* ----------
 * The probation
 * ----------
 */

/*
 * Returns a string that connects to this server as psql on this host would: through the first socket
 * directory, as "role" or else as the operating system user, and with the server's defaults for the session.
 */
static char *
administrator_login(const char *role)
{
	List	   *sockets = NIL;
	bool		has_socket = SplitDirectoriesString(pstrdup(GetConfigOption("unix_socket_directories", false, false)),
													',', &sockets) && sockets != NIL;
	const ConnstrItem items[] = {
		{"host", has_socket ? linitial(sockets) : "localhost"}, {"port", psprintf("%d", PostPortNumber)},
		{"dbname", "postgres"}, {"user", role}, {NULL}
	};

	return connstr_change("", items, NULL);
}

/*
 * Tries one kind of login to this node's own server, and returns how far it got.  Sets *error to the
 * error, or to NULL.
 */
static Admission
try_login(const SyncTask *task, const Fetched *fetched, Login login, const char **error)
{
	const char *conninfo = login < LOGIN_AS_OWNER ?
	config_fetch_node_login(task->own_host, PostPortNumber, login == LOGIN_FOR_REPLICATION) :
	administrator_login(login == LOGIN_AS_SUPERUSER ? fetched->superuser : NULL);
	Client		client;
	Admission	admission = ADMISSION_NONE;

	if (config_fetch_enter(&client, conninfo) &&
		client_ask(&client, login == LOGIN_FOR_REPLICATION ? "IDENTIFY_SYSTEM" : "SELECT"))
		admission = ADMISSION_FULL;
	else if (client.failure == LOGIN_FAILURE_FULL)
		admission = ADMISSION_NO_ROOM;
	else if (PQconnectionNeedsPassword(client.connection))
		admission = ADMISSION_BY_PASSWORD;
	*error = client_close(&client);
	return admission;
}

/*
 * Tries each kind of login after a reload of changed configuration files.  Returns NULL if each gets
 * as far as it did "before", and otherwise a message about the first that does not.  *is_certain is
 * set to false if that one has merely found the server full.
 *
 * A new request for a password is acceptable for the administrator's logins in two cases, since the
 * administrator may know a password that is not known here.  The author of an unconfirmed change
 * proves that by confirming it, and the author of a change that can no longer be undone has proved it
 * already.
 */
static const char *
find_lockout(const SyncTask *task, const Fetched *fetched, const Admission *before, bool *is_certain)
{
	const char *error = NULL;
	Admission	reached;

	for (Login login = 0; login < LOGINS; login++)
	{
		Admission	needed = before[login];

		if (login >= LOGIN_AS_OWNER && (fetched->expires_at_ns != 0 || !fetched->is_new))
			needed = Min(needed, ADMISSION_BY_PASSWORD);
		for (int attempt = 1; needed > ADMISSION_NONE && (reached = try_login(task, fetched, login, &error)) < needed;
			 attempt++)
		{
			const char *cause = strstr(error, "failed: ");

			*is_certain = reached != ADMISSION_NO_ROOM;
			if (attempt == LOGIN_ATTEMPTS)
				return psprintf(*is_certain ? "%s could no longer log in: %s" : "could not test the login of %s: %s",
								login_names[login], cause != NULL ? cause + strlen("failed: ") : error);
			pg_usleep(LOGIN_PAUSE_US);
		}
	}
	return NULL;
}

/*
 * Has the postmaster reload its configuration, and pauses briefly.  The postmaster accepts no further
 * connection before it has read the files, so a later login sees them.
 */
static void
reload(void)
{
	(void) kill(PostmasterPid, SIGHUP);
	pg_usleep(LOGIN_PAUSE_US);
}

/*
 * Restores the configuration files from before the last change, which was still being tested, reloads
 * the server, and drops the saved state of that change.
 */
static void
take_back(void)
{
	config_files_take_back();
	reload();
	config_files_keep();
}

/*
 * Installs new configuration files, reloads the server, and checks that all logins still work.
 * Returns NULL if they do; the files are then still on probation, which means that they may yet be
 * reverted.  Otherwise it restores the previous files, and returns why the new ones are refused.  It
 * raises an error if it cannot tell whether the files are at fault.
 */
static const char *
install(const SyncTask *task, const Fetched *fetched, const ConfigFiles *files)
{
	Admission	before[LOGINS];
	bool		is_certain = true;
	const char *problem;

	for (Login login = 0; login < LOGINS; login++)
	{
		before[login] = try_login(task, fetched, login, &problem);
		if (login == LOGIN_FOR_REPLICATION && Max(before[LOGIN_AS_NODE], before[login]) != ADMISSION_FULL)
			ereport(ERROR, (errmsg("could not log in at its own server: %s", problem)));
	}
	config_files_install(files);
	reload();
	if ((problem = find_lockout(task, fetched, before, &is_certain)) == NULL)
		return NULL;

	/*
	 * Restore the previous files and try again.  If the logins still fail,
	 * the new files are not to blame: a server that is stopping refuses
	 * logins with any files.
	 */
	take_back();
	if (!is_certain || find_lockout(task, fetched, before, &is_certain) != NULL)
		ereport(ERROR, (errmsg_internal("%s", problem)));
	config_files_refuse(files, problem);
	return problem;
}

/*
 * Returns whether the node has exactly these files of shared settings and pg_hba.conf, and its
 * configuration includes the shared settings if there are any.
 */
static bool
is_installed(const ConfigFiles *wanted)
{
	ConfigFiles present = config_files_read();

	return strcmp(present.settings, wanted->settings) == 0 && strcmp(present.hba, wanted->hba) == 0 &&
		(config_files_parse(present.settings) == NIL || config_lines_include_shared());
}

/*
 * Compares a change of the shared configuration that is on probation here, that is, installed but not
 * yet confirmed by its author, with what the primary has now.  If the change still awaits
 * confirmation, nothing happens.  If it was confirmed, its files are kept, and otherwise the previous
 * ones are restored.  A directly following version that does not undo the change proves that it was
 * confirmed, since only a confirmed version gets such a successor.
 */
static void
review_probation(const Fetched *fetched, SyncReport *report)
{
	int64		version = report->probation.version;

	if (fetched->config.version == version && fetched->expires_at_ns != 0)
		return;
	report->is_taken_back = fetched->config.version != version &&
		(fetched->config.version != version + 1 || fetched->is_undoing);
	if (report->is_taken_back)
		take_back();
	else
		config_files_keep();
	report->probation.end_ns = 0;
}

/*
 * Fetches the shared configuration from the primary, and tests and installs it if the node's files
 * differ.  If the node refuses a new change, it has the primary undo it.  The same session fetches the
 * nodes' names.  The results go into *report.
 */
static void
synchronize(const SyncTask *task, Client *primary, SyncReport *report)
{
	int64		own_version = config_files_version(config_files_read().settings);
	Fetched		fetched;
	ConfigFiles wanted;
	const char *refusal;

	if (config_fetch_log_in(primary, task->primary_host, task->primary_port) && client_ask(primary, NODE_NAMES_QUERY))
		node_names_update(client_value(primary, 0), &report->names);
	if (!config_fetch_read(primary, false, &fetched))
		ereport(ERROR, (errmsg_internal("%s", primary->error)));
	if (report->probation.end_ns != 0)
		review_probation(&fetched, report);
	report->is_shared = fetched.config.version != 0;
	if (!report->is_shared)
	{
		config_rules_remember(NULL);
		report->version = 0;
		return;
	}

	/*
	 * Install nothing while a change is on probation, that is, may still be
	 * reverted.  A second installation would save that change's files as the
	 * ones to return to.
	 */
	wanted = config_files_compose(&fetched.config);
	if (report->probation.end_ns == 0 && !is_installed(&wanted) &&
		((refusal = config_files_refusal(&wanted)) != NULL ||
		 (refusal = config_session_find_problem(&wanted)) != NULL ||
		 (refusal = config_check_files(&wanted, true)) != NULL ||
		 (refusal = install(task, &fetched, &wanted)) != NULL))
	{
		report->is_refused = true;
		note_text_copy(report->problem, refusal, sizeof(report->problem));

		/*
		 * Have the primary undo the change that this node refuses, but only
		 * if it can still be undone, was made while this server ran, and this
		 * node has the version just before it.  If the node lacks earlier
		 * versions too, the cause may lie in one of those.
		 */
		primary->deadline_ns = clock_now_ns() + CONFIG_FETCH_LIMIT_NS;
		if (fetched.is_new && own_version == fetched.config.version - 1 &&
			!client_ask(primary, psprintf("SELECT %s.pg_leader_undo_config(" INT64_FORMAT "::bigint, %s::text)",
										  fetched.schema, fetched.config.version,
										  quote_literal_cstr(psprintf("node %d has refused it: %s",
																	  guc_node_id, report->problem)))))
			ereport(ERROR, (errmsg("could not undo a change: %s", primary->error)));
	}
	else
	{
		if (fetched.expires_at_ns == 0 && config_store_is_on_probation())
			config_files_keep();
		if (!config_store_is_on_probation())
			config_rules_remember(&wanted);
		report->probation.version = fetched.config.version;
		report->probation.end_ns = config_store_is_on_probation() ? fetched.expires_at_ns : 0;
	}
	report->version = fetched.config.version;
}

/* ----------
 * A start with new values
 * ----------
 */

static StartProbe
probe_of(bool works)
{
	return works ? PROBE_WORKS : PROBE_FAILS;
}

static bool
can_fetch_from(const char *host, int port)
{
	Client		client;
	bool		works = config_fetch_log_in(&client, host, port) && client_ask(&client, "SELECT");

	(void) client_close(&client);
	return works;
}

/*
 * Tries the logins that show whether the server works after a start with new shared settings, and
 * records their results.  A login to this node's own server that has worked once is not tried again.
 */
static void
probe_start(const SyncTask *task, StartLogins *logins)
{
	const char *error;

	if (task->accepts_sessions && task->own_host != NULL && logins->session != PROBE_WORKS)
		logins->session = probe_of(can_fetch_from(task->own_host, PostPortNumber) ||
								   try_login(task, NULL, LOGIN_AS_OWNER, &error) == ADMISSION_FULL);
	if (task->accepts_sessions && task->own_host != NULL && logins->replication != PROBE_WORKS)
		logins->replication = probe_of(try_login(task, NULL, LOGIN_FOR_REPLICATION, &error) == ADMISSION_FULL);
	logins->primary = task->primary_host == NULL || task->primary_host == task->own_host ? PROBE_UNTRIED :
		probe_of(can_fetch_from(task->primary_host, task->primary_port));
}

/*
 * A child process's part in judging whether a server start with new shared settings has succeeded:
 * tries test logins while there is no verdict, and otherwise confirms the settings or falls back to
 * earlier ones.
 */
static void
attend_to_start(const SyncTask *task, SyncReport *report)
{
	if (task->start_verdict == START_UNDECIDED)
	{
		probe_start(task, &report->logins);
		return;
	}
	if (task->start_verdict == START_GOOD)
		config_files_confirm_start();
	else if (!(report->must_restart = config_files_give_up_start()))
		reload();
	report->is_start_judged = true;
}

void
config_apply_run(int socket, const void *argument)
{
	const SyncTask *task = argument;
	MemoryContext context = CurrentMemoryContext;
	static SyncReport report =
	{
		.version = -1
	};
	static Client primary;

	report.probation = task->probation;
	report.logins = task->logins;
	node_names_read_file(&report.names);
	PG_TRY();
	{
		report.is_shared = access(SHARED_CONFIG_FILE, F_OK) == 0;
		if (report.probation.end_ns != 0 && clock_now_ns() >= report.probation.end_ns)
		{
			report.is_taken_back = true;
			report.probation.end_ns = 0;
		}
		if (report.probation.end_ns == 0 && config_store_is_on_probation())
			take_back();
		if (config_rules_repair())
			reload();
		if (task->is_start_open)
			attend_to_start(task, &report);
		if (task->accepts_sessions && task->primary_host != NULL && !report.must_restart)
			synchronize(task, &primary, &report);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		note_text_copy(report.problem, CopyErrorData()->message, sizeof(report.problem));
	}
	PG_END_TRY();
	(void) client_close(&primary);
	config_rules_take_news(report.news_of_rules);
	(void) child_process_send(socket, &report, sizeof(report));
}
