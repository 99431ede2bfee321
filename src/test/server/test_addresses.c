/*-------------------------------------------------------------------------
 *
 * test_addresses.c
 *		Unit tests of where the launcher says that the nodes are.
 *
 * If this broke, nodes would send to where a peer was, or from an address by
 * which the others do not know them, and find no leader.
 *
 * The test plays resolver and kernel: each node's name leads to the host with a
 * number.  The launcher lives as long as the server, so one test follows on the
 * other.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "net/addresses.h"
#include "net/host_names.h"
#include "net/resolver.h"
#include "net/udp.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared_fixture.h"
#include "utils/memutils.h"

#define UDP_PORT		7000
#define LOOPBACK		0x7f000101	/* as Debian's installer has it */
#define HOST(number)	(0x0a000000 + (number))
#define NOWHERE			0

/* Where the nodes' names lead to, and by which address this host sends. */
static uint32 leads_to[NODE_COUNT + 1] = {LOOPBACK, HOST(1), HOST(2)};
static uint32 own_host = HOST(9);
static bool is_address_lost;

static ResolverQuestion questions[RAFT_MAX_NODES + 1];
static int	question_count;
static int	times_asked[RAFT_MAX_NODES + 1];
static MemberList list;

static char listen_anywhere[] = "";

/* What addresses.c needs of the server. */
MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;

bool
worker_may_log(LogLimit *limit, uint64 at_ns, uint64 *suppressed)
{
	return false;
}

void
worker_wake(WorkerKind kind)
{
}

static PeerAddress
make_address(uint32 number, uint16 port)
{
	PeerAddress address = {.length = sizeof(struct sockaddr_in)};
	struct sockaddr_in *in = (struct sockaddr_in *) &address.address;

	if (number == NOWHERE)
		address.length = 0;
	in->sin_family = AF_INET;
	in->sin_addr.s_addr = htonl(number);
	in->sin_port = htons(port);
	return address;
}

bool
resolver_needed(const PeerName *name)
{
	return true;
}

bool
resolver_start(const ResolverQuestion *asked, int count, int family)
{
	assert_int_equal(question_count, 0);
	memcpy(questions, asked, sizeof(*asked) * (size_t) count);
	question_count = count;
	return true;
}

pgsocket
resolver_socket(void)
{
	return question_count > 0 ? 3 : PGINVALID_SOCKET;
}

bool
resolver_next(ResolverAnswer *answer)
{
	if (question_count == 0)
		return false;
	memset(answer, 0, sizeof(*answer));
	answer->key = questions[--question_count].key;
	times_asked[answer->key]++;
	answer->address = make_address(leads_to[answer->key], UDP_PORT);
	return true;
}

void
resolver_stop(void)
{
	question_count = 0;
}

bool
udp_can_open(const PeerAddress *address, uint16 port)
{
	errno = EADDRNOTAVAIL;
	return !is_address_lost;
}

bool
udp_find_source(const PeerAddress *to, PeerAddress *source)
{
	*source = make_address(own_host, 0);
	return true;
}

/* ----- the tests ----- */

static int
start_launcher(void **state)
{
	shared_fixture_begin();
	guc_listen_addresses = listen_anywhere;
	for (int id = 0; id < NODE_COUNT; id++)
	{
		snprintf(guc_peers.peers[id].host, PEER_HOST_MAX, "node%d", id);
		guc_peers.peers[id].port = UDP_PORT;
	}
	member_list_from_setting(&list, &guc_peers, 1);
	members_publish(&list);
	addresses_begin();
	return 0;
}

static int
stop_launcher(void **state)
{
	addresses_end();
	shared_fixture_end();
	return 0;
}

/* Some time goes by; returns whether the workers have to restart. */
static bool
wait_seconds(int count)
{
	bool		has_moved = false;

	for (int i = 0; i < 10 * count; i++)
	{
		now_ns += CLOCK_NS_PER_S / 10;
		has_moved |= addresses_advance(now_ns, true);
	}
	return has_moved;
}

static void
assert_published(int id, uint32 number)
{
	PeerAddress expected = make_address(number, UDP_PORT);

	assert_int_equal(shared_state->addresses.nodes[id].length, expected.length);
	assert_memory_equal(&shared_state->addresses.nodes[id].address, &expected.address,
						sizeof(struct sockaddr_in));
}

