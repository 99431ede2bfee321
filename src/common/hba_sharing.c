/*-------------------------------------------------------------------------
 *
 * hba_sharing.c
 *		What a node's pg_hba.conf becomes with the shared rules, and what that changes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/hba_sharing.h"
#include "common/shared_config.h"
#include "lib/stringinfo.h"

/* Where a line of a rearranged file goes. */
typedef enum Place
{
	PLACE_OPEN,
	PLACE_BEFORE,
	PLACE_SHARED,
	PLACE_AFTER,
	PLACE_NONE
} Place;

/* ----------
 * The marks
 * ----------
 */

/* Without the spaces at its end. */
static size_t
comment_length(const HbaRule *line)
{
	size_t		length = strlen(line->comment);

	while (length > 0 && (line->comment[length - 1] == ' ' || line->comment[length - 1] == '\t'))
		length--;
	return length;
}

/* Is the line a comment that equals one of those lines? */
static bool
is_comment_of(const HbaRule *line, const char *lines)
{
	size_t		length = comment_length(line);

	for (; line->key == NULL && *lines != '\0'; lines = strchr(lines, '\n') + 1)
	{
		if (strncmp(lines, line->comment, length) == 0 && lines[length] == '\n')
			return true;
	}
	return false;
}

static bool
is_mark(const HbaRule *line)
{
	return is_comment_of(line, SHARED_HBA_BEGIN SHARED_HBA_NOTICE SHARED_HBA_END);
}

static HbaRules
slice(HbaRules rules, int begin, int end)
{
	HbaRules	part = {rules.lines + begin, end - begin};

	return part;
}

HbaParts
hba_sharing_split(const char *text)
{
	HbaParts	parts = {.all = hba_rules_parse(text)};
	int			begin = -1;
	int			end = -1;
	int			marks = 0;

	for (int i = 0; i < parts.all.count; i++)
	{
		if (is_comment_of(&parts.all.lines[i], SHARED_HBA_BEGIN))
			begin = i;
		else if (is_comment_of(&parts.all.lines[i], SHARED_HBA_END))
			end = i;
		marks += begin == i || end == i;
	}
	parts.has_pair = marks == 2 && begin >= 0 && begin < end;
	parts.before = parts.has_pair ? slice(parts.all, 0, begin) : parts.all;
	if (parts.has_pair)
	{
		parts.shared = slice(parts.all, begin + 1, end);
		parts.after = slice(parts.all, end + 1, parts.all.count);
	}
	return parts;
}

/* "as_saved" keeps the line ends and the continuation lines. */
static char *
without_marks(HbaRules rules, bool as_saved)
{
	StringInfoData text;

	initStringInfo(&text);
	for (const HbaRule *line = rules.lines; rules.count-- > 0; line++)
	{
		if (!is_mark(line))
			appendStringInfo(&text, as_saved ? "%s" : "%s\n", as_saved ? line->source : line->text);
	}
	return text.data;
}

bool
hba_sharing_is_marked(const char *text)
{
	return strcmp(hba_sharing_unmark(text), text) != 0;
}

char *
hba_sharing_unmark(const char *text)
{
	return without_marks(hba_rules_parse(text), true);
}

char *
hba_sharing_enclosed(const char *text)
{
	HbaParts	parts = hba_sharing_split(text);

	return parts.has_pair ? without_marks(parts.shared, false) : NULL;
}

static char *
assemble(const char *before, const char *shared, const char *after)
{
	return psprintf("%s" SHARED_HBA_BEGIN SHARED_HBA_NOTICE "%s" SHARED_HBA_END "%s",
					before, without_marks(hba_rules_parse(shared), false), after);
}

static bool
is_of_nodes(const HbaRule *line, const char *role)
{
	return is_comment_of(line, NODE_RULES_HEADING) || hba_rules_is_only_for(line, role);
}

char *
hba_sharing_select(const char *text, const char *role, bool of_nodes)
{
	HbaRules	rules = hba_rules_parse(text);
	StringInfoData selected;

	initStringInfo(&selected);
	for (int i = 0; i < rules.count; i++)
	{
		if (!is_mark(&rules.lines[i]) && is_of_nodes(&rules.lines[i], role) == of_nodes)
			appendStringInfo(&selected, "%s\n", rules.lines[i].text);
	}
	return selected.data;
}

/* ----------
 * The first sharing
 * ----------
 */

