/*-------------------------------------------------------------------------
 *
 * test_availability.c
 *		Unit tests of the note of a replicated database, and of its lag.
 *
 * If this broke, trouble would be silent, or a healthy cluster would raise an alarm.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "port/clock.h"
#include "report/availability.h"

#define NOW_NS			(1000 * CLOCK_NS_PER_S)
#define AGO(seconds)	(NOW_NS - (seconds) * CLOCK_NS_PER_S)
#define TERM			7
#define END				50000

/* Node 0 leads.  The note is its own, or that of node 1. */
#define ON_PRIMARY		0
#define ON_STANDBY		1

#define AT_RISK(fit) \
	"the cluster might not survive the loss of its primary: only " #fit " of 2 needed standbys are ready"
#define COMMITS_WAIT	"commits wait because only 0 of 1 needed standbys confirm WAL"
#define NOT_YET			"the cluster accepts no writes until node 0 has become the primary"

/* What happens to the last node, unless the name says otherwise. */
typedef enum Fault
{
	NONE = 0,
	BUSY,
	SILENT,
	NEVER_HEARD,
	AMNESIAC,
	RESTARTED,
	RECOVERING,
	MARKED,
	FORMER_PRIMARY,
	KILLED_PRIMARY,
	DEAF,
	NO_STREAM,
	CATCHING_UP,
	STUCK,
	REPLAYING,
	OLD_TIMELINE,
	PRIORITY_0,
	FIRST_NO_STREAM,
	FIRST_PRIORITY_0,
	NO_LEADER,
	NO_LEASE,
	NO_QUORUM_SETTING,
	CANCELED,
	LEADER_DRAINS,
	LEADER_AWAITS_QUORUM,
	NO_PROGRESS,
	SWITCHOVER,
	SELF_DIVERGED,
	SELF_WITHOUT_WORKER,
	STOPPING,
	FIRST_STOPPING,
	LEADER_STOPPING,
	READ_ONLY_DEFAULT,
	LEADER_READ_ONLY_DEFAULT,
	REFUSED_BY_FIRST,
	REFUSED_BY_LEADER,
	REFUSED_BY_NO_MEMBER,
	FIRST_REFUSED,
	LEADER_REFUSED,
	STREAM_REFUSED,
	LOW_ON_ROOM,
	ROOM_TAKEN,
	NO_ROOM
} Fault;

typedef struct Case
{
	int			node_count;
	int			node_id;
	Fault		faults[3];
	const char *note;
} Case;

