/*-------------------------------------------------------------------------
 *
 * test_state_process.c
 *		Unit tests of the process that keeps the state file for the ticker.
 *
 * If this broke, a vote could leave before it is on disk, or a server whose
 * disk hangs could not be started again.
 *
 * The test is the ticker.  Its child is a real process, which calls a state file
 * that writes down what it is asked for, in memory that both see.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "shared_fixture.h"
#include "state/state_file.h"
#include "state/state_process.h"
#include "storage/pg_shmem.h"
#include "storage/pmsignal.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/ps_status.h"

/* What the child and the test see of each other. */
typedef struct Seen
{
	volatile bool is_detached;	/* from the server's shared memory */
	volatile bool is_writing;
	volatile bool may_write;
	volatile bool is_answered_early;
	volatile int write_errno;	/* the next write fails so; 0: it does not */
	volatile bool is_broken;	/* the next write is an error */
	volatile bool is_dying;		/* the child dies slowly in the next write */
	volatile bool is_awaited;	/* the ticker waits for the child to exit */
	volatile bool is_check_slow;
	volatile bool is_replaced;
	volatile bool is_mirror_slow;	/* the second copy waits while this is set */
	char		calls[256];
} Seen;

static Seen *seen;

static pg_on_exit_callback end_child;
static char directory[] = "pg_leader";

/* What the ticker and its child need of the server. */
PGPROC	   *MyProc;
MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;
emit_log_hook_type emit_log_hook;
volatile sig_atomic_t ShutdownRequestPending = false;
volatile sig_atomic_t postmaster_possibly_dead = false;

bool
PostmasterIsAliveInternal(void)
{
	return true;
}

void
proc_exit(int code)
{
	_exit(code);
}

void
on_proc_exit(pg_on_exit_callback function, Datum arg)
{
	end_child = function;
}

void
on_exit_reset(void)
{
}

void
pgstat_reset_wait_event_storage(void)
{
}

void
PGSharedMemoryDetach(void)
{
	seen->is_detached = true;
}

void
init_ps_display(const char *fixed_part)
{
}

ErrorData *
CopyErrorData(void)
{
	static ErrorData data;

	data.message = error.message;
	data.detail = error.detail;
	data.hint = error.hint;
	return &data;
}

/* The ticker waits: by now the child may have answered, or have begun to write. */
int
poll(struct pollfd *fds, nfds_t count, int timeout)
{
	struct timespec none = {0, 0};

	if (count == 0)
		seen->is_awaited = true;
	for (;;)
	{
		bool		is_writing = seen->is_writing;
		int			result = (int) syscall(SYS_ppoll, fds, count, &none, NULL, 0);

		if (is_writing && !seen->may_write)
		{
			seen->is_answered_early = (result > 0);
			if (seen->is_dying)
				now_ns += CLOCK_NS_PER_S;
			seen->may_write = true;
		}
		if (result != 0 || count == 0)
			return result;
	}
}

/* ----- the state file ----- */

static void
observe_call(const char *call)
{
	strlcat(seen->calls, call, sizeof(seen->calls));
	strlcat(seen->calls, seen->is_detached ? " " : "(attached) ",
			sizeof(seen->calls));
}

StateFile *
state_file_open(const char *path)
{
	static int	file;

	observe_call("open");
	return (StateFile *) &file;
}

StateFileStatus
state_file_load(StateFile *file, int node_id, int node_count, uint64 fingerprint,
				bool declared_new, RaftDurable *durable, char *note,
				size_t note_size)
{
	observe_call("load");
	durable->term = (uint64) node_count;
	strlcpy(note, "note", note_size);
	return STATE_REBORN;
}

bool
state_file_write(StateFile *file, const RaftDurable *durable, const PeerName *addresses)
{
	seen->is_writing = true;
	while (!seen->may_write)
		usleep(100);
	seen->is_writing = false;
	if (seen->is_dying)
	{
		for (int fd = STDERR_FILENO + 1; fd < FD_SETSIZE; fd++)
			(void) close(fd);
		while (!seen->is_awaited)
			usleep(100);
		_exit(1);
	}
	observe_call(psprintf("write(" UINT64_FORMAT ")", durable->term));
	if (seen->is_broken)
	{
		error.expected = true;
		ereport(ERROR,
				(errmsg("broken"), errdetail("detail"), errhint("hint")));
	}
	errno = seen->write_errno;
	return errno == 0;
}

