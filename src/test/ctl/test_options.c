/*-------------------------------------------------------------------------
 *
 * test_options.c
 *		Unit tests of the options and the join files that "setup" refuses before it changes anything.
 *
 * If this broke, a server would be stopped for a configuration with which it cannot be a node of its cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#undef WITHOUT_HTTP

#include "bin/server/access.h"
#include "bin/server/unit.h"
#include "bin/node/http_address.c"
#include "bin/node/name.h"
#include "bin/node/setup.h"
#include "host_fixture.h"

#define NODE \
	"configure shared_preload_libraries = 'pg_leader'", "configure pg_leader.node_id = 1", \
	"configure pg_leader.port = 5433", "configure port = 5432", "configure pg_leader.secret_file = '../node/secret'", \
	"create node/secret with text hush"

static const char *const node[] = {NODE, NULL};

int
ctl_postmaster_port(const CtlLocal *local)
{
	return (int) strtol(fact("present port", "5432"), NULL, 10);
}

bool
ctl_address_is_covered(const char *list, const char *address)
{
	return strstr(list, address) != NULL || strcmp(list, "*") == 0;
}

bool
ctl_address_is_loopback(const char *address)
{
	return strcmp(address, fact("loopback", "")) == 0;
}

bool
ctl_address_is_reached(const char *address)
{
	return !holds("not reached");
}

bool
ctl_address_is_ambiguous(const char *address)
{
	return false;
}

/* test_listening.c has the hosts whose address is another than their name says. */
SimpleStringList
ctl_address_list_own(void)
{
	SimpleStringList own = {0};

	simple_string_list_append(&own, "10.0.0.1/24");
	return own;
}

bool
ctl_address_may_be_in(const char *network, const char *address)
{
	return strstr(network, address) != NULL;
}

bool
ctl_address_can_listen(const char *address, int port)
{
	return port != strtol(fact("port in use", "0"), NULL, 10);
}

char *
ctl_access_plan(const CtlLocal *local, const CtlJoinFile *file, const CtlLocalOptions *options)
{
	return NULL;
}

void
ctl_trial_tls(const CtlLocal *local, const char *address, const char *tls)
{
	event("certificate");
}

void
ctl_setup_plan_secrets(const CtlSetup *setup)
{
}

SimpleStringList
ctl_unit_list_other_turns(void)
{
	SimpleStringList directories = {0};

	if (holds("other turn"))
		simple_string_list_append(&directories, on_host(fact("other turn", NULL)));
	return directories;
}

uid_t
geteuid(void)
{
	return getuid() + holds("as another user");
}

const char *
ctl_trial_directory(void)
{
	return on_host("temporary");
}

void
ctl_trial_settings(const CtlLocal *local, const SimpleStringList *settings)
{
	event("settings");
}

/* Takes the steps of "setup" that check the options, for a node that is set up if the fact "update" holds. */
static CtlExit
check(Ctl *ctl)
{
	static CtlJoinFile file = {.cluster_name = "pg_leader",.secret = "hush",.secret_length = 4};
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->file = &file;
	setup->node_id = 1;
	setup->is_witness = holds("witness");
	if (holds("other node directory"))
		setup->local->configured_node_directory = "/other";
	if (holds("without a node directory"))
		setup->local->configured_node_directory = NULL;
	ctl_setup_check_cluster_name(setup, fact("settled", NULL));
	ctl_setup_choose_tls(setup, fact("TLS of the cluster", NULL));
	ctl_setup_choose_address(setup, fact("present address", "h1"));
	ctl_http_choose_address(setup, NULL);
	ctl_setup_check_networks(setup, TO_OWN);
	ctl_name_check(setup, TO_OWN, !holds("forced"));
	if (holds("update"))
		ctl_setup_update(setup);
	else
		ctl_setup_configure(setup, ctl_local_editor(setup->local));
	setup->local->unit = holds("unit") ? "unit" : NULL;
	ctl_setup_verify(setup, NULL);
	return CTL_YES;
}

