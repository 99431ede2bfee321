/*-------------------------------------------------------------------------
 *
 * hint.h
 *		Puts a row of the table of actions into words, as a hint for the user of the present command.
 *
 * Every hint of this program is such a row; most are in common/hint_list.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HINT_H
#define CTL_HINT_H

#include "common/remedy.h"

/* Records where the command runs, and which options it takes, for the conditions in the rows. */
extern void ctl_hint_set_place(const RemedyPlace *place);

/* These return the words, allocated.  The second fills in the row's argument. */
extern char *ctl_hint(FindingAction action);
extern char *ctl_hint_with(FindingAction action, const char *argument);

#endif							/* CTL_HINT_H */
