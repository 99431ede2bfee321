/*-------------------------------------------------------------------------
 *
 * story_actions.c
 *		What can happen in a story.
 *
 *-------------------------------------------------------------------------
 */
#include "story.h"

#include <limits.h>
#include <string.h>

/* Candidacies that "elect" waits for before it gives up. */
#define MAX_CANDIDACIES		20

static int32_t
node_of(const StoryArgument *argument)
{
	return (int32_t) argument->number;
}

static StageNode *
get_node(Story *story, const StoryArgument *argument)
{
	return &story->stage.nodes[argument->number];
}

/* Fails unless that node's process runs and could do something now. */
static bool
is_acting(Story *story, int32_t id)
{
	const StageNode *node = &story->stage.nodes[id];

	if (!node->up)
		return story_fail(story, "%d is down", id);
	if (node->paused)
		return story_fail(story, "%d is paused", id);
	if (node->busy_until_ns > story->stage.now_ns)
		return story_fail(story, "%d waits for its disk", id);
	return true;
}

/* ----------
 * The cluster
 * ----------
 */

static const char *
check_count(const StoryArgument *arguments)
{
	if (arguments[0].number < 1 || arguments[0].number > STAGE_MAX_NODES)
		return "a cluster has 1 to 9 nodes";
	return NULL;
}

static const char *
check_terms(const StoryArgument *arguments)
{
	if (check_count(arguments) != NULL)
		return check_count(arguments);
	if (arguments[1].number != arguments[0].number)
		return "each node has one term";
	return NULL;
}

static bool
start_in_term(Story *story, const StoryArgument *arguments)
{
	uint64_t	terms[STAGE_MAX_NODES];
	int			i;

	for (i = 0; i < STAGE_MAX_NODES; i++)
		terms[i] = arguments[1].number;
	stage_start_members(&story->stage, node_of(&arguments[0]), terms);
	return true;
}

static bool
start_in_terms(Story *story, const StoryArgument *arguments)
{
	stage_start_members(&story->stage, node_of(&arguments[0]),
						arguments[1].numbers);
	return true;
}

static bool
start_new(Story *story, const StoryArgument *arguments)
{
	stage_start_new(&story->stage, node_of(&arguments[0]));
	return true;
}

static bool
have_database(Story *story, const StoryArgument *arguments)
{
	(void) arguments;
	story->stage.failover = true;
	return true;
}

/* ----------
 * Time
 * ----------
 */

static const char *
check_time(const StoryArgument *arguments)
{
	return arguments[0].number == 0 ? "no time passes in no time" : NULL;
}

static bool
sleep_for(Story *story, const StoryArgument *arguments)
{
	(void) stage_run(&story->stage, arguments[0].number, NULL, NULL);
	return true;
}

static bool
set_delay(Story *story, const StoryArgument *arguments)
{
	story->stage.delay_ns = arguments[0].number;
	return true;
}

static bool
time_out(Story *story, const StoryArgument *arguments)
{
	int32_t		id = node_of(&arguments[0]);

	if (!is_acting(story, id))
		return false;
	if (core_view(&story->stage.nodes[id].core).role != RAFT_FOLLOWER)
		return story_fail(story, "%d is no follower", id);
	if (!stage_time_out(&story->stage, id))
		return story_fail(story, "%d begins no candidacy", id);
	return true;
}

/* The node alone times out until it leads with a lease. */
static bool
elect(Story *story, const StoryArgument *arguments)
{
	Stage	   *stage = &story->stage;
	int32_t		id = node_of(&arguments[0]);
	int			i;

	if (!is_acting(story, id))
		return false;
	if (stage_has_lease(stage, id))
		return story_fail(story, "%d leads already", id);
	for (i = 0; i < MAX_CANDIDACIES && !stage_has_lease(stage, id); i++)
	{
		if (!stage_time_out(stage, id))
			return story_fail(story, "%d begins no candidacy", id);
		stage_settle(stage, false);
		if (!story_is_whole(story))
			return false;
	}
	if (!stage_has_lease(stage, id))
		return story_fail(story, "%d does not win", id);
	stage_settle(stage, true);
	return true;
}

static const char *
check_rate(const StoryArgument *arguments)
{
	return arguments[1].number < 1 || arguments[1].number > 200000 ?
		"a clock is wrong by 1 to 200000 ppm" : NULL;
}

/* A rate applies from the beginning, or the clock would jump. */
static bool
set_rate(Story *story, const StoryArgument *argument, int32_t ppm)
{
	if (story->stage.now_ns != 0)
		return story_fail(story, "a clock's rate is set before time passes");
	get_node(story, argument)->clock_ppm = ppm;
	return true;
}