static const Case cases[] = {
	{3, ON_PRIMARY, {NONE}, ""},
	{3, ON_STANDBY, {NONE}, ""},
	{3, ON_PRIMARY, {BUSY}, ""},
	{3, ON_STANDBY, {BUSY}, ""},
	{3, ON_PRIMARY, {PRIORITY_0}, ""},

	/* No redundancy. */
	{3, ON_PRIMARY, {SILENT}, AT_RISK(1) "; node 2 silent for 10.0 s"},
	{3, ON_STANDBY, {SILENT}, AT_RISK(1) "; node 2 silent for 10.0 s"},
	{5, ON_PRIMARY, {SILENT}, "node 4 silent for 10.0 s"},
	{3, ON_PRIMARY, {NEVER_HEARD}, AT_RISK(1) "; node 2 never heard"},
	{3, ON_PRIMARY, {AMNESIAC}, AT_RISK(1) "; node 2 has lost its state file"},
	{3, ON_PRIMARY, {RESTARTED}, AT_RISK(1) "; node 2 restarted, not voting yet"},
	{3, ON_STANDBY, {RECOVERING}, AT_RISK(1) "; node 2 is not a standby yet, as during recovery or a rejoin"},
	{3, ON_PRIMARY, {MARKED}, AT_RISK(1) "; node 2 cannot be promoted before its data has caught up"},
	{3, ON_PRIMARY, {FORMER_PRIMARY}, AT_RISK(1) "; node 2 still runs as a primary"},
	{3, ON_PRIMARY, {KILLED_PRIMARY}, AT_RISK(1) "; node 2 was the primary when it was last heard, 2.0 s ago"},
	{3, ON_PRIMARY, {DEAF}, AT_RISK(1) "; node 2 does not hear the leader"},
	{3, ON_PRIMARY, {NO_STREAM}, AT_RISK(1) "; node 2 does not stream from this node"},
	{3, ON_PRIMARY, {CATCHING_UP}, AT_RISK(1) "; node 2 is catching up"},
	{3, ON_PRIMARY, {STUCK}, AT_RISK(1) "; node 2 has reported no new WAL for 10.0 s"},
	{3, ON_PRIMARY, {NO_STREAM, REPLAYING},
	AT_RISK(1) "; node 2 does not stream from this node, and is busy replaying 20 MB of WAL"},
	{3, ON_PRIMARY, {STUCK, REPLAYING},
	AT_RISK(1) "; node 2 has reported no new WAL for 10.0 s, and is busy replaying 20 MB of WAL"},
	{3, ON_STANDBY, {OLD_TIMELINE}, AT_RISK(1) "; node 2 has no WAL of the leader's timeline"},
	{3, ON_STANDBY, {SELF_WITHOUT_WORKER}, AT_RISK(1)},
	{3, ON_STANDBY, {SELF_DIVERGED},
	"this server (state \"diverged\") has waited 20.0 s "
	"for the next attempt to rejoin, another leader, or an operator; " AT_RISK(1)},
	{3, ON_PRIMARY, {PRIORITY_0, FIRST_PRIORITY_0}, "all standbys that could take over have priority 0"},
	{3, ON_STANDBY, {PRIORITY_0, FIRST_PRIORITY_0}, "all standbys that could take over have priority 0"},
	{3, ON_PRIMARY, {NO_QUORUM_SETTING}, "a failover may lose commits because pg_leader.commit_quorum is off"},
	{1, ON_PRIMARY, {NONE}, "a cluster of fewer than three voting nodes does not survive the loss of its primary"},
	{2, ON_STANDBY, {NONE}, "a cluster of fewer than three voting nodes does not survive the loss of its primary"},

	/* Logins. */
	{3, ON_PRIMARY, {REFUSED_BY_FIRST}, AT_RISK(1) "; node 2 cannot log in at node 1 for replication"},
	{3, ON_STANDBY, {REFUSED_BY_FIRST}, AT_RISK(1) "; node 2 cannot log in at node 1 for replication"},
	{3, ON_STANDBY, {FIRST_REFUSED}, AT_RISK(1)},
	{3, ON_PRIMARY, {REFUSED_BY_LEADER}, "node 2 cannot log in at node 0 for replication"},
	{3, ON_STANDBY, {LEADER_REFUSED}, "node 0 cannot log in at node 1 for replication"},
	{3, ON_PRIMARY, {REFUSED_BY_NO_MEMBER}, ""},
	{3, ON_PRIMARY, {REFUSED_BY_FIRST, SILENT}, AT_RISK(1) "; node 2 silent for 10.0 s"},
	{3, ON_STANDBY, {STREAM_REFUSED}, AT_RISK(1) "; node 2 cannot log in at the leader for replication"},

	/* A standby knows only of its own room. */
	{3, ON_PRIMARY, {LOW_ON_ROOM}, ""},
	{3, ON_PRIMARY, {ROOM_TAKEN}, AT_RISK(1) "; node 2 has a full disk"},
	{3, ON_PRIMARY, {NO_ROOM}, AT_RISK(1) "; node 2 has a full disk"},
	{3, ON_STANDBY, {NO_ROOM}, ""},

	/* Conditions of a server. */
	{3, ON_PRIMARY, {STOPPING}, AT_RISK(1) "; node 2 is shutting down and accepts no connections"},
	{3, ON_PRIMARY, {STOPPING, SILENT}, AT_RISK(1) "; node 2 silent for 10.0 s"},
	{3, ON_STANDBY, {FIRST_STOPPING}, "this server is shutting down and accepts no connections; " AT_RISK(1)},
	{3, ON_STANDBY, {LEADER_STOPPING}, "the leader, node 0, is shutting down and accepts no connections"},
	{3, ON_PRIMARY, {READ_ONLY_DEFAULT}, ""},
	{3, ON_STANDBY, {LEADER_READ_ONLY_DEFAULT},
	"transactions are read-only because default_transaction_read_only is on at the leader, node 0"},

	/* No writes. */
	{3, ON_PRIMARY, {FIRST_NO_STREAM, STUCK},
	COMMITS_WAIT "; " AT_RISK(0) "; node 1 does not stream from this node; node 2 has reported no new WAL for 10.0 s"},
	{3, ON_PRIMARY, {FIRST_NO_STREAM, CATCHING_UP},
	COMMITS_WAIT "; " AT_RISK(0) "; node 1 does not stream from this node; node 2 is catching up"},
	{3, ON_PRIMARY, {CANCELED}, "the standbys have yet to confirm 2 canceled commits"},
	{3, ON_PRIMARY, {NO_LEASE},
	"this server accepts no writes because it does not hold the lease; " AT_RISK(0)
	"; node 1 does not acknowledge heartbeats; node 2 does not acknowledge heartbeats"},
	{3, ON_STANDBY, {NO_LEADER, MARKED},
	"this server (state \"awaiting leader\") has waited 20.0 s for an election; "
	"node 2 cannot be promoted before its data has caught up"},
	{3, ON_STANDBY, {LEADER_DRAINS}, NOT_YET},
	{3, ON_STANDBY, {LEADER_AWAITS_QUORUM}, NOT_YET},
	{3, ON_PRIMARY, {LEADER_DRAINS, NO_PROGRESS},
	NOT_YET "; this server (state \"draining\") has waited 20.0 s "
	"for the replay of all WAL that it has received, without progress for 10.0 s"},
	{3, ON_PRIMARY, {LEADER_AWAITS_QUORUM, FIRST_NO_STREAM, NO_STREAM},
	NOT_YET "; " COMMITS_WAIT "; this server (state \"awaiting quorum\") has waited 20.0 s "
	"for enough standbys to confirm its first record; "
	AT_RISK(0) "; node 1 does not stream from this node; node 2 does not stream from this node"},
	{3, ON_PRIMARY, {SWITCHOVER},
	"this server (state \"switchover\") has waited 20.0 s "
	"for running transactions, and its successor to receive all WAL"},
};

