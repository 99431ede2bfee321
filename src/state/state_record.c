/*-------------------------------------------------------------------------
 *
 * state_record.c
 *		Encodes, decodes and chooses between the state file's records; the
 *		format is described in state_record.h.
 *
 * These functions are pure, and take no locks.  The file compiles both in the server and in a program
 * that is linked with PostgreSQL's frontend libraries.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include "port/checksum.h"
#include "state/state_record.h"

/* The offset of each field in a record, as in the table in state_record.h. */
#define OFFSET_MAGIC			0
#define OFFSET_VERSION			8
#define OFFSET_NODE_ID			12
#define OFFSET_NODE_COUNT		16
#define OFFSET_VOTE				20
#define OFFSET_FINGERPRINT		24
#define OFFSET_INODE			32
#define OFFSET_BIRTH			40
#define OFFSET_GENERATION		48
#define OFFSET_TERM				56
#define OFFSET_MAX_PROMISE		64
#define OFFSET_STANDING			72
#define OFFSET_DATA_MARK		76
#define OFFSET_PEER_GENERATIONS	80
#define OFFSET_DATA_BOUND		1104
#define OFFSET_INCARNATION		1120
#define OFFSET_STAMP_TERM		1128
#define OFFSET_STAMP_VERSION	1136
#define OFFSET_LIST_CHECKSUM	1140
#define OFFSET_STAMP_AUTHOR		1144
#define OFFSET_LIST_NUMBER		1145
#define OFFSET_RESERVED			1146
#define OFFSET_CHECKSUM			1148
#define OFFSET_END				1152

#define ASSERT_FOLLOWS(field, size, next) \
	StaticAssertDecl((field) + (size) == (next), "fields must adjoin")

ASSERT_FOLLOWS(OFFSET_MAGIC, 8, OFFSET_VERSION);
ASSERT_FOLLOWS(OFFSET_VERSION, 4, OFFSET_NODE_ID);
ASSERT_FOLLOWS(OFFSET_NODE_ID, 4, OFFSET_NODE_COUNT);
ASSERT_FOLLOWS(OFFSET_NODE_COUNT, 4, OFFSET_VOTE);
ASSERT_FOLLOWS(OFFSET_VOTE, 4, OFFSET_FINGERPRINT);
ASSERT_FOLLOWS(OFFSET_FINGERPRINT, 8, OFFSET_INODE);
ASSERT_FOLLOWS(OFFSET_INODE, 8, OFFSET_BIRTH);
ASSERT_FOLLOWS(OFFSET_BIRTH, 8, OFFSET_GENERATION);
ASSERT_FOLLOWS(OFFSET_GENERATION, 8, OFFSET_TERM);
ASSERT_FOLLOWS(OFFSET_TERM, 8, OFFSET_MAX_PROMISE);
ASSERT_FOLLOWS(OFFSET_MAX_PROMISE, 8, OFFSET_STANDING);
ASSERT_FOLLOWS(OFFSET_STANDING, 4, OFFSET_DATA_MARK);
ASSERT_FOLLOWS(OFFSET_DATA_MARK, 4, OFFSET_PEER_GENERATIONS);
ASSERT_FOLLOWS(OFFSET_PEER_GENERATIONS, 8 * RAFT_MAX_NODES, OFFSET_DATA_BOUND);
ASSERT_FOLLOWS(OFFSET_DATA_BOUND, 16, OFFSET_INCARNATION);
ASSERT_FOLLOWS(OFFSET_INCARNATION, 8, OFFSET_STAMP_TERM);
ASSERT_FOLLOWS(OFFSET_STAMP_TERM, 8, OFFSET_STAMP_VERSION);
ASSERT_FOLLOWS(OFFSET_STAMP_VERSION, 4, OFFSET_LIST_CHECKSUM);
ASSERT_FOLLOWS(OFFSET_LIST_CHECKSUM, 4, OFFSET_STAMP_AUTHOR);
ASSERT_FOLLOWS(OFFSET_STAMP_AUTHOR, 1, OFFSET_LIST_NUMBER);
ASSERT_FOLLOWS(OFFSET_LIST_NUMBER, 1, OFFSET_RESERVED);
ASSERT_FOLLOWS(OFFSET_RESERVED, 2, OFFSET_CHECKSUM);
ASSERT_FOLLOWS(OFFSET_CHECKSUM, 4, OFFSET_END);
StaticAssertDecl(OFFSET_END == STATE_RECORD_SIZE, "fields must fill the record");
StaticAssertDecl(STATE_RECORD_SIZE <= STATE_SLOT_SPACING,
				 "a record must fit its slot");
StaticAssertDecl(RAFT_NEW == 0 && RAFT_MET == 1 && RAFT_READY == 2 &&
				 RAFT_MEMBER == 3 && RAFT_AMNESIAC == 4,
				 "standings are part of the format");
