/*-------------------------------------------------------------------------
 *
 * zone_move.c
 *		"switchover --zone": moves the votes along with the primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/cluster/members.h"
#include "bin/cluster/print.h"
#include "bin/cluster/roster.h"
#include "bin/cluster/view.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/switchover/zone_move.h"
#include "common/logging.h"
#include "common/tags.h"

#define LOOK_INTERVAL_US	100000

/*
 * How long the planning waits by default for what an interrupted run has
 * begun, such as the former primary's restart.
 */
#define SETTLE_LIMIT_US		INT64CONST(15000000)

/*
 * How long the memo of a move is valid.  If a move has not been finished
 * within a day, the present roles are assumed to be the wanted layout.
 */
#define MEMO_LIFE_S			(24 * 60 * 60)

#define IF_MAY_STORE_MEMO(then, otherwise)	CTL_IF_MAY_CALL("pg_leader_note_zone_move(text)", then, otherwise)

#define MAY_CALL(function)	"has_function_privilege(to_regproc(" CTL_NAMES(function) "), 'EXECUTE')"

/*
 * Returns a row for each member.  The OWN_* columns describe the server that
 * answers, and the MEMBER_* columns are only used in the primary's answer.
 */
static const char *const look_query =
"SELECT s.node_id, s.term, s.leader_id, " CTL_CLUSTER_ID " AS cluster_id, " CTL_STARTED_AT " AS started_at,"
" " TAGS_SETTING ", current_setting('pg_leader.priority'),"
" current_setting('pg_leader.witness')::boolean::integer, " CTL_IS_PRIMARY ","
" CASE WHEN s.leader_id IS NULL THEN 'it knows no leader'"
"  WHEN s.is_leader OR current_setting('pg_leader.witness')::boolean THEN NULL"
"  WHEN s.server_state <> 'streaming' OR NOT pg_is_in_recovery() THEN 'it does not stream from the primary'"
"  WHEN pg_is_wal_replay_paused() THEN 'its replay is paused' END,"
" s.min_copies, (s.membership_version > 0 AND current_setting('pg_leader.failover')::boolean)::integer,"
" (" MAY_CALL("pg_leader_alter_node") " AND " MAY_CALL("pg_leader_transfer") " AND "
MAY_CALL("pg_leader_prepare_switchover") ")::integer,"
" (SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query ~ ('pg_leader_' ||"
" '(transfer|alter_node|prepare_switchover)[(]')),"
IF_MAY_STORE_MEMO(" 1,", " 0,") " extract(epoch FROM now())::bigint,"
" (SELECT option_value FROM pg_foreign_server, pg_options_to_table(srvoptions)"
"  WHERE srvname = 'pg_leader' AND option_name = 'zone_move'),"
" n.node_id, n.role, n.wanted_role, n.note FROM pg_leader_status AS s, pg_leader_nodes AS n";

enum
{
	OWN_ID = CTL_STATUS_NODE_ID,
	OWN_CLUSTER_ID = CTL_STATUS_LEADER_ID + 1, OWN_STARTED_AT, OWN_TAGS, OWN_PRIORITY, OWN_IS_WITNESS, OWN_IS_PRIMARY,
	OWN_OBSTACLE, OWN_MIN_COPIES, OWN_HAS_ROLES, OWN_MAY_CALL, OWN_REQUESTS, OWN_CAN_STORE_MEMO, OWN_TIME, OWN_MEMO,
	MEMBER_ID, MEMBER_ROLE, MEMBER_WANTED, MEMBER_NOTE
};

typedef struct ZoneNode
{
	const CtlNode *answer;		/* its server's answer; NULL: none */
	const char *note;			/* the primary's note on this node */
	char		zone[CLUSTER_NAME_MAX + 1];
} ZoneNode;

/* The cluster ID of the first primary that was found.  Servers of other clusters are excluded. */
static const char *cluster_id = "";

/* The state of the cluster, as look() has last found it. */
static CtlNode *primary;
static int	primary_id;
static RaftMembership membership;
static ZoneNode nodes[RAFT_MAX_NODES];

