/*-------------------------------------------------------------------------
 *
 * lock_file.h
 *		The name of the library that lock_file.c becomes, beside pg_leader's own.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOCK_FILE_H
#define PG_LEADER_LOCK_FILE_H

#define LOCK_FILE_LIBRARY	"pg_leader_lock_file.so"

#endif							/* PG_LEADER_LOCK_FILE_H */
