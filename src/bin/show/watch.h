/*-------------------------------------------------------------------------
 *
 * watch.h
 *		Repeats a command that shows something, for --watch.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_WATCH_H
#define CTL_WATCH_H

#include "bin/ctl.h"

/*
 * Asks, and prints the answers, to a file or to memory, in lines of at most
 * width characters; 0: no limit.
 */
typedef CtlExit (*CtlLook) (Ctl *ctl, FILE *file, int width);

/* Looks once, or every ctl->watch_us until it is interrupted or nobody reads any more. */
extern CtlExit ctl_watch(Ctl *ctl, CtlLook look, const char *title, bool follows_members);

#endif							/* CTL_WATCH_H */
