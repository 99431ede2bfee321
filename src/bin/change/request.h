/*-------------------------------------------------------------------------
 *
 * request.h
 *		Asks one node to do something, and prints what came of it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_REQUEST_H
#define CTL_REQUEST_H

#include "bin/cluster/turn.h"
#include "bin/cluster/view.h"

/* Between two questions to a node for the next leader. */
#define LOOK_INTERVAL_US		INT64CONST(100000)

/* SQLSTATEs. */
#define COMPLETION_UNKNOWN		"40003"
#define UNDEFINED_FUNCTION		"42883"

/* What came of it, to be told. */
typedef struct Outcome
{
	CtlExit		status;
	const char *key;			/* of the value, in JSON */
	char	   *value;			/* JSON, or NULL */
	char	   *sentence;		/* for people, if it went well */
	const char *message;		/* in JSON, instead of what the node has said */
} Outcome;

/*
 * Asks all servers who leads, and sets *summary.  Returns false, with a message and a status in *outcome, if it
 * is not clear which cluster is meant.
 */
extern bool ctl_request_ask_who_leads(Ctl *ctl, CtlSummary *summary, Outcome *outcome);

/*
 * The node that leads, or takes itself for the leader; NULL, with a message
 * and a status, if there is none at hand.
 */
extern CtlNode *ctl_request_find_leader(Ctl *ctl, CtlSummary *summary, Outcome *outcome);

/* Prints the warning that came with the node's last answer, if any. */
extern void ctl_request_print_warning(const Ctl *ctl, const CtlNode *node);

/*
 * Sends the statement once.  Returns the first field of the answer, or NULL if that is null or there is no
 * answer.
 */
extern const char *ctl_request_send(Ctl *ctl, CtlNode *node, const char *statement, int64 limit_us);

/* Prints why the node has not acted, and returns the exit status. */
extern CtlExit ctl_request_explain_failure(const Ctl *ctl, const CtlNode *node);

/*
 * Prints the outcome, as text or JSON, and returns the exit status.  Every command ends here.  "node" may be
 * NULL.
 */
extern CtlExit ctl_request_report(const Ctl *ctl, const CtlNode *node, Outcome *outcome);

/* How long a run waits for the runs of the same command on other hosts. */
extern int64 ctl_request_turn_limit(const Ctl *ctl);

/* Waits that long, at most, for the runs that are ahead in that queue (cluster/turn.h). */
extern CtlTurn *ctl_request_take_turn(const Ctl *ctl, const char *queue);

#endif							/* CTL_REQUEST_H */
