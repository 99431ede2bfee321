/*-------------------------------------------------------------------------
 *
 * left_behind.h
 *		Finds what a primary would lose in a planned change, where it does not refuse that by itself.
 *
 * In a rolling upgrade, the primary is the last node to get this version's defaults and refusals.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LEFT_BEHIND_H
#define CTL_LEFT_BEHIND_H

#include "bin/ctl.h"

/* The refusal of a command.  Its texts are allocated. */
typedef struct CtlLeftBehind
{
	CtlExit		status;			/* CTL_YES: there is none, and no texts */
	char	   *message;
	char	   *detail;
	char	   *hint;			/* may be NULL */
} CtlLeftBehind;

/* Refuses if the primary has slots that would not follow it, although nobody has turned their failover off. */
extern CtlLeftBehind ctl_left_behind_slots(const Ctl *ctl, const CtlNode *primary);

/* Refuses if the primary has rows in unlogged tables.  This reads the directories of all databases. */
extern CtlLeftBehind ctl_left_behind_unlogged(const Ctl *ctl, const CtlNode *primary, int64 end_us);

/* Prints the refusal, if there is one, and returns its status. */
extern CtlExit ctl_left_behind_report(CtlLeftBehind refusal);

#endif							/* CTL_LEFT_BEHIND_H */
