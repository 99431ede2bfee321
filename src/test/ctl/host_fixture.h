/*-------------------------------------------------------------------------
 *
 * host_fixture.h
 *		A host for the commands of pg_leaderctl: real files in a scratch directory, and stand-ins for servers.
 *
 * A test is a table of cases.  Each case prepares the host by a list of steps, and runs a command in a child process,
 * which may therefore exit, and undo its changes.  These are the steps:
 *
 *	+PATH, +PATH=TEXT	creates a file, or a directory if the path ends with a slash
 *	#PATH				does the same, and locks it while the command runs
 *	-PATH				removes a file or a directory
 *	@PATH=TARGET		creates a symbolic link to that path of the host
 *	^PATH				makes a directory count as a mount point
 *	$PATH				makes a file count as another user's
 *	%LINE				adds a line to postgresql.conf
 *	?PATTERN => ROWS	answers the statements that match, with rows such as "a=1,b=2|a=3,b=4"
 *	&EVENT=PATTERN		reports the event before a statement that matches is answered
 *	control=ID			writes a control file with that system identifier
 *	state=CLUSTER NODE ROLES	writes a state file, and a member list with a digit for each wanted role
 *	wait=SECONDS		advances the clock
 *	NAME, NAME=VALUE	is a fact for the stand-ins, such as an option or a line of pg_controldata
 *	no NAME				withdraws that fact
 *	at EVENT: STEP		takes that step when a stand-in reports the event
 *	=PATTERN, =PATTERN=TEXT	expects such a file after the command
 *	!PATTERN			expects no such file
 *	~PATTERN			expects that no part of the outcome matches
 *
 * A later step overrides an earlier one.  "$HOST" stands for the path of the scratch directory.  The data directory
 * is "data", and the node directory is "node".  The server runs while it has a postmaster.pid, unless the fact
 * "crashed" holds.  With the fact "trace", each rename, removal and sync is printed.
 *
 * A case that fails is repeated with --yes, and has to fail in the same way, unless it has the step "no --yes".  A
 * case of a whole command is also repeated with --dry-run, and must then change nothing.
 *
 * For one source file of a program only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef HOST_FIXTURE_H
#define HOST_FIXTURE_H

#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "bin/cluster/roster.h"
#include "bin/cluster/verdict.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/wait.h"
#include "bin/lib/steps.h"
#include "bin/server/container.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/server/start_options.h"
#include "bin/server/superuser.h"
#include "bin/server/trial.h"
#include "bin/setup/commands.h"
#include "common/member_layout.h"
#include "common/mount_point.h"
#include "common/start_lock.h"
#include "common/udp_probe.h"
#include "pqexpbuffer.h"

#define TEST(function)	cmocka_unit_test(function)

#define RUNNING			"+data/postmaster.pid"
#define STOPPED			"-data/postmaster.pid"
#define STATE			"Database cluster state="

/* A command that waits for longer than this, by the clock of the stand-ins, would wait forever. */
#define WAIT_LIMIT_US	INT64CONST(7200000000)

/* The permission that marks a file as another user's. */
#define FOREIGN_MODE	S_ISUID

typedef struct Case
{
	/*
	 * A pattern for the beginning of the outcome.  That is "done: ", or
	 * "failed: ", or "refused: " if the command has failed and all files are
	 * as before; and then what the command has printed, with each event in
	 * angle brackets.
	 */
	const char *outcome;
	const char *steps[10];
} Case;

static char host[] = "/tmp/pg_leader_host_XXXXXX";
static const char *steps[200];
static int	step_count;
static ino_t mounts[8];
static int	mount_count;
static uint64 first_data_digest;
static int64 now_us;
static bool is_tracing;
static int	late_sender = -1;	/* sends to the socket of the fact "datagrams" */

/* ----------
 * The host
 * ----------
 */

static char *
on_host(const char *path)
{
	return ctl_path(host, path);
}

/* Replaces each "$HOST" in a text by the path of the host. */
static char *
expand(const char *text)
{
	const char *found = strstr(text, "$HOST");

	return found ? psprintf("%.*s%s%s", (int) (found - text), text, host, expand(found + strlen("$HOST"))) :
		pg_strdup(text);
}

