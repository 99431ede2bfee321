/*-------------------------------------------------------------------------
 *
 * sql_requests.c
 *		The SQL functions that request an action of the ticker, and the way by which any request reaches it.
 *
 * They run in any backend, also on a standby.
 *
 * A function that requests an action leaves the request in the control slot, and waits for the ticker's answer
 * with the slot's lock held.  It can be canceled throughout, so that it does not delay a shutdown, and it
 * times out if no answer comes.  A transfer then waits, without any lock, for the new leader.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <ctype.h>

#include "commands/dbcommands.h"
#include "common/server_files.h"
#include "failover/fit/collations.h"
#include "failover/server/availability_facts.h"
#include "fmgr.h"
#include "guc_values.h"
#include "internals/client_port.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_functions.h"
#include "sql/sql_requests.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

/* How long a request waits for the control slot and for the ticker's answer together. */
#define REQUEST_TIMEOUT_NS		(10 * CLOCK_NS_PER_S)

/* How long a function waits for a ticker that has not started yet, before it sends its request. */
#define TICKER_START_NS			(5 * CLOCK_NS_PER_S)

/*
 * How long a request waits if it may involve a switchover.  This is more than the time limits of
 * all stages of a switchover together.
 */
#define HANDOVER_TIMEOUT_NS		(300 * CLOCK_NS_PER_S)

/*
 * How often a session that waits for an answer wakes the ticker again, in case that has restarted.
 */
#define REQUEST_CHECK_MS		1000

/*
 * How long a transfer waits for the next leader: this many election timeouts, but at least the
 * minimum.  An election may fail, and be repeated after a timeout.
 */
#define TRANSFER_TIMEOUTS		3
#define TRANSFER_TIMEOUT_MIN_NS (10 * CLOCK_NS_PER_S)

/* How often to retry the control slot's lock, whose release does not wake the waiters. */
#define REQUEST_TURN_MS			10

PG_FUNCTION_INFO_V1(pg_leader_step_down);
PG_FUNCTION_INFO_V1(pg_leader_transfer);
PG_FUNCTION_INFO_V1(pg_leader_prepare_switchover);
PG_FUNCTION_INFO_V1(pg_leader_forget_state);

/* Sleeps briefly between two polls, and checks for interrupts. */
static void
pause_for_a_turn(void)
{
	(void) WaitLatch(MyLatch,
					 WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
					 REQUEST_TURN_MS, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
}

static void
report_no_ticker(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the ticker process of pg_leader is not running"),
			 errhint("It restarts automatically.  The server log says why it ended.")));
}

/*
 * Returns whether the ticker, the worker that runs the elections, has published its state in shared
 * memory since its current process started.
 */
static bool
ticker_has_started(void)
{
	bool		live;
	PublishedState *state = sql_functions_read_state(&live);
	bool		has_started = state->valid && state->ticker_pid != 0 &&
	(uint32) state->ticker_pid == shared_state_worker_pid(WORKER_TICKER);

	pfree(state);
	return has_started;
}

void
sql_requests_await_ticker(void)
{
	uint64		deadline_ns = clock_now_ns() + TICKER_START_NS;

	while (!ticker_has_started() && sql_functions_remaining_ms(deadline_ns) > 0)
		pause_for_a_turn();

	/*
	 * Raise an error only if the ticker, the worker that runs the elections,
	 * does not exist.  A ticker that exists but hangs at its start is
	 * reported later, when it does not answer the request.
	 */
	if (shared_state_worker_pid(WORKER_TICKER) == 0)
		report_no_ticker();
}

/*
 * Appends a name in double quotes, with its own quotes doubled and control characters replaced, so
 * that it cannot be mistaken for other text.
 */
static void
append_name(StringInfo out, const char *name)
{
	appendStringInfoChar(out, '"');
	for (; *name != '\0'; name++)
	{
		if (*name == '"')
			appendStringInfoChar(out, '"');
		appendStringInfoChar(out, iscntrl((unsigned char) *name) ? '?' : *name);
	}
	appendStringInfoChar(out, '"');
}

