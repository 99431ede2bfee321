/*-------------------------------------------------------------------------
 *
 * config_command.c
 *		The command "config": changes and shows the shared configuration.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>

#include "bin/cluster/print.h"
#include "bin/config/commands.h"
#include "bin/config/survey.h"
#include "bin/node/files.h"
#include "bin/node/join_file.h"
#include "bin/output/json.h"
#include "bin/output/table.h"
#include "common/logging.h"
#include "common/shared_config.h"

/* Without --timeout, for each step. */
#define STEP_LIMIT_S	30

#define STATES_QUERY	"SELECT name, value, state, detail FROM pg_leader_config ORDER BY name COLLATE \"C\""

typedef enum StatesColumn
{
	STATES_NAME,
	STATES_VALUE,
	STATES_STATE,
	STATES_DETAIL
} StatesColumn;

/* What one node says about one setting. */
typedef struct SettingState
{
	const char *node;
	int			node_id;
	const char *state;
	const char *detail;			/* may be empty */
} SettingState;

/* ----------
 * Showing it
 * ----------
 */

static int
find_row(const CtlNode *answer, const char *name)
{
	for (int row = 0; answer && row < PQntuples(answer->result); row++)
	{
		if (pg_strcasecmp(PQgetvalue(answer->result, row, STATES_NAME), name) == 0)
			return row;
	}
	return -1;
}

static const char *
value_of(const CtlNode *answer, const char *name)
{
	int			row = find_row(answer, name);

	return row < 0 || PQgetisnull(answer->result, row, STATES_VALUE) ? NULL : PQgetvalue(answer->result, row, STATES_VALUE);
}

/* A standby whose replay is behind may speak of an earlier version than the primary. */
static SettingState
state_of(const Ctl *ctl, const CtlNode *node, const CtlNode *answer, const CtlNode *of_primary, const char *name)
{
	SettingState state = {ctl_survey_name(ctl, node), ctl_survey_node_id(node), CONFIG_APPLIED, ""};
	int64		version = ctl_survey_number(ctl_survey_primary(ctl), "version");
	const char *value = value_of(of_primary, name);
	const char *own = value_of(answer, name);
	int			row = find_row(answer, name);

	if (answer->state != CTL_ANSWERED)
	{
		state.state = "unknown";
		state.detail = answer->message;
	}
	else if ((value && own ? strcmp(value, own) != 0 : value != own) ||
			 (strcmp(name, SHARED_HBA_NAME) == 0 && Max(ctl_survey_number(node, "version"), ctl_survey_number(node, "node_version")) < version))
	{
		state.state = ctl_survey_number(node, "node_version") == version ? CONFIG_REFUSED : CONFIG_WAITING;
		state.detail = ctl_view_text(node, "note");
	}
	else if (row >= 0)
	{
		state.state = PQgetvalue(answer->result, row, STATES_STATE);
		state.detail = PQgetvalue(answer->result, row, STATES_DETAIL);
	}
	return state;
}

static int
compare_nodes(const void *one, const void *other)
{
	return ((const SettingState *) one)->node_id - ((const SettingState *) other)->node_id;
}

static bool
is_same_state(const SettingState *one, const SettingState *other)
{
	return strcmp(one->state, other->state) == 0 && strcmp(one->detail, other->detail) == 0;
}

/* Nodes that say the same share a line. */
static void
add_to_table(CtlTable *table, const char *name, const char *value, const SettingState *states, int count)
{
	for (int i = 0; i < count; i++)
	{
		const char *separator = states[i].detail[0] == '\0' ? "" : strcmp(states[i].state, CONFIG_OVERRIDDEN) == 0 ? " " : ": ";
		const char *nodes = states[i].node;
		bool		is_first = true;

		for (int j = 0; j < count; j++)
		{
			if (j < i && is_same_state(&states[i], &states[j]))
				is_first = false;
			if (j > i && is_same_state(&states[i], &states[j]))
				nodes = psprintf("%s, %s", nodes, states[j].node);
		}
		if (!is_first)
			continue;
		ctl_table_add_copy(table, i == 0 ? name : "");
		ctl_table_add_copy(table, i > 0 || strcmp(name, SHARED_HBA_NAME) == 0 ? "" : value ? value : "(not shared)");
		ctl_table_add_copy(table, nodes);
		ctl_table_add(table, psprintf("%s%s%s", states[i].state, separator, states[i].detail));
	}
}

static void
add_pair(PQExpBuffer json, const char *key, const char *text)
{
	ctl_json_key(json, key);
	ctl_json_text(json, text);
}

