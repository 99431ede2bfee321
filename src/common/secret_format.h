/*-------------------------------------------------------------------------
 *
 * secret_format.h
 *		What a file with several secrets looks like.
 *
 * For the server (auth.c) and for "pg_leaderctl secret", so it uses neither's
 * environment.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SECRET_FORMAT_H
#define PG_LEADER_SECRET_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* Of each secret; what has fewer bytes or more is refused. */
#define AUTH_SECRET_MIN_BYTES	32
#define AUTH_SECRET_MAX_BYTES	1024

/* So many a file may hold. */
#define AUTH_SECRETS_MAX		8

/* Bytes for a newline of either kind, which does not belong to the secret. */
#define NEWLINE_MAX_BYTES	2

#define SECRET_FILE_MAX_BYTES	(AUTH_SECRETS_MAX * (AUTH_SECRET_MAX_BYTES + NEWLINE_MAX_BYTES))

/* Where openssl and base64 begin a new line. */
#define PEM_LINE_BYTES		64
#define MIME_LINE_BYTES		76

/* Can this be one secret of several? */
static inline bool
secret_is_line(const char *line, size_t length)
{
	for (size_t i = 0; i < length; i++)
	{
		if (line[i] < ' ' || line[i] > '~')
			return false;
	}
	return length >= AUTH_SECRET_MIN_BYTES && length <= AUTH_SECRET_MAX_BYTES;
}

/*
 * Are these strings one text in base64, of which all lines but the last are full?
 * Hexadecimal secrets may be as long, but no such text has hexadecimal digits only.
 */
static inline bool
secret_is_wrapped(char *const *lines, int count)
{
	size_t		full = count < 2 ? 0 : strlen(lines[0]);

	for (int i = 0; i < count; i++)
	{
		size_t		length = strlen(lines[i]);

		if (length > full || (length < full && i < count - 1) ||
			strspn(lines[i], "0123456789abcdefABCDEF") == length)
			return false;
	}
	return full == PEM_LINE_BYTES || full == MIME_LINE_BYTES;
}

#endif							/* PG_LEADER_SECRET_FORMAT_H */
