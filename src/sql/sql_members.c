/*-------------------------------------------------------------------------
 *
 * sql_members.c
 *		The SQL functions that change the membership.
 *
 * They run in any backend, even in a read-only transaction, because they write no WAL.  Each
 * attempt rebuilds its request from the current membership, and the ticker accepts it only if that
 * is still the same.  Attempts are repeated while the core is busy, or abandons the change.
 *
 * Every error says whether the change may still take effect.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "common/refusal.h"
#include "failover/wal/timelines.h"
#include "fmgr.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "replication/walsender.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_address.h"
#include "sql/sql_functions.h"
#include "sql/sql_requests.h"
#include "storage/latch.h"
#include "utils/builtins.h"

/* The time limit for a change is this many election timeouts, but at least the minimum. */
#define CHANGE_TIMEOUTS			5
#define CHANGE_TIMEOUT_MIN_NS	(20 * CLOCK_NS_PER_S)

/* How soon to retry while the core is busy.  No event signals that it no longer is. */
#define RETRY_MS				50

/*
 * How soon to retry after the core has abandoned an attempt.  Commits wait during an attempt, so
 * this pause lets them run.
 */
#define RETRY_AFTER_FAILURE_MS	1000

PG_FUNCTION_INFO_V1(pg_leader_init);
PG_FUNCTION_INFO_V1(pg_leader_store_membership);
PG_FUNCTION_INFO_V1(pg_leader_add_node);
PG_FUNCTION_INFO_V1(pg_leader_alter_node);
PG_FUNCTION_INFO_V1(pg_leader_remove_node);
PG_FUNCTION_INFO_V1(pg_leader_alter_cluster);

/* The state of one change of the membership, across all its attempts. */
typedef struct Change
{
	/* These fields hold what the user has asked for. */
	ControlChange control;
	bool		keeps_role;
	const char *made_before;	/* a sentence about what the same call has
								 * already changed; or NULL */

	/* These fields are as of the current attempt. */
	MemberList	members;
	PublishedState state;
	Answer		answer;			/* was_sent is cleared if the request has had
								 * no effect */
	bool		is_campaigning; /* this node campaigns in order to resume a
								 * paused cluster */
	RaftStamp	began_stamp;	/* of the membership when the call began */
	uint64		began_ns;
	uint64		deadline_ns;
} Change;

/*
 * Waits for the worker that runs the elections to be running, and returns the state for a new
 * change of the membership of the given kind.
 */
static Change *
begin_change(RaftRequestKind kind)
{
	Change	   *change = palloc0(sizeof(Change));

	sql_requests_await_ticker();
	change->control.request.kind = kind;
	return change;
}

/* ----------
 * Requests
 * ----------
 */

/*
 * Adds a REFUSAL_ code to the enclosing ereport(), in the field for a constraint's name, where
 * pg_leaderctl reads it.
 */
static int
errreason(const char *reason)
{
	return err_generic_string(PG_DIAG_CONSTRAINT_NAME, reason);
}

/* Raises the error that the change cannot be made.  The hint may be empty. */
static void
refuse(const Change *change, const char *reason, const char *detail, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot %s", change->control.purpose),
			 errdetail_internal("%s", detail),
			 errreason(reason),
			 hint[0] != '\0' ? errhint("%s", hint) : 0));
}

/* Returns whether the change creates a new cluster, with or without force. */
static bool
is_birth(const Change *change)
{
	return change->control.request.kind == RAFT_REQUEST_FOUND || change->control.request.kind == RAFT_REQUEST_FORCE;
}

