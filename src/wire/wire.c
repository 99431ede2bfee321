/*-------------------------------------------------------------------------
 *
 * wire.c
 *		Encodes and decodes datagrams; the layout is described in wire.h.
 *
 * These are pure functions, which any process may call, and take no locks.  Whatever bytes arrive,
 * nothing is read beyond them, and a message that is returned has every field in its range.
 *
 *-------------------------------------------------------------------------
 */
#include "wire/wire.h"

#include <string.h>

#include "wire/wire_bytes.h"

/*
 * The offset of each field in a datagram.  Each offset is the end of the previous field, so that fields
 * cannot overlap, and OFFSET_END is the size.
 */
#define OFFSET_MAGIC				0
#define OFFSET_VERSION				(OFFSET_MAGIC + 4)
#define OFFSET_TYPE					(OFFSET_VERSION + 1)
#define OFFSET_FLAGS				(OFFSET_TYPE + 1)
#define OFFSET_STANDING				(OFFSET_FLAGS + 1)
#define OFFSET_ROLE					(OFFSET_STANDING + 1)
#define OFFSET_REFUSAL				(OFFSET_ROLE + 1)
#define OFFSET_FROM					(OFFSET_REFUSAL + 1)
#define OFFSET_TO					(OFFSET_FROM + 2)
#define OFFSET_RANK					(OFFSET_TO + 2)
#define OFFSET_FINGERPRINT			(OFFSET_RANK + 2)
#define OFFSET_SEQUENCE				(OFFSET_FINGERPRINT + 8)
#define OFFSET_FROM_SESSION			(OFFSET_SEQUENCE + 8)
#define OFFSET_TO_SESSION			(OFFSET_FROM_SESSION + 8)
#define OFFSET_TERM					(OFFSET_TO_SESSION + 8)
#define OFFSET_SUBJECT_TERM			(OFFSET_TERM + 8)
#define OFFSET_NONCE				(OFFSET_SUBJECT_TERM + 8)
#define OFFSET_ROUND				(OFFSET_NONCE + 8)
#define OFFSET_PROMISE				(OFFSET_ROUND + 8)
#define OFFSET_RANK_DELAY			(OFFSET_PROMISE + 8)
#define OFFSET_TOKEN_TERM			(OFFSET_RANK_DELAY + 8)
#define OFFSET_KNOWN_LEADER_TERM	(OFFSET_TOKEN_TERM + 8)
#define OFFSET_GENERATION			(OFFSET_KNOWN_LEADER_TERM + 8)
#define OFFSET_GENERATION_SEEN		(OFFSET_GENERATION + 8)
#define OFFSET_STORAGE				(OFFSET_GENERATION_SEEN + 8)
#define OFFSET_RANK_EPOCH			(OFFSET_STORAGE + 8)
#define OFFSET_TOKEN_LEADER			(OFFSET_RANK_EPOCH + 4)
#define OFFSET_SUCCESSOR			(OFFSET_TOKEN_LEADER + 2)
#define OFFSET_KNOWN_LEADER			(OFFSET_SUCCESSOR + 2)
#define OFFSET_PRIORITY				(OFFSET_KNOWN_LEADER + 2)
#define OFFSET_ADVERTISED_PORT		(OFFSET_PRIORITY + 2)
#define OFFSET_CONFLICT				(OFFSET_ADVERTISED_PORT + 2)
#define OFFSET_CONFLICT_NODE		(OFFSET_CONFLICT + 1)
#define OFFSET_POSITION				(OFFSET_CONFLICT_NODE + 1)
#define OFFSET_DATA_STATE			(OFFSET_POSITION + 16)
#define OFFSET_PROVES_STREAMS		(OFFSET_DATA_STATE + 1)
#define OFFSET_WAL_ORIGIN			(OFFSET_PROVES_STREAMS + 1)
#define OFFSET_WAL_DETAIL			(OFFSET_WAL_ORIGIN + 2)
#define OFFSET_DATABASE				(OFFSET_WAL_DETAIL + 4)
#define OFFSET_FORMER_GENERATION	(OFFSET_DATABASE + 8)
#define OFFSET_TAG					(OFFSET_FORMER_GENERATION + 8)
#define OFFSET_END					(OFFSET_TAG + WIRE_TAG_SIZE)