/*
 * Returns the client's IP address, "local" for a Unix socket, or "none".  The string is palloc'd or
 * constant.
 */
static const char *
describe_client(void)
{
	LOCAL_FCINFO(fcinfo, 0);
	Datum		address;

	if (!client_port_exists())
		return "none";			/* a background worker */
	InitFunctionCallInfoData(*fcinfo, NULL, 0, InvalidOid, NULL, NULL);
	address = inet_client_addr(fcinfo);
	if (fcinfo->isnull)
		return "local";
	return DatumGetCString(DirectFunctionCall1(inet_out, address));
}

/*
 * Returns a palloc'd description of this session, as the requester of an action, for the log and
 * the history.  The application name and the operating system user who runs pg_leaderctl come last,
 * because the client can choose them freely.
 */
static char *
describe_requester(void)
{
	char	   *session_user_name = GetUserNameFromId(GetSessionUserId(), true);
	char	   *current_user_name = GetUserNameFromId(GetUserId(), true);
	char	   *database = get_database_name(MyDatabaseId);
	const char *invoker = GetConfigOption(INVOKER_SETTING, true, false);
	StringInfoData out;

	initStringInfo(&out);
	appendStringInfoString(&out, "user ");
	append_name(&out, session_user_name != NULL ? session_user_name : "");
	if (GetSessionUserId() != GetUserId())
	{
		appendStringInfoString(&out, " as ");
		append_name(&out, current_user_name != NULL ? current_user_name : "");
	}
	appendStringInfoString(&out, ", database ");
	append_name(&out, database != NULL ? database : "");
	appendStringInfo(&out, ", client %s, process %d, application ",
					 describe_client(), MyProcPid);
	append_name(&out, application_name != NULL ? application_name : "");
	if (invoker != NULL && invoker[0] != '\0')
	{
		appendStringInfoString(&out, ", run by ");
		append_name(&out, invoker);
	}

	out.data[pg_mbcliplen(out.data, out.len, HISTORY_REQUESTER_SIZE - 1)] = '\0';
	return out.data;
}

/*
 * Acquires the lock of the control slot, the place in shared memory for one request to the election
 * worker, or raises an error at the deadline.  Interrupts stay enabled, both during the wait and
 * while the lock is held.
 */
static void
lock_control_slot(uint64 deadline_ns)
{
	while (!LWLockConditionalAcquire(shared_state->control.lock, LW_EXCLUSIVE))
	{
		if (sql_functions_remaining_ms(deadline_ns) == 0)
			ereport(ERROR,
					(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					 errmsg("another request to pg_leader is still in progress")));
		pause_for_a_turn();
	}

	/*
	 * Acquiring an LWLock holds off interrupts, so enable them again.
	 * Otherwise the wait for the answer could not be canceled, and would
	 * delay a shutdown.  That is safe, because this lock only keeps other
	 * requests away, and an error releases it like any other.
	 */
	RESUME_INTERRUPTS();
}

static void
unlock_control_slot(void)
{
	HOLD_INTERRUPTS();			/* LWLockRelease() resumes them again */
	LWLockRelease(shared_state->control.lock);
}

/*
 * Error cleanup callback that withdraws this session's request to the election worker.  The
 * argument points to the 64-bit word that identifies the request.
 */
static void
withdraw_request(int code, Datum argument)
{
	control_slot_withdraw(&shared_state->control,
						  *(const uint64 *) DatumGetPointer(argument));
}

/*
 * Sends a request to the ticker, the worker that runs the elections, waits for its answer, and
 * copies that to *answer.  If no answer comes in time, withdraws the request and raises an error.
 */
