/*-------------------------------------------------------------------------
 *
 * json_error.h
 *		Prints an error as a JSON object, if a command that was run with --json fails.
 *
 * A command may exit anywhere, also by pg_fatal().  So each error is recorded as it is written to the
 * standard error, and the object is printed at the program's exit, unless the command has succeeded or
 * has printed a result.  The last error of a child process counts too, as its parent may have nothing to add.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JSON_ERROR_H
#define CTL_JSON_ERROR_H

#include "common/logging.h"
#include "pqexpbuffer.h"

/* Starts to record errors, and arranges for printing them at exit.  Called if --json was given. */
extern void ctl_json_error_enable(void);

/* Records one part of a message: its primary text, detail or hint.  Messages other than errors are ignored. */
extern void ctl_json_error_observe(enum pg_log_level level, enum pg_log_part part, const char *text);

/* Appends the recorded error to an open JSON object, as the keys "error", "detail", "hint" and "causes". */
extern void ctl_json_error_append(PQExpBuffer json);

/*
 * Cancels the printing at exit, because the command has succeeded or has printed an object of its own.
 * In a child, this keeps its errors from the parent.
 */
extern void ctl_json_error_disable(void);

#endif							/* CTL_JSON_ERROR_H */
