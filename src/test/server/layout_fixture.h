/*-------------------------------------------------------------------------
 *
 * layout_fixture.h
 *		The one table of layouts against which all ways to replace a database are run.
 *
 * test_rejoin_files.c runs it against a rewind, and against the clone of a rejoin or of "reinit".  ctl/test_layouts.c
 * runs it against "join" and "upgrade".  Each of them has to refuse a layout before it changes a file, or else keep all
 * that is foreign.  Every server has one tablespace, at SPACE, and all its directories share one volume.
 *
 * For one source file of a program only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef LAYOUT_FIXTURE_H
#define LAYOUT_FIXTURE_H

#include <sys/statvfs.h>

#include "catalog/catversion.h"
#include "common/database_names.h"
#include "common/relpath.h"

#define SPACE			"space" /* a tablespace's place, which is no part of
								 * it */
#define IN_SPACE		SPACE "/" TABLESPACE_VERSION_DIRECTORY

/* The bytes that the source reports for its data directory, its two tablespaces, and a WAL segment. */
#define DATA_BYTES		1000
#define SPACE_BYTES		2000
#define SECOND_BYTES	4000
#define SEGMENT_BYTES	500

/* A clone needs all of that, with two segments, and 2% more. */
#define NEEDED_BYTES	8160

typedef enum Thing
{
	A_FILE,
	A_MOUNT,
	A_LINK,
	A_TABLESPACE,
	AN_UNLOGGED_TABLE,			/* the path is that of its main fork */
	A_FULL_VOLUME,				/* a tablespace that fits beside the other
								 * only with the reserved blocks */
	A_TIGHT_VOLUME				/* one that just fits */
} Thing;

typedef struct Layout
{
	Thing		thing;
	const char *path;
	const char *refused_by;		/* rewind, upgrade, join, and the clone of a
								 * rejoin or of "reinit" */
} Layout;

static const Layout layouts[] = {
	{A_FILE, "notes", ""},
	{A_FILE, "backup_label.saved", ""},
	{A_FILE, "pgsql_tmp_keep/notes", ""},
	{A_FILE, "pg_notify/notes", ""},
	{A_FILE, XLOGDIR "/dump.sql", "rewind"},
	{A_FILE, XLOGDIR "/000000010000000000000001.gz", "rewind"},
	{A_FILE, XLOGDIR "/archive/000000010000000000000001", "rewind"},
	{A_FILE, XLOGDIR "/archive_status/notes", "rewind, upgrade, join"},
	{A_FILE, SPACE "/notes", "rewind"},
	{A_FILE, SPACE "/PG_14_202107181/5/2619", "rewind, join"},
	{A_FILE, IN_SPACE "/notes", "rewind, upgrade, join"},
	{A_FILE, IN_SPACE "/5/2619.saved", "rewind, upgrade, join"},
	{A_FILE, "base/dump.sql", "rewind, upgrade, join"},
	{A_FILE, "base/2024", "rewind, upgrade, join"},
	{A_FILE, "base/" LEFT_PREFIX "1/1259", "rewind, upgrade, join"},
	{A_FILE, "base/1/notes", "rewind, upgrade, join"},
	{A_FILE, "base/1/77/notes", "rewind, upgrade, join"},
	{A_FILE, "base/9/notes", "rewind, upgrade, join"},
	{A_FILE, "base/pgsql_tmp/notes", "rewind, upgrade, join"},
	{A_FILE, "global/pg_control.saved", "rewind, upgrade, join"},
	{A_FILE, "pg_xact/0000.saved", "rewind, upgrade, join"},
	{A_FILE, "pg_multixact/members/notes", "rewind, upgrade, join"},
	{A_FILE, "pg_logical/snapshots/notes", "rewind, upgrade, join"},
	{A_FILE, "pg_replslot/notes", "rewind, upgrade, join"},
	{A_FILE, "base/pgsql_tmp_keep/notes", "rewind, upgrade, join"},
	{A_FILE, "pg_tblspc/notes", "rewind, upgrade, join, clone"},
	{A_FILE, "pg_tblspc/old/notes", "rewind, upgrade, join"},
	{A_MOUNT, XLOGDIR, ""},
	{A_MOUNT, SPACE, ""},
	{A_MOUNT, "pg_notify", ""},
	{A_MOUNT, "dumps", "join"},
	{A_MOUNT, "log/archive", "join"},
	{A_MOUNT, LEFT_PREFIX "slot.1/volume", "join"},
	{A_MOUNT, XLOGDIR "/archive", "rewind"},
	{A_MOUNT, "base/pgsql_tmp", "rewind, upgrade, join"},
	{A_MOUNT, IN_SPACE "/pgsql_tmp", "rewind, upgrade, join"},
	{A_MOUNT, "base/volume", "rewind, upgrade, join"},
	{A_MOUNT, "base", "rewind, upgrade, join, clone"},
	{A_MOUNT, "base/1", "rewind, upgrade, join, clone"},
	{A_MOUNT, "global", "rewind, upgrade, join, clone"},
	{A_MOUNT, IN_SPACE, "rewind, upgrade, join, clone"},
	{A_MOUNT, XLOGDIR "/archive_status", "rewind, upgrade, join, clone"},
	{A_LINK, "pg_replslot", "rewind, upgrade"},
	{A_LINK, "base/9", "rewind, upgrade"},
	{A_LINK, "base/pgsql_tmp", "rewind, upgrade, join"},
	{A_TABLESPACE, "second", ""},
	{A_TABLESPACE, SPACE "/second", "rewind"},
	{A_TABLESPACE, XLOGDIR "/fast", "rewind"},
	{A_TABLESPACE, "base/fast", "rewind, upgrade, join"},
	{A_TABLESPACE, "pg_xact/fast", "rewind, upgrade, join"},
	{AN_UNLOGGED_TABLE, "base/1/16500", ""},
	{AN_UNLOGGED_TABLE, IN_SPACE "/5/16500", ""},
	{A_FULL_VOLUME, "second", "upgrade, join, clone"},
	{A_TIGHT_VOLUME, "second", ""},
};

/* The layout that is being tried, or NULL. */
static const Layout *present_layout;

static bool
is_refused_by(const Layout *layout, const char *way)
{
	return strstr(layout->refused_by, way) != NULL;
}

static bool
has_second_tablespace(const Layout *layout)
{
	return layout->thing == A_TABLESPACE || layout->thing == A_FULL_VOLUME || layout->thing == A_TIGHT_VOLUME;
}

/* For the whole program. */
int
statvfs(const char *path, struct statvfs *space)
{
	Thing		thing = present_layout != NULL ? present_layout->thing : A_FILE;

	memset(space, 0, sizeof(*space));
	space->f_frsize = 1;
	space->f_blocks = 100 * NEEDED_BYTES;
	space->f_bfree = 10 * NEEDED_BYTES;
	space->f_bavail = thing == A_FULL_VOLUME ? NEEDED_BYTES - 1 :
		thing == A_TIGHT_VOLUME ? NEEDED_BYTES : space->f_bfree;
	return 0;
}

#endif							/* LAYOUT_FIXTURE_H */
