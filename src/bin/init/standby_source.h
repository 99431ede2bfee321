/*-------------------------------------------------------------------------
 *
 * standby_source.h
 *		Tells what a new cluster from a plain standby loses, and keeps it from being made beside its source.
 *
 * The source is the server from which the standby streams.  It need not run pg_leader, and nothing will tell it of
 * the new cluster.  Clients may know a standby that runs, and would find two primaries.  So only a stopped one is
 * recovered beside a server of the source's cluster, like a backup.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STANDBY_SOURCE_H
#define CTL_STANDBY_SOURCE_H

#include "bin/init/former_servers.h"

/*
 * Adds to "servers" what the standby knows of its source.  "connection" is a superuser's, or NULL if the standby is
 * stopped or accepts no connections.  With --timeout, a source that streams may go on running for now.  Then
 * servers->awaits_source is set, and the caller has to use ctl_standby_source_await() before its first change.
 */
extern void ctl_standby_source_plan(const CtlSetup *setup, CtlFormerServers *servers, PGconn *connection);

/*
 * Waits until the source has shut down.  Fails if the stream ends in any other way, or if a server runs afterwards.  In
 * a planned move, the command can thus make its checks, which take seconds, while the database still serves.  With
 * "replays_all", it then says that no commit is lost.
 */
extern void ctl_standby_source_await(const CtlSetup *setup, CtlFormerServers *servers, bool replays_all);

/* Says which commits of the source the standby may lack, by the way in which its WAL ends. */
extern void ctl_standby_source_say_loss(const CtlLocal *local);

#endif							/* CTL_STANDBY_SOURCE_H */
