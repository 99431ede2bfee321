/*-------------------------------------------------------------------------
 *
 * change_list.c
 *		A list of changes of primary or of pauses of writes, and its stored form.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/lifecycle/change_list.h"
#include "port/checksum.h"

#define LINE_HEAD_SIZE		offsetof(PrimaryChange, requested_by)

static const char *const reasons[] = {
	[CAUSE_START] = "no primary at start",
	[CAUSE_UNREACHABLE] = "primary unreachable",
	[CAUSE_ENDED] = "primary aborted",
	[CAUSE_SHUTDOWN] = "primary shut down",
	[CAUSE_REQUEST] = "switchover requested",
	[CAUSE_PRIORITY] = "primary has priority 0",
	[CAUSE_STALLED] = "replication stalled",
	[CAUSE_UNHEALTHY] = "primary cannot serve clients",
	[CAUSE_STATE] = "primary cannot keep its state",
	[CAUSE_RESIGNED] = "primary resigned",
	[CAUSE_NO_LEASE] = "primary had no lease",
	[CAUSE_NO_ROOM] = "primary had no space or IDs",
	[CAUSE_CANCELED] = "switchover canceled",
	[CAUSE_UNCONFIRMED] = "standbys confirmed no WAL",
	[CAUSE_FORCED] = "new cluster forced"
};

static bool
is_pause(const PrimaryChange *line)
{
	return line->cause == CAUSE_NO_LEASE || line->cause == CAUSE_NO_ROOM || line->cause == CAUSE_CANCELED ||
		line->cause == CAUSE_UNCONFIRMED;
}

/* A term has one change of primary, but any number of pauses, which differ in their times. */
static bool
is_before(const PrimaryChange *line, const PrimaryChange *other)
{
	if (line->term != other->term)
		return line->term < other->term;
	return is_pause(line) && line->changed_at < other->changed_at;
}

void
change_list_put(PrimaryChanges *list, const PrimaryChange *line)
{
	PrimaryChange *lines = list->lines;
	int			place = 0;

	while (place < list->count && is_before(&lines[place], line))
		place++;
	if (place == list->count || is_before(line, &lines[place]))
	{
		if (list->count < PRIMARY_CHANGES_MAX)
			memmove(&lines[place + 1], &lines[place], (list->count++ - place) * sizeof(*line));
		else if (place == 0)
			return;
		else
			memmove(&lines[0], &lines[1], --place * sizeof(*line));
	}
	lines[place] = *line;
}

const PrimaryChange *
change_list_unended_pause(const PrimaryChanges *pauses)
{
	if (pauses->count == 0 || pauses->lines[pauses->count - 1].stopped_ms >= 0)
		return NULL;
	return &pauses->lines[pauses->count - 1];
}

/* The cause is not known if a primary has crashed before its first heartbeat, as it may in a loop. */
static bool
is_failure(const PrimaryChange *line)
{
	return line->cause == CAUSE_UNREACHABLE || line->cause == CAUSE_ENDED || line->cause == CAUSE_STALLED ||
		line->cause == CAUSE_UNHEALTHY || line->cause == CAUSE_STATE || line->cause == CAUSE_UNKNOWN;
}

int
change_list_count_failures(const PrimaryChanges *changes, TimestampTz now, int64 span_us)
{
	int			count = 0;

	/* A line has the time of another host's clock, which may be ahead. */
	for (const PrimaryChange *line = changes->lines; line < changes->lines + changes->count; line++)
		count += is_failure(line) && line->changed_at > now - span_us && line->changed_at < now + span_us;
	return count;
}

StringInfo
change_list_encode(const PrimaryChanges *list)
{
	StringInfo	bytes = makeStringInfo();
	pg_crc32c	crc;

	for (const PrimaryChange *line = list->lines; line < list->lines + list->count; line++)
		appendBinaryStringInfo(bytes, (const char *) line, LINE_HEAD_SIZE + strlen(line->requested_by) + 1);
	crc = checksum_of(bytes->data, bytes->len);
	appendBinaryStringInfo(bytes, (const char *) &crc, sizeof(crc));
	return bytes;
}

bool
change_list_merge(PrimaryChanges *list, const char *bytes, size_t size)
{
	pg_crc32c	crc;
	size_t		done = 0;

	if (size < sizeof(crc))
		return false;
	size -= sizeof(crc);
	crc = checksum_of(bytes, size);
	if (memcmp(&crc, bytes + size, sizeof(crc)) != 0)
		return false;
	while (done + LINE_HEAD_SIZE < size)
	{
		PrimaryChange line = {0};

		memcpy(&line, bytes + done, Min(size - done, LINE_HEAD_SIZE + HISTORY_REQUESTER_SIZE - 1));
		line.from.host[sizeof(line.from.host) - 1] = line.to.host[sizeof(line.to.host) - 1] = '\0';
		change_list_put(list, &line);
		done += LINE_HEAD_SIZE + strlen(line.requested_by) + 1;
	}
	return done == size;
}

const char *
change_list_reason(const PrimaryChange *line)
{
	return line->cause < lengthof(reasons) ? reasons[line->cause] : NULL;
}
