/*-------------------------------------------------------------------------
 *
 * test_rejoin_files.c
 *		Unit tests of how another database takes the place of a server's own.
 *
 * If this broke, a server that died in the middle of that could not start any more,
 * or would start with parts of two databases, or with another node's vote.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/database_walk.h"
#include "common/file_perm.h"
#include "common/file_utils.h"
#include "common/mount_point.h"
#include "common/relpath.h"
#include "error_fixture.h"
#include "failover/files/leftovers.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/files/tablespace_place.h"
#include "failover/rejoin/rejoin_tools.h"
#include "failover/wal/timelines.h"
#include "files_fixture.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "layout_fixture.h"
#include "storage/copydir.h"

#define CRASHES_MAX		200

bool		IsUnderPostmaster = false;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* Whether each rename has to follow the syncs on which it depends. */
static bool is_order_checked;

static void
assert_directory_synced(const char *path)
{
	if (*synced_digest(path) != digest_names(path))
		fail_msg("\"%s\" is not synced before the next step", path);
}

static void
check_order(const char *from, const char *to)
{
	if (strcmp(to, REJOIN_FORMER "/base") == 0)
		assert_directory_synced(".");
	if (strcmp(from, "global/1262") == 0)
		assert_directory_synced(REJOIN_FORMER);
	if (strcmp(to, REJOIN_COPY "/pg_tblspc/16385") == 0)
		assert_directory_synced(SPACE);

	/* The control file comes last, as it says which database is in place. */
	if (strcmp(to, XLOG_CONTROL_FILE) == 0)
	{
		assert_true(files_exist("base/1/1259") && files_exist("global/1262"));
		files_assert_synced();
	}
}

/* For the whole program.  The owner's permissions count, also for root. */
int
access(const char *path, int mode)
{
	struct stat found;

	if (stat(path, &found) != 0)
		return -1;
	if (((found.st_mode >> 6) & mode) == mode)
		return 0;
	errno = EACCES;
	return -1;
}

