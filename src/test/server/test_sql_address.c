/*-------------------------------------------------------------------------
 *
 * test_sql_address.c
 *		Unit tests of the addresses that users give to nodes.
 *
 * If this broke, a membership could be stored with which nodes cannot talk, or start.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "auth/auth.h"
#include "guc_values.h"
#include "error_fixture.h"
#include "sql/sql_address.h"

#define SELF	0
#define NEW		1

static bool has_secret;

/* The server frees what the code allocates, with the memory's context. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

bool
auth_enabled(void)
{
	return has_secret;
}

static int
set_up(void **state)
{
	has_secret = true;
	guc_node_id = SELF;
	guc_port = 0;
	guc_listen_addresses = "";
	guc_allow_unauthenticated = false;
	return 0;
}

/* Give a node that address, while node 2 has that role at the other one. */
static void
give(int node_id, const char *text, const char *other, RaftNodeRole role)
{
	static MemberList list;
	PeerName	address;

	list.membership.count = 3;
	list.membership.members[2].role = role;
	sql_address_parse(other, &list.addresses[2]);
	sql_address_parse(text, &address);
	sql_address_check(&address, node_id, &list);
}

#define ASSERT_REFUSED(statement, reason) \
	do { \
		ASSERT_ERROR(statement, "node address"); \
		assert_non_null(strstr(error.detail, reason)); \
	} while (0)

static void
test_forms(void **state)
{
	PeerName	address;

	sql_address_parse(" [2001:db8::1]:5\n", &address);
	assert_string_equal(peers_format_name(&address), "[2001:db8::1]:5");
	ASSERT_REFUSED(sql_address_parse("db1", &address), "The port is missing.");
	ASSERT_REFUSED(sql_address_parse("db1:65536", &address), "outside 1 to 65535");
	ASSERT_REFUSED(sql_address_parse("db1:1, db2:1", &address), "more than one address");
	ASSERT_REFUSED(sql_address_parse("0.0.0.0:5", &address), "wildcard");
	ASSERT_REFUSED(sql_address_parse("[0::0]:5", &address), "wildcard");
}

static void
test_taken(void **state)
{
	ASSERT_REFUSED(give(NEW, "DB2:5", "db2:5", RAFT_NODE_REPLICA), "Node 2 has that address");
	ASSERT_REFUSED(give(NEW, "[2001:db8:0::1]:5", "[2001:db8::1]:5", RAFT_NODE_VOTER), "Node 2 has that address");
	give(NEW, "db2:6", "db2:5", RAFT_NODE_VOTER);
	give(NEW, "db2:5", "db2:5", RAFT_NODE_NONE);
	give(2, "db2:5", "db2:5", RAFT_NODE_VOTER);
}

static void
test_unreachable(void **state)
{
	ASSERT_REFUSED(give(NEW, "[2001:db8::1]:5", "192.0.2.1:5", RAFT_NODE_VOTER), "IPv6");
	ASSERT_REFUSED(give(NEW, "localhost:5", "192.0.2.1:5", RAFT_NODE_VOTER), "loopback");
	ASSERT_REFUSED(give(NEW, "192.0.2.1:5", "127.0.0.1:5", RAFT_NODE_VOTER), "loopback");

	/* A name may resolve to anything. */
	give(NEW, "db1:5", "[2001:db8::1]:5", RAFT_NODE_VOTER);
	give(NEW, "db1:5", "127.0.0.1:5", RAFT_NODE_VOTER);
}

static void
test_no_secret(void **state)
{
	has_secret = false;
	give(NEW, "127.0.0.2:5", "localhost:5", RAFT_NODE_VOTER);
	ASSERT_REFUSED(give(NEW, "db1:5", "localhost:5", RAFT_NODE_VOTER), "secret");
	ASSERT_REFUSED(give(NEW, "localhost:5", "db2:5", RAFT_NODE_VOTER), "secret");
	guc_allow_unauthenticated = true;
	give(NEW, "db1:5", "db2:5", RAFT_NODE_VOTER);
}

static void
test_own_address(void **state)
{
	guc_port = 5;
	ASSERT_REFUSED(give(SELF, "db0:6", "db2:5", RAFT_NODE_VOTER), "pg_leader.port");
	give(NEW, "db1:6", "db2:5", RAFT_NODE_VOTER);

	guc_listen_addresses = "127.0.0.1";
	ASSERT_REFUSED(give(SELF, "[::1]:5", "db2:5", RAFT_NODE_VOTER), "listen_addresses");
	ASSERT_REFUSED(give(SELF, "192.0.2.1:5", "db2:5", RAFT_NODE_VOTER), "listen_addresses");
	guc_listen_addresses = "[::]";
	give(SELF, "192.0.2.1:5", "db2:5", RAFT_NODE_VOTER);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_forms, set_up),
		cmocka_unit_test_setup(test_taken, set_up),
		cmocka_unit_test_setup(test_unreachable, set_up),
		cmocka_unit_test_setup(test_no_secret, set_up),
		cmocka_unit_test_setup(test_own_address, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
