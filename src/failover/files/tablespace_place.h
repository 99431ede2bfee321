/*-------------------------------------------------------------------------
 *
 * tablespace_place.h
 *		Where on this host a tablespace can be.
 *
 * A tablespace's location is a path of the host that has created it.  Another host may
 * lack it, and PostgreSQL's replay then stops the server.  A member keeps the tablespace
 * in a *stand-in* instead, a folder of its data directory.  It never creates the location:
 * the volume may just not be mounted, and would hide the data later.
 *
 * The link in pg_tblspc is all that records the choice.
 *
 * For any process whose working directory is the data directory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TABLESPACE_PLACE_H
#define PG_LEADER_TABLESPACE_PLACE_H

#include "common/server_files.h"

#define TABLESPACE_LINKS		"pg_tblspc"

typedef struct TablespacePlace
{
	Oid			oid;
	char	   *path;
} TablespacePlace;

/* The path of that tablespace's stand-in, which need not exist. */
extern char *tablespace_place_stand_in(Oid oid);

/* Of this server or of another one. */
extern bool tablespace_place_is_stand_in(const char *path);

/* Why no new tablespace can be there: a clause, or NULL. */
extern const char *tablespace_place_obstacle(const char *location);

/*
 * Give a new tablespace its directory, at the location or in the stand-in, and its link in
 * the directory "links", durably.  A link that leads to a tablespace already stays.
 */
extern void tablespace_place_create(const char *links, Oid oid, const char *location);

/* Postmaster or single-user server, in _PG_init(). */
extern void tablespace_place_install(void);

/* Failover worker, in each turn: keep "note" up to date. */
extern void tablespace_place_watch(void);

#endif							/* PG_LEADER_TABLESPACE_PLACE_H */