#define ALLOWED		"done: *<trial>"
#define OTHERS		"answer members_with_data with node_id=1,address=h3:5433|node_id=2,address=h2:5433"

static void
test_addresses(void **state)
{
	static const Case cases[] = {
		CASE("the default address is accepted",
			 ALLOWED),
		CASE("another host's address is refused",
			 "refused: *\"h2\" is not an address of this host", "--address=h2"),
		CASE("a foreign address is accepted if the node listens on all addresses",
			 ALLOWED, "--address=h2", "--set=pg_leader.listen_addresses=*"),
		CASE("a foreign address is accepted if the node is configured to listen on its own",
			 ALLOWED, "--address=h2", "configure pg_leader.listen_addresses = h1"),
		CASE("the node may listen on its own address",
			 ALLOWED, "--set=pg_leader.listen_addresses=h1"),
		CASE("pg_leader.listen_addresses may be empty",
			 ALLOWED, "--set=pg_leader.listen_addresses=", "loopback=localhost"),
		CASE("the node cannot listen on another host's address",
			 "refused: *\"h2\" of pg_leader.listen_addresses", "--set=pg_leader.listen_addresses=h2"),
		CASE("--address and --udp-port must not differ",
			 "refused: *name different ports", "--address=h1:1", "--udp-port=2"),
		CASE("--address and --udp-port may name the same port",
			 ALLOWED, "--address=h1:1", "--udp-port=1"),
		CASE("--udp-port overrides the port of the present address",
			 ALLOWED, "present address=h1:1", "--udp-port=2"),
		CASE("--address alone may name the port",
			 ALLOWED, "--address=h1:1"),
		CASE("--udp-port completes an address without a port",
			 ALLOWED, "--address=h1", "--udp-port=2"),
		CASE("listen_addresses has to include the node's address",
			 "refused: *listen_addresses does not include", "--set=listen_addresses=h2"),
		CASE("listen_addresses need not include a name by which others do not reach this host",
			 ALLOWED, "--set=listen_addresses=h2", "not reached"),
		CASE("listen_addresses need not include a loopback address",
			 ALLOWED, "--set=listen_addresses=h2", "loopback=h1"),
		CASE("listen_addresses with the node's address is accepted",
			 ALLOWED, "--set=listen_addresses=h1"),
		CASE("--allow has to include this node",
			 "refused: *--allow does not include h1", "--allow=h2"),
		CASE("--allow has to include the other nodes",
			 "refused: *would lock out node 2", "--allow=h1", OTHERS),
		CASE("--allow need not include this node's former address",
			 ALLOWED, "--allow=h1,h2", OTHERS)
	};

	RUN_CASES(check, node, NULL, cases);
}

