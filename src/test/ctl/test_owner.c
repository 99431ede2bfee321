/*-------------------------------------------------------------------------
 *
 * test_owner.c
 *		Unit tests of whose server a command may work on, and of which processes it takes for servers.
 *
 * If this broke, root could start a server with another user's files, or a command could end a container.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <linux/magic.h>
#include <pwd.h>
#include <signal.h>
#include <sys/vfs.h>

#define REAL_LOCAL_SERVER

#include "bin/lib/program.h"
#include "bin/server/owner.h"
#include "bin/server/unit.h"
#include "host_fixture.h"

/* ----------
 * Users
 * ----------
 */

static int
number(const char *name, const char *otherwise)
{
	return (int) strtol(fact(name, otherwise), NULL, 10);
}

uid_t
geteuid(void)
{
	return number("user", "0");
}

struct passwd *
getpwnam(const char *name)
{
	static struct passwd usual = {.pw_uid = 26};

	return holds("without postgres") ? NULL : &usual;
}

/* A file belongs to user 7, unless a fact says otherwise.  The files that mark a container are the test's own. */
int
stat(const char *path, struct stat *found)
{
	if (strcmp(path, "/.dockerenv") == 0 || strcmp(path, "/run/.containerenv") == 0)
		path = on_host(path + 1);
	if (fstatat(AT_FDCWD, path, found, 0) != 0)
		return -1;
	found->st_uid = number(psprintf("owner of %s", within_host(path)), "7");
	return 0;
}

void
ctl_program_become_user(uid_t user)
{
	if (geteuid() == 0)
		take_step(psprintf("user=%d", (int) user));
}

void
ctl_unit_begin(const char *unit, const char *directory)
{
	printf("<unit as %d>", (int) geteuid());
}

static struct stat included;

static void
restore_included(void)
{
	(void) chmod(on_host("etc/more"), included.st_mode);
}

/* The system refuses the included file even to root, as NFS does with root_squash. */
static void
close_included(void)
{
	assert_int_equal(fstatat(AT_FDCWD, on_host("etc/more"), &included, 0), 0);
	assert_int_equal(chmod(on_host("etc/more"), 0), 0);
	atexit(restore_included);
}

static CtlExit
become(Ctl *ctl)
{
	if (holds("unreadable"))
		close_included();
	ctl_owner_become(on_host("data"), on_host("etc"), fact("unit", NULL));
	printf("<%d>", (int) geteuid());
	return CTL_YES;
}

static void
test_command_runs_as_the_owner(void **state)
{
	static const char *const server[] = {
		"create data/", "create etc/postgresql.conf with text include_if_exists more", NULL
	};
	static const Case cases[] = {
		CASE("root becomes the owner of the data",
			 "done: <7>"),
		CASE("root takes control of the unit before it becomes the owner",
			 "done: <unit as 0><7>", "unit"),
		CASE("the owner neither controls the unit nor checks who owns the configuration",
			 "done: <7>", "user=7", "unit", "owner of etc=8"),
		CASE("another user is refused",
			 "refused: *belongs to another user", "user=8"),
		CASE("data that belongs to root is refused",
			 "refused: *cannot run as root", "owner of data=0"),
		CASE("the configuration may belong to root",
			 "done: <7>", "owner of etc=0"),
		CASE("root refuses a configuration that belongs to a third user",
			 "refused: *do not match", "owner of etc=8"),
		CASE("root refuses an included file that belongs to a third user",
			 "refused: *do not match", "create etc/more", "owner of etc/more=8"),
		CASE("root does not pass over an optional file that only the server may be able to read",
			 "refused: *more*Permission denied", "create etc/more", "owner of etc/more=8", "unreadable"),
		CASE("without data, root becomes the owner of the configuration",
			 "done: <7>", "remove data"),
		CASE("without any files, root becomes postgres",
			 "done: <26>", "remove data", "remove etc"),
		CASE("without any files, an ordinary user stays the same",
			 "done: <8>", "remove data", "remove etc", "user=8"),
		CASE("without any files and without the user postgres, root is refused",
			 "refused: *cannot run as root", "remove data", "remove etc", "without postgres")
	};

	RUN_CASES(become, server, NULL, cases);
}

/* ----------
 * Processes.  The file "status" stands for that of each process.
 * ----------
 */

FILE *
fopen(const char *path, const char *mode)
{
	return fopen64(after(path, "/proc/") ? on_host("status") : path, mode);
}

int
kill(pid_t process, int signal)
{
	errno = holds("foreign") ? EPERM : ESRCH;
	return holds("gone") || holds("foreign") ? -1 : 0;
}

pid_t
getsid(pid_t process)
{
	return holds("own session") ? process : 1;
}

