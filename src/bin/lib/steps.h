/*-------------------------------------------------------------------------
 *
 * steps.h
 *		How a command that works on a local server fails, and undoes its steps.
 *
 * An error ends the program.  On its way out, the program undoes the steps that it has taken,
 * the last one first.  A signal undoes nothing: like a power failure, it leaves a state from
 * which the same command goes on.  So does an error in undoing, as that goes back through the
 * same states.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STEPS_H
#define CTL_STEPS_H

#include "common/logging.h"

/*
 * Prints an error, and ends the program with status 1.  The arguments are texts, not formats, and "detail" and
 * "hint" may be NULL.  The message is evaluated first, so psprintf() can make it with "%m".
 */
#define ctl_fail(message, detail, hint) \
	do { \
		pg_log_error("%s", message); \
		ctl_steps_fail(detail, hint); \
		pg_unreachable(); \
	} while (0)
extern void ctl_steps_fail(const char *detail, const char *hint);

/* Call this before the step, as that may fail halfway. */
typedef void (*CtlUndo) (void *argument);
extern void ctl_steps_on_failure(CtlUndo undo, void *argument);

/* The point of no return: from here on, a failure undoes nothing. */
extern void ctl_steps_keep(void);

/* Lines to print if the program ends with its work neither done nor undone.  NULL: it is done. */
extern void ctl_steps_set_unfinished(const char *lines);

/* Waits before the next look at a server. */
extern void ctl_steps_pause(void);

#endif							/* CTL_STEPS_H */