static bool
set_fast(Story *story, const StoryArgument *arguments)
{
	return set_rate(story, &arguments[0], (int32_t) arguments[1].number);
}

static bool
set_slow(Story *story, const StoryArgument *arguments)
{
	return set_rate(story, &arguments[0], -(int32_t) arguments[1].number);
}

/* ----------
 * Messages
 * ----------
 */

static bool
deliver_everything(Story *story, const StoryArgument *arguments)
{
	(void) arguments;
	stage_settle(&story->stage, true);
	return true;
}

typedef bool (*PacketDeed) (Story *story, int place);

/*
 * Do it with the oldest message, or with all if they are named in the plural:
 * those which are under way now, not what comes of them.
 */
static bool
do_with(Story *story, const StoryArgument *arguments, bool delayed,
		PacketDeed deed)
{
	Stage	   *stage = &story->stage;
	uint64_t	newest = stage->packet_number;
	int			count = 0;
	int			place;

	while ((place = stage_find(stage, arguments[0].types, &arguments[1].route,
							   delayed, 0)) >= 0 &&
		   stage->packets[place].number <= newest)
	{
		count++;
		if (!deed(story, place) || !story_is_whole(story))
			return false;
		if (!arguments[0].plural)
			break;
	}
	if (count == 0)
		return story_fail(story, "no such message is under way");
	return true;
}

static bool
deliver_one(Story *story, int place)
{
	if (!is_acting(story, story->stage.packets[place].message.to))
		return false;
	stage_deliver(&story->stage, place);
	return true;
}

static bool
drop_one(Story *story, int place)
{
	stage_drop(&story->stage, place);
	return true;
}

static bool
deliver(Story *story, const StoryArgument *arguments)
{
	return do_with(story, arguments, false, deliver_one);
}

static bool
deliver_delayed(Story *story, const StoryArgument *arguments)
{
	return do_with(story, arguments, true, deliver_one);
}

static bool
drop(Story *story, const StoryArgument *arguments)
{
	return do_with(story, arguments, false, drop_one);
}

static bool
duplicate(Story *story, const StoryArgument *arguments)
{
	Stage	   *stage = &story->stage;
	int			place = stage_find(stage, arguments[0].types,
								   &arguments[1].route, false, 0);

	if (place < 0)
		return story_fail(story, "no such message is under way");
	if (!stage_duplicate(stage, place))
		return story_fail(story, "too many messages are under way");
	return true;
}

static bool
add_rule(Story *story, bool loses, uint32_t types, const StageRoute *route)
{
	if (!stage_add_rule(&story->stage, loses, types, route,
						story->lines[story->current].number))
		return story_fail(story, "too many rules for messages");
	return true;
}

static bool
delay(Story *story, const StoryArgument *arguments)
{
	return add_rule(story, false, arguments[0].types, &arguments[1].route);
}

static bool
lose(Story *story, const StoryArgument *arguments)
{
	return add_rule(story, true, arguments[0].types, &arguments[1].route);
}

static bool
disconnect(Story *story, const StoryArgument *arguments)
{
	return add_rule(story, true, STAGE_ANY_TYPE, &arguments[0].route);
}

static bool
release(Story *story, const StoryArgument *arguments)
{
	stage_end_rules(&story->stage, false, arguments[0].types,
					&arguments[1].route);
	return true;
}

static bool
reconnect(Story *story, const StoryArgument *arguments)
{
	stage_end_rules(&story->stage, true, STAGE_ANY_TYPE, &arguments[0].route);
	return true;
}

/* Ends all restrictions. */
static bool
flush(Story *story, const StoryArgument *arguments)
{
	StageRoute	everywhere;

	(void) arguments;
	memset(&everywhere, 0xff, sizeof(everywhere));
	stage_end_rules(&story->stage, true, STAGE_ANY_TYPE, &everywhere);
	stage_end_rules(&story->stage, false, STAGE_ANY_TYPE, &everywhere);
	return true;
}

/* ----------
 * Processes
 * ----------
 */

static bool
pause_node(Story *story, const StoryArgument *arguments)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	get_node(story, &arguments[0])->paused = true;
	return true;
}

static bool
resume(Story *story, const StoryArgument *arguments)
{
	if (!get_node(story, &arguments[0])->paused)
		return story_fail(story, "%d is not paused", node_of(&arguments[0]));
	get_node(story, &arguments[0])->paused = false;
	return true;
}

