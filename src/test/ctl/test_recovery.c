/*-------------------------------------------------------------------------
 *
 * test_recovery.c
 *		Unit tests of the guards around the recovery of a backup by "pg_leaderctl init --force".
 *
 * If this broke, a recovery would pass its target, or harm the archive of a cluster that still runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/setup/force.h"
#include "bin/setup/recovery.h"
#include "cluster_fixture.h"
#include "common/shared_config.h"

#define RECORD		"data/" RECOVERY_FILE
#define SERVERS		"create data/" SERVER_LIST_FILE " with text h0 5433 5432\nh1 5433 5432\n"
#define RESTORED	"create data/pg_wal/archive_status/000000010000000000000007.done"
#define SIX_PAUSES	"at pause: at pause: at pause: at pause: at pause: at pause: "
#define ARCHIVES	"configure archive_mode = on", "configure archive_command = 'theirs'"

static const char *const backup[] = {A_NODE, "create data/recovery.signal", "create data/pg_logical/", NULL};

char *
ctl_address_of_host(void)
{
	return pg_strdup("h1");
}

void
ctl_http_move_to_host(CtlSetup *setup)
{
}

const char *
ctl_force_shared_settings(const CtlLocal *local)
{
	return NULL;
}

static CtlSetup *
begin(Ctl *ctl)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->file = ctl_join_file_read(NULL);
	if (holds("listed"))
		simple_string_list_append(&setup->file->servers, fact("listed", NULL));
	return setup;
}

static CtlExit
tell_stage(Ctl *ctl)
{
	static const char *const names[] = {"none", "replaying", "replayed", "accepted"};
	const CtlLocal *local = ctl_local_find(ctl->local);

	puts(names[ctl_recovery_stage(local)]);
	ctl_recovery_refuse(local);
	return CTL_YES;
}

static void
test_stages(void **state)
{
	static const Case cases[] = {
		CASE("row 1",
			 "refused: replaying"),
		CASE("row 2",
			 "refused: replaying", "create " RECORD " with text 4\n"),
		CASE("row 3",
			 "done: none", "remove data/recovery.signal"),
		CASE("row 4",
			 "refused: replaying", "remove data/recovery.signal", "create " RECORD),
		CASE("row 5",
			 "refused: replayed", "remove data/recovery.signal", "create " RECORD " with text 4\n",
			 "remove data/" TIMELINE_FILE),
		CASE("row 6",
			 "done: accepted", "remove data/recovery.signal", "create " RECORD " with text 4\n")
	};

	RUN_CASES(tell_stage, backup, NULL, cases);
}

static CtlExit
check(Ctl *ctl)
{
	CtlSetup   *setup = begin(ctl);
	const CtlRecovery *recovery = ctl_recovery_begin(setup);

	puts(recovery->keeps_state ? "member" : "new");
	ctl_recovery_check(setup, recovery);
	return CTL_YES;
}

static void
test_state_is_kept_only_by_its_host(void **state)
{
	static const char *const member[] = {
		"create node/state/database with text 1 42", "Database system identifier=42", NULL
	};
	static const Case cases[] = {
		CASE("row 7",
			 "done: member"),
		CASE("row 8",
			 "done: member", "write state of cluster 7, node 2, roles voter voter voter"),
		CASE("row 9",
			 "done: new", "Database system identifier=43"),
		CASE("row 10",
			 "done: new", "remove node/state/database"),
		CASE("row 11",
			 "done: new", "remove node/state/state"),
		CASE("row 12",
			 "done: new", "remove node/secret"),
		CASE("row 13",
			 "done: member", "node directory=data/inner", "create data/inner/secret",
			 "link data/inner/state to node/state"),
		CASE("row 14",
			 "done: new", "node directory=data/inner", "create data/inner/secret",
			 "link data/inner/state to node/state", "write state of cluster 7, node 2, roles voter voter voter")
	};

	RUN_CASES(check, backup, member, cases);
}

static void
test_cluster_of_the_host_has_to_be_down(void **state)
{
	static const Case cases[] = {
		CASE("row 15",
			 "done: ", "h1=running"),
		CASE("row 16",
			 "refused: *h2:5432 of the former cluster is still running", "h2=running", "--yes"),
		CASE("row 17",
			 "refused: *h0:5432 of the former cluster is still running", "h0=refusing"),
		CASE("row 18",
			 "refused: *h2:5432 of the former cluster is still running", "h0=silent", "h2=running"),
		CASE("row 19",
			 "refused: *h2:5432 of the former cluster is still running", "h2=running",
			 "write state of cluster 7, node 1, roles voter voter replica"),
		CASE("row 20",
			 "refused: *h2:5432 of the former cluster is still running", "h2=running", "remove node/state",
			 "listed=h2:5432"),
		CASE("row 21",
			 "done: ", "h3=running", "listed=h3:5432"),
		CASE("row 22",
			 "done: ", "h2=running", "write state of cluster 7, node 1, roles voter voter removed"),
		CASE("row 23",
			 "refused: *could not verify*no answer from h2", "h2=silent", "no --yes"),
		CASE("row 24",
			 "refused: *<silent: h0:5432 h2:5432>", "any server=silent", "trace pings", "no --yes",
			 "expect no output >*<silent"),
		CASE("row 25",
			 "done: ", "h2=silent", "--yes"),
		CASE("row 26",
			 "refused: *waited 3.0 s for an answer from h2:5432", "h2=silent", "--yes", "--timeout=3"),
		CASE("row 27",
			 "done: *warning: could not verify", "h2=silent", "--dry-run"),
		CASE("row 28",
			 "done: ", "h3=running", "remove node/state", "listed=h3:5432", "own host=h3"),
		CASE("row 29",
			 "done: ", "h1=running", "remove node/state", "listed=h1:5432", "own host=h3")
	};

	RUN_CASES(check, backup, NULL, cases);
}

static void
test_cluster_of_the_backup_is_not_harmed(void **state)
{
	static const char *const elsewhere[] = {"remove node/state", SERVERS, "h0=running", NULL};
	static const Case cases[] = {
		CASE("row 30",
			 "done: "),
		CASE("row 31",
			 "refused: *write into its archive*add --set=archive_mode=off.", ARCHIVES),
		CASE("row 32",
			 "refused: *write into its archive", "configure archive_mode = always",
			 "configure archive_library = 'theirs'"),
		CASE("row 33",
			 "done: ", ARCHIVES, "configure archive_mode = off"),
		CASE("row 34",
			 "done: ", ARCHIVES, "--set=archive_command=theirs"),
		CASE("row 35",
			 "refused: *write into its archive", ARCHIVES, "--set=archive_command=theirs",
			 "create data/" SHARED_CONFIG_FILE " with text archive_command = 'theirs'\n"),
		CASE("row 36",
			 "refused: *remove files from its archive", "configure archive_cleanup_command = 'theirs'"),
		CASE("row 37",
			 "refused: *run its pg_leader.on_leader_change", "configure pg_leader.on_leader_change = 'theirs'"),
		CASE("row 38",
			 "done: ", ARCHIVES, "h0=down"),
		CASE("row 39",
			 "refused: *no answer from h0", ARCHIVES, "h0=silent", "no --yes"),
		CASE("row 40",
			 "refused: *does not name the servers", ARCHIVES, "remove data/" SERVER_LIST_FILE, "no --yes"),
		CASE("row 41",
			 "done: ", "remove data/" SERVER_LIST_FILE),
		CASE("row 42",
			 "done: ", ARCHIVES, "remove data/" SERVER_LIST_FILE, "h0=down",
			 "write state of cluster 7, node 1, roles voter voter voter"),
		CASE("row 43",
			 "refused: *does not name the servers", ARCHIVES, "remove data/" SERVER_LIST_FILE, "h0=down",
			 "write state of cluster 6, node 1, roles voter voter voter", "no --yes"),

		/* Each server counts, at its own port or at those that it may have. */
		CASE("row 44",
			 "refused: *h2:6000 of the former", ARCHIVES, "h0=down", "h2=running", SERVERS "h2 5433 6000"),
		CASE("row 45",
			 "refused: *h1:6000 of the former", ARCHIVES, "h0=down", "h1=running", SERVERS "h1 6001 6000"),
		CASE("row 46",
			 "refused: *from h2:5432, h2:6000.", ARCHIVES, "h0=down", "h2=silent", SERVERS "h2 6001 0", "no --yes"),
		CASE("row 47",
			 "refused: *h2:5432 of the former", ARCHIVES, "h0=silent", "h2=running", SERVERS "h2 5433 5432")
	};

	RUN_CASES(check, backup, elsewhere, cases);
}