/* Its own name leads to loopback: the others know it by another address. */
static void
test_start(void **state)
{
	uint64		generation = pg_atomic_read_u64(&shared_state->addresses_changes);

	(void) wait_seconds(1);
	assert_true(addresses_ready());
	assert_true(pg_atomic_read_u64(&shared_state->addresses_changes) > generation);
	assert_published(0, HOST(9));
	assert_published(1, HOST(1));
	assert_published(2, HOST(2));
	assert_int_equal(shared_state->addresses.listen.length, sizeof(struct sockaddr_in));
	assert_true(addresses_can_listen(now_ns));
}

/* One that is silent is looked for; one that is heard is not. */
static void
test_moved_peer(void **state)
{
	uint64		generation = pg_atomic_read_u64(&shared_state->addresses_changes);

	shared_fixture_publish(2, 5, 0);
	leads_to[1] = HOST(11);
	leads_to[2] = HOST(12);
	for (int i = 0; i < 30; i++)
	{
		shared_state->published.peers[2].last_heard_ns = now_ns;
		assert_false(wait_seconds(1));
	}
	assert_published(1, HOST(11));
	assert_published(2, HOST(2));
	assert_true(pg_atomic_read_u64(&shared_state->addresses_changes) > generation);
}

/* A resolver that fails takes no address away. */
static void
test_failing_resolver(void **state)
{
	leads_to[1] = leads_to[2] = NOWHERE;
	assert_false(wait_seconds(30));
	assert_published(1, HOST(11));
	assert_published(2, HOST(2));
}

/* The loss is reported before the peers count as silent, and so is its end.  Neither restarts the workers. */
static void
test_lost_address(void **state)
{
	for (int i = 0; i < 10; i++)
	{
		is_address_lost = !is_address_lost;
		assert_true(addresses_next_deadline() <= now_ns + CLOCK_NS_PER_S);
		assert_false(wait_seconds(1));
		assert_int_equal(strstr(shared_state->addresses.note, "does not have") != NULL, is_address_lost);
		assert_published(0, HOST(9));
	}
}

/* The host has another address, and nobody is heard by the old one. */
static void
test_moved_host(void **state)
{
	own_host = HOST(19);
	assert_true(wait_seconds(30));
	assert_published(0, HOST(19));
}

static void
name_node(int id, const char *host, RaftNodeRole role)
{
	strlcpy(list.addresses[id].host, host, PEER_HOST_MAX);
	list.addresses[id].port = UDP_PORT;
	list.membership.members[id].role = role;
	list.membership.count = Max(list.membership.count, id + 1);
	list.membership.stamp.version++;
	members_publish(&list);
}

/* A new name is resolved at once; the others keep their addresses, and the workers run on. */
static void
test_added_node(void **state)
{
	leads_to[3] = HOST(3);
	name_node(3, "node3", RAFT_NODE_REPLICA);
	assert_false(addresses_advance(now_ns, true));
	assert_false(addresses_advance(now_ns, true));
	assert_published(3, HOST(3));
	assert_published(1, HOST(11));
}

/* Neither the former address nor a late answer for the former name counts. */
static void
test_renamed_node(void **state)
{
	addresses_look_again();
	(void) addresses_advance(now_ns, true);
	name_node(3, "other", RAFT_NODE_REPLICA);
	(void) addresses_advance(now_ns, true);
	assert_int_equal(shared_state->addresses.nodes[3].length, 0);
	leads_to[3] = HOST(13);
	(void) addresses_advance(now_ns, true);
	assert_published(3, HOST(13));
}

/* It can still be answered, but nobody looks for it. */
static void
test_removed_node(void **state)
{
	name_node(3, "other", RAFT_NODE_NONE);
	times_asked[3] = 0;
	assert_false(wait_seconds(30));
	assert_published(3, HOST(13));
	assert_int_equal(times_asked[3], 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_start),
		cmocka_unit_test(test_moved_peer),
		cmocka_unit_test(test_failing_resolver),
		cmocka_unit_test(test_lost_address),
		cmocka_unit_test(test_moved_host),
		cmocka_unit_test(test_added_node),
		cmocka_unit_test(test_renamed_node),
		cmocka_unit_test(test_removed_node),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, start_launcher, stop_launcher);
}
