/*-------------------------------------------------------------------------
 *
 * config_text.c
 *		Parses and formats the files of "config apply" and "config hba".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/config/config_text.h"
#include "bin/output/hint.h"
#include "bin/server/config_editor.h"
#include "common/hba_rules.h"
#include "common/shared_config.h"
#include "common/shared_config_http.h"
#include "lib/stringinfo.h"
#include "mb/pg_wchar.h"

#define BLANKS			" \t\r"
#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"
#define NAME_CHARACTERS	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_."

static const CtlTextError no_error = {0};

/* Characters that come from word processors and web pages, and that look like a space, a quote or nothing. */
static const struct
{
	pg_wchar	first;
	pg_wchar	last;
	const char *description;
}			lookalikes[] = {
	{0x0001, 0x0008, "a control character"}, {0x000B, 0x000C, "a control character"},
	{0x000E, 0x001F, "a control character"}, {0x007F, 0x009F, "a control character"},
	{0x00A0, 0x00A0, "a non-breaking space"}, {0x202F, 0x202F, "a non-breaking space"},
	{0x2000, 0x200A, "a typographic space"}, {0x3000, 0x3000, "a typographic space"},
	{0x00AD, 0x00AD, "an invisible character"}, {0x200B, 0x200F, "an invisible character"},
	{0x2028, 0x202E, "an invisible character"}, {0x2060, 0x2069, "an invisible character"},
	{0xFEFF, 0xFEFF, "a byte order mark"},
	{0x2010, 0x2015, "a typographic dash"}, {0x2212, 0x2212, "a typographic dash"},
	{0x2018, 0x201F, "a curly quote"}
};

static CtlTextError
refuse(int line, const char *phrase, const char *hint)
{
	CtlTextError error = {line, phrase, hint};

	return error;
}

/* ----------
 * Lists of settings
 * ----------
 */

CtlSetting *
ctl_setting_find(CtlSetting *list, const char *name)
{
	while (list && pg_strcasecmp(list->name, name) != 0)
		list = list->next;
	return list;
}

void
ctl_setting_put(CtlSetting **list, const char *name, const char *value)
{
	while (*list && pg_strcasecmp((*list)->name, name) != 0)
		list = &(*list)->next;
	if (!*list)
	{
		*list = pg_malloc0(sizeof(CtlSetting));
		(*list)->name = name;
	}
	(*list)->value = value;
}

/* ----------
 * Characters
 * ----------
 */

/* Returns the number of bytes at the start of the text that are valid UTF-8. */
static int
count_valid(const char *text)
{
	return pg_encoding_verifymbstr(PG_UTF8, text, (int) strlen(text));
}

