/*-------------------------------------------------------------------------
 *
 * link_probe.c
 *		Measures the network between this node and the other voters, without waiting for it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <ifaddrs.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include "failover/health/link_probe.h"
#include "failover/health/load.h"
#include "failover/health/probe_times.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/job.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"

/*
 * A connection attempt without an answer is abandoned after this time, and counts as a round trip of
 * this length.
 */
#define LOST_MS				500

/*
 * The pause between rounds of attempts is FIRST_PAUSE_MS for the first FIRST_ROUNDS, and then
 * LATER_PAUSE_MS.  Each attempt makes the other server fork a process, so a lasting trouble is
 * measured less often.
 */
#define FIRST_PAUSE_MS		150
#define FIRST_ROUNDS		100
#define LATER_PAUSE_MS		1000

/*
 * A node's round-trip time counts as unknown until there are this many attempts, since a mean of fewer
 * would mostly show chance.
 */
#define LEAST_ATTEMPTS		6

/* The traffic of the network interface is averaged over about this long. */
#define TRAFFIC_MEMORY_NS	(3 * CLOCK_NS_PER_S)

/*
 * The child's own address, and the addresses to which it connects, by node ID.  The length is 0 for a
 * node that is not probed.  Whenever any of this changes, a new child begins to measure afresh.
 */
typedef struct LinkTargets
{
	PeerAddress own;
	PeerAddress nodes[RAFT_MAX_NODES];
	uint64		sessions[RAFT_MAX_NODES];	/* a restart changes these */
} LinkTargets;

/* The report that the child sends to the ticker after each round of attempts. */
typedef struct LinkReport
{
	uint32		mean_ms[RAFT_MAX_NODES];	/* round-trip time by node ID; 0:
											 * not known */
	uint64		traffic;		/* bytes per second on the network interface */
} LinkReport;

/* ----------
 * The child
 * ----------
 */

/*
 * Begins a nonblocking connection to "target", and returns its socket, or -1.  The socket is bound to
 * this node's own address, so that the packets take the same path as the replication stream.
 */
