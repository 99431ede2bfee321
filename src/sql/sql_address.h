/*-------------------------------------------------------------------------
 *
 * sql_address.h
 *		A node's address, as users give it to the functions that change the membership.
 *
 * An address is refused if the node could not work with it, or if a server would
 * refuse to start with a membership that has it.  No name is resolved.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_ADDRESS_H
#define PG_LEADER_SQL_ADDRESS_H

#include "members/member_list.h"

/* ereport(ERROR)s unless the text is one "host:port". */
extern void sql_address_parse(const char *text, PeerName *address);

/*
 * ereport(ERROR)s unless that node can have the address, beside the other nodes of the
 * list, which may be NULL.
 */
extern void sql_address_check(const PeerName *address, int32 node_id, const MemberList *list);

#endif							/* PG_LEADER_SQL_ADDRESS_H */
