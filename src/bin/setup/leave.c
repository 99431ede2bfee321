/*-------------------------------------------------------------------------
 *
 * leave.c
 *		"pg_leaderctl leave": returns a node to plain streaming replication.
 *
 * The first run, on any host, makes the primary the only voter.  After that the
 * order does not matter.  A server leaves as the primary only if it holds the lease as the
 * only voter, and then shuts down as the primary.  Any other gets standby.signal first.
 *
 * The command may run on all hosts at once, so the primary may restart, or leave, between any two
 * statements of a standby's run.  A statement that fails for that reason says nothing about the
 * cluster.  Before the first change, the run then looks for the primary again and starts over.
 *
 * One write takes pg_leader out of the configuration.  If a run is interrupted before that,
 * another starts from the beginning, and trusts nothing that this one has found.  The node's
 * state is removed last, so a failure can be undone until the server runs without pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "bin/client/extension.h"
#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/server/changes.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/local.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "bin/server/trial.h"
#include "bin/server/unit.h"
#include "bin/setup/commands.h"
#include "bin/setup/former_data.h"
#include "bin/setup/setup.h"
#include "common/hba_sharing.h"
#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/timeline_history.h"

/* Those that are down come first, as each change needs a majority of the rest. */
#define OTHERS_QUERY \
"SELECT node_id, reachable, wanted_role FROM pg_leader_nodes AS n JOIN pg_leader_peers AS p USING (node_id)" \
" WHERE NOT n.is_self AND wanted_role <> 'replica' ORDER BY reachable, n.role = 'voter', node_id"

/* A setting, so that it is written together with the libraries.  Its value is one of these. */
#define LEAVING			"pg_leaderctl.leaving"
#define AS_PRIMARY		"primary"
#define AS_STANDBY		"standby"
#define AS_WITNESS		"witness"

/* Likewise, as the settings of pg_leader go before its state. */
#define FORMER_STATE	"pg_leaderctl.state_directory"
#define FORMER_NODE		"pg_leaderctl.node_directory"

/* What is not replayed may be part of a record, before which the primary's timeline forks. */
#define STATUS_QUERY	"SELECT server_state, node_role, leader_id, timeline," \
	" least(lsn, pg_last_wal_replay_lsn()) AS lsn, note FROM pg_leader_status"

/* For what the same command is doing on another host. */
#define OTHER_HOST_US	INT64CONST(10000000)

#define EXTENSION_HINT	"Run CREATE EXTENSION pg_leader, or ALTER EXTENSION pg_leader UPDATE, in database \"postgres\" of the primary."

typedef struct Leave
{
	const Ctl  *ctl;
	CtlLocal   *local;
	const char *role;
	CtlPrimary *primary;		/* of a standby */
	CtlEditor  *editor;

	/*
	 * If failover is yet to be ended: the leader's pg_leader_status, and its
	 * OTHERS_QUERY.
	 */
	const PGresult *cluster;
	const PGresult *others;
} Leave;

static bool
is_role(const Leave *leave, const char *role)
{
	return strcmp(leave->role, role) == 0;
}

static bool
has_text(const PGresult *status, const char *column, const char *text)
{
	return strcmp(ctl_sql_text(status, column), text) == 0;
}

/* ----------
 * Ending failover
 *
 * Only voters campaign, and a membership that is replaced elects nobody.  So once the
 * primary is the only voter, no other node takes over, whichever were down meanwhile, and
 * whatever they believe.  A pause would not do: any voter can be told to resume.
 * ----------
 */

/*
 * Returns the ID of the only voter if all other nodes are to be replicas, as that server knows the
 * membership.  Returns -1 if there are more voters, or if the server does not answer.
 */
static int
find_only_voter(PGconn *connection)
{
	PGresult   *rows = ctl_sql_try(connection,
								   "SELECT node_id FROM pg_leader_nodes WHERE wanted_role <> 'replica'", NULL);

	return PQntuples(rows) == 1 ? ctl_sql_integer(rows, "node_id") : -1;
}

static bool
has_only_one_voter(PGconn *connection)
{
	return find_only_voter(connection) >= 0;
}

/*
 * Is the server of that session a primary that runs pg_leader?  It may have handed over, or left, since
 * it was found.  Either ends all its sessions, so the answer holds as long as this session does.
 */
