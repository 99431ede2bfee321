/*-------------------------------------------------------------------------
 *
 * peer_login.c
 *		Finds out whether the nodes can log in at each other for replication, and
 *		whether their settings differ.
 *
 * A node runs one probe, which is a test login, at a time.  So the probes of all nodes fit in a standby's
 * max_wal_senders, which is at least the number of nodes.  The primary may have only one walsender to spare,
 * so it is probed rarely.
 *
 * Routine probes are made from time to time.  Before a switchover, the primary also asks all nodes for a
 * probe at the successor, which is called a "check".
 *
 * Runs in the failover worker; run_probe(), in its child.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/remedy.h"
#include "failover/peer/new_password.h"
#include "failover/peer/peer_login.h"
#include "failover/peer/peer_probe.h"
#include "failover/server/shutdown.h"
#include "failover/server/turn.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "report/diagnosis.h"
#include "report/login_advice.h"
#include "shared/members.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#define LOOK_INTERVAL_NS		(500 * CLOCK_NS_PER_MS)

/* Routine probes wait until the server's state has lasted this long, so that they do not slow down a failover. */
#define SETTLED_NS				CLOCK_NS_PER_S

/*
 * The intervals between routine probes at a standby, and at the leader, and the first and the longest pause
 * before a retry.  They are long because a login by password costs both servers much processor time, and because
 * the other server may log each probe, and does log each one that fails.
 */
#define INTERVAL_NS				(Max(60, 10 * members_count()) * CLOCK_NS_PER_S)
#define LEADER_INTERVAL_NS		(10 * INTERVAL_NS)
#define FIRST_RETRY_NS			CLOCK_NS_PER_S
#define LONGEST_RETRY_NS		(INTERVAL_NS / 2)

/*
 * A failure is reported only when it is repeated, since a single one may come from a server that has just
 * begun to stop.
 */
#define FAILURES_TO_REPORT		2

/* How often to look for the result of a probe that a switchover waits for. */
#define CHECK_POLL_MS			5

/*
 * What is known about the login at another node.  It is reset when that node restarts or stops accepting
 * connections.
 */
typedef struct Peer
{
	uint64		session;
	uint8		reloads;
	uint64		due_ns;
	bool		is_awaited;		/* a probe has begun, and had no result yet */

	/* The last probe has worked, and nothing has cast doubt on that since. */
	bool		works;
	int			failures;		/* consecutive failed probes */
	LoginFailure failure;		/* the last failure's cause */
	char		error[SHARED_NOTE_SIZE];
	bool		has_limits;
	int			limits[STANDBY_LIMIT_COUNT];
} Peer;

/* The probe that is under way. */
typedef struct Attempt
{
	PeerProbe	probe;

	/*
	 * The primary's request that this probe answers, or 0 for a routine
	 * probe.
	 */
	LoginCheck	check;
} Attempt;

static Peer peers[RAFT_MAX_NODES];
static Attempt attempt;
static Periodic prober;
static PublishedState published;
static uint64 look_at_ns = 0;

/* The primary's last request for a check that has been served: its probe was started, or none was needed. */
static LoginCheck served_check = 0;

#define STATUS_TABLE	(&shared_state->failover.status_table)

/* ----------
 * One probe
 * ----------
 */

/* The main function of the child: tries the login, and sends the result to the worker. */
static void
run_probe(int socket, const void *argument)
{
	PeerProbeResult result;

	peer_probe_run(argument, &published, &result);
	(void) child_process_send(socket, &result, sizeof(result));
}

/*
 * Starts a child that tries the login at a node, for the primary's request "check", or routinely if that is
 * 0.  Returns false if the child could not be started.
 */
static bool
start_probe(int32 node_id, LoginCheck check, uint64 now_ns)
{
	peer_probe_prepare(&attempt.probe, &published, node_id);
	attempt.probe.wants_limits = !peers[node_id].has_limits;
	attempt.check = check;
	peers[node_id].due_ns = now_ns + FIRST_RETRY_NS;
	peers[node_id].is_awaited = true;
	return periodic_start(&prober, NULL);
}

/*
 * Stores the result of a probe, a test login at another node, and schedules the next probe of that node.  Logs
 * when the login begins to fail repeatedly, and when it works again.
 */
