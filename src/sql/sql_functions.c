/*-------------------------------------------------------------------------
 *
 * sql_functions.c
 *		The SQL functions that ask about the leader, and what all SQL functions have in common.
 *
 * They run in any backend, also on a standby.  Questions are answered from a copy of the published
 * state.  Whether this node leads at this moment is read from the lease cell, without a lock.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_extension.h"
#include "fmgr.h"
#include "guc_values.h"
#include "pgstat.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "sql/sql_functions.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/rel.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

/*
 * How often a session that waits for a leader checks for one.  Polling is needed because a ticker
 * that resumes after a hang does not wake the waiters.
 */
#define WAIT_CHECK_MS			1000

PG_FUNCTION_INFO_V1(pg_leader_node_id);
PG_FUNCTION_INFO_V1(pg_leader_term);
PG_FUNCTION_INFO_V1(pg_leader_leader_id);
PG_FUNCTION_INFO_V1(pg_leader_is_leader);
PG_FUNCTION_INFO_V1(pg_leader_fencing_token);
PG_FUNCTION_INFO_V1(pg_leader_wait);

/*-------------------------------------------------------------------------
 * What the functions have in common
 *-------------------------------------------------------------------------
 */

/*
 * Returns whether the library was preloaded.  Only then are the settings defined, which gives a
 * string setting a value other than NULL.
 */
static bool
is_preloaded(void)
{
	return guc_cluster != NULL;
}

static void
check_preloaded(void)
{
	if (!is_preloaded())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("pg_leader must be loaded via shared_preload_libraries"),
				 errhint("Add pg_leader to shared_preload_libraries and restart the server.")));
}

void
sql_functions_check_running(void)
{
	if (shared_state != NULL)
		return;

	check_preloaded();
	if (!guc_enabled())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("pg_leader is disabled"),
				 errhint("Set pg_leader.node_id and pg_leader.cluster and restart the server.")));
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("pg_leader does not run in a single-user server or during an upgrade")));
}

bool
sql_functions_is_before(int minor)
{
	Relation	extensions = table_open(ExtensionRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(extensions, InvalidOid, false, NULL, 0, NULL);
	const char *version = "0.0";
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Datum		values[Natts_pg_extension];
		bool		nulls[Natts_pg_extension];

		if (strcmp(NameStr(((Form_pg_extension) GETSTRUCT(tuple))->extname), "pg_leader") != 0)
			continue;
		heap_deform_tuple(tuple, RelationGetDescr(extensions), values, nulls);
		version = TextDatumGetCString(values[Anum_pg_extension_extversion - 1]);
	}
	systable_endscan(scan);
	table_close(extensions, AccessShareLock);
	return strncmp(version, "0.", 2) == 0 && strtol(version + 2, NULL, 10) < minor;
}

PublishedState *
sql_functions_read_state(bool *live)
{
	PublishedState *state = palloc(sizeof(PublishedState));

	sql_functions_check_running();
	(void) shared_state_read(state);
	*live = shared_state_is_live(state);
	return state;
}

/*
 * Returns the leader that this node knows, or RAFT_NO_NODE.  Unless "port" is NULL, stores the
 * leader's PostgreSQL port there, or 0 if that is not known.
 */
static int
read_leader(int *port)
{
	PublishedState published;
	int			leader_id = RAFT_NO_NODE;

	if (port != NULL)
		*port = 0;
	(void) shared_state_read(&published);
	if (shared_state_is_live(&published))
		leader_id = published.raft.leader_id;
	if (leader_id != RAFT_NO_NODE && port != NULL)
		*port = published.peers[leader_id].advertised_port;
	return leader_id;
}

int
sql_functions_hint_at_leader(void)
{
	int			port;
	int			leader_id = read_leader(&port);

	if (leader_id == RAFT_NO_NODE || leader_id == guc_node_id)
		return errhint("No leader is known.");
	if (port == 0)
		return errhint("Connect to node %d (%s), the current leader.", leader_id,
					   members_address(leader_id)->host);
	return errhint("Connect to node %d (%s, port %d), the current leader.", leader_id,
				   members_address(leader_id)->host, port);
}

