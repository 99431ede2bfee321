/*-------------------------------------------------------------------------
 *
 * data_model.c
 *		What servers with a replicated database can do, and what must hold.
 *
 *-------------------------------------------------------------------------
 */
#include "data.h"

#include <stdio.h>
#include <string.h>

/* A vote that nobody may have. */
#define SPOILED			(DATA_MAX_NODES + 1)

/* The bits of a DataRecord below its writer. */
#define TIMELINE_BITS	0x07
#define PART_BIT		0x08

typedef enum DataAction
{
	CAMPAIGN = 0,
	VOTE,						/* for the other */
	HEAR_TERM,					/* of the other */
	WIN,
	ASK_PROMOTION,
	END_PROMOTION,
	WRITE,
	WRITE_PART,					/* of a record */
	STREAM,						/* a record of the other's */
	JOIN,						/* the timeline of its last record */
	REPORT,						/* to the other */
	REPORT_ASTRAY,				/* it streams the new timeline past its fork */
	COMMIT,
	RESTART,
	RECOVER,					/* its WAL's end is known */
	REWIND,						/* to the fork with the other */
	LEARN_BOUND,				/* from the other, its leader */
	END_MARK,
	LOSE_DATA,
	COPY_DATA,					/* is replaced by what the other has */
	LOSE_STATE,
	REGAIN_STATE				/* all others have told theirs */
} DataAction;

static uint8_t
timeline_of(DataRecord record)
{
	return record & TIMELINE_BITS;
}

static uint8_t
without_writer(DataRecord record)
{
	return record & (TIMELINE_BITS | PART_BIT);
}

static DataRecord
make_record(uint8_t timeline, int32_t writer)
{
	return (DataRecord) (timeline | writer << 4);
}

/* All begin with one record of timeline 1. */
static RaftPosition
position_at(const DataNode *node, uint8_t length)
{
	RaftPosition position;

	position.timeline = length == 0 ? 1 : timeline_of(node->log[length - 1]);
	position.lsn = 1 + (uint64_t) length;
	return position;
}

/* How much of that length can be replayed. */
static uint8_t
whole_length(const DataNode *node, uint8_t length)
{
	while (length > 0 && (node->log[length - 1] & PART_BIT) != 0)
		length--;
	return length;
}

/* As its server tells it, which forgets at a restart what it has received. */
static RaftPosition
end_of(const DataNode *node)
{
	RaftPosition end = position_at(node, node->length);
	RaftWalEnds ends = {.replayed = position_at(node, whole_length(node, node->length))};

	if (node->mode == DATA_PRIMARY)
		return end;
	if (node->is_part_old != 0)
		ends.incomplete = end;
	else
		ends.received = end;
	return raft_standby_position(&ends);
}

/* A later timeline forks before an incomplete record. */
static void
drop_parts(DataNode *node)
{
	uint8_t		whole = whole_length(node, node->length);

	while (node->length > whole)
	{
		node->log[--node->length] = 0;
		node->unjoined -= node->unjoined != 0;
	}
	node->is_part_old = 0;
}

static RaftData
data_of(const DataNode *node)
{
	static const RaftDataState states[] = {
		[DATA_STANDBY] = RAFT_DATA_STANDBY,
		[DATA_RECOVERING] = RAFT_DATA_UNKNOWN,
		[DATA_PROMOTING] = RAFT_DATA_PROMOTING,
		[DATA_PRIMARY] = RAFT_DATA_PRIMARY,
	};
	RaftData	data = {.state = states[node->mode],.is_provisional = node->unjoined != 0};

	if (node->mode != DATA_RECOVERING)
		data.position = end_of(node);
	return data;
}

static RaftDataMark
mark_of(const DataNode *node)
{
	RaftDataMark mark = {node->is_marked != 0, {node->bound_timeline, node->bound_lsn}};

	return mark;
}

static void
set_mark(DataNode *node, RaftPosition bound)
{
	node->is_marked = 1;
	node->bound_timeline = (uint8_t) bound.timeline;
	node->bound_lsn = (uint8_t) bound.lsn;
}

