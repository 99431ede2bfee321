/*-------------------------------------------------------------------------
 *
 * syntax.h
 *		The commands and options of pg_leaderctl.
 *
 * Two tables define the command line.  arguments.c parses it by these tables,
 * and help.c prints them.  The completion for bash reads that help, and a
 * test compares the reference, which is also the man page, with it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SYNTAX_H
#define CTL_SYNTAX_H

#include "bin/ctl.h"
#include "getopt_long.h"

#define NODE_LIMIT_DEFAULT_S	3
#define WATCH_DEFAULT_S			2
#define PAUSE_DEFAULT_S			5
#define SECONDS_MAX				86400

/* systemd forces a reboot after 30 minutes, and the server has to stop cleanly before that. */
#define STOP_IN_TURN_MAX		1500

/* What a command works on. */
typedef enum CtlScope
{
	CTL_SCOPE_CLUSTER,			/* all members */
	CTL_SCOPE_SERVERS,			/* the servers that it is given */
	CTL_SCOPE_HOST,				/* a server of this host, and its files */
	CTL_SCOPE_CONTAINER,		/* the server that this process becomes */
	CTL_SCOPE_FILE
} CtlScope;

/* What follows a command's name. */
typedef enum CtlOperand
{
	CTL_OPERAND_NONE,
	CTL_OPERAND_NODE,
	CTL_OPERAND_OPTIONAL_NODE,
	CTL_OPERAND_ADDRESS,
	CTL_OPERAND_COPIES,
	CTL_OPERAND_WORDS			/* any number of words; none is taken for a
								 * connection string */
} CtlOperand;

typedef struct CtlCommand
{
	const char *name;
	CtlExit		(*run) (Ctl *ctl);
	CtlScope	scope;
	CtlOperand	operand;
	const char *forms;			/* the operands for the help, one form in each
								 * line */
	const char *options;		/* its options besides those of its scope,
								 * separated by blanks */
	const char *summary;
	const char *details;		/* a paragraph for the command's own help; may
								 * be NULL */
} CtlCommand;

/* The codes of the options that have no single letter. */
enum
{
	OPTION_ADDRESS = 1000, OPTION_ALLOW, OPTION_CLUSTER, OPTION_CONFIG, OPTION_DISCARD_UNLOGGED,
	OPTION_DRY_RUN, OPTION_FOR, OPTION_HELP, OPTION_HTTP_ADDRESS, OPTION_JSON,
	OPTION_LIMIT, OPTION_NODE, OPTION_NODE_DIRECTORY, OPTION_PAUSE_TIMEOUT, OPTION_PG_PORT,
	OPTION_PGBOUNCER, OPTION_PGBOUNCER_COMMAND, OPTION_PGBOUNCER_FILE, OPTION_REPLACE,
	OPTION_REPLACE_DATA, OPTION_ROLE, OPTION_SET, OPTION_TABLESPACE_MAPPING, OPTION_TIMEOUT,
	OPTION_UDP_PORT, OPTION_UNIT, OPTION_WATCH, OPTION_YES, OPTION_AUTO_RESTART, OPTION_SSLCERT,
	OPTION_SSLKEY, OPTION_SSLMODE, OPTION_SSLROOTCERT, OPTION_VERBOSE, OPTION_WALDIR,
	OPTION_PENDING, OPTION_ZONE, OPTION_NAME, OPTION_UNDO, OPTION_NODES, OPTION_SECRET_FILE,
	OPTION_IN_TURN, OPTION_STOP_IN_TURN
};

typedef struct CtlOption
{
	const char *name;
	int			code;
	const char *value;			/* "", "=WHAT" or "[=WHAT]" */
	const char *help;
} CtlOption;

/* The tables of the commands and the options.  Each ends with a row whose name is NULL. */
extern const CtlCommand ctl_syntax_commands[];
extern const CtlOption ctl_syntax_options[];

/*
 * These look up a command by its name, or an option by its code, and return
 * NULL if there is none.
 */
extern const CtlCommand *ctl_syntax_find_command(const char *name);
extern const CtlOption *ctl_syntax_find_option(int code);

/* Returns a hint on what to use instead of a command of patronictl, or NULL for any other name. */
extern const char *ctl_syntax_find_pointer(const char *name);

/* Does the command accept this option? */
extern bool ctl_syntax_takes(const CtlCommand *command, const CtlOption *option);

/* Does the option go with a call that has --nodes, or with one that lacks it? */
extern bool ctl_syntax_fits_list(const CtlOption *option, bool has_list);

/* Returns the table of all long options for getopt_long(), allocated. */
extern struct option *ctl_syntax_long_options(void);

#endif							/* CTL_SYNTAX_H */
