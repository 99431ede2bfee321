/*-------------------------------------------------------------------------
 *
 * remedy.c
 *		Chooses the action for a failed contact, and puts the actions of a finding into words.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/remedy.h"
#include "common/server_files.h"
#include "lib/stringinfo.h"

/* A stop by systemctl that does not wait for the node's turn, which a server that does harm must not be given. */
#define STOP_AT_ONCE	"stop --job-mode=ignore-requirements"

/* A row of action_list.h. */
typedef struct ActionKind
{
	const char *name;
	const char *words;
	bool		changes_plan;
} ActionKind;

static const ActionKind action_kinds[FINDING_ACTIONS] = {
#define ACTION(symbol, name, ...) [symbol] = {name, .words = __VA_ARGS__},
#include "common/action_list.h"
#undef ACTION
};

const char *
remedy_action_name(FindingAction action)
{
	return action < ACTION_NONE ? finding_kinds[action].name : action_kinds[action].name;
}

FindingAction
remedy_action_named(const char *name)
{
	for (FindingAction action = 0; action < FINDING_ACTIONS; action++)
	{
		if (action != ACTION_NONE && remedy_action_name(action) != NULL &&
			strcmp(remedy_action_name(action), name) == 0)
			return action;
	}
	return ACTION_NONE;
}

bool
remedy_changes_plan(FindingAction action)
{
	return action_kinds[action].changes_plan;
}

/* ----------
 * Failed logins
 * ----------
 */

/* What follows from each failure of a login, for a node and for a client. */
static const struct
{
	FindingAction of_node;
	FindingAction of_client;
}			login_actions[LOGIN_FAILURES] = {

	[LOGIN_FAILURE_NONE] = {ACTION_OF(FINDING_LOGIN_FAILED), ACTION_CHECK_CONNECTION},
	[LOGIN_FAILURE_NETWORK] = {ACTION_OPEN_TCP_PORT_OR_CHECK_TLS, ACTION_CHECK_CONNECTION},
	[LOGIN_FAILURE_UNREACHED] = {ACTION_OPEN_TCP_PORT, ACTION_REACH_SERVER},
	[LOGIN_FAILURE_NOT_LISTENING] = {ACTION_START_OR_LISTEN, ACTION_START_OR_CORRECT_ADDRESS},
	[LOGIN_FAILURE_TIMEOUT] = {ACTION_OPEN_TCP_PORT, ACTION_REACH_SERVER},
	[LOGIN_FAILURE_SLOW] = {ACTION_RELIEVE_SERVER, ACTION_REACH_SERVER},
	[LOGIN_FAILURE_NOT_READY] = {ACTION_AWAIT_SERVER, ACTION_AWAIT_START},
	[LOGIN_FAILURE_EXHAUSTED] = {ACTION_END_GREEDY_SESSIONS, ACTION_KILL_GREEDY_SESSIONS},
	[LOGIN_FAILURE_FULL] = {ACTION_END_SESSIONS, ACTION_FREE_CONNECTION},
	[LOGIN_FAILURE_NO_WAL_SENDER] = {ACTION_RAISE_WAL_SENDERS, ACTION_FREE_CONNECTION},
	[LOGIN_FAILURE_TRANSACTION_TIMEOUT] = {ACTION_OF(FINDING_LOGIN_FAILED), ACTION_CHECK_CONNECTION},
	[LOGIN_FAILURE_OPTIONS] = {ACTION_OF(FINDING_LOGIN_FAILED), ACTION_CHECK_CONNECTION},
	[LOGIN_FAILURE_REFUSED] = {ACTION_OF(FINDING_LOGIN_FAILED), ACTION_CHECK_CONNECTION},
	[LOGIN_FAILURE_NO_DATABASE] = {ACTION_RESTORE_DATABASE, ACTION_CHECK_CONNECTION},
	[LOGIN_FAILURE_NO_RULE] = {ACTION_ADMIT_NODE, ACTION_ADMIT_CLIENT},
	[LOGIN_FAILURE_IDENTITY] = {ACTION_ADMIT_NODE, ACTION_CHOOSE_ROLE},
	[LOGIN_FAILURE_ROLE] = {ACTION_REPAIR_ROLE, ACTION_CHOOSE_ROLE},
	[LOGIN_FAILURE_PASSWORD] = {ACTION_RENEW_PASSWORD, ACTION_CORRECT_CLIENT_PASSWORD},
	[LOGIN_FAILURE_CERTIFICATE] = {ACTION_CHECK_CERTIFICATES, ACTION_CHECK_CLIENT_TLS},
	[LOGIN_FAILURE_TLS] = {ACTION_CHECK_CERTIFICATES, ACTION_CHECK_CLIENT_TLS},
	[LOGIN_FAILURE_OTHER_CLUSTER] = {ACTION_SHARE_CLUSTER_NAME, ACTION_NAME_SERVER},
	[LOGIN_FAILURE_OTHER_ADDRESS] = {ACTION_CORRECT_HOST_NAME, ACTION_NAME_SERVER},
	[LOGIN_FAILURE_OTHER_SECRET] = {ACTION_SHARE_SECRET, ACTION_CHECK_CONNECTION}
};

