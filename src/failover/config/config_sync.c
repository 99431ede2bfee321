/*-------------------------------------------------------------------------
 *
 * config_sync.c
 *		The shared configuration: settings and rules for logins that hold for all nodes.
 *
 * It is stored in the database "postgres", so a change is a commit: a quorum has it before any node
 * sees it, and it is wherever the data is.  Each node fetches it from the primary by SQL, rather
 * than from its own copy of the data, so that a change also reaches a node whose replay is stuck.
 * A node compares contents, not versions, as a restore can turn versions back.  A witness has a
 * database of its own, and takes no part.
 *
 * A bad value would reach all nodes at once, and only a cluster that works could take it back.  So
 * there are four lines of defense:
 *
 * 1. Before the commit, the primary checks each value, and makes a trial start with its own files.
 *    pg_leaderctl has all other nodes do the same.
 * 2. Before it changes a file, each node makes that trial again.
 * 3. After the reload, the files are on probation.  The node logs in at its own server in the ways of
 *    the other nodes and of its administrator, and takes the files back if that works less well
 *    than before.  It does the same if the probation was interrupted.
 * 4. A postmaster that fails with new values re-executes itself with earlier ones.
 *
 * A node that refuses a change in step 2 or 3 has the primary undo it, by another commit.  A node
 * that was down at the time does not: applications may rely on the change by now.  It runs on with
 * what it has, and says so in its note.
 *
 * The primary reloads after each change.  The others see that in its heartbeats, and fetch then, as
 * they do at each start, reload and change of leader, and once a minute.
 *
 * 	backends			sql/sql_config.c	stores a change, and shows its state
 * 	failover worker,	this file			when to fetch; steps 2 and 3, in a child
 * 	backends, child		config_check.c		steps 1 and 2
 * 	child, postmaster	config_files.c		the files; step 4, with lifecycle/startup.c
 *
 * pg_leaderctl's side is in bin/config.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "config.h"
#include "failover/config/config_check.h"
#include "failover/config/config_rules.h"
#include "failover/config/config_sync.h"
#include "failover/rejoin/rejoin_checks.h"
#include "failover/settings/configuration.h"
#include "failover/stream/conninfo.h"
#include "miscadmin.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/client.h"
#include "shared/shared_state.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

/* It keeps out of a failover's way. */
#define SETTLED_NS			(500 * CLOCK_NS_PER_MS)

#define INTERVAL_NS			(60 * CLOCK_NS_PER_S)
#define FIRST_RETRY_NS		CLOCK_NS_PER_S

/* A single failure may come from a primary that has just begun to stop. */
#define FAILURES_TO_REPORT	3

#define ANSWER_LIMIT_NS		(10 * CLOCK_NS_PER_S)
#define LOGIN_ATTEMPTS		3
#define LOGIN_PAUSE_US		50000

#define APPLICATION_NAME	"pg_leader config"

/* Everybody may ask this, so a cluster that shares nothing needs no rights for it. */
#define SCHEMA_QUERY \
"SET search_path = pg_catalog, pg_temp;" \
"SELECT extnamespace::regnamespace, EXISTS (SELECT FROM pg_user_mappings WHERE srvname = 'pg_leader' AND umuser = 0)," \
" pg_get_userbyid(10) FROM pg_extension WHERE extname = 'pg_leader'"

typedef struct Fetched
{
	const char *schema;
	const char *superuser;		/* that of initdb */
	SharedConfig config;
	bool		is_new;			/* it can be undone, and this server ran when
								 * it was made */
} Fetched;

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

/* How far a login gets. */
typedef enum Admission
{
	ADMISSION_NONE,
	ADMISSION_BY_PASSWORD,		/* which is not known here */
	ADMISSION_FULL
} Admission;

/* What the child needs of shared memory. */
typedef struct SyncTask
{
	const char *own_host;
	const char *primary_host;	/* NULL: there is none */
	int			primary_port;
	bool		accepts_sessions;
} SyncTask;

