/*-------------------------------------------------------------------------
 *
 * fuzz_core.c
 *		One node of the core, whose peers say anything that can be written as a
 *		datagram, in any order: whatever they claim, the node keeps to its own word.
 *
 * raft_check() is asked after each entry, and core_checks.c looks at what is saved and
 * sent: a term never goes back, a vote is given once, nothing is told before it is
 * durable, and nothing is granted inside a promise.
 *
 * An input that begins with WITH_MEMBERSHIPS or more also has any memberships and requests.
 *
 *-------------------------------------------------------------------------
 */
#include "fuzz.h"
#include "test/core/core_fixture.h"
#include "wire/wire.h"

#define NODES_MAX		5
#define EVENTS_MAX		200
#define WITH_MEMBERSHIPS	240

static Core core;
static bool has_memberships;

/* A later start of each peer has a later session. */
static uint64_t sessions[NODES_MAX];

/* One near the node's own, or any. */
static uint64_t
choose_term(FuzzInput *input)
{
	int			distance = fuzz_byte(input);
	uint64_t	term = core.disk.term;

	if (distance == 255)
		return fuzz_uint64(input);
	if (distance < 8)
		return term > (uint64_t) distance ? term - (uint64_t) distance : 0;
	return term + (uint64_t) (distance % 8);
}

static int32_t
choose_node(FuzzInput *input)
{
	return fuzz_below(input, core.config.node_count + 1) - 1;
}

/* Beside what the type needs, as many fields as the input says are set to anything. */
static void
change_fields(FuzzInput *input, RaftMessage *message)
{
	for (int left = fuzz_below(input, 8); left > 0; left--)
	{
		switch (fuzz_below(input, 20))
		{
			case 0:
				message->term = choose_term(input);
				break;
			case 1:
				message->subject_term = choose_term(input);
				break;
			case 2:
				message->nonce = fuzz_uint64(input);
				break;
			case 3:
				message->round = fuzz_byte(input);
				break;
			case 4:
				message->promise_ns = MS(fuzz_byte(input) * 10);
				break;
			case 5:
				message->rank = choose_node(input);
				message->rank_epoch = fuzz_byte(input);
				break;
			case 6:
				message->rank_delay_ns = fuzz_uint64(input);
				break;
			case 7:
				message->flags |= RAFT_FLAG_HAS_TOKEN;
				message->token_leader = choose_node(input);
				message->token_term = choose_term(input);
				break;
			case 8:
				message->successor = choose_node(input);
				break;
			case 9:
				message->known_leader = choose_node(input);
				message->known_leader_term = choose_term(input);
				break;
			case 10:
				message->generation = fuzz_byte(input);
				break;
			case 11:
				message->generation_seen = fuzz_byte(input);
				break;
			case 12:
				message->former_generation_seen = fuzz_byte(input);
				break;
			case 13:
				message->standing = (RaftStanding) fuzz_below(input, RAFT_AMNESIAC + 1);
				break;
			case 14:
				message->flags ^= (uint8_t) (1 << fuzz_below(input, 5));
				break;
			case 15:
				message->refusal = (RaftRefusal) fuzz_below(input, RAFT_REFUSAL_LAST + 1);
				break;
			case 16:
				message->priority = fuzz_byte(input);
				break;
			case 17:
				message->data_state = (RaftDataState) fuzz_below(input, RAFT_DATA_LAST + 1);
				break;
			case 18:
				message->position = core_position(choose_term(input), fuzz_byte(input));
				break;
			case 19:
				message->storage_ns = fuzz_uint64(input);
				break;
		}
	}
}

static void
change_stamp(FuzzInput *input, RaftStamp *stamp)
{
	stamp->term = choose_term(input);
	stamp->author = fuzz_below(input, NODES_MAX);
	if (fuzz_below(input, 2) == 0)
		return;
	stamp->changed_term = fuzz_below(input, 2) == 0 ? stamp->term : choose_term(input);
	stamp->version += (uint32_t) fuzz_below(input, 4) - 1;
}

