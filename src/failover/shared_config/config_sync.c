/*-------------------------------------------------------------------------
 *
 * config_sync.c
 *		The shared configuration: settings and authentication rules that apply to all nodes.
 *
 * It is stored in the database "postgres", so a change is a commit: a quorum has it before any node
 * sees it, and it is wherever the data is.  Each node fetches it from the primary by SQL, rather than
 * from its own copy of the data, so that a change also reaches a node whose replay is stuck.  A node
 * compares contents, not versions, because a restore can turn versions back.  A witness has a database
 * of its own, and takes no part.
 *
 * A bad value would reach all nodes at once, and only a cluster that works could revert it.  So there
 * are four lines of defense:
 *
 *	1. Before the commit, the primary checks each value, makes a trial start with its own files, and
 *	   tries the new values in one session.  pg_leaderctl has all other nodes do the same.
 *	2. Before it changes a file, each node makes these trials again.
 *	3. After the reload, the files are *on probation*.  The node logs in to its own server as the other
 *	   nodes and its administrator would, and restores the previous files if that works less well
 *	   than before.  It does the same if the probation was interrupted.  A change by pg_leaderctl is a
 *	   *proposal*, which expires unless a new login confirms it.  Its probation lasts until then, so
 *	   each node reverts it by its own clock, even if it can reach no other node.
 *	4. A start with new values is good only when the node takes part in the cluster again.  Otherwise
 *	   the server restarts with earlier values.
 *
 * A node that refuses a change in step 2 or 3 has the primary undo it, by another commit.  A node that
 * was down at the time of the change does not, because applications may rely on the change by now.  It
 * runs on with what it has, and says so in its note.
 *
 * The primary reloads after each change.  The other nodes see that in its heartbeats, and fetch then,
 * as they do at each start, reload and change of leader, and once a minute.
 *
 *	backends			sql/sql_config.c		makes a change, and shows its state
 *						sql/sql_config_store.c	how it is stored, and how a proposal expires
 *	failover worker		this file				when to fetch; steps 2 and 3, in a child
 *	backends, child		config_check.c			steps 1 and 2, with config_session.c
 *	worker, postmaster	config_start.c			step 4, with lifecycle/startup.c
 *	child, postmaster	config_files.c			the files
 *
 * pg_leaderctl's side is in bin/shared_config.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/guard/config_lines.h"
#include "failover/server/conninfo.h"
#include "failover/server/note_text.h"
#include "failover/shared_config/config_check.h"
#include "failover/shared_config/config_rules.h"
#include "failover/shared_config/config_session.h"
#include "failover/shared_config/config_start.h"
#include "failover/shared_config/config_sync.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/client.h"
#include "process/job.h"
#include "shared/shared_state.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

/*
 * A fetch waits until the server's state has been unchanged for SETTLED_NS, so that it does not slow
 * down a failover.  But it waits for LONGEST_DELAY_NS at most, because a bad value may be the reason
 * why the state never settles.
 */
#define SETTLED_NS			(500 * CLOCK_NS_PER_MS)
#define LONGEST_DELAY_NS	(5 * CLOCK_NS_PER_S)

#define INTERVAL_NS			(60 * CLOCK_NS_PER_S)
#define FIRST_RETRY_NS		CLOCK_NS_PER_S

/*
 * The child is started at this interval while an unconfirmed change is on probation, or a start with
 * new values awaits its verdict.
 */
#define WATCH_INTERVAL_NS	CLOCK_NS_PER_S

/*
 * An unconfirmed change is reported in the note only after this time, since pg_leaderctl usually
 * confirms its change sooner.
 */
#define UNCONFIRMED_NS		(3 * CLOCK_NS_PER_S)

/*
 * A failure to fetch is reported only after this many in a row, because a single one may come from a
 * primary that has just begun to stop.
 */
#define FAILURES_TO_REPORT	3

#define ANSWER_LIMIT_NS		(10 * CLOCK_NS_PER_S)
#define LOGIN_ATTEMPTS		3
#define LOGIN_PAUSE_US		50000

#define APPLICATION_NAME	"pg_leader config"

/*
 * Returns the extension's schema, whether a shared configuration is stored, the name of the bootstrap
 * superuser, and whether the extension knows proposals.  Any role may run this query, so a cluster
 * that shares nothing needs no privileges for it.
 */
