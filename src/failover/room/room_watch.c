/*-------------------------------------------------------------------------
 *
 * room_watch.c
 *		Watches what a server's writes use up: the space of its volumes, and transaction and multixact
 *		IDs.
 *
 * The ticker of each node has a child, which lives as long as the ticker does, and takes a sample of
 * the volumes whenever it is asked (volumes.c).  Even that can hang, as on NFS, so the ticker never
 * waits for the answer. room_rules.c gives each volume a level:
 *
 *	RAFT_ROOM_LOW		only a warning
 *	RAFT_ROOM_TAKEN		no room, but there would be without the files of the server's own sessions
 *						(session_files.c).  Any role can cause that, on any node, so a primary stays.
 *						Any other lack also has this level for the few samples that it takes to rule
 *						out the sessions.
 *	RAFT_ROOM_NONE		no room, through the host's fault or the size of the database
 *
 * The worst level is sent to the leader in each acknowledgement.  A standby without room is not ready
 * for a failover (report/availability.c), and no switchover goes to it.  Whether a primary without
 * room resigns is decided along with its other faults (pipeline/health_watch.c).
 *
 * On a primary, the ticker also reads how many IDs are left (ids_left.h).  While these or the space
 * for tables are used up, PostgreSQL refuses writes although pg_leader permits them, and
 * "takes_writes" and the history say so.  The server is still presented as the primary, for example to
 * a load balancer, because the repair has to be made there.
 *
 * All results are published, and report/shortage.c puts them into words.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/room/room_rules.h"
#include "failover/room/room_watch.h"
#include "failover/room/volumes.h"
#include "guc_values.h"
#include "internals/ids_left.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/job.h"
#include "process/worker.h"
#include "report/shortage.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

/* The interval between samples while all volumes have enough room, and the interval otherwise. */
#define CALM_INTERVAL_NS	(2 * CLOCK_NS_PER_S)
#define SHORT_INTERVAL_NS	CLOCK_NS_PER_S

/*
 * The remaining IDs are read at most once in this time, even if the ticker is busy.  Reading takes
 * locks that every writing transaction needs.
 */
#define IDS_INTERVAL_NS		(100 * CLOCK_NS_PER_MS)

/* If the child has not answered for this many intervals, the last sample is discarded as too old. */
#define OVERDUE_INTERVALS	10

static Job	job;
static uint64 due_ns = 0;
static uint64 asked_ns = 0;		/* when the awaited sample was requested; 0:
								 * none is awaited */
static int	waited_intervals = 0;

/* When the free space, and the remaining IDs, were last found sufficient for writes; 0: never. */
static uint64 had_space_ns = 0;
static uint64 had_ids_ns = 0;

static uint64 accepted_until_ns = PG_UINT64_MAX;

/*
 * The main function of a child process: measures the free space of the server's volumes and sends the
 * result, each time that its parent sends a byte.
 */
static void
run_child(int socket, const void *argument)
{
	MemoryContext context = AllocSetContextCreate(TopMemoryContext, "pg_leader room", ALLOCSET_DEFAULT_SIZES);
	VolumeList	volumes;
	char		request;

	MemoryContextSwitchTo(context);
	while (child_process_receive(socket, &request, sizeof(request)))
	{
		volumes_measure(&volumes);
		if (!child_process_send(socket, &volumes, sizeof(volumes)))
			return;
		MemoryContextReset(context);
	}
}

/*
 * An exit callback: ends and reaps the child process that measures free disk space.  It does not wait
 * for a child whose answer is overdue.
 */
static void
end_child(int code, Datum argument)
{
	job_end(&job, waited_intervals > 0 ? asked_ns : clock_now_ns());
}

/*
 * Asks the child process for a new sample of the free disk space, and first starts the child if
 * necessary.  If the last request is still unanswered, it only counts another interval of waiting.  A
 * failure to start the child needs no handling: the sample becomes overdue, and the node's status
 * reports that.
 */
static void
ask_child(uint64 now_ns)
{
	const ChildPlan plan = {.title = "room",.end = CHILD_ENDS_AT_ONCE,.run = run_child};
	static bool ends_at_exit = false;

	if (!ends_at_exit)
		on_proc_exit(end_child, (Datum) 0);
	ends_at_exit = true;

	if (asked_ns != 0)
		waited_intervals++;
	if (job.is_running ? asked_ns == 0 : job_is_idle(&job) && job_start(&job, &plan))
		(void) child_process_send(job.socket, "", 1);
	if (asked_ns == 0)
		asked_ns = now_ns;
}

/*
 * Copies the child process's sample of the free disk space to *room if it has arrived.  If a volume is
 * short of room, the next sample is taken sooner.
 */
