/*-------------------------------------------------------------------------
 *
 * test_init.c
 *		Unit tests of when "pg_leaderctl init" makes a new cluster, with and without --force.
 *
 * If this broke, there could be two primaries, or a new cluster would lack commits that a running node has.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/server/access.h"
#include "bin/server/node_secrets.h"
#include "bin/setup/force.h"
#include "cluster_fixture.h"
#include "common/refusal.h"

#define UNREACHED(host)	"refused: *server " host ":5432 runs, but this node cannot reach it"

/* The server is node 1.  It hears node 2, but not node 0. */
#define BESIDE_OTHERS \
	"%port = 5432", "?node_id, timeline, lsn FROM => node_id=1,timeline=3,lsn=0/1", \
	"?host, reachable FROM => node_id=0,host=h0,reachable=f|node_id=2,host=h2,reachable=t", \
	"?WHERE reachable AND NOT is_self UNION ALL => node_id=2,host=h2|node_id=1,host=", \
	"?h0: *node_id >= 0 => node_id=0", "?h2: *node_id >= 0 => node_id=2"

static const char *const node[] = {A_NODE, RUNNING, BESIDE_OTHERS, NULL};

PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user,
				const char *password, const char *tls, char **error)
{
	*error = pg_strdup("The login has failed.");
	return strcmp(fact(host, ""), "running") == 0 ? (PGconn *) pg_strdup(host) : NULL;
}

const char *
ctl_sql_error_field(int field)
{
	return fact(field == PG_DIAG_SQLSTATE ? "sqlstate" : "constraint", "");
}

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	CtlJoinFile *file = ctl_join_file_read(NULL);

	file->tls = "";
	if (holds("listed"))
		simple_string_list_append(&file->servers, fact("listed", NULL));
	if (holds("no secret"))
		file->secret = NULL;
	if (holds("no password"))
		file->password = NULL;
	return file;
}

static CtlSetup *
begin(Ctl *ctl)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->file = ctl_node_secrets_read(setup->local);
	setup->node_id = 1;
	setup->host = fact("own host", "h1");
	setup->pg_port = 5432;
	return setup;
}

static CtlExit
check(Ctl *ctl)
{
	ctl_force_fail_if(ctl_force_check(begin(ctl), TO_OWN));
	return CTL_YES;
}

static void
test_force_needs_all_running_servers_in_reach(void **state)
{
	static const Case cases[] = {
		{"done: *node 0 at h0 is silent*node 2 at h2 runs*join again"},
		{"done: *node 2 at h2 runs*will follow", {"?code = 'nodes_restored' => row="}},
		{"refused: *the server refuses", {"?pg_leader_init(NULL => error"}},
		{"refused: *has a leader*needs no force", {"?pg_leader_init(NULL => error", "constraint=" REFUSAL_HAS_LEADER}},
		{"refused: *older version", {"?pg_leader_init(NULL => error", "sqlstate=22023"}},
		{"refused: *has a leader", {"&peers=host, reachable FROM", "at peers: ?SELECT is_leader => is_leader=t"}},
		{UNREACHED("h0"), {"h0=running"}},
		{UNREACHED("h0"), {"h0=running", "--yes"}},
		{UNREACHED("h0"), {"h0=starting"}},
		{UNREACHED("h0"), {"h0=refusing"}},
		{"done: ", {"h0=running", "?h0: *node_id >= 0 =>"}},
		{"done: ", {"listed=h2:5432", "h2=running"}},
		{"done: ", {"listed=h2:5432", "h2=starting"}},
		{"done: ", {"listed=h2:5432", "h2=refusing"}},
		{"done: *<silent: h0:5432 h3:5432>", {"listed=h3:5432", "h0=silent", "h3=silent", "trace pings", "~>*<silent"}},
		{"done: ", {"listed=h3:5432"}},
		{UNREACHED("h3"), {"listed=h3:5432", "h3=running", "?h3: *node_id >= 0 => node_id=3"}},

		/* A short --timeout never makes a server count as silent. */
		{"refused: *waited 3.0 s for an answer from h0:5432*only after 5 s", {"h0=silent", "--timeout=3"}},
		{"refused: *waited 4.0 s for an answer from h0:5432, h3", {"listed=h3:1", "any server=silent", "--timeout=4"}},
		{"done: *<at 0.0 s>", {"trace time", "--timeout=3"}},
		{"done: *<at 5.0 s>", {"h0=silent", "trace time", "--timeout=5"}},
		{"done: *<at 5.0 s>", {"h0=silent", "trace time", "--timeout=60"}},
		{"done: *<at 5.0 s>", {"h0=silent", "trace time", "--timeout=0"}},

		/* The join file names this server too, possibly by another address. */
		{"done: ", {"listed=h1:5432", "h1=starting"}},
		{"done: ", {"listed=h3:5432", "h3=running", "?h3: *node_id >= 0 => node_id=1"}},
		{"done: ", {"listed=h1:5432", "h1=refusing", "own host=h3"}},
		{"refused: *server h1:6432 runs", {"listed=h1:6432", "h1=refusing"}},

		/* This server has started, so one that is starting is another. */
		{UNREACHED("h1"), {"listed=h1:5432", "h1=starting", "own host=h3"}}
	};

	RUN_CASES(check, node, NULL, cases);
}

