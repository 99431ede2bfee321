/*-------------------------------------------------------------------------
 *
 * draft.c
 *		Makes the first database for "run", from the variables of the official
 *		postgres image.
 *
 * That database is called a draft until the cluster exists (see run.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/init/commands.h"
#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/run/run.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "common/string.h"

/*
 * The shell command that runs initdb.  It uses eval, because
 * POSTGRES_INITDB_ARGS is quoted as for a shell.
 */
#define INITDB_COMMAND	"eval \"exec \\\"\\$@\\\" $POSTGRES_INITDB_ARGS\""

static const char *mistake = NULL;

/* Returns the environment variable, or "otherwise" if it is unset or empty. */
static const char *
variable(const char *name, const char *otherwise)
{
	const char *value = getenv(name);

	return value && value[0] != '\0' ? value : otherwise;
}

/*
 * Sets the environment variable from the file that NAME_FILE names, or to its
 * default if it has no value.  An error is kept in the static variable
 * "mistake", to be reported only if a database is created.
 */
static void
read_variable(const char *name, const char *by_default)
{
	const char *path = variable(psprintf("%s_FILE", name), NULL);
	char	   *text = NULL;

	if (path && variable(name, NULL))
		mistake = psprintf("%s and %s_FILE cannot both be set", name, name);
	else if (path && access(path, R_OK) != 0)
		mistake = psprintf("could not read file \"%s\" of %s_FILE: %m", path, name);
	else if (path)
		text = ctl_file_read_input(path);
	if (text)
	{
		(void) pg_strip_crlf(text);
		setenv(name, text, 1);
	}
	setenv(name, variable(name, by_default), 1);
}

void
ctl_draft_read_variables(void)
{
	read_variable("POSTGRES_PASSWORD", "");
	read_variable("POSTGRES_USER", "postgres");
	read_variable("POSTGRES_DB", getenv("POSTGRES_USER"));
	read_variable("POSTGRES_INITDB_ARGS", "");
	read_variable("POSTGRES_HOST_AUTH_METHOD", "scram-sha-256");
}

static void
check_variables(void)
{
	if (mistake)
		pg_fatal("%s", mistake);
	if (strcmp(variable("POSTGRES_HOST_AUTH_METHOD", ""), "trust") == 0)
		pg_log_warning("with POSTGRES_HOST_AUTH_METHOD=trust, anyone who reaches a node can log in as any role");
	else if (!variable("POSTGRES_PASSWORD", NULL))
		ctl_fail("the superuser needs a password", NULL, ctl_hint(HINT_SET_POSTGRES_PASSWORD));
	if (strpbrk(variable("POSTGRES_PASSWORD", ""), "\r\n"))
		pg_fatal("POSTGRES_PASSWORD must be one line");
	if (strcmp(variable("POSTGRES_USER", ""), NODE_ROLE) == 0)
		pg_fatal("POSTGRES_USER cannot be \"%s\", which is the role of the nodes", NODE_ROLE);
	if (variable("POSTGRES_INITDB_WALDIR", NULL))
		pg_fatal("POSTGRES_INITDB_WALDIR is not supported");
}

/*
 * Runs initdb, and admits remote clients in pg_hba.conf.  initdb needs an
 * empty directory, so it works in a subdirectory.  Its files are then moved
 * up, because the user's initialization scripts expect the database in its
 * final place.
 */
static void
make_database(const CtlLocal *local)
{
	const char *directory = ctl_local_data_file(local, DRAFT_FLAG "/data");
	const char *password_file = ctl_local_data_file(local, DRAFT_FLAG "/password");
	const char *password = variable("POSTGRES_PASSWORD", "");
	const char *method = variable("POSTGRES_HOST_AUTH_METHOD", "");
	const char *hba_file = ctl_local_data_file(local, "pg_hba.conf");
	const char *const arguments[] = {
		"/bin/sh", "-c", INITDB_COMMAND, "initdb", ctl_installation_program(local, "initdb"), "--data-checksums",
		"--auth-local=trust",
		strcmp(method, "trust") == 0 ? "--auth-host=trust" : "--auth-host=scram-sha-256", "-D", directory, "-U",
		local->superuser,
		password[0] != '\0' ? psprintf("--pwfile=%s", password_file) : NULL, NULL
	};
	struct stat made;
	char	   *output;

	ctl_say("creating a database in \"%s\"", local->data_directory);
	ctl_directory_make(ctl_local_data_file(local, DRAFT_FLAG));
	ctl_file_write_bytes(password_file, password, strlen(password), S_IRUSR | S_IWUSR);
	if (!ctl_program_run(arguments, PROGRAM_HAS_CHILDREN, &output))
		ctl_fail("initdb failed", output, NULL);
	ctl_file_remove(password_file);
	if (stat(directory, &made) != 0 || chmod(local->data_directory, made.st_mode & ALLPERMS) != 0)
		pg_fatal("could not change permissions of directory \"%s\": %m", local->data_directory);
	for (char **name = ctl_directory_list(directory); *name; name++)
		ctl_file_rename(ctl_path(directory, *name), ctl_local_data_file(local, *name));
	ctl_file_write(hba_file, psprintf("%s\nhost all all all %s\n", ctl_file_read(hba_file, NULL), method));
}