static void
send_request(ControlRequest request, int32 argument, const ControlChange *change, Answer *answer)
{
	ControlSlot *control = &shared_state->control;
	uint64		deadline_ns = clock_now_ns() +
	(guc_failover && change == NULL ? HANDOVER_TIMEOUT_NS : REQUEST_TIMEOUT_NS);
	char	   *requester = describe_requester();
	uint64		word;

	lock_control_slot(deadline_ns);
	word = control_slot_prepare(control, request, argument, change, requester, MyProcPid);

	/*
	 * Withdraw the request if the wait ends with an error or an exit, so that
	 * it is not carried out later.
	 */
	PG_ENSURE_ERROR_CLEANUP(withdraw_request, PointerGetDatum(&word));
	{
		answer->was_sent = true;
		control_slot_ask(control, word);
		shared_state_wake_ticker();

		ConditionVariablePrepareToSleep(&control->answered);
		while (!control_slot_is_answered(control, word))
		{
			long		timeout_ms = sql_functions_remaining_ms(deadline_ns);

			if (timeout_ms == 0)
				break;
			(void) ConditionVariableTimedSleep(&control->answered,
											   Min(timeout_ms, REQUEST_CHECK_MS),
											   PG_WAIT_EXTENSION);

			/*
			 * Wake the worker that answers again, because if it has restarted
			 * meanwhile, it has not been woken for this request yet.
			 */
			shared_state_wake_ticker();
		}
		ConditionVariableCancelSleep();

		if (!control_slot_is_answered(control, word))
		{
			if (change == NULL && shared_state_worker_pid(WORKER_TICKER) == 0)
				report_no_ticker();
			ereport(ERROR,
					(errcode(change != NULL ? ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN :
							 ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("the ticker process of pg_leader does not respond"),
					 errdetail("It may be waiting for the disk of pg_leader.state_directory, "
							   "or for another process that uses the directory."),
					 errhint("The request was withdrawn.  Check pg_leader_status to see whether it was carried "
							 "out nevertheless.")));
		}
	}
	PG_END_ENSURE_ERROR_CLEANUP(withdraw_request, PointerGetDatum(&word));

	answer->result = control->result;
	answer->wait_ns = control->wait_ns;
	answer->successor = control->successor;
	answer->term = control->term;
	answer->ticket = control->ticket;
	memcpy(answer->detail, control->detail, SHARED_NOTE_SIZE);
	memcpy(answer->hint, control->hint, SHARED_NOTE_SIZE);
	unlock_control_slot();
	pfree(requester);
}

void
sql_requests_send_change(const ControlChange *change, Answer *answer)
{
	if (shared_state_worker_pid(WORKER_TICKER) == 0)
		report_no_ticker();
	send_request(CONTROL_CHANGE, 0, change, answer);
}

/* Raises the error that the given node, or with RAFT_NO_NODE any node, cannot take over. */
static void
report_refusal(int32 successor, const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 successor == RAFT_NO_NODE ? errmsg("no other node can take over leadership") :
			 errmsg("node %d cannot take over leadership", successor),
			 errdetail_internal("%s", detail),
			 errhint("Node %d still leads.  pg_leader_peers.rank shows which nodes can take over%s.",
					 guc_node_id, guc_failover ? ", and \"pg_leaderctl check\" what is wrong" : "")));
}

static void
report_not_leader(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("node %d is not the leader", guc_node_id),
			 sql_functions_hint_at_leader()));
}

/*
 * SQL function that makes this node resign as the leader.  Returns the successor that it has named,
 * or NULL.
 */
Datum
pg_leader_step_down(PG_FUNCTION_ARGS)
{
	Answer		answer;

	sql_requests_await_ticker();

	send_request(CONTROL_STEP_DOWN, 0, NULL, &answer);
	if (answer.result == RAFT_NOT_LEADER)
		report_not_leader();
	if (answer.result == RAFT_NOT_ELIGIBLE)
		report_refusal(answer.successor, answer.detail);
	if (answer.result != RAFT_OK)
		elog(ERROR, "step-down was refused with result %d", answer.result);

	if (answer.successor == RAFT_NO_NODE)
		PG_RETURN_NULL();
	PG_RETURN_INT32(answer.successor);
}

