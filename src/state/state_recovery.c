/*-------------------------------------------------------------------------
 *
 * state_recovery.c
 *		Recovers the node's state when its ticker starts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "common/server_files.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "report/server_log.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "state/state_file.h"
#include "state/state_past.h"
#include "state/state_process.h"
#include "state/state_recovery.h"

/*
 * Merges what the previous ticker, the process that runs the elections, has left in shared memory
 * into *durable.  If that shows the record on disk to be out of date, sets *status to STATE_COPIED,
 * and explains why in "note".
 */
static void
remember_past(StateFileStatus *status, RaftDurable *durable,
			  char *note, size_t note_size)
{
	const PublishedState *published = &shared_state->published;
	uint64_t	peer_generation[RAFT_MAX_NODES] = {0};
	StatePast	past = {
		.published = published->valid ? &published->raft : NULL,
		.revoked_term = pg_atomic_read_u64(&shared_state->lease.revoked_term)
	};
	StateObjection objection;

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (id != guc_node_id)
			peer_generation[id] = published->peers[id].generation;
	}
	past.peer_generation = peer_generation;

	objection = state_past_merge(&past, *status == STATE_VALID, durable);
	if (objection == STATE_NO_OBJECTION)
		return;
	*status = STATE_COPIED;
	snprintf(note, note_size, objection == STATE_RECORD_IS_OLDER ?
			 "State file \"%s\" is older than the one that this node has written since the server's start." :
			 "State file \"%s\" is out of date because a change since the server's start could not be written.",
			 state_process_path());
}

/*
 * Returns a hint on moving the original state directory here if the state file is missing or a copy,
 * and otherwise an empty string.  When a new data directory is made, as by pg_upgrade, the state stays
 * in the old one or is copied, and the original can still be used.
 */
static const char *
way_to_original(StateFileStatus on_disk)
{
	const char *directory = guc_state_directory;

	if (on_disk != STATE_MISSING && on_disk != STATE_COPIED)
		return "";
	if (!is_absolute_path(directory))
		directory = psprintf("%s/%s", DataDir, directory);
	return psprintf("If this data directory is new, as after pg_upgrade, or restored, and the old one still exists: "
					"stop the server, remove \"%s\", and move (mv) the old state directory there.  "
					"A copy does not work.  ",
					directory);
}

/*
 * Logs that this node belongs to no cluster.  A missing state file is normal for such a node, and so is
 * a file that came with a base backup, so only a damaged file gets a warning.  Without failover, the
 * hint also says how to get the original state back: such a cluster outlives pg_upgrade, and creating
 * it again would set its fencing tokens back.
 */
static void
log_unattached(StateFileStatus on_disk, const char *note)
{
	ereport(on_disk == STATE_DAMAGED ? WARNING : LOG,
			(errmsg("node %d belongs to no cluster, and waits for a leader to contact it",
					guc_node_id),
			 errdetail("%s", note),
			 errhint("%sA former member is readmitted automatically.  To add a new node, "
					 "call pg_leader_add_node() on the leader.  To create a cluster, "
					 "call pg_leader_init() on its first node only.",
					 on_disk == STATE_COPIED || !(guc_failover || guc_witness) ?
					 way_to_original(on_disk) : "")));
}

/*
 * Logs what was found on disk, unless it is simply a member's valid state.  "on_disk" is the status
 * of the file alone, and "status" also reflects what the previous election worker had left in
 * shared memory.
 */
static void
log_status(StateFileStatus on_disk, StateFileStatus status, const RaftDurable *durable,
		   const char *note)
{
	RaftStanding standing = durable->standing;

	if (durable->membership.count == 0)
		log_unattached(on_disk, note);
	else if (on_disk == STATE_COPIED && membership_is_stored(&durable->membership))
		ereport(LOG,
				(errmsg("node %d was restored or moved, and waits for a leader to admit it", guc_node_id),
				 errdetail("%s", note),
				 errhint("If most nodes are copies, no leader is elected "
						 "until you run \"pg_leaderctl recover\" on any of them.")));
	else if (standing == RAFT_AMNESIAC)
		ereport(WARNING,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("state file of node %d is lost", guc_node_id),
				 errdetail("%s The node neither votes nor leads, "
						   "because it does not know its former votes and promises.",
						   status == STATE_VALID ?
						   "This was detected at an earlier start." : note),
				 server_log_recovery_hint(way_to_original(on_disk),
										  guc_node_id, &durable->membership)));
	else if (status == STATE_REBORN)
		ereport(LOG,
				(errmsg("node %d joins a cluster of another name or size, and keeps its term",
						guc_node_id),
				 errdetail("%s", note)));
	else if (status == STATE_BORN)
		ereport(LOG,
				(errmsg("node %d of a new cluster creates its state file \"%s\"",
						guc_node_id, state_process_path())));
	else if (guc_initial_state_new && standing == RAFT_MEMBER)
		ereport(WARNING,
				(errmsg("ignoring pg_leader.initial_state because node %d has a state file",
						guc_node_id),
				 errhint("Remove the setting.  If the state file were lost, the node would wrongly count as new.")));
}

