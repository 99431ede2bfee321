/*-------------------------------------------------------------------------
 *
 * server_list.h
 *		Records in the data directory where the servers of the cluster listen.
 *
 * The membership is in the state directory, which no backup has.  By SERVER_LIST_FILE, a backup that
 * is restored on any host still leads to the cluster that it was taken from, so that "pg_leaderctl
 * recover" can find out whether that cluster runs (bin/init/former_servers.h).  No server
 * decides anything by the file.
 *
 * The file has a line for each member: its host, its UDP port, and its TCP port or else 0, separated
 * by spaces.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_LIST_H
#define PG_LEADER_SERVER_LIST_H

#include "shared/shared_state.h"

/*
 * Updates the file if the membership or a member's port has changed, and otherwise does not touch the disk.  A
 * failure is only logged.  The failover worker calls this in each turn.
 */
extern void server_list_record(const PublishedState *published);

#endif							/* PG_LEADER_SERVER_LIST_H */
