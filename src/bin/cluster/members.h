/*-------------------------------------------------------------------------
 *
 * members.h
 *		Finds the members of a cluster, and their names.
 *
 * Each server knows the hosts of all members, and the ports of those that it has heard.  If the
 * user names fewer servers than there are members, the others are added, with the user's login
 * or that of this host's node (server/local_node.h).  The leader's answer counts most, as a standby
 * may lag, and a witness has no names (sql/sql_names.c).
 *
 * A member's address may lead elsewhere from here, as through a tunnel.  So each statement for
 * an added server first asserts which node of which cluster that is.
 *
 * A node that has not been given a name is called after the host of its address, or its ID.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_MEMBERS_H
#define CTL_MEMBERS_H

#include "bin/ctl.h"

/*
 * Fills in ctl->members, and completes ctl->nodes, which invalidates
 * pointers into that.  May be repeated.  False: no server could tell, and ctl->nodes say why.
 */
extern bool ctl_members_find(Ctl *ctl);

/* Adds a server that may be a member's.  The next search that succeeds replaces it. */
extern CtlServer *ctl_members_add_server(Ctl *ctl, const char *host, int port);

/* PostgreSQL's port on a node, if its UDP port and the ports of another node suggest one; or 0. */
extern int	ctl_members_infer_port(int udp_port, int other_udp_port, int other_port);

/* For a caller with a connection of its own: the question, and what fills in ctl->members. */
extern const char *const ctl_members_query;
extern void ctl_members_take(Ctl *ctl, const PGresult *rows);

/* Never NULL, also for a node that is not known. */
extern const char *ctl_members_name(const Ctl *ctl, int node_id);

/* The ID of the node with that name, in any case; or -1. */
extern int	ctl_members_lookup(const Ctl *ctl, const char *name);

/* These ask the servers.  The ID of a removed node that had that name, or if it is NULL, that ID; or -1. */
extern int	ctl_members_find_removed(const Ctl *ctl, int node_id, const char *name);

/* The ID of the member that was last renamed from one name to the other; or -1. */
extern int	ctl_members_find_renamed(const Ctl *ctl, const char *former_name, const char *name);

/* The first part of a host's name; NULL if that would not do for a node. */
extern char *ctl_members_name_of_host(const char *host);

/* That name, or if another node has it, one like it. */
extern char *ctl_members_free_name(const Ctl *ctl, const char *name, int node_id);

#endif							/* CTL_MEMBERS_H */
