/*-------------------------------------------------------------------------
 *
 * small_cluster.c
 *		A few whole cores with a model database, on one clock and without chance.
 *
 *-------------------------------------------------------------------------
 */
#include "small_cluster.h"

#include <stdlib.h>
#include <string.h>

#include "wire/offers.h"

#define WRITE_INTERVAL_NS	(100 * SMALL_MS)
#define CLUSTER_ID			4711

static void *
allocate(size_t size)
{
	void	   *memory = malloc(size);

	if (memory == NULL)
		abort();
	return memory;
}

static void
fail(SmallCluster *cluster, const char *promise)
{
	if (cluster->broken == NULL)
		cluster->broken = promise;
}

static RaftData
data_of(const SmallNode *node)
{
	RaftData	data = {.state = node->state,.position = {node->wal.records[node->wal.length - 1], node->wal.length}};

	if (node->state == RAFT_DATA_UNKNOWN)
		memset(&data.position, 0, sizeof(data.position));
	return data;
}

static bool
has_lease(const SmallCluster *cluster, const SmallNode *node)
{
	return node->is_up && node->view.lease_end_ns > cluster->now_ns;
}

/* ----------
 * What must hold
 * ----------
 */

static void
check_leader(SmallCluster *cluster, int32_t id)
{
	const SmallNode *node = &cluster->nodes[id];
	uint8_t    *leader = &cluster->leader_of[node->view.term % SMALL_TERMS];
	uint32_t	length = cluster->committed.length;

	if (!node->is_up || node->view.role != RAFT_LEADER)
		return;
	if (*leader != 0 && *leader != id + 1)
		fail(cluster, "two leaders of one term");
	*leader = (uint8_t) (id + 1);
	while (length > 0 && cluster->committed_in[length - 1] >= node->view.term)
		length--;
	if (node->wal.length < length || memcmp(node->wal.records, cluster->committed.records, length) != 0)
		fail(cluster, "a later leader lacks a commit");
	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		if (has_lease(cluster, &cluster->nodes[i]) && cluster->nodes[i].view.term < node->view.term)
			fail(cluster, "a lease beside a later leader");
	}
}

/* ----------
 * Feeding and draining
 * ----------
 */

static RaftResult
step(SmallCluster *cluster, SmallNode *node, RaftInput *input)
{
	input->now_ns = cluster->now_ns;
	input->draw = ++cluster->draws * UINT64_C(0xd1342543de82ef95);
	return raft_step(node->raft, input);
}

static void
drain(SmallCluster *cluster, int32_t id)
{
	SmallNode  *node = &cluster->nodes[id];
	RaftMessage message;
	RaftEvent	event;

	for (;;)
	{
		RaftInput	input = {.type = RAFT_INPUT_PERSISTED};

		fail(cluster, raft_check(node->raft));
		raft_view(node->raft, &node->view);
		if (node->view.role == RAFT_LEADER && node->view.commit_epoch != node->commit_epoch)
		{
			node->commit_epoch = node->view.commit_epoch;
			raft_commit_rule(node->raft, &node->rule);
			cluster->decisions++;
		}
		if (raft_asks_data(node->raft))
		{
			input.type = RAFT_INPUT_DATA;
			input.of.data = data_of(node);
		}
		else if (raft_ready(node->raft, &node->disk))
			cluster->decisions++;
		else
			break;
		if (step(cluster, node, &input) != RAFT_OK)
		{
			fail(cluster, "a node cannot be drained");
			return;
		}
	}
	while (raft_next_message(node->raft, &message))
	{
		if (cluster->sent - cluster->delivered < SMALL_QUEUE)
			cluster->queue[cluster->sent++ % SMALL_QUEUE] = message;
	}
	while (raft_next_event(node->raft, &event))
		;
	check_leader(cluster, id);
}

