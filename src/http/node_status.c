/*-------------------------------------------------------------------------
 *
 * node_status.c
 *		A snapshot of this node's state, from which all responses of the HTTP endpoint are made.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/guard/setting_status.h"
#include "failover/peer/member_name.h"
#include "failover/room/room_watch.h"
#include "failover/wal/position.h"
#include "guc_values.h"
#include "http/node_status.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

static const char *own_version;
static bool pending_restart = false;
static ServerState postmaster_state = SERVER_STARTING;

void
node_status_set_version(const char *version)
{
	own_version = version;
}

void
node_status_observe_settings(void)
{
	pending_restart = setting_status_list_pending() != NIL;
}

void
node_status_set_state(ServerState state)
{
	postmaster_state = state;
}

char *
node_status_name(int32 node_id)
{
	return psprintf(MEMBER_NAME_PREFIX "%d", node_id);
}

bool
node_status_is_quorum(int32 node_id)
{
	return guc_commit_quorum && members_role(node_id) == RAFT_NODE_VOTER;
}

bool
node_status_is_sync(int32 node_id)
{
	const RaftMembership *membership = &members_current()->membership;

	return node_status_is_quorum(node_id) &&
		membership_copies(membership).needed >= membership_count_role(membership, RAFT_NODE_VOTER);
}

static void
read_wal(NodeStatus *status)
{
	if (!status->in_recovery)
	{
		status->lsn = GetFlushRecPtr(&status->timeline);
		return;
	}
	status->lsn = position_received(&status->replayed_lsn, &status->timeline);
	status->replay_backlog = status->lsn - Min(status->lsn, position_lag_begin(status->replayed_lsn, status->lsn));
	status->replayed_at = GetLatestXTime();
	status->is_replay_paused = GetRecoveryPauseState() != RECOVERY_NOT_PAUSED;
}

/*
 * Returns whether this standby has kept up with the primary until recently, and so is fit for reads.
 *
 * While its stream is interrupted, a standby cannot tell an election from a partition.  A load
 * balancer that lost all its read servers at each failover would end their sessions for nothing.  So a
 * standby stays fit for a short time after its stream has last kept up.
 */
static bool
has_kept_up(const NodeStatus *status, const Lifecycle *life)
{
	uint64		then_ns = life->state == SERVER_STREAMING ? life->progress_ns : life->streamed_ns;

	return status->is_running && status->is_live && then_ns != 0 &&
		life->receiver.rejoin_need == REJOIN_NOT_NEEDED &&
		members_role(guc_node_id) != RAFT_NODE_NONE &&
		clock_elapsed_ns(then_ns, status->now_ns) <= diagnosis_patience_ns(&status->published->raft);
}

/*
 * Fills in the fields that say what kind of standby this node is, or whether as a primary it refuses
 * writes.
 */
static void
read_role(NodeStatus *status)
{
	Lifecycle	life = lifecycle_read();
	bool		is_following = life.state == SERVER_STREAMING || life.state == SERVER_CATCHING_UP ||
	life.state == SERVER_AWAITING_LEADER;
	bool		is_elected = life.state == SERVER_DRAINING || life.state == SERVER_PROMOTING ||
	life.state == SERVER_AWAITING_QUORUM;

	status->state = life.state;
	status->is_refusing = !status->in_recovery && room_watch_refuses_writes();
	status->is_replica = is_following && status->in_recovery && has_kept_up(status, &life);
	status->is_promoting = is_elected && has_kept_up(status, &life);
	if (!status->in_recovery || !status->is_live)
		return;
	status->standby = sql_database_standby(status->published);
	status->is_streaming = status->is_replica && life.state == SERVER_STREAMING &&
		status->standby.source != RAFT_NO_NODE;
	status->is_quorum = status->is_replica && node_status_is_quorum(guc_node_id);
	status->is_sync = status->is_replica && node_status_is_sync(guc_node_id);
}

void
node_status_read(NodeStatus *status)
{
	PublishedState *published;

	memset(status, 0, sizeof(*status));
	status->version = own_version;
	status->scope = guc_cluster_name;
	status->name = node_status_name(guc_node_id);
	(void) tags_parse(guc_tags, &status->tags);
	status->state = postmaster_state;
	status->leader_id = status->standby.source = RAFT_NO_NODE;
	status->now_ns = clock_now_ns();
	if (shared_state == NULL)
		return;

	status->published = published = palloc(sizeof(*published));
	(void) shared_state_read(published);
	status->is_live = shared_state_is_live(published);
	status->is_paused = members_current()->membership.is_paused;
	status->pending_restart = pending_restart;
	status->in_recovery = RecoveryInProgress();
	status->is_stopping = (peer_status_read(&shared_state->failover.status_table, guc_node_id).conditions &
						   CONDITION_STOPPING) != 0;

	/*
	 * Call RecoveryInProgress() again, and after HotStandbyActive(), because
	 * recovery may end between the two calls.
	 */
	status->is_running = !status->is_stopping && (HotStandbyActive() || !RecoveryInProgress());
	read_wal(status);
	if (guc_failover)
		read_role(status);

	/*
	 * Check the leader's lease last, because it may run out while this
	 * process waits for a lock above.
	 */
	status->is_leader = lease_cell_valid_term(&shared_state->lease, NULL) != 0;
	status->is_primary = guc_failover && lifecycle_write_status() == WRITES_TAKEN;
	if (status->is_leader)
		status->leader_id = guc_node_id;
	else if (status->is_live && published->raft.acting_leader != guc_node_id)
		status->leader_id = published->raft.acting_leader;
	status->leader_seen_at = status->leader_id != RAFT_NO_NODE ? GetCurrentTimestamp() : published->since;
}
