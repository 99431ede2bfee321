/*-------------------------------------------------------------------------
 *
 * sql_assessment.h
 *		How a check gets a new assessment of this host from the failover worker.
 *
 * For backends.  failover/fit/assessment.c explains what is assessed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_ASSESSMENT_H
#define PG_LEADER_SQL_ASSESSMENT_H

#include "common/finding.h"

/* Asks for an assessment, or goes on with the one that this session has just failed to await. */
extern void sql_assessment_ask(void);

/* Waits for that assessment, and appends its findings.  What is not done by the deadline is reported as unknown. */
extern void sql_assessment_await(Findings *findings, uint64 deadline_ns);

#endif							/* PG_LEADER_SQL_ASSESSMENT_H */
