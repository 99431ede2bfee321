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

/* Succeeds only if the cluster may be created. */
static CtlExit
tell_obstacles(Ctl *ctl)
{
	Run		   *run = begin(ctl);

	ctl_roll_call_open(run);
	ctl_roll_call_begin(run);
	run->nodes[1].answer = (RunAnswer) strtol(fact("answer", NULL), NULL, 10);
	if (ctl_roll_call_obstacles(run)[0] != '\0')
		pg_fatal("%s", ctl_roll_call_obstacles(run));
	return CTL_YES;
}

static void
test_cluster_is_created_only_on_empty_volumes(void **state)
{
	const char *const empty[] = {"create data/", psprintf("answer=%d", ANSWER_EMPTY), NULL};
	const Case	cases[] = {
		CASE("two empty volumes have no obstacle",
			 "done: "),
		CASE("lost+found counts as empty",
			 "done: ", "create data/lost+found/"),
		CASE("a foreign file is an obstacle",
			 "refused: *error: this node has files", "create data/notes"),
		CASE("half replaced data is an obstacle",
			 "refused: *error: this node has files", "create data.replacing with text .old\n\n"),
		CASE("a database above PGDATA is an obstacle",
			 "refused: *not PGDATA*error: this node has files", "create PG_VERSION"),
		CASE("a database elsewhere on the volume is an obstacle",
			 "refused: *not PGDATA*error: this node has files", "mount .", "create 15/main/PG_VERSION"),
		CASE("a database outside the volume is no obstacle",
			 "done: ", "create 15/main/PG_VERSION"),
		CASE("a join file shows that a cluster exists",
			 "refused: *error: this node has no data, but knows", "create node/" NODE_JOIN_FILE),
		CASE("a state directory shows that a cluster exists",
			 "refused: *error: this node has no data, but knows", "create node/" NODE_STATE "/"),
		CASE("a recorded membership shows that a cluster exists",
			 "refused: *error: this node has no data, but knows",
			 "create node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),
		CASE("a pledge to another node is an obstacle",
			 "refused: *error: this node has no data, but knows",
			 "create node/" RUN_PLEDGE_FILE " with text h2:5432/1"),
		CASE("a pledge to this node's own creation is no obstacle",
			 "done: ", "create node/" RUN_PLEDGE_FILE " with text h1:5432/1"),
		CASE("the node's own pledge does not hide its files",
			 "refused: *error: this node has files", "create node/" RUN_PLEDGE_FILE " with text h1:5432/1",
			 "create data/notes"),
		CASE("a silent node is an obstacle",
			 "refused: *error: h2:5432 does not answer\n", psprintf("answer=%d", ANSWER_NONE)),
		CASE("another node's files are an obstacle",
			 "refused: *error: h2:5432 has files", psprintf("answer=%d", ANSWER_HAS_DATA)),
		CASE("another node's knowledge of a cluster is an obstacle",
			 "refused: *error: h2:5432 has no data, but knows", psprintf("answer=%d", ANSWER_BOUND)),
		CASE("a draft needs a pledge, and not just an empty volume",
			 "refused: *error: h2:5432 has yet to confirm", "draft", "create data/PG_VERSION"),
		CASE("a draft with all pledges has no obstacle",
			 "done: ", "draft", "create data/PG_VERSION", psprintf("answer=%d", ANSWER_PLEDGED))
	};

	RUN_CASES(tell_obstacles, empty, NULL, cases);
}

static void
test_pledge_does_not_hide_data_or_a_draft(void **state)
{
	assert_int_equal(ctl_roll_call_rules_answer(ANSWER_EMPTY, "h2:5432/1", "h1:5432/1"), ANSWER_BOUND);
	assert_int_equal(ctl_roll_call_rules_answer(ANSWER_IN_USE, "h2:5432/1", "h1:5432/1"), ANSWER_BOUND);
	assert_int_equal(ctl_roll_call_rules_answer(ANSWER_HAS_DATA, "h2:5432/1", "h1:5432/1"), ANSWER_HAS_DATA);
	assert_int_equal(ctl_roll_call_rules_answer(ANSWER_PLEDGED, "h2:5432/1", "h1:5432/1"), ANSWER_PLEDGED);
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
		if (ctl_roll_call_obstacles(first)[0] == '\0')
			printf("<unopposed>");
		else
			printf("(%s)", ctl_roll_call_obstacles(first));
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
		CASE("a node does not pledge unasked",
			 "done: <unopposed><unopposed>", "expect no file node/" RUN_PLEDGE_FILE),
		CASE("a node stores its pledge only when it is asked with its present token",
			 "done: (*yet to confirm*)agreed*<unopposed>", "draft",
			 "expect file node/" RUN_PLEDGE_FILE " with text h1:5432/1"),
		CASE("a node with files does not pledge",
			 "done: (*has files*)(*has files", "draft", "create data/notes", "expect no file node/" RUN_PLEDGE_FILE),
		CASE("a node does not pledge twice",
			 "done: (*knows*)(*knows", "draft", "create node/" RUN_PLEDGE_FILE " with text other",
			 "expect file node/" RUN_PLEDGE_FILE " with text other"),
		CASE("a node with another secret neither answers nor pledges",
			 "done: (*not answer*)(*not answer", "draft", "key=other", "expect no file node/" RUN_PLEDGE_FILE),
		CASE("an answer to an earlier roll call does not count",
			 "done: (*not answer*)(*not answer*none has failed", "late"),
		CASE("the creator's report of its failure arrives",
			 "done: <unopposed><unopposed>h1:5432 has failed", "reports"),
		CASE("a report of failure with an outdated token does not count",
			 "done: *none has failed", "reports", "late")
	};

	RUN_CASES(ask_twice, empty, NULL, cases);
}

