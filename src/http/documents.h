/*-------------------------------------------------------------------------
 *
 * documents.h
 *		Writes the JSON documents of /patroni and /cluster.
 *
 * Keys and values are Patroni's, except for those under "pg_leader".
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DOCUMENTS_H
#define PG_LEADER_DOCUMENTS_H

#include "http/node_status.h"
#include "lib/stringinfo.h"

/*
 * The release of Patroni whose interface this endpoint imitates.  Programs that use the interface
 * compare this version.
 */
#define PATRONI_VERSION		"4.1.0"

/*
 * Append the document of /patroni, which describes this node, or that of /cluster, which lists all
 * members.
 */
extern void documents_node(StringInfo out, const NodeStatus *status);
extern void documents_cluster(StringInfo out, const NodeStatus *status);

#endif							/* PG_LEADER_DOCUMENTS_H */
