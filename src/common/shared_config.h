/*-------------------------------------------------------------------------
 *
 * shared_config.h
 *		The names and constants of the shared configuration that both the server and pg_leaderctl
 *		use.
 *
 * failover/shared_config/config_sync.c explains the design.  The names and sentinels are stored, so none
 * may change.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHARED_CONFIG_H
#define PG_LEADER_SHARED_CONFIG_H

/*
 * The file with a node's copy of the shared settings, which pg_leader.conf includes last.  It is in the data
 * directory, because that is private and is part of every backup.
 */
#define SHARED_CONFIG_FILE		"pg_leader.shared.conf"

/* The prefix of the files about the shared configuration that a node keeps in its state directory. */
#define STATE_CONFIG_PREFIX		"config."

/*
 * One of those files has the node's own settings, as lines of the form "NAME = 'VALUE'".  Those of postgresql.auto.conf
 * follow the divider.
 */
#define STATE_OWN_SETTINGS_NAME	STATE_CONFIG_PREFIX "own"
#define OWN_SETTINGS_DIVIDER	"# postgresql.auto.conf\n"

/* In a change, and in the view pg_leader_config, the shared rules for logins appear as a setting of this name. */
#define SHARED_HBA_NAME			"pg_hba.conf"

/*
 * Comment lines of pg_hba.conf: the heading that "setup" writes above the rules for the nodes' own
 * logins, and the sentinels around the shared rules.
 */
#define NODE_RULES_HEADING		"# The nodes of pg_leader log in at each other.\n"
#define SHARED_HBA_BEGIN		"# BEGIN of the shared rules.  Change them with \"pg_leaderctl config hba\".\n"
#define SHARED_HBA_END			"# END of the shared rules.\n"

/*
 * The statement that removes the shared configuration from the database.  The nodes keep the files that they
 * have.
 */
#define SHARED_CONFIG_DROP		"DROP USER MAPPING IF EXISTS FOR PUBLIC SERVER pg_leader"

/* In place of the changes, pg_leader_sign_config() takes this JSON to sign the confirmation of a version. */
#define SHARED_CONFIRMATION		"\"confirm\""

/* The values of pg_leader_config.state. */
#define CONFIG_APPLIED			"applied"
#define CONFIG_OVERRIDDEN		"overridden"
#define CONFIG_REFUSED			"refused"
#define CONFIG_PENDING_RESTART	"pending restart"
#define CONFIG_WAITING			"waiting"

/* The detail of CONFIG_OVERRIDDEN if the server has chosen the value itself. */
#define CONFIG_BY_SERVER		"by pg_leader"

/*
 * To test a change, a server runs "pg_leaderctl --try-config MODE DATA_DIRECTORY CONFIG_FILE HBA_FILE SETTINGS
 * HBA".  The last two arguments are files with the future contents.  The program prints only the reason for a
 * failure.  This interface has to stay compatible, because between an update of the package and the next restart,
 * the program is newer than the server.
 */
#define TRY_CONFIG_OPTION		"--try-config"
#define TRY_CONFIG_ARGUMENTS	6
#define TRY_CONFIG_ONLY			"only"
#define TRY_CONFIG_AND_INCLUDE	"include"

/*
 * In this mode, the program tests the files as they are, with the server's command line, and ignores its last two
 * arguments.  Before each step it prints one of the two lines below, so that the server can tell a fault of those
 * files from a failure of the test itself.
 */
#define TRY_CONFIG_RESTART		"restart"
#define TRY_CONFIG_JUDGES		"# judging"
#define TRY_CONFIG_PREPARES		"# preparing"

/*
 * An environment variable for a test in that mode, which corrects values as a restart would.  It has the running
 * server's session_preload_libraries.
 */
#define RESTART_TRIAL_VARIABLE	"PG_LEADER_RESTART_TRIAL"

/*
 * An environment variable for a test by --try-config.  It has the running server's shared memory in megabytes,
 * its max_worker_processes, and possibly the HAS_* words of config_check.c.
 */
#define SHARED_TRIAL_VARIABLE	"PG_LEADER_SHARED_TRIAL"

/*
 * An environment variable for a second test by --try-config, in which the shared values of some settings
 * override the node's own.  It lists the names of those settings, each followed by a space.
 */
#define SHARED_WINNERS_VARIABLE	"PG_LEADER_SHARED_WINNERS"

/* The settings that describe a single node.  They cannot be shared, and "setup" does not copy them. */
#define PER_NODE_SETTINGS \
	"data_directory", "config_file", "hba_file", "ident_file", "hosts_file", "external_pid_file", "cluster_name", \
	"port", "listen_addresses", "primary_slot_name", "recovery_target*", "recovery_min_apply_delay", \
	"synchronous_standby_names", "pg_leader.node_id", "pg_leader.port", "pg_leader.cluster", \
	"pg_leader.listen_addresses", "pg_leader.secret_file", "pg_leader.state_directory", "pg_leader.initial_state", \
	"pg_leader.priority", "pg_leader.failover", "pg_leader.witness", "pg_leader.log_file", \
	"pg_leader.tags", "synchronized_standby_slots", "sync_replication_slots", "pg_leaderctl.awaited_sslmode"

#endif							/* PG_LEADER_SHARED_CONFIG_H */
