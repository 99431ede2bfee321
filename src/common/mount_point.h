/*-------------------------------------------------------------------------
 *
 * mount_point.h
 *		Tells whether something is mounted at a directory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MOUNT_POINT_H
#define PG_LEADER_MOUNT_POINT_H

/*
 * This is also true of a symbolic link that leads to a mount point, or to another file system, and of a path that
 * cannot be examined.
 */
extern bool mount_point_is(const char *path);

#endif							/* PG_LEADER_MOUNT_POINT_H */
