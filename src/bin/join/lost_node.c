/*-------------------------------------------------------------------------
 *
 * lost_node.c
 *		Recognizes the member that a joining host used to be, before the host was rebuilt.
 *
 * A member at this host's address and UDP port can be no other server.  A member that only has this
 * host's name, or has another port, may be a second server of this host, or be in another domain.
 * Such a member keeps a new node from joining only if nothing suggests that they are different:
 * neither --name, nor a running member which shows that several nodes share this host or its name.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>
#include <unistd.h>

#include "bin/cluster/members.h"
#include "bin/join/lost_node.h"
#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"

static char *
own_host_name(void)
{
	char		host[HOST_NAME_MAX + 1] = "";

	(void) gethostname(host, HOST_NAME_MAX);
	return ctl_members_name_of_host(host);
}

static bool
is_same_name(const char *one, const char *other)
{
	return one && other && pg_strcasecmp(one, other) == 0;
}

/*
 * Returns whether "name" is the node name that follows from this host's name, or from the joining node's
 * address.
 */
static bool
is_own_name(const CtlSetup *setup, const char *name)
{
	return is_same_name(name, own_host_name()) || is_same_name(name, ctl_members_name_of_host(setup->host));
}

/*
 * Returns whether "host" is this host's own name, and resolves to a loopback address here, as it often does.  It
 * is then not known which of this host's addresses the others mean by it.
 */
static bool
is_own_loopback_name(const char *host)
{
	return is_same_name(ctl_members_name_of_host(host), own_host_name()) &&
		ctl_address_is_local(host) && !ctl_address_is_reached(host);
}

bool
ctl_lost_node_has_address(const CtlSetup *setup, const char *host)
{
	return ctl_address_is_same(host, setup->host) || is_own_loopback_name(host) ||
		(is_own_loopback_name(setup->host) && ctl_address_is_of_interface(host));
}

/* Returns whether a member's address is one of this host's. */
static bool
has_own_address(const CtlSetup *setup, const CtlMember *member)
{
	return ctl_lost_node_has_address(setup, member->host) || ctl_address_is_of_interface(member->host);
}

/* Returns whether a member has this host's name or address. */
static bool
resembles(const CtlSetup *setup, const CtlMember *member)
{
	return is_own_name(setup, member->name) || is_own_name(setup, ctl_members_name_of_host(member->host)) ||
		has_own_address(setup, member);
}

/*
 * Returns whether a member's name is this host's with the member's ID appended, such as "db-1" on host "db".
 * That is the default name of a second node on one host.
 */
static bool
has_numbered_name(const CtlSetup *setup, const CtlMember *member)
{
	const char *number = psprintf("-%d", member->node_id);
	int			length = (int) strlen(member->name) - (int) strlen(number);

	return length > 0 && strcmp(member->name + length, number) == 0 &&
		is_own_name(setup, pnstrdup(member->name, length));
}

/* Returns whether a running member has this host's name or address, which shows that several nodes share them. */
static bool
is_host_shared(const CtlSetup *setup, const Ctl *cluster, CtlNodeRuns runs, const void *about)
{
	for (const CtlMember *member = cluster->members; member < cluster->members + cluster->member_count; member++)
	{
		if ((resembles(setup, member) || has_numbered_name(setup, member)) && runs(member->node_id, about))
			return true;
	}
	return false;
}

static int
udp_port_of(PGconn *primary, const CtlMember *member)
{
	int			port;

	(void) ctl_address_split(ctl_sql_text(ctl_sql(primary, CTL_SQL(member_address), psprintf("%d", member->node_id),
												  NULL), "address"), &port);
	return port;
}

int
ctl_lost_node_find(const CtlSetup *setup, PGconn *primary, CtlNodeRuns runs, const void *about)
{
	Ctl			cluster = {0};

	ctl_members_take(&cluster, ctl_sql(primary, CTL_SQL(members), NULL));
	for (const CtlMember *member = cluster.members; member < cluster.members + cluster.member_count; member++)
	{
		if (udp_port_of(primary, member) == setup->udp_port && ctl_lost_node_has_address(setup, member->host) &&
			!runs(member->node_id, about))
			return member->node_id;
	}
	return -1;
}

void
ctl_lost_node_check(const CtlSetup *setup, PGconn *primary, CtlNodeRuns runs, const void *about)
{
	Ctl			cluster = {0};
	const char *given_name = setup->options->name;

	ctl_members_take(&cluster, ctl_sql(primary, CTL_SQL(members), NULL));
	for (const CtlMember *member = cluster.members; member < cluster.members + cluster.member_count; member++)
	{
		int			port = udp_port_of(primary, member);

		if (member->node_id != setup->node_id && port == setup->udp_port && has_own_address(setup, member) &&
			!runs(member->node_id, about))
			ctl_fail(psprintf("node %d is down, and has the address of this host", member->node_id),
					 psprintf("Its address is %s.", ctl_address_join(member->host, port)),
					 ctl_hint_with(HINT_REPLACE_OR_REMOVE, member->name));
	}
	if (setup->node_id >= 0)
		return;
	for (const CtlMember *member = cluster.members; member < cluster.members + cluster.member_count; member++)
	{
		if (given_name ? is_same_name(given_name, member->name) && !runs(member->node_id, about) :
			resembles(setup, member) && !is_host_shared(setup, &cluster, runs, about))
			ctl_fail(psprintf("node %d is down, and has the %s of this host", member->node_id,
							  !given_name && has_own_address(setup, member) ? "address" : "name"),
					 psprintf("Its address is %s.", ctl_address_join(member->host, udp_port_of(primary, member))),
					 ctl_hint_with(HINT_REPLACE_REMOVE_OR_RENAME, member->name));
	}
}
