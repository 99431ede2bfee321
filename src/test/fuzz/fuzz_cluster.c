/*-------------------------------------------------------------------------
 *
 * fuzz_cluster.c
 *		Whole clusters of the core, on the stage of the stories: each byte of the input
 *		delivers, loses or repeats a message, lets time pass, or strikes a node.  In half of
 *		them the leader is the primary of a database.
 *
 * The stage checks all nodes after each event: one leader a term, one lease, terms and
 * votes that keep to what is on the disk (stage_checks.c); the fixture, that no message
 * says more than that (core_checks.c).
 *
 *-------------------------------------------------------------------------
 */
#include "fuzz.h"
#include "test/stories/stage.h"

/* So many events at most, lest the stage runs out of room. */
#define EVENTS_MAX			400
#define PACKETS_MAX			(STAGE_MAX_PACKETS / 2)
#define LEADERSHIPS_MAX		(STAGE_MAX_LEADERSHIPS / 2)

/* What the timings allow, core_timings(). */
#define DRIFT_PPM			9000

static Stage stage;

/*
 * What the node's server does with its data, in the order in which it does: a standby
 * has what the leader that it follows has.
 */
static void
change_data(FuzzInput *input, int32_t id)
{
	Core	   *core = &stage.nodes[id].core;
	RaftPosition position = core->data.position;
	RaftView	view = core_view(core);

	if (core->data.state == RAFT_DATA_PROMOTING)
		(void) stage_tell_data(&stage, id, RAFT_DATA_PRIMARY, core->disk.term, position.lsn + 1);
	else if (core->data.state == RAFT_DATA_PRIMARY)
		(void) stage_tell_data(&stage, id, RAFT_DATA_PRIMARY, position.timeline,
							   position.lsn + fuzz_byte(input));
	else if (view.promote_to != 0)
		(void) stage_ask(&stage, id, core_promote);
	else if (fuzz_below(input, 4) == 0)
		(void) stage_ask(&stage, id, core_mark_data);
	else if (view.confirms.term != 0)
	{
		const RaftData *leaders = &stage.nodes[view.confirms.leader].core.data;

		if (leaders->state == RAFT_DATA_PRIMARY)
			position = leaders->position;
		(void) stage_tell_data(&stage, id, RAFT_DATA_STANDBY, position.timeline, position.lsn);
	}
}

static void
strike(FuzzInput *input, int32_t id)
{
	StageNode  *node = &stage.nodes[id];
	Core	   *core = &node->core;

	if (!node->up)
	{
		if (stage.failover)
			core->data.state = RAFT_DATA_STANDBY;

		/*
		 * Its state may be gone, and it has noticed.  It may say so before
		 * that is written, which the fixture does not know of: so the first
		 * write succeeds.
		 */
		if (fuzz_below(input, 4) == 0)
		{
			RaftDurable lost = core_record(RAFT_AMNESIAC, core->disk.term, RAFT_MAX_PROMISE_NS);

			lost.vote = RAFT_VOTE_SPOILED;
			lost.generation = core->disk.generation + 1;
			core->failing_writes = 0;
			stage_restart_with(&stage, id, lost, false);
		}
		else
			stage_restart(&stage, id);
		return;
	}

	switch (fuzz_below(input, 8))
	{
		case 0:
			stage_crash(&stage, id);
			break;
		case 1:
			core->crash = (CoreCrash) fuzz_below(input, CORE_CRASH_BEFORE_SEND + 1);
			break;
		case 2:
			core->failing_writes = fuzz_below(input, 4);
			break;
		case 3:
			(void) stage_step_down(&stage, id, RAFT_REASON_STEP_DOWN);
			break;
		case 4:
			(void) stage_transfer(&stage, id, fuzz_below(input, stage.count));
			break;
		case 5:
			(void) stage_exit_resignation(&stage, id);
			break;
		case 6:
			node->paused = !node->paused;
			break;
		case 7:
			(void) stage_ask(&stage, id, core_forget_state);
			break;
	}
}

static void
do_something(FuzzInput *input)
{
	int			what = fuzz_below(input, stage.failover ? 16 : 12);
	int			place = stage.packet_count == 0 ? -1 :
	fuzz_byte(input) * stage.packet_count / 256;
	int32_t		id = fuzz_below(input, stage.count);

	if (what < 6 && place >= 0)
	{
		if (what < 4)
			stage_deliver(&stage, place);
		else if (what == 4)
			stage_drop(&stage, place);
		else
			(void) stage_duplicate(&stage, place);
	}
	else if (what < 8)
		(void) stage_run(&stage, MS(fuzz_byte(input) * 10), NULL, NULL);
	else if (what == 8 && stage.nodes[id].up)
		(void) stage_time_out(&stage, id);
	else if (what == 9)
		stage_settle(&stage, true);
	else if (what < 12)
		strike(input, id);
	else if (stage.nodes[id].up)
		change_data(input, id);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	uint64_t	terms[STAGE_MAX_NODES];
	int32_t		count;
	int			start;

	setenv("CMOCKA_TEST_ABORT", "1", 1);
	memset(&stage, 0, sizeof(stage));
	count = 1 + fuzz_below(&input, 5);
	stage.delay_ns = MS(fuzz_below(&input, 64));
	for (int i = 0; i < count; i++)
	{
		terms[i] = (uint64_t) fuzz_below(&input, 4);
		stage.nodes[i].clock_ppm = (fuzz_below(&input, 3) - 1) * DRIFT_PPM;
	}
	start = fuzz_below(&input, 8);
	stage.failover = start >= 4;
	if (start % 4 == 0)
		stage_start_new(&stage, count);
	else
		stage_start_members(&stage, count, terms);

	for (int i = 0; i < EVENTS_MAX && input.size > 0 && stage.broken[0] == '\0' &&
		 stage.packet_count < PACKETS_MAX && stage.leadership_count < LEADERSHIPS_MAX; i++)
		do_something(&input);
	if (stage.broken[0] != '\0')
	{
		stage_print(&stage);
		fflush(stdout);
		fprintf(stderr, "broken: %s\n", stage.broken);
		abort();
	}
	stage_close(&stage);
	return 0;
}
