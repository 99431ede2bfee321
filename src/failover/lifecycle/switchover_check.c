/*-------------------------------------------------------------------------
 *
 * switchover_check.c
 *		Checks what has to hold before a primary ends any session for a switchover.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/guard/start_check.h"
#include "failover/health/health_words.h"
#include "failover/lifecycle/checkpoint.h"
#include "failover/lifecycle/sessions.h"
#include "failover/lifecycle/start_trial.h"
#include "failover/lifecycle/switchover_check.h"
#include "failover/peer/peer_login.h"
#include "failover/server/availability_facts.h"
#include "failover/server/walsenders.h"
#include "failover/wal/wal_end.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/log_relay.h"
#include "report/diagnosis.h"
#include "shared/members.h"

/*
 * The time limits of a stage.  The short one, which is at least SHORT_HEARTBEATS heartbeat intervals, is for
 * a stage that should take no time.  The long one is for a stage that may have much to do.
 */
#define SHORT_LIMIT_NS		(10 * CLOCK_NS_PER_S)
#define SHORT_HEARTBEATS	4
#define LONG_LIMIT_NS		(60 * CLOCK_NS_PER_S)

/*
 * By how much a standby may lag, in addition to the two heartbeat intervals that it takes to report its
 * position.
 */
#define LAG_LIMIT_NS		(250 * CLOCK_NS_PER_MS)

/*
 * The same if the primary gives way.  Some of its clients are waiting already, and a standby with a busy disk
 * may need many seconds to come any closer.
 */
#define GIVE_WAY_LAG_NS		(2 * CLOCK_NS_PER_S)

/* A stage that has taken this long is logged, so that the log explains a slow switchover. */
#define NOTABLE_NS			(2 * CLOCK_NS_PER_S)

/* For how long the results of a prepared switchover, its login checks and its checkpoint, need not be repeated. */
#define PREPARED_NS			(30 * CLOCK_NS_PER_S)

typedef enum SwitchoverStage
{
	STAGE_RESTART,
	STAGE_SESSIONS,
	STAGE_LOGIN,
	STAGE_START,
	STAGE_RECEIVE,
	STAGE_CHECKPOINT,
	STAGE_REPLAY,
	STAGE_TRANSACTIONS,
	STAGE_DONE
} SwitchoverStage;

/*
 * Measures whether a standby keeps up, by how soon it reaches a position at which this server's WAL once
 * ended.  Lag is measured in time, because a number of bytes says little on a slow network.
 */
typedef struct LagWatch
{
	XLogRecPtr	milestone;		/* the position that it has to reach */
	uint64		milestone_ns;	/* when this server's WAL ended there */
	bool		keeps_up;
} LagWatch;

/* What keeps a stage of the checks from passing. */
typedef struct StageObstacle
{
	const char *text;			/* a sentence; NULL: no obstacle */
	const char *detail;			/* continues the text of a refusal; see
								 * Finding */
	bool		is_final;		/* waiting does not help: refuse now */

	/* When the stage's time is over, go on instead of refusing. */
	bool		is_tolerable;
} StageObstacle;

static uint64 attempt = 0;
static SwitchoverStage stage;
static uint64 stage_ns;
static LagWatch lags[RAFT_MAX_NODES];
static XLogRecPtr checkpoint;
static char restart_risk[SHARED_NOTE_SIZE];

/*
 * The successor at which the logins are being tried, and until when the preparation of a switchover to it is
 * valid.
 */
static int32 login_target = RAFT_NO_NODE;
static uint64 prepared_until_ns = 0;

void
switchover_check_conclude(const Switchover *switchover, SwitchoverVerdict verdict)
{
	Switchover *shared = &lifecycle_lock()->switchover;

	if (shared->number == switchover->number)
	{
		shared->verdict = verdict;
		shared->hurries_replay &= verdict != SWITCHOVER_REFUSED;
	}
	shared_state_unlock();
	shared_state_wake_ticker();
}

