/*-------------------------------------------------------------------------
 *
 * server_control.c
 *		Starts and stops a server of this host, by the means that usually run it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/node/files.h"
#include "bin/node/program.h"
#include "bin/cluster/query.h"
#include "bin/node/server_control.h"
#include "bin/output/steps.h"
#include "utils/pidfile.h"

/* For recovery at a start, and for the checkpoint at a stop. */
#define PATIENCE_S		3600

#define LOG_TAIL_BYTES	1500

/* A line of postmaster.pid; empty if it is missing. */
static char *
read_lock_line(const CtlLocal *local, int number)
{
	char	   *rest = ctl_file_read(ctl_local_data_file(local, "postmaster.pid"), NULL);
	char	   *line = NULL;

	while (number-- > 0)
		line = strsep(&rest, "\n");
	return line ? line : "";
}

/* 0 if there is none.  After a crash, another process may have the ID, or a zombie. */
static pid_t
find_postmaster(const CtlLocal *local)
{
	pid_t		pid = (pid_t) labs(strtol(read_lock_line(local, LOCK_FILE_LINE_PID), NULL, 10));
	struct stat of_process;
	struct stat of_data;

	if (pid == 0 || kill(pid, 0) != 0)
		return 0;
	if (stat(psprintf("/proc/%d/cwd", (int) pid), &of_process) != 0)
		return errno == ENOENT && ctl_file_exists("/proc/self") ? 0 : pid;
	return stat(local->data_directory, &of_data) == 0 && of_data.st_ino == of_process.st_ino ? pid : 0;
}

bool
ctl_server_is_running(const CtlLocal *local)
{
	return find_postmaster(local) != 0;
}

bool
ctl_server_is_starting(const CtlLocal *local)
{
	const char *status = read_lock_line(local, LOCK_FILE_LINE_PM_STATUS);

	return ctl_server_is_running(local) && strcmp(status, PM_STATUS_READY) != 0;
}

int
ctl_server_port(const CtlLocal *local)
{
	const char *port = ctl_server_is_running(local) ? read_lock_line(local, LOCK_FILE_LINE_PORT) : "";

	if (port[0] == '\0')
		port = ctl_editor_get(ctl_local_editor(local), "port", local->cluster ? NULL : getenv("PGPORT"));
	return port && port[0] != '\0' ? (int) strtol(port, NULL, 10) : DEF_PGPORT;
}

void
ctl_server_check_rights(const CtlLocal *local)
{
	if (local->unit && !ctl_program_has_root())
		ctl_fail(NULL, "Run the command as root.  It changes files as the server's user.",
				 "only root can start and stop systemd unit \"%s\"", local->unit);
}

void
ctl_server_check_files(const CtlLocal *local)
{
	const char *const arguments[] = {
		ctl_local_program(local, "postgres"), "-D", local->config_directory, "-C", "port", NULL
	};
	char	   *output;

	if (!ctl_program_run(arguments, 0, &output))
		ctl_fail(output, "Correct that, and run the command again.", "the server's configuration contains errors");
}

static char *
read_log_tail(const CtlLocal *local)
{
	char	   *tail = pg_malloc0(LOG_TAIL_BYTES + 1);
	int			fd = open(local->log_file, O_RDONLY | O_CLOEXEC);
	bool		is_cut;

	if (fd < 0)
		return tail;
	is_cut = lseek(fd, -LOG_TAIL_BYTES, SEEK_END) > 0;
	if (read(fd, tail, LOG_TAIL_BYTES) > 0 && is_cut)
		tail += strcspn(tail, "\n");
	close(fd);
	return psprintf("Its log \"%s\" ends with:%s%s", local->log_file, is_cut ? "" : "\n", tail);
}

void
ctl_server_check_running(const CtlLocal *local)
{
	if (!ctl_server_is_running(local))
		ctl_fail(read_log_tail(local), "Correct the cause, and run the command again.", "the server has ended");
}

static bool
run_systemctl(const CtlLocal *local, const char *action, char **output)
{
	const char *const arguments[] = {"systemctl", action, "--", local->unit, NULL};

	return ctl_program_run(arguments, PROGRAM_AS_ROOT, output);
}

