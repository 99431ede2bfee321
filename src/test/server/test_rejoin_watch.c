/*-------------------------------------------------------------------------
 *
 * test_rejoin_watch.c
 *		Unit tests of the warnings about a rejoin, and of when the check of the nodes' role counts as settled.
 *
 * If this broke, one failed connection would hide a missing privilege for ten minutes, or a host that
 * pg_hba.conf refuses would fill the log with failed logins.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/rejoin/rejoin_watch.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/varlena.h"

char	   *PrimaryConnInfo = "";
int			PostPortNumber = 5432;

/* What the server does with the login and with the query. */
static LoginFailure login_result;
static bool query_fails;
static int	missing_privileges;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* No test calls these five, but AddressSanitizer keeps the variables that need them from being dropped. */
void
failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE])
{
	abort();
}

void
failover_note_set(NoteTopic topic, const char *sentence)
{
	abort();
}

bool
SplitDirectoriesString(char *rawstring, char separator, List **namelist)
{
	abort();
}

bool
parse_bool(const char *value, bool *result)
{
	abort();
}

bool
parse_int(const char *value, int *result, int flags, const char **hintmsg)
{
	abort();
}

const MemberList *
members_current(void)
{
	static MemberList members;

	return &members;
}

char *
conninfo_for_rejoin(const char *conninfo, const char *host, int port, bool is_replication)
{
	return "";
}

bool
client_connect(Client *client, const char *conninfo)
{
	client->failure = login_result;
	client->error = login_result == LOGIN_FAILURE_NONE ? NULL : "no login";
	return client->error == NULL;
}

bool
client_ask(Client *client, const char *query)
{
	if (query_fails)
		client->error = "no answer";
	return client->error == NULL;
}

const char *
client_value(const Client *client, int column)
{
	return "pg_ls_dir";
}

char *
client_close(Client *client)
{
	return client->error;
}

int
PQntuples(const PGresult *result)
{
	return missing_privileges;
}

static bool
settles(LoginFailure login, bool fails, int missing)
{
	bool		is_settled = false;

	login_result = login;
	query_fails = fails;
	missing_privileges = missing;
	(void) check_role(&is_settled);
	return is_settled;
}

static void
test_an_answer_settles_unless_a_privilege_is_missing(void **state)
{
	assert_true(settles(LOGIN_FAILURE_NONE, false, 0));
	assert_false(settles(LOGIN_FAILURE_NONE, false, 1));
}

static void
test_a_transient_failure_settles_nothing(void **state)
{
	assert_false(settles(LOGIN_FAILURE_FULL, false, 0));
	assert_false(settles(LOGIN_FAILURE_NOT_READY, false, 0));
	assert_false(settles(LOGIN_FAILURE_NONE, true, 0));
}

static void
test_a_refusal_settles_unless_the_role_is_at_fault(void **state)
{
	assert_true(settles(LOGIN_FAILURE_NO_RULE, false, 0));
	assert_false(settles(LOGIN_FAILURE_ROLE, false, 0));
}

/* The names of the checks that find an obstacle. */
static const char *obstacles;

static char *
obstacle_of(const char *name)
{
	return strstr(obstacles, name) != NULL ? pstrdup(name) : NULL;
}

char *
file_obstacles_clone_source(void)
{
	return obstacle_of("unreadable");
}

char *
file_obstacles_rewind_source(void)
{
	return obstacle_of("special");
}

char *
program_check(const char *name)
{
	return obstacle_of(name);
}

/* Each obstacle hides those after it. */
static void
test_the_most_serious_obstacle_is_reported(void **state)
{
	static const char *const names[] = {
		"pg_ls_dir", "special", "pg_rewind", "pg_basebackup", "unreadable"
	};
	const Checks all = {.of_role = true};
	Outcome		outcome;

	assert_true(settles(LOGIN_FAILURE_NONE, false, 0));
	obstacles = "";
	assert_string_equal(find_obstacle(&all, &outcome), "");
	missing_privileges = 1;
	for (int i = 0; i < lengthof(names); i++)
	{
		obstacles = psprintf("%s %s", obstacles, names[i]);
		assert_non_null(strstr(find_obstacle(&all, &outcome), names[i]));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_an_answer_settles_unless_a_privilege_is_missing),
		cmocka_unit_test(test_a_transient_failure_settles_nothing),
		cmocka_unit_test(test_a_refusal_settles_unless_the_role_is_at_fault),
		cmocka_unit_test(test_the_most_serious_obstacle_is_reported),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