/*
 * Starts the server of the newly created database, runs the user's
 * initialization scripts, stops the server, and syncs the files.  This
 * precedes the step that makes the server a node, and verifies
 * and completes whatever the scripts have done to the configuration.
 */
static void
fill_database(const Run *run)
{
	CtlLocal   *local = run->local;
	const char *const sync[] = {
		ctl_installation_program(local, "initdb"), "--sync-only", "-D", local->data_directory, NULL
	};
	char	   *output;

	Assert(local->is_private);
	simple_string_list_append(&local->start_options, psprintf("--port=%d", run->self->port));
	simple_string_list_append(&local->start_options,
							  psprintf("--unix_socket_directories=%s", ctl_setup_socket_directory()));
	for (const SimpleStringListCell *cell = run->options.settings.head; cell; cell = cell->next)
		simple_string_list_append(&local->start_options, psprintf("--%s", cell->val));

	ctl_postmaster_start(local);
	ctl_scripts_run(local, ctl_local_data_file(local, DRAFT_FLAG "/prologue"));
	ctl_postmaster_stop(local);
	if (!ctl_program_run(sync, 0, &output))
		ctl_fail("could not sync the new database", output, NULL);
}

/*
 * Adds the other nodes that PG_LEADER_NODES lists to the membership.  With
 * three or more voters it also sets min_copies, the least number of voters
 * that must have a commit, to 2, as their commits need two copies anyway.  A
 * smaller cluster is meant to go on with one copy.
 */
static void
enter_nodes(const Run *run)
{
	PGconn	   *connection = ctl_superuser_connect(run->local);

	for (const RunNode *node = run->nodes + 1; node < run->nodes + run->count; node++)
		ctl_sql(connection, CTL_SQL(add_node), ctl_address_join(node->host, node->port + 1), node->role, NULL);
	ctl_sql(connection, CTL_SQL(require_two_copies), NULL);
	PQfinish(connection);
}

void
ctl_draft_make(Run *run)
{
	CtlLocal   *local = run->local;

	Assert(run->self == run->nodes);
	check_variables();
	local->superuser = run->options.superuser = getenv("POSTGRES_USER");
	local->is_private = true;
	setenv("PGPASSWORD", variable("POSTGRES_PASSWORD", ""), 1);
	ctl_installation_find(local, 0);
	make_database(local);
	fill_database(run);
	ctl_commands_init_privately(run->ctl, run->file);
	enter_nodes(run);
	ctl_postmaster_stop(local);
}

void
ctl_draft_publish(const Run *run)
{
	ctl_file_remove(ctl_local_data_file(run->local, DRAFT_FLAG));
}

/*
 * Returns whether a draft may be removed.  "last_start" is the text of its postmaster.opts, or NULL.  A server that has
 * listened on TCP was started by somebody else, and may have data that is needed.
 */
static bool
may_discard(const char *last_start)
{
	return !last_start || last_start[0] == '\0' || strstr(last_start, "\"" CTL_NO_TCP_OPTION "\"");
}

static void
remove_all_but(const char *directory, const char *const *kept)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (!ctl_word_list_contains(*name, kept))
			ctl_file_remove(ctl_path(directory, *name));
	}
}

void
ctl_draft_discard(Run *run)
{
	static const char *const kept[] = {DRAFT_FLAG, INNER_NODE_DIRECTORY, "lost+found", NULL};
	static const char *const of_init[] = {
		NODE_JOIN_FILE, NODE_PASSWORD_FILE, NODE_SECRET_FILE, NODE_STATE, CREATING_FILE, NODE_LOG_FILE, NULL
	};
	CtlLocal   *local = run->local;
	const char *flag = ctl_local_data_file(local, DRAFT_FLAG);

	if (!ctl_file_exists(flag))
		return;
	if (!may_discard(ctl_file_read(ctl_local_data_file(local, "postmaster.opts"), NULL)))
		ctl_fail(psprintf("the unfinished database in \"%s\" has been started by other means", local->data_directory),
				 "It may have data that is needed.", ctl_hint(HINT_SAVE_AND_EMPTY_VOLUME));
	ctl_say("removing the unfinished database");
	ctl_installation_find(local, 0);
	ctl_postmaster_stop(local);
	ctl_directory_remove_listed(local->node_directory, of_init);
	remove_all_but(local->data_directory, kept);
	ctl_file_remove(flag);
}
