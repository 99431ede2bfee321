/*-------------------------------------------------------------------------
 *
 * compare.h
 *		Would this server give applications what the primary gives them, and for how long?
 *
 * A server is judged by what it has loaded, not by its files, and not by the session that asks:
 *
 *	setting_list.c		its settings in a form that can be compared, and which describe a host
 *	certificates.c		the certificate that it serves, and the other files of TLS
 *	compare.c			keeps the results in shared memory, and derives findings from them
 *
 * What is loaded changes only at a start or a reload.  The failover worker then takes a digest
 * of the settings, which a leader sends with its heartbeats, so that each standby knows whether
 * it differs.  A child of the worker notes the digests of the rules and of the authorities, and
 * when each certificate expires.  Whoever lists the findings compares these times with the clock.
 *
 * "pg_leaderctl check" names the differences.  It compares the rows of sql/sql_settings.c and
 * sql/sql_access.c.
 *
 * The shared values are atomic (shared/loaded_state.h), so nothing here takes a lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMPARE_H
#define PG_LEADER_COMPARE_H

#include "common/finding.h"
#include "raft/raft.h"

/* Failover worker, in each turn.  Returns the milliseconds until the next call. */
extern long compare_watch(void);

/*
 * Any process with shared memory: RAFT_MISFIT_CERTIFICATE if the served certificate has expired,
 * plus RAFT_MISFIT_SETTINGS if applications would get other settings than from the last known leader.
 * With neither, RAFT_MISFIT_NONE.
 */
extern RaftMisfit compare_misfit(void);

/* Likewise: adds what has expired, or expires within two weeks. */
extern void compare_describe(Findings *findings);

/* A session, in a transaction: looks up when the password of the nodes' role expires. */
extern void compare_note_password(void);

/*
 * A session: do the files of the rules, or those of the authorities, differ from what the server
 * has loaded?  False as long as the last reload has not been examined.
 */
extern bool compare_rules_are_unloaded(void);
extern bool compare_authorities_are_unloaded(void);

#endif							/* PG_LEADER_COMPARE_H */
