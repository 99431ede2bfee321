/*-------------------------------------------------------------------------
 *
 * unit.h
 *		The systemd unit that runs the server.
 *
 * Only root can control it.  So a child stays root when the command gives that up.  The child
 * knows the unit from the start, and a request is one byte: nothing that the server's user can
 * write, or another server can send, ever reaches a privileged process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UNIT_H
#define PG_LEADER_UNIT_H

/* Call it as root.  Without that, the unit cannot be controlled. */
extern void ctl_unit_begin(const char *unit);
extern bool ctl_unit_is_controlled(void);

/* Fails if systemd does not know it. */
extern void ctl_unit_check(void);

/* Each returns what systemctl has printed. */
extern char *ctl_unit_start(void);
extern char *ctl_unit_stop(void);

/*
 * Plans to add or remove the drop-in by which the unit restarts a server that was killed, and
 * fails if that could not be done.  A unit with a Restart= of its own is left alone.
 */
extern void ctl_unit_plan_restart(bool is_wanted);

/* It is undone if the command fails. */
extern void ctl_unit_apply(void);

#endif							/* PG_LEADER_UNIT_H */
