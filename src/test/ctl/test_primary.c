/*-------------------------------------------------------------------------
 *
 * test_primary.c
 *		Unit tests of which server "setup", "reinit" and "leave" take for the primary.
 *
 * If this broke, a node would replace its data by that of a standby, a deposed primary or another database.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/conninfo.h"
#include "bin/server/primary.h"
#include "host_fixture.h"
#include "port/checksum.h"

#define FOUND(host)		"done: " host ":5432 "

/* A connection has the name of its host. */
PGconn *
ctl_sql_open(const char *conninfo)
{
	bool		is_refused = holds("SQL is refused") && strstr(conninfo, "dbname=");

	return is_refused ? NULL : (PGconn *) ctl_conninfo_get(conninfo, "host");
}

PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user,
				const char *password, const char *tls, char **error)
{
	*error = pg_strdup("The login has failed.");
	return holds(psprintf("%s is down", host)) || (!database && holds("replication is refused")) ?
		NULL : (PGconn *) pg_strdup(host);
}

LoginFailure
ctl_sql_login_failure(void)
{
	return holds("wrong password") ? LOGIN_FAILURE_PASSWORD :
		holds("wrong certificate") ? LOGIN_FAILURE_TLS : LOGIN_FAILURE_NOT_LISTENING;
}

bool
ctl_answer_is_overdue(const PGconn *connection)
{
	return false;
}

char *
PQhostaddr(const PGconn *conn)
{
	return pg_strdup(fact(psprintf("address of %s", (const char *) conn), (const char *) conn));
}

Ctl *
ctl_roster_make(const char *login, int64 limit_us)
{
	Ctl		   *roster = pg_malloc0(sizeof(Ctl));

	roster->node_login = login;
	return roster;
}

CtlNode *
ctl_roster_node(Ctl *roster, const char *host, int port)
{
	CtlServer  *server = pg_malloc0(sizeof(CtlServer));

	server->host = pg_strdup(host);
	server->name = psprintf("%s:%d", host, port);
	for (int i = 0; i < roster->count; i++)
	{
		if (strcmp(roster->nodes[i].server->name, server->name) == 0)
			return &roster->nodes[i];
	}
	roster->nodes = pg_realloc(roster->nodes, (roster->count + 1) * sizeof(CtlNode));
	memset(&roster->nodes[roster->count], 0, sizeof(CtlNode));
	roster->nodes[roster->count].server = server;
	return &roster->nodes[roster->count++];
}

void
ctl_roster_ask(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled)
{
	for (CtlNode *node = roster->nodes; node < roster->nodes + roster->count; node++)
	{
		PGconn	   *connection = ctl_sql_connect(node->server->host, 0, "postgres", NULL, NULL, "", &node->message);

		node->result = connection && query ? ctl_sql_try(connection, query, NULL) : NULL;
		node->state = !connection ? CTL_UNREACHABLE : query && !node->result ? CTL_REFUSED : CTL_ANSWERED;

		/* An error may follow the rows, which the node then keeps. */
		if (holds(psprintf("%s fails after its rows", node->server->host)))
			node->state = CTL_REFUSED;
	}
}

void
ctl_roster_end(Ctl *roster)
{
}

LoginFailure
ctl_roster_failure(const CtlNode *node)
{
	return node->state == CTL_UNREACHABLE ? ctl_sql_login_failure() : LOGIN_FAILURE_NONE;
}

const char *
ctl_roster_error(const CtlNode *node)
{
	return node->message;
}

/* ----------
 * For a server that is to join
 * ----------
 */

#define STATUS_IN(id, host, leader_port, is_promoted, cluster) \
	"answer status_for_join on " host " with note=Note.,leader_host=h0,leader_port=" \
	leader_port ",is_promoted=" is_promoted ",cluster_name=" cluster ",cluster_id=" id
#define STATUS(...)			STATUS_IN("", __VA_ARGS__)
#define CONFIGURATION(rows)	"answer configuration with " rows, "answer configuration_and_layout with " rows

char *
ctl_join_file_checksum(const CtlJoinFile *file)
{
	return pg_strdup("77");
}

