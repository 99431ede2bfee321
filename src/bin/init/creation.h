/*-------------------------------------------------------------------------
 *
 * creation.h
 *		The steps by which "setup" and "recover" make a server a node, and create its cluster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CREATION_H
#define CTL_CREATION_H

#include "bin/node/new_data.h"
#include "bin/node/setup.h"

/* Plans the edited settings, the secrets of the first node, and the file that shows its cluster to be unfinished. */
extern void ctl_creation_plan_files(CtlSetup *setup, CtlEditor *editor, bool keeps_secret);

/*
 * Writes the planned changes of files, runs initdb if there is no data, and restarts the server as a node.
 * Unless it keeps its state, the node has no cluster then.
 */
extern void ctl_creation_make_node(const CtlSetup *setup, CtlNewData *new_data, bool keeps_state);

/*
 * Calls pg_leader_init(), and closes the connection.  A lost connection is no failure, since a primary restarts
 * in order to create the cluster, which may end the session before it has answered.
 */
extern void ctl_creation_create_cluster(const CtlSetup *setup, PGconn *connection, bool force);

/*
 * A CtlLocal.while_starting that creates the cluster as soon as the server allows it.  Debian's tools return only two
 * seconds after that, and the clients are waiting.  After any failure, the command goes on as if this had not run.
 */
extern void ctl_creation_create_cluster_early(void *argument);

/* Removes the files which show that the cluster is yet to be created. */
extern void ctl_creation_end(const CtlLocal *local);

/*
 * Prepares the primary for nodes that join: stores the membership if it comes from pg_leader.cluster, and
 * creates or renews the database role with which the nodes log in.  Its password is set only if this run has
 * made a new one, if the role cannot log in, or if there is no other node that may be using it.  A dry run only
 * records whether that would change anything.
 */
extern void ctl_creation_prepare_for_joins(const CtlSetup *setup, PGconn *connection, bool has_new_password);

/*
 * Takes the last steps once the node runs: prepares for joins, drops unused slots, names the node, and reports.
 * With "keeps_name", the node is named after its host only if it has no name.
 */
extern void ctl_creation_finish(const CtlSetup *setup, PGconn *connection, bool has_new_password, bool keeps_name);

#endif							/* CTL_CREATION_H */