/* The tools also report a failure if recovery takes long, so only the process counts. */
void
ctl_server_start(const CtlLocal *local)
{
	const char *const debian[] = {"pg_ctlcluster", local->cluster, "start", NULL};
	const char *const plain[] = {
		ctl_local_program(local, "pg_ctl"), "start", "-s", "-w", "-t", "10", "-D", local->config_directory,
		"-l", local->log_file, local->start_options ? "-o" : NULL, local->start_options, NULL
	};
	char	   *output;

	if (ctl_server_is_running(local))
		return;
	ctl_say("starting the server, with log \"%s\"", local->log_file);
	if (local->unit)
		(void) run_systemctl(local, "restart", &output);
	else
		(void) ctl_program_run(local->cluster ? debian : plain, 0, &output);
	if (!ctl_server_is_running(local))
		ctl_fail(local->cluster && !local->unit ? output : psprintf("%s\n%s", output, read_log_tail(local)),
				 "Correct the cause, and run the command again.", "could not start the server");
}

static void
remember_log_file(CtlLocal *local, pid_t postmaster)
{
	char	   *path = realpath(psprintf("/proc/%d/fd/2", (int) postmaster), NULL);
	struct stat found;

	if (path && stat(path, &found) == 0 && S_ISREG(found.st_mode) && access(path, W_OK) == 0)
		local->log_file = path;
	else
		free(path);
}

void
ctl_server_stop(CtlLocal *local)
{
	const char *const arguments[] = {
		ctl_local_program(local, "pg_ctl"), "stop", "-s", "-w", "-t", CppAsString2(PATIENCE_S), "-m", "fast",
		"-D", local->data_directory, NULL
	};
	pid_t		postmaster = find_postmaster(local);
	char	   *output;

	if (postmaster == 0)
		return;
	ctl_say("stopping the server");
	if (!local->cluster)
		remember_log_file(local, postmaster);

	/* Something else than the unit may have started it. */
	if (local->unit)
		(void) run_systemctl(local, "stop", &output);
	if (ctl_server_is_running(local) && !ctl_program_run(arguments, 0, &output) && ctl_server_is_running(local))
		ctl_fail(output, NULL, "could not stop the server");
}

void
ctl_server_reload(const CtlLocal *local)
{
	pid_t		postmaster = find_postmaster(local);

	if (postmaster != 0)
		(void) kill(postmaster, SIGHUP);
}

static const char *
find_host(const CtlLocal *local)
{
	const char *directory = read_lock_line(local, LOCK_FILE_LINE_SOCKET_DIR);
	const char *address = read_lock_line(local, LOCK_FILE_LINE_LISTEN_ADDR);

	if (directory[0] != '\0')
		return directory[0] == '@' ? directory : ctl_local_data_file(local, directory);
	return address[0] == '\0' || strcmp(address, "*") == 0 ? "localhost" : address;
}

PGconn *
ctl_server_try_connect(const CtlLocal *local, const char *database, char **error)
{
	return ctl_sql_connect(find_host(local), ctl_server_port(local), database, local->superuser, NULL, error);
}

PGconn *
ctl_server_connect(const CtlLocal *local)
{
	const char *const keywords[] = {"host", "port", "dbname", "user", "connect_timeout", NULL};
	int64		end_us = ctl_query_now_us() + PATIENCE_S * INT64CONST(1000000);
	int			refusals = 0;
	PGconn	   *connection;
	char	   *error;

	while (!(connection = ctl_server_try_connect(local, "postgres", &error)))
	{
		const char *const values[] = {
			find_host(local), psprintf("%d", ctl_server_port(local)), "postgres", local->superuser, "10", NULL
		};

		/* It may have become ready just now. */
		ctl_server_check_running(local);
		refusals = PQpingParams(keywords, values, false) == PQPING_OK ? refusals + 1 : 0;
		if (refusals == 2 || ctl_query_now_us() >= end_us)
			ctl_fail(error, "The command needs a superuser in the database \"postgres\".  Name one with -U, and put any password in a password file.",
					 "could not connect to the local server");
		ctl_steps_pause();
	}
	if (!PQparameterStatus(connection, "is_superuser") || strcmp(PQparameterStatus(connection, "is_superuser"), "on") != 0)
		ctl_fail(NULL, "Name one with -U.", "role \"%s\" is not a superuser", PQuser(connection));
	return connection;
}
