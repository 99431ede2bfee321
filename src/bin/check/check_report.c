/*-------------------------------------------------------------------------
 *
 * check_report.c
 *		Ranks the findings of "check", and prints them as text or as JSON.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/output/json.h"
#include "bin/cluster/members.h"
#include "bin/cluster/print.h"
#include "bin/output/table.h"
#include "common/named_text.h"
#include "common/remedy.h"
#include "mb/pg_wchar.h"

#define BRIEF_WIDTH		80

/* Returns the node at whose server the finding was made, or CTL_NONE. */
static int
node_of(const CtlCheck *check, const CtlFinding *finding)
{
	return finding->server == CTL_NONE ? CTL_NONE : check->servers[finding->server].node_id;
}

/*
 * Is the node a replica, that is, a standby without a vote, which a failover
 * does not need?  That includes a node that is still joining, since it cannot
 * be elected either.
 */
static bool
is_dispensable(const CtlCheck *check, int id)
{
	return ctl_check_is_replica(check, id) ||
		(id >= 0 && id < check->membership.count && check->membership.members[id].role == RAFT_NODE_REPLICA);
}

/*
 * Returns the finding's sort key.  Nodes that are down come first, then other
 * problems, and last the shortages of nodes or copies that follow from those,
 * and what is unknown or harmless.  Each group is ordered by severity.
 */
static int
rank_of(const Finding *finding)
{
	int			group = 1;

	if (finding_has_trait(finding, TRAIT_LISTED_FIRST))
		return -1;
	if (finding->severity > SEVERITY_WARNING || finding_has_trait(finding, TRAIT_SHORTAGE))
		group = 2;
	else if (finding->code == FINDING_NODE_DOWN)
		group = 0;
	return group * SEVERITIES + (int) finding->severity;
}

/*
 * Lowers critical findings about replicas, which have no vote, to warnings
 * (except that a node is down), and sorts the findings.  An insertion sort is
 * used, so that findings of the same rank keep their order.
 */
void
ctl_check_rank(CtlCheck *check)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		CtlFinding	finding = check->findings[i];
		int			place = i;

		if (finding.record.severity == SEVERITY_CRITICAL && finding.record.code != FINDING_NODE_DOWN &&
			(is_dispensable(check, finding.record.node_id) || is_dispensable(check, node_of(check, &finding))))
			finding.record.severity = SEVERITY_WARNING;
		for (; place > 0 && rank_of(&check->findings[place - 1].record) > rank_of(&finding.record); place--)
			check->findings[place] = check->findings[place - 1];
		check->findings[place] = finding;
	}
}

/* Returns the worst severity among the findings.  SEVERITY_NOTICE means that all is well. */
static Severity
result_of(const CtlCheck *check)
{
	Severity	worst = SEVERITY_NOTICE;

	for (int i = 0; i < check->finding_count; i++)
		worst = Min(worst, check->findings[i].record.severity);
	return worst;
}

/* Returns the finding's text together with its detail, allocated. */
static char *
whole_text(const Finding *finding)
{
	if (!finding->detail)
		return pg_strdup(finding->text);
	return psprintf(finding_has_trait(finding, TRAIT_DETAIL_APART) ? "%s (%s)" : "%s: %s",
					finding->text, finding->detail);
}

/* --- text ----------------------------------------------------------------- */

/*
 * Appends the text, with control characters and invalid bytes escaped.  A
 * finding may quote users' text, which must neither control the terminal nor
 * begin a new line.
 */
static void
append_text(PQExpBuffer line, const char *text)
{
	while (*text)
	{
		int			length = pg_utf_mblen((const unsigned char *) text);

		if (strnlen(text, length) == (size_t) length &&
			pg_utf8_islegal((const unsigned char *) text, length) &&
			pg_encoding_dsplen(PG_UTF8, text) >= 0)
		{
			appendBinaryPQExpBuffer(line, text, length);
			text += length;
		}
		else
			appendPQExpBuffer(line, "\\x%02X", (unsigned char) *text++);
	}
}

/*
 * Like append_text(), but replaces each mention such as "node 2" by the node's
 * name.  Every member has a name here, the same as in the table of "list".
 */
static void
append_named(const CtlCheck *check, PQExpBuffer line, const char *text)
{
	NodeNames	names = {0};
	char	   *named;

	for (int id = 0; id < Min(check->membership.count, RAFT_MAX_NODES); id++)
		strlcpy(names.of[id], ctl_members_name(check->ctl, id), sizeof(names.of[id]));
	named = named_text(text, &names, NAME_ALONE);
	append_text(line, named);
	pg_free(named);
}

/*
 * Returns the severity to display for a finding.  Unless --verbose shows the
 * consequences separately, that is the worst severity of the finding and of
 * all that follow from it.
 */
static Severity
shown_severity(const CtlCheck *check, const CtlFinding *finding)
{
	Severity	worst = finding->record.severity;

	for (int i = 0; i < check->finding_count && !check->ctl->verbose; i++)
	{
		if (check->findings[i].cause == finding - check->findings)
			worst = Min(worst, check->findings[i].record.severity);
	}
	return worst;
}