/* True if the last refusal is permanent, so that there is no point in trying again. */
static bool is_final;

/* The wait within which the present step is retried, and what it is for. */
static CtlWait step_wait;
static const char *step_goal;

static bool refuse(CtlZoneMove *move, const char *detail, const char *hint,
				   const char *format,...) pg_attribute_printf(4, 5);

/* Stores an error in *move, and returns false. */
static bool
refuse(CtlZoneMove *move, const char *detail, const char *hint, const char *format,...)
{
	va_list		arguments;

	va_start(arguments, format);
	vsnprintf(move->message, sizeof(move->message), format, arguments);
	va_end(arguments);
	strlcpy(move->detail, detail ? detail : "", sizeof(move->detail));
	move->hint = hint;
	move->status = CTL_NO;
	return false;
}

static void
begin_step(CtlWait wait, const char *awaited)
{
	step_wait = wait;
	step_wait.interval_us = LOOK_INTERVAL_US;
	step_goal = awaited;
}

/*
 * Pauses, and returns whether to retry a failed step: not after a signal or a
 * failure that a retry cannot mend (is_final), nor when the time is up.
 */
static bool
may_try_again(CtlZoneMove *move)
{
	if (move->is_interrupted())
		return refuse(move, NULL, NULL, "interrupted");
	step_wait.detail = psprintf("The last attempt has failed: %s.  %s", move->message, move->detail);
	return !is_final && ctl_wait_for(&step_wait, step_goal);
}

/* ----------
 * Looking
 * ----------
 */

/* Returns the role that is named in this field of the primary's answer. */
static RaftNodeRole
read_role(int row, int column)
{
	RaftNodeRole role = RAFT_NODE_VOTER;

	while (role > RAFT_NODE_NONE && strcmp(membership_role_name(role), PQgetvalue(primary->result, row, column)) != 0)
		role--;
	return role;
}

/* A CtlSettled: has a primary answered? */
static bool
has_primary(const CtlNode *asked, int count, const void *about)
{
	return ctl_view_find_primary(asked, count, NULL) != NULL;
}

/*
 * Enters each server's answer and its zone, from its tags, into nodes[], by
 * node ID.  Returns false if the servers belong to several clusters, or two
 * of them are the same node.  A server of another cluster is only excluded
 * from further queries if it knows no leader, and either a second node
 * confirms this primary, or "recover" has replaced that cluster.
 */
static bool
take_answers(CtlZoneMove *move)
{
	const char *message = ctl_view_find_second_cluster(move->ctl, primary);

	if (message)
	{
		is_final = true;
		return refuse(move, NULL, ctl_hint(HINT_NAME_ONE_CLUSTER), "%s", message);
	}
	if (cluster_id[0] == '\0')
		cluster_id = pg_strdup(ctl_view_text(primary, "cluster_id"));
	ctl_view_exclude_foreign(move->ctl->nodes, move->ctl->count, cluster_id);
	for (const CtlNode *node = move->ctl->nodes; node < move->ctl->nodes + move->ctl->count; node++)
	{
		int64		id = ctl_view_number(node, OWN_ID, -1);
		Tags		tags;

		if (id < 0 || id >= RAFT_MAX_NODES)
			continue;
		if (nodes[id].answer && ctl_view_differs(node, nodes[id].answer, OWN_STARTED_AT))
			return refuse(move, NULL, ctl_hint(HINT_NAME_ONE_CLUSTER), "more than one server is node %d", (int) id);
		nodes[id].answer = node;
		(void) tags_parse(ctl_view_field(node, OWN_TAGS), &tags);
		strlcpy(nodes[id].zone, tags_get(&tags, TAG_ZONE), sizeof(nodes[id].zone));
	}
	return true;
}

/*
 * Queries all servers, and updates this file's picture of the cluster: the
 * primary, the membership and nodes[].  Returns false, with an error in
 * *move, unless there is exactly one primary.
 */
