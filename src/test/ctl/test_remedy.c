/*-------------------------------------------------------------------------
 *
 * test_remedy.c
 *		Unit tests of the rows of findings and actions, and of the words that are made from them.
 *
 * If this broke, a remedy would name a command that fails where it is read, or would show its notation.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "bin/usage/syntax.h"
#include "common/remedy.h"

static const RemedyPlace debian = {
	.unit = "postgresql@15-main",
	.own = {"node 0", "db0", "host0", 5432, 5433},
	.other = {"node 1", "db1", "host1", 6432, 6433}
};

static const RemedyPlace container = {.is_container = true};

static void
assert_words(FindingAction action, const RemedyPlace *place, const char *part, bool is_wanted)
{
	Finding		finding = {.action = action,.next_action = ACTION_NONE};
	char	   *words = remedy_text(&finding, place);

	if ((strstr(words, part) != NULL) != is_wanted)
		fail_msg("%s, and \"%s\": %s", remedy_action_name(action), part, words);
	pfree(words);
}

static void
test_each_action_suits_each_place(void **state)
{
	static const char *const of_hosts[] = {"sudo", "pg_ctl", "pg_leaderctl setup", "reinit", "pg_leaderctl leave"};
	static const char *const unfilled[] = {"{", "}", "pg_ctl", "THIS_", "OTHER_", " NODE", "=NODE"};

	for (FindingAction action = 0; action < FINDING_ACTIONS; action++)
	{
		if (!remedy_action_name(action))
			continue;
		assert_int_equal(remedy_action_named(remedy_action_name(action)), action);
		for (size_t i = 0; i < lengthof(of_hosts); i++)
			assert_words(action, &container, of_hosts[i], false);
		for (size_t i = 0; i < lengthof(unfilled); i++)
			assert_words(action, &debian, unfilled[i], false);
	}
	assert_int_equal(remedy_action_named("of_a_later_version"), ACTION_NONE);
}

static void
test_words_follow_the_place(void **state)
{
	assert_words(ACTION_START_SERVER, NULL, "with the command that \"pg_leaderctl list\" prints on its host.", true);
	assert_words(ACTION_START_SERVER, &debian, "with \"sudo systemctl start postgresql@15-main\" on its", true);
	assert_words(ACTION_START_SERVER, &container, "Start its container.  If", true);
	assert_words(ACTION_OPEN_TCP_PORT, NULL, "TCP port on that node for this node", true);
	assert_words(ACTION_OPEN_TCP_PORT, &debian, "Open TCP port 6432 on node 1 for node 0", true);
	assert_words(ACTION_OPEN_TCP_PORT, &debian, "-s host0 --dport 6432 ", true);
	assert_words(ACTION_CORRECT_HOST_NAME, NULL, "make its host name lead there", true);
	assert_words(ACTION_CORRECT_HOST_NAME, &debian, "make the name host1 lead there", true);
}

static void
test_only_its_own_host_has_the_command_of_a_server(void **state)
{
	RemedyPlace place = {.start_command = "C"};

	for (FindingAction action = 0; action < FINDING_ACTIONS; action++)
	{
		if (action == ACTION_NONE)
			continue;
		assert_words(action, NULL, "pg_ctl start", false);
		assert_words(action, NULL, "pg_ctl stop\"", false);
	}
	assert_words(ACTION_START_SERVERS, &place, "with \"C\" on this host, and any others with the command", true);
	place.other = debian.other;
	assert_words(ACTION_START_SERVER, &place, "\"C\"", false);
	place.other.start_command = "C";
	assert_words(ACTION_START_SERVER, &place, "Start its server, with \"C\" on its host.", true);
}

static const CtlCommand *reader;

static bool
takes(const CtlCommand *command, const char *name)
{
	for (const CtlOption *option = ctl_syntax_options; option->name; option++)
	{
		if (strcmp(option->name, name) == 0 || (name[1] == '\0' && option->code == name[0]))
			return ctl_syntax_takes(command, option);
	}
	return false;
}

static bool
reader_takes(const char *name)
{
	return takes(reader, name);
}

static char *
words_for(FindingAction action, const char *command)
{
	Finding		finding = {.action = action,.next_action = ACTION_NONE};
	RemedyPlace place = {.is_container = strcmp(command, "run") == 0,.takes_option = reader_takes};

	reader = ctl_syntax_find_command(command);
	return remedy_text(&finding, &place);
}

/* Fails if the text has an option that the command does not take. */
static void
assert_options(const char *text, const CtlCommand *command, const char *words)
{
	for (const char *blank = text; (blank = strstr(blank, " -")) != NULL; blank++)
	{
		const char *name = blank + strspn(blank, " -");

		if (!takes(command, pnstrdup(name, strspn(name, "abcdefghijklmnopqrstuvwxyzDU-"))))
			fail_msg("\"%s\" lacks an option of: %s", command->name, words);
	}
}

