/*-------------------------------------------------------------------------
 *
 * needed_settings.h
 *		The one table of the values that a node needs in PostgreSQL's settings.
 *
 * pg_leaderctl writes these values when it sets a node up (setup_settings.c).  The server applies the table to a
 * trial start, a real start, ALTER SYSTEM and its configuration files (failover/commit/server_needs.h).
 *
 * The functions are pure, and allocate with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NEEDED_SETTINGS_H
#define PG_LEADER_NEEDED_SETTINGS_H

/* PostgreSQL's defaults for max_worker_processes, max_wal_senders and max_replication_slots. */
#define DEFAULT_WORKERS		8
#define DEFAULT_SENDERS		10
#define DEFAULT_SLOTS		10

/* Which values of a setting suit a node. */
typedef enum NeedRule
{
	NEED_ANY,
	NEED_DEFAULT,				/* any, as the server silently forces the
								 * default */
	NEED_ON,
	NEED_HINTS,					/* on, unless the data has checksums */
	NEED_EMPTY,
	NEED_NO_TARGET,				/* empty too; this is a recovery target */
	NEED_ZERO,
	NEED_WAL_LEVEL,

	/* At least the number that NeedFacts has. */
	NEED_SENDERS,
	NEED_SLOTS,
	NEED_WORKERS
} NeedRule;

typedef struct NeededSetting
{
	const char *name;
	NeedRule	rule;
	const char *by_default;		/* PostgreSQL's default */
	const char *reason;			/* what an unsuitable value would cause */
	bool		is_removed;		/* the setup and "leave" remove its lines */
} NeededSetting;

/* What the needs of a node depend on. */
typedef struct NeedFacts
{
	bool		is_witness;		/* it needs nothing but its workers */
	bool		has_checksums;
	bool		has_logical_slot;	/* one that needs wal_level = logical */
	int			senders;
	int			slots;
	int			workers;		/* of all libraries */
	bool		may_lack_worker;	/* it can do with one less */
} NeedFacts;

/* What is wrong with a value.  All fields are NULL if nothing is. */
typedef struct NeedVerdict
{
	const char *correction;		/* the value to use instead */
	const char *problem;		/* a clause, such as "fsync is off" */
	const char *hint;			/* a sentence */
} NeedVerdict;

/* The last row has no name. */
extern const NeededSetting needed_settings[];

/* Returns the row of a setting, or NULL if it has none. */
extern const NeededSetting *needed_settings_find(const char *name);

/*
 * Judges a value, which is spelled as in a configuration file, or NULL for the default.  A number or a Boolean that
 * cannot be parsed passes, since PostgreSQL reports that itself.
 */
extern NeedVerdict needed_settings_judge(const NeededSetting *setting, const char *value, const NeedFacts *facts);

#endif							/* PG_LEADER_NEEDED_SETTINGS_H */