static void
test_address_for_http(void **state)
{
	static const Case cases[] = {
		CASE("a port alone is accepted",
			 ALLOWED, "--http-address=8008"),
		CASE("an address of this host is accepted",
			 ALLOWED, "--http-address=h1:8008"),
		CASE("the wildcard of IPv4 is accepted",
			 ALLOWED, "--http-address=0.0.0.0:8008"),
		CASE("the wildcard of IPv6 is accepted",
			 ALLOWED, "--http-address=[::]:8008"),
		CASE("HTTP can be turned off",
			 ALLOWED, "--http-address=off"),
		CASE("that causes a warning on a node with an endpoint",
			 "done: *warning: the change turns off*lose the primary", "--http-address=off", "update",
			 "configure " HTTP_SETTING " = '*:8008'"),
		CASE("so does the setting, also in a dry run",
			 "done: *warning: the change would turn off", "--set=" HTTP_SETTING "=", "--dry-run", "update",
			 "configure " HTTP_SETTING " = '*:8008'"),
		CASE("a witness loses no primary",
			 "done: *its health checks fail", "--http-address=off", "witness",
			 "configure " HTTP_SETTING " = '*:8008'"),
		CASE("the option and the setting may agree",
			 ALLOWED, "--http-address=*:8008", "--set=" HTTP_SETTING "=*:8008"),
		CASE("the option and the setting must not differ",
			 "refused: *differ", "--http-address=8008", "--set=" HTTP_SETTING "=8009"),
		CASE("an address without a port is refused",
			 "refused: *invalid value", "--set=" HTTP_SETTING "=h1"),
		CASE("another host's address is refused",
			 "refused: *is not an address of this host", "--http-address=h2:8008"),
		CASE("an address that was configured before is not checked",
			 ALLOWED, "configure " HTTP_SETTING " = 'h2:8008'"),
		CASE("the server's own port is refused",
			 "refused: *cannot use TCP port 5432", "--http-address=5432"),
		CASE("a port that another program uses is refused",
			 "refused: *cannot use TCP port", "--http-address=8008", "port in use=8008", RUNNING),
		CASE("a stopped server cannot be the user of its configured port",
			 "refused: *cannot use TCP port", "--http-address=8008", "port in use=8008",
			 "configure " HTTP_SETTING " = 8008"),
		CASE("a running server may be the user of its configured port",
			 ALLOWED, "--http-address=8008", "port in use=8008", "configure " HTTP_SETTING " = 8008", RUNNING),
		CASE("a copy cannot be the user of its source's port",
			 "refused: *cannot use TCP port", "--http-address=8008", "port in use=8008",
			 "configure " HTTP_SETTING " = 8008", RUNNING, "copied configuration")
	};

	RUN_CASES(check, node, NULL, cases);
}

#define MAY_NAME	"answer may_rename with a row"
#define NAMED(id)	"answer members with a=0,b=0,c=off,d=test,id=" #id ",host=h,udp_port=1,port=2,cluster=7,name=a"

static void
test_names(void **state)
{
	static const Case cases[] = {
		CASE("a new cluster can be given a name",
			 ALLOWED, "--set=pg_leader.cluster_name=a"),
		CASE("the cluster's name may be repeated",
			 ALLOWED, "--set=pg_leader.cluster_name=a", "settled=a"),
		CASE("the cluster's name cannot be changed",
			 "refused: *cannot change pg_leader.cluster_name", "--set=pg_leader.cluster_name=a", "settled=b"),
		CASE("the cluster's name cannot be empty",
			 "refused: *invalid value", "--set=pg_leader.cluster_name="),
		CASE("a node can be given a name",
			 ALLOWED, "--name=a", MAY_NAME),
		CASE("a node's name needs an extension that stores names",
			 "refused: *needs version 0.4", "--name=a"),
		CASE("a name does not count as free if the members cannot be read",
			 "refused: *the statement has failed", "--name=a", MAY_NAME, "answer members with an error"),
		CASE("another node's name is refused",
			 "refused: *node 2 is named \"a\" already", "--name=a", MAY_NAME, NAMED(2)),
		CASE("a force may take another node's name",
			 ALLOWED, "--name=a", MAY_NAME, NAMED(2), "forced"),
		CASE("a node may repeat its own name",
			 ALLOWED, "--name=a", MAY_NAME, NAMED(1))
	};

	RUN_CASES(check, node, NULL, cases);
}

bool
ctl_tls_is_supported(void)
{
	return !holds("built without TLS");
}

#define NEW_WITHOUT_TLS	"built without TLS", "configure pg_leader.node_id = -1"
#define DEMANDED	"TLS of the cluster=sslmode=require"

