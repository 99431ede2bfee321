/*-------------------------------------------------------------------------
 *
 * test_trial.c
 *		Unit tests of how the commands find out whether a server would start, and with which programs and options.
 *
 * If this broke, a command would stop a server that cannot be started again, or would start it with other files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#define REAL_TRIAL

#include "bin/lib/program.h"
#include "bin/server/control_file.h"
#include "bin/server/plan.h"
#include "common/shared_config.h"
#include "host_fixture.h"

#define WOULD_START		"done: *<postgres -C"

static const char *const server[] = {
	"create data/postgresql.conf", "create data/pg_hba.conf with text rules", "create temporary/",
	"create bin/postgres with text 15", "create bin/pg_leaderctl", NULL
};

/* Each file of the host counts as a program, and no file elsewhere. */
int
access(const char *path, int mode)
{
	errno = EACCES;
	if (mode == X_OK && !after(path, host))
		return -1;
	return faccessat(AT_FDCWD, path, mode == X_OK ? F_OK : mode, 0);
}

char *
mkdtemp(char *pattern)
{
	static int	count = 0;

	snprintf(pattern + strlen(pattern) - 6, 7, "%06x", (getpid() * 251 + count++) & 0xFFFFFF);
	errno = EROFS;
	return (pattern == host || !holds("no temporary directory")) && mkdir(pattern, S_IRWXU) == 0 ? pattern : NULL;
}

/* Plays all programs.  A file "postgres" holds its version.  The fact "shown" names a file that the trial reads. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	const char *name = strrchr(arguments[0], '/') + 1;

	*output = pg_strdup(fact("output", ""));
	if (strcmp(arguments[1], "-V") == 0)
		return (*output = ctl_file_read(arguments[0], NULL)) != NULL;
	printf("<%s", name);
	for (const char *const *argument = arguments + 1; *argument; argument++)
		printf(" %s", *argument);
	puts(">");
	if (strcmp(name, "initdb") == 0)
		take_step(psprintf("create %s/database/", ctl_trial_directory()));
	if (holds("shown"))
		puts(ctl_file_read(psprintf("%s/files%s", ctl_trial_directory(), on_host(fact("shown", NULL))), NULL));
	return !holds(psprintf("%s fails", name));
}

static CtlLocal *
find(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);

	setenv("TMPDIR", on_host("temporary"), 1);
	local->bin_directory = on_host("bin");
	local->unit = holds("unit") ? "unit" : NULL;
	return local;
}

/* ----------
 * The configuration
 * ----------
 */

static char control[CTL_CONTROL_SIZE];

/* Takes back what write_control() has done, so that only the command's own changes count. */
static void
restore(void)
{
	(void) chmod(on_host("data"), S_IRWXU);
	take_step("remove data/global");
}

static void
write_control(void)
{
	read_faults_paused++;
	write_bytes("data/" CTL_CONTROL_FILE, control, sizeof(control) - holds("short control file"), O_TRUNC);
	read_faults_paused--;
	assert_int_equal(chmod(on_host("data"), (mode_t) strtol(fact("mode", "700"), NULL, 8)), 0);
	atexit(restore);
}

static CtlExit
try(Ctl *ctl)
{
	CtlLocal   *local = find(ctl);

	write_control();
	if (holds("planned"))
		ctl_plan_write(on_host("data/postgresql.conf"), fact("planned", NULL));
	ctl_trial_run(local, holds("new data") ? control : NULL, &ctl->local->settings);
	ctl_trial_end();
	return CTL_YES;
}

static CtlExit
try_settings_alone(Ctl *ctl)
{
	ctl_trial_settings(find(ctl), &ctl->local->settings);
	return CTL_YES;
}

static void
test_only_own_settings_need_a_database(void **state)
{
	static const Case cases[] = {
		CASE("a setting of PostgreSQL is tried without a database",
			 "done: <postgres -Cport * --work_mem=1>", "--set=work_mem=1", "expect no output <initdb",
			 "expect no file temporary/*"),
		CASE("a setting of pg_leader is tried on a temporary database",
			 "done: *prefix=>*<initdb*--pg_leader.priority=1 *node_id=-1>", "--set=pg_leader.priority=1"),
		CASE("a refused setting is reported with the server's reason",
			 "refused: *would not accept option --set*A reason.", "--set=a=1", "postgres fails", "output=A reason.")
	};

	RUN_CASES(try_settings_alone, server, NULL, cases);
}

#define SOCKETS(list)	"planned=unix_socket_directories = '" list "'"

