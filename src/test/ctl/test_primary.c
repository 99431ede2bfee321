/*-------------------------------------------------------------------------
 *
 * test_primary.c
 *		Unit tests of which server "join", "reinit" and "leave" take for the primary.
 *
 * If this broke, a node would replace its data by that of a standby, a deposed primary or another database.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/conninfo.h"
#include "bin/server/primary.h"
#include "host_fixture.h"

#define FOUND(host)		"done: " host ":5432 "

/* A connection has the name of its host. */
PGconn *
ctl_sql_open(const char *conninfo)
{
	return (PGconn *) ctl_conninfo_get(conninfo, "host");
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
	return holds("wrong password") ? LOGIN_FAILURE_PASSWORD : LOGIN_FAILURE_NOT_LISTENING;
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
	return pg_malloc0(sizeof(Ctl));
}

CtlNode *
ctl_roster_node(Ctl *roster, const char *host, int port)
{
	CtlServer  *server = pg_malloc0(sizeof(CtlServer));

	for (int i = 0; i < roster->count; i++)
	{
		if (strcmp(roster->nodes[i].server->host, host) == 0)
			return &roster->nodes[i];
	}
	server->host = pg_strdup(host);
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

#define STATUS(host, leader_port, is_promoted, cluster) \
	"?" host ": *is_leader AND NOT pg_is_in_recovery()) AS is_promoted => note=Note.,leader_host=h0,leader_port=" \
	leader_port ",is_promoted=" is_promoted ",cluster_name=" cluster
#define CONFIGURATION(rows)	"?pg_leader_get_configuration => " rows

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
		"?h0: IDENTIFY_SYSTEM => systemid=42,timeline=3", "?h0: TIMELINE_HISTORY 3 => content=history",
		"?h0: *pg_read_binary_file*<" OWNER_FILE "> => bytes=37", CONFIGURATION("kind=checksum,name=,value=77"), NULL
	};
	static const Case cases[] = {
		CASE("row 1",
			 FOUND("h0") "42 3 <history> <7>"),
		CASE("row 2",
			 FOUND("h0"), "h2 is down"),
		CASE("row 3",
			 FOUND("h0"), STATUS("h2", "5432", "t", "test")),
		CASE("row 4",
			 FOUND("h0") "42 1 <>", "?IDENTIFY_SYSTEM => systemid=42,timeline=1"),
		CASE("row 5",
			 "refused: *could not find a primary", STATUS("h0", "5432", "f", "test")),
		CASE("row 6",
			 FOUND("h0"), STATUS("h0", "5432", "f", "test"), "at pause: " STATUS("h0", "5432", "t", "test")),
		CASE("row 7",
			 "refused: *could not find a primary", STATUS("h0", "", "t", "test"), "h2 is down"),
		CASE("row 8",
			 "refused: *could not find a primary", "h0 is down"),
		CASE("row 9",
			 "refused: *does not accept the password", "h0 is down", "wrong password"),
		CASE("row 10",
			 "refused: *could not connect to server h2", "h0 is down", "h2 is down", "expect no output waited"),
		CASE("row 11",
			 "refused: *waited 20.0 s for a primary*could not find", "h0 is down"),
		CASE("row 12",
			 "refused: *waited 120.0 s for a primary*could not find", "h0 is down", "--timeout=120"),
		CASE("row 13",
			 "refused: waited 2.0 s for a primary*could not connect", "h0 is down", "h2 is down", "--timeout=2"),
		CASE("row 14",
			 FOUND("h0"), "h0 is down", "h2 is down", "--timeout=2", "at pause: no h0 is down"),
		CASE("row 15",
			 "refused: *does not accept the password", "h0 is down", "wrong password", "--timeout=2",
			 "expect no output waited"),
		CASE("row 16",
			 "refused: *belongs to cluster \"other\"", STATUS("h0", "5432", "t", "other")),
		CASE("row 17",
			 "refused: *could not connect to server h0", "replication is refused"),
		CASE("row 18",
			 "refused: *IDENTIFY_SYSTEM", "?IDENTIFY_SYSTEM => error"),
		CASE("row 19",
			 "refused: *TIMELINE_HISTORY", "?TIMELINE_HISTORY => error"),
		CASE("row 20",
			 "refused: *has not recorded the ID", "?pg_read_binary_file => bytes="),
		CASE("row 21",
			 "refused: *secret in the join file", CONFIGURATION("kind=checksum,name=,value=78")),
		CASE("row 22",
			 "refused: *secret in the join file", CONFIGURATION("kind=setting,name=,value=77")),
		CASE("row 23",
			 FOUND("h0"), CONFIGURATION("kind=checksum,name=,value=78|kind=checksum,name=,value=77")),
		CASE("row 24",
			 FOUND("h0"), "?pg_leader_get_layout => error"),
		CASE("row 25",
			 "refused: *invalid host or port", "--host=h0,"),

		/* The server writes the file while it is read. */
		CASE("row 26",
			 "done: *<8>", "&read=pg_read_binary_file", "at read: at read: ?pg_read_binary_file => bytes=38"),
		CASE("row 27",
			 FOUND("h0"), "--host=h0"),
		CASE("row 28",
			 "refused: *invalid host or port", "--host=h0", "--port=x"),
		CASE("row 29",
			 FOUND("h0") "42 1 <>", "?IDENTIFY_SYSTEM => systemid=42,timeline=1", "?TIMELINE_HISTORY => error")
	};

	RUN_CASES(find_for_join, cluster, NULL, cases);
}

