/*-------------------------------------------------------------------------
 *
 * test_member_name.c
 *		Unit tests of what a member's walreceiver is called.
 *
 * If this broke, any client that may replicate could take the name of a node that
 * is down, and confirm commits that nobody else has.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "auth/auth.h"
#include "error_fixture.h"
#include "failover/peer/member_name.h"
#include "shared_fixture.h"

#define FOLLOWER	0			/* also this node, unless a test says
								 * otherwise */
#define LEADER		1
#define TERM		7

static const char *secret;		/* of this process; NULL: none */

void
auth_reload(const char *path, int elevel)
{
}

bool
auth_enabled(void)
{
	return secret != NULL;
}

/* A sum of the letters of statement and secret. */
bool
auth_prove(const char *statement, char proof[AUTH_PROOF_LENGTH + 1])
{
	unsigned long long sum = 0;

	for (const char *letter = psprintf("%s%s", statement, secret); *letter != '\0'; letter++)
		sum = sum * 31 + *letter;
	snprintf(proof, AUTH_PROOF_LENGTH + 1, "%016llx%016llx", sum, ~sum);
	return true;
}

bool
auth_is_proof(const char *statement, const char *proof, size_t length)
{
	char		expected[AUTH_PROOF_LENGTH + 1];

	return auth_prove(statement, expected) && strlen(proof) == length && strncmp(proof, expected, length) == 0;
}

static PublishedState published;

/* Of the follower's workers; the leader has accepted it. */
static void
begin_session(uint64 session)
{
	published.peers[FOLLOWER].session = session;
	shared_state->published.peers[FOLLOWER].session = session;
}

static int
set_up(void **state)
{
	secret = "a secret";
	guc_node_id = FOLLOWER;
	memset(&published, 0, sizeof(published));
	published.raft.leader_id = LEADER;
	published.raft.leader_term = TERM;
	for (int i = 0; i < guc_peers.count; i++)
		published.peers[i].proves_streams = PROOFS_FOR_ONE_USE;
	begin_session(1);
	return 0;
}

/* The leader looks at it. */
static bool
is_genuine(const char *name)
{
	bool		result;

	guc_node_id = LEADER;
	result = member_name_is_genuine(&published, name);
	guc_node_id = FOLLOWER;
	return result;
}

static void
test_proof(void **state)
{
	char	   *name = member_name_make(&published);

	assert_int_equal(member_name_node(name), FOLLOWER);
	assert_true(is_genuine(name));
	member_name_cut(name);
	assert_string_equal(name, "pg_leader_0");
	assert_false(is_genuine(name));
	assert_false(is_genuine("pg_leader_0 0123456789abcdef0123456789abcdef"));
}

/* It is no use to another node, at another leader, or later. */
static void
test_proof_of_something_else(void **state)
{
	char	   *name = member_name_make(&published);

	published.raft.leader_term++;
	assert_false(is_genuine(name));
	published.raft.leader_term--;
	name[strlen(MEMBER_NAME_PREFIX)] = '2';
	assert_int_equal(member_name_node(name), 2);
	assert_false(is_genuine(name));
	name[strlen(MEMBER_NAME_PREFIX)] = '0';
	guc_node_id = 2;
	assert_false(member_name_is_genuine(&published, name));
	secret = "another";
	assert_false(is_genuine(name));
	secret = "a secret";
	assert_true(is_genuine(name));
}

static void
test_one_use(void **state)
{
	char	   *unused = member_name_make(&published);
	char	   *used = member_name_make(&published);
	char	   *next = member_name_make(&published);

	assert_true(is_genuine(used));
	assert_false(is_genuine(used));
	assert_false(is_genuine(unused));

	/* Another serial number needs another tag. */
	strchr(used, ' ')[1] = 'f';
	assert_false(is_genuine(used));

	/*
	 * The follower restarts, and counts from zero.  A walsender may not know
	 * yet.
	 */
	shared_state->published.peers[FOLLOWER].session = 2;
	assert_false(is_genuine(next));
	begin_session(2);
	shared_state->failover.proofs_made = 0;
	assert_false(is_genuine(next));
	assert_true(is_genuine(member_name_make(&published)));
}

