/*-------------------------------------------------------------------------
 *
 * room_check.h
 *		Checks that the volumes of this host have room for a clone.
 *
 * The rule is that of a server which clones itself; see common/clone_command.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ROOM_CHECK_H
#define CTL_ROOM_CHECK_H

#include "bin/server/local.h"
#include "common/clone_room.h"
#include "libpq-fe.h"

/* The directory of a tablespace. */
typedef struct CtlTablespacePlace
{
	const char *oid;
	const char *directory;
} CtlTablespacePlace;

/* Where a server or its clone has what is not in its data directory. */
typedef struct CtlClonePlaces
{
	const char *wal;			/* NULL: in the data directory */
	CtlTablespacePlace *tablespaces;
	int			tablespace_count;
} CtlClonePlaces;

extern void ctl_room_add_tablespace(CtlClonePlaces *places, const char *oid, const char *directory);

/*
 * Fails if a volume is too full for a clone of the server at the other end of "source".  Warns if that cannot
 * be told.  A tablespace that "places" lacks is not counted.
 */
extern void ctl_room_check(PGconn *source, const CtlLocal *local, const CtlClonePlaces *places);

/* These are the two halves of that, for a host that cannot log in at the source. */
extern CloneSizes ctl_room_ask_sizes(PGconn *source);
extern void ctl_room_check_sizes(const CloneSizes *sizes, const CtlLocal *local, const CtlClonePlaces *places);

/*
 * Measures the places of a request for a clone of that server, if the request asks for a check of the room.  Warns
 * if the server does not tell its sizes.
 */
extern void ctl_room_measure(PGconn *source, CloneRequest *request);

/* Ends the command for a lack of room. */
extern void ctl_room_refuse(const CloneShortage *shortage);

#endif							/* CTL_ROOM_CHECK_H */