/* ----------
 * Nodes that were restored
 * ----------
 */

#define RESTORED(newest, rest) \
	"?AS needs_force => needs_force=t,has_leader=f,is_forcing=f,is_unadmitted=f,cluster_id=7,newest=" newest "," rest
#define SETTLED(has_leader, is_forcing, is_unadmitted, cluster) \
	"?AS needs_force => needs_force=f,newest=,has_leader=" has_leader ",is_forcing=" is_forcing \
	",is_unadmitted=" is_unadmitted ",cluster_id=" cluster "," ALL_HEARD
#define ALL_HEARD		"is_young=f,silent=,hears_others=t"
#define NEW_CLUSTER		SETTLED("t", "f", "f", "8")
#define PROGRESS(leader, pending) \
	"?AS pending => leader_id=" leader ",leader_host=h2,leader_port=5432,note=,pending=" pending
#define MARKER			"node/restoring"
#define REFUSES			"?own: *init(NULL => error"
#define NO_FORCE		"~<force"
#define ONLY_THIS_NODE	"done: only this node"

static CtlExit
force_restored(Ctl *ctl)
{
	if (!ctl_force_restored(begin(ctl)))
		puts("only this node");
	return CTL_YES;
}

static const char *const restored[] = {
	"--yes", "h2=running", RESTORED("2", ALL_HEARD), PROGRESS("2", ""), "?h2: *AS is_primary FROM => is_primary=t",
	"?host, port FROM => host=h1,port=5433", "?get_servers() WHERE*<2> => host=h2,port=5432,cluster_id=7",
	"?SELECT address*<1> => address=h1:5433", "?SELECT address*<2> => address=h2:5433",
	"?h2: *cluster_id = $2*p.reachable AND code = 'nodes_restored' <2> <7> <1> => may_force=t",
	"&force here=own: *init($1*<h1:5433>", "&force there=h2: *init($1*<h2:5433>", "&force=init($1", NULL
};

