/*-------------------------------------------------------------------------
 *
 * standby_source.c
 *		Tells what a new cluster from a plain standby loses, and keeps it from being made beside its source.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>

#include "bin/cluster/roster.h"
#include "bin/init/standby_source.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/forked_wal.h"
#include "bin/node/unpublished.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "common/server_files.h"

/* How long a source that has shut down has to stay down.  A restart opens its port again well within that time. */
#define RESTART_US	US_PER_S

#define NO_LOSS_MESSAGE \
"the WAL of this standby ends with the shutdown of its source, " \
"so no commit is lost unless there has been a primary since"

/* Does the source run with pg_leader's failover?  If it does not say, the standby's copy of its database does. */
static bool
has_failover(const CtlLocal *local, PGconn *standby)
{
	const CtlPrimary source = {.connection = ctl_primary_connect_as_receiver(local)};
	const char *setting = source.connection ? ctl_primary_show(&source, "pg_leader.failover") : "";
	bool		has_told = PQstatus(source.connection) == CONNECTION_OK;

	PQfinish(source.connection);
	return has_told ? strcmp(setting, "on") == 0 : PQntuples(ctl_sql(standby, CTL_SQL(has_extension), NULL)) > 0;
}

static bool
runs(const char *server, LoginFailure *ping)
{
	SimpleStringList list = {0};

	simple_string_list_append(&list, server);
	*ping = *ctl_roster_ping(&list, ctl_wait_shortened_us(ctl_roster_default_limit_us()));
	return CTL_ROSTER_RUNS(*ping);
}

void
ctl_standby_source_plan(const CtlSetup *setup, CtlFormerServers *servers, PGconn *connection)
{
	const CtlLocal *local = setup->local;
	const PGresult *stream = connection ? ctl_sql(connection, CTL_SQL(streaming_source), NULL) : NULL;
	bool		is_planned = ctl_wait_limit_us(0) > 0;
	SimpleStringList source = {0};
	LoginFailure ping;

	/* After an interruption, a server that runs is the command's own. */
	servers->is_in_service = ctl_file_exists(ctl_local_data_file(local, RECOVERY_FILE)) ?
		ctl_unpublished_was_in_service(local) : ctl_postmaster_is_running(local);
	if (PQntuples(stream) == 0)
		return;
	servers->source = ctl_address_join(ctl_sql_text(stream, "host"), ctl_sql_integer(stream, "port"));
	simple_string_list_append(&source, servers->source);
	ctl_former_servers_add(&servers->of_data, &source);

	/*
	 * A walreceiver goes on "streaming" for wal_receiver_timeout after its
	 * source's host is lost, so the source has to answer too.
	 */
	servers->awaits_source = is_planned && !setup->ctl->dry_run && runs(servers->source, &ping);

	/* Its cluster may have nodes of which this standby has never heard. */
	if (servers->awaits_source && has_failover(local, connection))
		ctl_fail(psprintf("server %s, which streams to this standby, has automatic failover", servers->source),
				 "Another node would become the primary when it stops.", ctl_hint(HINT_PAUSE_AND_STOP_SOURCES));
}

static WalEnding
read_ending(const CtlLocal *local)
{
	CtlControl	control = ctl_control_read(local);

	return ctl_forked_wal_ending(local, &control);
}

void
ctl_standby_source_await(const CtlSetup *setup, CtlFormerServers *servers, bool replays_all)
{
	PGconn	   *connection = ctl_superuser_connect(setup->local);
	CtlWait		wait = ctl_wait_begin(0);
	LoginFailure ping;

	/* The operator waits for this line. */
	wait.quiet_us = 0;
	for (;;)
	{
		bool		streams = PQntuples(ctl_sql(connection, CTL_SQL(streaming_source), NULL)) > 0;

		if (!streams && !(runs(servers->source, &ping) && ping == LOGIN_FAILURE_NOT_READY))
			break;
		wait.detail = psprintf("Server %s %s.", servers->source, streams ? "still streams" : "is stopping or starting");
		if (!ctl_wait_for(&wait, "the source of this standby to shut down"))
			ctl_fail(streams ? "the source still streams to this standby" : "the source of this standby still runs",
					 CTL_SECOND_PRIMARY_DETAIL, ctl_hint(HINT_STOP_SOURCE));
	}
	PQfinish(connection);
	wait = ctl_wait_begin_fixed(RESTART_US);
	if (!read_ending(setup->local).is_shutdown)
		ctl_fail("the stream to this standby has ended without a shutdown of its source",
				 "The source may still run, or have commits that this standby lacks.", ctl_hint(HINT_STOP_SOURCE));
	while (ctl_wait_for(&wait, NULL))
		;
	servers->source = NULL;
	servers->awaits_source = false;
	(void) ctl_former_servers_check(setup, servers);
	if (replays_all)
		ctl_say(NO_LOSS_MESSAGE);
}

void
ctl_standby_source_say_loss(const CtlLocal *local)
{
	WalEnding	ending = read_ending(local);
	time_t		last = ending.last_transaction_us / US_PER_S;
	struct tm	parts;
	char		stamp[64];

	if (ending.is_shutdown)
		ctl_say(NO_LOSS_MESSAGE);
	else if (last != 0 && strftime(stamp, sizeof(stamp), "%Y-%m-%d %H:%M:%S+00", gmtime_r(&last, &parts)) > 0)
		ctl_say("the WAL of this standby does not end with a shutdown, so commits after %s may be lost", stamp);
	else
		ctl_say("the WAL of this standby does not end with a shutdown, so the latest commits may be lost");
}
