/*-------------------------------------------------------------------------
 *
 * test_write_gate.c
 *		Unit tests of what clients may do on a primary, and which members may
 *		follow it.
 *
 * If this broke, a client would read what no later primary has, or write where
 * nobody acknowledges it; or one standby would count as two.
 *
 * The test is a backend or a walsender.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in write_gate.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "catalog/pg_proc.h"
#include "auth.h"
#include "error_fixture.h"
#include "executor/executor.h"
#include "failover/backend/commits.h"
#include "failover/backend/name_guard.h"
#include "failover/backend/write_gate.h"
#include "failover/walsenders.h"
#include "libpq/auth.h"
#include "libpq/libpq-be.h"
#include "optimizer/planner.h"
#include "replication/walsender.h"
#include "shared_fixture.h"
#include "storage/ipc.h"
#include "tcop/utility.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"

#define LEASE_NS		CLOCK_NS_PER_S
#define OWN_PID			4712
#define FORMER_PID		4713	/* the walsender that served the same node */
#define TERM			7

static int	waits;				/* for data that cannot be lost */
static int	abandoned_waits;
static char phases[8];			/* of what was prepared */
static bool is_in_recovery;
static bool former_lives;
static bool was_told_to_end;	/* and ends, unless it is stuck */
static bool is_stuck;
static int	passed;				/* statements that have got through */
static char read_only_default[8];

/* What write_gate.c needs of the server. */
int			MyProcPid = OWN_PID;
BackendType MyBackendType = B_BACKEND;
bool		XactReadOnly;
bool		DefaultXactReadOnly;
bool		am_walsender;
planner_hook_type planner_hook;
object_access_hook_type object_access_hook;
ExecutorStart_hook_type ExecutorStart_hook;
ProcessUtility_hook_type ProcessUtility_hook;
ClientAuthentication_hook_type ClientAuthentication_hook;

bool
RecoveryInProgress(void)
{
	return is_in_recovery;
}

PlannedStmt *
standard_planner(Query *parse, const char *query_string, int cursorOptions,
				 ParamListInfo boundParams)
{
	fail_msg("nothing is planned here");
	return NULL;
}

static pg_on_exit_callback at_exit;
static Datum at_exit_argument;

void
on_shmem_exit(pg_on_exit_callback function, Datum arg)
{
	at_exit = function;
	at_exit_argument = arg;
}

void
standard_ExecutorStart(QueryDesc *queryDesc, int eflags)
{
	passed++;
}

void
standard_ProcessUtility(PlannedStmt *pstmt, const char *queryString, bool readOnlyTree,
						ProcessUtilityContext context, ParamListInfo params,
						QueryEnvironment *queryEnv, DestReceiver *dest,
						QueryCompletion *qc)
{
	passed++;
}

static XactCallback xact_callback;

void
RegisterXactCallback(XactCallback callback, void *arg)
{
	xact_callback = callback;
}

void
SetConfigOption(const char *name, const char *value, GucContext context, GucSource source)
{
	assert_string_equal(name, "default_transaction_read_only");
	strlcpy(read_only_default, value, sizeof(read_only_default));
}

/* The proof of everything, if there is a secret. */
#define PROOF	"secret"

static bool has_secret;

void
auth_reload(const char *path, int elevel)
{
}

bool
auth_enabled(void)
{
	return has_secret;
}

bool
auth_prove(const char *statement, char proof[AUTH_PROOF_LENGTH + 1])
{
	strcpy(proof, PROOF);
	return true;
}

bool
auth_is_proof(const char *statement, const char *proof)
{
	return strcmp(proof, PROOF) == 0;
}

static int32 guarded_as;

void
name_guard_begin(int32 proved_node)
{
	guarded_as = proved_node;
}

/* What clients are told of their commits is another test's matter. */
void
commits_install(void)
{
}

bool
commits_are_taken(void)
{
	return lease_cell_valid_term(&shared_state->lease, NULL) != 0;
}

void
commits_await_certainty(void)
{
	assert_int_equal(passed, 0);
	waits++;
}

void
commits_await_abandoned(void)
{
	abandoned_waits++;
}

void
commits_begin_second_phase(void)
{
	assert_int_equal(passed, 0);
	strcat(phases, "<");
}

void
commits_end_second_phase(void)
{
	assert_int_equal(passed, 1);
	strcat(phases, ">");
}

bool
walsenders_include(pid_t pid)
{
	return pid == FORMER_PID && former_lives;
}

/* For the whole program, as no such process is ours. */
int
kill(pid_t pid, int signal_number)
{
	assert_int_equal(pid, FORMER_PID);
	assert_int_equal(signal_number, SIGTERM);
	was_told_to_end = true;
	return 0;
}

void
pg_usleep(long microsec)
{
	assert_true(was_told_to_end);
	former_lives = is_stuck;
}

static int
begin(void **state)
{
	write_gate_install();
	return 0;
}

