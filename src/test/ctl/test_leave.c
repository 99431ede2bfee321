/*-------------------------------------------------------------------------
 *
 * test_leave.c
 *		Unit tests of when "pg_leaderctl leave" lets a server run without pg_leader, and of what it removes.
 *
 * If this broke, there could be two primaries, or a server would lose its slots or another server's state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/server/unit.h"
#include "cluster_fixture.h"

#define STATUS(state, role, leader) \
	"answer status_for_leave on own with server_state=" state ",node_role=" role ",leader_id=" leader ",lsn=,note="
#define ONE_VOTER	"answer voters with node_id=1"
#define VOTERS		"answer voters with node_id=0|node_id=1"
#define UNHEARD		STATUS("streaming", "voter", "")
#define OWN_ROW		"answer own_member with node_id=1,address=h1"
#define IS_MEMBER	OWN_ROW, "answer is_member with a row"
#define LEFT_FILE	"create data/pg_leader.conf with text pg_leaderctl.leaving = 'standby'"
#define ENDPOINT	"configure pg_leader.http_address = '*:8008'"
#define HOOK		"configure pg_leader.on_leader_change = 'move'"
#define HELD_SEGMENT "create data/" HELD_IN_DATA "/000000010000000000000001"
#define COPY_OF_SLOT "create data/pg_replslot/copy/" SLOT_LABEL_FILE " with text " SLOT_COPY_LABEL
#define AS_THE_PRIMARY \
	STATUS("primary", "voter", "1"), ONE_VOTER, "create data/standby.signal with text " GUARD_SENTINEL, \
	STATE "shut down", "write state of cluster 7, node 1, roles replica voter replica", \
	"answer state_directory with path=../node/state"
#define AS_A_STANDBY \
	STATUS("streaming", "voter", "0"), ONE_VOTER, "answer is_primary_node with a row", \
	"answer may_end_failover with a row"

static const char *const node[] = {
	A_NODE, RUNNING, "answer stream_progress with replayed=0/1,is_streaming=t",
	"answer status with node_id=0,min_copies=1,membership_version=1",
	"answer other_voters with node_id=2,reachable=t,wanted_role=voter", NULL
};

LoginFailure
ctl_sql_login_failure(void)
{
	return holds("login is refused") ? LOGIN_FAILURE_PASSWORD : LOGIN_FAILURE_NOT_LISTENING;
}

void
ctl_unit_plan_restart(bool is_wanted)
{
}

char *
ctl_primary_conninfo(const CtlLocal *local, const CtlPrimary *primary)
{
	return pg_strdup("host=h0");
}

static void
test_server_has_to_be_a_node(void **state)
{
	static const Case cases[] = {
		CASE("a directory without a database is refused",
			 "refused: *not a data directory", "remove data/PG_VERSION"),
		CASE("a server in the middle of a major upgrade is refused",
			 "refused: *major upgrade", UPGRADING, "remove data/global"),
		CASE("a node of a cluster that is not published is refused",
			 "refused: *not published*pg_leaderctl publish", "create data/" UNPUBLISHED_FILE),
		CASE("a node that runs without failover is refused",
			 "refused: *failover is off", "configure pg_leader.failover = off"),
		CASE("no second command works on the same node",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("the server of a container is refused",
			 "refused: *server of a container", "in a container"),
		CASE("a node's data whose configuration has lost pg_leader is refused",
			 "refused: *has been part of a cluster", "create data/postgresql.conf"),
		CASE("a plain server keeps a pg_leader.conf that leave has not written",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE,
			 "create data/pg_leader.conf", "expect file data/pg_leader.conf"),
		CASE("the last file of an interrupted leave is removed",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE, LEFT_FILE,
			 "expect no file data/pg_leader.conf"),
		CASE("a dry run keeps the last file of an interrupted leave",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE, LEFT_FILE,
			 "--dry-run", "expect file data/pg_leader.conf"),
		CASE("a node stays while it holds WAL for the archive in pg_wal",
			 "refused: *archive may lack", "create data/pg_wal/" HELD_DIRECTORY_NAME "/000000090000000000000001"),
		CASE("a server that seems stopped, but has its state locked, is refused",
			 "refused: *in use by a server", STOPPED, "lock node/state/" STATE_LOCK_NAME),
		CASE("a node stays while it holds WAL for the archive in the data directory",
			 "refused: *archive may lack", HELD_SEGMENT),
		CASE("a witness can leave although it runs without failover",
			 "done: *witness is stopped", "configure pg_leader.failover = off", "configure pg_leader.witness = on",
			 STATUS("", "replica", "0")),
		CASE("a plain server has nothing to do",
			 "done: *nothing to do", "create data/postgresql.conf", "remove data/" TIMELINE_FILE),
		CASE("a comment does not count as the record of an interrupted leave",
			 "done: *nothing to do", "create data/postgresql.conf with text include pg_leader.conf",
			 "remove data/" TIMELINE_FILE, "create data/pg_leader.conf with text # pg_leaderctl.leaving",
			 "expect file data/pg_leader.conf")
	};

	RUN_CASES(ctl_commands_leave, node, NULL, cases);
}

static void
test_primary(void **state)
{
	static const char *const primary[] = {AS_THE_PRIMARY, NULL};
	static const Case cases[] = {
		CASE("a primary that is the only voter becomes a plain primary",
			 "done: *<hold>*<start after changes>*<sent drop_extension*plain primary",
			 "expect no file data/standby.signal", "expect no file node/state"),
		CASE("a dry run keeps the primary's state and its guard",
			 "done: *nothing was changed", "--dry-run", "expect file node/state/state",
			 "expect file data/standby.signal"),
		CASE("a primary that was shut down in recovery does not become a plain primary",
			 "refused: *did not stop as the primary", "at hold: " STATE "shut down in recovery"),
		CASE("a primary that was not shut down cleanly does not become a plain primary",
			 "refused: *did not stop as the primary", "at hold: " STATE "in production"),
		CASE("a primary that is made a standby while it stops keeps its state",
			 "failed: *did not stop as the primary", "at hold: create data/standby.signal",
			 "expect file node/state/state"),
		CASE("another stored voter with a higher ID keeps the primary from leaving",
			 "refused: *did not stop as the only voter", "write state of cluster 7, node 1, roles replica voter voter"),
		CASE("another stored voter with a lower ID keeps the primary from leaving",
			 "refused: *did not stop as the only voter", "write state of cluster 7, node 1, roles voter voter replica"),
		CASE("without its state file, the primary cannot show that it is the only voter",
			 "refused: *did not stop as the only voter", "remove node/state/state"),
		CASE("without its member list, the primary cannot show that it is the only voter",
			 "refused: *did not stop as the only voter", "remove node/state/members.0"),
		CASE("a voter that damage has turned into a replica is not overlooked",
			 "refused: *members.0\" is damaged", "write state of cluster 7, node 1, roles voter voter replica",
			 "damage node/state/members.0 at byte 49", "damage node/state/members.0 at byte 50"),
		CASE("a sound member list that the record does not name is not believed",
			 "refused: *members.0\" is damaged", "list number=1",
			 "write state of cluster 7, node 1, roles replica voter replica", "list number=0",
			 "write state of cluster 7, node 1, roles voter voter replica", "remove node/state/members.0",
			 "link node/state/members.0 to node/state/members.1"),
		CASE("an older record proves nothing if the newer one is damaged",
			 "refused: *did not stop as the only voter", "mirrored state",
			 "write state of cluster 7, node 1, roles replica voter replica", "damage node/state/state at byte 4156"),
		CASE("a stored witness keeps the primary from leaving",
			 "refused: *did not stop as the only voter",
			 "write state of cluster 7, node 1, roles replica voter witness"),
		CASE("the only stored voter has to be this node",
			 "refused: *did not stop as the only voter",
			 "write state of cluster 7, node 0, roles replica voter replica"),
		CASE("a removed member does not count as a voter",
			 "done: *plain primary", "write state of cluster 7, node 1, roles removed voter replica"),
		CASE("a replica that is about to become a voter counts as one",
			 "refused: *did not stop as the only voter", "present roles=replica voter replica",
			 "write state of cluster 7, node 1, roles replica voter voter"),
		CASE("another voter is found in the second file of the member list too",
			 "refused: *did not stop as the only voter", "list number=1",
			 "write state of cluster 7, node 1, roles replica voter voter"),
		CASE("only the member list that the state file names counts",
			 "done: *plain primary", "write state of cluster 7, node 1, roles voter voter voter", "list number=1",
			 "write state of cluster 7, node 1, roles replica voter replica"),
		CASE("a fixed list of two nodes keeps the primary from leaving",
			 "refused: *did not stop as the only voter", "fixed list=2",
			 "write state of cluster 7, node 1, roles replica voter replica"),
		CASE("the only node of a fixed list can leave",
			 "done: *plain primary", "fixed list=1", "write state of cluster 7, node 0"),
		CASE("a voter that is added while the primary stops keeps it from leaving",
			 "failed: *did not stop as the only voter",
			 "at hold: write state of cluster 7, node 1, roles replica voter voter", "expect file data/standby.signal"),
		CASE("if the server would not start, nobody is demoted or stopped",
			 "refused: *would not start", "trial fails", VOTERS, "--yes", "expect no output <sent ",
			 "expect no output <hold"),
		CASE("the primary ends failover only with --yes",
			 "refused: *ends automatic failover", VOTERS, "no --yes"),
		CASE("the roles are given back if other voters remain after the demotions",
			 "refused: *changed the membership meanwhile*roles back", VOTERS, "--yes"),
		CASE("a demotion is not repeated after the local connection is lost",
			 "refused: *could not make the other nodes replicas", VOTERS, "--yes", "report make_replica as demote",
			 "at demote: own is lost", "expect no output <demote>*<demote>"),
		CASE("the command stays unfinished if the primary comes back as a standby",
			 "failed: *is a standby", "answer is_standby with is_standby=t", "expect file data/" OWN_CONFIG_FILE),
		CASE("the primary keeps a copied slot, without its label",
			 "done: ", COPY_OF_SLOT, "expect file data/pg_replslot/copy",
			 "expect no file data/pg_replslot/copy/" SLOT_LABEL_FILE),
		CASE("a dry run says that failover would end",
			 "done: *would end failover", VOTERS, "--dry-run", "expect no output is down"),
		CASE("a dry run names a node that is down",
			 "done: *node 2 is down", VOTERS, "--dry-run", "answer other_voters with node_id=2,reachable=f"),
		CASE("a primary that does not tell its state directory cannot leave",
			 "refused: *no other primary was found", "answer state_directory with an error"),
		CASE("a primary that cannot list the other nodes cannot leave",
			 "refused: *no other primary was found", "answer other_voters with an error"),
		CASE("a primary whose connection is lost while voters are counted cannot leave",
			 "refused: *no other primary was found", VOTERS, "report voters as ask", "at ask: own is lost"),
		CASE("a primary with too old an extension is refused",
			 "refused: *needs version 0.3", "answer status_for_leave with an error", NO_SUCH_VIEW)
	};

	RUN_CASES(ctl_commands_leave, node, primary, cases);
}

static void
test_standby(void **state)
{
	static const char *const standby[] = {AS_A_STANDBY, NULL};
	static const Case cases[] = {
		CASE("a standby is tried, stopped, and started as a plain standby",
			 "done: *<trial>*<hold>*as a plain server*plain standby", "expect file data/standby.signal"),
		CASE("the timeline file, the secret and pg_leader's settings are removed",
			 "done: ", "expect no file data/" TIMELINE_FILE, "expect no file node/secret",
			 "expect no file data/" OWN_CONFIG_FILE),
		CASE("a former primary keeps no links to its unlogged tables",
			 "done: ", "create data/" KEPT_UNLOGGED_FILE " with text base/5/9",
			 "create data/base/5/" KEPT_UNLOGGED_PREFIX "9", "expect no file data/base/5/" KEPT_UNLOGGED_PREFIX "9",
			 "expect no file data/" KEPT_UNLOGGED_FILE),
		CASE("a standby that loses its signal file while it stops stays a standby",
			 "done: ", "at hold: remove data/standby.signal", "expect file data/standby.signal"),
		CASE("a standby that gets a primary's guard while it stops stays a standby",
			 "done: ", "at hold: create data/standby.signal with text " GUARD_SENTINEL,
			 "expect file data/standby.signal"),
		CASE("a standby does not leave without a primary",
			 "refused: *no other primary was found", "no primary"),
		CASE("a server with a primary's guard does not leave as a standby",
			 "refused: *no other primary was found", "create data/standby.signal with text " GUARD_SENTINEL),
		CASE("a server that is still starting does not leave",
			 "refused: *no other primary was found", STATUS("starting", "voter", "0")),
		CASE("a standby ends failover only with --yes",
			 "refused: *ends automatic failover", VOTERS, "no --yes"),
		CASE("a standby that follows another leader does not end failover",
			 "refused: *does not hear the primary", VOTERS, STATUS("streaming", "voter", "2"), "--yes"),
		CASE("a standby that hears no leader does not end failover",
			 "refused: *does not hear the primary", VOTERS, STATUS("streaming", "voter", ""), "--yes"),
		CASE("a standby that may not change roles has to leave after the primary",
			 "refused: *cannot leave before the primary", VOTERS, "answer may_end_failover with no rows"),
		CASE("a removed node leaves without ending failover",
			 "done: *plain standby", VOTERS, STATUS("streaming", "removed", "")),
		CASE("failover is not ended if the primary fails to tell whether the node is a member",
			 "refused: *could not get an answer", VOTERS, OWN_ROW, "answer is_member with an error"),
		CASE("failover is not ended if the node fails to tell its address",
			 "refused: *could not get an answer", VOTERS, "answer own_member with an error"),
		CASE("a standby does not leave if it fails to tell its state",
			 "refused: *The server has refused", "answer status_for_leave with an error"),
		CASE("a node that the primary does not list leaves without ending failover",
			 "done: *no longer a member", VOTERS, OWN_ROW),
		CASE("a failed start puts all files back",
			 "refused: *could not start", "start fails"),

		/* Only pg_leader's own files go. */
		CASE("a copied slot is removed",
			 "done: ", COPY_OF_SLOT, "expect no file data/pg_replslot/*"),
		CASE("a copied slot is also found behind a slot of the server's own",
			 "done: ", "create data/pg_replslot/a/state", COPY_OF_SLOT, "expect no file data/pg_replslot/copy"),
		CASE("other files stay, even beside pg_leader's or with a similar name",
			 "done: ", "create data/pg_leader.notes", "expect file data/pg_leader.notes", "create node/notes",
			 "expect file node/notes"),
		CASE("a slot without a label stays",
			 "done: ", "create data/pg_replslot/own/state", "expect file data/pg_replslot/own/state"),
		CASE("a slot that is not labeled as a copy stays",
			 "done: ", "create data/pg_replslot/own/" SLOT_LABEL_FILE " with text own\n",
			 "expect file data/pg_replslot/own"),
		CASE("another file in the state directory stays",
			 "done: ", "create node/state/notes", "expect file node/state/notes", "expect no file node/state/state"),
		CASE("the password file and saved WAL stay",
			 "done: ", "create node/pgpass", "expect file node/pgpass", "create data/pg_leader.saved/wal",
			 "expect file data/pg_leader.saved/wal"),
		CASE("a state directory that another server has locked stays",
			 "done: *is in use, and is not removed", "lock node/state/" STATE_LOCK_NAME,
			 "expect file node/state/state"),
		CASE("a lock file that nobody holds goes with the state directory",
			 "done: ", "create node/state/" STATE_LOCK_NAME, "expect no file node/state"),
		CASE("a lost connection to the primary is tried again",
			 "done: *plain standby", "primary is lost", "at pause: no primary is lost"),
		CASE("a standby with too old an extension is refused",
			 "refused: *needs version 0.3", VOTERS, "answer status_for_leave with an error", NO_SUCH_VIEW),
		CASE("a node that the primary still lists needs --yes",
			 "refused: *ends automatic failover", VOTERS, IS_MEMBER, "no --yes"),
		CASE("a node that the primary does not list need not hear a leader",
			 "done: *no longer a member", VOTERS, OWN_ROW, STATUS("streaming", "voter", "")),
		CASE("a standby waits until it hears the primary",
			 "refused: *ends automatic", VOTERS, UNHEARD, "at pause: " STATUS("streaming", "voter", "0"), "no --yes"),
		CASE("losing the primary while the standby waits to hear a leader is reported",
			 "refused: *could not get an answer", VOTERS, UNHEARD, "at pause: primary is lost"),
		CASE("losing the local server while the standby waits to hear a leader is reported",
			 "refused: *no other primary was found", VOTERS, UNHEARD, "at pause: own is lost"),
		CASE("losing the local server while it is asked for its address is reported",
			 "refused: *no other primary was found", VOTERS, "report own_member as ask", "at ask: own is lost"),
		CASE("a lost connection is not taken for a missing privilege",
			 "refused: *could not get an answer", VOTERS, "answer may_end_failover with an error",
			 "report may_end_failover as ask", "at ask: primary is lost"),
		CASE("the missing privilege does not matter once the primary has left",
			 "done: *plain standby", VOTERS, "answer may_end_failover with no rows", "report may_end_failover as ask",
			 "at ask: plain primary"),
		CASE("a primary that is down is not taken for one that refuses the login",
			 "refused: *could not get an answer", VOTERS, "primary is down"),
		CASE("a standby whose login is refused has to leave after the primary",
			 "refused: *cannot leave before the primary", VOTERS, "primary is down", "login is refused")
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