static CtlExit
find_for_join(Ctl *ctl)
{
	CtlJoinFile file = {.cluster_name = "test",.password = "word"};
	const CtlPrimary *primary;

	simple_string_list_append(&file.servers, "h2:5432");
	simple_string_list_append(&file.servers, "h0:5432");
	primary = ctl_primary_find_for_join(ctl, &file, "");
	printf("%s %s %u <%s> <%s>", primary->name, primary->system_identifier, primary->timeline, primary->history,
		   primary->owner);
	return CTL_YES;
}

static void
test_primary_of_the_join_file(void **state)
{
	static const char *const cluster[] = {
		STATUS("h0", "5432", "t", "test"), STATUS("h2", "5432", "f", "test"),
		"answer identify_system on h0 with systemid=42,timeline=3",
		"answer timeline_history(3) on h0 with content=history", "answer read_file(" OWNER_FILE ") on h0 with bytes=37",
		CONFIGURATION("kind=checksum,name=,value=77"), NULL
	};
	static const Case cases[] = {
		CASE("the primary is found, with its identifier, timeline, history and cluster ID",
			 FOUND("h0") "42 3 <history> <7>"),
		CASE("a server that is down is passed over",
			 FOUND("h0"), "h2 is down"),
		CASE("the leader's address counts, and not that of the server that answers",
			 FOUND("h0"), STATUS("h2", "5432", "t", "test")),
		CASE("the first timeline has no history",
			 FOUND("h0") "42 1 <>", "answer identify_system with systemid=42,timeline=1"),
		CASE("a leader that is still in recovery is no primary",
			 "refused: *could not find a primary", STATUS("h0", "5432", "f", "test")),
		CASE("the promotion of the leader is awaited",
			 FOUND("h0"), STATUS("h0", "5432", "f", "test"), "at pause: " STATUS("h0", "5432", "t", "test")),
		CASE("a leader whose port is unknown is no primary",
			 "refused: *could not find a primary", STATUS("h0", "", "t", "test"), "h2 is down"),
		CASE("a leader that is down is no primary",
			 "refused: *could not find a primary", "h0 is down"),
		CASE("a wrong password is reported as such",
			 "refused: *does not accept the password", "h0 is down", "wrong password"),
		CASE("if no server answers, the command fails at once",
			 "refused: *could not connect to server h2", "h0 is down", "h2 is down", "expect no output waited"),
		CASE("by default, a primary is awaited for 20 seconds",
			 "refused: *waited 20.0 s for a primary*could not find", "h0 is down"),
		CASE("--timeout prolongs the wait for a primary",
			 "refused: *waited 120.0 s for a primary*could not find", "h0 is down", "--timeout=120"),
		CASE("with --timeout, the command also waits if no server answers",
			 "refused: waited 2.0 s for a primary*could not connect", "h0 is down", "h2 is down", "--timeout=2"),
		CASE("a primary that starts within --timeout is found",
			 FOUND("h0"), "h0 is down", "h2 is down", "--timeout=2", "at pause: no h0 is down"),
		CASE("a wrong password ends the wait at once",
			 "refused: *does not accept the password", "h0 is down", "wrong password", "--timeout=2",
			 "expect no output waited"),
		CASE("so does a handshake that fails again and again",
			 "refused: *could not establish TLS", "h0 is down", "h2 is down", "wrong certificate", "--timeout=60",
			 "expect no output waited"),
		CASE("one that fails once does not",
			 FOUND("h0"), "h0 is down", "h2 is down", "wrong certificate", "--timeout=2", "at pause: no h0 is down"),
		CASE("the wait gives a node's note as its reason",
			 "refused: waiting for a primary.  Server h2:5432 reports: Note.", "h0 is down"),
		CASE("the primary of another cluster is refused",
			 "refused: *belongs to cluster \"other\"", STATUS("h0", "5432", "t", "other")),
		CASE("servers of two clusters with one name are refused",
			 "refused: *h2:5432 and h0:5432 belong to different clusters",
			 STATUS_IN("7", "h0", "5432", "t", "test"), STATUS_IN("8", "h2", "5432", "t", "test")),
		CASE("--host chooses one of them",
			 FOUND("h0"), "--host=h0",
			 STATUS_IN("7", "h0", "5432", "t", "test"), STATUS_IN("8", "h2", "5432", "t", "test")),
		CASE("servers with one cluster ID are accepted",
			 FOUND("h0"), STATUS_IN("7", "h0", "5432", "t", "test"),
			 STATUS_IN("7", "h2", "5432", "f", "test")),
		CASE("a server that does not tell its cluster's ID is no obstacle",
			 FOUND("h0"), STATUS_IN("7", "h0", "5432", "t", "test")),
		CASE("nor is what remains of a cluster without a leader",
			 FOUND("h0"), STATUS_IN("7", "h0", "5432", "t", "test"), STATUS_IN("8", "h2", "", "f", "test")),
		CASE("nor is an answer that has ended in an error",
			 FOUND("h0"), STATUS_IN("7", "h0", "5432", "t", "test"), STATUS_IN("8", "h2", "5432", "t", "test"),
			 "h2 fails after its rows"),
		CASE("a primary that refuses replication is reported",
			 "refused: *could not connect to server h0", "replication is refused"),
		CASE("a primary that does not identify itself is refused",
			 "refused: *IDENTIFY_SYSTEM", "answer identify_system with an error"),
		CASE("a primary that does not send its history is refused",
			 "refused: *TIMELINE_HISTORY", "answer timeline_history with an error"),
		CASE("a primary that has not recorded its cluster's ID is refused",
			 "refused: *has not recorded the ID", "answer read_file with bytes="),
		CASE("a primary with another secret is refused",
			 "refused: *secret in the join file", CONFIGURATION("kind=checksum,name=,value=78")),
		CASE("a setting is not taken for the checksum of the secret",
			 "refused: *secret in the join file", CONFIGURATION("kind=setting,name=,value=77")),
		CASE("either of the primary's two secrets is accepted",
			 FOUND("h0"), CONFIGURATION("kind=checksum,name=,value=78|kind=checksum,name=,value=77")),
		CASE("a primary that cannot tell its layout is accepted",
			 FOUND("h0"), "answer configuration_and_layout with an error"),
		CASE("an empty entry in --host is refused",
			 "refused: *invalid host or port", "--host=h0,"),

		/* The server writes the file while it is read. */
		CASE("a file is read until two readings agree",
			 "done: *<8>", "report read_file as read", "at read: at read: answer read_file with bytes=38"),
		CASE("--host names the servers to ask",
			 FOUND("h0"), "--host=h0"),
		CASE("the servers of the file are not asked while one of --host runs",
			 "refused: *could not find a primary", "--host=h3", STATUS("h3", "", "f", "test")),
		CASE("they are asked if it is down",
			 FOUND("h0"), "--host=h3", "h3 is down"),
		CASE("an invalid --port is refused",
			 "refused: *invalid host or port", "--host=h0", "--port=x"),
		CASE("the history of the first timeline is not asked for",
			 FOUND("h0") "42 1 <>", "answer identify_system with systemid=42,timeline=1",
			 "answer timeline_history with an error")
	};

	RUN_CASES(find_for_join, cluster, NULL, cases);
}