/* Sets *text to the contents of a file as a string, without a byte order mark, unless they are no plain text. */
static CtlTextError
decode(const char *bytes, size_t length, char **text)
{
	size_t		start = length >= 3 && memcmp(bytes, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0;
	int			line = 1;

	if (length >= 4 && ((unsigned char) bytes[0] >= 0xFE ||
						(bytes[0] == '\0' && bytes[1] != '\0' && bytes[2] == '\0') ||
						(bytes[0] != '\0' && bytes[1] == '\0' && bytes[2] != '\0' && bytes[3] == '\0')))
		return refuse(0, "is in UTF-16, which PostgreSQL cannot read", ctl_hint(HINT_SAVE_IN_UTF8));
	for (size_t i = start; i < length; i++)
	{
		if (bytes[i] == '\0')
			return refuse(line, "contains a zero byte", ctl_hint(HINT_NOT_A_TEXT_FILE));

		/*
		 * PostgreSQL takes a carriage return alone for a space, so a comment
		 * would hide the lines after it.
		 */
		if (bytes[i] == '\r' && i + 1 < length && bytes[i + 1] != '\n' && bytes[i + 1] != '\r')
			return refuse(line, "ends with a carriage return alone", ctl_hint(HINT_SAVE_WITH_LINE_ENDS));
		line += bytes[i] == '\n';
	}
	*text = memcpy(pg_malloc0(length - start + 1), bytes + start, length - start);
	return no_error;
}

/*
 * Checks the characters of a line before its comment.  Between two of "quote", which is that of the file's syntax, a
 * character is taken to be meant, however it looks.
 */
static CtlTextError
check_characters(int line, const char *text, char quote)
{
	const char *valid_end = text + count_valid(text);
	bool		is_quoted = false;

	for (; *text != '\0' && (is_quoted || *text != '#'); text += pg_utf_mblen((const unsigned char *) text))
	{
		pg_wchar	code;

		if (text >= valid_end)
			return refuse(line, "is not in UTF-8", ctl_hint(quote == '\'' ? HINT_SAVE_IN_UTF8 : HINT_CONVERT_RULES));
		code = utf8_to_unicode((const unsigned char *) text);
		for (size_t i = 0; i < lengthof(lookalikes) && !is_quoted; i++)
		{
			if (code >= lookalikes[i].first && code <= lookalikes[i].last)
				return refuse(line, psprintf("contains %s (U+%04X)", lookalikes[i].description, code),
							  ctl_hint(HINT_RETYPE_LINE));
		}
		if (*text == quote)
			is_quoted = !is_quoted;
		else if (is_quoted && quote == '\'' && *text == '\\' && (text[1] == '\\' || text[1] == '\''))
			text++;
	}
	return no_error;
}

/* ----------
 * Rules
 * ----------
 */

/*
 * Sets *cleaned to the rules of "text", which begins after line "offset" of its file.  Invalid bytes in a comment
 * become "?".  In a rule they are an error: the nodes write the rules in UTF-8, so a name would no longer match.
 */
static CtlTextError
clean_rules(const char *text, int offset, const char **cleaned)
{
	HbaRules	rules = hba_rules_parse(text);
	StringInfoData result;

	initStringInfo(&result);
	for (int i = 0; i < rules.count; i++)
	{
		const HbaRule *rule = &rules.lines[i];
		CtlTextError error = check_characters(offset + rule->number, pnstrdup(rule->text, rule->comment - rule->text),
											  '"');
		char	   *line = pg_strdup(rule->text);

		if (error.phrase)
			return error;
		for (char *place = line; *(place += count_valid(place)) != '\0';)
			*place = '?';
		appendStringInfo(&result, "%s\n", line);
	}
	*cleaned = result.data;
	return no_error;
}

CtlTextError
ctl_config_text_parse_rules(const char *bytes, size_t length, const char **rules)
{
	char	   *text = NULL;
	CtlTextError error = decode(bytes, length, &text);

	return error.phrase ? error : clean_rules(text, 0, rules);
}

/* ----------
 * Settings
 * ----------
 */

const char *
ctl_config_text_skip_value(const char *text)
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

/* Is there nothing but blanks and a comment in the rest of a line? */
static bool
is_empty(const char *text)
{
	text += strspn(text, BLANKS);
	return *text == '\0' || *text == '#';
}

static bool
is_marker(const char *text, const char *marker)
{
	text += strspn(text, BLANKS);
	return pg_strncasecmp(text, marker, strlen(marker)) == 0 && is_empty(text + strlen(marker));
}

/*
 * Adds the setting of one line to the list.  The editor of configuration files leaves errors to the server, which
 * never sees this file, so the syntax is checked here.
 */
static CtlTextError
parse_setting(int line, const char *text, CtlSetting **settings)
{
	CtlTextError error = check_characters(line, text, '\'');
	const char *start = text + strspn(text, BLANKS);
	char	   *name = pnstrdup(start, strspn(start, NAME_CHARACTERS));
	const char *value = start + strlen(name);
	const CtlSetting *earlier = ctl_setting_find(*settings, name);
	const char *end;
	bool		has_sign;

	if (error.phrase || is_empty(text))
		return error;
	if (name[0] == '\0' || !strchr(BLANKS "='#", *value) || pg_strcasecmp(name, SHARED_HBA_NAME) == 0)
		return refuse(line, "is not of the form NAME = VALUE",
					  ctl_hint_with(HINT_PUT_RULES_IN_SECTION, CONFIG_TEXT_RULES " and " CONFIG_TEXT_END));
	for (char *letter = name; *letter != '\0'; letter++)
		*letter = (char) pg_ascii_tolower((unsigned char) *letter);
	if (ctl_editor_is_directive(name))
		return refuse(line, "includes another file, which is not supported", ctl_hint(HINT_COPY_INCLUDED_SETTINGS));
	value += strspn(value, BLANKS);
	has_sign = *value == '=';
	if (has_sign)
		value += 1 + strspn(value + 1, BLANKS);
	if (is_empty(value))
		return refuse(line, psprintf("has no value for \"%s\"", name), ctl_hint(HINT_QUOTE_EMPTY_VALUE));
	end = ctl_config_text_skip_value(value);
	if (!end && *value == '\'')
		return refuse(line, "has a quoted value that does not end", ctl_hint(HINT_FILE_CUT_OFF));
	if ((!end || !is_empty(end)) && !has_sign)
		return refuse(line, "is not of the form NAME = VALUE",
					  ctl_hint_with(HINT_PUT_RULES_IN_SECTION, CONFIG_TEXT_RULES " and " CONFIG_TEXT_END));
	if (!end || !is_empty(end))
		return refuse(line, "has a value that is not quoted as in postgresql.conf", ctl_hint(HINT_QUOTE_VALUE));
	value = ctl_editor_parse_value(value);
	if (value[count_valid(value)] != '\0' || strpbrk(value, "\r\n"))
		return refuse(line, "has an escape for a line end, or for a byte that is not UTF-8",
					  ctl_hint(HINT_DOUBLE_BACKSLASH));
	if (earlier && strcmp(earlier->value, value) != 0)
		return refuse(line, psprintf("sets \"%s\" again, to another value", name), ctl_hint(HINT_REMOVE_REPEATED_LINE));
	ctl_setting_put(settings, name, value);
	return no_error;
}

CtlTextError
ctl_config_text_parse(const char *bytes, size_t length, CtlSetting **settings)
{
	char	   *rest = NULL;
	CtlTextError error = decode(bytes, length, &rest);
	StringInfoData rules;
	const char *cleaned = NULL;
	int			rules_line = 0; /* of the first marker, until the second */

	*settings = NULL;
	initStringInfo(&rules);
	for (int line = 1; rest && !error.phrase; line++)
	{
		const char *text = strsep(&rest, "\n");

		if (is_marker(text, CONFIG_TEXT_RULES) && (rules_line > 0 || cleaned))
			error = refuse(line, "begins a second section of rules", ctl_hint(HINT_MERGE_SECTIONS));
		else if (is_marker(text, CONFIG_TEXT_RULES))
			rules_line = line;
		else if (rules_line == 0)
			error = parse_setting(line, text, settings);
		else if (!is_marker(text, CONFIG_TEXT_END))
			appendStringInfo(&rules, "%s\n", text);
		else
		{
			error = clean_rules(rules.data, rules_line, &cleaned);
			rules_line = 0;
		}
	}
	if (rules_line > 0 && !error.phrase)
		error = refuse(rules_line, "begins rules that no line " CONFIG_TEXT_END " follows", ctl_hint(HINT_END_SECTION));
	if (cleaned)
		ctl_setting_put(settings, SHARED_HBA_NAME, cleaned);
	return error;
}

char *
ctl_config_text_format(CtlSetting *settings)
{
	const CtlSetting *rules = ctl_setting_find(settings, SHARED_HBA_NAME);
	StringInfoData text;

	initStringInfo(&text);
	for (const CtlSetting *setting = settings; setting; setting = setting->next)
	{
		if (setting == rules)
			continue;
		appendStringInfo(&text, "%s = '", setting->name);
		for (const char *place = setting->value; *place != '\0'; place++)
		{
			if (SQL_STR_DOUBLE(*place, true))
				appendStringInfoChar(&text, *place);
			appendStringInfoChar(&text, *place);
		}
		appendStringInfoString(&text, "'\n");
	}
	if (rules)
		appendStringInfo(&text, "%s" CONFIG_TEXT_RULES "\n%s" CONFIG_TEXT_END "\n", text.len > 0 ? "\n" : "",
						 rules->value);
	return text.data;
}

/* Returns a list of libraries as order_libraries() in config_check.c stores it: Citus, pg_leader, and the rest. */
static char *
order_libraries(const char *value)
{
	const char *before = "";
	const char *own = "";
	const char *after = "";

	for (char *rest = pg_strdup(value); rest;)
	{
		char	   *path = strsep(&rest, ",");
		const char *name;

		path += strspn(path, BLANKS "\"");
		for (size_t length = strlen(path); length > 0 && strchr(BLANKS "\"", path[length - 1]); length--)
			path[length - 1] = '\0';
		name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
		if (strcmp(name, "pg_leader") == 0 || strcmp(name, "pg_leader.so") == 0)
			own = path;
		else if (strcmp(path, "citus") == 0)
			before = "citus,";
		else
			after = psprintf("%s,%s", after, path);
	}
	return psprintf("%s%s%s", before, own, after);
}

bool
ctl_config_text_is_stored_as(const char *name, const char *value, const char *stored)
{
	if (!value || !stored)
		return value == stored;
	if (pg_strcasecmp(name, "shared_preload_libraries") == 0)
		return strcmp(order_libraries(value), order_libraries(stored)) == 0;
	if (pg_strcasecmp(name, SHARED_HTTP_SETTING) == 0)
		value = shared_config_http_spell(value);
	return strcmp(value, stored) == 0;
}
