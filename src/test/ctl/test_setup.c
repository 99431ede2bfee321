/*-------------------------------------------------------------------------
 *
 * test_setup.c
 *		Unit tests of when "pg_leaderctl setup" creates a cluster, joins one, or waits.
 *
 * If this broke, a host could create a second cluster, or an empty one beside a database that is in use.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/conninfo.h"
#include "bin/lib/hex.h"
#include "bin/node/found_data.h"
#include "bin/output/result.h"
#include "bin/roll_call/roll_call.h"
#include "bin/server/access.h"
#include "bin/server/node_secrets.h"
#include "bin/server/trial.h"
#include "bin/setup/commands.h"
#include "cluster_fixture.h"

#define SECRET		"0123456789abcdef0123456789abcdef"
#define PLEDGE		"node/" RUN_PLEDGE_FILE
#define SECOND		"--nodes=h2:5432,h1:5432"
#define UNUSED \
	"create data/PG_VERSION", "create data/postgresql.conf with text port = 5432\n", STATE "shut down", \
	"Latest checkpoint's NextOID=13000"
#define USED		"Latest checkpoint's NextOID=20000"
#define ONLY_SETTINGS	"configure shared_preload_libraries = 'pg_leader'", "configure pg_leader.node_id = 1"
#define STANDBY		UNUSED, "create data/standby.signal", "Database system identifier=42"
#define FROM(host)	RUNNING, "answer streaming_source with port=5432,host=" host
#define STRAYS		"refused: *does not stream from a listed host*pg_leaderctl recover*<report of failure>"
#define STUCK		"refused: *this host cannot take part in a new one*"
#define CREATES		"done: *<init with the given secret>"
#define JOINS		"done: *<join with the given secret>"
#define WAITS		"refused: *gave up waiting for "

/* The other host answers as the fact "answer" says, or else agrees. */
void
ctl_roll_call_ask(const Run *run)
{
	const char *word = fact("answer", run->has_draft ? "pledged" : "empty");

	unconstify(Run *, run)->failed_creator = fact("failed creator", NULL);
	event(run->has_draft ? "ask for pledges" : "roll call");
	if (run->nodes[run->self == run->nodes].is_node)
		return;
	run->nodes[run->self == run->nodes].answer = strcmp(word, "pledged") == 0 ? ANSWER_PLEDGED :
		strcmp(word, "empty") == 0 ? ANSWER_EMPTY : strcmp(word, "used") == 0 ? ANSWER_IN_USE :
		strcmp(word, "bound") == 0 ? ANSWER_BOUND : ANSWER_NONE;
	run->nodes[run->self == run->nodes].standby_of = strtou64(fact("standby of", "0"), NULL, 10);
	for (RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node == run->self)
			continue;
		node->role = pg_strdup(fact(psprintf("role of %s", node->host), "voter"));
		if (holds("all hosts answer alike"))
			node->answer = run->nodes[run->self == run->nodes].answer;
	}
}

void
ctl_trial_tls(const CtlLocal *local, const char *host, const char *tls)
{
	if (holds("certificate has another name"))
		pg_fatal("other nodes would not accept the certificate at %s", host);
}

/* The fact "fitness" is what the other hosts tell of the needs: "shown", "lacking" or "unknown". */
void
ctl_roll_call_send_needs(const Run *run)
{
	const char *told = fact("fitness", "shown");

	if (run->needs.id && holds("trace needs"))
		printf("<needs %s>", run->needs.text);
	for (int i = 0; i < run->count && run->needs.id; i++)
	{
		run->nodes[i].fitness = strcmp(told, "shown") == 0 ? FITNESS_SHOWN :
			strcmp(told, "lacking") == 0 ? FITNESS_LACKING : FITNESS_UNKNOWN;
		run->nodes[i].tls = fact(psprintf("TLS of %s", run->nodes[i].host), NULL);
	}

	/* The fact "needs" has those that the other host sends. */
	if (holds("needs") && !run->heard.id)
		unconstify(Run *, run)->heard = (RunNeeds)
	{
		"1", fact("needs", ""), run->nodes, true
	};
}

void
ctl_roll_call_tell_fitness(const Run *run, bool is_fit)
{
	if (holds("trace TLS"))
		printf("<TLS %s>", run->self->tls);
	event(is_fit ? "fit" : "unfit");
}

/*
 * A fact such as "login at h2" has the row of that server, or says why the login fails.  For the password that a node
 * has of its own, "own login at h2" overrides it, and so does "verified login at h2" for sslmode "verify-full".  A row
 * may leave out the role and the cluster.
 */
void
ctl_roster_ask(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled)
{
	assert_ptr_equal(query, CTL_SQL(status_for_setup));
	if (holds("trace logins"))
		event("login");
	for (CtlNode *server = roster->nodes; server < roster->nodes + roster->count; server++)
	{
		const char *login = fact(psprintf("login at %s", server->server->host), "down");

		if (strcmp(ctl_conninfo_get(roster->node_login, "password"), "word") == 0)
			login = fact(psprintf("own login at %s", server->server->host), login);
		if (strcmp(ctl_conninfo_get(roster->node_login, "sslmode"), "verify-full") == 0)
			login = fact(psprintf("verified login at %s", server->server->host), login);
		server->state = strchr(login, '=') ? CTL_ANSWERED : CTL_UNREACHABLE;
		server->result = strchr(login, '=') ?
			make_rows(psprintf("%s,node_role=voter,cluster_id=,voters=,quorum=2,note=,is_leader=t", login)) : NULL;
		server->failure = strcmp(login, "refused") == 0 ? LOGIN_FAILURE_PASSWORD :
			strcmp(login, "unverified") == 0 ? LOGIN_FAILURE_TLS :
			strcmp(login, "starting") == 0 ? LOGIN_FAILURE_NOT_READY : LOGIN_FAILURE_NOT_LISTENING;
	}
}

void
ctl_roster_end(Ctl *roster)
{
}

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	CtlJoinFile *own = memcpy(pg_malloc(sizeof(CtlJoinFile)), ctl_join_file_read(NULL), sizeof(CtlJoinFile));

	simple_string_list_append(&own->servers, "former:5432");
	if (holds("same password"))
		own->password = ctl_hex_sign(SECRET, strlen(SECRET), "password");
	if (holds("password is lost"))
		own->password = NULL;
	if (holds("secret is lost"))
		own->secret = NULL;
	if (holds("same secret"))
	{
		own->secret = SECRET "\n";
		own->secret_length = strlen(own->secret);
	}
	return own;
}

CtlPrimary *
ctl_primary_open_standby(const char *address, int port, const CtlJoinFile *file, const char *tls)
{
	return make_primary();
}

bool
ctl_primary_has_secret(const CtlPrimary *primary, const CtlJoinFile *file)
{
	return holds("primary has the given secret");
}

FoundState
ctl_found_state(const char *directory, const CtlPrimary *primary, int node_id)
{
	return holds("state of another cluster") ? FOUND_OTHER_STATE : FOUND_OWN_STATE;
}

const char **
ctl_access_role_statements(PGconn *connection, const char *password)
{
	static const char *none[] = {NULL};

	event("privileges");
	return none;
}

/* The fact "node's login" is "refused" or "starting" if the nodes' role cannot log in at this host. */
PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user,
				const char *password, const char *tls, char **error)
{
	*error = pg_strdup("The login has failed.");
	return holds("node's login") ? NULL : (PGconn *) pg_strdup("own");
}

LoginFailure
ctl_sql_login_failure(void)
{
	const char *login = fact("node's login", NULL);

	return !login ? LOGIN_FAILURE_NONE :
		strcmp(login, "starting") == 0 ? LOGIN_FAILURE_NOT_READY : LOGIN_FAILURE_PASSWORD;
}

static const char *
whose(const CtlJoinFile *file)
{
	return file && after(file->secret, SECRET) ? "the given" : "its own";
}

