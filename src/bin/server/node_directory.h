/*-------------------------------------------------------------------------
 *
 * node_directory.h
 *		Chooses the node directory, which holds a node's secrets and state.
 *
 * It has to outlast a restart of the host or container, and the server must not give its files away
 * (common/exposure.h).  Before version 0.6, it was INNER_NODE_DIRECTORY if the data directory was a mount point, or
 * its parent was not writable.  That remains in use until node/secret_move.h has moved the secrets out.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NODE_DIRECTORY_H
#define CTL_NODE_DIRECTORY_H

#include "bin/ctl.h"

/* What the choice depends on.  These are the fields of CtlLocal with the same names. */
typedef struct CtlNodeSite
{
	const char *data_directory;
	const char *config_directory;
	char	   *configured_node_directory;
	bool		has_copied_configuration;
	const char *named_directory;
} CtlNodeSite;

/*
 * Returns whether a node directory belongs to another server than that of "data_directory".  "owner" is the text of
 * its NODE_OWNER_FILE, or NULL.  If that path is gone, or leads to this data directory, the data has been moved.
 */
extern bool ctl_node_directory_is_foreign(const char *owner, const char *data_directory);

/* Calls exposure_of() for this server, with any planned change of its configuration. */
extern const char *ctl_node_directory_exposure(CtlNodeSite site, const char *path);

/* Returns the default place for a new node directory, or NULL if this host has none. */
extern char *ctl_node_directory_find_place(CtlNodeSite site);

/*
 * Returns the node directory with which a command begins.  If the host has no place for one, that is
 * INNER_NODE_DIRECTORY, which can hold a command's lock, but which ctl_secret_move_plan() refuses for secrets.
 */
extern char *ctl_node_directory_choose(CtlNodeSite site, const CtlLocalOptions *options);

/*
 * A container may have no lasting storage but a volume that is mounted at PGDATA.  The data then lies in the
 * subdirectory NESTED_DATA_DIRECTORY, so that the node directory can lie beside it.  This function returns that
 * subdirectory if "directory" is such a volume, and otherwise "directory".
 */
#define NESTED_DATA_DIRECTORY	"pg_leader.data"
extern char *ctl_node_directory_unnest(const char *directory);

#endif							/* CTL_NODE_DIRECTORY_H */
