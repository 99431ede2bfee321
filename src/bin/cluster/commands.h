/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that ask the servers of a cluster, from any host.
 *
 * The user names the servers as for libpq (servers.c), or by the scripts' configuration file
 * (scripts_file.c).  They are not alternatives: each is asked, as each has only its own view, and
 * any may be down, hang, or run another version.  For a command about the whole cluster, members.c
 * adds the other members first.  On a node's host, server/local_node.c supplies the server and the
 * login.  A command has three steps.
 *
 * Ask.  query.c sends one statement to all servers at once, from one process and under one
 * time limit.  Afterwards each CtlNode holds rows, or the server's error, or why there was no
 * answer.  A command may end the question as soon as it knows enough, so that a server that
 * hangs delays nothing.  extension.c adds the schema to the extension's names, so that no
 * object of another role can stand in for one.  connection.c logs in, and host names are looked up
 * by children (resolver.c).
 *
 * Judge.  view.c has the statements, and makes a CtlSummary of the answers: who leads, how
 * sure that is, and who agrees.  Silence is never taken for "no".  So there are three results,
 * which are the exit statuses CTL_YES, CTL_NO and CTL_CANNOT_TELL, and true, false and null
 * in JSON.
 *
 * Tell.  print.c has the phrases that all commands share.
 *
 * 	list.c		list
 * 	status.c	status, peers, nodes
 * 	history.c	history
 * 	leader.c	leader, is-leader, wait
 * 	change.c	transfer, step-down, forget-state, prepare-stop, and the changes of the membership
 *
 * Only change.c changes anything, by calling a function of the extension on the leader.  (For
 * forget-state and prepare-stop it is the given server, and for resume without a leader, all voters.)
 * The server makes all checks.  ctl_query_act() never sends such a call a second time, as the first
 * may have been carried out.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_list(Ctl *ctl);
extern CtlExit ctl_commands_status(Ctl *ctl);
extern CtlExit ctl_commands_check(Ctl *ctl);
extern CtlExit ctl_commands_peers(Ctl *ctl);
extern CtlExit ctl_commands_history(Ctl *ctl);
extern CtlExit ctl_commands_leader(Ctl *ctl);
extern CtlExit ctl_commands_is_leader(Ctl *ctl);
extern CtlExit ctl_commands_wait(Ctl *ctl);
extern CtlExit ctl_commands_switchover(Ctl *ctl);
extern CtlExit ctl_commands_transfer(Ctl *ctl);
extern CtlExit ctl_commands_step_down(Ctl *ctl);
extern CtlExit ctl_commands_forget_state(Ctl *ctl);
extern CtlExit ctl_commands_prepare_stop(Ctl *ctl);
extern CtlExit ctl_commands_nodes(Ctl *ctl);
extern CtlExit ctl_commands_store_membership(Ctl *ctl);
extern CtlExit ctl_commands_add(Ctl *ctl);
extern CtlExit ctl_commands_alter(Ctl *ctl);
extern CtlExit ctl_commands_remove(Ctl *ctl);
extern CtlExit ctl_commands_min_copies(Ctl *ctl);
extern CtlExit ctl_commands_pause(Ctl *ctl);
extern CtlExit ctl_commands_resume(Ctl *ctl);

#endif							/* CTL_COMMANDS_H */