/* Returns the words for a change that complete "cannot ...", such as "remove node 2". */
static char *
describe_purpose(const Change *change)
{
	const RaftRequest *request = &change->control.request;
	const char *address = peers_format_name(&change->control.address);
	const char *role = membership_role_name(request->role);

	switch (request->kind)
	{
		case RAFT_REQUEST_FOUND:
			return psprintf("create a cluster at \"%s\"", address);
		case RAFT_REQUEST_FORCE:
			if (change->control.only_checks)
				return "force a new cluster";
			return psprintf("force a new cluster at \"%s\"", address);
		case RAFT_REQUEST_STORE:
			return "store the membership";
		case RAFT_REQUEST_ADD:
			return psprintf("add a %s at \"%s\"", role, address);
		case RAFT_REQUEST_MIN_COPIES:
			return psprintf("set min_copies to %d", request->min_copies);
		case RAFT_REQUEST_PAUSE:
			return "pause the cluster";
		case RAFT_REQUEST_RESUME:
			return "resume the cluster";
		case RAFT_REQUEST_ALTER:
			break;
	}
	if (change->keeps_role)
		return psprintf("move node %d to \"%s\"", request->node_id, address);
	if (request->role == RAFT_NODE_NONE)
		return psprintf("remove node %d", request->node_id);
	if (request->address != 0)
		return psprintf("make node %d a %s at \"%s\"", request->node_id, role, address);
	return psprintf("make node %d a %s", request->node_id, role);
}

/*
 * Raises an error unless this node may create a new cluster at the given address.  Unless the user
 * forces the new cluster, the node must not have been part of a cluster, so that a node that has
 * lost its state file does not create a second cluster unnoticed.
 */
static void
prepare_birth(const Change *change)
{
	bool		is_forced = change->control.request.kind == RAFT_REQUEST_FORCE;
	const RaftMembership *membership = &change->members.membership;

	/*
	 * The caller has not known of a force that arrives during the call, so do
	 * not wait for that node to fall silent.
	 */
	if (is_forced && membership_is_given_up(membership) && membership->stamp.author != guc_node_id &&
		!membership_same_contents(&membership->stamp, &change->began_stamp))
		refuse(change, REFUSAL_OTHER, "Another node has been forced meanwhile.",
			   psprintf("Join the cluster of node %d with \"pg_leaderctl setup --secret-file=FILE\".",
						membership->stamp.author));
	if (!is_forced && !guc_witness && change->members.membership.count != 0)
		refuse(change, REFUSAL_OTHER, "This node belongs to a cluster already.",
			   membership_is_stored(&change->members.membership) ?
			   "Use force only if a majority of its nodes is permanently lost, or if this node was removed." :
			   "To change the nodes of a cluster that is defined by pg_leader.cluster, "
			   "call pg_leader_store_membership().");
	if (!is_forced && guc_failover && timelines_joined() != 0)
		refuse(change, REFUSAL_OTHER, "The data of this node has been part of a cluster.",
			   "If that cluster still runs, its leader takes this node back, or can add it.  "
			   "If it is permanently lost, use force.");
	if (!change->control.only_checks)
		sql_address_check(&change->control.address, guc_node_id, NULL);
}

/*
 * Raises an error if max_wal_senders is too low for the cluster with the new node.  The same rule
 * is applied when a server starts, so the next start would otherwise fail.
 */
static void
check_wal_senders(const Change *change)
{
	const RaftMembership *membership = &change->members.membership;
	int			needed = 1;

	for (int id = 0; id < membership->count; id++)
		needed += id != change->control.request.node_id && membership_role(membership, id) != RAFT_NODE_NONE &&
			!change->state.peers[id].is_witness;
	if (max_wal_senders < needed)
		refuse(change, REFUSAL_OTHER,
			   psprintf("The primary would serve %d standbys, and base backups, but max_wal_senders is %d.",
						needed - 1, max_wal_senders),
			   psprintf("Set max_wal_senders to at least %d on all nodes, and restart them.", needed));
}

/*
 * Completes and checks a request that adds, alters or removes a node.  A new node gets its ID here.
 */
static void
prepare_node(Change *change)
{
	const RaftMembership *membership = &change->members.membership;
	RaftRequest *request = &change->control.request;

	if (request->kind == RAFT_REQUEST_ADD)
	{
		request->node_id = membership_free_id(membership, request->address);
		if (request->node_id == RAFT_NO_NODE)
			refuse(change, REFUSAL_OTHER, psprintf("A cluster has at most %d nodes.", RAFT_MAX_NODES), "");
	}
	else if (membership_role(membership, request->node_id) == RAFT_NODE_NONE)
		refuse(change, REFUSAL_NO_SUCH_NODE, "There is no such node.", "The view pg_leader_nodes lists the nodes.");
	if (change->keeps_role)
		request->role = membership->members[request->node_id].wanted;
	if (request->address != 0)
		sql_address_check(&change->control.address, request->node_id, &change->members);
	if (guc_failover && request->kind == RAFT_REQUEST_ADD && request->role != RAFT_NODE_WITNESS)
		check_wal_senders(change);
}

