/*-------------------------------------------------------------------------
 *
 * test_causes.c
 *		Unit tests of how "check" reasons about findings, none of which has its true words here.
 *
 * If this broke, rewording a message would change a cause, an exit status or an action, or "check" would raise an
 * alarm during each switchover.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "bin/check/check.h"
#include "bin/cluster/old_words.h"
#include "common/refusal.h"
#include "common/remedy.h"
#include "titled_rows.h"

#define NODES		3

/* These rows take the place of the product's.  Their remedies are empty, so that no code can decide by one. */
#pragma GCC diagnostic ignored "-Woverride-init"
const FindingKind finding_kinds[FINDING_CODES + 1] = {
#define FINDING(symbol, name, check, severity, ...) \
	[symbol] = {name, check, severity, .remedy = __VA_ARGS__, .remedy = ""},
#include "common/finding_list.h"
#undef FINDING
};

static CtlServer addresses[NODES];
static CtlNode answers[NODES];
static char *const hosts[NODES] = {"db0", "db1", "db2"};
static CtlMember members[NODES];
static Ctl	ctl = {.nodes = answers,.count = NODES,.members = members,.member_count = NODES};
static CtlCheck *check;

/* The text of the first finding, and that of all others. */
static const char *first_words = "";
static const char *words = "";

/* Begins a check of three voters that answer, and of which node 0 leads. */
static void
begin(void)
{
	if (check)
		ctl_check_free(check);
	check = pg_malloc0(sizeof(CtlCheck));
	check->ctl = &ctl;
	ctl.local_node = NULL;
	ctl.local_state = CTL_LOCAL_UNKNOWN;
	check->servers = pg_malloc0(NODES * sizeof(CtlCheckedServer));
	check->nodes = pg_malloc0(NODES * sizeof(CtlCheckedNode));
	check->membership.count = check->member_count = NODES;
	check->is_stored = check->has_failover = true;
	for (int id = 0; id < NODES; id++)
	{
		addresses[id].node_id = check->servers[id].node_id = check->nodes[id].server = id;
		addresses[id].is_found = id != 0;
		addresses[id].login = "user=pgleader";
		answers[id].server = &addresses[id];
		check->servers[id].is_member = true;
		members[id].node_id = id;
		members[id].host = addresses[id].host = hosts[id];
		members[id].port = 5432;
		addresses[id].port = "5432";
		check->membership.members[id].role = check->membership.members[id].wanted = RAFT_NODE_VOTER;
	}
}

static Finding *
add(FindingCode code, int server, int node_id)
{
	return ctl_check_add(check, code, server, node_id, check->finding_count == 0 ? first_words : words);
}

/* Makes a node one that is not heard, and whose server cannot be asked for that reason. */
static Finding *
lose(int id, LoginFailure failure)
{
	Finding    *down = add(FINDING_NODE_DOWN, CTL_NONE, id);

	check->nodes[id].server = CTL_NONE;
	check->nodes[id].is_down = true;
	check->servers[id].is_unreachable = !check->servers[id].is_foreign;
	check->servers[id].is_member = false;
	check->servers[id].failure = failure;
	ctl_check_advise_on_absence(check, down);
	return down;
}

static void
conclude(void)
{
	ctl_check_rank(check);
	ctl_check_find_causes(check);
}

static const CtlFinding *
find(FindingCode code)
{
	for (int i = 0; i < check->finding_count; i++)
	{
		if (check->findings[i].record.code == code)
			return &check->findings[i];
	}
	fail();
	return NULL;
}

/* Returns a digest of all that is concluded from findings of these kinds. */
static uint64
judge(FindingCode one, FindingCode other, int shape)
{
	uint64		digest;

	begin();
	add(one, shape & 1 ? 1 : CTL_NONE, shape & 1 ? CTL_NONE : 1)->other_id = shape & 2 ? 2 : CTL_NONE;
	add(other, 2, shape & 6 ? 1 : CTL_NONE);
	conclude();
	digest = ctl_check_exit_status(check) * 10 + check->writes;
	for (const CtlFinding *finding = check->findings; finding < check->findings + check->finding_count; finding++)
		digest = (((digest * 7 + finding->cause + 1) * 211 + finding->record.code) * 401 + finding->record.action) * 5 +
			finding->record.severity;
	return digest;
}

static void
test_no_words_change_a_conclusion(void **state)
{
	for (FindingCode one = 0; one < FINDING_CODES; one++)
	{
		for (int i = 0; i < 6 * FINDING_CODES; i++)
		{
			uint64		digest;

			first_words = words = "";
			digest = judge(one, i / 6, i % 6);
			first_words = "node 0 is not from its address";
			words = "at node 2, min_copies is paused; node 1 is down or cut off: Connection refused";
			assert_int_equal(judge(one, i / 6, i % 6), digest);
		}
	}
}

static void
test_a_failed_login_follows_from_its_other_end(void **state)
{
	for (int other = 0; other <= 2; other += 2)
	{
		begin();
		lose(2, LOGIN_FAILURE_TIMEOUT);
		add(FINDING_LOGIN_FAILED, 1, CTL_NONE)->other_id = other;
		conclude();
		assert_int_equal(find(FINDING_LOGIN_FAILED)->cause != CTL_NONE, other == 2);
	}
}

