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

/* The path that the fact "unseen" hides, only from the command. */
static const char *unseen = "";

int
lstat(const char *path, struct stat *found)
{
	errno = EACCES;
	if (strcmp(within_host(path), unseen) == 0 || fstatat(AT_FDCWD, path, found, AT_SYMLINK_NOFOLLOW) != 0)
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

	unseen = fact("unseen", "");
	ctl_volume_owner_prepare(&run);
	puts("ready");
	return CTL_YES;
}

static void
test_root_gives_away_only_unused_directories(void **state)
{
	static const char *const root[] = {"root", NULL};
	static const Case cases[] = {
		CASE("new data and node directories are given to the server's user",
			 "done: <give " BESIDE "><give data>ready"),
		CASE("a directory with only lost+found is given away",
			 "done: <give " BESIDE "><give data>ready", "create data/lost+found/"),
		CASE("a database keeps its owner",
			 "done: ready", "create data/PG_VERSION"),
		CASE("a directory with a foreign file keeps its owner",
			 "done: ready", "create data/lost+found/", "create data/notes"),
		CASE("another user's empty directory keeps its owner",
			 "done: ready", "create data/", "let another user own data"),
		CASE("a link to an empty directory keeps its owner",
			 "done: ready", "create real/", "link data to real"),
		CASE("a directory that root cannot look at is not taken for a new one",
			 "done: *warning: could not read directory*keeps its owner*ready", "create data/PG_VERSION", "unseen=data",
			 "expect no output <give"),
		CASE("nothing is made beside a data directory that is a mount point",
			 "done: <give data>ready", "mount data"),
		CASE("a node directory with a secret keeps its owner",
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
		CASE("the node directory is taken over first, and the data directory last",
			 "done: *to " BESIDE ">*to " BESIDE "/state>*to " BESIDE "/secret>*<rename data.new_owner to data>"),
		CASE("the state file is moved, and not copied",
			 "done: ", "expect no output " BESIDE "/state/state.new"),
		CASE("an interrupted takeover keeps what it has moved",
			 "done: ", "create data.new_owner/global/1 with text moved", "expect file data/global/1 with text moved"),
		CASE("an interrupted takeover goes on after PG_VERSION has moved",
			 "done: ", "remove data/PG_VERSION", "create data.new_owner/PG_VERSION", "expect file data/PG_VERSION"),
		CASE("a volume that another run uses is refused",
			 "refused: *another pg_leaderctl", "lock " BESIDE "/" RUN_LOCK_FILE),
		CASE("an inaccessible data file is refused before any change",
			 "refused: *cannot use*base/1", "inaccessible=data/base/1"),
		CASE("an inaccessible state file is refused before any change",
			 "refused: *cannot use*state/state", "inaccessible=" BESIDE "/state/state"),
		CASE("lost+found may be inaccessible",
			 "done: ", "create data/lost+found/", "inaccessible=data/lost+found"),
		CASE("a data directory that is a mount point is refused",
			 "refused: *cannot be replaced", "mount data"),
		CASE("a node directory that is a mount point is refused",
			 "refused: *cannot be replaced", "mount " BESIDE),
		CASE("a state directory that is a mount point is refused",
			 "refused: *cannot be replaced", "mount " BESIDE "/state"),
		CASE("a parent directory that cannot be written is refused",
			 "refused: *cannot be replaced", "inaccessible=."),
		CASE("another user's sticky parent directory is refused",
			 "refused: *cannot be replaced", "sticky", "let another user own ."),
		CASE("the user's own parent directory may be sticky",
			 "done: ", "sticky"),
		CASE("another user may own a parent directory that is not sticky",
			 "done: ", "let another user own ."),
		CASE("a private key gets the new owner too",
			 "done: *to data/server.key>*to data>", "create data/server.key with text key",
			 "let another user own data/server.key", "expect file data/server.key with text key"),
		CASE("a full volume is refused before any change",
			 "refused: *could not create directory*new_owner*No space", "without room=data.new_owner"),
		CASE("a volume that gives all files to another user is refused",
			 "refused: *does not give new files", "all_squash"),
		CASE("a dangling link is no obstacle",
			 "done: ", "link data/link to absent")
	};
	static const char *const own[] = {"create data/", NULL};
	static const Case of_own[] = {
		CASE("the user's own empty directory stays",
			 "done: ready", "expect file data"),
		CASE("another user's empty directory is removed",
			 "done: ready", "let another user own data", "expect no file data"),
		CASE("a directory that an interrupted takeover has emptied gets its files back",
			 "done: taking over", "let another user own data", "create data.new_owner/PG_VERSION",
			 "expect file data/PG_VERSION"),
		CASE("a state directory is taken over even if the rest is the user's own",
			 "done: taking over", "create " BESIDE "/state/", "let another user own " BESIDE "/state"),
		CASE("an interrupted takeover is finished even if the data directory is the user's own",
			 "done: taking over", "create data.new_owner/PG_VERSION", "expect file data/PG_VERSION"),
		CASE("a data directory that is a link is left alone",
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
		CASE("an empty postmaster.pid is removed",
			 "done: ", "expect no file " PID_FILE),
		CASE("a postmaster.pid that has only zeros is removed",
			 "done: ", "zeros", "expect no file " PID_FILE),
		CASE("a postmaster.pid with contents stays",
			 "done: ", "create " PID_FILE " with text 7", "expect file " PID_FILE),
		CASE("a running server with a whole postmaster.pid is no error",
			 "done: ", "create " PID_FILE " with text 7", "server", "expect file " PID_FILE),
		CASE("another user's empty postmaster.pid stays",
			 "done: ", "let another user own " PID_FILE, "expect file " PID_FILE),
		CASE("the file stays while a server works in the directory",
			 "refused: *may be a server", "server", "expect file " PID_FILE),
		CASE("a server in another directory is no obstacle",
			 "done: ", "server", "working directory=node", "expect no file " PID_FILE),
		CASE("a hidden server of the same user may own the file",
			 "refused: *may be a server", "server", "working directory=node", "hidden=1000"),
		CASE("a hidden server that seems to be root's may own the file",
			 "refused: *may be a server", "server", "working directory=node", "hidden=0"),
		CASE("a hidden server of another user is no obstacle",
			 "done: ", "server", "hidden=1001", "expect no file " PID_FILE),
		CASE("a postmaster.pid that is a link stays",
			 "done: ", "remove " PID_FILE, "create other", "link " PID_FILE " to other", "expect file " PID_FILE),
		CASE("the file stays while a server has the state locked",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME, "expect file " PID_FILE),
		CASE("a file that is filled during the search for servers stays",
			 "done: ", "at search: create " PID_FILE " with text 7", "expect file " PID_FILE),
		CASE("the socket's empty lock file is removed",
			 "done: ", "create " LOCK_FILE, "expect no file " LOCK_FILE),
		CASE("the socket's lock file stays if it has contents",
			 "done: ", "create " LOCK_FILE " with text 7", "expect file " LOCK_FILE),
		CASE("the lock file of another port stays",
			 "done: ", "create data/sockets/.s.PGSQL.6432.lock", "expect file data/sockets/.s.PGSQL.6432.lock"),
		CASE("the name of an abstract socket is not taken for a directory",
			 "done: ", "create data/@name/.s.PGSQL.5432.lock", "expect file data/@name/.s.PGSQL.5432.lock"),
		CASE("the socket's lock file stays while a server works in the directory",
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