/*
 * Formats a finding as one line: severity, check, node, text and code.  The
 * caller destroys the buffer.
 */
static PQExpBuffer
describe(const CtlCheck *check, const CtlFinding *finding)
{
	PQExpBuffer line = createPQExpBuffer();
	char	   *text = whole_text(&finding->record);

	for (const char *letter = severity_names[shown_severity(check, finding)]; *letter; letter++)
		appendPQExpBufferChar(line, (char) pg_ascii_toupper((unsigned char) *letter));
	appendPQExpBufferStr(line, " [");
	append_text(line, finding->record.check);
	appendPQExpBufferStr(line, "] ");
	if (finding->server != CTL_NONE)
	{
		const CtlServer *server = check->ctl->nodes[finding->server].server;
		int			id = node_of(check, finding);

		if (id == CTL_NONE && check->servers[finding->server].is_unreachable && server->node_id >= 0)
			id = server->node_id;
		append_text(line, id != CTL_NONE ? ctl_members_name(check->ctl, id) : server->name);
		appendPQExpBufferStr(line, ": ");
	}
	append_named(check, line, text);
	if (finding->record.code < FINDING_CODES)
		appendPQExpBuffer(line, " [%s]", finding_kinds[finding->record.code].name);
	pg_free(text);
	return line;
}

/*
 * Returns the length of the first word, for line wrapping.  A text in quotes counts as one word if it fits on a line.
 * In a remedy it always does, since a command would not work if the user copied it with a line break.
 */
static int
word_length(const char *text, bool is_remedy)
{
	const char *end = text[0] == '"' ? strchr(text + 1, '"') : NULL;

	if (end == NULL || (!is_remedy && end - text > BRIEF_WIDTH - (int) strlen("  \".")))
		end = text;
	return (int) (end - text + strcspn(end, " "));
}

/* Prints the text wrapped at BRIEF_WIDTH columns, with the continuation lines indented.  So is all of a remedy. */
static void
print_wrapped(FILE *file, const char *text)
{
	bool		is_remedy = text[0] == ' ';
	int			column = fprintf(file, "%s", is_remedy ? " " : "");

	for (text += strspn(text, " "); *text; text += strspn(text, " "))
	{
		int			length = word_length(text, is_remedy);
		int			width = ctl_table_width(text, length);

		if (column > 1 && column + 1 + width > BRIEF_WIDTH)
		{
			fputs("\n ", file);
			column = 1;
		}
		fprintf(file, "%s%.*s", column > 0 ? " " : "", length, text);
		column += (column > 0) + width;
		text += length;
	}
	fputc('\n', file);
}

/* Prints the line, wrapped if is_brief is true, and destroys the buffer. */
static void
print_line(FILE *file, PQExpBuffer line, bool is_brief)
{
	if (is_brief)
		print_wrapped(file, line->data);
	else
		fprintf(file, "%s\n", line->data);
	destroyPQExpBuffer(line);
}

/*
 * Prints each finding with its remedy.  Unless --verbose was given, findings
 * that follow from another finding are only counted, and so are notices while
 * the database takes no writes.  The brief form omits most notices
 * altogether.
 */
