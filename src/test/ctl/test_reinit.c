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
#define IS_PRIMARY	"+data/standby.signal=" GUARD_SENTINEL
#define NO_GRANT	"?pg_leader_prepare_restart => error"

static const char *const node[] = {A_NODE, RUNNING, "at start: -" REQUEST, NULL};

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
		{CLONED},
		{"done: *<trial>*nothing was changed", {"--dry-run", "=data/postmaster.pid", "!" REQUEST}},
		{"refused: *not a node", {"%pg_leader.failover = off"}},
		{"refused: *not a node", {"copied configuration"}},
		{"refused: *major upgrade*upgrade --undo", {UPGRADING, "-data/global", STOPPED}},
		{CLONED, {"-data/global", STOPPED}},
		{"refused: *server of a container", {"in a container"}},
		{"refused: *in use by a server", {STOPPED, "#node/state/" STATE_LOCK_NAME}},
		{"refused: pg_leaderctl: error: this server is the primary", {IS_PRIMARY, "--yes"}},
		{"refused: pg_leaderctl: error: this server is the primary", {"-data/standby.signal"}},
		{"refused: *does not tell whether*kill its postmaster", {IS_PRIMARY, "login fails", "--yes"}},
		{"refused: *does not tell whether", {IS_PRIMARY, "?AS is_promoted => error"}},
		{"refused: *has not become a standby", {IS_PRIMARY, "?AS is_promoted => is_promoted=f", "--yes"}},
		{"done: *this node is cloned", {IS_PRIMARY, STOPPED}},
		{"failed: *this server is the primary", {"at trial: " IS_PRIMARY, "=data/postmaster.pid", "!" REQUEST}},
		{"failed: *this server is the primary", {"no primary", "at search: " IS_PRIMARY, "!" REQUEST}},
		{"refused: *would not start", {"trial fails", "~<hold"}},
		{"refused: *another pg_leaderctl", {"#node/"}},
		{"refused: *could not find a primary", {"no primary", STOPPED}},
		{"refused: *could not find a primary", {"no primary", "--yes"}},
		{"refused: *could not find a primary*followed a later primary", {"timeline of the primary=2", STOPPED}},
		{"refused: *followed a later primary", {"timeline of the primary=2", "primary is down"}},
		{CLONED, {"timeline of the primary=2", "?AS is_promoted => is_promoted=t"}},
		{CLONED, {"timeline of the primary=2", "plain primary"}},
		{CLONED, {"timeline of the primary=2", "-data/" TIMELINE_FILE}},
		{"refused: *needs this node*Too few", {"needed", "no --yes"}},
		{CLONED, {"needed", "--yes"}},
		{CLONED, {"needed", STOPPED}},
		{"refused: *needs this node*has refused", {"?pg_leader_prepare_restart => error", "no --yes"}},
		{CLONED, {"?pg_leader_prepare_restart => error", "--yes"}}
	};

	RUN_CASES(ctl_commands_reinit, node, NULL, cases);
}

static void
test_clone_has_to_be_able_to_write(void **state)
{
	static const char *const tablespace[] = {
		"+space/" TABLESPACE_VERSION_DIRECTORY "/5/7", "+space/PG_14_1/", "@data/pg_tblspc/9=space", NULL
	};
	static const Case cases[] = {
		{CLONED},
		{"refused: *pg_wal\" cannot be written", {"read-only=data/pg_wal", "~<hold"}},
		{"refused: *space\" cannot be written", {"read-only=space", "~<hold"}},
		{"refused: *cannot be written", {"read-only=space/" TABLESPACE_VERSION_DIRECTORY, "~<hold"}},
		{CLONED, {"read-only=space/PG_14_1"}},
		{CLONED, {"read-only=space", "-space/" TABLESPACE_VERSION_DIRECTORY}}
	};

	RUN_CASES(ctl_commands_reinit, node, tablespace, cases);
}

static void
test_failures(void **state)
{
	static const Case cases[] = {
		{"done: *cloning again*this node is cloned", {"+" REQUEST, "no primary"}},
		{"done: *this node is cloned", {"+data/" REINIT_FAILURE_FILE "=An earlier failure."}},
		{"refused: *could not clone the primary*No room", {"at start: +data/" REINIT_FAILURE_FILE "=No room."}},
		{"refused: *could not start*undone", {"start fails", "=data/postmaster.pid"}},
		{
			"failed: *has begun to replace its data",
			{"start fails", "at start: +" REQUEST, "at start: +data/" REJOIN_PLAN_FILE, "=" REQUEST}
		}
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
		{"done: *waiting for another node*<hold>*is cloned", {"needed", "at look: no needed"}},
		{"done: *waiting for another node*<hold>*is cloned", {NO_GRANT, "at look: ?pg_leader_prepare_restart =>"}},
		{
			"done: *waiting for another node*<hold>*is cloned",
			{
				"needed", "at look: at look: wait=200", "at look: at look: ?sum(backup_streamed) => progress=2",
				"at look: at look: at look: wait=200", "at look: at look: at look: at look: no needed"
			}
		},
		{
			"refused: *waiting for another node*needs this node",
			{
				"needed", "at look: at look: wait=200", "at look: at look: at look: wait=200",
				"at look: at look: at look: at look: no needed"
			}
		},
		{
			/* It is no progress that the other node's clone has vanished. */
			"refused: *waiting for another node*needs this node",
			{
				"needed", "at look: at look: wait=200", "at look: at look: ?sum(backup_streamed) => progress=",
				"at look: at look: at look: wait=200", "at look: at look: at look: at look: no needed"
			}
		},
		{"refused: *waited 3.0 s for another node to return", {"needed", "--timeout=3"}},
		{"refused: *waiting for another node*needs this node*Too few", {"needed", "--timeout=3"}},
		{"refused: *waiting for another node*needs this node*has refused", {NO_GRANT, "--timeout=3"}},
		{"failed: *this server is the primary", {"needed", "at look: no needed", "at look: " IS_PRIMARY, "~<hold"}},
		{"failed: *this server is the primary", {"&grant=prepare_restart", "at grant: " IS_PRIMARY, "~<hold"}},
		{"refused: *needs this node", {"needed"}},
		{"refused: *needs this node", {"needed", "?sum(backup_streamed) => progress=", "~waiting"}},
		{CLONED, {NO_GRANT, "?sum(backup_streamed) => progress=", "own postgres is lost"}}
	};

	RUN_CASES(ctl_commands_reinit, node, busy, cases);
}

/* The request names the primary, and is durable before the server starts. */
static void
test_request(void **state)
{
	static const char *const dying[] = {A_NODE, RUNNING, "start fails", "at start: +data/" REJOIN_PLAN_FILE, NULL};
	static const Case cases[] = {
		{"failed: ", {"=" REQUEST "=0 3 5432\n"}},
		{"failed: ", {"timeline of the primary=4", "plain primary", "=" REQUEST "=0 4 5432\n"}},
		{"failed: ", {"+" REQUEST "=earlier", "=" REQUEST "=earlier", "~<hold"}},
		{"failed: *<hold>*to " REQUEST ">*<sync data>*<start", {"trace"}}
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