void
ctl_commands_init_with(CtlSetup *setup)
{
	event(psprintf("init with %s secret", whose(setup->file)));
	if (holds("trace TLS"))
	{
		ctl_setup_choose_tls(setup, NULL);
		printf("<TLS %s>", setup->file->tls);
	}
	if (!setup->file)
		setup->file = ctl_node_secrets_read(setup->local);
	setup->file->tls = "";
	if (holds("init fails"))
		exit(CTL_NO);
}

void
ctl_commands_join_with(CtlSetup *setup, CtlJoinFile *file)
{
	if (holds("trace address"))
		printf("<at %s, port %d>", setup->options->address, setup->options->pg_port);
	if (holds("trace servers"))
		printf("<ask %s, record %s>", setup->listed_primary, file->servers.head->val);
	for (const SimpleStringListCell *cell = file->servers.head; cell && holds("trace all servers"); cell = cell->next)
		printf("<may ask %s>", cell->val);
	event(psprintf("join with %s secret", whose(file)));
	setup->node_id = 1;
	setup->role = fact("role of the node", "voter");
	setup->is_witness = strcmp(setup->role, "witness") == 0;
	setup->host = fact("host of the node", "h1");
	setup->pg_port = (int) strtol(fact("port of the node", "5432"), NULL, 10);
	setup->udp_port = 5433;
}

void
ctl_setup_check_settings(const CtlSetup *setup, const char *address, bool is_witness)
{
	if (holds("--set"))
		event("check");
	if (holds("--set is wrong"))
		pg_fatal("the server would not accept that");
}

void
ctl_roll_call_report_failure(const Run *run)
{
	event("report of failure");
}

bool
ctl_address_may_be_in(const char *network, const char *host)
{
	return strstr(network, host) != NULL;
}

static CtlExit
ctl_commands_set_up(Ctl *ctl)
{
	CtlLocalOptions options = *ctl->local;
	CtlExit		status;

	options.nodes = holds("no list") ? NULL : fact("--nodes", "h1:5432,h2:5432");
	options.secret_file = holds("no file") ? NULL : on_host("secret");
	ctl->local = &options;
	status = ctl_commands_setup(ctl);
	puts(ctl_result_has_changed() ? "changed" : "as before");
	ctl_result_print();
	return status;
}

static const char *const command[] = {"create secret with text " SECRET, "--address=h1", "--timeout=6", NULL};