static void
print_findings(const CtlCheck *check, FILE *file, bool is_brief)
{
	int			left_out = 0;

	for (const CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
	{
		bool		is_notice = finding->record.severity == SEVERITY_NOTICE;
		PQExpBuffer remedy;
		char	   *words;

		if (is_brief && is_notice && !finding_has_trait(&finding->record, TRAIT_ALWAYS_LISTED))
			continue;
		if (!check->ctl->verbose && (finding->cause != CTL_NONE || (is_notice && check->writes != CTL_WRITES_TAKEN)))
		{
			left_out++;
			continue;
		}
		print_line(file, describe(check, finding), is_brief);
		remedy = createPQExpBuffer();
		appendPQExpBufferStr(remedy, "  Remedy: ");
		words = ctl_check_remedy(check, finding);
		append_named(check, remedy, words);
		pg_free(words);
		print_line(file, remedy, is_brief);
	}
	if (left_out > 0)
		fprintf(file, "Use --verbose to see %d more finding%s, such as consequences.\n", left_out,
				left_out == 1 ? "" : "s");
}

/*
 * Prints one line: that the database takes no writes, if that is so, and
 * otherwise how long a failover would take.
 */
static void
print_service(const CtlCheck *check, FILE *file)
{
	static const char *const outages[] = {
		[CTL_WRITES_REFUSED] = "The database takes no writes.",
		[CTL_WRITES_REFUSED_HERE] = "The database takes no writes on any server that answers.",
		[CTL_WRITES_NO_TABLESPACE] = "The database takes no writes that need room in the full tablespace.",
		[CTL_WRITES_WAIT] = "The database takes no writes: commits wait for standbys.",
		[CTL_WRITES_STALLED] = "The database takes no writes: commits wait for the primary's disk.",
		[CTL_WRITES_NO_SESSION] = "The database takes no writes from new sessions.",
		[CTL_WRITES_READ_ONLY] = "The database takes no writes: transactions are read-only by default.",
		[CTL_WRITES_NO_ANSWER] = "No server answers, so the database takes no writes from this host."
	};

	if (check->writes != CTL_WRITES_TAKEN)
		fprintf(file, "%s\n", outages[check->writes]);
	else if (check->after_crash_ms > 0)
		fprintf(file, "A failover would take about %.1f s, or %.1f s if the primary's host is lost.\n",
				check->after_crash_ms / 1000.0, check->after_host_loss_ms / 1000.0);
	else if (check->has_failover)
		fputs("The duration of a failover is not known.\n", file);
}

void
ctl_check_print_brief(const CtlCheck *check, FILE *file)
{
	print_findings(check, file, true);
	print_service(check, file);
}

static void
print_text(const CtlCheck *check)
{
	static const char *const verdicts[SEVERITIES] = {
		[SEVERITY_CRITICAL] = "The cluster might not survive a failover now.",
		[SEVERITY_WARNING] = "The cluster needs attention.",
		[SEVERITY_UNKNOWN] = "Not everything could be checked.",
		[SEVERITY_NOTICE] = "The cluster is ready for a failover."
	};

	print_findings(check, stdout, false);
	print_service(check, stdout);
	if (check->writes == CTL_WRITES_TAKEN)
		printf("%s\n", verdicts[result_of(check)]);
	if (check->membership.count > 0 && !check->has_failover)
		printf("Only the election of a leader was checked, as pg_leader.failover is off.\n");
}

/* --- JSON ----------------------------------------------------------------- */

static void
add_text(PQExpBuffer json, const char *key, const char *text)
{
	ctl_json_key(json, key);
	ctl_json_text(json, text);
}

static void
add_estimate(const CtlCheck *check, PQExpBuffer json)
{
	ctl_json_key(json, "failover_estimate");
	if (check->after_crash_ms == 0)
	{
		ctl_json_null(json);
		return;
	}
	ctl_json_open(json, '{');
	ctl_json_key(json, "after_crash_ms");
	ctl_json_number(json, check->after_crash_ms);
	ctl_json_key(json, "after_host_loss_ms");
	ctl_json_number(json, check->after_host_loss_ms);
	appendPQExpBufferChar(json, '}');
}

void
ctl_check_add_json(const CtlCheck *check, PQExpBuffer json)
{
	add_estimate(check, json);
	ctl_check_add_verdicts_json(check, json);
	ctl_json_key(json, "findings");
	ctl_json_open(json, '[');
	for (int i = 0; i < check->finding_count; i++)
	{
		const CtlFinding *finding = &check->findings[i];
		const Finding *record = &finding->record;
		char	   *text = whole_text(record);
		char	   *remedy = ctl_check_remedy(check, finding);

		ctl_json_open(json, '{');
		add_text(json, "severity", severity_names[record->severity]);
		add_text(json, "check", record->check);
		add_text(json, "server", finding->server == CTL_NONE ? NULL :
				 check->ctl->nodes[finding->server].server->name);
		ctl_json_node_id(json, "node_id", node_of(check, finding));
		ctl_json_node_id(json, "peer", record->node_id);
		add_text(json, "finding", text);
		add_text(json, "remedy", remedy);
		add_text(json, "code", finding_kinds[record->code].name);
		add_text(json, "follows_from",
				 finding->cause == CTL_NONE ? NULL : finding_kinds[check->findings[finding->cause].record.code].name);
		ctl_json_node_id(json, "other_node_id", record->other_id);
		add_text(json, "seen", login_failure_class(record->seen));
		add_text(json, "action", remedy_action_name(record->action));
		add_text(json, "next_action", remedy_action_name(record->next_action));
		appendPQExpBufferChar(json, '}');
		pg_free(text);
		pg_free(remedy);
	}
	appendPQExpBufferChar(json, ']');
}

static void
print_json(const CtlCheck *check)
{
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	add_text(json, "result", result_of(check) == SEVERITY_NOTICE ? "ok" : severity_names[result_of(check)]);
	ctl_json_key(json, "failover");
	if (check->membership.count == 0)
		ctl_json_null(json);
	else
		ctl_json_bool(json, check->has_failover);
	ctl_check_add_json(check, json);
	appendPQExpBufferChar(json, '}');
	ctl_print_json(stdout, json);
}

void
ctl_check_report(const CtlCheck *check)
{
	if (check->ctl->json)
		print_json(check);
	else if (!check->ctl->quiet)
		print_text(check);
}

CtlExit
ctl_check_exit_status(const CtlCheck *check)
{
	if (result_of(check) == SEVERITY_NOTICE)
		return CTL_YES;
	return result_of(check) == SEVERITY_UNKNOWN ? CTL_CANNOT_TELL : CTL_NO;
}
