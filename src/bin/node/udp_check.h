/*-------------------------------------------------------------------------
 *
 * udp_check.h
 *		Checks for a join that datagrams pass between this host and the primary, in both directions, and
 *		for a new cluster that none come from a cluster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_UDP_CHECK_H
#define CTL_UDP_CHECK_H

#include "bin/lib/wait.h"
#include "bin/node/setup.h"

/* Fails unless datagrams that are sent from the socket "fd" reach the primary. */
extern void ctl_udp_check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd);

/*
 * Fails unless a datagram arrives at the socket "fd".  The node must be a member already, since the leader
 * sends only to members.
 */
extern void ctl_udp_check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd);

/* Returns whether a datagram is a message of one node to another.  "size" is -1 if there is no datagram. */
extern bool ctl_udp_check_is_of_node(const char *bytes, ssize_t size);

/*
 * The first function begins the time in which any running member of a cluster would send to a socket that has just
 * been bound.  The second waits for the rest of that time, and fails if one has done so.
 */
extern CtlWait ctl_udp_check_begin_listening(void);
extern void ctl_udp_check_unaddressed(const CtlSetup *setup, int fd, CtlWait *listening);

#endif							/* CTL_UDP_CHECK_H */