/* Returns what follows "prefix" in the text, or NULL if that begins otherwise. */
static const char *
after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static const char *
fact(const char *name, const char *otherwise)
{
	for (int i = step_count - 1; i >= 0; i--)
	{
		const char *rest = after(steps[i], name);

		if (after(steps[i], "no ") && strcmp(steps[i] + strlen("no "), name) == 0)
			break;
		if (rest && (rest[0] == '=' || rest[0] == '\0'))
			return rest + (rest[0] == '=');
	}
	return otherwise;
}

static bool
holds(const char *name)
{
	return fact(name, NULL) != NULL;
}

static void
write_bytes(const char *path, const void *bytes, size_t length, int flags)
{
	int			fd;

	(void) pg_mkdir_p(ctl_path_parent(on_host(path)), S_IRWXU);
	fd = open(on_host(path), O_WRONLY | O_CREAT | flags, S_IRUSR | S_IWUSR);
	assert_int_equal(write(fd, bytes, length), length);
	close(fd);
}

/*
 * The first record of the file is an older one, of another cluster.  The facts "fixed list", "present roles" and
 * "list number" apply if they precede the step.
 */
static void
write_state(const char *text)
{
	char		file[2 * STATE_SLOT_SPACING] = {[STATE_AT_GENERATION] = 1};
	char	   *record = file + STATE_SLOT_SPACING;
	char		list[256] = "";
	char	   *member = list + MEMBER_LIST_HEADER_SIZE;
	const char *present = fact("present roles", NULL);
	char	   *rest;

	record[STATE_AT_GENERATION] = 2;
	record[STATE_AT_CLUSTER_ID] = (char) strtol(text, &rest, 10);
	record[STATE_AT_NODE_ID] = (char) strtol(rest, &rest, 10);
	record[STATE_AT_STAMP_VERSION] = !holds("fixed list");
	record[STATE_AT_NODE_COUNT] = (char) strtol(fact("fixed list", "0"), NULL, 10);
	record[STATE_AT_LIST_NUMBER] = (char) strtol(fact("list number", "0"), NULL, 10);
	for (rest += strspn(rest, " "); *rest != '\0'; rest++, member += MEMBER_FIXED_SIZE + 2)
	{
		member[MEMBER_AT_ROLE] = (char) ((present ? *present++ : *rest) - '0');
		member[MEMBER_AT_WANTED_ROLE] = (char) (*rest - '0');
		member[MEMBER_AT_PORT] = 5433 % 256;
		member[MEMBER_AT_PORT + 1] = 5433 / 256;
		member[MEMBER_AT_HOST_LENGTH] = 2;
		sprintf(member + MEMBER_FIXED_SIZE, "h%d", list[MEMBER_LIST_AT_COUNT]++);
	}
	write_bytes("node/state/" STATE_FILE_NAME, file, sizeof(file), O_TRUNC);
	write_bytes(psprintf("node/state/" STATE_MEMBERS_PREFIX "%d", record[STATE_AT_LIST_NUMBER]),
				list, member - list, O_TRUNC);
}

static void
take_step(const char *given)
{
	const char *step = expand(given);
	const char *path = pnstrdup(step + 1, strcspn(step + 1, "="));
	const char *value = strchr(step, '=') ? strchr(step, '=') + 1 : "";
	uint64		identifier = strtou64(value, NULL, 10);
	struct stat found;

	assert_true(step_count < lengthof(steps));
	steps[step_count++] = step;
	if (step[0] == '^' || (strchr("+#", step[0]) && path[strlen(path) - 1] == '/'))
		assert_int_equal(pg_mkdir_p(on_host(path), S_IRWXU), 0);
	else if (step[0] == '+' || step[0] == '#')
		write_bytes(path, value, strlen(value), O_TRUNC);
	else if (step[0] == '-' && step[1] != '-')
		assert_true(ctl_file_try_remove(on_host(path)));
	else if (step[0] == '@')
		assert_int_equal(symlink(on_host(value), on_host(path)), 0);
	else if (step[0] == '$')
		assert_true(stat(on_host(path), &found) == 0 && chmod(on_host(path), found.st_mode | FOREIGN_MODE) == 0);
	else if (step[0] == '%')
		write_bytes("data/postgresql.conf", psprintf("%s\n", step + 1), strlen(step), O_APPEND);
	else if (after(step, "control="))
		write_bytes("data/" CTL_CONTROL_FILE, &identifier, sizeof(identifier), O_TRUNC);
	else if (after(step, "state="))
		write_state(value);
	else if (after(step, "wait="))
		now_us += strtol(value, NULL, 10) * INT64CONST(1000000);
	if (step[0] == '^' && stat(on_host(path), &found) == 0)
		mounts[mount_count++] = found.st_ino;
}