/* Mostly the sender has the node's membership, and is the node that this names. */
static void
tell_membership(FuzzInput *input, RaftMessage *message)
{
	const RaftMembership *membership = raft_membership(core.raft);
	int			oddity = fuzz_below(input, 8);

	message->cluster_id = membership->cluster_id;
	message->stamp = membership->stamp;
	message->incarnation = membership->members[message->from].incarnation;
	message->to_incarnation = core.disk.incarnation;
	if (oddity == 1)
		change_stamp(input, &message->stamp);
	else if (oddity == 2)
		message->incarnation = (uint64_t) fuzz_below(input, 3);
	else if (oddity == 3)
		message->is_witness = true;
}

/* The node's own membership, with some changes. */
static void
offer_membership(FuzzInput *input)
{
	RaftMembership membership = *raft_membership(core.raft);
	RaftInput	offer = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = &membership};

	change_stamp(input, &membership.stamp);
	if (fuzz_below(input, 8) == 7)
		membership.cluster_id++;
	membership.is_paused = fuzz_below(input, 4) == 3;
	for (int left = fuzz_below(input, 4); left > 0; left--)
	{
		int32_t		id = fuzz_below(input, NODES_MAX);
		RaftMember *member = &membership.members[id];

		member->role = (RaftNodeRole) fuzz_below(input, RAFT_NODE_VOTER + 1);
		member->wanted = member->role != RAFT_NODE_NONE && fuzz_below(input, 2) == 0 ?
			RAFT_NODE_VOTER : member->role;
		member->address = (uint64_t) id + 1;
		if (fuzz_below(input, 2) == 1)
			member->incarnation = id == 0 ? core.disk.incarnation : (uint64_t) fuzz_below(input, 3);
		if (membership.count <= id)
			membership.count = id + 1;
	}
	(void) core_feed(&core, &offer);
}

static void
make_request(FuzzInput *input)
{
	RaftInput	request = {.type = RAFT_INPUT_REQUEST};

	request.of.request.kind = (RaftRequestKind) fuzz_below(input, RAFT_REQUEST_RESUME + 1);
	request.of.request.node_id = fuzz_below(input, NODES_MAX + 1) - 1;
	request.of.request.address = (uint64_t) fuzz_below(input, 2 * NODES_MAX);
	request.of.request.role = (RaftNodeRole) fuzz_below(input, RAFT_NODE_VOTER + 1);
	request.of.request.min_copies = fuzz_below(input, NODES_MAX);
	(void) core_feed(&core, &request);
}

/* What cannot be sent is not received. */
static bool
travels(RaftMessage *message)
{
	uint8_t		datagram[WIRE_MAX_SIZE];
	WireConfig	config = {.node_id = message->from,.node_count = core.config.node_count};
	WireHeader	header;

	if (!wire_encode(&config, message, 1, datagram))
		return false;
	config.node_id = message->to;
	FUZZ_CHECK(wire_decode_header(&config, datagram, wire_length(datagram), &header) == WIRE_OK);
	FUZZ_CHECK(wire_decode_body(&config, datagram, &header, message) == WIRE_OK);
	return true;
}

static void
hear(FuzzInput *input)
{
	RaftMessageType type = (RaftMessageType) (1 + fuzz_below(input, RAFT_MESSAGE_TYPE_LAST));
	int32_t		from = 1 + fuzz_below(input, (has_memberships ? NODES_MAX : core.config.node_count) - 1);
	bool		is_answer = fuzz_below(input, 2) == 1;
	RaftMessage message = core_message(&core, type, from, core.disk.term);

	/* To what the node has asked for last. */
	if (is_answer && core.request.type != 0)
	{
		message = core_answer(&core, from, fuzz_below(input, 2) == 1);
		message.from = from;
	}
	else if (type == RAFT_MESSAGE_HEARTBEAT)
		message = core_heartbeat_message(&core, from, choose_term(input), 1 + fuzz_byte(input));
	else if (type == RAFT_MESSAGE_HEARTBEAT_ACK)
		message = core_ack_message(&core, from, 1 + fuzz_byte(input), PROMISE_NS);
	change_fields(input, &message);
	if (has_memberships)
		tell_membership(input, &message);

	if (fuzz_byte(input) == 255)
		sessions[from]++;
	message.from_session = sessions[from];
	if (!travels(&message))
		return;
	if (message.type == RAFT_MESSAGE_PROBE && fuzz_below(input, 4) == 0)
	{
		message.stranger = true;
		message.challenge = 1 + fuzz_byte(input);
	}
	if (has_memberships && message.type == RAFT_MESSAGE_HEARTBEAT_ACK)
		message.confirmed_lsn = core.data.position.lsn - (uint64_t) fuzz_below(input, 2);
	(void) core_receive(&core, &message);
}

