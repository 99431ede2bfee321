/*-------------------------------------------------------------------------
 *
 * state_verdict.h
 *		Decides whether a state file can be trusted, and builds the first record of a node that has none.
 *
 * These functions are pure: they do no I/O, allocate nothing, and need none of the server's headers.
 * state_file.c reads the file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_VERDICT_H
#define PG_LEADER_STATE_VERDICT_H

#include "port/file_identity.h"
#include "state/state_record.h"

/* What state_file_load() found. */
typedef enum StateFileStatus
{
	STATE_VALID = 0,			/* this node's own record */
	STATE_BORN,					/* declared new; no file, or one from before
								 * the node was added */
	STATE_REBORN,				/* valid, but for another number of nodes or
								 * cluster name; the node starts as new, but
								 * keeps its term */
	STATE_SHRUNK,				/* as STATE_REBORN, but less than half of the
								 * nodes are left */
	STATE_MISSING,				/* no file, and not declared new */
	STATE_DAMAGED,				/* no slot holds a readable record, or its
								 * member list is missing or damaged */
	STATE_FOREIGN,				/* the record is another node's, or was
								 * written for a pg_leader.cluster that is now
								 * empty */
	STATE_COPIED				/* the file is a copy: its identity (inode and
								 * birth time) is not the recorded one */
} StateFileStatus;

/* The node that reads a state file, and the file that it has opened. */
typedef struct StateOwner
{
	const char *path;			/* of the file, for messages */
	FileIdentity identity;		/* of the file */
	int32_t		node_id;
	int32_t		node_count;		/* of the setting pg_leader.cluster */
	uint64_t	fingerprint;	/* of the same setting */
} StateOwner;

/*
 * Judges an existing file of that length by its decoded slots.  If it has a readable record, sets
 * *newest_slot.  Unless the result is STATE_VALID, "note" gets a sentence that says what is wrong.
 */
extern StateFileStatus state_verdict_judge(const StateOwner *owner, const StateSlot *slots, size_t length,
										   int *newest_slot, char *note, size_t note_size);

/*
 * Fills in the first record of a node that has lost its state (an amnesiac).  The term is the greatest
 * that the slots still hold for this cluster or this node.  It is only a lower bound, from which the
 * term jumps ahead if the operator orders the node to forget its state.  The promise not to vote is the
 * longest that any node can have made.
 */
extern void state_verdict_make_amnesiac(const StateOwner *owner, const StateSlot *slots, RaftDurable *durable);

/* Fills in the first record of a node that is declared new. */
extern void state_verdict_make_new(RaftDurable *durable);

#endif							/* PG_LEADER_STATE_VERDICT_H */
