/*-------------------------------------------------------------------------
 *
 * hook_output.h
 *		Writes the output of a hook to the server log, line by line.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOOK_OUTPUT_H
#define PG_LEADER_HOOK_OUTPUT_H

#include "lib/stringinfo.h"

/* Longest part of a line that is logged as one, in bytes. */
#define HOOK_LINE_MAX		1024

/* Of one run, as much as this is logged; the rest is counted. */
#define HOOK_LOGGED_LINES	500
#define HOOK_LOGGED_BYTES	(64 * 1024)

typedef struct HookOutput
{
	uint64		sequence;		/* of the change that the run tells of */
	char		line[HOOK_LINE_MAX + 1];	/* what was not logged yet */
	int			length;
	uint64		logged_lines;
	uint64		logged_bytes;
	uint64		dropped_bytes;
	uint64		digest;			/* of all lines, logged or not */
	uint64		digest_before;	/* that of the repetition before; 0: there was
								 * none, or it said nothing */
	bool		is_repetition;
	bool		is_held;		/* nothing is logged yet: held_lines has it */
	StringInfoData held_lines;	/* each with its end; data is NULL before the
								 * first run that holds them */
} HookOutput;

/*
 * A run begins.  Of a repetition nothing is logged before
 * hook_output_release(), and nothing at all unless that comes, or it says
 * something else than the repetition before.
 */
extern void hook_output_begin(HookOutput *output, uint64 sequence,
							  bool is_repetition);

/* Log what was held back, and hold back no more. */
extern void hook_output_release(HookOutput *output);

typedef enum HookOutputResult
{
	HOOK_OUTPUT_SOME,			/* something was taken, there may be more */
	HOOK_OUTPUT_NONE,			/* there is nothing at the moment */
	HOOK_OUTPUT_END				/* nor will there be: no writer is left */
} HookOutputResult;

/* Take what the pipe has at the moment, a limited amount. */
extern HookOutputResult hook_output_read(HookOutput *output, int fd);

/* The run is over: log what is left, and how much was not logged. */
extern void hook_output_finish(HookOutput *output);

#endif							/* PG_LEADER_HOOK_OUTPUT_H */
