/*-------------------------------------------------------------------------
 *
 * own_address.c
 *		Chooses where the endpoint listens if pg_leader.http_address is a port alone.
 *
 * That is the node's address, unless its name resolves to a loopback address on its own host, or a router translates
 * it.  Then it is the address from which this host reaches another node.  bin/node/listening.c makes the same choice
 * for listen_addresses.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "http/own_address.h"

/*
 * Sets *address to this host's end of a datagram socket that is connected to "other", or else bound to it.  Returns
 * false if that cannot be done.  Nothing is sent.
 */
static bool
find_own_end(const PeerAddress *other, bool connects, PeerAddress *address)
{
	const struct sockaddr *target = (const struct sockaddr *) &address->address;
	int			fd = other->length != 0 ? socket(other->address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
	bool		is_found;

	if (fd < 0)
		return false;
	*address = *other;
	if (!connects)
		peers_set_port(address, 0);
	is_found = (connects ? connect(fd, target, address->length) : bind(fd, target, address->length)) == 0 &&
		getsockname(fd, (struct sockaddr *) &address->address, &address->length) == 0;
	close(fd);
	return is_found;
}

bool
own_address_choose(const PeerName *name, const PeerAddress nodes[RAFT_MAX_NODES], int own_id, uint16 port,
				   PeerAddress *address)
{
	bool		is_found;

	if (nodes[own_id].length == 0)
		return false;
	is_found = (peers_is_loopback(name) || !peers_on_loopback(&nodes[own_id])) &&
		find_own_end(&nodes[own_id], false, address);
	for (int id = 0; id < RAFT_MAX_NODES && !is_found; id++)
		is_found = id != own_id && find_own_end(&nodes[id], true, address) && !peers_on_loopback(address);
	if (is_found)
		peers_set_port(address, port);
	return is_found;
}
