/*-------------------------------------------------------------------------
 *
 * login_refusal.h
 *		Lets a client that a server refuses go on to the next host of its list, unless that server is the primary.
 *
 * A login can fail for a reason that does not hold at the primary: this server's connections are all taken, a login
 * trigger cannot write here, or the role, its password or the database is newer than this server's data.  But libpq
 * gives up at the first host that refuses it.  The only exception is ERRCODE_CANNOT_CONNECT_NOW, and only if that comes
 * before the report of a successful authentication.  So this report is held back until the session has started, and an
 * error gets that code.  Its detail has the original code, by which common/login_failure.c still tells the cause.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_REFUSAL_H
#define PG_LEADER_LOGIN_REFUSAL_H

/*
 * Which refusals of a login keep their codes, and so end the client's search.  After that of a rule, libpq may try the
 * same server with or without encryption, which it would skip for the next host.
 */
typedef enum FinalRefusals
{
	FINAL_ALL,
	FINAL_SHARED,				/* of a rule, role, password or database */
	FINAL_RULES,				/* of a rule in pg_hba.conf */
	FINAL_NONE
} FinalRefusals;

/*
 * Installs the hooks.  For _PG_init().  "judge" is called in a client's process, which may have no place in the process
 * table, so it must take no lock.
 */
extern void login_refusal_install(FinalRefusals (*judge) (void));

#endif							/* PG_LEADER_LOGIN_REFUSAL_H */
