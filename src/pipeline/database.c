/*-------------------------------------------------------------------------
 *
 * database.c
 *		What the ticker does for a replicated database.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "compat.h"
#include "config.h"
#include "failover/commit/commits.h"
#include "failover/commit/walsenders.h"
#include "failover/data/position.h"
#include "failover/stream/conninfo.h"
#include "lib/stringinfo.h"
#include "pipeline/database.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/backend_status.h"
#include "utils/timestamp.h"

void
database_set_commit_rule(void *context, const RaftCommitRule *rule)
{
	commit_queue_set_rule(rule);
}

void
database_add_confirmation(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->from >= 0 && message->from < RAFT_MAX_NODES)
		message->confirmed_lsn = walsenders_confirmed_by(message->from, message->incarnation);
	peer_status_rank(&shared_state->failover.status_table, message);
}

void
database_tell_state(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {RAFT_INPUT_DATA};
	const RaftView *view = &drive->view;
	bool		is_outdated;

	commit_queue_follow_rule();
	position_read(&input.of.data);

	/*
	 * WAL may have come after the last heartbeat.  A node that does not vote
	 * would never read its position again, but a force compares it.
	 */
	is_outdated = view->leader_id == RAFT_NO_NODE && input.of.data.state == RAFT_DATA_STANDBY &&
		raft_compare_positions(&input.of.data.position, &view->data.position) != 0;
	if (input.of.data.state == view->data.state && !is_outdated)
		return;
	(void) drive_feed(drive, &input);
	carry_out();
}

/*
 * Once a promotion is granted, shared memory says so for the rest of the server's
 * life, which the next ticker has to know.
 */
void
database_serve_promotion(Drive *drive, DatabaseCarryOut carry_out)
{
	FailoverState *failover = &shared_state->failover;
	uint64		timeline = lifecycle_read().asked_timeline;
	RaftInput	input = {RAFT_INPUT_PROMOTE};

	if (timeline == 0)
		return;
	if (timeline == drive->view.promote_to)
	{
		position_read(&input.of.data);
		if (drive_feed(drive, &input) == RAFT_OK)
			pg_atomic_write_u64(&failover->granted_timeline, timeline);
		carry_out();
	}
	LIFECYCLE_SET(asked_timeline, 0);
	ConditionVariableBroadcast(&shared_state->changed);
}

void
database_mark_data(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {RAFT_INPUT_MARK_DATA};

	if (!lifecycle_has(GATE_MARK) || lifecycle_read().is_marked)
		return;
	(void) drive_feed(drive, &input);
	carry_out();
	if (!drive->view.data_mark.is_set)
		return;
	LIFECYCLE_SET(is_marked, true);
	ConditionVariableBroadcast(&shared_state->changed);
}

void
database_resume_mark(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {RAFT_INPUT_MARK_DATA};

	if (!lifecycle_has(GATE_MARK))
		return;
	(void) drive_feed(drive, &input);
	carry_out();
}

/*
 * Standbys tell their positions with each heartbeat only, so a shorter time than an
 * election timeout would show nothing.
 */
uint64
database_stall_timeout_ns(const RaftView *view)
{
	return Max(config_stall_timeout_ms * CLOCK_NS_PER_MS, view->timings.election_timeout_min_ns);
}

RaftPosition
database_needed_position(const RaftView *view)
{
	RaftPosition needed = {.lsn = pg_atomic_read_u64(&shared_state->failover.without_quorum)};

	if (needed.lsn != 0)
		needed.timeline = view->term;
	return needed;
}

void
database_end_stall(Drive *drive, DatabaseCarryOut carry_out)
{
	FailoverState *failover = &shared_state->failover;
	RaftPosition needed = database_needed_position(&drive->view);
	uint64		timeout_ns = database_stall_timeout_ns(&drive->view);
	RaftInput	input = {RAFT_INPUT_STEP_DOWN};

	if (drive->view.data.state != RAFT_DATA_PRIMARY)
		return;
	if (!config_commit_quorum)
	{
		RaftData	data;

		position_read(&data);
		pg_atomic_write_u64(&failover->without_quorum, data.position.lsn);
		return;
	}
	if (config_stall_timeout_ms == 0 || !raft_is_stalled(drive->node, timeout_ns, &needed))
		return;
	input.of.reason = RAFT_REASON_STALLED;
	if (drive_feed(drive, &input) == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d resigns because its standbys receive no WAL", config_node_id),
				 errdetail("A majority of the nodes answers, but has received nothing for longer than pg_leader.stall_timeout."),
				 errhint("The logs of the standbys say why.  Check that they can connect to this server.")));
	carry_out();
}

