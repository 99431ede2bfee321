/*-------------------------------------------------------------------------
 *
 * unit.c
 *		The systemd unit that runs the server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/process/child.h"
#include "bin/server/unit.h"

#define UNIT_DIRECTORY	"/etc/systemd/system"

/*
 * Debian's unit ignores how the server has ended, and fails in its ExecStop instead.  So it needs
 * the signals by name, and with "on-failure" it would also start a server that pg_ctl has stopped.
 */
#define DROP_IN_TEXT \
"# Written by pg_leaderctl, and removed by \"pg_leaderctl leave\".\n" \
"[Service]\nRestart=on-abnormal\nRestartForceExitStatus=SIGKILL SIGSEGV SIGBUS SIGILL SIGFPE SIGABRT\nRestartSec=1\n"

typedef enum UnitRequest
{
	UNIT_NOTHING,
	UNIT_SHOW,
	UNIT_START,
	UNIT_STOP,
	UNIT_MAY_CHANGE,
	UNIT_HAS_DROP_IN,
	UNIT_ADD_DROP_IN,
	UNIT_REMOVE_DROP_IN
} UnitRequest;

typedef struct UnitAnswer
{
	bool		is_done;
	char		output[2048];
} UnitAnswer;

static const char *name;
static const char *drop_in;
static int	child_fd = -1;
static UnitRequest planned = UNIT_NOTHING;

/* ----------
 * The child
 * ----------
 */

static bool
carry_out(UnitRequest request, char **output)
{
	const char *const show[] = {"systemctl", "show", "--property=LoadState,Restart", "--", name, NULL};
	const char *const control[] = {"systemctl", request == UNIT_START ? "restart" : "stop", "--", name, NULL};
	const char *const forget[] = {"systemctl", "reset-failed", "--", name, NULL};
	const char *const reload[] = {"systemctl", "daemon-reload", NULL};
	const char *directory = ctl_path_parent(drop_in);

	switch (request)
	{
		case UNIT_NOTHING:
			break;
		case UNIT_SHOW:
			return ctl_program_run(show, 0, output);
		case UNIT_START:

			/*
			 * Or systemd's limit on starts might refuse the one that undoes a
			 * failure.
			 */
			(void) ctl_program_run(forget, 0, output);
			return ctl_program_run(control, 0, output);
		case UNIT_STOP:
			return ctl_program_run(control, 0, output);
		case UNIT_MAY_CHANGE:
			return ctl_directory_is_writable(directory);
		case UNIT_HAS_DROP_IN:
			return ctl_file_exists(drop_in);
		case UNIT_ADD_DROP_IN:
			(void) mkdir(directory, 0755);
			ctl_directory_make(directory);
			ctl_file_write_bytes(drop_in, DROP_IN_TEXT, strlen(DROP_IN_TEXT), 0644);
			return ctl_program_run(reload, 0, output);
		case UNIT_REMOVE_DROP_IN:
			ctl_file_remove(drop_in);
			(void) rmdir(directory);
			return ctl_program_run(reload, 0, output);
	}
	return false;
}

/* It ends with the command, and not by a signal that is meant for that. */
static void
serve(int fd)
{
	char		request;

	(void) setsid();
	umask(S_IWGRP | S_IWOTH);
	while (recv(fd, &request, 1, 0) == 1)
	{
		UnitAnswer	answer = {0};
		char	   *output = "";

		answer.is_done = carry_out((UnitRequest) request, &output);
		strlcpy(answer.output, output, sizeof(answer.output));
		(void) send(fd, &answer, sizeof(answer), MSG_NOSIGNAL);
	}
	_exit(0);
}

/* ----------
 * The command
 * ----------
 */

void
ctl_unit_begin(const char *unit)
{
	const char *suffix = strrchr(unit, '.');
	int			ends[2];
	pid_t		child;

	if (strchr(unit, '/'))
		pg_fatal("invalid name \"%s\" for a systemd unit", unit);
	name = suffix && strcmp(suffix, ".service") == 0 ? unit : psprintf("%s.service", unit);
	drop_in = psprintf(UNIT_DIRECTORY "/%s.d/pg_leader.conf", name);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0 || (child = ctl_child_fork(0)) < 0)
		pg_fatal("could not start a process for systemctl: %m");
	close(ends[child == 0 ? 0 : 1]);
	if (child == 0)
		serve(ends[1]);
	child_fd = ends[0];
	ctl_child_set_socket(child_fd);
}

bool
ctl_unit_is_controlled(void)
{
	return child_fd >= 0;
}

static UnitAnswer *
ask(UnitRequest request)
{
	UnitAnswer *answer = pg_malloc0(sizeof(UnitAnswer));
	char		byte = (char) request;

	if (send(child_fd, &byte, 1, MSG_NOSIGNAL) != 1 ||
		recv(child_fd, answer, sizeof(UnitAnswer), 0) != sizeof(UnitAnswer))
		strlcpy(answer->output, "The process that runs systemctl has ended.", sizeof(answer->output));
	return answer;
}

void
ctl_unit_check(void)
{
	const char *output = ask(UNIT_SHOW)->output;

	if (!strstr(output, "LoadState=loaded"))
		ctl_fail(psprintf("cannot use systemd unit \"%s\"", name), output,
				 "Name the unit that runs this server with --unit.");
}

char *
ctl_unit_start(void)
{
	return ask(UNIT_START)->output;
}

char *
ctl_unit_stop(void)
{
	return ask(UNIT_STOP)->output;
}

void
ctl_unit_plan_restart(bool is_wanted)
{
	const char *state;

	if (!ctl_unit_is_controlled())
		return;
	state = ask(UNIT_SHOW)->output;
	if (is_wanted ? !strstr(state, "Restart=no") : !ask(UNIT_HAS_DROP_IN)->is_done)
		return;
	if (!ask(UNIT_MAY_CHANGE)->is_done)
		ctl_fail(psprintf("cannot change file \"%s\"", drop_in), NULL,
				 is_wanted ? "With --auto-restart=off, the unit is left as it is." : NULL);
	planned = is_wanted ? UNIT_ADD_DROP_IN : UNIT_REMOVE_DROP_IN;
	ctl_say_detail("%s \"%s\", by which systemd restarts a server that was killed", is_wanted ? "write" : "remove",
				   drop_in);
}

static void
undo_drop_in(void *argument)
{
	(void) ask(planned == UNIT_ADD_DROP_IN ? UNIT_REMOVE_DROP_IN : UNIT_ADD_DROP_IN);
}

void
ctl_unit_apply(void)
{
	const UnitAnswer *answer;

	if (planned == UNIT_NOTHING)
		return;
	ctl_steps_on_failure(undo_drop_in, NULL);
	answer = ask(planned);
	if (!answer->is_done)
		ctl_fail(psprintf("could not change systemd unit \"%s\"", name), answer->output, NULL);
	ctl_say("systemd %s restarts the server if it is killed", planned == UNIT_ADD_DROP_IN ? "now" : "no longer");
}