static void
take_answer(RoomReport *room)
{
	static const IdsLeft unknown_ids = {0};
	VolumeList	volumes;
	JobStatus	job_status = job_receive(&job, &volumes, sizeof(volumes));

	if (job_status == JOB_HAS_ENDED)
		job_stop(&job);
	if (job_status != JOB_HAS_REPORTED)
		return;
	room->volumes = volumes;
	room->unanswered_ns = 0;
	if (!room_rules_refuses_writes(&volumes, &unknown_ids))
		had_space_ns = asked_ns;
	if (room_rules_node_level(&volumes, false) != RAFT_ROOM_ENOUGH)
		due_ns = Min(due_ns, asked_ns + SHORT_INTERVAL_NS);
	asked_ns = 0;
	waited_intervals = 0;
}

/*
 * Updates *ids with the numbers of remaining transaction and multixact IDs, at most once in
 * IDS_INTERVAL_NS, and notes the time if they allow writes.
 */
static void
read_ids(IdsLeft *ids, uint64 now_ns)
{
	static const VolumeList no_volumes = {0};
	static uint64 read_ns = 0;

	if ((ids->is_known && now_ns - read_ns < IDS_INTERVAL_NS) || !ids_left_read(ids))
		return;
	read_ns = now_ns;
	if (ids->is_known && !room_rules_refuses_writes(&no_volumes, ids))
		had_ids_ns = now_ns;
}

/*
 * Updates accepted_until_ns, the time until which PostgreSQL could accept writes.  If it refuses them
 * now, for lack of disk space or of transaction or multixact IDs, that began at some time after the
 * last measurement that was good.  The earliest possible time is used, so that the cluster's history
 * never understates the time without writes.
 */
static void
judge_writes(const RoomReport *room)
{
	if (had_ids_ns == 0 || room_rules_refuses_writes(&room->volumes, &room->ids))
		accepted_until_ns = Min(had_space_ns, had_ids_ns);
	else
		accepted_until_ns = PG_UINT64_MAX;
}

/*
 * Logs a change of the node's level of free space.  A user can make the level change with each sample,
 * so each level of shortage is logged at most once a minute.
 */
static void
log_level(const RoomReport *room, RaftRoom level, uint64 now_ns)
{
	static RaftRoom logged = RAFT_ROOM_ENOUGH;
	static LogLimit limits[RAFT_ROOM_NONE + 1];
	uint64		suppressed;

	if (level == RAFT_ROOM_UNTOLD || level == logged)
		return;
	if (level == RAFT_ROOM_ENOUGH)
		ereport(LOG,
				(errmsg("node %d has enough disk space again", guc_node_id)));
	else if (worker_may_log(&limits[level], now_ns, &suppressed))
	{
		Findings	findings = {0};

		shortage_describe_volumes(&findings, &room->volumes, guc_node_id);
		ereport(LOG,
				(errcode(ERRCODE_DISK_FULL),
				 errmsg("node %d is short of disk space", guc_node_id),
				 errdetail("Its note says: %s.", findings_note(&findings))));
	}
	else
		return;
	logged = level;
}

void
room_watch(PublishedState *next)
{
	RoomReport *room = &next->room;
	uint64		now_ns = clock_now_ns();
	RaftRoom	level;

	if (job.is_running && asked_ns != 0)
		take_answer(room);
	if (now_ns >= due_ns)
	{
		ask_child(now_ns);
		due_ns = now_ns + (waited_intervals > 0 ? SHORT_INTERVAL_NS : CALM_INTERVAL_NS);
	}
	if (waited_intervals >= OVERDUE_INTERVALS)
	{
		room->volumes.count = 0;
		room->unanswered_ns = asked_ns;
	}
	if (guc_failover)
		read_ids(&room->ids, now_ns);
	judge_writes(room);

	level = room_rules_node_level(&room->volumes, next->room_errno == 0);
	peer_status_set_room(&shared_state->failover.status_table, guc_node_id, level);
	log_level(room, level, now_ns);
}

uint64
room_watch_accepted_until_ns(void)
{
	return accepted_until_ns;
}

/*
 * Returns whether PostgreSQL refuses writes for lack of space or of transaction or multixact IDs.  The
 * space is taken from the last sample of the ticker process.  The IDs are read afresh if possible,
 * because a promotion may have finished since the ticker last read them.
 */
bool
room_watch_refuses_writes(void)
{
	PublishedState *published = palloc(sizeof(*published));
	bool		refuses;

	(void) shared_state_read(published);
	(void) ids_left_read(&published->room.ids);
	refuses = room_rules_refuses_writes(&published->room.volumes, &published->room.ids);
	pfree(published);
	return refuses;
}
