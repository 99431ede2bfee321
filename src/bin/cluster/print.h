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

/* Appends a key whose value is true, false or null, for CTL_YES, CTL_NO or CTL_CANNOT_TELL. */
extern void ctl_print_verdict_json(PQExpBuffer json, const char *key, CtlExit status);

/* Appends the value of the key "leader": an object, or null if there is no leader. */
extern void ctl_print_leader_json(PQExpBuffer json, const CtlSummary *summary);

/* Returns an allocated sentence, without a period, that says which node leads. */
extern char *ctl_print_leader_text(const CtlSummary *summary);

/*
 * These return an allocated text that says why a node has not answered.  The
 * second is for a table, and begins with "ERROR" or "UNREACHABLE".
 */
extern char *ctl_print_reason(const CtlNode *node);
extern char *ctl_print_flagged_failure(const CtlNode *node);

/*
 * These append keys to a JSON object: the address of the node's server, and
 * the reason why it has not answered.
 */
extern void ctl_print_server_json(PQExpBuffer json, const CtlNode *node);
extern void ctl_print_message_json(PQExpBuffer json, const CtlNode *node);

/* Prints the error of a node whose query has failed.  Does nothing for any other node. */
extern void ctl_print_failure(const CtlNode *node);

/* Returns the text by which messages refer to the node's server. */
extern const char *ctl_print_server(const CtlNode *node);

/* Prints a line of JSON, and destroys the buffer. */
extern void ctl_print_json(FILE *file, PQExpBuffer json);

#endif							/* CTL_PRINT_H */