bool
database_is_replaced(const RaftDurable *durable)
{
	/* A node that is alone would have nobody to catch up with. */
	if (membership_is_stored(&durable->membership) ? membership_is_only(&durable->membership, config_node_id) : config_peers.count == 1)
		return false;
	return durable->standing == RAFT_MEMBER && !durable->data_mark.is_set &&
		lifecycle_read().is_copy;
}

/*
 * Raft's commitIndex.  It may be too low, never too high: so the heartbeat's own
 * position stands in for a later one, and one too far behind is left out.
 */
static uint32
commit_distance(const RaftMessage *heartbeat)
{
	XLogRecPtr	committed;
	uint64		distance;

	if (heartbeat->data_state != RAFT_DATA_PRIMARY)
		return 0;
	committed = walsenders_committed();
	distance = heartbeat->position.lsn - Min(committed, heartbeat->position.lsn);
	if (XLogRecPtrIsInvalid(committed) || distance >= PG_UINT32_MAX)
		return 0;
	return (uint32) distance + 1;
}

static uint32
replay_backlog(const RaftMessage *ack)
{
	XLogRecPtr	replayed = position_lag_begin(GetXLogReplayRecPtr(NULL), ack->position.lsn);

	if (ack->data_state != RAFT_DATA_STANDBY || ack->position.lsn <= replayed)
		return 0;
	return (uint32) Min(ack->position.lsn - replayed, PG_UINT32_MAX);
}

