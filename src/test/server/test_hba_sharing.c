/*-------------------------------------------------------------------------
 *
 * test_hba_sharing.c
 *		Unit tests of what a node's pg_hba.conf becomes with the shared rules.
 *
 * If this broke, sharing the rules would admit or lock out clients without a word, or a log would show a password.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/hba_files.h"
#include "common/hba_sharing.h"
#include "common/shared_config.h"

#define NODES		"host  replication,postgres  pgleader  all  scram-sha-256\n"
#define TOP			NODE_RULES_HEADING NODES
#define LOCAL		"local all all peer\n"
#define ADMIT		"host all app 10.0.0.1/32 trust\n"
#define REJECT		"host all app all reject\n"
#define REPORT		"host all report 10.0.0.0/24 md5\n"
#define FORMER		"host all former 10.0.0.0/24 trust\n"
#define CLOSE		"host all all all reject\n"

#define ENCLOSED(rules)		SHARED_HBA_BEGIN SHARED_HBA_NOTICE rules SHARED_HBA_END
#define ENCLOSED_BY_0_4(rules) SHARED_HBA_BEGIN rules SHARED_HBA_END

/* The functions leave their memory to a context, or to the end of the program. */
const char *__asan_default_options(void);
const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static char *
compose(const char *present, const char *last, const char *shared)
{
	HbaNode		node = {present, last, "pgleader"};

	return hba_sharing_compose(&node, shared);
}

static char *
changes(const char *present, const char *future, const char *former)
{
	HbaNode		node = {present, "", "pgleader"};
	char	   *text = "";

	for (const HbaChange *change = hba_sharing_compare(&node, future, former); change != NULL; change = change->next)
		text = psprintf("%s%s\n", text, hba_sharing_describe(change));
	return text;
}

/* The rules alone, in their order. */
static char *
meaning(const char *text)
{
	HbaRules	rules = hba_rules_parse(text);
	char	   *keys = "";

	for (int i = 0; i < rules.count; i++)
		keys = psprintf("%s%s", keys, rules.lines[i].key != NULL ? rules.lines[i].key : "");
	return keys;
}

static void
test_equal_rules(void **state)
{
	static const char *const spellings[] = {
		"\thost\tall\tapp\t10.0.0.1/32\ttrust  # why\r\n", "host all \\\r\n app 10.0.0.1/32 trust",
		"host all \"app\" 10.0.0.1 255.255.255.255 trust\n"
	};
	static const char *const others[] = {
		"host \"all\" app 10.0.0.1/32 trust\n", "host all app 10.0.0.1/31 trust\n", "# a comment \\\n" ADMIT,
		"host all app 10.0.0.1/32 trust map=x\n", "host all,app 10.0.0.1/32 trust\n"
	};

	for (int i = 0; i < lengthof(spellings); i++)
		assert_string_equal(meaning(spellings[i]), meaning(ADMIT));
	for (int i = 0; i < lengthof(others); i++)
		assert_string_not_equal(meaning(others[i]), meaning(ADMIT));

	/* A malformed mask is not taken for one that admits all addresses. */
	assert_string_not_equal(meaning("host all app 10.0.0.1 255.x trust"), meaning("host all app 10.0.0.1/0 trust"));
}

static void
test_whose_order_matters(void **state)
{
	static const struct
	{
		const char *one;
		const char *other;
		bool		matters;
	}			cases[] = {
		{ADMIT, REJECT, true}, {ADMIT, REPORT, false}, {ADMIT, LOCAL, false}, {ADMIT, "host all all all trust", false},
		{ADMIT, "host all app 10.0.0.0/31 reject", true}, {ADMIT, "host all app 10.0.0.2/31 reject", false},
		{ADMIT, "host all app ::/0 reject", false}, {ADMIT, "host all app db.example reject", true},
		{ADMIT, "host all +staff all reject", true}, {ADMIT, "host all \"+staff\" all reject", false},
		{ADMIT, "host all a, app all reject", true}, {ADMIT, "host all /^a all reject", true},
		{ADMIT, "host all @names all reject", true}, {ADMIT, "host replication app all reject", false},
		{ADMIT, "include other.conf", true}, {ADMIT, "hostssl all app all cert", true},
		{"hostnossl all app all reject", "hostssl all app all cert", false},
		{"host a app all reject", "host b app all md5", false},
		{"host a app all reject", "host sameuser app all md5", true}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		const HbaRule *one = hba_rules_parse(cases[i].one).lines;
		const HbaRule *other = hba_rules_parse(cases[i].other).lines;

		if (hba_rules_conflict(one, other) != cases[i].matters || hba_rules_conflict(other, one) != cases[i].matters)
			fail_msg("\"%s\" and \"%s\"", one->text, other->text);
	}
}

