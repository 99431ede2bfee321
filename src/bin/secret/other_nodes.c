/*-------------------------------------------------------------------------
 *
 * other_nodes.c
 *		Finds out whether the other nodes are ready for this node's next step in a rotation of the secret.
 *
 * Each server tells a checksum of its secret file, which is compared with those that this node's file has after each
 * step (secret.h).  No secret is sent, since whoever has the old one may be listening.
 *
 * A node that is down must not hold up a rotation, which may be urgent.  It is shut out until it has taken the steps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/cluster/roster.h"
#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/secret/other_nodes.h"
#include "bin/server/join_file.h"
#include "common/connstr.h"
#include "common/logging.h"
#include "pqexpbuffer.h"

/*
 * How long a node that gives no answer is asked again, and in how many rounds it has to be absent to count as down.
 * Its own run may just have ended this command's session there.
 */
#define PATIENCE_US		(10 * US_PER_S)
#define ROUNDS_IF_DOWN	4

#define MEMBERS_QUERY \
"SELECT node_id, s.host, s.port, n.is_self, n.is_leader, n.role IN ('voter', 'witness') AS votes," \
" n.wanted_role = 'witness' AS is_witness FROM pg_leader_nodes n LEFT JOIN pg_leader_get_servers() s USING (node_id)"

/* A server before 0.9 does not take up the new password by itself (failover/peer/new_password.h). */
#define SECRET_QUERY \
"SELECT pg_leader_node_id() AS node_id, value AS checksum, pg_leader_version() ~ '^0[.][1-8]$' AS is_old" \
" FROM pg_leader_get_configuration() WHERE kind = 'checksum'"

#define STANDBYS_QUERY \
"SELECT node_id, s.host, s.port, pg_leader_node_id() AS own_id FROM pg_leader_nodes n" \
" JOIN pg_leader_get_servers() s USING (node_id) WHERE node_id = ANY ($1::integer[]) AND s.port > 0 AND" \
" NOT n.is_self AND n.wanted_role <> 'witness' AND EXISTS (SELECT FROM pg_leader_nodes WHERE is_self AND is_leader)"

/* Has a standby try its login at a node, and returns a row if that fails. */
#define LOGIN_QUERY		"SELECT FROM pg_leader_check() WHERE check_name = 'login' AND peer = %d"

typedef struct NodePoll
{
	RotationNeed need;
	const PGresult *members;
	const char *added;			/* the file's checksums after each step */
	const char *used;
	const char *dropped;
	Ctl		   *with_new;		/* the members, asked with the new password */
	Ctl		   *with_own;		/* and with that of this node */

	/* The outcome of the last round. */
	PQExpBuffer ready;			/* node IDs, with commas between them */
	PQExpBuffer down;
	const char *obstacle;		/* NULL if there is none */
	FindingAction remedy;
} NodePoll;

static bool
member_is(const NodePoll *poll, int row, const char *column)
{
	return strcmp(ctl_sql_value(poll->members, row, column), "t") == 0;
}

/*
 * Returns a member's node in a roster, after adding it if need be.  A node that is shut out knows no ports, so it
 * finds a member only by its answer.  Without one, the result is NULL.
 */
static const CtlNode *
node_in(Ctl *roster, const NodePoll *poll, int row)
{
	int			port = (int) strtol(ctl_sql_value(poll->members, row, "port"), NULL, 10);

	if (port > 0)
		return ctl_roster_node(roster, ctl_sql_value(poll->members, row, "host"), port);
	for (const CtlNode *node = roster->nodes; node < roster->nodes + roster->count; node++)
	{
		if (node->state == CTL_ANSWERED &&
			ctl_sql_equals(node->result, "node_id", ctl_sql_value(poll->members, row, "node_id")))
			return node;
	}
	return NULL;
}

/* Returns a roster of the other members, with the servers that this node's files name if a port is not known. */
static Ctl *
make_roster(const NodePoll *poll, const char *login, const SimpleStringList *recorded)
{
	Ctl		   *roster = ctl_roster_make(login, ctl_roster_default_limit_us());
	bool		lacks_port = false;

	for (int row = 0; row < PQntuples(poll->members); row++)
		lacks_port |= !member_is(poll, row, "is_self") && !node_in(roster, poll, row);
	for (const SimpleStringListCell *cell = recorded->head; cell && lacks_port; cell = cell->next)
	{
		int			port;
		const char *host = ctl_address_split(cell->val, &port);

		(void) ctl_roster_node(roster, host, port);
	}
	return roster;
}

