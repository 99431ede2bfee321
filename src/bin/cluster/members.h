/*-------------------------------------------------------------------------
 *
 * members.h
 *		Finds the members of a cluster, and their names.
 *
 * Each server knows the hosts of all members, and the PostgreSQL ports of the
 * members that it has heard from.  If the user names fewer servers than there
 * are members, the others are added, with the user's login or that of this
 * host's node (server/local_node.h).  The leader's answer is preferred, as a
 * standby may lag, and a witness does not store the names (sql/sql_names.c).
 *
 * From this host, a member's address may lead to another server, for example
 * through a tunnel.  So each statement for an added server first asserts the
 * server's node ID and cluster.
 *
 * A node that has not been given a name is named after the host in its
 * address, or else after its ID.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_MEMBERS_H
#define CTL_MEMBERS_H

#include "bin/ctl.h"

/*
 * Queries the servers, fills in ctl->members, and adds the missing members to
 * ctl->nodes, which invalidates pointers into that array.  May be called
 * again.  Returns false if no server has reported the members; ctl->nodes then
 * has the errors.
 */
extern bool ctl_members_find(Ctl *ctl);

/*
 * Adds a server that may be a member's to ctl->nodes.  The next successful
 * ctl_members_find() replaces it with the servers that the membership names.
 */
extern CtlServer *ctl_members_add_server(Ctl *ctl, const char *host, int port);

/*
 * Guesses a node's PostgreSQL port from its UDP port and both ports of another
 * node.  Returns 0 if it cannot.
 */
extern int	ctl_members_infer_port(int udp_port, int other_udp_port, int other_port);

/* For a caller with its own connection: fills in ctl->members from the result of the query "members". */
extern void ctl_members_take(Ctl *ctl, const PGresult *rows);

/* Returns the name of a node.  The result is never NULL: an unknown node is named after its ID. */
extern const char *ctl_members_name(const Ctl *ctl, int node_id);

/* Returns the ID of the member with this name, ignoring case, or -1. */
extern int	ctl_members_lookup(const Ctl *ctl, const char *name);

/*
 * Queries the servers for a removed node, and returns its ID, or -1.  A
 * node_id of -1 matches any ID, and a name of NULL matches any name.
 */
extern int	ctl_members_find_removed(const Ctl *ctl, int node_id, const char *name);

/*
 * Queries the servers, and returns the ID of the member whose last renaming
 * was from former_name to name, or -1.
 */
extern int	ctl_members_find_renamed(const Ctl *ctl, const char *former_name, const char *name);

/*
 * Returns a host name up to its first dot, allocated, or NULL if that is not
 * suitable as the name of a node.
 */
extern char *ctl_members_name_of_host(const char *host);

/*
 * Returns an allocated copy of "name", with a number appended if a member
 * other than node_id has that name.
 */
extern char *ctl_members_free_name(const Ctl *ctl, const char *name, int node_id);

#endif							/* CTL_MEMBERS_H */
