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

/* Longer lines of output are logged in pieces of at most this many bytes. */
#define HOOK_LINE_MAX		1024

/* At most this much output of one run is logged.  The rest is only counted. */
#define HOOK_LOGGED_LINES	500
#define HOOK_LOGGED_BYTES	(64 * 1024)

typedef struct HookOutput
{
	uint64		sequence;		/* number of the leader change of this run */
	char		line[HOOK_LINE_MAX + 1];	/* the line being assembled */
	int			length;
	uint64		logged_lines;
	uint64		logged_bytes;
	uint64		dropped_bytes;
	uint64		digest;			/* hash of all lines of this run, logged or
								 * not */

	/*
	 * The digest of the previous run if that was a repetition; 0 if it was
	 * none, or printed nothing.
	 */
	uint64		digest_before;
	bool		is_repetition;
	bool		is_deferred;	/* lines go to deferred_lines, not to the log */

	/*
	 * The lines that are deferred, each ending with a newline; "data" is NULL
	 * until a run first holds lines back.
	 */
	StringInfoData deferred_lines;
} HookOutput;

/*
 * Prepares for the output of a new run.  A repetition is a periodic run of a command that has
 * already succeeded.  Its output is deferred, and is logged only if hook_output_release() is
 * called, or if it differs from the output of the previous repetition.
 */
extern void hook_output_begin(HookOutput *output, uint64 sequence,
							  bool is_repetition);

/* Logs the lines that were deferred, and lets further lines of this run go straight to the log. */
extern void hook_output_release(HookOutput *output);

typedef enum HookOutputResult
{
	HOOK_OUTPUT_SOME,			/* some bytes were read, and more may be
								 * waiting */
	HOOK_OUTPUT_NONE,			/* the pipe is empty at the moment */
	HOOK_OUTPUT_END				/* end of file: no writer is left */
} HookOutputResult;

/* Reads a limited amount of the command's output from the pipe, and logs the complete lines. */
extern HookOutputResult hook_output_read(HookOutput *output, int fd);

/* At the end of a run, logs the last incomplete line, and how many bytes exceeded the limits. */
extern void hook_output_finish(HookOutput *output);

#endif							/* PG_LEADER_HOOK_OUTPUT_H */