static void
test_a_planned_shortage_is_no_consequence(void **state)
{
	for (int is_planned = 0; is_planned <= 1; is_planned++)
	{
		begin();
		lose(2, LOGIN_FAILURE_TIMEOUT);
		add(FINDING_ONE_COPY, CTL_NONE, CTL_NONE)->action = is_planned ? ACTION_ADD_VOTER : ACTION_OF(FINDING_ONE_COPY);
		conclude();
		assert_int_equal(find(FINDING_ONE_COPY)->cause == CTL_NONE, is_planned);
	}
}

static void
test_the_action_follows_from_what_was_seen(void **state)
{
	static const struct
	{
		const char *title;
		LoginFailure failure;
		FindingAction action;
	}			cases[] = {
		ROW("without a failed login, the usual action applies",
			LOGIN_FAILURE_NONE, ACTION_OF(FINDING_NODE_DOWN)),
		ROW("a host that does not answer has to be reached",
			LOGIN_FAILURE_TIMEOUT, ACTION_REACH_HOST),
		ROW("a server that does not listen has to be started",
			LOGIN_FAILURE_NOT_LISTENING, ACTION_START_SERVER),
		ROW("a server that is starting is awaited",
			LOGIN_FAILURE_NOT_READY, ACTION_AWAIT_START),
		ROW("a server without free connections runs, so its UDP port must be closed",
			LOGIN_FAILURE_FULL, ACTION_OPEN_UDP_PORT),
		ROW("a slow server has to be relieved",
			LOGIN_FAILURE_SLOW, ACTION_RELIEVE_SERVER),
		ROW("a server that alone refuses the password has to be identified",
			LOGIN_FAILURE_PASSWORD, ACTION_IDENTIFY_STRANGER),
		ROW("a server of another cluster has to be identified",
			LOGIN_FAILURE_OTHER_CLUSTER, ACTION_IDENTIFY_STRANGER)
	};

	for (size_t i = 0; BEGIN_ROW(cases, i); i++)
	{
		begin();
		assert_int_equal(lose(2, cases[i].failure)->action, cases[i].action);
	}

	/* No other server shows that the password is right. */
	begin();
	lose(1, LOGIN_FAILURE_TIMEOUT);
	assert_int_equal(lose(2, LOGIN_FAILURE_PASSWORD)->action, ACTION_OPEN_UDP_PORT);
	assert_int_not_equal(lose(2, LOGIN_FAILURE_TLS)->next_action, ACTION_REPLACE_STRANGER);

	/* A replica that is to become a voter has not finished its join. */
	for (int has_joined = 0; has_joined <= 1; has_joined++)
	{
		begin();
		check->membership.members[2].role = RAFT_NODE_REPLICA;
		check->membership.members[2].wanted = has_joined ? RAFT_NODE_REPLICA : RAFT_NODE_VOTER;
		assert_int_equal(lose(2, LOGIN_FAILURE_NOT_LISTENING)->action,
						 has_joined ? ACTION_START_SERVER : ACTION_FINISH_JOIN_OR_LEAVE);
		assert_int_equal(find(FINDING_NODE_DOWN)->record.next_action,
						 has_joined ? ACTION_REPLACE_LOST_NODE : ACTION_START_OR_REMOVE);
	}
}

/* Makes node 0 report that it drops the datagrams of node 2, unless nothing was seen. */
static void
drop(LoginFailure seen)
{
	Finding    *finding;

	if (seen == LOGIN_FAILURE_NONE)
		return;
	finding = findings_add(&check->servers[0].findings, FINDING_DATAGRAMS_DROPPED, 2, words);
	finding->detail = words;
	finding->seen = seen;
	finding->action = remedy_for_replication(seen);
}

