/*-------------------------------------------------------------------------
 *
 * config_diff.c
 *		Compares versions of the shared configuration, for "config edit".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/config/config_diff.h"
#include "common/hba_rules.h"
#include "common/shared_config.h"
#include "lib/stringinfo.h"

/* How many unchanged lines are shown before and after a changed one. */
#define CONTEXT_LINES	2

/* The most pairs of lines that are compared.  Beyond that, the changed part is shown as replaced altogether. */
#define PAIRS_MAX		(4 * 1024 * 1024)

/* The lines of a text, or of a difference. */
typedef struct DiffLines
{
	const char **texts;
	char	   *signs;			/* for each line, "-", "+" or a space */
	int			count;
} DiffLines;

static const char *
value_in(CtlSetting *list, const char *name)
{
	const CtlSetting *setting = ctl_setting_find(list, name);

	return setting ? setting->value : NULL;
}

CtlSetting *
ctl_config_diff_find(CtlSetting *former, CtlSetting *future)
{
	CtlSetting *changes = NULL;

	for (const CtlSetting *setting = former; setting; setting = setting->next)
	{
		if (!ctl_setting_find(future, setting->name))
			ctl_setting_put(&changes, setting->name, NULL);
	}
	for (const CtlSetting *setting = future; setting; setting = setting->next)
	{
		if (!ctl_config_text_is_stored_as(setting->name, setting->value, value_in(former, setting->name)))
			ctl_setting_put(&changes, setting->name, setting->value);
	}
	return changes;
}

CtlSetting *
ctl_config_diff_apply(CtlSetting *former, CtlSetting *changes)
{
	CtlSetting *result = NULL;

	for (const CtlSetting *setting = former; setting; setting = setting->next)
	{
		if (!ctl_setting_find(changes, setting->name))
			ctl_setting_put(&result, setting->name, setting->value);
	}
	for (const CtlSetting *change = changes; change; change = change->next)
	{
		if (change->value)
			ctl_setting_put(&result, change->name, change->value);
	}
	return result;
}

CtlSetting *
ctl_config_diff_conflicts(CtlSetting *original, CtlSetting *changes, CtlSetting *present)
{
	CtlSetting *conflicts = NULL;

	for (const CtlSetting *other = ctl_config_diff_find(original, present); other; other = other->next)
	{
		const CtlSetting *own = ctl_setting_find(changes, other->name);

		if (own && !ctl_config_text_is_stored_as(own->name, own->value, other->value))
			ctl_setting_put(&conflicts, other->name, other->value);
	}
	return conflicts;
}

/* ----------
 * The difference as text
 * ----------
 */

static DiffLines
make_lines(size_t room)
{
	DiffLines	lines = {pg_malloc(room * sizeof(char *)), pg_malloc(room), 0};

	return lines;
}

static void
add_line(DiffLines *lines, char sign, const char *text)
{
	lines->signs[lines->count] = sign;
	lines->texts[lines->count++] = text;
}

/* Returns the lines that the export has for one setting, which are none if the value is NULL. */
static DiffLines
export_lines(const char *name, const char *value)
{
	CtlSetting	setting = {NULL, name, value};
	char	   *rest = ctl_config_text_format(value ? &setting : NULL);
	DiffLines	lines = make_lines(strlen(rest));

	while (rest && *rest != '\0')
		add_line(&lines, ' ', strsep(&rest, "\n"));
	return lines;
}

