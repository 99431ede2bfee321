/*-------------------------------------------------------------------------
 *
 * test_offers.c
 *		Unit tests of whose member lists a node takes.
 *
 * If this broke, a drill on copies could stop the original cluster, or a node would not
 * learn of a real change.  src/test/explore/drills.c has the same rules with whole clusters.
 *
 *-------------------------------------------------------------------------
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/offers.h"

#define SELF		0
#define SENDER		1
#define SESSION		4711
#define SOURCE		7
#define GENERATION	100
#define START_NS	UINT64_C(1000)

static OfferTable table;
static RaftMembership own;
static RaftMembership list;
static RaftView view;
static RaftMessage message;
static uint64_t now_ns;

/* A node that hears nobody is offered a list by a sender that has moved, and has seen its last record. */
static int
set_up(void **state)
{
	membership_from_setting(&own, 3);
	own.cluster_id = 99;
	own.stamp.term = own.stamp.version = 5;
	for (int i = 0; i < own.count; i++)
		own.members[i].address = own.members[i].incarnation = (uint64_t) i + 1;
	list = own;
	list.stamp.version++;
	list.members[SENDER].address = 50;
	view.generation = GENERATION;
	view.incarnation = own.members[SELF].incarnation;
	message = (RaftMessage)
	{
		.from = SENDER,.cluster_id = own.cluster_id,.stamp = list.stamp,.to_incarnation = view.incarnation,
			.generation_seen = GENERATION
	};
	offers_init(&table, SELF, SESSION, START_NS);
	now_ns = START_NS + RAFT_LISTENING_NS;
	return 0;
}

static bool
is_taken(uint64_t source)
{
	assert_int_equal(offers_judge(&table, &own, &list, offers_token(SESSION), SOURCE), OFFER_HELD);
	return offers_confirm(&table, &own, &view, &message, source, now_ns);
}

static void
give_up(void)
{
	list.members[list.stamp.author].incarnation = MEMBERSHIP_FORCING_INCARNATION;
}

static void
test_echo(void **state)
{
	give_up();
	assert_false(is_taken(SOURCE));
	message.to_session = SESSION;
	assert_false(is_taken(SOURCE + 1));
	assert_true(is_taken(SOURCE));
	assert_false(offers_is_holding(&table, &own));
	message.stamp.version++;
	assert_false(is_taken(SOURCE));
	message.stamp = list.stamp;
	message.cluster_id++;
	assert_false(is_taken(SOURCE));
}

static void
test_answer(void **state)
{
	give_up();
	assert_int_equal(offers_judge(&table, &own, &list, offers_answer_token(offers_token(SESSION)), SOURCE),
					 OFFER_TAKEN);
	assert_int_equal(offers_judge(&table, &own, &list, offers_answer_token(offers_token(SESSION + 1)), SOURCE),
					 OFFER_HELD);
}

static void
test_generation(void **state)
{
	message.generation_seen = GENERATION - OFFERS_GENERATION_SLACK;
	assert_true(is_taken(SOURCE));
	message.generation_seen--;
	assert_false(is_taken(SOURCE));
	message.generation_seen = GENERATION + 1;
	assert_false(is_taken(SOURCE));

	/* A new node has seen nothing. */
	view.generation = 1;
	message.generation_seen = 0;
	assert_false(is_taken(SOURCE));
	view.incarnation++;
	assert_true(is_taken(SOURCE));
}

static void
test_sender_that_can_be_asked(void **state)
{
	list.members[SENDER] = own.members[SENDER];
	assert_false(is_taken(SOURCE));
	list.members[SELF].address = 50;
	assert_true(is_taken(SOURCE));
}

static void
test_majority_is_heard(void **state)
{
	RaftMessage of_member = {.from = 2,.incarnation = own.members[2].incarnation};

	now_ns--;
	assert_false(is_taken(SOURCE));
	offers_note_peer(&table, &own, &of_member, now_ns);
	now_ns += RAFT_LISTENING_NS - 1;
	assert_false(is_taken(SOURCE));
	now_ns++;
	of_member.incarnation++;
	offers_note_peer(&table, &own, &of_member, now_ns);
	assert_true(is_taken(SOURCE));
}

static void
test_lists_that_are_not_held(void **state)
{
	assert_int_equal(offers_judge(&table, &own, &own, 0, SOURCE), OFFER_IGNORED);
	list.cluster_id++;
	assert_int_equal(offers_judge(&table, &own, &list, 0, SOURCE), OFFER_TAKEN);
	give_up();
	assert_int_equal(offers_judge(&table, &own, &list, 0, SOURCE), OFFER_IGNORED);
}

#define TEST(function)	cmocka_unit_test_setup(function, set_up)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_echo),
		TEST(test_answer),
		TEST(test_generation),
		TEST(test_sender_that_can_be_asked),
		TEST(test_majority_is_heard),
		TEST(test_lists_that_are_not_held),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
