/*-------------------------------------------------------------------------
 *
 * without_list.h
 *		"pg_leaderctl setup" without a list of other hosts, which acts on this host alone.
 *
 * With a join file, it makes or repairs a node of that file's cluster.  With no file either, it repairs the
 * node of this host, and applies the options to it.  It holds no roll call, and so begins a cluster only if option
 * --nodes says that this host is the only one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_WITHOUT_LIST_H
#define CTL_WITHOUT_LIST_H

#include "bin/node/setup.h"

/* What any form of the command does with its host. */
typedef enum SetupStep
{
	SETUP_WAIT,					/* nothing, as a dry run has explained */
	SETUP_CREATE,
	SETUP_UPDATE,				/* a node, by its own files */
	SETUP_JOIN
} SetupStep;

/* Checks the options, and completes them.  Returns the join file that they name, or NULL. */
extern CtlJoinFile *ctl_without_list_read(CtlLocalOptions *options);

/*
 * Returns the step for this host, and sets setup->file for a join.  Starts a node that is stopped.  "may_create" says
 * that the host was listed alone.
 */
extern SetupStep ctl_without_list_decide(CtlSetup *setup, CtlLocalOptions *options, bool may_create);

/* Fails if the node's own server refuses its password, which an update leaves as it is while other nodes may use it. */
extern void ctl_without_list_check_password(const CtlSetup *setup);

#endif							/* CTL_WITHOUT_LIST_H */
