/*-------------------------------------------------------------------------
 *
 * exit_resignation.c
 *		The resignation that a leader's sender sends as its last act.
 *
 * Runs in the sender, and in the simulator (src/test/sim).  No locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "pipeline/exit_resignation.h"

#define NOT_PREPARED	(-1)

static void
forget_all(ExitResignation *resignation)
{
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		resignation->current[i] = NOT_PREPARED;
}

void
exit_resignation_begin(ExitResignation *resignation, LeaseCell *lease)
{
	resignation->lease = lease;
	resignation->term = 0;
	resignation->is_sent = false;
	forget_all(resignation);
}

void
exit_resignation_prepare(ExitResignation *resignation, const WireConfig *wire,
						 const RaftMessage *heartbeat, uint64 sequence,
						 const PeerAddress *address)
{
	int32		to = heartbeat->to;
	int			next = (resignation->current[to] == 0) ? 1 : 0;
	Resignation *copy = &resignation->copies[to][next];
	RaftMessage resign;

	/* Discard the resignations of an earlier term, which are obsolete. */
	if (heartbeat->subject_term != resignation->term)
	{
		forget_all(resignation);
		resignation->term = heartbeat->subject_term;
	}

	raft_exit_resignation(heartbeat, &resign);
	copy->term = heartbeat->subject_term;
	copy->address = *address;
	if (!wire_encode(wire, &resign, sequence, copy->datagram))
		return;

	/*
	 * Switch to the new copy only when it is complete.  A compiler barrier
	 * suffices, as the reader is a signal handler in this process.
	 */
	pg_compiler_barrier();
	resignation->current[to] = next;
}

int
exit_resignation_send(ExitResignation *resignation, ExitResignationSend send, void *context)
{
	uint64		term = lease_cell_term(resignation->lease);
	int			count = 0;

	if (resignation->is_sent)
		return 0;
	resignation->is_sent = true;

	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (resignation->current[i] != NOT_PREPARED)
			term = Max(term, resignation->copies[i][resignation->current[i]].term);
	}
	lease_cell_revoke(resignation->lease, term);

	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		const Resignation *copy;

		if (resignation->current[i] == NOT_PREPARED)
			continue;
		copy = &resignation->copies[i][resignation->current[i]];
		if (send(context, &copy->address, copy->datagram))
			count++;
	}
	return count;
}
