/*-------------------------------------------------------------------------
 *
 * server_files.c
 *		The files that the server keeps, and that pg_leaderctl reads, writes or removes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <ftw.h>
#include <limits.h>
#include <sys/stat.h>

#include "common/file_perm.h"
#include "common/server_files.h"

/* ----------
 * Who may read the files
 * ----------
 */

#define OPEN_DIRECTORIES	8

/*
 * A callback of nftw() that gives a file or directory the server's mode.  A directory keeps S_ISGID, by which
 * it passes its group on.  An unreadable directory is skipped, since a volume may have a lost+found that
 * belongs to root.
 */
static int
adjust(const char *path, const struct stat *found, int kind, struct FTW *place)
{
	if (kind == FTW_D)
		return chmod(path, pg_dir_create_mode | (found->st_mode & S_ISGID));
	return kind == FTW_F ? chmod(path, pg_file_create_mode) : 0;
}

bool
file_modes_adjust(const char *directory)
{
	struct stat found;

	if (stat(directory, &found) != 0)
		return false;
	return (found.st_mode & ACCESSPERMS) == (mode_t) pg_dir_create_mode ||
		nftw(directory, adjust, OPEN_DIRECTORIES, 0) == 0;
}

mode_t
file_modes_effective(const char *path, mode_t mode)
{
	char		directory[PATH_MAX];
	struct stat found;

	if (realpath(path, directory) == NULL)
		strlcpy(directory, path, sizeof(directory));
	while (strlen(directory) > 1)
	{
		get_parent_directory(directory);
		if (stat(directory, &found) != 0)
			continue;
		if ((found.st_mode & (S_IXGRP | S_IXOTH)) == 0)
			mode &= S_IRWXU;
		else if ((found.st_mode & S_IXOTH) == 0)
			mode &= ~S_IRWXO;
	}
	return mode & DEFFILEMODE;
}

/* ----------
 * The files that pg_hba.conf or pg_ident.conf consists of
 *
 * Only the server judges whether they are valid.
 * ----------
 */

/* The deepest nesting of included files that PostgreSQL allows. */
#define INCLUDE_DEPTH_MAX	10

char *
hba_files_next_word(const char **line)
{
	const char *text = *line + strspn(*line, " \t\r,");
	char	   *word;
	char	   *end;
	bool		is_quoted = false;

	if (*text == '\0' || *text == '#')
		return NULL;
	end = word = palloc0(strlen(text) + 1);
	for (; *text != '\0' && (is_quoted || !strchr(" \t\r#,", *text)); text++)
	{
		/* Within quotes, two quotes stand for one. */
		if (*text == '"' && is_quoted && text[1] == '"')
			*end++ = *text++;
		else if (*text == '"')
			is_quoted = !is_quoted;
		else
			*end++ = *text;
	}
	*line = text;
	return word;
}

bool
hba_files_has_word(const char *line, const char *wanted)
{
	const char *word;

	while ((word = hba_files_next_word(&line)) != NULL && strcmp(word, wanted) != 0)
		;
	return word != NULL;
}

/*
 * Returns the path of the file that the file at "path" refers to as "name", which may be relative to its
 * directory.
 */
static char *
beside(const char *path, const char *name)
{
	char	   *joined = is_absolute_path(name) ? pstrdup(name) : psprintf("%s/../%s", path, name);

	canonicalize_path(joined);
	return joined;
}

/*
 * Does the work of hba_files_walk() for one file or directory.  "depth" counts half levels of nesting, so that
 * include_dir, which takes one step to the directory and one to each file, counts like a plain include.
 */
static void
walk(const char *path, bool is_directory, int depth, HbaVisitor visit, void *context)
{
	const char *text = depth > 2 * INCLUDE_DEPTH_MAX ? NULL : visit(path, is_directory, context);

	for (char *rest = text ? pstrdup(text) : NULL; rest != NULL;)
	{
		const char *line = strsep(&rest, "\n");
		const char *suffix = strrchr(line, '.');
		const char *first;
		const char *word;

		if (is_directory)
		{
			if (line[0] != '.' && suffix && strcmp(suffix, ".conf") == 0)
				walk(psprintf("%s/%s", path, line), false, depth + 1, visit, context);
			continue;
		}
		for (first = word = hba_files_next_word(&line); word; word = hba_files_next_word(&line))
		{
			if (word[0] == '@' && word[1] != '\0')
				walk(beside(path, word + 1), false, depth + 2, visit, context);
			else if (word != first && strcmp(first, "include_dir") == 0)
				walk(beside(path, word), true, depth + 1, visit, context);
			else if (word != first && (strcmp(first, "include") == 0 || strcmp(first, "include_if_exists") == 0))
				walk(beside(path, word), false, depth + 2, visit, context);
		}
	}
}

void
hba_files_walk(const char *path, HbaVisitor visit, void *context)
{
	walk(path, false, 0, visit, context);
}
