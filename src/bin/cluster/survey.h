/*-------------------------------------------------------------------------
 *
 * survey.h
 *		Collects the state of each node for the commands "config" and
 *		"restart".
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SURVEY_H
#define CTL_SURVEY_H

#include "bin/cluster/view.h"
#include "bin/lib/wait.h"
#include "common/finding.h"

/* Queries all nodes.  Each node that answers then has the columns of SURVEY_QUERY in survey.c. */
extern void ctl_survey_ask(Ctl *ctl);

/* Does the same within the time that is left of a wait. */
extern void ctl_survey_ask_for(Ctl *ctl, const CtlWait *wait);

/* Returns when the nodes were last queried.  No answer is older than that. */
extern int64 ctl_survey_asked_us(void);

/* These return the named column of a node's answer, or 0 or false if there is no such value. */
extern int64 ctl_survey_number(const CtlNode *node, const char *column);
extern bool ctl_survey_is(const CtlNode *node, const char *column);

/*
 * These return a node's ID and name, and also work for a node that has not
 * answered.  The ID is -1 if it is unknown.
 */
extern int	ctl_survey_node_id(const CtlNode *node);
extern const char *ctl_survey_name(const Ctl *ctl, const CtlNode *node);

/*
 * Has the node answered as a member that has data?  If a server is named
 * twice, only its first entry counts.
 */
extern bool ctl_survey_has_data(const Ctl *ctl, const CtlNode *node);

/* Does the node report this finding? */
extern bool ctl_survey_has_finding(const CtlNode *node, FindingCode code);

/* Has the node failed to answer?  A witness never counts as missing. */
extern bool ctl_survey_is_missing(const Ctl *ctl, const CtlNode *node);

/* Is node_id in the list that the primary has returned in the named column, such as "voters"? */
extern bool ctl_survey_lists(const Ctl *ctl, const char *column, int node_id);

/* Returns the node whose server is the primary, or NULL. */
extern CtlNode *ctl_survey_primary(const Ctl *ctl);

/*
 * Makes the first survey, and returns the primary.  If there is none, or if
 * the servers belong to several clusters, prints an error and exits.
 */
extern CtlNode *ctl_survey_begin(Ctl *ctl);

/*
 * Repeats the survey until each node that answers has applied or refused the
 * primary's version of the shared configuration.  Returns false if that
 * takes longer than default_us, or than --timeout after the command's last progress.
 */
extern bool ctl_survey_await_verdicts(Ctl *ctl, int64 default_us);

/*
 * Calls ctl_wait_for(), and then repeats the survey.  Returns false instead if the time is up.  Unless the wait has a
 * reason, the last survey gives one.
 */
extern bool ctl_survey_again(Ctl *ctl, CtlWait *wait, const char *awaited);

/*
 * Runs a query in the session that surveys the node.  Returns a new CtlNode
 * with the result or the error.
 */
extern CtlNode *ctl_survey_read(const Ctl *ctl, const CtlNode *node, const char *query);

/*
 * Runs a statement on the node's server, in a separate session if the server
 * has room for one.  Returns a new CtlNode with the result or the error.
 */
extern CtlNode *ctl_survey_call(const Ctl *ctl, const CtlNode *node, const char *statement, int64 end_us);

/* Prints the error of the node's last query, and returns the corresponding exit status. */
extern CtlExit ctl_survey_fail(const Ctl *ctl, const CtlNode *node);

#endif							/* CTL_SURVEY_H */
