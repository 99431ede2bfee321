/*-------------------------------------------------------------------------
 *
 * test_run.c
 *		Unit tests of when "pg_leaderctl run" takes a volume for empty, and of what it removes from one.
 *
 * If this broke, a second cluster could be created beside the data of the first, or a server would lose its files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/socket.h>
#include <sys/un.h>

#include "bin/run/run.c"
#include "cluster_fixture.h"

#define DRAFT		"data/pg_leader.draft"
#define PID_FILE	"data/postmaster.pid"
#define LOCK_FILE	"sockets/.s.PGSQL.5432.lock"

static const char *const node[] = {A_NODE, NULL};

bool
ctl_container_may_be_server(pid_t process)
{
	return process == 77;
}

const char *
ctl_setup_socket_directory(void)
{
	return on_host("sockets");
}

/* Returns the run of the first of two nodes. */
static Run *
begin(Ctl *ctl)
{
	static RunNode nodes[] = {{"h1", 5432, "h1:5432"}, {"h2", 5432, "h2:5432"}};
	static Run	run = {.nodes = nodes,.count = lengthof(nodes),.self = nodes,.creation = "h1:5432/1"};

	run.ctl = ctl;
	run.local = ctl_local_find(ctl->local);
	run.has_draft = holds("draft");
	return &run;
}

/* The search for a database elsewhere must not leave the host. */
char *
ctl_path_parent(const char *path)
{
	char	   *parent = pg_strdup(strcmp(path, host) == 0 ? "/" : path);

	get_parent_directory(parent);
	return parent;
}

static CtlExit
tell_obstacles(Ctl *ctl)
{
	Run		   *run = begin(ctl);

	ctl_roll_call_open(run);
	ctl_roll_call_begin(run);
	run->nodes[1].answer = (RunAnswer) strtol(fact("answer", NULL), NULL, 10);
	printf("<%s>\n", ctl_roll_call_obstacles(run));
	return CTL_YES;
}

