/*-------------------------------------------------------------------------
 *
 * standby_source.h
 *		Tells what a new cluster from a plain standby loses, and keeps it from being made beside its source.
 *
 * The source is the server from which the standby streams.  It need not run pg_leader, and nothing will tell it of
 * the new cluster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STANDBY_SOURCE_H
#define CTL_STANDBY_SOURCE_H

#include "bin/node/setup.h"

/*
 * Fails if the source still streams to the running standby, or would; a dry run and "init --force" only warn.
 * "connection" is a superuser's, or NULL if the standby is stopped or accepts no connections.  With --timeout,
 * "recover" does not fail for a stream that it can see.  The result is true then, and the caller has to use
 * ctl_standby_source_await() before its first change.
 */
extern bool ctl_standby_source_check(const CtlSetup *setup, PGconn *connection);

/*
 * Waits until the source has shut down, and fails if the stream ends in any other way.  In a planned move, the
 * command can thus make its checks, which take seconds, while the database still serves.
 */
extern void ctl_standby_source_await(const CtlSetup *setup);

/* Says which commits of the source the standby may lack, by the way in which its WAL ends. */
extern void ctl_standby_source_say_loss(const CtlLocal *local);

#endif							/* CTL_STANDBY_SOURCE_H */
