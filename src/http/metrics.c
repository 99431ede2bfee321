/*-------------------------------------------------------------------------
 *
 * metrics.c
 *		Writes the response to /metrics, in the text format of Prometheus.
 *
 * A value that is unknown, or does not apply to this node, gets no series, because a zero would look
 * healthy. docs/reference/http.md lists the metrics, and a test compares that list with the output.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "access/xlog.h"
#include "common/string.h"
#include "failover/fetch/archive_restore.h"
#include "failover/rejoin/rejoin_counts.h"
#include "failover/slots/slot_table.h"
#include "guc_values.h"
#include "http/documents.h"
#include "http/metrics.h"
#include "internals/server_slot.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "report/node_names.h"
#include "report/shortage.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "shared/statistics.h"
#include "sql/sql_findings.h"
#include "sql/sql_readiness.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

/* ----------
 * The text format
 *
 * Each series has the labels "scope" and "name".  A metric whose name ends with "_total"
 * is a counter, and any other a gauge.
 * ----------
 */

typedef struct SeriesWriter
{
	StringInfo	text;
	StringInfoData labels;		/* the labels that all series have */
	const char *metric;			/* the name given to series_begin() */
	const char *help;			/* its help text; NULL once that has been
								 * written */
} SeriesWriter;

/*
 * Appends label="text", with the text escaped.  Bytes outside ASCII become question marks, because
 * Prometheus rejects a whole scrape for one byte that is not valid UTF-8.
 */
static void
append_label(StringInfo out, const char *label, const char *text)
{
	appendStringInfo(out, "%s=\"", label);
	for (; *text != '\0'; text++)
	{
		if (*text == '\\' || *text == '"' || *text == '\n')
			appendStringInfoChar(out, '\\');
		appendStringInfoChar(out, *text == '\n' ? 'n' : IS_HIGHBIT_SET(*text) ? '?' : *text);
	}
	appendStringInfoChar(out, '"');
}

static void
series_init(SeriesWriter *writer, StringInfo text, const char *scope, const char *name)
{
	writer->text = text;
	writer->metric = writer->help = NULL;
	initStringInfo(&writer->labels);
	append_label(&writer->labels, "scope", scope);
	appendStringInfoChar(&writer->labels, ',');
	append_label(&writer->labels, "name", name);
}

/*
 * Begins a metric that has one series for each value of a further label; series_add_labeled() adds
 * them.  Nothing is written for a metric that gets no series.
 */
static void
series_begin(SeriesWriter *writer, const char *metric, const char *help)
{
	writer->metric = metric;
	writer->help = help;
}

/*
 * Appends one series of the current metric, preceded by the metric's HELP and TYPE if it is the first.
 * "label" may be NULL.
 */
static void
series_add_labeled(SeriesWriter *writer, const char *label, const char *text, double value)
{
	StringInfo	out = writer->text;

	if (writer->help != NULL)
		appendStringInfo(out, "# HELP %s %s\n# TYPE %s %s\n", writer->metric, writer->help, writer->metric,
						 pg_str_endswith(writer->metric, "_total") ? "counter" : "gauge");
	writer->help = NULL;
	appendStringInfo(out, "%s{%s", writer->metric, writer->labels.data);
	if (label != NULL)
	{
		appendStringInfoChar(out, ',');
		append_label(out, label, text);
	}

	/* Sixteen digits suffice for every integer that a double holds exactly. */
	appendStringInfo(out, "} %.16g\n", value);
}

/* Appends a metric that has a single series. */
static void
series_write(SeriesWriter *writer, const char *metric, const char *help, double value)
{
	series_begin(writer, metric, help);
	series_add_labeled(writer, NULL, NULL, value);
}

static double
seconds(uint64 ns)
{
	return (double) ns / CLOCK_NS_PER_S;
}

/* ----------
 * Patroni's series, for alerts and dashboards that were written for Patroni
 *
 * As with Patroni, all of these are always present, and 0 stands for "does not apply".
 * ----------
 */

/* Values of patroni_postgres_state. */
#define STATE_CREATING_REPLICA	4
#define STATE_RUNNING			5
#define STATE_STARTING			6
#define STATE_STOPPING			11

