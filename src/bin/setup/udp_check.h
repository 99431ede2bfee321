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

/* Fails unless datagrams of that socket reach the primary. */
extern void ctl_udp_check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd);

/* Fails unless a datagram arrives at that socket.  The node has to be a member, as the leader calls only those. */
extern void ctl_udp_check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd);

#endif							/* CTL_UDP_CHECK_H */
