/*-------------------------------------------------------------------------
 *
 * state_file.h
 *		The node's durable state on disk: term, vote, longest promise, standing, generation, and
 *		the generations seen of the others, and the membership.
 *
 * The ticker alone uses this, through a process of its own (state_process.h), and holds
 * an exclusive lock (flock) on the state directory for its life, taken before
 * the state is read: a second ticker, of a restarted launcher or of another
 * server with the same directory, waits and votes nothing.  On NFS that goes
 * for servers on other hosts as well, if its locks work.
 *
 * The file has two slots, 4 KiB apart, each with one record (its layout is in
 * state_record.h).  A change goes to the slot that does not hold the newest
 * record, with the next generation, and one fdatasync(); afterwards, off the
 * critical path, state_file_mirror() writes the same record to the other
 * slot, so that one rotten slot never hides a confirmed state.  Syncing does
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
 * Open the directory, making it if need be, and lock it.  Returns NULL if
 * another process holds the lock (call again later); ereport(ERROR)s if the
 * directory cannot be made or opened.  directory is relative to the current
 * directory (the data directory) or absolute.
 */
extern StateFile *state_file_open(const char *directory);

/*
 * Read the state.  Fills in *durable with what the core is to start from; the
 * status tells whether that is on disk already (STATE_VALID) or must be
 * written first (all others).  MISSING, DAMAGED, FOREIGN and COPIED give an
 * amnesiac's record; COPIED keeps a stored membership if node_count is 0.
 * note (of note_size bytes) gets one English sentence
 * about what was found unless STATE_VALID.  node_count, which may be 0, and
 * fingerprint are the setting's; they do not matter if a membership is stored.
 * Otherwise durable->membership is all zero.
 * ereport(ERROR)s if the file exists but cannot be read.
 */
extern StateFileStatus state_file_load(StateFile *file, int node_id,
									   int node_count, uint64 fingerprint,
									   bool declared_new, RaftDurable *durable,
									   char *note, size_t note_size);

/* By node ID, of the stored membership that was loaded or written last. */
extern const PeerName *state_file_addresses(const StateFile *file);

/*
 * The stored membership that state_file_load() would find; false if none.  For any
 * process: it takes no lock, changes nothing and reports no error.
 */
extern bool state_file_peek(const char *directory, int node_id, MemberList *list);

/*
 * Make the record durable; false and errno if that failed, in which case the
 * last confirmed record is still the one that a restart would find, or the
 * one that was just refused.  Checks first that the file is still the one in
 * the directory (it may have been deleted or replaced): errno is ESTALE then.
 *
 * "addresses", by node ID, is needed if a stored membership has other contents than
 * before.  Nothing is written while the node knows no cluster.
 */
extern bool state_file_write(StateFile *file, const RaftDurable *durable,
							 const PeerName *addresses);

/* Write the newest record to the other slot too; failure is harmless. */
extern void state_file_mirror(StateFile *file);

/*
 * Reserve room for the next member list; returns 0, or errno if there is none.  No I/O
 * but stat() once that is done.
 */
extern int	state_file_reserve(StateFile *file);

/* Does the directory still hold this very file?  Cheap; no I/O but stat(). */
extern bool state_file_in_place(const StateFile *file);

#endif							/* PG_LEADER_STATE_FILE_H */
