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
#define DRAW		123456789
#define GENERATION	100
#define START_NS	UINT64_C(1000)

static OfferTable table;
static RaftMembership own;
static RaftMembership list;
static RaftView view;
static RaftMessage message;
static bool is_accepted;		/* by session_check() */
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
	is_accepted = false;
	offers_init(&table, SELF, SESSION, START_NS);
	now_ns = START_NS + RAFT_LISTENING_NS;
	return 0;
}

static OfferVerdict
judge(uint16_t token)
{
	return offers_judge(&table, &own, &list, token, SOURCE, now_ns, DRAW);
}

static bool
confirms(uint64_t source)
{
	return offers_confirm(&table, &own, &view, &message, is_accepted, source, now_ns);
}

static bool
is_taken(uint64_t source)
{
	assert_int_equal(judge(1), OFFER_PENDING);
	return confirms(source);
}

static void
give_up(void)
{
	list.members[list.stamp.author].incarnation = MEMBERSHIP_FORCING_INCARNATION;
}

static void
test_accepted_message(void **state)
{
	give_up();
	assert_false(is_taken(SOURCE));
	is_accepted = true;
	assert_false(is_taken(SOURCE + 1));
	assert_true(is_taken(SOURCE));
	assert_false(offers_is_holding(&table, &own));
	message.stamp.version++;
	assert_false(is_taken(SOURCE));
	message.stamp = list.stamp;
	message.cluster_id++;
	assert_false(is_taken(SOURCE));
}

/* A copy with the sender's memory echoes this node's session, but only the member gets the challenge. */
static void
test_challenge(void **state)
{
	uint64_t	challenge;

	give_up();
	assert_false(is_taken(SOURCE));
	assert_int_equal(offers_challenge(&table, &message, SOURCE, now_ns, DRAW), 0);
	message.to_session = SESSION;
	message.type = RAFT_MESSAGE_PROBE_REPLY;
	assert_false(is_taken(SOURCE));
	assert_int_equal(offers_challenge(&table, &message, SOURCE + 1, now_ns, DRAW), 0);
	challenge = offers_challenge(&table, &message, SOURCE, now_ns, DRAW);
	assert_false(is_taken(SOURCE));

	message.nonce = challenge;
	now_ns += OFFERS_FRESH_NS - 1;
	assert_int_equal(offers_challenge(&table, &message, SOURCE, now_ns, DRAW), challenge);
	assert_false(is_taken(SOURCE + 1));
	assert_true(is_taken(SOURCE));
	now_ns++;
	assert_false(is_taken(SOURCE));

	/* A copy of this node would draw the same number, but at another time. */
	assert_int_not_equal(offers_challenge(&table, &message, SOURCE, now_ns, DRAW), challenge);
}

/* A copy with this node's memory makes offers with the same token, and their answers may come here. */
static void
test_answer(void **state)
{
	uint16_t	old_answer = offers_answer_token(offers_token(&table));

	give_up();
	now_ns = START_NS + OFFERS_FRESH_NS - 1;
	assert_int_equal(judge(old_answer ^ 1), OFFER_PENDING);
	assert_int_equal(judge(offers_token(&table)), OFFER_PENDING);
	assert_int_equal(judge(old_answer), OFFER_TAKEN);
	now_ns++;
	assert_int_equal(judge(old_answer), OFFER_PENDING);
	assert_int_equal(judge(old_answer), OFFER_PENDING);
	assert_int_equal(judge(offers_answer_token(offers_token(&table))), OFFER_TAKEN);
}

static void
test_each_token_differs_from_the_last(void **state)
{
	for (uint64_t draw = 0; draw < UINT16_MAX; draw++)
	{
		uint16_t	last = offers_token(&table);

		now_ns += OFFERS_FRESH_NS;
		(void) offers_judge(&table, &own, &list, offers_answer_token(last), SOURCE, now_ns, draw ^ now_ns);
		assert_int_not_equal(offers_token(&table), last);
		assert_in_range(offers_token(&table), 1, INT16_MAX);
	}
}