FindingAction
remedy_for_replication(LoginFailure failure)
{
	return login_actions[failure].of_node;
}

/* This login is tried only after that for replication has worked, so its role and its password are right. */
FindingAction
remedy_for_rewind(LoginFailure failure)
{
	if (failure == LOGIN_FAILURE_NO_RULE || failure == LOGIN_FAILURE_IDENTITY)
		return ACTION_ADMIT_REWIND;
	if (failure == LOGIN_FAILURE_PASSWORD)
		return ACTION_EXTEND_PASSWORD_FILE;
	return failure == LOGIN_FAILURE_REFUSED ? ACTION_OF(FINDING_REWIND_LOGIN) : login_actions[failure].of_node;
}

FindingAction
remedy_for_client(LoginFailure failure)
{
	return login_actions[failure].of_client;
}

/* ----------
 * Words
 * ----------
 */

/* Appends "before" and the text, and returns true, unless the text is NULL. */
static bool
put_text(StringInfo out, const char *before, const char *text)
{
	if (text != NULL)
		appendStringInfo(out, "%s%s", before, text);
	return text != NULL;
}

/* Appends "before" and the port, and returns true, unless the port is 0. */
static bool
put_port(StringInfo out, const char *before, int port)
{
	if (port != 0)
		appendStringInfo(out, "%s%d", before, port);
	return port != 0;
}

/* Appends how a server is started or stopped, and returns true, if that is alike on all hosts. */
static bool
put_control(StringInfo out, const char *verb, const RemedyPlace *place)
{
	if (place->is_container)
		appendStringInfoString(out, "through the container runtime");
	else if (place->unit != NULL)
		appendStringInfo(out, "with \"sudo systemctl %s %s\"", verb, place->unit);
	return place->is_container || place->unit != NULL;
}

/*
 * Appends how the servers that a remedy means are started, and returns true, if that is known for all of them.
 * pg_ctl needs paths that only the server's own host knows.
 */
static bool
put_start(StringInfo out, const RemedyPlace *place)
{
	if (!place->is_container && place->other.start_command != NULL)
	{
		appendStringInfo(out, "with \"%s\"", place->other.start_command);
		return true;
	}
	if (put_control(out, "start", place))
		return true;
	if (place->start_command != NULL && place->other.mention == NULL)
		appendStringInfo(out, "with \"%s\" on this host, and any others ", place->start_command);
	return false;
}

