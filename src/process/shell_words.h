/*-------------------------------------------------------------------------
 *
 * shell_words.h
 *		Splits a command line into words and operators as /bin/sh would, and runs nothing.
 *
 * Text that would be known only when the command runs, such as the output of another command, appears
 * in a word as SHELL_UNKNOWN.  Any process may call these functions.  Memory is allocated with
 * palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHELL_WORDS_H
#define PG_LEADER_SHELL_WORDS_H

/* Markers that are put into words.  Each is a control character that real commands do not contain. */
#define SHELL_UNKNOWN		"\001"
#define SHELL_PLACEHOLDER	"\002"	/* stands for a placeholder such as %f */
#define SHELL_BREAK			"\003"	/* stands for white space in the value of
									 * an unquoted variable */

/*
 * A linked list of shell variables.  It is only ever extended at its head, so a copy of the pointer
 * keeps the variables as they were, and serves as a scope.
 */
typedef struct ShellVariable
{
	const char *name;			/* NULL: the value of any variable that was
								 * not found earlier in the list is unknown */
	const char *value;
	const struct ShellVariable *next;
} ShellVariable;

typedef enum ShellTokenKind
{
	SHELL_END,
	SHELL_WORD,
	SHELL_REDIRECTION,			/* the token's text is the file's name */
	SHELL_OPERATOR,				/* ; & && | || ( ) or a newline */
	SHELL_UNREADABLE			/* a syntax error, or unsupported syntax */
} ShellTokenKind;

typedef struct ShellToken
{
	ShellTokenKind kind;
	char	   *text;			/* without quotes, and with variables expanded */
} ShellToken;

/*
 * Returns a copy of a setting's command, in which each placeholder such as %f is replaced by
 * SHELL_PLACEHOLDER, and %% by %.
 */
extern char *shell_words_flag_placeholders(const char *command);

/* Returns the next token of the command line at *rest, and advances *rest past it. */
extern ShellToken shell_words_next(const char **rest, const ShellVariable *variables);

/* Returns whether the word contains neither SHELL_UNKNOWN nor SHELL_PLACEHOLDER. */
extern bool shell_words_is_known(const char *word);

/* Returns whether the word has the form NAME=value. */
extern bool shell_words_is_assignment(const char *word);

/*
 * shell_words_assign() returns the list of variables, extended by a NAME=value.  shell_words_forget()
 * returns a list in which every variable is unknown, for use after a command that may have changed any
 * of them.
 */
extern const ShellVariable *shell_words_assign(const ShellVariable *variables, const char *assignment);
extern const ShellVariable *shell_words_forget(void);

/*
 * Returns the value of a variable, SHELL_UNKNOWN if that is not known, or NULL if the variable is not
 * set.
 */
extern const char *shell_words_value(const ShellVariable *variables, const char *name);

#endif							/* PG_LEADER_SHELL_WORDS_H */
