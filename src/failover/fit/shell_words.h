/*-------------------------------------------------------------------------
 *
 * shell_words.h
 *		Splits a command line into words and operators as /bin/sh would, and runs nothing.
 *
 * What only a run could tell, such as the output of another command, appears in a word as
 * SHELL_UNKNOWN.  Any process.  Allocates with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHELL_WORDS_H
#define PG_LEADER_SHELL_WORDS_H

/* Strings of one character, which no command has by itself. */
#define SHELL_UNKNOWN		"\001"
#define SHELL_PLACEHOLDER	"\002"	/* such as %f */
#define SHELL_BREAK			"\003"	/* white space in a variable without
									 * quotes */

/* A list that is only ever extended at its head, so a copy of the pointer is a scope. */
typedef struct ShellVariable
{
	const char *name;			/* NULL: all that follow are unknown */
	const char *value;
	const struct ShellVariable *next;
} ShellVariable;

typedef enum ShellTokenKind
{
	SHELL_END,
	SHELL_WORD,
	SHELL_REDIRECTION,			/* the text is its file */
	SHELL_OPERATOR,				/* ; & && | || ( ) and a line's end */
	SHELL_UNREADABLE			/* an error, or syntax that is not followed */
} ShellTokenKind;

typedef struct ShellToken
{
	ShellTokenKind kind;
	char	   *text;			/* without quotes, and with variables expanded */
} ShellToken;

/* The command of a setting, with SHELL_PLACEHOLDER for each placeholder. */
extern char *shell_words_mark_placeholders(const char *command);

/* Reads a token, and advances *rest. */
extern ShellToken shell_words_next(const char **rest, const ShellVariable *variables);

/* Has the word neither SHELL_UNKNOWN nor SHELL_PLACEHOLDER? */
extern bool shell_words_is_known(const char *word);

/* Has it the form NAME=value? */
extern bool shell_words_is_assignment(const char *word);

/* Both return the extended list.  The second is for what may have changed any variable. */
extern const ShellVariable *shell_words_assign(const ShellVariable *variables, const char *assignment);
extern const ShellVariable *shell_words_forget(void);

/* NULL if the variable is not set. */
extern const char *shell_words_value(const ShellVariable *variables, const char *name);

#endif							/* PG_LEADER_SHELL_WORDS_H */
