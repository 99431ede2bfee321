/*-------------------------------------------------------------------------
 *
 * udp_check.h
 *		Checks for "join" that datagrams pass between this host and the primary, in both directions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UDP_CHECK_H
#define CTL_UDP_CHECK_H

#include "bin/setup/setup.h"

/* Fails unless datagrams that are sent from the socket "fd" reach the primary. */
extern void ctl_udp_check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd);

/*
 * Fails unless a datagram arrives at the socket "fd".  The node must be a member already, since the leader
 * sends only to members.
 */
extern void ctl_udp_check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd);

#endif							/* CTL_UDP_CHECK_H */
