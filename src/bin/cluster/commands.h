/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands of pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include "bin/node/local_options.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/cluster/query.h"

/* Exit statuses; scripts know them. */
typedef enum CtlExit
{
	CTL_YES = 0,				/* yes, or done */
	CTL_NO = 1,					/* no, or refused, or not all is well */
	CTL_CANNOT_TELL = 2,		/* who would have to tell has not */
	CTL_USAGE = 3				/* nothing was tried */
} CtlExit;

/* What "wait" waits for. */
typedef enum CtlGoal
{
	CTL_GOAL_LEADER,
	CTL_GOAL_NO_LEADER,
	CTL_GOAL_WRITABLE,			/* a server takes writes */
	CTL_GOAL_NODE				/* node_id leads */
} CtlGoal;

/* What the command line says, and which servers to ask. */
typedef struct Ctl
{
	const CtlServers *servers;
	CtlNode    *nodes;			/* one for each server */
	int			count;
	int64		limit_us;		/* for each node */
	int64		timeout_us;		/* of waiting and acting; -1: not given */
	int64		watch_us;		/* between two looks; 0: look once */
	bool		json;
	bool		quiet;			/* only the exit status matters */
	CtlGoal		goal;
	int			node_id;		/* argument of a command, or of the goal; -1:
								 * none */
	const char *address;		/* argument of "add" */
	int			min_copies;		/* argument of "min-copies" */
	int			row_limit;		/* of the history; 0: none */
	const CtlLocalOptions *local;	/* with TAKES_SERVER, there are no servers */
	bool		is_confirmed;	/* --yes */
	bool		dry_run;
	int64		pause_timeout_us;	/* this and the rest: of a switchover */
	CtlPooler  *poolers;
	int			pooler_count;
} Ctl;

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
extern CtlExit ctl_commands_nodes(Ctl *ctl);
extern CtlExit ctl_commands_store_membership(Ctl *ctl);
extern CtlExit ctl_commands_add(Ctl *ctl);
extern CtlExit ctl_commands_alter(Ctl *ctl);
extern CtlExit ctl_commands_remove(Ctl *ctl);
extern CtlExit ctl_commands_min_copies(Ctl *ctl);
extern CtlExit ctl_commands_pause(Ctl *ctl);
extern CtlExit ctl_commands_resume(Ctl *ctl);
extern CtlExit ctl_commands_reinit(Ctl *ctl);
extern CtlExit ctl_commands_leave(Ctl *ctl);
extern CtlExit ctl_commands_init(Ctl *ctl);
extern CtlExit ctl_commands_join(Ctl *ctl);

#endif							/* CTL_COMMANDS_H */
