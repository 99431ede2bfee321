/*-------------------------------------------------------------------------
 *
 * test_switchover_check.c
 *		Unit tests of what a primary checks before a switchover.
 *
 * If this broke, a switchover would end all sessions for a successor that cannot commit,
 * or would wait without a limit.  The cluster has five nodes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "error_fixture.h"
#include "failover/guard/start_check.h"
#include "failover/server/walsenders.h"
#include "failover/lifecycle/checkpoint.h"
#include "failover/peer/peer_login.h"
#include "failover/lifecycle/sessions.h"
#include "failover/lifecycle/start_trial.h"
#include "failover/lifecycle/switchover_check.h"
#include "process/log_relay.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "shared_fixture.h"

#define NODES			5
#define TERM			7
#define SUCCESSOR		1
#define STEP_MS			100
#define STEP_BYTES		1000

typedef struct Standby
{
	bool		is_down;
	LoginResult login;
	int			receive_lag;	/* in steps */
	int			replay_lag;
} Standby;

static Standby nodes[NODES];
static Turn turn;
static XLogRecPtr flushed;
static int	checkpoints;
static bool checkpoint_hangs;
static int	login_rounds;
static int	transactions;
static int	elapsed_ms;
static bool is_idle;
static uint64 call_number;
static bool gives_way;
static bool relays_log;
static StartTrial trial;
static int	trials;
static bool has_trial_failed;

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	return flushed;
}

/* The rest of a record that the WAL writer has flushed up to a page boundary. */
static uint64 unflushed;
int			wal_segment_size = DEFAULT_XLOG_SEG_SIZE;

XLogRecPtr
GetXLogInsertRecPtr(void)
{
	return flushed + unflushed;
}

void
XLogFlush(XLogRecPtr RecPtr)
{
	flushed = RecPtr;
	unflushed = 0;
}

XLogRecPtr
walsenders_flushed_by(int32 node_id)
{
	return nodes[node_id].is_down || node_id == SELF ? InvalidXLogRecPtr : turn.published.peers[node_id].position.lsn;
}

bool
walsenders_is_catching_up(int32 node_id)
{
	return nodes[node_id].receive_lag > 0;
}

void
peer_login_ask(int32 target)
{
	login_rounds += target != RAFT_NO_NODE;
}

LoginResult
peer_login_result(int32 node_id)
{
	return nodes[node_id].is_down ? LOGIN_PENDING : nodes[node_id].login;
}

const char *
start_check_find_risk(void)
{
	return NULL;
}

void
start_trial_begin(void)
{
	trials++;
}

const StartTrial *
start_trial_result(void)
{
	return &trial;
}

void
start_trial_cancel(void)
{
}

bool
start_trial_has_failed(void)
{
	return has_trial_failed;
}

bool
checkpoint_is_old(void)
{
	return true;
}

XLogRecPtr
checkpoint_request(void)
{
	checkpoints++;
	return flushed;
}

bool
checkpoint_is_done(XLogRecPtr request)
{
	return !checkpoint_hangs;
}

void
log_relay_begin(void)
{
	relays_log = true;
}

void
sessions_watch_transactions(bool only_new)
{
}

int
sessions_count_watched(void)
{
	return transactions;
}

void
diagnosis_ineligible(StringInfo out, const RaftView *view, const RaftPeerView *peer, uint64 at_ns)
{
}

void
diagnosis_nodes(StringInfo out, const int *ids, int count)
{
	for (int i = 0; i < count; i++)
		appendStringInfo(out, "%d", ids[i]);
}

