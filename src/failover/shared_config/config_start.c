/*-------------------------------------------------------------------------
 *
 * config_start.c
 *		Decides whether a server start with new shared settings has succeeded.
 *
 * Such a start is good only when the node takes part in the cluster again: it is the primary or
 * streams from it, and it admits sessions.  A start fails if the postmaster exits
 * (lifecycle/startup.c), if the server keeps crashing, or if the node is held up for some time by
 * something that does not depend on other nodes.  Time in which it waits for other nodes does not
 * count, so a node that starts alone keeps its values for as long as that takes.
 *
 * This code does not ask which value is at fault, or whether any is.  The node restarts with earlier
 * values (config_files.c), and that start is judged in the same way.  If it fails too, the new values
 * were not the cause, and are put back.
 *
 * A fault that ends between the two starts would be blamed on the values.  So a failure of recovery or
 * of sessions does not count against them while a disk is full, and neither does the first crash, as
 * somebody may have killed a process.  Nor does any crash of a server that has served, even if its start
 * has no verdict yet, because a client can crash it with any values.
 *
 * The postmaster and the failover worker run this.  The worker's child (config_apply.c) tries the
 * logins, and writes the files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/room/room_rules.h"
#include "failover/room/volumes.h"
#include "failover/shared_config/config_files.h"
#include "failover/shared_config/config_start.h"
#include "failover/wal/position.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "storage/ipc.h"

/*
 * A start has failed after FAULT_LIMIT_S if something does not work at all, and after STALL_LIMIT_S if
 * something may just be slow.
 */
#define FAULT_LIMIT_S		15
#define STALL_LIMIT_S		45

/*
 * A longer gap between two calls of config_start_judge() counts as only this long, since it means that
 * the whole host was paused.
 */
#define LONGEST_TURN_NS		(2 * CLOCK_NS_PER_S)

/* This environment variable carries the number of consecutive crashes across a restart in place. */
#define CRASHES_VARIABLE	"PG_LEADER_CRASHES"
#define MOST_CRASHES		5

/* A reason why the node does not take part in the cluster, and for how long it is tolerated. */
typedef struct Holdup
{
	const char *detail;
	int			limit_s;
} Holdup;

static const Holdup no_workers = {"The workers of pg_leader do not run.", FAULT_LIMIT_S};
static const Holdup no_sessions = {"The server admits no session.", FAULT_LIMIT_S};
static const Holdup no_standbys = {"The server admits no standby.", FAULT_LIMIT_S};
static const Holdup no_replay = {"Its recovery makes no progress.", STALL_LIMIT_S};
static const Holdup no_stream = {"It does not stream, although the primary admits it.", STALL_LIMIT_S};

/*
 * True if this start has to be judged, because it uses new shared settings or a fallback.  The
 * postmaster sets it, and the failover worker inherits it.
 */
static bool is_on_trial = false;

/* True if it uses a fallback.  A full disk is no excuse then, because only a failure puts the new settings back. */
static bool is_fallback = false;

/* How the server has ended, if its start had no verdict: after it had served, or by a crash before that. */
static bool has_served = false;
static bool has_crashed = false;

/* ----------
 * The postmaster
 * ----------
 */

void
config_start_begin(void)
{
	is_fallback = config_files_has_fallen_back();
	is_on_trial = config_files_is_first_start() || is_fallback;
}

/*
 * Returns whether the server has passed a test login, and is open for writes or has streamed.  The state
 * alone does not tell, because a value may make each session crash.
 */
static bool
is_proven(const Lifecycle *life)
{
	return life->has_admitted_session &&
		((lifecycle_states[life->state].gates & GATE_WRITE) != 0 ||
		 life->state == SERVER_STREAMING || life->streamed_ns != 0);
}

/*
 * The postmaster's callback for the end of shared memory: notes a crash if this start with new shared
 * settings had not been judged good or bad yet, the server had not served, and it was not stopping on
 * purpose.  It reads without the lock, because a killed process may have been holding that.
 */
static void
observe_end(int code, Datum argument)
{
	const Lifecycle *life = &shared_state->lifecycle;
	bool		is_open = is_on_trial && !life->is_start_judged;

	if (MyProcPid != PostmasterPid)
		return;
	has_served = is_open && is_proven(life);
	has_crashed = is_open && !has_served && !lifecycle_states[life->state].is_final;
}

void
config_start_watch_crashes(void)
{
	on_shmem_exit(observe_end, (Datum) 0);
}

bool
config_start_has_failed(void)
{
	/* Values that have arrived meanwhile have not been tried. */
	return has_crashed && config_files_are_as_at_start();
}

/* Returns how many starts in a row have crashed, including this one. */
static long
count_crashes(void)
{
	const char *former = getenv(CRASHES_VARIABLE);

	return !has_crashed ? 0 : former != NULL ? strtol(former, NULL, 10) + 1 : 1;
}

