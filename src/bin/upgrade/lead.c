/*-------------------------------------------------------------------------
 *
 * lead.c
 *		The steps of the node that runs pg_upgrade: the primary, or a witness for its own database.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/lib/directory.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/upgrade/upgrade.h"
#include "common/string.h"

#define GRANT_QUERY \
"SELECT " CTL_IF_MAY_CALL("pg_leader_prepare_stop(boolean)", "pg_leader_prepare_stop(%s)", "NULL") \
" IS NULL AS may_stop"

/* Tells whether a standby has no more WAL left to replay than it can while pg_upgrade runs. */
#define REPLAY_QUERY \
"SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() <= 64 * 1024 * 1024 AS is_so"

/*
 * Finds a voter with other collations than the primary's.  It could win the first election of the new version, as
 * COLLATIONS_FILE is not carried over: the new programs may have another ICU, and then no node would be promoted.
 */
#define DIFFERING_QUERY \
"SELECT node_id FROM pg_leader_readiness WHERE take_over_reason LIKE '%other collations%' ORDER BY 1"

void
ctl_upgrade_rehearse(const Upgrade *upgrade)
{
	PGresult   *slots = ctl_upgrade_slots_list(upgrade->self->connection);

	ctl_say("rehearsing: pg_upgrade runs on a copy of the catalogs, while the server goes on");
	ctl_upgrade_shadow_running(upgrade);
	ctl_upgrade_convert(upgrade, slots);
	ctl_upgrade_compare_collations(upgrade);
	(void) ctl_upgrade_private_discard(upgrade);
}

/* Returns whether a member's server answers a query with true, in the column "is_so". */
static bool
answers_true(const UpgradeMember *member, const char *query)
{
	PGresult   *row = ctl_sql_try(member->connection, query, NULL);
	bool		is_so = ctl_sql_is(row, "is_so");

	PQclear(row);
	return is_so;
}

char *
ctl_upgrade_lead_obstacle(const Upgrade *upgrade)
{
	PGresult   *row = ctl_sql(upgrade->self->connection, "SELECT min_copies FROM pg_leader_status", NULL);
	int			min_copies = ctl_sql_integer(row, "min_copies");
	char	   *obstacle = NULL;

	PQclear(row);

	/* The extension has this view only from 0.5 on. */
	row = ctl_sql_try(upgrade->self->connection, DIFFERING_QUERY, NULL);
	if (PQntuples(row) > 0)
		obstacle = psprintf("node %d to have the primary's collations", ctl_sql_integer(row, "node_id"));
	PQclear(row);
	for (UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member->version == 0)
			continue;
		member->is_ready = member == upgrade->self || ctl_upgrade_is_greeted_by(upgrade, member);
		row = ctl_sql_try(member->connection, "SELECT current_setting('data_checksums')::bool AS is_so", NULL);
		if (!row)
			return psprintf("node %d to tell its setting of data_checksums", member->id);
		member->has_checksums = ctl_sql_is(row, "is_so");
		PQclear(row);
		member->is_lagging = member != upgrade->self && member->is_voter && !answers_true(member, REPLAY_QUERY);
	}
	return obstacle ? obstacle : ctl_upgrade_rules_obstacle(upgrade, min_copies);
}

/* Warns of what the upgrade leaves behind: nodes that are down, and physical slots. */
static void
warn_of_losses(const Upgrade *upgrade)
{
	PGresult   *slots = ctl_sql(upgrade->self->connection, "SELECT slot_name FROM pg_replication_slots"
								" WHERE slot_type = 'physical' AND NOT temporary", NULL);

	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member->version == 0 && !member->is_witness)
			pg_log_warning("node %d is down, and will be cloned when you run the command there", member->id);
	}
	for (int i = 0; i < PQntuples(slots); i++)
		pg_log_warning("physical slot \"%s\" is dropped, as its consumer cannot follow the new version",
					   PQgetvalue(slots, i, 0));
	PQclear(slots);
}