static void
test_node_with_the_newest_data_is_forced(void **state)
{
	static const Case cases[] = {
		{"done: *<force there>*node 2 is the primary", {"!" MARKER}},
		{"done: *<force here>", {RESTORED("1", ALL_HEARD)}},
		{"refused: *not confirmed", {"no --yes"}},
		{"done: *nothing was changed", {"no --yes", "--dry-run", NO_FORCE, "!" MARKER}},
		{"refused: *could not connect to node 2", {"h2=down"}},
		{"refused: *cannot force node 2*does not hear", {"?AS may_force =>"}},
		{"refused: *cannot force node 2*from here", {"?AS may_force => may_force=f"}},
		{"refused: *the server refuses", {"?h2: *init(NULL => error"}},
		{UNREACHED("h0"), {"h0=running"}},
		{"failed: *could not create the cluster", {"?init($1 => error", "=" MARKER}},

		/* The nodes have not compared their data yet. */
		{
			"done: waiting for node 0 to start*<force there>",
			{RESTORED("1", "is_young=t,silent=node 0,hears_others=t"), "at pause: " RESTORED("2", ALL_HEARD)}
		},
		{"done: *<force there>", {RESTORED("2", "is_young=f,silent=node 0,hears_others=t"), "~waiting"}},
		{"done: waiting for all*<force there>", {RESTORED("", ALL_HEARD), "at pause: " RESTORED("2", ALL_HEARD)}},
		{"refused: *the server refuses", {RESTORED("", ALL_HEARD), REFUSES}},
		{
			"done: *<force there>",
			{SETTLED("f", "f", "f", "7"), "&listen=own: *init(NULL", "at listen: " RESTORED("2", ALL_HEARD)}
		},

		/* A command on another host is faster. */
		{"done: *node 2 is the primary", {"?h2: *init(NULL => error", "at pause: " NEW_CLUSTER, NO_FORCE}},
		{"done: *node 2 is the primary", {"?init($1 => error", "at force: " NEW_CLUSTER}},

		/* Each wait ends at --timeout. */
		{"done: *waited 3.0 s for another node to finish its force", {"--timeout=3", SETTLED("f", "t", "t", "7")}},
		{"refused: *waited 3.0 s for all nodes to replay their WAL", {"--timeout=3", RESTORED("", ALL_HEARD), REFUSES}},
		{"refused: *waited 3.0 s for node 2 to hear from this node", {"--timeout=3", "?AS may_force =>"}},
		{"failed: *waited 3.0 s for the new cluster to accept writes", {"--timeout=3", "?AS is_primary FROM =>"}},
		{"done: *waited 3.0 s for the other nodes to follow", {"--timeout=3", PROGRESS("2", "node 0")}},

		/* The command succeeds only with a primary. */
		{"failed: *accepts no writes yet", {"?AS is_primary FROM => is_primary=f", "=" MARKER}},
		{"failed: *accepts no writes yet", {PROGRESS("", "")}},
		{"done: *not all nodes have their roles", {PROGRESS("2", "node 0")}}
	};

	RUN_CASES(force_restored, node, restored, cases);
}

static void
test_force_of_restored_nodes_has_to_apply(void **state)
{
	static const Case cases[] = {
		{ONLY_THIS_NODE, {"no password"}},
		{ONLY_THIS_NODE, {"%pg_leader.failover = off"}},
		{"done: *<force there>", {"%pg_leader.failover = off", "%pg_leader.witness = on"}},
		{ONLY_THIS_NODE, {"?own: SELECT FROM pg_leader_findings => error"}},
		{ONLY_THIS_NODE, {RESTORED("1", "is_young=f,silent=node 0,hears_others=f")}},
		{ONLY_THIS_NODE, {SETTLED("t", "f", "f", "7")}},
		{ONLY_THIS_NODE, {SETTLED("f", "f", "f", "7"), "+" MARKER}},
		{"done: node 2 is the primary", {SETTLED("t", "f", "f", "7"), "+" MARKER, "!" MARKER}},
		{ONLY_THIS_NODE, {SETTLED("t", "f", "f", "7"), "+" MARKER, "--dry-run", "=" MARKER}},
		{"done: node 2 is the primary", {SETTLED("t", "f", "t", "7")}},
		{"done: waiting for another*only this node", {SETTLED("f", "t", "t", "7"), NO_FORCE}},
		{"done: waiting for another*is the primary", {SETTLED("f", "t", "t", "7"), "at pause: " NEW_CLUSTER, NO_FORCE}},

		/* Another node would become the primary without these changes. */
		{ONLY_THIS_NODE, {"--set=archive_command=own"}},
		{ONLY_THIS_NODE, {"--set=archive_command=own", "%archive_command = 'theirs'"}},
		{"done: *<force there>", {"--set=archive_command=own", "%archive_command = 'own'"}},
		{ONLY_THIS_NODE, {"--address=h3"}},
		{ONLY_THIS_NODE, {"--address=h1:6433"}},
		{ONLY_THIS_NODE, {"--udp-port=6433"}},
		{ONLY_THIS_NODE, {"--pg-port=6432"}},
		{ONLY_THIS_NODE, {"--name=other"}},
		{ONLY_THIS_NODE, {"--tls=sslmode=require"}},
		{"done: *<force there>", {"--address=H1", "--udp-port=5433", "--pg-port=5432"}},
		{ONLY_THIS_NODE, {"--allow=10.0.0.0/8"}},
		{ONLY_THIS_NODE, {"--http-address=8008"}},
		{ONLY_THIS_NODE, {"--auto-restart=on"}},
		{ONLY_THIS_NODE, {"--stop-in-turn=60"}},
		{ONLY_THIS_NODE, {SETTLED("f", "t", "f", "7"), "~waiting for another"}},
		{"refused: *could not ask the local server", {"?AS needs_force => error"}}
	};

	RUN_CASES(force_restored, node, restored, cases);
}