bool
database_complete_message(const RaftView *view, RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
	{
		Switchover	switchover = lifecycle_read().switchover;

		message->commit_distance = commit_distance(message);
		if (switchover.goal != SWITCHOVER_NONE && switchover.hurries_replay)
			message->nonce = RAFT_REPLAY_NOW;
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		message->replay_backlog = replay_backlog(message);

	/* After a cold start, the others would take it for recovering, and wait. */
	if (message->data_state == RAFT_DATA_UNKNOWN &&
		(view->data_mark.is_set || lifecycle_read().state == SERVER_FOREIGN))
		message->flags |= RAFT_FLAG_RANKS_LAST;

	/* As the primary, it could not serve every consumer. */
	if (message->data_state == RAFT_DATA_STANDBY &&
		peer_status_lacks(&shared_state->failover.status_table, config_node_id) != 0)
		message->flags |= RAFT_FLAG_RANKS_LAST;
	return message->type != RAFT_MESSAGE_TERM_REPORT || bootstrap_complete(view, message);
}

/* What a deposed primary says is committed is so all the same. */
void
database_read_message(const RaftMessage *message, RaftPosition *committed)
{
	RaftPosition position = message->position;

	if (message->type == RAFT_MESSAGE_HEARTBEAT && (message->nonce & RAFT_REPLAY_NOW) != 0 &&
		message->database == GetSystemIdentifier())
	{
		LIFECYCLE_SET(replay_now_ns, clock_now_ns());
		ConditionVariableBroadcast(&shared_state->changed);
	}
	if (message->commit_distance == 0 || message->commit_distance > position.lsn ||
		position.timeline != message->subject_term ||
		message->database != GetSystemIdentifier())
		return;
	position.lsn -= message->commit_distance - 1;
	if (raft_compare_positions(&position, committed) > 0)
		*committed = position;
}

/* ----------------------------------------------------------------
 * Keeps a new cluster from forming while its nodes' data has diverged.
 * ----------------------------------------------------------------
 */

/* So many fit into CONFLICT_NOTE_SIZE, with the remedy. */
#define NAMED_CONFLICTS_MAX		3

/* The latest TERM_REPORT of each peer, passed or not; type 0: none yet. */
static RaftMessage reports[RAFT_MAX_NODES];

static bool
is_bootstrapping(const RaftView *view)
{
	return view->standing < RAFT_MEMBER;
}

/* Only a member records a promise, and a change of the cluster's size keeps it. */
static bool
was_member(const RaftView *view)
{
	return view->max_promise_ns != 0;
}

/* Positions in another database mean nothing; the core deals with such a node. */
static bool
is_same_database(const RaftMessage *report)
{
	return report->database == GetSystemIdentifier();
}

/*
 * What this server's WAL holds at the position of that node.  NULL: the failover
 * worker has been asked, and has not answered yet.
 */
static const WalProbe *
probe_wal(int32 node_id, const RaftPosition *position)
{
	WalProbe   *probe = &shared_state->failover.wal_probes[node_id];
	uint32		state = pg_atomic_read_u32(&probe->state);

	if (state == WAL_PROBE_ASKED)
		return NULL;
	pg_read_barrier();
	if (state == WAL_PROBE_ANSWERED && raft_compare_positions(&probe->position, position) == 0)
		return probe;
	probe->position = *position;
	pg_write_barrier();
	pg_atomic_write_u32(&probe->state, WAL_PROBE_ASKED);
	ConditionVariableBroadcast(&shared_state->changed);
	return NULL;
}

/* ----------
 * Comparing
 * ----------
 */

static bool
knows_all_positions(void)
{
	for (int id = 0; id < members_count(); id++)
	{
		if (id != config_node_id && !raft_is_known(&reports[id].position))
			return false;
	}
	return true;
}

/*
 * Is there a node that is better placed to compare?  It has more WAL, or as much
 * and is the original, whereas a base backup has no WAL from before its start.
 */
static bool
has_better_judge(const WalProbe *own)
{
	for (int id = 0; id < members_count(); id++)
	{
		const RaftMessage *report = &reports[id];
		int			order = raft_compare_positions(&report->position, &own->position);

		if (report->data_state != RAFT_DATA_STANDBY || !is_same_database(report))
			continue;
		if (order > 0 ||
			(order == 0 && own->is_base_backup && report->wal_origin != WAL_ORIGIN_BASE_BACKUP))
			return true;
	}
	return false;
}

/*
 * If a former member is on this node's timeline, an elected leader began it, and had
 * every acknowledged commit.  WAL beyond the fork is what a crash left, and is rewound.
 */
static bool
is_timeline_elected(const RaftView *view)
{
	for (int id = 0; id < members_count(); id++)
	{
		if (reports[id].wal_origin == WAL_ORIGIN_MEMBER && is_same_database(&reports[id]) &&
			reports[id].position.timeline == view->data.position.timeline)
			return true;
	}
	return was_member(view);
}

/* Compare a peer's latest report with this server's WAL.  False: not possible yet. */
static bool
compare(const RaftView *view, int32 peer_id, WalConflict *conflict)
{
	const RaftMessage *report = &reports[peer_id];
	const WalProbe *own;
	const WalProbe *there;
	int			order = raft_compare_positions(&report->position, &view->data.position);

	*conflict = WAL_CONFLICT_NONE;
	if (report->wal_digest == 0 || !is_same_database(report))
		return true;
	if (view->data.state != RAFT_DATA_STANDBY)
		return false;
	if (order > 0)
		return true;			/* the peer compares */

	own = probe_wal(config_node_id, &view->data.position);
	there = order == 0 ? own : probe_wal(peer_id, &report->position);
	if (own == NULL || there == NULL)
		return false;
	if (there->digest != 0)
	{
		if (there->digest != report->wal_digest)
			*conflict = WAL_CONFLICT_DIVERGED;
		return true;
	}

	/* The WAL is gone, but the peer cannot have written any by itself. */
	if (there->is_on_history &&
		(report->wal_origin == WAL_ORIGIN_BASE_BACKUP || report->wal_origin == WAL_ORIGIN_MEMBER))
		return true;

	/* The rest is for the node whose data the cluster would keep. */
	if (has_better_judge(own))
		return true;
	if (!knows_all_positions())
		return false;
	if (there->is_on_history)
		*conflict = WAL_CONFLICT_UNVERIFIABLE;
	else if (!is_timeline_elected(view))
		*conflict = WAL_CONFLICT_DIVERGED;
	return true;
}

static WalConflict
conflict_with(const RaftView *view, int32 peer_id)
{
	WalConflict conflict;

	(void) compare(view, peer_id, &conflict);
	return conflict;
}

bool
bootstrap_admit(const RaftView *view, const RaftMessage *message)
{
	WalConflict conflict;

	if (message->type != RAFT_MESSAGE_TERM_REPORT || !is_bootstrapping(view))
		return true;
	reports[message->from] = *message;
	return compare(view, message->from, &conflict) && conflict == WAL_CONFLICT_NONE;
}

bool
bootstrap_complete(const RaftView *view, RaftMessage *report)
{
	const WalProbe *own;

	if (report->standing >= RAFT_MEMBER)
		return true;
	if (was_member(view))
		report->wal_origin = WAL_ORIGIN_MEMBER;

	/* Its position is not known, or is the bound of marked data. */
	if (report->data_state != RAFT_DATA_STANDBY)
		return true;
	own = probe_wal(config_node_id, &report->position);
	if (own == NULL)
		return false;
	report->wal_digest = own->digest;
	if (own->is_base_backup && !was_member(view))
		report->wal_origin = WAL_ORIGIN_BASE_BACKUP;

	/* There is room for one conflict: the addressee's own, if it has one. */
	for (int i = 0; i < members_count() && report->conflict == WAL_CONFLICT_NONE; i++)
	{
		int32		id = (report->to + i) % members_count();

		report->conflict = conflict_with(view, id);
		if (report->conflict != WAL_CONFLICT_NONE)
			report->conflict_node = id;
	}
	return true;
}

/* ----------
 * Reporting
 * ----------
 */

/* What "finder", this node or a peer, has found out about "other". */
static WalConflict
found_by(const RaftView *view, int32 finder, int32 other)
{
	if (finder == config_node_id)
		return conflict_with(view, other);
	return reports[finder].conflict_node == other ?
		(WalConflict) reports[finder].conflict : WAL_CONFLICT_NONE;
}

static void
describe_conflicts(const RaftView *view, StringInfo out)
{
	int			count = 0;

	for (int one = 0; one < members_count(); one++)
	{
		for (int other = one + 1; other < members_count(); other++)
		{
			WalConflict by_one = found_by(view, one, other);
			WalConflict by_other = found_by(view, other, one);
			const char *separator = count > 0 ? "; " : "";

			if (by_one == WAL_CONFLICT_NONE && by_other == WAL_CONFLICT_NONE)
				continue;
			if (++count > NAMED_CONFLICTS_MAX)
				continue;
			if (by_one == WAL_CONFLICT_DIVERGED || by_other == WAL_CONFLICT_DIVERGED)
				appendStringInfo(out, "%snodes %d and %d have written independently of each other",
								 separator, one, other);
			else
				appendStringInfo(out, "%snode %d may have written independently of node %d, which no longer has the WAL to compare",
								 separator, by_one != WAL_CONFLICT_NONE ? other : one,
								 by_one != WAL_CONFLICT_NONE ? one : other);
		}
	}
	if (count > NAMED_CONFLICTS_MAX)
		appendStringInfo(out, "; and %d more", count - NAMED_CONFLICTS_MAX);
}

void
bootstrap_report(const RaftView *view, char note[CONFLICT_NOTE_SIZE])
{
	static LogLimit limit;
	StringInfoData conflicts;
	const char *text;
	uint64		suppressed;

	if (!is_bootstrapping(view))
	{
		note[0] = '\0';
		return;
	}

	/* Have the digest ready when the first peer asks. */
	if (view->data.state == RAFT_DATA_STANDBY)
		(void) probe_wal(config_node_id, &view->data.position);

	initStringInfo(&conflicts);
	describe_conflicts(view, &conflicts);
	if (conflicts.len == 0)
	{
		note[0] = '\0';
		return;
	}
	text = psprintf("%s: decide which node's data to keep, and replace the other's with a base backup of it",
					conflicts.data);
	if (strcmp(text, note) != 0)
		limit.last_ns = 0;
	strlcpy(note, text, CONFLICT_NOTE_SIZE);
	if (worker_may_log(&limit, clock_now_ns(), &suppressed))
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("new cluster cannot form: %s", conflicts.data),
				 errdetail("Whichever node were elected, commits of the other could be lost."),
				 errhint("Decide which node's data to keep.  Stop the other node, replace its data with a base backup of the first, and start it again.  It must keep its own settings and its own state directory: move that (mv), as a copy does not work.")));
}