/* Shows the options with which the server is started. */
void
ctl_postmaster_check_running(const CtlLocal *local)
{
	for (const SimpleStringListCell *cell = local->start_options.head; cell; cell = cell->next)
		puts(cell->val);
	puts(local->is_private && local->is_outside_cluster ? "private" : "public");
}

static CtlExit
recover(Ctl *ctl)
{
	CtlSetup   *setup = begin(ctl);
	CtlRecovery *recovery = ctl_recovery_begin(setup);

	ctl_recovery_end(setup, recovery, ctl_recovery_replay(setup));
	return CTL_YES;
}

static void
test_replay(void **state)
{
	static const Case cases[] = {
		CASE("row 48",
			 "done: <hold after changes>*<start*ended*<hold", "create data/" ARCHIVED_FILE,
			 "expect file " RECORD " with text 3\n", "expect no file data/standby.signal",
			 "expect no file data/" TIMELINE_FILE, "expect no file data/" ARCHIVED_FILE),
		CASE("row 49",
			 "done: *node_id=-1*action=promote*standby=off*replication_workers=0*cleanup_command=\n*mode=off*private"),
		CASE("row 50",
			 "done: *workers=9*replication_workers=0", "--set=max_logical_replication_workers=9"),
		CASE("row 51",
			 "done: *max_prepared_transactions=7*apply_delay=0", "max_prepared_xacts setting=7"),
		CASE("row 52",
			 "done: *max_prepared_transactions=8", "max_prepared_xacts setting=7",
			 "configure max_prepared_transactions = 8"),
		CASE("row 53",
			 "done: *archive_mode=on", ARCHIVES),
		CASE("row 54",
			 "done: <sync*to " RECORD ">*<hold*<remove data/standby.signal>*<start", "trace"),
		CASE("row 55",
			 "done: *<hold*<hold*<remove data/" TIMELINE_FILE "><sync data>*to " RECORD ">", "trace"),
		CASE("row 56",
			 "done: ", "remove data/recovery.signal", STATE "in archive recovery", "expect file data/recovery.signal"),
		CASE("row 57",
			 "done: ", "remove data/recovery.signal", STATE "shut down in recovery",
			 "expect file data/recovery.signal"),
		CASE("row 58",
			 "done: ", "remove data/recovery.signal", STATE "in crash recovery", "expect no file data/recovery.signal"),
		CASE("row 59",
			 "done: ", "remove data/recovery.signal", STATE "in production", "expect no file data/recovery.signal"),
		CASE("row 60",
			 "failed: *still running", "at start: h0=running", "expect empty file " RECORD,
			 "expect file data/" TIMELINE_FILE),
		CASE("row 61",
			 "failed: *its subscriptions", "remove node/state", SERVERS, "h0=running", "?pg_subscription => row="),
		CASE("row 62",
			 "failed: *could not verify", "at start: h0=silent", "no --yes", "expect empty file " RECORD),
		CASE("row 63",
			 "done: ", "remove node/state", SERVERS, "h0=running", "?pg_subscription => row=",
			 "configure max_logical_replication_workers = 0"),
		CASE("row 64",
			 "failed: *waited 3.0 s for the next segment of WAL", "starting", "--timeout=3"),
		CASE("row 65",
			 "failed: *makes no progress*left running", "starting"),
		CASE("row 66",
			 "done: ", "starting", "at pause: at pause: no starting", "--timeout=3", RESTORED,
			 "expect no output replaying WAL"),
		CASE("row 67",
			 "done: ", "starting", SIX_PAUSES "no starting"),
		CASE("row 68",
			 "done: *replaying WAL segment 000000010000000000000007", "starting", RESTORED, SIX_PAUSES "no starting"),
		CASE("row 69",
			 "failed: *replaying WAL segment 000000010000000000000007*no progress", "starting", RESTORED, "--timeout=1")
	};

	RUN_CASES(recover, backup, NULL, cases);
}

