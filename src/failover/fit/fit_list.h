/*-------------------------------------------------------------------------
 *
 * fit_list.h
 *		A fixed-size list of what a host lacks, and the misfit (RaftMisfit) that results from it.
 *
 * Each item has a finding's code and a *cause*, which is the thing that is lacking.  A thousand
 * databases may lack the same library.  So a list names only a few objects for each cause, and counts
 * the others.  It always has room for an item with a code that it does not have yet.
 *
 * Any process may call these functions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FIT_LIST_H
#define PG_LEADER_FIT_LIST_H

#include "raft/raft.h"
#include "shared/fit_state.h"

/*
 * Adds an item to the list.  "cause" names what is lacking, such as a library, and "text" is the
 * message of the finding.
 */
extern void fit_list_add(FitList *list, FindingCode code, const char *cause, const char *text);

/* Adds all items of "other" to "list". */
extern void fit_list_merge(FitList *list, const FitList *other);

/*
 * Adds all items of "other" to a summary, which is a list that keeps only one item for each code, and
 * counts the different causes in it.
 */
extern void fit_list_summarize(FitList *summary, const FitList *other);

/*
 * Returns the misfit for a list that fit_list_summarize() has made.  The misfit counts the things that
 * are lacking, and not the objects that need them.
 */
extern RaftMisfit fit_list_misfit(const FitList *list);

/* Appends each item of the list to "findings", in the form in which a user's check reports it. */
extern void fit_list_report(const FitList *list, Findings *findings);

/*
 * Appends each item of a summary to "findings", as a warning about that node.  The names of objects
 * and files appear only in the finding's detail.
 */
extern void fit_list_report_own(const FitList *summary, Findings *findings, int node_id);

#endif							/* PG_LEADER_FIT_LIST_H */
