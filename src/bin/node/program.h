/*-------------------------------------------------------------------------
 *
 * program.h
 *		Runs other programs, without a shell.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PROGRAM_H
#define CTL_PROGRAM_H

#define PROGRAM_AS_ROOT		0x01	/* if root has started us */
#define PROGRAM_C_LOCALE	0x02	/* its output is to be parsed */

/*
 * The arguments end with NULL; the first is looked for in PATH.  Returns whether the
 * program succeeded.  All that it prints goes to *output, or to our own streams if
 * "output" is NULL.  It is ended if we are.
 */
extern bool ctl_program_run(const char *const *arguments, int flags, char **output);

/* The same with a file as its standard input. */
extern bool ctl_program_feed(const char *const *arguments, const char *input, char **output);

/* If we are root, continue as that user.  Only PROGRAM_AS_ROOT goes back. */
extern void ctl_program_become(uid_t user);
extern bool ctl_program_has_root(void);

#endif							/* CTL_PROGRAM_H */
