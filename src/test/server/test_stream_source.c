/*-------------------------------------------------------------------------
 *
 * test_stream_source.c
 *		Unit tests of whom a standby follows, and how it connects.
 *
 * If this broke, a standby would follow nobody, or with other options than the
 * user has given.
 *
 *-------------------------------------------------------------------------
 */
#include "stream_fixture.h"

#include "failover/stream/stream_source.h"

/* ----------
 * The connection string
 * ----------
 */

/* The user's options, but for where the leader is, and what this node is called. */
static void
assert_leads_to_leader(const char *conninfo)
{
	static const char *const kept[] = {
		"user", "password", "dbname", "sslmode", "passfile", "options"
	};
	PQconninfoOption *given = parse(conninfo);
	PQconninfoOption *found;

	connect_with(conninfo);
	found = parse(connected_with);
	for (int i = 0; i < lengthof(kept); i++)
	{
		if (strcmp(option(found, kept[i]), option(given, kept[i])) != 0)
			fail_msg("%s of \"%s\" has become \"%s\"", kept[i], conninfo,
					 option(found, kept[i]));
	}
	assert_string_equal(option(found, "host"), "db1.example.net");
	assert_string_equal(option(found, "hostaddr"), "10.0.0.1");
	assert_string_equal(option(found, "port"), "6001");
	assert_string_equal(option(found, "application_name"), "pg_leader_0");
	PQconninfoFree(given);
	PQconninfoFree(found);
}

static void
test_leader_takes_the_place_of_the_users_host(void **state)
{
	assert_leads_to_leader("dbname=replication");
	assert_leads_to_leader("");
	assert_leads_to_leader("host=old,older hostaddr=10.9.9.9,10.9.9.8 port=1,2 user=rep application_name=mine");
	assert_leads_to_leader("port = 5433 host = /run/postgresql sslmode=verify-full ");
}

static void
test_passwords_stay_what_they_are(void **state)
{
	assert_leads_to_leader("user=rep password='it\\'s \\\\ host=evil port=1'");
	assert_leads_to_leader("password='' user='a b'");
	assert_leads_to_leader("user=rep password=%s%d%n?&=x");
	assert_leads_to_leader("password=postgresql://a:b@c/d");
}

static void
test_uri(void **state)
{
	assert_leads_to_leader("postgresql://");
	assert_leads_to_leader("postgres://rep:p%40%3F%26s@old:1,older:2/db");
	assert_leads_to_leader("postgresql://rep@[::1]:5433/db?sslmode=require&application_name=mine");
	assert_leads_to_leader("postgresql:///db?host=old&port=1&hostaddr=10.9.9.9&password=x");
}

static void
test_uri_whose_password_has_a_question_mark(void **state)
{
	assert_leads_to_leader("postgresql://rep:why?@old/db");
}

static void
test_uri_that_ends_with_a_question_mark(void **state)
{
	assert_leads_to_leader("postgresql://rep@old/db?");
}

static void
test_invalid_string_is_not_quoted(void **state)
{
	char		note[SHARED_NOTE_SIZE];

	assert_null(try_to_connect("password=abc hush"));
	failover_note_get(NOTE_STANDBY, note);
	assert_string_equal(note, "Connecting to node 1 failed: primary_conninfo is not a valid connection string");
}

/* connect_timeout does not count in a walreceiver. */
static void
test_dead_host_is_given_up(void **state)
{
	connect_with("user=rep");
	assert_string_equal(option(parse(connected_with), "tcp_user_timeout"), "2000");
	connect_with("tcp_user_timeout=77");
	assert_string_equal(option(parse(connected_with), "tcp_user_timeout"), "77");
	connect_with("postgresql://rep@old/db?tcp_user_timeout=77");
	assert_string_equal(option(parse(connected_with), "tcp_user_timeout"), "77");
}

static void
test_dead_host_is_given_up_by_uri(void **state)
{
	connect_with("postgresql://rep@old/db");
	assert_string_equal(option(parse(connected_with), "tcp_user_timeout"), "2000");
}

static void
test_address_of_ipv6(void **state)
{
	set_address(LEADER, "fd00::1", AF_INET6);
	connect_with("user=rep");
	assert_string_equal(option(parse(connected_with), "hostaddr"), "fd00::1");
	connect_with("postgresql://rep@old/db");
	assert_string_equal(option(parse(connected_with), "hostaddr"), "fd00::1");
}

static void
test_address_with_a_scope(void **state)
{
	struct sockaddr_in6 *address =
	(struct sockaddr_in6 *) &shared_state->addresses.nodes[LEADER].address;

	set_address(LEADER, "fe80::1", AF_INET6);
	address->sin6_scope_id = if_nametoindex("lo");
	pg_atomic_fetch_add_u64(&shared_state->addresses_changes, 1);
	connect_with("user=rep");
	assert_string_equal(option(parse(connected_with), "hostaddr"), "fe80::1%lo");
	connect_with("postgresql://rep@old/db");
	assert_string_equal(option(parse(connected_with), "hostaddr"), "fe80::1%lo");
}

