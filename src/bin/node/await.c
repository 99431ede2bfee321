/*-------------------------------------------------------------------------
 *
 * await.c
 *		Waits until the local node has reached some state, and tells what it waits for.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/address.h"
#include "bin/node/await.h"
#include "bin/node/node_role.h"
#include "bin/output/steps.h"

#define US_PER_S			INT64CONST(1000000)
#define DEFAULT_LIMIT_US	(120 * US_PER_S)

/* A server that replays WAL, or is rewound, cannot be asked for its progress. */
#define SILENCE_LIMIT_US	(3600 * US_PER_S)

/* Notes of the first seconds tell nothing. */
#define NOTE_INTERVAL_US	(5 * US_PER_S)

typedef struct Progress
{
	int64		at_us;
	char	   *lsn;
	int64		least_behind;
	int64		noted_us;
	char	   *note;
	char	   *shown;
} Progress;

static PGconn *
try_to_connect(const CtlSetup *setup, bool as_node, char **error)
{
	const char *host = ctl_address_is_local(setup->host) ? setup->host : "localhost";

	if (!as_node)
		return ctl_server_connect(setup->local);
	ctl_server_check_running(setup->local);
	return ctl_sql_connect(host, setup->pg_port, "postgres", NODE_ROLE, setup->file->password, error);
}

/* A standby that streams receives WAL for ever, so there only a smaller lag counts. */
static void
observe(Progress *progress, const PGresult *status)
{
	const char *state = ctl_sql_text(status, "server_state");
	const char *note = ctl_sql_text(status, "note");
	int64		behind = strtoi64(ctl_sql_text(status, "behind_bytes"), NULL, 10);

	if (strcmp(state, "streaming") == 0 ? behind > 0 && behind < progress->least_behind :
		strcmp(progress->lsn, ctl_sql_text(status, "lsn")) != 0)
	{
		progress->at_us = ctl_query_now_us();
		progress->lsn = pg_strdup(ctl_sql_text(status, "lsn"));
		progress->least_behind = behind > 0 ? behind : PG_INT64_MAX;
	}
	progress->note = state[0] == '\0' ? pg_strdup(note) :
		psprintf("The server's state is \"%s\".%s%s", state, note[0] != '\0' ? "  Its note: " : "", note);
}

/* Only an operator can end that wait.  The note outlasts the permission for a moment. */
static void
check_refusal(const CtlLocal *local, const char *note)
{
	if (strstr(note, "pg_leader.allow_discard") &&
		ctl_editor_get(ctl_local_editor(local), "pg_leader.allow_discard", "")[0] == '\0')
		ctl_fail(note, "Save what you need of them.  Then run the command with --set for that setting, or with --replace-data.",
				 "this server has acknowledged commits that the cluster lacks");
}

PGconn *
ctl_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about)
{
	int64		given_us = setup->ctl->timeout_us;
	Progress	progress = {ctl_query_now_us(), "", PG_INT64_MAX, ctl_query_now_us(), "", ""};
	PGconn	   *connection = NULL;

	for (;;)
	{
		PGresult   *status = NULL;
		int64		limit_us;

		/* A standby may have yet to replay the role, or its password. */
		if (!connection && !(connection = try_to_connect(setup, as_node, &progress.note)) &&
			ctl_node_role_is_refusal(progress.note) && (setup->is_witness || strstr(progress.note, "pg_hba.conf")))
			ctl_node_role_fail(ctl_address_join(setup->host, setup->pg_port), progress.note);
		if (connection)
			status = ctl_sql_try(connection, "SELECT * FROM pg_leader_status", NULL);
		if (status && reached(status, about))
			return connection;
		if (status)
		{
			check_refusal(setup->local, ctl_sql_text(status, "note"));
			observe(&progress, status);
		}
		else if (connection)
		{
			progress.note = pg_strdup(PQerrorMessage(connection));
			PQfinish(connection);
			connection = NULL;
		}
		limit_us = given_us >= 0 ? given_us : !status && ctl_server_is_starting(setup->local) ?
			SILENCE_LIMIT_US : DEFAULT_LIMIT_US;
		PQclear(status);

		if (ctl_query_now_us() - progress.at_us >= limit_us)
			ctl_fail(progress.note, psprintf("The server keeps trying; see \"%s\".  Run the command again to wait for it.", setup->local->log_file),
					 "the node does not %s", goal);
		if (ctl_query_now_us() - progress.noted_us >= NOTE_INTERVAL_US && strcmp(progress.note, progress.shown) != 0)
		{
			ctl_say("waiting for the node to %s.  %s", goal, progress.note);
			progress.shown = progress.note;
			progress.noted_us = ctl_query_now_us();
		}
		ctl_steps_pause();
	}
}
