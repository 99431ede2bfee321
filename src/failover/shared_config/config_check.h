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

/*
 * config_check_setting() verifies that a setting may be shared with that value, and returns the value
 * to be stored.  config_check_reset() verifies that the shared value may be removed.  Both raise an
 * error if not.  They are for a backend that is connected to SPI.
 */
extern const char *config_check_setting(const char *name, const char *value);
extern void config_check_reset(const char *name);

/*
 * Warns if the changed settings, "names", concern the archive, and these files lack a restore_command that the
 * archive_command may need (failover/archive/archive_command.h).  For a backend.
 */
extern void config_check_archive(const ConfigFiles *files, List *names);

/*
 * If pg_leader.http_ssl or one of its files is among the changed settings, "names", returns why this node's HTTP
 * endpoint could not use TLS.  Otherwise, or if it could, returns NULL.  A trial start would not find this, since such
 * a node runs without the endpoint.  For a backend.
 */
extern const char *config_check_http_ssl(const ConfigFiles *files, List *names);

/*
 * Tests these files by a trial start, which is a run of "postgres -C".  Returns why this server would
 * not start with them, or NULL if it would.  In that case, "includes" also makes the server's
 * configuration include SHARED_CONFIG_FILE.  For a backend, or a child of a worker.
 */
extern const char *config_check_files(const ConfigFiles *files, bool includes);

/*
 * Like config_check_files(), but for a restart with the present files and command line.  If there is a reason,
 * *is_certain tells whether it is a fault of those, and not a failure of the test.  See lifecycle/start_trial.h.
 */
extern const char *config_check_restart(bool *is_certain);

/*
 * Like config_check_files(), but tests what would happen if the shared values of the named settings
 * were in force, although this node overrides them.  Returns NULL at once if it overrides none of
 * them.  For a backend.
 */
extern const char *config_check_overridden(const ConfigFiles *files, List *names);

/*
 * Makes further checks within a trial start.  To be called from _PG_init(); it does nothing unless
 * this process is the "postgres -C" that config_check_files() has started.
 */
extern void config_check_trial(void);

#endif							/* PG_LEADER_CONFIG_CHECK_H */
