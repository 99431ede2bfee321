/*-------------------------------------------------------------------------
 *
 * guc_definitions.h
 *		The definitions of pg_leader's settings (GUCs), and their rules.
 *
 * For _PG_init() alone; guc_values.h has the values.  A check hook sees one value.
 * Rules between several are checked where the whole set is at hand: here, at
 * the start, and by guc_read_timings() at a reload.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GUC_DEFINITIONS_H
#define PG_LEADER_GUC_DEFINITIONS_H

/* Define the settings.  Postmaster only. */
extern void guc_definitions_install(void);

/*
 * Check the settings when the server starts: ereport(FATAL), with detail and
 * hint, if PostgreSQL refused the value of one, or if they contradict each
 * other.  Loads the secret, and fills in what guc_values.h says is valid after
 * this.  If the extension is switched off, nothing but pg_leader.node_id is
 * checked.  Postmaster only.
 */
extern void guc_definitions_check_at_start(void);

/*
 * Likewise for what depends on the stored membership, as soon as shared memory
 * exists.  To be called right after shared_state_install_hooks().
 */
extern void guc_definitions_check_later(void);

#endif							/* PG_LEADER_GUC_DEFINITIONS_H */
