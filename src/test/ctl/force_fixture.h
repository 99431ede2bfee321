/*-------------------------------------------------------------------------
 *
 * force_fixture.h
 *		A running node beside two others, for the tests of forcing a new cluster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FORCE_FIXTURE_H
#define FORCE_FIXTURE_H

#include "bin/node/restore_command.h"
#include "bin/server/node_secrets.h"
#include "cluster_fixture.h"

#define UNREACHED(host)	"refused: *server " host ":5432 runs, but this node cannot reach it"

/* The server is node 1.  It hears node 2, but not node 0. */
#define BESIDE_OTHERS \
	"configure port = 5432", "answer wal_position with node_id=1,timeline=3,lsn=0/1", \
	"answer other_peers with node_id=0,host=h0,reachable=f|node_id=2,host=h2,reachable=t", \
	"answer reached_nodes with node_id=2,host=h2|node_id=1,host=", \
	"answer node_id on h0 with node_id=0,is_leader=f", "answer node_id on h2 with node_id=2,is_leader=f"

static const char *const node[] = {A_NODE, RUNNING, BESIDE_OTHERS, NULL};

PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user,
				const char *password, const char *tls, char **error)
{
	*error = pg_strdup("The login has failed.");
	return strcmp(fact(host, ""), "running") == 0 ? (PGconn *) pg_strdup(host) : NULL;
}

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	CtlJoinFile *file = ctl_join_file_read(NULL);

	file->tls = pg_strdup(fact("TLS of the join file", ""));
	if (holds("listed"))
		simple_string_list_append(&file->servers, fact("listed", NULL));
	if (holds("no secret"))
		file->secret = NULL;
	if (holds("no password"))
		file->password = NULL;
	return file;
}

bool
ctl_restore_command_has_more(const CtlSetup *setup, uint32 timeline, uint64 end)
{
	return holds("archive has more");
}

static CtlSetup *
begin(Ctl *ctl)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->file = ctl_node_secrets_read(setup->local);
	setup->node_id = 1;
	setup->host = fact("own host", "h1");
	setup->pg_port = 5432;
	return setup;
}

#endif							/* FORCE_FIXTURE_H */
