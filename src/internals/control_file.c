/*-------------------------------------------------------------------------
 *
 * control_file.c
 *		The control file of the running server, and its copy in shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "common/controldata_utils.h"
#include "internals/control_file.h"
#include "internals/shmem_area.h"
#include "miscadmin.h"
#include "storage/lwlock.h"

/* ----------
 * The file
 * ----------
 */

ControlFileData
control_file_read(void)
{
	bool		is_sound;
	ControlFileData *file;
	ControlFileData control;

	LWLockAcquire(ControlFileLock, LW_SHARED);
	file = get_controlfile(DataDir, &is_sound);
	LWLockRelease(ControlFileLock);
	if (!is_sound)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("incorrect checksum in control file")));
	control = *file;
	pfree(file);
	return control;
}

typedef struct ControlField
{
	const char *name;
	size_t		offset;
	size_t		size;
} ControlField;

#define CONTROL_FIELD(field, name) \
	{name, offsetof(ControlFileData, field), sizeof(((ControlFileData *) NULL)->field)}

/*
 * The fields that say how the data files are to be read.  The two versions come first, because the places of
 * the other fields depend on them.
 */
static const ControlField data_format[] = {
	CONTROL_FIELD(pg_control_version, "the version of pg_control"),
	CONTROL_FIELD(catalog_version_no, "the catalog version"),
	CONTROL_FIELD(data_checksum_version, "the use of data checksums"),
#if PG_VERSION_NUM >= 180000
	CONTROL_FIELD(default_char_signedness, "the signedness of characters"),
#endif
	CONTROL_FIELD(maxAlign, "the alignment of data"),
	CONTROL_FIELD(floatFormat, "the format of floating-point numbers"),
	CONTROL_FIELD(float8ByVal, "the passing of float8 values"),
	CONTROL_FIELD(blcksz, "the block size"),
	CONTROL_FIELD(relseg_size, "the segment size of relations"),
#if PG_VERSION_NUM >= 190000
	CONTROL_FIELD(slru_pages_per_segment, "the segment size of transaction data"),
#endif
	CONTROL_FIELD(xlog_blcksz, "the block size of WAL"),
	CONTROL_FIELD(xlog_seg_size, "the segment size of WAL"),
	CONTROL_FIELD(nameDataLen, "the length of identifiers"),
	CONTROL_FIELD(indexMaxKeys, "the number of columns in an index"),
	CONTROL_FIELD(toast_max_chunk_size, "the size of TOAST chunks"),
	CONTROL_FIELD(loblksize, "the size of chunks of large objects")
};

const char *
control_file_compare_format(const ControlFileData *one, const ControlFileData *other)
{
	for (int i = 0; i < lengthof(data_format); i++)
	{
		const ControlField *field = &data_format[i];

		if (memcmp((const char *) one + field->offset, (const char *) other + field->offset, field->size) != 0)
			return field->name;
	}
	return NULL;
}

/* ----------
 * The copy in shared memory
 * ----------
 */

static ControlFileData *shared_copy = NULL;

/*
 * Reads the redo point without ever waiting.  GetOldestRestartPoint() takes ControlFileLock in shared mode, which
 * a process that already holds the lock in that mode gets at once.
 */
void
control_file_try_redo_point(XLogRecPtr *redo)
{
	TimeLineID	timeline;

	if (LWLockConditionalAcquire(ControlFileLock, LW_SHARED))
	{
		GetOldestRestartPoint(redo, &timeline);
		LWLockRelease(ControlFileLock);
	}
}

/*
 * PostgreSQL does not export its pointer to the copy of pg_control in shared memory, so this function looks the
 * copy up by its name.
 */
void
control_file_attach(void)
{
	shared_copy = shmem_area_find("Control File", sizeof(ControlFileData));
	if (shared_copy == NULL)
		elog(FATAL, "could not find the control file in shared memory");
}

DBState
control_file_shared_state(void)
{
	return shared_copy->state;
}

static int *
field_of(StandbyLimit limit)
{
	/* cppcheck-suppress constVariable; the caller writes through the result */
	int		   *const fields[LIMIT_NONE] = {
		[LIMIT_CONNECTIONS] = &shared_copy->MaxConnections,
		[LIMIT_WORKERS] = &shared_copy->max_worker_processes,
		[LIMIT_WAL_SENDERS] = &shared_copy->max_wal_senders,
		[LIMIT_PREPARED] = &shared_copy->max_prepared_xacts,
		[LIMIT_LOCKS] = &shared_copy->max_locks_per_xact
	};

	return fields[limit];
}

int
control_file_limit(StandbyLimit limit)
{
	return *field_of(limit);
}

void
control_file_set_limit(StandbyLimit limit, int value)
{
	*field_of(limit) = value;
}
