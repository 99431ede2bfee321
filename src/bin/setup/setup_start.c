/*-------------------------------------------------------------------------
 *
 * setup_start.c
 *		Carries out what setup.c has planned: starts the server as a node, and waits until it runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/client/extension.h"
#include "bin/cluster/view.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/output/say.h"
#include "bin/server/local.h"
#include "bin/server/login_error.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "bin/server/unit.h"
#include "bin/setup/new_data.h"
#include "bin/setup/setup.h"
#include "common/finding.h"

/* In the state directory: the former state, until the command has succeeded. */
#define FORGOTTEN			"forgotten"

#define US_PER_S			INT64CONST(1000000)
#define DEFAULT_LIMIT_US	(120 * US_PER_S)

/* A server that replays WAL, or is rewound, cannot be asked for its progress. */
#define SILENCE_LIMIT_US	(3600 * US_PER_S)

/* For the other nodes to learn that this one is ready, which takes about a second. */
#define NEWS_LIMIT_US		(10 * US_PER_S)

/* Notes of the first seconds tell nothing. */
#define NOTE_INTERVAL_US	(5 * US_PER_S)

void
ctl_setup_apply_update(const CtlSetup *setup)
{
	ctl_postmaster_restore_on_failure(setup->local);
	ctl_plan_apply(NULL);
	ctl_unit_apply();

	/* Also without changes, which an interrupted run may have made. */
	ctl_postmaster_reload(setup->local);
}

static void
move_state(const char *from, const char *to)
{
	static const char *const names[] = {STATE_FILE_NAME "*", "member*", NULL};

	for (char **name = ctl_directory_list(from); *name; name++)
	{
		if (!ctl_word_list_contains(*name, names))
			continue;
		ctl_directory_make(to);
		ctl_file_rename(ctl_path(from, *name), ctl_path(to, *name));
	}
}

static void
remember_cluster(void *directory)
{
	move_state(ctl_path(directory, FORGOTTEN), directory);
	ctl_file_remove(ctl_path(directory, FORGOTTEN));
}

/* The files are only renamed, as a node does not trust a copy of its state. */
void
ctl_setup_forget_cluster(const CtlSetup *setup)
{
	char	   *directory = ctl_local_data_file(setup->local, setup->state_directory);

	ctl_file_remove(ctl_path(directory, FORGOTTEN));
	ctl_steps_on_failure(remember_cluster, directory);
	move_state(directory, ctl_path(directory, FORGOTTEN));
}

/* Nothing would advance a standby's copies of the primary's slots any more. */
void
ctl_setup_remove_slot_copies(const CtlLocal *local, bool is_standby)
{
	const char *slots = ctl_local_data_file(local, "pg_replslot");

	for (char **name = ctl_directory_list(slots); *name; name++)
	{
		const char *slot = ctl_path(slots, *name);
		const char *mark = ctl_file_read(ctl_path(slot, SLOT_MARK_FILE), NULL);

		if (!mark)
			continue;
		if (is_standby && strcmp(mark, SLOT_COPY_MARK) == 0)
		{
			/*
			 * The server would not start with half of a slot, but removes
			 * this.
			 */
			const char *dropped = psprintf("%s.tmp", slot);

			ctl_file_rename(slot, dropped);
			ctl_file_remove(dropped);
		}
		else
			ctl_file_remove(ctl_path(slot, SLOT_MARK_FILE));
	}
}

/* What a server had before its first start as a node. */
typedef struct FirstStart
{
	const CtlLocal *local;
	const char *state_directory;
	char	  **of_data;
	char	  **of_state;
} FirstStart;

static void
remove_new_files(const char *directory, char **former, const char *const *names)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (ctl_word_list_contains(*name, names) && !ctl_word_list_contains(*name, (const char *const *) former))
			ctl_file_remove(ctl_path(directory, *name));
	}
}

void
ctl_setup_refuse_undo_in_rejoin(const CtlLocal *local)
{
	if (ctl_file_exists(ctl_local_data_file(local, REJOIN_PLAN_FILE)))
		pg_fatal("cannot undo the changes, as the server has begun to replace its data");
}

