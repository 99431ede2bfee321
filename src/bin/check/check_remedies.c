/*-------------------------------------------------------------------------
 *
 * check_remedies.c
 *		Chooses the actions that follow from what this program has seen, and has the remedies put into words.
 *
 * A server cannot know how it was started, from which host its findings are read, or whether a major upgrade is under
 * way.  So it only names an action, and this file gives the circumstances to common/remedy.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/members.h"
#include "bin/lib/address.h"
#include "bin/lib/user.h"
#include "common/remedy.h"

/* ----------
 * A server that this program cannot ask
 * ----------
 */

/* Does this program log in at the server as the nodes do at each other? */
static bool
has_login_of_nodes(const CtlServer *server)
{
	return server->is_found && server->login;
}

static bool
rejects_login_of_nodes(const CtlServer *server, LoginFailure failure)
{
	return has_login_of_nodes(server) && (failure == LOGIN_FAILURE_PASSWORD || failure == LOGIN_FAILURE_ROLE);
}

/* Returns the ID of this host's node, or CTL_NONE. */
static int
local_id(const CtlCheck *check)
{
	return check->ctl->local_node ? check->ctl->local_node->server->node_id : CTL_NONE;
}

/* Has any server made a finding of that kind about the node? */
static bool
is_found_by_any(const CtlCheck *check, FindingCode code, int id)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (ctl_check_find(check, server, code, id))
			return true;
	}
	return false;
}

/* Does the node hold the primary's grant for a restart?  That ends when the node has been silent for a minute. */
static bool
holds_grant(const CtlCheck *check, int id)
{
	for (int server = 0; id != CTL_NONE && server < check->ctl->count; server++)
	{
		const Finding *grant = ctl_check_find(check, server, FINDING_RESTART_IN_PROGRESS,
											  check->servers[server].node_id);

		if (grant && grant->other_id == id)
			return true;
	}
	return false;
}

/*
 * Returns why nothing listens at the address of a node, as an action, or ACTION_NONE if that is not known.  A server
 * does not listen while it is rewound or cloned.  The source of that knows whether it has been connected lately, but
 * only the node's own host knows for certain whether it still goes on.
 */
static FindingAction
explain_refusal(const CtlCheck *check, int id)
{
	CtlLocalState state = id != CTL_NONE && id == local_id(check) ? check->ctl->local_state : CTL_LOCAL_UNKNOWN;

	if (state == CTL_LOCAL_STOPPED)
		return ACTION_START_SERVER;
	if (state == CTL_LOCAL_WITHOUT_DATA)
		return ACTION_RESTORE_DATA;
	if (state == CTL_LOCAL_KEPT_STOPPED)
		return ACTION_AWAIT_COMMAND;
	if (state == CTL_LOCAL_REJOINING || is_found_by_any(check, FINDING_NODE_REJOINING, id))
		return ACTION_AWAIT_REJOIN;
	return state == CTL_LOCAL_RUNNING ? ACTION_AWAIT_START : ACTION_NONE;
}

FindingAction
ctl_check_advise_on_server(const CtlCheck *check, const CtlNode *node)
{
	/* A member's database "postgres" had the extension when it was set up. */
	bool		asks_own_database = check->ctl->local_node && !check->ctl->servers->has_database;

	if (rejects_login_of_nodes(node->server, node->failure))
		return ACTION_REPAIR_LOGIN;
	if (node->failure == LOGIN_FAILURE_NOT_LISTENING && explain_refusal(check, node->server->node_id) != ACTION_NONE)
		return explain_refusal(check, node->server->node_id);
	if (node->state == CTL_UNREACHABLE)
		return asks_own_database && node->failure == LOGIN_FAILURE_NO_DATABASE ?
			ACTION_RESTORE_DATABASE : remedy_for_client(node->failure);
	if (asks_own_database && node->lacks_extension)
		return ACTION_RESTORE_EXTENSION;
	return node->hint ? ACTION_TOLD : ACTION_MONITOR_OR_UPDATE;
}

/* ----------
 * A node that is not heard
 * ----------
 */

static const CtlMember *
find_member(const Ctl *ctl, int id)
{
	for (const CtlMember *member = ctl->members; member < ctl->members + ctl->member_count; member++)
	{
		if (member->node_id == id)
			return member;
	}
	return NULL;
}

