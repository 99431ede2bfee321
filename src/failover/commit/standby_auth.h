/*-------------------------------------------------------------------------
 *
 * standby_auth.h
 *		Decides which walsenders serve members, so that their standbys count as copies of a commit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STANDBY_AUTH_H
#define PG_LEADER_STANDBY_AUTH_H

/*
 * Determines from its application_name whether a replication connection is that of a member, of a member's
 * login probe, or of a consumer, and sets the walsender up accordingly.  Raises FATAL if the connection
 * claims to be a member's and cannot be admitted.  To be called in a walsender, after authentication.
 */
extern void standby_auth_admit(void);

#endif							/* PG_LEADER_STANDBY_AUTH_H */
