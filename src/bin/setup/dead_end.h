/*-------------------------------------------------------------------------
 *
 * dead_end.h
 *		Recognizes from a roll call that "pg_leaderctl setup" would wait in vain.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_DEAD_END_H
#define CTL_DEAD_END_H

#include "bin/roll_call/roll_call.h"

typedef struct DeadEnd
{
	const char *message;
	const char *detail;
	const char *hint;
} DeadEnd;

/*
 * Returns why no cluster can come about after a roll call that has led to "step", or NULL if waiting may help.  Each
 * host tells of its own files, which only it knows.
 */
extern const DeadEnd *ctl_dead_end_find(const Run *run, RunStep step);

#endif							/* CTL_DEAD_END_H */
