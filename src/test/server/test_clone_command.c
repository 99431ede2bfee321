/*-------------------------------------------------------------------------
 *
 * test_clone_command.c
 *		Unit tests of the decision whether a clone may begin, and of the command that takes it.
 *
 * If this broke, a clone would fill a disk or be refused although it fits, write a tablespace over another
 * directory, or show a password to all users of its host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <cmocka.h>

#include "common/connstr.h"
#include "common/server_files.h"

#define VOLUMES		3
#define BLOCK		1000

/* A case of the check for room.  All amounts are in blocks.  A directory "/N/..." is on volume N. */
typedef struct RoomCase
{
	const char *name;
	const char *wal;
	const char *first;			/* the directories of two tablespaces */
	const char *second;
	int			free[VOLUMES];	/* what any user may fill; -1: not known */
	const char *short_directory;	/* NULL: there is room */
	int			needed;
	int			reserved;		/* free on each volume, but only for root */
	bool		is_check_off;
	bool		lacks_sizes;
} RoomCase;

static const RoomCase *present;

static int
fake_stat(const char *path, struct stat *status)
{
	status->st_dev = path[1] - '0';
	return 0;
}

static int
fake_statvfs(const char *path, struct statvfs *space)
{
	int			blocks = present->free[path[1] - '0'];

	space->f_frsize = BLOCK;
	space->f_bsize = 8 * BLOCK;
	space->f_blocks = 100000;
	space->f_bavail = blocks;
	space->f_bfree = blocks + present->reserved;
	return blocks < 0 ? -1 : 0;
}

#define stat(path, status)		fake_stat(path, status)
#define statvfs(path, space)	fake_statvfs(path, space)
#include "common/clone_room.c"

/*
 * The data directory has 1000 blocks, the tablespaces have 2000 and 4000, and the WAL needs 100.  The source also
 * has a large tablespace for which the caller knows no place.
 */
static const CloneSize source_sizes[] = {{0, 1000 * BLOCK}, {11, 2000 * BLOCK}, {12, 4000 * BLOCK}, {13, 9000 * BLOCK}};

static const RoomCase room_cases[] = {
	{"all just fits", "/0/wal", "/1/a", "/2/b", {1122, 2040, 4080}},
	{"the WAL counts with the data", "/0/wal", "/1/a", "/2/b", {1121, 2040, 4080}, "/0/data", 1122},
	{"the data has a volume of its own", "/1/wal", "/2/a", "/2/b", {1019, 102, 6120}, "/0/data", 1020},
	{"the WAL has a volume of its own", "/1/wal", "/2/a", "/2/b", {1020, 101, 6120}, "/1/wal", 102},
	{"the first tablespace is too large", "/0/wal", "/1/a", "/2/b", {1122, 2039, 4080}, "/1/a", 2040},
	{"the last tablespace is too large", "/0/wal", "/1/a", "/2/b", {1122, 2040, 4079}, "/2/b", 4080},
	{"two tablespaces fit on one volume", "/0/wal", "/1/a", "/1/b", {1122, 6120, 0}},
	{"two tablespaces fit only one at a time", "/0/wal", "/1/a", "/1/b", {1122, 6119, 0}, "/1/a", 6120},
	{"all is on one volume", "/0/wal", "/0/a", "/0/b", {7241, 0, 0}, "/0/data", 7242},
	{"reserved blocks are not free", "/0/wal", "/1/a", "/2/b", {1122, 2039, 4080}, "/1/a", 2040,.reserved = 5000},
	{"the check is off", "/0/wal", "/1/a", "/2/b", {0, 0, 0},.is_check_off = true},
	{"the source has not told its sizes", "/0/wal", "/1/a", "/2/b", {0, 0, 0},.lacks_sizes = true},
	{"a volume cannot be measured", "/0/wal", "/1/a", "/2/b", {1122, -1, 4080}},
	{"another volume is full then", "/0/wal", "/1/a", "/2/b", {1122, -1, 0}, "/2/b", 4080}
};

static char *
describe_outcome(const char *directory, uint64 needed_bytes)
{
	return directory == NULL ? psprintf("%s: room", present->name) :
		psprintf("%s: %s needs " UINT64_FORMAT, present->name, directory, needed_bytes);
}

static void
test_room(void **state)
{
	for (present = room_cases; present < room_cases + lengthof(room_cases); present++)
	{
		const CloneSizes sizes = {source_sizes, present->lacks_sizes ? 0 : lengthof(source_sizes), 50 * BLOCK};
		CloneRequest request = {
			.source.conninfo = "",
			.data = {.target = "copy",.place.directory = "/0/data"},
			.wal.place.directory = present->wal,
			.checks_room = !present->is_check_off
		};
		CloneShortage shortage = {0};
		CloneCommand command;
		bool		may_begin;

		clone_command_add_tablespace(&request, 11, "/x", present->first, "/y");
		clone_command_add_tablespace(&request, 12, "/x", present->second, "/y");
		clone_room_assess(&request, &sizes);
		may_begin = clone_command_make(&request, &command, &shortage);
		assert_string_equal(describe_outcome(may_begin ? NULL : shortage.directory, shortage.needed_bytes),
							describe_outcome(present->short_directory, (uint64) present->needed * BLOCK));
	}
}

