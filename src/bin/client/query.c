/*-------------------------------------------------------------------------
 *
 * query.c
 *		Sends one query to several servers at once, under a common time limit.
 *
 * The only wait for servers is one poll() for all of them: logins
 * (connection.c) and queries use libpq's asynchronous functions.  The
 * connection to a server that has not answered in time is closed, so that a
 * late answer is not mistaken for the answer to the next query.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>
#include <poll.h>
#include <time.h>
#include <unistd.h>

#include "bin/client/connection.h"
#include "bin/client/extension.h"
#include "bin/client/query.h"
#include "bin/client/session.h"
#include "bin/lib/clock.h"
#include "bin/output/hint.h"
#include "common/server_files.h"
#include "common/username.h"
#include "pqexpbuffer.h"

/*
 * The statements that precede each query, in the same message.  The server
 * runs the whole message as one transaction, so these settings end with it,
 * whether it succeeds or fails.  That matters because a pooler such as
 * PgBouncer then gives the session to another client.
 *
 * A pooler does not pass on CTL_SESSION_OPTIONS, so some of them are repeated
 * here.  The server's timeouts are turned off, and this program applies its
 * own, since those of a role or a database may be shorter than the wait that a
 * query asks for.  transaction_timeout does not exist in all versions.  The
 * last statement produces the first result with rows.
 */
static const char *const preamble =
"SET TRANSACTION ISOLATION LEVEL READ COMMITTED;"	/* a standby rejects
													 * SERIALIZABLE */
"SET LOCAL search_path = " CTL_SEARCH_PATH ";"
"SET LOCAL statement_timeout = 0;"
"SET LOCAL client_min_messages = warning;"
"SET LOCAL IntervalStyle = postgres;"
"SET LOCAL DateStyle = ISO;"
"SET LOCAL TimeZone = 'UTC';"
"SELECT CASE WHEN current_setting('transaction_timeout', true) <> '0'"
" THEN set_config('transaction_timeout', '0', true) END, " CTL_ALLOW_VIEWS("true") ";";

/*
 * The numbers of the results with rows in the answer to one message; the first
 * is the preamble's.  A connection's first message only looks up the
 * extension, whose schema the queries need.  Each later message asserts that
 * the lookup is still valid, and then runs the query.
 */
#define EXTENSION_RESULT	2
#define QUESTION_RESULT		3

/*
 * An additional column of the assertion about the extension, which checks
 * CtlServer.identity, and the SQLSTATE with which it fails at another node.
 */
#define IDENTITY_ASSERTION	", (CASE WHEN %s THEN 't' ELSE 'another node' END)::boolean"
#define WRONG_IDENTITY		"22P02"

#define INSUFFICIENT_PRIVILEGE	"42501"

/*
 * Sets application_name for one transaction.  As a startup parameter, the name
 * would stay in a pooled session, since PgBouncer does not reset it for a next
 * client that has none.
 */
static const char *const own_name =
"SET LOCAL application_name = pg_leaderctl;";

/*
 * How long we still wait for outstanding answers once we know enough.  A
 * server logs a message if its client disconnects in the middle of a query,
 * and this avoids most of those.
 */
#define PARTING_US	INT64CONST(100000)

/* The time for the lookup of a host name if it does not count otherwise.  It allows for several dead name servers. */
#define LOOKUP_LIMIT_US	INT64CONST(30000000)

/* The longest time between two calls of CtlRepetition.is_interrupted. */
#define CHECK_INTERVAL_US	100000

static bool
is_under_way(const CtlNode *node)
{
	return node->state == CTL_RESOLVING || node->state == CTL_PAUSING || node->state == CTL_CONNECTING ||
		node->state == CTL_ASKING;
}

/* Frees the node's result or error, and makes the node CTL_IDLE.  The connection stays open. */
static void
forget_answer(CtlNode *node)
{
	PQclear(node->result);
	PQclear(node->plain);
	node->result = node->plain = NULL;
	pg_free(node->message);
	pg_free(node->detail);
	pg_free(node->hint);
	pg_free(node->warning);
	pg_free(node->reason);
	node->message = node->detail = node->hint = node->warning = node->reason = NULL;
	node->sqlstate[0] = '\0';
	node->lacks_extension = false;
	node->state = CTL_IDLE;

	/*
	 * A node that the caller has excluded from all queries, by setting
	 * known_failure, keeps the kind of its failure.
	 */
	if (!node->known_failure)
	{
		node->has_timed_out = false;
		node->failure = LOGIN_FAILURE_NONE;
	}
}

