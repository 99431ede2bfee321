/*-------------------------------------------------------------------------
 *
 * tags.c
 *		Parses the value of pg_leader.tags, for the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include "common/tags.h"

#define BLANKS		" \t"
#define LIST_RULE	"Tags must have the form NAME=VALUE, and be separated by commas."
#define WORD_RULE \
	"The name and the value of a tag must consist of ASCII letters, digits, \"_\", \"-\" and \".\", " \
	"and a tag has at most " CppAsString2(CLUSTER_NAME_MAX) " characters."

/* Copies the name or value at *at to "word", and advances *at past it.  Returns whether the word is valid. */
static bool
read_word(const char **at, char *word)
{
	const char *start = *at + strspn(*at, BLANKS);
	size_t		length = strcspn(start, BLANKS ",=");

	strlcpy(word, start, Min(length, CLUSTER_NAME_MAX) + 1);
	*at = start + length + strspn(start + length, BLANKS);
	return length <= CLUSTER_NAME_MAX && cluster_name_is_valid(word);
}

/* Adds the tag at *at to *tags, and advances *at past it.  Returns NULL, or the rule that the tag breaks. */
static const char *
read_tag(const char **at, Tags *tags)
{
	char	   *name = tags->names[tags->count];
	char	   *value = tags->values[tags->count];

	if ((*at)[strcspn(*at, ",=")] != '=')
		return LIST_RULE;
	if (!read_word(at, name) || *(*at)++ != '=' || !read_word(at, value) ||
		strlen(name) + strlen(value) >= CLUSTER_NAME_MAX)
		return WORD_RULE;
	if (**at != ',' && **at != '\0')
		return LIST_RULE;
	if (tags_get(tags, name)[0] != '\0')
		return "A tag must not be given twice.";
	if (strcmp(name, TAG_NOLOADBALANCE) == 0 && strcmp(value, "true") != 0 && strcmp(value, "false") != 0)
		return "The tag \"" TAG_NOLOADBALANCE "\" must be \"true\" or \"false\".";

	/*
	 * Refuse the tags by which Patroni restricts failover.  They have no
	 * effect here, and a user who has copied them would rely on them.
	 */
	if (strcmp(name, "failover_priority") == 0 ||
		((strcmp(name, "nofailover") == 0 || strcmp(name, "nosync") == 0) && strcmp(value, "false") != 0))
		return "The tags \"nofailover\", \"nosync\" and \"failover_priority\" would have no effect.  "
			"Use the role \"replica\" or pg_leader.priority instead.";
	tags->count++;
	return NULL;
}

const char *
tags_parse(const char *text, Tags *tags)
{
	const char *rule;

	tags->count = 0;
	if (text == NULL || text[strspn(text, BLANKS)] == '\0')
		return NULL;
	do
		rule = tags->count < TAGS_MAX ? read_tag(&text, tags) :
			"A node can have at most " CppAsString2(TAGS_MAX) " tags.";
	while (rule == NULL && *text++ == ',');
	if (rule != NULL)
		tags->count = 0;
	return rule;
}

const char *
tags_get(const Tags *tags, const char *name)
{
	for (int i = 0; i < tags->count; i++)
	{
		if (strcmp(tags->names[i], name) == 0)
			return tags->values[i];
	}
	return "";
}
