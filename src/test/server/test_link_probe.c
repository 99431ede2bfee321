/*-------------------------------------------------------------------------
 *
 * test_link_probe.c
 *		Which connection attempts count as a measurement of the network.
 *
 * If this broke, a healthy primary would resign when its standbys return from an outage, or one with
 * a lossy link would stay.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/health/link_probe.c"

#include <setjmp.h>

#include <cmocka.h>

#include "failover/health/health.h"

#define NODES		3
#define LIMIT_S		10
#define LIMIT_NS	(LIMIT_S * CLOCK_NS_PER_S)

int			guc_node_id = 0;

/* The cluster as node 0 sees it. */
static RaftRole own_role;
static RaftPeerView standbys[NODES];
static bool sends_datagrams;
static bool accepts_connections;

/* The state of the simulated child, which makes one round of attempts a second. */
static ProbeTimes child_times[NODES];
static bool has_new_round;

static Health health;
static HealthSample sample;

uint64_t
clock_now_ns(void)
{
	return sample.now_ns;
}

void
raft_view(const RaftNode *node, RaftView *view)
{
	memset(view, 0, sizeof(*view));
	view->role = own_role;
}

bool
raft_peer_view(const RaftNode *node, int32_t peer_id, RaftPeerView *view)
{
	if (peer_id >= NODES)
		return false;
	*view = standbys[peer_id];
	return true;
}

const MemberList *
members_current(void)
{
	static MemberList list;

	return &list;
}

RaftNodeRole
membership_role(const RaftMembership *membership, int32_t node_id)
{
	return RAFT_NODE_VOTER;
}

bool
shared_state_read_addresses(uint64 *changes, KnownAddresses *copy)
{
	for (int id = 0; id < NODES; id++)
		copy->nodes[id].length = sizeof(struct sockaddr_in);
	return true;
}

bool
job_start(Job *started, const ChildPlan *plan)
{
	memset(child_times, 0, sizeof(child_times));
	started->is_running = true;
	return true;
}

JobStatus
job_receive(Job *running, void *received, size_t size)
{
	LinkReport *result = received;

	if (!has_new_round)
		return JOB_IS_SILENT;
	has_new_round = false;
	memset(result, 0, size);
	for (int id = 0; id < NODES; id++)
	{
		if (targets.nodes[id].length != 0)
			probe_times_add(&child_times[id], (accepts_connections ? 1 : LOST_MS) * CLOCK_NS_PER_MS);
		result->mean_ms[id] = probe_times_mean_ms(&child_times[id], LEAST_ATTEMPTS, PROBE_TIMES_MAX);
	}
	return JOB_HAS_REPORTED;
}

void
job_stop(Job *stopped)
{
	stopped->is_running = false;
}

bool
job_is_idle(Job *asked)
{
	return !asked->is_running;
}

void
job_end(Job *ended, uint64 since_ns)
{
}

bool
child_process_send(int socket, const void *data, size_t size)
{
	return false;
}

void
on_proc_exit(pg_on_exit_callback function, Datum argument)
{
}

/*
 * Lets that many seconds pass, in which commits are slow, and returns whether the network has been
 * blamed for that at any time.
 */
static bool
blames_link(int seconds)
{
	bool		is_blamed = false;

	for (int i = 0; i < seconds; i++)
	{
		sample.now_ns += CLOCK_NS_PER_S;
		for (int id = 1; id < NODES && sends_datagrams; id++)
			standbys[id].last_heard_ns = sample.now_ns;
		has_new_round = true;
		sample.link_ms = link_probe_poll(NULL, true, 1).link_ms;
		sample.committing = 1;
		sample.commits++;
		health_observe(&health, &sample, LIMIT_NS);
		is_blamed |= health_trouble(&health, LIMIT_NS) == TROUBLE_SLOW_LINK;
	}
	return is_blamed;
}

static int
set_up(void **state)
{
	(void) link_probe_poll(NULL, false, 0);
	memset(&health, 0, sizeof(health));
	own_role = RAFT_LEADER;
	sends_datagrams = accepts_connections = true;
	for (int id = 1; id < NODES; id++)
		standbys[id].advertised_port = 5432;
	assert_false(blames_link(PROBE_TIMES_MAX));
	assert_int_equal(sample.link_ms, 1);
	return 0;
}

static void
test_attempts_to_running_nodes_count(void **state)
{
	accepts_connections = false;
	assert_true(blames_link(2 * LIMIT_S));
}

static void
test_outage_of_the_standbys_does_not_count(void **state)
{
	sends_datagrams = accepts_connections = false;
	assert_false(blames_link(2 * LIMIT_S));
	sends_datagrams = accepts_connections = true;
	assert_false(blames_link(3 * LIMIT_S));

	/* The network is measured again after the outage. */
	accepts_connections = false;
	assert_true(blames_link(2 * LIMIT_S));
}

/* A server refuses connections in its shutdown too, while its node is still heard. */
static void
test_restart_of_the_standbys_does_not_count(void **state)
{
	accepts_connections = false;
	assert_false(blames_link(LIMIT_S / 2));
	accepts_connections = true;
	for (int id = 1; id < NODES; id++)
		standbys[id].session++;
	assert_false(blames_link(3 * LIMIT_S));
}

/* Or a standby with a lossy link would forget its bad results, and could look better by chance. */
static void
test_standby_measures_silent_nodes_too(void **state)
{
	own_role = RAFT_FOLLOWER;
	sends_datagrams = accepts_connections = false;
	(void) blames_link(PROBE_TIMES_MAX);
	assert_int_equal(sample.link_ms, LOST_MS);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_attempts_to_running_nodes_count, set_up),
		cmocka_unit_test_setup(test_outage_of_the_standbys_does_not_count, set_up),
		cmocka_unit_test_setup(test_restart_of_the_standbys_does_not_count, set_up),
		cmocka_unit_test_setup(test_standby_measures_silent_nodes_too, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