/* A backend of a primary that leads and takes writes. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	shared_fixture_publish(SELF, TERM, LEASE_NS);
	MyBackendType = B_BACKEND;
	is_in_recovery = former_lives = was_told_to_end = is_stuck = XactReadOnly = am_walsender = false;
	MyProcPid = OWN_PID;
	waits = abandoned_waits = passed = 0;
	config_stale_reads = true;
	phases[0] = read_only_default[0] = '\0';
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* ----------
 * Statements
 * ----------
 */

/* SELECT from, or INSERT into, that relation. */
static void
execute(Oid relation, char kind)
{
	RangeTblEntry entry = {.type = T_RangeTblEntry,.rtekind = RTE_RELATION,.relid = relation,.relkind = kind};
	ListCell	cell = {.ptr_value = &entry};
	List		list = {.type = T_List,.length = 1,.elements = &cell};
	PlannedStmt statement = {.type = T_PlannedStmt,.rtable = &list};
	QueryDesc	query = {.plannedstmt = &statement};

	passed = 0;
	ExecutorStart_hook(&query, 0);
	assert_int_equal(passed, 1);
}

static void
execute_on_table(void)
{
	execute(FirstNormalObjectId, RELKIND_RELATION);
}

static void
process(Node *utility)
{
	PlannedStmt statement = {.type = T_PlannedStmt,.utilityStmt = utility};

	passed = 0;
	ProcessUtility_hook(&statement, "", false, PROCESS_UTILITY_TOPLEVEL, NULL, NULL, NULL, NULL);
	assert_int_equal(passed, 1);
}

static void
execute_utility(NodeTag tag)
{
	Node		utility = {.type = tag};

	process(&utility);
}

static void
end_transaction(TransactionStmtKind kind)
{
	TransactionStmt end = {.type = T_TransactionStmt,.kind = kind};

	process((Node *) &end);
}

/* What they are told of must not be lost with this server. */
static void
test_clients_see_data_only_when_it_is_certain(void **state)
{
	execute_on_table();
	assert_int_equal(waits, 1);
	assert_false(XactReadOnly);
	execute_utility(T_CopyStmt);
	assert_int_equal(waits, 2);

	/* A subscriber copies tables that way. */
	MyBackendType = B_WAL_SENDER;
	execute_utility(T_CopyStmt);
	assert_int_equal(waits, 3);
	assert_int_equal(abandoned_waits, 3);

	/* An abandoned commit does not show in the catalogs. */
	execute(ProcedureRelationId, RELKIND_RELATION);
	assert_int_equal(waits, 4);
	assert_int_equal(abandoned_waits, 3);
}

static void
call(Oid function)
{
	passed = 0;
	object_access_hook(OAT_FUNCTION_EXECUTE, ProcedureRelationId, function, 0, NULL);
}

static void
test_functions_that_read_data(void **state)
{
	call(F_PG_CANCEL_BACKEND);
	assert_int_equal(waits, 0);
	call(F_PG_XACT_STATUS);
	call(F_LO_OPEN);
	assert_int_equal(waits, 2);
}

static void
test_stale_reads_can_be_refused(void **state)
{
	config_stale_reads = false;
	execute_on_table();
	now_ns += LEASE_NS;
	ASSERT_ERROR(execute_on_table(), "does not hold the lease");
	ASSERT_ERROR(execute_utility(T_CopyStmt), "does not hold the lease");
	execute(ProcedureRelationId, RELKIND_RELATION);
	is_in_recovery = true;
	execute_on_table();
}

static void
test_server_always_answers_for_itself(void **state)
{
	execute(DatabaseRelationId, RELKIND_RELATION);
	execute(FirstNormalObjectId, RELKIND_VIEW);
	execute_utility(T_VariableShowStmt);
	execute_utility(T_AlterSystemStmt);
	end_transaction(TRANS_STMT_COMMIT);
	assert_int_equal(waits, 0);
}

/* PostgreSQL tells nobody else of them in time. */
static void
test_second_phase_is_a_commit_as_well(void **state)
{
	end_transaction(TRANS_STMT_COMMIT);
	end_transaction(TRANS_STMT_PREPARE);
	assert_string_equal(phases, "");
	end_transaction(TRANS_STMT_COMMIT_PREPARED);
	assert_string_equal(phases, "<>");
	end_transaction(TRANS_STMT_ROLLBACK_PREPARED);
	assert_string_equal(phases, "<><>");
}

static void
test_sessions_write_only_while_the_lease_is_held(void **state)
{
	execute_on_table();
	assert_false(XactReadOnly);
	now_ns += LEASE_NS;
	execute_on_table();
	assert_true(XactReadOnly);
	XactReadOnly = false;
	execute_utility(T_CreateStmt);
	assert_true(XactReadOnly);

	/* A transaction must be able to end, and a lapse need not be the end. */
	XactReadOnly = false;
	end_transaction(TRANS_STMT_COMMIT);
	assert_false(XactReadOnly);
	shared_fixture_publish(SELF, TERM, LEASE_NS);
	execute_on_table();
	assert_false(XactReadOnly);
}