#define SCHEMA_QUERY \
"SET search_path = pg_catalog, pg_temp;" \
"SELECT extnamespace::regnamespace, EXISTS (SELECT FROM pg_user_mappings" \
" WHERE srvname = 'pg_leader' AND umuser = 0)," \
" pg_get_userbyid(10), to_regprocedure(extnamespace::regnamespace || '.pg_leader_get_proposal()') IS NOT NULL" \
" FROM pg_extension WHERE extname = 'pg_leader'"

/* What a node has fetched from the primary. */
typedef struct Fetched
{
	const char *schema;
	const char *superuser;		/* the name of the superuser that initdb has
								 * created */
	SharedConfig config;
	bool		is_new;			/* this version can still be undone, and this
								 * server was running when it was made */
	bool		is_undoing;		/* this version undoes the previous one */
	uint64		expires_at_ns;	/* when this version expires unless it is
								 * confirmed; 0: it needs no confirmation */
} Fetched;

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
	ADMISSION_NONE,
	ADMISSION_BY_PASSWORD,		/* the server asks for a password, which is
								 * not known here */
	ADMISSION_FULL
} Admission;

/*
 * An unconfirmed change whose files are installed and have passed this node's test logins.  They are
 * reverted at end_ns unless the change is confirmed.
 */
typedef struct Probation
{
	int64		version;
	uint64		end_ns;			/* 0: there is no such change */
} Probation;

/* The input of the child, which cannot read shared memory itself. */
typedef struct SyncTask
{
	const char *own_host;
	const char *primary_host;	/* NULL: no primary is known */
	int			primary_port;
	bool		accepts_sessions;
	Probation	probation;
	bool		is_start_open;	/* this start awaits a verdict; only then are
								 * the next two fields valid */
	StartVerdict start_verdict;
	StartLogins logins;
} SyncTask;

/* The child's report to the failover worker. */
typedef struct SyncReport
{
	bool		is_shared;		/* this node has a shared configuration, or
								 * should have one */
	int64		version;		/* the version that the child has fetched; -1:
								 * none */
	bool		is_refused;
	char		problem[SHARED_NOTE_SIZE];
	Probation	probation;
	bool		is_taken_back;	/* the change that was on probation has been
								 * reverted */
	StartLogins logins;
	bool		is_start_judged;
	bool		must_restart;
	char		news_of_rules[CONFIG_RULES_NEWS_SIZE];
} SyncReport;

static Job	job;
static bool is_due = true;
static int	failures = 0;
static uint64 repeat_at_ns = PG_UINT64_MAX;

/*
 * The change that is on probation.  A restarted worker has lost this, so its child then restores the
 * previous files, and installs the change anew.
 */
static Probation probation;
static uint64 probation_since_ns;
static StartLogins start_logins;

/* ----------
 * Asking a server
 * ----------
 */

static Client
begin_client(const char *conninfo)
{
	const ConnstrItem items[] = {{"application_name", APPLICATION_NAME}, {"client_encoding", "UTF8"}, {NULL}};
	Client		client = {
		.connection = PQconnectStart(connstr_change(conninfo, items, NULL)),
		.deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS,
		.timeout_error = "the server did not answer in time"
	};

	return client;
}

static Client
begin_as_node(const char *host, int port, bool is_replication)
{
	return begin_client(conninfo_for_rejoin(PrimaryConnInfo, host, port, is_replication, NULL));
}

/*
 * Logs in to a server in order to fetch the shared configuration, and returns whether that has
 * succeeded.  The caller closes *client in either case.
 *
 * If an ordinary login fails for another reason than a missing pg_hba.conf rule, it logs in as a
 * walsender, which can run SQL and does not count against max_connections.  A server without free
 * connections is just the one that may need a change.
 */
static bool
log_in_to_fetch(Client *client, const char *host, int port)
{
	*client = begin_as_node(host, port, false);
	if (client_log_in(client) || client->failure == LOGIN_FAILURE_NO_RULE)
		return client->error == NULL;
	(void) client_close(client);
	*client = begin_client(psprintf("%s replication=database",
									conninfo_for_rejoin(PrimaryConnInfo, host, port, false, NULL)));
	return client_log_in(client);
}

