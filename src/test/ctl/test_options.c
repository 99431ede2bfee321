/*-------------------------------------------------------------------------
 *
 * test_options.c
 *		Unit tests of the options and the join files that "init" and "join" refuse before they change anything.
 *
 * If this broke, a server would be stopped for a configuration with which it cannot be a node of its cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#undef WITHOUT_HTTP

#include "bin/server/access.h"
#include "bin/server/unit.h"
#include "bin/setup/http_address.c"
#include "bin/setup/name.h"
#include "bin/setup/setup.h"
#include "host_fixture.h"

#define NODE \
	"%shared_preload_libraries = 'pg_leader'", "%pg_leader.node_id = 1", "%pg_leader.port = 5433", "%port = 5432", \
	"%pg_leader.secret_file = '../node/secret'", "+node/secret=hush"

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

/* Takes the steps of "init" that check the options, for a node that is set up if the fact "update" holds. */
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
	ctl_name_check(setup, TO_OWN);
	if (holds("update"))
		ctl_setup_update(setup);
	else
		ctl_setup_configure(setup, ctl_local_editor(setup->local));
	setup->local->unit = holds("unit") ? "unit" : NULL;
	ctl_setup_verify(setup, NULL);
	return CTL_YES;
}

#define ALLOWED		"done: *<trial>"
#define OTHERS		"?wanted_role <> 'witness' => node_id=1,address=h3:5433|node_id=2,address=h2:5433"

static void
test_addresses(void **state)
{
	static const Case cases[] = {
		{ALLOWED},
		{"refused: *\"h2\" is not an address of this host", {"--address=h2"}},
		{ALLOWED, {"--address=h2", "--set=pg_leader.listen_addresses=*"}},
		{ALLOWED, {"--address=h2", "%pg_leader.listen_addresses = h1"}},
		{ALLOWED, {"--set=pg_leader.listen_addresses=h1"}},
		{ALLOWED, {"--set=pg_leader.listen_addresses=", "loopback=localhost"}},
		{"refused: *\"h2\" of pg_leader.listen_addresses", {"--set=pg_leader.listen_addresses=h2"}},
		{"refused: *name different ports", {"--address=h1:1", "--udp-port=2"}},
		{ALLOWED, {"--address=h1:1", "--udp-port=1"}},
		{ALLOWED, {"present address=h1:1", "--udp-port=2"}},
		{ALLOWED, {"--address=h1:1"}},
		{ALLOWED, {"--address=h1", "--udp-port=2"}},
		{"refused: *listen_addresses does not include", {"--set=listen_addresses=h2"}},
		{ALLOWED, {"--set=listen_addresses=h2", "not reached"}},
		{ALLOWED, {"--set=listen_addresses=h2", "loopback=h1"}},
		{ALLOWED, {"--set=listen_addresses=h1"}},
		{"refused: *--allow does not include h1", {"--allow=h2"}},
		{"refused: *would lock out node 2", {"--allow=h1", OTHERS}},
		{ALLOWED, {"--allow=h1,h2", OTHERS}}
	};

	RUN_CASES(check, node, NULL, cases);
}

static void
test_address_for_http(void **state)
{
	static const Case cases[] = {
		{ALLOWED, {"--http-address=8008"}},
		{ALLOWED, {"--http-address=h1:8008"}},
		{ALLOWED, {"--http-address=0.0.0.0:8008"}},
		{ALLOWED, {"--http-address=[::]:8008"}},
		{ALLOWED, {"--http-address=off"}},
		{ALLOWED, {"--http-address=*:8008", "--set=" HTTP_SETTING "=*:8008"}},
		{"refused: *differ", {"--http-address=8008", "--set=" HTTP_SETTING "=8009"}},
		{"refused: *invalid value", {"--set=" HTTP_SETTING "=h1"}},
		{"refused: *is not an address of this host", {"--http-address=h2:8008"}},
		{ALLOWED, {"%" HTTP_SETTING " = 'h2:8008'"}},
		{"refused: *cannot use TCP port 5432", {"--http-address=5432"}},
		{"refused: *cannot use TCP port", {"--http-address=8008", "port in use=8008", RUNNING}},
		{"refused: *cannot use TCP port", {"--http-address=8008", "port in use=8008", "%" HTTP_SETTING " = 8008"}},
		{ALLOWED, {"--http-address=8008", "port in use=8008", "%" HTTP_SETTING " = 8008", RUNNING}},
		{
			"refused: *cannot use TCP port",
			{"--http-address=8008", "port in use=8008", "%" HTTP_SETTING " = 8008", RUNNING, "copied configuration"}
		}
	};

	RUN_CASES(check, node, NULL, cases);
}