static void
refuse(const Switchover *switchover, const char *reason, const char *detail)
{
	PostedNote	note = {FINDING_SWITCHOVER_WAITING, reason, detail};

	ereport(LOG,
			(errmsg("refusing a switchover to node %d", switchover->successor),
			 errdetail_internal("%s", detail != NULL ? psprintf("%s" NOTE_SEPARATOR "%s", reason, detail) : reason)));
	failover_note_post(NOTE_SWITCHOVER, note);
	prepared_until_ns = 0;
	switchover_check_conclude(switchover, SWITCHOVER_REFUSED);
}

void
switchover_check_refuse(const Switchover *switchover, const char *reason)
{
	refuse(switchover, reason, NULL);
}

/* ----------
 * The other nodes
 * ----------
 */

/* Returns whether another node has acknowledged a recent heartbeat. */
static bool
answers(const PublishedState *published, int32 id)
{
	uint64		fresh_ns = RAFT_FRESH_HEARTBEATS * published->raft.timings.heartbeat_interval_ns;
	uint64		acknowledged_ns = published->peers[id].acknowledged_ns;

	return id != guc_node_id && acknowledged_ns != 0 &&
		acknowledged_ns + fresh_ns >= published->published_ns;
}

/* Returns whether a node is a voter, streams from this server, and has reported WAL as flushed. */
static bool
is_connected_voter(const PublishedState *published, int32 id)
{
	return published->peers[id].node_role == RAFT_NODE_VOTER && walsenders_flushed_by(id) != InvalidXLogRecPtr;
}

/*
 * Returns whether a node answers heartbeats, and is a standby whose stream counts for commits.  That excludes
 * replicas and witnesses.
 */
static bool
streams(const PublishedState *published, int32 id)
{
	return answers(published, id) && published->peers[id].data_state == RAFT_DATA_STANDBY &&
		is_connected_voter(published, id);
}

bool
switchover_check_others_remain(const PublishedState *published)
{
	int			voters = 0;
	int			witnesses = 0;

	for (int32 id = 0; id < members_count(); id++)
	{
		voters += is_connected_voter(published, id);
		witnesses += published->peers[id].node_role == RAFT_NODE_WITNESS && answers(published, id);
	}
	return !published->raft.is_paused && voters > 0 && voters + witnesses >= published->raft.quorum;
}

/* Returns whether the other nodes that answer, and are able to vote, make up a majority without this node. */
static bool
others_can_elect(const PublishedState *published)
{
	int			voters = 0;

	for (int32 id = 0; id < members_count(); id++)
	{
		const RaftPeerView *peer = &published->peers[id];

		if (answers(published, id) && peer->standing == RAFT_MEMBER && !peer->abstains &&
			(peer->node_role == RAFT_NODE_WITNESS ||
			 (peer->node_role == RAFT_NODE_VOTER && raft_is_known(&peer->position))))
			voters++;
	}
	return voters >= published->raft.quorum;
}

/*
 * Checks that the successor streams, that the others can elect it, and that it would have enough standbys.  In a
 * cluster with witnesses, the successor can suspend this node as a voter, which makes it count like a witness,
 * and then needs fewer copies of a commit.
 */
bool
switchover_check_others_suffice(const PublishedState *published, int32 successor)
{
	int			needed = Min(members_confirmations_needed(),
							 membership_least_voters(&members_current()->membership) - 1);
	int			standbys = 0;

	for (int32 id = 0; id < members_count(); id++)
		standbys += id != successor && streams(published, id);
	return streams(published, successor) && others_can_elect(published) && standbys >= needed;
}

/*
 * Returns whether a node's login at the successor, the node that is to take over in a switchover, works.  A node
 * whose version cannot try it is assumed to log in.
 */
static bool
logs_in(int32 id)
{
	LoginResult result = peer_login_result(id);

	return result == LOGIN_WORKS || result == LOGIN_UNKNOWN;
}

/* Returns whether a node could be a standby of the successor right after the switchover, without a restart. */
static bool
can_follow(const Turn *turn, int32 id)
{
	return id != turn->life.switchover.successor && streams(&turn->published, id) && logs_in(id);
}

/*
 * Returns how many standbys the successor would lack for its commits, not counting this node, which can be
 * one of them after its restart.  With "must_keep_up", standbys that lag do not count.
 */
