/*-------------------------------------------------------------------------
 *
 * shell_needs.c
 *		Finds the programs, files and directories that a shell command, such as archive_command,
 *		needs.
 *
 * A command needs the first word of each simple command, the program that a wrapper such as env or
 * sudo starts, the script of an interpreter, and the directories to or from which it copies.
 *
 * A false alarm would lower the rank of a good node, so anything uncertain is left out.  A word is
 * skipped if its value would be known only when the command runs.  Parsing stops at syntax that this
 * file does not understand, and at the point where the command begins to choose its programs by what
 * the host has.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "failover/fit/shell_needs.h"
#include "process/shell_words.h"

/* The directories that shells search if PATH is not set. sudo usually replaces PATH by the same. */
#define STANDARD_PATH	"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin"

#define WORDS_MAX		256
#define DEPTH_MAX		8

/* Sets of words, for is_in().  Each word has a space on both sides. */
#define KEYWORDS		" ! { } if then else elif fi while until do done "
#define NOT_FOLLOWED	" case for select function alias coproc "
#define PLAIN_BUILTINS	" : echo printf true false pwd set shift trap umask ulimit wait kill times jobs " \
						"break continue shopt "
#define ASSIGNING		" export readonly local declare typeset "
#define UNSETTLING		" . source eval read unset getopts let "
#define TESTS			" test [ [[ "
#define HOST_TESTS		" -x -d = == != =~ -n -z "
#define PROGRAM_TESTS	" type which hash "
#define SHELLS			" sh bash dash ash ksh "
#define INTERPRETERS	" python python2 python3 perl ruby zsh "
#define COPIERS			" cp mv ln cat cmp tee rsync gzip gunzip zcat pigz bzip2 bunzip2 xz unxz lz4 zstd unzstd "
#define DIRECTORY_MAKERS " mkdir install mount "
#define LONG_OPTIONS	" --user= --group= --signal= --kill-after= --adjustment= --class= --wait= --timeout= " \
						"--preserve-env= --preserve-env --non-interactive --foreground --preserve-status --nonblock "

/*
 * Describes a wrapper: a program, such as env or sudo, that starts the program named in its arguments.
 */
typedef struct Wrapper
{
	const char *name;
	const char *plain_options;	/* letters of its options without a value; an
								 * option in neither string stops the parsing
								 * of its arguments */
	const char *value_options;
	int			operands;		/* number of arguments between the options and
								 * the program */
} Wrapper;

static const Wrapper wrappers[] = {
	{"exec", "", "a"}, {"command", "", ""}, {"time", "pv", "fo"},
	{"env", "iv", "u"}, {"envdir", "", "", 1},
	{"sudo", "EHinPS", "gu"}, {"doas", "n", "u"}, {"runuser", "", "gu"},
	{"nice", "0123456789", "n"}, {"ionice", "t", "cn"}, {"chrt", "bfior", "", 1}, {"taskset", "ac", "", 1},
	{"timeout", "v", "ks", 1}, {"flock", "enosx", "Ew", 1},
	{"nohup", "", ""}, {"setsid", "fw", ""}, {"stdbuf", "", "eio"}, {"chronic", "ev", ""}, {"nocache", "", "n"}
};

/* The context in which a command would be started, as far as it is known. */
typedef struct Scope
{
	const ShellVariable *variables;
	bool		has_moved;		/* the working directory may have changed, so
								 * relative paths cannot be checked */
	bool		as_other_user;
	int			depth;			/* number of nested shells */
} Scope;

/* The state of the parser for one whole command. */
typedef struct Reader
{
	ShellNeed  *needs;
	const char *rest;			/* the text of the line after the current
								 * command */
	bool		has_branched;	/* the current command is conditional, and
								 * might not be run */
	bool		makes_directories;
	bool		is_done;
} Reader;

static void read_line(Reader *reader, Scope scope, const char *line);