static uint64 digest;

static int
add_to_digest(const char *path, const struct stat *found, int type, struct FTW *place)
{
	size_t		length = 0;
	const char *bytes = type == FTW_F ? ctl_file_read(path, &length) : type == FTW_SL ? ctl_file_read_link(path) : "";
	uint64		sum = 0;

	if (strcmp(path + place->base, "postmaster.pid") == 0)
		return 0;
	for (const char *letter = path; *letter != '\0'; letter++)
		sum = sum * 1000003 + *letter;
	for (size_t i = 0; i < (type == FTW_SL ? strlen(bytes) : length); i++)
		sum = sum * 1000003 + bytes[i] + 1;
	digest += sum;
	return 0;
}

/* Returns a number that depends on the names and contents of all files in that directory of the host. */
static uint64
digest_of(const char *directory)
{
	digest = 0;
	(void) nftw(on_host(directory), add_to_digest, 16, FTW_PHYS);
	return digest;
}

static void
take_steps_at(const char *name)
{
	for (int i = 0, count = step_count; i < count; i++)
	{
		const char *step = after(steps[i], psprintf("at %s: ", name));

		if (step)
		{
			steps[i] = "taken";
			take_step(step);
		}
	}
}

/* Reports what a stand-in was asked to do, and whether the data directory has changed by then. */
static void
event(const char *name)
{
	printf("<%s%s>\n", name, digest_of("data") != first_data_digest ? " after changes" : "");
	take_steps_at(name);
}

/* ----------
 * Running a case
 * ----------
 */

static void
host_begin(const char *const *base)
{
	strcpy(host + strlen(host) - 6, "XXXXXX");
	assert_non_null(mkdtemp(host));
	step_count = mount_count = 0;
	take_step(psprintf("+node/" NODE_OWNER_FILE "=%s/data", host));
	for (; *base; base++)
		take_step(*base);
}

static void
host_end(void)
{
	assert_true(rmtree(host, true));
}

static void
run_in_child(CtlExit (*command) (Ctl *ctl), int output)
{
	CtlLocalOptions options = {
		.tls = fact("--tls", ""),
		.role = fact("--role", NULL),
		.replaced_id = (int) strtol(fact("--replace", "-1"), NULL, 10),
		.replace_data = holds("--replace-data"),
		.replaced_name = fact("--replace-name", NULL),
		.name = fact("--name", NULL),
		.address = fact("--address", NULL),
		.pg_port = (int) strtol(fact("--pg-port", "0"), NULL, 10),
		.udp_port = (int) strtol(fact("--udp-port", "0"), NULL, 10),
		.http_address = fact("--http-address", NULL),
		.auto_restart = fact("--auto-restart", NULL),
		.stop_in_turn = fact("--stop-in-turn", NULL),
		.ports = fact("--port", NULL),
		.hosts = fact("--host", NULL),
		.force = holds("--force"),
		.discard_unlogged = holds("--discard-unlogged"),
		.wal_directory = holds("--waldir") ? on_host(fact("--waldir", NULL)) : NULL
	};
	Ctl			ctl = {.local = &options,.is_confirmed = holds("--yes"),.dry_run = holds("--dry-run")};

	if (holds("--timeout"))
		ctl_wait_set_timeout(strtol(fact("--timeout", NULL), NULL, 10) * US_PER_S);

	/* A crash must not return to cmocka. */
	signal(SIGSEGV, SIG_DFL);
	signal(SIGILL, SIG_DFL);
	setenv("CMOCKA_TEST_ABORT", "1", 1);
	unsetenv("PG_COLOR");
	dup2(output, STDOUT_FILENO);
	dup2(output, STDERR_FILENO);
	pg_logging_init("pg_leaderctl");
	for (int i = 0; i < step_count; i++)
	{
		if (steps[i][0] == '#')
			(void) flock(open(on_host(steps[i] + 1), O_RDONLY), LOCK_EX);
	}
	if (holds("working directory"))
		assert_int_equal(chdir(on_host(fact("working directory", NULL))), 0);
	if (holds("--set"))
		simple_string_list_append(&options.settings, fact("--set", NULL));
	if (holds("--allow"))
		simple_string_list_append(&options.networks, fact("--allow", NULL));
	if (holds("--tablespace-mapping"))
		simple_string_list_append(&options.tablespace_mappings,
								  psprintf("%s/far9=%s", host, on_host(fact("--tablespace-mapping", NULL))));
	is_tracing = holds("trace");
	exit(command(&ctl));
}

