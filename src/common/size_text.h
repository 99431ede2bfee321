/*-------------------------------------------------------------------------
 *
 * size_text.h
 *		Puts a number of bytes into words.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SIZE_TEXT_H
#define PG_LEADER_SIZE_TEXT_H

/* Returns the size with its unit, as in "170 MB".  The result is allocated. */
extern char *size_text(uint64 bytes);

#endif							/* PG_LEADER_SIZE_TEXT_H */