/* A step of its own: the ticker takes it, while the walreceiver goes on. */
static bool
end_mark(DataNode *node)
{
	RaftData	data = data_of(node);
	RaftDataMark mark = mark_of(node);

	if (node->is_marked == 0 || !raft_is_whole_again(&data, &mark))
		return false;
	node->is_marked = node->bound_timeline = node->bound_lsn = 0;
	return true;
}

static bool
is_primary(const DataNode *node)
{
	RaftData	data = data_of(node);

	return raft_is_primary(&data);
}

/* Is all that the one has at the same place of the other, too? */
static bool
is_prefix(const DataRecord *log, uint8_t length, const DataNode *of)
{
	return length <= of->length && memcmp(log, of->log, length) == 0;
}

static uint8_t
current_timeline(const DataNode *node)
{
	return node->mode == DATA_PRIMARY ? node->term : (uint8_t) end_of(node).timeline;
}

/* ----------
 * What must hold
 * ----------
 */

/* A leader has what clients were told of in lower terms. */
static const char *
check_leader(const DataCluster *cluster, const DataNode *leader)
{
	uint8_t		known = cluster->length;

	while (known > 0 && cluster->known_since[known - 1] >= leader->term)
		known--;
	return is_prefix(cluster->log, known, leader) ? NULL :
		"a leader lacks a record that a client knows of";
}

static const char *
check_leaders(const DataCluster *cluster, const ExploreBounds *bounds)
{
	const char *broken = NULL;
	int32_t		i;

	for (i = 0; i < bounds->node_count && broken == NULL; i++)
	{
		if (cluster->node[i].leads != 0)
			broken = check_leader(cluster, &cluster->node[i]);
	}
	return broken;
}

/*
 * Nobody has more of a timeline than its writer, so nobody may refuse that one for its
 * position.  During a pause no other node could be elected instead.
 */
static const char *
check_writers(const DataCluster *cluster, const ExploreBounds *bounds)
{
	for (int32_t i = 0; i < bounds->node_count; i++)
	{
		const DataNode *writer = &cluster->node[i];
		RaftPosition end;

		if (writer->is_writer == 0 || writer->mode != DATA_STANDBY)
			continue;
		end = end_of(writer);
		for (int32_t j = 0; j < bounds->node_count; j++)
		{
			RaftData	data = data_of(&cluster->node[j]);
			RaftDataMark mark = mark_of(&cluster->node[j]);
			RaftPosition voter = raft_voting_position(&data, &mark);

			if (voter.timeline == end.timeline && raft_compare_positions(&end, &voter) < 0)
				return "a restarted primary is behind a node that has only its WAL";
		}
	}
	return NULL;
}

/* ----------
 * What can happen
 * ----------
 */

static void
enter_term(DataNode *node, uint8_t term)
{
	node->term = term;
	node->campaigns = node->leads = 0;
}

static bool
campaign(DataNode *node, int32_t id, const ExploreBounds *bounds)
{
	RaftData	data = data_of(node);
	RaftDataMark mark = mark_of(node);

	if (node->is_amnesiac != 0 || node->term >= bounds->max_term ||
		!raft_may_lead(&data, &mark))
		return false;
	enter_term(node, node->term + 1);
	node->votes[node->term] = (uint8_t) (1 + id);
	node->campaigns = 1;
	return true;
}

static bool
vote(DataNode *node, const DataNode *candidate, int32_t candidate_id)
{
	RaftData	data = data_of(node);
	RaftDataMark mark = mark_of(node);
	RaftPosition own = raft_voting_position(&data, &mark);
	RaftPosition other = end_of(candidate);

	if (node->is_amnesiac != 0 || candidate->campaigns == 0 ||
		candidate->term < node->term || !raft_is_known(&own) ||
		raft_compare_positions(&other, &own) < 0)
		return false;
	if (candidate->term > node->term)
		enter_term(node, candidate->term);
	if (node->votes[node->term] != 0)
		return false;
	node->votes[node->term] = (uint8_t) (1 + candidate_id);
	return true;
}

