/*-------------------------------------------------------------------------
 *
 * member_file.c
 *		The two files in the state directory that can hold the member list.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file_perm.h"
#include "common/server_files.h"
#include "state/member_file.h"
#include "state/state_io.h"

/*
 * The buffer for an encoded list.  It has one byte more than the longest list, to detect a file that is
 * too long.
 */
static uint8 list_image[MEMBER_LIST_MAX_SIZE + 1];

const char *
member_file_name(int number)
{
	return number == 0 ? STATE_MEMBERS_PREFIX "0" : STATE_MEMBERS_PREFIX "1";
}

bool
member_file_any_exists(int directory_fd)
{
	return faccessat(directory_fd, member_file_name(0), F_OK, 0) == 0 ||
		faccessat(directory_fd, member_file_name(1), F_OK, 0) == 0;
}

MemberFileStatus
member_file_read(int directory_fd, const StateRecord *record, MemberList *list)
{
	const char *name = member_file_name(record->list.number);
	struct stat found;
	ssize_t		length;
	int			fd;

	if (fstatat(directory_fd, name, &found, AT_SYMLINK_NOFOLLOW) != 0)
		return errno == ENOENT ? MEMBER_FILE_MISSING : MEMBER_FILE_UNREADABLE;
	if (!S_ISREG(found.st_mode))
		return MEMBER_FILE_DAMAGED;
	fd = openat(directory_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return MEMBER_FILE_UNREADABLE;
	length = read_bytes(fd, list_image, sizeof(list_image));
	close_fd(&fd);
	if (length < 0)
		return MEMBER_FILE_UNREADABLE;

	if (!member_list_decode(list_image, length, list) ||
		!state_record_adopt_list(record, member_list_checksum(list_image, length), &list->membership))
		return MEMBER_FILE_DAMAGED;
	return MEMBER_FILE_OK;
}

/*
 * Opens or creates a file to which the member list is to be written, and returns its descriptor, or
 * -1 with errno set.  A file that is not regular or not accessible is removed first.  An existing
 * file is not truncated, because a full disk might not give its blocks back.
 */
static int
open_for_writing(int directory_fd, const char *name)
{
	struct stat found;

	if (fstatat(directory_fd, name, &found, AT_SYMLINK_NOFOLLOW) == 0 &&
		(!S_ISREG(found.st_mode) || faccessat(directory_fd, name, R_OK | W_OK, 0) != 0) &&
		unlinkat(directory_fd, name, 0) != 0)
		return -1;
	return openat(directory_fd, name, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, pg_file_create_mode);
}

bool
member_file_reserve(int directory_fd, int number)
{
	struct stat used;
	struct stat spare;
	bool		is_written;
	int			fd;

	if (fstatat(directory_fd, member_file_name(1 - number), &used, AT_SYMLINK_NOFOLLOW) != 0)
		return false;
	if (fstatat(directory_fd, member_file_name(number), &spare, AT_SYMLINK_NOFOLLOW) == 0 &&
		S_ISREG(spare.st_mode) && spare.st_size >= used.st_size)
		return true;

	fd = open_for_writing(directory_fd, member_file_name(number));
	if (fd < 0)
		return false;
	memset(list_image, 0, sizeof(list_image));
	is_written = write_bytes(fd, list_image, Min(used.st_size, sizeof(list_image)), 0) && sync_fd(fd, fsync) &&
		sync_directory(directory_fd);

	/*
	 * Remove the file after a failure, or its size would pass for reserved
	 * space.  Some file systems report a lack of space only at the sync.
	 */
	if (!is_written)
	{
		int			save_errno = errno;

		(void) unlinkat(directory_fd, member_file_name(number), 0);
		errno = save_errno;
	}
	close_fd(&fd);
	return is_written;
}

bool
member_file_write(int directory_fd, const MemberList *list, StateListPlace *place)
{
	size_t		length = member_list_encode(list, list_image);
	bool		is_written;
	int			fd;

	place->checksum = member_list_checksum(list_image, length);
	fd = open_for_writing(directory_fd, member_file_name(place->number));
	if (fd < 0)
		return false;
	is_written = write_bytes(fd, list_image, length, 0) && ftruncate(fd, length) == 0 && sync_fd(fd, fsync);
	close_fd(&fd);
	return is_written && sync_directory(directory_fd);
}
