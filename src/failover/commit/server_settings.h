/*-------------------------------------------------------------------------
 *
 * server_settings.h
 *		The settings of PostgreSQL's that failover depends on.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_SETTINGS_H
#define PG_LEADER_SERVER_SETTINGS_H

#include "raft/raft.h"

/* Postmaster, before server_settings_install(): is this start a restart in place? */
extern bool server_settings_is_restart(void);

/* Postmaster: the next start is still the operator's, and so ends if it fails. */
extern void server_settings_forget_start(void);

/*
 * Postmaster, in _PG_init(): check them, and keep reloads from changing them.
 * ereport(FATAL)s if something could not work.
 */
extern void server_settings_install(const RaftMembership *membership);

/*
 * Any process, when pg_leader.commit_quorum has changed, and a member's walsender when
 * the membership has: whether commits wait for other nodes.
 */
extern void server_settings_set_quorum(bool is_wanted);

#endif							/* PG_LEADER_SERVER_SETTINGS_H */
