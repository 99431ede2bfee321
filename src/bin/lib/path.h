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

/*
 * Returns "path" relative to "directory" if it is spelled as lying below that, and otherwise NULL.  This is for the
 * paths of another host, and for those that the program has put together itself.
 */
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

/* Like ctl_path_is_same(), but a path that another user keeps closed is no error, and is only compared as text. */
extern bool ctl_path_leads_to(const char *path, const char *target);

/*
 * Like ctl_path_below(), but "path" may reach the directory under another name, such as the one that it had before it
 * was moved behind a link.  Returns an empty string for the directory itself.
 */
extern const char *ctl_path_within(const char *directory, const char *path);

/* Returns "path" so that it begins with "directory", if it lies within that.  Any other, or NULL, stays as it is. */
extern const char *ctl_path_respell(const char *directory, const char *path);

#endif							/* CTL_PATH_H */
