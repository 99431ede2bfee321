/*-------------------------------------------------------------------------
 *
 * state_file.c
 *		Keeps the node's durable state on disk: opens, locks, reads, writes.
 *
 * Except for state_file_peek(), this code runs in the ticker's child process (state_process.h), because
 * every call may wait for the disk.  It uses plain system calls.  The server's own routines obey the
 * settings fsync and data_sync_retry, which must not apply here: a vote that was given must be
 * remembered.
 *
 * What stays true:
 *
 *	1. A confirmed record is in a slot that is not written to until a later
 *	   one is confirmed in the other slot, except with the same bytes: a record
 *	   spans sectors, and a write that a crash has torn must do no harm.
 *	2. What a caller is told to be on disk is on disk.  That goes for a record
 *	   that was read, too: it may be known to the page cache alone, left there
 *	   by a previous ticker whose fdatasync() failed or was never reached.
 *	   state_file_load() therefore writes it again before it returns it.
 *	3. Both slots of a file name the same node and file, and without a stored
 *	   membership the same cluster.  Whatever changes one of these makes a new file,
 *	   which takes the old one's place in one rename().
 *	4. A member list is durable before a record names it, and is overwritten only
 *	   when the disk has the confirmed record, which names the other list, in both
 *	   slots.
 *
 * A copy of the file must not vote: it would bring a vote into the cluster a
 * second time.  The record therefore holds the inode number and the birth
 * time of the file it was written to.  A copy has others; moving the file or
 * its directory within a file system keeps both.  The device number is not
 * among them, as it may change when the machine restarts.
 *
 * This check does not detect a copy of the whole file system, such as a snapshot, a disk image or a
 * cloned machine.  Nor does it detect a file that is overwritten in place with its old contents, or, on
 * a file system without birth times (0 is recorded then), a copy that happens to get the inode number
 * of the deleted original.  All these are detected by their generation, if it is older than one that a
 * peer has seen.  Two servers that run at once with one node ID are detected by their sessions
 * (wire/session.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* statx() */
#endif

#include "postgres.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/atomic_file.h"
#include "common/file_perm.h"
#include "common/server_files.h"
#include "port/file_identity.h"
#include "state/member_file.h"
#include "state/state_file.h"
#include "state/state_io.h"
#include "storage/fd.h"
#include "utils/memutils.h"

/* The name under which a new state file is written, before it is renamed into place. */
#define STATE_TEMPORARY_NAME	"state.new"

struct StateFile
{
	char		directory[MAXPGPATH];
	char		path[MAXPGPATH];	/* of the state file, for messages */

	/*
	 * The directory and a lock file are locked, but not the state file: the
	 * state file is sometimes replaced, and a lock on the old file would not
	 * protect the new one.  The directory's lock is the essential one, and
	 * the only one that pg_leader 0.1 knows.  The lock file is for NFS, which
	 * shows other hosts only the locks on files that are open for writing.
	 */
	int			directory_fd;
	int			lock_fd;		/* the empty lock file; -1 if it cannot be
								 * created */

	int			fd;				/* the state file; -1 if there was none */
	bool		replace;		/* the next record goes to a new file, because
								 * there is no file or it cannot be trusted */

	StateOwner	owner;			/* set by state_file_load() */

	/* The remaining fields are valid only while "replace" is false. */
	int			newest_slot;	/* holds the newest confirmed record */
	uint64		newest_generation;
	uint8		newest[STATE_RECORD_SIZE];	/* that record, encoded */
	bool		mirror_pending; /* the other slot does not have that record
								 * yet */
	StateListPlace place;		/* the member file that the record names */
	MemberList	list;			/* that file's list, if a membership is stored */
};

/*
 * Closes the descriptors and frees the memory that state_file_open() has acquired, without changing
 * errno.
 */
static void
discard(StateFile *file)
{
	int			save_errno = errno;

	close_fd(&file->fd);
	close_fd(&file->lock_fd);
	close_fd(&file->directory_fd);
	ReleaseExternalFD();
	ReleaseExternalFD();
	ReleaseExternalFD();
	pfree(file);
	errno = save_errno;
}

/*
 * Returns true if the directory belongs to the server's user and no other user may write to it.  A user
 * with write access could undo a vote.  As with data directories, the group may read.
 */
