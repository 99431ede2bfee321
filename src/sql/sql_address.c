/*-------------------------------------------------------------------------
 *
 * sql_address.c
 *		Parses and checks the node addresses that users pass to the membership functions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/auth.h"
#include "guc_values.h"
#include "sql/sql_address.h"

#define FORM_HINT	"Write the address as 'host:port', with the node's UDP port, and an IPv6 address in brackets."

/*
 * Converts a numeric IP address to binary form.  Returns false for a host name, because looking it
 * up could block.
 */
static bool
resolve_literal(const PeerName *name, PeerAddress *address)
{
	const char *problem;

	address->length = 0;
	return peers_literal_family(name) != AF_UNSPEC && peers_resolve(name, AF_UNSPEC, address, &problem);
}

/*
 * Returns whether two addresses have the same host.  Numeric addresses are also compared in binary
 * form, because one can be written in several ways.
 */
static bool
is_same_host(const PeerName *one, const PeerName *other)
{
	PeerAddress left;
	PeerAddress right;

	return pg_strcasecmp(one->host, other->host) == 0 ||
		(strchr(one->host, '%') == NULL && strchr(other->host, '%') == NULL &&
		 resolve_literal(one, &left) && resolve_literal(other, &right) && peers_same_host(&left, &right));
}

static bool
is_wildcard(const PeerName *address)
{
	static const PeerName ipv4 = {"0.0.0.0", 1};
	static const PeerName ipv6 = {"::", 1};

	return is_same_host(address, &ipv4) || is_same_host(address, &ipv6);
}

void
sql_address_parse(const char *text, PeerName *address)
{
	char	   *detail;

	if (!peers_parse_one(text, address, &detail))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("invalid node address \"%s\"", text),
				 errdetail_internal("%s", detail),
				 errhint(FORM_HINT)));
	if (is_wildcard(address))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("invalid node address \"%s\"", text),
				 errdetail("Other nodes cannot send to a wildcard address.")));
}

static void
refuse(const PeerName *address, const char *detail, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("cannot use node address \"%s\"", peers_format_name(address)),
			 errdetail_internal("%s", detail),
			 errhint("%s", hint)));
}

/*
 * Returns whether the address is certainly not a loopback address.  For a host name, that is not
 * known.
 */
static bool
is_outside(const PeerName *address)
{
	return peers_literal_family(address) != AF_UNSPEC && !peers_is_loopback(address);
}

/* Returns whether one address is a numeric IPv4 address, and the other a numeric IPv6 address. */
static bool
families_differ(const PeerName *one, const PeerName *other)
{
	return peers_literal_family(one) != AF_UNSPEC && peers_literal_family(other) != AF_UNSPEC &&
		peers_literal_family(one) != peers_literal_family(other);
}

/* Raises an error if this node, given its settings, would not receive datagrams at the address. */
static void
check_own(const PeerName *address)
{
	PeerName	listen = {0};
	char	   *detail;

	if (guc_port != 0 && address->port != guc_port)
		refuse(address, psprintf("This node listens on port %d, as set by pg_leader.port.", guc_port),
			   "Use that port, or change the setting and restart the server.");
	if (guc_listen_addresses[0] == '\0' || !peers_parse_host(guc_listen_addresses, listen.host, &detail))
		return;

	/* The wildcard address of IPv6 also receives IPv4 datagrams. */
	if ((families_differ(address, &listen) && strcmp(listen.host, "::") != 0) ||
		(peers_is_loopback(&listen) && is_outside(address)))
		refuse(address, psprintf("This node listens on \"%s\", as set by pg_leader.listen_addresses.", listen.host),
			   "Use that address, or change the setting and restart the server.");
}

/* Raises an error if a node at "address" could not communicate with the member at "other". */
static void
check_beside(const PeerName *address, int32 other_id, const PeerName *other)
{
	const char *is_at = psprintf("Node %d is at \"%s\"", other_id, peers_format_name(other));

	if (address->port == other->port && is_same_host(address, other))
		refuse(address, psprintf("Node %d has that address.", other_id),
			   "Each node needs its own address.  A server that replaces a node takes over its node ID, "
			   "and need not be added.");
	if (families_differ(address, other))
		refuse(address, psprintf("%s; a node with an IPv4 address and one with an IPv6 address cannot "
								 "reach each other.", is_at),
			   "Use addresses of one kind, or host names.");
	if ((peers_is_loopback(address) && is_outside(other)) || (peers_is_loopback(other) && is_outside(address)))
		refuse(address, psprintf("%s, and other hosts cannot reach a loopback address.", is_at),
			   "Use the addresses by which the hosts reach each other.  "
			   "pg_leader_alter_node() changes a node's address.");
	if (!auth_enabled() && !guc_allow_unauthenticated && !(peers_is_loopback(address) && peers_is_loopback(other)))
		refuse(address,
			   "pg_leader needs a secret to communicate with other hosts, and pg_leader.secret_file is not set.",
			   "Set pg_leader.secret_file on all nodes, and restart them.");
}

void
sql_address_check(const PeerName *address, int32 node_id, const MemberList *list)
{
	if (node_id == guc_node_id)
		check_own(address);
	for (int id = 0; list != NULL && id < list->membership.count; id++)
	{
		if (id != node_id && membership_role(&list->membership, id) != RAFT_NODE_NONE)
			check_beside(address, id, &list->addresses[id]);
	}
}