static bool
is_numeric(const char *host)
{
	return host && (strchr(host, ':') || host[strspn(host, "0123456789.")] == '\0');
}

void
ctl_check_advise_on_drop(const CtlCheck *check, Finding *finding, const Finding *drop)
{
	const CtlCheckedNode *node = &check->nodes[drop->node_id];
	int			port;

	finding->other_id = drop->node_id;
	finding->seen = drop->seen;
	finding->argument = drop->argument;
	if (drop->action == ACTION_CORRECT_HOST_NAME && is_numeric(node->host))
	{
		finding->action = check->is_stored ? ACTION_ALTER_ADDRESS : ACTION_CORRECT_LIST;

		/* A node sends from any port, and not from that at which it listens. */
		if (drop->argument)
			finding->argument = ctl_address_join(ctl_address_split(drop->argument, &port), node->udp_port);
	}
	else if (drop->action != ACTION_OF(FINDING_DATAGRAMS_DROPPED))
		finding->action = drop->action;
}

FindingAction
ctl_check_advise_on_loss(const CtlCheck *check)
{
	/*
	 * A removal would leave a database with fewer copies, and needs a
	 * majority without that node.
	 */
	return check->has_failover ? ACTION_REPLACE_LOST_NODE : ACTION_REMOVE_LOST_NODE;
}

/* Returns a server's finding that tells why it drops the node's datagrams, or NULL.  A signed one is preferred. */
static const Finding *
find_drop(const CtlCheck *check, int id)
{
	const Finding *found = NULL;

	for (int server = 0; server < check->ctl->count; server++)
	{
		const Finding *drop = ctl_check_find(check, server, FINDING_DATAGRAMS_DROPPED, id);

		if (check->servers[server].is_member && drop && drop->seen != LOGIN_FAILURE_NONE &&
			(!found || drop->seen == LOGIN_FAILURE_OTHER_ADDRESS))
			found = drop;
	}
	return found;
}

int
ctl_check_server_at(const CtlCheck *check, int id)
{
	const CtlMember *member = find_member(check->ctl, id);

	for (int server = 0; server < check->ctl->count; server++)
	{
		const CtlCheckedServer *checked = &check->servers[server];
		const CtlServer *address = check->ctl->nodes[server].server;

		if ((checked->is_unreachable || checked->is_plain) && ctl_check_guess_node(check, server) == id)
			return server;
		if (checked->is_foreign && member && address->host && pg_strcasecmp(address->host, member->host) == 0 &&
			strtol(address->port, NULL, 10) == member->port)
			return server;
	}
	return CTL_NONE;
}

/* Does some member accept the nodes' login from this host? */
static bool
is_login_right(const CtlCheck *check)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (check->servers[server].is_member && has_login_of_nodes(check->ctl->nodes[server].server))
			return true;
	}
	return false;
}

/*
 * Does the server reject the nodes' login, although another member accepts it?  All members have the same roles, and
 * a rule for that login.
 */
static bool
has_other_logins(const CtlCheck *check, int server)
{
	const CtlServer *address = check->ctl->nodes[server].server;
	LoginFailure failure = check->servers[server].failure;

	return is_login_right(check) &&
		(rejects_login_of_nodes(address, failure) || (has_login_of_nodes(address) && failure == LOGIN_FAILURE_NO_RULE));
}

static void
add_fact(CtlCheck *check, Finding *down, const char *fact)
{
	down->text = ctl_check_text(check, "%s, and %s", down->text, fact);
}

/* Says why the node's datagrams are dropped, and advises on that. */
static void
advise_by_drop(CtlCheck *check, Finding *down, const Finding *drop)
{
	add_fact(check, down, ctl_check_text(check, "its datagrams are dropped: %s", drop->detail));
	ctl_check_advise_on_drop(check, down, drop);
}

/* Advises only to find out more, on a sign of another cluster that a member can give too. */
static void
advise_on_suspect(CtlCheck *check, Finding *down, const char *fact, FindingAction next_action)
{
	add_fact(check, down, fact);
	down->action = ACTION_IDENTIFY_STRANGER;
	down->next_action = next_action;
}

/* Unless this cluster has a leader, one at a member's address may be the cluster that matters. */
static bool
may_replace(const CtlCheck *check, int id)
{
	return check->is_stored && check->has_failover && check->leader_id != CTL_NONE && check->leader_id != id;
}

