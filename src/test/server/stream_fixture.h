/*-------------------------------------------------------------------------
 *
 * stream_fixture.h
 *		The server around a walreceiver, for tests of its stream.
 *
 * The test is the walreceiver of node SELF, and calls it as the server does.
 * libpq itself reads the connection strings.  Whatever others do happens while
 * the walreceiver waits, in meanwhile().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_FIXTURE_H
#define PG_LEADER_STREAM_FIXTURE_H

#include "postgres.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/wal/consistency.h"
#include "failover/wal/spare_segment.h"
#include "internals/compat.h"
#include "error_fixture.h"
#include "failover/slots/slot_copies.h"
#include "failover/fetch/archive_fetch.h"
#include "failover/wal/progress.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/stream/stream.h"
#include "failover/wal/timelines.h"
#include "files_fixture.h"
#include "libpq-fe.h"
#include "port/pg_bswap.h"
#include "postmaster/interrupt.h"
#include "replication/walreceiver.h"
#include "shared_fixture.h"

#define RECEIVER_PID	4712
#define LEADER			1
#define OTHER			2
#define TERM			7		/* in which LEADER leads */
#define FORK			UINT64CONST(0x3000000)	/* where its timeline begins */

/* A standby's report, as the server writes it. */
#define WAL_HEADER_SIZE		25
#define REPORT_SIZE		34

static void (*meanwhile) (void);
static int	waits;
static uint32 idle_receiver = RECEIVER_PID; /* as the server knows it while
											 * this waits */

/* How far the data has been replayed, and what the sender is on. */
static XLogRecPtr replayed;
static TimeLineID replayed_timeline;
static TimeLineID sender_timeline;

/* What has reached libpqwalreceiver. */
static char *connected_with;
static char sent[REPORT_SIZE + 1];
static int	sent_size;
static int	streams_started;
static XLogRecPtr started_at;
static bool has_no_more;		/* of that timeline */

/* What stream.c needs of the server. */
struct Latch *MyLatch;
int			MyProcPid = RECEIVER_PID;
volatile sig_atomic_t ShutdownRequestPending = false;
WalReceiverFunctionsType *WalReceiverFunctions;
#if PG_VERSION_NUM >= 170000
#define SET_WALRECEIVER(is_one) (MyBackendType = (is_one) ? B_WAL_RECEIVER : B_BG_WORKER)
#else
AuxProcType MyAuxProcType = WalReceiverProcess;
#define SET_WALRECEIVER(is_one) (MyAuxProcType = (is_one) ? WalReceiverProcess : NotAnAuxProcess)
#endif

MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;
int			wal_receiver_status_interval = 10;
int			wal_segment_size = 16 * 1024 * 1024;

static WalRcvData walreceiver;
WalRcvData *WalRcv = &walreceiver;

char *
MemoryContextStrdup(MemoryContext context, const char *string)
{
	return pstrdup(string);
}

void
before_shmem_exit(pg_on_exit_callback function, Datum arg)
{
}

void
FlushErrorState(void)
{
}

int
s_lock(volatile slock_t *lock, const char *file, int line, const char *func)
{
	fail_msg("a lock is held");
	return 0;
}

ErrorData *
CopyErrorData(void)
{
	ErrorData  *copy = palloc0(sizeof(*copy));

	copy->message = pstrdup(error.message);
	return copy;
}

char *
member_name_make(const PublishedState *published)
{
	return pstrdup("pg_leader_0");
}

XLogRecPtr
consistency_awaited(TimeLineID *timeline)
{
	return InvalidXLogRecPtr;
}

PostedNote
rejoin_plan_obstacle(uint64 leader_term)
{
	PostedNote	none = {FINDING_NOT_FOLLOWING};

	return none;
}

void
archive_fetch_wal(TimeLineID timeline)
{
}

void
spare_segment_install(TimeLineID timeline, XLogSegNo segment)
{
}

bool
rejoin_plan_may_begin(uint64 leader_term)
{
	return false;
}

void
progress_raise_confirmed(const RaftPosition *position)
{
}

void
progress_raise_committed(const RaftPosition *position)
{
}

static XLogRecPtr received;
static TimeLineID received_timeline;

XLogRecPtr
GetWalRcvFlushRecPtr(XLogRecPtr *latestChunkStart, TimeLineID *receiveTLI)
{
	*receiveTLI = received_timeline;
	return received;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	if (replayTLI != NULL)
		*replayTLI = replayed_timeline;
	return replayed;
}

