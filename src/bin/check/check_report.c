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
#include "bin/cluster/print.h"
#include "mb/pg_wchar.h"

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

/* The list is kept in the order of severity. */
void
ctl_check_add(CtlCheck *check, Severity severity, const char *name, int server,
			  int peer, const char *text, const char *remedy)
{
	int			place = check->finding_count++;

	if (severity == SEVERITY_CRITICAL &&
		(ctl_check_is_replica(check, peer) ||
		 (server != CTL_NONE && ctl_check_is_replica(check, check->servers[server].node_id))))
		severity = SEVERITY_WARNING;
	check->findings = pg_realloc(check->findings, check->finding_count * sizeof(CtlFinding));
	for (; place > 0 && check->findings[place - 1].severity > severity; place--)
		check->findings[place] = check->findings[place - 1];
	check->findings[place] = (CtlFinding)
	{
		severity, pg_strdup(name), server, peer, pg_strdup(text), pg_strdup(remedy)
	};
}

/* libpq gives no code for a connection that fails, only a text. */
static const char *
remedy_for_connection(const char *message)
{
	if (strstr(message, strerror(ECONNREFUSED)) || strstr(message, strerror(ENOENT)))
		return "The server is not running, or not listening there.  Start it, or check the host, the port and listen_addresses.";
	if (strstr(message, "password"))
		return "Check this client's user name, and its password in the password file or PGPASSWORD.";
	if (strstr(message, " within "))
		return "Check that the server runs and can be reached, or allow more time with --node-timeout.";
	return "Check that the server runs and admits this client.";
}

void
ctl_check_add_failure(CtlCheck *check, const char *name, int server)
{
	const CtlNode *node = &check->ctl->nodes[server];
	const char *remedy = node->hint;

	if (node->state == CTL_UNREACHABLE)
		remedy = remedy_for_connection(node->message);
	else if (!remedy)
		remedy = "Connect as a member of pg_monitor.  If an upgrade is under way, finish it on all nodes, and run ALTER EXTENSION pg_leader UPDATE.";
	ctl_check_add(check, SEVERITY_UNKNOWN, name, server, CTL_NONE,
				  psprintf("could not check: %s", node->message), remedy);
}

static int
node_of(const CtlCheck *check, const CtlFinding *finding)
{
	return finding->server == CTL_NONE ? CTL_NONE : check->servers[finding->server].node_id;
}

/* The worst severity that counts; SEVERITY_NOTICE: all is well. */
static Severity
result_of(const CtlCheck *check)
{
	return check->finding_count > 0 ? check->findings[0].severity : SEVERITY_NOTICE;
}

/* --- text ----------------------------------------------------------------- */

/* Users' text must neither control the terminal nor begin a line. */
static void
print_text(const char *text)
{
	while (*text)
	{
		int			length = pg_utf_mblen((const unsigned char *) text);

		if (strnlen(text, length) == (size_t) length &&
			pg_utf8_islegal((const unsigned char *) text, length) &&
			pg_encoding_dsplen(PG_UTF8, text) >= 0)
		{
			fwrite(text, 1, length, stdout);
			text += length;
		}
		else
			printf("\\x%02X", (unsigned char) *text++);
	}
}

static void
print_finding(const CtlCheck *check, const CtlFinding *finding)
{
	for (const char *letter = severity_names[finding->severity]; *letter; letter++)
		putchar(pg_ascii_toupper((unsigned char) *letter));
	printf(" [");
	print_text(finding->name);
	printf("] ");
	if (node_of(check, finding) != CTL_NONE)
		printf("node %d: ", node_of(check, finding));
	else if (finding->server != CTL_NONE)
	{
		print_text(check->ctl->nodes[finding->server].server->name);
		printf(": ");
	}
	print_text(finding->text);
	printf("\n  Remedy: ");
	print_text(finding->remedy);
	putchar('\n');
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
	ctl_json_key(json, "findings");
	ctl_json_open(json, '[');
	for (int i = 0; i < check->finding_count; i++)
	{
		const CtlFinding *finding = &check->findings[i];

		ctl_json_open(json, '{');
		add_text(json, "severity", severity_names[finding->severity]);
		add_text(json, "check", finding->name);
		add_text(json, "server", finding->server == CTL_NONE ? NULL :
				 check->ctl->nodes[finding->server].server->name);
		ctl_json_node_id(json, "node_id", node_of(check, finding));
		ctl_json_node_id(json, "peer", finding->peer);
		add_text(json, "finding", finding->text);
		add_text(json, "remedy", finding->remedy);
		appendPQExpBufferChar(json, '}');
	}
	appendPQExpBufferStr(json, "]}");
	ctl_print_json(stdout, json);
}

CtlExit
ctl_check_report(const CtlCheck *check)
{
	if (check->ctl->json)
		print_json(check);
	else if (!check->ctl->quiet)
		print_findings(check);

	if (result_of(check) == SEVERITY_NOTICE)
		return CTL_YES;
	return result_of(check) == SEVERITY_UNKNOWN ? CTL_CANNOT_TELL : CTL_NO;
}
