/*-------------------------------------------------------------------------
 *
 * test_clone_source.c
 *		Unit tests of which standby pg_leaderctl clones, and of when it gives a silent source up.
 *
 * If this broke, a node would copy a standby that lacks commits, wait forever for a source that has stalled, or
 * never finish a clone of a healthy one.
 *
 *-------------------------------------------------------------------------
 */
#define FRONTEND
#include "postgres_fe.h"

#include <setjmp.h>

#include <cmocka.h>

#include "bin/client/statement.c"
#include "bin/lib/wait.c"
#include "bin/node/base_backup.c"
#include "bin/join/clone_plan.c"

#define LIMIT_S		40
#define LOOK_S		(LIMIT_S / LOOKS_PER_LIMIT)
#define BACKUP_S	7200

/* The answers to the queries about a backup.  A mark of "+" is another one each time, and NULL is an error. */
static const char *progress_value;
static bool sends_files;
static bool is_overdue;
static int	now_s;
static int64 paused_us;

/* The answers about node 2.  Each time the primary is asked, it takes the next letter; a blank is SQL's NULL. */
static const char *vouches;
static const char *standby_tags;
static const char *own_tags;	/* also what --set gives any other setting */
static const char *configured;
static int	standby_port;
static bool standby_answers;
static bool is_standby_silent;
static bool has_twin;

/* The command never frees its strings. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* Returns a result with one value, or NULL for NULL. */
static PGresult *
result_of(const char *value)
{
	PGresAttDesc column = {"value"};
	PGresult   *result = value ? PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK) : NULL;

	if (result && PQsetResultAttrs(result, 1, &column))
		PQsetvalue(result, 0, 0, unconstify(char *, value), (int) strlen(value));
	return result;
}

/* The parameters of the last query about a setting, and its answer. */
static const char *asked_setting;
static const char *chosen_value;

static void
observe_setting(va_list parameters)
{
	const char *name = va_arg(parameters, const char *);

	asked_setting = psprintf("%s=%s", name, va_arg(parameters, const char *));
}

PGresult *
ctl_sql_try(PGconn *connection, const char *statement,...)
{
	va_list		parameters;

	va_start(parameters, statement);
	if (statement == CTL_SQL(room_check_is_off))
		observe_setting(parameters);
	va_end(parameters);
	if (statement == CTL_SQL(room_check_is_off))
		return result_of(chosen_value);
	if (strcmp(statement, PROGRESS_QUERY) == 0)
		return result_of(progress_value && progress_value[0] == '+' ? psprintf("%d", now_s) : progress_value);
	if (strcmp(statement, psprintf(CLONE_VOUCH_QUERY, "0/30", 2)) == 0)
	{
		const char *answer = pnstrdup(vouches, vouches[0] != ' ');

		vouches += vouches[1] != '\0';
		return result_of(answer);
	}
	return result_of(strcmp(statement, psprintf(CLONE_TAGS_QUERY, 2)) == 0 ? standby_tags : NULL);
}

PGresult *
ctl_sql(PGconn *connection, const char *statement,...)
{
	va_list		parameters;

	if (statement == CTL_SQL(clone_rate))
	{
		va_start(parameters, statement);
		observe_setting(parameters);
		va_end(parameters);
		return result_of(chosen_value);
	}
	assert_string_equal(statement, "SELECT pg_current_wal_flush_lsn() AS lsn");
	return result_of("0/30");
}

const char *
ctl_sql_text(const PGresult *rows, const char *column)
{
	return rows ? PQgetvalue(rows, 0, 0) : "";
}

bool
ctl_sql_is(const PGresult *rows, const char *column)
{
	return strcmp(column, "is_off") == 0 ? ctl_sql_text(rows, column)[0] == 't' : sends_files;
}

int
ctl_sql_integer(const PGresult *rows, const char *column)
{
	return atoi(ctl_sql_text(rows, column));
}

void
ctl_answer_expect_work(bool is_expected)
{
}

int64
ctl_answer_limit_us(const PGconn *connection)
{
	return LIMIT_S * US_PER_S;
}

bool
ctl_answer_is_overdue(const PGconn *connection)
{
	return is_overdue;
}

int64
ctl_clock_now_us(void)
{
	return now_s * US_PER_S + paused_us;
}

void
ctl_clock_pause(int64 pause_us)
{
	paused_us += pause_us;
}