static void
add_to_json(PQExpBuffer json, const char *name, const char *value, const SettingState *states, int count)
{
	ctl_json_open(json, '{');
	add_pair(json, "name", name);
	add_pair(json, "value", value);
	ctl_json_key(json, "nodes");
	ctl_json_open(json, '[');
	for (int i = 0; i < count; i++)
	{
		ctl_json_open(json, '{');
		ctl_json_node_id(json, "node_id", states[i].node_id);
		add_pair(json, "name", states[i].node);
		add_pair(json, "state", states[i].state);
		add_pair(json, "detail", states[i].detail[0] != '\0' ? states[i].detail : NULL);
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferStr(json, "]}");
}

static void
add_name(SimpleStringList *names, const char *name)
{
	if (!simple_string_list_member(names, name))
		simple_string_list_append(names, name);
}

/* One for each node; NULL for a witness.  If no names are given, it collects all. */
static const CtlNode **
ask_states(const Ctl *ctl, SimpleStringList *names)
{
	const CtlNode **answers = pg_malloc0(ctl->count * sizeof(CtlNode *));
	bool		wants_all = names->head == NULL;

	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl_survey_is_missing(ctl, &ctl->nodes[i]))
			answers[i] = &ctl->nodes[i];
		if (!ctl_survey_has_data(ctl, &ctl->nodes[i]))
			continue;
		answers[i] = ctl_survey_call(ctl, &ctl->nodes[i], STATES_QUERY, 0);
		for (int row = 0; wants_all && row < PQntuples(answers[i]->result); row++)
			add_name(names, PQgetvalue(answers[i]->result, row, STATES_NAME));
	}
	return answers;
}

static void
print_advice(SimpleStringList *seen)
{
	if (simple_string_list_member(seen, CONFIG_OVERRIDDEN))
		puts("A node's own value holds until it is removed there, as by ALTER SYSTEM RESET.");
	if (simple_string_list_member(seen, "unknown"))
		puts("A node that is down fetches the configuration when it returns.");
	if (simple_string_list_member(seen, CONFIG_PENDING_RESTART))
		puts("To apply what is pending, run \"pg_leaderctl restart --pending\".");
}

/* After a survey that has found the primary. */
static CtlExit
show(const Ctl *ctl, SimpleStringList *names, bool must_be_shared)
{
	static const CtlColumn columns[] = {{"setting", 'l'}, {"value", 'l'}, {"nodes", 'l'}, {"state", 'l'}};
	const CtlNode *primary = ctl_survey_primary(ctl);
	const char *refusal = ctl_view_text(primary, "refusal");
	const CtlNode **answers = ask_states(ctl, names);
	const CtlNode *of_primary = answers[primary - ctl->nodes];
	SettingState *states = pg_malloc(ctl->count * sizeof(SettingState));
	PQExpBuffer json = createPQExpBuffer();
	SimpleStringList seen = {0};
	CtlTable	table;
	int			rows = 0;

	if (of_primary->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, of_primary));
	for (const SimpleStringListCell *name = names->head; name; name = name->next)
	{
		if (must_be_shared && find_row(of_primary, name->val) < 0)
			pg_fatal("\"%s\" is not in the shared configuration", name->val);
		rows += ctl->count;
	}
	ctl_table_begin(&table, columns, lengthof(columns), rows);
	appendPQExpBuffer(json, "{\"version\": %s", ctl_view_text(primary, "version"));
	add_pair(json, "undone", refusal[0] != '\0' ? refusal : NULL);
	ctl_json_key(json, "settings");
	ctl_json_open(json, '[');
	for (const SimpleStringListCell *name = names->head; name; name = name->next)
	{
		int			count = 0;

		for (int i = 0; i < ctl->count; i++)
		{
			if (!answers[i])
				continue;
			states[count] = state_of(ctl, &ctl->nodes[i], answers[i], of_primary, name->val);
			add_name(&seen, states[count++].state);
		}
		qsort(states, count, sizeof(*states), compare_nodes);
		add_to_table(&table, name->val, value_of(of_primary, name->val), states, count);
		add_to_json(json, name->val, value_of(of_primary, name->val), states, count);
	}
	appendPQExpBufferStr(json, "]}");

	if (ctl->json)
		ctl_print_json(stdout, json);
	else if (!ctl->quiet)
	{
		if (rows > 0)
			ctl_table_end(&table, stdout, ctl_table_terminal_width(), NULL);
		else
			puts("Nothing is shared, so each node uses its own configuration.");
		if (refusal[0] != '\0')
			printf("The last change was undone, as %s.\n", refusal);
		print_advice(&seen);
	}
	return simple_string_list_member(&seen, CONFIG_REFUSED) ? CTL_NO :
		simple_string_list_member(&seen, CONFIG_WAITING) || simple_string_list_member(&seen, "unknown") ? CTL_CANNOT_TELL : CTL_YES;
}