RaftResult
small_feed(SmallCluster *cluster, int32_t id, RaftInput *input)
{
	RaftResult	result = step(cluster, &cluster->nodes[id], input);

	drain(cluster, id);
	return result;
}

static void
tell_data(SmallCluster *cluster, int32_t id)
{
	RaftInput	input = {.type = RAFT_INPUT_DATA,.of.data = data_of(&cluster->nodes[id])};

	(void) small_feed(cluster, id, &input);
}

RaftResult
small_request(SmallCluster *cluster, int32_t id, RaftRequestKind kind, int32_t subject, RaftNodeRole role)
{
	RaftInput	input = {.type = RAFT_INPUT_REQUEST};

	input.of.request.kind = kind;
	input.of.request.node_id = input.of.request.min_copies = subject;
	input.of.request.address = (uint64_t) subject + 1;
	input.of.request.role = role;
	return small_feed(cluster, id, &input);
}

/* ----------
 * Lives and faults
 * ----------
 */

void
small_start(SmallCluster *cluster, int32_t id)
{
	SmallNode  *node = &cluster->nodes[id];

	node->config.session++;
	node->is_up = true;
	node->state = RAFT_DATA_STANDBY;
	node->commit_epoch = 0;
	node->own_lsn = 0;
	node->rule.quorum_count = 0;
	memset(node->reports, 0, sizeof(node->reports));
	if (raft_init(node->raft, &node->config, &node->disk, true, cluster->now_ns, ++cluster->draws) != RAFT_OK)
		abort();
	drain(cluster, id);
	if (!node->config.is_witness)
		tell_data(cluster, id);
}

void
small_crash(SmallCluster *cluster, int32_t id)
{
	cluster->nodes[id].is_up = false;
}

void
small_lose_state(SmallCluster *cluster, int32_t id)
{
	SmallNode  *node = &cluster->nodes[id];

	memset(&node->disk, 0, sizeof(node->disk));
	node->disk.standing = RAFT_AMNESIAC;
	node->disk.vote = RAFT_VOTE_SPOILED;
	node->disk.max_promise_ns = RAFT_MAX_PROMISE_NS;
	node->disk.membership.cluster_id = node->config.node_count > 0 ? CLUSTER_ID : 0;
}

void
small_copy_state(SmallCluster *cluster, int32_t id)
{
	RaftDurable *disk = &cluster->nodes[id].disk;
	RaftDurable former = *disk;

	small_lose_state(cluster, id);
	disk->term = former.term;
	disk->generation = former.generation + 1;
	disk->membership = former.membership;
}

void
small_copy_data(SmallCluster *cluster, int32_t id)
{
	static const RaftDataMark without_bound = {true, {0, 0}};

	cluster->nodes[id].disk.data_mark = without_bound;
}

void
small_partition(SmallCluster *cluster, unsigned nodes)
{
	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		unsigned	others = (nodes & SMALL_BIT(i)) != 0 ? ~nodes : nodes;

		cluster->deaf_to[i] |= others;
		cluster->cut_from[i] |= others;
	}
}

void
small_heal(SmallCluster *cluster)
{
	memset(cluster->deaf_to, 0, sizeof(cluster->deaf_to));
	memset(cluster->cut_from, 0, sizeof(cluster->cut_from));
	cluster->loses_memberships = cluster->is_not_promoted = 0;
}

/* ----------
 * Steps
 * ----------
 */