static int
count_missing_standbys(const Turn *turn, bool must_keep_up)
{
	int			missing = members_confirmations_needed();

	for (int32 id = 0; id < members_count(); id++)
		missing -= can_follow(turn, id) && (!must_keep_up || lags[id].keeps_up);
	return Max(missing, 0);
}

/* Returns whether the successor would have enough standbys once this node has restarted and follows it. */
static bool
has_standbys(const Turn *turn, bool must_keep_up)
{
	return count_missing_standbys(turn, must_keep_up) <= (logs_in(guc_node_id) ? 1 : 0);
}

/*
 * Returns whether the successor needs this node for its election or for its commits.  With witnesses it can suspend
 * this node, and then needs fewer standbys, unless the cluster is paused.
 */
static bool
do_writes_need_this_node(const Turn *turn)
{
	int			spared = turn->published.raft.is_paused ? 0 :
	members_confirmations_needed() - (membership_least_voters(&members_current()->membership) - 1);

	return !others_can_elect(&turn->published) || count_missing_standbys(turn, false) > Max(spared, 0);
}

/* ----------
 * Stages
 * ----------
 */

/*
 * Returns the verdict on whether the successor can take over in a switchover.  Its lag and its failed logins are
 * ignored, because the stages of the switchover's checks measure lag themselves, and try exactly the logins that
 * this successor would need.
 */
static Verdict
judge_successor(const Turn *turn, int32 successor)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts = availability_facts_gather(&turn->published, &membership, turn->now_ns);
	Verdict		verdicts[RAFT_MAX_NODES] = {{0}};

	facts.admits_slow_streams = true;
	facts.statuses[successor].refused_by = 0;
	availability_verdicts(&facts, verdicts);
	return verdicts[successor];
}

bool
switchover_check_names_successor(const Turn *turn)
{
	return turn->life.switchover.call_number != 0 && !turn->life.switchover.may_change;
}

/*
 * Returns an obstacle to the switchover if the Raft code does not consider the successor eligible, or if the
 * leader's assessment of its health says that it cannot take over.  This is checked in every stage of the
 * switchover's checks but the first.
 */
static StageObstacle
check_successor(const Turn *turn)
{
	int32		successor = turn->life.switchover.successor;
	const RaftPeerView *peer = &turn->published.peers[successor];
	Verdict		verdict = judge_successor(turn, successor);
	StageObstacle obstacle = {NULL};

	if (!peer->is_eligible)
	{
		StringInfoData text;

		initStringInfo(&text);
		diagnosis_ineligible(&text, &turn->published.raft, peer, turn->now_ns);
		obstacle.text = psprintf("Node %d cannot be elected.  %s", successor, text.data);
	}
	else if (verdict.takeover == TAKEOVER_NO && !(verdict.must_be_named && switchover_check_names_successor(turn)))
		obstacle.text = psprintf("Node %d %s.", successor, verdict.takeover_reason);
	return obstacle;
}

/* Returns an obstacle if too few nodes have shown that they can log in at the successor to confirm its commits. */
static StageObstacle
check_logins(const Turn *turn)
{
	int32		successor = turn->life.switchover.successor;
	StageObstacle obstacle = {.is_final = true};
	int			failed[RAFT_MAX_NODES];
	int			count = 0;
	StringInfoData names;

	for (int32 id = 0; id < members_count(); id++)
	{
		LoginResult result = peer_login_result(id);

		if (id == successor || (id != guc_node_id && !streams(&turn->published, id)))
			continue;
		if (result == LOGIN_PENDING)
			obstacle.is_final = false;
		if (!logs_in(id))
			failed[count++] = id;
	}

	/*
	 * If the successor would have enough standbys only with this node, keep
	 * waiting for the answers that are pending, and go on without them only
	 * at the time limit.  This node's restart takes longer than another
	 * node's answer.
	 */
	obstacle.is_tolerable = has_standbys(turn, false);
	if (count_missing_standbys(turn, false) == 0 || (obstacle.is_final && obstacle.is_tolerable))
		return obstacle;
	obstacle.is_final &= count > 0;
	initStringInfo(&names);
	if (count > 0)
	{
		diagnosis_nodes(&names, failed, count);
		appendStringInfo(&names, " %s there for replication",
						 obstacle.is_final ? "cannot log in" : "did not yet log in");
	}
	obstacle.text = psprintf("Node %d would have too few standbys to commit: %s.", successor,
							 count > 0 ? names.data : "too few stream from the primary");
	return obstacle;
}

