/*-------------------------------------------------------------------------
 *
 * local.h
 *		A server of this host: finds it and its programs, and starts and stops it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCAL_H
#define CTL_LOCAL_H

#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/server/config_editor.h"
#include "common/server_files.h"

/* The node directory, if it has to be in the data directory. */
#define INNER_NODE_DIRECTORY	"pg_leader.node"

/* A private server leaves no trace outside its host, not even in an archive, so its data can be discarded. */
#define CTL_NO_TCP_OPTION		"--listen_addresses="
#define CTL_PRIVATE_OPTIONS		CTL_NO_TCP_OPTION " --archive_command= --archive_library= --pg_leader.http_address= --pg_leader.on_leader_change="

/* All paths are absolute, and none need exist. */
typedef struct CtlLocal
{
	char	   *data_directory;
	char	   *config_directory;
	char	   *node_directory; /* secrets and state */
	char	   *configured_node_directory;	/* NULL: none */
	char	   *log_file;
	char	   *cluster;		/* Debian's "15/main"; NULL: none */
	char	   *unit;			/* NULL: systemd does not run it */
	const char *superuser;		/* NULL: libpq's default */
	SimpleStringList former_options;	/* of the server that was found
										 * running */
	SimpleStringList start_options; /* for its starts, unless systemd makes
									 * them */
	bool		is_private;
	bool		is_locked;
	bool		has_copied_configuration;	/* of another node of this host */
	int			version;		/* major; 0: not known yet */
	char	   *bin_directory;	/* see ctl_local_find_programs() */
} CtlLocal;

/*
 * From here on the program runs as the server's owner, in the root directory.  Fails if
 * the caller could not change the server's files.
 */
extern CtlLocal *ctl_local_find(const CtlLocalOptions *options);

/* The same for a caller that neither starts nor stops the server. */
extern CtlLocal *ctl_local_find_to_read(const CtlLocalOptions *options);

/* The configuration directories of all Debian clusters. */
extern SimpleStringList ctl_local_list_debian(void);

/* Part of finding it, and to be repeated if the data directory has been exchanged. */
extern void ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options);

/* Finds PostgreSQL's programs of that major version, or with 0 of any, beside pg_leader. */
extern void ctl_local_find_programs(CtlLocal *local, int version);

extern char *ctl_local_program(const CtlLocal *local, const char *name);

/* Keeps other commands away until this one ends, if the node directory exists. */
extern void ctl_local_lock(CtlLocal *local);

/*
 * Fails unless the caller could stop the server, and start it with the files that it has now.
 * Takes the lock.
 */
extern void ctl_local_check(CtlLocal *local, bool dry_run);

/* Fails unless that is the postgresql.conf which the command would edit. */
extern void ctl_local_check_config_file(const CtlLocal *local, const char *used);

/* The first change of every command: makes the node directory. */
extern void ctl_local_begin_changes(CtlLocal *local, const char *command);

/* A file of the data directory, and of the node directory. */
extern char *ctl_local_data_file(const CtlLocal *local, const char *name);
extern char *ctl_local_node_file(const CtlLocal *local, const char *name);

/*
 * A primary or witness has a standby.signal too, which only counts without pg_leader (see
 * failover/guard/standby_signal.h).  The first ignores such a guard, and the second removes it.
 */
extern bool ctl_local_is_standby(const CtlLocal *local);
extern void ctl_local_remove_guard(const CtlLocal *local);

extern CtlEditor *ctl_local_editor(const CtlLocal *local);

/* The file that a setting such as hba_file names, or else that one beside postgresql.conf. */
extern char *ctl_local_config_file(const CtlLocal *local, const char *setting, const char *name);

/* The value in a line of pg_controldata's output, such as "Database cluster state". */
extern char *ctl_local_control(const CtlLocal *local, const char *label);

extern bool ctl_local_is_running(const CtlLocal *local);

/* For a caller that sees no postmaster.  Fails if locks show that a server runs nevertheless. */
extern void ctl_local_refuse_hidden_server(const CtlLocal *local);

/* Does it run, but not accept connections yet? */
extern bool ctl_local_is_starting(const CtlLocal *local);

/* Its port: the one in use if it runs, else the one that a start would use. */
extern int	ctl_local_port(const CtlLocal *local);

/* Its socket directory, or else an address, if it runs. */
extern const char *ctl_local_host(const CtlLocal *local);

/* Unless it runs already.  It may not accept connections yet. */
extern void ctl_local_start(const CtlLocal *local);

/*
 * The same for a node that has to tell what it is, before there is a plan.  It keeps running
 * after a failure, as it may have been elected.  A dry run fails instead.
 */
extern void ctl_local_start_member(const CtlLocal *local, bool dry_run);

/* Fails if a stop would end a container.  A command that needs a stop asks before its first change. */
extern void ctl_local_check_stop(const CtlLocal *local);

/* In fast mode, if it runs. */
extern void ctl_local_stop(const CtlLocal *local);

/* If the command fails, the server runs or not as it does now, once all later steps are undone. */
extern void ctl_local_restore_on_failure(CtlLocal *local);

extern void ctl_local_reload(const CtlLocal *local);

/* Fails, with the end of its log, unless the server runs. */
extern void ctl_local_check_running(const CtlLocal *local);

/* As a superuser, by its socket if it has one.  NULL and *error if that fails. */
extern PGconn *ctl_local_try_connect(const CtlLocal *local, const char *database, char **error);

/* The same for the database "postgres", but waits while the server starts, or else fails. */
extern PGconn *ctl_local_connect(const CtlLocal *local);

#endif							/* CTL_LOCAL_H */
