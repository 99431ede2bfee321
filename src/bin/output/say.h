/*-------------------------------------------------------------------------
 *
 * say.h
 *		Prints a command's lines of progress, as far as -q and --verbose allow.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SAY_H
#define CTL_SAY_H

/* Prints a line of progress, unless -q was given. */
extern void ctl_say(const char *format,...) pg_attribute_printf(1, 2);

/* Like ctl_say(), but prints only with --verbose or --dry-run. */
extern void ctl_say_detail(const char *format,...) pg_attribute_printf(1, 2);

/* Chooses what is printed: nothing if "quiet" is set, and otherwise the details too if "verbose" is. */
extern void ctl_say_set_output(bool quiet, bool verbose);
extern bool ctl_say_is_quiet(void);

#endif							/* CTL_SAY_H */
