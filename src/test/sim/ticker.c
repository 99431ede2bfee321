/*-------------------------------------------------------------------------
 *
 * ticker.c
 *		A host's ticker: carries out what the extension's drive.c says.
 *
 * The host may crash between any two of its steps, and writes take time.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

/* ----------
 * Carrying out
 * ----------
 */

static bool
crash_here(World *world, Host *host, CrashStep step, Coverage item)
{
	uint64_t	down_ns;

	if (host->crash_step != step)
		return false;
	world_cover(world, item);
	down_ns = sim_exponential(&world->fault_random, world_timeout_ns(world));
	if (host->lose_at_crash || sim_chance(&world->fault_random, 300000))
		down_ns = 0;
	host_crash(world, host, sim_chance(&world->fault_random, 500000), false, down_ns);
	return true;
}

/* Tell the core what became of the write; false: the host has crashed. */
static bool
end_write(World *world, Host *host)
{
	if (disk_write_fails(world, host))
	{
		disk_refuse(world, host, &host->record);
		trace_event(world, host, "write fails");
		server_enter(world, host);
		drive_write_failed(&host->drive);
		if (host->record.standing == RAFT_AMNESIAC)
			fault_aims_loss_unwritten(world, host);
		return true;
	}
	if (host->view.lease_term != 0 &&
		host->cell.valid_until_ns <= world->now_ns)
		world_cover(world, COVER_WRITE_OUTLASTED_LEASE);
	disk_confirm(world, host, &host->record);
	host->unwritten = false;
	trace_event(world, host, "has written term %llu, vote %d, %s, generation %llu",
				(unsigned long long) host->record.term, host->record.vote,
				raft_standing_name(host->record.standing),
				(unsigned long long) host->record.generation);
	trace_observe(world, 2, host->place, host->record.term ^ host->record.generation << 32 ^
				  (uint64_t) host->record.standing << 60 ^ (uint64_t) (host->record.vote + 2) << 24);
	oracle_record_durable(world, host);
	if (host->record.vote >= 0 && host->record.vote != host->id &&
		(host->view.term != host->record.term || host->view.vote != host->record.vote))
		fault_aims_vote_durable(world, host);
	if (host->view.role == RAFT_LEADER &&
		membership_compare_stamps(&host->record.membership.stamp, &host->view.stamp) != 0)
		fault_aims_membership_durable(world, host);
	if (crash_here(world, host, CRASH_WRITTEN, COVER_CRASH_WRITTEN))
		return false;
	server_enter(world, host);
	drive_written(&host->drive, world->now_ns - host->write_began_ns);
	return true;
}

/* The ticker learns of it in its next turn, whenever that is. */
void
ticker_renewal_ended(World *world, Host *host)
{
	host->renewing = false;
	if (disk_write_fails(world, host))
	{
		world_cover(world, COVER_RENEWAL_FAILED);
		disk_refuse(world, host, &host->renewal);
		return;
	}
	world_cover(world, COVER_RENEWED);
	trace_event(world, host, "has renewed its record, generation %llu",
				(unsigned long long) host->renewal.generation);
	disk_confirm(world, host, &host->renewal);
	host->is_renewed = true;
}

/* Count the waits that the core has made longer, and the rounds that it has sent sooner. */
static void
cover_patience(World *world, const Host *host, const RaftView *former)
{
	const RaftView *view = &host->view;

	if (former->role == RAFT_CANDIDATE && view->role == RAFT_LEADER &&
		view->since_ns - former->since_ns > 2 * view->timings.election_timeout_min_ns)
		world_cover(world, COVER_SLOW_VOTE_COUNTED);
	if (former->role == RAFT_CANDIDATE && view->role == RAFT_FOLLOWER && view->vote_wait_ns > former->vote_wait_ns)
		world_cover(world, COVER_VOTE_WAIT_GREW);
	if (view->role != RAFT_LEADER || host->entry_type != RAFT_INPUT_TICK)
		return;
	if (view->slow_write_ns > 0)
		world_cover(world, COVER_WRITES_ALLOWED_FOR);
	if (view->lease_end_ns > host->entry_local_ns && view->lease_end_ns < host->entry_local_ns + view->promise_ns / 2)
		world_cover(world, COVER_ROUND_HURRIED);
}

