/*-------------------------------------------------------------------------
 *
 * forked_wal.c
 *		Finds the WAL that a standby of this host has beyond a fork, or has yet to replay.
 *
 * The server's own pg_waldump decodes the records.  It is first asked for statistics, which tell where the valid
 * records end, and which it does not print after any other error.  Then it lists the records up to there, which has
 * to succeed.  It never translates either output.
 *
 * pg_waldump fails in the same way at the end of WAL as at damage.  The headers of the pages tell these apart, since
 * the old contents of a recycled file cannot have the right addresses.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "bin/lib/directory.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/node/forked_wal.h"
#include "bin/server/installation.h"
#include "common/timeline_history.h"

/* Valid records of one timeline. */
typedef struct WalSpan
{
	const CtlLocal *local;
	int64		segment_bytes;
	uint32		timeline;
	uint64		begin;
	uint64		end;			/* 0 if there is no record */
	char	   *output;			/* of pg_waldump; NULL if it was not run */
} WalSpan;

/* What a listing of records has shown so far. */
typedef struct WalListing
{
	WalSpan		span;			/* that is being listed */
	char	   *other_line;		/* the latest that is no record */
	uint64		last_record;
	int64		last_transaction_us;

	/* The search for a target, unless that is NULL */
	const WalTarget *target;
	uint64		checkpoint;
	bool		is_passed;		/* it lies before the checkpoint */
	bool		has_earlier;	/* a transaction has ended before it */
	WalSpan		stop;			/* begins at its record, if that was found */
} WalListing;

uint32
ctl_forked_wal_next_timeline(const CtlLocal *local, uint32 timeline)
{
	for (char **name = ctl_directory_list(ctl_local_data_file(local, XLOGDIR)); *name; name++)
	{
		uint32		found = IsXLogFileName(*name) ? (uint32) strtoul(pnstrdup(*name, 8), NULL, 16) : 0;

		if (found > timeline)
			return found;
	}
	return 0;
}

static char *
segment_path(const WalSpan *span, uint64 position)
{
	char		name[MAXFNAMELEN];

	XLogFileName(name, span->timeline, position / span->segment_bytes, span->segment_bytes);
	return ctl_local_data_file(span->local, psprintf(XLOGDIR "/%s", name));
}

/* Returns the page of a position, until the next call, or NULL if it has not been written as that page. */
static XLogPageHeader
read_page(const WalSpan *span, uint64 position)
{
	static PGAlignedXLogBlock page;
	XLogPageHeader header = (XLogPageHeader) page.data;
	uint64		address = position - position % XLOG_BLCKSZ;
	const char *path = segment_path(span, address);
	int			fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t		length = 1;

	memset(&page, 0, sizeof(page));
	for (ssize_t done = 0; fd >= 0 && length > 0 && done < XLOG_BLCKSZ; done += length)
		length = pread(fd, page.data + done, XLOG_BLCKSZ - done, (off_t) (address % span->segment_bytes) + done);
	if (fd < 0 ? errno != ENOENT : length < 0)
		ctl_fail_at_file("could not read file \"%s\": %m", path);
	if (fd >= 0)
		close(fd);
	return address != 0 && header->xlp_pageaddr == address ? header : NULL;
}

static bool
ends_record(XLogPageHeader page)
{
	return page && page->xlp_rem_len <= XLOG_BLCKSZ - XLogPageHeaderSize(page);
}

/* Returns whether the headers show a whole record after the end of another, be it valid or damaged. */
static bool
goes_on(const WalSpan *span, uint64 position)
{
	XLogPageHeader page = read_page(span, position);
	uint64		offset = page ? Max(position % XLOG_BLCKSZ, XLogPageHeaderSize(page)) : XLOG_BLCKSZ;

	if (offset + SizeOfXLogRecord <= XLOG_BLCKSZ)
	{
		const XLogRecord *record = (const XLogRecord *) ((const char *) page + offset);

		if (record->xl_tot_len >= SizeOfXLogRecord && offset + record->xl_tot_len <= XLOG_BLCKSZ &&
			record->xl_prev < position && position - record->xl_prev <= span->segment_bytes)
			return true;
	}
	for (uint64 next = position + XLOG_BLCKSZ; (page = read_page(span, next)) != NULL; next += XLOG_BLCKSZ)
	{
		if (ends_record(page))
			return true;
	}

	/* The file of that position may be lost. */
	return ends_record(read_page(span, TYPEALIGN64(span->segment_bytes, position + 1)));
}

