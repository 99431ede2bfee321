/*-------------------------------------------------------------------------
 *
 * stream_source.c
 *		Which node a standby follows, and how its walreceiver connects to that node.
 *
 * Runs in the walreceiver.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/ip.h"
#include "failover/peer/member_name.h"
#include "failover/server/conninfo.h"
#include "failover/stream/stream_source.h"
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

/* The pause then grows with a fraction of the time for which the attempts have failed, up to a limit. */
#define RETRY_DIVISOR		20
#define LONGEST_RETRY_NS	(10 * CLOCK_NS_PER_S)

/* A leader that has removed WAL which this standby needs is asked again at least this often. */
#define TOO_OLD_RETRY_NS	(60 * CLOCK_NS_PER_S)

/* No event reports a heartbeat, so a wait for one looks this often. */
#define HEARTBEAT_LOOK_MS	20

/* The ticker's published state, as find_source() has last read it. */
static PublishedState published;

/* The application_name of the last connection, including its proof of membership. */
static char last_name[NAMEDATALEN];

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
stream_source_observe_attempt(const StreamSource *source, bool has_connected)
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
 * Returns the milliseconds until that source is asked again for WAL that it has removed, or 0 if it may be
 * asked now.  Each attempt puts an error into the logs of both servers, and the wait for a clone can last for
 * days.  So the next attempt waits for as long as the attempts have failed, within limits.
 */
static long
too_old_delay_ms(const StreamSource *source)
{
	ReceiverReport receiver = lifecycle_read().receiver;
	uint64		pause_ns = Min(Max(receiver.too_old_last_ns - receiver.too_old_first_ns, RETRY_NS), TOO_OLD_RETRY_NS);

	if (receiver.rejoin_need != REJOIN_TOO_OLD || receiver.too_old_term != source->term)
		return 0;
	return (long) (clock_elapsed_ns(clock_now_ns(), receiver.too_old_last_ns + pause_ns) / CLOCK_NS_PER_MS);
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
	uint64		failing_ns = last_ns - pg_atomic_read_u64(&status_table->first_refused_ns);
	uint64		pause_ns = Min(Max(failing_ns / RETRY_DIVISOR, RETRY_NS), LONGEST_RETRY_NS);

	if (pg_atomic_read_u64(&status_table->connected_term) == source->term &&
		published.peers[source->node_id].last_heard_ns < began_ns)
		return HEARTBEAT_LOOK_MS;
	if (pg_atomic_read_u64(&status_table->refused_term) != source->term || failing_ns < RETRY_NS)
		return too_old_delay_ms(source);
	return (long) (clock_elapsed_ns(clock_now_ns(), last_ns + pause_ns) / CLOCK_NS_PER_MS);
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
		wait_for_change(delay_ms > 0 ? Min(delay_ms, LOOK_INTERVAL_MS) : LOOK_INTERVAL_MS);
	}
	ConditionVariableCancelSleep();
}

void
stream_source_await_other(int32 node_id, uint64 last_term)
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
