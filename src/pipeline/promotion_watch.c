/*-------------------------------------------------------------------------
 *
 * promotion_watch.c
 *		Tells the core when a leader that takes no writes yet makes progress.
 *
 * Runs in the ticker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "clock.h"
#include "compat.h"
#include "config.h"
#include "failover/conninfo.h"
#include "failover/walsenders.h"
#include "pipeline/promotion_watch.h"
#include "shared/shared_state.h"
#include "utils/backend_status.h"
#include "utils/timestamp.h"

#define PROMOTION_TIMEOUT_S		60

/* Lets tests do without a wait of minutes. */
#define TEST_TIMEOUT_VARIABLE	"PG_LEADER_TEST_PROMOTION_TIMEOUT"

#define LOOK_INTERVAL_NS		CLOCK_NS_PER_S

/* A rejoin that fails again and again has no connection of this age. */
#define LEAST_REJOIN_AGE_MS		2000

/* How far things have come in one leadership. */
typedef struct Promotion
{
	uint64		term;
	uint64		looked_ns;
	uint64		progress_ns;	/* of the life cycle */
	XLogRecPtr	goal;			/* what standbys need; 0: not promoted yet */
	XLogRecPtr	sent[RAFT_MAX_NODES];
	XLogRecPtr	reported[RAFT_MAX_NODES];
} Promotion;

static Promotion promotion;

uint64
promotion_timeout_ns(void)
{
	const char *text = getenv(TEST_TIMEOUT_VARIABLE);
	long		seconds = text != NULL ? strtol(text, NULL, 10) : 0;

	return (seconds > 0 && seconds < PROMOTION_TIMEOUT_S ? seconds : PROMOTION_TIMEOUT_S) * CLOCK_NS_PER_S;
}

/* A standby that gets the same WAL over and over makes no progress. */
static bool
advances(uint64 *furthest, uint64 position)
{
	if (position <= *furthest)
		return false;
	*furthest = position;
	return true;
}

/*
 * A standby with marked data reports only its bound, hence also what was sent.  WAL
 * beyond the goal does not count, as a checkpoint or a vacuum can add to it for ever.
 */
static bool
standbys_advance(const Drive *drive)
{
	bool		any = false;

	for (int32 id = 0; id < config_peers.count; id++)
	{
		RaftPeerView peer;

		if (id == config_node_id || !raft_peer_view(drive->node, id, &peer))
			continue;
		if (advances(&promotion.sent[id], Min(walsenders_sent_to(id), promotion.goal)))
			any = true;
		if (advances(&promotion.reported[id], Min(peer.position.lsn, promotion.goal)))
			any = true;
	}
	return any;
}

/* The server of such a node does not run, so only its connection tells of it. */
static bool
serves_rejoin(void)
{
	TimestampTz now = GetCurrentTimestamp();
	int			count = pgstat_fetch_stat_numbackends();
	bool		found = false;

	for (int i = 1; i <= count && !found; i++)
	{
		const PgBackendStatus *status = &pgstat_get_local_beentry_by_index(i)->backendStatus;

		found = strcmp(status->st_appname, REJOIN_APPLICATION_NAME) == 0 &&
			TimestampDifferenceExceeds(status->st_proc_start_timestamp, now, LEAST_REJOIN_AGE_MS);
	}
	pgstat_clear_backend_activity_snapshot();
	return found;
}

static bool
has_progressed(const Drive *drive)
{
	if (RecoveryInProgress())
		return advances(&promotion.progress_ns, lifecycle_read().progress_ns);
	if (promotion.goal == InvalidXLogRecPtr)
	{
		promotion.goal = GetFlushRecPtr(NULL);
		return true;
	}
	return standbys_advance(drive) || serves_rejoin();
}

void
promotion_watch(Drive *drive, DatabaseCarryOut carry_out)
{
	const RaftView *view = &drive->view;
	RaftInput	input = {RAFT_INPUT_PROGRESS};
	uint64		now_ns = clock_now_ns();

	if (view->role != RAFT_LEADER || view->data.state == RAFT_DATA_PRIMARY)
		return;
	if (promotion.term != view->term)
		promotion = (Promotion)
	{
		.term = view->term,.looked_ns = now_ns
	};
	if (now_ns - promotion.looked_ns < LOOK_INTERVAL_NS)
		return;
	promotion.looked_ns = now_ns;
	if (!has_progressed(drive))
		return;
	(void) drive_feed(drive, &input);
	carry_out();
}