static bool
look(CtlZoneMove *move, CtlSettled settled)
{
	Ctl		   *ctl = move->ctl;
	const char *failure = NULL;
	const CtlNode *rival;

	ctl_roster_ask(ctl, look_query, &step_wait, settled);
	ctl_view_exclude_foreign(ctl->nodes, ctl->count, cluster_id);
	memset(nodes, 0, sizeof(nodes));
	memset(&membership, 0, sizeof(membership));
	primary = ctl_view_find_primary(ctl->nodes, ctl->count, &rival);
	is_final = false;
	for (CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (node->state == CTL_REFUSED || (node->state == CTL_UNREACHABLE && !failure))
			failure = node->message;
	}
	if (rival)
	{
		/*
		 * Two primaries of one cluster have merely answered before and after
		 * a failover, so a retry helps then.
		 */
		is_final = ctl_view_is_foreign(rival, ctl_view_text(primary, "cluster_id"));
		return refuse(move, NULL, ctl_hint(HINT_NAME_ONE_CLUSTER), "more than one server accepts writes");
	}
	if (!primary)
	{
		(void) refuse(move, failure, ctl_hint(HINT_SEE_STATUS_FOR_PRIMARY),
					  "no server has reported that it accepts writes");
		move->status = failure ? CTL_CANNOT_TELL : CTL_NO;
		return false;
	}
	if (!take_answers(move))
		return false;
	primary_id = (int) ((uint64) ctl_view_number(primary, OWN_ID, 0) % RAFT_MAX_NODES);
	membership.count = RAFT_MAX_NODES;
	membership.min_copies = (int) ctl_view_number(primary, OWN_MIN_COPIES, 1);
	for (int row = 0; row < PQntuples(primary->result); row++)
	{
		unsigned long id = strtoul(PQgetvalue(primary->result, row, MEMBER_ID), NULL, 10) % RAFT_MAX_NODES;

		membership.members[id].role = read_role(row, MEMBER_ROLE);
		membership.members[id].wanted = read_role(row, MEMBER_WANTED);
		nodes[id].note = PQgetvalue(primary->result, row, MEMBER_NOTE);
	}
	return true;
}

/* ----------
 * The memo of a move: its time, and the roles at its two ends, with a digit for each node ID
 * ----------
 */

/*
 * While votes are being moved to another zone, the primary stores a memo with
 * the roles before and after the move, its two "ends".  This parses one end,
 * a space and a digit for each node ID, into "roles", and advances *text.
 * Returns false if no end follows.
 */
static bool
read_end(const char **text, RaftNodeRole *roles)
{
	if (*(*text)++ != ' ')
		return false;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		roles[id] = **text >= '0' && **text <= '0' + RAFT_NODE_VOTER ? *(*text)++ - '0' : RAFT_NODE_NONE;
	return true;
}

/*
 * Does the planned change of roles, from move->before to move->after, lead
 * toward "end", the roles at the start or the goal of an earlier move of the
 * votes between zones?  That is so if each node that the plan demotes gets
 * the role that it has in "end".
 */
static bool
leads_to(const CtlZoneMove *move, const RaftNodeRole *end)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (move->after[id] < move->before[id] && move->after[id] != end[id])
			return false;
	}
	return true;
}

/*
 * Does the planned change of roles finish or undo an interrupted move of the
 * votes between zones?  Such a move leaves a memo at the primary, with its
 * time and the roles at its start and its goal, the two "ends".  The memo
 * must be recent, and the present roles must lie between its ends.  If so,
 * sets move->origin to the end that the plan leads away from.
 */
