/*-------------------------------------------------------------------------
 *
 * test_receiver.c
 *		Unit tests of the receiver: what of that which comes in reaches the
 *		ticker.
 *
 * If this broke, anybody who can send a datagram could depose a leader, or a
 * second server with a node's id could vote in its name.
 *
 * The test plays the network, the peers and the queue to the ticker.  It runs
 * the worker's own main function, and has a say whenever that waits: a test is a
 * list of steps, each of which sees what the last one has brought about.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "auth/auth.h"
#include "error_fixture.h"
#include "failover/lifecycle/switchover.h"
#include "pipeline/queues.h"
#include "net/udp.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared_fixture.h"
#include "utils/memutils.h"
#include "wire/offers.h"
#include "wire/pieces.h"
#include "wire/session.h"
#include "worker_fixture.h"

#define OWN_SESSION		100
#define MAX_MESSAGES	64

/* One start of a server that says to be node 1. */
typedef struct Server
{
	uint64		session;
	uint64		sequence;
} Server;

/* What comes in. */
typedef struct Incoming
{
	PeerAddress source;
	size_t		length;
	uint8		bytes[PIECE_MAX_SIZE];
} Incoming;

static Incoming network[MAX_MESSAGES];
static int	network_first;
static int	network_count;
static bool network_fails;		/* once */

static RaftMessage inbox[MAX_MESSAGES];
static int	inbox_count;
static bool inbox_is_full;
static int	inbox_flushes;
static int	list_count;
static uint16 offer_token;		/* that the sender would use */

static MemberList own_list;
static RaftMembership peer_membership;	/* of which node 1 tells in its
										 * messages */

static uint64 contested_since_ns;
static uint64 last_challenge;
static WireConfig wire;

static Server former =
{
	.session = 1000
};
static Server newer =
{
	.session = 2000
};

/* What receiver.c needs of the server, and of other files. */
MemoryContext TopMemoryContext;

/* The type of its first argument depends on the version. */
extern void *create_wait_event_set(void *owner, int count) asm("CreateWaitEventSet");

void *
create_wait_event_set(void *owner, int count)
{
	return NULL;
}

/* The watch over a former primary's clients has tests of its own. */
void
dismissal_watch(void)
{
}

bool
shutdown_may_exit(void)
{
	return true;
}

int
AddWaitEventToSet(WaitEventSet *set, uint32 events, pgsocket fd, Latch *latch,
				  void *user_data)
{
	return 0;
}

int
WaitEventSetWait(WaitEventSet *set, long timeout, WaitEvent *occurred_events,
				 int nevents, uint32 wait_event_info)
{
	worker_fixture_wait();
	return 1;
}

void
proc_exit(int code)
{
	worker_fixture_exit(code);
}

bool
pg_strong_random(void *buf, size_t len)
{
	static uint64 drawn = 0;

	for (size_t i = 0; i < len / sizeof(uint64); i++)
		((uint64 *) buf)[i] = ++drawn;
	return true;
}

ssize_t
recvfrom(int fd, void *buf, size_t length, int flags, struct sockaddr *source,
		 socklen_t *source_length)
{
	const Incoming *incoming = &network[network_first];

	if (network_fails)
	{
		network_fails = false;
		errno = ENOBUFS;
		return -1;
	}
	if (network_first == network_count)
	{
		network_first = network_count = 0;
		errno = EAGAIN;
		return -1;
	}
	network_first++;
	length = Min(length, incoming->length);
	memcpy(buf, incoming->bytes, length);
	memcpy(source, &incoming->source.address, incoming->source.length);
	*source_length = incoming->source.length;
	return (ssize_t) length;
}

bool
auth_enabled(void)
{
	return false;
}

void
auth_reload(const char *path, int elevel)
{
}

void
worker_begin(WorkerKind kind)
{
}

void
worker_wake(WorkerKind kind)
{
}

void
worker_set_up_wire(WireConfig *config)
{
	*config = wire;
}

bool
worker_may_log(LogLimit *limit, uint64 at_ns, uint64 *suppressed)
{
	*suppressed = 0;
	return true;
}

int
udp_open(const PeerAddress *address, uint16 port)
{
	return 3;
}

dsm_segment *
queues_attach(dsm_handle handle)
{
	return NULL;
}

