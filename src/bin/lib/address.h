/*-------------------------------------------------------------------------
 *
 * address.h
 *		Parses, compares and tests the network addresses and ports of this host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ADDRESS_H
#define CTL_ADDRESS_H

#include "fe_utils/simple_list.h"

/* Returns HOST:PORT, with brackets around an IPv6 address. */
extern char *ctl_address_join(const char *host, int port);

/* Splits HOST:PORT, and returns the host.  *port is set to 0 if the port is missing or invalid. */
extern char *ctl_address_split(const char *address, int *port);

/* Returns whether the text is valid as the address column of a line in pg_hba.conf. */
extern bool ctl_address_is_network(const char *text);

/* Returns false if "network", an address as in pg_hba.conf, certainly does not match the host. */
extern bool ctl_address_may_be_in(const char *network, const char *host);

/* Returns the IP address at which other hosts most likely reach this one. */
extern char *ctl_address_of_host(void);

/* Returns the IP address of this host's end of a connection. */
extern char *ctl_address_of_socket(int fd);

/* Returns the IP address from which this host would send to "host", or NULL if it has no route.  Sends nothing. */
extern char *ctl_address_toward(const char *host);

/*
 * Returns the addresses of the interfaces that are up, in CIDR notation, with those of IPv4 first.  Loopback and
 * link-local ones are left out.
 */
extern SimpleStringList ctl_address_list_own(void);

/* Returns whether "host" resolves to more than one address. */
extern bool ctl_address_is_ambiguous(const char *host);

/* Returns whether "host" resolves to any address. */
extern bool ctl_address_is_known(const char *host);

/* Returns whether a socket can be bound to any of the addresses that "host" resolves to. */
extern bool ctl_address_is_local(const char *host);

/* Returns whether two hosts have the same name, or resolve to a common address. */
extern bool ctl_address_is_same(const char *one, const char *other);

/* Returns whether "host" resolves to the address of one of this host's interfaces, other than loopback. */
extern bool ctl_address_is_of_interface(const char *host);

/*
 * Returns whether "host" is "localhost" or a numeric loopback address.  This host's own name does not count,
 * although it often resolves to a loopback address here.
 */
extern bool ctl_address_is_loopback(const char *host);

/*
 * Returns whether a socket that is bound to "host" would get what other nodes send to that host.  It would not
 * if the address is not local, or if it is this host's own name and resolves to loopback only here.
 */
extern bool ctl_address_is_reached(const char *host);

/* Returns whether a server could listen at that host and TCP port; if not, sets errno.  The host may be "*". */
extern bool ctl_address_can_listen(const char *host, int port);

/* Returns whether a server with the given listen_addresses accepts connections that are made to "host". */
extern bool ctl_address_is_covered(const char *listen_addresses, const char *host);

/* Returns a socket that is bound in the way that the server will bind its own.  Fails if the port is in use. */
extern int	ctl_address_bind(const char *host, int port, bool is_udp);

/* Sends "text" as a datagram to each IP address that "address", given as HOST:PORT, resolves to. */
extern void ctl_address_send(int fd, const char *address, const char *text);

#endif							/* CTL_ADDRESS_H */
