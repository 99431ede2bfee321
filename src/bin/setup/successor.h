/*-------------------------------------------------------------------------
 *
 * successor.h
 *		Keeps "setup" from starting a former member beside the cluster that has replaced its own.
 *
 * The former members could elect a second primary.  If the new cluster was recovered on a rebuilt host, it shares no
 * secret with them, and nothing would ever tell them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SUCCESSOR_H
#define CTL_SUCCESSOR_H

#include "bin/node/setup.h"

/*
 * Returns whether the primary of another cluster answers at a server of "own", which has the secrets of this stopped
 * member.  "given" has those of option --secret-file, or is NULL.  Fails if a server refuses the member's password, and
 * no primary shows what that means.
 */
extern bool ctl_successor_answers(const CtlSetup *setup, const CtlJoinFile *own, const CtlJoinFile *given);

#endif							/* CTL_SUCCESSOR_H */
