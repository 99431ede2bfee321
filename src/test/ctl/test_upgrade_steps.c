/*-------------------------------------------------------------------------
 *
 * test_upgrade_steps.c
 *		Unit tests of the facts that "pg_leaderctl upgrade" collects, of its guards, and of the order of its steps.
 *
 * If this broke, an upgrade would lose a file, take a step that a power failure could undo in part, or go on where
 * it has to refuse.
 *
 *-------------------------------------------------------------------------
 */
#include "upgrade_fixture.h"

#define DATABASE_NOTE	"lib/15/main.pg_leader/state/" STATE_DATABASE_NAME
#define SEALED			UPGRADE_DIRECTORY "/" WORK_SEALED
#define RUNS_MAX		100

/* ----------
 * The way forward
 * ----------
 */

#define CHECKS		" lock may-stop 1 held-wal trial-18"
#define EXCHANGE	" 2 3 4 5 start-18"

static void
test_each_kind_of_node_takes_its_steps_in_order(void **state)
{
	static const char *const events[] = {
		[PRIMARY] = CHECKS " rehearsal pause stop pg_upgrade" EXCHANGE " resume 6 removal",
		[STANDBY] = CHECKS " stop" EXCHANGE " resume 6 removal",
		[WITNESS] = CHECKS " stop pg_upgrade" EXCHANGE " 6 removal"
	};

	for (TestedNode self = PRIMARY; self <= WITNESS; self++)
	{
		struct stat before;
		struct stat after;

		begin(self);
		assert_int_equal(stat(DATA "base/5/16400.1", &before), 0);
		expect("", 0, "runs PostgreSQL 18");
		assert_string_equal(world->events, events[self]);
		assert_upgraded();
		assert_int_equal(stat(DATA "base/5/16400.1", &after), 0);
		assert_int_equal(before.st_ino, after.st_ino);
		assert_true(ctl_file_exists(DATABASE_NOTE));

		expect("--undo", 1, "cannot undo");
		expect("--dry-run", 1, "nothing to rehearse");
		expect("", 0, "has PostgreSQL 18 already");
		assert_upgraded();

		/* The command needs no login to tell that. */
		world->refused_database = psprintf("%d postgres", self);
		expect("", 0, "has PostgreSQL 18 already");
		assert_upgraded();
	}
}

static void
test_a_dry_run_changes_nothing(void **state)
{
	for (TestedNode self = PRIMARY; self <= WITNESS; self++)
	{
		const char *before;

		begin(self);
		before = list_files();
		expect("--dry-run", 0, "can go from PostgreSQL 15 to 18");
		assert_string_equal(world->events, self == STANDBY ? " lock may-stop held-wal trial-18" :
							" lock may-stop held-wal trial-18 rehearsal");
		assert_unchanged(before);
	}
	begin_switched(PRIMARY);
	expect("--dry-run", 0, "would finish an interrupted upgrade");
	expect("--dry-run --undo", 0, "nothing was changed");
	assert_string_equal(world->events, " lock");
	assert_int_equal(world->phase, UPGRADE_SWITCHED);
}

static void
test_the_only_voter_forgets_its_database(void **state)
{
	begin(PRIMARY);
	set_answer(PRIMARY, "AS is_fixed", "is_fixed voters|f 1");
	world->fatal_event = "3";
	expect("", KILLED, "");
	expect("", 0, "runs PostgreSQL 18");
	assert_false(ctl_file_exists(DATABASE_NOTE));
}

static void
test_a_pause_of_the_users_stays(void **state)
{
	begin(PRIMARY);
	world->is_paused = true;
	expect("", 0, "runs PostgreSQL 18");
	assert_true(world->is_paused);

	begin(PRIMARY);
	world->is_paused = true;
	world->fatal_event = "pg_upgrade";
	expect("", KILLED, "");
	expect("--undo", 0, "no upgrade is under way");
	assert_true(world->is_paused);

	/* This standby comes after the election, so the pause is a later one. */
	begin(STANDBY);
	world->servers[PRIMARY].state = "primary";
	expect("", 0, "runs PostgreSQL 18");
	assert_true(world->is_paused);
}

static void
test_the_kit_stays_for_a_node_that_needs_it(void **state)
{
	begin(PRIMARY);
	world->has_straggler = true;
	expect("", 0, "node 1 does not run PostgreSQL 18 yet");
	expect("", 0, "already");
	assert_true(ctl_file_exists(WORK WORK_KIT) && ctl_file_exists(WORK WORK_MANIFEST));
	world->servers[STANDBY].version = 19;
	expect("", 1, "other nodes have PostgreSQL 19");
	world->servers[STANDBY].version = 18;
	expect("", 0, "already");
	assert_upgraded();
}

static void
test_a_node_that_is_behind_is_cloned(void **state)
{
	const char *before;

	begin_behind();
	before = list_files();
	world->fails_program = true;
	expect("", 1, "could not clone the primary");
	assert_unchanged(before);

	world->fails_program = false;
	set_answer(PRIMARY, "pg_tablespace_location", "oid path");
	expect("", 1, "a tablespace was created during the clone");
	assert_unchanged(before);

	begin_behind();
	set_answer(PRIMARY, "pg_tablespace_location", "oid path|16390 /elsewhere|16391 /new");
	set_answer(STANDBY, "AS rate", "is_off rate|f 64");
	expect("", 0, "runs PostgreSQL 18");
	assert_string_equal(world->events, CHECKS " clone stop" EXCHANGE " 6 removal");
	assert_int_equal(world->clone_rate_kb, 64);
	assert_string_equal(text_of(DATA TABLESPACE_STAND_INS "/16391/PG_18_2/50/16402"), "cloned");
	assert_string_equal(text_of(DATA "base/5/16400"), "cloned");
	assert_string_equal(text_of(DATA "pg_tblspc/16390/PG_18_2/50/16402"), "cloned");
	assert_string_equal(text_of(DATA "notes.txt"), "foreign");
	assert_string_equal(text_of("space/dump.sql"), "foreign");
	assert_false(ctl_file_exists(DATA REJOIN_PLAN_FILE) || ctl_file_exists("space/PG_15_1") ||
				 ctl_file_exists("space/" VOLUME_WORK));
}

static void
test_a_data_directory_keeps_a_name_that_is_needed(void **state)
{
	for (int row = 0; row < 5; row++)
	{
		begin(PRIMARY);
		world->is_debian = true;
		if (row == 0)
			take_step("mount lib/15/main");
		else if (row == 1)
			put_link(DATA "pg_wal", "../../../wal");
		else if (row == 2)
			world->read_only = "lib/18";
		else if (row == 3)
		{
			assert_int_equal(renameat(AT_FDCWD, "wal", AT_FDCWD, DATA "wal"), 0);
			put_link(on_host("wal"), DATA "wal");
			put_link(DATA "pg_wal", on_host(DATA "wal"));
		}
		else
		{
			create_on_host(DATA TABLESPACE_STAND_INS "/16391/", NULL);
			put_link(DATA "pg_tblspc/16391", on_host(DATA TABLESPACE_STAND_INS "/16391"));
		}
		expect("", 0, "cannot be renamed");
		assert_true(ctl_file_exists(DATA "base/5/16400") && ctl_file_exists("etc/18/main"));
	}
}

static void
test_only_the_clusters_own_names_are_replaced(void **state)
{
	static const char *const files[] = {"environment", "pg_ctl.conf"};
	const char *text = "$HOST/lib/$V/main/x $HOST/etc/$V/main /run/$V-main.pid '$V/main' $HOST/lib/15/main_x "
	"$HOST/lib/15/main-x $HOST/lib/15/main.x $HOST/lib/$V/main";

	begin(PRIMARY);
	text = expand(text);
	world->is_debian = true;
	for (size_t i = 0; i < lengthof(files); i++)
		create_on_host(ctl_path("etc/15/main", files[i]), replaced(text, "$V", "15"));
	create_on_host("lib/15/main.pg_leader/" NODE_OWNER_FILE, on_host("lib/15/main"));
	expect("", 0, "runs PostgreSQL 18");
	for (size_t i = 0; i < lengthof(files); i++)
		assert_string_equal(text_of(ctl_path("etc/18/main", files[i])), replaced(text, "$V", "18"));
	assert_string_equal(text_of("lib/18/main.pg_leader/" NODE_OWNER_FILE), on_host("lib/18/main"));
}

