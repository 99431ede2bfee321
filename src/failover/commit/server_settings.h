/*-------------------------------------------------------------------------
 *
 * server_settings.h
 *		Checks and enforces the settings of PostgreSQL that failover depends on.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_SETTINGS_H
#define PG_LEADER_SERVER_SETTINGS_H

#include "raft/raft.h"

/* Returns whether this start is a restart in place.  For the postmaster, before server_settings_install(). */
extern bool server_settings_is_restart(void);

/*
 * Makes the next restart in place count as the operator's own start, so that the postmaster exits if it
 * fails, instead of trying again.  For the postmaster.
 */
extern void server_settings_forget_start(void);

/*
 * Sets the settings that pg_leader controls.  Raises FATAL if the data directory is prepared for an archive
 * recovery.  The postmaster calls this in _PG_init().
 */
extern void server_settings_install(const RaftMembership *membership);

/*
 * Sets synchronous_standby_names in this process so that commits wait for other nodes if "is_wanted", and
 * otherwise do not.  Any process calls this when pg_leader.commit_quorum has changed, and a member's
 * walsender also when the membership has.
 */
extern void server_settings_set_quorum(bool is_wanted);

#endif							/* PG_LEADER_SERVER_SETTINGS_H */
