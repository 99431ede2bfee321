/*-------------------------------------------------------------------------
 *
 * sync_rules.c
 *		Decides whether a new cluster can keep what a plain primary's synchronous commits promise.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/sync_rules.h"

#define BLANKS	" \t\n\r\f\v"

/*
 * Returns the number in "[ANY | FIRST] n (...)", and sets *is_quorum for ANY.  Any other value is a plain list, which
 * means FIRST 1.  Its names may be numbers, or begin like a keyword.
 */
static int
parse(const char *names, bool *is_quorum)
{
	const char *rest = names + strspn(names, BLANKS);
	bool		has_any = pg_strncasecmp(rest, "any", strlen("any")) == 0;
	char	   *end;
	long		count;

	*is_quorum = false;
	if (rest[0] == '\0')
		return 0;
	if (has_any)
		rest += strlen("any");
	else if (pg_strncasecmp(rest, "first", strlen("first")) == 0)
		rest += strlen("first");
	count = strtol(rest, &end, 10);
	if (end == rest || end[strspn(end, BLANKS)] != '(')
		return 1;
	*is_quorum = has_any;
	return (int) Min(count, PG_INT16_MAX);
}

int
ctl_sync_rules_count(const char *names)
{
	bool		is_quorum;

	return parse(names, &is_quorum);
}

/*
 * A cluster waits for any of its voters.  That is as durable as waiting for named ones.  But a reader that relies on
 * remote_apply has to know which standbys have replayed a commit, and if it could know that before, it still can only
 * if the cluster waits for all of them.
 */
SyncRefusal
ctl_sync_rules_judge(const SyncFacts *facts)
{
	bool		is_quorum;
	int			count = parse(facts->names, &is_quorum);
	bool		has_readers = facts->awaits_replay && (!is_quorum || facts->to_voters + facts->to_others <= count);

	if (count == 0)
		return SYNC_IS_KEPT;
	if (count > facts->other_voters)
		return SYNC_LACKS_VOTERS;
	if (facts->to_others > 0 && (facts->to_voters < count || has_readers))
		return SYNC_NEEDS_OUTSIDER;
	return has_readers && count < facts->other_voters ? SYNC_NEEDS_READERS : SYNC_IS_KEPT;
}
