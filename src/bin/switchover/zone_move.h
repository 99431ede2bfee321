/*-------------------------------------------------------------------------
 *
 * zone_move.h
 *		"switchover --zone": moves the votes along with the primary.
 *
 * A second region is a set of replicas.  The move gives votes to the nodes of the zone, switches
 * over (switchover.c), and takes the votes of the others.  Each step is an ordinary change of the
 * membership or of the primary, which loses no commit wherever it is cut short.
 *
 * If the zone has a voter already, only the primary moves.  Halfway through a move, the roles look
 * just the same.  So a move first notes the roles at both of its ends in the database, and a
 * later run goes on toward either end if it finds the roles between them.  The plan itself follows
 * from the tags and the present roles, and is the same after any of its steps.
 *
 * A witness votes with its zone, and one in a zone without voters stays as it is.  So witnesses
 * gain their votes after the voters, and lose them first: otherwise a second run could take them
 * for those of a third site.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ZONE_MOVE_H
#define CTL_ZONE_MOVE_H

#include "bin/ctl.h"
#include "common/readiness.h"

typedef struct CtlZoneMove
{
	/* From the caller; the rest is zero at first. */
	Ctl		   *ctl;
	bool		(*is_interrupted) (void);

	/* The plan. */
	RaftNodeRole before[RAFT_MAX_NODES];	/* wanted roles, by node ID */
	RaftNodeRole after[RAFT_MAX_NODES];
	RaftNodeRole of_zone[RAFT_MAX_NODES];	/* as "after", but none outside
											 * the zone */
	RaftNodeRole origin[RAFT_MAX_NODES];	/* the move's other end */
	bool		moves_votes;	/* false: only the primary */
	bool		is_resumed;
	bool		can_note;		/* the extension is of version 0.5 or later */
	int			successor_id;
	bool		has_new_voters; /* which the primary cannot check yet */

	/* Why a function has returned false.  The texts may be empty. */
	CtlExit		status;
	char		message[1024];
	char		detail[1024];
	const char *hint;
} CtlZoneMove;

/* These replace the answers in ctl->nodes.  The first changes nothing. */
extern bool ctl_zone_move_plan(CtlZoneMove *move);
extern bool ctl_zone_move_raise(CtlZoneMove *move, int64 end_us);
extern bool ctl_zone_move_lower(CtlZoneMove *move, int64 end_us);
extern bool ctl_zone_move_undo(CtlZoneMove *move, int64 end_us);

/* When the move is finished, or taken back altogether. */
extern void ctl_zone_move_forget(CtlZoneMove *move);

/* For a dry run. */
extern void ctl_zone_move_show(const CtlZoneMove *move);

#endif							/* CTL_ZONE_MOVE_H */
