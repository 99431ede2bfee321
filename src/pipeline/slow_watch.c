/*-------------------------------------------------------------------------
 *
 * slow_watch.c
 *		Reports what is slow on a primary: its volumes, its commits and its sessions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "failover/health/health_words.h"
#include "guc_values.h"
#include "pipeline/slow_watch.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* A standby is silent if it has acknowledged no heartbeat for this long, and for two of their intervals. */
#define SILENT_NS		CLOCK_NS_PER_S

static Slowness slowness;
static SlowLink links[RAFT_MAX_NODES];

/* By node: the syncs of its state file are slow, as it reports without being asked. */
static bool has_slow_syncs[RAFT_MAX_NODES];

void
slow_watch_count(const RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		links[message->to].sent++;
}

void
slow_watch_learn(const RaftMessage *message)
{
	if (message->type != RAFT_MESSAGE_HEARTBEAT_ACK)
		return;
	links[message->from].answered++;
	has_slow_syncs[message->from] = message->storage_ns >= SLOWNESS_NS;
}

/* Notes in the sample whether each commit has to wait for a standby whose link, or whose disk, is slow. */
static void
judge_standbys(const Drive *drive, SlownessSample *sample, uint64 step_ns)
{
	int			needed = guc_commit_quorum ? members_confirmations_needed() : 0;
	uint64		silent_ns = SILENT_NS + 2 * drive->view.timings.heartbeat_interval_ns;
	int			standbys = 0;
	int			slow_links = 0;
	int			slow_disks = 0;
	RaftPeerView peer;

	for (int32 id = 0; raft_peer_view(drive->node, id, &peer); id++)
	{
		bool		is_silent = peer.data_state != RAFT_DATA_STANDBY || peer.acknowledged_ns == 0 ||
		clock_elapsed_ns(peer.acknowledged_ns, sample->now_ns) >= silent_ns;
		bool		has_slow_link = slowness_judge_link(&links[id], peer.round_trip_ns, is_silent, step_ns);

		if (id == guc_node_id || is_silent || members_role(id) != RAFT_NODE_VOTER)
			continue;
		standbys++;
		slow_links += has_slow_link;
		slow_disks += has_slow_syncs[id];
	}
	sample->is_slow[SLOW_LINKS] = standbys >= needed && standbys - slow_links < needed;
	sample->is_slow[SLOW_STANDBYS] = standbys >= needed && standbys - slow_disks < needed;
}

/* Logs a finding when it appears, but at most once a minute. */
static void
log_appearance(const char *sentence, bool *was_shown, LogLimit *limit, uint64 now_ns)
{
	uint64		suppressed;

	if (sentence[0] != '\0' && !*was_shown && worker_may_log(limit, now_ns, &suppressed))
		ereport(LOG,
				(errmsg("node %d serves clients slowly", guc_node_id),
				 errdetail("%s", sentence)));
	*was_shown = sentence[0] != '\0';
}

void
slow_watch(const Drive *drive, const HealthProbes *probes, bool has_trouble, uint64 limit_ns)
{
	static bool was_shown[3];
	static LogLimit limits[3];
	const SlowVolumes *volumes = &probes->disk->slow;
	uint64		now_ns = probes->health.last.now_ns;
	SlownessSample sample = {now_ns, probes->committing, probes->health.last.commits};
	PostedNote	service = {FINDING_COMMITS_SLOW};
	const char *slow_volumes = has_trouble ? "" : health_words_volumes(volumes, now_ns);
	HealthStandstill awaited = health_standstill(&probes->health);
	PostedNote	standstill = {
		awaited == STANDSTILL_WAL ? FINDING_COMMITS_STALLED : FINDING_SESSIONS_WAITING, health_words_standstill(awaited)
	};
	SlowCause	cause;

	judge_standbys(drive, &sample, slowness.last.now_ns == 0 ? 0 : now_ns - slowness.last.now_ns);
	sample.is_slow[SLOW_WAL_DISK] = slowness_write_ms(volumes, XLOGDIR, now_ns) != 0;
	sample.is_slow[SLOW_STARTS] = probes->session.starts_slowly;
	sample.is_slow[SLOW_LOG] = probes->session.logs_slowly;
	cause = slowness_observe(&slowness, &sample, limit_ns);

	if (cause >= SLOW_STARTS)
		service.code = FINDING_SESSIONS_SLOW;
	service.text = has_trouble ? "" : health_words_slowness(&slowness, cause, volumes);
	failover_note_post(NOTE_SLOW_SERVICE, service);
	failover_note_set(NOTE_SLOW_VOLUMES, slow_volumes);
	failover_note_post(NOTE_STANDSTILL, standstill);
	log_appearance(service.text, &was_shown[0], &limits[0], now_ns);
	log_appearance(slow_volumes, &was_shown[1], &limits[1], now_ns);
	log_appearance(standstill.text, &was_shown[2], &limits[2], now_ns);
}

void
slow_watch_reset(void)
{
	memset(&slowness, 0, sizeof(slowness));
	memset(links, 0, sizeof(links));
	failover_note_set(NOTE_SLOW_SERVICE, "");
	failover_note_set(NOTE_SLOW_VOLUMES, "");
	failover_note_set(NOTE_STANDSTILL, "");
}
