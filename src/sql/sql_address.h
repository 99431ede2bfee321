/*-------------------------------------------------------------------------
 *
 * sql_address.h
 *		Parses and checks the node addresses that users pass to the membership functions.
 *
 * An address is refused if the node could not work with it, or if a server would refuse to start
 * with a membership that has it.  No host name is resolved.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_ADDRESS_H
#define PG_LEADER_SQL_ADDRESS_H

#include "members/member_list.h"

/*
 * Parses a node's address.  Raises an error unless the text is a single "host:port" that is no
 * wildcard.
 */
extern void sql_address_parse(const char *text, PeerName *address);

/*
 * Raises an error unless node "node_id" could work with the address, together with the other nodes
 * of "list", which may be NULL.
 */
extern void sql_address_check(const PeerName *address, int32 node_id, const MemberList *list);

#endif							/* PG_LEADER_SQL_ADDRESS_H */