/* The new version would take any of these for its own. */
static void
test_no_file_of_the_old_version_stays(void **state)
{
	static const char *const paths[] = {
		"pg_commit_ts/0000", "pg_logical/replorigin_checkpoint", "pg_serial/0000", "pg_stat/pgstat.stat",
		"pg_snapshots/00000003-00000002-1", "pg_subtrans/0000", "tablespace_map", OWNER_FILE, ARCHIVED_FILE,
		JOIN_VERIFIED_FILE, REJOIN_PLAN_FILE, "pg_wal/summaries/temp.summary"
	};

	begin(STANDBY);
	for (size_t i = 0; i < lengthof(paths); i++)
		create_on_host(ctl_path(DATA, paths[i]), "15");
	expect("", 0, "runs PostgreSQL 18");
	assert_upgraded();
}

static void
test_wal_need_not_be_archived_without_an_archive(void **state)
{
	begin(PRIMARY);
	create_on_host("wal/archive_status/" OLD_SEGMENT ".ready", "");
	set_answer(PRIMARY, "SHOW archive_mode", "archive_mode|off");
	expect("", 0, "runs PostgreSQL 18");
}

static void
test_a_slot_stays_what_it_was(void **state)
{
	begin(PRIMARY);
	set_answer(TEMPORARY, "two_phase", SLOTS "|copied p shop t false f|single q postgres f true f");
	expect("", 0, "runs PostgreSQL 18");
	assert_non_null(strstr(world->commands, "shop: p t $3)\npostgres: q f $3, true)\n"));

	/* This standby has a slot of that name, but not as a copy. */
	begin(STANDBY);
	create_on_host(DATA "pg_replslot/copied/" SLOT_LABEL_FILE, "other\n");
	expect("", 0, "runs PostgreSQL 18");
	assert_false(ctl_file_exists(DATA "pg_replslot/copied"));
}

/* Returns the facts about a file of the shadow.  They are all zero if it is missing. */
static struct stat
in_the_shadow(const char *path)
{
	struct stat found = {0};

	(void) lstat(ctl_path(WORK WORK_SHADOW, path), &found);
	return found;
}

/* A temporary server writes to the shadow, so that has copies, and links only to WAL that is merely read. */
static void
test_the_shadow_cannot_change_the_real_data(void **state)
{
	for (int is_stopped = 0; is_stopped <= 1; is_stopped++)
	{
		const char *conf = WORK WORK_SHADOW "/postgresql.conf";

		begin(PRIMARY);
		configure("shared_preload_libraries='pg_leader,other'\narchive_mode='on'\nprimary_conninfo='x'");
		create_on_host("wal/000000040000000000000002", "earlier");
		create_on_host("wal/000000040000000000000004", "next");
		create_on_host(DATA "pg_replslot/t1/state", "15");
		world->fatal_event = is_stopped ? "pg_upgrade" : "rehearsal";
		expect("", KILLED, "");
		assert_string_equal(value_in(conf, "shared_preload_libraries = '"), "other");
		assert_true(!value_in(conf, "archive_mode") && !value_in(conf, "primary_conninfo"));
		assert_true(S_ISREG(in_the_shadow("pg_wal/" OLD_SEGMENT).st_mode));
		assert_int_equal(in_the_shadow("pg_wal/" OLD_SEGMENT).st_nlink, 1);
		assert_int_equal(in_the_shadow("base/5/1259").st_nlink, 1);
		assert_int_equal(in_the_shadow("base/5/16400").st_nlink, 1);
		assert_int_equal(in_the_shadow("base/5/16400").st_size, is_stopped ? 0 : strlen("rows"));
		assert_int_equal(in_the_shadow("base/5/16400.1").st_nlink, is_stopped ? 0 : 1);
		assert_int_equal(in_the_shadow("base/5/16400_fsm").st_nlink, is_stopped ? 0 : 1);
		assert_int_equal(in_the_shadow("base/5/t3_16420").st_nlink, 0);
		assert_int_equal(in_the_shadow("pg_logical/pg_leader_primaries").st_nlink, 1);

		/*
		 * Slots decode the earlier WAL, and a checkpoint may end in the next
		 * segment.
		 */
		assert_int_equal(S_ISLNK(in_the_shadow("pg_wal/000000040000000000000002").st_mode), is_stopped);
		assert_int_equal(S_ISREG(in_the_shadow("pg_wal/000000040000000000000004").st_mode), is_stopped);
		expect("--undo", 0, "no upgrade is under way");
	}
}

/* Checks that a file has exactly those bytes. */
static void
assert_bytes(const char *path, const char *bytes, size_t length)
{
	FILE	   *file = fopen(path, "r");
	char	   *found = pg_malloc(length + 1);

	assert_non_null(file);
	assert_int_equal(fread(found, 1, length + 1, file), length);
	assert_memory_equal(found, bytes, length);
	fclose(file);
}

/* The file has blocks of zeros, and blocks that only begin with zeros. */
static void
test_a_large_catalog_is_copied_and_packed_whole(void **state)
{
	static char bytes[2 * COPY_BYTES + BLOCK_BYTES + 7] = {[1] = 1,[COPY_BYTES + BLOCK_BYTES - 1] = 2};
	Upgrade		upgrade = {.record = ctl_upgrade_record_parse(pg_strdup("old_space=PG_15_1\nnew_space=PG_18_2"))};
	int			fd;

	begin(PRIMARY);
	upgrade.local = ctl_local_find(NULL);
	fd = ctl_upgrade_tree_create("large", 0600);
	ctl_upgrade_tree_write(fd, "large", bytes, sizeof(bytes));
	close(fd);
	create_on_host(WORK WORK_CONVERTED "/base/5/", NULL);
	ctl_upgrade_tree_copy("large", WORK WORK_CONVERTED "/base/5/1255");
	ctl_upgrade_kit_pack(&upgrade);
	(void) ctl_upgrade_kit_unpack(&upgrade);
	assert_bytes(WORK WORK_NEW "/base/5/1255", bytes, sizeof(bytes));
}

static void
test_an_early_extension_is_dropped_only_in_the_shadow(void **state)
{
	const char *loading = "converted: LOAD library\n";
	const char *carrying = "shadow: " NO_TRIGGERS "; " SHARED_CONFIG_DROP "; DROP EXTENSION pg_leader\n"
	"converted: " NO_TRIGGERS "\nconverted: CREATE\nconverted: REVOKE_DEFAULT\nconverted: GRANT\n";
	const char *before;

	begin(WITNESS);
	expect("", 0, "runs PostgreSQL 18");
	assert_string_equal(world->commands, loading);

	for (int fails = 0; fails <= 2; fails++)
	{
		begin(WITNESS);
		before = list_files();
		set_answer(WITNESS, "oid < 16384", "|");
		set_answer(TEMPORARY, "ORDER BY 2", "statement|CREATE|" REVOKE_ALL "|GRANT");
		set_answer(TEMPORARY, "SELECT DISTINCT", "statement|REVOKE_DEFAULT");
		if (fails == 0)
		{
			expect("", 0, "runs PostgreSQL 18");
			assert_string_equal(world->commands, psprintf("%s%s", loading, carrying));
			continue;
		}
		set_answer(TEMPORARY, fails == 1 ? "DROP EXTENSION" : "GRANT", NULL);
		expect("", 1, "could not carry extension");
		assert_unchanged(before);
	}
}

static void
test_run_starts_and_stops_the_server_of_a_container(void **state)
{
	const char *before;

	begin(PRIMARY);
	world->is_supervised = true;
	expect("", 0, "runs PostgreSQL 18");
	assert_string_equal(world->events,
						" lock 1 held-wal trial-18 rehearsal pause stop pg_upgrade" EXCHANGE " resume 6 removal");
	assert_upgraded();

	begin(PRIMARY);
	before = list_files();
	world->is_supervised = world->ignores_signal = true;
	expect("", 1, "could not stop the server");
	assert_unchanged(before);

	world->ignores_signal = false;
	world->unstartable = 18;
	expect("", 1, "could not start the server");
	assert_unchanged(before);

	before = begin_switched(PRIMARY);
	world->is_supervised = true;
	expect("--undo", 0, "no upgrade is under way");
	assert_string_equal(world->events, " lock stop 4 3 2 1 start-15 resume");
	assert_unchanged(before);
}