/* They count only while the follower is known to have no better ones. */
static void
test_proofs_for_a_term(void **state)
{
	char	   *name;

	published.peers[LEADER].proves_streams = PROOFS_FOR_TERM;
	name = member_name_make(&published);
	assert_string_equal(name, member_name_make(&published));
	assert_false(is_genuine(name));
	published.peers[FOLLOWER].proves_streams = PROOFS_FOR_TERM;
	assert_true(is_genuine(name));
	assert_true(is_genuine(name));
	published.peers[FOLLOWER].priority = -1;
	assert_false(is_genuine(name));
}

static void
test_incarnation(void **state)
{
	char	   *name;

	assert_int_equal(member_name_incarnation(member_name_make(&published)), 0);
	published.raft.incarnation = UINT64CONST(0xf00000000000002a);
	name = member_name_make(&published);
	assert_int_equal(member_name_node(name), FOLLOWER);
	assert_int_equal(member_name_incarnation(name), published.raft.incarnation);
	assert_true(is_genuine(member_name_make_probe(&published, LEADER)));

	/* The proof does not hold for the successor, nor for incarnation 0. */
	assert_false(is_genuine(psprintf("pg_leader_0:f00000000000002b%s", strchr(name, ' '))));
	assert_false(is_genuine(psprintf("pg_leader_0%s", strchr(name, ' '))));
	assert_true(is_genuine(name));
	member_name_cut(name);
	assert_string_equal(name, "pg_leader_0");

	secret = NULL;
	assert_string_equal(member_name_make(&published), "pg_leader_0:f00000000000002a");
}

/* A probe needs the secret as well, but its proof admits no stream. */
static void
test_proof_of_a_probe(void **state)
{
	char	   *name = member_name_make_probe(&published, LEADER);

	assert_int_equal(member_name_node(name), RAFT_NO_NODE);
	assert_int_equal(member_name_probing_node(name), FOLLOWER);
	assert_true(is_genuine(name));
	assert_false(is_genuine(strstr(name, MEMBER_NAME_PREFIX)));
	secret = "another";
	assert_false(is_genuine(name));
}

static void
test_versions_without_proofs(void **state)
{
	/* This one does not know a long name. */
	published.peers[LEADER].proves_streams = 0;
	assert_string_equal(member_name_make(&published), "pg_leader_0");

	/* Who is down may be of any version. */
	published.peers[FOLLOWER].proves_streams = 0;
	assert_true(is_genuine("pg_leader_0"));
	published.peers[FOLLOWER].priority = -1;
	assert_false(is_genuine("pg_leader_0"));
}

static void
test_without_a_secret(void **state)
{
	secret = NULL;
	assert_string_equal(member_name_make(&published), "pg_leader_0");
	assert_true(is_genuine("pg_leader_0"));
}

static void
test_names_of_others(void **state)
{
	static const char *const others[] = {
		"", "walreceiver", "pg_leader_", "pg_leader_x", "pg_leader_1x", "pg_leader_-1",
		"pg_leader_99", "pg_leader_ 1", "pg_leader_1:", "pg_leader_1:2a"
	};

	assert_int_equal(member_name_node(NULL), RAFT_NO_NODE);
	for (int i = 0; i < lengthof(others); i++)
		assert_int_equal(member_name_node(others[i]), RAFT_NO_NODE);
	assert_int_equal(member_name_node("pg_leader_2"), 2);
	assert_int_equal(member_name_node("PG_Leader_1"), 1);
}

static int
begin(void **state)
{
	shared_fixture_begin();
	return 0;
}

static int
end(void **state)
{
	shared_fixture_end();
	return 0;
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_proof, set_up),
		cmocka_unit_test_setup(test_proof_of_something_else, set_up),
		cmocka_unit_test_setup(test_one_use, set_up),
		cmocka_unit_test_setup(test_proofs_for_a_term, set_up),
		cmocka_unit_test_setup(test_incarnation, set_up),
		cmocka_unit_test_setup(test_proof_of_a_probe, set_up),
		cmocka_unit_test_setup(test_versions_without_proofs, set_up),
		cmocka_unit_test_setup(test_without_a_secret, set_up),
		cmocka_unit_test_setup(test_names_of_others, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, end);
}