/* A letter for each node: voter, witness or replica. */
static void
set_roles(const char *roles)
{
	static MemberList list;
	static uint64 changes = 0;

	membership_from_setting(&list.membership, NODES);
	for (int id = 0; id < NODES; id++)
		list.membership.members[id].role = list.membership.members[id].wanted =
			roles[id] == 'v' ? RAFT_NODE_VOTER : roles[id] == 'w' ? RAFT_NODE_WITNESS : RAFT_NODE_REPLICA;

	/* This process keeps its copy when the shared memory is new. */
	pg_atomic_write_u64(&shared_state->members.changes.value, changes);
	members_publish(&list);
	changes = members_changes();
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	guc_peers.count = NODES;
	set_roles("vvvvv");
	for (int id = 0; id < NODES; id++)
		nodes[id] = (Standby)
	{
		.login = LOGIN_WORKS
	};
	flushed = 100000000;
	checkpoints = login_rounds = transactions = 0;
	checkpoint_hangs = is_idle = gives_way = relays_log = false;
	trial.verdict = TRIAL_STARTS;
	trials = 0;
	has_trial_failed = false;
	call_number = 1;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* Clients write, and the standbys acknowledge a heartbeat. */
static void
pass_time(void)
{
	RaftView   *view = &turn.published.raft;

	flushed += is_idle ? 0 : STEP_BYTES;
	turn.now_ns += STEP_MS * CLOCK_NS_PER_MS;
	turn.published.published_ns = turn.now_ns;
	turn.life = lifecycle_read();
	view->term = view->leader_term = view->data.position.timeline = TERM;
	view->leader_id = SELF;
	view->quorum = membership_majority(&members_current()->membership).needed;
	view->timings.heartbeat_interval_ns = STEP_MS * CLOCK_NS_PER_MS;
	for (int id = 0; id < NODES; id++)
	{
		RaftPeerView *peer = &turn.published.peers[id];

		peer->is_eligible = !nodes[id].is_down;
		peer->acknowledged_ns = nodes[id].is_down ? 0 : turn.now_ns;
		peer->last_heard_ns = peer->acknowledged_ns;
		peer->expiry_ns = peer->acknowledged_ns + CLOCK_NS_PER_S;
		peer->known_leader = SELF;
		peer->standing = RAFT_MEMBER;
		peer->node_role = members_role(id);
		peer->data_state = RAFT_DATA_STANDBY;
		peer->position = (RaftPosition)
		{
			TERM, flushed - (uint64) nodes[id].receive_lag * STEP_BYTES
		};
		peer->replay_backlog = nodes[id].replay_lag * STEP_BYTES + unflushed;
	}
}

static SwitchoverVerdict
attempt(SwitchoverGoal goal)
{
	static uint64 number = 0;
	Switchover *switchover = &shared_state->lifecycle.switchover;

	*switchover = (Switchover)
	{
		.number = ++number,.call_number = call_number,.goal = goal,.successor = SUCCESSOR,.gives_way = gives_way
	};
	for (elapsed_ms = 0; switchover->verdict == SWITCHOVER_PENDING; elapsed_ms += STEP_MS)
	{
		assert_true(elapsed_ms < 200000);
		pass_time();
		if (switchover_check_advance(&turn))
			return SWITCHOVER_READY;
	}
	return switchover->verdict;
}

static void
assert_refused(const char *reason)
{
	char		note[SHARED_NOTE_SIZE];

	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_REFUSED);
	failover_note_get(NOTE_SWITCHOVER, note);
	if (strstr(note, reason) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", note, reason);
}

static void
test_lagging_successor_is_refused_before_anything_changes(void **state)
{
	nodes[SUCCESSOR].receive_lag = 30;
	assert_refused("Node 1 has yet to receive 30 kB");
	assert_in_range(elapsed_ms, 10000, 11000);
	assert_int_equal(checkpoints, 0);
	assert_false(shared_state->lifecycle.switchover.hurries_replay);
}

static void
test_primary_has_to_be_able_to_start(void **state)
{
	trial.verdict = TRIAL_FAILS;
	strlcpy(trial.reason, "bad key", sizeof(trial.reason));
	assert_refused("could not start again as a standby: bad key");
	assert_int_equal(checkpoints, 0);
	assert_true(elapsed_ms < 1000);

	/*
	 * Without an answer, the switchover goes on, unless an earlier trial has
	 * failed.
	 */
	trial.verdict = TRIAL_UNKNOWN;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	trial.verdict = TRIAL_PENDING;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_in_range(elapsed_ms, 10000, 11000);
	has_trial_failed = true;
	assert_refused("has yet to finish a trial start");
	assert_int_equal(trials, 4);
}

static void
test_primary_that_gives_way_has_to_start_only_if_it_is_needed(void **state)
{
	gives_way = has_trial_failed = true;
	trial.verdict = TRIAL_FAILS;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	nodes[3].is_down = nodes[4].is_down = true;
	assert_refused("might not restart because its last trial start has failed");
	has_trial_failed = false;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_int_equal(trials, 0);
}

static void
test_successor_has_to_replay(void **state)
{
	nodes[SUCCESSOR].replay_lag = 30;
	assert_int_equal(attempt(SWITCHOVER_CHECK), SWITCHOVER_READY);
	assert_int_equal(checkpoints, 0);
	assert_refused("Node 1 has yet to replay");

	/* Under load it never has everything. */
	nodes[SUCCESSOR].replay_lag = nodes[SUCCESSOR].receive_lag = 1;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(elapsed_ms < 1000);
}

static void
test_primary_that_gives_way_accepts_a_short_lag(void **state)
{
	nodes[SUCCESSOR].replay_lag = 1500 / STEP_MS;
	assert_refused("Node 1 has yet to replay");
	gives_way = true;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(elapsed_ms < 2500);
	nodes[SUCCESSOR].replay_lag = 3000 / STEP_MS;
	assert_refused("Node 1 has yet to replay");
	assert_refused("kB of WAL.  If a job keeps writing, stop it.");
}

static void
test_successor_has_to_serve_the_slots(void **state)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;

	peer_status_set_lack(status_table, SUCCESSOR, LACKS_SLOT_WAL, true);
	assert_refused("Node 1 lacks WAL that a replication slot needs");
	assert_in_range(elapsed_ms, 10000, 11000);
	assert_int_equal(checkpoints, 0);

	peer_status_set_lack(status_table, SELF, LACKS_SLOT_WAL, true);
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	peer_status_set_lack(status_table, SUCCESSOR, LACKS_SLOT_COPY, true);
	assert_refused("Node 1 lacks a copy of a replication slot");

	call_number = 0;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
}

