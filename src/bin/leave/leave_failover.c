/*-------------------------------------------------------------------------
 *
 * leave_failover.c
 *		How "leave" ends failover for the whole cluster.
 *
 * Only voters campaign, and a membership that has been replaced can elect no leader.  So once the
 * primary is the only voter, no other node takes over, even one that was down meanwhile and still
 * takes itself for a voter.  Pausing the cluster would not do, since any voter can be told to resume.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/leave/leave.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/setup.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"

/*
 * Returns the ID of the only voter if all other nodes are to be replicas, as that server knows the
 * membership.  Returns -1 if there are more voters, or if the server does not answer.
 */
static int
find_only_voter(PGconn *connection)
{
	PGresult   *rows = ctl_sql_try(connection, CTL_SQL(voters), NULL);

	return PQntuples(rows) == 1 ? ctl_sql_integer(rows, "node_id") : -1;
}

bool
ctl_leave_has_only_one_voter(PGconn *connection)
{
	return find_only_voter(connection) >= 0;
}

bool
ctl_leave_is_primary_node(PGconn *connection)
{
	return connection && PQntuples(ctl_sql_try(connection, CTL_SQL(is_primary_node), NULL)) == 1;
}

bool
ctl_leave_may_end_failover(PGconn *leader)
{
	return PQntuples(ctl_sql_try(leader, CTL_SQL(may_end_failover), NULL)) > 0;
}

bool
ctl_leave_plan_end_of_failover(Leave *leave, PGconn *leader)
{
	const Ctl  *ctl = leave->ctl;
	const PGresult *status = ctl_sql_try(leader, CTL_SQL(status), NULL);
	const PGresult *others = status ? ctl_sql_try(leader, CTL_SQL(other_voters), NULL) : NULL;

	if (!others)
		return false;
	if (ctl_leave_has_only_one_voter(leader))
		return true;
	if (PQstatus(leader) != CONNECTION_OK)
		return false;
	for (int row = 0; row < PQntuples(others); row++)
	{
		if (ctl_sql_value(others, row, "reachable")[0] != 't')
			pg_log_warning("node %s is down, and may have to be cloned again", ctl_sql_value(others, row, "node_id"));
	}
	if (!ctl->is_confirmed && !ctl->dry_run)
		ctl_fail("leaving ends automatic failover for the whole cluster",
				 psprintf("Node %s stays the primary, and its commits no longer wait for a standby.",
						  ctl_sql_text(status, "node_id")), ctl_hint(HINT_CONFIRM_END_OF_FAILOVER));
	leave->cluster = status;
	leave->others = others;
	return true;
}

/* Connects to this host's server, which is the primary, as soon as it accepts writes. */
static PGconn *
connect_to_own_primary(const Leave *leave)
{
	CtlSetup	setup = {.ctl = leave->ctl,.local = leave->local};

	return ctl_setup_await(&setup, false, "accept writes", ctl_setup_is_primary, NULL);
}

/*
 * For "leave" on a standby, connects to whichever node is the primary by now, and waits for one if necessary.
 * Returns NULL if the primary has left the cluster.
 */
static PGconn *
connect_to_current_primary(const Leave *leave)
{
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);
	const CtlPrimary *primary = leave->primary;

	Assert(primary != NULL);
	wait.detail = "No server has answered as the primary since the connection to it was lost.";
	for (;;)
	{
		PGconn	   *connection = primary ? ctl_primary_connect(leave->local, primary) : NULL;
		char	   *problems;

		if (ctl_leave_is_primary_node(connection))
			return connection;
		PQfinish(connection);
		if (!ctl_wait_for(&wait, "a primary"))
			pg_fatal("could not connect to the primary, %s", leave->primary->name);

		connection = ctl_superuser_try_connect(leave->local, "postgres", &problems);
		primary = ctl_primary_find_for_standby(leave->ctl, leave->local, connection, &wait, &problems);
		PQfinish(connection);
		if (primary)
			PQfinish(primary->connection);
		if (primary && primary->node_id < 0)
			return NULL;
	}
}

/*
 * Called if "leave" fails after it has begun to take the votes from the other nodes.  Gives them their roles
 * back, and restores min_copies.  If the primary has left the cluster already, there is no membership to
 * restore.
 */
