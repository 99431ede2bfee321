/*-------------------------------------------------------------------------
 *
 * steps.h
 *		How the commands that work on a local server tell of their steps, and fail.
 *
 * Such a command can be run again after any interruption, so an error simply ends it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STEPS_H
#define CTL_STEPS_H

#include "common/logging.h"

/* Prints a line of progress, unless -q was given. */
extern void ctl_say(const char *format,...) pg_attribute_printf(1, 2);
extern void ctl_steps_set_quiet(bool quiet);
extern bool ctl_steps_are_quiet(void);

/* Ends the program with status 1.  "detail" and "hint" may be NULL. */
#define ctl_fail(detail, hint, ...) \
	do { \
		pg_log_error(__VA_ARGS__); \
		ctl_steps_fail(detail, hint); \
		pg_unreachable(); \
	} while (0)
extern void ctl_steps_fail(const char *detail, const char *hint);

/* Lines to print if the program exits or is interrupted before this is called with NULL. */
extern void ctl_steps_set_unfinished(const char *lines);

/* Waits before the next look at a server. */
extern void ctl_steps_pause(void);

#endif							/* CTL_STEPS_H */
