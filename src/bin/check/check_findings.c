/*-------------------------------------------------------------------------
 *
 * check_findings.c
 *		Reads the servers' own findings, and reports those that no other check covers.
 *
 * A server whose findings cannot be read, as before version 0.4 of the extension, has only
 * its note.  That is taken apart into findings here, so that nothing else in "check" depends
 * on its words.  The program ends after one check, so texts are not freed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/cluster/extension.h"
#include "bin/cluster/view.h"

/* ----------
 * The note of an older server
 * ----------
 */

/* The phrases that make a difference to "check".  The first one that fits counts. */
static const struct
{
	const char *sign;
	FindingCode code;
}			old_phrases[] = {

	{"the cluster is paused, so", FINDING_PAUSED},
	{"new commits are guaranteed", FINDING_FEWER_COPIES},
	{"waiting for a third node", FINDING_THIRD_NODE_NEEDED},
	{" instead of a ", FINDING_ROLE_NOT_WANTED},
	{"do not have their wanted roles", FINDING_ROLE_NOT_WANTED},
	{"because min_copies is", FINDING_TOO_FEW_VOTERS},
	{"can lower it", FINDING_TOO_FEW_VOTERS},
	{"fewer than three", FINDING_TOO_FEW_NODES},
	{"the primary is the only voter", FINDING_ONLY_VOTER},
	{"not survive", FINDING_TOO_FEW_STANDBYS},	/* or another critical one */
	{"commits wait", FINDING_COMMITS_WAITING},
	{" silent for ", FINDING_NODE_SILENT},
	{" never heard", FINDING_NODE_SILENT},
};

static Finding
recognize(const char *phrase)
{
	int			id = strncmp(phrase, "node ", strlen("node ")) == 0 ?
	(int) strtol(phrase + strlen("node "), NULL, 10) : FINDING_NO_NODE;
	Finding		other = {FINDING_CODES, SEVERITY_WARNING, id, phrase};

	if (strncmp(phrase, "max_", strlen("max_")) == 0 && strstr(phrase, " but "))
		return finding_make(FINDING_LIMITS_DIFFER, id, phrase);
	for (size_t i = 0; i < lengthof(old_phrases); i++)
	{
		if (strstr(phrase, old_phrases[i].sign))
			return finding_make(old_phrases[i].code, id, phrase);
	}
	return other;
}

/* A phrase ends at a semicolon outside of parentheses. */
static size_t
phrase_length(const char *note)
{
	size_t		length = 0;

	for (int depth = 0; note[length] != '\0' && (depth > 0 || strncmp(note + length, "; ", 2) != 0); length++)
		depth += (note[length] == '(') - (note[length] == ')');
	return length;
}

static void
take_note(CtlCheckedServer *server, const char *note)
{
	while (note && note[0] != '\0')
	{
		size_t		length = phrase_length(note);

		findings_append(&server->findings, recognize(pnstrdup(note, length)));
		note += length;
		note += strspn(note, "; ");
	}
}

/* ----------
 * Records
 * ----------
 */

/* Without findings, there is a row for the standing alone. */
static const char *const findings_query =
"SELECT nullif(s.standing, 'member'), f.code, f.severity, f.node_id, f.finding, f.detail"
" FROM pg_leader_status AS s LEFT JOIN pg_leader_get_findings() WITH ORDINALITY AS f ON true"
" ORDER BY f.ordinality";

typedef enum RecordColumn
{
	RECORD_STANDING,
	RECORD_CODE,
	RECORD_SEVERITY,
	RECORD_NODE_ID,
	RECORD_TEXT,
	RECORD_DETAIL
} RecordColumn;

static char *
copy_or_null(const PGresult *rows, int row, RecordColumn column)
{
	return PQgetisnull(rows, row, column) ? NULL : pg_strdup(PQgetvalue(rows, row, column));
}

/* A later version may have codes that this program does not know. */
static void
take_record(CtlCheckedServer *server, const PGresult *rows, int row)
{
	Finding		finding = {
		.severity = ctl_check_severity(PQgetvalue(rows, row, RECORD_SEVERITY)),
		.node_id = FINDING_NO_NODE,
		.text = pg_strdup(PQgetvalue(rows, row, RECORD_TEXT)),
		.detail = copy_or_null(rows, row, RECORD_DETAIL)
	};

	while (finding.code < FINDING_CODES &&
		   strcmp(finding_kinds[finding.code].name, PQgetvalue(rows, row, RECORD_CODE)) != 0)
		finding.code++;
	if (!PQgetisnull(rows, row, RECORD_NODE_ID))
		finding.node_id = (int) strtol(PQgetvalue(rows, row, RECORD_NODE_ID), NULL, 10);
	findings_append(&server->findings, finding);
}

