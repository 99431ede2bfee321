/*-------------------------------------------------------------------------
 *
 * database.c
 *		A host's database: it recovers, follows, is promoted, accepts writes, and
 *		is copied from another when its own data is of no use.
 *
 * Everything takes time, and nothing waits for the election: a promotion ends
 * although leadership was lost meanwhile, and a primary writes on until its
 * server has stopped.  What a server does at its start is what the design asks
 * of it: it is a standby each time, and goes on with a copy that was broken off.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

static bool
one_in(World *world, uint64_t n)
{
	return sim_below(&world->data_random, n) == 0;
}

static void
schedule_step(World *world, const Host *host)
{
	world_schedule(world, world->now_ns +
				   sim_exponential(&world->data_random,
								   (uint64_t) world->options.database_us * SIM_US),
				   EVENT_DATABASE, host->place, 0);
}

/*
 * A new cluster is made of one server and of copies that were taken of it, one
 * after the other, while clients went on writing.
 */
static void
begin_as_copies(World *world)
{
	uint32_t	end = world->hosts[0].database.flushed;
	uint32_t	timeline = world->records[end].timeline;
	int32_t		original = (int32_t) sim_below(&world->data_random, (uint64_t) world->listed_nodes);
	int32_t		i;

	(void) commits_new_writer(world, &world->hosts[original], timeline);
	for (i = 0; i <= world->count; i++)
	{
		Database   *database = &world->hosts[i == world->count ? original : i].database;

		database->flushed = database->received = database->published = end;
		if (one_in(world, 2))
			end = wal_append(world, end, timeline, 1);
	}
	end = world->hosts[original].database.flushed;
	world->told[0] = world->committed = world->hosts[original].database.told = end;
}

void
database_build(World *world)
{
	int32_t		i;

	world->report_free = SIM_NO_PACKET;
	for (i = 0; i < world->places; i++)
		world->hosts[i].database.upstream = RAFT_NO_NODE;
	if (!world->options.failover)
		return;
	wal_begin(world);
	if (world->options.born)
		begin_as_copies(world);
	for (i = 0; i < world->count; i++)
		schedule_step(world, &world->hosts[i]);
}

/* ----------
 * Between database and core
 * ----------
 */

/* The ticker tells the core of the new state in its next turn. */
void
database_change(Host *host, DatabaseState state)
{
	host->database.state = state;
	host->database.is_news = true;
	ticker_reschedule(host->world, host);
}

/* As position_received() of the server, which forgets at a restart what it has received. */
static RaftPosition
standby_position(const World *world, const Database *database)
{
	RaftWalEnds ends = {.replayed = wal_position(world, wal_whole(world, database->published))};

	if (database->published == database->recovered)
		ends.incomplete = wal_position(world, database->recovered);
	else
		ends.received = wal_position(world, database->published);
	return raft_standby_position(&ends);
}

void
database_read(World *world, Host *host, RaftData *data)
{
	const Database *database = &host->database;

	data->position.timeline = data->position.lsn = 0;
	data->is_provisional = database->is_provisional;
	data->flushing_lsn = 0;
	switch (database->state)
	{
		case DATABASE_STANDBY:
			data->state = RAFT_DATA_STANDBY;
			data->position = standby_position(world, database);
			if (database->received != database->published)
				data->flushing_lsn = wal_position(world, database->received).lsn;
			break;
		case DATABASE_PROMOTING:
			data->state = RAFT_DATA_PROMOTING;
			data->position = wal_position(world, database->flushed);
			break;
		case DATABASE_PRIMARY:
			data->state = database->is_open ? RAFT_DATA_PRIMARY : RAFT_DATA_PROMOTING;
			data->position = wal_position(world, database->flushed);
			break;
		default:
			data->state = RAFT_DATA_UNKNOWN;
			break;
	}
}

/* In the ticker's turn, before anything else. */
void
database_tell(World *world, Host *host)
{
	Database   *database = &host->database;
	RaftInput	input = {.type = RAFT_INPUT_DATA};

	if (database->asks_for_mark)
	{
		database->asks_for_mark = false;
		database->has_asked = true;
		input.type = RAFT_INPUT_MARK_DATA;
		server_enter(world, host);
		(void) drive_feed(&host->drive, &input);
		ticker_carry_out(world, host);
	}
	if (database->is_news && ticker_is_free(world, host))
	{
		database->is_news = false;
		input.type = RAFT_INPUT_DATA;
		database_read(world, host, &input.of.data);
		server_enter(world, host);
		(void) drive_feed(&host->drive, &input);
		ticker_carry_out(world, host);
	}
}

