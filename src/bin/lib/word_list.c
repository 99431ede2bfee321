/*-------------------------------------------------------------------------
 *
 * word_list.c
 *		Looks a word up in a list of words and prefixes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/lib/word_list.h"

bool
ctl_word_list_contains(const char *word, const char *const *list)
{
	for (; *list; list++)
	{
		size_t		length = strlen(*list);

		if ((*list)[length - 1] == '*' ? pg_strncasecmp(word, *list, length - 1) == 0 :
			pg_strcasecmp(word, *list) == 0)
			return true;
	}
	return false;
}
