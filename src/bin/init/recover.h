/*-------------------------------------------------------------------------
 *
 * recover.h
 *		The course of "recover" for a copy that has to replay its WAL first, such as a backup or a plain standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RECOVER_H
#define CTL_RECOVER_H

#include "bin/node/held_replay.h"
#include "bin/node/rules.h"
#include "bin/node/setup.h"

/*
 * Returns whether the data is to be recovered like a standby that is no node, and how far.  Fails if it is what
 * initdb has left in the place of a node's data.  "is_set_up" says that the server could start as a node as it is.
 */
extern StandbyRecovery ctl_recover_choose_replay(const CtlSetup *setup, CtlRecoveryStage stage, bool is_set_up);

/*
 * Does the work of "recover" for a backup that was restored for an archive recovery, or for a standby that is
 * no node: recovers it, and makes it the first node of a new cluster (recovery.h).
 */
extern void ctl_recover_by_replay(CtlSetup *setup, StandbyRecovery of_standby, bool has_new_password);

/* Does the archive have WAL that the node at this connection lacks?  A force alone would lose its commits. */
extern bool ctl_recover_is_behind_archive(const CtlSetup *setup, PGconn *connection);

/* Is a running node a standby without the extension?  It may have accepted such a copy when it started. */
extern bool ctl_recover_is_standby_without_extension(const CtlSetup *setup);

#endif							/* CTL_RECOVER_H */
