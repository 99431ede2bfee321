/*-------------------------------------------------------------------------
 *
 * test_clone_rules.c
 *		Unit tests of the rules of a clone.
 *
 * If this broke, a clone would fill a disk, be refused although it fits, or load its source without a pause.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/clone_room.h"
#include "common/clone_standby.h"

static void
test_room_has_a_margin(void **state)
{
	ClonePlace	place = {"/data", 1000, 1, 5000, 1020};
	CloneShortage shortage;

	assert_false(clone_rules_lacks_room(&place, 1, &shortage));
	place.free_bytes--;
	assert_true(clone_rules_lacks_room(&place, 1, &shortage));
	assert_int_equal(shortage.needed_bytes, 1020);
	assert_int_equal(shortage.free_bytes, 1019);

	/* The volume could not be measured. */
	place.total_bytes = 0;
	assert_false(clone_rules_lacks_room(&place, 1, &shortage));
}

static void
test_places_share_their_volume(void **state)
{
	ClonePlace	places[] = {
		{"/data", 1000, 1, 5000, 1500}, {"/wal", 100, 2, 5000, 150}, {"/space", 1000, 3, 5000, 1500}
	};
	CloneShortage shortage;

	assert_false(clone_rules_lacks_room(places, 3, &shortage));
	places[2].device = 1;
	assert_true(clone_rules_lacks_room(places, 3, &shortage));
	assert_int_equal(shortage.needed_bytes, 2040);

	/* A directory with a quota of its own is another volume. */
	places[2].total_bytes = 2000;
	assert_false(clone_rules_lacks_room(places, 3, &shortage));
	places[1].free_bytes = 100;
	assert_true(clone_rules_lacks_room(places, 3, &shortage));
	assert_string_equal(shortage.directory, "/wal");
}

/* A file that is one hole stands for one that the file system has compressed. */
static void
test_old_data_shows_the_compression(void **state)
{
	const uint64 bytes = 1000000;
	char		directory[] = "/tmp/test_clone_rules.XXXXXX";
	char		base[MAXPGPATH];
	char		table[MAXPGPATH];
	char		other[MAXPGPATH];
	int			fd;

	assert_non_null(mkdtemp(directory));
	snprintf(base, sizeof(base), "%s/base", directory);
	snprintf(table, sizeof(table), "%s/base/16384", directory);
	snprintf(other, sizeof(other), "%s/base/image", directory);
	assert_int_equal(mkdir(base, S_IRWXU), 0);
	assert_true((fd = open(other, O_WRONLY | O_CREAT, S_IRUSR | S_IWUSR)) >= 0);
	assert_int_equal(ftruncate(fd, 100 * bytes), 0);
	close(fd);

	/* Only the files of relations count. */
	assert_int_equal(clone_room_measure(directory, bytes).bytes, bytes);
	assert_int_equal(rename(other, table), 0);
	assert_true(clone_room_measure(directory, bytes).bytes < bytes / 10);

	assert_int_equal(unlink(table), 0);
	assert_int_equal(rmdir(base), 0);
	assert_int_equal(rmdir(directory), 0);
}

static void
test_pause(void **state)
{
	assert_int_equal(clone_rules_pause_s(-1), 0);
	assert_int_equal(clone_rules_pause_s(0), 0);
	assert_int_equal(clone_rules_pause_s(3600), 7200);
	assert_int_equal(clone_rules_pause_s(PG_INT64_MAX), 6 * 3600);

	/* Copies that fail at once reach the longest pause within 50 attempts. */
	for (int64 wasted_s = 0, attempts = 0; clone_rules_pause_s(wasted_s) < 6 * 3600; attempts++)
	{
		assert_in_range(attempts, 0, 50);
		wasted_s = clone_rules_add_waste(wasted_s, 0);
	}
	assert_int_equal(clone_rules_add_waste(100, 3600), 3700);
}

static void
test_time_left(void **state)
{
	assert_int_equal(clone_rules_seconds_left(250, 1000, 60), 180);
	assert_int_equal(clone_rules_seconds_left(1000, 1000, 60), 0);
	assert_int_equal(clone_rules_seconds_left(1, PG_INT64_MAX, 60), PG_INT32_MAX);
	assert_true(clone_rules_seconds_left(0, 1000, 60) == -1);
	assert_true(clone_rules_seconds_left(250, -1, 60) == -1);
	assert_true(clone_rules_seconds_left(250, 1000, 0) == -1);
}

static void
test_names(void **state)
{
	assert_true(clone_rules_is_named("pg_basebackup", "pg_basebackup"));
	assert_true(clone_rules_is_named("pg_basebackup of node 2", "pg_basebackup"));
	assert_false(clone_rules_is_named("pg_basebackup_nightly", "pg_basebackup"));
	assert_false(clone_rules_is_named("pg_base", "pg_basebackup"));
	assert_false(clone_rules_is_named("two", "one"));
	assert_int_equal(clone_rules_named_node("one of node 12", "one"), 12);
	assert_int_equal(clone_rules_named_node("one", "one"), -1);
	assert_int_equal(clone_rules_named_node("one of node ", "one"), -1);
	assert_int_equal(clone_rules_named_node("one of node -2", "one"), -1);
	assert_int_equal(clone_rules_named_node("one of node 4294967297", "one"), -1);
	assert_int_equal(clone_rules_named_node("two of node 1", "one"), -1);

	/* A buffer may still have the rest of a longer name. */
	assert_int_equal(clone_rules_named_node("one\0of node 12", "one"), -1);
}

static void
test_zones(void **state)
{
	assert_true(clone_standby_is_near("zone=a", "disk=ssd, zone=a"));
	assert_false(clone_standby_is_near("zone=a", "zone=A"));
	assert_false(clone_standby_is_near("zone=a", NULL));
	assert_false(clone_standby_is_near("disk=ssd", "disk=ssd"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_room_has_a_margin),
		cmocka_unit_test(test_places_share_their_volume),
		cmocka_unit_test(test_old_data_shows_the_compression),
		cmocka_unit_test(test_pause),
		cmocka_unit_test(test_time_left),
		cmocka_unit_test(test_names),
		cmocka_unit_test(test_zones),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
