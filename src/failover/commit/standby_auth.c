/*-------------------------------------------------------------------------
 *
 * standby_auth.c
 *		Decides which walsenders serve members, so that their standbys count as copies of a commit.
 *
 * Runs in walsenders.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/commit/commit_queue.h"
#include "failover/commit/server_settings.h"
#include "failover/commit/standby_auth.h"
#include "failover/compare/compare.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_stream.h"
#include "failover/peer/member_name.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "internals/client_output.h"
#include "internals/client_port.h"
#include "internals/setting_hook.h"
#include "internals/sync_rep.h"
#include "internals/wal_sender.h"
#include "miscadmin.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/guc.h"

/* How long to wait for a member's previous walsender to exit: the interval between checks, and their number. */
#define END_INTERVAL_US			1000
#define END_ATTEMPTS			2000

/* How long to wait for the ticker to learn the session of a standby that has just started, in the same form. */
#define SESSION_INTERVAL_US		10000
#define SESSION_ATTEMPTS		50

/* ----------
 * Each iteration ("turn") of the loop of a member's walsender
 *
 * The walsender releases the commits that its standby's report has made safe (commits.h), and exits when the
 * membership no longer contains its standby.  A turn comes right after the walsender has read the standby's
 * reports.
 * ----------
 */

static int32 served_node;
static uint64 served_incarnation;
static uint64 seen_changes = 0;

/* The positions in the last report of the standby that was acted on. */
static XLogRecPtr seen_flush = InvalidXLogRecPtr;
static XLogRecPtr seen_apply = InvalidXLogRecPtr;

/*
 * Reacts to a change of the membership, if there was one.  Raises FATAL if this walsender's standby is no
 * longer a member.
 */
static void
follow_membership(void)
{
	if (seen_changes == members_changes())
		return;
	seen_changes = members_changes();
	if (!walsenders_is_member(served_node, served_incarnation))
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because node %d was removed or replaced",
						served_node)));

	/*
	 * Bring this walsender's synchronous_standby_names and priority up to
	 * date, so that pg_stat_replication shows the right sync_state.
	 */
	server_settings_set_quorum(guc_commit_quorum);
	sync_rep_renew_priority();
}

/* Releases the commits that have become safe, if the standby has reported other positions since the last call. */
static void
act_on_report(void)
{
	if (wal_sender_own_phase() == WAL_SENDER_NONE ||
		(wal_sender_own_flushed() == seen_flush && wal_sender_own_applied() == seen_apply))
		return;
	seen_flush = wal_sender_own_flushed();
	seen_apply = wal_sender_own_applied();
	commit_queue_release();
}

/*
 * Raises FATAL if another connection has taken this one's place, so that the standby connects again.  That connection
 * cannot end a process which has logged in, but is not a walsender yet.  The stream would then never count.
 */
static void
check_place(void)
{
	if (pg_atomic_read_u32(&shared_state->failover.followers[served_node]) != MyProcPid)
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because node %d has made another one", served_node)));
}

/* Runs in each iteration of the loop of a member's walsender, and acts only while the walsender streams. */
static void
take_turn(void)
{
	WalSenderPhase phase = wal_sender_own_phase();

	Assert(MyBackendType == B_WAL_SENDER);
	if (phase != WAL_SENDER_NONE && phase != WAL_SENDER_IDLE && !proc_exit_inprogress)
	{
		act_on_report();
		follow_membership();
		check_place();
	}
}

/*
 * Counts the standby's last report when the walsender exits.  That report may have arrived together with the end
 * of the connection.  If it were not counted now, its commits would wait, or stay unconfirmed, until a standby
 * returns.
 */
static void
act_on_last_report(int code, Datum argument)
{
	act_on_report();
	consumer_gate_keep_report();
}

/* Installs the hooks of a walsender that has been admitted for the given member.  To be called once. */
static void
walsender_turn_install(int32 node_id, uint64 incarnation)
{
	served_node = node_id;
	served_incarnation = incarnation;

	/*
	 * Renew synchronous_standby_names.  The value inherited from the
	 * postmaster may date from before the membership was stored.
	 */
	server_settings_set_quorum(guc_commit_quorum);

	client_output_on_turn(take_turn);
	before_shmem_exit(act_on_last_report, (Datum) 0);
}

/* ----------
 * Keeping a walsender from taking a member's name after it was admitted
 *
 * A connection proves the name in its startup packet (member_name.h).  But PostgreSQL counts commits by the
 * setting application_name, which can also come from the connection's options, from its role, or from SQL.
 * All these ways lead through the setting's check hook.
 * ----------
 */

/* The member that this connection has proved to be, or RAFT_NO_NODE. */
static int32 own_node;

/* The check hook of application_name.  Refuses the name of any member other than the one that has connected. */
static bool
check_name(const char *name)
{
	int32		node_id = member_name_node(name);

	if (node_id == RAFT_NO_NODE || node_id == own_node)
		return true;
	GUC_check_errmsg(MEMBER_NAME_REFUSAL, node_id);
	GUC_check_errhint(MEMBER_NAME_HINT, node_id);
	return false;
}

/*
 * From now on, refuses to set application_name to the name of any member but "proved_node", which may be
 * RAFT_NO_NODE.  To be called once in a walsender, before the session's settings are applied.
 */
static void
name_check_begin(int32 proved_node)
{
	own_node = proved_node;
	setting_hook_check_application_name(check_name);
}

/* ----------
 * Admission
 * ----------
 */