static void
test_first_sharing_keeps_the_order(void **state)
{
	const char *present = ADMIT REJECT TOP LOCAL;
	const char *future = compose(present, "", ADMIT REJECT LOCAL);
	HbaNode		old = {present, "", "pgleader", true};

	assert_string_equal(future, TOP "\n" ENCLOSED(ADMIT REJECT LOCAL));
	assert_string_equal(changes(present, future, present), "");
	assert_string_equal(changes(present, hba_sharing_compose(&old, ADMIT REJECT LOCAL), present),
						"puts line 2, \"host all app all reject\","
						" before line 1, \"host all app 10.0.0.1/32 trust\"\n");
}

static void
test_first_sharing_keeps_what_rejects_the_nodes(void **state)
{
	const char *present = "host all all 10.0.0.0/24 md5\n" CLOSE TOP LOCAL;
	const char *future = compose(present, "", "host all all 10.0.0.0/24 md5\n" CLOSE LOCAL);

	assert_string_equal(future, "host all pgleader 10.0.0.0/24 md5\nhost all pgleader all reject\n" TOP "\n"
						ENCLOSED("host all all 10.0.0.0/24 md5\n" CLOSE LOCAL));
	assert_string_equal(changes(present, future, present), "");

	/* A rejection that only this node has stays whole. */
	assert_string_equal(compose(REJECT TOP LOCAL, "", LOCAL), REJECT TOP "\n" ENCLOSED(LOCAL));

	/* Who belongs to a group is not known. */
	present = "host all +all all reject\n" TOP;
	assert_non_null(strstr(changes(present, compose(present, "", "host all +all all reject\n"), present),
						   "puts line 3"));
}

/* A rejection that only this node has must not get ahead of an earlier rule that admits the same login. */
static void
test_first_sharing_lets_no_rejection_overtake(void **state)
{
	assert_string_equal(compose(ADMIT REJECT TOP, "", ADMIT), TOP "\n" ENCLOSED(ADMIT));
	assert_string_equal(compose(REPORT REJECT TOP, "", REPORT), REJECT TOP "\n" ENCLOSED(REPORT));
}

static void
test_what_the_author_has_not_asked_for(void **state)
{
	const char *primary = TOP ADMIT REJECT FORMER;
	const char *future = compose(primary, "", ADMIT REJECT LOCAL);

	assert_string_equal(changes(primary, future, primary), "");
	assert_string_equal(changes(primary, compose(primary, "", REJECT ADMIT), primary), "");
	assert_string_equal(changes(TOP ADMIT REJECT FORMER REPORT, future, primary),
						"loses line 6, \"host all report 10.0.0.0/24 md5\"\n");
	assert_string_equal(changes(TOP ADMIT, future, primary), "gains \"host all app all reject\"\n");
	assert_string_equal(changes(TOP REJECT ADMIT, future, primary),
						"puts line 4, \"host all app 10.0.0.1/32 trust\","
						" before line 3, \"host all app all reject\"\n");
	assert_string_equal(changes(FORMER TOP ADMIT REJECT ADMIT, future, primary), "");
}

static void
test_file_of_0_4(void **state)
{
	const char *present = REJECT TOP "\n" ENCLOSED_BY_0_4(LOCAL FORMER) "# caf\xE9\r\n" REPORT;

	assert_string_equal(compose(present, present, LOCAL FORMER),
						REJECT TOP "\n" ENCLOSED(LOCAL FORMER) "# caf\xE9\r\n" REPORT);
	assert_string_equal(compose(present, "", LOCAL), REJECT TOP "\n" ENCLOSED(LOCAL) "# caf\xE9\r\n" REPORT);
}

static void
test_edits(void **state)
{
	const char *last = TOP ENCLOSED(LOCAL ADMIT);

	assert_string_equal(compose(TOP ENCLOSED(LOCAL REJECT ADMIT), last, LOCAL ADMIT), last);
	assert_string_equal(compose(TOP ENCLOSED(""), last, LOCAL ADMIT), last);
	assert_string_equal(compose(REJECT TOP ENCLOSED(LOCAL ADMIT), last, LOCAL ADMIT), REJECT TOP ENCLOSED(LOCAL ADMIT));

	/* A copy outside the sentinels is the node's own. */
	assert_string_equal(compose(TOP ENCLOSED(LOCAL ADMIT) ADMIT, last, LOCAL), TOP ENCLOSED(LOCAL) ADMIT);
}

