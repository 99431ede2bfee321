/*-------------------------------------------------------------------------
 *
 * standby_auth.c
 *		Which walsenders serve members, and so count as copies of a commit.
 *
 * Runs in walsenders.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/commit/commits.h"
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

/* A member's former walsender has so long to end. */
#define END_INTERVAL_US			1000
#define END_ATTEMPTS			2000

/* And the ticker so long to learn the session of a standby that has just started. */
#define SESSION_INTERVAL_US		10000
#define SESSION_ATTEMPTS		50

/* ----------
 * Each turn of a member's walsender
 *
 * It releases the commits that its standby's report has made safe (commits.h), and
 * ends when the membership no longer names its standby.
 *
 * A turn comes right after the walsender has read the standby's reports.
 * ----------
 */

static int32 served_node;
static uint64 served_incarnation;
static uint64 seen_changes = 0;

/* The last report that was acted on. */
static XLogRecPtr seen_flush = InvalidXLogRecPtr;
static XLogRecPtr seen_apply = InvalidXLogRecPtr;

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

	/* For sync_state in pg_stat_replication. */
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

static void
take_turn(void)
{
	WalSenderPhase phase = wal_sender_own_phase();

	if (phase != WAL_SENDER_NONE && phase != WAL_SENDER_IDLE && !proc_exit_inprogress)
	{
		act_on_report();
		follow_membership();
	}
}

/*
 * The last report may have come together with the end of the connection.  Unless it
 * is counted now, its commits wait, or are in doubt, until a standby returns.
 */
static void
act_on_last_report(int code, Datum argument)
{
	act_on_report();
	consumer_gate_keep_report();
}

/* Once, when the walsender has been admitted for that node. */
static void
walsender_turn_install(int32 node_id, uint64 incarnation)
{
	served_node = node_id;
	served_incarnation = incarnation;

	/* The postmaster's value may be from before the membership was stored. */
	server_settings_set_quorum(guc_commit_quorum);

	client_output_on_turn(take_turn);
	before_shmem_exit(act_on_last_report, (Datum) 0);
}

/* ----------
 * A walsender takes no member's name after it was admitted
 *
 * A connection proves the name that it brings (member_name.h).  But commits count by
 * the setting application_name, which can also come from the connection's options,
 * from its role, or from SQL.  All these ways lead through the setting's check hook.
 * ----------
 */

static int32 own_node;

/* Returns false, to refuse that value of application_name, if it is the name of another member. */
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
 * Walsender, once, before the session's settings are applied: from now on refuse the
 * name of each member but this one, which may be RAFT_NO_NODE.
 */
static void
name_guard_begin(int32 proved_node)
{
	own_node = proved_node;
	setting_hook_check_application_name(check_name);
}

/* ----------
 * Admission
 * ----------
 */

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

/* Another walsender, which serves no member, may get the same process ID. */
static void
forget_walsender(int code, Datum node_id)
{
	uint32		pid = MyProcPid;

	(void) pg_atomic_compare_exchange_u32(&shared_state->failover.followers[DatumGetInt32(node_id)],
										  &pid, 0);
}

/* If another walsender has come in between, *former becomes that one. */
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
 * A connection that has died unnoticed would count as another node, so that one
 * node could confirm a commit twice.  Until it has ended it keeps its place, for
 * whoever tries next.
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

/* Before it can displace the stream of the server that now has its node ID. */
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

/* A proof names its node's session, of which the leader may hear only after the connection. */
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
 * What a member takes WAL from has to be the leader, elected at least; and who takes
 * it as a member has to be one, as commits count by that.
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

/* It is refused if its node's walreceiver would be, but it counts for nothing. */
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
	/* This string is shortened in place below. */
	const char *name = client_port_application_name();

	if (member_name_node(name) != RAFT_NO_NODE)
	{
		admit_member(name);
		client_port_shorten_application_name(member_name_cut);
	}
	else if (member_name_probing_node(name) != RAFT_NO_NODE)
	{
		admit_probe(name);
		client_port_shorten_application_name(member_name_cut);
		compare_note_password();
	}
	if (member_name_node(name) == RAFT_NO_NODE)
		consumer_stream_install();
	name_guard_begin(member_name_node(name));
}
