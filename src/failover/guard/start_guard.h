/*-------------------------------------------------------------------------
 *
 * start_guard.h
 *		Checks what the configuration files would do to the server at its next start,
 *		and keeps them from losing pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_START_GUARD_H
#define PG_LEADER_START_GUARD_H

#include "utils/guc.h"

/*
 * Is the syntax correct, and each single value?  Conflicts between settings only show in
 * a start.  Runs a program: for the postmaster, or a child of a worker.
 */
extern bool start_guard_is_valid(void);

/*
 * Why a restart might not bring the server back as it runs now; NULL: no reason is known.
 * Any change that needs a restart counts.  Only reads the files, so a worker may call it.
 */
extern const char *start_guard_find_risk(void);

/*
 * In _PG_init().  If pg_leaderctl only tries the configuration (bin/server/trial.h), fail for
 * what a start would find later, or would merely warn of.
 */
extern void start_guard_check_trial(void);

/* Does that line, or any, come from SHARED_CONFIG_FILE? */
extern bool start_guard_is_shared(const ConfigVariable *item);
extern bool start_guard_includes_shared(void);

/* What the files would say without that one; NULL: nothing. */
extern const char *start_guard_own_value(const char *name);

/* Why the server does not get that value, as in "by ALTER SYSTEM"; NULL if it does. */
extern const char *start_guard_find_override(const char *name, const char *value);
extern bool start_guard_awaits_restart(const char *name);

/* The names of all settings that await one, shared or not. */
extern List *start_guard_list_pending(void);

#define START_GUARD_LIBRARIES	"shared_preload_libraries"

/* Is pg_leader in that list? */
extern bool start_guard_has_library(const char *value);

/*
 * The name of a setting that makes this server a member, and that the files no longer
 * have, or turn off.  NULL: there is none, or the files have errors, with which
 * PostgreSQL neither reloads nor starts.
 */
extern const char *start_guard_find_loss(void);

/* In _PG_init() of a member, after shared_state_install_hooks(). */
extern void start_guard_install(void);

/* Launcher, whenever it wakes up.  Returns the milliseconds until the next call is due. */
extern long start_guard_watch(void);

#endif							/* PG_LEADER_START_GUARD_H */
