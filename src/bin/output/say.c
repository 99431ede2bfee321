/*-------------------------------------------------------------------------
 *
 * say.c
 *		Prints a command's lines of progress, as far as -q and --verbose allow.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/message.h"
#include "bin/output/say.h"

static bool is_quiet = false;
static bool is_verbose = false;

void
ctl_say_set_output(bool quiet, bool verbose)
{
	is_quiet = quiet;
	is_verbose = verbose;
}

bool
ctl_say_is_quiet(void)
{
	return is_quiet;
}

static void say(const char *format, va_list arguments) pg_attribute_printf(1, 0);

static void
say(const char *format, va_list arguments)
{
	if (is_quiet)
		return;
	ctl_message_vprint(format, arguments);
	printf("\n");
	fflush(stdout);
}

void
ctl_say(const char *format,...)
{
	va_list		arguments;

	va_start(arguments, format);
	say(format, arguments);
	va_end(arguments);
}

void
ctl_say_detail(const char *format,...)
{
	va_list		arguments;

	va_start(arguments, format);
	if (is_verbose)
		say(format, arguments);
	va_end(arguments);
}