static void
test_a_node_directory_is_renamed_only_beside_its_data(void **state)
{
	static const char *const places[] = {"lib/15/main.pg_leader", "lib/15/main/node", "lib/15/other"};

	for (size_t i = 0; i < lengthof(places); i++)
	{
		begin(PRIMARY);
		world->is_debian = true;
		if (i == 0)
			take_step(psprintf("mount %s", places[i]));
		create_on_host(psprintf("%s/state/", places[i]), NULL);
		create_on_host(ctl_path(places[i], NODE_SECRET_FILE), "");
		configure(psprintf("pg_leader.state_directory='%s/state'", on_host(places[i])));
		expect("", 0, "runs PostgreSQL 18");
		assert_true(ctl_file_exists("lib/18/main/base"));
		assert_true(ctl_file_exists(ctl_path(i == 1 ? "lib/18/main/node" : places[i], NODE_SECRET_FILE)));
	}
}

static void
test_a_shared_configuration_without_such_paths_is_no_obstacle(void **state)
{
	begin(PRIMARY);
	world->is_debian = true;
	create_on_host(DATA SHARED_CONFIG_FILE, "work_mem = 5");
	expect("", 0, "runs PostgreSQL 18");
}

static void
test_a_slot_that_is_drained_is_not_decoded(void **state)
{
	begin(PRIMARY);
	set_answer(PRIMARY, "AS is_there", "is_there|t");
	set_answer(PRIMARY, "peek", "|");
	expect("", 0, "runs PostgreSQL 18");
}

static void
test_a_reserve_that_was_not_allocated_is_removed(void **state)
{
	for (int lacks = 0; lacks <= 1; lacks++)
	{
		begin(PRIMARY);
		world->lacks_fallocate = lacks;
		world->fatal_event = "start-18";
		expect("", KILLED, "");
		assert_int_equal(ctl_file_exists(WORK WORK_RESERVE), !lacks);
	}
}

/* ----------
 * Refusals
 * ----------
 */

/* The fields after the first two say how the node differs from one that can be upgraded. */
typedef struct UpgradeRefusal
{
	const char *words;
	TestedNode	self;
	bool		is_late;		/* it comes only after the server has stopped */
	const char *options;
	const char *killed_at;		/* the last event of an earlier run */
	const char *file[2];		/* a path, and its contents */
	const char *link[2];		/* a path, and its target */
	const char *removed;
	const char *setting;
	const char *mount_point;
	const char *read_only;
	const char *log_file;
	const char *sqlstate;
	const char *stop_control;
	const char *stop_file;
	const char *answer[2];		/* words of a statement, and its result */
	int			server;			/* the one that gives this answer */
	const char *manifest;		/* a line that is added to it */
	const char *kit;			/* entries that are added to it */
	const char *read_error;
	const char *refused_database;
	bool		loses_sessions;
	bool		is_elected;
	bool		is_debian;
} UpgradeRefusal;

static void
arrange(const UpgradeRefusal *row)
{
	begin(row->self);
	world->is_debian = row->is_debian;
	world->read_only = row->read_only;
	world->log_file = row->log_file;
	world->sqlstate = row->sqlstate;
	world->loses_sessions = row->loses_sessions;
	world->read_error = row->read_error;
	world->refused_database = row->refused_database;
	world->stop_control = row->stop_control;
	world->stop_file = row->stop_file;
	if (row->is_elected)
		world->servers[PRIMARY].state = "primary";
	if (row->mount_point)
		take_step(psprintf("mount %s", row->mount_point));
	if (row->removed)
		ctl_file_remove(row->removed);
	if (row->file[0])
		create_on_host(row->file[0], row->file[1] ? expand(row->file[1]) : "");
	if (row->link[0])
		put_link(row->link[0], expand(row->link[1]));
	if (row->setting)
		configure(row->setting);
	if (row->answer[0])
		set_answer(row->server, row->answer[0], row->answer[1]);
	if (row->kit)
	{
		pg_crc32c	checksum;

		world->kit = psprintf("%s%s", world->kit, row->kit);
		INIT_CRC32C(checksum);
		COMP_CRC32C(checksum, world->kit, strlen(world->kit));
		world->manifest = psprintf("%skit_bytes=%zu\nkit_checksum=%u\n", world->manifest, strlen(world->kit), checksum);
	}
	if (row->manifest)
		world->manifest = psprintf("%s%s\n", world->manifest, row->manifest);
}

static void
fail_fault(const char *deed)
{
	fail_run(psprintf("if %s fails (%s), the command %s", read_faults()->failed, strerror(read_faults()->error), deed));
}

/* Makes the node of a row, and runs the command with the present fault, if any.  Returns whether it has succeeded. */
static bool
run_row_with_fault(const UpgradeRefusal *row)
{
	int			status;

	arrange(row);
	if (row->killed_at)
	{
		world->fatal_event = row->killed_at;
		expect("", KILLED, "");
	}
	take_step("faulty reads");
	status = run_command(row->options ? row->options : "");
	take_step("no faulty reads");
	return status == 0;
}

/*
 * Repeats a row with each fault of read_faults.h.  The command must not do more than without it, and where it had
 * succeeded, a second run has to leave the same files.  A sample would take too long for what it shows.
 */
static void
assert_faults_are_harmless(const UpgradeRefusal *row)
{
	static const char *const steps[] = {" pause", " stop", " clone", " start-18", " removal"};
	bool		succeeds;
	const char *events;
	const char *files;

	if (read_faults_stride() != 1)
		return;
	read_faults()->failing = 0;
	succeeds = run_row_with_fault(row);
	events = pg_strdup(world->events);
	files = list_files();

	/* A run that stops the server has too many reads to try each file. */
	for (read_faults_plan(row->words, !strstr(events, " stop")); read_faults_next();)
	{
		if (run_row_with_fault(row) && !succeeds)
			fail_fault("succeeds");
		read_faults_observe(said);
		for (size_t i = 0; i < lengthof(steps); i++)
		{
			if (strstr(world->events, steps[i]) && !strstr(events, steps[i]))
				fail_fault(psprintf("goes on to \"%s\"", steps[i] + 1));
		}

		/* What could not be removed is left to the user, with a warning. */
		if (succeeds && !strstr(said, "yourself") && strcmp(list_files(), files) != 0 &&
			(run_command(row->options ? row->options : "") != 0 || strcmp(list_files(), files) != 0))
			fail_fault("leaves other files, even if it is repeated");
	}
}

/* The faults above are tried only in the long tier.  This one must not pass for an empty archive_status. */
static void
test_an_unreadable_directory_is_not_empty(void **state)
{
	static const UpgradeRefusal row = {.file = {"wal/archive_status/" OLD_SEGMENT ".ready"}};
	ReadFaults *faults = read_faults();

	faults->failing = 0;
	assert_false(run_row_with_fault(&row));

	/*
	 * The directory is among the last things that are read before the
	 * refusal.
	 */
	faults->error = EIO;
	faults->failed[0] = '\0';
	for (int number = faults->count; !strstr(faults->failed, "scandir") || !strstr(faults->failed, "archive_status");)
	{
		assert_true(number > 0);
		faults->failing = number--;
		if (run_row_with_fault(&row))
			fail_fault("succeeds");
	}
	faults->failing = 0;
	assert_non_null(strstr(said, "could not read directory"));
}

static void
test_a_failed_read_spoils_neither_way(void **state)
{
	static const UpgradeRefusal rows[] = {
		{"an undoing",.killed_at = "5",.options = "--undo",.is_debian = true},
		{"an interrupted exchange",.killed_at = "3"},
		{"a primary",.is_debian = true},
		{"a relative link",.is_debian = true,.link = {DATA "pg_wal", "../../../wal"}},
		{"a standby", STANDBY},
		{"a clone", STANDBY,.is_elected = true,.server = STANDBY,.answer = {"AS has_replayed", POSITION "f f f f"}},
		{"a witness", WITNESS}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		assert_true(run_row_with_fault(&rows[i]));
		assert_faults_are_harmless(&rows[i]);
	}
}

