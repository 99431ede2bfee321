/*-------------------------------------------------------------------------
 *
 * hba_sharing.c
 *		Merges the cluster's shared rules into a node's pg_hba.conf, and finds out what that
 *		changes.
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

/*
 * The part to which a line goes when a rearranged file is put back in order.  PLACE_OPEN means that this is not
 * decided yet, and PLACE_NONE that the line is dropped.
 */
typedef enum Place
{
	PLACE_OPEN,
	PLACE_BEFORE,
	PLACE_SHARED,
	PLACE_AFTER,
	PLACE_NONE
} Place;

/* ----------
 * The sentinels, which are the comment lines around the shared rules
 * ----------
 */

/* Returns the length of a line's comment, without trailing white space. */
static size_t
comment_length(const HbaRule *line)
{
	size_t		length = strlen(line->comment);

	while (length > 0 && (line->comment[length - 1] == ' ' || line->comment[length - 1] == '\t'))
		length--;
	return length;
}

/* Returns whether "line" is only a comment, and equals one of the lines in the text "lines". */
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

/*
 * Returns whether a line is one of the comments that pg_leader writes into pg_hba.conf around the rules that
 * all nodes share.
 */
static bool
is_sentinel(const HbaRule *line)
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
	int			sentinels = 0;

	for (int i = 0; i < parts.all.count; i++)
	{
		if (is_comment_of(&parts.all.lines[i], SHARED_HBA_BEGIN))
			begin = i;
		else if (is_comment_of(&parts.all.lines[i], SHARED_HBA_END))
			end = i;
		sentinels += begin == i || end == i;
	}
	parts.has_pair = sentinels == 2 && begin >= 0 && begin < end;
	parts.before = parts.has_pair ? slice(parts.all, 0, begin) : parts.all;
	if (parts.has_pair)
	{
		parts.shared = slice(parts.all, begin + 1, end);
		parts.after = slice(parts.all, end + 1, parts.all.count);
	}
	return parts;
}

/*
 * Returns the lines as one text, without the comment lines that enclose the cluster-wide rules of pg_hba.conf.
 * With "as_saved", each line is copied exactly, with its line end and continuation lines; otherwise each is
 * joined into one line.
 */
static char *
without_sentinels(HbaRules rules, bool as_saved)
{
	StringInfoData text;

	initStringInfo(&text);
	for (const HbaRule *line = rules.lines; rules.count-- > 0; line++)
	{
		if (!is_sentinel(line))
			appendStringInfo(&text, as_saved ? "%s" : "%s\n", as_saved ? line->source : line->text);
	}
	return text.data;
}

bool
hba_sharing_has_sentinel(const char *text)
{
	return strcmp(hba_sharing_strip(text), text) != 0;
}

char *
hba_sharing_strip(const char *text)
{
	return without_sentinels(hba_rules_parse(text), true);
}

char *
hba_sharing_enclosed(const char *text)
{
	HbaParts	parts = hba_sharing_split(text);

	return parts.has_pair ? without_sentinels(parts.shared, false) : NULL;
}

/*
 * Returns a whole pg_hba.conf: the text "before", the rules that all nodes share between the comment lines
 * that enclose them, and the text "after".
 */
static char *
assemble(const char *before, const char *shared, const char *after)
{
	return psprintf("%s" SHARED_HBA_BEGIN SHARED_HBA_NOTICE "%s" SHARED_HBA_END "%s",
					before, without_sentinels(hba_rules_parse(shared), false), after);
}

/*
 * Returns whether a line of pg_hba.conf is a rule only for "role", with which the nodes log in at each other,
 * or the comment that heads such rules.
 */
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
		if (!is_sentinel(&rules.lines[i]) && is_of_nodes(&rules.lines[i], role) == of_nodes)
			appendStringInfo(&selected, "%s\n", rules.lines[i].text);
	}
	return selected.data;
}

/* ----------
 * The first time that a node gets shared rules
 * ----------
 */

/* What remains of a line among the node's own rules, when the node first gets shared rules. */
typedef struct Kept
{
	const char *text;			/* NULL if the line is dropped */
	bool		is_whole;
} Kept;

/*
 * Returns whether keeping the line of pg_hba.conf at "index" above the cluster-wide rules would put it ahead
 * of an earlier line that decides some of the same logins differently.  An earlier line that is kept there
 * too, unchanged, stays ahead, and so does not count.
 */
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

/*
 * Returns whether the line of pg_hba.conf at "index" is needed for the logins of the nodes at each other, as
 * "role".  It is if a later line that is kept for that role could match the same login, and only one of the
 * two rejects it.
 */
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
 * Returns the lines of a node's pg_hba.conf that stay above the cluster-wide (shared) rules when the node
 * first gets such rules.  These are the lines for the logins of the nodes at each other, and the rejections
 * that preceded them, which must go on preceding them.
 *
 * A rejection is not kept whole if it would then overtake an earlier rule that admits the same login, or if it
 * is among the shared rules, since it would outlast its removal from those.  Where the nodes' logins depend on
 * such a line, a copy is kept that applies to their role alone.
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

/*
 * Returns how often a rule occurs in pg_hba.conf outside the two comments that enclose the cluster-wide rules,
 * that is, among the node's own rules.
 */
static int
count_outside(const HbaParts *parts, const HbaRule *rule)
{
	return hba_rules_count(parts->before, rule) + hba_rules_count(parts->after, rule);
}

/* Returns whether any of the lines is a rule, rather than a comment or empty. */
static bool
has_any_rule(HbaRules rules)
{
	while (rules.count > 0 && rules.lines[rules.count - 1].key == NULL)
		rules.count--;
	return rules.count > 0;
}

