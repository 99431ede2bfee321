/*-------------------------------------------------------------------------
 *
 * fit_list.c
 *		A fixed-size list of what a host lacks, and the misfit (RaftMisfit) that results from it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "failover/fit/fit_list.h"

#define ITEMS_PER_CAUSE		5

typedef struct FitKind
{
	FindingCode code;
	RaftMisfit	misfit;
	const char *phrase;			/* a message without names, which may be shown
								 * to readers who have not logged in */
} FitKind;

static const FitKind kinds[] = {
	{FINDING_PROGRAM_MISSING, RAFT_MISFIT_FILE, "this host lacks a program"},
	{FINDING_FILE_MISSING, RAFT_MISFIT_FILE, "this host lacks a file or directory"},
	{FINDING_LIBRARY_MISSING, RAFT_MISFIT_LIBRARY, "this host lacks a library"},
	{FINDING_LOCALE_MISSING, RAFT_MISFIT_LIBRARY, "this host lacks a locale"},
	{FINDING_TABLESPACE_UNUSABLE, RAFT_MISFIT_LIBRARY, "this host lacks a tablespace"},
	{FINDING_DATABASE_UNUSABLE, RAFT_MISFIT_LIBRARY, "a database cannot be used on this host"},
	{FINDING_COLLATION_VERSION, RAFT_MISFIT_COLLATION, "this host has another version of a collation"}
};

static const FitKind *
find_kind(FindingCode code)
{
	size_t		i = 0;

	while (i < lengthof(kinds) - 1 && kinds[i].code != code)
		i++;
	Assert(kinds[i].code == code);
	return &kinds[i];
}

/*
 * Appends an item to a list of things that this host lacks, if there is room for it.  Otherwise the
 * item is only counted, in the field "more" of the last item with the same cause, or else of the last
 * item with the same code.  A summary has room for only one item of each code.
 */
static void
add_item(FitList *list, const FitItem *item, bool is_summary)
{
	FitItem    *of_code = NULL;
	FitItem    *of_cause = NULL;
	int			same_cause = 0;

	for (FitItem *other = list->items; other < list->items + list->count; other++)
	{
		if (other->code != item->code)
			continue;
		of_code = other;
		if (other->cause == item->cause)
		{
			of_cause = other;
			same_cause++;
		}
	}
	if (of_code == NULL ||
		(!is_summary && same_cause < ITEMS_PER_CAUSE && list->count < FIT_ITEMS_MAX - (int) lengthof(kinds)))
		list->items[list->count++] = *item;
	else
		(of_cause != NULL ? of_cause : of_code)->more += 1 + item->more;
}

void
fit_list_add(FitList *list, FindingCode code, const char *cause, const char *text)
{
	FitItem		item = {.code = code,.cause = hash_bytes((const unsigned char *) cause, (int) strlen(cause))};

	strlcpy(item.text, text, sizeof(item.text));
	add_item(list, &item, false);
}

void
fit_list_merge(FitList *list, const FitList *other)
{
	for (int i = 0; i < other->count; i++)
		add_item(list, &other->items[i], false);
}

/* Returns whether "item", which is in the list, is the first one there with its code and cause. */
static bool
is_first_of_cause(const FitList *list, const FitItem *item)
{
	const FitItem *first = list->items;

	while (first->code != item->code || first->cause != item->cause)
		first++;
	return first == item;
}

void
fit_list_summarize(FitList *summary, const FitList *other)
{
	for (const FitItem *item = other->items; item < other->items + other->count; item++)
	{
		FitItem    *of_code = summary->items;

		add_item(summary, item, true);
		while (of_code->code != item->code)
			of_code++;
		of_code->causes += is_first_of_cause(other, item);
	}
}

RaftMisfit
fit_list_misfit(const FitList *list)
{
	static const RaftMisfit counted[] = {RAFT_MISFIT_FILE, RAFT_MISFIT_LIBRARY, RAFT_MISFIT_COLLATION};
	int			misfit = 0;

	for (size_t kind = 0; kind < lengthof(counted); kind++)
	{
		int			causes = 0;

		for (int i = 0; i < list->count; i++)
			causes += find_kind(list->items[i].code)->misfit == counted[kind] ? list->items[i].causes : 0;
		misfit += Min(causes, RAFT_MISFIT_MOST) * counted[kind];
	}
	return Max(misfit, RAFT_MISFIT_NONE);
}

static const char *
describe(const FitItem *item)
{
	return item->more == 0 ? pstrdup(item->text) : psprintf("%s (and %d more of this kind)", item->text, item->more);
}

void
fit_list_report(const FitList *list, Findings *findings)
{
	for (int i = 0; i < list->count; i++)
		findings_add(findings, list->items[i].code, FINDING_NO_NODE, describe(&list->items[i]));
}

/*
 * Appends each item of a summary of what this host lacks to "findings", the problems that are reported
 * to users.  All get the severity of a warning: a lack is critical only if the primary does not have
 * the same lack, and this node cannot tell that.
 */
void
fit_list_report_own(const FitList *summary, Findings *findings, int node_id)
{
	for (int i = 0; i < summary->count; i++)
	{
		const FitItem *item = &summary->items[i];
		Finding    *finding = findings_add(findings, item->code, node_id, find_kind(item->code)->phrase);

		finding->severity = SEVERITY_WARNING;
		finding->detail = describe(item);
	}
}
