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
#include "bin/node/forked_wal.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"

#define STREAMS_DETAIL	"A new cluster would be a second primary, and would lack all later commits."

/*
 * A walreceiver goes on "streaming" for wal_receiver_timeout after its source's host is lost, so the source has to
 * answer too.
 */
void
ctl_standby_source_check(const CtlSetup *setup, PGconn *connection)
{
	const PGresult *source = connection ? ctl_sql(connection, CTL_SQL(streaming_source), NULL) : NULL;
	SimpleStringList servers = {0};
	LoginFailure ping;
	const char *message;

	if (PQntuples(source) == 0)
		return;
	simple_string_list_append(&servers,
							  ctl_address_join(ctl_sql_text(source, "host"), ctl_sql_integer(source, "port")));
	ping = *ctl_former_servers_ping(&servers, ctl_roster_default_limit_us());
	if (!CTL_ROSTER_RUNS(ping))
		return;
	message = psprintf("server %s still streams to this standby", servers.head->val);
	if (setup->is_recover && !setup->ctl->dry_run)
		ctl_fail(message, STREAMS_DETAIL, ctl_hint(HINT_STOP_SOURCE));
	pg_log_warning("%s", message);
	pg_log_warning_detail(STREAMS_DETAIL);
}

void
ctl_standby_source_say_loss(const CtlLocal *local)
{
	CtlControl	control = ctl_control_read(local);
	WalEnding	ending = ctl_forked_wal_ending(ctl_local_data_file(local, "pg_wal"), &control);
	time_t		last = ending.last_transaction_us / US_PER_S;
	struct tm	parts;
	char		stamp[64];

	if (ending.is_shutdown)
		ctl_say("the WAL of this standby ends with the shutdown of its source, "
				"so no commit is lost unless there has been a primary since");
	else if (last != 0 && strftime(stamp, sizeof(stamp), "%Y-%m-%d %H:%M:%S+00", gmtime_r(&last, &parts)) > 0)
		ctl_say("the WAL of this standby does not end with a shutdown, so commits after %s may be lost", stamp);
	else
		ctl_say("the WAL of this standby does not end with a shutdown, so the latest commits may be lost");
}