/* Advises on a node at whose address no server seems to run. */
static void
advise_on_no_server(const CtlCheck *check, Finding *down)
{
	const RaftMember *member = &check->membership.members[down->node_id];

	if (down->seen != LOGIN_FAILURE_NONE)
		down->action = down->seen == LOGIN_FAILURE_NOT_LISTENING ? ACTION_START_SERVER : ACTION_REACH_HOST;
	if (!check->is_stored || check->leader_id == CTL_NONE)
		return;
	down->next_action = ctl_check_advise_on_loss(check);

	/* A start could interfere with the upgrade of a package. */
	if (down->seen != LOGIN_FAILURE_NONE && holds_grant(check, down->node_id))
	{
		down->next_action = down->action;
		down->action = ACTION_AWAIT_RESTART;
	}

	/*
	 * A node is added as a replica before its server is made.  It tells
	 * nothing that it was heard, as it may have the ID of a former node.
	 */
	else if (down->action == ACTION_START_SERVER && check->has_failover && member->role == RAFT_NODE_REPLICA &&
			 member->wanted != member->role)
	{
		down->action = ACTION_FINISH_JOIN_OR_LEAVE;
		down->next_action = ACTION_START_OR_REMOVE;
	}
}

/* Advises on a node at whose address nothing listens. */
static void
advise_on_refusal(CtlCheck *check, Finding *down)
{
	FindingAction action = explain_refusal(check, down->node_id);

	if (action == ACTION_NONE && is_found_by_any(check, FINDING_REJOIN_UNKNOWN, down->node_id))
		add_fact(check, down, "it is not known whether its rewind or clone still goes on");
	if (action == ACTION_NONE || action == ACTION_START_SERVER)
	{
		advise_on_no_server(check, down);
		return;
	}
	down->action = action;
	if (action == ACTION_RESTORE_DATA)
		add_fact(check, down, "its data directory holds no database");
	if (action == ACTION_AWAIT_REJOIN)
	{
		check->nodes[down->node_id].is_rejoining = true;
		down->text = ctl_check_text(check, "node %d is down while it is rewound or cloned", down->node_id);
	}
}

/*
 * The evidence is tried in the order of its strength.  A signed datagram shows that the node runs, wherever it is.
 * Anybody can send the other datagrams that are dropped, so they never count against a refused connection.
 *
 * Only another cluster's ID makes it the first remedy to discard data.  Each other sign of a stranger has a harmless
 * explanation: a name that leads to another member, a mistyped cluster name, or a password that was changed while the
 * node was away.
 */
void
ctl_check_advise_on_absence(CtlCheck *check, Finding *down)
{
	static const CtlCheckedServer unasked = {0};
	const Finding *drop = find_drop(check, down->node_id);
	int			server = ctl_check_server_at(check, down->node_id);
	const CtlCheckedServer *asked = server != CTL_NONE ? &check->servers[server] : &unasked;
	bool		is_suspect = server != CTL_NONE && has_other_logins(check, server);

	down->other_id = down->node_id;
	down->seen = asked->is_foreign ? LOGIN_FAILURE_OTHER_CLUSTER : asked->is_plain ? LOGIN_FAILURE_NONE :
		asked->failure;
	if (drop && drop->seen == LOGIN_FAILURE_OTHER_ADDRESS)
		advise_by_drop(check, down, drop);
	else if (asked->has_other_cluster_id)
	{
		add_fact(check, down, "the server at its address belongs to another cluster");
		down->action = may_replace(check, down->node_id) ? ACTION_REPLACE_STRANGER : ACTION_IDENTIFY_STRANGER;
	}
	else if (down->seen == LOGIN_FAILURE_NOT_LISTENING)
		advise_on_refusal(check, down);
	else if (down->seen == LOGIN_FAILURE_OTHER_CLUSTER)
		advise_on_suspect(check, down, "the server at its address does not answer as that node",
						  drop ? drop->action :
						  may_replace(check, down->node_id) ? ACTION_FINISH_OR_REPLACE : ACTION_FINISH_JOIN_OR_LEAVE);
	else if (drop && drop->seen == LOGIN_FAILURE_OTHER_SECRET)
	{
		advise_by_drop(check, down, drop);
		if (is_suspect)
			down->next_action = ACTION_IDENTIFY_STRANGER;
	}
	else if (is_suspect)
		advise_on_suspect(check, down, "the server at its address rejects the login that the others accept, "
						  "so it may belong to another cluster",
						  may_replace(check, down->node_id) ? ACTION_REPLACE_STRANGER : ACTION_NONE);
	else if (asked->is_plain)
	{
		add_fact(check, down, "its server runs without pg_leader");
		down->action = ACTION_FINISH_JOIN_OR_LEAVE;
		down->next_action = ACTION_RESTORE_PRELOAD;
	}
	else if (drop && check->is_stored)
	{
		down->seen = drop->seen;
		advise_on_suspect(check, down, "datagrams from its address name another cluster", drop->action);
	}
	else if (drop)
		advise_by_drop(check, down, drop);
	else if (asked->hangs || down->seen == LOGIN_FAILURE_SLOW)
	{
		add_fact(check, down, "its host accepts connections, but its server does not answer");
		down->action = ACTION_RELIEVE_SERVER;
	}
	else if (LOGIN_FAILURE_IS_ABSENCE(down->seen))
		advise_on_no_server(check, down);
	else
	{
		down->action = down->seen == LOGIN_FAILURE_NOT_READY ? ACTION_AWAIT_START : ACTION_OPEN_UDP_PORT;

		/* A server that alone fails the login, as in TLS, may be no node. */
		if (down->seen >= LOGIN_FAILURE_REFUSED && is_login_right(check) && may_replace(check, down->node_id))
			down->next_action = ACTION_REPLACE_STRANGER;
	}
}

