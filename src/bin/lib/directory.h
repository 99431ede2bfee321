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
extern bool ctl_directory_is_mount_point(const char *path);

/* Could a file be created there, together with the directories that it lacks?  Sets errno. */
extern bool ctl_directory_is_writable(const char *path);

/* With its parents, unless it exists.  It gets the mode of the server's directories. */
extern void ctl_directory_make(const char *path);

/* Sorted, with NULL after the last; none if the directory cannot be read. */
extern char **ctl_directory_list(const char *path);

/* Removes what is in the directory and in such a list. */
extern void ctl_directory_remove_listed(const char *directory, const char *const *names);

#endif							/* CTL_DIRECTORY_H */
