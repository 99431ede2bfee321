/*-------------------------------------------------------------------------
 *
 * shell_words.c
 *		Splits a command line into words and operators as /bin/sh would, and runs nothing.
 *
 * It follows "Shell Command Language" of POSIX, sections 2.2, 2.3 and 2.6.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "process/shell_words.h"
#include "lib/stringinfo.h"

#define DIGITS			"0123456789"
#define NAME_CHARACTERS	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_" DIGITS
#define BLANKS			" \t"
#define OPERATORS		";&|()\n"

/* The variables that shells set by themselves. */
#define OWN_VARIABLES	" PWD OLDPWD PPID RANDOM SECONDS HOSTNAME HOSTTYPE UID EUID BASH BASHPID SHELL IFS "

static bool
is_one_of(char character, const char *set)
{
	return character != '\0' && strchr(set, character) != NULL;
}

/* Returns the length of the variable name at the start of "text", or 0 if there is none. */
static size_t
name_length(const char *text)
{
	return is_one_of(text[0], DIGITS) ? 0 : strspn(text, NAME_CHARACTERS);
}

bool
shell_words_is_known(const char *word)
{
	return strpbrk(word, SHELL_UNKNOWN SHELL_PLACEHOLDER) == NULL;
}

bool
shell_words_is_assignment(const char *word)
{
	return name_length(word) > 0 && word[name_length(word)] == '=';
}

const ShellVariable *
shell_words_assign(const ShellVariable *variables, const char *assignment)
{
	ShellVariable *variable = palloc(sizeof(ShellVariable));
	char	   *value = pstrdup(assignment + name_length(assignment) + 1);

	for (char *place = value; (place = strpbrk(place, SHELL_BREAK)) != NULL;)
		*place = ' ';
	*variable = (ShellVariable)
	{
		pnstrdup(assignment, name_length(assignment)), value, variables
	};
	return variable;
}

const ShellVariable *
shell_words_forget(void)
{
	static const ShellVariable unknown = {NULL, SHELL_UNKNOWN, NULL};

	return &unknown;
}

const char *
shell_words_value(const ShellVariable *variables, const char *name)
{
	if (strstr(OWN_VARIABLES, psprintf(" %s ", name)) != NULL)
		return SHELL_UNKNOWN;
	for (; variables != NULL; variables = variables->next)
	{
		if (variables->name == NULL || strcmp(variables->name, name) == 0)
			return variables->value;
	}
	return NULL;
}

char *
shell_words_flag_placeholders(const char *command)
{
	char	   *flagged = palloc0(strlen(command) + 1);

	for (char *end = flagged; *command != '\0'; command++)
	{
		if (command[0] == '%' && command[1] != '\0' && *++command != '%')
			*end++ = SHELL_PLACEHOLDER[0];
		else
			*end++ = *command;
	}
	return flagged;
}

/*
 * "text" points to an opening bracket.  Returns the text after the matching closing bracket, or NULL
 * if there is none.
 */
static const char *
skip_brackets(const char *text, char closing)
{
	char		opening = *text;

	for (int depth = 0; text != NULL && *text != '\0'; text += text != NULL)
	{
		if (*text == '\\' && text[1] != '\0')
			text++;
		else if (*text == '\'' || *text == '"')
			text = strchr(text + 1, *text);
		else if ((depth += (*text == opening) - (*text == closing)) == 0)
			return text + 1;
	}
	return NULL;
}

/*
 * Returns the value of ${NAME} or ${NAME:-text}, given what is inside the braces; NULL for an unset
 * ${NAME}. The result is SHELL_UNKNOWN for any other form, and for a default that would need expansion
 * itself.
 */
static const char *
expand_braces(const char *inside, const ShellVariable *variables)
{
	size_t		length = name_length(inside);
	const char *value = shell_words_value(variables, pnstrdup(inside, length));

	if (length > 0 && inside[length] == '\0')
		return value;
	if (length == 0 || strncmp(inside + length, ":-", 2) != 0 || strpbrk(inside, "$`'\"\\~") != NULL)
		return SHELL_UNKNOWN;
	return value != NULL && value[0] != '\0' ? value : inside + length + 2;
}

/*
 * Appends to "word" the value of the expansion that begins with the "$" or "`" at "text".  Returns the
 * text after the expansion, or NULL if the expansion is not closed.
 */