static RaftView view;
static RaftMembership membership;
static RaftPeerView peers[RAFT_MAX_NODES];
static AvailabilityFacts facts;

/* The server frees what the code allocates, with the memory's context. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static void
make_healthy(int node_count, int node_id)
{
	RaftPosition end = {TERM, END};

	view = (RaftView)
	{
		.standing = RAFT_MEMBER,.node_role = RAFT_NODE_VOTER,.leader_term = TERM,.quorum = node_count / 2 + 1,
			.timings =
		{
			.heartbeat_interval_ns = 100 * CLOCK_NS_PER_MS,.priority = 100
		},
			.data =
		{
			node_id == ON_PRIMARY ? RAFT_DATA_PRIMARY : RAFT_DATA_STANDBY, end
		}
	};
	facts = (AvailabilityFacts)
	{
		.now_ns = NOW_NS,.node_id = node_id,.membership = &membership,.view = &view,.peers = peers,
			.has_failover_worker = true,.has_lease = node_id == ON_PRIMARY,.commit_quorum = true,
			.life =
		{
			.state = node_id == ON_PRIMARY ? SERVER_PRIMARY : SERVER_STREAMING,
				.since_ns = AGO(20),.progress_ns = NOW_NS
		}
	};
	memset(peers, 0, sizeof(peers));
	membership_from_setting(&membership, node_count);
	for (int id = 0; id < node_count; id++)
	{
		if (id == node_id)
			continue;
		peers[id].last_heard_ns = AGO(1);
		peers[id].standing = RAFT_MEMBER;
		peers[id].priority = 100;
		peers[id].data_state = id == ON_PRIMARY ? RAFT_DATA_PRIMARY : RAFT_DATA_STANDBY;
		peers[id].position = end;
		if (node_id == ON_PRIMARY)
		{
			peers[id].still_since_ns = AGO(1);
			facts.followers[id] = FOLLOWER_STREAMING;
		}
	}
}

static void
set_leader(RaftDataState data_state, uint64 timeline, ServerState state)
{
	if (facts.node_id == ON_PRIMARY)
	{
		view.data.state = data_state;
		view.data.position.timeline = timeline;
		facts.life.state = state;
	}
	else
	{
		peers[0].data_state = data_state;
		peers[0].position.timeline = timeline;
	}
}

static void
inflict(Fault fault)
{
	int			id = membership.count - 1;
	RaftPeerView *last = &peers[id];

	switch (fault)
	{
		case NONE:
			break;
		case BUSY:
			last->position.lsn = 1;
			break;
		case SILENT:
			last->last_heard_ns = AGO(10);
			break;
		case NEVER_HEARD:
			memset(last, 0, sizeof(*last));
			break;
		case AMNESIAC:
			last->standing = RAFT_AMNESIAC;
			break;
		case RESTARTED:
			last->abstains = true;
			break;
		case RECOVERING:
			memset(&last->position, 0, sizeof(last->position));
			last->data_state = RAFT_DATA_UNKNOWN;
			break;
		case MARKED:
			last->data_state = RAFT_DATA_UNKNOWN;
			break;
		case KILLED_PRIMARY:
			last->last_heard_ns = AGO(2);
			last->data_state = RAFT_DATA_PRIMARY;
			break;
		case FORMER_PRIMARY:
			last->last_heard_ns = AGO(0);
			last->data_state = RAFT_DATA_PRIMARY;
			break;
		case DEAF:
			last->known_leader = RAFT_NO_NODE;
			break;
		case NO_STREAM:
			facts.followers[id] = FOLLOWER_ABSENT;
			break;
		case CATCHING_UP:
			facts.followers[id] = FOLLOWER_CATCHING_UP;
			break;
		case STUCK:
			last->position.lsn--;
			last->still_since_ns = AGO(10);
			break;
		case REPLAYING:
			last->replay_backlog = 20 * 1024 * 1024;
			last->replayed_ns = AGO(1);
			break;
		case OLD_TIMELINE:
			last->position.timeline--;
			break;
		case PRIORITY_0:
			last->priority = 0;
			break;
		case FIRST_NO_STREAM:
			facts.followers[1] = FOLLOWER_ABSENT;
			break;
		case FIRST_PRIORITY_0:
			*(facts.node_id == 1 ? &view.timings.priority : &peers[1].priority) = 0;
			break;
		case NO_LEADER:
			view.leader_id = RAFT_NO_NODE;
			facts.life.state = SERVER_AWAITING_LEADER;
			peers[0].last_heard_ns = AGO(10);
			break;
		case NO_LEASE:
			facts.has_lease = false;
			break;
		case NO_QUORUM_SETTING:
			facts.commit_quorum = false;
			break;
		case CANCELED:
			facts.abandoned_commits = 2;
			break;
		case LEADER_DRAINS:
			set_leader(RAFT_DATA_STANDBY, TERM - 1, SERVER_DRAINING);
			break;
		case LEADER_AWAITS_QUORUM:
			set_leader(RAFT_DATA_PROMOTING, TERM, SERVER_AWAITING_QUORUM);
			break;
		case NO_PROGRESS:
			facts.life.progress_ns = AGO(10);
			break;
		case SWITCHOVER:
			facts.life.state = SERVER_SWITCHOVER;
			break;
		case STOPPING:
			facts.statuses[id].conditions = CONDITION_STOPPING;
			break;
		case FIRST_STOPPING:
			facts.statuses[1].conditions = CONDITION_STOPPING;
			break;
		case LEADER_STOPPING:
			facts.statuses[0].conditions = CONDITION_STOPPING;
			break;
		case READ_ONLY_DEFAULT:
			facts.statuses[id].conditions = CONDITION_READ_ONLY;
			break;
		case LEADER_READ_ONLY_DEFAULT:
			facts.statuses[0].conditions = CONDITION_READ_ONLY;
			break;
		case REFUSED_BY_FIRST:
			facts.statuses[id].refused_by = 1 + 1;
			break;
		case REFUSED_BY_LEADER:
			facts.statuses[id].refused_by = 1 + 0;
			break;
		case REFUSED_BY_NO_MEMBER:
			facts.statuses[id].refused_by = 1 + membership.count;
			break;
		case FIRST_REFUSED:
			facts.statuses[1].refused_by = 1 + id;
			break;
		case LEADER_REFUSED:
			facts.statuses[0].refused_by = 1 + 1;
			break;
		case LOW_ON_ROOM:
			facts.rooms[id] = RAFT_ROOM_LOW;
			break;
		case ROOM_TAKEN:
			facts.rooms[id] = RAFT_ROOM_TAKEN;
			break;
		case NO_ROOM:
			facts.rooms[id] = RAFT_ROOM_NONE;
			break;
		case STREAM_REFUSED:
			facts.statuses[id].conditions = CONDITION_NO_STREAM;
			break;
		case SELF_DIVERGED:
			facts.life.state = SERVER_DIVERGED;
			break;
		case SELF_WITHOUT_WORKER:
			facts.has_failover_worker = false;
			break;
	}
}

static const char *
describe(void)
{
	Findings	findings = {0};

	availability_describe(&findings, &facts);
	return findings_note(&findings);
}

static void
test_cases(void **state)
{
	for (int i = 0; i < lengthof(cases); i++)
	{
		make_healthy(cases[i].node_count, cases[i].node_id);
		for (int f = 0; f < lengthof(cases[i].faults); f++)
			inflict(cases[i].faults[f]);
		assert_string_equal(describe(), cases[i].note);
	}
}

/* Programs decide by these, not by the words. */
static void
test_codes(void **state)
{
	static const struct
	{
		FindingCode code;
		Severity	severity;
		int			node_id;
	}			expected[] = {
		{FINDING_COMMITS_WAITING, SEVERITY_CRITICAL, FINDING_NO_NODE},
		{FINDING_TOO_FEW_STANDBYS, SEVERITY_CRITICAL, FINDING_NO_NODE},
		{FINDING_NODE_NOT_READY, SEVERITY_WARNING, 1},
		{FINDING_NODE_SILENT, SEVERITY_WARNING, 2}
	};
	Findings	findings = {0};

	make_healthy(3, ON_PRIMARY);
	inflict(SILENT);
	inflict(NO_STREAM);
	inflict(FIRST_NO_STREAM);
	availability_describe(&findings, &facts);
	assert_int_equal(findings.count, lengthof(expected));
	for (int i = 0; i < lengthof(expected); i++)
	{
		assert_int_equal(findings.items[i].code, expected[i].code);
		assert_int_equal(findings.items[i].severity, expected[i].severity);
		assert_int_equal(findings.items[i].node_id, expected[i].node_id);
	}
}

