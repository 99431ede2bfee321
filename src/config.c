/*-------------------------------------------------------------------------
 *
 * config.c
 *		The values of pg_leader's settings.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "config.h"

int			config_node_id = -1;
char	   *config_cluster = NULL;
char	   *config_cluster_name = NULL;
char	   *config_listen_addresses = NULL;
int			config_heartbeat_interval_ms = 100;
int			config_election_timeout_min_ms = 1000;
int			config_election_timeout_max_ms = CONFIG_TIMEOUT_MAX_DEFAULT_MS;
int			config_max_clock_drift_ppm = 10000;
int			config_priority = 100;
char	   *config_tags = NULL;
char	   *config_host_settings = NULL;
char	   *config_secret_file = NULL;
bool		config_allow_unauthenticated = false;
char	   *config_state_directory = NULL;
bool		config_initial_state_new = false;
char	   *config_on_leader_change = NULL;
int			config_hook_timeout_ms = 60000;
int			config_hook_retry_interval_ms = 0;
int			config_hook_repeat_interval_ms = 0;
int			config_enable_log = 0;
char	   *config_log_file = NULL;
bool		config_failover = false;
bool		config_witness = false;
int			config_port = 0;
bool		config_commit_quorum = true;
bool		config_stale_reads = true;
bool		config_failover_slots = false;
bool		config_rejoin = true;
char	   *config_allow_discard = NULL;
int			config_max_saved_wal_mb = 1024;
int			config_member_wal_keep_mb = 16384;
int			config_max_replay_lag_ms = 0;
int			config_stall_timeout_ms = 10000;
int			config_drain_timeout_ms = 1000;
char	   *config_http_address = NULL;

PeerList	config_peers;
PeerName	config_http_name;
uint64		config_fingerprint;
RaftTimings config_start_timings;

bool
config_enabled(void)
{
	return config_node_id >= 0;
}

int
config_timeout_max_in_force_ms(void)
{
	if (config_election_timeout_max_ms == CONFIG_TIMEOUT_MAX_DEFAULT_MS &&
		config_election_timeout_min_ms >= CONFIG_TIMEOUT_MAX_DEFAULT_MS)
		return config_election_timeout_min_ms + config_election_timeout_min_ms / 2;
	return config_election_timeout_max_ms;
}

bool
config_read_timings(RaftTimings *timings, char **detail, char **hint)
{
	const char *broken_rule;
	uint64		heartbeat_ns = config_heartbeat_interval_ms * CLOCK_NS_PER_MS;
	uint64		greatest_min_ns;

	memset(timings, 0, sizeof(*timings));
	timings->heartbeat_interval_ns = heartbeat_ns;
	timings->election_timeout_min_ns =
		config_election_timeout_min_ms * CLOCK_NS_PER_MS;
	timings->election_timeout_max_ns =
		config_timeout_max_in_force_ms() * CLOCK_NS_PER_MS;
	timings->max_clock_drift_ppm = config_max_clock_drift_ppm;
	timings->priority = config_priority;

	broken_rule = raft_check_timings(timings);
	if (broken_rule == NULL)
		return true;

	greatest_min_ns = RAFT_MAX_PROMISE_NS + heartbeat_ns + heartbeat_ns / 2;
	*detail = psprintf("pg_leader.heartbeat_interval is %d ms, pg_leader.election_timeout_min %d ms, pg_leader.election_timeout_max %d ms, but %s.",
					   config_heartbeat_interval_ms,
					   config_election_timeout_min_ms,
					   config_timeout_max_in_force_ms(),
					   broken_rule);
	*hint = psprintf("With this pg_leader.heartbeat_interval, set pg_leader.election_timeout_min to a value from %d ms to %d ms, and pg_leader.election_timeout_max to a higher value.",
					 config_heartbeat_interval_ms *
					 RAFT_MIN_HEARTBEATS_PER_TIMEOUT,
					 (int) (greatest_min_ns / CLOCK_NS_PER_MS));
	return false;
}