static CtlExit
judge(Ctl *ctl)
{
	pid_t		process = number("process", "77");

	printf("<%s><%s>", ctl_container_may_be_server(process) ? "server" : "other",
		   ctl_container_ends_with_server(on_host("node"), process) ? "ends" : "goes on");
	return CTL_YES;
}

#define STATUS(name, state, parent) \
	"create status with text Name:\t" name "\nState:\t" state "\nPPid:\t" parent "\n"

static void
test_processes(void **state)
{
	static const char *const server[] = {STATUS("postgres", "S", "5"), NULL};
	static const Case cases[] = {
		CASE("an ordinary postgres is a server on which no container depends",
			 "done: <server><goes on>"),
		CASE("another user's process may be a server",
			 "done: <server>", "foreign"),
		CASE("a process that is gone is no server",
			 "done: <other>", "gone"),
		CASE("a zombie is no server",
			 "done: <other>", STATUS("postgres", "Z", "5")),
		CASE("a process with another name is no server",
			 "done: <other>", STATUS("bash", "S", "5")),
		CASE("a process whose state is unknown may be a server",
			 "done: <server>", "create status with text Name:\tbash\n"),
		CASE("a process whose name is unknown may be a server",
			 "done: <server>", "create status with text State:\tS\n"),
		CASE("a process without a readable status may be a server",
			 "done: <server><goes on>", "remove status"),
		CASE("a container ends with process 1",
			 "done: <server><ends>", "remove status", "process=1"),
		CASE("a container ends with a server whose parent is outside it",
			 "done: <server><ends>", STATUS("postmaster", "S", "0")),
		CASE("a container ends with a server that process 1 runs in the foreground",
			 "done: <server><ends>", STATUS("postgres", "S", "1")),
		CASE("a container outlasts a daemon that process 1 has adopted",
			 "done: <server><goes on>", STATUS("postgres", "S", "1"), "own session"),
		CASE("process 0 is no server",
			 "done: <other><goes on>", STATUS("postgres", "S", "0"), "process=0")
	};

	RUN_CASES(judge, server, NULL, cases);
}

/* The fact "lock" is the error with which each lock fails. */
int
flock(int fd, int operation)
{
	errno = number("lock", "0");
	return errno == 0 ? 0 : -1;
}

static CtlExit
serve(Ctl *ctl)
{
	ctl_container_begin_service(-1);
	fputs("<service>", stderr);
	ctl_container_end_service(-1);
	return CTL_YES;
}

static void
test_server_does_not_run_without_the_lock(void **state)
{
	static const char *const none[] = {NULL};
	const Case	cases[] = {
		CASE("the server runs under the lock",
			 "done: <service>"),
		CASE("the server does not start if another process has taken the lock",
			 "refused: pg_leaderctl: error: lost the lock", psprintf("lock=%d", EWOULDBLOCK)),
		CASE("another error of the lock ends the command only after the service",
			 "refused: <service>*lost the lock", psprintf("lock=%d", ENOLCK))
	};

	RUN_CASES(serve, none, NULL, cases);
}

/* /proc stands for a volume that lasts, since the test's directory may itself be in memory. */
static CtlExit
compare_volumes(Ctl *ctl)
{
	unsetenv("PG_LEADER_NODES");
	unsetenv("KUBERNETES_SERVICE_HOST");
	if (holds("variable"))
		setenv(fact("variable", NULL), "h0", 1);
	puts(ctl_container_lasts_like(fact("place", "/proc"), fact("data", "/proc")) ? "<lasts>" : "<is lost>");
	return CTL_YES;
}

static void
test_place_has_to_last_like_the_data(void **state)
{
	static const char *const none[] = {NULL};
	static const Case cases[] = {
		CASE("a place on a host lasts", "done: <lasts>"),
		CASE("one in memory does not", "done: <is lost>", "place=/dev/shm"),
		CASE("it suffices for data that is in memory too", "done: <lasts>", "place=/dev/shm", "data=/dev/shm"),
		CASE("nothing lasts in Docker", "done: <is lost>", "create .dockerenv"),
		CASE("nothing lasts in Podman", "done: <is lost>", "create run/.containerenv"),
		CASE("nothing lasts in a pod", "done: <is lost>", "variable=KUBERNETES_SERVICE_HOST"),
		CASE("nothing lasts in pg_leader's image", "done: <is lost>", "variable=PG_LEADER_NODES")
	};
	struct statfs memory;

	if (statfs("/dev/shm", &memory) != 0 || memory.f_type != TMPFS_MAGIC)
		skip();
	RUN_CASES(compare_volumes, none, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_command_runs_as_the_owner),
		TEST(test_processes),
		TEST(test_server_does_not_run_without_the_lock),
		TEST(test_place_has_to_last_like_the_data),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