static void
test_server_has_to_be_able_to_start(void **state)
{
	static const Case cases[] = {
		CASE("the trial runs in a temporary directory, which is removed",
			 WOULD_START "* -D*/temporary/*--data_directory=*/temporary/*node_id=-1>", "expect no file temporary/*"),
		CASE("a server that loads pg_leader is tried with its own node ID",
			 WOULD_START "*stderr>", "configure shared_preload_libraries = pg_leader"),
		CASE("a failed trial is reported with the server's reason",
			 "refused: *would not start*A reason.", "postgres fails", "output=A reason."),
		CASE("the trial is not skipped for lack of a temporary directory",
			 "refused: *could not create a temporary directory", "no temporary directory"),
		CASE("a truncated control file is refused",
			 "refused: *missing or too short", "short control file"),
		CASE("the control file of data that is to be replaced does not matter",
			 WOULD_START, "short control file", "new data"),
		CASE("the group may read the data directory",
			 WOULD_START, "mode=750"),
		CASE("a data directory that the group may write is refused",
			 "refused: *invalid permissions", "mode=770"),
		CASE("a data directory that others may enter is refused",
			 "refused: *invalid permissions", "mode=701"),
		CASE("the permissions of data that is to be replaced do not matter",
			 WOULD_START, "mode=770", "new data"),
		CASE("a log directory that can be created is accepted",
			 WOULD_START, "configure logging_collector = on"),
		CASE("a file in the place of the log directory is refused",
			 "refused: *cannot use log_directory", "configure logging_collector = on", "create data/log"),
		CASE("the log directory does not matter without the collector",
			 WOULD_START, "create data/log"),
		CASE("socket directories may exist, be abstract, or be within the data",
			 WOULD_START, SOCKETS("$HOST/bin , @name, $HOST/data/new")),
		CASE("a socket directory may have a space in its name",
			 WOULD_START, SOCKETS("$HOST/a b"), "create a b/"),
		CASE("a missing socket directory is refused",
			 "refused: *of unix_socket_directories", SOCKETS("$HOST/bin, $HOST/absent")),
		CASE("a unit may create the socket directory itself",
			 WOULD_START, SOCKETS("$HOST/absent"), "unit"),

		/* The trial reads the files as they will be. */
		CASE("the trial sees a planned change, which is not made yet",
			 WOULD_START "*>\nwork_mem = 1", "planned=work_mem = 1", "shown=data/postgresql.conf",
			 "expect empty file data/postgresql.conf"),
		CASE("an included directory may be empty",
			 WOULD_START, "configure include_dir 'empty'", "create data/empty/"),
		CASE("the trial has a copy of the rules",
			 WOULD_START "*>\nrules", "shown=data/pg_hba.conf"),
		CASE("an absolute include leads to the trial's copy",
			 WOULD_START "*>\ninclude*/temporary/*/more", "planned=include '$HOST/more'", "create more",
			 "shown=data/postgresql.conf"),
		CASE("the trial has a copy of an optional include",
			 WOULD_START "*>\nwork_mem = 1", "configure include_if_exists more",
			 "create data/more with text work_mem = 1", "shown=data/more"),
		CASE("a secret that does not exist yet gets a stand-in",
			 WOULD_START "*secret_file=*/temporary/*", "configure pg_leader.secret_file = absent"),
		CASE("an existing secret is used where it is",
			 WOULD_START, "configure pg_leader.secret_file = secret", "create data/secret",
			 "expect no output secret_file=*/temporary/*/secret")
	};

	RUN_CASES(try, server, NULL, cases);
}

static CtlExit
try_for_server(Ctl *ctl)
{
	char	   *arguments[] = {
		holds("include") ? TRY_CONFIG_AND_INCLUDE : holds("restart") ? TRY_CONFIG_RESTART : TRY_CONFIG_ONLY,
		on_host(fact("data directory", "data")),
		on_host(fact("config_file", "data/postgresql.conf")), on_host("used"), on_host("settings"), on_host("rules")
	};

	(void) find(ctl);
	write_control();
	return ctl_trial_for_server(on_host("bin/pg_leaderctl"), arguments);
}

