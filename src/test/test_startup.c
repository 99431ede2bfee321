/*-------------------------------------------------------------------------
 *
 * test_startup.c
 *		Unit tests of how a server with a replicated database starts, and for how
 *		many nodes its commits wait.
 *
 * If this broke, a commit would be lost with the primary, or a former primary
 * would start as one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "compat.h"
#include "error_fixture.h"
#include "failover/worker/archive.h"
#include "failover/walreceiver/archive_fetch.h"
#include "failover/postmaster/shutdown_notice.h"
#include "failover/origin.h"
#include "failover/postmaster/rejoin.h"
#include "failover/postmaster/restart.h"
#include "failover/backend/write_gate.h"
#include "failover/postmaster/startup.h"
#include "failover/walreceiver/stream.h"
#include "failover/timelines.h"
#include "files_fixture.h"
#include "replication/walsender.h"
#include "shared_fixture.h"
#include "storage/ipc.h"
#include "utils/guc.h"

/* What the configuration says, and what startup.c makes of it. */
typedef struct Setting
{
	const char *name;
	const char *value;
	GucSource	source;
} Setting;

static Setting settings[24];
static int	setting_count;

/*
 * What has happened: f, the farewell's memory; o, the data judged, and c, files
 * removed, before there is a signal file (O, C: after); r, a restart.
 */
static char trace[16];

/* What startup.c needs of the server. */
bool		EnableHotStandby;
bool		enableFsync;
bool		fullPageWrites;
bool		wal_log_hints;
int			max_wal_senders;
pid_t		PostmasterPid;
int			MyProcPid;
static char conninfo[] = "user=rep";
char	   *PrimaryConnInfo;

bool
DataChecksumsEnabled(void)
{
	return false;
}

static Setting *
find_setting(const char *name)
{
	for (int i = 0; i < setting_count; i++)
	{
		if (strcmp(settings[i].name, name) == 0)
			return &settings[i];
	}
	assert_true(setting_count < lengthof(settings));
	settings[setting_count].name = name;
	settings[setting_count].value = "";
	settings[setting_count].source = PGC_S_DEFAULT;
	return &settings[setting_count++];
}

const char *
GetConfigOption(const char *name, bool missing_ok, bool restrict_privileged)
{
	return find_setting(name)->value;
}

/* As the server does: what is less does not count. */
void
SetConfigOption(const char *name, const char *value, GucContext context, GucSource source)
{
	Setting    *setting = find_setting(name);

	if (source < setting->source)
		return;
	setting->value = pstrdup(value);
	setting->source = source;
}

static void
note(const char *what)
{
	strlcat(trace, what, sizeof(trace));
}

Size
shutdown_notice_size(void)
{
	return 0;
}

void
shutdown_notice_prepare(void)
{
	note("f");
}

void
timelines_clean(void)
{
	note(files_exist(STANDBY_SIGNAL_FILE) ? "C" : "c");
}

void
timelines_complete(void)
{
}

bool
origin_begin(void)
{
	note(files_exist(STANDBY_SIGNAL_FILE) ? "O" : "o");
	return false;
}

void
on_shmem_exit(pg_on_exit_callback function, Datum arg)
{
}

void
stream_install(void)
{
}

void
archive_install(void)
{
}

void
archive_fetch_prepare(void)
{
}

void
write_gate_install(void)
{
}

static bool has_plan;

bool
rejoin_carry_out(void)
{
	return has_plan;
}

void
restart_prepare(void)
{
}

void
restart_server(void)
{
	note("r");
	longjmp(crash_point, 1);
}

static int
set_up(void **state)
{
	files_begin();
	shared_fixture_begin();
	setting_count = 0;
	EnableHotStandby = enableFsync = fullPageWrites = wal_log_hints = true;
	max_wal_senders = 10;
	PrimaryConnInfo = conninfo;
	config_commit_quorum = true;
	trace[0] = '\0';
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	files_end();
	return 0;
}

static void
assert_setting(const char *name, const char *value, GucSource source)
{
	assert_string_equal(find_setting(name)->value, value);
	assert_int_equal(find_setting(name)->source, source);
}

/* ----------
 * For how many nodes commits wait
 * ----------
 */

static void
assert_quorum(int node_count, const char *names)
{
	config_peers.count = node_count;
	startup_set_quorum(true);
	assert_setting("synchronous_standby_names", names, PGC_S_OVERRIDE);
}

