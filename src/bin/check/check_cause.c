/*-------------------------------------------------------------------------
 *
 * check_cause.c
 *		Distinguishes the causes among the findings from their consequences.
 *
 * One fault gives many findings, as each node reports its own view of it.  The
 * remedies of the consequences are useless at best, so the text output of
 * "list" and "check" shows only the causes.  No finding is dropped: the JSON
 * output and the exit status cover them all.
 *
 * The kinds of finding that take part have a *depth*, which says how far down
 * a chain of consequences they are.  A finding follows from one of a lesser
 * depth that involves its node, and a finding about the whole cluster follows
 * from any such finding.  Other kinds, such as a setting that differs, are
 * always shown.  The depths are in common/finding_list.h.
 *
 * The lack of a leader is explained first, because hardly any command that a
 * remedy names works without one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "common/remedy.h"

/* ----------
 * What a finding is about
 * ----------
 */

/*
 * Returns how far down a chain of causes and consequences the finding is: the
 * lesser its depth, the more basic the problem.  A mere notice gets
 * DEPTH_NONE, as it is neither a cause nor a consequence.
 */
static Depth
depth_of(const CtlFinding *finding)
{
	const Finding *record = &finding->record;

	/*
	 * A lack that is due to how the cluster was planned, and not to a fault,
	 * counts as no consequence, and is always shown.
	 */
	if (remedy_changes_plan(record->action) || record->severity == SEVERITY_NOTICE)
		return DEPTH_NONE;
	return finding_kinds[record->code].depth;
}

/*
 * Returns the node at whose server the finding was made, even if that server
 * does not answer or runs without pg_leader, or CTL_NONE.
 */
static int
place_of(const CtlCheck *check, const CtlFinding *finding)
{
	if (finding->server == CTL_NONE)
		return CTL_NONE;
	if (check->servers[finding->server].is_unreachable || check->servers[finding->server].is_plain)
		return ctl_check_guess_node(check, finding->server);
	return check->servers[finding->server].node_id;
}

/*
 * Returns the node that the finding is about: the one that it names, or else
 * the one where it was made.
 */
static int
subject_of(const CtlCheck *check, const CtlFinding *finding)
{
	return finding->record.node_id != CTL_NONE ? finding->record.node_id : place_of(check, finding);
}

/* Will the finding end by itself within seconds, as far as is known? */
static bool
is_brief(const CtlFinding *finding)
{
	return finding->record.action == ACTION_WAIT || finding_has_trait(&finding->record, TRAIT_BRIEF);
}

/*
 * Does the finding involve node "id"?  A failure of datagrams or of a login
 * involves both ends.  Any other finding involves only the node that it is
 * about, and not a node that merely reports it.
 */
static bool
involves(const CtlCheck *check, const CtlFinding *finding, int id)
{
	if (id == CTL_NONE)
		return false;
	if (depth_of(finding) >= DEPTH_DATAGRAMS && depth_of(finding) <= DEPTH_LOGIN)
		return place_of(check, finding) == id || ctl_check_other_end(finding) == id;
	return subject_of(check, finding) == id;
}

static bool
is_same(int id, int other)
{
	return id != CTL_NONE && id == other;
}

/* ----------
 * Consequences
 * ----------
 */

/*
 * Records that "consequence" follows from "cause".  Chains are flattened: the
 * consequence, and all findings that follow from it, then point to the root
 * cause.
 */
static void
attach(CtlCheck *check, const CtlFinding *consequence, const CtlFinding *cause)
{
	int			root = cause->cause != CTL_NONE ? cause->cause : (int) (cause - check->findings);
	int			own = (int) (consequence - check->findings);

	if (root == own)
		return;
	for (int i = 0; i < check->finding_count; i++)
	{
		if (i == own || check->findings[i].cause == own)
			check->findings[i].cause = root;
	}
}

/*
 * Are the two findings the same problem of one server, once as the server
 * reports it and once as a check has found it?
 */
