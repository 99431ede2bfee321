/*-------------------------------------------------------------------------
 *
 * test_update.c
 *		Unit tests of what the options of a repeated "setup" do to shared values.
 *
 * If this broke, a command that a tool repeats would take back a change of "pg_leaderctl config".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#undef WITHOUT_HTTP
#include "bin/node/http_address.c"
#include "bin/server/plan.h"
#include "common/shared_config.h"
#include "host_fixture.h"

bool
ctl_address_can_listen(const char *host, int port)
{
	return !holds("port is taken");
}

void
ctl_setup_plan_secrets(const CtlSetup *setup)
{
}

/* Tells whether a file changes, and shows the node's own value of a setting and the one in force. */
static CtlExit
update(Ctl *ctl)
{
	CtlJoinFile file = {.tls = ""};
	CtlLocal   *found = ctl_local_find(ctl->local);
	CtlSetup	setup = {.ctl = ctl,.options = ctl->local,.local = found,.file = &file,.host = "h1"};
	const char *name = fact("name", "work_mem");
	const char *own;

	if (holds("own file is public"))
		assert_true(chmod(on_host("."), 0755) == 0 && chmod(on_host("data"), 0755) == 0 &&
					chmod(on_host("data/" OWN_CONFIG_FILE), 0644) == 0 &&
					chmod(on_host("data/postgresql.auto.conf"), 0600) == 0);
	setup.pg_port = ctl_postmaster_port(setup.local);
	setup.udp_port = ctl_identity_udp_port(setup.local);
	ctl_http_choose_address(&setup, NULL);
	ctl_setup_update(&setup);
	own = ctl_editor_get_own(ctl_local_editor(setup.local), name);
	printf("<%s, own %s, %s in force>", ctl_plan_is_idle() ? "idle" : "changed", own ? own : "unset",
		   ctl_editor_get(ctl_local_editor(setup.local), name, "none"));
	return CTL_YES;
}

#define OWN(text)		"create data/" OWN_CONFIG_FILE " with text " text "\ninclude_if_exists '" SHARED_CONFIG_FILE "'"
#define SHARED(text)	"create data/" SHARED_CONFIG_FILE " with text " text
#define HTTP(port)		HTTP_SETTING " = 'h1:" port "'"
#define HTTP_OPTION		"name=" HTTP_SETTING, "--http-address=h1:8008"

static void
test_repeated_option(void **state)
{
	static const char *const node[] = {
		"create data/PG_VERSION", "create data/postgresql.conf with text include '" OWN_CONFIG_FILE "'\n", OWN(""), NULL
	};
	static const Case cases[] = {
		CASE("an option that equals the shared value is recorded",
			 "done: <changed, own a, a in force>", "--set=work_mem=a", SHARED("work_mem = a")),
		CASE("but only once",
			 "done: <idle, own a, a in force>", "--set=work_mem=a", SHARED("work_mem = a"), OWN("work_mem = a")),
		CASE("so a later shared value stays",
			 "done: *stays*<idle, own a, b in force>", "--set=work_mem=a", SHARED("work_mem = b"), OWN("work_mem = a")),
		CASE("a possible secret is neither disclosed, nor made to override later shared values",
			 "done: <idle, own unset, a in force>", "name=archive_command", "--set=archive_command=a",
			 SHARED("archive_command = a"), "create data/postgresql.auto.conf", "own file is public"),
		CASE("an HTTP address is recorded too",
			 "done: <changed, own h1:8008, h1:8008 in force>", HTTP_OPTION, SHARED(HTTP("8008"))),
		CASE("but not without an option",
			 "done: <idle, own unset, h1:8008 in force>", "name=" HTTP_SETTING, SHARED(HTTP("8008"))),
		CASE("nor is the lack of one if nothing is shared",
			 "done: <idle, own unset, none in force>", "name=" HTTP_SETTING, "--http-address=off"),
		CASE("a port that a shared one has replaced need not be free",
			 "done: *stays*<idle, own h1:8008, h1:9000 in force>", HTTP_OPTION, "port is taken", OWN(HTTP("8008")),
			 SHARED(HTTP("9000"))),
		CASE("one that is to override the shared one has to be",
			 "refused: *cannot use TCP port 8008", HTTP_OPTION, "port is taken", OWN(HTTP("8007")),
			 SHARED(HTTP("9000"))),
		CASE("so has one that is shared itself",
			 "refused: *cannot use TCP port 8008", HTTP_OPTION, "port is taken", OWN(HTTP("8008")),
			 SHARED(HTTP("8008")))
	};

	RUN_CASES(update, node, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_repeated_option),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
