/*-------------------------------------------------------------------------
 *
 * guc_rules.c
 *		Checks the rules between several settings at the server's start.
 *
 * Runs in the postmaster, and takes no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/auth.h"
#include "common/server_files.h"
#include "common/shared_config.h"
#include "guc_rules.h"
#include "guc_values.h"
#include "internals/shmem_hook.h"
#include "shared/members.h"
#include "state/state_preload.h"
#include "utils/guc.h"
#include "wire/wire.h"

#define CLUSTER_EXAMPLE		"'192.0.2.1:5433, 192.0.2.2:5433, 192.0.2.3:5433'"

/* The number of nodes in pg_leader.cluster, even if this node is not among them. */
static int	listed_count;

/*
 * Parses pg_leader.cluster into guc_peers, and sets guc_fingerprint.  A list that does not include
 * this node is ignored, because a node that joins has a copy of its primary's configuration.
 */
static void
read_cluster(void)
{
	char	   *detail;

	if (!peers_parse(guc_cluster, &guc_peers, &detail))
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("invalid value for parameter \"%s\": \"%s\"",
						"pg_leader.cluster", guc_cluster),
				 errdetail_internal("%s", detail)));
	listed_count = guc_peers.count;
	if (guc_node_id >= guc_peers.count)
		memset(&guc_peers, 0, sizeof(guc_peers));
	guc_fingerprint = wire_fingerprint(guc_peers.count,
									   guc_cluster_name);
}

/* Raises FATAL if pg_leader.witness is on, and another setting does not suit a witness. */
static void
check_witness(void)
{
	if (!guc_witness)
		return;
	if (guc_failover)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("pg_leader.witness and pg_leader.failover cannot both be on"),
				 errdetail("A witness holds none of the cluster's data, so it is never a primary or a standby."),
				 errhint("Set pg_leader.failover to off on a witness.")));
	if (guc_initial_state_new)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("pg_leader.initial_state cannot be \"new\" on a witness"),
				 errdetail("A witness can only join a cluster that exists."),
				 errhint("Remove pg_leader.initial_state from the configuration.")));
	if (guc_port == 0)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("pg_leader.witness is on, but pg_leader.port is not set"),
				 errhint("Set pg_leader.port to the UDP port of this node's address in the cluster.")));
}

/*
 * Raises FATAL unless pg_leader.cluster or pg_leader.port says where this node listens, and they
 * agree.  The caller skips this check if the node has a stored membership, that is, a list of the
 * nodes in its state file.
 */
static void
check_own_entry(void)
{
	if (guc_peers.count > 0 && guc_port != 0 &&
		guc_port != guc_peers.peers[guc_node_id].port)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("pg_leader.port is %d, but node %d has port %d in pg_leader.cluster",
						guc_port, guc_node_id, guc_peers.peers[guc_node_id].port),
				 errhint("Use the same port in both settings, or remove one of them.")));
	if (guc_peers.count > 0 || guc_port != 0)
		return;
	if (listed_count == 0)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("pg_leader.node_id is %d, but pg_leader.cluster is empty",
						guc_node_id),
				 errdetail("The node knows neither its own address nor its peers."),
				 errhint("Set pg_leader.port to create or join a cluster, pg_leader.cluster to the addresses of "
						 "all nodes, such as " CLUSTER_EXAMPLE ", or pg_leader.node_id to -1 to disable pg_leader.")));
	ereport(FATAL,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("pg_leader.node_id is %d, but there is no such node in pg_leader.cluster",
					guc_node_id),
			 errdetail("The highest ID in the list is %d.", listed_count - 1),
			 errhint("Set pg_leader.node_id to this node's position in the list, starting at 0.")));
}

/*
 * Raises FATAL if pg_leader.cluster and pg_leader.listen_addresses mix IPv4 and IPv6 addresses.  A
 * node sends to all its peers from one socket, and they know it by that socket's address, so all
 * addresses must be of one family.  Host names are not checked, because they can resolve to either.
 */
static void
check_address_families(void)
{
	PeerName	listen;
	char	   *detail;
	int			first = -1;
	int			own_family;
	int			listen_family;

	for (int i = 0; i < guc_peers.count; i++)
	{
		int			family = peers_literal_family(&guc_peers.peers[i]);

		if (family == AF_UNSPEC)
			continue;
		if (first < 0)
			first = i;
		if (family != peers_literal_family(&guc_peers.peers[first]))
			ereport(FATAL,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("pg_leader.cluster mixes IPv4 and IPv6 addresses"),
					 errdetail("Node %d is \"%s\", node %d is \"%s\"; a node with an IPv4 address and one with an "
							   "IPv6 address cannot reach each other.",
							   first, guc_peers.peers[first].host,
							   i, guc_peers.peers[i].host),
					 errhint("Use addresses of one kind, or host names.")));
	}

	/* The wildcard address of IPv6 also receives IPv4 datagrams. */
	if (guc_peers.count == 0 || guc_listen_addresses[0] == '\0' ||
		strcmp(guc_listen_addresses, "::") == 0 ||
		strcmp(guc_listen_addresses, "[::]") == 0 ||
		!peers_parse_host(guc_listen_addresses, listen.host, &detail))
		return;
	own_family = peers_literal_family(&guc_peers.peers[guc_node_id]);
	listen_family = peers_literal_family(&listen);
	if (own_family != AF_UNSPEC && listen_family != AF_UNSPEC &&
		own_family != listen_family)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("pg_leader.listen_addresses does not match this node's address in pg_leader.cluster"),
				 errdetail("One of \"%s\" and \"%s\" is an IPv4 address, and the other is an IPv6 address.",
						   guc_listen_addresses,
						   guc_peers.peers[guc_node_id].host),
				 errhint("Set pg_leader.listen_addresses to an address of the same kind, or to \"*\".")));
}

