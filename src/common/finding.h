/*-------------------------------------------------------------------------
 *
 * finding.h
 *		A finding: one thing that is wrong with a node or its cluster, as a record.
 *
 * A server makes its list of findings whenever it is asked (sql/sql_findings.c).  Most are
 * derived there and then from what the ticker has published, by the files of report/.  What
 * only one process can know, such as why a login has failed, that process posts in shared
 * memory.  The view pg_leader_findings shows the list; the column "note", the HTTP endpoint
 * and the metrics are rendered from it; and pg_leaderctl reads it back from the view.
 *
 * What takes a probe, or a comparison of nodes, is found only on request: by pg_leader_check()
 * (sql/sql_check.c) and by "pg_leaderctl check" (bin/check/check.h).  The records are the same.
 *
 * Programs decide by code, severity and node.  The text is for people, with one exception:
 * pg_leaderctl 0.3 looks for phrases in the note.  bin/check/check_findings.c lists these,
 * and they must not be reworded.
 *
 * Used by the server and by pg_leaderctl.  Allocates with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FINDING_H
#define PG_LEADER_FINDING_H

/* The worst first.  Scripts know their names. */
typedef enum Severity
{
	SEVERITY_CRITICAL,			/* a failover might fail or lose commits */
	SEVERITY_WARNING,			/* needs attention */
	SEVERITY_UNKNOWN,			/* could not be checked */
	SEVERITY_NOTICE				/* is in no note, and in no exit status */
} Severity;

#define SEVERITIES		(SEVERITY_NOTICE + 1)

extern const char *const severity_names[SEVERITIES];

typedef enum FindingCode
{
#define FINDING(symbol, name, check, severity, remedy) symbol,
#include "common/finding_list.h"
#undef FINDING
	FINDING_CODES				/* as a code: one of another version */
} FindingCode;

/* The codes below this one can be in a server's own list. */
#define FINDING_SERVER_CODES	FINDING_NOT_CHECKED

typedef struct FindingKind
{
	const char *name;
	const char *check;			/* under which a check reports it */
	Severity	severity;
	const char *remedy;			/* whole sentences */
} FindingKind;

extern const FindingKind finding_kinds[FINDING_CODES];

/* In place of a node's ID: the finding concerns the cluster, or several nodes. */
#define FINDING_NO_NODE		(-1)

typedef struct Finding
{
	FindingCode code;
	Severity	severity;
	int			node_id;		/* that it concerns */
	const char *text;			/* a phrase, without a full stop */

	/*
	 * Continues the text after a colon; may be NULL.  It is only for those
	 * who have logged in, so what libpq or a program has said belongs here:
	 * an error about a connection string may quote a password.
	 */
	const char *detail;
	const char *remedy;			/* its kind's, or a more specific one */
	const char *check;			/* likewise */
} Finding;

/* All zero is an empty list. */
typedef struct Findings
{
	int			count;
	Finding    *items;
} Findings;

/* With the severity, remedy and check of its kind, and no detail.  The text is not copied. */
extern Finding finding_make(FindingCode code, int node_id, const char *text);

extern void findings_append(Findings *findings, Finding finding);

/* Both of the above.  The result can be changed until the list grows again. */
extern Finding *findings_add(Findings *findings, FindingCode code, int node_id, const char *text);

/* All but the notices, separated by "; ".  Empty if all is well. */
extern char *findings_note(const Findings *findings);

/* The same without the details, for readers who have not logged in. */
extern char *findings_public_note(const Findings *findings);

#endif							/* PG_LEADER_FINDING_H */
