/*-------------------------------------------------------------------------
 *
 * guc_definitions.h
 *		Defines the settings (GUCs) of pg_leader, and checks them at the server's start.
 *
 * Only _PG_init() calls these functions; guc_values.h has the values.  A check hook sees only one
 * value, so rules between several settings are checked where all are known: here at the start,
 * and in guc_read_timings() at a reload.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GUC_DEFINITIONS_H
#define PG_LEADER_GUC_DEFINITIONS_H

/* Defines all settings.  Postmaster only. */
extern void guc_definitions_install(void);

/*
 * Checks the settings when the server starts.  Raises FATAL, with detail and hint, if PostgreSQL
 * has refused a value, or if the settings conflict.  Also loads the secret, and sets the parsed
 * values in guc_values.h, such as guc_peers.  If pg_leader is disabled, only pg_leader.node_id is
 * checked.  Postmaster only.
 */
extern void guc_definitions_check_at_start(void);

/*
 * Arranges for the checks that depend on the stored membership to run as soon as shared memory
 * exists.  Call this right after shared_state_install_hooks().
 */
extern void guc_definitions_check_later(void);

#endif							/* PG_LEADER_GUC_DEFINITIONS_H */