/*
 * Returns the first argument as the ID of the node that is to lead.  Raises an error unless it is a
 * member other than this node.
 */
static int32
read_successor(FunctionCallInfo fcinfo)
{
	int32		successor;

	if (PG_ARGISNULL(0))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("node_id must not be null")));

	successor = PG_GETARG_INT32(0);
	if (members_role(successor) == RAFT_NODE_NONE)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("there is no node %d in the cluster", successor),
				 membership_is_stored(&members_current()->membership) || members_count() == 0 ?
				 errhint("The view pg_leader_nodes lists the nodes.") :
				 errdetail("Node IDs range from 0 to %d.", members_count() - 1)));
	if (successor == guc_node_id)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("node %d cannot hand leadership over to itself",
						successor)));
	return successor;
}

/*
 * Waits a few election timeouts for a leader with a term above "term".  Returns its ID, or
 * RAFT_NO_NODE if there is none by then.
 */
static int
wait_for_next_leader(uint64 term)
{
	PublishedState *state = palloc(sizeof(PublishedState));
	uint64		deadline_ns;

	(void) shared_state_read(state);
	deadline_ns = clock_now_ns() +
		Max(TRANSFER_TIMEOUT_MIN_NS,
			TRANSFER_TIMEOUTS * state->raft.timings.election_timeout_max_ns);
	pfree(state);

	return sql_functions_await_leader(term, deadline_ns);
}

/*
 * On a primary, warns the client if the leader's judgment is that the given successor should take
 * over only as a last resort, and with "delays_writes" that writes will wait for this server.  Both
 * share one message, as pg_leaderctl shows only one.
 *
 * A successor that cannot take over at all is not reported here.  The checks of the switchover itself
 * refuse it, after waiting in case it is about to become ready.
 */
static void
warn_of_drawbacks(int successor, bool delays_writes)
{
	bool		live;
	Verdict		verdicts[RAFT_MAX_NODES];
	bool		has_verdicts = availability_facts_verdicts(sql_functions_read_state(&live), verdicts);
	const char *text = "";

	if (has_verdicts && verdicts[successor].must_be_named)
		text = psprintf("node %d %s, so the indexes have to be rebuilt before applications use it%s", successor,
						verdicts[successor].takeover_reason, delays_writes ? "; " : "");
	else if (has_verdicts && verdicts[successor].takeover == TAKEOVER_LAST_RESORT)
		text = psprintf("node %d should take over only as a last resort: it %s%s", successor,
						verdicts[successor].takeover_reason, delays_writes ? "; " : "");
	if (delays_writes)
		text = psprintf("%swrites will wait until node %d has restarted, as too few other nodes are available",
						text, guc_node_id);
	if (text[0] != '\0')
		ereport(WARNING,
				(errcode(ERRCODE_WARNING),
				 errmsg_internal("%s", text),
				 errhint("Run \"pg_leaderctl check\" for the details.")));
}

/*
 * If this node is elected, and its collations keep it from being promoted, allows the promotion and returns true.
 */
static bool
name_self(void)
{
	uint64		term = lease_cell_valid_term(&shared_state->lease, NULL);

	if (term == 0 || !collations_differ())
		return false;
	collations_name_self(term);
	warn_of_drawbacks(guc_node_id, false);
	return true;
}

/*
 * SQL function that hands leadership over to a given node.  Returns the ID of the new leader, or
 * NULL if none is known in time.  The resignation is the point of no return, so a problem after it
 * is reported by a warning, never by an error.
 */
