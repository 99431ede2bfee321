/*-------------------------------------------------------------------------
 *
 * node_names.h
 *		Adds the names of nodes to the server's messages and findings.
 *
 * The names are stored in the replicated database (sql/sql_names.c), which a worker, a witness and
 * a server that rejoins cannot read.  So the launcher fetches them from the primary
 * (pipeline/name_watch.c).  It keeps one copy in shared memory, and one in the state directory for
 * a start without a primary.  These copies affect only the wording of messages.
 *
 * The file has a line "node_ID=NAME" for each node.  Other lines are ignored.
 *
 * Any process may use these functions.  Readers take no lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_NAMES_H
#define PG_LEADER_NODE_NAMES_H

#include "common/named_text.h"

/*
 * Reads the file of names, and installs a hook that adds the names to every message of this
 * library.  Postmaster only.
 */
extern void node_names_install(void);

/*
 * Returns a palloc'd copy of the text with each node's name added beside its ID, or NULL if the
 * text is NULL.
 */
extern char *node_names_add(const char *text);

/* Fills *names from lines of the form "node_ID=NAME", and ignores all other lines. */
extern void node_names_parse(const char *lines, NodeNames *names);

/*
 * Read and write the file of names in the state directory.  Both may block on the disk.  A file
 * that cannot be read yields no names, and a failed write is not reported.
 */
extern void node_names_read_file(NodeNames *names);
extern void node_names_write_file(const char *lines);

/* Publishes the names in shared memory.  Launcher only. */
extern void node_names_publish(const NodeNames *names);

#endif							/* PG_LEADER_NODE_NAMES_H */
