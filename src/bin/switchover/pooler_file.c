/*-------------------------------------------------------------------------
 *
 * pooler_file.c
 *		Reads and rewrites a file of database entries that PgBouncer includes.
 *
 * script/hooks/proxy_target.sh rewrites the same file after a failover.  The two agree on the form of an
 * entry, on the first line, and on the lock.  An entry may hold a password, so no message quotes the file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <poll.h>
#include <regex.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/wait.h"
#include "bin/switchover/pooler_file.h"
#include "common/atomic_file.h"
#include "common/string.h"
#include "pqexpbuffer.h"

#define LOOK_INTERVAL_US		2000
#define FIRST_LINE				"; leader of term "

#define BLANK					"[[:blank:]]"
#define WORD					"([^[:space:]]+)"
#define ENTRY_PATTERN \
	"^" BLANK "*([^;#=[:space:]]+)" BLANK "*=" BLANK "*host=" WORD BLANK "+port=([0-9]+)([[:space:]]|$)"
#define NO_ENTRY_PATTERN		"^[[:space:]]*([;#]|(\\[databases\\])?[[:space:]]*$)"

/* The groups of ENTRY_PATTERN. */
enum
{
	ENTRY_NAME = 1, ENTRY_HOST, ENTRY_PORT, ENTRY_GROUPS
};

/*
 * Does the line match the regular expression?  Unless "groups" is NULL, it
 * gets ENTRY_GROUPS matches.
 */
static bool
matches(const char *line, const char *pattern, regmatch_t *groups)
{
	regex_t		regex;
	bool		found;

	if (regcomp(&regex, pattern, REG_EXTENDED) != 0)
		return false;
	found = regexec(&regex, line, groups ? ENTRY_GROUPS : 0, groups, 0) == 0;
	regfree(&regex);
	return found;
}

static bool
begins_with(const char *line, const char *prefix)
{
	return strncmp(line, prefix, strlen(prefix)) == 0;
}

static bool
group_is(const char *line, regmatch_t group, const char *text)
{
	return strlen(text) == group.rm_eo - group.rm_so && begins_with(line + group.rm_so, text);
}

static void
copy_group(char *copy, size_t size, const char *line, regmatch_t group)
{
	strlcpy(copy, line + group.rm_so, Min(size, group.rm_eo - group.rm_so + 1));
}

/*
 * Returns an allocated copy of the next line, with its newline, and advances
 * *rest.  Returns NULL at the end.
 */
static char *
next_line(const char **rest)
{
	const char *line = *rest;

	*rest += strcspn(line, "\n");
	*rest += **rest == '\n';
	return *rest == line ? NULL : pnstrdup(line, *rest - line);
}

/*
 * Locks the directory of PgBouncer's file of database entries, waiting for
 * limit_us at most.  Returns an error message, or NULL.  The file itself
 * cannot carry the lock, because it is replaced when it is written.
 */
static char *
lock_directory(CtlPoolerFile *file, int64 limit_us)
{
	char	   *directory = pg_strdup(file->path);
	CtlWait		wait = ctl_wait_begin_fixed(limit_us);

	get_parent_directory(directory);
	file->lock = open(directory[0] ? directory : ".", O_RDONLY | O_CLOEXEC);
	pg_free(directory);
	if (file->lock < 0)
		return psprintf("could not open the directory of file \"%s\": %m", file->path);
	wait.interval_us = LOOK_INTERVAL_US;
	while (flock(file->lock, LOCK_EX | LOCK_NB) != 0)
	{
		if (errno != EWOULDBLOCK || !ctl_wait_for(&wait, NULL))
			return psprintf("could not lock the directory of file \"%s\": %m", file->path);
	}
	return NULL;
}

/*
 * Parses one line of PgBouncer's file of database entries.  Records the host
 * and port (the "target") of the first entry, and the line number of an entry
 * with another target.  Returns false if the line is not an entry, a comment,
 * a blank line or "[databases]".
 */
static bool
take_line(CtlPoolerFile *file, const char *line, int number)
{
	CtlPoolerTarget *target = &file->target;
	regmatch_t	groups[ENTRY_GROUPS];

	if (!matches(line, ENTRY_PATTERN, groups))
		return matches(line, NO_ENTRY_PATTERN, NULL);
	if (!target->host[0])
	{
		copy_group(target->host, sizeof(target->host), line, groups[ENTRY_HOST]);
		copy_group(target->port, sizeof(target->port), line, groups[ENTRY_PORT]);
	}
	else if (!group_is(line, groups[ENTRY_HOST], target->host) ||
			 !group_is(line, groups[ENTRY_PORT], target->port))
		file->other_line = number;
	return true;
}

