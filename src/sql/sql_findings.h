/*-------------------------------------------------------------------------
 *
 * sql_findings.h
 *		Gathers this node's findings, and the facts from which report/ derives them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_FINDINGS_H
#define PG_LEADER_SQL_FINDINGS_H

#include "failover/replay/replay_lag.h"
#include "failover/server/availability_facts.h"
#include "report/availability.h"
#include "report/member_notes.h"
#include "shared/published_state.h"
#include "sql/sql_row.h"

/*
 * Returns all findings of this node, in the order in which the column "note" shows them.  "live" is
 * the result of shared_state_is_live() for the state.
 */
extern Findings sql_findings_gather(const PublishedState *state, bool live, uint64 now_ns);

/*
 * Returns why the receiver drops the datagrams that claim to come from a peer, or NULL if it has
 * dropped none recently for a noteworthy reason.
 */
extern const char *sql_findings_drop_reason(int peer_id, uint64 now_ns);

/*
 * Returns the facts for member_notes_cluster() and member_notes_node().  They point into both
 * arguments.
 */
extern MemberFacts sql_findings_member_facts(const PublishedState *state, const RaftMembership *membership,
											 uint64 now_ns);

/*
 * Estimates how long a failover would take.  Returns false if that is not known, if this server is
 * not the primary, or if no failover would be possible.
 */
extern bool sql_findings_estimate(const PublishedState *state, uint64 now_ns, FailoverEstimate *estimate);

/* Adds a finding if pg_basebackup would get no replication slot here. */
extern void sql_findings_add_clone_slot(Findings *findings);

/* Adds a row with all fields of a finding, as pg_leader_get_evidence() returns them. */
extern void sql_findings_put_evidence(SqlRow *row, const Finding *finding, const char *remedy);

#endif							/* PG_LEADER_SQL_FINDINGS_H */