static bool
is_primary_node(PGconn *connection)
{
	return connection && PQntuples(ctl_sql_try(connection, "SELECT WHERE NOT pg_is_in_recovery() AND"
											   " current_setting('pg_leader.failover', true) = 'on'", NULL)) == 1;
}

/* May that session make the changes? */
static bool
may_end_failover(PGconn *leader)
{
	return PQntuples(ctl_sql_try(leader, "SELECT FROM pg_leader_status AS s, pg_leader_nodes, pg_leader_peers"
								 " WHERE has_function_privilege(" CTL_NAMES("pg_leader_alter_node(integer, text, text)") ", 'EXECUTE')"
								 " AND (s.membership_version > 0 OR has_function_privilege(" CTL_NAMES("pg_leader_store_membership()") ", 'EXECUTE'))"
								 " AND (min_copies = 1 OR has_function_privilege(" CTL_NAMES("pg_leader_alter_cluster(boolean, integer)") ", 'EXECUTE'))",
								 NULL)) > 0;
}

/*
 * Plans to make all other nodes replicas, unless they are already.  That ends failover, so it needs --yes.
 * Returns false, and plans nothing, if the leader has failed to answer.
 */
static bool
plan_end_of_failover(Leave *leave, PGconn *leader)
{
	const Ctl  *ctl = leave->ctl;
	const PGresult *status = ctl_sql_try(leader, "SELECT * FROM pg_leader_status", NULL);
	const PGresult *others = status ? ctl_sql_try(leader, OTHERS_QUERY, NULL) : NULL;

	if (!others)
		return false;
	if (has_only_one_voter(leader))
		return true;
	if (PQstatus(leader) != CONNECTION_OK)
		return false;
	for (int row = 0; row < PQntuples(others); row++)
	{
		if (PQgetvalue(others, row, 1)[0] != 't')
			pg_log_warning("node %s is down, and may have to be cloned again", PQgetvalue(others, row, 0));
	}
	if (!ctl->is_confirmed && !ctl->dry_run)
		ctl_fail(psprintf("Node %s stays the primary, and its commits no longer wait for a standby.", ctl_sql_text(status, "node_id")),
				 "Add --yes.  To take out only one node, run \"pg_leaderctl remove\" first.",
				 "leaving ends automatic failover for the whole cluster");
	leave->cluster = status;
	leave->others = others;
	return true;
}

/* Connects to this host's server, which is the primary, as soon as it accepts writes. */
static PGconn *
connect_to_own_primary(const Leave *leave)
{
	CtlSetup	setup = {.ctl = leave->ctl,.local = leave->local};

	return ctl_setup_await(&setup, false, "accept writes", ctl_setup_is_primary, NULL);
}

/*
 * Connects a standby's run to whichever node is the primary by now, and waits for one if necessary.
 * Returns NULL if the primary has left the cluster.
 */
static PGconn *
connect_to_current_primary(const Leave *leave)
{
	int64		end_us = ctl_primary_deadline(leave->ctl);
	const CtlPrimary *primary = leave->primary;

	for (;;)
	{
		PGconn	   *connection = primary ? ctl_primary_connect(leave->local, primary) : NULL;
		char	   *problems;

		if (is_primary_node(connection))
			return connection;
		PQfinish(connection);
		if (ctl_clock_now_us() >= end_us)
			pg_fatal("could not connect to the primary, %s", leave->primary->name);
		ctl_steps_pause();

		connection = ctl_superuser_try_connect(leave->local, "postgres", &problems);
		primary = ctl_primary_find_for_standby(leave->ctl, leave->local, connection, &problems);
		PQfinish(connection);
		if (primary)
			PQfinish(primary->connection);
		if (primary && primary->node_id < 0)
			return NULL;
	}
}

/* A CtlUndo for end_failover().  Once the primary has left, there is no membership to restore. */
static void
restore_failover(void *argument)
{
	const Leave *leave = argument;
	PGconn	   *leader = leave->primary ? connect_to_current_primary(leave) : connect_to_own_primary(leave);

	if (!leader)
		return;
	ctl_say("giving the other nodes their roles back");
	for (int row = PQntuples(leave->others) - 1; row >= 0; row--)
		ctl_sql(leader, "SELECT pg_leader_alter_node($1::integer, NULL::text, $2::text)",
				PQgetvalue(leave->others, row, 0), PQgetvalue(leave->others, row, 2), NULL);
	for (int64 end_us = ctl_primary_deadline(leave->ctl); ctl_sql_integer(leave->cluster, "min_copies") > 1; ctl_steps_pause())
	{
		if ((ctl_clock_now_us() < end_us ? ctl_sql_try : ctl_sql) (leader, "SELECT pg_leader_alter_cluster(NULL::boolean, $1::integer)",
																   ctl_sql_text(leave->cluster, "min_copies"), NULL))
			break;
	}
}

