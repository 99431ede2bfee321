/*-------------------------------------------------------------------------
 *
 * state_verdict.c
 *		Decides whether a state file can be trusted, and builds the first record of a node that has none.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* statx() */
#endif

#include <stdio.h>

#include "state/state_verdict.h"

static uint64_t
larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/*
 * Copies the peers' generations (the serial numbers of their state records) from a record that is
 * otherwise of no use.  They stay true whatever became of this node's own state, but only within the
 * same cluster, because node IDs may mean other nodes in another.
 */
static void
keep_peer_generations(const StateOwner *owner, const StateRecord *record,
					  RaftDurable *durable)
{
	int			id;

	if (membership_is_stored(&record->durable.membership) ||
		record->node_id != owner->node_id ||
		record->node_count != owner->node_count ||
		record->fingerprint != owner->fingerprint)
		return;
	for (id = 0; id < RAFT_MAX_NODES; id++)
		durable->peer_generation[id] = larger(durable->peer_generation[id],
											  record->durable.peer_generation[id]);
}

void
state_verdict_make_amnesiac(const StateOwner *owner, const StateSlot *slots,
							RaftDurable *durable)
{
	int			i;

	durable->standing = RAFT_AMNESIAC;
	durable->term = 0;
	durable->vote = RAFT_VOTE_SPOILED;
	durable->max_promise_ns = RAFT_MAX_PROMISE_NS;
	durable->generation = 1;

	for (i = 0; i < STATE_SLOT_COUNT; i++)
	{
		const StateRecord *record = &slots[i].record;

		if (slots[i].status != STATE_RECORD_OK)
			continue;
		if (record->node_id == owner->node_id ||
			record->fingerprint == owner->fingerprint)
			durable->term = larger(durable->term, record->durable.term);
		durable->generation = larger(durable->generation,
									 record->durable.generation + 1);
		keep_peer_generations(owner, record, durable);
	}
}

void
state_verdict_make_new(RaftDurable *durable)
{
	durable->standing = RAFT_NEW;
	durable->vote = RAFT_VOTE_NONE;
	durable->generation = 1;
}

StateFileStatus
state_verdict_judge(const StateOwner *owner, const StateSlot *slots, size_t length,
					int *newest_slot, char *note, size_t note_size)
{
	StateChoice choice = state_record_choose(&slots[0], &slots[1]);
	const StateRecord *record;
	FileIdentity noted;

	if (choice == STATE_CHOICE_NEWER)
	{
		snprintf(note, note_size,
				 "State file \"%s\" was written by a newer version of pg_leader.",
				 owner->path);
		return STATE_DAMAGED;
	}

	/*
	 * pg_leader always writes the whole file, so a shorter one has been
	 * truncated.
	 */
	if (length < STATE_FILE_SIZE)
	{
		snprintf(note, note_size,
				 "State file \"%s\" has %zu bytes instead of %d.",
				 owner->path, length, STATE_FILE_SIZE);
		return STATE_DAMAGED;
	}
	if (choice == STATE_CHOICE_UNREADABLE)
	{
		snprintf(note, note_size,
				 "State file \"%s\" has no readable record (first: %s; second: %s).",
				 owner->path, state_record_status_name(slots[0].status),
				 state_record_status_name(slots[1].status));
		return STATE_DAMAGED;
	}
	if (choice == STATE_CHOICE_CONTRADICTION)
	{
		snprintf(note, note_size,
				 "State file \"%s\" has two records that contradict each other.",
				 owner->path);
		return STATE_DAMAGED;
	}

	*newest_slot = choice == STATE_CHOICE_FIRST ? 0 : 1;
	record = &slots[*newest_slot].record;
	if (record->node_id != owner->node_id)
	{
		snprintf(note, note_size,
				 "State file \"%s\" belongs to node %d, but this is node %d.",
				 owner->path, record->node_id, owner->node_id);
		return STATE_FOREIGN;
	}
	noted.inode = record->inode;
	noted.birth_ns = record->birth_ns;
	if (file_identity_differs(&noted, &owner->identity))
	{
		snprintf(note, note_size,
				 "State file \"%s\" is a copy: its inode number or birth time is not the one in its record.",
				 owner->path);
		return STATE_COPIED;
	}

	/*
	 * A stored membership takes precedence over pg_leader.cluster, so the
	 * setting is not compared.
	 */
	if (membership_is_stored(&record->durable.membership))
		return STATE_VALID;
	if (owner->node_count == 0)
	{
		snprintf(note, note_size,
				 "State file \"%s\" was written with a pg_leader.cluster of %d nodes, and holds no membership.",
				 owner->path, record->node_count);
		return STATE_FOREIGN;
	}
	if (record->node_count != owner->node_count)
	{
		snprintf(note, note_size,
				 "State file \"%s\" belongs to a cluster with %d nodes, but this one has %d.",
				 owner->path, record->node_count, owner->node_count);

		/*
		 * Removing more than half of the nodes may lose commits.  That does
		 * not apply if the larger cluster never formed, as it then has no
		 * commits of its own.
		 */
		if (2 * owner->node_count < record->node_count && record->durable.standing >= RAFT_MEMBER)
			return STATE_SHRUNK;
		return STATE_REBORN;
	}
	if (record->fingerprint != owner->fingerprint)
	{
		snprintf(note, note_size,
				 "State file \"%s\" belongs to a cluster with another name.",
				 owner->path);
		return STATE_REBORN;
	}
	return STATE_VALID;
}
