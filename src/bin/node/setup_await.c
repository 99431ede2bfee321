/*-------------------------------------------------------------------------
 *
 * setup_await.c
 *		Waits until the server of this host has reached the state that a command needs, and shows
 *		its progress.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/client/extension.h"
#include "bin/cluster/old_words.h"
#include "bin/cluster/view.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/setup.h"
#include "bin/output/hint.h"
#include "bin/server/local.h"
#include "bin/server/local_node.h"
#include "bin/server/login_error.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "bin/server/tls.h"
#include "common/connstr.h"
#include "common/finding.h"

#define NOTE_QUERY	"SELECT note FROM pg_leader_status"

#define DEFAULT_LIMIT_US	(120 * US_PER_S)

/*
 * How long to wait for a server that accepts no connections yet.  It may be replaying WAL or being rewound, and
 * cannot be asked for its progress.
 */
#define SILENCE_LIMIT_US	(3600 * US_PER_S)

/* How long to wait for the other nodes to learn that this one is ready, which usually takes about a second. */
#define NEWS_LIMIT_US		(10 * US_PER_S)

/*
 * The least time before the node's note is printed, and between two notes.  Those of the first seconds are
 * transient.
 */
#define REMINDER_INTERVAL_US	(5 * US_PER_S)

static bool
is_up(const PGresult *status, void *about)
{
	return strcmp(ctl_sql_text(status, "role"), "down") != 0;
}

bool
ctl_setup_is_primary(const PGresult *status, void *about)
{
	return ctl_sql_is(status, "is_primary");
}

PGconn *
ctl_setup_await_node(const CtlSetup *setup)
{
	return ctl_setup_await(setup, false, "run", is_up, NULL);
}

/* What ctl_setup_await() has last seen of the node's progress. */
typedef struct Progress
{
	CtlWait		wait;
	char	   *lsn;
	int64		least_behind;
	char	   *note;
} Progress;

/*
 * Connects to the local server.  With "as_node", it uses the database role with which the nodes log in at each
 * other, tries once, and returns NULL and sets *error on failure.  Otherwise it logs in as the superuser, and
 * waits for the server, or fails.
 *
 * The certificate of a witness, or one at "localhost", cannot be verified, but the binding still protects the password.
 */
static PGconn *
try_to_connect(const CtlSetup *setup, bool as_node, char **error)
{
	const char *host = ctl_address_is_local(setup->host) ? setup->host : "localhost";
	const char *tls;

	if (!as_node)
		return ctl_superuser_connect(setup->local);
	ctl_postmaster_check_running(setup->local);
	tls = ctl_setup_tls(setup);
	if (setup->is_witness || host != setup->host)
		tls = ctl_tls_is_bound(tls) ? connstr_bind("") : "";
	return ctl_sql_connect(host, setup->pg_port, "postgres", NODE_ROLE, setup->file->password, tls, error);
}

/*
 * Returns whether a failure to log in at the local server, with the database role that the nodes use, is
 * permanent.  On a standby, which is any node but a witness, only a missing rule in pg_hba.conf is, since the
 * standby may have yet to replay the role or its password.
 */
static bool
is_refused_for_good(const CtlSetup *setup, LoginFailure failure)
{
	return failure == LOGIN_FAILURE_NO_RULE || (setup->is_witness && LOGIN_FAILURE_IS_LASTING(failure));
}

/*
 * Updates *progress from a row of pg_leader_status.  An advancing WAL position counts as progress, except on a
 * standby that streams.  That receives WAL forever, so there only a smaller lag counts.
 */
static void
observe(Progress *progress, const PGresult *status)
{
	const char *state = ctl_sql_text(status, "server_state");
	const char *note = ctl_sql_text(status, "note");
	int64		behind = strtoi64(ctl_sql_text(status, "behind_bytes"), NULL, 10);

	if (strcmp(state, "streaming") == 0 ? behind > 0 && behind < progress->least_behind :
		strcmp(progress->lsn, ctl_sql_text(status, "lsn")) != 0)
	{
		ctl_wait_renew(&progress->wait);
		progress->lsn = pg_strdup(ctl_sql_text(status, "lsn"));
		progress->least_behind = behind > 0 ? behind : PG_INT64_MAX;
	}
	progress->note = state[0] == '\0' ? pg_strdup(note) :
		psprintf("The server's state is \"%s\".%s%s", state, note[0] != '\0' ? "  Its note: " : "", note);
}

/*
 * Returns whether the node refuses to be rewound or cloned because that would discard acknowledged commits.
 * This uses the node's coded list of problems, its findings, if they can be read, and otherwise "note", their
 * summary in one line.  An extension older than 0.4 has no findings, and a role that an older version has made
 * may not read them.
 */
static bool
refuses_to_rejoin(PGconn *connection, const char *note)
{
	PGresult   *rows = ctl_sql_try(connection, CTL_FINDINGS_ARE_READABLE, NULL);
	bool		may_read = PQntuples(rows) > 0;
	bool		refuses;

	PQclear(rows);
	if (!may_read)
		return ctl_old_words_refuse_rejoin(note);
	rows = ctl_sql_try(connection, "SELECT FROM pg_leader_get_findings() WHERE code = $1",
					   finding_kinds[FINDING_REJOIN_REFUSED].name, NULL);
	refuses = PQntuples(rows) > 0;
	PQclear(rows);
	return refuses;
}

/*
 * Fails if the node refuses to be rewound or cloned because it would lose acknowledged commits, since only an
 * operator can end that wait.  It does not fail if pg_leader.allow_discard is set, because the node still
 * reports its refusal for a moment after that permission is given.
 */