/*
 * Could the server's transaction_timeout end this new session before its first
 * message has turned the setting off, or has shown that it is off?
 */
static bool
may_time_out(const CtlNode *node)
{
	return (node->looks_up || node->owner == CTL_OPENED_FOR_CALLER) && !node->login.limits_transactions &&
		!node->is_pooler && node->version >= CTL_TRANSACTION_TIMEOUT_VERSION;
}

/* Does this result of a new session show that transaction_timeout may have been on? */
static bool
shows_transaction_timeout(const CtlNode *node, const PGresult *result)
{
	if (node->owner == CTL_OPENED_FOR_CALLER)
		return PQntuples(result) != 1 || strcmp(PQgetvalue(result, 0, 0), "0") != 0;
	return PQntuples(result) == 1 && node->results == 1 && !PQgetisnull(result, 0, 0);
}

/*
 * Handles a connection that was lost during a query.  Connects again if the
 * connection was a reused one or another node's, since the server may merely
 * have been restarted in between, or if transaction_timeout may have ended the
 * session.  Otherwise the node becomes unreachable with the given message.
 * The owner of a lent connection gets the server's last error, if there is one.
 */
static void
handle_disconnect(const CtlServers *servers, CtlNode *node, const char *message)
{
	if (node->owner == CTL_LENT_BY_CALLER)
	{
		if (!node->result && !PQisBusy(node->connection))
			node->result = PQgetResult(node->connection);
		if (PQresultStatus(node->result) != PGRES_FATAL_ERROR)
			forget_answer(node);
		node->state = CTL_UNREACHABLE;
	}
	else if (node->reused || node->is_guest || may_time_out(node))
	{
		node->login.limits_transactions |= may_time_out(node);
		forget_answer(node);
		ctl_connection_begin(servers, node);
	}
	else
	{
		char	   *copy = pg_strdup(message);

		forget_answer(node);
		ctl_connection_give_up(node, copy);
		pg_free(copy);
	}
}

/*
 * Returns "user@host" for the user who runs this program, for the server's log
 * and history.  Characters that would need escaping in an SQL literal, in any
 * encoding, are replaced by "?".
 */
static const char *
invoker(void)
{
	static char *text = NULL;
	const char *user = getenv("SUDO_USER");
	char		host[HOST_NAME_MAX + 1] = "";
	char	   *error;

	if (text)
		return text;
	/* cppcheck-suppress getloginCalled; there is one thread */
	if (!user && (user = getlogin()) == NULL && (user = get_user_name(&error)) == NULL)
		user = "?";
	(void) gethostname(host, sizeof(host));
	text = psprintf("%.64s@%s", user, host);
	for (char *c = text; *c != '\0'; c++)
	{
		if (*c < ' ' || *c > '~' || *c == '\'' || *c == '\\')
			*c = '?';
	}
	return text;
}

/*
 * Sends the next message on the node's connection.  It begins with statements
 * that set up the transaction.  If we do not know the extension's schema,
 * version and privileges yet, it then only looks them up.  Otherwise it has
 * expressions that fail if the extension has changed or the server is not the
 * expected node, and then the query itself.  A session for the caller, which
 * may be one for replication, is at most asked for its transaction_timeout.
 */