static CtlExit
plan_settings(Ctl *ctl)
{
	CtlSetup   *setup = begin(ctl);

	ctl_recovery_plan_settings(setup, ctl_recovery_begin(setup));
	printf("<%s>", ctl_editor_get(ctl_local_editor(setup->local), fact("name", "restore_command"), "unset"));
	return CTL_YES;
}

#define RESTORE		"create data/postgresql.auto.conf with text restore_command = restore\n"

static void
test_commands_of_the_restore_do_not_last(void **state)
{
	static const Case cases[] = {
		CASE("row 70",
			 "done: <restore>", RESTORE),
		CASE("row 71",
			 "done: <cluster>", RESTORE, "configure restore_command = cluster"),
		CASE("row 72",
			 "done: <unset>", RESTORE "recovery_end_command = rm"),
		CASE("row 73",
			 "done: <unset>", RESTORE "recovery_end_command = rm", "name=recovery_end_command"),
		CASE("row 74",
			 "done: <shared>", "create data/" SHARED_CONFIG_FILE " with text restore_command = shared"),
		CASE("row 75",
			 "done: <unset>", "configure pg_leader.listen_addresses = h0", "name=pg_leader.listen_addresses"),
		CASE("row 76",
			 "done: <h1>", "configure pg_leader.listen_addresses = h1", "name=pg_leader.listen_addresses")
	};

	RUN_CASES(plan_settings, backup, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_stages),
		TEST(test_state_is_kept_only_by_its_host),
		TEST(test_cluster_of_the_host_has_to_be_down),
		TEST(test_cluster_of_the_backup_is_not_harmed),
		TEST(test_replay),
		TEST(test_commands_of_the_restore_do_not_last),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
