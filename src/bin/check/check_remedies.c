/*-------------------------------------------------------------------------
 *
 * check_remedies.c
 *		Adapts the commands in remedies to the way in which the servers are run.
 *
 * The remedies are written for a server that pg_ctl starts, and many come from the servers, which do not
 * know how they were started.  Debian has no pg_ctl in the path.  A container ends with its server, so
 * neither pg_ctl nor "join" nor "reinit" works there.  The servers do not know of a major upgrade either.
 *
 * A server also speaks of "this node" and "that node", which a reader on a third host cannot tell apart.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/members.h"
#include "bin/lib/user.h"

/*
 * Phrases of remedies, and what takes their place in a container.  They are replaced in this order.
 * t/666_remedies_complete.pl checks that they leave no such command in common/finding_list.h.
 */
static const char *const in_container[][2] = {
	{"its server, with \"pg_ctl start\" on its host", "its container"},
	{"the servers that are down, with \"pg_ctl start\" on their hosts", "the containers that are down"},
	{"node's server with \"pg_ctl start\"", "node's container"},
	{"with \"pg_ctl start\"", "through the container runtime"},
	{"with \"pg_ctl stop\"", "through the container runtime"},
	{"sudo du -xh -d 2 $(sudo stat", "du -xh -d 2 $(stat"},
	{"with \"pg_leaderctl join FILE\"", "by extending PG_LEADER_NODES"},
	{"run \"pg_leaderctl join FILE\" on its host", "append it to PG_LEADER_NODES, and start its container"},
	{"run \"pg_leaderctl join FILE\" here, with the primary's join file", "copy pgpass from the primary's volume"},
	{"\"pg_leaderctl join FILE\" renews its password and", "The arguments of its container give"},
	{"Run \"pg_leaderctl join FILE\" with the new cluster's join file", "Let this node join the new cluster"},
	{"save them first, and add --replace-data", "save them first.  It joins when it is started with an empty volume"},
	{"stop the server, delete its data, and run \"pg_leaderctl join\"", "start its container with an empty volume"},
	{"  If pg_leader.failover is on, \"pg_leaderctl leave\" on its host makes it an ordinary standby.", ""},
	{"Run \"pg_leaderctl init\" on that host, which moves the secret without a restart", "Give it an empty volume"},
	{"Repeat its \"pg_leaderctl join\", which moves the secret without a restart", "Give it an empty volume"},
	{"run pg_leaderctl reinit there", "start its container with an empty volume"}
};

/* Returns the text with the first occurrence of "phrase" replaced, or the text itself if there is none. */
static const char *
replace(CtlCheck *check, const char *text, const char *phrase, const char *replacement)
{
	const char *place = strstr(text, phrase);

	if (!place)
		return text;
	return ctl_check_text(check, "%.*s%s%s", (int) (place - text), text, replacement, place + strlen(phrase));
}

/* Replaces each occurrence of "phrase" in the finding's remedy. */
static void
fill_in(CtlCheck *check, Finding *finding, const char *phrase, const char *value)
{
	const char *rest = finding->remedy;
	const char *done = "";

	for (const char *place; (place = strstr(rest, phrase)) != NULL; rest = place + strlen(phrase))
		done = ctl_check_text(check, "%s%.*s%s", done, (int) (place - rest), rest, value);
	finding->remedy = ctl_check_text(check, "%s%s", done, rest);
}

/*
 * Makes the remedy for a failed login name both nodes, and fills in the placeholders for their names, hosts
 * and ports, as far as these are known.  The output turns "node 2" into that node's name.
 */
