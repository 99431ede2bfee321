/*-------------------------------------------------------------------------
 *
 * subscriber_reports.h
 *		Holds back a subscription's reports to its publisher until a quorum has what they rest on.
 *
 * A publisher forgets whatever it is told has been applied.  That can rest on unconfirmed commits (unconfirmed.h), also
 * on those of other sessions, as when a row to update is gone.  So a report is sent only when a quorum has all WAL that
 * was inserted before it was made.
 *
 * The worker goes on applying meanwhile.  It reports whenever it has emptied its socket, so a wait would cost it a
 * round trip for every few transactions.
 *
 * Runs in the workers of subscriptions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SUBSCRIBER_REPORTS_H
#define PG_LEADER_SUBSCRIBER_REPORTS_H

/* To be called in the postmaster, in _PG_init(). */
extern void subscriber_reports_install(void);

#endif							/* PG_LEADER_SUBSCRIBER_REPORTS_H */
