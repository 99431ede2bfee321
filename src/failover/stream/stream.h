/*-------------------------------------------------------------------------
 *
 * stream.h
 *		A standby's stream of WAL: from whom it comes, and what is confirmed.
 *
 * stream.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_H
#define PG_LEADER_STREAM_H

/* The text of the finding on a failed connection. */
#define STREAM_CONNECTION_FAILURE	"Connecting to node %d failed"

/* Postmaster, in _PG_init(): put our functions into the table. */
extern void stream_install(void);

/* Any process: have the walreceiver, if one runs, report at once. */
extern void stream_report_again(void);

#endif							/* PG_LEADER_STREAM_H */