/*
 * Sets fetched->expires_at_ns if the fetched version of the shared configuration is a change that
 * expires unless its author confirms it in time.  Returns false on an error, or if the primary has
 * another version by now.
 */
static bool
fetch_expiry(Client *client, Fetched *fetched)
{
	/*
	 * The primary's library may still be of version 0.4, which has no
	 * unconfirmed changes, even if the extension's SQL is newer.
	 */
	if (!client_ask(client, psprintf("SELECT %s.pg_leader_version()", fetched->schema)))
		return false;
	if (strcmp(client_value(client, 0), "0.4") == 0)
		return true;
	if (!client_ask(client, psprintf("SELECT version, extract(epoch FROM expires_in) * 1000"
									 " FROM %s.pg_leader_get_proposal()", fetched->schema)))
		return false;
	if (client_value(client, 1)[0] != '\0')
		fetched->expires_at_ns = clock_now_ns() + (strtoll(client_value(client, 1), NULL, 10) + 1) * CLOCK_NS_PER_MS;
	return strtoll(client_value(client, 0), NULL, 10) == fetched->config.version;
}

/*
 * Fetches the current version of the shared configuration into *fetched.  Returns whether that version
 * can still be undone, which is true of every change that its author has yet to confirm.  Returns
 * false on an error.
 */
static bool
fetch_version(Client *client, Fetched *fetched)
{
	bool		may_undo;

	(void) client_ask(client, psprintf("SELECT version, settings, hba, may_undo,"
									   " extract(epoch FROM clock_timestamp() - changed_at) * 1000, refusal IS NOT NULL"
									   " FROM %s.pg_leader_fetch_config()", fetched->schema));
	if (client->error != NULL)
		return false;
	may_undo = client_value(client, 3)[0] == 't';
	fetched->config.version = strtoll(client_value(client, 0), NULL, 10);
	fetched->config.settings = pstrdup(client_value(client, 1));
	fetched->config.hba = PQgetisnull(client->result, 0, 2) ? NULL : pstrdup(client_value(client, 2));
	fetched->is_new = may_undo &&
		TimestampDifferenceExceeds(PgStartTime, GetCurrentTimestamp(), (int) strtol(client_value(client, 4), NULL, 10));
	fetched->is_undoing = client_value(client, 5)[0] == 't';
	fetched->expires_at_ns = 0;
	return may_undo;
}

/*
 * Fetches the shared configuration into *fetched, and the time at which it expires if its author has
 * yet to confirm it.  Returns false on an error.  If the server stores no shared configuration, the
 * functions that read it are not called, and the version is 0, unless "insists" is set.
 */
static bool
fetch(Client *client, bool insists, Fetched *fetched)
{
	bool		has_proposals;

	memset(fetched, 0, sizeof(*fetched));
	if (!client_ask(client, SCHEMA_QUERY))
		return false;
	fetched->schema = pstrdup(client_value(client, 0));
	fetched->superuser = pstrdup(client_value(client, 2));
	has_proposals = client_value(client, 3)[0] == 't';
	if (!insists && client_value(client, 1)[0] != 't')
		return true;
	while (fetch_version(client, fetched) && has_proposals && !fetch_expiry(client, fetched))
		;
	return client->error == NULL;
}

const char *
config_sync_find_obstacle(void)
{
	Client	   *client = palloc0(sizeof(Client));
	Fetched		fetched;

	PG_TRY();
	{
		if (log_in_to_fetch(client, members_address(guc_node_id)->host, PostPortNumber))
			(void) fetch(client, true, &fetched);
	}
	PG_FINALLY();
	{
		(void) client_close(client);
	}
	PG_END_TRY();
	return client->error;
}

/* ----------
 * The probation, in the child
 * ----------
 */

/*
 * Begins a connection to this server as psql on this host would: through the first socket directory,
 * as "role" or else as the operating system user, and with the server's defaults for the session.
 */
static Client
begin_as_administrator(const char *role)
{
	List	   *sockets = NIL;
	bool		has_socket = SplitDirectoriesString(pstrdup(GetConfigOption("unix_socket_directories", false, false)),
													',', &sockets) && sockets != NIL;
	const ConnstrItem items[] = {
		{"host", has_socket ? linitial(sockets) : "localhost"}, {"port", psprintf("%d", PostPortNumber)},
		{"dbname", "postgres"}, {"user", role}, {NULL}
	};

	return begin_client(connstr_change("", items, NULL));
}