static void
test_cluster_is_created_only_on_empty_volumes(void **state)
{
	const char *const empty[] = {"create data/", psprintf("answer=%d", ANSWER_EMPTY), NULL};
	const Case	cases[] = {
		CASE("row 1",
			 "done: <>"),
		CASE("row 2",
			 "done: <>", "create data/lost+found/"),
		CASE("row 3",
			 "done: <this node has files", "create data/notes"),
		CASE("row 4",
			 "done: <this node has files", "create data.replacing with text .old\n\n"),
		CASE("row 5",
			 "done: *not PGDATA*<this node has files", "create PG_VERSION"),
		CASE("row 6",
			 "done: *not PGDATA*<this node has files", "mount .", "create 15/main/PG_VERSION"),
		CASE("row 7",
			 "done: <>", "create 15/main/PG_VERSION"),
		CASE("row 8",
			 "done: <this node has no data, but knows", "create node/" NODE_JOIN_FILE),
		CASE("row 9",
			 "done: <this node has no data, but knows", "create node/" NODE_STATE "/"),
		CASE("row 10",
			 "done: <this node has no data, but knows", "create node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),
		CASE("row 11",
			 "done: <this node has no data, but knows", "create node/" RUN_PLEDGE_FILE " with text h2:5432/1"),
		CASE("row 12",
			 "done: <>", "create node/" RUN_PLEDGE_FILE " with text h1:5432/1"),
		CASE("row 13",
			 "done: <this node has files", "create node/" RUN_PLEDGE_FILE " with text h1:5432/1", "create data/notes"),
		CASE("row 14",
			 "done: <h2:5432 does not answer>", psprintf("answer=%d", ANSWER_NONE)),
		CASE("row 15",
			 "done: <h2:5432 has files", psprintf("answer=%d", ANSWER_HAS_DATA)),
		CASE("row 16",
			 "done: <h2:5432 has no data, but knows", psprintf("answer=%d", ANSWER_BOUND)),
		CASE("row 17",
			 "done: <h2:5432 has yet to confirm", "draft", "create data/PG_VERSION"),
		CASE("row 18",
			 "done: <>", "draft", "create data/PG_VERSION", psprintf("answer=%d", ANSWER_PLEDGED))
	};

	RUN_CASES(tell_obstacles, empty, NULL, cases);
}

static void
test_pledge_does_not_hide_data_or_a_draft(void **state)
{
	assert_int_equal(ctl_run_rules_answer(ANSWER_EMPTY, "h2:5432/1", "h1:5432/1"), ANSWER_BOUND);
	assert_int_equal(ctl_run_rules_answer(ANSWER_IN_USE, "h2:5432/1", "h1:5432/1"), ANSWER_BOUND);
	assert_int_equal(ctl_run_rules_answer(ANSWER_HAS_DATA, "h2:5432/1", "h1:5432/1"), ANSWER_HAS_DATA);
	assert_int_equal(ctl_run_rules_answer(ANSWER_PLEDGED, "h2:5432/1", "h1:5432/1"), ANSWER_PLEDGED);
}

static int	reporting_socket;

void
ctl_address_send(int fd, const char *address, const char *text)
{
	assert_int_equal(write(holds("reports") ? reporting_socket : fd, text, strlen(text)), strlen(text));
}

/* The first node asks the second, which has the host's volume, twice. */
static CtlExit
ask_twice(Ctl *ctl)
{
	RunNode		nodes[] = {{"h1", 5432, "h1:5432"}, {"h2", 5432, "h2:5432",.role = "voter",.token = "secret"}};
	Run		   *first = begin(ctl);
	Run			second = {.local = first->local,.nodes = nodes,.count = 2,.self = &nodes[1]};
	int			sockets[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM, 0, sockets), 0);
	ctl_roll_call_open(&second);
	first->key = "key";
	second.key = fact("key", "key");
	first->socket = reporting_socket = sockets[0];
	second.socket = sockets[1];
	first->volume = ANSWER_PLEDGED;
	first->nodes[1].token = pg_strdup("outdated");
	for (int round = 0; round < 2; round++)
	{
		ctl_roll_call_begin(first);
		ctl_roll_call_ask(first);
		ctl_roll_call_receive(&second);
		if (holds("late"))
			ctl_roll_call_begin(first);
		ctl_roll_call_receive(first);
		printf("<%s>", ctl_roll_call_obstacles(first));
	}
	if (holds("reports"))
	{
		ctl_roll_call_begin(&second);
		ctl_roll_call_report_failure(first);
		ctl_roll_call_receive(&second);
	}
	printf("%s has failed", second.failed_creator ? second.failed_creator : "none");
	return CTL_YES;
}

static void
test_pledges(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("row 19",
			 "done: <><>", "expect no file node/" RUN_PLEDGE_FILE),
		CASE("row 20",
			 "done: <*yet to confirm*>agreed*<>", "draft", "expect file node/" RUN_PLEDGE_FILE " with text h1:5432/1"),
		CASE("row 21",
			 "done: <*has files*><*has files", "draft", "create data/notes", "expect no file node/" RUN_PLEDGE_FILE),
		CASE("row 22",
			 "done: <*knows*><*knows", "draft", "create node/" RUN_PLEDGE_FILE " with text other",
			 "expect file node/" RUN_PLEDGE_FILE " with text other"),
		CASE("row 23",
			 "done: <*not answer*><*not answer", "draft", "key=other", "expect no file node/" RUN_PLEDGE_FILE),
		CASE("row 24",
			 "done: <*not answer*><*not answer*none has failed", "late"),
		CASE("row 25",
			 "done: <><>h1:5432 has failed", "reports"),
		CASE("row 26",
			 "done: *none has failed", "reports", "late")
	};

	RUN_CASES(ask_twice, empty, NULL, cases);
}

static CtlExit
tell_whether_set_up(Ctl *ctl)
{
	return ctl_run_is_set_up(begin(ctl)->local) ? CTL_YES : CTL_NO;
}

static void
test_only_a_whole_node_is_started(void **state)
{
	static const Case cases[] = {
		CASE("row 27",
			 "done: "),
		CASE("row 28",
			 "refused: ", "remove data/PG_VERSION"),
		CASE("row 29",
			 "refused: ", "create data/postgresql.conf"),
		CASE("row 30",
			 "refused: ", "remove node/" NODE_SECRET_FILE),
		CASE("row 31",
			 "refused: ", "create node/" JOINING_FILE)
	};

	RUN_CASES(tell_whether_set_up, node, NULL, cases);
}

