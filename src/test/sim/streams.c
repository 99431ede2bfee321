/*-------------------------------------------------------------------------
 *
 * streams.c
 *		Streaming replication: a standby connects, receives, flushes and reports;
 *		a primary counts.
 *
 * As PostgreSQL does it: a report is a bare LSN, and outlives both its
 * connection and what it tells of; a connection outlives the promotion of the
 * server that it leads to; one that has broken stays in the primary's list for a
 * while.  What a standby may report, and what that means for a commit, is data.h's
 * to say.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>

static bool
one_in(World *world, uint64_t n)
{
	return sim_below(&world->data_random, n) == 0;
}

/* A stream is TCP, and may be cut apart from the datagrams, or live on. */
static bool
is_cut(World *world, const Host *host, int32_t other)
{
	const Link *out = &world->links[host->place * world->places + other];
	const Link *back = &world->links[other * world->places + host->place];

	if (host->database.is_walled_off || world->hosts[other].database.is_walled_off)
		return true;
	return !world->options.streams_apart &&
		(out->cuts > 0 || back->cuts > 0 || out->severed || back->severed) &&
		!one_in(world, 16);
}

static bool
can_serve(const Host *host)
{
	return host->database.state == DATABASE_STANDBY ||
		host->database.state == DATABASE_PROMOTING ||
		host->database.state == DATABASE_PRIMARY;
}

/* ----------
 * The one that streams to others
 * ----------
 */

static RaftReport *
find_report(Host *upstream, uint64_t connection)
{
	int32_t		i;

	for (i = 0; i < upstream->database.report_count; i++)
	{
		if (upstream->database.reports[i].connection == connection)
			return &upstream->database.reports[i];
	}
	return NULL;
}

static void
drop_report(Database *database, int32_t place)
{
	database->reports[place] = database->reports[--database->report_count];
}

/* The node's former connection is in the list still, unless there is no room. */
static void
accept_standby(World *world, Host *upstream, const Host *standby)
{
	Database   *database = &upstream->database;
	int32_t		former = -1;
	int32_t		count = 0;
	int32_t		i;

	for (i = 0; i < database->report_count; i++)
	{
		if (database->reports[i].node_id != standby->id)
			continue;
		count++;
		if (former < 0 || database->reports[i].connection < database->reports[former].connection)
			former = i;
	}
	if (count > 1 || (count == 1 && one_in(world, 2)))
		drop_report(database, former);
	else if (count == 1)
		world_cover(world, COVER_DATA_TWO_CONNECTIONS);
	if (database->report_count == SIM_CONNECTIONS)
		return;
	database->reports[database->report_count].node_id = standby->id;
	database->reports[database->report_count].connection = standby->database.connection;
	database->reports[database->report_count].incarnation = standby->database.incarnation;
	database->reports[database->report_count++].lsn = 0;
}

/* Only if the rule can change does it matter that time passes between readings. */
static bool
stands_still(World *world, Backend *backend)
{
	if (!world->options.membership)
		return false;
	if (!world->is_quiet && backend->stands_until_ns <= world->now_ns && one_in(world, 16))
		backend->stands_until_ns = world->now_ns + sim_exponential(&world->data_random, world_timeout_ns(world));
	return backend->stands_until_ns > world->now_ns || one_in(world, 3);
}

/* 0 also while the backend has not read all that it needs. */
uint64_t
streams_committed_lsn(World *world, Host *host)
{
	Database   *database = &host->database;
	Backend    *backend = &database->backend;

	if (backend->readings == 0)
	{
		backend->readings++;
		backend->flushed_lsn = world->records[database->flushed].lsn;
	}
	if (stands_still(world, backend))
		return 0;
	if (backend->readings == 1)
	{
		backend->readings++;
		backend->rule = database->rule;
		if (stands_still(world, backend))
			return 0;
	}
	backend->readings = 0;
	return raft_committed_lsn(database->reports, database->report_count, &backend->rule.rule,
							  database->own == 0 ? 0 : world->records[database->own].lsn,
							  backend->flushed_lsn);
}

