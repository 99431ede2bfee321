/*-------------------------------------------------------------------------
 *
 * test_config_text.c
 *		Unit tests of how "config apply" and "config hba" read a file.
 *
 * If this broke, a file that was saved in another way could silently lose a rule, or change a value.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fnmatch.h>
#include <setjmp.h>

#include <cmocka.h>

#include "bin/shared_config/config_text.h"

#define RULES		"[pg_hba.conf]\nlocal all all peer\n[end]\n"
#define CLEAN		"work_mem = '16MB'\nport = '5'\n\n" RULES

#define NBSP		"\xC2\xA0"
#define BOM			"\xEF\xBB\xBF"
#define CURLY		"\xE2\x80\x99"

typedef struct TextCase
{
	const char *bytes;
	size_t		length;
	const char *expected;
} TextCase;

#define CASE(bytes, expected) {bytes, sizeof(bytes) - 1, expected}

static void
check_error(const TextCase *row, CtlTextError error)
{
	const char *text = psprintf("%d %s", error.line, error.phrase ? error.phrase : "accepted");

	if (fnmatch(row->expected, text, 0) != 0)
		fail_msg("\"%s\" gives \"%s\" instead of \"%s\"", row->bytes, text, row->expected);
}

static void
test_a_file_means_what_it_looks_like(void **state)
{
	static const TextCase rows[] = {
		CASE(CLEAN, CLEAN),
		CASE(BOM CLEAN, CLEAN),
		CASE("work_mem=16MB\r\nport 5\r\n[pg_hba.conf]\r\nlocal all all peer\r\n[end]\r\n", CLEAN),
		CASE("work_mem=16MB\nport=5\n[pg_hba.conf]\nlocal all all peer\n[end]", CLEAN),
		CASE("\n\t Work_Mem\t= 16MB # it's" NBSP "\xE9\n [PG_HBA.CONF] # a\nlocal all \\\nall peer\n[end] \nport'5'\r",
			 CLEAN),
		CASE("work_mem = 16MB\nport = 5\nWORK_MEM = '16MB'\n" RULES, CLEAN),
		CASE(RULES, RULES),
		CASE("", ""),
		CASE(BOM "# nothing\n", ""),
		CASE("a.b = ''", "a.b = ''\n"),
		CASE("a.b = 'it''s # \\101\\\\' # c", "a.b = 'it''s # A\\\\'\n"),
		CASE("a.b = '\\'" NBSP CURLY "'", "a.b = '" "''" NBSP CURLY "'\n")
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		CtlSetting *settings;

		assert_null(ctl_config_text_parse(rows[i].bytes, rows[i].length, &settings).phrase);
		assert_string_equal(ctl_config_text_format(settings), rows[i].expected);
	}
}

static void
test_a_refusal_names_its_cause(void **state)
{
	static const TextCase rows[] = {
		CASE("\xFF\xFEx\0=\0y\0", "0 is in UTF-16*"),
		CASE("\xFE\xFF\0x\0=\0y", "0 is in UTF-16*"),
		CASE("x\0=\0y\0", "0 is in UTF-16*"),
		CASE("\0x\0=\0y", "0 is in UTF-16*"),
		CASE("a = 1\n\0b = 2\n", "2 contains a zero byte"),
		CASE("a = 1\n# b\0\n", "2 contains a zero byte"),
		CASE("\0\0\0\0\0\0", "1 contains a zero byte"),
		CASE("# a\rb = 2\r", "1 ends with a carriage return alone"),
		CASE("a = 1\nb =" NBSP "2\n", "2 contains a non-breaking space (U+00A0)"),
		CASE("a = '1'" NBSP "\n", "1 contains a non-breaking space*"),
		CASE("a = " CURLY "1" CURLY "\n", "1 contains a curly quote (U+2019)"),
		CASE("a = \xE2\x80\x93" "1\n", "1 contains a typographic dash*"),
		CASE("a = 1\n" BOM "b = 2\n", "2 contains a byte order mark*"),
		CASE("a = 1\n\x1A", "2 contains a control character*"),
		CASE("a = 'caf\xE9'\n", "1 is not in UTF-8"),
		CASE("a = '\\351'\n", "1 has an escape*"),
		CASE("a = 'C:\\new'\n", "1 has an escape*"),
		CASE("a = 1\nb = 2\nA = 3\n", "3 sets \"a\" again*"),
		CASE("a = '16", "1 has a quoted value that does not end"),
		CASE("a = # b", "1 has no value for \"a\""),
		CASE("work_m", "1 has no value for \"work_m\""),
		CASE("a = \"b\"", "1 has a value that is not quoted*"),
		CASE("a = b,c", "1 has a value that is not quoted*"),
		CASE("a = 'b';", "1 has a value that is not quoted*"),
		CASE("a: b", "1 is not of the form*"),
		CASE("= b", "1 is not of the form*"),
		CASE("local all all peer", "1 is not of the form*"),
		CASE("pg_hba.conf = 'local all all peer'", "1 is not of the form*"),
		CASE("[end]", "1 is not of the form*"),
		CASE("include 'other.conf'", "1 includes another file*"),
		CASE("a = 1\n[pg_hba.conf]\nlocal all all peer\n", "2 begins rules that no line*"),
		CASE(RULES RULES, "4 begins a second section*"),
		CASE("[pg_hba.conf]\n" RULES, "2 begins a second section*"),
		CASE("a = 1\n[pg_hba.conf]\n\nlocal all" NBSP "all peer\n[end]\n", "4 contains a non-breaking space*")
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		CtlSetting *settings;

		check_error(&rows[i], ctl_config_text_parse(rows[i].bytes, rows[i].length, &settings));
	}
}

static void
test_no_rule_is_lost_when_a_file_is_cut_off(void **state)
{
	for (size_t length = strlen(CLEAN) - strlen(RULES) + 1; length < strlen(CLEAN) - 1; length++)
	{
		CtlSetting *settings;

		assert_non_null(ctl_config_text_parse(CLEAN, length, &settings).phrase);
	}
}

static void
test_a_file_of_rules_is_checked_alike(void **state)
{
	static const TextCase accepted[] = {
		CASE(BOM "local all all peer\r\nlocal all b peer", "local all all peer\nlocal all b peer\n"),
		CASE("local all \"#" NBSP CURLY "\" peer # " CURLY "\xE9\n",
			 "local all \"#" NBSP CURLY "\" peer # " CURLY "?\n")
	};
	static const TextCase refused[] = {
		CASE("local all all peer\n\0local all b reject\n", "2 contains a zero byte"),
		CASE("\xFF\xFEl\0o\0", "0 is in UTF-16*"),
		CASE("# a\rlocal all all peer\r", "1 ends with a carriage return alone"),
		CASE("\nlocal all b" NBSP " reject\n", "2 contains a non-breaking space*"),
		CASE("local all " CURLY "b" CURLY " reject\n", "1 contains a curly quote*"),
		CASE("local all \"caf\xE9\" peer\n", "1 is not in UTF-8")
	};
	const char *rules;

	for (size_t i = 0; i < lengthof(accepted); i++)
	{
		assert_null(ctl_config_text_parse_rules(accepted[i].bytes, accepted[i].length, &rules).phrase);
		assert_string_equal(rules, accepted[i].expected);
	}
	for (size_t i = 0; i < lengthof(refused); i++)
		check_error(&refused[i], ctl_config_text_parse_rules(refused[i].bytes, refused[i].length, &rules));
}

static void
test_only_libraries_are_stored_in_another_form(void **state)
{
	const char *libraries = "shared_preload_libraries";

	assert_true(ctl_config_text_is_stored_as("a", "1", "1"));
	assert_true(ctl_config_text_is_stored_as("a", NULL, NULL));
	assert_false(ctl_config_text_is_stored_as("a", "", NULL));
	assert_false(ctl_config_text_is_stored_as("a", NULL, ""));
	assert_false(ctl_config_text_is_stored_as("a", "b, pg_leader", "pg_leader,b"));
	assert_true(ctl_config_text_is_stored_as(libraries, "b , \"pg_leader\", citus", "citus,pg_leader,b"));
	assert_true(ctl_config_text_is_stored_as(libraries, "b,$libdir/pg_leader", "$libdir/pg_leader,b"));
	assert_false(ctl_config_text_is_stored_as(libraries, "pg_leader,c,b", "pg_leader,b,c"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_file_means_what_it_looks_like),
		cmocka_unit_test(test_a_refusal_names_its_cause),
		cmocka_unit_test(test_no_rule_is_lost_when_a_file_is_cut_off),
		cmocka_unit_test(test_a_file_of_rules_is_checked_alike),
		cmocka_unit_test(test_only_libraries_are_stored_in_another_form),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
