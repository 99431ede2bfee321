/*-------------------------------------------------------------------------
 *
 * binding.h
 *		Begins to bind this node's logins to their TLS sessions, once all members accept that.
 *
 * With channel_binding=require, libpq goes on only if SCRAM has shown that the holder of this very TLS session knows
 * the verifier of the nodes' password.  So whatever else listens at a member's port gets neither that password nor a
 * query, and cannot pass the login on.  A self-signed certificate will do (own_certificate.h).
 *
 * "pg_leaderctl setup" gives a new node that parameter in its primary_conninfo.  A node that lacks it may belong to
 * a cluster in which some member cannot serve such a login.  So it tries one at each member, and when all have
 * accepted, it creates the file STATE_BINDING_NAME, which has the same effect as the parameter (connstr_of_node()).
 * The postmaster and pg_leaderctl can see a file too.  Only "leave" removes it, so no failure takes the demand back.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_BINDING_H
#define PG_LEADER_BINDING_H

/* Returns whether this node's logins as NODE_ROLE are not bound.  For any process. */
extern bool binding_is_missing(void);

/* For each turn of the launcher.  Returns the milliseconds until the next call should follow. */
extern long binding_watch(void);

/* Ends the child that tries the logins, at the launcher's exit. */
extern void binding_end_watch(void);

#endif							/* PG_LEADER_BINDING_H */
