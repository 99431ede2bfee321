/*-------------------------------------------------------------------------
 *
 * sql_config_view.c
 *		The functions that show the shared configuration, to the nodes that fetch it and to users.
 *
 * They run in any backend, and change no configuration.  failover/shared_config/config_sync.c explains the
 * design.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "common/hba_sharing.h"
#include "failover/guard/setting_status.h"
#include "failover/shared_config/config_rules.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "sql/sql_config.h"
#include "sql/sql_config_store.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

PG_FUNCTION_INFO_V1(pg_leader_fetch_config);
PG_FUNCTION_INFO_V1(pg_leader_get_config);
PG_FUNCTION_INFO_V1(pg_leader_get_proposal);

/* Adds a text column.  Unlike sql_row_add_text(), this keeps an empty string distinct from NULL. */
static void
add_text(SqlRow *row, const char *text)
{
	if (text != NULL)
		sql_row_add_datum(row, CStringGetTextDatum(text));
	else
		sql_row_add_null(row);
}

/* ----------
 * What the nodes fetch
 * ----------
 */

/*
 * SQL function by which the nodes fetch the stored shared configuration, with the version that this
 * server has last applied or refused.  If the database has lost it, as by the restore of a dump, the
 * result has version 0, which no node applies, and what is still in force by this node's files.
 */