/* Returns a command that reads a span.  Its files are named, or pg_waldump might take the size from an empty one. */
static const char **
make_command(const WalSpan *span, const char *option, const char *other_option)
{
	SimpleStringList words = {0};

	simple_string_list_append(&words, ctl_installation_program(span->local, "pg_waldump"));
	simple_string_list_append(&words, psprintf("--start=%X/%X", LSN_FORMAT_ARGS(span->begin)));
	simple_string_list_append(&words, psprintf("--end=%X/%X", LSN_FORMAT_ARGS(span->end)));
	if (option)
		simple_string_list_append(&words, option);
	if (other_option)
		simple_string_list_append(&words, other_option);
	simple_string_list_append(&words, segment_path(span, span->begin));
	simple_string_list_append(&words, segment_path(span, span->end - 1));
	return ctl_program_arguments(&words);
}

/* Advances *text to what follows a label.  Returns false if it has none. */
static bool
pass_label(const char **text, const char *label)
{
	const char *found = strstr(*text, label);

	if (found)
		*text = found + strlen(label);
	return found != NULL;
}

/* Returns the valid records from a position on, on the timeline of "span", or only the first of them. */
static WalSpan
measure(WalSpan span, uint64 position, bool only_first)
{
	const char *text;

	span.begin = position;
	span.end = 0;
	span.output = NULL;
	if (!read_page(&span, position))
		return span;

	/* pg_waldump would wait five seconds for a missing file. */
	span.end = TYPEALIGN64(span.segment_bytes, position + 1);
	while (read_page(&span, span.end))
		span.end += span.segment_bytes;
	(void) ctl_program_run(make_command(&span, "--stats=record", only_first ? "--limit=1" : NULL), PROGRAM_C_LOCALE,
						   &span.output);
	span.end = 0;
	text = span.output;
	if (pass_label(&text, "WAL statistics between ") && history_take_lsn(&text, &span.begin) &&
		pass_label(&text, " and "))
		(void) history_take_lsn(&text, &span.end);
	return span;
}

static uint64
count_records(const WalSpan *span, const char *type)
{
	const char *text = span->output;

	return span->end != 0 && pass_label(&text, psprintf("\n%s ", type)) ? strtou64(text, NULL, 10) : 0;
}

ForkedWal
ctl_forked_wal_read(const CtlLocal *local, int64 segment_bytes, uint32 timeline, uint64 fork)
{
	const WalSpan files = {local, segment_bytes, timeline};
	const WalSpan span = measure(files, fork, false);
	ForkedWal	wal;

	wal.exists = span.end != 0 || goes_on(&files, fork);
	wal.commits = count_records(&span, "Transaction/COMMIT") + count_records(&span, "Transaction/PREPARE") +
		count_records(&span, "Transaction/COMMIT_PREPARED");
	return wal;
}

/* Returns the time since 1970 in the description of a commit or an abort.  A prepared transaction's ID precedes it. */
static int64
read_end_of_transaction(const char *type, const char *description, uint32 *xid)
{
	struct tm	parts = {0};

	if (strcmp(type, "COMMIT_PREPARED") == 0 || strcmp(type, "ABORT_PREPARED") == 0)
	{
		if (history_take_number(&description, 10, xid) && *description == ':')
			description++;
	}
	else if (strcmp(type, "COMMIT") != 0 && strcmp(type, "ABORT") != 0)
		return 0;
	description = strptime(description, " %Y-%m-%d %T.", &parts);
	return description ? timegm(&parts) * USECS_PER_SEC + strtol(description, NULL, 10) : 0;
}

