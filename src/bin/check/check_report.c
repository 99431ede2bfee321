/*-------------------------------------------------------------------------
 *
 * check_report.c
 *		Collects the findings of "check", and prints them as text or as JSON.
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
#include "mb/pg_wchar.h"

#define BRIEF_WIDTH		80

Severity
ctl_check_severity(const char *name)
{
	for (Severity severity = 0; severity < SEVERITIES; severity++)
	{
		if (strcmp(name, severity_names[severity]) == 0)
			return severity;
	}
	return SEVERITY_WARNING;
}

const char *
ctl_check_text(CtlCheck *check, const char *format,...)
{
	va_list		arguments;
	size_t		size;
	char	   *text;

	va_start(arguments, format);
	size = (size_t) vsnprintf(NULL, 0, format, arguments) + 1;
	va_end(arguments);
	text = pg_malloc0(size);
	va_start(arguments, format);
	vsnprintf(text, size, format, arguments);
	va_end(arguments);
	simple_ptr_list_append(&check->texts, text);
	return text;
}

Finding *
ctl_check_append(CtlCheck *check, int server, Finding record)
{
	int			place = check->finding_count++;

	check->findings = pg_realloc(check->findings, check->finding_count * sizeof(CtlFinding));
	check->findings[place].record = record;
	check->findings[place].server = server;
	return &check->findings[place].record;
}

Finding *
ctl_check_add(CtlCheck *check, FindingCode code, int server, int peer, const char *text, const char *remedy)
{
	Finding		record = finding_make(code, peer, text);

	if (remedy)
		record.remedy = remedy;
	return ctl_check_append(check, server, record);
}

Finding *
ctl_check_reported(CtlCheck *check, FindingCode code, int peer)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		if (check->findings[i].record.code == code && check->findings[i].record.node_id == peer)
			return &check->findings[i].record;
	}
	return NULL;
}

/* libpq gives no code for a connection that fails, only a text. */
static const char *
remedy_for_connection(const CtlNode *node)
{
	const char *message = node->message;

	if (strstr(message, strerror(ECONNREFUSED)) || strstr(message, strerror(ENOENT)))
		return "The server is not running, or not listening there.  Start it, or check the host, the port and listen_addresses.";
	if (strstr(message, "password"))
		return "Check this client's user name, and its password in the password file or PGPASSWORD.";
	if (node->has_timed_out)
		return "Check that the server runs and can be reached, or allow more time with --node-timeout.";
	return "Check that the server runs and admits this client.";
}

void
ctl_check_add_failure(CtlCheck *check, const char *name, int server)
{
	const CtlNode *node = &check->ctl->nodes[server];
	const char *remedy = node->hint;
	Finding    *finding;

	if (node->state == CTL_UNREACHABLE)
		remedy = remedy_for_connection(node);
	else if (!remedy)
		remedy = "Connect as a member of pg_monitor.  If an upgrade is under way, finish it on all nodes, and run ALTER EXTENSION pg_leader UPDATE.";
	finding = ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE, "could not check",
							ctl_check_text(check, "%s", remedy));
	finding->detail = ctl_check_text(check, "%s", node->message);
	finding->check = name;
}

static int
node_of(const CtlCheck *check, const CtlFinding *finding)
{
	return finding->server == CTL_NONE ? CTL_NONE : check->servers[finding->server].node_id;
}

/* A node that is still joining is a replica too, and cannot be elected either. */
static bool
is_dispensable(const CtlCheck *check, int id)
{
	return ctl_check_is_replica(check, id) ||
		(id >= 0 && id < check->membership.count && check->membership.members[id].role == RAFT_NODE_REPLICA);
}

/* Causes, then their consequences, then what is unknown or harmless; each by severity. */
static int
rank_of(const Finding *finding)
{
	int			group = 1;

	if (finding->severity > SEVERITY_WARNING || finding->code == FINDING_TOO_FEW_STANDBYS ||
		finding->code == FINDING_ONE_COPY || finding->code == FINDING_FEWER_COPIES ||
		finding->code == FINDING_TOO_FEW_VOTERS || finding->code == FINDING_COMMITS_WAITING)
		group = 2;
	else if (finding->code == FINDING_NODE_DOWN)
		group = 0;
	return group * SEVERITIES + (int) finding->severity;
}

/* An insertion sort, as findings of one rank keep their order. */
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

/* The worst severity that counts; SEVERITY_NOTICE: all is well. */
static Severity
result_of(const CtlCheck *check)
{
	Severity	worst = SEVERITY_NOTICE;

	for (int i = 0; i < check->finding_count; i++)
		worst = Min(worst, check->findings[i].record.severity);
	return worst;
}

