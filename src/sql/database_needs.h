/*-------------------------------------------------------------------------
 *
 * database_needs.h
 *		Does this host have what the databases need?
 *
 * Replication brings the catalogs, but not the locales, libraries and directories that they
 * name.  The calling backend checks what the shared catalogs name.  Functions and collations
 * can be read only from within their database, at which the caller may be unable to log in.
 * So a background worker visits one database after the other, and leaves its findings in a
 * segment of dynamic shared memory.  It reads only catalogs, and loads no library.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_NEEDS_H
#define PG_LEADER_DATABASE_NEEDS_H

#include "common/finding.h"
#include "compat.h"

/*
 * For a backend that is connected to SPI.  "plugins" lists output plugins, with commas.  A
 * database that has not been visited by the deadline is reported as not checked.
 */
extern void database_needs_check(Findings *findings, const char *plugins, uint64 deadline_ns);

pg_noreturn extern PGDLLEXPORT void pg_leader_visit_main(Datum main_arg);

#endif							/* PG_LEADER_DATABASE_NEEDS_H */
