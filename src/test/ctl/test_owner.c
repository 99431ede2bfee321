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

#include <pwd.h>
#include <signal.h>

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

/* A file belongs to user 7, unless a fact says otherwise. */
int
stat(const char *path, struct stat *found)
{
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

static CtlExit
become(Ctl *ctl)
{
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
		CASE("row 1",
			 "done: <7>"),
		CASE("row 2",
			 "done: <unit as 0><7>", "unit"),
		CASE("row 3",
			 "done: <7>", "user=7", "unit", "owner of etc=8"),
		CASE("row 4",
			 "refused: *belongs to another user", "user=8"),
		CASE("row 5",
			 "refused: *cannot run as root", "owner of data=0"),
		CASE("row 6",
			 "done: <7>", "owner of etc=0"),
		CASE("row 7",
			 "refused: *do not match", "owner of etc=8"),
		CASE("row 8",
			 "refused: *do not match", "create etc/more", "owner of etc/more=8"),
		CASE("row 9",
			 "done: <7>", "remove data"),
		CASE("row 10",
			 "done: <26>", "remove data", "remove etc"),
		CASE("row 11",
			 "done: <8>", "remove data", "remove etc", "user=8"),
		CASE("row 12",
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
		CASE("row 13",
			 "done: <server><goes on>"),
		CASE("row 14",
			 "done: <server>", "foreign"),
		CASE("row 15",
			 "done: <other>", "gone"),
		CASE("row 16",
			 "done: <other>", STATUS("postgres", "Z", "5")),
		CASE("row 17",
			 "done: <other>", STATUS("bash", "S", "5")),
		CASE("row 18",
			 "done: <server>", "create status with text Name:\tbash\n"),
		CASE("row 19",
			 "done: <server>", "create status with text State:\tS\n"),
		CASE("row 20",
			 "done: <server><goes on>", "remove status"),
		CASE("row 21",
			 "done: <server><ends>", "remove status", "process=1"),
		CASE("row 22",
			 "done: <server><ends>", STATUS("postmaster", "S", "0")),
		CASE("row 23",
			 "done: <server><ends>", STATUS("postgres", "S", "1")),
		CASE("row 24",
			 "done: <server><goes on>", STATUS("postgres", "S", "1"), "own session"),
		CASE("row 25",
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
		CASE("row 26",
			 "done: <service>"),
		CASE("row 27",
			 "refused: pg_leaderctl: error: lost the lock", psprintf("lock=%d", EWOULDBLOCK)),
		CASE("row 28",
			 "refused: <service>*lost the lock", psprintf("lock=%d", ENOLCK))
	};

	RUN_CASES(serve, none, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_command_runs_as_the_owner),
		TEST(test_processes),
		TEST(test_server_does_not_run_without_the_lock),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