/* Returns whether a full disk may have made this start fail, and if so, logs that. */
static bool
is_excused(void)
{
	if (is_fallback || !volumes_any_is_full())
		return false;
	ereport(LOG,
			(errmsg("the server keeps its values of the shared configuration, because a disk is full")));
	return true;
}

void
config_start_before_restart(void)
{
	long		crashes = has_crashed && is_excused() ? 0 : count_crashes();

	if (crashes == MOST_CRASHES)
		(void) config_files_fall_back();
	(void) setenv(CRASHES_VARIABLE, psprintf("%ld", crashes % MOST_CRASHES), 1);
}

bool
config_start_prepare_retry(bool has_begun_recovery)
{
	if (has_served || (has_begun_recovery && is_excused()))
		return false;
	if (count_crashes() != 1 || setenv(CRASHES_VARIABLE, "1", 1) != 0)
	{
		(void) setenv(CRASHES_VARIABLE, "0", 1);
		return config_files_fall_back();
	}
	ereport(LOG,
			(errmsg("the server tries its values of the shared configuration once more")));
	return true;
}

/* ----------
 * The failover worker
 * ----------
 */

bool
config_start_is_open(const Turn *turn)
{
	return is_on_trial && !turn->life.is_start_judged;
}

/*
 * Returns whether the node takes part in the cluster: it admits sessions, and is the primary or a
 * streaming standby.  A standby also has to admit a replication login, which it will need once it is
 * promoted.  A primary need not, because its walsenders may all be in use.
 */
static bool
takes_part(const Turn *turn, const StartLogins *logins)
{
	return logins->session == PROBE_WORKS &&
		(turn->life.state == SERVER_PRIMARY ||
		 (turn->life.state == SERVER_STREAMING && logins->replication == PROBE_WORKS));
}

/*
 * Returns whether there is a problem with resolving the nodes' addresses.  That is not blamed on new
 * settings that the server has started with, because at boot the network may come up after the server.
 */
static bool
lacks_address(void)
{
	KnownAddresses *addresses = palloc0(sizeof(KnownAddresses));
	uint64		changes = 0;

	return shared_state_read_addresses(&changes, addresses) && addresses->note[0] != '\0';
}

static bool
has_full_disk(const VolumeList *volumes)
{
	for (int i = 0; i < volumes->count; i++)
	{
		if (room_rules_volume_level(&volumes->items[i]) >= RAFT_ROOM_TAKEN)
			return true;
	}
	return false;
}

/*
 * Returns what keeps this node from taking part in the cluster.  Returns NULL if the node is making
 * progress, or is waiting for other nodes or for disk space.
 */
static const Holdup *
find_holdup(const Turn *turn, const StartLogins *logins)
{
	static uint64 known_progress_ns = 0;
	bool		advances = turn->life.progress_ns != known_progress_ns;

	known_progress_ns = turn->life.progress_ns;
	if (lacks_address())
		return NULL;
	if (!shared_state_is_live(&turn->published))
		return &no_workers;
	if (!is_fallback && has_full_disk(&turn->published.room.volumes))
		return NULL;
	if (logins->session == PROBE_FAILS)
		return &no_sessions;
	if (logins->replication == PROBE_FAILS && turn->life.state != SERVER_READ_ONLY)
		return &no_standbys;
	if (advances)
		return NULL;

	/*
	 * Recovery counts as stalled only during replay.  Before replay, all
	 * files are synced, which shows no progress; after it, a walreceiver
	 * runs, and the node waits for the primary.
	 */
	if (turn->life.state == SERVER_RECOVERING)
		return GetXLogReplayRecPtr(NULL) != InvalidXLogRecPtr && position_receiver_pid() == 0 ? &no_replay : NULL;
	return turn->life.state == SERVER_CATCHING_UP && logins->primary == PROBE_WORKS ? &no_stream : NULL;
}

StartVerdict
config_start_judge(const Turn *turn, const StartLogins *logins)
{
	static uint64 former_ns = 0;
	static double used = 0;		/* fraction of the tolerated time that the
								 * holdup has lasted */
	static bool is_logged = false;
	uint64		turn_ns = Min(turn->now_ns - former_ns, LONGEST_TURN_NS);
	const Holdup *holdup;

	if (takes_part(turn, logins))
		return START_GOOD;
	holdup = find_holdup(turn, logins);
	former_ns = turn->now_ns;
	used = holdup == NULL ? 0 : used + (double) turn_ns / CLOCK_NS_PER_S / holdup->limit_s;
	if (holdup == NULL || used < 1)
		return START_UNDECIDED;
	if (!is_logged)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("this node has not taken part in the cluster since it started with other shared values"),
				 errdetail_internal("%s", holdup->detail)));
	is_logged = true;
	return START_FAILED;
}