/* What a node keeps of a line at the first sharing. */
typedef struct Kept
{
	const char *text;			/* NULL: nothing */
	bool		is_whole;
} Kept;

/* Would the line pass an earlier one that it must not pass, if it stayed at the top? */
static bool
would_overtake(HbaRules rules, const Kept *kept, int index)
{
	for (int i = 0; i < index; i++)
	{
		if (!kept[i].is_whole && hba_rules_conflict(&rules.lines[i], &rules.lines[index]))
			return true;
	}
	return false;
}

/* Does the line decide about a login of the nodes that a later, kept line would decide otherwise? */
static bool
is_needed_for_nodes(HbaRules rules, const Kept *kept, int index, const char *role)
{
	const HbaRule *line = &rules.lines[index];

	for (int i = index + 1; i < rules.count; i++)
	{
		const HbaRule *later = &rules.lines[i];

		if (kept[i].text != NULL && (!kept[i].is_whole || hba_rules_is_only_for(later, role)) &&
			(hba_rules_is_rejection(line) || hba_rules_is_rejection(later)) && hba_rules_conflict(line, later))
			return true;
	}
	return false;
}

/*
 * The lines for the nodes move to the top, and a rejection that came before them has to stay before them.  But as a
 * whole, it would also pass the admissions that came before it, and outlast its removal from the shared rules.  In
 * these cases a copy stays that holds for the role of the nodes alone.
 */
static char *
keep_at_first_sharing(const HbaNode *node, HbaRules shared)
{
	HbaRules	rules = hba_rules_parse(node->present);
	Kept	   *kept = palloc0((rules.count + 1) * sizeof(Kept));
	StringInfoData text;

	while (rules.count > 0 && !is_of_nodes(&rules.lines[rules.count - 1], node->role))
		rules.count--;
	for (int i = 0; i < rules.count; i++)
	{
		const HbaRule *line = &rules.lines[i];

		kept[i].is_whole = is_of_nodes(line, node->role) ||
			(hba_rules_is_rejection(line) &&
			 (node->is_of_0_4 || (hba_rules_find(shared, line) < 0 && !would_overtake(rules, kept, i))));
		kept[i].text = kept[i].is_whole ? line->text : NULL;
	}
	for (int i = rules.count - 1; i >= 0 && !node->is_of_0_4; i--)
	{
		if (kept[i].text == NULL && is_needed_for_nodes(rules, kept, i, node->role))
			kept[i].text = hba_rules_narrow(&rules.lines[i], node->role);
	}
	initStringInfo(&text);
	for (int i = 0; i < rules.count; i++)
	{
		if (kept[i].text != NULL)
			appendStringInfo(&text, "%s\n", kept[i].text);
	}
	return psprintf("%s\n", text.data);
}

/* ----------
 * A file that a tool has rearranged
 * ----------
 */

static int
count_outside(const HbaParts *parts, const HbaRule *rule)
{
	return hba_rules_count(parts->before, rule) + hba_rules_count(parts->after, rule);
}

static bool
has_any_rule(HbaRules rules)
{
	while (rules.count > 0 && rules.lines[rules.count - 1].key == NULL)
		rules.count--;
	return rules.count > 0;
}

/* Has a rule crossed a mark, in either direction?  A copy is no sign of that, as the original is still in place. */
static bool
is_rearranged(const HbaParts *present, const HbaParts *last)
{
	for (int i = 0; present->has_pair && i < last->shared.count; i++)
	{
		const HbaRule *rule = &last->shared.lines[i];

		if (count_outside(present, rule) > count_outside(last, rule) && hba_rules_find(present->shared, rule) < 0)
			return true;
	}
	for (int i = 0; i < present->shared.count; i++)
	{
		const HbaRule *rule = &present->shared.lines[i];

		if (count_outside(present, rule) < count_outside(last, rule) && hba_rules_find(last->shared, rule) < 0)
			return true;
	}
	return !present->has_pair;
}

bool
hba_sharing_is_rearranged(const HbaNode *node)
{
	HbaParts	present = hba_sharing_split(node->present);
	HbaParts	last = hba_sharing_split(node->last);

	return last.has_pair && is_rearranged(&present, &last);
}