/* Fails if the archiver has not finished during the shutdown, since the old pg_wal will be removed. */
static void
verify_archived(const Upgrade *upgrade)
{
	const char *statuses = ctl_local_data_file(upgrade->local, "pg_wal/archive_status");

	for (char **name = ctl_directory_list(statuses); *name; name++)
	{
		if (pg_str_endswith(*name, ".ready"))
			ctl_fail(psprintf("file \"%.*s\" is not archived", (int) (strlen(*name) - strlen(".ready")), *name),
					 NULL, ctl_hint(HINT_REPAIR_ARCHIVE));
	}
}

/* Stops the server, makes the kit from its data, and prepares the new database from that. */
static void
convert_own_data(Upgrade *upgrade)
{
	UpgradeRecord *record = &upgrade->record;
	const CtlLocal *local = upgrade->local;
	bool		archives = !ctl_sql_equals(ctl_sql(upgrade->self->connection, "SHOW archive_mode", NULL),
										   "archive_mode", "off");
	const PGresult *slots;
	UpgradeRelations relations;
	UpgradeRelations unlogged;
	CtlControl	control;

	ctl_upgrade_stop_server(upgrade);
	control = ctl_upgrade_control(local);
	if (strcmp(control.state, "shut down") != 0)
		ctl_fail("the server has not stopped cleanly as the primary", NULL, ctl_hint(HINT_READ_LOG_AND_RETRY));
	record->system_identifier = control.system_identifier;
	record->checkpoint = ctl_control_checkpoint_text(&control);
	record->timeline = control.checkpoint_timeline;
	record->maker = upgrade->self->id;
	if (archives)
		verify_archived(upgrade);

	ctl_say("running pg_upgrade on a copy of the catalogs");
	ctl_upgrade_shadow_stopped(upgrade);
	slots = ctl_upgrade_slots_take(upgrade);
	ctl_upgrade_convert(upgrade, slots);
	unlogged = ctl_upgrade_kit_pack(upgrade);
	relations = ctl_upgrade_kit_unpack(upgrade);
	ctl_say("linking %zu tables and indexes", relations.count + unlogged.count);
	ctl_upgrade_link_relations(upgrade, &relations);
	ctl_upgrade_link_relations(upgrade, &unlogged);
	ctl_upgrade_exchange_begin(upgrade);
}

void
ctl_upgrade_lead(Upgrade *upgrade)
{
	PGconn	   *own = upgrade->self->connection;

	Assert(upgrade->self->is_primary && !upgrade->is_witness);
	warn_of_losses(upgrade);
	ctl_upgrade_read_catalogs(upgrade);
	ctl_upgrade_verify_primary(upgrade);

	/* This checkpoint shortens that of the shutdown. */
	(void) ctl_sql_try(own, "CHECKPOINT", NULL);
	if (!ctl_sql_is(ctl_sql(own, "SELECT paused FROM pg_leader_status", NULL), "paused"))
	{
		upgrade->record.resumes = true;
		upgrade->record.maker = upgrade->self->id;
		ctl_upgrade_record(upgrade, UPGRADE_PREPARING);
		(void) ctl_sql(own, "SELECT pg_leader_alter_cluster(paused => true)", NULL);
	}
	ctl_say("the cluster is paused, and accepts no writes from now on");
	convert_own_data(upgrade);
}

void
ctl_upgrade_lead_witness(Upgrade *upgrade)
{
	CtlWait		wait = ctl_upgrade_begin_wait();
	const char *is_first = "true";

	Assert(upgrade->is_witness && ctl_upgrade_primary(upgrade, NEW_VERSION));
	for (;;)
	{
		PGresult   *row = ctl_sql_try(upgrade->self->connection, psprintf(GRANT_QUERY, is_first), NULL);

		if (row && ctl_sql_is(row, "may_stop"))
			break;
		ctl_upgrade_wait(upgrade, &wait, "the cluster to be able to do without this witness",
						 ctl_hint(HINT_START_NODES_AND_RETRY));

		/*
		 * A survey can outlast the request, so it is made only after an
		 * error.
		 */
		is_first = row ? "false" : "true";
		if (!row)
			ctl_upgrade_survey(upgrade);
		PQclear(row);
	}
	convert_own_data(upgrade);
}
