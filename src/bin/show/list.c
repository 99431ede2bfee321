/*-------------------------------------------------------------------------
 *
 * list.c
 *		The command "list": a line for each node, and the findings below.
 *
 * There is a line for each member (cluster/members.h), including one that is
 * down.  Each node's state comes from its own answer.  The findings are those
 * of the part of "check" that probes nothing.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/client/extension.h"
#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"
#include "bin/output/table.h"
#include "bin/show/commands.h"
#include "bin/show/watch.h"
#include "common/size_text.h"
#include "common/tags.h"

#define WIDTH			80
#define GAP				2
#define ELLIPSIS		"..."

/*
 * The least width to which the addresses are shortened, which any IPv4 address
 * fits.  Addresses are shortened before names, because users have to type the
 * names.
 */
#define ADDRESS_WIDTH	((int) strlen("255.255.255.255:65535"))

/* The status query, with more columns: whether a setting awaits a restart, the node's tags, and its versions. */
#define LIST_QUERY \
"SELECT *, EXISTS (SELECT FROM pg_settings WHERE " CTL_AWAITS_RESTART "), " TAGS_SETTING ", " \
CTL_IF_MAY_CALL("pg_leader_version()", "pg_leader_version()", "NULL") \
", split_part(current_setting('server_version'), ' ', 1) FROM (%s) AS status"
#define PENDING_RESTART	(CTL_STATUS_JSON + 1)
#define TAGS			(CTL_STATUS_JSON + 2)
#define VERSION			(CTL_STATUS_JSON + 3)
#define SERVER_VERSION	(CTL_STATUS_JSON + 4)

enum
{
	CELL_ID, CELL_NAME, CELL_ADDRESS, CELL_ROLE, CELL_STATE, CELL_LAG, CELL_RESTART, CELL_TAGS, CELL_COUNT
};

static const char *const headers[CELL_COUNT] = {"ID", "Name", "Address", "Role", "State", "Lag", "Restart", "Tags"};

/* One line of the list.  lag and is_pending are -1 if they are not known. */
typedef struct ListedNode
{
	const CtlMember *member;
	bool		has_answered;
	int64		lag;
	int			is_pending;
	char	   *version;		/* of the running library; NULL: not known */
	char	   *server_version; /* of PostgreSQL; NULL: not known */
	bool		is_replaced;	/* another library has been installed since */
	Tags		tags;
	const CtlCloneProgress *clone;	/* NULL unless the node is being cloned */
	const char *progress;		/* of that clone, in words */
	char	   *cells[CELL_COUNT];
} ListedNode;

/* ----------
 * Asking
 * ----------
 */

static const char *
text_of(const CtlNode *node, int column)
{
	return ctl_view_field(node, column) ? ctl_view_field(node, column) : "";
}

/* Returns the word for the column "State" of a node that has answered. */
static const char *
state_of(const CtlNode *node)
{
	const char *state = text_of(node, CTL_STATUS_SERVER_STATE);

	if (strcmp(text_of(node, CTL_STATUS_ROLE), "down") == 0)
		return "no ticker";
	if (strcmp(state, "primary") == 0)
		return text_of(node, CTL_STATUS_TAKES_WRITES)[0] == 't' ? "running" : "read-only";
	return state[0] == '\0' || text_of(node, CTL_STATUS_IS_WITNESS)[0] == 't' ? "running" : state;
}

static void
take_status(ListedNode *listed, const CtlNode *node)
{
	listed->has_answered = true;
	listed->cells[CELL_STATE] = pg_strdup(state_of(node));
	listed->is_pending = text_of(node, PENDING_RESTART)[0] == 't';
	listed->version = ctl_view_field(node, VERSION) ? pg_strdup(text_of(node, VERSION)) : NULL;
	listed->server_version = pg_strdup(text_of(node, SERVER_VERSION));
	(void) tags_parse(text_of(node, TAGS), &listed->tags);
	if (!ctl_view_is_leader(node))
		listed->lag = ctl_view_number(node, CTL_STATUS_BEHIND_BYTES, -1);
}

/*
 * Queries the status of all servers, and returns an allocated array with one
 * ListedNode for each member.
 */
