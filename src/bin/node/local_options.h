/*-------------------------------------------------------------------------
 *
 * local_options.h
 *		The options of the commands that work on a server of this host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCAL_OPTIONS_H
#define CTL_LOCAL_OPTIONS_H

#include "fe_utils/simple_list.h"

/* Which commands have an option; beside the flags of main.c. */
#define TAKES_SERVER	0x10000 /* all that work on a local server */
#define TAKES_SETUP		0x20000 /* init and join */
#define TAKES_INIT		0x40000
#define TAKES_JOIN		0x80000
#define TAKES_ROLE		0x100000
#define TAKES_ADDRESS	0x200000
#define TAKES_PRIMARY	0x400000	/* -h and -p */

typedef struct CtlLocalOptions
{
	/* Which server; NULL: not given */
	const char *directory;
	const char *cluster;		/* Debian's, such as 15/main */
	const char *unit;			/* of systemd */
	const char *superuser;

	/* Of init and join; NULL or 0: not given */
	const char *address;
	int			pg_port;
	int			udp_port;
	const char *http_address;
	const char *node_directory;
	SimpleStringList settings;	/* NAME=VALUE */

	/* Of init */
	SimpleStringList networks;
	bool		force;
	bool		discard_unlogged;

	/* Of join */
	const char *join_file;
	const char *hosts;
	const char *ports;
	const char *role;
	int			replaced_id;	/* -1: not given */
	bool		replace_data;
	SimpleStringList tablespace_mappings;
} CtlLocalOptions;

/* Returns "others", which ends with an empty entry, followed by these options. */
struct option;
extern const struct option *ctl_local_options_append(const struct option *others);

/* Takes what getopt_long() has returned.  False if it is unknown, or invalid, which is logged. */
extern bool ctl_local_options_read(CtlLocalOptions *options, int code, const char *value);

/* The name of an option that was read, but is not among these TAKES_ flags; NULL if none. */
extern const char *ctl_local_options_surplus(int taken);

extern void ctl_local_options_help(void);

#endif							/* CTL_LOCAL_OPTIONS_H */
