/*-------------------------------------------------------------------------
 *
 * needed_settings.c
 *		The one table of the values that a node needs in PostgreSQL's settings.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/needed_settings.h"

#define NO_REWIND	"A former primary could not be rewound."
#define NO_TARGET	"A member of the cluster follows the leader, and cannot have a recovery target."

/* t/331_needed_settings.pl reads the name and the rule of each row. */
const NeededSetting needed_settings[] = {
	{"wal_level", NEED_WAL_LEVEL, "replica", "Standbys or replication slots could not use the WAL of this server."},
	{"fsync", NEED_ON, "on", "A server would confirm commits that a power failure would lose."},
	{"full_page_writes", NEED_ON, "on", NO_REWIND},
	{"wal_log_hints", NEED_HINTS, "off", NO_REWIND},
	{"hot_standby", NEED_ON, "on", "Standbys could not report their status."},
	{"max_wal_senders", NEED_SENDERS, CppAsString2(DEFAULT_SENDERS), "The primary serves each standby, and backups."},
	{"max_replication_slots", NEED_SLOTS, CppAsString2(DEFAULT_SLOTS), "Each slot takes one, and so does a clone."},
	{"max_worker_processes", NEED_WORKERS, CppAsString2(DEFAULT_WORKERS), "The value is too low for pg_leader."},
	{"recovery_min_apply_delay", NEED_ZERO, "0", "A standby that does not know the end of its WAL cannot vote.", true},
	{"primary_slot_name", NEED_EMPTY, "", "The next primary would not have that replication slot.", true},
	{"recovery_target", NEED_NO_TARGET, "", NO_TARGET, true},
	{"recovery_target_lsn", NEED_NO_TARGET, "", NO_TARGET, true},
	{"recovery_target_name", NEED_NO_TARGET, "", NO_TARGET, true},
	{"recovery_target_time", NEED_NO_TARGET, "", NO_TARGET, true},
	{"recovery_target_xid", NEED_NO_TARGET, "", NO_TARGET, true},
	{"recovery_target_action", NEED_ANY, "pause", NULL, true},
	{"recovery_target_inclusive", NEED_ANY, "on", NULL, true},

	/* A standby has to follow each leader's new timeline. */
	{"recovery_target_timeline", NEED_DEFAULT, "latest", NULL, true},

	/* A former primary becomes a standby by feigning a crash. */
	{"restart_after_crash", NEED_DEFAULT, "on"},

	/* This cannot work without primary_slot_name, and would log errors. */
	{"sync_replication_slots", NEED_DEFAULT, "off", NULL, true},

	/*
	 * The server computes this.  Without pg_leader, an old value would hold
	 * up commits.
	 */
	{"synchronous_standby_names", NEED_ANY, "", NULL, true},
	{NULL}
};

static const NeedVerdict suitable = {NULL};

const NeededSetting *
needed_settings_find(const char *name)
{
	for (const NeededSetting *setting = needed_settings; setting->name != NULL; setting++)
	{
		if (pg_strcasecmp(setting->name, name) == 0)
			return setting;
	}
	return NULL;
}

static NeedVerdict
unsuitable(const char *correction, const char *problem, const char *hint)
{
	NeedVerdict verdict = {correction, problem, hint};

	return verdict;
}

/* Returns whether a value means "off".  PostgreSQL accepts any unambiguous prefix of its words for that. */
static bool
is_off(const char *value)
{
	static const char *const words[] = {"off", "false", "no", "0"};

	for (size_t i = 0; i < lengthof(words); i++)
	{
		if (pg_strncasecmp(value, words[i], strlen(value)) == 0)
			return pg_strncasecmp(value, "on", strlen(value)) != 0;
	}
	return false;
}

/* Returns whether a value is a number below "least".  It may be octal or hexadecimal, or a fraction that is rounded. */
static bool
is_below(const char *value, int least)
{
	char	   *end;
	double		number = (double) strtol(value, &end, 0);

	if (*end == '.' || *end == 'e' || *end == 'E')
		number = strtod(value, &end);
	return end != value && number <= least - 0.5;
}

static NeedVerdict
judge_number(const char *name, const char *value, int least, int correction, const char *who_needs)
{
	if (!is_below(value, least))
		return suitable;
	return unsuitable(psprintf("%d", correction),
					  psprintf("%s is %s, although %s at least %d", name, value, who_needs, least),
					  psprintf("Set %s to at least %d, and preferably to %d or more.", name, least, correction));
}

static NeedVerdict
judge_wal_level(const char *value, const NeedFacts *facts)
{
	if (facts->has_logical_slot && pg_strcasecmp(value, "logical") != 0)
		return unsuitable("logical", psprintf("wal_level is %s, although there are logical replication slots", value),
						  "Set wal_level to logical, or drop those slots.");
	if (pg_strcasecmp(value, "minimal") == 0)
		return unsuitable("replica", "wal_level is minimal", "Set wal_level to replica or logical.");
	return suitable;
}

NeedVerdict
needed_settings_judge(const NeededSetting *setting, const char *value, const NeedFacts *facts)
{
	const char *name = setting->name;

	if (facts->is_witness && setting->rule != NEED_WORKERS)
		return suitable;
	if (value == NULL)
		value = setting->by_default;
	switch (setting->rule)
	{
		case NEED_ANY:
		case NEED_DEFAULT:
			break;
		case NEED_ON:
			if (is_off(value))
				return unsuitable("on", psprintf("%s is off", name), psprintf("Set %s to on.", name));
			break;
		case NEED_HINTS:
			if (is_off(value) && !facts->has_checksums)
				return unsuitable("on", "neither data checksums nor wal_log_hints are enabled",
								  "Set wal_log_hints to on, or enable checksums with pg_checksums.");
			break;
		case NEED_EMPTY:
			if (value[0] != '\0')
				return unsuitable("", psprintf("%s is set", name),
								  "Remove the setting, as pg_leader keeps WAL for its members.");
			break;
		case NEED_NO_TARGET:
			if (value[0] != '\0')
				return unsuitable("", psprintf("%s is set", name),
								  "To restore a member, remove the setting.  To take the whole cluster back to that "
								  "point, run \"pg_leaderctl recover\".");
			break;
		case NEED_ZERO:
			if (strtod(value, NULL) > 0)
				return unsuitable("0", psprintf("%s is set", name),
								  "Remove the setting, or delay a standby that is not a member of the cluster.");
			break;
		case NEED_WAL_LEVEL:
			return judge_wal_level(value, facts);
		case NEED_SENDERS:
			return judge_number(name, value, facts->senders, Max(facts->senders, DEFAULT_SENDERS), "the nodes need");
		case NEED_SLOTS:
			return judge_number(name, value, Max(facts->slots, 1), facts->slots + DEFAULT_SLOTS, "this node needs");
		case NEED_WORKERS:

			/* The correction leaves as many slots free as a plain server has. */
			if (is_below(value, facts->workers - facts->may_lack_worker))
				return judge_number(name, value, facts->workers, facts->workers + DEFAULT_WORKERS,
									"pg_leader and the other libraries need");
			break;
	}
	return suitable;
}