/* Version 2 of the layout has these further fields where version 1 has its tag.  The tag follows them. */
#define OFFSET_CLUSTER_ID			OFFSET_TAG
#define OFFSET_INCARNATION			(OFFSET_CLUSTER_ID + 8)
#define OFFSET_TO_INCARNATION		(OFFSET_INCARNATION + 8)
#define OFFSET_STAMP_TERM			(OFFSET_TO_INCARNATION + 8)
#define OFFSET_STAMP_CHANGED		(OFFSET_STAMP_TERM + 8)
#define OFFSET_STAMP_VERSION		(OFFSET_STAMP_CHANGED + 8)
#define OFFSET_STAMP_AUTHOR			(OFFSET_STAMP_VERSION + 4)
#define OFFSET_IS_WITNESS			(OFFSET_STAMP_AUTHOR + 2)
#define OFFSET_RESTART_HOLDER		(OFFSET_IS_WITNESS + 1)
#define OFFSET_RESTART_REQUEST		(OFFSET_RESTART_HOLDER + 1)
#define OFFSET_RESTART_ANSWER		(OFFSET_RESTART_REQUEST + 1)
#define OFFSET_IS_FOR_STOP			(OFFSET_RESTART_ANSWER + 1)
#define OFFSET_OTHERS_HEARD			(OFFSET_IS_FOR_STOP + 1)
#define OFFSET_MISSES_PEER			(OFFSET_OTHERS_HEARD + 1)
#define OFFSET_SETTINGS_DIGEST		(WIRE_MAX_SIZE - WIRE_TAG_SIZE - 8)
#define OFFSET_READS_REPORTS		OFFSET_SETTINGS_DIGEST
#define OFFSET_IS_RESTORED			(OFFSET_SETTINGS_DIGEST - 1)
#define OFFSET_MISFIT				(OFFSET_IS_RESTORED - 2)

/* These fields share their bytes with fields that only a TERM_REPORT has. */
#define OFFSET_CONDITIONS			OFFSET_CONFLICT
#define OFFSET_REFUSED_BY			OFFSET_CONFLICT_NODE
#define OFFSET_LOGIN_DETAIL			OFFSET_WAL_ORIGIN
#define OFFSET_LOGIN_ROUND			(OFFSET_LOGIN_DETAIL + 1)

_Static_assert(OFFSET_END == WIRE_DATAGRAM_SIZE,
			   "fields must fill the datagram");
_Static_assert(OFFSET_MISSES_PEER < OFFSET_MISFIT,
			   "fields of version 2 must lie before its tag");
_Static_assert(OFFSET_TAG == WIRE_SIGNED_SIZE,
			   "tag must cover all that is before it");
_Static_assert(OFFSET_FINGERPRINT % 8 == 0 && OFFSET_STORAGE % 8 == 0 &&
			   OFFSET_POSITION % 8 == 0 && OFFSET_FORMER_GENERATION % 8 == 0,
			   "fields of eight bytes must be aligned");
_Static_assert(RAFT_MAX_NODES <= INT16_MAX,
			   "node ids must fit signed numbers of 16 bits");

static const uint8_t magic[OFFSET_VERSION - OFFSET_MAGIC] = {
	'P', 'G', 'L', 'D'
};

static const char *const drop_names[WIRE_DROP_REASONS] = {
	[WIRE_OK] = "none",
	[WIRE_DROP_LENGTH] = "length",
	[WIRE_DROP_MAGIC] = "magic",
	[WIRE_DROP_VERSION] = "version",
	[WIRE_DROP_FINGERPRINT] = "fingerprint",
	[WIRE_DROP_ADDRESSEE] = "addressee",
	[WIRE_DROP_SENDER] = "sender",
	[WIRE_DROP_ADDRESS] = "address",
	[WIRE_DROP_TAG] = "tag",
	[WIRE_DROP_MALFORMED] = "malformed",
	[WIRE_DROP_SESSION] = "session",
	[WIRE_DROP_REPLAY] = "replay",
	[WIRE_DROP_CLONE] = "clone",
	[WIRE_DROP_QUEUE_FULL] = "queue full"
};

/* Writes a node ID, rank or priority, which may be -1, as a signed 16-bit number. */
static void
put_signed16(uint8_t *field, int32_t value)
{
	put_number(field, 2, (uint32_t) value & 0xffff);
}

static int32_t
get_signed16(const uint8_t *field)
{
	int32_t		value = (int32_t) get_number(field, 2);

	return value > INT16_MAX ? value - 0x10000 : value;
}

static bool
is_node(int32_t id, int32_t node_count)
{
	return id >= 0 && id < node_count;
}

static bool
is_node_or_none(int32_t id, int32_t node_count)
{
	return id == RAFT_NO_NODE || is_node(id, node_count);
}

/* The position and width of a bit field within a number.  wire.h lists all such fields. */
typedef struct Bits
{
	int			first;
	int			count;
} Bits;

/* The bit fields of a leader's report, which is sent in the bytes of the nonce. */
static const Bits hurries_replay_bits = {0, 1};
static const Bits asks_faults_bits = {1, 1};
static const Bits failing_role_bits = {2, RAFT_ROLE_OID_BITS};
static const Bits failing_database_bits = {32, 32};
static const Bits cancels_queries_bits = {2, 1};
static const Bits asks_times_bits = {3, 1};
static const Bits trouble_bits = {4, 4};
static const Bits leader_misfit_bits = {4, 3};
static const Bits end_cause_bits = {8, 8};
static const Bits refusal_bits = {16, 48};

/* The bit fields of a follower's report that an acknowledgement carries in the bytes of the nonce. */
static const Bits can_store_bits = {0, 1};
static const Bits says_new_bits = {1, 1};
static const Bits room_bits = {2, 3};
static const Bits misfit_bits = {5, 3};
static const Bits sync_bits = {8, 12};
static const Bits link_bits = {20, 12};
static const Bits answer_bits = {32, 32};

