/*-------------------------------------------------------------------------
 *
 * health_watch.c
 *		Makes a leader that makes no progress for its clients give way, if that helps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/health/health_words.h"
#include "failover/health/standby_sessions.h"
#include "failover/server/availability_facts.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "pipeline/health_watch.h"
#include "pipeline/slow_watch.h"
#include "port/clock.h"
#include "shared/members.h"
#include "shared/shared_state.h"

#define SAMPLE_INTERVAL_NS		(150 * CLOCK_NS_PER_MS)

/*
 * A new leader waits this long before its first sample, since the probes'
 * processes and syncs would slow down its promotion.
 */
#define FIRST_SAMPLE_NS			CLOCK_NS_PER_S

/* The failover worker hangs if it has not passed through its loop for this long. */
#define WORKER_HANGS_NS			(5 * CLOCK_NS_PER_S)

/* A successor would commit soon if the standbys need no more seconds than this to catch up. */
#define SHORT_LAG				2.0

/* With pg_leader.stall_timeout off or longer, a trouble is reported as if it had this value. */
#define REPORT_LIMIT_NS			(10 * CLOCK_NS_PER_S)

/*
 * The other nodes are asked to measure themselves when a trouble has lasted
 * for the time limit divided by ASK_DIVISOR, so that their answers arrive in
 * time.  It is shown in the note after the limit divided by NOTE_DIVISOR.
 */
#define ASK_DIVISOR				4
#define NOTE_DIVISOR			2

/* A follower's own trouble counts when it has lasted for the time limit divided by this. */
#define ANSWER_DIVISOR			5

#define STATUS_TABLE	(&shared_state->failover.status_table)

typedef enum Watch
{
	WATCH_NONE,
	WATCH_AS_LEADER,
	WATCH_FOR_LEADER
} Watch;

static Watch watch = WATCH_NONE;
static uint64 began_ns;
static HealthProbes probes;

/* State of a leader. facts.nodes has the other nodes' latest answers. */
static GiveWayFacts facts;
static GiveWayMemory memory;
static HealthFault fault;		/* what facts.trouble was taken from */
static GiveWayVerdict verdict = STAY_WELL;
static HealthTrouble logged_trouble;	/* the trouble that was last logged */
static uint32 logged_verdicts;	/* a bit for each verdict logged for that
								 * trouble */
static bool has_hastened_shutdown;
static HealthTrouble resigned_for;	/* why this node resigned; kept until it
									 * leads again */

/* State of a follower: the leader's latest report, and this node's answer. */
static RaftLeaderReport heard;
static HealthTrouble heard_trouble; /* the trouble for which the last leader
									 * resigned */
static uint64 heard_ns;
static SessionTarget asked_target;
static NodeHealth answer = {.answer = RAFT_ANSWER_PENDING};

/* ----------
 * Datagrams
 * ----------
 */

/*
 * Returns what this leader asks the other nodes to measure about themselves, which depends on the
 * trouble that this leader has in serving clients.
 */
static RaftQuestion
own_question(void)
{
	if (watch != WATCH_AS_LEADER || facts.nascent == TROUBLE_NONE || facts.nascent == TROUBLE_STOPPING ||
		facts.nascent == TROUBLE_EXHAUSTED)
		return RAFT_QUESTION_NONE;
	return RAFT_QUESTION_FAULTS;
}

void
health_watch_tell(RaftMessage *message)
{
	slow_watch_count(message);
	if (message->type == RAFT_MESSAGE_RESIGN || message->type == RAFT_MESSAGE_TIMEOUT_NOW)
		message->of_leader.trouble = (uint8) resigned_for;
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		message->of_leader.question = (uint8) own_question();
	if (message->type == RAFT_MESSAGE_HEARTBEAT && facts.nascent == TROUBLE_TARGET)
	{
		message->of_leader.failing_database = probes.session.failing_target.database;
		message->of_leader.failing_role = probes.session.failing_target.role;
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		message->of_follower.answer = (uint8) answer.answer;
		message->of_follower.severity = answer.severity;
	}

	/*
	 * A standby without free disk space ranks last among the successors, as
	 * it could not finish its promotion.
	 */
	if (message->data_state == RAFT_DATA_STANDBY && peer_status_room(STATUS_TABLE, guc_node_id) >= RAFT_ROOM_TAKEN)
		message->flags |= RAFT_FLAG_RANKS_LAST;
}

