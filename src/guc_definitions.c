/*-------------------------------------------------------------------------
 *
 * guc_definitions.c
 *		Defines the settings (GUCs) of pg_leader, and checks each value by itself.
 *
 * The check hooks run in any process that reads the configuration.  All other functions run in the
 * postmaster, when the server starts.  They take no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <limits.h>

#include "common/clone_rules.h"
#include "common/cluster_name.h"
#include "common/server_files.h"
#include "common/tags.h"
#include "failover/commit/server_settings.h"
#include "failover/wal/position.h"
#include "guc_definitions.h"
#include "guc_values.h"
#include "hook/hook_command.h"
#include "http/server.h"
#include "log/event_fields.h"
#include "port/clock.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/varlena.h"

/*
 * The maximum length of pg_leader.state_directory.  It leaves room in a path for the data directory
 * before it, and for a file name after it.
 */
#define STATE_DIRECTORY_MAX (MAXPGPATH / 2)

/* The maximum length of pg_leader.log_file. */
#define LOG_FILE_MAX		(MAXPGPATH - 1)

/*
 * The bounds of the single time settings, in milliseconds.  They are wide, because the rules
 * between the settings restrict them further.
 */
#define HEARTBEAT_MIN_MS	10
#define HEARTBEAT_MAX_MS	10000
#define TIMEOUT_MIN_MS		10
#define TIMEOUT_MAX_MS		600000
#define HOOK_TIME_MAX_MS	(24 * 3600 * 1000)

/* The values of pg_leader.initial_state. */
typedef enum InitialState
{
	INITIAL_STATE_EXISTING,
	INITIAL_STATE_NEW
} InitialState;

static int	initial_state = INITIAL_STATE_EXISTING;

static const struct config_enum_entry initial_state_options[] = {
	{"existing", INITIAL_STATE_EXISTING, false},
	{"new", INITIAL_STATE_NEW, false},
	{NULL, 0, false}
};

static const struct config_enum_entry enable_log_options[] = {
	{"off", LOG_LEVEL_OFF, false},
	{"on", LOG_LEVEL_ON, false},
	{"replay", LOG_LEVEL_REPLAY, false},
	{"false", LOG_LEVEL_OFF, true},
	{"true", LOG_LEVEL_ON, true},
	{"no", LOG_LEVEL_OFF, true},
	{"yes", LOG_LEVEL_ON, true},
	{"0", LOG_LEVEL_OFF, true},
	{"1", LOG_LEVEL_ON, true},
	{NULL, 0, false}
};

static const struct config_enum_entry http_ssl_options[] = {
	{"off", HTTP_SSL_OFF, false},
	{"on", HTTP_SSL_ON, false},
	{"verify-ca", HTTP_SSL_VERIFY_CA, false},
	{"false", HTTP_SSL_OFF, true},
	{"true", HTTP_SSL_ON, true},
	{"no", HTTP_SSL_OFF, true},
	{"yes", HTTP_SSL_ON, true},
	{"0", HTTP_SSL_OFF, true},
	{"1", HTTP_SSL_ON, true},
	{NULL, 0, false}
};

/*
 * A setting, and the value that the configuration gave it before it was defined, or NULL if it had
 * none.  refuse_invalid_value() checks that value again.
 */
typedef struct GivenValue
{
	const char *name;
	char	   *value;
} GivenValue;

