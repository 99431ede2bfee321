/*-------------------------------------------------------------------------
 *
 * error_fixture.h
 *		What ereport() calls, for unit tests that run without a server: an error
 *		comes back to the test, with its texts, by way of PG_TRY() blocks.  Of
 *		what is less, the texts are kept.
 *
 * For one source file of a program only, behind cmocka.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef ERROR_FIXTURE_H
#define ERROR_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>

/* The last ereport(), which jumps to "point" if it was expected. */
typedef struct ErrorReport
{
	int			level;
	jmp_buf		point;
	bool		expected;
	char		message[512];
	char		detail[512];
	char		hint[512];
} ErrorReport;

static ErrorReport error;

sigjmp_buf *PG_exception_stack = NULL;
ErrorContextCallback *error_context_stack = NULL;

bool
errstart(int elevel, const char *domain)
{
	error.level = elevel;
	error.message[0] = error.detail[0] = error.hint[0] = '\0';
	return true;
}

bool
errstart_cold(int elevel, const char *domain)
{
	return errstart(elevel, domain);
}

int
errcode(int sqlerrcode)
{
	return 0;
}

int
errcode_for_file_access(void)
{
	return 0;
}

int
errcode_for_socket_access(void)
{
	return 0;
}

#define DEFINE_REPORT(function, target) \
int \
function(const char *fmt, ...) \
{ \
	va_list		args; \
	va_start(args, fmt); \
	vsnprintf(target, sizeof(target), fmt, args); \
	va_end(args); \
	return 0; \
} \
extern int	function(const char *fmt, ...)

DEFINE_REPORT(errmsg, error.message);
DEFINE_REPORT(errmsg_internal, error.message);
DEFINE_REPORT(errdetail, error.detail);
DEFINE_REPORT(errdetail_internal, error.detail);
DEFINE_REPORT(errhint, error.hint);

void
pg_re_throw(void)
{
	if (PG_exception_stack != NULL)
		siglongjmp(*PG_exception_stack, 1);
	error.expected = false;
	longjmp(error.point, 1);
}

void
errfinish(const char *filename, int lineno, const char *funcname)
{
	if (error.level < ERROR)
		return;
	if (!error.expected)
		fail_msg("%s:%d: %s: %s", filename, lineno, funcname, error.message);
	pg_re_throw();
}

/* Does the statement end in an error whose message contains this? */
#define ASSERT_ERROR(statement, text) \
	do { \
		if (setjmp(error.point) == 0) \
		{ \
			error.expected = true; \
			statement; \
			fail_msg("no error: %s", text); \
		} \
		if (strstr(error.message, text) == NULL) \
			fail_msg("\"%s\" is not in \"%s\"", text, error.message); \
	} while (0)

#endif							/* ERROR_FIXTURE_H */
