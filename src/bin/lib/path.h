/*-------------------------------------------------------------------------
 *
 * path.h
 *		Puts the paths of files together, and takes them apart.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PATH_H
#define CTL_PATH_H

extern char *ctl_path(const char *directory, const char *name);
extern char *ctl_path_parent(const char *path);

/* The rest of a path that lies below that directory; otherwise NULL. */
extern const char *ctl_path_below(const char *directory, const char *path);

/* Returns the absolute path without symbolic links.  It need not exist, and is the same once it does. */
extern char *ctl_path_resolve(const char *path);

#endif							/* CTL_PATH_H */