static void
test_subscriptions_are_left_alone(void **state)
{
	SET_WALRECEIVER(false);
	connect_with("host=publisher");
	assert_string_equal(connected_with, "host=publisher");
	sent_size = 0;
	obey(RAFT_NO_NODE, 0);
	assert_int_equal(report(FORK + 1), FORK + 1);
}

/* ----------
 * Whom to follow
 * ----------
 */

static void
let_go(void)
{
	shared_fixture_enter(SERVER_AWAITING_LEADER);
}

static void
test_nobody_to_follow(void **state)
{
	meanwhile = elect_other;
	shared_fixture_publish(RAFT_NO_NODE, TERM + 1, 0);
	connect_with("");
	assert_int_equal(waits, 1);
	assert_string_equal(option(parse(connected_with), "hostaddr"), "10.0.0.2");
	assert_int_equal(shared_state->lifecycle.receiver.idle_pid, 0);
	assert_int_equal(shared_state->lifecycle.receiver.pid, RECEIVER_PID);
	assert_int_equal(shared_state->lifecycle.receiver.source, OTHER);

	/* Nor does a node follow itself. */
	shared_fixture_publish(SELF, TERM + 1, CLOCK_NS_PER_S);
	connect_with("");
	assert_int_equal(waits, 2);
}

/* The node is about to be promoted: what came now would not be replayed. */
static void
test_withheld(void **state)
{
	shared_fixture_enter(SERVER_DRAINING);
	meanwhile = let_go;
	connect_with("");
	assert_int_equal(waits, 1);
}

static void
pass_check(void)
{
	shared_fixture_enter(SERVER_AWAITING_LEADER);
}

/* New WAL would hide that some was lost. */
static void
test_unchecked_data_receives_nothing(void **state)
{
	shared_fixture_enter(SERVER_RECOVERING);
	meanwhile = pass_check;
	connect_with("");
	assert_int_equal(waits, 1);
}

static void
let_a_second_pass(void)
{
	now_ns += CLOCK_NS_PER_S;
}

static void
be_refused_at(uint64 at_ns)
{
	StreamSource source;

	now_ns = at_ns;
	stream_source_await(&source, true);
	stream_source_observe_attempt(&source, false);
}

static void
test_retries_slow_down_after_a_second(void **state)
{
	uint64		first_ns = now_ns;

	meanwhile = let_a_second_pass;
	for (int ms = 0; ms <= 1000; ms += 5)
		be_refused_at(first_ns + ms * CLOCK_NS_PER_MS);
	assert_int_equal(waits, 0);
	be_refused_at(now_ns);
	assert_int_equal(waits, 1);

	/* The next leader is not kept waiting. */
	elect_other();
	be_refused_at(now_ns);
	be_refused_at(now_ns);
	assert_int_equal(waits, 1);
}

/* Each attempt puts an error into the logs of both servers. */
static void
test_removed_wal_is_asked_for_ever_less_often(void **state)
{
	ReceiverReport *receiver = &shared_state->lifecycle.receiver;
	StreamSource source;

	meanwhile = let_a_second_pass;
	receiver->rejoin_need = REJOIN_TOO_OLD;
	receiver->too_old_term = TERM;
	receiver->too_old_first_ns = now_ns;
	receiver->too_old_last_ns = now_ns += 4 * CLOCK_NS_PER_S;
	stream_source_await(&source, true);
	assert_int_equal(waits, 4);

	/* But once a minute. */
	receiver->too_old_last_ns = now_ns += 3600 * CLOCK_NS_PER_S;
	now_ns += 59 * CLOCK_NS_PER_S;
	stream_source_await(&source, true);
	assert_int_equal(waits, 5);

	/* The next leader may have that WAL. */
	receiver->too_old_last_ns = now_ns;
	elect_other();
	stream_source_await(&source, true);
	assert_int_equal(waits, 5);
}

/* A copy of this node's memory knows the leader too, but never hears it again. */
static void
test_second_connection_waits_for_a_heartbeat(void **state)
{
	StreamSource source;

	connect_with("");
	now_ns++;
	meanwhile = hear_leader;
	stream_source_await(&source, true);
	assert_int_equal(waits, 1);

	/* A new leader is known only from its own messages. */
	elect_other();
	now_ns++;
	stream_source_await(&source, true);
	assert_int_equal(waits, 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_leader_takes_the_place_of_the_users_host),
		TEST(test_passwords_stay_what_they_are),
		TEST(test_uri),
		TEST(test_uri_whose_password_has_a_question_mark),
		TEST(test_uri_that_ends_with_a_question_mark),
		TEST(test_invalid_string_is_not_quoted),
		TEST(test_dead_host_is_given_up),
		TEST(test_dead_host_is_given_up_by_uri),
		TEST(test_address_of_ipv6),
		TEST(test_address_with_a_scope),
		TEST(test_subscriptions_are_left_alone),
		TEST(test_nobody_to_follow),
		TEST(test_withheld),
		TEST(test_retries_slow_down_after_a_second),
		TEST(test_removed_wal_is_asked_for_ever_less_often),
		TEST(test_second_connection_waits_for_a_heartbeat),
		TEST(test_unchecked_data_receives_nothing),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, end);
}
