/*-------------------------------------------------------------------------
 *
 * hook_output.c
 *		Writes the output of a hook to the server log, line by line.
 *
 * Runs in the hook runner only, and takes no locks.  The ticker writes to the server log too, so a
 * flooded log could delay an election.  Therefore the amount that is logged for each run is
 * limited.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "common/hashfn.h"
#include "hook/hook_output.h"
#include "mb/pg_wchar.h"
#include "utils/memutils.h"

/* The most bytes that one call reads from the pipe. */
#define READ_BYTES		(64 * 1024)

void
hook_output_begin(HookOutput *output, uint64 sequence,
				  bool is_repetition)
{
	output->sequence = sequence;
	output->length = 0;
	output->logged_lines = 0;
	output->logged_bytes = 0;
	output->dropped_bytes = 0;
	output->digest_before = output->is_repetition ? output->digest : 0;
	output->digest = 0;
	output->is_repetition = is_repetition;
	output->is_deferred = is_repetition;
	if (!is_repetition)
		return;
	if (output->deferred_lines.data == NULL)
	{
		MemoryContext old_context = MemoryContextSwitchTo(TopMemoryContext);

		initStringInfo(&output->deferred_lines);
		MemoryContextSwitchTo(old_context);
	}
	resetStringInfo(&output->deferred_lines);
}

/* Replaces with "?"  the bytes that would garble the log: control characters, and invalid UTF-8. */
static void
make_printable(char *text, int length)
{
	int			i = 0;

	while (i < length)
	{
		unsigned char *c = (unsigned char *) text + i;
		int			width = pg_utf_mblen(c);

		if ((*c >= ' ' && *c < 0x7f) || *c == '\t')
			i++;
		else if (*c >= 0x80 && width > 1 && width <= length - i &&
				 pg_utf8_islegal(c, width))
			i += width;
		else
		{
			*c = '?';
			i++;
		}
	}
}

static void
write_line(const HookOutput *output, const char *line, int length)
{
	ereport(LOG,
			(errmsg("pg_leader hook " UINT64_FORMAT ": %.*s", output->sequence,
					length, line)));
}

/*
 * Logs the first "length" bytes of output->line, a line of the hook command's output.  If
 * output->is_deferred, saves them for later instead.  Beyond the limits for one run of the command, the
 * bytes are only counted.  In any case they enter the digest by which the output of two runs is
 * compared.
 */
static void
log_line(HookOutput *output, int length)
{
	output->digest =
		hash_bytes_extended((const unsigned char *) output->line, length,
							output->digest + 1);
	if (output->logged_lines >= HOOK_LOGGED_LINES ||
		output->logged_bytes + length > HOOK_LOGGED_BYTES)
	{
		output->dropped_bytes += length;
		return;
	}
	output->logged_lines++;
	output->logged_bytes += length;

	make_printable(output->line, length);
	if (output->is_deferred)
	{
		appendBinaryStringInfo(&output->deferred_lines, output->line, length);
		appendStringInfoChar(&output->deferred_lines, '\n');
	}
	else
		write_line(output, output->line, length);
}

void
hook_output_release(HookOutput *output)
{
	const char *line = output->deferred_lines.data;

	if (!output->is_deferred)
		return;
	output->is_deferred = false;
	while (*line != '\0')
	{
		int			length = (int) strcspn(line, "\n");

		write_line(output, line, length);
		line += length + 1;
	}
}

/*
 * Logs the contents of the full line buffer as a piece of an overlong line.  The bytes of a final
 * multibyte character may stay in the buffer, to begin the next piece.
 */
static void
log_full_line(HookOutput *output)
{
	int			length = output->length;
	int			rest;

	/* Move the cut so that it does not fall inside a UTF-8 character. */
	while (length > HOOK_LINE_MAX - 4 &&
		   ((unsigned char) output->line[length - 1] & 0xc0) == 0x80)
		length--;
	if (length < output->length && length > 0 &&
		(unsigned char) output->line[length - 1] >= 0xc0)
		length--;
	else
		length = output->length;

	log_line(output, length);
	rest = output->length - length;
	memmove(output->line, output->line + length, rest);
	output->length = rest;
}

/* Adds bytes of the command's output to the line buffer, and logs each line that they complete. */
static void
take_bytes(HookOutput *output, const char *bytes, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (bytes[i] == '\n')
		{
			log_line(output, output->length);
			output->length = 0;
			continue;
		}
		if (output->length == HOOK_LINE_MAX)
			log_full_line(output);
		output->line[output->length++] = bytes[i];
	}
}

HookOutputResult
hook_output_read(HookOutput *output, int fd)
{
	static char bytes[READ_BYTES];
	ssize_t		count;

	do
		count = read(fd, bytes, sizeof(bytes));
	while (count < 0 && errno == EINTR);

	if (count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK))
		return HOOK_OUTPUT_NONE;
	if (count <= 0)
		return HOOK_OUTPUT_END;
	take_bytes(output, bytes, (int) count);
	return HOOK_OUTPUT_SOME;
}

void
hook_output_finish(HookOutput *output)
{
	if (output->length > 0)
		log_line(output, output->length);
	output->length = 0;
	if (output->digest != output->digest_before)
		hook_output_release(output);
	if (output->dropped_bytes > 0 && !output->is_deferred)
		ereport(LOG,
				(errmsg("pg_leader hook " UINT64_FORMAT " wrote " UINT64_FORMAT " more bytes",
						output->sequence, output->dropped_bytes),
				 errdetail("At most %d lines and %d bytes of each run are logged.",
						   HOOK_LOGGED_LINES, HOOK_LOGGED_BYTES)));
}