/* What the newest stream of that incarnation has reported. */
uint64_t
streams_confirmed_lsn(const Host *host, const RaftMessage *ack)
{
	const RaftReport *newest = NULL;

	for (int32_t i = 0; i < host->database.report_count; i++)
	{
		const RaftReport *report = &host->database.reports[i];

		if (report->node_id == ack->from && (newest == NULL || report->connection > newest->connection))
			newest = report;
	}
	return newest != NULL && newest->incarnation == ack->incarnation ? newest->lsn : 0;
}

static void
take_report(Database *database, RaftReport *report, uint64_t lsn)
{
	report->lsn = lsn;
	if (database->had[report->node_id] < lsn)
		database->had[report->node_id] = lsn;
}

/* The host is about to be replaced by another one, and goes on confirming. */
void
streams_leave_running(World *world, Host *host)
{
	Database   *database = &host->database;
	OldStream  *stream = &database->old_stream;

	if (database->upstream == RAFT_NO_NODE || database->confirms.leader != database->upstream ||
		database->confirms.term != world->hosts[database->upstream].database.timeline ||
		database->incarnation != host->view.incarnation)
		return;
	stream->until_ns = world->now_ns + sim_exponential(&world->data_random, 20 * world_timeout_ns(world));
	stream->upstream = database->upstream;
	stream->upstream_life = database->upstream_life;
	stream->connection = database->connection;
}

void
streams_step_old(World *world, Host *host)
{
	const OldStream *stream = &host->database.old_stream;
	Host	   *upstream = &world->hosts[stream->upstream];
	RaftReport *report;

	if (stream->until_ns <= world->now_ns || upstream->database.life != stream->upstream_life ||
		upstream->database.state != DATABASE_PRIMARY)
		return;
	report = find_report(upstream, stream->connection);
	if (report == NULL)
		return;
	world_cover(world, COVER_MEMBERSHIP_OLD_STREAM);
	take_report(&upstream->database, report, world->records[upstream->database.flushed].lsn);
}

void
streams_arrive(World *world, uint32_t index)
{
	ReportOnWay *way = &world->reports[index];
	Host	   *host = &world->hosts[way->to];
	RaftReport *report = NULL;

	if (host->database.life == way->life)
		report = find_report(host, way->report.connection);
	if (report != NULL)
	{
		take_report(&host->database, report, way->report.lsn);
		if (world->hosts[report->node_id].database.connection != report->connection)
			world_cover(world, COVER_DATA_REPORT_OUTLIVED);
	}
	way->next_free = world->report_free;
	world->report_free = index;
}

/* ----------
 * The standby
 * ----------
 */

/*
 * Its leader, mostly.  Without one, whoever there is: the old one, or a standby
 * that may have what it lacks.
 */
static void
connect_to(World *world, Host *host)
{
	Database   *database = &host->database;
	int32_t		id = host->view.leader_id;

	if (id == RAFT_NO_NODE || one_in(world, 8))
		id = (int32_t) sim_below(&world->data_random, (uint64_t) world->count);
	if (id == host->id || !can_serve(&world->hosts[id]) || is_cut(world, host, id))
		return;
	database->upstream = id;
	database->upstream_life = world->hosts[id].database.life;
	database->connection = ++world->connections;
	database->incarnation = host->view.incarnation;
	database->is_astray = one_in(world, 2);
	database->arrival_ns = 0;
	accept_standby(world, &world->hosts[id], host);
}

static bool
is_connected(World *world, Host *host)
{
	Database   *database = &host->database;
	const Host *upstream;

	if (database->upstream == RAFT_NO_NODE)
		return false;
	upstream = &world->hosts[database->upstream];
	if (upstream->database.life == database->upstream_life && can_serve(upstream) &&
		(database->incarnation == host->view.incarnation || !one_in(world, 8)) &&
		!is_cut(world, host, database->upstream) &&
		!sim_chance(&world->data_random, world->options.break_ppm) &&
		(host->view.leader_id == RAFT_NO_NODE ||
		 host->view.leader_id == database->upstream ||
		 !one_in(world, world->options.streams_apart ? 100 : 8)))
		return true;
	database->upstream = RAFT_NO_NODE;
	return false;
}