StaticAssertDecl(RAFT_VOTE_NONE == -1 && RAFT_VOTE_SPOILED == -2,
				 "votes are part of the format");

static const uint8 magic[OFFSET_VERSION - OFFSET_MAGIC] = {
	'P', 'G', 'L', 'S', 'T', 'A', 'T', 'E'
};

static void
put_uint32(uint8 *bytes, uint32 value)
{
	int			i;

	for (i = 0; i < 4; i++)
		bytes[i] = (uint8) (value >> (8 * i));
}

static void
put_uint64(uint8 *bytes, uint64 value)
{
	put_uint32(bytes, (uint32) value);
	put_uint32(bytes + 4, (uint32) (value >> 32));
}

static uint32
get_uint32(const uint8 *bytes)
{
	return (uint32) bytes[0] | (uint32) bytes[1] << 8 |
		(uint32) bytes[2] << 16 | (uint32) bytes[3] << 24;
}

static uint64
get_uint64(const uint8 *bytes)
{
	return (uint64) get_uint32(bytes) | (uint64) get_uint32(bytes + 4) << 32;
}

static bool
are_zero(const uint8 *bytes, size_t length)
{
	size_t		i;

	for (i = 0; i < length; i++)
	{
		if (bytes[i] != 0)
			return false;
	}
	return true;
}

/*
 * Returns true if the mark, which says that the node's data is incomplete, is consistent.  Its bound, a
 * WAL position, must be all zeros unless the mark is set and the position is known.  A known position
 * needs a valid timeline.
 */
static bool
is_mark_valid(const RaftDataMark *mark)
{
	if (!mark->is_set || mark->bound.timeline == 0)
		return mark->bound.timeline == 0 && mark->bound.lsn == 0;
	return mark->bound.timeline < RAFT_TIMELINE_LIMIT;
}

/* Returns true if the record belongs to a stored membership, and not to pg_leader.cluster. */
static bool
has_membership(const StateRecord *record)
{
	return record->durable.membership.stamp.version != 0;
}

/*
 * Returns true if the record is valid for a cluster that pg_leader.cluster describes: the node is
 * in that list, has no incarnation (random identity), and has stored serial numbers of state
 * records only for its peers.
 */
static bool
fits_setting(const StateRecord *record)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		bool		is_peer = (id < record->node_count && id != record->node_id);

		if (!is_peer && record->durable.peer_generation[id] != 0)
			return false;
	}
	return record->node_id < record->node_count && record->durable.incarnation == 0;
}

/*
 * Returns true if the record is valid for a stored membership: the membership's term and author are
 * in range, the node is past forming a new cluster, and one of the two files for the member list is
 * named.
 */
static bool
fits_membership(const StateRecord *record)
{
	const RaftStamp *stamp = &record->durable.membership.stamp;

	return stamp->term <= record->durable.term &&
		stamp->author >= 0 && stamp->author < record->node_count &&
		record->durable.standing >= RAFT_MEMBER &&
		(record->list.number == 0 || record->list.number == 1);
}

bool
state_record_is_valid(const StateRecord *record)
{
	const RaftDurable *durable = &record->durable;

	if (record->node_count < 1 || record->node_count > RAFT_MAX_NODES)
		return false;
	if (record->node_id < 0 || record->node_id >= RAFT_MAX_NODES)
		return false;
	if (durable->vote != RAFT_VOTE_NONE && durable->vote != RAFT_VOTE_SPOILED &&
		(durable->vote < 0 || durable->vote >= record->node_count))
		return false;
	if (durable->generation < 1 || durable->term >= RAFT_TERM_LIMIT ||
		durable->max_promise_ns > RAFT_MAX_PROMISE_NS)
		return false;
	if (!(has_membership(record) ? fits_membership(record) : fits_setting(record)))
		return false;
	if (!is_mark_valid(&durable->data_mark))
		return false;

	/*
	 * Compare as an unsigned number, because an enum's own type may be
	 * signed.
	 */
	return (uint32) durable->standing <= RAFT_AMNESIAC;
}

