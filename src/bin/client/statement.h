/*-------------------------------------------------------------------------
 *
 * statement.h
 *		Statements that have names.
 *
 * The tests of src/test/ctl answer a statement by its name, so they do not depend on its text.  The server gets
 * only the text.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STATEMENT_H
#define CTL_STATEMENT_H

#include "bin/client/extension.h"

/*
 * An SQL expression for the cluster's ID, which is NULL before version 0.4.
 * After "recover", only this ID distinguishes the new cluster from the
 * old one: both have the same name, and use the same node IDs.
 */
#define CTL_CLUSTER_ID \
CTL_IF_MAY_CALL("pg_leader_get_servers()", "(SELECT cluster_id FROM pg_leader_get_servers() LIMIT 1)", "NULL::text")

/*
 * The same, but NULL instead of 0, which is the ID of a fixed list of nodes.  This is for commands that have to work
 * while the membership is being stored, since a node keeps that ID until it learns of the change.
 */
#define CTL_STORED_CLUSTER_ID "nullif(" CTL_CLUSTER_ID ", '0')"

/*
 * The definition of the primary, from SQL expressions for the columns of
 * pg_leader_status that have these names.  takes_writes alone would not do: a
 * primary that has run out of disk space or transaction IDs takes no writes,
 * but the commands still have to find it.
 */
#define CTL_PRIMARY_RULE(takes_writes, is_leader, server_state) \
"(" takes_writes " OR " is_leader " AND " server_state " = 'primary')"

/* The column "is_primary", for a query of pg_leader_status AS s. */
#define CTL_IS_PRIMARY CTL_PRIMARY_RULE("s.takes_writes", "s.is_leader", "s.server_state") " AS is_primary"

/*
 * The column "is_promoted", which is also true of a leader that has left
 * recovery, but is not the primary yet because too few standbys follow it.
 * Only a command that is about to give it such a standby may settle for that.
 *
 * The login of a standby may be unable to read the view, or to run SQL at all.
 * So "reinit" and "leave" have to look for a server that is not in recovery.
 */
#define CTL_IS_PROMOTED "(s.is_leader AND NOT pg_is_in_recovery()) AS is_promoted"

typedef struct CtlStatement
{
	const char *name;
	const char *text;
	bool		is_guard;
	bool		is_change;
} CtlStatement;

enum
{
#define STATEMENT(name, text, is_guard, is_change) CTL_STATEMENT_##name,
#include "bin/client/statement_list.h"
	CTL_STATEMENT_COUNT
};

extern const CtlStatement ctl_statements[CTL_STATEMENT_COUNT];

/* The text of the statement that has this name in statement_list.h. */
#define CTL_SQL(name)	(ctl_statements[CTL_STATEMENT_##name].text)

/*
 * For a statement that cannot have parameters, returns a copy in which each "%s" is replaced by the next argument,
 * without any quoting.  The arguments are strings, and a NULL ends their list.
 */
extern char *ctl_statement_fill(const char *text,...);

#endif							/* CTL_STATEMENT_H */
