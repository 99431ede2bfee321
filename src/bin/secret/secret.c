/*-------------------------------------------------------------------------
 *
 * secret.c
 *		Changes the file of pg_leader.secret_file, for "pg_leaderctl secret".
 *
 * src/auth/auth.h has the rules for the file's contents.  new_secret.c makes the new secrets.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>

#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/secret/secret.h"
#include "common/atomic_file.h"
#include "common/logging.h"
#include "common/secret_format.h"
#include "common/string.h"

typedef struct SecretFile
{
	char		path[PATH_MAX]; /* with symbolic links resolved */
	bool		is_new;
	char		text[SECRET_FILE_MAX_BYTES + 2];
	char	   *lines[AUTH_SECRETS_MAX];
	int			count;
} SecretFile;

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

/*
 * Reads the secrets at "path" into *file.  A missing file is no error, but sets file->is_new.  Reports an error
 * and returns false if the file cannot be read, or does not have one secret on each line.
 */
static bool
read_secrets(SecretFile *file, const char *path)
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

/*
 * Writes the secrets back, and returns false after reporting an error.  The file is replaced atomically, and
 * its contents are at no time readable by more users than before.
 */
static bool
write_secrets(const SecretFile *file)
{
	char		text[SECRET_FILE_MAX_BYTES + 1];
	size_t		length = 0;
	const char *failed;

	for (int i = 0; i < file->count; i++)
		length += snprintf(text + length, sizeof(text) - length, "%s\n", file->lines[i]);
	failed = atomic_file_write(file->path, text, length, ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_KEEP_OWNER);
	if (failed)
		pg_log_error("could not %s file \"%s\": %m", failed, file->path);
	return !failed;
}

/* Does "secret add": appends a secret from "make_secret".  Reports an error and returns false if the file is full. */
static bool
add_secret(SecretFile *file, const char *given_path, CtlNewSecret make_secret)
{
	if (file->count == AUTH_SECRETS_MAX)
	{
		pg_log_error("secret file \"%s\" already contains the maximum of %d secrets",
					 file->path, AUTH_SECRETS_MAX);
		give_hint(HINT_DROP_SECRET_FIRST);
		return false;
	}
	file->lines[file->count] = make_secret(given_path, file->lines, file->count);
	file->count++;
	return true;
}

/*
 * Does "secret use": moves the last secret to the top of the file, which makes it the one that signs messages.
 * Reports an error and returns false if that cannot be done.
 */
static bool
use_newest(SecretFile *file)
{
	char	   *newest;

	if (file->count < 2)
	{
		pg_log_error("secret file \"%s\" has no second secret to use", file->path);
		give_hint(HINT_ADD_SECRET_FIRST);
		return false;
	}
	newest = file->lines[file->count - 1];
	memmove(file->lines + 1, file->lines, (file->count - 1) * sizeof(char *));
	file->lines[0] = newest;
	if (secret_is_wrapped(file->lines, file->count))
	{
		pg_log_error("cannot reorder secret file \"%s\" because servers would read it as a single secret",
					 file->path);
		give_hint(HINT_ADD_SECRET_FIRST);
		return false;
	}
	return true;
}

CtlExit
ctl_secret_change(const char *step, const char *path, CtlNewSecret make_secret, bool dry_run)
{
	SecretFile	content = {0};
	SecretFile *file = &content;
	bool		is_done;
	bool		changes;

	if (strcmp(step, "add") != 0 && strcmp(step, "use") != 0 && strcmp(step, "drop") != 0)
	{
		pg_log_error("unrecognized step \"%s\"", step);
		give_hint(HINT_STEPS_OF_SECRET);
		return CTL_USAGE;
	}
	if (!read_secrets(file, path))
		return CTL_NO;
	if (file->is_new && step[0] != 'a')
	{
		pg_log_error("secret file \"%s\" does not exist", path);
		return CTL_NO;
	}
	changes = step[0] != 'd' || file->count > 1;
	if (step[0] == 'a')
		is_done = add_secret(file, path, make_secret);
	else if (step[0] == 'u')
		is_done = use_newest(file);
	else
	{
		file->count = Min(file->count, 1);
		is_done = true;
	}
	if (!is_done || (!dry_run && !write_secrets(file)))
		return CTL_NO;
	if (changes)
		ctl_result_mark_changed();
	return CTL_YES;
}