static void
test_files_and_units(void **state)
{
	static const Case cases[] = {
		CASE("a missing ident_file is refused",
			 "refused: *ident_file*does not exist", "--set=ident_file=/nonexistent"),
		CASE("an existing ident_file is accepted",
			 ALLOWED, "--set=ident_file=/dev/null"),
		CASE("a missing root certificate is refused",
			 "refused: *of option --sslrootcert", "--tls=sslrootcert=/nonexistent"),
		CASE("a root certificate alone causes no trial of TLS",
			 ALLOWED, "--tls=sslrootcert=/dev/null", "expect no output <certificate"),
		CASE("a server without TLS cannot join nodes that demand it",
			 "refused: *demand TLS of each other", DEMANDED),
		CASE("the certificate is tried if the nodes demand TLS",
			 ALLOWED "*<certificate>", DEMANDED, "configure ssl = on"),
		CASE("a build without TLS names the option that does without",
			 "refused: *built without TLS*--sslmode=disable", NEW_WITHOUT_TLS, "expect no output <trial"),
		CASE("that option lets it go on",
			 ALLOWED, NEW_WITHOUT_TLS, "--tls=sslmode=disable"),
		CASE("a witness needs no certificate",
			 ALLOWED, DEMANDED, "witness", "expect no output <certificate"),
		CASE("--auto-restart=on is refused without a unit",
			 "refused: *needs a systemd unit", "--auto-restart=on"),
		CASE("--auto-restart=on is accepted with a unit",
			 ALLOWED, "--auto-restart=on", "unit"),
		CASE("--auto-restart=off needs no unit",
			 ALLOWED, "--auto-restart=off"),
		CASE("--stop-in-turn is refused without a unit",
			 "refused: *--stop-in-turn needs a systemd unit", "--stop-in-turn=60"),
		CASE("--stop-in-turn is accepted with a unit",
			 ALLOWED, "--stop-in-turn=60", "unit"),
		CASE("--stop-in-turn=0 needs no unit",
			 ALLOWED, "--stop-in-turn=0"),
		CASE("fsync may be turned on, in any spelling",
			 ALLOWED, "--set=fsync=true", "configure fsync = off"),
		CASE("wal_log_hints may be turned on, in any spelling",
			 ALLOWED, "--set=wal_log_hints=true"),
		CASE("wal_log_hints cannot be turned off",
			 "refused: *cannot change wal_log_hints", "--set=wal_log_hints=off"),
		CASE("sync_replication_slots may be turned off",
			 ALLOWED, "--set=sync_replication_slots=off"),
		CASE("sync_replication_slots cannot be turned on",
			 "refused: *cannot change sync_replication_slots", "--set=sync_replication_slots=on"),
		CASE("further libraries may be preloaded",
			 ALLOWED, "--set=shared_preload_libraries=a"),
		CASE("primary_conninfo may have options that name no server or login",
			 ALLOWED, "--set=primary_conninfo=connect_timeout=5")
	};

	RUN_CASES(check, node, NULL, cases);
}

static void
test_node_that_is_set_up_keeps_its_identity(void **state)
{
	static const char *const update[] = {"update", NULL};
	static const Case cases[] = {
		CASE("an update without options is accepted",
			 ALLOWED),
		CASE("the TCP port cannot be changed",
			 "refused: *cannot change the TCP port", "--pg-port=6432"),
		CASE("--pg-port may name the port that is configured",
			 ALLOWED, "--pg-port=6432", "configure port = 6432"),
		CASE("a port that the user has configured is no obstacle",
			 ALLOWED, "configure port = 6432"),
		CASE("the UDP port cannot be changed",
			 "refused: *cannot change the UDP port", "--udp-port=6433"),
		CASE("the node directory cannot be changed",
			 "refused: *cannot change the node directory", "other node directory"),
		CASE("a node without a node directory may get one",
			 ALLOWED, "without a node directory"),
		CASE("the node's ID cannot be changed",
			 "refused: *cannot change pg_leader.node_id", "--set=pg_leader.node_id=2"),
		CASE("the node's ID may be repeated",
			 ALLOWED, "--set=pg_leader.node_id=1"),
		CASE("an update checks listen_addresses too",
			 "refused: *listen_addresses does not include", "--set=listen_addresses=h2"),
		CASE("a server without TLS cannot begin to demand it",
			 "refused: *demand TLS of each other", "--tls=sslmode=require")
	};

	RUN_CASES(check, node, update, cases);
}