/* ----------
 * The server
 * ----------
 */

void
database_start(World *world, Host *host)
{
	Database   *database = &host->database;

	/* As database_resume_mark() of the server. */
	database->has_asked = false;
	if (database->was_marked)
	{
		world_cover(world, COVER_DATA_MARK_RESUMED);
		database->asks_for_mark = true;
	}
	if (database->state != DATABASE_DOWN)
		return;
	database->life++;
	database->state = database->is_lost || database->is_half_copied ?
		DATABASE_COPYING : DATABASE_RECOVERING;
	database->wants_copy = database->state == DATABASE_COPYING;
	trace_event(world, host, "database starts at %u/%u%s",
				world->records[database->flushed].timeline,
				world->records[database->flushed].lsn,
				database->wants_copy ? ", not whole" : "");
}

/* What is not on disk is gone, and so is all shared memory. */
void
database_end(World *world, Host *host)
{
	Database   *database = &host->database;

	if (database->state == DATABASE_DOWN)
		return;
	if (database->is_half_copied)
		world_cover(world, COVER_DATA_REWIND_BROKEN);
	if (database->state == DATABASE_STANDBY &&
		world->records[database->received].timeline != world->records[database->flushed].timeline)
		world_cover(world, COVER_DATA_HALF_CHANGED);
	if (database->is_provisional)
	{
		world_cover(world, COVER_DATA_UNJOINED_REMOVED);
		database->flushed = database->kept;
		database->is_provisional = false;
	}
	database->life++;
	database->state = DATABASE_DOWN;
	database->received = database->published = database->flushed;
	database->confirms.term = 0;
	database->upstream = RAFT_NO_NODE;
	database->wants_copy = database->asks_for_mark = database->was_marked = false;
	database->own = 0;
	database->acknowledged = 0;
	database->is_open = false;
	database->hands_over = false;
	database->report_count = 0;
	database->rule.rule.quorum_count = 0;
	database->backend.readings = 0;
	memset(database->had, 0, sizeof(database->had));
}

/* ----------
 * Data that is not whole
 * ----------
 */

/*
 * Before the first leader some records are nowhere but on the server that the
 * others are copies of, and there is nobody to copy from but by hand.
 */
static bool
can_lose(const World *world)
{
	return world->options.failover && (!world->options.born || world->writer_count > 1);
}

/* The host must be down. */
void
database_lose(World *world, Host *host)
{
	if (!can_lose(world) || host->is_dataless)
		return;
	world->data_was_lost = true;
	host->database.is_lost = true;
}

/* A snapshot of state and data is restored; the host must be down. */
void
database_roll_back(World *world, Host *host, uint32_t record)
{
	Database   *database = &host->database;

	if (!can_lose(world) || database->is_lost || database->is_half_copied || one_in(world, 4))
		return;
	world->data_was_lost = true;
	database->received = database->published = database->flushed = record;
	if (database_lacks(world, host))
		world_cover(world, COVER_ROLLBACK_WITH_DATA);
}

/* Whoever takes a node's state away may take its data, too, or put back old. */
void
database_goes_with_state(World *world, Host *host)
{
	Database   *database = &host->database;
	const Host *other = &world->hosts[sim_below(&world->data_random, (uint64_t) world->count)];

	/* Its node does not know that the data is all there. */
	world->data_was_lost |= world->options.failover != 0;
	if (!can_lose(world) || one_in(world, 2))
		return;
	world_cover(world, COVER_DATA_WENT_WITH_STATE);
	if (one_in(world, 2))
		database->flushed = wal_at(world, database->flushed, 1 +
								   (uint32_t) sim_below(&world->data_random,
														world->records[database->flushed].lsn));
	else
		database->flushed = other->database.flushed;
	database->received = database->published = database->flushed;
	database->is_provisional = false;
}

/*
 * Oracle: does it lack a record that it has reported, or that the server had of
 * which it is an older copy?
 */
bool
database_lacks(const World *world, const Host *host)
{
	const Database *database = &host->database;

	if (world->writer_count == 1 && world->options.born &&
		!wal_has(world, database->flushed, world->committed))
		return true;
	return world->options.failover &&
		(database->is_lost || database->is_half_copied ||
		 !wal_has(world, database->flushed, database->told));
}