static void
test_shared_configuration_is_tried(void **state)
{
	static const char *const offered[] = {
		"create used with text rules", "create settings with text work_mem = 1\n", "create rules with text new rules",
		NULL
	};
	static const Case cases[] = {
		CASE("new rules are tried without changing the server's files",
			 WOULD_START "*>\nnew rules", "shown=data/pg_hba.conf", "expect file data/pg_hba.conf with text rules",
			 "expect no file data/" OWN_CONFIG_FILE),
		CASE("after the trial, only the include is added on request",
			 WOULD_START, "include", "expect file data/" OWN_CONFIG_FILE, "expect no file data/" SHARED_CONFIG_FILE,
			 "expect file data/pg_hba.conf with text rules"),
		CASE("no include is added after a failed trial",
			 "refused: *would not start", "include", "postgres fails"),

		/* The server gets the bare reason, whose words it need not know. */
		CASE("a failed trial prints only the server's lines",
			 "refused: *one\ntwo", "postgres fails", "output=one\ntwo", "expect no output would not",
			 "expect no output detail", "expect no output Correct"),
		CASE("the file of the rules in use has to exist",
			 "refused: could not read the files", "remove used"),
		CASE("the file of the new settings has to exist",
			 "refused: *could not read the files", "remove settings"),
		CASE("the file of the new rules has to exist",
			 "refused: *could not read the files", "remove rules"),
		CASE("the data directory has to exist",
			 "refused: *could not read the files", "data directory=absent"),
		CASE("a main configuration file with another name is refused",
			 "refused: *is not supported", "config_file=data/other.conf"),
		CASE("a server that uses other rules than its configuration names is refused",
			 "refused: *is not supported", "create used with text other rules"),
		CASE("a configuration whose file of rules is missing is refused",
			 "refused: *is not supported", "remove data/pg_hba.conf"),

		/*
		 * The last line that is announced tells whether a failure is a
		 * verdict on the files.
		 */
		CASE("a restart is tried with the present files",
			 "done: *" TRY_CONFIG_JUDGES "\n<postgres -C*>\nrules", "restart", "shown=data/pg_hba.conf"),
		CASE("a restart is tried with the server's command line",
			 "done: *<postgres -C*--port=1 *--ssl_key_file=*/data/own.key", "restart", "create data/own.key",
			 "create data/postmaster.opts with text postgres \"--port=1\" \"-c\" \"ssl-key-file=own.key\""),
		CASE("the lack of a temporary directory is no verdict on a restart",
			 "refused: *" TRY_CONFIG_PREPARES "\ncould not create a temporary", "restart", "no temporary directory"),
		CASE("nor is a main configuration file with another name",
			 "refused: *is not supported", "restart", "config_file=data/other.conf",
			 "expect no output " TRY_CONFIG_JUDGES)
	};

	RUN_CASES(try_for_server, server, offered, cases);
}

/* ----------
 * The certificate
 * ----------
 */

/* The temporary server is no process. */
pid_t
ctl_program_begin(const char *const *arguments, int output_fd)
{
	return PG_INT32_MAX;
}

int
kill(pid_t process, int signal)
{
	puts("<end>");
	return 0;
}

pid_t
waitpid(pid_t process, int *status, int options)
{
	return process != PG_INT32_MAX ? wait4(process, status, options, NULL) : holds("server ends") ? process : 0;
}

PGPing
PQping(const char *conninfo)
{
	return holds(strstr(conninfo, "sslmode=disable") ? "silent" : "other name") ? PQPING_NO_RESPONSE : PQPING_OK;
}

PGconn *
PQconnectdb(const char *conninfo)
{
	return NULL;
}

static CtlExit
try_certificate(Ctl *ctl)
{
	ctl_trial_tls(find(ctl), "h1", "sslmode=verify-full");
	return CTL_YES;
}

static void
test_certificate_has_to_be_accepted(void **state)
{
	static const Case cases[] = {
		CASE("the certificate is tried on one temporary server, which is ended",
			 "done: <initdb --data-checksums*<end>", "expect no output <initdb*<initdb"),
		CASE("a slow temporary server is awaited",
			 "done: *<end>", "silent", "at pause: no silent"),
		CASE("a certificate for another name is refused",
			 "refused: *would not accept the certificate", "other name"),
		CASE("a failed initdb is reported",
			 "refused: *initdb failed", "initdb fails"),
		CASE("a server that never answers is not blamed on the certificate",
			 "refused: *could not start a temporary server", "silent"),
		CASE("a temporary server that has ended is not awaited",
			 "refused: *could not start a temporary server", "silent", "server ends", "at pause: no silent")
	};

	RUN_CASES(try_certificate, server, NULL, cases);
}

/* ----------
 * Programs and options
 * ----------
 */