/*
 * More bit fields of an acknowledgement, in the bytes of the rank delay, the rank epoch and the login
 * target.
 */
static const Bits archived_count_bits = {0, 20};
static const Bits archived_first_bits = {20, 44};
static const Bits replay_state_bits = {0, 3};
static const Bits replay_rate_bits = {3, 29};
static const Bits login_answer_bits = {0, 6};
static const Bits lacks_slot_copy_bits = {6, 1};
static const Bits lacks_slot_wal_bits = {7, 1};

#define REPLAY_RATE_UNIT			1024
#define ANSWER_IS_PENDING			UINT32_MAX

/* Returns the largest value that fits into the bit field. */
static uint64_t
largest_of(Bits bits)
{
	return (UINT64_C(1) << bits.count) - 1;
}

/*
 * Returns the value shifted to the bit field's position.  A value that is too large becomes the largest
 * that fits.
 */
static uint64_t
put_bits(Bits bits, uint64_t value)
{
	return (value < largest_of(bits) ? value : largest_of(bits)) << bits.first;
}

static uint64_t
get_bits(Bits bits, uint64_t number)
{
	return number >> bits.first & largest_of(bits);
}

/*
 * A misfit is a set of reasons why a node is not fit to be the primary.  Version 1 of the layout has
 * room only for the worst reason, which is sent as an index into this array.  Version 1 has no digest
 * of the settings.
 */
static const RaftMisfit misfit_kinds[] = {
	RAFT_MISFIT_UNTOLD, RAFT_MISFIT_UNASSESSED, RAFT_MISFIT_NONE, RAFT_MISFIT_FILE, RAFT_MISFIT_CERTIFICATE,
	RAFT_MISFIT_SESSIONS, RAFT_MISFIT_LIBRARY, RAFT_MISFIT_COLLATION
};

/*
 * Returns the worst of the reasons why a node is not fit to be the primary ("misfit"), as an index
 * into misfit_kinds that is shifted to the bit field's position.
 */
static uint64_t
put_misfit(Bits bits, uint16_t misfit)
{
	uint64_t	index = largest_of(bits);

	while (misfit_kinds[index] > misfit)
		index--;
	return put_bits(bits, index);
}

/* Returns true if messages of this type carry a RaftLeaderReport in place of a nonce. */
static bool
has_leader_report(RaftMessageType type)
{
	return type == RAFT_MESSAGE_HEARTBEAT || type == RAFT_MESSAGE_RESIGN || type == RAFT_MESSAGE_TIMEOUT_NOW;
}

/*
 * Packs what a leader reports to its followers beyond Raft's own fields into the nonce field of the
 * datagram "d".
 */
static void
put_leader_report(uint8_t *d, RaftMessageType type, const RaftLeaderReport *report)
{
	uint64_t	number = put_bits(hurries_replay_bits, report->hurries_replay);

	if (report->question == RAFT_QUESTION_FAULTS)
		number |= put_bits(asks_faults_bits, true) |
			put_bits(failing_role_bits, report->failing_role & largest_of(failing_role_bits)) |
			put_bits(failing_database_bits, report->failing_database);
	else
		number |= put_bits(cancels_queries_bits, report->cancels_queries) |
			put_bits(asks_times_bits, report->question == RAFT_QUESTION_TIMES) |
			(type == RAFT_MESSAGE_HEARTBEAT ? put_misfit(leader_misfit_bits, report->misfit) :
			 put_bits(trouble_bits, report->trouble)) |
			put_bits(end_cause_bits, report->end_cause) |
			put_bits(refusal_bits, report->tells_refusal ? 1 + report->refused_ms : 0);
	put_number(d + OFFSET_NONCE, 8, number);
}

/* Unpacks a leader's report from the nonce field of the datagram "d".  *report must be all zeros before. */
static void
get_leader_report(const uint8_t *d, RaftMessageType type, RaftLeaderReport *report)
{
	uint64_t	number = get_number(d + OFFSET_NONCE, 8);

	report->hurries_replay = get_bits(hurries_replay_bits, number) != 0;
	if (get_bits(asks_faults_bits, number) != 0)
	{
		report->question = RAFT_QUESTION_FAULTS;
		report->failing_role = (uint32_t) get_bits(failing_role_bits, number);
		report->failing_database = (uint32_t) get_bits(failing_database_bits, number);
		return;
	}
	report->cancels_queries = get_bits(cancels_queries_bits, number) != 0;
	report->question = get_bits(asks_times_bits, number) != 0 ? RAFT_QUESTION_TIMES : RAFT_QUESTION_NONE;
	if (type == RAFT_MESSAGE_HEARTBEAT)
		report->misfit = (uint16_t) misfit_kinds[get_bits(leader_misfit_bits, number)];
	else
		report->trouble = (uint8_t) get_bits(trouble_bits, number);
	report->end_cause = (uint8_t) get_bits(end_cause_bits, number);
	report->tells_refusal = get_bits(refusal_bits, number) != 0;
	report->refused_ms = get_bits(refusal_bits, number) - report->tells_refusal;
}