/* Oracle: by what it will vote once its server runs; not known: it will not. */
RaftPosition
database_voting_position(const World *world, const Host *host, bool *is_whole)
{
	const Database *database = &host->database;
	const RaftDataMark *mark = &host->disk.confirmed.data_mark;
	RaftData	data = {.state = RAFT_DATA_UNKNOWN};

	*is_whole = !mark->is_set && !database->is_lost && !database->wants_copy &&
		!database->is_half_copied;
	if (!database->is_lost && !database->is_half_copied)
	{
		data.state = RAFT_DATA_STANDBY;
		data.position = wal_position(world, database->flushed);
	}
	return raft_voting_position(&data, mark);
}

/* From now on nothing takes longer than it has to. */
void
database_heal(World *world)
{
	int64_t		most_us = world->options.timeout_min_ms * 1000 / 50;

	world->options.database_us = most_us;
	world->options.promotion_percent = 100;
	world->options.break_ppm = world->options.stall_ppm = 0;
	world->options.streams_apart = 0;
}

/*
 * How long it may take until a primary that does not lead has stopped, recovered,
 * and votes again, or until an elected standby accepts writes; and the wait of a
 * node that has just started.
 */
uint64_t
database_patience_ns(const World *world)
{
	uint64_t	promise_ns = 0;
	int32_t		i;

	if (!world->options.failover)
		return 0;
	for (i = 0; i < world->count; i++)
	{
		if (world->in_core[i] && promise_ns < world->hosts[i].disk.confirmed.max_promise_ns)
			promise_ns = world->hosts[i].disk.confirmed.max_promise_ns;
	}
	return promise_ns * 13 / 10 + 200 * (uint64_t) world->options.database_us * SIM_US +
		SIM_COLD_START_TIMEOUTS * world_timeout_ns(world);
}

/*
 * Oracle: can one of the healed nodes be elected by them?  Where a server is down
 * permanently and another has lost its data, nobody may know what there was.
 */
bool
database_is_there(const World *world)
{
	int32_t		i;
	int32_t		j;

	for (i = 0; i < world->count; i++)
	{
		bool		is_whole;
		RaftPosition candidate = database_voting_position(world, &world->hosts[i], &is_whole);
		int32_t		voters = 0;

		if (!world->in_core[i] || !is_whole)
			continue;
		for (j = 0; j < world->count; j++)
		{
			bool		ignored;
			RaftPosition voter = database_voting_position(world, &world->hosts[j], &ignored);

			voters += world->in_core[j] && raft_is_known(&voter) &&
				raft_compare_positions(&candidate, &voter) >= 0;
		}
		if (voters >= world->count / 2 + 1)
			return true;
	}
	return false;
}

/* Oracle: what has become of a mark, and who votes by one. */
void
database_observe_view(World *world, Host *host, const RaftView *former)
{
	const RaftView *view = &host->view;
	const RaftDataMark *mark = &view->data_mark;

	if (view->defers_until_ns > former->defers_until_ns)
		world_cover(world, view->defers_until_ns == host->config.yields_until_ns ?
					COVER_DATA_YIELDED : COVER_DATA_COLD_START);
	if (!world->options.failover || former->generation == view->generation)
		return;
	if (former->data_mark.is_set && !mark->is_set)
	{
		world_cover(world, COVER_DATA_WHOLE_AGAIN);
		if (host->database.is_provisional && !world->claims_over && !host->oracle.has_lost &&
			raft_is_known(&former->data_mark.bound) && former->cluster_id == view->cluster_id &&
			world->records[host->database.kept].timeline < former->data_mark.bound.timeline)
			invariants_fail(world, 15, host, "its mark ends by WAL that a restart would remove");
		host->database.told = wal_whole(world, host->database.is_provisional ?
										host->database.kept : host->database.published);
	}
	if (mark->is_set && former->vote != view->vote && view->vote >= 0)
		world_cover(world, COVER_DATA_VOTED_BY_BOUND);
	if (former->data_mark.is_set && !raft_is_known(&former->data_mark.bound) &&
		raft_is_known(&mark->bound))
	{
		world_cover(world, COVER_DATA_BOUND_LEARNED);
		if (view->leader_id != RAFT_NO_NODE)
			fault_aims_bound_learned(world, &world->hosts[view->leader_id]);
	}
}

