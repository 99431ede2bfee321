/*-------------------------------------------------------------------------
 *
 * word_list.h
 *		Looks a word up in a list of words and prefixes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_WORD_LIST_H
#define CTL_WORD_LIST_H

/*
 * Returns whether the word is in a NULL-terminated list, ignoring case.  An entry that ends with "*" matches
 * any word that begins with the rest of the entry.
 */
extern bool ctl_word_list_contains(const char *word, const char *const *list);

#endif							/* CTL_WORD_LIST_H */