/* ----------------------------------------------------------------
 * Tells the core when a leader that accepts no writes yet makes progress, or should give way
 * to another node.
 *
 * Runs in the ticker.
 * ----------------------------------------------------------------
 */

#define PROMOTION_TIMEOUT_S		60

/* Lets tests do without a wait of minutes. */
#define TEST_TIMEOUT_VARIABLE	"PG_LEADER_TEST_PROMOTION_TIMEOUT"

#define LOOK_INTERVAL_NS		CLOCK_NS_PER_S

/* By then, the queries that held up replay have been terminated. */
#define STUCK_NS				(2 * CLOCK_NS_PER_S)

/* A rejoin that fails again and again has no connection of this age. */
#define LEAST_REJOIN_AGE_MS		2000

/* How far things have come in one leadership. */
typedef struct Promotion
{
	uint64		term;
	uint64		looked_ns;
	uint64		progress_ns;	/* of the life cycle */
	uint64		refusing_ns;	/* since when it refuses its standbys; or 0 */
	XLogRecPtr	goal;			/* what standbys need; 0: not promoted yet */
	XLogRecPtr	sent[RAFT_MAX_NODES];
	XLogRecPtr	reported[RAFT_MAX_NODES];
} Promotion;

static Promotion promotion;

uint64
promotion_timeout_ns(void)
{
	const char *text = getenv(TEST_TIMEOUT_VARIABLE);
	long		seconds = text != NULL ? strtol(text, NULL, 10) : 0;

	return (seconds > 0 && seconds < PROMOTION_TIMEOUT_S ? seconds : PROMOTION_TIMEOUT_S) * CLOCK_NS_PER_S;
}

