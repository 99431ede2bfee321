/*-------------------------------------------------------------------------
 *
 * new_password.h
 *		Lets a node take up the password that a rotation of the secret has given the nodes' role.
 *
 * The role has only one password, and "pg_leaderctl secret use" on the primary's host cannot change the password files
 * of the other hosts at the same instant.  A node with the old password could not follow the next primary.  But all
 * nodes have the new secret by then, and the password follows from it.  So a node whose password is rejected tries
 * that one, and keeps it if it works.
 *
 * For any process that has no transaction, and for backends.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NEW_PASSWORD_H
#define PG_LEADER_NEW_PASSWORD_H

/* Is the secret being rotated, and does the node's password file lack the password of the newest secret? */
extern bool new_password_is_pending(void);

/*
 * If so, tries that password with the connection string of a replication login that was rejected, and stores it if it
 * works.  Returns whether it has.  The server has to be the leader, or one that follows it closely, since any other
 * may have replayed a change that is then lost.
 */
extern bool new_password_adopt(const char *conninfo);

#endif							/* PG_LEADER_NEW_PASSWORD_H */
