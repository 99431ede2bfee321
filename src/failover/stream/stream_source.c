/*-------------------------------------------------------------------------
 *
 * stream_source.c
 *		Which node a standby follows, how its walreceiver connects to that node, and whether it can follow.
 *
 * Runs in the walreceiver.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/ip.h"
#include "failover/fetch/archive_fetch.h"
#include "failover/peer/member_name.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/server/conninfo.h"
#include "failover/stream/stream_source.h"
#include "failover/wal/consistency.h"
#include "failover/wal/timelines.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/latch.h"

/* While there is no leader to follow, check this often even without being woken. */
#define LOOK_INTERVAL_MS	1000

/*
 * A new leader may refuse connections for a moment, so at first they are retried at once.  When the failures
 * have lasted for this time, the attempts are spaced by the same time, because both servers log each one.
 */
#define RETRY_NS			CLOCK_NS_PER_S

/* No event reports a heartbeat, so a wait for one looks this often. */
#define HEARTBEAT_LOOK_MS	20

/* The ticker's published state, as find_source() has last read it. */
static PublishedState published;

/* The application_name of the last connection, including its proof of membership. */
static char last_name[NAMEDATALEN];

/* ----------
 * Which node to follow
 * ----------
 */

/*
 * Describes in *source the leader that this node should follow.  Returns false if there is no leader, if this
 * node leads or is not a member, or if the leader's address or port is not known yet.
 */
static bool
find_source(StreamSource *source)
{
	static KnownAddresses addresses;
	static uint64 addresses_changes = 0;
	const PeerAddress *address;

	if (!shared_state_read(&published))
		return false;
	source->node_id = published.raft.leader_id;
	if (source->node_id == RAFT_NO_NODE || source->node_id == guc_node_id ||
		members_role(guc_node_id) == RAFT_NODE_NONE)
		return false;
	source->term = published.raft.leader_term;
	source->incarnation = published.raft.incarnation;
	(void) shared_state_read_addresses(&addresses_changes, &addresses);
	source->port = published.peers[source->node_id].advertised_port;
	address = &addresses.nodes[source->node_id];
	return source->port != 0 && address->length != 0 &&
		pg_getnameinfo_all(&address->address, address->length, source->host,
						   sizeof(source->host), NULL, 0, NI_NUMERICHOST) == 0;
}

/*
 * Sleeps until the latch is set or the time is over.  The caller must have prepared to sleep on the condition
 * variable.  Handles a request to terminate as the walreceiver's own loop does.
 */
static void
wait_for_change(long timeout_ms)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
					 timeout_ms, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	if (ShutdownRequestPending)
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating walreceiver process due to administrator command")));
}

/*
 * Publishes that this walreceiver is no longer idly waiting for a leader, and is going to receive from "source".
 * Returns false, and changes nothing, if the server's state does not allow receiving.
 *
 * When this node is to be promoted, the failover worker clears the flag GATE_RECEIVE, and then relies on an idle
 * walreceiver to receive nothing.  So the flag is checked under the same lock under which the idleness ends.
 */
static bool
choose(const StreamSource *source)
{
	Lifecycle  *life = lifecycle_lock();
	bool		may_receive = lifecycle_has(GATE_RECEIVE);

	if (may_receive)
	{
		life->receiver.idle_pid = 0;
		life->receiver.pid = MyProcPid;
		life->receiver.source = source->node_id;
		life->receiver.confirmed_timeline = 0;
	}
	shared_state_unlock();
	return may_receive;
}

/* Publishes that this walreceiver waits for a leader, and that all WAL that it has received is replayed. */
static void
become_idle(void)
{
	LIFECYCLE_SET(receiver.idle_pid, MyProcPid);
	shared_state_wake_ticker();
}

/*
 * Records in which term attempts to connect are failing, and when the first and the last of them were made.
 * This is kept in shared memory, because a failed attempt ends the walreceiver, and a new process makes the
 * next.
 */
void
stream_source_note_attempt(const StreamSource *source, bool has_connected)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;
	uint64		term = has_connected ? 0 : source->term;
	uint64		now_ns = clock_now_ns();

	if (pg_atomic_exchange_u64(&status_table->refused_term, term) != term)
		pg_atomic_write_u64(&status_table->first_refused_ns, now_ns);
	pg_atomic_write_u64(&status_table->last_refused_ns, now_ns);
	if (has_connected)
		pg_atomic_write_u64(&status_table->connected_term, source->term);
}

/*
 * Returns the milliseconds until the next attempt to connect to that source.  "began_ns" is when the walreceiver
 * began to wait.
 *
 * A second connection to the same leader waits until this node has heard that leader again.  A copy of this
 * machine that is resumed with its memory loses its connection, and could make a valid proof of membership for a
 * new one.  It would displace the real standby, and confirm commits in its name.  But the leader's messages do
 * not reach such a copy.
 */