static bool
kill_node(Story *story, const StoryArgument *arguments)
{
	StageNode  *node = get_node(story, &arguments[0]);

	if (!node->up)
		return story_fail(story, "%d is down", node_of(&arguments[0]));
	if (node->busy_until_ns > story->stage.now_ns)
		return story_fail(story, "%d waits for its disk", node_of(&arguments[0]));
	stage_crash(&story->stage, node_of(&arguments[0]));
	return true;
}

/* In good order: it resigns, if it leads, and is gone. */
static bool
stop_node(Story *story, const StoryArgument *arguments)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	(void) stage_step_down(&story->stage, node_of(&arguments[0]),
						   RAFT_REASON_SHUTDOWN);
	return kill_node(story, arguments);
}

static bool
arm_crash(Story *story, const StoryArgument *arguments, CoreCrash when)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	get_node(story, &arguments[0])->core.crash = when;
	return true;
}

static bool
kill_before_write(Story *story, const StoryArgument *arguments)
{
	return arm_crash(story, arguments, CORE_CRASH_BEFORE_WRITE);
}

static bool
kill_after_write(Story *story, const StoryArgument *arguments)
{
	return arm_crash(story, arguments, CORE_CRASH_AFTER_WRITE);
}

static bool
kill_before_send(Story *story, const StoryArgument *arguments)
{
	return arm_crash(story, arguments, CORE_CRASH_BEFORE_SEND);
}

static bool
is_down(Story *story, const StoryArgument *arguments)
{
	if (get_node(story, &arguments[0])->up)
		return story_fail(story, "%d is not down", node_of(&arguments[0]));
	return true;
}

static bool
start(Story *story, const StoryArgument *arguments)
{
	if (!is_down(story, arguments))
		return false;
	stage_restart(&story->stage, node_of(&arguments[0]));
	return true;
}

/* The record that the extension makes where it finds none. */
static bool
start_amnesiac(Story *story, const StoryArgument *arguments)
{
	RaftDurable record = core_record(RAFT_AMNESIAC, 0, RAFT_MAX_PROMISE_NS);

	if (!is_down(story, arguments))
		return false;
	record.vote = RAFT_VOTE_SPOILED;
	stage_restart_with(&story->stage, node_of(&arguments[0]), record, false);
	return true;
}

static bool
start_declared_new(Story *story, const StoryArgument *arguments)
{
	if (!is_down(story, arguments))
		return false;
	stage_restart_with(&story->stage, node_of(&arguments[0]),
					   core_record(RAFT_NEW, 0, 0), false);
	return true;
}

static bool
save_state(Story *story, const StoryArgument *arguments)
{
	StageNode  *node = get_node(story, &arguments[0]);

	node->saved = node->core.disk;
	node->has_saved = true;
	return true;
}

static bool
start_saved(Story *story, const StoryArgument *arguments)
{
	StageNode  *node = get_node(story, &arguments[0]);

	if (!is_down(story, arguments))
		return false;
	if (!node->has_saved)
		return story_fail(story, "no state of %d was saved", node_of(&arguments[0]));
	stage_restart_with(&story->stage, node_of(&arguments[0]), node->saved, true);
	return true;
}

/* ----------
 * Disks
 * ----------
 */

static bool
slow_disk(Story *story, const StoryArgument *arguments)
{
	get_node(story, &arguments[0])->core.write_ns = arguments[1].number;
	return true;
}

static bool
slow_disks(Story *story, const StoryArgument *arguments)
{
	int32_t		i;

	for (i = 0; i < story->stage.count; i++)
		story->stage.nodes[i].core.write_ns = arguments[0].number;
	return true;
}

static bool
failing_disk(Story *story, const StoryArgument *arguments)
{
	get_node(story, &arguments[0])->core.failing_writes = INT_MAX;
	return true;
}

static bool
working_disk(Story *story, const StoryArgument *arguments)
{
	StageNode  *node = get_node(story, &arguments[0]);

	if (node->core.failing_writes == 0)
		return story_fail(story, "the disk of %d does not fail", node_of(&arguments[0]));
	if (node->core.failing_writes == INT_MAX)
		return story_fail(story, "no write of %d has failed", node_of(&arguments[0]));
	node->core.failing_writes = 0;
	return true;
}

/* ----------
 * Control
 * ----------
 */

static bool
demand(Story *story, RaftResult result, RaftResult wanted)
{
	static const char *const names[] = {
		[RAFT_OK] = "obeyed",
		[RAFT_DROPPED] = "dropped",
		[RAFT_NOT_DRAINED] = "refused: not drained",
		[RAFT_INVALID] = "refused: invalid",
		[RAFT_NOT_LEADER] = "refused: not leader",
		[RAFT_NOT_AMNESIAC] = "refused: not amnesiac",
		[RAFT_NOT_ELIGIBLE] = "refused: not fit",
	};

	if (result != wanted)
		return story_fail(story, "it was %s", names[result]);
	return true;
}