static bool
win(DataCluster *cluster, int32_t id, const ExploreBounds *bounds)
{
	DataNode   *node = &cluster->node[id];
	int32_t		votes = 0;
	int32_t		i;

	for (i = 0; i < bounds->node_count; i++)
		votes += cluster->node[i].votes[node->term] == 1 + id;
	if (node->campaigns == 0 || votes < bounds->node_count / 2 + 1)
		return false;
	node->campaigns = 0;
	node->leads = 1;
	memset(node->reported, 0, sizeof(node->reported));
	return true;
}

/* The first record of a timeline is flushed as a whole. */
static bool
write_record(DataNode *node, int32_t id, bool is_part, const ExploreBounds *bounds)
{
	if (node->mode != DATA_PRIMARY || node->length >= bounds->records ||
		(is_part && (!bounds->has_parts || end_of(node).timeline != node->term)))
		return false;
	node->log[node->length++] = make_record(node->term | (is_part ? PART_BIT : 0), id);
	node->is_writer = bounds->has_parts;
	return true;
}

static bool
stream(DataNode *node, const DataNode *from, const ExploreBounds *bounds)
{
	if (!is_prefix(node->log, node->length, from) && end_of(from).timeline > end_of(node).timeline)
		drop_parts(node);
	if (node->mode != DATA_STANDBY || from->mode == DATA_RECOVERING ||
		node->length >= from->length || !is_prefix(node->log, node->length, from))
		return false;
	if (node->unjoined != 0 ||
		((node->is_marked != 0 || bounds->all_join_late) &&
		 timeline_of(from->log[node->length]) != end_of(node).timeline))
		node->unjoined++;
	node->log[node->length] = from->log[node->length];
	node->length++;
	node->is_part_old = node->is_writer = 0;
	return true;
}

/*
 * A report may be made to whoever has been elected, promoted or not: there it
 * waits, and goes on counting.
 */
static bool
report(const DataNode *node, int32_t id, DataNode *leader, int32_t leader_id,
	   bool is_astray)
{
	RaftPosition end = end_of(node);
	uint8_t		timeline = current_timeline(leader);
	RaftStream	stream = {leader_id, timeline, true};
	RaftAckTarget ack_target = {0, leader_id};
	RaftDataMark mark = mark_of(node);
	uint64_t	lsn;

	if (node->mode != DATA_STANDBY || node->unjoined != 0 || leader->leads == 0)
		return false;
	if (is_prefix(node->log, node->length, leader))
	{
		if (is_astray)
			return false;
		if (node->length < leader->length)
			stream.timeline = timeline_of(leader->log[node->length]);
	}
	else if (!is_astray)
		stream.timeline = end.timeline;
	if (node->length > leader->length)
		stream.is_on_history = end.timeline == timeline;
	else
		stream.is_on_history = node->length == 0 ||
			timeline_of(leader->log[node->length - 1]) == end.timeline;

	/* It has heard who leads in its term, or it has not. */
	if (node->is_amnesiac == 0 && raft_may_confirm(&mark))
		ack_target.term = node->term;
	if (leader->term != node->term)
		ack_target.leader = RAFT_NO_NODE;
	lsn = raft_reported_lsn(&ack_target, &stream, end.lsn);
	if (lsn <= leader->reported[id])
		return false;
	leader->reported[id] = (uint8_t) lsn;
	return true;
}