static void
restore_failover(void *argument)
{
	const Leave *leave = argument;
	PGconn	   *leader = leave->primary ? connect_to_current_primary(leave) : connect_to_own_primary(leave);
	const char *statement = CTL_SQL(restore_min_copies);
	const char *min_copies = ctl_sql_text(leave->cluster, "min_copies");
	CtlWait		wait;

	if (!leader)
		return;
	ctl_say("giving the other nodes their roles back");
	for (int row = PQntuples(leave->others) - 1; row >= 0; row--)
		ctl_sql(leader, CTL_SQL(restore_role), ctl_sql_value(leave->others, row, "node_id"),
				ctl_sql_value(leave->others, row, "wanted_role"), NULL);
	wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);
	if (ctl_sql_integer(leave->cluster, "min_copies") <= 1)
		return;
	while (!ctl_sql_try(leader, statement, min_copies, NULL))
	{
		wait.detail = ctl_answer_error(leader);
		if (!ctl_wait_for(&wait, "enough voters for min_copies"))
			ctl_fail("could not restore min_copies", ctl_answer_error(leader),
					 ctl_hint_with(HINT_RESTORE_MIN_COPIES, min_copies));
	}
}

bool
ctl_leave_has_ended_elsewhere(const Leave *leave)
{
	PGconn	   *own = leave->primary ? ctl_superuser_connect(leave->local) : NULL;
	CtlWait		wait = ctl_wait_begin_optional(OTHER_HOST_US);
	bool		has_ended = false;

	while (own)
	{
		char	   *problems;
		CtlPrimary *primary = ctl_primary_find_for_standby(leave->ctl, leave->local, own, &wait, &problems);

		has_ended = find_only_voter(own) == leave->primary->node_id ||
			(primary && primary->node_id < 0 && primary->timeline == leave->primary->timeline);
		if (primary)
			PQfinish(primary->connection);
		if (primary || has_ended)
			break;
		if (!ctl_wait_for(&wait, NULL))
			break;
	}
	PQfinish(own);
	return has_ended;
}

/*
 * Makes all nodes other than the leader replicas, which have no vote, after lowering min_copies to 1.
 * Returns false at the first change that fails.
 */
static bool
demote_others(const Leave *leave, PGconn *leader)
{
	const PGresult *status = leave->cluster;
	bool		works = leader != NULL;

	if (works && ctl_sql_integer(status, "membership_version") == 0)
		works = ctl_sql_try(leader, CTL_SQL(store_membership), NULL) != NULL;
	if (works && ctl_sql_integer(status, "min_copies") > 1)
		works = ctl_sql_try(leader, CTL_SQL(require_one_copy), NULL) != NULL;
	for (int row = 0; works && row < PQntuples(leave->others); row++)
		works = ctl_sql_try(leader, CTL_SQL(make_replica), ctl_sql_value(leave->others, row, "node_id"), NULL) != NULL;
	return works;
}

/* Fails with the reason why failover has not ended.  "leader" is NULL if the primary has not been reached. */
static void
refuse_unended_failover(const Leave *leave, PGconn *leader, bool is_demoted)
{
	if (!leader)
		pg_fatal("could not connect to the primary, %s", leave->primary->name);
	if (!is_demoted || PQstatus(leader) != CONNECTION_OK)
		ctl_fail("could not make the other nodes replicas", ctl_answer_error(leader), NULL);
	ctl_fail("somebody else has changed the membership meanwhile", NULL, ctl_hint(HINT_RETRY));
}

void
ctl_leave_end_failover(Leave *leave)
{
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);
	bool		has_begun = false;

	Assert(leave->cluster != NULL && leave->others != NULL);
	Assert(leave->ctl->is_confirmed && !leave->ctl->dry_run);
	wait.detail = "The connection to it has failed.";
	for (;;)
	{
		PGconn	   *leader = leave->primary ? ctl_primary_connect(leave->local, leave->primary) :
		connect_to_own_primary(leave);
		bool		is_demoted;
		bool		has_ended;

		if (leader && !has_begun)
			ctl_steps_on_failure(restore_failover, leave);
		has_begun |= leader != NULL;
		is_demoted = demote_others(leave, leader);
		has_ended = is_demoted && ctl_leave_has_only_one_voter(leader);
		if (!has_ended)
			has_ended = ctl_leave_has_ended_elsewhere(leave);
		if (has_ended)
		{
			PQfinish(leader);
			return;
		}

		/* Only a standby that has lost its connection tries again. */
		if (!leave->primary || PQstatus(leader) == CONNECTION_OK)
			refuse_unended_failover(leave, leader, is_demoted);
		if (!ctl_wait_for(&wait, "the primary"))
			refuse_unended_failover(leave, leader, is_demoted);
		PQfinish(leader);
	}
}