static bool
is_twin(const CtlFinding *cause, const CtlFinding *finding)
{
	FindingCode twin = finding_kinds[finding->record.code].twin;

	return twin >= FINDING_SERVER_CODES && cause->record.code == twin && cause->server == finding->server;
}

/*
 * Returns why this client could not log in at the finding's server, or
 * LOGIN_FAILURE_NONE if it could.
 */
static LoginFailure
failure_of(const CtlCheck *check, const CtlFinding *finding)
{
	return finding->server != CTL_NONE ? check->servers[finding->server].failure : LOGIN_FAILURE_NONE;
}

/* Does "finding" describe the same problem as "first", only as seen from another node? */
static bool
is_echo(const CtlCheck *check, const CtlFinding *first, const CtlFinding *finding)
{
	Depth		depth = depth_of(finding);
	int			place = place_of(check, finding);
	int			other_end = ctl_check_other_end(finding);
	bool		is_same_kind = first->record.code == finding->record.code;

	if (is_same_kind && finding->record.code == FINDING_NOT_CHECKED)
		return LOGIN_FAILURE_IS_LASTING(failure_of(check, first)) &&
			failure_of(check, first) == failure_of(check, finding);
	if (depth != depth_of(first))
		return false;
	if (depth == DEPTH_FAULT)
		return first->server != finding->server && finding_is_alike(&first->record, &finding->record) &&
			is_same(subject_of(check, first), subject_of(check, finding));
	if (depth == DEPTH_DATAGRAMS)
		return is_same_kind && (involves(check, first, place) || involves(check, first, other_end));
	if (depth == DEPTH_TEST_LOGIN || depth == DEPTH_LOGIN)
		return is_same(ctl_check_other_end(first), other_end) ||
			(is_same_kind && is_same(place_of(check, first), place)) ||
			(involves(check, first, place) && involves(check, first, other_end));
	return depth >= DEPTH_WAIT && depth <= DEPTH_REPORTED &&
		is_same(subject_of(check, first), subject_of(check, finding));
}

/* Is "finding" a consequence of "cause"? */
static bool
follows_from(const CtlCheck *check, const CtlFinding *finding, const CtlFinding *cause)
{
	Depth		depth = depth_of(finding);

	if (is_twin(cause, finding))
		return true;

	/* What needs no remedy cannot stand for a critical finding. */
	if (finding->record.severity == SEVERITY_CRITICAL &&
		is_brief(cause->cause != CTL_NONE ? &check->findings[cause->cause] : cause))
		return false;

	/*
	 * The finding that a node was not checked is a consequence of the finding
	 * that a server has given no answer, if we do not know which node that
	 * server is, and it may be this one.
	 */
	if (finding->record.code == FINDING_NODE_NOT_ASKED && cause->record.code == FINDING_NOT_CHECKED)
		return cause->server != CTL_NONE && check->servers[cause->server].node_id == CTL_NONE &&
			(place_of(check, cause) == CTL_NONE || place_of(check, cause) == finding->record.node_id);
	if (depth <= DEPTH_FAULT || depth_of(cause) == DEPTH_NONE || depth_of(cause) >= Min(depth, DEPTH_CLUSTER))
		return false;
	if (depth == DEPTH_LEADER || depth == DEPTH_CLUSTER)
		return !ctl_check_is_replica(check, subject_of(check, cause)) &&
			(depth == DEPTH_CLUSTER || depth_of(cause) < DEPTH_WAIT);

	/*
	 * A connection error is more informative than a finding that the node is
	 * not ready, so do not hide it behind one.
	 */
	if (finding->record.code == FINDING_NOT_CHECKED && depth_of(cause) > DEPTH_TEST_LOGIN)
		return false;

	/*
	 * Only a few faults of a server can make datagrams or logins fail.  A
	 * full disk, for example, cannot.
	 */
	if (depth <= DEPTH_LOGIN && depth_of(cause) == DEPTH_FAULT &&
		!finding_has_trait(&cause->record, TRAIT_BREAKS_CONTACT))
		return false;

	/*
	 * A standby needs only its own login, and only while there is a leader.
	 * If its data is foreign, it is the cause of the rejections.
	 */
	if (finding->record.code == FINDING_NOT_FOLLOWING && cause->record.seen == LOGIN_FAILURE_PASSWORD &&
		(check->leader_id == CTL_NONE || place_of(check, cause) != subject_of(check, finding)))
		return false;

	/*
	 * A failure of datagrams or of a login between two nodes explains another
	 * such failure only if it involves both nodes of the other.  Otherwise
	 * each may have its own fault.
	 */
	if (depth <= DEPTH_LOGIN && depth_of(cause) >= DEPTH_DATAGRAMS)
		return involves(check, cause, place_of(check, finding)) &&
			(ctl_check_other_end(finding) == CTL_NONE || involves(check, cause, ctl_check_other_end(finding)));
	return involves(check, cause, subject_of(check, finding)) ||
		(depth <= DEPTH_LOGIN &&
		 (involves(check, cause, ctl_check_other_end(finding)) ||
		  involves(check, cause, place_of(check, finding))));
}

