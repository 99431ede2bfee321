/*-------------------------------------------------------------------------
 *
 * print.c
 *		The output that several commands have in common.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>

#include "bin/cluster/print.h"
#include "bin/output/json.h"
#include "bin/output/json_error.h"
#include "bin/output/message.h"
#include "common/logging.h"

/* ----------
 * Who leads, and why a server has not answered
 * ----------
 */

char *
ctl_print_leader_text(const CtlSummary *summary)
{
	switch (summary->leadership)
	{
		case CTL_LEADERSHIP_WITH_LEASE:
			return psprintf("node %d leads in term " INT64_FORMAT,
							summary->leader_id, summary->term);
		case CTL_LEADERSHIP_NAMED:
			return psprintf("node %d leads in term " INT64_FORMAT
							", as other nodes report; it %s itself",
							summary->leader_id, summary->term,
							summary->unreachable_count + summary->refused_count > 0 ?
							"did not respond" : "was not asked");
		case CTL_LEADERSHIP_WITHOUT_LEASE:
			return psprintf("node %d is reported as leader of term " INT64_FORMAT
							", but does not hold the lease",
							summary->leader_id, summary->term);
		case CTL_LEADERSHIP_NONE:
			break;
	}
	return pg_strdup("there is no leader");
}

char *
ctl_print_reason(const CtlNode *node)
{
	if (node->detail)
		return psprintf("%s: %s", node->message, node->detail);
	return pg_strdup(node->message ? node->message : "");
}

char *
ctl_print_flagged_failure(const CtlNode *node)
{
	char	   *reason = ctl_print_reason(node);
	char	   *flagged = psprintf("%s: %s", node->state == CTL_REFUSED ?
								   "ERROR" : "UNREACHABLE", reason);

	pg_free(reason);
	return flagged;
}

const char *
ctl_print_server(const CtlNode *node)
{
	return ctl_message_server(node->server->name, node->server->node_id);
}

void
ctl_print_failure(const CtlNode *node)
{
	if (!node->message)
		return;
	pg_log_error("%s: %s", ctl_print_server(node), node->message);
	if (node->detail)
		pg_log_error_detail("%s", node->detail);
	if (node->hint)
		pg_log_error_hint("%s", node->hint);
}

void
ctl_print_server_json(PQExpBuffer json, const CtlNode *node)
{
	ctl_json_key(json, "host");
	ctl_json_text(json, node->server->host);
	ctl_json_key(json, "hostaddr");
	ctl_json_text(json, node->server->hostaddr);
	ctl_json_key(json, "port");
	ctl_json_text(json, node->server->port);
}

void
ctl_print_message_json(PQExpBuffer json, const CtlNode *node)
{
	char	   *message = node->message ? ctl_print_reason(node) : NULL;

	ctl_json_key(json, "message");
	ctl_json_text(json, message);
	pg_free(message);
}

void
ctl_print_verdict_json(PQExpBuffer json, const char *key, CtlExit status)
{
	ctl_json_key(json, key);
	if (status == CTL_CANNOT_TELL)
		ctl_json_null(json);
	else
		ctl_json_bool(json, status == CTL_YES);
}

void
ctl_print_leader_json(PQExpBuffer json, const CtlSummary *summary)
{
	if (summary->leadership == CTL_LEADERSHIP_NONE)
	{
		ctl_json_null(json);
		return;
	}
	ctl_json_open(json, '{');
	ctl_json_key(json, "node_id");
	ctl_json_number(json, summary->leader_id);
	ctl_json_key(json, "term");
	ctl_json_number(json, summary->term);
	ctl_json_key(json, "is_leader");
	if (summary->leadership == CTL_LEADERSHIP_NAMED)
		ctl_json_null(json);
	else
		ctl_json_bool(json, summary->leadership == CTL_LEADERSHIP_WITH_LEASE);
	appendPQExpBufferChar(json, '}');
}

void
ctl_print_json(FILE *file, PQExpBuffer json)
{
	fprintf(file, "%s\n", json->data);
	ctl_json_error_disable();
	destroyPQExpBuffer(json);
}
