/*-------------------------------------------------------------------------
 *
 * query.h
 *		Asks several servers the same at once, with a time limit for all.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_QUERY_H
#define CTL_QUERY_H

#include "bin/client/connection.h"

/* Is what has come so far enough? */
typedef bool (*CtlSettled) (const CtlNode *nodes, int count, const void *about);

/*
 * Asks each of the nodes a query of one statement, in which the extension's
 * functions and views need no schema (client/extension.h).  Returns when each has
 * answered, or has failed, or at the deadline, or when settled says so (if it is not NULL);
 * those that have said nothing until the deadline are unreachable then.
 */
extern void ctl_query_ask(const CtlServers *servers, CtlNode *nodes, int count,
						  const char *query, int64 deadline_us,
						  CtlSettled settled, const void *about);

/* The same for the nodes whose element of "chosen" is true; the others are idle. */
extern void ctl_query_ask_some(const CtlServers *servers, CtlNode *nodes, int count,
							   const bool *chosen, const char *query,
							   int64 deadline_us);

/*
 * Asks one node to do something.  Unlike a question, that is not sent again if
 * the connection turns out to be lost.
 */
extern void ctl_query_act(const CtlServers *servers, CtlNode *node,
						  const char *statement, int64 deadline_us);

/* How to ask again and again; times in microseconds. */
typedef struct CtlRepetition
{
	const char *first_query;	/* of each node */
	const char *query;			/* its later ones; may be answered late by
								 * intent */
	int64		limit_us;		/* for each answer */
	int64		interval_us;	/* between two questions at least */
	int64		end_us;			/* by ctl_clock_now_us() */

	/*
	 * If this is not NULL, first_query is canceled when it returns true, or
	 * at end_us.  From then on, the asking lasts for grace_us.
	 */
	bool		(*is_interrupted) (void);
	int64		grace_us;
} CtlRepetition;

/*
 * Asks each of the nodes again and again, at its own pace: one that hangs does
 * not delay what another has to say.  The nodes hold what was last said, also
 * while they are asked again.  Returns true as soon as settled says so, which
 * is called at each answer or failure; false at the end of the time.
 */
extern bool ctl_query_repeat(const CtlServers *servers, CtlNode *nodes,
							 int count, const CtlRepetition *repetition,
							 CtlSettled settled, const void *about);

/* Drops its answer, and makes that its known_failure. */
extern void ctl_query_exclude(CtlNode *node, const char *reason);

/* Ends connections, and frees what belongs to the nodes. */
extern void ctl_query_end(CtlNode *nodes, int count);

#endif							/* CTL_QUERY_H */
