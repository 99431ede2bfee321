/*-------------------------------------------------------------------------
 *
 * slots.c
 *		Carries the primary's logical replication slots over to the new version.
 *
 * The new version cannot decode the old WAL.  So a slot must be *drained*: its consumer has confirmed every
 * change.  It is then created again in the kit, before any write.  pg_upgrade would do the same from version 17
 * on, but its slots would not survive the change of timeline in convert.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/server/superuser.h"
#include "bin/upgrade/upgrade.h"

/* How long a connected consumer may take to confirm a position.  Many report only every ten seconds. */
#define DRAIN_LIMIT_US	INT64CONST(30000000)
#define DRAIN_LOOK_US	200000

#define SLOTS_QUERY \
"SELECT slot_name, plugin, database, two_phase, coalesce(to_jsonb(s) ->> 'failover', 'false') AS failover," \
" wal_status = 'lost' OR coalesce(to_jsonb(s) ->> 'conflicting', 'false')::boolean AS is_invalid" \
" FROM pg_replication_slots AS s WHERE slot_type = 'logical' AND NOT temporary ORDER BY 1"

#define COPY_NAME	"pg_leaderctl_upgrade"

PGresult *
ctl_upgrade_slots_list(PGconn *connection)
{
	PGresult   *slots = ctl_sql(connection, SLOTS_QUERY, NULL);

	for (int i = 0; i < PQntuples(slots); i++)
	{
		if (ctl_sql_value(slots, i, "is_invalid")[0] == 't')
			ctl_fail(psprintf("logical slot \"%s\" is invalid", ctl_sql_value(slots, i, "slot_name")),
					 "If it were created again, its consumer would not notice that it has missed changes.",
					 ctl_hint(HINT_DROP_IT));
	}
	return slots;
}

/*
 * Returns whether a slot has a change to send that was committed before the position "end".  The connection is
 * to the slot's database.  A temporary copy of the slot is decoded by test_decoding, because the slot's own
 * plugin may need options that only its consumer knows.
 */
static bool
has_unsent_changes(PGconn *connection, const char *name, const char *end)
{
	bool		has_any;

	if (ctl_sql_is(ctl_sql(connection, "SELECT confirmed_flush_lsn >= $2::pg_lsn AS is_there FROM pg_replication_slots"
						   " WHERE slot_name = $1", name, end, NULL), "is_there"))
		return false;
	(void) ctl_sql(connection, "SELECT set_config(name, 'test_decoding', false) FROM pg_settings"
				   " WHERE name = 'output_plugin_libraries'", NULL);
	(void) ctl_sql(connection, "SELECT pg_copy_logical_replication_slot($1, '" COPY_NAME "', true, 'test_decoding')",
				   name, NULL);
	has_any = PQntuples(ctl_sql(connection, "SELECT FROM pg_logical_slot_peek_binary_changes('" COPY_NAME "', $1, 1,"
								" 'skip-empty-xacts', 'on') LIMIT 1", end, NULL)) > 0;
	(void) ctl_sql(connection, "SELECT pg_drop_replication_slot('" COPY_NAME "')", NULL);
	return has_any;
}

/* Returns whether a slot's consumer is connected, but has not confirmed the position "end". */
static bool
is_consumer_behind(PGconn *connection, const char *name, const char *end)
{
	return PQntuples(ctl_sql(connection, "SELECT FROM pg_replication_slots WHERE slot_name = $1 AND active"
							 " AND confirmed_flush_lsn < $2::pg_lsn", name, end, NULL)) > 0;
}

static char *
current_position(PGconn *connection)
{
	return pg_strdup(ctl_sql_text(ctl_sql(connection, "SELECT pg_current_wal_flush_lsn() AS lsn", NULL), "lsn"));
}

static void
refuse_undrained(const char *name)
{
	ctl_fail(psprintf("logical slot \"%s\" is not drained", name),
			 "It has changes that its consumer has not confirmed, and that the new version could not send.",
			 ctl_hint(HINT_LET_CONSUMER_CATCH_UP));
}