#define MAY_NAME	"?pg_leader_rename_node => row="
#define NAMED(id)	"?AS one LEFT JOIN => a=0,b=0,c=off,d=test,id=" #id ",host=h,udp_port=1,port=2,cluster=7,name=a"

static void
test_names(void **state)
{
	static const Case cases[] = {
		{ALLOWED, {"--set=pg_leader.cluster_name=a"}},
		{ALLOWED, {"--set=pg_leader.cluster_name=a", "settled=a"}},
		{"refused: *cannot change pg_leader.cluster_name", {"--set=pg_leader.cluster_name=a", "settled=b"}},
		{"refused: *invalid value", {"--set=pg_leader.cluster_name="}},
		{ALLOWED, {"--name=a", MAY_NAME}},
		{"refused: *needs version 0.4", {"--name=a"}},
		{"refused: *node 2 is named \"a\" already", {"--name=a", MAY_NAME, NAMED(2)}},
		{ALLOWED, {"--name=a", MAY_NAME, NAMED(2), "--force"}},
		{ALLOWED, {"--name=a", MAY_NAME, NAMED(1)}}
	};

	RUN_CASES(check, node, NULL, cases);
}

#define DEMANDED	"TLS of the cluster=sslmode=require"

static void
test_files_and_units(void **state)
{
	static const Case cases[] = {
		{"refused: *ident_file*does not exist", {"--set=ident_file=/nonexistent"}},
		{ALLOWED, {"--set=ident_file=/dev/null"}},
		{"refused: *of option --sslrootcert", {"--tls=sslrootcert=/nonexistent"}},
		{ALLOWED, {"--tls=sslrootcert=/dev/null", "~<certificate"}},
		{"refused: *demand TLS of each other", {DEMANDED}},
		{ALLOWED "*<certificate>", {DEMANDED, "%ssl = on"}},
		{ALLOWED, {DEMANDED, "witness", "~<certificate"}},
		{"refused: *needs a systemd unit", {"--auto-restart=on"}},
		{ALLOWED, {"--auto-restart=on", "unit"}},
		{ALLOWED, {"--auto-restart=off"}},
		{"refused: *--stop-in-turn needs a systemd unit", {"--stop-in-turn=60"}},
		{ALLOWED, {"--stop-in-turn=60", "unit"}},
		{ALLOWED, {"--stop-in-turn=0"}},
		{ALLOWED, {"--set=fsync=true", "%fsync = off"}},
		{ALLOWED, {"--set=wal_log_hints=true"}},
		{"refused: *cannot change wal_log_hints", {"--set=wal_log_hints=off"}},
		{ALLOWED, {"--set=sync_replication_slots=off"}},
		{"refused: *cannot change sync_replication_slots", {"--set=sync_replication_slots=on"}},
		{ALLOWED, {"--set=shared_preload_libraries=a"}},
		{ALLOWED, {"--set=primary_conninfo=connect_timeout=5"}}
	};

	RUN_CASES(check, node, NULL, cases);
}

static void
test_node_that_is_set_up_keeps_its_identity(void **state)
{
	static const char *const update[] = {"update", NULL};
	static const Case cases[] = {
		{ALLOWED},
		{"refused: *cannot change the TCP port", {"--pg-port=6432"}},
		{ALLOWED, {"--pg-port=6432", "%port = 6432"}},
		{ALLOWED, {"%port = 6432"}},
		{"refused: *cannot change the UDP port", {"--udp-port=6433"}},
		{"refused: *cannot change the node directory", {"other node directory"}},
		{ALLOWED, {"without a node directory"}},
		{"refused: *cannot change pg_leader.node_id", {"--set=pg_leader.node_id=2"}},
		{ALLOWED, {"--set=pg_leader.node_id=1"}},
		{"refused: *listen_addresses does not include", {"--set=listen_addresses=h2"}},
		{"refused: *demand TLS of each other", {"--tls=sslmode=require"}}
	};

	RUN_CASES(check, node, update, cases);
}

static CtlExit
begin(Ctl *ctl)
{
	(void) ctl_setup_begin(ctl);
	return CTL_YES;
}

#define OWN_FILE	"+data/" OWN_CONFIG_FILE "=pg_leader.node_id = 1"
#define STATE_LOCK	"node/" NODE_STATE "/" STATE_LOCK_NAME