/* ----------
 * For a standby
 * ----------
 */

#define SYSTEM(host, identifier, timeline)	"?" host ": IDENTIFY_SYSTEM => systemid=" identifier ",timeline=" timeline
#define IS_PRIMARY(host)	"?" host ": SHOW in_hot_standby => value=off"
#define IS_STANDBY(host)	"?" host ": SHOW in_hot_standby => value=on"
#define HAS_ID(host, id)	"?" host ": SHOW pg_leader.node_id => value=" id
#define IS_PLAIN(host)		"?" host ": SHOW pg_leader.failover => error"
#define LEADER(host)		"?own: SELECT leader_host => leader_host=" host ",leader_port=5432"
#define TWO_PRIMARIES		"refused: *are both primaries"

static CtlExit
find_for_standby(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);
	char	   *problems;
	const CtlPrimary *primary = ctl_primary_find_for_standby(ctl, local, TO_OWN, NULL, &problems);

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
		"Database system identifier=42", "?pg_leader_get_servers => host=h0,port=5432|host=h2,port=5432",
		"?SHOW pg_leader.failover => value=on", SYSTEM("h0", "42", "3"), IS_PRIMARY("h0"), HAS_ID("h0", "0"),
		SYSTEM("h2", "42", "2"), IS_STANDBY("h2"), HAS_ID("h2", "2"), NULL
	};
	static const Case cases[] = {
		CASE("row 30",
			 FOUND("h0") "is node 0"),
		CASE("row 31",
			 FOUND("h0") "is node -1", IS_PLAIN("h0")),
		CASE("row 32",
			 "refused: h0:5432: The server has refused", "h0 is lost"),
		CASE("row 33",
			 "refused: h0:5432: The login has failed", "h0 is down"),
		CASE("row 34",
			 "refused: h0:5432: it has another database", SYSTEM("h0", "43", "3")),
		CASE("row 35",
			 "refused: h0:5432: it is a standby", IS_STANDBY("h0")),
		CASE("row 36",
			 "refused: h0:5432: it is a standby", "?SHOW in_hot_standby => error"),
		CASE("row 37",
			 "refused: *h0:5432: The server", "&show=SHOW pg_leader.failover", "at show: h0 is lost", IS_PLAIN("h0")),
		CASE("row 38",
			 FOUND("h0") "is node 1", HAS_ID("h0", "1")),
		CASE("row 39",
			 "refused: h0:5432: it has the ID of this node", HAS_ID("h0", "1"), STOPPED),
		CASE("row 40",
			 "refused: h0:5432: it has the ID of this node", HAS_ID("h0", "1"), "remove data/standby.signal"),

		/* Two servers are primaries. */
		CASE("row 41",
			 FOUND("h0"), IS_PRIMARY("h2")),
		CASE("row 42",
			 FOUND("h2"), IS_PRIMARY("h2"), SYSTEM("h2", "42", "4")),
		CASE("row 43",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h2")),
		CASE("row 44",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h0")),
		CASE("row 45",
			 FOUND("h0"), IS_PRIMARY("h2"), IS_PLAIN("h0"), "address of h2=h0"),
		CASE("row 46",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h0"), "address of h2=h0", "--host=h0,h2:6432"),
		CASE("row 47",
			 TWO_PRIMARIES, IS_PRIMARY("h2"), IS_PLAIN("h2"), LEADER("h0"), "--host=h2"),

		/* A plain standby must not pass for a member that confirms commits. */
		CASE("row 48",
			 FOUND("h0") "*user=", "configure primary_conninfo = 'user=a application_name=pg_leader_1'",
			 "expect no output application_name"),
		CASE("row 49",
			 FOUND("h0") "*application_name=", "configure primary_conninfo = 'hostaddr=::1 application_name=own'",
			 "expect no output hostaddr"),
		CASE("row 50",
			 "refused: *option -p needs option -h", "--port=5432"),
		CASE("row 51",
			 FOUND("h0"), "--host=h0", "--port=5432"),
		CASE("row 52",
			 FOUND("h0"), "--host=h0,")
	};

	RUN_CASES(find_for_standby, cluster, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_primary_of_the_join_file),
		TEST(test_primary_of_a_standby),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
