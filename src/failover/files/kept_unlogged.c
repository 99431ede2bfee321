/*-------------------------------------------------------------------------
 *
 * kept_unlogged.c
 *		Keeps unlogged relations across a clean stop of the primary, unless another node leads meanwhile.
 *
 * Runs in the postmaster, and in the startup process, which inherits its variables.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "common/atomic_file.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "common/string.h"
#include "failover/files/kept_unlogged.h"
#include "failover/files/unlogged_files.h"
#include "internals/redo_hook.h"
#include "internals/relation_buffers.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

/* The paths of the files that have links, in TopMemoryContext. */
static List *kept = NIL;

/* The counter from which unlogged pages got their positions, as it was at the shutdown. */
static XLogRecPtr kept_counter = InvalidXLogRecPtr;

/* ----------
 * The list and the links
 * ----------
 */

/* Returns the path of a file's link, in a static buffer. */
static const char *
link_of(const char *path)
{
	static char result[2 * MAXPGPATH];
	const char *name = strrchr(path, '/') + 1;

	snprintf(result, sizeof(result), "%.*s" KEPT_UNLOGGED_PREFIX "%s", (int) (name - path), path, name);
	return result;
}

/* Returns the first line of the list.  It has the use of checksums, because pg_checksums passes over the links. */
static char *
describe_checkpoint(const ControlFileData *control)
{
	return psprintf(UINT64_FORMAT " %u " UINT64_FORMAT " %u", control->system_identifier,
					control->checkPointCopy.ThisTimeLineID, control->checkPoint, control->data_checksum_version);
}

/* Syncs each directory that has some of the files.  A failure is reported at that level, and returns false. */
static bool
sync_directories(const List *paths, int level)
{
	char		synced[MAXPGPATH] = "";
	ListCell   *cell;

	foreach(cell, paths)
	{
		char		directory[MAXPGPATH];

		strlcpy(directory, lfirst(cell), sizeof(directory));
		*strrchr(directory, '/') = '\0';
		if (strcmp(directory, synced) == 0)
			continue;
		if ((access(directory, F_OK) == 0 || errno != ENOENT) && fsync_fname_ext(directory, true, false, level) != 0)
			return false;
		strlcpy(synced, directory, sizeof(synced));
	}
	return true;
}

/* Removes the links, and then the list.  After a failure the list stays, so that the next start tries again. */
static void
remove_links(const List *paths)
{
	bool		are_gone = true;
	ListCell   *cell;

	foreach(cell, paths)
	{
		const char *link_path = link_of(lfirst(cell));

		if (unlink(link_path) != 0 && errno != ENOENT)
		{
			ereport(WARNING,
					(errcode_for_file_access(),
					 errmsg("could not remove file \"%s\": %m", link_path)));
			are_gone = false;
		}
	}
	if (sync_directories(paths, WARNING) && are_gone)
		(void) unlink(KEPT_UNLOGGED_FILE);
}

/* Writes the list, and makes the links.  Returns NULL, or what has failed. */
static char *
make_links(const List *paths, const ControlFileData *control)
{
	StringInfoData text;
	const char *failed_step;
	ListCell   *cell;

	initStringInfo(&text);
	appendStringInfo(&text, "%s\n", describe_checkpoint(control));
	foreach(cell, paths)
	{
		appendStringInfo(&text, "%s\n", (char *) lfirst(cell));
	}
	if ((failed_step = atomic_file_write(KEPT_UNLOGGED_FILE, text.data, text.len, 0)) != NULL)
		return psprintf("Could not %s file \"%s\": %m.", failed_step, KEPT_UNLOGGED_FILE);
	pfree(text.data);
	foreach(cell, paths)
	{
		const char *path = lfirst(cell);

		if ((unlink(link_of(path)) != 0 && errno != ENOENT) || link(path, link_of(path)) != 0)
			return psprintf("Could not make a hard link to file \"%s\": %m.", path);
	}
	return sync_directories(paths, LOG) ? NULL : pstrdup("Could not sync their directories.");
}

/* Returns the paths in the list, if there is one, and tells whether it is complete and for this checkpoint. */
static List *
read_list(const ControlFileData *control, bool *is_current)
{
	FILE	   *file = AllocateFile(KEPT_UNLOGGED_FILE, "r");
	char		line[MAXPGPATH];
	List	   *paths = NIL;

	*is_current = false;
	if (file == NULL)
		return NIL;
	if (fgets(line, sizeof(line), file) != NULL)
		*is_current = strcmp(line, psprintf("%s\n", describe_checkpoint(control))) == 0;
	while (fgets(line, sizeof(line), file) != NULL)
	{
		if (pg_str_endswith(line, "\n") && strchr(line, '/') != NULL)
			paths = lappend(paths, pnstrdup(line, strlen(line) - 1));
		else
			*is_current = false;
	}
	*is_current &= !ferror(file);
	FreeFile(file);
	return paths;
}