static ListedNode *
ask_nodes(Ctl *ctl)
{
	ListedNode *listed = pg_malloc0((ctl->member_count + 1) * sizeof(ListedNode));
	char	   *query = psprintf(LIST_QUERY, ctl_view_status_query);
	CtlSummary	summary;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, query, ctl_clock_now_us() + ctl->limit_us, NULL, NULL);
	summary = ctl_view_judge(ctl->nodes, ctl->count);
	for (int m = 0; m < ctl->member_count; m++)
	{
		const CtlNode *found = NULL;

		listed[m].member = &ctl->members[m];
		listed[m].lag = listed[m].is_pending = -1;
		for (int i = 0; i < ctl->count && (!found || found->server->may_be_replaced); i++)
		{
			if (ctl_view_number(&ctl->nodes[i], CTL_STATUS_NODE_ID, -1) == ctl->members[m].node_id &&
				ctl_view_same_cluster(&ctl->nodes[i], &summary))
				found = &ctl->nodes[i];
		}
		if (found)
			take_status(&listed[m], found);
	}
	pg_free(query);
	return listed;
}

/*
 * Makes the health checks whose findings the command "list" shows.  Servers
 * that have just been unreachable are not tried again, which would double the
 * wait.
 */
static CtlCheck *
make_overview(Ctl *ctl)
{
	CtlCheck   *check;

	for (CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
		node->known_failure = node->state == CTL_UNREACHABLE ? pg_strdup(node->message) : NULL;
	check = ctl_check_overview(ctl);
	for (CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		pg_free(node->known_failure);
		node->known_failure = NULL;
	}
	return check;
}

/*
 * Returns the word for the column "Role", by the role that the node is
 * configured to have.  If the node has a lesser role at present, a finding
 * below the table says so.
 */
static const char *
role_of(const CtlCheck *check, int id)
{
	switch (id >= 0 && id < check->membership.count ? check->membership.members[id].wanted : RAFT_NODE_NONE)
	{
		case RAFT_NODE_NONE:
			return "unknown";
		case RAFT_NODE_WITNESS:
			return "witness";
		case RAFT_NODE_REPLICA:
			return "replica";
		case RAFT_NODE_VOTER:
			break;
	}
	if (check->has_failover)
		return id == check->leader_id || check->has_plain_primary ? "primary" : "standby";
	return id == check->leader_id ? "leader" : "follower";
}

static char *
format_tags(const Tags *tags)
{
	PQExpBufferData text;

	initPQExpBuffer(&text);
	for (int i = 0; i < tags->count; i++)
		appendPQExpBuffer(&text, "%s%s=%s", i > 0 ? ", " : "", tags->names[i], tags->values[i]);
	return text.data;
}

/* Returns the word for the column "State" of a node that has not answered. */
static const char *
state_without_answer(const CtlCheck *check, int id)
{
	const CtlCheckedNode *node = id >= 0 && id < check->membership.count ? &check->nodes[id] : NULL;

	if (node && node->has_left)
		return "left";
	if (node && node->is_down)
		return node->is_rejoining ? "rejoining" : "down";
	for (int server = 0; server < check->ctl->count; server++)
	{
		LoginFailure failure = check->servers[server].failure;

		if (check->servers[server].is_unreachable && failure >= LOGIN_FAILURE_NOT_READY &&
			ctl_check_guess_node(check, server) == id)
			return login_failure_class(failure);
	}
	return "no answer";
}

/* Fills in the remaining cells of a node's line in the table of "list". */
static void
complete(ListedNode *listed, CtlCheck *check)
{
	const CtlMember *member = listed->member;
	int			id = member->node_id;

	listed->cells[CELL_ID] = psprintf("%d", id);
	listed->cells[CELL_NAME] = pg_strdup(member->name);
	listed->cells[CELL_ADDRESS] = member->port == 0 ? pg_strdup(member->host) :
		psprintf(strchr(member->host, ':') ? "[%s]:%d" : "%s:%d", member->host, member->port);
	listed->cells[CELL_ROLE] = pg_strdup(role_of(check, id));
	if (!listed->has_answered && id >= 0 && id < check->membership.count && check->nodes[id].clone.is_running)
	{
		listed->clone = &check->nodes[id].clone;
		listed->progress = ctl_check_describe_clone(check, listed->clone);
		listed->cells[CELL_STATE] = pg_strdup("cloning");
	}
	else if (!listed->has_answered)
		listed->cells[CELL_STATE] = pg_strdup(state_without_answer(check, id));
	listed->cells[CELL_LAG] = listed->lag < 0 ? pg_strdup("") : size_text(listed->lag);
	listed->is_replaced = id >= 0 && id < check->membership.count && check->nodes[id].server != CTL_NONE &&
		ctl_check_find(check, check->nodes[id].server, FINDING_LIBRARY_REPLACED, id) != NULL;
	listed->cells[CELL_RESTART] = pg_strdup(listed->is_pending > 0 || listed->is_replaced ? "pending" : "");
	listed->cells[CELL_TAGS] = format_tags(&listed->tags);
}

/* ----------
 * Printing
 * ----------
 */

/*
 * Prints one line of the table, up to the first column of width 0.  A cell
 * that is too wide is cut in the middle, since names and addresses tend to
 * differ at either end.
 */
static void
print_line(FILE *file, const char *const *cells, const int *widths)
{
	PQExpBuffer line = createPQExpBuffer();

	for (int c = 0; c < CELL_COUNT && widths[c] > 0; c++)
	{
		int			length = (int) strlen(cells[c]);
		int			kept = widths[c] - (int) strlen(ELLIPSIS);

		if (length > widths[c])
			appendPQExpBuffer(line, "%.*s" ELLIPSIS "%s", kept - kept / 2, cells[c], cells[c] + length - kept / 2);
		else
			appendPQExpBuffer(line, c == CELL_ID || c == CELL_LAG ? "%*s" : "%-*s", widths[c], cells[c]);
		appendPQExpBuffer(line, "%*s", GAP, "");
	}
	while (line->data[line->len - 1] == ' ')
		line->data[--line->len] = '\0';
	ctl_table_print_folded(file, line->data, 0, 0, PG_INT32_MAX);
	destroyPQExpBuffer(line);
}

/*
 * Reduces *width by up to *excess, but not below "least", and deducts the
 * reduction from *excess.
 */
static void
narrow(int *width, int least, int *excess)
{
	int			cut = Max(0, Min(*excess, *width - least));

	*width -= cut;
	*excess -= cut;
}

static bool
differ(const char *one, const char *other)
{
	return one && other && strcmp(one, other) != 0;
}

/* Are the versions worth their lines?  They are while an update has not reached all servers. */
static bool
shows_versions(const ListedNode *listed, int count)
{
	for (const ListedNode *one = listed; one < listed + count; one++)
	{
		if (one->is_replaced)
			return true;
		for (const ListedNode *other = listed; other < one; other++)
		{
			if (differ(one->version, other->version) || differ(one->server_version, other->server_version))
				return true;
		}
	}
	return false;
}

/*
 * Prints the table within WIDTH columns.  The tags, a node's NAME=VALUE
 * labels, get a column only if everything fits, and are otherwise printed
 * below their node, as are the versions and the progress of a clone.
 */
static void
print_table(FILE *file, const ListedNode *listed, int count)
{
	int			widths[CELL_COUNT];
	int			excess = GAP * (CELL_COUNT - 1) - WIDTH;
	bool		has_tags = false;
	bool		has_versions = shows_versions(listed, count);

	for (int c = 0; c < CELL_COUNT; c++)
	{
		widths[c] = (int) strlen(headers[c]);
		for (int m = 0; m < count; m++)
			widths[c] = Max(widths[c], (int) strlen(listed[m].cells[c]));
		excess += widths[c];
	}
	for (int m = 0; m < count; m++)
		has_tags |= listed[m].tags.count > 0;
	if (!has_tags || excess > 0)
	{
		excess -= GAP + widths[CELL_TAGS];
		widths[CELL_TAGS] = 0;
	}
	narrow(&widths[CELL_ADDRESS], ADDRESS_WIDTH, &excess);
	narrow(&widths[CELL_NAME], ADDRESS_WIDTH / 2, &excess);
	narrow(&widths[CELL_STATE], (int) strlen(headers[CELL_STATE]), &excess);
	print_line(file, headers, widths);
	for (int m = 0; m < count; m++)
	{
		print_line(file, (const char *const *) listed[m].cells, widths);
		if (widths[CELL_TAGS] == 0 && listed[m].tags.count > 0)
		{
			int			indent = fprintf(file, "%*s", widths[CELL_ID] + 2 * GAP, "");

			ctl_table_print_folded(file, listed[m].cells[CELL_TAGS], indent, indent, WIDTH);
		}
		if (has_versions && listed[m].has_answered)
			fprintf(file, "%*spg_leader %s%s, PostgreSQL %s\n", widths[CELL_ID] + 2 * GAP, "",
					listed[m].version ? listed[m].version : "of unknown version",
					listed[m].is_replaced ? " (replaced on disk)" : "", listed[m].server_version);
		if (listed[m].clone)
			fprintf(file, "%*s%s\n", widths[CELL_ID] + 2 * GAP, "", listed[m].progress);
	}
}

/* Appends the number, or null if it is negative. */
static void
add_if_known(PQExpBuffer json, int64 number)
{
	if (number < 0)
		ctl_json_null(json);
	else
		ctl_json_number(json, number);
}

static void
add_tags(PQExpBuffer json, const Tags *tags)
{
	ctl_json_open(json, '{');
	for (int i = 0; i < tags->count; i++)
	{
		ctl_json_key(json, tags->names[i]);
		ctl_json_text(json, tags->values[i]);
	}
	appendPQExpBufferChar(json, '}');
}

/* Appends the progress of a clone, or null if "clone" is NULL. */
static void
add_clone(PQExpBuffer json, const CtlCloneProgress *clone)
{
	if (!clone)
	{
		ctl_json_null(json);
		return;
	}
	ctl_json_open(json, '{');
	ctl_json_node_id(json, "source_id", clone->source_id);
	ctl_json_key(json, "copied_bytes");
	add_if_known(json, clone->copied_bytes);
	ctl_json_key(json, "total_bytes");
	add_if_known(json, clone->total_bytes);
	ctl_json_key(json, "seconds_left");
	add_if_known(json, clone->seconds_left);
	appendPQExpBufferChar(json, '}');
}

static void
print_json(FILE *file, const ListedNode *listed, int count, const CtlCheck *check)
{
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	ctl_json_key(json, "nodes");
	ctl_json_open(json, '[');
	for (; count > 0; count--, listed++)
	{
		ctl_json_open(json, '{');
		ctl_json_node_id(json, "node_id", listed->member->node_id);
		ctl_json_key(json, "name");
		ctl_json_text(json, listed->member->name);
		ctl_json_key(json, "host");
		ctl_json_text(json, listed->member->host);
		ctl_json_key(json, "port");
		add_if_known(json, listed->member->port != 0 ? listed->member->port : -1);
		ctl_json_key(json, "role");
		ctl_json_text(json, listed->cells[CELL_ROLE]);
		ctl_json_key(json, "state");
		ctl_json_text(json, listed->cells[CELL_STATE]);
		ctl_json_key(json, "lag_bytes");
		add_if_known(json, listed->lag);
		ctl_json_key(json, "pending_restart");
		ctl_json_made(json, listed->is_pending < 0 ? "null" : listed->is_pending ? "true" : "false");
		ctl_json_key(json, "tags");
		if (listed->has_answered)
			add_tags(json, &listed->tags);
		else
			ctl_json_null(json);
		ctl_json_key(json, "clone");
		add_clone(json, listed->clone);
		ctl_json_key(json, "version");
		ctl_json_text(json, listed->version);
		ctl_json_key(json, "server_version");
		ctl_json_text(json, listed->server_version);
		ctl_json_key(json, "library_replaced");
		ctl_json_made(json, !listed->has_answered ? "null" : listed->is_replaced ? "true" : "false");
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferChar(json, ']');
	ctl_check_add_json(check, json);
	appendPQExpBufferChar(json, '}');
	ctl_print_json(file, json);
}

/*
 * Produces the output of "list" once, which --watch repeats: queries the
 * nodes, and prints the table and the problems that were found.
 */
static CtlExit
look(Ctl *ctl, FILE *file, int width)
{
	ListedNode *listed = ask_nodes(ctl);
	CtlCheck   *check = make_overview(ctl);
	bool		has_answer = false;

	for (int m = 0; m < ctl->member_count; m++)
	{
		complete(&listed[m], check);
		has_answer |= listed[m].has_answered;
	}
	if (ctl->json)
		print_json(file, listed, ctl->member_count, check);
	else
	{
		if (ctl->member_count > 0)
			print_table(file, listed, ctl->member_count);
		if (ctl->member_count > 0 && (check->has_failover || ctl_check_exit_status(check) != CTL_YES))
			fputc('\n', file);
		ctl_check_print_brief(check, file);
	}
	for (int m = 0; m < ctl->member_count; m++)
	{
		for (int c = 0; c < CELL_COUNT; c++)
			pg_free(listed[m].cells[c]);
		pg_free(listed[m].version);
		pg_free(listed[m].server_version);
	}
	pg_free(listed);
	ctl_check_free(check);
	return has_answer ? CTL_YES : CTL_CANNOT_TELL;
}

CtlExit
ctl_commands_list(Ctl *ctl)
{
	return ctl_watch(ctl, look, "list", true);
}
