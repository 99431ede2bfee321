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
#include "failover/shared_config/config_store.h"
#include "nodes/pg_list.h"

typedef struct SharedSetting
{
	const char *name;			/* in lower case */
	const char *value;
} SharedSetting;

/* Text.  A list has SharedSettings, and a value NULL stands for none. */
extern List *config_files_parse(const char *settings);
extern const char *config_files_get(const char *settings, const char *name);
extern char *config_files_set(const char *settings, const char *name, const char *value);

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

/* A version that has failed in the running server, or at a start, is not installed again. */
extern void config_files_refuse(const ConfigFiles *files, const char *reason);
extern const char *config_files_refusal(const ConfigFiles *files);

/* Postmaster, in _PG_init(); and a child of the failover worker, if the start is good (config_start.h). */
extern void config_files_begin_start(void);
extern void config_files_confirm_start(void);

/* That child, if the start has failed.  Returns whether the server has to restart with the files that it has now. */
extern bool config_files_give_up_start(void);

/*
 * Postmaster that has failed to start, or would: put earlier settings in place.  False if none is
 * left to try.  Raises no error.
 */
extern bool config_files_fall_back(void);

/* Has this postmaster begun with settings that no start has confirmed yet?  Or with such earlier ones? */
extern bool config_files_is_first_start(void);
extern bool config_files_has_fallen_back(void);

#endif							/* PG_LEADER_CONFIG_FILES_H */