/* What a server may do with its data (data.h), in the order in which it does. */
static void
change_data(FuzzInput *input)
{
	RaftData   *data = &core.data;

	if (!core.config.failover)
		return;
	if (data->state == RAFT_DATA_PROMOTING)
		(void) core_tell_data(&core, RAFT_DATA_PRIMARY, core.disk.term, data->position.lsn + 1);
	else if (data->state == RAFT_DATA_PRIMARY)
		(void) core_tell_data(&core, data->state, data->position.timeline,
							  data->position.lsn + fuzz_byte(input));
	else if (core_view(&core).promote_to != 0 && fuzz_below(input, 2) == 1)
		(void) core_promote(&core);
	else if (fuzz_below(input, 4) == 0)
		(void) core_mark_data(&core);
	else
		(void) core_tell_data(&core, RAFT_DATA_STANDBY, data->position.timeline,
							  data->position.lsn + fuzz_byte(input));
}

static void
restart(uint64_t later_ns)
{
	if (core.config.failover)
		core.data.state = RAFT_DATA_STANDBY;
	core_restart(&core, later_ns);
	if (core.config.failover && !core.crashed)
		(void) core_tell_data(&core, RAFT_DATA_STANDBY, core.data.position.timeline,
							  core.data.position.lsn);
}

/* Each timer fires when it is due. */
static void
run(uint64_t duration_ns)
{
	uint64_t	end_ns = core.now_ns + duration_ns;

	while (!core.crashed && raft_next_deadline(core.raft) <= end_ns)
	{
		uint64_t	due_ns = raft_next_deadline(core.raft);

		core_tick(&core, due_ns > core.now_ns ? due_ns : core.now_ns);
	}
	if (!core.crashed && core.now_ns < end_ns)
		core_tick(&core, end_ns);
}

static void
do_something(FuzzInput *input)
{
	int			what = fuzz_below(input, has_memberships ? 20 : 16);

	if (core.crashed)
		restart(MS(fuzz_byte(input) * 20));
	else if (what >= 18)
		make_request(input);
	else if (what >= 16)
		offer_membership(input);
	else if (what < 9 && (has_memberships || core.config.node_count > 1))
		hear(input);
	else if (what < 11)
		core_tick(&core, core.now_ns + MS(fuzz_byte(input)));
	else if (what == 11)
		run(MS(fuzz_byte(input) * 20));
	else if (what == 12)
		change_data(input);
	else if (what == 13)
		core.failing_writes = fuzz_below(input, 3);
	else if (what == 14)
		core.crash = (CoreCrash) fuzz_below(input, CORE_CRASH_BEFORE_SEND + 1);
	else
	{
		switch (fuzz_below(input, 4))
		{
			case 0:
				(void) core_step_down(&core, RAFT_REASON_STEP_DOWN);
				break;
			case 1:
				(void) core_transfer(&core, choose_node(input));
				break;
			case 2:
				(void) core_forget_state(&core);
				break;
			case 3:
				restart(MS(fuzz_byte(input) * 20));
				break;
		}
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	int32_t		count = 1 + fuzz_below(&input, NODES_MAX);
	RaftStanding standing = (RaftStanding) fuzz_below(&input, RAFT_AMNESIAC + 1);

	setenv("CMOCKA_TEST_ABORT", "1", 1);
	for (int i = 0; i < NODES_MAX; i++)
		sessions[i] = PEER_SESSION(i);
	if (fuzz_below(&input, 2) == 1)
		core_start_standby(&core, count, 5, 5, 100);
	else
	{
		core_init(&core, 0, count, core_record(standing, 5, 0));
		if (standing == RAFT_AMNESIAC)
			core.disk.vote = RAFT_VOTE_SPOILED;
		core_boot(&core, true);
	}

	/* A setting can be stored only with its addresses. */
	has_memberships = size > 0 && data[0] >= WITH_MEMBERSHIPS;
	if (has_memberships)
	{
		for (int i = 0; i < count; i++)
			core.disk.membership.members[i].address = (uint64_t) i + 1;
		restart(0);
	}
	for (int i = 0; i < EVENTS_MAX && input.size > 0; i++)
		do_something(&input);
	core_free(&core);
	return 0;
}
