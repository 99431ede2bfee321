/*-------------------------------------------------------------------------
 *
 * check_members.c
 *		The checks of the membership: roles, copies, a pause, and the quorum.
 *
 * The program ends after one check, so texts are not freed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/nodes.h"
#include "bin/cluster/view.h"

/* ----------
 * Roles
 * ----------
 */

static CtlRole
read_role(const char *name)
{
	return strcmp(name, "voter") == 0 ? CTL_ROLE_VOTER :
		strcmp(name, "witness") == 0 ? CTL_ROLE_WITNESS : CTL_ROLE_REPLICA;
}

static void
make_nodes(CtlCheck *check, int count, CtlRole role)
{
	check->node_count = count;
	check->nodes = pg_malloc0(count * sizeof(CtlCheckedNode));
	for (int id = 0; id < count; id++)
	{
		check->nodes[id].server = CTL_NONE;
		check->nodes[id].role = check->nodes[id].wanted_role = role;
	}
}

static int
id_in(const PGresult *rows, int row)
{
	return Max((int) strtol(PQgetvalue(rows, row, CTL_NODES_NODE_ID), NULL, 10), 0);
}

static void
take_node(CtlCheck *check, const PGresult *rows, int row)
{
	const char *role = PQgetvalue(rows, row, CTL_NODES_ROLE);
	const char *wanted = PQgetvalue(rows, row, CTL_NODES_WANTED_ROLE);
	const char *note = PQgetvalue(rows, row, CTL_NODES_NOTE);
	int			id = id_in(rows, row);

	check->nodes[id].role = read_role(role);
	check->nodes[id].wanted_role = read_role(wanted);
	if (strcmp(role, wanted) != 0)
		ctl_check_add(check, CTL_WARNING, "role", CTL_NONE, id,
					  psprintf("node %d is a %s instead of a %s: %s", id, role, wanted, note),
					  strstr(note, "third node") ? "Add a third node, which may be a witness." :
					  psprintf("It gets the role once it runs and has caught up.  If it is gone for good, run \"pg_leaderctl remove %d\".", id));
}

void
ctl_check_members(CtlCheck *check, const CtlNode *told_by)
{
	const char *paused = ctl_view_field(told_by, CTL_STATUS_PAUSED);
	CtlNode		answer;
	int			count = 0;

	check->member_count = (int) ctl_view_number(told_by, CTL_STATUS_NODE_COUNT, 0);
	check->min_copies = (int) ctl_view_number(told_by, CTL_STATUS_MIN_COPIES, 1);
	if (paused && paused[0] == 't')
		ctl_check_add(check, CTL_CRITICAL, "pause", CTL_NONE, CTL_NONE,
					  "the cluster is paused, so no other node takes over", "Run \"pg_leaderctl resume\".");
	if (!ctl_view_is_stored(told_by))
	{
		make_nodes(check, check->member_count, CTL_ROLE_VOTER);
		return;
	}

	/* Without the roles, any other finding could be wrong. */
	ctl_nodes_ask(check->ctl, told_by, &answer);
	if (answer.state != CTL_ANSWERED)
	{
		ctl_check_add(check, CTL_UNKNOWN, "node", CTL_NONE, CTL_NONE,
					  psprintf("could not read the membership at %s: %s", told_by->server->name, answer.message),
					  "Connect as a member of pg_monitor, or allow more time with --node-timeout.");
		exit(ctl_check_report(check));
	}
	check->is_stored = true;
	for (int row = 0; row < PQntuples(answer.result); row++)
		count = Max(count, id_in(answer.result, row) + 1);
	make_nodes(check, count, CTL_ROLE_NONE);
	for (int row = 0; row < PQntuples(answer.result); row++)
		take_node(check, answer.result, row);
	ctl_query_end(&answer, 1);
}

bool
ctl_check_is_replica(const CtlCheck *check, int id)
{
	return id >= 0 && id < check->node_count && check->nodes[id].wanted_role == CTL_ROLE_REPLICA;
}

/* Every node's note repeats these, and tells of each replica that is silent. */
bool
ctl_check_is_covered(const CtlCheck *check, const char *phrase)
{
	static const char *const signs[] = {
		"the cluster is paused, so", "new commits are guaranteed", " instead of a ", "do not have their wanted roles",
		"because min_copies is", "can lower it", "fewer than three voting nodes", "the primary is the only voter"
	};

	if (strncmp(phrase, "node ", strlen("node ")) == 0 && (strstr(phrase, " silent for ") || strstr(phrase, " never heard")) &&
		ctl_check_is_replica(check, (int) strtol(phrase + strlen("node "), NULL, 10)))
		return true;
	for (size_t i = 0; check->is_stored && i < lengthof(signs); i++)
	{
		if (strstr(phrase, signs[i]))
			return true;
	}
	return false;
}