/* Returns whether "word" is in "set", a string in which each word has a space on both sides. */
static bool
is_in(const char *word, const char *set)
{
	return strchr(word, ' ') == NULL && strstr(set, psprintf(" %s ", word)) != NULL;
}

static const char *
base_name(const char *path)
{
	return strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
}

/* ----------
 * Needs
 * ----------
 */

/*
 * Appends a program, file or directory that the parsed shell command needs to the reader's list,
 * unless the list has it already, or its name is not fully known, or it is a relative path and the
 * working directory may have changed.
 */
static void
add_need(Reader *reader, const Scope *scope, ShellNeedKind kind, const char *name, const char *search_path)
{
	ShellNeed **end = &reader->needs;
	bool		is_searched = search_path != NULL && strchr(name, '/') == NULL;

	if (!shell_words_is_known(name) || (scope->has_moved && name[0] != '/' && !is_searched))
		return;
	for (; *end != NULL; end = &(*end)->next)
	{
		if ((*end)->kind == kind && strcmp((*end)->name, name) == 0)
			return;
	}
	*end = palloc(sizeof(ShellNeed));
	**end = (ShellNeed)
	{
		kind, name, search_path, scope->as_other_user
	};
}

/*
 * Records that the parsed shell command needs a program, along with the PATH in which the shell would
 * search it.  Nothing is recorded if the program has to be searched and that PATH is not known.
 */
static void
need_program(Reader *reader, const Scope *scope, const char *name)
{
	const char *path = shell_words_value(scope->variables, "PATH");

	path = path == NULL ? STANDARD_PATH : scope->as_other_user ? psprintf("%s:" STANDARD_PATH, path) : path;
	if (!shell_words_is_known(path) || (scope->has_moved && (path[0] != '/' || strstr(path, ":.") != NULL)))
		path = NULL;

	/*
	 * If the same program is named again, by another path, after "||", the
	 * command tries several places for it.  No single place is then needed,
	 * and parsing stops.
	 */
	if (strchr(name, '/') != NULL && strstr(reader->rest, "||") != NULL &&
		strstr(reader->rest, psprintf("%s ", base_name(name))) != NULL && strstr(reader->rest, name) == NULL)
		reader->is_done = true;
	else if (strchr(name, '/') != NULL || path != NULL)
		add_need(reader, scope, SHELL_NEEDS_PROGRAM, name, path);
}

/*
 * Records that the parsed shell command needs the script "name", which may be NULL.  Options are
 * skipped.  So are names without a slash, because the interpreter may search for those in PATH.
 */
static void
need_script(Reader *reader, const Scope *scope, const char *name)
{
	if (name != NULL && name[0] != '-' && strchr(name, '/') != NULL)
		add_need(reader, scope, SHELL_NEEDS_FILE, name, NULL);
}

/*
 * Records that the parsed shell command needs the directory of an absolute path, up to the first part
 * that is unknown or a placeholder such as %f.  Nothing is recorded for /dev, or if the command may
 * have created directories.
 */
static void
need_directory_of(Reader *reader, const Scope *scope, const char *path)
{
	char	   *directory = pnstrdup(path, strcspn(path, SHELL_UNKNOWN SHELL_PLACEHOLDER));

	if (directory[0] != '/' || strncmp(directory, "/dev/", strlen("/dev/")) == 0 || reader->makes_directories)
		return;
	*strrchr(directory, '/') = '\0';
	if (strlen(directory) > 0)
		add_need(reader, scope, SHELL_NEEDS_DIRECTORY, directory, NULL);
}

/* ----------
 * Simple commands
 *
 * In these functions, "words" is an array that ends with NULL.
 * ----------
 */

/*
 * Handles a shell command's test of what the host has, such as "test -x program".  If the rest of the
 * line can go on when the test fails, the programs and files that the line names are optional, so
 * parsing stops.  Parsing continues if the whole command fails with the test.
 */