/* ----------
 * The whole command
 * ----------
 */

#define SELF(address, is_lost, is_alone) \
	"?AS is_lost => address=" address ",is_primary=f,leader_host=,leader_port=,is_lost=" is_lost ",is_alone=" is_alone
#define NO_LEADER		",leader_host=,leader_port="
#define ROLE(nodes, is_lacking) "?AS lacks_role => membership_version=1,node_count=" nodes ",lacks_role=" is_lacking
#define CONFIGURED		"%shared_preload_libraries = 'pg_leader'", "%pg_leader.node_id = 0"
#define FIRST_NODE		"done: *as the first node"

char *
ctl_address_of_host(void)
{
	return pg_strdup("h1");
}

void
ctl_start_options_check_config_file(const CtlLocal *local, const char *path)
{
}

static void
test_server_has_to_be_new_to_clusters(void **state)
{
	static const char *const plain[] = {
		A_STANDBY, "-data/standby.signal", "--dry-run",
		"?FROM pg_database WHERE datallowconn => datname=a|datname=b", NULL
	};
	static const Case cases[] = {
		{FIRST_NODE},
		{"refused: *neither empty nor", {"-data/PG_VERSION"}},
		{"refused: *restored for an archive recovery", {"+data/recovery.signal"}},
		{"refused: *unfinished clone", {"+data/pg_leader.copy/complete/", "+data/standby.signal"}},
		{"refused: *is a standby", {"+data/standby.signal"}},
		{FIRST_NODE, {"+data/standby.signal", "--force"}},
		{"refused: *this data has been part", {"+data/" TIMELINE_FILE}},
		{FIRST_NODE, {"+data/" TIMELINE_FILE, "--force"}},
		{"refused: *not confirmed", {"+data/" TIMELINE_FILE, "--force", "no --dry-run", "no --yes"}},
		{"refused: *this host has been part", {"+node/state/members.0"}},
		{"refused: *this host has been part", {"+node/state/members.1"}},
		{"refused: *this host has been part", {"+node/" NODE_JOIN_FILE}},
		{FIRST_NODE, {"+node/" NODE_JOIN_FILE, "+node/" CREATING_FILE}},
		{"refused: *this host has been part*holds no database", {"+node/state/members.0", "-data", "--force"}},
		{FIRST_NODE, {"+node/state/members.0", "--force", "listed=h0:5432"}},
		{UNREACHED("h0"), {"+node/state/members.0", "--force", "listed=h0:5432", "h0=refusing"}},
		{"refused: *this host has been part", {"+node/state/members.0", "+node/" CREATING_FILE}},
		{"refused: *this host has been part*holds no database", {"+node/" NODE_JOIN_FILE, "-data"}},
		{"refused: *Patroni still manages", {RUNNING, "?'^Patroni => row=", "--force"}},
		{"refused: *Patroni still manages", {RUNNING, "?'^Patroni => row="}},

		/* A cluster still sends to the host, or something else does. */
		{"refused: *a running cluster has a member at*join", {"datagrams=288PGLD\2"}},
		{"refused: *a running cluster", {"datagrams=224PGLD\1"}},
		{"refused: *a running cluster", {"datagrams=0,17pg_leaderctl join,288PGLD\2", "no --dry-run"}},
		{"refused: *a running cluster", {"datagrams=288PGLD\2", "--force"}},
		{"refused: *a running cluster", {"datagrams=288PGLD\2", "--force", "no --dry-run", "no --yes"}},
		{FIRST_NODE, {"datagrams=288PGLD\2", "--force", "+data/" TIMELINE_FILE}},
		{"refused: *a running cluster", {"datagrams=0", "at pause: at pause: at pause: a node sends"}},
		{FIRST_NODE, {"datagrams=0", "at pause: at pause: at pause: at pause: a node sends"}},
		{FIRST_NODE, {"datagrams=288PGLD\2", "+node/" CREATING_FILE, CONFIGURED}},
		{FIRST_NODE, {"datagrams=288noise,224noise,287PGLD\2,289PGLD\2,288PGLD\1,224PGLD\2"}},

		/* The first start as a node empties unlogged tables. */
		{"refused: *unlogged relations", {"+data/base/5/16400_init"}},
		{"refused: *unlogged relations", {"+space/PG_15_1/5/16400_init", "@data/pg_tblspc/9=space"}},
		{"refused: *unlogged relations", {"+data/base/5/16400_init", "--force"}},
		{"refused: *unlogged relations", {"+data/base/1/1", "+data/base/1/2_init", "+data/base/5/1"}},
		{FIRST_NODE, {"+data/base/5/16400_fsm", "+data/base/5/pg_internal.init"}},
		{FIRST_NODE, {"+data/base/5/16400_init", "--discard-unlogged"}},
		{FIRST_NODE, {RUNNING}},
		{"refused: *\"b\" has unlogged relations", {RUNNING, "?own b: *relpersistence = 'u' => name=t"}},
		{FIRST_NODE, {RUNNING, "?own b: *relpersistence = 'u' => name=t", "--discard-unlogged"}},
		{"refused: *\"a\" has unlogged", {RUNNING, "?own a: *'u' AND relkind IN ('r', 'S') => name=t", "--force"}},
		{"refused: *could not check database", {RUNNING, "login fails"}},
		{"refused: *this host has been part", {"+state/members.0", "%pg_leader.state_directory = '$HOST/state'"}},
		{FIRST_NODE, {"+state/", "%pg_leader.state_directory = '$HOST/state'"}},
		{FIRST_NODE, {"+state/members.0", "%pg_leader.state_directory = state", "working directory=."}},
		{FIRST_NODE, {"+data/pg_leader.copy/complete/"}},
		{FIRST_NODE, {"+data/pg_leader.copy/complete/", "+node/" CREATING_FILE, CONFIGURED}},
		{"refused: *unfinished clone", {"+data/pg_leader.copy/complete/", CONFIGURED}}
	};

	RUN_CASES(ctl_commands_init, plain, NULL, cases);
}

