/*-------------------------------------------------------------------------
 *
 * config_check.h
 *		Verifies a shared configuration without touching the running server.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_CHECK_H
#define PG_LEADER_CONFIG_CHECK_H

#include "failover/shared_config/config_files.h"

/* Backend, connected to SPI.  They return what is to be stored, or ereport(ERROR). */
extern const char *config_check_setting(const char *name, const char *value);
extern void config_check_reset(const char *name);

/*
 * Backend, or child of a worker: why this server would not start with these files; NULL if it
 * would.  In that case, "includes" also makes its configuration include SHARED_CONFIG_FILE.
 */
extern const char *config_check_files(const ConfigFiles *files, bool includes);

/* Backend: the same if nothing overrode the shared values of the settings with these names. */
extern const char *config_check_overridden(const ConfigFiles *files, List *names);

/* In _PG_init().  It acts only in the "postgres -C" that the functions above have run. */
extern void config_check_trial(void);

#endif							/* PG_LEADER_CONFIG_CHECK_H */
