/*-------------------------------------------------------------------------
 *
 * help.h
 *		Prints the help of pg_leaderctl, from the tables of syntax.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HELP_H
#define CTL_HELP_H

#include "bin/usage/syntax.h"

/* Prints one screen, with the commands of daily work. */
extern void ctl_help_print_summary(void);

/* Prints the help of one command, or all commands and options if "command" is NULL. */
extern void ctl_help_print(const CtlCommand *command);

#endif							/* CTL_HELP_H */