static void
assert_refusals(const UpgradeRefusal *rows, size_t count)
{
	for (const UpgradeRefusal *row = rows; row < rows + count; row++)
	{
		const char *before;

		arrange(row);
		before = list_files();
		expect(row->options ? row->options : "", 1, row->words);
		if ((strstr(world->events, " stop") != NULL) != row->is_late || strstr(world->events, " clone"))
			fail_run("the refusal has come at the wrong time");
		if (row->stop_file)
			assert_int_equal(remove(row->stop_file), 0);
		assert_unchanged(before);
		if (row->file[0] || row->link[0] || row->removed || row->stop_file || row->mount_point || row->read_only)
			assert_faults_are_harmless(row);
	}
}

static void
test_a_server_or_a_layout_is_refused(void **state)
{
	static const UpgradeRefusal rows[] = {
		{"is not a node",.setting = "pg_leader.failover='off'"},
		{"is not a node",.setting = "pg_leader.node_id='-1'"},
		{"main\" is not a data directory",.removed = DATA "PG_VERSION",.setting = "pg_leader.failover='off'"},
		{"this node has PostgreSQL 19",.file = {DATA "PG_VERSION", "19\n"}},
		{"to PostgreSQL 17 is unfinished",.file = {WORK "record", "phase=1\nnew_version=17\n"}},
		{"has a line break",.log_file = "log\nphase=6"},
		{"needs version 0.4 or later",.answer = {"pg_leader_get_servers", NULL},.sqlstate = "42883"},
		{"gave up waiting for this node to know",.answer = {"pg_leader_get_servers", NULL},.sqlstate = "57014"},
		{"gave up waiting for this node to know",.answer = {"pg_leader_get_servers", NULL},.sqlstate = "42883",
		.loses_sessions = true},
		{"a systemd unit of your own",.options = "--unit"},
		{"is being rewound or cloned",.file = {DATA "backup_label"}},
		{"is being rewound or cloned",.file = {DATA REINIT_REQUEST_FILE}},
		{"is being rewound or cloned",.file = {DATA "backup_label"},.options = "--dry-run"},
		{"unarchived\" is a symbolic link or a mount point",.link = {DATA HELD_IN_DATA_PARENT, "$HOST/etc"}},
		{"global\" is a symbolic link or a mount point",.mount_point = DATA "global"},
		{"base/5\"",.mount_point = DATA "base/5"},
		{"base/pgsql_tmp\"",.mount_point = DATA "base/pgsql_tmp"},
		{"base/7\"",.link = {DATA "base/7", "$HOST/space/PG_14_0/5"}},
		{"dump.sql\" is not part of the database",.file = {DATA "base/5/dump.sql"}},
		{"dump.sql\" is not part of the database",.file = {"space/PG_15_1/dump.sql"}},
		{"not a symbolic link to an absolute path",.link = {DATA "pg_tblspc/16391", "../../../../space"}},
		{"not a symbolic link to an absolute path",.file = {DATA "pg_tblspc/16391/"}},
		{"cannot write to tablespace",.link = {DATA "pg_tblspc/16391", "$HOST/absent"}},
		{"cannot write to tablespace",.read_only = "pg_tblspc/16390"},
		{"cannot write to directory",.read_only = DATA "pg_xact"},
		{"pg_wal\": Permission denied",.read_only = DATA "pg_wal"},
		{"cannot write to directory",.read_only = "/archive_status"},
		{"Its location is the directory of the WAL",.link = {DATA "pg_tblspc/16391", "$HOST/wal"}},
		{"It lies within \"base\"",.link = {DATA "pg_tblspc/16391", "$HOST/" DATA "base/5"}},
		{"PG_18_2\" exists already",.file = {"space/PG_18_2/5/1259", "another server's"}},
		{"PG_18_2\" exists already",.file = {"etc/other/PG_18_2/"},.link = {DATA "pg_tblspc/16391", "$HOST/etc/other"}},
		{"etc/18/main\" exists already",.is_debian = true,.file = {"etc/18/main/"}},
		{"lib/18/main\" exists already",.is_debian = true,.file = {"lib/18/main/"}},
		{"lib/18/main.pg_leader\" exists already",.is_debian = true,.file = {"lib/18/main.pg_leader/"}},
		{"cannot rename directory",.is_debian = true,.mount_point = "etc/15/main"},
		{"cannot rename directory",.is_debian = true,.mount_point = "etc/15"},
		{"cannot rename directory",.is_debian = true,.mount_point = "etc/18"},
		{"cannot rename directory",.is_debian = true,.link = {"etc/18", "$HOST/wal"}},
		{"cannot rename directory",.is_debian = true,.read_only = "etc/15"},
		{"cannot rename directory",.is_debian = true,.read_only = "etc/18"},
		{"a path that the upgrade changes",.is_debian = true,
		.file = {DATA SHARED_CONFIG_FILE, "x = '$HOST/lib/15/main/x'"}}
	};

	assert_refusals(rows, lengthof(rows));
}

static void
test_the_primary_refuses_to_lose_anything(void **state)
{
	static const UpgradeRefusal rows[] = {
		{"could not connect to database \"shop\"",.refused_database = "0 shop"},
		{"could not connect to database \"other\"",.refused_database = "0 other",
		.answer = {"two_phase", SLOTS "|s p other f false f"}},
		{"could not connect to a temporary server",.refused_database = "-1 postgres"},
		{"a fixed list of nodes",.answer = {"AS is_fixed", "is_fixed voters|t 3"}},
		{"cannot load library \"library\"",.server = TEMPORARY,.answer = {"LOAD", NULL}},
		{"subscription \"s\" would lose its position",.answer = {"SELECT subname", "subname|s"}},
		{"subscription \"s\" would lose",.answer = {"SELECT subname", "subname|s"},.options = "--dry-run"},
		{"origin \"o\" would be lost",.answer = {"roname", "roname|o"}},
		{"slot \"s\" is invalid",.answer = {"two_phase", SLOTS "|s p shop f false t"}},
		{"slot \"s\" is invalid",.answer = {"two_phase", SLOTS "|r p shop f false f|s p shop f false t"}},
		{"slot \"copied\" is not drained",.answer = {"peek", "|"}},
		{"\"" OLD_SEGMENT "\" is not archived",.file = {"wal/archive_status/" OLD_SEGMENT ".ready"}},
		{"is not archived",.file = {"wal/archive_status/" OLD_SEGMENT ".ready"},
		.answer = {"SHOW archive_mode", "archive_mode|always"}},
		{"\"00000004.history\" is not archived",.file = {"wal/archive_status/00000004.history.ready"}},
		{"could not read directory",.removed = "wal/archive_status",.file = {"wal/archive_status"}},
		{"for \"pg_leaderctl upgrade\" on node 1",.answer = {"application_name = $1", ""}},
		{"for node 1 to stream",.server = STANDBY,
		.answer = {"SELECT server_state", "server_state is_primary|following f"}},
		{"would wait for node 2 to have the primary's",.server = 2,.answer = {"data_checksums", "is_so|f"},
		.options = "--dry-run"},
		{"for node 2 to have the primary's collations",.answer = {"other collations", "node_id|2"}},
		{"for node 2 to tell its setting",.server = 2,.answer = {"data_checksums", NULL}},
		{"for 4 of the 3 voters to run",.answer = {"min_copies", "min_copies|4"}},
		{"be able to do without this witness", WITNESS,.server = WITNESS,.answer = {"AS may_stop", "may_stop|f"}},

		/* These are the second lines of defense. */
		{"has not stopped cleanly",.is_late = true,.stop_control = "Database cluster state:in production"},
		{"has not stopped cleanly",.is_late = true,.stop_control = "Database cluster state:shut down in recovery"},
		{"is not archived",.is_late = true,.stop_file = "wal/archive_status/" OLD_SEGMENT ".ready"},
		{"is not archived",.is_late = true,.stop_file = "wal/archive_status/" OLD_SEGMENT ".ready",
		.answer = {"SHOW archive_mode", "archive_mode|always"}},
		{"is not archived",.is_late = true,.stop_file = "wal/archive_status/" OLD_SEGMENT ".partial.ready"},
		{"slot \"copied\" is not drained",.is_late = true,.server = TEMPORARY,.answer = {"peek", "|"}},
		{"slot \"s\" is invalid",.is_late = true,.server = TEMPORARY,
		.answer = {"two_phase", SLOTS "|s p shop f false t"}}
	};

	assert_refusals(rows, lengthof(rows));
}