static CtlExit
discard(Ctl *ctl)
{
	ctl_draft_discard(begin(ctl));
	return CTL_YES;
}

static void
test_only_a_draft_is_discarded(void **state)
{
	static const Case cases[] = {
		CASE("row 32",
			 "done: ", "expect file data/base/1/1259", "expect file node/secret", "expect file node/state/state"),
		CASE("row 33",
			 "done: *<stop>", "create " DRAFT "/", RUNNING, "expect no file data/*", "expect no file node/secret",
			 "expect no file node/state"),
		CASE("row 34",
			 "done: *<stop>*<remove node/secret>*<remove " DRAFT ">", "create " DRAFT "/", RUNNING, "trace"),
		CASE("row 35",
			 "done: ", "create " DRAFT "/", "create data/postmaster.opts", "expect no file data/*"),
		CASE("row 36",
			 "done: ", "create " DRAFT "/", "create data/postmaster.opts with text postgres \"" CTL_NO_TCP_OPTION "\"",
			 "expect no file data/*"),
		CASE("row 37",
			 "refused: *started by other means", "create " DRAFT "/", "create data/postmaster.opts with text postgres"),
		CASE("row 38",
			 "refused: *started by other means", "create " DRAFT "/",
			 "create data/postmaster.opts with text \"" CTL_NO_TCP_OPTION "*\""),
		CASE("row 39",
			 "done: ", "create " DRAFT "/", "create data/lost+found/", "expect file data/lost+found",
			 "create node/run.pledge", "expect file node/run.pledge"),
		CASE("row 40",
			 "done: ", "create " DRAFT "/", "create data/" INNER_NODE_DIRECTORY "/",
			 "expect file data/" INNER_NODE_DIRECTORY)
	};

	RUN_CASES(discard, node, NULL, cases);
}

static CtlExit
clear_locks(Ctl *ctl)
{
	const Run  *run = begin(ctl);

	if (holds("listener"))
	{
		struct sockaddr_un address = {.sun_family = AF_UNIX};
		int			fd = socket(AF_UNIX, SOCK_STREAM, 0);

		strlcpy(address.sun_path, on_host("sockets/.s.PGSQL.5432"), sizeof(address.sun_path));
		assert_true(bind(fd, (struct sockaddr *) &address, sizeof(address)) == 0 && listen(fd, 1) == 0);
	}
	ctl_run_volume_clear_data(run);
	ctl_run_volume_clear_sockets(run);
	return CTL_YES;
}

/* Process 77 may be a server, and process 78 is something else. */
static void
test_only_stale_lock_files_are_removed(void **state)
{
	static const Case cases[] = {
		CASE("row 41",
			 "done: ", "create " PID_FILE " with text 78", "expect no file " PID_FILE),
		CASE("row 42",
			 "done: ", "create " PID_FILE " with text 77", "expect file " PID_FILE),
		CASE("row 43",
			 "done: ", "create " PID_FILE " with text 77", "crashed", "expect no file " PID_FILE),
		CASE("row 44",
			 "done: ", "create " PID_FILE " with text -77", "expect file " PID_FILE),
		CASE("row 45",
			 "done: ", "create " PID_FILE " with text 78", "create data/postgresql.conf", "expect file " PID_FILE),
		CASE("row 46",
			 "done: ", "create " PID_FILE " with text 78", "create data/postgresql.conf", "remove data/PG_VERSION",
			 "expect no file " PID_FILE),
		CASE("row 47",
			 "refused: *in use by a server", "create " PID_FILE " with text 78", "lock node/state/" STATE_LOCK_NAME,
			 "expect file " PID_FILE),
		CASE("row 48",
			 "refused: *in use by a server", "create " PID_FILE " with text 78", "lock node/state/" STATE_LOCK_NAME,
			 "remove data/PG_VERSION"),
		CASE("row 49",
			 "done: ", "create " LOCK_FILE " with text -77", "expect file " LOCK_FILE),
		CASE("row 50",
			 "done: ", "configure unix_socket_directories = 'a, b'", "create data/b/.s.PGSQL.5432.lock with text 78",
			 "expect no file data/b/.s.*"),
		CASE("row 51",
			 "done: ", "create " LOCK_FILE " with text 78", "expect no file " LOCK_FILE),
		CASE("row 52",
			 "done: ", "create " LOCK_FILE " with text 78", "listener", "expect file " LOCK_FILE),
		CASE("row 53",
			 "done: ", "create " LOCK_FILE " with text 77", "expect file " LOCK_FILE)
	};

	RUN_CASES(clear_locks, node, NULL, cases);
}