static void
test_list_that_is_no_longer_offered(void **state)
{
	assert_int_equal(judge(1), OFFER_PENDING);
	now_ns += OFFERS_FRESH_NS;
	assert_false(confirms(SOURCE));
	assert_int_equal(judge(1), OFFER_PENDING);
	now_ns += OFFERS_FRESH_NS - 1;
	assert_true(confirms(SOURCE));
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
	offers_observe_peer(&table, &own, &of_member, now_ns);
	now_ns += RAFT_LISTENING_NS - 1;
	assert_false(is_taken(SOURCE));
	now_ns++;
	of_member.incarnation++;
	offers_observe_peer(&table, &own, &of_member, now_ns);
	assert_true(is_taken(SOURCE));
}

static void
test_lists_that_are_not_pending(void **state)
{
	assert_int_equal(offers_judge(&table, &own, &own, 0, SOURCE, now_ns, DRAW), OFFER_IGNORED);
	list.cluster_id++;
	assert_int_equal(judge(0), OFFER_TAKEN);
	give_up();
	assert_int_equal(judge(0), OFFER_IGNORED);
}

/* A cluster that has removed or readmitted the forced node has gone on without it, and is not ended. */
static void
test_only_a_cluster_that_counts_the_forced_node_is_ended(void **state)
{
	FormerCluster former = {.forced_id = 2,.incarnation = own.members[2].incarnation,.term = 105};

	list.members[2].incarnation++;
	assert_false(offers_make_answer(&list, &former));
	list = own;
	list.members[2].role = list.members[2].wanted = RAFT_NODE_NONE;
	assert_false(offers_make_answer(&list, &former));

	list = own;
	assert_true(offers_make_answer(&list, &former));
	assert_true(membership_is_given_up(&list));
	assert_int_equal(list.members[SENDER].role, RAFT_NODE_REPLICA);
	assert_int_equal(list.stamp.term, own.stamp.term);

	/* The second answer has the term of the force, and there is no third. */
	assert_true(offers_make_answer(&list, &former));
	assert_int_equal(list.stamp.term, former.term);
	assert_false(offers_make_answer(&list, &former));
}

#define TEST(function)	cmocka_unit_test_setup(function, set_up)

static void
test_echo_counts_only_with_the_present_token(void **state)
{
	uint16_t	answer = offers_answer_token(offers_token(&table));

	list = own;
	assert_int_equal(judge(offers_token(&table)), OFFER_IGNORED);
	now_ns = START_NS + OFFERS_FRESH_NS - 1;
	assert_int_equal(judge(answer), OFFER_ECHOED);
	now_ns++;
	assert_int_equal(judge(answer), OFFER_ECHOED);
	assert_int_equal(judge(answer), OFFER_IGNORED);

	assert_true(offers_is_offer_token(offers_token(&table)));
	assert_false(offers_is_offer_token(answer));
	assert_false(offers_is_offer_token(0));
}

static void
test_only_a_replaced_cluster_gets_an_echo(void **state)
{
	const RaftMembership none = {0};

	assert_false(offers_needs_echo(&own, &list, true));
	list.cluster_id++;
	assert_true(offers_needs_echo(&own, &list, true));
	assert_false(offers_needs_echo(&own, &list, false));
	give_up();
	assert_true(offers_needs_echo(&own, &list, false));
	assert_false(offers_needs_echo(&none, &list, true));
	own.members[own.stamp.author].incarnation = MEMBERSHIP_FORCING_INCARNATION;
	assert_false(offers_needs_echo(&own, &list, true));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_accepted_message),
		TEST(test_challenge),
		TEST(test_answer),
		TEST(test_echo_counts_only_with_the_present_token),
		TEST(test_only_a_replaced_cluster_gets_an_echo),
		TEST(test_each_token_differs_from_the_last),
		TEST(test_list_that_is_no_longer_offered),
		TEST(test_generation),
		TEST(test_sender_that_can_be_asked),
		TEST(test_majority_is_heard),
		TEST(test_lists_that_are_not_pending),
		TEST(test_only_a_cluster_that_counts_the_forced_node_is_ended),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
