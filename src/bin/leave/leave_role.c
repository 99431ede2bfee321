/*-------------------------------------------------------------------------
 *
 * leave_role.c
 *		How "leave" decides whether the server stays as the primary, a standby or a witness.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/leave/leave.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/held_wal.h"
#include "bin/node/rules.h"
#include "bin/node/setup.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/local.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "common/server_files.h"
#include "common/timeline_history.h"

/*
 * Records that the server that leaves the cluster is a witness, and fails if the cluster
 * may still need its vote.  A witness has no login at the primary with which to take the votes from the other
 * nodes, so with --yes it waits a little for "leave" on another host to do that.
 */
static void
prepare_witness(Leave *leave, PGconn *own, const PGresult *status)
{
	CtlWait		wait = ctl_wait_begin_optional(OTHER_HOST_US);
	LeaveRefusal refusal;

	leave->role = AS_WITNESS;
	wait.detail = "This witness still has its vote, and the cluster has a leader.";
	while (leave->ctl->is_confirmed && ctl_sql_equals(status, "node_role", "witness") &&
		   !ctl_sql_equals(status, "leader_id", ""))
	{
		if (!ctl_wait_for(&wait, "\"pg_leaderctl leave\" on a node with data"))
			break;
		status = ctl_sql(own, CTL_SQL(status_for_leave), NULL);
	}
	refusal = ctl_rules_leave_as_witness(ctl_sql_text(status, "node_role"), !ctl_sql_equals(status, "leader_id", ""),
										 leave->ctl->is_confirmed);
	if (refusal != LEAVE_ALLOWED)
		ctl_fail("the cluster may still need this witness", NULL,
				 ctl_hint(refusal == LEAVE_WITNESS_UNSURE ? HINT_CONFIRM_PRIMARY_LEFT :
						  HINT_LEAVE_WITNESS_LAST));
}

/*
 * Tests whether the primary can stream WAL from the given position on.  Returns NULL if so, or else the first
 * line of its error.  The stream is requested from one byte earlier: the primary has that byte if it has the
 * rest, and sends it at once even if there is no newer WAL.
 */
static char *
find_streaming_error(PGconn *replication, int timeline, const char *lsn)
{
	uint64		position = 0;
	char	   *bytes = NULL;
	char	   *error;
	PGresult   *result;

	(void) history_take_lsn(&lsn, &position);
	position--;
	lsn = psprintf("%X/%X", (uint32) (position >> 32), (uint32) position);
	result = ctl_sql_command(replication,
							 ctl_statement_fill(CTL_SQL(start_replication), lsn, psprintf("%d", timeline), NULL));
	if (PQresultStatus(result) == PGRES_COPY_BOTH)
	{
		int			length = PQgetCopyData(replication, &bytes, true);

		while (length == 0)
		{
			if (!ctl_answer_await(replication))
				break;
			length = PQgetCopyData(replication, &bytes, true);
		}
		if (length <= 0)
			result = length == -1 ? ctl_answer_take(replication) : NULL;
	}
	PQfreemem(bytes);
	if (PQresultStatus(result) != PGRES_FATAL_ERROR)
		return NULL;
	error = ctl_answer_error(replication);
	return strsep(&error, "\n");
}

typedef struct LeaveListing
{
	bool		is_outside;		/* the membership certainly lacks this node */
	bool		has_failed;		/* either server has given no answer */
} LeaveListing;

/*
 * Asks whether the leader's membership has the local node's ID at its address.  Only the leader can tell, since a
 * node is not informed when another host takes its place.
 */
static LeaveListing
ask_for_listing(PGconn *own, PGconn *leader)
{
	const PGresult *self = ctl_sql_try(own, CTL_SQL(own_member), NULL);
	const PGresult *listed = PQntuples(self) == 0 ? NULL :
	ctl_sql_try(leader, CTL_SQL(is_member), ctl_sql_text(self, "node_id"), ctl_sql_text(self, "address"), NULL);
	const LeaveListing listing = {
		.is_outside = listed && PQntuples(listed) == 0,
		.has_failed = !self || (PQntuples(self) > 0 && !listed)
	};

	return listing;
}