const PeerName *
state_file_addresses(const StateFile *file)
{
	return NULL;
}

void
state_file_mirror(StateFile *file)
{
	while (seen->is_mirror_slow)
		usleep(100);
	observe_call("mirror");
}

int
state_file_reserve(StateFile *file)
{
	return ENOSPC;
}

bool
state_file_in_place(const StateFile *file)
{
	while (seen->is_check_slow)
		usleep(100);
	observe_call("in_place");
	return !seen->is_replaced;
}

/* ----- the tests ----- */

static bool
may_leave(void)
{
	return false;
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	guc_state_directory = directory;
	seen = mmap(NULL, sizeof(Seen), PROT_READ | PROT_WRITE,
				MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	assert_ptr_not_equal(seen, MAP_FAILED);
	state_process_start(may_leave);
	assert_true(state_process_open(directory));
	return 0;
}

/* The ticker ends; returns when its child has, too. */
static void
end(void)
{
	if (end_child != NULL)
		end_child(0, (Datum) 0);
	end_child = NULL;
	while (waitpid(-1, NULL, 0) > 0 || errno == EINTR)
		;
}

static int
tear_down(void **state)
{
	/* After a failed check, the child may still be waiting for the test. */
	seen->may_write = true;
	seen->is_mirror_slow = false;
	seen->is_awaited = true;
	end();
	assert_int_equal(munmap(seen, sizeof(Seen)), 0);
	shared_fixture_end();
	return 0;
}

static bool
write_term(uint64 term)
{
	RaftDurable durable = {.term = term};

	seen->may_write = false;
	return state_process_write(&durable, NULL, NULL, 0);
}

/* The child has nothing of the server's before it touches the disk. */
static void
test_calls(void **state)
{
	RaftDurable durable;
	char		note[SHARED_NOTE_SIZE];

	assert_int_equal(state_process_load(SELF, NODE_COUNT, 1, false, &durable, NULL, note,
										sizeof(note)), STATE_REBORN);
	assert_int_equal(durable.term, NODE_COUNT);
	assert_string_equal(note, "note");
	state_process_check();
	while (!state_process_mirror())
		usleep(100);
	assert_true(state_process_in_place());
	assert_true(write_term(7));
	assert_string_equal(seen->calls, "open load in_place mirror write(7) ");
	assert_int_equal(state_process_room_errno(), ENOSPC);
}

/* "It is on disk" is said only when it is. */
static void
test_answer_follows_the_write(void **state)
{
	assert_true(write_term(7));
	assert_false(seen->is_answered_early);
	assert_string_equal(seen->calls, "open write(7) ");
}

/* Why a write failed tells the ticker whether the file is still there. */
static void
test_failed_write(void **state)
{
	seen->write_errno = ESTALE;
	assert_false(write_term(7));
	assert_int_equal(errno, ESTALE);
	seen->write_errno = 0;
	assert_true(write_term(8));
}

static void
test_error_reaches_the_ticker(void **state)
{
	seen->is_broken = true;
	ASSERT_ERROR(write_term(7), "broken");
	assert_string_equal(error.detail, "detail");
	assert_string_equal(error.hint, "hint");

	/* The child has ended with it. */
	ASSERT_ERROR(write_term(8), "state file");
}

/* However long the request took, a child that has died is not left an orphan. */
static void
test_dying_child_is_reaped(void **state)
{
	pid_t		left;

	seen->is_dying = true;
	ASSERT_ERROR(write_term(7), "state file");
	end_child(0, (Datum) 0);
	end_child = NULL;
	left = waitpid(-1, NULL, WNOHANG);
	seen->is_awaited = true;
	assert_int_equal(left, -1);
}

/* The ticker ends right after a vote: the record is written twice. */
static void
test_end(void **state)
{
	assert_true(write_term(7));
	end();
	assert_string_equal(seen->calls, "open write(7) mirror ");
}

/* A primary that stops leads on until it has closed: the disk is asked meanwhile. */
static void
test_stop_of_a_primary(void **state)
{
	ShutdownRequestPending = true;
	assert_true(write_term(7));
	ShutdownRequestPending = false;
}

static void
begin_slow_renewal(void)
{
	RaftDurable durable = {.term = 6};

	state_process_renew(&durable);
	while (!seen->is_writing)
		usleep(100);
}

static StateRenewal
finish_renewal(void)
{
	StateRenewal renewal;

	seen->may_write = true;
	while ((renewal = state_process_renewal()) == STATE_RENEWAL_UNDER_WAY)
		usleep(100);
	return renewal;
}

/* Any wait of the ticker's would let the write go on; see poll(). */
static void
test_renewal_is_not_waited_for(void **state)
{
	begin_slow_renewal();
	assert_int_equal(state_process_renewal(), STATE_RENEWAL_UNDER_WAY);
	state_process_check();
	assert_true(state_process_mirror());
	assert_false(seen->may_write);

	assert_int_equal(finish_renewal(), STATE_RENEWAL_DONE);
	assert_string_equal(seen->calls, "open write(6) mirror ");
	assert_int_equal(state_process_renewal(), STATE_RENEWAL_NONE);
}

/* The slot that it may have damaged is written again. */
static void
test_failed_renewal(void **state)
{
	seen->write_errno = EIO;
	begin_slow_renewal();
	assert_int_equal(finish_renewal(), STATE_RENEWAL_FAILED);
	assert_int_equal(errno, EIO);
	assert_string_equal(seen->calls, "open write(6) mirror ");
}

/* The answer to the renewal must not be taken for that to the vote. */
static void
test_write_behind_a_renewal(void **state)
{
	begin_slow_renewal();
	assert_true(write_term(7));
	assert_string_equal(seen->calls, "open write(6) write(7) ");
	assert_int_equal(state_process_renewal(), STATE_RENEWAL_DONE);
}

/* A frozen file system must not stop the heartbeats. */
static void
test_check_is_not_waited_for(void **state)
{
	seen->is_check_slow = seen->is_replaced = true;
	state_process_check();
	assert_true(state_process_in_place());
	assert_false(state_process_mirror());
	seen->is_check_slow = false;
	while (state_process_in_place())
		usleep(100);

	/* The next test begins with a file that is in place. */
	seen->is_replaced = false;
	state_process_check();
	while (!state_process_in_place())
		usleep(100);
}

/* The answer to the second copy must not be taken for that to the renewal. */
static void
test_mirror_is_not_waited_for(void **state)
{
	RaftDurable durable = {.term = 6};
	bool		has_written_early;

	seen->is_mirror_slow = true;
	assert_true(state_process_mirror());
	state_process_check();
	state_process_renew(&durable);
	assert_int_equal(state_process_renewal(), STATE_RENEWAL_UNDER_WAY);
	has_written_early = seen->is_writing || strstr(seen->calls, "write") != NULL;

	/*
	 * The renewal is finished before the calls are checked, or a failure
	 * would leave it to the next test.
	 */
	seen->is_mirror_slow = false;
	assert_int_equal(finish_renewal(), STATE_RENEWAL_DONE);
	assert_false(has_written_early);
	assert_string_equal(seen->calls, "open mirror write(6) mirror ");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_calls),
		TEST(test_answer_follows_the_write),
		TEST(test_failed_write),
		TEST(test_error_reaches_the_ticker),
		TEST(test_dying_child_is_reaped),
		TEST(test_end),
		TEST(test_stop_of_a_primary),
		TEST(test_renewal_is_not_waited_for),
		TEST(test_failed_renewal),
		TEST(test_check_is_not_waited_for),
		TEST(test_mirror_is_not_waited_for),
		TEST(test_write_behind_a_renewal),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
