/*-------------------------------------------------------------------------
 *
 * config_show.c
 *		Shows the shared configuration, and each node's verdict on it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <math.h>

#include "bin/cluster/print.h"
#include "bin/cluster/survey.h"
#include "bin/config/commands.h"
#include "bin/lib/hex.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/result.h"
#include "bin/output/table.h"
#include "common/logging.h"
#include "common/shared_config.h"

#define BLANKS			" \t\r\n"

/*
 * The name under which we remember CONFIG_OVERRIDDEN for the rules of
 * pg_hba.conf, which need other advice than a setting.
 */
#define OWN_RULES		"own rules"

#define STATES_QUERY \
"SELECT c.name, value, state, detail, unit, vartype FROM pg_leader_config AS c" \
" LEFT JOIN pg_settings AS s ON lower(s.name COLLATE \"C\") = c.name ORDER BY c.name COLLATE \"C\""

/* The values are in hexadecimal, so that no setting of the session changes them. */
#define SHARED_QUERY \
"SELECT name, encode(convert_to(value, 'UTF8'), 'hex') FROM (SELECT name, value FROM pg_leader_config UNION ALL" \
" SELECT '" SHARED_HBA_NAME "', hba FROM pg_leader_fetch_config()) AS shared" \
" WHERE value IS NOT NULL ORDER BY name COLLATE \"C\""

typedef enum StatesColumn
{
	STATES_NAME,
	STATES_VALUE,
	STATES_STATE,
	STATES_DETAIL,
	STATES_UNIT,				/* such as "ms" or "8kB"; may be empty */
	STATES_TYPE
} StatesColumn;

/* What one node says about one setting. */
typedef struct SettingState
{
	const char *node;
	int			node_id;
	const char *state;
	const char *detail;			/* may be empty */
} SettingState;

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

/*
 * Returns the value that the cluster's shared configuration has for the
 * setting, from a node's answer to STATES_QUERY, or NULL if it has none.
 */
static const char *
value_of(const CtlNode *answer, const char *name)
{
	int			row = find_row(answer, name);

	return row < 0 || PQgetisnull(answer->result, row, STATES_VALUE) ?
		NULL : PQgetvalue(answer->result, row, STATES_VALUE);
}

/*
 * Returns the setting's value in the shared configuration, or NULL, with the
 * setting's unit appended to a bare number.  Zero and negative numbers stay
 * as they are, since they often mean "off".
 */
static const char *
meaning_of(const CtlNode *answer, const char *name)
{
	const char *value = value_of(answer, name);
	int			row = find_row(answer, name);
	char	   *unit = value ? PQgetvalue(answer->result, row, STATES_UNIT) : "";
	bool		is_integer;
	char	   *end;
	double		number;

	if (unit[0] == '\0')
		return value;
	is_integer = strcmp(PQgetvalue(answer->result, row, STATES_TYPE), "integer") == 0;
	number = (double) strtoll(value, &end, 0);
	if (!is_integer || *end == '.' || *end == 'e' || *end == 'E')
		number = strtod(value, &end);
	if (end[strspn(end, BLANKS)] != '\0' || number <= 0)
		return value;
	if (is_integer)
		number = rint(number);
	if (unit[0] >= '1' && unit[0] <= '9')
		number *= (double) strtol(unit, &unit, 10);
	return psprintf("%.15g%s", number, unit);
}

/*
 * Returns the state of one shared setting on one node, such as applied or
 * refused.  A standby whose replay lags may still report an earlier version
 * of the shared configuration than the primary.  Its own state is then
 * ignored, and it counts as waiting, or as refusing if it has seen the
 * current version.
 */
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
			 (strcmp(name, SHARED_HBA_NAME) == 0 &&
			  Max(ctl_survey_number(node, "version"), ctl_survey_number(node, "node_version")) < version))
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

/*
 * Does each node that has answered override the setting with a value of its own?  A value that the server has chosen
 * does not count, since it may be just what the shared one asks for, as with wal_buffers = -1.
 */
static bool
is_overridden_everywhere(const SettingState *states, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (strcmp(states[i].state, "unknown") != 0 &&
			(strcmp(states[i].state, CONFIG_OVERRIDDEN) != 0 || strcmp(states[i].detail, CONFIG_BY_SERVER) == 0))
			return false;
	}
	return true;
}