/* Terminates the walsender "pid", if it exists, and waits for it to exit.  Raises FATAL if it does not in time. */
static void
end_walsender(pid_t pid, int32 node_id)
{
	if (!wal_sender_exists(pid))
		return;
	(void) kill(pid, SIGTERM);
	for (int i = 0; i < END_ATTEMPTS && wal_sender_exists(pid); i++)
		pg_usleep(END_INTERVAL_US);
	if (wal_sender_exists(pid))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("process %d still serves node %d", (int) pid, node_id)));
}

/*
 * Unregisters this process as the node's walsender when it exits, unless it has been replaced already.
 * Otherwise a later walsender that serves no member could get the same process ID, and be counted.
 */
static void
forget_walsender(int code, Datum node_id)
{
	uint32		pid = MyProcPid;

	(void) pg_atomic_compare_exchange_u32(&shared_state->failover.followers[DatumGetInt32(node_id)],
										  &pid, 0);
}

/*
 * Registers this process as the node's walsender, provided that *former is still the registered one, and
 * returns true.  If another walsender has registered in between, returns false and sets *former to its
 * process ID.
 */
static bool
take_place(int32 node_id, uint64 incarnation, uint32 *former)
{
	FailoverState *failover = &shared_state->failover;
	bool		is_taken;

	LWLockAcquire(shared_state->lock, LW_EXCLUSIVE);
	is_taken = pg_atomic_compare_exchange_u32(&failover->followers[node_id], former, MyProcPid);
	if (is_taken)
		pg_atomic_write_u64(&failover->incarnations[node_id], incarnation);
	LWLockRelease(shared_state->lock);
	return is_taken;
}

/*
 * Makes this process the only walsender of the node, after ending the previous one.
 *
 * A connection that has died unnoticed would otherwise count as a further standby, so that one node could
 * confirm a commit twice.  The previous walsender stays registered until it has exited, so that the next
 * connection tries again to end it if this one fails.
 */
static void
replace_walsender(int32 node_id, uint64 incarnation)
{
	uint32		former = pg_atomic_read_u32(&shared_state->failover.followers[node_id]);

	on_shmem_exit(forget_walsender, Int32GetDatum(node_id));
	do
		end_walsender((pid_t) former, node_id);
	while (!take_place(node_id, incarnation, &former));
}

/*
 * Raises FATAL unless the membership contains this incarnation of the node, that is, the random identity that
 * tells it from other servers with the same ID.  This has to come before the connection can displace the stream
 * of the server that now has the same node ID.
 */
static void
refuse_former_member(int32 node_id, uint64 incarnation)
{
	if (members_role(node_id) == RAFT_NODE_NONE)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("node %d is not a member of the cluster", node_id)));
	if (!walsenders_is_member(node_id, incarnation))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("the membership names another server as node %d", node_id),
				 errdetail("The connecting server was replaced, or the leader has not added it yet.")));
}

/*
 * Returns whether the application_name proves, by the signature in it, that the connection comes from its
 * member, and retries for a short time if not.  A proof is bound to the current session of the member's workers,
 * a random number that changes with each start, and the leader may hear of a new session only after the
 * connection has arrived.  *published is refreshed meanwhile.
 */
static bool
await_proof(PublishedState *published, const char *name)
{
	for (int i = 0; i < SESSION_ATTEMPTS; i++)
	{
		if (member_name_is_genuine(published, name))
			return true;
		pg_usleep(SESSION_INTERVAL_US);
		if (!shared_state_read(published) || published->raft.leader_id != guc_node_id)
			break;
	}
	return false;
}

/*
 * Admits a connection whose application_name is that of a member as that member's stream, or raises FATAL.  This
 * node has to be the leader, though it need not be promoted yet, because members take WAL only from the leader.
 * And the connection has to prove that it is the member's, because its reports count towards commits.
 */
static void
admit_member(const char *name)
{
	int32		node_id = member_name_node(name);
	uint64		incarnation = member_name_incarnation(name);
	PublishedState *published = palloc(sizeof(*published));

	if (!shared_state_read(published) || published->raft.leader_id != guc_node_id)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("node %d is not the leader, so node %d cannot follow it",
						guc_node_id, node_id)));
	if (!await_proof(published, name))
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
				 errmsg(MEMBER_NAME_REFUSAL, node_id),
				 errhint(MEMBER_NAME_HINT, node_id)));
	pfree(published);
	refuse_former_member(node_id, incarnation);
	replace_walsender(node_id, incarnation);
	walsender_turn_install(node_id, incarnation);
}

/*
 * Admits a connection by which another node only tests its login, or raises FATAL.  The signature in its
 * application_name is checked, so that the test fails if that node's walreceiver would, but the connection does
 * not count towards commits.
 */
static void
admit_probe(const char *name)
{
	PublishedState *published = palloc(sizeof(*published));

	if (shared_state_read(published) && !member_name_is_genuine(published, name))
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
				 errmsg(MEMBER_NAME_REFUSAL, member_name_probing_node(name)),
				 errhint("Check that pg_leader.secret_file has the same secret on all nodes.")));
	pfree(published);
}

void
standby_auth_admit(void)
{
	/*
	 * "name" points to the connection's own string, so it changes when the
	 * signature that proves the node's identity is cut off below.
	 */
	const char *name = client_port_application_name();

	/* By an older list, a member's stream would never be counted. */
	if (!members_await_current())
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("the membership of the cluster is being changed")));
	if (member_name_node(name) != RAFT_NO_NODE)
	{
		admit_member(name);
		client_port_shorten_application_name(member_name_cut);
	}
	else if (member_name_probing_node(name) != RAFT_NO_NODE)
	{
		admit_probe(name);
		client_port_shorten_application_name(member_name_cut);
		compare_observe_password();
	}
	if (member_name_node(name) == RAFT_NO_NODE)
		consumer_stream_install();
	name_check_begin(member_name_node(name));
}
