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
	"+data/PG_VERSION", "+data/postgresql.conf=port = 5432\n", STATE "shut down", "Latest checkpoint's NextOID=13000"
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

static const char *const command[] = {"+secret=" SECRET, "--address=h1", "--timeout=6", NULL};

static void
test_creation(void **state)
{
	static const char *const empty[] = {"+data/", NULL};
	static const Case cases[] = {
		{"done: <roll call>*<ask for pledges>*<init with the given secret>", {"!" PLEDGE}},
		{"failed: *<init", {"init fails", "=" PLEDGE}},
		{"failed: *yet to confirm", {"answer=empty", "~<init", "=" PLEDGE}},
		{WAITS "*h2:5432 does not answer", {"answer=none"}},
		{WAITS "*h2:5432 knows of a cluster", {"answer=bound"}},
		{WAITS "h2:5432 to create", {"answer=used"}},
		{"refused: *waited 6.0 s for h2:5432 to create", {SECOND}},
		{WAITS "h2:5432 to create", {SECOND}},
		{CREATES, {UNUSED}},
		{WAITS "h2:5432 to create", {UNUSED, SECOND}},
		{CREATES, {UNUSED, USED, SECOND}},
		{"refused: *more than one host*h1:5432, h2:5432", {UNUSED, USED, "answer=used"}},
		{"refused: *more than one host", {UNUSED, SECOND, "answer=used", "at roll call: " USED}},
		{"refused: *cannot be a witness", {UNUSED, USED, SECOND, "--role=witness"}},
		{"refused: *has port 6432", {UNUSED, USED, "%port = 6432"}},
		{CREATES, {UNUSED, "%port = 6432"}},

		/* This host has other files, or knows of a cluster. */
		{WAITS "*this node has a standby", {"+data/notes"}},
		{WAITS "*this node has a standby", {UNUSED, "+data/standby.signal"}},
		{WAITS "*this node has a standby", {UNUSED, "+data/" TIMELINE_FILE}},
		{WAITS "*this node knows", {"+node/" NODE_JOIN_FILE}},
		{WAITS "*this node knows", {UNUSED, USED, "+node/" NODE_STATE "/"}},
		{WAITS "*this node knows", {"+" PLEDGE "=" PLEDGE_MEMBER}},
		{WAITS "h2:5432 to create*agreed to that in file", {"+" PLEDGE "=h2:5432/1", "~<roll call"}},
		{WAITS "a primary", {"+" PLEDGE "=h2:5432/1", "--replace-data", "~agreed to that"}},
		{WAITS "a primary", {"datagrams=288PGLD\2", "~<roll call>*<roll call>", "~agree on a new cluster"}},
		{CREATES, {"datagrams=288noise"}},

		/* A host that is to replace a node never creates a cluster. */
		{WAITS "a primary", {"--replace=0", "~<roll call"}},
		{WAITS "a primary", {"--replace-name=lost", "~<roll call"}},

		/* An earlier run was interrupted. */
		{CREATES, {"+" PLEDGE "=h1:5432/1", "+node/" NODE_JOIN_FILE, "+node/" CREATING_FILE}},
		{WAITS "*does not answer", {"+" PLEDGE "=h1:5432/1", "answer=none"}},

		{CREATES, {"--dry-run", "!" PLEDGE, "~<ask for pledges"}},
		{"done: *would wait for h2:5432 to create*changed", {"--dry-run", SECOND}},
		{"done: *would wait for *does not answer*changed", {"--dry-run", "answer=none"}},
		{"refused: *has no entry", {"--address=h3"}},
		{CREATES, {"no --address"}}
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

static void
test_no_host_waits_in_vain(void **state)
{
	static const char *const empty[] = {"+data/", NULL};
	static const Case cases[] = {
		{"refused: *would not accept", {"--set is wrong", "~<roll call"}},
		{"refused: *would not accept", {"--set is wrong", SECOND, "~<roll call"}},
		{"done: <check>*<roll call>*<init", {"--set=a=1", "~<check>*<check>", "~<report"}},
		{"failed: *<init*<report of failure>", {"init fails"}},
		{"refused: *<init", {"init fails", "--dry-run", "~<report"}},
		{"refused: *has port 6432*<report of failure>", {UNUSED, USED, "%port = 6432"}},
		{"failed: *yet to confirm", {"answer=empty", "~<report"}},
		{"refused: *h2:5432 could not create the cluster", {SECOND, "failed creator=h2:5432", "~gave up", "~<report"}}
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

#define LEADS(leader, is_promoted)	"login at h2=leader_host=" leader ",leader_port=5432,is_promoted=" is_promoted
#define THIRD_REFUSES	"--nodes=h1:5432,h2:5432,h3:5432", "login at h3=refused", "datagrams=288PGLD\2"

static void
test_new_host_joins_only_a_primary(void **state)
{
	static const char *const empty[] = {"+data/", "answer=none", NULL};
	static const Case cases[] = {
		{JOINS, {LEADS("h2", "t"), "~<roll call"}},
		{JOINS, {LEADS("h2", "t"), "+" PLEDGE "=h2:5432/1", "!" PLEDGE}},
		{JOINS, {LEADS("h2", "t"), "at join with the given secret: +" PLEDGE "=h2:5432/1", "=" PLEDGE}},
		{JOINS, {LEADS("h3", "f")}},
		{WAITS "a primary", {LEADS("h2", "f"), "~<roll call"}},
		{WAITS "a primary", {LEADS("h1", "f")}},
		{WAITS "a primary", {LEADS("10.0.0.1", "f"), "h1 is 10.0.0.1"}},
		{WAITS "a primary", {"login at h2=leader_host=,leader_port=,is_promoted=f"}},

		/* A plain server refuses the login too. */
		{WAITS "*does not answer*refuses the nodes' login", {"login at h2=refused"}},
		{CREATES, {"login at h2=refused", "no answer"}},
		{WAITS "a primary", {"login at h2=refused", "no answer", "--replace-data"}},
		{JOINS, {"login at h2=refused", "datagrams=288PGLD\2"}},
		{WAITS "a primary", {"login at h2=starting", "datagrams=288PGLD\2"}},

		/* A refusal is not final while another server may yet lead. */
		{JOINS, {THIRD_REFUSES}},
		{WAITS "a primary", {THIRD_REFUSES, LEADS("h2", "f")}},
		{WAITS "a primary", {THIRD_REFUSES, "login at h2=starting"}}
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

static void
test_member_stays_what_it_is(void **state)
{
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t"), "~<roll call", NULL};
	static const Case cases[] = {
		{"done: *keeps its secret*<join with its own secret>\nas before"},
		{"done: *<join with its own", {STOPPED}},
		{"done: *<join with its own", {STOPPED, "--replace-data", "+data/recovery.signal", "~<start"}},
		{"done: *would start the server\nchanged", {STOPPED, "--dry-run"}},
		{"done: *<join with its own", {STOPPED, "--dry-run", "--replace-data", "~would start"}},
		{WAITS "a primary", {"no login at h2"}},
		{WAITS "a primary", {"no login at h2", "+" PLEDGE "=h2:5432/1", "~agreed to that"}},
		{"done: *would wait for a primary\nchanged", {"no login at h2", "--dry-run"}},
		{"done: *<init with its own secret>", {"+" PLEDGE "=h1:5432/1", "+node/" CREATING_FILE, "!" PLEDGE}},
		{"done: *<join with its own secret>\nchanged", {"+" PLEDGE "=h2:5432/1", "!" PLEDGE}},
		{"refused: *init\" is unfinished", {"+node/" CREATING_FILE}},
		{JOINS, {"+node/" JOINING_FILE, "+" PLEDGE "=h1:5432/1"}},
		{WAITS "a primary", {"+node/" JOINING_FILE, "no login at h2"}},
		{JOINS, {"+node/" JOINING_FILE, "no login at h2", "login at h1=leader_host=h1,leader_port=5432,is_promoted=t"}},
		{"refused: *restored for an archive recovery", {STOPPED, "+data/recovery.signal", "~<start"}},
		{"refused: *major upgrade", {STOPPED, UPGRADING, "-data/global", "~<start"}}
	};

	RUN_CASES(ctl_commands_set_up, member, command, cases);
}

#define DIFFERS(option, hint)	"done: *warning: *" hint "*\"differences\":[[]*{\"option\":\"" option "\"*" hint

static void
test_differences_are_reported(void **state)
{
	static const char *const empty[] = {"+data/", LEADS("h2", "t"), SECOND, NULL};
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t"), SECOND, NULL};
	static const Case cases[] = {
		{JOINS "*\"differences\":[[]]", {"~warning"}},
		{JOINS, {"--role=voter", "~warning"}},
		{JOINS, {"role of the node=replica", "~warning"}},
		{DIFFERS("--role", "alter 1 --role=replica"), {"--role=replica"}},
		{DIFFERS("--role", "join --replace-data --role=witness /"), {"--role=witness"}},
		{DIFFERS("--role", "join --replace-data --role=voter /"), {"--role=voter", "role of the node=witness"}},
		{DIFFERS("--nodes", "alter 1 --address=h1:5433"), {"host of the node=10.0.0.1"}},
		{JOINS, {"host of the node=10.0.0.1", "h1 is 10.0.0.1", "~warning"}},
		{DIFFERS("--nodes", "SET port = 5432"), {"port of the node=6432"}}
	};
	static const Case of_member[] = {
		{DIFFERS("--secret-file", "pg_leaderctl secret") "*},{\"option\":\"--role\"*}]", {"--role=replica"}}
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
