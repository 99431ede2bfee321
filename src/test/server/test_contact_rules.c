/*-------------------------------------------------------------------------
 *
 * test_contact_rules.c
 *		When the other nodes can count on a follower.
 *
 * If this broke, Kubernetes would evict the primary before its standbys can reach each other, or the
 * loss of one pod would make the others fail their probes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/restart/contact_rules.h"

#define PATIENCE_NS		30
#define ELECTION_NS		10

static ContactState contact;
static ContactFacts facts;

/* Returns whether the node waits for a failover after that time. */
static bool
advance(uint64 elapsed_ns)
{
	facts.now_ns += elapsed_ns;
	contact = contact_rules_advance(contact, &facts);
	return contact.awaited_failover_ns == facts.now_ns;
}

/* One of three nodes has just started, and streams.  It has not heard the other standby. */
static int
start(void **state)
{
	memset(&contact, 0, sizeof(contact));
	facts = (ContactFacts)
	{
		.now_ns = 1000,.followed_ns = 1000,.patience_ns = PATIENCE_NS,.election_ns = ELECTION_NS,
			.hears_leader = true,.hears_primary = true,.hears_majority = true,.heard_by_leader = 1
	};
	return 0;
}

static void
test_node_is_known_when_it_hears_what_the_leader_hears(void **state)
{
	assert_false(advance(1));
	assert_true(contact_rules_misses_peer(&facts));
	assert_false(contact.is_known);
	facts.in_touch = 1;
	assert_false(advance(1));
	assert_false(contact_rules_misses_peer(&facts));
	assert_true(contact.is_known);
}

static void
test_peer_that_is_down_is_not_missed(void **state)
{
	facts.heard_by_leader = 0;
	advance(1);
	assert_true(contact.is_known);

	/* That peer returns with a new address. */
	facts.heard_by_leader = 1;
	advance(1);
	assert_true(contact_rules_misses_peer(&facts));
	assert_true(contact.is_known);
}

static void
test_node_that_was_cut_off_begins_again(void **state)
{
	contact.is_known = true;
	facts.hears_leader = facts.hears_primary = false;
	advance(1);
	assert_true(contact.is_known);
	facts.hears_majority = false;
	assert_false(advance(1));
	assert_false(contact.is_known);
	facts.hears_majority = true;
	advance(1);
	assert_false(contact.is_known);
}

static void
test_failover_may_take_any_time(void **state)
{
	facts.hears_leader = facts.hears_primary = false;
	for (int i = 0; i < 100; i++)
		assert_true(advance(PATIENCE_NS));
	facts.hears_leader = true;
	assert_true(advance(1));
	facts.hears_primary = true;
	assert_false(advance(1));
}

static void
test_failover_does_not_excuse_an_earlier_fault(void **state)
{
	facts.hears_leader = facts.hears_primary = false;
	assert_false(advance(2 * PATIENCE_NS + 1));
}

static void
test_node_that_alone_misses_the_leader_awaits_no_failover(void **state)
{
	facts.hears_leader = facts.hears_primary = false;
	facts.others_have_leader = true;
	assert_true(advance(ELECTION_NS + PATIENCE_NS));
	assert_false(advance(1));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_node_is_known_when_it_hears_what_the_leader_hears, start),
		cmocka_unit_test_setup(test_peer_that_is_down_is_not_missed, start),
		cmocka_unit_test_setup(test_node_that_was_cut_off_begins_again, start),
		cmocka_unit_test_setup(test_failover_may_take_any_time, start),
		cmocka_unit_test_setup(test_failover_does_not_excuse_an_earlier_fault, start),
		cmocka_unit_test_setup(test_node_that_alone_misses_the_leader_awaits_no_failover, start),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