/* Notes what the listing's last record shows of its target.  "ended_us" is 0 unless it ends transaction "xid". */
static void
seek_target(WalListing *listing, const char *type, const char *description, uint32 xid, int64 ended_us)
{
	const WalTarget *target = listing->target;
	bool		is_stop;

	if (target->name[0] != '\0')
		is_stop = strcmp(type, "RESTORE_POINT") == 0 && strcmp(description, target->name) == 0;
	else if (target->xid != 0)
		is_stop = ended_us != 0 && xid == target->xid;
	else
		is_stop = ended_us > target->time_us - target->is_exclusive;

	if (is_stop && listing->last_record < listing->checkpoint)
		listing->is_passed = true;
	else if (is_stop)
	{
		listing->stop = listing->span;
		listing->stop.begin = listing->last_record;
	}
	else if (ended_us != 0)
		listing->has_earlier = true;

	/* A checkpoint shows that older transactions have ended. */
	if (target->xid != 0 && listing->last_record <= listing->checkpoint && strstr(type, "CHECKPOINT_") == type &&
		pass_label(&description, "oldest running xid "))
	{
		uint32		oldest = (uint32) strtoul(description, NULL, 10);

		listing->is_passed |= oldest != 0 && (int32) (target->xid - oldest) < 0;
	}
}

/* A name in a record may have line breaks, so a line that is no record need not be an error. */
static void
take_line(const char *line, void *argument)
{
	WalListing *listing = argument;
	const char *text = line;
	char	   *type;
	uint32		xid;
	uint64		position;
	int64		ended_us;

	if (strncmp(line, "rmgr: ", strlen("rmgr: ")) != 0 ||
		!pass_label(&text, ", tx: ") || !history_take_number(&text, 10, &xid) ||
		!pass_label(&text, ", lsn: ") || !history_take_lsn(&text, &position) || !pass_label(&text, ", desc: "))
	{
		pg_free(listing->other_line);
		listing->other_line = pg_strdup(line);
		return;
	}
	type = pnstrdup(text, strcspn(text, " "));
	(void) pass_label(&text, " ");
	listing->last_record = position;
	ended_us = read_end_of_transaction(type, text, &xid);
	listing->last_transaction_us = Max(listing->last_transaction_us, ended_us);
	if (listing->target && listing->stop.begin == 0)
		seek_target(listing, type, text, xid, ended_us);
	pfree(type);
}

static void
fail_to_read(const WalSpan *span, const char *detail)
{
	ctl_fail(psprintf("could not read file \"%s\" with pg_waldump", segment_path(span, span->begin)), detail,
			 ctl_hint(HINT_INSTALL_WALDUMP));
}

/* Lists the records of the listing's span.  It is much faster to leave out those that change the data. */
static void
list_records(WalListing *listing, bool lists_all)
{
	const char **command = lists_all ? make_command(&listing->span, NULL, NULL) :
	make_command(&listing->span, "--rmgr=Transaction", "--rmgr=XLOG");

	ctl_program_set_variable("TZ", "UTC0");
	if (!ctl_program_run_by_lines(command, PROGRAM_C_LOCALE, take_line, listing) || listing->last_record == 0)
		fail_to_read(&listing->span, listing->other_line);
}

/* Lists the records from the checkpoint on, through all timelines.  The listing keeps the last span. */
static void
list_from_checkpoint(WalListing *listing, const CtlLocal *local, const CtlControl *control)
{
	WalSpan		files = {local, control->segment_bytes, control->checkpoint_timeline};

	listing->span = files;
	listing->span.end = control->checkpoint;
	for (; files.timeline != 0; files.timeline = ctl_forked_wal_next_timeline(local, files.timeline))
	{
		uint64		position = listing->span.end;
		bool		is_expected = goes_on(&files, position);
		WalSpan		span;

		/*
		 * A recovery fetches the segment in which a timeline begins only
		 * under the new name, and the former timeline's last record may reach
		 * into it.
		 */
		if (is_expected && files.timeline > listing->span.timeline && !read_page(&files, position))
			position = TYPEALIGN64(files.segment_bytes, position + 1);
		span = measure(files, position, false);
		if (span.end == 0 && span.output && is_expected)
			fail_to_read(&span, span.output);

		/* A page's first record begins after its header. */
		if (span.end != 0 && (span.begin == position || position % XLOG_BLCKSZ == 0))
		{
			listing->span = span;
			list_records(listing, false);
		}
	}
}

