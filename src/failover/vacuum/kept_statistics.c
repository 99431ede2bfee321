/*-------------------------------------------------------------------------
 *
 * kept_statistics.c
 *		Finds out at a start whether this server still has the statistics that it had as a primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/controldata_utils.h"
#include "common/file_perm.h"
#include "common/server_files.h"
#include "failover/vacuum/kept_statistics.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"

/* Returns the path of the file that records that a renewal is owed, in a static buffer. */
static const char *
owed_path(void)
{
	static char path[MAXPGPATH];

	snprintf(path, sizeof(path), "%s/" STATE_RENEWAL_OWED_NAME, guc_state_directory);
	return path;
}

static void
record_owed(void)
{
	int			fd = open(owed_path(), O_WRONLY | O_CREAT | O_CLOEXEC, pg_file_create_mode);

	if (fd >= 0)
		close(fd);
}

/*
 * An exit callback of the postmaster that records whether a renewal is still owed.  The file may have to be
 * created now, because the state directory need not have existed at the start.  The shared state is read
 * without the lock, as all other processes have ended.
 */
static void
record_stop(int code, Datum argument)
{
	if (MyProcPid != PostmasterPid || code != 0)
		return;
	if (shared_state->renewal.is_finished)
		(void) unlink(owed_path());
	else
		record_owed();
}

void
kept_statistics_prepare(void)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);

	shared_state->renewal.is_upgraded = access(UNANALYZED_FILE, F_OK) == 0;
	if (is_sound && control->state == DB_SHUTDOWNED && !shared_state->renewal.is_upgraded &&
		access(owed_path(), F_OK) != 0 && errno == ENOENT)
		shared_state->renewal.kept_timeline = control->checkPointCopy.ThisTimeLineID;
	pfree(control);
	record_owed();
	on_shmem_exit(record_stop, (Datum) 0);
}
