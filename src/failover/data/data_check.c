/*-------------------------------------------------------------------------
 *
 * data_check.c
 *		Checks what the election rules assume of this node's data.
 *
 * An election compares positions: a timeline, which is a term, and where the WAL ends.  That
 * keeps commits only if three things hold, and an operator or a disk can break each:
 *
 * 1. Only the leader of term T has written timeline T.  But a server can be promoted by hand,
 *    run without pg_leader, or get another cluster's data directory.  So pg_leader records in
 *    the data directory how it has left it, and the postmaster compares that with PostgreSQL's
 *    own files before recovery destroys the evidence.  Data that fails this check is "foreign".
 * 2. A node has all WAL that it has confirmed.  But data can be restored from a backup, and
 *    WAL can be damaged.  So the confirmed position is recorded apart from the data, in the
 *    state directory.  A node that has less is "marked" in the core, and catches up before
 *    its vote counts again.
 * 3. A lower position is an older copy of the same WAL.  The nodes of a new cluster have no
 *    record of that, so they compare digests of their WAL first.
 *
 * After a start, the node has no position, and receives no WAL, until check_at_start() knows
 * its data to be the cluster's, and to be either complete or marked.  Foreign data never gets
 * a position, so it is not elected, and its timeline is not taken for a term; it has to be
 * replaced by a clone.  While the node follows, check_while_following() looks for WAL that is
 * damaged, or that the leader cannot have sent.
 *
 *	failover worker		this file			the verdict
 *						data_owner.c		whether the data belongs to this state directory
 *						wal_digest.c		digests, for pipeline/bootstrap.c
 *	postmaster and		origin.c			keeps the record of point 1; origin_rules.c judges by it
 *	failover worker
 *	those two, and		progress.c			the record of point 2
 *	the walreceiver		timelines.c			makes a timeline's number that of its term
 *	ticker, and others	position.c			the position that is reported to the core
 *	startup process,	tablespace_place.c	a tablespace whose location this host lacks
 *	postmaster
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/data/data_check.h"
#include "failover/data/data_owner.h"
#include "failover/data/origin.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/server/walsenders.h"
#include "failover/wal/position.h"
#include "failover/wal/progress.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_tail.h"
#include "guc_values.h"
#include "internals/wal_receiver.h"
#include "port/clock.h"
#include "raft/raft.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* A single check can catch a transient state, so a fault counts only when it has lasted this long. */
#define PERSISTENCE_NS		(2 * CLOCK_NS_PER_S)

/* Where this server's WAL ended after its start, before it had received any more. */
static RaftPosition first_position;

/* ----------
 * Positions
 * ----------
 */

/* Returns the postmaster's verdict on who has written the data, or the one that has replaced it since. */
static Origin
present_origin(void)
{
	return (Origin) lifecycle_read().origin;
}

static RaftPosition
replayed_position(void)
{
	TimeLineID	timeline;
	RaftPosition position;

	position.lsn = GetXLogReplayRecPtr(&timeline);
	position.timeline = timeline;
	return position;
}

/*
 * Returns whether recovery has replayed all WAL that was on disk at the start.  The startup process asks for a
 * stream only then, and that request sets the walreceiver's position.
 */
static bool
has_replayed_all(void)
{
	return !XLogRecPtrIsInvalid(wal_receiver_flushed(NULL, NULL));
}

/* ----------
 * At the start
 * ----------
 */

/*
 * Returns whether the cluster is being created, in which case it accepts whatever data it is given.
 * That this node alone is not yet a member proves nothing, as a restored backup can bring along the
 * setting that lets a node start as a new one.  A majority of the nodes must report that they are not
 * members yet, and no node that it is one.
 */
static bool
is_cluster_new(const PublishedState *published)
{
	int			count = 1;

	if (published->raft.standing >= RAFT_MEMBER)
		return false;
	for (int i = 0; i < members_count(); i++)
	{
		const RaftPeerView *peer = &published->peers[i];

		if (i == guc_node_id || peer->last_heard_ns == 0)
			continue;
		if (peer->standing >= RAFT_MEMBER)
			return false;
		count++;
	}
	return count >= published->raft.quorum;
}

