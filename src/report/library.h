/*-------------------------------------------------------------------------
 *
 * library.h
 *		Tells whether the file of the library has been replaced since the server loaded it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LIBRARY_H
#define PG_LEADER_LIBRARY_H

#include "common/finding.h"

/* Records which file the library was loaded from.  The postmaster calls this, and its children inherit the result. */
extern void library_remember(void);

/*
 * Adds a finding if another file, or none, is in its place now.  This may block on the file system, so it is only for
 * SQL functions.  PostgreSQL looks for the same file whenever a session first calls one of those.
 */
extern void library_describe(Findings *findings);

#endif							/* PG_LEADER_LIBRARY_H */
