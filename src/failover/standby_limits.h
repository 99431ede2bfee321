/*-------------------------------------------------------------------------
 *
 * standby_limits.h
 *		The settings that a standby needs at least as high as its primary.
 *
 * The primary's values are in pg_control.  PostgreSQL does not start with lower ones, or
 * pauses replay and shuts down if that is resumed.  Such a member could neither lead nor
 * follow another leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_LIMITS_H
#define PG_LEADER_STANDBY_LIMITS_H

#define STANDBY_LIMIT_COUNT		5

extern const char *const standby_limit_names[STANDBY_LIMIT_COUNT];

/* Is one of them lower here than in pg_control? */
extern bool standby_limits_are_too_low(void);

/* Postmaster, in _PG_init(): raise those that are. */
extern void standby_limits_raise(void);

#endif							/* PG_LEADER_STANDBY_LIMITS_H */
