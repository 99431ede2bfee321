/*-------------------------------------------------------------------------
 *
 * survey.h
 *		What "config" and "restart" know of each node.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SURVEY_H
#define CTL_SURVEY_H

#include "bin/cluster/view.h"

/* Asks all nodes.  Each that answers has the columns of SURVEY_QUERY in survey.c. */
extern void ctl_survey_ask(Ctl *ctl);

/* When the nodes were last asked; no answer is older. */
extern int64 ctl_survey_asked_us(void);

/* A column of that answer, as by ctl_view_text(); 0 or false if there is none. */
extern int64 ctl_survey_number(const CtlNode *node, const char *column);
extern bool ctl_survey_is(const CtlNode *node, const char *column);

/* Also for a node that has not answered. */
extern int	ctl_survey_node_id(const CtlNode *node);
extern const char *ctl_survey_name(const Ctl *ctl, const CtlNode *node);

/* Has it answered as a node with data?  A server that is named twice counts once. */
extern bool ctl_survey_has_data(const Ctl *ctl, const CtlNode *node);

/* Has it failed to answer, and is no witness? */
extern bool ctl_survey_is_missing(const Ctl *ctl, const CtlNode *node);

/* Is that node in one of the primary's lists? */
extern bool ctl_survey_lists(const Ctl *ctl, const char *column, int node_id);

/* The one that accepts writes, or NULL. */
extern CtlNode *ctl_survey_primary(const Ctl *ctl);

/* Asks, and returns the primary.  If there is none, or the servers are of several clusters, it says so and exits. */
extern CtlNode *ctl_survey_begin(Ctl *ctl);

/* Asks until all that answer have applied or refused the primary's configuration; false at the deadline. */
extern bool ctl_survey_await_verdicts(Ctl *ctl, int64 end_us);

/* Asks again after a pause; false at the deadline. */
extern bool ctl_survey_again(Ctl *ctl, int64 end_us);

/* By --timeout, or else after that many seconds. */
extern int64 ctl_survey_deadline(const Ctl *ctl, int default_s);

/* Has the node's server run a statement, in a session of its own.  The result is like a node's. */
extern CtlNode *ctl_survey_call(const Ctl *ctl, const CtlNode *node, const char *statement, int64 end_us);

/* Prints why it has failed, and returns the exit status for that. */
extern CtlExit ctl_survey_fail(const Ctl *ctl, const CtlNode *node);

#endif							/* CTL_SURVEY_H */
