/*-------------------------------------------------------------------------
 *
 * test_init.c
 *		Unit tests of when "pg_leaderctl setup" and "recover" make a new cluster.
 *
 * If this broke, there could be two primaries, or a new cluster would lack commits that a running node has.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/force.h"
#include "bin/lib/hex.h"
#include "bin/node/forked_wal.h"
#include "bin/node/restore_command.h"
#include "bin/server/access.h"
#include "bin/server/pinned_lines.h"
#include "common/refusal.h"
#include "force_fixture.h"

#define RIVAL(rows)		"answer is_rival on h0 with " rows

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
		CASE("the check tells which nodes are silent, and which have to join again",
			 "done: *node 0 at h0 is silent*node 2 at h2 runs*join again"),
		CASE("restored nodes are said to follow by themselves",
			 "done: *node 2 at h2 runs*will follow", "answer nodes_are_restored with a row"),
		CASE("the server's own refusal of a force counts",
			 "refused: *the server refuses", "answer try_force with an error"),
		CASE("a cluster with a leader needs no force",
			 "refused: *has a leader*needs no force", "answer try_force with an error",
			 "constraint=" REFUSAL_HAS_LEADER),
		CASE("an extension that does not know the check is reported as older",
			 "refused: *older version", "answer try_force with an error", "sqlstate=22023"),
		CASE("a leader that is elected during the check prevents the force",
			 "refused: *has a leader", "report other_peers as peers", "at peers: answer is_leader with is_leader=t"),
		CASE("a running node that this one does not hear prevents the force",
			 UNREACHED("h0"), "h0=running"),
		CASE("so does one that only the running server names",
			 UNREACHED("h4"), "answer other_peers with node_id=4,host=h4,reachable=f", "h4=running",
			 "answer node_id on h4 with node_id=4,is_leader=f"),
		CASE("--yes does not override a running node that is not heard",
			 UNREACHED("h0"), "h0=running", "--yes"),
		CASE("a starting server that is not heard prevents the force",
			 UNREACHED("h0"), "h0=starting"),
		CASE("a server that refuses the login, and is not heard, prevents the force",
			 UNREACHED("h0"), "h0=refusing"),
		CASE("a running server whose query fails prevents the force",
			 UNREACHED("h0"), "h0=running", "answer node_id on h0 with an error"),
		CASE("a running server without the extension does not prevent the force",
			 "done: ", "h0=running", "answer node_id on h0 with an error", NO_SUCH_VIEW, RIVAL("is_rival=f")),
		CASE("a running server that is no node does not prevent the force",
			 "done: ", "h0=running", "answer node_id on h0 with no rows", RIVAL("is_rival=f")),
		CASE("it does if it is a primary of the same database",
			 UNREACHED("h0"), "h0=running", "answer node_id on h0 with no rows", RIVAL("is_rival=t")),
		CASE("so does one that does not tell",
			 UNREACHED("h0"), "h0=running", "answer node_id on h0 with no rows", RIVAL("an error")),
		CASE("a member is asked at the port that the data records",
			 "refused: *server h3:6000 runs", "create data/" SERVER_LIST_FILE " with text h3 5433 6000", "h3=refusing"),
		CASE("a leader with this node's ID is the original of this copy",
			 UNREACHED("h3"), "listed=h3:5432", "h3=running", "answer node_id on h3 with node_id=1,is_leader=t"),
		CASE("a node that is heard may be running",
			 "done: ", "listed=h2:5432", "h2=running"),
		CASE("a node that is heard may be starting",
			 "done: ", "listed=h2:5432", "h2=starting"),
		CASE("a node that is heard may refuse the login",
			 "done: ", "listed=h2:5432", "h2=refusing"),
		CASE("all silent servers are awaited together",
			 "done: *<silent: h0:5432 h3:5432>", "listed=h3:5432", "h0=silent", "h3=silent", "trace pings",
			 "expect no output >*<silent"),
		CASE("a server of the join file that is down does not prevent the force",
			 "done: ", "listed=h3:5432"),
		CASE("a running node that only the join file names prevents the force",
			 UNREACHED("h3"), "listed=h3:5432", "h3=running", "answer node_id on h3 with node_id=3,is_leader=f"),

		/* A short --timeout never makes a server count as silent. */
		CASE("a timeout below five seconds is too short to call a server silent",
			 "refused: *waited 3.0 s for an answer from h0:5432*only after 5 s", "h0=silent", "--timeout=3"),
		CASE("too short a timeout names all servers that have not answered",
			 "refused: *waited 4.0 s for an answer from h0:5432, h2:5432, h3", "listed=h3:1", "any server=silent",
			 "--timeout=4"),
		CASE("a server that is down costs no time",
			 "done: *<at 0.0 s>", "trace time", "--timeout=3"),
		CASE("a timeout of five seconds suffices to call a server silent",
			 "done: *<at 5.0 s>", "h0=silent", "trace time", "--timeout=5"),
		CASE("a long timeout does not prolong the wait for a silent server",
			 "done: *<at 5.0 s>", "h0=silent", "trace time", "--timeout=60"),
		CASE("--timeout=0 does not shorten the wait for a silent server",
			 "done: *<at 5.0 s>", "h0=silent", "trace time", "--timeout=0"),

		/* The join file names this server too, possibly by another address. */
		CASE("this server's own entry is passed over",
			 "done: ", "listed=h1:5432", "h1=starting"),
		CASE("an entry that answers with this node's ID is this server",
			 "done: ", "listed=h3:5432", "h3=running", "answer node_id on h3 with node_id=1,is_leader=f"),
		CASE("a refused login at a local address and this port is this server's",
			 "done: ", "listed=h1:5432", "h1=refusing", "own host=h3"),
		CASE("a server at another port of this host is another server",
			 "refused: *server h1:6432 runs", "listed=h1:6432", "h1=refusing"),

		/* This server has started, so one that is starting is another. */
		CASE("a starting server at another local address is another server",
			 UNREACHED("h1"), "listed=h1:5432", "h1=starting", "own host=h3")
	};

	RUN_CASES(check, node, NULL, cases);
}

