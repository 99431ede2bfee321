/*-------------------------------------------------------------------------
 *
 * unit.c
 *		Controls the systemd unit that runs the server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/process/child.h"
#include "bin/server/unit.h"
#include "common/server_files.h"
#include "common/string.h"
#include "pqexpbuffer.h"

/* A test has its own. */
#ifndef UNIT_DIRECTORY
#define UNIT_DIRECTORY	"/etc/systemd/system"
#endif

/* Debian's link to the pg_leaderctl of the newest PostgreSQL that is installed. */
#define DEBIAN_LINK		"/usr/bin/pg_leaderctl"

/* How the name of a Debian cluster's unit begins. */
#define DEBIAN_UNIT		"postgresql@"

/* Debian's unit for all clusters of a host. */
#define GROUP_UNIT		"postgresql.service"

#define FILE_HEAD		"# Written by pg_leaderctl, and removed by \"pg_leaderctl leave\".\n"
#define DROP_IN_HEAD	FILE_HEAD "[Service]\n"

/* How often a start calls back while it waits for systemd. */
#define MEANWHILE_MS	200

/* The words of the turn unit that precede its time limit. */
#define TURN_COMMAND	" prepare-stop --in-turn --timeout="

/* How much longer than that limit systemd waits for the command, which may itself hang, before it kills it. */
#define TURN_GRACE_S	5

/*
 * The lines of the drop-in that restart a killed server.  Debian's unit ignores how the server has exited, and
 * fails in its ExecStop instead.  So the signals have to be listed by name, and "on-failure" cannot be used, as
 * it would also restart a server that pg_ctl has stopped.  "on-abnormal" also repeats a start that has failed,
 * up to systemd's limit.  But "on-abort" would leave the server down after the OOM killer has taken a backend,
 * or after a kill during recovery, which systemd cannot tell from a failed start.
 */
#define DROP_IN_RESTART \
"Restart=on-abnormal\nRestartForceExitStatus=SIGKILL SIGSEGV SIGBUS SIGILL SIGFPE SIGABRT\nRestartSec=1\n"

/*
 * The script that a stop of GROUP_UNIT runs, with the server's unit as $0.  systemd has queued that unit's stop behind
 * this one, so the script lets it go ahead, and waits for it.  A restart needs no such help.  Other units that have to
 * stop before the server keep their place: the script waits for them as long as any unit is stopping.  It gives up if
 * one still has a job, which must be waiting for this one.  It thus gives up in a shutdown, for shutdown.target.
 */
#define GROUP_STOP_SCRIPT \
"queued() { systemctl list-jobs --full --no-legend -- \"$$@\" | grep -vF \" " GROUP_UNIT " \"; }; \\\n" \
"  stops() { queued \"$$0\" | grep -q \" stop \"; }; \\\n" \
"  others=$$(systemctl show --property=Before --value \"$$0\"); \\\n" \
"  while stops && queued $$others | grep -q \" stop \" && queued | grep -q \" stop  *running\"; \\\n" \
"  do sleep 0.2; done; \\\n" \
"  queued $$others || ! stops || systemctl stop --job-mode=ignore-dependencies \"$$0\""

/*
 * systemd runs that script only if GROUP_UNIT is active, which it need not be if the server was started alone.  This
 * command activates it, without starting other servers, or replacing a job that it has.
 */
#define GROUP_START_SCRIPT \
"systemctl list-jobs --no-legend " GROUP_UNIT " | grep -q . || " \
"systemctl start --no-block --job-mode=ignore-dependencies " GROUP_UNIT

#define GROUP_START_DROP_IN	DROP_IN_HEAD "ExecStartPost=-+/bin/sh -c '" GROUP_START_SCRIPT "'\n"

