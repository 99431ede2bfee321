/*-------------------------------------------------------------------------
 *
 * archive_restore.c
 *		Takes restore_command away from recovery, and runs it in a child process.
 *
 * Called by the walreceiver and the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <unistd.h>

#include "common/archive.h"
#include "common/command.h"
#include "failover/fetch/archive_restore.h"
#include "internals/compat.h"
#include "internals/setting_hook.h"
#include "port/clock.h"
#include "process/job.h"

/*
 * The value of %r in the command.  This lowest possible name means that no file may be removed from the
 * archive.
 */
#define NO_RESTART_POINT	"000000000000000000000000"

typedef struct Request
{
	const char *command;
	const char *name;
	const char *path;
} Request;

/*
 * The user's value of restore_command, which the setting stores here instead of in the variable that recovery
 * reads.
 */
static char *user_command;

void
archive_restore_install(void)
{
	setting_hook_divert_restore_command(&user_command);
}

bool
archive_restore_is_configured(void)
{
	return user_command != NULL && user_command[0] != '\0';
}

const char *
archive_restore_command(void)
{
	return user_command;
}

/*
 * Runs the command in the child process, and sends the parent whether it has succeeded and has produced the
 * file.  The command may leave processes behind, since some backup tools start one that prefetches the next
 * files.
 */
static void
run_command(int socket, const void *argument)
{
	const Request *request = argument;
	const char *line = BuildRestoreCommand(request->command, request->path, request->name,
										   NO_RESTART_POINT);
	const char *const arguments[] = {"/bin/sh", "-c", line, NULL};
	const Command command = {.arguments = arguments,.may_leave_processes = true};
	bool		is_found = command_supervise(&command, socket) && access(request->path, F_OK) == 0;

	(void) child_process_send(socket, &is_found, sizeof(is_found));
}

bool
archive_restore_begin_other(Job *call, const char *command, const char *name, const char *path)
{
	const Request request = {command, name, path};
	const ChildPlan plan = {
		.title = "restore",
		.end = CHILD_ENDS_WHEN_DONE,
		.output_fd = STDERR_FILENO,
		.run = run_command,
		.argument = &request
	};

	if (!job_start(call, &plan))
		ereport(LOG,
				(errmsg("could not start a process for a shell command: %m")));
	return call->is_running;
}

bool
archive_restore_begin(Job *call, const char *name, const char *path)
{
	(void) unlink(path);
	return archive_restore_begin_other(call, user_command, name, path);
}

RestoreResult
archive_restore_poll(Job *call)
{
	bool		is_found = false;

	if (job_receive(call, &is_found, sizeof(is_found)) == JOB_IS_SILENT)
		return RESTORE_RUNNING;
	job_end(call, clock_now_ns());
	return is_found ? RESTORE_FOUND : RESTORE_FAILED;
}

void
archive_restore_cancel(Job *call)
{
	/*
	 * Do not wait for the command to exit, as it may be blocked in the
	 * kernel.
	 */
	job_end(call, 0);
}

bool
archive_restore_run_other(const char *command, const char *name, const char *path)
{
	Job			call = {0};
	RestoreResult result;

	if (!archive_restore_begin_other(&call, command, name, path))
		return false;
	while ((result = archive_restore_poll(&call)) == RESTORE_RUNNING)
	{
		struct pollfd child = {.fd = call.socket,.events = POLLIN};

		(void) poll(&child, 1, -1);
	}
	return result == RESTORE_FOUND;
}

RestoreResult
archive_restore_run(const char *name, const char *path)
{
	(void) unlink(path);
	return archive_restore_run_other(user_command, name, path) ? RESTORE_FOUND : RESTORE_FAILED;
}
