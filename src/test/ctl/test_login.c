/*-------------------------------------------------------------------------
 *
 * test_login.c
 *		Unit tests of how a command logs in, and learns from libpq why that has failed.
 *
 * If this broke, "reinit" would take a standby that is busy with replay for one that cannot be asked.  A real server
 * has such a conflict only by chance, so a child plays the server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "bin/client/servers.h"
#include "bin/client/sql.h"
#include "common/connstr.h"

/* Answers each login with that SQLSTATE. */
static void
refuse_logins(int listener, const char *sqlstate)
{
	char		message[256] = "E";
	int			length = 5 + snprintf(message + 5, 200, "SFATAL%cC%s%cMno%c", 0, sqlstate, 0, 0) + 1;
	char		request[1024];
	int			fd;

	message[4] = (char) (length - 1);
	while ((fd = accept(listener, NULL, NULL)) >= 0)
	{
		if (read(fd, request, sizeof(request)) > 0)
			(void) send(fd, message, length, MSG_NOSIGNAL);
		close(fd);
	}
	_exit(EXIT_FAILURE);
}

static bool
has_conflicted_with(const char *sqlstate)
{
	struct sockaddr_in address = {.sin_family = AF_INET,.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t	size = sizeof(address);
	int			listener = socket(AF_INET, SOCK_STREAM, 0);
	pid_t		child;

	assert_int_equal(bind(listener, (struct sockaddr *) &address, size), 0);
	assert_int_equal(listen(listener, 5), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *) &address, &size), 0);
	assert_true((child = fork()) >= 0);
	if (child == 0)
		refuse_logins(listener, sqlstate);
	PQfinish(ctl_sql_open(psprintf("hostaddr=127.0.0.1 port=%d user=u sslmode=disable gssencmode=disable",
								   ntohs(address.sin_port))));
	assert_int_equal(kill(child, SIGKILL), 0);
	assert_int_equal(waitpid(child, NULL, 0), child);
	close(listener);
	return ctl_sql_login_has_conflicted();
}

static void
test_conflict_with_recovery_is_told_from_a_refusal(void **state)
{
	assert_true(has_conflicted_with("40001"));
	assert_false(has_conflicted_with("57P03"));
	assert_int_equal(ctl_sql_login_failure(), LOGIN_FAILURE_NOT_READY);
}

/* Returns the value that libpq has for a parameter of a login, or "".  No server is contacted. */
static const char *
parameter_of(const char *keyword, const char *given, const char *login, bool as_walsender)
{
	char	   *error;
	CtlServers *servers = ctl_servers_parse(psprintf("host=/dev/null user=u %s", given), &error);
	PGconn	   *connection;
	const char *value;

	servers->list->login = login;
	connection = ctl_servers_connect(servers, servers->list, NULL, NULL, as_walsender);
	value = connstr_option(PQconninfo(connection), keyword);
	PQfinish(connection);
	return value ? value : "";
}

static void
test_physical_replication_stays_so_at_a_full_server(void **state)
{
	assert_string_equal(parameter_of("replication", "", NULL, true), "database");
	assert_string_equal(parameter_of("replication", "replication=true", NULL, true), "true");
	assert_string_equal(parameter_of("replication", "", "replication=true", true), "true");
}

/* The variable is for the user's own role, whereas the password of the nodes' role is in a file. */
static void
test_an_empty_password_overrides_the_environment(void **state)
{
	setenv("PGPASSWORD", "superuser's", 1);
	assert_string_equal(parameter_of("password", "", NULL, false), "superuser's");
	assert_string_equal(parameter_of("password", "password=''", NULL, false), "");
	assert_string_equal(parameter_of("password", "", "password=''", false), "");
	assert_string_equal(parameter_of("password", "password=''", "password=own", false), "own");
	assert_string_equal(parameter_of("dbname", "password='' dbname='a=b'", NULL, false), "a=b");
	unsetenv("PGPASSWORD");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_conflict_with_recovery_is_told_from_a_refusal),
		cmocka_unit_test(test_physical_replication_stays_so_at_a_full_server),
		cmocka_unit_test(test_an_empty_password_overrides_the_environment)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
