/*-------------------------------------------------------------------------
 *
 * data.c
 *		Raft's rules for a replicated database, whose log is PostgreSQL's WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "data.h"

#include <string.h>

bool
raft_is_known(const RaftPosition *position)
{
	return position->timeline != 0;
}

/*
 * Compares as in the Raft paper, 5.4.1: first the term of the last entry,
 * which is the timeline, then the length of the log.
 */
int
raft_compare_positions(const RaftPosition *one, const RaftPosition *other)
{
	if (one->timeline != other->timeline)
		return one->timeline < other->timeline ? -1 : 1;
	if (one->lsn != other->lsn)
		return one->lsn < other->lsn ? -1 : 1;
	return 0;
}

RaftPosition
raft_standby_position(const RaftWalEnds *ends)
{
	RaftPosition end = ends->replayed;

	/*
	 * Both LSN and timeline must be checked: a stream begins at the start of
	 * a segment, so even on a later timeline it can be behind replay.
	 */
	if (ends->received.lsn > end.lsn && ends->received.timeline >= end.timeline)
		end = ends->received;
	if (raft_compare_positions(&ends->incomplete, &end) > 0)
		end = ends->incomplete;
	return end;
}

bool
raft_is_primary(const RaftData *data)
{
	return data->state == RAFT_DATA_PROMOTING || data->state == RAFT_DATA_PRIMARY;
}

bool
raft_may_lead(const RaftData *data, const RaftDataMark *mark)
{
	return data->state == RAFT_DATA_STANDBY && !mark->is_set;
}

RaftPosition
raft_voting_position(const RaftData *data, const RaftDataMark *mark)
{
	static const RaftPosition unknown = {0, 0};

	if (raft_is_primary(data))
		return unknown;
	return mark->is_set ? mark->bound : data->position;
}

bool
raft_is_whole_again(const RaftData *data, const RaftDataMark *mark)
{
	return data->state == RAFT_DATA_STANDBY && !data->is_provisional &&
		raft_is_known(&mark->bound) &&
		raft_compare_positions(&data->position, &mark->bound) >= 0;
}

/*
 * Returns the mark which records that a node's data was replaced by a clone, and so may lack WAL
 * that the node has confirmed.  The mark's bound is the position that the node has to reach again.
 * The clone's position becomes the bound only if it covers everything that the node can have
 * confirmed, which is what leaders up to its own term had sent it; otherwise the bound stays
 * unknown.  A primary of an earlier term may lack some of that WAL, and so may a clone that was
 * kept for a while.
 */
RaftDataMark
raft_mark_of_replaced(const RaftPosition *cloned_at, uint64_t term, const RaftPosition *confirmed)
{
	RaftDataMark mark = {.is_set = true};

	if (cloned_at->timeline >= term && raft_compare_positions(cloned_at, confirmed) >= 0)
		mark.bound = *cloned_at;
	return mark;
}

bool
raft_may_confirm(const RaftDataMark *mark)
{
	return !mark->is_set;
}

uint64_t
raft_reported_lsn(const RaftAckTarget *ack_target, const RaftStream *stream,
				  uint64_t flushed_lsn)
{
	bool		is_from_target = ack_target->term != 0 && stream->sender == ack_target->leader;
	bool		is_of_its_term = stream->timeline == ack_target->term;

	if (!is_from_target || !is_of_its_term || !stream->is_on_history)
		return 0;
	return flushed_lsn;
}

/* An older connection of a node may be broken without the primary knowing it yet, and must not count. */
static bool
is_of_newest_connection(const RaftReport *reports, int32_t count, int32_t place)
{
	int32_t		i;

	for (i = 0; i < count; i++)
	{
		if (reports[i].node_id == reports[place].node_id &&
			reports[i].connection > reports[place].connection)
			return false;
	}
	return true;
}

void
raft_commit_rule_of(const RaftMembership *membership, int32_t primary, RaftCommitRule *rule)
{
	memset(rule, 0, sizeof(*rule));
	rule->primary = primary;
	rule->quorums[rule->quorum_count++] = membership_copies(membership);
	for (int32_t i = 0; i < membership->count; i++)
		rule->incarnations[i] = membership->members[i].incarnation;
}

uint64_t
raft_committed_lsn(const RaftReport *reports, int32_t count,
				   const RaftCommitRule *rule, uint64_t own_lsn, uint64_t flushed_lsn)
{
	uint64_t	reached[RAFT_MAX_NODES] = {0};
	uint64_t	committed = flushed_lsn;
	int32_t		i;

	if (rule->quorum_count == 0)
		return 0;
	for (i = 0; i < count; i++)
	{
		if (is_of_newest_connection(reports, count, i) &&
			reports[i].incarnation == rule->incarnations[reports[i].node_id])
			reached[reports[i].node_id] = reports[i].lsn;
	}
	reached[rule->primary] = UINT64_MAX;
	for (i = 0; i < rule->quorum_count; i++)
	{
		uint64_t	reported = quorum_reached(&rule->quorums[i], reached);

		if (reported < committed)
			committed = reported;
	}
	return own_lsn != 0 && committed >= own_lsn ? committed : 0;
}
