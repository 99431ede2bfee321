/*-------------------------------------------------------------------------
 *
 * setting_hook.h
 *		Changes how PostgreSQL's own settings are checked, shown, reported and applied.
 *
 * Each change holds in the calling process, and in those that it forks afterwards.  A setting that is missing, or is
 * not defined as expected, is a fatal error.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SETTING_HOOK_H
#define PG_LEADER_SETTING_HOOK_H

/* Returns the text for SHOW and pg_settings, in memory that is not freed. */
typedef const char *(*SettingShower) (void);

/* Returns false, after GUC_check_errmsg(), to refuse the value. */
typedef bool (*SettingCheck) (const char *value);

/* Makes a string setting show the result of "shower" instead of its value. */
extern void setting_hook_show(const char *name, SettingShower shower);

/* Has "check" judge each new value of application_name, from whatever source, after PostgreSQL has cleaned it. */
extern void setting_hook_check_application_name(SettingCheck check);

/*
 * Stops the server from reporting the value of a Boolean setting to clients
 * when they connect, and when it changes.
 */
extern void setting_hook_stop_reporting(const char *name);

/*
 * Makes recovery see an empty restore_command.  The user's value is kept in *command instead, where SHOW finds it and a
 * reload changes it.  An override of the setting would hide that value from both.
 */
extern void setting_hook_divert_restore_command(char **command);

/*
 * Makes the server act as if archive_command, archive_library, archive_cleanup_command and recovery_end_command were
 * empty, for as long as "is_withheld" returns true.  Each process asks that again when it reloads.  An override of the
 * settings could not be ended without a restart.
 */
extern void setting_hook_withhold_archiving(bool (*is_withheld) (void));

/*
 * Lets the WAL that checkpoints keep exceed wal_keep_size, which SHOW and a reload do not notice.  After the first
 * function, the second one sets a lower bound in megabytes for the calling process.  A signal handler may call it.
 */
extern void setting_hook_divert_wal_keep_size(void);
extern void setting_hook_raise_wal_keep_size(int megabytes);

/*
 * These two change the value by which the server acts, without a transaction and without being able to fail.  The
 * caller has to restore the session's value before SET or a reload can run.
 */
extern void setting_hook_force_synchronous_commit(int level);
extern void setting_hook_force_client_min_messages(int level);

#endif							/* PG_LEADER_SETTING_HOOK_H */