static void
send_query(const CtlServers *servers, CtlNode *node)
{
	PQExpBuffer text;
	bool		sent;

	node->state = CTL_ASKING;
	node->lost = false;
	node->results = 0;
	if (!node->query)
	{
		if (node->owner != CTL_OPENED_FOR_CALLER || !may_time_out(node))
			node->state = CTL_ANSWERED;
		else if (!PQsendQuery(node->connection, "SHOW transaction_timeout"))
			handle_disconnect(servers, node, PQerrorMessage(node->connection));
		return;
	}
	text = createPQExpBuffer();
	node->looks_up = !ctl_extension_prepare(node->extension, node->query);
	if (node->route->identity && !ctl_extension_prepare(node->extension, node->route->identity))
		node->looks_up = true;
	appendPQExpBuffer(text, "%s%s", preamble, servers->has_application_name ? "" : own_name);
	appendPQExpBuffer(text, "SET LOCAL " INVOKER_SETTING " = '%s';", invoker());
	appendPQExpBufferStr(text, "SET LOCAL " CLIENT_VERSION_SETTING " = '" PG_LEADER_VERSION "';");
	if (node->looks_up)
	{
		char	   *lookup = ctl_extension_query();

		ctl_connection_forget_extension(node);
		appendPQExpBufferStr(text, lookup);
		pg_free(lookup);
	}
	else
	{
		char	   *assertion = ctl_extension_assertion(node->connection, node->extension);
		char	   *question = ctl_extension_qualify(node->connection, node->extension, node->query);

		appendPQExpBufferStr(text, assertion);
		if (node->route->identity)
		{
			char	   *identity = ctl_extension_qualify(node->connection, node->extension, node->route->identity);

			appendPQExpBuffer(text, IDENTITY_ASSERTION, identity);
			pg_free(identity);
		}
		appendPQExpBuffer(text, ";%s", question);
		pg_free(assertion);
		pg_free(question);
	}
	sent = PQsendQuery(node->connection, text->data) == 1;
	destroyPQExpBuffer(text);
	node->sent = node->sent || (sent && !node->looks_up);
	if (!sent)
		handle_disconnect(servers, node, PQerrorMessage(node->connection));
}

/*
 * Returns an allocated copy of the first line of an error field, or NULL if
 * the field is missing.
 */
static char *
error_field(const PGresult *result, int field)
{
	const char *text = PQresultErrorField(result, field);

	return text ? pnstrdup(text, strcspn(text, "\n")) : NULL;
}

/*
 * libpq's notice receiver.  Keeps the last warning in the node, if there is one, and drops all other notices.  It
 * also drops the shutdown warnings (SQLSTATE 57P..), which a primary sends when it restarts after it has handed over
 * to another node.
 */
static void
receive_notice(void *arg, const PGresult *notice)
{
	CtlNode    *node = arg;
	const char *severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
	const char *sqlstate = PQresultErrorField(notice, PG_DIAG_SQLSTATE);

	if (!node || (sqlstate && strncmp(sqlstate, "57P", strlen("57P")) == 0))
		return;
	if (severity && strcmp(severity, "WARNING") == 0)
	{
		pg_free(node->warning);
		node->warning = error_field(notice, PG_DIAG_MESSAGE_PRIMARY);
	}
}

/*
 * Copies the server's error into the node.  Any severity other than ERROR
 * means that the session has ended.
 */
static void
take_error(CtlNode *node, const PGresult *result)
{
	const char *severity = PQresultErrorField(result, PG_DIAG_SEVERITY_NONLOCALIZED);
	const char *sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);

	strlcpy(node->sqlstate, sqlstate ? sqlstate : "", sizeof(node->sqlstate));
	node->lost = severity && strcmp(severity, "ERROR") != 0;
	node->message = error_field(result, PG_DIAG_MESSAGE_PRIMARY);
	node->detail = error_field(result, PG_DIAG_MESSAGE_DETAIL);
	node->hint = error_field(result, PG_DIAG_MESSAGE_HINT);
	node->reason = error_field(result, PG_DIAG_CONSTRAINT_NAME);
	if (!node->message)
		node->message = pg_strdup("the server answered in an unexpected way");
}

/*
 * Processes one result of the current message.  A message has several
 * statements, so this keeps only the row that describes the installed
 * extension, the rows of the caller's query, or the first error, and frees
 * any other result.  In a caller's session, it keeps the last one.
 */
