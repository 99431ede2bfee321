/*-------------------------------------------------------------------------
 *
 * binding.c
 *		Begins to bind this node's logins to their TLS sessions, once all members accept that.
 *
 * Runs in the launcher, which a witness has too, and in its child.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "common/atomic_file.h"
#include "common/server_files.h"
#include "failover/peer/binding.h"
#include "failover/server/conninfo.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/client.h"
#include "process/periodic.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define LOGIN_LIMIT_NS		(5 * CLOCK_NS_PER_S)
#define RUN_LIMIT_NS		(60 * CLOCK_NS_PER_S)
#define FIRST_PAUSE_NS		(1 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(10 * CLOCK_NS_PER_S)

/* The members' ports, as of the start of the child. */
static PublishedState published;

bool
binding_is_missing(void)
{
	return connstr_has(PrimaryConnInfo, "user", NODE_ROLE) && !connstr_is_bound(PrimaryConnInfo, guc_state_directory);
}

static int
port_of(int32 node_id)
{
	return node_id == guc_node_id ? (int) strtol(GetConfigOption("port", false, false), NULL, 10) :
		published.peers[node_id].advertised_port;
}

/*
 * Tries a bound login at a member, and returns how that has ended.  The certificate of a witness is not verified, as
 * it need not have one from the cluster's authority.
 */
static LoginFailure
try_login(int32 node_id, bool is_replication)
{
	const ConnstrItem of_witness[] = {{"sslmode", "prefer"}, {"sslrootcert", NULL}, {NULL}};
	const ConnstrItem name[] = {{"application_name", "pg_leader binding"}, {NULL}};
	const char *own = members_role(node_id) == RAFT_NODE_WITNESS ?
	connstr_change(PrimaryConnInfo, of_witness, NULL) : PrimaryConnInfo;
	const char *conninfo = conninfo_for_rejoin(connstr_bind(own), members_address(node_id)->host, port_of(node_id),
											   is_replication);
	Client		client = {
		.connection = PQconnectStart(connstr_change(conninfo, name, NULL)),
		.deadline_ns = clock_now_ns() + LOGIN_LIMIT_NS,
		.timeout_error = "the server did not answer in time"
	};

	(void) client_log_in(&client);
	(void) client_close(&client);
	return client.failure;
}

/*
 * Returns whether the binding would cost this node no login at that member.  Replication has to work.  A login at a
 * database may also be rejected by the server, since that would happen without the binding too.
 */
static bool
accepts_binding(int32 node_id)
{
	bool		may_stream = !guc_witness && members_role(node_id) != RAFT_NODE_WITNESS;
	LoginFailure of_database;

	if (may_stream && try_login(node_id, true) != LOGIN_FAILURE_NONE)
		return false;
	of_database = try_login(node_id, false);
	return of_database == LOGIN_FAILURE_NONE || LOGIN_FAILURE_IS_LASTING(of_database);
}

/* The main function of the child.  Creates the file if all members accept, and reports whether it has. */
static void
try_members(int socket, const void *argument)
{
	const char *path = psprintf("%s/" STATE_BINDING_NAME, guc_state_directory);
	bool		is_bound = true;

	for (int32 id = 0; id < members_count() && is_bound; id++)
		is_bound = members_role(id) == RAFT_NODE_NONE || accepts_binding(id);
	is_bound = is_bound && atomic_file_write(path, "", 0, ATOMIC_FILE_ALWAYS_SYNC) == NULL;
	(void) child_process_send(socket, &is_bound, sizeof(is_bound));
}

/* Puts the run off until this node is a member, and has heard from all others. */
static bool
prepare_run(const void *context)
{
	if (!shared_state_read(&published) || members_role(guc_node_id) == RAFT_NODE_NONE)
		return false;
	for (int32 id = 0; id < members_count(); id++)
	{
		if (members_role(id) != RAFT_NODE_NONE && port_of(id) == 0)
			return false;
	}
	return true;
}

static uint64
take_result(const void *report, const void *context)
{
	if (!*(const bool *) report)
		return PERIODIC_RETRY;
	ereport(LOG, (errmsg("node %d now demands TLS and channel binding of the other nodes", guc_node_id)));
	return SCHEDULE_NEVER;
}

static Periodic trial = {
	.plan = {.title = "binding",.end = CHILD_ENDS_AT_ONCE,.run = try_members},
	.report_size = sizeof(bool),
	.stall_ns = RUN_LIMIT_NS,
	.first_pause_ns = FIRST_PAUSE_NS,
	.longest_pause_ns = LONGEST_PAUSE_NS,
	.prepare = prepare_run,
	.take = take_result
};

long
binding_watch(void)
{
	static TimestampTz reload_time = 0;
	static bool is_awaited;

	if (reload_time != PgReloadTime)
	{
		MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader binding", ALLOCSET_SMALL_SIZES);
		MemoryContext former = MemoryContextSwitchTo(context);

		is_awaited = binding_is_missing() && !connstr_declines_binding(PrimaryConnInfo);
		MemoryContextSwitchTo(former);
		MemoryContextDelete(context);
		reload_time = PgReloadTime;
		periodic_restart(&trial);
	}
	if (is_awaited)
		return periodic_advance(&trial, NULL);
	return periodic_is_idle(&trial) ? PG_INT32_MAX : (long) (FIRST_PAUSE_NS / CLOCK_NS_PER_MS);
}

void
binding_end_watch(void)
{
	job_end(&trial.job, clock_now_ns());
}