static int
begin_attempt(const PeerAddress *own, const PeerAddress *target)
{
	int			fd = target->length == 0 ? -1 : socket(target->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	(void) bind(fd, (const struct sockaddr *) &own->address, own->length);
	if (connect(fd, (const struct sockaddr *) &target->address, target->length) == 0 || errno == EINPROGRESS)
		return fd;
	(void) close(fd);
	return -1;
}

/*
 * Waits until the connection attempt succeeds or the deadline passes, and closes the socket.  Returns
 * the round-trip time in nanoseconds, or LOST_MS in nanoseconds for a failure.  The time is taken from
 * the kernel's TCP_INFO, which a busy processor does not distort.
 */
static uint64
end_attempt(int fd, uint64 deadline_ns)
{
	struct pollfd attempt = {.fd = fd,.events = POLLOUT};
	int			left_ms = (int) (clock_elapsed_ns(clock_now_ns(), deadline_ns) / CLOCK_NS_PER_MS);
	uint64		time_ns = LOST_MS * CLOCK_NS_PER_MS;
	struct tcp_info state;
	socklen_t	length = sizeof(state);

	if (fd < 0)
		return time_ns;
	if (poll(&attempt, 1, left_ms) == 1 && (attempt.revents & (POLLERR | POLLHUP)) == 0 &&
		getsockopt(fd, IPPROTO_TCP, TCP_INFO, &state, &length) == 0)
		time_ns = Min(time_ns, state.tcpi_rtt * CLOCK_NS_PER_US);
	(void) close(fd);
	return time_ns;
}

static bool
has_address(const struct ifaddrs *interface, const PeerAddress *own)
{
	PeerAddress address = {.length = own->length};

	if (interface->ifa_addr == NULL || interface->ifa_addr->sa_family != own->address.ss_family)
		return false;
	memcpy(&address.address, interface->ifa_addr, own->length);
	return peers_same_host(&address, own);
}

/*
 * Returns the bytes that the interface with this node's address has sent and received, modulo 2^32.
 * If that interface is a loopback or another virtual device, the packets may pass through a different
 * one, so all interfaces are summed.
 */
static uint32
count_traffic(const PeerAddress *own)
{
	struct ifaddrs *interfaces;
	char		name[IF_NAMESIZE] = "";
	uint32		bytes = 0;

	if (getifaddrs(&interfaces) != 0)
		return 0;
	for (const struct ifaddrs *interface = interfaces; interface != NULL; interface = interface->ifa_next)
	{
		if (has_address(interface, own) && (interface->ifa_flags & (IFF_LOOPBACK | IFF_NOARP)) == 0)
			strlcpy(name, interface->ifa_name, sizeof(name));
	}

	/*
	 * Strip the label from a name such as "eth0:1"; the counters belong to
	 * "eth0".
	 */
	name[strcspn(name, ":")] = '\0';
	for (const struct ifaddrs *interface = interfaces; interface != NULL; interface = interface->ifa_next)
	{
		const struct rtnl_link_stats *counts = interface->ifa_data;

		if (counts != NULL && (name[0] == '\0' || strcmp(name, interface->ifa_name) == 0))
			bytes += counts->rx_bytes + counts->tx_bytes;
	}
	freeifaddrs(interfaces);
	return bytes;
}

/*
 * The interface's last byte count, and exponentially decaying sums of bytes and seconds, whose ratio
 * is its recent rate.
 */
typedef struct Traffic
{
	uint32		count;
	uint64		counted_ns;
	double		bytes;
	double		seconds;
} Traffic;

/*
 * Reads the network interface's counters, updates *traffic, and returns the recent rate in bytes per
 * second.
 */
static uint64
measure_traffic(Traffic *traffic, const PeerAddress *own)
{
	uint32		count = count_traffic(own);
	uint64		step_ns = clock_now_ns() - traffic->counted_ns;
	double		kept = (double) TRAFFIC_MEMORY_NS / (double) (TRAFFIC_MEMORY_NS + step_ns);

	traffic->bytes = traffic->bytes * kept + (uint32) (count - traffic->count);
	traffic->seconds = traffic->seconds * kept + (double) step_ns / CLOCK_NS_PER_S;
	traffic->count = count;
	traffic->counted_ns += step_ns;
	return (uint64) (traffic->bytes / traffic->seconds);
}

/*
 * The main function of the child process that measures the network: connects to all target nodes at
 * once, pauses, reports the mean round-trip times, and repeats that until its parent closes the
 * socket.
 */
static void
run_child(int socket, const void *argument)
{
	static ProbeTimes times[RAFT_MAX_NODES];
	const LinkTargets *wanted = argument;
	Traffic		traffic = {.count = count_traffic(&wanted->own),.counted_ns = clock_now_ns()};
	LinkReport	result = {0};
	uint64		rounds = 0;

	do
	{
		uint64		deadline_ns = clock_now_ns() + LOST_MS * CLOCK_NS_PER_MS;
		int			attempts[RAFT_MAX_NODES];

		for (int id = 0; id < RAFT_MAX_NODES; id++)
			attempts[id] = begin_attempt(&wanted->own, &wanted->nodes[id]);
		for (int id = 0; id < RAFT_MAX_NODES; id++)
		{
			if (wanted->nodes[id].length != 0)
				probe_times_add(&times[id], end_attempt(attempts[id], deadline_ns));
			result.mean_ms[id] = probe_times_mean_ms(&times[id], LEAST_ATTEMPTS, PROBE_TIMES_MAX);
		}
		(void) poll(NULL, 0, rounds++ < FIRST_ROUNDS ? FIRST_PAUSE_MS : LATER_PAUSE_MS);
		result.traffic = measure_traffic(&traffic, &wanted->own);
	} while (child_process_send(socket, &result, sizeof(result)));
}

/* ----------
 * The ticker
 * ----------
 */

static Job	job;
static LinkTargets targets;		/* those that the running child was started
								 * with */
static LinkReport report;

/*
 * The shortest round trip that was seen with each node.  It is reset when the node's session changes,
 * because a node that has restarted may have moved to another host.
 */
static struct
{
	uint64		session;
	uint64		time_ns;
}			usual[RAFT_MAX_NODES];

void
link_probe_learn(const RaftNode *node)
{
	RaftPeerView peer;

	for (int32 id = 0; raft_peer_view(node, id, &peer); id++)
	{
		if (usual[id].session != peer.session || usual[id].time_ns == 0)
			usual[id].time_ns = peer.last_round_trip_ns;
		else if (peer.last_round_trip_ns != 0)
			usual[id].time_ns = Min(usual[id].time_ns, peer.last_round_trip_ns);
		usual[id].session = peer.session;
	}
}

/*
 * Fills in the server addresses and sessions of the other voters, and this node's own address.
 *
 * An attempt to connect to a node that is down fails as if the network had lost it, and would spoil
 * the mean long after the node's return.  So a leader leaves out the nodes that it no longer hears,
 * and the sessions are included so that the attempts made during a short restart are forgotten too.  A
 * standby leaves out no node: it exchanges so few datagrams with other standbys that a lossy link can
 * look like silence.
 */
static void
find_targets(const RaftNode *node, LinkTargets *found)
{
	static KnownAddresses addresses;
	static uint64 address_changes = 0;
	RaftView	view;
	RaftPeerView peer;

	raft_view(node, &view);
	(void) shared_state_read_addresses(&address_changes, &addresses);
	memset(found, 0, sizeof(*found));
	found->own = addresses.nodes[guc_node_id];
	peers_set_port(&found->own, 0);
	for (int32 id = 0; raft_peer_view(node, id, &peer); id++)
	{
		if (id == guc_node_id || members_role(id) != RAFT_NODE_VOTER || peer.advertised_port == 0)
			continue;
		if (view.role == RAFT_LEADER && !diagnosis_reachable(&view, &peer, clock_now_ns()))
			continue;
		found->sessions[id] = peer.session;
		found->nodes[id] = addresses.nodes[id];
		peers_set_port(&found->nodes[id], peer.advertised_port);
	}
}

static void
end_child(int code, Datum argument)
{
	job_end(&job, clock_now_ns());
}

static void
start_child(void)
{
	static const ChildPlan plan = {
		.title = "link probe",.end = CHILD_ENDS_AT_ONCE,.run = run_child,.argument = &targets
	};
	static bool ends_at_exit = false;

	if (!ends_at_exit)
		on_proc_exit(end_child, (Datum) 0);
	ends_at_exit = true;

	/*
	 * If the child process that measures the network cannot be started, the
	 * round-trip times stay unknown, and the next poll tries again.
	 */
	(void) job_start(&job, &plan);
}

/*
 * Returns the count-th smallest of times_ms, among the nodes whose round-trip time has been measured.
 * Returns 0 if fewer nodes than that have been measured.
 */
static uint32
quorum_ms(const uint32 *times_ms, int count)
{
	uint32		least_ms = 0;

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		int			as_quick = 0;

		if (report.mean_ms[id] == 0)
			continue;
		for (int other = 0; other < RAFT_MAX_NODES; other++)
			as_quick += report.mean_ms[other] != 0 && times_ms[other] <= times_ms[id];
		if (as_quick >= count && (least_ms == 0 || times_ms[id] < least_ms))
			least_ms = times_ms[id];
	}
	return least_ms;
}