/*
 * Returns how many other nodes that are meant to have the given role are known to have the same database as
 * this node.
 */
static int
count_same_database(const PublishedState *published, RaftNodeRole role)
{
	const RaftMembership *membership = &members_current()->membership;
	int			count = 0;

	for (int i = 0; i < membership->count; i++)
	{
		const RaftPeerView *peer = &published->peers[i];

		count += i != guc_node_id && membership->members[i].wanted == role &&
			peer->last_heard_ns != 0 && !peer->differs && !peer->is_witness && !peer->is_other_database;
	}
	return count;
}

/*
 * Returns whether this node's database is evidently the cluster's: either the node has a leader, or a
 * majority of the intended voters have that database.  Nodes of different databases do not elect each
 * other, but a witness, which has no data, votes for any node.  So without this check, a witness could
 * elect a voter whose data directory was recreated by initdb.  The majority is taken of all intended
 * voters, including those that have lost their vote by falling behind; otherwise the only remaining
 * voter would confirm itself.
 */
static bool
is_database_of_cluster(const PublishedState *published)
{
	const RaftMembership *membership = &members_current()->membership;
	int			own = membership->members[guc_node_id].wanted == RAFT_NODE_VOTER ? 1 : 0;

	return published->raft.leader_id != RAFT_NO_NODE ||
		own + count_same_database(published, RAFT_NODE_VOTER) >=
		quorum_size(membership_count_wanted(membership, RAFT_NODE_VOTER));
}

/*
 * Sets the node's status note to "obstacle", a sentence that says what the check of the data directory
 * is waiting for.  Returns DATA_UNCHECKED, or DATA_SOUND if the sentence is empty.
 */
static DataVerdict
await_unless_empty(const char *obstacle)
{
	failover_note_set(NOTE_STANDBY, obstacle);
	return obstacle[0] == '\0' ? DATA_SOUND : DATA_UNCHECKED;
}

/*
 * Returns DATA_UNCHECKED, with an explanation in the node's status note, until this node's database is
 * evidently the cluster's.
 */
static DataVerdict
await_same_database(const PublishedState *published)
{
	return await_unless_empty(is_database_of_cluster(published) ? "" :
							  "Its data is new to the cluster, and is used only when most voters have the same "
							  "database.  Start them, or replace this data by a base backup of the primary.");
}

/*
 * Checks that the data directory is the one that this node has had in its cluster.  If not, the wrong
 * volume may be mounted, so the data is neither used nor replaced: the result is DATA_UNCHECKED, and
 * the node's status note says why.  pg_upgrade also leaves another database, but then the other nodes
 * get the same one, and so it is accepted once a majority has it.
 */
static DataVerdict
check_owner(const PublishedState *published)
{
	static bool has_waited = false;
	const RaftMembership *membership = &members_current()->membership;
	DataOwner	owner = data_owner_judge(&published->raft);
	bool		is_only_voter = membership->members[guc_node_id].wanted == RAFT_NODE_VOTER &&
	membership_count_wanted(membership, RAFT_NODE_VOTER) == 1;

	if (owner == OWNER_UNDISPUTED)
		return has_waited ? await_unless_empty("") : DATA_SOUND;
	has_waited = true;
	if (owner == OWNER_OTHER_CLUSTER)
		return await_unless_empty(is_only_voter ?
								  "Its data directory belongs to another cluster.  Restore its own, "
								  "or call pg_leader_init() with force to go on with this data." :
								  "Its data directory belongs to another cluster.  Restore its own, "
								  "or replace this data by a base backup of the primary.");
	if (is_only_voter && count_same_database(published, RAFT_NODE_REPLICA) == 0)
		return await_unless_empty("Its data directory has another database than before.  Restore its own, "
								  "or call pg_leader_init() with force to go on with this data.");
	return await_same_database(published);
}

/*
 * Judges data on which pg_leader has never run.  Such data is normal in a new cluster, and for a
 * member that has never had this database, as after pg_upgrade or when failover has just been enabled.
 * In all other cases it is foreign, that is, unusable for the cluster.  The result is DATA_UNCHECKED
 * while that cannot be decided.
 */
