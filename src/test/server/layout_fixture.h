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
	{A_FILE, XLOGDIR "/dump.sql", "r"},
	{A_FILE, XLOGDIR "/000000010000000000000001.gz", "r"},
	{A_FILE, XLOGDIR "/archive/000000010000000000000001", "r"},
	{A_FILE, XLOGDIR "/archive_status/notes", "ruj"},
	{A_FILE, SPACE "/notes", "r"},
	{A_FILE, SPACE "/PG_14_202107181/5/2619", "rj"},
	{A_FILE, IN_SPACE "/notes", "ruj"},
	{A_FILE, IN_SPACE "/5/2619.saved", "ruj"},
	{A_FILE, "base/dump.sql", "ruj"},
	{A_FILE, "base/2024", "ruj"},
	{A_FILE, "base/" LEFT_PREFIX "1/1259", "ruj"},
	{A_FILE, "base/1/notes", "ruj"},
	{A_FILE, "base/1/77/notes", "ruj"},
	{A_FILE, "base/9/notes", "ruj"},
	{A_FILE, "base/pgsql_tmp/notes", "ruj"},
	{A_FILE, "global/pg_control.saved", "ruj"},
	{A_FILE, "pg_xact/0000.saved", "ruj"},
	{A_FILE, "pg_multixact/members/notes", "ruj"},
	{A_FILE, "pg_logical/snapshots/notes", "ruj"},
	{A_FILE, "pg_replslot/notes", "ruj"},
	{A_FILE, "base/pgsql_tmp_keep/notes", "ruj"},
	{A_FILE, "pg_tblspc/notes", "rujc"},
	{A_FILE, "pg_tblspc/old/notes", "ruj"},
	{A_MOUNT, XLOGDIR, ""},
	{A_MOUNT, SPACE, ""},
	{A_MOUNT, "pg_notify", ""},
	{A_MOUNT, "dumps", "j"},
	{A_MOUNT, "log/archive", "j"},
	{A_MOUNT, LEFT_PREFIX "slot.1/volume", "j"},
	{A_MOUNT, XLOGDIR "/archive", "r"},
	{A_MOUNT, "base/pgsql_tmp", "ruj"},
	{A_MOUNT, IN_SPACE "/pgsql_tmp", "ruj"},
	{A_MOUNT, "base/volume", "ruj"},
	{A_MOUNT, "base", "rujc"},
	{A_MOUNT, "base/1", "rujc"},
	{A_MOUNT, "global", "rujc"},
	{A_MOUNT, IN_SPACE, "rujc"},
	{A_MOUNT, XLOGDIR "/archive_status", "rujc"},
	{A_LINK, "pg_replslot", "ru"},
	{A_LINK, "base/9", "ru"},
	{A_LINK, "base/pgsql_tmp", "ruj"},
	{A_TABLESPACE, "second", ""},
	{A_TABLESPACE, SPACE "/second", "r"},
	{A_TABLESPACE, XLOGDIR "/fast", "r"},
	{A_TABLESPACE, "base/fast", "ruj"},
	{A_TABLESPACE, "pg_xact/fast", "ruj"},
	{AN_UNLOGGED_TABLE, "base/1/16500", ""},
	{AN_UNLOGGED_TABLE, IN_SPACE "/5/16500", ""},
	{A_FULL_VOLUME, "second", "ujc"},
	{A_TIGHT_VOLUME, "second", ""},
};

/* The layout that is being tried, or NULL. */
static const Layout *present_layout;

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
