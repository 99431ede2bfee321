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
	static const char *const server[] = {"+data/", "+etc/postgresql.conf=include_if_exists more", NULL};
	static const Case cases[] = {
		{"done: <7>"},
		{"done: <unit as 0><7>", {"unit"}},
		{"done: <7>", {"user=7", "unit", "owner of etc=8"}},
		{"refused: *belongs to another user", {"user=8"}},
		{"refused: *cannot run as root", {"owner of data=0"}},
		{"done: <7>", {"owner of etc=0"}},
		{"refused: *do not match", {"owner of etc=8"}},
		{"refused: *do not match", {"+etc/more", "owner of etc/more=8"}},
		{"done: <7>", {"-data"}},
		{"done: <26>", {"-data", "-etc"}},
		{"done: <8>", {"-data", "-etc", "user=8"}},
		{"refused: *cannot run as root", {"-data", "-etc", "without postgres"}}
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

#define STATUS(name, state, parent)		"+status=Name:\t" name "\nState:\t" state "\nPPid:\t" parent "\n"

static void
test_processes(void **state)
{
	static const char *const server[] = {STATUS("postgres", "S", "5"), NULL};
	static const Case cases[] = {
		{"done: <server><goes on>"},
		{"done: <server>", {"foreign"}},
		{"done: <other>", {"gone"}},
		{"done: <other>", {STATUS("postgres", "Z", "5")}},
		{"done: <other>", {STATUS("bash", "S", "5")}},
		{"done: <server>", {"+status=Name:\tbash\n"}},
		{"done: <server>", {"+status=State:\tS\n"}},
		{"done: <server><goes on>", {"-status"}},
		{"done: <server><ends>", {"-status", "process=1"}},
		{"done: <server><ends>", {STATUS("postmaster", "S", "0")}},
		{"done: <server><ends>", {STATUS("postgres", "S", "1")}},
		{"done: <server><goes on>", {STATUS("postgres", "S", "1"), "own session"}},
		{"done: <other><goes on>", {STATUS("postgres", "S", "0"), "process=0"}}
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
		{"done: <service>"},
		{"refused: pg_leaderctl: error: lost the lock", {psprintf("lock=%d", EWOULDBLOCK)}},
		{"refused: <service>*lost the lock", {psprintf("lock=%d", ENOLCK)}}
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
