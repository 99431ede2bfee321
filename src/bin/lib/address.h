/*-------------------------------------------------------------------------
 *
 * address.h
 *		The addresses and ports of this host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ADDRESS_H
#define CTL_ADDRESS_H

/* HOST:PORT, with brackets around an IPv6 address. */
extern char *ctl_address_join(const char *host, int port);

/* Returns the host.  *port is 0 if there is none, or it is invalid. */
extern char *ctl_address_split(const char *address, int *port);

/* Can it stand for the address in a line of pg_hba.conf? */
extern bool ctl_address_is_network(const char *text);

/* False if such an address certainly does not match that host. */
extern bool ctl_address_may_be_in(const char *network, const char *host);

/* The address at which other hosts most likely reach this one. */
extern char *ctl_address_of_host(void);

/* The local address of a connection. */
extern char *ctl_address_of_socket(int fd);

extern bool ctl_address_is_local(const char *host);

/* Do the two resolve to a common address, or are they one name? */
extern bool ctl_address_is_same(const char *one, const char *other);

/* Does it resolve to the address of one of this host's interfaces, other than loopback? */
extern bool ctl_address_is_of_interface(const char *host);

/* A host's own name does not count, although it often resolves to loopback there. */
extern bool ctl_address_is_loopback(const char *host);

/* Would other hosts reach a socket that is bound to it?  A host's own name may be loopback here. */
extern bool ctl_address_is_reached(const char *host);

/* Could a server listen at that TCP port?  The host may be "*".  If not, errno says why. */
extern bool ctl_address_can_listen(const char *host, int port);

/* Does a server with these listen_addresses accept connections at that host? */
extern bool ctl_address_is_covered(const char *listen_addresses, const char *host);

/* A socket that is bound as the server's will be.  Fails if the port is in use. */
extern int	ctl_address_bind(const char *host, int port, bool is_udp);

/* Sends a datagram to each address of HOST:PORT. */
extern void ctl_address_send(int fd, const char *address, const char *text);

#endif							/* CTL_ADDRESS_H */
