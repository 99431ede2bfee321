/*-------------------------------------------------------------------------
 *
 * udp.c
 *		Opens UDP sockets, and asks the kernel about routes and source addresses.
 *
 * The launcher, the receiver and the sender use these functions, which take no locks and keep no state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include "net/udp.h"

/*
 * The size that is requested for the kernel's receive buffer.  With 128 nodes, it holds some seconds of
 * heartbeats while the receiver is not scheduled.  The system may grant less (net.core.rmem_max).
 */
#define RECEIVE_BUFFER_BYTES	(1024 * 1024)

/* linux/in6.h defines this constant, but cannot be included together with netinet/in.h. */
#ifndef IPV6_PREFER_SRC_PUBLIC
#define IPV6_PREFER_SRC_PUBLIC	2
#endif

/* Closes the socket without changing errno. */
static void
close_quietly(int sock)
{
	int			saved_errno = errno;

	close(sock);
	errno = saved_errno;
}

/* Returns a new non-blocking UDP socket of that family, or -1 with errno set. */
static int
open_socket(int family)
{
	int			sock = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	/*
	 * Let IPv6's wildcard address accept IPv4 too, whatever the system's
	 * default is.
	 */
	if (sock >= 0 && family == AF_INET6)
	{
		int			v6_only = 0;

		(void) setsockopt(sock, IPPROTO_IPV6, IPV6_V6ONLY, &v6_only,
						  sizeof(v6_only));
	}
	return sock;
}

/* Returns a UDP socket that is bound to that address and port, or -1 with errno set. */
static int
open_bound(const PeerAddress *address, uint16 port)
{
	PeerAddress local = *address;
	int			sock = open_socket(local.address.ss_family);

	peers_set_port(&local, port);
	if (sock >= 0 &&
		bind(sock, (struct sockaddr *) &local.address, local.length) < 0)
	{
		close_quietly(sock);
		return -1;
	}
	return sock;
}

int
udp_open(const PeerAddress *address, uint16 port)
{
	int			receive_buffer = RECEIVE_BUFFER_BYTES;
	int			sock = open_bound(address, port);

	if (sock < 0)
	{
		PeerAddress local = *address;
		int			saved_errno = errno;
		char		text[NI_MAXHOST];

		peers_set_port(&local, port);
		peers_format_address(&local, text, sizeof(text));
		errno = saved_errno;
		ereport(ERROR,
				(errcode_for_socket_access(),
				 errmsg("could not bind UDP address \"%s\": %m", text)));
	}
	(void) setsockopt(sock, SOL_SOCKET, SO_RCVBUF, &receive_buffer,
					  sizeof(receive_buffer));
	return sock;
}

bool
udp_can_open(const PeerAddress *address, uint16 port)
{
	int			sock = open_bound(address, port);

	if (sock < 0)
		return false;
	close(sock);
	return true;
}

/*
 * Connects a UDP socket, and returns true on success.  That sends nothing, but makes the kernel look up
 * the route.
 */
static bool
connect_socket(int sock, const PeerAddress *to)
{
	return connect(sock, (const struct sockaddr *) &to->address,
				   to->length) == 0;
}

bool
udp_find_source(const PeerAddress *to, PeerAddress *source)
{
	int			sock = open_socket(to->address.ss_family);
	int			preference = IPV6_PREFER_SRC_PUBLIC;
	bool		is_found;

	memset(source, 0, sizeof(*source));
	if (sock < 0)
		return false;

	/*
	 * Avoid IPv6's temporary privacy addresses, which change, so that peers
	 * cannot know them.
	 */
	if (to->address.ss_family == AF_INET6)
		(void) setsockopt(sock, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES,
						  &preference, sizeof(preference));

	source->length = sizeof(source->address);
	is_found = connect_socket(sock, to) &&
		getsockname(sock, (struct sockaddr *) &source->address,
					&source->length) == 0;
	close_quietly(sock);
	if (is_found)
		peers_set_port(source, 0);
	else
		source->length = 0;
	return is_found;
}

bool
udp_has_way(const PeerAddress *from, const PeerAddress *to)
{
	int			sock = open_bound(from, 0);
	bool		is_found;

	if (sock < 0)
		return false;
	is_found = connect_socket(sock, to);
	close_quietly(sock);
	return is_found;
}
