/*-------------------------------------------------------------------------
 *
 * test_conninfo.c
 *		Unit tests of a primary_conninfo that libpq cannot parse, and of require_auth.
 *
 * If this broke, libpq's error message would carry a part of the password into the
 * log and into the note, which pg_monitor can read, or a login would fail on a parameter.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/server_files.h"
#include "failover/server/conninfo.h"
#include "guc_values.h"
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

static int	libpq_version;

int
PQlibVersion(void)
{
	return libpq_version;
}

static bool
requires_auth(const char *conninfo)
{
	const char *refusal = "require_auth='!password'";
	bool		of_stream = strstr(conninfo_for_stream(conninfo, "db", "", 1, "name"), refusal) != NULL;

	assert_int_equal(strstr(conninfo_for_rejoin(conninfo, "db", 1, false), refusal) != NULL, of_stream);
	return of_stream;
}

static void
test_require_auth_is_added_only_where_it_breaks_nothing(void **state)
{
	char		directory[] = "/tmp/pg_leader_state_XXXXXX";
	const char *path = psprintf("%s/" STATE_REQUIRE_AUTH_NAME, guc_state_directory = mkdtemp(directory));

	unsetenv("PGSERVICE");
	unsetenv("PGREQUIREAUTH");
	libpq_version = 160000;
	assert_false(requires_auth("user=a"));
	fclose(fopen(path, "w"));
	assert_true(requires_auth("user=a"));
	assert_false(requires_auth("service=a"));
	if (connstr_is_valid("require_auth=password"))
		assert_non_null(strstr(conninfo_for_rejoin("require_auth=password", "db", 1, false), "require_auth=password"));
	setenv("PGREQUIREAUTH", "password", 1);
	assert_false(requires_auth("user=a"));
	unsetenv("PGREQUIREAUTH");
	libpq_version = 150018;
	assert_false(requires_auth("user=a"));
	unlink(path);
	rmdir(directory);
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
		cmocka_unit_test(test_require_auth_is_added_only_where_it_breaks_nothing)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
