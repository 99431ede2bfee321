/*-------------------------------------------------------------------------
 *
 * guc_values.h
 *		The values of pg_leader's settings (GUCs), for every process.
 *
 * guc_definitions.c defines the settings, and guc_rules.c derives values from them.  No other
 * code writes these variables.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_GUC_VALUES_H
#define PG_LEADER_GUC_VALUES_H

#include "members/peers.h"
#include "raft/raft.h"

/* The values of pg_leader.http_ssl. */
typedef enum HttpSsl
{
	HTTP_SSL_OFF,
	HTTP_SSL_ON,
	HTTP_SSL_VERIFY_CA			/* clients need a certificate too */
} HttpSsl;

/* The variables of the settings.  Read them, but never write them. */
extern int	guc_node_id;		/* pg_leader.node_id; -1: pg_leader is
								 * disabled */
extern char *guc_cluster;		/* pg_leader.cluster */
extern char *guc_cluster_name;	/* pg_leader.cluster_name */
extern char *guc_listen_addresses;	/* empty: the default address; see the
									 * setting's description */
extern int	guc_heartbeat_interval_ms;
extern int	guc_election_timeout_min_ms;
extern int	guc_election_timeout_max_ms;
extern int	guc_max_clock_drift_ppm;
extern int	guc_priority;
extern char *guc_tags;			/* see common/tags.h */
extern char *guc_host_settings; /* settings that may differ between nodes */
extern char *guc_secret_file;	/* empty: datagrams are not signed */
extern bool guc_allow_unauthenticated;
extern char *guc_state_directory;	/* absolute, or relative to the data
									 * directory */
extern bool guc_initial_state_new;	/* pg_leader.initial_state = 'new' */
extern char *guc_on_leader_change;	/* empty: no hook */
extern int	guc_hook_timeout_ms;	/* 0: a hook has no time limit */
extern int	guc_hook_retry_interval_ms; /* 0: a failed hook is not retried */
extern int	guc_hook_repeat_interval_ms;	/* 0: a successful hook is not
											 * repeated */
extern int	guc_enable_log;		/* a LogLevel of log/event_fields.h */
extern char *guc_log_file;		/* empty: the server log */
extern bool guc_failover;		/* the leader is the database's primary */
extern bool guc_witness;		/* this node votes but has no data;
								 * guc_failover is then off */
extern int	guc_port;			/* UDP port; 0: that of the node's own address */
extern bool guc_commit_quorum;	/* commits wait for a quorum of nodes */
extern int	guc_max_unconfirmed_kb; /* how far commits may be ahead of it */
extern bool guc_stale_reads;	/* a primary serves reads without the lease */
extern bool guc_renew_statistics;	/* a new primary analyzes its tables */
extern bool guc_failover_slots; /* replication slots are copied to standbys */
extern bool guc_rejoin;			/* a standby that cannot follow is rewound or
								 * cloned */
extern char *guc_allow_discard; /* the fork beyond which a rejoin may discard
								 * commits */
extern bool guc_clone_check_room;
extern int	guc_clone_max_rate_kb;	/* per second; 0: no limit */
extern int	guc_max_saved_wal_mb;	/* limit for the WAL that rejoins have
									 * discarded and keep */
extern int	guc_member_wal_keep_mb; /* 0: no WAL is kept for members */
extern int	guc_max_replay_lag_ms;	/* 0: no limit */
extern int	guc_stall_timeout_ms;	/* 0: a stalled primary does not resign */
extern int	guc_drain_timeout_ms;
extern char *guc_http_address;	/* empty: no HTTP endpoint */
extern int	guc_http_ssl;		/* an HttpSsl */

/* The parsed pg_leader.cluster.  Set by guc_rules_check_at_start(). */
extern PeerList guc_peers;

/*
 * The parsed pg_leader.http_address, with port 0 if that is empty.  Set by
 * guc_rules_check_at_start().
 */
extern PeerName guc_http_name;

/*
 * The identity of the cluster in datagrams and in the state file, computed from its name and its
 * number of nodes.  Set by guc_rules_check_at_start().
 */
extern uint64 guc_fingerprint;

/*
 * The timings at the server's start, which are known not to conflict.  Set by
 * guc_rules_check_at_start().
 */
extern RaftTimings guc_start_timings;

/* Returns whether pg_leader is enabled, that is, whether pg_leader.node_id is set. */
extern bool guc_enabled(void);

/*
 * guc_timeout_max_in_force_ms() returns the effective pg_leader.election_timeout_max.  If that
 * setting has this default, and the minimum is at least as high, 1.5 times the minimum is used
 * instead.
 */
#define GUC_TIMEOUT_MAX_DEFAULT_MS	1500
extern int	guc_timeout_max_in_force_ms(void);

/*
 * Fills in *timings from the current settings, and checks them by the core's rules,
 * raft_check_timings().  Returns false if they conflict. *timings is then filled in all the same,
 * *detail is a palloc'd sentence about the broken rule, and *hint says what to change.
 */
extern bool guc_read_timings(RaftTimings *timings, char **detail,
							 char **hint);

#endif							/* PG_LEADER_GUC_VALUES_H */