static DataVerdict
check_unclaimed(const PublishedState *published)
{
	const RaftView *view = &published->raft;
	RaftPosition confirmed;

	if (view->standing < RAFT_MEMBER)
		return is_cluster_new(published) ? DATA_SOUND : DATA_UNCHECKED;

	/*
	 * The node is the only member, so pg_leader_init() has just made the
	 * cluster from this data.
	 */
	if (view->stamp.version != 0 && !view->data_mark.is_set && members_is_alone(view))
		return DATA_SOUND;

	/*
	 * A node that has lost its Raft state file and has no leader waits, since
	 * the operator may yet accept its data by pg_leader_init() or
	 * pg_leader_forget_state().
	 */
	if (view->standing == RAFT_AMNESIAC && view->leader_id == RAFT_NO_NODE)
		return DATA_UNCHECKED;

	/*
	 * So does a node whose data "pg_leaderctl recover" has recovered from a
	 * backup, and is about to make a new cluster from.
	 */
	if (view->leader_id == RAFT_NO_NODE && access(RECOVERY_FILE, F_OK) == 0)
		return DATA_UNCHECKED;
	if (view->standing == RAFT_MEMBER && !view->data_mark.is_set &&
		!progress_read_confirmed(&confirmed))
		return view->stamp.version == 0 ? DATA_SOUND : await_same_database(published);
	origin_reject(ORIGIN_PREDATES);
	return DATA_FOREIGN;
}

/*
 * Decides about data that something other than pg_leader has written.  A node that is the only member
 * accepts it, as there is no other data to prefer.  Otherwise only a new cluster does.  A cluster
 * whose size is changed in the setting pg_leader.cluster also looks new, but must keep to its own
 * data; its nodes are recognized by max_promise_ns, which is set only if a node has been a member
 * before.
 */
static DataVerdict
check_foreign(const PublishedState *published)
{
	if (members_is_alone(&published->raft))
		return DATA_SOUND;
	if (published->raft.standing >= RAFT_MEMBER || published->raft.max_promise_ns != 0)
		return DATA_FOREIGN;
	return is_cluster_new(published) ? DATA_SOUND : DATA_UNCHECKED;
}

/*
 * Returns whether the WAL on disk reaches the position that this node had confirmed before its start.  The
 * confirmed position may lie within an incomplete record, whose loss is harmless.  Otherwise this logs a
 * warning, and returns true only if the node is the only member, which has no other copy to catch up from.
 */
static bool
has_all_confirmed(bool is_alone)
{
	RaftPosition confirmed;
	char	   *damage;

	(void) progress_read_confirmed(&confirmed);
	if (raft_compare_positions(&first_position, &confirmed) >= 0)
		return true;
	if (confirmed.lsn > first_position.lsn &&
		wal_tail_examine_to(&confirmed, &damage) == WAL_TAIL_EMPTY)
		return true;
	ereport(WARNING,
			(errcode(ERRCODE_DATA_CORRUPTED),
			 errmsg("node %d has less WAL than it has confirmed", guc_node_id),
			 errdetail("Its WAL ends at %X/%X on timeline %u, but had reached %X/%X on timeline %u.",
					   LSN_FORMAT_ARGS(first_position.lsn), (TimeLineID) first_position.timeline,
					   LSN_FORMAT_ARGS(confirmed.lsn), (TimeLineID) confirmed.timeline),
			 is_alone ? 0 :
			 errhint("The node does not vote until it has heard from a leader, and then catches up.  "
					 "Unless its data was restored, check its storage.")));
	return is_alone;
}

/*
 * Returns whether this node has been elected in the term of that timeline or a later one, which shows
 * in the member list's stamp, which names the last leader that has issued the list, and that leader's
 * term.  If so, it has every commit of that timeline, whichever node has written it.  The stamp counts
 * only for a full member that has lost no data: a node that has lost its state may have got the stamp
 * from another node, and its loss is recorded only later.
 */
static bool
was_elected_since(const RaftView *view, uint64 timeline)
{
	return view->stamp.version != 0 && view->stamp.author == guc_node_id && view->stamp.term >= timeline &&
		view->standing == RAFT_MEMBER && !view->data_mark.is_set;
}

