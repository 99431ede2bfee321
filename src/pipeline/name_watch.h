/*-------------------------------------------------------------------------
 *
 * name_watch.h
 *		Keeps a witness's copies of the nodes' names up to date; see report/node_names.h.
 *
 * Runs in the launcher, which leaves the network and the disk to a child.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NAME_WATCH_H
#define PG_LEADER_NAME_WATCH_H

/*
 * Starts or reaps the child that fetches the names, as needed.  Returns the
 * milliseconds after which it is to be called again.
 */
extern long name_watch(void);

/* Ends a running child.  To be called when the launcher exits. */
extern void name_watch_end(void);

#endif							/* PG_LEADER_NAME_WATCH_H */