Datum
pg_leader_transfer(PG_FUNCTION_ARGS)
{
	Answer		answer;
	int32		successor;
	int			leader_id;
	bool		needs_own_vote;

	sql_requests_await_ticker();
	if (!PG_ARGISNULL(0) && PG_GETARG_INT32(0) == guc_node_id && name_self())
		PG_RETURN_INT32(guc_node_id);
	successor = read_successor(fcinfo);

	warn_of_drawbacks(successor, false);
	send_request(CONTROL_TRANSFER, successor, NULL, &answer);
	if (answer.result == RAFT_NOT_LEADER)
		report_not_leader();
	if (answer.result == RAFT_NOT_ELIGIBLE)
		report_refusal(successor, answer.detail);
	if (answer.result != RAFT_OK)
		elog(ERROR, "transfer was refused with result %d", answer.result);

	/*
	 * If the election needs this node's vote, do not wait.  No leader can be
	 * elected before this server restarts, which ends this session.
	 */
	needs_own_vote = guc_failover && lifecycle_read().switchover.needs_own_vote;
	leader_id = needs_own_vote ? RAFT_NO_NODE : wait_for_next_leader(answer.term);
	if (leader_id == RAFT_NO_NODE)
	{
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d has handed leadership over to node %d, but no new leader is known yet",
						guc_node_id, successor),
				 needs_own_vote ? errdetail("The election needs the vote of this node, which restarts first.") : 0,
				 errhint("Check pg_leader_status for the reason.")));
		PG_RETURN_NULL();
	}
	if (leader_id != successor)
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d has handed leadership over to node %d, but node %d was elected",
						guc_node_id, successor, leader_id)));
	PG_RETURN_INT32(leader_id);
}

/*
 * SQL function that checks whether a switchover would succeed and, unless it only checks, prepares
 * for one.  Returns the ID of the successor.
 */
Datum
pg_leader_prepare_switchover(PG_FUNCTION_ARGS)
{
	bool		check_only = PG_ARGISNULL(1) || PG_GETARG_BOOL(1);
	Answer		answer;
	int32		successor;

	sql_requests_await_ticker();
	successor = PG_ARGISNULL(0) ? CONTROL_ANY_NODE : read_successor(fcinfo);

	send_request(check_only ? CONTROL_CHECK_SWITCHOVER : CONTROL_PREPARE_SWITCHOVER, successor, NULL, &answer);
	if (answer.result == RAFT_NOT_LEADER)
		report_not_leader();
	if (answer.result == RAFT_NOT_ELIGIBLE)
		report_refusal(PG_ARGISNULL(0) ? answer.successor : successor, answer.detail);
	if (answer.result != RAFT_OK)
		elog(ERROR, "switchover was refused with result %d", answer.result);
	warn_of_drawbacks(answer.successor, guc_failover && lifecycle_read().switchover_delays_writes);
	PG_RETURN_INT32(answer.successor);
}

/*
 * SQL function that lets this node take part in elections again although it has lost the file with
 * its term and vote.  Returns the time until it takes part.  It applies only to a cluster whose
 * nodes are listed in pg_leader.cluster.
 */
Datum
pg_leader_forget_state(PG_FUNCTION_ARGS)
{
	PublishedState *state = palloc(sizeof(PublishedState));
	Answer		answer;

	sql_requests_await_ticker();
	if (membership_is_stored(&members_current()->membership) || members_count() == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("pg_leader_forget_state() applies only to a cluster that is defined by pg_leader.cluster"),
				 errdetail("With a stored membership, the leader readmits a node that has lost its state file."),
				 errhint("If a majority of the nodes is permanently lost, call pg_leader_init() with force on the "
						 "node that has the newest data, which may lose commits.")));
	if (shared_state_read(state) &&
		diagnosis_blocks_bootstrap(&state->raft, state->peers, members_count()))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d cannot forget its state file while the other nodes form a new cluster",
						guc_node_id),
				 errdetail("They would lose their own state files."),
				 errhint("Stop all nodes, remove their state directories, and start them with "
						 "pg_leader.initial_state = 'new'.")));

	send_request(CONTROL_FORGET_STATE, 0, NULL, &answer);
	if (answer.result == RAFT_NOT_AMNESIAC)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d has not lost its state file", guc_node_id)));
	if (answer.result != RAFT_OK)
		elog(ERROR, "forget-state was refused with result %d", answer.result);

	PG_RETURN_INTERVAL_P(sql_functions_make_interval(answer.wait_ns));
}
