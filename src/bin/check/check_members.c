/*-------------------------------------------------------------------------
 *
 * check_members.c
 *		The checks of the membership: roles, copies, a pause, the quorum, and zones.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/members.h"
#include "bin/cluster/view.h"
#include "common/member_findings.h"
#include "common/remedy.h"
#include "common/tags.h"

/* Makes the text of a result of member_findings.h last as long as the check, and returns that finding. */
static Finding
adopt(CtlCheck *check, Finding finding)
{
	simple_ptr_list_append(&check->texts, unconstify(char *, finding.text));
	return finding;
}

/* ----------
 * Roles
 * ----------
 */

static RaftNodeRole
read_role(const char *name)
{
	return strcmp(name, "voter") == 0 ? RAFT_NODE_VOTER :
		strcmp(name, "witness") == 0 ? RAFT_NODE_WITNESS : RAFT_NODE_REPLICA;
}

/* Allocates check->nodes for the IDs below "count", and gives each of them this role. */
static void
make_nodes(CtlCheck *check, int count, RaftNodeRole role)
{
	check->membership.count = count;
	check->nodes = pg_malloc0(count * sizeof(CtlCheckedNode));
	for (int id = 0; id < count; id++)
	{
		check->nodes[id].server = CTL_NONE;
		check->membership.members[id].role = check->membership.members[id].wanted = role;
	}
}

/*
 * Clamps a number from a server to the range from 0 to "most", so that it
 * cannot lead outside of our arrays.
 */
static int
within(int64 number, int most)
{
	return (int) Min(Max(number, 0), most);
}

static int
id_in(const PGresult *rows, int row)
{
	return within(strtol(PQgetvalue(rows, row, CTL_NODES_NODE_ID), NULL, 10), RAFT_MAX_NODES - 1);
}

/*
 * Records the present role of the member in this row, and the "wanted" role
 * that it is configured to have.  Adds a finding if they differ.
 */
static void
take_node(CtlCheck *check, int told_by, const PGresult *rows, int row)
{
	const char *role = PQgetvalue(rows, row, CTL_NODES_ROLE);
	const char *wanted = PQgetvalue(rows, row, CTL_NODES_WANTED_ROLE);
	const char *note = PQgetvalue(rows, row, CTL_NODES_NOTE);
	int			id = id_in(rows, row);
	bool		needs_third = ctl_check_find(check, told_by, FINDING_THIRD_NODE_NEEDED, id) != NULL;
	RaftMember *member = &check->membership.members[id];
	Finding    *finding;

	member->role = read_role(role);
	member->wanted = read_role(wanted);
	if (strcmp(role, wanted) == 0)
		return;
	finding = ctl_check_append(check, CTL_NONE,
							   adopt(check, member_findings_role(&check->membership, id, needs_third, note)));
	if (!needs_third)
	{
		finding->action = ACTION_AWAIT_ROLE;
		finding->next_action = ctl_check_advise_on_loss(check);
	}
}

bool
ctl_check_members(CtlCheck *check, const CtlNode *told_by)
{
	const char *paused = ctl_view_field(told_by, CTL_STATUS_PAUSED);
	CtlNode		answer;
	int			count = 0;

	check->has_failover = ctl_view_has_failover(told_by);
	check->member_count = within(ctl_view_number(told_by, CTL_STATUS_NODE_COUNT, 0), RAFT_MAX_NODES);
	check->membership.min_copies = (int) ctl_view_number(told_by, CTL_STATUS_MIN_COPIES, 1);
	check->membership.is_paused = paused && paused[0] == 't';
	if (check->membership.is_paused)
		ctl_check_append(check, CTL_NONE, adopt(check, member_findings_pause(&check->membership, PAUSED_LEADER_LEADS)));
	if (!ctl_view_is_stored(told_by))
	{
		make_nodes(check, check->member_count, RAFT_NODE_VOTER);
		return true;
	}

	/*
	 * Give up if the roles cannot be read, since any other finding could then
	 * be wrong.
	 */
	ctl_view_ask_nodes(check->ctl, told_by, &answer);
	if (answer.state != CTL_ANSWERED)
	{
		Finding    *finding = ctl_check_add(check, FINDING_NOT_CHECKED, CTL_NONE, CTL_NONE,
											ctl_check_text(check, "could not read the membership at %s: %s",
														   told_by->server->name, answer.message));

		finding->check = "node";
		finding->action = ACTION_MONITOR_OR_ALLOW_TIME;
		ctl_query_end(&answer, 1);
		return false;
	}
	check->is_stored = true;
	for (int row = 0; row < PQntuples(answer.result); row++)
		count = Max(count, id_in(answer.result, row) + 1);
	make_nodes(check, count, RAFT_NODE_NONE);
	for (int row = 0; row < PQntuples(answer.result); row++)
		take_node(check, (int) (told_by - check->ctl->nodes), answer.result, row);
	ctl_query_end(&answer, 1);
	return true;
}

/* ----------
 * Copies and quorum
 * ----------
 */

