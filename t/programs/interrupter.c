/*-------------------------------------------------------------------------
 *
 * interrupter.c
 *		Interrupts pg_leaderctl at one of its steps, for tests.
 *
 * The program loads this by LD_PRELOAD, and its children do not.  From its first change on,
 * a step is each rename or removal of a file, each program that it runs, and each statement
 * that changes something.  Each is printed before it is taken.
 *
 * INTERRUPT_AT is the number of a step, from 1, or its text.  If INTERRUPT_BY is "kill", the
 * process dies before that step.  If it is "run " and a shell command, that is run before the
 * step.  Otherwise the step fails.
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libpq-fe.h"

static pid_t command;
static int	steps;

__attribute__((constructor))
static void
begin(void)
{
	command = getpid();
	unsetenv("LD_PRELOAD");
}

static bool
fails(const char *kind, const char *object)
{
	const char *at = getenv("INTERRUPT_AT");
	const char *way = getenv("INTERRUPT_BY");
	char		text[64];

	if (getpid() != command || steps < 0)
		return false;
	snprintf(text, sizeof(text), "%s %s", kind, object);
	dprintf(STDERR_FILENO, "step: %s\n", text);
	if (++steps != atoi(at) && strcmp(text, at) != 0)
		return false;
	if (strcmp(way, "kill") == 0)
		raise(SIGKILL);
	steps = -1;
	if (strncmp(way, "run ", strlen("run ")) == 0)
		return system(way + strlen("run ")) < 0;
	errno = EIO;
	return true;
}

/*
 * Returns whether a path is among the many that "upgrade" moves or deletes alike.  A few names stand for them,
 * and none for its scratch files.
 */
static bool
is_one_of_many(const char *path)
{
	static const char *const standing_for[] = {
		"/record", "/manifest", "/kit", "/global", "/base", "/archive_status", "/pg_control", NULL
	};

	if (strstr(path, "/pgsql_tmp.work/scratch/"))
		return true;
	for (const char *const *name = standing_for; *name; name++)
	{
		if (strrchr(path, '/') && strncmp(strrchr(path, '/'), *name, strlen(*name)) == 0)
			return false;
	}
	return strstr(path, "/pgsql_tmp.work/") || strstr(path, "/pgsql_tmp.upgrade/");
}

/* Many files are moved into place, or deleted from a copy, alike.  Two stand for them. */
static bool
fails_for_file(const char *kind, const char *from, const char *to)
{
	const char *name = strrchr(to, '/') + 1;

	if (is_one_of_many(from) || is_one_of_many(to))
		return false;
	if (access(from, F_OK) != 0 || strstr(from, "/pg_leaderctl.") || strstr(from, "/unfinished/") ||
		(strstr(from, "/complete/") && strcmp(name, "pg_wal") != 0 && strcmp(name, "PG_VERSION") != 0))
		return false;
	return fails(kind, name);
}

int
rename(const char *from, const char *to)
{
	return fails_for_file("rename", from, to) ? -1 : renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int
unlink(const char *path)
{
	return fails_for_file("unlink", path, path) ? -1 : unlinkat(AT_FDCWD, path, 0);
}

pid_t
fork(void)
{
	__typeof__(fork) * real = dlsym(RTLD_NEXT, "fork");

	return steps > 0 && fails("run", "a program") ? -1 : real();
}

int
PQsendQueryParams(PGconn *connection, const char *statement, int count, const Oid *types, const char *const *values,
				  const int *lengths, const int *formats, int format)
{
	static const char *const changes[] = {
		"CREATE EXTENSION", "DROP EXTENSION", "ALTER ROLE", "GRANT EXECUTE", "pg_leader_init(", "pg_leader_add_node($",
		"pg_leader_alter_node($", NULL
	};

	__typeof__(PQsendQueryParams) * real = dlsym(RTLD_NEXT, "PQsendQueryParams");

	for (const char *const *change = changes; *change; change++)
	{
		if (strstr(statement, *change) && fails("SQL", *change))
			return real(connection, "SELECT 1 / 0", 0, NULL, NULL, NULL, NULL, 0);
	}
	return real(connection, statement, count, types, values, lengths, formats, format);
}

/* The commands that ask a whole cluster send their statements in this way. */
int
PQsendQuery(PGconn *connection, const char *statement)
{
	__typeof__(PQsendQuery) * real = dlsym(RTLD_NEXT, "PQsendQuery");
	const char *change = strstr(statement, "pg_leader_alter_node(") ? "role" :
	strstr(statement, "pg_leader_transfer(") ? "transfer" : NULL;

	return real(connection, change && fails("SQL", change) ? "SELECT 1 / 0" : statement);
}
