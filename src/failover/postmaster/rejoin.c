/*-------------------------------------------------------------------------
 *
 * rejoin.c
 *		A server whose data cannot follow the leader gets data that can.
 *
 * Runs in the failover worker, and in the postmaster before recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* statx() */
#endif

#include "postgres.h"

#include <time.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "config.h"
#include "failover/conninfo.h"
#include "failover/note_file.h"
#include "failover/postmaster/rejoin.h"
#include "failover/postmaster/rejoin_files.h"
#include "failover/postmaster/rejoin_loss.h"
#include "failover/postmaster/rejoin_save.h"
#include "failover/postmaster/rejoin_tools.h"
#include "failover/transition.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

#define PLAN_FILE			"pg_leader.rejoin"
#define PLAN_FORMAT			1
#define PLAN_MAX_LENGTH		(NOTE_MAX_LENGTH - 128)

/* Each means as often; then the next one is taken. */
#define ATTEMPTS			2

/* Until a human has to help: so often for one leadership, and not sooner again. */
#define ROUNDS				3
#define ROUND_INTERVAL_S	60
#define LATE_ROUND_INTERVAL_S	600

/*
 * Where nothing is left to go back to: so many base backups may fail in one life of the
 * server, with pauses from 1 s up to this.
 */
#define LAST_ATTEMPTS		(ROUNDS * ATTEMPTS)
#define PAUSE_MAX_S			60

typedef enum RejoinStep
{
	STEP_REWIND = 1,			/* not begun, so the old data is as it was */
	STEP_REWINDING,				/* the old data is set aside, and recovered */
	STEP_COPY,					/* also while pg_rewind runs */
	STEP_CLEAR,					/* a copy is whole, and the old data goes */
	STEP_RETURN_FORMER,
	STEP_RETURN_COPY,
	STEP_DONE,					/* until it has reached the leader's timeline */
	STEP_FAILED					/* the old data is as it was */
} RejoinStep;

/* Why the old data has to stay, although the source is there. */
typedef enum RejoinObstacle
{
	OBSTACLE_NONE = 0,
	OBSTACLE_ACKNOWLEDGED,		/* the source lacks acknowledged commits */
	OBSTACLE_NOT_SAVED			/* its other commits could not be saved */
} RejoinObstacle;

typedef struct RejoinPlan
{
	RejoinStep	step;
	bool		is_lost;		/* the old data cannot be used any more */
	int32		leader_id;
	uint64		leader_term;
	int			round;			/* from 1 */
	int64		since_s;		/* when this round was planned, by the
								 * calendar */
	int			ports[RAFT_MAX_NODES];	/* of PostgreSQL; 0: not known */

	/* The plan of an older version ends here, and the rest reads as zero. */
	bool		is_foreign;
	bool		is_overwritten; /* pg_rewind has begun: nothing is left to
								 * protect */
	TimeLineID	timeline;		/* of the old data; 0: not read yet */
	RejoinObstacle obstacle;
	XLogRecPtr	fork;			/* with OBSTACLE_ACKNOWLEDGED */
	uint64		acknowledged;	/* likewise; 0: the WAL cannot be read */
} RejoinPlan;

/* ----------
 * The plan's file
 * ----------
 */

/* False: there is none, or that of another server, whose data this is a copy of. */
static bool
read_plan(RejoinPlan *plan)
{
	Note		note;
	char	   *rest = note.rest;

	memset(plan, 0, sizeof(*plan));
	if (!note_file_read(PLAN_FILE, &note))
		return false;
	if (note.number != PLAN_FORMAT)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("file \"%s\" was written by another version of pg_leader", PLAN_FILE)));
	plan->step = (RejoinStep) strtol(rest, &rest, 10);
	plan->is_lost = strtol(rest, &rest, 10) != 0;
	plan->leader_id = (int32) strtol(rest, &rest, 10);
	plan->leader_term = strtou64(rest, &rest, 10);
	plan->round = (int) strtol(rest, &rest, 10);
	plan->since_s = (int64) strtou64(rest, &rest, 10);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		plan->ports[i] = (int) strtol(rest, &rest, 10);
	plan->is_foreign = strtol(rest, &rest, 10) != 0;
	plan->is_overwritten = strtol(rest, &rest, 10) != 0;
	plan->timeline = (TimeLineID) strtou64(rest, &rest, 10);
	plan->obstacle = (RejoinObstacle) strtol(rest, &rest, 10);
	plan->fork = strtou64(rest, &rest, 10);
	plan->acknowledged = strtou64(rest, &rest, 10);
	if (note.is_copy)
		return false;
	if (plan->step < STEP_REWIND || plan->step > STEP_FAILED)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("file \"%s\" is damaged", PLAN_FILE),
				 errdetail("The server's data was being replaced, and may not be whole."),
				 errhint("Replace the data directory with a new base backup.")));
	return true;
}