void
ctl_say(const char *format,...)
{
}

char *
ctl_address_join(const char *host, int port)
{
	return psprintf("%s:%d", host, port);
}

int64
ctl_roster_default_limit_us(void)
{
	return 5 * US_PER_S;
}

LoginFailure *
ctl_roster_ping(const SimpleStringList *servers, int64 limit_us)
{
	static LoginFailure outcomes[4];

	paused_us += is_standby_silent ? limit_us : 0;
	for (int i = 0; i < lengthof(outcomes); i++)
		outcomes[i] = is_standby_silent ? LOGIN_FAILURE_UNREACHED : LOGIN_FAILURE_PASSWORD;
	return outcomes;
}

/* The backup succeeds after BACKUP_S, unless it is terminated. */
bool
ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*may_go_on) (void *), void *argument)
{
	while (now_s < BACKUP_S)
	{
		now_s += (int) (interval_us / US_PER_S);
		if (!may_go_on(argument))
			return false;
	}
	return true;
}

const char **
ctl_program_arguments(const SimpleStringList *list)
{
	return NULL;
}

void
ctl_program_set_variable(const char *name, const char *value)
{
}

/* That of the service file, or 0 while there is none. */
static mode_t service_mode;

void
ctl_file_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode)
{
	assert_int_equal(service_mode = mode, S_IRUSR | S_IWUSR);
}

void
ctl_file_remove(const char *path)
{
	assert_int_not_equal(service_mode, 0);
	service_mode = 0;
}

const char *
ctl_setup_given(const CtlSetup *setup, const char *name)
{
	return own_tags;
}

const char *
ctl_setup_tls(const CtlSetup *setup)
{
	return NULL;
}

CtlEditor *
ctl_local_editor(const CtlLocal *local)
{
	return NULL;
}

const char *
ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise)
{
	return configured ? configured : otherwise;
}

/* Node 1 does not stream.  A twin is a further standby that answers just as node 2 does. */
void
ctl_members_take(Ctl *ctl, const PGresult *rows)
{
	static CtlMember members[] = {{.node_id = 1,.port = 1}, {.node_id = 2}, {.node_id = 2}};

	members[1].port = standby_port;
	members[2].port = has_twin ? standby_port : 0;
	ctl->members = members;
	ctl->member_count = lengthof(members);
}

CtlPrimary *
ctl_primary_open_standby(const char *host, int port, const CtlJoinFile *file, const char *tls)
{
	return standby_answers ? pg_malloc0(sizeof(CtlPrimary)) : NULL;
}

static void
test_only_a_stalled_backup_is_terminated(void **state)
{
	static const struct
	{
		const char *progress;
		bool		sends_files;
		bool		is_overdue;
		int			end_s;
	}			rows[] = {
		{"+", true, false, BACKUP_S},
		{NULL, true, false, BACKUP_S},
		{"1", true, false, LOOK_S + LIMIT_S},
		{"1", false, false, LOOK_S + 3600},
		{NULL, true, true, LOOK_S}
	};
	static const char *none[] = {NULL};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		const CloneCommand command = {.arguments = none,.login.service = i % 2 == 0 ? "secret" : NULL};
		const char *stall;

		progress_value = rows[i].progress;
		sends_files = rows[i].sends_files;
		is_overdue = rows[i].is_overdue;
		now_s = 0;
		assert_int_equal(ctl_base_backup_run("", &command, NULL, &stall), rows[i].end_s == BACKUP_S);
		assert_int_equal(now_s, rows[i].end_s);
		assert_int_equal(stall == NULL, rows[i].end_s == BACKUP_S);
		assert_int_equal(service_mode, 0);
	}
}

