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
#define ITEMS_PER_WEIGHT	(FIT_ITEMS_MAX / 2)

/*
 * At most this many different errors of databases are counted.  An error may quote a name that a user has
 * chosen, so errors must not fill the count that they share with libraries, locales and tablespaces.
 */
#define MOST_ERRORS			3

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
	{FINDING_DATABASE_NOT_CHECKED, RAFT_MISFIT_UNTOLD, "this host could not check what a database needs"},
	{FINDING_COLLATION_VERSION, RAFT_MISFIT_COLLATION, "this host has another version of a collation"}
};

StaticAssertDecl(lengthof(kinds) * RAFT_MISFIT_MOST <= FIT_CAUSES_MAX, "a list has too little room for its causes");

static const FitKind *
find_kind(FindingCode code)
{
	size_t		i = 0;

	while (i < lengthof(kinds) - 1 && kinds[i].code != code)
		i++;
	Assert(kinds[i].code == code);
	return &kinds[i];
}

static bool
is_same_cause(FitCause one, FitCause other)
{
	return one.code == other.code && one.hash == other.hash;
}

/* Returns whether the list counts that cause in its misfit. */
static bool
has_cause(const FitList *list, FitCause cause)
{
	for (int i = 0; i < list->cause_count; i++)
	{
		if (is_same_cause(list->causes[i], cause))
			return true;
	}
	return false;
}

/* Returns how many causes with that code the list counts in its misfit. */
static int
count_causes(const FitList *list, FindingCode code)
{
	int			count = 0;

	for (int i = 0; i < list->cause_count; i++)
		count += list->causes[i].code == code;
	return count;
}

/* Counts a cause in the list's misfit, unless it is counted already, or a further one would make no difference. */
static void
add_cause(FitList *list, FitCause cause)
{
	int			most = cause.code == FINDING_DATABASE_UNUSABLE ? MOST_ERRORS : RAFT_MISFIT_MOST;

	if (!has_cause(list, cause) && count_causes(list, cause.code) < most)
		list->causes[list->cause_count++] = cause;
}

/*
 * Appends an item to a list of things that this host lacks, if there is room for it.  Otherwise the
 * item is only counted, in the field "more" of the last item with the same weight and cause, or else
 * with the same weight and code.  A summary has room for only one item of each weight and code.
 */
static void
add_item(FitList *list, const FitItem *item, bool is_summary)
{
	FitItem    *of_code = NULL;
	FitItem    *of_cause = NULL;
	int			same_weight = 0;
	int			same_cause = 0;

	for (FitItem *other = list->items; other < list->items + list->count; other++)
	{
		if (other->weight != item->weight)
			continue;
		same_weight++;
		if (other->cause.code == item->cause.code)
			of_code = other;
		if (is_same_cause(other->cause, item->cause))
		{
			of_cause = other;
			same_cause++;
		}
	}
	if (of_code == NULL ||
		(!is_summary && same_cause < ITEMS_PER_CAUSE && same_weight < ITEMS_PER_WEIGHT - (int) lengthof(kinds)))
		list->items[list->count++] = *item;
	else
		(of_cause != NULL ? of_cause : of_code)->more += 1 + item->more;
}

void
fit_list_add(FitList *list, FindingCode code, FitWeight weight, const char *cause, const char *text)
{
	uint32		hash = hash_bytes((const unsigned char *) cause, (int) strlen(cause));
	FitItem		item = {.cause = {code, hash},.weight = weight};

	strlcpy(item.text, text, sizeof(item.text));
	add_item(list, &item, false);
	if (weight == FIT_RANKED)
		add_cause(list, item.cause);
}

static void
add_list(FitList *list, const FitList *other, bool is_summary)
{
	for (int i = 0; i < other->count; i++)
		add_item(list, &other->items[i], is_summary);
	for (int i = 0; i < other->cause_count; i++)
		add_cause(list, other->causes[i]);
}

void
fit_list_merge(FitList *list, const FitList *other)
{
	add_list(list, other, false);
}

void
fit_list_summarize(FitList *summary, const FitList *other)
{
	add_list(summary, other, true);
}

void
fit_list_supplement(FitList *summary, const FitList *other)
{
	bool		is_known[FIT_RANKED + 1][FINDING_CODES] = {0};

	for (int i = 0; i < summary->count; i++)
		is_known[summary->items[i].weight][summary->items[i].cause.code] = true;
	for (const FitItem *item = other->items; item < other->items + other->count; item++)
	{
		if (!is_known[item->weight][item->cause.code])
			add_item(summary, item, true);
	}
	for (int i = 0; i < other->cause_count; i++)
	{
		if (!is_known[FIT_RANKED][other->causes[i].code])
			add_cause(summary, other->causes[i]);
	}
}

/* Returns whether a new examination, whose result is "list", has made a former cause redundant. */
static bool
supersedes(const FitList *list, FitCause former)
{
	return former.code == FINDING_DATABASE_UNUSABLE ? count_causes(list, former.code) > 0 : has_cause(list, former);
}

void
fit_list_keep_ranked(FitList *list, const FitList *former)
{
	for (const FitItem *item = former->items; item < former->items + former->count; item++)
	{
		if (item->weight == FIT_RANKED && !supersedes(list, item->cause))
			add_item(list, item, false);
	}
	for (int i = 0; i < former->cause_count; i++)
	{
		if (!supersedes(list, former->causes[i]))
			add_cause(list, former->causes[i]);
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

		for (int i = 0; i < list->cause_count; i++)
			causes += find_kind(list->causes[i].code)->misfit == counted[kind];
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
	/* The argument tells whether another host lacks the same. */
	for (const FitItem *item = list->items; item < list->items + list->count; item++)
		findings_add(findings, item->cause.code, FINDING_NO_NODE, describe(item))->argument =
			psprintf("%08x+%d", item->cause.hash, item->more);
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
		Finding    *finding = findings_add(findings, item->cause.code, node_id, find_kind(item->cause.code)->phrase);

		finding->severity = SEVERITY_WARNING;
		finding->detail = describe(item);
	}
}