/*
 * Reads and checks all lines of PgBouncer's file of database entries, and
 * stores them in file->text, except for temporary test entries that this
 * program has left behind.  Returns an error message, or NULL.
 */
static char *
read_entries(CtlPoolerFile *file, FILE *stream)
{
	PQExpBuffer text = createPQExpBuffer();
	char	   *error = NULL;
	char	   *line;

	for (int number = 1; !error && (line = pg_get_line(stream, NULL)) != NULL; number++)
	{
		if (!take_line(file, line, number))
			error = psprintf("line %d of file \"%s\" does not begin with \"NAME = host=HOST port=PORT\"",
							 number, file->path);
		else if (!begins_with(line, CTL_PGBOUNCER_PROBE))
			appendPQExpBufferStr(text, line);
		pg_free(line);
	}
	if (!error && (ferror(stream) || PQExpBufferBroken(text)))
		error = psprintf("could not read file \"%s\": %m", file->path);
	else if (!error && !file->target.host[0])
		error = psprintf("file \"%s\" has no database entry", file->path);
	if (!error)
		file->text = pg_strdup(text->data);
	destroyPQExpBuffer(text);
	return error;
}

char *
ctl_pooler_file_open(CtlPoolerFile *file, const char *path, int64 limit_us)
{
	struct stat status;
	FILE	   *stream;
	char	   *error;

	*file = (CtlPoolerFile)
	{
		.path = path,.lock = -1
	};
	if ((error = lock_directory(file, limit_us)) != NULL)
		return error;
	if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode))
		return psprintf("\"%s\" is not a regular file", path);
	if (lstat(path, &status) == 0 && status.st_size > CTL_INPUT_MAX_BYTES)
		return psprintf("file \"%s\" is larger than 1 MB", path);
	if ((stream = fopen(path, "r")) == NULL)
		return psprintf("could not open file \"%s\": %m", path);
	error = read_entries(file, stream);
	fclose(stream);
	return error;
}

void
ctl_pooler_file_close(CtlPoolerFile *file)
{
	if (file->lock >= 0)
		close(file->lock);
	pg_free(file->text);
}

bool
ctl_pooler_file_covers(const CtlPoolerFile *file, const char *database)
{
	const char *rest = file->text;
	char	   *quoted = psprintf("\"%s\"", database);
	regmatch_t	groups[ENTRY_GROUPS];
	bool		found = false;
	char	   *line;

	while (!found && (line = next_line(&rest)) != NULL)
	{
		found = matches(line, ENTRY_PATTERN, groups) &&
			(group_is(line, groups[ENTRY_NAME], "*") ||
			 group_is(line, groups[ENTRY_NAME], database) ||
			 group_is(line, groups[ENTRY_NAME], quoted));
		pg_free(line);
	}
	pg_free(quoted);
	return found;
}

char *
ctl_pooler_file_write(const CtlPoolerFile *file, const char *text)
{
	/*
	 * Every user who could read the old file must be able to read the new
	 * one.
	 */
	const char *failed = atomic_file_write(file->path, text, strlen(text),
										   ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_KEEP_READERS);

	if (failed && strcmp(failed, "create") == 0)
		return psprintf("could not create a file in the directory of \"%s\": %m", file->path);
	return failed ? psprintf("could not %s file \"%s\": %m", failed, file->path) : NULL;
}

char *
ctl_pooler_file_repoint(const CtlPoolerFile *file, const CtlPoolerTarget *target)
{
	PQExpBuffer text = createPQExpBuffer();
	const char *rest = file->text;
	regmatch_t	groups[ENTRY_GROUPS];
	char	   *line;
	char	   *error;

	appendPQExpBuffer(text, FIRST_LINE INT64_FORMAT ", written by pg_leaderctl\n", target->term);
	while ((line = next_line(&rest)) != NULL)
	{
		if (matches(line, ENTRY_PATTERN, groups))
			appendPQExpBuffer(text, "%.*s%s port=%s%s", (int) groups[ENTRY_HOST].rm_so, line,
							  target->host, target->port, line + groups[ENTRY_PORT].rm_eo);
		else if (!begins_with(line, FIRST_LINE))
			appendPQExpBufferStr(text, line);
		pg_free(line);
	}
	error = PQExpBufferBroken(text) ? pg_strdup("out of memory") :
		ctl_pooler_file_write(file, text->data);
	destroyPQExpBuffer(text);
	return error;
}