/* With the primary, these are a majority; only members count, each by its name. */
static void
test_commits_wait_for_a_majority(void **state)
{
	find_setting("synchronous_standby_names")->value = "*";
	startup_install();
	assert_setting("synchronous_standby_names",
				   "ANY 1 (pg_leader_0, pg_leader_1, pg_leader_2)", PGC_S_OVERRIDE);
	assert_quorum(1, "");
	assert_quorum(2, "ANY 1 (pg_leader_0, pg_leader_1)");
	assert_quorum(4, "ANY 2 (pg_leader_0, pg_leader_1, pg_leader_2, pg_leader_3)");
	assert_quorum(5, "ANY 2 (pg_leader_0, pg_leader_1, pg_leader_2, pg_leader_3, pg_leader_4)");
}

static void
test_longest_list_is_whole(void **state)
{
	const char *names;

	config_peers.count = RAFT_MAX_NODES;
	startup_set_quorum(true);
	names = find_setting("synchronous_standby_names")->value;
	assert_non_null(strstr(names, psprintf(", pg_leader_%d)", RAFT_MAX_NODES - 1)));
}

static void
test_quorum_that_is_not_wanted(void **state)
{
	config_commit_quorum = false;
	startup_install();
	assert_setting("synchronous_standby_names", "", PGC_S_OVERRIDE);
	startup_set_quorum(true);
	assert_string_not_equal(find_setting("synchronous_standby_names")->value, "");
	startup_set_quorum(false);
	assert_setting("synchronous_standby_names", "", PGC_S_OVERRIDE);
}

/* ----------
 * What the server needs
 * ----------
 */

/* An empty one starts no walreceiver; the user's own stays. */
static void
test_conninfo(void **state)
{
	SetConfigOption("primary_conninfo", conninfo, PGC_POSTMASTER, PGC_S_FILE);
	startup_install();
	assert_setting("primary_conninfo", conninfo, PGC_S_FILE);
	PrimaryConnInfo = "";
	startup_install();
	assert_setting("primary_conninfo", "dbname=replication", PGC_S_OVERRIDE);
}

static void
test_what_would_lose_commits_is_refused(void **state)
{
	enableFsync = false;
	ASSERT_ERROR(startup_install(), "fsync is off");
	enableFsync = true;
	fullPageWrites = false;
	ASSERT_ERROR(startup_install(), "full_page_writes is off");
	fullPageWrites = true;
	wal_log_hints = false;
	ASSERT_ERROR(startup_install(), "wal_log_hints");
	wal_log_hints = true;
	max_wal_senders = NODE_COUNT - 1;
	ASSERT_ERROR(startup_install(), "max_wal_senders is 2");
	max_wal_senders = NODE_COUNT;
	find_setting("recovery_min_apply_delay")->value = "5min";
	ASSERT_ERROR(startup_install(), "recovery_min_apply_delay");
	find_setting("recovery_min_apply_delay")->value = "0";
	find_setting("recovery_target_time")->value = "yesterday";
	ASSERT_ERROR(startup_install(), "recovery_target_time");
	find_setting("recovery_target_time")->value = "";
	files_write(RECOVERY_SIGNAL_FILE, "");
	ASSERT_ERROR(startup_install(), RECOVERY_SIGNAL_FILE);
	assert_int_equal(remove(RECOVERY_SIGNAL_FILE), 0);
	startup_install();
}

/* ----------
 * Each start
 * ----------
 */

static void
make_shared_memory(void)
{
	shmem_startup_hook();
}

static void
test_settings_that_a_reload_cannot_change(void **state)
{
	startup_install();
	assert_setting("fsync", "on", PGC_S_OVERRIDE);
	assert_setting("full_page_writes", "on", PGC_S_OVERRIDE);
	assert_setting("recovery_target_timeline", "latest", PGC_S_OVERRIDE);
}

/* The last test, as what it begins lasts as long as the postmaster. */
static void
test_every_start_is_a_standbys(void **state)
{
	/* The shared memory of these tests is there already. */
	shmem_startup_hook = NULL;
	startup_install();

	/* Its data was replaced: nothing that it has read of that holds any more. */
	has_plan = true;
	assert_true(crashes_after(0, make_shared_memory));
	assert_string_equal(trace, "r");
	assert_false(files_exist(STANDBY_SIGNAL_FILE));
	has_plan = false;
	trace[0] = '\0';

	make_shared_memory();
	assert_string_equal(trace, "ofc");
	assert_true(files_exist(STANDBY_SIGNAL_FILE));

	/* Its processes have crashed, or it does not lead any more. */
	assert_true(crashes_after(0, make_shared_memory));
	assert_string_equal(trace, "ofcr");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_commits_wait_for_a_majority),
		TEST(test_longest_list_is_whole),
		TEST(test_quorum_that_is_not_wanted),
		TEST(test_conninfo),
		TEST(test_what_would_lose_commits_is_refused),
		TEST(test_settings_that_a_reload_cannot_change),
		TEST(test_every_start_is_a_standbys),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
