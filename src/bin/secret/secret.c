/*-------------------------------------------------------------------------
 *
 * secret.c
 *		Changes the file of pg_leader.secret_file, for "pg_leaderctl secret".
 *
 * src/auth/auth.h has the rules for the file's contents.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/hint.h"
#include "bin/secret/secret.h"
#include "common/atomic_file.h"
#include "common/logging.h"
#include "common/string.h"

/* The errors of this file do not end the program, so their hints are freed. */
static void
give_hint(FindingAction action)
{
	char	   *words = ctl_hint(action);

	pg_log_error_hint("%s", words);
	pg_free(words);
}

/*
 * Prints the hint for a file that does not have one secret on each line.  Such a file cannot be rotated step by
 * step, and has to be replaced as a whole.
 */
static void
hint_at_replacing(void)
{
	give_hint(HINT_REPLACE_SECRET_FILE);
}

/*
 * Adds a line to the file's secrets, unless it is empty.  Reports an error and returns false if the line is not
 * a valid secret, or if there are too many.
 */
static bool
take_line(SecretFile *file, char *line)
{
	size_t		length = strlen(line);

	if (length > 0 && line[length - 1] == '\r')
		line[--length] = '\0';
	if (length == 0)
		return true;
	if (!secret_is_line(line, length) || file->count == AUTH_SECRETS_MAX)
	{
		pg_log_error("secret file \"%s\" must consist of at most %d lines of %d to %d printable characters",
					 file->path, AUTH_SECRETS_MAX, AUTH_SECRET_MIN_BYTES, AUTH_SECRET_MAX_BYTES);
		hint_at_replacing();
		return false;
	}
	file->lines[file->count++] = line;
	return true;
}

bool
ctl_secret_read(SecretFile *file, const char *path)
{
	FILE	   *stream;
	size_t		length;
	char	   *line;

	if (realpath(path, file->path) == NULL)
	{
		strlcpy(file->path, path, sizeof(file->path));
		file->is_new = errno == ENOENT;
		if (!file->is_new)
			pg_log_error("could not find secret file \"%s\": %m", path);
		return file->is_new;
	}
	stream = fopen(file->path, PG_BINARY_R);
	if (stream == NULL)
	{
		pg_log_error("could not open secret file \"%s\": %m", file->path);
		return false;
	}
	length = fread(file->text, 1, SECRET_FILE_MAX_BYTES + 1, stream);
	if (ferror(stream))
	{
		pg_log_error("could not read secret file \"%s\": %m", file->path);
		fclose(stream);
		return false;
	}
	fclose(stream);

	/*
	 * If the file is too long or contains a zero byte, put a control
	 * character in its first line, so that take_line() refuses it.
	 */
	if (length > SECRET_FILE_MAX_BYTES || memchr(file->text, '\0', length) != NULL)
		file->text[0] = '\1';
	pg_strip_crlf(file->text);
	for (line = file->text; line != NULL;)
	{
		char	   *next = strchr(line, '\n');

		if (next != NULL)
			*next++ = '\0';
		if (!take_line(file, line))
			return false;
		line = next;
	}

	/*
	 * Refuse a single secret that spans several lines.  That includes a lone
	 * secret after empty lines, since the server takes those lines as a part
	 * of the secret.
	 */
	if (secret_is_wrapped(file->lines, file->count) || (file->count == 1 && file->lines[0] != file->text))
	{
		pg_log_error("secret file \"%s\" contains a single secret that spans several lines", file->path);
		hint_at_replacing();
		return false;
	}
	return true;
}

size_t
ctl_secret_format(const SecretFile *file, char *text)
{
	size_t		length = 0;

	for (int i = 0; i < file->count; i++)
		length += snprintf(text + length, SECRET_FILE_MAX_BYTES + 1 - length, "%s\n", file->lines[i]);
	return length;
}

bool
ctl_secret_write(const SecretFile *file)
{
	char		text[SECRET_FILE_MAX_BYTES + 1];
	size_t		length = ctl_secret_format(file, text);
	const char *failed = atomic_file_write(file->path, text, length, ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_KEEP_OWNER);

	if (failed)
		pg_log_error("could not %s file \"%s\": %m", failed, file->path);
	return !failed;
}

bool
ctl_secret_is_used(const SecretFile *file)
{
	return file->count > 1 && strcmp(file->lines[0], file->lines[file->count - 1]) == 0;
}

/* Reports an error and returns false unless the file has room for that many more lines. */
static bool
has_room(const SecretFile *file, int lines)
{
	if (file->count + lines <= AUTH_SECRETS_MAX)
		return true;
	pg_log_error("secret file \"%s\" contains too many secrets", file->path);
	give_hint(HINT_DROP_SECRET_FIRST);
	return false;
}

/* Reports an error and returns false if a server would not read each line as a secret. */
static bool
has_separate_lines(const SecretFile *file)
{
	if (!secret_is_wrapped(file->lines, file->count))
		return true;
	pg_log_error("servers would read the lines of secret file \"%s\" as a single secret", file->path);
	give_hint(HINT_GIVE_SECRET);
	return false;
}

bool
ctl_secret_add(SecretFile *file, char *secret)
{
	if (file->count > 0 && strcmp(file->lines[file->count - 1], secret) == 0)
		return true;
	for (int i = 0; i < file->count; i++)
	{
		if (strcmp(file->lines[i], secret) != 0)
			continue;
		pg_log_error("the given secret is an old one of secret file \"%s\"", file->path);
		give_hint(HINT_GIVE_SECRET);
		return false;
	}
	if (ctl_secret_is_used(file))
	{
		pg_log_error("the last rotation of secret file \"%s\" is unfinished", file->path);
		give_hint(HINT_DROP_SECRET_FIRST);
		return false;
	}

	/* "use" needs a line too. */
	if (!has_room(file, 2))
		return false;
	file->lines[file->count++] = secret;
	return has_separate_lines(file);
}

bool
ctl_secret_use(SecretFile *file)
{
	if (file->count < 2 || ctl_secret_is_used(file))
		return true;
	if (!has_room(file, 1))
		return false;
	memmove(file->lines + 1, file->lines, file->count * sizeof(char *));
	file->lines[0] = file->lines[file->count++];
	return has_separate_lines(file);
}

void
ctl_secret_drop(SecretFile *file)
{
	file->count = Min(file->count, 1);
}