static int
count_wanted_voting(const RaftMembership *membership)
{
	return membership_count_wanted(membership, RAFT_NODE_VOTER) +
		membership_count_wanted(membership, RAFT_NODE_WITNESS);
}

int
ctl_check_only_voter(const CtlCheck *check)
{
	if (!check->is_stored || !check->has_failover || count_wanted_voting(&check->membership) != 1 ||
		membership_count_wanted(&check->membership, RAFT_NODE_REPLICA) == 0)
		return CTL_NONE;
	for (int id = 0; id < check->membership.count; id++)
	{
		if (check->membership.members[id].wanted == RAFT_NODE_VOTER)
			return id;
	}
	return CTL_NONE;
}

/*
 * Gives a finding the action for too few voters, or with "is_third" for the
 * lack of a third node.  It suggests promoting enough replicas to have three
 * nodes with a vote, and at least one replica.  If there are not enough
 * replicas, it suggests that a new node join.
 */
static void
advise_more_nodes(CtlCheck *check, Finding *finding, bool is_third)
{
	int			missing = Max(3 - count_wanted_voting(&check->membership), 1);
	const char *commands = NULL;

	for (int id = 0; id < check->membership.count && missing > 0; id++)
	{
		if (!ctl_check_is_replica(check, id) || check->nodes[id].is_down)
			continue;
		commands = ctl_check_text(check, "%s%s\"pg_leaderctl alter %s --role=voter\"", commands ? commands : "",
								  commands ? " and " : "", ctl_members_name(check->ctl, id));
		missing--;
	}
	if (missing == 0)
	{
		finding->action = is_third ? ACTION_PROMOTE_TO_THIRD_NODE : ACTION_PROMOTE_TO_VOTER;
		finding->argument = commands;
	}
	else
		finding->action = is_third ? ACTION_ADD_THIRD_NODE : ACTION_ADD_VOTER;
	if (missing > 1)
		finding->next_action = ACTION_ADD_TWO;
	else if (ctl_check_only_voter(check) != CTL_NONE)
		finding->next_action = ACTION_REPEAT_LEAVE;
}

/*
 * Reports that the cluster has too few nodes for something.  If it is enough to
 * bring nodes back, and a voting node is reported as down, the text is appended
 * to that finding, as its consequence, instead of becoming a finding of its own.
 */
static void
add_shortage(CtlCheck *check, Finding shortage)
{
	for (int id = 0; !remedy_changes_plan(shortage.action) && id < check->membership.count; id++)
	{
		Finding    *down = ctl_check_reported(check, FINDING_NODE_DOWN, id);

		if (down && !ctl_check_is_replica(check, id))
		{
			down->text = ctl_check_text(check, "%s; %s", down->text, shortage.text);
			down->severity = Min(down->severity, shortage.severity);
			return;
		}
	}
	ctl_check_append(check, CTL_NONE, shortage);
}

void
ctl_check_copies(CtlCheck *check)
{
	int			wanted = readiness_wanted_copies(&check->membership);
	Finding		shortage;

	if (!member_findings_copies(&check->membership, &shortage))
		return;
	if (shortage.code == FINDING_TOO_FEW_VOTERS)
	{
		shortage.action = ACTION_RESTORE_VOTERS;
		shortage.argument = ctl_check_text(check, "%d", membership_count_role(&check->membership, RAFT_NODE_VOTER));
		ctl_check_append(check, CTL_NONE, adopt(check, shortage));
		return;
	}
	if (shortage.code == FINDING_ONE_COPY && (wanted == 1 || count_wanted_voting(&check->membership) < 3))
		advise_more_nodes(check, &shortage, wanted != 1);
	add_shortage(check, adopt(check, shortage));
}

/*
 * Returns whether enough nodes would be ready if the leader failed now, and
 * what would be lacking.
 */
static Readiness
judge(const CtlCheck *check)
{
	ReadinessFacts facts[RAFT_MAX_NODES];

	ctl_check_facts(check, facts);
	return readiness_judge(&check->membership, check->leader_id, facts, check->has_failover);
}

/* Gives a finding of member_findings_quorum() another action if it is not enough to bring nodes back. */
static void
advise_on_quorum(CtlCheck *check, Finding *shortage, const Readiness *readiness)
{
	bool		is_too_small = count_wanted_voting(&check->membership) < 3;

	if (shortage->code == FINDING_TOO_FEW_NODES && readiness->majority == 2 && check->is_stored)
	{
		if (is_too_small)
			advise_more_nodes(check, shortage, true);
	}
	else if (readiness->lack == READINESS_LACKS_MAJORITY)
	{
		if (is_too_small)
			shortage->action = ACTION_USE_THREE_NODES;
	}
	else if (membership_count_wanted(&check->membership, RAFT_NODE_VOTER) <= readiness->least_voters)
	{
		advise_more_nodes(check, shortage, false);
		if (readiness->least_voters > 1)
			shortage->next_action = ACTION_LOWER_MIN_COPIES;
	}
}

