/*-------------------------------------------------------------------------
 *
 * steps.c
 *		How a command that works on a local server fails, and undoes its steps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <unistd.h>

#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/process/child.h"

typedef struct Step
{
	struct Step *previous;
	CtlUndo		undo;
	void	   *argument;
} Step;

static const char *volatile unfinished = NULL;
static const char *volatile interrupted = NULL;
static Step *last_step = NULL;
static bool has_kept_steps = false;

void
ctl_steps_fail(const char *detail, const char *hint)
{
	if (detail && detail[0] != '\0')
		pg_log_error_detail("%s", detail);
	if (hint && hint[0] != '\0')
		pg_log_error_hint("%s", hint);
	exit(EXIT_FAILURE);
}

/* Prints the lines that ctl_steps_set_unfinished() has set, if any.  This is safe in a signal handler. */
static void
print_unfinished(void)
{
	const char *lines = unfinished;

	if (lines && write(STDERR_FILENO, lines, strlen(lines)) < 0)
		return;
}

/* Handler for SIGINT and SIGTERM: terminates the children, and exits without undoing the command's changes. */
static void
handle_interrupt(SIGNAL_ARGS)
{
	if (interrupted)
		unfinished = interrupted;
	print_unfinished();
	ctl_child_end_all();
	_exit(EXIT_FAILURE);
}

/*
 * Undoes the changes of a failed command, by calling the registered undo functions, the last one first, unless
 * the command has declared its changes final.  This is an exit handler, because PostgreSQL's own functions
 * also call exit() on errors.  If the undoing itself calls exit(), glibc continues with the remaining
 * handlers.
 */
static void
undo_steps(void)
{
	if (!last_step || has_kept_steps)
		return;
	ctl_say("undoing the changes");
	for (const Step *step = last_step; step; step = step->previous)
		step->undo(step->argument);
	unfinished = "The changes of this run were undone.\n";
}

/*
 * Handler for SIGHUP and SIGPIPE, which does nothing.  The command has to go on if its terminal is lost or the
 * reader of its output exits, or it might leave a server stopped.
 */
static void
handle_lost_output(SIGNAL_ARGS)
{
}

static void
install_handlers(void)
{
	static bool is_installed = false;

	if (is_installed)
		return;
	is_installed = true;
	atexit(print_unfinished);
	atexit(undo_steps);
	pqsignal(SIGINT, handle_interrupt);
	pqsignal(SIGTERM, handle_interrupt);
	pqsignal(SIGHUP, handle_lost_output);
	pqsignal(SIGPIPE, handle_lost_output);
}

void
ctl_steps_on_failure(CtlUndo undo, void *argument)
{
	Step	   *step = pg_malloc(sizeof(Step));

	install_handlers();
	step->previous = last_step;
	step->undo = undo;
	step->argument = argument;
	last_step = step;
}

bool
ctl_steps_have_begun(void)
{
	return last_step != NULL;
}

void
ctl_steps_keep(void)
{
	has_kept_steps = true;
}

void
ctl_steps_set_unfinished(const char *lines)
{
	install_handlers();
	unfinished = lines;
	interrupted = NULL;
	if (!lines)
		ctl_steps_keep();
}

void
ctl_steps_set_interrupted(const char *lines)
{
	interrupted = lines;
}
