/*-------------------------------------------------------------------------
 *
 * repair_login.c
 *		"pg_leaderctl repair-login": lets the nodes log in at each other again.
 *
 * On the leader, the nodes' role gets the password that this node uses.  The server commits that statement without
 * a quorum, since no standby may be able to confirm it (failover/commit/node_role.c).  When commits are possible
 * again, the role's privileges are renewed.  Those are ordinary commits, so they also show that the repair will
 * survive a failover.  If the server restarts meanwhile, the command begins again.  A standby that has streamed all
 * along has not logged in since the repair, so it is asked to try that.
 *
 * A witness has its own role, which is repaired in the same way.  A standby cannot reach a leader that rejects its
 * login, so there the command only tells whether the repair is needed, and where.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/cluster/view.h"
#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/repair_login/commands.h"
#include "bin/server/access.h"
#include "bin/server/identity.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "bin/server/tls.h"
#include "common/connstr.h"
#include "common/server_files.h"

/* The default time limit, which allows for an election, a promotion, and a standby's next attempt to log in. */
#define LIMIT_US			INT64CONST(120000000)

#define READ_ONLY			"25006"
#define LOCK_NOT_AVAILABLE	"55P03"
#define UNDEFINED_FUNCTION	"42883"

/* The standbys are counted because a primary accepts writes even if their commits would wait. */
#define STATUS_QUERY \
"SELECT s.is_leader, s.leader_id, s.leader_host, s.leader_port, s.note," \
" s.server_state = 'primary' AND coalesce(s.copies, 1) <= 1 + (SELECT count(*) FROM pg_stat_replication" \
"  WHERE state = 'streaming' AND starts_with(application_name, 'pg_leader_')) AS can_commit," \
" pg_leader_version() ~ '^0[.][1-5]$' AS is_old FROM pg_leader_status s"

/* Without the extension, it is not known how many standbys a commit needs. */
#define SERVER_QUERY \
"SELECT pg_is_in_recovery() AS is_standby, current_setting('synchronous_standby_names') = '' OR" \
" EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming') AS can_commit"

/* The standbys whose streams are older than this session. */
#define UNTRIED_QUERY \
"SELECT node_id, host, port FROM pg_leader_get_servers() WHERE EXISTS (SELECT FROM pg_stat_replication r," \
" pg_stat_get_activity(pg_backend_pid()) own WHERE r.backend_start < own.backend_start" \
" AND split_part(r.application_name, ' ', 1) = concat('pg_leader_', node_id))"

#define VERIFIER_QUERY \
"SELECT quote_literal(rolpassword) AS verifier FROM pg_authid WHERE rolname = '" NODE_ROLE "'" \
" AND rolpassword IS NOT NULL"

#define REFUSAL_QUERY \
"SELECT finding FROM pg_leader_check() WHERE check_name = 'login' AND peer = $1::integer"

/* How long a standby may take to replay the repair, before which it rejects this command. */
#define REPLAY_US			INT64CONST(5000000)

typedef struct Repair
{
	const Ctl  *ctl;
	const CtlLocal *local;
	const char *conninfo;		/* this node's primary_conninfo */
	const char *password;
	bool		is_witness;
	PGconn	   *connection;		/* to the local server, or NULL */
	const char *former;			/* the role's former verifier as a literal, or
								 * NULL */
	bool		is_made;		/* the role was repaired in that session */
	const char *obstacle;		/* what the command is waiting for */
} Repair;

/* Logs in at another node as this one does, as part of a wait.  Returns NULL, and sets *error, if that fails. */
static PGconn *
log_in(const Repair *repair, const char *host, int port, const char *database, const CtlWait *wait, char **error)
{
	const char *tls = ctl_tls_login_like(repair->local, repair->conninfo);

	tls = ctl_conninfo_limit(tls, ctl_wait_answer_limit_us(wait, ctl_roster_default_limit_us()));
	return ctl_sql_connect(host, port, database, NODE_ROLE, repair->password, tls, error);
}

