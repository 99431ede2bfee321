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
	"configure port = 5432", "?node_id, timeline, lsn FROM => node_id=1,timeline=3,lsn=0/1", \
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
		CASE("row 1",
			 "done: *node 0 at h0 is silent*node 2 at h2 runs*join again"),
		CASE("row 2",
			 "done: *node 2 at h2 runs*will follow", "?code = 'nodes_restored' => row="),
		CASE("row 3",
			 "refused: *the server refuses", "?pg_leader_init(NULL => error"),
		CASE("row 4",
			 "refused: *has a leader*needs no force", "?pg_leader_init(NULL => error",
			 "constraint=" REFUSAL_HAS_LEADER),
		CASE("row 5",
			 "refused: *older version", "?pg_leader_init(NULL => error", "sqlstate=22023"),
		CASE("row 6",
			 "refused: *has a leader", "&peers=host, reachable FROM", "at peers: ?SELECT is_leader => is_leader=t"),
		CASE("row 7",
			 UNREACHED("h0"), "h0=running"),
		CASE("row 8",
			 UNREACHED("h0"), "h0=running", "--yes"),
		CASE("row 9",
			 UNREACHED("h0"), "h0=starting"),
		CASE("row 10",
			 UNREACHED("h0"), "h0=refusing"),
		CASE("row 11",
			 "done: ", "h0=running", "?h0: *node_id >= 0 =>"),
		CASE("row 12",
			 "done: ", "listed=h2:5432", "h2=running"),
		CASE("row 13",
			 "done: ", "listed=h2:5432", "h2=starting"),
		CASE("row 14",
			 "done: ", "listed=h2:5432", "h2=refusing"),
		CASE("row 15",
			 "done: *<silent: h0:5432 h3:5432>", "listed=h3:5432", "h0=silent", "h3=silent", "trace pings",
			 "expect no output >*<silent"),
		CASE("row 16",
			 "done: ", "listed=h3:5432"),
		CASE("row 17",
			 UNREACHED("h3"), "listed=h3:5432", "h3=running", "?h3: *node_id >= 0 => node_id=3"),

		/* A short --timeout never makes a server count as silent. */
		CASE("row 18",
			 "refused: *waited 3.0 s for an answer from h0:5432*only after 5 s", "h0=silent", "--timeout=3"),
		CASE("row 19",
			 "refused: *waited 4.0 s for an answer from h0:5432, h3", "listed=h3:1", "any server=silent",
			 "--timeout=4"),
		CASE("row 20",
			 "done: *<at 0.0 s>", "trace time", "--timeout=3"),
		CASE("row 21",
			 "done: *<at 5.0 s>", "h0=silent", "trace time", "--timeout=5"),
		CASE("row 22",
			 "done: *<at 5.0 s>", "h0=silent", "trace time", "--timeout=60"),
		CASE("row 23",
			 "done: *<at 5.0 s>", "h0=silent", "trace time", "--timeout=0"),

		/* The join file names this server too, possibly by another address. */
		CASE("row 24",
			 "done: ", "listed=h1:5432", "h1=starting"),
		CASE("row 25",
			 "done: ", "listed=h3:5432", "h3=running", "?h3: *node_id >= 0 => node_id=1"),
		CASE("row 26",
			 "done: ", "listed=h1:5432", "h1=refusing", "own host=h3"),
		CASE("row 27",
			 "refused: *server h1:6432 runs", "listed=h1:6432", "h1=refusing"),

		/* This server has started, so one that is starting is another. */
		CASE("row 28",
			 UNREACHED("h1"), "listed=h1:5432", "h1=starting", "own host=h3")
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
#define NO_FORCE		"expect no output <force"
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
		CASE("row 29",
			 "done: *<force there>*node 2 is the primary", "expect no file " MARKER),
		CASE("row 30",
			 "done: *<force here>", RESTORED("1", ALL_HEARD)),
		CASE("row 31",
			 "refused: *not confirmed", "no --yes"),
		CASE("row 32",
			 "done: *nothing was changed", "no --yes", "--dry-run", NO_FORCE, "expect no file " MARKER),
		CASE("row 33",
			 "refused: *could not connect to node 2", "h2=down"),
		CASE("row 34",
			 "refused: *cannot force node 2*does not hear", "?AS may_force =>"),
		CASE("row 35",
			 "refused: *cannot force node 2*from here", "?AS may_force => may_force=f"),
		CASE("row 36",
			 "refused: *the server refuses", "?h2: *init(NULL => error"),
		CASE("row 37",
			 UNREACHED("h0"), "h0=running"),
		CASE("row 38",
			 "failed: *could not create the cluster", "?init($1 => error", "expect file " MARKER),

		/* The nodes have not compared their data yet. */
		CASE("row 39",
			 "done: waiting for node 0 to start*<force there>",
			 RESTORED("1", "is_young=t,silent=node 0,hears_others=t"), "at pause: " RESTORED("2", ALL_HEARD)),
		CASE("row 40",
			 "done: *<force there>", RESTORED("2", "is_young=f,silent=node 0,hears_others=t"),
			 "expect no output waiting"),
		CASE("row 41",
			 "done: waiting for all*<force there>", RESTORED("", ALL_HEARD), "at pause: " RESTORED("2", ALL_HEARD)),
		CASE("row 42",
			 "refused: *the server refuses", RESTORED("", ALL_HEARD), REFUSES),
		CASE("row 43",
			 "done: *<force there>", SETTLED("f", "f", "f", "7"), "&listen=own: *init(NULL",
			 "at listen: " RESTORED("2", ALL_HEARD)),

		/* A command on another host is faster. */
		CASE("row 44",
			 "done: *node 2 is the primary", "?h2: *init(NULL => error", "at pause: " NEW_CLUSTER, NO_FORCE),
		CASE("row 45",
			 "done: *node 2 is the primary", "?init($1 => error", "at force: " NEW_CLUSTER),

		/* Each wait ends at --timeout. */
		CASE("row 46",
			 "done: *waited 3.0 s for another node to finish its force", "--timeout=3", SETTLED("f", "t", "t", "7")),
		CASE("row 47",
			 "refused: *waited 3.0 s for all nodes to replay their WAL", "--timeout=3", RESTORED("", ALL_HEARD),
			 REFUSES),
		CASE("row 48",
			 "refused: *waited 3.0 s for node 2 to hear from this node", "--timeout=3", "?AS may_force =>"),
		CASE("row 49",
			 "failed: *waited 3.0 s for the new cluster to accept writes", "--timeout=3", "?AS is_primary FROM =>"),
		CASE("row 50",
			 "done: *waited 3.0 s for the other nodes to follow", "--timeout=3", PROGRESS("2", "node 0")),

		/* The command succeeds only with a primary. */
		CASE("row 51",
			 "failed: *accepts no writes yet", "?AS is_primary FROM => is_primary=f", "expect file " MARKER),
		CASE("row 52",
			 "failed: *accepts no writes yet", PROGRESS("", "")),
		CASE("row 53",
			 "done: *not all nodes have their roles", PROGRESS("2", "node 0"))
	};

	RUN_CASES(force_restored, node, restored, cases);
}

