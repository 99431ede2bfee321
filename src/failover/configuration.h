/*-------------------------------------------------------------------------
 *
 * configuration.h
 *		Checks the configuration files before a restart in place.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIGURATION_H
#define PG_LEADER_CONFIGURATION_H

/*
 * Is the syntax correct, and each single value?  Conflicts between settings only show in
 * a start.  Runs a program: for the postmaster, or a child of a worker.
 */
extern bool configuration_is_valid(void);

/*
 * Why a restart might not bring the server back as it runs now; NULL: no reason is known.
 * Any change that needs a restart counts.  Only reads the files, so a worker may call it.
 */
extern const char *configuration_find_risk(void);

#endif							/* PG_LEADER_CONFIGURATION_H */