static void
test_successor_has_to_have_room(void **state)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;

	peer_status_set_room(status_table, SUCCESSOR, RAFT_ROOM_TAKEN);
	assert_refused("Node 1 has a full disk");
	peer_status_set_room(status_table, SUCCESSOR, RAFT_ROOM_LOW);
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
}

static void
test_successor_needs_a_verdict(void **state)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;
	PeerStatus	stopping = {.conditions = CONDITION_STOPPING};
	PeerStatus	refused = {.refused_by = 2 + 1};

	peer_status_write(status_table, SUCCESSOR, stopping);
	assert_refused("Node 1 is shutting down");

	/* As the primary, it need not log in at node 2. */
	peer_status_write(status_table, SUCCESSOR, refused);
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
}

static void
test_half_a_record_is_not_waited_for(void **state)
{
	is_idle = true;
	flushed = UINT64CONST(10000) * XLOG_BLCKSZ;
	unflushed = 200;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
}

/* The successor needs two standbys, and this node can be one. */
static void
test_enough_nodes_have_to_log_in(void **state)
{
	nodes[2].login = nodes[3].login = LOGIN_FAILS;
	nodes[4].login = LOGIN_UNKNOWN;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);

	nodes[SELF].login = LOGIN_FAILS;
	assert_refused("023 cannot log in");
	assert_true(elapsed_ms < 1000);

	nodes[SELF].login = LOGIN_PENDING;
	assert_refused("did not yet log in");
}

static void
test_sessions_have_to_start(void **state)
{
	peer_status_set_misfit(&shared_state->failover.status_table, SUCCESSOR, RAFT_MISFIT_SESSIONS);
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(elapsed_ms < 1000);

	nodes[SUCCESSOR].login = LOGIN_FAILS;
	assert_refused("Sessions do not start on node 1");
	assert_true(elapsed_ms < 1000);
}

static void
test_other_standbys_may_lag_if_enough_do_not(void **state)
{
	nodes[2].receive_lag = 30;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(elapsed_ms < 1000);

	nodes[3].receive_lag = 30;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);

	nodes[4].receive_lag = 30;
	assert_refused("Node 2 has yet to receive");
}

static void
test_checkpoint_is_required_if_this_node_is(void **state)
{
	checkpoint_hangs = true;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_false(shared_state->lifecycle.switchover.needs_own_vote);

	nodes[3].is_down = nodes[4].is_down = true;
	assert_refused("is needed as a standby");

	checkpoint_hangs = false;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(shared_state->lifecycle.switchover.needs_own_vote);
	assert_false(switchover_check_others_suffice(&turn.published, SUCCESSOR));
}