/*
 * Finds the cause of each finding that has none yet.  The findings are
 * processed in the order of their depths, which say how far down a chain of
 * consequences they are, and each is attached to the possible cause with the
 * least depth.
 */
static void
attach_consequences(CtlCheck *check)
{
	CtlFinding *end = check->findings + check->finding_count;

	for (Depth depth = DEPTH_NONE; depth <= DEPTH_REMARK; depth++)
	{
		for (CtlFinding *finding = check->findings; finding < end; finding++)
		{
			CtlFinding *best = NULL;

			if (depth_of(finding) != depth || finding->cause != CTL_NONE || finding->is_outage)
				continue;
			for (CtlFinding *other = check->findings; other < end; other++)
			{
				if (other != finding && (!best || depth_of(other) < depth_of(best)) &&
					(follows_from(check, finding, other) || (other < finding && is_echo(check, other, finding))))
					best = other;
			}
			if (best)
				attach(check, finding, best);
		}
	}
}

/*
 * Moves a finding to the front of the list, and returns its new address.  This
 * changes the indexes of the findings, so it must be done before any finding
 * is attached to a cause.
 */
static CtlFinding *
move_to_front(CtlCheck *check, const CtlFinding *finding)
{
	CtlFinding	moved = *finding;

	memmove(check->findings + 1, check->findings, (finding - check->findings) * sizeof(CtlFinding));
	check->findings[0] = moved;
	return check->findings;
}

static CtlFinding *
find_first(const CtlCheck *check, FindingCode code)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		if (check->findings[i].record.code == code)
			return &check->findings[i];
	}
	return NULL;
}

/* ----------
 * A node that is cut off
 * ----------
 */

/*
 * If one of three or more nodes receives no datagrams from any other, and its
 * first finding about that is critical, moves that finding to the front and
 * rewords it.  The fault is then at that node, whatever the other nodes
 * report.
 */
