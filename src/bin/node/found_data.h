/*-------------------------------------------------------------------------
 *
 * found_data.h
 *		Finds out which cluster the data and the state on a host belong to, and whether a joining
 *		node may keep them.
 *
 * These functions only read, so a join calls them before its first change.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FOUND_DATA_H
#define PG_LEADER_FOUND_DATA_H

#include "bin/node/join_rules.h"
#include "bin/node/setup.h"
#include "bin/server/primary.h"

typedef enum FoundState
{
	FOUND_NO_STATE,
	FOUND_OWN_STATE,			/* the given node's, in the primary's cluster */
	FOUND_OTHER_STATE
} FoundState;

/* The membership that a stopped server has left in its state directory. */
typedef struct FoundMembers
{
	SimpleStringList addresses; /* of all members, as HOST:UDP_PORT */
	uint64		cluster_id;
	int			own_id;
	const char *own_address;	/* NULL if the server was no member */
} FoundMembers;

/*
 * Classifies the local data directory, and fails if it holds data that may be neither kept nor replaced.
 * "is_member" says that the cluster's membership lists this very server.
 */
extern FoundData ctl_found_data(const CtlSetup *setup, const CtlPrimary *primary, bool is_member);

/* Returns whether there is a database that neither is in recovery, nor is or has been that of a node. */
extern bool ctl_found_is_plain_primary(const CtlLocal *local);

/* The same for a standby. */
extern bool ctl_found_is_plain_standby(const CtlLocal *local);

/* Returns the host from which the running server streams, and sets *port.  Returns NULL if none is known. */
extern const char *ctl_found_source(const CtlLocal *local, int *port);

/* Returns whether the server runs, and has standbys or cannot be asked for them. */
extern bool ctl_found_may_have_standbys(const CtlLocal *local);

/* Returns whether the database certainly is as initdb has left it. */
extern bool ctl_found_is_unused(const CtlLocal *local);

/* Returns a line that differs for any other database, and for this one once its stopped server has run again. */
extern char *ctl_found_describe_stopped(const CtlLocal *local);

/*
 * Returns whose state file is in the state directory.  Only the server can tell whether the file is current, and
 * it does not trust one that is not.
 */
extern FoundState ctl_found_state(const char *directory, const CtlPrimary *primary, int node_id);

/*
 * Returns whether all other nodes are to be replicas, in the membership that a stopped server has left in that
 * state directory.  Returns false if that is not certain.
 */
extern bool ctl_found_only_replicas(const char *directory);

/* Returns the membership in that state directory.  It has no addresses if none is stored. */
extern FoundMembers ctl_found_members(const char *directory);

/* Returns whether the local data has the primary's system identifier. */
extern bool ctl_found_same_database(const CtlLocal *local, const CtlPrimary *primary);

#endif							/* PG_LEADER_FOUND_DATA_H */
