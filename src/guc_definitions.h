/*-------------------------------------------------------------------------
 *
 * guc_definitions.h
 *		Defines the settings (GUCs) of pg_leader, and checks each value by itself.
 *
 * Only _PG_init() calls these functions; guc_values.h has the values, and guc_rules.h the rules
 * between several settings.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GUC_DEFINITIONS_H
#define PG_LEADER_GUC_DEFINITIONS_H

/* Defines all settings.  Postmaster only. */
extern void guc_definitions_install(void);

/*
 * Raises FATAL if PostgreSQL has refused the configured value of a setting.  If pg_leader is disabled, only
 * pg_leader.node_id is checked, unless pg_leaderctl is testing values of --set.  Postmaster only.
 */
extern void guc_definitions_check_values(void);

#endif							/* PG_LEADER_GUC_DEFINITIONS_H */
