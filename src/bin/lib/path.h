/*-------------------------------------------------------------------------
 *
 * path.h
 *		Puts the paths of files together, and takes them apart.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PATH_H
#define CTL_PATH_H

/* Returns the canonical path of "name" relative to "directory".  An absolute name is taken as it is. */
extern char *ctl_path(const char *directory, const char *name);
extern char *ctl_path_parent(const char *path);

/* Returns "path" relative to "directory" if it lies below that directory, and otherwise NULL. */
extern const char *ctl_path_below(const char *directory, const char *path);

/*
 * Returns the absolute form of a path, with symbolic links resolved.  The path need not exist, and the result
 * will be the same after it has been created.
 */
extern char *ctl_path_resolve(const char *path);

/*
 * Returns whether two paths lead to the same file, also through links and bind mounts, or would do so if it existed.
 * Fails if that cannot be told.
 */
extern bool ctl_path_is_same(const char *one, const char *other);

#endif							/* CTL_PATH_H */
