/*-------------------------------------------------------------------------
 *
 * archive_command.c
 *		Tells from the text of archive_command how it finds a file, and how the archive can be read.
 *
 * Only read_example() bears on what counts as archived, so it accepts nothing that it does not understand in
 * full.  archive_command_judge() merely chooses the advice for the operator.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fnmatch.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "failover/archive/archive_command.h"
#include "failover/fetch/archive_restore.h"
#include "internals/archiver.h"
#include "lib/stringinfo.h"
#include "process/shell_words.h"

/* The part of a command line that has yet to be read. */
typedef struct CommandCursor
{
	ShellToken	token;			/* the next token */
	const char *rest;			/* the text after that token */
	const ShellVariable *variables;
} CommandCursor;

/* Returns whether the text has the placeholder with that letter, such as %p.  "%%" is a percent sign. */
static bool
has_placeholder(const char *text, char letter)
{
	for (; (text = strchr(text, '%')) != NULL && text[1] != '\0'; text += 2)
	{
		if (text[1] == letter)
			return true;
	}
	return false;
}

bool
archive_command_takes_only_name(const char *command)
{
	return has_placeholder(command, 'f') && !has_placeholder(command, 'p');
}

/* ----------
 * Reading a command line
 * ----------
 */

static void
advance(CommandCursor *cursor)
{
	cursor->token = shell_words_next(&cursor->rest, cursor->variables);
}

/* Returns a cursor at the first token of a command, with the environment that the archiver's shell gets. */
static CommandCursor
begin_reading(const char *command)
{
	CommandCursor cursor = {.rest = command};

	for (char **entry = environ; *entry != NULL; entry++)
	{
		if (shell_words_is_assignment(*entry))
			cursor.variables = shell_words_assign(cursor.variables, *entry);
	}
	advance(&cursor);
	return cursor;
}

/* If the next token is of that kind, and matches the pattern of fnmatch(), skips it and returns true. */
static bool
skip(CommandCursor *cursor, ShellTokenKind kind, const char *pattern)
{
	if (cursor->token.kind != kind || fnmatch(pattern, cursor->token.text, 0) != 0)
		return false;
	advance(cursor);
	return true;
}

/* If the next token names that standard program, with or without its directory, skips it and returns true. */
static bool
skip_program(CommandCursor *cursor, const char *name)
{
	return skip(cursor, SHELL_WORD, name) || skip(cursor, SHELL_WORD, psprintf("/bin/%s", name)) ||
		skip(cursor, SHELL_WORD, psprintf("/usr/bin/%s", name));
}

/* Skips the next token and returns its text, if it is one word whose value is known.  Otherwise returns NULL. */
static const char *
take_word(CommandCursor *cursor)
{
	const char *word = cursor->token.text;

	return strpbrk(word, SHELL_UNKNOWN SHELL_BREAK) == NULL && skip(cursor, SHELL_WORD, "*") ? word : NULL;
}

/* Reads "test ! -f FILE" or another spelling of it, and returns FILE.  Returns NULL for anything else. */
static const char *
take_test_of_absence(CommandCursor *cursor)
{
	bool		is_negated = skip(cursor, SHELL_WORD, "!");
	bool		has_bracket = skip_program(cursor, "\\[");
	const char *file;

	if (!has_bracket && !skip_program(cursor, "test"))
		return NULL;
	if (is_negated == skip(cursor, SHELL_WORD, "!") || !skip(cursor, SHELL_WORD, "-[ef]"))
		return NULL;
	file = take_word(cursor);
	return !has_bracket || skip(cursor, SHELL_WORD, "]") ? file : NULL;
}

/* Reads "cp %p TARGET", and returns the file that this makes.  Returns NULL for anything else. */
static const char *
take_copy(CommandCursor *cursor)
{
	const char *target;

	if (!skip_program(cursor, "cp"))
		return NULL;
	(void) skip(cursor, SHELL_WORD, "-[afpv]");
	if (!skip(cursor, SHELL_WORD, "%p") && !skip(cursor, SHELL_WORD, "pg_wal/%f") &&
		!skip(cursor, SHELL_WORD, "*/pg_wal/%f"))
		return NULL;
	if ((target = take_word(cursor)) == NULL || has_placeholder(target, 'f'))
		return target;
	return psprintf(fnmatch("*/", target, 0) == 0 ? "%s%%f" : "%s/%%f", target);
}

/* Returns the text as one word for the shell. */
static char *
quote(const char *text)
{
	StringInfoData word;

	initStringInfo(&word);
	for (; *text != '\0'; text++)
	{
		if (*text == '\'')
			appendStringInfoString(&word, "'\\''");
		else
			appendStringInfoChar(&word, *text);
	}
	return psprintf("'%s'", word.data);
}