static double
unix_time(TimestampTz time)
{
	return time == 0 ? 0 :
		(double) time / USECS_PER_SEC + (double) (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * SECS_PER_DAY;
}

/* Returns PATRONI_VERSION as a number with two digits for each part, such as 40100 for 4.1.0. */
static long
patroni_version_number(void)
{
	char	   *rest;
	long		number = strtol(PATRONI_VERSION, &rest, 10);

	while (*rest == '.')
		number = 100 * number + strtol(rest + 1, &rest, 10);
	return number;
}

static int
postgres_state(const NodeStatus *status)
{
	if (status->state == SERVER_CLONING)
		return STATE_CREATING_REPLICA;
	return status->is_stopping ? STATE_STOPPING : status->is_running ? STATE_RUNNING : STATE_STARTING;
}

static void
write_server(SeriesWriter *out, const NodeStatus *status)
{
	series_write(out, "patroni_version", "The release of Patroni whose interface this is.", patroni_version_number());
	series_write(out, "patroni_postgres_running", "Whether the server accepts connections.", status->is_running);
	series_write(out, "patroni_postgres_state", "4: cloning, 5: running, 6: starting, 11: stopping.",
				 postgres_state(status));
	series_write(out, "patroni_postgres_server_version", "The value of server_version_num.",
				 strtol(GetConfigOption("server_version_num", false, false), NULL, 10));
	series_write(out, "patroni_postmaster_start_time", "Unix time of the server's start.",
				 status->published == NULL ? 0 : unix_time(PgStartTime));
	series_write(out, "patroni_pending_restart", "Whether a changed setting needs a restart.", status->pending_restart);
}

static void
write_patroni_role(SeriesWriter *out, const NodeStatus *status)
{
	bool		may_lead = status->is_live && members_role(guc_node_id) == RAFT_NODE_VOTER;

	series_write(out, "patroni_primary", "Whether this server is the primary.", status->is_primary);
	series_write(out, "patroni_master", "The name of patroni_primary before Patroni 4.", status->is_primary);
	series_write(out, "patroni_replica", "Whether this server is a standby.", status->in_recovery);
	series_write(out, "patroni_sync_standby", "Whether every commit waits for this standby.", status->is_sync);
	series_write(out, "patroni_quorum_standby", "Whether this standby is one of several that can confirm a commit.",
				 status->is_quorum && !status->is_sync);
	series_write(out, "patroni_failover_priority", "The value of pg_leader.priority, for a voter.",
				 may_lead ? status->published->raft.timings.priority : 0);
	series_write(out, "patroni_cluster_unlocked", "Whether this node knows no acting leader.",
				 status->leader_id == RAFT_NO_NODE);
	series_write(out, "patroni_dcs_last_seen", "Unix time at which this node last knew a leader.",
				 unix_time(status->leader_seen_at));
	series_write(out, "patroni_is_paused", "Whether automatic failover is paused.", status->is_paused);

	/*
	 * These are constant, but must exist.  Without patroni_standby_leader,
	 * the usual alert for a cluster without a leader would never fire.
	 */
	series_write(out, "patroni_standby_leader", "Always 0: there are no standby clusters.", 0);
	series_write(out, "patroni_failsafe_mode_is_active", "Always 0: there is no failsafe mode.", 0);
	series_write(out, "patroni_failsafe_mode_enabled", "Always 0: there is no failsafe mode.", 0);
	series_write(out, "patroni_failsafe_member", "Always 0: there is no failsafe mode.", 0);
}

/*
 * Writes Patroni's series on the WAL's timeline and positions.  A witness, which only votes,
 * reports 0, because its WAL is not that of the cluster's database.
 */
static void
write_wal(SeriesWriter *out, const NodeStatus *status)
{
	series_write(out, "patroni_postgres_timeline", "This server's timeline.", guc_witness ? 0 : status->timeline);
	series_write(out, "patroni_xlog_location", "End of a primary's WAL.",
				 guc_witness || status->in_recovery ? 0 : status->lsn);
	series_write(out, "patroni_xlog_received_location", "End of a standby's WAL.",
				 status->in_recovery ? status->lsn : 0);
	series_write(out, "patroni_xlog_replayed_location", "End of the WAL that a standby has replayed.",
				 status->replayed_lsn);
	series_write(out, "patroni_xlog_replayed_timestamp",
				 "Unix time of the last transaction that a standby has replayed.",
				 unix_time(status->replayed_at));
	series_write(out, "patroni_xlog_paused", "Whether replay is paused.", status->is_replay_paused);
	series_write(out, "patroni_postgres_streaming", "Whether this standby streams from the leader.",
				 status->is_streaming);
	series_write(out, "patroni_postgres_in_archive_recovery", "Whether it does not, and has a restore_command.",
				 status->in_recovery && !status->is_streaming && archive_restore_is_configured());
}

static void
write_patroni(SeriesWriter *out, const NodeStatus *status)
{
	write_server(out, status);
	write_patroni_role(out, status);
	write_wal(out, status);
}

/* ----------
 * Series that are also available without shared memory
 * ----------
 */

static void
write_role(SeriesWriter *out, const NodeStatus *status)
{
	const char *name = node_names_get(guc_node_id);

	/*
	 * The name is no label of the other series, because renaming a node would
	 * then interrupt them all.
	 */
	series_begin(out, "pg_leader_node_info", "Always 1; the label has the name of this node.");
	series_add_labeled(out, "node", name[0] != '\0' ? name : status->name, 1);
	series_begin(out, "pg_leader_build_info", "Always 1; the label has the version of pg_leader.");
	series_add_labeled(out, "version", status->version, 1);
	series_write(out, "pg_leader_is_leader", "Whether this node holds the leader lease.", status->is_leader);
	if (!guc_failover)
		return;
	series_write(out, "pg_leader_takes_writes", "Whether this server accepts writes.",
				 status->is_primary && !status->is_refusing);
	series_begin(out, "pg_leader_server_state", "Whether this server is in that state.");
	for (ServerState state = 0; state < SERVER_STATES; state++)
		series_add_labeled(out, "state", lifecycle_states[state].name, state == status->state);
}

static void
write_rejoins(SeriesWriter *out, const NodeStatus *status)
{
	/*
	 * Without shared memory, this is a child that answers HTTP while the
	 * postmaster rewinds or clones the data directory.  Read the counts of
	 * such rejoins again, since the postmaster may have updated them after
	 * the fork.
	 */
	if (status->published == NULL)
		rejoin_counts_load();
	series_begin(out, "pg_leader_rejoins_total", "Completed rewinds and clones of this node.");
	series_add_labeled(out, "method", "rewind", rejoin_counts_get(OUTCOME_REWOUND));
	series_add_labeled(out, "method", "clone", rejoin_counts_get(OUTCOME_CLONED));
	series_write(out, "pg_leader_rejoin_failures_total", "Attempts to rejoin that left this node unable to follow.",
				 rejoin_counts_get(OUTCOME_FAILED));
}

/* ----------
 * Elections
 * ----------
 */

static void
write_findings(SeriesWriter *out, const Findings *findings)
{
	int			counts[FINDING_CODES] = {0};

	for (int i = 0; i < findings->count; i++)
		counts[findings->items[i].code]++;
	series_begin(out, "pg_leader_findings", "The number of this node's findings with that code.");
	for (int code = 0; code < FINDING_SERVER_CODES; code++)
		series_add_labeled(out, "code", finding_kinds[code].name, counts[code]);
}

static void
write_cluster(SeriesWriter *out, const NodeStatus *status)
{
	const PublishedState *published = status->published;
	Findings	findings = sql_findings_gather(published, status->is_live, status->now_ns);

	if (published->valid)
		series_write(out, "pg_leader_term", "This node's term.", published->raft.term);
	series_write(out, "pg_leader_has_leader", "Whether this node knows an acting leader.",
				 status->leader_id != RAFT_NO_NODE);
	series_write(out, "pg_leader_has_note", "Whether pg_leader_status.note reports a problem.",
				 findings_note(&findings)[0] != '\0');
	write_findings(out, &findings);
	series_write(out, "pg_leader_paused", "Whether automatic failover is paused.", status->is_paused);
	series_begin(out, "pg_leader_peer_reachable", "Whether this node hears that one.");
	for (int id = 0; status->is_live && id < members_count(); id++)
	{
		if (id != guc_node_id && members_role(id) != RAFT_NODE_NONE)
			series_add_labeled(out, "peer", node_status_name(id),
							   diagnosis_reachable(&published->raft, &published->peers[id], status->now_ns));
	}
}

static void
write_statistics(SeriesWriter *out)
{
	Statistics *statistics = palloc(sizeof(*statistics));
	const Totals *totals = &statistics->totals;

	statistics_read(statistics);
	series_write(out, "pg_leader_elections_total", "Elections that this node has begun.",
				 totals->core.elections_begun);
	series_write(out, "pg_leader_elections_won_total", "Elections that this node has won.",
				 totals->core.elections_won);
	series_write(out, "pg_leader_leader_changes_total", "Changes of the known leader, including losses.",
				 totals->core.leader_changes);
	series_write(out, "pg_leader_datagrams_sent_total", "Datagrams handed to the network.",
				 totals->datagrams_sent);
	series_write(out, "pg_leader_datagrams_received_total", "Datagrams received, including dropped ones.",
				 totals->datagrams_received);
	series_begin(out, "pg_leader_datagrams_dropped_total", "Datagrams dropped for that reason.");
	for (int drop = WIRE_OK + 1; drop < WIRE_DROP_REASONS; drop++)
		series_add_labeled(out, "reason", wire_drop_name(drop), totals->dropped[drop]);
	series_write(out, "pg_leader_hook_failures_total", "Failed runs of pg_leader.on_leader_change.",
				 totals->hook_failures);
	series_write(out, "pg_leader_ticker_late_max_seconds", "Longest delay with which the ticker woke up.",
				 seconds(statistics->late_max_ns));
	series_write(out, "pg_leader_state_write_max_seconds", "Longest write of the state file.",
				 seconds(statistics->state_write_max_ns));
}

/* ----------
 * The replicated database
 * ----------
 */

static void
write_verdicts(SeriesWriter *out, const NodeStatus *status, const RaftMembership *membership)
{
	static const double worth[] = {[TAKEOVER_YES] = 1,[TAKEOVER_LAST_RESORT] = 0.5,[TAKEOVER_NO] = 0};
	Verdict		verdicts[RAFT_MAX_NODES];

	if (!availability_facts_verdicts(status->published, verdicts))
		return;
	series_begin(out, "pg_leader_can_take_over", "1 if this member can take over, 0.5 if only as a last resort.");
	for (int id = 0; id < membership->count; id++)
	{
		if (membership->members[id].role != RAFT_NODE_NONE && verdicts[id].takeover != TAKEOVER_UNKNOWN)
			series_add_labeled(out, "member", node_status_name(id), worth[verdicts[id].takeover]);
	}
	series_begin(out, "pg_leader_dispensable", "1 if the cluster could do without this member.");
	for (int id = 0; id < membership->count; id++)
	{
		if (membership->members[id].role != RAFT_NODE_NONE)
			series_add_labeled(out, "member", node_status_name(id), verdicts[id].is_dispensable);
	}
}

static void
write_redundancy(SeriesWriter *out, const NodeStatus *status)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts;
	Readiness	readiness;

	if (membership.count == 0)
		return;
	series_write(out, "pg_leader_copies", "Nodes that have each new commit when it is acknowledged, at least.",
				 guc_commit_quorum ? membership_copies(&membership).needed : 1);
	series_write(out, "pg_leader_wanted_copies", "Copies if each node had its wanted role.",
				 guc_commit_quorum ? readiness_wanted_copies(&membership) : 1);

	/*
	 * The remaining series come only from the leader, because no other node
	 * sees which standbys stream.
	 */
	if (!status->is_leader || !status->is_live)
		return;
	facts = availability_facts_gather(status->published, &membership, status->now_ns);
	readiness = availability_readiness(&facts);
	series_write(out, "pg_leader_ready_standbys", "Standbys that could take part in a failover now.",
				 readiness.ready_voters);
	series_write(out, "pg_leader_needed_standbys", "Standbys that a failover needs.", readiness.needed_voters);
	write_verdicts(out, status, &membership);
}