/* Runs a command on the host, and returns its outcome. */
static const char *
host_run(CtlExit (*command) (Ctl *ctl))
{
	uint64		before = digest_of(".");
	FILE	   *output = tmpfile();
	static char text[65536];
	pid_t		child;
	int			status;

	first_data_digest = digest_of("data");
	fflush(NULL);
	if ((child = fork()) == 0)
		run_in_child(command, fileno(output));
	assert_int_equal(waitpid(child, &status, 0), child);
	rewind(output);
	text[fread(text, 1, sizeof(text) - 1, output)] = '\0';
	fclose(output);
	return psprintf("%s: %s", !WIFEXITED(status) ? "crashed" : WEXITSTATUS(status) == 0 ? "done" :
					digest_of(".") == before ? "refused" : "failed", text);
}

/* Returns whether a step that expects a file, or none, is fulfilled. */
static bool
is_fulfilled(const char *step)
{
	const char *text = strchr(step + 1, '=');
	glob_t		found;

	if (glob(on_host(pnstrdup(step + 1, strcspn(step + 1, "="))), 0, NULL, &found) != 0)
		return step[0] == '!';
	return step[0] == '=' && (!text || strcmp(ctl_file_read(found.gl_pathv[0], NULL), text + 1) == 0);
}

/* Checks the outcome of a command and the files that the steps expect, and removes the host. */
static void
host_check(const char *name, const char *outcome, const char *expected)
{
	const char *wrong = fnmatch(psprintf("%s*", expected), outcome, 0) != 0 ? expected : NULL;

	for (int i = 0; i < step_count && !wrong; i++)
	{
		if (strchr("=!", steps[i][0]) && !is_fulfilled(steps[i]))
			wrong = steps[i];
		if (steps[i][0] == '~' && fnmatch(psprintf("*%s*", steps[i] + 1), outcome, 0) == 0)
			wrong = steps[i];
	}
	host_end();
	if (!wrong)
		return;

	/* cmocka would cut a long message off, along with its line break. */
	fprintf(stderr, "%s\n", outcome);
	fail_msg("%s: expected \"%s\", and got the above", name, wrong);
}

static void
begin_case(const char *const *base, const char *const *more, const Case *one)
{
	host_begin(base);
	for (const char *const *step = more; step && *step; step++)
		take_step(*step);
	for (int s = 0; s < lengthof(one->steps) && one->steps[s]; s++)
		take_step(one->steps[s]);
}

static bool
has_step(const char *step)
{
	for (int i = 0; i < step_count; i++)
	{
		if (strcmp(steps[i], step) == 0)
			return true;
	}
	return false;
}

/* Runs a command with --dry-run on the host of a case, without its expectations and later changes of files. */
static void
check_dry_run(const char *name, CtlExit (*command) (Ctl *ctl))
{
	static const char *const harmless[] = {
		"--dry-run", "~<stop", "~<hold", "~<start", "~<clone", "~_node($", "~DROP"
	};
	uint64		before = digest_of(".");
	const char *outcome;

	for (int i = 0; i < step_count; i++)
	{
		if (strchr("=!~", steps[i][0]) || fnmatch("at *: [-+]*", steps[i], 0) == 0)
			steps[i] = "taken";
	}
	for (int i = 0; i < lengthof(harmless); i++)
		take_step(harmless[i]);
	outcome = host_run(command);
	host_check(name, outcome, digest_of(".") == before ? "[dr]" : "no change");
}

