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
#include "postgres_fe.h"

#undef PG_MAJORVERSION_NUM
#define PG_MAJORVERSION_NUM 18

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

static void
test_only_a_node_is_admitted(void **state)
{
	static const struct
	{
		UpgradeRecord record;
		bool		is_node;
		int			version;
		UpgradeAdmission admission;
	}			rows[] = {
		{{UPGRADE_NONE}, true, 15, UPGRADE_ADMITTED},
		{{UPGRADE_NONE}, true, 18, UPGRADE_ADMITTED},
		{{UPGRADE_NONE}, true, 19, UPGRADE_NODE_IS_NEWER},
		{{UPGRADE_NONE}, false, 15, UPGRADE_NOT_A_NODE},
		{{UPGRADE_ENTERING, 15, 18}, false, 0, UPGRADE_ADMITTED},
		{{UPGRADE_PREPARING, 15, 17}, true, 15, UPGRADE_OTHER_IS_UNFINISHED},
		{{UPGRADE_FINAL, 15, 19}, true, 19, UPGRADE_OTHER_IS_UNFINISHED}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
		assert_int_equal(ctl_upgrade_rules_admit(&rows[i].record, rows[i].is_node, rows[i].version), rows[i].admission);
}

static void
test_the_election_is_the_point_of_no_return(void **state)
{
	static const struct
	{
		UpgradePhase phase;
		int			version;
		bool		before;
		bool		after;
	}			rows[] = {
		{UPGRADE_NONE, 15, true, true},
		{UPGRADE_NONE, 18, false, false},
		{UPGRADE_PREPARING, 15, true, true},
		{UPGRADE_LEAVING, 15, true, true},
		{UPGRADE_ENTERING, 18, true, true},
		{UPGRADE_MOVING, 18, true, false},
		{UPGRADE_SWITCHED, 18, true, false},
		{UPGRADE_FINAL, 18, false, false}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		assert_int_equal(ctl_upgrade_rules_may_undo(rows[i].phase, rows[i].version, false), rows[i].before);
		assert_int_equal(ctl_upgrade_rules_may_undo(rows[i].phase, rows[i].version, true), rows[i].after);
	}
}

static void
test_the_limit_on_subscriptions_and_the_room(void **state)
{
	assert_int_equal(ctl_upgrade_rules_origins(17, 0, 20), 0);
	assert_int_equal(ctl_upgrade_rules_origins(17, 1, 10), 0);
	assert_int_equal(ctl_upgrade_rules_origins(17, 1, 11), 11);
	assert_int_equal(ctl_upgrade_rules_origins(17, 12, 11), 12);
	assert_int_equal(ctl_upgrade_rules_origins(18, 12, 11), 0);
	assert_int_equal(ctl_upgrade_rules_room(1000, 16), 4128);
}

/*
 * Returns the upgrade of node 0, in a cluster with a word for each node.  Its first letter is the role: "v" for a
 * voter, "r" for a replica and "w" for a witness.  Any others say that the node is down (d), is only heard (h),
 * answers but is not heard (u), has
 * the new version (n), has no command at work (i), does not stream (s), has other checksums (c), or lags (l).
 */
static Upgrade *
make_cluster(const char *words, bool is_dry_run)
{
	static Ctl	ctl;
	static Upgrade upgrade;
	static UpgradeMember members[8];
	char		copy[64];
	char	   *rest = copy;

	strlcpy(copy, words, sizeof(copy));
	for (int id = 0; rest; id++)
	{
		const char *word = strsep(&rest, " ");
		const UpgradeMember member = {
			.next = rest ? &members[id + 1] : NULL,
			.id = id,
			.is_voter = word[0] == 'v',
			.is_witness = word[0] == 'w',
			.is_heard = !strpbrk(word, "du"),
			.version = strpbrk(word, "dh") ? 0 : strchr(word, 'n') ? 18 : 15,
			.is_streaming = id != 0 && !strchr(word, 's'),
			.is_ready = id != 0 && !strchr(word, 'i'),
			.has_checksums = strchr(word, 'c'),
			.is_lagging = strchr(word, 'l')
		};

		members[id] = member;
	}
	memset(&upgrade, 0, sizeof(upgrade));
	ctl.dry_run = is_dry_run;
	upgrade.ctl = &ctl;
	upgrade.members = upgrade.self = members;
	upgrade.record.old_version = 15;
	return &upgrade;
}

static void
test_the_primary_stops_only_when_the_others_can_follow(void **state)
{
	static const struct
	{
		const char *cluster;
		int			min_copies;
		const char *obstacle;
		bool		is_dry_run;
	}			rows[] = {
		{"v", 1, ""},
		{"v v v", 3, ""},
		{"v v vd", 2, ""},
		{"v v vd", 3, "3 of the 3 voters to run"},
		{"v vd vd r", 1, "2 of the 3 voters to run"},
		{"v v vd vd", 1, "3 of the 4 voters to run"},
		{"v vd w", 1, "2 of the 2 voters to run"},
		{"v v rd wd", 2, ""},
		{"v v vh", 2, "node 2 to accept the nodes' login"},
		{"v v rn", 2, "\"pg_leaderctl upgrade --undo\" on node 2, which runs PostgreSQL 18"},
		{"v v wni", 2, ""},
		{"v v vui", 2, "\"pg_leaderctl upgrade\" on node 2"},
		{"v v wi", 2, "\"pg_leaderctl upgrade\" on node 2"},
		{"v v ri", 2, "\"pg_leaderctl upgrade\" on node 2"},
		{"v vi vil", 3, "", true},
		{"v v rs", 2, "node 2 to stream from the primary"},
		{"v v rs", 2, "node 2 to stream from the primary", true},
		{"v v wsc", 2, ""},
		{"v v rc", 2, "node 2 to have the primary's setting of data_checksums"},
		{"vc vc v", 2, "node 2 to have the primary's setting of data_checksums"},
		{"v v vl", 2, ""},
		{"v v rl", 2, ""},
		{"v v vl", 3, "node 2 to replay its WAL"},
		{"v vl vd", 2, "node 1 to replay its WAL"}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		char	   *obstacle = ctl_upgrade_rules_obstacle(make_cluster(rows[i].cluster, rows[i].is_dry_run),
														  rows[i].min_copies);

		assert_string_equal(obstacle ? obstacle : "", rows[i].obstacle);
		free(obstacle);
	}
}

/* Node 1 is the former primary. */
static void
test_an_election_takes_most_voters_of_one_version(void **state)
{
	static const struct
	{
		const char *cluster;
		bool		can_elect_old;
		bool		resumes_early;
	}			rows[] = {
		{"v v vn", true, false},
		{"v vd v", false, false},
		{"v vn v", false, false},
		{"v v vd vd r", false, false},
		{"vn vd vn", false, true},
		{"vn v vn", false, true},
		{"vn vd vd rn wn", false, false},
		{"vn vd vn v", false, false},
		{"rn vd vn vn", false, false}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		Upgrade    *upgrade = make_cluster(rows[i].cluster, false);

		upgrade->record.maker = 1;
		assert_int_equal(ctl_upgrade_rules_can_elect_old(upgrade), rows[i].can_elect_old);
		assert_false(ctl_upgrade_rules_resumes_early(upgrade, MAKER_LOST_US + 1));
		upgrade->record.resumes = true;
		assert_false(ctl_upgrade_rules_resumes_early(upgrade, MAKER_LOST_US));
		assert_int_equal(ctl_upgrade_rules_resumes_early(upgrade, MAKER_LOST_US + 1), rows[i].resumes_early);
	}
}

#define MANIFEST(from, to, identifier, space, sums) \
	{.old_version = from,.new_version = to,.system_identifier = identifier,.new_space = space,.checksums = sums}
#define OWN		MANIFEST(15, 18, "1", "PG_18_2", 1)

static void
test_a_standby_finds_its_way(void **state)
{
	const UpgradeRecord record = OWN;
	static const struct
	{
		UpgradeRecord manifest;
		UpgradeStanding standing;
		UpgradeWay	before;		/* the election */
		UpgradeWay	after;
	}			rows[] = {
		{OWN, {true,.has_received = true,.has_replayed = true}, WAY_KIT, WAY_KIT},
		{OWN, {true,.has_received = true}, WAY_REPLAY, WAY_REPLAY},
		{OWN, {true,.is_unknown = true}, WAY_REPLAY, WAY_REPLAY},
		{OWN, {false}, WAY_REPLAY, WAY_REPLAY},
		{OWN, {true}, WAY_CLONE_AS_BEHIND, WAY_CLONE_AS_BEHIND},
		{OWN, {true,.is_ahead = true}, WAY_NONE, WAY_LATER_DATA},
		{MANIFEST(0, 0, "", "", 0), {false}, WAY_NONE, WAY_NONE},
		{MANIFEST(15, 17, "1", "PG_18_2", 1), {true,.has_replayed = true}, WAY_NONE, WAY_NONE},
		{MANIFEST(15, 18, "12", "PG_18_2", 1), {true,.has_replayed = true}, WAY_NONE, WAY_OTHER_DATABASE},
		{MANIFEST(17, 18, "2", "PG_18_2", 1), {true,.has_replayed = true}, WAY_NONE, WAY_NONE},
		{MANIFEST(15, 18, "1", "PG_18_3", 1), {true,.has_replayed = true}, WAY_OTHER_BUILD, WAY_OTHER_BUILD},
		{MANIFEST(15, 18, "1", "PG_18_2", 0), {true,.has_replayed = true},
		WAY_CLONE_FOR_CHECKSUMS, WAY_CLONE_FOR_CHECKSUMS},
		{MANIFEST(15, 18, "1", "PG_18_2", 0), {true,.is_ahead = true}, WAY_CLONE_FOR_CHECKSUMS, WAY_LATER_DATA},
		{MANIFEST(15, 18, "1", "PG_18_2", 0), {false}, WAY_REPLAY, WAY_REPLAY}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		assert_int_equal(ctl_upgrade_rules_way(&record, &rows[i].manifest, &rows[i].standing, false), rows[i].before);
		assert_int_equal(ctl_upgrade_rules_way(&record, &rows[i].manifest, &rows[i].standing, true), rows[i].after);
	}
}

static void
test_the_kit_has_no_table(void **state)
{
	static const struct
	{
		const char *fork;
		bool		is_of_placeholder;
		bool		is_unlogged;
		UpgradePacking with_data;
		UpgradePacking of_witness;
	}			rows[] = {
		{"", false, false, PACK_CONTENTS, PACK_CONTENTS},
		{"", false, true, PACK_CONTENTS, PACK_CONTENTS},
		{".1", false, false, PACK_CONTENTS, PACK_CONTENTS},
		{"", true, false, PACK_LINK, PACK_LINK},
		{"", true, true, PACK_OWN_LINK, PACK_EMPTY_FORM},
		{"_init", true, false, PACK_CONTENTS, PACK_CONTENTS},
		{"_vm", true, false, PACK_NOTHING, PACK_NOTHING}
	};

	for (size_t i = 0; i < 2 * lengthof(rows); i++)
		assert_int_equal(ctl_upgrade_rules_packing(rows[i / 2].fork, rows[i / 2].is_of_placeholder,
												   rows[i / 2].is_unlogged, i % 2),
						 i % 2 ? rows[i / 2].of_witness : rows[i / 2].with_data);
}

static void
test_the_kit_stays_in_its_places(void **state)
{
	static const char *const good[] = {"base/5/1259", "pg_tblspc", "pg_tblspc/7", "pg_tblspc/7/PG_18_2/5"};
	static const char *const bad[] = {
		"/base", "../base", "base/../pg_xact", "pg_tblspc/7/PG_15_1", "pg_tblspc/7/PG_18_20", "pg_tblspc/7/PG_18_2/../x"
	};

	for (size_t i = 0; i < lengthof(good); i++)
		assert_true(ctl_upgrade_rules_may_unpack(good[i], "PG_18_2"));
	for (size_t i = 0; i < lengthof(bad); i++)
		assert_false(ctl_upgrade_rules_may_unpack(bad[i], "PG_18_2"));
}

static void
test_what_the_exchange_moves_and_removes(void **state)
{
	const UpgradeRecord one_of_many = {0};
	const UpgradeRecord only_voter = {.is_only_voter = true};

	assert_true(ctl_upgrade_rules_moves_wal("000000040000000000000003", true));
	assert_true(ctl_upgrade_rules_moves_wal("archive_status", true));
	assert_false(ctl_upgrade_rules_moves_wal("dump.sql", true));
	assert_true(ctl_upgrade_rules_moves_wal("dump.sql", false));
	assert_false(ctl_upgrade_rules_moves_wal(VOLUME_WORK, true));

	assert_false(ctl_upgrade_rules_forgets_database(&one_of_many, 18));
	assert_true(ctl_upgrade_rules_forgets_database(&one_of_many, 15));
	assert_true(ctl_upgrade_rules_forgets_database(&only_voter, 18));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_server_may_have_run_on_a_whole_database),
		cmocka_unit_test(test_only_the_same_data_matches_the_kit),
		cmocka_unit_test(test_only_a_node_is_admitted),
		cmocka_unit_test(test_the_election_is_the_point_of_no_return),
		cmocka_unit_test(test_the_limit_on_subscriptions_and_the_room),
		cmocka_unit_test(test_the_primary_stops_only_when_the_others_can_follow),
		cmocka_unit_test(test_an_election_takes_most_voters_of_one_version),
		cmocka_unit_test(test_a_standby_finds_its_way),
		cmocka_unit_test(test_the_kit_has_no_table),
		cmocka_unit_test(test_the_kit_stays_in_its_places),
		cmocka_unit_test(test_what_the_exchange_moves_and_removes),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