/* A leader, as its record is the one to have; what it lacks nobody was told of. */
static Host *
find_source(World *world, const Host *host)
{
	int32_t		id = host->view.leader_id;

	if (id == RAFT_NO_NODE || id == host->id ||
		host->database.is_walled_off || world->hosts[id].database.is_walled_off ||
		world->hosts[id].database.state != DATABASE_PRIMARY)
		return NULL;
	return &world->hosts[id];
}

/* What is copied may come from the leader, a standby, or a backup of long ago. */
static uint32_t
choose_copy(World *world, const Host *source)
{
	const Host *other = &world->hosts[sim_below(&world->data_random, (uint64_t) world->count)];
	uint32_t	end = source->database.flushed;

	if (one_in(world, 2) && other->database.state == DATABASE_STANDBY)
	{
		world_cover(world, COVER_DATA_COPIED_STANDBY);
		return other->database.flushed;
	}
	if (one_in(world, 3))
	{
		world_cover(world, COVER_DATA_COPIED_BACKUP);
		return wal_at(world, end, 1 + (uint32_t) sim_below(&world->data_random,
														   world->records[end].lsn));
	}
	world_cover(world, COVER_DATA_COPIED_LEADER);
	return end;
}

/* Not a byte may change before that is durable; false: it is not, so ask. */
static bool
is_marked(Host *host)
{
	Database   *database = &host->database;

	if (host->up && database->has_asked && host->view.data_mark.is_set)
		database->was_marked = true;
	if (database->was_marked)
		return true;
	database->asks_for_mark = host->up;
	ticker_reschedule(host->world, host);
	return false;
}

/* A crash may come between any two of its steps. */
static void
copy(World *world, Host *host)
{
	Database   *database = &host->database;
	Host	   *source = find_source(world, host);

	if (!is_marked(host) || source == NULL)
		return;
	if (!database->is_half_copied)
	{
		if (!host->disk.confirmed.data_mark.is_set && !host->oracle.has_lost)
			invariants_fail(world, 15, host, "its data changes, and is not marked");
		database->is_half_copied = true;
		database->is_provisional = false;
		database->flushed = database->is_lost ? 0 :
			wal_fork(world, database->flushed, source->database.flushed);
		database->received = database->published = database->flushed;
		return;
	}
	if (!one_in(world, 4))
		return;
	if (database->is_lost)
		database->flushed = choose_copy(world, source);
	else
	{
		world_cover(world, COVER_DATA_REWOUND);
		database->flushed = source->database.flushed;
	}
	database->is_lost = database->is_half_copied = false;
	host_restart_server(world, host, 0);
}

/* ----------
 * Primaries
 * ----------
 */

static void
promote(World *world, Host *host)
{
	Database   *database = &host->database;
	RaftInput	input = {.type = RAFT_INPUT_PROMOTE};

	/* Whatever was received is replayed first. */
	database->upstream = RAFT_NO_NODE;
	streams_flush(world, host);
	database->published = database->flushed;
	database_read(world, host, &input.of.data);
	server_enter(world, host);
	if (drive_feed(&host->drive, &input) == RAFT_OK)
	{
		trace_event(world, host, "asks for promotion to %llu",
					(unsigned long long) host->view.promote_to);
		if (memberships_of(world, host)->is_paused && world->records[database->recovered].is_part &&
			database->flushed == database->recovered)
			world_cover(world, COVER_DATA_PAUSED_PART);
		database->state = DATABASE_PROMOTING;
		database->timeline = (uint32_t) host->view.promote_to;
	}
	ticker_carry_out(world, host);
	ticker_reschedule(world, host);
}

static void
end_promotion(World *world, Host *host)
{
	Database   *database = &host->database;
	uint32_t	former = world->records[database->flushed].timeline;
	RaftInput	progress = {.type = RAFT_INPUT_PROGRESS};

	world_cover(world, COVER_DATA_PROMOTED);
	if (host->view.role != RAFT_LEADER || host->view.term != database->timeline)
		world_cover(world, COVER_DATA_PROMOTED_LATE);
	if (database->timeline > former + 1)
		world_cover(world, COVER_DATA_SKIPPED_TIMELINE);
	if (world->records[database->flushed].is_part)
		world_cover(world, COVER_DATA_FORKED_BEFORE_PART);
	database->received = database->published = database->flushed = wal_whole(world, database->flushed);
	database->is_provisional = false;
	database->upstream = RAFT_NO_NODE;
	database->writer = commits_new_writer(world, host, database->timeline);
	database_change(host, DATABASE_PRIMARY);
	if (ticker_is_free(world, host) && ticker_feed(world, host, &progress) == RAFT_OK)
		world_cover(world, COVER_DATA_PROGRESS);
}

