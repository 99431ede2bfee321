/*-------------------------------------------------------------------------
 *
 * server_layout.h
 *		Refuses a server whose arrays are laid out otherwise than this build assumes.
 *
 * A minor release or a vendor's build may add a field to a structure.  PG_MODULE_MAGIC does
 * not notice that, but every element after the first of an array is then somewhere else.
 * Each array of the server's that this folder indexes needs a check in server_layout.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_LAYOUT_H
#define PG_LEADER_SERVER_LAYOUT_H

/*
 * Checks the layout of those arrays; a mismatch is fatal.  The postmaster
 * calls this when it has created shared memory, before any other use of them.
 */
extern void server_layout_check(void);

#endif							/* PG_LEADER_SERVER_LAYOUT_H */
