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
 * Gives up root for the owner of the data directory, after preparing the control of the systemd unit, if there
 * is one.  Fails if the caller is another user, or if the configuration belongs to one.
 */
extern void ctl_owner_become(const char *data_directory, const char *config_directory, const char *unit);

#endif							/* CTL_OWNER_H */