/*
 * Tries this standby's login at the leader.  Returns true if it works, and false if that cannot be told yet.  Fails
 * if the leader rejects it.
 */
static bool
try_from_standby(Repair *repair, const PGresult *status, const CtlWait *wait)
{
	const char *host = ctl_sql_text(status, "leader_host");
	int			port = ctl_sql_integer(status, "leader_port");
	int			leader_id = ctl_sql_integer(status, "leader_id");
	PGconn	   *leader;
	char	   *error;

	repair->obstacle = psprintf("No node has become the primary.  %s", ctl_sql_text(status, "note"));
	if (port == 0 || ctl_sql_is(status, "is_leader"))
		return false;
	leader = log_in(repair, host, port, NULL, wait, &error);
	if (leader)
	{
		PQfinish(leader);
		ctl_say("this node can log in at the leader, node %d; nothing was changed", leader_id);
		return true;
	}
	if (ctl_sql_login_failure() >= LOGIN_FAILURE_REFUSED)
		ctl_fail(psprintf("this node is not the leader, and cannot log in at node %d, which is", leader_id), error,
				 ctl_hint_with(HINT_REPAIR_ON_LEADER_OR_RENEW, host));
	repair->obstacle = error;
	return false;
}

/* Does the last error only show that the extension is missing, or too old for the query? */
static bool
lacks_extension(void)
{
	return ctl_sql_lacks_extension() || strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), UNDEFINED_FUNCTION) == 0;
}

/* Repairs the role.  Returns false if that has to be tried again, and fails if it cannot be done. */
static bool
repair_role(Repair *repair, const PGresult *status)
{
	const PGresult *former = ctl_sql_try(repair->connection, VERIFIER_QUERY, NULL);
	const char *sqlstate;

	if (!repair->is_witness && ctl_sql_is(status, "is_old") && !ctl_sql_is(status, "can_commit"))
		ctl_fail("the server runs a version of pg_leader that cannot make the repair without a quorum", NULL,
				 ctl_hint(HINT_RESTART_FOR_VERSION));
	if (!repair->former && PQntuples(former) > 0)
		repair->former = ctl_sql_text(former, "verifier");
	if (former && ctl_access_repair_role(repair->connection, repair->password))
	{
		ctl_say("role \"" NODE_ROLE "\" can log in here with the password of this node");
		return true;
	}
	repair->obstacle = ctl_answer_error(repair->connection);
	sqlstate = ctl_sql_error_field(PG_DIAG_SQLSTATE);
	if (PQstatus(repair->connection) == CONNECTION_OK && strcmp(sqlstate, READ_ONLY) != 0)
		ctl_fail("could not repair role \"" NODE_ROLE "\"", repair->obstacle,
				 strcmp(sqlstate, LOCK_NOT_AVAILABLE) != 0 ? NULL : ctl_hint(HINT_END_CHANGE_OF_ROLE));
	return false;
}

/* Renews the role's privileges.  Returns false if the connection is lost, and fails after any other error. */
static bool
renew_privileges(Repair *repair)
{
	for (const char **statement = ctl_access_role_statements(repair->connection, NULL); *statement; statement++)
	{
		if (ctl_sql_try(repair->connection, *statement, NULL))
			continue;
		repair->obstacle = ctl_answer_error(repair->connection);
		if (PQstatus(repair->connection) == CONNECTION_OK &&
			strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), READ_ONLY) != 0)
			ctl_fail("could not renew the privileges of role \"" NODE_ROLE "\"", repair->obstacle, NULL);
		return false;
	}
	ctl_say(ctl_result_has_changed() ? "the repair is committed" : "nothing was changed; the role was in order");

	/* A reload of the leader makes all nodes retry their failed logins. */
	(void) ctl_sql_try(repair->connection, "SELECT pg_reload_conf()", NULL);
	return true;
}

