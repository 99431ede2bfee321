/*-------------------------------------------------------------------------
 *
 * owner.h
 *		Makes the program run as the owner of a server's files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_OWNER_H
#define CTL_OWNER_H

/*
 * If the program runs as root, switches to the owner of the data directory.  Before that, it starts the process
 * that controls the systemd unit, unless "unit" is NULL.  Fails if the caller is neither root nor the owner, or
 * if root finds that the configuration belongs to a third user.
 */
extern void ctl_owner_become(const char *data_directory, const char *config_directory, const char *unit);

#endif							/* CTL_OWNER_H */