/*
 * Waits until the local node knows the primary as its leader, or "leave" has already made the primary the only
 * voter; otherwise fails.  Returns false if either connection is lost first.  This exposes a copy of a node's
 * disk, which has that node's ID, address and password and so can log in at the original primary, but does not
 * get the primary's datagrams.
 */
static bool
await_hearing_primary(const Leave *leave, PGconn *own, PGconn *leader)
{
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);

	wait.detail = "The primary accepts its login, but it does not know that node as the leader.";
	while (!ctl_sql_equals(ctl_sql_try(own, CTL_SQL(status_for_leave), NULL), "leader_id",
						   psprintf("%d", leave->primary->node_id)) &&
		   !ctl_leave_has_only_one_voter(leader))
	{
		if (PQstatus(leader) != CONNECTION_OK || PQstatus(own) != CONNECTION_OK)
			return false;
		if (!ctl_wait_for(&wait, "this server to hear the primary"))
			ctl_fail(psprintf("this server does not hear the primary, %s", leave->primary->name),
					 "It may run on a copy of a node's disk, and would end failover for the original cluster.",
					 ctl_hint(HINT_REPAIR_OR_LEAVE_PRIMARY));
	}
	return true;
}

/*
 * Finds out at the primary whether "leave" on this standby has to end automatic failover, by taking the votes
 * from all nodes but the primary, and plans that.  "leader" is a connection to the primary, or NULL if it does
 * not admit the standby's database role.  Returns false if the primary has failed to answer.
 */
static bool
consult_primary(Leave *leave, PGconn *own, PGconn *leader)
{
	if (leader)
	{
		LeaveListing before_wait;
		LeaveListing after_wait;

		if (!ctl_leave_is_primary_node(leader))
			return false;
		before_wait = ask_for_listing(own, leader);
		if (!before_wait.is_outside)
		{
			if (!await_hearing_primary(leave, own, leader))
				return false;
		}
		after_wait = ask_for_listing(own, leader);
		if (after_wait.is_outside)
		{
			ctl_say("this server is no longer a member, so the cluster goes on");
			return true;
		}
		if (PQstatus(own) != CONNECTION_OK)
			return false;
		if (ctl_leave_may_end_failover(leader))
		{
			bool		has_failed = before_wait.has_failed || after_wait.has_failed;

			if (has_failed)
				return false;
			return ctl_leave_plan_end_of_failover(leave, leader);
		}
		if (PQstatus(leader) != CONNECTION_OK)
			return false;
	}
	if (!ctl_leave_has_ended_elsewhere(leave))
		ctl_fail("this standby cannot leave before the primary",
				 "The role of primary_conninfo may not change the membership.",
				 ctl_hint_with(HINT_LEAVE_PRIMARY_FIRST, leave->primary->name));
	return true;
}

/*
 * Plans that this server follows leave->primary as a plain standby, without pg_leader.  Automatic failover has
 * to end first for the whole cluster: until then, the primary needs a standby that is a voter, and a failover
 * would leave a plain standby behind.
 *
 * Returns false, with the reason in *problems, if the primary has failed to answer.
 */
static bool
prepare_standby(Leave *leave, PGconn *own, const PGresult *status, char **problems)
{
	CtlPrimary *primary = leave->primary;
	const char *error = NULL;
	PGconn	   *connection;
	bool		has_answered;

	leave->role = AS_STANDBY;
	(void) ctl_setup_raise_limits(leave->local, primary, leave->editor,
								  ctl_path(leave->local->config_directory, OWN_CONFIG_FILE));
	if (!ctl_sql_equals(status, "lsn", "") && !ctl_sql_equals(status, "server_state", "streaming"))
		error = find_streaming_error(primary->connection, ctl_sql_integer(status, "timeline"),
									 ctl_sql_text(status, "lsn"));
	has_answered = PQstatus(primary->connection) == CONNECTION_OK;
	*problems = ctl_answer_error(primary->connection);
	PQfinish(primary->connection);
	if (!has_answered)
		return false;
	if (error)
		ctl_fail(psprintf("this server could not stream from the primary, %s", primary->name), error,
				 ctl_hint(HINT_REINIT_FIRST));
	if (primary->node_id < 0 || ctl_sql_equals(status, "node_role", "removed") || ctl_leave_has_only_one_voter(own))
		return true;

	if (!status)
		ctl_fail("the command needs version 0.3 of the extension", NULL, ctl_hint(HINT_CREATE_OR_UPDATE_EXTENSION));
	connection = ctl_primary_connect(leave->local, primary);
	has_answered = connection || LOGIN_FAILURE_IS_LASTING(ctl_sql_login_failure());
	if (has_answered)
		has_answered = consult_primary(leave, own, connection);
	*problems = connection ? ctl_answer_error(connection) : "It does not accept a connection to database \"postgres\".";
	PQfinish(connection);
	return has_answered;
}