static bool
is_private(const struct stat *directory)
{
	return directory->st_uid == geteuid() &&
		(directory->st_mode & PG_MODE_MASK_GROUP) == 0;
}

/*
 * Takes an exclusive lock on the file without waiting.  Returns false and sets errno on failure;
 * EWOULDBLOCK means that another process holds the lock.
 */
static bool
take_lock(int fd)
{
	int			result;

	do
	{
		result = flock(fd, LOCK_EX | LOCK_NB);
	} while (result != 0 && errno == EINTR);
	return result == 0;
}

/*
 * Creates and locks the lock file, whose lock other hosts see on NFS.  Returns false only if another
 * process holds that lock.  On a full disk, or a file system without such locks, the directory's lock
 * has to suffice.
 */
static bool
lock_for_other_hosts(StateFile *file)
{
	file->lock_fd = openat(file->directory_fd, STATE_LOCK_NAME,
						   O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
						   pg_file_create_mode);
	return file->lock_fd < 0 || take_lock(file->lock_fd) ||
		errno != EWOULDBLOCK;
}

StateFile *
state_file_open(const char *directory)
{
	const size_t longest = MAXPGPATH - sizeof("/" STATE_TEMPORARY_NAME);
	StateFile  *file;
	struct stat found;

	if (strlen(directory) > longest)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("path of the state directory is too long"),
				 errdetail("It has %zu bytes, and the limit is %zu.",
						   strlen(directory), longest)));

	file = MemoryContextAllocZero(TopMemoryContext, sizeof(*file));
	strlcpy(file->directory, directory, sizeof(file->directory));
	snprintf(file->path, sizeof(file->path), "%s/%s", directory, STATE_FILE_NAME);
	file->directory_fd = -1;
	file->lock_fd = -1;
	file->fd = -1;
	file->replace = true;

	/*
	 * The directory, the lock file and the state file stay open until the
	 * process exits.
	 */
	ReserveExternalFD();
	ReserveExternalFD();
	ReserveExternalFD();

	if (mkdir(directory, pg_dir_create_mode) != 0 && errno != EEXIST)
	{
		bool		no_parent = (errno == ENOENT);

		discard(file);
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create state directory \"%s\": %m",
						directory),
				 no_parent ? errhint("The directory above it must exist.") : 0));
	}

	file->directory_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (file->directory_fd < 0)
	{
		discard(file);
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not open state directory \"%s\": %m",
						directory)));
	}

	if (fstat(file->directory_fd, &found) != 0)
	{
		discard(file);
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not stat state directory \"%s\": %m",
						directory)));
	}
	if (!is_private(&found))
	{
		discard(file);
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("state directory \"%s\" has invalid ownership or permissions",
						directory),
				 errdetail("It must belong to the user that runs the server, "
						   "and its permissions should be u=rwx (0700) or u=rwx,g=rx (0750).")));
	}

	if (!take_lock(file->directory_fd) || !lock_for_other_hosts(file))
	{
		discard(file);
		if (errno == EWOULDBLOCK)
			return NULL;
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not lock state directory \"%s\": %m",
						directory)));
	}
	return file;
}

/*
 * Syncs the state directory, to make the state file's name durable, and then its parent, because the
 * state directory may be new as well.  Returns false and sets errno on failure.
 */
static bool
sync_directories(StateFile *file)
{
	int			parent_fd;
	bool		synced;

	if (!sync_directory(file->directory_fd))
		return false;

	parent_fd = openat(file->directory_fd, "..",
					   O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (parent_fd < 0)
	{
		/*
		 * If this server may not read the parent, it has not created the
		 * state directory there, so no sync is needed.
		 */
		return errno == EACCES;
	}
	synced = sync_directory(parent_fd);
	close_fd(&parent_fd);
	return synced;
}

/*
 * Opens the state file, or leaves file->fd at -1 if there is none.  Raises an error if the file exists
 * but is unusable.
 */
static void
open_existing(StateFile *file)
{
	struct stat found;

	/*
	 * Check the file's type first, because opening a special file may have
	 * side effects.
	 */
	if (fstatat(file->directory_fd, STATE_FILE_NAME, &found,
				AT_SYMLINK_NOFOLLOW) != 0)
	{
		if (errno == ENOENT)
			return;
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not stat state file \"%s\": %m", file->path)));
	}
	if (!S_ISREG(found.st_mode))
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("cannot use state file \"%s\"", file->path),
				 errdetail("It must be a regular file, not a directory, a symbolic link or a special file.")));

	file->fd = openat(file->directory_fd, STATE_FILE_NAME,
					  O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (file->fd < 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not open state file \"%s\": %m", file->path)));
}