/* Lists the records before the checkpoint, from the oldest segment that leads to it. */
static void
list_before_checkpoint(WalListing *listing, const CtlLocal *local, const CtlControl *control)
{
	const WalSpan files = {local, control->segment_bytes, control->checkpoint_timeline};
	uint64		position = control->checkpoint - control->checkpoint % files.segment_bytes;

	while (position > 0 && read_page(&files, position - files.segment_bytes))
		position -= files.segment_bytes;
	listing->span = measure(files, position, false);
	if (listing->span.end > control->checkpoint)
	{
		listing->span.end = measure(files, control->checkpoint, true).end;
		list_records(listing, false);
	}
}

/* Returns where a target lies whose recovery stops at that record. */
static TargetPlace
place_of(const WalSpan *record, const CtlControl *control, bool stops_before)
{
	if (record->end == 0)
		fail_to_read(record, record->output);
	if (record->begin < control->checkpoint || record->end < control->min_recovery_point)
		return TARGET_PASSED;
	return stops_before && record->end == control->min_recovery_point ? TARGET_PASSED : TARGET_AHEAD;
}

/* PostgreSQL stops at the first record that begins at that position, or after it. */
static TargetPlace
find_position(const CtlLocal *local, const CtlControl *control, const WalTarget *target)
{
	WalSpan		files = {local, control->segment_bytes, control->checkpoint_timeline};

	if (target->lsn <= ctl_forked_wal_ending(local, control).last_record)
	{
		for (; files.timeline != 0; files.timeline = ctl_forked_wal_next_timeline(local, files.timeline))
		{
			const WalSpan record = measure(files, target->lsn, true);

			if (record.end != 0)
				return place_of(&record, control, target->is_exclusive);
		}
	}
	return target->lsn < Max(control->checkpoint, control->min_recovery_point) ? TARGET_PASSED : TARGET_NOT_FOUND;
}

TargetPlace
ctl_forked_wal_find_target(const CtlLocal *local, const CtlControl *control, const WalTarget *target)
{
	WalListing	listing = {.target = target,.checkpoint = control->checkpoint};
	bool		has_name = target->name[0] != '\0';
	WalSpan		record;

	if (target->lsn != 0)
		return find_position(local, control, target);

	/* PostgreSQL begins later, and would stop for a time at once. */
	list_before_checkpoint(&listing, local, control);
	list_from_checkpoint(&listing, local, control);

	/* A later restore point may have the name of an earlier one. */
	if (listing.is_passed && !(has_name && listing.stop.begin != 0))
		return TARGET_PASSED;

	/* The time of the checkpoint has only whole seconds. */
	if (target->time_us != 0 && !listing.has_earlier && target->time_us < (control->checkpoint_s + 1) * USECS_PER_SEC)
		return TARGET_MAYBE_PASSED;
	if (listing.stop.begin == 0)
		return TARGET_NOT_FOUND;
	record = measure(listing.stop, listing.stop.begin, true);
	return place_of(&record, control, target->time_us != 0 || (target->is_exclusive && !has_name));
}

WalEnding
ctl_forked_wal_ending(const CtlLocal *local, const CtlControl *control)
{
	WalListing	listing = {0};
	WalEnding	ending = {0};
	WalSpan		last;

	list_from_checkpoint(&listing, local, control);
	ending.timeline = listing.span.timeline;
	ending.end = listing.span.end;
	ending.last_transaction_us = listing.last_transaction_us;
	if (ending.end == control->checkpoint)
		return ending;

	/* Only records that were left out can follow. */
	listing.span.begin = Max(listing.span.begin, listing.last_record);
	list_records(&listing, true);
	ending.last_record = listing.last_record;
	last = measure(listing.span, ending.last_record, true);
	ending.is_shutdown = last.end == ending.end && count_records(&last, "XLOG/CHECKPOINT_SHUTDOWN") == 1 &&
		!goes_on(&last, ending.end);
	ending.is_replayed = ending.end == control->min_recovery_point ||
		(ending.is_shutdown && last.begin == control->checkpoint && control->min_recovery_point < ending.end);
	return ending;
}