/* Clients are told of what is committed, and see all before it. */
static bool
commit(DataCluster *cluster, int32_t id, const ExploreBounds *bounds, const char **broken)
{
	DataNode   *node = &cluster->node[id];
	static RaftMembership membership;
	static RaftCommitRule rule;
	RaftReport	reports[DATA_MAX_NODES] = {{0}};
	uint64_t	own_lsn = 0;
	uint64_t	committed;
	bool		is_news = false;
	int32_t		count = 0;
	int32_t		i;

	if (node->mode != DATA_PRIMARY)
		return false;
	for (i = 0; i < bounds->node_count; i++)
	{
		reports[count].node_id = i;
		reports[count].connection = 1;
		reports[count++].lsn = node->reported[i];
	}
	for (i = node->length; i > 0 && timeline_of(node->log[i - 1]) == node->term; i--)
		own_lsn = (uint64_t) i + 1;
	if (membership.count != bounds->node_count)
	{
		membership_from_setting(&membership, bounds->node_count);
		raft_commit_rule_of(&membership, id, &rule);
	}
	rule.primary = id;
	committed = raft_committed_lsn(reports, count, &rule, own_lsn,
								   end_of(node).lsn);
	if (committed < 2 || committed > 1 + DATA_MAX_RECORDS)
		return false;

	/* A length, without the first record of all. */
	committed = whole_length(node, (uint8_t) (committed - 1));
	for (i = 0; i < (int32_t) committed && i < cluster->length; i++)
	{
		if (cluster->log[i] != node->log[i])
			*broken = "clients know of two histories";
		else if (cluster->known_since[i] > node->term)
		{
			cluster->known_since[i] = node->term;
			is_news = true;
		}
	}
	for (; i < (int32_t) committed; i++)
	{
		cluster->log[i] = node->log[i];
		cluster->known_since[i] = node->term;
		cluster->length++;
		is_news = true;
	}
	return is_news || *broken != NULL;
}

/* The server stops; each start is a standby's. */
static bool
restart(DataNode *node)
{
	if (node->mode == DATA_RECOVERING)
		return false;
	for (; node->unjoined > 0; node->unjoined--)
		node->log[--node->length] = 0;
	node->is_part_old = whole_length(node, node->length) != node->length;
	node->mode = DATA_RECOVERING;
	node->campaigns = node->leads = 0;
	return true;
}

/* Back to the fork; from there on it streams. */
static bool
rewind_to_fork(DataNode *node, const DataNode *leader)
{
	if (node->mode != DATA_STANDBY || leader->mode != DATA_PRIMARY ||
		leader->term != node->term || is_prefix(node->log, whole_length(node, node->length), leader))
		return false;
	if (node->is_marked == 0)
		set_mark(node, end_of(node));
	while (!is_prefix(node->log, node->length, leader))
		node->log[--node->length] = 0;
	node->unjoined = node->is_writer = 0;
	return restart(node);
}

static bool
learn_bound(DataNode *node, const DataNode *leader)
{
	if (node->is_marked == 0 || node->bound_timeline != 0 || node->is_amnesiac != 0 ||
		leader->leads == 0 || leader->term != node->term)
		return false;
	set_mark(node, end_of(leader));
	return true;
}

/* With nothing, or with what another node has; it knows, and nobody what it had. */
static bool
lose_data(DataCluster *cluster, DataNode *node, const DataNode *other,
		  const ExploreBounds *bounds)
{
	static const RaftPosition unknown = {0, 0};

	if (cluster->losses >= bounds->data_losses)
		return false;
	cluster->losses++;
	node->unjoined = 0;
	node->length = other == NULL ? 0 : other->length;
	memset(node->log, 0, sizeof(node->log));
	if (other != NULL)
		memcpy(node->log, other->log, other->length);
	node->is_part_old = whole_length(node, node->length) != node->length;
	node->is_writer = 0;
	set_mark(node, unknown);
	node->mode = DATA_RECOVERING;
	node->campaigns = node->leads = 0;
	return true;
}

static bool
lose_state(DataCluster *cluster, DataNode *node, const ExploreBounds *bounds)
{
	if (cluster->amnesias >= bounds->budget[EXPLORE_LOSSES] || node->is_amnesiac != 0)
		return false;
	cluster->amnesias++;
	(void) restart(node);
	node->is_amnesiac = 1;
	node->term = 0;
	return true;
}