/* ----------
 * For a standby
 * ----------
 */

#define SYSTEM(host, identifier, timeline) \
	"answer identify_system on " host " with systemid=" identifier ",timeline=" timeline
#define IS_PRIMARY(host)	"answer show(in_hot_standby) on " host " with value=off"
#define IS_STANDBY(host)	"answer show(in_hot_standby) on " host " with value=on"
#define HAS_ID(host, id)	"answer show(pg_leader.node_id) on " host " with value=" id
#define IS_PLAIN(host)		"answer show(pg_leader.failover) on " host " with an error", "sqlstate=42704"
#define LEADER(host)		"answer leader_address on own with leader_host=" host ",leader_port=5432"
#define OF_CLUSTER(host, id)	"answer cluster_id on " host " with cluster_id=" id
#define TWO_PRIMARIES		"refused: *are both primaries"

/* The offset of the version in a record of the state file. */
#define AT_VERSION			8

/* Writes a record of the next version over the first one of the state file.  Its last bytes are its checksum. */
static void
write_later_state(void)
{
	const StateRecord record = {0};
	uint8		bytes[STATE_RECORD_SIZE];
	uint32		crc;

	state_record_encode(&record, bytes);
	bytes[AT_VERSION] = STATE_RECORD_VERSION + 1;
	crc = checksum_of(bytes, sizeof(bytes) - sizeof(crc));
	for (size_t i = 0; i < sizeof(crc); i++)
		bytes[sizeof(bytes) - sizeof(crc) + i] = (uint8) (crc >> (8 * i));
	read_faults_paused++;
	write_bytes("node/state/" STATE_FILE_NAME, bytes, sizeof(bytes), 0);
	read_faults_paused--;
}

