/*-------------------------------------------------------------------------
 *
 * rotation.c
 *		"pg_leaderctl secret": one step in changing the secret, and with it the password of the nodes' role.
 *
 * The old secret and the old password may have leaked.  So the new secret is given by the user or drawn at random, and
 * never passes through a server.  The new password follows from it, as it does in "setup", so that the secret alone
 * lets a host join.  secret.h shows the file after each step.
 *
 *	add		The node accepts the new secret.
 *	use		When all nodes do, it signs with that.  On a primary or a witness, the role gets the new password.  The
 *			other nodes take it up by themselves (failover/peer/new_password.h), so a failover may come at any time.
 *			They can do so only while they have both secrets, so the primary's run waits for that.
 *	drop	When all nodes sign with it, the node forgets the old secret and the old password, renews its join file,
 *			and ends the sessions that may have been opened with them.
 *
 * Each part of a step can be repeated.  "drop" changes the secret file last, since a file with one secret means that
 * nothing is left to do.
 *
 * A rewind that loses its session leaves unusable data, and a clone has to begin anew.  So a step that would end such a
 * session is refused.  Anybody with the old password can pose as one, and so --yes overrides that.
 *
 * Of a node that was set up by hand, or of none, only the file is changed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/secret/commands.h"
#include "bin/secret/other_nodes.h"
#include "bin/secret/secret.h"
#include "bin/server/access.h"
#include "bin/server/local_node.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "common/clone_rules.h"
#include "common/connstr.h"
#include "common/logging.h"
#include "common/node_password.h"
#include "common/string.h"

/* How long it may take to read a node's files. */
#define FILES_LIMIT_US		(5 * US_PER_S)

/* How long a standby waits for the new password, which the primary's run may have yet to set. */
#define REPLAY_LIMIT_US		(30 * US_PER_S)

/* How often the password is set while another session keeps changing it. */
#define PASSWORD_ATTEMPTS	5

/* How long a step waits for a rewind or a clone before it refuses. */
#define COPY_LIMIT_US		(30 * US_PER_S)

/* Is this a session of a node's rewind or clone, or of the clone of a host that joins? */
#define IS_COPY		"application_name ~ '^(pg_leader rejoin|pg_basebackup" CLONE_NAME_SUFFIX ")'"

#define COPIES_QUERY \
"SELECT coalesce(host(client_addr), 'this host') AS client FROM pg_stat_activity" \
" WHERE usename = '" NODE_ROLE "' AND " IS_COPY " ORDER BY backend_start"

/*
 * Ends the sessions of the nodes' role, except the streams of the nodes $1, on which commits depend.  Only a member can
 * stream under its name, and only once (failover/commit/standby_auth.c).  If $2 is true, rewinds and clones are spared
 * too.  The result has a row for each of the other sessions.
 */
#define END_SESSIONS \
"SELECT CASE WHEN $2::boolean AND " IS_COPY " THEN NULL ELSE pg_terminate_backend(pid) END AS is_ended" \
" FROM pg_stat_activity WHERE usename = '" NODE_ROLE "' AND pid NOT IN" \
" (SELECT pid FROM pg_stat_replication, unnest($1::integer[]) AS id WHERE state <> 'startup' AND" \
"  split_part(application_name, ' ', 1) = concat('pg_leader_', id))"

/*
 * Lists the logins that are under way.  Each has a transaction, which ends with the login, but no role yet.  One that
 * has read the old verifier would still succeed, however late its client answers.
 */
#define LOGINS_QUERY \
"SELECT coalesce(array_agg(virtualxid), '{}') AS ids FROM pg_locks WHERE locktype = 'virtualxid' AND granted AND" \
" pid NOT IN (SELECT pid FROM pg_stat_activity WHERE usesysid IS NOT NULL OR" \
"  backend_type NOT IN ('client backend', 'walsender'))"
#define OF_LOGINS	" FROM pg_locks WHERE granted AND virtualxid = ANY ($1::text[])"

/* How long such a login, which may be that of any role, has to finish. */
#define LOGIN_LIMIT_US		(3 * US_PER_S)