typedef enum UnitRequest
{
	UNIT_NOTHING,
	UNIT_SHOW,
	UNIT_START,
	UNIT_STOP,
	UNIT_MAY_CHANGE,
	UNIT_READ_DROP_IN,			/* read it into "previous", and answer whether
								 * it exists */
	UNIT_HAS_CLEANUP,			/* answer whether "previous" has the line in
								 * "cleanup" */
	UNIT_ADD_DROP_IN,			/* write it with DROP_IN_RESTART and "cleanup" */
	UNIT_ADD_CLEANUP,			/* add only "cleanup", to any existing drop-in */
	UNIT_REMOVE_DROP_IN,
	UNIT_RESTORE_DROP_IN,		/* restore it from "previous" */
	UNIT_HAS_TURN,				/* answer whether a file for stops in turn
								 * exists */
	UNIT_HAS_WANTED_TURN,		/* answer whether the turn unit is as wanted,
								 * and active */
	UNIT_MAY_CHANGE_TURN,
	UNIT_ADD_TURN,
	UNIT_REMOVE_TURN,
	UNIT_RESTORE_TURN,			/* as it was before either of these two */
	UNIT_GROUP_IS_STALE,		/* answer whether the drop-in of GROUP_UNIT
								 * should and can be changed */
	UNIT_WANT_NO_GROUP,
	UNIT_UPDATE_GROUP,
	UNIT_RESTORE_GROUP,
	UNIT_TAKE_DROP_INS,			/* those beside "former_drop_in" */
	UNIT_USE_VERSION = 128		/* plus a major version of PostgreSQL */
} UnitRequest;

typedef struct UnitAnswer
{
	bool		is_done;
	char		output[2048];
} UnitAnswer;

static const char *name;
static const char *config_directory;
static const char *drop_in;
static const char *former_drop_in;	/* that of the unit before use_version() */
static const char *former_name;
static const char *cleanup;		/* the line that removes empty lock files */
static const char *previous;	/* in the child, the drop-in's text before any
								 * change, or NULL */
static const char *previous_of_group;	/* likewise for that of GROUP_UNIT */
static bool wants_group = true; /* in the child; false for "leave" */
static int	child_fd = -1;
static UnitRequest planned = UNIT_NOTHING;
static UnitRequest planned_turn = UNIT_NOTHING;
static int	wanted_turn_s = 0;
static int	previous_turn_s = 0;	/* in the child, the limit before any
									 * change */

/* ----------
 * The child that stays root
 * ----------
 */

/* Appends a word to a command line of a unit file, quoted so that systemd expands nothing in it. */
static void
append_word(PQExpBuffer line, const char *word)
{
	appendPQExpBufferChar(line, '"');
	for (; *word != '\0'; word++)
	{
		if (*word == '%' || *word == '$')
			appendPQExpBuffer(line, "%c%c", *word, *word);
		else if (*word == '"' || *word == '\\' || (unsigned char) *word < ' ' || (unsigned char) *word > '~')
			appendPQExpBuffer(line, "\\x%02x", (unsigned char) *word);
		else
			appendPQExpBufferChar(line, *word);
	}
	appendPQExpBufferChar(line, '"');
}

/*
 * Returns a line of a unit file that runs this program with "words" and a directory.  With the prefix "-",
 * systemd goes on if that fails, as it does after pg_leader was downgraded or uninstalled.
 */
static char *
make_command(const char *key, const char *words, const char *directory)
{
	const char *self = realpath("/proc/self/exe", NULL);
	const char *linked = realpath(DEBIAN_LINK, NULL);
	PQExpBuffer line = createPQExpBuffer();

	appendPQExpBuffer(line, "%s=-", key);
	append_word(line, !self || (linked && strcmp(self, linked) == 0) ? DEBIAN_LINK : self);
	appendPQExpBufferStr(line, words);
	append_word(line, directory);
	appendPQExpBufferChar(line, '\n');
	return line->data;
}

/* Returns the line of the drop-in that removes empty lock files before the server starts. */
static char *
make_cleanup(const char *directory)
{
	return make_command("ExecStartPre", " " CTL_UNIT_CLEANUP_OPTION " ", directory);
}

