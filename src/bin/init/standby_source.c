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
#include "bin/init/former_servers.h"
#include "bin/init/standby_source.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/forked_wal.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"

#define STREAMS_DETAIL	"A new cluster would be a second primary, and would lack all later commits."

#define NO_LOSS_MESSAGE \
"the WAL of this standby ends with the shutdown of its source, " \
"so no commit is lost unless there has been a primary since"

/*
 * Returns the source of a running standby that shows no stream, as HOST:PORT, if that would admit its walreceiver.  The
 * standby may be reconnecting or replaying its own WAL, or may accept no sessions.
 */
static const char *
find_idle_source(const CtlLocal *local)
{
	PGconn	   *source = ctl_postmaster_is_running(local) ? ctl_primary_connect_as_receiver(local) : NULL;
	const char *name = source ? ctl_address_join(PQhost(source), (int) strtol(PQport(source), NULL, 10)) : NULL;

	PQfinish(source);
	return name;
}

/*
 * A walreceiver goes on "streaming" for wal_receiver_timeout after its source's host is lost, so the source has to
 * answer too.
 */
bool
ctl_standby_source_check(const CtlSetup *setup, PGconn *connection)
{
	const PGresult *source = connection ? ctl_sql(connection, CTL_SQL(streaming_source), NULL) : NULL;
	SimpleStringList servers = {0};
	const char *idle;
	const char *message;

	if (PQntuples(source) > 0)
	{
		LoginFailure ping;

		simple_string_list_append(&servers,
								  ctl_address_join(ctl_sql_text(source, "host"), ctl_sql_integer(source, "port")));
		ping = *ctl_former_servers_ping(&servers, ctl_roster_default_limit_us());
		if (!CTL_ROSTER_RUNS(ping))
			return false;
		if (setup->is_recover && !setup->ctl->dry_run && ctl_wait_limit_us(0) > 0)
			return true;
		message = psprintf("server %s still streams to this standby", servers.head->val);
	}
	else if ((idle = find_idle_source(setup->local)) != NULL)
		message = psprintf("server %s is the source of this standby and still runs, but no stream can be seen", idle);
	else
		return false;
	if (setup->is_recover && !setup->ctl->dry_run)
		ctl_fail(message, STREAMS_DETAIL, ctl_hint(servers.head ? HINT_STOP_SOURCE : HINT_STOP_IDLE_SOURCE));
	pg_log_warning("%s", message);
	pg_log_warning_detail(STREAMS_DETAIL);
	return false;
}

static WalEnding
read_ending(const CtlLocal *local)
{
	CtlControl	control = ctl_control_read(local);

	return ctl_forked_wal_ending(ctl_local_data_file(local, "pg_wal"), &control);
}

void
ctl_standby_source_await(const CtlSetup *setup)
{
	PGconn	   *connection = ctl_superuser_connect(setup->local);
	CtlWait		wait = ctl_wait_begin(0);

	/* The operator waits for this line. */
	wait.quiet_us = 0;
	while (PQntuples(ctl_sql(connection, CTL_SQL(streaming_source), NULL)) > 0)
	{
		if (!ctl_wait_for(&wait, "the source of this standby to shut down"))
			ctl_fail("the source still streams to this standby", STREAMS_DETAIL, ctl_hint(HINT_STOP_SOURCE));
	}
	PQfinish(connection);
	if (!read_ending(setup->local).is_shutdown)
		ctl_fail("the stream to this standby has ended without a shutdown of its source",
				 "The source may still run, or have commits that this standby lacks.", ctl_hint(HINT_STOP_SOURCE));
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