/* Appends the value of a placeholder, and returns true, if it is known. */
static bool
fill_in(StringInfo out, const char *key, const RemedyPlace *place)
{
	const RemedyNode *own = &place->own;
	const RemedyNode *other = &place->other;

	if (strcmp(key, "with the command that \"pg_leaderctl list\" prints") == 0)
		return put_start(out, place);
	if (strcmp(key, "with \"pg_ctl stop -D DATADIR\"") == 0)
		return put_control(out, STOP_AT_ONCE, place);
	if (strcmp(key, "UNIT") == 0)
		return put_text(out, "", place->unit);
	if (strcmp(key, "this node") == 0)
		return put_text(out, "", own->mention);
	if (strcmp(key, "This node") == 0)
		return own->mention != NULL && put_text(out, "N", own->mention + 1);
	if (strcmp(key, "here") == 0)
		return put_text(out, "on ", own->mention);
	if (strcmp(key, "THIS_HOST") == 0)
		return put_text(out, "", own->host);
	if (strcmp(key, "THIS_UDP_PORT") == 0)
		return put_port(out, "", own->udp_port);
	if (strcmp(key, "that node") == 0)
		return put_text(out, "", other->mention);
	if (strcmp(key, "That server") == 0)
		return put_text(out, "The server of ", other->mention);
	if (strcmp(key, "OTHER_HOST") == 0)
		return put_text(out, "", other->host);
	if (strcmp(key, "its host name") == 0)
		return put_text(out, "the name ", other->host);
	if (strcmp(key, "its address") == 0)
		return put_text(out, "the address ", other->host);
	if (strcmp(key, "OTHER_PORT") == 0)
		return put_port(out, "", other->port);
	if (strcmp(key, "PostgreSQL's TCP port") == 0)
		return put_port(out, "TCP port ", other->port);
	if (strcmp(key, "OTHER_UDP_PORT") == 0)
		return put_port(out, "", other->udp_port);
	return strcmp(key, "NODE") == 0 && put_text(out, "", other->name != NULL ? other->name : own->name);
}

/* Returns whether the choice that begins at *bracket has its first words, and moves *bracket past any condition. */
static bool
chooses_first(const char **bracket, const RemedyPlace *place)
{
	const char *name = *bracket + strlen("[--");
	char		option[NAMEDATALEN];

	if (strncmp(*bracket, "[--", strlen("[--")) != 0)
		return !place->is_container;
	*bracket = name + strcspn(name, ":");
	strlcpy(option, name, Min(sizeof(option), (size_t) (*bracket - name) + 1));
	return place->takes_option == NULL || place->takes_option(option);
}

/* Appends the words of an action.  A value is never read as notation. */
static void
put_action(StringInfo out, FindingAction action, const char *argument, const RemedyPlace *place)
{
	const char *rest = action_kinds[action].words != NULL ? action_kinds[action].words : finding_kinds[action].remedy;
	bool		is_skipping = false;

	for (; *rest != '\0'; rest++)
	{
		if (*rest == '[')
			is_skipping = !chooses_first(&rest, place);
		else if (*rest == '|' || *rest == ']')
			is_skipping = *rest == '|' && !is_skipping;
		else if (!is_skipping && *rest != '{')
			appendStringInfoChar(out, *rest);
		else if (!is_skipping)
		{
			char	   *key = pnstrdup(rest + 1, strcspn(rest + 1, "}"));

			if (key[0] == '=')
				appendStringInfoString(out, argument != NULL ? argument : key + 1);
			else if (!fill_in(out, key, place))
				appendStringInfoString(out, key);
			rest += strlen(key) + 1;
			pfree(key);
		}
	}
}

char *
remedy_text(const Finding *finding, const RemedyPlace *place)
{
	static const RemedyPlace anywhere = {0};
	StringInfoData out;

	initStringInfo(&out);
	if (place == NULL)
		place = &anywhere;
	put_action(&out, finding->action, finding->argument, place);
	if (finding->next_action != ACTION_NONE)
	{
		appendStringInfoString(&out, "  ");
		put_action(&out, finding->next_action, finding->argument, place);
	}
	return out.data;
}

char *
remedy_of_action(FindingAction action)
{
	Finding		finding = {.action = action,.next_action = ACTION_NONE};

	return remedy_text(&finding, NULL);
}