/* As the receiver does: only a probe is taken without the addressee's session. */
static void
deliver(SmallCluster *cluster)
{
	RaftInput	input = {.type = RAFT_INPUT_MESSAGE};
	RaftMessage *message = &input.of.message;
	SmallNode  *node;

	*message = cluster->queue[cluster->delivered++ % SMALL_QUEUE];
	node = &cluster->nodes[message->to];
	if (!node->is_up || (cluster->deaf_to[message->to] & SMALL_BIT(message->from)) != 0)
		return;
	if (message->offers_membership && (cluster->loses_memberships & SMALL_BIT(message->to)) == 0)
	{
		RaftInput	offer = {
			.type = RAFT_INPUT_MEMBERSHIP,
			.of.membership = &cluster->nodes[message->from].disk.membership
		};
		RaftInput	echo = {.type = RAFT_INPUT_DEPARTURE,.of.departed = message->to};

		if (!offers_needs_echo(&node->disk.membership, offer.of.membership, false))
			(void) small_feed(cluster, message->to, &offer);
		else if (cluster->nodes[message->from].is_up && (cluster->deaf_to[message->from] & SMALL_BIT(message->to)) == 0)
			(void) small_feed(cluster, message->from, &echo);
	}
	message->stranger = message->to_session != node->config.session;
	if (node->reports[message->from].incarnation == message->incarnation)
		message->confirmed_lsn = node->reports[message->from].lsn;
	(void) small_feed(cluster, message->to, &input);
}

static void
append(SmallNode *node, uint64_t timeline)
{
	if (node->wal.length == SMALL_RECORDS)
		abort();
	node->wal.records[node->wal.length++] = (uint8_t) timeline;
}

static bool
promote(SmallCluster *cluster, int32_t id)
{
	SmallNode  *node = &cluster->nodes[id];
	RaftInput	input = {.type = RAFT_INPUT_PROMOTE,.of.data = data_of(node)};

	if (node->view.promote_to != 0)
	{
		node->state = RAFT_DATA_PROMOTING;
		if (small_feed(cluster, id, &input) != RAFT_OK)
			fail(cluster, "a promotion is refused");
		return true;
	}
	if (node->state != RAFT_DATA_PROMOTING || node->own_lsn != 0 || (cluster->is_not_promoted & SMALL_BIT(id)) != 0)
		return false;
	append(node, node->view.term);
	node->own_lsn = node->wal.length;
	return true;
}

static bool
stream(SmallCluster *cluster, int32_t id)
{
	SmallNode  *node = &cluster->nodes[id];
	int32_t		leader_id = node->view.leader_id;
	SmallNode  *leader;
	RaftStream	source = {leader_id, node->view.leader_term, true};
	RaftReport	report = {id, 1, 0, node->view.incarnation};

	if (node->config.is_witness || node->state != RAFT_DATA_STANDBY || leader_id == RAFT_NO_NODE ||
		(cluster->cut_from[id] & SMALL_BIT(leader_id)) != 0)
		return false;
	leader = &cluster->nodes[leader_id];
	if (!leader->is_up || leader->own_lsn == 0 || data_of(leader).position.timeline != source.timeline)
		return false;
	if (node->wal.length != leader->wal.length || data_of(node).position.timeline != source.timeline)
	{
		node->wal = leader->wal;
		return true;
	}
	report.lsn = raft_reported_lsn(&node->view.confirms, &source, node->wal.length);
	if (leader->reports[id].lsn == report.lsn && leader->reports[id].incarnation == report.incarnation)
		return false;
	leader->reports[id] = report;
	return true;
}

static bool
commit(SmallCluster *cluster, int32_t id)
{
	SmallNode  *node = &cluster->nodes[id];
	SmallWal   *known = &cluster->committed;
	uint64_t	lsn;

	if (node->own_lsn == 0)
		return false;
	lsn = raft_committed_lsn(node->reports, SMALL_NODES, &node->rule, node->own_lsn, node->wal.length);
	if (memcmp(node->wal.records, known->records, lsn < known->length ? lsn : known->length) != 0)
		fail(cluster, "two histories are committed");
	if (lsn <= known->length)
		return false;
	for (; known->length < lsn; known->length++)
	{
		known->records[known->length] = node->wal.records[known->length];
		cluster->committed_in[known->length] = (uint8_t) data_of(node).position.timeline;
	}
	for (int32_t i = 0; i < SMALL_NODES; i++)
		check_leader(cluster, i);
	if (node->state == RAFT_DATA_PROMOTING)
	{
		node->state = RAFT_DATA_PRIMARY;
		tell_data(cluster, id);
	}
	return true;
}

