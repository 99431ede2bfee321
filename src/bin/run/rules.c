/*-------------------------------------------------------------------------
 *
 * rules.c
 *		The decisions of "run": whether a volume is empty, and which files may be removed from it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/run/rules.h"
#include "bin/server/local.h"

/*
 * A node without data is still bound to its cluster if its node directory, which holds its secrets and its state,
 * shows that.  That directory outlasts a data directory that is lost or not mounted.
 */
RunAnswer
ctl_run_rules_volume(const RunVolumeFacts *facts)
{
	if (facts->has_draft)
		return ANSWER_PLEDGED;
	if (facts->has_files || facts->is_half_replaced || facts->has_data_elsewhere)
		return ANSWER_HAS_DATA;
	return facts->has_join_file || facts->has_state ? ANSWER_BOUND : ANSWER_EMPTY;
}

RunAnswer
ctl_run_rules_answer(RunAnswer volume, const char *pledge, const char *creation)
{
	if (volume != ANSWER_EMPTY || !pledge)
		return volume;
	return strcmp(pledge, creation) == 0 ? ANSWER_PLEDGED : ANSWER_BOUND;
}

bool
ctl_run_rules_is_obstacle(RunAnswer answer, bool has_draft)
{
	return answer < (has_draft ? ANSWER_PLEDGED : ANSWER_EMPTY);
}

/* A server that has listened on TCP was started by somebody else, and may have data that is needed. */
bool
ctl_run_rules_may_discard(const char *last_start)
{
	return !last_start || last_start[0] == '\0' || strstr(last_start, "\"" CTL_NO_TCP_OPTION "\"");
}
