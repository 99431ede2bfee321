/*-------------------------------------------------------------------------
 *
 * check_zones.c
 *		What the loss of a whole zone would do.
 *
 * Zones need no quorum of their own.  The cluster goes on if the nodes outside the zone could
 * elect a leader and commit, and a commit is safe if it waits for more voters than the zone has.
 * The roles and the nodes count as they are now, not as they are meant to be.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/view.h"
#include "common/tags.h"

/* "zones" is by node ID. */
static void
check_zone(CtlCheck *check, const char *const *zones, const char *zone)
{
	const RaftMembership *membership = &check->membership;
	Fitness		fitness[RAFT_MAX_NODES] = {0};
	int			copies = membership_copies(membership).needed;
	int			voters = 0;
	bool		lacks_others = false;
	const char *lack = NULL;
	const char *remedy;
	Readiness	rest;

	for (int id = 0; id < membership->count; id++)
	{
		const RaftMember *member = &membership->members[id];

		if (strcmp(zones[id], zone) == 0)
			voters += member->role == RAFT_NODE_VOTER;
		else if (check->nodes[id].is_unfit)
			lacks_others |= member->wanted >= RAFT_NODE_WITNESS;
		else
			fitness[id] = check->nodes[id].never_leads ? FITNESS_READY : FITNESS_WILLING;
	}
	rest = readiness_judge(membership, CTL_NONE, fitness, check->has_failover);
	if (rest.lack == READINESS_LACKS_MAJORITY)
		lack = ctl_check_text(check, "%d of %d needed nodes would be ready", rest.ready_nodes, rest.majority);
	else if (rest.lack == READINESS_LACKS_VOTERS)
		lack = ctl_check_text(check, "%d of %d needed voters would be ready", rest.ready_voters, rest.least_voters);
	else if (rest.lack == READINESS_LACKS_PRIORITY && !check->has_failover)
		lack = "all other voters have priority 0";

	remedy = lacks_others ? "Bring back the nodes that are down or not ready, and check again." : NULL;
	if (check->has_failover && voters >= copies)
		ctl_check_add(check, FINDING_ZONE_HOLDS_COMMITS, CTL_NONE, CTL_NONE,
					  ctl_check_text(check, "the loss of zone \"%s\" would stop the cluster, and could lose commits: it has %d of the voters, and a commit waits for %d",
									 zone, voters, copies), remedy);
	else if (lack)
		ctl_check_add(check, FINDING_ZONE_NEEDED, CTL_NONE, CTL_NONE,
					  ctl_check_text(check, "the loss of zone \"%s\" would stop the cluster: %s", zone, lack), remedy);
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
										 has_answered[id] ? "has no tag \"zone\"" : "has not told its zone"), NULL);
		else if (first == id)
			check_zone(check, zones, zones[id]);
	}
}