static bool
has_another_part(World *world, int32_t parts)
{
	return world->options.part_percent != 0 && parts < 3 &&
		sim_below(&world->data_random, 100) < (uint64_t) world->options.part_percent;
}

static void
write_record(World *world, Host *host)
{
	Database   *database = &host->database;

	for (int32_t parts = 0; database->own != 0 && has_another_part(world, parts); parts++)
	{
		database->received = wal_append(world, database->received, database->timeline, database->writer);
		world->records[database->received].is_part = true;
	}
	if (host->view.role != RAFT_LEADER || host->view.term != database->timeline)
		world_cover(world, COVER_DATA_WROTE_DEPOSED);
	database->received = wal_append(world, database->received, database->timeline,
									database->writer);
	if (database->own == 0)
		database->own = database->received;
}

/* The WAL writer leaves out the last page, until a commit asks for it. */
static void
flush_records(World *world, Database *database)
{
	uint32_t	before = world->records[database->received].parent;

	if (database->flushed != database->received && world->records[before].is_part && !one_in(world, 8))
		database->flushed = before;
	else
		database->flushed = database->received;
	database->published = database->flushed;
}

/* Clients are told of what has enough copies, whoever leads by now. */
static void
answer_clients(World *world, Host *host)
{
	Database   *database = &host->database;
	uint32_t	committed = (uint32_t) streams_committed_lsn(world, host);

	if (committed != 0)
		committed = world->records[wal_whole(world, wal_at(world, database->flushed, committed))].lsn;
	if (committed <= database->acknowledged)
		return;

	/* A wait that is cancelled leaves its record behind; the client retries. */
	if (one_in(world, 8))
	{
		world_cover(world, COVER_DATA_WAIT_CANCELLED);
		write_record(world, host);
	}
	database->acknowledged = committed;
	database->told = wal_at(world, database->flushed, committed);
	commits_acknowledge(world, host, database->told);
	if (database->is_open)
		return;
	world_cover(world, COVER_DATA_OPENED);
	if (host->view.timings.priority == 0)
		world_cover(world, COVER_DATA_CARETAKER);
	trace_event(world, host, "is open");
	database->is_open = true;
	database_change(host, DATABASE_PRIMARY);
}

/*
 * No more writes until the successor has all, and then it is its turn; the
 * former primary restarts as its standby.
 */
static void
hand_over(World *world, Host *host)
{
	Database   *database = &host->database;

	if (!ticker_is_free(world, host))
		return;
	if (host->view.hand_over_to == RAFT_NO_NODE)
	{
		database->hands_over = false;
		return;
	}
	database->hands_over = true;
	if (database->flushed != database->received)
		return;
	database->is_news = true;
	database_tell(world, host);
	if (ticker_is_free(world, host) && host->view.hand_over_to != RAFT_NO_NODE &&
		host_transfer(world, host, host->view.hand_over_to) == RAFT_OK)
		world_cover(world, COVER_DATA_HANDED_OVER);
}

static void
end_stall(World *world, Host *host)
{
	const RaftPosition nothing = {0, 0};
	const QuorumSet nobody = {{0}};
	uint64_t	timeout_ns = world_timeout_ns(world);
	bool		is_open = host->view.data.state == RAFT_DATA_PRIMARY;

	if (!ticker_is_free(world, host) ||
		!(raft_is_stalled(host->drive.node, SIM_STALL_TIMEOUTS * timeout_ns, &nothing) ||
		  raft_is_promotion_stalled(host->drive.node, SIM_STALL_TIMEOUTS * timeout_ns, &nobody)))
		return;
	if (host->database.replay_end_ns > world->now_ns)
		invariants_fail(world, 13, host, "it resigns for standbys that are replaying");
	host->config.yields_until_ns = clock_local_ns(&host->clock, world->now_ns) + SIM_YIELD_TIMEOUTS * timeout_ns;
	if (host_step_down(world, host, RAFT_REASON_STALLED) == RAFT_OK)
		world_cover(world, is_open ? COVER_DATA_STALLED : COVER_DATA_PROMOTION_STALLED);
}

