/*-------------------------------------------------------------------------
 *
 * sync_commits.h
 *		Carries a plain primary's synchronous commits over into the cluster that "setup" creates from it.
 *
 * A cluster begins with one node, whose commits wait for nobody.  It can be told to wait, by min_copies, only once it
 * has a primary and further members.  So COPIES_FILE is written before synchronous_standby_names is removed, and the
 * server admits no clients while that file exists (failover/commit/creation_gate.h).  Its first line is min_copies, and
 * each further one has the role and the address of another listed host.  Any later run can finish the work from that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SYNC_COMMITS_H
#define CTL_SYNC_COMMITS_H

#include "bin/node/setup.h"

/*
 * Fails unless the listed hosts can keep the promise of the plain server.  "connection" is a superuser's, or NULL, in
 * which case only the configuration files are judged.
 */
extern void ctl_sync_commits_check(const CtlSetup *setup, PGconn *connection);

/* Makes that check, and plans COPIES_FILE if commits wait.  This has to precede any plan for the configuration. */
extern void ctl_sync_commits_plan(const CtlSetup *setup, PGconn *connection);

/* Admits the clients if an interrupted run has set min_copies.  A commit would otherwise wait for ever. */
extern void ctl_sync_commits_resume(const CtlSetup *setup, PGconn *connection);

/* Admits the clients of a recovered cluster, which accepts a single copy, and has other hosts than the file. */
extern void ctl_sync_commits_forget(const CtlSetup *setup);

/* Does what COPIES_FILE says, if it exists, and admits the clients.  Commits then wait for other nodes. */
extern void ctl_sync_commits_finish(const CtlSetup *setup, PGconn *connection);

#endif							/* CTL_SYNC_COMMITS_H */
