/*-------------------------------------------------------------------------
 *
 * check_findings.c
 *		Reads the servers' own findings, and reports those that no other check covers.
 *
 * Before version 0.6 of the extension, a finding has neither an action nor the
 * other node, and before 0.4 there is only the text of the server's note.
 * cluster/old_words.h recovers what it can from the words of those versions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/client/extension.h"
#include "bin/cluster/old_words.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "common/remedy.h"

/* ----------
 * An older server
 * ----------
 */

/* Appends the rows of ctl_old_words_drops_query to the server's own findings. */
static void
take_old_drops(CtlCheck *check, CtlCheckedServer *server, const PGresult *rows)
{
	for (int row = 0; row < PQntuples(rows); row++)
	{
		Finding    *drop = findings_add(&server->findings, FINDING_DATAGRAMS_DROPPED,
										(int) strtol(PQgetvalue(rows, row, 0), NULL, 10), "datagrams are dropped");

		drop->detail = ctl_check_text(check, "%s", PQgetvalue(rows, row, 1));
		ctl_old_words_classify_drop(drop);
	}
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
		size_t		length = ctl_old_words_phrase_length(note);
		Finding		finding = ctl_old_words_read_phrase(ctl_check_text(check, "%.*s", (int) length, note));

		finding.object = finding.text;
		findings_append(&server->findings, finding);
		note += length;
		note += strspn(note, "; ");
	}
}

/* ----------
 * Records
 * ----------
 */

static const char *const findings_query =
"SELECT " CTL_IF_MAY_CALL("pg_leader_get_evidence()", CTL_EVIDENCE_COLUMNS " FROM pg_leader_get_evidence()",
						  "code, 'note', severity, node_id, NULL, NULL, NULL, NULL, NULL, finding, detail, remedy"
						  " FROM pg_leader_get_findings()");

/* The columns of CTL_EVIDENCE_COLUMNS. */
typedef enum RecordColumn
{
	RECORD_CODE,
	RECORD_CHECK,
	RECORD_SEVERITY,
	RECORD_NODE_ID,
	RECORD_OTHER_ID,
	RECORD_SEEN,
	RECORD_ACTION,
	RECORD_NEXT_ACTION,
	RECORD_ARGUMENT,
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

/* Returns a copy of a field, or "otherwise" if the field is NULL. */
static const char *
text_in(CtlCheck *check, const PGresult *rows, int row, RecordColumn column, const char *otherwise)
{
	return PQgetisnull(rows, row, column) ? otherwise : ctl_check_text(check, "%s", PQgetvalue(rows, row, column));
}

static int
id_in(const PGresult *rows, int row, RecordColumn column)
{
	return PQgetisnull(rows, row, column) ? CTL_NONE : (int) strtol(PQgetvalue(rows, row, column), NULL, 10);
}

Finding
ctl_check_read_evidence(CtlCheck *check, const PGresult *rows, int row)
{
	Finding		finding = {
		.code = ctl_check_code(PQgetvalue(rows, row, RECORD_CODE)),
		.severity = ctl_check_severity(PQgetvalue(rows, row, RECORD_SEVERITY)),
		.node_id = id_in(rows, row, RECORD_NODE_ID),
		.text = text_in(check, rows, row, RECORD_TEXT, ""),
		.detail = text_in(check, rows, row, RECORD_DETAIL, NULL),
		.check = text_in(check, rows, row, RECORD_CHECK, ""),
		.other_id = id_in(rows, row, RECORD_OTHER_ID),
		.seen = login_failure_of_class(PQgetvalue(rows, row, RECORD_SEEN)),
		.action = remedy_action_named(PQgetvalue(rows, row, RECORD_ACTION)),
		.next_action = remedy_action_named(PQgetvalue(rows, row, RECORD_NEXT_ACTION)),
		.argument = text_in(check, rows, row, RECORD_ARGUMENT, NULL)
	};

	finding.object = finding.argument;

	/* For an action that this version does not know, use the server's words. */
	if (finding.action == ACTION_NONE ||
		(finding.next_action == ACTION_NONE && !PQgetisnull(rows, row, RECORD_NEXT_ACTION)))
	{
		finding.action = ACTION_TOLD;
		finding.next_action = ACTION_NONE;
		finding.argument = text_in(check, rows, row, RECORD_REMEDY, NULL);
	}
	if (PQgetisnull(rows, row, RECORD_CODE))
		finding.code = ctl_old_words_guess_code(&finding, PQgetvalue(rows, row, RECORD_REMEDY));
	if (PQgetisnull(rows, row, RECORD_ACTION))
		ctl_old_words_complete(&finding, PQgetvalue(rows, row, RECORD_REMEDY));
	return finding;
}

/* Appends the rows of findings_query to the server's own findings. */
static void
take_records(CtlCheck *check, CtlCheckedServer *server, const PGresult *rows)
{
	server->has_records = true;
	for (int row = 0; row < PQntuples(rows); row++)
		findings_append(&server->findings, ctl_check_read_evidence(check, rows, row));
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
		chosen[server] = answers[server].state != CTL_ANSWERED && has_rows(&ctl->nodes[server]);
		if (answers[server].state == CTL_ANSWERED)
			take_records(check, &check->servers[server], answers[server].result);
		else if (chosen[server])
			take_note(check, &check->servers[server], ctl_view_field(&ctl->nodes[server], CTL_STATUS_NOTE));
		chosen[server] &= answers[server].state != CTL_UNREACHABLE;
	}
	ctl_query_ask_aside(ctl->servers, ctl->nodes, answers, ctl->count, chosen, ctl_old_words_drops_query,
						ctl_clock_now_us() + ctl->limit_us);
	for (int server = 0; server < ctl->count; server++)
	{
		if (answers[server].state == CTL_ANSWERED)
			take_old_drops(check, &check->servers[server], answers[server].result);
	}
	ctl_query_end(answers, ctl->count);
	pg_free(answers);
	pg_free(chosen);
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
	switch (finding_kinds[finding->code].coverage)
	{
		case COVERED_BY_PROBE:
			return check->is_probing;
		case COVERED_BY_COMPARISON:
			return check->is_probing && do_all_answer(check);
		case COVERED_BY_MEMBERSHIP:
			return check->is_stored;
		case COVERED_BY_QUORUM:
			return check->lacks_quorum;
		case COVERED_FOR_REPLICA:
			return ctl_check_is_replica(check, finding->node_id);
		case COVERED_NEVER:
			break;
	}
	return false;
}

/*
 * Has another server already reported the same finding about the cluster, about
 * a third node, or about a login at the same node?  Findings about settings that
 * differ have to concern the same object.
 */
static bool
is_repeated(const CtlCheck *check, int server, const Finding *finding, bool is_about_self)
{
	bool		is_comparison = finding_kinds[finding->code].coverage == COVERED_BY_COMPARISON;

	if (finding->code == FINDING_CODES || (is_about_self && !is_comparison && finding->code != FINDING_LOGIN_FAILED))
		return false;
	for (int i = 0; i < check->finding_count; i++)
	{
		const Finding *other = &check->findings[i].record;

		if (check->findings[i].server != server && other->code == finding->code && other->node_id == finding->node_id &&
			other->other_id == finding->other_id && (!is_comparison || finding_is_alike(other, finding)))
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
		if ((finding.severity != SEVERITY_NOTICE || finding_has_trait(&finding, TRAIT_ALWAYS_LISTED)) &&
			!is_covered(check, &finding) && !is_repeated(check, server, &finding, is_about_self))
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