void
health_watch_learn(const RaftMessage *message)
{
	slow_watch_learn(message);
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		NodeHealth *node = &facts.nodes[message->from];

		node->answer = (RaftAnswer) message->of_follower.answer;
		node->severity = message->of_follower.severity;
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
	{
		heard = message->of_leader;
		heard_trouble = TROUBLE_NONE;
		heard_ns = clock_now_ns();
	}
	else if (message->of_leader.trouble != TROUBLE_NONE)
		heard_trouble = (HealthTrouble) message->of_leader.trouble;
}

/*
 * While this leader has trouble serving clients, sets the flag in a peer's message that makes the
 * peer the last choice as a successor, if it would not serve them better.  A peer that would serve
 * better has the flag cleared instead, whatever it was set for, but only if some other voter is no
 * better, since otherwise the flag is what tells the peers apart.
 */
void
health_watch_rank(RaftMessage *message)
{
	bool		one_is_no_better = false;

	if (own_question() == RAFT_QUESTION_NONE || message->from < 0 || message->from >= RAFT_MAX_NODES)
		return;
	for (int32 id = 0; id < facts.node_count; id++)
		one_is_no_better |= facts.nodes[id].confirms && id != guc_node_id && memory.better_since_ns[id] == 0;
	if (memory.better_since_ns[message->from] == 0)
		message->flags |= RAFT_FLAG_RANKS_LAST;
	else if (one_is_no_better)
		message->flags &= ~RAFT_FLAG_RANKS_LAST;
}

/* ----------
 * A follower that is asked
 * ----------
 */

/*
 * Shows the trouble that this node has in serving clients, and any reason for staying the leader,
 * in the column "note" of pg_leader_status.
 */
static void
post_note(HealthFault shown, const char *reason)
{
	PostedNote	note = {health_words_finding(shown.trouble), health_words_trouble(&probes, shown)};

	if (reason[0] != '\0')
		note.text = psprintf("%s  %s", note.text, reason);
	failover_note_post(NOTE_SERVICE, note);
}

/*
 * Samples this follower's health, and prepares the answer to a troubled leader's question whether
 * this node would serve clients better, once the first results are old enough to count.  A trouble
 * counts sooner here than on the leader, since a transient one only makes the leader wait.
 */
static void
watch_for_leader(uint64 now_ns, uint64 limit_ns)
{
	const Health *health = &probes.health;
	uint64		counts_ns = limit_ns / ANSWER_DIVISOR;
	bool		is_checked = now_ns - began_ns >= limit_ns ||
	(probes.complete_ns != 0 && health->last.now_ns - probes.complete_ns >= counts_ns);

	health_probes_sample(&probes, now_ns, limit_ns);
	if (is_checked)
	{
		HealthFault own = health_fault(health, counts_ns);

		answer.answer = RAFT_ANSWER_GIVEN;
		answer.severity = own.trouble == TROUBLE_EXHAUSTED ? HEALTH_SEVERITY_SERVER : own.severity;
	}
	post_note(health_fault(health, limit_ns / NOTE_DIVISOR), "");
}

/* ----------
 * The leader
 * ----------
 */

/*
 * Returns when the last measurement began that has shown this leader's trouble.  A round of test writes
 * can fall into the middle of DROP TABLESPACE, and on a busy disk its result stands for long.
 */
static uint64
last_measured_ns(uint64 now_ns)
{
	const DiskRound *round = &probes.disk->round;

	if (fault.trouble == TROUBLE_DISK && fault.severity < HEALTH_SEVERITY_TABLESPACE_HANGS && round->error == ENOENT)
		return round->began_ns;
	return fault.trouble == TROUBLE_TARGET ? probes.session.target_tried_ns : now_ns;
}

