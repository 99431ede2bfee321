/*-------------------------------------------------------------------------
 *
 * test_upgrade_rules.c
 *		Unit tests of the decisions of "pg_leaderctl upgrade".
 *
 * If this broke, an upgrade would link tables to the catalogs of another moment, or go back to the old version
 * after the new one has written.
 *
 *-------------------------------------------------------------------------
 */
#define FRONTEND
#include "bin/upgrade/rules.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* The phases are given as numbers, because records of earlier versions have those. */
static void
test_a_server_may_have_run_on_a_whole_database(void **state)
{
	static const struct
	{
		int			recorded;
		UpgradePhase if_whole;
		UpgradePhase otherwise;
	}			rows[] = {
		{0, UPGRADE_NONE, UPGRADE_NONE},
		{1, UPGRADE_PREPARING, UPGRADE_PREPARING},
		{2, UPGRADE_PREPARING, UPGRADE_LEAVING},
		{3, UPGRADE_MOVING, UPGRADE_ENTERING},
		{4, UPGRADE_MOVING, UPGRADE_MOVING},
		{5, UPGRADE_SWITCHED, UPGRADE_SWITCHED},
		{6, UPGRADE_FINAL, UPGRADE_FINAL}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		assert_int_equal(ctl_upgrade_rules_phase(rows[i].recorded, true), rows[i].if_whole);
		assert_int_equal(ctl_upgrade_rules_phase(rows[i].recorded, false), rows[i].otherwise);
	}
}

static void
test_only_the_same_data_matches_the_kit(void **state)
{
	const UpgradeRecord record = {.checkpoint = "0/3000028",.timeline = 4,.checksums = 1};
	static const struct
	{
		UpgradePosition position;
		UpgradeMatch match;
	}			rows[] = {
		{{"shut down in recovery", "0/3000028", 4, 1, false}, UPGRADE_MATCHES},
		{{"shut down", "0/3000028", 4, 1, false}, UPGRADE_MATCHES},
		{{"in archive recovery", "0/3000028", 4, 1, false}, UPGRADE_NOT_STOPPED_CLEANLY},
		{{"shutting down", "0/3000028", 4, 1, false}, UPGRADE_NOT_STOPPED_CLEANLY},
		{{"shut down in recovery", "0/3000028", 4, 0, false}, UPGRADE_OTHER_CHECKSUMS},
		{{"shut down in recovery", "0/2000028", 4, 1, false}, UPGRADE_OTHER_DATA},
		{{"shut down in recovery", "0/30000280", 4, 1, false}, UPGRADE_OTHER_DATA},
		{{"shut down in recovery", "0/3000028", 3, 1, false}, UPGRADE_OTHER_DATA},
		{{"shut down in recovery", "0/3000028", 5, 1, false}, UPGRADE_OTHER_DATA},
		{{"shut down in recovery", "0/3000028", 4, 1, true}, UPGRADE_OTHER_DATA}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
		assert_int_equal(ctl_upgrade_rules_match(&record, &rows[i].position), rows[i].match);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_server_may_have_run_on_a_whole_database),
		cmocka_unit_test(test_only_the_same_data_matches_the_kit),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