/* Sets the variables that describe the unit. */
static void
name_unit(const char *unit, const char *directory)
{
	name = unit;
	config_directory = directory;
	drop_in = psprintf(UNIT_DIRECTORY "/%s.d/pg_leader.conf", name);
	cleanup = make_cleanup(directory);
}

/* Changes to the unit of the same Debian cluster under another version.  Returns false for any other unit. */
static bool
use_version(int version)
{
	const char *cluster = strchr(name, '-');

	if (strncmp(name, DEBIAN_UNIT, strlen(DEBIAN_UNIT)) != 0 || !cluster)
		return false;
	former_drop_in = drop_in;
	former_name = name;
	name_unit(psprintf(DEBIAN_UNIT "%d%s", version, cluster),
			  psprintf("%s/%d%s", ctl_path_parent(ctl_path_parent(config_directory)), version,
					   strrchr(config_directory, '/')));
	return true;
}

/*
 * Returns the text of a systemd drop-in with "cleanup", the line that removes empty lock files before a start,
 * in place of any older such line.  All other lines are kept.
 */
static char *
add_cleanup(const char *text)
{
	PQExpBuffer result = createPQExpBuffer();
	bool		is_in_service = false;

	for (char *rest = pg_strdup(text); rest && rest[0] != '\0';)
	{
		const char *line = strsep(&rest, "\n");

		if (line[0] == '[')
			is_in_service = strcmp(line, "[Service]") == 0;
		if (!strstr(line, CTL_UNIT_CLEANUP_OPTION))
			appendPQExpBuffer(result, "%s\n", line);
	}
	appendPQExpBuffer(result, "%s%s", is_in_service ? "" : "[Service]\n", cleanup);
	return result->data;
}

/* Writes a drop-in, or removes it if "text" is NULL. */
static void
write_drop_in(const char *path, const char *text)
{
	const char *directory = ctl_path_parent(path);

	if (text)
	{
		(void) mkdir(directory, 0755);
		ctl_directory_make(directory);
		ctl_file_write_bytes(path, text, strlen(text), 0644);
	}
	else
	{
		ctl_file_remove(path);
		(void) rmdir(directory);
	}
}

/* Like write_drop_in(), but then makes systemd reload.  Returns whether the reload succeeded. */
static bool
set_drop_in(const char *path, const char *text, char **output)
{
	const char *const reload[] = {"systemctl", "daemon-reload", NULL};

	write_drop_in(path, text);
	return ctl_program_run(reload, 0, output);
}

/* Returns the name of the turn unit of a server's unit.  An "@" would make it an instance of a template. */
static char *
turn_name(const char *unit)
{
	char	   *turn = psprintf(TURN_UNIT_PREFIX "%s", unit);

	for (char *at; (at = strchr(turn, '@')) != NULL;)
		*at = '-';
	return turn;
}

static char *
turn_file(const char *unit)
{
	return ctl_path(UNIT_DIRECTORY, turn_name(unit));
}

/* Returns the path of the drop-in by which a server's unit starts its turn unit. */
static char *
turn_drop_in(const char *unit)
{
	return psprintf(UNIT_DIRECTORY "/%s.d/pg_leader_turn.conf", unit);
}

/* Returns the time limit of a unit's stops in turn, in seconds, or 0 if it has none. */
static int
read_turn_limit(const char *unit)
{
	const char *text = ctl_file_read(turn_file(unit), NULL);
	const char *command = text ? strstr(text, TURN_COMMAND) : NULL;

	return command ? (int) strtol(command + strlen(TURN_COMMAND), NULL, 10) : 0;
}

