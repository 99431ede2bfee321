/*-------------------------------------------------------------------------
 *
 * seal.h
 *		Encrypts and authenticates bytes with a key.
 *
 * The functions need a resource owner, and raise an error only if they run out of memory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SEAL_H
#define PG_LEADER_SEAL_H

#define SEAL_KEY_SIZE	32

/* Returns the bytes in sealed form, in hexadecimal.  That reveals only their length, and whether two are equal. */
extern char *seal_close(const uint8 key[SEAL_KEY_SIZE], const char *bytes, size_t length);

/*
 * Returns the bytes that seal_close() was given, followed by a zero byte, and sets *length.  Returns NULL if they were
 * sealed with another key, or the text has been changed.
 */
extern char *seal_open(const uint8 key[SEAL_KEY_SIZE], const char *sealed, size_t *length);

#endif							/* PG_LEADER_SEAL_H */
