/*-------------------------------------------------------------------------
 *
 * host.c
 *		One host: its boot, the start and the end of its pipeline (receiver,
 *		ticker and sender around one core), and what its operators ask for.
 *
 * The first act of a start is to clear the lease cell.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <string.h>

/* ----------
 * Start and end
 * ----------
 */

/* The machine starts: its clock shows anything, and runs at any rate. */
void
host_boot(World *world, Host *host)
{
	uint64_t	local_ns = 1 + sim_below(&world->fault_random, 3600 * SIM_S);
	uint64_t	span = 2 * (uint64_t) world->options.clock_ppm + 1;
	int64_t		ppm = (int64_t) sim_below(&world->fault_random, span) -
	world->options.clock_ppm;

	/* The extremes find more than what is between them. */
	if (sim_chance(&world->fault_random, 500000))
		ppm = sim_chance(&world->fault_random, 500000) ?
			world->options.clock_ppm : -world->options.clock_ppm;
	if (world->options.clock_high)
	{
		local_ns += (UINT64_C(1) << 63) - (UINT64_C(1) << 52);
		world_cover(world, COVER_CLOCK_HIGH);
	}
	host->boot++;
	host->config.yields_until_ns = 0;
	clock_start(&host->clock, world->now_ns, local_ns, ppm);
	cell_init(host);
	host->published = false;
}

void
host_start(World *world, Host *host)
{
	RaftDurable durable;
	bool		confirmed;
	int32_t		count = host->has_setting ? world->listed_nodes : 0;

	if (cell_is_valid(world, host))
		world_cover(world, COVER_CELL_OUTLIVED_TICKER);
	drive_begin(&host->drive, host->raft, &host->lease, &ticker_calls, host);
	exit_resignation_begin(host->exit_resignation, &host->lease);
	cell_look(host);

	/* One node more than there is: it never meets a quorum, or a birth. */
	if (host->misconfigured && count < RAFT_MAX_NODES)
		count++;
	host->up = true;
	host->dying = false;
	host->writing = false;
	host->ticker_paused_ns = 0;
	host->sender_paused_ns = 0;
	host->receiver_paused_ns = 0;
	host->lose_ack = false;
	memset(&host->asked, 0, sizeof(host->asked));
	oracle_observe_start(world, host);
	memset(host->heard, 0, sizeof(host->heard));
	host->heard_count = 0;
	host->believed_session = 0;
	memset(host->contest_ns, 0, sizeof(host->contest_ns));
	memset(host->sequences, 0, sizeof(host->sequences));
	memset(&host->view, 0, sizeof(RaftView));
	host->view.leader_id = RAFT_NO_NODE;

	host->config.node_id = host->id;
	host->config.node_count = count;
	host->config.session = sim_random(&world->session_random) | 1;
	twins_observe_start(world, host);
	clones_observe_start(world, host);
	host->config.advertised_port = (uint16_t) (5432 + host->id);
	host->config.timings = host->timings;
	host->config.failover = world->options.failover != 0;
	host->config.is_witness = host->is_dataless;
	host->config.promotion_timeout_ns = world_timeout_ns(world) / 100 *
		(uint64_t) world->options.promotion_limit_percent;
	host->config.tolerates_delays = host->config.accepts_late_answers = world->options.tolerates_delays != 0;
	host->config.waits_for_standbys = host->config.limits_promotions = true;
	host->config.cold_start_wait_ns = SIM_COLD_START_TIMEOUTS * world_timeout_ns(world);
	host->wire.fingerprint = wire_fingerprint(count, "sim");
	host->wire.name_fingerprint = wire_fingerprint(0, "sim");
	host->wire.node_id = host->id;
	host->wire.node_count = count;
	host->wire.tag = tag_sign;
	host->wire.verify = tag_verify;
	if (!session_table_init(&host->sessions, host->config.session, Max(count, world->count),
							sim_random(&world->session_random)))
		invariants_fail(world, 12, host, "no table of sessions");

	host->database.is_news = host->config.failover && !host->is_dataless;
	if (host->database.is_news)
		database_start(world, host);
	disk_load(world, host, &durable, &confirmed);
	if (!membership_is_stored(&durable.membership))
	{
		durable.membership = world->membership_oracle.revisions[0].membership;
		durable.membership.cluster_id = host->wire.fingerprint;
	}
	host->start_record = durable;
	host->unwritten = !confirmed;
	ticker_begin_entry(world, host, RAFT_INPUT_RECONFIGURE);
	trace_event(world, host, "starts as %s, term %llu, vote %d, generation %llu%s",
				raft_standing_name(durable.standing),
				(unsigned long long) durable.term, durable.vote,
				(unsigned long long) durable.generation,
				confirmed ? "" : ", to be written first");
	trace_observe(world, 1, host->place, durable.term);
	if (durable.standing == RAFT_AMNESIAC && confirmed)
		world_cover(world, COVER_AMNESIAC_RESTARTED);
	else if (durable.standing == RAFT_AMNESIAC)
		world_cover(world, COVER_AMNESIAC_RECORD);
	if (raft_init(host->raft, &host->config, &durable, confirmed,
				  host->entry_local_ns, sim_random(&host->draws)) != RAFT_OK)
	{
		invariants_fail(world, 3, host, "the core refuses its own record");
		return;
	}
	ticker_carry_out(world, host);
	ticker_reschedule(world, host);
}