static void
test_a_login_is_weighed_against_datagrams(void **state)
{
	static const struct
	{
		const char *title;
		LoginFailure login;
		LoginFailure drop;
		FindingAction action;
		FindingAction next_action;
	}			cases[] = {
		ROW("a foreign server that sends nothing may be in the middle of a join or leave, or in another cluster",
			LOGIN_FAILURE_OTHER_CLUSTER, LOGIN_FAILURE_NONE, ACTION_IDENTIFY_STRANGER, ACTION_FINISH_OR_REPLACE),
		ROW("a foreign server that sends another cluster name may have mistyped it",
			LOGIN_FAILURE_OTHER_CLUSTER, LOGIN_FAILURE_OTHER_CLUSTER, ACTION_IDENTIFY_STRANGER,
			ACTION_SHARE_CLUSTER_NAME),
		ROW("a server that refuses the password, and sends nothing, may have to be replaced",
			LOGIN_FAILURE_PASSWORD, LOGIN_FAILURE_NONE, ACTION_IDENTIFY_STRANGER, ACTION_REPLACE_STRANGER),
		ROW("so may one that has no rule for the nodes, whatever its UDP port does",
			LOGIN_FAILURE_NO_RULE, LOGIN_FAILURE_NONE, ACTION_IDENTIFY_STRANGER, ACTION_REPLACE_STRANGER),
		ROW("so may one that alone fails in TLS, but only if its UDP port is open",
			LOGIN_FAILURE_TLS, LOGIN_FAILURE_NONE, ACTION_OPEN_UDP_PORT, ACTION_REPLACE_STRANGER),
		ROW("a server that is merely full is no suspect",
			LOGIN_FAILURE_FULL, LOGIN_FAILURE_NONE, ACTION_OPEN_UDP_PORT, ACTION_NONE),
		ROW("a server with another password and another secret needs the secret first",
			LOGIN_FAILURE_PASSWORD, LOGIN_FAILURE_OTHER_SECRET, ACTION_SHARE_SECRET, ACTION_IDENTIFY_STRANGER),
		ROW("datagrams from another address outweigh a refused password",
			LOGIN_FAILURE_PASSWORD, LOGIN_FAILURE_OTHER_ADDRESS, ACTION_CORRECT_HOST_NAME, ACTION_NONE),
		ROW("a silent server that sends another cluster name has to be identified",
			LOGIN_FAILURE_TIMEOUT, LOGIN_FAILURE_OTHER_CLUSTER, ACTION_IDENTIFY_STRANGER, ACTION_SHARE_CLUSTER_NAME),
		ROW("a silent server that signs with another secret needs the secret",
			LOGIN_FAILURE_TIMEOUT, LOGIN_FAILURE_OTHER_SECRET, ACTION_SHARE_SECRET, ACTION_NONE),
		ROW("a closed port outweighs datagrams with another cluster name",
			LOGIN_FAILURE_NOT_LISTENING, LOGIN_FAILURE_OTHER_CLUSTER, ACTION_START_SERVER, ACTION_REPLACE_LOST_NODE),
		ROW("a closed port outweighs datagrams with another secret",
			LOGIN_FAILURE_NOT_LISTENING, LOGIN_FAILURE_OTHER_SECRET, ACTION_START_SERVER, ACTION_REPLACE_LOST_NODE),
		ROW("signed datagrams from another address outweigh a closed port",
			LOGIN_FAILURE_NOT_LISTENING, LOGIN_FAILURE_OTHER_ADDRESS, ACTION_CORRECT_HOST_NAME, ACTION_NONE)
	};

	for (size_t i = 0; BEGIN_ROW(cases, i); i++)
	{
		const Finding *down;

		begin();
		drop(cases[i].drop);
		down = lose(2, cases[i].login);
		assert_int_equal(down->action, cases[i].action);
		assert_int_equal(down->next_action, cases[i].next_action);
	}
}

/* Returns the action for node 2, at whose address a server answers that is not of this cluster. */
static FindingAction
action_for_foreign(bool has_other_cluster_id, int leader_id, LoginFailure dropped)
{
	begin();
	check->leader_id = leader_id;
	check->servers[2].is_foreign = true;
	check->servers[2].has_other_cluster_id = has_other_cluster_id;
	drop(dropped);
	return lose(2, LOGIN_FAILURE_NONE)->action;
}

static void
test_only_another_cluster_id_leads_to_discarding(void **state)
{
	assert_int_equal(action_for_foreign(true, 0, LOGIN_FAILURE_NONE), ACTION_REPLACE_STRANGER);
	assert_int_equal(action_for_foreign(false, 0, LOGIN_FAILURE_NONE), ACTION_IDENTIFY_STRANGER);
	assert_int_equal(action_for_foreign(true, CTL_NONE, LOGIN_FAILURE_NONE), ACTION_IDENTIFY_STRANGER);
	assert_int_equal(action_for_foreign(true, 0, LOGIN_FAILURE_OTHER_ADDRESS), ACTION_CORRECT_HOST_NAME);

	/* Without a leader, that is not even the last resort. */
	begin();
	check->leader_id = CTL_NONE;
	assert_int_equal(lose(2, LOGIN_FAILURE_OTHER_CLUSTER)->next_action, ACTION_FINISH_JOIN_OR_LEAVE);
	assert_int_not_equal(lose(2, LOGIN_FAILURE_TLS)->next_action, ACTION_REPLACE_STRANGER);
}

static void
test_an_address_is_corrected_where_it_is_kept(void **state)
{
	for (int i = 0; i < 4; i++)
	{
		begin();
		check->is_stored = i & 1;
		check->nodes[2].host = i & 2 ? "10.0.0.2" : "db2";
		drop(LOGIN_FAILURE_OTHER_ADDRESS);
		assert_int_equal(lose(2, LOGIN_FAILURE_TIMEOUT)->action,
						 i == 3 ? ACTION_ALTER_ADDRESS : i == 2 ? ACTION_CORRECT_LIST : ACTION_CORRECT_HOST_NAME);
	}
}

/* Reads a row of CTL_EVIDENCE_COLUMNS.  Without an action, it is from an older extension. */
static Finding
read_row(const char *code, const char *action, const char *argument, const char *text, const char *detail,
		 const char *remedy)
{
	const char *fields[] = {code, "note", "notice", "2", NULL, NULL, action, NULL, argument, text, detail, remedy};
	PGresAttDesc columns[lengthof(fields)] = {0};
	PGresult   *rows = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	Finding		finding;

	PQsetResultAttrs(rows, lengthof(columns), columns);
	for (int i = 0; i < (int) lengthof(fields); i++)
		PQsetvalue(rows, 0, i, unconstify(char *, fields[i]), fields[i] ? (int) strlen(fields[i]) : -1);
	finding = ctl_check_read_evidence(check, rows, 0);
	PQclear(rows);
	return finding;
}