void
state_record_encode(const StateRecord *record, uint8 *bytes)
{
	const RaftDurable *durable = &record->durable;
	int			id;

	memset(bytes, 0, STATE_RECORD_SIZE);
	memcpy(bytes + OFFSET_MAGIC, magic, sizeof(magic));
	put_uint32(bytes + OFFSET_VERSION,
			   has_membership(record) ? STATE_RECORD_VERSION : STATE_RECORD_VERSION_SETTING);
	put_uint32(bytes + OFFSET_NODE_ID, (uint32) record->node_id);
	put_uint32(bytes + OFFSET_NODE_COUNT, (uint32) record->node_count);
	put_uint32(bytes + OFFSET_VOTE, (uint32) durable->vote);
	put_uint64(bytes + OFFSET_FINGERPRINT, record->fingerprint);
	put_uint64(bytes + OFFSET_INODE, record->inode);
	put_uint64(bytes + OFFSET_BIRTH, record->birth_ns);
	put_uint64(bytes + OFFSET_GENERATION, durable->generation);
	put_uint64(bytes + OFFSET_TERM, durable->term);
	put_uint64(bytes + OFFSET_MAX_PROMISE, durable->max_promise_ns);
	put_uint32(bytes + OFFSET_STANDING, (uint32) durable->standing);
	put_uint32(bytes + OFFSET_DATA_MARK, durable->data_mark.is_set);
	put_uint64(bytes + OFFSET_DATA_BOUND, durable->data_mark.bound.timeline);
	put_uint64(bytes + OFFSET_DATA_BOUND + 8, durable->data_mark.bound.lsn);
	for (id = 0; id < RAFT_MAX_NODES; id++)
		put_uint64(bytes + OFFSET_PEER_GENERATIONS + 8 * id,
				   durable->peer_generation[id]);
	if (has_membership(record))
	{
		put_uint64(bytes + OFFSET_INCARNATION, durable->incarnation);
		put_uint64(bytes + OFFSET_STAMP_TERM, durable->membership.stamp.term);
		put_uint32(bytes + OFFSET_STAMP_VERSION, durable->membership.stamp.version);
		put_uint32(bytes + OFFSET_LIST_CHECKSUM, record->list.checksum);
		bytes[OFFSET_STAMP_AUTHOR] = (uint8) durable->membership.stamp.author;
		bytes[OFFSET_LIST_NUMBER] = (uint8) record->list.number;
	}
	put_uint32(bytes + OFFSET_CHECKSUM, checksum_of(bytes, OFFSET_CHECKSUM));
}

/*
 * Decodes and checks the bytes of one record, and returns their status.  Unless that is
 * STATE_RECORD_OK, *record may be partly filled in.
 */
static StateRecordStatus
read_record(const uint8 *bytes, size_t length, StateRecord *record)
{
	RaftDurable *durable = &record->durable;
	uint32		version;
	int			unused_from;
	int			id;

	if (length < STATE_RECORD_SIZE)
		return STATE_RECORD_SHORT;
	if (are_zero(bytes, STATE_RECORD_SIZE))
		return STATE_RECORD_EMPTY;
	if (memcmp(bytes + OFFSET_MAGIC, magic, sizeof(magic)) != 0)
		return STATE_RECORD_MAGIC;
	if (get_uint32(bytes + OFFSET_CHECKSUM) != checksum_of(bytes, OFFSET_CHECKSUM))
		return STATE_RECORD_CHECKSUM;

	version = get_uint32(bytes + OFFSET_VERSION);
	if (version > STATE_RECORD_VERSION)
		return STATE_RECORD_NEWER;
	if (version < STATE_RECORD_VERSION_SETTING)
		return STATE_RECORD_RANGE;

	record->node_id = (int32) get_uint32(bytes + OFFSET_NODE_ID);
	record->node_count = (int32) get_uint32(bytes + OFFSET_NODE_COUNT);
	record->fingerprint = get_uint64(bytes + OFFSET_FINGERPRINT);
	record->inode = get_uint64(bytes + OFFSET_INODE);
	record->birth_ns = get_uint64(bytes + OFFSET_BIRTH);
	durable->vote = (int32) get_uint32(bytes + OFFSET_VOTE);
	durable->generation = get_uint64(bytes + OFFSET_GENERATION);
	durable->term = get_uint64(bytes + OFFSET_TERM);
	durable->max_promise_ns = get_uint64(bytes + OFFSET_MAX_PROMISE);
	durable->standing = (RaftStanding) get_uint32(bytes + OFFSET_STANDING);
	durable->data_mark.is_set = get_uint32(bytes + OFFSET_DATA_MARK) != 0;
	durable->data_mark.bound.timeline = get_uint64(bytes + OFFSET_DATA_BOUND);
	durable->data_mark.bound.lsn = get_uint64(bytes + OFFSET_DATA_BOUND + 8);
	for (id = 0; id < RAFT_MAX_NODES; id++)
		durable->peer_generation[id] =
			get_uint64(bytes + OFFSET_PEER_GENERATIONS + 8 * id);
	durable->incarnation = get_uint64(bytes + OFFSET_INCARNATION);
	durable->membership.stamp.term = get_uint64(bytes + OFFSET_STAMP_TERM);
	durable->membership.stamp.version = get_uint32(bytes + OFFSET_STAMP_VERSION);
	durable->membership.stamp.author = bytes[OFFSET_STAMP_AUTHOR];
	record->list.checksum = get_uint32(bytes + OFFSET_LIST_CHECKSUM);
	record->list.number = bytes[OFFSET_LIST_NUMBER];

	unused_from = has_membership(record) ? OFFSET_RESERVED : OFFSET_INCARNATION;
	if (get_uint32(bytes + OFFSET_DATA_MARK) > 1 ||
		has_membership(record) != (version == STATE_RECORD_VERSION) ||
		!are_zero(bytes + unused_from, OFFSET_CHECKSUM - unused_from) ||
		!state_record_is_valid(record))
		return STATE_RECORD_RANGE;
	return STATE_RECORD_OK;
}