static void
test_creation(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("the first of empty hosts creates the cluster after all have pledged",
			 "done: <roll call>*<ask for pledges>*<init with the given secret>", "expect no file " PLEDGE),
		CASE("a failed creation keeps its pledge",
			 "failed: *<init", "init fails", "expect file " PLEDGE),
		CASE("no cluster is created without the other host's pledge",
			 "failed: *yet to confirm", "answer=empty", "expect no output <init", "expect file " PLEDGE),
		CASE("no cluster is created while a host is silent",
			 WAITS "*h2:5432 does not answer", "answer=none"),
		CASE("no cluster is created if another host knows of one",
			 WAITS "*h2:5432 knows of a cluster", "answer=bound"),
		CASE("an empty host leaves the creation to one with a used database",
			 WAITS "h2:5432 to create", "answer=used"),
		CASE("the wait for the creator ends at --timeout",
			 "refused: *waited 6.0 s for h2:5432 to create", SECOND),
		CASE("the second of empty hosts leaves the creation to the first",
			 WAITS "h2:5432 to create", SECOND),
		CASE("the first host creates the cluster from an unused database",
			 CREATES, UNUSED),
		CASE("an unused database does not make the second host the creator",
			 WAITS "h2:5432 to create", UNUSED, SECOND),
		CASE("a used database makes the second host the creator",
			 CREATES, UNUSED, USED, SECOND),
		CASE("two used databases are refused",
			 "refused: *more than one host*h1:5432, h2:5432", UNUSED, USED, "answer=used"),
		CASE("a database that comes into use during the roll call counts",
			 "refused: *more than one host", UNUSED, SECOND, "answer=used", "at roll call: " USED),
		CASE("a host with a used database cannot be a witness",
			 "refused: *cannot be a witness", UNUSED, USED, SECOND, "--role=witness"),
		CASE("no cluster is created that would lock out a listed host",
			 "refused: *--allow would lock out h2:5432", "--allow=h1", "expect no file " PLEDGE),
		CASE("--allow may name all of them",
			 CREATES, "--allow=h1,h2"),
		CASE("a used database has to have the listed port",
			 "refused: *has port 6432", UNUSED, USED, "configure port = 6432"),
		CASE("an unused database may have another port",
			 CREATES, UNUSED, "configure port = 6432"),

		/* This host has other files, or knows of a cluster. */
		CASE("a host with foreign files creates no cluster",
			 STUCK "not a database*<report of failure>", "create data/notes"),
		CASE("a former node's data creates no cluster",
			 STUCK "former node*pg_leaderctl recover", UNUSED, "create data/" TIMELINE_FILE),
		CASE("a node of which only the configuration is left may lack its volume",
			 WAITS "*mount that volume", UNUSED, ONLY_SETTINGS, "answer=none"),
		CASE("a host with a join file creates no cluster",
			 STUCK "Node directory*start over", "create node/" NODE_JOIN_FILE),
		CASE("a host with a state directory creates no cluster, even from a used database",
			 STUCK "Node directory", UNUSED, USED, "create node/" NODE_STATE "/"),
		CASE("a host that has been a member creates no cluster",
			 STUCK "Node directory", "create " PLEDGE " with text " PLEDGE_MEMBER),
		CASE("such a host waits while a silent one may have its cluster",
			 WAITS "*this node knows*does not answer", "create node/" NODE_JOIN_FILE, "answer=none"),
		CASE("it says meanwhile how to start over",
			 "refused: *waiting for*Node directory*To start over*gave up", "create node/" NODE_JOIN_FILE,
			 "answer=none"),
		CASE("it names its own obstacle when another host gives up first",
			 STUCK "Node directory", "create node/" NODE_JOIN_FILE, "answer=none", "failed creator=h2:5432"),
		CASE("a dry run only warns of that",
			 "done: *warning: *cannot take part*would fail", "create node/" NODE_JOIN_FILE, "--dry-run",
			 "expect no output <report"),
		CASE("a host that has pledged to another waits for that one",
			 WAITS "h2:5432 to create*agreed to that in file*all its volumes, remove*" RUN_PLEDGE_FILE,
			 "create " PLEDGE " with text h2:5432/1", "expect no output <roll call"),
		CASE("so does one with --replace-data",
			 WAITS "h2:5432 to create", "create " PLEDGE " with text h2:5432/1", "--replace-data"),
		CASE("a host to which a node sends stops calling the roll",
			 WAITS "a primary", "datagrams=" NODE_MESSAGE, "expect no output <roll call>*<roll call>",
			 "expect no output agree on a new cluster"),
		CASE("other datagrams do not prevent the creation",
			 CREATES, "datagrams=" DATAGRAM(288, "noise")),

		/*
		 * A host that is to replace a node or its data never creates a
		 * cluster.
		 */
		CASE("a host that replaces a node by ID fails at once if no host has a cluster",
			 STUCK "--replace needs a cluster*<report of failure>", "--replace=0"),
		CASE("so does one that replaces a node by name, even beside a used database",
			 STUCK "--replace needs a cluster", "--replace-name=lost", "answer=used"),
		CASE("it waits while a silent host may have the cluster",
			 WAITS "a primary", "--replace=0", "answer=none"),
		CASE("a used database that is to be replaced leaves the creation to another",
			 WAITS "h2:5432 to create", UNUSED, USED, "--replace-data", "answer=used"),
		CASE("so does a standby of a host that is not listed",
			 WAITS "h2:5432 to create", STANDBY, FROM("h3"), "--replace-data", "answer=used"),
		CASE("it is not given up for an empty database",
			 STUCK "--replace-data needs*<report of failure>", UNUSED, USED, "--replace-data", SECOND),
		CASE("nor does it become the cluster if the other host has lost its own",
			 STUCK "--replace-data needs", UNUSED, USED, "--replace-data", "answer=used",
			 "at roll call: at roll call: answer=empty", "expect no file " PLEDGE),
		CASE("the option does not make a former member agree to a new cluster",
			 STUCK "Node directory", "create node/" NODE_JOIN_FILE, "--replace-data", "answer=used"),

		/* An earlier run was interrupted. */
		CASE("the creator goes on despite its own join file",
			 CREATES, "create " PLEDGE " with text h1:5432/1", "create node/" NODE_JOIN_FILE,
			 "create node/" CREATING_FILE),
		CASE("it does not wait for a host whose database has come into use since",
			 "refused: *earlier run has chosen this one*hint: *remove*" RUN_PLEDGE_FILE "*<report of failure>",
			 "create " PLEDGE " with text h1:5432/1", "answer=used"),
		CASE("the creator needs the other host's answer again",
			 WAITS "*does not answer", "create " PLEDGE " with text h1:5432/1", "answer=none"),

		CASE("a dry run neither gives nor asks for a pledge",
			 CREATES, "--dry-run", "expect no file " PLEDGE, "expect no output <ask for pledges"),
		CASE("a dry run says that it would wait for the creator",
			 "done: *would wait for h2:5432 to create*changed", "--dry-run", SECOND),
		CASE("a dry run says that it would wait for a silent host",
			 "done: *would wait for *does not answer*changed", "--dry-run", "answer=none"),
		CASE("a host that is not listed is refused",
			 "refused: *has no entry", "--address=h3"),
		CASE("a host finds its entry without --address",
			 CREATES, "no --address")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

static void
test_plain_standbys(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("a primary creates the cluster beside its standby",
			 CREATES, UNUSED, USED, "Database system identifier=42", "standby of=42"),
		CASE("it refuses a standby of another database before any pledge",
			 "refused: *standby of another database*h2:5432*<report of failure>", UNUSED, USED,
			 "Database system identifier=42", "standby of=43"),
		CASE("a new database is in use if it has a standby",
			 CREATES, UNUSED, RUNNING, "Database system identifier=42", "standby of=42", SECOND,
			 "answer user_objects with no rows", "answer replaying_standbys with a row"),
		CASE("a standby leaves the creation to its primary, although it is listed first",
			 WAITS "h2:5432 to create", STANDBY, FROM("h2"), "answer=used"),
		CASE("a standby of another host keeps a listed primary from creating a cluster",
			 STRAYS, STANDBY, FROM("h3"), "answer=used"),
		CASE("so does a stopped one",
			 STRAYS, STANDBY, "answer=used"),
		CASE("one that runs and does not stream may be refused by its primary",
			 "refused: *does not stream*its login is refused", STANDBY, RUNNING, "answer=used",
			 "answer streaming_source with no rows"),
		CASE("a standby is not promoted",
			 "refused: *no listed host has the primary*h1:5432*pg_leaderctl recover", STANDBY, FROM("h2")),
		CASE("an empty host creates no cluster beside a standby",
			 "refused: *no listed host has the primary*h2:5432", "standby of=42"),
		CASE("a standby waits for a primary that is silent",
			 WAITS "*does not answer", STANDBY, "answer=none"),
		CASE("a delayed standby agrees to nothing",
			 "refused: *is delayed", STANDBY, "configure recovery_min_apply_delay = 1h", "expect no output <roll call")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

#define NAMES(value)	"configure synchronous_standby_names = '" value "'"
#define STREAMS(rows)	RUNNING, "answer user_objects with a row", "answer synchronous_standbys with " rows
#define TO(host)		"name=a,client=" host
#define APPLIES			"configure synchronous_commit = Remote_Apply"
#define TOO_FEW			"refused: *more standbys than the cluster would have*<report of failure>"
#define OUTSIDER		"refused: *not listed as a voter*\"a\" at "
#define READERS			"refused: *could miss commits that use remote_apply"

static void
test_synchronous_commits(void **state)
{
	static const char *const used[] = {UNUSED, USED, "--nodes=h1:5432,h2:5432,h3:5432", "all hosts answer alike", NULL};
	static const Case cases[] = {
		CASE("a list of names asks for one standby",
			 CREATES, NAMES("a, b, c"), "role of h3=witness"),
		CASE("a name may be a number",
			 CREATES, NAMES("3, 4")),
		CASE("a name may begin like a keyword",
			 CREATES, NAMES("any3")),
		CASE("commits may wait for all other voters",
			 CREATES, NAMES("2 (a, b)")),
		CASE("they may not wait for more",
			 TOO_FEW, NAMES("3(a, b, c)")),
		CASE("FIRST is understood",
			 TOO_FEW, NAMES(" First 3 (*)")),
		CASE("a witness is no standby",
			 TOO_FEW, NAMES("ANY 2 (*)"), "role of h3=witness"),
		CASE("the value of the running server counts",
			 TOO_FEW, STREAMS("no rows"), "answer synchronous_commits with names=3 (*),awaits_replay=f"),
		CASE("a synchronous standby has to be listed",
			 OUTSIDER, NAMES("a"), STREAMS(TO("h4"))),
		CASE("it has to be a voter",
			 OUTSIDER, NAMES("a"), STREAMS(TO("h3")), "role of h3=replica"),
		CASE("it need not be listed if commits could do without it",
			 CREATES, NAMES("*"), STREAMS(TO("h4") "|" TO("h2"))),
		CASE("remote_apply is kept if commits wait for all other voters",
			 CREATES, APPLIES, NAMES("2 (a, b)"), STREAMS(TO("h2") "|" TO("h3"))),
		CASE("it is kept if any standby would do",
			 CREATES, APPLIES, NAMES("any 1 (*)"), STREAMS(TO("h2") "|" TO("h3"))),
		CASE("it is not kept for the first of two standbys",
			 READERS, APPLIES, NAMES("a, b"), STREAMS(TO("h2") "|" TO("h3"))),
		CASE("it is not kept for the only standby of a quorum",
			 READERS, APPLIES, NAMES("ANY 1 (*)"), STREAMS(TO("h2"))),
		CASE("it is kept for that one if the third host is a replica",
			 CREATES, APPLIES, NAMES("ANY 1 (*)"), STREAMS(TO("h2")), "role of h3=replica"),
		CASE("it is not kept for a standby outside the cluster",
			 OUTSIDER, APPLIES, NAMES("2 (*)"), STREAMS(TO("h2") "|" TO("h3") "|" TO("h4"))),
		CASE("that of a role or a database counts too",
			 READERS, STREAMS(TO("h2")), "answer synchronous_commits with names=a,awaits_replay=t"),
		CASE("it promises nothing without synchronous standbys",
			 CREATES, APPLIES),
		CASE("a dry run refuses too",
			 READERS, APPLIES, NAMES("a"), "--dry-run")
	};

	RUN_CASES(ctl_commands_set_up, used, command, cases);
}

/* The needs of a database with a tablespace in the place of a file, and of one that fits on no volume. */
#define MISPLACED	"needs=" PG_MAJORVERSION ",0,0:0:,7:0:2f6465762f6e756c6c"
#define TEN_BYTES	"2f616161616161616161"
#define FIFTY_BYTES	TEN_BYTES TEN_BYTES TEN_BYTES TEN_BYTES TEN_BYTES
#define TOO_LARGE	"needs=" PG_MAJORVERSION ",1048576,0:4000000000000000000:"

#define VERIFIES(tls)	"TLS of h2=sslmode=verify-full " tls
#define STREAMS_BY(tls)	"configure primary_conninfo = '" tls "'"

/* In hexadecimal: "/dev/null", "/nx", and the needs with "sslrootcert=" and a certificate. */
#define DEV_NULL	"2f6465762f6e756c6c"
#define NONEXISTENT	"2f6e78"
#define NEEDS_TLS(authority, certificate) \
	"needs=" PG_MAJORVERSION ",0,0:0:;73736c726f6f74636572743d" authority ";" certificate

static void
test_takeover_keeps_verification(void **state)
{
	static const char *const empty[] = {"create data/", "answer=used", SECOND, NULL};
	static const char *const used[] = {UNUSED, USED, "trace TLS", NULL};
	static const char *const standby[] = {
		STANDBY, FROM("h2"), "answer=used", SECOND, "needs=" PG_MAJORVERSION ",0,0:0:", "trace TLS", NULL
	};
	static const Case of_creator[] = {
		CASE("the creator demands what a standby does",
			 "done: *<TLS channel_binding=require sslmode='verify-full' sslrootcert='/dev/null'>",
			 VERIFIES("sslrootcert=/dev/null")),
		CASE("it asks the hosts about that before it asks for pledges",
			 "done: *<needs *;*;7365727665722e637274>*<ask for pledges>", VERIFIES(""), "trace needs"),
		CASE("it demands no authority if none does",
			 "done: *<TLS channel_binding=require>", "trace needs", "expect no output <needs *;"),
		CASE("the strictest standby counts",
			 "done: *sslmode='verify-full'", VERIFIES(""), "TLS of h3=sslmode=verify-ca",
			 "--nodes=h1:5432,h2:5432,h3:5432", "all hosts answer alike"),
		CASE("what is left of its own time as a standby lowers nothing",
			 "done: *sslmode='verify-full'*TLSv1.3", VERIFIES("ssl_min_protocol_version=TLSv1.3"),
			 STREAMS_BY("sslmode=prefer ssl_min_protocol_version=TLSv1.2")),
		CASE("it asks for no pledge if it lacks the authority",
			 "refused: *cannot read file \"/nonexistent\"*--sslrootcert*<report of failure>",
			 VERIFIES("sslrootcert=/nonexistent"), "expect no file " PLEDGE),
		CASE("nor if its certificate is not for its listed name",
			 "refused: *not accept the certificate at h1*<report of failure>", VERIFIES(""), "configure ssl = on",
			 "certificate has another name", "expect no file " PLEDGE),
		CASE("nor if it lacks the revocation list",
			 "refused: *cannot read file \"/nonexistent\"", VERIFIES("sslcrl=/nonexistent")),
		CASE("an option may name its own copy of the authority",
			 "done: *sslmode='verify-full' sslrootcert='/dev/null'>", VERIFIES("sslrootcert=/nonexistent"),
			 "--tls=sslrootcert=/dev/null"),
		CASE("an option may give the verification up",
			 "done: *<TLS channel_binding=require sslmode=require>", VERIFIES("sslrootcert=/nonexistent"),
			 "--tls=sslmode=require")
	};
	static const Case of_standby[] = {
		CASE("a standby tells how it verifies, but not how it identifies itself",
			 "refused: *<TLS sslmode='verify-full' sslrootcert='/ca'><fit>",
			 STREAMS_BY("password=a sslmode=verify-full sslrootcert=/ca sslkey=/key sslpassword=b")),
		CASE("an authority makes mode \"require\" verify",
			 "refused: *<TLS sslmode='verify-ca' sslrootcert='/dev/null'><fit>",
			 STREAMS_BY("sslmode=require sslrootcert=/dev/null")),
		CASE("a missing one does not",
			 "refused: *<TLS ><fit>", STREAMS_BY("sslmode=require sslrootcert=/nonexistent")),
		CASE("a service that cannot be found keeps the primary as it is",
			 "refused: *could not find connection service*<unfit>", STREAMS_BY("service=absent")),
		CASE("so do parameters that a datagram cannot hold",
			 "refused: *too long to be sent*<unfit>",
			 STREAMS_BY("sslmode=verify-ca sslrootcert=" FIFTY_BYTES FIFTY_BYTES FIFTY_BYTES))
	};
	static const Case of_empty_host[] = {
		CASE("a host with the authority and a certificate at the primary's path is fit",
			 "refused: *<fit>*gave up", NEEDS_TLS(DEV_NULL, DEV_NULL)),
		CASE("one without the authority is not",
			 "refused: *cannot read file \"/nx\"*<unfit>", NEEDS_TLS(NONEXISTENT, DEV_NULL)),
		CASE("an option may name its own copy",
			 "refused: *<fit>*gave up", NEEDS_TLS(NONEXISTENT, DEV_NULL), "--tls=sslrootcert=/dev/null"),
		CASE("one without a certificate is not fit",
			 "refused: *this host has none*--set=ssl_cert_file*<unfit>", NEEDS_TLS(DEV_NULL, NONEXISTENT)),
		CASE("an option may name its certificate",
			 "refused: *<fit>*gave up", NEEDS_TLS(DEV_NULL, NONEXISTENT), "--set=ssl_cert_file=/dev/null"),
		CASE("a witness needs none",
			 "refused: *<fit>*gave up", NEEDS_TLS(DEV_NULL, NONEXISTENT), "--role=witness")
	};

	RUN_CASES(ctl_commands_set_up, command, used, of_creator);
	RUN_CASES(ctl_commands_set_up, command, standby, of_standby);
	RUN_CASES(ctl_commands_set_up, empty, command, of_empty_host);
}

static void
test_hosts_show_that_they_could_clone(void **state)
{
	static const char *const used[] = {UNUSED, USED, NULL};
	static const char *const empty[] = {"create data/", "answer=used", SECOND, NULL};
	static const Case of_creator[] = {
		CASE("the creator sends the sizes of its database before it asks for pledges",
			 "done: *<needs *,1048576,0:8192:>*<ask for pledges>*<init", "trace needs", RUNNING,
			 "answer user_objects with a row", "answer clone_sizes with a=0,b=8192,c=1048576"),
		CASE("it sends none if the room is not to be checked",
			 "done: *<needs *,0,0:0:>*<init", "trace needs", RUNNING, "answer user_objects with a row",
			 "answer clone_sizes with a=0,b=8192,c=1048576", "configure pg_leader.clone_check_room = off"),
		CASE("it waits for a host that does not tell",
			 WAITS "*can be cloned on h2:5432", "fitness=unknown", "expect no output <ask for pledges"),
		CASE("it gives up for one that could not clone",
			 "refused: *h2:5432 could not clone*<report of failure>", "fitness=lacking"),
		CASE("a dry run tells that",
			 "done: *h2:5432 could not clone*would fail", "fitness=lacking", "--dry-run")
	};
	static const Case of_other[] = {
		CASE("a host with room is fit",
			 "refused: *<fit>*gave up", "needs=" PG_MAJORVERSION ",1048576,0:8192:"),
		CASE("one without is not",
			 "refused: *no room for a clone*<unfit>", TOO_LARGE),
		CASE("it may turn that check off",
			 "refused: *<fit>*gave up", TOO_LARGE, "--set=pg_leader.clone_check_room=off"),
		CASE("a witness needs no room",
			 "refused: *<fit>*gave up", TOO_LARGE, "--role=witness"),
		CASE("a standby needs none either",
			 "refused: *<fit>*gave up", TOO_LARGE, STANDBY, FROM("h2")),
		CASE("a host needs a place for each tablespace",
			 "refused: *tablespace directory \"/dev/null\"*<unfit>", MISPLACED),
		CASE("a dry run tells that",
			 "refused: *tablespace directory*<unfit>", MISPLACED, "--dry-run"),
		CASE("no host can clone a tablespace whose path has 100 bytes",
			 "refused: *too long for a base backup*<unfit>",
			 "needs=" PG_MAJORVERSION ",0,0:0:,7:0:" FIFTY_BYTES FIFTY_BYTES),
		CASE("needs that are not understood are not met",
			 "refused: *could not understand", "needs=15,0,7", "expect no output <fit>")
	};

	RUN_CASES(ctl_commands_set_up, used, command, of_creator);
	RUN_CASES(ctl_commands_set_up, empty, command, of_other);
}

static void
test_no_host_waits_in_vain(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("the creator refuses a wrong setting before the roll call",
			 "refused: *would not accept", "--set is wrong", "expect no output <roll call"),
		CASE("another host refuses a wrong setting before the roll call",
			 "refused: *would not accept", "--set is wrong", SECOND, "expect no output <roll call"),
		CASE("the settings are checked once, before the roll call",
			 "done: <check>*<roll call>*<init", "--set=a=1", "expect no output <check>*<check>",
			 "expect no output <report"),
		CASE("a failed creation is reported to the other hosts",
			 "failed: *<init*<report of failure>", "init fails"),
		CASE("a failed dry run is not reported to the other hosts",
			 "refused: *<init", "init fails", "--dry-run", "expect no output <report"),
		CASE("the creator's refusal of its own database is reported to the other hosts",
			 "refused: *has port 6432*<report of failure>", UNUSED, USED, "configure port = 6432"),
		CASE("a timeout is not reported as a failed creation",
			 "failed: *yet to confirm", "answer=empty", "expect no output <report"),
		CASE("a waiting host ends as soon as the creator reports its failure",
			 "refused: *h2:5432 could not create the cluster", SECOND, "failed creator=h2:5432",
			 "expect no output gave up", "expect no output <report")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

#define LEADS(leader, is_promoted)	"login at h2=leader_host=" leader ",leader_port=5432,is_promoted=" is_promoted
#define RECORDED		"create node/state/" STATE_DATABASE_NAME " with text 7 42", "Database system identifier=42"
#define THIRD_REFUSES	"--nodes=h1:5432,h2:5432,h3:5432", "login at h3=refused", "datagrams=" NODE_MESSAGE

static void
test_new_host_joins_only_a_primary(void **state)
{
	static const char *const empty[] = {"create data/", "answer=none", NULL};
	static const Case cases[] = {
		CASE("a host joins a primary without a roll call",
			 JOINS, LEADS("h2", "t"), "expect no output <roll call"),
		CASE("a join removes the pledge that preceded it",
			 JOINS, LEADS("h2", "t"), "create " PLEDGE " with text h2:5432/1", "expect no file " PLEDGE),
		CASE("a pledge that was given during the join stays",
			 JOINS, LEADS("h2", "t"), "at join with the given secret: create " PLEDGE " with text h2:5432/1",
			 "expect file " PLEDGE),
		CASE("a server that was not set up as a node does not get the extension while its host waits",
			 WAITS "a primary", LEADS("h2", "f"), UNUSED, RUNNING, "configure pg_leader.failover = on",
			 "answer primary_lacks_extension with a row", "expect no output <sent"),
		CASE("a host joins a leader that is not in its list",
			 JOINS, LEADS("h3", "f")),
		CASE("a leader that is not promoted yet is awaited",
			 WAITS "a primary", LEADS("h2", "f"), "expect no output <roll call"),
		CASE("a host does not join while it is itself named as the leader",
			 WAITS "a primary", LEADS("h1", "f")),
		CASE("a host does not join while another of its addresses is named as the leader",
			 WAITS "a primary", LEADS("10.0.0.1", "f"), "h1 is 10.0.0.1"),
		CASE("a cluster without a leader is awaited",
			 WAITS "a primary", "login at h2=leader_host=,leader_port=,is_promoted=f"),

		/* A plain server refuses the login too. */
		CASE("a refused login is mentioned when the wait ends",
			 WAITS "*does not answer*refuses the nodes' login", "login at h2=refused"),
		CASE("a refused login does not prevent a creation to which that host agrees",
			 CREATES, "login at h2=refused", "no answer"),
		CASE("a host with --replace-data does not create a cluster",
			 STUCK "--replace-data needs", "login at h2=refused", "no answer", "--replace-data"),
		CASE("the join is tried if the login is refused, and a node sends to this host",
			 JOINS, "login at h2=refused", "datagrams=" NODE_MESSAGE),
		CASE("a server that is starting is awaited",
			 WAITS "a primary", "login at h2=starting", "datagrams=" NODE_MESSAGE),

		/* A refusal is not final while another server may yet lead. */
		CASE("the join is tried if one server refuses, and the other is down",
			 JOINS, THIRD_REFUSES),
		CASE("a leader's promotion is awaited although another server refuses",
			 WAITS "a primary", THIRD_REFUSES, LEADS("h2", "f")),
		CASE("a starting server is awaited although another one refuses",
			 WAITS "a primary", THIRD_REFUSES, "login at h2=starting")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

static void
test_member_stays_what_it_is(void **state)
{
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t"), "expect no output <roll call", NULL};
	static const Case cases[] = {
		CASE("a repeated setup keeps the member's secret, and changes nothing",
			 "done: *keeps its secret*<join with its own secret>\nas before"),
		CASE("a stopped member keeps its secret",
			 "done: *<join with its own", STOPPED),
		CASE("it is started beside a primary of its own cluster",
			 "done: *<start>", STOPPED, "trace start of member", LEADS("h2", "t") ",cluster_id=7"),
		CASE("but not beside that of another",
			 "done: *<join with", STOPPED, "trace start of member", LEADS("h2", "t") ",cluster_id=8",
			 "expect no output <start"),
		CASE("nor if only the given secret shows that one",
			 "done: *<join with the given", STOPPED, "trace start of member", LEADS("h2", "t") ",cluster_id=8",
			 "own login at h2=refused", "expect no output <start"),
		CASE("it is started if the given secret shows its own cluster without a primary",
			 "*<start>", STOPPED, "trace start of member", LEADS("h2", "f") ",cluster_id=7", "own login at h2=refused"),
		CASE("it is not while a server refuses both passwords",
			 "refused: *h2:5432 refuses the password*not started", STOPPED, "trace start of member",
			 "login at h2=refused", "expect no output <start"),
		CASE("a restored member loses the tags of the backup before it starts",
			 "done: *settings of the backup*<start after changes>", STOPPED, "trace start of member",
			 "create data/backup_label", "create data/postgresql.auto.conf with text pg_leader.tags = a"),
		CASE("data that is to be replaced is not started first",
			 "done: *<join with its own", STOPPED, "--replace-data", "create data/recovery.signal",
			 "expect no output <start"),
		CASE("a dry run says that it would start a stopped member",
			 "done: *would start the server\nchanged", STOPPED, "--dry-run"),
		CASE("a dry run announces no start of data that is to be replaced",
			 "done: *<join with its own", STOPPED, "--dry-run", "--replace-data", "expect no output would start"),
		CASE("a primary that has lost the extension gets it back first",
			 "done: *<create>*<privileges>*<join with its own secret>\nchanged",
			 "answer primary_lacks_extension with a row", "report create_extension as create"),
		CASE("so does a server that is elected only during the wait",
			 "done: *<create>*<join with its own", "no login at h2", "trace logins",
			 "report create_extension as create", "at login: answer primary_lacks_extension with a row",
			 "at create: " LEADS("h2", "t")),
		CASE("a dry run only says so",
			 "done: *would first create the extension*changed", "answer primary_lacks_extension with a row",
			 "--dry-run", "expect no output <join"),
		CASE("the extension is not created in data that is to be replaced",
			 "done: *<join with its own", "answer primary_lacks_extension with a row", "--replace-data",
			 "expect no output <sent"),
		CASE("a member without a primary waits, and creates no cluster",
			 WAITS "a primary", "no login at h2"),
		CASE("it says meanwhile why",
			 "refused: *waiting for a primary.  The server at h2:5432*refuses", "login at h2=refused"),
		CASE("a primary whose certificate fails the new options is not awaited",
			 "refused: *does not meet the new options*config set ssl=on", "--tls=sslmode=verify-full",
			 "verified login at h2=unverified", "expect no output wait"),
		CASE("nor if --set gives them",
			 "refused: *does not meet the new options", "--set=primary_conninfo=sslmode=verify-full",
			 "verified login at h2=unverified", "expect no output wait"),
		CASE("nor if the node's own password is wrong too",
			 "refused: *does not meet the new options", "--tls=sslmode=verify-full", "own login at h2=refused",
			 "verified login at h2=unverified", "expect no output wait"),
		CASE("nor if these options hide that no node accepts any password",
			 "refused: *not even that of this host", "--tls=sslmode=verify-full", "login at h1=refused",
			 "login at h2=refused", "verified login at h1=unverified", "verified login at h2=unverified"),
		CASE("a server that may be a plain one is",
			 WAITS "a primary", "--tls=sslmode=verify-full", "login at h2=refused", "verified login at h2=unverified"),
		CASE("the node's own certificate is no obstacle",
			 "done: *<join", "--tls=sslmode=verify-full", "verified login at h1=unverified"),
		CASE("nor is a primary awaited that this node follows, and that refuses the login",
			 "refused: *h2:5432 does not accept the password", "login at h2=refused",
			 "login at h1=leader_host=h2,leader_port=5432,is_promoted=f", "expect no output wait"),
		CASE("it is awaited if the node may have lost it",
			 WAITS "a primary", "login at h2=refused",
			 "login at h1=leader_host=h2,leader_port=5432,is_promoted=f,note=no stream"),
		CASE("a member's old pledge is not given as the reason for waiting",
			 WAITS "a primary", "no login at h2", "create " PLEDGE " with text h2:5432/1",
			 "expect no output agreed to that"),
		CASE("a dry run says that a member would wait for a primary",
			 "done: *would wait for a primary.  No listed host*\nchanged", "no login at h2", "--dry-run"),
		CASE("an interrupted creation is finished with the stored secret",
			 "done: *<init with its own secret>", "create " PLEDGE " with text h1:5432/1", "create node/" CREATING_FILE,
			 "expect no file " PLEDGE),
		CASE("removing a leftover pledge counts as a change",
			 "done: *<join with its own secret>\nchanged", "create " PLEDGE " with text h2:5432/1",
			 "expect no file " PLEDGE),
		CASE("a creation that has not come from a list is not finished by one",
			 "refused: *has not finished making a cluster", "create node/" CREATING_FILE),
		CASE("an interrupted join goes on with the given secret, despite a pledge",
			 JOINS, "create node/" JOINING_FILE, "create " PLEDGE " with text h1:5432/1"),
		CASE("an interrupted join waits for a primary",
			 WAITS "a primary", "create node/" JOINING_FILE, "no login at h2"),
		CASE("an interrupted join goes on if this node has become the primary",
			 JOINS, "create node/" JOINING_FILE, "no login at h2",
			 "login at h1=leader_host=h1,leader_port=5432,is_promoted=t"),
		CASE("a member that was restored from a backup is not started",
			 "refused: *restored for an archive recovery", STOPPED, "create data/recovery.signal",
			 "expect no output <start"),
		CASE("a member in the middle of a major upgrade is not started",
			 "refused: *major upgrade", STOPPED, UPGRADING, "remove data/global", "expect no output <start")
	};

	RUN_CASES(ctl_commands_set_up, member, command, cases);
}

#define CONFIGURED \
	"configuration directory=etc", "create etc/postgresql.conf with text pg_leader.node_id = 1\n"

static void
test_host_that_only_looks_empty(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("a node without its volume takes no part in a creation",
			 "refused: *data is missing*The configuration in", CONFIGURED, "expect no output <roll call"),
		CASE("a node without its data is not cloned into the mount point",
			 "refused: *data is missing*Node directory*--replace-data", "create node/state/members.0",
			 LEADS("h2", "t")),
		CASE("--replace-data says that the data is lost",
			 JOINS, CONFIGURED, LEADS("h2", "t"), "--replace-data"),
		CASE("so does --replace with an ID",
			 JOINS, CONFIGURED, LEADS("h2", "t"), "--replace=1"),
		CASE("so does --replace with a name",
			 JOINS, CONFIGURED, LEADS("h2", "t"), "--replace-name=lost"),
		CASE("an interrupted clone goes on",
			 JOINS, CONFIGURED, LEADS("h2", "t"), "create node/" JOINING_FILE),
		CASE("a host with another server at its port gives no answer",
			 "refused: *another server of this host runs at h1", "h1=refusing", "expect no output <roll call"),
		CASE("a server that listens only at the loopback address counts",
			 "refused: *another server of this host runs at 127", "127.0.0.1=running"),
		CASE("it does not count if the node is to keep to another address",
			 CREATES, "127.0.0.1=running", "--set=listen_addresses=10.0.0.1"),
		CASE("a server that has only a socket counts",
			 "refused: *another server of this host runs at /", "--set=unix_socket_directories=$HOST/sockets",
			 "create sockets/.s.PGSQL.5432", "any server=running", "h1=down", "127.0.0.1=down"),
		CASE("a server that starts during the wait counts",
			 "refused: *another server", SECOND, "at roll call: h1=starting"),
		CASE("the host's own server does not count",
			 CREATES, UNUSED, RUNNING, "login fails", "h1=running")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
}

#define OWN_SERVER(leader, rest)	"login at h1=leader_host=" leader ",leader_port=5432," rest
#define KEEPS_SECRET	"done: *keeps its secret*<join with its own secret>"

static void
test_only_the_listed_cluster_counts(void **state)
{
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t") ",cluster_id=8", "trace servers", NULL};
	static const Case cases[] = {
		CASE("neither the node's server nor its join file leads to its former cluster",
			 "done: *<ask h2:5432, record h1:5432>", OWN_SERVER("former", "is_promoted=f")),
		CASE("that also holds while the listed hosts are down",
			 WAITS "a primary", OWN_SERVER("former", "is_promoted=f"), "no login at h2"),
		CASE("the command then names that primary, and does not advise a recovery",
			 WAITS "a primary*follows former:5432, which is not in option --nodes*add that primary to --nodes",
			 OWN_SERVER("former", "is_promoted=f,is_leader=f,voters=h1:5433 h2:5433"), "no login at h2",
			 "expect no output recover"),
		CASE("a listed member may name a primary that is not listed",
			 "done: *<ask h3:5432", LEADS("h3", "f")),
		CASE("a listed node that was removed may not",
			 WAITS "a primary", LEADS("h3", "f") ",node_role=removed"),
		CASE("a list that leads to two clusters is refused",
			 "refused: *different clusters*last node*leave", OWN_SERVER("h1", "is_promoted=t,cluster_id=7")),
		CASE("it is also refused if they have different passwords",
			 "refused: *different clusters", "own " OWN_SERVER("h1", "is_promoted=t,cluster_id=7"),
			 "own login at h2=refused"),
		CASE("two primaries of one cluster may be seen during a switchover",
			 KEEPS_SECRET, OWN_SERVER("h1", "is_promoted=t,cluster_id=8")),
		CASE("a primary whose cluster is not known does not count as that of another",
			 KEEPS_SECRET, OWN_SERVER("h1", "is_promoted=t,cluster_id=")),
		CASE("that also holds if it is listed after the other primary",
			 KEEPS_SECRET, OWN_SERVER("h1", "is_promoted=t,cluster_id=8"), LEADS("h2", "t") ",cluster_id="),
		CASE("the given secret is used if only its password is accepted",
			 JOINS, "own login at h2=refused", "expect no output keeps its secret"),
		CASE("it is used if another cluster has it, with the node's password",
			 JOINS, "same password", "primary has the given secret", "state of another cluster"),
		CASE("it is not used if that cluster lacks it",
			 KEEPS_SECRET, "same password", "state of another cluster"),
		CASE("a rotation of the secret that has begun on this node is not taken back",
			 KEEPS_SECRET, "same password", "primary has the given secret")
	};

	RUN_CASES(ctl_commands_set_up, member, command, cases);
}

#define DIFFERS(option, hint)	"done: *warning: *" hint "*\"differences\":[[]*{\"option\":\"" option "\"*" hint

static void
test_differences_are_reported(void **state)
{
	static const char *const empty[] = {"create data/", LEADS("h2", "t"), SECOND, NULL};
	static const char *const member[] = {A_NODE, RUNNING, LEADS("h2", "t"), SECOND, NULL};
	static const Case cases[] = {
		CASE("a node that is as described has no differences",
			 JOINS "*\"differences\":[[]]", "expect no output warning"),
		CASE("the node's own role is no difference",
			 JOINS, "--role=voter", "expect no output warning"),
		CASE("without --role, any role is accepted",
			 JOINS, "role of the node=replica", "expect no output warning"),
		CASE("another role is reported with the command that changes it",
			 DIFFERS("--role", "alter 1 --role=replica"), "--role=replica"),
		CASE("becoming a witness is said to need new data",
			 DIFFERS("--role", "setup --replace-data --role=witness"), "--role=witness"),
		CASE("a witness is said to need new data to become a voter",
			 DIFFERS("--role", "setup --replace-data --role=voter"), "--role=voter", "role of the node=witness"),
		CASE("another address is reported with the command that changes it",
			 DIFFERS("--nodes", "alter 1 --address=h1:5433"), "host of the node=10.0.0.1"),
		CASE("another spelling of the address is no difference",
			 JOINS, "host of the node=10.0.0.1", "h1 is 10.0.0.1", "expect no output warning"),
		CASE("another port is reported with the statement that changes it",
			 DIFFERS("--nodes", "SET port = 5432"), "port of the node=6432")
	};
	static const Case of_member[] = {
		CASE("another secret and another role are both reported",
			 DIFFERS("--secret-file", "pg_leaderctl secret") "*},{\"option\":\"--role\"*}]", "--role=replica"),
		CASE("a changed password is reported",
			 DIFFERS("--secret-file", "keeps its password"), "same secret"),
		CASE("the same secret and password are no difference",
			 JOINS, "same secret", "same password", "expect no output warning")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
	RUN_CASES(ctl_commands_set_up, member, command, of_member);
}

#define LEADERLESS(host, voters) \
	"login at " host "=leader_port=5432,is_promoted=t,is_leader=f,note=no majority,voters=" voters
#define LOST		"refused: *has lost its majority*"
#define IN_VAIN		WAITS "a primary*reports: no majority*Only if a majority*pg_leaderctl recover"

static void
test_lost_majority(void **state)
{
	static const char *const rebuilt[] = {"create data/", NULL};
	static const char *const survivor[] = {A_NODE, RUNNING, LEADERLESS("h1", "h1:5433 h2:5433"), NULL};
	static const Case of_rebuilt[] = {
		CASE("a rebuilt host without which there is no majority fails at once",
			 LOST "no longer a node at h1:5432*pg_leaderctl recover", LEADERLESS("h2", "h1:5433 h2:5433"),
			 "expect no output <report"),
		CASE("so does one that finds only a standby",
			 LOST, "login at h2=leader_port=0,is_promoted=f,is_leader=f,voters=h1:5433 h2:5433"),
		CASE("it waits if a voter that is down could make one",
			 IN_VAIN, LEADERLESS("h2", "h1:5433 h2:5433 h3:5433")),
		CASE("or if the voter is another server of this host",
			 IN_VAIN, LEADERLESS("h2", "h1:6433 h2:5433")),
		CASE("a database in the place of a node's own is named, although there is no primary to compare it with",
			 WAITS "a primary*not from this node's cluster*wrong volume*Start the other nodes*from that data",
			 LEADERLESS("h2", "h1:5433 h2:5433 h3:5433"), UNUSED, USED, ONLY_SETTINGS),
		CASE("an unused one is not offered for a new cluster",
			 WAITS "a primary*not from this node's cluster*wrong volume", "expect no output from that data",
			 LEADERLESS("h2", "h1:5433 h2:5433 h3:5433"), UNUSED, ONLY_SETTINGS),
		CASE("the database of a witness that has lost its node directory is not blamed",
			 IN_VAIN, "expect no output wrong volume", LEADERLESS("h2", "h1:5433 h2:5433 h3:5433"), UNUSED, USED,
			 ONLY_SETTINGS, "configure pg_leader.witness = on"),
		CASE("the members of a node that was removed do not count",
			 WAITS "a primary*h2:5432 has been removed*Only if the whole cluster*", "expect no output reports:",
			 "login at h2=leader_port=0,is_promoted=f,is_leader=f,voters=h1:5433 h2:5433,node_role=removed"),
		CASE("a refused login leads to the join file",
			 WAITS "*refuses the nodes' login*copy of its join file", "login at h2=refused", "answer=none")
	};
	static const Case of_survivor[] = {
		CASE("a survivor fails at once when the rebuilt hosts answer",
			 LOST "no longer a node at h2:5432", "answer=bound"),
		CASE("a node fails at once if even its own server refuses its password",
			 "refused: *not even that of this host*was interrupted*repair-login", "login at h1=refused",
			 "login at h2=refused"),
		CASE("another database in the place of its own is named as the cause",
			 "refused: *not from this node's cluster*pg_leaderctl recover", "login at h1=refused",
			 "login at h2=refused", "create node/state/" STATE_DATABASE_NAME " with text 1 999"),
		CASE("so is data from before the cluster",
			 "refused: *not from this node's cluster", "login at h1=refused", "login at h2=refused", RECORDED,
			 "remove data/" OWNER_FILE),
		CASE("and data of a former cluster of the same database",
			 "refused: *not from this node's cluster", "login at h1=refused", "login at h2=refused", RECORDED,
			 "create data/" OWNER_FILE " with text 6 1 1"),
		CASE("such data is also named if a node answers, and has no leader",
			 WAITS "a primary*not from this node's cluster*no majority*wrong volume*Only if a majority",
			 "answer=none", RECORDED, "create data/" OWNER_FILE " with text 6 1 1"),
		CASE("the node's own data is not blamed for that",
			 IN_VAIN, "answer=none", RECORDED, "expect no output wrong volume"),
		CASE("nor for a refused login",
			 "refused: *not even that of this host", "login at h1=refused", "login at h2=refused", RECORDED),
		CASE("it waits for a primary if another node accepts the password",
			 WAITS "a primary", "login at h1=refused", LEADS("h2", "f")),
		CASE("it also waits if another server is starting, and may yet accept it",
			 WAITS "a primary", "login at h1=refused", "login at h2=starting"),
		CASE("so does a node whose join is unfinished, although all servers refuse it",
			 WAITS "a primary", "login at h1=refused", "login at h2=refused", "create node/" JOINING_FILE),
		CASE("a server that refuses the login is named, since it may be a node of a newer cluster",
			 WAITS "a primary*no majority.  The server at h2:5432*refuses*copy of its join file*Only if a majority",
			 "login at h2=refused", "answer=none"),
		CASE("a survivor waits for hosts that are silent",
			 IN_VAIN, "answer=none"),
		CASE("it asks nobody while another node holds the lease",
			 WAITS "a primary", "login at h2=leader_host=h2,leader_port=5432,is_promoted=f",
			 "expect no output <roll call")
	};

	RUN_CASES(ctl_commands_set_up, rebuilt, command, of_rebuilt);
	RUN_CASES(ctl_commands_set_up, survivor, command, of_survivor);
}

#define JOIN_TEXT(server) \
	" with text format=1\ncluster_name=c\npassword=p\nserver=" server "\nsecret=" \
	"3031323334353637383961626364656630313233343536373839616263646566"
#define JOIN_FILE		"create secret" JOIN_TEXT("h2:5432")
#define OWN_JOIN_FILE	"create node/" NODE_JOIN_FILE JOIN_TEXT("h1:7432")
#define LONE			"no no list", "no file", "--nodes=h1:5432"
#define BY_INIT		"done: <init with its own secret>"
#define BY_JOIN		"done: <join with its own secret>"

static void
test_without_a_list(void **state)
{
	static const char *const empty[] = {"create data/", "no list", NULL};
	static const char *const member[] = {A_NODE, RUNNING, "create node/" NODE_JOIN_FILE, "no list", "no file", NULL};
	static const Case cases[] = {
		CASE("a join file is enough for a new node",
			 "done: <join with the given secret>*\"step\":\"join\"", JOIN_FILE),
		CASE("a port in its address is that of PostgreSQL",
			 "done: <at h1, port 6432>", JOIN_FILE, "trace address", "--address=h1:6432"),
		CASE("an address without a port leaves that to --pg-port",
			 "done: <at h1, port 6432>", JOIN_FILE, "trace address", "--pg-port=6432"),
		CASE("both options may name the same port",
			 "done: <at h1, port 6432>", JOIN_FILE, "trace address", "--address=h1:6432", "--pg-port=6432"),
		CASE("two different ports are refused",
			 "refused: *name different ports", JOIN_FILE, "--address=h1:6432", "--pg-port=7432", "expect no output <"),
		CASE("a node that has lost its configuration gets its former port",
			 "done: <at h1, port 7432>", JOIN_FILE, "trace address", OWN_JOIN_FILE),
		CASE("unless another is given",
			 "done: <at h1, port 6432>", JOIN_FILE, "trace address", OWN_JOIN_FILE, "--address=h1:6432"),
		CASE("a file that does not exist is reported as such",
			 "refused: *of option --secret-file does not exist", "remove secret", "expect no output <"),
		CASE("so is an empty one",
			 "refused: *of option --secret-file is empty", "remove secret", "create secret", "expect no output <"),
		CASE("a bare secret is not enough",
			 "*: *is not a join file*hint: List all nodes", "expect no output <"),
		CASE("without any file, a host that is no node creates no cluster",
			 "*: *needs option --secret-file*setup --nodes=HOSTS", "no file", "expect no output <"),
		CASE("nor does one with a plain database",
			 "*: *needs option --secret-file", "no file", UNUSED, USED, "expect no output <"),
		CASE("a host whose first join was interrupted goes on with its own file",
			 BY_JOIN, "no file", "create node/" NODE_JOIN_FILE, "create node/" JOINING_FILE),
		CASE("an interrupted first node goes on",
			 BY_INIT "*\"step\":\"create\"", "no file", UNUSED, "create node/" CREATING_FILE),
		CASE("but not without data, which may have been a backup",
			 "*: *needs option --secret-file", "no file", "create node/" CREATING_FILE, "expect no output <"),
		CASE("nor without the list by which it has begun",
			 "*: *needs option --nodes", "no file", "create node/" CREATING_FILE,
			 "create " PLEDGE " with text h1:5432/1", "expect no output <"),
		CASE("a volume that may be missing is not cloned over",
			 "refused: *data is missing", "no file", "create node/" NODE_JOIN_FILE,
			 "create node/state/members.0", "expect no output <"),

		/* The list has only this host. */
		CASE("a lone host creates a cluster without a roll call",
			 BY_INIT "*\"step\":\"create\"", LONE),
		CASE("also from a plain database",
			 BY_INIT, LONE, UNUSED, USED),
		CASE("it goes on after an interruption that has left no data",
			 BY_INIT, LONE, "create node/" CREATING_FILE),
		CASE("a given secret shows that the list is incomplete",
			 "refused: *at least two", LONE, "no no file", "expect no output <"),
		CASE("the entry has to be this host's address",
			 "refused: *no entry for \"h2\"", LONE, "--address=h2", "expect no output <"),
		CASE("and its port",
			 "refused: *name different ports", LONE, "--pg-port=6432", "expect no output <"),
		CASE("a mistyped port is not taken for none",
			 "refused: *invalid port", LONE, "--nodes=h1:543x", "expect no output <"),
		CASE("it makes no cluster if it has agreed to another host's",
			 "refused: *needs option --nodes", LONE, "create " PLEDGE " with text h2:5432/1", "expect no output <"),
		CASE("nor if its volume may be missing",
			 "refused: *data is missing", LONE, "create node/state/members.0", "expect no output <"),
		CASE("nor if it is to clone another host",
			 "refused: *needs option --secret-file", LONE, "--replace-data", "expect no output <")
	};
	static const Case of_member[] = {
		CASE("a node is repaired without asking for a primary",
			 BY_INIT "*\"step\":\"join\""),
		CASE("so is one that repeats the command which has created it alone",
			 BY_INIT "*\"step\":\"join\"", LONE),
		CASE("a witness asks the primary",
			 BY_JOIN, "configure pg_leader.witness = on"),
		CASE("it is started first, as there may be no primary without it",
			 "done: *<start>*<join with its own secret>", "configure pg_leader.witness = on", STOPPED,
			 "trace start of member"),
		CASE("a node whose data is to be replaced is not started",
			 BY_JOIN, STOPPED, "trace start of member", "--replace-data", "expect no output <start"),
		CASE("nor is one whose join is unfinished",
			 BY_JOIN, STOPPED, "trace start of member", "create node/" JOINING_FILE, "expect no output <start"),
		CASE("an unfinished creation is not started before it goes on",
			 BY_INIT, STOPPED, "trace start of member", "create node/" CREATING_FILE, "expect no output <start"),
		CASE("a node whose cluster was given up is sent to the new one",
			 "refused: *has been given up*--secret-file=FILE", "answer cluster_given_up with a row"),
		CASE("a stopped one is not started beside the new one",
			 "refused: *has been given up", STOPPED, "trace start of member", LEADS("h2", "t") ",cluster_id=8",
			 "expect no output <start"),
		CASE("a server that refuses the superuser is not asked about that, and its repair goes on",
			 BY_INIT, "login fails", "report cluster_given_up as question", "expect no output <question"),
		CASE("a repair fails if the node's own server refuses its password",
			 "refused: <init*password of this node is not that of role*repair-login", "node's login=refused"),
		CASE("a login that fails for another reason is not blamed on the password",
			 BY_INIT, "node's login=starting"),
		CASE("a node that has lost its password takes that of its join file, and makes no new one",
			 BY_JOIN, "password is lost"),
		CASE("so does one that has lost its secret",
			 BY_JOIN, "secret is lost"),
		CASE("without a join file either, it needs that of another node",
			 "*: *needs option --secret-file", "secret is lost", "remove node/" NODE_JOIN_FILE),
		CASE("a node that was set up by hand has no password yet",
			 BY_INIT, "password is lost", "remove node/" NODE_JOIN_FILE),
		CASE("the primary is asked by a node whose join is unfinished",
			 BY_JOIN, "create node/" JOINING_FILE),
		CASE("or whose data is to be replaced",
			 BY_JOIN, "--replace-data"),
		CASE("it may then ask each member that it has stored",
			 "done: *<may ask *1:5432>*<may ask *2:5432>", "--replace-data", "trace all servers",
			 "write state of cluster 7, node 0, roles voter voter voter"),
		CASE("a given role is compared with the primary's membership",
			 BY_JOIN, "--role=replica")
	};

	RUN_CASES(ctl_commands_set_up, empty, command, cases);
	RUN_CASES(ctl_commands_set_up, member, command, of_member);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_creation),
		TEST(test_plain_standbys),
		TEST(test_synchronous_commits),
		TEST(test_takeover_keeps_verification),
		TEST(test_hosts_show_that_they_could_clone),
		TEST(test_no_host_waits_in_vain),
		TEST(test_new_host_joins_only_a_primary),
		TEST(test_member_stays_what_it_is),
		TEST(test_host_that_only_looks_empty),
		TEST(test_only_the_listed_cluster_counts),
		TEST(test_lost_majority),
		TEST(test_without_a_list),
		TEST(test_differences_are_reported),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
