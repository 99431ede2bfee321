/*-------------------------------------------------------------------------
 *
 * expectation.h
 *		The error for a server whose internals are not what this folder expects.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EXPECTATION_H
#define PG_LEADER_EXPECTATION_H

/*
 * Ends the process unless "is_met".  In the postmaster, that keeps the server from starting.  "expected" is a
 * clause that says what should be true, such as "setting x is a string".
 */
static inline void
expectation_check(bool is_met, const char *expected)
{
	if (!is_met)
		ereport(FATAL,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("this server does not work as pg_leader expects"),
				 errdetail("pg_leader was built with PostgreSQL %s, and expects that %s.", PG_VERSION, expected),
				 errhint("Use a build of pg_leader for this server, and check the other preloaded libraries.")));
}

#endif							/* PG_LEADER_EXPECTATION_H */