typedef struct SyncReport
{
	bool		is_shared;		/* this node has a shared configuration, or
								 * should */
	int64		version;		/* that it has fetched; -1: none */
	bool		is_refused;
	char		problem[SHARED_NOTE_SIZE];
} SyncReport;

static Job	job;
static bool is_due = true;
static int	failures = 0;
static uint64 repeat_at_ns = PG_UINT64_MAX;

/* ----------
 * Asking a server
 * ----------
 */

static Client
begin_client(const char *conninfo)
{
	const ConninfoItem items[] = {{"application_name", APPLICATION_NAME}, {"client_encoding", "UTF8"}, {NULL}};
	Client		client = {
		.connection = PQconnectStart(conninfo_change(conninfo, items, NULL)),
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

/* A full server is just when one needs a change.  A walsender can run SQL, and is not counted in max_connections. */
static bool
log_in_to_fetch(Client *client, const char *host, int port)
{
	*client = begin_as_node(host, port, false);

	/*
	 * libpq gives no SQLSTATE for a connection, but that name is never
	 * translated.
	 */
	if (client_log_in(client) || strstr(client->error, "pg_hba.conf") != NULL)
		return client->error == NULL;
	(void) client_close(client);
	*client = begin_client(psprintf("%s replication=database", conninfo_for_rejoin(PrimaryConnInfo, host, port, false, NULL)));
	return client_log_in(client);
}

/* False if there is an error.  Unless it "insists", it does not ask for what does not exist. */
static bool
fetch(Client *client, bool insists, Fetched *fetched)
{
	memset(fetched, 0, sizeof(*fetched));
	if (!client_ask(client, SCHEMA_QUERY))
		return false;
	fetched->schema = pstrdup(client_value(client, 0));
	fetched->superuser = pstrdup(client_value(client, 2));
	if (!insists && client_value(client, 1)[0] != 't')
		return true;
	if (!client_ask(client, psprintf("SELECT version, settings, hba, may_undo, extract(epoch FROM clock_timestamp() - changed_at) * 1000"
									 " FROM %s.pg_leader_fetch_config()", fetched->schema)))
		return false;
	fetched->config.version = strtoll(client_value(client, 0), NULL, 10);
	fetched->config.settings = pstrdup(client_value(client, 1));
	fetched->config.hba = PQgetisnull(client->result, 0, 2) ? NULL : pstrdup(client_value(client, 2));
	fetched->is_new = client_value(client, 3)[0] == 't' &&
		TimestampDifferenceExceeds(PgStartTime, GetCurrentTimestamp(), (int) strtol(client_value(client, 4), NULL, 10));
	return true;
}

const char *
config_sync_find_obstacle(void)
{
	Client	   *client = palloc0(sizeof(Client));
	Fetched		fetched;

	PG_TRY();
	{
		if (log_in_to_fetch(client, members_address(config_node_id)->host, PostPortNumber))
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

/* As "psql" on this host would, with the server's defaults for its session. */
static Client
begin_as_administrator(const char *role)
{
	List	   *sockets = NIL;
	bool		has_socket = SplitDirectoriesString(pstrdup(GetConfigOption("unix_socket_directories", false, false)), ',', &sockets) &&
	sockets != NIL;
	const ConninfoItem items[] = {
		{"host", has_socket ? linitial(sockets) : "localhost"}, {"port", psprintf("%d", PostPortNumber)},
		{"dbname", "postgres"}, {"user", role}, {NULL}
	};

	return begin_client(conninfo_change("", items, NULL));
}

static Admission
try_login(const SyncTask *task, const Fetched *fetched, Login login, const char **error)
{
	Client		client = login < LOGIN_AS_OWNER ? begin_as_node(task->own_host, PostPortNumber, login == LOGIN_FOR_REPLICATION) :
	begin_as_administrator(login == LOGIN_AS_SUPERUSER ? fetched->superuser : NULL);
	Admission	admission = ADMISSION_NONE;

	if (client_log_in(&client) && client_ask(&client, login == LOGIN_FOR_REPLICATION ? "IDENTIFY_SYSTEM" : "SELECT"))
		admission = ADMISSION_FULL;
	else if (PQconnectionNeedsPassword(client.connection))
		admission = ADMISSION_BY_PASSWORD;
	*error = client_close(&client);
	return admission;
}

/* NULL if each login gets as far as before. */
static const char *
find_lockout(const SyncTask *task, const Fetched *fetched, const Admission *before)
{
	const char *error = NULL;

	for (Login login = 0; login < LOGINS; login++)
	{
		for (int attempt = 1; before[login] != ADMISSION_NONE && try_login(task, fetched, login, &error) < before[login]; attempt++)
		{
			const char *cause = strstr(error, "failed: ");

			if (attempt == LOGIN_ATTEMPTS)
				return psprintf("%s could no longer log in: %s", login_names[login], cause != NULL ? cause + strlen("failed: ") : error);
			pg_usleep(LOGIN_PAUSE_US);
		}
	}
	return NULL;
}

/* The postmaster accepts no further connection before it has read the files. */
static void
reload(void)
{
	(void) kill(PostmasterPid, SIGHUP);
	pg_usleep(LOGIN_PAUSE_US);
}

static void
take_back(void)
{
	config_files_take_back();
	reload();
	config_files_keep();
}

/* Returns why the files are refused, or NULL.  An error means that nothing could be found out. */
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
	{
		config_files_keep();
		return NULL;
	}

	/* A server that is full, or is stopping, refuses logins with any files. */
	take_back();
	if (find_lockout(task, fetched, before) != NULL)
		ereport(ERROR, (errmsg_internal("%s", problem)));
	config_files_refuse(files, problem);
	return problem;
}

static bool
is_installed(const ConfigFiles *wanted)
{
	ConfigFiles present = config_files_read();

	return strcmp(present.settings, wanted->settings) == 0 && strcmp(present.hba, wanted->hba) == 0 &&
		(config_files_parse(present.settings) == NIL || configuration_includes_shared());
}

static void
synchronize(const SyncTask *task, Client *primary, SyncReport *report)
{
	int64		own_version = config_files_version(config_files_read().settings);
	Fetched		fetched;
	ConfigFiles wanted;
	const char *refusal;

	if (!log_in_to_fetch(primary, task->primary_host, task->primary_port) || !fetch(primary, false, &fetched))
		ereport(ERROR, (errmsg_internal("%s", primary->error)));
	report->is_shared = fetched.config.version != 0;
	if (!report->is_shared)
	{
		config_rules_remember(NULL);
		report->version = 0;
		return;
	}

	wanted = config_files_compose(&fetched.config);
	if (!is_installed(&wanted) &&
		((refusal = config_files_refusal(&wanted)) != NULL ||
		 (refusal = config_check_files(&wanted, true)) != NULL ||
		 (refusal = install(task, &fetched, &wanted)) != NULL))
	{
		report->is_refused = true;
		rejoin_checks_copy_text(report->problem, refusal, sizeof(report->problem));

		/*
		 * If it lacks earlier versions too, the cause may lie in one of
		 * those.
		 */
		primary->deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS;
		if (fetched.is_new && own_version == fetched.config.version - 1 &&
			!client_ask(primary, psprintf("SELECT %s.pg_leader_undo_config(" INT64_FORMAT "::bigint, %s::text)", fetched.schema, fetched.config.version,
										  quote_literal_cstr(psprintf("node %d has refused it: %s", config_node_id, report->problem)))))
			ereport(ERROR, (errmsg("could not undo a change: %s", primary->error)));
	}
	else
		config_rules_remember(&wanted);
	report->version = fetched.config.version;
}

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

	PG_TRY();
	{
		report.is_shared = access(SHARED_CONFIG_FILE, F_OK) == 0;
		if (config_files_are_on_probation())
			take_back();
		if (config_rules_repair())
			reload();
		if (task->accepts_sessions)
			config_files_confirm_start();
		if (task->accepts_sessions && task->primary_host != NULL)
			synchronize(task, &primary, &report);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		rejoin_checks_copy_text(report.problem, CopyErrorData()->message, sizeof(report.problem));
	}
	PG_END_TRY();
	(void) client_close(&primary);
	(void) child_process_send(socket, &report, sizeof(report));
}

/* ----------
 * The failover worker
 * ----------
 */

static void
post(FindingCode code, const char *text, const char *detail)
{
	PostedNote	note = {code, text, detail};
	StoredNote	former = failover_note_read(NOTE_SHARED_CONFIG);

	if (strncmp(former.sentence, text, strlen(text)) != 0)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d does not have the shared configuration", config_node_id),
				 errdetail_internal("%s: %s", text, detail)));
	failover_note_post(NOTE_SHARED_CONFIG, note);
}