static char *
make_turn_unit(int limit_s)
{
	return psprintf(FILE_HEAD "[Unit]\nDescription=Wait for the turn to stop %s\nAfter=%s\nPartOf=%s\n\n"
					"[Service]\nType=oneshot\nRemainAfterExit=yes\n%sTimeoutStopSec=%d\n", name, name, name,
					make_command("ExecStop", psprintf(TURN_COMMAND "%d -D ", limit_s), config_directory),
					limit_s + TURN_GRACE_S);
}

static bool
has_wanted_turn(char **output)
{
	const char *const is_active[] = {"systemctl", "is-active", "--", turn_name(name), NULL};
	const char *text = ctl_file_read(turn_file(name), NULL);

	return text && strcmp(text, make_turn_unit(wanted_turn_s)) == 0 && ctl_file_exists(turn_drop_in(name)) &&
		ctl_program_run(is_active, 0, output);
}

/* Removes a unit's turn unit.  That is stopped only when systemd has forgotten its command, and so does not wait. */
static bool
remove_turn(const char *unit, char **output)
{
	const char *const reload[] = {"systemctl", "daemon-reload", NULL};
	const char *const stop[] = {"systemctl", "stop", "--", turn_name(unit), NULL};

	ctl_file_remove(turn_drop_in(unit));
	(void) rmdir(ctl_path_parent(turn_drop_in(unit)));
	ctl_file_remove(turn_file(unit));
	if (!ctl_program_run(reload, 0, output))
		return false;
	(void) ctl_program_run(stop, 0, output);
	return true;
}

/* Writes and starts the turn unit, or removes it if the limit is 0.  Returns whether that succeeded. */
static bool
set_turn(int limit_s, char **output)
{
	const char *const reload[] = {"systemctl", "daemon-reload", NULL};
	const char *const start[] = {"systemctl", "start", "--", turn_name(name), NULL};
	const char *unit = make_turn_unit(limit_s);
	const char *wants = psprintf(FILE_HEAD "[Unit]\nWants=%s\n", turn_name(name));

	if (limit_s == 0)
		return remove_turn(name, output);
	ctl_file_write_bytes(turn_file(name), unit, strlen(unit), 0644);
	(void) mkdir(ctl_path_parent(drop_in), 0755);
	ctl_file_write_bytes(turn_drop_in(name), wants, strlen(wants), 0644);
	return ctl_program_run(reload, 0, output) && ctl_program_run(start, 0, output);
}

/* Returns the path of the drop-in by which GROUP_UNIT waits for the stop of a server's unit. */
static char *
group_drop_in(const char *unit)
{
	return psprintf(UNIT_DIRECTORY "/" GROUP_UNIT ".d/pg_leader-%s.conf", unit);
}

/*
 * Returns the text of that drop-in, or NULL if there is to be none: the unit is not Debian's, or the node is leaving.
 * The time limit is that of the server's unit.
 */
static char *
make_group_drop_in(void)
{
	PQExpBuffer text = createPQExpBuffer();

	if (strncmp(name, DEBIAN_UNIT, strlen(DEBIAN_UNIT)) != 0 || !wants_group)
		return NULL;
	appendPQExpBufferStr(text, FILE_HEAD);
	if (ctl_file_exists(turn_file(name)))
		appendPQExpBuffer(text, "[Unit]\nBefore=%s\n\n", turn_name(name));
	appendPQExpBufferStr(text, "[Service]\nTimeoutStopSec=1h\nExecStop=-/bin/sh -c '" GROUP_STOP_SCRIPT "' ");
	append_word(text, name);
	appendPQExpBufferChar(text, '\n');
	return text->data;
}

/* Returns the path of the drop-in by which the server's unit activates GROUP_UNIT. */
static char *
group_start_drop_in(void)
{
	return psprintf(UNIT_DIRECTORY "/%s.d/pg_leader_group.conf", name);
}