/*
 * After the primary has failed to answer a standby: is that because another run has ended failover?  That
 * counts only if the primary is still the one that this standby is planned to follow.
 */
static bool
has_ended_elsewhere(const Leave *leave)
{
	PGconn	   *own = leave->primary ? ctl_superuser_connect(leave->local) : NULL;
	int64		end_us = ctl_clock_now_us() + OTHER_HOST_US;
	bool		has_ended = false;

	for (; own && !has_ended && ctl_clock_now_us() < end_us; ctl_steps_pause())
	{
		char	   *problems;
		CtlPrimary *primary = ctl_primary_find_for_standby(leave->ctl, leave->local, own, &problems);

		has_ended = find_only_voter(own) == leave->primary->node_id ||
			(primary && primary->node_id < 0 && primary->timeline == leave->primary->timeline);
		if (primary)
		{
			PQfinish(primary->connection);
			break;
		}
	}
	PQfinish(own);
	return has_ended;
}

/* Returns false at the first change that fails. */
static bool
demote_others(const Leave *leave, PGconn *leader)
{
	const PGresult *status = leave->cluster;
	bool		works = leader != NULL;

	if (works && ctl_sql_integer(status, "membership_version") == 0)
		works = ctl_sql_try(leader, "SELECT pg_leader_store_membership()", NULL) != NULL;
	if (works && ctl_sql_integer(status, "min_copies") > 1)
		works = ctl_sql_try(leader, "SELECT pg_leader_alter_cluster(NULL::boolean, 1)", NULL) != NULL;
	for (int row = 0; works && row < PQntuples(leave->others); row++)
		works = ctl_sql_try(leader, "SELECT pg_leader_alter_node($1::integer, NULL::text, 'replica'::text)",
							PQgetvalue(leave->others, row, 0), NULL) != NULL;
	return works;
}

/*
 * Makes all other nodes replicas, or fails.  Each change can be repeated, so a standby's run tries again
 * if it loses its connection to the primary.
 */
static void
end_failover(Leave *leave)
{
	int64		end_us = ctl_primary_deadline(leave->ctl);
	bool		has_begun = false;
	bool		has_ended = false;

	while (!has_ended)
	{
		PGconn	   *leader = leave->primary ? ctl_primary_connect(leave->local, leave->primary) :
		connect_to_own_primary(leave);
		bool		is_demoted;

		if (leader && !has_begun)
			ctl_steps_on_failure(restore_failover, leave);
		has_begun |= leader != NULL;
		is_demoted = demote_others(leave, leader);
		has_ended = (is_demoted && has_only_one_voter(leader)) || has_ended_elsewhere(leave);
		if (!has_ended && (!leave->primary || PQstatus(leader) == CONNECTION_OK || ctl_clock_now_us() >= end_us))
		{
			if (!leader)
				pg_fatal("could not connect to the primary, %s", leave->primary->name);
			if (!is_demoted || PQstatus(leader) != CONNECTION_OK)
				ctl_fail(ctl_answer_error(leader), NULL, "could not make the other nodes replicas");
			ctl_fail(NULL, "Run the command again.", "somebody else has changed the membership meanwhile");
		}
		PQfinish(leader);
		if (!has_ended)
			ctl_steps_pause();
	}
}

/* ----------
 * What this server is to be
 * ----------
 */

