/*-------------------------------------------------------------------------
 *
 * guc_values.c
 *		The values of pg_leader's settings.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "port/clock.h"

int			guc_node_id = -1;
char	   *guc_cluster = NULL;
char	   *guc_cluster_name = NULL;
char	   *guc_listen_addresses = NULL;
int			guc_heartbeat_interval_ms = 100;
int			guc_election_timeout_min_ms = 1000;
int			guc_election_timeout_max_ms = GUC_TIMEOUT_MAX_DEFAULT_MS;
int			guc_max_clock_drift_ppm = 10000;
int			guc_priority = 100;
char	   *guc_tags = NULL;
char	   *guc_host_settings = NULL;
char	   *guc_secret_file = NULL;
bool		guc_allow_unauthenticated = false;
char	   *guc_state_directory = NULL;
bool		guc_initial_state_new = false;
char	   *guc_on_leader_change = NULL;
int			guc_hook_timeout_ms = 60000;
int			guc_hook_retry_interval_ms = 0;
int			guc_hook_repeat_interval_ms = 0;
int			guc_enable_log = 0;
char	   *guc_log_file = NULL;
bool		guc_failover = false;
bool		guc_witness = false;
int			guc_port = 0;
bool		guc_commit_quorum = true;
int			guc_max_unconfirmed_kb = 0;
bool		guc_stale_reads = true;
bool		guc_renew_statistics = true;
bool		guc_failover_slots = true;
bool		guc_rejoin = true;
char	   *guc_allow_discard = NULL;
bool		guc_clone_check_room = true;
int			guc_clone_max_rate_kb = 0;
int			guc_max_saved_wal_mb = 1024;
int			guc_member_wal_keep_mb = 16384;
int			guc_max_replay_lag_ms = 0;
int			guc_stall_timeout_ms = 10000;
int			guc_drain_timeout_ms = 1000;
char	   *guc_http_address = NULL;
int			guc_http_ssl = HTTP_SSL_OFF;

PeerList	guc_peers;
PeerName	guc_http_name;
uint64		guc_fingerprint;
RaftTimings guc_start_timings;

bool
guc_enabled(void)
{
	return guc_node_id >= 0;
}

int
guc_timeout_max_in_force_ms(void)
{
	if (guc_election_timeout_max_ms == GUC_TIMEOUT_MAX_DEFAULT_MS &&
		guc_election_timeout_min_ms >= GUC_TIMEOUT_MAX_DEFAULT_MS)
		return guc_election_timeout_min_ms + guc_election_timeout_min_ms / 2;
	return guc_election_timeout_max_ms;
}

bool
guc_read_timings(RaftTimings *timings, char **detail, char **hint)
{
	const char *broken_rule;
	uint64		heartbeat_ns = guc_heartbeat_interval_ms * CLOCK_NS_PER_MS;
	uint64		greatest_min_ns;

	memset(timings, 0, sizeof(*timings));
	timings->heartbeat_interval_ns = heartbeat_ns;
	timings->election_timeout_min_ns =
		guc_election_timeout_min_ms * CLOCK_NS_PER_MS;
	timings->election_timeout_max_ns =
		guc_timeout_max_in_force_ms() * CLOCK_NS_PER_MS;
	timings->max_clock_drift_ppm = guc_max_clock_drift_ppm;
	timings->priority = guc_priority;

	broken_rule = raft_check_timings(timings);
	if (broken_rule == NULL)
		return true;

	greatest_min_ns = RAFT_MAX_PROMISE_NS + heartbeat_ns + heartbeat_ns / 2;
	*detail = psprintf("pg_leader.heartbeat_interval is %d ms, pg_leader.election_timeout_min %d ms, "
					   "pg_leader.election_timeout_max %d ms, but %s.",
					   guc_heartbeat_interval_ms,
					   guc_election_timeout_min_ms,
					   guc_timeout_max_in_force_ms(),
					   broken_rule);
	*hint = psprintf("With this pg_leader.heartbeat_interval, set pg_leader.election_timeout_min to a value from "
					 "%d ms to %d ms, and pg_leader.election_timeout_max to a higher value.",
					 guc_heartbeat_interval_ms *
					 RAFT_MIN_HEARTBEATS_PER_TIMEOUT,
					 (int) (greatest_min_ns / CLOCK_NS_PER_MS));
	return false;
}
