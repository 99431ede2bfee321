/*-------------------------------------------------------------------------
 *
 * json_error.c
 *		Prints an error as a JSON object, if a command that was run with --json fails.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/mman.h>
#include <unistd.h>

#include "bin/output/json.h"
#include "bin/output/json_error.h"
#include "fe_utils/simple_list.h"

/* The ID of the process that prints the object at its exit, so that its children do not; 0 if none is to print. */
static pid_t printer = 0;

/*
 * "parts" has the text, detail and hint of the last error, which is taken as the reason why the command failed.
 * "causes" has the texts of the earlier errors.
 */
static char *parts[PG_LOG_HINT + 1];
static SimpleStringList causes;

/*
 * The parts of a child's last error, in memory that is shared with all children; or NULL.  A child may run as another
 * user, so the texts need not end.
 */
#define CHILD_PART_SIZE	4096
static char (*child_parts)[CHILD_PART_SIZE] = NULL;

static void
record(enum pg_log_part part, const char *text, size_t length)
{
	char	   *former = parts[part];
	char	   *line = pnstrdup(text, length - (length > 0 && text[length - 1] == '\n'));

	if (part == PG_LOG_PRIMARY)
	{
		if (former)
			simple_string_list_append(&causes, former);
		pg_free(parts[PG_LOG_DETAIL]);
		pg_free(parts[PG_LOG_HINT]);
		parts[PG_LOG_DETAIL] = parts[PG_LOG_HINT] = NULL;
	}
	else if (former)
	{
		char	   *joined = psprintf("%s\n%s", former, line);

		pg_free(line);
		line = joined;
	}
	pg_free(former);
	parts[part] = line;
}

/* In the parent, records the error that a child has left, if any. */
static void
take_child_error(void)
{
	for (int part = PG_LOG_PRIMARY; child_parts && printer == getpid() && part <= PG_LOG_HINT; part++)
	{
		if (child_parts[part][0] != '\0')
			record(part, child_parts[part], strnlen(child_parts[part], CHILD_PART_SIZE));
		child_parts[part][0] = '\0';
	}
}

void
ctl_json_error_append(PQExpBuffer json)
{
	take_child_error();
	ctl_json_key(json, "error");
	ctl_json_text(json, parts[PG_LOG_PRIMARY] ? parts[PG_LOG_PRIMARY] : "the command has failed");
	ctl_json_key(json, "detail");
	ctl_json_text(json, parts[PG_LOG_DETAIL]);
	ctl_json_key(json, "hint");
	ctl_json_text(json, parts[PG_LOG_HINT]);
	ctl_json_key(json, "causes");
	ctl_json_open(json, '[');
	for (const SimpleStringListCell *cell = causes.head; cell; cell = cell->next)
	{
		if (cell != causes.head)
			appendPQExpBufferChar(json, ',');
		ctl_json_text(json, cell->val);
	}
	appendPQExpBufferChar(json, ']');
}

/*
 * Exit handler that prints the recorded error as a JSON object, unless that has been disabled, or this is a
 * child process.
 */
static void
print_error(void)
{
	PQExpBuffer json;

	if (printer != getpid())
		return;
	json = createPQExpBuffer();
	ctl_json_open(json, '{');
	ctl_json_error_append(json);
	printf("%s}\n", json->data);
	destroyPQExpBuffer(json);
}

void
ctl_json_error_enable(void)
{
	/* cppcheck-suppress invalidFunctionArg ; -1 is right without a file */
	child_parts = mmap(NULL, lengthof(parts) * CHILD_PART_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
					   0);
	if (child_parts == MAP_FAILED)
		child_parts = NULL;
	printer = getpid();
	atexit(print_error);
}

void
ctl_json_error_disable(void)
{
	printer = 0;
}

void
ctl_json_error_observe(enum pg_log_level level, enum pg_log_part part, const char *text)
{
	if (printer == 0 || level != PG_LOG_ERROR)
		return;
	take_child_error();
	record(part, text, strlen(text));
	for (int each = PG_LOG_PRIMARY; child_parts && printer != getpid() && each <= PG_LOG_HINT; each++)
		strlcpy(child_parts[each], parts[each] ? parts[each] : "", CHILD_PART_SIZE);
}