/* Writes both drop-ins that concern GROUP_UNIT, or removes them if "text" is NULL.  Returns whether that succeeded. */
static bool
set_group(const char *text, char **output)
{
	const char *const start[] = {"sh", "-c", GROUP_START_SCRIPT, NULL};

	write_drop_in(group_start_drop_in(), text ? GROUP_START_DROP_IN : NULL);
	if (!set_drop_in(group_drop_in(name), text, output))
		return false;

	/* This fails if the unit is masked, and then it stops nothing. */
	if (text)
		(void) ctl_program_run(start, 0, output);
	return true;
}

static bool
group_is_stale(void)
{
	const char *present = ctl_file_read(group_drop_in(name), NULL);
	const char *wanted = make_group_drop_in();

	return (strcmp(present ? present : "", wanted ? wanted : "") != 0 ||
			ctl_file_exists(group_start_drop_in()) != (wanted != NULL)) &&
		ctl_directory_is_writable(ctl_path_parent(group_drop_in(name))) &&
		ctl_directory_is_writable(ctl_path_parent(drop_in));
}

/* Moves all drop-ins and the turn unit of the former unit to the present one, and makes systemd reload. */
static bool
take_drop_ins(char **output)
{
	const char *from = ctl_path_parent(former_drop_in);
	int			limit_s = read_turn_limit(former_name);
	const char *text;

	if (limit_s > 0 && (!set_turn(limit_s, output) || !remove_turn(former_name, output)))
		return false;
	for (char **file = ctl_directory_list(from); *file; file++)
	{
		(void) mkdir(ctl_path_parent(drop_in), 0755);
		ctl_file_rename(ctl_path(from, *file), ctl_path(ctl_path_parent(drop_in), *file));
	}
	(void) rmdir(from);
	if (ctl_file_exists(group_drop_in(former_name)))
		write_drop_in(group_drop_in(name), make_group_drop_in());
	write_drop_in(group_drop_in(former_name), NULL);
	text = ctl_file_read(drop_in, NULL);
	return set_drop_in(drop_in, text ? add_cleanup(text) : NULL, output);
}

/*
 * Carries out one request about the server's systemd unit, in the child process that has stayed root.  Returns
 * whether it succeeded or, for a question, the answer.  *output is set to what systemctl has printed, if it
 * was run.
 */
static bool
carry_out(UnitRequest request, char **output)
{
	const char *const show[] = {"systemctl", "show", "--property=LoadState,Restart,Type,MainPID", "--", name, NULL};
	const char *const control[] = {"systemctl", request == UNIT_START ? "restart" : "stop", "--", name, NULL};
	const char *const forget[] = {"systemctl", "reset-failed", "--", name, NULL};
	const char *const stop_alone[] = {"systemctl", "stop", "--job-mode=ignore-requirements", "--", name, NULL};

	switch (request)
	{
		case UNIT_NOTHING:
			break;
		case UNIT_READ_DROP_IN:
			previous = ctl_file_read(drop_in, NULL);
			return previous != NULL;
		case UNIT_SHOW:
			return ctl_program_run(show, 0, output);
		case UNIT_START:

			/*
			 * Reset the unit's failures first.  Otherwise systemd's limit on
			 * the rate of starts might refuse the start that undoes a failed
			 * command.
			 */
			(void) ctl_program_run(forget, 0, output);
			return ctl_program_run(control, 0, output);
		case UNIT_STOP:

			/*
			 * Leave the turn unit running, so that this stop does not wait.
			 * The commands check by themselves what the cluster can bear, and
			 * an upgrade stops all nodes on purpose.
			 */
			return ctl_program_run(ctl_file_exists(turn_file(name)) ? stop_alone : control, 0, output);
		case UNIT_MAY_CHANGE:
			return ctl_directory_is_writable(ctl_path_parent(drop_in));
		case UNIT_HAS_CLEANUP:
			return previous && strstr(previous, cleanup);
		case UNIT_ADD_DROP_IN:
			return set_drop_in(drop_in, add_cleanup(DROP_IN_HEAD DROP_IN_RESTART), output);
		case UNIT_ADD_CLEANUP:
			return set_drop_in(drop_in, add_cleanup(previous ? previous : DROP_IN_HEAD), output);
		case UNIT_REMOVE_DROP_IN:
			return set_drop_in(drop_in, NULL, output);
		case UNIT_RESTORE_DROP_IN:
			return set_drop_in(drop_in, previous, output);
		case UNIT_HAS_TURN:
			return ctl_file_exists(turn_file(name)) || ctl_file_exists(turn_drop_in(name));
		case UNIT_HAS_WANTED_TURN:
			return has_wanted_turn(output);
		case UNIT_MAY_CHANGE_TURN:
			return ctl_directory_is_writable(UNIT_DIRECTORY) && ctl_directory_is_writable(ctl_path_parent(drop_in));
		case UNIT_ADD_TURN:
		case UNIT_REMOVE_TURN:
			previous_turn_s = read_turn_limit(name);
			return set_turn(request == UNIT_ADD_TURN ? wanted_turn_s : 0, output);
		case UNIT_RESTORE_TURN:
			return set_turn(previous_turn_s, output);
		case UNIT_GROUP_IS_STALE:
			return group_is_stale();
		case UNIT_WANT_NO_GROUP:
			wants_group = false;
			return true;
		case UNIT_UPDATE_GROUP:
			previous_of_group = ctl_file_read(group_drop_in(name), NULL);
			return set_group(make_group_drop_in(), output);
		case UNIT_RESTORE_GROUP:
			return set_group(previous_of_group, output);
		case UNIT_TAKE_DROP_INS:
			return former_drop_in && take_drop_ins(output);
		case UNIT_USE_VERSION:
			break;
	}
	return request > UNIT_USE_VERSION && use_version(request - UNIT_USE_VERSION);
}