static void
test_findings_are_alike_by_their_object(void **state)
{
	Finding		one;
	Finding		other;

	begin();
	one = read_row("library_missing", "library_missing", "a", "some words", NULL, "");
	other = read_row("library_missing", "library_missing", "a", "other words", NULL, "");
	assert_true(finding_is_alike(&one, &other));
	other = read_row("library_missing", "library_missing", "b", "some words", NULL, "");
	assert_false(finding_is_alike(&one, &other));

	/* An older extension has only words. */
	one = read_row("library_missing", NULL, NULL, "a", NULL, "Do it.");
	other = read_row("library_missing", NULL, NULL, "a", NULL, "Do it.");
	assert_true(finding_is_alike(&one, &other));
	other = read_row("library_missing", NULL, NULL, "b", NULL, "Do it.");
	assert_false(finding_is_alike(&one, &other));
}

static void
test_an_older_extension_is_understood(void **state)
{
	char	   *known = remedy_of_action(ACTION_RENEW_PASSWORD);
	Finding		finding;

	begin();
	finding = read_row("datagrams_dropped", NULL, NULL, "", "not from its address, but from 10.0.0.9:5433", "Do it.");
	assert_int_equal(finding.action, ACTION_CORRECT_HOST_NAME);
	assert_string_equal(finding.argument, "10.0.0.9:5433");
	assert_int_equal(read_row("datagrams_dropped", NULL, NULL, "", "not from its address", "Do it.").action,
					 ACTION_READ_LOG);
	assert_int_equal(read_row("datagrams_dropped", NULL, NULL, "", "malformed", "Do it.").action, ACTION_TOLD);
	assert_int_equal(read_row("login_failed", NULL, NULL, "", NULL, known).action, ACTION_RENEW_PASSWORD);
	pg_free(known);
}

static void
test_nodes_that_may_be_well_are_not_given_up(void **state)
{
	static const struct
	{
		const char *title;
		LoginFailure first;
		LoginFailure failure;
		FindingAction action;
		FindingAction next_action;
	}			cases[] = {
		ROW("a force is the last resort if one server is stopped, and the other silent",
			LOGIN_FAILURE_TIMEOUT, LOGIN_FAILURE_NOT_LISTENING, ACTION_START_SERVERS, ACTION_FORCE_BY_COMMAND),
		ROW("no force is suggested if both hosts are only silent",
			LOGIN_FAILURE_TIMEOUT, LOGIN_FAILURE_TIMEOUT, ACTION_REACH_HOSTS, ACTION_NONE),
		ROW("a foreign server is identified before a silent host is looked for",
			LOGIN_FAILURE_TIMEOUT, LOGIN_FAILURE_OTHER_CLUSTER, ACTION_IDENTIFY_STRANGER, ACTION_REACH_HOSTS),
		ROW("a server that refuses the password is reached before a stopped one is started",
			LOGIN_FAILURE_NOT_LISTENING, LOGIN_FAILURE_PASSWORD, ACTION_OPEN_UDP_PORT, ACTION_START_SERVERS),
		ROW("a server without free connections is reached before a stopped one is started",
			LOGIN_FAILURE_FULL, LOGIN_FAILURE_NOT_LISTENING, ACTION_OPEN_UDP_PORT, ACTION_START_SERVERS),
		ROW("two servers that run only need their UDP ports opened",
			LOGIN_FAILURE_FULL, LOGIN_FAILURE_PASSWORD, ACTION_OPEN_UDP_PORT, ACTION_NONE)
	};

	for (size_t i = 0; BEGIN_ROW(cases, i); i++)
	{
		begin();
		check->leader_id = CTL_NONE;
		lose(1, cases[i].first);
		lose(2, cases[i].failure);
		add(FINDING_LEADER_MISSING, CTL_NONE, CTL_NONE);
		conclude();
		assert_int_equal(check->findings[0].record.action, cases[i].action);
		assert_int_equal(check->findings[0].record.next_action, cases[i].next_action);
	}
}

/* Returns the severity of the lack of a primary beside a server's wait with that action, and a further finding. */
static Severity
severity_beside(FindingAction action, FindingCode further)
{
	begin();
	check->servers[0].has_changed = true;
	add(FINDING_LEADER_MISSING, 0, CTL_NONE);
	add(FINDING_SERVER_WAITING, 0, CTL_NONE)->action = action;
	add(further, 1, CTL_NONE);
	conclude();
	assert_int_equal(ctl_check_exit_status(check), CTL_NO);
	return find(FINDING_LEADER_MISSING)->record.severity;
}

static void
test_only_a_change_that_goes_well_is_excused(void **state)
{
	assert_int_equal(severity_beside(ACTION_WAIT, FINDING_NO_PRIMARY_YET), SEVERITY_WARNING);
	assert_int_equal(severity_beside(ACTION_WAIT, FINDING_LOGIN_FAILED), SEVERITY_CRITICAL);
	assert_int_equal(severity_beside(ACTION_OF(FINDING_SERVER_WAITING), FINDING_NOT_VOTING_YET), SEVERITY_CRITICAL);

	/*
	 * The former primary restarts while it is asked.  A server that hangs is
	 * a fault.
	 */
	for (int hangs = 0; hangs <= 1; hangs++)
	{
		begin();
		check->servers[0].has_changed = true;
		add(FINDING_LEADER_MISSING, 0, CTL_NONE);
		add(FINDING_NOT_CHECKED, 1, CTL_NONE)->seen = hangs ? LOGIN_FAILURE_TIMEOUT : LOGIN_FAILURE_NETWORK;
		conclude();
		assert_int_equal(find(FINDING_LEADER_MISSING)->record.severity, hangs ? SEVERITY_CRITICAL : SEVERITY_WARNING);
	}

	/* What has nothing to do with the change stays as it is. */
	assert_int_equal(severity_beside(ACTION_WAIT, FINDING_LIBRARY_MISSING), SEVERITY_WARNING);
	assert_int_equal(find(FINDING_LIBRARY_MISSING)->record.severity, SEVERITY_CRITICAL);
}