/* Runs each case of an array.  "base" are the steps that they have in common, and "more" may be further ones. */
#define RUN_CASES(command, base, more, cases) \
	run_cases(command, after(#command, "ctl_commands_") != NULL, base, more, cases, lengthof(cases))

static pg_attribute_unused()
void
run_cases(CtlExit (*command) (Ctl *ctl), bool is_whole, const char *const *base, const char *const *more,
		  const Case *cases, int count)
{
	for (int i = 0; i < count; i++)
	{
		bool		repeats_confirmed;
		bool		repeats_dry;

		begin_case(base, more, &cases[i]);
		repeats_confirmed = !after(cases[i].outcome, "done") && !holds("--yes") && !has_step("no --yes");
		repeats_dry = is_whole && !holds("--dry-run");
		host_check(psprintf("case %d", i + 1), host_run(command), cases[i].outcome);
		if (repeats_confirmed)
		{
			begin_case(base, more, &cases[i]);
			take_step("--yes");
			host_check(psprintf("case %d with --yes", i + 1), host_run(command), cases[i].outcome);
		}
		if (repeats_dry)
		{
			begin_case(base, more, &cases[i]);
			check_dry_run(psprintf("case %d with --dry-run", i + 1), command);
		}
	}
}

/* ----------
 * Stand-ins for the system
 * ----------
 */

/* Returns a path without the part that leads to the host. */
static const char *
within_host(const char *path)
{
	const char *rest = strstr(path, strrchr(host, '/'));

	rest = rest ? strchr(rest + 1, '/') : path;
	return rest ? rest + 1 : ".";
}

int
fsync(int fd)
{
	if (is_tracing)
		printf("<sync %s>", within_host(ctl_file_read_link(psprintf("/proc/self/fd/%d", fd))));
	return 0;
}

int
rename(const char *from, const char *to)
{
	if (is_tracing)
		printf("<rename %s to %s>", within_host(from), within_host(to));
	return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int
unlink(const char *path)
{
	int			result = unlinkat(AT_FDCWD, path, 0);

	if (is_tracing && result == 0)
		printf("<remove %s>", within_host(path));
	return result;
}

int
rmdir(const char *path)
{
	int			result = unlinkat(AT_FDCWD, path, AT_REMOVEDIR);

	if (is_tracing && result == 0)
		printf("<remove %s>", within_host(path));
	return result;
}

void
pg_usleep(long microsec)
{
	if ((now_us += microsec) > WAIT_LIMIT_US)
		abort();
}

int64
ctl_clock_now_us(void)
{
	return now_us;
}

/* A pause is an event that is not printed.  Each takes a second. */
void
ctl_clock_pause(int64 pause_us)
{
	static const char message[UDP_MESSAGE_2_SIZE] = UDP_MESSAGE_2_START;

	take_steps_at("pause");
	pg_usleep(1000000);
	if (holds("a node sends"))
		(void) send(late_sender, message, sizeof(message), 0);
}

bool
mount_point_is(const char *path)
{
	struct stat found;

	for (int i = 0; i < mount_count; i++)
	{
		if (stat(path, &found) == 0 && found.st_ino == mounts[i])
			return true;
	}
	return false;
}

/* The host is called "h1".  Another name may lead to its loopback address. */
bool
ctl_address_is_local(const char *host)
{
	return strcmp(host, "h1") == 0 || strcmp(host, fact("loopback", "")) == 0;
}

bool
ctl_address_is_of_interface(const char *host)
{
	return strcmp(host, "h1") == 0;
}

bool
ctl_address_is_same(const char *one, const char *other)
{
	return strcmp(one, other) == 0 || holds(psprintf("%s is %s", one, other));
}

int
ctl_address_bind(const char *host, int port, bool is_udp)
{
	const char *waiting = fact("datagrams", NULL);
	int			ends[2];

	if (!waiting)
		return open("/dev/null", O_RDWR);

	/*
	 * The fact has the size and the first bytes of each, as in
	 * "9abc,288PGLD".
	 */
	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), 0);
	late_sender = ends[1];
	for (char *rest = pg_strdup(waiting); rest;)
	{
		char		bytes[512] = "";
		char	   *start;
		long		size = strtol(strsep(&rest, ","), &start, 10);

		strlcpy(bytes, start, sizeof(bytes));
		assert_int_equal(write(ends[1], bytes, size), size);
	}
	return ends[0];
}

/* ----------
 * Stand-ins for the local server.  A program that defines REAL_LOCAL_SERVER finds and stops it as the product does.
 * ----------
 */

#ifndef REAL_LOCAL_SERVER
CtlLocal *
ctl_local_find(const CtlLocalOptions *options)
{
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));

	local->data_directory = on_host("data");
	local->config_directory = on_host(fact("configuration directory", "data"));
	local->node_directory = on_host(fact("node directory", "node"));
	if (ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)))
		local->configured_node_directory = local->node_directory;
	local->log_file = ctl_local_node_file(local, "server.log");
	local->has_copied_configuration = holds("copied configuration");
	local->version = PG_MAJORVERSION_NUM - holds("older version");
	local->cluster = holds("Debian") ? "main" : NULL;
	return local;
}

