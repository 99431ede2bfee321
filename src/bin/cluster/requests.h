/*-------------------------------------------------------------------------
 *
 * requests.h
 *		What the commands share that ask a node to act.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_REQUESTS_H
#define CTL_REQUESTS_H

#include "bin/cluster/commands.h"
#include "bin/cluster/view.h"

/*
 * The node that leads, or takes itself for the leader; NULL, with a message
 * and a status, if there is none at hand.
 */
extern CtlNode *ctl_acts_find_leader(Ctl *ctl, CtlSummary *summary, CtlExit *status);

/* Prints why the node has not acted, and returns the exit status. */
extern CtlExit ctl_acts_explain_failure(const Ctl *ctl, const CtlNode *node);

#endif							/* CTL_REQUESTS_H */
