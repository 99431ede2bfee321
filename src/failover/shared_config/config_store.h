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

/* The path of a file that holds only for this host; config_files.c and config_rules.c list them. */
#define CONFIG_STORE_FILE(name)	psprintf("%s/" STATE_CONFIG_PREFIX name, guc_state_directory)
#define CONFIG_FORMER_FILE		CONFIG_STORE_FILE("former")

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

/* A file that is missing reads as empty.  Writing is atomic and durable, and NULL removes the file. */
extern char *config_store_read(const char *path);
extern void config_store_write(const char *path, const char *text);

/* Can the files that are in place still be taken back? */
extern bool config_store_is_on_probation(void);

#endif							/* PG_LEADER_CONFIG_STORE_H */
