/*-------------------------------------------------------------------------
 *
 * local.h
 *		Finds a server of this host: its directories and its files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCAL_H
#define CTL_LOCAL_H

#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/server/config_editor.h"
#include "bin/server/node_directory.h"
#include "common/server_files.h"

/*
 * The work directory of "upgrade" in the data directory, whose name backups and rewinds skip, and the file that
 * exists while an upgrade is unfinished.
 */
#define UPGRADE_DIRECTORY		UPGRADE_PARENT "/pgsql_tmp.work"
#define UPGRADE_RECORD_FILE		UPGRADE_DIRECTORY "/record"

/*
 * Options that start a server "privately": without TCP, archiving, HTTP or the hook.  Such a server leaves no
 * trace outside its host, so its data can still be discarded.
 */
#define CTL_NO_TCP_OPTION		"--listen_addresses="
#define CTL_PRIVATE_OPTIONS \
CTL_NO_TCP_OPTION " --archive_command= --archive_library= --pg_leader.http_address= --pg_leader.on_leader_change="

/*
 * A setting that an unfinished "leave" has written, with the role in which the server leaves.  Being a setting, it is
 * written atomically with the removal of pg_leader from shared_preload_libraries.
 */
#define LEAVING_SETTING			"pg_leaderctl.leaving"

/* A server of this host.  All paths are absolute, and none of them need exist. */
typedef struct CtlLocal
{
	char	   *data_directory;
	char	   *config_directory;
	char	   *named_directory;	/* that, with its links not resolved; or
									 * NULL */
	char	   *node_directory; /* holds the node's secrets and state */
	char	   *configured_node_directory;	/* the node directory that the
											 * configuration uses; NULL if
											 * none */
	char	   *log_file;
	char	   *cluster;		/* Debian's name, such as "15/main"; or NULL */
	char	   *unit;			/* the systemd unit that runs it, or NULL */
	const char *superuser;		/* role to connect as; NULL for libpq's
								 * default */
	SimpleStringList former_options;	/* the options that the server was
										 * found running with */
	SimpleStringList last_options;	/* the same, even if it has stopped */
	SimpleStringList start_options; /* the options to start it with, unless
									 * systemd starts it */
	void		(*while_starting) (void *); /* see ctl_unit_start(); or NULL */
	void	   *while_starting_argument;
	const char *control_hint;	/* for an unreadable control file, or NULL */
	bool		is_private;
	bool		is_outside_cluster; /* its start options keep it from being a
									 * node */
	bool		is_locked;
	bool		has_copied_configuration;	/* its configuration was copied
											 * from another node of this host */
	int			version;		/* PostgreSQL's major version; 0 if not known
								 * yet */
	char	   *bin_directory;	/* see ctl_installation_find() */
} CtlLocal;

/*
 * Finds the server that the options name.  From here on, the program runs as the server's owner, with "/" as
 * its working directory.  Fails if the caller is neither that owner nor root.
 */
extern CtlLocal *ctl_local_find(const CtlLocalOptions *options);

/*
 * Like ctl_local_find(), but for a command that neither starts nor stops the server, and so needs no systemd
 * unit.
 */
extern CtlLocal *ctl_local_find_to_read(const CtlLocalOptions *options);

/* Returns the systemd unit that Debian has for the server, or NULL. */
extern char *ctl_local_debian_unit(const CtlLocal *local);

/* Returns the configuration directories of all Debian clusters. */
extern SimpleStringList ctl_local_list_debian(void);

/*
 * Determines the server's version, node directory and log file from its files.  ctl_local_find() calls this,
 * and a command has to call it again after it has replaced the data directory.
 */
extern void ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options);

/* These return the path of a file in the data directory, and in the node directory. */
extern char *ctl_local_data_file(const CtlLocal *local, const char *name);
extern char *ctl_local_node_file(const CtlLocal *local, const char *name);

/*
 * A primary or witness has a standby.signal too, as a guard that takes effect only in a start without pg_leader
 * (see failover/guard/standby_signal.h).  ctl_local_is_standby() returns whether the server has a
 * standby.signal other than such a guard.  ctl_local_remove_guard() removes the guard.
 */
extern bool ctl_local_is_standby(const CtlLocal *local);
extern void ctl_local_remove_guard(const CtlLocal *local);

/* Reads the server's configuration files, with any planned changes, and returns a new editor for them. */
extern CtlEditor *ctl_local_editor(const CtlLocal *local);

/*
 * Returns the path of the file that a setting such as hba_file names, or by default of "name" beside
 * postgresql.conf.
 */
extern char *ctl_local_config_file(const CtlLocal *local, const char *setting, const char *name);

/*
 * Returns the data directory for a directory that is named as to "postgres -D", which may hold only the
 * configuration.
 */
extern char *ctl_local_data_directory_of(const char *directory);

/* Returns the facts that the functions of node_directory.h need. */
extern CtlNodeSite ctl_local_site(const CtlLocal *local);

#endif							/* CTL_LOCAL_H */
