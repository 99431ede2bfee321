/*-------------------------------------------------------------------------
 *
 * one_server.c
 *		The commands "forget-state" and "prepare-stop", which act on the one server that is given.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/change/commands.h"
#include "bin/change/request.h"
#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"

/*
 * The default time limit for the permission to stop, and how long we wait for
 * a server that is slow or is restarting in place.
 */
#define STOP_LIMIT_US			INT64CONST(300000000)
#define RETURN_LIMIT_US			INT64CONST(10000000)

/*
 * The request of "prepare-stop".  With client_connection_check_interval, the
 * server withdraws it if this program exits.
 */
#define PREPARE_STOP \
"SET LOCAL client_connection_check_interval = 100;" \
"SELECT pg_leader_prepare_stop('%.3f s'::interval)"

CtlExit
ctl_commands_forget_state(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "takes_part_in"};
	CtlNode    *node = &ctl->nodes[0];
	const char *seconds;

	seconds = ctl_request_send(ctl, node,
							   "SELECT ceil(extract(epoch FROM pg_leader_forget_state()))",
							   ctl->timeout_us < 0 ? ctl->limit_us : ctl->timeout_us);
	if (node->state != CTL_ANSWERED)
		outcome.status = ctl_request_explain_failure(ctl, node);
	else
	{
		outcome.value = pg_strdup(seconds ? seconds : "null");
		outcome.sentence = psprintf("%s: the node will be readmitted in at most %s s",
									node->server->name, seconds ? seconds : "?");
	}
	return ctl_request_report(ctl, node, &outcome);
}

/*
 * The command "prepare-stop": waits until the cluster can do without the
 * server, so that it may be stopped.  A primary that is deposed during the
 * wait ends its sessions, so the call is repeated if the connection is lost.
 */
CtlExit
ctl_commands_prepare_stop(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "server"};
	CtlNode    *node = &ctl->nodes[0];
	int64		end_us = ctl_clock_now_us() + (ctl->timeout_us >= 0 ? ctl->timeout_us : STOP_LIMIT_US);
	int64		retry_end_us = 0;
	PQExpBuffer name = createPQExpBuffer();

	for (;;)
	{
		/*
		 * First send a trivial query with a short limit, so that a hung
		 * server does not use up the whole time.
		 */
		(void) ctl_request_send(ctl, node, "SELECT true", Max(ctl->limit_us, RETURN_LIMIT_US));
		if (node->state == CTL_ANSWERED)
		{
			int64		left_us = Max(0, end_us - ctl_clock_now_us());

			(void) ctl_request_send(ctl, node, psprintf(PREPARE_STOP, left_us / 1e6), left_us + ctl->limit_us);
			retry_end_us = Min(end_us, ctl_clock_now_us() + RETURN_LIMIT_US);
		}
		if (node->state != CTL_UNREACHABLE || ctl_clock_now_us() >= retry_end_us)
			break;
		pg_usleep(LOOK_INTERVAL_US);
	}
	ctl_json_text(name, node->server->name);
	outcome.value = name->data;
	if (node->state == CTL_ANSWERED)
		outcome.sentence = psprintf("%s may stop now", ctl_print_server(node));
	else
	{
		outcome.status = node->state == CTL_REFUSED ? CTL_NO : CTL_CANNOT_TELL;
		outcome.message = node->message;
		if (strcmp(node->sqlstate, UNDEFINED_FUNCTION) == 0)
			node->hint = pg_strdup("This needs version 0.5 of the extension.  Run ALTER EXTENSION pg_leader UPDATE.");
		if (!ctl->quiet)
			ctl_print_failure(node);
	}
	return ctl_request_report(ctl, node, &outcome);
}
