/*-------------------------------------------------------------------------
 *
 * assessment.h
 *		How well would this host fit as the primary?
 *
 * assessment.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ASSESSMENT_H
#define PG_LEADER_ASSESSMENT_H

#include "failover/server/turn.h"

/* Failover worker, at each turn.  It never waits, and returns the milliseconds until the next call is due. */
extern long assessment_watch(const Turn *turn);

/* Any process: appends what the last assessment has found, as this node's own findings. */
extern void assessment_describe(Findings *findings);

#endif							/* PG_LEADER_ASSESSMENT_H */