/*
 * If "pg_leaderctl recover" has just recovered this data from a backup (bin/init/recovery.h), raises the
 * term as far past the data's timeline as a force would.  The new cluster's timelines then stay clear of those
 * that the former cluster would take, and send to the same archive, if it were ever started again.
 */
static void
skip_former_timelines(RaftDurable *durable)
{
	FILE	   *file = access(TIMELINE_FILE, F_OK) != 0 ? fopen(RECOVERY_FILE, "r") : NULL;
	char		line[16];

	if (file == NULL)
		return;
	if (fgets(line, sizeof(line), file) != NULL)
		durable->term = Max(durable->term, (uint32) strtoul(line, NULL, 10) + RAFT_FORGET_TIMELINE_JUMP);
	fclose(file);
}

/*
 * Spares a copy of a node's data, beside which there is no state file, the wait for the longest possible promise.
 * It would delay only a force.  But whatever was promised from this data was promised by its original, which the
 * operator of a force has given up, and neither a recovered backup nor a copy that has its state file waits for that.
 * The node still abstains for one promise of its own settings, as its original would after a restart.
 */
static void
shorten_wait_of_copy(StateFileStatus on_disk, RaftDurable *durable)
{
	if (on_disk == STATE_MISSING && lifecycle_read().is_copy)
		durable->max_promise_ns = Min(durable->max_promise_ns, raft_promise_ns(&guc_start_timings));
}

StateFileStatus
state_recovery_load(RaftDurable *durable, MemberList *list, char *note, size_t note_size)
{
	StateFileStatus on_disk;
	StateFileStatus status;

	memset(list, 0, sizeof(*list));
	on_disk = state_process_load(guc_node_id, guc_peers.count, guc_fingerprint,
								 guc_initial_state_new, durable, list->addresses, note, note_size);

	/*
	 * Without failover, a copied state file loses its membership, because the
	 * node has no data by which it could be compared with the other restored
	 * nodes.
	 */
	if (on_disk == STATE_COPIED && !guc_failover && !guc_witness)
		memset(&durable->membership, 0, sizeof(durable->membership));
	if (membership_is_stored(&durable->membership))
		list->membership = durable->membership;
	else
	{
		member_list_from_setting(list, &guc_peers, guc_fingerprint);
		durable->membership = list->membership;
	}
	if (durable->membership.count == 0)
	{
		skip_former_timelines(durable);
		shorten_wait_of_copy(on_disk, durable);
	}

	/*
	 * Refuse to start if more than half of the nodes were removed.  A commit
	 * is only known to be on floor(N / 2) + 1 nodes, and these may all be
	 * gone.
	 */
	if (on_disk == STATE_SHRUNK && guc_failover)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot remove more than half of the nodes at once"),
				 errdetail("%s  The removed nodes may hold the only copies of acknowledged commits.", note),
				 errhint("Keep at least half of the nodes in pg_leader.cluster, "
						 "and let that cluster elect a primary before you remove more.  If the others are lost, "
						 "make a new cluster from the node with the newest data.")));
	if (on_disk == STATE_SHRUNK)
		on_disk = STATE_REBORN;
	status = on_disk;
	remember_past(&status, durable, note, note_size);
	log_status(on_disk, status, durable, note);
	return status;
}

void
state_recovery_compare_setting(const MemberList *stored, char *note, size_t note_size)
{
	for (int id = 0; guc_peers.count > 0 && id < RAFT_MAX_NODES; id++)
	{
		uint64		listed = id < guc_peers.count ? member_list_digest(&guc_peers.peers[id]) : 0;
		bool		is_member = membership_role(&stored->membership, id) != RAFT_NODE_NONE;

		if (listed == (is_member ? stored->membership.members[id].address : 0))
			continue;
		ereport(WARNING,
				(errmsg("ignoring pg_leader.cluster because it differs from the stored membership"),
				 errdetail("The first difference is at node %d.", id),
				 errhint("Set pg_leader.port and remove pg_leader.cluster.  To change the membership, "
						 "use pg_leader_add_node(), pg_leader_alter_node() or pg_leader_remove_node().")));
		strlcpy(note, "pg_leader.cluster is ignored because it differs from the stored membership.", note_size);
		return;
	}
}
