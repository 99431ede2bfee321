/*-------------------------------------------------------------------------
 *
 * statement.c
 *		The table of the statements in statement_list.h, and the pieces of SQL that they use.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "access/transam.h"
#include "bin/client/extension.h"
#include "bin/client/statement.h"
#include "common/clone_room.h"
#include "common/server_files.h"
#include "common/shared_config.h"

#define SERVERS "SELECT node_id, host, udp_port, port, cluster_id, name FROM pg_leader_get_servers()"

/*
 * The substitute for SERVERS before version 0.4, where a server knows only its
 * own PostgreSQL port and the leader's.
 */
#define PEERS \
"SELECT p.node_id, host, port, CASE WHEN is_self THEN current_setting('port')::integer" \
" WHEN p.node_id = leader_id THEN leader_port END, NULL, NULL FROM pg_leader_get_peers() AS p, pg_leader_get_status()"

#define NOBODY	"SELECT NULL::integer AS node_id, NULL, NULL, NULL, NULL, NULL"

#define NODES_QUERY \
"SELECT n.*, p.reachable FROM pg_leader_nodes n JOIN pg_leader_peers p USING (node_id)"

#define CONFIGURATION_QUERY	"SELECT kind, name, value FROM pg_leader_get_configuration()"

#define IS_NEW_OID		" >= " CppAsString2(FirstNormalObjectId)

/*
 * Nodes are started together, so a node that is still silent this long after the local server's start is
 * missing.
 */
#define START_INTERVAL		"30s"

/* An expression for the value of a setting: $2 unless that is empty, or else this server's value of setting $1. */
#define CHOSEN_VALUE "coalesce(nullif($2::text, ''), current_setting($1, true))"

/* A condition for the session by which a node that clones a standby keeps asking whether the primary is there. */
#define IS_WATCH "application_name = 'pg_leader rejoin' AND query = 'SELECT pg_is_in_recovery()'"

const CtlStatement ctl_statements[CTL_STATEMENT_COUNT] = {
#define STATEMENT(name, text, is_guard, is_change) {#name, text, is_guard, is_change},
#include "bin/client/statement_list.h"
};

char *
ctl_statement_fill(const char *text,...)
{
	const char *filled = "";
	const char *argument;
	const char *place;
	va_list		arguments;

	va_start(arguments, text);
	while ((place = strstr(text, "%s")) != NULL && (argument = va_arg(arguments, const char *)) != NULL)
	{
		filled = psprintf("%s%.*s%s", filled, (int) (place - text), text, argument);
		text = place + strlen("%s");
	}
	va_end(arguments);
	return psprintf("%s%s", filled, text);
}
