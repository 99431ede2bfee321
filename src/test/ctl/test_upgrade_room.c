/*-------------------------------------------------------------------------
 *
 * test_upgrade_room.c
 *		Unit tests of "pg_leaderctl upgrade" on volumes that are full, or that fail.
 *
 * If this broke, a full disk would leave the cluster paused without a primary, or an incomplete file would become
 * part of the database.
 *
 *-------------------------------------------------------------------------
 */
#include "upgrade_fixture.h"

#define RESERVE_BYTES	(RESERVE_SEGMENTS * MB)

/* Makes a node whose WAL has a volume of its own, and returns its files. */
static char *
begin_with_wal_volume(TestedNode self)
{
	begin(self);
	world->wal_room = 2 * RESERVE_BYTES;
	return list_files();
}

/* Another program takes all that is free there. */
static void
fill_wal_volume(void)
{
	assert_true(ctl_file_exists(DATA WAL_RESERVE));
	world->wal_room -= free_for_wal();
}

static void
test_each_node_has_a_reserve_before_it_stops(void **state)
{
	for (TestedNode self = PRIMARY; self <= WITNESS; self++)
	{
		const char *before = begin_with_wal_volume(self);

		expect("--dry-run", 0, "nothing was changed");
		assert_unchanged(before);
		world->fatal_event = "stop";
		expect("", KILLED, "");
		assert_int_equal(free_for_wal(), RESERVE_BYTES);
		expect("", 0, "runs PostgreSQL 18");
		assert_upgraded();
	}

	/* A clone begins by removing all that was prepared. */
	begin_behind();
	world->wal_room = 2 * RESERVE_BYTES;
	world->fatal_event = "3";
	expect("", KILLED, "");
	assert_int_equal(free_for_wal(), RESERVE_BYTES);

	/* On the volume of the data directory, the scratch files serve. */
	begin(PRIMARY);
	world->fatal_event = "stop";
	expect("", KILLED, "");
	assert_false(ctl_file_exists(DATA WAL_RESERVE));
}

static void
test_a_full_wal_volume_stops_neither_way(void **state)
{
	static const char *const events[] = {"pg_upgrade", "3", "5", "start-18"};

	for (size_t i = 0; i < 2 * lengthof(events); i++)
	{
		const char *before = begin_with_wal_volume(PRIMARY);

		world->fatal_event = events[i / 2];
		expect("", KILLED, "");
		fill_wal_volume();
		if (i % 2 == 0)
			expect("--undo", 0, "no upgrade is under way");
		else if (world->phase == UPGRADE_PREPARING)
			expect("", 1, "/wal\" has too little room");
		else
		{
			expect("", 0, "runs PostgreSQL 18");
			assert_upgraded();
			continue;
		}
		assert_unchanged(before);
	}
}

static void
test_the_reserve_goes_even_if_old_wal_has_to_stay(void **state)
{
	begin_with_wal_volume(PRIMARY);
	world->fatal_event = "5";
	expect("", KILLED, "");
	create_on_host("wal/" VOLUME_WORK "/" WORK_OLD "/late.sql", "foreign");
	expect("", 0, "not removing");
	assert_false(ctl_file_exists(DATA WAL_RESERVE));
}

static void
test_a_full_volume_is_named(void **state)
{
	const char *before = begin_with_wal_volume(PRIMARY);

	world->wal_room -= MB;
	expect("", 1, "/wal\" has too little room");
	assert_unchanged(before);

	/* The other program takes the room of the reserve too. */
	begin_with_wal_volume(PRIMARY);
	world->fatal_event = "pg_upgrade";
	expect("", KILLED, "");
	world->wal_room = 1;
	expect("--undo", 1, "/wal\" is full");

	begin_switched(PRIMARY);
	assert_null(strstr(said, "is full"));
	world->room = 0;
	expect("", 1, "/main\" is full");
}

static void
test_a_node_needs_the_room_of_its_own_way(void **state)
{
	for (int is_off = 0; is_off <= 1; is_off++)
	{
		begin_behind();
		world->room = 8 * MB;
		set_answer(STANDBY, "AS rate", is_off ? "is_off rate|t 0" : "is_off rate|f 0");
		expect("", 0, "runs PostgreSQL 18");
		assert_non_null(strstr(world->requests, is_off ? "a clone does not check" : "a clone checks"));
	}

	/* The last of these comes after the election, and takes the kit. */
	for (int row = 0; row < 3; row++)
	{
		const char *before;

		begin(row == 0 ? WITNESS : STANDBY);
		before = list_files();
		world->room = 8 * MB;
		if (row == 2)
			world->servers[PRIMARY].state = "primary";
		expect("", 1, "The copies of the catalogs need");
		assert_int_equal(strstr(world->events, "trial") != NULL, row == 2);
		assert_unchanged(before);
	}
}

static void
test_a_warning_names_the_real_place(void **state)
{
	begin(PRIMARY);
	world->busy = "space/PG_15_1/50";
	expect("", 0, psprintf("could not remove \"%s\"", on_host("space/PG_15_1")));
}

static void
test_a_file_that_is_not_whole_is_never_used(void **state)
{
	static const struct
	{
		TestedNode	self;
		const char *call;
		const char *path;
	}			rows[] = {
		{PRIMARY, "read", DATA "pg_xact/0000"},
		{PRIMARY, "write", WORK_SHADOW "/pg_xact/0000"},
		{PRIMARY, "close", WORK_SHADOW "/pg_xact/0000"},
		{PRIMARY, "read", WORK_CONVERTED "/pg_xact/0000"},
		{PRIMARY, "write", WORK WORK_KIT},
		{PRIMARY, "close", WORK WORK_KIT},
		{STANDBY, "write", WORK WORK_KIT},
		{STANDBY, "close", WORK WORK_KIT},
		{STANDBY, "write", WORK_NEW "/pg_xact/0000"},
		{STANDBY, "close", WORK_NEW "/pg_xact/0000"},
		{STANDBY, "close", WORK_NEW "/" NEW_SEGMENT}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		const char *before;

		begin(rows[i].self);
		before = list_files();
		world->broken[0] = rows[i].call;
		world->broken[1] = rows[i].path;
		expect("", 1, strerror(EIO));
		assert_unchanged(before);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_node_has_a_reserve_before_it_stops),
		cmocka_unit_test(test_a_full_wal_volume_stops_neither_way),
		cmocka_unit_test(test_the_reserve_goes_even_if_old_wal_has_to_stay),
		cmocka_unit_test(test_a_full_volume_is_named),
		cmocka_unit_test(test_a_node_needs_the_room_of_its_own_way),
		cmocka_unit_test(test_a_warning_names_the_real_place),
		cmocka_unit_test(test_a_file_that_is_not_whole_is_never_used),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin_tests, end_tests);
}
