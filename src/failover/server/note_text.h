/*-------------------------------------------------------------------------
 *
 * note_text.h
 *		Makes a text from outside, such as an error message, fit for "note".
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NOTE_TEXT_H
#define PG_LEADER_NOTE_TEXT_H

/* Makes a text fit for a line of the plan, and for "note" in any encoding. */
extern void note_text_copy(char *target, const char *text, size_t size);

#endif							/* PG_LEADER_NOTE_TEXT_H */
