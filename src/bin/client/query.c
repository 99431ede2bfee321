/*-------------------------------------------------------------------------
 *
 * query.c
 *		Asks several servers the same at once, with a time limit for all.
 *
 * Nothing here waits for a server but the one poll() for all of them: logins
 * (connection.c) and questions use libpq's asynchronous functions.  A server
 * that has not answered in time loses its connection, so that a late answer
 * is not taken for one to the next question.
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
#include "common/server_files.h"
#include "common/username.h"
#include "pqexpbuffer.h"

/*
 * What precedes each question, in one message with it.  The server makes one
 * transaction of that, and what is set here ends with it, however it ends: a
 * pooler such as PgBouncer gives the session to somebody else then.
 *
 * A pooler does not pass on CTL_SESSION_OPTIONS, so some are repeated here.
 * The time limits are this program's own, as those of a role or a database may
 * be shorter than what the server is to wait for.  Not each version has the
 * second.  The last statement gives the first result with rows.
 */
static const char *const preamble =
"SET TRANSACTION ISOLATION LEVEL READ COMMITTED;"	/* a standby has no other */
"SET LOCAL search_path = " CTL_SEARCH_PATH ";"
"SET LOCAL statement_timeout = 0;"
"SET LOCAL client_min_messages = warning;"
"SET LOCAL IntervalStyle = postgres;"
"SET LOCAL DateStyle = ISO;"
"SET LOCAL TimeZone = 'UTC';"
"SELECT CASE WHEN current_setting('transaction_timeout', true) <> '0'"
" THEN set_config('transaction_timeout', '0', true) END, " CTL_ALLOW_VIEWS("true") ";";

/*
 * A connection's first message asks for the extension, whose schema the questions need.
 * Each later one asserts that the answer still holds, and then has the question.
 */
#define EXTENSION_RESULT	2
#define QUESTION_RESULT		3

/* A further column of that assertion, and its error. */
#define IDENTITY_ASSERTION	", (CASE WHEN %s THEN 't' ELSE 'another node' END)::boolean"
#define WRONG_IDENTITY		"22P02"

#define INSUFFICIENT_PRIVILEGE	"42501"

/*
 * At the start of a session, the name would stay in it: PgBouncer does not
 * take it back from a session whose next user has none.
 */
static const char *const own_name =
"SET LOCAL application_name = pg_leaderctl;";

/*
 * When enough is known, those that are about to answer are given so long: if
 * the client goes first, their servers note that in their logs.
 */
#define PARTING_US	INT64CONST(100000)

/* Between two calls of CtlRepetition.is_interrupted. */
#define CHECK_INTERVAL_US	100000

static bool
is_under_way(const CtlNode *node)
{
	return node->state == CTL_RESOLVING || node->state == CTL_CONNECTING ||
		node->state == CTL_ASKING;
}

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
	node->state = CTL_IDLE;

	/* A failure that is known keeps its reason. */
	if (!node->known_failure)
	{
		node->has_timed_out = false;
		node->failure = LOGIN_FAILURE_NONE;
	}
}

/* Could transaction_timeout end this new session before the preamble has turned it off? */
static bool
may_time_out(const CtlNode *node)
{
	return node->looks_up && !node->limits_transactions && !node->is_pooler &&
		node->version >= CTL_TRANSACTION_TIMEOUT_VERSION;
}