static void
test_each_quoted_command_exists_with_its_options(void **state)
{
	static const char opening[] = "\"pg_leaderctl ";

	for (FindingAction action = 0; action < FINDING_ACTIONS; action++)
	{
		const char *words = action == ACTION_NONE || action == HINT_SEE_HELP ? "" : words_for(action, "setup");

		for (const char *quote = words; (quote = strstr(quote, opening)) != NULL; quote++)
		{
			const char *line = quote + strlen(opening);
			const CtlCommand *command = ctl_syntax_find_command(pnstrdup(line, strcspn(line, " \"")));

			if (command)
				assert_options(pnstrdup(line, strcspn(line, "\"")), command, words);
			else if (strncmp(line, "--version", strlen("--version")) != 0)
				fail_msg("no such command should be taught: %s", words);
		}
	}
}

/* The code that prints these is shared, and each has once lost its advice with a command that lacked an option. */
static void
test_a_hint_suits_the_command(void **state)
{
	static const struct
	{
		FindingAction hint;
		const char *command;
		const char *advice;
	}			rows[] = {

		{HINT_OPEN_UDP_PORTS_OR_READDRESS, "run", "Open the UDP ports"},
		{HINT_OPEN_UDP_PORTS_OR_READDRESS, "setup", "with --address."},
		{HINT_OPEN_UDP_PORTS_OR_READDRESS, "setup", "in --nodes too"},
		{HINT_MATCH_CERTIFICATE, "run", "--sslrootcert"},
		{HINT_REPLACE_DATA, "run", "empty volume"},
		{HINT_REPLACE_DATA, "setup", "--replace-data"},
		{HINT_FREE_UDP_PORT, "run", "Stop the program that has it."},
		{HINT_FREE_UDP_PORT, "recover", "choose another one with --udp-port."},
		{HINT_REACH_OR_NAME_OTHER_NODE, "upgrade", "its TCP port is open."},
		{HINT_REACH_OR_NAME_OTHER_NODE, "leave", "Option -h"}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		const char *words = words_for(rows[i].hint, rows[i].command);

		if (!strstr(words, rows[i].advice))
			fail_msg("no \"%s\" for \"%s\": %s", rows[i].advice, rows[i].command, words);
		assert_options(words, reader, words);
	}
}

static void
test_a_risky_step_is_conditional(void **state)
{
	assert_words(ACTION_ALTER_ADDRESS, &debian, "has moved to that address.  Only then run \"pg_leaderctl alter db1 ",
				 true);
	assert_words(ACTION_REPLACE_STRANGER, &debian, "Only if that server is in another cluster", true);
	assert_words(ACTION_REPLACE_STRANGER, &debian, "does not belong in this cluster, run \"pg_leaderctl remove db1\"",
				 true);
	assert_words(ACTION_IDENTIFY_STRANGER, &debian, "discard", false);
}

static void
test_an_argument_is_not_notation(void **state)
{
	Finding		finding = {.action = ACTION_TOLD,.next_action = ACTION_RESUME,.argument = "[a|b] {this node}."};
	char	   *words = remedy_text(&finding, &debian);

	assert_string_equal(words, "[a|b] {this node}.  Run \"pg_leaderctl resume\".");
	pfree(words);
}

/* A missing entry of a table would be 0, which is the action of the first code. */
static void
test_each_failure_has_a_class_and_actions(void **state)
{
	assert_null(login_failure_class(LOGIN_FAILURE_NONE));
	for (LoginFailure failure = LOGIN_FAILURE_NETWORK; failure < LOGIN_FAILURES; failure++)
	{
		const char *class = login_failure_class(failure);

		assert_string_equal(login_failure_class(login_failure_of_class(class)), class);
		assert_int_not_equal(remedy_for_replication(failure), 0);
		assert_int_not_equal(remedy_for_client(failure), 0);
	}
	assert_int_equal(remedy_for_rewind(LOGIN_FAILURE_NO_RULE), ACTION_ADMIT_REWIND);
	assert_int_equal(remedy_for_rewind(LOGIN_FAILURE_FULL), ACTION_END_SESSIONS);
	assert_int_equal(remedy_for_rewind(LOGIN_FAILURE_TLS), ACTION_CHECK_CERTIFICATES);
}

static void
test_each_topic_has_one_usual_code(void **state)
{
	for (NoteTopic topic = 0; topic < NOTE_TOPICS; topic++)
	{
		int			count = 0;

		for (FindingCode code = 0; code < FINDING_CODES; code++)
			count += (finding_kinds[code].topics & TOPIC(topic)) != 0;
		assert_int_equal(count, 1);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_action_suits_each_place),
		cmocka_unit_test(test_words_follow_the_place),
		cmocka_unit_test(test_only_its_own_host_has_the_command_of_a_server),
		cmocka_unit_test(test_each_quoted_command_exists_with_its_options),
		cmocka_unit_test(test_a_hint_suits_the_command),
		cmocka_unit_test(test_a_risky_step_is_conditional),
		cmocka_unit_test(test_an_argument_is_not_notation),
		cmocka_unit_test(test_each_failure_has_a_class_and_actions),
		cmocka_unit_test(test_each_topic_has_one_usual_code),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