/*
 * Returns whether the present pg_hba.conf lacks the pair of comments that enclose the cluster-wide rules, or a
 * rule has moved across one of them, in either direction, since pg_leader wrote the version "last".  A rule
 * that was only copied across does not count, as its original is still in place.
 */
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

/*
 * Returns where a comment line goes when a pg_hba.conf that a tool has rearranged is put back in order.  Empty
 * lines, pg_leader's own comments and the comments of the cluster-wide (shared) rules are dropped; others stay
 * at the top.  A comment at the end of a shared rule counts too, since tools move it to a line of its own.
 */
static Place
place_comment(const HbaRule *line, const HbaParts *last)
{
	size_t		length = comment_length(line);

	if (length == 0 || is_sentinel(line) || is_comment_of(line, NODE_RULES_HEADING))
		return PLACE_NONE;
	for (int i = 0; i < last->shared.count; i++)
	{
		const HbaRule *shared = &last->shared.lines[i];

		if (comment_length(shared) == length && strncmp(shared->comment, line->comment, length) == 0)
			return PLACE_NONE;
	}
	return PLACE_BEFORE;
}

/*
 * Returns where a line goes when a pg_hba.conf that a tool has rearranged is put back in order: before, among
 * or after the cluster-wide rules.  A rule goes where it was in "last", the version that pg_leader wrote last.
 * A new rule goes to the top if it is only for the nodes' login role, and otherwise gets PLACE_OPEN, which
 * means undecided.
 */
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
 * Returns where a rule goes that a tool has added while rearranging pg_hba.conf.  It becomes one of the node's
 * own, after or before the cluster-wide (shared) rules, wherever it passes no rule that conflicts with it.  If
 * neither side will do, or if it has replaced a shared rule, it counts as an edit of the shared rules, and is
 * dropped.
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

/*
 * Returns the text of the lines of pg_hba.conf that go to "place", one part of the file, without duplicate
 * rules.  The rules for the nodes' login role get back the comment that heads them, and the spelling that they
 * have in "known", which is that part as pg_leader last wrote it.  "pg_leaderctl setup" recognizes its lines by
 * both.
 */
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

/*
 * Returns the node's pg_hba.conf put back in order after a tool has rearranged it, with the given cluster-wide
 * rules.  If the file has lost the rules for the nodes' own logins, all of the node's own rules are taken from
 * "last", the version that pg_leader wrote last.  A file without any of the comments that enclose the
 * cluster-wide rules is assumed to come from a template that is unaware of the sharing, so of its new rules
 * only rejections are kept.
 */
static char *
restore(const HbaNode *node, HbaRules rules, const HbaParts *last, const char *shared)
{
	Place	   *places = palloc0((rules.count + 1) * sizeof(Place));
	bool		is_replaced = !hba_sharing_has_sentinel(node->present);

	if (has_rule_of_nodes(node->last, node->role) && !has_rule_of_nodes(node->present, node->role))
		return assemble(without_sentinels(last->before, true), shared, without_sentinels(last->after, true));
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

	if (!last.has_pair && !hba_sharing_has_sentinel(node->present))
		return assemble(keep_at_first_sharing(node, hba_rules_parse(shared)), shared, "");

	/*
	 * A node that has just joined has written no pg_hba.conf yet, but has a
	 * copy of the primary's.  If that has no rules between the two comments
	 * that should enclose the cluster-wide ones, recognize those rules by
	 * comparing with "shared".
	 */
	if (!last.has_pair && !has_any_rule(present.shared))
		last.shared = hba_rules_parse(shared);
	if (is_rearranged(&present, &last))
		return restore(node, present.all, &last, shared);
	return assemble(without_sentinels(present.before, true), shared, without_sentinels(present.after, true));
}

/*
 * Returns a node's pg_hba.conf for when the cluster stops sharing rules.  That is "saved", the file from
 * before the sharing, but with the present lines for the logins of the nodes at each other, since
 * "pg_leaderctl setup" may have changed these meanwhile.  Without a saved file, or if the present one has no
 * comments that enclose shared rules, the present rules simply become the node's own.
 */
char *
hba_sharing_end(const HbaNode *node, const char *saved)
{
	const char *of_nodes = hba_sharing_select(node->present, node->role, true);

	if (saved[0] == '\0' || !hba_sharing_has_sentinel(node->present))
		return hba_sharing_strip(node->present);
	if (strcmp(hba_sharing_select(saved, node->role, true), of_nodes) == 0)
		return pstrdup(saved);
	return psprintf("%s%s", of_nodes, hba_sharing_select(saved, node->role, false));
}

/* ----------
 * What a new file changes for a node
 * ----------
 */

/* Appends a change at "end", the last link of a list, and returns the new last link. */
static HbaChange **
add_change(HbaChange **end, HbaChangeKind kind, const HbaRule *rule, const HbaRule *other)
{
	HbaChange	change = {kind, rule, other};

	*end = memcpy(palloc(sizeof(change)), &change, sizeof(change));
	return &(*end)->next;
}

/* Returns whether "rules" has both rules, with "first" before "second". */
static bool
is_in_order(HbaRules rules, const HbaRule *first, const HbaRule *second)
{
	int			index = hba_rules_find(rules, first);

	return index >= 0 && index < hba_rules_find(rules, second);
}

/*
 * Returns whether "later" is a rule of pg_hba.conf only for the nodes' login role, and the future file has
 * before it a copy of "earlier" that is narrowed to that role.  If so, the nodes' logins are decided as
 * before, even if "later" moves ahead of "earlier" itself.
 */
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

	/*
	 * Find the new position of each rule, and the rules that are lost.  Of
	 * several equal rules only the first counts, as the others can never
	 * match.
	 */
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