static bool
command_step_down(Story *story, const StoryArgument *arguments,
				  RaftResult wanted)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	return demand(story, stage_step_down(&story->stage, node_of(&arguments[0]),
										 RAFT_REASON_STEP_DOWN), wanted);
}

static bool
step_down(Story *story, const StoryArgument *arguments)
{
	return command_step_down(story, arguments, RAFT_OK);
}

static bool
step_down_refused(Story *story, const StoryArgument *arguments)
{
	return command_step_down(story, arguments, RAFT_NOT_LEADER);
}

static bool
command_transfer(Story *story, const StoryArgument *arguments,
				 RaftResult wanted)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	return demand(story, stage_transfer(&story->stage, node_of(&arguments[0]),
										node_of(&arguments[1])), wanted);
}

static bool
transfer(Story *story, const StoryArgument *arguments)
{
	return command_transfer(story, arguments, RAFT_OK);
}

static bool
transfer_no_leader(Story *story, const StoryArgument *arguments)
{
	return command_transfer(story, arguments, RAFT_NOT_LEADER);
}

static bool
transfer_not_fit(Story *story, const StoryArgument *arguments)
{
	return command_transfer(story, arguments, RAFT_NOT_ELIGIBLE);
}

static bool
exit_resignation(Story *story, const StoryArgument *arguments)
{
	if (!get_node(story, &arguments[0])->up)
		return story_fail(story, "%d is down", node_of(&arguments[0]));
	if (!stage_exit_resignation(&story->stage, node_of(&arguments[0])))
		return story_fail(story, "%d has sent no heartbeat", node_of(&arguments[0]));
	return true;
}

static bool
ask(Story *story, const StoryArgument *arguments, RaftResult (*request) (Core *core),
	RaftResult wanted)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	return demand(story, stage_ask(&story->stage, node_of(&arguments[0]), request),
				  wanted);
}

static bool
forget(Story *story, const StoryArgument *arguments)
{
	return ask(story, arguments, core_forget_state, RAFT_OK);
}

static bool
forget_refused(Story *story, const StoryArgument *arguments)
{
	return ask(story, arguments, core_forget_state, RAFT_NOT_AMNESIAC);
}

static bool
reconfigure(Story *story, const StoryArgument *arguments,
			const RaftTimings *timings)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	return demand(story, stage_reconfigure(&story->stage, node_of(&arguments[0]),
										   timings), RAFT_OK);
}

static bool
reload_timings(Story *story, const StoryArgument *arguments)
{
	RaftTimings timings = get_node(story, &arguments[0])->core.config.timings;

	timings.heartbeat_interval_ns = arguments[1].number;
	timings.election_timeout_min_ns = arguments[2].number;
	timings.election_timeout_max_ns = arguments[3].number;
	return reconfigure(story, arguments, &timings);
}

static bool
set_priority(Story *story, const StoryArgument *arguments)
{
	RaftTimings timings = get_node(story, &arguments[0])->core.config.timings;

	timings.priority = (int32_t) arguments[1].number;
	return reconfigure(story, arguments, &timings);
}

static const char *
check_priority(const StoryArgument *arguments)
{
	return arguments[1].number > 1000 ? "a priority is at most 1000" : NULL;
}

/* ----------
 * Databases
 * ----------
 */

static bool
tell_data(Story *story, const StoryArgument *node, RaftDataState state,
		  uint64_t timeline, uint64_t lsn)
{
	if (!is_acting(story, node_of(node)))
		return false;
	return demand(story, stage_tell_data(&story->stage, node_of(node), state,
										 timeline, lsn), RAFT_OK);
}

/* A standby's WAL, or a primary's. */
static bool
set_end(Story *story, const StoryArgument *arguments)
{
	RaftDataState state = get_node(story, &arguments[0])->core.data.state;

	if (state == RAFT_DATA_UNKNOWN)
		state = RAFT_DATA_STANDBY;
	return tell_data(story, &arguments[0], state, arguments[1].number,
					 arguments[2].number);
}

static bool
set_unknown(Story *story, const StoryArgument *arguments)
{
	return tell_data(story, &arguments[0], RAFT_DATA_UNKNOWN, 0, 0);
}

static bool
promote(Story *story, const StoryArgument *arguments)
{
	return ask(story, arguments, core_promote, RAFT_OK);
}