static void
record_result(int32 node_id, const PeerProbeResult *result, uint64 now_ns)
{
	Peer	   *peer = &peers[node_id];
	bool		is_leader = node_id == published.raft.leader_id;

	peer->is_awaited = false;
	peer->works = result->works;
	if (result->has_limits)
	{
		peer->has_limits = true;
		memcpy(peer->limits, result->limits, sizeof(peer->limits));
	}

	/*
	 * It is no failure if the leader merely has no free walsender.  This node
	 * already has its stream, and needs no second one there.
	 */
	if (result->works || (result->is_full && is_leader))
	{
		if (peer->failures >= FAILURES_TO_REPORT)
			ereport(LOG,
					(errmsg("node %d can log in at node %d for replication again", guc_node_id, node_id)));
		peer->failures = 0;
		peer->due_ns = now_ns + (is_leader && peer->has_limits ? LEADER_INTERVAL_NS : INTERVAL_NS);
		return;
	}
	peer->failure = result->failure;
	strlcpy(peer->error, result->error, sizeof(peer->error));
	peer->due_ns = now_ns + Min(FIRST_RETRY_NS << Min(peer->failures, 10), LONGEST_RETRY_NS);

	/*
	 * Report the failure of a probe for a switchover at once, so that the log
	 * and the node's status note explain why the switchover is refused.
	 */
	if (peer->failures < FAILURES_TO_REPORT && attempt.check != 0)
		peer->failures = FAILURES_TO_REPORT - 1;
	if (++peer->failures == FAILURES_TO_REPORT)
		ereport(WARNING,
				(errmsg("node %d cannot log in at node %d for replication", guc_node_id, node_id),
				 errdetail_internal("%s", peer->error),
				 errhint("%s", remedy_of_action(remedy_for_replication(peer->failure)))));
}

/* Takes the result of a probe, and passes it on to the primary if the primary has asked for it. */
static uint64
take_result(const void *report, const void *context)
{
	const PeerProbeResult *result = report;

	record_result(attempt.probe.node_id, result, clock_now_ns());
	if (attempt.check != 0 && attempt.check == peer_status_check(STATUS_TABLE))
		peer_status_answer(STATUS_TABLE, guc_node_id, attempt.check, result->works ? ANSWER_WORKS : ANSWER_FAILS);
	look_at_ns = 0;
	return SCHEDULE_NEVER;
}

/* Discards a node's stale result.  The other nodes that are due are probed before this one. */
static void
forget_result(Peer *peer)
{
	peer->works = false;
	peer->failures = 0;
	peer->is_awaited = true;
	peer->due_ns = clock_now_ns() + FIRST_RETRY_NS;
}

/* A probe that has hung, or could not be started, says nothing about the login at its node, or at any other. */
static void
miss_result(PeriodicMiss how, const void *context)
{
	static const PeerProbeResult failed = {.error = "the process that tried it has failed"};

	if (how == PERIODIC_EXITED)
		(void) take_result(&failed, context);
	else if (periodic_is_stale(PERIODIC_LOGINS))
		forget_result(&peers[attempt.probe.node_id]);
}

static bool
is_any_awaited(void)
{
	for (int32 id = 0; id < members_count(); id++)
	{
		if (peers[id].is_awaited)
			return true;
	}
	return false;
}

/* Each node has its own time for the next probe, so look_around() and serve_check() start this child. */
static Periodic prober = {
	.plan = {.title = "login check",.end = CHILD_ENDS_AT_ONCE,.run = run_probe,.argument = &attempt.probe},
	.report_size = sizeof(PeerProbeResult),
	.check = PERIODIC_LOGINS,
	.take = take_result,
	.miss = miss_result,
	.awaits_more = is_any_awaited
};

/* ----------
 * What is reported
 * ----------
 */

/*
 * Returns how serious it is that the login at a node fails; a greater number is worse.  Only a failure at a
 * voter that may be elected next keeps a failover from working.  The present leader ranks below such a voter.
 */
static int
weigh_failure(int32 node_id)
{
	if (members_role(node_id) != RAFT_NODE_VOTER)
		return 0;
	return node_id == published.raft.leader_id ? 1 : 2;
}

