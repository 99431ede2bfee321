/*-------------------------------------------------------------------------
 *
 * rejoin_nodes.c
 *		The nodes from which a planned rejoin can take its data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/file_perm.h"
#include "config.h"
#include "failover/rejoin_nodes.h"
#include "storage/fd.h"

#define NODES_FILE		"rejoin_nodes"

static uint8 bytes[MEMBER_LIST_MAX_SIZE];

static void
make_path(char *path, const char *suffix)
{
	snprintf(path, MAXPGPATH, "%s/" NODES_FILE "%s", config_state_directory, suffix);
}

void
rejoin_nodes_save(const MemberList *list)
{
	char		path[MAXPGPATH];
	char		temporary[MAXPGPATH];
	ssize_t		length;
	int			fd;

	if (!roster_is_stored(&list->roster))
	{
		rejoin_nodes_remove();
		return;
	}
	make_path(path, "");
	make_path(temporary, ".tmp");
	length = (ssize_t) member_list_encode(list, bytes);
	errno = ENOSPC;				/* for a short write */
	fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, pg_file_create_mode);
	if (fd < 0 || write(fd, bytes, length) != length || close(fd) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", temporary)));
	(void) durable_rename(temporary, path, ERROR);
}

void
rejoin_nodes_remove(void)
{
	char		path[MAXPGPATH];

	make_path(path, "");
	if (unlink(path) != 0 && errno != ENOENT)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not remove file \"%s\": %m", path)));
}

const MemberList *
rejoin_nodes_load(void)
{
	static MemberList list;
	char		path[MAXPGPATH];
	ssize_t		length = -1;
	int			fd;

	make_path(path, "");
	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) >= 0)
	{
		length = read(fd, bytes, sizeof(bytes));
		close(fd);
	}
	if (length < 0 || !member_list_decode(bytes, length, &list))
		member_list_from_setting(&list, &config_peers, config_fingerprint);
	return &list;
}
