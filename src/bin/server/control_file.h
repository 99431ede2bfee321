/*-------------------------------------------------------------------------
 *
 * control_file.h
 *		Reads the control file of a server of this host, for all commands.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONTROL_FILE_H
#define CTL_CONTROL_FILE_H

#include "bin/server/local.h"

/* The file's path in the data directory, and its length. */
#define CTL_CONTROL_FILE	"global/pg_control"
#define CTL_CONTROL_SIZE	8192

/* The contents of the control file at one instant.  On a running server, they lag behind the WAL. */
typedef struct CtlControl
{
	char	   *system_identifier;	/* in decimal */
	char	   *catalog_version;
	char	   *state;			/* in the words of pg_controldata */
	int64		segment_bytes;
	int64		checksum_version;	/* of the data pages; 0 if they have none */

	/* The latest checkpoint */
	uint64		checkpoint;
	uint32		checkpoint_timeline;
	char	   *redo_segment;	/* the name of a WAL file */
	Oid			next_oid;
	int64		checkpoint_s;	/* when it began, since 1970; 0 if unknown */

	/* How far a recovery has to go */
	uint64		min_recovery_point;
	uint32		min_recovery_timeline;

	/* The limits with which the WAL was written */
	long		max_connections;
	long		max_worker_processes;
	long		max_wal_senders;
	long		max_prepared_transactions;
	long		max_locks_per_transaction;
} CtlControl;

/* Fails unless the whole file can be read, and has the right checksum.  The server's programs have to be known. */
extern CtlControl ctl_control_read(const CtlLocal *local);

/* Likewise reads the counter from which the pages of unlogged indexes get their positions. */
extern uint64 ctl_control_read_unlogged_counter(const CtlLocal *local);

/* Likewise reads the MOCK_AUTH_NONCE_LEN bytes of the nonce for mock authentication. */
extern char *ctl_control_read_nonce(const CtlLocal *local);

/* Returns the location of the latest checkpoint as text, in the form in which pg_leaderctl stores it. */
extern char *ctl_control_checkpoint_text(const CtlControl *control);

#endif							/* CTL_CONTROL_FILE_H */