/*
 * Adds a series to the current metric for each volume, with its free or total bytes or inodes.  A
 * volume that reports no total for that resource has no limit on it, and is skipped.
 */
static void
write_supplies(SeriesWriter *out, const VolumeList *volumes, bool is_inodes, bool is_free)
{
	for (const Volume *volume = volumes->items; volume < volumes->items + volumes->count; volume++)
	{
		const Supply *supply = is_inodes ? &volume->inodes : &volume->bytes;

		if (supply->total != 0)
			series_add_labeled(out, "volume", shortage_volume_label(volume), is_free ? supply->free : supply->total);
	}
}

static void
write_room(SeriesWriter *out, const RoomReport *room)
{
	series_begin(out, "pg_leader_disk_free_bytes", "Space that the server can still use on this volume.");
	write_supplies(out, &room->volumes, false, true);
	series_begin(out, "pg_leader_disk_size_bytes", "The size of this volume.");
	write_supplies(out, &room->volumes, false, false);
	series_begin(out, "pg_leader_disk_free_inodes", "Files that the server can still create on this volume.");
	write_supplies(out, &room->volumes, true, true);
	if (!room->ids.is_known)
		return;
	series_begin(out, "pg_leader_ids_left", "IDs of this kind that PostgreSQL assigns before it refuses writes.");
	series_add_labeled(out, "kind", "transaction", room->ids.transactions);
	series_add_labeled(out, "kind", "multixact", room->ids.multixacts);
}

