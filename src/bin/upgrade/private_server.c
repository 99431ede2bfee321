/*-------------------------------------------------------------------------
 *
 * private_server.c
 *		Runs the temporary servers of an upgrade: that of the shadow, and that of pg_upgrade's result.
 *
 * Both have copies of the real catalogs, with their subscriptions and scheduled jobs.  So they get a
 * configuration of their own, without background workers, archiving or TCP.  Their socket is in a directory
 * that only the server's user can enter.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/server/trial.h"
#include "bin/upgrade/upgrade.h"
#include "pqexpbuffer.h"

#define PORT			5432
#define START_LIMIT_US	INT64CONST(3600000000)
#define END_LIMIT_US	INT64CONST(60000000)
#define LOOK_US			10000

#define LOG_FILE		WORK_SCRATCH "/server.log"

/* The first version with event triggers for logins, which might read a table. */
#define LOGIN_TRIGGER_VERSION	17

/*
 * The shadow's pg_wal has symbolic links to real segments, which must not be recycled.  The WAL of a hash index
 * lacks the image of some pages, which the shadow's recovery then finds empty.  A vacuum against wraparound runs
 * even with autovacuum off, and must not record that it has frozen a table of which it saw only the placeholder.
 */
#define OWN_SETTINGS \
"listen_addresses = ''\nfsync = off\nautovacuum = off\nhuge_pages = off\nwal_recycle = off\n" \
"autovacuum_freeze_max_age = 2000000000\nautovacuum_multixact_freeze_max_age = 2000000000\n" \
"max_worker_processes = 0\nmax_logical_replication_workers = 0\nignore_invalid_pages = on\n"

/* The settings that are taken from the real configuration. */
static const char *const inherited[] = {
	"dynamic_library_path", "dynamic_shared_memory_type", ORIGINS_SETTING, "max_locks_per_transaction",
	"max_prepared_transactions", "max_replication_slots", "output_plugin_libraries", "wal_level", "wal_log_hints"
};

CtlLocal *
ctl_upgrade_private_server(const Upgrade *upgrade, const char *name)
{
	CtlLocal   *server = pg_malloc0(sizeof(CtlLocal));
	bool		is_old = strcmp(name, WORK_SHADOW) == 0;

	Assert(is_old || strcmp(name, WORK_CONVERTED) == 0);
	server->data_directory = server->config_directory = ctl_upgrade_path(upgrade, name);
	server->version = is_old ? (int) upgrade->record.old_version : NEW_VERSION;
	server->bin_directory = is_old ? pg_strdup(upgrade->record.old_programs) : upgrade->new_programs.bin_directory;
	return server;
}

static void
append_setting(PQExpBuffer text, const char *name, const char *value)
{
	if (value)
		appendPQExpBuffer(text, "%s = '%s'\n", name, escape_single_quotes_ascii(value));
}

/* Returns the value of a setting on the node's command line, or else in its files, or else "otherwise". */
static const char *
real_server_setting(const Upgrade *upgrade, const CtlEditor *editor, const char *name, const char *otherwise)
{
	const char *value = ctl_editor_get(editor, name, otherwise);
	const char *option = psprintf("--%s=", name);

	for (const SimpleStringListCell *cell = upgrade->record.options.head; cell; cell = cell->next)
	{
		if (strncmp(cell->val, option, strlen(option)) == 0)
			value = cell->val + strlen(option);
	}
	return value;
}