/* Each start of a node is that of a standby, which a former primary must not remain. */
static void
undo_first_start(void *argument)
{
	static const char *const of_data[] = {"standby.signal", PROMOTION_FILE, TIMELINE_FILE, OWNER_FILE, ARCHIVED_FILE, NULL};
	static const char *const any[] = {"*", NULL};
	const FirstStart *start = argument;
	const CtlLocal *local = start->local;

	ctl_setup_refuse_undo_in_rejoin(local);
	ctl_postmaster_stop(local);
	ctl_setup_refuse_undo_in_rejoin(local);
	remove_new_files(local->data_directory, start->of_data, of_data);
	if (!ctl_word_list_contains(STATE_FILE_NAME, (const char *const *) start->of_state))
		remove_new_files(start->state_directory, start->of_state, any);
	(void) rmdir(start->state_directory);
	if (!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
	{
		ctl_setup_remove_slot_copies(local, ctl_local_is_standby(local));
		ctl_file_remove(ctl_local_data_file(local, SLOT_LIST_FILE));
		ctl_file_remove(ctl_local_data_file(local, PRIMARY_CHANGES_FILE));
	}
}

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

void
ctl_setup_restart(const CtlSetup *setup)
{
	CtlLocal   *local = setup->local;
	FirstStart *start = pg_malloc(sizeof(FirstStart));

	ctl_plan_apply(NULL);
	ctl_unit_apply();
	ctl_postmaster_stop(local);
	ctl_new_data_end(local);
	start->local = local;
	start->state_directory = ctl_local_data_file(local, setup->state_directory);
	start->of_data = ctl_directory_list(local->data_directory);
	start->of_state = ctl_directory_list(start->state_directory);
	ctl_steps_on_failure(undo_first_start, start);

	/* They are in the configuration now. */
	local->start_options.head = local->start_options.tail = NULL;
	ctl_postmaster_start(local);
}

void
ctl_setup_end(const CtlSetup *setup, PGconn *connection)
{
	ctl_steps_keep();
	ctl_file_remove(ctl_path(ctl_local_data_file(setup->local, setup->state_directory), FORGOTTEN));
	ctl_steps_set_unfinished(NULL);
	for (const SimpleStringListCell *cell = setup->changed.head; cell; cell = cell->next)
	{
		const PGresult *row = ctl_sql_try(connection, "SELECT context = 'postmaster' AS needs_restart, source = 'command line' AS is_overridden"
										  " FROM pg_settings WHERE lower(name) = lower($1)", cell->val, NULL);

		/* The role of the nodes does not see all settings. */
		if (PQntuples(row) == 0 || ctl_sql_is(row, "needs_restart") || ctl_sql_is(row, "is_overridden"))
			pg_log_warning("the new value of %s %s when the server is restarted%s", cell->val,
						   PQntuples(row) == 0 ? "may take effect only" : "takes effect",
						   ctl_sql_is(row, "is_overridden") ? " without it on the command line" : "");
	}
	if (setup->admission && !setup->local->is_private)
		ctl_say("%s", setup->admission);
}

/* ----------
 * Waiting for the node
 * ----------
 */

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
		return ctl_superuser_connect(setup->local);
	ctl_postmaster_check_running(setup->local);
	return ctl_sql_connect(host, setup->pg_port, "postgres", NODE_ROLE, setup->file->password,
						   setup->is_witness || host != setup->host ? "" : ctl_setup_tls(setup), error);
}

/* A standby may have yet to replay the role, or its password. */
static bool
is_refused_for_good(const CtlSetup *setup, LoginFailure failure)
{
	return failure == LOGIN_FAILURE_NO_RULE || (setup->is_witness && LOGIN_FAILURE_IS_LASTING(failure));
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
		progress->at_us = ctl_clock_now_us();
		progress->lsn = pg_strdup(ctl_sql_text(status, "lsn"));
		progress->least_behind = behind > 0 ? behind : PG_INT64_MAX;
	}
	progress->note = state[0] == '\0' ? pg_strdup(note) :
		psprintf("The server's state is \"%s\".%s%s", state, note[0] != '\0' ? "  Its note: " : "", note);
}

/*
 * A database whose extension is older than 0.4 has no findings, and a role that an older
 * "init" has made may not read them.  There, only the note tells.
 */
static bool
refuses_to_rejoin(PGconn *connection, const char *note)
{
	PGresult   *rows = ctl_sql_try(connection, CTL_FINDINGS_ARE_READABLE, NULL);
	bool		may_read = PQntuples(rows) > 0;
	bool		refuses;

	PQclear(rows);
	if (!may_read)
		return strstr(note, "pg_leader.allow_discard") != NULL;
	rows = ctl_sql_try(connection, "SELECT FROM pg_leader_get_findings() WHERE code = $1",
					   finding_kinds[FINDING_REJOIN_REFUSED].name, NULL);
	refuses = PQntuples(rows) > 0;
	PQclear(rows);
	return refuses;
}

