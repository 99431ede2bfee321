/*-------------------------------------------------------------------------
 *
 * join.h
 *		What the files of this folder share.  commands.h describes the steps of a join.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JOIN_H
#define CTL_JOIN_H

#include "bin/node/found_data.h"
#include "bin/node/new_data.h"

typedef struct Join
{
	CtlSetup   *setup;
	CtlPrimary *primary;
	const char *role;			/* the role that the node is to have */
	HostFacts	host;			/* before the first change */
	int			replaced_id;	/* the node to replace, or -1 */
	FoundData	data;
	CtlNewData	new_data;
	const PGresult *node;		/* this node's row of "member_by_id"; it has
								 * no rows if the node is new */
	bool		keeps_state;	/* the node keeps its state file, and so its
								 * vote */
	int			udp_socket;		/* holds the node's UDP port; -1 while the
								 * server has that */
	PGconn	   *superuser;		/* a connection to the local server, or NULL */
	bool		awaits_third;
	bool		is_unpublished; /* the cluster, and so this node too */
} Join;

/* join/join_checks.c */

/* These return what the configuration of the local server says. */
extern const char *ctl_join_state_directory(const CtlLocal *local);
extern bool ctl_join_was_witness(const CtlLocal *local);

/*
 * Returns the row of "member_by_id" for the member that the local server is, or NULL if it is no member of this
 * cluster.  Its configured ID and address have to match, and so do the cluster and node that its state file
 * names, and its database's system identifier.
 */
extern PGresult *ctl_join_find_self(const Join *join);

/*
 * Chooses the member that this server becomes, and its role.  That is the one of --replace, or "self", the
 * member that the local server is configured as, or one at the same address; otherwise the server is a new
 * node, and its ID stays -1.  A stopped member at this very address can only be this server, after it has lost
 * its data or state.  Fails if the member is the primary, or is another server that is still running.
 */
extern void ctl_join_choose_node(Join *join, const PGresult *self);

/* Connects to the local server if it is running.  Fails if Patroni manages it, or it is in another live cluster. */
extern void ctl_join_check_local_server(Join *join, bool is_member);

/* Returns whether the membership lists this node already, at this address and with this role. */
extern bool ctl_join_is_entered(const Join *join);

/*
 * Decides whether the node keeps its state file, which has its term and its vote, and chooses the directory
 * for that file.  A member keeps the file even if its data is replaced.  As after any clone, its server then
 * records how far the WAL of its old data may have reached, and takes that position into account when it votes
 * (raft_mark_of_replaced()).
 */
extern void ctl_join_check_state(Join *join);

/*
 * Fails if the primary's synchronized_standby_slots names this standby's slot.  A node uses no slot, so the
 * primary's logical slots would wait for that one forever.
 */
extern void ctl_join_check_former_slot(const Join *join, const char *name);

/*
 * Stores in join->data what the local data directory holds, and finds the programs of the PostgreSQL version
 * that the node needs, or fails.
 */
extern void ctl_join_check_data(Join *join, bool is_member);

/* Returns whether the configuration in the old data directory is this server's own, and so is worth keeping. */
extern bool ctl_join_has_own_configuration(const Join *join);

/* Returns whether an earlier join was interrupted before the server ran as a node. */
extern bool ctl_join_is_unfinished(const Join *join);

/* Returns whether the server, which is the member "self", only needs its options applied and its secrets renewed. */
extern bool ctl_join_only_updates(const Join *join, const PGresult *self);

#endif							/* CTL_JOIN_H */
