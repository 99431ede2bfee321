/*-------------------------------------------------------------------------
 *
 * server_files.h
 *		The files that the server keeps, and that pg_leaderctl reads, writes or removes.
 *
 * All of these names and sentinels are stored, so none may change.  The module that writes
 * a file describes its contents, and own_files.c says what becomes of it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_FILES_H
#define PG_LEADER_SERVER_FILES_H

/* Files in the data directory.  They describe the data, and so are part of every copy of it. */
#define TIMELINE_FILE			"pg_leader.timeline"	/* the timeline that the
														 * data has joined */
#define OWNER_FILE				"pg_leader.owner"
#define REJOIN_PLAN_FILE		"pg_leader.rejoin"
#define ARCHIVED_FILE			"pg_leader.archived"
#define SLOT_LIST_FILE			"pg_logical/pg_leader_slots"
#define PRIMARY_CHANGES_FILE	"pg_logical/pg_leader_primaries"
#define WRITE_PAUSES_FILE		"pg_logical/pg_leader_pauses"
#define COLLATIONS_FILE			"pg_logical/pg_leader_collations"
#define SERVER_LIST_FILE		"pg_logical/pg_leader_servers"
#define RECOVERY_FILE			"pg_logical/pg_leader_recovery"
#define COPIES_FILE				"pg_logical/pg_leader_copies"

/*
 * The mark of a recovered cluster that is not published yet, and the name that it gets when the cluster is
 * (process/publication.h).  Its first line has the random number of the recovery, and each further line a server of the
 * former cluster, as HOST:PORT.
 */
#define UNPUBLISHED_FILE		"pg_leader.unpublished"
#define PUBLISHED_FILE			"pg_leader.published"

/* An empty file in the data directory, by which "pg_leaderctl upgrade" asks for the planner's statistics. */
#define UNANALYZED_FILE			"pg_stat/pg_leader_unanalyzed.stat"

/* The directories that PostgreSQL empties at each start. */
#define EMPTIED_DIRECTORIES		"pg_dynshmem", "pg_notify", "pg_stat_tmp"

/* The file beside postgresql.conf into which pg_leaderctl writes. */
#define OWN_CONFIG_FILE			"pg_leader.conf"

/* How the name of the systemd unit begins that makes a stop wait for its turn. */
#define TURN_UNIT_PREFIX		"pg_leader-turn-"

/* A directory in the data directory that holds the tablespaces whose real locations this host lacks. */
#define TABLESPACE_STAND_INS	"pg_leader.tablespaces"

/*
 * The directories for WAL that is set aside until it has been archived: one in pg_wal, and one in the data
 * directory.  Their names begin with "pgsql_tmp" so that pg_rewind skips them.  It does not skip such a name at
 * the top of the data directory, so the second has a parent.
 */
#define HELD_DIRECTORY_NAME		"pgsql_tmp.unarchived"
#define HELD_IN_DATA_PARENT		"pg_leader.unarchived"
#define HELD_IN_DATA			HELD_IN_DATA_PARENT "/pgsql_tmp.wal"

/*
 * This file keeps the values that the primary has announced in the WAL, while pg_control has lower ones.  If
 * the file is lost, a limit that is too low is merely raised in larger steps.
 */
#define LIMITS_FILE			"pg_leader.limits"

/*
 * A directory in the data directory that marks the database as a draft.  It is
 * created before the draft's first file, and removed when the cluster exists.
 */
#define DRAFT_FLAG		"pg_leader.draft"

/*
 * Directories in the data directory: for the old data while it is rewound, for a base backup while it arrives, and for
 * the WAL that either has discarded.  pg_wal and the tablespaces may have a REJOIN_COPY too.
 */
#define REJOIN_FORMER			"pg_leader.former"
#define REJOIN_COPY				"pg_leader.copy"
#define REJOIN_SAVED			"pg_leader.saved"

/*
 * "pg_leaderctl upgrade" works below the first directory.  The second is in pg_wal and in each tablespace, for what
 * cannot be renamed from there.
 */