static bool
continues_move(CtlZoneMove *move)
{
	const char *text = ctl_view_field(primary, OWN_MEMO);
	RaftNodeRole ends[2][RAFT_MAX_NODES];

	if (!text || ctl_view_number(primary, OWN_TIME, 0) - MEMO_LIFE_S > strtoll(text, NULL, 10))
		return false;
	text += strspn(text, "0123456789");
	if (!read_end(&text, ends[0]) || !read_end(&text, ends[1]))
		return false;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (Max(move->before[id], Max(ends[0][id], ends[1][id])) >= RAFT_NODE_WITNESS &&
			move->before[id] != ends[0][id] && move->before[id] != ends[1][id])
			return false;
	}
	for (int i = 0; i < 2; i++)
	{
		/*
		 * If the roles are exactly those from before or after the recorded
		 * move, that move is not in progress.
		 */
		if (memcmp(move->before, ends[i], sizeof(move->before)) == 0)
			return false;
	}
	for (int i = 0; i < 2; i++)
	{
		if (!leads_to(move, ends[i]))
			continue;
		memcpy(move->origin, ends[1 - i], sizeof(move->origin));
		return true;
	}
	return false;
}

/*
 * Formats the roles of all nodes for the record that the primary keeps while
 * votes are moved between zones: a digit for each node ID, up to the last
 * member.
 */
static char *
format_end(const RaftNodeRole *roles)
{
	char	   *text = pg_malloc0(RAFT_MAX_NODES + 1);

	for (int id = RAFT_MAX_NODES - 1; id >= 0; id--)
	{
		if (roles[id] != RAFT_NODE_NONE || text[id + 1] != '\0')
			text[id] = (char) ('0' + roles[id]);
	}
	return text;
}

/*
 * Stores a memo at the primary that votes are being moved between zones, so
 * that an interrupted move can be finished.  Retries until the time is up.  "plan" is
 * an SQL expression for its text; an empty text removes the memo.  Nothing
 * is stored before version 0.5 of the extension, or if the user lacks the grant.
 */
static bool
write_memo(CtlZoneMove *move, const char *plan)
{
	char	   *statement = psprintf(IF_MAY_STORE_MEMO("SELECT pg_leader_note_zone_move((%s)::text)", "SELECT 1"),
									 plan);

	do
	{
		if (!look(move, has_primary))
			continue;
		ctl_query_act(move->ctl->servers, primary, statement, ctl_wait_end_us(&step_wait) + move->ctl->limit_us);
		if (primary->state == CTL_ANSWERED)
			return true;
		(void) refuse(move, primary->detail, NULL, "%s: %s", ctl_print_server(primary), primary->message);
	} while (may_try_again(move));
	return false;
}

/* ----------
 * The plan
 * ----------
 */

/*
 * Does this zone have a node whose configured role is "least" or higher, in
 * the order replica, witness, voter?
 */
static bool
zone_has(const char *zone, RaftNodeRole least)
{
	for (int id = 0; zone[0] != '\0' && id < RAFT_MAX_NODES; id++)
	{
		if (membership.members[id].wanted >= least && strcmp(nodes[id].zone, zone) == 0)
			return true;
	}
	return false;
}

/*
 * Returns the role that the node is to have after the votes have moved to the
 * zones that --zone names.  Nodes of those zones vote, and the others become
 * replicas, which do not.  A node that does not answer keeps its role, and so
 * does a witness in a zone without voters.
 */
static RaftNodeRole
choose_role(Ctl *ctl, int id)
{
	RaftNodeRole wanted = membership.members[id].wanted;

	if (wanted == RAFT_NODE_NONE || !nodes[id].answer)
		return wanted;
	if (simple_string_list_member(&ctl->zones, nodes[id].zone))
		return wanted == RAFT_NODE_WITNESS || ctl_view_number(nodes[id].answer, OWN_IS_WITNESS, 0) ?
			RAFT_NODE_WITNESS : RAFT_NODE_VOTER;
	return wanted == RAFT_NODE_WITNESS && !zone_has(nodes[id].zone, RAFT_NODE_VOTER) ?
		RAFT_NODE_WITNESS : RAFT_NODE_REPLICA;
}

static bool
is_in_zone(Ctl *ctl, int id)
{
	return nodes[id].answer && simple_string_list_member(&ctl->zones, nodes[id].zone);
}

static const char *find_needed_zone(const RaftNodeRole *roles);