/* The server may have been restarted since the last time: then once more. */
static void
handle_disconnect(const CtlServers *servers, CtlNode *node, const char *message)
{
	PQclear(node->result);
	node->result = NULL;
	if (node->reused || may_time_out(node))
	{
		node->limits_transactions |= may_time_out(node);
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

/* Who runs this program, for the server's log and history.  It needs no escaping in any encoding. */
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

static void
send_query(const CtlServers *servers, CtlNode *node)
{
	PQExpBuffer text = createPQExpBuffer();
	bool		sent;

	node->state = CTL_ASKING;
	node->lost = false;
	node->results = 0;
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

static char *
error_field(const PGresult *result, int field)
{
	const char *text = PQresultErrorField(result, field);

	return text ? pnstrdup(text, strcspn(text, "\n")) : NULL;
}

/*
 * The last warning is kept; whatever else a server remarks is dropped.  So is the farewell
 * of a primary that restarts after it has handed over.
 */
static void
receive_notice(void *arg, const PGresult *notice)
{
	CtlNode    *node = arg;
	const char *severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
	const char *sqlstate = PQresultErrorField(notice, PG_DIAG_SQLSTATE);

	if (severity && strcmp(severity, "WARNING") == 0 && !(sqlstate && strncmp(sqlstate, "57P", strlen("57P")) == 0))
	{
		pg_free(node->warning);
		node->warning = error_field(notice, PG_DIAG_MESSAGE_PRIMARY);
	}
}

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

/* The next of the results has come, or that of an error. */
static void
take_result(CtlNode *node, PGresult *result)
{
	bool		rows = PQresultStatus(result) == PGRES_TUPLES_OK;
	const char *sqlstate = PQresultErrorField(result, PG_DIAG_SQLSTATE);

	node->results += rows;

	/* The preamble has met a transaction_timeout, and was only just in time. */
	if (rows && node->results == 1 && may_time_out(node) && !PQgetisnull(result, 0, 0))
		node->lost = true;
	if (!node->message && rows && node->looks_up && node->results == EXTENSION_RESULT)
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
 * Who does not get at the extension is told by the server that a function or a
 * view does not exist.  That is not the reason.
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
	if (installed)
	{
		const char *schema = PQgetvalue(extension, 0, CTL_EXTENSION_SCHEMA);

		node->message = psprintf("permission denied for schema %s", schema);
		node->detail = pg_strdup("Extension \"pg_leader\" is installed there.");
		node->hint = psprintf("GRANT USAGE ON SCHEMA %s TO %s.", schema,
							  PQgetvalue(extension, 0, CTL_EXTENSION_USER));
	}
	else
	{
		node->message = psprintf("extension \"pg_leader\" is not installed in database \"%s\"",
								 PQdb(node->connection));
		node->detail = NULL;
		node->hint = pg_strdup("CREATE EXTENSION pg_leader, or name another database.");
	}
}

/* All results have come. */
static void
conclude(const CtlServers *servers, CtlNode *node)
{
	ctl_connection_stop_canceling(node);
	if (!node->message && (node->looks_up || !node->extension))
		send_query(servers, node);
	else if (!node->message)
		node->state = CTL_ANSWERED;
	else if (node->results < EXTENSION_RESULT && strcmp(node->sqlstate, WRONG_IDENTITY) == 0)
	{
		forget_answer(node);
		node->sent = false;
		ctl_connection_give_up(node, "the server at this address is not the expected node of this cluster");
	}
	else
	{
		explain_error(node);
		if (node->server->is_found && node->server->login && !node->hint &&
			strcmp(node->sqlstate, INSUFFICIENT_PRIVILEGE) == 0)
			node->hint = pg_strdup("After an upgrade, update the extension, and run \"pg_leaderctl init\" on the "
								   "primary to renew the grants of the nodes' role.");
		node->state = CTL_REFUSED;

		/* The question may have been chosen by a privilege that is gone. */
		if (strcmp(node->sqlstate, INSUFFICIENT_PRIVILEGE) == 0)
			ctl_connection_forget_extension(node);
	}
}

static void
continue_to_ask(const CtlServers *servers, CtlNode *node)
{
	PGresult   *result;

	if (PQconsumeInput(node->connection) == 1 && PQflush(node->connection) >= 0)
	{
		while (!node->lost && !PQisBusy(node->connection))
		{
			result = PQgetResult(node->connection);
			if (!result)
			{
				conclude(servers, node);
				return;
			}
			take_result(node, result);
		}
		if (!node->lost && PQstatus(node->connection) == CONNECTION_OK)
			return;
	}
	handle_disconnect(servers, node,
					  node->lost ? node->message : PQerrorMessage(node->connection));
}

static void
start(const CtlServers *servers, CtlNode *node, const char *query,
	  bool is_repeatable)
{
	forget_answer(node);
	node->query = query;
	node->sent = false;
	if (node->known_failure)
		ctl_connection_give_up(node, node->known_failure);
	else if (node->connection && PQstatus(node->connection) == CONNECTION_OK)
	{
		/* The node may have been moved in its array. */
		(void) PQsetNoticeReceiver(node->connection, receive_notice, node);
		node->reused = is_repeatable;
		send_query(servers, node);
	}
	else
		ctl_connection_begin(servers, node);
}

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

static void
go_on(const CtlServers *servers, CtlNode *node)
{
	if (node->state == CTL_CONNECTING)
		(void) PQsetNoticeReceiver(node->connection, receive_notice, node);
	if (node->state == CTL_ASKING)
		continue_to_ask(servers, node);
	else if (ctl_connection_continue(servers, node))
		send_query(servers, node);
}

/* Waits until one of those under way can go on, or for the moment given. */
static void
wait_and_go_on(const CtlServers *servers, CtlNode *nodes, int count, int64 until_us)
{
	struct pollfd *awaited = pg_malloc(count * sizeof(struct pollfd));
	CtlNode   **awaited_nodes = pg_malloc(count * sizeof(CtlNode *));
	int			awaited_count = 0;
	int64		left_us;
	int			i;

	/* poll() refuses more entries than there may be open files */
	for (i = 0; i < count; i++)
	{
		awaited[awaited_count] = awaited_of(&nodes[i]);
		awaited_nodes[awaited_count] = &nodes[i];
		awaited_count += awaited[awaited_count].fd >= 0;
	}

	left_us = Max(0, until_us - ctl_clock_now_us());
	if (poll(awaited, awaited_count, (int) Min((left_us + 999) / 1000, INT_MAX)) > 0)
	{
		for (i = 0; i < awaited_count; i++)
		{
			if (awaited[i].revents != 0)
				go_on(servers, awaited_nodes[i]);
		}
	}
	pg_free(awaited);
	pg_free(awaited_nodes);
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

/* Enough is known.  What is answered now is known as well. */
static void
drain_pending(const CtlServers *servers, CtlNode *nodes, int count)
{
	int64		until_us = ctl_clock_now_us() + PARTING_US;

	while (is_any_under_way(nodes, count) && ctl_clock_now_us() < until_us)
		wait_and_go_on(servers, nodes, count, until_us);
}

static void
end_question(CtlNode *node, int64 limit_us)
{
	static const char *const missing[] = {
		[CTL_RESOLVING] = "address of the host not found",
		[CTL_CONNECTING] = "no connection",
		[CTL_ASKING] = "no answer",
	};
	char	   *message;

	message = psprintf("%s within %g s", missing[node->state],
					   (limit_us + 500) / 1000 / 1000.0);
	forget_answer(node);
	ctl_connection_give_up(node, message);
	node->has_timed_out = true;
	node->failure = LOGIN_FAILURE_TIMEOUT;
	pg_free(message);
}

static void
ask(const CtlServers *servers, CtlNode *nodes, int count, const bool *chosen,
	const char *query, bool is_repeatable, int64 deadline_us, CtlSettled settled,
	const void *about)
{
	int64		limit_us = deadline_us - ctl_clock_now_us();
	bool		enough = false;
	int			i;

	for (i = 0; i < count; i++)
	{
		if (!chosen || chosen[i])
			start(servers, &nodes[i], query, is_repeatable);
		else
			forget_answer(&nodes[i]);
	}

	while (!enough && is_any_under_way(nodes, count) &&
		   ctl_clock_now_us() < deadline_us)
	{
		wait_and_go_on(servers, nodes, count, deadline_us);
		enough = settled && settled(nodes, count, about);
	}

	if (enough)
		drain_pending(servers, nodes, count);
	for (i = 0; i < count; i++)
	{
		if (!is_under_way(&nodes[i]))
			continue;
		if (enough)
		{
			ctl_connection_end(&nodes[i]);
			forget_answer(&nodes[i]);
		}
		else
			end_question(&nodes[i], limit_us);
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
ctl_query_act(const CtlServers *servers, CtlNode *node, const char *statement,
			  int64 deadline_us)
{
	ask(servers, node, 1, NULL, statement, false, deadline_us, NULL, NULL);
}

/* If a node has answered, that becomes what is known of it. */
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
 * Takes the answer of a node, ends what it was asked or begins to ask it again;
 * true: it has answered.  The answer comes first, or one that took longer than
 * the interval would be lost.
 */
static bool
take_turn(const CtlServers *servers, CtlNode *known, CtlNode *asked,
		  const CtlRepetition *repetition)
{
	int64		now_us = ctl_clock_now_us();
	bool		news;

	if (is_under_way(asked) && now_us >= asked->deadline_us)
		end_question(asked, repetition->limit_us);
	news = take_answer(known, asked);
	if (is_under_way(asked) || now_us < asked->turn_us)
		return news;

	start(servers, asked,
		  asked->turn_us == 0 ? repetition->first_query : repetition->query,
		  true);
	asked->deadline_us = now_us + repetition->limit_us;
	asked->turn_us = now_us + repetition->interval_us;
	return take_answer(known, asked) || news;	/* it may fail at once */
}

/* Cancels the first query, or replaces it if it has not been sent yet. */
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

		/* A signal that comes just before poll() does not end it. */
		until_us = repetition->is_interrupted ? Min(end_us, now_us + CHECK_INTERVAL_US) : end_us;
		for (i = 0; i < count; i++)
		{
			news = take_turn(servers, &nodes[i], &asked[i], repetition) || news;
			if (withdraws)
				withdraw(&asked[i], repetition);
			until_us = Min(until_us, is_under_way(&asked[i]) ?
						   asked[i].deadline_us : asked[i].turn_us);
		}
		enough = news && settled(nodes, count, about);
		if (!enough)
			wait_and_go_on(servers, asked, count, until_us);
	}

	if (enough)
		drain_pending(servers, asked, count);

	/* At least say why nothing is known of it. */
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
		nodes[i].first_failure = NULL;
	}
}
