/*-------------------------------------------------------------------------
 *
 * tablespace_place.h
 *		Chooses the directory in which this host keeps a tablespace.
 *
 * A tablespace's location is a path on the host that has created the tablespace.  Another host may lack
 * that path, and PostgreSQL's replay then stops the server.  A member keeps the tablespace in a *stand-in*
 * instead, which is a folder of its data directory.  It never creates the location itself: a volume may
 * merely not be mounted there yet, and would later hide the data.
 *
 * The link in pg_tblspc is the only record of the choice.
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

/*
 * Returns the path of a tablespace's stand-in, the folder of the data directory that replaces an unusable
 * location.  It need not exist.
 */
extern char *tablespace_place_stand_in(Oid oid);

/* Returns whether a path is that of a stand-in, in the data directory of this server or of another one. */
extern bool tablespace_place_is_stand_in(const char *path);

/* Returns a clause that says why no new tablespace can be put at the given location, or NULL if one can. */
extern const char *tablespace_place_obstacle(const char *location);

/*
 * Durably creates a new tablespace's directory, at its location or else in its stand-in, and its link in the
 * directory "links".  Does nothing if that link already leads to a tablespace.
 */
extern void tablespace_place_create(const char *links, Oid oid, const char *location);

/*
 * Makes recovery replay CREATE TABLESPACE by tablespace_place_create().  For the postmaster or a single-user
 * server, in _PG_init().
 */
extern void tablespace_place_install(void);

/*
 * Updates the finding about tablespaces that are kept in stand-ins.  The failover worker calls this in each
 * iteration of its loop.
 */
extern void tablespace_place_watch(void);

#endif							/* PG_LEADER_TABLESPACE_PLACE_H */