static bool
step_database(SmallCluster *cluster, int32_t id)
{
	if (!cluster->nodes[id].is_up)
		return false;
	if (cluster->nodes[id].view.must_stop)
	{
		small_start(cluster, id);
		return true;
	}
	return commit(cluster, id) || promote(cluster, id) || stream(cluster, id);
}

static void
pass_time(SmallCluster *cluster)
{
	RaftInput	input = {.type = RAFT_INPUT_TICK};
	uint64_t	next_ns = cluster->write_ns;
	int32_t		next = RAFT_NO_NODE;

	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		uint64_t	deadline_ns = cluster->nodes[i].is_up ? raft_next_deadline(cluster->nodes[i].raft) : UINT64_MAX;

		if (deadline_ns < next_ns)
		{
			next_ns = deadline_ns;
			next = i;
		}
	}

	/* Each tick takes a microsecond, so that a busy loop ends a test too. */
	cluster->now_ns = (next_ns > cluster->now_ns ? next_ns : cluster->now_ns) + 1000;
	if (next != RAFT_NO_NODE)
	{
		(void) small_feed(cluster, next, &input);
		return;
	}
	cluster->write_ns += WRITE_INTERVAL_NS;
	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		SmallNode  *node = &cluster->nodes[i];

		if (node->state == RAFT_DATA_PRIMARY && has_lease(cluster, node))
			append(node, node->view.term);
	}
}

void
small_step(SmallCluster *cluster)
{
	if (cluster->delivered != cluster->sent)
	{
		deliver(cluster);
		return;
	}
	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		if (step_database(cluster, i))
			return;
	}
	pass_time(cluster);
}

void
small_run(SmallCluster *cluster, uint64_t ms)
{
	uint64_t	end_ns = cluster->now_ns + ms * SMALL_MS;

	while (cluster->now_ns < end_ns && cluster->broken == NULL)
		small_step(cluster);
}

int32_t
small_primary(const SmallCluster *cluster)
{
	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		if (has_lease(cluster, &cluster->nodes[i]) && cluster->nodes[i].state == RAFT_DATA_PRIMARY)
			return i;
	}
	return RAFT_NO_NODE;
}

bool
small_commits(SmallCluster *cluster, uint64_t ms)
{
	uint64_t	end_ns = cluster->now_ns + ms * SMALL_MS;
	uint32_t	length = cluster->committed.length;

	while (cluster->now_ns < end_ns && cluster->committed.length == length && cluster->broken == NULL)
		small_step(cluster);
	return cluster->committed.length > length && cluster->broken == NULL;
}

RaftOutcome
small_change(SmallCluster *cluster, RaftRequestKind kind, int32_t subject, RaftNodeRole role)
{
	int32_t		id = small_primary(cluster);
	uint64_t	end_ns = cluster->now_ns + 5000 * SMALL_MS;
	RaftResult	result = RAFT_NOT_LEADER;

	while (id != RAFT_NO_NODE && (result = small_request(cluster, id, kind, subject, role)) == RAFT_BUSY &&
		   cluster->now_ns < end_ns)
		small_step(cluster);
	if (result != RAFT_OK)
		return RAFT_OUTCOME_NONE;
	while (cluster->nodes[id].view.outcome == RAFT_OUTCOME_PENDING && cluster->now_ns < end_ns)
		small_step(cluster);
	return cluster->nodes[id].view.outcome;
}

/* ----------
 * Clusters
 * ----------
 */

