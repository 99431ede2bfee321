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
#include "bin/server/plan.h"
#include "common/shared_config.h"
#include "host_fixture.h"

#define WOULD_START		"done: *<postgres -C"

static const char *const server[] = {
	"+data/postgresql.conf", "+data/pg_hba.conf=rules", "+temporary/", "+bin/postgres=15", "+bin/pg_leaderctl", NULL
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
		take_step(psprintf("+%s/database/", ctl_trial_directory()));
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
	(void) ctl_file_try_remove(on_host("data/global"));
}

static void
write_control(void)
{
	write_bytes("data/" CTL_CONTROL_FILE, control, sizeof(control) - holds("short control file"), O_TRUNC);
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
		{"done: <postgres -Cport * --work_mem=1>", {"--set=work_mem=1", "~<initdb", "!temporary/*"}},
		{"done: *prefix=>*<initdb*--pg_leader.priority=1 *node_id=-1>", {"--set=pg_leader.priority=1"}},
		{"refused: *would not accept option --set*A reason.", {"--set=a=1", "postgres fails", "output=A reason."}}
	};

	RUN_CASES(try_settings_alone, server, NULL, cases);
}

#define SOCKETS(list)	"planned=unix_socket_directories = '" list "'"

static void
test_server_has_to_be_able_to_start(void **state)
{
	static const Case cases[] = {
		{WOULD_START "* -D*/temporary/*--data_directory=*/temporary/*node_id=-1>", {"!temporary/*"}},
		{WOULD_START "*stderr>", {"%shared_preload_libraries = pg_leader"}},
		{"refused: *would not start*A reason.", {"postgres fails", "output=A reason."}},
		{"refused: *could not create a temporary directory", {"no temporary directory"}},
		{"refused: *missing or too short", {"short control file"}},
		{WOULD_START, {"short control file", "new data"}},
		{WOULD_START, {"mode=750"}},
		{"refused: *invalid permissions", {"mode=770"}},
		{"refused: *invalid permissions", {"mode=701"}},
		{WOULD_START, {"mode=770", "new data"}},
		{WOULD_START, {"%logging_collector = on"}},
		{"refused: *cannot use log_directory", {"%logging_collector = on", "+data/log"}},
		{WOULD_START, {"+data/log"}},
		{WOULD_START, {SOCKETS("$HOST/bin , @name, $HOST/data/new")}},
		{WOULD_START, {SOCKETS("$HOST/a b"), "+a b/"}},
		{"refused: *of unix_socket_directories", {SOCKETS("$HOST/bin, $HOST/absent")}},
		{WOULD_START, {SOCKETS("$HOST/absent"), "unit"}},

		/* The trial reads the files as they will be. */
		{
			WOULD_START "*>\nwork_mem = 1",
			{"planned=work_mem = 1", "shown=data/postgresql.conf", "=data/postgresql.conf="}
		},
		{WOULD_START, {"%include_dir 'empty'", "+data/empty/"}},
		{WOULD_START "*>\nrules", {"shown=data/pg_hba.conf"}},
		{
			WOULD_START "*>\ninclude*/temporary/*/more",
			{"planned=include '$HOST/more'", "+more", "shown=data/postgresql.conf"}
		},
		{WOULD_START "*secret_file=*/temporary/*", {"%pg_leader.secret_file = absent"}},
		{WOULD_START, {"%pg_leader.secret_file = secret", "+data/secret", "~secret_file=*/temporary/*/secret"}}
	};

	RUN_CASES(try, server, NULL, cases);
}

static CtlExit
try_for_server(Ctl *ctl)
{
	char	   *arguments[] = {
		holds("include") ? TRY_CONFIG_AND_INCLUDE : TRY_CONFIG_OPTION, on_host(fact("data directory", "data")),
		on_host(fact("config_file", "data/postgresql.conf")), on_host("used"), on_host("settings"), on_host("rules")
	};

	(void) find(ctl);
	write_control();
	return ctl_trial_for_server(on_host("bin/pg_leaderctl"), arguments);
}

