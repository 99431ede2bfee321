/*-------------------------------------------------------------------------
 *
 * arguments.h
 *		Parses the command line.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ARGUMENTS_H
#define CTL_ARGUMENTS_H

#include "bin/usage/syntax.h"

typedef struct CtlArguments
{
	const CtlCommand *command;
	CtlConnectionArguments connection;
	CtlLocalOptions local;
	Ctl			ctl;			/* its limit_us is 0 unless --node-timeout was
								 * given */
} CtlArguments;

/* Parses the command line.  Exits after the help or the version, and with CTL_USAGE after an error. */
extern CtlArguments *ctl_arguments_read(int argc, char **argv);

/* Prints the hint to use --help, and exits with CTL_USAGE.  The caller has printed the error. */
extern void ctl_arguments_refuse(void) __attribute__((noreturn));

#endif							/* CTL_ARGUMENTS_H */
