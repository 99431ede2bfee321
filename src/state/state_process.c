/*-------------------------------------------------------------------------
 *
 * state_process.c
 *		Accesses the state file through a child process, which can be left behind if the disk hangs.
 *
 * The exported functions run in the ticker, and run_child() in its child.  No locks are taken, and the
 * child has no access to the server's shared memory.
 *
 * What must stay true:
 *	1. the child detaches from shared memory before it touches the disk, or
 *	   a child that is left behind would keep the server from starting again;
 *	2. the child exits when its socket shows that the ticker has exited, but not
 *	   before the last record has been written to both slots;
 *	3. requests are carried out in their order, and each has one answer.  Those
 *	   under way at a time are at most a chore, a renewal and a write, in this order.  A *chore*
 *	   is a second copy of the record, or a check that the file is in place.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "guc_values.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/child_process.h"
#include "shared/shared_state.h"
#include "state/state_process.h"
#include "storage/ipc.h"
#include "storage/pmsignal.h"
#include "utils/memutils.h"

/*
 * A wait for the disk is logged after the first of these times, and then again at the second as an
 * interval.
 */
#define FIRST_REMINDER_NS	(5 * CLOCK_NS_PER_S)
#define NEXT_REMINDER_NS	(60 * CLOCK_NS_PER_S)

/*
 * While the ticker waits, it checks this often whether the postmaster is alive.  The signal that
 * reports the postmaster's death may have come just before the wait.
 */
#define POSTMASTER_CHECK_MS 1000

typedef enum DiskCall
{
	DISK_OPEN = 0,
	DISK_LOAD,
	DISK_WRITE,
	DISK_RENEW,
	DISK_MIRROR,
	DISK_IN_PLACE
} DiskCall;

/*
 * A request from the ticker to its child.  Both run the same program, so requests and answers are sent
 * as plain structs.  The addresses of a stored membership follow a DISK_WRITE request, and the answer
 * to DISK_LOAD.
 */
typedef struct DiskRequest
{
	DiskCall	call;
	char		directory[MAXPGPATH];	/* for DISK_OPEN */
	int			node_id;		/* this and the next three are for DISK_LOAD */
	int			node_count;
	uint64		fingerprint;
	bool		declared_new;
	RaftDurable durable;		/* for DISK_WRITE and DISK_RENEW */
} DiskRequest;

typedef struct DiskAnswer
{
	bool		failed;			/* a DiskError follows, and the child ends */
	bool		ok;				/* the result of DISK_OPEN, DISK_WRITE,
								 * DISK_RENEW or DISK_IN_PLACE */
	int			write_errno;	/* errno of a write; for DISK_IN_PLACE, of
								 * reserving space */
	uint64		took_ns;		/* the duration of DISK_RENEW's write */
	StateFileStatus status;		/* this and the next two are for DISK_LOAD */
	RaftDurable durable;
	char		note[SHARED_NOTE_SIZE];
} DiskAnswer;

/* An error that state_file.c has raised in the child, as it is sent to the ticker. */
typedef struct DiskError
{
	int			code;			/* SQLSTATE, as errcode() takes it */
	char		message[2 * MAXPGPATH];
	char		detail[MAXPGPATH];	/* empty if there is none */
	char		hint[MAXPGPATH];	/* empty if there is none */
} DiskError;

static int	disk_socket = -1;	/* the ticker's end of the socket pair */
static pid_t disk_pid = 0;
static uint64 asked_ns = 0;		/* when the pending request was made; 0 if
								 * there is none */
static StateRenewal renewal = STATE_RENEWAL_NONE;
static int	renewal_errno;
static uint64 renewal_sync_ns;
static bool has_chore = false;	/* a DISK_MIRROR or DISK_IN_PLACE is under way */
static DiskCall chore;
static bool is_in_place = true;
static int	room_errno;
static char state_path[MAXPGPATH];
static volatile sig_atomic_t waiting = false;
static bool (*may_end) (void);	/* the callback that allows an exit after
								 * SIGTERM */

/*
 * The callback that is run while state_process_write() waits, and its interval.  NULL outside that
 * function.
 */
static void (*while_writing) (void);
static int	while_writing_ms;

/* Returns true if the other process has sent something or closed the socket.  Never waits. */
static bool
is_readable(int fd)
{
	char		byte;

	return recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) >= 0 ||
		(errno != EAGAIN && errno != EINTR);
}

/* Returns how many bytes of addresses accompany this record, which is 0 unless its membership is stored. */
static size_t
size_of_addresses(const RaftDurable *durable)
{
	return membership_is_stored(&durable->membership) ? durable->membership.count * sizeof(PeerName) : 0;
}

/* Code that runs in the child */

static PeerName received_addresses[RAFT_MAX_NODES];

