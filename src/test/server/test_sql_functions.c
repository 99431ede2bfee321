/*-------------------------------------------------------------------------
 *
 * test_sql_functions.c
 *		Unit tests of the functions that ask a question of this node, or make
 *		it act.
 *
 * If this broke, a client would go on writing as the leader after another one
 * was elected, or an operator would be told that something was done that was
 * not, or the other way round.
 *
 * The test is a backend; whatever others do happens while it sleeps, in
 * meanwhile().
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "commands/dbcommands.h"
#include "error_fixture.h"
#include "fmgr.h"
#include "mb/pg_wchar.h"
#include "shared_fixture.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#define LEASE_NS	(1 * CLOCK_NS_PER_S)

extern Datum pg_leader_is_leader(PG_FUNCTION_ARGS);
extern Datum pg_leader_fencing_token(PG_FUNCTION_ARGS);
extern Datum pg_leader_leader_id(PG_FUNCTION_ARGS);
extern Datum pg_leader_wait(PG_FUNCTION_ARGS);
extern Datum pg_leader_step_down(PG_FUNCTION_ARGS);
extern Datum pg_leader_transfer(PG_FUNCTION_ARGS);

static void (*meanwhile) (void);
static int	sleeps;
static char cluster[] = "a:1, b:1, c:1";
static bool is_null;			/* what the last function has returned */

/* What sql_functions.c needs of the server. */
struct Latch *MyLatch;
int			MyProcPid = 1;
struct Port *MyProcPort;
char	   *application_name;
volatile uint32 InterruptHoldoffCount;

void
ConditionVariablePrepareToSleep(ConditionVariable *cv)
{
}

bool
ConditionVariableTimedSleep(ConditionVariable *cv, long timeout,
							uint32 wait_event_info)
{
	assert_int_equal(locks_held, cv == &shared_state->control.answered ? 1 : 0);
	assert_true(sleeps++ < 1000);
	now_ns += (uint64) timeout * CLOCK_NS_PER_MS;
	if (meanwhile != NULL)
		meanwhile();
	return false;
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
	return 0;
}

void
ResetLatch(Latch *latch)
{
}

void
before_shmem_exit(pg_on_exit_callback function, Datum arg)
{
}

void
cancel_before_shmem_exit(pg_on_exit_callback function, Datum arg)
{
}

Oid
GetUserId(void)
{
	return InvalidOid;
}

Oid
GetSessionUserId(void)
{
	return InvalidOid;
}

char *
GetUserNameFromId(Oid roleid, bool noerr)
{
	return pstrdup("operator");
}

char *
get_database_name(Oid dbid)
{
	return pstrdup("postgres");
}

int
pg_mbcliplen(const char *mbstr, int len, int limit)
{
	return Min(len, limit);
}

/* Whoever has no MyProcPort has no address. */
Datum
inet_client_addr(PG_FUNCTION_ARGS)
{
	return (Datum) 0;
}

Datum
inet_out(PG_FUNCTION_ARGS)
{
	return (Datum) 0;
}

