/*-------------------------------------------------------------------------
 *
 * local_node.h
 *		Lets a command that is given no server use the node of this host.
 *
 * That is the node which -D or --cluster names.  Otherwise it is the server at the socket that libpq
 * would use.  If there is none, it is the server of PGDATA, or else the only node among Debian's
 * clusters and the servers with a socket in libpq's directory.  The node must have been made by "setup"
 * or "recover", and the caller must be its owner or root.  If not, the command connects as any client
 * does.
 *
 * The local server is asked through its socket, as its owner.  The other servers are asked as the
 * nodes' role, with the password and the TLS options that the local node uses itself.
 *
 * A child process reads the node's files, as their owner.  So root reads no secret on the owner's
 * behalf, and a damaged file does not end a command that can do without it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOCAL_NODE_H
#define CTL_LOCAL_NODE_H

#include "bin/ctl.h"
#include "bin/server/local.h"

/*
 * If this host has a node that the command can use, makes it the server to ask, and sets ctl->local_node and
 * the logins.  Returns HOST:PORT of the other servers that the node's files name, for use if the local server
 * does not answer.
 */
extern SimpleStringList ctl_local_node_find(Ctl *ctl);

/*
 * Finds the members like ctl_members_find().  If the local server does not answer, the servers in "others" are
 * asked.
 */
extern void ctl_local_node_find_members(Ctl *ctl, SimpleStringList others);

/*
 * Returns the directory that selects the node of this host whose pg_leader.secret_file is the given file, or NULL.
 * That is not its data directory if only the configuration's directory leads to it.
 */
extern const char *ctl_local_node_find_user_of(const Ctl *ctl, const char *secret_file);

/*
 * Returns the reason, as a clause, if the server's last rejoin has kept data that the cluster has not written;
 * otherwise NULL.  It may be outdated, so use it only if the data lacks what it takes to ask the server.
 */
extern char *ctl_local_node_kept_data(const CtlLocal *local);

#endif							/* CTL_LOCAL_NODE_H */