/* Returns the node at which a repeated failure to log in is the most serious, or RAFT_NO_NODE if none fails. */
static int32
find_refusing_node(void)
{
	int32		found = RAFT_NO_NODE;

	for (int32 id = 0; id < members_count(); id++)
	{
		if (peers[id].failures >= FAILURES_TO_REPORT &&
			(found == RAFT_NO_NODE || weigh_failure(id) > weigh_failure(found)))
			found = id;
	}
	return found;
}

/*
 * Updates the status that this node sends to the others: whether it accepts connections, how often it has
 * reloaded, and where its login fails.  Also posts or clears the status note about a failing login.
 */
static void
report_status(bool has_reloaded)
{
	static uint32 told_renames = 0;
	uint32		renames = pg_atomic_read_u32(&shared_state->names.renames);
	int32		refusing = find_refusing_node();
	PeerStatus	status = peer_status_read(STATUS_TABLE, guc_node_id);

	/*
	 * Count the renaming of a node as a reload, because the other nodes fetch
	 * the names after each reload of the primary.
	 */
	has_reloaded |= renames != told_renames;
	told_renames = renames;
	status.conditions = (status.conditions + (has_reloaded ? CONDITION_ONE_RELOAD : 0)) & CONDITION_RELOADS;
	if (!RecoveryInProgress() || HotStandbyActive())
		status.conditions |= CONDITION_ACCEPTING;
	if (shutdown_has_begun())
		status.conditions |= CONDITION_STOPPING;
	if (DefaultXactReadOnly)
		status.conditions |= CONDITION_READ_ONLY;
	for (int32 id = 0; id < members_count(); id++)
	{
		if (peers[id].works && id != published.raft.leader_id && members_role(id) == RAFT_NODE_VOTER)
			status.conditions |= CONDITION_LOGS_IN;
	}
	status.refused_by = (uint8) (refusing + 1);
	peer_status_write(STATUS_TABLE, guc_node_id, status);
	if (refusing == RAFT_NO_NODE)
		failover_note_set(NOTE_LOGIN, "");
	else
	{
		const char *cause = login_cause(peers[refusing].failure);
		PostedNote	note = {
			FINDING_LOGIN_FAILED,
			psprintf("It cannot log in at node %d for replication%s", refusing, cause != NULL ? cause : ""),
			peers[refusing].error, peers[refusing].failure, refusing, true
		};

		failover_note_post(NOTE_LOGIN, note);
	}
}

/*
 * Appends the values that the nodes have for one of the settings like max_connections, as in "100 on nodes 0, 2
 * but 200 on node 1".  Returns the number of distinct values.
 */
static int
describe_limit(StringInfo text, int limit)
{
	bool		is_named[RAFT_MAX_NODES] = {0};
	int			values = 0;

	for (int first = 0; first < members_count(); first++)
	{
		int			ids[RAFT_MAX_NODES];
		int			count = 0;

		if (!peers[first].has_limits || is_named[first])
			continue;
		for (int id = first; id < members_count(); id++)
		{
			if (peers[id].has_limits && peers[id].limits[limit] == peers[first].limits[limit])
			{
				is_named[id] = true;
				ids[count++] = id;
			}
		}
		appendStringInfo(text, "%s%d on ", values++ > 0 ? " but " : "", peers[first].limits[limit]);
		diagnosis_nodes(text, ids, count);
	}
	return values;
}

/* Sets the status note about max_connections and the related limits that differ between the nodes, or clears it. */
static void
report_differences(void)
{
	Peer	   *self = &peers[guc_node_id];
	StringInfoData note;
	StringInfoData values;

	for (int i = 0; i < STANDBY_LIMIT_COUNT && !self->has_limits; i++)
		self->limits[i] = (int) strtol(GetConfigOption(standby_limit_names[i], false, false), NULL, 10);
	self->has_limits = true;

	initStringInfo(&note);
	initStringInfo(&values);
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		resetStringInfo(&values);
		if (describe_limit(&values, i) > 1)
			diagnosis_append(&note, psprintf("%s is %s", standby_limit_names[i], values.data));
	}
	if (note.len >= SHARED_NOTE_SIZE)
		strlcpy(note.data + SHARED_NOTE_SIZE - sizeof(" ...."), " ....", sizeof(" ...."));
	failover_note_set(NOTE_DIFFERENCE, note.data);
}

/* ----------
 * When to probe
 * ----------
 */