/*
 * Reads the state file into "image", and decodes both slots, each of which holds a copy of the
 * state record.  Returns the file's length, up to STATE_FILE_SIZE, or -1 with errno set.
 */
static ssize_t
read_slots(const StateFile *file, uint8 *image, StateSlot *slots)
{
	ssize_t		length = read_bytes(file->fd, image, STATE_FILE_SIZE);

	for (int i = 0; i < STATE_SLOT_COUNT; i++)
	{
		ssize_t		offset = (ssize_t) i * STATE_SLOT_SPACING;

		state_record_decode(image + offset, Max(length - offset, 0), &slots[i]);
	}
	return length;
}

/*
 * Makes the newest record, which has just been read, durable, and then copies it to the other of
 * the file's two slots.  Raises an error if the first step fails.  The record is written to its own
 * slot first: if it was only in the page cache, the other slot holds the last confirmed record,
 * which must not be overwritten yet.
 */
static void
confirm_existing(StateFile *file)
{
	if (!write_bytes(file->fd, file->newest, STATE_RECORD_SIZE,
					 file->newest_slot * STATE_SLOT_SPACING) ||
		!sync_fd(file->fd, fsync) ||
		!sync_directories(file))
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not make state file \"%s\" durable: %m",
						file->path),
				 errdetail("A node whose state file is not safe on disk cannot take part in elections.")));

	file->replace = false;
	file->mirror_pending = true;
	state_file_mirror(file);
}

/*
 * Reads the member list that the record names, and completes the record's membership from it.  Returns
 * STATE_VALID, or STATE_DAMAGED with a sentence in "note", because a record is of no use without its
 * list.
 */
static StateFileStatus
load_list(StateFile *file, StateRecord *record, char *note, size_t note_size)
{
	const char *name = member_file_name(record->list.number);
	MemberFileStatus status = member_file_read(file->directory_fd, record, &file->list);

	if (status == MEMBER_FILE_UNREADABLE)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s/%s\": %m", file->directory, name)));
	if (status != MEMBER_FILE_OK)
	{
		snprintf(note, note_size, status == MEMBER_FILE_MISSING ?
				 "Membership file \"%s/%s\" does not exist." :
				 "Membership file \"%s/%s\" is damaged, or does not match the state file.",
				 file->directory, name);
		memset(&file->list, 0, sizeof(file->list));
		return STATE_DAMAGED;
	}
	file->place = record->list;
	record->durable.membership = file->list.membership;
	return STATE_VALID;
}

/*
 * Gives *durable the stored membership of a copied state file, if pg_leader.cluster is empty and
 * the file with that member list is readable.  The list only tells the node whom to contact.  The
 * node still starts without its state, as if a peer had sent it the list.
 */
static void
keep_copied_list(StateFile *file, StateRecord *record, RaftDurable *durable)
{
	char		ignored[1];

	if (file->owner.node_count == 0 && membership_is_stored(&record->durable.membership) &&
		load_list(file, record, ignored, sizeof(ignored)) == STATE_VALID)
		durable->membership = record->durable.membership;
}