/*
 * Packs a follower's report into the fields of the datagram "d" that an acknowledgement does not need
 * otherwise.
 */
static void
put_follower_report(uint8_t *d, const RaftFollowerReport *report)
{
	uint64_t	answer = report->answer == RAFT_ANSWER_PENDING ? ANSWER_IS_PENDING : 0;

	if (report->answer == RAFT_ANSWER_GIVEN)
		answer = report->severity < ANSWER_IS_PENDING - 1 ? 1 + report->severity : ANSWER_IS_PENDING - 1;
	put_number(d + OFFSET_NONCE, 8,
			   put_bits(can_store_bits, report->can_store) | put_bits(says_new_bits, report->says_new) |
			   put_bits(room_bits, report->room) | put_misfit(misfit_bits, report->misfit) |
			   put_bits(sync_bits, report->sync_ms) | put_bits(link_bits, report->link_ms) |
			   put_bits(answer_bits, answer));
	put_number(d + OFFSET_RANK_DELAY, 8,
			   put_bits(archived_count_bits, report->archived_count) |
			   put_bits(archived_first_bits, report->archived_first));
	put_number(d + OFFSET_RANK_EPOCH, 4,
			   put_bits(replay_state_bits, report->replay_state) |
			   put_bits(replay_rate_bits, report->replay_rate / REPLAY_RATE_UNIT));
	put_number(d + OFFSET_LOGIN_DETAIL, 1,
			   put_bits(login_answer_bits, report->login_answer) |
			   put_bits(lacks_slot_copy_bits, report->lacks_slot_copy) |
			   put_bits(lacks_slot_wal_bits, report->lacks_slot_wal));
}

/* Unpacks a follower's report from the acknowledgement "d".  *report must be all zeros before. */
static void
get_follower_report(const uint8_t *d, RaftFollowerReport *report)
{
	uint64_t	number = get_number(d + OFFSET_NONCE, 8);
	uint64_t	archived = get_number(d + OFFSET_RANK_DELAY, 8);
	uint64_t	replay = get_number(d + OFFSET_RANK_EPOCH, 4);
	uint32_t	answer = (uint32_t) get_bits(answer_bits, number);

	report->can_store = get_bits(can_store_bits, number) != 0;
	report->says_new = get_bits(says_new_bits, number) != 0;
	report->room = (uint8_t) get_bits(room_bits, number);
	report->misfit = (uint16_t) misfit_kinds[get_bits(misfit_bits, number)];
	report->sync_ms = (uint16_t) get_bits(sync_bits, number);
	report->link_ms = (uint16_t) get_bits(link_bits, number);
	if (answer == ANSWER_IS_PENDING)
		report->answer = RAFT_ANSWER_PENDING;
	else if (answer != 0)
	{
		report->answer = RAFT_ANSWER_GIVEN;
		report->severity = answer - 1;
	}
	report->archived_count = (uint32_t) get_bits(archived_count_bits, archived);
	report->archived_first = get_bits(archived_first_bits, archived);
	report->replay_state = (uint8_t) get_bits(replay_state_bits, replay);
	report->replay_rate = get_bits(replay_rate_bits, replay) * REPLAY_RATE_UNIT;
	report->login_answer = (uint8_t) get_bits(login_answer_bits, d[OFFSET_LOGIN_DETAIL]);
	report->lacks_slot_copy = get_bits(lacks_slot_copy_bits, d[OFFSET_LOGIN_DETAIL]) != 0;
	report->lacks_slot_wal = get_bits(lacks_slot_wal_bits, d[OFFSET_LOGIN_DETAIL]) != 0;
}

/* Writes the bytes that have one meaning in some types of message, and another in others. */
static void
put_shared_bytes(uint8_t *d, const RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		put_follower_report(d, &message->of_follower);
		return;
	}
	if (has_leader_report(message->type))
		put_leader_report(d, message->type, &message->of_leader);
	else
		put_number(d + OFFSET_NONCE, 8, message->nonce);
	put_number(d + OFFSET_RANK_DELAY, 8, message->rank_delay_ns);
	put_number(d + OFFSET_RANK_EPOCH, 4, message->rank_epoch);
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		d[OFFSET_LOGIN_DETAIL] = message->of_leader.login_target;
}

/* Reads the bytes whose meaning depends on the type of the message.  message->type must be set already. */
static void
get_shared_bytes(const uint8_t *d, RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		get_follower_report(d, &message->of_follower);
		return;
	}
	if (has_leader_report(message->type))
		get_leader_report(d, message->type, &message->of_leader);
	else
		message->nonce = get_number(d + OFFSET_NONCE, 8);
	message->rank_delay_ns = get_number(d + OFFSET_RANK_DELAY, 8);
	message->rank_epoch = (uint32_t) get_number(d + OFFSET_RANK_EPOCH, 4);
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		message->of_leader.login_target = d[OFFSET_LOGIN_DETAIL];
}