#define UPGRADE_PARENT			"pg_leader.upgrade"
#define VOLUME_WORK				"pgsql_tmp.upgrade"

/*
 * Scratch files, and directories of them.  A new one, in the data directory or in pg_wal, should begin with
 * SCRATCH_PREFIX, which base backups and pg_rewind skip.
 */
#define SCRATCH_PREFIX			"pgsql_tmp.pg_leader"
#define WAL_COMPARED_PREFIX		"pg_wal/pg_leader.found"
#define WAL_FOR_BACKLOG			"pg_wal/pgsql_tmp.backlog"
#define WAL_FOR_GAP				"pg_wal/pgsql_tmp.gap"
#define WAL_FOR_SLOTS			"pg_wal/pgsql_tmp.slots"
#define WAL_FROM_HELD			"pg_wal/pgsql_tmp.held"

/*
 * The list of the unlogged relations' files that are kept during a recovery, and how the name of the link begins that
 * lies beside each of them.
 */
#define KEPT_UNLOGGED_FILE		SCRATCH_PREFIX ".unlogged"
#define KEPT_UNLOGGED_PREFIX	"pgsql_tmp.kept."

/* The label of a base backup that becomes a member's data.  Such a backup is not kept for restoring. */
#define ARCHIVE_CLONE_LABEL		"pg_leader clone"

/*
 * While a node keeps data that the cluster has not written, the line in REJOIN_PLAN_FILE ends with a sentence that
 * begins like this.  Such data may lack the extension, so pg_leaderctl cannot always ask the server.
 */
#define KEPT_DATA_SENTINEL		"It keeps its data because "

/* This file shows that "pg_leaderctl setup" has verified the data.  The server removes it when it starts. */
#define JOIN_VERIFIED_FILE		"pg_leader.join"

/*
 * By the first file, "pg_leaderctl reinit" requests a new clone.  In the second, the server says why it made
 * none.
 */
#define REINIT_REQUEST_FILE		"pg_leader.reinit"
#define REINIT_FAILURE_FILE		"pg_leader.reinit_failed"

/* A file that is created in a directory to test its disk.  It is removed as soon as it is open. */
#define PROBE_FILE_NAME			"pg_leader.probe"

/* A file in the directory of a replication slot, and its text if the slot is a standby's copy of the primary's. */
#define SLOT_LABEL_FILE			"pg_leader"
#define SLOT_COPY_LABEL			"copy\n"

/*
 * GUARD_SENTINEL is the first line of a standby.signal whose only purpose is to keep the server from accepting
 * writes if it is started without pg_leader.  During a promotion, that file is named PROMOTION_FILE.
 */
#define GUARD_SENTINEL				"# pg_leader\n"
#define PROMOTION_FILE			"recovery.conf"

/*
 * Entries of the node directory, in which pg_leaderctl keeps a node's secrets and state.  NODE_OWNER_FILE
 * contains the path of the data directory that the node directory belongs to.
 */
#define NODE_OWNER_FILE			"data_directory"
#define NODE_JOIN_FILE			"cluster.join"
#define NODE_LOG_FILE			"server.log"
#define NODE_PASSWORD_FILE		"pgpass"
#define NODE_SECRET_FILE		"secret"
#define NODE_STATE				"state"

/*
 * A file in the node directory that exists from when "setup" configures the server until the cluster exists.
 * Without this file, a node that knows no cluster has lost its state, and must not create a second cluster.
 */
#define CREATING_FILE	"founding"

/* A file in the node directory that exists from the first change of a join until the server runs as a node. */
#define JOINING_FILE		"joining"

/*
 * A file in the node directory that exists from the force until the command has finished.  If a repeated
 * command finds it and the cluster has a leader, it takes that as success instead of refusing.
 */
#define RESTORING_FILE		"restoring"

/*
 * A file in the node directory that lists Patroni's unused slots, which are dropped after the command's point
 * of no return.
 */
#define UNUSED_SLOTS_FILE	"unused_slots"

/*
 * A file in the node directory with the old primary_slot_name of a standby that has joined with its own data.
 * It exists until the slots of that standby have been dropped.
 */
