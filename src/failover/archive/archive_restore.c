/*-------------------------------------------------------------------------
 *
 * archive_restore.c
 *		Takes restore_command away from recovery, and runs it in a child process.
 *
 * Called by the walreceiver and the failover worker.  Their child watches the
 * shell, and kills its process group when the socket is closed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "clock.h"
#include "common/archive.h"
#include "compat.h"
#include "failover/archive/archive_restore.h"
#include "process/child_process.h"
#include "utils/guc_tables.h"

/* For %r: no file may be removed from the archive. */
#define NO_RESTART_POINT	"000000000000000000000000"

#define CHILD_POLL_MS		5

typedef struct Request
{
	const char *command;
	const char *name;
	const char *path;
} Request;

/* The value of restore_command. */
static char *user_command;

/*
 * An override would hide the user's value from SHOW and from reloads.  So the
 * setting gets another variable, and the one that recovery reads stays empty.
 */
void
archive_restore_install(void)
{
	static char nothing[] = "";
	int			count;
	struct config_generic **settings = compat_get_guc_variables(&count);

	for (int i = 0; i < count; i++)
	{
		if (strcmp(settings[i]->name, "restore_command") != 0)
			continue;
		user_command = recoveryRestoreCommand;
		((struct config_string *) settings[i])->variable = &user_command;
		recoveryRestoreCommand = nothing;
	}
}

bool
archive_restore_is_configured(void)
{
	return user_command != NULL && user_command[0] != '\0';
}

static pid_t
start_shell(const char *command, int socket)
{
	pid_t		shell = fork();

	/* Both set the group, as either may run first. */
	if (shell > 0)
		(void) setpgid(shell, shell);
	if (shell != 0)
		return shell;
	(void) setpgid(0, 0);
	close(socket);
	for (int i = 1; i < NSIG; i++)
		(void) signal(i, SIG_DFL);
	(void) execl("/bin/sh", "sh", "-c", command, (char *) NULL);
	_exit(1);
}

/*
 * The child.  It reaps what it kills: a postmaster that is process 1 would adopt
 * those processes, and take their end for a crash.
 */
static void
run_command(int socket, const void *argument)
{
	const Request *request = argument;
	const char *command = BuildRestoreCommand(request->command, request->path, request->name,
											  NO_RESTART_POINT);
	struct pollfd caller = {.fd = socket,.events = POLLIN};
	pid_t		shell;
	int			status = -1;
	bool		is_found;

	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
	shell = start_shell(command, socket);
	while (shell > 0 && waitpid(shell, &status, WNOHANG) == 0)
	{
		if (poll(&caller, 1, CHILD_POLL_MS) <= 0)
			continue;
		(void) kill(-shell, SIGKILL);
		while (waitpid(-shell, NULL, 0) > 0)
			;
		return;
	}
	is_found = status == 0 && access(request->path, F_OK) == 0;
	(void) child_process_send(socket, &is_found, sizeof(is_found));
}

static bool
begin_command(RestoreCall *call, const char *command, const char *name, const char *path)
{
	const Request request = {command, name, path};
	const ChildPlan plan = {
		.title = "restore",
		.end = CHILD_ENDS_WHEN_DONE,
		.output_fd = STDERR_FILENO,
		.run = run_command,
		.argument = &request
	};

	call->child = child_process_start(&plan, &call->socket);
	if (call->child < 0)
		ereport(LOG,
				(errmsg("could not start a process for a shell command: %m")));
	return call->child > 0;
}

bool
archive_restore_begin(RestoreCall *call, const char *name, const char *path)
{
	(void) unlink(path);
	return begin_command(call, user_command, name, path);
}

RestoreResult
archive_restore_poll(RestoreCall *call)
{
	bool		is_found = false;

	if (recv(call->socket, &is_found, sizeof(is_found), MSG_DONTWAIT) < 0 &&
		(errno == EAGAIN || errno == EINTR))
		return RESTORE_RUNNING;
	close(call->socket);
	child_process_end(call->child, clock_now_ns());
	return is_found ? RESTORE_FOUND : RESTORE_FAILED;
}

void
archive_restore_cancel(RestoreCall *call)
{
	close(call->socket);

	/* The command may be stuck in the kernel, so do not wait. */
	child_process_end(call->child, 0);
}

bool
archive_restore_run_other(const char *command, const char *name, const char *path)
{
	RestoreCall call;
	RestoreResult result;

	if (!begin_command(&call, command, name, path))
		return false;
	while ((result = archive_restore_poll(&call)) == RESTORE_RUNNING)
	{
		struct pollfd child = {.fd = call.socket,.events = POLLIN};

		(void) poll(&child, 1, -1);
	}
	return result == RESTORE_FOUND;
}

bool
archive_restore_run(const char *name, const char *path)
{
	(void) unlink(path);
	return archive_restore_run_other(user_command, name, path);
}
