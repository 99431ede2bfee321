/*-------------------------------------------------------------------------
 *
 * test_conninfo.c
 *		Unit tests of a primary_conninfo that libpq cannot parse.
 *
 * If this broke, libpq's error message would carry a part of the password into the
 * log and into the note, which pg_monitor can read.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/server/conninfo.h"
#include "libpq-fe.h"

static const char *const invalid[] = {
	"password=abc hush",
	"password=abc hush=def",
	"postgresql://rep:hush@[db",
	"postgresql://rep:100%hush@db",
	"postgresql://db?password=abc&hush",
	"hush"
};

static char *
parse_error(const char *conninfo)
{
	char	   *error = NULL;

	assert_null(PQconninfoParse(conninfo, &error));
	return error;
}

/* A walreceiver would take a string without "=" for the name of a local database. */
static void
assert_refused_without_password(const char *conninfo)
{
	char	   *error = parse_error(conninfo);

	if (strstr(error, "hush") != NULL || strstr(error, "primary_conninfo") == NULL)
		fail_msg("libpq says: %s", error);
	assert_null(strstr(conninfo, "hush"));
	assert_non_null(strchr(conninfo, '='));
}

static void
test_invalid_string_is_not_quoted(void **state)
{
	for (int i = 0; i < lengthof(invalid); i++)
	{
		assert_non_null(strstr(parse_error(invalid[i]), "hush"));
		assert_refused_without_password(conninfo_for_stream(invalid[i], "db", "127.0.0.1", 5432, "name"));
		assert_refused_without_password(conninfo_for_rejoin(invalid[i], "db", 5432, false));
		assert_string_equal(conninfo_check(invalid[i]), "primary_conninfo is not a valid connection string");
	}
}

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_invalid_string_is_not_quoted),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