static bool
has_login_check(RaftMessageType type)
{
	return type == RAFT_MESSAGE_HEARTBEAT || type == RAFT_MESSAGE_HEARTBEAT_ACK;
}

/*
 * Returns true if every field of the message is in the range that raft.h gives it.  Both outgoing and
 * incoming messages are checked.  The core judges what a message means; these are only the rules that
 * hold for all types.
 */
static bool
check_ranges(const RaftMessage *message, int32_t node_count)
{
	bool		is_reply = (message->type == RAFT_MESSAGE_PRE_VOTE_REPLY ||
							message->type == RAFT_MESSAGE_VOTE_REPLY);
	bool		is_granted = (message->flags & RAFT_FLAG_GRANTED) != 0;

	if (message->type < RAFT_MESSAGE_TYPE_FIRST ||
		message->type > RAFT_MESSAGE_TYPE_LAST ||
		message->standing > RAFT_AMNESIAC ||
		message->role > RAFT_LEADER ||
		message->refusal > RAFT_REFUSAL_LAST ||
		message->data_state > RAFT_DATA_LAST ||
		(message->flags & ~RAFT_FLAGS_ALL) != 0)
		return false;

	if (message->from_session == 0)
		return false;

	if (message->term >= RAFT_TERM_LIMIT ||
		message->subject_term >= RAFT_TERM_LIMIT ||
		message->known_leader_term >= RAFT_TERM_LIMIT ||
		message->promise_ns > RAFT_MAX_PROMISE_NS)
		return false;

	if (!is_node_or_none(message->successor, node_count) ||
		!is_node_or_none(message->known_leader, node_count))
		return false;
	if (message->rank != RAFT_NO_RANK && !is_node(message->rank, node_count))
		return false;
	if (!is_node(message->conflict_node, node_count))
		return false;
	if (message->priority < 0 || message->priority > WIRE_MAX_PRIORITY)
		return false;

	if ((message->flags & RAFT_FLAG_HAS_TOKEN) != 0)
	{
		/*
		 * The token names a leader that has resigned, and its term, and no
		 * node leads in term 0.
		 */
		if (!is_node(message->token_leader, node_count) ||
			message->token_term == 0 ||
			message->token_term >= RAFT_TERM_LIMIT)
			return false;
	}
	else if (message->token_leader != RAFT_NO_NODE || message->token_term != 0)
		return false;

	if (is_granted && !is_reply)
		return false;
	if (message->refusal != RAFT_REFUSAL_NONE &&
		(is_granted || !is_reply))
		return false;

	return true;
}

uint64_t
wire_fingerprint(int32_t node_count, const char *cluster_name)
{
	uint8_t		count[4];
	uint64_t	hash;

	put_number(count, sizeof(count), (uint32_t) node_count);
	hash = add_to_hash(HASH_BASIS, count, sizeof(count));
	for (const char *c = cluster_name; *c != '\0'; c++)
		hash = add_to_hash(hash, (const uint8_t *) c, 1);
	return hash;
}

size_t
wire_length(const uint8_t *datagram)
{
	return datagram[OFFSET_VERSION] == WIRE_VERSION_STORED ? WIRE_MAX_SIZE : WIRE_DATAGRAM_SIZE;
}

/*
 * Writes the fields that only version 2 of the layout has, such as the cluster ID and the
 * membership's term and version.
 */
static void
put_membership(uint8_t *d, const RaftMessage *message)
{
	put_number(d + OFFSET_CLUSTER_ID, 8, message->cluster_id);
	put_number(d + OFFSET_INCARNATION, 8, message->incarnation);
	put_number(d + OFFSET_TO_INCARNATION, 8, message->to_incarnation);
	put_number(d + OFFSET_STAMP_TERM, 8, message->stamp.term);
	put_number(d + OFFSET_STAMP_CHANGED, 8, message->stamp.changed_term);
	put_number(d + OFFSET_STAMP_VERSION, 4, message->stamp.version);
	put_signed16(d + OFFSET_STAMP_AUTHOR, message->stamp.author);
	d[OFFSET_IS_WITNESS] = message->is_witness;
	d[OFFSET_IS_RESTORED] = message->is_restored;
	d[OFFSET_RESTART_HOLDER] = message->restart.holder;
	d[OFFSET_RESTART_REQUEST] = message->restart.request;
	d[OFFSET_RESTART_ANSWER] = message->restart.answer;
	d[OFFSET_IS_FOR_STOP] = message->restart.is_for_stop;
	d[OFFSET_OTHERS_HEARD] = message->restart.others_heard;
	d[OFFSET_MISSES_PEER] = message->restart.misses_peer;
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
	{
		put_number(d + OFFSET_MISFIT, 2, raft_misfit_to_external(message->of_leader.misfit));
		put_number(d + OFFSET_SETTINGS_DIGEST, 8, message->of_leader.settings_digest);
	}
	else
		d[OFFSET_READS_REPORTS] = message->reads_reports;
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		put_number(d + OFFSET_MISFIT, 2, raft_misfit_to_external(message->of_follower.misfit));
}

