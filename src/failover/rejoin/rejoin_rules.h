/*-------------------------------------------------------------------------
 *
 * rejoin_rules.h
 *		The decisions in front of what a rejoin removes, renames or replays.
 *
 * The functions are pure.  Their callers collect the facts, act, and word the messages.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_RULES_H
#define PG_LEADER_REJOIN_RULES_H

#include "catalog/pg_control.h"
#include "common/database_names.h"
#include "failover/rejoin/rejoin_loss.h"
#include "failover/rejoin/rejoin_source.h"
#include "failover/rejoin/rejoin_steps.h"
#include "failover/wal/wal_scan.h"
#include "shared/lifecycle_state.h"

/*
 * A rewind or a clone may fail this many times while its source is available.  Then a clone replaces the
 * rewind, or the rejoin fails.
 */
#define REJOIN_ATTEMPTS		2

/*
 * The pause after a failed rejoin grows with each round up to this limit, because each round restarts this server,
 * and may make the primary write checkpoints.  It is longer if failed copies have been costly; see
 * clone_rules_pause_s().
 */
#define REJOIN_PAUSE_MAX_S	60

/* ----------
 * The plan
 * ----------
 */

typedef struct RejoinRetryFacts
{
	int64		now_s;			/* as a Unix time */
	bool		may_discard;	/* pg_leader.allow_discard names the plan's
								 * fork */
	bool		checks_room;
} RejoinRetryFacts;

typedef enum RejoinRetry
{
	RETRY_NOT_YET,
	RETRY_IF_ROOM,				/* if the volume that was too full has room
								 * now */
	RETRY_NOW
} RejoinRetry;

/* Returns whether a rejoin that has failed may be tried again with the same leader. */
extern RejoinRetry rejoin_rules_retry(const RejoinPlan *failed, const RejoinRetryFacts *facts);

/* Returns whether a rejoin has failed for lack of room so recently that the failure holds for a new leader too. */
extern bool rejoin_rules_still_lacks_room(const RejoinPlan *failed, int64 now_s);

/* Returns whether the postmaster has yet to finish the plan. */
extern bool rejoin_rules_is_under_way(const RejoinPlan *plan);

/*
 * Returns whether the plan is that of a rewind that has ended, but whose data is not yet consistent on
 * the source's timeline.  Until then the data may have pages of any age, and can neither be rewound
 * again nor be kept.
 */
extern bool rejoin_rules_is_rewind_unfinished(const RejoinPlan *plan, bool is_consistent, TimeLineID replayed);

/* Chooses between a rewind and a clone. */
extern RejoinStep rejoin_rules_first_step(RejoinNeed need, bool is_lost);

/*
 * Returns whether the plan that "pg_leaderctl reinit" has asked for may replace an earlier one.  If so, it takes
 * over what that says about the data.
 */
extern bool rejoin_rules_take_request(const RejoinPlan *former, RejoinPlan *requested);

/* Returns whether the WAL that is not archived yet has to be put aside before the plan's next step. */
extern bool rejoin_rules_must_hold_wal(const RejoinPlan *plan);

/* ----------
 * The source.  "committed" is the position up to which this node knows the WAL to be committed.
 * ----------
 */

/*
 * Returns whether the source is a primary, of the leader's term that the plan names or a later one.  A primary of an
 * earlier term does not count, as it is about to become a standby.
 */
extern bool rejoin_rules_is_primary(const RejoinPlan *plan, const RejoinSource *source);

/* Returns whether a source is to be preferred to the best one so far, which is NULL if there is none. */
extern bool rejoin_rules_is_better(const RejoinPlan *plan, const RejoinSource *source, const RejoinSource *best);

/* Returns whether a source that was asked again has kept its role and its timeline. */
extern bool rejoin_rules_is_unchanged(const RejoinSource *before, const RejoinSource *now);

/*
 * Returns whether a rewind has a primary to wait for, although none answers.  "best" is the standby with the most WAL,
 * or NULL.  "earlier" is that of an earlier search, or all zero.
 */
extern bool rejoin_rules_expects_primary(const RejoinPlan *plan, bool is_leader_full, const RejoinSource *earlier,
										 const RejoinSource *best);

typedef enum RejoinSearch
{
	SEARCH_GOES_ON,
	SEARCH_KEEPS_DATA,			/* the server starts with its old data */
	SEARCH_TAKES_STANDBY
} RejoinSearch;

/* Decides what to do when no primary has answered for a while.  "best" is NULL if no other server has either. */
extern RejoinSearch rejoin_rules_without_primary(const RejoinPlan *plan, const RejoinSource *best,
												 const RaftPosition *committed);

/* Returns whether a standby for which the primary vouches may be cloned instead of that primary. */
extern bool rejoin_rules_may_stand_in(const RejoinPlan *plan, const RejoinSource *standby, const RejoinSource *primary,
									  const RaftPosition *committed);