static void
take_records(CtlCheckedServer *server, const PGresult *rows)
{
	server->has_records = true;
	server->standing = copy_or_null(rows, 0, RECORD_STANDING);
	for (int row = 0; row < PQntuples(rows); row++)
	{
		if (!PQgetisnull(rows, row, RECORD_CODE))
			take_record(server, rows, row);
	}
}

static bool
has_rows(const CtlNode *node)
{
	return node->state == CTL_ANSWERED && PQntuples(node->result) > 0;
}

/* On connections of its own, as the status in ctl->nodes is still needed. */
void
ctl_check_read_findings(CtlCheck *check)
{
	const Ctl  *ctl = check->ctl;
	CtlNode    *answers = pg_malloc0(ctl->count * sizeof(CtlNode));
	bool	   *chosen = pg_malloc(ctl->count * sizeof(bool));
	int64		deadline_us = ctl_query_now_us() + ctl->limit_us;

	for (int server = 0; server < ctl->count; server++)
	{
		answers[server].server = ctl->nodes[server].server;
		chosen[server] = has_rows(&ctl->nodes[server]);
	}
	ctl_query_ask_some(ctl->servers, answers, ctl->count, chosen, CTL_FINDINGS_ARE_READABLE, deadline_us);
	for (int server = 0; server < ctl->count; server++)
		chosen[server] = has_rows(&answers[server]);
	ctl_query_ask_some(ctl->servers, answers, ctl->count, chosen, findings_query,
					   ctl_query_now_us() + ctl->limit_us);

	for (int server = 0; server < ctl->count; server++)
	{
		if (has_rows(&answers[server]))
			take_records(&check->servers[server], answers[server].result);
		else if (has_rows(&ctl->nodes[server]))
			take_note(&check->servers[server], ctl_view_field(&ctl->nodes[server], CTL_STATUS_NOTE));
	}
	ctl_query_end(answers, ctl->count);
	pg_free(answers);
	pg_free(chosen);
}

const Finding *
ctl_check_find(const CtlCheck *check, int server, FindingCode code, int node_id)
{
	const Findings *findings = &check->servers[server].findings;

	for (int i = 0; i < findings->count; i++)
	{
		if (findings->items[i].code == code && findings->items[i].node_id == node_id)
			return &findings->items[i];
	}
	return NULL;
}

/* ----------
 * The check "note"
 * ----------
 */

static bool
do_all_answer(const CtlCheck *check)
{
	for (int id = 0; id < check->membership.count; id++)
	{
		if (check->membership.members[id].role != RAFT_NODE_NONE && check->nodes[id].server == CTL_NONE)
			return false;
	}
	return true;
}

/* Does another check report that, once for the cluster instead of once for each server? */
static bool
is_covered(const CtlCheck *check, const Finding *finding)
{
	switch (finding->code)
	{
		case FINDING_LIMITS_DIFFER:
			return do_all_answer(check);
		case FINDING_NODE_SILENT:
			return ctl_check_is_replica(check, finding->node_id);
		case FINDING_PAUSED:
		case FINDING_ONE_COPY:
		case FINDING_FEWER_COPIES:
		case FINDING_TOO_FEW_VOTERS:
		case FINDING_ROLE_NOT_WANTED:
		case FINDING_THIRD_NODE_NEEDED:
		case FINDING_TOO_FEW_NODES:
		case FINDING_ONLY_VOTER:
			return check->is_stored;
		default:
			return false;
	}
}

void
ctl_check_note(CtlCheck *check, int server)
{
	const CtlCheckedServer *told = &check->servers[server];
	Findings	rest = {0};
	Severity	worst = SEVERITY_WARNING;
	const char *note;

	for (int i = 0; i < told->findings.count; i++)
	{
		if (is_covered(check, &told->findings.items[i]))
			continue;
		findings_append(&rest, told->findings.items[i]);
		worst = Min(worst, told->findings.items[i].severity);
	}
	note = findings_note(&rest);
	if (told->standing)
		note = psprintf("%s%s%s", told->standing, note[0] != '\0' ? ": " : "", note);
	if (note[0] != '\0')
		ctl_check_add(check, worst, "note", server, CTL_NONE, note,
					  "See the server logs of this node and of those that are named, and the manual's page \"Troubleshooting\" (troubleshooting.md).");
}
