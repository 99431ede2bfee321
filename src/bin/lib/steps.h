/*-------------------------------------------------------------------------
 *
 * steps.h
 *		How a command that works on a local server fails, and undoes its steps.
 *
 * An error ends the program.  At its exit, the program undoes the steps that it has taken, the last
 * one first.  A signal undoes nothing: like a power failure, it leaves a state from which the same
 * command can continue when it is run again.  The same is true of an error during the undoing, which
 * passes backward through the same states.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STEPS_H
#define CTL_STEPS_H

#include "bin/output/hint.h"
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

/* Returns the hint for an operation on a file that has failed with this errno. */
static inline char *
ctl_steps_hint_for_file(int error)
{
	return ctl_hint(error == EACCES ? HINT_GIVE_ACCESS :
					error == ENOSPC || error == EDQUOT ? HINT_FREE_SPACE_AND_RETRY :
					error == EIO || error == EROFS ? HINT_CHECK_VOLUME_AND_RETRY : HINT_CORRECT_CAUSE_AND_RETRY);
}

/* Like pg_fatal(), for a message with "%m" about a file.  It adds that hint. */
#define ctl_fail_at_file(...) \
	do { \
		int			error_ = errno; \
		pg_log_error(__VA_ARGS__); \
		ctl_steps_fail(NULL, ctl_steps_hint_for_file(error_)); \
		pg_unreachable(); \
	} while (0)
extern void ctl_steps_fail(const char *detail, const char *hint);

/*
 * ctl_steps_on_failure() registers a function that undoes a step if the command fails.  Register it before
 * taking the step, since the step itself may fail halfway.
 */
typedef void (*CtlUndo) (void *argument);
extern void ctl_steps_on_failure(CtlUndo undo, void *argument);

/* Has such a function been registered? */
extern bool ctl_steps_have_begun(void);

/* Marks the point of no return: from here on, a failure undoes nothing. */
extern void ctl_steps_keep(void);

/*
 * Sets the lines that are printed if the program exits with its work neither finished nor undone.  NULL
 * declares that the work is finished, so that nothing will be printed or undone.
 */
extern void ctl_steps_set_unfinished(const char *lines);

/* Sets the lines that replace those if a signal ends the program, for work that goes on without it.  NULL sets none. */
extern void ctl_steps_set_interrupted(const char *lines);

#endif							/* CTL_STEPS_H */
