/*-------------------------------------------------------------------------
 *
 * message.c
 *		Adds the names of nodes to the program's messages.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/output/json_error.h"
#include "bin/output/message.h"
#include "common/logging.h"
#include "common/named_text.h"

static NodeNames names;

/* The lines that are printed at the exit, after ctl_message_keep_to_reason(); otherwise NULL. */
static const char *reason = NULL;

static char *format_named(const char *format, va_list arguments) pg_attribute_printf(1, 0);
static void log_plainly(enum pg_log_level level, enum pg_log_part part, const char *format,...)
			pg_attribute_printf(3, 4);

void
ctl_message_set_name(int node_id, const char *name)
{
	if (node_id >= 0 && node_id < RAFT_MAX_NODES)
		strlcpy(names.of[node_id], node_name_is_valid(name) ? name : "", sizeof(names.of[node_id]));
}

const char *
ctl_message_server(const char *address, int node_id)
{
	if (node_id < 0 || node_id >= RAFT_MAX_NODES || names.of[node_id][0] == '\0')
		return address;
	return psprintf("%s (%s)", address, names.of[node_id]);
}

/*
 * Formats a message, and adds the name of each node that it mentions by ID.  The format may contain "%m".  The
 * caller frees the result.
 */
static char *
format_named(const char *format, va_list arguments)
{
	int			saved_errno = errno;
	va_list		again;
	size_t		size;
	char	   *text;
	char	   *named;

	va_copy(again, arguments);
	size = (size_t) vsnprintf(NULL, 0, format, again) + 1;
	va_end(again);
	text = pg_malloc0(size);
	errno = saved_errno;
	vsnprintf(text, size, format, arguments);
	named = named_text(text, &names, NAME_BESIDE_ID);
	pg_free(text);
	return named;
}

void
ctl_message_vprint(const char *format, va_list arguments)
{
	char	   *text = format_named(format, arguments);

	fputs(text, stdout);
	pg_free(text);
}

void
ctl_message_print(const char *format,...)
{
	va_list		arguments;

	va_start(arguments, format);
	ctl_message_vprint(format, arguments);
	va_end(arguments);
}

static void
print_reason(void)
{
	fputs(reason, stderr);
}

void
ctl_message_keep_to_reason(void)
{
	reason = "";
	atexit(print_reason);
}

/* Logs a message through PostgreSQL's own function, without adding the names of nodes to their IDs. */
static void
log_plainly(enum pg_log_level level, enum pg_log_part part, const char *format,...)
{
	va_list		arguments;

	va_start(arguments, format);
	pg_log_generic_v(level, part, format, arguments);
	va_end(arguments);
}

/*
 * Logs a message with the name added to each node ID that it mentions, and records it for --json.  The
 * Makefile renames pg_log_generic() to this function, so common/logging.h declares it, and all of that
 * header's macros call it.
 */
void
ctl_message_log(enum pg_log_level level, enum pg_log_part part, const char *pg_restrict format,...)
{
	va_list		arguments;
	char	   *text;

	va_start(arguments, format);
	text = format_named(format, arguments);
	va_end(arguments);
	if (reason)
	{
		if (level == PG_LOG_ERROR && part != PG_LOG_HINT)
			reason = psprintf("%s%s\n", part == PG_LOG_DETAIL ? "" : reason, text);
	}
	else if (part != PG_LOG_HINT || text[0] != '\0')
	{
		log_plainly(level, part, "%s", text);
		ctl_json_error_observe(level, part, text);
	}
	pg_free(text);
}

/* The Makefile has the linker send the calls in PostgreSQL's static libraries here too, by this name. */
extern __typeof__(ctl_message_log) __wrap_pg_log_generic __attribute__((alias("ctl_message_log"), used));
