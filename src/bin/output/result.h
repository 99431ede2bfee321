/*-------------------------------------------------------------------------
 *
 * result.h
 *		Records whether a command has changed anything, and prints that for --json.
 *
 * The code that makes a change records it.  In a dry run, the code that plans the change does.  A step that
 * only puts back what is there already, such as a reload of unchanged files, is no change.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RESULT_H
#define CTL_RESULT_H

#include "pqexpbuffer.h"

/* Records that the command has changed something, or with --dry-run that it would. */
extern void ctl_result_mark_changed(void);
extern bool ctl_result_has_changed(void);

/* Appends the key "changed" to an open JSON object.  It is null if none is recorded, and "may_have_changed" is set. */
extern void ctl_result_append_changed(PQExpBuffer json, bool may_have_changed);

/* These give the object of ctl_result_print() a further key, or another value for it.  NULL and -1 are null. */
extern void ctl_result_set_text(const char *key, const char *text);
extern void ctl_result_set_node_id(const char *key, int node_id);
extern void ctl_result_set_json(const char *key, const char *json);

/*
 * Prints the JSON object of a command that has succeeded, and has no object of its own.  main() calls this for the
 * commands that work on a server or a file of this host.
 */
extern void ctl_result_print(void);

#endif							/* CTL_RESULT_H */