/* Raises the error that the change needs the leader, with a hint at where that is. */
static void
report_not_leader(const Change *change)
{
	const RaftView *view = &change->state.raft;

	if (change->members.membership.count == 0)
		refuse(change, REFUSAL_OTHER, "This node does not belong to a cluster.",
			   "Call the function on the leader, or create a cluster with pg_leader_init().");
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot %s because node %d is not the leader", change->control.purpose, guc_node_id),
			 errreason(view->leader_id == RAFT_NO_NODE && view->is_paused ? REFUSAL_PAUSED : REFUSAL_NOT_LEADER),
			 view->leader_id == RAFT_NO_NODE && view->is_paused ?
			 errhint("The cluster is paused and has no leader.  "
					 "Call pg_leader_alter_cluster(paused => false) on a voter.") :
			 sql_functions_hint_at_leader()));
}

/*
 * Bases the request to change the membership on the current membership and Raft state, for the next
 * attempt.  Raises an error if it is already clear that the change cannot be made.
 */
static void
prepare(Change *change)
{
	RaftRequestKind kind = change->control.request.kind;

	(void) shared_state_read(&change->state);
	change->members = *members_current();
	change->control.cluster_id = change->members.membership.cluster_id;
	change->control.stamp = change->members.membership.stamp;

	if (is_birth(change))
		prepare_birth(change);
	else if (kind != RAFT_REQUEST_RESUME && shared_state_is_live(&change->state) &&
			 change->state.raft.role != RAFT_LEADER)
		report_not_leader(change);
	else if (kind != RAFT_REQUEST_STORE && change->members.membership.count != 0 &&
			 !membership_is_stored(&change->members.membership))
		refuse(change, REFUSAL_NOT_STORED, "The cluster is defined by pg_leader.cluster.",
			   "Call pg_leader_store_membership() first.");
	else if (kind == RAFT_REQUEST_ADD || kind == RAFT_REQUEST_ALTER)
		prepare_node(change);
}

/*
 * Raises the error for a change of the membership that the Raft node has refused, with a fitting
 * REFUSAL_ code and hint.
 */
static void
report_objection(const Change *change)
{
	const RaftRequest *request = &change->control.request;
	const RaftMembership *membership = &change->members.membership;
	const Answer *answer = &change->answer;

	if (request->kind == RAFT_REQUEST_FORCE && change->state.raft.leader_id != RAFT_NO_NODE &&
		(change->state.raft.leader_id != guc_node_id || lease_cell_valid_term(&shared_state->lease, NULL) != 0))
		refuse(change, REFUSAL_HAS_LEADER, answer->detail, answer->hint);
	if (answer->hint[0] == '\0' && request->kind == RAFT_REQUEST_MIN_COPIES)
		refuse(change, REFUSAL_OTHER, answer->detail, "Add voters first.");
	if (answer->hint[0] == '\0' && request->kind == RAFT_REQUEST_ALTER)
	{
		if (request->node_id == guc_node_id)
			refuse(change, REFUSAL_NODE_LEADS, answer->detail,
				   "Switch over to another node first, with pg_leader_transfer().");
		if (request->role != RAFT_NODE_VOTER && membership->members[request->node_id].wanted == RAFT_NODE_VOTER &&
			membership_count_wanted(membership, RAFT_NODE_VOTER) <= membership->min_copies)
			refuse(change, REFUSAL_MIN_COPIES, answer->detail,
				   "Add a voter, or lower min_copies with pg_leader_alter_cluster(), first.");
	}
	refuse(change, REFUSAL_OTHER, answer->detail, answer->hint);
}

/* ----------
 * Attempts
 * ----------
 */

/*
 * Returns whether the change of the membership may still take effect, even if this call fails now.
 */
static bool
may_happen(const Change *change)
{
	return change->answer.was_sent || change->is_campaigning;
}

/*
 * Error context callback that says whether the change of the membership may still take effect, and
 * what the SQL function call has already changed.  A callback also covers errors that are raised
 * elsewhere, such as a cancellation.
 */
