/*-------------------------------------------------------------------------
 *
 * clone_room.h
 *		Measures what a clone needs, and what the volumes of this host have.
 *
 * For the server and for pg_leaderctl.  clone_command.h decides by these measurements.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLONE_ROOM_H
#define PG_LEADER_CLONE_ROOM_H

#include "common/clone_command.h"
#include "libpq-fe.h"

/*
 * A query for the source of a clone.  Each row has the OID of a tablespace, or 0 for all that is in the data
 * directory, the bytes that a base backup would copy of it, and the size of a WAL segment.  pg_tablespace_size()
 * would not do, since it includes temporary files and unlogged tables.  Files that are not part of the database are
 * left out, because a query cannot tell which of them are symbolic links, and too large a result would prevent a
 * clone that fits.  The query needs the same privileges as pg_rewind.
 */
#define CLONE_SIZES_QUERY \
	"WITH RECURSIVE files (space, path, isdir, size) AS (" \
	" SELECT 0::oid, unnest('{base,global,pg_commit_ts,pg_multixact,pg_xact}'::text[]), true, 0::bigint UNION ALL" \
	" SELECT CASE WHEN pg_tablespace_location(oid) LIKE '/%' THEN oid ELSE 0::oid END," \
	"  'pg_tblspc/' || oid || '/' || name, true, 0" \
	"  FROM pg_tablespace, pg_ls_dir('pg_tblspc/' || oid, true, false) AS name" \
	"  WHERE name ~ ('^PG_' || current_setting('server_version_num')::integer / 10000 || '_[0-9]+$') UNION ALL" \
	" SELECT space, path || '/' || name, file.isdir, file.size FROM files," \
	"  pg_ls_dir(CASE WHEN files.isdir THEN path END, true, false) AS name," \
	"  pg_stat_file(path || '/' || name, true) AS file WHERE name !~ '^(pgsql_tmp|t[0-9]+_)')" \
	" SELECT space, sum(bytes), pg_size_bytes(current_setting('wal_segment_size'))" \
	" FROM (SELECT space, sum(size) AS bytes FROM files WHERE NOT isdir" \
	"  GROUP BY space, regexp_replace(path, '(_[a-z]+)?([.][0-9]+)?$', '') HAVING NOT bool_or(path ~ '_init$'))" \
	" AS relations GROUP BY space ORDER BY space"

/* How much a clone would copy of a tablespace. */
typedef struct CloneSize
{
	Oid			oid;			/* InvalidOid: the data directory */
	uint64		bytes;
} CloneSize;

/* The answer to CLONE_SIZES_QUERY. */
typedef struct CloneSizes
{
	const CloneSize *items;
	int			count;			/* 0: the sizes are not known */
	uint64		segment_bytes;
} CloneSizes;

/* Converts the rows of CLONE_SIZES_QUERY, which may be NULL. */
extern CloneSizes clone_room_read_sizes(const PGresult *rows);

/*
 * Measures each place of a request, unless the sizes are not known.  A tablespace that the request lacks is not
 * counted.
 */
extern void clone_room_assess(CloneRequest *request, const CloneSizes *sizes);

/*
 * Returns the place for a directory into which a clone will write so many bytes, with the present state of its
 * volume.  If the directory does not exist yet, its nearest parent that does is measured.  If the file system
 * has compressed the old data in that directory, the bytes are reduced in the same proportion.
 */
extern ClonePlace clone_room_measure(const char *directory, uint64 bytes);

/* Returns whether the volume that was too full has the needed space by now. */
extern bool clone_room_has_appeared(const CloneShortage *shortage);

#endif							/* PG_LEADER_CLONE_ROOM_H */
