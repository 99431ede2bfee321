/*-------------------------------------------------------------------------
 *
 * test_reinit.c
 *		Unit tests of when "pg_leaderctl reinit" asks a server to clone itself.
 *
 * If this broke, the command would stop a primary, or a standby without which nobody can write.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "cluster_fixture.h"

#define REQUEST		"data/" REINIT_REQUEST_FILE
#define CLONED		"done: *<hold>*<start after changes>*this node is cloned"
#define IS_PRIMARY	"create data/standby.signal with text " GUARD_SENTINEL
#define NO_GRANT	"answer permit_restart with an error"

static const char *const node[] = {A_NODE, RUNNING, "at start: remove " REQUEST, NULL};

int
access(const char *path, int mode)
{
	errno = EROFS;
	return (mode & W_OK) != 0 && strcmp(within_host(path), fact("read-only", "")) == 0 ? -1 :
		faccessat(AT_FDCWD, path, mode, 0);
}

bool
ctl_sql_login_has_conflicted(void)
{
	bool		has_conflicted = holds("login conflicts");

	event("failed login");
	return has_conflicted;
}

static void
test_refusals(void **state)
{
	static const Case cases[] = {
		CASE("a standby is stopped, and started with a request to clone itself",
			 CLONED),
		CASE("a dry run neither stops the server nor writes a request",
			 "done: *<trial>*nothing was changed", "--dry-run", "expect file data/postmaster.pid",
			 "expect no file " REQUEST),
		CASE("a server without failover is refused",
			 "refused: *not a node", "configure pg_leader.failover = off"),
		CASE("a copy of a node is refused",
			 "refused: *not a node", "copied configuration"),
		CASE("an interrupted major upgrade is refused",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED),
		CASE("damaged data is cloned again",
			 CLONED, "remove data/global", STOPPED),
		CASE("the server of a container is refused",
			 "refused: *server of a container", "in a container"),
		CASE("a server that seems stopped, but has its state locked, is refused",
			 "refused: *in use by a server", STOPPED, "lock node/state/" STATE_LOCK_NAME),
		CASE("a running primary is refused despite --yes",
			 "refused: pg_leaderctl: error: this server is the primary", IS_PRIMARY, "--yes"),
		CASE("a running server without a signal file counts as the primary",
			 "refused: pg_leaderctl: error: this server is the primary", "remove data/standby.signal"),
		CASE("a possible primary that refuses the login is not stopped",
			 "refused: *does not tell whether*kill its postmaster", IS_PRIMARY, "login fails", "--yes"),
		CASE("a possible primary whose query fails is not stopped",
			 "refused: *does not tell whether", IS_PRIMARY, "answer is_promoted with an error"),
		CASE("a server that is neither promoted nor a standby yet is not stopped",
			 "refused: *has not become a standby", IS_PRIMARY, "answer is_promoted with is_promoted=f", "--yes"),
		CASE("a stopped former primary is cloned",
			 "done: *this node is cloned", IS_PRIMARY, STOPPED),
		CASE("a server that is promoted during the trial is not stopped",
			 "failed: *this server is the primary", "at trial: " IS_PRIMARY, "expect file data/postmaster.pid",
			 "expect no file " REQUEST),
		CASE("a server that is promoted during the search for a primary gets no request",
			 "failed: *this server is the primary", "no primary", "at search: " IS_PRIMARY, "expect no file " REQUEST),
		CASE("a server that would not start is not stopped",
			 "refused: *would not start", "trial fails", "expect no output <hold"),
		CASE("no second command works on the same node",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("a stopped server is not cloned without a primary",
			 "refused: *could not find a primary", "no primary", STOPPED),
		CASE("--yes does not make up for a missing primary",
			 "refused: *could not find a primary", "no primary", "--yes"),
		CASE("a primary on an earlier timeline than this node's is not trusted",
			 "refused: *could not find a primary*followed a later primary", "timeline of the primary=2", STOPPED),
		CASE("a primary on an earlier timeline that cannot be asked is not trusted",
			 "refused: *followed a later primary", "timeline of the primary=2", "primary is down"),
		CASE("a primary on an earlier timeline is cloned if it confirms that it leads",
			 CLONED, "timeline of the primary=2", "answer is_promoted with is_promoted=t"),
		CASE("a plain primary on an earlier timeline is cloned",
			 CLONED, "timeline of the primary=2", "plain primary"),
		CASE("a node that has recorded no timeline accepts any",
			 CLONED, "timeline of the primary=2", "remove data/" TIMELINE_FILE),
		CASE("a standby that the cluster needs is not stopped unasked",
			 "refused: *needs this node*Too few", "needed", "no --yes"),
		CASE("a standby that the cluster needs is stopped with --yes",
			 CLONED, "needed", "--yes"),
		CASE("a needed standby that is stopped already is cloned",
			 CLONED, "needed", STOPPED),
		CASE("a standby whose stop the leader does not grant is not stopped unasked",
			 "refused: *needs this node*has refused", "answer permit_restart with an error", "no --yes"),
		CASE("--yes does without the leader's grant",
			 CLONED, "answer permit_restart with an error", "--yes")
	};

	RUN_CASES(ctl_commands_reinit, node, NULL, cases);
}

static void
test_clone_has_to_be_able_to_write(void **state)
{
	static const char *const tablespace[] = {
		"create space/" TABLESPACE_VERSION_DIRECTORY "/5/7", "create space/PG_14_1/", "link data/pg_tblspc/9 to space",
		NULL
	};
	static const Case cases[] = {
		CASE("a node with a writable tablespace is cloned",
			 CLONED),
		CASE("a read-only pg_wal is refused before the stop",
			 "refused: *pg_wal\" cannot be written", "read-only=data/pg_wal", "expect no output <hold"),
		CASE("a read-only tablespace is refused before the stop",
			 "refused: *space\" cannot be written", "read-only=space", "expect no output <hold"),
		CASE("a read-only directory of this version in a tablespace is refused before the stop",
			 "refused: *cannot be written", "read-only=space/" TABLESPACE_VERSION_DIRECTORY, "expect no output <hold"),
		CASE("another version's directory may be read-only",
			 CLONED, "read-only=space/PG_14_1"),
		CASE("a tablespace without a directory of this version may be read-only",
			 CLONED, "read-only=space", "remove space/" TABLESPACE_VERSION_DIRECTORY)
	};

	RUN_CASES(ctl_commands_reinit, node, tablespace, cases);
}

static void
test_failures(void **state)
{
	static const Case cases[] = {
		CASE("an earlier request is resumed without a search for the primary",
			 "done: *cloning again*this node is cloned", "create " REQUEST, "no primary"),
		CASE("the failure of an earlier run does not count",
			 "done: *this node is cloned", "create data/" REINIT_FAILURE_FILE " with text An earlier failure."),
		CASE("the server's reason for a failed clone is shown",
			 "refused: *could not clone the primary*No room",
			 "at start: create data/" REINIT_FAILURE_FILE " with text No room."),
		CASE("a primary without a free replication slot is not cloned",
			 "refused: *no free replication slot", "answer slots_are_taken with are_taken=t"),
		CASE("a node with tags does not ask, as it may copy a standby",
			 "done: *this node is cloned", "answer slots_are_taken with are_taken=t",
			 "configure pg_leader.tags = 'zone=a'"),
		CASE("an error in the check for room is not taken for enough room",
			 "refused: *error: could not check whether there is room", "answer clone_sizes with an error"),
		CASE("a role that may not measure the database clones with a warning",
			 "done: *warning: could not check", "answer clone_sizes with an error", "sqlstate=42501"),
		CASE("so does one whose database has too many files to be measured in time",
			 "done: *warning: could not check", "answer clone_sizes with an error", "sqlstate=57014"),
		CASE("a failed start takes the request back, and starts the server again",
			 "refused: *could not start*undone", "start fails", "expect file data/postmaster.pid"),
		CASE("the request stays once the server has begun to replace its data",
			 "failed: *has begun to replace its data", "start fails", "at start: create " REQUEST,
			 "at start: create data/" REJOIN_PLAN_FILE, "expect file " REQUEST)
	};

	RUN_CASES(ctl_commands_reinit, node, NULL, cases);
}

/* Another node is being cloned, and the cluster cannot do without both. */
static void
test_node_waits_for_its_grant(void **state)
{
	static const char *const busy[] = {
		"no --yes", "answer progress_of_others with progress=1", "report progress_of_others as look", NULL
	};
	static const Case cases[] = {
		CASE("the node waits until the cluster can do without it",
			 "done: *waiting for another node*<hold>*is cloned", "needed", "at look: no needed"),
		CASE("the node waits until the leader grants its stop",
			 "done: *waiting for another node*<hold>*is cloned", NO_GRANT,
			 "at look: answer permit_restart with no rows"),
		CASE("progress of the other clone prolongs the wait",
			 "done: *waiting for another node*<hold>*is cloned", "needed", "at look: at look: wait 200 s",
			 "at look: at look: answer progress_of_others with progress=2", "at look: at look: at look: wait 200 s",
			 "at look: at look: at look: at look: no needed"),
		CASE("the wait ends if the other clone makes no progress",
			 "refused: *waiting for another node*needs this node", "needed", "at look: at look: wait 200 s",
			 "at look: at look: at look: wait 200 s", "at look: at look: at look: at look: no needed"),
		CASE("it is no progress that the other clone has vanished",
			 "refused: *waiting for another node*needs this node", "needed", "at look: at look: wait 200 s",
			 "at look: at look: answer progress_of_others with progress=", "at look: at look: at look: wait 200 s",
			 "at look: at look: at look: at look: no needed"),
		CASE("the wait ends at --timeout",
			 "refused: *waited 3.0 s for another node to return", "needed", "--timeout=3"),
		CASE("after the timeout, the command says why the node is needed",
			 "refused: *waiting for another node*needs this node*Too few", "needed", "--timeout=3"),
		CASE("after the timeout, the command shows the leader's refusal",
			 "refused: *waiting for another node*needs this node*has refused", NO_GRANT, "--timeout=3"),
		CASE("a server that is promoted during the wait is not stopped",
			 "failed: *this server is the primary", "needed", "at look: no needed", "at look: " IS_PRIMARY,
			 "expect no output <hold"),
		CASE("a server that is promoted as it asks for the grant is not stopped",
			 "failed: *this server is the primary", "report permit_restart as grant", "at grant: " IS_PRIMARY,
			 "expect no output <hold"),
		CASE("the wait also ends without --timeout",
			 "refused: *needs this node", "needed"),
		CASE("there is no wait if no other node is being cloned",
			 "refused: *needs this node", "needed", "answer progress_of_others with progress=",
			 "expect no output waiting"),
		CASE("the leader's refusal is final if no other node is being cloned",
			 "refused: *needs this node*has refused", NO_GRANT, "answer progress_of_others with progress=",
			 "at look: answer permit_restart with no rows"),
		CASE("a lost connection is not taken for a grant",
			 "refused: *could not ask for permission", NO_GRANT, "answer progress_of_others with progress=",
			 "own postgres is lost"),
		CASE("a standby that goes down during the request needs no grant",
			 CLONED, NO_GRANT, "answer progress_of_others with progress=", "own postgres is lost",
			 "at look: login fails")
	};

	RUN_CASES(ctl_commands_reinit, node, busy, cases);
}

