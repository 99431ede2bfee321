/*-------------------------------------------------------------------------
 *
 * server_files.h
 *		The files that the server keeps, and that pg_leaderctl reads, writes or removes.
 *
 * All of these names and marks are stored, so none may change.  The module that writes
 * a file describes its contents.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_FILES_H
#define PG_LEADER_SERVER_FILES_H

/* In the data directory.  They belong to the data, and go where a copy of it goes. */
#define TIMELINE_FILE			"pg_leader.timeline"	/* the timeline that it
														 * has joined */
#define OWNER_FILE				"pg_leader.owner"
#define REJOIN_PLAN_FILE		"pg_leader.rejoin"
#define ARCHIVED_FILE			"pg_leader.archived"
#define SLOT_LIST_FILE			"pg_logical/pg_leader_slots"
#define PRIMARY_CHANGES_FILE	"pg_logical/pg_leader_primaries"

/* What a clone replaces besides "global" and pg_wal, and the directories that each start empties. */
#define DATABASE_FILES \
	"base", "pg_commit_ts", "pg_logical", "pg_multixact", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat", \
	"pg_subtrans", "pg_tblspc", "pg_twophase", "pg_xact", "backup_label", "tablespace_map", TIMELINE_FILE, OWNER_FILE
#define EMPTIED_DIRECTORIES		"pg_dynshmem", "pg_notify", "pg_stat_tmp"

/* The tablespaces whose locations this host lacks. */
#define TABLESPACE_STAND_INS	"pg_leader.tablespaces"

/*
 * WAL that is held for the archive: a directory in pg_wal, and one in the data directory.
 * pg_rewind skips names that begin with "pgsql_tmp", but only below the top.
 */
#define HELD_DIRECTORY_NAME		"pgsql_tmp.unarchived"
#define HELD_IN_DATA_PARENT		"pg_leader.unarchived"
#define HELD_IN_DATA			HELD_IN_DATA_PARENT "/pgsql_tmp.wal"

/* The label of a base backup that becomes a member's data, and that nobody keeps. */
#define ARCHIVE_CLONE_LABEL		"pg_leader clone"

/* "pg_leaderctl join" has verified the data.  The server removes the file when it starts. */
#define JOIN_VERIFIED_FILE		"pg_leader.join"

/* The request of "pg_leaderctl reinit", and why the server has not carried it out. */
#define REINIT_REQUEST_FILE		"pg_leader.reinit"
#define REINIT_FAILURE_FILE		"pg_leader.reinit_failed"

/* In any directory whose disk is probed.  Removed as soon as it is open. */
#define PROBE_FILE_NAME			"pg_leader.probe"

/* In the directory of a replication slot, and its text if the slot is a standby's copy. */
#define SLOT_MARK_FILE			"pg_leader"
#define SLOT_COPY_MARK			"copy\n"

/*
 * The first line of a standby.signal that only guards against a start without pg_leader,
 * and the name of such a file during a promotion.
 */
#define GUARD_MARK				"# pg_leader\n"
#define PROMOTION_FILE			"recovery.conf"

/* In the node directory, which pg_leaderctl makes.  The first names the data directory. */
#define NODE_OWNER_FILE			"data_directory"
#define NODE_JOIN_FILE			"cluster.join"
#define NODE_PASSWORD_FILE		"pgpass"
#define NODE_SECRET_FILE		"secret"
#define NODE_STATE				"state"

/*
 * In the environment of a server that pg_leaderctl runs only to try a configuration.  It lists
 * settings that have to exist, separated by spaces.
 */
#define TRIAL_VARIABLE			"PG_LEADER_TRIAL"

/* In a session of pg_leaderctl: the user and host that have run it, as its role is the same for all. */
#define INVOKER_SETTING			"pg_leaderctl.invoker"

/* In pg_leader.conf, while the --sslmode of "run" waits for the other nodes (bin/run/tls_change.c). */
#define AWAITED_SSLMODE_SETTING	"pg_leaderctl.awaited_sslmode"

/* It ends a line of postgresql.auto.conf by which pg_leaderctl overrides a shared setting. */
#define SET_OPTION_MARK			"\t# from option --set of pg_leaderctl"

/* Likewise, its version.  pg_leaderctl 0.4 sets only the former. */
#define CLIENT_VERSION_SETTING	"pg_leaderctl.version"

/* Where the state file says whose it is; state/state_record.h has the layout. */
#define STATE_SLOT_SPACING		4096
#define STATE_AT_NODE_ID		12
#define STATE_AT_CLUSTER_ID		24
#define STATE_AT_GENERATION		48

/* In the state directory. */
#define STATE_FILE_NAME			"state"
#define STATE_LOCK_NAME			"lock"
#define STATE_NAMES_NAME		"names"
#define STATE_MEMBERS_PREFIX	"members."	/* followed by 0 or 1 */
#define STATE_GIVEN_UP_PREFIX	"given_up." /* followed by a cluster ID */
#define STATE_PROGRESS_NAME		"progress"
#define STATE_DATABASE_NAME		"database"
#define STATE_REJOINS_NAME		"rejoins"

/* In the node directory of a container, locked by "pg_leaderctl run" and its server. */
#define RUN_LOCK_FILE			"run.lock"

/* ----------
 * Who may read the files of a server
 * ----------
 */

/*
 * pg_basebackup takes group access from its source.  If the directory does not have
 * pg_dir_create_mode, this sets that, or pg_file_create_mode, on all that is in it, and in
 * the directories that it links to.  False, with errno: it could not.
 */
extern bool file_modes_adjust(const char *directory);

/* The mode of a file at that absolute path, without the rights that a directory above it denies. */
extern mode_t file_modes_effective(const char *path, mode_t mode);

/* ----------
 * Finds the files that pg_hba.conf or pg_ident.conf consists of
 * ----------
 */

/* Returns the text of the file, or NULL if there is none, or it is not to be followed. */
typedef const char *(*HbaVisitor) (const char *path, bool is_directory, void *context);

/*
 * Visits that file, and each that it names by an include directive or by "@".  For a directory
 * of include_dir, the visitor returns the names of its files, a line for each.
 */
extern void hba_files_walk(const char *path, HbaVisitor visit, void *context);

/* The next word of a line, or item of a list, without its quotes; NULL at the end, or at a comment. */
extern char *hba_files_next_word(const char **line);
extern bool hba_files_has_word(const char *line, const char *wanted);

#endif							/* PG_LEADER_SERVER_FILES_H */
