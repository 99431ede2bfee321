/*-------------------------------------------------------------------------
 *
 * word_list.h
 *		Looks a word up in a list of words and prefixes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_WORD_LIST_H
#define CTL_WORD_LIST_H

/* Is the word in the list, which ends with NULL?  A final "*" there stands for any text. */
extern bool ctl_word_list_contains(const char *word, const char *const *list);

#endif							/* CTL_WORD_LIST_H */
