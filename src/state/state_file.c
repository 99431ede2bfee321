/*-------------------------------------------------------------------------
 *
 * state_file.c
 *		Keeps the node's durable state on disk: opens, locks, reads, writes.
 *
 * But for state_file_peek(), this runs in the ticker's child (state_process.h): every
 * call may wait for the disk.  Plain system calls, for the server's own
 * routines obey fsync and data_sync_retry, which have no say here: a vote that
 * was given must be remembered.
 *
 * What stays true:
 *
 *	1. A confirmed record is in a slot that is not written to until a later
 *	   one is confirmed in the other slot, except with the same bytes: a record
 *	   spans sectors, and whatever a crash leaves of a write is no danger.
 *	2. What a caller is told to be on disk is on disk.  That goes for a record
 *	   that was read, too: it may be known to the page cache alone, left there
 *	   by a former ticker whose fdatasync() failed or was never reached.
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
 * That finds no copy of the whole file system: a snapshot, a disk's image, a
 * clone of the machine.  Nor a file that is set back to its past in place, nor,
 * where the file system knows no birth time (0 is recorded then), a copy that
 * happens to get the number of the deleted original.  All these are found out
 * by their generation, if it is older than one that a peer has seen; and two
 * nodes with one id that run at once, by their sessions (wire/session.h).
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

/* Names within the state directory. */
#define STATE_TEMPORARY_NAME	"state.new"

struct StateFile
{
	char		directory[MAXPGPATH];
	char		path[MAXPGPATH];	/* of the state file, for messages */

	/*
	 * Both are locked, and not the state file: that is replaced by another at
	 * times, and a lock on the old one would not keep anybody from the new
	 * one.  The directory's lock is the one that counts, and the only one
	 * that pg_leader 0.1 knows.  But NFS tells no other host of it, only of
	 * locks on files that are open for writing.
	 */
	int			directory_fd;
	int			lock_fd;		/* an empty file; -1: it cannot be made */

	int			fd;				/* the file; -1: there was none */
	bool		replace;		/* the next record goes to a new file: there
								 * is none, or it is not to be relied on */

	StateOwner	owner;			/* set by state_file_load() */

	/* The rest is of use only while "replace" is false. */
	int			newest_slot;	/* holds the newest confirmed record */
	uint64		newest_generation;
	uint8		newest[STATE_RECORD_SIZE];	/* its bytes */
	bool		mirror_pending; /* the other slot holds something else */
	StateListPlace place;		/* of the list that it names */
	MemberList	list;			/* that list, if it is a stored one */
};

/* Give back what state_file_open() took; keeps errno. */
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
 * Is it this server's own, and closed to others?  Whoever may write to it
 * could take a vote back.  The rule is that for data directories: the group
 * may read.
 */
static bool
is_private(const struct stat *directory)
{
	return directory->st_uid == geteuid() &&
		(directory->st_mode & PG_MODE_MASK_GROUP) == 0;
}

/* False, with errno EWOULDBLOCK: another process has the lock. */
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
 * False only if another process has the lock: on a full disk, or a file system
 * without locks, the directory's has to do.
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

	/* Three descriptors stay open for the process's life. */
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
 * Make names durable: the file's in the directory, and the directory's in the
 * one above, for it may be new as well.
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
		/* One that may not be read is not of this server's making. */
		return errno == EACCES;
	}
	synced = sync_directory(parent_fd);
	close_fd(&parent_fd);
	return synced;
}

/* Open the file, if there is one. */
static void
open_existing(StateFile *file)
{
	struct stat found;

	/* Looked at first, for opening a special file may have effects. */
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

/* Returns the file's length, up to STATE_FILE_SIZE, or -1 with errno. */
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
 * Secure the newest record: make sure that the disk has it, and then that
 * it has it twice.  It goes to its own slot first: if only the page cache knew
 * of it, the other slot holds the last confirmed one.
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

/* Without its list, a record is of no use. */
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

/* A copy's list only tells whom to speak to.  The node begins anew, as if a peer had sent it. */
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

	/* What a crash left of a file that was never put in place. */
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
	 * An added node has got this file with its base backup.  It holds no vote
	 * of this node, and none in a cluster of this size.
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
			 * A birth that keeps the term and the silence.  The vote may be
			 * for a node that has another id now, and what was seen of others
			 * may be another's now; and who has lost its state does not
			 * regain it by a new name.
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
	struct stat held;

	/* A directory put in this one's place is not locked by us. */
	if (stat(file->directory, &in_path) != 0 ||
		fstat(file->directory_fd, &held) != 0 ||
		in_path.st_dev != held.st_dev || in_path.st_ino != held.st_ino)
		return false;

	/* If there was no file, there must still be none. */
	if (fstatat(file->directory_fd, STATE_FILE_NAME, &in_path,
				AT_SYMLINK_NOFOLLOW) != 0)
		return file->fd < 0 && errno == ENOENT;
	if (file->fd < 0)
		return false;

	/* The number of a file that is held open is not given to another. */
	return fstat(file->fd, &held) == 0 && held.st_nlink > 0 &&
		in_path.st_dev == held.st_dev && in_path.st_ino == held.st_ino;
}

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
 * Make a new file with the record in both slots and put it in the old one's
 * place.  It has its full size, all zeros written out, so that later changes
 * neither allocate blocks nor change its size.  While this fails, the next
 * record goes to a new file again.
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

	/* It is the file now, even if the directory cannot be synced. */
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
 * Overwrite the slot that does not hold the newest confirmed record.  That
 * slot stays the same one until a write to it is confirmed, so that repeated
 * failures never touch the confirmed record.
 */
static bool
change_in_place(StateFile *file, const StateRecord *record)
{
	uint8		bytes[STATE_RECORD_SIZE];
	int			slot = 1 - file->newest_slot;

	state_record_encode(record, bytes);

	/* Even if it fails, the slot's old contents are gone. */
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

/* The list goes to the file that the confirmed record does not name. */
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
	 * The other slot may name that file.  After a failed write it may even
	 * hold the record that a restart would choose.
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

	/* Nothing rests on the state of a node that knows no cluster. */
	if (file->owner.node_count == 0 && !membership_is_stored(membership))
		return true;

	/* A record that the next start would not choose is not durable. */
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
 * Not urgent, and never a danger: if it fails or is torn, the other slot
 * still has the same record.  It stays pending then, for the next call.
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
	/* Until the mirror is written, the other slot may name the spare file. */
	if (file->replace || file->mirror_pending || !membership_is_stored(&file->list.membership))
		return 0;
	return member_file_reserve(file->directory_fd, 1 - file->place.number) ? 0 : errno;
}
