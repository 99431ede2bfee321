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
 * is true as soon as the term is revoked, whatever the ticker, which may live
 * a little longer, or its lease think of it; so it does no harm either if the
 * term was over long ago.
 *
 * What must stay true:
 *	1. exit_resignation_send() is async-signal-safe, waits for nothing, and works on
 *	   data that is complete at any moment;
 *	2. after it no heartbeat is sent, which would ask for a promise again.  One
 *	   whose sending the signal has interrupted may follow; whoever has heard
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
	uint64		term;			/* that it ends */
	PeerAddress address;
	uint8_t		datagram[WIRE_MAX_SIZE];
} Resignation;

/*
 * A signal handler finds the newer of two copies complete while the other one
 * is being written.
 */
typedef struct ExitResignation
{
	LeaseCell  *lease;
	uint64		term;			/* of the latest heartbeat */
	volatile sig_atomic_t is_sent;
	volatile sig_atomic_t current[RAFT_MAX_NODES];	/* 0, 1, or -1: none */
	Resignation copies[RAFT_MAX_NODES][2];
} ExitResignation;

/* Sends wire_length() bytes; false if that failed.  Async-signal-safe. */
typedef bool (*ExitResignationSend) (void *context, const PeerAddress *address,
									 const uint8_t *datagram);

extern void exit_resignation_begin(ExitResignation *resignation, LeaseCell *lease);

/*
 * Keep the resignation that would follow this heartbeat, which has been sent to
 * that address.  It takes a sequence number of its own, so that it will be new to
 * the peer even then.
 */
extern void exit_resignation_prepare(ExitResignation *resignation, const WireConfig *wire,
									 const RaftMessage *heartbeat, uint64 sequence,
									 const PeerAddress *address);

/* Send the datagrams, once; returns how many have left. */
extern int	exit_resignation_send(ExitResignation *resignation, ExitResignationSend send,
								  void *context);

#endif							/* PG_LEADER_EXIT_RESIGNATION_H */
