/*-------------------------------------------------------------------------
 *
 * config_files.h
 *		A node's files of the shared configuration, and its ways back to those that worked.
 *
 * Functions ereport(ERROR) if a file cannot be read or written.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_FILES_H
#define PG_LEADER_CONFIG_FILES_H

#include "common/shared_config.h"
#include "nodes/pg_list.h"

/* One version of the shared configuration. */
typedef struct SharedConfig
{
	int64		version;		/* 0: nothing was ever shared */
	const char *settings;		/* lines of a configuration file */
	const char *hba;			/* NULL: the rules are not shared */
} SharedConfig;

/* The whole contents of SHARED_CONFIG_FILE and of pg_hba.conf. */
typedef struct ConfigFiles
{
	const char *settings;
	const char *hba;
} ConfigFiles;

typedef struct SharedSetting
{
	const char *name;			/* in lower case */
	const char *value;
} SharedSetting;

/* Text.  A list has SharedSettings, and a value NULL stands for none. */
extern List *config_files_parse(const char *settings);
extern const char *config_files_get(const char *settings, const char *name);
extern char *config_files_set(const char *settings, const char *name, const char *value);

/* The lines of a pg_hba.conf that can be shared: those for the nodes' own logins cannot. */
extern char *config_files_shareable_rules(const char *hba);

/* Has the operator put rules before the shared ones? */
extern bool config_files_has_own_rules(const char *hba);

/* The files as they are, and as they would be with that version. */
extern ConfigFiles config_files_read(void);
extern ConfigFiles config_files_compose(const SharedConfig *config);
extern int64 config_files_version(const char *settings);

/*
 * Child of the failover worker.  New files are on probation, and can be taken back even after a
 * power failure, until those that are in place are kept.  None of these reloads the server.
 */
extern void config_files_install(const ConfigFiles *files);
extern void config_files_keep(void);
extern void config_files_take_back(void);
extern bool config_files_are_on_probation(void);

/*
 * If a tool replaces pg_hba.conf, the node may lose the login by which it would fetch the rules.  The
 * second then puts back those that the first has seen, and returns true.  NULL: nothing is shared.
 */
extern void config_files_remember_rules(const ConfigFiles *files);
extern bool config_files_repair_rules(void);

/* A version that has failed in the running server, or at a start, is not installed again. */
extern void config_files_refuse(const ConfigFiles *files, const char *reason);
extern const char *config_files_refusal(const ConfigFiles *files);

/* Postmaster, in _PG_init(); and a child of the failover worker, once the server accepts sessions. */
extern void config_files_begin_start(void);
extern void config_files_confirm_start(void);

/*
 * Postmaster that has failed to start, or would: put earlier settings in place.  False if none is
 * left to try.  Raises no error.
 */
extern bool config_files_fall_back(void);

/* Has this postmaster begun with settings that no start has confirmed yet? */
extern bool config_files_is_first_start(void);

#endif							/* PG_LEADER_CONFIG_FILES_H */
