/*-------------------------------------------------------------------------
 *
 * node_names.h
 *		Adds the names of nodes to the server's messages and findings.
 *
 * The names are in the replicated database (sql/sql_names.c), which a worker, a witness and a
 * server that rejoins cannot read.  So the launcher fetches them from the primary
 * (pipeline/name_watch.c), and keeps a copy in shared memory, and one in the state directory for
 * a start without a primary.  Only words depend on these copies.
 *
 * The file has a line "node_ID=NAME" for each node.  Other lines are ignored.
 *
 * For any process.  Readers take no lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_NAMES_H
#define PG_LEADER_NODE_NAMES_H

#include "common/named_text.h"

/* Postmaster: read the file, and from now on add names to each message of this library. */
extern void node_names_install(void);

/* The text with names beside its IDs, palloc'd; NULL for NULL. */
extern char *node_names_add(const char *text);

/* Lines as in the file. */
extern void node_names_parse(const char *lines, NodeNames *names);

/* These wait for the disk.  A file that cannot be read has no names, and a write may fail silently. */
extern void node_names_read_file(NodeNames *names);
extern void node_names_write_file(const char *lines);

/* Launcher only. */
extern void node_names_publish(const NodeNames *names);

#endif							/* PG_LEADER_NODE_NAMES_H */
