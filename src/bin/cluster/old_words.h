/*-------------------------------------------------------------------------
 *
 * old_words.h
 *		Recovers data from the messages of servers of versions 0.1 to 0.5, where these offer nothing else.
 *
 * No other code may search the words of a server's message.  Those of released versions can no longer change, and
 * nothing is added here for a later version: that gets a code, a SQLSTATE or a column instead.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_OLD_WORDS_H
#define CTL_OLD_WORDS_H

#include "common/finding.h"

/* Returns the length of the first phrase of a server's note.  A phrase ends at a semicolon outside of parentheses. */
extern size_t ctl_old_words_phrase_length(const char *note);

/* Converts a phrase of the note into a finding.  An unknown phrase gets the code FINDING_CODES. */
extern Finding ctl_old_words_read_phrase(const char *phrase);

/* Returns whether a note says that the node refuses a rejoin that would discard acknowledged commits. */
extern bool ctl_old_words_refuse_rejoin(const char *note);

/* Guesses the code of a row of pg_leader_check(), which returns none.  Returns FINDING_CODES if it is not known. */
extern FindingCode ctl_old_words_guess_code(const Finding *finding, const char *remedy);

/* Completes a finding of a server that names no action.  Its remedy is passed on, unless it is a known action's. */
extern void ctl_old_words_complete(Finding *finding, const char *remedy);

/* A query for the peers whose datagrams a server drops, and why, if only the notes on its peers say so. */
extern const char *const ctl_old_words_drops_query;

/* Gives a finding about dropped datagrams its class, if the usual remedy would mislead. */
extern void ctl_old_words_classify_drop(Finding *drop);

/* Returns whether the message or the hint of an error stands for that code of common/refusal.h.  "text" may be NULL. */
extern bool ctl_old_words_mean_refusal(const char *text, const char *refusal);

#endif							/* CTL_OLD_WORDS_H */