static GivenValue given_values[] = {
	{"pg_leader.node_id", NULL},	/* first, as it decides whether the others
									 * matter */
	{"pg_leader.cluster", NULL},
	{"pg_leader.cluster_name", NULL},
	{"pg_leader.listen_addresses", NULL},
	{"pg_leader.port", NULL},
	{"pg_leader.http_address", NULL},
	{"pg_leader.http_ssl", NULL},
	{"pg_leader.heartbeat_interval", NULL},
	{"pg_leader.election_timeout_min", NULL},
	{"pg_leader.election_timeout_max", NULL},
	{"pg_leader.max_clock_drift", NULL},
	{"pg_leader.priority", NULL},
	{"pg_leader.tags", NULL},
	{"pg_leader.host_settings", NULL},
	{"pg_leader.secret_file", NULL},
	{"pg_leader.allow_unauthenticated", NULL},
	{"pg_leader.state_directory", NULL},
	{"pg_leader.initial_state", NULL},
	{"pg_leader.on_leader_change", NULL},
	{"pg_leader.hook_timeout", NULL},
	{"pg_leader.hook_retry_interval", NULL},
	{"pg_leader.hook_repeat_interval", NULL},
	{"pg_leader.enable_log", NULL},
	{"pg_leader.log_file", NULL},
	{"pg_leader.failover", NULL},
	{"pg_leader.witness", NULL},
	{"pg_leader.commit_quorum", NULL},
	{"pg_leader.max_unconfirmed_wal", NULL},
	{"pg_leader.stale_reads", NULL},
	{"pg_leader.renew_statistics", NULL},
	{"pg_leader.failover_slots", NULL},
	{"pg_leader.rejoin", NULL},
	{"pg_leader.allow_discard", NULL},
	{"pg_leader.clone_check_room", NULL},
	{"pg_leader.clone_max_rate", NULL},
	{"pg_leader.max_saved_wal_size", NULL},
	{"pg_leader.member_wal_keep_size", NULL},
	{"pg_leader.max_replay_lag", NULL},
	{"pg_leader.stall_timeout", NULL},
	{"pg_leader.switchover_drain_timeout", NULL}
};

/*
 * The lowest pg_leader.max_replay_lag other than 0.  Heartbeats are too infrequent to enforce less,
 * and such a value was most likely meant as seconds.
 */
#define LEAST_REPLAY_LAG_MS		200

static bool
/* cppcheck-suppress constParameter ; the type is that of all such hooks */
check_max_replay_lag(int *newval, void **extra, GucSource source)
{
	if (*newval == 0 || *newval >= LEAST_REPLAY_LAG_MS)
		return true;
	GUC_check_errdetail("The limit must be at least %d ms, or 0 to disable it.", LEAST_REPLAY_LAG_MS);
	GUC_check_errhint("A value without a unit is taken as milliseconds.");
	return false;
}

static bool
/* cppcheck-suppress constParameter ; the type is that of all such hooks */
check_clone_max_rate(int *newval, void **extra, GucSource source)
{
	if (*newval == 0 || *newval >= CLONE_LEAST_RATE_KB)
		return true;
	GUC_check_errdetail("The rate must be at least %d kB per second, or 0 for no limit.", CLONE_LEAST_RATE_KB);
	GUC_check_errhint("A value without a unit is taken as kilobytes.");
	return false;
}

static bool
check_cluster(char **newval, void **extra, GucSource source)
{
	PeerList   *list = palloc(sizeof(*list));
	char	   *detail;
	bool		ok = peers_parse(*newval, list, &detail);

	pfree(list);
	if (!ok)
	{
		GUC_check_errdetail("%s", detail);
		GUC_check_errhint("Write the list as 'host:port, host:port, ...', for up to %d nodes, "
						  "with ports from 1 to 65535 and IPv6 addresses in brackets.",
						  RAFT_MAX_NODES);
		pfree(detail);
	}
	return ok;
}

/*
 * Advances *text past a number of 1 to "most" of the given digits, and past the character "next"
 * that must follow it.  Returns false if the text does not begin that way.
 */
static bool
skip_number(const char **text, const char *digits, size_t most, char next)
{
	size_t		length = strspn(*text, digits);

	if (length < 1 || length > most || (*text)[length] != next)
		return false;
	*text += length + 1;
	return true;
}

/* Check hook for pg_leader.allow_discard, which must be empty or have the form "timeline:LSN". */
static bool
check_allow_discard(char **newval, void **extra, GucSource source)
{
	static const char hexadecimal[] = "0123456789ABCDEFabcdef";
	const char *text = *newval;

	if (*text == '\0' ||
		(skip_number(&text, "0123456789", 10, ':') && skip_number(&text, hexadecimal, 8, '/') &&
		 skip_number(&text, hexadecimal, 8, '\0')))
		return true;
	GUC_check_errdetail("The value must be a timeline and a WAL location, such as \"3:0/5000A28\".");
	GUC_check_errhint("Copy it from the column \"note\" of pg_leader_status.");
	return false;
}

