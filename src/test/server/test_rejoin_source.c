/*-------------------------------------------------------------------------
 *
 * test_rejoin_source.c
 *		Unit tests of which servers a rejoin accepts as its source.
 *
 * If this broke, a node would take the data of another database, or begin a rewind that leaves its data unusable.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/rejoin/rejoin_source.c"
#include "files_fixture.h"

#define TEST(function)	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int			wal_segment_size = 1024 * 1024;
char	   *PrimaryConnInfo = "";

/* The source.  The statement that contains "failing" fails. */
static const char *identifier;
static const char *in_hot_standby;
static const char *history;
static const char *checkpoint_timeline;
static const char *size_of_segment;
static const char *failing;
static ControlFileData its_control;

static bool has_archive;
static const char *values[3];
static int	timeouts;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static int
set_up(void **state)
{
	bool		is_sound;

	files_begin();
	files_write_control(1, 0);
	its_control = *get_controlfile(DataDir, &is_sound);
	identifier = "0";
	in_hot_standby = "off";
	history = "1\t0/100028\n";
	checkpoint_timeline = "2";
	size_of_segment = "1";
	failing = NULL;
	has_archive = false;
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

bool
client_connect(Client *client, const char *conninfo)
{
	return true;
}

bool
client_ask(Client *client, const char *query)
{
	static char hexadecimal[2 * sizeof(its_control) + 1];

	memset(hexadecimal, '0', sizeof(hexadecimal) - 1);
	if (client->error == NULL && failing != NULL && strstr(query, failing) != NULL)
		client->error = pstrdup("failed");
	values[0] = strcmp(query, "IDENTIFY_SYSTEM") == 0 ? identifier : strcmp(query, CONTROL_QUERY) == 0 ? hexadecimal :
		strstr(query, "pg_control_checkpoint") != NULL ? checkpoint_timeline :
		strstr(query, "/000000020000000000000001") != NULL ? size_of_segment : "";
	values[1] = strstr(query, "TIMELINE_HISTORY") != NULL ? history : "2";
	values[2] = "1/20";
	return client->error == NULL;
}

const char *
client_value(const Client *client, int column)
{
	return values[column];
}

char *
client_close(Client *client)
{
	return client->error;
}

uint64
hex_decode(const char *src, size_t len, char *dst)
{
	memcpy(dst, &its_control, len / 2);
	return len / 2;
}

const char *
PQparameterStatus(const PGconn *conn, const char *paramName)
{
	return in_hot_standby;
}

char *
conninfo_for_rejoin(const char *conninfo, const char *host, int port, bool is_replication)
{
	return "";
}

bool
archive_restore_is_configured(void)
{
	return has_archive;
}

int
wal_receiver_timeout_ms(void)
{
	return 0;
}

void
pg_usleep(long microsec)
{
}

static void
test_identity(void **state)
{
	RejoinSource source = {.timeouts = &timeouts};

	assert_null(rejoin_source_identify(&source));
	assert_true(source.is_primary && source.position.timeline == 2 && source.position.lsn == UINT64CONST(0x100000020));
	assert_int_equal(list_length(source.history), 2);
	in_hot_standby = "on";
	assert_true(rejoin_source_identify(&source) == NULL && !source.is_primary);
	in_hot_standby = NULL;
	assert_true(rejoin_source_identify(&source) == NULL && !source.is_primary);

	history = "damaged\n";
	assert_non_null(rejoin_source_identify(&source));
	history = "1\t0/100028\n";
	identifier = "1";
	assert_non_null(rejoin_source_identify(&source));
}

static bool
may_rewind(void)
{
	RejoinSource source = {.timeouts = &timeouts};

	assert_null(rejoin_source_identify(&source));
	return rejoin_source_check_rewind(&source, 0x100028) == NULL;
}

static void
test_rewind_needs_the_wal_after_the_fork(void **state)
{
	assert_true(may_rewind());
	size_of_segment = "";
	assert_false(may_rewind());
	has_archive = true;
	assert_true(may_rewind());
}

static void
test_rewind_needs_a_checkpoint_on_the_new_timeline(void **state)
{
	checkpoint_timeline = "1";
	assert_false(may_rewind());
}

static void
test_rewind_needs_the_same_format(void **state)
{
	its_control.data_checksum_version++;
	assert_false(may_rewind());
}

static void
test_rewind_needs_readable_files(void **state)
{
	failing = FILES_QUERY;
	assert_false(may_rewind());
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_identity),
		TEST(test_rewind_needs_the_wal_after_the_fork),
		TEST(test_rewind_needs_a_checkpoint_on_the_new_timeline),
		TEST(test_rewind_needs_the_same_format),
		TEST(test_rewind_needs_readable_files),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
