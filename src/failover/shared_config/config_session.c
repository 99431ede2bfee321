/*-------------------------------------------------------------------------
 *
 * config_session.c
 *		Tries new shared values in one session, before any client gets them.
 *
 * A trial start does not show what a value does to sessions.  Neither do the sessions of the nodes and
 * of pg_leaderctl, which override many settings.  So the node logs in to its own server with all new
 * values that a session can set, whether or not the node overrides them, and does what any client
 * does.  The values are passed in the startup packet, which no log shows.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <ctype.h>

#include "access/xlogrecovery.h"
#include "failover/server/conninfo.h"
#include "failover/shared_config/config_files.h"
#include "failover/shared_config/config_session.h"
#include "internals/setting_info.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/client.h"
#include "shared/members.h"

#define ANSWER_LIMIT_NS		(5 * CLOCK_NS_PER_S)

/*
 * The test session is tried this many times, because on a busy host it can miss a time limit that is
 * tight but usable.
 */
#define ATTEMPTS			3

/*
 * The test session pauses for this long, and the new timeouts have to allow that.  This catches a
 * timeout of "60" that was meant as seconds, but is read as milliseconds.
 */
#define PAUSE_MS			60

/* Longer values are not tested, because a startup packet has at most 10000 bytes. */
#define LONGEST_VALUE		500

#define SCHEMA_QUERY \
"SELECT extnamespace::pg_catalog.regnamespace FROM pg_catalog.pg_extension" \
" WHERE extname OPERATOR(pg_catalog.=) 'pg_leader'"

typedef struct SessionPlan
{
	const char *options;		/* the "options" of the startup packet */
	bool		takes_time;		/* one of the values is a duration, so the
								 * session has to pause */
} SessionPlan;

/*
 * Builds the startup options of a session that tests new configuration values, from the changed
 * settings that any session may set.
 */
static SessionPlan
make_plan(const ConfigFiles *files)
{
	const char *present = config_files_read().settings;
	SessionPlan plan = {0};
	StringInfoData options;
	ListCell   *cell;

	initStringInfo(&options);
	foreach(cell, config_files_parse(files->settings))
	{
		const SharedSetting *shared = lfirst(cell);
		SettingInfo setting = setting_info_find(shared->name);
		const char *former = config_files_get(present, shared->name);

		if (!setting.exists || setting.is_placeholder || setting.context != PGC_USERSET ||
			strlen(shared->value) > LONGEST_VALUE || (former != NULL && strcmp(former, shared->value) == 0))
			continue;
		plan.takes_time |= (setting.flags & GUC_UNIT_TIME) != 0;
		appendStringInfo(&options, " --%s=", shared->name);
		for (const char *place = shared->value; *place != '\0'; place++)
			appendStringInfo(&options, "%s%c", isspace((unsigned char) *place) || *place == '\\' ? "\\" : "", *place);
	}
	plan.options = options.data;
	return plan;
}

/*
 * Spends PAUSE_MS in each state that a timeout may limit: idle outside of a transaction, idle within
 * one, and running a query.
 */
static void
take_time(Client *client)
{
	pg_usleep(PAUSE_MS * 1000L);
	(void) client_ask(client, "BEGIN");
	pg_usleep(PAUSE_MS * 1000L);
	(void) client_ask(client, "COMMIT");
	(void) client_ask(client, psprintf("SELECT pg_catalog.pg_sleep(%g)", PAUSE_MS / 1000.0));
}

static bool
shows(Client *client, const char *name, const char *value)
{
	return client_ask(client, psprintf("SHOW %s", name)) && strcmp(client_value(client, 0), value) == 0;
}

/*
 * Does the work of a session that tests new values of the settings for all nodes, and leaves any
 * failure in client->error.  The session reads pg_leader_status, which the administrator needs.  It
 * also rejects defaults that would break only a primary or only a standby: each node may get the other
 * role, and there may be no node in that role to try the values now.
 */
static void
work(Client *client, const SessionPlan *plan)
{
	if (plan->takes_time)
		take_time(client);
	if (client_ask(client, SCHEMA_QUERY))
		(void) client_ask(client, psprintf("SELECT FROM %s.pg_leader_status LIMIT 0", client_value(client, 0)));
	if (shows(client, "default_transaction_read_only", "on"))
		client->error = pstrdup("it would accept no writes");
	if (shows(client, "default_transaction_isolation", "serializable"))
		client->error = pstrdup("it could run no query in a hot standby");
}

/*
 * Runs one session on this server that tests new values of settings, as a walsender if "is_walsender".
 * Returns its error, or NULL, and sets *has_started to whether the login has succeeded.  Callers
 * ignore a failed login, since logins are tested after the reload (config_apply.c).
 *
 * The session turns default_transaction_read_only off before it applies the new values.  If the node's
 * own default were read-only, every test would otherwise fail, and nothing could be found out.
 */
static const char *
try_session_as(const SessionPlan *plan, bool is_walsender, bool *has_started)
{
	const char *conninfo = conninfo_for_rejoin(PrimaryConnInfo, members_address(guc_node_id)->host, PostPortNumber,
											   false);
	const char *options = connstr_value(conninfo, "options");
	const ConnstrItem items[] = {
		{"application_name", "pg_leader config"},
		{"options", psprintf("%s --default_transaction_read_only=off%s", options != NULL ? options : "",
							 plan->options)},
		{"replication", is_walsender ? "database" : NULL},
		{NULL}
	};
	Client	   *client = palloc0(sizeof(Client));

	client->connection = PQconnectStart(connstr_change(conninfo, items, NULL));
	client->deadline_ns = clock_now_ns() + ANSWER_LIMIT_NS;
	client->timeout_error = "the server did not answer in time";
	PG_TRY();
	{
		if ((*has_started = client_log_in(client)))
			work(client, plan);
	}
	PG_FINALLY();
	{
		(void) client_close(client);
	}
	PG_END_TRY();
	return client->error;
}

/*
 * Runs a session that tests new values of settings, and returns its error or NULL.  If the login
 * fails, it tries again as a walsender, which can run SQL too, and is admitted even when
 * max_connections is reached.  The nodes fetch changes of the shared configuration in the same way.
 */
static const char *
try_session(const SessionPlan *plan, bool *has_started)
{
	const char *error = try_session_as(plan, false, has_started);

	return *has_started ? error : try_session_as(plan, true, has_started);
}

const char *
config_session_find_problem(const ConfigFiles *files)
{
	const SessionPlan plan = make_plan(files);
	const SessionPlan unchanged = {""};
	const char *error = NULL;
	bool		has_started;

	if (plan.options[0] == '\0')
		return NULL;
	for (int attempt = 0; attempt < ATTEMPTS; attempt++)
	{
		if ((error = try_session(&plan, &has_started)) == NULL || !has_started)
			return NULL;
	}

	/*
	 * If a session without the new values fails too, they are not the cause.
	 */
	if (try_session(&unchanged, &has_started) != NULL)
		return NULL;
	return psprintf("a session could not work with it: %s%s", pnstrdup(error, strcspn(error, "\n")),
					plan.takes_time ? "; is a unit missing?" : "");
}