/* Raises FATAL because pg_leader.secret_file is needed, for the given reason, but is not set. */
static void
demand_secret(const char *reason)
{
	ereport(FATAL,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("pg_leader needs a secret to communicate with other hosts"),
			 errdetail("%s, and pg_leader.secret_file is not set.  "
					   "Without a secret, anybody who can send datagrams to this node can forge votes.",
					   reason),
			 errhint("Set pg_leader.secret_file to a file with at least %d bytes, the same on all nodes.  "
					 "If nobody else can reach the network, you can set pg_leader.allow_unauthenticated to on instead.",
					 AUTH_SECRET_MIN_BYTES)));
}

/*
 * Raises FATAL if there is no secret to sign datagrams with, although one of "peers" is not on the
 * loopback interface, unless pg_leader.allow_unauthenticated is on.  "origin" names the list in the
 * message.  This node's own entry counts too, so that a list gets the same verdict on every node.
 * A single node needs no secret, because it sends no datagrams.
 */
static void
check_unsigned_peers(const PeerName *peers, const char *origin)
{
	int			count = 0;

	for (int i = 0; i < RAFT_MAX_NODES; i++)
		count += peers[i].port != 0;
	if (auth_enabled() || guc_allow_unauthenticated || count < 2)
		return;
	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (peers[i].port != 0 && !peers_is_loopback(&peers[i]))
			demand_secret(psprintf("Node %d of %s, \"%s\", is not on the loopback interface",
								   i, origin, peers[i].host));
	}
}

/*
 * Loads the secret that signs datagrams, if pg_leader.secret_file is set.  Otherwise raises FATAL
 * unless all traffic stays on this host, or pg_leader.allow_unauthenticated is on.
 */
static void
check_authentication(void)
{
	PeerName	listen;
	char	   *detail;

	if (guc_secret_file[0] != '\0')
	{
		auth_load(guc_secret_file);
		return;
	}
	check_unsigned_peers(guc_peers.peers, "pg_leader.cluster");
	if (guc_port != 0 && !guc_allow_unauthenticated &&
		!(peers_parse_host(guc_listen_addresses, listen.host, &detail) &&
		  peers_is_loopback(&listen)))
		demand_secret("With pg_leader.port, this node receives datagrams from other hosts unless "
					  "pg_leader.listen_addresses is a loopback address");
}

/*
 * Checks the settings against the list of nodes that is stored in the state file.  Without such a
 * list, checks that the settings give this node's own address.  This runs when shared memory has
 * been created, because the membership is not known earlier.
 */
static void
check_membership(void)
{
	static bool is_checked = false;
	const MemberList *list;
	PeerList   *members;

	/*
	 * Check only when the postmaster first creates shared memory, so that its
	 * restart after a crash cannot fail here.
	 */
	if (is_checked)
		return;
	is_checked = true;

	list = members_current();
	if (!membership_is_stored(&list->membership))
	{
		check_own_entry();
		return;
	}
	members = palloc0(sizeof(*members));
	for (int i = 0; i < list->membership.count; i++)
	{
		if (membership_role(&list->membership, i) != RAFT_NODE_NONE)
			members->peers[i] = list->addresses[i];
	}
	check_unsigned_peers(members->peers, "the stored membership");
	pfree(members);
}

/*
 * Sets guc_start_timings.  If the timings conflict, a member takes the nearest ones that do not, and keeps the
 * election timeout if it can.  The ticker then reports the conflict, as after a reload.  Otherwise this raises FATAL.
 */
static void
choose_start_timings(void)
{
	RaftTimings *timings = &guc_start_timings;
	char	   *detail;
	char	   *hint;
	bool		may_correct;

	if (guc_read_timings(timings, &detail, &hint))
		return;
	may_correct = getenv(TRIAL_VARIABLE) != NULL ? getenv(RESTART_TRIAL_VARIABLE) != NULL : state_preload_is_member();
	timings->election_timeout_min_ns = Min(timings->election_timeout_min_ns, RAFT_MAX_PROMISE_NS);
	timings->heartbeat_interval_ns = Min(timings->heartbeat_interval_ns,
										 timings->election_timeout_min_ns / RAFT_MIN_HEARTBEATS_PER_TIMEOUT);
	if (timings->election_timeout_max_ns <= timings->election_timeout_min_ns)
		timings->election_timeout_max_ns = 2 * timings->election_timeout_min_ns;
	if (!may_correct || raft_check_timings(timings) != NULL)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("conflicting pg_leader settings"),
				 errdetail_internal("%s", detail),
				 errhint("%s", hint)));
}

void
guc_rules_check_later(void)
{
	shmem_hook_on_startup(check_membership);
}

void
guc_rules_check_at_start(void)
{
	char	   *detail;

	if (!guc_enabled())
		return;
	read_cluster();
	if (guc_http_address[0] != '\0')
		(void) peers_parse_listener(guc_http_address, &guc_http_name, &detail);
	check_witness();
	check_address_families();
	choose_start_timings();
	check_authentication();
}