static void
take_test_of_host(Reader *reader)
{
	reader->is_done |= strstr(reader->rest, "||") != NULL || strpbrk(reader->rest, ";\n") != NULL;
}

/*
 * Handles "test", "[" and "[[" in a shell command such as archive_command.  A test that has a
 * placeholder such as %f is about the WAL file, and not about what the host has installed.
 */
static void
take_test(Reader *reader, char **words)
{
	bool		is_of_host = false;

	reader->has_branched = true;
	for (words++; *words != NULL; words++)
	{
		if (strstr(*words, SHELL_PLACEHOLDER) != NULL)
			return;
		is_of_host |= is_in(*words, HOST_TESTS) || (**words == '/' && strstr(reader->rest, *words) != NULL);
	}
	if (is_of_host)
		take_test_of_host(reader);
}

/*
 * If "word" assigns a shell variable, adds that to the known variables in *scope.  A conditional
 * assignment makes the variable's value unknown.
 */
static void
take_assignment(const Reader *reader, Scope *scope, const char *word)
{
	if (shell_words_is_assignment(word))
		scope->variables = shell_words_assign(scope->variables, !reader->has_branched ? word :
											  psprintf("%.*s=" SHELL_UNKNOWN, (int) strcspn(word, "="), word));
}

/*
 * If the command is a builtin of the shell, applies its effect to the parser's state, and to the known
 * variables and working directory in *scope, and returns true.  Returns false for any other command.
 */
static bool
take_builtin(Reader *reader, Scope *scope, char **words)
{
	if (is_in(words[0], NOT_FOLLOWED))
		reader->is_done = true;
	else if (is_in(words[0], " exit return "))
		reader->is_done = !reader->has_branched;
	else if (is_in(words[0], TESTS))
		take_test(reader, words);
	else if (is_in(words[0], PROGRAM_TESTS) || (is_in(words[0], " command ") && words[1] != NULL && words[1][0] == '-'))
		take_test_of_host(reader);
	else if (is_in(words[0], " cd pushd popd "))
		scope->has_moved = true;
	else if (is_in(words[0], ASSIGNING))
	{
		for (int i = 1; words[i] != NULL; i++)
		{
			if (strspn(words[i], SHELL_UNKNOWN) > 0)
				scope->variables = shell_words_forget();
			take_assignment(reader, scope, words[i]);
		}
	}
	else if (is_in(words[0], UNSETTLING))
	{
		if (is_in(words[0], " . source "))
			need_script(reader, scope, words[1]);
		scope->variables = shell_words_forget();
		scope->has_moved = reader->makes_directories = true;
	}
	else if (is_in(words[0], " true : ") && !reader->has_branched)
		reader->is_done = strncmp(reader->rest + strspn(reader->rest, " \t"), "||", 2) == 0;
	else
		return is_in(words[0], PLAIN_BUILTINS);
	return true;
}

/*
 * Handles a nested shell: parses the command line that follows -c, or else records the script as
 * needed.
 */
static void
take_shell(Reader *reader, Scope scope, char **words)
{
	bool		has_line = false;

	for (words++; *words != NULL && **words == '-'; words++)
	{
		/*
		 * A login or interactive shell reads a profile, which may set any
		 * variable.
		 */
		if (strpbrk(*words, "li") != NULL)
			scope.variables = shell_words_forget();
		if ((*words)[1] == '-')
			continue;
		has_line |= strchr(*words, 'c') != NULL;
		if (strpbrk(*words, "oO") != NULL && words[1] != NULL)
			words++;
	}
	if (has_line && *words != NULL)
		read_line(reader, scope, *words);
	else
		need_script(reader, &scope, *words);
}

/*
 * Skips the options of a wrapper, which is a program such as env or sudo that starts another.  Returns
 * the words after them, or NULL if an option is not known or lacks its value.
 */