static void
take_view(World *world, Host *host)
{
	RaftView	former = host->view;
	const RaftView *view = &host->view;

	host->view = host->drive.view;
	database_observe_view(world, host, &former);
	cover_patience(world, host, &former);
	if (former.role != view->role || former.term != view->term ||
		former.leader_id != view->leader_id ||
		former.leader_term != view->leader_term ||
		former.standing != view->standing)
		invariants_check_view(world, host);
	if (host->asked.is_pending)
		membership_oracle_check_outcome(world, host);
}

static void
schedule_keep_alive(World *world, const Host *host)
{
	world_schedule(world, world->now_ns + drive_keep_alive_interval_ns(&host->drive), EVENT_KEEP_ALIVE,
				   host->place, host->write_number);
}

/* True: go on; false: the write takes time, or the host has crashed. */
static bool
make_durable(World *world, Host *host)
{
	uint64_t	time_ns;

	/* One process does both, in their order. */
	if (host->renewing)
	{
		world_cover(world, COVER_RENEWAL_BEFORE_WRITE);
		ticker_renewal_ended(world, host);
	}
	host->record = host->drive.durable;
	host->oracle.excused = host->record.generation;
	invariants_check_record(world, host, &host->record);
	membership_oracle_check_record(world, host, &host->record);
	if (sim_chance(&world->fault_random, 20 * world->options.crash_step_ppm))
		host->crash_step = CRASH_BEFORE_WRITE;
	if (host->crash_step == CRASH_BEFORE_WRITE)
		host->writing = sim_chance(&world->fault_random, 500000);
	if (crash_here(world, host, CRASH_BEFORE_WRITE, host->writing ?
				   COVER_CRASH_WHILE_WRITING : COVER_CRASH_BEFORE_WRITE))
		return false;
	host->write_began_ns = world->now_ns;
	time_ns = disk_write_time(world, host);
	if (time_ns == 0)
		return end_write(world, host);
	host->writing = true;
	world_schedule(world, world->now_ns + time_ns, EVENT_DISK, host->place,
				   ++host->write_number);
	if (time_ns > drive_keep_alive_interval_ns(&host->drive))
		schedule_keep_alive(world, host);
	return false;
}

/* False: the host has crashed. */
static bool
send_message(World *world, Host *host, const RaftMessage *message)
{
	if (host->crash_step == CRASH_WHILE_SENDING &&
		host->sends_before_crash-- <= 0)
		return !crash_here(world, host, CRASH_WHILE_SENDING,
						   COVER_CRASH_WHILE_SENDING);
	if (host->writing && message->round != 0)
		world_cover(world, message->type == RAFT_MESSAGE_HEARTBEAT ? COVER_ROUND_DURING_WRITE : COVER_ACK_DURING_WRITE);
	invariants_check_message(world, host, message);
	oracle_observe_message(world, host, message);
	trace_observe(world, 3, host->place, message->subject_term ^
				  (uint64_t) message->type << 56 ^ (uint64_t) message->to << 48 ^ message->round << 20);
	sender_send(world, host, message);
	fault_aims_message_left(world, host, message);
	return true;
}

/* False: the host has crashed. */
static bool
publish(World *world, Host *host)
{
	if (crash_here(world, host, CRASH_BEFORE_PUBLISH, COVER_CRASH_BEFORE_PUBLISH))
		return false;
	host->published_view = host->view;
	host->published = true;
	return !crash_here(world, host, CRASH_BEFORE_SEND, COVER_CRASH_BEFORE_SEND);
}

