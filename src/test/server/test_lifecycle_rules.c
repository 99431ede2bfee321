/*-------------------------------------------------------------------------
 *
 * test_lifecycle_rules.c
 *		Walks the table of a server's life cycle.
 *
 *-------------------------------------------------------------------------
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shared/lifecycle_rules.h"

#define IN(state)		SET_OF(SERVER_##state)

#define HOUR_NS			(3600 * UINT64_C(1000000000))

/* The states that can follow in one life of the server, unless these events occur. */
static ServerSet
reachable(ServerState from, ServerSet excluded)
{
	ServerSet	found = SET_OF(from);
	ServerSet	before;

	do
	{
		before = found;
		for (const ServerTransition *row = lifecycle_transitions; row->from != 0; row++)
		{
			if ((row->from & found) != 0 && (SET_OF(row->event) & excluded) == 0)
				found |= SET_OF(row->to);
		}
	} while (found != before);
	return found;
}

static void
test_tables_are_complete(void **state)
{
	ServerSet	used = 0;

	for (ServerState server = 0; server < SERVER_STATES; server++)
	{
		assert_non_null(lifecycle_states[server].name);
		assert_non_null(lifecycle_states[server].waits_for);
		assert_true(reachable(SERVER_STARTING, 0) & SET_OF(server));
	}

	/* No row is hidden by an earlier one. */
	for (const ServerTransition *row = lifecycle_transitions; row->from != 0; row++)
	{
		used |= SET_OF(row->event);
		for (ServerState server = 0; server < SERVER_STATES; server++)
		{
			if ((row->from & SET_OF(server)) != 0)
				assert_ptr_equal(lifecycle_decide(server, SET_OF(row->event)), row);
		}
	}
	for (ServerEvent event = 1; event < SERVER_EVENTS; event++)
	{
		assert_non_null(lifecycle_events[event]);
		assert_true(used & SET_OF(event));
	}
}

/* Without an operator's promotion or shutdown; a final state leads to a new start. */
static void
test_no_state_is_a_dead_end(void **state)
{
	ServerSet	by_operator = SET_OF(ON_FOREIGN_PROMOTION) | SET_OF(ON_SHUTDOWN);

	for (ServerState server = 0; server < SERVER_STATES; server++)
		assert_true(reachable(server, by_operator) & (IN(RESTARTING) | IN(DEMOTING)));
	assert_true(lifecycle_states[SERVER_RESTARTING].is_final);
	assert_true(lifecycle_states[SERVER_DEMOTING].is_final);
	assert_true(reachable(SERVER_STARTING, by_operator) & IN(STREAMING));
	assert_true(reachable(SERVER_STARTING, by_operator) & IN(PRIMARY));
}

static void
test_each_limit_leads_somewhere(void **state)
{
	for (ServerState server = 0; server < SERVER_STATES; server++)
	{
		const ServerStateRules *rules = &lifecycle_states[server];

		assert_int_equal(rules->limit != NULL, rules->at_limit != ON_NOTHING);
		if (rules->at_limit != ON_NOTHING)
			assert_non_null(lifecycle_decide(server, SET_OF(rules->at_limit)));
		assert_false(lifecycle_is_overdue(server, 0));
		assert_int_equal(lifecycle_is_overdue(server, HOUR_NS),
						 lifecycle_decide(server, SET_OF(ON_NO_PROGRESS)) != NULL);
		if (rules->at_limit == ON_NO_PROGRESS)
			assert_int_not_equal(rules->measure, MEASURE_NONE);
	}
}

/* Each step is needed before a client sees or writes anything. */
static void
test_only_way_to_the_primary(void **state)
{
	const ServerEvent steps[] = {ON_DATA_SOUND, ON_ELECTED, ON_GRANTED, ON_PROMOTED, ON_QUORUM};

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
	{
		for (ServerState server = 0; server < SERVER_STATES; server++)
		{
			if (reachable(SERVER_STARTING, SET_OF(steps[i])) & SET_OF(server))
				assert_false(lifecycle_states[server].gates & (GATE_OPEN | GATE_WRITE));
		}
	}
}