/* A witness has no login at the primary. */
static void
prepare_witness(Leave *leave, PGconn *own, const PGresult *status)
{
	int64		end_us = ctl_clock_now_us() + OTHER_HOST_US;

	leave->role = AS_WITNESS;
	while (leave->ctl->is_confirmed && has_text(status, "node_role", "witness") && !has_text(status, "leader_id", "") &&
		   ctl_clock_now_us() < end_us)
	{
		ctl_steps_pause();
		status = ctl_sql(own, STATUS_QUERY, NULL);
	}
	if (has_text(status, "node_role", "replica") || has_text(status, "node_role", "removed"))
		return;
	if (!has_text(status, "leader_id", "") || !leave->ctl->is_confirmed)
		ctl_fail(NULL, has_text(status, "leader_id", "") ? "If the primary has left already, add --yes." :
				 "Run \"pg_leaderctl leave\" on a node with data first, or \"pg_leaderctl remove\" for this one.",
				 "the cluster may still need this witness");
}

/*
 * NULL if the primary can stream from that position on, or else its error.  A byte before
 * the position is there if the rest is, and arrives at once.
 */
static char *
check_stream(PGconn *replication, int timeline, const char *lsn)
{
	uint64		position = 0;
	char	   *bytes = NULL;
	char	   *error;
	PGresult   *result;

	(void) history_take_lsn(&lsn, &position);
	position--;
	result = ctl_sql_command(replication, psprintf("START_REPLICATION %X/%X TIMELINE %d",
												   (uint32) (position >> 32), (uint32) position, timeline));
	if (PQresultStatus(result) == PGRES_COPY_BOTH)
	{
		int			length;

		while ((length = PQgetCopyData(replication, &bytes, true)) == 0 && ctl_answer_await(replication))
			;
		if (length <= 0)
			result = length == -1 ? ctl_answer_take(replication) : NULL;
	}
	PQfreemem(bytes);
	if (PQresultStatus(result) != PGRES_FATAL_ERROR)
		return NULL;
	error = ctl_answer_error(replication);
	return strsep(&error, "\n");
}

/* Nobody tells a node that another host has taken its place, so only the leader knows. */
static bool
is_outside(PGconn *own, PGconn *leader)
{
	const PGresult *self = ctl_sql_try(own, "SELECT node_id, address FROM pg_leader_nodes WHERE is_self", NULL);
	const PGresult *listed = PQntuples(self) == 0 ? NULL :
	ctl_sql_try(leader, "SELECT FROM pg_leader_nodes WHERE node_id = $1::integer AND lower(address) = lower($2)",
				ctl_sql_text(self, "node_id"), ctl_sql_text(self, "address"), NULL);

	return listed && PQntuples(listed) == 0;
}

/*
 * A copy of a node's disk has that node's ID, address and password, and finds the original primary.
 * But the primary's datagrams do not reach it.  Fails unless they do, or nothing is left to change.
 * Returns false if either connection is lost before that is known.
 */
static bool
check_is_heard(const Leave *leave, PGconn *own, PGconn *leader)
{
	int64		end_us = ctl_primary_deadline(leave->ctl);

	while (!has_text(ctl_sql_try(own, STATUS_QUERY, NULL), "leader_id", psprintf("%d", leave->primary->node_id)) &&
		   !has_only_one_voter(leader))
	{
		if (PQstatus(leader) != CONNECTION_OK || PQstatus(own) != CONNECTION_OK)
			return false;
		if (ctl_clock_now_us() >= end_us)
			ctl_fail("It may run on a copy of a node's disk, and would end failover for the original cluster.",
					 "Repair the network, or run \"pg_leaderctl leave\" on the primary first.",
					 "this server does not hear the primary, %s", leave->primary->name);
		ctl_steps_pause();
	}
	return true;
}

/*
 * Finds out at the primary whether this standby's run has to end failover, and plans that.  "leader" is
 * NULL if the primary does not admit the standby's role.  Returns false if the primary has failed to answer.
 */
static bool
consult_primary(Leave *leave, PGconn *own, PGconn *leader)
{
	if (leader)
	{
		if (!is_primary_node(leader) || (!is_outside(own, leader) && !check_is_heard(leave, own, leader)))
			return false;
		if (is_outside(own, leader))
		{
			ctl_say("this server is no longer a member, so the cluster goes on");
			return true;
		}
		if (PQstatus(own) != CONNECTION_OK)
			return false;
		if (may_end_failover(leader))
			return plan_end_of_failover(leave, leader);
		if (PQstatus(leader) != CONNECTION_OK)
			return false;
	}
	if (!has_ended_elsewhere(leave))
		ctl_fail("The role of primary_conninfo may not change the membership.",
				 psprintf("Run \"pg_leaderctl leave\" on the host of the primary, %s, first.", leave->primary->name),
				 "this standby cannot leave before the primary");
	return true;
}