/* ----------
 * The whole command
 * ----------
 */

#define SECRET			"0123456789abcdef0123456789abcdef"
#define JOIN_FILE		"format=1\ncluster_name=a\npassword=b\nserver=h0:1\nsecret=" SECRET SECRET
#define SERVES			"done: *<serve"

/* Sets the variables of the environment from the facts of the same names. */
static void
set_environment(void)
{
	static const char *const names[] = {
		"PG_LEADER_NODES", "PG_LEADER_ADDRESS", "PGPORT", "PGDATA", "POSTGRES_PASSWORD", "POSTGRES_PASSWORD_FILE",
		"POSTGRES_USER", "POSTGRES_USER_FILE", "POSTGRES_DB_FILE", "POSTGRES_INITDB_ARGS_FILE",
		"POSTGRES_INITDB_WALDIR", "POSTGRES_HOST_AUTH_METHOD", "POSTGRES_HOST_AUTH_METHOD_FILE"
	};

	for (int i = 0; i < lengthof(names); i++)
		assert_int_equal(holds(names[i]) ? setenv(names[i], fact(names[i], NULL), 1) : unsetenv(names[i]), 0);
	if (!holds("without a secret"))
		setenv("PG_LEADER_SECRET_FILE", on_host("secret"), 1);
}

static CtlExit
run_command(Ctl *ctl)
{
	set_environment();
	return ctl_commands_run(ctl);
}

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	CtlJoinFile *file = pg_malloc0(sizeof(CtlJoinFile));

	file->secret = fact("secret of the volume", SECRET);
	file->secret_length = strlen(file->secret);
	if (!holds("volume names no server"))
		simple_string_list_append(&file->servers, fact("owner of the volume", "h1:5432"));
	return file;
}

void
ctl_run_options_announce(const Run *run)
{
}

void
ctl_run_options_apply(Run *run)
{
	event("options");
}

void
ctl_run_process_begin(Run *run)
{
}

void
ctl_run_process_serve(Run *run)
{
	assert_true(ctl_container_has_server(run->local->node_directory, NULL));
	event(getenv("POSTGRES_PASSWORD") ? "serve with the password" : "serve");
	exit(CTL_YES);
}