static void
test_a_standby_refuses_a_kit_or_a_clone(void **state)
{
	static const UpgradeRefusal rows[] = {
		{"slot \"own\" of this standby would be lost", STANDBY,.server = STANDBY,
		.answer = {"pg_is_in_recovery", "slot_name|copied|own"}},
		{"has another database", STANDBY,.is_elected = true,.manifest = "system_identifier=7"},
		{"waiting for the result of pg_upgrade", STANDBY,.manifest = "system_identifier=7"},
		{"has later data", STANDBY,.is_elected = true,.server = STANDBY,.answer = {"AS is_ahead", POSITION "t f f f"}},
		{"has another build", STANDBY,.manifest = "new_space=PG_18_3"},
		{"differs in data checksums", STANDBY,.manifest = "checksums=0"},
		{"is behind", STANDBY,.server = STANDBY,.answer = {"AS is_ahead", POSITION "f f f f"}},
		{"to replay", STANDBY,.is_elected = true,.server = STANDBY,.answer = {"AS is_ahead", POSITION "f f t f"}},
		{"to replay", STANDBY,.is_elected = true,.server = STANDBY,.answer = {"AS is_ahead", POSITION "f t f f"}},
		{"to replay", STANDBY,.is_elected = true,.server = STANDBY,.answer = {"AS is_ahead", NULL}},
		{"gave up waiting", STANDBY,.is_elected = true,.manifest = "kit_bytes=1"},
		{"could not read the result of pg_upgrade from node 0", STANDBY,.read_error = "58P01"},
		{"gave up waiting", STANDBY,.read_error = "57014"},
		{"gave up waiting", STANDBY,.read_error = "08006",.loses_sessions = true},
		{"invalid entry \"F \n\"", STANDBY,.kit = "F \n"},
		{"is damaged", STANDBY,.manifest = "kit_checksum=1"},
		{"invalid entry \"F ../x\"", STANDBY,.kit = "F ../x\n"},
		{"invalid entry \"D pg_tblspc/16390/PG_15_1\"", STANDBY,.kit = "D pg_tblspc/16390/PG_15_1\n"},
		{"invalid entry \"X base\"", STANDBY,.kit = "X base\n"},
		{"invalid entry \"D base\"", STANDBY,.kit = "D base"},
		{"invalid entry \"B 9\"", STANDBY,.kit = "F base/5/1\nB 9\nshort"},
		{"invalid entry \"Z 65537\"", STANDBY,.kit = "F base/5/1\nZ 65537\n"},
		{"invalid entry \"Z 1\"", STANDBY,.kit = "D base\nZ 1\n"},
		{"could not create file", STANDBY,.kit = "F base/5/1259\n"},
		{"lacks tablespace", STANDBY,.kit = "D pg_tblspc/16391\n"},
		{"lacks the primary's tablespace", STANDBY,.is_elected = true,.is_debian = true,.manifest = "checksums=0",
		.answer = {"pg_tablespace_location", "oid path|16391 /new"}},

		/* These are the second lines of defense. */
		{"has not stopped cleanly", STANDBY, true,.stop_control = "Database cluster state:in archive recovery"},
		{"checksums were turned", STANDBY, true,.stop_control = "Data page checksum version:0"},
		{"does not have the data", STANDBY, true,.stop_control = "Latest checkpoint location:0/200028"},
		{"does not have the data", STANDBY, true,.stop_control = "Latest checkpoint's TimeLineID:3"},
		{"does not have the data", STANDBY, true,.stop_control = "Min recovery ending loc's timeline:5"},
		{"does not have the data", STANDBY, true,.stop_file = "wal/000000050000000000000003"},
		{"lacks files of tables", STANDBY, true,.removed = DATA "base/5/16400"},
		{"lacks files of tables", STANDBY, true,.removed = "space/PG_15_1/50"}
	};

	assert_refusals(rows, lengthof(rows));
}

static void
test_a_large_kit_is_fetched_in_pieces(void **state)
{
	PQExpBuffer entries = createPQExpBuffer();
	UpgradeRefusal row = {.self = STANDBY};
	int			blocks = FETCH_BYTES / BLOCK_BYTES + 1;
	struct stat found;

	appendPQExpBufferStr(entries, "F base/5/1255\n");
	for (int i = 0; i < blocks; i++)
		appendPQExpBuffer(entries, "B %d\n%*d", BLOCK_BYTES, BLOCK_BYTES, i);
	row.kit = entries->data;
	arrange(&row);
	expect("", 0, "runs PostgreSQL 18");
	assert_int_equal(stat(DATA "base/5/1255", &found), 0);
	assert_int_equal(found.st_size, blocks * BLOCK_BYTES);
}

static void
test_other_troubles_leave_the_old_version(void **state)
{
	const char *before;

	begin(PRIMARY);
	before = list_files();
	world->room = 8 * 1024 * 1024;
	expect("", 1, "too little room");
	assert_unchanged(before);

	begin(PRIMARY);
	world->lacks_links = true;
	expect("", 1, "could not make a hard link");
	assert_unchanged(before);

	begin(PRIMARY);
	world->lacks_modes = true;
	expect("", 1, "does not keep the permissions");
	assert_unchanged(before);

	/* This is created while the primary waits for the other hosts. */
	begin(PRIMARY);
	world->answers_late = true;
	set_answer(PRIMARY, "SELECT subname", "subname|s");
	expect("", 1, "would lose its position");
	assert_string_equal(world->events, CHECKS " rehearsal");

	begin(PRIMARY);
	world->fails_program = true;
	expect("", 1, "pg_upgrade has failed");
	assert_string_equal(world->events, CHECKS " rehearsal");
	assert_unchanged(before);

	begin(PRIMARY);
	world->fails_resetwal = true;
	expect("", 1, "\"pg_resetwal\" has failed");
	assert_unchanged(before);

	begin(PRIMARY);
	world->fails_temporary = true;
	expect("", 1, "a temporary server has failed");
	assert_unchanged(before);

	for (int has_ended = 0; has_ended <= 1; has_ended++)
	{
		begin(PRIMARY);
		world->is_temporary_silent = true;
		world->has_temporary_ended = has_ended;
		expect("", 1, "could not start a temporary server");
		assert_int_equal(world->waited_us < START_LIMIT_US, has_ended);
		assert_unchanged(before);
	}

	begin(PRIMARY);
	world->fails_sync = true;
	expect("", 1, "could not synchronize");
	assert_unchanged(before);

	begin(PRIMARY);
	set_answer(1, "pg_last_wal_receive_lsn", "is_so|f");
	set_answer(2, "pg_last_wal_receive_lsn", "is_so|f");
	expect("", 1, "to replay its WAL");
	assert_unchanged(before);

	begin(PRIMARY);
	world->starts_at_seal = true;
	expect("", 1, "was started again");
	assert_unchanged(before);

	/* A standby does not know whether it may be cloned. */
	begin_behind();
	before = list_files();
	world->manifest = NULL;
	expect("", 1, "gave up waiting");
	assert_unchanged(before);

	begin(WITNESS);
	before = list_files();
	world->servers[PRIMARY].state = "following";
	expect("", 1, "gave up waiting for the new version to elect");
	assert_unchanged(before);
}

/* ----------
 * Before and after the election
 * ----------
 */

