/*-------------------------------------------------------------------------
 *
 * guc_values.h
 *		The values of pg_leader's settings (GUCs), for every process.
 *
 * guc_definitions.c defines and checks them; nothing else writes them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GUC_VALUES_H
#define PG_LEADER_GUC_VALUES_H

#include "members/peers.h"
#include "raft/raft.h"

/* GUC variables; read them, never write them. */
extern int	guc_node_id;		/* pg_leader.node_id; -1: off */
extern char *guc_cluster;	/* pg_leader.cluster */
extern char *guc_cluster_name;	/* pg_leader.cluster_name */
extern char *guc_listen_addresses;	/* pg_leader.listen_addresses; empty:
										 * the node's own of cluster */
extern int	guc_heartbeat_interval_ms;
extern int	guc_election_timeout_min_ms;
extern int	guc_election_timeout_max_ms;
extern int	guc_max_clock_drift_ppm;
extern int	guc_priority;
extern char *guc_tags;		/* see common/tags.h */
extern char *guc_host_settings;	/* names that are not compared */
extern char *guc_secret_file;	/* empty: datagrams are not signed */
extern bool guc_allow_unauthenticated;
extern char *guc_state_directory;	/* relative to the data directory */
extern bool guc_initial_state_new;	/* pg_leader.initial_state = 'new' */
extern char *guc_on_leader_change;	/* empty: no hook */
extern int	guc_hook_timeout_ms; /* 0: a hook may take as long as it does */
extern int	guc_hook_retry_interval_ms;	/* 0: failed ones are not repeated */
extern int	guc_hook_repeat_interval_ms; /* 0: others are not, either */
extern int	guc_enable_log;	/* a LogLevel of log/event_fields.h */
extern char *guc_log_file;	/* empty: the server log */
extern bool guc_failover;	/* the leader is the primary */
extern bool guc_witness;		/* of a cluster with failover; guc_failover
								 * is off then */
extern int	guc_port;		/* UDP; 0: that of the node's own address */
extern bool guc_commit_quorum;	/* its commits wait for others */
extern bool guc_stale_reads; /* its primary is read without a lease */
extern bool guc_failover_slots;	/* replication slots follow its primary */
extern bool guc_rejoin;		/* data that cannot follow is replaced */
extern char *guc_allow_discard;	/* fork beyond which commits may be lost */
extern int	guc_max_saved_wal_mb;	/* of what rejoins have discarded */
extern int	guc_member_wal_keep_mb;	/* 0: no WAL is kept for members */
extern int	guc_max_replay_lag_ms;	/* 0: no limit */
extern int	guc_stall_timeout_ms;	/* 0: a stalled primary stays */
extern int	guc_drain_timeout_ms;
extern char *guc_http_address;	/* empty: no HTTP endpoint */

/* The parsed pg_leader.cluster; valid once guc_definitions_check_at_start() is done. */
extern PeerList guc_peers;

/* The parsed pg_leader.http_address, with port 0 if it is empty; likewise. */
extern PeerName guc_http_name;

/* Identity of the cluster on the wire and on disk; likewise. */
extern uint64 guc_fingerprint;

/* The timings of the server's start, which obey the rules; likewise. */
extern RaftTimings guc_start_timings;

/* Is the extension switched on (node_id >= 0)? */
extern bool guc_enabled(void);

/* While pg_leader.election_timeout_max has its default, it gives way to a higher minimum. */
#define GUC_TIMEOUT_MAX_DEFAULT_MS	1500
extern int	guc_timeout_max_in_force_ms(void);

/*
 * The timings as the settings have them now; the rules between them are the
 * core's, raft_check_timings().  If they contradict each other,
 * returns false, fills in *timings all the same, and stores in *detail the
 * rule that they break (palloc'd sentence) and in *hint what to change.
 */
extern bool guc_read_timings(RaftTimings *timings, char **detail,
								char **hint);

#endif							/* PG_LEADER_GUC_VALUES_H */
