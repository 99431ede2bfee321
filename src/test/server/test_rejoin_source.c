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

#include <regex.h>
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
static const char *sqlstate;	/* that of the failure */
static bool is_control_short;
static bool is_silent;			/* the failure is a timeout */
static bool is_full;			/* only walsenders can log in */
static bool has_told_wait;

/* Further answers, as pairs of a statement's words and its value. */
static const char *answers[2][2];

/* The result of PLACES_QUERY. */
static PGresult *tablespaces;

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
	failing = sqlstate = NULL;
	has_archive = is_control_short = is_silent = is_full = has_told_wait = false;
	memset(answers, 0, sizeof(answers));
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
	has_told_wait |= strstr(conninfo, WAITING_APPLICATION_NAME) != NULL;
	if (is_full && strstr(conninfo, "replication=") == NULL)
	{
		client->failure = LOGIN_FAILURE_FULL;
		client->error = pstrdup("full");
	}
	return client->error == NULL;
}

bool
new_password_adopt(const char *conninfo)
{
	return false;
}

bool
client_ask(Client *client, const char *query)
{
	static char hexadecimal[2 * sizeof(its_control) + 1];

	memset(hexadecimal, '0', sizeof(hexadecimal) - 1);
	if (client->error == NULL && failing != NULL && strstr(query, failing) != NULL)
	{
		client->error = pstrdup("failed");
		client->has_timed_out = is_silent;
	}
	values[0] = strcmp(query, "IDENTIFY_SYSTEM") == 0 ? identifier : strcmp(query, CONTROL_QUERY) == 0 ? hexadecimal :
		strstr(query, "pg_control_checkpoint") != NULL ? checkpoint_timeline :
		strstr(query, "/000000020000000000000001") != NULL ? size_of_segment : "";
	if (is_control_short)
		hexadecimal[sizeof(hexadecimal) - 2] = '\0';
	for (int i = 0; i < lengthof(answers); i++)
	{
		if (answers[i][0] != NULL && strstr(query, answers[i][0]) != NULL)
			values[0] = answers[i][1];
	}
	values[1] = strstr(query, "TIMELINE_HISTORY") != NULL ? history : "2";
	values[2] = "1/20";
	client->result = strcmp(query, PLACES_QUERY) == 0 ? tablespaces : NULL;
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
PQresultErrorField(const PGresult *result, int field)
{
	return unconstify(char *, sqlstate);
}

ConnStatusType
PQstatus(const PGconn *connection)
{
	return is_full ? CONNECTION_BAD : CONNECTION_OK;
}

char *
conninfo_for_rejoin(const char *conninfo, const char *host, int port, bool is_replication)
{
	return psprintf("%s%s", conninfo, is_replication ? " replication=true" : "");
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
	identifier = "0";
	failing = "TIMELINE_HISTORY";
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
	is_control_short = true;
	assert_false(may_rewind());
	is_control_short = false;
	its_control.data_checksum_version++;
	assert_false(may_rewind());
}

static void
test_rewind_needs_readable_files(void **state)
{
	static const char *const queries[] = {
		FILES_QUERY, CONTROL_QUERY, "pg_control_checkpoint", "SELECT size", PLACES_QUERY
	};

	for (int i = 0; i < lengthof(queries); i++)
	{
		failing = queries[i];
		assert_false(may_rewind());
	}
}

/* pg_rewind would fail on such a file only after it has begun to change the data. */
static void
test_each_file_but_those_of_tables_is_opened(void **state)
{
	static const char *const opened[] = {
		"./server.key", "./log/1.log", "./base/5/pg_filenode.map", "./pg_xact/000A", "./conf/pg_notify/x"
	};
	static const char *const skipped[] = {"./base/5/16400_fsm.1", "./base/pgsql_tmp/x", "./pg_replslot/s/state"};
	const char *condition = strstr(FILES_QUERY, " WHERE NOT isdir AND path !~ '");
	char		pattern[256];
	regex_t		regex;

	assert_non_null(condition);
	strlcpy(pattern, strchr(condition, '\'') + 1, sizeof(pattern));
	assert_string_equal(strchr(pattern, '\''), "'");
	pattern[strlen(pattern) - 1] = '\0';
	assert_int_equal(regcomp(&regex, pattern, REG_EXTENDED), 0);
	for (int i = 0; i < lengthof(opened); i++)
		assert_int_equal(regexec(&regex, opened[i], 0, NULL, 0), REG_NOMATCH);
	for (int i = 0; i < lengthof(skipped); i++)
		assert_int_equal(regexec(&regex, skipped[i], 0, NULL, 0), 0);
	regfree(&regex);
}

/* A rewind and a clone each have to place all of them. */
static void
test_tablespaces_of_the_source(void **state)
{
	static char *const rows[][2] = {{"", "1663"}, {"/a", "16400"}, {"pg_tblspc/16401", "16401"}, {"/b", "16402"}};
	PGresAttDesc columns[] = {{"path"}, {"oid"}};

	assert_string_equal(PLACES_QUERY, "SELECT pg_tablespace_location(oid), oid FROM pg_tablespace");
	tablespaces = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	PQsetResultAttrs(tablespaces, lengthof(columns), columns);
	for (int i = 0; i < 2 * lengthof(rows); i++)
		PQsetvalue(tablespaces, i / 2, i % 2, rows[i / 2][i % 2], (int) strlen(rows[i / 2][i % 2]));
	guc_clone_check_room = false;
	for (int is_clone = 0; is_clone <= 1; is_clone++)
	{
		RejoinSource source = {.timeouts = &timeouts};

		assert_null(rejoin_source_identify(&source));
		if (is_clone)
			rejoin_source_inspect(&source);
		else
			assert_null(rejoin_source_check_rewind(&source, 0x100028));
		assert_int_equal(list_length(source.places), 2);
		assert_string_equal(((TablespacePlace *) linitial(source.places))->path, "/a");
		assert_int_equal(((TablespacePlace *) lsecond(source.places))->oid, 16402);
	}
	PQclear(tablespaces);
	tablespaces = NULL;
}

/* A source is silent during its checkpoint, so a fixed limit could end each attempt. */
static void
test_time_limit_grows(void **state)
{
	int			count = 0;
	const RejoinSource source = {.timeouts = &count};

	assert_int_equal(rejoin_source_timeout_s(&source), 60);
	rejoin_source_observe_timeout(&source);
	assert_int_equal(rejoin_source_timeout_s(&source), 120);
}

/* The position decides whether a standby has all that this node has confirmed. */
static void
test_position_of_a_standby(void **state)
{
	static const struct
	{
		const char *reported;
		uint64		lsn;
	}			cases[] = {
		{"2 100000030", UINT64CONST(0x100000030)}, {"2 100000010", UINT64CONST(0x100000020)},
		{"3 100000030", UINT64CONST(0x100000020)}, {NULL, UINT64CONST(0x100000020)}
	};

	in_hot_standby = "on";
	for (int i = 0; i < lengthof(cases); i++)
	{
		RejoinSource source = {.timeouts = &timeouts};

		answers[0][0] = cases[i].reported != NULL ? "SHOW" : NULL;
		answers[0][1] = cases[i].reported;
		failing = cases[i].reported != NULL ? NULL : "SHOW";
		assert_null(rejoin_source_identify(&source));
		assert_int_equal(source.position.lsn, cases[i].lsn);
	}
}

/* Any other error makes the node give its data up for a clone. */
static void
test_transient_errors_are_awaited(void **state)
{
	static const char *const cases[][2] = {
		{"08006", "busy"}, {"40001", "busy"}, {"55P03", "busy"}, {"53300", "busy"}, {"57014", "busy"},
		{"53100", "busy"}, {"53400"}, {"42501"}, {"55000"}, {"58P01"}, {NULL}
	};

	failing = FILES_QUERY;
	for (int i = 0; i < lengthof(cases); i++)
	{
		RejoinSource source = {.timeouts = &timeouts};

		sqlstate = cases[i][0];
		assert_null(rejoin_source_identify(&source));
		assert_non_null(rejoin_source_check_rewind(&source, 0x100028));
		assert_int_equal(source.is_busy, cases[i][1] != NULL);
	}
}

static void
test_primary_vouches_for_a_standby_of_the_zone(void **state)
{
	static const struct
	{
		char	   *own_tags;
		const char *its_tags;
		const char *vouch;
		const char *failing;
		bool		is_near;
	}			cases[] = {
		{"zone=a", "zone=a", "t", NULL, true},
		{"zone=a", "zone=a", "f"},
		{"zone=a", "zone=a", ""},
		{"zone=a", "zone=b", "t"},
		{"", "", "t"},
		{"zone=a", "zone=a", "t", "pg_stat_replication"},
		{"zone=a", "zone=a", "t", "pg_is_in_recovery"}
	};
	const RejoinSource primary = {.node_id = 1,.position = {2, 0x30}};
	const RejoinSource standby = {.node_id = 2,.position = {2, 0x20}};

	answers[0][0] = psprintf(CLONE_VOUCH_QUERY, "0/30", 2);
	answers[1][0] = psprintf(CLONE_TAGS_QUERY, 2);
	for (int i = 0; i < lengthof(cases); i++)
	{
		guc_tags = cases[i].own_tags;
		answers[0][1] = cases[i].vouch;
		answers[1][1] = cases[i].its_tags;
		failing = cases[i].failing;
		assert_int_equal(rejoin_source_is_near(&standby, &primary), cases[i].is_near);
	}
}

static void
test_watched_server_has_to_stay_the_primary(void **state)
{
	Client		session = {0};

	answers[0][0] = "pg_is_in_recovery";
	answers[0][1] = "t";
	assert_false(rejoin_source_is_alive(&session));
	answers[0][1] = "f";
	assert_true(rejoin_source_is_alive(&session));
	failing = "pg_is_in_recovery";
	assert_false(rejoin_source_is_alive(&session));
}

static void
test_sizes_are_asked_unless_the_check_is_off(void **state)
{
	RejoinSource source = {.timeouts = &timeouts};

	failing = CLONE_SIZES_QUERY;
	for (int is_on = 0; is_on <= 1; is_on++)
	{
		guc_clone_check_room = is_on;
		error.message[0] = '\0';
		rejoin_source_inspect(&source);
		assert_int_equal(strstr(error.message, "whether there is room") != NULL, is_on);
	}
}

static void
test_slow_source_is_busy_and_gets_more_time(void **state)
{
	int			count = 0;
	RejoinSource source = {.timeouts = &count,.round = 2};

	assert_null(rejoin_source_identify(&source));
	assert_string_equal(connstr_value(source.conninfo, "connect_timeout"), "10");
	failing = FILES_QUERY;
	is_silent = true;
	assert_non_null(rejoin_source_check_rewind(&source, 0x100028));
	assert_true(source.is_busy && count == 1 && !has_told_wait);
	failing = NULL;
	checkpoint_timeline = "1";
	assert_non_null(rejoin_source_check_rewind(&source, 0x100028));
	assert_true(source.is_busy && count == 1 && has_told_wait);
}

static void
test_full_source_lends_the_place_of_a_walsender(void **state)
{
	RejoinSource source = {.timeouts = &timeouts};

	assert_null(rejoin_source_identify(&source));
	answers[0][0] = IS_WALSENDER_QUERY;
	answers[0][1] = "f";
	assert_null(rejoin_source_check_rewind(&source, 0x100028));
	assert_null(connstr_value(source.conninfo, "replication"));

	/* An earlier version does not. */
	is_full = true;
	answers[0][1] = "t";
	assert_string_equal(rejoin_source_check_rewind(&source, 0x100028), "full");
	assert_true(source.is_busy && source.may_stay_busy);
	answers[0][1] = "f";
	assert_null(rejoin_source_check_rewind(&source, 0x100028));
	assert_string_equal(connstr_value(source.conninfo, "replication"), "database");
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
		TEST(test_each_file_but_those_of_tables_is_opened),
		TEST(test_tablespaces_of_the_source),
		TEST(test_time_limit_grows),
		TEST(test_position_of_a_standby),
		TEST(test_transient_errors_are_awaited),
		TEST(test_primary_vouches_for_a_standby_of_the_zone),
		TEST(test_watched_server_has_to_stay_the_primary),
		TEST(test_sizes_are_asked_unless_the_check_is_off),
		TEST(test_slow_source_is_busy_and_gets_more_time),
		TEST(test_full_source_lends_the_place_of_a_walsender),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
