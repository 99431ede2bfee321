/*-------------------------------------------------------------------------
 *
 * rejoin_counts.h
 *		How often this node has rejoined, or failed to.
 *
 * Each rejoin ends with a restart, which renews shared memory.  So the counts are in the
 * file "rejoins" in the state directory: one line of decimal numbers, in the order of
 * RejoinOutcome.  They serve monitoring only.  The file is not synced, a failed write is
 * no error, and what cannot be read counts as 0.
 *
 * No locks: only the postmaster writes, and it renames a new file into place.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_COUNTS_H
#define PG_LEADER_REJOIN_COUNTS_H

typedef enum RejoinOutcome
{
	OUTCOME_REWOUND = 0,
	OUTCOME_CLONED,
	OUTCOME_FAILED				/* an attempt left the node unable to follow */
} RejoinOutcome;

#define REJOIN_OUTCOMES		(OUTCOME_FAILED + 1)

/*
 * Read the file.  The postmaster does so at each start, and its children inherit the
 * result, which stays true for as long as there is shared memory.
 */
extern void rejoin_counts_load(void);

/* As loaded. */
extern uint64 rejoin_counts_get(RejoinOutcome outcome);

/* Postmaster. */
extern void rejoin_counts_add(RejoinOutcome outcome);

#endif							/* PG_LEADER_REJOIN_COUNTS_H */