/*
 * Tries one kind of login to this node's own server, and returns how far it got.  Sets *error to the
 * error, or to NULL.
 */
static Admission
try_login(const SyncTask *task, const Fetched *fetched, Login login, const char **error)
{
	Client		client = login < LOGIN_AS_OWNER ?
	begin_as_node(task->own_host, PostPortNumber, login == LOGIN_FOR_REPLICATION) :
	begin_as_administrator(login == LOGIN_AS_SUPERUSER ? fetched->superuser : NULL);
	Admission	admission = ADMISSION_NONE;

	if (client_log_in(&client) && client_ask(&client, login == LOGIN_FOR_REPLICATION ? "IDENTIFY_SYSTEM" : "SELECT"))
		admission = ADMISSION_FULL;
	else if (PQconnectionNeedsPassword(client.connection))
		admission = ADMISSION_BY_PASSWORD;
	*error = client_close(&client);
	return admission;
}

/*
 * Tries each kind of login after a reload of changed configuration files.  Returns NULL if each gets
 * as far as it did "before", and otherwise a message about the first that does not.
 *
 * A new request for a password is acceptable for the administrator's logins in two cases, since the
 * administrator may know a password that is not known here.  The author of an unconfirmed change
 * proves that by confirming it, and the author of a change that can no longer be undone has proved it
 * already.
 */
static const char *
find_lockout(const SyncTask *task, const Fetched *fetched, const Admission *before)
{
	const char *error = NULL;

	for (Login login = 0; login < LOGINS; login++)
	{
		Admission	needed = before[login];

		if (login >= LOGIN_AS_OWNER && (fetched->expires_at_ns != 0 || !fetched->is_new))
			needed = Min(needed, ADMISSION_BY_PASSWORD);
		for (int attempt = 1; needed != ADMISSION_NONE && try_login(task, fetched, login, &error) < needed; attempt++)
		{
			const char *cause = strstr(error, "failed: ");

			if (attempt == LOGIN_ATTEMPTS)
				return psprintf("%s could no longer log in: %s", login_names[login],
								cause != NULL ? cause + strlen("failed: ") : error);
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
	const char *problem;

	for (Login login = 0; login < LOGINS; login++)
	{
		before[login] = try_login(task, fetched, login, &problem);
		if (login == LOGIN_FOR_REPLICATION && Max(before[LOGIN_AS_NODE], before[login]) != ADMISSION_FULL)
			ereport(ERROR, (errmsg("could not log in at its own server: %s", problem)));
	}
	config_files_install(files);
	reload();
	if ((problem = find_lockout(task, fetched, before)) == NULL)
		return NULL;

	/*
	 * Restore the previous files and try again.  If the logins still fail,
	 * the new files are not to blame: a server that is full, or is stopping,
	 * refuses logins with any files.
	 */
	take_back();
	if (find_lockout(task, fetched, before) != NULL)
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
 * differ.  If the node refuses a new change, it has the primary undo it.  The results go into *report.
 */
static void
synchronize(const SyncTask *task, Client *primary, SyncReport *report)
{
	int64		own_version = config_files_version(config_files_read().settings);
	Fetched		fetched;
	ConfigFiles wanted;
	const char *refusal;

	if (!log_in_to_fetch(primary, task->primary_host, task->primary_port) || !fetch(primary, false, &fetched))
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
		primary->deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS;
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
 * A start with new values, in the child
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
	bool		works = log_in_to_fetch(&client, host, port) && client_ask(&client, "SELECT");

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

/*
 * The main function of the child process that keeps this node's shared configuration up to date.  It
 * reverts a change that was interrupted or not confirmed in time, repairs pg_hba.conf, helps to judge
 * a server start with new settings, fetches and installs the shared configuration, and sends one
 * report to the failover worker.
 */
static void
run_sync(int socket, const void *argument)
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

/* ----------
 * The failover worker
 * ----------
 */

/* Puts a problem with the shared configuration into the node's status note, and logs it if it is new. */
static void
post(FindingCode code, const char *text, const char *detail)
{
	PostedNote	note = {code, text, detail};
	StoredNote	former = failover_note_read(NOTE_SHARED_CONFIG);

	if (strncmp(former.sentence, text, strlen(text)) != 0)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d does not have the shared configuration", guc_node_id),
				 errdetail_internal("%s: %s", text, detail)));
	failover_note_post(NOTE_SHARED_CONFIG, note);
}

/*
 * Replaces the failover worker's record of the configuration change that is on probation, that is,
 * installed but not yet confirmed, by the one that its child process reports, and logs if the child
 * has reverted that change.  If the child has died, the report is empty, and the worker forgets its
 * record: such a child may have left other files on probation than the worker knows of.
 */
static void
take_news_of_probation(const SyncReport *report)
{
	if (report->is_taken_back)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("taking back version %lld of the shared configuration, which has not been confirmed",
						(long long) probation.version)));
	if (probation.end_ns == 0 || probation.version != report->probation.version)
		probation_since_ns = clock_now_ns();
	probation = report->probation;
}

