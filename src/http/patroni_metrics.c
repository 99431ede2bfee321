/*-------------------------------------------------------------------------
 *
 * patroni_metrics.c
 *		The series of Patroni's /metrics.
 *
 * As with Patroni, all are always there, and 0 stands for "does not apply".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "config.h"
#include "failover/archive/archive_restore.h"
#include "http/documents.h"
#include "http/patroni_metrics.h"
#include "shared/members.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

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

/* Two digits for each part. */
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
write_role(SeriesWriter *out, const NodeStatus *status)
{
	bool		may_lead = status->is_live && members_role(config_node_id) == RAFT_NODE_VOTER;

	series_write(out, "patroni_primary", "Whether this server accepts writes.", status->is_primary);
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

	/* The usual alert for "no leader" is silent without the first. */
	series_write(out, "patroni_standby_leader", "Always 0: there are no standby clusters.", 0);
	series_write(out, "patroni_failsafe_mode_is_active", "Always 0: there is no failsafe mode.", 0);
	series_write(out, "patroni_failsafe_mode_enabled", "Always 0: there is no failsafe mode.", 0);
	series_write(out, "patroni_failsafe_member", "Always 0: there is no failsafe mode.", 0);
}

/* The WAL of a witness is that of another database. */
static void
write_wal(SeriesWriter *out, const NodeStatus *status)
{
	series_write(out, "patroni_postgres_timeline", "This server's timeline.", config_witness ? 0 : status->timeline);
	series_write(out, "patroni_xlog_location", "End of a primary's WAL.",
				 config_witness || status->in_recovery ? 0 : status->lsn);
	series_write(out, "patroni_xlog_received_location", "End of a standby's WAL.",
				 status->in_recovery ? status->lsn : 0);
	series_write(out, "patroni_xlog_replayed_location", "End of the WAL that a standby has replayed.",
				 status->replayed_lsn);
	series_write(out, "patroni_xlog_replayed_timestamp", "Unix time of the last transaction that a standby has replayed.",
				 unix_time(status->replayed_at));
	series_write(out, "patroni_xlog_paused", "Whether replay is paused.", status->is_replay_paused);
	series_write(out, "patroni_postgres_streaming", "Whether this standby streams from the leader.",
				 status->is_streaming);
	series_write(out, "patroni_postgres_in_archive_recovery", "Whether it does not, and has a restore_command.",
				 status->in_recovery && !status->is_streaming && archive_restore_is_configured());
}

void
patroni_metrics_write(SeriesWriter *out, const NodeStatus *status)
{
	write_server(out, status);
	write_role(out, status);
	write_wal(out, status);
}