/* ----------
 * Changing it
 * ----------
 */

/* An expression of type text.  In this form, no setting of the session changes its meaning. */
static char *
quote(const char *text)
{
	return psprintf("convert_from(decode('%s', 'hex'), 'UTF8')", ctl_hex_encode(text, strlen(text)));
}

/* Where the program has logged in as the role of the nodes, it needs the word of a superuser. */
static const char *
sign(const Ctl *ctl, const char *changes)
{
	const CtlNode *signer = NULL;
	bool		is_needed = false;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_is(node, "is_superuser"))
			signer = node;
		else if (node->state == CTL_ANSWERED)
			is_needed = true;
	}
	if (!signer)
	{
		pg_log_error("a change needs a login as a superuser, which no server has accepted");
		pg_log_error_hint("Run the command on the host of a node that is up, or name a superuser with -U.");
		exit(CTL_NO);
	}
	if (!is_needed)
		return "";
	signer = ctl_survey_call(ctl, signer, psprintf("SELECT pg_leader_sign_config(%s::json, " INT64_FORMAT "::bigint) AS signature",
												   quote(changes), ctl_survey_number(ctl_survey_primary(ctl), "version")), 0);
	if (signer->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, signer));
	return ctl_view_text(signer, "signature");
}

/* Ends the program unless the node agrees.  A standby that has gone verifies the change when it returns. */
static const CtlNode *
alter(const Ctl *ctl, const CtlNode *node, const char *changes, bool check_only, const char *signature)
{
	const CtlNode *answer = ctl_survey_call(ctl, node, psprintf("SELECT pg_leader_alter_config(%s::json, %s, %s) AS version",
																quote(changes), check_only ? "true" : "false", quote(signature)),
											ctl_survey_deadline(ctl, STEP_LIMIT_S));
	CtlExit		status;

	if (answer->state == CTL_ANSWERED || (answer->state == CTL_UNREACHABLE && node != ctl_survey_primary(ctl)))
		return answer;
	status = ctl_survey_fail(ctl, answer);
	pg_log_info(check_only || status == CTL_NO ? "nothing was changed" : "\"pg_leaderctl config show\" tells whether the change was made");
	exit(status);
}

/* Why a new session is worth less than the survey's; or NULL.  The program may have fallen back on another role. */
static const char *
find_lockout(const Ctl *ctl, const CtlNode *node)
{
	const CtlNode *login = ctl_survey_call(ctl, node, "SELECT current_setting('is_superuser')::boolean AS is_superuser", 0);

	if (login->state != CTL_ANSWERED)
		return login->message;
	return ctl_survey_is(node, "is_superuser") && !ctl_survey_is(login, "is_superuser") ? "the superuser is refused" : NULL;
}

/* A node can try the logins of its own host, but not this one.  The survey's sessions are from before the change. */
static void
undo_if_locked_out(Ctl *ctl, int64 version)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count && ctl_survey_primary(ctl); node++)
	{
		const char *reason = ctl_survey_has_data(ctl, node) ? find_lockout(ctl, node) : NULL;

		if (!reason)
			continue;

		/* A node that has stopped ends its old session too. */
		ctl_survey_ask(ctl);
		if (node->state != CTL_ANSWERED || !ctl_survey_primary(ctl) || !find_lockout(ctl, node))
			continue;
		ctl_query_act(ctl->servers, ctl_survey_primary(ctl),
					  psprintf("SELECT pg_leader_undo_config(" INT64_FORMAT "::bigint, %s)", version,
							   quote(psprintf("its author could no longer log in at %s: %s", ctl_survey_name(ctl, node), reason))),
					  ctl_survey_deadline(ctl, STEP_LIMIT_S));
		(void) ctl_survey_await_verdicts(ctl, ctl_survey_deadline(ctl, STEP_LIMIT_S));
		return;
	}
}

static void
warn_of_witnesses(const Ctl *ctl, const SimpleStringList *names)
{
	static const char *const timing[] = {"pg_leader.election_*", "pg_leader.heartbeat_interval", "pg_leader.max_clock_drift", NULL};

	for (const SimpleStringListCell *name = names->head; name; name = name->next)
	{
		for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
		{
			if (ctl_is_listed(name->val, timing) && node->state == CTL_ANSWERED && !ctl_survey_is(node, "has_data"))
				pg_log_warning("witness %s has its own configuration, so change %s there too", ctl_survey_name(ctl, node), name->val);
		}
	}
}

