/*-------------------------------------------------------------------------
 *
 * test_state_recovery.c
 *		Unit tests of what a ticker believes of its node's past.
 *
 * If this broke, a node whose state file was set back or deleted under a
 * running server would vote twice in one term.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/server_files.h"
#include "error_fixture.h"
#include "report/server_log.h"
#include "shared_fixture.h"
#include "state/state_process.h"
#include "state/state_recovery.h"

#define MINUTE_NS	(60 * CLOCK_NS_PER_S)

/* What lies on disk, and the status on that. */
static RaftDurable disk;
static StateFileStatus on_disk;

/* What state_recovery.c makes of it. */
static RaftDurable found;
static char note[SHARED_NOTE_SIZE];

static char data_directory[] = "/data";
static char state_directory[] = "pg_leader";
char	   *DataDir = data_directory;

StateFileStatus
state_process_load(int node_id, int node_count, uint64 fingerprint,
				   bool declared_new, RaftDurable *durable, PeerName *addresses, char *text,
				   size_t text_size)
{
	assert_int_equal(node_id, SELF);
	*durable = disk;
	text[0] = '\0';
	return on_disk;
}

const char *
state_process_path(void)
{
	return "pg_leader/state";
}

int
server_log_recovery_hint(const char *first, int node_id, const RaftMembership *membership)
{
	return errhint("%s", first);
}

