/*-------------------------------------------------------------------------
 *
 * request.h
 *		Asks one node to do something, and prints the outcome.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_REQUEST_H
#define CTL_REQUEST_H

#include "bin/cluster/ticket.h"
#include "bin/cluster/view.h"

/* The interval at which we poll a node, as for the next leader. */
#define LOOK_INTERVAL_US		INT64CONST(100000)

/* SQLSTATEs. */
#define COMPLETION_UNKNOWN		"40003"
#define UNDEFINED_FUNCTION		"42883"

/* The outcome of a command, which ctl_request_report() prints. */
typedef struct Outcome
{
	CtlExit		status;
	const char *key;			/* the JSON key of "value" */
	char	   *value;			/* a JSON value, or NULL */
	char	   *sentence;		/* the text output after a success */
	const char *message;		/* if set, the message in JSON, instead of the
								 * node's own */
} Outcome;

/*
 * Asks all servers which node leads, and sets *summary.  Returns false, with a
 * message and a status in *outcome, if the servers belong to several clusters.
 */
extern bool ctl_request_ask_who_leads(Ctl *ctl, CtlSummary *summary, Outcome *outcome);

/*
 * Returns the node that the servers name as the leader, whether or not it
 * holds the lease.  If there is none, or it does not answer, prints why, sets
 * the status in *outcome, and returns NULL.
 */
extern CtlNode *ctl_request_find_leader(Ctl *ctl, CtlSummary *summary, Outcome *outcome);

/* Prints the warning that came with the node's last answer, if any. */
extern void ctl_request_print_warning(const Ctl *ctl, const CtlNode *node);

/*
 * Sends the statement once.  Returns the first field of the answer, or NULL if that is null or there is no
 * answer.
 */
extern const char *ctl_request_send(Ctl *ctl, CtlNode *node, const char *statement, int64 limit_us);

/* Does the same with a statement that waits in the server, as ctl_wait_begin() and ctl_wait_for() would. */
extern const char *ctl_request_await(Ctl *ctl, CtlNode *node, const char *statement, int64 default_us,
									 const char *awaited);

/* Prints why the node has not acted, and returns the exit status. */
extern CtlExit ctl_request_explain_failure(const Ctl *ctl, const CtlNode *node);

/*
 * Prints the outcome, as text or JSON, and returns the exit status.  Every
 * command of this folder ends with this call.  "node" may be NULL.
 */
extern CtlExit ctl_request_report(const Ctl *ctl, const CtlNode *node, Outcome *outcome);

/* Returns how long a run waits for the runs of the same command on other hosts. */
extern int64 ctl_request_queue_limit(void);

/*
 * Joins the queue (cluster/ticket.h), and waits for the runs ahead, for at most
 * ctl_request_queue_limit().
 */
extern CtlTicket *ctl_request_take_ticket(const Ctl *ctl, const char *queue);

#endif							/* CTL_REQUEST_H */
