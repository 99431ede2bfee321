/*-------------------------------------------------------------------------
 *
 * assessment.h
 *		Finds out what this host lacks that it would need as the primary.
 *
 * assessment.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ASSESSMENT_H
#define PG_LEADER_ASSESSMENT_H

#include "failover/server/turn.h"

/*
 * Starts the parts of an assessment that are due, collects their results, and publishes them.  The
 * failover worker calls this in each iteration of its loop.  It never waits, and returns the
 * milliseconds until the next call is due.
 */
extern long assessment_watch(const Turn *turn);

/*
 * For the failover worker of an elected node that has replayed all WAL: returns whether its collations allow its
 * promotion now.  That is true at once if this host has the libraries of the last primary.
 */
extern bool assessment_allows_promotion(const Turn *turn);

/*
 * Appends what the last assessment has found lacking to "findings", as findings about this node.  Any
 * process may call this.
 */
extern void assessment_describe(Findings *findings);

#endif							/* PG_LEADER_ASSESSMENT_H */