static void
write_plan(const RejoinPlan *plan)
{
	char		rest[PLAN_MAX_LENGTH];
	int			length;

	length = snprintf(rest, sizeof(rest), " %d %d %d " UINT64_FORMAT " %d " INT64_FORMAT,
					  plan->step, plan->is_lost, plan->leader_id, plan->leader_term,
					  plan->round, plan->since_s);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		length += snprintf(rest + length, sizeof(rest) - length, " %d", plan->ports[i]);
	snprintf(rest + length, sizeof(rest) - length, " %d %d %u %d " UINT64_FORMAT " " UINT64_FORMAT,
			 plan->is_foreign, plan->is_overwritten, plan->timeline, plan->obstacle,
			 plan->fork, plan->acknowledged);
	note_file_write(PLAN_FILE, PLAN_FORMAT, rest);
}

static void
go_on_with(RejoinPlan *plan, RejoinStep step)
{
	plan->step = step;
	write_plan(plan);
}

/* ----------
 * The operator's decision
 * ----------
 */

/*
 * The value of pg_leader.allow_discard that applies.  It has the old data's timeline,
 * as the same backup may be restored twice, and then the fork is the same.
 */
static char *
name_fork(const RejoinPlan *plan)
{
	return psprintf("%u:%X/%X", plan->timeline, LSN_FORMAT_ARGS(plan->fork));
}

static bool
may_discard(const RejoinPlan *plan)
{
	return config_allow_discard != NULL && pg_strcasecmp(config_allow_discard, name_fork(plan)) == 0;
}

static char *
describe_commits(const RejoinPlan *plan)
{
	if (plan->acknowledged == 0)
		return pstrdup("committed WAL that cannot be read");
	return psprintf(UINT64_FORMAT " acknowledged commit%s", plan->acknowledged,
					plan->acknowledged == 1 ? "" : "s");
}

/*
 * Does the last rejoin's failure hold for the leader of that term?  Nodes that refuse
 * may be the majority, and their leader is then elected again and again.  So a refusal
 * holds until the walreceiver has fetched a history with another fork.  Foreign data
 * has no walreceiver.
 */
static bool
has_failed(const RejoinPlan *plan, uint64 leader_term)
{
	RejoinHistory own;
	RejoinHistory leaders;

	if (plan->step != STEP_FAILED || plan->leader_term == leader_term)
		return plan->step == STEP_FAILED;
	return plan->obstacle == OBSTACLE_ACKNOWLEDGED && !plan->is_foreign &&
		rejoin_loss_own_timeline() == plan->timeline &&
		rejoin_history_read(XLOGDIR, plan->timeline, &own) &&
		rejoin_history_read(XLOGDIR, (TimeLineID) leader_term, &leaders) &&
		(leaders.count == 1 || rejoin_history_fork(&own, &leaders).lsn == plan->fork);
}

char *
rejoin_obstacle(uint64 leader_term)
{
	RejoinPlan	plan;

	if (!read_plan(&plan) || !has_failed(&plan, leader_term))
		return NULL;
	if (plan.obstacle == OBSTACLE_NOT_SAVED)
		return pstrdup("It cannot save the WAL that a rejoin would discard: make room in its data directory, or lower pg_leader.max_saved_wal_size.");
	if (plan.obstacle != OBSTACLE_ACKNOWLEDGED)
		return NULL;
	return psprintf("It keeps its data because the leader lacks %s: make a new cluster from this node, or set pg_leader.allow_discard = '%s' to accept the loss.",
					describe_commits(&plan), name_fork(&plan));
}

