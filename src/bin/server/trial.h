/*-------------------------------------------------------------------------
 *
 * trial.h
 *		Verifies that the server would start with the planned files.
 *
 * PostgreSQL itself is the judge, rather than a copy of its rules.  The files are written to a private
 * temporary directory, each under its own absolute path, and "postgres -C" is asked there for a value
 * that it has to compute.  To do so, it reads all settings, and loads the certificate and all
 * libraries, but exits before it creates shared memory.  When pg_leader is loaded, it checks its own
 * settings as at any start, and also pg_hba.conf.  The real server is not touched.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TRIAL_H
#define PG_LEADER_TRIAL_H

#include "bin/server/control_file.h"

/*
 * ctl_trial_run() fails unless the plan can be applied, and the server would then start.  "control" is the
 * contents of the pg_control that the server will have, or NULL if it keeps its present one.  "settings" has
 * the values of option --set.
 */
extern void ctl_trial_run(const CtlLocal *local, const char *control, const SimpleStringList *settings);

/*
 * Fails if a setting of option --set does not exist, or has an invalid value.  This needs no configuration, and so
 * finds no conflict between settings.
 */
extern void ctl_trial_settings(const CtlLocal *local, const SimpleStringList *settings);

/* The main function of the program when a server runs it with TRY_CONFIG_OPTION (common/shared_config.h). */
extern CtlExit ctl_trial_for_server(const char *program, char **arguments);

/*
 * Fails unless another node, connecting to "host" with the options "tls", would accept this server's
 * certificate.
 */
extern void ctl_trial_tls(const CtlLocal *local, const char *host, const char *tls);

/*
 * ctl_trial_database() returns a temporary data directory, which initdb makes with these options at the first
 * call, as it would make the real one.
 */
#define CTL_INITDB_OPTIONS	"--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256"
extern const char *ctl_trial_database(const CtlLocal *local);

/* Returns the temporary directory, which only this user can enter.  It is created at the first call. */
extern const char *ctl_trial_directory(void);

/* Removes the temporary files at once.  Otherwise they are removed when the program exits. */
extern void ctl_trial_end(void);

/*
 * Returns the paths of the planned pg_hba.conf or pg_ident.conf and all that it includes, like
 * ctl_editor_paths().
 */
extern SimpleStringList ctl_trial_hba_paths(const char *path);

/* Likewise for the server's pg_hosts.conf, which exists from PostgreSQL 19 on. */
extern SimpleStringList ctl_trial_hosts_paths(const CtlLocal *local);

/* Returns the paths of the certificates and keys that this pg_hosts.conf names. */
extern SimpleStringList ctl_trial_hosts_certificates(const CtlLocal *local);

#endif							/* PG_LEADER_TRIAL_H */