/*
 * Plans that this server follows leave->primary as a plain standby.  Failover has to end first: the primary
 * needs a standby that is a voter, and a failover would leave a plain standby behind.
 *
 * Returns false, with the reason in *problems, if the primary has failed to answer.
 */
static bool
prepare_standby(Leave *leave, PGconn *own, const PGresult *status, char **problems)
{
	CtlPrimary *primary = leave->primary;
	const char *error = NULL;
	PGconn	   *connection;
	bool		has_answered;

	leave->role = AS_STANDBY;
	(void) ctl_setup_raise_limits(leave->local, primary, leave->editor, ctl_path(leave->local->config_directory, OWN_CONFIG_FILE));
	if (!has_text(status, "lsn", "") && !has_text(status, "server_state", "streaming"))
		error = check_stream(primary->connection, ctl_sql_integer(status, "timeline"), ctl_sql_text(status, "lsn"));
	has_answered = PQstatus(primary->connection) == CONNECTION_OK;
	*problems = ctl_answer_error(primary->connection);
	PQfinish(primary->connection);
	if (!has_answered)
		return false;
	if (error)
		ctl_fail(error, "Run \"pg_leaderctl reinit\" first.", "this server could not stream from the primary, %s", primary->name);
	if (primary->node_id < 0 || has_text(status, "node_role", "removed") || has_only_one_voter(own))
		return true;

	if (!status)
		ctl_fail(NULL, EXTENSION_HINT, "the command needs version 0.3 of the extension");
	connection = ctl_primary_connect(leave->local, primary);
	has_answered = (connection || LOGIN_FAILURE_IS_LASTING(ctl_sql_login_failure())) &&
		consult_primary(leave, own, connection);
	*problems = connection ? ctl_answer_error(connection) : "It does not accept a connection to database \"postgres\".";
	PQfinish(connection);
	return has_answered;
}

/* Returns whether it is decided; if not, "problems" says why. */
static bool
try_to_prepare(Leave *leave, PGconn *own, char **problems)
{
	const PGresult *status = ctl_sql_try(own, STATUS_QUERY, NULL);

	leave->primary = NULL;
	*problems = psprintf("Its state is \"%s\".  %s", ctl_sql_text(status, "server_state"), ctl_sql_text(status, "note"));
	if (PQstatus(own) != CONNECTION_OK)
		return false;
	if (ctl_editor_get_boolean(ctl_local_editor(leave->local), "pg_leader.witness", false))
	{
		prepare_witness(leave, own, status);
		return true;
	}
	if (has_text(status, "server_state", "primary"))
	{
		leave->role = AS_PRIMARY;
		if (plan_end_of_failover(leave, own))
			return true;
		*problems = ctl_answer_error(own);
		return false;
	}
	if (!ctl_local_is_standby(leave->local))
	{
		if (!status)
			ctl_fail(NULL, EXTENSION_HINT, "the command needs version 0.3 of the extension");
		return false;
	}

	/* Until then it does not know where its WAL ends. */
	if (has_text(status, "server_state", "starting") ||
		(has_text(status, "server_state", "recovering") && has_text(status, "lsn", "")))
		return false;
	leave->primary = ctl_primary_find_for_standby(leave->ctl, leave->local, own, problems);
	return leave->primary && prepare_standby(leave, own, status, problems);
}

/* Each start of a former primary holds WAL, usually only until it hears from its successor. */
static void
await_release(const Leave *leave)
{
	int64		end_us = ctl_primary_deadline(leave->ctl);

	if (ctl_held_wal_exists(leave->local))
		ctl_say("waiting for the WAL that this node holds to be archived");
	while (ctl_held_wal_exists(leave->local) && ctl_clock_now_us() < end_us)
		ctl_steps_pause();
	ctl_held_wal_check(leave->local);
}

