/*-------------------------------------------------------------------------
 *
 * test_connstr.c
 *		Unit tests of the editor of connection strings.
 *
 * If this broke, a value could add parameters of its own to a connection string, or
 * pg_leaderctl would store and print other strings than its earlier versions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/connstr.h"

static const char *
appended(const char *value, ConnstrQuoting quoting)
{
	StringInfoData string;

	initStringInfo(&string);
	connstr_append(&string, "host", value, quoting);
	return string.data;
}

static void
test_quoting(void **state)
{
	static const struct
	{
		const char *value;
		const char *as_basebackup;
		const char *if_needed;
	}			cases[] = {
		{"db_0.example", "host=db_0.example", "host=db_0.example"},
		{"/run/db-0", "host='/run/db-0'", "host=/run/db-0"},
		{"", "host=''", "host=''"},
		{"a\tport=1", "host='a\tport=1'", "host='a\tport=1'"},
		{"a'b\\", "host='a\\'b\\\\'", "host='a\\'b\\\\'"}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		assert_string_equal(appended(cases[i].value, CONNSTR_QUOTE_AS_BASEBACKUP), cases[i].as_basebackup);
		assert_string_equal(appended(cases[i].value, CONNSTR_QUOTE_IF_NEEDED), cases[i].if_needed);
	}
}

static void
test_value(void **state)
{
	assert_string_equal(connstr_value(connstr_add("user=a", "user", "b' port=1"), "user"), "b' port=1");
	assert_string_equal(connstr_value("postgresql://rep@db", "user"), "rep");
	assert_null(connstr_value("user=''", "user"));
	assert_null(connstr_value("host=db", "user"));
	assert_null(connstr_value("user=rep nonsense", "user"));
}

static void
test_select(void **state)
{
	static const char *const keywords[] = {"ssl*", "port", NULL};
	static const char given[] = "sslmode=require user='' port=1 sslcert=/c";

	assert_string_equal(connstr_select(given, keywords, true), "port=1 sslmode=require sslcert='/c'");
	assert_string_equal(connstr_select(given, keywords, false), "user=''");
	assert_null(connstr_select("nonsense", keywords, true));
}

static void
test_change(void **state)
{
	static const ConnstrItem items[] = {
		{"host", "new"}, {"hostaddr", NULL}, {"port", "1", true}, {"user", "rep", true}, {NULL}
	};
	static const char given[] = "host=old hostaddr=10.0.0.1 port=2 password=hush";
	char	   *password;

	assert_string_equal(connstr_change(given, items, NULL), "password=hush port=2 host=new user=rep");
	assert_string_equal(connstr_change(given, items, &password), "port=2 host=new user=rep");
	assert_string_equal(password, "hush");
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
		cmocka_unit_test(test_quoting),
		cmocka_unit_test(test_value),
		cmocka_unit_test(test_select),
		cmocka_unit_test(test_change),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
