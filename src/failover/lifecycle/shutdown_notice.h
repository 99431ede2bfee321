/*-------------------------------------------------------------------------
 *
 * shutdown_notice.h
 *		What the postmaster tells the other nodes when a primary has stopped.
 *
 * A primary that stops sends its standbys all of its WAL, the last record after
 * its workers have ended.  Had these resigned, a standby would have been elected
 * before it has that record, and the former primary would have to be rewound.  So
 * the sender leaves its resignation (exit_resignation.h) here, and the postmaster sends
 * it when it exits.
 *
 * Shared memory; the sender writes, once, and the postmaster reads when the sender
 * has ended.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHUTDOWN_NOTICE_H
#define PG_LEADER_SHUTDOWN_NOTICE_H

#include "peers.h"
#include "wire/wire.h"

/* Postmaster: how much shared memory this takes; and when that is made. */
extern Size shutdown_notice_size(void);
extern void shutdown_notice_prepare(void);

/* Sender: where the datagrams are to come from, and each of them. */
extern void shutdown_notice_begin(const PeerAddress *source);
extern void shutdown_notice_add(const PeerAddress *address, const uint8_t *datagram);

#endif							/* PG_LEADER_SHUTDOWN_NOTICE_H */