/*
 * Fails if a standby that is streaming could not log in again.  If none of them could, it is this node whose password
 * is out of date, and the role gets its former one back.  A standby that cannot be asked causes only a warning.
 */
static void
verify_standbys(const Repair *repair)
{
	const PGresult *standbys = ctl_sql_try(repair->connection, UNTRIED_QUERY, NULL);
	SimpleStringList servers = {0};
	const LoginFailure *ping;
	CtlWait		wait;
	const char *refused_id = NULL;
	const char *reason = NULL;
	int			refused = 0;

	if (!standbys && !lacks_extension())
		ctl_fail("the repair is committed, but the logins of the standbys could not be tested",
				 ctl_answer_error(repair->connection), ctl_hint(HINT_RETRY));
	for (int i = 0; i < PQntuples(standbys); i++)
		simple_string_list_append(&servers, ctl_address_join(PQgetvalue(standbys, i, 1),
															 (int) strtol(PQgetvalue(standbys, i, 2), NULL, 10)));

	/*
	 * A repair may have to be undone, so --timeout must not cut its test
	 * short.
	 */
	ping = ctl_roster_ping(&servers, ctl_result_has_changed() ? ctl_roster_default_limit_us() :
						   ctl_wait_shortened_us(ctl_roster_default_limit_us()));
	wait = ctl_wait_begin_fixed(REPLAY_US);
	for (int i = 0; i < PQntuples(standbys); i++)
	{
		const char *id = PQgetvalue(standbys, i, 0);
		int			port = (int) strtol(PQgetvalue(standbys, i, 2), NULL, 10);
		const PGresult *refusal = NULL;
		PGconn	   *standby = NULL;
		char	   *error;

		while (CTL_ROSTER_RUNS(ping[i]) &&
			   !(standby = log_in(repair, PQgetvalue(standbys, i, 1), port, "postgres", &wait, &error)) &&
			   ctl_wait_for(&wait, NULL))
			;
		if (standby)
			refusal = ctl_sql_try(standby, REFUSAL_QUERY, psprintf("%d", ctl_identity_node_id(repair->local)), NULL);
		PQfinish(standby);
		if (!refusal)
			pg_log_warning("could not ask node %s whether it can log in here", id);
		else if (PQntuples(refusal) > 0)
		{
			refused++;
			refused_id = id;
			reason = ctl_sql_text(refusal, "finding");
		}
	}
	if (refused == 0)
		return;
	if (refused == PQntuples(standbys) && repair->former &&
		ctl_sql_try(repair->connection, psprintf("ALTER ROLE " NODE_ROLE " PASSWORD %s", repair->former), NULL))
		ctl_fail("no standby could log in here after the repair, so the role has its former password again", reason,
				 ctl_hint(HINT_TAKE_PASSWORD_OF_STANDBY));
	ctl_fail(psprintf("node %s is streaming, but could not log in here again", refused_id), reason,
			 ctl_hint(HINT_GIVE_PASSWORD_TO_NODE));
}

/*
 * Takes the steps that are possible now, and returns whether the work is done.  The leader can do without the
 * extension, which a restore may have dropped with its database.
 */