Interval *
sql_functions_make_interval(uint64 duration_ns)
{
	Interval   *interval = palloc0(sizeof(Interval));

	interval->time = (TimeOffset) (duration_ns / CLOCK_NS_PER_US);
	return interval;
}

/*-------------------------------------------------------------------------
 * Questions
 *-------------------------------------------------------------------------
 */

Datum
pg_leader_node_id(PG_FUNCTION_ARGS)
{
	check_preloaded();
	if (!guc_enabled())
		PG_RETURN_NULL();
	PG_RETURN_INT32(guc_node_id);
}

Datum
pg_leader_term(PG_FUNCTION_ARGS)
{
	PublishedState published;

	sql_functions_check_running();
	if (!shared_state_read(&published))
		PG_RETURN_NULL();
	PG_RETURN_INT64((int64) published.raft.term);
}

Datum
pg_leader_leader_id(PG_FUNCTION_ARGS)
{
	int			leader_id;

	sql_functions_check_running();
	leader_id = read_leader(NULL);
	if (leader_id == RAFT_NO_NODE)
		PG_RETURN_NULL();
	PG_RETURN_INT32(leader_id);
}

Datum
pg_leader_is_leader(PG_FUNCTION_ARGS)
{
	sql_functions_check_running();
	PG_RETURN_BOOL(lease_cell_valid_term(&shared_state->lease, NULL) != 0);
}

/*
 * SQL function that returns the term of this node's lease, or NULL if it holds none at this moment.
 */
Datum
pg_leader_fencing_token(PG_FUNCTION_ARGS)
{
	uint64		term;

	sql_functions_check_running();
	term = lease_cell_valid_term(&shared_state->lease, NULL);
	if (term == 0)
		PG_RETURN_NULL();
	PG_RETURN_INT64((int64) term);
}

/*
 * Returns the deadline, by clock.h, for a timeout that is the function's first argument, an
 * interval.  A null timeout gives UINT64_MAX, which means never.
 */
static uint64
read_deadline(FunctionCallInfo fcinfo)
{
	const Interval *timeout;
	double		wait_ns;

	if (PG_ARGISNULL(0))
		return UINT64_MAX;

	timeout = PG_GETARG_INTERVAL_P(0);
	wait_ns = ((double) timeout->time +
			   ((double) timeout->month * DAYS_PER_MONTH + timeout->day) *
			   (double) USECS_PER_DAY) * (double) CLOCK_NS_PER_US;
	if (wait_ns < 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("timeout must not be negative")));

	/* A timeout that would overflow the clock means no timeout. */
	if (wait_ns >= (double) (UINT64_MAX / 2))
		return UINT64_MAX;
	return clock_now_ns() + (uint64) wait_ns;
}

long
sql_functions_remaining_ms(uint64 deadline_ns)
{
	uint64		now_ns = clock_now_ns();
	uint64		left_ns = clock_elapsed_ns(now_ns, deadline_ns);

	left_ns = Min(left_ns, 3600 * CLOCK_NS_PER_S);
	return (long) ((left_ns + CLOCK_NS_PER_MS - 1) / CLOCK_NS_PER_MS);
}

int
sql_functions_await_leader(uint64 above_term, uint64 deadline_ns)
{
	int			leader_id;

	/*
	 * Join the wait list before the first check, or a change between the
	 * check and the sleep would be missed.
	 */
	ConditionVariablePrepareToSleep(&shared_state->changed);
	while ((leader_id = shared_state_acting_leader(above_term)) == RAFT_NO_NODE)
	{
		long		timeout_ms = sql_functions_remaining_ms(deadline_ns);

		if (timeout_ms == 0)
			break;
		(void) ConditionVariableTimedSleep(&shared_state->changed,
										   Min(timeout_ms, WAIT_CHECK_MS),
										   PG_WAIT_EXTENSION);
	}
	ConditionVariableCancelSleep();
	return leader_id;
}

Datum
pg_leader_wait(PG_FUNCTION_ARGS)
{
	uint64		deadline_ns;
	int			leader_id;

	sql_functions_check_running();
	deadline_ns = read_deadline(fcinfo);

	leader_id = sql_functions_await_leader(0, deadline_ns);
	if (leader_id == RAFT_NO_NODE)
		PG_RETURN_NULL();
	PG_RETURN_INT32(leader_id);
}
