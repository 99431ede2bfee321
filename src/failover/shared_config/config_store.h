/*-------------------------------------------------------------------------
 *
 * config_store.h
 *		Reads and writes a node's files of the shared configuration as whole texts.
 *
 * Functions ereport(ERROR) if a file cannot be read or written.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_STORE_H
#define PG_LEADER_CONFIG_STORE_H

#include "common/shared_config.h"
#include "guc_values.h"

/*
 * The path of a file in the state directory, which applies only to this host. config_files.c and
 * config_rules.c list these files.
 */
#define CONFIG_STORE_FILE(name)	psprintf("%s/" STATE_CONFIG_PREFIX name, guc_state_directory)
#define CONFIG_FORMER_FILE		CONFIG_STORE_FILE("former")

/* One version of the shared configuration. */
typedef struct SharedConfig
{
	int64		version;		/* 0: nothing was ever shared */
	const char *settings;		/* lines of a configuration file */
	const char *hba;			/* the rules of pg_hba.conf; NULL: they are
								 * not shared */
} SharedConfig;

/* The whole contents of SHARED_CONFIG_FILE and of pg_hba.conf. */
typedef struct ConfigFiles
{
	const char *settings;
	const char *hba;
} ConfigFiles;

/*
 * config_store_read() returns a file's contents, or "" if it is missing.  config_store_write()
 * replaces a file atomically and durably, or removes it if "text" is NULL.
 */
extern char *config_store_read(const char *path);
extern void config_store_write(const char *path, const char *text);

/*
 * Returns whether the files in place are on probation, which means that the previous ones are saved
 * and can still be restored.
 */
extern bool config_store_is_on_probation(void);

#endif							/* PG_LEADER_CONFIG_STORE_H */