/* A stopped server does not show what it is: it may have been replaced as the primary. */
static void
prepare(Leave *leave)
{
	int64		end_us = 0;
	char	   *problems;

	ctl_postmaster_start_member(leave->local, leave->ctl->dry_run);
	for (;;)
	{
		PGconn	   *own = ctl_superuser_connect(leave->local);
		bool		is_decided;

		await_release(leave);
		if (end_us == 0)
			end_us = ctl_primary_deadline(leave->ctl);
		is_decided = try_to_prepare(leave, own, &problems);
		PQfinish(own);
		if (is_decided)
			return;
		if (ctl_clock_now_us() >= end_us && leave->primary)
			ctl_fail(problems, "Run the command again.", "could not get an answer from the primary, %s",
					 leave->primary->name);
		if (ctl_clock_now_us() >= end_us)
			ctl_fail(problems, "Start enough nodes to elect one.  If the primary has left already, name it with -h and -p.",
					 "this server does not accept writes, and no other primary was found");
		ctl_steps_pause();
	}
}

/* ----------
 * Switching pg_leader off
 * ----------
 */

/* Without pg_leader, the settings that it has overridden or suggested count again. */
static void
plan_settings(const Leave *leave)
{
	static const char *const unwanted[] = {
		"synchronous_standby_names", "primary_slot_name", "recovery_target*", "recovery_min_apply_delay"
	};
	CtlEditor  *editor = leave->editor;

	if (is_role(leave, AS_WITNESS))
	{
		ctl_editor_set(editor, "default_transaction_read_only", "on");
		return;
	}
	for (size_t i = 0; i < lengthof(unwanted); i++)
		ctl_editor_unset(editor, unwanted[i]);
	if (!ctl_editor_get(editor, "wal_keep_size", NULL))
		ctl_editor_set(editor, "wal_keep_size", "1GB");
	if (leave->primary)
		ctl_editor_set(editor, "primary_conninfo", ctl_primary_conninfo(leave->local, leave->primary));
}

/* The shared settings and rules become this server's own. */
static void
plan_unsharing(const CtlLocal *local, CtlEditor *editor)
{
	const char *path = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *rules = ctl_plan_read(path, NULL);

	ctl_editor_unshare(editor);
	if (rules)
		ctl_plan_write(path, hba_sharing_unmark(rules));
}

/* "is_node": the configuration still runs pg_leader. */
static void
plan_files(const Leave *leave, bool is_node)
{
	CtlEditor  *editor = leave->editor;
	const char *libraries = ctl_editor_libraries(editor, false);
	bool		is_set_up_by_hand = !ctl_editor_has_own_file(ctl_local_editor(leave->local));

	ctl_editor_set(editor, FORMER_NODE, leave->local->node_directory);
	if (is_node || !ctl_editor_get(editor, FORMER_STATE, NULL))
		ctl_editor_set(editor, FORMER_STATE, ctl_editor_get(editor, "pg_leader.state_directory", "pg_leader"));
	if (is_node)
	{
		/* These may be in several files, and do no harm while pg_leader runs. */
		plan_settings(leave);
		ctl_editor_save(editor);
		ctl_plan_next_stage();

		/* The line that "init" has overridden is the user's, and stays. */
		if (is_set_up_by_hand)
			ctl_editor_unset(editor, "shared_preload_libraries");
		ctl_editor_set(editor, "shared_preload_libraries", libraries);
		ctl_editor_set(editor, LEAVING, leave->role);
		ctl_editor_save(editor);
		ctl_plan_next_stage();
	}
	ctl_editor_unset(editor, "pg_leader.*");
	ctl_editor_save(editor);

	/* It takes over the rest of pg_leader.conf in the end. */
	ctl_plan_check_writable(ctl_path(leave->local->config_directory, "postgresql.conf"));
	ctl_unit_plan_restart(false);
}

/* A primary that has handed over, was demoted or has restarted stops as a standby. */
static void
check_stopped_primary(const CtlLocal *local)
{
	if (ctl_local_is_standby(local) || strcmp(ctl_installation_read_control(local, "Database cluster state"), "shut down") != 0)
		ctl_fail(NULL, NULL, "the server did not stop as the primary, so it still runs pg_leader");
}

static void
switch_off(const Leave *leave, bool is_node)
{
	CtlLocal   *local = leave->local;

	ctl_postmaster_restore_on_failure(local);
	ctl_postmaster_stop(local);
	if (is_role(leave, AS_STANDBY) && !ctl_file_exists(ctl_local_data_file(local, "standby.signal")))
		ctl_file_write(ctl_local_data_file(local, "standby.signal"), "");
	if (is_role(leave, AS_PRIMARY) && is_node)
		check_stopped_primary(local);
	ctl_plan_apply(NULL);
	ctl_unit_apply();
	ctl_setup_remove_slot_copies(local, is_role(leave, AS_STANDBY));
	if (!is_role(leave, AS_STANDBY))
		ctl_local_remove_guard(local);
	if (!is_role(leave, AS_WITNESS))
		ctl_postmaster_start(local);
	ctl_steps_keep();
}