/* For the whole program. */
int
rename(const char *from, const char *to)
{
	take_step();
	if (is_order_checked)
		check_order(from, to);
	return (int) syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

int
MakePGDirectory(const char *directoryName)
{
	take_step();
	if (mkdir(directoryName, 0700) != 0)
		return -1;

	/* Its inode may have been another directory's. */
	files_sync_tree(directoryName);
	return 0;
}

#if PG_VERSION_NUM >= 160000
void
copy_file(const char *fromfile, const char *tofile)
#else
void
copy_file(char *fromfile, char *tofile)
#endif
{
	assert_false(files_exist(tofile));
	files_write(tofile, "half");
	take_step();
	files_write(tofile, files_read(fromfile));
}

/*
 * rmtree() calls this from PostgreSQL 16 on.  The one in libpgcommon shares an
 * object file with functions that the fixture replaces.
 */
PGFileType
get_dirent_type(const char *path, const struct dirent *de,
				bool look_through_symlinks, int elevel)
{
	struct stat status;

	if ((look_through_symlinks ? stat(path, &status) : lstat(path, &status)) != 0)
		return PGFILETYPE_ERROR;
	if (S_ISDIR(status.st_mode))
		return PGFILETYPE_DIR;
	return S_ISLNK(status.st_mode) ? PGFILETYPE_LNK : PGFILETYPE_REG;
}

/* A directory stands for a mount point if it has a file of this name. */
#define MOUNT_FLAG		"pgsql_tmp.mounted"

bool
mount_point_is(const char *path)
{
	return files_exist(psprintf("%s/" MOUNT_FLAG, path));
}

static void
make(const char *path, const char *text)
{
	for (char *place = pstrdup(path); (place = strchr(place + 1, '/')) != NULL;)
		(void) mkdir(pnstrdup(path, strlen(path) - strlen(place)), 0700);
	files_write(path, text);
}

static void
assert_text(const char *path, const char *text)
{
	const char *found = files_read(path);

	if (text == NULL ? found != NULL : found == NULL || strcmp(found, text) != 0)
		fail_msg("\"%s\" holds \"%s\" and not \"%s\"", path, found != NULL ? found : "(nothing)",
				 text != NULL ? text : "(nothing)");
}

/* A server's, with a tablespace; "directory" ends with a slash, or is empty. */
static void
make_database(const char *directory, const char *whose)
{
	static const char *const files[] = {
		"base/1/1259", "global/1262", XLOG_CONTROL_FILE, "pg_xact/0000", "backup_label",
		"PG_VERSION", TIMELINE_FILE
	};

	for (int i = 0; i < lengthof(files); i++)
		make(psprintf("%s%s", directory, files[i]), whose);
	(void) mkdir(psprintf("%spg_tblspc", directory), 0700);
}

static void
link_tablespace(const char *directory, const char *place)
{
	assert_int_equal(symlink(psprintf("%s/%s", DataDir, place),
							 psprintf("%spg_tblspc/16385", directory)), 0);
}

static void
make_server(void)
{
	files_begin();
	is_order_checked = false;
	make_database("", "old");
	make(IN_SPACE "/5/2619", "old");
	link_tablespace("", SPACE);
	make(XLOGDIR "/000000010000000000000001", "old");
	make("postgresql.conf", "own");
	make("pg_leader/state", "own");
	make("postmaster.pid", "own");
	assert_int_equal(mkdir("pg_notify", 0700), 0);
}

/* PostgreSQL can start its postmaster at any time. */
static void
assert_can_start(void)
{
	assert_non_null(files_read(XLOG_CONTROL_FILE));
	assert_non_null(files_read("PG_VERSION"));
	assert_text("postmaster.pid", "own");
	assert_true(files_exist("pg_notify"));
}

/*
 * One life after the other does the same, until one is not interrupted.  Then the plan
 * records the step, so all has to be on disk.
 */
static void
do_with_crashes(void (*action) (void), int steps)
{
	files_sync_tree(".");
	is_order_checked = true;
	while (crashes_after(steps, action))
	{
		assert_can_start();
		steps = steps * 2 + 1;
	}
	is_order_checked = false;
	assert_can_start();
	files_assert_synced();
}

static void
assert_database(const char *whose)
{
	assert_text("base/1/1259", whose);
	assert_text("global/1262", whose);
	assert_text(XLOG_CONTROL_FILE, whose);
	assert_text("pg_xact/0000", whose);
	assert_text(TIMELINE_FILE, whose);
	assert_text("pg_tblspc/16385/" TABLESPACE_VERSION_DIRECTORY "/5/2619", whose);
	assert_text(IN_SPACE "/5/2619", whose);
	assert_text("postgresql.conf", "own");
	assert_text("pg_leader/state", "own");
	assert_false(files_exist(REJOIN_FORMER));
	assert_false(files_exist(REJOIN_COPY));
	assert_false(files_exist(XLOGDIR "/" REJOIN_COPY));
	assert_false(files_exist(SPACE "/" REJOIN_COPY));
}

static void
prepare_copy(void)
{
	rejoin_files_prepare_copy(NIL);
}

static void
return_former(void)
{
	rejoin_files_return(REJOIN_FORMER);
}

static void
return_copy(void)
{
	rejoin_files_return(REJOIN_COPY);
}

static void
test_rewinding(void **state)
{
	for (int steps = 0; steps < CRASHES_MAX; steps += 1 + steps / 50)
	{
		make_server();
		do_with_crashes(rejoin_files_set_aside, steps);
		assert_text(REJOIN_FORMER "/base/1/1259", "old");
		assert_text(REJOIN_FORMER "/global/1262", "old");
		assert_text(REJOIN_FORMER "/" XLOG_CONTROL_FILE, "old");
		assert_text(REJOIN_FORMER "/" XLOGDIR "/000000010000000000000001", "old");
		assert_false(files_exist(REJOIN_FORMER "/postgresql.conf"));

		/* pg_rewind brings along what is the leader's own. */
		make_database(REJOIN_FORMER "/", "new");
		make(IN_SPACE "/5/2619", "new");
		make(REJOIN_FORMER "/postgresql.conf", "new");
		make(REJOIN_FORMER "/pg_leader/state", "new");
		do_with_crashes(return_former, steps);
		assert_database("new");
		assert_text(XLOGDIR "/000000010000000000000001", "old");
		files_end();
	}
}

static void
test_a_copy(void **state)
{
	for (int steps = 0; steps < CRASHES_MAX; steps += 1 + steps / 50)
	{
		char	   *wal;

		make_server();

		/* Perhaps pg_rewind has been tried before. */
		if (steps % 2 == 1)
			rejoin_files_set_aside();
		make(XLOGDIR "/lost+found/1", "foreign");
		make(SPACE "/PG_14_202107181/5/2619", "foreign");
		make(REJOIN_COPY "/base/1/1259", "half of it");
		make(SPACE "/" REJOIN_COPY "/half", "of it");
		make(XLOGDIR "/" REJOIN_COPY "/half", "of it");
		do_with_crashes(prepare_copy, steps);
		assert_false(files_exist(XLOGDIR "/" REJOIN_COPY));
		assert_false(files_exist(REJOIN_COPY));
		assert_false(files_exist(SPACE "/" REJOIN_COPY));

		make_database(REJOIN_COPY "/", "new");
		make(SPACE "/" REJOIN_COPY "/" TABLESPACE_VERSION_DIRECTORY "/5/2619", "new");
		link_tablespace(REJOIN_COPY "/", SPACE "/" REJOIN_COPY);
		make(REJOIN_COPY "/postgresql.conf", "new");
		wal = rejoin_files_copy_of_wal();
		make(psprintf("%s/000000050000000000000009", wal), "new");
		assert_int_equal(symlink(wal, REJOIN_COPY "/" XLOGDIR), 0);

		do_with_crashes(rejoin_files_clear, steps);
		do_with_crashes(return_copy, steps);
		assert_database("new");
		assert_text(XLOGDIR "/000000050000000000000009", "new");
		assert_text(XLOGDIR "/000000010000000000000001", NULL);
		assert_text(XLOGDIR "/lost+found/1", "foreign");
		assert_text(SPACE "/PG_14_202107181/5/2619", "foreign");
		files_end();
	}
}

/* A start repeats this step, although the replay before pg_rewind has changed the data since. */
static void
test_data_is_set_aside_only_once(void **state)
{
	make_server();
	rejoin_files_set_aside();
	make(REJOIN_FORMER "/" XLOG_CONTROL_FILE, "replayed");
	make("backup_label", "later");
	rejoin_files_set_aside();
	assert_text(REJOIN_FORMER "/" XLOG_CONTROL_FILE, "replayed");
	assert_text(REJOIN_FORMER "/backup_label", "old");
	assert_text("backup_label", NULL);
	files_end();
}

static void
test_no_part_of_the_database_is_left_behind(void **state)
{
	static const char *const parts[] = {
		"pg_commit_ts/0000", "pg_logical/replorigin_checkpoint", "pg_multixact/members/0000", "pg_replslot/app/state",
		"pg_serial/0000", "pg_snapshots/00000003-00000002-1", "pg_stat/pgstat.stat", "pg_subtrans/0000",
		"pg_twophase/000002F0", "pg_xact/0001", "backup_label", "tablespace_map", TIMELINE_FILE, OWNER_FILE
	};

	for (int is_rewind = 0; is_rewind <= 1; is_rewind++)
	{
		make_server();
		for (int i = 0; i < lengthof(parts); i++)
			make(parts[i], "old");
		if (is_rewind)
			rejoin_files_set_aside();
		else
			rejoin_files_clear();
		for (int i = 0; i < lengthof(parts); i++)
		{
			assert_text(parts[i], NULL);
			assert_text(psprintf(REJOIN_FORMER "/%s", parts[i]), is_rewind ? "old" : NULL);
		}
		files_end();
	}
}

static void
test_names_of_a_copy_are_synced(void **state)
{
	static const char *const written[] = {
		REJOIN_COPY, XLOGDIR "/" REJOIN_COPY, "volume/new/place/" REJOIN_COPY
	};

	make_server();
	assert_int_equal(mkdir("volume", 0700), 0);
	files_sync_tree(".");
	make_database(REJOIN_COPY "/", "new");
	link_tablespace(REJOIN_COPY "/", written[2]);
	for (int i = 0; i < lengthof(written); i++)
	{
		make(psprintf("%s/file", written[i]), "new");
		files_sync_tree(written[i]);
	}
	rejoin_files_sync_copy();
	files_assert_synced();
	files_end();
}

static void
test_places_of_tablespaces(void **state)
{
	make_server();
	rejoin_files_set_aside();
	assert_int_equal(list_length(rejoin_files_own_places()), 1);
	assert_string_equal(linitial(rejoin_files_own_places()), psprintf("%s/" SPACE, DataDir));

	/* The tables make room for a clone, which still finds the location. */
	do_with_crashes(rejoin_files_drop_former, 0);
	assert_false(files_exist(IN_SPACE));
	assert_int_equal(list_length(rejoin_files_own_places()), 1);
	files_end();
}

static List *
add_place(List *places, Oid oid, const char *path)
{
	TablespacePlace *place = palloc(sizeof(*place));

	place->oid = oid;
	place->path = pstrdup(path);
	return lappend(places, place);
}

static void
assert_place(List *places, int index, const char *expected)
{
	assert_string_equal(rejoin_files_place_of_copy(list_nth(places, index), places), expected);
}

static void
test_tablespaces_that_were_missed(void **state)
{
	List	   *places = add_place(add_place(add_place(NIL, 1, "missed"), 2, "taken"), 3, "absent");

	make_server();
	make("missed/" REJOIN_COPY "/half", "of it");
	make("taken/" TABLESPACE_VERSION_DIRECTORY "/5/2619", "another server's");
	rejoin_files_prepare_copy(places);
	assert_false(files_exist("missed/" REJOIN_COPY));
	assert_place(places, 0, "missed");
	assert_place(places, 1, tablespace_place_stand_in(2));
	assert_place(places, 2, tablespace_place_stand_in(3));
	files_end();
}

static void
test_tablespaces_are_paired_by_oid(void **state)
{
	char	   *own;
	List	   *places;

	make_server();
	own = psprintf("%s/" SPACE, DataDir);
	places = add_place(add_place(NIL, 16385, "elsewhere"), 2, own);
	assert_place(places, 0, own);
	assert_place(places, 1, tablespace_place_stand_in(2));

	/* The leader has dropped the one that is there. */
	assert_place(add_place(NIL, 2, own), 0, own);
	files_end();
}

static void
test_clone_leaves_a_stand_in_for_the_location(void **state)
{
	make_server();
	make(TABLESPACE_STAND_INS "/7/" TABLESPACE_VERSION_DIRECTORY "/5/7", "old");
	assert_int_equal(symlink(tablespace_place_stand_in(7), "pg_tblspc/7"), 0);
	assert_place(add_place(NIL, 7, "provided"), 0, tablespace_place_stand_in(7));
	assert_int_equal(mkdir("provided", 0700), 0);
	assert_place(add_place(NIL, 7, "provided"), 0, "provided");
	files_end();
}

/* pg_rewind would write to the leader's path, which may be another server's. */
static void
test_rewind_gets_the_missing_tablespaces(void **state)
{
	make_server();
	make("taken/" TABLESPACE_VERSION_DIRECTORY "/5/2619", "another server's");
	rejoin_files_set_aside();
	rejoin_files_add_tablespaces(add_place(add_place(NIL, 16385, "elsewhere"), 2, psprintf("%s/taken", DataDir)));
	assert_text(REJOIN_FORMER "/pg_tblspc/16385/" TABLESPACE_VERSION_DIRECTORY "/5/2619", "old");
	assert_true(files_exist(REJOIN_FORMER "/pg_tblspc/2/" TABLESPACE_VERSION_DIRECTORY));
	assert_text(REJOIN_FORMER "/pg_tblspc/2/" TABLESPACE_VERSION_DIRECTORY "/5/2619", NULL);
	files_end();
}

/* Nothing of a base backup may be written among the old files. */
static void
test_copy_lies_beside_the_old_data(void **state)
{
	const RejoinSource source = {.conninfo = "",.places = add_place(NIL, 16385, "/first")};
	RejoinCopy	copy = {.source = &source};
	CloneShortage shortage;
	char	   *line = "";

	make_server();
	guc_clone_max_rate_kb = 64;
	assert_true(rejoin_tools_prepare_copy(&copy, &shortage));
	guc_clone_max_rate_kb = 0;
	for (const char *const *argument = copy.command.arguments; *argument != NULL; argument++)
		line = psprintf("%s%s ", line, *argument);
	assert_non_null(strstr(line, psprintf("%s/" XLOGDIR "/" REJOIN_COPY " ", DataDir)));
	assert_non_null(strstr(line, psprintf("/first=%s/" SPACE "/" REJOIN_COPY " ", DataDir)));
	assert_non_null(strstr(line, psprintf("%s/" SPACE "=%s/" SPACE "/" REJOIN_COPY " ", DataDir, DataDir)));
	assert_non_null(strstr(line, "--max-rate=64"));
	assert_null(strstr(line, "--no-sync"));
	files_end();
}

static void
test_new_tablespaces_are_synced(void **state)
{
	make_server();
	assert_int_equal(mkdir("free", 0700), 0);
	files_sync_tree(".");
	tablespace_place_create(TABLESPACE_LINKS, 1, psprintf("%s/free", DataDir));
	tablespace_place_create(TABLESPACE_LINKS, 2, psprintf("%s/free", DataDir));
	files_assert_synced();
	assert_true(files_exist("free/" TABLESPACE_VERSION_DIRECTORY));
	assert_false(files_exist(TABLESPACE_STAND_INS "/1"));
	assert_true(files_exist(TABLESPACE_STAND_INS "/2/" TABLESPACE_VERSION_DIRECTORY));
	files_end();
}

/* ----------
 * Layouts
 * ----------
 */

/* Makes a server with that layout.  Returns the path of a file that has to outlast a clone. */
static char *
make_layout(const Layout *layout)
{
	char	   *kept = pstrdup(layout->path);

	make_server();
	present_layout = layout;
	switch (layout->thing)
	{
		case A_FILE:
			break;
		case A_MOUNT:
			make(psprintf("%s/" MOUNT_FLAG, layout->path), "");
			kept = layout->refused_by[0] != '\0' ? psprintf("%s/" MOUNT_FLAG, layout->path) : "notes";
			break;
		case A_LINK:
			kept = "elsewhere/1259";
			assert_int_equal(symlink(psprintf("%s/elsewhere", DataDir), layout->path), 0);
			make(kept, "foreign");
			if (is_refused_by(layout, "join"))
				kept = psprintf("%s/1259", layout->path);
			break;
		case AN_UNLOGGED_TABLE:
			kept = "notes";
			make(layout->path, "old");
			make(psprintf("%s_init", layout->path), "old");
			break;
		case A_TABLESPACE:
		case A_FULL_VOLUME:
		case A_TIGHT_VOLUME:
			kept = "notes";
			make(psprintf("%s/" TABLESPACE_VERSION_DIRECTORY "/5/7", layout->path), "old");
			assert_int_equal(symlink(psprintf("%s/%s", DataDir, layout->path), "pg_tblspc/7"), 0);
			break;
	}
	make(kept, "foreign");
	return kept;
}

static List *
list_places(const Layout *layout)
{
	List	   *places = add_place(NIL, 16385, "/first");

	return has_second_tablespace(layout) ? add_place(places, 7, "/second") : places;
}

static bool
has_room(const Layout *layout)
{
	static const CloneSize sizes[] = {{0, DATA_BYTES}, {16385, SPACE_BYTES}, {7, SECOND_BYTES}};
	const RejoinSource source = {
		.conninfo = "",.places = list_places(layout),.sizes = {sizes, lengthof(sizes), SEGMENT_BYTES}
	};
	RejoinCopy	copy = {.source = &source};
	CloneShortage shortage;

	guc_clone_check_room = true;
	return rejoin_tools_prepare_copy(&copy, &shortage);
}

static void
test_layouts_that_are_refused(void **state)
{
	for (const Layout *layout = layouts; layout < layouts + lengthof(layouts); layout++)
	{
		(void) make_layout(layout);
		if ((rejoin_files_check_rewind() != NULL) != is_refused_by(layout, "rewind") ||
			(rejoin_files_check_replace() != NULL || !has_room(layout)) != is_refused_by(layout, "clone"))
			fail_msg("\"%s\" is not refused by exactly \"%s\"", layout->path, layout->refused_by);
		files_end();
	}
}

static void
assert_finding(const char *finding, const char *expected)
{
	assert_non_null(finding);
	assert_string_equal(finding, expected);
}

static void
test_findings_name_the_file(void **state)
{
	make_server();
	assert_int_equal(symlink("/", "pg_replslot"), 0);
	assert_finding(rejoin_files_check_rewind(), "\"pg_replslot\" is a symbolic link");
	make(SPACE "/notes", "foreign");
	assert_int_equal(unlink("pg_replslot"), 0);
	assert_finding(rejoin_files_check_rewind(),
				   psprintf("\"%s/" SPACE "/notes\" is not part of the database", DataDir));
	make("base/1/" MOUNT_FLAG, "");
	assert_finding(rejoin_files_check_replace(), "\"base/1\" is a mount point");
	files_end();
}

static bool
says_unwritable(const char *finding, const char *path)
{
	return finding != NULL && strstr(finding, psprintf("%s\" cannot be written", path)) != NULL;
}

static void
test_what_cannot_be_written_is_refused(void **state)
{
	static const struct
	{
		const char *path;
		mode_t		mode;
		bool		stops_clone;
	}			cases[] = {
		{SPACE, 0500, true}, {SPACE, 0, true}, {IN_SPACE, 0500, true}, {"global", 0500, true}, {XLOGDIR, 0500, true},
		{IN_SPACE "/5", 0500}, {IN_SPACE "/5/2619", 0400}, {"base", 0500}, {"base/1/1259", 0400}, {"global/1262", 0400},
		{XLOGDIR "/000000010000000000000001", 0400}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		make_server();
		assert_int_equal(chmod(cases[i].path, cases[i].mode), 0);
		rejoin_files_prepare_copy(NIL);
		assert_true(says_unwritable(rejoin_files_check_rewind(), cases[i].path));
		if (cases[i].stops_clone)
			assert_true(says_unwritable(rejoin_files_check_replace(), cases[i].path));
		else
			assert_null(rejoin_files_check_replace());
		assert_int_equal(chmod(cases[i].path, 0700), 0);
		files_end();
	}

	/* A volume becomes read-only after the data was set aside. */
	make_server();
	rejoin_files_set_aside();
	assert_null(rejoin_files_check_replace());
	make(SPACE "/" REJOIN_COPY "/half", "of it");
	assert_int_equal(chmod(SPACE, 0500), 0);
	rejoin_files_prepare_copy(NIL);
	assert_text(SPACE "/" REJOIN_COPY "/half", "of it");
	assert_true(says_unwritable(rejoin_files_check_former(), SPACE));
	assert_true(says_unwritable(rejoin_files_check_replace(), SPACE));
	assert_int_equal(chmod(SPACE, 0700), 0);
	files_end();
}

/* pg_basebackup copies such a directory without an error if it is empty. */
static void
test_read_only_directory_of_the_source_is_put_in_place(void **state)
{
	make_server();
	make_database(REJOIN_COPY "/", "new");
	link_tablespace(REJOIN_COPY "/", SPACE "/" REJOIN_COPY);
	assert_int_equal(mkdir(SPACE "/" REJOIN_COPY, 0700), 0);
	assert_int_equal(mkdir(SPACE "/" REJOIN_COPY "/" TABLESPACE_VERSION_DIRECTORY, 0500), 0);
	assert_int_equal(mkdir(REJOIN_COPY "/pg_twophase", 0500), 0);
	rejoin_files_clear();
	rejoin_files_return(REJOIN_COPY);
	assert_true(access(IN_SPACE, W_OK) == 0 && access("pg_twophase", W_OK) == 0);
	files_end();
}

/* The volume is lost, so there is nothing to remove.  In its place is a read-only directory, a file, or nothing. */
static void
test_lost_location_is_no_obstacle_to_a_clone(void **state)
{
	for (int row = 0; row < 3; row++)
	{
		make_server();
		assert_true(rmtree(SPACE, true));
		if (row == 0)
			assert_int_equal(mkdir(SPACE, 0500), 0);
		if (row == 1)
			files_write(SPACE, "foreign");
		assert_non_null(rejoin_files_check_rewind());
		assert_null(rejoin_files_check_replace());
		assert_place(add_place(NIL, 16385, psprintf("%s/" SPACE, DataDir)), 0, tablespace_place_stand_in(16385));
		rejoin_files_prepare_copy(NIL);
		rejoin_files_clear();
		files_end();
	}
}

/* Makes what pg_basebackup leaves, if the primary has the same layout. */
static void
make_copy(const Layout *layout)
{
	make_database(REJOIN_COPY "/", "new");
	make(SPACE "/" REJOIN_COPY "/" TABLESPACE_VERSION_DIRECTORY "/5/2619", "new");
	link_tablespace(REJOIN_COPY "/", SPACE "/" REJOIN_COPY);
	make(XLOGDIR "/" REJOIN_COPY "/archive_status/000000050000000000000009.done", "new");
	if (layout->thing == A_FILE && strncmp(layout->path, "base/", strlen("base/")) == 0)
		make(psprintf(REJOIN_COPY "/%s", layout->path), "the primary's");
	if (has_second_tablespace(layout))
	{
		make(psprintf("%s/" REJOIN_COPY "/" TABLESPACE_VERSION_DIRECTORY "/5/7", layout->path), "new");
		make(psprintf(REJOIN_COPY "/%s/" PROBE_FILE_NAME, layout->path), "");
		assert_int_equal(symlink(psprintf("%s/%s/" REJOIN_COPY, DataDir, layout->path), REJOIN_COPY "/pg_tblspc/7"), 0);
	}
}

static void
test_clone_keeps_what_is_foreign(void **state)
{
	static const char *const stale[] = {
		"base/1/16400", "base/9/16400", "global/16400", "pg_xact/0001", IN_SPACE "/5/16400",
		XLOGDIR "/archive_status/000000010000000000000001.ready"
	};

	for (int i = 0; i < lengthof(layouts); i++)
	{
		const Layout *layout = &layouts[i];

		for (int steps = i % 7; !is_refused_by(layout, "clone") && steps < 70; steps += 7)
		{
			const char *kept = make_layout(layout);

			for (int j = 0; j < lengthof(stale); j++)
				make(stale[j], "old");
			make_copy(layout);
			do_with_crashes(rejoin_files_clear, steps);
			do_with_crashes(return_copy, steps);
			assert_database("new");
			assert_text(kept, "foreign");
			assert_text(XLOGDIR "/archive_status/000000050000000000000009.done", "new");
			for (int j = 0; j < lengthof(stale); j++)
				assert_text(stale[j], NULL);
			if (has_second_tablespace(layout))
				assert_text("pg_tblspc/7/" TABLESPACE_VERSION_DIRECTORY "/5/7", "new");
			if (layout->thing == AN_UNLOGGED_TABLE)
				assert_text(layout->path, NULL);
			files_end();
		}
	}
}

static void
test_rewind_keeps_what_is_foreign(void **state)
{
	for (const Layout *layout = layouts; layout < layouts + lengthof(layouts); layout++)
	{
		const char *kept;

		if (is_refused_by(layout, "rewind"))
			continue;
		kept = make_layout(layout);
		rejoin_files_set_aside();

		/* pg_rewind removes whatever its source lacks. */
		assert_null(database_walk(REJOIN_FORMER, TABLESPACE_VERSION_DIRECTORY, ODD_FOR_REWIND));
		make(REJOIN_FORMER "/notes", "the primary's");
		rejoin_files_return(REJOIN_FORMER);
		assert_database("old");
		assert_text(kept, "foreign");
		files_end();
	}
}

static int
is_foreign_file(const char *path, const struct stat *found, int type, struct FTW *place)
{
	return type == FTW_F && strcmp(files_read(path), "foreign") == 0;
}

/* The layout has come about after the checks, and the rewind fails.  The file may be moved, but is not lost. */
static void
test_failed_rewind_keeps_what_is_foreign(void **state)
{
	for (int i = 0; i < lengthof(layouts); i++)
	{
		/*
		 * The files of "global" are moved one by one, which a volume does not
		 * allow.
		 */
		if (strcmp(layouts[i].path, "global") == 0)
			continue;
		(void) make_layout(&layouts[i]);
		rejoin_files_set_aside();
		if (i % 2 == 0)
			rejoin_files_drop_former();
		assert_int_equal(files_exist(REJOIN_FORMER "/base/1/1259"),
						 i % 2 != 0 || mount_point_is(REJOIN_FORMER "/base") ||
						 mount_point_is(REJOIN_FORMER "/base/1"));
		do_with_crashes(rejoin_files_clear, i % 11);
		assert_false(files_exist(REJOIN_FORMER));
		if (nftw(".", is_foreign_file, 16, FTW_PHYS) != 1)
			fail_msg("\"%s\" is lost", layouts[i].path);
		files_end();
	}
}

/* Checks that there is one such file, and that it is the user's. */
static void
assert_left(const char *pattern)
{
	glob_t		found;

	assert_int_equal(glob(pattern, 0, NULL, &found), 0);
	assert_int_equal(found.gl_pathc, 1);
	assert_text(found.gl_pathv[0], "foreign");
	globfree(&found);
}

static void
test_what_is_in_the_way_is_renamed(void **state)
{
	static const Layout plain = {A_FILE, "notes", ""};

	for (int steps = 0; steps < 70; steps += 3)
	{
		make_server();
		make("pg_replslot/app/state", "old");
		make("pg_replslot/app/state.saved", "foreign");
		make("base/7", "foreign");
		make("base/1/77/notes", "foreign");
		make_copy(&plain);
		make(REJOIN_COPY "/base/7/1259", "new");
		make(REJOIN_COPY "/base/1/77", "new");
		do_with_crashes(rejoin_files_clear, steps);
		do_with_crashes(return_copy, steps);
		assert_database("new");
		assert_text("base/7/1259", "new");
		assert_text("base/1/77", "new");
		assert_false(files_exist("pg_replslot/app"));
		assert_left(LEFT_PREFIX "app.*/state.saved");
		assert_left("base/" LEFT_PREFIX "7.*");
		assert_left("base/1/" LEFT_PREFIX "77.*/notes");
		files_end();
	}
}

static void
test_volume_in_the_former_data_is_kept(void **state)
{
	make_server();
	rejoin_files_set_aside();
	make(REJOIN_FORMER "/log/" MOUNT_FLAG, "");
	make(REJOIN_FORMER "/log/notes", "foreign");
	make(REJOIN_FORMER "/" LEFT_PREFIX "base.1/notes", "foreign");
	rejoin_files_return(REJOIN_FORMER);
	assert_database("old");
	assert_left(LEFT_PREFIX REJOIN_FORMER ".*/log/notes");
	assert_left(LEFT_PREFIX REJOIN_FORMER ".*/" LEFT_PREFIX "base.1/notes");
	files_end();

	/* The link to pg_wal is followed, as by pg_rewind. */
	make_server();
	rejoin_files_set_aside();
	assert_null(rejoin_files_check_former());
	make("pg_wal/notes", "foreign");
	assert_finding(rejoin_files_check_former(), "\"" REJOIN_FORMER "/pg_wal/notes\" is not part of the database");
	files_end();
}

struct dirent *
ReadDirExtended(DIR *dir, const char *dirname, int elevel)
{
	return readdir(dir);
}

bool
server_slot_name_is_valid(const char *name)
{
	return strchr(name, '.') == NULL;
}

static void
test_only_half_removed_slots_are_removed(void **state)
{
	make_server();
	make("pg_replslot/whole/state", "old");
	make("pg_replslot/half/state.tmp", "old");
	make("pg_replslot/mine/notes", "foreign");
	make("pg_replslot/notes", "foreign");
	leftovers_remove(".");
	assert_text("pg_replslot/whole/state", "old");
	assert_text("pg_replslot/notes", "foreign");
	assert_false(files_exist("pg_replslot/half") || files_exist("pg_replslot/mine"));
	assert_left(LEFT_PREFIX "*/*");
	files_end();
}

/* The check before the clone refuses this, but the volume may have been mounted since. */
static void
test_volume_is_never_emptied(void **state)
{
	make_server();
	make("base/9/" MOUNT_FLAG, "");
	make("base/9/1259", "foreign");
	rejoin_files_clear();
	assert_text("base/9/1259", "foreign");
	assert_text("base/1/1259", NULL);
	files_end();
}

static void
test_held_segments_outlast_a_clone(void **state)
{
	make_server();
	make(XLOGDIR "/" HELD_DIRECTORY_NAME "/000000010000000000000001", "held");
	rejoin_files_clear();
	assert_text(XLOGDIR "/" HELD_DIRECTORY_NAME "/000000010000000000000001", "held");
	files_end();
}

static void
test_tablespace_without_a_link_is_returned(void **state)
{
	make_server();
	make("pg_tblspc/7/" TABLESPACE_VERSION_DIRECTORY "/5/7", "old");
	rejoin_files_set_aside();
	rejoin_files_return(REJOIN_FORMER);
	assert_database("old");
	assert_text("pg_tblspc/7/" TABLESPACE_VERSION_DIRECTORY "/5/7", "old");
	files_end();
}

/* A directory has the name of a file of the database, and a file that of a directory. */
static void
test_entry_of_the_wrong_kind_gives_way(void **state)
{
	glob_t		found;

	make_server();
	make("pg_twophase/000002F0", "old");
	rejoin_files_set_aside();
	assert_int_equal(mkdir("backup_label", 0700), 0);
	make("pg_twophase", "");
	rejoin_files_return(REJOIN_FORMER);
	assert_database("old");
	assert_text("backup_label", "old");
	assert_text("pg_twophase/000002F0", "old");
	assert_int_equal(glob(LEFT_PREFIX "*", 0, NULL, &found), GLOB_NOMATCH);
	files_end();
}

static void
test_files_of_backup_programs_allow_a_rewind(void **state)
{
	make_server();
	make(XLOGDIR "/.wal-g/prefetch/000000010000000000000002", "old");
	make(XLOGDIR "/000000010000000000000002.pgbackrest.tmp", "old");
	assert_int_equal(chmod(XLOGDIR "/.wal-g/prefetch/000000010000000000000002", 0), 0);
	make("backup.manifest", "foreign");
	make(".barman-recover.info", "foreign");
	make("barman_wal/000000010000000000000001", "foreign");
	assert_null(rejoin_files_check_rewind());
	rejoin_files_set_aside();
	assert_false(files_exist(XLOGDIR "/.wal-g"));
	make(XLOGDIR "/walg_data/walg_archive_status/000000020000000000000002", "new");
	return_former();
	assert_false(files_exist(XLOGDIR "/walg_data"));
	assert_text("barman_wal/000000010000000000000001", "foreign");
	files_end();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rewinding),
		cmocka_unit_test(test_a_copy),
		cmocka_unit_test(test_data_is_set_aside_only_once),
		cmocka_unit_test(test_no_part_of_the_database_is_left_behind),
		cmocka_unit_test(test_names_of_a_copy_are_synced),
		cmocka_unit_test(test_layouts_that_are_refused),
		cmocka_unit_test(test_findings_name_the_file),
		cmocka_unit_test(test_what_cannot_be_written_is_refused),
		cmocka_unit_test(test_read_only_directory_of_the_source_is_put_in_place),
		cmocka_unit_test(test_lost_location_is_no_obstacle_to_a_clone),
		cmocka_unit_test(test_clone_keeps_what_is_foreign),
		cmocka_unit_test(test_rewind_keeps_what_is_foreign),
		cmocka_unit_test(test_failed_rewind_keeps_what_is_foreign),
		cmocka_unit_test(test_volume_in_the_former_data_is_kept),
		cmocka_unit_test(test_what_is_in_the_way_is_renamed),
		cmocka_unit_test(test_volume_is_never_emptied),
		cmocka_unit_test(test_only_half_removed_slots_are_removed),
		cmocka_unit_test(test_held_segments_outlast_a_clone),
		cmocka_unit_test(test_places_of_tablespaces),
		cmocka_unit_test(test_tablespaces_that_were_missed),
		cmocka_unit_test(test_tablespaces_are_paired_by_oid),
		cmocka_unit_test(test_clone_leaves_a_stand_in_for_the_location),
		cmocka_unit_test(test_rewind_gets_the_missing_tablespaces),
		cmocka_unit_test(test_copy_lies_beside_the_old_data),
		cmocka_unit_test(test_new_tablespaces_are_synced),
		cmocka_unit_test(test_tablespace_without_a_link_is_returned),
		cmocka_unit_test(test_entry_of_the_wrong_kind_gives_way),
		cmocka_unit_test(test_files_of_backup_programs_allow_a_rewind),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