static CtlExit
begin(Ctl *ctl)
{
	(void) ctl_setup_begin(ctl);
	return CTL_YES;
}

#define OWN_FILE	"create data/" OWN_CONFIG_FILE " with text pg_leader.node_id = 1"
#define STATE_LOCK	"node/" NODE_STATE "/" STATE_LOCK_NAME

static void
test_running_node_is_not_taken_for_a_plain_server(void **state)
{
	static const char *const lost[] = {"create data/postgresql.conf", OWN_FILE, RUNNING, NULL};
	static const Case cases[] = {
		CASE("a running node whose configuration no longer includes pg_leader's file is refused",
			 "refused: *has lost pg_leader", "lock " STATE_LOCK),
		CASE("a server that does not hold the state's lock is a plain one",
			 "done: ", "create " STATE_LOCK),
		CASE("a server without state is a plain one",
			 "done: "),
		CASE("a locked state does not count without pg_leader's file",
			 "done: ", "lock " STATE_LOCK, "remove data/" OWN_CONFIG_FILE),
		CASE("a locked state does not count if pg_leader's file has no node ID",
			 "done: ", "lock " STATE_LOCK, "create data/" OWN_CONFIG_FILE " with text work_mem = 1"),
		CASE("a node that includes pg_leader's file is accepted",
			 "done: ", "lock " STATE_LOCK, "configure include '" OWN_CONFIG_FILE "'"),
		CASE("a node that is configured in postgresql.conf is accepted",
			 "done: ", "lock " STATE_LOCK, NODE)
	};

	RUN_CASES(begin, lost, NULL, cases);
}

/* Reads a whole join file, without the line of the fact "lacking", and with that of the fact "added". */
static CtlExit
read_join_file(Ctl *ctl)
{
	static const char *const lines[] = {
		"format=1", "cluster_name=a", "password=b", "server=h0:5432",
		"secret=000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
	};
	const char *text = fact("start", "");

	for (int i = 0; i < lengthof(lines); i++)
	{
		if (!after(lines[i], fact("lacking", "nothing")))
			text = psprintf("%s%s\r\n", text, lines[i]);
	}
	if (!holds("absent"))
		take_step(psprintf("create file with text %s%s", text, fact("added", "")));
	(void) ctl_join_file_read(on_host("file"));
	return CTL_YES;
}

#define DAMAGED		"failed: *is not a join file, or is damaged"

static void
test_join_file_has_to_be_whole(void **state)
{
	static const Case cases[] = {
		CASE("a whole file is accepted, with carriage returns",
			 "done: "),
		CASE("a byte order mark and an unknown key are accepted",
			 "done: ", "start=\xEF\xBB\xBF", "added=later = 1"),
		CASE("spaces around the equals sign are accepted",
			 "done: ", "lacking=format", "added=format = 1"),
		CASE("a missing file is refused",
			 "refused: *does not exist", "absent"),
		CASE("a later format is refused",
			 DAMAGED, "lacking=format", "added=format=2"),
		CASE("a file without the cluster's name is refused",
			 DAMAGED, "lacking=cluster_name"),
		CASE("a file without a password is refused",
			 DAMAGED, "lacking=password"),
		CASE("a file without a server is refused",
			 DAMAGED, "lacking=server"),
		CASE("a file without a secret is refused",
			 DAMAGED, "lacking=secret"),
		CASE("a short secret is refused",
			 DAMAGED, "added=secret=00"),
		CASE("a secret of one letter is refused",
			 DAMAGED, "added=secret=x"),
		CASE("a secret of the right length that is not hexadecimal is refused",
			 DAMAGED, "added=secret=000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1x"),
		CASE("a server without a port is refused",
			 DAMAGED, "added=server=h0"),
		CASE("malformed options for TLS are refused",
			 DAMAGED, "added=tls='")
	};

	RUN_CASES(read_join_file, node, NULL, cases);
}

