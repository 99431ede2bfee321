/*-------------------------------------------------------------------------
 *
 * pgbouncer.h
 *		Pauses, repoints and resumes PgBouncer through its admin console.
 *
 * To repoint a pooler is to change its configuration so that it connects to
 * another primary.  A function that returns false has left the reason in
 * CtlPooler.error.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PGBOUNCER_H
#define CTL_PGBOUNCER_H

#include "bin/switchover/pooler_file.h"
#include "libpq-fe.h"

typedef struct CtlPooler
{
	/* From the command line. */
	PQconninfoOption *options;
	char	   *name;			/* "host:port", for display */
	const char *file;			/* this file or the next command repoints it;
								 * the other is NULL */
	const char *command;

	int64		limit_us;		/* time limit for each answer */
	volatile bool *paused;		/* points to a shared flag: this program may
								 * have paused it */
	char	   *error;
	const char *hint;			/* the hint for the error, or NULL */

	/* The remaining fields are private to pgbouncer.c. */
	PGconn	   *console;
	PGconn	   *pauser;			/* a second connection, since PAUSE blocks one */
	char	   *hostaddr;		/* the console's resolved address, so that no
								 * name is looked up during a pause */
	CtlPoolerTarget former;		/* the server that it pointed at when it was
								 * checked */
	PGresult   *databases;		/* result of SHOW DATABASES at that time, or
								 * NULL */
} CtlPooler;

/*
 * Initializes a pooler from the connection string of its admin console.
 * Returns a sentence on what is wrong with the string, or NULL.
 */
extern const char *ctl_pgbouncer_define(CtlPooler *pooler, const char *string);

/*
 * Tests everything that a switchover needs of the pooler, except for the pause
 * itself.  If the pooler has a file, that must point at the primary, or at one
 * of "addresses", a NULL-terminated array of "host:port".
 */
extern bool ctl_pgbouncer_check(CtlPooler *pooler, const CtlPoolerTarget *primary,
								char *const *addresses);

/*
 * Pauses all poolers at once.  Returns a pooler that has failed, or NULL; in
 * either case the caller has to resume them all.  *began_us is set to the time
 * of the first PAUSE, if one was sent.
 */
extern CtlPooler *ctl_pgbouncer_pause(CtlPooler *poolers, int count, int64 limit_us,
									  bool (*is_interrupted) (void), int64 *began_us);

/* Has ctl_pgbouncer_check() found the pooler pointed at the primary?  With a command, that is never known. */
extern bool ctl_pgbouncer_is_pointed_at(const CtlPooler *pooler, const CtlPoolerTarget *primary);

/* Points the pooler's configuration at the primary, reloads it, and verifies the result. */
extern bool ctl_pgbouncer_repoint(CtlPooler *pooler, const CtlPoolerTarget *primary);

/*
 * Resumes the pooler if this program may have paused it.  After a failure, the
 * call can be repeated.
 */
extern bool ctl_pgbouncer_resume(CtlPooler *pooler);

extern void ctl_pgbouncer_end(CtlPooler *pooler);

#endif							/* CTL_PGBOUNCER_H */
