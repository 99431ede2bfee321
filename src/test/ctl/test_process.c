/*-------------------------------------------------------------------------
 *
 * test_process.c
 *		Unit tests of when "pg_leaderctl run" starts its server, and of how it handles a request to stop.
 *
 * If this broke, a server could start on files that an upgrade is moving, or on a volume that is not locked.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>

#include "bin/lib/program.h"
#include "bin/run/run.h"
#include "host_fixture.h"

#define UPGRADING	"create data/" UPGRADE_RECORD_FILE
#define FINISHED	"remove data/" UPGRADE_RECORD_FILE
#define CONTROL		"data/" CTL_CONTROL_FILE

/* A signal that is due has long been sent.  This only keeps a faulty program from waiting forever. */
#define SIGNAL_LIMIT_S	120

static Run	run = {.socket = -1};

/* Several processes take part, so what they have to agree on is in files. */
static bool
exists(const char *path)
{
	return ctl_file_exists(on_host(path));
}

bool
ctl_container_is_locked(const char *node_directory)
{
	return exists("held");
}

void
ctl_container_begin_service(int lock)
{
	puts("<service>");
	take_steps_at("service");
}

void
ctl_container_end_service(int lock)
{
	puts("<no service>");
}

bool
ctl_roll_call_receive(Run *about)
{
	return false;
}

/* Has the signal of the fact "signal" sent to "run", which is the parent of this process. */
static void
signal_parent(void)
{
	fflush(NULL);
	assert_int_equal(kill(getppid(), (int) strtol(fact("signal", NULL), NULL, 10)), 0);
}

/* Plays the server.  The second one ends any upgrade. */
void
ctl_program_execute(const char *const *arguments)
{
	const struct timespec limit = {SIGNAL_LIMIT_S};
	sigset_t	all;

	printf("<server%s%s>\n", exists("held") || !exists(CONTROL) ? " too early" : "",
		   fcntl(run.lock, F_GETFD) != 0 ? " without the lock" : "");
	take_steps_at("server");
	take_step(exists("started") ? FINISHED : "create started");
	sigfillset(&all);
	if (holds("signal"))
	{
		signal_parent();
		puts(sigtimedwait(&all, NULL, &limit) == strtol(fact("signal", NULL), NULL, 10) ? "<passed>" : "<lost>");
	}
	exit(holds("server fails") ? EXIT_FAILURE : EXIT_SUCCESS);
}

static void
begin(Ctl *ctl)
{
	run.local = ctl_local_find(ctl->local);
	run.lock = openat(AT_FDCWD, on_host("node"), O_RDONLY | O_CLOEXEC);
	ctl_run_process_begin(&run);
}

static CtlExit
serve(Ctl *ctl)
{
	begin(ctl);
	ctl_run_process_serve(&run);
	return CTL_NO;
}

static const char *const volume[] = {"write control file of database 42", NULL};

static void
test_server_yields_to_an_upgrade(void **state)
{
	const Case	cases[] = {
		CASE("the command ends with its server",
			 "done: <server>", "expect no output <server>*<server"),
		CASE("the command fails with its server, and does not restart it",
			 "failed: <server>", "server fails", "expect no output <server>*<server"),
		CASE("during an upgrade, a server that ends is started again",
			 "done: <no service>\n<service>\n<server>\n<no service>\n<service>\n<server>", UPGRADING),
		CASE("a server that ends for a new upgrade is started again",
			 "done: <server>\n<no service>\n<service>\n<server>", "at server: " UPGRADING),
		CASE("the server does not start while the upgrade holds its lock",
			 "done: <no service>\nwaiting*<service>\n<server>", UPGRADING, "create held", "at pause: remove held",
			 "expect no output early"),
		CASE("the server does not start while the upgrade has the control file",
			 "done: <no service>\nwaiting*<service>\n<server>", UPGRADING, "remove " CONTROL,
			 "at pause: write control file of database 42", "expect no output early"),

		/* The upgrade takes its lock just before "run" takes its own. */
		CASE("the upgrade's lock is checked again just before the start",
			 "done: *<service>\n<no service>\nwaiting", UPGRADING, "at service: create held", "at pause: remove held",
			 "expect no output early"),

		/* Only a request to stop ends the container during an upgrade. */
		CASE("SIGHUP is passed to the server",
			 "done: <server>\n<passed>", psprintf("signal=%d", SIGHUP)),
		CASE("SIGHUP does not prevent the next start",
			 "done: *<passed>*<server>", UPGRADING, psprintf("signal=%d", SIGHUP)),
		CASE("SIGINT is passed on, and prevents the next start",
			 "done: *<passed>", UPGRADING, psprintf("signal=%d", SIGINT), "expect no output <server>*<server"),
		CASE("SIGQUIT is passed on, and prevents the next start",
			 "done: *<passed>", UPGRADING, psprintf("signal=%d", SIGQUIT), "expect no output <server>*<server"),
		CASE("SIGTERM is passed on, and prevents the next start",
			 "done: *<passed>", UPGRADING, psprintf("signal=%d", SIGTERM), "expect no output <server>*<server")
	};

	RUN_CASES(serve, volume, NULL, cases);
}

