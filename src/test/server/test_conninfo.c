/*-------------------------------------------------------------------------
 *
 * test_conninfo.c
 *		Unit tests of a primary_conninfo that libpq cannot parse, and of the demand for channel binding.
 *
 * If this broke, libpq's error message would carry a part of the password into the
 * log and into the note, which pg_monitor can read, or a stranger could get the password.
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

/* Returns the parameters for TLS of a stream, after checking that a rejoin has the same. */
static char *
tls_of(const char *conninfo)
{
	static const char *const keywords[] = {"ssl*", "channel_binding", "gssencmode", nullptr};
	char	   *of_stream = connstr_select(conninfo_for_stream(conninfo, "db", "", 1, "name"), keywords, true);

	assert_string_equal(connstr_select(conninfo_for_rejoin(conninfo, "db", 1, false), keywords, true), of_stream);
	return of_stream;
}

#define BOUND			"channel_binding=require "
#define NO_GSS			"gssencmode=disable"
#define ANY_CERTIFICATE	BOUND "sslmode=require sslrootcert='/dev/null/none' " NO_GSS

static void
test_binding_is_demanded_and_weakens_nothing(void **state)
{
	char		directory[] = "/tmp/pg_leader_state_XXXXXX";
	const char *path = psprintf("%s/" STATE_BINDING_NAME, guc_state_directory = mkdtemp(directory));

	unsetenv("PGSERVICE");
	unsetenv("PGSSLMODE");
	assert_string_equal(tls_of("user=a"), "");
	assert_string_equal(tls_of("channel_binding=require"), ANY_CERTIFICATE);
	fclose(fopen(path, "w"));
	assert_string_equal(tls_of("user=a"), ANY_CERTIFICATE);
	assert_string_equal(tls_of("sslmode=prefer channel_binding=prefer gssencmode=prefer"), ANY_CERTIFICATE);
	assert_string_equal(tls_of("sslmode=allow"), ANY_CERTIFICATE);

	assert_string_equal(tls_of("sslmode=verify-full"), BOUND "sslmode='verify-full' " NO_GSS);
	assert_string_equal(tls_of("sslmode=require"), BOUND "sslmode=require " NO_GSS);
	assert_string_equal(tls_of("sslrootcert=ca"), BOUND "sslmode=require sslrootcert=ca " NO_GSS);
	assert_string_equal(tls_of("sslrootcert=system"), BOUND "sslrootcert=system " NO_GSS);
	assert_string_equal(tls_of("service=a"), BOUND NO_GSS);
	setenv("PGSSLMODE", "require", 1);
	assert_string_equal(tls_of("user=a"), BOUND NO_GSS);
	setenv("PGSSLMODE", "disable", 1);
	assert_string_equal(tls_of("user=a"), ANY_CERTIFICATE);

	assert_string_equal(tls_of("sslmode=disable"), "sslmode=disable");
	assert_string_equal(tls_of("channel_binding=disable"), "channel_binding=disable");
	assert_string_equal(tls_of("gssencmode=require"), "gssencmode=require");

	/* A file that cannot be looked at counts as present. */
	unlink(path);
	assert_int_equal(symlink(STATE_BINDING_NAME, path), 0);
	assert_string_equal(tls_of("user=a"), ANY_CERTIFICATE);
	unlink(path);
	rmdir(directory);
}

static int	libpq_version;

int
PQlibVersion(void)
{
	return libpq_version;
}

static bool
refuses_clear(const char *conninfo)
{
	return strstr(connstr_of_node(conninfo, guc_state_directory), "require_auth='!password'") != nullptr;
}

static void
test_unbound_login_keeps_the_password(void **state)
{
	char		directory[] = "/tmp/pg_leader_state_XXXXXX";
	const char *path = psprintf("%s/" STATE_REQUIRE_AUTH_NAME, guc_state_directory = mkdtemp(directory));

	unsetenv("PGSERVICE");
	unsetenv("PGREQUIREAUTH");
	libpq_version = 160000;
	assert_false(refuses_clear("user=a"));
	fclose(fopen(path, "w"));
	assert_true(refuses_clear("user=a"));
	assert_true(refuses_clear("sslmode=disable"));
	assert_true(refuses_clear("channel_binding=disable"));
	assert_false(refuses_clear("channel_binding=require"));
	assert_false(refuses_clear("service=a"));
	if (connstr_is_valid("require_auth=password"))
		assert_string_equal(connstr_of_node("require_auth=password", directory), "require_auth=password");
	setenv("PGREQUIREAUTH", "password", 1);
	assert_false(refuses_clear("user=a"));
	unsetenv("PGREQUIREAUTH");
	libpq_version = 150018;
	assert_false(refuses_clear("user=a"));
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
		cmocka_unit_test(test_binding_is_demanded_and_weakens_nothing),
		cmocka_unit_test(test_unbound_login_keeps_the_password)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