/* A standby that gets the same WAL over and over makes no progress. */
static bool
advances(uint64 *furthest, uint64 position)
{
	if (position <= *furthest)
		return false;
	*furthest = position;
	return true;
}

/*
 * A standby with marked data reports only its bound, hence also what was sent.  WAL
 * beyond the goal does not count, as a checkpoint or a vacuum can add to it for ever.
 */
static bool
standbys_advance(const Drive *drive)
{
	bool		any = false;

	for (int32 id = 0; id < members_count(); id++)
	{
		RaftPeerView peer;

		/* No commit will ever rest on the others. */
		if (id == config_node_id || members_current()->membership.members[id].wanted != RAFT_NODE_VOTER ||
			!raft_peer_view(drive->node, id, &peer))
			continue;
		if (advances(&promotion.sent[id], Min(walsenders_sent_to(id), promotion.goal)))
			any = true;
		if (advances(&promotion.reported[id], Min(peer.position.lsn, promotion.goal)))
			any = true;
	}
	return any;
}

/* The server of such a node does not run, so only its connection tells of it. */
static bool
serves_rejoin(void)
{
	TimestampTz now = GetCurrentTimestamp();
	int			count = pgstat_fetch_stat_numbackends();
	bool		found = false;

	for (int i = 1; i <= count && !found; i++)
	{
		const PgBackendStatus *status = &pgstat_get_local_beentry_by_index(i)->backendStatus;

		found = strcmp(status->st_appname, REJOIN_APPLICATION_NAME) == 0 &&
			TimestampDifferenceExceeds(status->st_proc_start_timestamp, now, LEAST_REJOIN_AGE_MS);
	}
	pgstat_clear_backend_activity_snapshot();
	return found;
}

static bool
has_progressed(const Drive *drive)
{
	if (RecoveryInProgress())
		return advances(&promotion.progress_ns, lifecycle_read().progress_ns);
	if (promotion.goal == InvalidXLogRecPtr)
	{
		promotion.goal = GetFlushRecPtr(NULL);
		return true;
	}
	return standbys_advance(drive) || serves_rejoin();
}

/*
 * Can a majority not log in here, while enough of these nodes can at each other?  If a
 * password is wrong everywhere, another leader would only add a rewind to the trouble.
 */