static bool
regain_state(DataCluster *cluster, int32_t id, const ExploreBounds *bounds)
{
	DataNode   *node = &cluster->node[id];
	RaftPosition bound = {0, 0};
	uint8_t		term = 0;
	int32_t		i;

	for (i = 0; i < bounds->node_count; i++)
	{
		const DataNode *other = &cluster->node[i];
		RaftData	data = data_of(other);
		RaftDataMark mark = mark_of(other);
		RaftPosition told = is_primary(other) ? data.position :
		raft_voting_position(&data, &mark);

		if (i == id)
			continue;
		if (other->is_amnesiac != 0 || !raft_is_known(&told))
			return false;
		if (other->term > term)
			term = other->term;
		if (raft_compare_positions(&told, &bound) > 0)
			bound = told;
	}
	if (node->is_amnesiac == 0)
		return false;
	node->is_amnesiac = 0;
	node->term = term;
	node->votes[term] = SPOILED;
	set_mark(node, bound);
	return true;
}

/* Does it happen?  Changes the cluster if so. */
static bool
act(DataCluster *cluster, const DataMove *move, const ExploreBounds *bounds,
	const char **broken)
{
	DataNode   *node = &cluster->node[move->node];
	DataNode   *other = &cluster->node[move->other];

	switch ((DataAction) move->action)
	{
		case CAMPAIGN:
			return campaign(node, move->node, bounds);
		case VOTE:
			return vote(node, other, move->other);
		case HEAR_TERM:
			if (node->is_amnesiac != 0 || is_primary(node) || other->term <= node->term)
				return false;
			enter_term(node, other->term);
			return true;
		case WIN:
			if (!win(cluster, move->node, bounds))
				return false;
			*broken = check_leader(cluster, node);
			return true;
		case ASK_PROMOTION:
			if (node->leads == 0 || node->mode != DATA_STANDBY ||
				end_of(node).timeline >= node->term)
				return false;
			node->mode = DATA_PROMOTING;
			return true;
		case END_PROMOTION:
			if (node->mode != DATA_PROMOTING)
				return false;
			drop_parts(node);
			node->is_writer = 0;
			node->mode = DATA_PRIMARY;
			node->unjoined = 0;
			return true;
		case WRITE:
		case WRITE_PART:
			return write_record(node, move->node, move->action == WRITE_PART, bounds);
		case STREAM:
			return stream(node, other, bounds);
		case JOIN:
			if (node->mode != DATA_STANDBY || node->unjoined == 0)
				return false;
			node->unjoined = 0;
			return true;
		case REPORT:
		case REPORT_ASTRAY:
			return report(node, move->node, other, move->other, move->action == REPORT_ASTRAY);
		case COMMIT:
			if (!commit(cluster, move->node, bounds, broken))
				return false;
			if (*broken == NULL)
				*broken = check_leaders(cluster, bounds);
			return true;
		case RESTART:
			return restart(node);
		case RECOVER:
			if (node->mode != DATA_RECOVERING)
				return false;
			node->mode = DATA_STANDBY;
			return true;
		case REWIND:
			return rewind_to_fork(node, other);
		case LEARN_BOUND:
			return learn_bound(node, other);
		case END_MARK:
			return end_mark(node);
		case LOSE_DATA:
			return lose_data(cluster, node, NULL, bounds);
		case COPY_DATA:
			return lose_data(cluster, node, other, bounds);
		case LOSE_STATE:
			return lose_state(cluster, node, bounds);
		case REGAIN_STATE:
			return regain_state(cluster, move->node, bounds);
	}
	return false;
}

static bool
needs_other(DataAction action)
{
	return action == VOTE || action == HEAR_TERM || action == STREAM ||
		action == REPORT || action == REPORT_ASTRAY || action == REWIND ||
		action == LEARN_BOUND || action == COPY_DATA;
}

/* ----------
 * States
 * ----------
 */