static bool
check_cluster_name(char **newval, void **extra, GucSource source)
{
	if (!cluster_name_is_valid(*newval))
	{
		GUC_check_errdetail("The name of a cluster has " CLUSTER_NAME_RULE ".");
		return false;
	}
	return true;
}

static bool
check_listen_addresses(char **newval, void **extra, GucSource source)
{
	char		host[PEER_HOST_MAX + 1];
	char	   *detail;

	if ((*newval)[0] == '\0' || peers_parse_host(*newval, host, &detail))
		return true;
	GUC_check_errdetail("%s", detail);
	GUC_check_errhint("Write one address or host name without a port, \"*\" for every address of this host, "
					  "or leave it empty for the node's own address in pg_leader.cluster.");
	pfree(detail);
	return false;
}

static bool
check_http_address(char **newval, void **extra, GucSource source)
{
	PeerName	name;
	char	   *detail;

	if ((*newval)[0] == '\0')
		return true;
	if (!server_is_built())
	{
		GUC_check_errdetail("This build of pg_leader has no HTTP endpoint, because it was made without libmicrohttpd.");
		GUC_check_errhint("Install libmicrohttpd with its headers, and build pg_leader again.");
		return false;
	}
	if (peers_parse_listener(*newval, &name, &detail))
		return true;
	GUC_check_errdetail("%s", detail);
	GUC_check_errhint("Write a port alone for the node's address, or one address with a port, such as "
					  "\"192.0.2.1:8008\", \"[::1]:8008\" or \"*:8008\" for every address of this host.");
	pfree(detail);
	return false;
}

static bool
check_tags(char **newval, void **extra, GucSource source)
{
	Tags		tags;
	const char *rule = tags_parse(*newval, &tags);

	if (rule != NULL)
		GUC_check_errdetail("%s", rule);
	return rule == NULL;
}

/*
 * Check hook for pg_leader.host_settings, which must be a list of names without wildcards, and
 * without pg_leader's own settings.
 */
static bool
check_host_settings(char **newval, void **extra, GucSource source)
{
	char	   *copy = pstrdup(*newval);
	List	   *names;
	ListCell   *cell;
	bool		is_valid = SplitIdentifierString(copy, ',', &names);

	foreach(cell, names)
		is_valid &= strchr(lfirst(cell), '*') == NULL &&
		pg_strncasecmp(lfirst(cell), "pg_leader.", strlen("pg_leader.")) != 0;
	if (!is_valid)
		GUC_check_errdetail("The list consists of exact names, of which none is a setting of pg_leader.");
	list_free(names);
	pfree(copy);
	return is_valid;
}

static bool
check_state_directory(char **newval, void **extra, GucSource source)
{
	size_t		length = strlen(*newval);

	if (length < 1 || length > STATE_DIRECTORY_MAX)
	{
		GUC_check_errdetail("The path of a directory, absolute or relative to the data directory, "
							"has 1 to %d characters.",
							STATE_DIRECTORY_MAX);
		return false;
	}
	return true;
}

static bool
check_on_leader_change(char **newval, void **extra, GucSource source)
{
	const char *fault = hook_command_fault(*newval);

	if (fault == NULL)
		return true;
	if (fault[1] == '\0')
		GUC_check_errdetail("The command ends with a single \"%%\".");
	else if (fault[1] > ' ' && fault[1] <= '~')
		GUC_check_errdetail("\"%%%c\" is not a placeholder.", fault[1]);
	else
		GUC_check_errdetail("The character after a \"%%\" does not form a placeholder.");
	GUC_check_errhint("The placeholders are %%n (this node), %%l (leader), %%o (previous leader), %%t (term), "
					  "%%r (role of this node), %%h and %%p (host and port of the leader); "
					  "write %%%% for a percent sign.");
	return false;
}