/*
 * Adds a finding if the other nodes could not elect a successor to the
 * leader.  That all possible successors have priority 0, and so are not meant
 * to lead, matters only if pg_leader.failover is off: with failover, such a
 * node takes over if no other can.
 */
void
ctl_check_quorum(CtlCheck *check)
{
	Readiness	readiness = judge(check);
	Finding		shortage;

	check->lacks_quorum = readiness.lack == READINESS_LACKS_MAJORITY || readiness.lack == READINESS_LACKS_VOTERS;
	if (member_findings_quorum(&check->membership, &readiness, check->has_failover, &shortage))
	{
		advise_on_quorum(check, &shortage, &readiness);
		add_shortage(check, adopt(check, shortage));
	}
	else if (readiness.lack == READINESS_LACKS_PRIORITY && !check->has_failover)
		ctl_check_add(check, FINDING_NO_SUCCESSOR, CTL_NONE, CTL_NONE,
					  "all nodes that could take over have priority 0");
}

/* ----------
 * Zones: what the loss of one would do
 *
 * Zones need no quorum of their own.  The cluster goes on if the nodes outside the zone could
 * elect a leader and commit, and a commit is safe if it waits for more voters than the zone has.
 * The roles and the nodes count as they are now, not as they are meant to be.
 * ----------
 */

/*
 * Adds a finding if the loss of "zone", a set of nodes that may fail
 * together, would stop the cluster or lose commits.  "zones" has each node's
 * zone, by ID.
 */
static void
check_zone(CtlCheck *check, const char *const *zones, const char *zone)
{
	const RaftMembership *membership = &check->membership;
	ReadinessFacts facts[RAFT_MAX_NODES];
	int			copies = membership_copies(membership).needed;
	int			voters = 0;
	bool		lacks_others = false;
	const char *lack = NULL;
	Finding    *finding = NULL;
	Readiness	rest;

	ctl_check_facts(check, facts);
	for (int id = 0; id < membership->count; id++)
	{
		const RaftMember *member = &membership->members[id];

		if (strcmp(zones[id], zone) == 0)
		{
			voters += member->role == RAFT_NODE_VOTER;
			facts[id].votes = false;
		}
		else if (facts[id].obstacle)
			lacks_others |= member->wanted >= RAFT_NODE_WITNESS;
	}
	rest = readiness_judge(membership, CTL_NONE, facts, check->has_failover);
	if (rest.lack == READINESS_LACKS_MAJORITY)
		lack = ctl_check_text(check, "an election needs %d nodes, but only %d would be ready", rest.majority,
							  rest.ready_nodes);
	else if (rest.lack == READINESS_LACKS_VOTERS)
		lack = ctl_check_text(check, "commits need %d voters, but only %d would be ready", rest.least_voters,
							  rest.ready_voters);
	else if (rest.lack == READINESS_LACKS_PRIORITY && !check->has_failover)
		lack = "all other voters have priority 0";

	if (check->has_failover && voters >= copies)
		finding = ctl_check_add(check, FINDING_ZONE_HOLDS_COMMITS, CTL_NONE, CTL_NONE,
								ctl_check_text(check, "the loss of zone \"%s\" would stop the cluster, and could lose "
											   "commits: it has %d of the voters, and a commit waits for %d",
											   zone, voters, copies));
	else if (lack)
		finding = ctl_check_add(check, FINDING_ZONE_NEEDED, CTL_NONE, CTL_NONE,
								ctl_check_text(check, "the loss of zone \"%s\" would stop the cluster: %s", zone,
											   lack));
	if (finding && lacks_others)
		finding->action = ACTION_RESTORE_NODES;
}

void
ctl_check_zones(CtlCheck *check)
{
	const char *zones[RAFT_MAX_NODES];
	bool		has_answered[RAFT_MAX_NODES];
	bool		has_zones = false;
	int			count = check->membership.count;

	ctl_check_ask(check, "zone", "SELECT " TAGS_SETTING);
	for (int id = 0; id < count; id++)
	{
		int			server = check->nodes[id].server;
		Tags		tags;

		has_answered[id] = server != CTL_NONE && check->ctl->nodes[server].state == CTL_ANSWERED;
		(void) tags_parse(has_answered[id] ? ctl_view_field(&check->ctl->nodes[server], 0) : NULL, &tags);
		zones[id] = ctl_check_text(check, "%s", tags_get(&tags, TAG_ZONE));
		has_zones |= zones[id][0] != '\0';
	}
	for (int id = 0; has_zones && id < count; id++)
	{
		int			first = 0;

		if (check->membership.members[id].role < RAFT_NODE_WITNESS)
			continue;
		while (check->membership.members[first].role < RAFT_NODE_WITNESS || strcmp(zones[first], zones[id]) != 0)
			first++;
		if (zones[id][0] == '\0')
			ctl_check_add(check, FINDING_ZONE_UNKNOWN, CTL_NONE, id,
						  ctl_check_text(check, "node %d %s, so it may be lost along with any zone", id,
										 has_answered[id] ? "has no tag \"zone\"" : "has not told its zone"));
		else if (first == id)
			check_zone(check, zones, zones[id]);
	}
}