/* Adds the rows for one setting to the table.  Nodes with the same state and detail share a row. */
static void
add_to_table(CtlTable *table, const char *name, const char *value, const SettingState *states, int count)
{
	for (int i = 0; i < count; i++)
	{
		const char *separator = states[i].detail[0] == '\0' ? "" : strcmp(states[i].state, CONFIG_OVERRIDDEN) == 0 ?
		" " : ": ";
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
add_to_json(PQExpBuffer json, const char *name, const CtlNode *of_primary, const SettingState *states, int count)
{
	ctl_json_open(json, '{');
	add_pair(json, "name", name);
	add_pair(json, "value", value_of(of_primary, name));
	add_pair(json, "value_with_unit", meaning_of(of_primary, name));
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

/*
 * Asks each node with data for the state of the shared settings.  Returns an
 * array with the answer or failure for each of ctl->nodes, and NULL for a
 * witness.  If "names" is empty, fills it with all settings that occur.
 */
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
		answers[i] = ctl_survey_read(ctl, &ctl->nodes[i], STATES_QUERY);
		for (int row = 0; wants_all && row < PQntuples(answers[i]->result); row++)
			add_name(names, PQgetvalue(answers[i]->result, row, STATES_NAME));
	}
	return answers;
}

/*
 * Prints a line of advice for each state of a shared setting that is listed
 * in "seen", and needs an action by the user.
 */
static void
print_advice(SimpleStringList *seen)
{
	if (simple_string_list_member(seen, OWN_RULES))
		puts("A node's own rules hold until they are removed from its pg_hba.conf.");
	if (simple_string_list_member(seen, CONFIG_OVERRIDDEN))
		puts("A node's own value holds until it is removed there, as by ALTER SYSTEM RESET.");
	if (simple_string_list_member(seen, "unknown"))
		puts("A node that is down fetches the configuration when it returns.");
	if (simple_string_list_member(seen, CONFIG_PENDING_RESTART))
		puts("To apply what is pending, run \"pg_leaderctl restart --pending\".");
}

static void
report_without_effect(const SimpleStringList *names)
{
	fflush(stdout);
	for (const SimpleStringListCell *name = names->head; name; name = name->next)
	{
		pg_log_error("no node uses the shared value of %s", name->val);
		pg_log_error_detail("The value is stored, but each node that answers overrides it.");
		pg_log_error_hint("%s", ctl_hint_with(HINT_REMOVE_OWN_VALUES, name->val));
	}
}

CtlExit
ctl_commands_show_config(const Ctl *ctl, SimpleStringList *names, bool is_after_change)
{
	bool		must_be_shared = !is_after_change && names->head != NULL;
	static const CtlColumn columns[] = {{"setting", 'l'}, {"value", 'l'}, {"nodes", 'l'}, {"state", 'l'}};
	const CtlNode *primary = ctl_survey_primary(ctl);
	const char *refusal = ctl_view_text(primary, "refusal");
	const CtlNode **answers = ask_states(ctl, names);
	const CtlNode *of_primary = answers[primary - ctl->nodes];
	SettingState *states = pg_malloc(ctl->count * sizeof(SettingState));
	PQExpBuffer json = createPQExpBuffer();
	SimpleStringList seen = {0};
	SimpleStringList without_effect = {0};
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
			add_name(&seen, strcmp(name->val, SHARED_HBA_NAME) == 0 &&
					 strcmp(states[count].state, CONFIG_OVERRIDDEN) == 0 ?
					 OWN_RULES : states[count].state);
			count++;
		}
		if (is_after_change && value_of(of_primary, name->val) && is_overridden_everywhere(states, count))
			add_name(&without_effect, name->val);
		qsort(states, count, sizeof(*states), compare_nodes);
		add_to_table(&table, name->val, meaning_of(of_primary, name->val), states, count);
		add_to_json(json, name->val, of_primary, states, count);
	}
	appendPQExpBufferChar(json, ']');
	if (is_after_change)
		ctl_result_append_changed(json, false);
	appendPQExpBufferChar(json, '}');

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
	report_without_effect(&without_effect);
	return without_effect.head || simple_string_list_member(&seen, CONFIG_REFUSED) ? CTL_NO :
		simple_string_list_member(&seen, CONFIG_WAITING) || simple_string_list_member(&seen, "unknown") ?
		CTL_CANNOT_TELL : CTL_YES;
}

CtlSetting *
ctl_commands_read_config(const Ctl *ctl)
{
	const CtlNode *answer = ctl_survey_read(ctl, ctl_survey_primary(ctl), SHARED_QUERY);
	CtlSetting *settings = NULL;
	size_t		length;

	if (answer->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, answer));
	for (int row = 0; row < PQntuples(answer->result); row++)
		ctl_setting_put(&settings, pg_strdup(PQgetvalue(answer->result, row, 0)),
						ctl_hex_decode(PQgetvalue(answer->result, row, 1), &length));
	return settings;
}

CtlExit
ctl_commands_export_config(Ctl *ctl)
{
	PQExpBuffer json = createPQExpBuffer();
	const char *text;

	(void) ctl_survey_begin(ctl);
	text = ctl_config_text_format(ctl_commands_read_config(ctl));
	ctl_json_open(json, '{');
	add_pair(json, "file", text);
	appendPQExpBufferChar(json, '}');
	if (ctl->json)
		ctl_print_json(stdout, json);
	else
		fputs(text, stdout);
	return CTL_YES;
}