/* Reads the fields that only version 2 of the layout has.  message->type must be set already. */
static void
get_membership(const uint8_t *d, RaftMessage *message)
{
	message->cluster_id = get_number(d + OFFSET_CLUSTER_ID, 8);
	message->incarnation = get_number(d + OFFSET_INCARNATION, 8);
	message->to_incarnation = get_number(d + OFFSET_TO_INCARNATION, 8);
	message->stamp.term = get_number(d + OFFSET_STAMP_TERM, 8);
	message->stamp.changed_term = get_number(d + OFFSET_STAMP_CHANGED, 8);
	message->stamp.version = (uint32_t) get_number(d + OFFSET_STAMP_VERSION, 4);
	message->stamp.author = get_signed16(d + OFFSET_STAMP_AUTHOR);
	message->is_witness = d[OFFSET_IS_WITNESS] != 0;
	message->is_restored = d[OFFSET_IS_RESTORED] != 0;
	message->restart.holder = d[OFFSET_RESTART_HOLDER];
	message->restart.request = d[OFFSET_RESTART_REQUEST];
	message->restart.answer = d[OFFSET_RESTART_ANSWER];
	message->restart.is_for_stop = d[OFFSET_IS_FOR_STOP] != 0;
	message->restart.others_heard = d[OFFSET_OTHERS_HEARD];
	message->restart.misses_peer = d[OFFSET_MISSES_PEER] != 0;
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
	{
		message->of_leader.misfit = raft_misfit_from_external(get_number(d + OFFSET_MISFIT, 2));
		message->of_leader.settings_digest = get_number(d + OFFSET_SETTINGS_DIGEST, 8);
	}
	else
		message->reads_reports = d[OFFSET_READS_REPORTS] != 0;
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		message->of_follower.misfit = raft_misfit_from_external(get_number(d + OFFSET_MISFIT, 2));
}

/*
 * Returns true if the stamp, a membership's term and version, is valid for a stored membership, as
 * every datagram of version 2 requires.
 */
static bool
is_stored_stamp(const RaftStamp *stamp)
{
	return stamp->version != 0 && stamp->term < RAFT_TERM_LIMIT &&
		stamp->changed_term <= stamp->term && is_node(stamp->author, RAFT_MAX_NODES);
}

size_t
wire_encode(const WireConfig *config, const RaftMessage *message,
			uint64_t sequence, uint8_t *datagram)
{
	uint8_t    *d = datagram;
	bool		is_stored = message->stamp.version != 0;
	int32_t		node_count = is_stored ? RAFT_MAX_NODES : config->node_count;
	size_t		length = is_stored ? WIRE_MAX_SIZE : WIRE_DATAGRAM_SIZE;

	if (sequence == 0 ||
		message->from != config->node_id ||
		message->to == message->from ||
		!is_node(message->from, node_count) ||
		!is_node(message->to, node_count) ||
		!check_ranges(message, node_count) ||
		(is_stored && !is_stored_stamp(&message->stamp)))
		return 0;

	/* Bytes that this type of message does not use must be zero. */
	memset(d, 0, length);

	memcpy(d + OFFSET_MAGIC, magic, sizeof(magic));
	d[OFFSET_VERSION] = is_stored ? WIRE_VERSION_STORED : WIRE_VERSION;
	d[OFFSET_TYPE] = (uint8_t) message->type;
	d[OFFSET_FLAGS] = message->flags;
	d[OFFSET_STANDING] = (uint8_t) message->standing;
	d[OFFSET_ROLE] = (uint8_t) message->role;
	d[OFFSET_REFUSAL] = (uint8_t) message->refusal;
	put_number(d + OFFSET_FROM, 2, (uint32_t) message->from);
	put_number(d + OFFSET_TO, 2, (uint32_t) message->to);
	put_signed16(d + OFFSET_RANK, message->rank);
	put_number(d + OFFSET_FINGERPRINT, 8, is_stored ? config->name_fingerprint : config->fingerprint);
	put_number(d + OFFSET_SEQUENCE, 8, sequence);
	put_number(d + OFFSET_FROM_SESSION, 8, message->from_session);
	put_number(d + OFFSET_TO_SESSION, 8, message->to_session);
	put_number(d + OFFSET_TERM, 8, message->term);
	put_number(d + OFFSET_SUBJECT_TERM, 8, message->subject_term);
	put_shared_bytes(d, message);
	put_number(d + OFFSET_ROUND, 8, message->round);
	put_number(d + OFFSET_PROMISE, 8, message->promise_ns);
	put_number(d + OFFSET_TOKEN_TERM, 8, message->token_term);
	put_number(d + OFFSET_KNOWN_LEADER_TERM, 8, message->known_leader_term);
	put_number(d + OFFSET_GENERATION, 8, message->generation);
	put_number(d + OFFSET_GENERATION_SEEN, 8, message->generation_seen);
	put_number(d + OFFSET_FORMER_GENERATION, 8, message->former_generation_seen);
	put_number(d + OFFSET_STORAGE, 8, message->storage_ns);
	put_signed16(d + OFFSET_TOKEN_LEADER, message->token_leader);
	put_signed16(d + OFFSET_SUCCESSOR, message->successor);
	put_signed16(d + OFFSET_KNOWN_LEADER, message->known_leader);
	put_signed16(d + OFFSET_PRIORITY, message->priority);
	put_number(d + OFFSET_ADVERTISED_PORT, 2, message->advertised_port);
	put_number(d + OFFSET_POSITION, 8, message->position.timeline);
	put_number(d + OFFSET_POSITION + 8, 8, message->position.lsn);
	d[OFFSET_DATA_STATE] = (uint8_t) message->data_state;
	d[OFFSET_PROVES_STREAMS] = message->proves_streams;
	if (message->type != RAFT_MESSAGE_TERM_REPORT)
	{
		d[OFFSET_CONDITIONS] = message->conditions;
		d[OFFSET_REFUSED_BY] = message->refused_by;
	}
	if (has_login_check(message->type))
		d[OFFSET_LOGIN_ROUND] = message->login_round;
	put_number(d + OFFSET_DATABASE, 8, message->database);
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		put_number(d + OFFSET_WAL_DETAIL, 4, message->commit_distance);
	else if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		put_number(d + OFFSET_WAL_DETAIL, 4, message->replay_backlog);
	else if (message->type == RAFT_MESSAGE_TERM_REPORT)
	{
		put_number(d + OFFSET_WAL_DETAIL, 4, message->wal_digest);
		d[OFFSET_WAL_ORIGIN] = message->wal_origin;
		d[OFFSET_CONFLICT] = message->conflict;
		d[OFFSET_CONFLICT_NODE] = message->conflict_node;
	}

	if (is_stored)
		put_membership(d, message);
	return wire_put_tag(config, d, length) ? length : 0;
}

