/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		What the files of "pg_leaderctl switchover" share.  switchover.c explains the command.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SWITCHOVER_H
#define CTL_SWITCHOVER_H

#include "bin/cluster/turn.h"
#include "bin/cluster/view.h"
#include "bin/switchover/pgbouncer.h"
#include "common/readiness.h"

/* Without --timeout.  The preparation includes a checkpoint. */
#define PREPARE_LIMIT_US		INT64CONST(600000000)
#define SWITCH_LIMIT_US			INT64CONST(60000000)

/* For a promotion that is under way, or a successor that has just started. */
#define SETTLE_LIMIT_US			INT64CONST(10000000)

/* Between two questions to a server. */
#define LOOK_INTERVAL_US		INT64CONST(20000)

/* What the supervisor has to know if the worker is killed. */
typedef struct Progress
{
	bool		finished;
	int64		requested_term; /* of the primary that was asked; 0: none yet */
	char		cluster_id[24]; /* of that primary; empty: not known */
	bool		paused[FLEXIBLE_ARRAY_MEMBER];	/* for each pooler */
} Progress;

typedef struct Failure
{
	char	   *message;
	char	   *detail;			/* these two may be NULL */
	char	   *hint;
} Failure;

typedef struct Switchover
{
	Ctl		   *ctl;
	char	   *look_query;
	volatile Progress *progress;
	CtlTurn    *turn;
	const RaftNodeRole *zone_roles; /* if any voter of a zone will do; or NULL */

	CtlPoolerTarget former;		/* node_id is -1 while unknown, as in the next */
	CtlPoolerTarget primary;	/* at the end */
	int64		former_started_at;
	int			former_index;	/* these two: among ctl->nodes */
	int			primary_index;
	int			successor_id;	/* -1: unknown */

	/* The request and its answer, which is missing while answered_us is 0. */
	int64		answered_us;
	bool		lost;
	const char *canceled;		/* why it was canceled; NULL: it was not */
	CtlNode		refusal;		/* only server and texts */

	int64		stopped_us;		/* when writes may have stopped; 0: never */
	int64		resumed_us;		/* when they were possible again; 0: unknown */
	CtlExit		status;
	Failure    *failures;
	int			failure_count;
} Switchover;

/* switchover/switchover.c */

/* Returns the end of a wait that begins now, and lasts for --timeout or else for default_us. */
extern int64 ctl_switchover_deadline(const Ctl *ctl, int64 default_us);

/* switchover/switchover_report.c */

/* As pg_strdup(), but NULL stays NULL. */
extern char *ctl_switchover_copy_text(const char *text);

/*
 * Notes a failure, and takes its message.  Always returns false.  Nothing is printed
 * yet: output can block, and poolers may be paused.
 */
extern bool ctl_switchover_fail(Switchover *run, CtlExit status, char *message, const char *detail, const char *hint);

/* The same, with the error of that node's last answer. */
extern bool ctl_switchover_fail_at_node(Switchover *run, CtlExit status, const CtlNode *node);

/* Returns false, and notes a failure, if a signal has asked the program to end. */
extern bool ctl_switchover_may_go_on(Switchover *run);

/* Says what is wrong if the successor has not become the primary. */
extern void ctl_switchover_judge(Switchover *run);

/*
 * Shortens the measured pause by what the new primary has recorded.  The former primary may have waited for
 * transactions, for replay or for a restart, while writes went on.
 */
extern void ctl_switchover_correct_pause(Switchover *run);

/* Prints the failures and the result, as text or as JSON. */
extern void ctl_switchover_print_result(const Switchover *run);

/* switchover/switchover_look.c */

/*
 * Returns the query for Switchover.look_query.  Only poolers need the primary's address, which not every user
 * may read.
 */
extern char *ctl_switchover_make_look_query(const Ctl *ctl);

/* Has that server answered that it leads, and accepts writes? */
extern bool ctl_switchover_is_primary(const CtlNode *node);

/* Returns the ID, the term and the primary's address from that server's answer. */
extern CtlPoolerTarget ctl_switchover_target_of(const CtlNode *node);

/* Returns the buffer with the ID of the primary's cluster, which is empty while that is not known. */
extern char *ctl_switchover_cluster_id(const Switchover *run);

/* Asks these servers once, and drops the answers of another cluster. */
extern void ctl_switchover_look(Switchover *run, CtlNode *nodes, int count);

/* Pauses, and asks all servers.  Returns false, without asking, after end_us or a signal. */
extern bool ctl_switchover_look_again(Switchover *run, int64 end_us);

/*
 * Sets run->former, or notes a failure and returns false.  Waits for all servers, or one of another cluster
 * could pass for the successor.
 */
extern bool ctl_switchover_find_primary(Switchover *run);

/* switchover/switchover_transfer.c */

/* Has the primary choose and check its successor, and sets run->successor_id.  Returns false after a failure. */
extern bool ctl_switchover_prepare(Switchover *run);

/*
 * Asks all servers until one accepts writes, beginning with the statement, if any.  So a
 * former primary that hangs, or answers late, delays nothing.
 */
extern bool ctl_switchover_await_primary(Switchover *run, const char *statement, int64 end_us);

/*
 * Requests the transfer, and returns whether a primary was found afterwards.  Every server gets the statement,
 * but only the primary that was found before acts on it, and only in that term.
 */
extern bool ctl_switchover_request(Switchover *run, int64 end_us);

/* switchover/switchover_poolers.c */

/*
 * Returns false after a failure.  If the primary is to stay, a pooler that points at any member is accepted, to
 * be put right.
 */
extern bool ctl_switchover_check_poolers(Switchover *run);

/* Returns false after a failure or a signal.  The caller has to resume the poolers in any case. */
extern bool ctl_switchover_pause_poolers(Switchover *run);

/* Points the poolers at the primary, and again if a failover has come between. */
extern void ctl_switchover_repoint_poolers(Switchover *run, int64 end_us);

/* Tries until the time limit, and notes a failure for each pooler that may still be paused. */
extern void ctl_switchover_resume_poolers(Switchover *run);

#endif							/* CTL_SWITCHOVER_H */
