/*-------------------------------------------------------------------------
 *
 * finding.c
 *		Builds lists of findings, and renders them as the text of the column "note".
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/finding.h"
#include "lib/stringinfo.h"

const char *const severity_names[SEVERITIES] = {
	[SEVERITY_CRITICAL] = "critical",
	[SEVERITY_WARNING] = "warning",
	[SEVERITY_UNKNOWN] = "unknown",
	[SEVERITY_NOTICE] = "notice"
};

const FindingKind finding_kinds[FINDING_CODES + 1] = {
#define FINDING(symbol, name, check, severity, ...) [symbol] = {name, check, severity, .remedy = __VA_ARGS__},
#include "common/finding_list.h"
#undef FINDING
};

Finding
finding_make(FindingCode code, int node_id, const char *text)
{
	const FindingKind *kind = &finding_kinds[code];
	Finding		finding = {
		.code = code,
		.severity = kind->severity,
		.node_id = node_id,
		.text = text,
		.check = kind->check,
		.other_id = FINDING_NO_NODE,
		.action = ACTION_OF(code),
		.next_action = ACTION_NONE
	};

	return finding;
}

bool
finding_is_alike(const Finding *one, const Finding *other)
{
	return one->code == other->code &&
		(one->object && other->object ? strcmp(one->object, other->object) == 0 : one->object == other->object);
}

void
findings_append(Findings *findings, Finding finding)
{
	size_t		size = (findings->count + 1) * sizeof(Finding);

	findings->items = findings->items == NULL ? palloc(size) : repalloc(findings->items, size);
	findings->items[findings->count++] = finding;
}

Finding *
findings_add(Findings *findings, FindingCode code, int node_id, const char *text)
{
	findings_append(findings, finding_make(code, node_id, text));
	return &findings->items[findings->count - 1];
}

/*
 * Returns the texts of all findings, the problems found with a node or its cluster, except those that are only
 * notices or tell of the past, separated by "; ", with or without their details.
 */
static char *
render(const Findings *findings, bool with_details)
{
	StringInfoData note;

	initStringInfo(&note);
	for (int i = 0; i < findings->count; i++)
	{
		const Finding *finding = &findings->items[i];

		if (finding->severity == SEVERITY_NOTICE || finding_has_trait(finding, TRAIT_OF_PAST))
			continue;
		appendStringInfo(&note, "%s%s", note.len > 0 ? "; " : "", finding->text);
		if (with_details && finding->detail != NULL)
			appendStringInfo(&note, ": %s", finding->detail);
	}
	return note.data;
}

char *
findings_note(const Findings *findings)
{
	return render(findings, true);
}

char *
findings_public_note(const Findings *findings)
{
	return render(findings, false);
}
