/*-------------------------------------------------------------------------
 *
 * test_upgrade_requests.c
 *		Unit tests of the statements, options, settings and files that "pg_leaderctl upgrade" gives to others.
 *
 * The stand-ins for servers and programs answer whatever they are asked.  So the rows here have the text on which a
 * real answer depends, and t/major shows that it is right.  If this broke, a check would overlook what it is to
 * find, or pg_upgrade would work on something other than the database.
 *
 *-------------------------------------------------------------------------
 */
#include "upgrade_fixture.h"

#include <regex.h>

/* A part of a statement or of a command line, and what would happen without it.  A line break marks the end. */
typedef struct UpgradeRequest
{
	const char *harm;
	const char *text;
} UpgradeRequest;

static void
assert_requests(const UpgradeRequest *rows, size_t count)
{
	for (const UpgradeRequest *row = rows; row < rows + count; row++)
	{
		if (!strstr(world->requests, row->text))
			fail_msg("%s, as no request has: %s", row->harm, row->text);
	}
}

/* ----------
 * Statements
 * ----------
 */

static void
test_the_primary_asks_for_all_that_could_be_lost(void **state)
{
	static const UpgradeRequest rows[] = {
		{"a disabled subscription loses its position", "SELECT subname FROM pg_subscription\n"},
		{"subscriptions exceed the new limit", "current_setting('max_replication_slots') AS slots"
		" FROM pg_subscription\n"},
		{"a slot is lost", "FROM pg_replication_slots AS s WHERE slot_type = 'logical' AND NOT temporary ORDER BY 1\n"},
		{"a slot changes its kind", "SELECT slot_name, plugin, database, two_phase,"
		" coalesce(to_jsonb(s) ->> 'failover', 'false') AS failover,"},
		{"an invalid slot comes back", " wal_status = 'lost' OR"
		" coalesce(to_jsonb(s) ->> 'conflicting', 'false')::boolean AS is_invalid"},
		{"a slot is only temporary", "pg_create_logical_replication_slot($1, $2, false, $3)\n"},
		{"the latest commits need not be consumed", "SELECT pg_current_wal_flush_lsn() AS lsn\n"},
		{"a slot counts as drained", "SELECT confirmed_flush_lsn >= $2::pg_lsn AS is_there FROM pg_replication_slots"
		" WHERE slot_name = $1\n"},
		{"a copy of a slot stays", "($1, 'pg_leaderctl_upgrade', true, 'test_decoding')\n"},
		{"a change is overlooked", "pg_logical_slot_peek_binary_changes('pg_leaderctl_upgrade', $1, 1,"
		" 'skip-empty-xacts', 'on') LIMIT 1\n"},
		{"a user's slot is dropped", "pg_drop_replication_slot('pg_leaderctl_upgrade')\n"},
		{"a database is left out", "SELECT datname FROM pg_database WHERE datallowconn\n"},
		{"a catalog is taken for a user's table", " WHERE relkind IN ('r', 'm', 'i', 't') AND relpersistence <> 't'"
			" AND path IS NOT NULL AND (oid >= 16384 OR oid IN ('pg_largeobject'::regclass,"
		" 'pg_largeobject_loid_pn_index'::regclass))\n"},
		{"a function cannot be called", "SELECT probin FROM pg_proc WHERE oid >= 16384 AND prolang ="
		" (SELECT oid FROM pg_language WHERE lanname = 'c') UNION"},
		{"a slot cannot decode", "SELECT plugin::text FROM pg_replication_slots WHERE database = current_database()"
		" AND NOT temporary UNION"},
		{"archiving or logins fail", "WHERE name IN ('archive_library', 'session_preload_libraries')  UNION"},
		{"a role cannot log in", "'^session_preload_libraries=(.*)')   FROM pg_db_role_setting, unnest(setconfig)"},
		{"the extension is dropped needlessly", "WHERE extname = 'pg_leader' AND oid < 16384\n"},
		{"one of several voters trusts itself", "(SELECT count(*) FROM pg_leader_nodes WHERE wanted_role = 'voter')"},
		{"a fixed list is accepted", "SELECT membership_version = 0 AS is_fixed,"},
		{"a learner counts as a voter", "s.port, n.wanted_role, p.reachable, n.is_self FROM"},
		{"any user can feign a command", "WHERE application_name = $1 AND (rolreplication OR rolsuper)\n"},
		{"writes wait for replay", "pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() <= 64 * 1024 * 1024 AS"},
		{"another run's result is accepted", "SELECT system_identifier AS id FROM pg_control_system()\n"},
		{"a user's pause ends", "SELECT paused FROM pg_leader_status\n"}
	};

	begin(PRIMARY);
	expect("", 0, "runs PostgreSQL 18");
	assert_requests(rows, lengthof(rows));
}