const char **
ctl_access_role_statements(PGconn *connection, const char *password)
{
	static const char *none[] = {NULL};

	event(password ? "password" : "role");
	return none;
}

bool
ctl_access_is_role_complete(PGconn *connection, const char *password)
{
	return true;
}

static void
test_first_node_begins_without_an_old_vote(void **state)
{
	static const char *const plain[] = {
		A_STANDBY, "-data/standby.signal", RUNNING, "&creation=init($1", "&drop=pg_drop_replication_slot", NULL
	};
	static const Case cases[] = {
		{"done: *<stop*<start*<creation", {"!node/" CREATING_FILE}},
		{"done: *to node/" CREATING_FILE ">*<start*<creation*<remove node/" CREATING_FILE ">", {"trace"}},
		{"done: ", {"state=7 1 222", "--force", "--yes", "!node/state/state", "!node/state/forgotten"}},
		{"refused: *could not start", {"state=7 1 222", "--force", "--yes", "start fails"}},
		{"refused: *would not start", {"trial fails", "~<stop"}},
		{"done: *<plain>", {"&plain=pg_leader_init($1*<f>"}},
		{"done: *DROP*<stop", {"?extname = 'pg_leader' => row=", "~DROP EXTENSION"}},
		{"refused: *could not start", {"?extname = 'pg_leader' => row=", "start fails", "~DROP EXTENSION"}},
		{"refused: *could not start*DROP EXTENSION", {"start fails", "=data/postmaster.pid"}},
		{"done: ", {"?extname = 'pg_leader' => row=", "--force", "--yes", "~DROP"}},
		{"done: ", {"?AS is_standby => is_standby=t", "&extension=CREATE EXTENSION", "~<extension"}},
		{"done: <trial>*<start*as a plain server*<stop*<start*<creation", {STOPPED}},
		{"refused: *unlogged relations", {STOPPED, "?datallowconn => datname=a", "?relpersistence => name=t"}},
		{"done: ", {"?SELECT FROM pg_leader_nodes => row=", "~<creation"}},
		{"refused: *could not create the cluster", {"?init($1 => error", "at start: +data/standby.signal"}},
		{"done: *<creation*<drop", {"+data/patroni.dynamic.json", "?NOT active AND NOT temporary => slot_name=pg1"}},
		{
			"refused: *could not start",
			{"+data/patroni.dynamic.json", "?NOT active AND NOT temporary => slot_name=pg1", "start fails", "~<drop"}
		},
		{"done: *<creation", {"?init($1 => error", "at creation: own is lost"}}
	};

	RUN_CASES(ctl_commands_init, plain, NULL, cases);
}