/* An earlier run has taken pg_leader out of the configuration, and recorded the role. */
static void
test_repeated_run(void **state)
{
	static const char *const half_left[] = {"create data/postgresql.conf", STOPPED,
	"create data/standby.signal with text " GUARD_SENTINEL, NULL};
	static const Case cases[] = {
		CASE("a server that was recorded as the primary loses its guard",
			 "done: *plain primary", "configure pg_leaderctl.leaving = 'primary'",
			 "expect no file data/standby.signal"),
		CASE("a server that was recorded as a standby stays one",
			 "done: *plain standby", "configure pg_leaderctl.leaving = 'standby'", "expect file data/standby.signal"),
		CASE("a server that was recorded as a standby gets its signal file back",
			 "done: *plain standby", "configure pg_leaderctl.leaving = 'standby'", "remove data/standby.signal",
			 "expect file data/standby.signal"),
		CASE("a recorded primary that the user has made a standby since stays one",
			 "done: ", "configure pg_leaderctl.leaving = 'primary'", "create data/standby.signal",
			 "expect file data/standby.signal")
	};

	RUN_CASES(ctl_commands_leave, node, half_left, cases);
}

static void
test_witness(void **state)
{
	static const char *const witness[] = {"configure pg_leader.witness = on", NULL};
	static const Case cases[] = {
		CASE("a witness that has been made a replica is stopped",
			 "done: *witness is stopped", STATUS("", "replica", "0"), "expect no file data/postmaster.pid"),
		CASE("a witness that has been removed is stopped",
			 "done: *witness is stopped", STATUS("", "removed", "0")),
		CASE("a witness does not take a failed query for the lack of a leader",
			 "refused: *The server has refused", "answer status_for_leave with an error", "--yes"),
		CASE("a witness that votes under a leader does not leave",
			 "refused: *may still need this witness*on a node with data", STATUS("", "witness", "0")),
		CASE("a witness that votes under a leader does not leave with --yes either",
			 "refused: *may still need this witness*on a node with data", STATUS("", "witness", "0"), "--yes"),
		CASE("a witness that hears no leader needs --yes",
			 "refused: *may still need this witness*add --yes", STATUS("", "witness", ""), "no --yes"),
		CASE("a witness that hears no leader leaves with --yes",
			 "done: *witness is stopped", STATUS("", "witness", ""), "--yes")
	};

	RUN_CASES(ctl_commands_leave, node, witness, cases);
}