static void
test_only_origins_of_subscriptions_may_stay(void **state)
{
	static const char *const names[] = {"pg_16400", "pg_16400_16500", "pgl_shop", "pg_shop", "pg1", "my_pg_1"};
	const char *beginning = "SELECT roname FROM pg_replication_origin WHERE roname !~ '";
	const char *pattern;
	regex_t		regex;

	begin(PRIMARY);
	expect("--dry-run", 0, "nothing was changed");
	assert_non_null(pattern = strstr(world->requests, beginning));
	pattern += strlen(beginning);
	assert_memory_equal(strchr(pattern, '\''), "'\n", 2);
	assert_int_equal(regcomp(&regex, pnstrdup(pattern, strcspn(pattern, "'")), REG_EXTENDED), 0);
	for (size_t i = 0; i < lengthof(names); i++)
		assert_int_equal(regexec(&regex, names[i], 0, NULL, 0) == 0, i < 2);
	regfree(&regex);
}

static void
test_a_standby_asks_for_its_exact_position(void **state)
{
	static const UpgradeRequest rows[] = {
		{"later data is cloned over", "SELECT timeline > $1::bigint AS is_ahead,"},
		{"a node that has just started is cloned", ", lsn IS NULL AS is_unknown,"},
		{"a node that is behind waits forever", ", timeline = $1::bigint AND lsn > $2::pg_lsn AS has_received,"},
		{"the kit is taken too early", ", timeline = $1::bigint AND pg_last_wal_replay_lsn() > $2::pg_lsn AS has_rep"},
		{"a standby's slot is lost", " WHERE slot_type = 'logical' AND NOT temporary AND pg_is_in_recovery()\n"},
		{"a process of the server is ended", " WHERE replay.backend_type = 'startup' AND"
		" s.backend_type = 'client backend' AND s.pid <> pg_backend_pid() AND s.xact_start < now() - interval '2 s'"},
		{"a harmless session is ended", "WHERE held.granted AND NOT wanted.granted   AND wanted.pid = replay.pid)"}
	};
	static const UpgradeRequest of_clone[] = {
		{"a tablespace is overwritten", "pg_tablespace_location(oid) AS path WHERE path <> ''\n"},
		{"a clone fills the disk", "WHERE name = 'pg_leader.clone_check_room' AND setting = 'off') AS is_off"}
	};

	begin(STANDBY);
	set_answer(STANDBY, "AS is_ahead", POSITION "f f t f");
	expect("", 1, "to replay");
	assert_requests(rows, lengthof(rows));
	begin_behind();
	expect("", 0, "runs PostgreSQL 18");
	assert_requests(of_clone, lengthof(of_clone));
}

static void
test_a_witness_asks_for_its_grant_and_its_privileges(void **state)
{
	static const UpgradeRequest rows[] = {
		{"the cluster loses its majority", "pg_leader_prepare_stop(true)"},
		{"the witness stops when it is refused", " IS NULL AS may_stop\n"},
		{"all may call a function", "coalesce(proacl, acldefault('f', proowner))"},
		{"a privilege on a column is lost", "relowner, attacl"},
		{"a privilege is lost", "FROM object, aclexplode(acl) WHERE grantee <> owner)"},
		{"the right to grant is lost", "CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), 5 FROM granted"},
		{"the shared configuration is lost", "WHERE srvname = 'pg_leader' AND srvoptions <> '{}' UNION"},
		{"the user mapping is lost", "WHERE srvname = 'pg_leader' AND umuser = 0 UNION"},
		{"a trigger sees placeholders", "SET session_replication_role = replica\n"}
	};

	begin(WITNESS);
	set_answer(WITNESS, "oid < 16384", "|");
	expect("", 0, "runs PostgreSQL 18");
	assert_requests(rows, lengthof(rows));
}

/* The primary would stop for a node that then refuses. */
static void
test_a_command_greets_only_after_its_checks(void **state)
{
	for (int fails = 0; fails <= 1; fails++)
	{
		make_node(STANDBY);
		world->lacks_links = fails;
		expect("", 1, fails ? "hard link" : "gave up waiting");
		assert_int_equal(strstr(world->requests, "set_config('application_name'") == NULL, fails);
	}
}

static void
test_each_library_is_loaded(void **state)
{
	begin(STANDBY);
	set_answer(STANDBY, "probin", "probin|first|second");
	expect("--dry-run", 0, "nothing was changed");
	assert_string_equal(world->commands, "converted: LOAD first\nconverted: LOAD second\n");
}

/* ----------
 * Programs and temporary servers
 * ----------
 */

static void
test_the_programs_work_only_on_the_copies(void **state)
{
	static const UpgradeRequest rows[] = {
		{"the new database differs", " -D scratch/converted -U postgres -E UTF8 --wal-segsize=1 --"},
		{"the placeholders are copied as tables", " pg_upgrade --link --no-sync --retain --jobs="},
		{"the real data is converted", " -b 15 -d scratch/shadow -o -c max_locks_per_transaction=256"
		" -B 18 -D scratch/converted -O -c max_locks_per_transaction=256\n"},
		{"the timeline changes", "pg_resetwal -l " NEW_SEGMENT " -D scratch/converted\n"}
	};

	for (int checksums = 0; checksums <= 1; checksums++)
	{
		begin(PRIMARY);
		prepend(DATA CTL_CONTROL_FILE, psprintf("Data page checksum version:%d", checksums));
		expect("--dry-run", 0, "nothing was changed");
		assert_requests(rows, lengthof(rows));
		assert_non_null(strstr(world->requests, checksums ? " --data-checksums\n" : " --no-data-checksums\n"));
	}
}

