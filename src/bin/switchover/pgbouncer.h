/*-------------------------------------------------------------------------
 *
 * pgbouncer.h
 *		Pauses, repoints and resumes PgBouncer through its admin console.
 *
 * Functions that return false have left the reason in the pooler.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PGBOUNCER_H
#define CTL_PGBOUNCER_H

#include "libpq-fe.h"

/* A primary, as the hook is told of it. */
typedef struct CtlPoolerTarget
{
	int			node_id;
	int64		term;
	char		host[256];
	char		port[8];
} CtlPoolerTarget;

typedef struct CtlPooler
{
	/* From the command line. */
	PQconninfoOption *options;
	char	   *name;			/* "host:port", to be shown */
	const char *file;			/* one of these two repoints it */
	const char *command;

	int64		limit_us;		/* for each answer */
	volatile bool *paused;		/* has this program perhaps paused it? */
	char	   *error;
	const char *hint;			/* for the error, or NULL */

	/* For switchover/pgbouncer.c alone. */
	PGconn	   *console;
	PGconn	   *pauser;			/* PAUSE occupies a connection */
	char	   *hostaddr;		/* so that no name is looked up during a pause */
	CtlPoolerTarget former;		/* what it pointed at when it was checked */
	PGresult   *databases;		/* SHOW DATABASES at that time, or NULL */
} CtlPooler;

/* Takes the connection string of a console; returns what is wrong, or NULL. */
extern const char *ctl_pgbouncer_define(CtlPooler *pooler, const char *string);

/*
 * Tries all that a switchover needs but the pause.  A file has to point at the
 * primary, or at one of the addresses ("host:port", up to a NULL).
 */
extern bool ctl_pgbouncer_check(CtlPooler *pooler, const CtlPoolerTarget *primary,
								char *const *addresses);

/*
 * Pauses all at once.  Returns one that failed, or NULL; in either case all have
 * to be resumed.  *began_us is when the first PAUSE was sent, if any was.
 */
extern CtlPooler *ctl_pgbouncer_pause(CtlPooler *poolers, int count, int64 limit_us,
									  bool (*is_interrupted) (void), int64 *began_us);

/* Changes its configuration, reloads it, and verifies the result. */
extern bool ctl_pgbouncer_repoint(CtlPooler *pooler, const CtlPoolerTarget *primary);

/* Does nothing unless this program has paused it.  May be tried again. */
extern bool ctl_pgbouncer_resume(CtlPooler *pooler);

extern void ctl_pgbouncer_end(CtlPooler *pooler);

#endif							/* CTL_PGBOUNCER_H */