/* ----------
 * A rejected password
 * ----------
 */

/*
 * If the finding is about a rejected password of the nodes' login, returns the node that has rejected it, and
 * otherwise CTL_NONE.  What answers for a node that is not heard may be a stranger, and does not count.
 */
static int
find_rejecting(const CtlCheck *check, const CtlFinding *finding)
{
	const Finding *record = &finding->record;
	int			id;

	if (record->seen != LOGIN_FAILURE_PASSWORD || finding->server == CTL_NONE ||
		(record->action != ACTION_RENEW_PASSWORD && record->action != ACTION_REPAIR_LOGIN &&
		 record->action != ACTION_RESTORE_PASSWORD))
		return CTL_NONE;
	id = record->code == FINDING_NOT_CHECKED ? check->ctl->nodes[finding->server].server->node_id :
		ctl_check_other_end(finding);
	return id >= 0 && id < check->membership.count && !check->nodes[id].is_down ? id : CTL_NONE;
}

/* A node reports to the others where it cannot log in, but not why.  We have not tried this host's server. */
bool
ctl_check_shows_rejection(const CtlCheck *check, const CtlFinding *finding)
{
	if (finding->record.code != FINDING_NODE_NOT_READY || finding->record.other_id == CTL_NONE)
		return find_rejecting(check, finding) != CTL_NONE;
	for (int i = 0; i < check->finding_count; i++)
	{
		int			rejecting = find_rejecting(check, &check->findings[i]);

		if (rejecting != CTL_NONE &&
			(finding->record.other_id == rejecting || finding->record.other_id == local_id(check)))
			return true;
	}
	return false;
}

/* Returns the node whose password is rejected, for a finding that shows a rejection. */
static int
find_rejected(const CtlCheck *check, const CtlFinding *finding)
{
	if (finding->record.code == FINDING_NOT_CHECKED)
		return local_id(check);
	return finding->record.code == FINDING_NODE_NOT_READY ?
		finding->record.node_id : check->servers[finding->server].node_id;
}

/*
 * A node with the data of another cluster has that cluster's password, and tells so only those who can log in.  Point
 * to its host if no wrong password explains what else is seen: that another member accepts it, or that none leads.
 */
static void
suspect_other_data(CtlCheck *check)
{
	if (check->leader_id != CTL_NONE && !is_login_right(check))
		return;
	for (CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		int			id = find_rejecting(check, finding);

		if (id != CTL_NONE && check->nodes[id].server == CTL_NONE && finding->record.next_action == ACTION_NONE)
			finding->record.next_action = ACTION_CHECK_REJECTING;
	}
}

/*
 * A server knows only that its own password is rejected, and so suspects its password file.  But the files of several
 * nodes do not go wrong together.  If only this host's node is known to be rejected, the others cannot be asked, and
 * the role is the more likely cause.
 */