static void
test_no_state_is_silent(void **state)
{
	for (ServerState server = 0; server < SERVER_STATES; server++)
	{
		make_healthy(3, ON_PRIMARY);
		facts.life.state = server;
		if (server != SERVER_PRIMARY && server != SERVER_STREAMING)
			assert_non_null(strstr(describe(), lifecycle_states[server].waits_for));
	}
}

static void
test_many_problems(void **state)
{
	make_healthy(RAFT_MAX_NODES, ON_PRIMARY);
	memset(facts.followers, 0, sizeof(facts.followers));
	assert_non_null(strstr(describe(), "node 10 does not stream from this node; and 117 more nodes"));
}

static void
set_role(int id, RaftNodeRole role)
{
	membership.members[id].role = membership.members[id].wanted = role;
	view.quorum = membership_majority(&membership).needed;
}

/* Two voters, a witness without data, a replica and a gap. */
static void
test_roles(void **state)
{
	make_healthy(5, ON_PRIMARY);
	membership.stamp.version = 1;
	set_role(2, RAFT_NODE_WITNESS);
	set_role(3, RAFT_NODE_REPLICA);
	set_role(4, RAFT_NODE_NONE);
	peers[2].is_witness = true;
	peers[2].data_state = RAFT_DATA_UNKNOWN;
	peers[4].last_heard_ns = 0;
	facts.followers[2] = FOLLOWER_ABSENT;
	assert_string_equal(describe(), "");

	/* The replica makes up for neither of the others. */
	peers[2].last_heard_ns = 0;
	assert_string_equal(describe(), AT_RISK(1) "; node 2 never heard");
	facts.followers[1] = FOLLOWER_ABSENT;
	assert_non_null(strstr(describe(), COMMITS_WAIT));
}