/*
 * If a command does nothing but refuse an existing file and copy the new one there, returns the path of the
 * copy, with its %f, as a word for the shell.  Returns NULL for any other command.
 */
static char *
read_example(const char *command)
{
	CommandCursor cursor = begin_reading(command);
	const char *tested = take_test_of_absence(&cursor);
	const char *made;

	if (tested == NULL || !skip(&cursor, SHELL_OPERATOR, "&&"))
		return NULL;
	made = take_copy(&cursor);
	(void) skip(&cursor, SHELL_OPERATOR, ";");

	/*
	 * If the command goes on, for example to send the copy elsewhere, the
	 * copy does not prove that the command has succeeded.
	 */
	if (made == NULL || cursor.token.kind != SHELL_END || strcmp(made, tested) != 0 || has_placeholder(made, 'p'))
		return NULL;
	return quote(made);
}

char *
archive_command_reverse(const char *command)
{
	const char *copy = read_example(command);

	return copy != NULL ? psprintf("test -f %s && cp -- %s %%p", copy, copy) : NULL;
}

/*
 * Returns the words of a command, each with a space on both sides, without quotes and with the variables
 * expanded that the command assigns.  A command that is quoted for ssh thus looks like a local one.
 */
static const char *
flatten(const char *command)
{
	const char *words = " ";

	for (CommandCursor cursor = begin_reading(command);
		 cursor.token.kind != SHELL_END && cursor.token.kind != SHELL_UNREADABLE; advance(&cursor))
	{
		if (shell_words_is_assignment(cursor.token.text))
			cursor.variables = shell_words_assign(cursor.variables, cursor.token.text);
		words = psprintf("%s%s ", words, cursor.token.text);
	}
	return words;
}

DuplicateOutcome
archive_command_judge(const char *command)
{
	const char *words = flatten(command);

	if ((!has_placeholder(command, 'f') && !has_placeholder(command, 'p')) ||
		archive_command_reverse(command) != NULL ||
		fnmatch("*[ /]cmp *", words, 0) == 0 || fnmatch("*[ /]diff *", words, 0) == 0)
		return DUPLICATE_SETTLED;

	/*
	 * An "if" succeeds when no branch runs, so a command such as "if [ ! -f
	 * FILE ]; then cp %p FILE; fi" accepts a duplicate.
	 */
	if (strstr(words, " then ") != NULL && strstr(words, " else ") == NULL)
		return DUPLICATE_UNKNOWN;

	/* A command may also turn the failure of its test into a success. */
	if (strstr(words, " || true ") != NULL || strstr(words, " || : ") != NULL || strstr(words, " || exit 0 ") != NULL)
		return DUPLICATE_UNKNOWN;

	/* Look for "! -f" or the like, followed by a file name that has %f. */
	for (const char *negation = words; (negation = strstr(negation, " ! ")) != NULL; negation++)
	{
		const char *test = negation + strlen(" ! ");

		if (fnmatch("-[efs] *", test, 0) == 0 && has_placeholder(pnstrdup(test + 3, strcspn(test + 3, " ")), 'f'))
			return DUPLICATE_REFUSED;
	}
	return DUPLICATE_UNKNOWN;
}

const char *
archive_command_advice(DuplicateOutcome outcome)
{
	return psprintf("restore_command is needed %s archive_command refuses a file that the archive has; "
					"without it, all nodes may keep WAL for such a file after a failover",
					outcome == DUPLICATE_REFUSED ? "because" : "if");
}

const char *
archive_command_for_comparison(void)
{
	if (archive_restore_is_configured())
		return archive_restore_command();
	return archiver_has_library() ? NULL : archive_command_reverse(XLogArchiveCommand);
}

const char *
archive_command_for_refused(const char *name, const char *path)
{
	const char *fetch = archive_command_for_comparison();
	const char *copy = archiver_has_library() ? NULL : read_example(XLogArchiveCommand);
	const char *own = quote(path);
	const char *is_cut_off;

	if (copy == NULL)
		return fetch;

	/*
	 * Another server's history file can be the beginning of this one's, so
	 * any file but a segment counts as cut off only if it is empty.
	 */
	if (IsXLogFileName(name))
		is_cut_off = psprintf("size=$(wc -c <%s) && test $size -lt $(wc -c <%s) && head -c $size %s | cmp -s - %s",
							  copy, own, own, copy);
	else
		is_cut_off = psprintf("test ! -s %s", copy);

	/*
	 * The redirection "<>" does not truncate, so the bytes that the archive
	 * has stay as they are, even if the first "cp" is still at work.
	 */
	return psprintf("(test -f %s && %s && cat %s 1<>%s && "
					"echo 'pg_leader has completed the partial copy of \"%%f\" in the archive')\n%s",
					copy, is_cut_off, own, copy, fetch);
}
