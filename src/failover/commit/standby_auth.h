/*-------------------------------------------------------------------------
 *
 * standby_auth.h
 *		Which walsenders serve members, and so count as copies of a commit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_AUTH_H
#define PG_LEADER_STANDBY_AUTH_H

/* In a walsender, after authentication.  Refuses with FATAL. */
extern void standby_auth_admit(void);

#endif							/* PG_LEADER_STANDBY_AUTH_H */