/*
 * Fills in the facts about this leader's own health, for give_way_decide(), which decides whether
 * it should resign.
 */
static void
collect_own_facts(uint64 now_ns, uint64 limit_ns)
{
	const Health *health = &probes.health;
	HealthFault nascent;

	fault = health_fault(health, limit_ns);
	nascent = fault.trouble != TROUBLE_NONE ? fault : health_fault(health, limit_ns / ASK_DIVISOR);
	facts.now_ns = now_ns;
	facts.limit_ns = guc_stall_timeout_ms == 0 ? 0 : limit_ns;
	facts.own_id = guc_node_id;
	facts.is_opening = facts.is_opening && lifecycle_write_status() != WRITES_TAKEN;
	facts.serves_well = health_has_committed(health, CLOCK_NS_PER_S);
	facts.trouble = fault.trouble;
	facts.nascent = nascent.trouble;
	facts.write_hangs = fault.hung_write != HEALTH_NO_WRITE;
	facts.measured_ns = last_measured_ns(now_ns);
	facts.still_commits = health_still_commits(health, limit_ns);
	facts.can_switch_over =
		clock_elapsed_ns(pg_atomic_read_u64(&shared_state->failover.turned_ns), now_ns) < WORKER_HANGS_NS;
	facts.nodes[guc_node_id].severity = nascent.severity;
}

/* Returns whether the standbys are known to catch up soon. */
static bool
is_lag_short(const ReplayForecast *forecast)
{
	return forecast->catch_up.lag >= 0 && forecast->catch_up.lag <= SHORT_LAG;
}

/* Returns whether the successor could take over, and a failover would hardly wait for the standbys. */
static bool
is_successor_ready(const PublishedState *published)
{
	const ReplayForecast *forecast = &published->replay;
	Verdict		verdicts[RAFT_MAX_NODES];

	return facts.successor != RAFT_NO_NODE && forecast->has_successor && is_lag_short(forecast) &&
		availability_facts_verdicts(published, verdicts) && verdicts[facts.successor].takeover != TAKEOVER_NO;
}

/*
 * Fills in the facts about the other nodes, for give_way_decide(), which decides whether this
 * leader should resign.
 */
static void
collect_cluster_facts(const Drive *drive, const PublishedState *published, uint64 now_ns, uint64 limit_ns)
{
	const RaftPosition nothing = {0, 0};
	RaftPosition needed = database_needed_position(&drive->view);
	RaftPosition old = needed;
	RaftPeerView peer;

	if (!guc_commit_quorum)
		old.lsn = give_way_old_commits(&memory, needed.lsn, now_ns);
	facts.is_replaceable = facts.trouble != TROUBLE_NONE && raft_is_replaceable(drive->node, &nothing);

	/*
	 * In a smart shutdown the successor need not have any particular WAL yet,
	 * because the shutdown ends in a switchover that gives it all.
	 */
	facts.lacks_commits = facts.is_replaceable && !raft_is_replaceable(drive->node, &needed) &&
		!(facts.trouble == TROUBLE_STOPPING && health_is_in_smart_shutdown(&probes.health));
	facts.lacks_old_commits = facts.lacks_commits && !raft_is_replaceable(drive->node, &old);
	facts.is_paused = drive->view.is_paused;
	facts.successor = drive->view.successor;
	facts.is_successor_ready = facts.is_replaceable && !facts.can_switch_over && is_successor_ready(published);
	facts.node_count = 0;
	for (int32 id = 0; raft_peer_view(drive->node, id, &peer); id++)
	{
		/*
		 * Allow for old acknowledgements, since a lossy link leaves gaps
		 * between them.
		 */
		bool		follows = peer.data_state == RAFT_DATA_STANDBY && peer.acknowledged_ns != 0 &&
		clock_elapsed_ns(peer.acknowledged_ns, now_ns) < limit_ns / NOTE_DIVISOR;

		facts.nodes[id].confirms = members_role(id) == RAFT_NODE_VOTER && (follows || id == guc_node_id);
		facts.nodes[id].room = peer_status_room(STATUS_TABLE, id);
		facts.node_count++;
	}
}