static void
write_lag(SeriesWriter *out, const StandbyFacts *standby)
{
	if (standby->has_lag)
		series_write(out, "pg_leader_replay_lag_bytes", "WAL of the leader that this standby has not replayed.",
					 standby->lag);
	if (standby->has_delay)
		series_write(out, "pg_leader_replay_lag_seconds",
					 "Age of the last replayed transaction, if there is more to replay.",
					 seconds(standby->delay_ns));
}

static void
write_next_failover(SeriesWriter *out, const NodeStatus *status)
{
	CommitPace *pace = &shared_state->failover.pace;
	FailoverEstimate estimate;

	series_write(out, "pg_leader_max_replay_lag_seconds", "The value of pg_leader.max_replay_lag.",
				 guc_max_replay_lag_ms / 1000.0);
	series_write(out, "pg_leader_paced_commits_total", "Commits that have waited for pg_leader.max_replay_lag.",
				 pg_atomic_read_u64(&pace->paced_commits));
	series_write(out, "pg_leader_paced_seconds_total", "Time for which they have waited.",
				 seconds(pg_atomic_read_u64(&pace->paced_ns)));
	if (!sql_findings_estimate(status->published, status->now_ns, &estimate))
		return;
	series_begin(out, "pg_leader_failover_estimate_seconds",
				 "Time for which writes would stop after that fault of this primary.");
	series_add_labeled(out, "fault", "crash", seconds(estimate.after_crash_ns));
	series_add_labeled(out, "fault", "host_loss", seconds(estimate.after_host_loss_ns));
}

