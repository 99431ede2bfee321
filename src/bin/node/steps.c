/*-------------------------------------------------------------------------
 *
 * steps.c
 *		How the commands that work on a local server tell of their steps, and fail.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <unistd.h>

#include "bin/ctl.h"
#include "bin/node/steps.h"

#define PAUSE_US	50000

static bool is_quiet = false;
static const char *volatile unfinished = NULL;

void
ctl_steps_set_quiet(bool quiet)
{
	is_quiet = quiet;
}

bool
ctl_steps_are_quiet(void)
{
	return is_quiet;
}

void
ctl_say(const char *format,...)
{
	va_list		arguments;

	if (is_quiet)
		return;
	va_start(arguments, format);
	vprintf(format, arguments);
	va_end(arguments);
	printf("\n");
	fflush(stdout);
}

void
ctl_steps_fail(const char *detail, const char *hint)
{
	if (detail && detail[0] != '\0')
		pg_log_error_detail("%s", detail);
	if (hint && hint[0] != '\0')
		pg_log_error_hint("%s", hint);
	exit(CTL_NO);
}

static void
print_unfinished(void)
{
	const char *lines = unfinished;

	if (lines && write(STDERR_FILENO, lines, strlen(lines)) < 0)
		return;
}

static void
handle_interrupt(int number)
{
	print_unfinished();
	_exit(CTL_NO);
}

void
ctl_steps_set_unfinished(const char *lines)
{
	static bool is_installed = false;

	unfinished = lines;
	if (is_installed)
		return;
	is_installed = true;
	atexit(print_unfinished);
	pqsignal(SIGINT, handle_interrupt);
	pqsignal(SIGTERM, handle_interrupt);
}

void
ctl_steps_pause(void)
{
	pg_usleep(PAUSE_US);
}