static void
check_refusal(const CtlLocal *local, PGconn *connection, const char *note)
{
	const PGresult *status;

	if (note[0] == '\0' || !refuses_to_rejoin(connection, note) ||
		ctl_editor_get(ctl_local_editor(local), "pg_leader.allow_discard", "")[0] != '\0')
		return;

	/*
	 * Read the node's summary of its problems again for the message, as the
	 * refusal may be newer than the caller's copy of that summary.
	 */
	status = ctl_sql_try(connection, NOTE_QUERY, NULL);
	ctl_fail("this server keeps its data so as not to lose commits",
			 status ? ctl_sql_text(status, "note") : note, ctl_hint(HINT_SAVE_AND_REPLACE_DATA));
}

/*
 * Does the same for data that refuses the nodes' login.  It lacks their role if it is older than the cluster, and has
 * a former password if it has diverged before the cluster was recovered.
 */
static void
check_refusal_without_login(const CtlLocal *local, LoginFailure failure)
{
	const char *reason;
	PGconn	   *superuser;
	char	   *error;

	if ((failure != LOGIN_FAILURE_PASSWORD && failure != LOGIN_FAILURE_ROLE) ||
		!ctl_file_exists(ctl_local_data_file(local, REJOIN_PLAN_FILE)))
		return;
	if ((reason = ctl_local_node_kept_data(local)) != NULL)
		ctl_fail(psprintf("this server keeps its data because %s", reason), NULL, ctl_hint(HINT_SAVE_AND_REINIT));
	if ((superuser = ctl_superuser_try_connect(local, "postgres", &error)) != NULL)
	{
		check_refusal(local, superuser, ctl_sql_text(ctl_sql_try(superuser, NOTE_QUERY, NULL), "note"));
		PQfinish(superuser);
	}
}

PGconn *
ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about)
{
	const char *awaited = psprintf("the node to %s", goal);
	Progress	progress = {ctl_wait_begin(DEFAULT_LIMIT_US), "", PG_INT64_MAX, ""};
	PGconn	   *connection = NULL;

	progress.wait.quiet_us = REMINDER_INTERVAL_US;
	for (;;)
	{
		PGresult   *status = NULL;

		if (!connection && !(connection = try_to_connect(setup, as_node, &progress.note)) &&
			is_refused_for_good(setup, ctl_sql_login_failure()))
			ctl_login_error_report(ctl_address_join(setup->host, setup->pg_port), ctl_sql_login_failure(),
								   progress.note);
		if (!connection)
			check_refusal_without_login(setup->local, ctl_sql_login_failure());
		else
			status = ctl_sql_try(connection, "SELECT *, " CTL_IS_PRIMARY " FROM pg_leader_status s", NULL);
		if (status && reached(status, about))
			return connection;
		if (status)
		{
			check_refusal(setup->local, connection, ctl_sql_text(status, "note"));
			observe(&progress, status);
		}
		else if (connection)
		{
			progress.note = ctl_answer_error(connection);
			PQfinish(connection);
			connection = NULL;
		}
		ctl_wait_set_default(&progress.wait,
							 !status && ctl_postmaster_is_starting(setup->local) ? SILENCE_LIMIT_US : DEFAULT_LIMIT_US);
		PQclear(status);

		progress.wait.detail = progress.note;
		if (!ctl_wait_for(&progress.wait, awaited))
			ctl_fail(psprintf("the node does not %s", goal), progress.note,
					 ctl_hint_with(HINT_SEE_LOG_FILE, setup->local->log_file));
	}
}

/*
 * Returns whether the node is not ready for a transient reason.  It may still be catching up, or not vote yet:
 * after a restart, a node first waits until any promise has expired that it may have made to a leader.
 */
static bool
is_about_to_be_ready(PGconn *connection)
{
	return PQntuples(ctl_sql_try(connection, "SELECT FROM pg_leader_findings WHERE code = $1 OR code = $2",
								 finding_kinds[FINDING_NOT_VOTING_YET].name, finding_kinds[FINDING_DATA_BEHIND].name,
								 NULL)) > 0;
}

/*
 * Waits until this node has caught up and votes, and then until it has exchanged a further message with each
 * reachable node.  Every message carries its sender's state, but standbys send to each other only once a
 * second.  The wait ends silently after NEWS_LIMIT_US.
 */
void
ctl_setup_await_peers(PGconn *connection)
{
	CtlWait		wait = ctl_wait_begin_optional(NEWS_LIMIT_US);
	const PGresult *before;

	while (is_about_to_be_ready(connection) && ctl_wait_for(&wait, NULL))
		;
	before = ctl_sql_try(connection,
						 "SELECT node_id, coalesce(messages_sent, 0), coalesce(messages_received, 0)"
						 " FROM pg_leader_peers"
						 " WHERE NOT is_self", NULL);
	for (int row = 0; row < PQntuples(before); row++)
	{
		while (PQntuples(ctl_sql_try(connection, "SELECT FROM pg_leader_peers WHERE node_id = $1::integer"
									 " AND (reachable OR pg_postmaster_start_time() > now() - interval '2s')"
									 " AND (reachable AND messages_sent > $2::bigint"
									 " AND messages_received > $3::bigint) IS NOT TRUE",
									 PQgetvalue(before, row, 0), PQgetvalue(before, row, 1), PQgetvalue(before, row, 2),
									 NULL)) > 0 &&
			   ctl_wait_for(&wait, NULL))
			;
	}

	/*
	 * Wait two more heartbeats, as the SQL views of the other nodes may show
	 * this node's new state only after the next one.
	 */
	ctl_answer_expect_work(true);
	(void) ctl_sql_try(connection, "SELECT pg_sleep_for(2 * current_setting('pg_leader.heartbeat_interval')::interval)",
					   NULL);
	ctl_answer_expect_work(false);
}
