/*-------------------------------------------------------------------------
 *
 * own_address.h
 *		Chooses where the endpoint listens if pg_leader.http_address is a port alone.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OWN_ADDRESS_H
#define PG_LEADER_OWN_ADDRESS_H

#include "members/peers.h"

#define OWN_ADDRESS_UNKNOWN		"it cannot tell at which address the other nodes reach this host"

/*
 * Sets *address to the given port of the address at which the other nodes reach this one, and returns whether there is
 * one.  "name" is the node's address as the cluster knows it.  "nodes" has the resolved addresses by node ID.
 */
extern bool own_address_choose(const PeerName *name, const PeerAddress nodes[RAFT_MAX_NODES], int own_id, uint16 port,
							   PeerAddress *address);

#endif							/* PG_LEADER_OWN_ADDRESS_H */
