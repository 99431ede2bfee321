/*-------------------------------------------------------------------------
 *
 * upgrade_killer.c
 *		Kills "pg_leaderctl upgrade" before a step that no earlier run has reached, for tests.
 *
 * The program loads this by LD_PRELOAD.  Unlike interrupter.c, it names the steps instead of counting them,
 * because a repeated run leaves some steps out, and adds others.  The steps are these:
 *
 * - Each creation, link, rename and removal of a file or directory, with the exception below.
 * - Each start and stop of the node's server, and each statement that changes the server or the cluster.
 * - The wait for pg_upgrade while either of its servers runs, and that for pg_basebackup.
 * - The first end of each temporary server.
 *
 * The command also creates or removes whole trees that no server uses, by one loop over thousands of files: its
 * scratch directory, and the database that is not in place.  The next run removes such a tree whatever it holds,
 * so one step within each of these loops stands for the others.  For the same reason, the start of a program that
 * writes only to the scratch directory is no step.  Each rename of the exchange is one.
 *
 * To save time, only a node's first run executes initdb.  Later runs get a copy of that empty database.
 *
 *	KILL_DATA		the data directory
 *	KILL_REACHED	a file with a line for each step that has been reached, to which a new step is appended
 *	KILL_STRIDE		the command is killed at a new step if the number of its line is a multiple of this,
 *	KILL_ALSO		or if its name matches this regular expression
 *	KILL_MEDDLER	if set, a shell command that runs just before the command seals the database
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <regex.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libpq-fe.h"

#define REAL(function)	((__typeof__(function) *) dlsym(RTLD_NEXT, #function))

#define WORK		"pg_leader.upgrade/pgsql_tmp.work"
#define SCRATCH		WORK "/scratch"

/* The trees of a database that is not in place: in the work directory, in pg_wal, and in a tablespace. */
#define TREES		"^(.*\\.work/(new|old)|.*/pgsql_tmp\\.upgrade|.*/PG_[0-9_]+)/"

/* The call that is the step of a loop over a tree.  The loops over the scratch directory are all long. */
#define CALL_IN_TREE		2
#define CALL_IN_SCRATCH		100

/* The phase of src/bin/upgrade/upgrade.h that a repeated run begins anew. */
#define PREPARING	1

#define NAME_BYTES	(2 * PATH_MAX)
#define COUNTS_MAX	100
#define ARGUMENTS_MAX	32

static pid_t command;
static const char *data;
static regex_t trees;
static regex_t also;

/* How often this run has made its scratch directory.  That tells the primary's rehearsal from its upgrade. */
static int	rounds;

__attribute__((constructor))
static void
begin(void)
{
	command = getpid();
	data = getenv("KILL_DATA");
	unsetenv("LD_PRELOAD");
	if (regcomp(&trees, TREES, REG_EXTENDED) != 0 || regcomp(&also, getenv("KILL_ALSO"), REG_EXTENDED) != 0)
		abort();
}

static bool
exists(const char *path)
{
	struct stat found;

	return lstat(path, &found) == 0;
}

/* Returns the path of a file of the data directory.  The next call overwrites the result. */
static const char *
in_data(const char *name)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", data, name);
	return path;
}

/* Returns a path without the data directory or the work directory, if it lies in those. */
static const char *
short_name(const char *path)
{
	const char *work = strstr(path, WORK "/");

	if (work)
		return work + strlen(WORK "/");
	return strncmp(path, data, strlen(data)) == 0 && path[strlen(data)] == '/' ? path + strlen(data) + 1 : path;
}

/* Returns the number that a record of the upgrade has for a key such as "phase=", or 0 if there is no record. */
static int
recorded(const char *path, const char *key)
{
	FILE	   *file = fopen(path, "re");
	char		line[NAME_BYTES];
	int			number = 0;

	while (file && fgets(line, sizeof(line), file))
	{
		if (strncmp(line, key, strlen(key)) == 0)
			number = atoi(line + strlen(key));
	}
	if (file)
		fclose(file);
	return number;
}

