/*-------------------------------------------------------------------------
 *
 * rules.c
 *		The decisions of "run" and "setup": whether a node is empty, and which node creates the cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/roll_call/rules.h"

/* A node without data is still bound to its cluster if anything else on its host shows that. */
RunAnswer
ctl_roll_call_rules_volume(const HostFacts *facts)
{
	HostStage	stage = ctl_host_rules_stage(facts);

	if ((facts->has_files && !facts->is_plain && !facts->is_plain_standby) ||
		facts->is_half_replaced || facts->has_data_elsewhere)
		return ANSWER_HAS_DATA;
	if (stage == HOST_LOST || stage == HOST_FORMER || stage == HOST_CLONED || facts->has_state)
		return ANSWER_BOUND;
	return facts->has_files && !facts->is_plain_standby && !facts->is_unused ? ANSWER_IN_USE : ANSWER_EMPTY;
}

RunAnswer
ctl_roll_call_rules_replaced_volume(HostFacts facts, bool has_source)
{
	RunAnswer	volume;

	facts.is_unused = true;
	volume = ctl_roll_call_rules_volume(&facts);
	return has_source ? volume : Min(volume, ANSWER_BOUND);
}

RunAnswer
ctl_roll_call_rules_answer(RunAnswer volume, const char *pledge, const char *creation)
{
	RunAnswer	if_agreed = volume == ANSWER_EMPTY ? ANSWER_PLEDGED : volume;

	if (volume < ANSWER_IN_USE || volume == ANSWER_PLEDGED || !pledge)
		return volume;
	return strcmp(pledge, creation) == 0 ? if_agreed : ANSWER_BOUND;
}

bool
ctl_roll_call_rules_is_obstacle(RunAnswer answer, bool has_draft)
{
	return answer < (has_draft ? ANSWER_PLEDGED : ANSWER_EMPTY);
}

/*
 * The creator is the node whose database is in use, or else the first.  Nodes may come to different choices if a
 * database has changed between their roll calls.  But none ever replaces its pledge, so only one gets them all.
 *
 * A standby answers as an empty node does, since it never creates a cluster.  But only its own database may become one.
 */
RunStep
ctl_roll_call_rules_step(const RunAnswer *answers, const uint64 *standby_of, int count, int self, uint64 database,
						 RunPledge pledge)
{
	bool		has_standby = false;
	bool		has_foreign_standby = false;
	int			creator = 0;
	int			in_use = 0;
	bool		have_all_agreed = true;

	for (int i = 0; i < count; i++)
	{
		if (answers[i] < ANSWER_IN_USE)
			return STEP_WAIT;
		if (answers[i] == ANSWER_IN_USE)
		{
			creator = i;
			in_use++;
		}
		if (i != self && answers[i] != ANSWER_PLEDGED)
			have_all_agreed = false;
		has_standby |= standby_of[i] != 0;
		has_foreign_standby |= standby_of[i] != 0 && standby_of[i] != database;
	}
	if (in_use > 1)
		return STEP_REFUSE;
	if (in_use == 0 && has_standby)
		return STEP_LACK_PRIMARY;
	if (creator != self)
		return STEP_FOLLOW;
	if (has_foreign_standby)
		return STEP_REFUSE_STANDBY;
	if (pledge == PLEDGE_OTHER)
		return STEP_WAIT;
	if (pledge == PLEDGE_NONE)
		return STEP_PLEDGE;
	return have_all_agreed ? STEP_CREATE : STEP_ASK;
}