/* An input has been dealt with; false: the host has crashed. */
static bool
end_entry(World *world, Host *host)
{
	RaftEvent	event;

	if (crash_here(world, host, CRASH_AFTER_SENDING, COVER_CRASH_AFTER_SENDING))
		return false;
	while (raft_next_event(host->raft, &event))
		oracle_cover_event(world, host, &event);
	if (host->entry_type == RAFT_INPUT_TICK)
		invariants_check_tick(world, host);
	else if (host->entry_type == RAFT_INPUT_MESSAGE)
	{
		invariants_check_told(world, host, &host->entry_message, &host->entry_view);
		oracle_cover_entry(world, host, &host->entry_message, &host->entry_view);
	}
	return true;
}

/* As drive_next(), and the world looks at what has become of the cell. */
static DriveStep
next_step(World *world, Host *host)
{
	uint64_t	raised_term = host->drive.raised_term;
	DriveStep	step;

	server_enter(world, host);
	if (host->inbox_count > 0 && host->drive.messages_left > 0 && host->drive.deferred_count == 0 && !host->writing)
		server_set_back(sim_below(&host->early_draws, world->now_ns - host->entry_ns + 1));
	step = drive_next(&host->drive);
	if (step == DRIVE_WRITE || step == DRIVE_PUBLISH)
	{
		take_view(world, host);
		cell_look_after_step(world, host, raised_term);
		invariants_check_claim(world, host);
	}
	return step;
}

void
ticker_carry_out(World *world, Host *host)
{
	for (;;)
	{
		bool		goes_on = true;

		switch (next_step(world, host))
		{
			case DRIVE_WRITE:
				goes_on = make_durable(world, host);
				break;
			case DRIVE_PUBLISH:
				goes_on = publish(world, host);
				break;
			case DRIVE_SEND:
				goes_on = send_message(world, host, &host->drive.message);
				break;
			case DRIVE_DONE:
				goes_on = end_entry(world, host);
				break;
			case DRIVE_BROKEN:
				invariants_fail(world, 0, host, host->drive.fault);
				return;
			case DRIVE_IDLE:
				if (host->inbox_count > 0 && !host->is_woken && !host->writing &&
					!drive_has_more(&host->drive))
					invariants_fail(world, 0, host, "its ticker leaves messages that it will not look for");
				return;
		}
		if (!goes_on)
			return;
	}
}

void
ticker_begin_entry(World *world, Host *host, RaftInputType type)
{
	host->entry_type = type;
	host->entry_view = host->view;
	host->entry_ns = world->now_ns;
	host->entry_local_ns = clock_local_ns(&host->clock, world->now_ns);
	host->had_lease = cell_is_valid(world, host);
	host->crash_step = CRASH_NOWHERE;
	if (sim_chance(&world->fault_random, world->options.crash_step_ppm))
	{
		host->crash_step = (CrashStep) (1 + sim_below(&world->fault_random, CRASH_AFTER_SENDING));
		host->sends_before_crash = (int32_t) sim_below(&world->fault_random, 4);
	}
}

/* The entry that has asked for the write goes on afterwards, so what is known of it is kept. */
void
ticker_keep_alive(World *world, Host *host)
{
	RaftInputType type = host->entry_type;
	RaftMessage message = host->entry_message;
	RaftView	view = host->entry_view;
	uint64_t	entry_ns = host->entry_ns;
	uint64_t	entry_local_ns = host->entry_local_ns;
	bool		had_lease = host->had_lease;
	CrashStep	crash_step = host->crash_step;

	if (host->ticker_paused_ns <= world->now_ns)
	{
		if (!drive_keep_alive(&host->drive))
			return;
		ticker_carry_out(world, host);
		if (!host->up)
			return;
		if (host->drive.deferred_count > 0)
			world_cover(world, COVER_DEFERRED_DURING_WRITE);
		host->entry_type = type;
		host->entry_message = message;
		host->entry_view = view;
		host->entry_ns = entry_ns;
		host->entry_local_ns = entry_local_ns;
		host->had_lease = had_lease;
		host->crash_step = crash_step;
	}
	schedule_keep_alive(world, host);
}

