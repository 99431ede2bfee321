/*-------------------------------------------------------------------------
 *
 * bootstrap.c
 *		Keeps a new cluster from forming while its nodes' data has diverged.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "guc_values.h"
#include "lib/stringinfo.h"
#include "pipeline/bootstrap.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* The descriptions of this many conflicts fit into CONFLICT_NOTE_SIZE, together with the remedy. */
#define NAMED_CONFLICTS_MAX		3

/*
 * The latest TERM_REPORT of each peer, whether admitted or not; its type is 0
 * if there is none yet.
 */
static RaftMessage reports[RAFT_MAX_NODES];

static bool
is_bootstrapping(const RaftView *view)
{
	return view->standing < RAFT_MEMBER;
}

/*
 * Was this node a member before the cluster began to form anew?  Only a member stores the length of
 * its promises to a leader, and a change of the cluster's size keeps that record.
 */
static bool
was_member(const RaftView *view)
{
	return view->max_promise_ns != 0;
}

/*
 * Is the report from a copy of this database?  Positions in another database
 * cannot be compared, and the core deals with such a node.
 */
static bool
is_same_database(const RaftMessage *report)
{
	return report->database == GetSystemIdentifier();
}

/*
 * Returns what this server's WAL holds at the given node's position.  The
 * failover worker reads the WAL, so this returns NULL, after asking it if
 * necessary, until it has answered.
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
	shared_state_announce_change();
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
		if (id != guc_node_id && !raft_is_known(&reports[id].position))
			return false;
	}
	return true;
}

/*
 * Is there a peer that is better placed than this node to compare WAL?  That
 * is a peer with more WAL, or with as much if it is the original and this node
 * a base backup, which has no WAL from before its start.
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
 * Was this node's timeline begun by an elected leader?  It was if a node that
 * has been a member is on it.  That leader had every acknowledged commit, so a
 * peer's WAL beyond the fork is only what a crash left, and will be rewound.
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

/*
 * Compares a peer's latest report with this server's WAL, and sets *conflict.
 * Returns false if that is not possible yet.
 */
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
		return true;			/* the peer has more WAL, so it makes the
								 * comparison */

	own = probe_wal(guc_node_id, &view->data.position);
	there = order == 0 ? own : probe_wal(peer_id, &report->position);
	if (own == NULL || there == NULL)
		return false;
	if (there->digest != 0)
	{
		if (there->digest != report->wal_digest)
			*conflict = WAL_CONFLICT_DIVERGED;
		return true;
	}

	/*
	 * Our WAL at that position is gone, but the peer cannot have written any
	 * WAL by itself.
	 */
	if (there->is_on_history &&
		(report->wal_origin == WAL_ORIGIN_BASE_BACKUP || report->wal_origin == WAL_ORIGIN_MEMBER))
		return true;

	/*
	 * We have no hash of our WAL at that position to compare with the peer's.
	 * Leave the decision to the node whose data the cluster would keep.
	 */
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

	/*
	 * Send no hash of our WAL if our position is not known, or if our data is
	 * marked as possibly incomplete, so that the reported position is not the
	 * real one.
	 */
	if (report->data_state != RAFT_DATA_STANDBY)
		return true;
	own = probe_wal(guc_node_id, &report->position);
	if (own == NULL)
		return false;
	report->wal_digest = own->digest;
	if (own->is_base_backup && !was_member(view))
		report->wal_origin = WAL_ORIGIN_BASE_BACKUP;

	/*
	 * The message has room for one node whose WAL conflicts with ours, so
	 * prefer one with the addressee.
	 */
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

/*
 * Returns the conflict that "finder", which is this node or a peer, has found between its WAL and
 * that of "other".
 */
static WalConflict
found_by(const RaftView *view, int32 finder, int32 other)
{
	if (finder == guc_node_id)
		return conflict_with(view, other);
	return reports[finder].conflict_node == other ?
		(WalConflict) reports[finder].conflict : WAL_CONFLICT_NONE;
}

/*
 * Appends a description of the pairs of nodes whose WAL conflicts, as found by
 * either node of the pair.
 */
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
				appendStringInfo(out, "%snode %d may have written independently of node %d, "
								 "which no longer has the WAL to compare",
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

	/* Have the hash of the end of our WAL ready when the first peer asks. */
	if (view->data.state == RAFT_DATA_STANDBY)
		(void) probe_wal(guc_node_id, &view->data.position);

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
				 errhint("Decide which node's data to keep.  Stop the other node, "
						 "replace its data with a base backup of the first, and start it again.  "
						 "It must keep its own settings and its own state directory: move that (mv), "
						 "as a copy does not work.")));
}
