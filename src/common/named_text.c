/*-------------------------------------------------------------------------
 *
 * named_text.c
 *		Puts the names of nodes into a text that has their IDs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <ctype.h>

#include "common/named_text.h"
#include "lib/stringinfo.h"

/* The words after which a number is taken as a node's ID. */
static const struct
{
	const char *word;
	bool		begins_list;
	bool		is_replaced;	/* NAME_ALONE drops the word with the ID */
}			leads[] = {

	{"node ", false, true}, {"Node ", false, true}, {"nodes ", true, false}, {"Nodes ", true, false},
	{"leader ", false, false}
};

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool
is_in_word(char letter)
{
	return isalnum((unsigned char) letter) || letter == '_' || letter == '-';
}

/*
 * Returns the length of the node ID at the start of the text, or 0 if the text begins with anything else, such
 * as "10.0.0.1" or "4 more".
 */
static size_t
id_length(const char *text)
{
	size_t		length = strspn(text, "0123456789");
	const char *rest = text + length;

	if (length > 3 || is_in_word(rest[0]) || (rest[0] == '.' && isdigit((unsigned char) rest[1])) ||
		begins_with(rest, " more"))
		return 0;
	return length;
}

/* Returns the name of the node whose ID is at the start of the text, or NULL if that node has no valid name. */
static const char *
name_at(const char *text, const NodeNames *names)
{
	long		id = strtol(text, NULL, 10);

	return id < RAFT_MAX_NODES && memchr(names->of[id], '\0', sizeof(names->of[id])) &&
		node_name_is_valid(names->of[id]) ? names->of[id] : NULL;
}

/*
 * Appends the node whose ID is at "place" in the given style, by its name alone or by its ID and name, and
 * returns the rest of the text.
 */
static const char *
append_node(StringInfo out, const char *place, const NodeNames *names, NameStyle style)
{
	const char *name = name_at(place, names);
	size_t		length = id_length(place);
	char		beside[CLUSTER_NAME_MAX + sizeof(" ()")];

	if (name == NULL || style == NAME_BESIDE_ID)
		appendBinaryStringInfo(out, place, (int) length);
	place += length;
	if (name == NULL)
		return place;

	snprintf(beside, sizeof(beside), " (%s)", name);
	if (style == NAME_ALONE)
		appendStringInfoString(out, name);
	else if (!begins_with(place, " is named "))
		appendStringInfoString(out, beside);
	return begins_with(place, beside) ? place + strlen(beside) : place;
}

/*
 * If a mention such as "node 2" or "nodes 0 and 1" begins at "place", appends it with the nodes' names.
 * Returns the text after the mention, or "place" if there is none.
 */
static const char *
append_mention(StringInfo out, const char *place, const NodeNames *names, NameStyle style)
{
	for (size_t i = 0; i < lengthof(leads); i++)
	{
		if (!begins_with(place, leads[i].word) || id_length(place + strlen(leads[i].word)) == 0)
			continue;
		place += strlen(leads[i].word);
		if (style == NAME_BESIDE_ID || !leads[i].is_replaced || name_at(place, names) == NULL)
			appendStringInfoString(out, leads[i].word);
		for (;;)
		{
			const char *separator;

			place = append_node(out, place, names, style);
			separator = begins_with(place, ", ") ? ", " : " and ";
			if (!leads[i].begins_list || !begins_with(place, separator) || id_length(place + strlen(separator)) == 0)
				return place;
			appendStringInfoString(out, separator);
			place += strlen(separator);
		}
	}
	return place;
}

char *
named_text(const char *text, const NodeNames *names, NameStyle style)
{
	StringInfoData out;
	bool		is_quoted = false;

	initStringInfo(&out);
	for (const char *place = text; *place != '\0';)
	{
		if (!is_quoted && (place == text || !is_in_word(place[-1])))
			place = append_mention(&out, place, names, style);
		if (*place == '\0')
			break;
		is_quoted ^= *place == '"';
		appendStringInfoChar(&out, *place++);
	}
	return out.data;
}
