/*-------------------------------------------------------------------------
 *
 * node_names.h
 *		Adds the names of nodes to the server's messages and findings.
 *
 * The names are stored in the replicated database (sql/sql_names.c), which a worker, a witness and
 * a server that rejoins cannot read.  So each node fetches them from the primary, in the session
 * that fetches the shared configuration (failover/shared_config/config_sync.c).  A witness has no
 * such session, and logs in for the names alone (pipeline/name_watch.c).  A node keeps one copy in
 * shared memory, and one in the state directory for a start without a primary.  These copies affect
 * only the wording of messages, and a label of the metrics.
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

/* Returns a palloc'd copy of a node's name, which is empty if none is known. */
extern const char *node_names_get(int node_id);

/* The query for the names at the primary.  Any role may run it, and it works with every version of the extension. */
#define NODE_NAMES_QUERY \
"SELECT pg_catalog.array_to_string(srvoptions, E'\\n') FROM pg_catalog.pg_foreign_server" \
" WHERE srvname OPERATOR(pg_catalog.=) 'pg_leader'"

/*
 * node_names_read_file() reads the names from the state directory.  A file that cannot be read yields none.
 * node_names_update() takes them from the value of NODE_NAMES_QUERY instead, and brings the file up to date.  A
 * failed write is not reported.  Both may block on the disk.
 */
extern void node_names_read_file(NodeNames *names);
extern void node_names_update(const char *lines, NodeNames *names);

/* Publishes the names in shared memory.  For the failover worker or, on a witness, the launcher. */
extern void node_names_publish(const NodeNames *names);

#endif							/* PG_LEADER_NODE_NAMES_H */