static bool
has_slow_sessions(int32 id)
{
	return (peer_status_misfit(&shared_state->failover.status_table, id) & RAFT_MISFIT_SESSIONS) != 0;
}

/*
 * Returns an obstacle to the switchover unless the successor has started a canary session on its own server, as a
 * test that clients could connect.
 *
 * If the session is slow or fails, and the ticker process is free to choose a better successor, the obstacle
 * gives it the time to do so.  Otherwise a failure is final, but a slow successor is accepted as a last resort,
 * since all hosts may be slow.
 */
static StageObstacle
check_sessions(const Turn *turn)
{
	const Switchover *switchover = &turn->life.switchover;
	int32		successor = switchover->successor;
	LoginResult result = peer_login_result(successor);
	StageObstacle obstacle = {.is_tolerable = result != LOGIN_FAILS};
	bool		has_choice = false;

	for (int32 id = 0; id < members_count() && switchover->may_change && has_slow_sessions(successor); id++)
		has_choice |= id != guc_node_id && turn->published.peers[id].is_eligible && !has_slow_sessions(id);
	obstacle.is_final = result == LOGIN_FAILS && !has_choice;
	if (result == LOGIN_PENDING)
		obstacle.text = psprintf("Node %d has yet to start a trial session.", successor);
	else if (result == LOGIN_FAILS)
		obstacle.text = psprintf("Sessions do not start on node %d: see its log.", successor);
	else if (has_choice)
		obstacle.text = psprintf("Sessions start slowly on node %d.", successor);
	return obstacle;
}

/*
 * Returns a flushed WAL position that a standby is able to reach in the present stage of the checks before a
 * switchover.
 *
 * The WAL writer flushes whole pages, and so may stop within a record.  No standby can replay up to there before
 * the rest follows, which takes long if the clients are paused.  So in the stage of replay, the rest is flushed
 * here.
 */
static XLogRecPtr
flushed_records(void)
{
	XLogRecPtr	end = GetFlushRecPtr(NULL);

	if (stage == STAGE_REPLAY && end % XLOG_BLCKSZ == 0)
	{
		end = wal_end();
		XLogFlush(end);
	}
	return end;
}

/*
 * Returns how far a node has received WAL, or in the replay stage of a switchover's checks how far it has
 * replayed it, according to its last acknowledgement.  Returns 0 if the node is not on this primary's timeline.
 */
static XLogRecPtr
reached_by(const Turn *turn, int32 id)
{
	const RaftPeerView *peer = &turn->published.peers[id];
	uint64		backlog = stage == STAGE_REPLAY ? peer->replay_backlog : 0;

	if (peer->position.timeline != turn->published.raft.term || backlog > peer->position.lsn)
		return InvalidXLogRecPtr;
	return peer->position.lsn - backlog;
}

/* Begins a new measurement of a standby's lag, and records the result of the previous one. */
static void
set_lag_milestone(LagWatch *lag, uint64 now_ns, bool keeps_up)
{
	lag->milestone = flushed_records();
	lag->milestone_ns = now_ns;
	lag->keeps_up = keeps_up;
}

/*
 * Measures the lag of all standbys.  Returns an obstacle if the successor does not keep up, or if too few of
 * its future standbys do.
 */
