/*-------------------------------------------------------------------------
 *
 * test_recovery.c
 *		Unit tests of the guards around the recovery of a backup by "pg_leaderctl recover".
 *
 * If this broke, a recovery would pass its target, or make a second primary beside a cluster that still runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/force.h"
#include "bin/init/recovery.h"
#include "bin/node/host_facts.h"
#include "bin/node/forked_wal.h"
#include "bin/server/replay_progress.h"
#include "cluster_fixture.h"
#include "common/shared_config.h"

#define RECORD		"data/" RECOVERY_FILE
#define HISTORY		"data/pg_wal/00000003.history"
#define OVERSTATED	" with text 1 0/800 a\n\n2 0/700 b\n"
#define SERVERS		"create data/" SERVER_LIST_FILE " with text h0 5433 5432\n"
#define AT_MEMBER	SERVERS "h1 5433 5432"
#define UNNAMED		"remove data/" SERVER_LIST_FILE
#define FROM(conninfo)	UNNAMED, "configure primary_conninfo = '" conninfo "'"
#define SERVICES	"create services with text [main]\nhost=h0\nport=6000\n"
#define RESTORED	"segment=000000010000000000000007"
#define SIX_PAUSES	"at pause: at pause: at pause: at pause: at pause: at pause: "
#define ARCHIVES	"configure archive_mode = on", "configure archive_command = 'theirs'"
#define ASKED(server)	"done: *warning: *" server " of the former cluster is still running"

static const char *const backup[] = {A_NODE, "create data/recovery.signal", "create data/pg_logical/", "--yes", NULL};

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

	setenv("PGSERVICEFILE", on_host("services"), 1);
	unsetenv("PGPORT");
	setup->file = ctl_join_file_read(NULL);
	if (holds("last option"))
		simple_string_list_append(&setup->local->last_options, fact("last option", NULL));
	if (holds("listed"))
		simple_string_list_append(&setup->file->servers, fact("listed", NULL));
	return setup;
}

static CtlExit
tell_stage(Ctl *ctl)
{
	static const char *const names[] = {"none", "replaying", "replayed", "accepted"};
	const CtlLocal *local = ctl_local_find(ctl->local);

	puts(names[ctl_host_facts_recovery(local)]);
	ctl_recovery_refuse(local);
	return CTL_YES;
}

static void
test_stages(void **state)
{
	static const Case cases[] = {
		CASE("a backup with recovery.signal has yet to be replayed",
			 "refused: replaying"),
		CASE("recovery.signal outweighs the record of an earlier recovery",
			 "refused: replaying", "create " RECORD " with text 4\n"),
		CASE("without signal and record, there is no recovery",
			 "done: none", "remove data/recovery.signal"),
		CASE("an empty record means that the replay is unfinished",
			 "refused: replaying", "remove data/recovery.signal", "create " RECORD),
		CASE("a record with a timeline means that the replay has ended",
			 "refused: replayed", "remove data/recovery.signal", "create " RECORD " with text 4\n",
			 "remove data/" TIMELINE_FILE),
		CASE("the recovery is over once the server has run as a node",
			 "done: accepted", "remove data/recovery.signal", "create " RECORD " with text 4\n")
	};

	RUN_CASES(tell_stage, backup, NULL, cases);
}

static CtlExit
check(Ctl *ctl)
{
	CtlSetup   *setup = begin(ctl);
	const CtlRecovery *recovery = ctl_recovery_begin(setup, STANDBY_NOT_RECOVERED);

	puts(recovery->keeps_state ? "member" : "new");
	ctl_force_confirm_backup(setup, ctl_former_servers_check(setup, &recovery->servers));
	return CTL_YES;
}

static void
test_state_is_kept_only_by_its_host(void **state)
{
	static const char *const member[] = {
		"create node/state/database with text 1 42", "Database system identifier=42", NULL
	};
	static const Case cases[] = {
		CASE("a host keeps its state for a backup of its database",
			 "done: member"),
		CASE("a host keeps its state for a backup of another node",
			 "done: member", "write state of cluster 7, node 2, roles voter voter voter"),
		CASE("the state of another database is not kept",
			 "done: new", "Database system identifier=43"),
		CASE("state that names no database is not kept",
			 "done: new", "remove node/state/database"),
		CASE("a host without a state file is new",
			 "done: new", "remove node/state/state"),
		CASE("a host without the secret is new",
			 "done: new", "remove node/secret"),
		CASE("state within the data directory is kept if it is this node's",
			 "done: member", "node directory=data/inner", "create data/inner/secret",
			 "link data/inner/state to node/state"),
		CASE("state within the data directory is not kept if it is another node's",
			 "done: new", "node directory=data/inner", "create data/inner/secret",
			 "link data/inner/state to node/state", "write state of cluster 7, node 2, roles voter voter voter")
	};

	RUN_CASES(check, backup, member, cases);
}

static void
test_cluster_of_the_host_has_to_be_down(void **state)
{
	static const Case cases[] = {
		CASE("this host's own server is no obstacle",
			 "done: ", "h1=running"),
		CASE("a running member prevents the recovery despite --yes",
			 "refused: *h2:5432 of the former cluster is still running", "h2=running", "--yes"),
		CASE("a member that refuses the login is running",
			 "refused: *h0:5432 of the former cluster is still running", "h0=refusing"),
		CASE("a running member is found behind a silent one",
			 "refused: *h2:5432 of the former cluster is still running", "h0=silent", "h2=running"),
		CASE("a running replica prevents the recovery too",
			 "refused: *h2:5432 of the former cluster is still running", "h2=running",
			 "write state of cluster 7, node 1, roles voter voter replica"),
		CASE("without state, the servers of the join file are asked",
			 "refused: *h2:5432 of the former cluster is still running", "h2=running", "remove node/state",
			 "listed=h2:5432"),
		CASE("with a member list, the join file is not consulted",
			 "done: ", "h3=running", "listed=h3:5432"),
		CASE("a removed member may be running",
			 "done: ", "h2=running", "write state of cluster 7, node 1, roles voter voter removed"),
		CASE("members that are down may have later commits, so the recovery needs --yes",
			 "refused: *not confirmed*not archived", "no --yes"),
		CASE("a silent member is named",
			 "refused: *could not verify*no answer from h2", "h2=silent", "no --yes"),
		CASE("all silent members are awaited together",
			 "refused: *<silent: h0:5432 h2:5432>", "any server=silent", "trace pings", "no --yes",
			 "expect no output >*<silent"),
		CASE("--yes accepts a silent member",
			 "done: ", "h2=silent", "--yes"),
		CASE("a short timeout does not make a member count as silent",
			 "refused: *waited 3.0 s for an answer from h2:5432", "h2=silent", "--yes", "--timeout=3"),
		CASE("a dry run only warns of a silent member",
			 "done: *warning: could not verify", "h2=silent", "--dry-run"),
		CASE("the join file's entry with this node's address is passed over",
			 "done: ", "h3=running", "remove node/state", "listed=h3:5432", "own host=h3"),
		CASE("the join file's entry with another local address is passed over",
			 "done: ", "h1=running", "remove node/state", "listed=h1:5432", "own host=h3")
	};

	RUN_CASES(check, backup, NULL, cases);
}

static void
test_cluster_of_the_backup_is_asked(void **state)
{
	static const char *const elsewhere[] = {"remove node/state", SERVERS, "h0=running", NULL};
	static const Case cases[] = {
		CASE("a backup may be recovered beside its cluster",
			 "done: *warning: *h0:5432 of the former cluster is still running*separate copy"),
		CASE("it needs no answer from that cluster",
			 "done: ", "h0=silent", "--timeout=3", "expect no output warning"),
		CASE("it may not be recovered at the address of a member",
			 "refused: *h0:5432 of the former*take the place", AT_MEMBER),
		CASE("a host at such an address needs --yes if a member is silent",
			 "refused: *no answer from h0", AT_MEMBER, "h0=silent", "no --yes"),
		CASE("it may replace a cluster that is down",
			 "done: ", AT_MEMBER, "h0=down"),
		CASE("a backup need not name its servers",
			 "done: ", ARCHIVES, UNNAMED),

		/* A plain server is known only by primary_conninfo. */
		CASE("the source of a standby's backup is asked",
			 ASKED("h0:5432"), FROM("host=h0")),
		CASE("so is one that the command line has named",
			 ASKED("h0:5432"), UNNAMED, "last option=--primary_conninfo=host=h0"),
		CASE("so is one that only an interrupted run has seen",
			 ASKED("h0:5432"), UNNAMED, "create " RECORD, "create data/" UNPUBLISHED_FILE " with text 7\nh0:5432\n"),
		CASE("each host of a list is asked at its port",
			 ASKED("h0:6000"), FROM("host=h2,h0 port=5432,6000")),
		CASE("a URI names hosts too",
			 ASKED("h0:6000"), FROM("postgresql://h2,h0:6000")),
		CASE("an address outranks the name",
			 ASKED("h0:5432"), FROM("host=h2 hostaddr=h0")),
		CASE("a service is looked up",
			 ASKED("h0:6000"), FROM("service=main"), SERVICES),
		CASE("an unknown service is no answer",
			 "refused: *could not find the servers", FROM("service=other"), SERVICES),
		CASE("a login without a server names none",
			 "done: ", FROM("user=pgleader"), "any server=running", "expect no output warning"),
		CASE("nor does the socket of this server",
			 "done: ", FROM("host=/run/postgresql"), "any server=running", "expect no output warning"),
		CASE("another port of this host is another server",
			 ASKED("localhost:6000"), FROM("host=localhost port=6000"), "localhost=running"),
		CASE("a port alone names a server of this host",
			 ASKED(":6000"), FROM("port=6000"), "any server=running"),

		/* Each server counts, at its own port or at those that it may have. */
		CASE("a server is asked at its recorded port",
			 ASKED("h2:6000"), "h0=down", "h2=running", SERVERS "h2 5433 6000"),
		CASE("a server at another port of this host counts",
			 ASKED("h1:6000"), "h0=down", "h1=running", SERVERS "h1 6001 6000"),
		CASE("a server without a recorded port is asked at both likely ones",
			 "done: *from h2:5432, h2:6000.", "h0=down", "h2=silent", AT_MEMBER "\nh2 6001 0"),
		CASE("a running server is found behind a silent one",
			 "refused: *h2:5432 of the former", "h0=silent", "h2=running", AT_MEMBER "\nh2 5433 5432")
	};

	RUN_CASES(check, backup, elsewhere, cases);
}

