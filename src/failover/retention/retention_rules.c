/*-------------------------------------------------------------------------
 *
 * retention_rules.c
 *		The rules for which WAL a server keeps, as a pure function.
 *
 * The numbers of the rules are those of retention_rules.h.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/retention/retention_rules.h"

static uint64_t
least(uint64_t one, uint64_t other)
{
	return one < other ? one : other;
}

static uint64_t
greatest(uint64_t one, uint64_t other)
{
	return one > other ? one : other;
}

/*
 * Returns the oldest segment that a standby needs whose WAL ends in that one.  If it has stopped within a record,
 * it asks for that again from its beginning, which may be in the previous segment.  Returns NO_SEGMENT if the
 * position is not known or is before "available", since the rest of that WAL helps nobody.
 */
static uint64_t
needed_from(uint64_t segment, uint64_t available)
{
	return segment == 0 || segment < available ? NO_SEGMENT : segment - 1;
}

/* Rules 1 and 2.  A node that has not learned the members yet keeps what the limit allows. */
static uint64_t
first_for_members(const RetentionFacts *facts)
{
	uint64_t	first = facts->knows_members ? NO_SEGMENT : facts->by_member_limit;

	for (int i = 0; i < facts->member_count; i++)
	{
		const RetentionMember *member = &facts->members[i];

		first = least(first, greatest(member->redo, facts->by_member_limit));

		/*
		 * Otherwise a bulk load could outrun a standby, which would then have
		 * to be cloned.
		 */
		if (facts->role != RETENTION_STANDBY && member->is_meant_to_vote && member->streamed != 0)
			first = least(first, member->streamed);
	}
	return first;
}

/* Rule 3.  A voter that has got stuck does not count, or it would override the settings for ever. */
static uint64_t
first_for_promotion(const RetentionFacts *facts)
{
	uint64_t	available = greatest(facts->oldest, facts->by_space);
	uint64_t	first = NO_SEGMENT;

	if (facts->role == RETENTION_PRIMARY || !facts->is_meant_to_vote)
		return NO_SEGMENT;
	for (int i = 0; i < facts->member_count; i++)
	{
		const RetentionMember *member = &facts->members[i];

		if (member->is_meant_to_vote && facts->role == RETENTION_CANDIDATE)
			return available;
		if (member->is_meant_to_vote && member->advances)
			first = least(first, needed_from(member->received, available));
	}
	return greatest(first, available);
}

/*
 * Returns the oldest segment that the most advanced voters need, as many as confirm a commit, and sets *count to the
 * number of voters that could.  These are the ones that stream, or with "expects_all", all that are standbys.
 */
static uint64_t
first_for_voters(const RetentionFacts *facts, bool expects_all, int *count)
{
	uint64_t	needed[RAFT_MAX_NODES];
	uint64_t	first = NO_SEGMENT;

	*count = 0;
	for (int i = 0; i < facts->member_count; i++)
	{
		const RetentionMember *member = &facts->members[i];
		uint64_t	position = expects_all && member->is_standby ? member->received : member->streamed;

		needed[*count] = needed_from(position, facts->oldest);
		if (member->is_voter && needed[*count] != NO_SEGMENT)
			(*count)++;
	}
	for (int i = 0; i < *count; i++)
	{
		int			ahead = 0;

		for (int j = 0; j < *count; j++)
			ahead += needed[j] > needed[i];
		if (ahead < facts->confirmations)
			first = least(first, needed[i]);
	}
	return first;
}

/*
 * Rule 4: the WAL that is not committed, and what the voters lack that the next commit needs.  They are behind the
 * committed position if a node that had it is gone.  If too few confirm a stream, those count too that have yet to
 * reach this timeline, or to finish their replay and connect.
 */
static uint64_t
first_for_quorum(const RetentionFacts *facts)
{
	uint64_t	first = needed_from(facts->committed, facts->oldest);
	int			count;

	if (facts->role == RETENTION_STANDBY || facts->member_count == 0)
		return NO_SEGMENT;
	first = least(first, first_for_voters(facts, false, &count));
	if (count < facts->confirmations && facts->is_meant_to_vote)
		first = least(first, first_for_voters(facts, true, &count));
	return first;
}

/* Returns the wal_keep_size that preserves a segment even if the WAL after it doubles before the next decision. */
static uint64_t
size_to_keep(const RetentionFacts *facts, uint64_t segment)
{
	return segment == NO_SEGMENT || segment + 1 >= facts->end ? 0 : 2 * (facts->end - segment);
}

Retention
retention_rules_decide(const RetentionFacts *facts)
{
	/*
	 * Without a quorum for commits, a primary goes on by itself, and its disk
	 * comes first.
	 */
	uint64_t	for_quorum = facts->commit_quorum ? first_for_quorum(facts) : NO_SEGMENT;
	uint64_t	for_promotion = facts->commit_quorum ? first_for_promotion(facts) : NO_SEGMENT;
	uint64_t	size = size_to_keep(facts, for_promotion);
	uint64_t	first = for_quorum;
	Retention	result = {.slot = NO_SEGMENT,.for_commits = least(for_quorum, for_promotion)};

	if (facts->unarchived != 0)
		first = least(first, facts->unarchived);
	if (facts->keeps_for_members)
		first = least(first, first_for_members(facts));

	/* Rule 3 uses the slot if there is one, but does without it otherwise. */
	if (first != NO_SEGMENT)
	{
		uint64_t	limit = greatest(least(facts->by_space, for_quorum), facts->by_slot_limit);

		result.slot = greatest(least(least(first, for_promotion), facts->last), greatest(limit, facts->oldest));
	}

	/*
	 * Not even the allowance for growth may take rule 3 beyond the free
	 * space.
	 */
	if (facts->by_space > 0)
		size = least(size, facts->end - facts->by_space);
	result.size_without_slot = greatest(size, size_to_keep(facts, for_quorum));

	/* PostgreSQL cuts any slot short at max_slot_wal_keep_size. */
	result.size_with_slot = result.size_without_slot > facts->slot_limit ? result.size_without_slot : 0;
	return result;
}
