/*-------------------------------------------------------------------------
 *
 * config_files.h
 *		Installs a node's files of the shared configuration, and returns to earlier ones that have
 *		worked.
 *
 * The functions raise an error if a file cannot be read or written, unless stated otherwise.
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

/*
 * These work on the text of a settings file.  config_files_parse() returns its lines as a list of
 * SharedSetting.  config_files_get() returns one value, or NULL if the text has none.
 * config_files_set() returns a new text with that value, or without the setting if the value is NULL.
 */
extern List *config_files_parse(const char *settings);
extern const char *config_files_get(const char *settings, const char *name);
extern char *config_files_set(const char *settings, const char *name, const char *value);

/*
 * config_files_read() returns the node's files as they are, and config_files_compose() as they would
 * be with that version of the shared configuration.  config_files_version() returns the version in the
 * heading of a settings file, or 0.
 */
extern ConfigFiles config_files_read(void);
extern ConfigFiles config_files_compose(const SharedConfig *config);
extern int64 config_files_version(const char *settings);

/*
 * config_files_install() writes new files, which are then *on probation*: the previous ones are saved,
 * and config_files_take_back() can restore them, even after a power failure.  config_files_keep() ends
 * the probation, and keeps whichever files are in place.  None of these reloads the server.  They are
 * for the failover worker's child.
 */
extern void config_files_install(const ConfigFiles *files);
extern void config_files_keep(void);
extern void config_files_take_back(void);

/*
 * config_files_refuse() records that a version has failed in the running server or at a start, so that
 * it is not installed again.  config_files_refusal() returns the recorded reason if these files are
 * that version, and otherwise NULL.
 */
extern void config_files_refuse(const ConfigFiles *files, const char *reason);
extern const char *config_files_refusal(const ConfigFiles *files);

/*
 * The postmaster calls config_files_begin_start() from _PG_init(), to remember the shared settings
 * with which it starts.  If the start turns out good (config_start.h), the failover worker's child
 * calls config_files_confirm_start() to save these as the settings to fall back on.
 */
extern void config_files_begin_start(void);
extern void config_files_confirm_start(void);

/*
 * Handles a start that has been judged a failure, by putting other shared settings in place if there
 * are any to try.  Returns whether the server has to restart with the files that it has now.  For the
 * failover worker's child.
 */
extern bool config_files_give_up_start(void);

/*
 * Puts earlier shared settings in place, for a postmaster that has failed to start, or would fail.
 * Returns false if none are left to try.  It raises no error.
 */
extern bool config_files_fall_back(void);

/*
 * config_files_is_first_start() returns whether this postmaster has started with shared settings that
 * no good start has confirmed yet.  config_files_has_fallen_back() returns whether earlier settings
 * are in place because a start has failed.
 */
extern bool config_files_is_first_start(void);
extern bool config_files_has_fallen_back(void);

/* Returns false if other shared settings have arrived since the server was started. */
extern bool config_files_are_as_at_start(void);

/*
 * A pg_leader.conf outside the data directory includes the shared settings by their absolute path.  If the data
 * directory has been moved, this corrects that path and returns true.  The server has then read its configuration
 * without those settings, and has to start again.  For the postmaster; an error is only logged.
 */
extern bool config_files_follow_move(void);

#endif							/* PG_LEADER_CONFIG_FILES_H */