char *
ctl_primary_read(const CtlPrimary *primary, const char *name, size_t *length)
{
	return holds("shared") ? psprintf("a = 1\n" HTTP_SETTING " = '%s'\n", fact("shared", NULL)) : NULL;
}

static CtlExit
inherit_http_address(Ctl *ctl)
{
	CtlSetup	setup = {.options = ctl->local,.local = ctl_local_find(ctl->local),.host = "h1"};
	CtlPrimary	primary = {.host = fact("primary", "h0")};

	setup.is_witness = holds("witness");
	primary.configuration = make_rows(psprintf("kind=setting,name=" HTTP_SETTING ",value=%s",
											   fact("address of the primary", "h0:8008")));
	ctl_http_choose_address(&setup, &primary);
	printf("<%s>", setup.http_address);
	return CTL_YES;
}

static void
test_inherited_address_for_http_is_checked(void **state)
{
	static const Case cases[] = {
		CASE("the primary's port is taken over, with this host's address",
			 "done: <h1:8008>"),
		CASE("if the primary names only a port, the node listens at its own address",
			 "done: <h1:8008>", "address of the primary=8008"),
		CASE("so it does if an option names only a port",
			 "done: <h1:7000>", "--http-address=7000"),
		CASE("a shared port alone keeps that spelling",
			 "done: <9000>", "shared=9000"),
		CASE("an inherited port that is in use is refused",
			 "refused: *cannot use TCP port 8008", "port in use=8008"),
		CASE("on the primary's host, the next port is taken, and no shared one is mentioned",
			 "done: <h1:8009>", "port in use=8008", "primary=h1", "expect no output shared"),
		CASE("a shared address comes before the primary's, and keeps its spelling",
			 "done: <:9000>", "shared=:9000"),
		CASE("so does a shared address that is empty",
			 "done: <>", "shared="),
		CASE("a shared port that is in use is refused",
			 "refused: *cannot use TCP port 9000", "shared=*:9000", "port in use=9000"),
		CASE("on the primary's host, it is replaced by the next one",
			 "done: *shared HTTP port 9000 is in use*<0.0.0.0:9001>", "shared=0.0.0.0:9000", "port in use=9000",
			 "primary=h1"),
		CASE("an option comes before a shared address",
			 "done: <h1:7000>", "shared=*:9000", "--http-address=h1:7000"),
		CASE("a member's own address yields to a shared one",
			 "done: <:9000>", "shared=:9000", "configure " HTTP_SETTING " = ''"),
		CASE("it does not if ALTER SYSTEM has set it",
			 "done: <h1:7000>", "shared=:9000",
			 "create data/postgresql.auto.conf with text " HTTP_SETTING "='h1:7000'"),
		CASE("nor on a witness",
			 "done: <h1:7000>", "shared=:9000", "configure " HTTP_SETTING " = 'h1:7000'", "witness")
	};

	RUN_CASES(inherit_http_address, node, NULL, cases);
}

/* Configures a node that gets a shared address only after it has chosen its own, as a restored backup does. */
static CtlExit
configure_with_shared_address(Ctl *ctl)
{
	static CtlJoinFile file = {.cluster_name = "pg_leader"};
	CtlSetup   *setup = ctl_setup_begin(ctl);
	CtlEditor  *editor = ctl_local_editor(setup->local);

	setup->file = &file;
	ctl_setup_choose_tls(setup, NULL);
	ctl_setup_choose_address(setup, "h1");
	ctl_http_choose_address(setup, NULL);
	ctl_editor_share(editor, HTTP_SETTING " = ':9000'\n");
	ctl_setup_configure(setup, editor);
	printf("<%s>", ctl_editor_get(editor, HTTP_SETTING, ""));
	return CTL_YES;
}