/* ----------
 * Copies and quorum
 * ----------
 */

/* Nodes that have at least that role, or are to have it. */
static int
count_nodes(const CtlCheck *check, CtlRole least, bool as_wanted)
{
	int			count = 0;

	for (int id = 0; id < check->node_count; id++)
		count += (as_wanted ? check->nodes[id].wanted_role : check->nodes[id].role) >= least;
	return count;
}

static int
majority(const CtlCheck *check, bool as_wanted)
{
	return count_nodes(check, CTL_ROLE_WITNESS, as_wanted) / 2 + 1;
}

/* A commit is on as many voters as make a majority, or on all voters if they are fewer. */
static int
count_copies(const CtlCheck *check, bool as_wanted)
{
	return Max(Min(majority(check, as_wanted), count_nodes(check, CTL_ROLE_VOTER, as_wanted)), check->min_copies);
}

void
ctl_check_copies(CtlCheck *check)
{
	const char *remedy = "Bring back the nodes that do not have their wanted roles.";
	int			voters = count_nodes(check, CTL_ROLE_VOTER, false);
	int			copies = count_copies(check, false);
	int			wanted = count_copies(check, true);

	if (voters < check->min_copies)
		ctl_check_add(check, CTL_CRITICAL, "copies", CTL_NONE, CTL_NONE,
					  psprintf("commits wait for %d voters, but the cluster has %d", check->min_copies, voters),
					  psprintf("%s  Or run \"pg_leaderctl min-copies %d\".", remedy, voters));
	else if (copies == 1)
		ctl_check_add(check, CTL_CRITICAL, "copies", CTL_NONE, CTL_NONE,
					  "new commits are guaranteed to be on one node only, so no other node can take over",
					  wanted == 1 ? "Add a voter with \"pg_leaderctl join\", or make one with \"pg_leaderctl alter\"." :
					  count_nodes(check, CTL_ROLE_WITNESS, true) < 3 ? "Add a third node, which may be a witness." : remedy);
	else if (copies < wanted)
		ctl_check_add(check, CTL_WARNING, "copies", CTL_NONE, CTL_NONE,
					  psprintf("new commits are guaranteed to be on %d nodes instead of %d", copies, wanted), remedy);
}

/* With failover, a node of priority 0 takes over if no other can. */
void
ctl_check_quorum(CtlCheck *check)
{
	const char *remedy = "Bring back the nodes that are down or not ready.";
	int			voting = count_nodes(check, CTL_ROLE_WITNESS, false);
	int			needed_voters = check->has_failover ? check->min_copies : 1;
	int			fit = 0;
	int			fit_voters = 0;
	int			willing = 0;

	for (int id = 0; id < check->node_count; id++)
	{
		const CtlCheckedNode *node = &check->nodes[id];

		if (id == check->leader_id || node->is_unfit)
			continue;
		fit += node->role >= CTL_ROLE_WITNESS;
		fit_voters += node->role == CTL_ROLE_VOTER;
		willing += node->role == CTL_ROLE_VOTER && !node->never_leads;
	}
	if (voting == 2 && check->is_stored)
		ctl_check_add(check, CTL_CRITICAL, "quorum", CTL_NONE, CTL_NONE,
					  "the two voting nodes need each other: if either fails, there is no leader",
					  "Add a third node, which may be a witness.");
	else if (fit < majority(check, false))
		ctl_check_add(check, CTL_CRITICAL, "quorum", CTL_NONE, CTL_NONE,
					  psprintf("without the leader, %d of %d needed nodes would be ready", fit, majority(check, false)),
					  count_nodes(check, CTL_ROLE_WITNESS, true) < 3 ? "Use at least three nodes." : remedy);
	else if (fit_voters < needed_voters)
		ctl_check_add(check, CTL_CRITICAL, "quorum", CTL_NONE, CTL_NONE,
					  psprintf("without the leader, %d of %d needed voters would be ready", fit_voters, needed_voters),
					  count_nodes(check, CTL_ROLE_VOTER, true) > needed_voters ? remedy :
					  needed_voters > 1 ? "Add a voter, or lower min_copies." : "Add a voter.");
	else if (willing == 0 && !check->has_failover)
		ctl_check_add(check, CTL_CRITICAL, "quorum", CTL_NONE, CTL_NONE,
					  "all nodes that could take over have priority 0",
					  "Raise pg_leader.priority on one of them.");
}
