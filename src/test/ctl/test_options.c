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
		CASE("row 1",
			 ALLOWED),
		CASE("row 2",
			 "refused: *\"h2\" is not an address of this host", "--address=h2"),
		CASE("row 3",
			 ALLOWED, "--address=h2", "--set=pg_leader.listen_addresses=*"),
		CASE("row 4",
			 ALLOWED, "--address=h2", "configure pg_leader.listen_addresses = h1"),
		CASE("row 5",
			 ALLOWED, "--set=pg_leader.listen_addresses=h1"),
		CASE("row 6",
			 ALLOWED, "--set=pg_leader.listen_addresses=", "loopback=localhost"),
		CASE("row 7",
			 "refused: *\"h2\" of pg_leader.listen_addresses", "--set=pg_leader.listen_addresses=h2"),
		CASE("row 8",
			 "refused: *name different ports", "--address=h1:1", "--udp-port=2"),
		CASE("row 9",
			 ALLOWED, "--address=h1:1", "--udp-port=1"),
		CASE("row 10",
			 ALLOWED, "present address=h1:1", "--udp-port=2"),
		CASE("row 11",
			 ALLOWED, "--address=h1:1"),
		CASE("row 12",
			 ALLOWED, "--address=h1", "--udp-port=2"),
		CASE("row 13",
			 "refused: *listen_addresses does not include", "--set=listen_addresses=h2"),
		CASE("row 14",
			 ALLOWED, "--set=listen_addresses=h2", "not reached"),
		CASE("row 15",
			 ALLOWED, "--set=listen_addresses=h2", "loopback=h1"),
		CASE("row 16",
			 ALLOWED, "--set=listen_addresses=h1"),
		CASE("row 17",
			 "refused: *--allow does not include h1", "--allow=h2"),
		CASE("row 18",
			 "refused: *would lock out node 2", "--allow=h1", OTHERS),
		CASE("row 19",
			 ALLOWED, "--allow=h1,h2", OTHERS)
	};

	RUN_CASES(check, node, NULL, cases);
}

static void
test_address_for_http(void **state)
{
	static const Case cases[] = {
		CASE("row 20",
			 ALLOWED, "--http-address=8008"),
		CASE("row 21",
			 ALLOWED, "--http-address=h1:8008"),
		CASE("row 22",
			 ALLOWED, "--http-address=0.0.0.0:8008"),
		CASE("row 23",
			 ALLOWED, "--http-address=[::]:8008"),
		CASE("row 24",
			 ALLOWED, "--http-address=off"),
		CASE("row 25",
			 ALLOWED, "--http-address=*:8008", "--set=" HTTP_SETTING "=*:8008"),
		CASE("row 26",
			 "refused: *differ", "--http-address=8008", "--set=" HTTP_SETTING "=8009"),
		CASE("row 27",
			 "refused: *invalid value", "--set=" HTTP_SETTING "=h1"),
		CASE("row 28",
			 "refused: *is not an address of this host", "--http-address=h2:8008"),
		CASE("row 29",
			 ALLOWED, "configure " HTTP_SETTING " = 'h2:8008'"),
		CASE("row 30",
			 "refused: *cannot use TCP port 5432", "--http-address=5432"),
		CASE("row 31",
			 "refused: *cannot use TCP port", "--http-address=8008", "port in use=8008", RUNNING),
		CASE("row 32",
			 "refused: *cannot use TCP port", "--http-address=8008", "port in use=8008",
			 "configure " HTTP_SETTING " = 8008"),
		CASE("row 33",
			 ALLOWED, "--http-address=8008", "port in use=8008", "configure " HTTP_SETTING " = 8008", RUNNING),
		CASE("row 34",
			 "refused: *cannot use TCP port", "--http-address=8008", "port in use=8008",
			 "configure " HTTP_SETTING " = 8008", RUNNING, "copied configuration")
	};

	RUN_CASES(check, node, NULL, cases);
}

#define MAY_NAME	"?pg_leader_rename_node => row="
#define NAMED(id)	"?AS one LEFT JOIN => a=0,b=0,c=off,d=test,id=" #id ",host=h,udp_port=1,port=2,cluster=7,name=a"