static void
work(Run *about)
{
	if (holds("signal"))
		signal_parent();
	if (holds("endless"))
		sleep(SIGNAL_LIMIT_S);
	if (holds("killed"))
		raise(SIGKILL);
	exit(holds("work fails") ? EXIT_FAILURE : EXIT_SUCCESS);
}

void
ctl_draft_make(Run *about)
{
	work(about);
}

void
ctl_draft_discard(Run *about)
{
	puts("<discard>");
}

static CtlExit
supervise(Ctl *ctl)
{
	begin(ctl);
	printf("<status %d>", ctl_run_process_work(&run, holds("draft") ? ctl_draft_make : work));
	return CTL_YES;
}

static void
test_only_finished_work_counts(void **state)
{
	const Case	cases[] = {
		CASE("finished work is a success",
			 "done: <status 0>"),
		CASE("failed work is a failure",
			 "done: <status 1>", "work fails"),
		CASE("work that is killed is a failure",
			 "done: <status 1>", "killed"),
		CASE("SIGHUP does not disturb the work",
			 "done: <status 0>", psprintf("signal=%d", SIGHUP)),
		CASE("a request to stop ends the work and the command",
			 "done: received a request", psprintf("signal=%d", SIGTERM), "endless", "expect no output <status",
			 "expect no output <discard"),
		CASE("a request to stop discards an unfinished draft",
			 "done: received a request*<discard>", psprintf("signal=%d", SIGINT), "endless", "draft",
			 "expect no output <status")
	};

	RUN_CASES(supervise, volume, NULL, cases);
}

/* The orphan ends by itself only when the command has ended, and has thus closed this pipe. */
static int	to_orphan[2];
static pid_t command_process;

static void
leave_orphan(Run *about)
{
	char		byte;

	if (fork() != 0)
		return;
	close(to_orphan[1]);
	_exit((int) read(to_orphan[0], &byte, 1));
}

/* The clock of the stand-ins does not wait for a process to end, so this does. */
int
kill(pid_t process, int signal)
{
	siginfo_t	ended;
	const union sigval value = {0};
	int			result = sigqueue(process, signal, value);

	if (signal == SIGKILL && holds("orphan"))
	{
		(void) waitid(P_PID, process, &ended, WEXITED | WNOWAIT);
		printf("<killed after %d s>", (int) (now_us / 1000000));
	}
	return result;
}

static void
tell_children(void)
{
	if (getpid() == command_process)
		puts(waitpid(-1, NULL, WNOHANG) < 0 ? "<none left>" : "<some left>");
}

static CtlExit
end_with_orphan(Ctl *ctl)
{
	assert_int_equal(pipe(to_orphan), 0);
	atexit(tell_children);
	begin(ctl);
	command_process = getpid();
	return (CtlExit) ctl_run_process_work(&run, holds("orphan") ? leave_orphan : work);
}

/* A survivor would keep the lock on the volume. */
static void
test_no_descendant_outlives_the_command(void **state)
{
	static const Case cases[] = {
		CASE("ordinary work leaves no process",
			 "done: <none left>"),
		CASE("an orphan is killed after a second",
			 "done: <killed after 1 s><none left>", "orphan")
	};

	RUN_CASES(end_with_orphan, volume, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_server_yields_to_an_upgrade),
		TEST(test_only_finished_work_counts),
		TEST(test_no_descendant_outlives_the_command),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
