/*-------------------------------------------------------------------------
 *
 * guc_rules.h
 *		Checks the rules between several settings at the server's start.
 *
 * Only _PG_init() calls these functions.  A check hook sees only one value, so rules between several settings
 * are checked where all are known: here at the start, and in guc_read_timings() at a reload.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GUC_RULES_H
#define PG_LEADER_GUC_RULES_H

/*
 * Raises FATAL, with detail and hint, if the settings conflict.  Also loads the secret, and sets the parsed
 * values in guc_values.h, such as guc_peers.  Does nothing if pg_leader is disabled.  Call this after
 * guc_definitions_check_values().
 */
extern void guc_rules_check_at_start(void);

/*
 * Arranges for the checks that depend on the stored membership to run as soon as shared memory
 * exists.  Call this right after shared_state_install_hooks().
 */
extern void guc_rules_check_later(void);

#endif							/* PG_LEADER_GUC_RULES_H */