static uint32_t
current_timeline(const World *world, const Host *upstream)
{
	const Database *database = &upstream->database;

	return database->state == DATABASE_PRIMARY ? database->timeline :
		world->records[database->flushed].timeline;
}

bool
streams_has_diverged(const World *world, const Host *host)
{
	const Database *database = &host->database;
	const Database *upstream;
	uint32_t	replayed = wal_whole(world, database->received);

	if (database->upstream == RAFT_NO_NODE)
		return false;
	upstream = &world->hosts[database->upstream].database;
	return !wal_has(world, upstream->flushed, replayed) &&
		(!wal_has(world, replayed, wal_whole(world, upstream->flushed)) ||
		 (upstream->state == DATABASE_PRIMARY && upstream->own == 0));
}

/* After what a stream goes on: a later timeline may fork before an incomplete record. */
static uint32_t
stream_start(const World *world, const Database *database, uint32_t end)
{
	uint32_t	replayed = wal_whole(world, database->received);

	return !wal_has(world, end, database->received) &&
		world->records[end].timeline > world->records[database->received].timeline &&
		wal_has(world, end, replayed) ? replayed : database->received;
}

/*
 * A standby streams the timeline of the next record that it lacks.  One that has
 * diverged gets its own old one; or, if it was restarted with the new history
 * file, the new one, past the fork.
 */
static uint32_t
stream_timeline(const World *world, const Host *host, const Host *upstream)
{
	const Database *database = &host->database;
	uint32_t	end = upstream->database.flushed;
	uint32_t	start = stream_start(world, database, end);
	uint32_t	lsn = world->records[start].lsn;

	if (!wal_has(world, end, start))
		return database->is_astray ? current_timeline(world, upstream) :
			world->records[database->received].timeline;
	if (start == end)
		return current_timeline(world, upstream);
	return world->records[wal_at(world, end, lsn + 1)].timeline;
}

/* By the history file alone: does the upstream's timeline pass through there? */
static bool
is_on_history(const World *world, const Host *upstream, uint32_t record)
{
	uint32_t	end = upstream->database.flushed;
	uint32_t	lsn = world->records[record].lsn;

	if (lsn > world->records[end].lsn)
		return world->records[record].timeline == current_timeline(world, upstream);
	return world->records[wal_at(world, end, lsn)].timeline ==
		world->records[record].timeline;
}

/* It is connected, and falls behind. */
void
streams_stall(World *world, Host *host)
{
	host->database.stalled_ns = world->now_ns +
		sim_exponential(&world->data_random, 10 * world_timeout_ns(world));
}

static void
receive(World *world, Host *host)
{
	Database   *database = &host->database;
	uint32_t	end = world->hosts[database->upstream].database.flushed;
	uint32_t	start = stream_start(world, database, end);
	uint32_t	lsn = world->records[start].lsn;

	if (sim_chance(&world->data_random, world->options.stall_ppm))
		streams_stall(world, host);
	if (database->stalled_ns > world->now_ns)
		return;
	if (!wal_has(world, end, start))
	{
		if (!streams_has_diverged(world, host))
			world_cover(world, COVER_DATA_AHEAD_OF_LEADER);
		return;
	}
	/* One that is far behind gets more at once. */
	lsn += (world->records[end].lsn - lsn) / 8 +
		(uint32_t) sim_below(&world->data_random, 4);
	if (lsn > world->records[end].lsn)
		lsn = world->records[end].lsn;
	if (lsn > world->records[start].lsn)
		database->received = wal_at(world, end, lsn);
}

/* WAL of a new timeline is on disk, and published, before that is joined. */
void
streams_flush(const World *world, Host *host)
{
	Database   *database = &host->database;
	uint32_t	timeline = world->records[database->flushed].timeline;

	if (!database->is_provisional && world->records[database->received].timeline > timeline)
	{
		database->is_provisional = true;
		database->kept = database->received;
		while (world->records[database->kept].timeline > timeline)
			database->kept = world->records[database->kept].parent;
	}
	database->flushed = database->received;
}