static void
test_only_an_option_overrides_a_shared_address(void **state)
{
	static const Case cases[] = {
		CASE("a node without an address gets the shared one",
			 "done: *<:9000>"),
		CASE("--http-address turns it off",
			 "done: *<>", "--http-address=off"),
		CASE("so does --set",
			 "done: *<>", "--set=" HTTP_SETTING "="),
		CASE("another address replaces it",
			 "done: *<h1:7000>", "--http-address=h1:7000")
	};

	RUN_CASES(configure_with_shared_address, node, NULL, cases);
}

#define OF_OTHER_CLUSTER	"refused: *only one cluster on a host*/other"

static void
test_only_one_cluster_stops_in_turn(void **state)
{
	static const char *const shared_host[] = {
		"--stop-in-turn=60", "unit", "other turn=other",
		"create other/postgresql.conf with text pg_leader.secret_file = 'secret'\n",
		"create other/secret with text hash", NULL
	};
	static const Case cases[] = {
		CASE("the option is refused if a node with another secret stops in turn",
			 OF_OTHER_CLUSTER),
		CASE("the option can be turned off beside another cluster",
			 ALLOWED, "--stop-in-turn=0"),
		CASE("without the option, another cluster is no obstacle",
			 ALLOWED, "no --stop-in-turn"),
		CASE("two nodes of one cluster may stop in turn",
			 ALLOWED, "create other/secret with text hush"),
		CASE("a node with the same secret and another cluster name is of another cluster",
			 OF_OTHER_CLUSTER, "create other/secret with text hush",
			 "create other/postgresql.auto.conf with text pg_leader.cluster_name = 'other'\n"),
		CASE("another user's server counts as another cluster",
			 OF_OTHER_CLUSTER, "create other/secret with text hush", "as another user"),
		CASE("a server whose files cannot be read counts as another cluster",
			 OF_OTHER_CLUSTER, "other turn=other/secret/hidden"),

		/* The other server is gone, or no node. */
		CASE("the unit of a server that is gone is no obstacle",
			 ALLOWED, "remove other"),
		CASE("the unit of a plain server is no obstacle",
			 ALLOWED, "create other/postgresql.conf")
	};

	RUN_CASES(check, node, shared_host, cases);
}

static CtlExit
check_settings_early(Ctl *ctl)
{
	static CtlJoinFile file = {.tls = ""};
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->file = &file;
	ctl_setup_check_settings(setup, "h1", holds("witness"));
	return CTL_YES;
}

static void
test_settings_are_checked_without_a_cluster(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("without --set, nothing is tried",
			 "done: ", "expect no output <settings>"),
		CASE("a given setting is tried",
			 "done: <settings>", "--set=work_mem=1MB"),
		CASE("fsync cannot be turned off",
			 "refused: *cannot change fsync", "--set=fsync=off"),
		CASE("a witness may turn fsync off",
			 "done: <settings>", "--set=fsync=off", "witness"),
		CASE("an invalid cluster name is refused",
			 "refused: *invalid value", "--set=pg_leader.cluster_name=a b"),
		CASE("primary_conninfo must not name a server",
			 "refused: *a server or a login", "--set=primary_conninfo=host=h2"),
		CASE("a node may repeat its own ID",
			 "done: <settings>", "--set=pg_leader.node_id=1", NODE)
	};

	RUN_CASES(check_settings_early, empty, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_addresses),
		TEST(test_address_for_http),
		TEST(test_names),
		TEST(test_files_and_units),
		TEST(test_node_that_is_set_up_keeps_its_identity),
		TEST(test_running_node_is_not_taken_for_a_plain_server),
		TEST(test_join_file_has_to_be_whole),
		TEST(test_inherited_address_for_http_is_checked),
		TEST(test_only_an_option_overrides_a_shared_address),
		TEST(test_only_one_cluster_stops_in_turn),
		TEST(test_settings_are_checked_without_a_cluster),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