/* While the fact "busy" holds, the server reads or writes. */
ReplayProgress
ctl_replay_progress_read(const CtlLocal *local)
{
	static int	bytes = 0;

	return (ReplayProgress)
	{
		fact("segment", ""), psprintf("%d", bytes += holds("busy"))
	};
}

WalEnding
ctl_forked_wal_ending(const CtlLocal *local, const CtlControl *control)
{
	WalEnding	ending = {.is_replayed = holds("all is replayed")};

	return ending;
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
	CtlRecovery *recovery = ctl_recovery_begin(setup, holds("standby") ? STANDBY_TO_TARGET : STANDBY_NOT_RECOVERED);

	ctl_recovery_end(setup, recovery, ctl_recovery_replay(setup, recovery));
	return CTL_YES;
}

static void
test_replay(void **state)
{
	static const Case cases[] = {
		CASE("the replay records its timeline, and removes the former node's files",
			 "done: <hold after changes>*<start*ended*<hold", "create data/" ARCHIVED_FILE,
			 "expect file " RECORD " with text 3\n", "expect no file data/standby.signal",
			 "expect no file data/" TIMELINE_FILE, "expect no file data/" ARCHIVED_FILE),
		CASE("the new history loses an ancestor that the replay has not reached",
			 "done: ", "create " HISTORY OVERSTATED, "expect file " HISTORY " with text 1 0/700 b\n"),
		CASE("a history that is archived stays as it is",
			 "done: ", "create " HISTORY OVERSTATED, "create data/pg_wal/archive_status/00000003.history.done",
			 "expect file " HISTORY OVERSTATED),
		CASE("the server replays in private, without pg_leader, subscriptions or archiving",
			 "done: *node_id=-1*action=promote*standby=off*replication_workers=0*cleanup_command=\n*mode=off*private"),
		CASE("recovery_end_command is not run, and the user is told",
			 "done: *--recovery_end_command=\n*not run*: clean", "configure recovery_end_command = clean"),
		CASE("--set cannot start subscriptions during the replay",
			 "done: *workers=9*replication_workers=0", "--set=max_logical_replication_workers=9"),
		CASE("a limit is raised to that of the control file, and the replay is not delayed",
			 "done: *max_prepared_transactions=7*apply_delay=0", "max_prepared_xacts setting=7"),
		CASE("a higher configured limit stays",
			 "done: *max_prepared_transactions=8", "max_prepared_xacts setting=7",
			 "configure max_prepared_transactions = 8"),
		CASE("a server that archives keeps archive_mode on",
			 "done: *archive_mode=on", ARCHIVES),
		CASE("the record is written before the first other change",
			 "done: <sync*to " RECORD ">*<hold*<remove data/standby.signal>*<start", "trace"),
		CASE("the timeline file is removed durably before the end is recorded",
			 "done: *<hold*<hold*<remove data/" TIMELINE_FILE "><sync data>*to " RECORD ">", "trace"),
		CASE("a crashed archive recovery gets its signal file back",
			 "done: ", "remove data/recovery.signal", STATE "in archive recovery", "expect file data/recovery.signal"),
		CASE("it goes on without an archive, as it may be that of a standby",
			 "done: *restore_command=false", "remove data/recovery.signal", STATE "in archive recovery"),
		CASE("a backup gets no substitute for its restore_command",
			 "done: ", "expect no output restore_command=false"),
		CASE("a stopped archive recovery gets its signal file back",
			 "done: ", "remove data/recovery.signal", STATE "shut down in recovery",
			 "expect file data/recovery.signal"),
		CASE("a crash recovery does not become an archive recovery",
			 "done: ", "remove data/recovery.signal", STATE "in crash recovery", "expect no file data/recovery.signal"),
		CASE("a server that was promoted is not recovered again",
			 "done: ", "remove data/recovery.signal", STATE "in production", "expect no file data/recovery.signal"),
		CASE("a repetition goes on with the recovery of a standby",
			 "done: ", "standby", "create " RECORD, "remove data/standby.signal", "expect file data/recovery.signal"),
		CASE("but not if the interrupted run's server has just ended it",
			 "done: *ended; *has its position", "standby", "create " RECORD, "remove data/standby.signal",
			 "at hold after changes: remove data/recovery.signal", "at hold: remove data/recovery.signal",
			 STATE "shut down", "answer last_replayed_commit with lsn=,last=", "expect no file data/recovery.signal"),
		CASE("data that is at target \"immediate\" recovers to the end of pg_wal, without the archive's WAL",
			 "done: *--recovery_target=\n*history) ;; ?) exit 1;; esac; fetch\n", "all is replayed",
			 "configure recovery_target = immediate", "configure restore_command = fetch"),
		CASE("PostgreSQL finds that target by itself if a record is left",
			 "done: ", "configure recovery_target = immediate", "expect no output --recovery_target="),
		CASE("any other target stays",
			 "done: ", "all is replayed", "configure recovery_target_name = a", "expect no output --recovery_target="),
		CASE("a recovery keeps WAL that may not be archived",
			 "done: *wal_keep_size=1GB"),
		CASE("a member that starts during the replay leaves the recovery unfinished",
			 "failed: *still running", "at start: h0=running", "expect empty file " RECORD,
			 "expect file data/" TIMELINE_FILE),
		CASE("the wait for WAL ends at --timeout",
			 "failed: *waited 3.0 s for the recovery to go on", "starting", "--timeout=3"),
		CASE("a replay without progress fails, and its server is left running",
			 "failed: *makes no progress*left running", "starting"),
		CASE("a short replay reports no progress",
			 "done: ", "starting", "at pause: at pause: no starting", "--timeout=3", RESTORED,
			 "expect no output replaying WAL"),
		CASE("a slow start without restored WAL is awaited",
			 "done: ", "starting", SIX_PAUSES "no starting"),
		CASE("a long replay reports its segment",
			 "done: *replaying WAL segment 000000010000000000000007", "starting", "busy", RESTORED,
			 SIX_PAUSES "at pause: no starting"),
		CASE("a replay that advances outlasts --timeout",
			 "done: ", "starting", "busy", SIX_PAUSES "no starting", "--timeout=2"),
		CASE("a standby that only polls for WAL does not",
			 "failed: *no progress", "starting", "busy", RESTORED, "at start: create data/standby.signal",
			 SIX_PAUSES "no starting", "--timeout=2"),
		CASE("a replay that is stuck names its last segment",
			 "failed: *no progress*segment 000000010000000000000007", "starting", RESTORED, "--timeout=1")
	};

	RUN_CASES(recover, backup, NULL, cases);
}

