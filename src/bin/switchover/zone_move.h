/*-------------------------------------------------------------------------
 *
 * zone_move.h
 *		"switchover --zone": moves the votes along with the primary.
 *
 * A second region is a set of replicas.  The move gives votes to the nodes of
 * the zone, switches over (switchover.c), and takes the votes of the other
 * nodes.  Each step is an ordinary change of the membership or of the primary,
 * which loses no commit wherever it is interrupted.
 *
 * If the zone has a voter already, only the primary moves.  But the roles look
 * just like that halfway through a move.  So a move first writes a note into
 * the database with its two "ends", the roles before and after it.  A later
 * run that finds the roles between those ends goes on toward either of them.
 * The plan itself follows from the tags and the present roles, and is the same
 * after any of its steps.
 *
 * A witness votes with its zone, and a witness in a zone without voters stays
 * as it is.  So witnesses gain their votes after the voters, and lose them
 * first.  Otherwise a second run could take them for the witnesses of a third
 * site.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ZONE_MOVE_H
#define CTL_ZONE_MOVE_H

#include "bin/ctl.h"
#include "common/readiness.h"

typedef struct CtlZoneMove
{
	/* The caller sets these two fields, and zeroes the rest. */
	Ctl		   *ctl;
	bool		(*is_interrupted) (void);

	/* The plan. */
	RaftNodeRole before[RAFT_MAX_NODES];	/* wanted roles now, by node ID */
	RaftNodeRole after[RAFT_MAX_NODES];
	RaftNodeRole of_zone[RAFT_MAX_NODES];	/* like "after", but
											 * RAFT_NODE_NONE outside the zone */
	RaftNodeRole origin[RAFT_MAX_NODES];	/* the roles from which the whole
											 * move starts */
	bool		moves_votes;	/* false: only the primary changes */
	bool		is_resumed;
	bool		can_store_memo; /* the extension can store the note of a move
								 * (0.5 or later, and a grant) */
	int			successor_id;
	bool		has_new_voters; /* some nodes have yet to become voters, so
								 * the primary cannot check them */

	/*
	 * The error after a function has returned false.  The texts may be empty.
	 */
	CtlExit		status;
	char		message[1024];
	char		detail[1024];
	const char *hint;
} CtlZoneMove;

/*
 * The steps of a move.  "plan" fills in the plan, and changes nothing.
 * "raise" gives the zone's nodes their votes, "lower" takes the votes of the
 * other nodes, and "undo" takes back those that "raise" has given.  Each
 * returns false on failure, and replaces the answers in ctl->nodes.  --timeout
 * replaces default_us, but does not cut the undoing short.
 */
extern bool ctl_zone_move_plan(CtlZoneMove *move);
extern bool ctl_zone_move_raise(CtlZoneMove *move, int64 default_us);
extern bool ctl_zone_move_lower(CtlZoneMove *move, int64 default_us);
extern bool ctl_zone_move_undo(CtlZoneMove *move, int64 limit_us);

/*
 * Removes the note of the move from the database.  Call this when the move is
 * finished, or completely undone.
 */
extern void ctl_zone_move_forget(CtlZoneMove *move);

/* Prints the planned changes of roles, for a dry run. */
extern void ctl_zone_move_show(const CtlZoneMove *move);

#endif							/* CTL_ZONE_MOVE_H */
