/*-------------------------------------------------------------------------
 *
 * test_config_diff.c
 *		Unit tests of how "config edit" compares versions of the shared configuration.
 *
 * If this broke, an edit could overwrite somebody else's change, or apply something else than it has shown.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/config/config_diff.h"
#include "lib/stringinfo.h"
#include "titled_rows.h"

#define RULES(lines)	"[pg_hba.conf]\n" lines "[end]\n"
#define LDAP(password)	"host all all all ldap ldapbindpasswd=" password "\n"

static CtlSetting *
parse(const char *text)
{
	CtlSetting *settings;

	assert_null(ctl_config_text_parse(text, strlen(text), &settings).phrase);
	return settings;
}

static const char *
difference(const char *former, const char *future, bool is_for_screen)
{
	return ctl_config_diff_format(parse(former), ctl_config_diff_find(parse(former), parse(future)), is_for_screen);
}

static void
test_the_difference_has_what_changes(void **state)
{
	static const struct
	{
		const char *title;
		const char *former;
		const char *future;
		const char *expected;
	}			rows[] = {
		ROW("order, case, quotes and comments are no change", "a = '1'\nb = '2'\n", "B 2 # two\na=1", ""),
		ROW("a value is replaced", "a = 1\nb = 2\n", "a = 1\nb = 3\n", "- b = '2'\n+ b = '3'\n"),
		ROW("a setting is removed, and one is added", "a = 1\n", "b = 1\n", "- a = '1'\n+ b = '1'\n"),
		ROW("an empty value is not a removal", "a = 1\n", "a = ''\n", "- a = '1'\n+ a = ''\n"),
		ROW("the same rules are not shown", RULES("r\n"), "a = 1\n" RULES("r\n"), "+ a = '1'\n"),
		ROW("the first rules come with their markers", "", RULES("r\n"), "+ [pg_hba.conf]\n+ r\n+ [end]\n"),
		ROW("removed rules come after the settings", RULES("r\n"), "a = 1\n",
			"+ a = '1'\n- [pg_hba.conf]\n- r\n- [end]\n"),
		ROW("a new rule is shown among its neighbors",
			RULES("a\nb\nc\nd\ne\nf\n"), RULES("a\nb\nc\nnew\nd\ne\nf\n"), "  ...\n  b\n  c\n+ new\n  d\n  e\n  ...\n"),
		ROW("a rule that is moved is a change", RULES("a\nb\nc\n"), RULES("c\na\nb\n"),
			"  [pg_hba.conf]\n+ c\n  a\n  b\n- c\n  [end]\n"),
		ROW("one of two equal rules is removed", RULES("a\na\n"), RULES("a\n"), "  [pg_hba.conf]\n  a\n- a\n  [end]\n"),
		ROW("a control character is escaped", "", "a = '\x1B[2J'\n", "+ a = '\\x1B[2J'\n")
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		CtlSetting *former = parse(rows[i].former);
		CtlSetting *future = parse(rows[i].future);

		assert_string_equal(difference(rows[i].former, rows[i].future, true), rows[i].expected);
		assert_null(ctl_config_diff_find(ctl_config_diff_apply(former, ctl_config_diff_find(former, future)), future));
	}
}

static void
test_only_the_file_gets_a_password(void **state)
{
	const char *shown = difference(RULES(LDAP("hush1")), RULES(LDAP("hush2")), true);

	assert_non_null(strstr(shown, "+ host all all all ldap "));
	assert_null(strstr(shown, "hush"));
	assert_non_null(strstr(difference(RULES(LDAP("hush1")), RULES(LDAP("hush2")), false), "+ " LDAP("hush2")));
}

/* Returns rules of which only the one in the middle is the same for each prefix. */
static const char *
many_rules(const char *prefix, int count)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int i = 0; i < count; i++)
		appendStringInfo(&text, "%s%d\n", i == count / 2 ? "same" : prefix, i);
	return psprintf(RULES("%s"), text.data);
}

static void
test_too_many_rules_are_shown_as_replaced(void **state)
{
	const char *shown = difference(many_rules("a", 2049), many_rules("b", 2049), true);

	assert_non_null(strstr(shown, "\n- same1024\n"));
	assert_non_null(strstr(shown, "\n+ same1024\n"));
	assert_non_null(strstr(difference(many_rules("a", 2048), many_rules("b", 2048), true), "\n  same1024\n"));
}

static void
test_a_conflict_is_another_change_of_the_same_setting(void **state)
{
	static const struct
	{
		const char *title;
		const char *original;
		const char *edited;
		const char *present;
		const char *expected;
	}			rows[] = {
		ROW("nobody else has changed anything", "a = 1", "a = 2", "a = 1", ""),
		ROW("other settings may change, come and go", "a = 1\nb = 1\nc = 1", "a = 2\nb = 1\nc = 1",
			"a = 1\nb = 2\nd = 1", ""),
		ROW("both have set the same value", "a = 1", "a = 2", "a = 2", ""),
		ROW("both have removed the setting", "a = 1", "", "", ""),
		ROW("both have set other values", "a = 1\nb = 1", "a = 2\nb = 2", "a = 3\nb = 1", "- a = '1'\n+ a = '3'\n"),
		ROW("both have added the setting", "", "a = 2", "a = 3", "+ a = '3'\n"),
		ROW("the edit would remove a new value", "a = 1", "", "a = 3", "- a = '1'\n+ a = '3'\n"),
		ROW("the edit would bring back a removed setting", "a = 1", "a = 2", "", "- a = '1'\n"),
		ROW("the rules may change beside a setting", RULES("r\n"), "a = 1\n" RULES("r\n"), RULES("s\n"), ""),
		ROW("both have changed the rules", RULES("r\n"), RULES("q\nr\n"), RULES("r\ns\n"),
			"  [pg_hba.conf]\n  r\n+ s\n  [end]\n")
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		CtlSetting *original = parse(rows[i].original);
		CtlSetting *changes = ctl_config_diff_find(original, parse(rows[i].edited));
		CtlSetting *conflicts = ctl_config_diff_conflicts(original, changes, parse(rows[i].present));

		assert_string_equal(ctl_config_diff_format(original, conflicts, false), rows[i].expected);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_the_difference_has_what_changes),
		cmocka_unit_test(test_only_the_file_gets_a_password),
		cmocka_unit_test(test_too_many_rules_are_shown_as_replaced),
		TABLE_TEST(test_a_conflict_is_another_change_of_the_same_setting),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