/* Only an operator can end that wait.  The finding outlasts the permission for a moment. */
static void
check_refusal(const CtlLocal *local, PGconn *connection, const char *note)
{
	const PGresult *status;

	if (note[0] == '\0' || !refuses_to_rejoin(connection, note) ||
		ctl_editor_get(ctl_local_editor(local), "pg_leader.allow_discard", "")[0] != '\0')
		return;

	/* The finding may be newer than that note. */
	status = ctl_sql_try(connection, "SELECT note FROM pg_leader_status", NULL);
	ctl_fail(status ? ctl_sql_text(status, "note") : note,
			 "Save what you need of them.  Then run the command with --set for that setting, or with --replace-data.",
			 "this server has acknowledged commits that the cluster lacks");
}

PGconn *
ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about)
{
	int64		given_us = setup->ctl->timeout_us;
	Progress	progress = {ctl_clock_now_us(), "", PG_INT64_MAX, ctl_clock_now_us(), "", ""};
	PGconn	   *connection = NULL;

	for (;;)
	{
		PGresult   *status = NULL;
		int64		limit_us;

		if (!connection && !(connection = try_to_connect(setup, as_node, &progress.note)) &&
			is_refused_for_good(setup, ctl_sql_login_failure()))
			ctl_login_error_report(ctl_address_join(setup->host, setup->pg_port), ctl_sql_login_failure(), progress.note);
		if (connection)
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
		limit_us = given_us >= 0 ? given_us : !status && ctl_postmaster_is_starting(setup->local) ?
			SILENCE_LIMIT_US : DEFAULT_LIMIT_US;
		PQclear(status);

		if (ctl_clock_now_us() - progress.at_us >= limit_us)
			ctl_fail(progress.note, psprintf("See \"%s\".", setup->local->log_file),
					 "the node does not %s", goal);
		if (ctl_clock_now_us() - progress.noted_us >= NOTE_INTERVAL_US && strcmp(progress.note, progress.shown) != 0)
		{
			ctl_say("waiting for the node to %s.  %s", goal, progress.note);
			progress.shown = progress.note;
			progress.noted_us = ctl_clock_now_us();
		}
		ctl_steps_pause();
	}
}

/* After a restart, a node first waits out the promises that it may have made. */
static bool
is_about_to_be_ready(PGconn *connection)
{
	return PQntuples(ctl_sql_try(connection, "SELECT FROM pg_leader_findings WHERE code = $1 OR code = $2",
								 finding_kinds[FINDING_NOT_VOTING_YET].name, finding_kinds[FINDING_DATA_BEHIND].name, NULL)) > 0;
}

/* Each message tells of its sender's state, but standbys speak to each other only once a second. */
void
ctl_setup_await_peers(PGconn *connection)
{
	int64		end_us = ctl_clock_now_us() + NEWS_LIMIT_US;
	const PGresult *before;

	while (is_about_to_be_ready(connection) && ctl_clock_now_us() < end_us)
		ctl_steps_pause();
	before = ctl_sql_try(connection, "SELECT node_id, coalesce(messages_sent, 0), coalesce(messages_received, 0) FROM pg_leader_peers"
						 " WHERE NOT is_self", NULL);
	for (int row = 0; row < PQntuples(before); row++)
	{
		while (PQntuples(ctl_sql_try(connection, "SELECT FROM pg_leader_peers WHERE node_id = $1::integer"
									 " AND (reachable OR pg_postmaster_start_time() > now() - interval '2s')"
									 " AND (reachable AND messages_sent > $2::bigint AND messages_received > $3::bigint) IS NOT TRUE",
									 PQgetvalue(before, row, 0), PQgetvalue(before, row, 1), PQgetvalue(before, row, 2), NULL)) > 0 &&
			   ctl_clock_now_us() < end_us)
			ctl_steps_pause();
	}

	/* Their views may show that only with the next heartbeat. */
	(void) ctl_sql_try(connection, "SELECT pg_sleep_for(2 * current_setting('pg_leader.heartbeat_interval')::interval)", NULL);
}