#define FORMER_SLOT_FILE	"former_slot"

/*
 * A file in the node directory that pg_leader.conf includes.  It has the inherited values that have given way to shared
 * ones, if they may be secret and more users can read pg_leader.conf.
 */
#define INHERITED_FILE		"inherited_settings"

/* A file in the node directory that records the value of --auto-restart, so that a later run need not repeat it. */
#define AUTO_RESTART_FILE	"auto_restart"

/* A file in the new node directory with the paths of the originals that are yet to be removed, one on each line. */
#define ORIGINALS_FILE		"moved_from"

/* The default of pg_leader.state_directory, which only a node that was set up by hand uses. */
#define INNER_STATE_DIRECTORY	"pg_leader"

/* The name under which versions before 0.6 could make the node directory inside the data directory. */
#define INNER_NODE_DIRECTORY	"pg_leader.node"

/*
 * An environment variable of a server that pg_leaderctl runs only to test a configuration.  It lists settings
 * that have to exist, separated by spaces.
 */
#define TRIAL_VARIABLE			"PG_LEADER_TRIAL"

/*
 * A setting in the sessions of pg_leaderctl: the operating system user and the host that run the command.  The
 * session's role would not identify them, since it may be the same for all.
 */
#define INVOKER_SETTING			"pg_leaderctl.invoker"

/*
 * A setting in pg_leader.conf that holds the --sslmode of "run" while the other nodes are not ready for that
 * mode yet (bin/run/tls_change.c).
 */
#define AWAITED_SSLMODE_SETTING	"pg_leaderctl.awaited_sslmode"

/* A setting in postgresql.auto.conf that lists the inherited values of that file (bin/server/inherited_list.h). */
#define INHERITED_SETTING		"pg_leaderctl.inherited"

/*
 * A setting in pg_leader.conf: the shared_preload_libraries of the user's files, if ALTER SYSTEM or an option had left
 * out some of those when the node's list was made.  They are not reported (failover/guard/ignored_libraries.c).
 */
#define REPLACED_LIBRARIES_SETTING	"pg_leaderctl.replaced_libraries"

/* This comment ends each line of postgresql.auto.conf by which pg_leaderctl overrides a shared setting. */
#define SET_OPTION_SENTINEL			"\t# from option --set of pg_leaderctl"

/*
 * A setting in the sessions of pg_leaderctl: the program's version.  Version 0.4 sets INVOKER_SETTING, but not
 * this.
 */
#define CLIENT_VERSION_SETTING	"pg_leaderctl.version"

/*
 * The role as which the nodes log in at each other.  It is not "pg_leader", as names that begin with "pg_" are
 * reserved.
 */
#define NODE_ROLE	"pgleader"

/* A setting by which "pg_leaderctl repair-login" marks its change of that role (failover/commit/node_role.c). */
#define REPAIR_LOGIN_SETTING	"pg_leaderctl.repair_login"

/* Files in the state directory. */
#define STATE_FILE_NAME			"state"
#define STATE_LOCK_NAME			"lock"
#define STATE_NAMES_NAME		"names"
#define STATE_MEMBERS_PREFIX	"members."	/* followed by 0 or 1 */
#define STATE_GIVEN_UP_PREFIX	"given_up." /* followed by a cluster ID */
#define STATE_PROGRESS_NAME		"progress"
#define STATE_DATABASE_NAME		"database"
#define STATE_REJOINS_NAME		"rejoins"
#define STATE_REQUIRE_AUTH_NAME	"require_auth"
#define STATE_BINDING_NAME		"channel_binding"
#define STATE_CERTIFICATE_NAME	"certificate"
#define STATE_RENEWAL_PREFIX	"renewal."	/* followed by two OIDs */
#define STATE_RENEWAL_OWED_NAME	STATE_RENEWAL_PREFIX "owed"

/* A file in the node directory of a container, which "pg_leaderctl run" and its server keep locked. */
#define RUN_LOCK_FILE			"run.lock"

#endif							/* PG_LEADER_SERVER_FILES_H */