uint64
queues_session(dsm_segment *segment)
{
	return OWN_SESSION;
}

void
queues_begin_hearing(dsm_segment *segment)
{
}

void
queues_set_offer_token(dsm_segment *segment, uint16 token)
{
	offer_token = token;
}

Queue *
queues_attach_writer(dsm_segment *segment, QueueName name)
{
	return name == QUEUE_INBOX ? (Queue *) inbox : NULL;
}

QueueResult
queues_flush(Queue *queue)
{
	inbox_flushes += queue == (Queue *) inbox;
	return QUEUE_OK;
}

uint64
queues_depth(const Queue *queue)
{
	return (uint64) inbox_count;
}

QueueResult
queues_send(Queue *queue, const RaftMessage *message)
{
	if (inbox_is_full)
		return QUEUE_FULL;
	assert_true(inbox_count < MAX_MESSAGES);
	inbox[inbox_count++] = *message;
	return QUEUE_OK;
}

QueueResult
queues_send_list(Queue *queue, const uint8 *bytes, size_t length)
{
	list_count++;
	return QUEUE_OK;
}

/* The host with that number. */
static PeerAddress
host(int number)
{
	PeerAddress address = {.length = sizeof(struct sockaddr_in)};
	struct sockaddr_in *in = (struct sockaddr_in *) &address.address;

	in->sin_family = AF_INET;
	in->sin_addr.s_addr = htonl(0x0a000000 + (uint32) number);
	return address;
}

/* That server says so, from that host. */
static void
say_from(int host_number, Server *server, RaftMessageType type, uint64 nonce)
{
	WireConfig	config = wire;
	Incoming   *incoming = &network[network_count++];
	RaftMessage message = {
		.type = type,.from = 1,.to = SELF,
		.from_session = server->session,.to_session = OWN_SESSION,
		.nonce = nonce,.standing = RAFT_MEMBER,
		.rank = RAFT_NO_RANK,.token_leader = RAFT_NO_NODE,
		.successor = RAFT_NO_NODE,.known_leader = RAFT_NO_NODE,
		.cluster_id = peer_membership.cluster_id,.stamp = peer_membership.stamp
	};

	assert_true(network_count <= MAX_MESSAGES);
	config.node_id = 1;
	incoming->length = wire_encode(&config, &message, ++server->sequence, incoming->bytes);
	assert_int_not_equal(incoming->length, 0);
	incoming->source = host(host_number);
}

static void
say(Server *server, RaftMessageType type, uint64 nonce)
{
	say_from(1, server, type, nonce);
}

/* So many messages have come; from now on they are counted from zero. */
static void
expect_messages(int count)
{
	assert_int_equal(inbox_count, count);
	inbox_count = 0;
}

static uint64
dropped(WireDrop drop)
{
	return pg_atomic_exchange_u64(&shared_state->receiver.dropped[drop], 0);
}

/* The challenge that the only message asks to be given to a stranger. */
static uint64
expect_challenge(void)
{
	assert_int_equal(inbox[0].type, RAFT_MESSAGE_PROBE);
	assert_true(inbox[0].stranger);
	assert_int_not_equal(inbox[0].challenge, 0);
	expect_messages(1);
	return inbox[0].challenge;
}

static void
move(int id, int host_number)
{
	shared_state->addresses.nodes[id] = host(host_number);
	pg_atomic_fetch_add_u64(&shared_state->addresses_changes, 1);
}

