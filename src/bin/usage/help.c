/*-------------------------------------------------------------------------
 *
 * help.c
 *		Prints the help of pg_leaderctl, from the tables of syntax.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>

#include "bin/output/table.h"
#include "bin/usage/help.h"
#include "bin/usage/syntax.h"

/*
 * The headings in the list of commands, as in the reference.  Each group
 * extends to the first command of the next.
 */
static const struct
{
	const char *first;
	const char *title;
}			groups[] = {

	{"list", "Commands that show the cluster"},
	{"switchover", "Commands that operate the cluster"},
	{"setup", "Commands that set up a server"},
	{"nodes", "Commands for the membership"},
	{"status", "Commands for the election"},
	{"store-membership", "Commands for a fixed list of nodes"},
};

/* The commands of the summary, which has to fit on a screen of 24 lines. */
static const char *const daily[] = {
	"list", "check", "history", "switchover", "config", "restart", "pause", "resume", "setup", "recover", "reinit",
	"remove", "upgrade"
};

#define WIDTH			79
#define COMMAND_WIDTH	17
#define OPTION_WIDTH	29

/*
 * Prints a term, and its description folded at column "indent".  A long term
 * gets a line of its own.
 */
static void
print_entry(const char *term, int indent, const char *text)
{
	if (strlen(term) + 2 > indent)
		printf("%s\n%*s", term, indent, "");
	else
		printf("%-*s", indent, term);
	ctl_table_print_folded(stdout, text, indent, indent, WIDTH);
}

static void
print_paragraph(const char *text)
{
	printf("\n");
	ctl_table_print_folded(stdout, text, 0, 0, WIDTH);
}

/*
 * Does the command take a connection string?  That is also true of NULL, which
 * stands for the whole program.
 */
static bool
asks_servers(const CtlCommand *command)
{
	return !command || ctl_syntax_takes(command, ctl_syntax_find_option('d'));
}

static void
introduce_program(void)
{
	printf("pg_leaderctl sets up, shows and changes a pg_leader cluster.\n\n"
		   "Usage:\n"
		   "  pg_leaderctl [OPTION]... COMMAND [CONNECTION-STRING]\n");
}

void
ctl_help_print_summary(void)
{
	introduce_program();
	printf("\nCommands of daily work:\n");
	for (size_t i = 0; i < lengthof(daily); i++)
		print_entry(psprintf("  %s", daily[i]), COMMAND_WIDTH, ctl_syntax_find_command(daily[i])->summary);
	printf("\nOn a node's host, root and the server's owner need no connection options.\n"
		   "\"pg_leaderctl help COMMAND\" describes one command and its options.\n"
		   "\"pg_leaderctl --help=all\" lists all commands and options.\n");
}

static void
describe_program(void)
{
	introduce_program();
	for (const CtlCommand *command = ctl_syntax_commands; command->name; command++)
	{
		for (size_t i = 0; i < lengthof(groups); i++)
		{
			if (strcmp(groups[i].first, command->name) == 0)
				printf("\n%s:\n", groups[i].title);
		}
		print_entry(psprintf("  %s%s%s", command->name, command->forms[0] != '\0' ? " " : "",
							 strchr(command->forms, '\n') ? "..." : command->forms), COMMAND_WIDTH, command->summary);
	}
}

static void
describe_command(const CtlCommand *command)
{
	char	   *forms = pg_strdup(command->forms);

	printf("%c%s.\n\nUsage:\n", pg_ascii_toupper(command->summary[0]), command->summary + 1);
	while (forms)
		printf("  pg_leaderctl %s [OPTION]...%s%s%s\n", command->name, command->forms[0] != '\0' ? " " : "",
			   strsep(&forms, "\n"),
			   asks_servers(command) && command->operand != CTL_OPERAND_WORDS ? " [CONNECTION-STRING]" : "");
	if (strstr(command->forms, "NODE"))
		print_paragraph("NODE is the name or the ID of a node.");
	if (command->details)
		print_paragraph(command->details);
}

void
ctl_help_print(const CtlCommand *command)
{
	if (command)
		describe_command(command);
	else
		describe_program();
	printf("\nOptions:\n");
	for (const CtlOption *option = ctl_syntax_options; option->name; option++)
	{
		int			letter = option->code == OPTION_HELP ? '?' : option->code;

		if (!command || ctl_syntax_takes(command, option))
			print_entry(psprintf("  %3s --%s%s", letter <= CHAR_MAX ? psprintf("-%c,", letter) : "", option->name,
								 option->value),
						OPTION_WIDTH, option->help);
	}
	if (asks_servers(command))
		print_paragraph("On a node's host, root and the server's owner need no connection options.  "
						"Other parameters come from PGHOST, PGPORT, PGSERVICE and the other environment variables of "
						"libpq.  "
						"There is no password prompt: use a password file.");
	if (!command)
		printf("\nExit status:\n"
			   "  0  yes, or done\n"
			   "  1  no, refused, timed out, or not all is well\n"
			   "  2  unknown: a server that had to answer did not respond\n"
			   "  3  wrong usage: nothing was done\n\n"
			   "\"pg_leaderctl help COMMAND\" describes one command and its options.\n");
}