SmallCluster *
small_create(int32_t members, unsigned witnesses)
{
	static const RaftTimings timings = {100 * SMALL_MS, 1000 * SMALL_MS, 1500 * SMALL_MS, 10000, 100};
	SmallCluster *cluster = memset(allocate(sizeof(*cluster)), 0, sizeof(*cluster));

	cluster->now_ns = cluster->write_ns = 1000000 * SMALL_MS;
	for (int32_t i = 0; i < SMALL_NODES; i++)
	{
		SmallNode  *node = &cluster->nodes[i];

		node->raft = memset(allocate(raft_node_size()), 0, raft_node_size());
		node->config.node_id = i;
		node->config.node_count = i < members ? members : 0;
		node->config.session = UINT64_C(1000) * (uint64_t) (i + 1);
		node->config.timings = timings;
		node->config.failover = node->config.waits_for_standbys = node->config.limits_promotions = true;
		node->config.promotion_timeout_ns = 10000 * SMALL_MS;
		node->config.tolerates_delays = node->config.accepts_late_answers = true;
		node->config.is_witness = (witnesses & SMALL_BIT(i)) != 0;
		node->config.database = node->config.is_witness ? 2 : 1;
		append(node, 1);
		small_lose_state(cluster, i);
		if (i >= members)
			continue;
		node->disk.standing = RAFT_MEMBER;
		node->disk.term = 1;
		node->disk.max_promise_ns = 0;
		for (int32_t j = 0; j < members; j++)
			node->disk.membership.members[j].address = (uint64_t) j + 1;
	}

	/* Node 0 has the newest data, so it wins. */
	append(&cluster->nodes[0], 1);
	for (int32_t i = 1; i < members; i++)
		cluster->deaf_to[i] = ~SMALL_BIT(0);
	for (int32_t i = 0; i < members; i++)
		small_start(cluster, i);
	if (members > 0)
		(void) small_commits(cluster, 5000);
	small_heal(cluster);
	small_run(cluster, 1500);
	return cluster;
}

SmallCluster *
small_create_stored(const char *roles)
{
	unsigned	witnesses = 0;
	SmallCluster *cluster;

	for (int32_t i = 0; roles[i] != '\0'; i++)
		witnesses |= roles[i] == 'w' ? SMALL_BIT(i) : 0;
	cluster = small_create(0, witnesses);
	small_start(cluster, 0);
	(void) small_request(cluster, 0, RAFT_REQUEST_FOUND, 0, RAFT_NODE_VOTER);
	(void) small_commits(cluster, 5000);
	for (int32_t i = 1; roles[i] != '\0'; i++)
	{
		RaftNodeRole role = roles[i] == 'w' ? RAFT_NODE_WITNESS : RAFT_NODE_VOTER;

		small_start(cluster, i);
		(void) small_change(cluster, RAFT_REQUEST_ADD, i, roles[i] == 'l' ? RAFT_NODE_REPLICA : role);
	}
	small_run(cluster, 2000);
	for (int32_t i = 0; roles[i] != '\0'; i++)
	{
		if (small_roles(cluster, 0)[i] != (roles[i] == 'c' ? 'l' : roles[i]))
			fail(cluster, "a node does not get its role");
	}
	return cluster;
}

SmallCluster *
small_copy(const SmallCluster *cluster)
{
	SmallCluster *copy = memcpy(allocate(sizeof(*copy)), cluster, sizeof(*copy));

	for (int32_t i = 0; i < SMALL_NODES; i++)
		copy->nodes[i].raft = memcpy(allocate(raft_node_size()), cluster->nodes[i].raft, raft_node_size());
	return copy;
}

void
small_free(SmallCluster *cluster)
{
	for (int32_t i = 0; i < SMALL_NODES; i++)
		free(cluster->nodes[i].raft);
	free(cluster);
}

const char *
small_roles(const SmallCluster *cluster, int32_t id)
{
	static char letters[SMALL_NODES + 1];
	const RaftMembership *membership = &cluster->nodes[id].disk.membership;

	memset(letters, 0, sizeof(letters));
	for (int32_t i = 0; i < membership->count; i++)
		letters[i] = "-lwv"[membership->members[i].role];
	return letters;
}
