/*-------------------------------------------------------------------------
 *
 * sql_database.c
 *		The SQL functions about the replicated database: whether each node is the primary or a
 *		standby, whom it follows, and how far it is behind; which primaries there have been, and
 *		what has become of their commits; and how long the next failover would take.
 *
 * Runs in any backend, also on a standby.  It reads copies of the published state, and holds no
 * lock while it forms rows.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "catalog/objectaccess.h"
#include "failover/commit/certainty.h"
#include "failover/lifecycle/change_store.h"
#include "failover/room/room_watch.h"
#include "failover/wal/position.h"
#include "failover/wal/timelines.h"
#include "fmgr.h"
#include "funcapi.h"
#include "guc_values.h"
#include "internals/wal_receiver.h"
#include "port/clock.h"
#include "report/availability.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_database.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_names.h"
#include "sql/sql_row.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/pg_lsn.h"
#include "utils/timestamp.h"

PG_FUNCTION_INFO_V1(pg_leader_get_database);
PG_FUNCTION_INFO_V1(pg_leader_get_server_state);
PG_FUNCTION_INFO_V1(pg_leader_get_primary_changes);
PG_FUNCTION_INFO_V1(pg_leader_get_write_pauses);
PG_FUNCTION_INFO_V1(pg_leader_get_next_failover);
PG_FUNCTION_INFO_V1(pg_leader_commit_outcome);

/*
 * Returns the word for a server's role in the database, or NULL if it has no data.  "leads" says
 * whether that node is the leader, as far as this node knows.
 */
static const char *
role_of(RaftDataState state, bool leads)
{
	/*
	 * An elected standby counts as promoting while it still replays the WAL
	 * that it has received.
	 */
	if (state == RAFT_DATA_STANDBY && leads)
		return "promoting";

	switch (state)
	{
		case RAFT_DATA_NONE:
			break;
		case RAFT_DATA_UNKNOWN:
			return "recovering";
		case RAFT_DATA_STANDBY:
			return "standby";
		case RAFT_DATA_PROMOTING:
			return "promoting";
		case RAFT_DATA_PRIMARY:
			return "primary";
	}
	return NULL;
}

StandbyFacts
sql_database_standby(const PublishedState *state)
{
	StandbyFacts facts = {0};
	ReceiverReport receiver = lifecycle_read().receiver;
	TimeLineID	timeline;
	RaftPosition replayed;
	XLogRecPtr	received = position_received(&replayed.lsn, &timeline);
	int32		leader_id = state->raft.leader_id;
	TimestampTz replayed_at = GetLatestXTime();
	WalReceiverStatus status = wal_receiver_status();
	bool		is_streaming;
	bool		is_following;
	uint64		lag;

	is_streaming = status.pid != 0 && status.pid == receiver.pid &&
		status.is_connected && receiver.idle_pid != status.pid;
	facts.source = is_streaming ? receiver.source : RAFT_NO_NODE;

	/*
	 * On an elected standby, the lag is measured against the WAL that it has
	 * received itself.
	 */
	is_following = leader_id == guc_node_id || (is_streaming && receiver.source == leader_id);
	replayed.lsn = position_lag_begin(GetXLogReplayRecPtr(&timeline), received);
	replayed.timeline = timeline;

	/*
	 * Leave the lag unknown if this standby's data has diverged from the
	 * leader's, or if it does not follow the leader and has not passed the
	 * check of who has written its data.  Unchecked data may have been
	 * written outside the cluster, whatever its timeline ID is.
	 */
	if ((!is_following && state->raft.data.state != RAFT_DATA_STANDBY) ||
		receiver.rejoin_need == REJOIN_DIVERGED ||
		!availability_lag(&state->raft, state->peers, guc_node_id, clock_now_ns(),
						  replayed, is_following, &lag))
		return facts;

	/*
	 * The WAL stream may have reported a later end of the leader's WAL than
	 * the last heartbeat.
	 */
	if (is_streaming && receiver.source == leader_id && timeline == state->raft.leader_term &&
		status.sender_end > replayed.lsn)
		lag = Max(lag, status.sender_end - replayed.lsn);
	facts.has_lag = true;
	facts.lag = lag;
	facts.has_delay = lag == 0 || replayed_at != 0;
	if (lag != 0 && replayed_at != 0)
		facts.delay_ns = (uint64) Max(GetCurrentTimestamp() - replayed_at, 0) * CLOCK_NS_PER_US;
	return facts;
}

