/*-------------------------------------------------------------------------
 *
 * test_rejoin_logins.c
 *		Unit tests of how long the source of a rewind or clone says that it goes on.
 *
 * If this broke, an administrator would be told to wait for a node whose server has ended, or to start one that is
 * being rewound.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/clone_rules.h"
#include "failover/peer/rejoin_logins.h"
#include "failover/server/conninfo.h"
#include "internals/client_port.h"
#include "internals/session_hook.h"
#include "internals/shmem_hook.h"
#include "port/clock.h"
#include "storage/ipc.h"
#include "storage/shmem.h"

#define OF_NODE(id)		REJOIN_APPLICATION_NAME CLONE_NAME_SUFFIX #id
#define NO_FINDING		FINDING_CODES

static uint64 now_ns = CLOCK_NS_PER_S;
static uint64 heard_ns;
static FindingCode found;
static const char *application;
static void (*at_login) (void);
static pg_on_exit_callback at_logout;
static Datum logout_argument;

/* What the module needs of the server. */
uint64_t
clock_now_ns(void)
{
	return now_ns;
}

void
shmem_hook_on_request(void (*step) (void))
{
}

void
shmem_hook_on_startup(void (*step) (void))
{
	step();
}

void
RequestAddinShmemSpace(Size size)
{
}

void *
ShmemInitStruct(const char *name, Size size, bool *foundPtr)
{
	static void *memory = NULL;

	return memory = realloc(memory, size);
}

void
session_hook_after_login(void (*step) (void))
{
	at_login = step;
}

const char *
client_port_application_name(void)
{
	return application;
}

void
before_shmem_exit(pg_on_exit_callback function, Datum arg)
{
	at_logout = function;
	logout_argument = arg;
}

char *
psprintf(const char *fmt,...)
{
	return "words";
}

Finding *
findings_add(Findings *findings, FindingCode code, int node_id, const char *text)
{
	found = code;
	return NULL;
}

static void
log_in(const char *name)
{
	application = name;
	at_login();
}

/* Lets that many seconds pass, and returns what is then found of node 2. */
static FindingCode
after(int seconds)
{
	now_ns += seconds * CLOCK_NS_PER_S;
	found = NO_FINDING;
	rejoin_logins_describe(NULL, 2, heard_ns, now_ns);
	return found;
}

static void
connect_for(const char *name, int seconds)
{
	log_in(name);
	(void) after(seconds);
	at_logout(0, logout_argument);
}

/* Node 2 announces a rejoin. */
static int
set_up(void **state)
{
	rejoin_logins_install();
	heard_ns = now_ns;
	assert_int_equal(after(1), NO_FINDING);
	connect_for(OF_NODE(2), 0);
	return 0;
}

static void
test_a_rejoin_without_connections_becomes_unknown(void **state)
{
	assert_int_equal(after(59), FINDING_NODE_REJOINING);
	assert_int_equal(after(1), FINDING_REJOIN_UNKNOWN);
	connect_for(OF_NODE(2), 0);
	assert_int_equal(after(0), FINDING_NODE_REJOINING);
	heard_ns = now_ns;
	assert_int_equal(after(0), NO_FINDING);
	assert_int_equal(after(60), NO_FINDING);
}

static void
test_a_copy_counts_until_after_its_end(void **state)
{
	static const char *const names[] = {OF_NODE(2), REJOIN_APPLICATION_NAME};

	for (int i = 0; i < lengthof(names); i++)
	{
		connect_for(names[i], 3600);
		assert_int_equal(found, FINDING_NODE_REJOINING);
		assert_int_equal(after(59), FINDING_NODE_REJOINING);
		assert_int_equal(after(1), FINDING_REJOIN_UNKNOWN);
	}
}

static void
test_probes_and_clones_of_others_do_not_count(void **state)
{
	connect_for(OF_NODE(1), 3600);
	assert_int_equal(found, FINDING_REJOIN_UNKNOWN);
	assert_int_equal(after(0), FINDING_REJOIN_UNKNOWN);
	connect_for(REJOIN_APPLICATION_NAME, 9);
	assert_int_equal(found, FINDING_REJOIN_UNKNOWN);
	assert_int_equal(after(0), FINDING_REJOIN_UNKNOWN);
	connect_for(REJOIN_APPLICATION_NAME, 10);
	assert_int_equal(after(0), FINDING_NODE_REJOINING);
}

static void
test_a_wait_shows_until_the_next_login_of_that_node(void **state)
{
	connect_for(WAITING_APPLICATION_NAME CLONE_NAME_SUFFIX "2", 0);
	connect_for(REJOIN_APPLICATION_NAME, 100);
	assert_int_equal(after(0), FINDING_REJOIN_FAILED);
	connect_for(OF_NODE(2), 0);
	assert_int_equal(after(0), FINDING_NODE_REJOINING);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_a_rejoin_without_connections_becomes_unknown, set_up),
		cmocka_unit_test_setup(test_a_copy_counts_until_after_its_end, set_up),
		cmocka_unit_test_setup(test_probes_and_clones_of_others_do_not_count, set_up),
		cmocka_unit_test_setup(test_a_wait_shows_until_the_next_login_of_that_node, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
