/*-------------------------------------------------------------------------
 *
 * fit_list.h
 *		A list of fixed size of what a host lacks, and what that means for its rank.
 *
 * A thousand databases may lack the same library.  So a list names a few objects for each cause,
 * and counts the others.  It always has room for an item of a code that it does not have yet.
 *
 * Any process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FIT_LIST_H
#define PG_LEADER_FIT_LIST_H

#include "raft/raft.h"
#include "shared/fit_state.h"

/* "cause" names what is lacking, such as a library.  "text" is that of a Finding. */
extern void fit_list_add(FitList *list, FindingCode code, const char *cause, const char *text);

extern void fit_list_merge(FitList *list, const FitList *other);

/* The same for a list that has only one item for each code. */
extern void fit_list_summarize(FitList *summary, const FitList *other);

/* Of a summary.  It counts what is lacking, and not the objects that need it. */
extern RaftMisfit fit_list_misfit(const FitList *list);

/* Appends its items as findings of a check. */
extern void fit_list_report(const FitList *list, Findings *findings);

/* Appends a summary's items as a node's own findings, with all names in the detail. */
extern void fit_list_report_own(const FitList *summary, Findings *findings, int node_id);

#endif							/* PG_LEADER_FIT_LIST_H */