void
ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options)
{
}
#endif

/* A program that defines REAL_TRIAL also finds the server's programs and options as the product does. */
#ifndef REAL_TRIAL
void
ctl_installation_find(CtlLocal *local, int version)
{
}

char *
ctl_installation_program(const CtlLocal *local, const char *name)
{
	return pg_strdup(name);
}

char *
ctl_installation_read_control(const CtlLocal *local, const char *label)
{
	char	   *value = pg_strdup(fact(label, "0"));

	if (holds("damaged control file"))
		pg_fatal("could not read the control file");
	take_steps_at(label);
	return value;
}

void
ctl_start_options_read(CtlLocal *local)
{
}

void
ctl_trial_run(const CtlLocal *local, const char *control, const SimpleStringList *settings)
{
	event("trial");
	if (holds("trial fails"))
		pg_fatal("the server would not start");
}

void
ctl_trial_end(void)
{
}
#endif

#ifndef REAL_LOCAL_SERVER
bool
ctl_container_ends_with_server(const char *node_directory, pid_t postmaster)
{
	return holds("in a container");
}

bool
ctl_postmaster_is_running(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, "postmaster.pid")) && !holds("crashed");
}

bool
ctl_postmaster_is_starting(const CtlLocal *local)
{
	return holds("starting");
}

void
ctl_postmaster_reload(const CtlLocal *local)
{
}

/* The event "hold" is a stop after which nobody else can start the server. */
void
ctl_postmaster_stop(const CtlLocal *local)
{
	ctl_file_remove(ctl_local_data_file(local, "postmaster.pid"));
	event(start_lock_is_taken(local->data_directory) ? "hold" : "stop");
}

void
ctl_postmaster_start(const CtlLocal *local)
{
	static bool has_failed = false;

	event("start");
	puts(ctl_identity_node_id(local) >= 0 ? "as a node" : "as a plain server");
	if (holds("start fails") && !has_failed)
	{
		has_failed = true;
		pg_fatal("could not start the server");
	}
	take_step(RUNNING);
}

void
ctl_postmaster_start_member(const CtlLocal *local, bool dry_run)
{
}
#endif

/* ----------
 * Stand-ins for SQL.  A connection is its name, which precedes each statement.  The parameters follow it.
 * ----------
 */

#define TO_OWN			((PGconn *) "own")
#define TO_PRIMARY		((PGconn *) "primary")

PGconn *
ctl_superuser_try_connect(const CtlLocal *local, const char *database, char **error)
{
	*error = pg_strdup("The login has failed.");
	return holds("login fails") ? NULL : (PGconn *) psprintf("own %s", database);
}

PGconn *
ctl_superuser_connect(const CtlLocal *local)
{
	return TO_OWN;
}

char *
ctl_answer_error(const PGconn *connection)
{
	return pg_strdup(fact("error", "The server has refused."));
}

void
ctl_answer_expect_work(bool is_expected)
{
}

int64
ctl_answer_limit_us(const PGconn *connection)
{
	return 1000000;
}

ConnStatusType
PQstatus(const PGconn *conn)
{
	return conn && !holds(psprintf("%s is lost", (const char *) conn)) ? CONNECTION_OK : CONNECTION_BAD;
}

int
PQserverVersion(const PGconn *conn)
{
	return PG_VERSION_NUM;
}

/* With the fact "trace connections", each one that is closed is printed. */
void
PQfinish(PGconn *conn)
{
	if (conn && holds("trace connections"))
		printf("<close %s>\n", (const char *) conn);
}

static PGresult *
make_rows(const char *text)
{
	PGresult   *rows = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	char	   *rest = text[0] != '\0' ? pg_strdup(text) : NULL;

	for (int row = 0; rest; row++)
	{
		PGresAttDesc columns[12] = {{0}};
		char	   *values[lengthof(columns)];
		int			count = 0;

		for (char *line = strsep(&rest, "|"); line; count++)
		{
			values[count] = strsep(&line, ",");
			columns[count].name = strsep(&values[count], "=");
		}
		if (row == 0)
			PQsetResultAttrs(rows, count, columns);
		for (int i = 0; i < count; i++)
			PQsetvalue(rows, row, i, values[i], (int) strlen(values[i]));
	}
	return rows;
}