static int
set_up(void **state)
{
	static uint64 generation = 0;

	shared_fixture_begin();

	/* The worker's copy is of the last test. */
	generation += 100;
	pg_atomic_write_u64(&shared_state->addresses_changes, generation);
	for (int id = 0; id < NODE_COUNT; id++)
		move(id, id);
	wire.fingerprint = wire_fingerprint(NODE_COUNT, "test");
	wire.node_id = SELF;
	wire.node_count = NODE_COUNT;

	wire.piece_token = 0;
	guc_allow_unauthenticated = false;
	for (int id = 0; id < NODE_COUNT; id++)
	{
		strlcpy(guc_peers.peers[id].host, "localhost", PEER_HOST_MAX);
		guc_peers.peers[id].port = 1 + id;
	}
	member_list_from_setting(&own_list, &guc_peers, wire.fingerprint);
	pg_atomic_write_u64(&shared_state->members.changes.value, generation);
	members_publish(&own_list);
	peer_membership = own_list.membership;
	list_count = 0;
	former.sequence = newer.sequence = 0;
	network_first = network_count = 0;
	inbox_count = 0;
	inbox_is_full = false;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* Begin with that; each step comes when there is nothing left to be read. */
static void
run(const Step *steps)
{
	worker_fixture_run(pg_leader_receiver_main, steps);
}

/* ----- each gate ----- */

static void
send_all_kinds(void)
{
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
	network[network_count++] = network[0];	/* again */
	say_from(2, &former, RAFT_MESSAGE_HEARTBEAT, 0);
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
	network[network_count - 1].length++;
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
	network[network_count - 1].bytes[WIRE_DATAGRAM_SIZE - 1] = 1;	/* a tag */
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
expect_the_good_ones(void)
{
	expect_messages(2);
	assert_int_equal(dropped(WIRE_DROP_REPLAY), 1);
	assert_int_equal(dropped(WIRE_DROP_ADDRESS), 1);
	assert_int_equal(dropped(WIRE_DROP_LENGTH), 1);
	assert_int_equal(dropped(WIRE_DROP_TAG), 1);
	assert_int_equal(pg_atomic_read_u64(&shared_state->receiver.by_peer[1]), 2);
	assert_int_equal(pg_atomic_read_u64(&shared_state->receiver.datagrams), 6);
}

static void
test_gates(void **state)
{
	static const Step steps[] = {send_all_kinds, expect_the_good_ones, NULL};

	run(steps);
}

/* ----- a peer moves to another host ----- */

static void
move_peer(void)
{
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
	move(1, 9);
}

static void
send_from_both_hosts(void)
{
	/* The addresses are looked at before the datagrams. */
	expect_messages(0);
	say_from(1, &former, RAFT_MESSAGE_HEARTBEAT, 0);
	say_from(9, &former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
expect_new_host(void)
{
	expect_messages(1);
	assert_int_equal(dropped(WIRE_DROP_ADDRESS), 2);
}

static void
test_moved_peer(void **state)
{
	static const Step steps[] = {move_peer, send_from_both_hosts, expect_new_host, NULL};

	run(steps);
}

static void
send_unsigned_from_elsewhere(void)
{
	say_from(8, &former, RAFT_MESSAGE_HEARTBEAT, 0);
	network[network_count - 1].bytes[WIRE_DATAGRAM_SIZE - 1] = 1;	/* a tag */
}

static void
send_from_elsewhere(void)
{
	say_from(9, &former, RAFT_MESSAGE_HEARTBEAT, 0);
	send_unsigned_from_elsewhere();
}

static void
expect_source_and_wait(void)
{
	assert_string_equal(shared_state->receiver.peer_source[1], "10.0.0.9:0");
	now_ns += 3 * CLOCK_NS_PER_S;
	send_unsigned_from_elsewhere();
}

static void
expect_no_source(void)
{
	assert_string_equal(shared_state->receiver.peer_source[1], "");
}

static void
test_only_a_signed_datagram_tells_an_address(void **state)
{
	static const Step steps[] = {send_from_elsewhere, expect_source_and_wait, expect_no_source, NULL};

	run(steps);
}

/* ----- a session speaks from another port ----- */

static void
say_from_other_port(RaftMessageType type, uint64 nonce)
{
	say(&former, type, nonce);
	peers_set_port(&network[network_count - 1].source, 40000);
}

static void
send_from_first_port(void)
{
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
send_from_other_port(void)
{
	expect_messages(1);
	say_from_other_port(RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
prove_other_port(void)
{
	assert_int_equal(dropped(WIRE_DROP_SESSION), 1);
	say_from_other_port(RAFT_MESSAGE_PROBE_REPLY, expect_challenge());
	say_from_other_port(RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
expect_other_port(void)
{
	assert_int_equal(inbox[1].type, RAFT_MESSAGE_HEARTBEAT);
	expect_messages(2);
}

static void
test_other_port(void **state)
{
	static const Step steps[] = {send_from_first_port, send_from_other_port, prove_other_port, expect_other_port, NULL};

	run(steps);
}

static void
send_late(void)
{
	now_ns += SESSION_OPENING_NS;
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
test_late_peer(void **state)
{
	static const Step steps[] = {send_late, prove_other_port, expect_other_port, NULL};

	run(steps);
}

/* ----- the ticker does not keep up ----- */

static void
fill_inbox(void)
{
	inbox_is_full = true;
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
expect_loss(void)
{
	assert_int_equal(dropped(WIRE_DROP_QUEUE_FULL), 1);
	assert_int_equal(pg_atomic_read_u64(&shared_state->receiver.by_peer[1]), 0);
}

static void
test_full_inbox(void **state)
{
	static const Step steps[] = {fill_inbox, expect_loss, NULL};

	run(steps);
}

/* What the queue has taken in part is sent on, whether anything comes or not. */
static void
expect_flush(void)
{
	assert_int_equal(inbox_flushes, 1);
	inbox_flushes = 0;
}

static void
test_half_sent_message(void **state)
{
	static const Step steps[] = {expect_flush, expect_flush, NULL};

	inbox_flushes = 1;
	run(steps);
}

/* ----- the network fails ----- */

#define MOST_ERRORS		100

static void
fail_to_receive(void)
{
	network_fails = true;
}

static void
hear_one(void)
{
	say(&former, RAFT_MESSAGE_PROBE, 0);
}

static void
test_failing_socket(void **state)
{
	Step		steps[2 * MOST_ERRORS + 3];
	int			count = 0;

	/* Errors pass, however many there are in a worker's life. */
	for (int i = 0; i < 2 * MOST_ERRORS; i++)
	{
		if (i % MOST_ERRORS == 0)
			steps[count++] = hear_one;
		steps[count++] = fail_to_receive;
	}
	steps[count] = NULL;
	run(steps);

	/* Those that do not pass end the worker, and the next one opens a socket. */
	ASSERT_ERROR(run(steps + MOST_ERRORS), "could not receive datagrams");
}

/* ----- a peer restarts ----- */

static void
send_as_former(void)
{
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

/* Nobody has seen this session alive yet. */
static void
send_as_newer(void)
{
	expect_messages(1);
	say(&newer, RAFT_MESSAGE_HEARTBEAT, 0);
	say(&newer, RAFT_MESSAGE_PROBE, 0);
}

static void
prove_newer(void)
{
	assert_int_equal(dropped(WIRE_DROP_SESSION), 1);
	last_challenge = expect_challenge();
	say(&newer, RAFT_MESSAGE_PROBE_REPLY, last_challenge);
	say(&newer, RAFT_MESSAGE_HEARTBEAT, 0);
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
expect_newer(void)
{
	assert_int_equal(inbox[0].from_session, newer.session);
	assert_int_equal(inbox[1].from_session, newer.session);
	expect_messages(2);
	assert_int_equal(dropped(WIRE_DROP_SESSION), 1);
}

static void
test_restarted_peer(void **state)
{
	static const Step steps[] = {send_as_former, send_as_newer, prove_newer, expect_newer, NULL};
	uint64		first_challenge;

	run(steps);

	/* An answer that was given once proves nothing after the next start. */
	first_challenge = last_challenge;
	now_ns += CLOCK_NS_PER_S;
	run(steps);
	assert_int_not_equal(last_challenge, first_challenge);
}

/* ----- two servers with one id ----- */

static void
probe_as_former(void)
{
	expect_newer();
	now_ns += CLOCK_NS_PER_S;
	say(&former, RAFT_MESSAGE_PROBE, 0);
}

static void
prove_former(void)
{
	say(&former, RAFT_MESSAGE_PROBE_REPLY, expect_challenge());
}

/*
 * A tenth of a second of a server that does not know that it is not believed: it
 * sends heartbeats, and answers what it is asked.  Returns whether it was heard.
 */
static bool
live_on(Server *server)
{
	bool		is_heard = false;

	for (int i = 0; i < inbox_count; i++)
	{
		if (inbox[i].from_session != server->session)
			continue;
		if (inbox[i].stranger)
			say(server, RAFT_MESSAGE_PROBE_REPLY, inbox[i].challenge);
		else if (inbox[i].type == RAFT_MESSAGE_HEARTBEAT)
			is_heard = true;
	}
	say(server, RAFT_MESSAGE_HEARTBEAT, 0);
	return is_heard;
}

static void
begin_contest(void)
{
	assert_int_equal(dropped(WIRE_DROP_CLONE), 1);
	inbox_count = 0;
	contested_since_ns = now_ns;
}

/* However long both live, none is heard. */
static void
live_both(void)
{
	now_ns += CLOCK_NS_PER_S / 10;
	assert_false(live_on(&newer));
	assert_false(live_on(&former));
	inbox_count = 0;
	if (now_ns < contested_since_ns + 60 * CLOCK_NS_PER_S)
		next_step--;			/* once more */
}

/*
 * The one that is left is believed again: not before the other one would have
 * had a chance to say that it lives, nor much later.
 */
static void
live_alone(void)
{
	uint64		left_since_ns = contested_since_ns + 60 * CLOCK_NS_PER_S;
	bool		is_heard;

	now_ns += CLOCK_NS_PER_S / 10;
	is_heard = live_on(&newer);
	inbox_count = 0;
	if (!is_heard)
	{
		assert_true(now_ns < left_since_ns + 10 * CLOCK_NS_PER_S);
		next_step--;
		return;
	}
	assert_true(now_ns > left_since_ns + 3 * CLOCK_NS_PER_S);
}

static void
test_two_servers_with_one_id(void **state)
{
	static const Step steps[] = {
		send_as_former, send_as_newer, prove_newer, probe_as_former,
		prove_former, begin_contest, live_both, live_alone, NULL
	};

	run(steps);
}

/* ----- a stored membership ----- */

static void
store_version(uint32 version)
{
	own_list.membership.stamp.version = version;
	members_publish(&own_list);
	peer_membership = own_list.membership;
}

/* Such a message must not open a session, which would keep the right node out. */
static void
send_from_two_clusters(void)
{
	store_version(1);
	peer_membership.cluster_id++;
	say(&newer, RAFT_MESSAGE_HEARTBEAT, 0);
	peer_membership.cluster_id--;
	say(&former, RAFT_MESSAGE_HEARTBEAT, 0);
}

static void
expect_own_cluster(void)
{
	assert_int_equal(inbox[0].from_session, former.session);
	expect_messages(1);
	assert_int_equal(dropped(WIRE_DROP_FINGERPRINT), 1);
}

static void
test_other_cluster(void **state)
{
	static const Step steps[] = {send_from_two_clusters, expect_own_cluster, NULL};

	run(steps);
}

static void
give_id_back(void)
{
	own_list.membership.members[1].address++;
	store_version(1);
	probe_as_former();
}

static void
expect_no_clone(void)
{
	expect_messages(1);
	assert_int_equal(dropped(WIRE_DROP_CLONE), 0);
}

static void
test_id_returns_to_running_server(void **state)
{
	static const Step steps[] = {
		send_as_former, send_as_newer, prove_newer, give_id_back, prove_former, expect_no_clone, NULL
	};

	run(steps);
}

/* Node 1 sends the stored list in that version, with node 2 on that host. */
static void
offer(uint32 source, uint32 version, const char *host_name)
{
	static MemberList list;
	static uint8 bytes[MEMBER_LIST_MAX_SIZE];
	WireConfig	config = wire;
	Incoming   *incoming = &network[network_count++];

	list = own_list;
	list.membership.stamp.version = version;
	strlcpy(list.addresses[2].host, host_name, PEER_HOST_MAX);
	config.node_id = 1;
	incoming->length = pieces_encode(&config, SELF, bytes, member_list_encode(&list, bytes), 0, incoming->bytes);
	incoming->source = host(0);
	((struct sockaddr_in *) &incoming->source.address)->sin_addr.s_addr = htonl(source);
}

/* The message that follows the last offer, from the same socket. */
static void
follow_offer(RaftMessageType type, uint32 version, uint64 nonce)
{
	peer_membership.stamp.version = version;
	say(&former, type, nonce);
	network[network_count - 1].source = network[network_count - 2].source;
}

/* An echo of this node's session makes it send a challenge, and does not confirm the list. */
static void
offer_from_other_host(void)
{
	store_version(5);
	shared_state->published.valid = true;
	offer(INADDR_LOOPBACK, 6, "localhost");
	follow_offer(RAFT_MESSAGE_PROBE_REPLY, 6, 0);
}

static void
offer_lists(void)
{
	offer(INADDR_LOOPBACK, 5, "localhost");
	follow_offer(RAFT_MESSAGE_PROBE_REPLY, 5, last_challenge);
	offer(INADDR_LOOPBACK, 6, "localhost");
	follow_offer(RAFT_MESSAGE_PROBE_REPLY, 6, last_challenge);
	offer(INADDR_LOOPBACK, 6, "elsewhere");
	follow_offer(RAFT_MESSAGE_PROBE_REPLY, 6, last_challenge);
	offer(0x0a000063, 6, "localhost");
	follow_offer(RAFT_MESSAGE_PROBE_REPLY, 6, last_challenge);
}

static void
answer_challenge(void)
{
	assert_int_equal(list_count, 0);
	last_challenge = expect_challenge();
	offer_lists();
}

static void
expect_local_list(void)
{
	assert_int_equal(list_count, 1);
	assert_int_equal(dropped(WIRE_DROP_TAG), 2);
	guc_allow_unauthenticated = true;
	offer_lists();
}

static void
expect_newer_lists(void)
{
	assert_int_equal(list_count, 1 + 3);
}

static void
test_lists_without_secret(void **state)
{
	static const Step steps[] = {offer_from_other_host, answer_challenge, expect_local_list, expect_newer_lists, NULL};

	run(steps);
}

/* Node 1 is on host 1, and listens on port 0. */
static void
offer_without_token(void)
{
	guc_allow_unauthenticated = true;
	store_version(5);
	offer(0x0a000063, 6, "localhost");
	offer(0x0a000001, 6, "localhost");
	peers_set_port(&network[network_count - 1].source, 40000);
}

static void
answer_without_token(void)
{
	assert_int_equal(list_count, 0);
	offer(0x0a000001, 6, "localhost");
}

static void
expect_one_list(void)
{
	assert_int_equal(list_count, 1);
}

static void
test_answer_of_version_0_4(void **state)
{
	static const Step steps[] = {offer_without_token, answer_without_token, expect_one_list, NULL};

	run(steps);
}

/* A member at its own address needs no challenge. */
static void
offer_as_member(void)
{
	guc_allow_unauthenticated = true;
	store_version(5);
	shared_state->published.valid = true;
	wire.piece_token = 1;
	offer(0x0a000001, 6, "localhost");
	follow_offer(RAFT_MESSAGE_HEARTBEAT, 6, 0);
}

static void
test_list_of_a_member(void **state)
{
	static const Step steps[] = {offer_as_member, expect_one_list, NULL};

	run(steps);
}

static void
answer_with_old_token(void)
{
	guc_allow_unauthenticated = true;
	store_version(5);
	now_ns += OFFERS_FRESH_NS;
	wire.piece_token = offers_answer_token(offer_token);
	offer(0x0a000063, 6, "localhost");
}

static void
answer_with_new_token(void)
{
	assert_int_equal(list_count, 0);
	wire.piece_token = offers_answer_token(offer_token);
	offer(0x0a000063, 6, "localhost");
}

static void
test_answer_needs_a_fresh_token(void **state)
{
	static const Step steps[] = {answer_with_old_token, answer_with_new_token, expect_one_list, NULL};

	run(steps);
}

/* ----- reports ----- */

static void
report_from(int host_number, uint64 clear_password)
{
	WireConfig	config = wire;
	Incoming   *incoming = &network[network_count++];
	ValueReport report = {1, SELF, ++former.sequence, former.session, OWN_SESSION};

	config.node_id = 1;
	report.values[VALUE_CLEAR_PASSWORD] = clear_password;
	report.values[VALUE_STALE_RESULT] = clear_password > CLEAR_PASSWORD_NEVER;
	incoming->length = value_report_encode(&config, &report, incoming->bytes);
	incoming->source = host(host_number);
}

static void
expect_values(ClearPassword clear_password, uint64 reader)
{
	assert_int_equal(peer_status_clear_password(&shared_state->failover.status_table, 1), clear_password);
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.status_table.readers[1]), reader);
	assert_int_equal(peer_status_has_stale_result(&shared_state->failover.status_table, 1),
					 clear_password > CLEAR_PASSWORD_NEVER);
}

static void
speak_as_earlier_version(void)
{
	expect_values(CLEAR_PASSWORD_PENDING, 0);
	former.session++;
	say(&former, RAFT_MESSAGE_PROBE, 0);
}

static void
send_reports(void)
{
	expect_values(CLEAR_PASSWORD_UNTOLD, 0);
	report_from(1, CLEAR_PASSWORD_POSSIBLE);
	report_from(1, CLEAR_PASSWORD_NEVER);
	network[network_count++] = network[0];
	report_from(1, CLEAR_PASSWORD_PENDING);
	report_from(2, CLEAR_PASSWORD_POSSIBLE);
}

static void
send_value_of_later_version(void)
{
	expect_values(CLEAR_PASSWORD_NEVER, former.session);
	assert_int_equal(dropped(WIRE_DROP_REPLAY), 1);
	assert_int_equal(dropped(WIRE_DROP_ADDRESS), 1);
	report_from(1, UINT64CONST(1) << 32 | CLEAR_PASSWORD_NEVER);
}

static void
expect_caution(void)
{
	expect_values(CLEAR_PASSWORD_POSSIBLE, former.session);
}

static void
test_reports(void **state)
{
	static const Step steps[] = {
		speak_as_earlier_version, send_reports, send_value_of_later_version, expect_caution, NULL
	};

	run(steps);
}

/* A report follows a stranger's PROBE, and another one a message from the wrong host. */
static void
report_as_stranger(void)
{
	store_version(1);

	/* An echo no longer suffices, and no list of another test is recent. */
	now_ns += 3600 * CLOCK_NS_PER_S;
	say(&former, RAFT_MESSAGE_PROBE, 0);
	report_from(1, CLEAR_PASSWORD_NEVER);
	say_from(9, &former, RAFT_MESSAGE_PROBE, 0);
	report_from(9, CLEAR_PASSWORD_NEVER);
}

static void
report_in_later_version(void)
{
	expect_values(CLEAR_PASSWORD_PENDING, 0);
	assert_int_equal(dropped(WIRE_DROP_SESSION), 0);
	assert_int_equal(dropped(WIRE_DROP_ADDRESS), 2);
	assert_string_equal(shared_state->receiver.peer_source[1], "10.0.0.9:0");
	assert_non_null(strstr(error.hint, "pg_leader_nodes"));
	report_from(1, CLEAR_PASSWORD_NEVER);
	network[0].bytes[strlen("PGLR")] = 9;
}

static void
expect_version_of_reports(void)
{
	assert_string_equal(error.detail, "It has format version 9, but this node uses version 1.");
}

static void
test_dropped_reports(void **state)
{
	static const Step steps[] = {report_as_stranger, report_in_later_version, expect_version_of_reports, NULL};

	run(steps);
}

/* A message with a tag, which this node without a secret cannot have made. */
static void
say_with_other_secret(int host_number)
{
	Incoming   *incoming = &network[network_count];

	say_from(host_number, &former, RAFT_MESSAGE_PROBE, 0);
	incoming->bytes[incoming->length - 1] = 1;
}

static void
send_as_peers(void)
{
	store_version(1);
	say_with_other_secret(1);
	say_from(9, &former, RAFT_MESSAGE_PROBE, 0);
}

static void
send_as_other_cluster(void)
{
	assert_int_equal(shared_state->receiver.stranger.at_ns, 0);
	say_with_other_secret(9);
}

static void
expect_stranger(void)
{
	assert_string_equal(shared_state->receiver.stranger.host, "10.0.0.9");
}

static void
test_only_another_secret_from_another_host_is_a_stranger(void **state)
{
	static const Step steps[] = {send_as_peers, send_as_other_cluster, expect_stranger, NULL};

	run(steps);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_gates),
		TEST(test_moved_peer),
		TEST(test_only_a_signed_datagram_tells_an_address),
		TEST(test_other_port),
		TEST(test_late_peer),
		TEST(test_full_inbox),
		TEST(test_half_sent_message),
		TEST(test_failing_socket),
		TEST(test_restarted_peer),
		TEST(test_two_servers_with_one_id),
		TEST(test_other_cluster),
		TEST(test_id_returns_to_running_server),
		TEST(test_lists_without_secret),
		TEST(test_answer_of_version_0_4),
		TEST(test_list_of_a_member),
		TEST(test_answer_needs_a_fresh_token),
		TEST(test_reports),
		TEST(test_dropped_reports),
		TEST(test_only_another_secret_from_another_host_is_a_stranger),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
