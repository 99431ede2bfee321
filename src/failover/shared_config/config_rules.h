/*-------------------------------------------------------------------------
 *
 * config_rules.h
 *		A node's pg_hba.conf, while the rules for logins are shared.
 *
 * common/hba_sharing.h says what the file becomes.  These functions add the node's files, and its log.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_RULES_H
#define PG_LEADER_CONFIG_RULES_H

#include "failover/shared_config/config_store.h"

/*
 * Backend.  Returns the lines of a pg_hba.conf that can be shared, or raises an error.  NULL stands for the end of the
 * sharing.  Warnings tell what else would change on this node.  pg_leaderctl shows those of a call with "check_only",
 * so that call leaves out what the program finds by itself.
 */
extern const char *config_rules_check(const char *hba, bool check_only);

/* The shared rules that the node's file has; NULL if it has none. */
extern const char *config_rules_find_shared(const char *hba);

/* The number of the line after which they begin; 0 if there are none. */
extern int	config_rules_offset(const char *hba);

/* Has the operator put rules before the shared ones? */
extern bool config_rules_has_own(const char *hba);

/* Does a line begin with a word that matches the pattern? */
extern bool config_rules_has_type(const char *hba, const char *pattern);

/* The node's file as it would be with those shared rules; NULL stands for none. */
extern char *config_rules_compose(const char *present, const char *shared);

/* Before the file is replaced: keeps a copy if anything of the operator's would be lost, and leaves news of that. */
extern void config_rules_save(const char *present, const char *future);

/* Likewise, before a file on probation is taken back. */
extern void config_rules_save_edit(const char *present, const char *former);

/* The child of the failover worker has no log.  It takes the news, and the worker logs them. */
#define CONFIG_RULES_NEWS_SIZE	16384
extern void config_rules_take_news(char *news);
extern void config_rules_log_news(char *news);

/*
 * If a tool replaces or sorts pg_hba.conf, the node may lose the login by which it would fetch the rules.  The
 * second then puts back those that the first has seen, and returns true.  NULL: nothing is shared.
 */
extern void config_rules_remember(const ConfigFiles *files);
extern bool config_rules_repair(void);

#endif							/* PG_LEADER_CONFIG_RULES_H */
