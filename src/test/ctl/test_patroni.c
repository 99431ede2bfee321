/*-------------------------------------------------------------------------
 *
 * test_patroni.c
 *		Unit tests of when a server is taken over from Patroni, and of which slots are dropped then.
 *
 * If this broke, two programs would manage one server, or a slot that an operator has asked for would be lost.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/patroni.h"
#include "bin/server/plan.h"
#include "host_fixture.h"

#define MANAGED		"failed: *Patroni still manages"
#define DYNAMIC		"create data/patroni.dynamic.json"

static const char *const server[] = {"create data/postgresql.conf", NULL};

/* In /proc, only this process has a command line.  It is the file "command line" of the host. */
FILE *
fopen(const char *path, const char *mode)
{
	if (strcmp(path, psprintf("/proc/%d/cmdline", (int) getpid())) == 0)
		path = on_host("command line");
	else if (fnmatch("/proc/*/cmdline", path, 0) == 0)
		return NULL;
	return freopen(path, mode, tmpfile());
}

static CtlExit
check_gone(Ctl *ctl)
{
	char	   *words = pg_strdup(fact("command", ""));
	const char *text = psprintf("data_dir: %s%s", on_host("data"), fact("after the path", "\n"));

	for (const char *word; (word = strsep(&words, " ")) != NULL;)
		write_bytes("command line", word, strlen(word) + 1, O_APPEND);
	write_bytes("own.yml", text, strlen(text), O_TRUNC);
	ctl_patroni_check_gone(ctl_local_find(ctl->local), holds("stopped") ? NULL : TO_OWN);
	return CTL_YES;
}

static void
test_patroni_has_to_be_gone(void **state)
{
	static const char *const files[] = {"working directory=.", "create other.yml with text data_dir: /other", NULL};
	static const Case cases[] = {
		CASE("a server without a trace of Patroni is accepted",
			 "done: "),
		CASE("a session of Patroni counts",
			 MANAGED, "answer patroni_sessions with a row"),
		CASE("a Patroni whose file names this data directory counts",
			 MANAGED, "command=patroni own.yml"),
		CASE("Patroni counts although the server is stopped",
			 MANAGED, "command=patroni own.yml", "stopped"),
		CASE("Patroni is recognized behind its interpreter",
			 MANAGED, "command=python3 /usr/bin/patroni own.yml"),
		CASE("patroni.py is recognized, and its file among other arguments",
			 MANAGED, "command=python3 patroni.py --verbose own.yml other.yml"),
		CASE("the path in Patroni's file may end with a slash",
			 MANAGED, "command=patroni own.yml", "after the path=/\n"),
		CASE("the path may be the very end of Patroni's file",
			 MANAGED, "command=patroni own.yml", "after the path="),
		CASE("Patroni's file may name the data directory through a link",
			 MANAGED, "command=patroni $HOST/other.yml", "link former to data",
			 "create other.yml with text data_dir: '$HOST/former'"),
		CASE("a relative path does not start from this command's working directory",
			 "done: ", "command=patroni other.yml", "create other.yml with text data_dir: data"),
		CASE("Patroni may have a directory of files",
			 MANAGED, "command=patroni etc", "create etc/a.yml with text data_dir: $HOST/data"),
		CASE("their names may have the longer suffix",
			 MANAGED, "command=patroni etc", "create etc/a.yaml with text data_dir: $HOST/data"),
		CASE("other files of that directory do not count",
			 "done: ", "command=patroni etc", "create etc/a.yml.old with text data_dir: $HOST/data"),
		CASE("a longer name is another data directory",
			 "done: ", "command=patroni own.yml", "after the path=2\n"),
		CASE("a subdirectory is another data directory",
			 "done: ", "command=patroni own.yml", "after the path=/inner\n"),
		CASE("the Patroni of another server does not count",
			 "done: ", "command=patroni other.yml"),
		CASE("another program that reads Patroni's file does not count",
			 "done: ", "command=less own.yml"),
		CASE("a later argument that is called patroni does not count",
			 "done: ", "command=less own.yml patroni")
	};

	RUN_CASES(check_gone, server, files, cases);
}

static CtlExit
drop_slots(Ctl *ctl)
{
	ctl_patroni_drop_slots(TO_OWN, ctl_patroni_find_slots(ctl_local_find(ctl->local), TO_OWN));
	return CTL_YES;
}

static void
test_only_unused_slots_of_members_are_dropped(void **state)
{
	static const char *const slots[] = {
		"answer inactive_slots with slot_name=pg1|slot_name=backup",
		"report drop_inactive_slots as drop", NULL
	};
	static const Case cases[] = {
		CASE("a server that Patroni has never managed keeps its slots",
			 "done: ", "expect no output drop"),
		CASE("the unused slots of Patroni's server are dropped",
			 "done: *slots: pg1,backup\n<sent drop_inactive_slots(pg1,backup)", DYNAMIC " with text {}"),
		CASE("a permanent slot stays",
			 "done: *slots: pg1\n<sent drop_inactive_slots(pg1)", DYNAMIC " with text {\"slots\": {\"backup\": {}}}"),
		CASE("a permanent slot does not protect one with a shorter name",
			 "done: *slots: pg1,backup\n<sent drop_inactive_slots(pg1,backup)",
			 DYNAMIC " with text {\"slots\": {\"backup2\": {}}}"),
		CASE("nothing is dropped if all slots are permanent",
			 "done: ", DYNAMIC " with text {\"slots\": {\"backup\": {}, \"pg1\": {}}}", "expect no output drop"),
		CASE("a slot that cannot be dropped only causes a warning",
			 "done: *warning: The server has refused", DYNAMIC " with text {}",
			 "answer drop_inactive_slots with an error")
	};

	RUN_CASES(drop_slots, server, slots, cases);
}

static CtlExit
configure(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);
	CtlEditor  *editor = ctl_local_editor(local);

	ctl_patroni_configure(local, editor);
	puts(ctl_editor_get(editor, "wal_keep_size", "unset"));
	local->cluster = holds("cluster") ? pg_strdup(fact("cluster", NULL)) : NULL;
	ctl_patroni_start_at_boot(local);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
	return CTL_YES;
}

static void
test_choices_of_the_operator_stay(void **state)
{
	static const Case cases[] = {
		CASE("Patroni's default of wal_keep_size is removed",
			 "done: unset", "configure wal_keep_size = 128MB", DYNAMIC),
		CASE("the same wal_keep_size stays on a server without Patroni",
			 "done: 128MB", "configure wal_keep_size = 128MB"),
		CASE("another wal_keep_size stays, and the user is told that Patroni no longer starts the server",
			 "done: 2GB*no longer starts", "configure wal_keep_size = 2GB", DYNAMIC),
		CASE("a Debian cluster that Patroni has started is made to start at boot",
			 "done: ", "cluster=15/main", "create data/start.conf with text manual", DYNAMIC,
			 "expect file data/start.conf with text auto\n"),
		CASE("without Patroni, a manual start is only reported",
			 "done: *does not start", "cluster=15/main", "create data/start.conf with text manual",
			 "expect file data/start.conf with text manual"),
		CASE("a start.conf that says auto stays as it is",
			 "done: ", "cluster=15/main", "create data/start.conf with text #\nauto", DYNAMIC,
			 "expect file data/start.conf with text #\nauto")
	};

	RUN_CASES(configure, server, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_patroni_has_to_be_gone),
		TEST(test_only_unused_slots_of_members_are_dropped),
		TEST(test_choices_of_the_operator_stay),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
