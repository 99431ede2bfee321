/*-------------------------------------------------------------------------
 *
 * node_role.c
 *		The role as which the nodes log in at each other, and its lines in pg_hba.conf.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/files.h"
#include "bin/node/node_role.h"
#include "bin/output/steps.h"
#include "pqexpbuffer.h"

#define CREATE_ROLE \
"DO $$BEGIN IF to_regrole('" NODE_ROLE "') IS NULL THEN CREATE ROLE " NODE_ROLE "; END IF; END$$"

#define GRANT_REWIND \
"GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean)," \
" pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO " NODE_ROLE

/* What "join" calls and reads.  A view's functions run with the reader's rights. */
#define GRANT_JOIN \
"DO $$DECLARE what text; BEGIN FOR what IN" \
" WITH e AS (SELECT extnamespace FROM pg_extension WHERE extname = 'pg_leader')," \
" v AS (SELECT c.oid FROM pg_class c, e WHERE relnamespace = extnamespace AND relname IN" \
"  ('pg_leader_status', 'pg_leader_nodes', 'pg_leader_peers', 'pg_stat_leader_drops'))" \
" SELECT 'USAGE ON SCHEMA ' || extnamespace::regnamespace::text FROM e" \
" UNION SELECT 'SELECT ON ' || oid::regclass::text FROM v" \
" UNION SELECT 'EXECUTE ON FUNCTION ' || p.oid::regprocedure::text FROM pg_proc p, e" \
"  WHERE pronamespace = extnamespace AND (proname IN" \
"   ('pg_leader_add_node', 'pg_leader_alter_node', 'pg_leader_get_configuration') OR p.oid IN" \
"   (SELECT refobjid FROM pg_depend, pg_rewrite r, v WHERE classid = 'pg_rewrite'::regclass AND" \
"    refclassid = 'pg_proc'::regclass AND objid = r.oid AND ev_class = v.oid))" \
" LOOP EXECUTE 'GRANT ' || what || ' TO " NODE_ROLE "'; END LOOP; END$$"

const char **
ctl_node_role_statements(PGconn *connection, const char *password)
{
	const char *verifier = password ? PQencryptPasswordConn(connection, password, NODE_ROLE, "scram-sha-256") : NULL;
	const char *const statements[] = {
		/* The server sees only the verifier, and need not log that either. */
		"SET log_statement = none", "SET log_min_duration_statement = -1",
		"SET log_min_duration_sample = -1", "SET log_min_error_statement = panic",
		CREATE_ROLE,
		psprintf("ALTER ROLE " NODE_ROLE " REPLICATION LOGIN%s", verifier ? psprintf(" PASSWORD '%s'", verifier) : ""),
		"GRANT CONNECT ON DATABASE postgres TO " NODE_ROLE, GRANT_REWIND, GRANT_JOIN, NULL
	};

	if (password && !verifier)
		pg_fatal("could not encrypt the password: %s", PQerrorMessage(connection));
	return memcpy(pg_malloc(sizeof(statements)), statements, sizeof(statements));
}

static bool
has_line_for_role(const char *text)
{
	char	   *rest = pg_strdup(text);

	while (rest)
	{
		char	   *line = strsep(&rest, "\n");

		line[strcspn(line, "#")] = '\0';
		while (line)
		{
			if (strcmp(strsep(&line, " \t,\""), NODE_ROLE) == 0)
				return true;
		}
	}
	return false;
}

/* The first line that matches counts, so ours come first. */
bool
ctl_node_role_admit(const CtlLocal *local, const CtlJoinFile *file, bool dry_run)
{
	const char *path = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *former = ctl_file_read(path, NULL);
	const SimpleStringListCell *network = file->networks.head;
	PQExpBuffer text = createPQExpBuffer();

	if (former && has_line_for_role(former))
		return false;
	ctl_say("changes in \"%s\":", path);
	appendPQExpBufferStr(text, "# The nodes of pg_leader log in at each other.\n");
	do
	{
		char	   *line = psprintf("host  replication,postgres  " NODE_ROLE "  %s  scram-sha-256",
									network ? network->val : "all");

		ctl_say("    add %s", line);
		appendPQExpBuffer(text, "%s\n", line);
	} while (network && (network = network->next) != NULL);
	appendPQExpBuffer(text, "\n%s", former ? former : "");
	if (!dry_run)
		ctl_file_write(path, text->data);
	return true;
}

bool
ctl_node_role_is_refusal(const char *error)
{
	return strstr(error, "pg_hba.conf") || strstr(error, "\"" NODE_ROLE "\"");
}

void
ctl_node_role_fail(const char *server, const char *error)
{
	if (strstr(error, "pg_hba.conf"))
		ctl_fail(error, "Add a line \"host replication,postgres " NODE_ROLE " ADDRESS scram-sha-256\" on every node, and reload.",
				 "pg_hba.conf of server %s does not admit this host", server);
	if (strstr(error, "password"))
		ctl_fail(error, "Run \"pg_leaderctl init\" on a node to renew its join file, and copy that.",
				 "server %s does not accept the password in the join file", server);
	ctl_fail(error, "Check that the server runs, and that its TCP port is open.  Option -h names another node.",
			 "could not connect to server %s", server);
}