static CtlExit
find_programs(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);

	setenv("PATH", expand("$HOST/first:$HOST/bin"), 1);
	ctl_installation_find(local, (int) strtol(fact("version", "15"), NULL, 10));
	printf("<%s>", within_host(local->bin_directory));
	if (holds("output"))
		printf("<%s>", ctl_control_read(local).state);
	return CTL_YES;
}

static void
test_programs_have_to_be_of_the_version(void **state)
{
	static const Case cases[] = {
		CASE("the programs are found in PATH",
			 "done: <bin>"),
		CASE("the programs of another version are passed over",
			 "done: <bin>", "create first/postgres with text 16", "create first/pg_leaderctl"),
		CASE("the first programs are taken if any version will do",
			 "done: <first>", "create first/postgres with text 16", "create first/pg_leaderctl", "version=0"),
		CASE("a version that is not installed is refused",
			 "refused: *could not find the programs of PostgreSQL 16", "version=16"),
		CASE("an installation without pg_leader is refused",
			 "refused: *pg_leader is not installed", "remove bin/pg_leaderctl"),
		CASE("a control file for which pg_controldata leaves a line out is refused",
			 "refused: *could not read the control file*does not show", "output=\nDatabase cluster state: shut down\n"),
		CASE("a failure of pg_controldata is passed on",
			 "refused: *could not read the control file*Input/output error", "output=Input/output error",
			 "pg_controldata fails")
	};

	RUN_CASES(find_programs, server, NULL, cases);
}

static void
forget_start(void)
{
	(void) unlink(on_host("data/postmaster.opts"));
}

static CtlExit
read_options(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);

	take_step(psprintf("create data/postmaster.opts with text postgres \"%s\" \"-F\"\n", fact("options", NULL)));
	atexit(forget_start);
	ctl_start_options_read(local);
	for (const SimpleStringListCell *cell = local->former_options.head; cell; cell = cell->next)
		printf("<%s>", cell->val);
	puts(".");
	return CTL_YES;
}

#define AND		"\" \""

static void
test_server_has_to_use_the_files_that_are_edited(void **state)
{
	static const char *const running[] = {RUNNING, NULL};
	static const Case cases[] = {
		CASE("the data directory is not kept among the options",
			 "done: <-F>.", "options=-D" AND "$HOST/data"),
		CASE("a relative data directory is not kept either",
			 "done: <-F>.", "options=-Drelative"),
		CASE("the options of a stopped server are not kept",
			 "done: .", "options=-D$HOST/data", STOPPED),
		CASE("a setting is kept under its normal name",
			 "done: <--work_mem=a b><-F>.", "options=-c" AND "Work-Mem=a b"),
		CASE("another option is kept with its argument",
			 "done: <-p><1><-F>.", "options=-p" AND "1"),
		CASE("config_file may name the usual file",
			 "done: <-F>.", "options=--config-file=$HOST/data/postgresql.conf"),
		CASE("config_file may name the usual file by a relative path",
			 "done: <-F>.", "options=--config_file=data/postgresql.conf"),
		CASE("hba_file may name the usual file through a link",
			 "done: <-F>.", "options=--hba_file=$HOST/link/pg_hba.conf", "link link to data"),
		CASE("another config_file is refused",
			 "refused: *started with config_file", "options=--config_file=$HOST/other.conf"),
		CASE("another config_file is refused even if the server is stopped",
			 "refused: *started with config_file", "options=--config_file=other.conf", STOPPED),
		CASE("an absolute config_file that only ends like the usual one is refused",
			 "refused: *started with config_file", "options=--config_file=/data/postgresql.conf"),
		CASE("another hba_file is refused",
			 "refused: *started with hba_file", "options=-chba_file=$HOST/data/pg_ident.conf"),
		CASE("another ident_file is refused",
			 "refused: *started with ident_file", "options=--ident_file=$HOST/data/pg_hba.conf"),
		CASE("a server that was started from another configuration directory is refused",
			 "refused: *started with config_file", "options=-D$HOST/etc",
			 "create etc/postgresql.conf with text data_directory = '../data'", "working directory=etc"),

		/* The data directory is a copy of another server's. */
		CASE("the options of a copy's source are ignored",
			 "done: .", "options=-D$HOST/source", "create source/postgresql.conf")
	};

	RUN_CASES(read_options, server, running, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_only_own_settings_need_a_database),
		TEST(test_server_has_to_be_able_to_start),
		TEST(test_shared_configuration_is_tried),
		TEST(test_certificate_has_to_be_accepted),
		TEST(test_programs_have_to_be_of_the_version),
		TEST(test_server_has_to_use_the_files_that_are_edited),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
