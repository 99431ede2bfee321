/*-------------------------------------------------------------------------
 *
 * named_text.h
 *		Puts the names of nodes into a text that has their IDs.
 *
 * Code that composes a message writes "node 2", "nodes 0, 1 and 2" or "leader 2", and need not know
 * any name.  The names are added where the text leaves the program: by report/node_names.c in the
 * server, and by bin/output/message.c in pg_leaderctl.  Text in double quotes is a user's text or a
 * command, and is left alone.
 *
 * Used by the server and by pg_leaderctl.  Allocates with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NAMED_TEXT_H
#define PG_LEADER_NAMED_TEXT_H

#include "common/node_name.h"
#include "raft/raft.h"

/* The names of the nodes, indexed by ID.  An entry that is not a valid name, such as an empty one, is ignored. */
typedef struct NodeNames
{
	char		of[RAFT_MAX_NODES][CLUSTER_NAME_MAX + 1];
} NodeNames;

typedef enum NameStyle
{
	NAME_BESIDE_ID,				/* "node 2 (db3)" */
	NAME_ALONE					/* "db3", for the lines below a table of names */
} NameStyle;

/*
 * Returns a copy of the text with the names of the nodes that it mentions.  A name that is there is not
 * repeated.
 */
extern char *named_text(const char *text, const NodeNames *names, NameStyle style);

#endif							/* PG_LEADER_NAMED_TEXT_H */