/* What was decided for this life of the server holds until it ends. */
static void
test_what_is_never_undone(void **state)
{
	for (ServerState server = 0; server < SERVER_STATES; server++)
	{
		const ServerStateRules *rules = &lifecycle_states[server];

		if (reachable(SERVER_PROMOTING, 0) & SET_OF(server))
			assert_false((rules->gates | rules->kept_gates) & (GATE_RECEIVE | GATE_MARK));
		if (reachable(SERVER_MARKING, SET_OF(ON_FOREIGN_PROMOTION)) & SET_OF(server))
			assert_true(lifecycle_gates(server, GATE_MARK) & GATE_MARK);
		if (reachable(SERVER_PRIMARY, 0) & SET_OF(server))
			assert_true(lifecycle_gates(server, GATE_OPEN) & GATE_OPEN);
		if (reachable(SERVER_FOREIGN, SET_OF(ON_DATA_SOUND)) & SET_OF(server))
			assert_false(rules->gates & (GATE_POSITION | GATE_RECEIVE));
	}
	assert_false(lifecycle_gates(SERVER_DRAINING, ~0U) & GATE_RECEIVE);
	assert_false(reachable(SERVER_MARKING, SET_OF(ON_MARKED)) & IN(RESTARTING));
}

/* No set of facts makes the worker go round in circles. */
static void
test_facts_lead_to_rest(void **state)
{
	static const ServerEvent choices[][4] = {
		{ON_DATA_SOUND, ON_DATA_FOREIGN, ON_DATA_INCOMPLETE, ON_NOTHING},
		{ON_LEADER, ON_NO_LEADER, ON_LEADER, ON_NO_LEADER},
		{ON_CONFIRMING, ON_NOT_CONFIRMING, ON_TORN_RECORD, ON_ABANDONED_TIMELINE},
		{ON_DIVERGED, ON_NOT_DIVERGED, ON_DIVERGED, ON_NOT_DIVERGED},
		{ON_ELECTED, ON_NOT_ELECTED, ON_ELECTED, ON_NOT_ELECTED},
		{ON_LEASE, ON_NO_LEASE, ON_MAY_REJOIN, ON_MARKED},
		{ON_GRANTED, ON_PROMOTED, ON_FOREIGN_PROMOTION, ON_NOTHING},
		{ON_DEPOSED, ON_QUORUM, ON_NOTHING, ON_NOTHING}
	};
	const int	count = sizeof(choices) / sizeof(choices[0]);

	for (uint32_t picks = 0; picks < 1U << (2 * count); picks++)
	{
		ServerSet	events = 0;

		for (int i = 0; i < count; i++)
			events |= SET_OF(choices[i][(picks >> (2 * i)) & 3]);
		for (ServerState start = 0; start < SERVER_STATES; start++)
		{
			const ServerTransition *row;
			ServerState server = start;

			for (int steps = 0; (row = lifecycle_decide(server, events)) != NULL; steps++)
			{
				if (steps == SERVER_STATES)
					fail_msg("no rest from \"%s\"", lifecycle_states[start].name);
				server = row->to;
			}
		}
	}
}

static void
assert_wins(ServerState server, ServerEvent winner, ServerEvent loser)
{
	assert_non_null(lifecycle_decide(server, SET_OF(loser)));
	assert_int_equal(lifecycle_decide(server, SET_OF(winner) | SET_OF(loser))->event, winner);
}

static void
test_precedence(void **state)
{
	assert_wins(SERVER_STREAMING, ON_DATA_FOREIGN, ON_ELECTED);
	assert_wins(SERVER_STREAMING, ON_DATA_INCOMPLETE, ON_ELECTED);
	assert_wins(SERVER_DRAINING, ON_GRANTED, ON_NOT_ELECTED);
	assert_wins(SERVER_PROMOTING, ON_DEPOSED, ON_PROMOTED);
	assert_wins(SERVER_AWAITING_QUORUM, ON_DEPOSED, ON_QUORUM);
	assert_wins(SERVER_READ_ONLY, ON_DEPOSED, ON_LEASE);

	/*
	 * Data that differs from a former leader's may be what the next one
	 * needs.
	 */
	assert_wins(SERVER_DIVERGED, ON_ELECTED, ON_MAY_REJOIN);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_tables_are_complete),
		cmocka_unit_test(test_no_state_is_a_dead_end),
		cmocka_unit_test(test_each_limit_leads_somewhere),
		cmocka_unit_test(test_only_way_to_the_primary),
		cmocka_unit_test(test_what_is_never_undone),
		cmocka_unit_test(test_facts_lead_to_rest),
		cmocka_unit_test(test_precedence),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