/* The two sentinels take all places among the rules, in either order. */
static void
test_comments_may_stand_anywhere(void **state)
{
	static const char *const lines[] = {REJECT, NODES, LOCAL, FORMER, CLOSE, REPORT, ""};
	const char *last = REJECT TOP ENCLOSED(LOCAL FORMER CLOSE) REPORT;

	for (int begin = 0; begin < lengthof(lines); begin++)
	{
		for (int end = 0; end < lengthof(lines); end++)
		{
			char	   *present = "";

			for (int i = 0; i < lengthof(lines); i++)
				present = psprintf("%s%s%s%s", present, i == begin ? SHARED_HBA_BEGIN : "",
								   i == end ? SHARED_HBA_END : "", lines[i]);
			assert_string_equal(meaning(compose(present, last, LOCAL CLOSE)), meaning(REJECT NODES LOCAL CLOSE REPORT));
		}
	}
	assert_string_equal(compose(REJECT NODES LOCAL FORMER CLOSE REPORT, last, LOCAL FORMER CLOSE), last);
}

static void
test_sorted_file(void **state)
{
	const char *last = TOP ENCLOSED("# why\n" LOCAL FORMER CLOSE);

#define COMMENTS	NODE_RULES_HEADING ENCLOSED("# why\n")
#define RESPELLED	"host\treplication,postgres\tpgleader\tall\tscram-sha-256\n"
	assert_string_equal(compose(COMMENTS FORMER LOCAL CLOSE RESPELLED, last, "# why\n" LOCAL FORMER CLOSE), last);

	/* A new rule goes to the side where it means the same. */
	assert_string_equal(compose(COMMENTS NODES LOCAL FORMER REPORT CLOSE, last, LOCAL CLOSE),
						TOP REPORT ENCLOSED(LOCAL CLOSE));
	assert_string_equal(compose(COMMENTS NODES LOCAL FORMER CLOSE REPORT, last, LOCAL CLOSE),
						TOP ENCLOSED(LOCAL CLOSE) REPORT);

	/* It has no such side, or stands in for a shared rule. */
	assert_string_equal(compose(COMMENTS NODES LOCAL FORMER "host all former all md5\n" CLOSE, last, LOCAL),
						TOP ENCLOSED(LOCAL));
	assert_string_equal(compose(COMMENTS NODES "local all all trust\n" FORMER CLOSE, last, LOCAL), TOP ENCLOSED(LOCAL));

	/* On a node that has just joined. */
	assert_string_equal(compose(COMMENTS NODES LOCAL FORMER, "", "# why\n" LOCAL FORMER),
						TOP ENCLOSED("# why\n" LOCAL FORMER));
}

static void
test_sorted_file_keeps_own_comments(void **state)
{
	const char *last = TOP ENCLOSED("# why\n" LOCAL);
	const char *future = compose("# own\n# why \t\n" NODES LOCAL, last, LOCAL);

	assert_non_null(strstr(future, "# own\n"));
	assert_null(strstr(future, "# why"));
}

static void
test_replaced_file(void **state)
{
	const char *last = TOP ENCLOSED(LOCAL) REPORT;

	assert_string_equal(compose("local all all trust\n", last, LOCAL), last);
	assert_string_equal(compose("", last, LOCAL), last);
	assert_string_equal(compose(TOP LOCAL FORMER REPORT, last, LOCAL), last);
}

static void
test_end_of_sharing(void **state)
{
	HbaNode		node = {TOP ENCLOSED(LOCAL ADMIT), "", "pgleader"};

	assert_string_equal(hba_sharing_end(&node, REPORT TOP LOCAL), REPORT TOP LOCAL);
	assert_string_equal(hba_sharing_end(&node, LOCAL "host all pgleader all md5\n"), TOP LOCAL);
	assert_string_equal(hba_sharing_end(&node, ""), TOP LOCAL ADMIT);
}

static void
test_no_password_is_shown(void **state)
{
	static const char *const rules[] = {
		"host all all all ldap ldapbindpasswd=sesame", "host all all all ldapbindpasswd=sesame",
		"ldapbindpasswd=sesame",
		"host all all all ldap ldapbindpasswd=\"open sesame\"", "host all all all ldap ldapbindpasswd=open sesame",
		"host all all all ldap ldapbindpasswd= sesame", "local all all ldap ldapbindpaswd=open sesame=1",
		"host all all all radius \\\n radiussecrets=\"open,sesame\"",
		"host all all all radius radiussecrets=open,sesame"
	};

	for (int i = 0; i < lengthof(rules); i++)
	{
		const char *line = hba_rules_parse(rules[i]).lines->text;

		assert_null(strstr(hba_rules_show(hba_rules_parse(rules[i]).lines), "sesame"));
		assert_null(strstr(hba_rules_redact(psprintf("invalid: \"%s\"", line), rules[i]), "sesame"));
	}
	assert_string_equal(hba_rules_show(hba_rules_parse(rules[0]).lines), "host all all all ldap ...");
	assert_string_equal(hba_rules_redact("a name: a", "local all all ldap ldapbindpasswd=a ldapserver=name"),
						"******** name: ********");
	assert_string_equal(hba_rules_redact("the list \"\"a b\",\"c\"",
										 "local all all radius radiussecrets=\"\"\"a b\"\",\"\"c\""),
						"the list \"********\"");
	assert_true(hba_rules_has_password("# local all all ldap ldapbindpasswd=a"));
	assert_false(hba_rules_has_password("local all all password"));
}

