/*-------------------------------------------------------------------------
 *
 * superuser.c
 *		Connects to a server of this host as a superuser.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/stat.h>

#include "bin/lib/conninfo.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/server/local.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"

/* How long to wait for a starting server to accept connections.  Its recovery may take very long. */
#define PATIENCE_S		3600

/* A login that has failed without a word of the server after this time was not turned away, but ignored. */
#define SILENCE_US		US_PER_S

static PGconn *
log_in(const CtlLocal *local, const char *database, const char *parameters, char **error)
{
	return ctl_sql_connect(ctl_postmaster_host(local), ctl_postmaster_port(local), database, local->superuser, NULL,
						   parameters, error);
}

PGconn *
ctl_superuser_try_connect(const CtlLocal *local, const char *database, char **error)
{
	return log_in(local, database, "", error);
}

/*
 * Logs in at the database "postgres", as ctl_superuser_try_connect() does.  While the server does not answer at all,
 * this tries again, and fails at --timeout.  That option does not break off a change that has begun.
 */
static PGconn *
await_answer(const CtlLocal *local, char **error)
{
	CtlWait		wait = ctl_wait_begin(PATIENCE_S * US_PER_S);

	if (ctl_result_has_changed())
		wait = ctl_wait_begin_fixed(PATIENCE_S * US_PER_S);
	do
	{
		CtlWait		attempt = ctl_wait_begin_fixed(SILENCE_US);
		int64		limit_us = ctl_wait_answer_limit_us(&wait, ctl_sql_connect_timeout() * US_PER_S);
		PGconn	   *connection = log_in(local, "postgres", ctl_conninfo_limit("", limit_us), error);

		if (connection || !LOGIN_FAILURE_IS_ABSENCE(ctl_sql_login_failure()) || !ctl_wait_is_over(&attempt))
			return connection;
		wait.detail = *error;
	} while (ctl_wait_for(&wait, "the local server to answer"));
	ctl_fail("could not connect to the local server", *error, NULL);
}

PGconn *
ctl_superuser_connect(const CtlLocal *local)
{
	const char *const keywords[] = {"host", "port", "dbname", "user", "connect_timeout", "application_name", NULL};
	CtlWait		wait = ctl_wait_begin_fixed(PATIENCE_S * US_PER_S);
	int			refusals = 0;
	PGconn	   *connection;
	char	   *error;

	while (!(connection = await_answer(local, &error)))
	{
		const char *const values[] = {
			ctl_postmaster_host(local), psprintf("%d", ctl_postmaster_port(local)), "postgres", local->superuser, "10",
			"pg_leaderctl", NULL
		};

		/*
		 * Give up only after two failures in a row with a server that accepts
		 * connections.  After the first, the server may have become ready
		 * just between the login and the ping.
		 */
		ctl_postmaster_check_running(local);
		refusals = PQpingParams(keywords, values, false) == PQPING_OK ? refusals + 1 : 0;
		wait.detail = error;
		if (refusals == 2 || !ctl_wait_for(&wait, "the local server to accept connections"))
			ctl_fail("could not connect to the local server", error,
					 ctl_hint(ctl_sql_login_failure() == LOGIN_FAILURE_FULL ?
							  HINT_FREE_CONNECTION : HINT_NEEDS_SUPERUSER));
	}
	if (!PQparameterStatus(connection, "is_superuser") ||
		strcmp(PQparameterStatus(connection, "is_superuser"), "on") != 0)
		ctl_fail(psprintf("role \"%s\" is not a superuser", PQuser(connection)), NULL, ctl_hint(HINT_NAME_SUPERUSER));
	return connection;
}