static void
take_result(CtlNode *node, PGresult *result)
{
	bool		rows = PQresultStatus(result) == PGRES_TUPLES_OK;
	const char *sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);

	node->results += rows;

	/*
	 * If transaction_timeout was on, it may have been about to end the
	 * session.  Treat the connection as lost, so that we log in again with
	 * the setting turned off.
	 */
	if (may_time_out(node) && shows_transaction_timeout(node, result))
		node->lost = true;
	if (node->owner != CTL_OWNED_BY_NODE)
	{
		PQclear(node->result);
		node->result = result;
	}
	else if (!node->message && rows && node->looks_up && node->results == EXTENSION_RESULT)
		node->extension = result;
	else if (!node->message && rows && node->results == QUESTION_RESULT)
		node->result = result;
	else
	{
		if (!node->looks_up && node->results < EXTENSION_RESULT &&
			sqlstate && strcmp(sqlstate, CTL_EXTENSION_CHANGED) == 0)
			ctl_connection_forget_extension(node);
		else if (!node->message && !rows && PQresultStatus(result) != PGRES_COMMAND_OK)
			take_error(node, result);
		PQclear(result);
	}
}

/*
 * Replaces the node's error message if the real cause is that the extension is
 * not installed, or that the user may not use its schema.  The server's own
 * message would be misleading then, such as that a function or a view does not
 * exist.
 */
static void
explain_error(CtlNode *node)
{
	const PGresult *extension = node->extension;
	bool		installed = extension && !PQgetisnull(extension, 0, CTL_EXTENSION_SCHEMA);

	if (!extension || node->results < EXTENSION_RESULT ||
		(installed && PQgetvalue(extension, 0, CTL_EXTENSION_IS_USABLE)[0] == 't'))
		return;

	pg_free(node->message);
	pg_free(node->detail);
	pg_free(node->hint);
	node->lacks_extension = !installed;
	if (installed)
	{
		const char *schema = PQgetvalue(extension, 0, CTL_EXTENSION_SCHEMA);

		node->message = psprintf("permission denied for schema %s", schema);
		node->detail = pg_strdup("Extension \"pg_leader\" is installed there.");
		node->hint = ctl_hint_with(HINT_GRANT_SCHEMA, psprintf("%s TO %s", schema,
															   PQgetvalue(extension, 0, CTL_EXTENSION_USER)));
	}
	else
	{
		node->message = psprintf("extension \"pg_leader\" is not installed in database \"%s\"",
								 PQdb(node->connection));
		node->detail = NULL;
		node->hint = ctl_hint(HINT_CREATE_EXTENSION_OR_NAME_DATABASE);
	}
}

/*
 * Called when all results of a message have arrived.  Sends the caller's
 * query next if this message only looked up the extension's schema and
 * version, and repeats that lookup if the extension has changed since.
 * Otherwise sets the node's final state.
 */
static void
conclude(const CtlServers *servers, CtlNode *node)
{
	ctl_connection_stop_canceling(node);
	node->is_guest = false;
	if (!node->message && node->query && (node->looks_up || !node->extension))
		send_query(servers, node);
	else if (!node->message)
		node->state = CTL_ANSWERED;
	else if (node->results < EXTENSION_RESULT && strcmp(node->sqlstate, WRONG_IDENTITY) == 0)
	{
		forget_answer(node);
		node->sent = false;
		ctl_connection_give_up(node, "the server at this address is not the expected node of this cluster");
		node->failure = LOGIN_FAILURE_OTHER_CLUSTER;
	}
	else
	{
		explain_error(node);
		if (node->server->is_found && node->server->login && !node->hint &&
			strcmp(node->sqlstate, INSUFFICIENT_PRIVILEGE) == 0)
			node->hint = ctl_hint(HINT_RENEW_GRANTS);
		node->state = CTL_REFUSED;

		/*
		 * Parts of a query are included only if the user has certain
		 * privileges.  One of these may have been revoked since we looked
		 * them up, so look them up again next time.
		 */
		if (strcmp(node->sqlstate, INSUFFICIENT_PRIVILEGE) == 0)
			ctl_connection_forget_extension(node);
	}
}