void
ctl_upgrade_slots_await(const Upgrade *upgrade, const PGresult *slots)
{
	const char *end = current_position(upgrade->self->connection);
	CtlWait		wait = ctl_wait_begin(DRAIN_LIMIT_US);

	wait.interval_us = DRAIN_LOOK_US;
	for (int i = 0; i < PQntuples(slots); i++)
	{
		const char *name = ctl_sql_value(slots, i, "slot_name");
		const char *database = ctl_sql_value(slots, i, "database");
		char	   *error;
		PGconn	   *connection = ctl_superuser_try_connect(upgrade->local, database, &error);

		if (!connection)
			ctl_fail(psprintf("could not connect to database \"%s\"", database), error, NULL);
		wait.detail = psprintf("It is connected, but has not confirmed position %s.", end);
		while (is_consumer_behind(connection, name, end))
		{
			if (!ctl_wait_for(&wait, psprintf("the consumer of slot \"%s\" to catch up", name)))
				break;
		}
		if (has_unsent_changes(connection, name, end))
			refuse_undrained(name);
		PQfinish(connection);
	}
}

PGresult *
ctl_upgrade_slots_take(const Upgrade *upgrade)
{
	const CtlLocal *shadow = ctl_upgrade_private_server(upgrade, WORK_SHADOW);
	const char *directory = ctl_local_data_file(shadow, "pg_replslot");
	pid_t		postmaster;
	PGconn	   *connection;
	PGresult   *slots;

	if (!ctl_directory_list(directory)[0])
		return NULL;
	postmaster = ctl_upgrade_private_start(upgrade, shadow);
	connection = ctl_upgrade_private_connect(upgrade, "postgres");
	slots = ctl_upgrade_slots_list(connection);
	for (int i = 0; i < PQntuples(slots); i++)
	{
		PGconn	   *of_slot = ctl_upgrade_private_connect(upgrade, ctl_sql_value(slots, i, "database"));

		if (has_unsent_changes(of_slot, ctl_sql_value(slots, i, "slot_name"), current_position(connection)))
			refuse_undrained(ctl_sql_value(slots, i, "slot_name"));
		PQfinish(of_slot);
	}
	PQfinish(connection);
	ctl_upgrade_private_stop(upgrade, postmaster);
	ctl_file_remove(directory);
	ctl_upgrade_tree_make(directory);
	return slots;
}

void
ctl_upgrade_slots_create(const Upgrade *upgrade, const PGresult *slots)
{
	for (int i = 0; i < PQntuples(slots); i++)
	{
		PGconn	   *connection = ctl_upgrade_private_connect(upgrade, ctl_sql_value(slots, i, "database"));

		(void) ctl_sql(connection, psprintf("SELECT pg_create_logical_replication_slot($1, $2, false, $3%s)",
											ctl_sql_value(slots, i, "failover")[0] == 't' ? ", true" : ""),
					   ctl_sql_value(slots, i, "slot_name"), ctl_sql_value(slots, i, "plugin"),
					   ctl_sql_value(slots, i, "two_phase"), NULL);
		PQfinish(connection);
	}
}

/*
 * The former primary gets all slots.  Any other node gets those of which it had a copy, so that it can serve
 * their consumers if it is elected instead.
 */
void
ctl_upgrade_slots_select(const Upgrade *upgrade)
{
	const char *directory = ctl_upgrade_new_file(upgrade, "pg_replslot");

	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		const char *path = psprintf("pg_replslot/%s/" SLOT_LABEL_FILE, *name);
		const char *label = ctl_file_read(ctl_local_data_file(upgrade->local, path), NULL);

		if (label && strcmp(label, SLOT_COPY_LABEL) == 0)
			ctl_file_write(ctl_upgrade_new_file(upgrade, path), label);
		else if (upgrade->record.maker != upgrade->self->id)
			ctl_file_remove(ctl_path(directory, *name));
	}
}