Datum
pg_leader_fetch_config(PG_FUNCTION_ARGS)
{
	StoredConfig stored = sql_config_store_load();
	SqlRow		row;

	if (stored.config.version == 0 && config_files_version(config_store_read(SHARED_CONFIG_FILE)) != 0)
		sql_config_adopt_files(&stored.config);
	sql_row_begin(fcinfo, &row);
	sql_row_add_count(&row, stored.config.version);
	add_text(&row, stored.config.settings);
	add_text(&row, stored.config.hba);
	sql_row_add_datum(&row, BoolGetDatum(sql_config_may_undo(&stored)));
	add_text(&row, stored.refusal);
	if (stored.config.version != 0)
		sql_row_add_timestamp(&row, stored.changed_at);
	else
		sql_row_add_null(&row);
	sql_row_add_count(&row, shared_state != NULL ? lifecycle_read().config_version : 0);
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/*
 * SQL function that returns the current version of the cluster-wide configuration, the time left to
 * confirm it if it is a proposal (a change that expires unless it is confirmed), and whether this
 * node still treats it as unconfirmed.
 */
Datum
pg_leader_get_proposal(PG_FUNCTION_ARGS)
{
	StoredConfig stored = sql_config_store_load();
	int64		left_us = stored.changed_at + stored.lifetime_us - GetCurrentTimestamp();
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	sql_row_add_count(&row, stored.config.version);
	if (stored.lifetime_us != 0)
		sql_row_add_interval_ns(&row, Max(left_us, 0) * CLOCK_NS_PER_US);
	else
		sql_row_add_null(&row);

	/*
	 * The warning about an unconfirmed change disappears a moment after this
	 * node has made its new configuration files final.  Test both, so that a
	 * command that waits for this column does not see the warning afterwards.
	 */
	sql_row_add_datum(&row, BoolGetDatum(config_store_is_on_probation() ||
										 failover_note_read(NOTE_PROPOSAL).sentence[0] != '\0'));
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/* ----------
 * pg_leader_config
 * ----------
 */

static void
add_row(SqlRow *row, const char *name, const char *value, const char *state, const char *detail)
{
	add_text(row, name);
	add_text(row, value != NULL ? pg_any_to_server(value, (int) strlen(value), PG_UTF8) : NULL);
	add_text(row, state);
	sql_row_add_foreign_text(row, detail);
	sql_row_put(row);
}

/*
 * Adds the row for a shared setting that this node's files do not have as stored.  Its state is
 * "refused" if this node has posted in shared memory why it refuses the configuration, and
 * otherwise "waiting".
 */
static void
add_missing(SqlRow *row, const char *name, const char *value)
{
	StoredNote	note = failover_note_read(NOTE_SHARED_CONFIG);
	bool		has_detail = strlen(note.sentence) > note.text_length + strlen(NOTE_SEPARATOR);

	add_row(row, name, value, has_detail && note.code == FINDING_CONFIG_REFUSED ? CONFIG_REFUSED : CONFIG_WAITING,
			has_detail ? note.sentence + note.text_length + strlen(NOTE_SEPARATOR) : "");
}

/*
 * Adds a row for each setting of the stored configuration "wanted", with its state on this node,
 * whose files have "present".
 */
static void
add_settings(SqlRow *row, const char *wanted, const char *present)
{
	ListCell   *cell;

	foreach(cell, config_files_parse(wanted))
	{
		const SharedSetting *setting = lfirst(cell);
		const char *own = config_files_get(present, setting->name);
		const char *source;

		if (own == NULL || strcmp(own, setting->value) != 0)
			add_missing(row, setting->name, setting->value);
		else if ((source = setting_status_find_override(setting->name, setting->value)) != NULL)
			add_row(row, setting->name, setting->value, CONFIG_OVERRIDDEN, source);
		else
			add_row(row, setting->name, setting->value,
					setting_status_awaits_restart(setting->name) ? CONFIG_PENDING_RESTART : CONFIG_APPLIED, "");
	}
}

/*
 * Adds rows for the settings that are not in the stored configuration, but that this node's file of
 * cluster-wide settings still has, or that await a restart.  The reset of a setting is a change
 * too, and is not complete until the old value is gone.
 */
static void
add_other_settings(SqlRow *row, const char *wanted, const char *present)
{
	ListCell   *cell;

	foreach(cell, config_files_parse(present))
	{
		const SharedSetting *setting = lfirst(cell);

		if (config_files_get(wanted, setting->name) == NULL)
			add_missing(row, setting->name, NULL);
	}
	foreach(cell, setting_status_list_pending())
	{
		const char *name = lfirst(cell);

		if (config_files_get(wanted, name) == NULL && config_files_get(present, name) == NULL)
			add_row(row, name, NULL, CONFIG_PENDING_RESTART, "");
	}
}

/*
 * The function behind the view pg_leader_config, which shows how far this node has applied each
 * shared setting.
 */
Datum
pg_leader_get_config(PG_FUNCTION_ARGS)
{
	StoredConfig stored = sql_config_store_load();
	ConfigFiles wanted;
	ConfigFiles present;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);

	/*
	 * Record in shared memory that the cluster has a shared configuration.  A
	 * node that has never managed to fetch it would otherwise not know that
	 * its failures to do so matter.
	 */
	if (stored.config.version != 0 && !lifecycle_read().has_shared_config)
		LIFECYCLE_SET(has_shared_config, true);
	wanted = sql_config_files_of(&stored.config);
	present = config_files_read();

	/*
	 * Show the configuration in this node's files if the database has none,
	 * or on a standby an older one.  A standby's replay may be behind its
	 * files, and only database "postgres" has the configuration.
	 */
	if (stored.config.version == 0 ||
		(RecoveryInProgress() && config_files_version(present.settings) > stored.config.version))
		wanted = present;
	add_settings(&row, wanted.settings, present.settings);
	add_other_settings(&row, wanted.settings, present.settings);
	if (strcmp(wanted.hba, present.hba) != 0)
		add_missing(&row, SHARED_HBA_NAME, NULL);
	else if (config_rules_has_own(present.hba))
		add_row(&row, SHARED_HBA_NAME, NULL, CONFIG_OVERRIDDEN, "by rules of this node that come first");
	else if (hba_sharing_split(present.hba).has_pair)
		add_row(&row, SHARED_HBA_NAME, NULL, CONFIG_APPLIED, "");
	return (Datum) 0;
}
