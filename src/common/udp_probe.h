/*-------------------------------------------------------------------------
 *
 * udp_probe.h
 *		The datagram with which "pg_leaderctl setup" tests the primary's UDP port, and what pg_leaderctl knows
 *		of the datagrams of nodes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UDP_PROBE_H
#define PG_LEADER_UDP_PROBE_H

/*
 * The whole datagram, which is sent without a terminating zero.  It is no valid message, so the primary drops
 * it, and "setup" sees its arrival in the count of drops.
 */
#define UDP_PROBE	"pg_leaderctl join"

/* How a message of each layout of wire/wire.h begins, and its size. */
#define UDP_MESSAGE_1_START		"PGLD\1"
#define UDP_MESSAGE_1_SIZE		224
#define UDP_MESSAGE_2_START		"PGLD\2"
#define UDP_MESSAGE_2_SIZE		288

/*
 * The longest time in which a node sends nothing to a member that is down.  This is RAFT_PROBE_INTERVAL_NS, which
 * depends neither on a setting nor on there being a leader.
 */
#define UDP_SILENCE_MAX_US		1000000

#endif							/* PG_LEADER_UDP_PROBE_H */
