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
#include "common/server_files.h"

/* The node directory, if it has to be in the data directory. */
#define INNER_NODE_DIRECTORY	"pg_leader.node"

/* A private server leaves no trace outside its host, not even in an archive, so its data can be discarded. */
#define CTL_NO_TCP_OPTION		"--listen_addresses="
#define CTL_PRIVATE_OPTIONS \
CTL_NO_TCP_OPTION " --archive_command= --archive_library= --pg_leader.http_address= --pg_leader.on_leader_change="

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
	char	   *bin_directory;	/* see ctl_installation_find() */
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

/*
 * Returns the data directory for a directory that is named as to "postgres -D", which may hold only the
 * configuration.
 */
extern char *ctl_local_data_directory_of(const char *directory);

#endif							/* CTL_LOCAL_H */