static void
test_running_node_is_not_taken_for_a_plain_server(void **state)
{
	static const char *const lost[] = {"+data/postgresql.conf", OWN_FILE, RUNNING, NULL};
	static const Case cases[] = {
		{"refused: *has lost pg_leader", {"#" STATE_LOCK}},
		{"done: ", {"+" STATE_LOCK}},
		{"done: "},
		{"done: ", {"#" STATE_LOCK, "-data/" OWN_CONFIG_FILE}},
		{"done: ", {"#" STATE_LOCK, "+data/" OWN_CONFIG_FILE "=work_mem = 1"}},
		{"done: ", {"#" STATE_LOCK, "%include '" OWN_CONFIG_FILE "'"}},
		{"done: ", {"#" STATE_LOCK, NODE}}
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
		take_step(psprintf("+file=%s%s", text, fact("added", "")));
	(void) ctl_join_file_read(on_host("file"));
	return CTL_YES;
}

#define DAMAGED		"failed: *is not a join file, or is damaged"

static void
test_join_file_has_to_be_whole(void **state)
{
	static const Case cases[] = {
		{"done: "},
		{"done: ", {"start=\xEF\xBB\xBF", "added=later = 1"}},
		{"done: ", {"lacking=format", "added=format = 1"}},
		{"refused: *does not exist", {"absent"}},
		{DAMAGED, {"lacking=format", "added=format=2"}},
		{DAMAGED, {"lacking=cluster_name"}},
		{DAMAGED, {"lacking=password"}},
		{DAMAGED, {"lacking=server"}},
		{DAMAGED, {"lacking=secret"}},
		{DAMAGED, {"added=secret=00"}},
		{DAMAGED, {"added=secret=x"}},
		{DAMAGED, {"added=secret=000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1x"}},
		{DAMAGED, {"added=server=h0"}},
		{DAMAGED, {"added=tls='"}}
	};

	RUN_CASES(read_join_file, node, NULL, cases);
}

static CtlExit
inherit_http_address(Ctl *ctl)
{
	CtlSetup	setup = {.options = ctl->local,.local = ctl_local_find(ctl->local),.host = "h1"};
	CtlPrimary	primary = {.host = "h0",.configuration = make_rows("kind=setting,name=" HTTP_SETTING ",value=h0:8008")};

	ctl_http_choose_address(&setup, &primary);
	printf("<%s>", setup.http_address);
	return CTL_YES;
}

static void
test_inherited_address_for_http_is_checked(void **state)
{
	static const Case cases[] = {
		{"done: <h1:8008>"},
		{"refused: *cannot use TCP port 8008", {"port in use=8008"}}
	};

	RUN_CASES(inherit_http_address, node, NULL, cases);
}

#define OF_OTHER_CLUSTER	"refused: *only one cluster on a host*/other"

static void
test_only_one_cluster_stops_in_turn(void **state)
{
	static const char *const shared_host[] = {
		"--stop-in-turn=60", "unit", "other turn=other", "+other/postgresql.conf=pg_leader.secret_file = 'secret'\n",
		"+other/secret=hash", NULL
	};
	static const Case cases[] = {
		{OF_OTHER_CLUSTER},
		{ALLOWED, {"--stop-in-turn=0"}},
		{ALLOWED, {"no --stop-in-turn"}},
		{ALLOWED, {"+other/secret=hush"}},
		{OF_OTHER_CLUSTER, {"+other/secret=hush", "+other/postgresql.auto.conf=pg_leader.cluster_name = 'other'\n"}},
		{OF_OTHER_CLUSTER, {"+other/secret=hush", "as another user"}},
		{OF_OTHER_CLUSTER, {"other turn=other/secret/hidden"}},

		/* The other server is gone, or no node. */
		{ALLOWED, {"-other"}},
		{ALLOWED, {"+other/postgresql.conf"}}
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
	static const char *const empty[] = {"+data/", NULL};
	static const Case cases[] = {
		{"done: ", {"~<settings>"}},
		{"done: <settings>", {"--set=work_mem=1MB"}},
		{"refused: *cannot change fsync", {"--set=fsync=off"}},
		{"done: <settings>", {"--set=fsync=off", "witness"}},
		{"refused: *invalid value", {"--set=pg_leader.cluster_name=a b"}},
		{"refused: *a server or a login", {"--set=primary_conninfo=host=h2"}},
		{"done: <settings>", {"--set=pg_leader.node_id=1", NODE}}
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
		TEST(test_only_one_cluster_stops_in_turn),
		TEST(test_settings_are_checked_without_a_cluster),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
