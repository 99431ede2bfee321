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
	const char *const empty[] = {"+data/", psprintf("answer=%d", ANSWER_EMPTY), NULL};
	const Case	cases[] = {
		{"done: <>"},
		{"done: <>", {"+data/lost+found/"}},
		{"done: <this node has files", {"+data/notes"}},
		{"done: <this node has files", {"+data.replacing=.old\n\n"}},
		{"done: *not PGDATA*<this node has files", {"+PG_VERSION"}},
		{"done: *not PGDATA*<this node has files", {"^.", "+15/main/PG_VERSION"}},
		{"done: <>", {"+15/main/PG_VERSION"}},
		{"done: <this node has no data, but knows", {"+node/" NODE_JOIN_FILE}},
		{"done: <this node has no data, but knows", {"+node/" NODE_STATE "/"}},
		{"done: <this node has no data, but knows", {"+node/" RUN_PLEDGE_FILE "=" PLEDGE_MEMBER}},
		{"done: <this node has no data, but knows", {"+node/" RUN_PLEDGE_FILE "=h2:5432/1"}},
		{"done: <>", {"+node/" RUN_PLEDGE_FILE "=h1:5432/1"}},
		{"done: <this node has files", {"+node/" RUN_PLEDGE_FILE "=h1:5432/1", "+data/notes"}},
		{"done: <h2:5432 does not answer>", {psprintf("answer=%d", ANSWER_NONE)}},
		{"done: <h2:5432 has files", {psprintf("answer=%d", ANSWER_HAS_DATA)}},
		{"done: <h2:5432 has no data, but knows", {psprintf("answer=%d", ANSWER_BOUND)}},
		{"done: <h2:5432 has yet to confirm", {"draft", "+data/PG_VERSION"}},
		{"done: <>", {"draft", "+data/PG_VERSION", psprintf("answer=%d", ANSWER_PLEDGED)}}
	};

	RUN_CASES(tell_obstacles, empty, NULL, cases);
}

void
ctl_address_send(int fd, const char *address, const char *text)
{
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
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
	first->socket = sockets[0];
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
	return CTL_YES;
}

static void
test_pledges(void **state)
{
	static const char *const empty[] = {"+data/", NULL};
	static const Case cases[] = {
		{"done: <><>", {"!node/" RUN_PLEDGE_FILE}},
		{"done: <*yet to confirm*>agreed*<>", {"draft", "=node/" RUN_PLEDGE_FILE "=h1:5432/1"}},
		{"done: <*has files*><*has files", {"draft", "+data/notes", "!node/" RUN_PLEDGE_FILE}},
		{"done: <*knows*><*knows", {"draft", "+node/" RUN_PLEDGE_FILE "=other", "=node/" RUN_PLEDGE_FILE "=other"}},
		{"done: <*not answer*><*not answer", {"draft", "key=other", "!node/" RUN_PLEDGE_FILE}},
		{"done: <*not answer*><*not answer", {"late"}}
	};

	RUN_CASES(ask_twice, empty, NULL, cases);
}

static CtlExit
tell_whether_set_up(Ctl *ctl)
{
	return is_set_up(begin(ctl)->local) ? CTL_YES : CTL_NO;
}

static void
test_only_a_whole_node_is_started(void **state)
{
	static const Case cases[] = {
		{"done: "},
		{"refused: ", {"-data/PG_VERSION"}},
		{"refused: ", {"+data/postgresql.conf"}},
		{"refused: ", {"-node/" NODE_SECRET_FILE}},
		{"refused: ", {"+node/" JOINING_FILE}}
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
		{"done: ", {"=data/base/1/1259", "=node/secret", "=node/state/state"}},
		{"done: *<stop>", {"+" DRAFT "/", RUNNING, "!data/*", "!node/secret", "!node/state"}},
		{"done: ", {"+" DRAFT "/", "+data/postmaster.opts", "!data/*"}},
		{"done: ", {"+" DRAFT "/", "+data/postmaster.opts=postgres \"" CTL_NO_TCP_OPTION "\"", "!data/*"}},
		{"refused: *started by other means", {"+" DRAFT "/", "+data/postmaster.opts=postgres"}},
		{"refused: *started by other means", {"+" DRAFT "/", "+data/postmaster.opts=\"" CTL_NO_TCP_OPTION "*\""}},
		{"done: ", {"+" DRAFT "/", "+data/lost+found/", "=data/lost+found", "+node/run.pledge", "=node/run.pledge"}},
		{"done: ", {"+" DRAFT "/", "+data/" INNER_NODE_DIRECTORY "/", "=data/" INNER_NODE_DIRECTORY}}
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
		{"done: ", {"+" PID_FILE "=78", "!" PID_FILE}},
		{"done: ", {"+" PID_FILE "=77", "=" PID_FILE}},
		{"done: ", {"+" PID_FILE "=-77", "=" PID_FILE}},
		{"done: ", {"+" PID_FILE "=78", "+data/postgresql.conf", "=" PID_FILE}},
		{"done: ", {"+" PID_FILE "=78", "+data/postgresql.conf", "-data/PG_VERSION", "!" PID_FILE}},
		{"refused: *in use by a server", {"+" PID_FILE "=78", "#node/state/" STATE_LOCK_NAME, "=" PID_FILE}},
		{"done: ", {"+" LOCK_FILE "=78", "!" LOCK_FILE}},
		{"done: ", {"+" LOCK_FILE "=78", "listener", "=" LOCK_FILE}},
		{"done: ", {"+" LOCK_FILE "=77", "=" LOCK_FILE}}
	};

	RUN_CASES(clear_locks, node, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_cluster_is_created_only_on_empty_volumes),
		TEST(test_pledges),
		TEST(test_only_a_whole_node_is_started),
		TEST(test_only_a_draft_is_discarded),
		TEST(test_only_stale_lock_files_are_removed),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
