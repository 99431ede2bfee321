/*-------------------------------------------------------------------------
 *
 * hba_files.c
 *		Finds the files that pg_hba.conf or pg_ident.conf consists of, and splits their lines into words.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/hba_files.h"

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

char	  **
hba_files_list_certificates(const char *text, bool wants_authorities)
{
	char	  **files = palloc0((strlen(text) + 1) * sizeof(char *));
	char	   *joined = palloc0(strlen(text) + 1);
	int			count = 0;

	/* A backslash at its end continues a line. */
	for (char *end = joined; *text != '\0'; text++)
	{
		if (*text == '\\' && text[1 + strspn(text + 1, "\r")] == '\n')
			text = strchr(text, '\n');
		else
			*end++ = *text;
	}
	for (char *rest = joined; rest != NULL;)
	{
		const char *line = strsep(&rest, "\n");
		char	   *word = hba_files_next_word(&line);

		if (word == NULL || strcmp(word, "include") == 0 || strcmp(word, "include_if_exists") == 0 ||
			strcmp(word, "include_dir") == 0)
			continue;

		/* Skip the rest of a list of host names. */
		while (word != NULL && line[0] == ',')
			word = hba_files_next_word(&line);
		for (int i = 0; i < (wants_authorities ? 3 : 2) && (word = hba_files_next_word(&line)) != NULL; i++)
		{
			if (word[0] != '\0')
				files[count++] = word;
		}
	}
	return files;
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