static void
test_a_temporary_server_has_the_settings_that_matter(void **state)
{
	static const char *const taken[] = {
		"dynamic_library_path", "max_locks_per_transaction", "max_prepared_transactions", "max_replication_slots",
		"wal_level", "wal_log_hints"
	};
	static const char *const own[] = {
		"autovacuum_multixact_freeze_max_age = 2000000000", "event_triggers = 'off'", ORIGINS_SETTING " = '20'"
	};
	const char *conf = WORK WORK_CONVERTED "/postgresql.conf";

	begin(PRIMARY);
	for (size_t i = 0; i < lengthof(taken); i++)
		configure(psprintf("%s='%zu'", taken[i], i));
	set_answer(PRIMARY, "AS subscriptions", "subscriptions slots|1 20");
	world->fatal_event = "pg_upgrade";
	expect("", KILLED, "");
	for (size_t i = 0; i < lengthof(taken); i++)
		assert_non_null(value_in(conf, psprintf("%s = '%zu'", taken[i], i)));
	for (size_t i = 0; i < lengthof(own); i++)
		assert_non_null(value_in(conf, own[i]));
	assert_null(value_in(WORK WORK_SHADOW "/postgresql.conf", "event_triggers"));
}

static void
test_the_shadow_has_all_that_is_carried_over(void **state)
{
	static const struct
	{
		const char *path;
		bool		in_running;
		bool		in_stopped;
	}			rows[] = {
		{"pg_logical/replorigin_checkpoint", true, true},
		{"pg_logical/mappings/map-5-1-0_1-2-3", true, true},
		{"pg_multixact/offsets/0000", true, true},
		{"pg_subtrans/0000", true, true},
		{"pg_xact/0001", true, true},
		{"base/5/1259.1", true, true},
		{"base/5/1259_vm", true, true},
		{"base/5/164", true, true},
		{"base/5/pg_filenode.map", true, true},
		{"pg_tblspc/16390/PG_15_1/50/1259", true, true},
		{"pg_wal/00000002.history", true, true},
		{"pg_wal/000000040000000000000004", true, true},
		{"pg_wal/000000040000000000000006", true, false},
		{"pg_wal/000000040000000000000007", false, false}
	};

	for (int is_stopped = 0; is_stopped <= 1; is_stopped++)
	{
		begin(PRIMARY);
		for (size_t i = 0; i < lengthof(rows); i++)
			create_on_host(ctl_path(DATA, rows[i].path), "contents");
		set_answer(PRIMARY, "pg_backup_stop", "segment labelfile|000000040000000000000006 label");
		world->fatal_event = is_stopped ? "pg_upgrade" : "rehearsal";
		expect("", KILLED, "");
		for (size_t i = 0; i < lengthof(rows); i++)
		{
			const char *path = ctl_path(WORK WORK_SHADOW, rows[i].path);

			if ((strcmp(text_of(path), "contents") == 0) != (is_stopped ? rows[i].in_stopped : rows[i].in_running))
				fail_msg("the shadow is wrong about \"%s\"", rows[i].path);
		}
		expect("--undo", 0, "no upgrade is under way");
	}
}

/* The shadow's server is asked for its slots only if it has any. */
static void
test_a_slot_may_have_the_name_of_a_temporary_file(void **state)
{
	static const char *const names[] = {"t1_feed", "pgsql_tmp_feed"};

	for (size_t i = 0; i < lengthof(names); i++)
	{
		const char *path = psprintf(DATA "pg_replslot/%s/state", names[i]);

		begin(PRIMARY);
		ctl_file_remove(DATA "pg_replslot");
		create_on_host(path, "15");
		set_answer(TEMPORARY, "two_phase", psprintf(SLOTS "|%s p shop f false f", names[i]));
		expect("", 0, "runs PostgreSQL 18");
		assert_string_equal(text_of(path), "18");
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_primary_asks_for_all_that_could_be_lost),
		cmocka_unit_test(test_only_origins_of_subscriptions_may_stay),
		cmocka_unit_test(test_a_standby_asks_for_its_exact_position),
		cmocka_unit_test(test_a_witness_asks_for_its_grant_and_its_privileges),
		cmocka_unit_test(test_a_command_greets_only_after_its_checks),
		cmocka_unit_test(test_each_library_is_loaded),
		cmocka_unit_test(test_the_programs_work_only_on_the_copies),
		cmocka_unit_test(test_a_temporary_server_has_the_settings_that_matter),
		cmocka_unit_test(test_the_shadow_has_all_that_is_carried_over),
		cmocka_unit_test(test_a_slot_may_have_the_name_of_a_temporary_file),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin_tests, end_tests);
}
