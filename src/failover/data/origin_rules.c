/*-------------------------------------------------------------------------
 *
 * origin_rules.c
 *		Decides whether anything but pg_leader has written a data directory.
 *
 * Pure; for the postmaster, the failover worker and a single-user server.
 *
 *-------------------------------------------------------------------------
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "failover/data/origin_rules.h"

#define ORIGIN_FORMAT	1

/* The length of the fields that versions up to 0.6 write. */
#define BASE_LENGTH		77

/*
 * Returns whether the state in pg_control is one of recovery.  In any other state, the server has been able to
 * write WAL of its own.
 */
static bool
is_in_recovery(OriginState state)
{
	return state == ORIGIN_DB_IN_ARCHIVE_RECOVERY || state == ORIGIN_DB_SHUTDOWNED_IN_RECOVERY ||
		state == ORIGIN_DB_IN_CRASH_RECOVERY;
}

/*
 * Returns whether a postmaster has started since the last run that pg_leader has recorded, which shows
 * in the modification time of postmaster.opts.  A time without nanoseconds is compared by its seconds
 * only, because some backup programs keep only whole seconds.
 */
static bool
has_other_postmaster_run(const OriginRecord *record, const OriginEvidence *found)
{
	return found->options_written.tv_sec != record->options_written.tv_sec ||
		(found->options_written.tv_nsec != record->options_written.tv_nsec &&
		 found->options_written.tv_nsec != 0);
}

/*
 * Returns whether the last run of the server that pg_leader has recorded has ended without a clean
 * stop.  A base backup also has a record that says "running", but is not such a case.
 */
static bool
was_interrupted(const OriginRecord *record, const OriginEvidence *found)
{
	return (record->phase == PHASE_RUNNING || record->phase == PHASE_STOPPING) && !found->has_backup_label;
}

/*
 * Returns whether standby.signal has stayed in place since the last run that pg_leader has recorded,
 * in which case no server can have accepted writes.  A file that was removed and put back is younger
 * than the recorded start.  The "guard" is a standby.signal that keeps a former primary from accepting
 * writes if it is started without pg_leader.  pg_leader rewrites that file, so it is recognized by its
 * content instead of its age.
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

/*
 * Returns whether only the WAL can show who has written the data.  That is so if the last run that
 * pg_leader has recorded has crashed, and another postmaster has run since, but apparently as a
 * standby on the same timeline.  This never applies to a copy of the data, because its standby.signal
 * is that of its source, and the position that this node has confirmed says nothing about the copy's
 * WAL.
 */
bool
origin_rules_depends_on_wal(const OriginRecord *record, const OriginEvidence *found)
{
	return was_interrupted(record, found) && has_other_postmaster_run(record, found) &&
		!found->is_copy && found->timeline <= record->joined && has_kept_signal(record, found);
}

/*
 * Returns whether all of the scanned WAL can have been written by the timeline's leader.
 *
 * An intact standby.signal does not prove that: the file may have been moved away for a while, and a standby
 * may have received another server's WAL.  But a server that accepts writes without a new timeline does so
 * after a shutdown checkpoint: either one that it has found, or the one that ends its crash recovery.  A
 * leader writes a shutdown checkpoint only as the last record of its timeline.  So there must be none, or just
 * one at the very end, which pg_leader already had.
 */
static bool
is_wal_of_leader(const OriginWal *wal)
{
	return wal->end != 0 &&
		(wal->shutdown_end == 0 || (wal->shutdown_end == wal->end && wal->end <= wal->own_end));
}

/*
 * Returns who has written the data, given that the last run that pg_leader has recorded has crashed,
 * and that no other postmaster has written since.
 *
 * A new timeline that is not from a promotion by pg_leader can then stem only from a manual promotion,
 * or from the leader: a standby can replay a little of its leader's new timeline before it has
 * recorded it.  The two differ in standby.signal, which a promotion removes before pg_control shows
 * anything.
 */
static Origin
judge_interrupted_run(const OriginRecord *record, const OriginEvidence *found)
{
	/*
	 * The server was a primary by pg_leader's promotion.  If it is shut down
	 * although no shutdown was recorded, a single-user server has run, which
	 * does not touch postmaster.opts.
	 */
	if (found->timeline == record->granted)
		return found->state == ORIGIN_DB_SHUTDOWNED && record->phase != PHASE_STOPPING ?
			ORIGIN_UNMANAGED : ORIGIN_OWN;
	if (found->timeline > record->joined)
		return is_in_recovery(found->state) && found->has_standby_signal ?
			ORIGIN_OWN : ORIGIN_PROMOTED;
	return is_in_recovery(found->state) ? ORIGIN_OWN : ORIGIN_UNMANAGED;
}

/*
 * Returns whether a server may have run as a primary since pg_leader last recorded the data's state in
 * *record.  Such a server shows in the state in pg_control or, once it has stopped or has recovered
 * from a crash, in a new checkpoint.
 */
