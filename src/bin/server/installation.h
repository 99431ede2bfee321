/*-------------------------------------------------------------------------
 *
 * installation.h
 *		Finds the programs of PostgreSQL that belong to a server of this host, and reads its control file by
 *		them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INSTALLATION_H
#define CTL_INSTALLATION_H

#include "bin/server/local.h"

/* Finds PostgreSQL's programs of that major version, or with 0 of any, beside pg_leader. */
extern void ctl_installation_find(CtlLocal *local, int version);

extern char *ctl_installation_program(const CtlLocal *local, const char *name);

/* The value in a line of pg_controldata's output, such as "Database cluster state". */
extern char *ctl_installation_read_control(const CtlLocal *local, const char *label);

#endif							/* CTL_INSTALLATION_H */