#define UNKNOWN		(-1)

static void
test_lag(void **state)
{
	static const struct
	{
		Fault		fault;
		RaftPosition position;
		bool		is_following;
		int64		lag;
	}			lags[] = {
		{NONE, {TERM, END}, true, 0},
		{NONE, {TERM, END + 8}, true, 0},
		{NONE, {TERM, END - 8}, false, 8},
		{NONE, {TERM - 1, END - 8}, true, 8},
		{NONE, {TERM - 1, END - 8}, false, UNKNOWN},
		{NONE, {TERM - 1, END + 8}, true, UNKNOWN},
		{NONE, {0, 0}, true, UNKNOWN},
		{NO_LEADER, {TERM, END}, true, UNKNOWN},
		{LEADER_DRAINS, {TERM - 1, END}, false, UNKNOWN},
	};
	uint64		bytes;

	for (int i = 0; i < lengthof(lags); i++)
	{
		make_healthy(3, ON_STANDBY);
		inflict(lags[i].fault);
		if (!availability_lag(&view, peers, ON_STANDBY, NOW_NS, lags[i].position, lags[i].is_following, &bytes))
			bytes = UNKNOWN;
		assert_int_equal(bytes, lags[i].lag);
	}

	/* With long timeouts, a leader is known long after it has fallen silent. */
	make_healthy(3, ON_STANDBY);
	peers[0].last_heard_ns = AGO(10);
	assert_false(availability_lag(&view, peers, ON_STANDBY, NOW_NS, view.data.position, true, &bytes));
}

