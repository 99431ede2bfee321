/*-------------------------------------------------------------------------
 *
 * config_rules.h
 *		A node's pg_hba.conf, while the rules for logins are shared.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_RULES_H
#define PG_LEADER_CONFIG_RULES_H

#include "failover/config/config_files.h"

/* Returns the lines of a pg_hba.conf that can be shared, or raises an error. */
extern const char *config_rules_check(const char *hba);

/* Has the operator put rules before the shared ones? */
extern bool config_rules_has_own(const char *hba);

/* Does a line begin with a word that matches the pattern? */
extern bool config_rules_has_type(const char *hba, const char *pattern);

/* The node's file as it would be with those shared rules; NULL stands for none. */
extern char *config_rules_compose(const char *present, const char *shared);

/* Before the file is replaced: saves what would be lost. */
extern void config_rules_save(const char *present, const char *future);

/*
 * If a tool replaces pg_hba.conf, the node may lose the login by which it would fetch the rules.  The
 * second then puts back those that the first has seen, and returns true.  NULL: nothing is shared.
 */
extern void config_rules_remember(const ConfigFiles *files);
extern bool config_rules_repair(void);

#endif							/* PG_LEADER_CONFIG_RULES_H */