void
ctl_upgrade_private_configure(const Upgrade *upgrade, const CtlLocal *server)
{
	const CtlEditor *editor = ctl_local_editor(upgrade->local);
	const char *libraries = real_server_setting(upgrade, editor, "shared_preload_libraries", "");
	PQExpBuffer text = createPQExpBuffer();
	PQExpBuffer others = createPQExpBuffer();

	Assert(path_is_prefix_of_path(ctl_upgrade_path(upgrade, WORK_SCRATCH), server->data_directory));
	appendPQExpBuffer(text, OWN_SETTINGS "port = %d\n", PORT);
	append_setting(text, "unix_socket_directories", psprintf("\"%s\"", ctl_trial_directory()));
	append_setting(text, "event_triggers", server->version >= LOGIN_TRIGGER_VERSION ? "off" : NULL);
	for (size_t i = 0; i < lengthof(inherited); i++)
		append_setting(text, inherited[i], real_server_setting(upgrade, editor, inherited[i], NULL));
	if (server->version >= ORIGINS_VERSION && upgrade->record.origins != 0)
		append_setting(text, ORIGINS_SETTING, psprintf(INT64_FORMAT, upgrade->record.origins));

	/*
	 * Preload the same libraries, since some extensions cannot be restored
	 * otherwise.  pg_leader itself can.
	 */
	for (char *rest = pg_strdup(libraries); rest;)
	{
		const char *library = strsep(&rest, ",");

		if (!strstr(library, "pg_leader"))
			appendPQExpBuffer(others, "%s%s", others->len > 0 ? "," : "", library);
	}
	append_setting(text, "shared_preload_libraries", others->data);
	ctl_file_write(ctl_local_data_file(server, "postgresql.conf"), text->data);
	ctl_file_write(ctl_local_data_file(server, "pg_hba.conf"), "local all all trust\n");
}

pid_t
ctl_upgrade_private_start(const Upgrade *upgrade, const CtlLocal *server)
{
	const char *const arguments[] = {ctl_installation_program(server, "postgres"), "-D", server->data_directory, NULL};
	const char *const keywords[] = {"host", "port", "user", "dbname", NULL};
	const char *const values[] = {ctl_trial_directory(), CppAsString2(PORT), upgrade->owner, "postgres", NULL};
	const char *log_file = ctl_upgrade_path(upgrade, LOG_FILE);
	int			log = open(log_file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR);
	pid_t		postmaster = ctl_program_begin(arguments, log);
	CtlWait		wait = ctl_wait_begin_fixed(START_LIMIT_US);

	close(log);
	while (PQpingParams(keywords, values, false) != PQPING_OK)
	{
		bool		may_start_yet = waitpid(postmaster, NULL, WNOHANG) == 0;

		if (may_start_yet)
			may_start_yet = ctl_wait_for(&wait, NULL);
		if (!may_start_yet)
			ctl_fail(psprintf("could not start a temporary server of PostgreSQL %d", server->version),
					 ctl_file_read(log_file, NULL), NULL);
	}
	return postmaster;
}

void
ctl_upgrade_private_stop(const Upgrade *upgrade, pid_t postmaster)
{
	int			status = -1;

	/* If either call fails, the status stays that of a failure. */
	Assert(postmaster > 0);
	if (kill(postmaster, SIGINT) == 0)
		(void) waitpid(postmaster, &status, 0);
	if (status != 0)
		ctl_fail("a temporary server has failed", ctl_file_read(ctl_upgrade_path(upgrade, LOG_FILE), NULL), NULL);
}

PGconn *
ctl_upgrade_private_connect(const Upgrade *upgrade, const char *database)
{
	char	   *error;
	PGconn	   *connection = ctl_sql_connect(ctl_trial_directory(), PORT, database, upgrade->owner, NULL, "", &error);

	if (!connection)
		ctl_fail("could not connect to a temporary server", error, NULL);
	return connection;
}

/* Ends the server in an entry of the work directory.  One that pg_upgrade has started outlives this program. */
static void
end_leftover_server(const Upgrade *upgrade, const char *name)
{
	const CtlLocal *server = ctl_upgrade_private_server(upgrade, name);
	pid_t		postmaster = ctl_postmaster_pid(server);
	CtlWait		wait = ctl_wait_begin_fixed(END_LIMIT_US);

	wait.interval_us = LOOK_US;
	if (postmaster != 0)
		(void) kill(postmaster, SIGQUIT);
	while (ctl_postmaster_is_running(server))
	{
		if (!ctl_wait_for(&wait, NULL))
			pg_fatal("could not stop the temporary server in \"%s\"", server->data_directory);
	}
}

bool
ctl_upgrade_private_discard(const Upgrade *upgrade)
{
	end_leftover_server(upgrade, WORK_SHADOW);
	end_leftover_server(upgrade, WORK_CONVERTED);

	/* shadow.c makes this directory read-only for a while. */
	(void) chmod(ctl_upgrade_path(upgrade, WORK_SHADOW "/pg_tblspc"), S_IRWXU);
	return ctl_upgrade_discard(ctl_upgrade_path(upgrade, WORK_SCRATCH));
}