/* What can matter no more is forgotten: votes without a candidate, reports. */
static void
normalise(DataCluster *cluster, const ExploreBounds *bounds)
{
	int32_t		i;
	int32_t		j;
	uint8_t		term;

	for (i = 0; i < bounds->node_count; i++)
	{
		DataNode   *node = &cluster->node[i];

		if (node->leads == 0)
			memset(node->reported, 0, sizeof(node->reported));
		for (term = 1; term <= DATA_MAX_TERM; term++)
		{
			bool		is_open = term == node->term;

			for (j = 0; j < bounds->node_count; j++)
				is_open |= cluster->node[j].campaigns != 0 &&
					cluster->node[j].term == term && node->votes[term] == 1 + j;
			if (!is_open)
				node->votes[term] = 0;
		}
	}
}

void
data_first(DataCluster *cluster, const ExploreBounds *bounds)
{
	int32_t		i;

	memset(cluster, 0, sizeof(DataCluster));
	for (i = 0; i < bounds->node_count; i++)
	{
		cluster->node[i].term = 1;
		cluster->node[i].votes[1] = SPOILED;
	}
}

bool
data_for_each_move(const DataCluster *cluster, const ExploreBounds *bounds,
				   DataVisit visit, void *argument)
{
	DataMove	move;

	for (move.action = CAMPAIGN; move.action <= REGAIN_STATE; move.action++)
	{
		for (move.node = 0; move.node < bounds->node_count; move.node++)
		{
			for (move.other = 0; move.other < bounds->node_count; move.other++)
			{
				DataCluster next;
				const char *broken = NULL;

				if (needs_other(move.action) ? move.other == move.node : move.other != 0)
					continue;
				next = *cluster;
				if (!act(&next, &move, bounds, &broken))
					continue;
				if (broken == NULL && bounds->has_parts)
					broken = check_writers(&next, bounds);
				normalise(&next, bounds);
				if (!visit(&move, &next, broken, argument))
					return false;
			}
		}
	}
	return true;
}

void
data_describe(const DataMove *move, const DataCluster *next, const ExploreBounds *bounds)
{
	static const char *const names[] = {
		[CAMPAIGN] = "campaigns",[VOTE] = "votes for",[HEAR_TERM] = "hears the term of",
		[WIN] = "is elected",[ASK_PROMOTION] = "asks for promotion",
		[END_PROMOTION] = "is promoted",[WRITE] = "writes",
		[WRITE_PART] = "writes part of a record",[STREAM] = "streams from",
		[REPORT] = "reports to",[REPORT_ASTRAY] = "reports, past the fork, to",
		[COMMIT] = "tells its clients",[RESTART] = "restarts",[RECOVER] = "has recovered",
		[REWIND] = "is rewound to its fork with",[LEARN_BOUND] = "learns what it had from",
		[END_MARK] = "clears its mark",[JOIN] = "joins its timeline",
		[LOSE_DATA] = "loses its data",[COPY_DATA] = "has its data replaced by that of",
		[LOSE_STATE] = "loses its state",[REGAIN_STATE] = "has asked all others",
	};
	int32_t		i;
	int32_t		j;

	printf("  %d %s", move->node, names[move->action]);
	if (needs_other(move->action))
		printf(" %d", move->other);
	printf("\t");
	for (i = 0; i < bounds->node_count; i++)
	{
		const DataNode *node = &next->node[i];

		printf("  %d: term %d", i, node->term);
		for (j = 0; j < node->length; j++)
			printf("%s%d%s", j == 0 ? ", " : " ", timeline_of(node->log[j]), (node->log[j] & PART_BIT) != 0 ? "-" : "");
	}
	printf("\n");
}

/* ----------
 * Which states are one
 * ----------
 */