static const char *
expand(StringInfo word, const char *text, const ShellVariable *variables, bool is_quoted)
{
	const char *value = SHELL_UNKNOWN;
	const char *end = text + 2;

	if (text[0] == '`')
		end = strchr(text + 1, '`') != NULL ? strchr(text + 1, '`') + 1 : NULL;
	else if (text[1] == '(')
		end = skip_brackets(text + 1, ')');
	else if (text[1] == '{')
	{
		if ((end = skip_brackets(text + 1, '}')) != NULL)
			value = expand_braces(pnstrdup(text + 2, end - text - 3), variables);
	}
	else if (name_length(text + 1) > 0)
	{
		end = text + 1 + name_length(text + 1);
		value = shell_words_value(variables, pnstrdup(text + 1, end - text - 1));
	}
	else if (!is_one_of(text[1], DIGITS "$?!#*@-"))
		end = text + 1;

	for (; value != NULL && *value != '\0'; value++)
		appendStringInfoChar(word, !is_quoted && is_one_of(*value, BLANKS "\n") ? SHELL_BREAK[0] : *value);
	return end;
}

/*
 * Returns whether the shell would expand a tilde that follows "word".  It does so at the start of a
 * word, and after the "=" or a ":" in an assignment.
 */
static bool
may_expand_tilde(const StringInfoData *word)
{
	return word->len == 0 || (shell_words_is_assignment(word->data) && is_one_of(word->data[word->len - 1], "=:"));
}

/*
 * Returns whether "text" begins with a character that makes a word a file name pattern or a brace
 * expansion.  The "[" or "[[" of a test and the "{" of a group do not, since they are words of their
 * own.
 */
static bool
begins_pattern(const char *text)
{
	return is_one_of(*text, "*?") || (is_one_of(*text, "[{") && !is_one_of(text[1], BLANKS "[\n"));
}

/*
 * Appends the word that begins at "text" to "word", with quotes removed and variables expanded.
 * Returns the text after the word, or NULL if a quote or an expansion is not closed.
 */
static const char *
read_word(StringInfo word, const char *text, const ShellVariable *variables)
{
	const char *home = shell_words_value(variables, "HOME");
	char		quote = '\0';

	while (text != NULL && *text != '\0' && (quote != '\0' || !is_one_of(*text, BLANKS OPERATORS "<>")))
	{
		if (quote != '\0' ? *text == quote : is_one_of(*text, "'\""))
			quote = quote != '\0' ? '\0' : *text;
		else if (quote == '\'')
			appendStringInfoChar(word, *text);
		else if (*text == '\\' && (quote != '\0' ? is_one_of(text[1], "$`\"\\\n") : text[1] != '\0'))
		{
			if (*++text != '\n')
				appendStringInfoChar(word, *text);
		}
		else if (is_one_of(*text, "$`"))
		{
			text = expand(word, text, variables, quote != '\0');
			continue;
		}
		else if (quote == '\0' && *text == '~' && may_expand_tilde(word))
			appendStringInfoString(word, text[1] == '/' && home != NULL ? home : SHELL_UNKNOWN);
		else if (quote == '\0' && begins_pattern(text))
			appendStringInfoString(word, SHELL_UNKNOWN);
		else
			appendStringInfoChar(word, *text);
		text++;
	}
	return quote == '\0' ? text : NULL;
}

ShellToken
shell_words_next(const char **rest, const ShellVariable *variables)
{
	const char *text = *rest + strspn(*rest, BLANKS);
	ShellTokenKind kind = SHELL_WORD;
	StringInfoData word;

	initStringInfo(&word);
	if (*text == '#')
		text += strcspn(text, "\n");
	if (*text == '\0')
		kind = SHELL_END;
	else if (is_one_of(*text, OPERATORS))
	{
		kind = strncmp(text, "((", 2) == 0 ? SHELL_UNREADABLE : SHELL_OPERATOR;
		appendBinaryStringInfo(&word, text, is_one_of(*text, "&|") && text[1] == text[0] ? 2 : 1);
		text += word.len;
	}
	else if (is_one_of(text[strspn(text, DIGITS)], "<>"))
	{
		/*
		 * Read a redirection.  A here-document counts as unreadable, because
		 * its lines would otherwise be taken for commands.
		 */
		text += strspn(text, DIGITS);
		kind = strncmp(text, "<<", 2) == 0 ? SHELL_UNREADABLE : SHELL_REDIRECTION;
		text += strspn(text, "<>&|");
		text = read_word(&word, text + strspn(text, BLANKS), variables);
		if (word.len == 0)
			kind = SHELL_UNREADABLE;
	}
	else
		text = read_word(&word, text, variables);

	*rest = text != NULL ? text : "";
	return (ShellToken)
	{
		text != NULL ? kind : SHELL_UNREADABLE, word.data
	};
}
