/*-------------------------------------------------------------------------
 *
 * sql_views.c
 *		The functions behind the views of this node, its peers, its history, its statistics and
 *		the membership.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "catalog/pg_type.h"
#include "failover/wal/position.h"
#include "funcapi.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "report/diagnosis.h"
#include "report/member_notes.h"
#include "shared/shared_state.h"
#include "shared/statistics.h"
#include "sql/sql_address.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/pg_lsn.h"
#include "utils/timestamp.h"

/* ----------
 * This node, its peers, its history and the membership
 *
 * These functions run in any backend, also on a standby.  They work on copies of the published
 * state and of the peers' addresses, and hold no lock while they form rows.
 * ----------
 */

PG_FUNCTION_INFO_V1(pg_leader_get_status);
PG_FUNCTION_INFO_V1(pg_leader_get_peers);
PG_FUNCTION_INFO_V1(pg_leader_get_history);
PG_FUNCTION_INFO_V1(pg_leader_get_nodes);
PG_FUNCTION_INFO_V1(pg_leader_get_membership);

static const char *
role_word(RaftRole role)
{
	return history_role_word(history_role(role));
}

/* Adds the column "note", which has this node's warnings and critical problems in one line. */
static void
add_note(SqlRow *row, const PublishedState *state, bool live, uint64 now_ns)
{
	Findings	findings = sql_findings_gather(state, live, now_ns);

	sql_row_add_foreign_text(row, findings_note(&findings));
}

/*-------------------------------------------------------------------------
 * pg_leader_status
 *-------------------------------------------------------------------------
 */

/*
 * Adds the columns that say whether this server is in recovery, and the timeline and position at
 * which its WAL ends.
 */
static void
add_position(SqlRow *row)
{
	bool		in_recovery = RecoveryInProgress();
	TimeLineID	timeline;
	XLogRecPtr	replayed;
	XLogRecPtr	lsn = in_recovery ? position_received(&replayed, &timeline) : GetFlushRecPtr(&timeline);

	sql_row_add_datum(row, BoolGetDatum(in_recovery));
	sql_row_add_number(row, timeline);
	if (XLogRecPtrIsInvalid(lsn))
		sql_row_add_null(row);
	else
		sql_row_add_datum(row, LSNGetDatum(lsn));
}

/*
 * Adds an array of the nodes whose reports this node awaits, in a new cluster or after the loss of
 * its state file.  The column is NULL if there are none.
 */
static void
add_awaited(SqlRow *row, const PublishedState *state)
{
	Datum		ids[RAFT_MAX_NODES];
	int			count = 0;

	for (int id = 0; id < members_count(); id++)
	{
		if (state->peers[id].awaited)
			ids[count++] = Int32GetDatum(id);
	}
	if (count == 0)
		sql_row_add_null(row);
	else
		sql_row_add_datum(row, PointerGetDatum(construct_array(ids, count, INT4OID,
															   sizeof(int32), true,
															   TYPALIGN_INT)));
}

/*
 * Adds this node's rank in the order of the leader's successors, the nodes whose reports it awaits
 * before it may vote, and the time until it can be readmitted after the loss of its state file.
 */
static void
add_prospects(SqlRow *row, const PublishedState *state, uint64 now_ns)
{
	const RaftView *view = &state->raft;

	sql_row_add_id(row, view->rank);
	add_awaited(row, state);
	if (view->recover_at_ns != 0)
		sql_row_add_interval_ns(row, clock_elapsed_ns(now_ns, view->recover_at_ns));
	else
		sql_row_add_null(row);
}

/* Adds the columns "quorum" and "node_count". */
static void
add_sizes(SqlRow *row)
{
	const RaftMembership *membership = &members_current()->membership;

	sql_row_add_number(row, membership->count == 0 ? 0 : membership_majority(membership).needed);
	sql_row_add_int(row, membership->count - membership_count_role(membership, RAFT_NODE_NONE));
}