static void
test_names(void **state)
{
	static const Case cases[] = {
		CASE("row 35",
			 ALLOWED, "--set=pg_leader.cluster_name=a"),
		CASE("row 36",
			 ALLOWED, "--set=pg_leader.cluster_name=a", "settled=a"),
		CASE("row 37",
			 "refused: *cannot change pg_leader.cluster_name", "--set=pg_leader.cluster_name=a", "settled=b"),
		CASE("row 38",
			 "refused: *invalid value", "--set=pg_leader.cluster_name="),
		CASE("row 39",
			 ALLOWED, "--name=a", MAY_NAME),
		CASE("row 40",
			 "refused: *needs version 0.4", "--name=a"),
		CASE("row 41",
			 "refused: *node 2 is named \"a\" already", "--name=a", MAY_NAME, NAMED(2)),
		CASE("row 42",
			 ALLOWED, "--name=a", MAY_NAME, NAMED(2), "--force"),
		CASE("row 43",
			 ALLOWED, "--name=a", MAY_NAME, NAMED(1))
	};

	RUN_CASES(check, node, NULL, cases);
}

#define DEMANDED	"TLS of the cluster=sslmode=require"

static void
test_files_and_units(void **state)
{
	static const Case cases[] = {
		CASE("row 44",
			 "refused: *ident_file*does not exist", "--set=ident_file=/nonexistent"),
		CASE("row 45",
			 ALLOWED, "--set=ident_file=/dev/null"),
		CASE("row 46",
			 "refused: *of option --sslrootcert", "--tls=sslrootcert=/nonexistent"),
		CASE("row 47",
			 ALLOWED, "--tls=sslrootcert=/dev/null", "expect no output <certificate"),
		CASE("row 48",
			 "refused: *demand TLS of each other", DEMANDED),
		CASE("row 49",
			 ALLOWED "*<certificate>", DEMANDED, "configure ssl = on"),
		CASE("row 50",
			 ALLOWED, DEMANDED, "witness", "expect no output <certificate"),
		CASE("row 51",
			 "refused: *needs a systemd unit", "--auto-restart=on"),
		CASE("row 52",
			 ALLOWED, "--auto-restart=on", "unit"),
		CASE("row 53",
			 ALLOWED, "--auto-restart=off"),
		CASE("row 54",
			 "refused: *--stop-in-turn needs a systemd unit", "--stop-in-turn=60"),
		CASE("row 55",
			 ALLOWED, "--stop-in-turn=60", "unit"),
		CASE("row 56",
			 ALLOWED, "--stop-in-turn=0"),
		CASE("row 57",
			 ALLOWED, "--set=fsync=true", "configure fsync = off"),
		CASE("row 58",
			 ALLOWED, "--set=wal_log_hints=true"),
		CASE("row 59",
			 "refused: *cannot change wal_log_hints", "--set=wal_log_hints=off"),
		CASE("row 60",
			 ALLOWED, "--set=sync_replication_slots=off"),
		CASE("row 61",
			 "refused: *cannot change sync_replication_slots", "--set=sync_replication_slots=on"),
		CASE("row 62",
			 ALLOWED, "--set=shared_preload_libraries=a"),
		CASE("row 63",
			 ALLOWED, "--set=primary_conninfo=connect_timeout=5")
	};

	RUN_CASES(check, node, NULL, cases);
}