Datum
DirectFunctionCall1Coll(PGFunction func, Oid collation, Datum arg1)
{
	return (Datum) 0;
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	PG_exception_stack = NULL;	/* a check that fails leaves it behind */
	config_cluster = cluster;
	meanwhile = NULL;
	sleeps = 0;
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static Datum
call(PGFunction function, Datum argument)
{
	LOCAL_FCINFO(fcinfo, 1);
	Datum		result;

	InitFunctionCallInfoData(*fcinfo, NULL, 1, InvalidOid, NULL, NULL);
	fcinfo->args[0].value = argument;
	fcinfo->args[0].isnull = (argument == (Datum) 0);
	result = function(fcinfo);
	is_null = fcinfo->isnull;
	return result;
}

static void
assert_leads(uint64 term)
{
	Datum		token;

	assert_int_equal(DatumGetBool(call(pg_leader_is_leader, 0)), term != 0);
	token = call(pg_leader_fencing_token, 0);
	assert_int_equal(is_null, term == 0);
	assert_int_equal(DatumGetInt64(token), term);
}

/* At every call anew, whatever was published, and however long ago. */
static void
test_leader_by_the_lease(void **state)
{
	shared_fixture_publish(SELF, 5, 0);
	assert_leads(0);
	assert_int_equal(DatumGetInt32(call(pg_leader_leader_id, 0)), SELF);
	shared_fixture_publish(SELF, 5, LEASE_NS);
	assert_leads(5);

	/* The lease runs out, and nobody says so. */
	now_ns += LEASE_NS / 2;
	assert_leads(5);
	now_ns += LEASE_NS / 2;
	assert_leads(0);

	/* It is given up before its time. */
	shared_fixture_publish(SELF, 6, LEASE_NS);
	assert_leads(6);
	lease_cell_revoke(&shared_state->lease, 6);
	assert_leads(0);
}

static void
begin_lease(void)
{
	shared_fixture_publish(SELF, 5, LEASE_NS);
}

static void
test_wait(void **state)
{
	Interval	second = {.time = USECS_PER_SEC};

	/* Nobody leads: until the time is over. */
	shared_fixture_publish(RAFT_NO_NODE, 4, 0);
	meanwhile = shared_fixture_refresh;
	(void) call(pg_leader_wait, IntervalPGetDatum(&second));
	assert_true(is_null);
	assert_true(sleeps > 0);

	/* This node is elected, but cannot act as the leader yet. */
	shared_fixture_publish(SELF, 5, 0);
	(void) call(pg_leader_wait, IntervalPGetDatum(&second));
	assert_true(is_null);
	meanwhile = begin_lease;
	assert_int_equal(DatumGetInt32(call(pg_leader_wait, 0)), SELF);
	assert_false(is_null);

	/* What is published says so still, but the lease is over. */
	now_ns += LEASE_NS;
	meanwhile = NULL;
	(void) call(pg_leader_wait, IntervalPGetDatum(&second));
	assert_true(is_null);

	/* The ticker hangs; it has gone. */
	shared_fixture_publish(1, 6, 0);
	assert_int_equal(DatumGetInt32(call(pg_leader_wait, 0)), 1);
	now_ns += 10 * CLOCK_NS_PER_S;
	(void) call(pg_leader_wait, IntervalPGetDatum(&second));
	assert_true(is_null);
	shared_fixture_refresh();
	assert_int_equal(DatumGetInt32(call(pg_leader_wait, 0)), 1);
	pg_atomic_write_u32(&shared_state->workers[WORKER_TICKER].pid, 0);
	(void) call(pg_leader_wait, IntervalPGetDatum(&second));
	assert_true(is_null);
}

/* The ticker answers the request that is there. */
static void
answer(RaftResult result)
{
	ControlSlot *control = &shared_state->control;
	uint64		word = pg_atomic_read_u64(&control->request);

	assert_int_equal(control->requester.number, CONTROL_WORD_NUMBER(word));
	assert_string_equal(control->requester.words,
						"user \"operator\", database \"postgres\", client none, process 1, application \"\"");
	control->result = result;
	control->successor = 2;
	control->term = 5;
	pg_atomic_write_u64(&control->answer_sequence, CONTROL_WORD_NUMBER(word));
}

static void
accept_request(void)
{
	answer(RAFT_OK);
}

static void
refuse_request(void)
{
	answer(RAFT_NOT_LEADER);
}

static void
test_step_down(void **state)
{
	shared_fixture_publish(SELF, 5, LEASE_NS);
	meanwhile = accept_request;
	assert_int_equal(DatumGetInt32(call(pg_leader_step_down, 0)), 2);
	assert_int_equal(CONTROL_WORD_REQUEST(pg_atomic_read_u64(&shared_state->control.request)),
					 CONTROL_STEP_DOWN);

	meanwhile = refuse_request;
	ASSERT_ERROR(call(pg_leader_step_down, 0), "node 0 is not the leader");
}

/* Nobody waits any more: it must not be carried out later. */
static void
test_unanswered_request_is_withdrawn(void **state)
{
	ControlSlot *control = &shared_state->control;
	uint64		number;

	shared_fixture_publish(SELF, 5, LEASE_NS);
	ASSERT_ERROR(call(pg_leader_step_down, 0), "ticker process");
	assert_int_equal(CONTROL_WORD_REQUEST(pg_atomic_read_u64(&control->request)),
					 CONTROL_NONE);
	locks_held = 0;				/* as the end of the transaction sees to */

	/* A late answer to it is none to the next one. */
	number = CONTROL_WORD_NUMBER(pg_atomic_read_u64(&control->request));
	pg_atomic_write_u64(&control->answer_sequence, number);
	ASSERT_ERROR(call(pg_leader_step_down, 0), "ticker process");
	locks_held = 0;
}

/* Nobody waits any more, and another session writes down that it asks. */
static void
test_request_of_another_requester(void **state)
{
	ControlSlot *control = &shared_state->control;
	ControlCall taken = {0};
	uint64		word;

	word = control_slot_prepare(control, CONTROL_TRANSFER, 1, NULL, "first", 11);
	control_slot_ask(control, word);
	word = control_slot_prepare(control, CONTROL_TRANSFER, 2, NULL, "second", 12);
	assert_true(control_slot_take(control, &taken));
	assert_int_equal(taken.request, CONTROL_NONE);

	control_slot_ask(control, word);
	assert_true(control_slot_take(control, &taken));
	assert_int_equal(taken.request, CONTROL_TRANSFER);
	assert_int_equal(taken.argument, 2);
	assert_string_equal(taken.requested_by, "second");
	control_slot_answer(control, &taken);
	assert_true(control_slot_is_answered(control, word));
	assert_false(control_slot_take(control, &taken));
}

/* The ticker has done it; one sleep later another node leads. */
static void
hand_over(void)
{
	if (sleeps == 1)
		answer(RAFT_OK);
	else if (sleeps == 3)
		shared_fixture_publish(2, 6, 0);
	else
		shared_fixture_refresh();
}

/* The leadership that is given up is not what comes of it. */
static void
test_transfer_awaits_a_higher_term(void **state)
{
	shared_fixture_publish(SELF, 5, 3600 * CLOCK_NS_PER_S);
	meanwhile = hand_over;
	assert_int_equal(DatumGetInt32(call(pg_leader_transfer, Int32GetDatum(2))), 2);
	assert_int_equal(sleeps, 3);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_leader_by_the_lease),
		TEST(test_wait),
		TEST(test_step_down),
		TEST(test_unanswered_request_is_withdrawn),
		TEST(test_request_of_another_requester),
		TEST(test_transfer_awaits_a_higher_term),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
