/*-------------------------------------------------------------------------
 *
 * force.h
 *		The checks and steps that "recover" adds to the making of a first node.
 *
 * A force makes a new cluster from one node's data, without the consent of a majority of the old
 * cluster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORCE_H
#define CTL_FORCE_H

#include "bin/init/former_servers.h"

/* init/force.c */

typedef struct CtlForceRefusal
{
	const char *message;
	const char *detail;			/* may be NULL, and so may the hint */
	const char *hint;
} CtlForceRefusal;

/*
 * Checks whether the server of "connection" may be forced, and prints what is known of the other nodes.
 * Returns NULL if it may.  Returns a refusal if that server itself would refuse, or if another server is
 * running that it cannot reach.
 */
extern const CtlForceRefusal *ctl_force_check(const CtlSetup *setup, PGconn *connection);

extern void ctl_force_fail_if(const CtlForceRefusal *refusal);

/*
 * Fails if any other server of this host's cluster is running.  This replaces ctl_force_check() for a server
 * that does not run pg_leader, and so can reach no node.
 */
extern void ctl_force_check_alone(const CtlSetup *setup);

/*
 * Returns whether data that needs no recovery may be a copy, whose cluster has to begin unpublished.  "connection" is
 * NULL unless it runs as a primary.
 */
extern bool ctl_force_is_copy(const CtlSetup *setup, const PGconn *connection);

/*
 * These tell what a force may lose, and exit with CTL_USAGE unless --yes or --dry-run was given.  The second is for
 * a standby that is no node, and the third for a backup.  "silent" is the result of ctl_former_servers_check().
 */
extern void ctl_force_confirm(const CtlSetup *setup);
extern void ctl_force_confirm_standby(const CtlSetup *setup);
extern void ctl_force_confirm_backup(const CtlSetup *setup, const char *silent);

/*
 * Returns the text of the shared settings in the server's data, or NULL if there are none.  They are read from
 * the database if the server is running, since their file is only as recent as the backup that it came from.
 */
extern const char *ctl_force_shared_settings(const CtlLocal *local);

/* init/force_restored.c */

/*
 * Carries out "recover" on a node that is set up, if it is one of several restored nodes: forces the node
 * with the newest data, waits for the others to follow, and returns true.  Returns false if that does not
 * apply, and then the caller can force only the local node.
 */
extern bool ctl_force_restored(CtlSetup *setup);

#endif							/* CTL_FORCE_H */
