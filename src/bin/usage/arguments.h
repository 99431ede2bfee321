/*-------------------------------------------------------------------------
 *
 * arguments.h
 *		Takes the command line apart.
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
	Ctl			ctl;			/* limit_us is 0 unless given */
} CtlArguments;

/* Ends the program after --help or --version, and with CTL_USAGE after a mistake. */
extern CtlArguments *ctl_arguments_read(int argc, char **argv);

/* Follows the message about a mistake, and ends the program. */
extern void ctl_arguments_refuse(void) __attribute__((noreturn));

#endif							/* CTL_ARGUMENTS_H */