static void
take_report(const Turn *turn)
{
	SyncReport	report = {.version = -1,.problem = "the process that tried it has failed"};

	if (job_receive(&job, &report, sizeof(report)) == JOB_IS_SILENT)
		return;
	job_stop(&job);
	report.is_shared |= report.version < 0 && turn->life.has_shared_config;
	repeat_at_ns = report.is_shared ? turn->now_ns + INTERVAL_NS : PG_UINT64_MAX;
	if (report.version < 0 && report.problem[0] != '\0')
	{
		/* A cluster that was set up by hand may never admit this login. */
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
		post(FINDING_CONFIG_REFUSED, psprintf("It refuses version " INT64_FORMAT " of the shared configuration", report.version), report.problem);
	else
		failover_note_set(NOTE_SHARED_CONFIG, "");
	if (!report.is_refused && report.version > 0 && report.version != turn->life.config_version)
		ereport(LOG,
				(errmsg("node %d has version %lld of the shared configuration", config_node_id, (long long) report.version)));
	LIFECYCLE_SET(config_version, report.version);
}

/* A leader that is not promoted yet may not have replayed the last change. */
static SyncTask
make_task(const Turn *turn)
{
	SyncTask	task = {.accepts_sessions = !RecoveryInProgress() || HotStandbyActive()};

	if (members_role(config_node_id) == RAFT_NODE_NONE)
		return task;
	task.own_host = members_address(config_node_id)->host;
	if (turn->life.state == SERVER_PRIMARY)
	{
		task.primary_host = task.own_host;
		task.primary_port = PostPortNumber;
	}
	else if ((turn->life.state == SERVER_STREAMING || turn->life.state == SERVER_CATCHING_UP) && turn->leader_id != RAFT_NO_NODE &&
			 turn->published.peers[turn->leader_id].data_state == RAFT_DATA_PRIMARY)
	{
		task.primary_host = members_address(turn->leader_id)->host;
		task.primary_port = turn->published.peers[turn->leader_id].advertised_port;
	}
	return task;
}

static bool
has_news(const Turn *turn, const SyncTask *task)
{
	static uint64 known[5];
	const uint64 present[lengthof(known)] = {
		PgReloadTime, turn->published.raft.leader_term, task->accepts_sessions, task->primary_port,
		turn->leader_id == RAFT_NO_NODE ? 0 :
		peer_status_read(&shared_state->failover.status_table, turn->leader_id).conditions & CONDITION_RELOADS
	};
	bool		differs = memcmp(known, present, sizeof(known)) != 0;

	memcpy(known, present, sizeof(known));
	return differs;
}

long
config_sync_watch(const Turn *turn)
{
	SyncTask	task = make_task(turn);
	ChildPlan	plan = {.title = "configuration",.end = CHILD_ENDS_AT_ONCE,.run = run_sync,.argument = &task};

	if (job.is_running)
		take_report(turn);
	is_due |= has_news(turn, &task) || turn->now_ns >= repeat_at_ns;
	if (job_is_idle(&job) && is_due && clock_elapsed_ns(turn->life.since_ns, turn->now_ns) >= SETTLED_NS && job_start(&job, &plan))
	{
		is_due = false;
		repeat_at_ns = PG_UINT64_MAX;
	}
	return is_due || !job_is_idle(&job) ? TURN_WATCH_MS : TURN_IDLE_MS;
}