/* Reads what the server has sent, and processes each result that is complete. */
static void
continue_to_ask(const CtlServers *servers, CtlNode *node)
{
	if (PQconsumeInput(node->connection) == 1 && PQflush(node->connection) >= 0)
	{
		while (!node->lost && !PQisBusy(node->connection))
		{
			PGresult   *result = PQgetResult(node->connection);
			bool		is_last = !result || PQresultStatus(result) == PGRES_COPY_BOTH;

			if (result)
				take_result(node, result);
			if (is_last)
			{
				conclude(servers, node);
				return;
			}
		}
		if (!node->lost && PQstatus(node->connection) == CONNECTION_OK)
			return;
	}
	handle_disconnect(servers, node,
					  node->lost ? node->message : PQerrorMessage(node->connection));
}

/*
 * Begins a query of one node, on its open connection if it has one.
 * is_repeatable allows the query to be sent again if that connection turns out
 * to be lost.
 */
static void
start(const CtlServers *servers, CtlNode *node, const char *query,
	  bool is_repeatable)
{
	forget_answer(node);
	node->query = query;
	node->sent = false;
	if (node->known_failure)
		ctl_connection_give_up(node, node->known_failure);
	else if (ctl_connection_is_open(node))
	{
		/*
		 * Give libpq the node's address again, since the array that holds the
		 * node may have been reallocated.
		 */
		(void) PQsetNoticeReceiver(node->connection, receive_notice, node);
		node->reused = is_repeatable;
		send_query(servers, node);
	}
	else
		ctl_connection_begin(servers, node);
}

/*
 * Returns the descriptor and the events that the node waits for.  The
 * descriptor is -1 if there are none.
 */
static struct pollfd
awaited_of(const CtlNode *node)
{
	struct pollfd await = {.fd = -1};

	switch (node->state)
	{
		case CTL_RESOLVING:
			await.fd = node->resolver.fd;
			await.events = POLLIN;
			break;
		case CTL_CONNECTING:
			await.fd = PQsocket(node->connection);
			await.events = node->awaited;
			break;
		case CTL_ASKING:
			await.fd = PQsocket(node->connection);
			await.events = POLLIN;
			if (PQflush(node->connection) == 1)
				await.events |= POLLOUT;
			break;
		default:
			break;
	}
	return await;
}

/* Advances the node's host name lookup, login or query after poll() has found its descriptor ready. */
static void
go_on(const CtlServers *servers, CtlNode *node)
{
	if (node->state == CTL_CONNECTING)
		(void) PQsetNoticeReceiver(node->connection, receive_notice, node);
	if (node->state == CTL_ASKING)
		continue_to_ask(servers, node);
	else if (ctl_connection_continue(servers, node))
	{
		/* The connection may be another node's. */
		(void) PQsetNoticeReceiver(node->connection, receive_notice, node);
		send_query(servers, node);
	}
}

bool
ctl_query_advance(const CtlServers *servers, CtlNode *nodes, int count, int64 until_us)
{
	struct pollfd *awaited = pg_malloc(count * sizeof(struct pollfd));
	CtlNode   **awaited_nodes = pg_malloc(count * sizeof(CtlNode *));
	int			awaited_count = 0;
	int64		left_us;
	bool		is_ready;
	int			i;

	/*
	 * Leave out idle nodes: poll() rejects more entries than the limit on
	 * open files.
	 */
	for (i = 0; i < count; i++)
	{
		awaited[awaited_count] = awaited_of(&nodes[i]);
		awaited_nodes[awaited_count] = &nodes[i];
		awaited_count += awaited[awaited_count].fd >= 0;
		if (nodes[i].state == CTL_PAUSING)
			until_us = Min(until_us, nodes[i].resume_us);
	}

	left_us = Max(0, until_us - ctl_clock_now_us());
	is_ready = poll(awaited, awaited_count, (int) Min((left_us + 999) / 1000, INT_MAX)) > 0;
	for (i = 0; is_ready && i < awaited_count; i++)
	{
		if (awaited[i].revents != 0)
			go_on(servers, awaited_nodes[i]);
	}
	for (i = 0; i < count; i++)
	{
		if (nodes[i].state == CTL_PAUSING && ctl_clock_now_us() >= nodes[i].resume_us)
			go_on(servers, &nodes[i]);
	}
	pg_free(awaited);
	pg_free(awaited_nodes);
	return is_ready;
}

static bool
is_any_under_way(const CtlNode *nodes, int count)
{
	while (count > 0)
	{
		if (is_under_way(&nodes[--count]))
			return true;
	}
	return false;
}