const CtlFinding *
ctl_check_advise_on_passwords(CtlCheck *check, bool *is_of_role)
{
	const CtlFinding *first = NULL;
	CtlFinding *end = check->findings + check->finding_count;

	*is_of_role = false;
	suspect_other_data(check);
	for (const CtlFinding *finding = check->findings; !first && finding < end; finding++)
		first = find_rejecting(check, finding) != CTL_NONE ? finding : NULL;
	if (!first || is_login_right(check))
		return NULL;
	for (const CtlFinding *finding = check->findings; finding < end; finding++)
		*is_of_role |= ctl_check_shows_rejection(check, finding) &&
			find_rejected(check, finding) != find_rejected(check, first);
	if (!*is_of_role && find_rejected(check, first) != local_id(check))
		return NULL;
	for (CtlFinding *finding = check->findings; finding < end; finding++)
	{
		if (find_rejecting(check, finding) != CTL_NONE)
			finding->record.action = *is_of_role ? ACTION_RESTORE_PASSWORD : ACTION_REPAIR_LOGIN;
	}
	return first;
}

/* ----------
 * A pause
 * ----------
 */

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

/*
 * An upgrade pauses the cluster, and ends the pause by itself.  So it is named by the finding that reports the pause,
 * or why there is no leader during the pause.
 */
void
ctl_check_advise_on_pause(CtlCheck *check)
{
	for (int i = 0; i < check->finding_count && check->membership.is_paused; i++)
	{
		Finding    *record = &check->findings[i].record;

		if (check->ctl->is_upgrading && (record->code == FINDING_PAUSED || check->findings[i].is_outage))
		{
			record->text = ctl_check_text(check, "a major upgrade is unfinished, and %s", record->text);
			record->next_action = record->code == FINDING_PAUSED ? ACTION_KEEP_PAUSE : record->action;
			record->action = ACTION_FINISH_UPGRADE;
		}
		else if (record->code == FINDING_PAUSED && rules_out_upgrade(check))
			record->action = ACTION_RESUME;
	}
}

/* ----------
 * A recovery
 * ----------
 */

/* The server recovers without pg_leader, and the former nodes have been stopped for that. */
void
ctl_check_advise_on_recovery(CtlCheck *check)
{
	for (int i = 0; i < check->finding_count && check->ctl->is_recovering && check->leader_id == CTL_NONE; i++)
	{
		Finding    *record = &check->findings[i].record;

		if (record->code == FINDING_NOT_CHECKED || record->action == ACTION_START_SERVER ||
			check->findings[i].is_outage)
		{
			record->action = ACTION_FINISH_RECOVERY;
			record->next_action = ACTION_NONE;
		}
	}
}

/* ----------
 * Words
 * ----------
 */

#define MENTION_SIZE	32

/* Returns what is known of a node.  "mention" gets words such as "node 2", which the output turns into its name. */
static RemedyNode
describe_node(const CtlCheck *check, int id, char mention[MENTION_SIZE])
{
	const CtlMember *member = find_member(check->ctl, id);
	RemedyNode	node = {0};

	if (id < 0 || id >= check->membership.count)
		return node;
	snprintf(mention, MENTION_SIZE, "node %d", id);
	node.mention = mention;
	node.name = ctl_members_name(check->ctl, id);
	node.host = check->nodes[id].host ? check->nodes[id].host : member ? member->host : NULL;
	node.port = member ? member->port : 0;
	node.udp_port = check->nodes[id].udp_port;
	node.start_command = id == local_id(check) ? check->ctl->start_command : NULL;
	return node;
}

char *
ctl_check_remedy(const CtlCheck *check, const CtlFinding *finding)
{
	const Ctl  *ctl = check->ctl;
	char		own[MENTION_SIZE];
	char		other[MENTION_SIZE];
	RemedyPlace place = {
		.is_container = ctl_user_is_in_container(),
		.unit = check->unit,
		.own = describe_node(check, finding->server != CTL_NONE ? check->servers[finding->server].node_id : CTL_NONE,
							 own),
		.other = describe_node(check, ctl_check_other_end(finding), other)
	};

	if (ctl->local_node && check->servers[0].failure == LOGIN_FAILURE_NOT_LISTENING &&
		(ctl->local_state == CTL_LOCAL_STOPPED || ctl->local_state == CTL_LOCAL_UNKNOWN))
	{
		place.start_command = ctl->start_command;
		if (finding->server == 0)
			place.other.start_command = ctl->start_command;
	}
	return remedy_text(&finding->record, &place);
}
