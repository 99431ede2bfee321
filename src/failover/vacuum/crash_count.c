/*-------------------------------------------------------------------------
 *
 * crash_count.c
 *		Counts how often this server has crashed while the statistics of a table were being renewed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/file_perm.h"
#include "common/server_files.h"
#include "failover/vacuum/crash_count.h"
#include "guc_values.h"
#include "miscadmin.h"

/* One crash may have had another cause, so a table gets a second attempt. */
#define MOST_CRASHES	2

/* The table for which a crash is counted in advance, or InvalidOid, and the count that it had before. */
static Oid	counted_table = InvalidOid;
static off_t former_count;

/* Returns the path of the file that has a table's count, in a static buffer. */
static const char *
path_of(Oid table)
{
	static char path[MAXPGPATH];

	snprintf(path, sizeof(path), "%s/" STATE_RENEWAL_PREFIX "%u.%u", guc_state_directory, MyDatabaseId, table);
	return path;
}

bool
crash_count_begin(Oid table)
{
	int			fd = open(path_of(table), O_WRONLY | O_CREAT | O_CLOEXEC, pg_file_create_mode);

	if (fd < 0)
		return true;
	former_count = lseek(fd, 0, SEEK_END);
	if (former_count < MOST_CRASHES && ftruncate(fd, former_count + 1) == 0)
		counted_table = table;
	close(fd);
	return former_count < MOST_CRASHES;
}

void
crash_count_clear(Oid table)
{
	(void) unlink(path_of(table));
	counted_table = InvalidOid;
}

void
crash_count_withdraw(void)
{
	if (OidIsValid(counted_table) && (former_count == 0 || truncate(path_of(counted_table), former_count) != 0))
		crash_count_clear(counted_table);
}
