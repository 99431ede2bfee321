/*-------------------------------------------------------------------------
 *
 * config_command.c
 *		The command "config": reads its command line.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/survey.h"
#include "bin/config/commands.h"
#include "bin/output/hint.h"
#include "bin/server/config_editor.h"
#include "common/logging.h"

#define BLANKS			" \t\r\n"

static CtlExit
refuse_words(const char *message)
{
	pg_log_error("%s", message);
	pg_log_error_hint("%s", ctl_hint_with(HINT_SEE_HELP, "config "));
	return CTL_USAGE;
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
	const char *end = ctl_config_text_skip_value(value);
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

/* Carries out "config set", "config reset" or "config show", whose arguments are settings. */
static CtlExit
run_with_settings(Ctl *ctl, const char *action)
{
	bool		sets = strcmp(action, "set") == 0;
	CtlConfigEdit edit = {0};
	SimpleStringList names = {0};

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
		ctl_setting_put(&edit.settings, name, value);
	}
	if (strcmp(action, "show") != 0)
		return ctl_commands_change_config(ctl, &edit);
	(void) ctl_survey_begin(ctl);
	return ctl_commands_show_config(ctl, &names, false);
}

/* Carries out "config apply FILE" or "config hba FILE". */
static CtlExit
run_with_file(Ctl *ctl, const char *path, bool is_whole)
{
	CtlConfigEdit edit = {.is_whole = is_whole};

	edit.settings = is_whole ? ctl_commands_read_file(path, NULL) : ctl_commands_read_rules_file(path);
	return ctl_commands_change_any(ctl, &edit);
}

CtlExit
ctl_commands_config(Ctl *ctl)
{
	static const char *const actions[] = {"set", "reset", "show", "hba", "edit", "apply", "export", NULL};
	const char *action = ctl->word_count > 0 ? ctl->words[0] : "show";
	bool		is_hba = strcmp(action, "hba") == 0;
	bool		applies = strcmp(action, "apply") == 0;
	bool		shows = strcmp(action, "show") == 0;
	const char *const *known = actions;

	while (*known && strcmp(*known, action) != 0)
		known++;
	if (!*known)
		return refuse_words(psprintf("there is no command \"config %s\"", action));
	if (strcmp(action, "export") == 0)
		return ctl->word_count > 1 ? refuse_words("\"config export\" takes no arguments") :
			ctl_commands_export_config(ctl);
	if (strcmp(action, "edit") == 0)
		return ctl->word_count > 2 ? refuse_words("\"config edit\" takes at most one file") :
			ctl_commands_edit_config(ctl, ctl->words[1]);
	if (is_hba && ctl->word_count == 1)
		return ctl_commands_print_rules(ctl);
	if ((is_hba || applies) && ctl->word_count != 2)
		return refuse_words(psprintf("\"config %s\" takes one file", action));
	if (!shows && ctl->word_count == 1)
		return refuse_words(psprintf("\"config %s\" needs a setting", action));
	if (!shows)
		ctl_commands_await_turn(ctl);
	return is_hba || applies ? run_with_file(ctl, ctl->words[1], applies) : run_with_settings(ctl, action);
}
