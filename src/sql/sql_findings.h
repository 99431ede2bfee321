/*-------------------------------------------------------------------------
 *
 * sql_findings.h
 *		This node's findings, and the facts from which report/ derives them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_FINDINGS_H
#define PG_LEADER_SQL_FINDINGS_H

#include "failover/replay/replay_lag.h"
#include "failover/server/availability_facts.h"
#include "report/availability.h"
#include "report/diagnosis.h"
#include "shared/published_state.h"

/* In the order of the note.  "live": by shared_state_is_live(). */
extern Findings sql_findings_gather(const PublishedState *state, bool live, uint64 now_ns);

/* Why the receiver refuses what comes in that peer's name; NULL: it has not lately. */
extern const char *sql_findings_drop_reason(int peer_id, uint64 now_ns);

extern MemberFacts sql_findings_member_facts(const PublishedState *state, const RaftMembership *membership,
											 uint64 now_ns);

/* False also if this server is not the primary, or if no failover would happen. */
extern bool sql_findings_estimate(const PublishedState *state, uint64 now_ns, FailoverEstimate *estimate);

/* Adds a finding if pg_basebackup would get no replication slot here. */
extern void sql_findings_add_clone_slot(Findings *findings);

#endif							/* PG_LEADER_SQL_FINDINGS_H */