static CtlExit
find_for_standby(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);
	char	   *problems;
	const CtlPrimary *primary;

	if (holds("later state"))
		write_later_state();
	primary = ctl_primary_find_for_standby(ctl, local, TO_OWN, NULL, &problems);
	if (primary)
		printf("%s is node %d: %s", primary->name, primary->node_id, ctl_primary_conninfo(local, primary));
	else
		puts(problems);
	return primary ? CTL_YES : CTL_NO;
}

static void
test_primary_of_a_standby(void **state)
{
	static const char *const cluster[] = {
		"create data/standby.signal", "configure pg_leader.node_id = 1", "configure port = 5432", RUNNING,
		"Database system identifier=42", "answer other_servers with host=h0,port=5432|host=h2,port=5432",
		"answer show(pg_leader.failover) with value=on", SYSTEM("h0", "42", "3"), IS_PRIMARY("h0"), HAS_ID("h0", "0"),
		SYSTEM("h2", "42", "2"), IS_STANDBY("h2"), HAS_ID("h2", "2"), NULL
	};
	static const Case cases[] = {
		CASE("the primary is found among the members",
			 FOUND("h0") "is node 0"),
		CASE("a plain primary is found, and has no node ID",
			 FOUND("h0") "is node -1", IS_PLAIN("h0")),
		CASE("a lost connection is reported",
			 "refused: h0:5432: The server has refused", "h0 is lost"),
		CASE("a failed login is reported",
			 "refused: h0:5432: The login has failed", "h0 is down"),
		CASE("the primary of another database is not taken",
			 "refused: h0:5432: it has another database", SYSTEM("h0", "43", "3")),
		CASE("a standby is not taken",
			 "refused: h0:5432: it is a standby", IS_STANDBY("h0")),
		CASE("a server that does not tell whether it is a standby is not taken",
			 "refused: h0:5432: The server has refused", "answer show(in_hot_standby) with an error"),
		CASE("a failed query is not taken for a server without pg_leader",
			 "refused: h0:5432: The server has refused", "answer show(pg_leader.failover) with an error"),
		CASE("a failed query is not taken for node 0",
			 "refused: h0:5432: The server has refused", "answer show(pg_leader.node_id) with an error"),
		CASE("a lost connection is not taken for a server without pg_leader",
			 "refused: *h0:5432: The server", "report show(pg_leader.failover) as show", "at show: h0 is lost",
			 "answer show(pg_leader.failover) with an error"),
		CASE("a running standby cannot be the primary that has its ID",
			 FOUND("h0") "is node 1", HAS_ID("h0", "1")),
		CASE("a stopped server does not take a primary with its own ID",
			 "refused: h0:5432: it has the ID of this node", HAS_ID("h0", "1"), STOPPED),
		CASE("a server that is no standby does not take a primary with its own ID",
			 "refused: h0:5432: it has the ID of this node", HAS_ID("h0", "1"), "remove data/standby.signal"),

		/* Two servers are primaries. */
		CASE("a deposed primary on an earlier timeline is passed over",
			 FOUND("h0"), IS_PRIMARY("h2")),
		CASE("the node on the later timeline is taken, even if it is listed last",
			 FOUND("h2"), IS_PRIMARY("h2"), SYSTEM("h2", "42", "4")),
		CASE("a plain primary beside a leading node is refused",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h2")),
		CASE("a plain primary is not preferred for its later timeline",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h0")),
		CASE("two names of one server are not two primaries",
			 FOUND("h0"), IS_PRIMARY("h2"), IS_PLAIN("h0"), "address of h2=h0"),
		CASE("two ports of one host are two primaries",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h0"), "address of h2=h0", "--host=h0,h2:6432"),
		CASE("--host does not hide the leader that the local server knows",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h2"), LEADER("h0"), "--host=h2"),

		/* A plain standby must not pass for a member that confirms commits. */
		CASE("the application name of a member is dropped from primary_conninfo",
			 FOUND("h0") "*user=", "configure primary_conninfo = 'user=a application_name=pg_leader_1'",
			 "expect no output application_name"),
		CASE("the user's application name stays, but a former hostaddr does not",
			 FOUND("h0") "*application_name=", "configure primary_conninfo = 'hostaddr=::1 application_name=own'",
			 "expect no output hostaddr"),
		CASE("--port is refused without --host",
			 "refused: *option -p needs option -h", "--port=5432"),
		CASE("--host and --port name the server to ask",
			 FOUND("h0"), "--host=h0", "--port=5432"),
		CASE("an empty entry in --host is passed over",
			 FOUND("h0"), "--host=h0,")
	};
	static const char *const member[] = {
		"link data/pg_leader to node/state", "write state of cluster 7, node 1, roles voter voter voter",
		OF_CLUSTER("h0", "7"), OF_CLUSTER("h2", "8"), NULL
	};
	static const Case of_member[] = {
		CASE("the primary of this node's cluster is taken",
			 FOUND("h0")),
		CASE("that of a copy of the cluster is not",
			 "refused: h0:5432: it is of another cluster", OF_CLUSTER("h0", "8")),
		CASE("unless --host names it",
			 FOUND("h0"), OF_CLUSTER("h0", "8"), "--host=h0"),
		CASE("a copy is not preferred for its later timeline",
			 FOUND("h0"), IS_PRIMARY("h2"), SYSTEM("h2", "42", "4")),
		CASE("a copy that --host names is refused while this node has a leader",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), SYSTEM("h2", "42", "4"), LEADER("h0"), "--host=h2"),
		CASE("two copies that --host names are refused",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), OF_CLUSTER("h0", "9"), "--host=h0,h2"),
		CASE("a failed query does not pass for this cluster's ID",
			 "refused: h0:5432: The server has refused", "answer cluster_id with an error"),
		CASE("nor does a login that fails for the moment",
			 "refused: h0:5432: The server", "SQL is refused"),
		CASE("a login that is only for replication is enough",
			 FOUND("h0"), "SQL is refused", "wrong password"),
		CASE("so is a primary without the extension",
			 FOUND("h0"), OF_CLUSTER("h0", "")),
		CASE("but that is not preferred to a primary that has this cluster's ID",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), SYSTEM("h2", "42", "4"), OF_CLUSTER("h2", "")),
		CASE("a damaged state file tells no cluster",
			 "refused: *damaged", "create node/state/state with text x"),
		CASE("it is not needed if --host names one server",
			 FOUND("h0"), "create node/state/state with text x", "--host=h0"),
		CASE("the state file of a later version is not called damaged",
			 "failed: *written by a later version", "later state", "expect no output damaged"),
		CASE("a node with a fixed list does not read a member list that is left over",
			 FOUND("h0"), "fixed list=3", "write state of cluster 7, node 1"),
		CASE("the leader that this node hears is not asked",
			 FOUND("h0"), LEADER("h0"), "answer cluster_id with an error"),
		CASE("nor is a primary that has left the cluster",
			 FOUND("h0"), IS_PLAIN("h0"), "answer cluster_id with an error")
	};

	RUN_CASES(find_for_standby, cluster, NULL, cases);
	RUN_CASES(find_for_standby, cluster, member, of_member);
}

static CtlExit
print_setting(Ctl *ctl)
{
	const CtlPrimary primary = {.name = "h0:5432",.connection = TO_PRIMARY};

	printf("<%s>", ctl_primary_show(&primary, "ssl"));
	return CTL_YES;
}

static void
test_an_error_is_no_value_of_a_setting(void **state)
{
	static const char *const failing[] = {"answer show(ssl) with an error", NULL};
	static const Case cases[] = {
		CASE("a setting is read",
			 "done: <on>", "answer show(ssl) with value=on"),
		CASE("a setting that the server does not have is empty",
			 "done: <>", "sqlstate=42704"),
		CASE("any other error ends the command",
			 "refused: *could not read setting"),
		CASE("a lost connection is left to the caller",
			 "done: <>", "primary is lost")
	};

	RUN_CASES(print_setting, failing, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_an_error_is_no_value_of_a_setting),
		TEST(test_primary_of_the_join_file),
		TEST(test_primary_of_a_standby),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