/* ----------
 * The failover worker
 * ----------
 */

bool
rejoin_may_begin(uint64 leader_term)
{
	RejoinPlan	plan;

	if (!config_rejoin)
		return false;
	if (!read_plan(&plan) || !has_failed(&plan, leader_term))
		return true;
	if (plan.obstacle == OBSTACLE_ACKNOWLEDGED)
		return may_discard(&plan);

	if (plan.round < ROUNDS)
		return time(NULL) - plan.since_s > ROUND_INTERVAL_S;

	/* A full disk must not keep the node out after there is room again. */
	return plan.obstacle == OBSTACLE_NOT_SAVED && time(NULL) - plan.since_s > LATE_ROUND_INTERVAL_S;
}

void
rejoin_plan(RejoinNeed need, int32 leader_id, uint64 leader_term)
{
	PublishedState *published = palloc(sizeof(*published));
	RejoinPlan	plan;
	bool		has_plan = read_plan(&plan);
	bool		is_repeated = has_plan && plan.leader_term == leader_term;

	/*
	 * pg_rewind succeeds even if the leader has removed the WAL that follows
	 * the fork.  Recovery then replays this server's own records again, on
	 * top of the leader's pages, and another rewind would end the same way.
	 */
	plan.is_lost = has_plan && plan.step == STEP_DONE && plan.is_lost;
	if (plan.is_lost)
		ereport(LOG,
				(errmsg("node %d still cannot follow its leader after a rewind, and takes a base backup",
						config_node_id)));
	plan.step = need == REJOIN_DIVERGED && !plan.is_lost ? STEP_REWIND : STEP_COPY;
	plan.is_foreign = need == REJOIN_FOREIGN;
	plan.is_overwritten = false;
	plan.timeline = 0;
	plan.obstacle = OBSTACLE_NONE;
	plan.leader_id = leader_id;
	plan.leader_term = leader_term;
	plan.round = is_repeated ? plan.round + 1 : 1;
	plan.since_s = (int64) time(NULL);
	if (shared_state_read(published))
	{
		for (int i = 0; i < config_peers.count; i++)
			plan.ports[i] = published->peers[i].advertised_port;
	}
	pfree(published);
	write_plan(&plan);
}

void
rejoin_report(void)
{
	static bool is_reported = false;
	RejoinPlan	plan;

	if (is_reported)
		return;
	is_reported = true;
	if (!read_plan(&plan) || plan.step != STEP_DONE)
		return;
	if (unlink(PLAN_FILE) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not remove file \"%s\": %m", PLAN_FILE)));
	ereport(LOG,
			(errmsg("node %d can follow its leader again", config_node_id),
			 errdetail("%s took " INT64_FORMAT " s.",
					   plan.is_lost ? "Rewinding its data" : "Replacing its data by a base backup",
					   (int64) time(NULL) - plan.since_s)));
}

/* ----------
 * The postmaster
 * ----------
 */

static char *
make_conninfo(const RejoinPlan *plan, int node_id, const char *kind, bool is_replication,
			  char **password)
{
	const ConninfoItem items[] = {
		{"host", config_peers.peers[node_id].host},
		{"hostaddr", NULL},
		{"port", psprintf("%d", plan->ports[node_id])},
		{"dbname", is_replication ? "replication" : "postgres"},
		{"replication", is_replication ? "true" : NULL},
		{"application_name", "pg_leader rejoin"},
		{"target_session_attrs", kind},
		{"connect_timeout", "10",.is_default = true},
		{NULL}
	};

	return conninfo_change(PrimaryConnInfo, items, password);
}

/*
 * First the leader of that time, whether or not it can commit without this node;
 * then whoever leads by now.  The source names one host, so that the history is that of
 * the server which the tools reach.  A standby will not do, as it may lag.
 */