static char *
joined(const char *const *words)
{
	char	   *text = "";

	for (; *words != NULL; words++)
		text = psprintf("%s%s%s", text, text[0] == '\0' ? "" : " ", *words);
	return text;
}

static void
test_arguments(void **state)
{
	static const struct
	{
		CloneRequest request;
		const char *from;		/* the paths of a tablespace, or NULL */
		const char *to;
		const char *expected;
	}			cases[] = {
		{{.is_quiet = true}, NULL, NULL, ""},
		{{.is_quiet = false}, NULL, NULL, " --progress"},
		{{.is_quiet = true,.max_rate_kb = 32}, NULL, NULL, " --max-rate=32k"},
		{{.is_quiet = true,.is_synced_later = true}, NULL, NULL, " --no-sync"},
		{{.is_quiet = true,.wal.target = "/w=x"}, NULL, NULL, " --waldir=/w=x"},
		{{.is_quiet = true}, "/a b", "/c\\d", " --tablespace-mapping=/a b=/c\\d"},
		{{.is_quiet = true}, "/a=b", "/==", " --tablespace-mapping=/a\\=b=/\\=\\="},
		{
			{.wal.target = "/w",.max_rate_kb = 1024,.is_synced_later = true}, "/a", "/b",
			" --waldir=/w --max-rate=1024k --progress --no-sync --tablespace-mapping=/a=/b"
		}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		CloneRequest request = cases[i].request;
		CloneShortage shortage;
		CloneCommand command;

		request.source.conninfo = "host=db password=hush";
		request.data.target = "copy";
		if (cases[i].from != NULL)
			clone_command_add_tablespace(&request, 11, cases[i].from, "/old", cases[i].to);
		assert_true(clone_command_make(&request, &command, &shortage));
		assert_string_equal(joined(command.arguments),
							psprintf("--dbname=host=db --no-password --checkpoint=fast --wal-method=stream"
									 " --no-manifest --label=" ARCHIVE_CLONE_LABEL " --pgdata=copy%s",
									 cases[i].expected));
		assert_string_equal(joined(command.login.environment), "PGPASSWORD=hush");
	}
}

static void
test_passwords(void **state)
{
	static const struct
	{
		const char *given;
		const char *conninfo;
		const char *environment;
		const char *service;
		bool		has_default_service;
	}			cases[] = {
		{"host=db", "host=db", "", ""},
		{"host=db password='it\\'s = so'", "host=db", "PGPASSWORD=it's = so", ""},
		{"postgresql://rep:hush@db", "user=rep host=db", "PGPASSWORD=hush", ""},
		{"password=hush'", "", "PGPASSWORD=hush'", ""},
		{"password='hush", "invalid_primary_conninfo=''", "", ""},
		{"sslpassword=' a key'", "service=clone", "PGSERVICEFILE=/file", "[clone]\nsslpassword= a key\n"},
		{
			"password=hush sslpassword=key", "service=clone", "PGPASSWORD=hush PGSERVICEFILE=/file",
			"[clone]\nsslpassword=key\n"
		},

		/* The user's own service has to stay in force. */
		{"service=own sslpassword=key", "service=own sslpassword=key", "", ""},
		{"sslpassword=key", "sslpassword=key", "", "",.has_default_service = true},

		/* A service file would change these. */
		{"sslpassword='key '", "sslpassword='key '", "", ""},
		{"sslpassword='key\nhost=other'", "sslpassword='key\nhost=other'", "", ""}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		const CloneSource source = {cases[i].given, "/file", cases[i].has_default_service};
		CloneLogin	login = clone_command_login(&source);

		assert_string_equal(login.conninfo, cases[i].conninfo);
		assert_string_equal(joined(login.environment), cases[i].environment);
		assert_string_equal(login.service != NULL ? login.service : "", cases[i].service);
	}
}

static void
test_long_password_of_a_key(void **state)
{
	CloneSource source = {psprintf("sslpassword=%01000d", 0), "/file"};

	assert_non_null(clone_command_login(&source).service);
	source.conninfo = psprintf("%s0", source.conninfo);
	assert_null(clone_command_login(&source).service);
}

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_room),
		cmocka_unit_test(test_arguments),
		cmocka_unit_test(test_passwords),
		cmocka_unit_test(test_long_password_of_a_key),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
