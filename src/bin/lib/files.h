/*-------------------------------------------------------------------------
 *
 * files.h
 *		Reads and changes files.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FILES_H
#define CTL_FILES_H

#include "bin/lib/presence.h"

/* Opens a file with these flags of open().  Returns -1 if it does not exist. */
extern int	ctl_file_open(const char *path, int flags);

/*
 * Returns the absolute path to which a symbolic link points, whether that exists or not; NULL if "path" is no
 * link.
 */
extern char *ctl_file_read_link(const char *path);

/* Creates a symbolic link at "path", and atomically replaces any file or link that is there. */
extern void ctl_file_write_link(const char *path, const char *target);

/*
 * Returns the contents of a file with a zero byte after them, or NULL if the file does not exist.  Sets
 * *length, unless "length" is NULL.
 */
extern char *ctl_file_read(const char *path, size_t *length);

/*
 * ctl_file_read_input() is like ctl_file_read(), but for a file that the user has named.  As that could be
 * anything, it has this lower limit on the size.  "-" stands for the standard input.
 */
#define CTL_INPUT_MAX_BYTES		(1024 * 1024)
extern char *ctl_file_read_input(const char *path);
extern char *ctl_file_read_input_bytes(const char *path, size_t *length);

/*
 * Both create or replace a file atomically.  With a mode of 0, which the second always uses, an existing file
 * keeps its mode, and a new file gets the mode of the server's files.
 */
extern void ctl_file_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode);
extern void ctl_file_write(const char *path, const char *text);

/*
 * Both lock an existing file or directory against other commands until this program exits, and fail if another
 * command holds the lock.  The second takes an open descriptor, and uses "path" only in its message.
 */
extern void ctl_file_lock(const char *path);
extern void ctl_file_lock_open(int fd, const char *path);

extern void ctl_file_rename(const char *from, const char *to);

/* Removes a file, or a directory with all its contents.  Does nothing if the path does not exist. */
extern void ctl_file_remove(const char *path);

/* Like ctl_file_remove(), but removes what it can, and returns false, with errno set, instead of failing. */
extern bool ctl_file_try_remove(const char *path);

#endif							/* CTL_FILES_H */
