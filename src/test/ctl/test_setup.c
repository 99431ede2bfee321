/*-------------------------------------------------------------------------
 *
 * test_setup.c
 *		Unit tests of when "pg_leaderctl setup" creates a cluster, joins one, or waits.
 *
 * If this broke, a host could create a second cluster, or an empty one beside a database that is in use.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/result.h"
#include "bin/run/commands.h"
#include "bin/run/run.h"
#include "bin/server/node_secrets.h"
#include "cluster_fixture.h"

#define SECRET		"0123456789abcdef0123456789abcdef"
#define PLEDGE		"node/" RUN_PLEDGE_FILE
#define SECOND		"--nodes=h2:5432,h1:5432"
#define UNUSED \
	"create data/PG_VERSION", "create data/postgresql.conf with text port = 5432\n", STATE "shut down", \
	"Latest checkpoint's NextOID=13000"
#define USED		"Latest checkpoint's NextOID=20000"
#define CREATES		"done: *<init with the given secret>"
#define JOINS		"done: *<join with the given secret>"
#define WAITS		"refused: *gave up waiting for "

/* The other host answers as the fact "answer" says, or else agrees. */
void
ctl_roll_call_ask(const Run *run)
{
	const char *word = fact("answer", run->has_draft ? "pledged" : "empty");

	unconstify(Run *, run)->failed_creator = fact("failed creator", NULL);
	event(run->has_draft ? "ask for pledges" : "roll call");
	run->nodes[run->self == run->nodes].answer = strcmp(word, "pledged") == 0 ? ANSWER_PLEDGED :
		strcmp(word, "empty") == 0 ? ANSWER_EMPTY : strcmp(word, "used") == 0 ? ANSWER_IN_USE :
		strcmp(word, "bound") == 0 ? ANSWER_BOUND : ANSWER_NONE;
}

/* A fact such as "login at h2" has the row of that server, or says why the login fails. */
void
ctl_roster_ask(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled)
{
	for (CtlNode *server = roster->nodes; server < roster->nodes + roster->count; server++)
	{
		const char *login = fact(psprintf("login at %s", server->server->host), "down");

		server->state = strchr(login, '=') ? CTL_ANSWERED : CTL_UNREACHABLE;
		server->result = strchr(login, '=') ? make_rows(login) : NULL;
		server->failure = strcmp(login, "refused") == 0 ? LOGIN_FAILURE_PASSWORD :
			strcmp(login, "starting") == 0 ? LOGIN_FAILURE_NOT_READY : LOGIN_FAILURE_NOT_LISTENING;
	}
}

void
ctl_roster_end(Ctl *roster)
{
}

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	return ctl_join_file_read(NULL);
}

static const char *
whose(const CtlJoinFile *file)
{
	return after(file->secret, SECRET) ? "the given" : "its own";
}

void
ctl_commands_init_with(CtlSetup *setup, const CtlJoinFile *secrets)
{
	event(psprintf("init with %s secret", whose(secrets)));
	if (holds("init fails"))
		exit(CTL_NO);
}

void
ctl_commands_join_with(CtlSetup *setup, CtlJoinFile *file)
{
	event(psprintf("join with %s secret", whose(file)));
	setup->node_id = 1;
	setup->role = fact("role of the node", "voter");
	setup->is_witness = strcmp(setup->role, "witness") == 0;
	setup->host = fact("host of the node", "h1");
	setup->pg_port = (int) strtol(fact("port of the node", "5432"), NULL, 10);
	setup->udp_port = 5433;
}

void
ctl_setup_check_settings(const CtlSetup *setup, const char *address, bool is_witness)
{
	if (holds("--set"))
		event("check");
	if (holds("--set is wrong"))
		pg_fatal("the server would not accept that");
}

void
ctl_roll_call_report_failure(const Run *run)
{
	event("report of failure");
}