/*
 * Does the writes for which the parent process does not wait: copies the newest record to the state
 * file's second slot, and reserves space for the next member list unless another request is
 * waiting.  A failure to reserve space is reported by the next DISK_IN_PLACE, which tries again.
 */
static void
tidy_up(int fd, StateFile *file)
{
	state_file_mirror(file);
	if (!is_readable(fd))
		(void) state_file_reserve(file);
}

/*
 * Calls the function of state_file.h that the request asks for, and fills in the answer.  DISK_OPEN
 * sets *file.
 */
static void
carry_out_request(int fd, StateFile **file, const DiskRequest *request,
				  DiskAnswer *answer)
{
	uint64		began_ns = clock_now_ns();

	memset(answer, 0, sizeof(*answer));
	switch (request->call)
	{
		case DISK_OPEN:
			*file = state_file_open(request->directory);
			answer->ok = (*file != NULL);
			break;
		case DISK_LOAD:
			answer->status = state_file_load(*file, request->node_id,
											 request->node_count,
											 request->fingerprint,
											 request->declared_new,
											 &answer->durable, answer->note,
											 sizeof(answer->note));
			break;
		case DISK_WRITE:
			answer->ok = state_file_write(*file, &request->durable, received_addresses);
			answer->write_errno = errno;
			break;
		case DISK_RENEW:
			answer->ok = state_file_write(*file, &request->durable, NULL);
			answer->write_errno = errno;
			answer->took_ns = clock_now_ns() - began_ns;

			/*
			 * Skip the copy of the record to the file's second slot if a
			 * request is waiting.  That may be a vote, which goes to that
			 * slot anyway.
			 */
			if (!is_readable(fd))
				tidy_up(fd, *file);
			break;
		case DISK_MIRROR:
			tidy_up(fd, *file);
			break;
		case DISK_IN_PLACE:
			answer->ok = state_file_in_place(*file);
			if (answer->ok)
				answer->write_errno = state_file_reserve(*file);
			break;
	}
}

/*
 * Carries out the requests of the parent process, the ticker, in order, and answers each, until the
 * ticker closes its socket.
 */
static void
serve_requests(int fd)
{
	StateFile  *file = NULL;
	DiskRequest request;
	DiskAnswer	answer;

	while (child_process_receive(fd, &request, sizeof(request)))
	{
		if (request.call == DISK_WRITE &&
			!child_process_receive(fd, received_addresses, size_of_addresses(&request.durable)))
			break;
		carry_out_request(fd, &file, &request, &answer);
		if (!child_process_send(fd, &answer, sizeof(answer)))
			break;
		if (request.call == DISK_LOAD &&
			!child_process_send(fd, state_file_addresses(file), size_of_addresses(&answer.durable)))
			break;
	}

	/*
	 * The ticker has exited, perhaps right after a vote, so the newest record
	 * may still lack its second copy.
	 */
	if (file != NULL)
		state_file_mirror(file);
}

/*
 * Sends the error that the child has just caught to its parent, the ticker, which reports it.  The
 * child has no access to the server's log.
 */
static void
send_error(int fd)
{
	DiskAnswer	answer = {.failed = true};
	DiskError	error = {0};
	ErrorData  *caught;

	MemoryContextSwitchTo(TopMemoryContext);
	caught = CopyErrorData();
	error.code = caught->sqlerrcode;
	strlcpy(error.message, caught->message, sizeof(error.message));
	if (caught->detail != NULL)
		strlcpy(error.detail, caught->detail, sizeof(error.detail));
	if (caught->hint != NULL)
		strlcpy(error.hint, caught->hint, sizeof(error.hint));
	if (child_process_send(fd, &answer, sizeof(answer)))
		(void) child_process_send(fd, &error, sizeof(error));
}

/*
 * The main function of the child.  Serves requests until its parent, the ticker, exits; after an
 * error, sends that error and exits.
 */
static void
run_child(int fd, const void *argument)
{
	sigjmp_buf	on_error;

	if (sigsetjmp(on_error, 0) == 0)
	{
		PG_exception_stack = &on_error;
		serve_requests(fd);
		return;
	}
	PG_exception_stack = NULL;
	error_context_stack = NULL;
	send_error(fd);
	_exit(1);
}

/* Code that runs in the ticker */

/*
 * Closes the socket, which tells the child to exit, and waits briefly for it.  This is the ticker's
 * last exit callback.  The child first finishes its writes, which takes only a moment unless the disk
 * hangs.
 */
static void
end_child(int code, Datum argument)
{
	bool		is_busy = asked_ns != 0 && !is_readable(disk_socket);

	close(disk_socket);
	disk_socket = -1;
	child_process_end(disk_pid, is_busy ? asked_ns : clock_now_ns());
}

