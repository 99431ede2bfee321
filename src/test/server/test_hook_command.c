/*-------------------------------------------------------------------------
 *
 * test_hook_command.c
 *		Unit tests of what a shell is given to run when the leader changes.
 *
 * If this broke, whoever can choose a host's name could run commands as the
 * server's user, or a script would act for the wrong leader.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "hook/hook_command.h"
#include "shared_fixture.h"

static char data_directory[] = "/data";
static char socket_directories[] = " \"/run/one\", /run/two";
static char cluster_name[] = "main";

/* What hook_command.c needs of the server. */
char	   *DataDir = data_directory;
char	   *Unix_socket_directories = socket_directories;
char		my_exec_path[MAXPGPATH] = "/programs/postgres";

static LeaderChange change = {
	.sequence = 7,.leader_id = 1,.leader_port = 5433,.term = 12,
	.role = "follower",.reason = "heard the leader",.old_leader = 2,
	.skipped = 3
};

static void
set_leader_host(const char *host)
{
	static MemberList list;

	strlcpy(list.addresses[1].host, host, PEER_HOST_MAX);
	members_publish(&list);
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	guc_cluster_name = cluster_name;
	set_leader_host("db1.example.net");
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static void
test_placeholders(void **state)
{
	LeaderChange none = change;

	assert_string_equal(hook_command_expand("x %n %l %o %t %r %h %p %%", &change),
						"x 0 1 2 12 follower db1.example.net 5433 %");

	/* Each is an argument still. */
	none.leader_id = RAFT_NO_NODE;
	none.leader_port = 0;
	assert_string_equal(hook_command_expand("x %l %h %p", &none), "x -1 - 0");

	assert_null(hook_command_fault("%n%%"));
	assert_string_equal(hook_command_fault("a %x b"), "%x b");
	assert_string_equal(hook_command_fault("100%"), "%");
}

/* The parser of pg_leader.cluster lets no such host pass; this is beside it. */
static void
test_nothing_for_the_shell_to_read(void **state)
{
	set_leader_host("a;b `c` $(d) 'e' \"f\"\n&|<>*");
	assert_string_equal(hook_command_expand("x %h", &change), "x abcdef");
}

static void
assert_variable(char **environment, const char *expected)
{
	for (; *environment != NULL; environment++)
	{
		if (strcmp(*environment, expected) == 0)
			return;
	}
	fail_msg("the environment has no \"%s\"", expected);
}

static void
test_environment(void **state)
{
	char	  **environment = hook_command_environment(&change, 4);
	LeaderChange own = change;

	assert_variable(environment, "PGDATA=/data");
	assert_variable(environment, "PGHOST=/run/one");
	assert_variable(environment, "PGPORT=5432");
	assert_variable(environment, "PG_LEADER_NODE_ID=0");
	assert_variable(environment, "PG_LEADER_LEADER_ID=1");
	assert_variable(environment, "PG_LEADER_OLD_LEADER_ID=2");
	assert_variable(environment, "PG_LEADER_TERM=12");
	assert_variable(environment, "PG_LEADER_IS_LEADER=false");
	assert_variable(environment, "PG_LEADER_LEADER_HOST=db1.example.net");
	assert_variable(environment, "PG_LEADER_SEQUENCE=7");
	assert_variable(environment, "PG_LEADER_ATTEMPT=4");
	assert_variable(environment, "PG_LEADER_SKIPPED=3");

	own.leader_id = SELF;
	assert_variable(hook_command_environment(&own, 1), "PG_LEADER_IS_LEADER=true");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_placeholders),
		TEST(test_nothing_for_the_shell_to_read),
		TEST(test_environment),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
