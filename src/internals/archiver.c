/*-------------------------------------------------------------------------
 *
 * archiver.c
 *		The archiver's statistics, and the library that it would call.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "fmgr.h"
#include "internals/archiver.h"
#include "pgstat.h"

#if PG_VERSION_NUM >= 160000
#include "archive/archive_module.h"
#endif

ArchiverCounts
archiver_read_counts(void)
{
	const PgStat_ArchiverStats *statistics;
	ArchiverCounts counts;

	pgstat_clear_snapshot();
	statistics = pgstat_fetch_stat_archiver();
	counts.archived = statistics->archived_count;
	counts.failed = statistics->failed_count;
	strlcpy(counts.last_archived, statistics->last_archived_wal, sizeof(counts.last_archived));
	strlcpy(counts.last_failed, statistics->last_failed_wal, sizeof(counts.last_failed));
	return counts;
}

bool
archiver_has_library(void)
{
	return XLogArchiveLibrary[0] != '\0';
}

/* Calls the functions of archive_library in the order in which the archiver does, but for a single file. */
bool
archiver_call_library(const char *name, const char *path)
{
	ArchiveModuleInit init = (ArchiveModuleInit)
	load_external_function(XLogArchiveLibrary, "_PG_archive_module_init", true, NULL);
	bool		is_archived;

#if PG_VERSION_NUM >= 160000
	const ArchiveModuleCallbacks *module = init();
	ArchiveModuleState state = {0};

	if (module->startup_cb != NULL)
		module->startup_cb(&state);
	is_archived = (module->check_configured_cb == NULL || module->check_configured_cb(&state)) &&
		module->archive_file_cb(&state, name, path);
	if (module->shutdown_cb != NULL)
		module->shutdown_cb(&state);
#else
	ArchiveModuleCallbacks module = {0};

	init(&module);
	is_archived = (module.check_configured_cb == NULL || module.check_configured_cb()) &&
		module.archive_file_cb(name, path);
	if (module.shutdown_cb != NULL)
		module.shutdown_cb();
#endif
	return is_archived;
}
