/*-------------------------------------------------------------------------
 *
 * former_servers.h
 *		Keeps a new cluster that is made from a backup from harming a cluster that still runs.
 *
 * Two clusters may be affected, which are usually the same.  The one that this host has belonged to
 * must always be stopped, since the new cluster takes its place.  The one that the backup was taken
 * from must be stopped if the new cluster would use its archive, consume the slots of its subscriptions,
 * or run its hook, which may move a virtual IP address.  The node directory names the servers of the
 * first, and the data names those of the second (failover/data/server_list.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORMER_SERVERS_H
#define CTL_FORMER_SERVERS_H

#include "bin/node/setup.h"
#include "common/login_failure.h"

/* The servers of both clusters, as HOST:PORT.  The lists may include the local server. */
typedef struct CtlFormerServers
{
	SimpleStringList of_host;
	SimpleStringList of_data;
	bool		is_one_cluster; /* both are known to be the same cluster */
	bool		has_subscriptions;	/* the data is known to have enabled ones */
} CtlFormerServers;

/* Reads the lists.  Call this after the node's address is chosen, and before a new join file is planned. */
extern CtlFormerServers ctl_former_servers_find(const CtlSetup *setup);

/*
 * Does what ctl_roster_ping() does, for a caller that makes a new cluster unless a server answers.  That must not
 * happen on less evidence because --timeout is below limit_us, so the command fails if a server is silent until then.
 */
extern const LoginFailure *ctl_former_servers_ping(const SimpleStringList *servers, int64 limit_us);

/*
 * Fails if any of the servers runs that have to be stopped, judging by the planned configuration.  Returns NULL
 * if all are known to be stopped, or else a sentence that says which are not.
 */
extern const char *ctl_former_servers_check(const CtlSetup *setup, const CtlFormerServers *servers);

/* Makes the same check of the data's cluster alone, for a copy that needs no recovery.  Silent servers pass. */
extern void ctl_former_servers_check_source(const CtlSetup *setup);

#endif							/* CTL_FORMER_SERVERS_H */