void
ticker_write_ended(World *world, Host *host)
{
	if (host->ticker_paused_ns > world->now_ns)
	{
		world_schedule(world, host->ticker_paused_ns, EVENT_DISK, host->place,
					   host->write_number);
		return;
	}
	host->writing = false;
	if (end_write(world, host))
	{
		ticker_carry_out(world, host);
		if (host->up && !host->writing)
			ticker_reschedule(world, host);
	}
}

/* ----------
 * Turns
 * ----------
 */

void
ticker_reschedule(World *world, Host *host)
{
	uint64_t	due_ns = SIM_NEVER;

	if (host->up && !host->writing)
	{
		host->deadline_ns = raft_next_deadline(host->raft);
		due_ns = host->inbox_count > 0 || host->drive.deferred_count > 0 || host->offer_count > 0 ||
			host->departed_peer != 0 || host->database.is_news || host->database.asks_for_mark ? world->now_ns :
			clock_real_ns(&host->clock, host->deadline_ns);
		if (due_ns < host->ticker_paused_ns)
			due_ns = host->ticker_paused_ns;
	}
	world_due_changed(world, host, due_ns);
}

bool
ticker_is_free(const World *world, const Host *host)
{
	return host->up && !host->writing &&
		host->ticker_paused_ns <= world->now_ns;
}

/* What drive.c asks for: the next message of the inbox. */
static bool
take_message(void *context, RaftMessage *message)
{
	Host	   *host = context;
	World	   *world = host->world;
	int32_t		room = (int32_t) world->options.queue_room;

	server_enter(world, host);
	while (host->inbox_count > 0)
	{
		if (world->options.early_ticks &&
			clock_local_ns(&host->clock, world->now_ns) < raft_next_deadline(host->raft))
			invariants_check_early_tick(world, host);
		*message = host->inbox[host->inbox_first];
		host->inbox_first = (host->inbox_first + 1) % room;
		host->inbox_count--;
		if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
			message->confirmed_lsn = streams_confirmed_lsn(host, message);
		if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && host->database.replay_end_ns > world->now_ns)
			message->replay_backlog = (uint32_t) ((host->database.replay_end_ns - world->now_ns) / SIM_US);

		/* A node without a term to compare with would believe what is forged. */
		if (message->term < SIM_FAR_TERM ||
			(host->view.standing == RAFT_MEMBER && host->view.amnesia == RAFT_AMNESIA_NONE))
			return true;
	}
	return false;
}

/* The core is about to be fed. */
static void
begin_input(void *context, RaftInput *input)
{
	Host	   *host = context;
	World	   *world = host->world;
	const RaftMessage *message = &input->of.message;

	input->draw = sim_random(&host->draws);
	if (input->type == RAFT_INPUT_PERSISTED ||
		input->type == RAFT_INPUT_PERSIST_FAILED)
		return;
	ticker_begin_entry(world, host, input->type);
	if (input->type != RAFT_INPUT_MESSAGE)
		return;
	if (input->now_ns < host->entry_local_ns)
		invariants_fail(world, 5, host, "a message is dated before it was taken from the inbox");
	host->entry_message = *message;
	trace_event(world, host, "receives %s of %d about term %llu, its term %llu, round %llu%s%s",
				raft_message_type_name(message->type), message->from,
				(unsigned long long) message->subject_term,
				(unsigned long long) message->term,
				(unsigned long long) message->round,
				message->refusal == RAFT_REFUSAL_NONE ? "" : ", refused: ",
				message->refusal == RAFT_REFUSAL_NONE ? "" : raft_refusal_name(message->refusal));
	if (host->view.role == RAFT_LEADER &&
		message->type == RAFT_MESSAGE_HEARTBEAT_ACK &&
		host->view.lease_term != 0 && host->view.lease_end_ns <= host->entry_local_ns)
		world_cover(world, COVER_ACK_AFTER_LAPSE);
}