void
state_process_start(bool (*may_leave) (void))
{
	const ChildPlan plan = {
		.title = "disk",.end = CHILD_ENDS_WHEN_DONE,.run = run_child
	};

	may_end = may_leave;
	disk_pid = child_process_start(&plan, &disk_socket);
	if (disk_pid < 0)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
				 errmsg("could not start the process that writes the state file: %m")));
	on_proc_exit(end_child, (Datum) 0);
}

bool
state_process_is_waiting(void)
{
	return waiting;
}

const char *
state_process_path(void)
{
	return state_path;
}

/*
 * Exits from within a wait for the child.  "waiting" is cleared first, so that SIGTERM does not begin a
 * second exit.
 */
static void
leave(int code)
{
	waiting = false;
	proc_exit(code);
}

/*
 * Exits if SIGTERM has come, and the callback may_end() allows this process to exit now.  "waiting" is
 * false meanwhile, because the handler of a second SIGTERM would enter that callback again.
 */
static void
leave_if_told(void)
{
	if (!ShutdownRequestPending)
		return;
	waiting = false;
	if (may_end())
		leave(0);
	waiting = true;
}

/*
 * Allows SIGTERM to end this process from now on, as it begins to wait for the disk, and acts on a
 * SIGTERM that has come before.
 */
static void
begin_to_wait(void)
{
	waiting = true;
	leave_if_told();
}

/*
 * Waits until the child has answered or exited, and logs it if that takes long.  "waiting" is false
 * while the callback or the logging code runs, because SIGTERM must not make the process exit within
 * those.
 *
 * If the postmaster dies, the ticker exits at once: no new postmaster could start while a process still
 * uses the old shared memory.
 */
static void
await_answer(void)
{
	struct pollfd readable = {.fd = disk_socket,.events = POLLIN};
	uint64		began_ns = clock_now_ns();
	uint64		remind_at_ns = began_ns + FIRST_REMINDER_NS;

	for (;;)
	{
		/*
		 * Stop waiting if the socket is readable.  Otherwise the timeout has
		 * expired, or a signal has come.
		 */
		if (poll(&readable, 1, while_writing != NULL ? while_writing_ms : POSTMASTER_CHECK_MS) > 0)
			return;
		if (!PostmasterIsAlive())
			leave(1);
		leave_if_told();
		if (while_writing != NULL)
		{
			waiting = false;
			while_writing();
			begin_to_wait();
		}
		if (clock_now_ns() < remind_at_ns)
			continue;
		waiting = false;
		ereport(LOG,
				(errmsg("the disk of state directory \"%s\" has not responded for %.0f s",
						guc_state_directory,
						(clock_now_ns() - began_ns) / (double) CLOCK_NS_PER_S),
				 errdetail("Node %d takes no part in elections until it does.",
						   guc_node_id)));
		begin_to_wait();
		remind_at_ns = clock_now_ns() + NEXT_REMINDER_NS;
	}
}

/*
 * Sends a request to the child.  A failure is ignored, because take_answer() detects that the child has
 * exited.
 */
static void
send_request(const DiskRequest *request)
{
	if (asked_ns == 0)
		asked_ns = clock_now_ns();
	(void) child_process_send(disk_socket, request, sizeof(*request));
}

/*
 * Waits for the answer to the oldest pending request, and stores it in *answer.  "addresses" receives
 * the stored membership's addresses for DISK_LOAD, and is NULL otherwise.  Raises an error if the child
 * reports one, or has exited.
 */
static void
take_answer(DiskAnswer *answer, PeerName *addresses)
{
	DiskError	error;
	bool		answered;

	begin_to_wait();
	await_answer();
	answered = child_process_receive(disk_socket, answer, sizeof(*answer));
	if (answered && answer->failed)
		answered = child_process_receive(disk_socket, &error, sizeof(error));
	else if (answered && addresses != NULL)
		answered = child_process_receive(disk_socket, addresses, size_of_addresses(&answer->durable));
	waiting = false;

	/*
	 * No request is pending now, even after a failure.  A dying child closes
	 * its socket before it can be reaped, and clearing asked_ns makes
	 * end_child() wait for it.  Otherwise a postmaster with process ID 1
	 * would adopt the child, and take its death for a crash.
	 */
	asked_ns = 0;

	if (!answered)
		ereport(ERROR,
				(errcode(ERRCODE_IO_ERROR),
				 errmsg("the process that writes the state file of node %d has ended",
						guc_node_id)));
	if (answer->failed)
		ereport(ERROR,
				(errcode(error.code),
				 errmsg_internal("%s", error.message),
				 error.detail[0] != '\0' ? errdetail_internal("%s", error.detail) : 0,
				 error.hint[0] != '\0' ? errhint("%s", error.hint) : 0));
}