static void
test_only_a_change_of_the_leader_excuses_an_outage(void **state)
{
	static const struct
	{
		const char *title;
		FindingCode code;
		int			leader_id;
		int			changed;	/* a bit for each node; node 2 is a replica */
		int			waiting;	/* the node that has just begun to wait */
		Severity	severity;
	}			cases[] = {
		ROW("a change on the leader excuses waiting commits",
			FINDING_COMMITS_WAITING, 0, 1, CTL_NONE, SEVERITY_WARNING),
		ROW("changes on other nodes do not excuse waiting commits",
			FINDING_COMMITS_WAITING, 0, 6, 1, SEVERITY_CRITICAL),
		ROW("a new leader's wait excuses the missing primary",
			FINDING_LEADER_MISSING, 0, 1, 0, SEVERITY_WARNING),
		ROW("a follower's wait does not excuse the missing primary",
			FINDING_LEADER_MISSING, 0, 6, 1, SEVERITY_CRITICAL),
		ROW("an election is excused if all voters have just changed",
			FINDING_LEADER_MISSING, CTL_NONE, 3, 1, SEVERITY_WARNING),
		ROW("an election is not excused if one voter has been without a leader for long",
			FINDING_LEADER_MISSING, CTL_NONE, 6, 1, SEVERITY_CRITICAL),
		ROW("a replica's wait does not excuse the missing leader",
			FINDING_LEADER_MISSING, CTL_NONE, 7, 2, SEVERITY_CRITICAL),
		ROW("a voter that has just returned excuses a lack of standbys",
			FINDING_TOO_FEW_STANDBYS, 0, 2, CTL_NONE, SEVERITY_WARNING),
		ROW("a replica that has just returned does not excuse a lack of standbys",
			FINDING_TOO_FEW_STANDBYS, 0, 4, 2, SEVERITY_CRITICAL)
	};

	for (size_t i = 0; BEGIN_ROW(cases, i); i++)
	{
		begin();
		check->leader_id = cases[i].leader_id;
		check->membership.members[2].role = check->membership.members[2].wanted = RAFT_NODE_REPLICA;
		for (int id = 0; id < NODES; id++)
			check->servers[id].has_changed = (cases[i].changed >> id) & 1;
		add(cases[i].code, CTL_NONE, CTL_NONE);
		if (cases[i].waiting != CTL_NONE)
			add(FINDING_SERVER_WAITING, cases[i].waiting, CTL_NONE)->action = ACTION_WAIT;
		conclude();
		assert_int_equal(find(cases[i].code)->record.severity, cases[i].severity);
	}
}

static void
test_a_restart_is_not_shown_as_critical(void **state)
{
	for (int has_fault = 0; has_fault <= 1; has_fault++)
	{
		begin();
		add(FINDING_NOT_VOTING_YET, 1, CTL_NONE);
		add(FINDING_TOO_FEW_STANDBYS, CTL_NONE, CTL_NONE);
		if (has_fault)
			add(FINDING_NODE_SILENT, 0, 1);
		conclude();
		assert_int_equal(find(FINDING_TOO_FEW_STANDBYS)->record.severity,
						 has_fault ? SEVERITY_CRITICAL : SEVERITY_WARNING);
		assert_int_equal(find(FINDING_TOO_FEW_STANDBYS)->cause == CTL_NONE, has_fault);
	}
}

static void
test_a_node_that_has_just_returned_is_awaited(void **state)
{
	static const struct
	{
		const char *title;
		int			changed;
		int			refusing;	/* the node at which node 1 cannot log in */
		bool		has_fault;
		bool		is_awaited;
	}			cases[] = {
		ROW("a node that has just returned is awaited", 1, CTL_NONE, false, true),
		ROW("the return of another node is no excuse", 2, CTL_NONE, false, false),
		ROW("a failed login does not pass by itself", 1, 2, false, false),
		ROW("a fault could hold the node up", 1, CTL_NONE, true, false)
	};

	for (size_t i = 0; BEGIN_ROW(cases, i); i++)
	{
		begin();
		check->servers[cases[i].changed].has_changed = true;
		add(FINDING_NODE_NOT_READY, 2, 1)->other_id = cases[i].refusing;
		if (cases[i].has_fault)
			add(FINDING_NODE_SILENT, 0, 1);
		conclude();
		assert_int_equal(find(FINDING_NODE_NOT_READY)->record.action == ACTION_WAIT, cases[i].is_awaited);
	}
}

static void
test_a_full_tablespace_stops_only_some_writes(void **state)
{
	for (int is_data_full = 0; is_data_full <= 1; is_data_full++)
	{
		begin();
		check->leader_refuses_writes = true;
		add(FINDING_DISK_FULL, 0, CTL_NONE)->next_action = ACTION_USE_OTHER_TABLESPACE;
		add(FINDING_DISK_FULL, is_data_full ? 0 : 1, CTL_NONE);
		conclude();
		assert_int_equal(check->writes, is_data_full ? CTL_WRITES_REFUSED : CTL_WRITES_NO_TABLESPACE);
	}
}

