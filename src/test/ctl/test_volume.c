/*-------------------------------------------------------------------------
 *
 * test_volume.c
 *		Unit tests of how "pg_leaderctl run" takes over a volume, and of the removal of empty lock files.
 *
 * If this broke, files could be moved away from a running server, or two servers could start in one directory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/run/run.h"
#include "bin/server/lock_files.h"
#include "host_fixture.h"

#define BESIDE		"data.pg_leader"
#define PID_FILE	"data/postmaster.pid"
#define LOCK_FILE	"data/sockets/.s.PGSQL.5432.lock"

uid_t
geteuid(void)
{
	return holds("root") ? 0 : 1000;
}

int
lstat(const char *path, struct stat *found)
{
	if (fstatat(AT_FDCWD, path, found, AT_SYMLINK_NOFOLLOW) != 0)
		return -1;
	found->st_uid = geteuid() + ((found->st_mode & FOREIGN_MODE) != 0 || holds("all_squash"));
	return 0;
}

/* The fact "hidden" keeps this process from seeing the working directory of any process, and names their owner. */
int
stat(const char *path, struct stat *found)
{
	bool		is_hidden = holds("hidden") && after(path, "/proc/");

	errno = EACCES;
	if ((is_hidden && strstr(path, "/cwd")) || fstatat(AT_FDCWD, path, found, 0) != 0)
		return -1;
	if (is_hidden)
		found->st_uid = (uid_t) strtol(fact("hidden", NULL), NULL, 10);
	if (holds("sticky") && strcmp(within_host(path), ".") == 0)
		found->st_mode |= S_ISVTX;
	return 0;
}

int
lchown(const char *path, uid_t owner, gid_t group)
{
	printf("<give %s>", within_host(path));
	return 0;
}

int
access(const char *path, int mode)
{
	errno = EACCES;
	return strcmp(within_host(path), fact("inaccessible", "")) == 0 ? -1 : faccessat(AT_FDCWD, path, mode, 0);
}

int
mkdir(const char *path, mode_t mode)
{
	errno = ENOSPC;
	return strcmp(within_host(path), fact("without room", "")) == 0 ? -1 : mkdirat(AT_FDCWD, path, mode);
}

static CtlExit
prepare(Ctl *ctl)
{
	Run			run = {.options.directory = on_host("data")};

	ctl_volume_owner_prepare(&run);
	puts("ready");
	return CTL_YES;
}

static void
test_root_gives_away_only_unused_directories(void **state)
{
	static const char *const root[] = {"root", NULL};
	static const Case cases[] = {
		{"done: <give " BESIDE "><give data>ready"},
		{"done: <give " BESIDE "><give data>ready", {"+data/lost+found/"}},
		{"done: ready", {"+data/PG_VERSION"}},
		{"done: ready", {"+data/lost+found/", "+data/notes"}},
		{"done: ready", {"+data/", "$data"}},
		{"done: <give data>ready", {"^data"}},
		{"done: <give data>ready", {"+" BESIDE "/secret"}}
	};

	RUN_CASES(prepare, root, NULL, cases);
}