static char **
skip_options(const Wrapper *wrapper, Scope *scope, char **words)
{
	for (; *words != NULL && **words == '-'; words++)
	{
		const char *last = *words + 1 + strspn(*words + 1, wrapper->plain_options);

		if (strcmp(*words, "--") == 0)
			return words + 1;
		if ((*words)[1] == '-')
		{
			/*
			 * Only known long options are accepted, because the next word may
			 * be the value of an unknown one.
			 */
			if (!is_in(pnstrdup(*words, strcspn(*words, "=") + 1), LONG_OPTIONS))
				return NULL;
			continue;
		}
		if (*last != '\0' && strchr(wrapper->value_options, *last) == NULL)
			return NULL;

		/* "env -i" empties the environment, and "sudo -i" reads a profile. */
		if (is_in(wrapper->name, " env sudo ") && ((*words)[1] == '\0' || memchr(*words, 'i', last - *words) != NULL))
			scope->variables = shell_words_forget();
		if (*last != '\0' && last[1] == '\0' && *++words == NULL)
			return NULL;
	}
	return words;
}

/*
 * Handles the arguments of a wrapper such as env or sudo, and applies their effect on the user and the
 * variables to *scope.  Returns the words of the command that the wrapper starts, or NULL if these
 * cannot be told.
 */
static char **
unwrap(Reader *reader, Scope *scope, const Wrapper *wrapper, char **words)
{
	scope->as_other_user |= is_in(wrapper->name, " sudo doas runuser ");
	if ((words = skip_options(wrapper, scope, words + 1)) == NULL || *words == NULL)
		return NULL;
	if (is_in(wrapper->name, " envdir "))
	{
		add_need(reader, scope, SHELL_NEEDS_DIRECTORY, *words, NULL);
		if (!shell_words_is_known(*words) || access(psprintf("%s/PATH", *words), F_OK) == 0)
			scope->variables = shell_words_forget();
	}
	for (words += wrapper->operands; *words != NULL && shell_words_is_assignment(*words); words++)
		scope->variables = shell_words_assign(scope->variables, *words);
	if (is_in(wrapper->name, " flock ") && *words != NULL && strcmp(*words, "-c") == 0 && words[1] != NULL)
		read_line(reader, *scope, words[1]);
	return *words != NULL && **words != '-' ? words : NULL;
}

/*
 * Records that a command's program is needed, and what its arguments need if it is a shell, an
 * interpreter, a program that copies files, or a wrapper such as env or sudo.
 */
static void
take_program(Reader *reader, Scope scope, char **words)
{
	const char *name = base_name(words[0]);

	if (!is_in(words[0], " exec command time ") && !is_in(words[0], PLAIN_BUILTINS))
		need_program(reader, &scope, words[0]);
	if (reader->is_done)
		return;
	reader->makes_directories |= is_in(name, DIRECTORY_MAKERS);
	if (is_in(name, SHELLS))
		take_shell(reader, scope, words);
	else if (is_in(name, INTERPRETERS))
		need_script(reader, &scope, words[1]);
	else if (is_in(name, TESTS))
		take_test(reader, words);
	else if (is_in(name, COPIERS))
	{
		/*
		 * The directories of absolute paths are needed.  But rsync creates a
		 * missing directory, so there only paths with a placeholder such as
		 * %f count.
		 */
		for (int i = 1; words[i] != NULL; i++)
		{
			reader->makes_directories |= is_in(words[i], " --mkpath --parents ");
			if (!is_in(name, " rsync ") || strstr(words[i], SHELL_PLACEHOLDER) != NULL)
				need_directory_of(reader, &scope, words[i]);
		}
	}
	for (size_t i = 0; i < lengthof(wrappers); i++)
	{
		char	  **wrapped = strcmp(name, wrappers[i].name) == 0 ? unwrap(reader, &scope, &wrappers[i], words) : NULL;

		if (wrapped != NULL)
			take_program(reader, scope, wrapped);
	}
}

