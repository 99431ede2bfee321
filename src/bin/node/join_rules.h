/*-------------------------------------------------------------------------
 *
 * join_rules.h
 *		The decisions of a join: which data it keeps, replaces or refuses, and which member a server becomes.
 *
 * The functions are pure.  found_data.c and join_checks.c collect the facts, and word the refusals.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JOIN_RULES_H
#define CTL_JOIN_RULES_H

/* What a join has found in the data directory. */
typedef enum FoundData
{
	DATA_NONE,
	DATA_NO_DATABASE,			/* other files; this is refused */
	DATA_FRESH,					/* new data that an interrupted run has made */
	DATA_REPLACED,				/* any data, as --replace-data was given */

	/* The rest depend on whether the data has been used. */
	DATA_UNUSED,				/* a database as initdb has left it */
	DATA_UNFIT,					/* another database, or any on a witness; this
								 * is refused */
	DATA_STANDBY,				/* a copy of the cluster's database, which has
								 * to be a standby */
	DATA_NODE					/* data on which pg_leader has run */
} FoundData;

typedef enum JoinRefusal
{
	JOIN_ALLOWED,
	JOIN_NO_STANDBY,
	JOIN_DIVERGED,
	JOIN_OTHER_FORCE,			/* the data is of a cluster that the primary's
								 * has not replaced */
	JOIN_FORMER_CLUSTER,		/* it has gone on in one that was replaced */
	JOIN_OTHER_SECRET,
	JOIN_ONLY_AS_STANDBY,		/* nothing shows which cluster it is of */
	JOIN_UNKNOWN_NODE,
	JOIN_OTHER_NODE,			/* the server is another member already */
	JOIN_OF_PRIMARY,
	JOIN_STILL_RUNNING,
	JOIN_NEEDED					/* the others are no majority */
} JoinRefusal;

typedef struct JoinDataFacts
{
	bool		is_empty;		/* apart from what an interrupted run has left */
	bool		is_fresh;		/* an interrupted run has made the data */
	bool		has_version;	/* the file PG_VERSION */
	bool		is_same_database;
	bool		replaces_data;	/* option --replace-data */
	bool		is_unused;
	bool		is_witness;		/* the role that the node is to have */
	bool		was_witness;	/* the role in its configuration */
	bool		has_node_id;
	bool		has_backup_label;
	bool		has_timeline_file;
} JoinDataFacts;

extern FoundData ctl_join_rules_data(const JoinDataFacts *facts);

/* A timeline, and the text of its history file, which is empty if there is none. */
typedef struct JoinHistory
{
	uint32		timeline;
	const char *text;
} JoinHistory;

/*
 * Returns the position at which the primary's history leaves a local timeline.  That is JOIN_NO_FORK if the primary
 * is still on that timeline, and 0 if it has never been.
 */
#define JOIN_NO_FORK	PG_UINT64_MAX
extern uint64 ctl_join_rules_fork(const JoinHistory *own, const JoinHistory *of_primary);

typedef struct JoinStandbyFacts
{
	bool		has_signal;		/* the file standby.signal */
	bool		has_backup_label;
	const char *state;			/* in the words of pg_controldata */
	uint64		checkpoint;
	uint64		min_recovery_point;
	JoinHistory own;			/* of the latest timeline in the control file */
	JoinHistory of_primary;
	bool		has_forked_wal; /* pg_wal has records that the primary lacks */
} JoinStandbyFacts;

/* Decides whether data that is DATA_STANDBY may be kept. */
extern JoinRefusal ctl_join_rules_standby(const JoinStandbyFacts *facts);

typedef struct JoinNodeFacts
{
	const char *owner;			/* the text of OWNER_FILE, or NULL */
	const char *primarys_owner;
	JoinHistory own;			/* of the timeline in TIMELINE_FILE */
	JoinHistory of_primary;
	bool		is_member;		/* the membership lists this very server */
	bool		replaces_member;
	bool		has_secret;
	bool		has_same_secret;
} JoinNodeFacts;

/* Decides whether data that is DATA_NODE may be kept, on a node other than a witness. */
extern JoinRefusal ctl_join_rules_former_node(const JoinNodeFacts *facts);

/* How the local server compares with the member whose ID is in its configuration. */
typedef struct JoinSelfFacts
{
	bool		has_same_port;
	bool		has_same_host;	/* or listens at another address on purpose */
	bool		has_version;
	bool		has_secret;
	bool		has_other_state;	/* of another cluster or node */
	bool		is_same_database;
	bool		was_witness;
	bool		replaces_data;
	bool		is_plain_backup;	/* stopped, with backup_label, and without
									 * a node directory's secret */
	bool		member_runs;
} JoinSelfFacts;

/* Returns whether the server is that member. */
extern bool ctl_join_rules_is_self(const JoinSelfFacts *facts);

/* About the member that the local server is to become. */
typedef struct JoinMemberFacts
{
	bool		is_named;		/* by option --replace */
	bool		is_listed;
	bool		is_leader;
	bool		is_other_member;	/* the local server is a different member */
	bool		runs_elsewhere;
	bool		is_needed;		/* for a majority */
} JoinMemberFacts;

extern JoinRefusal ctl_join_rules_member(const JoinMemberFacts *facts);

/* About a server that is a member. */
typedef struct JoinProgressFacts
{
	bool		replaces_data;
	bool		is_fresh;
	bool		has_same_address;
	bool		replaces_other; /* option --replace names another member */
	bool		is_unfinished;	/* an earlier run was interrupted */
	bool		runs_as_member;
} JoinProgressFacts;

/* Returns whether only the server's options and secrets need renewing. */
extern bool ctl_join_rules_only_updates(const JoinProgressFacts *facts);

typedef struct JoinFilesFacts
{
	FoundData	data;
	bool		is_witness;
	bool		was_witness;
	bool		keeps_state;
	bool		has_node_directory; /* the configuration names one */
	bool		is_same_database;
} JoinFilesFacts;

/* Returns whether the configuration in the old data directory is this server's own, and so is worth keeping. */
extern bool ctl_join_rules_keeps_files(const JoinFilesFacts *facts);

#endif							/* CTL_JOIN_RULES_H */