static uint32_t
new_way(World *world)
{
	uint32_t	index = world->report_free;

	if (index != SIM_NO_PACKET)
	{
		world->report_free = world->reports[index].next_free;
		return index;
	}
	index = world->report_room;
	world->report_room = world->report_room * 2 + 64;
	world->reports = realloc(world->reports, world->report_room * sizeof(ReportOnWay));
	if (world->reports == NULL)
		abort();
	for (uint32_t i = world->report_room - 1; i > index; i--)
	{
		world->reports[i].next_free = world->report_free;
		world->report_free = i;
	}
	return index;
}

/* I15: if the node crashed now, it would vote by the mark that is on its disk. */
static void
check_bound(World *world, Host *host, uint32_t confirmed)
{
	const RaftDataMark *mark = &host->disk.confirmed.data_mark;
	RaftPosition position = {world->records[confirmed].timeline, world->records[confirmed].lsn};

	if (!world->claims_over && mark->is_set && raft_is_known(&mark->bound) &&
		raft_compare_positions(&position, &mark->bound) > 0)
		invariants_fail(world, 15, host, "it confirms a record beyond the bound by which it votes");
}

static void
report(World *world, Host *host)
{
	Database   *database = &host->database;
	const Host *upstream = &world->hosts[database->upstream];
	RaftStream	stream = {
		.sender = upstream->id,
		.timeline = stream_timeline(world, host, upstream),
		.is_on_history = is_on_history(world, upstream, database->published)
	};
	uint64_t	delay_ns = sim_exponential(&world->data_random,
										   (uint64_t) world->options.database_us * SIM_US);
	uint32_t	index = new_way(world);
	ReportOnWay *way = &world->reports[index];

	if (stream.is_on_history)
		database->is_provisional = false;
	way->to = database->upstream;
	way->life = database->upstream_life;
	way->report.node_id = host->id;
	way->report.connection = database->connection;
	way->report.lsn = raft_reported_lsn(&database->confirms, &stream,
										world->records[database->published].lsn);

	/* It would count for an incarnation whose votes this one has forgotten. */
	if (database->incarnation != host->disk.confirmed.incarnation && host->disk.content == DISK_RECORD)
		way->report.lsn = 0;
	if (way->report.lsn != 0 && host->oracle.rolled_back &&
		(host->view.term < host->oracle.lost_term ||
		 !wal_has(world, database->published, database->told)))
		oracle_end_claims(world, "an old state came up, and its node reported");
	if (way->report.lsn != 0)
	{
		check_bound(world, host, database->published);
		database->told = wal_whole(world, database->published);
	}
	else
		world_cover(world, stream.is_on_history ? COVER_DATA_REPORT_WITHHELD :
					COVER_DATA_REPORT_OFF_HISTORY);

	/*
	 * A leader would leave such a standby behind, which is not to happen
	 * after faults.
	 */
	if (one_in(world, 16) && !(world->is_quiet && world->options.membership))
		delay_ns += world_timeout_ns(world);
	if (database->arrival_ns < world->now_ns + delay_ns)
		database->arrival_ns = world->now_ns + delay_ns;
	world_schedule(world, database->arrival_ns, EVENT_REPORT, host->place, index);
}

/* A standby's processes do something, each at its own pace. */
void
streams_step(World *world, Host *host)
{
	Database   *database = &host->database;

	if (!is_connected(world, host))
	{
		connect_to(world, host);
		return;
	}
	switch (sim_below(&world->data_random, 8))
	{
		case 0:
		case 1:
		case 2:
			receive(world, host);
			break;
		case 3:
		case 4:
			streams_flush(world, host);
			if (one_in(world, 2))
				database->published = database->flushed;
			break;
		case 5:
			database->published = database->flushed;
			break;
		default:
			report(world, host);
			break;
	}
}
