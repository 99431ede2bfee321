/*-------------------------------------------------------------------------
 *
 * sql_assessment.h
 *		Lets a check get a fresh assessment of this host from the failover worker.
 *
 * These functions run in backends.  failover/fit/assessment.c explains what is assessed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_ASSESSMENT_H
#define PG_LEADER_SQL_ASSESSMENT_H

#include "common/finding.h"

/*
 * Asks the failover worker for a new assessment of this host.  If this session's last wait for one
 * has just timed out, continues with that one instead.
 */
extern void sql_assessment_ask(void);

/*
 * Waits for the assessment that sql_assessment_ask() has requested, and appends its findings.
 * Parts that are not finished by the deadline are reported as not checked.
 */
extern void sql_assessment_await(Findings *findings, uint64 deadline_ns);

#endif							/* PG_LEADER_SQL_ASSESSMENT_H */
