/*-------------------------------------------------------------------------
 *
 * sql_findings.h
 *		The column "note" of pg_leader_status.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_FINDINGS_H
#define PG_LEADER_SQL_FINDINGS_H

#include "report/availability.h"
#include "report/member_notes.h"
#include "shared/published_state.h"

/* Empty if all is well.  "live": by shared_state_is_live(). */
extern char *sql_findings_describe(const PublishedState *state, bool live, uint64 now_ns);

/* For readers who have not logged in: without what libpq or a program has said. */
extern char *sql_findings_describe_public(const PublishedState *state, bool live, uint64 now_ns);

extern MemberFacts sql_findings_member_facts(const PublishedState *state, const RaftMembership *membership,
										 uint64 now_ns);
extern AvailabilityFacts sql_findings_availability_facts(const PublishedState *state,
													 const RaftMembership *membership, uint64 now_ns);

#endif							/* PG_LEADER_SQL_FINDINGS_H */