/*
 * Computes each node's role before and after "switchover --zone", and decides
 * whether votes move to the target zone: they do if it has no voter, or if an
 * interrupted move is to be finished.  An older extension keeps no record of
 * a move in progress, so there the user has to ask for finishing it with
 * --yes.  Even then, roles with which the cluster survives the loss of any
 * zone are assumed to be the wanted layout.
 */
static void
plan_roles(CtlZoneMove *move)
{
	bool		has_voter = false;

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		move->before[id] = move->origin[id] = membership.members[id].wanted;
		move->after[id] = choose_role(move->ctl, id);
		has_voter |= move->before[id] == RAFT_NODE_VOTER && is_in_zone(move->ctl, id);
	}
	move->can_store_memo = ctl_view_number(primary, OWN_CAN_STORE_MEMO, 0);
	move->is_resumed = has_voter &&
		(move->can_store_memo ? continues_move(move) : move->ctl->is_confirmed && find_needed_zone(move->before));
	move->moves_votes = !has_voter || move->is_resumed;
	if (!move->moves_votes)
		memcpy(move->after, move->before, sizeof(move->after));
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		move->of_zone[id] = is_in_zone(move->ctl, id) ? move->after[id] : RAFT_NODE_NONE;
}

/*
 * Checks that each node that is to vote after the votes have moved to another
 * zone is ready, and sets move->has_new_voters.  A voting node that does not
 * answer is an error too, since it may be in any zone.
 */
static bool
check_nodes(CtlZoneMove *move)
{
	move->has_new_voters = false;
	for (int id = 0; move->moves_votes && id < RAFT_MAX_NODES; id++)
	{
		if (move->after[id] < RAFT_NODE_WITNESS)
			continue;
		if (!nodes[id].answer)
			return refuse(move, NULL, ctl_hint(HINT_START_OR_MAKE_REPLICA),
						  "the zone of node %d is not known, as it does not answer", id);
		if (ctl_view_field(nodes[id].answer, OWN_OBSTACLE))
			return refuse(move, NULL, NULL, "node %d is not ready: %s", id,
						  ctl_view_field(nodes[id].answer, OWN_OBSTACLE));
		move->has_new_voters |= move->after[id] == RAFT_NODE_VOTER && membership.members[id].role != RAFT_NODE_VOTER;
	}
	return true;
}

/*
 * Returns the node's pg_leader.priority if it is to be a voter in the zone to
 * which the primary moves, and otherwise 0.
 */
static int64
priority_of(const CtlZoneMove *move, int id)
{
	return id < RAFT_MAX_NODES && move->of_zone[id] == RAFT_NODE_VOTER ?
		ctl_view_number(nodes[id].answer, OWN_PRIORITY, 0) : 0;
}

/*
 * Returns how good a successor the node is; higher is better.  Ready nodes
 * come first, by priority.  A voter that does not stream is chosen only as a
 * last resort, and the primary's check then reports what it lacks.
 */
static int64
merit_of(const CtlZoneMove *move, int id)
{
	int64		priority = priority_of(move, id);

	return priority > 0 && !ctl_view_field(nodes[id].answer, OWN_OBSTACLE) ? priority + PG_INT32_MAX : priority;
}

/*
 * Chooses the next primary: the node that the user has named, or the present
 * primary if it is a voter of the target zone with a priority above 0, or
 * else the best node of that zone.  Returns false if that node cannot become
 * the primary.
 */
static bool
plan_successor(CtlZoneMove *move)
{
	int			best = primary_id;

	for (int id = 0; priority_of(move, primary_id) == 0 && id < RAFT_MAX_NODES; id++)
	{
		if (merit_of(move, id) > merit_of(move, best))
			best = id;
	}
	move->successor_id = move->ctl->node_id >= 0 ? move->ctl->node_id : best;
	if (priority_of(move, best) == 0)
		return refuse(move, "That takes data, and a pg_leader.priority above 0.", NULL,
					  "no node of the zone can become the primary");
	return priority_of(move, move->successor_id) > 0 ||
		refuse(move, "It has to be in the zone, with data, and a pg_leader.priority above 0.", NULL,
			   "node %d cannot become the primary", move->successor_id);
}