/* A statement without an answer has no rows.  One whose answer is "error" fails. */
static PGresult *
answer(PGconn *connection, const char *statement, va_list parameters)
{
	const char *text = psprintf("%s: %s", (const char *) connection, statement);

	for (const char *parameter; (parameter = va_arg(parameters, const char *)) != NULL;)
		text = psprintf("%s <%s>", text, parameter);
	if (strstr(statement, "_node(") || after(statement, "DROP"))
		event(text);
	for (int i = 0; i < step_count; i++)
	{
		if (steps[i][0] == '&' && fnmatch(psprintf("*%s*", strchr(steps[i], '=') + 1), text, 0) == 0)
			event(pnstrdup(steps[i] + 1, strcspn(steps[i] + 1, "=")));
	}
	for (int i = step_count - 1; i >= 0; i--)
	{
		const char *arrow = steps[i][0] == '?' ? strstr(steps[i], " =>") : NULL;

		if (arrow && fnmatch(psprintf("*%s*", pnstrdup(steps[i] + 1, arrow - steps[i] - 1)), text, 0) == 0)
			return strcmp(arrow, " => error") == 0 ? NULL : make_rows(arrow + 3 + (arrow[3] == ' '));
	}
	return make_rows("");
}

PGresult *
ctl_sql_try(PGconn *connection, const char *statement,...)
{
	va_list		parameters;
	PGresult   *rows;

	va_start(parameters, statement);
	rows = answer(connection, statement, parameters);
	va_end(parameters);
	return rows;
}

PGresult *
ctl_sql(PGconn *connection, const char *statement,...)
{
	va_list		parameters;
	PGresult   *rows;

	va_start(parameters, statement);
	rows = answer(connection, statement, parameters);
	va_end(parameters);
	if (!rows)
		pg_fatal("the statement has failed");
	return rows;
}

PGresult *
ctl_sql_command(PGconn *connection, const char *command)
{
	PGresult   *rows = ctl_sql_try(connection, command, NULL);

	return !rows ? PQmakeEmptyPGresult(NULL, PGRES_FATAL_ERROR) :
		after(command, "START_REPLICATION") ? PQmakeEmptyPGresult(NULL, PGRES_COPY_BOTH) : rows;
}

int64
ctl_roster_default_limit_us(void)
{
	return 5 * US_PER_S;
}

/*
 * A fact with the name of a host says what its server does.  Without one, the server is down.  With the fact "trace
 * pings", the silent servers for which one call waits together are printed, and with "trace time", when it ends.
 */
LoginFailure *
ctl_roster_ping(const SimpleStringList *servers, int64 limit_us)
{
	LoginFailure *outcomes = pg_malloc(lengthof(steps) * sizeof(LoginFailure));
	const char *silent = "";
	int			count = 0;

	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next)
	{
		const char *state = fact(pnstrdup(cell->val, strcspn(cell->val, ":")), fact("any server", "down"));

		outcomes[count++] = strcmp(state, "down") == 0 ? LOGIN_FAILURE_NOT_LISTENING :
			strcmp(state, "silent") == 0 ? LOGIN_FAILURE_UNREACHED :
			strcmp(state, "starting") == 0 ? LOGIN_FAILURE_NOT_READY :
			strcmp(state, "running") == 0 ? LOGIN_FAILURE_NONE : LOGIN_FAILURE_PASSWORD;
		if (strcmp(state, "silent") == 0)
			silent = psprintf("%s %s", silent, cell->val);
	}
	if (holds("trace pings"))
		printf("<silent:%s>\n", silent);
	if (silent[0] != '\0')
		pg_usleep(limit_us);
	if (holds("trace time"))
		printf("<at %.1f s>\n", now_us / 1e6);
	return outcomes;
}

Verdict
ctl_verdict_ask(PGconn *connection, int node_id)
{
	Verdict		verdict = {.is_dispensable = !holds("needed")};

	if (strcmp(fact("needed", ""), "for a majority") == 0)
		verdict.lack = READINESS_LACKS_MAJORITY;
	return verdict;
}

#endif							/* HOST_FIXTURE_H */