int
PQgetCopyData(PGconn *conn, char **buffer, int async)
{
	return (int) strtol(fact("streamed bytes", "1"), NULL, 10);
}

bool
ctl_answer_await(PGconn *connection)
{
	take_steps_at("wait");
	pg_usleep(1000000);
	return true;
}

PGresult *
ctl_answer_take(PGconn *connection)
{
	return PQmakeEmptyPGresult(NULL, holds("timeline ends") ? PGRES_TUPLES_OK : PGRES_FATAL_ERROR);
}

#define REPLAYED(lsn, is_streaming)	"answer stream_progress with replayed=" lsn ",is_streaming=" is_streaming
#define BEHIND(state, lsn) \
	"answer status_for_leave on own with server_state=" state ",node_role=voter,leader_id=0,timeline=2,lsn=" lsn \
	",note="

/* Without pg_leader, a standby is neither rewound nor given missing WAL. */
static void
test_standby_has_to_be_able_to_stream(void **state)
{
	static const char *const standby[] = {
		BEHIND("recovering", "1/0"), ONE_VOTER, "report start_replication(0/FFFFFFFF, 2) on primary as stream", NULL
	};
	static const Case cases[] = {
		CASE("a standby that does not stream first tries whether it could",
			 "done: *<stream>*plain standby"),
		CASE("a standby whose stream the primary refuses is told to reinit",
			 "refused: *could not stream*reinit", "answer start_replication with an error"),
		CASE("a refused stream also counts with --yes and a plain primary",
			 "refused: *could not stream*reinit", "answer start_replication with an error", "--yes", "plain primary"),
		CASE("a stream that ends at once with an error is a refusal",
			 "refused: *could not stream", "streamed bytes=-1"),
		CASE("a stream that is silent, and then ends with an error, is a refusal",
			 "refused: *could not stream", "streamed bytes=0", "at wait: streamed bytes=-1"),
		CASE("a stream that ends with its timeline is accepted",
			 "done: *plain standby", "streamed bytes=-1", "timeline ends"),
		CASE("a lost connection is not taken for a refused stream",
			 "refused: *could not get an answer", "streamed bytes=-2", "at stream: primary is lost"),
		CASE("a standby that streams already is not tried",
			 "done: *plain standby", BEHIND("streaming", "1/0"), "expect no output <stream"),
		CASE("a standby that does not know its position does not leave",
			 "refused: *no other primary was found", BEHIND("recovering", "")),
		CASE("a standby that cannot be asked does not leave",
			 "refused: *no other primary was found", "own is lost"),
		CASE("the command fails if the plain standby never streams",
			 "failed: *has left the cluster, but does not stream",
			 "answer stream_progress with replayed=0/1,is_streaming=f"),
		CASE("the command waits until the plain standby streams",
			 "done: *plain standby", REPLAYED("0/1", "f"), "at pause: at pause: at pause: " REPLAYED("0/1", "t")),
		CASE("--timeout=0 still leaves the plain standby time to stream",
			 "done: *plain standby", "--timeout=0", REPLAYED("0/1", "f"), "at pause: " REPLAYED("0/1", "t")),
		CASE("progress of the replay renews the timeout",
			 "done: *plain standby", "--timeout=1", REPLAYED("0/1", "f"), "at pause: " REPLAYED("0/2", "f"),
			 "at pause: at pause: " REPLAYED("0/2", "t"))
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

#define NO_DEMOTION	"answer make_replica with an error"
#define TWO_OTHERS \
	"answer other_voters with node_id=2,reachable=t,wanted_role=voter|node_id=3,reachable=t,wanted_role=witness"
#define COPIES(count, version) \
	"answer status with node_id=0,min_copies=" count ",membership_version=" version

/* The server is a standby, and the primary is node 0. */
static void
test_failover_ends_before_the_server_leaves(void **state)
{
	static const char *const standby[] = {
		STATUS("streaming", "voter", "0"), VOTERS, "--yes", "answer is_primary_node with a row",
		"answer may_end_failover with a row", "report make_replica as demote",
		"report store_membership as store", "report require_one_copy as one copy",
		"report restore_min_copies(2) as two copies", NULL
	};
	static const Case cases[] = {
		CASE("the others are demoted after the trial, and before the stop",
			 "done: *<trial>*<demote>*<hold>*plain standby", "at demote: " ONE_VOTER, "expect no output <store",
			 "expect no output <one copy"),
		CASE("the member list is stored, and min_copies lowered, before the demotions",
			 "done: *<store>*<one copy>*<demote>", "at demote: " ONE_VOTER, COPIES("2", "0")),
		CASE("a dry run demotes nobody",
			 "done: *would end failover", "--dry-run", "expect no output <demote"),
		CASE("nobody is demoted if the primary has left already",
			 "done: *plain standby", "plain primary", "expect no output <demote"),
		CASE("nobody is demoted through a server that is no longer the primary",
			 "refused: *could not get an answer", "answer is_primary_node with no rows", "expect no output <demote"),
		CASE("the command fails if the primary cannot list the other nodes",
			 "refused: *could not get an answer", "answer other_voters with an error"),
		CASE("if voters remain, first the roles and then min_copies are restored",
			 "refused: *changed the membership meanwhile*restore_role(2, voter)*<two copies>", COPIES("2", "1"),
			 "expect no output <hold"),
		CASE("if min_copies cannot be restored, the hint has the command for that",
			 "refused: *could not restore min_copies*min-copies 2", COPIES("2", "1"),
			 "answer restore_min_copies(2) with an error"),
		CASE("the server is not stopped after a failed demotion",
			 "refused: *could not make the other nodes replicas", NO_DEMOTION, "expect no output <hold"),
		CASE("nobody is demoted if min_copies cannot be lowered",
			 "refused: *could not make", COPIES("2", "1"), "answer require_one_copy with an error",
			 "expect no output <demote"),
		CASE("a failed second demotion takes back the first",
			 "refused: *could not make*roles back", "answer make_replica(3) with an error", TWO_OTHERS),
		CASE("both a voter and a witness are demoted before the stop",
			 "done: *make_replica(2)*make_replica(3)*<hold>", TWO_OTHERS, "at demote: at demote: " ONE_VOTER),
		CASE("each node gets its own role back, in reverse order",
			 "refused: *roles back*restore_role(3, witness)*restore_role(2, voter)", TWO_OTHERS),
		CASE("nobody is demoted if the member list cannot be stored",
			 "refused: *could not make", COPIES("1", "0"), "answer store_membership with an error",
			 "expect no output <demote"),
		CASE("a node that stays a voter is not demoted a second time",
			 "refused: *changed the membership", "expect no output <demote>*<demote>"),
		CASE("the roles are not said to be given back while the primary is down",
			 "refused: *changed the membership*could not connect", "at demote: primary is down",
			 "expect no output roles back"),
		CASE("the roles are given back when the primary has returned",
			 "refused: *changed the membership*roles back", "at demote: primary is down",
			 "at demote: at pause: no primary is down"),
		CASE("a failed demotion does not wait for the primary to leave later",
			 "refused: *could not make", NO_DEMOTION, "at demote: at pause: plain primary"),
		CASE("a failed start gives the roles back",
			 "refused: *could not start*roles back", "at demote: " ONE_VOTER, "start fails"),

		/* The command on the primary's host has been faster. */
		CASE("a failed demotion does not matter if the primary has left meanwhile",
			 "done: *plain standby", NO_DEMOTION, "at demote: plain primary"),
		CASE("the connection that has found the plain primary is closed",
			 "done: *<demote>*<search>\n<close primary>", NO_DEMOTION, "at demote: plain primary", "trace connections"),
		CASE("no roles are given back through a primary that has left",
			 "refused: *could not start", "at demote: " ONE_VOTER, "start fails", "at hold: primary is down",
			 "at hold: plain primary", "expect no output roles back", "expect no output could not connect"),
		CASE("the search ends once the standby knows that the primary is the only voter",
			 "done: *plain standby", NO_DEMOTION, "at demote: no primary",
			 "at demote: answer voters on own with node_id=0", "expect no output <demote>*<search>*<search>"),
		CASE("a plain primary on another timeline does not excuse a failed demotion",
			 "refused: *could not make", NO_DEMOTION, "at demote: plain primary",
			 "at demote: timeline of the primary=4"),
		CASE("a failed demotion does not matter if the primary is the only voter by now",
			 "done: ", NO_DEMOTION, "at demote: answer voters on own with node_id=0"),
		CASE("a failed demotion counts if the only voter is another node",
			 "refused: *could not make", NO_DEMOTION, "at demote: answer voters on own with node_id=2"),
		CASE("the command fails if the primary goes down before the demotions",
			 "refused: *could not connect to the primary", "at trial: primary is down"),
		CASE("the demotions wait for a primary that is down for a while",
			 "done: *<demote>", "at trial: primary is down", "at search: at search: no primary is down",
			 "at demote: " ONE_VOTER),
		CASE("losing the primary during a demotion is a failure",
			 "refused: *could not make", "at demote: primary is lost"),
		CASE("a primary that vanishes does not excuse the remaining voters",
			 "refused: *changed the membership", "at demote: no primary"),
		CASE("without a primary, the standby waits to learn that failover has ended",
			 "done: ", NO_DEMOTION, "at demote: no primary", "at pause: answer voters on own with node_id=0")
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static void
test_each_wait_ends_at_the_timeout(void **state)
{
	static const char *const standby[] = {
		STATUS("streaming", "voter", "0"), VOTERS, "--yes", "answer is_primary_node with a row",
		"answer may_end_failover with a row", "report make_replica as demote", "--timeout=3", NULL
	};
	static const Case cases[] = {
		CASE("the wait for held WAL ends",
			 "refused: *waited 3.0 s for the WAL that this node holds", HELD_SEGMENT),
		CASE("the wait to hear the primary ends",
			 "refused: *waited 3.0 s for this server to hear the primary", UNHEARD),
		CASE("the wait for the primary before the demotions ends",
			 "refused: *waited 3.0 s for the primary", "at trial: primary is down"),
		CASE("the wait for a primary to give the roles back ends",
			 "refused: *changed the membership*waited 3.0 s for a primary", "at demote: primary is down"),
		CASE("the wait to restore min_copies ends",
			 "refused: *waited 3.0 s for enough voters for min_copies", COPIES("2", "1"),
			 "answer restore_min_copies(2) with an error"),
		CASE("the wait for the plain standby to stream ends",
			 "failed: *waited 3.0 s for this server to stream", "at demote: " ONE_VOTER, REPLAYED("", "f"))
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static void
test_order_of_the_changes(void **state)
{
	static const char *const standby[] = {STATUS("streaming", "voter", "0"), ONE_VOTER, "trace", NULL};
	static const Case cases[] = {
		CASE("the state, the timeline file and the secret go only after the start, in that order",
			 "done: *<hold>*<start*<remove node/state/state>*<remove data/" TIMELINE_FILE ">*<remove node/secret>"),
		CASE("the signal file is written before the configuration changes",
			 "done: *to data/standby.signal>*.conf>*<start", "at hold: remove data/standby.signal",
			 "expect no output .conf>*standby.signal>"),
		CASE("a copied slot is set aside before the start",
			 "done: *<rename data/pg_replslot/copy to data/pg_replslot/copy.tmp>*<start", COPY_OF_SLOT)
	};

	RUN_CASES(ctl_commands_leave, node, standby, cases);
}

static CtlExit
leave_and_show(Ctl *ctl)
{
	(void) ctl_commands_leave(ctl);
	printf("<%s>", ctl_editor_get(ctl_local_editor(ctl_local_find(ctl->local)), fact("name", NULL), "unset"));
	return CTL_YES;
}

/* These settings take effect again without pg_leader. */
static void
test_settings_of_a_plain_standby(void **state)
{
	static const char *const standby[] = {STATUS("streaming", "voter", "0"), ONE_VOTER, NULL};
	static const Case cases[] = {
		CASE("primary_conninfo names the present primary",
			 "done: *<host=h0>", "name=primary_conninfo", "configure primary_conninfo = 'host=former'"),
		CASE("a former recovery_target_timeline is removed",
			 "done: *<unset>", "name=recovery_target_timeline", "configure recovery_target_timeline = 2"),
		CASE("a former synchronous_standby_names is removed",
			 "done: *<unset>", "name=synchronous_standby_names", "configure synchronous_standby_names = 'a'"),
		CASE("a former primary_slot_name is removed",
			 "done: *<unset>", "name=primary_slot_name", "configure primary_slot_name = 'a'"),
		CASE("a former recovery_min_apply_delay is removed",
			 "done: *<unset>", "name=recovery_min_apply_delay", "configure recovery_min_apply_delay = 5"),
		CASE("other preloaded libraries stay",
			 "done: *<a>", "name=shared_preload_libraries", "configure shared_preload_libraries = 'a,pg_leader'"),
		CASE("wal_keep_size is set, since no slot keeps WAL any longer",
			 "done: *<1GB>", "name=wal_keep_size"),
		CASE("the user's wal_keep_size stays",
			 "done: *<5GB>", "name=wal_keep_size", "configure wal_keep_size = 5GB"),
		CASE("a former witness is read-only",
			 "done: *<on>", "name=default_transaction_read_only", "configure pg_leader.witness = on",
			 STATUS("", "removed", "0"))
	};

	RUN_CASES(leave_and_show, node, standby, cases);
}

static void
test_proxies_are_warned_of(void **state)
{
	static const Case cases[] = {
		CASE("a standby with an endpoint says that proxies lose it",
			 "done: *endpoint lose this standby", AS_A_STANDBY, ENDPOINT),
		CASE("the primary says so in a dry run too",
			 "done: *endpoint would lose the primary", AS_THE_PRIMARY, ENDPOINT, "--dry-run"),
		CASE("the primary says that its hook ends",
			 "done: *on_leader_change lose the primary", AS_THE_PRIMARY, HOOK),
		CASE("the hook of a standby leads no client there",
			 "done: ", AS_A_STANDBY, HOOK, "expect no output lose"),
		CASE("a primary with neither has nothing to say",
			 "done: ", AS_THE_PRIMARY, "expect no output lose")
	};

	RUN_CASES(ctl_commands_leave, node, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_server_has_to_be_a_node),
		TEST(test_primary),
		TEST(test_standby),
		TEST(test_repeated_run),
		TEST(test_witness),
		TEST(test_standby_has_to_be_able_to_stream),
		TEST(test_failover_ends_before_the_server_leaves),
		TEST(test_each_wait_ends_at_the_timeout),
		TEST(test_order_of_the_changes),
		TEST(test_settings_of_a_plain_standby),
		TEST(test_proxies_are_warned_of),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
