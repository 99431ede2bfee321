/*-------------------------------------------------------------------------
 *
 * rejoin_counts.h
 *		Counts how often this node has been rewound or cloned, and how often that has failed.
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
	OUTCOME_FAILED				/* an attempt has left the node unable to
								 * follow its leader */
} RejoinOutcome;

#define REJOIN_OUTCOMES		(OUTCOME_FAILED + 1)

/*
 * Reads the counts from the file.  The postmaster does so at each start, and its children inherit the result.
 * That stays current, because the counts change only during a rejoin, after which the server restarts.
 */
extern void rejoin_counts_load(void);

/* Returns the count of one outcome, as rejoin_counts_load() has read it. */
extern uint64 rejoin_counts_get(RejoinOutcome outcome);

/* Adds one to the count of an outcome, and rewrites the file.  For the postmaster. */
extern void rejoin_counts_add(RejoinOutcome outcome);

#endif							/* PG_LEADER_REJOIN_COUNTS_H */
