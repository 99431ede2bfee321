/*-------------------------------------------------------------------------
 *
 * test_retention_rules.c
 *		Unit tests of which WAL a node keeps, in each of its roles.
 *
 * If this broke, commits would wait for a clone after a failover, or a node that lags would fill
 * the disks of the others.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/retention/retention_rules.h"

/* pg_wal has these segments, and the limits of a row allow those from the given one on. */
#define OLDEST			10
#define LAST			100
#define BY_SPACE		60
#define BY_SLOT_LIMIT	80
#define BY_MEMBER_LIMIT	90
#define NONE			NO_SEGMENT

/* How a row differs from a voter that has no limits, and needs one standby for a commit. */
#define SPACE			0x0001
#define SLOT_LIMIT		0x0002
#define MEMBER_LIMIT	0x0004
#define LIMITS			(SPACE | SLOT_LIMIT | MEMBER_LIMIT)
#define LIMIT_0			0x0008
#define ASYNCHRONOUS	0x0010
#define NEEDS_TWO		0x0020
#define NEEDS_NONE		0x0040
#define ON_REPLICA		0x0080
#define NEWCOMER		0x0100
#define UNCOMMITTED		0x0200	/* from 30 on */
#define UNARCHIVED		0x0400	/* from 20 on */
#define UNREPLAYED		0x0800	/* up to 150 */

/* Members, whose last checkpoint began five segments before their position. */
#define STREAMS(at)		{true, true, true, true, (at) - 5, at, at}
#define ADVANCES(at)	{true, true, true, true, (at) - 5, at, 0}
#define STUCK(at)		{true, true, true, false, (at) - 5, at, 0}
#define DOWN(at)		{true, true, false, false, (at) - 5, at, 0}
#define SUSPENDED(at)	{false, true, true, true, (at) - 5, at, at}
#define REPLICA(at)		{false, false, true, true, (at) - 5, at, at}
#define UNHEARD			{true, true, false, false, 0, 0, 0}

struct Row
{
	const char *about;
	int			flags;
	RetentionMember members[4];
	uint64		slot;
	uint64		for_commits;
	uint64		size;
};

static void
check_rows(RetentionRole role, const struct Row *rows, int count)
{
	for (const struct Row *row = rows; row < rows + count; row++)
	{
		int			flags = row->flags;
		RetentionFacts facts = {
			.role = role,
			.is_meant_to_vote = !(flags & ON_REPLICA),
			.knows_members = !(flags & NEWCOMER),
			.keeps_for_members = !(flags & LIMIT_0),
			.commit_quorum = !(flags & ASYNCHRONOUS),
			.confirmations = (flags & NEEDS_TWO) ? 2 : (flags & NEEDS_NONE) ? 0 : 1,
			.oldest = OLDEST,
			.last = LAST,
			.end = (flags & UNREPLAYED) ? 150 : LAST,
			.committed = (flags & UNCOMMITTED) ? 30 : LAST,
			.unarchived = (flags & UNARCHIVED) ? 20 : 0,
			.slot_limit = (flags & SLOT_LIMIT) ? LAST - BY_SLOT_LIMIT : NONE,
			.by_space = (flags & SPACE) ? BY_SPACE : 0,
			.by_slot_limit = (flags & SLOT_LIMIT) ? BY_SLOT_LIMIT : 0,
			.by_member_limit = (flags & MEMBER_LIMIT) ? BY_MEMBER_LIMIT : 0
		};
		Retention	kept;
		uint64		size;

		for (int i = 0; i < lengthof(row->members) && (row->members[i].is_voter || row->members[i].is_standby); i++)
			facts.members[facts.member_count++] = row->members[i];
		kept = retention_rules_decide(&facts);
		size = kept.slot != NONE ? kept.size_with_slot : kept.size_without_slot;
		if (kept.slot != row->slot || kept.for_commits != row->for_commits || size != row->size)
			fail_msg("%s: slot %d, for commits %d, size %d",
					 row->about, (int) kept.slot, (int) kept.for_commits, (int) size);
	}
}

static void
test_primary(void **state)
{
	static const struct Row rows[] = {
		{"alone, or with witnesses", UNCOMMITTED, {{0}}, NONE, NONE, 0},
		{"all in step", 0, {STREAMS(100), STREAMS(100)}, 95, 99, 0},
		{"one is down", 0, {STREAMS(100), DOWN(40)}, 35, 99, 0},
		{"one was never heard", 0, {STREAMS(100), UNHEARD}, OLDEST, 99, 0},
		{"down beyond the member limit", MEMBER_LIMIT, {STREAMS(100), DOWN(40)}, 90, 99, 0},
		{"a stream beyond the member limit", MEMBER_LIMIT, {STREAMS(100), STREAMS(40)}, 40, 99, 0},
		{"a replica's stream", MEMBER_LIMIT, {STREAMS(100), REPLICA(40)}, 90, 99, 0},
		{"a stream beyond the slot limit", SLOT_LIMIT, {STREAMS(100), STREAMS(40)}, 80, 99, 0},
		{"a stream beyond the space", SPACE, {STREAMS(100), STREAMS(40)}, 60, 99, 0},
		{"nothing for members", LIMIT_0, {STREAMS(100), STREAMS(40)}, 99, 99, 0},
		{"the only stream", LIMITS, {DOWN(100), STREAMS(40)}, 80, 39, 122},
		{"the only standby replays", LIMITS, {DOWN(100), STUCK(40)}, 80, 39, 122},
		{"one replays, and is not needed", LIMITS, {STREAMS(100), STUCK(40)}, 90, 99, 0},
		{"one is ahead without a stream", LIMITS, {STUCK(100), STREAMS(40)}, 80, 39, 122},
		{"five nodes", SPACE | NEEDS_TWO, {STREAMS(20), STREAMS(100), STREAMS(40), DOWN(100)}, 39, 39, 0},
		{"a suspended voter", SPACE | NEEDS_NONE, {SUSPENDED(40)}, 60, 99, 0},
		{"no majority has it", LIMITS | UNCOMMITTED, {DOWN(30), DOWN(30)}, 80, 29, 142},
		{"no quorum is needed", LIMITS | UNCOMMITTED | ASYNCHRONOUS, {DOWN(30), DOWN(30)}, 90, NONE, 0}
	};

	check_rows(RETENTION_PRIMARY, rows, lengthof(rows));
}