/* ----------
 * Cleaning up; each step can be repeated
 * ----------
 */

/* The directory may hold other files too, or, after a copy, belong to another server. */
static void
remove_state(const char *directory)
{
	static const char *const names[] = {
		STATE_FILE_NAME, STATE_FILE_NAME ".new", STATE_FILE_NAME ".tmp", STATE_MEMBERS_PREFIX "*", STATE_CONFIG_PREFIX "*", STATE_PROGRESS_NAME,
		STATE_DATABASE_NAME, STATE_DATABASE_NAME ".tmp", STATE_REJOINS_NAME "*", STATE_LOCK_NAME, PROBE_FILE_NAME,
		STATE_NAMES_NAME, STATE_NAMES_NAME ".tmp", NULL
	};
	int			fd = open(ctl_path(directory, STATE_LOCK_NAME), O_RDONLY | O_CLOEXEC);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0)
		pg_log_warning("state directory \"%s\" is in use, and is not removed", directory);
	else
	{
		ctl_directory_remove_listed(directory, names);
		(void) rmdir(directory);
	}
	if (fd >= 0)
		close(fd);
}

/* Replication still needs the password file.  WAL that a rejoin has saved stays too. */
static void
remove_files(const Leave *leave)
{
	static const char *const of_data[] = {
		TIMELINE_FILE "*", REJOIN_PLAN_FILE, REINIT_REQUEST_FILE "*", REINIT_FAILURE_FILE, JOIN_VERIFIED_FILE,
		ARCHIVED_FILE "*", SHARED_CONFIG_FILE "*", OWNER_FILE "*", PROBE_FILE_NAME, NULL
	};
	static const char *const of_node[] = {NODE_SECRET_FILE, NODE_JOIN_FILE, NULL};
	const CtlLocal *local = leave->local;

	remove_state(ctl_local_data_file(local, ctl_editor_get(leave->editor, FORMER_STATE, "pg_leader")));
	ctl_file_remove(ctl_local_data_file(local, SLOT_LIST_FILE));
	ctl_file_remove(ctl_local_data_file(local, PRIMARY_CHANGES_FILE));
	ctl_directory_remove_listed(local->data_directory, of_data);
	ctl_directory_remove_listed(local->node_directory, of_node);
}

static void
drop_extension(PGconn *own)
{
	if (ctl_sql_is(ctl_sql(own, "SELECT pg_is_in_recovery() AS is_standby", NULL), "is_standby"))
		ctl_fail(NULL, "If no other server was made the primary, promote this one.", "this server was to be the primary, but is a standby");

	/*
	 * pg_upgrade refuses a slot that has not consumed that change, and its
	 * consumer may be stopped by now.
	 */
	if (PQserverVersion(own) >= 170000 &&
		PQntuples(ctl_sql(own, "SELECT FROM pg_replication_slots WHERE database = current_database()", NULL)) > 0)
		ctl_say("the extension stays in database \"postgres\", whose logical slots would have to consume its removal");
	else if (!ctl_sql_try(own, "SET client_min_messages = warning", NULL) || !ctl_sql_try(own, SHARED_CONFIG_DROP, NULL) ||
			 !ctl_sql_try(own, "DROP EXTENSION IF EXISTS pg_leader", NULL))
		pg_log_warning("could not drop the extension: %s", ctl_answer_error(own));
}

/* It first replays the WAL that it has. */
static void
await_stream(const Leave *leave, PGconn *own)
{
	int64		end_us = ctl_primary_deadline(leave->ctl);
	char	   *replayed = "";

	for (;;)
	{
		const PGresult *row = ctl_sql(own, "SELECT pg_last_wal_replay_lsn() AS replayed, (SELECT status = 'streaming'"
									  " FROM pg_stat_wal_receiver) AS is_streaming", NULL);

		if (ctl_sql_is(row, "is_streaming"))
			return;
		if (!has_text(row, "replayed", replayed))
		{
			replayed = pg_strdup(ctl_sql_text(row, "replayed"));
			end_us = ctl_primary_deadline(leave->ctl);
		}
		else if (ctl_clock_now_us() >= end_us)
			ctl_fail(NULL, psprintf("See \"%s\".", leave->local->log_file),
					 "this server has left the cluster, but does not stream from the primary");
		ctl_steps_pause();
	}
}

