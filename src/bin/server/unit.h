/*-------------------------------------------------------------------------
 *
 * unit.h
 *		Controls the systemd unit that runs the server.
 *
 * Only root can control a unit.  So a child process stays root when the command switches to the server's
 * user.  The child knows the unit from the start, and each request to it is a single byte.  Thus nothing
 * that the server's user can write, or that another server can send, ever reaches a privileged process.
 *
 * With --stop-in-turn, the unit gets a companion, the *turn unit*, which has no process.  That is part of the
 * server's unit and starts after it, so systemd stops it first.  Its stop runs "prepare-stop", which waits for
 * the primary's grant.  A line in the server's own unit would not do, since a drop-in can add an ExecStop= only
 * after the one that stops the server, and since the unit's time limit may be shorter than the wait.
 *
 * Debian's postgresql.service stops before the units of the clusters, and systemctl waits only for the unit that it
 * was given.  So for each node, postgresql.service has a drop-in by which its own stop lasts until that server has
 * stopped.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UNIT_H
#define PG_LEADER_UNIT_H

#include "fe_utils/simple_list.h"

/* The option by which the drop-in runs this program (lock_files.h).  Installed units name it, so it must not change. */
#define CTL_UNIT_CLEANUP_OPTION	"--remove-empty-lock-files"

/* Sets the value of --stop-in-turn.  This has to precede ctl_unit_begin(), so that the child knows it. */
extern void ctl_unit_want_turn(int seconds);

/*
 * Starts the child, for a unit that runs the server whose postgresql.conf is in "directory".  The caller must
 * still be root.  Without this call, the unit cannot be controlled.
 */
extern void ctl_unit_begin(const char *unit, const char *directory);
extern bool ctl_unit_is_controlled(void);

/* Fails if systemd does not know the unit. */
extern void ctl_unit_check(void);

/*
 * These start and stop the unit, and return what systemctl has printed.  This stop waits for no turn.  The start of
 * most units lasts until the server accepts connections, which may be after a clone.  Unless "meanwhile" is NULL, it is
 * called with "argument" several times a second during that time.
 */
extern char *ctl_unit_start(void (*meanwhile) (void *), void *argument);
extern char *ctl_unit_stop(void);

/*
 * Returns whether the unit has a process, and is of a type such as "simple", for which systemd reports success
 * without waiting for the server to start.
 */
extern bool ctl_unit_may_be_starting(void);

/*
 * Plans to write or remove the unit's drop-in, and fails if that could not be done.  The drop-in removes
 * empty lock files before each start (lock_files.h), and restarts a server that was killed, unless the unit
 * has a Restart= of its own.
 */
extern void ctl_unit_plan_restart(bool is_wanted);

/* Plans to write the turn unit, as ctl_unit_want_turn() has asked, or to remove it.  Fails if that is impossible. */
extern void ctl_unit_plan_turn(bool is_wanted);

/* Plans to remove the drop-in of postgresql.service, which ctl_unit_apply() otherwise brings up to date. */
extern void ctl_unit_plan_leave(void);

/*
 * Returns the configuration directories of the servers that have a turn unit.  The list is empty if this one has it
 * already.
 */
extern SimpleStringList ctl_unit_list_other_turns(void);

/* Returns whether ctl_unit_apply() has something to do. */
extern bool ctl_unit_has_plan(void);

/* Makes the changes that have been planned, if any.  They are undone if the command fails. */
extern void ctl_unit_apply(void);

/*
 * These are for the unit of a Debian cluster, postgresql@VERSION-NAME, and do nothing unless it is controlled.
 * The first makes all other functions apply to the same name under another version.  The second does so for
 * "to", and gives that unit all drop-ins and the turn unit of "from".  It makes systemd reload, and thus notice
 * which clusters there are to start at a boot.
 */
extern void ctl_unit_use_version(int version);
extern void ctl_unit_move_drop_ins(int from, int to);

#endif							/* PG_LEADER_UNIT_H */
