/*-------------------------------------------------------------------------
 *
 * relation_buffers.h
 *		Writes or forgets the pages that shared_buffers has of some relations.
 *
 * Relations are named by their files, so the caller needs no database.  Each call scans the buffers once.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RELATION_BUFFERS_H
#define PG_LEADER_RELATION_BUFFERS_H

#include "nodes/pg_list.h"

/*
 * Both take a list of paths of relations' first files, relative to the data directory, such as "base/5/16400".
 * Other paths are ignored.
 */

/* Writes the changed pages into the files, without syncing these.  For a session. */
extern void relation_buffers_write(const List *paths);

/* Forgets all pages, changed or not.  For the startup process, when it has replaced the files. */
extern void relation_buffers_forget(const List *paths);

#endif							/* PG_LEADER_RELATION_BUFFERS_H */