static void
test_node_is_forced_only_after_the_checks(void **state)
{
	static const char *const set_up[] = {
		"?AS is_there => is_there=t", SELF("h1:5433", "f", "f"), "&force=init($1*<t>", "&creation=init($1", NULL
	};
	static const Case cases[] = {
		{"done: ", {"~<creation", "=node/state/state"}},
		{"done: *<role>", {"?AS is_primary FROM => is_primary=t", ROLE("3", "f")}},
		{"done: *<password>", {"?AS is_primary FROM => is_primary=t", ROLE("3", "t")}},
		{"done: *<password>", {"?AS is_primary FROM => is_primary=t", ROLE("1", "f")}},
		{"refused: *major upgrade*upgrade --undo", {UPGRADING, "-data/global", STOPPED}},
		{"refused: *major upgrade*upgrade --undo", {UPGRADING, "-data/global", STOPPED, "--force"}},
		{"refused: *major upgrade*upgrade --undo", {UPGRADING, "-data/global", STOPPED, "-data/PG_VERSION"}},
		{"done: ", {UPGRADING}},
		{"refused: *is a witness", {"%pg_leader.failover = off"}},
		{"refused: *lacks version", {"?AS is_there => is_there=f"}},
		{"refused: *has lost its state", {SELF("", "f", "f")}},
		{"refused: *has lost its state", {SELF("h1:5433", "t", "f")}},
		{"refused: *is set up with address", {"--udp-port=6433"}},
		{"refused: *has no join file", {"no password"}},
		{"done: *<force", {"--force", "--yes", "=node/state/state"}},
		{"refused: *not confirmed", {"--force", "no --yes"}},
		{UNREACHED("h0"), {"--force", "--yes", "h0=running"}},
		{"done: ", {"--force", SELF("h1:5433", "f", "t"), "~<creation"}},
		{"refused: *runs pg_leader in another way", {"no secret"}},
		{"done: *<force", {SELF("h1:5433", "t", "f"), "--force", "--yes"}},
		{"done: ", {"no password", SELF("h1:5433", "f", "t")}},
		{"done: ", {"no password", "?AS is_lost => address=h1:5433,is_primary=t,is_lost=f,is_alone=f" NO_LEADER}}
	};

	RUN_CASES(ctl_commands_init, node, set_up, cases);
}

LoginFailure
ctl_sql_login_failure(void)
{
	return LOGIN_FAILURE_NOT_LISTENING;
}

void
ctl_http_move_to_host(CtlSetup *setup)
{
}