/* The other node answers as the fact "answer" says, or else agrees.  The command ends after three roll calls. */
int
ctl_run_process_work(Run *run, void (*work) (Run *run))
{
	static int	roll_calls = 0;
	pid_t		child;
	int			status;

	if (work == look_around)
	{
		if (++roll_calls == 4)
			pg_fatal("still waiting");
		event("roll call");
		run->nodes[1].token = pg_strdup("token");
		run->nodes[1].role = pg_strdup("voter");
		run->nodes[run->self == run->nodes].answer = holds("answer") ?
			(RunAnswer) strtol(fact("answer", NULL), NULL, 10) : run->has_draft ? ANSWER_PLEDGED : ANSWER_EMPTY;
	}
	fflush(NULL);
	if ((child = fork()) == 0)
	{
		work(run);
		exit(EXIT_SUCCESS);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

/* Plays initdb. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	const char *name = strcmp(arguments[1], "--sync-only") == 0 ? "sync" : "initdb";

	*output = pg_strdup("");
	event(name);
	if (strcmp(name, "initdb") == 0)
	{
		take_step("create " DRAFT "/data/PG_VERSION");
		take_step("create " DRAFT "/data/pg_hba.conf");
	}
	return !holds(psprintf("%s fails", name));
}

void
ctl_scripts_run(const CtlLocal *local, const char *scratch_file)
{
	event(local->is_private ? "scripts" : "scripts in public");
}

void
ctl_commands_init_privately(const Ctl *ctl, const CtlJoinFile *secrets)
{
	event("init");
}

void
ctl_commands_join_without_start(const Ctl *ctl, CtlJoinFile *file, void (*found) (void *), void *argument)
{
	event(ctl_file_exists(on_host("data/PG_VERSION")) ? "join with data" : "join");
	if (holds("login works"))
		found(argument);
	if (holds("join fails"))
		exit(CTL_NO);
}

static const char *const container[] = {
	"PG_LEADER_NODES=h1:5432,h2:5432", "PG_LEADER_ADDRESS=h1", "POSTGRES_PASSWORD=word",
	"create secret with text " SECRET, "create node/" RUN_LOCK_FILE, NULL
};

static void
test_environment(void **state)
{
	static const char *const member[] = {A_NODE, "create node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER, NULL};
	const Case	cases[] = {
		CASE("row 54",
			 "done: <options>\n<serve>"),
		CASE("row 55",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,:5432"),
		CASE("row 56",
			 "refused: *invalid or repeated", psprintf("PG_LEADER_NODES=h1:5432,%0*d:5432", HOST_MAX_BYTES + 1, 0)),
		CASE("row 57",
			 SERVES, psprintf("PG_LEADER_NODES=h1:5432,%0*d:5432", HOST_MAX_BYTES, 0)),
		CASE("row 58",
			 SERVES, "--set=work_mem=1"),
		CASE("row 59",
			 SERVES, "create secret with text " JOIN_FILE),
		CASE("row 60",
			 SERVES, "PG_LEADER_NODES=H2, H1", "PGPORT=5432"),
		CASE("row 61",
			 "refused: *at least two", "PG_LEADER_NODES=h1:5432"),
		CASE("row 62",
			 "refused: *at least two", "no PG_LEADER_NODES"),
		CASE("row 63",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h2:5432,H2:5432"),
		CASE("row 64",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h2:0"),
		CASE("row 65",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h2:65535"),
		CASE("row 66",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h/2:5432"),
		CASE("row 67",
			 "refused: *has no entry", "PG_LEADER_ADDRESS=h3"),
		CASE("row 68",
			 "refused: *has no entry", "PG_LEADER_NODES=h10:5432,h2:5432"),
		CASE("row 69",
			 SERVES, "PG_LEADER_NODES=h1.a:5432,h10:5432", "owner of the volume=h1.a:5432"),
		CASE("row 70",
			 "refused: *more than one entry", "PG_LEADER_NODES=h1:5432,h1:6432"),
		CASE("row 71",
			 SERVES, "PG_LEADER_NODES=h1:5432,h1:6432", "PG_LEADER_ADDRESS=h1:5432"),
		CASE("row 72",
			 "refused: *must be a voter", "--role=witness"),
		CASE("row 73",
			 SERVES, "--role=witness", "PG_LEADER_NODES=h2:5432,h1:5432"),
		CASE("row 74",
			 "refused: *cannot choose a port", "--set=port=6432"),
		CASE("row 75",
			 "refused: *cannot choose a port", "--set=pg_leader.port=6433"),
		CASE("row 76",
			 "refused: *line break", "--set=work_mem=1\nport=1"),
		CASE("row 77",
			 "refused: *file \"/*/secret\" of PG_LEADER_SECRET_FILE does not exist", "remove secret"),
		CASE("row 78",
			 "refused: *must name a file", "without a secret"),
		CASE("row 79",
			 "refused: *neither one line", "create secret with text short"),

		/* The volume has to be this node's, and nobody else may use it. */
		CASE("row 80",
			 "refused: *the volume is that of h2:5432", "owner of the volume=h2:5432"),
		CASE("row 81",
			 "refused: *the volume is that of h1:6432", "owner of the volume=h1:6432"),
		CASE("row 82",
			 "done: *keeps its secret*<serve>", "secret of the volume=other"),
		CASE("row 83",
			 "refused: *another pg_leaderctl", "lock node/" RUN_LOCK_FILE, "create " PID_FILE " with text 78",
			 "expect file " PID_FILE),
		CASE("row 84",
			 "refused: *already runs", "create " PID_FILE " with text 77"),
		CASE("row 85",
			 "refused: *needs the configuration in the data directory", "configuration directory=etc"),
		CASE("row 86",
			 SERVES, "create " PID_FILE " with text 78", "expect no file " PID_FILE),
		CASE("row 87",
			 SERVES, "create " LOCK_FILE " with text 78", "expect no file " LOCK_FILE),
		CASE("row 88",
			 SERVES, "at options: create " LOCK_FILE " with text 78", "expect no file " LOCK_FILE),
		CASE("row 89",
			 SERVES, UPGRADING, "remove data/global", "expect no output <options"),
		CASE("row 90",
			 SERVES, "remove node/" RUN_PLEDGE_FILE, "expect file node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),
		CASE("row 91",
			 SERVES, "volume names no server")
	};

	RUN_CASES(run_command, member, container, cases);
}