static bool
promote_refused(Story *story, const StoryArgument *arguments)
{
	return ask(story, arguments, core_promote, RAFT_NOT_LEADER);
}

/* Its first own record is committed. */
static bool
accept_writes(Story *story, const StoryArgument *arguments)
{
	const Core *core = &get_node(story, &arguments[0])->core;

	return tell_data(story, &arguments[0], RAFT_DATA_PRIMARY, core->disk.term,
					 core->data.position.lsn + 1);
}

static bool
mark_data(Story *story, const StoryArgument *arguments)
{
	return ask(story, arguments, core_mark_data, RAFT_OK);
}

/* The server stops, and is a standby again. */
static bool
restart_server(Story *story, const StoryArgument *arguments)
{
	if (!is_acting(story, node_of(&arguments[0])))
		return false;
	stage_crash(&story->stage, node_of(&arguments[0]));
	stage_restart(&story->stage, node_of(&arguments[0]));
	return true;
}

const StoryAction story_actions[] = {
	/* Who is there. */
	{"cluster of <number>, all members of term <number>", check_count, start_in_term},
	{"cluster of <number>, members of terms <numbers>", check_terms, start_in_terms},
	{"cluster of <number>, all declared new", check_count, start_new},
	{"database on each node", NULL, have_database},
	{"clock of <node> runs fast by <number> ppm", check_rate, set_fast},
	{"clock of <node> runs slow by <number> ppm", check_rate, set_slow},

	/* Time; with "time out" and "elect" for that node alone. */
	{"sleep <time>", check_time, sleep_for},
	{"time out <node>", NULL, time_out},
	{"elect <node>", NULL, elect},

	/* Messages that are under way. */
	{"deliver everything", NULL, deliver_everything},
	{"deliver <messages> <route>", NULL, deliver},
	{"deliver delayed <messages> <route>", NULL, deliver_delayed},
	{"drop <messages> <route>", NULL, drop},
	{"duplicate <message> <route>", NULL, duplicate},

	/* Those, and the ones to come. */
	{"messages take <time>", NULL, set_delay},
	{"delay <messages> <route>", NULL, delay},
	{"release <messages> <route>", NULL, release},
	{"lose <messages> <route>", NULL, lose},
	{"disconnect <route>", NULL, disconnect},
	{"reconnect <route>", NULL, reconnect},
	{"flush", NULL, flush},

	/* Processes and disks. */
	{"pause <node>", NULL, pause_node},
	{"resume <node>", NULL, resume},
	{"stop <node>", NULL, stop_node},
	{"kill <node>", NULL, kill_node},
	{"kill <node> before its next write", NULL, kill_before_write},
	{"kill <node> after its next write", NULL, kill_after_write},
	{"kill <node> before it sends what it has written", NULL, kill_before_send},
	{"start <node>", NULL, start},
	{"start <node> without its state", NULL, start_amnesiac},
	{"start <node> declared new", NULL, start_declared_new},
	{"save the state of <node>", NULL, save_state},
	{"start <node> with its saved state", NULL, start_saved},
	{"disk of <node> takes <time>", NULL, slow_disk},
	{"all disks take <time>", NULL, slow_disks},
	{"disk of <node> fails", NULL, failing_disk},
	{"disk of <node> works again", NULL, working_disk},

	/* Commands and settings. */
	{"step down <node>", NULL, step_down},
	{"step down <node>, refused: not leader", NULL, step_down_refused},
	{"transfer <node> to <node>", NULL, transfer},
	{"transfer <node> to <node>, refused: not leader", NULL, transfer_no_leader},
	{"transfer <node> to <node>, refused: not fit", NULL, transfer_not_fit},
	{"exit resignation of <node>", NULL, exit_resignation},
	{"forget state of <node>", NULL, forget},
	{"forget state of <node>, refused: not amnesiac", NULL, forget_refused},
	{"reload <node>: heartbeats every <time>, timeouts <time> to <time>", NULL, reload_timings},
	{"set priority of <node> to <number>", check_priority, set_priority},

	/* Databases: first of all, "database on each node". */
	{"WAL of <node> ends on timeline <number> at <number>", NULL, set_end},
	{"WAL of <node> ends nobody knows where", NULL, set_unknown},
	{"promote <node>", NULL, promote},
	{"promote <node>, refused: not leader", NULL, promote_refused},
	{"<node> accepts writes", NULL, accept_writes},
	{"mark the data of <node>", NULL, mark_data},
	{"restart the server of <node>", NULL, restart_server},
	{NULL, NULL, NULL}
};