static void
step_primary(World *world, Host *host)
{
	Database   *database = &host->database;

	if (host->up && host->view.must_stop && one_in(world, 4))
	{
		world_cover(world, COVER_DATA_STOPPED);
		host_restart_server(world, host, 0);
		return;
	}
	if (database->state == DATABASE_PROMOTING)
	{
		if (sim_chance(&world->data_random, 100000000 / world->options.promotion_percent))
			end_promotion(world, host);
		return;
	}
	if (host->up && (host->view.hand_over_to != RAFT_NO_NODE || database->hands_over))
		hand_over(world, host);
	end_stall(world, host);
	if (database->state != DATABASE_PRIMARY)
		return;
	if (!database->hands_over && sim_below(&world->data_random, 100) <
		(uint64_t) world->options.write_percent)
	{
		write_record(world, host);
		if (database->own == database->received)
			fault_aims_promoted(world, host);
	}
	else if (one_in(world, 2))
		flush_records(world, database);
	else
		answer_clients(world, host);
}

/* The model has neither replay nor hosts that differ, so some hosts claim a backlog, and some a misfit. */
static void
promote_or_hand_over(World *world, Host *host)
{
	RaftMisfit	misfit = host->config.node_id % 4 == 2 ? RAFT_MISFIT_COLLATION : RAFT_MISFIT_NONE;
	uint64_t	backlog = host->config.node_id % 2 == 1 ? UINT32_MAX : 0;
	int32_t		quicker = raft_quicker_successor(host->drive.node, misfit, backlog, false);
	bool		is_ready;
	int32_t		fitter = raft_fitter_successor(host->drive.node, misfit, &is_ready);

	if (is_ready)
	{
		if (host_transfer(world, host, fitter) == RAFT_OK)
			world_cover(world, COVER_DATA_FITTER_SUCCESSOR);
	}
	else if (quicker == RAFT_NO_NODE)
		promote(world, host);
	else if (host_transfer(world, host, quicker) == RAFT_OK)
		world_cover(world, COVER_DATA_QUICKER_SUCCESSOR);
}

static void
step_standby(World *world, Host *host)
{
	Database   *database = &host->database;

	if (host->up && database->wants_copy)
	{
		bool		was_marked = database->was_marked;

		if (!is_marked(host))
			return;
		if (!was_marked)
			fault_aims_marked(world, host);
		else if (find_source(world, host) != NULL && one_in(world, 4))
			database_change(host, DATABASE_COPYING);
		return;
	}
	if (ticker_is_free(world, host) && host->view.promote_to != 0 && one_in(world, 2))
	{
		promote_or_hand_over(world, host);
		return;
	}
	streams_step(world, host);
	if (streams_has_diverged(world, host) && find_source(world, host) != NULL &&
		one_in(world, 8))
	{
		world->data_was_lost = true;
		database->wants_copy = true;
	}
}

/* I13: such a standby would refuse it, and during a pause may not campaign instead. */
static void
check_not_behind(World *world, Host *host)
{
	RaftPosition own = standby_position(world, &host->database);

	for (int32_t i = 0; i < world->count; i++)
	{
		const Database *other = &world->hosts[i].database;
		RaftPosition position = standby_position(world, other);

		if (other->state == DATABASE_STANDBY && wal_has(world, host->database.flushed, other->published) &&
			raft_compare_positions(&own, &position) < 0)
			invariants_fail(world, 13, host, "after a restart it is behind a standby that has only its WAL");
	}
}

static void
end_recovery(World *world, Host *host)
{
	host->database.recovered = host->database.flushed;
	check_not_behind(world, host);
	if (world->records[host->database.recovered].is_part)
		world_cover(world, COVER_DATA_RECOVERED_PART);
	database_change(host, DATABASE_STANDBY);
}

void
database_step(World *world, Host *host)
{
	schedule_step(world, host);
	streams_step_old(world, host);
	if (host->database.paused_ns > world->now_ns)
		return;
	switch (host->database.state)
	{
		case DATABASE_DOWN:
			break;
		case DATABASE_RECOVERING:
			if (one_in(world, 4))
				end_recovery(world, host);
			break;
		case DATABASE_STANDBY:
			step_standby(world, host);
			break;
		case DATABASE_PROMOTING:
		case DATABASE_PRIMARY:
			step_primary(world, host);
			break;
		case DATABASE_COPYING:
			copy(world, host);
			break;
	}
}