/* Returns the checksum of a file that has "count" of the secrets, from the one at "first" on. */
static char *
make_checksum(const SecretFile *file, int first, int count)
{
	SecretFile	part = {.count = count};
	char		text[SECRET_FILE_MAX_BYTES + 1];
	CtlJoinFile contents = {.secret = text};

	memcpy(part.lines, file->lines + first, count * sizeof(char *));
	contents.secret_length = ctl_secret_format(&part, text);
	return ctl_join_file_checksum(&contents);
}

static void
observe_obstacle(NodePoll *poll, const char *obstacle, FindingAction remedy)
{
	poll->obstacle = obstacle;
	poll->remedy = remedy;
}

/* Judges the answer of a member that is running.  "has_new_password" says with which password it was asked. */
static void
judge(NodePoll *poll, int row, const CtlNode *node, bool has_new_password)
{
	const char *id = ctl_sql_value(poll->members, row, "node_id");
	const char *checksum = node->state == CTL_ANSWERED ? ctl_sql_text(node->result, "checksum") : "";
	bool		has_used = strcmp(checksum, poll->used) == 0 || strcmp(checksum, poll->dropped) == 0;

	if (node->state != CTL_ANSWERED)
		observe_obstacle(poll, psprintf("Node %s could not be asked: %s", id, ctl_roster_error(node)),
						 HINT_RETRY_WHEN_NODES_READY);
	else if (poll->need == NEED_UNUSED)
	{
		if (has_used)
			observe_obstacle(poll, psprintf("Node %s signs with the new secret already.", id), HINT_USE_SECRET_FIRST);
	}
	else if (ctl_sql_is(node->result, "is_old"))
		observe_obstacle(poll, psprintf("Node %s runs an earlier version of pg_leader.", id), ACTION_SHARE_VERSION);
	else if (!has_used && strcmp(checksum, poll->added) != 0)
		observe_obstacle(poll, psprintf("Node %s does not have the same secrets as this node.", id),
						 HINT_ADD_SECRET_FIRST);

	/* A witness has a role of its own, which only its own run changes. */
	else if (poll->need == NEED_USED && (!has_used || (member_is(poll, row, "is_witness") && !has_new_password)))
		observe_obstacle(poll, psprintf("Node %s does not use the new secret yet.", id), HINT_USE_SECRET_FIRST);
}

/* Asks all members once, and records the outcome. */
static void
take_round(NodePoll *poll)
{
	bool		is_rejected = false;
	int			votes = 0;
	int			ready_votes = 0;

	ctl_roster_ask(poll->with_new, SECRET_QUERY, NULL, NULL);
	ctl_roster_end(poll->with_new);
	for (int i = 0; i < poll->with_new->count; i++)
		is_rejected |= ctl_roster_failure(&poll->with_new->nodes[i]) >= LOGIN_FAILURE_REFUSED;
	if (is_rejected)
	{
		ctl_roster_ask(poll->with_own, SECRET_QUERY, NULL, NULL);
		ctl_roster_end(poll->with_own);
	}

	poll->obstacle = NULL;
	resetPQExpBuffer(poll->ready);
	resetPQExpBuffer(poll->down);
	for (int row = 0; row < PQntuples(poll->members); row++)
	{
		const char *id = ctl_sql_value(poll->members, row, "node_id");
		bool		is_self = member_is(poll, row, "is_self");
		const CtlNode *first = is_self ? NULL : node_in(poll->with_new, poll, row);
		bool		has_new_password = first && ctl_roster_failure(first) < LOGIN_FAILURE_REFUSED;
		const CtlNode *node = is_self || has_new_password || !is_rejected ? first : node_in(poll->with_own, poll, row);
		LoginFailure failure = node ? ctl_roster_failure(node) : LOGIN_FAILURE_NETWORK;
		bool		is_down = !is_self && (!CTL_ROSTER_RUNS(failure) || failure == LOGIN_FAILURE_NOT_READY);
		PQExpBuffer list = is_down ? poll->down : poll->ready;

		appendPQExpBuffer(list, "%s%s", list->len > 0 ? ", " : "", id);
		votes += member_is(poll, row, "votes");
		ready_votes += member_is(poll, row, "votes") && !is_down;
		if (is_down && member_is(poll, row, "is_leader"))
			observe_obstacle(poll, psprintf("The leader, node %s, does not answer.", id), HINT_RETRY_WHEN_NODES_READY);
		else if (!is_down && !is_self)
			judge(poll, row, node, has_new_password);
	}
	if (!poll->obstacle && 2 * ready_votes <= votes)
		observe_obstacle(poll, psprintf("Only %d of the %d nodes that vote have answered.", ready_votes, votes),
						 HINT_RETRY_WHEN_NODES_READY);
}