/*
 * Waits briefly for the outstanding answers after the caller has learned
 * enough, because a server logs a message if its client disconnects during a
 * query.  Answers that arrive in this time are recorded as usual.
 */
static void
drain_pending(const CtlServers *servers, CtlNode *nodes, int count)
{
	int64		until_us = ctl_clock_now_us() + PARTING_US;

	while (is_any_under_way(nodes, count) && ctl_clock_now_us() < until_us)
		(void) ctl_query_advance(servers, nodes, count, until_us);
}

/*
 * Marks a node whose query has exceeded limit_us as unreachable, with a
 * message that names the missing step.
 */
static void
end_question(CtlNode *node, int64 limit_us)
{
	static const char *const missing[] = {
		[CTL_RESOLVING] = "address of the host not found",
		[CTL_PAUSING] = "no free connection",
		[CTL_CONNECTING] = "no connection",
		[CTL_ASKING] = "no answer",
	};
	char	   *message;

	message = psprintf("%s within %g s", missing[node->state],
					   (limit_us + 500) / 1000 / 1000.0);
	node->timeout_cause = ctl_connection_timeout_cause(node);
	node->was_accepted = node->state == CTL_CONNECTING && PQstatus(node->connection) != CONNECTION_STARTED;
	forget_answer(node);
	ctl_connection_give_up(node, message);
	node->has_timed_out = true;
	node->failure = LOGIN_FAILURE_TIMEOUT;
	pg_free(message);
}

/*
 * Ends the queries whose time is up, and returns the earliest deadline of those that are still under way, or 0 if
 * there are none.  This also moves the deadlines for CtlServers.limits_each_address.
 */
static int64
apply_deadlines(const CtlServers *servers, CtlNode *nodes, int count, int64 limit_us)
{
	int64		now_us = ctl_clock_now_us();
	int64		earliest_us = 0;

	for (CtlNode *node = nodes; node < nodes + count; node++)
	{
		if (servers->limits_each_address && !node->is_hurried)
		{
			bool		is_resolving = node->state == CTL_RESOLVING;

			if (is_resolving != node->was_resolving)
				node->deadline_us = now_us + (is_resolving ? Max(limit_us, LOOKUP_LIMIT_US) : limit_us);
			else if (now_us >= node->deadline_us && ctl_connection_try_next_address(servers, node))
				node->deadline_us = now_us + limit_us;
			node->was_resolving = is_resolving;
		}
		if (is_under_way(node) && now_us >= node->deadline_us)
			end_question(node, limit_us);
		if (is_under_way(node) && (earliest_us == 0 || node->deadline_us < earliest_us))
			earliest_us = node->deadline_us;
	}
	return earliest_us;
}

/*
 * Sends a query to several nodes at once, and waits until all have answered,
 * settled() is satisfied, or the deadline passes.  This is the common code of
 * ctl_query_ask(), ctl_query_ask_some() and ctl_query_act().  If "chosen" is
 * NULL, all nodes are queried.
 */
static void
ask(const CtlServers *servers, CtlNode *nodes, int count, const bool *chosen,
	const char *query, bool is_repeatable, int64 deadline_us, CtlSettled settled,
	const void *about)
{
	int64		limit_us = deadline_us - ctl_clock_now_us();
	bool		enough = false;
	int64		until_us;
	int			i;

	for (i = 0; i < count; i++)
	{
		CtlNode    *node = &nodes[i];

		node->is_hurried = node->has_timed_out && node->last_chance_us != 0;
		node->was_resolving = false;
		node->deadline_us = node->is_hurried ? Min(deadline_us, node->last_chance_us) : deadline_us;
		if (node->short_limit_us != 0)
			node->deadline_us = Min(node->deadline_us, ctl_clock_now_us() + node->short_limit_us);
		node->last_chance_us = 0;
		if (chosen && !chosen[i])
			forget_answer(node);
		else if (!node->is_hurried || node->deadline_us > ctl_clock_now_us())
			start(servers, node, query, is_repeatable);
	}

	while (!enough && (until_us = apply_deadlines(servers, nodes, count, limit_us)) != 0)
	{
		(void) ctl_query_advance(servers, nodes, count, until_us);
		enough = settled && settled(nodes, count, about);
	}

	if (enough)
		drain_pending(servers, nodes, count);
	for (i = 0; i < count; i++)
	{
		if (!is_under_way(&nodes[i]))
		{
			nodes[i].short_limit_us = 0;
			continue;
		}

		/* A server that was silent counts as such until it answers. */
		if (nodes[i].is_hurried)
			end_question(&nodes[i], limit_us);
		else
		{
			ctl_connection_end(&nodes[i]);
			forget_answer(&nodes[i]);
		}
	}
}

