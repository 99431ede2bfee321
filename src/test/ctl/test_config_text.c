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

#include "bin/config/config_text.h"
#include "titled_rows.h"

#define RULES		"[pg_hba.conf]\nlocal all all peer\n[end]\n"
#define CLEAN		"work_mem = '16MB'\nport = '5'\n\n" RULES

#define NBSP		"\xC2\xA0"
#define BOM			"\xEF\xBB\xBF"
#define CURLY		"\xE2\x80\x99"

typedef struct TextCase
{
	const char *title;
	const char *bytes;
	size_t		length;
	const char *expected;
} TextCase;

#define CASE(title, bytes, expected) {title, bytes, sizeof(bytes) - 1, expected}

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
		CASE("a clean file stays as it is",
			 CLEAN, CLEAN),
		CASE("a byte order mark is passed over",
			 BOM CLEAN, CLEAN),
		CASE("lines may end as on Windows, and the equals sign is optional",
			 "work_mem=16MB\r\nport 5\r\n[pg_hba.conf]\r\nlocal all all peer\r\n[end]\r\n", CLEAN),
		CASE("the last line needs no line break",
			 "work_mem=16MB\nport=5\n[pg_hba.conf]\nlocal all all peer\n[end]", CLEAN),
		CASE("spaces, letter case, comments and continued lines change nothing",
			 "\n\t Work_Mem\t= 16MB # it's" NBSP "\xE9\n [PG_HBA.CONF] # a\nlocal all \\\nall peer\n[end] \nport'5'\r",
			 CLEAN),
		CASE("a setting may be repeated with the same value",
			 "work_mem = 16MB\nport = 5\nWORK_MEM = '16MB'\n" RULES, CLEAN),
		CASE("a file may have only rules",
			 RULES, RULES),
		CASE("a file may be empty",
			 "", ""),
		CASE("a file may have only a comment",
			 BOM "# nothing\n", ""),
		CASE("a value may be empty",
			 "a.b = ''", "a.b = ''\n"),
		CASE("quotes, escapes and a number sign in a value keep their meaning",
			 "a.b = 'it''s # \\101\\\\' # c", "a.b = 'it''s # A\\\\'\n"),
		CASE("a quoted value may have typographic characters",
			 "a.b = '\\'" NBSP CURLY "'", "a.b = '" "''" NBSP CURLY "'\n")
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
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
		CASE("little-endian UTF-16 is recognized by its mark",
			 "\xFF\xFEx\0=\0y\0", "0 is in UTF-16*"),
		CASE("big-endian UTF-16 is recognized by its mark",
			 "\xFE\xFF\0x\0=\0y", "0 is in UTF-16*"),
		CASE("little-endian UTF-16 is recognized without a mark",
			 "x\0=\0y\0", "0 is in UTF-16*"),
		CASE("big-endian UTF-16 is recognized without a mark",
			 "\0x\0=\0y", "0 is in UTF-16*"),
		CASE("a zero byte does not hide the rest of the file",
			 "a = 1\n\0b = 2\n", "2 contains a zero byte"),
		CASE("a zero byte is refused in a comment too",
			 "a = 1\n# b\0\n", "2 contains a zero byte"),
		CASE("a file of zeros is not taken for UTF-16",
			 "\0\0\0\0\0\0", "1 contains a zero byte"),
		CASE("a lone carriage return does not let a comment swallow a setting",
			 "# a\rb = 2\r", "1 ends with a carriage return alone"),
		CASE("a non-breaking space before a value is refused",
			 "a = 1\nb =" NBSP "2\n", "2 contains a non-breaking space (U+00A0)"),
		CASE("a non-breaking space after a value is refused",
			 "a = '1'" NBSP "\n", "1 contains a non-breaking space*"),
		CASE("curly quotes are refused",
			 "a = " CURLY "1" CURLY "\n", "1 contains a curly quote (U+2019)"),
		CASE("a typographic dash is not taken for a minus sign",
			 "a = \xE2\x80\x93" "1\n", "1 contains a typographic dash*"),
		CASE("a byte order mark within the file is refused",
			 "a = 1\n" BOM "b = 2\n", "2 contains a byte order mark*"),
		CASE("a control character is refused",
			 "a = 1\n\x1A", "2 contains a control character*"),
		CASE("a value in Latin-1 is refused",
			 "a = 'caf\xE9'\n", "1 is not in UTF-8"),
		CASE("an escape that gives invalid UTF-8 is refused",
			 "a = '\\351'\n", "1 has an escape*"),
		CASE("an escape that gives a line break is refused",
			 "a = 'C:\\new'\n", "1 has an escape*"),
		CASE("a setting cannot have two values",
			 "a = 1\nb = 2\nA = 3\n", "3 sets \"a\" again*"),
		CASE("an unclosed quote is refused",
			 "a = '16", "1 has a quoted value that does not end"),
		CASE("a comment is no value",
			 "a = # b", "1 has no value for \"a\""),
		CASE("a line that is cut off within the name is refused",
			 "work_m", "1 has no value for \"work_m\""),
		CASE("double quotes do not quote a value",
			 "a = \"b\"", "1 has a value that is not quoted*"),
		CASE("a list has to be quoted",
			 "a = b,c", "1 has a value that is not quoted*"),
		CASE("a semicolon after the value is refused",
			 "a = 'b';", "1 has a value that is not quoted*"),
		CASE("a colon is no equals sign",
			 "a: b", "1 is not of the form*"),
		CASE("a value without a name is refused",
			 "= b", "1 is not of the form*"),
		CASE("a rule outside its section is refused",
			 "local all all peer", "1 is not of the form*"),
		CASE("the rules cannot be given as a setting",
			 "pg_hba.conf = 'local all all peer'", "1 is not of the form*"),
		CASE("the end of a section that has not begun is refused",
			 "[end]", "1 is not of the form*"),
		CASE("an include is refused",
			 "include 'other.conf'", "1 includes another file*"),
		CASE("rules without the end of their section are refused",
			 "a = 1\n[pg_hba.conf]\nlocal all all peer\n", "2 begins rules that no line*"),
		CASE("a second section of rules is refused",
			 RULES RULES, "4 begins a second section*"),
		CASE("a section within a section is refused",
			 "[pg_hba.conf]\n" RULES, "2 begins a second section*"),
		CASE("a fault in a rule is reported with its line in the whole file",
			 "a = 1\n[pg_hba.conf]\n\nlocal all" NBSP "all peer\n[end]\n", "4 contains a non-breaking space*")
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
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
		CASE("a file of rules may be saved as on Windows",
			 BOM "local all all peer\r\nlocal all b peer", "local all all peer\nlocal all b peer\n"),
		CASE("quoted names and comments may have unusual characters",
			 "local all \"#" NBSP CURLY "\" peer # " CURLY "\xE9\n",
			 "local all \"#" NBSP CURLY "\" peer # " CURLY "?\n")
	};
	static const TextCase refused[] = {
		CASE("a zero byte does not hide a later rule",
			 "local all all peer\n\0local all b reject\n", "2 contains a zero byte"),
		CASE("rules in UTF-16 are refused",
			 "\xFF\xFEl\0o\0", "0 is in UTF-16*"),
		CASE("a lone carriage return does not let a comment swallow a rule",
			 "# a\rlocal all all peer\r", "1 ends with a carriage return alone"),
		CASE("a non-breaking space in a rule is refused",
			 "\nlocal all b" NBSP " reject\n", "2 contains a non-breaking space*"),
		CASE("curly quotes in a rule are refused",
			 "local all " CURLY "b" CURLY " reject\n", "1 contains a curly quote*"),
		CASE("a name in Latin-1 is refused",
			 "local all \"caf\xE9\" peer\n", "1 is not in UTF-8")
	};
	const char *rules;

	for (size_t i = 0; BEGIN_ROW(accepted, i); i++)
	{
		assert_null(ctl_config_text_parse_rules(accepted[i].bytes, accepted[i].length, &rules).phrase);
		assert_string_equal(rules, accepted[i].expected);
	}
	for (size_t i = 0; BEGIN_ROW(refused, i); i++)
		check_error(&refused[i], ctl_config_text_parse_rules(refused[i].bytes, refused[i].length, &rules));
}

static void
test_only_libraries_are_stored_in_another_form(void **state)
{
	const char *libraries = "shared_preload_libraries";

	assert_true(ctl_config_text_is_stored_as("a", "1", "1"));
	assert_true(ctl_config_text_is_stored_as("a", NULL, NULL));
	assert_true(ctl_config_text_is_stored_as("pg_leader.http_address", "8008", "8008"));
	assert_false(ctl_config_text_is_stored_as("pg_leader.http_address", "8008", "*:8008"));
	assert_true(ctl_config_text_is_stored_as("pg_leader.http_address", "off", ""));
	assert_true(ctl_config_text_is_stored_as("pg_leader.http_address", "", ""));
	assert_false(ctl_config_text_is_stored_as("pg_leader.http_address", "localhost:8008", "*:8008"));
	assert_false(ctl_config_text_is_stored_as("a", "8008", "*:8008"));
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
		TABLE_TEST(test_a_file_means_what_it_looks_like),
		TABLE_TEST(test_a_refusal_names_its_cause),
		cmocka_unit_test(test_no_rule_is_lost_when_a_file_is_cut_off),
		TABLE_TEST(test_a_file_of_rules_is_checked_alike),
		cmocka_unit_test(test_only_libraries_are_stored_in_another_form),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
