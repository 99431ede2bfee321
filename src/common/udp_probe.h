/*-------------------------------------------------------------------------
 *
 * udp_probe.h
 *		The datagram with which "pg_leaderctl join" tests the primary's UDP port.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UDP_PROBE_H
#define PG_LEADER_UDP_PROBE_H

/*
 * The whole datagram, which is sent without a terminating zero.  It is no valid message, so the primary drops
 * it, and "join" sees its arrival in the count of drops.
 */
#define UDP_PROBE	"pg_leaderctl join"

#endif							/* PG_LEADER_UDP_PROBE_H */
