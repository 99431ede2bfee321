/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that change the leader or the membership, or ask something of one server.
 *
 * 	leadership.c	transfer, step-down
 * 	membership.c	store-membership, add, alter, remove, min-copies, pause, resume
 * 	one_server.c	forget-state, prepare-stop
 * 	request.c		finds the leader, sends the request, and prints the outcome, for all of them
 *
 * Each command calls a function of the extension on the leader.  (For forget-state and prepare-stop it is
 * the given server, and for resume without a leader, all voters.)  The server makes all checks, and may
 * refuse.  If it does not answer in time, the result is unknown: ctl_query_act() never sends such a call a
 * second time, as the first may have been carried out.  The program ends after one change, so not every
 * text is freed.
 *
 * A command may run on all hosts at once.  The leader makes one change of the membership after the
 * other, and a run that finds its change made has succeeded.  Changes of the leader take tickets.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHANGE_COMMANDS_H
#define CTL_CHANGE_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_transfer(Ctl *ctl);
extern CtlExit ctl_commands_step_down(Ctl *ctl);
extern CtlExit ctl_commands_forget_state(Ctl *ctl);
extern CtlExit ctl_commands_prepare_stop(Ctl *ctl);
extern CtlExit ctl_commands_store_membership(Ctl *ctl);
extern CtlExit ctl_commands_add(Ctl *ctl);
extern CtlExit ctl_commands_alter(Ctl *ctl);
extern CtlExit ctl_commands_remove(Ctl *ctl);
extern CtlExit ctl_commands_min_copies(Ctl *ctl);
extern CtlExit ctl_commands_pause(Ctl *ctl);
extern CtlExit ctl_commands_resume(Ctl *ctl);

#endif							/* CTL_CHANGE_COMMANDS_H */