/*
 * Updates the node's status note about a change of the shared configuration that expires unless its
 * author confirms it.  All nodes wait for the same confirmation, so only the primary reports it.
 */
static void
note_proposal(const Turn *turn)
{
	uint64		left_ns = clock_elapsed_ns(turn->now_ns, probation.end_ns);

	if (probation.end_ns == 0 || turn->life.state != SERVER_PRIMARY ||
		clock_elapsed_ns(probation_since_ns, turn->now_ns) < UNCONFIRMED_NS)
		failover_note_set(NOTE_PROPOSAL, "");
	else
		failover_note_set(NOTE_PROPOSAL,
						  psprintf("Version " INT64_FORMAT " of the shared configuration is not confirmed yet, "
								   "and expires in %d s.", probation.version, (int) (left_ns / CLOCK_NS_PER_S) + 1));
}

/*
 * Takes the results of the child process's test logins, and publishes whether this server start with
 * new shared settings has succeeded, once the child has acted on that verdict.
 */
static void
take_news_of_start(const SyncReport *report)
{
	Lifecycle  *life;

	start_logins = report->logins;
	if (!report->is_start_judged)
		return;
	life = lifecycle_lock();
	life->is_start_judged = true;
	life->has_start_failed = report->must_restart;
	shared_state_unlock();
}

/*
 * Takes the report of the child process that fetches the shared configuration, if it has arrived,
 * updates the node's status note and the log, and schedules the next fetch.
 */
static void
take_report(const Turn *turn)
{
	SyncReport	report = {.version = -1,.problem = "the process that tried it has failed"};

	if (job_receive(&job, &report, sizeof(report)) == JOB_IS_SILENT)
		return;
	job_stop(&job);
	take_news_of_probation(&report);
	take_news_of_start(&report);
	config_rules_log_news(report.news_of_rules);
	report.is_shared |= report.version < 0 && turn->life.has_shared_config;
	repeat_at_ns = report.is_shared ? turn->now_ns + INTERVAL_NS : PG_UINT64_MAX;
	if (report.version < 0 && report.problem[0] != '\0')
	{
		/*
		 * Retry fetching the shared configuration with growing pauses.  They
		 * grow longer if the cluster is not known to have one, because a
		 * cluster that was set up by hand may never admit this login.
		 */
		job_back_off(&job, FIRST_RETRY_NS, report.is_shared ? INTERVAL_NS : 10 * INTERVAL_NS);
		repeat_at_ns = job.retry_at_ns;
		if (++failures >= FAILURES_TO_REPORT && report.is_shared)
			post(FINDING_CONFIG_NOT_FETCHED, "It cannot update its shared configuration", report.problem);
	}
	if (report.version < 0)
		return;

	failures = 0;
	job_retry_now(&job);
	if (report.is_refused)
		post(FINDING_CONFIG_REFUSED,
			 psprintf("It refuses version " INT64_FORMAT " of the shared configuration", report.version),
			 report.problem);
	else
		failover_note_set(NOTE_SHARED_CONFIG, "");
	if (!report.is_refused && report.version > 0 && report.version != turn->life.config_version)
		ereport(LOG,
				(errmsg("node %d has version %lld of the shared configuration",
						guc_node_id, (long long) report.version)));
	LIFECYCLE_SET(config_version, report.version);
}