static void
test_there_is_no_way_back_after_a_write(void **state)
{
	static const struct
	{
		const char *file;
		const char *line;
		bool		may_undo;
	}			rows[] = {
		{DATA TIMELINE_FILE, "4", true},
		{DATA TIMELINE_FILE, "5", false},
		{DATA CTL_CONTROL_FILE, "Latest checkpoint's TimeLineID:5", false},
		{DATA CTL_CONTROL_FILE, "Min recovery ending loc's timeline:5", false},
		{"wal/00000005.history", "", true},
		{"wal/000000040000000000000006", "", true},
		{"wal/0000000A0000000000000005", "", false}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		const char *before = begin_switched(PRIMARY);

		prepend(rows[i].file, rows[i].line);
		if (rows[i].may_undo)
		{
			expect("--undo", 0, "no upgrade is under way");
			assert_string_equal(world->events, " lock stop 4 3 2 1 start-15 resume");
			assert_unchanged(before);
			assert_false(ctl_file_exists(DATABASE_NOTE));
			continue;
		}
		before = list_files();
		expect("--undo", 1, "cannot undo");
		assert_string_equal(world->events, " lock stop start-18");
		assert_files(before);
	}

	/* This node has no WAL of the new primary yet. */
	begin_switched(STANDBY);
	world->servers[PRIMARY].state = "primary";
	expect("--undo", 1, "cannot undo");
	assert_string_equal(world->events, " lock");

	/* A witness writes without a new timeline, so each start counts. */
	for (int has_run = 0; has_run <= 1; has_run++)
	{
		begin(WITNESS);
		world->elects = false;
		world->fatal_event = "5";
		expect("", KILLED, "");
		if (has_run)
		{
			assert_int_equal(renameat(AT_FDCWD, DATA SEALED, AT_FDCWD, DATA "global"), 0);
			sync_tree(".");
			start_server(18);
		}
		expect("--undo", has_run, has_run ? "cannot undo" : "no upgrade is under way");
	}

	/* The record alone is enough, whatever the data shows. */
	begin_switched(PRIMARY);
	elect();
	world->fatal_event = "removal";
	expect("", KILLED, "");
	world->servers[PRIMARY].version = 0;
	expect("--undo", 1, "cannot undo");
	assert_string_equal(world->events, " lock");
}

static void
test_the_old_files_stay_until_the_right_election(void **state)
{
	const char *before = begin_switched(STANDBY);

	world->servers[2].state = "primary";
	expect("", 1, "the old version has a primary again");
	elect();
	set_answer(PRIMARY, "pg_control_system", "id|1801");
	expect("", 1, "an upgrade that the other nodes have undone");
	world->servers[STANDBY].version = 0;
	expect("--undo", 0, "no upgrade is under way");
	assert_unchanged(before);
	assert_true(world->is_paused);
}

static void
test_the_pause_ends_without_a_former_primary_that_is_lost(void **state)
{
	begin_switched(STANDBY);
	world->servers[2].version = 18;
	expect("", 1, "gave up waiting");
	assert_true(world->is_paused);
	world->servers[PRIMARY].version = 0;
	expect("", 1, "node 0 is silent");
	assert_false(world->is_paused);
}

static void
test_the_limit_on_subscriptions_is_only_for_the_new_version(void **state)
{
	const char *before;

	begin(PRIMARY);
	before = list_files();
	world->elects = false;
	set_answer(PRIMARY, "AS subscriptions", "subscriptions slots|1 20");
	expect("", 1, "gave up waiting");
	assert_string_equal(text_of(DATA "postgresql.auto.conf"), "work_mem = 5\n" ORIGINS_SETTING " = '20'\n");
	expect("--undo", 0, "no upgrade is under way");
	assert_unchanged(replaced(before, "work_mem = 5;",
							  "work_mem = 5;# disabled by pg_leaderctl: " ORIGINS_SETTING " = '20';"));
}

/* These appear after the first checks, or version 0.5 has moved them there. */
static void
test_a_foreign_file_among_the_old_ones_stays(void **state)
{
	static const char *const paths[] = {
		WORK WORK_OLD "/base/5/late.sql", WORK WORK_OLD "/global/late.sql", "space/PG_15_1/late.sql",
		"wal/" VOLUME_WORK "/" WORK_OLD "/late.sql"
	};

	for (size_t i = 0; i < lengthof(paths); i++)
	{
		begin_switched(PRIMARY);
		create_on_host(paths[i], "foreign");
		elect();
		expect("", 0, "not removing");
		assert_false(world->is_paused);
		assert_int_equal(world->phase, UPGRADE_NONE);
		assert_true(ctl_file_exists(paths[i]));
		if (!strstr(paths[i], "space"))
			expect("", 0, "not removing");
		assert_true(ctl_file_exists(paths[i]));
	}

	/* Nor does a later upgrade remove it. */
	begin(PRIMARY);
	create_on_host(paths[0], "foreign");
	expect("", 1, "files of an earlier run are left");
	expect("--undo", 0, "not removing");
	assert_true(ctl_file_exists(paths[0]));
}

static void
test_a_sealed_database_without_a_record_stays(void **state)
{
	begin(PRIMARY);
	world->fatal_name = "/" WORK_MANIFEST ".new";
	expect("", KILLED, "");
	expect("--dry-run", 0, "would finish an interrupted upgrade");
	assert_int_equal(remove(WORK "record"), 0);
	expect("--undo", 1, "It has the database's directory");
	assert_true(ctl_file_exists(WORK CTL_CONTROL_FILE));
}