/* The standby lags, and cancels the request for the grant.  No other node is being cloned. */
static void
test_conflict_with_recovery_is_no_answer(void **state)
{
	static const char *const lagging[] = {
		"no --yes", NO_GRANT, "sqlstate=40001", "error=A conflict.", "report permit_restart as grant",
		"answer progress_of_others with progress=", NULL
	};
	static const Case cases[] = {
		CASE("a canceled request is repeated",
			 CLONED, "at grant: at grant: at grant: answer permit_restart with no rows"),
		CASE("so is one whose session is ended again and again",
			 CLONED, "own postgres is lost", "at grant: at grant: at grant: answer permit_restart with no rows"),
		CASE("a refusal after a conflict is final",
			 "refused: *needs this node", "at grant: at grant: sqlstate=55000",
			 "at grant: at grant: at grant: answer permit_restart with no rows"),
		CASE("conflicts that do not end are not taken for a refusal",
			 "refused: *waiting for this node to replay*could not ask for permission*A conflict"),
		CASE("the wait ends at --timeout",
			 "refused: *waited 3.0 s for this node to replay", "--timeout=3"),
		CASE("after a conflict, a session that is lost without a reason is taken for another",
			 CLONED, "at grant: at grant: sqlstate=", "at grant: at grant: own postgres is lost",
			 "at grant: at grant: at grant: at grant: at grant: answer permit_restart with no rows"),
		CASE("without a conflict, there is no wait for sessions that are lost",
			 "refused: *could not ask for permission", "sqlstate=", "own postgres is lost", "expect no output backlog"),
		CASE("a login that is ended does not show that the cluster does without this node",
			 "refused: *needs this node*Too few", "needed", "login fails", "login conflicts",
			 "at failed login: no login fails"),
		CASE("nor that it needs no grant",
			 "refused: *needs this node*A conflict", "at trial: login fails", "login conflicts", "sqlstate=55000",
			 "at failed login: no login fails"),
		CASE("the wait for a login ends too",
			 "refused: *waiting for this node to replay*login has failed", "login fails", "login conflicts"),
		CASE("--yes waits for neither",
			 CLONED, "--yes", "login fails", "login conflicts"),
		CASE("a server that turns the login away for another reason needs no grant",
			 CLONED, "at grant: login fails"),
		CASE("nor does one that has crashed",
			 CLONED, "at grant: crashed")
	};

	RUN_CASES(ctl_commands_reinit, node, lagging, cases);
}

/* The request names the primary, and is durable before the server starts. */
static void
test_request(void **state)
{
	static const char *const dying[] = {
		A_NODE, RUNNING, "start fails", "at start: create data/" REJOIN_PLAN_FILE, NULL
	};
	static const Case cases[] = {
		CASE("the request has the primary's ID, timeline and port",
			 "failed: ", "expect file " REQUEST " with text 0 3 5432\n"),
		CASE("a request for a plain primary has its timeline and port",
			 "failed: ", "timeline of the primary=4", "plain primary", "expect file " REQUEST " with text 0 4 5432\n"),
		CASE("an earlier request stays, and its server is not stopped",
			 "failed: ", "create " REQUEST " with text earlier", "expect file " REQUEST " with text earlier",
			 "expect no output <hold"),
		CASE("the request is written and synced between the stop and the start",
			 "failed: *<hold>*to " REQUEST ">*<sync data>*<start", "trace")
	};

	RUN_CASES(ctl_commands_reinit, dying, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_refusals),
		TEST(test_clone_has_to_be_able_to_write),
		TEST(test_failures),
		TEST(test_node_waits_for_its_grant),
		TEST(test_conflict_with_recovery_is_no_answer),
		TEST(test_request),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