static void
write_archive(SeriesWriter *out)
{
	ArchiveQueue queue = lifecycle_read().archive_queue;

	series_write(out, "pg_leader_archive_backlog_bytes", "Complete WAL segments from the oldest that is not archived.",
				 queue.segments * wal_segment_size);
	series_write(out, "pg_leader_archive_backlog_age_seconds", "Time since that segment was written.",
				 queue.oldest_s == 0 ? 0 : Max((int64) time(NULL) - queue.oldest_s, 0));
}

/*
 * Returns how many bytes of the WAL before "end" a slot keeps.  An invalidated slot may still have a
 * position, but keeps nothing.
 */
static uint64
bytes_kept_by(const ServerSlot *slot, XLogRecPtr end)
{
	if (slot->invalidated != 0 || XLogRecPtrIsInvalid(slot->restart_lsn))
		return 0;
	return end - Min(slot->restart_lsn, end);
}

/*
 * Writes how much WAL each of the users' slots keeps, and separately how much pg_leader's own slot
 * does.
 */
static void
write_slots(SeriesWriter *out, XLogRecPtr end)
{
	ServerSlots slots = server_slot_read_all();
	uint64		own = 0;

	series_begin(out, "pg_leader_slot_wal_kept_bytes", "WAL that this replication slot keeps.");
	for (int i = 0; i < slots.count; i++)
	{
		const ServerSlot *slot = &slots.items[i];

		if (strcmp(NameStr(slot->name), WAL_SLOT_NAME) == 0 && slot->is_temporary)
			own = bytes_kept_by(slot, end);
		else if (strcmp(NameStr(slot->name), SLOT_HOLD_NAME) != 0)
			series_add_labeled(out, "slot", NameStr(slot->name), bytes_kept_by(slot, end));
	}
	series_write(out, "pg_leader_wal_kept_bytes", "WAL that pg_leader keeps on this node.", own);
}

void
metrics_write(StringInfo text, const NodeStatus *status)
{
	SeriesWriter out;

	series_init(&out, text, status->scope, status->name);
	write_role(&out, status);
	if (guc_failover)
		write_rejoins(&out, status);
	if (status->published != NULL)
	{
		write_cluster(&out, status);
		write_statistics(&out);
	}
	if (status->is_live)
		write_room(&out, &status->published->room);
	if (status->published != NULL && guc_failover)
	{
		write_redundancy(&out, status);
		write_lag(&out, &status->standby);
		write_next_failover(&out, status);
		if (XLogArchivingActive() && lifecycle_has(GATE_OPEN))
			write_archive(&out);
		if (server_slot_capacity() > 0)
			write_slots(&out, status->lsn);
	}
	if (guc_failover || guc_witness)
		write_patroni(&out, status);
}