static StageObstacle
check_lag(const Turn *turn)
{
	int32		successor = turn->life.switchover.successor;
	uint64		limit_ns = (turn->life.switchover.gives_way ? GIVE_WAY_LAG_NS : LAG_LIMIT_NS) +
	2 * turn->published.raft.timings.heartbeat_interval_ns + turn->published.raft.slow_write_ns;
	XLogRecPtr	flushed = GetFlushRecPtr(NULL);
	const char *step = stage == STAGE_REPLAY ? "replay" : "receive";
	uint64		missing;
	int32		slow = successor;
	StageObstacle obstacle = {NULL};

	for (int32 id = 0; id < members_count(); id++)
	{
		LagWatch   *lag = &lags[id];
		bool		is_late = turn->now_ns - lag->milestone_ns > limit_ns;

		if (reached_by(turn, id) >= lag->milestone)
			set_lag_milestone(lag, turn->now_ns, !is_late);
		else if (is_late)
			lag->keeps_up = false;
		if (slow == successor && can_follow(turn, id) && !lag->keeps_up)
			slow = id;
	}
	if (!lags[successor].keeps_up)
		slow = successor;
	else if (count_missing_standbys(turn, true) == 0 || slow == successor)
		return obstacle;
	else
		obstacle.is_tolerable = has_standbys(turn, true);
	missing = flushed - Min(flushed, reached_by(turn, slow));
	obstacle.text = missing == 0 ? psprintf("Node %d has yet to %s WAL as fast as it is written.", slow, step) :
		psprintf("Node %d has yet to %s %llu kB of WAL.", slow, step, (unsigned long long) (missing + 1023) / 1024);
	if (turn->life.switchover.gives_way)
		obstacle.text = psprintf("%s  %s", obstacle.text, HEALTH_WORDS_LAG_REMEDY);
	return obstacle;
}

/*
 * Returns a sentence if the successor could not serve a replication slot, and otherwise NULL.
 *
 * That is no obstacle if no user has requested the switchover, because a primary that hands over by itself
 * has no better successor.  And missing WAL is no reason to keep the present primary if that lacks such WAL
 * as well.
 */
static const char *
check_slots(const Switchover *switchover)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;
	uint8		lacks = peer_status_lacks(status_table, switchover->successor);

	if (peer_status_lacks(status_table, guc_node_id) & LACKS_SLOT_WAL)
		lacks &= ~LACKS_SLOT_WAL;
	if (lacks == 0 || switchover->call_number == 0)
		return NULL;
	return psprintf("Node %d lacks %s: see its note.", switchover->successor,
					(lacks & LACKS_SLOT_COPY) ? "a copy of a replication slot" : "WAL that a replication slot needs");
}

/*
 * Returns an obstacle while another node holds the leader's permission to restart.  This needs checking only in
 * the first stage of a switchover's checks, because the ticker process grants no further restart once it has
 * asked for a switchover.
 */
static StageObstacle
check_restart(const RestartGrant *grant)
{
	StageObstacle obstacle = {NULL};

	if (grant->is_taken && !grant->is_for_switchover)
		obstacle.text = psprintf("The restart of node %d is not over.", grant->holder);
	return obstacle;
}

/*
 * Returns an obstacle if this server could not start again.  A trial that cannot be made, or that takes too long, is
 * none unless an earlier one has failed, because a switchover is also the remedy for a sick host.
 */
static StageObstacle
check_start(void)
{
	const StartTrial *trial = start_trial_result();
	StageObstacle obstacle = {NULL};

	if (trial->verdict == TRIAL_PENDING)
	{
		obstacle.text = "The primary has yet to finish a trial start.";
		obstacle.is_tolerable = !start_trial_has_failed();
	}
	else if (trial->verdict == TRIAL_FAILS)
	{
		obstacle.text = "The primary could not start again as a standby";
		obstacle.detail = trial->reason;
		obstacle.is_final = true;
	}
	return obstacle;
}

/*
 * Returns what keeps the present stage of the checks before a switchover from passing, if anything.  This
 * includes the conditions of earlier stages that must go on holding.
 */