static bool
find_source(const RejoinPlan *plan, int attempt, RejoinSource *source, RejoinHistory *history)
{
	bool		is_first = attempt % 2 == 0;
	const char *kind = is_first ? "primary" : "read-write";

	for (int i = 0; i < config_peers.count; i++)
	{
		if (i == config_node_id || plan->ports[i] == 0 ||
			(is_first && i != plan->leader_id))
			continue;
		source->conninfo = make_conninfo(plan, i, kind, false, &source->password);
		source->replication_conninfo = make_conninfo(plan, i, kind, true, &source->password);
		if (rejoin_tools_history(source, history))
			return true;
	}
	return false;
}

/*
 * May data of that history replace the old data?  If not, the plan says why.  With
 * "is_final" the old data is about to change, so what it loses is saved.
 */
static bool
may_replace(RejoinPlan *plan, const RejoinHistory *history, bool is_final)
{
	RejoinLoss	loss;

	plan->obstacle = OBSTACLE_NONE;
	if (plan->is_overwritten)
		return true;
	rejoin_loss_assess(plan->timeline, plan->is_foreign, history, &loss);
	plan->fork = loss.fork;
	plan->acknowledged = loss.acknowledged;
	if (loss.is_acknowledged && !may_discard(plan))
	{
		plan->obstacle = OBSTACLE_ACKNOWLEDGED;
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d refuses to discard %s", config_node_id, describe_commits(plan)),
				 errdetail("The leader's timeline %u forks from this server's timeline %u at %X/%X, but a majority of the nodes had WAL beyond that position.",
						   rejoin_history_timeline(history), plan->timeline, LSN_FORMAT_ARGS(loss.fork)),
				 errhint("Make a new cluster from this node's data, or set pg_leader.allow_discard = '%s' on this node to accept the loss.",
						 name_fork(plan))));
		return false;
	}
	if (!is_final)
		return true;
	if (!rejoin_save(&loss, plan->since_s))
	{
		plan->obstacle = OBSTACLE_NOT_SAVED;
		return false;
	}
	if (loss.is_acknowledged)
		ereport(WARNING,
				(errmsg("node %d discards %s, as pg_leader.allow_discard allows",
						config_node_id, describe_commits(plan))));
	return true;
}

/* A leader that has just gone is no reason to copy the whole database. */
static RejoinStep
prepare_rewind(RejoinPlan *plan)
{
	for (int attempt = 0; attempt < ATTEMPTS; attempt++)
	{
		RejoinSource source;
		RejoinHistory history;

		if (attempt > 0)
			rejoin_tools_pause(1);
		if (!find_source(plan, attempt, &source, &history) || !rejoin_tools_can_rewind(&source))
			continue;
		if (!may_replace(plan, &history, true))
			return STEP_FAILED;
		plan->is_lost = true;
		return STEP_REWINDING;
	}
	return STEP_COPY;
}

/*
 * pg_rewind runs once at most, and the plan says before that a copy comes next.
 * What a run leaves that fails or is interrupted may look sound, but is not known to
 * be on disk; and to recover it for a second run would write records of this server's
 * own into the leader's timeline, behind which it would confirm WAL that it can never
 * replay.
 */
static bool
rewind_data(RejoinPlan *plan)
{
	for (int attempt = 0; attempt < ATTEMPTS; attempt++)
	{
		RejoinSource source;
		RejoinHistory history;

		/*
		 * Recovery and the wait for a checkpoint take time, so the source's
		 * history is read again after them.
		 */
		rejoin_files_set_aside();
		if (rejoin_tools_recover(REJOIN_FORMER) && find_source(plan, attempt, &source, &history) &&
			rejoin_tools_can_rewind(&source) && rejoin_tools_history(&source, &history) &&
			may_replace(plan, &history, true))
		{
			plan->is_overwritten = true;
			go_on_with(plan, STEP_COPY);
			return rejoin_tools_rewind(REJOIN_FORMER, &source);
		}
		rejoin_tools_pause(1);
	}
	return false;
}

/* The copy's own history decides; the first check only spares a copy in vain. */
static bool
take_copy(RejoinPlan *plan, const RejoinSource *source, RejoinHistory *history)
{
	List	   *places = rejoin_tools_places(source);

	rejoin_files_prepare_copy(places);
	if (may_replace(plan, history, false) &&
		rejoin_tools_copy(REJOIN_COPY, rejoin_files_copy_of_wal(),
						  rejoin_files_tablespaces(places), source, history) &&
		may_replace(plan, history, true))
		return true;
	rejoin_files_prepare_copy(places);
	return false;
}