typedef struct Rotation
{
	bool		dry_run;
	bool		ends_copies;	/* --yes */
	SecretFile	file;
	const CtlLocal *local;		/* the node that uses the file, or NULL */
	const char *login;			/* how it logs in at the others; NULL unless
								 * pg_leaderctl has set it up */
	SimpleStringList recorded;	/* the other servers that its files name */
	const char *password;		/* that of the newest secret */
	PGconn	   *connection;		/* a superuser's, at that node; or NULL */
	char	   *error;			/* why there is none */
} Rotation;

/* ----------
 * Finding the node
 * ----------
 */

/* Returns what local_node.h needs in order to look at the node in that directory, or at all if that is NULL. */
static Ctl *
begin_search(const char *directory)
{
	CtlConnectionArguments arguments = {.is_local = true};
	CtlLocalOptions *options = pg_malloc0(sizeof(CtlLocalOptions));
	Ctl		   *search = pg_malloc0(sizeof(Ctl));
	char	   *error = NULL;

	if (!(search->servers = ctl_servers_read(&arguments, &error)))
		pg_fatal("%s", error);
	options->directory = directory;
	search->limit_us = FILES_LIMIT_US;
	search->local = options;
	search->count = 1;
	search->nodes = pg_malloc0(sizeof(CtlNode));
	return search;
}

/*
 * Finds the node that the options name, or that uses the file at "path", which may be NULL.  Returns the path of the
 * secret file.
 */
static const char *
find_node(Rotation *rotation, CtlLocalOptions options, const char *path)
{
	const CtlEditor *editor;
	const char *conninfo;
	const char *used;
	Ctl		   *search;

	if (path && !options.directory && !options.cluster &&
		!(options.directory = ctl_local_node_find_user_of(begin_search(NULL), path)))
		return path;
	path = path ? make_absolute_path(path) : NULL;
	rotation->local = ctl_local_find_to_read(&options);
	editor = ctl_local_editor(rotation->local);
	used = ctl_editor_get(editor, "pg_leader.secret_file", "");
	if (used[0] == '\0')
		ctl_fail(psprintf("the server in \"%s\" has no secret", rotation->local->data_directory), NULL,
				 ctl_hint(HINT_NAME_NODE_OF_SECRET));
	used = ctl_local_data_file(rotation->local, used);
	if (path && !ctl_path_leads_to(path, used))
		ctl_fail(psprintf("the secret file of this node is \"%s\", not \"%s\"", used, path), NULL,
				 ctl_hint(HINT_NAME_NODE_OF_SECRET));
	if (!ctl_file_exists(ctl_local_node_file(rotation->local, NODE_JOIN_FILE)))
		return used;

	conninfo = ctl_editor_get(editor, "primary_conninfo", "");
	if (strcmp(ctl_conninfo_get(conninfo, "user"), NODE_ROLE) == 0 && ctl_conninfo_get(conninfo, "password")[0] != '\0')
		ctl_fail("primary_conninfo does not name the password file of this node", NULL,
				 ctl_hint(HINT_SET_UP_OR_RENEW_PASSWORD));
	search = begin_search(rotation->local->config_directory);
	rotation->recorded = ctl_local_node_find(search);
	if (!(rotation->login = search->node_login) || !ctl_file_exists(used))
		ctl_fail("the files of this node are incomplete", NULL, ctl_hint(HINT_SET_UP_OR_RENEW_PASSWORD));
	return used;
}

/* Opens the session at the node, if its server accepts one by now.  Fails if the server refuses it. */
static void
connect_to_node(Rotation *rotation)
{
	rotation->error = "The server is not running.";
	if (!ctl_postmaster_is_running(rotation->local))
		return;
	rotation->connection = ctl_superuser_try_connect(rotation->local, "postgres", &rotation->error);
	if (!rotation->connection && ctl_sql_login_failure() != LOGIN_FAILURE_NOT_READY &&
		ctl_sql_login_failure() != LOGIN_FAILURE_NOT_LISTENING)
		rotation->connection = ctl_superuser_connect(rotation->local);
}

/* ----------
 * The password
 * ----------
 */

