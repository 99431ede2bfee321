/*-------------------------------------------------------------------------
 *
 * trial.h
 *		Verifies that the server would start with the planned files.
 *
 * PostgreSQL is the judge, not a copy of its rules.  The files are written to a private
 * temporary directory, each under its own absolute path, and "postgres -C" is asked there for
 * a value that it has to compute.  For that it reads all settings, loads the certificate and
 * all libraries, and stops short of shared memory.  When pg_leader is loaded, it checks its own
 * rules as at any start, and also pg_hba.conf.  The real server is not touched.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TRIAL_H
#define PG_LEADER_TRIAL_H

#include "bin/server/local.h"

/*
 * Fails unless the plan can be applied, and the server would start then.  "control" is the
 * pg_control of its data, or NULL if that is the present one.  "settings" are those of --set.
 */
#define CTL_CONTROL_FILE	"global/pg_control"
#define CTL_CONTROL_SIZE	8192
extern void ctl_trial_run(const CtlLocal *local, const char *control, const SimpleStringList *settings);

/* The whole program, if a server runs it with TRY_CONFIG_OPTION (common/shared_config.h). */
extern CtlExit ctl_trial_for_server(const char *program, char **arguments);

/* Fails unless another node would accept this server's certificate at that host name. */
extern void ctl_trial_tls(const CtlLocal *local, const char *host, const char *tls);

/* A temporary data directory, as initdb would make the real one. */
#define CTL_INITDB_OPTIONS	"--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256"
extern const char *ctl_trial_database(const CtlLocal *local);

/* Removes the temporary files, as the program's exit would. */
extern void ctl_trial_end(void);

/* Like ctl_editor_paths(), for pg_hba.conf or pg_ident.conf as it is planned. */
extern SimpleStringList ctl_trial_hba_paths(const char *path);

#endif							/* PG_LEADER_TRIAL_H */