void
ctl_query_ask(const CtlServers *servers, CtlNode *nodes, int count,
			  const char *query, int64 deadline_us, CtlSettled settled,
			  const void *about)
{
	ask(servers, nodes, count, NULL, query, true, deadline_us, settled, about);
}

void
ctl_query_ask_some(const CtlServers *servers, CtlNode *nodes, int count,
				   const bool *chosen, const char *query, int64 deadline_us)
{
	ask(servers, nodes, count, chosen, query, true, deadline_us, NULL, NULL);
}

void
ctl_query_ask_aside(const CtlServers *servers, const CtlNode *nodes, CtlNode *answers,
					int count, const bool *chosen, const char *query, int64 deadline_us)
{
	/* Only the private fields of the nodes change. */
	CtlNode    *lenders = unconstify(CtlNode *, nodes);

	for (int i = 0; i < count; i++)
	{
		answers[i].server = nodes[i].server;
		ctl_connection_move(&lenders[i], &answers[i]);
	}
	ask(servers, answers, count, chosen, query, true, deadline_us, NULL, NULL);
	for (int i = 0; i < count; i++)
		ctl_connection_move(&answers[i], &lenders[i]);
}

void
ctl_query_act(const CtlServers *servers, CtlNode *node, const char *statement,
			  int64 deadline_us)
{
	ask(servers, node, 1, NULL, statement, false, deadline_us, NULL, NULL);
}

PGconn *
ctl_query_log_in(const CtlServers *servers, CtlNode *node, int64 deadline_us)
{
	PGconn	   *connection;

	node->owner = CTL_OPENED_FOR_CALLER;
	ask(servers, node, 1, NULL, NULL, false, deadline_us, NULL, NULL);
	connection = node->connection;
	node->connection = NULL;
	(void) PQsetNoticeReceiver(connection, receive_notice, NULL);
	return connection;
}

void
ctl_query_borrow(CtlNode *node, PGconn *connection)
{
	node->owner = CTL_LENT_BY_CALLER;
	node->state = CTL_ASKING;
	node->connection = connection;
	continue_to_ask(NULL, node);
}

/*
 * If the query of "asked" has finished, moves its result or error into
 * "known", the caller's node, and returns true.  "asked" is then idle.
 */
static bool
take_answer(CtlNode *known, CtlNode *asked)
{
	if (is_under_way(asked) || asked->state == CTL_IDLE)
		return false;

	forget_answer(known);
	known->state = asked->state;
	known->result = asked->result;
	known->message = asked->message;
	known->detail = asked->detail;
	known->hint = asked->hint;
	known->warning = asked->warning;
	known->reason = asked->reason;
	known->sent = asked->sent;
	known->has_timed_out = asked->has_timed_out;
	known->failure = asked->failure;
	strlcpy(known->sqlstate, asked->sqlstate, sizeof(known->sqlstate));

	asked->result = NULL;
	asked->message = asked->detail = asked->hint = asked->warning = asked->reason = NULL;
	asked->state = CTL_IDLE;
	return true;
}

/*
 * One step of polling a node.  "asked" runs the queries, and "known" is the
 * caller's copy of the node, with the last answer.  This ends a query that is
 * overdue, moves a finished answer from "asked" to "known", and starts the
 * next query if that is due.  Returns true if "known" has a new answer or
 * failure.  The answer is collected before the next query starts, or else an
 * answer that took longer than the interval would be lost.
 */