static bool
is_standby(const Rotation *rotation)
{
	return !ctl_editor_get_boolean(ctl_local_editor(rotation->local), "pg_leader.witness", false) &&
		ctl_sql_is(ctl_sql(rotation->connection, "SELECT pg_is_in_recovery() AS is_standby", NULL), "is_standby");
}

static bool
has_new_password(const Rotation *rotation)
{
	return ctl_access_has_password(rotation->connection, rotation->password);
}

/* Fails if this server goes on serving a rewind or a clone. */
static void
await_copies(const Rotation *rotation)
{
	CtlWait		wait = ctl_wait_begin_optional(rotation->dry_run ? 0 : COPY_LIMIT_US);
	const PGresult *copies;

	while (!rotation->ends_copies && PQntuples(copies = ctl_sql(rotation->connection, COPIES_QUERY, NULL)) > 0)
	{
		if (!ctl_wait_for(&wait, NULL))
			ctl_fail("a node is being rewound or cloned from this one",
					 psprintf("This step would end its session, which comes from %s.", ctl_sql_text(copies, "client")),
					 ctl_hint(HINT_AWAIT_OR_END_COPY));
	}
}

/*
 * Ends the role's sessions, except the streams of the nodes "streaming".  Returns false if it has spared a rewind or a
 * clone, which has begun since await_copies().
 */
static bool
end_sessions(const Rotation *rotation, const char *streaming)
{
	const PGresult *sessions = ctl_sql(rotation->connection, END_SESSIONS, streaming,
									   rotation->ends_copies ? "false" : "true", NULL);

	for (int row = 0; row < PQntuples(sessions); row++)
	{
		if (PQgetisnull(sessions, row, 0))
			return false;
	}
	return true;
}

/* After a change of the password, waits for the logins that may have begun with the old one, or ends them. */
static void
end_logins(const Rotation *rotation)
{
	const char *logins = ctl_sql_text(ctl_sql(rotation->connection, LOGINS_QUERY, NULL), "ids");
	CtlWait		wait = ctl_wait_begin_fixed(LOGIN_LIMIT_US);

	while (PQntuples(ctl_sql(rotation->connection, "SELECT pid" OF_LOGINS, logins, NULL)) > 0 &&
		   ctl_wait_for(&wait, NULL))
		;
	(void) ctl_sql(rotation->connection, "SELECT pg_terminate_backend(pid)" OF_LOGINS, logins, NULL);
}

/*
 * Gives the role the new password, and ends its sessions.  These may hold a lock on the role, and since PostgreSQL 16
 * they can change the password.
 */
static void
set_password(const Rotation *rotation, const char *streaming)
{
	for (int i = 0; i < PASSWORD_ATTEMPTS; i++)
	{
		await_copies(rotation);
		(void) end_sessions(rotation, streaming);
		if (!ctl_access_set_password(rotation->connection, rotation->password))
			ctl_fail("could not change the password of role \"" NODE_ROLE "\"", ctl_answer_error(rotation->connection),
					 ctl_hint(HINT_RETRY_WHEN_WRITABLE));
		end_logins(rotation);
		if (end_sessions(rotation, streaming) && has_new_password(rotation))
			return;
	}
	ctl_fail("another session keeps changing the password of role \"" NODE_ROLE "\"", NULL, ctl_hint(HINT_RETRY));
}

/* Waits until a standby rejects the old password, and then ends the role's sessions. */
static void
await_password(const Rotation *rotation)
{
	CtlWait		wait = ctl_wait_begin_optional(REPLAY_LIMIT_US);

	while (!has_new_password(rotation))
	{
		if (!ctl_wait_for(&wait, NULL))
			ctl_fail("role \"" NODE_ROLE "\" does not have the new password on this standby yet", NULL,
					 ctl_hint(HINT_USE_SECRET_ON_PRIMARY));
	}
	end_logins(rotation);
	do
	{
		await_copies(rotation);
	} while (!end_sessions(rotation, "{}"));
}

static bool
is_password_stored(const Rotation *rotation)
{
	return strcmp(ctl_node_secrets_read(rotation->local)->password, rotation->password) == 0;
}