/* Returns how often the present round has called this function with that text, including this call. */
static int
count(const char *text)
{
	static struct
	{
		char	   *text;
		int			round;
		int			calls;
	}			counts[COUNTS_MAX];
	int			i = 0;

	while (counts[i].text && (counts[i].round != rounds || strcmp(counts[i].text, text) != 0))
	{
		if (++i == COUNTS_MAX)
			abort();
	}
	if (!counts[i].text)
		counts[i].text = strdup(text);
	counts[i].round = rounds;
	return ++counts[i].calls;
}

/* Notes that the command is about to take a step, and kills it if that step is new and its turn has come. */
__attribute__((format(printf, 1, 2)))
static void
reach(const char *format,...)
{
	int			phase = recorded(in_data(WORK "/record"), "phase=");
	FILE	   *reached = fopen(getenv("KILL_REACHED"), "a+e");
	char		name[NAME_BYTES];
	char		line[NAME_BYTES];
	int			length = snprintf(name, sizeof(name), phase == PREPARING ? "%d.%d " : "%d ", phase, rounds);
	int			number = 1;
	bool		is_new = true;
	va_list		arguments;

	va_start(arguments, format);
	vsnprintf(name + length, sizeof(name) - length, format, arguments);
	va_end(arguments);
	if (!reached)
		abort();
	for (; fgets(line, sizeof(line), reached); number++)
	{
		line[strcspn(line, "\n")] = '\0';
		is_new &= strcmp(line, name) != 0;
	}
	if (is_new)
		fprintf(reached, "%s\n", name);
	fclose(reached);
	if (is_new && (number % atoi(getenv("KILL_STRIDE")) == 0 || regexec(&also, name, 0, NULL, 0) == 0))
	{
		REAL(kill) (command, SIGKILL);
		_exit(1);
	}
}

/* ----------
 * Files
 * ----------
 */

/* Returns the length of the tree's path, with its slash, if a path lies in a tree that no server uses; or else 0. */
static int
tree_length(const char *path)
{
	const char *scratch = strstr(path, SCRATCH "/");
	regmatch_t	match;

	if (scratch)
		return (int) (scratch - path + strlen(SCRATCH "/"));
	return regexec(&trees, path, 1, &match, 0) == 0 ? (int) match.rm_eo : 0;
}

/* Called before a file or directory is created or removed.  Those in TMPDIR are of no concern. */
static void
change(const char *verb, const char *path)
{
	int			length = tree_length(path);
	const char *name = short_name(path);
	char		text[NAME_BYTES];

	if (getpid() != command || strstr(path, "/pg_leaderctl.") || strcmp(path, in_data(SCRATCH)) == 0)
		return;
	snprintf(text, sizeof(text), "%s files in %.*s", verb, (int) (path + length - name), name);
	if (length == 0)
		reach("%s %s", verb, name);
	else if (count(text) == (strstr(path, SCRATCH) ? CALL_IN_SCRATCH : CALL_IN_TREE))
		reach("%s", text);
}

int
open(const char *path, int flags,...)
{
	mode_t		mode = 0;

	if ((flags & O_CREAT) != 0)
	{
		va_list		arguments;

		va_start(arguments, flags);
		mode = va_arg(arguments, mode_t);
		va_end(arguments);
		change("create", path);
	}
	return openat(AT_FDCWD, path, flags, mode);
}

int
mkdir(const char *path, mode_t mode)
{
	if (!exists(path))
	{
		change("create", path);
		rounds += strcmp(path, in_data(SCRATCH)) == 0;
	}
	return mkdirat(AT_FDCWD, path, mode);
}

int
symlink(const char *target, const char *path)
{
	change("create", path);
	return symlinkat(target, AT_FDCWD, path);
}

