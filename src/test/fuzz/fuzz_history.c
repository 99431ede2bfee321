/*-------------------------------------------------------------------------
 *
 * fuzz_history.c
 *		History files of timelines: those that pg_leader writes for terms without a
 *		database, and what it concludes from a leader's.
 *
 * PostgreSQL parses the text, so the input is a tree of timelines: two bytes for each,
 * its parent and how far behind that one's beginning it forks.  A position is part of a
 * timeline exactly if the tree says so.  Reserving numbers leaves no gap, replaces no
 * history, and makes none that has grown from anything.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "test/server/error_fixture.h"
#include "failover/wal/timelines.h"
#include "fuzz_files.h"

#define LAST_TIMELINE	12

/* Positions pass 2^32, where their text has a slash. */
#define FORK_UNIT		UINT64CONST(0x1000008)

typedef struct Branch
{
	TimeLineID	parent;			/* 0: the first, or nobody has used it */
	XLogRecPtr	begin;
	char		history[LAST_TIMELINE * 32];
} Branch;

static Branch tree[LAST_TIMELINE + 1];

static void
grow_tree(FuzzInput *input)
{
	memset(tree, 0, sizeof(tree));
	for (TimeLineID timeline = 2; timeline <= LAST_TIMELINE; timeline++)
	{
		Branch	   *branch = &tree[timeline];
		TimeLineID	parent = fuzz_below(input, timeline);
		XLogRecPtr	begin = tree[parent].begin + (1 + fuzz_byte(input)) * FORK_UNIT;

		if (parent != 1 && tree[parent].parent == 0)
			continue;
		branch->parent = parent;
		branch->begin = begin;
		snprintf(branch->history, sizeof(branch->history), "%s%u\t%X/%X\t\n",
				 tree[parent].history, parent, LSN_FORMAT_ARGS(begin));
		files_write_history(timeline, branch->history);
	}
}

static bool
tree_includes(TimeLineID timeline, TimeLineID of_position, XLogRecPtr position)
{
	XLogRecPtr	end = PG_UINT64_MAX;

	for (; timeline != 0; timeline = tree[timeline].parent)
	{
		if (timeline == of_position)
			return position <= end;
		end = tree[timeline].begin;
	}
	return false;
}

static void
check_reserve(TimeLineID present, TimeLineID next)
{
	int			missing = 0;
	int			made = timelines_reserve(present, next);

	for (TimeLineID timeline = 2; timeline <= LAST_TIMELINE; timeline++)
	{
		bool		is_between = present < timeline && timeline < next;
		bool		is_used = tree[timeline].parent != 0;

		FUZZ_CHECK(existsTimeLineHistory(timeline) == (is_used || is_between));
		missing += is_between && !is_used;
	}
	FUZZ_CHECK(made == missing && timelines_reserve(present, next) == 0);
}

/* At that fork, and next to it. */
static void
check_include(TimeLineID timeline, const Branch *fork)
{
	for (XLogRecPtr position = fork->begin - 1; position <= fork->begin + 1; position++)
	{
		XLogRecPtr	begin = PG_UINT64_MAX;

		FUZZ_CHECK(timelines_include(timeline, fork->parent, position, &begin) ==
				   tree_includes(timeline, fork->parent, position));
		FUZZ_CHECK(begin == tree[timeline].begin);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	TimeLineID	present = 1 + fuzz_below(&input, LAST_TIMELINE);
	TimeLineID	next = 1 + fuzz_below(&input, LAST_TIMELINE);
	TimeLineID	asked = 1 + fuzz_below(&input, LAST_TIMELINE);

	fuzz_files_begin();
	grow_tree(&input);
	check_reserve(present, next);
	for (TimeLineID timeline = 2; timeline <= LAST_TIMELINE; timeline++)
	{
		if (tree[timeline].parent != 0)
			check_include(asked, &tree[timeline]);
	}
	fuzz_files_end();
	return 0;
}