static uint64_t
mix(uint64_t value)
{
	value = (value ^ (value >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	value = (value ^ (value >> 27)) * UINT64_C(0x94d049bb133111eb);
	return value ^ (value >> 31);
}

static uint64_t
add(uint64_t hash, const void *bytes, size_t length)
{
	const uint8_t *byte = bytes;
	size_t		i;

	for (i = 0; i < length; i += sizeof(uint64_t))
	{
		uint64_t	word = 0;

		memcpy(&word, byte + i, length - i < sizeof(word) ? length - i : sizeof(word));
		hash = mix(hash ^ word) + UINT64_C(0x9e3779b97f4a7c15);
	}
	return hash;
}

/* A node's own view of itself, with ids as "I" or "another". */
static uint64_t
look_alike(const DataNode *node, int32_t id)
{
	DataNode	copy = *node;
	uint64_t	reports = 0;
	int32_t		i;

	for (i = 0; i <= DATA_MAX_TERM; i++)
	{
		if (copy.votes[i] != 0 && copy.votes[i] != SPOILED)
			copy.votes[i] = copy.votes[i] == 1 + id ? 1 : 2;
	}
	for (i = 0; i < copy.length; i++)
		copy.log[i] = without_writer(copy.log[i]);
	for (i = 0; i < DATA_MAX_NODES; i++)
	{
		reports += mix(copy.reported[i]);
		copy.reported[i] = 0;
	}
	return add(reports, &copy, sizeof(copy));
}

/* The hash with nodes in that order. */
static ExploreHash
hash_in_order(const DataCluster *cluster, const int32_t *order, int32_t count)
{
	DataCluster renamed;
	uint8_t		place[DATA_MAX_NODES];
	ExploreHash hash;
	int32_t		i;
	int32_t		j;

	memset(&renamed, 0, sizeof(renamed));
	for (i = 0; i < count; i++)
		place[order[i]] = (uint8_t) i;
	for (i = 0; i < count; i++)
	{
		const DataNode *from = &cluster->node[order[i]];
		DataNode   *to = &renamed.node[i];

		*to = *from;
		for (j = 0; j <= DATA_MAX_TERM; j++)
		{
			if (from->votes[j] != 0 && from->votes[j] != SPOILED)
				to->votes[j] = 1 + place[from->votes[j] - 1];
		}
		for (j = 0; j < from->length; j++)
			to->log[j] = make_record(without_writer(from->log[j]), place[from->log[j] >> 4]);
		for (j = 0; j < count; j++)
			to->reported[place[j]] = from->reported[j];
	}
	renamed.length = cluster->length;
	for (j = 0; j < cluster->length; j++)
		renamed.log[j] = make_record(without_writer(cluster->log[j]), place[cluster->log[j] >> 4]);
	memcpy(renamed.known_since, cluster->known_since, sizeof(renamed.known_since));
	renamed.losses = cluster->losses;
	renamed.amnesias = cluster->amnesias;
	hash.high = add(1, &renamed, sizeof(renamed));
	hash.low = add(2, &renamed, sizeof(renamed));
	return hash;
}

/* The next order of all, in the order of a dictionary; false: that was the last. */
static bool
next_order(int32_t *order, int32_t count)
{
	int32_t		first = count - 2;
	int32_t		other = count - 1;
	int32_t		i;

	while (first >= 0 && order[first] > order[first + 1])
		first--;
	if (first < 0)
		return false;
	while (order[other] < order[first])
		other--;
	i = order[first];
	order[first] = order[other];
	order[other] = i;
	for (first++, other = count - 1; first < other; first++, other--)
	{
		i = order[first];
		order[first] = order[other];
		order[other] = i;
	}
	return true;
}

/* The least hash of all orders in which the looks do not fall. */
ExploreHash
data_hash(const DataCluster *cluster, const ExploreBounds *bounds)
{
	ExploreHash least = {UINT64_MAX, UINT64_MAX};
	int32_t		order[DATA_MAX_NODES];
	uint64_t	looks[DATA_MAX_NODES];
	int32_t		i;

	for (i = 0; i < bounds->node_count; i++)
	{
		order[i] = i;
		looks[i] = look_alike(&cluster->node[i], i);
	}
	do
	{
		ExploreHash hash;

		for (i = 1; i < bounds->node_count && looks[order[i - 1]] <= looks[order[i]]; i++)
			;
		if (i < bounds->node_count)
			continue;
		hash = hash_in_order(cluster, order, bounds->node_count);
		if (hash.high < least.high || (hash.high == least.high && hash.low < least.low))
			least = hash;
	} while (next_order(order, bounds->node_count));
	return least;
}