/* The caller frees it. */
static char *
whole_text(const Finding *finding)
{
	if (!finding->detail)
		return pg_strdup(finding->text);
	return psprintf(finding->code == FINDING_NODE_DOWN ? "%s (%s)" : "%s: %s", finding->text, finding->detail);
}

/* --- text ----------------------------------------------------------------- */

/* Users' text must neither control the terminal nor begin a line. */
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

/* The same, with names in place of "node 2".  Each member has one here, as in the table of "list". */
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

/* The caller destroys the result. */
static PQExpBuffer
describe(const CtlCheck *check, const CtlFinding *finding, bool with_detail)
{
	PQExpBuffer line = createPQExpBuffer();
	char	   *text = whole_text(&finding->record);

	for (const char *letter = severity_names[finding->record.severity]; *letter; letter++)
		appendPQExpBufferChar(line, (char) pg_ascii_toupper((unsigned char) *letter));
	appendPQExpBufferStr(line, " [");
	append_text(line, finding->record.check);
	appendPQExpBufferStr(line, "] ");
	if (finding->server != CTL_NONE)
	{
		int			id = node_of(check, finding);

		append_text(line, id != CTL_NONE ? ctl_members_name(check->ctl, id) : check->ctl->nodes[finding->server].server->name);
		appendPQExpBufferStr(line, ": ");
	}
	append_named(check, line, with_detail ? text : finding->record.text);
	pg_free(text);
	return line;
}

static void
print_finding(const CtlCheck *check, const CtlFinding *finding)
{
	PQExpBuffer line = describe(check, finding, true);

	appendPQExpBufferStr(line, "\n  Remedy: ");
	append_named(check, line, finding->record.remedy);
	puts(line->data);
	destroyPQExpBuffer(line);
}

static void
print_wrapped(FILE *file, const char *text)
{
	for (int column = 0; *text; text += strspn(text, " "))
	{
		int			length = (int) strcspn(text, " ");
		int			width = ctl_table_width(text, length);

		if (column > 0 && column + 1 + width > BRIEF_WIDTH)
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

void
ctl_check_print_brief(const CtlCheck *check, FILE *file)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		const CtlFinding *finding = &check->findings[i];
		PQExpBuffer line = describe(check, finding, finding->record.code == FINDING_NOT_CHECKED);

		if (finding->record.severity != SEVERITY_NOTICE || finding->record.code == FINDING_NODE_LAST_RESORT)
			print_wrapped(file, line->data);
		destroyPQExpBuffer(line);
	}
}

void
ctl_check_print_estimate(const CtlCheck *check, FILE *file)
{
	if (check->after_crash_ms > 0)
		fprintf(file, "A failover would take about %.1f s, or %.1f s if the primary's host is lost.\n",
				check->after_crash_ms / 1000.0, check->after_host_loss_ms / 1000.0);
	else if (check->has_failover)
		fputs("The duration of a failover is not known.\n", file);
}

static void
print_findings(const CtlCheck *check)
{
	static const char *const verdicts[SEVERITIES] = {
		[SEVERITY_CRITICAL] = "The cluster might not survive a failover now.",
		[SEVERITY_WARNING] = "The cluster needs attention.",
		[SEVERITY_UNKNOWN] = "Not everything could be checked.",
		[SEVERITY_NOTICE] = "The cluster is ready for a failover."
	};

	for (int i = 0; i < check->finding_count; i++)
		print_finding(check, &check->findings[i]);
	ctl_check_print_estimate(check, stdout);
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

		ctl_json_open(json, '{');
		add_text(json, "severity", severity_names[record->severity]);
		add_text(json, "check", record->check);
		add_text(json, "server", finding->server == CTL_NONE ? NULL :
				 check->ctl->nodes[finding->server].server->name);
		ctl_json_node_id(json, "node_id", node_of(check, finding));
		ctl_json_node_id(json, "peer", record->node_id);
		add_text(json, "finding", text);
		add_text(json, "remedy", record->remedy);
		add_text(json, "code", record->code < FINDING_CODES ? finding_kinds[record->code].name : NULL);
		appendPQExpBufferChar(json, '}');
		pg_free(text);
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
		print_findings(check);
}

CtlExit
ctl_check_exit_status(const CtlCheck *check)
{
	if (result_of(check) == SEVERITY_NOTICE)
		return CTL_YES;
	return result_of(check) == SEVERITY_UNKNOWN ? CTL_CANNOT_TELL : CTL_NO;
}