static void
test_only_a_members_own_database_is_to_be_restored(void **state)
{
	CtlServers	servers = {0};
	CtlNode		bare = {.server = addresses,.state = CTL_REFUSED,.lacks_extension = true,.hint = "Create it."};
	CtlNode		missing = {.server = addresses,.state = CTL_UNREACHABLE,.failure = LOGIN_FAILURE_NO_DATABASE};

	begin();
	ctl.servers = &servers;
	ctl.local_node = answers;
	assert_int_equal(ctl_check_advise_on_server(check, &bare), ACTION_RESTORE_EXTENSION);
	assert_int_equal(ctl_check_advise_on_server(check, &missing), ACTION_RESTORE_DATABASE);
	servers.has_database = true;
	assert_int_equal(ctl_check_advise_on_server(check, &bare), ACTION_TOLD);
	assert_int_equal(ctl_check_advise_on_server(check, &missing), ACTION_CHECK_CONNECTION);
}

static void
test_a_server_that_rejoins_is_not_to_be_started(void **state)
{
	static const struct
	{
		const char *title;
		CtlLocalState state;	/* of node 2, if this is its host */
		bool		has_begun;	/* according to its source */
		LoginFailure failure;
		FindingAction action;
	}			cases[] = {
		ROW("a rejoin that its source reports is awaited",
			CTL_LOCAL_UNKNOWN, true, LOGIN_FAILURE_NOT_LISTENING, ACTION_AWAIT_REJOIN),
		ROW("a stopped server without a rejoin has to be started",
			CTL_LOCAL_UNKNOWN, false, LOGIN_FAILURE_NOT_LISTENING, ACTION_START_SERVER),
		ROW("a reported rejoin does not explain a silent host",
			CTL_LOCAL_UNKNOWN, true, LOGIN_FAILURE_TIMEOUT, ACTION_REACH_HOST),
		ROW("a host that knows its server to be stopped outweighs the source",
			CTL_LOCAL_STOPPED, true, LOGIN_FAILURE_NOT_LISTENING, ACTION_START_SERVER),
		ROW("a rejoin that only its own host knows of is awaited",
			CTL_LOCAL_REJOINING, false, LOGIN_FAILURE_NOT_LISTENING, ACTION_AWAIT_REJOIN),
		ROW("a host without data needs that restored, whatever the source says",
			CTL_LOCAL_WITHOUT_DATA, true, LOGIN_FAILURE_NOT_LISTENING, ACTION_RESTORE_DATA),
		ROW("a command that keeps the server stopped is awaited",
			CTL_LOCAL_KEPT_STOPPED, false, LOGIN_FAILURE_NOT_LISTENING, ACTION_AWAIT_COMMAND),
		ROW("a server that runs, but does not listen yet, is awaited",
			CTL_LOCAL_RUNNING, false, LOGIN_FAILURE_NOT_LISTENING, ACTION_AWAIT_START)
	};

	for (size_t i = 0; BEGIN_ROW(cases, i); i++)
	{
		begin();
		ctl.local_node = &answers[2];
		ctl.local_state = cases[i].state;
		if (cases[i].has_begun)
			findings_add(&check->servers[0].findings, FINDING_NODE_REJOINING, 2, words);
		assert_int_equal(lose(2, cases[i].failure)->action, cases[i].action);

		/* Neither says anything about another node. */
		assert_int_equal(lose(1, LOGIN_FAILURE_NOT_LISTENING)->action, ACTION_START_SERVER);
	}
}

static void
test_a_rejoin_that_is_no_longer_seen_is_not_awaited(void **state)
{
	const Finding *down;

	begin();
	findings_add(&check->servers[0].findings, FINDING_REJOIN_UNKNOWN, 2, words);
	down = lose(2, LOGIN_FAILURE_NOT_LISTENING);
	assert_int_equal(down->action, ACTION_START_SERVER);
	assert_int_equal(down->next_action, ACTION_REPLACE_LOST_NODE);
	assert_false(check->nodes[2].is_rejoining);
	assert_non_null(strstr(down->text, "not known"));
	assert_null(strstr(lose(1, LOGIN_FAILURE_NOT_LISTENING)->text, "not known"));

	/* Its own host knows. */
	ctl.local_node = &answers[2];
	ctl.local_state = CTL_LOCAL_STOPPED;
	assert_null(strstr(lose(2, LOGIN_FAILURE_NOT_LISTENING)->text, "not known"));

	/* It has gone on with another source. */
	ctl.local_node = NULL;
	findings_add(&check->servers[1].findings, FINDING_NODE_REJOINING, 2, words);
	assert_int_equal(lose(2, LOGIN_FAILURE_NOT_LISTENING)->action, ACTION_AWAIT_REJOIN);
}

