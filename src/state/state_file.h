/*-------------------------------------------------------------------------
 *
 * state_file.h
 *		Keeps the node's durable state on disk.
 *
 * The state consists of the term, the vote, the longest promise not to vote, the standing, the
 * membership, the generation (the serial number of the record), and the generations seen of the other
 * nodes.
 *
 * Only the ticker uses this file, through a child process (state_process.h).  That process takes an
 * exclusive lock (flock) on the state directory before it reads the state, and holds the lock until it
 * exits.  So a second ticker, of a restarted launcher or of another server with the same directory,
 * waits and does not vote.  On NFS that also holds for servers on other hosts, if its locks work.
 *
 * The file has two slots, 4 KiB apart, each with one record (its layout is in
 * state_record.h).  A change goes to the slot that does not hold the newest
 * record, with the next generation, and one fdatasync(); afterwards, off the
 * critical path, state_file_mirror() writes the same record to the other
 * slot, so that one corrupted slot never hides a confirmed state.  Syncing does
 * not depend on the server's fsync setting.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_FILE_H
#define PG_LEADER_STATE_FILE_H

#include "common/server_files.h"
#include "members/member_list.h"
#include "raft/raft.h"
#include "state/state_record.h"
#include "state/state_verdict.h"

typedef struct StateFile StateFile; /* private to the disk process */

/*
 * Opens and locks the state directory, and creates it first if needed.  Returns NULL if another process
 * holds the lock; the caller tries again later.  Raises an error if the directory cannot be created or
 * opened.  The path is absolute, or relative to the data directory.
 */
extern StateFile *state_file_open(const char *directory);

/*
 * Reads the state, and fills in *durable with the record from which the core is to start.  With
 * STATE_VALID that record is on disk already.  With any other result it must be written first, and
 * "note" gets one sentence about what was found.
 *
 * MISSING, DAMAGED, FOREIGN and COPIED give the record of a node that has lost its state (an amnesiac);
 * COPIED keeps a stored membership if node_count is 0.  node_count, which may be 0, and fingerprint
 * come from pg_leader.cluster, and do not matter if a membership is stored.  If none is stored,
 * durable->membership is all zeros.  Raises an error if the file exists but cannot be read.
 */
extern StateFileStatus state_file_load(StateFile *file, int node_id,
									   int node_count, uint64 fingerprint,
									   bool declared_new, RaftDurable *durable,
									   char *note, size_t note_size);

/* Returns the nodes' addresses, by node ID, in the stored membership that was loaded or written last. */
extern const PeerName *state_file_addresses(const StateFile *file);

/*
 * Reads the stored membership that state_file_load() would find into *list, and returns false if there
 * is none, or if the file is a copy.  Any process may call this: it takes no lock, changes nothing, and
 * reports no error.
 */
extern bool state_file_peek(const char *directory, int node_id, MemberList *list);

/*
 * Makes the record durable.  Returns false and sets errno on failure; a restart would then find either
 * the last confirmed record or this one.  errno is ESTALE if the state file has been deleted or
 * replaced.
 *
 * "addresses", by node ID, is needed if the contents of a stored membership have changed.  Nothing is
 * written while the node knows no cluster.
 */
extern bool state_file_write(StateFile *file, const RaftDurable *durable,
							 const PeerName *addresses);

/*
 * Writes the newest record to the file's other slot too, unless that is done already.  A failure is
 * harmless.
 */
extern void state_file_mirror(StateFile *file);

/*
 * Reserves disk space for the next member list.  Returns 0, or the errno of the failure.  Once the
 * space is reserved, further calls only use stat().
 */
extern int	state_file_reserve(StateFile *file);

/*
 * Returns true if neither the state directory nor the state file has been deleted or replaced.  Only
 * uses stat().
 */
extern bool state_file_in_place(const StateFile *file);

#endif							/* PG_LEADER_STATE_FILE_H */
