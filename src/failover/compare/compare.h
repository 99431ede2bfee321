/*-------------------------------------------------------------------------
 *
 * compare.h
 *		Finds out whether this server would give applications what the primary gives them, and what is about
 *		to expire.
 *
 * A server is judged by what it has loaded, not by its files, and not by the session that asks:
 *
 *	setting_list.c		its settings in a form that can be compared, and which of them describe a host
 *	certificates.c		the certificate that it serves, and the other files of TLS
 *	compare.c			keeps the results in shared memory, and derives findings from them
 *
 * What is loaded changes only at a start or a reload.  The failover worker then takes a digest of the
 * settings, which a leader sends with its heartbeats, so that each standby knows whether it differs.  A child
 * of the worker notes the digests of the authentication rules and of the certificate authorities, and when
 * each certificate expires.  The process that lists the findings compares these times with the clock.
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

/*
 * Examines what the server has loaded after a start or a reload, and publishes the results.  The failover
 * worker calls this in each turn.  Returns the milliseconds until the next call is due.
 */
extern long compare_watch(void);

/*
 * Returns the faults that make this node a worse primary: RAFT_MISFIT_CERTIFICATE if the served certificate
 * has expired, plus RAFT_MISFIT_SETTINGS if applications would get other settings than from the last known
 * leader, plus RAFT_MISFIT_ENDPOINT if proxies that found that leader by HTTP would not find this node.
 * With none, returns RAFT_MISFIT_NONE.  For the failover worker.
 */
extern RaftMisfit compare_misfit(void);

/*
 * Adds a finding for each certificate or password that has expired or expires within two weeks, for an
 * expired revocation list, and for a missing HTTP endpoint.  For any process with shared memory.
 */
extern void compare_describe(Findings *findings);

/*
 * Looks up when the password of the role with which the nodes log in expires, and stores that in shared
 * memory.  Does nothing outside a transaction.
 */
extern void compare_observe_password(void);

/*
 * These return whether files have changed since the server loaded them: the first for pg_hba.conf and
 * pg_ident.conf, the second for ssl_ca_file and ssl_crl_file.  Both return false as long as the last reload
 * has not been examined.  For a session.
 */
extern bool compare_rules_are_unloaded(void);
extern bool compare_authorities_are_unloaded(void);

#endif							/* PG_LEADER_COMPARE_H */
