/*-------------------------------------------------------------------------
 *
 * listen_watch.c
 *		Restarts a server whose address was not there when it started.
 *
 * PostgreSQL opens the entries of listen_addresses once, and only warns of one that it cannot.  So a server stays out
 * of reach if it has started before the network or the name server, or if its name has got another address since.  Such
 * a standby streams as usual, but would be of no use as the primary.  A restart in place opens the addresses anew.  It
 * opens nothing that the setting does not list.
 *
 * A primary that its standbys cannot reach is deposed, and restarts anyway.  So the rule applies to a primary only if
 * it is the only voter.  The restart would empty its unlogged tables, so one that has any only warns.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "failover/files/unlogged_files.h"
#include "failover/health/listen_watch.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/varlena.h"

#define INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define LIMIT_NS		(60 * CLOCK_NS_PER_S)

/* What a trial of one entry of listen_addresses shows. */
typedef enum Opening
{
	OPENING_NONE,				/* it is loopback, or no address of this host */
	OPENING_IN_USE,
	OPENING_MISSED				/* nothing listens there, but something could */
} Opening;

/* The child's report. */
typedef struct Listening
{
	bool		needs_restart;
	bool		may_have_unlogged;	/* only a primary looks for them */
} Listening;

/* The input of the child, which cannot read shared memory. */
static PeerName own_name;
static ServerEvent restart_kind;

/* Returns the entries of listen_addresses that may lead to other hosts, or NIL if one is a wildcard. */
static List *
list_entries(void)
{
	List	   *entries = NIL;
	List	   *outward = NIL;
	ListCell   *cell;

	if (!SplitGUCList(pstrdup(ListenAddresses), ',', &entries))
		return NIL;
	foreach(cell, entries)
	{
		PeerName   *name = palloc0(sizeof(PeerName));

		strlcpy(name->host, lfirst(cell), sizeof(name->host));
		name->port = (uint16) PostPortNumber;
		if (strcmp(name->host, PEER_HOST_ANY) == 0 || strcmp(name->host, "0.0.0.0") == 0 ||
			strcmp(name->host, "::") == 0)
			return NIL;
		if (!peers_is_loopback(name))
			outward = lappend(outward, name);
	}
	return outward;
}

/* Binds a socket as the postmaster does.  It never listens, so it takes no client's connection. */
static Opening
try_entry(const PeerName *name)
{
	PeerAddress address = {0};
	const char *problem;
	const int	on = 1;
	Opening		opening;
	int			fd;

	if (!peers_resolve(name, AF_UNSPEC, &address, &problem) || peers_on_loopback(&address) ||
		(fd = socket(address.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0)) < 0)
		return OPENING_NONE;
	(void) setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	opening = bind(fd, (const struct sockaddr *) &address.address, address.length) == 0 ? OPENING_MISSED :
		errno == EADDRINUSE ? OPENING_IN_USE : OPENING_NONE;
	close(fd);
	return opening;
}

/*
 * The child reports whether a restart is needed.  It is if the server has missed the node's own address, or all that
 * other hosts could reach.  Any other address may come and go, as a floating one does.
 */
static void
try_entries(int socket, const void *argument)
{
	bool		misses_own = false;
	bool		misses_any = false;
	bool		has_any = false;
	Listening	report = {0};
	ListCell   *cell;

	foreach(cell, list_entries())
	{
		const PeerName *name = lfirst(cell);
		Opening		opening = try_entry(name);

		misses_own |= opening == OPENING_MISSED && pg_strcasecmp(name->host, own_name.host) == 0;
		misses_any |= opening == OPENING_MISSED;
		has_any |= opening == OPENING_IN_USE;
	}
	report.needs_restart = misses_own || (misses_any && !has_any);
	if (report.needs_restart && restart_kind == ON_PRIMARY_RESTART)
	{
		UnloggedFiles unlogged = unlogged_files_find();

		report.may_have_unlogged = unlogged.paths != NIL || unlogged.error != 0;
	}
	(void) child_process_send(socket, &report, sizeof(report));
}

/* Returns the request by which this server may be restarted now, or ON_NOTHING. */
static ServerEvent
choose_restart(const Turn *turn)
{
	if (turn->published.raft.is_paused || turn->life.restart_request != ON_NOTHING)
		return ON_NOTHING;
	if (turn->life.state == SERVER_AWAITING_LEADER || turn->life.state == SERVER_CATCHING_UP ||
		turn->life.state == SERVER_STREAMING)
		return ON_STANDBY_RESTART;
	if (turn->life.state == SERVER_PRIMARY &&
		membership_count_role(&members_current()->membership, RAFT_NODE_VOTER) == 1)
		return ON_PRIMARY_RESTART;
	return ON_NOTHING;
}

static bool
prepare_run(const void *turn)
{
	restart_kind = choose_restart(turn);
	if (restart_kind == ON_NOTHING || members_role(guc_node_id) == RAFT_NODE_NONE || list_entries() == NIL)
		return false;
	own_name = *members_address(guc_node_id);
	return true;
}

static uint64
take_report(const void *report, const void *turn)
{
	static bool has_warned = false;
	const Listening *listening = report;

	/* A server whose trial start has failed would not come back. */
	if (!listening->needs_restart || choose_restart(turn) != restart_kind ||
		failover_note_read(NOTE_START).sentence[0] != '\0')
		return INTERVAL_NS;
	if (listening->may_have_unlogged)
	{
		ereport(has_warned ? DEBUG1 : WARNING,
				(errmsg("node %d does not listen at an address of listen_addresses", guc_node_id),
				 errdetail("This host did not have that address when the server started, "
						   "and a restart in place would empty the unlogged tables."),
				 errhint("Stop and start the server.")));
		has_warned = true;
	}
	else
	{
		ereport(LOG,
				(errmsg("node %d restarts, as it does not listen at an address of listen_addresses", guc_node_id),
				 errdetail("This host did not have that address when the server started.")));
		LIFECYCLE_SET(restart_request, restart_kind);
		shared_state_announce_change();
	}
	return INTERVAL_NS;
}

long
listen_watch(const Turn *turn)
{
	static Periodic child = {
		.plan = {.title = "addresses",.end = CHILD_ENDS_AT_ONCE,.run = try_entries},
		.report_size = sizeof(Listening),
		.stall_ns = LIMIT_NS,
		.first_pause_ns = INTERVAL_NS,
		.longest_pause_ns = LIMIT_NS,
		.prepare = prepare_run,
		.take = take_report
	};

	return periodic_advance(&child, turn);
}