/* SQL function that returns this node's row for the view pg_leader_status. */
Datum
pg_leader_get_status(PG_FUNCTION_ARGS)
{
	PublishedState *state = palloc(sizeof(PublishedState));
	const RaftView *view = &state->raft;
	bool		known;			/* was anything ever published? */
	bool		live;
	int			leader_id = RAFT_NO_NODE;
	uint64		now_ns;
	uint64		lease_ns;
	bool		has_lease;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	known = shared_state_read(state);
	live = shared_state_is_live(state);
	if (live)
		leader_id = view->leader_id;
	has_lease = lease_cell_valid_term(&shared_state->lease, &lease_ns) != 0;
	now_ns = clock_now_ns();

	sql_row_add_int(&row, guc_node_id);
	sql_row_add_text(&row, live ? role_word(view->role) : "down");
	if (known)
		sql_row_add_datum(&row, Int64GetDatum((int64) view->term));
	else
		sql_row_add_null(&row);

	sql_row_add_id(&row, leader_id);
	if (leader_id == RAFT_NO_NODE)
	{
		sql_row_add_null(&row);
		sql_row_add_null(&row);
	}
	else
	{
		sql_row_add_text(&row, members_address(leader_id)->host);
		sql_row_add_number(&row, leader_id == guc_node_id ? (uint32) PostPortNumber :
						   state->peers[leader_id].advertised_port);
	}

	sql_row_add_datum(&row, BoolGetDatum(has_lease));
	if (has_lease)
		sql_row_add_interval_ns(&row, lease_ns);
	else
		sql_row_add_null(&row);
	sql_row_add_id(&row, known ? view->vote : RAFT_NO_NODE);

	add_sizes(&row);
	sql_row_add_text(&row, guc_cluster_name);
	if (live)
	{
		sql_row_add_datum(&row, TimestampTzGetDatum(state->since));
		sql_row_add_text(&row, raft_reason_name(view->role_reason));
	}
	else
	{
		sql_row_add_null(&row);
		sql_row_add_null(&row);
	}
	sql_row_add_text(&row, known ? raft_standing_name(view->standing) : NULL);
	add_note(&row, state, live, now_ns);
	sql_row_add_id(&row, live && leader_id == RAFT_NO_NODE ?
				   view->reported_leader_id : RAFT_NO_NODE);
	if (live)
		add_prospects(&row, state, now_ns);
	else
	{
		for (int i = 0; i < 3; i++)
			sql_row_add_null(&row);
	}

	add_position(&row);

	if (known)
	{
		sql_row_add_interval_ns(&row, view->timings.heartbeat_interval_ns);
		sql_row_add_interval_ns(&row, view->timings.election_timeout_min_ns);
		sql_row_add_interval_ns(&row, view->timings.election_timeout_max_ns);
		sql_row_add_int(&row, (int32) view->timings.max_clock_drift_ppm);
		sql_row_add_int(&row, view->timings.priority);
		sql_row_add_datum(&row, BoolGetDatum(state->settings_in_force));
	}
	else
	{
		for (int i = 0; i < 6; i++)
			sql_row_add_null(&row);
	}
	for (int kind = 0; kind < WORKER_FAILOVER; kind++)
		sql_row_add_number(&row, shared_state_worker_pid(kind));
	sql_row_add_number(&row, pg_atomic_read_u32(&shared_state->logger.pid));

	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/*-------------------------------------------------------------------------
 * pg_leader_peers
 *-------------------------------------------------------------------------
 */

/* Adds the columns of pg_leader_peers from "reachable" on, for this node itself. */
static void
add_self(SqlRow *row, const PublishedState *state, uint64 now_ns)
{
	const RaftView *view = &state->raft;

	sql_row_add_datum(row, BoolGetDatum(true));
	sql_row_add_null(row);		/* last_heard */
	sql_row_add_null(row);		/* round_trip */
	sql_row_add_null(row);		/* last_round_trip */
	sql_row_add_null(row);		/* last_measured */
	sql_row_add_null(row);		/* session_start */
	sql_row_add_null(row);		/* messages_sent */
	sql_row_add_null(row);		/* messages_received */
	sql_row_add_datum(row, Int64GetDatum((int64) view->term));
	sql_row_add_text(row, role_word(view->role));
	sql_row_add_text(row, raft_standing_name(view->standing));
	sql_row_add_id(row, view->leader_id);
	sql_row_add_int(row, view->timings.priority);
	if (view->role == RAFT_LEADER)
		sql_row_add_datum(row, BoolGetDatum(state->peers[guc_node_id].expiry_ns > now_ns));
	else
		sql_row_add_null(row);
	sql_row_add_id(row, view->rank);
	add_note(row, state, true, now_ns);
}

/*
 * Adds the columns of pg_leader_peers from "reachable" on, for a peer.  Its role and its leader are
 * shown only while it is reachable, because they may have changed since it was last heard, and a
 * dead leader must not appear to lead.
 */
static void
add_peer(SqlRow *row, const PublishedState *state, const Totals *totals,
		 int peer_id, uint64 now_ns)
{
	const RaftPeerView *peer = &state->peers[peer_id];
	bool		heard = peer->last_heard_ns != 0;
	bool		reachable = diagnosis_reachable(&state->raft, peer, now_ns);
	const char *drop_reason = sql_findings_drop_reason(peer_id, now_ns);
	StringInfoData note;

	sql_row_add_datum(row, BoolGetDatum(reachable));
	if (heard)
		sql_row_add_interval_ns(row, clock_elapsed_ns(peer->last_heard_ns, now_ns));
	else
		sql_row_add_null(row);
	if (peer->round_trip_ns != 0)
		sql_row_add_interval_ns(row, peer->round_trip_ns);
	else
		sql_row_add_null(row);
	if (peer->measured_ns != 0)
	{
		sql_row_add_interval_ns(row, peer->last_round_trip_ns);
		sql_row_add_interval_ns(row, clock_elapsed_ns(peer->measured_ns,
													  now_ns));
	}
	else
	{
		sql_row_add_null(row);
		sql_row_add_null(row);
	}
	if (peer->session != 0)
		sql_row_add_timestamp(row, state->session_starts[peer_id]);
	else
		sql_row_add_null(row);
	sql_row_add_count(row, totals->sent_by_peer[peer_id]);
	sql_row_add_count(row, totals->received_by_peer[peer_id]);
	if (heard)
		sql_row_add_datum(row, Int64GetDatum((int64) peer->term));
	else
		sql_row_add_null(row);
	sql_row_add_text(row, reachable ? role_word(peer->role) : NULL);
	sql_row_add_text(row, heard ? raft_standing_name(peer->standing) : NULL);
	sql_row_add_id(row, reachable ? peer->known_leader : RAFT_NO_NODE);
	sql_row_add_id(row, peer->priority);
	if (state->raft.role == RAFT_LEADER)
		sql_row_add_datum(row, BoolGetDatum(peer->expiry_ns > now_ns));
	else
		sql_row_add_null(row);
	sql_row_add_id(row, state->raft.role == RAFT_LEADER ? peer->rank : RAFT_NO_RANK);

	initStringInfo(&note);
	(void) diagnosis_peer(&note, &state->raft, peer, now_ns);
	if (drop_reason != NULL)
		diagnosis_append(&note, psprintf("datagrams from it are dropped: %s", drop_reason));
	sql_row_add_text(row, note.data);
}

Datum
pg_leader_get_peers(PG_FUNCTION_ARGS)
{
	bool		live;
	PublishedState *state = sql_functions_read_state(&live);
	KnownAddresses *addresses = palloc0(sizeof(KnownAddresses));
	Statistics *statistics = palloc(sizeof(Statistics));
	uint64		changes = 0;
	uint64		now_ns;
	SqlRow		row;

	sql_row_begin_set(fcinfo, &row);
	(void) shared_state_read_addresses(&changes, addresses);
	statistics_read(statistics);
	now_ns = clock_now_ns();

	for (int id = 0; id < members_count(); id++)
	{
		char		address[PEER_HOST_MAX + 16];

		if (members_role(id) == RAFT_NODE_NONE)
			continue;
		sql_row_add_int(&row, id);
		sql_row_add_text(&row, members_address(id)->host);
		sql_row_add_int(&row, members_address(id)->port);
		sql_row_add_text(&row, addresses->nodes[id].length == 0 ? NULL :
						 peers_format_address(&addresses->nodes[id], address, sizeof(address)));
		sql_row_add_datum(&row, BoolGetDatum(id == guc_node_id));
		if (!live)
		{
			sql_row_add_nulls(&row);
		}
		else if (id == guc_node_id)
			add_self(&row, state, now_ns);
		else
			add_peer(&row, state, &statistics->totals, id, now_ns);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/*-------------------------------------------------------------------------
 * pg_leader_history
 *-------------------------------------------------------------------------
 */

Datum
pg_leader_get_history(PG_FUNCTION_ARGS)
{
	HistoryEntry *entries = palloc(sizeof(HistoryEntry) * HISTORY_SIZE);
	int			count;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);

	count = history_read(&shared_state->history, entries);
	for (int i = 0; i < count; i++)
	{
		HistoryEntry *entry = &entries[i];

		sql_row_add_datum(&row, Int64GetDatum((int64) entry->number));
		sql_row_add_datum(&row, TimestampTzGetDatum(entry->changed_at));
		sql_row_add_datum(&row, Int64GetDatum((int64) entry->term));
		sql_row_add_text(&row, history_role_word(entry->old_role));
		sql_row_add_text(&row, history_role_word(entry->new_role));
		sql_row_add_id(&row, entry->old_leader_id);
		sql_row_add_id(&row, entry->leader_id);
		sql_row_add_text(&row, entry->reason);
		sql_row_add_foreign_text(&row, entry->requested_by);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/*-------------------------------------------------------------------------
 * pg_leader_nodes, and the membership in pg_leader_status
 *-------------------------------------------------------------------------
 */

Datum
pg_leader_get_nodes(PG_FUNCTION_ARGS)
{
	bool		live;
	PublishedState *state = sql_functions_read_state(&live);
	MemberList *list = palloc(sizeof(MemberList));
	MemberFacts facts;
	SqlRow		row;

	sql_row_begin_set(fcinfo, &row);
	*list = *members_current();
	facts = sql_findings_member_facts(state, &list->membership, clock_now_ns());

	for (int id = 0; id < list->membership.count; id++)
	{
		const RaftMember *member = &list->membership.members[id];
		StringInfoData note;

		if (member->role == RAFT_NODE_NONE)
			continue;
		sql_row_add_int(&row, id);
		sql_row_add_text(&row, peers_format_name(&list->addresses[id]));
		sql_row_add_text(&row, membership_role_name(member->role));
		sql_row_add_text(&row, membership_role_name(member->wanted));
		sql_row_add_datum(&row, BoolGetDatum(id == guc_node_id));
		sql_row_add_datum(&row, BoolGetDatum(live && id == state->raft.leader_id));
		if (id == guc_node_id)
			sql_row_add_count(&row, list->membership.stamp.version);
		else if (live && state->peers[id].last_heard_ns != 0)
			sql_row_add_count(&row, state->peers[id].stamp.version);
		else
			sql_row_add_null(&row);

		initStringInfo(&note);
		if (live)
			member_notes_node(&note, &facts, id);
		sql_row_add_text(&row, note.data);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/*
 * Returns the name of this node's role in the membership.  Returns NULL if that is not known yet,
 * or while this node has a new state file (the file with its term and vote) that no leader has
 * admitted yet.
 */
static const char *
own_role(const PublishedState *state, const RaftMembership *membership)
{
	if (membership_role(membership, guc_node_id) == RAFT_NODE_NONE)
		return membership_role_name(RAFT_NODE_NONE);
	if (!state->valid || state->raft.node_role == RAFT_NODE_NONE)
		return NULL;
	return membership_role_name(state->raft.node_role);
}

/*
 * SQL function that returns the columns of pg_leader_status about the membership: this node's role,
 * the number of nodes that have each commit, the configured minimum of that number, whether
 * automatic failover is paused, and the membership's version.
 */
Datum
pg_leader_get_membership(PG_FUNCTION_ARGS)
{
	PublishedState *state = palloc(sizeof(PublishedState));
	const RaftMembership *membership;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	(void) shared_state_read(state);
	membership = &members_current()->membership;

	if (membership->count == 0)
	{
		for (int i = 0; i < 3; i++)
			sql_row_add_null(&row);
	}
	else
	{
		sql_row_add_text(&row, own_role(state, membership));
		if (guc_failover || guc_witness)
			sql_row_add_int(&row, guc_commit_quorum ? membership_copies(membership).needed : 1);
		else
			sql_row_add_null(&row);
		sql_row_add_int(&row, membership->min_copies);
	}
	sql_row_add_datum(&row, BoolGetDatum(membership->is_paused));
	sql_row_add_count(&row, membership->stamp.version);
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/* ----------
 * Statistics, and their reset
 *
 * These functions run in any backend, also on a standby, on the copies that statistics_read()
 * makes.
 * ----------
 */

PG_FUNCTION_INFO_V1(pg_leader_get_statistics);
PG_FUNCTION_INFO_V1(pg_leader_get_messages);
PG_FUNCTION_INFO_V1(pg_leader_get_drops);
PG_FUNCTION_INFO_V1(pg_leader_get_refusals);
PG_FUNCTION_INFO_V1(pg_leader_stat_reset);

/*-------------------------------------------------------------------------
 * pg_stat_leader
 *-------------------------------------------------------------------------
 */

static void
add_elections(SqlRow *row, const RaftCounters *core)
{
	sql_row_add_count(row, core->pre_votes_begun);
	sql_row_add_count(row, core->elections_begun);
	sql_row_add_count(row, core->elections_won);
	sql_row_add_count(row, core->elections_lost);
	sql_row_add_count(row, core->candidacies_failed);
	sql_row_add_count(row, core->leader_changes);
	sql_row_add_count(row, core->lease_lapses);
	sql_row_add_count(row, core->pre_votes_granted);
	sql_row_add_count(row, core->pre_votes_refused);
	sql_row_add_count(row, core->votes_granted);
	sql_row_add_count(row, core->votes_refused);
	sql_row_add_count(row, core->heartbeats_sent);
	sql_row_add_count(row, core->heartbeats_acknowledged);
}

static void
add_datagrams(SqlRow *row, const Statistics *statistics)
{
	const Totals *totals = &statistics->totals;
	uint64		dropped = 0;

	for (int drop = WIRE_OK + 1; drop < WIRE_DROP_REASONS; drop++)
		dropped += totals->dropped[drop];

	sql_row_add_count(row, totals->datagrams_sent);
	sql_row_add_count(row, totals->send_errors);
	sql_row_add_count(row, totals->exit_resignation);
	sql_row_add_count(row, totals->datagrams_received);
	sql_row_add_count(row, dropped);
	sql_row_add_count(row, totals->core.dropped);
	sql_row_add_count(row, statistics->inbox_max);
	sql_row_add_count(row, statistics->outbox_max);
	sql_row_add_count(row, totals->outbox_full);
}

static void
add_hook(SqlRow *row, const Statistics *statistics)
{
	const Totals *totals = &statistics->totals;
	HookState  *hook = &shared_state->hook;
	uint64		last_sequence = pg_atomic_read_u64(&hook->last_sequence);

	sql_row_add_count(row, totals->hook_runs);
	sql_row_add_count(row, totals->hook_failures);
	sql_row_add_count(row, totals->hook_timeouts);
	sql_row_add_count(row, totals->hook_retries);
	sql_row_add_count(row, totals->hook_skipped);
	sql_row_add_ms(row, totals->hook_run_ns);
	sql_row_add_ms(row, statistics->hook_run_max_ns);

	/*
	 * The remaining columns describe the last finished run of
	 * pg_leader.on_leader_change, even if it was before a reset of the
	 * statistics.
	 */
	pg_read_barrier();
	if (last_sequence == 0)
	{
		for (int i = 0; i < 3; i++)
			sql_row_add_null(row);
		return;
	}
	sql_row_add_ms(row, pg_atomic_read_u64(&hook->last_run_ns));
	sql_row_add_int(row, (int32) pg_atomic_read_u32(&hook->last_status));
	sql_row_add_count(row, last_sequence);
}

Datum
pg_leader_get_statistics(PG_FUNCTION_ARGS)
{
	Statistics *statistics = palloc(sizeof(Statistics));
	const Totals *totals = &statistics->totals;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	statistics_read(statistics);

	sql_row_add_count(&row, totals->pipeline_starts);
	add_elections(&row, &totals->core);
	add_datagrams(&row, statistics);
	sql_row_add_count(&row, totals->state_writes);
	sql_row_add_count(&row, totals->core.persist_failures);
	sql_row_add_ms(&row, totals->state_write_ns);
	sql_row_add_ms(&row, statistics->state_write_max_ns);
	sql_row_add_ms(&row, statistics->late_max_ns);
	add_hook(&row, statistics);
	sql_row_add_count(&row, totals->log_events_lost);
	sql_row_add_count(&row, totals->core.invariants_broken);
	sql_row_add_count(&row, totals->core.clock_went_back);
	sql_row_add_count(&row, totals->core.outbox_full);
	sql_row_add_count(&row, totals->core.events_lost);
	sql_row_add_timestamp(&row, statistics->reset_at);

	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/*-------------------------------------------------------------------------
 * pg_stat_leader_messages, pg_stat_leader_drops, pg_stat_leader_refusals
 *-------------------------------------------------------------------------
 */

/*
 * Begins a result set, and returns the counters since the last reset, from which its rows are made.
 */
static const Totals *
begin_rows(FunctionCallInfo fcinfo, SqlRow *row)
{
	Statistics *statistics = palloc(sizeof(Statistics));

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, row);
	statistics_read(statistics);
	return &statistics->totals;
}

Datum
pg_leader_get_messages(PG_FUNCTION_ARGS)
{
	SqlRow		row;
	const Totals *totals = begin_rows(fcinfo, &row);

	for (int type = RAFT_MESSAGE_TYPE_FIRST; type <= RAFT_MESSAGE_TYPE_LAST;
		 type++)
	{
		sql_row_add_text(&row, raft_message_type_name(type));
		sql_row_add_count(&row, totals->sent_by_type[type]);
		sql_row_add_count(&row, totals->received_by_type[type]);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

Datum
pg_leader_get_drops(PG_FUNCTION_ARGS)
{
	SqlRow		row;
	const Totals *totals = begin_rows(fcinfo, &row);

	for (int drop = WIRE_OK + 1; drop < WIRE_DROP_REASONS; drop++)
	{
		sql_row_add_text(&row, wire_drop_name(drop));
		sql_row_add_count(&row, totals->dropped[drop]);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

Datum
pg_leader_get_refusals(PG_FUNCTION_ARGS)
{
	SqlRow		row;
	const RaftCounters *core = &begin_rows(fcinfo, &row)->core;

	for (int refusal = RAFT_REFUSAL_NONE + 1; refusal <= RAFT_REFUSAL_LAST;
		 refusal++)
	{
		sql_row_add_text(&row, raft_refusal_name(refusal));
		sql_row_add_count(&row, core->pre_votes_refused_for[refusal]);
		sql_row_add_count(&row, core->votes_refused_for[refusal]);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/*-------------------------------------------------------------------------
 * Reset
 *-------------------------------------------------------------------------
 */

Datum
pg_leader_stat_reset(PG_FUNCTION_ARGS)
{
	sql_functions_check_running();
	statistics_reset();
	PG_RETURN_VOID();
}