static void
tell_progress(void *argument)
{
	const Change *change = argument;

	if (change->made_before != NULL)
		errcontext("%s", change->made_before);
	if (may_happen(change))
		errcontext("The request to %s may still take effect.", change->control.purpose);
	else if (geterrcode() == ERRCODE_QUERY_CANCELED || geterrcode() == ERRCODE_ADMIN_SHUTDOWN)
		errcontext("The request to %s was not carried out.", change->control.purpose);
}

/*
 * Waits for the outcome of a change of the membership that the Raft node has accepted under the
 * number "ticket".  Returns RAFT_OUTCOME_PENDING if time runs out.
 */
static RaftOutcome
await_outcome(const Change *change, uint64 ticket)
{
	ControlSlot *control = &shared_state->control;
	RaftOutcome outcome;
	long		timeout_ms;

	/*
	 * Allow extra time, so that an attempt that began just before the
	 * deadline can finish.
	 */
	uint64		deadline_ns = change->deadline_ns + 2 * change->state.raft.timings.election_timeout_max_ns;

	ConditionVariablePrepareToSleep(&control->answered);
	while ((outcome = control_slot_outcome(control, ticket)) == RAFT_OUTCOME_PENDING &&
		   (timeout_ms = sql_functions_remaining_ms(deadline_ns)) > 0)
		(void) ConditionVariableTimedSleep(&control->answered, timeout_ms, PG_WAIT_EXTENSION);
	ConditionVariableCancelSleep();
	return outcome;
}

static void
report_unknown(const Change *change, const char *detail)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("outcome of the request to %s is not known", change->control.purpose),
			 errdetail_internal("%s", detail),
			 errreason(REFUSAL_OTHER),
			 errhint("Check pg_leader_nodes and pg_leader_status on the next leader.")));
}

/*
 * Sleeps before the next attempt.  If that would pass the deadline, raises an error instead, with
 * "obstacle" as its detail.
 */
static void
pause_before_retry(const Change *change, long pause_ms, const char *obstacle)
{
	uint64		end_ns = clock_now_ns() + pause_ms * CLOCK_NS_PER_MS;

	if (end_ns >= change->deadline_ns && may_happen(change))
		report_unknown(change, obstacle);
	if (end_ns >= change->deadline_ns)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("could not %s in time", change->control.purpose),
				 errdetail_internal("%s", obstacle),
				 errhint("The request was not carried out.  Check the column \"note\" of pg_leader_status.")));
	while ((pause_ms = sql_functions_remaining_ms(end_ns)) > 0)
	{
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, pause_ms, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/*
 * Makes one attempt at a change of the membership.  Returns true if the change is made, and false,
 * after a pause, if it should be tried again.  Raises an error if it is refused, or its outcome is
 * unknown.
 */
static bool
attempt(Change *change)
{
	Answer	   *answer = &change->answer;
	uint64		asked_ns = clock_now_ns();
	RaftOutcome outcome;

	prepare(change);
	sql_requests_send_change(&change->control, answer);
	if (answer->result != RAFT_OK)
	{
		answer->was_sent = false;
		if (answer->result == RAFT_BUSY && change->control.request.kind == RAFT_REQUEST_RESUME &&
			change->state.raft.role != RAFT_LEADER)
			change->is_campaigning = true;
		if (answer->result == RAFT_NOT_LEADER && change->is_campaigning)
			report_unknown(change, "Another node was elected.");
		if (answer->result == RAFT_NOT_LEADER)
			report_not_leader(change);

		/*
		 * A node that was stopped just before this call still counts as
		 * running for a moment, and a running node can cause the refusal to
		 * force a new cluster.  So retry that request until RAFT_LISTENING_NS
		 * has passed.
		 */
		if (answer->result == RAFT_REFUSED && change->control.request.kind == RAFT_REQUEST_FORCE &&
			asked_ns <= change->began_ns + RAFT_LISTENING_NS)
		{
			pause_before_retry(change, RETRY_AFTER_FAILURE_MS, answer->detail);
			return false;
		}
		if (answer->result == RAFT_REFUSED)
			report_objection(change);
		if (answer->result != RAFT_BUSY)
			elog(ERROR, "change of the membership was refused with result %d", answer->result);
		pause_before_retry(change, RETRY_MS, answer->detail);
		return false;
	}

	outcome = await_outcome(change, answer->ticket);
	if (outcome == RAFT_OUTCOME_DONE)
		return true;
	if (outcome == RAFT_OUTCOME_PENDING && is_birth(change))
		report_unknown(change,
					   "A running node has not given up the former cluster yet.  "
					   "The new one begins when it has, or is stopped.");
	if (outcome != RAFT_OUTCOME_FAILED)
		report_unknown(change, is_birth(change) ?
					   "This node could not write its state file, or another node was forced." :
					   outcome == RAFT_OUTCOME_PENDING ? "A majority of the nodes has not confirmed the change yet." :
					   "This node ceased to lead before a majority of the nodes had confirmed the change.");
	answer->was_sent = false;
	pause_before_retry(change, RETRY_AFTER_FAILURE_MS,
					   "Too few of the nodes that would remain are running and have caught up.");
	return false;
}

/*
 * Repeats attempts at a change of the membership until it is made.  Raises an error if it is
 * refused, or time runs out.
 */
static void
make_change(Change *change)
{
	ErrorContextCallback context = {error_context_stack, tell_progress, change};

	strlcpy(change->control.purpose, describe_purpose(change), sizeof(change->control.purpose));
	(void) shared_state_read(&change->state);
	change->began_stamp = members_current()->membership.stamp;
	change->began_ns = clock_now_ns();
	change->deadline_ns = change->began_ns +
		Max(CHANGE_TIMEOUT_MIN_NS, CHANGE_TIMEOUTS * change->state.raft.timings.election_timeout_max_ns);

	error_context_stack = &context;
	while (!attempt(change))
		CHECK_FOR_INTERRUPTS();
	error_context_stack = context.previous;
}

/* ----------
 * The functions
 * ----------
 */

static void
require_argument(FunctionCallInfo fcinfo, int number, const char *name)
{
	if (PG_ARGISNULL(number))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("%s must not be null", name)));
}

