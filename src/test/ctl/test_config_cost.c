/*-------------------------------------------------------------------------
 *
 * test_config_cost.c
 *		Unit tests of what a change of the shared configuration is foreseen to cost.
 *
 * If this broke, "config apply" could end the archiving of WAL without a word.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/config/config_cost.h"
#include "titled_rows.h"

#define ARCHIVES	"archive_mode=on,archive_command=push"
#define HOOK		"pg_leader.on_leader_change"
#define HTTP		"pg_leader.http_address"
#define SSL			"pg_leader.http_ssl"

/* Converts a list such as "a=1,b", in which b is removed. */
static CtlSetting *
settings_of(const char *text)
{
	CtlSetting *settings = NULL;

	for (char *rest = text ? pg_strdup(text) : NULL; rest;)
	{
		char	   *value = strsep(&rest, ",");
		const char *name = strsep(&value, "=");

		ctl_setting_put(&settings, name, value);
	}
	return settings;
}

static void
test_costs(void **state)
{
	static const struct
	{
		const char *title;
		const char *present;
		const char *changes;
		int			cost;
		const char *yielding;
		const char *overriding;
	}			rows[] = {
		ROW("the removal of archive_mode ends archiving",
			ARCHIVES, "archive_mode", CONFIG_COST_ARCHIVE),
		ROW("so does turning it off, in any spelling",
			ARCHIVES, "Archive_Mode=False", CONFIG_COST_ARCHIVE),
		ROW("so does the removal of the command",
			ARCHIVES, "archive_command", CONFIG_COST_ARCHIVE),
		ROW("so does a command that does nothing",
			ARCHIVES, "archive_command=/bin/true", CONFIG_COST_ARCHIVE),
		ROW("so does the removal of the library",
			"archive_mode=on,archive_library=a", "archive_library", CONFIG_COST_ARCHIVE),
		ROW("another mode or command does not",
			ARCHIVES, "archive_mode=always,archive_command=copy"),
		ROW("a library can replace the command",
			ARCHIVES, "archive_command,archive_library=a"),
		ROW("what was not archived loses nothing",
			"archive_command=push", "archive_command"),
		ROW("a node's own values take the place of removed ones",
			ARCHIVES, "archive_mode,archive_command", 0, ARCHIVES),
		ROW("a shared value ends what the node's own has begun",
			NULL, "archive_mode=off", CONFIG_COST_ARCHIVE, ARCHIVES),
		ROW("it does not if the node overrides it",
			NULL, "archive_mode=off", 0, NULL, ARCHIVES),
		ROW("commits lose their quorum",
			NULL, "pg_leader.commit_quorum=off", CONFIG_COST_QUORUM),
		ROW("commits get their quorum back",
			"pg_leader.commit_quorum=off", "pg_leader.commit_quorum"),
		ROW("the hook is removed",
			HOOK "=move", HOOK, CONFIG_COST_HOOK),
		ROW("the hook is replaced",
			HOOK "=move", HOOK "=point"),
		ROW("the removal of the HTTP address ends the endpoint",
			HTTP "=*:8008", HTTP, CONFIG_COST_HTTP),
		ROW("it does not if the node has the same address of its own",
			HTTP "=*:8008", HTTP, 0, HTTP "=*:8008"),
		ROW("a shared \"off\" ends the node's own endpoint",
			NULL, HTTP "=off", CONFIG_COST_HTTP, HTTP "=h1:8008"),
		ROW("a shared port replaces the node's own address",
			NULL, HTTP "=8008", CONFIG_COST_ADDRESS, HTTP "=h1:8008"),
		ROW("it does not if the node overrides the port",
			NULL, HTTP "=8008", 0, NULL, HTTP "=h1:8008"),
		ROW("a bare port takes the endpoint from the host's other addresses",
			NULL, HTTP "=8008", CONFIG_COST_ADDRESS, HTTP "=*:8008"),
		ROW("the same address costs nothing",
			NULL, HTTP "=*:8008", 0, HTTP "=*:8008"),
		ROW("nor does a first endpoint",
			NULL, HTTP "=8008"),
		ROW("TLS ends the endpoint for its present clients",
			HTTP "=*:8008", SSL "=on", CONFIG_COST_SSL),
		ROW("so does its removal",
			HTTP "=*:8008," SSL "=on", SSL, CONFIG_COST_SSL),
		ROW("and a demand for their certificates",
			HTTP "=*:8008," SSL "=on", SSL "=verify-ca", CONFIG_COST_SSL),
		ROW("the end of that demand costs nothing",
			HTTP "=*:8008," SSL "=verify-ca", SSL "=on"),
		ROW("nor does TLS for a first endpoint",
			NULL, HTTP "=8008," SSL "=on"),
		ROW("one change can end several things",
			ARCHIVES "," HOOK "=move", "archive_mode," HOOK "=", CONFIG_COST_ARCHIVE | CONFIG_COST_HOOK)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		const CtlOwnSettings own = {settings_of(rows[i].yielding), settings_of(rows[i].overriding)};

		assert_int_equal(ctl_config_cost_judge(&own, settings_of(rows[i].present), settings_of(rows[i].changes)),
						 rows[i].cost);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_costs)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