static void
test_shared_configuration_is_tried(void **state)
{
	static const char *const offered[] = {"+used=rules", "+settings=work_mem = 1\n", "+rules=new rules", NULL};
	static const Case cases[] = {
		{WOULD_START "*>\nnew rules", {"shown=data/pg_hba.conf", "=data/pg_hba.conf=rules", "!data/" OWN_CONFIG_FILE}},
		{WOULD_START, {"include", "=data/" OWN_CONFIG_FILE, "!data/" SHARED_CONFIG_FILE, "=data/pg_hba.conf=rules"}},
		{"refused: *would not start", {"include", "postgres fails"}},

		/* The server gets the bare reason, whose words it need not know. */
		{"refused: *one\ntwo", {"postgres fails", "output=one\ntwo", "~would not", "~detail", "~Correct"}},
		{"refused: could not read the files", {"-used"}},
		{"refused: *could not read the files", {"-settings"}},
		{"refused: *could not read the files", {"-rules"}},
		{"refused: *could not read the files", {"data directory=absent"}},
		{"refused: *is not supported", {"config_file=data/other.conf"}},
		{"refused: *is not supported", {"+used=other rules"}},
		{"refused: *is not supported", {"-data/pg_hba.conf"}}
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
		{"done: <initdb --data-checksums*<end>", {"~<initdb*<initdb"}},
		{"done: *<end>", {"silent", "at pause: no silent"}},
		{"refused: *would not accept the certificate", {"other name"}},
		{"refused: *initdb failed", {"initdb fails"}},
		{"refused: *could not start a temporary server", {"silent"}},
		{"refused: *could not start a temporary server", {"silent", "server ends", "at pause: no silent"}}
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
		printf("<%s>", ctl_installation_read_control(local, "Label"));
	return CTL_YES;
}

static void
test_programs_have_to_be_of_the_version(void **state)
{
	static const Case cases[] = {
		{"done: <bin>"},
		{"done: <bin>", {"+first/postgres=16", "+first/pg_leaderctl"}},
		{"done: <first>", {"+first/postgres=16", "+first/pg_leaderctl", "version=0"}},
		{"refused: *could not find the programs of PostgreSQL 16", {"version=16"}},
		{"refused: *pg_leader is not installed", {"-bin/pg_leaderctl"}},
		{"done: *<a b>", {"output=\nOther Label: c\nLabel:  a b\n"}},
		{"refused: *could not read the control file", {"output=\nOther Label: c\n"}},
		{"refused: *could not read the control file", {"output=\nLabel: a\n", "pg_controldata fails"}}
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

	take_step(psprintf("+data/postmaster.opts=postgres \"%s\" \"-F\"\n", fact("options", NULL)));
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
		{"done: <-F>.", {"options=-D" AND "$HOST/data"}},
		{"done: <-F>.", {"options=-Drelative"}},
		{"done: .", {"options=-D$HOST/data", STOPPED}},
		{"done: <--work_mem=a b><-F>.", {"options=-c" AND "Work-Mem=a b"}},
		{"done: <-p><1><-F>.", {"options=-p" AND "1"}},
		{"done: <-F>.", {"options=--config-file=$HOST/data/postgresql.conf"}},
		{"done: <-F>.", {"options=--config_file=data/postgresql.conf"}},
		{"done: <-F>.", {"options=--hba_file=$HOST/link/pg_hba.conf", "@link=data"}},
		{"refused: *started with config_file", {"options=--config_file=$HOST/other.conf"}},
		{"refused: *started with config_file", {"options=--config_file=other.conf", STOPPED}},
		{"refused: *started with config_file", {"options=--config_file=/data/postgresql.conf"}},
		{"refused: *started with hba_file", {"options=-chba_file=$HOST/data/pg_ident.conf"}},
		{"refused: *started with ident_file", {"options=--ident_file=$HOST/data/pg_hba.conf"}},
		{
			"refused: *started with config_file",
			{"options=-D$HOST/etc", "+etc/postgresql.conf=data_directory = '../data'", "working directory=etc"}
		},

		/* The data directory is a copy of another server's. */
		{"done: .", {"options=-D$HOST/source", "+source/postgresql.conf"}}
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
