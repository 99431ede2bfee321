/*-------------------------------------------------------------------------
 *
 * print.h
 *		The output that several commands have in common.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PRINT_H
#define CTL_PRINT_H

#include "bin/cluster/commands.h"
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

/*
 * Asks, and prints the answers, to a file or to memory, in lines of at most
 * width characters; 0: no limit.
 */
typedef CtlExit (*CtlLook) (Ctl *ctl, FILE *file, int width);

/* Looks once, or every ctl->watch_us until it is interrupted or nobody reads any more. */
extern CtlExit ctl_watch(Ctl *ctl, CtlLook look, const char *title, bool follows_members);

#endif							/* CTL_PRINT_H */
