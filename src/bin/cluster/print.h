/*-------------------------------------------------------------------------
 *
 * print.h
 *		The output that several commands have in common.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PRINT_H
#define CTL_PRINT_H

#include "bin/cluster/view.h"
#include "bin/ctl.h"
#include "pqexpbuffer.h"

/* A key whose value is true, false or null, by the exit status. */
extern void ctl_print_verdict_json(PQExpBuffer json, const char *key, CtlExit status);

/* The value of a key "leader": an object, or null. */
extern void ctl_print_leader_json(PQExpBuffer json, const CtlSummary *summary);

/* Who leads, in a sentence without full stop; the caller frees it. */
extern char *ctl_print_leader_text(const CtlSummary *summary);

/* Why a node has not answered; the second is for a table.  The caller frees it. */
extern char *ctl_print_reason(const CtlNode *node);
extern char *ctl_print_marked_failure(const CtlNode *node);

/* Keys of an object: which server that is, and why it has not answered. */
extern void ctl_print_server_json(PQExpBuffer json, const CtlNode *node);
extern void ctl_print_message_json(PQExpBuffer json, const CtlNode *node);

/* Why a node has not answered, as an error message, if it was asked. */
extern void ctl_print_failure(const CtlNode *node);

/* How a message refers to that server. */
extern const char *ctl_print_server(const CtlNode *node);

/* Prints a line of JSON, and destroys the buffer. */
extern void ctl_print_json(FILE *file, PQExpBuffer json);

#endif							/* CTL_PRINT_H */
