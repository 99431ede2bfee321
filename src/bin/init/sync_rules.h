/*-------------------------------------------------------------------------
 *
 * sync_rules.h
 *		Decides whether a new cluster can keep what a plain primary's synchronous commits promise.
 *
 * The functions are pure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SYNC_RULES_H
#define CTL_SYNC_RULES_H

typedef struct SyncFacts
{
	const char *names;			/* synchronous_standby_names, which the server
								 * has accepted */
	bool		awaits_replay;	/* some sessions begin with remote_apply */
	int			other_voters;	/* listed hosts that are to be voters, besides
								 * the primary's */

	/* The streams that the setting admits now, by where they go. */
	int			to_voters;
	int			to_others;
} SyncFacts;

typedef enum SyncRefusal
{
	SYNC_IS_KEPT,
	SYNC_LACKS_VOTERS,			/* commits wait for more standbys than there
								 * will be */
	SYNC_NEEDS_OUTSIDER,		/* they wait for one that will not be a voter */
	SYNC_NEEDS_READERS			/* certain standbys show each commit, but the
								 * cluster would wait for any */
} SyncRefusal;

/* Returns for how many standbys a commit waits with that value of synchronous_standby_names. */
extern int	ctl_sync_rules_count(const char *names);

/* Returns whether the promise is kept if min_copies is one more than that count, or else why not. */
extern SyncRefusal ctl_sync_rules_judge(const SyncFacts *facts);

#endif							/* CTL_SYNC_RULES_H */
