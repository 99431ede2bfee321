/*-------------------------------------------------------------------------
 *
 * reinit_request.c
 *		Plans a clone when "pg_leaderctl reinit" has asked for one, and reports the result.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>
#include <unistd.h>

#include "common/server_files.h"
#include "failover/rejoin/reinit_request.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/rejoin/rejoin_rules.h"
#include "guc_values.h"
#include "storage/fd.h"

bool
reinit_request_is_pending(void)
{
	return access(REINIT_REQUEST_FILE, F_OK) == 0;
}

/*
 * Reads the primary's ID, term and port from the request file of "pg_leaderctl reinit" into the plan
 * for a clone, and any ports of other nodes.  Returns false if there is no request.  The numbers are not
 * validated, since a wrong one only makes the search for a node to clone fail.
 */
static bool
read_request(RejoinPlan *plan)
{
	FILE	   *file = AllocateFile(REINIT_REQUEST_FILE, "r");
	char		line[64 + RAFT_MAX_NODES * sizeof(" 127 65535")];
	char	   *rest;

	if (file == NULL)
		return false;
	if (fgets(line, sizeof(line), file) == NULL)
		line[0] = '\0';
	FreeFile(file);
	rest = line;
	plan->leader_id = (int32) (strtoul(rest, &rest, 10) % RAFT_MAX_NODES);
	plan->leader_term = strtou64(rest, &rest, 10);
	plan->ports[plan->leader_id] = (uint16) strtoul(rest, &rest, 10);
	for (int i = 0; i < RAFT_MAX_NODES && *rest == ' '; i++)
	{
		int			node_id = (int) (strtoul(rest, &rest, 10) % RAFT_MAX_NODES);

		plan->ports[node_id] = (uint16) strtoul(rest, &rest, 10);
	}
	return true;
}

/*
 * If "pg_leaderctl reinit" has left a request, writes the plan to replace this node's data by a base
 * backup.  If an earlier rewind or clone is still under way, that one goes on first.
 */
void
reinit_request_take(void)
{
	RejoinPlan	plan = {.step = STEP_COPY,.round = 1,.since_s = (int64) time(NULL)};
	RejoinPlan	former;

	if (!read_request(&plan))
		return;
	if (rejoin_plan_read(&former) && !rejoin_rules_take_request(&former, &plan))
		return;
	ereport(LOG,
			(errmsg("node %d was asked to clone the primary", guc_node_id)));
	rejoin_plan_write(&plan);
}

/* Returns the sentence by which "pg_leaderctl reinit" explains why the old data was kept. */
static const char *
describe_failure(const RejoinPlan *plan)
{
	if (plan->obstacle == OBSTACLE_ACKNOWLEDGED)
		return psprintf("%s  To discard what only this node has, set pg_leader.allow_discard = '%s'.",
						plan->acknowledged == 0 ?
						"This node cannot read its WAL to see if the primary lacks a commit." :
						psprintf("The primary lacks %s of this node.", rejoin_plan_describe_commits(plan)),
						rejoin_plan_name_fork(plan));
	if (plan->obstacle == OBSTACLE_NOT_SAVED)
		return "The WAL that the clone would discard could not be saved.";
	if (plan->obstacle == OBSTACLE_NO_ROOM)
		return psprintf("There is no room for the clone: %s.", plan->failure);
	return plan->failure[0] != '\0' ? plan->failure : "No primary has answered.";
}

static void
write_failure(const RejoinPlan *plan)
{
	FILE	   *file = AllocateFile(REINIT_FAILURE_FILE, "w");

	if (file == NULL ||
		fputs(describe_failure(plan), file) < 0 ||
		FreeFile(file) != 0)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", REINIT_FAILURE_FILE)));
}

/*
 * Removes the request file of "pg_leaderctl reinit", after writing the reason to another file if the
 * requested clone has failed.  If the plan was a rewind that had been under way before the request,
 * the request stays for the next start.
 */
void
reinit_request_answer(void)
{
	RejoinPlan	plan;

	if (!reinit_request_is_pending() || !rejoin_plan_read(&plan) || plan.is_lost)
		return;
	if (plan.step == STEP_FAILED)
		write_failure(&plan);
	(void) durable_unlink(REINIT_REQUEST_FILE, FATAL);
}