static CtlExit
tell_whether_set_up(Ctl *ctl)
{
	const HostFacts facts = ctl_host_facts_read(begin(ctl)->local, HOST_LOOK_AT_FILES);

	return HOST_CAN_START(ctl_host_rules_stage(&facts)) ? CTL_YES : CTL_NO;
}

static void
test_only_a_whole_node_is_started(void **state)
{
	static const Case cases[] = {
		CASE("a whole node is set up",
			 "done: "),
		CASE("a node without a database is not set up",
			 "refused: ", "remove data/PG_VERSION"),
		CASE("a database without a node's settings is not set up",
			 "refused: ", "create data/postgresql.conf"),
		CASE("a node without its secret is not set up",
			 "refused: ", "remove node/" NODE_SECRET_FILE),
		CASE("a node whose join is unfinished is not set up",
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
		CASE("a database without the mark of a draft stays",
			 "done: ", "expect file data/base/1/1259", "expect file node/secret", "expect file node/state/state"),
		CASE("a draft is stopped, and removed with its secret and state",
			 "done: *<stop>", "create " DRAFT "/", RUNNING, "expect no file data/*", "expect no file node/secret",
			 "expect no file node/state"),
		CASE("the mark of a draft is removed last",
			 "done: *<stop>*<remove node/secret>*<remove " DRAFT ">", "create " DRAFT "/", RUNNING, "trace"),
		CASE("a draft with an empty postmaster.opts is removed",
			 "done: ", "create " DRAFT "/", "create data/postmaster.opts", "expect no file data/*"),
		CASE("a draft that has run without TCP is removed",
			 "done: ", "create " DRAFT "/", "create data/postmaster.opts with text postgres \"" CTL_NO_TCP_OPTION "\"",
			 "expect no file data/*"),
		CASE("a draft that somebody else has started stays",
			 "refused: *started by other means", "create " DRAFT "/", "create data/postmaster.opts with text postgres"),
		CASE("a draft that has listened on all addresses stays",
			 "refused: *started by other means", "create " DRAFT "/",
			 "create data/postmaster.opts with text \"" CTL_NO_TCP_OPTION "*\""),
		CASE("lost+found and the pledge stay",
			 "done: ", "create " DRAFT "/", "create data/lost+found/", "expect file data/lost+found",
			 "create node/run.pledge", "expect file node/run.pledge"),
		CASE("a node directory within the data directory stays",
			 "done: ", "create " DRAFT "/", "create data/" INNER_NODE_DIRECTORY "/",
			 "expect file data/" INNER_NODE_DIRECTORY)
	};

	RUN_CASES(discard, node, NULL, cases);
}

/* With this fact, all files belong to another user, who keeps the socket's lock file private. */
#define OTHER_USER	"other user"

uid_t
geteuid(void)
{
	return getuid() + holds(OTHER_USER);
}

static void
unprotect_lock_file(void)
{
	(void) chmod(on_host(LOCK_FILE), S_IRUSR | S_IWUSR);
}

/* The event "look" follows the check of the socket's lock file.  Another user's file is refused even to root. */
int
access(const char *path, int mode)
{
	int			result = faccessat(AT_FDCWD, path, mode, 0);
	int			error = errno;

	if (strcmp(path, on_host(LOCK_FILE)) == 0)
	{
		take_steps_at("look");
		errno = holds(OTHER_USER) ? EACCES : error;
		return holds(OTHER_USER) ? -1 : result;
	}
	return result;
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
	if (holds(OTHER_USER))
		assert_true(chmod(on_host(LOCK_FILE), 0) == 0 && atexit(unprotect_lock_file) == 0);
	ctl_run_volume_clear_data(run);
	ctl_run_volume_clear_sockets(run);
	return CTL_YES;
}

/* Process 77 may be a server, and process 78 is something else. */
static void
test_only_stale_lock_files_are_removed(void **state)
{
	static const Case cases[] = {
		CASE("a postmaster.pid that names another program is removed",
			 "done: ", "create " PID_FILE " with text 78", "expect no file " PID_FILE),
		CASE("the postmaster.pid of a running server stays",
			 "done: ", "create " PID_FILE " with text 77", "expect file " PID_FILE),
		CASE("a postmaster.pid that names the server of another directory is removed",
			 "done: ", "create " PID_FILE " with text 77", "crashed", "expect no file " PID_FILE),
		CASE("the postmaster.pid of a server in single-user mode stays",
			 "done: ", "create " PID_FILE " with text -77", "expect file " PID_FILE),
		CASE("the postmaster.pid of a plain server stays",
			 "done: ", "create " PID_FILE " with text 78", "create data/postgresql.conf", "expect file " PID_FILE),
		CASE("a postmaster.pid without a database is removed",
			 "done: ", "create " PID_FILE " with text 78", "create data/postgresql.conf", "remove data/PG_VERSION",
			 "expect no file " PID_FILE),
		CASE("postmaster.pid stays while an unseen server has the state locked",
			 "refused: *in use by a server", "create " PID_FILE " with text 78", "lock node/state/" STATE_LOCK_NAME,
			 "expect file " PID_FILE),
		CASE("a locked state counts even without a database",
			 "refused: *in use by a server", "create " PID_FILE " with text 78", "lock node/state/" STATE_LOCK_NAME,
			 "remove data/PG_VERSION"),
		CASE("the socket's lock file stays for a server in single-user mode",
			 "done: ", "create " LOCK_FILE " with text -77", "expect file " LOCK_FILE),
		CASE("each configured socket directory is cleared",
			 "done: ", "configure unix_socket_directories = 'a, b'", "create data/b/.s.PGSQL.5432.lock with text 78",
			 "expect no file data/b/.s.*"),
		CASE("the socket's lock file is removed if it names another program",
			 "done: ", "create " LOCK_FILE " with text 78", "expect no file " LOCK_FILE),
		CASE("the socket's lock file stays while somebody listens",
			 "done: ", "create " LOCK_FILE " with text 78", "listener", "expect file " LOCK_FILE),
		CASE("the socket's lock file stays if it names a server",
			 "done: ", "create " LOCK_FILE " with text 77", "expect file " LOCK_FILE),
		CASE("the socket's lock file stays if a starting server has just created it",
			 "done: ", "at look: create " LOCK_FILE, "expect file " LOCK_FILE),
		CASE("another user's private lock file stays",
			 "done: ", "create " LOCK_FILE " with text 78", OTHER_USER, "expect file " LOCK_FILE),
		CASE("a lock file that cannot be read for another reason is an error",
			 "refused: *could not open file*5432.lock", "create sockets/", "link " LOCK_FILE " to " LOCK_FILE)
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
		CASE("a member applies its options, and serves without the password in its environment",
			 "done: <options>\n<serve>"),
		CASE("an entry without a host is refused",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,:5432"),
		CASE("a host name that is too long is refused",
			 "refused: *invalid or repeated", psprintf("PG_LEADER_NODES=h1:5432,%0*d:5432", HOST_MAX_BYTES + 1, 0)),
		CASE("a host name of the greatest length is accepted",
			 SERVES, psprintf("PG_LEADER_NODES=h1:5432,%0*d:5432", HOST_MAX_BYTES, 0)),
		CASE("an ordinary setting is accepted",
			 SERVES, "--set=work_mem=1"),
		CASE("a join file can serve as the secret",
			 SERVES, "create secret with text " JOIN_FILE),
		CASE("entries may have spaces, capitals and no port",
			 SERVES, "PG_LEADER_NODES=H2, H1", "PGPORT=5432"),
		CASE("a list of one node is refused",
			 "refused: *at least two", "PG_LEADER_NODES=h1:5432"),
		CASE("a missing list of nodes is refused",
			 "refused: *at least two", "no PG_LEADER_NODES"),
		CASE("a repeated entry is refused, in any letter case",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h2:5432,H2:5432"),
		CASE("port 0 is refused",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h2:0"),
		CASE("a port that leaves no room for the UDP port is refused",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h2:65535"),
		CASE("a host name with a slash is refused",
			 "refused: *invalid or repeated", "PG_LEADER_NODES=h1:5432,h/2:5432"),
		CASE("a node that is not listed is refused",
			 "refused: *has no entry", "PG_LEADER_ADDRESS=h3"),
		CASE("a longer host name is not this node's entry",
			 "refused: *has no entry", "PG_LEADER_NODES=h10:5432,h2:5432"),
		CASE("this node's name with a domain is its entry",
			 SERVES, "PG_LEADER_NODES=h1.a:5432,h10:5432", "owner of the volume=h1.a:5432"),
		CASE("two entries of this host are ambiguous",
			 "refused: *more than one entry", "PG_LEADER_NODES=h1:5432,h1:6432"),
		CASE("a port in the address chooses among two entries",
			 SERVES, "PG_LEADER_NODES=h1:5432,h1:6432", "PG_LEADER_ADDRESS=h1:5432"),
		CASE("the first node cannot be a witness",
			 "refused: *must be a voter", "--role=witness"),
		CASE("a later node can be a witness",
			 SERVES, "--role=witness", "PG_LEADER_NODES=h2:5432,h1:5432"),
		CASE("--set cannot choose the TCP port",
			 "refused: *cannot choose a port", "--set=port=6432"),
		CASE("--set cannot choose the UDP port",
			 "refused: *cannot choose a port", "--set=pg_leader.port=6433"),
		CASE("a setting with a line break is refused",
			 "refused: *line break", "--set=work_mem=1\nport=1"),
		CASE("a missing secret file is refused",
			 "refused: *file \"/*/secret\" of PG_LEADER_SECRET_FILE does not exist", "remove secret"),
		CASE("a secret file has to be named",
			 "refused: *must name a file", "without a secret"),
		CASE("a short secret is refused",
			 "refused: *neither one line", "create secret with text short"),

		/* The volume has to be this node's, and nobody else may use it. */
		CASE("the volume of another host is refused",
			 "refused: *the volume is that of h2:5432", "owner of the volume=h2:5432"),
		CASE("the volume of another port is refused",
			 "refused: *the volume is that of h1:6432", "owner of the volume=h1:6432"),
		CASE("a volume keeps its own secret",
			 "done: *keeps its secret*<serve>", "secret of the volume=other"),
		CASE("a volume that another run uses keeps its postmaster.pid",
			 "refused: *another pg_leaderctl", "lock node/" RUN_LOCK_FILE, "create " PID_FILE " with text 78",
			 "expect file " PID_FILE),
		CASE("no second server is started",
			 "refused: *already runs", "create " PID_FILE " with text 77"),
		CASE("a configuration outside the data directory is refused",
			 "refused: *needs the configuration in the data directory", "configuration directory=etc"),
		CASE("a stale postmaster.pid is removed",
			 SERVES, "create " PID_FILE " with text 78", "expect no file " PID_FILE),
		CASE("a stale lock file of the socket is removed",
			 SERVES, "create " LOCK_FILE " with text 78", "expect no file " LOCK_FILE),
		CASE("the sockets are cleared again after the options are applied",
			 SERVES, "at options: create " LOCK_FILE " with text 78", "expect no file " LOCK_FILE),
		CASE("no options are applied during a major upgrade",
			 SERVES, UPGRADING, "remove data/global", "expect no output <options"),
		CASE("a member records that it is one",
			 SERVES, "remove node/" RUN_PLEDGE_FILE, "expect file node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),
		CASE("a volume that names no owner is accepted",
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
		CASE("the first node makes a draft in private, and publishes it after the pledges",
			 "done: <roll call>*<initdb*<start*<scripts after*<stop*<sync*<init *<stop*<roll call*been created*<serve",
			 "expect no file " DRAFT, "expect file data/PG_VERSION",
			 "expect file node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),
		CASE("no draft is made while a node is silent",
			 "refused: *does not answer*still waiting", psprintf("answer=%d", ANSWER_NONE)),
		CASE("no draft is made among foreign files",
			 "refused: *this node has files*still waiting", "create data/notes"),
		CASE("the second node leaves the creation to the first",
			 "refused: *waiting for h2:5432 to create", "PG_LEADER_NODES=h2:5432,h1:5432"),
		CASE("a draft is not published if another node turns out to have data",
			 "failed: *<init *still waiting", has_data, "expect file " DRAFT, "expect file node/" RUN_PLEDGE_FILE),
		CASE("the draft gets the other members, and min_copies for three voters",
			 "done: *<init *<sent add_node(h2:5433, voter)*<copies*<stop", "report require_two_copies as copies"),
		CASE("the mark of the draft is removed durably between the pledges and the service",
			 "done: *<init *<roll call*<remove " DRAFT ">*<sync data>*<serve", "trace"),
		CASE("a failed initdb leaves nothing behind",
			 "refused: *initdb failed*no cluster was created", "initdb fails"),
		CASE("a failed sync leaves nothing behind",
			 "refused: *could not sync*no cluster was created", "sync fails"),

		/* An earlier start was interrupted. */
		CASE("an unfinished draft is removed, and made again",
			 "done: removing the unfinished*been created", "create " DRAFT "/", "create data/base/1",
			 "expect no file data/base"),
		CASE("an unfinished draft loses its files before its mark",
			 "done: *<remove data/base>*<remove " DRAFT ">*<roll call", "create " DRAFT "/", "create data/base/1",
			 "trace"),
		CASE("a file whose name sorts after the mark is removed before it too",
			 "done: *<remove data/zone>*<remove " DRAFT ">*<roll call", "create " DRAFT "/", "create data/zone",
			 "trace"),
		CASE("a creation keeps its identity across a restart",
			 "failed: *still waiting", "create node/" RUN_PLEDGE_FILE " with text h1:5432/1", has_data,
			 "expect file node/run.pledge with text h1:5432/1"),
		CASE("a node does not take over another node's creation",
			 "refused: *knows that a cluster*still waiting", "create node/" RUN_PLEDGE_FILE " with text h2:5432/1"),

		/* A server runs on the other node. */
		CASE("a node joins if another server runs",
			 "done: *<join>*<serve", runs, "expect no output <initdb"),
		CASE("a node joins if another server is starting",
			 "done: *<join>*<serve", "h2=starting", "expect no output <initdb"),
		CASE("all silent servers are awaited together",
			 "*<silent: h2:5432 h3:5432>", "PG_LEADER_NODES=h1:5432,h2:5432,h3:5432", "any server=silent",
			 "trace pings"),
		CASE("a draft is discarded if another server appears",
			 "done: *<init *removing the unfinished*<join>", psprintf("at roll call: at roll call: %s", runs)),
		CASE("a join that fails before the login records nothing",
			 "refused: *could not join", runs, "join fails"),
		CASE("a successful login records that a cluster exists, even if the join fails",
			 "failed: *could not join", runs, "join fails", "login works",
			 "expect file node/" RUN_PLEDGE_FILE " with text " PLEDGE_MEMBER),

		/* The variables matter only for a new database. */
		CASE("a new database needs a password",
			 "refused: *needs a password", "no POSTGRES_PASSWORD"),
		CASE("a join needs no password",
			 SERVES, "no POSTGRES_PASSWORD", runs),
		CASE("trust needs no password, but causes a warning",
			 "done: *anyone who reaches*<serve", "no POSTGRES_PASSWORD", "POSTGRES_HOST_AUTH_METHOD=trust"),
		CASE("a variable and its file exclude each other",
			 "refused: *cannot both be set", "POSTGRES_PASSWORD_FILE=/dev/null"),
		CASE("a variable's file has to be readable",
			 "refused: *could not read file", "POSTGRES_USER_FILE=/nonexistent"),
		CASE("a password with a line break is refused",
			 "refused: *must be one line", "POSTGRES_PASSWORD=a\nb"),
		CASE("the superuser cannot be the nodes' role",
			 "refused: *role of the nodes", "POSTGRES_USER=" NODE_ROLE),
		CASE("a separate WAL directory is refused",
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
	read_faults_paused++;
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
		CASE("a volume that the group may write is made private, but not the target of a link",
			 "done: 700 700 700 700 700 770"),
		CASE("a volume that others may enter is made private",
			 "done: 700 700 600 700 700 770", "data=701", "data/base/1/1259=666"),
		CASE("a data directory that the group may only read stays so",
			 "done: 750 770 770 700 700 770", "data=750"),
		CASE("the files in a private node directory keep their modes",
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
		CASE("an empty volume without another place for the secret gets a nested data directory",
			 "done: ", "expect file " NESTED),
		CASE("lost+found does not prevent the nesting",
			 "done: ", "create data/lost+found/", "expect file " NESTED),
		CASE("an existing database without a place for the secret is refused",
			 "refused: *no place for the secret", "create data/PG_VERSION"),
		CASE("the data is not nested if the node directory is outside it",
			 "done: ", "node directory=node", "expect no file " NESTED),
		CASE("the data is not nested if an inner node directory exists already",
			 "done: ", "create " INNER "/", "expect no file " NESTED),
		CASE("a database with an inner node directory stays as it is",
			 "done: ", "create " INNER "/", "create data/PG_VERSION", "create data/postgresql.conf",
			 "expect no file " NESTED),
		CASE("a missing data directory is not nested",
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