/* What was known in this server's memory: generation 20, term 7. */
static RaftView *
remember(void)
{
	RaftView   *past = &shared_state->published.raft;

	shared_fixture_publish(1, 7, 0);
	past->generation = 20;
	past->max_promise_ns = MINUTE_NS;
	past->standing = RAFT_MEMBER;
	shared_state->published.peers[1].generation = 30;
	return past;
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	guc_state_directory = state_directory;
	on_disk = STATE_VALID;
	memset(&disk, 0, sizeof(disk));
	disk.generation = 20;
	disk.term = 7;
	disk.vote = 1;
	disk.max_promise_ns = CLOCK_NS_PER_S;
	disk.standing = RAFT_MEMBER;
	disk.peer_generation[1] = 10;
	disk.peer_generation[2] = 40;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static StateFileStatus
load(void)
{
	static MemberList list;

	return state_recovery_load(&found, &list, note, sizeof(note));
}

static void
assert_lost(uint64 generation, uint64 term)
{
	assert_int_equal(found.standing, RAFT_AMNESIAC);
	assert_int_equal(found.generation, generation);
	assert_int_equal(found.term, term);
	assert_int_equal(found.max_promise_ns, MINUTE_NS);
}

static void
test_after_the_servers_start(void **state)
{
	assert_int_equal(load(), STATE_VALID);
	assert_memory_equal(&found, &disk, offsetof(RaftDurable, membership));
	assert_int_equal(found.membership.count, NODE_COUNT);
}

/* A new ticker of the same server; others may have been seen since. */
static void
test_record_as_it_was_left(void **state)
{
	(void) remember();
	assert_int_equal(load(), STATE_VALID);
	assert_int_equal(found.standing, RAFT_MEMBER);
	assert_int_equal(found.vote, 1);
	assert_int_equal(found.peer_generation[1], 30);
	assert_int_equal(found.peer_generation[2], 40);
}

/* Set back to its past: what was voted since is not in it. */
static void
test_older_record(void **state)
{
	(void) remember();
	disk.generation = 19;
	disk.term = 5;
	assert_int_equal(load(), STATE_COPIED);
	assert_lost(21, 7);
	assert_int_equal(found.vote, RAFT_VOTE_SPOILED);
	assert_string_not_equal(note, "");
}

static void
test_deleted_file(void **state)
{
	RaftDurable lost = {.standing = RAFT_AMNESIAC,.generation = 1,.vote = RAFT_VOTE_SPOILED};

	(void) remember();
	disk = lost;
	on_disk = STATE_MISSING;
	assert_int_equal(load(), STATE_MISSING);
	assert_lost(21, 7);

	/* A lease of which nothing else is known. */
	lease_cell_revoke(&shared_state->lease, 9);
	assert_int_equal(load(), STATE_MISSING);
	assert_lost(21, 9);
	assert_int_equal(found.vote, RAFT_VOTE_SPOILED);
}

/* The node had found out that its state is lost, and could not write that. */
static void
test_unwritten_loss(void **state)
{
	RaftView   *past = remember();

	past->amnesia = RAFT_AMNESIA_ROLLED_BACK;
	assert_int_equal(load(), STATE_COPIED);
	assert_lost(21, 7);
	assert_string_not_equal(note, "");

	/* It was written, or the node has become a member again since. */
	disk.standing = RAFT_AMNESIAC;
	assert_int_equal(load(), STATE_VALID);
	disk.standing = RAFT_MEMBER;
	disk.generation = 21;
	assert_int_equal(load(), STATE_VALID);
	assert_int_equal(found.standing, RAFT_MEMBER);
}

/* The ticker ended between a write and its publication. */
static void
test_generations_of_a_former_incarnation(void **state)
{
	RaftView   *past = remember();

	past->stamp.version = disk.membership.stamp.version = 4;
	disk.membership.count = NODE_COUNT;
	assert_int_equal(load(), STATE_VALID);
	assert_int_equal(found.peer_generation[1], 30);

	disk.membership.stamp.version++;
	assert_int_equal(load(), STATE_VALID);
	assert_int_equal(found.peer_generation[1], 10);

	disk.membership.stamp.version--;
	disk.membership.cluster_id++;
	assert_int_equal(load(), STATE_VALID);
	assert_int_equal(found.peer_generation[1], 10);
}

/* The directory was deleted under a server that has initial_state = new. */
static void
test_no_birth_after_a_stored_membership(void **state)
{
	RaftDurable born = {.standing = RAFT_NEW,.generation = 1,.vote = RAFT_VOTE_NONE};

	remember()->stamp.version = 4;
	disk = born;
	on_disk = STATE_BORN;
	(void) load();
	assert_lost(21, 7);
	assert_int_equal(found.peer_generation[1], 0);
}

static void
test_copy_keeps_its_membership_only_with_failover(void **state)
{
	bool		had_failover = guc_failover;

	on_disk = STATE_COPIED;
	disk.standing = RAFT_AMNESIAC;
	disk.membership.stamp.version = 4;
	disk.membership.count = NODE_COUNT;
	guc_failover = true;
	(void) load();
	assert_true(membership_is_stored(&found.membership));
	guc_failover = false;
	(void) load();
	assert_false(membership_is_stored(&found.membership));
	guc_failover = had_failover;
}

static void
test_most_nodes_are_removed_only_without_failover(void **state)
{
	bool		had_failover = guc_failover;

	on_disk = STATE_SHRUNK;
	guc_failover = true;
	ASSERT_ERROR(load(), "cannot remove more than half of the nodes");
	guc_failover = false;
	assert_int_equal(load(), STATE_REBORN);
	guc_failover = had_failover;
}

/* Otherwise the former cluster and the new one could send the same timeline to one archive. */
static void
test_recovered_backup_skips_timelines(void **state)
{
	char		directory[] = "/tmp/pg_leader_recovery_XXXXXX";
	FILE	   *file;

	assert_non_null(mkdtemp(directory));
	assert_int_equal(chdir(directory), 0);
	assert_int_equal(mkdir("pg_logical", S_IRWXU), 0);
	guc_peers.count = 0;
	(void) load();
	assert_int_equal(found.term, 7);

	file = fopen(RECOVERY_FILE, "w");
	assert_non_null(file);
	fputs("12\n", file);
	assert_int_equal(fclose(file), 0);
	(void) load();
	assert_int_equal(found.term, 12 + RAFT_FORGET_TIMELINE_JUMP);

	/* Data that has joined a cluster's timeline since is no recovered backup. */
	assert_int_equal(link(RECOVERY_FILE, TIMELINE_FILE), 0);
	(void) load();
	assert_int_equal(found.term, 7);

	guc_peers.count = NODE_COUNT;
	assert_true(unlink(TIMELINE_FILE) == 0 && unlink(RECOVERY_FILE) == 0 && rmdir("pg_logical") == 0);
	assert_true(chdir("/") == 0 && rmdir(directory) == 0);
}

static uint64
promise_after(StateFileStatus status, int node_count, bool is_copy)
{
	on_disk = status;
	guc_peers.count = node_count;
	shared_state->lifecycle.is_copy = is_copy;
	(void) load();
	guc_peers.count = NODE_COUNT;
	return found.max_promise_ns;
}

static void
test_only_a_copy_without_state_waits_less(void **state)
{
	disk.standing = RAFT_AMNESIAC;
	disk.max_promise_ns = MINUTE_NS;
	guc_start_timings.election_timeout_min_ns = 2 * CLOCK_NS_PER_S;
	assert_in_range(promise_after(STATE_MISSING, 0, true), CLOCK_NS_PER_S, 2 * CLOCK_NS_PER_S);
	assert_int_equal(promise_after(STATE_MISSING, 0, false), MINUTE_NS);
	assert_int_equal(promise_after(STATE_DAMAGED, 0, true), MINUTE_NS);
	assert_int_equal(promise_after(STATE_MISSING, NODE_COUNT, true), MINUTE_NS);

	/* This very server has made promises. */
	(void) remember();
	assert_int_equal(promise_after(STATE_MISSING, 0, true), MINUTE_NS);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_after_the_servers_start),
		TEST(test_record_as_it_was_left),
		TEST(test_older_record),
		TEST(test_deleted_file),
		TEST(test_only_a_copy_without_state_waits_less),
		TEST(test_unwritten_loss),
		TEST(test_generations_of_a_former_incarnation),
		TEST(test_no_birth_after_a_stored_membership),
		TEST(test_copy_keeps_its_membership_only_with_failover),
		TEST(test_most_nodes_are_removed_only_without_failover),
		TEST(test_recovered_backup_skips_timelines),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