char *
pchomp(const char *in)
{
	return pnstrdup(in, strcspn(in, "\n"));
}

TransactionId
slot_copies_own_catalog_xmin(void)
{
	return 700;
}

FullTransactionId
ReadNextFullTransactionId(void)
{
	return FullTransactionIdFromEpochAndXid(3, 600);
}

void
WalRcvForceReply(void)
{
}

void
ConditionVariablePrepareToSleep(ConditionVariable *cv)
{
}

/* It returns nothing, or whether it was woken: that depends on the version. */
extern bool cancel_sleep(void) asm("ConditionVariableCancelSleep");

bool
cancel_sleep(void)
{
	return false;
}

int
WaitLatch(Latch *latch, int wakeEvents, long timeout, uint32 wait_event_info)
{
	assert_true(waits++ < 10);
	assert_int_equal(shared_state->lifecycle.receiver.idle_pid, idle_receiver);
	assert_non_null(meanwhile);
	meanwhile();
	return 0;
}

void
ResetLatch(Latch *latch)
{
}

/* ----------
 * libpqwalreceiver
 * ----------
 */

static WalReceiverConn *
connect_server(COMPAT_CONNECT_PARAMETERS)
{
	connected_with = pstrdup(conninfo);
	return (WalReceiverConn *) &connected_with;
}

static char *
identify_server(WalReceiverConn *connection, TimeLineID *timeline)
{
	*timeline = sender_timeline;
	return NULL;
}

static bool
start_server(WalReceiverConn *connection, const WalRcvStreamOptions *options)
{
	started_at = options->startpoint;
	streams_started++;
	return !has_no_more;
}

static void
send_server(WalReceiverConn *connection, const char *buffer, int nbytes)
{
	assert_in_range(nbytes, 1, sizeof(sent));
	memcpy(sent, buffer, nbytes);
	sent_size = nbytes;
}

/* The next message of the stream; NULL: none has come. */
static char *arrived;
static int	arrived_size;
static const char *complaint;	/* of the sender, which ends the stream */

/* A stream that ended by itself tells which timeline comes next. */
static void
end_server_stream(WalReceiverConn *connection, TimeLineID *next_timeline)
{
	*next_timeline = sender_timeline;
}

static void
disconnect_server(WalReceiverConn *connection)
{
	assert_non_null(connected_with);
	connected_with = NULL;
}

static char *
tell_conninfo(WalReceiverConn *connection)
{
	return pstrdup(connected_with);
}

static void
tell_sender(WalReceiverConn *connection, char **host, int *port)
{
	*host = "a host";
	*port = 5432;
}

static int
receive_server(WalReceiverConn *connection, char **buffer, pgsocket *wait_fd)
{
	if (complaint != NULL)
		ereport(ERROR, (errmsg_internal("%s", complaint)));
	*buffer = arrived;
	return arrived == NULL ? 0 : arrived_size;
}

void
load_file(const char *filename, bool restricted)
{
	static WalReceiverFunctionsType functions = {
		.walrcv_connect = connect_server,
		.walrcv_disconnect = disconnect_server,
		.walrcv_get_conninfo = tell_conninfo,
		.walrcv_get_senderinfo = tell_sender,
		.walrcv_endstreaming = end_server_stream,
		.walrcv_identify_system = identify_server,
		.walrcv_startstreaming = start_server,
		.walrcv_receive = receive_server,
		.walrcv_send = send_server
	};

	WalReceiverFunctions = &functions;
}

/* ----------
 * What the server asks of its walreceiver
 * ----------
 */

static void
hear_leader(void)
{
	int32		leader = shared_state->published.raft.leader_id;

	if (leader != RAFT_NO_NODE)
		shared_state->published.peers[leader].last_heard_ns = now_ns;
}

static WalReceiverConn *
try_to_connect(const char *conninfo)
{
	bool		logical = false;
	const char *appname = "walreceiver";
	char	   *text = NULL;
	char	  **err = &text;
#if PG_VERSION_NUM >= 160000
	bool		must_use_password = false;
#endif
#if PG_VERSION_NUM >= 170000
	bool		replication = true;
#endif

	hear_leader();
	return (WalReceiverFunctions->walrcv_connect) (COMPAT_CONNECT_ARGUMENTS(conninfo));
}

