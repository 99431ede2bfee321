/*-------------------------------------------------------------------------
 *
 * standby_limits.h
 *		Lets a standby run with lower limits than its primary.
 *
 * PostgreSQL refuses to replay WAL if max_connections or one of four related settings is
 * lower than it was on the primary.  Every member starts as a standby, so these settings
 * could never be lowered, and raising one on a single node would stop the others.
 *
 * The check is a precaution for three tables in shared memory: locks, running
 * transactions, and prepared transactions.  Each reports its own overflow before anything
 * is lost.  So a member skips the check and runs with its own values.  If a table does
 * overflow, the server restarts in place with a larger one, and replays the WAL again.
 *
 * A promotion writes the settings to WAL, and standbys without pg_leader pause unless their own
 * are at least as high.  So a limit is raised to the "announced" value, which is the primary's
 * according to the WAL: those standbys have it already, and it is enough for that WAL.  A limit
 * goes beyond its announced value only if all five have theirs, and a table still overflows.
 *
 * A raised value is not stored.  A server that is killed or stopped starts with its
 * configured values, and meets the overflow again if it still has to replay that WAL.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_LIMITS_H
#define PG_LEADER_STANDBY_LIMITS_H

#define STANDBY_LIMIT_COUNT		5

/* The names of the five settings, indexed by StandbyLimit. */
extern const char *const standby_limit_names[STANDBY_LIMIT_COUNT];

/*
 * Installs the hooks.  In a restart in place, also raises the settings that have proved too low.  The
 * postmaster calls this in _PG_init().
 */
extern void standby_limits_install(bool is_restart);

/* For the postmaster: the size of the shared memory to request, and its setup before recovery starts. */
extern Size standby_limits_size(void);
extern void standby_limits_prepare(void);

/* Returns whether recovery has stopped because a table overflowed, and waits for the server to restart. */
extern bool standby_limits_need_restart(void);

#endif							/* PG_LEADER_STANDBY_LIMITS_H */
