/*-------------------------------------------------------------------------
 *
 * fit_list.h
 *		A fixed-size list of what a host lacks, and the misfit (RaftMisfit) that results from it.
 *
 * Each item has a finding's code and a *cause*, which is the thing that is lacking.  A thousand
 * databases may lack the same library.  So a list names only a few objects for each cause, and counts
 * the others.  It always has room for an item with a code that it does not have yet.
 *
 * Only the *ranked* items count in the misfit.  The others, which are only reported, have room of their
 * own and are never merged with ranked ones, so no number of them can hide a ranked item.  The misfit is
 * computed from a separate set of causes, so it does not depend on which objects are named.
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
extern void fit_list_add(FitList *list, FindingCode code, FitWeight weight, const char *cause, const char *text);

/* Adds all items of "other" to "list". */
extern void fit_list_merge(FitList *list, const FitList *other);

/* Adds all items of "other" to a summary, which is a list that keeps only one item for each code and weight. */
extern void fit_list_summarize(FitList *summary, const FitList *other);

/* Like fit_list_summarize(), but adds only the items with a code and weight that the summary does not have yet. */
extern void fit_list_supplement(FitList *summary, const FitList *other);

/*
 * Completes "list", the result of an unfinished examination, with the ranked items of the former
 * examination of the same objects.  A new error of a database replaces the former one.
 */
extern void fit_list_keep_ranked(FitList *list, const FitList *former);

/* Returns how many leading bytes of the struct make a copy of the list that can be read. */
static inline size_t
fit_list_size(const FitList *list)
{
	return offsetof(FitList, items) + list->count * sizeof(FitItem);
}

/* Returns the list's misfit, which counts the things that are lacking, and not the objects that need them. */
extern RaftMisfit fit_list_misfit(const FitList *list);

/* Appends each item of the list to "findings", in the form in which a user's check reports it. */
extern void fit_list_report(const FitList *list, Findings *findings);

/*
 * Appends each item of a summary to "findings", as a warning about that node.  The names of objects
 * and files appear only in the finding's detail.
 */
extern void fit_list_report_own(const FitList *summary, Findings *findings, int node_id);

#endif							/* PG_LEADER_FIT_LIST_H */
