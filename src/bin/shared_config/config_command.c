/*-------------------------------------------------------------------------
 *
 * config_command.c
 *		The command "config": reads its command line.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/survey.h"
#include "bin/cluster/ticket.h"
#include "bin/lib/wait.h"
#include "bin/output/json.h"
#include "bin/server/config_editor.h"
#include "bin/shared_config/commands.h"
#include "common/logging.h"

/* How long a run waits for the runs on other hosts that come first, unless --timeout is given. */
#define QUEUE_LIMIT_S		120

#define BLANKS			" \t\r\n"

static CtlExit
refuse_words(const char *message)
{
	pg_log_error("%s", message);
	pg_log_error_hint("Try \"pg_leaderctl config --help\" for more information.");
	return CTL_USAGE;
}

/*
 * Returns the end of the quoted string or single word at the start of the
 * text, or NULL if there is no complete one.
 */
static const char *
skip_token(const char *text)
{
	const char *end = text;

	if (*text != '\'')
	{
		while (isalnum((unsigned char) *end) || IS_HIGHBIT_SET(*end) || (*end != '\0' && strchr("_-+.:/", *end)))
			end++;
		return end > text ? end : NULL;
	}
	for (end++; *end != '\'' || end[1] == '\''; end++)
	{
		if (*end == '\0' || ((*end == '\'' || *end == '\\') && *++end == '\0'))
			return NULL;
	}
	return end + 1;
}

/*
 * Returns the value of a NAME=VALUE argument; "text" is the part after the
 * equals sign, and is_spaced says that blanks precede that sign.  What would
 * be a valid value in postgresql.conf has the meaning that it has there.
 * Anything else is taken literally, since the shell has removed its quotes.
 * Returns NULL if the argument is spaced like a line of a file, but its quotes
 * or its comment would become part of the value.
 */
static const char *
read_value(const char *text, bool is_spaced)
{
	const char *value = text + strspn(text, BLANKS);
	const char *end = skip_token(value);
	const char *rest = end ? end + strspn(end, BLANKS) : NULL;
	bool		is_quoted = value[0] == '\'';

	if (rest && rest[0] == '#' && (is_spaced || is_quoted || rest > end))
	{
		/* Skip the comment, up to the end of its line. */
		rest += strcspn(rest, "\n");
		rest += strspn(rest, BLANKS);
		is_spaced = true;
	}
	if (rest && rest[0] == '\0' && (is_spaced || is_quoted))
		return ctl_editor_parse_value(pnstrdup(value, end - value));
	if (!is_spaced)
		return text;
	return is_quoted || value[0] == '#' || strstr(value, " #") || strstr(value, "\t#") ? NULL : value;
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

	/*
	 * Wait for invocations of "config" that began earlier, on any host, since
	 * a change of the configuration must not build on one that another
	 * invocation has yet to confirm or undo.
	 */
	if (!shows && ctl->word_count > 1)
		(void) ctl_ticket_take(ctl, "config", ctl_wait_limit_us(QUEUE_LIMIT_S * US_PER_S), NULL);
	if (is_hba)
		return ctl_commands_config_rules(ctl, ctl->word_count == 2 ? ctl->words[1] : NULL);
	if (!shows && ctl->word_count == 1)
		return refuse_words(psprintf("\"config %s\" needs a setting", action));

	ctl_json_open(changes, '{');
	for (int i = 1; i < ctl->word_count; i++)
	{
		const char *word = ctl->words[i] + strspn(ctl->words[i], BLANKS);
		const char *name = pnstrdup(word, strcspn(word, BLANKS "="));
		const char *sign = word + strlen(name) + strspn(word + strlen(name), BLANKS);
		const char *value = NULL;

		if (name[0] == '\0' || *sign != (sets ? '=' : '\0'))
			return refuse_words(psprintf(sets ? "\"%s\" is not of the form NAME=VALUE" :
										 "\"%s\" is not the name of a setting", word));
		if (sets && (value = read_value(sign + 1, sign > word + strlen(name))) == NULL)
			return refuse_words(psprintf("the value of \"%s\" is not quoted as in postgresql.conf", name));
		if (!simple_string_list_member(&names, name))
			simple_string_list_append(&names, name);
		ctl_json_key(changes, name);
		ctl_json_text(changes, value);
	}
	appendPQExpBufferChar(changes, '}');
	if (!shows)
		return ctl_commands_change_config(ctl, changes->data, &names);
	(void) ctl_survey_begin(ctl);
	return ctl_commands_show_config(ctl, &names, names.head != NULL);
}
