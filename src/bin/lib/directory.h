/*-------------------------------------------------------------------------
 *
 * directory.h
 *		Examines, makes and empties directories.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_DIRECTORY_H
#define CTL_DIRECTORY_H

extern bool ctl_directory_exists(const char *path);

/*
 * Returns whether a file could be created in "path", after creating any missing directories.  If not, sets
 * errno.
 */
extern bool ctl_directory_is_writable(const char *path);

/* Creates a directory and its missing parents, with the mode of the server's directories.  It may exist already. */
extern void ctl_directory_make(const char *path);

/* Returns the sorted names in a directory, followed by NULL.  The list is empty if the directory does not exist. */
extern char **ctl_directory_list(const char *path);

/* Does the same, but returns NULL, with errno set, if the directory cannot be read.  A file has no names. */
extern char **ctl_directory_try_list(const char *path);

/* Like ctl_directory_list(), but the list is also empty for a file, and for what another user keeps closed. */
extern char **ctl_directory_list_in_reach(const char *path);

/* Removes the directory's entries that match "names", which is a list as for ctl_word_list_contains(). */
extern void ctl_directory_remove_listed(const char *directory, const char *const *names);

#endif							/* CTL_DIRECTORY_H */