int
link(const char *from, const char *to)
{
	change("link", to);
	return linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int
unlink(const char *path)
{
	if (exists(path))
		change("remove", path);
	return unlinkat(AT_FDCWD, path, 0);
}

int
rmdir(const char *path)
{
	if (exists(path))
		change("remove", path);
	return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

int
rename(const char *from, const char *to)
{
	if (getenv("KILL_MEDDLER") && strcmp(from, in_data("global")) == 0 && system(getenv("KILL_MEDDLER")) != 0)
		abort();
	if (strcmp(to, in_data(WORK "/record")) == 0)
		reach("record phase %d%s", recorded(from, "phase="), recorded(from, "resumes=") ? " and the pause" : "");
	else if (tree_length(from) > 0 && tree_length(to) > 0)
		change("rename", to);
	else if (exists(from))
		reach("rename %s to %s", short_name(from), short_name(to));
	return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

/* ----------
 * Programs and statements
 * ----------
 */

/* Becomes a shell that does the work of initdb with these arguments, from a copy beside the data directory. */
static void
copy_empty_database(char *const *arguments)
{
	char	   *words[ARGUMENTS_MAX] = {
		"sh", "-c",
		"copy=$KILL_DATA.initdb; if [ -d \"$copy\" ]; then cp -a \"$copy\" \"$0\"; "
		"else \"$@\" && cp -a \"$0\" \"$copy\"; fi",
		strdup(in_data(SCRATCH "/converted"))
	};

	for (int i = 4; *arguments && i < ARGUMENTS_MAX - 1; i++)
		words[i] = *arguments++;
	(void) REAL(execvp) (words[0], words);
	abort();
}

/* Called in a child of the command before it becomes another program. */
static void
run(char *const *arguments)
{
	const char *name = strrchr(arguments[0], '/') ? strrchr(arguments[0], '/') + 1 : arguments[0];

	if (strcmp(name, "pg_ctl") == 0)
		reach("%s the server", arguments[1]);
	else if (strcmp(name, "initdb") == 0)
		copy_empty_database(arguments);
}

int
execv(const char *path, char *const *arguments)
{
	run(arguments);
	return REAL(execv) (path, arguments);
}

int
execvp(const char *path, char *const *arguments)
{
	run(arguments);
	return REAL(execvp) (path, arguments);
}

int
kill(pid_t process, int number)
{
	if (getpid() == command && number == SIGINT && rounds == 1)
		reach("stop the temporary server of the %s version",
			  exists(in_data(SCRATCH "/shadow/postmaster.pid")) ? "old" : "new");
	return REAL(kill) (process, number);
}

/* The command polls while these programs run.  The servers that pg_upgrade starts outlive a kill. */
pid_t
waitpid(pid_t process, int *status, int options)
{
	bool		polls = getpid() == command && options == WNOHANG;

	if (polls && exists(in_data(SCRATCH "/backup/base")))
		reach("wait for pg_basebackup");
	if (polls && exists(in_data(SCRATCH "/converted/pg_upgrade_output.d")))
	{
		if (exists(in_data(SCRATCH "/shadow/postmaster.pid")))
			reach("wait for pg_upgrade, which runs the old version");
		if (exists(in_data(SCRATCH "/converted/postmaster.pid")))
			reach("wait for pg_upgrade, which runs the new version");
	}
	return wait4(process, status, options, NULL);
}

int
PQsendQueryParams(PGconn *connection, const char *statement, int length, const Oid *types, const char *const *values,
				  const int *lengths, const int *formats, int format)
{
	static const char *const changes[] = {
		"pg_backup_start", "pg_backup_stop", "paused => true", "paused => false", "prepare_stop(true)", NULL
	};

	for (const char *const *text = changes; *text; text++)
	{
		if (strstr(statement, *text))
			reach("send %s", *text);
	}
	return REAL(PQsendQueryParams) (connection, statement, length, types, values, lengths, formats, format);
}