static void
test_files_of_another_user_are_taken_over(void **state)
{
	static const char *const volume[] = {
		"+data/PG_VERSION", "+data/base/1=rows", "+" BESIDE "/secret=hush", "+" BESIDE "/state/state=vote", "$data",
		"$" BESIDE, "$" BESIDE "/secret", "$" BESIDE "/state", "$" BESIDE "/state/state", "trace", "=data/base/1=rows",
		"=" BESIDE "/secret=hush", "=" BESIDE "/state/state=vote", "!*.new_owner", NULL
	};
	static const Case cases[] = {
		{"done: *to " BESIDE ">*to " BESIDE "/state>*to " BESIDE "/secret>*<rename data.new_owner to data>"},
		{"done: ", {"~" BESIDE "/state/state.new"}},
		{"done: ", {"+data.new_owner/global/1=moved", "=data/global/1=moved"}},
		{"done: ", {"-data/PG_VERSION", "+data.new_owner/PG_VERSION", "=data/PG_VERSION"}},
		{"refused: *another pg_leaderctl", {"#" BESIDE "/" RUN_LOCK_FILE}},
		{"refused: *cannot use*base/1", {"inaccessible=data/base/1"}},
		{"refused: *cannot use*state/state", {"inaccessible=" BESIDE "/state/state"}},
		{"done: ", {"+data/lost+found/", "inaccessible=data/lost+found"}},
		{"refused: *cannot be replaced", {"^data"}},
		{"refused: *cannot be replaced", {"^" BESIDE}},
		{"refused: *cannot be replaced", {"^" BESIDE "/state"}},
		{"refused: *cannot be replaced", {"inaccessible=."}},
		{"refused: *cannot be replaced", {"sticky", "$."}},
		{"done: ", {"sticky"}},
		{"done: ", {"$."}},
		{"done: *to data/server.key>*to data>", {"+data/server.key=key", "$data/server.key", "=data/server.key=key"}},
		{"refused: *could not create directory*new_owner*No space", {"without room=data.new_owner"}},
		{"refused: *does not give new files", {"all_squash"}},
		{"done: ", {"@data/link=absent"}}
	};
	static const char *const own[] = {"+data/", NULL};
	static const Case of_own[] = {
		{"done: ready", {"=data"}},
		{"done: ready", {"$data", "!data"}},
		{"done: taking over", {"$data", "+data.new_owner/PG_VERSION", "=data/PG_VERSION"}},
		{"done: taking over", {"+" BESIDE "/state/", "$" BESIDE "/state"}},
		{"done: taking over", {"+data.new_owner/PG_VERSION", "=data/PG_VERSION"}},
		{"done: ready", {"-data", "+real/", "@data=real", "all_squash"}}
	};

	RUN_CASES(prepare, volume, NULL, cases);
	RUN_CASES(prepare, own, NULL, of_own);
}

CtlLocal *
ctl_local_find_to_read(const CtlLocalOptions *options)
{
	return ctl_local_find(options);
}

int
ctl_postmaster_port(const CtlLocal *local)
{
	return 5432;
}

/* The command itself plays a server, if there is one. */
bool
ctl_container_may_be_server(pid_t process)
{
	take_steps_at("search");
	return process == getpid() && holds("server");
}

static CtlExit
remove_empty(Ctl *ctl)
{
	if (holds("zeros"))
		assert_int_equal(truncate(on_host(PID_FILE), 80), 0);
	return (CtlExit) ctl_lock_files_remove_empty(on_host("data"));
}

static void
test_only_abandoned_lock_files_are_removed(void **state)
{
	static const char *const crashed[] = {
		"%unix_socket_directories = '@name, \"sockets\"'", "+" PID_FILE, "working directory=data", NULL
	};
	static const Case cases[] = {
		{"done: ", {"!" PID_FILE}},
		{"done: ", {"zeros", "!" PID_FILE}},
		{"done: ", {"+" PID_FILE "=7", "=" PID_FILE}},
		{"done: ", {"+" PID_FILE "=7", "server", "=" PID_FILE}},
		{"done: ", {"$" PID_FILE, "=" PID_FILE}},
		{"refused: *may be a server", {"server", "=" PID_FILE}},
		{"done: ", {"server", "working directory=node", "!" PID_FILE}},
		{"refused: *may be a server", {"server", "working directory=node", "hidden=1000"}},
		{"refused: *may be a server", {"server", "working directory=node", "hidden=0"}},
		{"done: ", {"server", "hidden=1001", "!" PID_FILE}},
		{"done: ", {"-" PID_FILE, "+other", "@" PID_FILE "=other", "=" PID_FILE}},
		{"refused: *in use by a server", {"#data/pg_leader/" STATE_LOCK_NAME, "=" PID_FILE}},
		{"done: ", {"at search: +" PID_FILE "=7", "=" PID_FILE}},
		{"done: ", {"+" LOCK_FILE, "!" LOCK_FILE}},
		{"done: ", {"+" LOCK_FILE "=7", "=" LOCK_FILE}},
		{"done: ", {"+data/sockets/.s.PGSQL.6432.lock", "=data/sockets/.s.PGSQL.6432.lock"}},
		{"done: ", {"+data/@name/.s.PGSQL.5432.lock", "=data/@name/.s.PGSQL.5432.lock"}},
		{"refused: *may be a server", {"-" PID_FILE, "+" LOCK_FILE, "server"}}
	};

	RUN_CASES(remove_empty, crashed, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_root_gives_away_only_unused_directories),
		TEST(test_files_of_another_user_are_taken_over),
		TEST(test_only_abandoned_lock_files_are_removed),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