/*
 * Checks the data once after a start: that it is this node's, that only pg_leader has written it, and that it
 * has all WAL that the node has confirmed.  Returns DATA_UNCHECKED for as long as that cannot be decided.
 */
static DataVerdict
check_at_start(const PublishedState *published)
{
	const RaftView *view = &published->raft;
	Origin		origin = present_origin();
	DataVerdict verdict = DATA_SOUND;
	bool		is_alone = members_is_alone(view);

	/*
	 * After a failed write of the Raft state file, the copy of the state in
	 * "view" may show a record of lost data that is not durable, so nothing
	 * is decided then.
	 */
	if (view->storage_failed || !members_are_of_view(view) || check_owner(published) != DATA_SOUND)
		return DATA_UNCHECKED;
	if (origin == ORIGIN_UNCLAIMED)
		verdict = check_unclaimed(published);
	else if (origin_rules_is_foreign(origin))
		verdict = check_foreign(published);
	if (verdict != DATA_SOUND)
		return verdict;
	if (!has_replayed_all())
		return DATA_UNCHECKED;

	/*
	 * Only a member must have all WAL that it has confirmed to a leader.  A
	 * node that is not a member yet compares its data with all others before
	 * it votes.
	 */
	first_position = replayed_position();
	if (view->standing == RAFT_MEMBER && !view->data_mark.is_set && !has_all_confirmed(is_alone))
	{
		origin_reject(ORIGIN_SHORT);
		return DATA_INCOMPLETE;
	}
	if (view->standing != RAFT_MEMBER)
		progress_reset_confirmed();
	else if (view->stamp.version != 0)
		progress_limit_confirmed(Max(view->term, first_position.timeline));

	/*
	 * Count the stored part of an incomplete last WAL record in this node's
	 * position, but not in a new cluster.  There the nodes compare digests of
	 * their WAL up to that position, and those bytes are not protected by a
	 * checksum.
	 */
	if (view->standing >= RAFT_MEMBER)
		wal_tail_recover(&view->data_mark, was_elected_since(view, first_position.timeline));
	if (origin == ORIGIN_SHORT)
		failover_note_set(NOTE_STANDBY, origin_rules_describe(origin));
	else if (origin_rules_is_foreign(origin))
		failover_note_set(NOTE_STANDBY, "");
	origin_accept((TimeLineID) first_position.timeline, first_position.lsn);
	LIFECYCLE_SET(is_copy, false);
	return DATA_SOUND;
}

/* ----------
 * While the node follows
 * ----------
 */

/*
 * Returns whether the condition "is_so" has been true in every call for at least PERSISTENCE_NS.  *since_ns
 * keeps the time at which it became true.
 */
static bool
has_lasted(uint64 *since_ns, bool is_so)
{
	uint64		now_ns = clock_now_ns();

	if (!is_so)
		*since_ns = 0;
	else if (*since_ns == 0)
		*since_ns = now_ns;
	return is_so && now_ns - *since_ns >= PERSISTENCE_NS;
}

/*
 * Returns whether this server started with more WAL of the leader's timeline than the leader has, and has been
 * seen so for some time.  A leader sends only WAL that it has, so another server must have written the rest.
 */
static bool
is_ahead_of_leader(const RaftPeerView *leader)
{
	static uint64 since_ns = 0;

	return has_lasted(&since_ns,
					  leader->position.timeline == first_position.timeline &&
					  leader->position.lsn < first_position.lsn);
}

/*
 * Checks whether replay is stuck at a damaged record.  PostgreSQL reads such a record again and again,
 * and fetches a new copy only after a restart, so the first time the result is DATA_INCOMPLETE, which
 * causes that restart.  If replay is stuck at the same place again, the leader's copy does not
 * continue this node's WAL either, and the result is DATA_FOREIGN.
 */
static DataVerdict
check_replay(void)
{
	static XLogRecPtr former = InvalidXLogRecPtr;
	static uint64 since_ns = 0;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(NULL);
	bool		is_still = replayed == former;
	char	   *damage = NULL;

	former = replayed;
	if (!has_lasted(&since_ns, is_still && wal_tail_examine(&damage) == WAL_TAIL_DAMAGED))
		return DATA_SOUND;
	ereport(WARNING,
			(errcode(ERRCODE_DATA_CORRUPTED),
			 errmsg("WAL of node %d is damaged", guc_node_id),
			 errdetail("%s", damage),
			 errhint("Check the storage of this node.")));
	return origin_observe_damage(replayed, replayed > first_position.lsn) ? DATA_INCOMPLETE : DATA_FOREIGN;
}