/* ----------
 * The old data
 * ----------
 */

/* Returns whether the old data may still have commits that no other node has, and so may not give way unchecked. */
extern bool rejoin_rules_protects_data(const RejoinPlan *plan);

/* Returns whether the old data has to be kept for its acknowledged commits. */
extern bool rejoin_rules_refuses_loss(bool is_acknowledged, bool may_discard);

/* Returns why the old data has to be kept for what the cluster has not written, or OBSTACLE_NONE. */
extern RejoinObstacle rejoin_rules_outside_obstacle(const OutsideLoss *outside);

/* Returns whether the plan has met one of those obstacles, which only "pg_leaderctl reinit" overrides. */
extern bool rejoin_rules_awaits_reinit(const RejoinPlan *plan);

/* ----------
 * A rewind
 * ----------
 */

/*
 * Returns whether a rewind has waited for about ten minutes, of which "waited_s" in its present step.  It waits longer
 * only if the error is known to be transient, and the primary can commit without this node.  Otherwise the commits that
 * wait for this node may hold a lock that the rewind needs, so that only a clone can end the wait.
 */
extern bool rejoin_rules_has_waited_long(const RejoinPlan *plan, int64 waited_s);

/* Returns whether pg_rewind accepts a database as it is. */
extern bool rejoin_rules_is_shut_down(const ControlFileData *control);

/*
 * Returns whether the control file allows pg_rewind to work on a database without a replay of its WAL.  The WAL from
 * the last checkpoint on has to allow that too, in which case the second function returns its end, and otherwise
 * InvalidXLogRecPtr.
 */
extern bool rejoin_rules_may_omit_replay(const ControlFileData *control, TimeLineID timeline, bool has_backup_label);
extern XLogRecPtr rejoin_rules_end_without_replay(const ControlFileData *control, const WalScan *scan, XLogRecPtr fork);

/* ----------
 * A clone
 * ----------
 */

/* Returns whether a base backup is of this server's database.  A control file that is damaged is passed as NULL. */
extern bool rejoin_rules_is_same_database(const ControlFileData *own, const ControlFileData *copy);

typedef struct RejoinCopyFacts
{
	bool		is_source_there;	/* the primary, or the standby that was
									 * taken for lack of one, is unchanged */
	bool		is_stand_in;	/* a standby was cloned instead of that
								 * primary */
	int			failures;		/* the earlier ones that have counted */
	int64		wasted_s;		/* by this copy */
} RejoinCopyFacts;

typedef enum RejoinCopyFailure
{
	COPY_LOST_ITS_SOURCE,		/* it does not count */
	COPY_AVOIDS_STANDBYS,		/* nor does it, but the primary is next */
	COPY_IS_THE_ONLY_WAY,		/* there is no usable data to go back to */
	COPY_IS_REPEATED,
	COPY_IS_GIVEN_UP
} RejoinCopyFailure;

/* Returns whether an obstacle that a clone has met ends the rejoin at once. */
extern bool rejoin_rules_ends_at_obstacle(const RejoinPlan *plan);

/* Otherwise, this decides what follows a copy that has failed. */
extern RejoinCopyFailure rejoin_rules_after_copy(const RejoinPlan *plan, const RejoinCopyFacts *facts);

/* ----------
 * Files
 * ----------
 */

/* An entry that is to be moved into a directory which has one of that name already. */
typedef struct RejoinClashFacts
{
	bool		is_source_foreign;
	bool		is_source_directory;
	bool		is_target_foreign;
	bool		is_target_directory;
} RejoinClashFacts;

typedef enum RejoinClash
{
	CLASH_LEAVES_BOTH,
	CLASH_MERGES,
	CLASH_RENAMES_TARGET,		/* out of the way */
	CLASH_REPLACES_TARGET
} RejoinClash;

extern RejoinClash rejoin_rules_clash(const RejoinClashFacts *facts);

/* A part of the database that is to be removed, but has foreign files or volumes in it, or is such a volume. */
typedef struct RejoinPartFacts
{
	DatabasePart part;
	bool		is_directory;
	bool		is_mount_point;
	bool		is_writable;
} RejoinPartFacts;

typedef enum RejoinRemoval
{
	REMOVAL_OF_NOTHING,
	REMOVAL_BY_RENAME,			/* out of the way */
	REMOVAL_OF_OWN_ENTRIES
} RejoinRemoval;

extern RejoinRemoval rejoin_rules_removal(const RejoinPartFacts *facts);

/* Returns whether an entry goes when its directory is cleared of the old database, except for the name "spared". */
extern bool rejoin_rules_may_remove(const char *name, DatabasePart part, const char *spared);

/* Returns whether an entry is moved along with the rest of its directory, except for the name "spared". */
extern bool rejoin_rules_may_move(const char *name, const char *spared);

#endif							/* PG_LEADER_REJOIN_RULES_H */