static void
connect_with(const char *conninfo)
{
	assert_non_null(try_to_connect(conninfo));
}

static pg_attribute_unused()
void
start_stream(TimeLineID timeline)
{
	WalRcvStreamOptions options = {0};
	TimeLineID	ignored;

	options.proto.physical.startpointTLI = timeline;
	options.startpoint = replayed - replayed % wal_segment_size;
	(void) walrcv_identify_system(NULL, &ignored);
	(void) walrcv_startstreaming(NULL, &options);
}

/* Report that flush; returns which one the sender is told of. */
static XLogRecPtr
report(XLogRecPtr flushed)
{
	char		message[REPORT_SIZE] = "r";
	uint64		value = pg_hton64(flushed);

	for (int i = 0; i < 3; i++)
		memcpy(message + 1 + 8 * i, &value, 8);
	memset(message + 25, 'x', 9);
	walrcv_send(NULL, message, sizeof(message));

	/* Never silence; the time, and whether an answer is wanted, stay. */
	assert_int_equal(sent_size, sizeof(message));
	assert_int_equal(sent[0], 'r');
	assert_memory_equal(sent + 25, message + 25, 9);
	assert_memory_equal(sent + 1, sent + 9, 8);
	assert_memory_equal(sent + 1, sent + 17, 8);
	memcpy(&value, sent + 9, 8);
	return pg_ntoh64(value);
}

static void
obey(int32 leader, uint64 term)
{
	const RaftAckTarget ack_target = {.term = term,.leader = leader};

	failover_state_set_ack_target(&shared_state->failover, &ack_target);
}

static void
set_address(int32 node_id, const char *host, int family)
{
	PeerAddress *address = &shared_state->addresses.nodes[node_id];

	memset(address, 0, sizeof(*address));
	address->address.ss_family = family;
	if (family == AF_INET6)
	{
		struct sockaddr_in6 *v6 = (struct sockaddr_in6 *) &address->address;

		address->length = sizeof(*v6);
		assert_int_equal(inet_pton(family, host, &v6->sin6_addr), 1);
	}
	else
	{
		struct sockaddr_in *v4 = (struct sockaddr_in *) &address->address;

		address->length = sizeof(*v4);
		assert_int_equal(inet_pton(family, host, &v4->sin_addr), 1);
	}
	pg_atomic_fetch_add_u64(&shared_state->addresses_changes, 1);
}

static int
begin(void **state)
{
	shared_fixture_begin();
	strcpy(guc_peers.peers[LEADER].host, "db1.example.net");
	strcpy(guc_peers.peers[OTHER].host, "db2.example.net");
	stream_install();
	return 0;
}

static int
end(void **state)
{
	shared_fixture_end();
	return 0;
}

/* Node LEADER is on timeline TERM, which has grown from 5 at FORK. */
static int
set_up(void **state)
{
	files_begin();
	files_write_history(TERM, "5\t0/3000000\t\n");
	replayed = FORK - 100;
	replayed_timeline = 5;
	sender_timeline = TERM;
	meanwhile = NULL;
	waits = streams_started = 0;
	SET_WALRECEIVER(true);
	shared_fixture_publish(LEADER, TERM, 0);
	set_address(LEADER, "10.0.0.1", AF_INET);
	set_address(OTHER, "10.0.0.2", AF_INET);
	failover_state_init(&shared_state->failover);
	memset(&shared_state->lifecycle, 0, sizeof(shared_state->lifecycle));
	failover_note_set(NOTE_STANDBY, "");
	shared_fixture_enter(SERVER_AWAITING_LEADER);
	obey(LEADER, TERM);
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

static const char *
option(const PQconninfoOption *options, const char *keyword)
{
	for (; options->keyword != NULL; options++)
	{
		if (strcmp(options->keyword, keyword) == 0)
			return options->val != NULL ? options->val : "";
	}
	return "";
}

static PQconninfoOption *
parse(const char *conninfo)
{
	char	   *problem = NULL;
	PQconninfoOption *options = PQconninfoParse(conninfo, &problem);

	if (options == NULL)
		fail_msg("libpq does not take \"%s\": %s", conninfo, problem);
	return options;
}

static void
elect_other(void)
{
	shared_fixture_publish(OTHER, TERM + 2, 0);
	hear_leader();
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

#endif							/* PG_LEADER_STREAM_FIXTURE_H */