static bool
repeat_query(const CtlServers *servers, CtlNode *known, CtlNode *asked,
			 const CtlRepetition *repetition)
{
	int64		now_us = ctl_clock_now_us();
	bool		news;

	if (is_under_way(asked) && now_us >= asked->deadline_us)
		end_question(asked, repetition->limit_us);
	news = take_answer(known, asked);
	if (is_under_way(asked) || now_us < asked->next_query_us)
		return news;

	start(servers, asked,
		  asked->next_query_us == 0 ? repetition->first_query : repetition->query,
		  true);
	asked->deadline_us = now_us + repetition->limit_us;
	asked->next_query_us = now_us + repetition->interval_us;
	return take_answer(known, asked) || news;	/* the new query may fail at
												 * once */
}

/*
 * Withdraws first_query, the statement that a node gets once before it is
 * polled with the regular query.  Cancels it if it is running, or replaces it
 * by the regular query if it is still unsent.
 */
static void
withdraw(CtlNode *asked, const CtlRepetition *repetition)
{
	if (asked->query != repetition->first_query)
		return;
	if (asked->state == CTL_ASKING && !asked->looks_up)
		ctl_connection_cancel(asked);
	else
		asked->query = repetition->query;
}

bool
ctl_query_repeat(const CtlServers *servers, CtlNode *nodes, int count,
				 const CtlRepetition *repetition, CtlSettled settled,
				 const void *about)
{
	CtlNode    *asked = pg_malloc0(count * sizeof(CtlNode));
	int64		end_us = repetition->end_us;
	bool		withdraws = false;
	bool		enough = false;
	int			i;

	for (i = 0; i < count; i++)
		asked[i].server = nodes[i].server;

	while (!enough)
	{
		int64		now_us = ctl_clock_now_us();
		int64		until_us;
		bool		news = false;

		if (repetition->is_interrupted && !withdraws &&
			(now_us >= end_us || repetition->is_interrupted()))
		{
			withdraws = true;
			end_us = now_us + repetition->grace_us;
		}
		if (now_us >= end_us)
			break;

		/*
		 * Wake up regularly, because poll() is not interrupted by a signal
		 * that arrives just before the call.
		 */
		until_us = repetition->is_interrupted ? Min(end_us, now_us + CHECK_INTERVAL_US) : end_us;
		for (i = 0; i < count; i++)
		{
			news = repeat_query(servers, &nodes[i], &asked[i], repetition) || news;
			if (withdraws)
				withdraw(&asked[i], repetition);
			until_us = Min(until_us, is_under_way(&asked[i]) ?
						   asked[i].deadline_us : asked[i].next_query_us);
		}
		enough = news && settled(nodes, count, about);
		if (!enough)
			(void) ctl_query_advance(servers, asked, count, until_us);
	}

	if (enough)
		drain_pending(servers, asked, count);

	/*
	 * Record a timeout for each node that has never answered, so that the
	 * caller can report why.
	 */
	for (i = 0; i < count && !enough; i++)
	{
		if (nodes[i].state == CTL_IDLE && is_under_way(&asked[i]))
		{
			end_question(&asked[i], repetition->limit_us);
			(void) take_answer(&nodes[i], &asked[i]);
		}
	}
	ctl_query_end(asked, count);
	pg_free(asked);
	return enough;
}

void
ctl_query_share_silence(const CtlNode *from, CtlNode *to)
{
	if (!from->has_timed_out)
		return;
	forget_answer(to);
	ctl_connection_give_up(to, from->message);
	to->has_timed_out = true;
	to->timeout_cause = from->timeout_cause;
	to->failure = from->failure;
}

void
ctl_query_exclude(CtlNode *node, const char *reason)
{
	forget_answer(node);
	node->known_failure = pg_strdup(reason);
	ctl_connection_give_up(node, reason);
}

void
ctl_query_end(CtlNode *nodes, int count)
{
	int			i;

	for (i = 0; i < count; i++)
	{
		ctl_connection_end(&nodes[i]);
		forget_answer(&nodes[i]);
		pg_free(nodes[i].first_failure);
		pg_free(nodes[i].full_error);
		pg_free(nodes[i].addresses);
		nodes[i].first_failure = nodes[i].full_error = nodes[i].addresses = NULL;
	}
}