static void
test_standby(void **state)
{
	static const struct Row rows[] = {
		{"all in step", LIMITS, {ADVANCES(100), ADVANCES(100)}, 95, 99, 0},
		{"with a primary and a witness", LIMITS, {ADVANCES(100)}, 95, 99, 0},
		{"a lag beyond the member limit", MEMBER_LIMIT, {ADVANCES(100), ADVANCES(40)}, 39, 39, 0},
		{"a lag beyond the slot limit", SLOT_LIMIT, {ADVANCES(100), ADVANCES(40)}, 80, 39, 122},
		{"a lag, and no slot", LIMIT_0, {ADVANCES(100), ADVANCES(40)}, NONE, 39, 122},
		{"a lag that just fits", LIMITS, {ADVANCES(100), ADVANCES(60)}, 80, 60, 40},
		{"a lag beyond the space", LIMITS, {ADVANCES(100), ADVANCES(59)}, 90, 99, 0},
		{"a lag beyond pg_wal", SLOT_LIMIT, {ADVANCES(100), ADVANCES(9)}, 80, 99, 0},
		{"late replay", SLOT_LIMIT | UNREPLAYED, {ADVANCES(150), ADVANCES(100)}, 95, 99, 102},
		{"five nodes", MEMBER_LIMIT | NEEDS_TWO, {ADVANCES(100), ADVANCES(40), ADVANCES(70), DOWN(20)}, 39, 39, 0},
		{"a suspended voter", MEMBER_LIMIT, {ADVANCES(100), SUSPENDED(40)}, 39, 39, 0},
		{"one is stuck", LIMITS, {ADVANCES(100), STUCK(70)}, 90, 99, 0},
		{"a replica lags", LIMITS, {ADVANCES(100), REPLICA(70)}, 90, 99, 0},
		{"no majority has it", LIMITS | UNCOMMITTED, {ADVANCES(100), DOWN(30)}, 90, 99, 0},
		{"no quorum is needed", LIMITS | ASYNCHRONOUS, {ADVANCES(100), ADVANCES(70)}, 90, NONE, 0},
		{"the archive lags", MEMBER_LIMIT | UNARCHIVED, {ADVANCES(100)}, 20, 99, 0},
		{"the archive lags too far", SPACE | UNARCHIVED, {ADVANCES(100)}, 60, 99, 0},
		{"members are not known", MEMBER_LIMIT | NEWCOMER, {{0}}, 90, NONE, 0}
	};

	check_rows(RETENTION_STANDBY, rows, lengthof(rows));
}

static void
test_candidate(void **state)
{
	static const struct Row rows[] = {
		{"a lag beyond the slot limit", SLOT_LIMIT, {DOWN(100), STUCK(40)}, 80, OLDEST, 180},
		{"nobody is heard yet", MEMBER_LIMIT, {UNHEARD, UNHEARD}, OLDEST, OLDEST, 0},
		{"all are down", LIMITS, {DOWN(100), DOWN(40)}, 80, 60, 40},
		{"the only standby", LIMITS, {DOWN(100), STUCK(40)}, 80, 39, 122},
		{"it needs a clone anyway", SPACE, {DOWN(100), STUCK(9)}, 60, 60, 0},
		{"another one can confirm", SPACE, {STUCK(100), STUCK(40)}, 60, 60, 0},
		{"min_copies needs both", SPACE | NEEDS_TWO, {STUCK(100), STUCK(40)}, 39, 39, 0},
		{"five nodes", SPACE | NEEDS_TWO, {DOWN(100), STUCK(20), STUCK(100), STUCK(40)}, 39, 39, 0},
		{"a replica cannot confirm", SPACE, {REPLICA(100), STUCK(40)}, 39, 39, 0},
		{"only a replica", LIMITS | NEEDS_NONE, {REPLICA(40)}, 90, 99, 0},
		{"a former primary", SPACE | UNCOMMITTED, {UNHEARD, UNHEARD}, 29, 29, 0},
		{"no quorum is needed", LIMITS | ASYNCHRONOUS, {DOWN(100), STUCK(40)}, 90, NONE, 0}
	};

	check_rows(RETENTION_CANDIDATE, rows, lengthof(rows));
}

static void
test_replica(void **state)
{
	static const struct Row following = {"following", ON_REPLICA | LIMITS, {ADVANCES(70)}, 90, NONE, 0};
	static const struct Row leaderless = {"without a leader", ON_REPLICA | LIMITS, {STUCK(70)}, 90, 99, 0};

	check_rows(RETENTION_STANDBY, &following, 1);
	check_rows(RETENTION_CANDIDATE, &leaderless, 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_primary),
		cmocka_unit_test(test_standby),
		cmocka_unit_test(test_candidate),
		cmocka_unit_test(test_replica),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