/*
 * Makes one attempt to decide leave->role, which says whether the server leaves the cluster as the primary, a
 * standby or a witness.  Returns whether it has succeeded; if not, *problems says why.
 */
static bool
try_to_choose_role(Leave *leave, PGconn *own, const CtlWait *wait, char **problems)
{
	const PGresult *status = ctl_sql_try(own, CTL_SQL(status_for_leave), NULL);

	leave->primary = NULL;
	*problems = psprintf("Its state is \"%s\".  %s", ctl_sql_text(status, "server_state"),
						 ctl_sql_text(status, "note"));
	if (PQstatus(own) != CONNECTION_OK)
		return false;
	if (!status && !ctl_sql_lacks_extension())
	{
		*problems = ctl_answer_error(own);
		return false;
	}
	if (ctl_editor_get_boolean(ctl_local_editor(leave->local), "pg_leader.witness", false))
	{
		prepare_witness(leave, own, status);
		return true;
	}
	if (ctl_sql_equals(status, "server_state", "primary"))
	{
		const PGresult *setting = ctl_sql_try(own, CTL_SQL(state_directory), NULL);

		leave->role = AS_PRIMARY;
		leave->state_directory = ctl_local_data_file(leave->local, ctl_sql_text(setting, "path"));
		if (setting)
		{
			if (ctl_leave_plan_end_of_failover(leave, own))
				return true;
		}
		*problems = ctl_answer_error(own);
		return false;
	}
	if (!ctl_local_is_standby(leave->local))
	{
		if (!status)
			ctl_fail("the command needs version 0.3 of the extension", NULL, ctl_hint(HINT_CREATE_OR_UPDATE_EXTENSION));
		return false;
	}

	/* Try again later if the server does not know yet where its WAL ends. */
	if (ctl_sql_equals(status, "server_state", "starting") ||
		(ctl_sql_equals(status, "server_state", "recovering") && ctl_sql_equals(status, "lsn", "")))
		return false;
	leave->primary = ctl_primary_find_for_standby(leave->ctl, leave->local, own, wait, problems);
	if (!leave->primary)
		return false;
	return prepare_standby(leave, own, status, problems);
}

/*
 * Waits until the node has no unarchived WAL set aside, or fails.  A former primary preserves such WAL for the
 * archive at each start, usually only until it hears from the new primary.
 */
static void
await_held_wal_archived(const Leave *leave)
{
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);

	wait.quiet_us = 0;
	wait.detail = "The node has set it aside, and the archive may still lack it.";
	while (ctl_held_wal_exists(leave->local))
	{
		if (!ctl_wait_for(&wait, "the WAL that this node holds to be archived"))
			break;
	}
	ctl_held_wal_check(leave->local);
}

void
ctl_leave_choose_role(Leave *leave)
{
	CtlWait		wait = {0};
	char	   *problems;

	ctl_postmaster_start_member(leave->local, leave->ctl->dry_run);
	for (bool is_first = true;; is_first = false)
	{
		PGconn	   *own = ctl_superuser_connect(leave->local);
		bool		is_decided;

		await_held_wal_archived(leave);
		if (is_first)
			wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);
		is_decided = try_to_choose_role(leave, own, &wait, &problems);
		PQfinish(own);
		if (is_decided)
			return;
		wait.detail = problems && problems[0] != '\0' ? problems : "This node knows none yet.";
		if (ctl_wait_for(&wait, "a primary"))
			continue;
		if (leave->primary)
			ctl_fail(psprintf("could not get an answer from the primary, %s", leave->primary->name), problems,
					 ctl_hint(HINT_RETRY));
		ctl_fail("this server does not accept writes, and no other primary was found", problems,
				 ctl_hint(HINT_ELECT_OR_NAME_PRIMARY));
	}
}
