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
#define SERVERS		"+data/" SERVER_LIST_FILE "=h0 5433 5432\nh1 5433 5432\n"
#define RESTORED	"+data/pg_wal/archive_status/000000010000000000000007.done"
#define SIX_PAUSES	"at pause: at pause: at pause: at pause: at pause: at pause: "
#define ARCHIVES	"%archive_mode = on", "%archive_command = 'theirs'"

static const char *const backup[] = {A_NODE, "+data/recovery.signal", "+data/pg_logical/", NULL};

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
		{"refused: replaying"},
		{"refused: replaying", {"+" RECORD "=4\n"}},
		{"done: none", {"-data/recovery.signal"}},
		{"refused: replaying", {"-data/recovery.signal", "+" RECORD}},
		{"refused: replayed", {"-data/recovery.signal", "+" RECORD "=4\n", "-data/" TIMELINE_FILE}},
		{"done: accepted", {"-data/recovery.signal", "+" RECORD "=4\n"}}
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
	static const char *const member[] = {"+node/state/database=1 42", "Database system identifier=42", NULL};
	static const Case cases[] = {
		{"done: member"},
		{"done: member", {"state=7 2 222"}},
		{"done: new", {"Database system identifier=43"}},
		{"done: new", {"-node/state/database"}},
		{"done: new", {"-node/state/state"}},
		{"done: new", {"-node/secret"}},
		{"done: member", {"node directory=data/inner", "+data/inner/secret", "@data/inner/state=node/state"}},
		{
			"done: new",
			{"node directory=data/inner", "+data/inner/secret", "@data/inner/state=node/state", "state=7 2 222"}
		}
	};

	RUN_CASES(check, backup, member, cases);
}

static void
test_cluster_of_the_host_has_to_be_down(void **state)
{
	static const Case cases[] = {
		{"done: ", {"h1=running"}},
		{"refused: *h2:5432 of the former cluster is still running", {"h2=running", "--yes"}},
		{"refused: *h0:5432 of the former cluster is still running", {"h0=refusing"}},
		{"refused: *h2:5432 of the former cluster is still running", {"h0=silent", "h2=running"}},
		{"refused: *h2:5432 of the former cluster is still running", {"h2=running", "state=7 1 221"}},
		{"refused: *h2:5432 of the former cluster is still running", {"h2=running", "-node/state", "listed=h2:5432"}},
		{"done: ", {"h3=running", "listed=h3:5432"}},
		{"done: ", {"h2=running", "state=7 1 220"}},
		{"refused: *could not verify*no answer from h2", {"h2=silent", "no --yes"}},
		{"refused: *<silent: h0:5432 h2:5432>", {"any server=silent", "trace pings", "no --yes", "~>*<silent"}},
		{"done: ", {"h2=silent", "--yes"}},
		{"refused: *waited 3.0 s for an answer from h2:5432", {"h2=silent", "--yes", "--timeout=3"}},
		{"done: *warning: could not verify", {"h2=silent", "--dry-run"}},
		{"done: ", {"h3=running", "-node/state", "listed=h3:5432", "own host=h3"}},
		{"done: ", {"h1=running", "-node/state", "listed=h1:5432", "own host=h3"}}
	};

	RUN_CASES(check, backup, NULL, cases);
}