static void
test_a_granted_stop_is_awaited(void **state)
{
	Finding    *grant;

	begin();
	grant = findings_add(&check->servers[0].findings, FINDING_RESTART_IN_PROGRESS, 0, words);
	assert_int_equal(lose(2, LOGIN_FAILURE_NOT_LISTENING)->action, ACTION_START_SERVER);
	grant->other_id = 2;
	assert_int_equal(lose(2, LOGIN_FAILURE_NOT_LISTENING)->action, ACTION_AWAIT_RESTART);
	assert_int_equal(lose(2, LOGIN_FAILURE_NOT_LISTENING)->next_action, ACTION_START_SERVER);
	assert_int_equal(lose(2, LOGIN_FAILURE_TIMEOUT)->next_action, ACTION_REACH_HOST);
	assert_int_equal(lose(1, LOGIN_FAILURE_NOT_LISTENING)->action, ACTION_START_SERVER);

	/* A replica that still waits for its vote is granted stops too. */
	check->membership.members[2].role = RAFT_NODE_REPLICA;
	check->membership.members[2].wanted = RAFT_NODE_VOTER;
	assert_int_equal(lose(2, LOGIN_FAILURE_NOT_LISTENING)->action, ACTION_AWAIT_RESTART);
}

static void
test_a_frozen_server_is_not_given_up(void **state)
{
	begin();
	check->leader_id = CTL_NONE;
	check->servers[2].hangs = true;
	assert_int_equal(lose(2, LOGIN_FAILURE_TIMEOUT)->next_action, ACTION_NONE);
	lose(1, LOGIN_FAILURE_NOT_LISTENING);
	add(FINDING_LEADER_MISSING, CTL_NONE, CTL_NONE);
	conclude();
	assert_int_equal(check->findings[0].record.action, ACTION_RELIEVE_SERVER);
	assert_int_equal(check->findings[0].record.next_action, ACTION_START_SERVERS);
}

/* Makes node 0 report that node 1 rejects its password.  On the host of node 0, no other server can be asked. */
static void
reject_password(bool is_on_its_host)
{
	Finding    *finding;

	begin();
	add(FINDING_REJOIN_AT_RISK, 0, CTL_NONE);
	finding = add(FINDING_LOGIN_FAILED, 0, CTL_NONE);
	finding->other_id = 1;
	finding->seen = LOGIN_FAILURE_PASSWORD;
	finding->action = ACTION_RENEW_PASSWORD;
	ctl.local_node = is_on_its_host ? answers : NULL;
	check->servers[1].is_member = check->servers[2].is_member = !is_on_its_host;
}

static void
test_one_node_is_blamed_only_if_others_log_in(void **state)
{
	reject_password(false);
	add(FINDING_NODE_NOT_READY, 0, 2)->other_id = 1;
	conclude();
	assert_int_equal(find(FINDING_LOGIN_FAILED)->record.action, ACTION_RENEW_PASSWORD);

	for (int refusing = CTL_NONE; refusing <= 1; refusing++)
	{
		reject_password(true);
		add(FINDING_NODE_NOT_READY, 0, 2)->other_id = refusing;
		conclude();
		assert_int_equal(check->findings[0].record.action,
						 refusing != CTL_NONE ? ACTION_RESTORE_PASSWORD : ACTION_REPAIR_LOGIN);
		assert_int_equal(find(FINDING_NODE_NOT_READY)->cause, refusing != CTL_NONE ? 0 : CTL_NONE);
	}
}

static void
test_other_data_is_not_taken_for_a_wrong_password(void **state)
{
	for (int leader = CTL_NONE; leader <= 2; leader += 3)
	{
		/* Node 1 cannot be asked, and neither can node 2. */
		reject_password(true);
		check->leader_id = leader;
		check->nodes[1].server = check->nodes[2].server = CTL_NONE;
		add(FINDING_NOT_FOLLOWING, 0, CTL_NONE);
		conclude();
		assert_int_equal(find(FINDING_LOGIN_FAILED)->record.next_action,
						 leader == CTL_NONE ? ACTION_CHECK_REJECTING : ACTION_NONE);
		assert_int_equal(find(FINDING_NOT_FOLLOWING)->cause == CTL_NONE, leader == CTL_NONE);
	}

	/* Node 2 accepts the login that node 1 rejects. */
	reject_password(false);
	check->nodes[1].server = CTL_NONE;
	conclude();
	assert_int_equal(find(FINDING_LOGIN_FAILED)->record.next_action, ACTION_CHECK_REJECTING);

	/* Node 1 can be asked, and speaks for itself. */
	reject_password(false);
	add(FINDING_NOT_FOLLOWING, 1, CTL_NONE);
	conclude();
	assert_int_equal(find(FINDING_LOGIN_FAILED)->record.next_action, ACTION_NONE);
	assert_int_equal(find(FINDING_NOT_FOLLOWING)->cause, CTL_NONE);
}

/* Whether the primary that runs without pg_leader has a new database, as on a rebuilt host. */
static bool is_rebuilt = false;

/* Concludes on a cluster in which the server of one node runs without pg_leader.  Returns the first action. */
static FindingAction
action_for_plain(int id, bool is_primary, bool has_one_voter)
{
	begin();
	for (int other = 1; has_one_voter && other < NODES; other++)
		check->membership.members[other].role = check->membership.members[other].wanted = RAFT_NODE_REPLICA;
	check->leader_id = id == 0 ? CTL_NONE : 0;
	check->servers[id].is_plain = true;
	check->servers[id].is_plain_primary = is_primary;
	check->servers[id].has_own_database = is_primary && !is_rebuilt;
	lose(id, LOGIN_FAILURE_OTHER_CLUSTER);
	add(FINDING_ONE_COPY, CTL_NONE, CTL_NONE)->action = ACTION_PROMOTE_TO_VOTER;
	if (id == 0)
		add(FINDING_LEADER_MISSING, CTL_NONE, CTL_NONE);
	conclude();
	return check->findings[0].record.action;
}