/*
 * Handles one simple command of a shell's command line: skips the keywords and applies the assignments
 * before it, and then records the programs and files that it needs.
 */
static void
take_command(Reader *reader, Scope *scope, char **words)
{
	Scope		own = *scope;
	char	  **first;

	for (; *words != NULL && is_in(*words, KEYWORDS); words++)
		reader->has_branched |= !is_in(*words, " { } ");
	for (first = words; *first != NULL && shell_words_is_assignment(*first); first++)
		own.variables = shell_words_assign(own.variables, *first);
	if (*first == NULL)
	{
		for (; *words != NULL; words++)
			take_assignment(reader, scope, *words);
	}
	else if (!take_builtin(reader, scope, first))
		take_program(reader, own, first);
}

/* ----------
 * Lines
 * ----------
 */

/*
 * Splits "text" at the white space that came from unquoted variables, and appends the resulting words,
 * which may be none, to the "count" words in the array.  An assignment is not split.  Returns the new
 * number of words.
 */
static int
append_words(char **words, int count, char *text)
{
	bool		is_assignment = shell_words_is_assignment(text);

	while (text != NULL && count < WORDS_MAX)
	{
		char	   *word = strsep(&text, is_assignment ? "" : SHELL_BREAK);

		if (word[0] != '\0')
			words[count++] = word;
	}
	return count;
}

/*
 * Parses one simple shell command from *line, records the programs and files that it needs, and
 * advances *line.  Returns the token that ends the command.
 */
static ShellToken
read_command(Reader *reader, Scope *scope, const char **line)
{
	char	  **words = palloc0((WORDS_MAX + 1) * sizeof(char *));
	const char *files[WORDS_MAX];
	int			word_count = 0;
	int			file_count = 0;
	bool		is_in_brackets = false; /* within bash's [[ ]], where
										 * operators are plain words */
	ShellToken	token;

	for (;;)
	{
		reader->rest = *line;
		token = shell_words_next(line, scope->variables);
		if (token.kind == SHELL_REDIRECTION && file_count < WORDS_MAX)
			files[file_count++] = token.text;
		else if (token.kind == SHELL_WORD || (token.kind == SHELL_OPERATOR && is_in_brackets))
		{
			is_in_brackets = is_in_brackets ? strcmp(token.text, "]]") != 0 : strcmp(token.text, "[[") == 0;
			word_count = append_words(words, word_count, token.text);
		}
		else
			break;
	}

	/*
	 * Stop at syntax that is not understood.  That includes the definition of
	 * a function, which begins with a name before a parenthesis.
	 */
	reader->is_done |= token.kind == SHELL_UNREADABLE ||
		(strcmp(token.text, "(") == 0 && word_count > 0 && !is_in(words[word_count - 1], KEYWORDS));
	if (!reader->is_done)
		take_command(reader, scope, words);
	for (int i = 0; i < file_count && !reader->is_done; i++)
		need_directory_of(reader, scope, files[i]);
	return token;
}

/*
 * Parses a shell's command line, and records the programs and files that each of its simple commands
 * needs.
 */
static void
read_line(Reader *reader, Scope scope, const char *line)
{
	if (++scope.depth > DEPTH_MAX)
		return;
	while (!reader->is_done)
	{
		ShellToken	end = read_command(reader, &scope, &line);

		if (end.kind == SHELL_END)
			return;
		reader->has_branched |= strcmp(end.text, "||") == 0;
	}
}

const ShellNeed *
shell_needs_find(const char *command, char *const *environment)
{
	Reader		reader = {0};
	Scope		scope = {.variables = environment == NULL ? shell_words_forget() : NULL};

	for (; environment != NULL && *environment != NULL; environment++)
	{
		if (shell_words_is_assignment(*environment))
			scope.variables = shell_words_assign(scope.variables, *environment);
	}
	read_line(&reader, scope, shell_words_flag_placeholders(command));
	return reader.needs;
}