/* Parses the argument with the given number as a node's address, and stores it in the change. */
static void
read_address(FunctionCallInfo fcinfo, int number, Change *change)
{
	require_argument(fcinfo, number, "address");
	sql_address_parse(text_to_cstring(PG_GETARG_TEXT_PP(number)), &change->control.address);
	change->control.request.address = member_list_digest(&change->control.address);
}

static RaftNodeRole
read_role(FunctionCallInfo fcinfo, int number)
{
	char	   *name;

	require_argument(fcinfo, number, "role");
	name = text_to_cstring(PG_GETARG_TEXT_PP(number));
	for (RaftNodeRole role = RAFT_NODE_REPLICA; role <= RAFT_NODE_VOTER; role++)
	{
		if (pg_strcasecmp(name, membership_role_name(role)) == 0)
			return role;
	}
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("invalid node role \"%s\"", name),
			 errhint("The roles are \"voter\", \"witness\" and \"replica\".")));
}

/* Raises an error if both argument "first" and the one after it are null. */
static void
require_either(FunctionCallInfo fcinfo, int first, const char *names)
{
	if (PG_ARGISNULL(first) && PG_ARGISNULL(first + 1))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("at least one of %s must be given", names)));
}

/*
 * SQL function that creates a new cluster with this node, optionally by force, which abandons the
 * node's former cluster, and waits for the node to lead it.  If that takes too long, there is only
 * a warning, because the cluster exists by then.  The function does not wait if the server has to
 * restart first, or if a lease that the node may have granted outlasts the time limit.
 */