/*
 * Returns true if the datagram's fingerprint, the hash that identifies a cluster, is that of this
 * node's cluster.  In version 2 that is the fingerprint of the cluster's name.  In version 1 it is
 * that of pg_leader.cluster, or the ID of the stored membership.
 */
static bool
has_own_fingerprint(const WireConfig *config, const WireHeader *header)
{
	if (header->version == WIRE_VERSION_STORED)
		return header->fingerprint == config->name_fingerprint;
	return header->fingerprint == config->fingerprint ||
		(config->cluster_id != 0 && header->fingerprint == config->cluster_id);
}

/*
 * Returns the number below which the node IDs in this datagram must be.  That is the number of nodes in
 * pg_leader.cluster, unless the datagram belongs to a stored membership, which may use any ID.
 */
static int32_t
id_limit(const WireConfig *config, const WireHeader *header)
{
	if (header->version == WIRE_VERSION_STORED ||
		(header->fingerprint != config->fingerprint && has_own_fingerprint(config, header)))
		return RAFT_MAX_NODES;
	return config->node_count;
}

WireDrop
wire_decode_header(const WireConfig *config, const uint8_t *data,
				   size_t length, WireHeader *header)
{
	int32_t		from;

	memset(header, 0, sizeof(*header));
	header->from = RAFT_NO_NODE;
	header->to = RAFT_NO_NODE;

	if (length != WIRE_DATAGRAM_SIZE && length != WIRE_MAX_SIZE)
		return WIRE_DROP_LENGTH;
	if (memcmp(data + OFFSET_MAGIC, magic, sizeof(magic)) != 0)
		return WIRE_DROP_MAGIC;
	header->version = data[OFFSET_VERSION];
	if (header->version != WIRE_VERSION && header->version != WIRE_VERSION_STORED)
		return WIRE_DROP_VERSION;
	if (length != wire_length(data))
		return WIRE_DROP_LENGTH;

	header->fingerprint = get_number(data + OFFSET_FINGERPRINT, 8);
	from = (int32_t) get_number(data + OFFSET_FROM, 2);
	if (is_node(from, id_limit(config, header)) && from != config->node_id)
		header->from = from;
	header->to = (int32_t) get_number(data + OFFSET_TO, 2);
	header->sequence = get_number(data + OFFSET_SEQUENCE, 8);

	if (!has_own_fingerprint(config, header))
		return WIRE_DROP_FINGERPRINT;
	if (header->to != config->node_id)
		return WIRE_DROP_ADDRESSEE;
	if (header->from == RAFT_NO_NODE)
		return WIRE_DROP_SENDER;
	return WIRE_OK;
}