static bool
check_log_file(char **newval, void **extra, GucSource source)
{
	size_t		length = strlen(*newval);

	if (length == 0 ||
		(length <= LOG_FILE_MAX && (*newval)[length - 1] != '/'))
		return true;
	GUC_check_errdetail("The path of a file, absolute or relative to the data directory, "
						"has at most %d characters and does not end with \"/\".",
						LOG_FILE_MAX);
	return false;
}

static void
assign_initial_state(int newval, void *extra)
{
	guc_initial_state_new = (newval == INITIAL_STATE_NEW);
}

/*
 * Assign hook for pg_leader.commit_quorum.  It runs in every process that reads the configuration,
 * and updates that process's value of synchronous_standby_names.
 */
static void
assign_commit_quorum(bool newval, void *extra)
{
	server_settings_set_quorum(newval);
}

/*
 * Defines the settings that identify this node and its cluster, and say where the secret that signs
 * datagrams and the file with its term and vote are.
 */
static void
define_identity(void)
{
	DefineCustomIntVariable("pg_leader.node_id",
							"Sets the ID of this node.",
							"With pg_leader.cluster, it is the node's position in that list, starting at 0.  "
							"-1 disables pg_leader.",
							&guc_node_id,
							-1, -1, RAFT_MAX_NODES - 1,
							PGC_POSTMASTER, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.cluster",
							   "Sets the addresses of all nodes, as 'host:port, host:port, ...'.",
							   "The list must be the same on every node.  "
							   "The ports are UDP ports of pg_leader, not those of PostgreSQL.",
							   &guc_cluster,
							   "",
							   PGC_POSTMASTER, GUC_LIST_INPUT,
							   check_cluster, NULL, NULL);
	DefineCustomStringVariable("pg_leader.cluster_name",
							   "Sets the name of the cluster.",
							   "Nodes accept messages only from nodes with the same cluster name.",
							   &guc_cluster_name,
							   "pg_leader",
							   PGC_POSTMASTER, 0,
							   check_cluster_name, NULL, NULL);
	DefineCustomStringVariable("pg_leader.listen_addresses",
							   "Sets the address on which this node receives datagrams.",
							   "\"*\" means all addresses of this host.  "
							   "If empty, the node uses all addresses if pg_leader.port is set, "
							   "and otherwise its own address in the cluster.",
							   &guc_listen_addresses,
							   "",
							   PGC_POSTMASTER, 0,
							   check_listen_addresses, NULL, NULL);
	DefineCustomIntVariable("pg_leader.port",
							"Sets the UDP port on which this node receives datagrams.",
							"Zero uses the port of the node's own address in the cluster.",
							&guc_port,
							0, 0, PG_UINT16_MAX,
							PGC_POSTMASTER, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.http_address",
							   "Sets the address and TCP port of the read-only HTTP endpoint, as 'host:port'.",
							   "The host \"*\" means all addresses of this host.  If empty, there is no endpoint.",
							   &guc_http_address,
							   "",
							   PGC_POSTMASTER, 0,
							   check_http_address, NULL, NULL);
	DefineCustomEnumVariable("pg_leader.http_ssl",
							 "Makes the HTTP endpoint use TLS, with the server's certificate.",
							 "With \"verify-ca\", clients need a certificate of an authority in ssl_ca_file.",
							 &guc_http_ssl,
							 HTTP_SSL_OFF, http_ssl_options,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.secret_file",
							   "Sets the file with the secret that signs datagrams.",
							   "If empty, datagrams are not signed.  "
							   "Only the server's user may have access to the file.",
							   &guc_secret_file,
							   "",
							   PGC_SIGHUP, GUC_SUPERUSER_ONLY,
							   NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.allow_unauthenticated",
							 "Allows communication with nodes on other hosts without a secret.",
							 NULL,
							 &guc_allow_unauthenticated,
							 false,
							 PGC_POSTMASTER, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.state_directory",
							   "Sets the directory of the file that stores term and vote.",
							   "A relative path is relative to the data directory.",
							   &guc_state_directory,
							   "pg_leader",
							   PGC_POSTMASTER, 0,
							   check_state_directory, NULL, NULL);
	DefineCustomEnumVariable("pg_leader.initial_state",
							 "Sets whether a node without a state file belongs to a new cluster or has lost that file.",
							 NULL,
							 &initial_state,
							 INITIAL_STATE_EXISTING, initial_state_options,
							 PGC_SIGHUP, 0,
							 NULL, assign_initial_state, NULL);
}