/*
 * The main loop of the child process that stays root, which answers requests about the server's systemd unit
 * until the command closes the socket.  The child has a session of its own, so that a signal from the
 * command's terminal does not reach it.
 */
static void
serve(int fd)
{
	unsigned char request;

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
 * The command's side
 * ----------
 */

void
ctl_unit_want_turn(int seconds)
{
	wanted_turn_s = seconds;
}

void
ctl_unit_begin(const char *unit, const char *directory)
{
	const char *suffix = strrchr(unit, '.');
	int			ends[2];
	pid_t		child;

	if (strchr(unit, '/'))
		pg_fatal("invalid name \"%s\" for a systemd unit", unit);
	name_unit(suffix && strcmp(suffix, ".service") == 0 ? unit : psprintf("%s.service", unit), directory);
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

/*
 * Sends a request to the child process that has stayed root in order to run systemctl, and returns its answer.
 * If the child has exited, the answer is a failure.  "meanwhile" is as for ctl_unit_start().
 */
static UnitAnswer *
ask_and_watch(UnitRequest request, void (*meanwhile) (void *), void *argument)
{
	UnitAnswer *answer = pg_malloc0(sizeof(UnitAnswer));
	char		byte = (char) request;
	bool		is_sent = send(child_fd, &byte, 1, MSG_NOSIGNAL) == 1;
	struct pollfd child = {.fd = child_fd,.events = POLLIN};

	while (is_sent && meanwhile && poll(&child, 1, MEANWHILE_MS) == 0)
		meanwhile(argument);
	if (!is_sent || recv(child_fd, answer, sizeof(UnitAnswer), 0) != sizeof(UnitAnswer))
		strlcpy(answer->output, "The process that runs systemctl has ended.", sizeof(answer->output));
	return answer;
}

static UnitAnswer *
ask(UnitRequest request)
{
	return ask_and_watch(request, NULL, NULL);
}

static void
require(UnitRequest request)
{
	const UnitAnswer *answer = ask(request);

	if (!answer->is_done)
		ctl_fail(psprintf("could not change systemd unit \"%s\"", name), answer->output, NULL);
}

void
ctl_unit_check(void)
{
	const char *output = ask(UNIT_SHOW)->output;

	if (!strstr(output, "LoadState=loaded"))
		ctl_fail(psprintf("cannot use systemd unit \"%s\"", name), output, ctl_hint(HINT_NAME_UNIT));
}

char *
ctl_unit_start(void (*meanwhile) (void *), void *argument)
{
	return ask_and_watch(UNIT_START, meanwhile, argument)->output;
}

bool
ctl_unit_may_be_starting(void)
{
	const char *state = ask(UNIT_SHOW)->output;

	return (strstr(state, "Type=simple") || strstr(state, "Type=exec") || strstr(state, "Type=idle")) &&
		!strstr(state, "MainPID=0");
}

char *
ctl_unit_stop(void)
{
	return ask(UNIT_STOP)->output;
}

/*
 * Plans to add the removal of empty lock files to a systemd unit that restarts its server already, by an older
 * drop-in or by its own setting.  Where the unit files are read-only, this only warns, as the addition is not
 * worth a failure.
 */
static void
plan_cleanup(void)
{
	if (ask(UNIT_HAS_CLEANUP)->is_done)
		return;
	if (!ask(UNIT_MAY_CHANGE)->is_done)
	{
		pg_log_warning("cannot change file \"%s\"", drop_in);
		pg_log_warning_hint("%s", ctl_hint_with(HINT_CLEAN_UP_IN_UNIT, pnstrdup(cleanup, strlen(cleanup) - 1)));
		return;
	}
	planned = UNIT_ADD_CLEANUP;
	ctl_say_detail("write \"%s\", by which systemd removes empty lock files before a start", drop_in);
}

void
ctl_unit_plan_restart(bool is_wanted)
{
	if (!ctl_unit_is_controlled())
		return;
	if (!ask(UNIT_READ_DROP_IN)->is_done && !is_wanted)
		return;
	if (is_wanted && !strstr(ask(UNIT_SHOW)->output, "Restart=no"))
	{
		plan_cleanup();
		return;
	}
	if (!ask(UNIT_MAY_CHANGE)->is_done)
		ctl_fail(psprintf("cannot change file \"%s\"", drop_in), NULL,
				 is_wanted ? ctl_hint(HINT_LEAVE_UNIT_ALONE) : NULL);
	planned = is_wanted ? UNIT_ADD_DROP_IN : UNIT_REMOVE_DROP_IN;
	ctl_say_detail("%s \"%s\", by which systemd restarts a server that was killed and removes empty lock files",
				   is_wanted ? "write" : "remove", drop_in);
}

void
ctl_unit_plan_turn(bool is_wanted)
{
	if (!ctl_unit_is_controlled() || (is_wanted ? ask(UNIT_HAS_WANTED_TURN)->is_done : !ask(UNIT_HAS_TURN)->is_done))
		return;
	if (!ask(UNIT_MAY_CHANGE_TURN)->is_done)
		ctl_fail(psprintf("cannot change file \"%s\"", turn_file(name)), NULL,
				 is_wanted ? ctl_hint(HINT_OMIT_STOP_IN_TURN) : NULL);
	planned_turn = is_wanted ? UNIT_ADD_TURN : UNIT_REMOVE_TURN;
	ctl_say_detail("%s \"%s\", by which a stop by systemd waits for its turn", is_wanted ? "write" : "remove",
				   turn_file(name));
}

void
ctl_unit_plan_leave(void)
{
	if (ctl_unit_is_controlled())
		(void) ask(UNIT_WANT_NO_GROUP);
}

/* Returns the word that append_word() has written.  "text" begins after its opening quote. */
static char *
read_word(const char *text)
{
	PQExpBuffer word = createPQExpBuffer();

	while (*text != '"' && *text != '\0')
	{
		if (strncmp(text, "\\x", 2) == 0 && strspn(text + 2, "0123456789abcdefABCDEF") >= 2)
		{
			appendPQExpBufferChar(word, (char) strtol(pnstrdup(text + 2, 2), NULL, 16));
			text += 4;
		}
		else
		{
			appendPQExpBufferChar(word, *text);
			text += strchr("%$", *text) && text[1] == *text ? 2 : 1;
		}
	}
	return word->data;
}

SimpleStringList
ctl_unit_list_other_turns(void)
{
	static const char before[] = " -D \"";
	SimpleStringList directories = {0};

	if (!ctl_unit_is_controlled() || ctl_file_exists(turn_file(name)))
		return directories;
	for (char **file = ctl_directory_list(UNIT_DIRECTORY); *file; file++)
	{
		bool		has_prefix = strncmp(*file, TURN_UNIT_PREFIX, strlen(TURN_UNIT_PREFIX)) == 0;
		bool		is_turn = has_prefix && pg_str_endswith(*file, ".service");
		const char *text = is_turn ? ctl_file_read(ctl_path(UNIT_DIRECTORY, *file), NULL) : NULL;

		if (text && strstr(text, before))
			simple_string_list_append(&directories, read_word(strstr(text, before) + strlen(before)));
	}
	return directories;
}

bool
ctl_unit_has_plan(void)
{
	return planned != UNIT_NOTHING || planned_turn != UNIT_NOTHING ||
		(ctl_unit_is_controlled() && ask(UNIT_GROUP_IS_STALE)->is_done);
}

static void
undo_drop_in(void *argument)
{
	(void) ask(UNIT_RESTORE_DROP_IN);
}

static void
undo_turn(void *argument)
{
	(void) ask(UNIT_RESTORE_TURN);
}

static void
undo_group(void *argument)
{
	(void) ask(UNIT_RESTORE_GROUP);
}

static void
apply_turn(void)
{
	ctl_steps_on_failure(undo_turn, NULL);
	require(planned_turn);
	if (planned_turn == UNIT_ADD_TURN)
		ctl_say("a stop by systemd now waits for its turn, for at most %d s", wanted_turn_s);
	else
		ctl_say("a stop by systemd no longer waits for its turn");
}

static void
apply_drop_in(void)
{
	ctl_steps_on_failure(undo_drop_in, NULL);
	require(planned);
	if (planned == UNIT_ADD_CLEANUP)
		ctl_say("systemd now removes empty lock files before it starts the server");
	else if (planned == UNIT_ADD_DROP_IN)
		ctl_say("systemd now restarts the server if it is killed");
	else if (strstr(ask(UNIT_SHOW)->output, "Restart=no"))
		ctl_say("systemd no longer restarts the server if it is killed");
	else
		ctl_say("systemd no longer removes empty lock files before it starts the server");
}

void
ctl_unit_apply(void)
{
	if (planned_turn != UNIT_NOTHING)
		apply_turn();
	if (planned != UNIT_NOTHING)
		apply_drop_in();
	if (!ctl_unit_is_controlled() || !ask(UNIT_GROUP_IS_STALE)->is_done)
		return;
	ctl_steps_on_failure(undo_group, NULL);
	require(UNIT_UPDATE_GROUP);

	/* Mention it only if no other change of the units has been reported. */
	if (planned_turn == UNIT_NOTHING && planned == UNIT_NOTHING)
		ctl_say("changed \"%s\", by which \"systemctl stop postgresql\" waits for the server", group_drop_in(name));
}

/* ----------
 * A Debian cluster that changes its version
 * ----------
 */

void
ctl_unit_use_version(int version)
{
	if (!ctl_unit_is_controlled())
		return;
	require((UnitRequest) (UNIT_USE_VERSION + version));
	(void) use_version(version);
}

void
ctl_unit_move_drop_ins(int from, int to)
{
	if (!ctl_unit_is_controlled())
		return;
	ctl_unit_use_version(from);
	ctl_unit_use_version(to);
	require(UNIT_TAKE_DROP_INS);
}
