/*-------------------------------------------------------------------------
 *
 * event_format.h
 *		Formats an event as a line of the algorithm log.
 *
 *	time=2026-11-25T09:33:01.123456Z clock=123456789012345 node=0 term=3
 *	role=leader leader=0 event=NAME key=value ...
 *
 * All of that is on one line, in this order; the keys after NAME are those of event_fields.c.  Values
 * that may contain spaces are quoted.  Within quotes, a backslash precedes each quote and backslash,
 * and "?" replaces any byte that is not a printable ASCII character.
 *
 * This file uses nothing of PostgreSQL's, because the replay program (src/test/replay) shares it with
 * the logger.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EVENT_FORMAT_H
#define PG_LEADER_EVENT_FORMAT_H

#include "log/event_fields.h"

/*
 * A buffer of this size holds any line, including the terminating zero.  The longest line lists 128
 * members, and their generations of 20 digits each.
 */
#define EVENT_LINE_SIZE		16384

/* Formats an event into "line", without a newline.  Returns the length of the line. */
extern size_t event_format_line(const LogEvent *event,
								char line[EVENT_LINE_SIZE]);

#endif							/* PG_LEADER_EVENT_FORMAT_H */