static void
test_a_leave_is_no_outage(void **state)
{
	for (int id = 0; id <= 1; id++)
	{
		assert_int_equal(action_for_plain(id, id == 0, true), ACTION_FINISH_LEAVE);
		assert_int_equal(check->writes, CTL_WRITES_TAKEN);
		for (int i = 1; i < check->finding_count; i++)
			assert_int_equal(check->findings[i].cause, 0);
		assert_int_not_equal(action_for_plain(id, id == 0, false), ACTION_FINISH_LEAVE);
	}

	assert_int_equal(action_for_plain(1, false, true), ACTION_FINISH_LEAVE);
	assert_int_equal(check->findings[0].record.next_action, ACTION_RESTORE_PRELOAD);

	is_rebuilt = true;
	assert_int_not_equal(action_for_plain(0, true, true), ACTION_FINISH_LEAVE);
	assert_int_not_equal(check->writes, CTL_WRITES_TAKEN);
	is_rebuilt = false;

	/* A primary that has merely lost pg_leader starts as a standby. */
	assert_int_equal(action_for_plain(0, false, true), ACTION_FINISH_JOIN_OR_LEAVE);
	assert_int_not_equal(check->writes, CTL_WRITES_TAKEN);
}

static void
test_the_words_of_released_servers(void **state)
{
	Finding		finding = ctl_old_words_read_phrase("node 12 silent for 3.0 s");

	assert_int_equal(finding.code, FINDING_NODE_SILENT);
	assert_int_equal(finding.node_id, 12);
	assert_int_equal(ctl_old_words_read_phrase("max_connections is 1 here, but 2 on node 1").code,
					 FINDING_LIMITS_DIFFER);
	finding = ctl_old_words_read_phrase("it runs, but would not survive node 1");
	assert_true(finding.code == FINDING_CODES && finding.severity == SEVERITY_CRITICAL && finding.node_id == CTL_NONE);
	begin();
	assert_int_equal(read_row("login_failed", NULL, NULL, "node 2 cannot log in at node 1", NULL, "").other_id, 1);
	assert_true(ctl_old_words_mean_refusal("Call pg_leader_transfer() first.", REFUSAL_NODE_LEADS));
	assert_false(ctl_old_words_mean_refusal("Call pg_leader_transfer() first.", REFUSAL_MIN_COPIES));
	assert_false(ctl_old_words_mean_refusal(NULL, REFUSAL_MIN_COPIES));
	assert_true(ctl_old_words_refuse_rejoin("set pg_leader.allow_discard"));
	assert_false(ctl_old_words_refuse_rejoin("it waits"));
}

static void
test_a_moved_node_keeps_its_port(void **state)
{
	const Finding drop = {.node_id = 1,.action = ACTION_CORRECT_HOST_NAME,.argument = "10.0.0.9:50066"};
	Finding		finding = {0};

	begin();
	check->nodes[1].host = "10.0.0.1";
	check->nodes[1].udp_port = 5433;
	ctl_check_advise_on_drop(check, &finding, &drop);
	assert_int_equal(finding.action, ACTION_ALTER_ADDRESS);
	assert_string_equal(finding.argument, "10.0.0.9:5433");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_words_change_a_conclusion),
		cmocka_unit_test(test_a_failed_login_follows_from_its_other_end),
		cmocka_unit_test(test_a_planned_shortage_is_no_consequence),
		TABLE_TEST(test_the_action_follows_from_what_was_seen),
		TABLE_TEST(test_a_login_is_weighed_against_datagrams),
		cmocka_unit_test(test_only_another_cluster_id_leads_to_discarding),
		cmocka_unit_test(test_an_address_is_corrected_where_it_is_kept),
		cmocka_unit_test(test_findings_are_alike_by_their_object),
		cmocka_unit_test(test_an_older_extension_is_understood),
		TABLE_TEST(test_nodes_that_may_be_well_are_not_given_up),
		cmocka_unit_test(test_only_a_change_that_goes_well_is_excused),
		TABLE_TEST(test_only_a_change_of_the_leader_excuses_an_outage),
		cmocka_unit_test(test_a_restart_is_not_shown_as_critical),
		TABLE_TEST(test_a_node_that_has_just_returned_is_awaited),
		cmocka_unit_test(test_a_full_tablespace_stops_only_some_writes),
		cmocka_unit_test(test_only_a_members_own_database_is_to_be_restored),
		TABLE_TEST(test_a_server_that_rejoins_is_not_to_be_started),
		cmocka_unit_test(test_a_rejoin_that_is_no_longer_seen_is_not_awaited),
		cmocka_unit_test(test_a_granted_stop_is_awaited),
		cmocka_unit_test(test_a_frozen_server_is_not_given_up),
		cmocka_unit_test(test_one_node_is_blamed_only_if_others_log_in),
		cmocka_unit_test(test_other_data_is_not_taken_for_a_wrong_password),
		cmocka_unit_test(test_a_moved_node_keeps_its_port),
		cmocka_unit_test(test_a_leave_is_no_outage),
		cmocka_unit_test(test_the_words_of_released_servers),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