static void
test_force_of_restored_nodes_has_to_apply(void **state)
{
	static const Case cases[] = {
		CASE("row 54",
			 ONLY_THIS_NODE, "no password"),
		CASE("row 55",
			 ONLY_THIS_NODE, "configure pg_leader.failover = off"),
		CASE("row 56",
			 "done: *<force there>", "configure pg_leader.failover = off", "configure pg_leader.witness = on"),
		CASE("row 57",
			 ONLY_THIS_NODE, "?own: SELECT FROM pg_leader_findings => error"),
		CASE("row 58",
			 ONLY_THIS_NODE, RESTORED("1", "is_young=f,silent=node 0,hears_others=f")),
		CASE("row 59",
			 ONLY_THIS_NODE, SETTLED("t", "f", "f", "7")),
		CASE("row 60",
			 ONLY_THIS_NODE, SETTLED("f", "f", "f", "7"), "create " MARKER),
		CASE("row 61",
			 "done: node 2 is the primary", SETTLED("t", "f", "f", "7"), "create " MARKER, "expect no file " MARKER),
		CASE("row 62",
			 ONLY_THIS_NODE, SETTLED("t", "f", "f", "7"), "create " MARKER, "--dry-run", "expect file " MARKER),
		CASE("row 63",
			 "done: node 2 is the primary", SETTLED("t", "f", "t", "7")),
		CASE("row 64",
			 "done: waiting for another*only this node", SETTLED("f", "t", "t", "7"), NO_FORCE),
		CASE("row 65",
			 "done: waiting for another*is the primary", SETTLED("f", "t", "t", "7"), "at pause: " NEW_CLUSTER,
			 NO_FORCE),

		/* Another node would become the primary without these changes. */
		CASE("row 66",
			 ONLY_THIS_NODE, "--set=archive_command=own"),
		CASE("row 67",
			 ONLY_THIS_NODE, "--set=archive_command=own", "configure archive_command = 'theirs'"),
		CASE("row 68",
			 "done: *<force there>", "--set=archive_command=own", "configure archive_command = 'own'"),
		CASE("row 69",
			 ONLY_THIS_NODE, "--address=h3"),
		CASE("row 70",
			 ONLY_THIS_NODE, "--address=h1:6433"),
		CASE("row 71",
			 ONLY_THIS_NODE, "--udp-port=6433"),
		CASE("row 72",
			 ONLY_THIS_NODE, "--pg-port=6432"),
		CASE("row 73",
			 ONLY_THIS_NODE, "--name=other"),
		CASE("row 74",
			 ONLY_THIS_NODE, "--tls=sslmode=require"),
		CASE("row 75",
			 "done: *<force there>", "--address=H1", "--udp-port=5433", "--pg-port=5432"),
		CASE("row 76",
			 ONLY_THIS_NODE, "--allow=10.0.0.0/8"),
		CASE("row 77",
			 ONLY_THIS_NODE, "--http-address=8008"),
		CASE("row 78",
			 ONLY_THIS_NODE, "--auto-restart=on"),
		CASE("row 79",
			 ONLY_THIS_NODE, "--stop-in-turn=60"),
		CASE("row 80",
			 ONLY_THIS_NODE, SETTLED("f", "t", "f", "7"), "expect no output waiting for another"),
		CASE("row 81",
			 "refused: *could not ask the local server", "?AS needs_force => error")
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
#define CONFIGURED		"configure shared_preload_libraries = 'pg_leader'", "configure pg_leader.node_id = 0"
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
		A_STANDBY, "remove data/standby.signal", "--dry-run",
		"?FROM pg_database WHERE datallowconn => datname=a|datname=b", NULL
	};
	static const Case cases[] = {
		CASE("row 82",
			 FIRST_NODE),
		CASE("row 83",
			 "refused: *neither empty nor", "remove data/PG_VERSION"),
		CASE("row 84",
			 "refused: *restored for an archive recovery", "create data/recovery.signal"),
		CASE("row 85",
			 "refused: *unfinished clone", "create data/pg_leader.copy/complete/", "create data/standby.signal"),
		CASE("row 86",
			 "refused: *is a standby", "create data/standby.signal"),
		CASE("row 87",
			 FIRST_NODE, "create data/standby.signal", "--force"),
		CASE("row 88",
			 "refused: *this data has been part", "create data/" TIMELINE_FILE),
		CASE("row 89",
			 FIRST_NODE, "create data/" TIMELINE_FILE, "--force"),
		CASE("row 90",
			 "refused: *not confirmed", "create data/" TIMELINE_FILE, "--force", "no --dry-run", "no --yes"),
		CASE("row 91",
			 "refused: *this host has been part", "create node/state/members.0"),
		CASE("row 92",
			 "refused: *this host has been part", "create node/state/members.1"),
		CASE("row 93",
			 "refused: *this host has been part", "create node/" NODE_JOIN_FILE),
		CASE("row 94",
			 FIRST_NODE, "create node/" NODE_JOIN_FILE, "create node/" CREATING_FILE),
		CASE("row 95",
			 "refused: *this host has been part*holds no database", "create node/state/members.0", "remove data",
			 "--force"),
		CASE("row 96",
			 FIRST_NODE, "create node/state/members.0", "--force", "listed=h0:5432"),
		CASE("row 97",
			 UNREACHED("h0"), "create node/state/members.0", "--force", "listed=h0:5432", "h0=refusing"),
		CASE("row 98",
			 "refused: *this host has been part", "create node/state/members.0", "create node/" CREATING_FILE),
		CASE("row 99",
			 "refused: *this host has been part*holds no database", "create node/" NODE_JOIN_FILE, "remove data"),
		CASE("row 100",
			 "refused: *Patroni still manages", RUNNING, "?'^Patroni => row=", "--force"),
		CASE("row 101",
			 "refused: *Patroni still manages", RUNNING, "?'^Patroni => row="),

		/* A cluster still sends to the host, or something else does. */
		CASE("row 102",
			 "refused: *a running cluster has a member at*join", "datagrams=288PGLD\2"),
		CASE("row 103",
			 "refused: *a running cluster", "datagrams=224PGLD\1"),
		CASE("row 104",
			 "refused: *a running cluster", "datagrams=0,17pg_leaderctl join,288PGLD\2", "no --dry-run"),
		CASE("row 105",
			 "refused: *a running cluster", "datagrams=288PGLD\2", "--force"),
		CASE("row 106",
			 "refused: *a running cluster", "datagrams=288PGLD\2", "--force", "no --dry-run", "no --yes"),
		CASE("row 107",
			 FIRST_NODE, "datagrams=288PGLD\2", "--force", "create data/" TIMELINE_FILE),
		CASE("row 108",
			 "refused: *a running cluster", "datagrams=0", "at pause: at pause: at pause: a node sends"),
		CASE("row 109",
			 FIRST_NODE, "datagrams=0", "at pause: at pause: at pause: at pause: a node sends"),
		CASE("row 110",
			 FIRST_NODE, "datagrams=288PGLD\2", "create node/" CREATING_FILE, CONFIGURED),
		CASE("row 111",
			 FIRST_NODE, "datagrams=288noise,224noise,287PGLD\2,289PGLD\2,288PGLD\1,224PGLD\2"),

		/* The first start as a node empties unlogged tables. */
		CASE("row 112",
			 "refused: *unlogged relations", "create data/base/5/16400_init"),
		CASE("row 113",
			 "refused: *unlogged relations", "create space/PG_15_1/5/16400_init", "link data/pg_tblspc/9 to space"),
		CASE("row 114",
			 "refused: *unlogged relations", "create data/base/5/16400_init", "--force"),
		CASE("row 115",
			 "refused: *unlogged relations", "create data/base/1/1", "create data/base/1/2_init",
			 "create data/base/5/1"),
		CASE("row 116",
			 FIRST_NODE, "create data/base/5/16400_fsm", "create data/base/5/pg_internal.init"),
		CASE("row 117",
			 FIRST_NODE, "create data/base/5/16400_init", "--discard-unlogged"),
		CASE("row 118",
			 FIRST_NODE, RUNNING),
		CASE("row 119",
			 "refused: *\"b\" has unlogged relations", RUNNING, "?own b: *relpersistence = 'u' => name=t"),
		CASE("row 120",
			 FIRST_NODE, RUNNING, "?own b: *relpersistence = 'u' => name=t", "--discard-unlogged"),
		CASE("row 121",
			 "refused: *\"a\" has unlogged", RUNNING, "?own a: *'u' AND relkind IN ('r', 'S') => name=t", "--force"),
		CASE("row 122",
			 "refused: *could not check database", RUNNING, "login fails"),
		CASE("row 123",
			 "refused: *this host has been part", "create state/members.0",
			 "configure pg_leader.state_directory = '$HOST/state'"),
		CASE("row 124",
			 FIRST_NODE, "create state/", "configure pg_leader.state_directory = '$HOST/state'"),
		CASE("row 125",
			 FIRST_NODE, "create state/members.0", "configure pg_leader.state_directory = state",
			 "working directory=."),
		CASE("row 126",
			 FIRST_NODE, "create data/pg_leader.copy/complete/"),
		CASE("row 127",
			 FIRST_NODE, "create data/pg_leader.copy/complete/", "create node/" CREATING_FILE, CONFIGURED),
		CASE("row 128",
			 "refused: *unfinished clone", "create data/pg_leader.copy/complete/", CONFIGURED)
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
		A_STANDBY, "remove data/standby.signal", RUNNING, "&creation=init($1", "&drop=pg_drop_replication_slot", NULL
	};
	static const Case cases[] = {
		CASE("row 129",
			 "done: *<stop*<start*<creation", "expect no file node/" CREATING_FILE),
		CASE("row 130",
			 "done: *to node/" CREATING_FILE ">*<start*<creation*<remove node/" CREATING_FILE ">", "trace"),
		CASE("row 131",
			 "done: ", "write state of cluster 7, node 1, roles voter voter voter", "--force", "--yes",
			 "expect no file node/state/state", "expect no file node/state/forgotten"),
		CASE("row 132",
			 "refused: *could not start", "write state of cluster 7, node 1, roles voter voter voter", "--force",
			 "--yes", "start fails"),
		CASE("row 133",
			 "refused: *would not start", "trial fails", "expect no output <stop"),
		CASE("row 134",
			 "done: *<plain>", "&plain=pg_leader_init($1*<f>"),
		CASE("row 135",
			 "done: *DROP*<stop", "?extname = 'pg_leader' => row=", "expect no output DROP EXTENSION"),
		CASE("row 136",
			 "refused: *could not start", "?extname = 'pg_leader' => row=", "start fails",
			 "expect no output DROP EXTENSION"),
		CASE("row 137",
			 "refused: *could not start*DROP EXTENSION", "start fails", "expect file data/postmaster.pid"),
		CASE("row 138",
			 "done: ", "?extname = 'pg_leader' => row=", "--force", "--yes", "expect no output DROP"),
		CASE("row 139",
			 "done: ", "?AS is_standby => is_standby=t", "&extension=CREATE EXTENSION", "expect no output <extension"),
		CASE("row 140",
			 "done: <trial>*<start*as a plain server*<stop*<start*<creation", STOPPED),
		CASE("row 141",
			 "refused: *unlogged relations", STOPPED, "?datallowconn => datname=a", "?relpersistence => name=t"),
		CASE("row 142",
			 "done: ", "?SELECT FROM pg_leader_nodes => row=", "expect no output <creation"),
		CASE("row 143",
			 "refused: *could not create the cluster", "?init($1 => error", "at start: create data/standby.signal"),
		CASE("row 144",
			 "done: *<creation*<drop", "create data/patroni.dynamic.json",
			 "?NOT active AND NOT temporary => slot_name=pg1"),
		CASE("row 145",
			 "refused: *could not start", "create data/patroni.dynamic.json",
			 "?NOT active AND NOT temporary => slot_name=pg1", "start fails", "expect no output <drop"),
		CASE("row 146",
			 "done: *<creation", "?init($1 => error", "at creation: own is lost")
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
		CASE("row 147",
			 "done: ", "expect no output <creation", "expect file node/state/state"),
		CASE("row 148",
			 "done: *<role>", "?AS is_primary FROM => is_primary=t", ROLE("3", "f")),
		CASE("row 149",
			 "done: *<password>", "?AS is_primary FROM => is_primary=t", ROLE("3", "t")),
		CASE("row 150",
			 "done: *<password>", "?AS is_primary FROM => is_primary=t", ROLE("1", "f")),
		CASE("row 151",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED),
		CASE("row 152",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED, "--force"),
		CASE("row 153",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED,
			 "remove data/PG_VERSION"),
		CASE("row 154",
			 "done: ", UPGRADING),
		CASE("row 155",
			 "refused: *is a witness", "configure pg_leader.failover = off"),
		CASE("row 156",
			 "refused: *lacks version", "?AS is_there => is_there=f"),
		CASE("row 157",
			 "refused: *has lost its state", SELF("", "f", "f")),
		CASE("row 158",
			 "refused: *has lost its state", SELF("h1:5433", "t", "f")),
		CASE("row 159",
			 "refused: *is set up with address", "--udp-port=6433"),
		CASE("row 160",
			 "refused: *has no join file", "no password"),
		CASE("row 161",
			 "done: *<force", "--force", "--yes", "expect file node/state/state"),
		CASE("row 162",
			 "refused: *not confirmed", "--force", "no --yes"),
		CASE("row 163",
			 UNREACHED("h0"), "--force", "--yes", "h0=running"),
		CASE("row 164",
			 "done: ", "--force", SELF("h1:5433", "f", "t"), "expect no output <creation"),
		CASE("row 165",
			 "refused: *runs pg_leader in another way", "no secret"),
		CASE("row 166",
			 "done: *<force", SELF("h1:5433", "t", "f"), "--force", "--yes"),
		CASE("row 167",
			 "done: ", "no password", SELF("h1:5433", "f", "t")),
		CASE("row 168",
			 "done: ", "no password", "?AS is_lost => address=h1:5433,is_primary=t,is_lost=f,is_alone=f" NO_LEADER)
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
		A_NODE, "--force", "create data/recovery.signal", "create data/pg_logical/", "&creation=init($1", NULL
	};
	static const char *const copy[] = {
		A_STANDBY, "--force", "--dry-run", "create data/" SERVER_LIST_FILE " with text h0 5433 5432\n",
		"configure archive_mode = on", "configure archive_command = 'theirs'", NULL
	};
	static const Case cases[] = {
		CASE("row 169",
			 "done: *<start*recovery has ended*<hold*<start*<creation", "expect no file data/" RECOVERY_FILE,
			 "expect no file node/" CREATING_FILE),
		CASE("row 170",
			 "done: *nothing was changed", "--dry-run", "expect no output <start",
			 "expect no file data/" RECOVERY_FILE),
		CASE("row 171",
			 "refused: *former cluster is still running", "any server=running"),
		CASE("row 172",
			 "refused: *would not start", "trial fails", "expect no output <start"),
		CASE("row 173",
			 "refused: *restored for an archive recovery", "no --force"),
		CASE("row 174",
			 "refused: *server of a container", "in a container"),
		CASE("row 175",
			 "done: ", "remove data/recovery.signal", "remove data/" TIMELINE_FILE,
			 "create data/" RECOVERY_FILE " with text 4", "expect no output recovering"),
		CASE("row 176",
			 "done: ", "expect no file node/state/state"),
		CASE("row 177",
			 "done: ", "create node/state/database with text 1 42", "Database system identifier=42",
			 "expect file node/state/state")
	};
	static const Case of_copy[] = {
		CASE("row 178",
			 FIRST_NODE),
		CASE("row 179",
			 "refused: *write into its archive", "any server=running")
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
			take_step(psprintf("create %s/PG_VERSION", argument[1]));
			take_step(psprintf("create %s/pg_wal/", argument[1]));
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
		"create data/", "create template/postgresql.conf", "create template/pg_hba.conf",
		"create template/pg_ident.conf", "create template/postgresql.auto.conf", "create template/" CTL_CONTROL_FILE,
		NULL
	};
	static const Case cases[] = {
		CASE("row 180",
			 "done: *" INITDB ">*<pg_resetwal -o 16384 *<postgres --single *exit_on_error=on*<start",
			 "expect file data/PG_VERSION"),
		CASE("row 181",
			 "done: *" INITDB " --auth-local=trust -U own>", "container"),
		CASE("row 182",
			 "refused: *initdb failed", "initdb fails"),
		CASE("row 183",
			 "refused: *could not prepare the new database", "pg_resetwal fails"),
		CASE("row 184",
			 "refused: *could not prepare the new database", "postgres fails")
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