WireDrop
wire_decode_body(const WireConfig *config,
				 const uint8_t *datagram,
				 const WireHeader *header, RaftMessage *message)
{
	const uint8_t *d = datagram;
	RaftMessage decoded;

	if (!wire_check_tag(config, d, wire_length(d)))
		return WIRE_DROP_TAG;

	memset(&decoded, 0, sizeof(decoded));
	decoded.type = (RaftMessageType) d[OFFSET_TYPE];
	decoded.flags = d[OFFSET_FLAGS];
	decoded.standing = (RaftStanding) d[OFFSET_STANDING];
	decoded.role = (RaftRole) d[OFFSET_ROLE];
	decoded.refusal = (RaftRefusal) d[OFFSET_REFUSAL];
	decoded.from = header->from;
	decoded.to = header->to;
	decoded.rank = get_signed16(d + OFFSET_RANK);
	decoded.from_session = get_number(d + OFFSET_FROM_SESSION, 8);
	decoded.to_session = get_number(d + OFFSET_TO_SESSION, 8);
	decoded.term = get_number(d + OFFSET_TERM, 8);
	decoded.subject_term = get_number(d + OFFSET_SUBJECT_TERM, 8);
	get_shared_bytes(d, &decoded);
	decoded.round = get_number(d + OFFSET_ROUND, 8);
	decoded.promise_ns = get_number(d + OFFSET_PROMISE, 8);
	decoded.token_term = get_number(d + OFFSET_TOKEN_TERM, 8);
	decoded.known_leader_term = get_number(d + OFFSET_KNOWN_LEADER_TERM, 8);
	decoded.generation = get_number(d + OFFSET_GENERATION, 8);
	decoded.generation_seen = get_number(d + OFFSET_GENERATION_SEEN, 8);
	decoded.former_generation_seen = get_number(d + OFFSET_FORMER_GENERATION, 8);
	decoded.storage_ns = get_number(d + OFFSET_STORAGE, 8);
	decoded.token_leader = get_signed16(d + OFFSET_TOKEN_LEADER);
	decoded.successor = get_signed16(d + OFFSET_SUCCESSOR);
	decoded.known_leader = get_signed16(d + OFFSET_KNOWN_LEADER);
	decoded.priority = get_signed16(d + OFFSET_PRIORITY);
	decoded.advertised_port =
		(uint16_t) get_number(d + OFFSET_ADVERTISED_PORT, 2);
	decoded.position.timeline = get_number(d + OFFSET_POSITION, 8);
	decoded.position.lsn = get_number(d + OFFSET_POSITION + 8, 8);
	decoded.data_state = (RaftDataState) d[OFFSET_DATA_STATE];
	decoded.proves_streams = d[OFFSET_PROVES_STREAMS];
	if (decoded.type != RAFT_MESSAGE_TERM_REPORT)
	{
		decoded.conditions = d[OFFSET_CONDITIONS];
		decoded.refused_by = d[OFFSET_REFUSED_BY];
	}
	if (has_login_check(decoded.type))
		decoded.login_round = d[OFFSET_LOGIN_ROUND];
	decoded.database = get_number(d + OFFSET_DATABASE, 8);
	if (decoded.type == RAFT_MESSAGE_HEARTBEAT)
		decoded.commit_distance = (uint32_t) get_number(d + OFFSET_WAL_DETAIL, 4);
	else if (decoded.type == RAFT_MESSAGE_HEARTBEAT_ACK)
		decoded.replay_backlog = (uint32_t) get_number(d + OFFSET_WAL_DETAIL, 4);
	else if (decoded.type == RAFT_MESSAGE_TERM_REPORT)
	{
		decoded.wal_digest = (uint32_t) get_number(d + OFFSET_WAL_DETAIL, 4);
		decoded.wal_origin = d[OFFSET_WAL_ORIGIN];
		decoded.conflict = d[OFFSET_CONFLICT];
		decoded.conflict_node = d[OFFSET_CONFLICT_NODE];
	}

	decoded.cluster_id = header->fingerprint;
	if (header->version == WIRE_VERSION_STORED)
	{
		get_membership(d, &decoded);
		if (!is_stored_stamp(&decoded.stamp))
			return WIRE_DROP_MALFORMED;
	}

	if (!check_ranges(&decoded, id_limit(config, header)))
		return WIRE_DROP_MALFORMED;
	*message = decoded;
	return WIRE_OK;
}

const char *
wire_drop_name(WireDrop drop)
{
	if ((unsigned int) drop >= WIRE_DROP_REASONS)
		return NULL;
	return drop_names[drop];
}

bool
wire_put_tag(const WireConfig *config, uint8_t *datagram, size_t length)
{
	uint8_t    *tag = datagram + length - WIRE_TAG_SIZE;

	if (config->tag != NULL)
		return config->tag(config->tag_context, datagram, length - WIRE_TAG_SIZE, tag);
	memset(tag, 0, WIRE_TAG_SIZE);
	return config->verify == NULL;
}

/*
 * Returns true if the datagram's tag, its signature, is right.  A node without a secret refuses a
 * signed datagram, and does not just ignore the tag: a peer that signs while this node does not is
 * a mistake in the configuration, which must show.
 */
bool
wire_check_tag(const WireConfig *config, const uint8_t *datagram, size_t length)
{
	static const uint8_t no_tag[WIRE_TAG_SIZE] = {0};
	const uint8_t *tag = datagram + length - WIRE_TAG_SIZE;

	if (config->verify != NULL)
		return config->verify(config->tag_context, datagram, length - WIRE_TAG_SIZE, tag);
	return config->tag == NULL && memcmp(tag, no_tag, WIRE_TAG_SIZE) == 0;
}