/* Tools make a line of the comment at the end of a rule too. */
static Place
place_comment(const HbaRule *line, const HbaParts *last)
{
	size_t		length = comment_length(line);

	if (length == 0 || is_mark(line) || is_comment_of(line, NODE_RULES_HEADING))
		return PLACE_NONE;
	for (int i = 0; i < last->shared.count; i++)
	{
		const HbaRule *shared = &last->shared.lines[i];

		if (comment_length(shared) == length && strncmp(shared->comment, line->comment, length) == 0)
			return PLACE_NONE;
	}
	return PLACE_BEFORE;
}

static Place
place_known_line(const HbaRule *line, const HbaParts *last, const char *role)
{
	if (line->key == NULL)
		return place_comment(line, last);
	if (hba_rules_find(last->before, line) >= 0)
		return PLACE_BEFORE;
	if (hba_rules_find(last->after, line) >= 0)
		return PLACE_AFTER;
	if (hba_rules_find(last->shared, line) >= 0)
		return PLACE_SHARED;
	return hba_rules_is_only_for(line, role) ? PLACE_BEFORE : PLACE_OPEN;
}

/*
 * A new rule becomes the node's own, on the side to which it can move with the same meaning.  If there is none, or if
 * it stands in for a shared rule, it is an edit of the shared rules.
 */
static Place
place_new_rule(HbaRules rules, const Place *places, int index, HbaRules shared)
{
	const HbaRule *rule = &rules.lines[index];
	bool		can_go_first = true;
	bool		can_go_last = true;

	for (int i = 0; i < shared.count; i++)
	{
		if (hba_rules_conflict(rule, &shared.lines[i]) && hba_rules_find(rules, &shared.lines[i]) < 0)
			return PLACE_NONE;
	}
	for (int i = 0; i < rules.count; i++)
	{
		if (!hba_rules_conflict(rule, &rules.lines[i]))
			continue;
		can_go_first &= i > index || (places[i] != PLACE_SHARED && places[i] != PLACE_AFTER);
		can_go_last &= i < index || (places[i] != PLACE_SHARED && places[i] != PLACE_BEFORE);
	}
	return can_go_last ? PLACE_AFTER : can_go_first ? PLACE_BEFORE : PLACE_NONE;
}

/* "init" recognizes its lines by their heading and their spelling, so both are restored. */
static char *
collect(HbaRules rules, const Place *places, Place place, HbaRules known, const char *role)
{
	const char *heading = place == PLACE_BEFORE ? NODE_RULES_HEADING : "";
	StringInfoData text;

	initStringInfo(&text);
	for (int i = 0; i < rules.count; i++)
	{
		const HbaRule *line = &rules.lines[i];
		int			found = hba_rules_find(known, line);

		if (places[i] != place || (line->key != NULL && hba_rules_find(rules, line) < i))
			continue;
		if (hba_rules_is_only_for(line, role) && !hba_rules_is_rejection(line))
		{
			appendStringInfoString(&text, heading);
			heading = "";
		}
		if (found >= 0 && hba_rules_is_only_for(line, role))
			line = &known.lines[found];
		appendStringInfo(&text, "%s\n", line->text);
	}
	return text.data;
}

static bool
has_rule_of_nodes(const char *text, const char *role)
{
	return has_any_rule(hba_rules_parse(hba_sharing_select(text, role, true)));
}

/* A file without any mark comes from a template, which knows nothing of the sharing.  It admits nobody new. */
static char *
restore(const HbaNode *node, HbaRules rules, const HbaParts *last, const char *shared)
{
	Place	   *places = palloc0((rules.count + 1) * sizeof(Place));
	bool		is_replaced = !hba_sharing_is_marked(node->present);

	if (has_rule_of_nodes(node->last, node->role) && !has_rule_of_nodes(node->present, node->role))
		return assemble(without_marks(last->before, true), shared, without_marks(last->after, true));
	for (int i = 0; i < rules.count; i++)
		places[i] = place_known_line(&rules.lines[i], last, node->role);
	for (int i = 0; i < rules.count; i++)
	{
		if (places[i] == PLACE_OPEN)
			places[i] = is_replaced && !hba_rules_is_rejection(&rules.lines[i]) ? PLACE_NONE :
				place_new_rule(rules, places, i, last->shared);
	}
	return assemble(collect(rules, places, PLACE_BEFORE, last->before, node->role), shared,
					collect(rules, places, PLACE_AFTER, last->after, node->role));
}

/* ----------
 * The whole file
 * ----------
 */

