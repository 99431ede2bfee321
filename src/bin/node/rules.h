/*-------------------------------------------------------------------------
 *
 * rules.h
 *		The decisions in front of what "reinit", "leave" and a recovery change, and of the moves of former data.
 *
 * The functions are pure.  Their callers collect the facts, and word the refusals.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SETUP_RULES_H
#define CTL_SETUP_RULES_H

/* ----------
 * The former data of a join
 * ----------
 */

typedef struct DirectoryFacts
{
	bool		is_mount_point;
	bool		is_link;
	bool		has_writable_parent;
} DirectoryFacts;

/* Returns whether a directory could be renamed in place. */
extern bool ctl_rules_may_rename(DirectoryFacts directory);

/* Returns whether a data directory could be renamed without taking away what has to stay. */
extern bool ctl_rules_may_set_aside(DirectoryFacts data, DirectoryFacts wal, bool holds_node_directory);

/* ----------
 * "reinit"
 * ----------
 */

typedef struct ReinitFacts
{
	bool		is_answering;	/* the local server */
	bool		is_confirmed;	/* option --yes */
	bool		is_dispensable;
} ReinitFacts;

/* Returns whether a standby may be stopped for as long as a clone takes. */
extern bool ctl_rules_may_reinit(const ReinitFacts *facts);

/* ----------
 * "leave"
 * ----------
 */

typedef enum LeaveRefusal
{
	LEAVE_ALLOWED,
	LEAVE_NOT_PRIMARY,
	LEAVE_NOT_ONLY_VOTER,
	LEAVE_WITNESS_IN_USE,		/* its cluster has a leader */
	LEAVE_WITNESS_UNSURE		/* it knows none, and --yes was not given */
} LeaveRefusal;

typedef struct LeavePrimaryFacts
{
	bool		is_standby;
	const char *state;			/* in the words of pg_controldata */
	bool		is_only_voter;
} LeavePrimaryFacts;

/* Decides whether a server that has been stopped as the primary may start again without pg_leader. */
extern LeaveRefusal ctl_rules_leave_as_primary(const LeavePrimaryFacts *facts);

/* Decides whether a witness may be stopped, from the role that its server reports. */
extern LeaveRefusal ctl_rules_leave_as_witness(const char *role, bool has_leader, bool is_confirmed);

/* ----------
 * The recovery
 * ----------
 */

typedef enum CtlRecoveryStage
{
	RECOVERY_NONE,				/* the data was not restored for a recovery */
	RECOVERY_REPLAYING,			/* PostgreSQL has yet to finish its recovery */
	RECOVERY_REPLAYED,			/* the cluster has yet to be created */
	RECOVERY_ACCEPTED			/* the cluster exists, but the command was
								 * interrupted */
} CtlRecoveryStage;

/* "record" is the text of RECOVERY_FILE, or NULL. */
extern CtlRecoveryStage ctl_rules_recovery_stage(const char *record, bool has_signal, bool has_timeline_file);

/* Returns whether recovery.signal has to be written again.  "state" is in the words of pg_controldata. */
extern bool ctl_rules_lacks_signal(bool has_signal, const char *state);

/*
 * Returns the history of a timeline that a recovery has just begun, without the ancestors that replay has not reached.
 * Returns NULL if it names no such ancestor.
 */
extern char *ctl_rules_reached_history(const char *history);

/* How a standby holds WAL back (held_replay.h). */
typedef struct HeldReplayFacts
{
	bool		has_target;		/* in the configuration files */
	bool		has_timeline;	/* they name a timeline to follow */
	bool		has_loaded_target;
	bool		has_target_option;	/* on the server's command line */
	bool		is_delayed;
	bool		is_paused;
	bool		runs_as_node;
	bool		was_primary;	/* when it last ran */
} HeldReplayFacts;

typedef enum HeldReplay
{
	REPLAY_ALL,
	REPLAY_TO_TARGET,

	/* The others are refusals. */
	REPLAY_DELAYED,
	REPLAY_PAUSED,
	REPLAY_HAS_TARGET,
	REPLAY_TARGET_NOT_IN_FILES
} HeldReplay;

/* Decide how far a join and "recover" may replay the WAL of a standby. */
extern HeldReplay ctl_rules_join_replay(const HeldReplayFacts *facts);
extern HeldReplay ctl_rules_force_replay(const HeldReplayFacts *facts);

/* What a force knows of another server (init/former_servers.h). */
typedef struct FormerServerFacts
{
	bool		runs;			/* it has answered, if only with an error */
	bool		is_down;		/* its host says that nothing listens there */
	bool		is_expected;	/* the force deals with it in another way */
	bool		is_of_host;		/* this host has been in its cluster */
	bool		takes_place;	/* this server has an address of its cluster */
	bool		is_in_service;	/* this standby runs, and may have clients */
} FormerServerFacts;

/* The gravest comes last. */
typedef enum FormerVerdict
{
	FORMER_NO_OBSTACLE,
	FORMER_RUNS_APART,			/* the new cluster is a drill */
	FORMER_SILENT,				/* the user has to confirm that it is down */

	/* The others are refusals. */
	FORMER_SHARES_CLIENTS,
	FORMER_REPLACED
} FormerVerdict;

extern bool ctl_rules_former_must_be_down(const FormerServerFacts *facts);
extern FormerVerdict ctl_rules_former_server(const FormerServerFacts *facts);

#endif							/* CTL_SETUP_RULES_H */
