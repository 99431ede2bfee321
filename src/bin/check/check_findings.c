/*-------------------------------------------------------------------------
 *
 * check_findings.c
 *		Reads the servers' own findings, and reports those that no other check covers.
 *
 * If a server's findings cannot be read as rows, as before version 0.4 of the
 * extension, there is only the text of its note.  This file parses that text
 * into findings, so that nothing else in "check" depends on its wording.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/client/extension.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"

/* ----------
 * The words of an older server
 * ----------
 */

/*
 * The phrases of an older server's note that "check" treats specially, and
 * their codes.  The first match counts.
 */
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
	{"needed standbys are ready", FINDING_TOO_FEW_STANDBYS},
	{"commits wait", FINDING_COMMITS_WAITING},
	{" silent for ", FINDING_NODE_SILENT},
	{" never heard", FINDING_NODE_SILENT},
};

#define NOTE_REMEDY \
"See the server logs of this node and of those that are named, and the manual's page \"Troubleshooting\" " \
"(troubleshooting.md)."

/*
 * Converts one phrase of the status note, in which an older server lists its
 * problems as text, into a finding.  An unknown phrase gets the code
 * FINDING_CODES.
 */
static Finding
recognize(const char *phrase)
{
	int			id = strncmp(phrase, "node ", strlen("node ")) == 0 ?
	(int) strtol(phrase + strlen("node "), NULL, 10) : FINDING_NO_NODE;
	Finding		other = {FINDING_CODES, SEVERITY_WARNING, id, phrase,.remedy = NOTE_REMEDY};

	if (strncmp(phrase, "max_", strlen("max_")) == 0 && strstr(phrase, " but "))
		return finding_make(FINDING_LIMITS_DIFFER, id, phrase);
	for (size_t i = 0; i < lengthof(old_phrases); i++)
	{
		if (strstr(phrase, old_phrases[i].sign))
			return finding_make(old_phrases[i].code, id, phrase);
	}
	if (strstr(phrase, "not survive"))
		other.severity = SEVERITY_CRITICAL;
	return other;
}

FindingCode
ctl_check_old_code(const Finding *finding)
{
	if (strcmp(finding->check, "login") == 0 && strstr(finding->text, strerror(ECONNREFUSED)))
		return FINDING_NOT_LISTENING;
	return strstr(finding->remedy, "GRANT ") ? FINDING_REWIND_RIGHTS : FINDING_CODES;
}

/*
 * Returns the length of the first phrase of a server's status note, a list of
 * problems.  A phrase ends at a semicolon outside of parentheses.
 */
static size_t
phrase_length(const char *note)
{
	size_t		length = 0;

	for (int depth = 0; note[length] != '\0' && (depth > 0 || strncmp(note + length, "; ", 2) != 0); length++)
		depth += (note[length] == '(') - (note[length] == ')');
	return length;
}

/*
 * Splits the status note, in which an older server lists its problems as
 * text, into phrases, and appends each to the server's own findings.
 */
static void
take_note(CtlCheck *check, CtlCheckedServer *server, const char *note)
{
	while (note && note[0] != '\0')
	{
		size_t		length = phrase_length(note);

		findings_append(&server->findings, recognize(ctl_check_text(check, "%.*s", (int) length, note)));
		note += length;
		note += strspn(note, "; ");
	}
}

/* ----------
 * Records
 * ----------
 */

static const char *const findings_query =
"SELECT code, severity, node_id, finding, detail, remedy FROM pg_leader_get_findings()";

typedef enum RecordColumn
{
	RECORD_CODE,
	RECORD_SEVERITY,
	RECORD_NODE_ID,
	RECORD_TEXT,
	RECORD_DETAIL,
	RECORD_REMEDY
} RecordColumn;

FindingCode
ctl_check_code(const char *name)
{
	FindingCode code = 0;

	while (code < FINDING_CODES && strcmp(finding_kinds[code].name, name) != 0)
		code++;
	return code;
}

/* Appends the rows of findings_query to the server's own findings. */
static void
take_records(CtlCheck *check, CtlCheckedServer *server, const PGresult *rows)
{
	server->has_records = true;
	for (int row = 0; row < PQntuples(rows); row++)
	{
		Finding		finding = {
			.code = ctl_check_code(PQgetvalue(rows, row, RECORD_CODE)),
			.severity = ctl_check_severity(PQgetvalue(rows, row, RECORD_SEVERITY)),
			.node_id = FINDING_NO_NODE,
			.text = ctl_check_text(check, "%s", PQgetvalue(rows, row, RECORD_TEXT)),
			.remedy = ctl_check_text(check, "%s", PQgetvalue(rows, row, RECORD_REMEDY))
		};

		if (!PQgetisnull(rows, row, RECORD_DETAIL))
			finding.detail = ctl_check_text(check, "%s", PQgetvalue(rows, row, RECORD_DETAIL));
		if (!PQgetisnull(rows, row, RECORD_NODE_ID))
			finding.node_id = (int) strtol(PQgetvalue(rows, row, RECORD_NODE_ID), NULL, 10);
		findings_append(&server->findings, finding);
	}
}

static bool
has_rows(const CtlNode *node)
{
	return node->state == CTL_ANSWERED && PQntuples(node->result) > 0;
}