static bool
advance(Repair *repair, const CtlWait *wait)
{
	const PGresult *server = ctl_sql_try(repair->connection, SERVER_QUERY, NULL);
	const PGresult *status = ctl_sql_try(repair->connection, STATUS_QUERY, NULL);

	if (!server || PQstatus(repair->connection) != CONNECTION_OK)
		return false;
	if (!status && !lacks_extension())
	{
		repair->obstacle = ctl_answer_error(repair->connection);
		return false;
	}
	if (ctl_sql_is(server, "is_standby") && !status)
		ctl_fail("this node is not the primary", NULL, ctl_hint(HINT_RUN_ON_LEADER));
	if (ctl_sql_is(server, "is_standby"))
		return try_from_standby(repair, status, wait);

	/* Without a quorum, the examination of the role could wait indefinitely. */
	if (!repair->is_made && ((!repair->is_witness && !ctl_sql_is(status ? status : server, "can_commit")) ||
							 !ctl_access_is_role_complete(repair->connection, repair->password)))
		ctl_result_mark_changed();
	if (repair->ctl->dry_run)
	{
		ctl_say("nothing was changed%s; without --dry-run, the command would give role \"" NODE_ROLE "\" the password "
				"of this node, and renew its privileges", ctl_result_has_changed() ? "" : ", and nothing needs to be");
		return true;
	}
	if (!repair->is_made && !(repair->is_made = repair_role(repair, status)))
		return false;
	if (repair->is_witness)
		return true;
	repair->obstacle = psprintf("No commit is possible yet.  %s", ctl_sql_text(status, "note"));
	if (!ctl_sql_is(status ? status : server, "can_commit") || !renew_privileges(repair))
		return false;
	verify_standbys(repair);
	return true;
}

/* Returns whether this node takes its password from a file that differs from the one that the command reads. */
static bool
has_other_password_file(const Repair *repair)
{
	const char *name = ctl_conninfo_get(repair->conninfo, "passfile");
	const char *used = name[0] != '\0' ? ctl_file_read(ctl_local_data_file(repair->local, name), NULL) : NULL;
	const char *own = ctl_file_read(ctl_local_node_file(repair->local, NODE_PASSWORD_FILE), NULL);

	return !repair->is_witness && ctl_conninfo_get(repair->conninfo, "password")[0] == '\0' &&
		(!used || !own || strcmp(used, own) != 0);
}

CtlExit
ctl_commands_repair_login(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);
	const CtlEditor *editor = ctl_local_editor(local);
	CtlWait		wait = ctl_wait_begin(LIMIT_US);
	Repair		repair = {
		.ctl = ctl,
		.local = local,
		.conninfo = ctl_editor_get(editor, "primary_conninfo", ""),
		.is_witness = ctl_editor_get_boolean(editor, "pg_leader.witness", false),
		.obstacle = "The connection to this node's server was lost."
	};

	repair.password = ctl_conninfo_get(repair.conninfo, "password");
	if (repair.is_witness || repair.password[0] == '\0')
		repair.password = ctl_node_secrets_read(local)->password;
	if (ctl_identity_node_id(local) < 0 || !repair.password || repair.password[0] == '\0' ||
		(!repair.is_witness && strcmp(ctl_conninfo_get(repair.conninfo, "user"), NODE_ROLE) != 0))
		ctl_fail(psprintf("the server in \"%s\" is not a node that logs in as \"" NODE_ROLE "\" with a password",
						  local->data_directory), NULL, ctl_hint(HINT_SET_UP_OR_RENEW_PASSWORD));
	if (has_other_password_file(&repair))
		ctl_fail("primary_conninfo does not name the password file of this node", NULL,
				 ctl_hint(HINT_SET_UP_OR_RENEW_PASSWORD));
	if (!ctl_postmaster_is_running(local))
		ctl_fail("the server is not running", NULL, ctl_hint(HINT_START_AND_RUN_ON_LEADER));

	for (;;)
	{
		if (PQstatus(repair.connection) != CONNECTION_OK)
		{
			PQfinish(repair.connection);
			repair.connection = ctl_superuser_connect(local);
			repair.is_made = false;
		}
		if (advance(&repair, &wait))
			break;
		wait.detail = repair.obstacle;
		if (!ctl_wait_for(&wait, repair.is_made ? "a quorum to confirm the repair" : "a leader"))
			ctl_fail(repair.is_made ? "the repair is made here, but no quorum has confirmed it" :
					 "could not repair the login in time", repair.obstacle, ctl_hint(HINT_SEE_NODES_OR_RENEW_PASSWORD));
	}
	PQfinish(repair.connection);
	return CTL_YES;
}