static CtlExit
plan_settings(Ctl *ctl)
{
	CtlSetup   *setup = begin(ctl);

	ctl_recovery_plan_settings(setup, ctl_recovery_begin(setup, STANDBY_NOT_RECOVERED));
	printf("<%s>", ctl_editor_get(ctl_local_editor(setup->local), fact("name", "restore_command"), "unset"));
	return CTL_YES;
}

#define RESTORE		"create data/postgresql.auto.conf with text restore_command = restore\n"

static void
test_commands_of_the_restore_do_not_last(void **state)
{
	static const Case cases[] = {
		CASE("the restore's restore_command stays if there is no other",
			 "done: <restore>", RESTORE),
		CASE("the cluster's restore_command takes over again",
			 "done: <cluster>", RESTORE, "configure restore_command = cluster"),
		CASE("a restore_command that comes with a recovery_end_command is removed",
			 "done: <unset>", RESTORE "recovery_end_command = rm"),
		CASE("the recovery_end_command is removed",
			 "done: <unset>", RESTORE "recovery_end_command = rm", "name=recovery_end_command"),
		CASE("a shared restore_command stays",
			 "done: <shared>", "create data/" SHARED_CONFIG_FILE " with text restore_command = shared"),
		CASE("another host's address to listen on is removed",
			 "done: <unset>", "configure pg_leader.listen_addresses = h0", "name=pg_leader.listen_addresses"),
		CASE("this host's address to listen on stays",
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
		TEST(test_cluster_of_the_backup_is_asked),
		TEST(test_replay),
		TEST(test_commands_of_the_restore_do_not_last),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