static StageObstacle
check_stage(const Turn *turn)
{
	StageObstacle obstacle;

	if (stage == STAGE_RESTART)
		return check_restart(&turn->life.grant);
	obstacle = check_successor(turn);
	if (stage == STAGE_SESSIONS)
		return obstacle.text != NULL ? obstacle : check_sessions(turn);
	if (obstacle.text == NULL && (stage == STAGE_LOGIN || !has_standbys(turn, false)))
		obstacle = check_logins(turn);
	if (obstacle.text != NULL)
		return obstacle;
	if (stage == STAGE_START && !turn->life.switchover.gives_way)
		return check_start();
	obstacle.is_final = false;
	if (stage >= STAGE_START && restart_risk[0] != '\0' &&
		(!others_can_elect(&turn->published) || count_missing_standbys(turn, false) > 0))
	{
		obstacle.text = psprintf("The primary is needed as a standby, but might not restart because %s.", restart_risk);
		obstacle.is_tolerable = false;

		/*
		 * Refuse at once only if standbys are missing.  Missing votes are
		 * worth waiting for, since a node that has just restarted can vote
		 * again in a moment.
		 */
		obstacle.is_final = count_missing_standbys(turn, false) > 0;
		return obstacle;
	}
	if (stage == STAGE_RECEIVE && (obstacle.text = check_slots(&turn->life.switchover)) != NULL)
	{
		obstacle.is_tolerable = false;
		return obstacle;
	}
	if (stage == STAGE_RECEIVE || stage == STAGE_REPLAY)
		return check_lag(turn);
	if (stage == STAGE_CHECKPOINT && checkpoint != InvalidXLogRecPtr && !checkpoint_is_done(checkpoint))
	{
		/*
		 * The checkpoint may be skipped only if the others can do without
		 * this node.  Otherwise writes would wait for this server's crash
		 * recovery.
		 */
		obstacle.text = "The primary has not finished its checkpoint, and is needed as a standby.";
		obstacle.is_tolerable = others_can_elect(&turn->published) && count_missing_standbys(turn, true) == 0;
		if (obstacle.is_tolerable)
			obstacle.text = "The primary has not finished its checkpoint.";
	}
	if (stage == STAGE_TRANSACTIONS && sessions_count_watched() > 0 &&
		turn->now_ns - stage_ns < guc_drain_timeout_ms * CLOCK_NS_PER_MS)
	{
		obstacle.text = "Transactions are still running.";
		obstacle.is_tolerable = true;
	}
	return obstacle;
}

/*
 * Makes "next" the present stage of the checks before a switchover, and starts what it waits for, unless a
 * recent request to prepare the same switchover has done so already.
 */
static void
enter_stage(const Turn *turn, SwitchoverStage next)
{
	const Switchover *switchover = &turn->life.switchover;
	bool		is_prepared = turn->now_ns < prepared_until_ns && login_target == switchover->successor;

	stage = next;
	stage_ns = turn->now_ns;
	if (stage == STAGE_LOGIN)
	{
		const char *risk = start_check_find_risk();

		if (risk == NULL && switchover->gives_way && start_trial_has_failed())
			risk = "its last trial start has failed";
		strlcpy(restart_risk, risk != NULL ? risk : "", sizeof(restart_risk));
	}

	/*
	 * A primary that gives way is of no use as it is, and its trial could
	 * hang on the volume that is at fault.
	 */
	if (stage == STAGE_SESSIONS && !switchover->gives_way)
		start_trial_begin();
	if (stage == STAGE_RECEIVE && !switchover->gives_way && start_trial_result()->verdict == TRIAL_UNKNOWN)
		ereport(WARNING,
				(errmsg("could not test whether node %d would start again", guc_node_id),
				 errdetail_internal("%s", start_trial_result()->reason)));
	if (stage == STAGE_SESSIONS && !is_prepared)
	{
		prepared_until_ns = 0;
		login_target = switchover->successor;
		peer_login_ask(login_target);
	}
	if (stage == STAGE_RECEIVE || stage == STAGE_REPLAY)
	{
		for (int32 id = 0; id < members_count(); id++)
			set_lag_milestone(&lags[id], turn->now_ns, false);
	}

	/*
	 * A primary that gives way makes no checkpoint, which could hang on the
	 * very volume that is at fault.  For the same reason, this process no
	 * longer waits for the log.
	 */
	if (stage == STAGE_RESTART && switchover->gives_way)
		log_relay_begin();
	if (stage == STAGE_CHECKPOINT)
		checkpoint = !is_prepared && !switchover->gives_way && checkpoint_is_old() ?
			checkpoint_request() : InvalidXLogRecPtr;
	if (stage == STAGE_TRANSACTIONS)
		sessions_watch_transactions(false);
	if (stage == STAGE_REPLAY || stage == STAGE_DONE)
	{
		Switchover *shared = &lifecycle_lock()->switchover;

		if (shared->number == switchover->number)
		{
			shared->hurries_replay = true;
			shared->needs_own_vote = !others_can_elect(&turn->published);
		}
		shared_state_unlock();
	}
}