/*
 * Returns whether a node has this database, is reachable, and accepts connections, so that a test login
 * ("probe") is meaningful.  A node that is silent, starting or stopping is not probed, as other parts of the
 * status note already report it.
 */
static bool
accepts_connections(int32 node_id, uint64 now_ns)
{
	const RaftPeerView *view = &published.peers[node_id];
	uint8		conditions = peer_status_read(STATUS_TABLE, node_id).conditions;

	if (!members_other_has_data(&published, node_id) ||
		!diagnosis_reachable(&published.raft, view, now_ns) || view->differs || view->is_other_database)
		return false;
	if ((conditions & CONDITION_REPORTED) == 0)
		return view->data_state == RAFT_DATA_STANDBY || view->data_state == RAFT_DATA_PRIMARY;
	return (conditions & (CONDITION_ACCEPTING | CONDITION_STOPPING)) == CONDITION_ACCEPTING;
}

/*
 * Updates what is known about a node, and returns whether it may be probed by a test login.  A probe becomes
 * due at once if the node has restarted, or if "is_suspected" says that a login has begun or ceased to fail.  It
 * becomes due soon if that node has reloaded its configuration, or "has_reloaded" says that this one has;
 * with "is_urgent", at once.
 */
static bool
observe_peer(int32 node_id, bool is_suspected, bool has_reloaded, bool is_urgent, uint64 now_ns)
{
	Peer	   *peer = &peers[node_id];
	uint8		reloads = peer_status_read(STATUS_TABLE, node_id).conditions & CONDITION_RELOADS;
	bool		is_up = accepts_connections(node_id, now_ns);
	bool		is_new = !is_up || peer->session != published.peers[node_id].session;

	if (is_new)
		memset(peer, 0, sizeof(*peer));
	if (is_new || is_suspected || has_reloaded || peer->reloads != reloads)
	{
		/*
		 * Stop a routine probe of this node that is under way, as its result
		 * would be out of date.
		 */
		if (periodic_is_running(&prober) && attempt.check == 0 && attempt.probe.node_id == node_id)
		{
			periodic_cancel(&prober);
			peer->due_ns = PG_UINT64_MAX;
		}
		peer->works = false;
		peer->due_ns = is_new || is_suspected || is_urgent || peer->failures > 0 ?
			0 : Min(peer->due_ns, now_ns + TURN_RELOAD_DELAY_NS);
	}
	peer->session = published.peers[node_id].session;
	peer->reloads = reloads;
	return is_up;
}

/*
 * Returns whether this server has been a primary or a following standby for long enough to run routine test
 * logins at the other nodes.
 */
static bool
is_settled(const Lifecycle *life, uint64 now_ns)
{
	return (life->state == SERVER_PRIMARY || life->state == SERVER_AWAITING_QUORUM ||
			life->state == SERVER_STREAMING || life->state == SERVER_CATCHING_UP) &&
		clock_elapsed_ns(life->since_ns, now_ns) >= SETTLED_NS;
}

/*
 * Updates what is known about all other nodes, reports failed logins and differing settings, and starts the
 * routine test login ("probe") that is most overdue, if none is running.
 */
