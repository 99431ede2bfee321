/*-------------------------------------------------------------------------
 *
 * test_local.c
 *		Unit tests of how the commands tell whether a server runs and whose files it names, and of how they stop it.
 *
 * If this broke, a command would move the data of a running server, or change the state of another one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#define REAL_LOCAL_SERVER

#include "bin/lib/program.h"
#include "bin/server/owner.h"
#include "host_fixture.h"

#define OWNER		"node/" NODE_OWNER_FILE

static const char *const server[] = {"+data/PG_VERSION=15", "+data/postgresql.conf", NULL};

void
ctl_owner_become(const char *data_directory, const char *config_directory, const char *unit)
{
}

static CtlLocal *
find(void)
{
	const CtlLocalOptions options = {.directory = on_host("data")};

	setenv("PG_CLUSTER_CONF_ROOT", on_host("etc"), 1);
	return ctl_local_find_to_read(&options);
}

static CtlExit
tell_node_directory(Ctl *ctl)
{
	const CtlLocal *local;

	if (holds("configured"))
		take_step(psprintf("%%pg_leader.secret_file = '%s'", on_host("node/secret")));
	if (holds("owner"))
		take_step(psprintf("+" OWNER "=%s", on_host(fact("owner", NULL))));
	local = find();
	printf("<%s>%s", within_host(local->node_directory), local->has_copied_configuration ? "copy" : "own");
	return CTL_YES;
}

static void
test_node_directory_of_another_server_is_not_used(void **state)
{
	static const Case cases[] = {
		{"done: <node>own", {"configured"}},
		{"done: <data.pg_leader>copy", {"configured", "owner=source", "+source/"}},
		{"done: <node>own", {"configured", "owner=moved"}},
		{"done: <data.pg_leader>own", {"configured", "-" OWNER}},
		{"done: <data.pg_leader>own"},
		{"done: <data/" INNER_NODE_DIRECTORY ">", {"^data"}},
		{"done: <data/" INNER_NODE_DIRECTORY ">", {"+data/" INNER_NODE_DIRECTORY "/"}},
		{"done: <data.pg_leader>", {"^data", "+data.pg_leader/"}}
	};

	RUN_CASES(tell_node_directory, server, NULL, cases);
}

/* Plays "pg_ctl stop", whose own verdict counts for nothing. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	*output = pg_strdup("");
	event(start_lock_is_taken(on_host("data")) ? "hold" : "stop");
	if (!holds("server goes on"))
		take_step(STOPPED);
	return true;
}

/* The command itself plays the postmaster, if it works in the data directory. */
static CtlExit
keep_stopped(Ctl *ctl)
{
	const CtlLocal *local = find();

	if (holds("process"))
		take_step(psprintf(RUNNING "=%s%d\n", fact("process", NULL), (int) getpid()));
	if (holds("served by run"))
		assert_int_equal(flock(open(on_host("data.pg_leader/" RUN_LOCK_FILE), O_RDONLY), LOCK_SH), 0);
	ctl_postmaster_keep_stopped(local);
	if (holds("again"))
		ctl_postmaster_keep_stopped(local);
	if (holds("allow"))
		ctl_postmaster_allow_start();
	puts(start_lock_is_taken(local->data_directory) ? "locked" : "free");
	return CTL_YES;
}

static void
test_server_is_stopped_and_stays_so(void **state)
{
	static const char *const running[] = {"process", "working directory=data", "+data.pg_leader/" RUN_LOCK_FILE, NULL};
	static const Case cases[] = {
		{"done: stopping the server\n<hold>\nlocked"},
		{"done: *<hold>\nlocked", {"again"}},
		{"done: *<hold>\nfree", {"allow"}},
		{"done: *<hold>\nlocked", {"process=-"}},
		{"done: locked", {"no process"}},
		{"done: locked", {"working directory=node", "=data/postmaster.pid"}},
		{"refused: *<hold>*<hold>*could not stop", {"server goes on"}},
		{"done: *<hold>*<hold>\nlocked", {"server goes on", "at hold: at hold: no server goes on"}},
		{"refused: *server of a container", {"served by run", "~<hold"}}
	};

	RUN_CASES(keep_stopped, server, running, cases);
}

static CtlExit
remove_guard(Ctl *ctl)
{
	puts(ctl_local_is_standby(find()) ? "standby" : "no standby");
	ctl_local_remove_guard(find());
	return CTL_YES;
}

static void
test_only_a_guard_is_removed(void **state)
{
	static const Case cases[] = {
		{"done: no standby"},
		{"done: standby", {"+data/standby.signal", "=data/standby.signal"}},
		{"done: standby", {"+data/standby.signal=own", "=data/standby.signal"}},
		{"done: no standby", {"+data/standby.signal=" GUARD_MARK, "!data/standby.signal"}},
		{"done: no standby", {"+other", "@data/standby.signal=other", "!data/standby.signal", "=other"}},
		{"done: ", {"+data/" PROMOTION_FILE "=" GUARD_MARK, "!data/" PROMOTION_FILE}}
	};

	RUN_CASES(remove_guard, server, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_node_directory_of_another_server_is_not_used),
		TEST(test_server_is_stopped_and_stays_so),
		TEST(test_only_a_guard_is_removed),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
