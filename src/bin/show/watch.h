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
 * A function that queries the servers once, and prints the result to "file",
 * in lines of at most "width" characters.  A width of 0 means no limit.
 */
typedef CtlExit (*CtlLook) (Ctl *ctl, FILE *file, int width);

/*
 * Calls look() once, or with --watch every ctl->watch_us, until the program is
 * interrupted or its output is closed.  If follows_members is true, the
 * members are looked up again before each repetition.
 */
extern CtlExit ctl_watch(Ctl *ctl, CtlLook look, const char *title, bool follows_members);

#endif							/* CTL_WATCH_H */