/*
 * Checks that enough nodes vote during and after the move of the votes to
 * another zone: for min_copies, the least number of voters that must have a
 * commit, and for a failover.
 */
static bool
check_numbers(CtlZoneMove *move)
{
	int			voters = 0;
	int			voting = 0;
	int			meanwhile = 0;

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		voters += move->after[id] == RAFT_NODE_VOTER;
		voting += move->after[id] >= RAFT_NODE_WITNESS;
		meanwhile += Max(move->before[id], move->after[id]) >= RAFT_NODE_WITNESS;
	}
	if (voters < membership.min_copies)
		return refuse(move, NULL, ctl_hint(HINT_EXTEND_ZONE_OR_LOWER_COPIES),
					  "the zone would have fewer voters than min_copies, which is %d", membership.min_copies);

	/*
	 * The leader never lets a cluster with one voting node grow to exactly
	 * two, unless min_copies needs that; see raise_roles() in
	 * raft/membership_plan.c.
	 */
	if (meanwhile == 2 && move->has_new_voters && membership.min_copies == 1)
		return refuse(move, NULL, ctl_hint(HINT_EXTEND_ZONE), "a second node gets its vote only along with a third");
	return voting >= 3 || move->ctl->is_confirmed || memcmp(move->before, move->after, sizeof(move->after)) == 0 ||
		refuse(move, NULL, ctl_hint(HINT_EXTEND_ZONE_OR_CONFIRM),
			   "only %d of the nodes would vote, so there would be no failover", voting);
}

/*
 * Returns the membership with these roles, for computing its quorums.  The
 * result is valid until the next call.
 */
static const RaftMembership *
membership_with(const RaftNodeRole *roles)
{
	static RaftMembership layout;

	layout = membership;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		layout.members[id].role = layout.members[id].wanted = roles[id];
	return &layout;
}

/* Returns how many voting nodes may fail, with these roles, before the majority is lost. */
static int
count_spare_nodes(const RaftNodeRole *roles)
{
	Quorum		majority = membership_majority(membership_with(roles));

	return quorum_set_count(&majority.members) - majority.needed;
}

/*
 * Returns a zone whose loss, with these roles, would stop writes or could lose
 * commits, as "check" judges it.  Returns NULL if there is none.
 */
static const char *
find_needed_zone(const RaftNodeRole *roles)
{
	const RaftMembership *layout = membership_with(roles);

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		int			voters = 0;
		int			voting = 0;

		for (int other = 0; nodes[id].zone[0] != '\0' && other < RAFT_MAX_NODES; other++)
		{
			if (strcmp(nodes[other].zone, nodes[id].zone) != 0)
				continue;
			voters += roles[other] == RAFT_NODE_VOTER;
			voting += roles[other] >= RAFT_NODE_WITNESS;
		}
		if (voting > 0 && (voting > count_spare_nodes(roles) || voters >= membership_copies(layout).needed ||
						   membership_count_role(layout, RAFT_NODE_VOTER) - voters < membership_least_voters(layout)))
			return nodes[id].zone;
	}
	return NULL;
}

/*
 * Refuses a move of the votes to another zone after which the cluster would
 * survive fewer failures, unless --yes was given.  A move that continues an
 * interrupted one is not checked, since the run that began it has done that,
 * against the original roles.
 */
static bool
check_strength(CtlZoneMove *move)
{
	const char *needed = find_needed_zone(move->after);

	if (move->is_resumed || move->ctl->is_confirmed)
		return true;
	if (needed && !find_needed_zone(move->before))
		return refuse(move, "It survives the loss of any zone now.", ctl_hint(HINT_NAME_ZONES_OR_CONFIRM),
					  "the cluster would no longer survive the loss of zone \"%s\"", needed);
	return count_spare_nodes(move->after) >= count_spare_nodes(move->before) ||
		refuse(move, NULL, ctl_hint(HINT_EXTEND_ZONE_OR_CONFIRM),
			   "only %d of the nodes could fail afterwards, instead of %d",
			   count_spare_nodes(move->after), count_spare_nodes(move->before));
}