CtlExit
ctl_commands_change_config(Ctl *ctl, const char *changes, SimpleStringList *names)
{
	const CtlNode *primary = ctl_survey_begin(ctl);
	const char *signature = sign(ctl, changes);
	const char *warning = alter(ctl, primary, changes, true, signature)->warning;
	int64		version;
	bool		is_settled;

	if (warning)
		pg_log_warning("%s", warning);
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_is_missing(ctl, node) ||
			(node != primary && ctl_survey_has_data(ctl, node) && alter(ctl, node, changes, true, signature)->state != CTL_ANSWERED))
			pg_log_warning("%s does not answer, and could not verify the change", ctl_survey_name(ctl, node));
	}
	warn_of_witnesses(ctl, names);
	if (ctl->dry_run)
	{
		if (ctl->json || !ctl->quiet)
			puts(ctl->json ? "{\"verified\": true}" : "nothing was changed; the nodes would start with this configuration");
		return CTL_YES;
	}

	/*
	 * Only this process can undo a change that locks its user out.  Each wait
	 * has a limit.
	 */
	(void) signal(SIGHUP, SIG_IGN);
	(void) signal(SIGINT, SIG_IGN);
	(void) signal(SIGTERM, SIG_IGN);
	version = ctl_survey_number(alter(ctl, primary, changes, false, signature), "version");
	is_settled = ctl_survey_await_verdicts(ctl, ctl_survey_deadline(ctl, STEP_LIMIT_S));
	undo_if_locked_out(ctl, version);
	if ((primary = ctl_survey_primary(ctl)) == NULL)
	{
		pg_log_error("the change was committed, but then the primary was lost");
		return CTL_CANNOT_TELL;
	}
	if (ctl_survey_number(primary, "version") == version + 1 && ctl_view_text(primary, "refusal")[0] != '\0')
		pg_fatal("the change was undone, as %s", ctl_view_text(primary, "refusal"));
	return show(ctl, names, false) == CTL_NO ? CTL_NO : is_settled ? CTL_YES : CTL_CANNOT_TELL;
}

/* ----------
 * The command line
 * ----------
 */

static CtlExit
refuse_words(const char *message)
{
	pg_log_error("%s", message);
	pg_log_error_hint("Try \"pg_leaderctl config --help\" for more information.");
	return CTL_USAGE;
}

/* "work_mem = '16MB'", as in a file, means the same as work_mem=16MB. */
static const char *
read_value(const char *word)
{
	const char *value = strchr(word, '=') + 1;

	if (value - word > 1 && value[-2] == ' ')
		value += strspn(value, " ");
	if (value[0] == '\'' && strchr(value + 1, '\'') == value + strlen(value) - 1)
		return pnstrdup(value + 1, strlen(value) - 2);
	return value;
}

CtlExit
ctl_commands_config(Ctl *ctl)
{
	const char *action = ctl->word_count > 0 ? ctl->words[0] : "show";
	bool		sets = strcmp(action, "set") == 0;
	bool		is_hba = strcmp(action, "hba") == 0;
	bool		shows = strcmp(action, "show") == 0;
	PQExpBuffer changes = createPQExpBuffer();
	SimpleStringList names = {0};

	if (!sets && !is_hba && !shows && strcmp(action, "reset") != 0)
		return refuse_words(psprintf("there is no command \"config %s\"", action));
	if (is_hba && ctl->word_count > 2)
		return refuse_words("\"config hba\" takes one file");
	if (is_hba)
		return ctl_commands_config_rules(ctl, ctl->word_count == 2 ? ctl->words[1] : NULL);
	if (!shows && ctl->word_count == 1)
		return refuse_words(psprintf("\"config %s\" needs a setting", action));

	ctl_json_open(changes, '{');
	for (int i = 1; i < ctl->word_count; i++)
	{
		const char *word = ctl->words[i];
		const char *name = pnstrdup(word, strcspn(word, " ="));

		if (name[0] == '\0' || word[strlen(name) + strspn(word + strlen(name), " ")] != (sets ? '=' : '\0'))
			return refuse_words(psprintf(sets ? "\"%s\" is not of the form NAME=VALUE" : "\"%s\" is not the name of a setting", word));
		add_name(&names, name);
		add_pair(changes, name, sets ? read_value(word) : NULL);
	}
	appendPQExpBufferChar(changes, '}');
	if (!shows)
		return ctl_commands_change_config(ctl, changes->data, &names);
	(void) ctl_survey_begin(ctl);
	return show(ctl, &names, names.head != NULL);
}