/* ----------
 * The whole command
 * ----------
 */

#define SELF(address, is_lost, is_alone) \
	"answer own_standing with address=" address ",is_primary=f,leader_host=,leader_port=,is_lost=" is_lost \
	",is_alone=" is_alone
#define NO_LEADER		",leader_host=,leader_port="
#define ROLE(nodes, is_lacking) \
	"answer needs_of_joins with membership_version=1,node_count=" nodes ",lacks_role=" is_lacking
#define CONFIGURED		"configure shared_preload_libraries = 'pg_leader'", "configure pg_leader.node_id = 0"
#define FIRST_NODE		"done: *as the first node"
#define RECOVERED		"done: *would recover the database"

char *
ctl_address_of_host(void)
{
	return pg_strdup("h1");
}

void
ctl_start_options_check_config_file(const CtlLocal *local, const char *path)
{
}

/* The part of "setup" that makes or updates a first node, or with the fact "recover", that command. */
static CtlExit
ctl_commands_init(Ctl *ctl)
{
	if (holds("recover"))
		return ctl_commands_recover(ctl);
	ctl_commands_init_with(ctl_setup_begin(ctl));
	return CTL_YES;
}

#define IN_USE		RUNNING, "answer user_objects with a row"
#define COLD_COPY	STATE "shut down", "create data/standby.signal", "recover"