static CtlExit
ctl_commands_set_up(Ctl *ctl)
{
	CtlLocalOptions options = *ctl->local;
	CtlExit		status;

	options.nodes = fact("--nodes", "h1:5432,h2:5432");
	options.secret_file = on_host("secret");
	ctl->local = &options;
	status = ctl_commands_setup(ctl);
	puts(ctl_result_has_changed() ? "changed" : "as before");
	ctl_result_print();
	return status;
}

static const char *const command[] = {"create secret with text " SECRET, "--address=h1", "--timeout=6", NULL};

static void
test_creation(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("row 1",
			 "done: <roll call>*<ask for pledges>*<init with the given secret>", "expect no file " PLEDGE),
		CASE("row 2",
			 "failed: *<init", "init fails", "expect file " PLEDGE),
		CASE("row 3",
			 "failed: *yet to confirm", "answer=empty", "expect no output <init", "expect file " PLEDGE),
		CASE("row 4",
			 WAITS "*h2:5432 does not answer", "answer=none"),
		CASE("row 5",
			 WAITS "*h2:5432 knows of a cluster", "answer=bound"),
		CASE("row 6",
			 WAITS "h2:5432 to create", "answer=used"),
		CASE("row 7",
			 "refused: *waited 6.0 s for h2:5432 to create", SECOND),
		CASE("row 8",
			 WAITS "h2:5432 to create", SECOND),
		CASE("row 9",
			 CREATES, UNUSED),
		CASE("row 10",
			 WAITS "h2:5432 to create", UNUSED, SECOND),
		CASE("row 11",
			 CREATES, UNUSED, USED, SECOND),
		CASE("row 12",
			 "refused: *more than one host*h1:5432, h2:5432", UNUSED, USED, "answer=used"),
		CASE("row 13",
			 "refused: *more than one host", UNUSED, SECOND, "answer=used", "at roll call: " USED),
		CASE("row 14",
			 "refused: *cannot be a witness", UNUSED, USED, SECOND, "--role=witness"),
		CASE("row 15",
			 "refused: *has port 6432", UNUSED, USED, "configure port = 6432"),
		CASE("row 16",
			 CREATES, UNUSED, "configure port = 6432"),

		/* This host has other files, or knows of a cluster. */
		CASE("row 17",
			 WAITS "*this node has a standby", "create data/notes"),
		CASE("row 18",
			 WAITS "*this node has a standby", UNUSED, "create data/standby.signal"),
		CASE("row 19",
			 WAITS "*this node has a standby", UNUSED, "create data/" TIMELINE_FILE),
		CASE("row 20",
			 WAITS "*this node knows", "create node/" NODE_JOIN_FILE),
		CASE("row 21",
			 WAITS "*this node knows", UNUSED, USED, "create node/" NODE_STATE "/"),
		CASE("row 22",
			 WAITS "*this node knows", "create " PLEDGE " with text " PLEDGE_MEMBER),
		CASE("row 23",
			 WAITS "h2:5432 to create*agreed to that in file", "create " PLEDGE " with text h2:5432/1",
			 "expect no output <roll call"),
		CASE("row 24",
			 WAITS "a primary", "create " PLEDGE " with text h2:5432/1", "--replace-data",
			 "expect no output agreed to that"),
		CASE("row 25",
			 WAITS "a primary", "datagrams=288PGLD\2", "expect no output <roll call>*<roll call>",
			 "expect no output agree on a new cluster"),
		CASE("row 26",
			 CREATES, "datagrams=288noise"),

		/* A host that is to replace a node never creates a cluster. */
		CASE("row 27",
			 WAITS "a primary", "--replace=0", "expect no output <roll call"),
		CASE("row 28",
			 WAITS "a primary", "--replace-name=lost", "expect no output <roll call"),

		/* An earlier run was interrupted. */
		CASE("row 29",
			 CREATES, "create " PLEDGE " with text h1:5432/1", "create node/" NODE_JOIN_FILE,
			 "create node/" CREATING_FILE),
		CASE("row 30",
			 WAITS "*does not answer", "create " PLEDGE " with text h1:5432/1", "answer=none"),

		CASE("row 31",
			 CREATES, "--dry-run", "expect no file " PLEDGE, "expect no output <ask for pledges"),
		CASE("row 32",
			 "done: *would wait for h2:5432 to create*changed", "--dry-run", SECOND),
		CASE("row 33",
			 "done: *would wait for *does not answer*changed", "--dry-run", "answer=none"),
		CASE("row 34",
			 "refused: *has no entry", "--address=h3"),
		CASE("row 35",
			 CREATES, "no --address")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

static void
test_no_host_waits_in_vain(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("row 36",
			 "refused: *would not accept", "--set is wrong", "expect no output <roll call"),
		CASE("row 37",
			 "refused: *would not accept", "--set is wrong", SECOND, "expect no output <roll call"),
		CASE("row 38",
			 "done: <check>*<roll call>*<init", "--set=a=1", "expect no output <check>*<check>",
			 "expect no output <report"),
		CASE("row 39",
			 "failed: *<init*<report of failure>", "init fails"),
		CASE("row 40",
			 "refused: *<init", "init fails", "--dry-run", "expect no output <report"),
		CASE("row 41",
			 "refused: *has port 6432*<report of failure>", UNUSED, USED, "configure port = 6432"),
		CASE("row 42",
			 "failed: *yet to confirm", "answer=empty", "expect no output <report"),
		CASE("row 43",
			 "refused: *h2:5432 could not create the cluster", SECOND, "failed creator=h2:5432",
			 "expect no output gave up", "expect no output <report")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

#define LEADS(leader, is_promoted)	"login at h2=leader_host=" leader ",leader_port=5432,is_promoted=" is_promoted
#define THIRD_REFUSES	"--nodes=h1:5432,h2:5432,h3:5432", "login at h3=refused", "datagrams=288PGLD\2"

static void
test_new_host_joins_only_a_primary(void **state)
{
	static const char *const empty[] = {"create data/", "answer=none", NULL};
	static const Case cases[] = {
		CASE("row 44",
			 JOINS, LEADS("h2", "t"), "expect no output <roll call"),
		CASE("row 45",
			 JOINS, LEADS("h2", "t"), "create " PLEDGE " with text h2:5432/1", "expect no file " PLEDGE),
		CASE("row 46",
			 JOINS, LEADS("h2", "t"), "at join with the given secret: create " PLEDGE " with text h2:5432/1",
			 "expect file " PLEDGE),
		CASE("row 47",
			 JOINS, LEADS("h3", "f")),
		CASE("row 48",
			 WAITS "a primary", LEADS("h2", "f"), "expect no output <roll call"),
		CASE("row 49",
			 WAITS "a primary", LEADS("h1", "f")),
		CASE("row 50",
			 WAITS "a primary", LEADS("10.0.0.1", "f"), "h1 is 10.0.0.1"),
		CASE("row 51",
			 WAITS "a primary", "login at h2=leader_host=,leader_port=,is_promoted=f"),

		/* A plain server refuses the login too. */
		CASE("row 52",
			 WAITS "*does not answer*refuses the nodes' login", "login at h2=refused"),
		CASE("row 53",
			 CREATES, "login at h2=refused", "no answer"),
		CASE("row 54",
			 WAITS "a primary", "login at h2=refused", "no answer", "--replace-data"),
		CASE("row 55",
			 JOINS, "login at h2=refused", "datagrams=288PGLD\2"),
		CASE("row 56",
			 WAITS "a primary", "login at h2=starting", "datagrams=288PGLD\2"),

		/* A refusal is not final while another server may yet lead. */
		CASE("row 57",
			 JOINS, THIRD_REFUSES),
		CASE("row 58",
			 WAITS "a primary", THIRD_REFUSES, LEADS("h2", "f")),
		CASE("row 59",
			 WAITS "a primary", THIRD_REFUSES, "login at h2=starting")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

static void
test_member_stays_what_it_is(void **state)
{
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t"), "expect no output <roll call", NULL};
	static const Case cases[] = {
		CASE("row 60",
			 "done: *keeps its secret*<join with its own secret>\nas before"),
		CASE("row 61",
			 "done: *<join with its own", STOPPED),
		CASE("row 62",
			 "done: *<join with its own", STOPPED, "--replace-data", "create data/recovery.signal",
			 "expect no output <start"),
		CASE("row 63",
			 "done: *would start the server\nchanged", STOPPED, "--dry-run"),
		CASE("row 64",
			 "done: *<join with its own", STOPPED, "--dry-run", "--replace-data", "expect no output would start"),
		CASE("row 65",
			 WAITS "a primary", "no login at h2"),
		CASE("row 66",
			 WAITS "a primary", "no login at h2", "create " PLEDGE " with text h2:5432/1",
			 "expect no output agreed to that"),
		CASE("row 67",
			 "done: *would wait for a primary\nchanged", "no login at h2", "--dry-run"),
		CASE("row 68",
			 "done: *<init with its own secret>", "create " PLEDGE " with text h1:5432/1", "create node/" CREATING_FILE,
			 "expect no file " PLEDGE),
		CASE("row 69",
			 "done: *<join with its own secret>\nchanged", "create " PLEDGE " with text h2:5432/1",
			 "expect no file " PLEDGE),
		CASE("row 70",
			 "refused: *init\" is unfinished", "create node/" CREATING_FILE),
		CASE("row 71",
			 JOINS, "create node/" JOINING_FILE, "create " PLEDGE " with text h1:5432/1"),
		CASE("row 72",
			 WAITS "a primary", "create node/" JOINING_FILE, "no login at h2"),
		CASE("row 73",
			 JOINS, "create node/" JOINING_FILE, "no login at h2",
			 "login at h1=leader_host=h1,leader_port=5432,is_promoted=t"),
		CASE("row 74",
			 "refused: *restored for an archive recovery", STOPPED, "create data/recovery.signal",
			 "expect no output <start"),
		CASE("row 75",
			 "refused: *major upgrade", STOPPED, UPGRADING, "remove data/global", "expect no output <start")
	};

	RUN_CASES(ctl_commands_set_up, member, command, cases);
}

#define DIFFERS(option, hint)	"done: *warning: *" hint "*\"differences\":[[]*{\"option\":\"" option "\"*" hint

static void
test_differences_are_reported(void **state)
{
	static const char *const empty[] = {"create data/", LEADS("h2", "t"), SECOND, NULL};
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t"), SECOND, NULL};
	static const Case cases[] = {
		CASE("row 76",
			 JOINS "*\"differences\":[[]]", "expect no output warning"),
		CASE("row 77",
			 JOINS, "--role=voter", "expect no output warning"),
		CASE("row 78",
			 JOINS, "role of the node=replica", "expect no output warning"),
		CASE("row 79",
			 DIFFERS("--role", "alter 1 --role=replica"), "--role=replica"),
		CASE("row 80",
			 DIFFERS("--role", "join --replace-data --role=witness /"), "--role=witness"),
		CASE("row 81",
			 DIFFERS("--role", "join --replace-data --role=voter /"), "--role=voter", "role of the node=witness"),
		CASE("row 82",
			 DIFFERS("--nodes", "alter 1 --address=h1:5433"), "host of the node=10.0.0.1"),
		CASE("row 83",
			 JOINS, "host of the node=10.0.0.1", "h1 is 10.0.0.1", "expect no output warning"),
		CASE("row 84",
			 DIFFERS("--nodes", "SET port = 5432"), "port of the node=6432")
	};
	static const Case of_member[] = {
		CASE("row 85",
			 DIFFERS("--secret-file", "pg_leaderctl secret") "*},{\"option\":\"--role\"*}]", "--role=replica")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
	RUN_CASES(ctl_commands_set_up, member, command, of_member);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_creation),
		TEST(test_no_host_waits_in_vain),
		TEST(test_new_host_joins_only_a_primary),
		TEST(test_member_stays_what_it_is),
		TEST(test_differences_are_reported),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