/*
 * Turns a smart shutdown into a fast one, once.  A fast shutdown includes a
 * switchover, in which the successor gets all WAL.
 */
static void
hasten_shutdown(void)
{
	if (has_hastened_shutdown)
		return;
	has_hastened_shutdown = true;
	(void) kill(PostmasterPid, SIGINT);
	ereport(LOG,
			(errmsg("node %d changes its smart shutdown to a fast shutdown", guc_node_id),
			 errdetail("It accepts no connections, and another node can take over.")));
}

void
health_watch_observe_resignation(void)
{
	resigned_for = facts.trouble;
	ereport(LOG,
			(errmsg("node %d resigns because it cannot serve clients", guc_node_id),
			 facts.trouble != TROUBLE_NONE ? errdetail("%s", health_words_trouble(&probes, fault)) : 0));
}

/* Resigns at once because of this node's present trouble. */
static void
resign(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {.type = RAFT_INPUT_STEP_DOWN,.of.reason = RAFT_REASON_UNHEALTHY};

	if (drive_feed(drive, &input) == RAFT_OK)
	{
		health_watch_observe_resignation();
		if (facts.lacks_commits)
			ereport(LOG,
					(errmsg("the last commits of node %d may be lost", guc_node_id),
					 errdetail("No standby has confirmed all of its WAL, and pg_leader.commit_quorum is off.")));
	}
	carry_out();
}

/*
 * Logs what this leader does about its trouble, short of resigning, once for each trouble and verdict.  Also
 * logs when the trouble has ended.
 */
static void
log_verdict(void)
{
	if (facts.nascent == TROUBLE_NONE && logged_trouble != TROUBLE_NONE && !probes.health.last.is_stopping)
		ereport(LOG,
				(errmsg("node %d can serve clients again", guc_node_id)));
	if (facts.nascent == TROUBLE_NONE || (verdict != STAY_WELL && facts.trouble != logged_trouble))
	{
		logged_trouble = facts.trouble;
		logged_verdicts = 0;
	}
	if (verdict == STAY_WELL || (logged_verdicts & 1 << verdict) != 0)
		return;
	logged_verdicts |= 1 << verdict;
	ereport(LOG,
			(errmsg("node %d cannot serve clients", guc_node_id),
			 errdetail("%s  %s", health_words_trouble(&probes, fault), health_words_verdict(facts.trouble, verdict))));
}

/*
 * Returns the WAL that the successor has to receive, lest a resignation lose it.  The forecast leaves that out,
 * because a failover would not wait for it.
 */
static ReplayWait
find_unreceived(const Drive *drive)
{
	RaftPosition needed = database_needed_position(&drive->view);
	ReplayWait	wait = {.node_id = facts.successor,.is_for_receipt = true};
	RaftPeerView peer;

	if (facts.successor != RAFT_NO_NODE && raft_peer_view(drive->node, facts.successor, &peer))
		wait.backlog = needed.lsn - Min(needed.lsn, peer.position.lsn);
	return wait;
}

/* Returns what this leader does about its trouble.  A switchover has a note of its own for the lag that it awaits. */
static const char *
explain_verdict(const Drive *drive, const ReplayForecast *forecast)
{
	ReplayWait	wait = {0};

	if (verdict == STAY_AHEAD)
		wait = find_unreceived(drive);
	else if (verdict == STAY_UNREADY && facts.still_commits && !facts.can_switch_over && !is_lag_short(forecast))
		wait = forecast->catch_up;
	return wait.backlog > 0 ? health_words_lag(&wait) : health_words_verdict(facts.trouble, verdict);
}

/*
 * Samples this leader's health, and acts on the verdict: it stays, hastens a smart shutdown, or resigns.
 * switchover_request_watch() picks up the verdict that asks for a switchover.
 */