static bool
alone_refuses_standbys(const Drive *drive, uint64 now_ns)
{
	int32		refused = 0;
	int32		witnesses = 0;
	int32		admitted_elsewhere = 0;

	for (int32 id = 0; id < members_count(); id++)
	{
		PeerStatus	status = peer_status_read(&shared_state->failover.status_table, id);
		RaftPeerView peer;

		if (id == config_node_id || !raft_peer_view(drive->node, id, &peer) ||
			!diagnosis_reachable(&drive->view, &peer, now_ns) || peer.known_leader_term != drive->view.term)
			continue;
		witnesses += peer.node_role == RAFT_NODE_WITNESS;
		if (peer.node_role != RAFT_NODE_VOTER ||
			(status.conditions & (CONDITION_NO_STREAM | CONDITION_STOPPING)) != CONDITION_NO_STREAM)
			continue;
		refused++;
		if ((status.conditions & CONDITION_LOGS_IN) != 0)
			admitted_elsewhere++;
	}
	return refused > 0 && refused + witnesses >= drive->view.quorum && admitted_elsewhere >= members_confirmations_needed();
}

/* It has acknowledged no commit yet, so a successor needs nothing of its timeline. */
static bool
must_give_way(const Drive *drive, uint64 now_ns)
{
	const RaftPosition nothing = {0, 0};

	if (config_stall_timeout_ms == 0 || RecoveryInProgress() || !alone_refuses_standbys(drive, now_ns))
	{
		promotion.refusing_ns = 0;
		return false;
	}
	if (promotion.refusing_ns == 0)
		promotion.refusing_ns = now_ns;
	return now_ns - promotion.refusing_ns >= database_stall_timeout_ns(&drive->view) &&
		raft_is_replaceable(drive->node, &nothing);
}

static void
give_way(Drive *drive, DatabaseCarryOut carry_out)
{
	RaftInput	input = {.type = RAFT_INPUT_STEP_DOWN,.of.reason = RAFT_REASON_UNHEALTHY};

	if (drive_feed(drive, &input) == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d resigns because its standbys cannot log in", config_node_id),
				 errdetail("A majority of the nodes has failed to connect to it for longer than pg_leader.stall_timeout."),
				 errhint("Check pg_hba.conf on this server.  The logs of the standbys have the error.")));
	carry_out();
}

static void
hand_over_if_slower(Drive *drive, DatabaseCarryOut carry_out)
{
	XLogRecPtr	end = drive->view.data.position.lsn;
	XLogRecPtr	replayed = position_lag_begin(GetXLogReplayRecPtr(NULL), end);
	uint64		backlog = end - Min(replayed, end);
	Lifecycle	life = lifecycle_read();
	bool		is_stuck = life.state == SERVER_DRAINING &&
	clock_elapsed_ns(Max(life.since_ns, life.progress_ns), clock_now_ns()) > STUCK_NS;
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER};

	/* The others cannot report a greater backlog than that. */
	input.of.successor = raft_quicker_successor(drive->node, Min(backlog, PG_UINT32_MAX), is_stuck);
	if (input.of.successor == RAFT_NO_NODE)
		return;
	if (drive_feed(drive, &input) == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d hands over to node %d, which can be promoted sooner", config_node_id, input.of.successor),
				 errdetail("This node still has %llu bytes of WAL to replay.", (unsigned long long) backlog)));
	carry_out();
}

void
promotion_watch(Drive *drive, DatabaseCarryOut carry_out)
{
	const RaftView *view = &drive->view;
	RaftInput	input = {RAFT_INPUT_PROGRESS};
	uint64		now_ns = clock_now_ns();

	if (view->promote_to != 0)
		hand_over_if_slower(drive, carry_out);
	if (view->role != RAFT_LEADER || view->data.state == RAFT_DATA_PRIMARY)
		return;
	if (promotion.term != view->term)
		promotion = (Promotion)
	{
		.term = view->term,.looked_ns = now_ns
	};
	if (now_ns - promotion.looked_ns < LOOK_INTERVAL_NS)
		return;
	promotion.looked_ns = now_ns;
	if (must_give_way(drive, now_ns))
		give_way(drive, carry_out);
	else if (has_progressed(drive))
	{
		(void) drive_feed(drive, &input);
		carry_out();
	}
}