/* Defines the timings of elections, and the settings that describe this node's host. */
static void
define_timings(void)
{
	DefineCustomIntVariable("pg_leader.heartbeat_interval",
							"Sets the interval between heartbeats sent by the leader.",
							NULL,
							&guc_heartbeat_interval_ms,
							100, HEARTBEAT_MIN_MS, HEARTBEAT_MAX_MS,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.election_timeout_min",
							"Sets the minimum time without a heartbeat after which a node starts an election.",
							"It must be at least five heartbeat intervals.",
							&guc_election_timeout_min_ms,
							1000, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.election_timeout_max",
							"Sets the maximum time without a heartbeat after which a node starts an election.",
							"It must be greater than pg_leader.election_timeout_min.  "
							"If the default is not, 1.5 times that value is used.",
							&guc_election_timeout_max_ms,
							GUC_TIMEOUT_MAX_DEFAULT_MS, TIMEOUT_MIN_MS, TIMEOUT_MAX_MS,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.max_clock_drift",
							"Sets the maximum error of any node's clock rate, in parts per million.",
							"The leader shortens its lease by this error, for its own clock and for those "
							"of the voters.",
							&guc_max_clock_drift_ppm,
							10000, 0, 200000,
							PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.priority",
							"Sets the priority of this node as the next leader.",
							"A node with priority 0 votes, but does not lead.  "
							"With pg_leader.failover, it does while it alone has the newest WAL.",
							&guc_priority,
							100, 0, 1000,
							PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.tags",
							   "Sets the tags of this node, as 'name=value, ...'.",
							   "The tag \"zone\" says where the node is, and \"noloadbalance=true\" keeps load "
							   "balancers from sending it reads.",
							   &guc_tags,
							   "",
							   PGC_SIGHUP, 0,
							   check_tags, NULL, NULL);
	DefineCustomStringVariable("pg_leader.host_settings",
							   "Lists further settings that describe a host, and may differ between the nodes.",
							   NULL,
							   &guc_host_settings,
							   "",
							   PGC_SIGHUP, GUC_LIST_INPUT,
							   check_host_settings, NULL, NULL);
}