static void
single_out_deaf_node(CtlCheck *check)
{
	for (int server = 0; check->member_count > 2 && server < check->ctl->count; server++)
	{
		const CtlFinding *first = NULL;
		int			count = 0;

		for (const CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
		{
			if (finding->server == server && finding->record.code == FINDING_UDP_BLOCKED && count++ == 0)
				first = finding;
		}
		if (count == check->member_count - 1 && first->record.severity == SEVERITY_CRITICAL)
		{
			Finding    *record = &move_to_front(check, first)->record;

			record->text = ctl_check_text(check, "%s, nor from any other node: it is cut off", record->text);
			record->next_action = ACTION_REPAIR_HOST_NETWORK;
			return;
		}
	}
}

/* ----------
 * A cluster without a leader
 * ----------
 */

/*
 * Returns a phrase for the voting nodes that are down, such as "node 1 is" or
 * "node 1 and node 2 are", or NULL.
 */
static const char *
describe_down(CtlCheck *check)
{
	const char *others = NULL;
	int			last = CTL_NONE;

	for (int id = 0; id < check->membership.count; id++)
	{
		if (!check->nodes[id].is_down || check->membership.members[id].role < RAFT_NODE_WITNESS)
			continue;
		if (last != CTL_NONE)
			others = others ?
				ctl_check_text(check, "%s, node %d", others, last) : ctl_check_text(check, "node %d", last);
		last = id;
	}
	if (last == CTL_NONE)
		return NULL;
	return others ?
		ctl_check_text(check, "%s and node %d are", others, last) : ctl_check_text(check, "node %d is", last);
}

/*
 * Counts the nodes that are not down, and whose role is "least" or higher, in
 * the order replica, witness, voter.
 */
static int
count_up(const CtlCheck *check, RaftNodeRole least)
{
	int			count = 0;

	for (int id = 0; id < check->membership.count; id++)
		count += !check->nodes[id].is_down && check->membership.members[id].role >= least;
	return count;
}

/*
 * Gives the finding a last resort for nodes that are permanently lost.  It may
 * suggest any node with data, because "recover", which forms a new cluster
 * from one node, itself refuses a node that is not the best one.
 */
static void
advise_force(CtlCheck *check, Finding *outage)
{
	if (!check->is_stored)
		return;
	outage->next_action = check->has_failover ? ACTION_RESTORE_BACKUP : ACTION_FORCE_BY_FUNCTION;
	for (int id = 0; check->has_failover && id < check->membership.count; id++)
	{
		if (check->nodes[id].server != CTL_NONE && !check->servers[check->nodes[id].server].is_witness)
		{
			outage->next_action = ACTION_FORCE_BY_COMMAND;
			outage->argument = ctl_check_text(check, "node %d", id);
			return;
		}
	}
}

/* Does a server run at the address of a node that is not heard, although no login has been refused? */
static bool
is_known_to_run(const CtlCheck *check, int id)
{
	int			server = ctl_check_server_at(check, id);

	return server != CTL_NONE && (check->servers[server].hangs || check->servers[server].is_plain);
}

/*
 * Chooses the actions for a cluster in which too few nodes are heard.  A new cluster is not suggested if one of the
 * others is known to run, or if enough of them are merely silent to have a leader among themselves.
 */
static void
advise_on_outage(CtlCheck *check, Finding *outage)
{
	const Finding *running = NULL;
	int			absent = 0;
	int			silent = 0;

	for (int id = 0; id < check->membership.count; id++)
	{
		const Finding *down = ctl_check_reported(check, FINDING_NODE_DOWN, id);

		if (!down || check->membership.members[id].role < RAFT_NODE_WITNESS)
			continue;
		if (LOGIN_FAILURE_IS_ABSENCE(down->seen) && !is_known_to_run(check, id))
			absent++;
		else if (!running)
			running = down;
		silent += down->action == ACTION_REACH_HOST;
	}
	if (running)
	{
		outage->other_id = running->node_id;
		outage->seen = running->seen;
		outage->action = running->action;
		outage->argument = running->argument;
		outage->detail = running->detail ?
			ctl_check_text(check, "%s; %s", running->text, running->detail) : running->text;

		/* The return of the other nodes may end the outage just as well. */
		outage->next_action = absent == 0 ? running->next_action :
			silent == absent ? ACTION_REACH_HOSTS : ACTION_START_SERVERS;
	}
	else if (silent >= membership_majority(&check->membership).needed)
		outage->action = ACTION_REACH_HOSTS;
	else
	{
		outage->action = ACTION_START_SERVERS;
		advise_force(check, outage);
	}
}

/* Returns the connection errors of the servers that are down, joined by semicolons, or NULL. */
static const char *
describe_silence(CtlCheck *check)
{
	const char *text = NULL;

	for (const CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		if (finding->record.code == FINDING_NODE_DOWN && finding->record.detail)
			text = text ? ctl_check_text(check, "%s; %s", text, finding->record.detail) : finding->record.detail;
	}
	return text;
}

/*
 * Looks for the reason why no leader can be elected: too few nodes are up,
 * nodes were restored from a backup, or the cluster is paused.  Rewords a
 * finding to give that reason, moves it to the front, and returns it.
 * Returns NULL if none of these applies.
 */
static CtlFinding *
explain_outage(CtlCheck *check)
{
	const CtlFinding *missing = find_first(check, FINDING_LEADER_MISSING);
	const CtlFinding *paused = find_first(check, FINDING_PAUSED);
	const CtlFinding *restored = find_first(check, FINDING_NODES_RESTORED);
	const char *down = describe_down(check);
	int			majority = membership_majority(&check->membership).needed;
	CtlFinding *cause;

	if (missing && down && (count_up(check, RAFT_NODE_WITNESS) < majority || count_up(check, RAFT_NODE_VOTER) == 0))
	{
		cause = move_to_front(check, missing);
		cause->server = CTL_NONE;
		cause->record.text = ctl_check_text(check, "%s: %s down or cut off, and an election needs %s",
											check->has_failover ?
											"there is no leader, so no server accepts writes" : "there is no leader",
											down,
											count_up(check, RAFT_NODE_WITNESS) >= majority ? "a voter" :
											majority == 1 ? "that node" : ctl_check_text(check, "%d nodes", majority));
		cause->record.detail = describe_silence(check);
		advise_on_outage(check, &cause->record);
		return cause;
	}
	if (missing && restored)
	{
		const char *reason = restored->record.text;

		cause = move_to_front(check, missing);
		cause->server = CTL_NONE;
		cause->record.text = ctl_check_text(check, "there is no leader, so no server accepts writes: %s%s", reason,
											down ? ctl_check_text(check, "; %s down or cut off", down) : "");
		cause->record.action = ACTION_OF(FINDING_NODES_RESTORED);
		return cause;
	}
	if (!missing || !paused || check->leader_id != CTL_NONE)
		return NULL;
	cause = move_to_front(check, paused);
	cause->record.text = down ?
		ctl_check_text(check, "there is no leader: %s down or cut off, and %s", down, cause->record.text) :
		ctl_check_text(check, "there is no leader: %s", cause->record.text);
	return cause;
}

/*
 * Was the finding made at a server that seems to be gone, rather than at one
 * that refuses this client?
 */
static bool
is_silence(const CtlCheck *check, const CtlFinding *finding)
{
	return finding->server != CTL_NONE && check->servers[finding->server].is_unreachable &&
		LOGIN_FAILURE_IS_ABSENCE(check->servers[finding->server].failure);
}

/*
 * Marks "cause" as the reason why no leader can be elected, and attaches the
 * findings that it explains.
 */
static void
attach_to_outage(CtlCheck *check, CtlFinding *cause)
{
	cause->is_outage = true;
	for (CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		Depth		depth = finding_kinds[finding->record.code].depth;

		if (finding->record.code == FINDING_NOT_CHECKED ?
			is_silence(check, finding) || finding->record.node_id != CTL_NONE :
			finding->record.code == FINDING_PAUSED || depth == DEPTH_DOWN || depth >= DEPTH_LOGIN)
			attach(check, finding, cause);
	}
}

/*
 * Attaches the findings about nodes that wait or are not ready to "missing",
 * the finding that there is no leader.  Such states are normal until a leader
 * is elected.
 */
static void
attach_to_election(CtlCheck *check, CtlFinding *missing)
{
	for (CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		if (finding->cause == CTL_NONE && depth_of(finding) >= DEPTH_WAIT && depth_of(finding) <= DEPTH_REPORTED)
			attach(check, finding, missing);
	}
}

/* ----------
 * A cluster that is being left
 * ----------
 */

/* Marks the nodes that have left the cluster, and returns the first of them, or CTL_NONE. */
static int
find_leavers(CtlCheck *check)
{
	int			voter = ctl_check_only_voter(check);
	int			first = CTL_NONE;

	for (int id = check->membership.count - 1; voter != CTL_NONE && id >= 0; id--)
	{
		int			server = check->nodes[id].server == CTL_NONE ? ctl_check_server_at(check, id) : CTL_NONE;

		/* The voter leaves as the primary, and all others as standbys. */
		if (server == CTL_NONE || !check->servers[server].is_plain ||
			check->servers[server].is_plain_primary != (id == voter) ||
			(id == voter && !check->servers[server].has_own_database))
			continue;
		check->nodes[id].has_left = true;
		check->has_plain_primary |= id == voter;
		first = id;
	}
	return first;
}

/*
 * "leave" makes the primary the only voter, and then takes pg_leader off one server after another.  If that has
 * begun, makes it the first finding, and the cause of what follows from it.  Once the primary has left, it takes
 * writes although there is no leader, and nothing else is worth repairing.  Returns false if this does not explain
 * the state of the cluster.
 */
static bool
explain_leave(CtlCheck *check)
{
	int			first = find_leavers(check);
	CtlFinding *cause = find_first(check, check->has_plain_primary ? FINDING_LEADER_MISSING : FINDING_ONE_COPY);

	/* The nodes go on naming their leader for an election timeout. */
	if (check->has_plain_primary && !cause)
	{
		ctl_check_add(check, FINDING_LEADER_MISSING, CTL_NONE, CTL_NONE, "");
		cause = find_first(check, FINDING_LEADER_MISSING);
	}
	if (first == CTL_NONE || !cause || (check->leader_id == CTL_NONE && !check->has_plain_primary))
		return false;
	cause = move_to_front(check, cause);
	cause->server = CTL_NONE;
	cause->is_outage = true;
	cause->record.text = check->has_plain_primary ?
		ctl_check_text(check, "node %d has left the cluster, and takes writes as a plain primary; the other nodes "
					   "receive no WAL until they have left too", ctl_check_only_voter(check)) :
		ctl_check_text(check, "node %d runs without pg_leader, and %s", first, cause->record.text);
	cause->record.action = ACTION_FINISH_LEAVE;

	/*
	 * A cluster may be meant to have one voter, and a replica may have lost
	 * pg_leader by mistake.
	 */
	cause->record.next_action = check->has_plain_primary ? ACTION_NONE : ACTION_RESTORE_PRELOAD;
	for (CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		int			id = subject_of(check, finding);

		if (finding->record.code != FINDING_SEVERAL_PRIMARIES &&
			(check->has_plain_primary || finding_has_trait(&finding->record, TRAIT_SHORTAGE) ||
			 (id >= 0 && id < check->membership.count && check->nodes[id].has_left)))
			attach(check, finding, cause);
	}
	return true;
}

/* ----------
 * A rejected password
 * ----------
 */

/*
 * Moves the finding about a rejected password in front of the warnings, some of which follow from it.  Returns
 * whether the nodes' role is at fault.
 */
static bool
single_out_password(CtlCheck *check)
{
	bool		is_of_role;
	const CtlFinding *first = ctl_check_advise_on_passwords(check, &is_of_role);

	if (first && check->findings[0].record.severity == SEVERITY_WARNING &&
		check->findings[0].record.code != FINDING_NODE_DOWN)
		(void) move_to_front(check, first);
	return is_of_role;
}

/* Attaches the findings about the logins that the nodes' role makes fail to the first of them. */
static void
attach_to_role(CtlCheck *check)
{
	CtlFinding *end = check->findings + check->finding_count;
	const CtlFinding *cause = check->findings;

	while (cause < end && (cause->record.action != ACTION_RESTORE_PASSWORD || cause->cause != CTL_NONE))
		cause++;
	for (const CtlFinding *finding = check->findings; cause < end && finding < end; finding++)
	{
		if (finding->cause == CTL_NONE && ctl_check_shows_rejection(check, finding))
			attach(check, finding, cause);
	}
}

/* ----------
 * A change of primary that is going well
 * ----------
 */

/* Is the finding normal while the primary changes, or while a node returns?  A server restarts on the way. */
static bool
is_of_transition(const CtlFinding *finding)
{
	const Finding *record = &finding->record;

	/* A restart also ends the session in which the server is being checked. */
	if (record->code == FINDING_NOT_CHECKED && record->seen <= LOGIN_FAILURE_NETWORK)
		return true;
	return is_brief(finding) || finding_has_trait(record, TRAIT_OF_TRANSITION) ||
		(record->code != FINDING_NODE_DOWN &&
		 (record->seen == LOGIN_FAILURE_NOT_LISTENING || record->seen == LOGIN_FAILURE_NOT_READY));
}

/* Counts the members that answer and are no replicas, and of which a recent change is known, or is not. */
static int
count_changed(const CtlCheck *check, bool has_changed)
{
	int			count = 0;

	for (const CtlCheckedServer *server = check->servers; server < check->servers + check->ctl->count; server++)
		count += server->is_member && !ctl_check_is_replica(check, server->node_id) &&
			server->has_changed == has_changed;
	return count;
}

/*
 * Returns whether the leader has only just got its role or its state, or whether the nodes have only just lost their
 * leader.  The latter is a change for each of them.
 */
static bool
is_leadership_new(const CtlCheck *check)
{
	int			leader = ctl_check_leader_server(check);

	if (check->leader_id == CTL_NONE)
		return !check->membership.is_paused && count_changed(check, false) == 0;
	return leader != CTL_NONE && check->servers[leader].has_changed;
}

/*
 * Returns whether a node has only just begun a step, and no finding shows a fault that could hold it up.  A server
 * that has waited for longer counts as such a fault, and so does a pause.  Without a leader, a new role proves
 * nothing, as each vain election brings one.  A replica's step explains nothing, and that of any other standby does
 * not explain why writes have stopped.
 */
static bool
is_in_transition(const CtlCheck *check)
{
	bool		has_begun = check->leader_id != CTL_NONE && count_changed(check, true) > 0;

	for (const CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		if (depth_of(finding) != DEPTH_NONE && !is_of_transition(finding))
			return false;
		if (finding_has_trait(&finding->record, TRAIT_STOPS_WRITES) && !is_leadership_new(check))
			return false;
		has_begun |= is_brief(finding) && !ctl_check_is_replica(check, subject_of(check, finding));
	}
	return has_begun;
}

/* Lowers the critical findings that belong to the transition to warnings, which have the same exit status. */
static void
excuse_transition(CtlCheck *check)
{
	for (CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		if (depth_of(finding) == DEPTH_NONE || finding->record.severity != SEVERITY_CRITICAL)
			continue;
		finding->record.severity = SEVERITY_WARNING;
		finding->record.action = ACTION_WAIT;
		finding->record.next_action = ACTION_NONE;
	}
	ctl_check_rank(check);
}

/*
 * Advises only to wait for a node that has just returned, and that another node still takes for not ready.  Standbys
 * hear from each other once a second, so such a report can outlast the node's own finding, which is its cause.
 */
static void
excuse_returned_nodes(CtlCheck *check)
{
	for (CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		Finding    *record = &finding->record;
		int			id = record->node_id;

		if (record->action == ACTION_OF(FINDING_NODE_NOT_READY) && record->other_id == CTL_NONE &&
			id >= 0 && id < check->membership.count && check->nodes[id].server != CTL_NONE &&
			check->servers[check->nodes[id].server].has_changed)
			record->action = ACTION_WAIT;
	}
}

/* ----------
 * The whole
 * ----------
 */

/* Is a full tablespace the only fault that the server reports of itself? */
static bool
lacks_only_tablespace(const CtlCheck *check, int server)
{
	bool		lacks_tablespace = false;

	for (const CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		if (finding->server != server || depth_of(finding) != DEPTH_FAULT)
			continue;
		if (finding->record.next_action != ACTION_USE_OTHER_TABLESPACE)
			return false;
		lacks_tablespace = true;
	}
	return lacks_tablespace;
}

/* Concludes from the findings what would happen to a client's write. */
static CtlWrites
judge_writes(const CtlCheck *check)
{
	int			leader = check->leader_id;
	int			leader_server = ctl_check_leader_server(check);
	bool		is_gone = leader >= 0 && leader < check->membership.count && check->nodes[leader].is_down;
	bool		all_are_silent = check->membership.count == 0 && !check->has_plain_server;

	for (int i = 0; i < check->finding_count; i++)
		all_are_silent &= is_silence(check, &check->findings[i]);
	if (all_are_silent && check->finding_count > 0)
		return CTL_WRITES_NO_ANSWER;
	if (!check->has_failover || check->has_plain_primary)
		return CTL_WRITES_TAKEN;

	/*
	 * Without a leader that is up, writes are refused.  But nodes that answer
	 * neither us nor the other nodes may be the majority on the other side of
	 * a partition, and then we can only speak for the servers that answer.
	 */
	if (is_gone || find_first(check, FINDING_LEADER_MISSING) ||
		(leader == CTL_NONE && find_first(check, FINDING_CLUSTER_GIVEN_UP)))
	{
		for (int server = 0; server < check->ctl->count; server++)
		{
			if (check->servers[server].is_unreachable &&
				check->servers[server].failure != LOGIN_FAILURE_NOT_LISTENING &&
				count_up(check, RAFT_NODE_WITNESS) < membership_majority(&check->membership).needed)
				return CTL_WRITES_REFUSED_HERE;
		}
		return CTL_WRITES_REFUSED;
	}

	/*
	 * Trust a finding about waiting commits only from the leader, since a
	 * former primary that is cut off has it too.
	 */
	if (find_first(check, FINDING_TOO_FEW_VOTERS) ||
		(leader_server != CTL_NONE && ctl_check_find(check, leader_server, FINDING_COMMITS_WAITING, CTL_NONE)))
		return CTL_WRITES_WAIT;
	if (leader_server != CTL_NONE && ctl_check_find(check, leader_server, FINDING_COMMITS_STALLED, leader))
		return CTL_WRITES_STALLED;
	for (int i = 0; i < check->finding_count; i++)
	{
		if (finding_has_trait(&check->findings[i].record, TRAIT_NO_SESSION) &&
			is_same(subject_of(check, &check->findings[i]), leader))
			return CTL_WRITES_NO_SESSION;
	}

	/*
	 * A primary that has run out of disk space or transaction IDs still
	 * leads, but refuses writes.
	 */
	if (check->leader_refuses_writes)
		return lacks_only_tablespace(check, leader_server) ? CTL_WRITES_NO_TABLESPACE : CTL_WRITES_REFUSED;
	if (leader_server == CTL_NONE && find_first(check, FINDING_NO_PRIMARY_YET))
		return CTL_WRITES_REFUSED;
	return find_first(check, FINDING_READ_ONLY) ? CTL_WRITES_READ_ONLY : CTL_WRITES_TAKEN;
}

void
ctl_check_find_causes(CtlCheck *check)
{
	CtlFinding *outage;
	CtlFinding *missing;
	bool		is_changing = is_in_transition(check);
	bool		is_role_wrong;

	if (is_changing)
		excuse_transition(check);
	is_role_wrong = single_out_password(check);
	single_out_deaf_node(check);
	if (!explain_leave(check) && (outage = explain_outage(check)) != NULL)
		attach_to_outage(check, outage);
	attach_consequences(check);
	if (is_role_wrong)
		attach_to_role(check);
	if (check->leader_id == CTL_NONE && (missing = find_first(check, FINDING_LEADER_MISSING)) != NULL)
		attach_to_election(check, missing);
	if (is_changing)
		excuse_returned_nodes(check);
	check->writes = judge_writes(check);
}