static Verdict
verdict_on(int id)
{
	Verdict		verdicts[RAFT_MAX_NODES];

	availability_verdicts(&facts, verdicts);
	return verdicts[id];
}

static void
make_acknowledging(void)
{
	make_healthy(3, ON_PRIMARY);
	peers[1].expiry_ns = peers[2].expiry_ns = NOW_NS + 1;
}

static void
test_verdicts(void **state)
{
	make_acknowledging();
	facts.misfits[1] = RAFT_MISFIT_LIBRARY;
	facts.lacks[2] = LACKS_SLOT_COPY;
	assert_true(verdict_on(1).is_dispensable);
	assert_string_equal(verdict_on(1).takeover_reason, readiness_misfit_phrase(RAFT_MISFIT_LIBRARY));
	assert_int_equal(verdict_on(2).takeover, TAKEOVER_LAST_RESORT);

	/* A leader in trouble ranks its standbys last by itself. */
	make_acknowledging();
	peers[2].ranks_last = true;
	assert_int_equal(verdict_on(2).takeover, TAKEOVER_LAST_RESORT);
	facts.has_trouble = true;
	assert_int_equal(verdict_on(2).takeover, TAKEOVER_YES);

	make_acknowledging();
	inflict(NO_STREAM);
	assert_string_equal(verdict_on(1).needed_reason, "is needed to confirm commits");
	assert_int_equal(verdict_on(2).takeover, TAKEOVER_NO);
	assert_true(verdict_on(2).is_dispensable);

	/*
	 * Node 2 is still heard, but is about to go, or no longer extends the
	 * lease.
	 */
	make_acknowledging();
	facts.statuses[2].conditions = CONDITION_STOPPING;
	assert_false(verdict_on(1).is_dispensable);
	make_acknowledging();
	peers[2].expiry_ns = NOW_NS;
	assert_false(verdict_on(1).is_dispensable);
}

/* A rolling update waits for this, so it must not depend on the other nodes. */
static void
test_soundness(void **state)
{
	make_healthy(3, ON_STANDBY);
	inflict(SILENT);
	view.leader_id = RAFT_NO_NODE;
	facts.life.state = SERVER_AWAITING_LEADER;
	facts.leader_misfit = RAFT_MISFIT_NONE;
	facts.misfits[ON_STANDBY] = RAFT_MISFIT_CERTIFICATE;
	assert_true(availability_is_sound(&facts));

	facts.misfits[ON_STANDBY] = RAFT_MISFIT_UNTOLD;
	assert_false(availability_is_sound(&facts));
	facts.misfits[ON_STANDBY] = RAFT_MISFIT_LIBRARY;
	assert_false(availability_is_sound(&facts));
	facts.leader_misfit = RAFT_MISFIT_COLLATION;
	assert_true(availability_is_sound(&facts));
	facts.leader_misfit = RAFT_MISFIT_LIBRARY;
	assert_true(availability_is_sound(&facts));
	facts.leader_misfit = RAFT_MISFIT_UNTOLD;
	assert_true(availability_is_sound(&facts));

	facts.rooms[ON_STANDBY] = RAFT_ROOM_NONE;
	assert_false(availability_is_sound(&facts));
	membership.members[ON_STANDBY].wanted = RAFT_NODE_REPLICA;
	assert_true(availability_is_sound(&facts));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_cases),
		cmocka_unit_test(test_codes),
		cmocka_unit_test(test_no_state_is_silent),
		cmocka_unit_test(test_many_problems),
		cmocka_unit_test(test_roles),
		cmocka_unit_test(test_lag),
		cmocka_unit_test(test_verdicts),
		cmocka_unit_test(test_soundness),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