/* No run gets here, as each one seals the database first. */
static void
test_a_database_is_moved_only_while_it_is_sealed(void **state)
{
	Upgrade		upgrade = {.record = ctl_upgrade_record_parse(pg_strdup("phase=2\nold_version=15"))};
	int			status;
	pid_t		child;

	begin(PRIMARY);
	upgrade.local = ctl_local_find(NULL);
	fflush(NULL);
	if ((child = fork()) == 0)
	{
		close(STDERR_FILENO);
		ctl_upgrade_exchange(&upgrade);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(WEXITSTATUS(status), 1);
	assert_true(ctl_file_exists(DATA "base"));
	assert_false(ctl_file_exists(WORK WORK_OLD));
}

/* ----------
 * Errors that last
 * ----------
 */

static void
test_a_busy_directory_stops_neither_way(void **state)
{
	const char *before;

	begin(PRIMARY);
	before = list_files();
	world->busy = DATA "pg_xact";
	expect("", 1, "The changes of this run were undone");
	assert_non_null(strstr(said, strerror(EBUSY)));
	assert_unchanged(before);

	begin(PRIMARY);
	world->busy = WORK_OLD "/base/pgsql_tmp";
	expect("", 0, "warning: could not remove");
	expect("", 0, "warning: could not remove");
	assert_false(world->is_paused);
	assert_int_equal(world->phase, UPGRADE_NONE);
	world->busy = NULL;
	expect("", 0, "already");
	assert_upgraded();

	begin_switched(PRIMARY);
	world->busy = WORK_NEW "/base/5";
	expect("--undo", 0, "warning: could not remove");
	assert_int_equal(world->servers[PRIMARY].version, 15);
	assert_false(world->is_paused);
	expect("", 1, "files of an earlier run are left");
	world->busy = NULL;
	expect("--undo", 0, "no upgrade is under way");
	assert_unchanged(before);

	begin(PRIMARY);
	create_on_host(WORK WORK_CONVERTED "/base/", NULL);
	world->busy = WORK_CONVERTED "/base";
	expect("", 1, "temporary files of an earlier run are left");
}

static void
test_a_full_disk_stops_neither_way(void **state)
{
	static const char *const rows[][2] = {
		{"/" WORK_MANIFEST ".new", WORK WORK_SCRATCH},
		{DATA "pg_xact", WORK WORK_RESERVE},
		{"/PG_VERSION.new", WORK WORK_RESERVE}
	};

	for (size_t i = 0; i < 2 * lengthof(rows); i++)
	{
		const char *before;

		begin(PRIMARY);
		before = list_files();
		world->fatal_name = rows[i / 2][0];
		expect("", KILLED, "");
		world->full_while = rows[i / 2][1];
		assert_true(is_full());
		if (i % 2 == 0)
		{
			expect("--undo", 0, "no upgrade is under way");
			assert_unchanged(before);
		}
		else if (world->phase >= UPGRADE_LEAVING)
		{
			expect("", 0, "runs PostgreSQL 18");
			assert_upgraded();
		}
	}

	/* The disk fills while the new version has its election, or later. */
	begin_switched(PRIMARY);
	elect();
	world->full_while = WORK WORK_RESERVE;
	world->fatal_event = "removal";
	expect("", KILLED, "");
	world->servers[PRIMARY].version = 0;
	world->elects = true;
	world->full_while = WORK WORK_OLD;
	expect("", 0, "runs PostgreSQL 18");
	assert_upgraded();
}

/* ----------
 * Interruptions
 * ----------
 */

/* A boot starts the server whenever it can. */
static void
boot(void)
{
	if (world->servers[world->self].version == 0 && ctl_file_exists(in_data("global")))
	{
		sync_tree(".");
		start_server(atoi(text_of(in_data("PG_VERSION"))));
	}
	assert_string_equal(world->violation, "");
}

/* Version 0.5 did not seal the new database, so a boot may have started it before the directories have their names. */
static void
test_a_repeated_run_stops_the_server_first(void **state)
{
	begin(PRIMARY);
	world->is_debian = true;
	world->elects = false;
	world->fatal_name = "lib/15/main";
	expect("", KILLED, "");
	assert_int_equal(renameat(AT_FDCWD, DATA SEALED, AT_FDCWD, DATA "global"), 0);
	boot();
	world->elects = true;
	expect("", 0, "runs PostgreSQL 18");
	assert_string_equal(world->events, " lock stop 5 start-18 resume 6 removal");
}

/* A server that pg_upgrade has started outlives the command. */
static void
test_a_temporary_server_ends_before_its_files_go(void **state)
{
	static const char *const orphans[] = {WORK_SHADOW, WORK_CONVERTED};

	for (size_t i = 0; i < lengthof(orphans); i++)
	{
		begin(WITNESS);
		world->fatal_event = "pg_upgrade";
		expect("", KILLED, "");
		world->orphan = orphans[i];
		expect("--undo", 0, "no upgrade is under way");
		assert_null(world->orphan);
	}

	begin(WITNESS);
	world->fatal_event = "pg_upgrade";
	expect("", KILLED, "");
	world->orphan = WORK_SHADOW;
	world->is_orphan_stuck = true;
	expect("--undo", 1, "could not stop the temporary server");
	assert_true(world->waited_us >= END_LIMIT_US);
}

/* A repeated run knows only what the record has.  Each number differs, so that no field can stand for another. */
static void
test_the_record_has_every_field(void **state)
{
	const char *text = "phase=1\nold_version=2\nnew_version=3\nold_programs=a\nlog_file=b=c\noptions=d\noptions=e\n"
	"resumes=4\nis_only_voter=5\nold_space=f\nnew_space=g\nold_config=h\nold_data=i\nold_node=j\nfiles=k\n"
	"system_identifier=l\ncheckpoint=m\ntimeline=6\nmaker=7\nchecksums=8\norigins=9\nkit_bytes=10000000000\n"
	"kit_checksum=4000000000\nwas_unpaused=11\n";
	const UpgradeRecord record = ctl_upgrade_record_parse(psprintf("%sof_a_later_version=1\n", text));

	assert_string_equal(ctl_upgrade_record_format(&record), text);
}

/* A Debian cluster has all the steps of any other. */
static void
test_each_rename_can_be_undone_and_finished(void **state)
{
	for (int renames = 1;; renames++)
	{
		const char *before;

		begin(PRIMARY);
		world->is_debian = true;
		before = list_files();
		world->elects = false;
		world->renames_left = renames;
		if (run_command("") != KILLED)
			break;
		boot();
		expect("--undo", 0, "no upgrade is under way");
		assert_unchanged(before);
	}

	/*
	 * A repeated run begins its phase anew, and so gets one more rename,
	 * unless the files are being exchanged.
	 */
	for (TestedNode self = PRIMARY; self <= STANDBY; self++)
	{
		int			status = KILLED;
		int			renames = 1;

		begin(self);
		world->is_debian = true;
		for (int runs = 0; status == KILLED && runs < RUNS_MAX; runs++)
		{
			int			phase = world->phase;
			bool		is_mixed = !ctl_file_exists(in_data("global")) && !ctl_file_exists(in_data(SEALED));

			world->renames_left = is_mixed ? 3 : ++renames;
			status = run_command("");
			if (world->phase > Max(phase, UPGRADE_LEAVING))
				renames = 1;
			boot();
		}
		assert_int_equal(status, 0);
		assert_upgraded();
	}
}

/* The former primary may have gone back while this standby was down, and so have left the cluster paused. */
static void
test_a_standby_ends_only_a_pause_that_it_has_seen_begin(void **state)
{
	for (int was_paused = 0; was_paused <= 1; was_paused++)
	{
		make_node(STANDBY);
		world->is_paused = was_paused;
		world->fatal_pause = 2;
		expect("", KILLED, "");
		world->is_paused = true;
		expect("--undo", 0, "no upgrade is under way");
		assert_int_equal(world->is_paused, was_paused);
	}
}

static void
test_only_a_running_node_learns_that_its_kit_may_go(void **state)
{
	begin(PRIMARY);
	world->has_straggler = true;
	expect("", 0, "does not run PostgreSQL 18 yet");
	world->servers[PRIMARY].version = 0;
	world->servers[STANDBY].version = 18;
	expect("", 0, "already");
	assert_true(ctl_file_exists(WORK WORK_KIT));
}

/* ----------
 * What is no obstacle, and what is left alone
 * ----------
 */

static void
test_a_debian_cluster_with_a_tablespace_is_cloned(void **state)
{
	begin_behind();
	world->is_debian = true;
	expect("", 0, "runs PostgreSQL 18");
	assert_string_equal(text_of(in_data("pg_tblspc/16390/PG_18_2/50/16402")), "cloned");
}

/* The cluster has another name, or its configuration reaches the data by another path. */
static void
test_only_a_usual_data_directory_is_renamed(void **state)
{
	for (int row = 0; row < 3; row++)
	{
		Upgrade		upgrade = {0};

		begin(PRIMARY);
		world->is_debian = true;
		upgrade.local = ctl_local_find(NULL);
		if (row == 1)
			upgrade.local->cluster = "15/other";
		if (row == 2)
			configure("data_directory='../../../lib/15/main'");
		ctl_upgrade_debian_plan(&upgrade);
		assert_string_equal(upgrade.record.old_data, row == 0 ? on_host("lib/15/main") : "");
	}
}

/* A symbolic link leads from Debian's directory to this one. */
static void
test_a_configuration_elsewhere_is_not_renamed(void **state)
{
	Upgrade		upgrade = {0};
	int			status;
	pid_t		child;

	begin(PRIMARY);
	world->is_debian = true;
	upgrade.local = ctl_local_find(NULL);
	upgrade.local->config_directory = on_host("other/15/main");
	create_on_host("other/15/main/postgresql.conf", "");
	fflush(NULL);
	if ((child = fork()) == 0)
	{
		close(STDERR_FILENO);
		ctl_upgrade_debian_plan(&upgrade);
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(WEXITSTATUS(status), 1);
}

static void
test_the_identifier_may_be_unknown(void **state)
{
	for (int server = PRIMARY; server <= STANDBY; server++)
	{
		begin_switched(STANDBY);
		elect();
		set_answer(server, "pg_control_system", NULL);

		/* Only the lack of the privilege excuses the comparison. */
		expect("", 1, "waiting for the system identifiers");
		world->sqlstate = "42501";
		expect("", 0, "runs PostgreSQL 18");
	}
}

static void
test_the_archive_is_awaited(void **state)
{
	begin(PRIMARY);
	world->passing_file = "wal/archive_status/" OLD_SEGMENT ".ready";
	create_on_host(world->passing_file, "");
	expect("", 0, "runs PostgreSQL 18");
}

static void
test_no_server_is_asked_for_slots_if_there_are_none(void **state)
{
	begin(PRIMARY);
	ctl_file_remove(DATA "pg_replslot/copied");
	ctl_file_remove(DATA "pg_replslot/single");
	set_answer(PRIMARY, "two_phase", SLOTS);
	set_answer(TEMPORARY, "two_phase", NULL);
	expect("", 0, "runs PostgreSQL 18");
}

/* A refusal would end this program. */
static void
test_a_later_version_keeps_its_subscriptions(void **state)
{
	Ctl			ctl = {0};
	UpgradeMember self = {0};
	Upgrade		upgrade = {.ctl = &ctl,.self = &self,.record.old_version = SUBSCRIPTIONS_VERSION};

	begin(PRIMARY);
	upgrade.local = ctl_local_find(NULL);
	self.connection = make_session(PRIMARY, "postgres");
	set_answer(PRIMARY, "SELECT subname", "subname|s");
	ctl_upgrade_verify_primary(&upgrade);
	assert_non_null(strstr(world->requests, "pg_replication_origin"));
}

static void
test_an_exchange_is_finished_without_the_file_of_the_version(void **state)
{
	begin(PRIMARY);
	world->fatal_name = "/PG_VERSION.new";
	expect("", KILLED, "");
	ctl_file_remove(DATA "PG_VERSION");
	expect("", 0, "runs PostgreSQL 18");
	assert_upgraded();
}

static void
test_a_refusal_removes_nothing_that_has_no_record(void **state)
{
	const char *before;

	begin(PRIMARY);
	create_on_host(WORK WORK_NEW "/base/5/1259", "18");
	create_on_host(DATA "backup_label", "");
	before = list_files();
	expect("", 1, "is being rewound or cloned");
	assert_unchanged(before);
}

static void
test_a_witness_outwaits_a_primary_of_the_old_version(void **state)
{
	begin(WITNESS);
	world->elects = false;
	world->fatal_event = "start-18";
	expect("", KILLED, "");
	world->servers[PRIMARY].version = world->servers[STANDBY].version = 15;
	expect("", 1, "gave up waiting for the new version to elect");
}

/* The fixture's timeout is 40 s, and each pause takes a second. */
static void
expect_wait(const char *options, const char *line)
{
	const char *awaited = line + strlen("waited 40");
	const char *found;
	double		seconds;

	assert_int_not_equal(run_command(options), KILLED);
	found = strstr(said, awaited);
	seconds = found ? strtod(found - strlen("40.0"), NULL) : 0;
	if (seconds < 40 || seconds > 41)
		fail_run(line);
}

static void
test_each_wait_ends_at_the_timeout(void **state)
{
	static const UpgradeRefusal rows[] = {
		{"waited 40 s for this node to know its cluster",.answer = {"pg_leader_get_servers", NULL}},
		{"waited 40 s for the WAL to be archived",.file = {"wal/archive_status/" OLD_SEGMENT ".ready"}},
		{"waited 40 s for the consumer of slot",.answer = {"AND confirmed_flush_lsn <", "|"}},
		{"waited 40 s for node 1 to stream",.server = STANDBY,
		.answer = {"SELECT server_state", "server_state is_primary|following f"}},
		{"waited 40 s for the cluster to be able to do without this witness", WITNESS,.server = WITNESS,
		.answer = {"AS may_stop", "may_stop|f"}}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		arrange(&rows[i]);
		expect_wait("", rows[i].words);
	}

	begin_switched(STANDBY);
	elect();
	set_answer(PRIMARY, "pg_control_system", NULL);
	expect_wait("", "waited 40 s for the system identifiers");

	begin_switched(PRIMARY);
	expect_wait("", "waited 40 s for the new version to elect a primary");
	set_answer(PRIMARY, "SELECT server_state", "server_state is_primary|following f");
	expect_wait("--undo", "waited 40 s for the old version to elect a primary");

	begin_switched(STANDBY);
	elect();
	world->servers[STANDBY].state = "following";
	expect_wait("", "waited 40 s for this node to stream from the primary");
}

static void
test_a_tidy_node_waits_for_no_other(void **state)
{
	begin(PRIMARY);
	expect("", 0, "runs PostgreSQL 18");
	world->servers[STANDBY].version = 0;
	expect("", 0, "already");
	assert_int_equal(world->waited_us, 0);

	/* Only a missing extension excuses it from asking for their versions. */
	set_answer(PRIMARY, "pg_leader_get_servers", NULL);
	expect("", 1, "could not read the members");
	world->sqlstate = "42883";
	expect("", 0, "already");
}

/* Only a server that has to start needs their room at once. */
static void
test_a_running_node_keeps_the_old_files_until_it_has_a_primary(void **state)
{
	begin_switched(PRIMARY);
	elect();
	world->fatal_event = "removal";
	expect("", KILLED, "");
	world->servers[PRIMARY].state = "following";
	expect("", 1, "gave up waiting");
	assert_true(ctl_file_exists(WORK WORK_OLD "/" CTL_CONTROL_FILE));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_kind_of_node_takes_its_steps_in_order),
		cmocka_unit_test(test_a_dry_run_changes_nothing),
		cmocka_unit_test(test_the_only_voter_forgets_its_database),
		cmocka_unit_test(test_a_pause_of_the_users_stays),
		cmocka_unit_test(test_the_kit_stays_for_a_node_that_needs_it),
		cmocka_unit_test(test_a_node_that_is_behind_is_cloned),
		cmocka_unit_test(test_a_data_directory_keeps_a_name_that_is_needed),
		cmocka_unit_test(test_only_the_clusters_own_names_are_replaced),
		cmocka_unit_test(test_no_file_of_the_old_version_stays),
		cmocka_unit_test(test_wal_need_not_be_archived_without_an_archive),
		cmocka_unit_test(test_a_slot_stays_what_it_was),
		cmocka_unit_test(test_the_shadow_cannot_change_the_real_data),
		cmocka_unit_test(test_a_large_catalog_is_copied_and_packed_whole),
		cmocka_unit_test(test_an_early_extension_is_dropped_only_in_the_shadow),
		cmocka_unit_test(test_run_starts_and_stops_the_server_of_a_container),
		cmocka_unit_test(test_a_node_directory_is_renamed_only_beside_its_data),
		cmocka_unit_test(test_a_shared_configuration_without_such_paths_is_no_obstacle),
		cmocka_unit_test(test_a_slot_that_is_drained_is_not_decoded),
		cmocka_unit_test(test_a_reserve_that_was_not_allocated_is_removed),
		cmocka_unit_test(test_an_unreadable_directory_is_not_empty),
		cmocka_unit_test(test_a_failed_read_spoils_neither_way),
		cmocka_unit_test(test_a_server_or_a_layout_is_refused),
		cmocka_unit_test(test_the_primary_refuses_to_lose_anything),
		cmocka_unit_test(test_a_standby_refuses_a_kit_or_a_clone),
		cmocka_unit_test(test_a_large_kit_is_fetched_in_pieces),
		cmocka_unit_test(test_other_troubles_leave_the_old_version),
		cmocka_unit_test(test_there_is_no_way_back_after_a_write),
		cmocka_unit_test(test_the_old_files_stay_until_the_right_election),
		cmocka_unit_test(test_the_pause_ends_without_a_former_primary_that_is_lost),
		cmocka_unit_test(test_the_limit_on_subscriptions_is_only_for_the_new_version),
		cmocka_unit_test(test_a_foreign_file_among_the_old_ones_stays),
		cmocka_unit_test(test_a_sealed_database_without_a_record_stays),
		cmocka_unit_test(test_a_database_is_moved_only_while_it_is_sealed),
		cmocka_unit_test(test_a_busy_directory_stops_neither_way),
		cmocka_unit_test(test_a_full_disk_stops_neither_way),
		cmocka_unit_test(test_a_repeated_run_stops_the_server_first),
		cmocka_unit_test(test_a_temporary_server_ends_before_its_files_go),
		cmocka_unit_test(test_the_record_has_every_field),
		cmocka_unit_test(test_each_rename_can_be_undone_and_finished),
		cmocka_unit_test(test_a_standby_ends_only_a_pause_that_it_has_seen_begin),
		cmocka_unit_test(test_only_a_running_node_learns_that_its_kit_may_go),
		cmocka_unit_test(test_a_debian_cluster_with_a_tablespace_is_cloned),
		cmocka_unit_test(test_only_a_usual_data_directory_is_renamed),
		cmocka_unit_test(test_a_configuration_elsewhere_is_not_renamed),
		cmocka_unit_test(test_the_identifier_may_be_unknown),
		cmocka_unit_test(test_the_archive_is_awaited),
		cmocka_unit_test(test_no_server_is_asked_for_slots_if_there_are_none),
		cmocka_unit_test(test_a_later_version_keeps_its_subscriptions),
		cmocka_unit_test(test_an_exchange_is_finished_without_the_file_of_the_version),
		cmocka_unit_test(test_a_refusal_removes_nothing_that_has_no_record),
		cmocka_unit_test(test_a_witness_outwaits_a_primary_of_the_old_version),
		cmocka_unit_test(test_each_wait_ends_at_the_timeout),
		cmocka_unit_test(test_a_tidy_node_waits_for_no_other),
		cmocka_unit_test(test_a_running_node_keeps_the_old_files_until_it_has_a_primary),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin_tests, end_tests);
}