static void
end_input(void *context, const RaftInput *input, RaftResult result)
{
	Host	   *host = context;

	membership_oracle_observe_answer(host->world, host, input, result);
	if (input->type == RAFT_INPUT_MESSAGE && result == RAFT_OK)
		oracle_observe_received(host->world, host, &input->of.message);
}

/*
 * Other processes of the server go on meanwhile: what they report before they
 * are stopped, or before the data is read, may be what a client hears of.
 */
static void
let_standby_go_on(World *world, Host *host)
{
	uint64_t	steps = sim_below(&world->data_random, 8);

	while (steps-- > 0 && host->database.state == DATABASE_STANDBY)
		streams_step(world, host);
}

static void
set_ack_target(void *context, const RaftAckTarget *ack_target)
{
	Host	   *host = context;

	let_standby_go_on(host->world, host);
	host->database.confirms = *ack_target;
	trace_event(host->world, host, "confirms records of term %llu",
				(unsigned long long) ack_target->term);
}

static void
read_data(void *context, RaftData *data)
{
	Host	   *host = context;

	if (host->entry_type == RAFT_INPUT_MESSAGE &&
		host->entry_message.type == RAFT_MESSAGE_VOTE)
		world_cover(host->world, COVER_DATA_VOTE_WAITED);
	let_standby_go_on(host->world, host);
	database_read(host->world, host, data);
	let_standby_go_on(host->world, host);
}

static void
set_commit_rule(void *context, const RaftCommitRule *rule)
{
	Host	   *host = context;

	membership_oracle_observe_rule(host->world, host, rule);
}

const DriveCalls ticker_calls = {
	take_message, begin_input, end_input, set_ack_target, read_data, set_commit_rule
};

/* What an operator asks for; the host must be free. */
RaftResult
ticker_feed(World *world, Host *host, RaftInput *input)
{
	RaftResult	result;

	server_enter(world, host);
	result = drive_feed(&host->drive, input);
	ticker_carry_out(world, host);
	ticker_reschedule(world, host);
	return result;
}

static void
renew(World *world, Host *host)
{
	server_enter(world, host);
	if (host->is_renewed)
	{
		host->is_renewed = false;
		drive_renewed(&host->drive);
	}
	else if (!host->renewing && drive_renew(&host->drive, &host->renewal))
	{
		invariants_check_record(world, host, &host->renewal);
		oracle_observe_renewal(world, host);
		host->renewing = true;
		world_schedule(world, world->now_ns + disk_write_time(world, host), EVENT_RENEWAL,
					   host->place, ++host->renewal_number);
	}
	else
		return;
	ticker_carry_out(world, host);
}

void
ticker_turn(World *world, Host *host)
{
	int32_t		most = world->count * 4 > 64 ? world->count * 4 : 64;

	if (ticker_is_free(world, host))
	{
		if (host->inbox_count > 1 &&
			clock_local_ns(&host->clock, world->now_ns) > host->deadline_ns)
			world_cover(world, COVER_INBOX_BEFORE_TIMER);
		database_tell(world, host);
		memberships_feed(world, host);
	}
	if (ticker_is_free(world, host))
	{
		host->is_woken = false;
		drive_turn(&host->drive, most, world->options.tick_each_turn);
		ticker_carry_out(world, host);
	}
	if (ticker_is_free(world, host))
		renew(world, host);
	ticker_reschedule(world, host);
}

void
ticker_pause(World *world, Host *host, uint64_t until_ns)
{
	if (host->ticker_paused_ns < until_ns)
		host->ticker_paused_ns = until_ns;
	ticker_reschedule(world, host);
}