static void
name_both_ends(CtlCheck *check, Finding *finding, int own, int other)
{
	const Ctl  *ctl = check->ctl;

	fill_in(check, finding, "This node", ctl_check_text(check, "Node %d", own));
	fill_in(check, finding, "this node", ctl_check_text(check, "node %d", own));
	fill_in(check, finding, " here,", ctl_check_text(check, " on node %d,", own));
	fill_in(check, finding, "that node", ctl_check_text(check, "node %d", other));
	fill_in(check, finding, "That server", ctl_check_text(check, "The server of node %d", other));
	fill_in(check, finding, "restart NODE", ctl_check_text(check, "restart %s", ctl_members_name(ctl, other)));
	for (const CtlMember *member = ctl->members; member < ctl->members + ctl->member_count; member++)
	{
		if (member->node_id == other && member->port != 0)
			fill_in(check, finding, "--dport PORT", ctl_check_text(check, "--dport %d", member->port));
		if (member->node_id == own)
			fill_in(check, finding, "-s THIS_HOST", ctl_check_text(check, "-s %s", member->host));
	}
}

/* Names the nodes that the remedy of a server's finding means. */
static void
name_nodes(CtlCheck *check, CtlFinding *finding)
{
	FindingCode code = finding->record.code;
	int			own = finding->server != CTL_NONE ? check->servers[finding->server].node_id : CTL_NONE;
	int			other = ctl_check_other_end(finding);

	if (own == CTL_NONE)
		return;
	if (code == FINDING_SLOT_NOT_COPIED)
		fill_in(check, &finding->record, "restart NODE",
				ctl_check_text(check, "restart %s", ctl_members_name(check->ctl, own)));
	else if (other != CTL_NONE && (code == FINDING_CANNOT_STREAM || code == FINDING_NOT_LISTENING ||
								   code == FINDING_STREAM_FAILED || code == FINDING_LOGIN_FAILED ||
								   code == FINDING_REWIND_LOGIN))
		name_both_ends(check, &finding->record, own, other);
}

#define UPGRADE_REMEDY \
"Wait if \"pg_leaderctl upgrade\" still runs on all hosts.  Otherwise, run it again to finish, or run " \
"\"pg_leaderctl upgrade --undo\" on each host to keep the old version."

/*
 * Makes a finding name the unfinished major upgrade of this host's node, if the finding reports the pause, or
 * why there is no leader during the pause.  An upgrade pauses the cluster, and ends the pause by itself.
 */
static void
name_upgrade(CtlCheck *check, CtlFinding *finding)
{
	Finding    *record = &finding->record;

	if (record->code != FINDING_PAUSED && !finding->is_outage)
		return;
	record->text = ctl_check_text(check, "a major upgrade is unfinished, and %s", record->text);
	record->remedy = ctl_check_text(check, UPGRADE_REMEDY "  %s", record->code == FINDING_PAUSED ?
									"End the pause yourself only if the primary's host is lost." : record->remedy);
}

/*
 * Returns whether a major upgrade can be ruled out as the reason for a pause.  Only a node's files tell of an
 * upgrade, so that takes a node on this host.  It also takes a leader, as the upgrade may be undone here, but
 * not yet on the other hosts.
 */
static bool
rules_out_upgrade(const CtlCheck *check)
{
	return check->ctl->local_node && !check->ctl->is_upgrading && check->leader_id != CTL_NONE;
}

void
ctl_check_adapt_remedies(CtlCheck *check)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		Finding    *finding = &check->findings[i].record;

		if (!finding->remedy)
			continue;
		if (check->ctl->is_upgrading && check->membership.is_paused)
			name_upgrade(check, &check->findings[i]);
		if (finding->code == FINDING_PAUSED && rules_out_upgrade(check))
			finding->remedy = "Run \"pg_leaderctl resume\".";
		for (size_t row = 0; ctl_user_is_in_container() && row < lengthof(in_container); row++)
			finding->remedy = replace(check, finding->remedy, in_container[row][0], in_container[row][1]);
		if (check->start_command)
		{
			finding->remedy = replace(check, finding->remedy, "pg_ctl start", check->start_command);
			finding->remedy = replace(check, finding->remedy, "pg_ctl stop", check->stop_command);
		}
		name_nodes(check, &check->findings[i]);
	}
}