/*
 * Makes one attempt to plan and check a move of the primary, and if necessary
 * of the votes, to another zone.  Returns false, with an error in *move, if
 * the move is refused.
 */
static bool
try_plan(CtlZoneMove *move)
{
	if (!look(move, NULL))
		return false;
	plan_roles(move);
	if (!check_nodes(move))
		return false;
	if (ctl_view_number(primary, OWN_REQUESTS, 0) > 0)
		return refuse(move, NULL, NULL, "another switchover or change of roles is in progress");

	/*
	 * The refusals below are permanent, and so not retried, only if all
	 * members have answered.  Otherwise a replica that is still starting may
	 * be the node that the target zone lacks.
	 */
	is_final = true;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		is_final &= move->before[id] == RAFT_NODE_NONE || nodes[id].answer;
	if (!ctl_view_number(primary, OWN_HAS_ROLES, 0))
		return refuse(move, NULL, NULL, "--zone needs pg_leader.failover, and a stored membership");
	if (!ctl_view_number(primary, OWN_MAY_CALL, 0))
		return refuse(move, "It takes EXECUTE on pg_leader_alter_node, pg_leader_prepare_switchover and "
					  "pg_leader_transfer.", NULL,
					  "permission denied to switch over to a zone");
	for (const SimpleStringListCell *cell = move->ctl->zones.head; cell; cell = cell->next)
	{
		if (!zone_has(cell->val, RAFT_NODE_REPLICA))
			return refuse(move, NULL, ctl_hint(HINT_SEE_TAGS), "no node that answers is in zone \"%s\"",
						  cell->val);
	}
	return plan_successor(move) && (!move->moves_votes || (check_numbers(move) && check_strength(move)));
}

bool
ctl_zone_move_plan(CtlZoneMove *move)
{
	bool		is_planned;

	begin_step(ctl_wait_backdate(ctl_wait_begin(SETTLE_LIMIT_US)), "the nodes to be ready for the move");
	do
		is_planned = try_plan(move);
	while (!is_planned && may_try_again(move));
	for (int id = 0; id < RAFT_MAX_NODES && move->moves_votes && !move->ctl->quiet; id++)
	{
		if (membership.members[id].wanted == RAFT_NODE_REPLICA && !nodes[id].answer)
			pg_log_warning("node %d does not answer, and stays a replica whatever its zone is", id);
	}
	return is_planned;
}

/* ----------
 * The changes
 * ----------
 */

static void
say(const Ctl *ctl, int id, const char *verb, RaftNodeRole role)
{
	if (ctl->quiet || ctl->json)
		return;
	printf("node %d (%s) %s a %s\n", id, ctl_members_name(ctl, id), verb, membership_role_name(role));
	fflush(stdout);
}

void
ctl_zone_move_show(const CtlZoneMove *move)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (move->before[id] != move->after[id])
			say(move->ctl, id, "would become", move->after[id]);
	}
}

/*
 * Asks the current primary to set the role that the node is configured to
 * have, unless that is this role already.  Returns false on failure.  The
 * call can safely be repeated.
 */
static bool
try_role(CtlZoneMove *move, int id, RaftNodeRole role)
{
	char		statement[128];

	if (move->is_interrupted() || !look(move, has_primary))
		return false;
	if (membership.members[id].wanted == role)
		return true;
	snprintf(statement, sizeof(statement), "SELECT pg_leader_alter_node(%d, NULL::text, '%s'::text)", id,
			 membership_role_name(role));
	ctl_query_act(move->ctl->servers, primary, statement, ctl_wait_end_us(&step_wait) + move->ctl->limit_us);
	is_final = id == primary_id;
	if (primary->state != CTL_ANSWERED)
		return refuse(move, primary->detail, NULL, "%s: %s", ctl_print_server(primary), primary->message);
	say(move->ctl, id, "becomes", role);
	return true;
}