static void
test_backup_does_not_harm_its_cluster(void **state)
{
	static const char *const backup[] = {
		A_NODE, "--force", "+data/recovery.signal", "+data/pg_logical/", "&creation=init($1", NULL
	};
	static const char *const copy[] = {
		A_STANDBY, "--force", "--dry-run", "+data/" SERVER_LIST_FILE "=h0 5433 5432\n", "%archive_mode = on",
		"%archive_command = 'theirs'", NULL
	};
	static const Case cases[] = {
		{"done: *<start*recovery has ended*<hold*<start*<creation", {"!data/" RECOVERY_FILE, "!node/" CREATING_FILE}},
		{"done: *nothing was changed", {"--dry-run", "~<start", "!data/" RECOVERY_FILE}},
		{"refused: *former cluster is still running", {"any server=running"}},
		{"refused: *would not start", {"trial fails", "~<start"}},
		{"refused: *restored for an archive recovery", {"no --force"}},
		{"refused: *server of a container", {"in a container"}},
		{"done: ", {"-data/recovery.signal", "-data/" TIMELINE_FILE, "+data/" RECOVERY_FILE "=4", "~recovering"}},
		{"done: ", {"!node/state/state"}},
		{"done: ", {"+node/state/database=1 42", "Database system identifier=42", "=node/state/state"}}
	};
	static const Case of_copy[] = {
		{FIRST_NODE},
		{"refused: *write into its archive", {"any server=running"}}
	};

	RUN_CASES(ctl_commands_init, backup, NULL, cases);
	RUN_CASES(ctl_commands_init, copy, NULL, of_copy);
}

/* Plays initdb and pg_resetwal. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	*output = pg_strdup("");
	printf("<%s", arguments[0]);
	for (const char *const *argument = arguments + 1; *argument; argument++)
	{
		printf(" %s", is_absolute_path(*argument) ? within_host(*argument) : *argument);
		if (strcmp(*argument, "-D") == 0)
		{
			take_step(psprintf("+%s/PG_VERSION", argument[1]));
			take_step(psprintf("+%s/pg_wal/", argument[1]));
		}
	}
	puts(">");
	return !holds(psprintf("%s fails", arguments[0]));
}

bool
ctl_program_feed(const char *const *arguments, const char *input, char **output)
{
	return ctl_program_run(arguments, 0, output);
}

bool
ctl_user_is_in_container(void)
{
	return holds("container");
}

const char *
ctl_user_chosen_role(void)
{
	return "own";
}

const char *
ctl_trial_database(const CtlLocal *local)
{
	return on_host("template");
}

#define INITDB	"<initdb --data-checksums --auth-local=peer --auth-host=scram-sha-256 -D data/pg_leader.copy/unfinished"

/* The database gets its place only when it is whole. */
static void
test_new_database(void **state)
{
	static const char *const empty[] = {
		"+data/", "+template/postgresql.conf", "+template/pg_hba.conf", "+template/pg_ident.conf",
		"+template/postgresql.auto.conf", "+template/" CTL_CONTROL_FILE, NULL
	};
	static const Case cases[] = {
		{"done: *" INITDB ">*<pg_resetwal -o 16384 *<postgres --single *exit_on_error=on*<start", {"=data/PG_VERSION"}},
		{"done: *" INITDB " --auth-local=trust -U own>", {"container"}},
		{"refused: *initdb failed", {"initdb fails"}},
		{"refused: *could not prepare the new database", {"pg_resetwal fails"}},
		{"refused: *could not prepare the new database", {"postgres fails"}}
	};

	RUN_CASES(ctl_commands_init, empty, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_force_needs_all_running_servers_in_reach),
		TEST(test_node_with_the_newest_data_is_forced),
		TEST(test_force_of_restored_nodes_has_to_apply),
		TEST(test_server_has_to_be_new_to_clusters),
		TEST(test_first_node_begins_without_an_old_vote),
		TEST(test_node_is_forced_only_after_the_checks),
		TEST(test_backup_does_not_harm_its_cluster),
		TEST(test_new_database),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
