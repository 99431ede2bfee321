/*-------------------------------------------------------------------------
 *
 * search.c
 *		The search for the primary, whose result is a primary, none, or a conflict.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/search.h"

static bool
is_known(const char *text)
{
	return text && text[0] != '\0';
}

bool
ctl_search_clusters_differ(const char *one_id, const char *other_id)
{
	return is_known(one_id) && is_known(other_id) && strcmp(one_id, other_id) != 0;
}

/* Are these two primaries, of which neither is about to become a standby of the other? */
static bool
are_rivals(const CtlClaim *one, const CtlClaim *other)
{
	bool		are_two = one->instance && other->instance && strcmp(one->instance, other->instance) != 0;
	bool		one_gives_way = one->can_be_deposed && other->can_be_deposed &&
	one->may_be_foreign == other->may_be_foreign;

	return are_two && !one_gives_way;
}

void
ctl_search_add(CtlSearch *search, const CtlClaim *claim)
{
	bool		is_rival = are_rivals(&search->best, claim);

	if (search->result == CTL_FOUND_CONFLICT)
		return;
	if (is_rival || ctl_search_clusters_differ(search->identified.cluster_id, claim->cluster_id))
	{
		search->result = CTL_FOUND_CONFLICT;
		search->earlier = is_rival ? search->best : search->identified;
		search->later = *claim;
		return;
	}
	if (!is_known(search->identified.cluster_id))
		search->identified = *claim;
	if (claim->primary && (search->result == CTL_FOUND_NONE || claim->timeline > search->best.timeline))
	{
		search->result = CTL_FOUND_PRIMARY;
		search->best = *claim;
	}
}
