/*-------------------------------------------------------------------------
 *
 * local.h
 *		A server of this host: finds it, runs its programs, starts and stops it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCAL_H
#define CTL_LOCAL_H

#include "bin/ctl.h"
#include "bin/node/config_editor.h"
#include "bin/node/sql.h"
#include "common/server_files.h"

#define PROGRAM_AS_ROOT		0x01	/* if root has started us */
#define PROGRAM_C_LOCALE	0x02	/* its output is to be parsed */

/*
 * The arguments end with NULL; the first is looked for in PATH.  Returns whether the
 * program succeeded.  All that it prints goes to *output, or to our own streams if
 * "output" is NULL.  It is ended if we are.
 */
extern bool ctl_program_run(const char *const *arguments, int flags, char **output);

/* The same with a file as its standard input. */
extern bool ctl_program_feed(const char *const *arguments, const char *input, char **output);

/* In the node directory. */
#define NODE_OWNER_FILE		"data_directory"
#define NODE_JOIN_FILE		"cluster.join"
#define NODE_PASSWORD_FILE	"pgpass"
#define NODE_SECRET_FILE	"secret"
#define NODE_STATE			"state"

/* The node directory, if it has to be in the data directory. */
#define INNER_NODE_DIRECTORY	"pg_leader.node"

/* All paths are absolute, and none need exist. */
typedef struct CtlLocal
{
	char	   *data_directory;
	char	   *config_directory;
	char	   *node_directory; /* secrets and state */
	char	   *log_file;
	char	   *cluster;		/* Debian's "15/main"; NULL: none */
	char	   *unit;			/* NULL: systemd does not run it */
	const char *superuser;		/* NULL: libpq's default */
	const char *start_options;	/* for the next start by pg_ctl, or NULL */
	bool		has_copied_configuration;	/* of another node of this host */
	int			version;		/* major; 0: there is no database yet */
	char	   *bin_directory;	/* see ctl_local_find_programs() */
} CtlLocal;

/*
 * From here on the program runs as the server's owner, in the root directory.  Fails if
 * the caller could not change the server's files.
 */
extern CtlLocal *ctl_local_find(const CtlLocalOptions *options);

/* Finds PostgreSQL's programs of that major version, or with 0 of any, beside pg_leader. */
extern void ctl_local_find_programs(CtlLocal *local, int version);

extern char *ctl_local_program(const CtlLocal *local, const char *name);

/* Makes the node directory, and keeps other commands away until this one ends. */
extern void ctl_local_lock(const CtlLocal *local);

/* A file of the data directory, and of the node directory. */
extern char *ctl_local_data_file(const CtlLocal *local, const char *name);
extern char *ctl_local_node_file(const CtlLocal *local, const char *name);

/*
 * A primary or witness has a standby.signal too, which only counts without pg_leader (see
 * failover/settings/standby_signal.h).  The first ignores such a guard, and the second removes it.
 */
extern bool ctl_local_is_standby(const CtlLocal *local);
extern void ctl_local_remove_guard(const CtlLocal *local);

extern CtlEditor *ctl_local_editor(const CtlLocal *local);

/* The file that a setting such as hba_file names, or else that one beside postgresql.conf. */
extern char *ctl_local_config_file(const CtlLocal *local, const char *setting, const char *name);

/* The value in a line of pg_controldata's output, such as "Database cluster state". */
extern char *ctl_local_control(const CtlLocal *local, const char *label);

/* Fails unless the caller may start and stop the server.  Call it before any change. */
extern void ctl_local_check_rights(const CtlLocal *local);

/* Fails if the server would not accept its configuration files. */
extern void ctl_local_check_files(const CtlLocal *local);

extern bool ctl_local_is_running(const CtlLocal *local);

/* Does it run, but not accept connections yet? */
extern bool ctl_local_is_starting(const CtlLocal *local);

/* Its port: the one in use if it runs, else the one that a start would use. */
extern int	ctl_local_port(const CtlLocal *local);

/* Unless it runs already.  It may not accept connections yet. */
extern void ctl_local_start(const CtlLocal *local);

/* In fast mode, if it runs.  The next start continues its log file. */
extern void ctl_local_stop(CtlLocal *local);

extern void ctl_local_reload(const CtlLocal *local);

/* Fails, with the end of its log, unless the server runs. */
extern void ctl_local_check_running(const CtlLocal *local);

/* As a superuser, by its socket if it has one.  NULL and *error if that fails. */
extern PGconn *ctl_local_try_connect(const CtlLocal *local, const char *database, char **error);

/* The same for the database "postgres", but waits while the server starts, or else fails. */
extern PGconn *ctl_local_connect(const CtlLocal *local);

#endif							/* CTL_LOCAL_H */
