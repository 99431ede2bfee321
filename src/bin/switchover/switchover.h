/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		What the files of "pg_leaderctl switchover" share.  switchover.c explains the command.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SWITCHOVER_H
#define CTL_SWITCHOVER_H

#include "bin/cluster/ticket.h"
#include "bin/cluster/view.h"
#include "bin/lib/wait.h"
#include "bin/switchover/pgbouncer.h"
#include "common/readiness.h"

/*
 * The default time limits for the preparation, which includes a checkpoint,
 * and for the switch itself.
 */
#define PREPARE_LIMIT_US		INT64CONST(600000000)
#define SWITCH_LIMIT_US			INT64CONST(60000000)

/*
 * The default wait for a promotion that is in progress, or for a successor
 * that has just started.
 */
#define SETTLE_LIMIT_US			INT64CONST(10000000)

/* The interval at which a server is polled. */
#define LOOK_INTERVAL_US		INT64CONST(20000)

/*
 * The state that the supervisor needs if the worker is killed, in memory that
 * both share (supervisor.h).
 */
typedef struct Progress
{
	bool		finished;
	int64		requested_term; /* term of the primary that was asked to hand
								 * over; 0: none yet */
	char		cluster_id[24]; /* that primary's cluster; empty: not known */
	bool		paused[FLEXIBLE_ARRAY_MEMBER];	/* for each pooler: may it be
												 * paused? */
} Progress;

typedef struct Failure
{
	char	   *message;
	char	   *detail;			/* detail and hint may be NULL */
	char	   *hint;
} Failure;

typedef struct Switchover
{
	Ctl		   *ctl;
	char	   *look_query;
	volatile Progress *progress;
	CtlTicket  *ticket;
	const RaftNodeRole *zone_roles; /* if any voter of a zone may become the
									 * primary: the zone's roles by node ID;
									 * otherwise NULL */

	CtlPoolerTarget former;		/* the primary at the start; node_id is -1
								 * while unknown */
	CtlPoolerTarget primary;	/* the primary at the end, likewise */
	int64		former_started_at;
	int			former_index;	/* this and the next: index in ctl->nodes */
	int			primary_index;
	int			successor_id;	/* -1: unknown */
	bool		was_withheld;	/* there was no primary at the start, because
								 * of the elected node's collations */

	/*
	 * The answer to the request for the transfer.  answered_us is 0 until
	 * that has arrived, and "lost" means that the connection failed instead.
	 */
	int64		answered_us;
	bool		lost;
	const char *canceled;		/* why the request was canceled; NULL: it was
								 * not */
	CtlNode		refusal;		/* only the server and the error's texts are
								 * set */

	int64		stopped_us;		/* when writes may have stopped; 0: never */
	int64		resumed_us;		/* when they were possible again; 0: unknown */
	CtlExit		status;
	Failure    *failures;
	int			failure_count;
} Switchover;

/* switchover/switchover_report.c */

/* Like pg_strdup(), but returns NULL for NULL. */
extern char *ctl_switchover_copy_text(const char *text);

/*
 * Records a failure, and takes ownership of its message.  Always returns
 * false.  Nothing is printed yet, because output can block, and poolers may be
 * paused.
 */
extern bool ctl_switchover_fail(Switchover *run, CtlExit status, char *message, const char *detail, const char *hint);

/* Like ctl_switchover_fail(), with the error of this node's last answer. */
extern bool ctl_switchover_fail_at_node(Switchover *run, CtlExit status, const CtlNode *node);

/* Returns false, and records a failure, if a signal has asked the program to end. */
extern bool ctl_switchover_may_go_on(Switchover *run);

/* Records a failure, or prints a warning, if the successor has not become the primary. */
extern void ctl_switchover_judge(Switchover *run);

/*
 * Shortens the measured time without writes, by what the new primary has
 * recorded.  Our own measurement may include time in which the former primary
 * still accepted writes, while it waited for transactions, for replay or for a
 * restart.
 */
extern void ctl_switchover_correct_pause(Switchover *run);

/* Prints the failures and the result, as text or as JSON. */
extern void ctl_switchover_print_result(const Switchover *run);

/* switchover/switchover_look.c */

/*
 * Returns the query for Switchover.look_query.  It reads the primary's address
 * only if there are poolers, because not every user may read that.
 */
extern char *ctl_switchover_make_look_query(const Ctl *ctl);

/* Has this server answered that it leads, and is an open primary? */
extern bool ctl_switchover_is_primary(const CtlNode *node);

/* Returns the ID, the term and the primary's address from that server's answer. */
extern CtlPoolerTarget ctl_switchover_target_of(const CtlNode *node);

/* Returns the buffer with the ID of the primary's cluster, which is empty while that is not known. */
extern char *ctl_switchover_cluster_id(const Switchover *run);

/*
 * Sends the look_query to all servers as part of a wait, and drops the answers
 * of servers of another cluster.
 */
extern void ctl_switchover_look(Switchover *run, const CtlWait *wait);

/*
 * Calls ctl_wait_for(), and queries all servers again.  Returns false, without
 * a query, if the time is up or after a signal.
 */
extern bool ctl_switchover_look_again(Switchover *run, CtlWait *wait, const char *awaited);

/*
 * Finds the current primary and sets run->former, or records a failure and
 * returns false.  This waits for all servers, since a server of another
 * cluster could otherwise be mistaken for the successor later.
 */
extern bool ctl_switchover_find_primary(Switchover *run);

/* Does that node, which has answered the last look, say that its collations differ from the last primary's? */
extern bool ctl_switchover_has_other_collations(const Ctl *ctl, int node_id);

/* switchover/switchover_transfer.c */

/* Has the primary choose and check its successor, and sets run->successor_id.  Returns false after a failure. */
extern bool ctl_switchover_prepare(Switchover *run);

/*
 * Polls all servers until one is a primary that is going to stay, sets
 * run->primary, and returns true.  Returns false if none is found in time.
 * Each server first gets "statement", unless that is NULL.  The servers are
 * polled independently, so a former primary that hangs or answers late causes
 * no delay.
 */
extern bool ctl_switchover_await_primary(Switchover *run, const char *statement, const CtlWait *wait);

/*
 * Requests the transfer, and returns whether a primary was found afterwards.  Every server gets the statement,
 * but only the primary that was found before acts on it, and only in that term.
 */
extern bool ctl_switchover_request(Switchover *run, const CtlWait *wait);

/* switchover/switchover_poolers.c */

/*
 * Checks each pooler, and returns false after a failure.  If the primary is
 * not going to change, a pooler may point at any member, since the command's
 * purpose is then to correct that.
 */
extern bool ctl_switchover_check_poolers(Switchover *run);

/* Pauses the poolers.  Returns false after a failure or a signal; the caller has to resume them in any case. */
extern bool ctl_switchover_pause_poolers(Switchover *run);

/*
 * Points the poolers at run->primary, and repeats that if a failover has
 * changed the primary meanwhile.
 */
extern void ctl_switchover_repoint_poolers(Switchover *run, const CtlWait *wait);

/*
 * Resumes the poolers, retrying until the time limit.  Records a failure for
 * each pooler that may still be paused.
 */
extern void ctl_switchover_resume_poolers(Switchover *run);

#endif							/* CTL_SWITCHOVER_H */
