/*-------------------------------------------------------------------------
 *
 * local_node.h
 *		Lets a command that is given no server use the node of this host.
 *
 * It is the node that -D or --cluster names.  Otherwise it is the server at the socket that libpq
 * would use; or if there is none, that of PGDATA, or the only node among Debian's clusters and
 * the servers with a socket in that directory.  It must have been made by "init" or "join", and
 * the caller must be its owner or root.  If not, the command connects as any client does.
 *
 * Its own server is asked by socket, as its owner.  The others are asked as the role of the
 * nodes, with the password and the TLS options that the node uses itself.
 *
 * A child process reads the node's files, as their owner.  So root reads no secret on the owner's
 * behalf, and a damaged file does not end a command that can do without it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCAL_NODE_H
#define CTL_LOCAL_NODE_H

#include "bin/ctl.h"

/*
 * Sets ctl->local_node and its logins, if there is such a node.  Returns HOST:PORT of other
 * servers that it knows, for when its own does not answer.
 */
extern SimpleStringList ctl_local_node_find(Ctl *ctl);

/* As ctl_members_find().  "others" are asked if the server of this host cannot tell. */
extern void ctl_local_node_find_members(Ctl *ctl, SimpleStringList others);

/* The data directory of the node of this host whose pg_leader.secret_file is that file; or NULL. */
extern const char *ctl_local_node_find_user_of(const Ctl *ctl, const char *secret_file);

#endif							/* CTL_LOCAL_NODE_H */
