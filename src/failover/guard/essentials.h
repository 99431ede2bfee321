/*-------------------------------------------------------------------------
 *
 * essentials.h
 *		Finds out whether the configuration files have lost an "essential", which is a setting without which
 *		the server would not be a member of its cluster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ESSENTIALS_H
#define PG_LEADER_ESSENTIALS_H

#define ESSENTIALS_LIBRARIES	"shared_preload_libraries"

/* Returns whether "value", a list of libraries as in shared_preload_libraries, contains pg_leader. */
extern bool essentials_has_library(const char *value);

/*
 * Returns the name of a setting that makes this server a member, and that the configuration files no longer
 * have, or turn off.  Returns NULL if there is none, or if the files have syntax errors, with which
 * PostgreSQL neither reloads nor starts.
 */
extern const char *essentials_find_loss(void);

/*
 * Returns the name of an essential setting that would be lost by ALTER SYSTEM SET name = value, or NULL if
 * none would.  A NULL value stands for RESET, and a NULL name for RESET ALL.
 */
extern const char *essentials_find_loss_by(const char *name, const char *value);

/*
 * Records which essential settings are in force, for the next restart in place.  The postmaster calls this
 * when it creates shared memory.
 */
extern void essentials_remember(void);

#endif							/* PG_LEADER_ESSENTIALS_H */