static void
test_the_primary_has_to_vouch_for_a_standby_of_the_zone(void **state)
{
	static const struct
	{
		const char *own_tags;
		const char *its_tags;
		const char *vouches;
		int			own_id;
		int			port;
		bool		answers;
		bool		is_chosen;
		bool		is_silent;
	}			rows[] = {
		{"zone=a", "zone=a", "t", 3, 2, true, true},
		{"zone=a", "zone=a", "ffft", 3, 2, true, true},
		{"zone=a", "zone=a", "f", 3, 2, true, false},
		{"zone=a", "zone=a", "f ", 3, 2, true, false},
		{"zone=a", "zone=a", " t", 3, 2, true, false},
		{"zone=a", "zone=b", "t", 3, 2, true, false},
		{"zone=a", NULL, "t", 3, 2, true, false},
		{"", "", "t", 3, 2, true, false},
		{"zone=a", "zone=a", "t", 2, 2, true, false},
		{"zone=a", "zone=a", "t", 3, 0, true, false},
		{"zone=a", "zone=a", "t", 3, 2, false, false},
		{"zone=a", "zone=a", "t", 3, 2, true, false, true}
	};
	const CtlPrimary primary = {0};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		const CtlSetup setup = {.node_id = rows[i].own_id};

		own_tags = rows[i].own_tags;
		standby_tags = rows[i].its_tags;
		vouches = rows[i].vouches;
		standby_port = rows[i].port;
		standby_answers = rows[i].answers;
		is_standby_silent = rows[i].is_silent;
		assert_int_equal(ctl_clone_find_standby(&setup, &primary) != NULL, rows[i].is_chosen);
	}
}

static void
test_two_silent_or_lagging_standbys_take_as_long_as_one(void **state)
{
	const CtlSetup setup = {.node_id = 3};
	const CtlPrimary primary = {0};

	own_tags = standby_tags = "zone=a";
	vouches = "f";
	standby_port = 2;
	standby_answers = true;
	for (int variant = 0; variant < 8; variant++)
	{
		bool		has_timeout = variant & 1;

		has_twin = variant & 2;
		is_standby_silent = variant & 4;
		paused_us = 0;
		ctl_wait_set_timeout(has_timeout ? 3 * US_PER_S : -1);
		assert_null(ctl_clone_find_standby(&setup, &primary));
		assert_int_equal(paused_us, (has_timeout ? 3 : 5) * US_PER_S);
	}
	ctl_wait_set_timeout(-1);
}

/* No server runs these queries here, so the rows have the parts on which their answers depend. */
static void
test_the_queries_have_their_conditions(void **state)
{
	static const char *const rows[][2] = {
		{CLONE_VOUCH_QUERY, "::pg_lsn <= ALL (ARRAY[flush_lsn, replay_lsn]))"},
		{CLONE_VOUCH_QUERY, "WHERE application_name ~ '^pg_leader_%d(:|$)'"},
		{CLONE_TAGS_QUERY, "WHERE pg_is_in_recovery() AND current_setting('pg_leader.node_id', true) = '%d'"},
		{PROGRESS_QUERY, "b.phase = 'streaming database files'"},
		{PROGRESS_QUERY, "coalesce(sum(b.backup_streamed)::text, max(r.sent_lsn)::text)"},
		{PROGRESS_QUERY, "= inet_client_addr() AND r.usename = session_user AND r.application_name !~ '^pg_leader'"}
	};

	for (size_t i = 0; i < lengthof(rows); i++)
		assert_non_null(strstr(rows[i][0], rows[i][1]));
}

/* The primary interprets the host's own value, and uses its own if that is empty. */
static void
test_room_and_rate_follow_the_settings(void **state)
{
	static const struct
	{
		const char *given;
		const char *configured;
		const char *own;
	}			rows[] = {{"1", "2", "1"}, {NULL, "2", "2"}, {NULL, NULL, ""}};
	const CtlSetup setup = {0};
	const CtlPrimary primary = {0};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		own_tags = rows[i].given;
		configured = rows[i].configured;
		chosen_value = "64";
		assert_int_equal(ctl_clone_max_rate_kb(&setup, &primary), 64);
		assert_string_equal(asked_setting, psprintf("pg_leader.clone_max_rate=%s", rows[i].own));
		chosen_value = "f";
		assert_true(ctl_clone_checks_room(&setup, &primary));
		assert_string_equal(asked_setting, psprintf("pg_leader.clone_check_room=%s", rows[i].own));
	}
	chosen_value = "t";
	assert_false(ctl_clone_checks_room(&setup, &primary));

	/* The query has failed. */
	chosen_value = NULL;
	assert_true(ctl_clone_checks_room(&setup, &primary));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_a_stalled_backup_is_terminated),
		cmocka_unit_test(test_the_primary_has_to_vouch_for_a_standby_of_the_zone),
		cmocka_unit_test(test_two_silent_or_lagging_standbys_take_as_long_as_one),
		cmocka_unit_test(test_the_queries_have_their_conditions),
		cmocka_unit_test(test_room_and_rate_follow_the_settings),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