static void
test_server_has_to_be_new_to_clusters(void **state)
{
	static const char *const plain[] = {
		A_STANDBY, "remove data/standby.signal", "--dry-run", "create data/pg_wal/", "Bytes per WAL segment=1048576",
		NULL
	};
	static const Case cases[] = {
		CASE("a plain primary becomes the first node",
			 FIRST_NODE),
		CASE("files that are no database are refused",
			 "refused: *neither empty nor", "remove data/PG_VERSION"),
		CASE("a backup that awaits its recovery is refused",
			 "refused: *restored for an archive recovery", "create data/recovery.signal"),
		CASE("the unfinished clone of a join is refused",
			 "refused: *unfinished clone", "create data/pg_leader.copy/complete/", "create data/standby.signal"),
		CASE("a standby is refused",
			 "refused: *is a standby", "create data/standby.signal"),
		CASE("a standby can be recovered",
			 RECOVERED, "create data/standby.signal", "recover"),
		CASE("data that has been a node's is refused",
			 "refused: *this data has been part", "create data/" TIMELINE_FILE),
		CASE("data that has been a node's can be recovered",
			 FIRST_NODE, "create data/" TIMELINE_FILE, "recover"),
		CASE("forcing a former node's data needs --yes",
			 "refused: *not confirmed", "create data/" TIMELINE_FILE, "recover", "no --dry-run", "no --yes"),
		CASE("a host with the first file of a member list is refused",
			 "refused: *this host has been part", "create node/state/members.0"),
		CASE("a host with the second file of a member list is refused",
			 "refused: *this host has been part", "create node/state/members.1"),
		CASE("a host with a join file is refused",
			 "refused: *this host has been part", "create node/" NODE_JOIN_FILE),
		CASE("the join file of an interrupted setup is no obstacle",
			 FIRST_NODE, "create node/" NODE_JOIN_FILE, "create node/" CREATING_FILE),
		CASE("a former member without a database cannot be forced",
			 "refused: *no database to recover", "create node/state/members.0", "remove data", "recover"),
		CASE("a former member can be forced if the other servers are down",
			 FIRST_NODE, "create node/state/members.0", "recover", "listed=h0:5432"),
		CASE("a former member cannot be forced while another server runs",
			 UNREACHED("h0"), "create node/state/members.0", "recover", "listed=h0:5432", "h0=refusing"),
		CASE("an interrupted setup does not excuse a member list",
			 "refused: *this host has been part", "create node/state/members.0", "create node/" CREATING_FILE),
		CASE("a host with only the configuration of a node creates no empty cluster",
			 "refused: *The configuration in*holds no database", "remove data", "configuration directory=etc",
			 "create etc/postgresql.conf with text pg_leader.node_id = 1\n"),
		CASE("a host with a join file and no database creates no empty cluster",
			 "refused: *this host has been part*holds no database", "create node/" NODE_JOIN_FILE, "remove data"),
		CASE("a server that Patroni manages is not recovered either",
			 "refused: *Patroni still manages", IN_USE, "answer patroni_sessions with a row", "recover"),
		CASE("a server that Patroni manages is refused",
			 "refused: *Patroni still manages", RUNNING, "answer patroni_sessions with a row"),

		/* A cluster still sends to the host, or something else does. */
		CASE("a host to which a node sends is told to join",
			 "refused: *a running cluster has a member at*join", "datagrams=" NODE_MESSAGE),
		CASE("a message of the first protocol version counts too",
			 "refused: *a running cluster", "datagrams=" DATAGRAM(224, UDP_MESSAGE_1_START)),
		CASE("a node's message is found behind other datagrams",
			 "refused: *a running cluster", "datagrams=" DATAGRAM(0, "") "," DATAGRAM(17, UDP_PROBE) "," NODE_MESSAGE,
			 "no --dry-run"),
		CASE("a dry run of recover does not override a cluster that sends",
			 "refused: *a running cluster", "datagrams=" NODE_MESSAGE, "recover"),
		CASE("a cluster that sends is reported before recover asks for confirmation",
			 "refused: *a running cluster", "datagrams=" NODE_MESSAGE, "recover", "no --dry-run", "no --yes"),
		CASE("a former node's data can be forced although nodes send to it",
			 FIRST_NODE, "datagrams=" NODE_MESSAGE, "recover", "create data/" TIMELINE_FILE),
		CASE("a message in the last moment of listening counts",
			 "refused: *a running cluster", "datagrams=" DATAGRAM(0, ""), "at pause: at pause: at pause: a node sends"),
		CASE("the command listens only for a limited time",
			 FIRST_NODE, "datagrams=" DATAGRAM(0, ""), "at pause: at pause: at pause: at pause: a node sends"),
		CASE("an interrupted setup goes on although nodes send to it",
			 FIRST_NODE, "datagrams=" NODE_MESSAGE, "create node/" CREATING_FILE, CONFIGURED),
		CASE("datagrams of the wrong size or contents do not count",
			 FIRST_NODE,
			 "datagrams=" DATAGRAM(288, "noise") "," DATAGRAM(224, "noise") "," DATAGRAM(287, UDP_MESSAGE_2_START) ","
			 DATAGRAM(289, UDP_MESSAGE_2_START) "," DATAGRAM(288, UDP_MESSAGE_1_START) ","
			 DATAGRAM(224, UDP_MESSAGE_2_START)),

		/*
		 * A node keeps unlogged tables, but a recovery without pg_leader does
		 * not.
		 */
		CASE("the unlogged tables of a primary are no obstacle",
			 FIRST_NODE, STATE "shut down", "create data/base/5/16400_init"),
		CASE("a standby has no unlogged rows to lose",
			 RECOVERED, "create data/standby.signal", "recover", "create data/base/5/16400_init"),
		CASE("a recovery does not empty the unlogged tables of a cleanly stopped primary",
			 "refused: *unlogged relations", COLD_COPY, "create data/base/5/16400_init"),
		CASE("a recovery does not empty the unlogged tables that a node keeps",
			 "refused: *unlogged relations", "create data/standby.signal", "recover", "create data/base/5/16400_init",
			 "create data/" KEPT_UNLOGGED_FILE),
		CASE("an unlogged table is found in a tablespace",
			 "refused: *unlogged relations", COLD_COPY, "create space/PG_15_1/5/16400_init",
			 "link data/pg_tblspc/9 to space"),
		CASE("an unlogged table is found among other files",
			 "refused: *unlogged relations", COLD_COPY, "create data/base/1/1", "create data/base/1/2_init",
			 "create data/base/5/1"),
		CASE("similar file names are not taken for unlogged tables",
			 RECOVERED, COLD_COPY, "create data/base/5/16400_fsm", "create data/base/5/pg_internal.init"),
		CASE("--discard-unlogged accepts that a recovery empties unlogged tables",
			 RECOVERED, COLD_COPY, "create data/base/5/16400_init", "--discard-unlogged"),
		CASE("a running server is accepted",
			 FIRST_NODE, RUNNING),
		CASE("a member list is found in the configured state directory",
			 "refused: *this host has been part", "create state/members.0",
			 "configure pg_leader.state_directory = '$HOST/state'"),
		CASE("an empty configured state directory is no obstacle",
			 FIRST_NODE, "create state/", "configure pg_leader.state_directory = '$HOST/state'"),
		CASE("a relative state directory is not looked for in the working directory",
			 FIRST_NODE, "create state/members.0", "configure pg_leader.state_directory = state",
			 "working directory=."),
		CASE("a new database that an interrupted setup has left is accepted",
			 FIRST_NODE, "create data/pg_leader.copy/complete/"),
		CASE("a new database that an interrupted setup has configured is accepted",
			 FIRST_NODE, "create data/pg_leader.copy/complete/", "create node/" CREATING_FILE, CONFIGURED),
		CASE("a new copy with a node's settings, and no record of a creation, is an unfinished clone",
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
	return !password || holds("password works");
}

static void
test_first_node_begins_without_an_old_vote(void **state)
{
	static const char *const plain[] = {
		A_STANDBY, "remove data/standby.signal", IN_USE, "report create_cluster as creation",
		"report drop_inactive_slots as drop", NULL
	};
	static const Case cases[] = {
		CASE("the cluster is created after a restart",
			 "done: *<stop*<start*<creation", "expect no file node/" CREATING_FILE),
		CASE("the record of the creation lasts from before the start until the cluster exists",
			 "done: *to node/" CREATING_FILE ">*<start*<creation*<remove node/" CREATING_FILE ">", "trace"),
		CASE("a force removes the old state",
			 "done: ", "write state of cluster 7, node 1, roles voter voter voter", "recover", "--yes",
			 "expect no file node/state/state", "expect no file node/state/forgotten"),
		CASE("a failed start puts the old state back",
			 "refused: *could not start", "write state of cluster 7, node 1, roles voter voter voter", "recover",
			 "--yes", "start fails"),
		CASE("a server that would not start is not stopped",
			 "refused: *would not start", "trial fails", "expect no output <stop"),
		CASE("setup does not ask the server to force",
			 "done: *<plain>", "report create_cluster(*, f) as plain"),
		CASE("a primary that has never been a node needs no force, which would wait for its promises",
			 "done: *<plain>", "recover", "--yes", "report create_cluster(*, f) as plain"),
		CASE("an earlier cluster's shared settings are dropped, but not its extension",
			 "done: *<sent drop_shared_config*<stop", "answer has_extension with a row",
			 "expect no output <sent drop_extension"),
		CASE("a failed start keeps an extension that existed before",
			 "refused: *could not start", "answer has_extension with a row", "start fails",
			 "expect no output <sent drop_extension"),
		CASE("a failed start drops the new extension, and leaves the server running",
			 "refused: *could not start*<sent drop_extension", "start fails", "expect file data/postmaster.pid"),
		CASE("a force keeps the shared settings",
			 "done: ", "answer has_extension with a row", "recover", "--yes", "expect no output <sent drop_"),
		CASE("no extension is created on a server in recovery",
			 "done: ", "answer is_standby with is_standby=t", "report create_extension as extension",
			 "expect no output <extension"),
		CASE("a stopped server is first started as a plain one",
			 "done: <trial>*<start*as a plain server*<stop*<start*<creation", STOPPED),
		CASE("a stopped server is examined once it runs",
			 "refused: *Patroni still manages", STOPPED, "answer patroni_sessions with a row"),
		CASE("a cluster that has members already is not created again",
			 "done: ", "answer any_member with a row", "expect no output <creation"),
		CASE("a failed creation is undone, along with the server's signal file",
			 "refused: *could not create the cluster", "answer create_cluster with an error",
			 "at start: create data/standby.signal"),
		CASE("Patroni's slots are dropped after the creation",
			 "done: *<creation*<drop", "create data/patroni.dynamic.json", "answer inactive_slots with slot_name=pg1"),
		CASE("Patroni's slots stay if the start fails",
			 "refused: *could not start", "create data/patroni.dynamic.json",
			 "answer inactive_slots with slot_name=pg1", "start fails", "expect no output <drop"),
		CASE("a connection that is lost during the creation is no failure",
			 "done: *<creation", "answer create_cluster with an error", "at creation: own is lost")
	};

	RUN_CASES(ctl_commands_init, plain, NULL, cases);
}

static void
test_node_is_forced_only_after_the_checks(void **state)
{
	static const char *const set_up[] = {
		"answer has_recent_extension with is_there=t", SELF("h1:5433", "f", "f"),
		"report create_cluster(*, t) as force", "report create_cluster as creation", NULL
	};
	static const Case cases[] = {
		CASE("a repeated setup creates nothing, and keeps the state",
			 "done: ", "expect no output <creation", "expect file node/state/state"),
		CASE("a repeated setup keeps the password that other nodes use",
			 "done: *<role>", "answer is_primary with is_primary=t", ROLE("3", "f")),
		CASE("a missing role is created with its password",
			 "done: *<password>", "answer is_primary with is_primary=t", ROLE("3", "t")),
		CASE("the only node sets the password again",
			 "done: *<password>", "answer is_primary with is_primary=t", ROLE("1", "f")),
		CASE("a password that works is left as it is",
			 "done: *<role>", "answer is_primary with is_primary=t", ROLE("1", "f"), "password works"),
		CASE("an interrupted major upgrade is refused",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED),
		CASE("an interrupted major upgrade is not recovered either",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED, "recover"),
		CASE("an interrupted major upgrade is recognized without PG_VERSION",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED,
			 "remove data/PG_VERSION"),
		CASE("the record of an upgrade is no obstacle while the data is whole",
			 "done: ", UPGRADING),
		CASE("a node without failover is refused as a witness",
			 "refused: *is a witness", "configure pg_leader.failover = off"),
		CASE("a primary that has lost the extension gets it back",
			 "done: *<extension>", "answer primary_lacks_extension with a row", "report create_extension as extension"),
		CASE("a dry run only says that the extension would be created",
			 "done: *would first create the extension", "--dry-run", "answer primary_lacks_extension with a row",
			 "expect no output <sent "),
		CASE("it does not say so if the extension is there",
			 "done: ", "--dry-run", "expect no output create the extension"),
		CASE("a node with too old an extension is refused",
			 "refused: *lacks version", "answer has_recent_extension with is_there=f"),
		CASE("another database in the place of its own is named as the cause",
			 "refused: *not from this node's cluster", "answer has_recent_extension with is_there=f",
			 "create node/state/" STATE_DATABASE_NAME " with text 1 999"),
		CASE("a node that does not know its own address has lost its state",
			 "refused: *has lost its state", SELF("", "f", "f")),
		CASE("a node that reports the loss of its state is refused",
			 "refused: *has lost its state", SELF("h1:5433", "t", "f")),
		CASE("a repeated setup cannot change the address",
			 "refused: *is set up with address", "--udp-port=6433"),
		CASE("a standby among other nodes needs its join file",
			 "refused: *has no join file", "no password"),
		CASE("a forced node keeps its state file",
			 "done: *<force", "recover", "--yes", "expect file node/state/state"),
		CASE("a node that is recovered from another's backup does not take its tags",
			 "done: *does not take over*pg_leader.tags*end of its WAL", "recover", "--yes", STOPPED,
			 "create data/pg_logical/",
			 "create data/backup_label", "create data/postgresql.auto.conf with text pg_leader.tags = theirs\n"),
		CASE("forcing a node needs --yes",
			 "refused: *not confirmed", "recover", "no --yes"),
		CASE("a node is not forced while another runs unheard",
			 UNREACHED("h0"), "recover", "--yes", "h0=running"),
		CASE("a node that is alone already is not forced again",
			 "done: ", "recover", SELF("h1:5433", "f", "t"), "expect no output <creation"),
		CASE("a node that has no secret of pg_leaderctl's is refused",
			 "refused: *runs pg_leader in another way", "no secret"),
		CASE("a node that has lost its state can be forced",
			 "done: *<force", SELF("h1:5433", "t", "f"), "recover", "--yes"),
		CASE("the only node can do without its join file",
			 "done: ", "no password", SELF("h1:5433", "f", "t")),
		CASE("the primary can do without its join file",
			 "done: ", "no password",
			 "answer own_standing with address=h1:5433,is_primary=t,is_lost=f,is_alone=f" NO_LEADER)
	};

	RUN_CASES(ctl_commands_init, node, set_up, cases);
}

#define BY_SERVICE(lines) \
	"configure primary_conninfo = 'service=main'", "create services with text [main]\nhost=h0\n" lines

static CtlExit
tell_tls(Ctl *ctl)
{
	setenv("PGSERVICEFILE", on_host("services"), 1);
	(void) ctl_commands_init(ctl);
	printf("<%s>\n", ctl_join_file_read(NULL)->tls);
	return CTL_YES;
}

static void
test_takeover_does_not_verify_less_in_silence(void **state)
{
	static const char *const standby[] = {
		A_STANDBY, "recover", "--dry-run", "create data/pg_wal/", "Bytes per WAL segment=1048576", NULL
	};
	static const Case cases[] = {
		CASE("the host's join file outranks a weaker mode of the data",
			 RECOVERED "*<channel_binding=require sslmode='verify-full'>", "TLS of the join file=sslmode=verify-full",
			 "configure primary_conninfo = 'sslmode=prefer'"),
		CASE("an option outranks both",
			 RECOVERED "*<channel_binding=require sslmode=require>", "TLS of the join file=sslmode=verify-full",
			 "--tls=sslmode=require"),
		CASE("a connection service passes its verification on",
			 RECOVERED "*sslmode='verify-full' sslrootcert='/ca'",
			 BY_SERVICE("sslmode=verify-full\nsslrootcert=/ca\n")),
		CASE("one whose client certificate would be lost is refused",
			 "refused: *service \"main\" of primary_conninfo sets sslcert", BY_SERVICE("sslcert=/crt\n")),
		CASE("an option may name that certificate",
			 RECOVERED, BY_SERVICE("sslcert=/crt\n"), "--tls=sslcert=/dev/null"),
		CASE("one that demands GSSAPI is refused too",
			 "refused: *sets gssencmode", BY_SERVICE("gssencmode=require\n")),
		CASE("one that has none adds nothing",
			 RECOVERED "*<channel_binding=require>", BY_SERVICE(""))
	};

	RUN_CASES(tell_tls, standby, NULL, cases);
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

/* The number of each recovery is 1. */
char *
ctl_hex_random(void)
{
	return pg_strdup("0");
}

#define MARK		"data/" UNPUBLISHED_FILE
#define AUTO_FILE	"data/postgresql.auto.conf"
#define OWN_LINES	"archive_command = 'theirs'\n"
#define MARKED		"expect file " MARK
#define UNPUBLISHED	"done: *<creation*pg_leaderctl publish"
#define FOR_REAL	"no --dry-run", "--yes", "report create_cluster as creation"

static void
test_backup_does_not_harm_its_cluster(void **state)
{
	static const char *const backup[] = {
		A_NODE, "recover", "--yes", "create data/recovery.signal", "create data/pg_logical/",
		"report create_cluster as creation", NULL
	};
	static const char *const copy[] = {
		A_STANDBY, "recover", "--dry-run", "create data/" SERVER_LIST_FILE " with text h0 5433 5432\n",
		"configure archive_mode = on", "configure archive_command = 'theirs'", "Bytes per WAL segment=1048576", NULL
	};
	static const Case cases[] = {
		CASE("a backup is recovered, restarted, and then made a cluster",
			 "done: *<start*recovery has ended*<hold*<start*<creation", "expect no file data/" RECOVERY_FILE,
			 "expect no file node/" CREATING_FILE),
		CASE("its cluster is not published", UNPUBLISHED, MARKED),
		CASE("the mark is durable before any other step",
			 "done: *to " MARK ">*<sync data>*to data/" RECOVERY_FILE ">*<start", "trace"),
		CASE("a backup needs --yes although all servers are down",
			 "refused: *not confirmed", "no --yes"),
		CASE("a host that is recovered at the same time is found when both listen",
			 "failed: *h2:5432 of the former cluster is still running", "at start: at start: h2=running",
			 "expect no output <creation", "expect file " MARK),
		CASE("former nodes that cannot recognize the new cluster are named",
			 "done: *second primary: h0:5432, h2:5432*touch recovery.signal",
			 "create data/" SERVER_LIST_FILE " with text h0 5433 5432\n"),
		CASE("those that can are not",
			 "done: ", "create node/state/database with text 1 42", "Database system identifier=42",
			 "expect no output touch"),
		CASE("a standby with a target is recovered like a backup",
			 "done: *standby to its target*recovery has ended*<creation", "remove data/recovery.signal",
			 "configure recovery_target = immediate", "--yes", "expect no file data/standby.signal"),
		CASE("so is a plain standby without one",
			 "done: *end of its WAL*recovery has ended*<creation", "remove data/recovery.signal", "--yes",
			 "configure pg_leader.node_id = -1", "Bytes per WAL segment=1048576", "expect no file data/standby.signal"),
		CASE("a standby is not recovered without --yes",
			 "refused: *not confirmed", "remove data/recovery.signal", "configure recovery_target = immediate",
			 "no --yes"),
		CASE("a running standby keeps the settings of its command line",
			 "done: *<command line*standby to its target", "remove data/recovery.signal", RUNNING, "--yes",
			 "configure recovery_target = immediate", "report command_line_settings as command line",
			 "configure pg_leader.node_id = -1"),
		CASE("the command line of an interrupted recovery is not kept",
			 "done: *standby to its target", "remove data/recovery.signal", RUNNING, "--yes",
			 "configure recovery_target = immediate", "report command_line_settings as command line",
			 "configure pg_leader.node_id = -1", "create data/" RECOVERY_FILE, "expect no output <command line"),
		CASE("a delayed standby without a target is not forced",
			 "refused: *is delayed", "remove data/recovery.signal", "configure recovery_min_apply_delay = 5"),
		CASE("a dry run does not begin the recovery",
			 "done: *nothing was changed", "--dry-run", "expect no output <start",
			 "expect no file data/" RECOVERY_FILE),
		CASE("a backup is not recovered while its cluster runs",
			 "refused: *former cluster is still running", "any server=running"),
		CASE("a backup that would not start is not recovered",
			 "refused: *would not start", "trial fails", "expect no output <start"),
		CASE("a backup is not recovered by setup",
			 "refused: *restored for an archive recovery", "no recover"),
		CASE("a backup is not recovered in a container's server",
			 "refused: *server of a container", "in a container"),
		CASE("a recovery that has ended is not repeated",
			 "done: ", "remove data/recovery.signal", "remove data/" TIMELINE_FILE,
			 "create data/" RECOVERY_FILE " with text 4", "expect no output recovering"),
		CASE("state that is not known to belong to this database is removed",
			 "done: ", "expect no file node/state/state"),
		CASE("state that belongs to this database stays",
			 "done: ", "create node/state/database with text 1 42", "Database system identifier=42",
			 "expect file node/state/state")
	};
	static const Case of_copy[] = {
		CASE("a copy may be recovered beside its cluster, which the mark names",
			 UNPUBLISHED, MARKED " with text 1\nh0:5432\n", FOR_REAL, "any server=running"),
		CASE("a copy of a primary, which needs no recovery, is not published either",
			 UNPUBLISHED, MARKED, FOR_REAL, "any server=running", "remove data/standby.signal"),
		CASE("a failure leaves such a copy without the mark",
			 "refused: *could not start", FOR_REAL, "remove data/standby.signal", "start fails",
			 "create " AUTO_FILE " with text " OWN_LINES),

		/* A boot would start a server that is no node yet without pg_leader. */
		CASE("an unfinished recovery of a plain server keeps that from archiving",
			 "failed: *could not start", FOR_REAL, "start fails", "create " AUTO_FILE " with text " OWN_LINES,
			 "expect file " AUTO_FILE " with text " OWN_LINES PINNED_LINES),
		CASE("the node does not get those lines",
			 "done: ", FOR_REAL, "create " AUTO_FILE " with text " OWN_LINES,
			 "expect file " AUTO_FILE " with text " OWN_LINES),
		CASE("nor those of an interrupted run",
			 "done: ", FOR_REAL, "create " AUTO_FILE " with text " PINNED_LINES OWN_LINES,
			 "expect file " AUTO_FILE " with text " OWN_LINES),
		CASE("nor those that ALTER SYSTEM has rewritten since",
			 "done: ", FOR_REAL, "create " AUTO_FILE " with text " PINNED_SETTINGS OWN_LINES,
			 "expect file " AUTO_FILE " with text " OWN_LINES),
		CASE("such a copy first starts without its archive and its subscriptions",
			 "done: *<private --max_logical_replication_workers=0>*<sent create_extension", "no --dry-run", "--yes",
			 "remove data/standby.signal", "trace options"),
		CASE("a server that is found after the start of such a copy prevents the cluster",
			 "*take the place", "remove data/standby.signal", FOR_REAL,
			 "create data/" SERVER_LIST_FILE " with text h0 5433 5432\nh1 5433 5432",
			 "at start: any server=running", "expect no output <creation"),
		CASE("a plain primary that runs keeps its archive",
			 "done: ", FOR_REAL, IN_USE, "remove data/standby.signal", "remove data/" SERVER_LIST_FILE,
			 "expect no file " MARK),
		CASE("one that is stopped is taken for a copy",
			 UNPUBLISHED, MARKED, FOR_REAL, "remove data/standby.signal", "remove data/" SERVER_LIST_FILE),
		CASE("no empty database is made",
			 "refused: *no database to recover", "remove data")
	};

	RUN_CASES(ctl_commands_init, backup, NULL, cases);
	RUN_CASES(ctl_commands_init, copy, NULL, of_copy);
}

void
ctl_restore_command_check_unused(const CtlSetup *setup)
{
	if (holds("timeline is taken"))
		pg_fatal("the archive has got another timeline");
}

#define PUBLISHED	"done: *the cluster is published"
#define RENAMED		"expect no file " MARK, "expect file data/" PUBLISHED_FILE

/* The mark names the hosts of node 0, which is silent, and of node 2, which has joined the new cluster. */
static void
test_publication_needs_the_former_cluster_gone(void **state)
{
	static const char *const recovered[] = {
		"create " MARK " with text 7\nh0:5432\nh2:5432\n", "answer is_primary with is_primary=t",
		"answer own_peer with host=h1,port=5433", NULL
	};
	static const Case cases[] = {
		CASE("the cluster is published if the former servers are down", PUBLISHED, RENAMED, "no --yes"),
		CASE("a former server that runs prevents that",
			 "refused: *h0:5432 of the former cluster is still running", "h0=running"),
		CASE("so does one with another password", "refused: *h0:5432 of the former", "h0=refusing"),
		CASE("so does one that is starting", "refused: *h0:5432 of the former", "h0=starting"),
		CASE("a former host that has joined does not", PUBLISHED, RENAMED, "h2=running"),
		CASE("unless it leads another cluster",
			 "refused: *h2:5432 of the former", "h2=running", "answer node_id on h2 with node_id=2,is_leader=t"),
		CASE("a silent server needs --yes", "refused: *no answer from h0:5432", "h0=silent", "no --yes"),
		CASE("which accepts it", PUBLISHED, RENAMED, "h0=silent", "--yes"),
		CASE("so does a mark that names no server",
			 "refused: *names none", "create " MARK " with text 7\n", "no --yes"),
		CASE("the cluster's timelines must be free in the archive", "refused: *another timeline", "timeline is taken"),
		CASE("a standby does not publish", "refused: *not the primary", "answer is_primary with is_primary=f"),
		CASE("nor does a stopped node", "refused: *no node is running", STOPPED),
		CASE("nor an unfinished recovery", "refused: *archive recovery", "create data/recovery.signal"),
		CASE("a repetition changes nothing", "done: *nothing was changed", "remove " MARK, "h0=running")
	};

	RUN_CASES(ctl_commands_publish, node, recovered, cases);
}

/* The fact "shutdown" says that the WAL ends with that of the source. */
WalEnding
ctl_forked_wal_ending(const CtlLocal *local, const CtlControl *control)
{
	WalEnding	ending = {.is_shutdown = holds("shutdown"),.end = control->checkpoint + !holds("no WAL")};

	ending.last_transaction_us = holds("commit in the WAL");
	return ending;
}

#define STREAMS		"answer streaming_source with host=h0,port=5432"
#define AWAITED		STREAMS, "--timeout=30"
#define SHUTS_DOWN	"at pause: answer streaming_source with no rows", "shutdown"
#define RUNS(host)	"server " host ":5432 of the former cluster is still running"
#define BEGUN		STOPPED, "create data/" RECOVERY_FILE, "configure recovery_target = immediate"

static void
test_source_has_to_be_gone(void **state)
{
	static const char *const standby[] = {
		A_STANDBY, RUNNING, "--yes", "create data/pg_logical/", "Bytes per WAL segment=1048576",
		"configure primary_conninfo = 'host=h0,h2'", "create data/" TIMELINE_FILE, "h0=running",
		"report create_cluster as creation", NULL
	};
	static const Case cases[] = {
		CASE("a source that streams is refused", "refused: *h0:5432 still streams", STREAMS),
		CASE("that refusal needs no --yes", "refused: *h0:5432 still streams", STREAMS, "no --yes"),
		CASE("so is one that only the stream names", "refused: *h0:5432 still streams", STREAMS,
			 "configure primary_conninfo = ''"),
		CASE("a dry run only warns, so that it can precede the outage",
			 "done: *warning: *still streams*would recover", AWAITED, "--dry-run"),
		CASE("a source without a stream is refused", "refused: *" RUNS("h0"), "h0=running"),
		CASE("a source that refuses the login runs", "refused: *" RUNS("h0"), "h0=refusing"),
		CASE("so does one that starts", "refused: *" RUNS("h0"), "h0=starting"),
		CASE("any other server of the list counts", "refused: *" RUNS("h2"), "h0=down", "h2=running"),
		CASE("so does one that the data names", "refused: *" RUNS("h3"), "h0=down", "h3=running",
			 "create data/" SERVER_LIST_FILE " with text h3 5433 5432"),
		CASE("a lost host does not stream, whatever the walreceiver says",
			 "done: *may be lost*<creation", AWAITED, "h0=silent"),
		CASE("a timeline of the archive that it cannot follow is refused before any change",
			 "refused: *cannot follow", "h0=down", "archive has forked"),
		CASE("a failed query is no answer", "refused: ", "h0=down", "answer streaming_source with an error"),

		/* A planned move */
		CASE("with --timeout, the shutdown is awaited",
			 "done: *waiting for the source*no commit is lost*<creation", AWAITED, SHUTS_DOWN, "at pause: h0=down"),
		CASE("a recovery to a target does not promise that no commit is lost",
			 "done: *standby to its target", AWAITED, SHUTS_DOWN, "at pause: h0=down",
			 "configure recovery_target = immediate", "expect no output no commit is lost"),
		CASE("the source may take its time to exit",
			 "done: *no commit is lost", AWAITED, SHUTS_DOWN, "at pause: h0=starting", "at pause: at pause: h0=down"),
		CASE("the source's archive may be taken over",
			 "done: *<creation", AWAITED, SHUTS_DOWN, "at pause: h0=down", "configure archive_mode = on",
			 "configure archive_command = 'theirs'"),
		CASE("the stream must not end in another way",
			 "refused: *without a shutdown", AWAITED, SHUTS_DOWN, "no shutdown", "at pause: h0=down"),
		CASE("nor may it go on", "refused: *waited 30.0 s for the source of this standby to shut down*still streams",
			 AWAITED, "shutdown"),
		CASE("a timeout of 0 is no wait", "refused: *h0:5432 still streams", STREAMS, "--timeout=0"),
		CASE("a source without a stream is not awaited",
			 "refused: *" RUNS("h0"), "--timeout=30", "expect no output waiting"),
		CASE("nor is one that may have a successor",
			 "refused: *" RUNS("h2"), AWAITED, "h2=running", "expect no output waiting"),
		CASE("nor one with failover, whatever servers are known",
			 "refused: *has automatic failover", AWAITED, "pg_leader.failover of the primary=on"),
		CASE("a source that does not tell is judged by its database",
			 "refused: *has automatic failover", AWAITED, "primary is down", "answer has_extension with a row"),
		CASE("a source that restarts is refused before any change",
			 "refused: *" RUNS("h0"), AWAITED, SHUTS_DOWN, "at pause: h0=down", "at pause: at pause: h0=running"),
		CASE("so is a server that has started during the wait",
			 "refused: *" RUNS("h2"), AWAITED, SHUTS_DOWN, "at pause: h0=down", "at pause: h2=running"),
		CASE("a source that returns during the replay prevents the cluster",
			 "failed: *" RUNS("h0"), "h0=down", "at start: h0=running", "expect no output <creation",
			 "expect file " MARK " with text 1 in service\nh0:5432\nh2:5432\n"),
		CASE("the repeated command still refuses beside that source",
			 "refused: *" RUNS("h0"), BEGUN, "create " MARK " with text 7 in service\nh0:5432\n"),
		CASE("the repeated command remembers the source that primary_conninfo no longer names",
			 "done: *" RUNS("h0"), BEGUN, "create " MARK " with text 7\nh0:5432\n", "configure primary_conninfo = ''",
			 "expect file " MARK " with text 1\nh0:5432\n"),

		/* A drill */
		CASE("a standby that was stopped may serve for a drill", "done: *separate copy*<creation", STOPPED),
		CASE("an interrupted drill goes on", "done: *separate copy*<creation", BEGUN, RUNNING),
		CASE("a drill with the settings of its source is not published",
			 UNPUBLISHED, MARKED, STOPPED, "configure archive_mode = on", "configure archive_command = 'theirs'"),
		CASE("a plain source is told to stay a standby", "done: *touch standby.signal", "h0=down")
	};

	RUN_CASES(ctl_commands_recover, standby, NULL, cases);
}

void
ctl_restore_command_check_timeline(const CtlSetup *setup, uint32 timeline, uint64 end)
{
	if (holds("archive has forked"))
		pg_fatal("this data cannot follow");
}

#define AS_INITDB_LEFT	"Latest checkpoint's NextOID=16384"
#define FORCED_AS_NODE	"done: *would make a new cluster from this node"
#define ACCEPTED		"create data/" TIMELINE_FILE " with text 3"
#define SNAPSHOT		ACCEPTED, "no secret", "archive has more", "Latest checkpoint location=0/2000"

/* The host is configured as a node, but no cluster has accepted its data, which may thus lack the extension. */
static void
test_data_from_before_the_setup_is_recovered(void **state)
{
	static const char *const copy[] = {
		STOPPED, "remove data/" TIMELINE_FILE, "remove data/" OWNER_FILE, "remove data/standby.signal",
		STATE "shut down", "Bytes per WAL segment=1048576", "create data/pg_logical/", "--dry-run",
		"answer has_recent_extension with is_there=t", SELF("h1:5433", "f", "f"),
		"report create_extension as extension", "report create_cluster as creation", NULL
	};
	static const Case cases[] = {
		CASE("a copy from before the setup is recovered, and gets the extension",
			 "done: *end of its WAL*<extension*<creation", "no --dry-run", "--yes"),
		CASE("data that a cluster has accepted is forced as it is",
			 FORCED_AS_NODE, ACCEPTED),
		CASE("a base backup on a node makes a cluster that is not published",
			 UNPUBLISHED, MARKED, "create data/backup_label", "no --dry-run", "--yes"),
		CASE("one without the secret is forced as it is",
			 FIRST_NODE, "create data/backup_label", "no secret"),
		CASE("not if it lacks its WAL, for which the node would wait",
			 RECOVERED, "create data/backup_label", "no secret", "no WAL"),
		CASE("nor if the archive has more",
			 RECOVERED, "create data/backup_label", "no secret", "archive has more"),
		CASE("a snapshot of a node stops at its target",
			 "done: *standby to its target", SNAPSHOT, "configure recovery_target_lsn = '0/9000'", "no --dry-run",
			 "--yes"),
		CASE("one that has passed it is refused",
			 "refused: *has passed recovery target", SNAPSHOT, "configure recovery_target_lsn = '0/1000'"),
		CASE("a target that a backup will not obey is reported",
			 "done: *target in the configuration is ignored", "create data/backup_label", "no secret",
			 "configure recovery_target_lsn = '0/9000'"),
		CASE("a node that is behind the archive is recovered",
			 RECOVERED, ACCEPTED, "archive has more", "answer wal_position with node_id=1,timeline=3,lsn=0/1"),
		CASE("not if it is a cluster of its own already",
			 "done: ", ACCEPTED, "archive has more", SELF("h1:5433", "f", "t"), "expect no output would recover"),
		CASE("the data of an interrupted join is left to the node",
			 FORCED_AS_NODE, "create node/" JOINING_FILE),
		CASE("a node with a fixed list of members is forced as it is",
			 FORCED_AS_NODE, "configure pg_leader.cluster = 'h0:5433,h1:5433,h2:5433'"),
		CASE("a node without failover is refused, and not recovered",
			 "refused: *is a witness", "configure pg_leader.failover = off"),
		CASE("a plain primary needs no recovery, although pg_leader.failover is on",
			 FIRST_NODE, "configure pg_leader.node_id = -1"),

		/* A recovery that the user has asked for comes first. */
		CASE("a standby from before the setup stops at its target",
			 "done: *standby to its target", "create data/standby.signal", STATE "shut down in recovery",
			 "configure recovery_target = immediate", "no --dry-run", "--yes"),
		CASE("a backup from before the setup is recovered as a backup",
			 "done: *recovery has ended*<creation", "create data/recovery.signal", "no --dry-run", "--yes",
			 "expect no output end of its WAL"),

		/*
		 * A package may have run initdb beneath the mount point of a missing
		 * volume.
		 */
		CASE("a database that has never been used does not replace the node's data",
			 "refused: *has never been used", AS_INITDB_LEFT, "no --dry-run"),
		CASE("nor does one that runs",
			 "refused: *has never been used", RUNNING, STATE "in production", "answer user_objects with no rows"),
		CASE("nor is one recovered that runs on a host without a node",
			 "refused: *has never been used", RUNNING, STATE "in production", "answer user_objects with no rows",
			 "configure pg_leader.node_id = -1"),
		CASE("a running database with an object of a user is recovered",
			 RECOVERED, RUNNING, STATE "in production", "answer user_objects with a row"),
		CASE("a database with a single object of a user is recovered",
			 RECOVERED, "Latest checkpoint's NextOID=16385"),
		CASE("a database that was not shut down may have objects that only its WAL shows",
			 RECOVERED, AS_INITDB_LEFT, STATE "in production"),
		CASE("so may one that has been started as a standby since",
			 RECOVERED, AS_INITDB_LEFT, STATE "shut down in recovery", "commit in the WAL"),
		CASE("the new database of an interrupted setup is accepted, although it is unused",
			 FIRST_NODE, AS_INITDB_LEFT, "create data/pg_leader.copy/complete/", "create node/" CREATING_FILE),

		/* The node has accepted such a copy at its start. */
		CASE("a node that is a standby without the extension is recovered",
			 RECOVERED, ACCEPTED, RUNNING, "create data/standby.signal", "answer is_standby with is_standby=t",
			 "answer has_recent_extension with is_there=f"),
		CASE("a node that is a standby with the extension is forced as it is",
			 FORCED_AS_NODE, ACCEPTED, RUNNING, "create data/standby.signal", "answer is_standby with is_standby=t")
	};

	RUN_CASES(ctl_commands_recover, node, copy, cases);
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
		CASE("a new database gets checksums, and is prepared aside before it starts",
			 "done: *" INITDB ">*<pg_resetwal -o 16384 *<postgres --single *exit_on_error=on*<start",
			 "expect file data/PG_VERSION"),
		CASE("in a container, the database gets the chosen superuser and local trust",
			 "done: *" INITDB " --auth-local=trust -U own>", "container"),
		CASE("a failed initdb leaves nothing behind",
			 "refused: *initdb failed", "initdb fails"),
		CASE("a failed pg_resetwal leaves nothing behind",
			 "refused: *could not prepare the new database", "pg_resetwal fails"),
		CASE("a failure in single-user mode leaves nothing behind",
			 "refused: *could not prepare the new database", "postgres fails")
	};

	RUN_CASES(ctl_commands_init, empty, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_force_needs_all_running_servers_in_reach),
		TEST(test_server_has_to_be_new_to_clusters),
		TEST(test_first_node_begins_without_an_old_vote),
		TEST(test_node_is_forced_only_after_the_checks),
		TEST(test_takeover_does_not_verify_less_in_silence),
		TEST(test_backup_does_not_harm_its_cluster),
		TEST(test_publication_needs_the_former_cluster_gone),
		TEST(test_source_has_to_be_gone),
		TEST(test_data_from_before_the_setup_is_recovered),
		TEST(test_new_database),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
