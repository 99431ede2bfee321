/*-------------------------------------------------------------------------
 *
 * secret_format.h
 *		The format of a file with several secrets.
 *
 * Both the server (auth.c) and "pg_leaderctl secret" include this, so it uses only the C library.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SECRET_FORMAT_H
#define PG_LEADER_SECRET_FORMAT_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* The limits on the length of each secret.  A shorter or longer secret is refused. */
#define AUTH_SECRET_MIN_BYTES	32
#define AUTH_SECRET_MAX_BYTES	1024

/* The most secrets that a file may contain. */
#define AUTH_SECRETS_MAX		8

/* The length of the longest line end, CR LF.  A line end is not part of the secret. */
#define NEWLINE_MAX_BYTES	2

#define SECRET_FILE_MAX_BYTES	(AUTH_SECRETS_MAX * (AUTH_SECRET_MAX_BYTES + NEWLINE_MAX_BYTES))

/* The line lengths at which the programs openssl and base64 wrap their output. */
#define PEM_LINE_BYTES		64
#define MIME_LINE_BYTES		76

/* Returns whether a line is valid as one of several secrets in a file: printable ASCII, of a valid length. */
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
 * Returns whether the lines look like a single base64 text that was wrapped, so that all but the last have the
 * full length.  Separate hexadecimal secrets may have the same lengths.  They are told apart by their
 * characters, as a line of base64 practically never has only hexadecimal digits.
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