Datum
pg_leader_init(PG_FUNCTION_ARGS)
{
	Change	   *change = begin_change(!PG_ARGISNULL(1) && PG_GETARG_BOOL(1) ? RAFT_REQUEST_FORCE : RAFT_REQUEST_FOUND);
	bool		restarts = guc_failover && !RecoveryInProgress();
	PublishedState *now = palloc(sizeof(PublishedState));

	/*
	 * A request to force a new cluster with a null address only checks
	 * whether it would succeed.  This is not a separate function, because a
	 * cluster without a primary could not update the extension to get one.
	 */
	if (change->control.request.kind == RAFT_REQUEST_FORCE && PG_ARGISNULL(0))
	{
		change->control.only_checks = true;
		make_change(change);
		ereport(NOTICE,
				(errmsg("a new cluster could be forced, but none was, because the address is null")));
		PG_RETURN_VOID();
	}

	read_address(fcinfo, 0, change);
	make_change(change);
	(void) shared_state_read(now);
	if (restarts)
		ereport(NOTICE,
				(errmsg("the server restarts to become the primary of the new cluster")));
	else if (now->raft.abstains && now->raft.abstains_until_ns > change->deadline_ns)
		ereport(NOTICE,
				(errmsg("node %d will lead the new cluster in %s", guc_node_id,
						diagnosis_duration(clock_now_ns(), now->raft.abstains_until_ns)),
				 errdetail("It waits until any lease that it may have granted has expired.")));
	else if (sql_functions_await_leader(change->state.raft.term, change->deadline_ns) == RAFT_NO_NODE)
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the cluster was created, but node %d does not lead it yet", guc_node_id),
				 errhint("Check the column \"note\" of pg_leader_status.")));
	PG_RETURN_VOID();
}

Datum
pg_leader_store_membership(PG_FUNCTION_ARGS)
{
	make_change(begin_change(RAFT_REQUEST_STORE));
	PG_RETURN_VOID();
}

Datum
pg_leader_add_node(PG_FUNCTION_ARGS)
{
	Change	   *change = begin_change(RAFT_REQUEST_ADD);

	read_address(fcinfo, 0, change);
	change->control.request.role = read_role(fcinfo, 1);
	make_change(change);
	PG_RETURN_INT32(change->control.request.node_id);
}

Datum
pg_leader_alter_node(PG_FUNCTION_ARGS)
{
	Change	   *change = begin_change(RAFT_REQUEST_ALTER);

	require_argument(fcinfo, 0, "node_id");
	require_either(fcinfo, 1, "address and role");
	change->control.request.node_id = PG_GETARG_INT32(0);
	if (!PG_ARGISNULL(1))
		read_address(fcinfo, 1, change);
	change->keeps_role = PG_ARGISNULL(2);
	if (!change->keeps_role)
		change->control.request.role = read_role(fcinfo, 2);
	make_change(change);
	PG_RETURN_VOID();
}

Datum
pg_leader_remove_node(PG_FUNCTION_ARGS)
{
	Change	   *change = begin_change(RAFT_REQUEST_ALTER);

	require_argument(fcinfo, 0, "node_id");
	change->control.request.node_id = PG_GETARG_INT32(0);
	change->control.request.role = RAFT_NODE_NONE;
	make_change(change);
	PG_RETURN_VOID();
}

/*
 * SQL function that pauses or resumes automatic failover, sets min_copies (the least number of
 * nodes that must have each commit), or both.  These are two separate changes.  min_copies is set
 * first, because it may be refused.  But if there is no leader, the cluster is resumed first,
 * because only that can bring one.
 */
Datum
pg_leader_alter_cluster(PG_FUNCTION_ARGS)
{
	Change	   *pause = begin_change(!PG_ARGISNULL(0) && PG_GETARG_BOOL(0) ? RAFT_REQUEST_PAUSE : RAFT_REQUEST_RESUME);
	Change	   *copies = begin_change(RAFT_REQUEST_MIN_COPIES);
	bool		has_pause = !PG_ARGISNULL(0);

	require_either(fcinfo, 0, "paused and min_copies");
	if (!PG_ARGISNULL(1))
	{
		copies->control.request.min_copies = PG_GETARG_INT32(1);
		if (PG_GETARG_INT32(1) < 1 || PG_GETARG_INT32(1) > RAFT_MAX_NODES)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("min_copies must be between 1 and the number of voters")));
		if (has_pause && !PG_GETARG_BOOL(0) && shared_state_acting_leader(0) == RAFT_NO_NODE)
		{
			make_change(pause);
			has_pause = false;
			copies->made_before = "The cluster was resumed.";
		}
		make_change(copies);
		pause->made_before = "min_copies was set.";
	}
	if (has_pause)
		make_change(pause);
	PG_RETURN_VOID();
}