/*
 * Reads the findings (problems) that each server reports: as rows if
 * possible, and otherwise by parsing the text in the column "note" of its
 * status.  This uses separate connections, because the status in ctl->nodes
 * is still needed.
 */
void
ctl_check_read_findings(CtlCheck *check)
{
	const Ctl  *ctl = check->ctl;
	CtlNode    *answers = pg_malloc0(ctl->count * sizeof(CtlNode));
	bool	   *chosen = pg_malloc(ctl->count * sizeof(bool));
	int64		deadline_us = ctl_clock_now_us() + ctl->limit_us;

	for (int server = 0; server < ctl->count; server++)
		chosen[server] = has_rows(&ctl->nodes[server]);
	ctl_query_ask_aside(ctl->servers, ctl->nodes, answers, ctl->count, chosen, CTL_FINDINGS_ARE_READABLE, deadline_us);
	for (int server = 0; server < ctl->count; server++)
		chosen[server] = has_rows(&answers[server]);
	ctl_query_ask_aside(ctl->servers, ctl->nodes, answers, ctl->count, chosen, findings_query,
						ctl_clock_now_us() + ctl->limit_us);

	for (int server = 0; server < ctl->count; server++)
	{
		if (answers[server].state == CTL_ANSWERED)
			take_records(check, &check->servers[server], answers[server].result);
		else if (has_rows(&ctl->nodes[server]))
			take_note(check, &check->servers[server], ctl_view_field(&ctl->nodes[server], CTL_STATUS_NOTE));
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

/*
 * Given a finding that a server has reported itself, does one of this
 * program's checks report the same problem, once for the cluster instead of
 * once for each server?
 */
static bool
is_covered(const CtlCheck *check, const Finding *finding)
{
	switch (finding->code)
	{
		case FINDING_LIMITS_DIFFER:
			return check->is_probing && do_all_answer(check);
		case FINDING_LOCALE_MISSING:
		case FINDING_COLLATION_VERSION:
		case FINDING_LIBRARY_MISSING:
		case FINDING_TABLESPACE_UNUSABLE:
		case FINDING_DATABASE_UNUSABLE:
		case FINDING_DATABASE_NOT_CHECKED:
		case FINDING_PROGRAM_MISSING:
		case FINDING_FILE_MISSING:
		case FINDING_CERTIFICATE_INVALID:
		case FINDING_NO_SLOT_FOR_CLONE:
			return check->is_probing;
		case FINDING_TOO_FEW_STANDBYS:
			return check->lacks_quorum;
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

/*
 * Has another server already reported the same finding about the cluster, or
 * about a third node?  The texts are usually not compared, since they may
 * differ in a duration.  They are for a failed login, whose text names the
 * node that refuses it, and for max_* settings that differ between nodes.
 */
static bool
is_repeated(const CtlCheck *check, int server, const Finding *finding, bool is_about_self)
{
	bool		goes_by_text = finding->code == FINDING_LOGIN_FAILED || finding->code == FINDING_LIMITS_DIFFER;

	if (finding->code == FINDING_CODES || (is_about_self && !goes_by_text))
		return false;
	for (int i = 0; i < check->finding_count; i++)
	{
		const Finding *other = &check->findings[i].record;

		if (check->findings[i].server != server && other->code == finding->code && other->node_id == finding->node_id &&
			(!goes_by_text || strcmp(other->text, finding->text) == 0))
			return true;
	}
	return false;
}

void
ctl_check_note(CtlCheck *check, int server)
{
	const CtlCheckedServer *told = &check->servers[server];

	for (int i = 0; i < told->findings.count; i++)
	{
		Finding		finding = told->findings.items[i];
		bool		is_about_self = finding.node_id == told->node_id;

		finding.check = "note";
		if (is_about_self)
			finding.node_id = CTL_NONE;
		if (finding.severity != SEVERITY_NOTICE && !is_covered(check, &finding) &&
			!is_repeated(check, server, &finding, is_about_self))
			ctl_check_append(check, server, finding);
	}
}

/*
 * Reads the leader's estimates of how long a failover would take, from the
 * view pg_leader_next_failover.  If the leader has returned its findings as
 * rows, its extension is new enough to have that view too.
 */
void
ctl_check_read_estimate(CtlCheck *check)
{
	const Ctl  *ctl = check->ctl;
	int			leader = ctl_check_leader_server(check);
	bool	   *chosen;

	if (!check->has_failover || leader == CTL_NONE || !check->servers[leader].is_member ||
		!check->servers[leader].has_records)
		return;
	chosen = pg_malloc0(ctl->count * sizeof(bool));
	chosen[leader] = true;
	ctl_query_ask_some(ctl->servers, ctl->nodes, ctl->count, chosen,
					   "SELECT (1000 * date_part('epoch', after_crash))::int8, (1000 * date_part('epoch',"
					   " after_host_loss))::int8"
					   " FROM pg_leader_next_failover", ctl_clock_now_us() + ctl->limit_us);
	check->after_crash_ms = ctl_view_number(&ctl->nodes[leader], 0, 0);
	check->after_host_loss_ms = ctl_view_number(&ctl->nodes[leader], 1, 0);
	pg_free(chosen);
}