LinkProbe
link_probe_poll(const RaftNode *node, bool is_wanted, int confirmations)
{
	static LinkTargets present;
	LinkProbe	probe = {0};
	uint32		usual_ms[RAFT_MAX_NODES];
	LinkReport	received;
	JobStatus	job_status = JOB_IS_SILENT;

	if (is_wanted)
		find_targets(node, &present);
	while (job.is_running && (job_status = job_receive(&job, &received, sizeof(received))) == JOB_HAS_REPORTED)
		report = received;
	if (job.is_running &&
		(!is_wanted || job_status == JOB_HAS_ENDED || memcmp(&present, &targets, sizeof(targets)) != 0))
	{
		job_stop(&job);
		memset(&report, 0, sizeof(report));
	}
	if (job_is_idle(&job) && is_wanted && confirmations > 0)
	{
		targets = present;
		start_child();
	}
	if (!is_wanted)
		return probe;

	/*
	 * If a commit waits for no standby, it needs no round trip.  Report 1 ms,
	 * as 0 would mean unknown.
	 */
	if (confirmations == 0)
	{
		probe.link_ms = probe.usual_ms = 1;
		return probe;
	}
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		usual_ms[id] = (uint32) (usual[id].time_ns / CLOCK_NS_PER_MS) + 1;
	probe.link_ms = quorum_ms(report.mean_ms, confirmations);
	probe.usual_ms = quorum_ms(usual_ms, confirmations);
	probe.is_busy = load_link_is_busy(report.traffic);
	return probe;
}