/*
 * Collects the input for the child process that fetches the shared configuration, and updates the
 * verdict on whether a start with new settings has succeeded.  The leader is named as the source only
 * once it is the primary, because before its promotion it may not have replayed the last change.
 */
static SyncTask
make_task(const Turn *turn)
{
	SyncTask	task = {
		.accepts_sessions = !RecoveryInProgress() || HotStandbyActive(),
		.probation = probation,
		.is_start_open = config_start_is_open(turn),
		.logins = start_logins
	};

	if (task.is_start_open)
		task.start_verdict = config_start_judge(turn, &start_logins);
	if (members_role(guc_node_id) == RAFT_NODE_NONE)
		return task;
	task.own_host = members_address(guc_node_id)->host;
	if (turn->life.state == SERVER_PRIMARY)
	{
		task.primary_host = task.own_host;
		task.primary_port = PostPortNumber;
	}
	else if ((turn->life.state == SERVER_STREAMING || turn->life.state == SERVER_CATCHING_UP) &&
			 turn->leader_id != RAFT_NO_NODE &&
			 turn->published.peers[turn->leader_id].data_state == RAFT_DATA_PRIMARY)
	{
		task.primary_host = members_address(turn->leader_id)->host;
		task.primary_port = turn->published.peers[turn->leader_id].advertised_port;
	}
	return task;
}

/*
 * Returns whether something has changed since the last call that calls for a new fetch of the shared
 * configuration, such as a reload here or on the primary, or a change of leader.
 */
static bool
has_news(const Turn *turn, const SyncTask *task)
{
	static uint64 known[6];
	const uint64 present[lengthof(known)] = {
		PgReloadTime, turn->published.raft.leader_term, task->accepts_sessions, task->primary_port,
		task->start_verdict,
		turn->leader_id == RAFT_NO_NODE ? 0 :
		peer_status_read(&shared_state->failover.status_table, turn->leader_id).conditions & CONDITION_RELOADS
	};
	bool		differs = memcmp(known, present, sizeof(known)) != 0;

	memcpy(known, present, sizeof(known));
	return differs;
}

/*
 * Returns whether the child process that maintains the shared configuration has to run every second:
 * an installed change may yet expire or be confirmed, or a server start with new settings needs test
 * logins or has a verdict to be acted on.
 */
static bool
needs_watching(const SyncTask *task)
{
	if (task->probation.end_ns != 0)
		return true;
	return task->is_start_open &&
		(task->start_verdict != START_UNDECIDED || task->primary_host != NULL ||
		 (task->accepts_sessions && (task->logins.session != PROBE_WORKS || task->logins.replication != PROBE_WORKS)));
}

long
config_sync_watch(const Turn *turn)
{
	static uint64 started_ns = 0;
	static uint64 due_since_ns = 0;
	SyncTask	task;
	ChildPlan	plan = {.title = "configuration",.end = CHILD_ENDS_AT_ONCE,.run = run_sync,.argument = &task};

	if (job.is_running)
	{
		take_report(turn);

		/*
		 * The child's report may have changed the server's shared state
		 * (Lifecycle), of which "turn" has an older copy, so go on in the
		 * next iteration.
		 */
		if (!job.is_running)
			return TURN_URGENT_MS;
	}
	note_proposal(turn);
	task = make_task(turn);
	is_due |= has_news(turn, &task) || turn->now_ns >= repeat_at_ns ||
		(needs_watching(&task) && turn->now_ns - started_ns >= WATCH_INTERVAL_NS);
	if (is_due && due_since_ns == 0)
		due_since_ns = turn->now_ns;
	if (job_is_idle(&job) && is_due && !turn->life.has_start_failed &&
		(clock_elapsed_ns(turn->life.since_ns, turn->now_ns) >= SETTLED_NS ||
		 turn->now_ns - due_since_ns >= LONGEST_DELAY_NS) && job_start(&job, &plan))
	{
		is_due = false;
		due_since_ns = 0;
		started_ns = turn->now_ns;
		repeat_at_ns = PG_UINT64_MAX;
	}
	return is_due || !job_is_idle(&job) ? TURN_WATCH_MS : TURN_IDLE_MS;
}