char *
hba_sharing_compose(const HbaNode *node, const char *shared)
{
	HbaParts	present = hba_sharing_split(node->present);
	HbaParts	last = hba_sharing_split(node->last);

	if (!last.has_pair && !hba_sharing_is_marked(node->present))
		return assemble(keep_at_first_sharing(node, hba_rules_parse(shared)), shared, "");

	/* A node that has just joined has a copy of the primary's file. */
	if (!last.has_pair && !has_any_rule(present.shared))
		last.shared = hba_rules_parse(shared);
	if (is_rearranged(&present, &last))
		return restore(node, present.all, &last, shared);
	return assemble(without_marks(present.before, true), shared, without_marks(present.after, true));
}

/* "init" may have changed the lines for the nodes meanwhile. */
char *
hba_sharing_end(const HbaNode *node, const char *saved)
{
	const char *of_nodes = hba_sharing_select(node->present, node->role, true);

	if (saved[0] == '\0' || !hba_sharing_is_marked(node->present))
		return hba_sharing_unmark(node->present);
	if (strcmp(hba_sharing_select(saved, node->role, true), of_nodes) == 0)
		return pstrdup(saved);
	return psprintf("%s%s", of_nodes, hba_sharing_select(saved, node->role, false));
}

/* ----------
 * What that changes
 * ----------
 */

static HbaChange **
add_change(HbaChange **end, HbaChangeKind kind, const HbaRule *rule, const HbaRule *other)
{
	HbaChange	change = {kind, rule, other};

	*end = memcpy(palloc(sizeof(change)), &change, sizeof(change));
	return &(*end)->next;
}

static bool
is_in_order(HbaRules rules, const HbaRule *first, const HbaRule *second)
{
	int			index = hba_rules_find(rules, first);

	return index >= 0 && index < hba_rules_find(rules, second);
}

/* A line for the nodes overtakes nothing if a copy for their role stays before it. */
static bool
has_copy_before(HbaRules future, const HbaRule *earlier, const HbaRule *later, const char *role)
{
	const char *copy = hba_rules_is_only_for(later, role) ? hba_rules_narrow(earlier, role) : NULL;

	return copy != NULL && is_in_order(future, hba_rules_parse(copy).lines, later);
}

HbaChange *
hba_sharing_compare(const HbaNode *node, const char *future, const char *former)
{
	HbaRules	now = hba_rules_parse(node->present);
	HbaRules	start = hba_rules_parse(former);
	HbaParts	then = hba_sharing_split(future);
	int		   *moves_to = palloc((now.count + 1) * sizeof(int));
	HbaChange  *changes = NULL;
	HbaChange **end = &changes;

	/* Of equal rules, only the first can match. */
	for (int i = 0; i < now.count; i++)
	{
		const HbaRule *rule = &now.lines[i];
		bool		counts = hba_rules_find(now, rule) == i;

		moves_to[i] = counts ? hba_rules_find(then.all, rule) : -1;
		if (counts && moves_to[i] < 0 && hba_rules_find(start, rule) < 0)
			end = add_change(end, HBA_LOST, rule, NULL);
	}
	for (int i = 0; i < now.count; i++)
	{
		for (int j = i + 1; j < now.count; j++)
		{
			const HbaRule *rule = &now.lines[i];
			const HbaRule *other = &now.lines[j];

			if (moves_to[j] < 0 || moves_to[j] > moves_to[i] || !hba_rules_conflict(rule, other) ||
				(is_in_order(start, rule, other) && is_in_order(then.shared, other, rule)) ||
				has_copy_before(then.all, rule, other, node->role))
				continue;
			end = add_change(end, HBA_OVERTAKEN, rule, other);
			break;
		}
	}
	for (int i = 0; i < then.all.count; i++)
	{
		const HbaRule *rule = &then.all.lines[i];

		if (hba_rules_find(now, rule) < 0 && hba_rules_find(then.all, rule) == i &&
			(!then.has_pair || hba_rules_find(start, rule) >= 0))
			end = add_change(end, HBA_GAINED, rule, NULL);
	}
	return changes;
}

char *
hba_sharing_describe(const HbaChange *change)
{
	const char *shown = hba_rules_show(change->rule);

	if (change->kind == HBA_GAINED)
		return psprintf("gains \"%s\"", shown);
	if (change->kind == HBA_LOST)
		return psprintf("loses line %d, \"%s\"", change->rule->number, shown);
	return psprintf("puts line %d, \"%s\", before line %d, \"%s\"",
					change->other->number, hba_rules_show(change->other), change->rule->number, shown);
}