static void
test_creation(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	const char *const has_data = psprintf("at roll call: at roll call: answer=%d", ANSWER_HAS_DATA);
	const char *const runs = "h2=running";
	const Case	cases[] = {
		CASE("row 92",
			 "done: <roll call>*<initdb*<start*<scripts after*<stop*<sync*<init *<stop*<roll call*been created*<serve",
			 "expect no file " DRAFT, "expect file data/PG_VERSION",
			 "expect file node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),
		CASE("row 93",
			 "refused: *does not answer*still waiting", psprintf("answer=%d", ANSWER_NONE)),
		CASE("row 94",
			 "refused: *this node has files*still waiting", "create data/notes"),
		CASE("row 95",
			 "refused: *waiting for h2:5432 to create", "PG_LEADER_NODES=h2:5432,h1:5432"),
		CASE("row 96",
			 "failed: *<init *still waiting", has_data, "expect file " DRAFT, "expect file node/" RUN_PLEDGE_FILE),
		CASE("row 97",
			 "done: *<init *_add_node(*<h2:5433> <voter>*<copies*<stop",
			 "&copies=min_copies => 2)*'voter' HAVING*>= 3"),
		CASE("row 98",
			 "done: *<init *<roll call*<remove " DRAFT ">*<sync data>*<serve", "trace"),
		CASE("row 99",
			 "refused: *initdb failed*no cluster was created", "initdb fails"),
		CASE("row 100",
			 "refused: *could not sync*no cluster was created", "sync fails"),

		/* An earlier start was interrupted. */
		CASE("row 101",
			 "done: removing the unfinished*been created", "create " DRAFT "/", "create data/base/1",
			 "expect no file data/base"),
		CASE("row 102",
			 "done: *<remove data/base>*<remove " DRAFT ">*<roll call", "create " DRAFT "/", "create data/base/1",
			 "trace"),
		CASE("row 103",
			 "done: *<remove data/zone>*<remove " DRAFT ">*<roll call", "create " DRAFT "/", "create data/zone",
			 "trace"),
		CASE("row 104",
			 "failed: *still waiting", "create node/" RUN_PLEDGE_FILE " with text h1:5432/1", has_data,
			 "expect file node/run.pledge with text h1:5432/1"),
		CASE("row 105",
			 "refused: *knows that a cluster*still waiting", "create node/" RUN_PLEDGE_FILE " with text h2:5432/1"),

		/* A server runs on the other node. */
		CASE("row 106",
			 "done: *<join>*<serve", runs, "expect no output <initdb"),
		CASE("row 107",
			 "done: *<join>*<serve", "h2=starting", "expect no output <initdb"),
		CASE("row 108",
			 "*<silent: h2:5432 h3:5432>", "PG_LEADER_NODES=h1:5432,h2:5432,h3:5432", "any server=silent",
			 "trace pings"),
		CASE("row 109",
			 "done: *<init *removing the unfinished*<join>", psprintf("at roll call: at roll call: %s", runs)),
		CASE("row 110",
			 "refused: *could not join", runs, "join fails"),
		CASE("row 111",
			 "failed: *could not join", runs, "join fails", "login works",
			 "expect file node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),

		/* The variables matter only for a new database. */
		CASE("row 112",
			 "refused: *needs a password", "no POSTGRES_PASSWORD"),
		CASE("row 113",
			 SERVES, "no POSTGRES_PASSWORD", runs),
		CASE("row 114",
			 "done: *anyone who reaches*<serve", "no POSTGRES_PASSWORD", "POSTGRES_HOST_AUTH_METHOD=trust"),
		CASE("row 115",
			 "refused: *cannot both be set", "POSTGRES_PASSWORD_FILE=/dev/null"),
		CASE("row 116",
			 "refused: *could not read file", "POSTGRES_USER_FILE=/nonexistent"),
		CASE("row 117",
			 "refused: *must be one line", "POSTGRES_PASSWORD=a\nb"),
		CASE("row 118",
			 "refused: *role of the nodes", "POSTGRES_USER=" NODE_ROLE),
		CASE("row 119",
			 "refused: *is not supported", "POSTGRES_INITDB_WALDIR=/wal")
	};

	RUN_CASES(run_command, empty, container, cases);
}

static CtlExit
take_volume(Ctl *ctl)
{
	static const char *const paths[] = {"data", "data/base", "data/base/1/1259", "node", "node/secret", "other"};
	struct stat found;

	for (int i = 0; i < lengthof(paths); i++)
		assert_int_equal(chmod(on_host(paths[i]), (mode_t) strtol(fact(paths[i], "770"), NULL, 8)), 0);
	ctl_run_volume_take(begin(ctl));
	for (int i = 0; i < lengthof(paths); i++)
		printf("%o ", stat(on_host(paths[i]), &found) == 0 ? found.st_mode & ACCESSPERMS : 0);
	return CTL_YES;
}

/* The modes are those of the data directory, two of its entries, the node directory, a secret, and a foreign file. */
static void
test_only_a_volume_that_is_too_open_is_made_private(void **state)
{
	static const char *const linked[] = {"create other", "link data/link to other", NULL};
	static const Case cases[] = {
		CASE("row 120",
			 "done: 700 700 700 700 700 770"),
		CASE("row 121",
			 "done: 700 700 600 700 700 770", "data=701", "data/base/1/1259=666"),
		CASE("row 122",
			 "done: 750 770 770 700 700 770", "data=750"),
		CASE("row 123",
			 "done: 700 700 700 700 770 770", "node=700")
	};

	RUN_CASES(take_volume, node, linked, cases);
}

#define INNER		"data/" INNER_NODE_DIRECTORY
#define NESTED		"data/" NESTED_DATA_DIRECTORY

static CtlExit
take_new_volume(Ctl *ctl)
{
	ctl_run_volume_take(begin(ctl));
	return CTL_YES;
}

static void
test_data_is_nested_only_to_keep_a_new_secret_outside(void **state)
{
	static const char *const no_other_place[] = {"create data/", "node directory=" INNER, NULL};
	static const Case cases[] = {
		CASE("row 124",
			 "done: ", "expect file " NESTED),
		CASE("row 125",
			 "done: ", "create data/lost+found/", "expect file " NESTED),
		CASE("row 126",
			 "refused: *no place for the secret", "create data/PG_VERSION"),
		CASE("row 127",
			 "done: ", "node directory=node", "expect no file " NESTED),
		CASE("row 128",
			 "done: ", "create " INNER "/", "expect no file " NESTED),
		CASE("row 129",
			 "done: ", "create " INNER "/", "create data/PG_VERSION", "create data/postgresql.conf",
			 "expect no file " NESTED),
		CASE("row 130",
			 "done: ", "remove data", "expect no file " NESTED)
	};

	RUN_CASES(take_new_volume, no_other_place, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_cluster_is_created_only_on_empty_volumes),
		TEST(test_pledges),
		TEST(test_pledge_does_not_hide_data_or_a_draft),
		TEST(test_only_a_whole_node_is_started),
		TEST(test_only_a_draft_is_discarded),
		TEST(test_only_stale_lock_files_are_removed),
		TEST(test_environment),
		TEST(test_creation),
		TEST(test_only_a_volume_that_is_too_open_is_made_private),
		TEST(test_data_is_nested_only_to_keep_a_new_secret_outside),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