/* Logs what the stage that has just passed has waited for, as its status note says, if that took long. */
static void
log_long_stage(const Turn *turn)
{
	char		note[SHARED_NOTE_SIZE];

	if (turn->now_ns - stage_ns < NOTABLE_NS)
		return;
	failover_note_get(NOTE_SWITCHOVER, note);
	ereport(LOG,
			(errmsg("a switchover to node %d goes on after a wait of %.1f s", turn->life.switchover.successor,
					(double) (turn->now_ns - stage_ns) / CLOCK_NS_PER_S),
			 errdetail_internal("%s", note)));
}

/* Returns whether a switchover that is only to be checked or prepared is complete after the present stage. */
static bool
is_last_stage(SwitchoverGoal goal)
{
	return (goal == SWITCHOVER_CHECK && stage == STAGE_RECEIVE) ||
		(goal == SWITCHOVER_PREPARE && stage == STAGE_REPLAY);
}

/*
 * Cleans up while no switchover is requested: clears the switchover's status note, and ends the login checks
 * unless a switchover that was prepared in advance may still use their results.
 */
static void
end_attempt(const Turn *turn)
{
	failover_note_set(NOTE_SWITCHOVER, "");
	start_trial_cancel();
	if (login_target != RAFT_NO_NODE && turn->now_ns >= prepared_until_ns)
	{
		login_target = RAFT_NO_NODE;
		peer_login_ask(RAFT_NO_NODE);
	}
}

bool
switchover_check_advance(const Turn *turn)
{
	const Switchover *switchover = &turn->life.switchover;
	uint64		short_ns = Max(SHORT_LIMIT_NS, SHORT_HEARTBEATS * turn->published.raft.timings.heartbeat_interval_ns);

	if (switchover->goal == SWITCHOVER_NONE)
		end_attempt(turn);
	if (switchover->goal == SWITCHOVER_NONE || switchover->verdict == SWITCHOVER_REFUSED ||
		(switchover->verdict == SWITCHOVER_READY && switchover->goal != SWITCHOVER_RESIGN))
		return false;
	if (attempt != switchover->number)
		enter_stage(turn, STAGE_RESTART);
	attempt = switchover->number;

	while (stage != STAGE_DONE)
	{
		StageObstacle obstacle = check_stage(turn);
		bool		is_short = stage >= STAGE_SESSIONS && stage <= STAGE_RECEIVE;
		bool		is_over = turn->now_ns - stage_ns >= (is_short ? short_ns : LONG_LIMIT_NS);

		if (obstacle.text != NULL && !(is_over && obstacle.is_tolerable))
		{
			if (is_over || obstacle.is_final)
				refuse(switchover, obstacle.text, obstacle.detail);
			else
				failover_note_set(NOTE_SWITCHOVER,
								  psprintf("A switchover to node %d waits: %c%s", switchover->successor,
										   pg_tolower((unsigned char) obstacle.text[0]), obstacle.text + 1));
			return false;
		}
		log_long_stage(turn);
		if (is_last_stage(switchover->goal))
		{
			bool		delays_writes = do_writes_need_this_node(turn);

			if (switchover->goal == SWITCHOVER_PREPARE)
				prepared_until_ns = turn->now_ns + PREPARED_NS;
			LIFECYCLE_SET(switchover_delays_writes, delays_writes);
			switchover_check_conclude(switchover, SWITCHOVER_READY);
			return false;
		}
		enter_stage(turn, stage + 1);
	}
	failover_note_set(NOTE_SWITCHOVER, "");

	/*
	 * Forget the attempt, so that the checks start from the beginning if the
	 * handover fails and the primary goes on serving.
	 */
	attempt = 0;
	return true;
}