char *
ctl_other_nodes_require(RotationNeed need, PGconn *own, const char *login, const SimpleStringList *recorded,
						const SecretFile *file, const char *password)
{
	CtlWait		wait = ctl_wait_begin_optional(PATIENCE_US);
	int			first = ctl_secret_is_used(file) ? 1 : 0;
	SecretFile	used = *file;
	NodePoll	poll = {
		.need = need,
		.members = ctl_sql(own, MEMBERS_QUERY, NULL),
		.added = make_checksum(file, first, file->count - first),
		.dropped = make_checksum(file, file->count - 1, 1),
		.ready = createPQExpBuffer(),
		.down = createPQExpBuffer()
	};

	if (used.count < AUTH_SECRETS_MAX)
		(void) ctl_secret_use(&used);
	poll.used = make_checksum(&used, 0, used.count);
	poll.with_new = make_roster(&poll, connstr_add(login, "password", password), recorded);
	poll.with_own = make_roster(&poll, login, recorded);
	for (int round = 1;; round++)
	{
		bool		is_final;

		take_round(&poll);
		is_final = poll.obstacle ? poll.remedy != HINT_RETRY_WHEN_NODES_READY :
			poll.down->len == 0 || round >= ROUNDS_IF_DOWN;
		if (is_final || !ctl_wait_for(&wait, NULL))
			break;
	}
	if (poll.obstacle)
		ctl_fail("the nodes are not ready for this step", poll.obstacle, ctl_hint(poll.remedy));
	if (poll.down->len > 0 && need == NEED_USED)
	{
		pg_log_warning("the rotation goes on without the nodes that are down: %s", poll.down->data);
		pg_log_warning_hint("%s", ctl_hint(HINT_ROTATE_ON_RETURN));
	}
	return psprintf("{%s}", poll.ready->data);
}

/* Has the standbys that are not done try their logins, marks those that succeed, and returns whether all have. */
static bool
try_logins(const PGresult *standbys, const char *login, bool *is_done)
{
	Ctl		   *roster = ctl_roster_make(login, Max(ctl_roster_default_limit_us(), PATIENCE_US));
	NodePoll	poll = {.members = standbys};
	bool		are_done = true;

	for (int row = 0; row < PQntuples(standbys); row++)
	{
		if (!is_done[row])
			(void) node_in(roster, &poll, row);
	}
	ctl_roster_ask(roster, psprintf(LOGIN_QUERY, ctl_sql_integer(standbys, "own_id")), NULL, NULL);
	ctl_roster_end(roster);
	for (int row = 0; row < PQntuples(standbys); row++)
	{
		const CtlNode *node = is_done[row] ? NULL : node_in(roster, &poll, row);

		is_done[row] = !node || (node->state == CTL_ANSWERED && PQntuples(node->result) == 0);
		are_done &= is_done[row];
	}
	return are_done;
}

void
ctl_other_nodes_await_logins(PGconn *own, const char *ready, const char *login, const char *password)
{
	const PGresult *standbys = ctl_sql(own, STANDBYS_QUERY, ready, NULL);
	bool	   *is_done = pg_malloc0((PQntuples(standbys) + 1) * sizeof(bool));
	CtlWait		wait = ctl_wait_begin_optional(PATIENCE_US);

	/* A standby wants the old password until it has replayed the change. */
	do
	{
		if (PQntuples(standbys) == 0 || try_logins(standbys, connstr_add(login, "password", password), is_done) ||
			try_logins(standbys, login, is_done))
			return;
	} while (ctl_wait_for(&wait, NULL));

	for (int row = 0; row < PQntuples(standbys); row++)
	{
		if (!is_done[row])
			pg_log_warning("node %s has not shown that it can log in here", ctl_sql_value(standbys, row, "node_id"));
	}
	pg_log_warning_hint("%s", ctl_hint(HINT_FINISH_ROTATION_THERE));
}
