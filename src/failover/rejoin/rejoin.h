/*-------------------------------------------------------------------------
 *
 * rejoin.h
 *		Replaces the data of a server that cannot follow the leader, by a rewind or a clone.
 *
 * A former primary may have WAL that the new one lacks, and a standby may need WAL that
 * the leader has removed.  The first is rewound by pg_rewind.  The second is cloned by
 * pg_basebackup, and so is any server whose rewind cannot work.  Both need the server to
 * be down.  So a running server only writes a plan and ends its processes, and its
 * postmaster carries the plan out and restarts in place.
 *
 * Where it is decided
 *
 * The rules are pure functions (rejoin_rules.h), for which these places collect the facts.
 *
 * 1. Whether anything is needed.  The walreceiver finds that its data has diverged or is
 * 	  too old (stream/divergence.c), or the failover worker that something other than
 * 	  pg_leader has written it (data/data_check.c).
 *
 * 2. Rewind, clone, or nothing yet: the failover worker, in rejoin_plan.c.
 * 	  rejoin_plan_may_begin() says whether a rejoin may begin, and rejoin_plan_make() chooses: a
 * 	  rewind for diverged data, unless an earlier rewind has left it inconsistent, and a
 * 	  clone for all else.  "pg_leaderctl reinit" also plans one (reinit_request.h).
 *
 * 3. Whether the rewind really takes place: the postmaster, in prepare_rewind() of
 * 	  rejoin.c.  It goes on to pg_rewind, falls back to a clone if the files or the source
 * 	  rule that out, or keeps the old data.  A source that is slow, busy or full is waited for.
 *
 * What the postmaster does
 *
 * carry_out_step() in rejoin.c runs the steps.  It finds a source among the other nodes
 * (rejoin_source.h), and runs the programs (rejoin_tools.h) on directories of their own
 * within the data directory (rejoin_files.h).  A clone takes the old data's place only
 * when it is whole.  What is the node's own stays where it is: configuration, logs,
 * identity and vote.  So does the PID file, which keeps other servers out.  Meanwhile a
 * child answers HTTP (http/rejoin_responder.h).  The outcome is counted for monitoring
 * (rejoin_counts.h).
 *
 * A clone begins only if each volume has room for it (common/clone_command.h).  Otherwise the server
 * starts with its old data, and the failover worker watches that volume.  The source is a
 * standby of the node's own zone if the primary vouches for one (common/clone_standby.h).
 *
 * The plan is a file, rewritten before each step, and each step can be repeated,
 * except pg_rewind, which a base backup then replaces.  So whatever ends the process,
 * the next start of the server goes on.  The failover worker removes the plan when the
 * node streams and confirms again.
 *
 * Nothing changes before approve_replacement() in rejoin.c knows that the source's history includes
 * all commits which this node knows to be acknowledged or which were made outside the cluster, and has
 * saved the WAL that is not part of it (rejoin_loss.h, rejoin_save.h).  Otherwise the server
 * starts with its old data, and "note" says why.
 *
 * Why the vote is safe
 *
 * Before the first byte of its data changes, the node has durably recorded how far that data
 * had come (RAFT_INPUT_MARK_DATA).  That mark is in the state file, which no rejoin replaces, and
 * the node votes by it until its new data has come as far.  It has no vote during a rejoin, so
 * it does not wait for a primary that may need this vote: it starts with its old data, or else
 * with a copy of a standby that has reached the mark's bound.
 *
 * The failover worker writes a plan only when the mark is durable (await_data_mark()).  The only other
 * plan is that of "reinit", which is made while no ticker runs.  The next ticker finds that the data is
 * a copy (database_is_replaced()), and marks it before it handles any message (raft_mark_of_replaced()).
 *
 * Why no commit is discarded
 *
 * The source of a rewind is a primary of the plan's term or of a later one, and so never an earlier leader
 * that still runs (rejoin_rules_is_primary()).  A rewind discards only the WAL after the point at which
 * that leader's timeline forks, and all earlier acknowledged commits lie before that point.  So the source
 * can lack such a commit only after something that the guarantee does not cover, such as the loss of a
 * majority's data.  A clone is a copy of such a primary, or of a standby that has reached the bound.
 * During a rewind the node's own copy is unusable (RejoinPlan.is_lost), and so counts as one that is lost.
 *
 * What the other nodes do
 *
 * A child of each failover worker looks ahead for what would make a rejoin fail, and warns
 * of it (rejoin_watch.h).  A backend of the source refuses a pg_rewind that would hang on
 * one of its files (file_obstacles.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_H
#define PG_LEADER_REJOIN_H

#include "members/member_list.h"

#include "failover/rejoin/rejoin_loss.h"
#include "failover/rejoin/rejoin_plan.h"

/*
 * Carries out the planned rejoin, if there is one, with one of "members" as the source.  Returns true if there
 * was one.  The server then has to restart, as the data is no longer that with which the postmaster began.
 * For the postmaster, before recovery.
 */
extern bool rejoin_carry_out(const MemberList *members, OutsideAssessor assessor);

#endif							/* PG_LEADER_REJOIN_H */
