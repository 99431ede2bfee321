/*-------------------------------------------------------------------------
 *
 * sql_restart.c
 *		The functions that restart a server in place.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "config.h"
#include "failover/settings/configuration.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "postmaster/bgwriter.h"
#include "shared/shared_state.h"
#include "sql/sql_config.h"
#include "sql/sql_functions.h"
#include "utils/builtins.h"

PG_FUNCTION_INFO_V1(pg_leader_awaits_restart);
PG_FUNCTION_INFO_V1(pg_leader_restart);

Datum
pg_leader_awaits_restart(PG_FUNCTION_ARGS)
{
	sql_functions_check_running();
	PG_RETURN_BOOL(configuration_awaits_restart(text_to_cstring(PG_GETARG_TEXT_PP(0))));
}

/* The restart is like one after a crash, so the checkpoint saves most of the replay. */
Datum
pg_leader_restart(PG_FUNCTION_ARGS)
{
	bool		is_standby = RecoveryInProgress();

	sql_config_check_failover();
	sql_config_check_start();
	if (PG_GETARG_BOOL(0))
		PG_RETURN_VOID();
	if (!is_standby && !members_current()->membership.is_paused && membership_count_role(&members_current()->membership, RAFT_NODE_VOTER) > 1)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot restart the primary while another node could take over"),
				 errhint("A switchover restarts it.  To restart it as the primary, pause the cluster first.")));
	RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_WAIT);
	ereport(LOG,
			(errmsg("user \"%s\" has asked for a restart", GetUserNameFromId(GetSessionUserId(), false)),
			 errhidestmt(true)));

	/* A standby that has been elected meanwhile ignores its request. */
	LIFECYCLE_SET(restart_request, is_standby ? ON_STANDBY_RESTART : ON_PRIMARY_RESTART);
	ConditionVariableBroadcast(&shared_state->changed);
	PG_RETURN_VOID();
}