static void
test_standby_is_left_alone(void **state)
{
	is_in_recovery = true;
	now_ns += LEASE_NS;
	execute_on_table();
	end_transaction(TRANS_STMT_COMMIT_PREPARED);
	assert_int_equal(waits, 0);
	assert_string_equal(phases, "");
	assert_false(XactReadOnly);
}

/* ----------
 * Connections
 * ----------
 */

/* What the session is called then. */
static char session_name[NAMEDATALEN];

static void
connect_as(const char *application_name)
{
	static char option[] = "application_name";
	char		name[NAMEDATALEN] = "";
	ListCell	cells[] = {{.ptr_value = option}, {.ptr_value = session_name}};
	List		options = {.type = T_List,.length = 2,.max_length = 2,.elements = cells};
	Port		port = {.guc_options = &options};

	if (application_name != NULL)
	{
		strcpy(name, application_name);
		port.application_name = name;
	}
	strcpy(session_name, name);
	ClientAuthentication_hook(&port, STATUS_OK);
	xact_callback(XACT_EVENT_PRE_COMMIT, NULL);
}

/* target_session_attrs=read-write asks for this. */
static void
test_client_is_told_that_there_is_no_lease(void **state)
{
	connect_as("psql");
	assert_string_equal(read_only_default, "");
	now_ns += LEASE_NS;
	connect_as("psql");
	assert_string_equal(read_only_default, "on");
	execute_on_table();
	assert_string_equal(read_only_default, "on");
	shared_fixture_publish(SELF, TERM, LEASE_NS);
	execute_on_table();
	assert_string_equal(read_only_default, "off");
}

static void
test_members_follow_only_the_leader(void **state)
{
	am_walsender = true;
	connect_as("pg_leader_1");
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.followers[1]), OWN_PID);
	at_exit(0, at_exit_argument);
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.followers[1]), 0);

	shared_fixture_publish(2, TERM + 1, 0);
	ASSERT_ERROR(connect_as("pg_leader_1"), "node 0 is not the leader");
	shared_fixture_publish(RAFT_NO_NODE, TERM + 1, 0);
	ASSERT_ERROR(connect_as("pg_leader_1"), "node 0 is not the leader");

	/* Others may: backups, and standbys that are no members. */
	connect_as("pg_basebackup");
	connect_as("pg_leader_3");
	connect_as("pg_leader_");
	connect_as("pg_leader_1x");
	connect_as("pg_leader_-1");
	connect_as(NULL);
}

/* A commit counts by that name, and the member's own connection would end. */
static void
test_name_of_a_member_is_not_borrowed(void **state)
{
	am_walsender = true;
	has_secret = true;
	shared_state->published.peers[1].proves_streams = 1;
	ASSERT_ERROR(connect_as("pg_leader_1"), "does not prove to be that of node 1");
	ASSERT_ERROR(connect_as("pg_leader_1 guess"), "does not prove to be that of node 1");
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.followers[1]), 0);
	connect_as("pg_leader_1 " PROOF);
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.followers[1]), OWN_PID);
	assert_string_equal(session_name, "pg_leader_1");
	assert_int_equal(guarded_as, 1);
	connect_as("a backup");
	assert_string_equal(session_name, "a backup");
	assert_int_equal(guarded_as, RAFT_NO_NODE);
	has_secret = false;
}

/* Both would count, as two nodes. */
static void
test_former_walsender_ends_first(void **state)
{
	pg_atomic_uint32 *follower = &shared_state->failover.followers[2];

	am_walsender = former_lives = true;
	pg_atomic_write_u32(follower, FORMER_PID);
	connect_as("pg_leader_2");
	assert_false(former_lives);
	assert_int_equal(pg_atomic_read_u32(follower), OWN_PID);

	/* One that does not end keeps new ones out, however often they try. */
	former_lives = is_stuck = true;
	pg_atomic_write_u32(follower, FORMER_PID);
	ASSERT_ERROR(connect_as("pg_leader_2"), "still serves node 2");
	MyProcPid++;
	ASSERT_ERROR(connect_as("pg_leader_2"), "still serves node 2");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_clients_see_data_only_when_it_is_certain),
		TEST(test_functions_that_read_data),
		TEST(test_stale_reads_can_be_refused),
		TEST(test_server_always_answers_for_itself),
		TEST(test_second_phase_is_a_commit_as_well),
		TEST(test_sessions_write_only_while_the_lease_is_held),
		TEST(test_standby_is_left_alone),
		TEST(test_client_is_told_that_there_is_no_lease),
		TEST(test_members_follow_only_the_leader),
		TEST(test_name_of_a_member_is_not_borrowed),
		TEST(test_former_walsender_ends_first),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, NULL);
}
