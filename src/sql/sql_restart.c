/*-------------------------------------------------------------------------
 *
 * sql_restart.c
 *		The SQL functions that restart a server in place, or prepare for a restart or stop by other
 *		means.
 *
 * They ask for the primary's permission, which is called a grant.  See
 * failover/restart/restart_grant.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/files/unlogged_files.h"
#include "failover/guard/setting_status.h"
#include "failover/lifecycle/start_trial.h"
#include "failover/restart/restart_grant.h"
#include "fmgr.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "miscadmin.h"
#include "postmaster/bgwriter.h"
#include "shared/shared_state.h"
#include "sql/sql_config.h"
#include "sql/sql_functions.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"

PG_FUNCTION_INFO_V1(pg_leader_awaits_restart);
PG_FUNCTION_INFO_V1(pg_leader_prepare_restart);
PG_FUNCTION_INFO_V1(pg_leader_prepare_stop);
PG_FUNCTION_INFO_V1(pg_leader_prepare_stop_in_turn);
PG_FUNCTION_INFO_V1(pg_leader_prepare_stop_until);
PG_FUNCTION_INFO_V1(pg_leader_restart);

Datum
pg_leader_awaits_restart(PG_FUNCTION_ARGS)
{
	sql_functions_check_running();
	PG_RETURN_BOOL(setting_status_awaits_restart(text_to_cstring(PG_GETARG_TEXT_PP(0))));
}

/* Raises an error if this server is the primary, and its restart would cause a failover. */
static void
refuse_replaceable_primary(bool is_standby)
{
	const RaftMembership *membership = &members_current()->membership;

	if (!is_standby && !membership->is_paused && membership_count_role(membership, RAFT_NODE_VOTER) > 1)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot restart the primary while another node could take over"),
				 errhint("A switchover restarts it.  To restart it as the primary, pause the cluster first.")));
}

/*
 * Raises an error if this primary has unlogged data.  A restart in place is no clean shutdown, and would lose it, as
 * would the switchover that "pg_leaderctl restart" makes instead.
 */
static void
refuse_loss_of_unlogged(void)
{
	const char *used = unlogged_files_find_used();

	if (used != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this restart of the primary would reset its unlogged tables and sequences"),
				 errdetail("One that is in use has the file \"%s\".", used),
				 errhint("Restart each standby by \"pg_leaderctl restart NODE\".  Then run \"pg_leaderctl pause\", "
						 "stop and start the primary on its host, and run \"pg_leaderctl resume\".  If their contents "
						 "may be lost, run \"pg_leaderctl switchover\" instead of these steps on the primary.")));
}

/*
 * Makes a checkpoint, and waits for the primary's permission to restart.  The checkpoint saves most
 * of the replay after a restart in place, which PostgreSQL treats like a crash, and shortens a
 * shutdown.  It comes first, so that the permission is fresh when the server goes down.
 */
static void
await_go_ahead(bool is_standby)
{
	refuse_replaceable_primary(is_standby);
	RequestCheckpoint(CHECKPOINT_FAST | CHECKPOINT_WAIT);
	restart_grant_await(is_standby);
}

/*
 * SQL function that waits until the primary permits this server to be restarted by other means,
 * such as pg_ctl.
 */
Datum
pg_leader_prepare_restart(PG_FUNCTION_ARGS)
{
	sql_config_check_failover();
	await_go_ahead(RecoveryInProgress());
	PG_RETURN_VOID();
}

/*
 * Asks whether the cluster can do without this server, which is about to be stopped.  Returns NULL if so,
 * and otherwise the reason.  The SQL function's first argument is true for a caller's first call.
 */
static Datum
prepare_stop(FunctionCallInfo fcinfo, bool is_in_turn, pg_time_t deadline)
{
	bool		is_first = PG_GETARG_BOOL(0);
	const char *reason;

	sql_functions_check_running();
	if (!guc_failover && !guc_witness)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server is not a node of a cluster with failover")));

	/* The cluster does not depend on a removed node, so that need not wait. */
	if (members_role(guc_node_id) == RAFT_NODE_NONE)
		PG_RETURN_NULL();
	if (is_first)
		RequestCheckpoint(CHECKPOINT_FAST | CHECKPOINT_WAIT);
	reason = restart_grant_ask_to_stop(is_first, is_in_turn, deadline);
	if (reason == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(reason));
}

Datum
pg_leader_prepare_stop(PG_FUNCTION_ARGS)
{
	return prepare_stop(fcinfo, false, 0);
}

Datum
pg_leader_prepare_stop_in_turn(PG_FUNCTION_ARGS)
{
	return prepare_stop(fcinfo, true, 0);
}

Datum
pg_leader_prepare_stop_until(PG_FUNCTION_ARGS)
{
	TimestampTz deadline = PG_GETARG_TIMESTAMPTZ(1);

	return prepare_stop(fcinfo, true, TIMESTAMP_NOT_FINITE(deadline) ? 0 : timestamptz_to_time_t(deadline));
}

/*
 * SQL function that restarts this server in place, that is, without a new postmaster process, once
 * the primary permits it.  If the argument is true, it only checks that the server could start
 * again.
 */
Datum
pg_leader_restart(PG_FUNCTION_ARGS)
{
	bool		is_standby = RecoveryInProgress();

	sql_config_check_failover();
	start_trial_demand();
	if (!is_standby)
		refuse_loss_of_unlogged();
	if (PG_GETARG_BOOL(0))
		PG_RETURN_VOID();
	await_go_ahead(is_standby);
	if (!is_standby)
		refuse_loss_of_unlogged();
	ereport(LOG,
			(errmsg("user \"%s\" has asked for a restart", GetUserNameFromId(GetSessionUserId(), false)),
			 errhidestmt(true)));

	/*
	 * The restart request says whether it is for a standby or for the
	 * primary, so that a standby that has been elected meanwhile ignores it.
	 */
	LIFECYCLE_SET(restart_request, is_standby ? ON_STANDBY_RESTART : ON_PRIMARY_RESTART);
	shared_state_announce_change();
	PG_RETURN_VOID();
}