static long
retry_delay_ms(const StreamSource *source, uint64 began_ns)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;
	uint64		last_ns = pg_atomic_read_u64(&status_table->last_refused_ns);

	if (pg_atomic_read_u64(&status_table->connected_term) == source->term &&
		published.peers[source->node_id].last_heard_ns < began_ns)
		return HEARTBEAT_LOOK_MS;
	if (pg_atomic_read_u64(&status_table->refused_term) != source->term ||
		last_ns - pg_atomic_read_u64(&status_table->first_refused_ns) < RETRY_NS)
		return 0;
	return (long) (clock_elapsed_ns(clock_now_ns(), last_ns + RETRY_NS) / CLOCK_NS_PER_MS);
}

void
stream_source_await(StreamSource *source, bool is_idle)
{
	uint64		began_ns = clock_now_ns();

	for (;;)
	{
		long		delay_ms = 0;

		ConditionVariablePrepareToSleep(&shared_state->changed);
		if (find_source(source) && (delay_ms = retry_delay_ms(source, began_ns)) == 0 && choose(source))
			break;
		if (is_idle)
			become_idle();
		wait_for_change(delay_ms > 0 ? delay_ms : LOOK_INTERVAL_MS);
	}
	ConditionVariableCancelSleep();
}

/*
 * Waits, as an idle walreceiver, until there is a leader to follow that is not "node_id", or until "node_id"
 * leads in a term after "last_term".
 */
static void
await_other(int32 node_id, uint64 last_term)
{
	StreamSource source;

	become_idle();
	for (;;)
	{
		ConditionVariablePrepareToSleep(&shared_state->changed);
		if (lifecycle_has(GATE_RECEIVE) && find_source(&source) &&
			(source.node_id != node_id || published.raft.leader_term > last_term))
			break;
		wait_for_change(LOOK_INTERVAL_MS);
	}
	ConditionVariableCancelSleep();
}

char *
stream_source_conninfo(const char *conninfo, const StreamSource *source)
{
	strlcpy(last_name, member_name_make(&published), sizeof(last_name));
	return conninfo_for_stream(conninfo, members_address(source->node_id)->host, source->host,
							   source->port, last_name);
}

void
stream_source_hide_proof(char *text)
{
	char	   *name = strstr(text, last_name);
	char	   *rest;

	if (name == NULL)
		return;
	rest = name + strlen(last_name);
	memmove(name + strcspn(last_name, " "), rest, strlen(rest) + 1);
}

/* ----------
 * A leader that cannot be followed
 * ----------
 */

/* Returns the term of the leader that this node knows now, or 0 if the ticker's state cannot be read. */
static uint64
leader_term(void)
{
	PublishedState *current = palloc(sizeof(*current));
	uint64		term = shared_state_read(current) ? current->raft.leader_term : 0;

	pfree(current);
	return term;
}

/* Tells the failover worker why this standby needs a rewind or a clone, or that it needs none. */
static void
need_rejoin(RejoinNeed need)
{
	LIFECYCLE_SET(receiver.rejoin_need, need);
	ConditionVariableBroadcast(&shared_state->changed);
}

/*
 * Waits until a node other than "sender" leads, or "sender" does in a term after "last_term".  Then raises an
 * error, so that a new walreceiver connects.
 */
static void
await_other_leader(int32 sender, uint64 last_term)
{
	await_other(sender, last_term);
	ereport(ERROR,
			(errcode(ERRCODE_CONNECTION_FAILURE),
			 errmsg("node %d is no longer the leader", sender)));
}

/*
 * Reports in the node's status note and the log that this server has WAL which the sender lacks, and asks the
 * failover worker for a rewind or a clone.  Then waits for another leader, and raises an error; it does not
 * return.
 */
static void
report_divergence(int32 sender, TimeLineID sender_timeline, TimeLineID replayed_timeline,
				  XLogRecPtr replayed)
{
	uint64		term = leader_term();
	bool		will_rejoin = rejoin_plan_may_begin(term);
	PostedNote	obstacle = rejoin_plan_obstacle(term);
	bool		is_held_up = !will_rejoin && obstacle.text != NULL;

	if (is_held_up)
		failover_note_post(NOTE_STANDBY, obstacle);
	else
		failover_note_set(NOTE_STANDBY,
						  psprintf(will_rejoin ? "It has WAL that node %d does not have, and will be rewound." :
								   "It has WAL that node %d does not have: run pg_rewind, or take a new base backup.",
								   sender));
	ereport(LOG,
			(errmsg("node %d cannot follow node %d, because its data has diverged",
					guc_node_id, sender),
			 errdetail("Its WAL ends at %X/%X on timeline %u, which timeline %u does not contain.",
					   LSN_FORMAT_ARGS(replayed), replayed_timeline, sender_timeline),
			 will_rejoin ? 0 : is_held_up && obstacle.detail != NULL ?
			 errhint("%s" NOTE_SEPARATOR "%s", obstacle.text, obstacle.detail) :
			 is_held_up ? errhint("%s", obstacle.text) :
			 errhint("Stop this server, run pg_rewind with the leader as its source, and start it again; "
					 "or replace its data directory with a new base backup.")));
	need_rejoin(REJOIN_DIVERGED);

	/*
	 * If a rewind or a clone is being refused, the history of a later
	 * timeline may lift the refusal.  So in that case connect again for each
	 * new term, even of the same leader, to fetch its history.
	 */
	await_other_leader(sender, is_held_up ? sender_timeline : PG_UINT64_MAX);
}