void
state_record_decode(const uint8 *bytes, size_t length, StateSlot *slot)
{
	memset(slot, 0, sizeof(*slot));
	slot->status = read_record(bytes, length, &slot->record);
	if (slot->status != STATE_RECORD_OK)
		memset(&slot->record, 0, sizeof(slot->record));
}

/* Returns true if two records agree in the fields that never change as long as one state file exists. */
static bool
are_of_one_file(const StateRecord *first, const StateRecord *second)
{
	if (!has_membership(first) && !has_membership(second) &&
		(first->node_count != second->node_count || first->fingerprint != second->fingerprint))
		return false;
	return first->node_id == second->node_id &&
		first->inode == second->inode &&
		first->birth_ns == second->birth_ns;
}

/* Returns true if two records have the same encoding. */
static bool
are_same_record(const StateRecord *first, const StateRecord *second)
{
	uint8		one[STATE_RECORD_SIZE];
	uint8		two[STATE_RECORD_SIZE];

	state_record_encode(first, one);
	state_record_encode(second, two);
	return memcmp(one, two, STATE_RECORD_SIZE) == 0;
}

/*
 * Of the state file's two slots, chooses the one with the newer record, or the only readable one.
 *
 * One unreadable slot looks ambiguous.  It may be an unconfirmed write that a crash has torn, and
 * then the other slot is right.  Or it may be the newest confirmed record, corrupted since, and
 * then the other slot is outdated and would let the node vote twice.  The mirror write resolves
 * this: some milliseconds after a record is confirmed, it is written to the other slot as well, and
 * from then until the next change, one unreadable slot hides nothing.  What remains is corruption
 * of the newest record before its mirror write.  Peers that have seen the lost record's serial
 * number (generation) report that to the node, which then counts as having lost its state.
 *
 * Two readable slots that this code cannot both have written prove that something else has written
 * to the file, so neither is trusted with a vote.  That is the case if one generation has two
 * contents, the records belong to different files, or the term goes back.
 */
StateChoice
state_record_choose(const StateSlot *first, const StateSlot *second)
{
	const RaftDurable *one = &first->record.durable;
	const RaftDurable *two = &second->record.durable;

	if (first->status == STATE_RECORD_NEWER ||
		second->status == STATE_RECORD_NEWER)
		return STATE_CHOICE_NEWER;
	if (first->status != STATE_RECORD_OK && second->status != STATE_RECORD_OK)
		return STATE_CHOICE_UNREADABLE;
	if (second->status != STATE_RECORD_OK)
		return STATE_CHOICE_FIRST;
	if (first->status != STATE_RECORD_OK)
		return STATE_CHOICE_SECOND;

	if (!are_of_one_file(&first->record, &second->record))
		return STATE_CHOICE_CONTRADICTION;
	if (one->generation == two->generation)
		return are_same_record(&first->record, &second->record) ?
			STATE_CHOICE_FIRST : STATE_CHOICE_CONTRADICTION;
	if (one->generation > two->generation)
		return one->term >= two->term ?
			STATE_CHOICE_FIRST : STATE_CHOICE_CONTRADICTION;
	return two->term >= one->term ?
		STATE_CHOICE_SECOND : STATE_CHOICE_CONTRADICTION;
}

bool
state_record_adopt_list(const StateRecord *record, uint32 checksum, RaftMembership *membership)
{
	const RaftStamp *named = &record->durable.membership.stamp;

	if (checksum != record->list.checksum || membership->cluster_id != record->fingerprint ||
		membership->count != record->node_count || membership->stamp.version != named->version)
		return false;
	membership->stamp.term = named->term;
	membership->stamp.author = named->author;
	return membership_is_valid(membership);
}

const char *
state_record_status_name(StateRecordStatus status)
{
	switch (status)
	{
		case STATE_RECORD_OK:
			return "sound";
		case STATE_RECORD_SHORT:
			return "cut off";
		case STATE_RECORD_EMPTY:
			return "empty";
		case STATE_RECORD_MAGIC:
			return "not a state record";
		case STATE_RECORD_CHECKSUM:
			return "wrong checksum";
		case STATE_RECORD_NEWER:
			return "of a newer version";
		case STATE_RECORD_RANGE:
			return "value out of range";
	}
	return "invalid";
}
