/*-------------------------------------------------------------------------
 *
 * json_error.h
 *		Gives a script that has asked for JSON an object also if the command fails.
 *
 * A command may end anywhere, by pg_fatal() too.  So the errors are noted as they go to the
 * standard error, and are printed at the program's exit unless the command has succeeded, or has
 * printed a result.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JSON_ERROR_H
#define CTL_JSON_ERROR_H

#include "common/logging.h"
#include "pqexpbuffer.h"

/* --json was given. */
extern void ctl_json_error_enable(void);

/* Takes each part of each message. */
extern void ctl_json_error_note(enum pg_log_level level, enum pg_log_part part, const char *text);

/* Adds the keys of the error to an open object. */
extern void ctl_json_error_append(PQExpBuffer json);

/* The command has succeeded, or has printed an object of its own. */
extern void ctl_json_error_disable(void);

#endif							/* CTL_JSON_ERROR_H */