static void
define_hook(void)
{
	DefineCustomStringVariable("pg_leader.on_leader_change",
							   "Sets the shell command that this node runs whenever the leader that it knows changes.",
							   "Placeholders: %n this node, %l leader, %o previous leader, %t term, "
							   "%r role of this node, %h and %p host and port of the leader, %% a percent sign.",
							   &guc_on_leader_change,
							   "",
							   PGC_SIGHUP, GUC_SUPERUSER_ONLY,
							   check_on_leader_change, NULL, NULL);
	DefineCustomIntVariable("pg_leader.hook_timeout",
							"Sets the maximum time that pg_leader.on_leader_change may take.",
							"Zero disables the timeout.",
							&guc_hook_timeout_ms,
							60000, 0, HOOK_TIME_MAX_MS,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.hook_retry_interval",
							"Sets the time after which a failed pg_leader.on_leader_change is retried, "
							"unless the leader changes first.",
							"Zero disables retries.",
							&guc_hook_retry_interval_ms,
							0, 0, HOOK_TIME_MAX_MS,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.hook_repeat_interval",
							"Sets the time after which a successful pg_leader.on_leader_change is run again, "
							"unless the leader changes first.",
							"Zero disables repetition.",
							&guc_hook_repeat_interval_ms,
							0, 0, HOOK_TIME_MAX_MS,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
}

static void
define_log(void)
{
	DefineCustomEnumVariable("pg_leader.enable_log",
							 "Logs each event of the election algorithm.",
							 "\"replay\" also logs every input and output of the algorithm, "
							 "so that a run can be repeated.",
							 &guc_enable_log,
							 LOG_LEVEL_OFF, enable_log_options,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.log_file",
							   "Sets the file to which events of the election algorithm are written.",
							   "If empty, they go to the server log.  "
							   "A relative path is relative to the data directory.  "
							   "The file is opened again at each reload.",
							   &guc_log_file,
							   "",
							   PGC_SIGHUP, GUC_SUPERUSER_ONLY,
							   check_log_file, NULL, NULL);
}

static void
define_failover(void)
{
	static char *position;
	static char *inherited;

	/*
	 * Only pg_leaderctl uses this.  It is defined in order to hide it, as its
	 * checksums would let any user test a guess at a secret value.
	 */
	DefineCustomStringVariable(INHERITED_SETTING,
							   "Lists the values that ALTER SYSTEM has set before the cluster was created.",
							   NULL,
							   &inherited,
							   "",
							   PGC_SIGHUP, GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_SUPERUSER_ONLY,
							   NULL, NULL, NULL);
	DefineCustomStringVariable(POSITION_SETTING,
							   "Shows where the WAL of this node ends, for other nodes.",
							   NULL,
							   &position,
							   "",
							   PGC_INTERNAL, GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE,
							   NULL, NULL, position_show);
	DefineCustomBoolVariable("pg_leader.failover",
							 "Enables automatic failover: the leader is the primary, and all other nodes "
							 "are its standbys.",
							 "It must be the same on every node.",
							 &guc_failover,
							 false,
							 PGC_POSTMASTER, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.witness",
							 "Makes this server a witness, which votes in a cluster with failover but holds "
							 "none of its data.",
							 NULL,
							 &guc_witness,
							 false,
							 PGC_POSTMASTER, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.commit_quorum",
							 "Sets whether commits wait for a majority of the nodes, so that no failover loses them.",
							 "This has no effect without pg_leader.failover.",
							 &guc_commit_quorum,
							 true,
							 PGC_SIGHUP, 0, NULL, assign_commit_quorum, NULL);
	DefineCustomIntVariable("pg_leader.max_unconfirmed_wal",
							"Sets how far a commit with synchronous_commit = off or local may be ahead of the quorum.",
							"Zero makes every commit wait.  A failover may lose the commits that have not waited.",
							&guc_max_unconfirmed_kb,
							0, 0, INT_MAX,
							PGC_SUSET, GUC_UNIT_KB, NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.stale_reads",
							 "Sets whether new, read-only sessions may read on a primary that lacks the lease.",
							 "A session that has found the server writable never gets a stale answer.",
							 &guc_stale_reads,
							 true,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.renew_statistics",
							 "Sets whether a new primary renews the statistics that autovacuum needs.",
							 "This has no effect without pg_leader.failover.",
							 &guc_renew_statistics,
							 true,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.failover_slots",
							 "Sets whether the primary's replication slots are copied to the standbys, "
							 "so that they survive a failover.",
							 "This has no effect without pg_leader.failover.",
							 &guc_failover_slots,
							 true,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.rejoin",
							 "Sets whether a standby that cannot follow the primary is rewound or cloned "
							 "automatically.",
							 "This has no effect without pg_leader.failover.",
							 &guc_rejoin,
							 true,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomStringVariable("pg_leader.allow_discard",
							   "Allows a rejoin to discard acknowledged commits beyond one particular fork.",
							   "A node that refuses to rejoin shows the value in pg_leader_status.",
							   &guc_allow_discard,
							   "",
							   PGC_SIGHUP, 0, check_allow_discard, NULL, NULL);
	DefineCustomBoolVariable("pg_leader.clone_check_room",
							 "Sets whether a clone begins only if each volume has room for its part of the copy.",
							 "Turn this off if the file system compresses the data.",
							 &guc_clone_check_room,
							 true,
							 PGC_SIGHUP, 0, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.clone_max_rate",
							"Sets the maximum amount of data that a clone copies per second.",
							"Zero disables the limit.",
							&guc_clone_max_rate_kb,
							0, 0, CLONE_MOST_RATE_KB,
							PGC_SIGHUP, GUC_UNIT_KB, check_clone_max_rate, NULL, NULL);
	DefineCustomIntVariable("pg_leader.max_saved_wal_size",
							"Sets the maximum total size of the discarded WAL that rejoins keep.",
							"Zero keeps none.",
							&guc_max_saved_wal_mb,
							1024, 0, INT_MAX,
							PGC_SIGHUP, GUC_UNIT_MB, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.member_wal_keep_size",
							"Sets the maximum size of the WAL that is kept for members that do not stream.",
							"Zero keeps no WAL for any member.",
							&guc_member_wal_keep_mb,
							16384, 0, INT_MAX,
							PGC_SIGHUP, GUC_UNIT_MB, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.max_replay_lag",
							"Sets the maximum time that a failover should have to wait for replay.",
							"To keep it, queries on standbys are canceled, and commits are paced.  "
							"Zero disables the limit.",
							&guc_max_replay_lag_ms,
							0, 0, 3600000,
							PGC_SIGHUP, GUC_UNIT_MS, check_max_replay_lag, NULL, NULL);
	DefineCustomIntVariable("pg_leader.stall_timeout",
							"Sets the time after which a primary resigns if it cannot serve clients, "
							"or its standbys receive no WAL.",
							"Zero disables the timeout.",
							&guc_stall_timeout_ms,
							10000, 0, INT_MAX,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
	DefineCustomIntVariable("pg_leader.switchover_drain_timeout",
							"Sets the time that running transactions have to finish in a switchover.",
							"Zero terminates them at once.",
							&guc_drain_timeout_ms,
							1000, 0, 60000,
							PGC_SIGHUP, GUC_UNIT_MS, NULL, NULL, NULL);
}

/*
 * Puts the strictest value in place of an invalid one of pg_leader.http_ssl.  The start is going to fail, but the
 * endpoint answers while a restart in place waits for a correction, and must not do so in plain text.
 */
static void
distrust_invalid_http_ssl(void)
{
	for (const GivenValue *given = given_values; given < given_values + lengthof(given_values); given++)
	{
		if (strcmp(given->name, "pg_leader.http_ssl") == 0 && given->value != NULL &&
			set_config_option(given->name, given->value, PGC_POSTMASTER, PGC_S_ARGV, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			guc_http_ssl = HTTP_SSL_VERIFY_CA;
	}
}

void
guc_definitions_install(void)
{
	/*
	 * Save the configured values first, because defining a setting discards
	 * an invalid one.
	 */
	for (int i = 0; i < lengthof(given_values); i++)
	{
		const char *value = GetConfigOption(given_values[i].name, true, false);

		if (value != NULL)
			given_values[i].value =
				MemoryContextStrdup(TopMemoryContext, value);
	}

	define_identity();
	define_timings();
	define_hook();
	define_log();
	define_failover();
	MarkGUCPrefixReserved("pg_leader");
	distrust_invalid_http_ssl();
}

/*
 * Raises FATAL if the configured value of a setting is invalid.  When a setting is defined,
 * PostgreSQL only warns of an invalid value, and uses the default instead.  An election must not
 * run on settings that the user did not choose, so the value is checked once more.
 */
static void
refuse_invalid_value(const GivenValue *given)
{
	if (given->value != NULL)
		(void) set_config_option(given->name, given->value,
								 PGC_POSTMASTER, PGC_S_ARGV, GUC_ACTION_SET,
								 false, FATAL, false);
}

void
guc_definitions_check_values(void)
{
	const char *tested = getenv(TRIAL_VARIABLE);

	refuse_invalid_value(&given_values[0]);
	if (!guc_enabled() && (tested == NULL || tested[0] == '\0'))
		return;
	for (int i = 1; i < lengthof(given_values); i++)
		refuse_invalid_value(&given_values[i]);
}