static void
store_password(const Rotation *rotation)
{
	ctl_file_write(ctl_local_node_file(rotation->local, NODE_PASSWORD_FILE),
				   psprintf(PASSWORD_LINE_START "%s\n", rotation->password));
}

/*
 * Returns this node's login with the old password.  A witness or a standby that lags may still want that when this node
 * has the new one.  The join file has the old one until the last step.
 */
static const char *
make_old_login(const Rotation *rotation)
{
	if (!is_password_stored(rotation))
		return rotation->login;
	return connstr_add(rotation->login, "password",
					   ctl_join_file_read(ctl_local_node_file(rotation->local, NODE_JOIN_FILE))->password);
}

static const char *
require_of_others(const Rotation *rotation, RotationNeed need)
{
	return ctl_other_nodes_require(need, rotation->connection, make_old_login(rotation), &rotation->recorded,
								   &rotation->file, rotation->password);
}

static void
renew_join_file(const Rotation *rotation)
{
	CtlJoinFile *file = ctl_node_secrets_read(rotation->local);

	file->secret = psprintf("%s\n", rotation->file.lines[0]);
	file->secret_length = strlen(file->secret);
	ctl_file_write(ctl_local_node_file(rotation->local, NODE_JOIN_FILE), ctl_join_file_format(file));
}

/* ----------
 * The steps
 * ----------
 */

/*
 * Writes the secret file if the step has changed the number of its lines, and makes the server read it.  An
 * interrupted run may have done only the former.
 */
static void
store_secrets(const Rotation *rotation, int former_count)
{
	if (rotation->file.count != former_count)
		ctl_result_mark_changed();
	if (rotation->dry_run)
		return;
	if (rotation->file.count != former_count && !ctl_secret_write(&rotation->file))
		exit(CTL_NO);
	if (rotation->local)
		ctl_postmaster_reload(rotation->local);
}

/* Returns the secret in the file of --secret-file. */
static char *
read_given_secret(const char *path)
{
	size_t		length;
	char	   *text = ctl_file_read_input_bytes(path, &length);

	if (!text)
		ctl_fail(psprintf("file \"%s\" of option --secret-file does not exist", path), NULL,
				 ctl_hint(HINT_GIVE_SECRET));
	if (strlen(text) != length || !secret_is_line(text, pg_strip_crlf(text)))
		ctl_fail(psprintf("file \"%s\" is not one line of %d to %d characters", path, AUTH_SECRET_MIN_BYTES,
						  AUTH_SECRET_MAX_BYTES), NULL, ctl_hint(HINT_GIVE_SECRET));
	return text;
}

static void
add(Rotation *rotation, char *secret)
{
	int			count = rotation->file.count;
	const char *exposure = rotation->login ?
	ctl_node_directory_exposure(ctl_local_site(rotation->local), rotation->file.path) : NULL;

	if (exposure)
		ctl_fail(psprintf("secret file \"%s\" %s", rotation->file.path, exposure),
				 "Whoever has the old password could read the new secret.", ctl_hint(ACTION_MOVE_SECRET_BY_JOIN));
	if (!ctl_secret_add(&rotation->file, secret))
		exit(CTL_NO);
	store_secrets(rotation, count);
}

/* A node that accepts no session serves nobody, so the others are not asked.  It may need the step to rejoin. */
static void
use(Rotation *rotation)
{
	int			count = rotation->file.count;
	const char *streaming = NULL;
	bool		sets_password;

	if (!ctl_secret_use(&rotation->file))
		exit(CTL_NO);
	sets_password = rotation->connection && !is_standby(rotation) && !has_new_password(rotation);
	if (sets_password || (rotation->connection && rotation->file.count != count))
		streaming = require_of_others(rotation, NEED_ADDED);
	if (sets_password)
		ctl_result_mark_changed();
	if (sets_password && rotation->dry_run)
		await_copies(rotation);
	else if (sets_password)
		set_password(rotation, streaming);
	if (rotation->connection && has_new_password(rotation) && !is_password_stored(rotation))
	{
		ctl_result_mark_changed();
		if (!rotation->dry_run)
			store_password(rotation);
	}
	if (streaming && !rotation->dry_run && !is_standby(rotation))
		ctl_other_nodes_await_logins(rotation->connection, streaming, make_old_login(rotation), rotation->password);
	store_secrets(rotation, count);
}

