/*-------------------------------------------------------------------------
 *
 * stream.h
 *		A standby's stream of WAL: from which node it comes, and what the standby confirms.
 *
 * stream.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_H
#define PG_LEADER_STREAM_H

/* Makes the walreceiver talk to its sender through this module.  The postmaster calls this in _PG_init(). */
extern void stream_install(void);

/* Makes the walreceiver, if one runs, send a report of its positions at once.  For any process. */
extern void stream_report_again(void);

#endif							/* PG_LEADER_STREAM_H */