static void
look_around(uint64 now_ns)
{
	static TimestampTz reload_time = 0;
	static uint64 known_refused_term = 0;
	static uint8 leader_reloads = 0;
	uint64		refused_term = pg_atomic_read_u64(&STATUS_TABLE->refused_term);
	bool		has_reloaded = reload_time != PgReloadTime;

	/*
	 * Try the login at all nodes again when the walreceiver's login begins or
	 * ceases to fail, since the cause may apply to all nodes.  While it
	 * fails, a reload allows no delay either, because the primary gives way
	 * only as long as its standbys can log in elsewhere.
	 */
	bool		is_refused = refused_term != 0 && refused_term == published.raft.leader_term;
	bool		is_suspected = refused_term != known_refused_term;
	Lifecycle	life = lifecycle_read();
	int32		next = RAFT_NO_NODE;
	bool		may_probe = is_settled(&life, now_ns);

	look_at_ns = clock_next_multiple_ns(now_ns, LOOK_INTERVAL_NS);
	reload_time = PgReloadTime;
	known_refused_term = refused_term;

	/*
	 * A repair of the role on the leader reaches all nodes by replication, so
	 * retry each failed login when the leader has reloaded.
	 */
	if (published.raft.leader_id != RAFT_NO_NODE)
	{
		uint8		reloads = peer_status_read(STATUS_TABLE, published.raft.leader_id).conditions & CONDITION_RELOADS;

		for (int32 id = 0; id < members_count() && reloads != leader_reloads; id++)
		{
			if (peers[id].failures > 0)
				peers[id].due_ns = 0;
		}
		leader_reloads = reloads;
	}
	for (int32 id = 0; id < members_count(); id++)
	{
		if (id == guc_node_id || !observe_peer(id, is_suspected, has_reloaded, is_refused, now_ns))
			continue;
		if (periodic_is_blocked(&prober))
			forget_result(&peers[id]);
		if (!may_probe)
			peers[id].is_awaited = false;

		/*
		 * Do not try the login at the leader until this node streams from it.
		 * The walreceiver needs the free walsender there, and its own errors
		 * are more informative.  But only a probe can find the new password.
		 */
		if (id == published.raft.leader_id && life.state != SERVER_STREAMING &&
			!(is_refused && new_password_is_pending()))
		{
			peers[id].failures = 0;
			peers[id].is_awaited = false;
		}
		else if (peers[id].due_ns <= now_ns && (next == RAFT_NO_NODE || peers[id].due_ns < peers[next].due_ns))
			next = id;
	}

	/* No result is missed if its probe is not going to be repeated. */
	if (!is_any_awaited() && !periodic_is_running(&prober))
		periodic_cancel(&prober);
	report_status(has_reloaded);
	report_differences();
	if (next != RAFT_NO_NODE && may_probe && periodic_is_idle(&prober) &&
		served_check == peer_status_check(STATUS_TABLE))
		(void) start_probe(next, 0, now_ns);
}

/*
 * Serves a new request of the primary to try the login at a target, or the end of such a request if "check"
 * is 0.  A running probe is stopped first, because only one that starts after the request can answer it.  If
 * the old child has not exited yet, the next call tries again.
 */
static void
serve_check(LoginCheck check, uint64 now_ns)
{
	int32		target = peer_status_target(check);
	bool		needs_probe = check != 0 && target != guc_node_id && members_role(target) != RAFT_NODE_NONE;

	/*
	 * Clear any old answer, because the numbers of the primary's requests are
	 * reused.  If this node is the target, leave its answer alone: the ticker
	 * process gives it.
	 */
	if (check == 0 || target != guc_node_id)
		peer_status_answer(STATUS_TABLE, guc_node_id, check, ANSWER_NONE);
	if (needs_probe || attempt.check != 0)
		periodic_cancel(&prober);
	if (needs_probe && !periodic_is_idle(&prober))
		return;
	served_check = check;
	if (needs_probe && !start_probe(target, check, now_ns))
	{
		ereport(LOG, (errmsg("could not start a process to check the login at node %d: %m", target)));
		peer_status_answer(STATUS_TABLE, guc_node_id, check, ANSWER_FAILS);
	}
}

long
peer_login_watch(void)
{
	uint64		now_ns = clock_now_ns();
	LoginCheck	check = peer_status_check(STATUS_TABLE);

	(void) periodic_advance(&prober, NULL);
	if ((check != served_check || now_ns >= look_at_ns) && shared_state_read(&published))
	{
		if (check != served_check)
			serve_check(check, now_ns);
		if (now_ns >= look_at_ns)
			look_around(now_ns);
	}
	if (check != served_check || (periodic_is_running(&prober) && attempt.check != 0))
		return CHECK_POLL_MS;
	return periodic_is_idle(&prober) ? TURN_IDLE_MS : TURN_WATCH_MS;
}

void
peer_login_ask(int32 target)
{
	peer_status_ask(STATUS_TABLE, pg_atomic_read_u64(&shared_state->failover.granted_timeline), target);
}

LoginResult
peer_login_result(int32 node_id)
{
	static const LoginResult results[] = {
		[ANSWER_NONE] = LOGIN_PENDING,
		[ANSWER_WORKS] = LOGIN_WORKS,
		[ANSWER_FAILS] = LOGIN_FAILS,
		[ANSWER_NEVER] = LOGIN_UNKNOWN
	};

	return results[peer_status_answer_of(STATUS_TABLE, node_id)];
}