static void
drop(Rotation *rotation)
{
	int			count = rotation->file.count;
	bool		is_used = ctl_secret_is_used(&rotation->file);
	const char *streaming = NULL;

	if (rotation->login && count > 1 && !rotation->connection)
		ctl_fail("the server of this node accepts no connections", rotation->error, ctl_hint(HINT_DROP_WHEN_STARTED));
	if (rotation->connection)
		streaming = require_of_others(rotation, is_used ? NEED_USED : NEED_UNUSED);
	if (rotation->connection && !is_used && has_new_password(rotation))
		ctl_fail("this node has yet to use the new secret", "Role \"" NODE_ROLE "\" has its password already.",
				 ctl_hint(HINT_USE_SECRET_FIRST));
	if (rotation->connection && is_used && rotation->dry_run)
		await_copies(rotation);
	else if (rotation->connection && is_used)
	{
		ctl_result_mark_changed();

		/*
		 * A new salt makes the verifier useless that a session may have read
		 * since "use".
		 */
		if (is_standby(rotation))
			await_password(rotation);
		else
			set_password(rotation, streaming);
		store_password(rotation);
		renew_join_file(rotation);
	}
	ctl_secret_drop(&rotation->file);
	store_secrets(rotation, count);
	if (count > 1 && !is_used)
		pg_log_warning("the file keeps only its first secret, since the newest one was never used");
}

CtlExit
ctl_commands_secret(Ctl *ctl)
{
	static Rotation rotation;
	SecretFile *file = &rotation.file;
	const char *step = ctl->words[0];
	const char *given = ctl->local->secret_file;
	bool		is_add = strcmp(step, "add") == 0;
	char	   *secret;
	const char *path;

	if ((!is_add && strcmp(step, "use") != 0 && strcmp(step, "drop") != 0) || (given && !is_add))
	{
		pg_log_error(given && (strcmp(step, "use") == 0 || strcmp(step, "drop") == 0) ?
					 "step \"%s\" takes no option --secret-file" : "unrecognized step \"%s\"", step);
		pg_log_error_hint("%s", ctl_hint(HINT_STEPS_OF_SECRET));
		return CTL_USAGE;
	}

	/* The file is read before the program changes its user and its directory. */
	secret = given ? read_given_secret(given) : ctl_hex_random();
	rotation.dry_run = ctl->dry_run;
	rotation.ends_copies = ctl->is_confirmed;
	path = find_node(&rotation, *ctl->local, ctl->words[1]);
	if (!ctl_secret_read(file, path))
		return CTL_NO;
	if (file->count == 0 && !is_add)
		ctl_fail(psprintf(file->is_new ? "secret file \"%s\" does not exist" : "secret file \"%s\" is empty", path),
				 NULL, ctl_hint(HINT_ADD_SECRET_FIRST));

	/* Otherwise the old password would stay valid, and nobody would know. */
	if (!rotation.local && !is_add && ctl_file_exists(ctl_path(ctl_path_parent(file->path), NODE_JOIN_FILE)))
		ctl_fail(psprintf("could not find the node that uses secret file \"%s\"", path), NULL,
				 ctl_hint(HINT_NAME_NODE_OF_SECRET));
	if (rotation.login && !is_add && file->count > 1)
	{
		secret = file->lines[file->count - 1];
		rotation.password = ctl_hex_sign(secret, strlen(secret), PASSWORD_STATEMENT);
		connect_to_node(&rotation);
	}

	if (is_add)
		add(&rotation, secret);
	else if (strcmp(step, "use") == 0)
		use(&rotation);
	else
		drop(&rotation);
	PQfinish(rotation.connection);
	if (ctl->dry_run)
		ctl_say("nothing was changed; without --dry-run, the file would %s",
				ctl_result_has_changed() ? "change" : "stay as it is");
	else if (!ctl_result_has_changed())
		ctl_say("nothing was changed; %s",
				file->count == 1 && !is_add ? "the file has only one secret" : "the step has been taken already");
	return CTL_YES;
}
