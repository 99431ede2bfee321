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
#include "bin/client/extension.h"
#include "bin/cluster/print.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/result.h"
#include "common/logging.h"

/*
 * The default time limit for the permission to stop, and how long we wait for
 * a server that is slow or is restarting in place.
 */
#define STOP_LIMIT_US			INT64CONST(300000000)
#define RETURN_LIMIT_US			INT64CONST(10000000)

/* A grant normally comes sooner than this, so only a longer wait is reported. */
#define SILENT_WAIT_US			INT64CONST(2000000)

/* Returns why the server may not stop yet, or NULL, and its node ID. */
#define PREPARE_STOP			"SELECT pg_leader_prepare_stop(%s), pg_leader_node_id()"

/*
 * The same for --in-turn, which also tells the seconds that are left.  With an extension that is not updated yet, an
 * older function is the next best.
 */
#define OLDER_STOP_IN_TURN \
CTL_IF_MAY_CALL("pg_leader_prepare_stop_in_turn(boolean)", "pg_leader_prepare_stop_in_turn(is_first)", \
				"pg_leader_prepare_stop(is_first)")
#define PREPARE_STOP_IN_TURN \
"SELECT " CTL_IF_MAY_CALL("pg_leader_prepare_stop_until(boolean,timestamptz)", \
						  "pg_leader_prepare_stop_until(is_first, deadline)", OLDER_STOP_IN_TURN) \
", pg_leader_node_id() FROM (VALUES (%s, now() + make_interval(secs => " INT64_FORMAT "))) AS given(is_first, deadline)"

/* The dry run of both commands, which only shows that the server answers as a node. */
static CtlExit
rehearse(Ctl *ctl, Outcome *outcome)
{
	(void) ctl_request_send(ctl, ctl->nodes, "SELECT pg_leader_node_id()", ctl->limit_us);
	if (ctl->nodes->state == CTL_ANSWERED)
		ctl_result_mark_changed();
	else
		outcome->status = ctl_request_explain_failure(ctl, ctl->nodes);
	return ctl_request_report(ctl, ctl->nodes, outcome);
}

CtlExit
ctl_commands_forget_state(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "takes_part_in"};
	CtlNode    *node = &ctl->nodes[0];
	const char *seconds;

	if (ctl->dry_run)
		return rehearse(ctl, &outcome);
	seconds = ctl_request_await(ctl, node, "SELECT ceil(extract(epoch FROM pg_leader_forget_state()))", ctl->limit_us,
								"the node to forget its state");
	if (node->state != CTL_ANSWERED)
		outcome.status = ctl_request_explain_failure(ctl, node);
	else
	{
		ctl_result_mark_changed();
		outcome.value = pg_strdup(seconds ? seconds : "null");
		outcome.sentence = psprintf("%s: the node will be readmitted in at most %s s",
									node->server->name, seconds ? seconds : "?");
	}
	return ctl_request_report(ctl, node, &outcome);
}

static char *
make_stop_request(const Ctl *ctl, bool is_first, const CtlWait *wait)
{
	const char *first = is_first ? "true" : "false";

	if (ctl->in_turn)
		return psprintf(PREPARE_STOP_IN_TURN, first, ctl_wait_left_us(wait) / 1000000);
	return psprintf(PREPARE_STOP, first);
}

/*
 * Asks for the permission to stop until the server has it, or the time is up.  Returns NULL if it has, and
 * otherwise the last reason why not; or anything if the node's state is not CTL_ANSWERED.  A primary that is
 * deposed meanwhile ends its sessions, so a lost connection is made again.  A server that is starting, as a
 * former primary is after a switchover, is waited for as well.
 */
static const char *
await_stop(Ctl *ctl, CtlNode *node)
{
	CtlWait		wait = ctl_wait_begin(STOP_LIMIT_US);
	CtlWait		comeback = ctl_wait_begin_fixed(RETURN_LIMIT_US);
	int64		answer_us = Max(ctl->limit_us, Min(RETURN_LIMIT_US, ctl_wait_left_us(&wait)));
	bool		is_there = false;
	bool		is_first = true;
	const char *reason;

	wait.interval_us = LOOK_INTERVAL_US;
	wait.quiet_us = SILENT_WAIT_US;
	do
	{
		reason = NULL;

		/*
		 * The first call makes a checkpoint, and may take the whole time.  So
		 * a trivial query first shows that the server does not hang.
		 */
		if (is_first)
			(void) ctl_request_send(ctl, node, "SELECT true", answer_us);
		if (!is_first || node->state == CTL_ANSWERED)
		{
			reason = ctl_request_send(ctl, node, make_stop_request(ctl, is_first, &wait),
									  is_first ? ctl_wait_left_us(&wait) + ctl->limit_us : answer_us);
			ctl_wait_renew(&comeback);
			is_there = true;
		}
		is_there |= node->failure == LOGIN_FAILURE_NOT_READY;
		is_first = node->state != CTL_ANSWERED;
		if (node->state == CTL_REFUSED && strcmp(node->sqlstate, CTL_RECOVERY_CONFLICT) != 0)
			return NULL;
		if (node->state == CTL_ANSWERED ? !reason : !is_there || ctl_wait_is_over(&comeback))
			return reason;
		wait.detail = reason ? reason : node->message;
	} while (ctl_wait_for(&wait, "the primary to grant the stop"));
	return reason;
}

/* The command "prepare-stop": waits until the cluster can do without the server, so that it may be stopped. */
CtlExit
ctl_commands_prepare_stop(Ctl *ctl)
{
	Outcome		outcome = {.status = CTL_YES,.key = "server"};
	CtlNode    *node = &ctl->nodes[0];
	const char *reason;
	PQExpBuffer name = createPQExpBuffer();

	ctl_json_text(name, node->server->name);
	outcome.value = name->data;
	if (ctl->dry_run)
		return rehearse(ctl, &outcome);
	reason = await_stop(ctl, node);
	if (node->state == CTL_ANSWERED && !reason)
	{
		ctl_result_mark_changed();
		outcome.sentence = psprintf("%s may stop now", ctl_print_server(node));
		return ctl_request_report(ctl, node, &outcome);
	}
	if (node->state == CTL_ANSWERED)
	{
		node->message = psprintf("the primary has not granted a stop of node %s", ctl_view_field(node, 1));
		node->detail = pg_strdup(reason);
		node->hint = ctl_hint(HINT_RETRY_WHEN_NODES_READY);
	}
	else if (strcmp(node->sqlstate, UNDEFINED_FUNCTION) == 0)
		node->hint = ctl_hint(HINT_UPDATE_TO_0_5);
	outcome.status = node->state == CTL_UNREACHABLE ? CTL_CANNOT_TELL : CTL_NO;
	outcome.message = node->message;
	if (!ctl->quiet)
		ctl_print_failure(node);
	return ctl_request_report(ctl, node, &outcome);
}