StateFileStatus
state_file_load(StateFile *file, int node_id, int node_count,
				uint64 fingerprint, bool declared_new, RaftDurable *durable,
				char *note, size_t note_size)
{
	uint8		image[STATE_FILE_SIZE];
	StateSlot	slots[STATE_SLOT_COUNT];
	StateRecord *newest;
	StateFileStatus status;
	ssize_t		length;
	int			i;

	memset(slots, 0, sizeof(slots));
	for (i = 0; i < STATE_SLOT_COUNT; i++)
		slots[i].status = STATE_RECORD_SHORT;
	memset(durable, 0, sizeof(*durable));
	note[0] = '\0';

	close_fd(&file->fd);
	file->replace = true;
	file->owner.path = file->path;
	file->owner.node_id = node_id;
	file->owner.node_count = node_count;
	file->owner.fingerprint = fingerprint;
	memset(&file->list, 0, sizeof(file->list));
	memset(&file->place, 0, sizeof(file->place));

	/* Remove a temporary file that a crash may have left before the rename. */
	if (unlinkat(file->directory_fd, STATE_TEMPORARY_NAME, 0) != 0 &&
		errno != ENOENT)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not remove file \"%s/%s\": %m",
						file->directory, STATE_TEMPORARY_NAME)));

	open_existing(file);
	if (file->fd < 0)
	{
		bool		had_list = member_file_any_exists(file->directory_fd);

		if (!declared_new || node_count == 0 || had_list)
		{
			snprintf(note, note_size, node_count == 0 || had_list ?
					 "State file \"%s\" does not exist." :
					 "State file \"%s\" does not exist, and pg_leader.initial_state is not \"new\".",
					 file->path);
			state_verdict_make_amnesiac(&file->owner, slots, durable);
			return STATE_MISSING;
		}
		snprintf(note, note_size,
				 "State file \"%s\" does not exist, and the node is declared new.",
				 file->path);
		state_verdict_make_new(durable);
		return STATE_BORN;
	}

	if (!file_identity_read(file->fd, &file->owner.identity))
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not stat state file \"%s\": %m", file->path)));
	length = read_slots(file, image, slots);
	if (length < 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read state file \"%s\": %m", file->path)));

	status = state_verdict_judge(&file->owner, slots, length, &file->newest_slot, note, note_size);
	newest = &slots[file->newest_slot].record;
	if (status == STATE_VALID && membership_is_stored(&newest->durable.membership))
		status = load_list(file, newest, note, note_size);

	/*
	 * A node that is declared new, and that finds another node's record of a
	 * cluster too small to include its ID, has been added to that cluster,
	 * and has got this file with its base backup.  The file holds no vote of
	 * this node, and none in a cluster of the present size, so the node
	 * counts as new.
	 */
	if (status == STATE_FOREIGN && declared_new && node_count > 0 &&
		!membership_is_stored(&newest->durable.membership) && newest->node_count <= node_id)
	{
		state_verdict_make_new(durable);
		return STATE_BORN;
	}
	switch (status)
	{
		case STATE_VALID:
			*durable = newest->durable;
			memcpy(file->newest,
				   image + file->newest_slot * STATE_SLOT_SPACING,
				   STATE_RECORD_SIZE);
			file->newest_generation = durable->generation;
			confirm_existing(file);
			break;

		case STATE_REBORN:
		case STATE_SHRUNK:

			/*
			 * The cluster's name or size has changed, so the node starts as a
			 * new one, but keeps its term and its promise not to vote.  Node
			 * IDs may now mean other nodes, so the vote and the serial
			 * numbers seen of the peers' records (generations) are void.  A
			 * node that has lost its state does not regain it by this change.
			 */
			*durable = newest->durable;
			memset(durable->peer_generation, 0,
				   sizeof(durable->peer_generation));
			durable->vote = RAFT_VOTE_SPOILED;
			durable->generation++;
			if (durable->standing != RAFT_AMNESIAC)
				durable->standing = RAFT_NEW;
			break;

		default:
			state_verdict_make_amnesiac(&file->owner, slots, durable);
			if (status == STATE_COPIED)
				keep_copied_list(file, newest, durable);
			break;
	}
	return status;
}

const PeerName *
state_file_addresses(const StateFile *file)
{
	return file->list.addresses;
}