/*
 * Adds the node from which this standby streams, its lag in bytes, and its replay delay as the last
 * columns of the row.
 */
static void
add_standby(SqlRow *row, const PublishedState *state)
{
	StandbyFacts facts = sql_database_standby(state);

	sql_row_add_id(row, facts.source);
	if (facts.has_lag)
		sql_row_add_count(row, facts.lag);
	if (facts.has_delay)
		sql_row_add_interval_ns(row, facts.delay_ns);
	else
		sql_row_add_nulls(row);
}

/*
 * SQL function that returns a node's role in the database, such as primary or standby, the node
 * from which it streams, its lag in bytes, and its replay delay.  For another node, the values are
 * those of its last message.
 */
Datum
pg_leader_get_database(PG_FUNCTION_ARGS)
{
	int32		node_id = PG_GETARG_INT32(0);
	PublishedState *state = palloc(sizeof(PublishedState));
	const RaftPeerView *peer;
	bool		leads;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	if (!guc_failover || (node_id != guc_node_id && members_role(node_id) == RAFT_NODE_NONE) ||
		!shared_state_read(state) || !shared_state_is_live(state))
	{
		sql_row_add_nulls(&row);
		PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
	}

	peer = &state->peers[node_id];
	leads = state->raft.leader_id == node_id;
	if (node_id == guc_node_id)
	{
		sql_row_add_text(&row, role_of(state->raft.data.state, leads));
		if (RecoveryInProgress())
			add_standby(&row, state);
		else
			sql_row_add_nulls(&row);
	}
	else
	{
		uint64		now_ns = clock_now_ns();
		uint64		lag;

		sql_row_add_text(&row, peer->is_witness ? NULL : role_of(peer->data_state, leads));
		sql_row_add_null(&row);
		if (peer->data_state == RAFT_DATA_STANDBY && diagnosis_reachable(&state->raft, peer, now_ns) &&
			availability_lag(&state->raft, state->peers, guc_node_id, now_ns, peer->position, false, &lag))
			sql_row_add_count(&row, lag);
		else
			sql_row_add_null(&row);
		sql_row_add_null(&row);
	}
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/*
 * SQL function that returns this server's state, such as "streaming" or "primary", since when it is
 * in it, and whether it accepts writes.  It works even while the worker that runs the elections is
 * down.
 */
Datum
pg_leader_get_server_state(PG_FUNCTION_ARGS)
{
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	if (guc_failover)
	{
		Lifecycle	life = lifecycle_read();

		sql_row_add_text(&row, lifecycle_states[life.state].name);
		sql_row_add_timestamp(&row, life.since);
		sql_row_add_datum(&row, BoolGetDatum(!room_watch_refuses_writes() && lifecycle_write_status() == WRITES_TAKEN));
	}
	else
		sql_row_add_nulls(&row);
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/*
 * Adds the ID and the name of a past primary.  If the node that has this ID now is at another
 * address, it may be a different node, so the recorded host is shown instead of its name.
 */
static void
add_primary(SqlRow *row, const PrimaryNode *node)
{
	const RaftMembership *membership = &members_current()->membership;
	const char *name = NULL;

	if (membership_role(membership, node->id) != RAFT_NODE_NONE &&
		membership->members[node->id].address == node->address)
		name = sql_names_get(node->id);
	sql_row_add_id(row, node->id);
	sql_row_add_foreign_text(row, name != NULL ? name : node->host);
}

/* Adds a duration, rounded down to milliseconds, or NULL if it is not known. */
static void
add_duration(SqlRow *row, bool is_known, uint64 duration_ns)
{
	if (is_known)
		sql_row_add_interval_ns(row, duration_ns - duration_ns % CLOCK_NS_PER_MS);
	else
		sql_row_add_null(row);
}

/* SQL function that returns a row for each recorded change of the primary. */
Datum
pg_leader_get_primary_changes(PG_FUNCTION_ARGS)
{
	const PrimaryChanges *list;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);
	list = change_store_read(LIST_OF_CHANGES);
	for (const PrimaryChange *line = list->lines; line < list->lines + list->count; line++)
	{
		sql_row_add_count(&row, line->term);
		sql_row_add_timestamp(&row, line->changed_at);
		add_primary(&row, &line->from);
		add_primary(&row, &line->to);
		sql_row_add_text(&row, change_list_reason(line));
		sql_row_add_foreign_text(&row, line->requested_by);
		add_duration(&row, line->stopped_ms >= 0, line->stopped_ms * CLOCK_NS_PER_MS);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/* SQL function that returns a row for each time that a primary has refused writes and then resumed. */
Datum
pg_leader_get_write_pauses(PG_FUNCTION_ARGS)
{
	const PrimaryChanges *list;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);
	list = change_store_read(LIST_OF_PAUSES);
	for (const PrimaryChange *line = list->lines; line < list->lines + list->count; line++)
	{
		if (line->stopped_ms < 0)
			continue;
		sql_row_add_count(&row, line->term);
		sql_row_add_timestamp(&row, line->changed_at + line->stopped_ms * 1000);
		add_primary(&row, &line->to);
		sql_row_add_text(&row, change_list_reason(line));
		add_duration(&row, true, line->stopped_ms * CLOCK_NS_PER_MS);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/*
 * SQL function that estimates how long the next failover would take, and which standby's replay it
 * would wait for.
 */
Datum
pg_leader_get_next_failover(PG_FUNCTION_ARGS)
{
	bool		live;
	const PublishedState *state = sql_functions_read_state(&live);
	const ReplayForecast *forecast = &state->replay;
	FailoverEstimate estimate = {0};
	bool		is_known = live && sql_findings_estimate(state, clock_now_ns(), &estimate);
	SqlRow		row;

	sql_row_begin(fcinfo, &row);
	add_duration(&row, is_known, estimate.after_crash_ns);
	add_duration(&row, is_known, estimate.after_host_loss_ns);
	sql_row_add_count(&row, pg_atomic_read_u64(&shared_state->failover.pace.paced_commits));
	add_duration(&row, true, pg_atomic_read_u64(&shared_state->failover.pace.paced_ns));
	if (live && forecast->has_successor)
	{
		sql_row_add_id(&row, forecast->successor);
		sql_row_add_id(&row, forecast->slowest.node_id);
		sql_row_add_count(&row, forecast->slowest.backlog);
		if (forecast->slowest.rate > 0)
			sql_row_add_count(&row, (uint64) forecast->slowest.rate);
	}
	sql_row_add_nulls(&row);
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/*
 * SQL function that returns whether a transaction of the primary of a given term has committed, as
 * pg_xact_status() does.  That function alone is not enough, because a new primary reuses the IDs
 * of lost transactions.  The ID was not reused if the transaction's record that ends at the given
 * position is in the history of the current timeline.  Otherwise the transaction was lost, and the
 * result is "aborted".
 */
Datum
pg_leader_commit_outcome(PG_FUNCTION_ARGS)
{
	LOCAL_FCINFO(call, 1);
	int64		term = PG_GETARG_INT64(0);
	int64		present;
	XLogRecPtr	begin = InvalidXLogRecPtr;
	Datum		status;

	sql_functions_check_running();
	if (!guc_failover)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server has no database that pg_leader replicates"),
				 errdetail("It is a witness, or pg_leader.failover is off.")));
	if (term < 1 || term > PG_UINT32_MAX)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("term %lld is out of range", (long long) term)));
	present = (int64) lease_cell_valid_term(&shared_state->lease, NULL);
	if (present < term || RecoveryInProgress())
		PG_RETURN_TEXT_P(cstring_to_text("in progress"));

	/*
	 * Run the hook for a call of pg_xact_status(), in which pg_leader waits
	 * until no failover can lose this primary's WAL history anymore.
	 */
	InvokeFunctionExecuteHook(F_PG_XACT_STATUS);
	if (present > term && !timelines_include((TimeLineID) present, (TimeLineID) term, PG_GETARG_LSN(1), &begin))
	{
		/*
		 * PostgreSQL treats a missing history file as a timeline without
		 * ancestors, which must not be taken for a lost transaction.
		 */
		if (XLogRecPtrIsInvalid(begin))
			ereport(ERROR,
					(errcode(ERRCODE_UNDEFINED_FILE),
					 errmsg("history file of timeline %u is missing or empty", (TimeLineID) present)));
		PG_RETURN_TEXT_P(cstring_to_text("aborted"));
	}

	InitFunctionCallInfoData(*call, NULL, 1, InvalidOid, NULL, NULL);
	call->args[0] = fcinfo->args[2];
	status = pg_xact_status(call);
	fcinfo->isnull = call->isnull;
	if (!call->isnull && strcmp(TextDatumGetCString(status), "committed") == 0)
		certainty_await_unconfirmed();
	return status;
}
