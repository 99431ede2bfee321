/*-------------------------------------------------------------------------
 *
 * exit_resignation.h
 *		The resignation that a leader's sender sends as its last act.
 *
 * However the server ends, its processes get their signal together, so that
 * the ticker cannot be relied on to resign: its message would find no sender.
 * But the sender holds a socket.  For each heartbeat it therefore makes a second
 * datagram and keeps it, signed and ready: "I have resigned".  Its last act, in
 * a signal handler if need be, is
 *
 *	1. to revoke the lease in shared memory, permanently,
 *	2. to send each peer its datagram,
 *	3. to exit,
 *
 * in this order.  A resignation says that a node will never again lead in a
 * term, and lifts the promises that voters made to just that leadership.  That
 * is true as soon as the term is revoked, even if the ticker lives a little
 * longer and still believes in its lease.  It also does no harm if the term
 * was over long ago.
 *
 * What must stay true:
 *	1. exit_resignation_send() is async-signal-safe, waits for nothing, and works on
 *	   data that is complete at any moment;
 *	2. after it no heartbeat is sent, which would ask for a promise again.  One
 *	   whose sending the signal has interrupted may follow; a peer that has heard
 *	   the resignation ignores it, as that leadership is over;
 *	3. a sequence number is used for one datagram to a peer, or for none.
 *
 * The simulator's hosts end with the same functions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EXIT_RESIGNATION_H
#define PG_LEADER_EXIT_RESIGNATION_H

#include <signal.h>

#include "members/peers.h"
#include "shared/lease_cell.h"
#include "wire/wire.h"

/* One resignation, ready to be sent. */
typedef struct Resignation
{
	uint64		term;			/* the term that this resignation ends */
	PeerAddress address;
	uint8_t		datagram[WIRE_MAX_SIZE];
} Resignation;

/*
 * The resignations for all peers.  Each has two copies, so that a signal
 * handler finds a complete one while the other is being written.
 */
typedef struct ExitResignation
{
	LeaseCell  *lease;
	uint64		term;			/* term of the latest heartbeat */
	volatile sig_atomic_t is_sent;
	volatile sig_atomic_t current[RAFT_MAX_NODES];	/* by peer: index of the
													 * complete copy, or -1 */
	Resignation copies[RAFT_MAX_NODES][2];
} ExitResignation;

/*
 * Sends a datagram of wire_length() bytes, and returns false if that fails.
 * Must be async-signal-safe.
 */
typedef bool (*ExitResignationSend) (void *context, const PeerAddress *address,
									 const uint8_t *datagram);

extern void exit_resignation_begin(ExitResignation *resignation, LeaseCell *lease);

/*
 * Prepares the resignation that would follow this heartbeat, which has been
 * sent to "address".  It needs a sequence number of its own, so that the peer
 * will not take it for a duplicate.
 */
extern void exit_resignation_prepare(ExitResignation *resignation, const WireConfig *wire,
									 const RaftMessage *heartbeat, uint64 sequence,
									 const PeerAddress *address);

/*
 * Revokes the lease and sends the prepared resignations; later calls do
 * nothing.  Returns how many were sent.
 */
extern int	exit_resignation_send(ExitResignation *resignation, ExitResignationSend send,
								  void *context);

#endif							/* PG_LEADER_EXIT_RESIGNATION_H */