static bool
has_been_written(const OriginRecord *record, const OriginEvidence *found)
{
	bool		is_same_checkpoint = found->checkpoint == record->checkpoint;

	/*
	 * A base backup has pg_leader's record of the server that it was taken
	 * from, which normally says "running", and has no postmaster.opts.  If
	 * the record says "stopped" instead, and the checkpoint has changed
	 * since, that server ran without pg_leader.
	 */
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

/*
 * Returns ORIGIN_OWN if only pg_leader has written the data since it made *record, and otherwise a
 * value that says what else has written it.
 */
static Origin
judge_writer(const OriginRecord *record, const OriginEvidence *found)
{
	if (found->is_wal_minimal)
		return ORIGIN_RESET;
	if ((was_interrupted(record, found) && !has_other_postmaster_run(record, found)) ||
		(origin_rules_depends_on_wal(record, found) && is_wal_of_leader(&found->wal)))
		return judge_interrupted_run(record, found);
	if (found->timeline > MAX(record->joined, record->granted))
		return ORIGIN_TIMELINE;
	return has_been_written(record, found) ? ORIGIN_UNMANAGED : ORIGIN_OWN;
}

Origin
origin_rules_judge(const OriginRecord *record, const OriginEvidence *found)
{
	Origin		writer;

	if (record->joined != 0 && origin_rules_is_foreign(record->origin))
		return record->origin;

	/*
	 * "pg_leaderctl setup" has verified that the data was that of a standby
	 * of the cluster.  That counts only while the data is still a backup or
	 * in recovery, as it may have been promoted since.
	 */
	if (found->has_join_file && !found->is_wal_minimal &&
		(found->has_backup_label || found->state == ORIGIN_DB_IN_ARCHIVE_RECOVERY ||
		 found->state == ORIGIN_DB_SHUTDOWNED_IN_RECOVERY))
		return ORIGIN_COPY;
	if (record->joined == 0)
		return ORIGIN_UNCLAIMED;
	writer = judge_writer(record, found);
	if (writer != ORIGIN_OWN)
		return writer;
	return found->has_backup_label || found->is_copy ? ORIGIN_COPY : record->origin;
}

void
origin_rules_set_verdict(OriginRecord *record, Origin origin, uint32_t timeline)
{
	if (origin_rules_is_foreign(origin) && !origin_rules_is_foreign(record->origin))
		record->own_checkpoint = record->checkpoint;
	else if (origin_rules_is_foreign(origin) && timeline > record->joined)
		record->own_checkpoint = ORIGIN_UNTRACEABLE;
	record->origin = origin;
}

/* A base backup of a member that has never been started has only that member's WAL. */
bool
origin_rules_is_adopted(const OriginRecord *record, const OriginEvidence *found)
{
	return found->has_join_file && (record->joined == 0 || !found->has_backup_label);
}

void
origin_rules_accept(OriginRecord *record, uint32_t timeline, uint64_t end)
{
	if (record->joined == 0 || origin_rules_is_foreign(record->origin) || record->adopted_end > end)
		record->adopted_end = end;
	record->joined = MAX(record->joined, timeline);
	record->phase = PHASE_RUNNING;
	record->origin = ORIGIN_OWN;
	if (record->own_checkpoint != end)
		record->own_checkpoint = 0;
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
			return "Its data is on a timeline that no elected leader began, "
				"as after archive recovery or a manual promotion.";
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
	snprintf(text, ORIGIN_TEXT_SIZE, " %X %X %X %08X %016llX %X %016llX %08X %016llX %016llX %016llX",
			 ORIGIN_FORMAT, record->phase, record->origin, record->granted,
			 (unsigned long long) record->checkpoint, record->state,
			 (unsigned long long) record->options_written.tv_sec,
			 (uint32_t) record->options_written.tv_nsec,
			 (unsigned long long) record->damaged_at,
			 (unsigned long long) record->adopted_end, (unsigned long long) record->own_checkpoint);
}

/* Parses a hexadecimal number, and advances *text past it. */
static uint64_t
next_number(const char **text)
{
	char	   *rest;
	uint64_t	number = strtoull(*text, &rest, 16);

	*text = rest;
	return number;
}

/*
 * Parses the text of origin_rules_format().  The text is accepted only if formatting the parsed record gives
 * the same text again.
 */
void
origin_rules_parse(const char *text, OriginRecord *record)
{
	const char *rest = text;
	OriginRecord parsed = {.joined = record->joined};
	char		expected[ORIGIN_TEXT_SIZE];
	uint64_t	format = next_number(&rest);
	uint64_t	phase = next_number(&rest);
	uint64_t	origin = next_number(&rest);

	*record = parsed;
	if (format != ORIGIN_FORMAT || phase > PHASE_LAST || origin > ORIGIN_LAST)
		return;
	parsed.phase = (OriginPhase) phase;
	parsed.origin = (Origin) origin;
	parsed.granted = (uint32_t) next_number(&rest);
	parsed.checkpoint = next_number(&rest);
	parsed.state = (OriginState) (next_number(&rest) & 0xF);
	parsed.options_written.tv_sec = (time_t) next_number(&rest);
	parsed.options_written.tv_nsec = (uint32_t) next_number(&rest);
	parsed.damaged_at = next_number(&rest);
	origin_rules_format(&parsed, expected);
	if (strncmp(text, expected, BASE_LENGTH) != 0)
		return;
	*record = parsed;

	/* The record is valid without the remaining fields. */
	parsed.adopted_end = next_number(&rest);
	parsed.own_checkpoint = next_number(&rest);
	origin_rules_format(&parsed, expected);
	if (strncmp(text, expected, ORIGIN_TEXT_SIZE - 1) == 0)
		*record = parsed;
}