/* Adds the difference of two runs of lines to "result", by their longest common subsequence. */
static void
align(DiffLines *result, const char **former, int former_count, const char **future, int future_count)
{
	size_t		width = (size_t) future_count + 1;
	bool		is_compared = (int64) former_count * future_count <= PAIRS_MAX;

	/*
	 * At [i * width + j]: how many lines are common from former[i] and
	 * future[j] on.
	 */
	int		   *common = is_compared ? pg_malloc0((former_count + 1) * width * sizeof(int)) : NULL;

	for (int i = former_count - 1; common && i >= 0; i--)
	{
		for (int j = future_count - 1; j >= 0; j--)
			common[i * width + j] = strcmp(former[i], future[j]) == 0 ? common[(i + 1) * width + j + 1] + 1 :
				Max(common[(i + 1) * width + j], common[i * width + j + 1]);
	}
	for (int i = 0, j = 0; i < former_count || j < future_count;)
	{
		bool		has_both = i < former_count && j < future_count;

		if (has_both && strcmp(former[i], future[j]) == 0)
		{
			add_line(result, ' ', former[i++]);
			j++;
		}
		else if (has_both ? !common || common[(i + 1) * width + j] >= common[i * width + j + 1] : i < former_count)
			add_line(result, '-', former[i++]);
		else
			add_line(result, '+', future[j++]);
	}
	pg_free(common);
}

/* Returns the lines of both texts, each with its sign.  Their common beginning and end need no alignment. */
static DiffLines
compare(DiffLines former, DiffLines future)
{
	DiffLines	result = make_lines((size_t) former.count + future.count);
	int			shorter = Min(former.count, future.count);
	int			start = 0;
	int			tail = 0;

	while (start < shorter && strcmp(former.texts[start], future.texts[start]) == 0)
		add_line(&result, ' ', former.texts[start++]);
	while (start + tail < shorter &&
		   strcmp(former.texts[former.count - 1 - tail], future.texts[future.count - 1 - tail]) == 0)
		tail++;
	align(&result, former.texts + start, former.count - start - tail, future.texts + start,
		  future.count - start - tail);
	for (int i = former.count - tail; i < former.count; i++)
		add_line(&result, ' ', former.texts[i]);
	return result;
}

static bool
is_near_change(const DiffLines *lines, int index)
{
	for (int i = Max(index - CONTEXT_LINES, 0); i <= index + CONTEXT_LINES && i < lines->count; i++)
	{
		if (lines->signs[i] != ' ')
			return true;
	}
	return false;
}

static void
append_for_screen(StringInfo text, const char *line, bool is_rule)
{
	int			secret = is_rule ? hba_rules_find_password(line) : -1;

	if (secret >= 0)
		line = psprintf("%.*s(password not shown)", secret, line);
	for (; *line != '\0'; line++)
	{
		if (((unsigned char) *line < ' ' && *line != '\t') || *line == '\x7F')
			appendStringInfo(text, "\\x%02X", *line);
		else
			appendStringInfoChar(text, *line);
	}
}

static void
append_change(StringInfo text, CtlSetting *former, const CtlSetting *change, bool is_for_screen)
{
	DiffLines	lines = compare(export_lines(change->name, value_in(former, change->name)),
								export_lines(change->name, change->value));

	for (int i = 0; i < lines.count; i++)
	{
		if (!is_near_change(&lines, i))
		{
			if (i == 0 || is_near_change(&lines, i - 1))
				appendStringInfoString(text, "  ...\n");
			continue;
		}
		appendStringInfo(text, "%c ", lines.signs[i]);
		if (is_for_screen)
			append_for_screen(text, lines.texts[i], strcmp(change->name, SHARED_HBA_NAME) == 0);
		else
			appendStringInfoString(text, lines.texts[i]);
		appendStringInfoChar(text, '\n');
	}
}

char *
ctl_config_diff_format(CtlSetting *former, CtlSetting *changes, bool is_for_screen)
{
	const CtlSetting *rules = ctl_setting_find(changes, SHARED_HBA_NAME);
	StringInfoData text;

	initStringInfo(&text);
	for (const CtlSetting *change = changes; change; change = change->next)
	{
		if (change != rules)
			append_change(&text, former, change, is_for_screen);
	}
	if (rules)
		append_change(&text, former, rules, is_for_screen);
	return text.data;
}
