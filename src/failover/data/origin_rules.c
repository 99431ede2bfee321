/*-------------------------------------------------------------------------
 *
 * origin_rules.c
 *		Decides whether anything but pg_leader has written a data directory.
 *
 * Pure; for the postmaster, the failover worker and a single-user server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/data/origin_rules.h"

#define ORIGIN_FORMAT	1

/* In any other state the server has been able to write WAL. */
static bool
is_in_recovery(DBState state)
{
	return state == DB_IN_ARCHIVE_RECOVERY || state == DB_SHUTDOWNED_IN_RECOVERY ||
		state == DB_IN_CRASH_RECOVERY;
}

/* Some archivers keep whole seconds only. */
static bool
has_other_postmaster_run(const OriginRecord *record, const OriginEvidence *found)
{
	return found->options_written.tv_sec != record->options_written.tv_sec ||
		(found->options_written.tv_nsec != record->options_written.tv_nsec &&
		 found->options_written.tv_nsec != 0);
}

static bool
was_interrupted(const OriginRecord *record, const OriginEvidence *found)
{
	return (record->phase == PHASE_RUNNING || record->phase == PHASE_STOPPING) && !found->has_backup_label;
}

/*
 * No server accepts writes while it has standby.signal.  One that somebody has put back is
 * younger than the start that was recorded; a guard has a text instead, as it is renewed.
 */
static bool
has_kept_signal(const OriginRecord *record, const OriginEvidence *found)
{
	const struct timespec *made = &found->signal_written;
	const struct timespec *started = &record->options_written;

	if (!found->has_standby_signal)
		return found->has_guard;
	return made->tv_sec < started->tv_sec || (made->tv_sec == started->tv_sec && made->tv_nsec <= started->tv_nsec);
}

/* A copy has its source's signal, and what this node has confirmed says nothing of it. */
bool
origin_rules_depends_on_wal(const OriginRecord *record, const OriginEvidence *found)
{
	return was_interrupted(record, found) && has_other_postmaster_run(record, found) &&
		!found->is_copy && found->timeline <= record->joined && has_kept_signal(record, found);
}

/*
 * The signal may have been put aside for a while, and a standby may have received another
 * server's WAL.  But a server that accepts writes without a new timeline does so after a
 * shutdown checkpoint: one that it has found, or that which ends its crash recovery.  A
 * leader writes one only as the last record of its timeline.
 */
static bool
is_wal_of_leader(const OriginWal *wal)
{
	return wal->end != InvalidXLogRecPtr &&
		(wal->shutdown_end == InvalidXLogRecPtr || (wal->shutdown_end == wal->end && wal->end <= wal->own_end));
}

/*
 * No other postmaster has written, so only a manual promotion can have begun a timeline.
 * A standby can replay a little of its leader's timeline before it has recorded it.
 * A promotion removes standby.signal before pg_control shows anything.
 */
static Origin
judge_interrupted_run(const OriginRecord *record, const OriginEvidence *found)
{
	/* Single-user mode leaves that, and does not touch postmaster.opts. */
	if (found->timeline == record->granted)
		return found->state == DB_SHUTDOWNED && record->phase != PHASE_STOPPING ?
			ORIGIN_UNMANAGED : ORIGIN_OWN;
	if (found->timeline > record->joined)
		return is_in_recovery(found->state) && found->has_standby_signal ?
			ORIGIN_OWN : ORIGIN_PROMOTED;
	return is_in_recovery(found->state) ? ORIGIN_OWN : ORIGIN_UNMANAGED;
}

/*
 * A server that has run as a primary shows that by its state, or, once it has
 * stopped or recovered from a crash, by a new checkpoint.
 */
static bool
has_been_written(const OriginRecord *record, const OriginEvidence *found)
{
	bool		is_same_checkpoint = found->checkpoint == record->checkpoint;

	/* A backup has its source's record, and no postmaster.opts. */
	if (found->has_backup_label)
		return record->phase == PHASE_STOPPED && !is_same_checkpoint;

	switch (record->phase)
	{
		case PHASE_UNRECORDED:
			break;
		case PHASE_STARTING:
			return !is_in_recovery(found->state) &&
				!(is_same_checkpoint && found->state == record->state);
		case PHASE_RUNNING:
		case PHASE_STOPPING:
			return true;
		case PHASE_STOPPED:
			return !is_same_checkpoint ||
				!(is_in_recovery(found->state) || found->state == record->state);
	}
	return false;
}