static void
test_primary_that_gives_way_waits_for_no_disk(void **state)
{
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_int_equal(checkpoints, 1);
	assert_false(relays_log);

	gives_way = true;
	call_number++;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_int_equal(checkpoints, 1);
	assert_true(relays_log);
}

static void
test_transactions_have_the_timeout(void **state)
{
	transactions = 1;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_in_range(elapsed_ms, guc_drain_timeout_ms, guc_drain_timeout_ms + 2 * STEP_MS);
}

/* A pooler is paused in between. */
static void
test_preparation_is_not_repeated_for_a_while(void **state)
{
	assert_int_equal(attempt(SWITCHOVER_PREPARE), SWITCHOVER_READY);
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_int_equal(checkpoints, 1);
	assert_int_equal(login_rounds, 1);

	turn.now_ns += 60 * CLOCK_NS_PER_S;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_int_equal(checkpoints, 2);
	assert_int_equal(login_rounds, 2);
}

static void
test_replicas_count_for_nothing(void **state)
{
	set_roles("vvvrr");
	nodes[2].is_down = true;
	nodes[SELF].login = LOGIN_FAILS;
	assert_refused("too few standbys");
	assert_false(switchover_check_others_suffice(&turn.published, SUCCESSOR));
	assert_false(switchover_check_others_remain(&turn.published));

	nodes[2].is_down = false;
	nodes[3].receive_lag = nodes[4].receive_lag = 30;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(elapsed_ms < 1000);
}

static void
test_two_voters_and_a_witness(void **state)
{
	set_roles("vvwrr");
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_false(shared_state->lifecycle.switchover.needs_own_vote);
	assert_true(switchover_check_others_suffice(&turn.published, SUCCESSOR));
	assert_true(switchover_check_others_remain(&turn.published));

	turn.published.raft.is_paused = true;
	assert_false(switchover_check_others_remain(&turn.published));
	turn.published.raft.is_paused = false;

	nodes[2].is_down = true;
	assert_int_equal(attempt(SWITCHOVER_RESIGN), SWITCHOVER_READY);
	assert_true(shared_state->lifecycle.switchover.needs_own_vote);
	assert_false(switchover_check_others_suffice(&turn.published, SUCCESSOR));
}

static bool
delays_writes(SwitchoverGoal goal)
{
	assert_int_equal(attempt(goal), SWITCHOVER_READY);
	return shared_state->lifecycle.switchover_delays_writes;
}

static void
test_wait_for_the_restart_is_known_beforehand(void **state)
{
	nodes[4].is_down = true;
	assert_false(delays_writes(SWITCHOVER_CHECK));
	nodes[3].is_down = true;
	assert_true(delays_writes(SWITCHOVER_CHECK));
	assert_true(delays_writes(SWITCHOVER_PREPARE));

	set_roles("vvwrr");
	assert_false(delays_writes(SWITCHOVER_CHECK));
	turn.published.raft.is_paused = true;
	assert_true(delays_writes(SWITCHOVER_CHECK));
	turn.published.raft.is_paused = false;
	nodes[2].is_down = true;
	assert_true(delays_writes(SWITCHOVER_CHECK));
}

#define TEST(name)	cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_lagging_successor_is_refused_before_anything_changes),
		TEST(test_primary_has_to_be_able_to_start),
		TEST(test_primary_that_gives_way_has_to_start_only_if_it_is_needed),
		TEST(test_successor_has_to_replay),
		TEST(test_wait_for_the_restart_is_known_beforehand),
		TEST(test_successor_has_to_serve_the_slots),
		TEST(test_successor_has_to_have_room),
		TEST(test_successor_needs_a_verdict),
		TEST(test_half_a_record_is_not_waited_for),
		TEST(test_enough_nodes_have_to_log_in),
		TEST(test_sessions_have_to_start),
		TEST(test_other_standbys_may_lag_if_enough_do_not),
		TEST(test_checkpoint_is_required_if_this_node_is),
		TEST(test_primary_that_gives_way_waits_for_no_disk),
		TEST(test_primary_that_gives_way_accepts_a_short_lag),
		TEST(test_replicas_count_for_nothing),
		TEST(test_two_voters_and_a_witness),
		TEST(test_transactions_have_the_timeout),
		TEST(test_preparation_is_not_repeated_for_a_while),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
