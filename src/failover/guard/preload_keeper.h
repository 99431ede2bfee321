/*-------------------------------------------------------------------------
 *
 * preload_keeper.h
 *		Keeps the configuration from losing pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PRELOAD_KEEPER_H
#define PG_LEADER_PRELOAD_KEEPER_H

#include "nodes/parsenodes.h"

/*
 * Installs the hooks that refuse ALTER SYSTEM and reloads if they would disable pg_leader.  To be called in
 * _PG_init() of a member, after shared_state_install_hooks().
 */
extern void preload_keeper_install(void);

/*
 * Checks whether the configuration files have lost an essential setting, updates the note, and answers the
 * postmaster if a reload is waiting.  The launcher calls this whenever it wakes up.  Returns the milliseconds
 * until the next call is due.
 */
extern long preload_keeper_watch(void);

/*
 * Returns what an ALTER SYSTEM would change, or NULL for any other statement.  It also returns NULL if the user lacks
 * the privilege.  PostgreSQL then refuses anyway, and another error could reveal the contents of the files.
 */
extern VariableSetStmt *preload_keeper_permitted_change(Node *statement);

#endif							/* PG_LEADER_PRELOAD_KEEPER_H */