static Origin
judge_writer(const OriginRecord *record, const OriginEvidence *found)
{
	if (found->is_wal_minimal)
		return ORIGIN_RESET;
	if ((was_interrupted(record, found) && !has_other_postmaster_run(record, found)) ||
		(origin_rules_depends_on_wal(record, found) && is_wal_of_leader(&found->wal)))
		return judge_interrupted_run(record, found);
	if (found->timeline > Max(record->joined, record->granted))
		return ORIGIN_TIMELINE;
	return has_been_written(record, found) ? ORIGIN_UNMANAGED : ORIGIN_OWN;
}

Origin
origin_rules_judge(const OriginRecord *record, const OriginEvidence *found)
{
	Origin		writer;

	if (record->joined != 0 && origin_rules_is_foreign(record->origin))
		return record->origin;

	/* That it was a standby of the cluster says nothing of a later promotion. */
	if (found->has_join_file && !found->is_wal_minimal &&
		(found->has_backup_label || found->state == DB_IN_ARCHIVE_RECOVERY ||
		 found->state == DB_SHUTDOWNED_IN_RECOVERY))
		return ORIGIN_COPY;
	if (record->joined == 0)
		return ORIGIN_UNCLAIMED;
	writer = judge_writer(record, found);
	if (writer != ORIGIN_OWN)
		return writer;
	return found->has_backup_label || found->is_copy ? ORIGIN_COPY : record->origin;
}

const char *
origin_rules_describe(Origin origin)
{
	switch (origin)
	{
		case ORIGIN_OWN:
			break;
		case ORIGIN_COPY:
			return "Its data is a copy, or was restored from a backup.";
		case ORIGIN_SHORT:
			return "It has less WAL than it has confirmed: its data was restored, or its WAL is damaged.";
		case ORIGIN_UNCLAIMED:
		case ORIGIN_PREDATES:
			return "Its data is not from this cluster, or is older than the cluster.";
		case ORIGIN_PROMOTED:
			return "It was promoted manually.";
		case ORIGIN_TIMELINE:
			return "Its data is on a timeline that no elected leader began, as after archive recovery or a manual promotion.";
		case ORIGIN_RESET:
			return "Its WAL was reset by pg_resetwal, or written with wal_level = minimal.";
		case ORIGIN_UNMANAGED:
			return "A server has run on its data without pg_leader.";
		case ORIGIN_MISMATCH:
			return "Its WAL is not the leader's, although it has the same timeline.";
	}
	return "";
}

void
origin_rules_format(const OriginRecord *record, char text[ORIGIN_TEXT_SIZE])
{
	snprintf(text, ORIGIN_TEXT_SIZE, " %X %X %X %08X %016llX %X %016llX %08X %016llX",
			 ORIGIN_FORMAT, record->phase, record->origin, record->granted,
			 (unsigned long long) record->checkpoint, record->state,
			 (unsigned long long) record->options_written.tv_sec,
			 (uint32) record->options_written.tv_nsec,
			 (unsigned long long) record->damaged_at);
}

static uint64
next_number(const char **text)
{
	char	   *rest;
	uint64		number = strtou64(*text, &rest, 16);

	*text = rest;
	return number;
}

void
origin_rules_parse(const char *text, OriginRecord *record)
{
	const char *rest = text;
	OriginRecord parsed = {.joined = record->joined};
	char		expected[ORIGIN_TEXT_SIZE];
	uint64		format = next_number(&rest);
	uint64		phase = next_number(&rest);
	uint64		origin = next_number(&rest);

	*record = parsed;
	if (format != ORIGIN_FORMAT || phase > PHASE_LAST || origin > ORIGIN_LAST)
		return;
	parsed.phase = (OriginPhase) phase;
	parsed.origin = (Origin) origin;
	parsed.granted = (TimeLineID) next_number(&rest);
	parsed.checkpoint = next_number(&rest);
	parsed.state = (DBState) (next_number(&rest) & 0xF);
	parsed.options_written.tv_sec = (time_t) next_number(&rest);
	parsed.options_written.tv_nsec = (uint32) next_number(&rest);
	parsed.damaged_at = next_number(&rest);
	origin_rules_format(&parsed, expected);
	if (strncmp(text, expected, ORIGIN_TEXT_SIZE - 1) == 0)
		*record = parsed;
}