/*
 * Gives the role "new" to each node that is a replica in "low" and has "role"
 * in "high".  Retries until the time is up, and returns false on failure.
 */
static bool
set_roles(CtlZoneMove *move, const RaftNodeRole *low, const RaftNodeRole *high, RaftNodeRole role, RaftNodeRole new)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		while (low[id] == RAFT_NODE_REPLICA && high[id] == role && !try_role(move, id, new))
		{
			if (!may_try_again(move))
				return false;
		}
	}
	return true;
}

/*
 * Do all nodes that are to vote after the move to another zone have their
 * roles yet?  The leader gives a node its vote only when the node has caught
 * up.
 */
static bool
have_votes(CtlZoneMove *move)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (membership.members[id].role < move->after[id] && move->after[id] >= RAFT_NODE_WITNESS)
			return refuse(move, NULL, NULL, "node %d has not become a %s in time: %s", id,
						  membership_role_name(move->after[id]),
						  nodes[id].note ? nodes[id].note : "it was removed");
	}
	return true;
}

static bool
await_votes(CtlZoneMove *move)
{
	while (!look(move, has_primary) || !have_votes(move))
	{
		if (!may_try_again(move))
			return false;
	}
	return true;
}

bool
ctl_zone_move_raise(CtlZoneMove *move, int64 default_us)
{
	begin_step(ctl_wait_begin(default_us), "the nodes of the zone to get their votes");
	return write_memo(move, psprintf("extract(epoch FROM now())::bigint || ' %s %s'",
									 format_end(move->origin), format_end(move->after))) &&
		set_roles(move, move->before, move->after, RAFT_NODE_VOTER, RAFT_NODE_VOTER) &&
		set_roles(move, move->before, move->after, RAFT_NODE_WITNESS, RAFT_NODE_WITNESS) &&
		await_votes(move);
}

/*
 * After the primary has moved to another zone, makes the voting nodes outside
 * that zone replicas, witnesses first.  Before that it waits again until the
 * zone's nodes have their votes, since the new primary may have temporarily
 * demoted voters that were slow to follow it.
 */
bool
ctl_zone_move_lower(CtlZoneMove *move, int64 default_us)
{
	begin_step(ctl_wait_begin(default_us), "the other nodes to lose their votes");
	return await_votes(move) &&
		set_roles(move, move->after, move->before, RAFT_NODE_WITNESS, RAFT_NODE_REPLICA) &&
		set_roles(move, move->after, move->before, RAFT_NODE_VOTER, RAFT_NODE_REPLICA);
}

bool
ctl_zone_move_undo(CtlZoneMove *move, int64 limit_us)
{
	begin_step(ctl_wait_begin_fixed(limit_us), "the nodes to get their former roles back");

	/*
	 * Take back the votes that the target zone's nodes have got only if the
	 * primary is one of the previous voters.  If the successor was a voter
	 * before this run, an interrupted run may have made it one, so the move
	 * does not count as undone.
	 */
	return look(move, has_primary) && move->before[primary_id] == RAFT_NODE_VOTER &&
		set_roles(move, move->before, move->after, RAFT_NODE_WITNESS, RAFT_NODE_REPLICA) &&
		set_roles(move, move->before, move->after, RAFT_NODE_VOTER, RAFT_NODE_REPLICA) &&
		(move->before[move->successor_id] != RAFT_NODE_VOTER ||
		 memcmp(move->before, move->after, sizeof(move->after)) == 0);
}

/*
 * Removes the primary's record of a move of the votes between zones.  A
 * failure is ignored, since a leftover record does no harm while the roles
 * are those from before or after that move.
 */
void
ctl_zone_move_forget(CtlZoneMove *move)
{
	begin_step(ctl_wait_begin_fixed(0), NULL);
	(void) write_memo(move, "''");
}