static void
test_cluster_of_the_backup_is_not_harmed(void **state)
{
	static const char *const elsewhere[] = {"-node/state", SERVERS, "h0=running", NULL};
	static const Case cases[] = {
		{"done: "},
		{"refused: *write into its archive*add --set=archive_mode=off.", {ARCHIVES}},
		{"refused: *write into its archive", {"%archive_mode = always", "%archive_library = 'theirs'"}},
		{"done: ", {ARCHIVES, "%archive_mode = off"}},
		{"done: ", {ARCHIVES, "--set=archive_command=theirs"}},
		{
			"refused: *write into its archive",
			{ARCHIVES, "--set=archive_command=theirs", "+data/" SHARED_CONFIG_FILE "=archive_command = 'theirs'\n"}
		},
		{"refused: *remove files from its archive", {"%archive_cleanup_command = 'theirs'"}},
		{"refused: *run its pg_leader.on_leader_change", {"%pg_leader.on_leader_change = 'theirs'"}},
		{"done: ", {ARCHIVES, "h0=down"}},
		{"refused: *no answer from h0", {ARCHIVES, "h0=silent", "no --yes"}},
		{"refused: *does not name the servers", {ARCHIVES, "-data/" SERVER_LIST_FILE, "no --yes"}},
		{"done: ", {"-data/" SERVER_LIST_FILE}},
		{"done: ", {ARCHIVES, "-data/" SERVER_LIST_FILE, "h0=down", "state=7 1 222"}},
		{
			"refused: *does not name the servers",
			{ARCHIVES, "-data/" SERVER_LIST_FILE, "h0=down", "state=6 1 222", "no --yes"}
		},

		/* Each server counts, at its own port or at those that it may have. */
		{"refused: *h2:6000 of the former", {ARCHIVES, "h0=down", "h2=running", SERVERS "h2 5433 6000"}},
		{"refused: *h1:6000 of the former", {ARCHIVES, "h0=down", "h1=running", SERVERS "h1 6001 6000"}},
		{"refused: *from h2:5432, h2:6000.", {ARCHIVES, "h0=down", "h2=silent", SERVERS "h2 6001 0", "no --yes"}},
		{"refused: *h2:5432 of the former", {ARCHIVES, "h0=silent", "h2=running", SERVERS "h2 5433 5432"}}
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
		{
			"done: <hold after changes>*<start*ended*<hold",
			{
				"+data/" ARCHIVED_FILE, "=" RECORD "=3\n", "!data/standby.signal", "!data/" TIMELINE_FILE,
				"!data/" ARCHIVED_FILE
			}
		},
		{"done: *node_id=-1*action=promote*standby=off*replication_workers=0*cleanup_command=\n*mode=off*private"},
		{"done: *workers=9*replication_workers=0", {"--set=max_logical_replication_workers=9"}},
		{"done: *max_prepared_transactions=7*apply_delay=0", {"max_prepared_xacts setting=7"}},
		{"done: *max_prepared_transactions=8", {"max_prepared_xacts setting=7", "%max_prepared_transactions = 8"}},
		{"done: *archive_mode=on", {ARCHIVES}},
		{"done: <sync*to " RECORD ">*<hold*<remove data/standby.signal>*<start", {"trace"}},
		{"done: *<hold*<hold*<remove data/" TIMELINE_FILE "><sync data>*to " RECORD ">", {"trace"}},
		{"done: ", {"-data/recovery.signal", STATE "in archive recovery", "=data/recovery.signal"}},
		{"done: ", {"-data/recovery.signal", STATE "shut down in recovery", "=data/recovery.signal"}},
		{"done: ", {"-data/recovery.signal", STATE "in crash recovery", "!data/recovery.signal"}},
		{"done: ", {"-data/recovery.signal", STATE "in production", "!data/recovery.signal"}},
		{"failed: *still running", {"at start: h0=running", "=" RECORD "=", "=data/" TIMELINE_FILE}},
		{"failed: *its subscriptions", {"-node/state", SERVERS, "h0=running", "?pg_subscription => row="}},
		{"failed: *could not verify", {"at start: h0=silent", "no --yes", "=" RECORD "="}},
		{
			"done: ",
			{"-node/state", SERVERS, "h0=running", "?pg_subscription => row=", "%max_logical_replication_workers = 0"}
		},
		{"failed: *waited 3.0 s for the next segment of WAL", {"starting", "--timeout=3"}},
		{"failed: *makes no progress*left running", {"starting"}},
		{"done: ", {"starting", "at pause: at pause: no starting", "--timeout=3", RESTORED, "~replaying WAL"}},
		{"done: ", {"starting", SIX_PAUSES "no starting"}},
		{"done: *replaying WAL segment 000000010000000000000007", {"starting", RESTORED, SIX_PAUSES "no starting"}},
		{"failed: *replaying WAL segment 000000010000000000000007*no progress", {"starting", RESTORED, "--timeout=1"}}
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

#define RESTORE		"+data/postgresql.auto.conf=restore_command = restore\n"

static void
test_commands_of_the_restore_do_not_last(void **state)
{
	static const Case cases[] = {
		{"done: <restore>", {RESTORE}},
		{"done: <cluster>", {RESTORE, "%restore_command = cluster"}},
		{"done: <unset>", {RESTORE "recovery_end_command = rm"}},
		{"done: <unset>", {RESTORE "recovery_end_command = rm", "name=recovery_end_command"}},
		{"done: <shared>", {"+data/" SHARED_CONFIG_FILE "=restore_command = shared"}},
		{"done: <unset>", {"%pg_leader.listen_addresses = h0", "name=pg_leader.listen_addresses"}},
		{"done: <h1>", {"%pg_leader.listen_addresses = h1", "name=pg_leader.listen_addresses"}}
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
