/*-------------------------------------------------------------------------
 *
 * presence.h
 *		Tells whether a file exists.
 *
 * A file is absent only if the system says so.  One that cannot be examined may be the only copy of a database, so no
 * function takes an error for an answer.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PRESENCE_H
#define CTL_PRESENCE_H

#include <sys/stat.h>

/* These return whether the file exists, or end the program.  Only the last does not follow a symbolic link. */
extern bool ctl_file_exists(const char *path);
extern bool ctl_file_stat(const char *path, struct stat *found);
extern bool ctl_file_lstat(const char *path, struct stat *found);

typedef enum CtlPresence
{
	CTL_ABSENT,
	CTL_PRESENT,
	CTL_UNSEEN					/* errno says why */
} CtlPresence;

/* Like ctl_file_exists(), but leaves an error to the caller. */
extern CtlPresence ctl_file_look(const char *path);

/* Returns whether errno says that a file does not exist. */
extern bool ctl_file_error_is_absence(void);

/* Returns whether errno says that another user keeps that path, or a directory above it, closed to this one. */
extern bool ctl_file_error_is_privacy(const char *path);

/* Like ctl_file_exists(), but returns false for such a path.  This is for files that matter only if they are ours. */
extern bool ctl_file_is_in_reach(const char *path);

/* Like ctl_file_is_in_reach(), but also returns false for a file that another user keeps unreadable. */
extern bool ctl_file_is_readable(const char *path);

/* Returns whether the permissions deny this user that access(), which only a refusal that lasts can show. */
extern bool ctl_file_is_denied(const char *path, int mode);

#endif							/* CTL_PRESENCE_H */
