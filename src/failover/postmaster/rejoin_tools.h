/*-------------------------------------------------------------------------
 *
 * rejoin_tools.h
 *		Runs PostgreSQL's own programs on the data of a server that is down.
 *
 * Postmaster only, before recovery.  What a program says goes to the server log, a
 * line each.  While one runs, a request to stop the server ends both at once.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_TOOLS_H
#define PG_LEADER_REJOIN_TOOLS_H

#include "failover/postmaster/rejoin_history.h"
#include "nodes/pg_list.h"

/* A server from which data is taken. */
typedef struct RejoinSource
{
	char	   *conninfo;		/* of one host, without the password */
	char	   *replication_conninfo;	/* the same, for replication commands */
	char	   *password;		/* or NULL */
} RejoinSource;

/*
 * May that server's files be read through SQL, and does its checkpoint name its
 * timeline?  pg_rewind needs both, and tells a wrong tale without the latter.
 */
extern bool rejoin_tools_can_rewind(const RejoinSource *source);

/* False, with a line in the log: no server of this database system answers there. */
extern bool rejoin_tools_history(const RejoinSource *source, RejoinHistory *history);

/* Recover the database in that directory up to its own end, and close it. */
extern bool rejoin_tools_recover(const char *directory);

/* False: what is in that directory is of no use any more. */
extern bool rejoin_tools_rewind(const char *directory, const RejoinSource *source);

/* The paths of that server's tablespaces; NIL also if it cannot be asked. */
extern List *rejoin_tools_places(const RejoinSource *source);

/*
 * A base backup into "directory", WAL into another one; "tablespaces" as -T has it.
 * False also if it turns out to be of another database system.  "history" is the copy's.
 */
extern bool rejoin_tools_copy(const char *directory, const char *wal_directory,
							  List *tablespaces, const RejoinSource *source,
							  RejoinHistory *history);

/* Wait, unless the server is to stop. */
extern void rejoin_tools_pause(int seconds);

#endif							/* PG_LEADER_REJOIN_TOOLS_H */