/*
 * Each base backup costs the primary a checkpoint, and may read all of its data.  To wait
 * until there is a primary costs nothing, so that has no limit.
 */
static bool
copy_data(RejoinPlan *plan)
{
	int			pause_s = 1;
	int			failures = 0;

	for (int attempt = 0; attempt < ATTEMPTS || plan->is_lost; attempt++)
	{
		RejoinSource source;
		RejoinHistory history;
		bool		has_source = find_source(plan, attempt, &source, &history);

		if (!has_source)
			rejoin_files_prepare_copy(NIL);
		else if (take_copy(plan, &source, &history))
			return true;
		if (plan->obstacle != OBSTACLE_NONE && !plan->is_lost)
			return false;
		if (plan->obstacle != OBSTACLE_NONE && has_source)
			ereport(FATAL,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("node %d could not replace its data", config_node_id),
					 errdetail("Its old data has to be kept, but was already prepared for a rewind, so the server cannot start with it."),
					 errhint("Follow the hint above, and start the server again.")));
		if (plan->is_lost && has_source && ++failures == LAST_ATTEMPTS)
			ereport(FATAL,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("node %d could not replace its data", config_node_id),
					 errdetail("Its old data cannot be used, and pg_basebackup has failed %d times.", failures),
					 errhint("Correct what pg_basebackup reports above and start the server again, or replace the data directory with a new base backup.")));
		if (plan->is_lost)
			ereport(LOG,
					(errmsg("node %d has no data with which it could start", config_node_id),
					 errdetail("The next attempt to copy the leader's begins in %d s.", pause_s),
					 errhint("If what is said above does not pass by itself, put it right, or replace the data directory with a new base backup.")));
		rejoin_tools_pause(pause_s);
		pause_s = Min(2 * pause_s, PAUSE_MAX_S);
	}
	return false;
}

static void
carry_out_step(RejoinPlan *plan)
{
	if (plan->step <= STEP_COPY)
		(void) transition_make(SET_OF(plan->step == STEP_COPY ? ON_CLONE : ON_REWIND));
	switch (plan->step)
	{
		case STEP_REWIND:
			go_on_with(plan, prepare_rewind(plan));
			break;
		case STEP_REWINDING:
			go_on_with(plan, rewind_data(plan) ? STEP_RETURN_FORMER : STEP_COPY);
			break;
		case STEP_COPY:
			go_on_with(plan, copy_data(plan) ? STEP_CLEAR : STEP_FAILED);
			break;
		case STEP_CLEAR:
			rejoin_files_clear();
			plan->is_lost = false;
			go_on_with(plan, STEP_RETURN_COPY);
			break;
		case STEP_RETURN_FORMER:
			rejoin_files_return(REJOIN_FORMER);
			go_on_with(plan, STEP_DONE);
			break;
		case STEP_RETURN_COPY:
			rejoin_files_return(REJOIN_COPY);
			go_on_with(plan, STEP_DONE);
			break;
		case STEP_DONE:
		case STEP_FAILED:
			break;
	}
}

bool
rejoin_carry_out(void)
{
	RejoinPlan	plan;

	if (!read_plan(&plan) || plan.step == STEP_DONE || plan.step == STEP_FAILED)
		return false;
	ereport(LOG,
			(errmsg("node %d makes its data that of its leader, node %d, before it starts",
					config_node_id, plan.leader_id)));
	if (plan.timeline == 0)
		plan.timeline = rejoin_loss_own_timeline();
	while (plan.step != STEP_DONE && plan.step != STEP_FAILED)
		carry_out_step(&plan);
	(void) transition_make(SET_OF(ON_REJOIN_END));
	if (plan.step == STEP_FAILED)
		ereport(LOG,
				(errmsg("node %d starts with the data that it had", config_node_id),
				 plan.obstacle != OBSTACLE_NONE ? 0 :
				 errdetail("Neither pg_rewind nor pg_basebackup has worked: see above.")));
	return true;
}
