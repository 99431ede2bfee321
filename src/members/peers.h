/*-------------------------------------------------------------------------
 *
 * peers.h
 *		Parses lists of peers ("host:port, host:port, ..."), and resolves and compares their addresses.
 *
 * These functions keep no state.  Resolving a name may block for as long as the system's resolver
 * takes, so the workers leave that to a child process (net/resolver.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PEERS_H
#define PG_LEADER_PEERS_H

#include <sys/socket.h>

#include "raft/raft.h"

/* The length of the longest host name or address literal, without the terminating null. */
#define PEER_HOST_MAX	253

/* The value of PeerName.host that means to listen on every address of this host. */
#define PEER_HOST_ANY	"*"

typedef struct PeerName
{
	char		host[PEER_HOST_MAX + 1];	/* as written, without brackets */
	uint16		port;			/* 1 ... 65535 */
} PeerName;

typedef struct PeerList
{
	int			count;			/* 0 ... RAFT_MAX_NODES; index is node id */
	PeerName	peers[RAFT_MAX_NODES];
} PeerList;

/* An IPv4 or IPv6 address with port. */
typedef struct PeerAddress
{
	struct sockaddr_storage address;
	socklen_t	length;			/* 0: not resolved */
} PeerAddress;

/*
 * Parses "host:port, [v6]:port, ...".  On failure, returns false and stores in *detail a palloc'd
 * sentence that names the item and the rule that it breaks.
 */
extern bool peers_parse(const char *value, PeerList *list, char **detail);

/* Parses a single "host:port".  On failure, returns false and stores a palloc'd sentence in *detail. */
extern bool peers_parse_one(const char *value, PeerName *name, char **detail);

/*
 * Parses an address to listen on, as peers_parse_one() does.  The host may also be PEER_HOST_ANY, or
 * empty for the same.  A port alone stands for the node's own address, and leaves name->host empty.
 */
extern bool peers_parse_listener(const char *value, PeerName *name, char **detail);

/*
 * Parses a host without a port: a name, an address literal (IPv6 with or without brackets), or
 * PEER_HOST_ANY.  "host" must have room for PEER_HOST_MAX + 1 bytes.  On failure, returns false and
 * stores in *detail a palloc'd sentence that names the rule.
 */
extern bool peers_parse_host(const char *value, char *host, char **detail);

/*
 * Resolves one peer's name into *address.  If the name has several addresses, chooses the one that
 * *address holds before the call (length 0 for none), or else the first that is not on loopback, or
 * else the first.
 *
 * With AF_UNSPEC, either family is accepted, and PEER_HOST_ANY becomes IPv6's wildcard if the system
 * has IPv6, since that accepts IPv4 as well.  Unless the family is AF_INET6, a v4-mapped address is
 * converted to IPv4.
 *
 * On failure, returns false and stores the resolver's error in *problem, which is valid until the next
 * call of strerror().  May block, unless the host is an address literal.
 */
extern bool peers_resolve(const PeerName *name, int family,
						  PeerAddress *address, const char **problem);

/*
 * Returns true if both have the same IP address.  Ports are ignored, and a v4-mapped IPv6 address
 * equals its IPv4 form.
 */
extern bool peers_same_host(const PeerAddress *left, const PeerAddress *right);

/* Returns true if the address is a loopback address, by which a host reaches only itself. */
extern bool peers_on_loopback(const PeerAddress *address);

/* Returns true if the host is "localhost" or a literal loopback address.  The name is not resolved. */
extern bool peers_is_loopback(const PeerName *name);

/*
 * Returns AF_INET or AF_INET6 if the host is an address literal, and AF_UNSPEC if it is a name.  A
 * v4-mapped IPv6 literal counts as AF_INET.
 */
extern int	peers_literal_family(const PeerName *name);

extern uint16 peers_port(const PeerAddress *address);
extern void peers_set_port(PeerAddress *address, uint16 port);

/*
 * Writes the address into the buffer, as "192.0.2.1:5433" or "[2001:db8::1]:5433", and returns the
 * buffer.
 */
extern const char *peers_format_address(const PeerAddress *address,
										char *buffer, size_t size);

/* Returns the name as a palloc'd "host:port", in the form that peers_parse_one() reads. */
extern char *peers_format_name(const PeerName *name);

#endif							/* PG_LEADER_PEERS_H */