static void
finish(const Leave *leave)
{
	const CtlLocal *local = leave->local;
	PGconn	   *own = is_role(leave, AS_WITNESS) ? NULL : ctl_superuser_connect(local);

	remove_files(leave);
	if (is_role(leave, AS_PRIMARY))
		drop_extension(own);
	ctl_editor_dissolve(ctl_local_editor(local), "pg_leaderctl.*");
	ctl_plan_apply(NULL);
	ctl_file_remove(ctl_path(local->config_directory, OWN_CONFIG_FILE));
	ctl_postmaster_reload(local);
	ctl_steps_set_unfinished(NULL);

	if (is_role(leave, AS_STANDBY))
		await_stream(leave, own);
	PQfinish(own);
	ctl_say(is_role(leave, AS_PRIMARY) ?
			"this server is a plain primary; other nodes receive no WAL until they have left too" :
			is_role(leave, AS_STANDBY) ? "this server is a plain standby, and streams from the primary" :
			"this witness is stopped; it has no data, so its directory can be deleted");
}

/* ----------
 * The command
 * ----------
 */

static void
check_node(const CtlLocal *local, const CtlEditor *editor)
{
	if (!ctl_editor_get_boolean(editor, "pg_leader.failover", false) &&
		!ctl_editor_get_boolean(editor, "pg_leader.witness", false))
		ctl_fail("Without it, pg_leader does not manage replication.",
				 "Run \"pg_leaderctl remove\", and take pg_leader out of shared_preload_libraries.",
				 "pg_leader.failover is off");
	if (local->has_copied_configuration)
		ctl_fail(NULL, NULL, "the configuration of this server is a copy of another node's");
}

CtlExit
ctl_commands_leave(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);
	CtlEditor  *editor = ctl_local_editor(local);
	bool		is_node = ctl_identity_node_id(local) >= 0;
	Leave		leave = {.ctl = ctl,.local = local,.editor = editor,.role = ctl_editor_get(editor, LEAVING, NULL)};

	if (!ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")))
		pg_fatal("\"%s\" is not a data directory", local->data_directory);
	if (!is_node && !leave.role)
	{
		const char *own_file = ctl_path(local->config_directory, OWN_CONFIG_FILE);
		const char *left;

		if (ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
			ctl_fail(NULL, "Restore its settings, and run the command again.",
					 "this data has been part of a cluster, but the configuration does not run pg_leader");

		/* A run may have been interrupted before its last step. */
		if (!ctl->dry_run && !ctl_editor_has_own_file(editor) && (left = ctl_file_read(own_file, NULL)) != NULL && strstr(left, LEAVING))
			ctl_file_remove(own_file);
		ctl_say("this server does not run pg_leader; there is nothing to do");
		return CTL_YES;
	}
	ctl_installation_find(local, local->version);
	if (!is_node)
	{
		CtlLocalOptions options = {.node_directory = ctl_editor_get(editor, FORMER_NODE, NULL)};

		ctl_local_examine(local, &options);
	}
	ctl_changes_prepare(local, ctl->dry_run);
	ctl_postmaster_check_stop(local);
	local->start_options = local->former_options;
	if (is_node)
	{
		check_node(local, editor);
		plan_unsharing(local, editor);
		prepare(&leave);
	}
	plan_files(&leave, is_node);
	ctl_trial_run(local, NULL, &ctl->local->settings);
	ctl_trial_end();
	if (leave.others)
		ctl_say("%s failover: node %s stays the primary, and all other nodes become replicas",
				ctl->dry_run ? "would end" : "ending", ctl_sql_text(leave.cluster, "node_id"));
	if (ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, this %s would leave the cluster", leave.role);
		return CTL_YES;
	}

	ctl_changes_begin(local, "leave");
	if (leave.others)
		end_failover(&leave);
	switch_off(&leave, is_node);
	finish(&leave);
	return CTL_YES;
}