/*
 * Checks that the WAL of a standby agrees with its leader's, and can be replayed.  Nothing is checked before
 * the leader has been promoted.
 */
static DataVerdict
check_while_following(const PublishedState *published)
{
	int32		leader_id = published->raft.leader_id;
	DataVerdict verdict;

	if (leader_id == RAFT_NO_NODE || leader_id == guc_node_id ||
		published->peers[leader_id].position.timeline != published->raft.leader_term)
		return DATA_SOUND;
	verdict = is_ahead_of_leader(&published->peers[leader_id]) ? DATA_FOREIGN : check_replay();
	if (verdict == DATA_FOREIGN)
		origin_reject(ORIGIN_MISMATCH);
	return verdict;
}

/* ----------
 * Each turn
 * ----------
 */

/*
 * Says in the node's status note, and once in the log, why the data directory cannot be used by the
 * cluster and what is to happen with it.
 */
static void
report_foreign(const PublishedState *published)
{
	static bool is_logged = false;
	const char *cause = origin_rules_describe(present_origin());
	const char *remedy = "It is replaced by a base backup of the next leader, unless that could lose commits.";
	PostedNote	note = rejoin_plan_obstacle(published->raft.leader_term);

	if (published->raft.standing == RAFT_AMNESIAC && members_count() == 0)
		remedy = "It has to be replaced by a base backup if this node joins a cluster.";
	else if (!guc_rejoin || published->raft.standing < RAFT_MEMBER)
		remedy = "Replace it by a base backup of the primary.";
	else if (present_origin() == ORIGIN_PREDATES)
		remedy = "It is kept until you run \"pg_leaderctl reinit\", which discards the whole database.";
	if (note.text == NULL)
		note.text = psprintf("%s %s", cause, remedy);
	failover_note_post(NOTE_STANDBY, note);
	if (!is_logged)
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("data of node %d cannot be used by the cluster", guc_node_id),
				 errdetail("%s", cause),
				 errhint("%s  To keep this data instead, and discard the commits that only the cluster has, "
						 "stop all nodes and make a new cluster from this server.",
						 remedy)));
	is_logged = true;
}

DataVerdict
data_check(const PublishedState *published)
{
	DataVerdict verdict;

	if (!lifecycle_has(GATE_POSITION))
		verdict = check_at_start(published);
	else
		verdict = check_while_following(published);
	if (verdict == DATA_FOREIGN)
		report_foreign(published);
	return verdict;
}

/*
 * Updates the file in which this node records its WAL progress, by which a later start detects lost
 * WAL.  On a primary, records the flushed WAL as confirmed, and the part that a quorum has as
 * committed.  On a standby, records how much of the replayed WAL its leader has reported as committed,
 * unless the walreceiver does that.
 */
void
data_check_record_progress(const PublishedState *published)
{
	const RaftView *view = &published->raft;
	RaftPosition position = replayed_position();

	if (lifecycle_has(GATE_POSITION))
		data_owner_record(view);
	if (view->stamp.version != 0 && view->leader_term != 0 && lifecycle_has(GATE_POSITION))
		progress_limit_committed(Max(view->term, position.timeline));
	if (lifecycle_has(GATE_OPEN))
	{
		TimeLineID	timeline;

		position.lsn = GetFlushRecPtr(&timeline);
		position.timeline = timeline;
		progress_raise_confirmed(&position);
		position.lsn = Min(position.lsn, walsenders_committed());
		if (position.lsn != InvalidXLogRecPtr)
			progress_raise_committed(&position);
	}
	else if (!progress_is_committed_at_once(&members_current()->membership) && lifecycle_has(GATE_POSITION) &&
			 position.timeline == published->committed.timeline)
	{
		position.lsn = Min(position.lsn, published->committed.lsn);
		if (position.lsn != InvalidXLogRecPtr)
			progress_raise_committed(&position);
	}
}