/*
 * Reports that recovery wants a timeline which the sender's history does not contain, and asks the failover
 * worker for a restart.  Then waits for another leader, and raises an error; it does not return.
 *
 * This happens if a leader is lost after this server has fetched its history file, but before any node has a
 * record of its timeline.  Until it is restarted, PostgreSQL then accepts only that timeline and its
 * descendants.
 */
static void
report_abandoned_timeline(int32 sender, TimeLineID sender_timeline, TimeLineID wanted)
{
	failover_note_set(NOTE_STANDBY,
					  "It restarts within seconds because its recovery waits for an abandoned timeline.");
	ereport(LOG,
			(errmsg("node %d cannot follow node %d before this server has restarted",
					guc_node_id, sender),
			 errdetail("Recovery waits for timeline %u, which timeline %u does not contain.",
					   wanted, sender_timeline)));
	LIFECYCLE_SET(receiver.awaits_abandoned, true);
	ConditionVariableBroadcast(&shared_state->changed);
	await_other_leader(sender, PG_UINT64_MAX);
}

void
divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
				 TimeLineID replayed_timeline, XLogRecPtr replayed)
{
	TimeLineID	awaited_timeline;
	XLogRecPtr	awaited = consistency_awaited(&awaited_timeline);

	if (!timelines_include(sender_timeline, replayed_timeline, replayed, NULL))
		report_divergence(sender, sender_timeline, replayed_timeline, replayed);

	/*
	 * The position that recovery must reach to be consistent has to be in the
	 * sender's history too.  A rewind brings pages whose WAL may have been
	 * lost together with the source of the rewind.
	 */
	if (!XLogRecPtrIsInvalid(awaited) && awaited_timeline <= sender_timeline &&
		!timelines_include(sender_timeline, awaited_timeline, awaited, NULL))
		report_divergence(sender, sender_timeline, awaited_timeline, awaited);
	if (lifecycle_read().receiver.rejoin_need == REJOIN_DIVERGED)
		need_rejoin(REJOIN_NOT_NEEDED);
	failover_note_set(NOTE_STANDBY, "");
	if (wanted < sender_timeline &&
		!timelines_include(sender_timeline, wanted, InvalidXLogRecPtr, NULL))
		report_abandoned_timeline(sender, sender_timeline, wanted);
	LIFECYCLE_SET(receiver.awaits_abandoned, false);
}

/*
 * Recognizes the error "requested WAL segment ... has already been removed".  It is in the leader's language,
 * so the test is for a bare segment name.  In other errors, the name is part of a path or is followed by a
 * comma.
 */
bool
divergence_is_removed_wal(const char *message)
{
	static const char digits[] = "0123456789ABCDEF";

	for (const char *place = message; *place != '\0'; place++)
	{
		int			length = (int) strspn(place, digits);

		if (length == XLOG_FNAME_LEN)
			return (place == message || place[-1] != '/') && place[length] != ',';
		place += Max(length - 1, 0);
	}
	return false;
}

/*
 * After the first error that the leader has removed WAL which this standby needs, this fetches the WAL from the
 * archive, if there is one.  If the error comes again at the same replay position, the archive has not helped,
 * and a clone is requested.
 *
 * The error is ignored while the sender is not yet on the timeline of its term.  A server that archives renames
 * its last segment to ".partial" during its promotion, and until that is over its walsenders take the segment
 * for removed.
 */
void
divergence_note_removed_wal(int32 sender, TimeLineID sender_timeline)
{
	/*
	 * Add 1, so that the value differs from "never" (0) even if nothing is
	 * replayed yet.
	 */
	uint64		place = GetXLogReplayRecPtr(NULL) + 1;
	uint64		term = leader_term();
	PostedNote	obstacle;

	if (sender_timeline != term)
		return;
	if (lifecycle_read().receiver.lacking_at != place)
	{
		archive_fetch_wal(sender_timeline);
		LIFECYCLE_SET(receiver.lacking_at, place);
		return;
	}
	obstacle = rejoin_plan_obstacle(term);
	if (obstacle.text != NULL)
		failover_note_post(NOTE_STANDBY, obstacle);
	else
		failover_note_set(NOTE_STANDBY,
						  psprintf(rejoin_plan_may_begin(term) ?
								   "Node %d has removed WAL that it needs, so it takes a new base backup." :
								   "Node %d has removed WAL that it needs: take a new base backup.",
								   sender));
	need_rejoin(REJOIN_TOO_OLD);
}

void
divergence_clear(void)
{
	if (lifecycle_read().receiver.rejoin_need != REJOIN_NOT_NEEDED)
		need_rejoin(REJOIN_NOT_NEEDED);
}
