/*-------------------------------------------------------------------------
 *
 * former_servers.h
 *		Asks the servers beside which a forced cluster would be a second primary.
 *
 * Two clusters may be affected, which are usually the same.  The node directory names the servers of the one that this
 * host has belonged to.  The one that the data comes from is named by the data (failover/data/server_list.h) and by
 * primary_conninfo, and need not run pg_leader.  Every force asks all of these by ctl_former_servers_ask(), and again
 * after each wait.  ctl_rules_former_server() decides which of them may run.
 *
 * The last of these questions comes when the new node listens, but has no cluster yet.  So of two hosts that name each
 * other and are recovered at the same time, at least one finds the other.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORMER_SERVERS_H
#define CTL_FORMER_SERVERS_H

#include "bin/node/rules.h"
#include "bin/node/setup.h"

#define CTL_SECOND_PRIMARY_DETAIL	"A new cluster would be a second primary, and would lack all later commits."

typedef struct CtlFormerServers
{
	/* The servers of both clusters, as HOST:PORT, including the local one. */
	SimpleStringList of_host;
	SimpleStringList of_data;
	bool		are_nodes;		/* they run pg_leader */

	/* These are for a standby (standby_source.h). */
	bool		is_in_service;
	const char *source;			/* the server from which it streams, or NULL */
	bool		awaits_source;

	/* These are for a member, which is forced while its survivors run. */
	bool		is_of_node;
	const PGresult *reached;	/* the query "reached_nodes", or NULL */
} CtlFormerServers;

/* Reads the lists.  Call this after the node's address is chosen, and before its files are planned. */
extern CtlFormerServers ctl_former_servers_find(const CtlSetup *setup);

/* Appends to a list those of the other servers that it lacks. */
extern void ctl_former_servers_add(SimpleStringList *servers, const SimpleStringList *more);

/* Returns the servers of both clusters, without the local one. */
extern SimpleStringList ctl_former_servers_list(const CtlSetup *setup, const CtlFormerServers *servers);

/*
 * Asks all servers at once, and returns the gravest verdict.  Sets *names to a server that has it, or to all silent
 * ones.  Fails if --timeout is too short to call a server silent.
 */
extern FormerVerdict ctl_former_servers_ask(const CtlSetup *setup, const CtlFormerServers *servers, const char **names);

/* Asks the servers, and fails if one runs that has to be stopped.  Returns NULL, or those that are silent. */
extern const char *ctl_former_servers_check(const CtlSetup *setup, const CtlFormerServers *servers);

#endif							/* CTL_FORMER_SERVERS_H */
