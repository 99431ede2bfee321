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
#define NO_GRANT	"?pg_leader_prepare_restart => error"

static const char *const node[] = {A_NODE, RUNNING, "at start: remove " REQUEST, NULL};

int
access(const char *path, int mode)
{
	errno = EROFS;
	return (mode & W_OK) != 0 && strcmp(within_host(path), fact("read-only", "")) == 0 ? -1 :
		faccessat(AT_FDCWD, path, mode, 0);
}

static void
test_refusals(void **state)
{
	static const Case cases[] = {
		CASE("row 1",
			 CLONED),
		CASE("row 2",
			 "done: *<trial>*nothing was changed", "--dry-run", "expect file data/postmaster.pid",
			 "expect no file " REQUEST),
		CASE("row 3",
			 "refused: *not a node", "configure pg_leader.failover = off"),
		CASE("row 4",
			 "refused: *not a node", "copied configuration"),
		CASE("row 5",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", STOPPED),
		CASE("row 6",
			 CLONED, "remove data/global", STOPPED),
		CASE("row 7",
			 "refused: *server of a container", "in a container"),
		CASE("row 8",
			 "refused: *in use by a server", STOPPED, "lock node/state/" STATE_LOCK_NAME),
		CASE("row 9",
			 "refused: pg_leaderctl: error: this server is the primary", IS_PRIMARY, "--yes"),
		CASE("row 10",
			 "refused: pg_leaderctl: error: this server is the primary", "remove data/standby.signal"),
		CASE("row 11",
			 "refused: *does not tell whether*kill its postmaster", IS_PRIMARY, "login fails", "--yes"),
		CASE("row 12",
			 "refused: *does not tell whether", IS_PRIMARY, "?AS is_promoted => error"),
		CASE("row 13",
			 "refused: *has not become a standby", IS_PRIMARY, "?AS is_promoted => is_promoted=f", "--yes"),
		CASE("row 14",
			 "done: *this node is cloned", IS_PRIMARY, STOPPED),
		CASE("row 15",
			 "failed: *this server is the primary", "at trial: " IS_PRIMARY, "expect file data/postmaster.pid",
			 "expect no file " REQUEST),
		CASE("row 16",
			 "failed: *this server is the primary", "no primary", "at search: " IS_PRIMARY, "expect no file " REQUEST),
		CASE("row 17",
			 "refused: *would not start", "trial fails", "expect no output <hold"),
		CASE("row 18",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("row 19",
			 "refused: *could not find a primary", "no primary", STOPPED),
		CASE("row 20",
			 "refused: *could not find a primary", "no primary", "--yes"),
		CASE("row 21",
			 "refused: *could not find a primary*followed a later primary", "timeline of the primary=2", STOPPED),
		CASE("row 22",
			 "refused: *followed a later primary", "timeline of the primary=2", "primary is down"),
		CASE("row 23",
			 CLONED, "timeline of the primary=2", "?AS is_promoted => is_promoted=t"),
		CASE("row 24",
			 CLONED, "timeline of the primary=2", "plain primary"),
		CASE("row 25",
			 CLONED, "timeline of the primary=2", "remove data/" TIMELINE_FILE),
		CASE("row 26",
			 "refused: *needs this node*Too few", "needed", "no --yes"),
		CASE("row 27",
			 CLONED, "needed", "--yes"),
		CASE("row 28",
			 CLONED, "needed", STOPPED),
		CASE("row 29",
			 "refused: *needs this node*has refused", "?pg_leader_prepare_restart => error", "no --yes"),
		CASE("row 30",
			 CLONED, "?pg_leader_prepare_restart => error", "--yes")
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
		CASE("row 31",
			 CLONED),
		CASE("row 32",
			 "refused: *pg_wal\" cannot be written", "read-only=data/pg_wal", "expect no output <hold"),
		CASE("row 33",
			 "refused: *space\" cannot be written", "read-only=space", "expect no output <hold"),
		CASE("row 34",
			 "refused: *cannot be written", "read-only=space/" TABLESPACE_VERSION_DIRECTORY, "expect no output <hold"),
		CASE("row 35",
			 CLONED, "read-only=space/PG_14_1"),
		CASE("row 36",
			 CLONED, "read-only=space", "remove space/" TABLESPACE_VERSION_DIRECTORY)
	};

	RUN_CASES(ctl_commands_reinit, node, tablespace, cases);
}

static void
test_failures(void **state)
{
	static const Case cases[] = {
		CASE("row 37",
			 "done: *cloning again*this node is cloned", "create " REQUEST, "no primary"),
		CASE("row 38",
			 "done: *this node is cloned", "create data/" REINIT_FAILURE_FILE " with text An earlier failure."),
		CASE("row 39",
			 "refused: *could not clone the primary*No room",
			 "at start: create data/" REINIT_FAILURE_FILE " with text No room."),
		CASE("row 40",
			 "refused: *could not start*undone", "start fails", "expect file data/postmaster.pid"),
		CASE("row 41",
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
		"no --yes", "?sum(backup_streamed) => progress=1", "&look=sum(backup_streamed)", NULL
	};
	static const Case cases[] = {
		CASE("row 42",
			 "done: *waiting for another node*<hold>*is cloned", "needed", "at look: no needed"),
		CASE("row 43",
			 "done: *waiting for another node*<hold>*is cloned", NO_GRANT, "at look: ?pg_leader_prepare_restart =>"),
		CASE("row 44",
			 "done: *waiting for another node*<hold>*is cloned", "needed", "at look: at look: wait 200 s",
			 "at look: at look: ?sum(backup_streamed) => progress=2", "at look: at look: at look: wait 200 s",
			 "at look: at look: at look: at look: no needed"),
		CASE("row 45",
			 "refused: *waiting for another node*needs this node", "needed", "at look: at look: wait 200 s",
			 "at look: at look: at look: wait 200 s", "at look: at look: at look: at look: no needed"),
		CASE("row 46",
			 "refused: *waiting for another node*needs this node", "needed", "at look: at look: wait 200 s",
			 "at look: at look: ?sum(backup_streamed) => progress=", "at look: at look: at look: wait 200 s",
			 "at look: at look: at look: at look: no needed"),
		CASE("row 47",
			 "refused: *waited 3.0 s for another node to return", "needed", "--timeout=3"),
		CASE("row 48",
			 "refused: *waiting for another node*needs this node*Too few", "needed", "--timeout=3"),
		CASE("row 49",
			 "refused: *waiting for another node*needs this node*has refused", NO_GRANT, "--timeout=3"),
		CASE("row 50",
			 "failed: *this server is the primary", "needed", "at look: no needed", "at look: " IS_PRIMARY,
			 "expect no output <hold"),
		CASE("row 51",
			 "failed: *this server is the primary", "&grant=prepare_restart", "at grant: " IS_PRIMARY,
			 "expect no output <hold"),
		CASE("row 52",
			 "refused: *needs this node", "needed"),
		CASE("row 53",
			 "refused: *needs this node", "needed", "?sum(backup_streamed) => progress=", "expect no output waiting"),
		CASE("row 54",
			 CLONED, NO_GRANT, "?sum(backup_streamed) => progress=", "own postgres is lost")
	};

	RUN_CASES(ctl_commands_reinit, node, busy, cases);
}

/* The request names the primary, and is durable before the server starts. */
static void
test_request(void **state)
{
	static const char *const dying[] = {
		A_NODE, RUNNING, "start fails", "at start: create data/" REJOIN_PLAN_FILE, NULL
	};
	static const Case cases[] = {
		CASE("row 55",
			 "failed: ", "expect file " REQUEST " with text 0 3 5432\n"),
		CASE("row 56",
			 "failed: ", "timeline of the primary=4", "plain primary", "expect file " REQUEST " with text 0 4 5432\n"),
		CASE("row 57",
			 "failed: ", "create " REQUEST " with text earlier", "expect file " REQUEST " with text earlier",
			 "expect no output <hold"),
		CASE("row 58",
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
		TEST(test_request),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
