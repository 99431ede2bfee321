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
		CASE("row 1",
			 "done: <give " BESIDE "><give data>ready"),
		CASE("row 2",
			 "done: <give " BESIDE "><give data>ready", "create data/lost+found/"),
		CASE("row 3",
			 "done: ready", "create data/PG_VERSION"),
		CASE("row 4",
			 "done: ready", "create data/lost+found/", "create data/notes"),
		CASE("row 5",
			 "done: ready", "create data/", "let another user own data"),
		CASE("row 6",
			 "done: <give data>ready", "mount data"),
		CASE("row 7",
			 "done: <give data>ready", "create " BESIDE "/secret")
	};

	RUN_CASES(prepare, root, NULL, cases);
}

static void
test_files_of_another_user_are_taken_over(void **state)
{
	static const char *const volume[] = {
		"create data/PG_VERSION", "create data/base/1 with text rows", "create " BESIDE "/secret with text hush",
		"create " BESIDE "/state/state with text vote", "let another user own data", "let another user own " BESIDE,
		"let another user own " BESIDE "/secret", "let another user own " BESIDE "/state",
		"let another user own " BESIDE "/state/state", "trace", "expect file data/base/1 with text rows",
		"expect file " BESIDE "/secret with text hush", "expect file " BESIDE "/state/state with text vote",
		"expect no file *.new_owner", NULL
	};
	static const Case cases[] = {
		CASE("row 8",
			 "done: *to " BESIDE ">*to " BESIDE "/state>*to " BESIDE "/secret>*<rename data.new_owner to data>"),
		CASE("row 9",
			 "done: ", "expect no output " BESIDE "/state/state.new"),
		CASE("row 10",
			 "done: ", "create data.new_owner/global/1 with text moved", "expect file data/global/1 with text moved"),
		CASE("row 11",
			 "done: ", "remove data/PG_VERSION", "create data.new_owner/PG_VERSION", "expect file data/PG_VERSION"),
		CASE("row 12",
			 "refused: *another pg_leaderctl", "lock " BESIDE "/" RUN_LOCK_FILE),
		CASE("row 13",
			 "refused: *cannot use*base/1", "inaccessible=data/base/1"),
		CASE("row 14",
			 "refused: *cannot use*state/state", "inaccessible=" BESIDE "/state/state"),
		CASE("row 15",
			 "done: ", "create data/lost+found/", "inaccessible=data/lost+found"),
		CASE("row 16",
			 "refused: *cannot be replaced", "mount data"),
		CASE("row 17",
			 "refused: *cannot be replaced", "mount " BESIDE),
		CASE("row 18",
			 "refused: *cannot be replaced", "mount " BESIDE "/state"),
		CASE("row 19",
			 "refused: *cannot be replaced", "inaccessible=."),
		CASE("row 20",
			 "refused: *cannot be replaced", "sticky", "let another user own ."),
		CASE("row 21",
			 "done: ", "sticky"),
		CASE("row 22",
			 "done: ", "let another user own ."),
		CASE("row 23",
			 "done: *to data/server.key>*to data>", "create data/server.key with text key",
			 "let another user own data/server.key", "expect file data/server.key with text key"),
		CASE("row 24",
			 "refused: *could not create directory*new_owner*No space", "without room=data.new_owner"),
		CASE("row 25",
			 "refused: *does not give new files", "all_squash"),
		CASE("row 26",
			 "done: ", "link data/link to absent")
	};
	static const char *const own[] = {"create data/", NULL};
	static const Case of_own[] = {
		CASE("row 27",
			 "done: ready", "expect file data"),
		CASE("row 28",
			 "done: ready", "let another user own data", "expect no file data"),
		CASE("row 29",
			 "done: taking over", "let another user own data", "create data.new_owner/PG_VERSION",
			 "expect file data/PG_VERSION"),
		CASE("row 30",
			 "done: taking over", "create " BESIDE "/state/", "let another user own " BESIDE "/state"),
		CASE("row 31",
			 "done: taking over", "create data.new_owner/PG_VERSION", "expect file data/PG_VERSION"),
		CASE("row 32",
			 "done: ready", "remove data", "create real/", "link data to real", "all_squash")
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
		"configure unix_socket_directories = '@name, \"sockets\"'", "create " PID_FILE, "working directory=data", NULL
	};
	static const Case cases[] = {
		CASE("row 33",
			 "done: ", "expect no file " PID_FILE),
		CASE("row 34",
			 "done: ", "zeros", "expect no file " PID_FILE),
		CASE("row 35",
			 "done: ", "create " PID_FILE " with text 7", "expect file " PID_FILE),
		CASE("row 36",
			 "done: ", "create " PID_FILE " with text 7", "server", "expect file " PID_FILE),
		CASE("row 37",
			 "done: ", "let another user own " PID_FILE, "expect file " PID_FILE),
		CASE("row 38",
			 "refused: *may be a server", "server", "expect file " PID_FILE),
		CASE("row 39",
			 "done: ", "server", "working directory=node", "expect no file " PID_FILE),
		CASE("row 40",
			 "refused: *may be a server", "server", "working directory=node", "hidden=1000"),
		CASE("row 41",
			 "refused: *may be a server", "server", "working directory=node", "hidden=0"),
		CASE("row 42",
			 "done: ", "server", "hidden=1001", "expect no file " PID_FILE),
		CASE("row 43",
			 "done: ", "remove " PID_FILE, "create other", "link " PID_FILE " to other", "expect file " PID_FILE),
		CASE("row 44",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME, "expect file " PID_FILE),
		CASE("row 45",
			 "done: ", "at search: create " PID_FILE " with text 7", "expect file " PID_FILE),
		CASE("row 46",
			 "done: ", "create " LOCK_FILE, "expect no file " LOCK_FILE),
		CASE("row 47",
			 "done: ", "create " LOCK_FILE " with text 7", "expect file " LOCK_FILE),
		CASE("row 48",
			 "done: ", "create data/sockets/.s.PGSQL.6432.lock", "expect file data/sockets/.s.PGSQL.6432.lock"),
		CASE("row 49",
			 "done: ", "create data/@name/.s.PGSQL.5432.lock", "expect file data/@name/.s.PGSQL.5432.lock"),
		CASE("row 50",
			 "refused: *may be a server", "remove " PID_FILE, "create " LOCK_FILE, "server")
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
