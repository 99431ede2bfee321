/*-------------------------------------------------------------------------
 *
 * test_restart.c
 *		Unit tests of the server's restart in place.
 *
 * If this broke, a former primary would not come back, or with another
 * configuration, or keep its former life's memory and sockets.
 *
 * The postmaster is this program once more, called with a server's arguments; and
 * so is what it executes, which notes how it was started.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "common/server_files.h"
#include "error_fixture.h"
#include "failover/server/restart.h"
#include "files_fixture.h"
#include "utils/guc.h"

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* What the postmaster is told by the test, and the new program by it. */
#define FOLDER_VARIABLE		"TEST_DATA_DIRECTORY"
#define CONFIG_VARIABLE		"TEST_CONFIG_FILE"
#define STOP_VARIABLE		"TEST_IS_STOPPED"
#define LOCK_VARIABLE		"TEST_INHERITED_FILE"
#define STARTED_VARIABLE	"TEST_HAS_STARTED"

/* The highest number of a file that the postmaster could have. */
#define MAX_FD				255

/* The postmaster inherits the file that LOCK_VARIABLE names, if any, with this number. */
#define INHERITED_FD		100

/* What restart.c needs of the server. */
char		my_exec_path[MAXPGPATH];
char	   *ConfigFileName;

/* As that of PostgreSQL 16 and later. */
static void
request_shutdown(int signal_number)
{
	close(creat("requested", 0600));
}

/* A postmaster whose log is collected, and whose processes have ended. */
static int
run_postmaster(void)
{
	int			collector;

	(void) setenv(STARTED_VARIABLE, "1", 1);
	strlcpy(data_directory, getenv(FOLDER_VARIABLE), sizeof(data_directory));
	ConfigFileName = getenv(CONFIG_VARIABLE);
	strlcpy(my_exec_path, "/proc/self/exe", sizeof(my_exec_path));
	if (chdir(DataDir) != 0)
		return 1;
	(void) signal(SIGTERM, request_shutdown);
	(void) signal(SIGINT, request_shutdown);
	(void) signal(SIGQUIT, request_shutdown);
	restart_prepare();
	if (getenv(STOP_VARIABLE) != NULL)
		(void) raise(SIGINT);
	collector = open("log", O_WRONLY | O_CREAT, 0600);
	(void) dup2(collector, STDOUT_FILENO);
	(void) dup2(collector, STDERR_FILENO);
	restart_server();
}

/* In its place: what has it got? */
static int
run_next(int count, char **arguments)
{
	FILE	   *file;
	int			open_files = 0;
	sigset_t	blocked;

	for (int fd = STDERR_FILENO + 1; fd <= MAX_FD; fd++)
		open_files += fcntl(fd, F_GETFD) >= 0 && fd != INHERITED_FD;
	files_write("inherited", fcntl(INHERITED_FD, F_GETFD) >= 0 ? "open" : "closed");
	(void) sigprocmask(SIG_SETMASK, NULL, &blocked);
	file = fopen("found", "w");
	fprintf(file, "process %d, %d files, %s", (int) getpid(), open_files,
			sigismember(&blocked, SIGTERM) ? "deaf" : "mortal");
	fclose(file);
	(void) sigpending(&blocked);
	files_write("pending", sigismember(&blocked, SIGINT) ? "stop" : "");
	file = fopen("arguments", "w");
	for (int i = 1; i < count; i++)
		fprintf(file, "%s\n", arguments[i]);
	fclose(file);
	fprintf(stdout, "started\n");
	fflush(stdout);
	fprintf(stderr, "trouble\n");
	return 0;
}