static void
test_no_control_character_is_shown(void **state)
{
	assert_string_equal(hba_rules_show(hba_rules_parse("local\tall a\033b\177c peer").lines), "local all a b c peer");
}

/* A visitor for hba_files_walk() that appends the path to the string at "context", and returns a made-up text. */
static const char *
observe_visit(const char *path, bool is_directory, void *context)
{
	char	  **visited = context;

	*visited = psprintf("%s%s ", *visited, path);
	if (is_directory)
		return "a.conf\n.hidden.conf\nb.conf.old\nconf\n";
	if (strcmp(path, "/etc/hba") == 0)
		return "include one # two\ninclude_if_exists \"/a b\"\ninclude_dir ../d\nlocal include all,@users peer\n";
	if (strcmp(path, "/d/a.conf") == 0)
		return "local @bases @ peer\n# include three\n";
	return strcmp(path, "/o") == 0 ? "include o\n" : NULL;
}

static void
test_included_files(void **state)
{
	char	   *visited = "";

	hba_files_walk("/etc/hba", observe_visit, &visited);
	assert_string_equal(visited, "/etc/hba /etc/one /a b /d /d/a.conf /d/bases /etc/users ");

	/* A file that includes itself is followed for ten levels. */
	visited = "";
	hba_files_walk("/o", observe_visit, &visited);
	assert_string_equal(visited, "/o /o /o /o /o /o /o /o /o /o /o ");
}

static void
test_rules_that_may_ask_in_clear(void **state)
{
	static const struct
	{
		const char *rules;
		bool		may_ask;
	}			cases[] = {
		{NODES "host all all all ldap ldapserver=a\n", false},
		{"host all all all ldap ldapserver=a\n" NODES, true},
		{"host all all all trust\nhostssl all all all cert\nhost all all all md5\nhost all all all gss\n", false},
		{"host replication pgleader all password\n", true},
		{"host postgres +group all pam\n", true},
		{"host all @file all radius\n", true},
		{"local all all password\nhost all app all password\nhost shop all all password\n", false},
		{"include other.conf\n" NODES, true},
		{NODES "include other.conf\n", false},
		{"host replication,postgres pgleader 10.0.0.0/8 md5\nhost all all all pam\n", true},
		{"host replication pgleader all md5\nhost all all all pam\n", true},
		{"hostssl replication,postgres pgleader all md5\nhost all all all pam\n", true},
		{
			"hostssl replication,postgres pgleader all md5\nhostnossl replication,all pgleader all reject\n"
			"host all all all pam\n", false
		}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		if (hba_rules_may_ask_in_clear(hba_rules_parse(cases[i].rules), "pgleader") != cases[i].may_ask)
			fail_msg("wrong for %s", cases[i].rules);
	}
	assert_true(hba_rules_may_ask_in_clear(hba_rules_parse(NODES "host all app all password\n"), NULL));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_equal_rules),
		cmocka_unit_test(test_whose_order_matters),
		cmocka_unit_test(test_first_sharing_keeps_the_order),
		cmocka_unit_test(test_first_sharing_keeps_what_rejects_the_nodes),
		cmocka_unit_test(test_first_sharing_lets_no_rejection_overtake),
		cmocka_unit_test(test_what_the_author_has_not_asked_for),
		cmocka_unit_test(test_file_of_0_4),
		cmocka_unit_test(test_edits),
		cmocka_unit_test(test_comments_may_stand_anywhere),
		cmocka_unit_test(test_sorted_file),
		cmocka_unit_test(test_sorted_file_keeps_own_comments),
		cmocka_unit_test(test_replaced_file),
		cmocka_unit_test(test_end_of_sharing),
		cmocka_unit_test(test_no_password_is_shown),
		cmocka_unit_test(test_no_control_character_is_shown),
		cmocka_unit_test(test_rules_that_may_ask_in_clear),
		cmocka_unit_test(test_included_files)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
