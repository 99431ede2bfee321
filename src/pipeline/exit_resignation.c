/*-------------------------------------------------------------------------
 *
 * exit_resignation.c
 *		The resignation that a leader's sender speaks as its last act.
 *
 * Runs in the sender, and in the simulator (src/test/sim).  No locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "pipeline/exit_resignation.h"

#define NOT_PREPARED	(-1)

static void
forget_all(ExitResignation *words)
{
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		words->current[i] = NOT_PREPARED;
}

void
exit_resignation_begin(ExitResignation *words, LeaseCell *lease)
{
	words->lease = lease;
	words->term = 0;
	words->has_spoken = false;
	forget_all(words);
}

void
exit_resignation_prepare(ExitResignation *words, const WireConfig *wire,
						 const RaftMessage *heartbeat, uint64 sequence,
						 const PeerAddress *address)
{
	int32		to = heartbeat->to;
	int			next = (words->current[to] == 0) ? 1 : 0;
	Resignation *copy = &words->copies[to][next];
	RaftMessage resign;

	/* Resignations from an earlier term have nothing to say any more. */
	if (heartbeat->subject_term != words->term)
	{
		forget_all(words);
		words->term = heartbeat->subject_term;
	}

	raft_exit_resignation(heartbeat, &resign);
	copy->term = heartbeat->subject_term;
	copy->address = *address;
	if (!wire_encode(wire, &resign, sequence, copy->datagram))
		return;

	/* The signal handler runs in this process. */
	pg_compiler_barrier();
	words->current[to] = next;
}

int
exit_resignation_send(ExitResignation *words, ExitResignationSend send, void *context)
{
	uint64		term = lease_cell_term(words->lease);
	int			count = 0;

	if (words->has_spoken)
		return 0;
	words->has_spoken = true;

	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (words->current[i] != NOT_PREPARED)
			term = Max(term, words->copies[i][words->current[i]].term);
	}
	lease_cell_revoke(words->lease, term);

	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		const Resignation *copy;

		if (words->current[i] == NOT_PREPARED)
			continue;
		copy = &words->copies[i][words->current[i]];
		if (send(context, &copy->address, copy->datagram))
			count++;
	}
	return count;
}