static void
test_node_that_is_set_up_keeps_its_identity(void **state)
{
	static const char *const update[] = {"update", NULL};
	static const Case cases[] = {
		CASE("row 64",
			 ALLOWED),
		CASE("row 65",
			 "refused: *cannot change the TCP port", "--pg-port=6432"),
		CASE("row 66",
			 ALLOWED, "--pg-port=6432", "configure port = 6432"),
		CASE("row 67",
			 ALLOWED, "configure port = 6432"),
		CASE("row 68",
			 "refused: *cannot change the UDP port", "--udp-port=6433"),
		CASE("row 69",
			 "refused: *cannot change the node directory", "other node directory"),
		CASE("row 70",
			 ALLOWED, "without a node directory"),
		CASE("row 71",
			 "refused: *cannot change pg_leader.node_id", "--set=pg_leader.node_id=2"),
		CASE("row 72",
			 ALLOWED, "--set=pg_leader.node_id=1"),
		CASE("row 73",
			 "refused: *listen_addresses does not include", "--set=listen_addresses=h2"),
		CASE("row 74",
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
		CASE("row 75",
			 "refused: *has lost pg_leader", "lock " STATE_LOCK),
		CASE("row 76",
			 "done: ", "create " STATE_LOCK),
		CASE("row 77",
			 "done: "),
		CASE("row 78",
			 "done: ", "lock " STATE_LOCK, "remove data/" OWN_CONFIG_FILE),
		CASE("row 79",
			 "done: ", "lock " STATE_LOCK, "create data/" OWN_CONFIG_FILE " with text work_mem = 1"),
		CASE("row 80",
			 "done: ", "lock " STATE_LOCK, "configure include '" OWN_CONFIG_FILE "'"),
		CASE("row 81",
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
		CASE("row 82",
			 "done: "),
		CASE("row 83",
			 "done: ", "start=\xEF\xBB\xBF", "added=later = 1"),
		CASE("row 84",
			 "done: ", "lacking=format", "added=format = 1"),
		CASE("row 85",
			 "refused: *does not exist", "absent"),
		CASE("row 86",
			 DAMAGED, "lacking=format", "added=format=2"),
		CASE("row 87",
			 DAMAGED, "lacking=cluster_name"),
		CASE("row 88",
			 DAMAGED, "lacking=password"),
		CASE("row 89",
			 DAMAGED, "lacking=server"),
		CASE("row 90",
			 DAMAGED, "lacking=secret"),
		CASE("row 91",
			 DAMAGED, "added=secret=00"),
		CASE("row 92",
			 DAMAGED, "added=secret=x"),
		CASE("row 93",
			 DAMAGED, "added=secret=000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1x"),
		CASE("row 94",
			 DAMAGED, "added=server=h0"),
		CASE("row 95",
			 DAMAGED, "added=tls='")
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
		CASE("row 96",
			 "done: <h1:8008>"),
		CASE("row 97",
			 "refused: *cannot use TCP port 8008", "port in use=8008")
	};

	RUN_CASES(inherit_http_address, node, NULL, cases);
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
		CASE("row 98",
			 OF_OTHER_CLUSTER),
		CASE("row 99",
			 ALLOWED, "--stop-in-turn=0"),
		CASE("row 100",
			 ALLOWED, "no --stop-in-turn"),
		CASE("row 101",
			 ALLOWED, "create other/secret with text hush"),
		CASE("row 102",
			 OF_OTHER_CLUSTER, "create other/secret with text hush",
			 "create other/postgresql.auto.conf with text pg_leader.cluster_name = 'other'\n"),
		CASE("row 103",
			 OF_OTHER_CLUSTER, "create other/secret with text hush", "as another user"),
		CASE("row 104",
			 OF_OTHER_CLUSTER, "other turn=other/secret/hidden"),

		/* The other server is gone, or no node. */
		CASE("row 105",
			 ALLOWED, "remove other"),
		CASE("row 106",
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
		CASE("row 107",
			 "done: ", "expect no output <settings>"),
		CASE("row 108",
			 "done: <settings>", "--set=work_mem=1MB"),
		CASE("row 109",
			 "refused: *cannot change fsync", "--set=fsync=off"),
		CASE("row 110",
			 "done: <settings>", "--set=fsync=off", "witness"),
		CASE("row 111",
			 "refused: *invalid value", "--set=pg_leader.cluster_name=a b"),
		CASE("row 112",
			 "refused: *a server or a login", "--set=primary_conninfo=host=h2"),
		CASE("row 113",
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
		TEST(test_only_one_cluster_stops_in_turn),
		TEST(test_settings_are_checked_without_a_cluster),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