static void
watch_as_leader(Drive *drive, DatabaseCarryOut carry_out, const PublishedState *published, uint64 now_ns,
				uint64 limit_ns)
{
	HealthFault shown;

	health_probes_sample(&probes, now_ns, limit_ns);
	collect_own_facts(now_ns, limit_ns);
	collect_cluster_facts(drive, published, now_ns, limit_ns);
	verdict = give_way_decide(&memory, &facts);

	shown = verdict != STAY_WELL ? fault : health_fault(&probes.health, Min(limit_ns, REPORT_LIMIT_NS) / NOTE_DIVISOR);
	post_note(shown, explain_verdict(drive, &published->replay));
	slow_watch(drive, &probes, shown.trouble != TROUBLE_NONE, limit_ns);
	if (verdict != GIVE_WAY_AT_ONCE)
		log_verdict();
	else if (facts.trouble == TROUBLE_STOPPING && health_is_in_smart_shutdown(&probes.health))
		hasten_shutdown();
	else
		resign(drive, carry_out);
}

int32
health_watch_successor(void)
{
	return verdict == GIVE_WAY_BY_SWITCHOVER ? facts.successor : RAFT_NO_NODE;
}

bool
health_watch_prefers(int32 successor)
{
	return give_way_goes_on(&memory, verdict, successor);
}

/* ----------
 * Both
 * ----------
 */

/*
 * Switches between watching this node's health as the leader, watching it at the leader's request,
 * and not watching it, and resets the measurements.  The warning in the column "note" is cleared,
 * except on a primary that has resigned, which keeps it until it restarts.
 */
static void
change_watch(Watch next, const RaftView *view, uint64 now_ns)
{
	watch = next;
	began_ns = now_ns;
	health_probes_begin(&probes, next == WATCH_FOR_LEADER, asked_target);
	memset(&answer, 0, sizeof(answer));
	memset(&facts, 0, sizeof(facts));
	answer.answer = RAFT_ANSWER_PENDING;
	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
		facts.nodes[id].answer = RAFT_ANSWER_PENDING;
	logged_trouble = TROUBLE_NONE;
	verdict = STAY_WELL;
	slow_watch_reset();
	if (next == WATCH_AS_LEADER)
	{
		give_way_begin(&memory, heard_trouble, now_ns);
		heard_trouble = resigned_for = TROUBLE_NONE;
		facts.is_opening = true;
		memset(&heard, 0, sizeof(heard));
	}
	if (!view->must_stop)
		failover_note_set(NOTE_SERVICE, "");
}

void
health_watch(Drive *drive, DatabaseCarryOut carry_out, const PublishedState *published)
{
	const RaftView *view = &drive->view;
	uint64		now_ns = clock_now_ns();
	uint64		limit_ns = guc_stall_timeout_ms == 0 ? REPORT_LIMIT_NS : database_stall_timeout_ns(view);
	Watch		wanted = WATCH_NONE;
	SessionTarget target = {0};

	if (view->role == RAFT_LEADER)
		wanted = WATCH_AS_LEADER;
	else if (heard.question == RAFT_QUESTION_FAULTS && now_ns - heard_ns < limit_ns / NOTE_DIVISOR)
	{
		wanted = WATCH_FOR_LEADER;
		target.database = heard.failing_database;
		target.role = heard.failing_role;
	}
	if (wanted != watch || target.database != asked_target.database || target.role != asked_target.role)
	{
		asked_target = target;
		change_watch(wanted, view, now_ns);
	}
	standby_sessions_watch(view, watch != WATCH_NONE, now_ns);

	if (watch == WATCH_NONE || now_ns - probes.health.last.now_ns < SAMPLE_INTERVAL_NS)
		return;
	if (watch == WATCH_FOR_LEADER)
		watch_for_leader(now_ns, limit_ns);
	else if (now_ns - view->since_ns >= FIRST_SAMPLE_NS)
		watch_as_leader(drive, carry_out, published, now_ns, limit_ns);
}