static bool
have_links(const List *paths)
{
	ListCell   *cell;

	foreach(cell, paths)
	{
		if (access(link_of(lfirst(cell)), F_OK) != 0)
			return false;
	}
	return true;
}

/*
 * Renames the links to the files.  A failure ends the process, since only some relations would have their contents.
 * The next recovery then empties them all.
 */
static void
put_back(const List *paths)
{
	ListCell   *cell;

	foreach(cell, paths)
	{
		const char *path = lfirst(cell);

		if (rename(link_of(path), path) != 0)
			ereport(FATAL,
					(errcode_for_file_access(),
					 errmsg("could not rename file \"%s\" to \"%s\": %m", link_of(path), path)));
	}
	(void) sync_directories(paths, FATAL);

	/* A rename leaves the link if recovery had not removed the file yet. */
	remove_links(paths);
}

/* ----------
 * The startup process
 * ----------
 */

static void
give_up(void)
{
	if (kept == NIL)
		return;
	ereport(LOG,
			(errmsg("unlogged tables and sequences are reset, because the WAL goes on after this server's shutdown")));
	remove_links(kept);
	kept = NIL;
}

static void
restore(void)
{
	if (kept == NIL)
		return;

	/*
	 * Recovery has reset the counter.  GiST needs it to be beyond the
	 * positions in its pages, or a search may never end.  This can take a
	 * while, so it comes first: a restart meanwhile still finds the links.
	 */
	while (GetFakeLSNForUnloggedRel() < kept_counter)
		;
	put_back(kept);

	/* A process such as autoprewarm may just have read the empty files. */
	relation_buffers_forget(kept);
	kept = NIL;
	ereport(LOG,
			(errmsg("unlogged tables and sequences have kept their contents")));
}

void
kept_unlogged_install(void)
{
	Assert(!IsUnderPostmaster);
	redo_hook_at_start(give_up);
	redo_hook_at_promotion(restore);
}

/* ----------
 * The postmaster
 * ----------
 */

static bool
is_data_of_cluster(void)
{
	return access(TIMELINE_FILE, F_OK) == 0 || errno != ENOENT;
}

/* Returns the contents of pg_control, or NULL if its checksum is wrong. */
static ControlFileData *
read_control(void)
{
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);

	return is_sound ? control : NULL;
}

/*
 * Returns the paths of the files that an earlier recovery has left only as links, if these are still right.  Otherwise
 * removes any links.  In a state other than those of a standby, the files have been in use, or are all still there.
 */
static List *
take_over_links(const ControlFileData *control)
{
	bool		is_current;
	List	   *paths = read_list(control, &is_current);

	if (is_current && (control->state == DB_IN_ARCHIVE_RECOVERY || control->state == DB_SHUTDOWNED_IN_RECOVERY) &&
		have_links(paths))
		return paths;
	if (paths != NIL)
		remove_links(paths);
	return NIL;
}

/*
 * Makes links to the files of a server that has stopped cleanly, and returns their paths.  If that fails, a member
 * starts all the same, as it would after a crash, because the cluster may need it.
 */
static List *
keep_files(const ControlFileData *control)
{
	UnloggedFiles files = unlogged_files_find();
	const char *failure;

	/* After a major upgrade, a standby's data looks like the primary's. */
	if (files.paths == NIL || files.lacks_some)
		return NIL;
	failure = files.error != 0 ? psprintf("Could not read all databases: %s.", strerror(files.error)) :
		make_links(files.paths, control);
	if (failure == NULL)
		return files.paths;
	remove_links(files.paths);
	ereport(is_data_of_cluster() ? WARNING : FATAL,
			(errcode(ERRCODE_IO_ERROR),
			 errmsg("could not keep the contents of unlogged tables"),
			 errdetail("%s", failure)));
	return NIL;
}

/* An exit callback of the postmaster, which leaves data that no cluster has accepted as it was before the start. */
static void
give_back(int code, Datum argument)
{
	ControlFileData *control;
	List	   *paths;

	if (MyProcPid != PostmasterPid || is_data_of_cluster() || access(KEPT_UNLOGGED_FILE, F_OK) != 0 ||
		(control = read_control()) == NULL || (paths = take_over_links(control)) == NIL)
		return;
	put_back(paths);
	control->state = DB_SHUTDOWNED;
	control->minRecoveryPoint = InvalidXLogRecPtr;
	control->minRecoveryPointTLI = 0;
	update_controlfile(DataDir, control, true);
}

void
kept_unlogged_prepare(void)
{
	MemoryContext previous = MemoryContextSwitchTo(TopMemoryContext);
	const ControlFileData *control = read_control();

	if (control != NULL)
	{
		kept = take_over_links(control);
		if (control->state == DB_SHUTDOWNED && access(BACKUP_LABEL_FILE, F_OK) != 0)
			kept = keep_files(control);
		kept_counter = control->unloggedLSN;
	}
	MemoryContextSwitchTo(previous);
	if (kept != NIL)
		on_shmem_exit(give_back, (Datum) 0);
}