/*
 * Waits for the answer to the pending renewal, the periodic rewrite of the state record, and keeps
 * its result for state_process_renewal().
 */
static void
end_renewal(void)
{
	DiskAnswer	answer;

	take_answer(&answer, NULL);
	renewal = answer.ok ? STATE_RENEWAL_DONE : STATE_RENEWAL_FAILED;
	renewal_errno = answer.write_errno;
	renewal_sync_ns = answer.took_ns;
}

/*
 * Waits until the child has finished its chore, and keeps the result of a check of the file.  A
 * periodic rewrite of the record (renewal) that is queued behind the chore begins now.
 */
static void
end_chore(void)
{
	DiskAnswer	answer;

	take_answer(&answer, NULL);
	has_chore = false;
	if (chore == DISK_IN_PLACE)
	{
		is_in_place = answer.ok;
		room_errno = answer.write_errno;
	}
	if (renewal == STATE_RENEWAL_UNDER_WAY)
		asked_ns = clock_now_ns();
}

/* Returns true if the child is still busy with a chore, after taking its answer if that has come.  Never waits. */
static bool
chore_goes_on(void)
{
	if (has_chore && is_readable(disk_socket))
		end_chore();
	return has_chore;
}

/* Asks the child for a chore, and returns true, unless it is busy.  Never waits. */
static bool
begin_chore(DiskCall call)
{
	DiskRequest request = {.call = call};

	if (chore_goes_on() || renewal == STATE_RENEWAL_UNDER_WAY)
		return false;
	send_request(&request);
	has_chore = true;
	chore = call;
	return true;
}

bool
state_process_open(const char *directory)
{
	DiskRequest request = {.call = DISK_OPEN};
	DiskAnswer	answer;

	strlcpy(request.directory, directory, sizeof(request.directory));
	snprintf(state_path, sizeof(state_path), "%s/%s", directory,
			 STATE_FILE_NAME);
	send_request(&request);
	take_answer(&answer, NULL);
	return answer.ok;
}

StateFileStatus
state_process_load(int node_id, int node_count, uint64 fingerprint, bool declared_new,
				   RaftDurable *durable, PeerName *addresses, char *note, size_t note_size)
{
	DiskRequest request = {.call = DISK_LOAD};
	DiskAnswer	answer;

	request.node_id = node_id;
	request.node_count = node_count;
	request.fingerprint = fingerprint;
	request.declared_new = declared_new;
	send_request(&request);
	take_answer(&answer, addresses);
	*durable = answer.durable;
	strlcpy(note, answer.note, note_size);
	return answer.status;
}

bool
state_process_write(const RaftDurable *durable, const PeerName *addresses,
					void (*meanwhile) (void), uint64 interval_ns)
{
	DiskRequest request = {.call = DISK_WRITE};
	DiskAnswer	answer;

	request.durable = *durable;
	send_request(&request);
	(void) child_process_send(disk_socket, addresses, size_of_addresses(durable));
	while_writing = meanwhile;
	while_writing_ms = (int) Min(interval_ns / CLOCK_NS_PER_MS + 1, POSTMASTER_CHECK_MS);
	while (has_chore || renewal == STATE_RENEWAL_UNDER_WAY)
	{
		if (has_chore)
			end_chore();
		else
			end_renewal();
		asked_ns = clock_now_ns();
	}
	take_answer(&answer, NULL);
	while_writing = NULL;
	errno = answer.write_errno;
	return answer.ok;
}

void
state_process_renew(const RaftDurable *durable)
{
	DiskRequest request = {.call = DISK_RENEW};

	Assert(renewal == STATE_RENEWAL_NONE);
	request.durable = *durable;
	send_request(&request);
	renewal = STATE_RENEWAL_UNDER_WAY;
}

StateRenewal
state_process_renewal(void)
{
	StateRenewal result;

	if (!chore_goes_on() && renewal == STATE_RENEWAL_UNDER_WAY && is_readable(disk_socket))
		end_renewal();
	result = renewal;
	if (result != STATE_RENEWAL_UNDER_WAY)
		renewal = STATE_RENEWAL_NONE;
	errno = renewal_errno;
	return result;
}

uint64
state_process_sync_ns(void)
{
	return renewal_sync_ns;
}

bool
state_process_mirror(void)
{
	return begin_chore(DISK_MIRROR) || renewal == STATE_RENEWAL_UNDER_WAY;
}

void
state_process_check(void)
{
	(void) begin_chore(DISK_IN_PLACE);
}

bool
state_process_in_place(void)
{
	(void) chore_goes_on();
	return is_in_place;
}

int
state_process_room_errno(void)
{
	return room_errno;
}