/*
 * The pipeline or the whole machine goes down, and comes up again after
 * down_ns (SIM_NEVER: never).  "orderly": the ticker's exit handler runs.
 */
void
host_crash(World *world, Host *host, bool whole_machine, bool orderly,
		   uint64_t down_ns)
{
	int32_t		i;

	if (host->up)
	{
		trace_event(world, host, "%s%s", whole_machine ? "machine" : "pipeline",
					orderly ? " ends" : " crashes");
		if (orderly)
			drive_end(&host->drive);
		cell_look(host);
		if (orderly && cell_is_valid(world, host))
			invariants_fail(world, 7, host, "its ticker has ended, and its lease has not");
		disk_crash(world, host, host->writing);
		faults_lose_at_crash(world, host);
		if (!whole_machine && host->published)
		{
			for (i = 0; i < world->count; i++)
			{
				RaftPeerView peer;

				if (raft_peer_view(host->raft, i, &peer))
					host->published_generation[i] = peer.generation;
			}
		}
	}
	host->up = false;
	host->writing = host->renewing = host->is_renewed = false;
	host->write_number++;
	host->start_number++;
	host->crash_step = CRASH_NOWHERE;
	host->inbox_count = host->outbox_count = host->offer_count = host->departed_peer = 0;
	while (host->buffer_count > 0)
	{
		uint32_t	index = host->buffer_first;

		host->buffer_first = world->packets[index].next;
		host->buffer_count--;
		links_free_packet(world, index);
	}
	if (whole_machine)
	{
		database_end(world, host);
		host_boot(world, host);
	}
	ticker_reschedule(world, host);
	if (down_ns != SIM_NEVER)
		world_schedule(world, world->now_ns + down_ns, EVENT_START, host->place,
					   (uint32_t) host->start_number);
}

/* The server stops, database and all, and starts again; its machine goes on. */
void
host_restart_server(World *world, Host *host, uint64_t down_ns)
{
	host_crash(world, host, false, true, down_ns);
	database_end(world, host);
	cell_init(host);
	host->published = false;
}

/* ----------
 * What operators ask for.  The host must be free.
 * ----------
 */

RaftResult
host_step_down(World *world, Host *host, RaftReason reason)
{
	RaftInput	input = {.type = RAFT_INPUT_STEP_DOWN};

	trace_event(world, host, "is asked to step down");
	input.of.reason = reason;
	return ticker_feed(world, host, &input);
}

RaftResult
host_transfer(World *world, Host *host, int32_t successor)
{
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER};

	trace_event(world, host, "is asked to hand over to %d", successor);
	input.of.successor = successor;
	if (host->view.data.state == RAFT_DATA_PRIMARY)
	{
		input.type = RAFT_INPUT_SWITCHOVER;
		input.of.switchover.successor = successor;
		input.of.switchover.reason = RAFT_REASON_TRANSFER;
	}
	return ticker_feed(world, host, &input);
}

RaftResult
host_reload(World *world, Host *host)
{
	RaftInput	input = {.type = RAFT_INPUT_RECONFIGURE};
	RaftResult	result;

	trace_event(world, host, "reloads: promise %llu ms, priority %d",
				(unsigned long long) (raft_promise_ns(&host->timings) / SIM_MS),
				host->timings.priority);
	input.of.timings = host->timings;
	result = ticker_feed(world, host, &input);
	if (result != RAFT_OK)
		invariants_fail(world, 0, host, "the core refuses sound settings");
	return result;
}

RaftResult
host_forget_state(World *world, Host *host)
{
	RaftInput	input = {.type = RAFT_INPUT_FORGET_STATE};

	trace_event(world, host, "is asked to forget its state");
	return ticker_feed(world, host, &input);
}