static int
set_up(void **state)
{
	files_begin();
	assert_int_equal(setenv(FOLDER_VARIABLE, DataDir, 1), 0);
	assert_int_equal(setenv(CONFIG_VARIABLE, psprintf("%s/postgresql.conf", DataDir), 1), 0);
	assert_int_equal(unsetenv("PGDATA"), 0);
	assert_int_equal(unsetenv(STOP_VARIABLE), 0);
	assert_int_equal(unsetenv(LOCK_VARIABLE), 0);
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

/* Start it with these arguments; it restarts, and that program ends well. */
static void
restart(char *const *arguments)
{
	char		expected[64];
	int			status;
	pid_t		pid = fork();

	if (pid == 0)
	{
		int			console = open("console", O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600);

		(void) dup2(console, STDOUT_FILENO);
		(void) dup2(console, STDERR_FILENO);
		if (getenv(LOCK_VARIABLE) != NULL)
			(void) dup2(open(getenv(LOCK_VARIABLE), O_RDWR | O_CREAT | O_CLOEXEC, 0600), INHERITED_FD);
		(void) execv("/proc/self/exe", arguments);
		_exit(1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);

	/*
	 * pg_ctl and systemd know it by its process id.  Of files it has its own
	 * only, and a request to stop waits for its handlers.
	 */
	snprintf(expected, sizeof(expected), "process %d, 0 files, deaf", (int) pid);
	assert_string_equal(files_read("found"), expected);
}

static void
test_arguments(void **state)
{
	char	   *arguments[] = {"postgres", "-D", "data", "-c", "port=5433", "--name=a b", NULL};
	char	   *again[] = {"postgres", "-D", "data", "-D", DataDir, NULL};

	/* The directory in which it was started has been left. */
	restart(arguments);
	assert_string_equal(files_read("arguments"),
						psprintf("-D\ndata\n-c\nport=5433\n--name=a b\n-D\n%s\n", DataDir));

	/* They do not grow with each restart. */
	restart(again);
	assert_string_equal(files_read("arguments"), psprintf("-D\ndata\n-D\n%s\n", DataDir));
}

/* Debian names the file.  Otherwise -D has named its directory, in which pg_hba.conf is looked for too. */
static void
test_configuration_elsewhere(void **state)
{
	char	   *arguments[] = {"postgres", "-D", "data", NULL};
	char	   *with_file[] = {"postgres", "-D", "data", "-c", "config_file=a.conf", NULL};

	assert_int_equal(setenv(CONFIG_VARIABLE, "/etc/main/postgresql.conf", 1), 0);
	restart(with_file);
	assert_string_equal(files_read("arguments"),
						psprintf("-D\ndata\n-c\nconfig_file=a.conf\n"
								 "-D\n%s\n-c\nconfig_file=/etc/main/postgresql.conf\n", DataDir));
	restart(arguments);
	assert_string_equal(files_read("arguments"), "-D\ndata\n-D\n/etc/main\n");
	assert_int_equal(setenv(CONFIG_VARIABLE, psprintf("%s/postgresql.conf", DataDir), 1), 0);
	restart(arguments);
	assert_string_equal(files_read("arguments"), psprintf("-D\ndata\n-D\n%s\n", DataDir));
}

/* -D has named the place of pg_hba.conf, wherever the data and postgresql.conf are. */
static void
test_the_same_directory_is_named_again(void **state)
{
	char	   *with_file[] = {"postgres", "-D", "/conf", "-c", "config_file=/conf/postgresql.conf", NULL};
	char	   *with_relative_file[] = {"postgres", "-D/conf", "--config-file=postgresql.conf", NULL};
	char	   *without[] = {"postgres", "-i", NULL};
	char	   *relative_last[] = {"postgres", "-D", "/conf", "-iDconf", NULL};

	assert_int_equal(setenv(CONFIG_VARIABLE, "/conf/postgresql.conf", 1), 0);
	restart(with_file);
	assert_string_equal(files_read("arguments"), "-D\n/conf\n-c\nconfig_file=/conf/postgresql.conf\n");
	restart(with_relative_file);
	assert_string_equal(files_read("arguments"),
						"-D/conf\n--config-file=postgresql.conf\n-c\nconfig_file=/conf/postgresql.conf\n");

	/* The configuration is in a directory within that of the data. */
	assert_int_equal(setenv(CONFIG_VARIABLE, psprintf("%s/conf/postgresql.conf", DataDir), 1), 0);
	assert_int_equal(setenv("PGDATA", "conf", 1), 0);
	restart(without);
	assert_string_equal(files_read("arguments"), psprintf("-i\n-D\n%s/conf\n", DataDir));
	assert_int_equal(setenv("PGDATA", psprintf("%s/conf", DataDir), 1), 0);
	restart(without);
	assert_string_equal(files_read("arguments"), "-i\n");
	restart(relative_last);
	assert_string_equal(files_read("arguments"), psprintf("-D\n/conf\n-iDconf\n-D\n%s/conf\n", DataDir));
}

/* Its log goes where it went before there was a collector. */
static void
test_first_words(void **state)
{
	char	   *arguments[] = {"postgres", "-D", "data", NULL};

	restart(arguments);
	assert_string_equal(files_read("console"), "started\ntrouble\n");
	assert_string_equal(files_read("log"), "");
}

static void
test_request_to_stop_is_passed_on(void **state)
{
	char	   *arguments[] = {"postgres", "-D", "data", NULL};

	restart(arguments);
	assert_string_equal(files_read("pending"), "");
	assert_int_equal(setenv(STOP_VARIABLE, "1", 1), 0);
	restart(arguments);
	assert_true(files_exist("requested"));
	assert_string_equal(files_read("pending"), "stop");
}

/* The lock that "pg_leaderctl run" passes to its server keeps other containers out of the volume. */
static void
test_only_the_lock_of_the_volume_is_kept(void **state)
{
	char	   *arguments[] = {"postgres", "-D", "data", NULL};

	assert_int_equal(setenv(LOCK_VARIABLE, RUN_LOCK_FILE, 1), 0);
	restart(arguments);
	assert_string_equal(files_read("inherited"), "open");
	assert_int_equal(setenv(LOCK_VARIABLE, "other_" RUN_LOCK_FILE, 1), 0);
	restart(arguments);
	assert_string_equal(files_read("inherited"), "closed");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(test_arguments),
		TEST(test_configuration_elsewhere),
		TEST(test_the_same_directory_is_named_again),
		TEST(test_first_words),
		TEST(test_request_to_stop_is_passed_on),
		TEST(test_only_the_lock_of_the_volume_is_kept),
	};

	if (argc > 1)
		return getenv(STARTED_VARIABLE) == NULL ? run_postmaster() : run_next(argc, argv);
	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