bool
state_file_peek(const char *directory, int node_id, MemberList *list)
{
	static StateFile file;
	uint8		image[STATE_FILE_SIZE];
	StateSlot	slots[STATE_SLOT_COUNT];
	struct stat found;
	char		note[1];
	int			slot = 0;
	bool		is_found = false;

	file.owner.path = file.path;
	file.owner.node_id = node_id;
	file.fd = -1;
	file.directory_fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (file.directory_fd < 0)
		return false;
	if (fstat(file.directory_fd, &found) == 0 && is_private(&found) &&
		fstatat(file.directory_fd, STATE_FILE_NAME, &found, AT_SYMLINK_NOFOLLOW) == 0 &&
		S_ISREG(found.st_mode))
		file.fd = openat(file.directory_fd, STATE_FILE_NAME, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (file.fd >= 0 && file_identity_read(file.fd, &file.owner.identity))
	{
		ssize_t		length = read_slots(&file, image, slots);

		/* With a node count of 0, only a record with a membership is valid. */
		is_found = length >= 0 &&
			state_verdict_judge(&file.owner, slots, length, &slot, note, sizeof(note)) == STATE_VALID &&
			member_file_read(file.directory_fd, &slots[slot].record, list) == MEMBER_FILE_OK;
	}
	close_fd(&file.fd);
	close_fd(&file.directory_fd);
	return is_found;
}

bool
state_file_in_place(const StateFile *file)
{
	struct stat in_path;
	struct stat opened;

	/*
	 * If the directory was replaced, this process does not hold the lock of
	 * the new one.
	 */
	if (stat(file->directory, &in_path) != 0 ||
		fstat(file->directory_fd, &opened) != 0 ||
		in_path.st_dev != opened.st_dev || in_path.st_ino != opened.st_ino)
		return false;

	/* If there was no file, there must still be none. */
	if (fstatat(file->directory_fd, STATE_FILE_NAME, &in_path,
				AT_SYMLINK_NOFOLLOW) != 0)
		return file->fd < 0 && errno == ENOENT;
	if (file->fd < 0)
		return false;

	/*
	 * Comparing inode numbers is enough, because the number of an open file
	 * is not reused.
	 */
	return fstat(file->fd, &opened) == 0 && opened.st_nlink > 0 &&
		in_path.st_dev == opened.st_dev && in_path.st_ino == opened.st_ino;
}

/*
 * Builds the record to be written from the Raft state in *durable, this node's ID, and the identity
 * of the file.
 */
static void
fill_record(const StateFile *file, const RaftDurable *durable,
			StateRecord *record)
{
	bool		is_stored = membership_is_stored(&durable->membership);

	memset(record, 0, sizeof(*record));
	record->node_id = file->owner.node_id;
	record->node_count = is_stored ? durable->membership.count : file->owner.node_count;
	record->fingerprint = is_stored ? durable->membership.cluster_id : file->owner.fingerprint;
	if (is_stored)
		record->list = file->place;
	record->inode = file->owner.identity.inode;
	record->birth_ns = file->owner.identity.birth_ns;
	record->durable = *durable;
}

/*
 * Creates a new state file with the record in both slots, and renames it over the old one.  Returns
 * false and sets errno on failure, in which case the next record goes to a new file again.  The file is
 * written in its full size, zeros included, so that later changes neither allocate blocks nor change
 * its size.
 */
static bool
replace_file(StateFile *file, StateRecord *record)
{
	uint8		image[STATE_FILE_SIZE];
	AtomicFile	next;
	const char *failed;
	int			i;

	if (atomic_file_begin_at(&next, file->directory_fd, STATE_FILE_NAME, STATE_TEMPORARY_NAME,
							 ATOMIC_FILE_ALWAYS_SYNC) != NULL)
		return false;
	if (!file_identity_read(next.fd, &file->owner.identity))
	{
		atomic_file_cancel(&next);
		return false;
	}
	record->inode = file->owner.identity.inode;
	record->birth_ns = file->owner.identity.birth_ns;
	memset(image, 0, sizeof(image));
	for (i = 0; i < STATE_SLOT_COUNT; i++)
		state_record_encode(record, image + i * STATE_SLOT_SPACING);

	pgstat_report_wait_start(PG_WAIT_EXTENSION);
	failed = atomic_file_install(&next, image, sizeof(image));
	pgstat_report_wait_end();
	if (failed != NULL)
		return false;

	/*
	 * The rename is done, so switch to the new file even if the directory
	 * cannot be synced.
	 */
	close_fd(&file->fd);
	file->fd = next.fd;
	if (!sync_directories(file))
		return false;

	memcpy(file->newest, image, STATE_RECORD_SIZE);
	file->newest_slot = 0;
	file->newest_generation = record->durable.generation;
	file->mirror_pending = false;
	file->replace = false;
	return true;
}

/*
 * Writes the record to that one of the file's two slots which does not hold the newest record known
 * to be durable, and syncs it.  Returns false and sets errno on failure.  The same slot is used
 * until a write to it succeeds, so repeated failures never touch the durable record.
 */
static bool
change_in_place(StateFile *file, const StateRecord *record)
{
	uint8		bytes[STATE_RECORD_SIZE];
	int			slot = 1 - file->newest_slot;

	state_record_encode(record, bytes);

	/*
	 * Even a failed write destroys the slot's old contents, so the newest
	 * record has to be copied there later in any case.
	 */
	file->mirror_pending = true;
	if (!write_bytes(file->fd, bytes, sizeof(bytes),
					 slot * STATE_SLOT_SPACING) ||
		!sync_fd(file->fd, fdatasync))
		return false;

	memcpy(file->newest, bytes, sizeof(bytes));
	file->newest_slot = slot;
	file->newest_generation = record->durable.generation;
	return true;
}

static bool
write_record(StateFile *file, StateRecord *record)
{
	return file->replace ? replace_file(file, record) : change_in_place(file, record);
}

/*
 * Writes a changed member list, and then the record that names it.  Returns false on failure.
 * There are two files for the list, and it goes to the one that the last durable record does not
 * name.
 */
static bool
write_list_and_record(StateFile *file, StateRecord *record, const PeerName *addresses)
{
	static MemberList list;

	if (addresses == NULL)
		elog(ERROR, "changed membership has no addresses");
	memset(&list, 0, sizeof(list));
	list.membership = record->durable.membership;
	memcpy(list.addresses, addresses, list.membership.count * sizeof(PeerName));

	/*
	 * First put the last durable record into both slots of the state file.
	 * The other slot may name the member file that is about to be
	 * overwritten, and after a failed write it may even hold the record that
	 * a restart would choose.
	 */
	state_file_mirror(file);
	if (!file->replace && file->mirror_pending)
		return false;

	record->list.number = membership_is_stored(&file->list.membership) ? 1 - file->place.number : 0;
	if (!member_file_write(file->directory_fd, &list, &record->list) || !write_record(file, record))
		return false;
	file->place = record->list;
	file->list = list;
	return true;
}

bool
state_file_write(StateFile *file, const RaftDurable *durable, const PeerName *addresses)
{
	const RaftMembership *membership = &durable->membership;
	const RaftMembership *on_disk = &file->list.membership;
	StateRecord record;

	/*
	 * A node that knows no cluster has given no vote or promise, so there is
	 * nothing to store.
	 */
	if (file->owner.node_count == 0 && !membership_is_stored(membership))
		return true;

	/*
	 * Refuse a record that the next start would not choose, as it would not
	 * really be durable.
	 */
	fill_record(file, durable, &record);
	if (!state_record_is_valid(&record))
		elog(ERROR, "state record is out of range");
	if (!file->replace && durable->generation <= file->newest_generation)
		elog(ERROR, "state record's generation " UINT64_FORMAT " does not follow " UINT64_FORMAT,
			 durable->generation, file->newest_generation);

	if (!state_file_in_place(file))
	{
		errno = ESTALE;
		return false;
	}
	if (membership_is_stored(membership) &&
		(membership->cluster_id != on_disk->cluster_id ||
		 !membership_same_contents(&membership->stamp, &on_disk->stamp)))
		return write_list_and_record(file, &record, addresses);
	return write_record(file, &record);
}

/*
 * Copies the newest record to the other of the state file's two slots, if that is still pending.  A
 * failed or torn write does no harm, because the first slot has the same record.  The copy then
 * stays pending for the next call.
 */
void
state_file_mirror(StateFile *file)
{
	if (file->replace || !file->mirror_pending)
		return;
	if (write_bytes(file->fd, file->newest, STATE_RECORD_SIZE,
					(1 - file->newest_slot) * STATE_SLOT_SPACING) &&
		sync_fd(file->fd, fdatasync))
		file->mirror_pending = false;
}

int
state_file_reserve(StateFile *file)
{
	/*
	 * Until the newest record is in both slots of the state file, the older
	 * slot may still name the spare file for the member list.
	 */
	if (file->replace || file->mirror_pending || !membership_is_stored(&file->list.membership))
		return 0;
	return member_file_reserve(file->directory_fd, 1 - file->place.number) ? 0 : errno;
}
