/*-------------------------------------------------------------------------
 *
 * start_options.h
 *		Reads from postmaster.opts how a server of this host was last started.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_START_OPTIONS_H
#define CTL_START_OPTIONS_H

#include "bin/server/local.h"

/* Fails unless "used", the config_file of a server, is the postgresql.conf that this command would edit. */
extern void ctl_start_options_check_config_file(const CtlLocal *local, const char *used);

/*
 * Fails if the server was last started with other configuration files than this command would edit.  Collects
 * its other options in local->last_options, and if the server is running, in local->former_options too.
 */
extern void ctl_start_options_read(CtlLocal *local);

#endif							/* CTL_START_OPTIONS_H */
