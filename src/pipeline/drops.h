/*-------------------------------------------------------------------------
 *
 * drops.h
 *		Counts the datagrams that the receiver drops, and explains them in the server log.
 *
 * For receiver.c, which decides what is dropped.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DROPS_H
#define PG_LEADER_DROPS_H

#include "shared/published_state.h"
#include "wire/pieces.h"
#include "wire/wire.h"

/* A received datagram.  The buffer has one extra byte, to detect datagrams that are too long. */
typedef struct Datagram
{
	PeerAddress source;
	size_t		length;
	uint8_t		bytes[PIECE_MAX_SIZE + 1];
} Datagram;

/*
 * Takes the variables against which the receiver checks each datagram.  The pointers are kept, so that a drop
 * is explained by their current values.  To be called before the other functions.
 */
extern void drops_begin(const RaftMembership *own_membership, const KnownAddresses *own_addresses,
						const WireConfig *own_config);

/*
 * Notes that a new member list is about to be put in force.  For a moment, the drops that come from the lack of
 * that list are logged at DEBUG1 only.
 */
extern void drops_expect_some(void);

/*
 * Counts and logs a dropped datagram, and records the reason for the peer to
 * which it is attributed.
 */
extern void drops_count(WireDrop drop, const Datagram *datagram, const WireHeader *header);

/* Logs that only one server uses this node ID again, so that its messages are no longer dropped. */
extern void drops_log_end_of_contest(int32 node_id);

#endif							/* PG_LEADER_DROPS_H */
