/*-------------------------------------------------------------------------
 *
 * renewal_worker.c
 *		A background worker that renews autovacuum's statistics in one database.
 *
 * Autovacuum goes by three counters of each table, and a new primary has none of them:
 *
 * - Dead rows.  ANALYZE estimates them anew, and autovacuum then does the rest.
 * - Rows changed since the last ANALYZE.  After an ANALYZE, zero is the right number.
 * - Rows inserted since the last VACUUM.  No command restores this counter.  So the worker estimates it from
 *   the visibility map, and runs the VACUUM itself if autovacuum would.
 *
 * ANALYZE refuses TOAST tables, so they are vacuumed instead, which reads only the pages that have changed.
 * So are the system catalogs: most of them never change, and analyzing them would rewrite hundreds of rows
 * of pg_statistic in every database.  Partitioned and foreign tables are unknown to autovacuum, and unlogged
 * tables are empty after a promotion.  Tables and databases that were created after the promotion have all
 * of their counters.
 *
 * After a major upgrade, a table that lacks the planner's statistics is analyzed even if it is partitioned, or if
 * autovacuum is turned off for it.
 *
 * The worker takes one table at a time, with autovacuum's settings.  An error ends it, and the next worker
 * goes on behind that table.  It takes SharedState.lock only at its start and as it exits.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "common/relpath.h"
#include "executor/spi.h"
#include "failover/fit/database_worker.h"
#include "failover/vacuum/crash_count.h"
#include "failover/vacuum/renewal_worker.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "tcop/tcopprot.h"
#include "tcop/utility.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#define WORKER_TYPE		"pg_leader statistics renewal"

/*
 * A worker begins no further table after this time.  Others can then have its worker slot, and the next
 * worker gets the current settings.
 */
#define WORKER_TIME_NS	CLOCK_NS_PER_S

/*
 * The options of each VACUUM.  Truncation would take an exclusive lock, which also cancels queries on
 * standbys.  A TOAST table has a turn of its own.
 */
#define VACUUM_OPTIONS	"TRUNCATE false, PROCESS_TOAST false, PARALLEL 0" COMPAT_SKIP_DATABASE_STATS

/* A storage parameter of the table in TABLE_QUERY, and one that defaults to the setting of the same name. */
#define PARAMETER(name) \
	"(SELECT option_value FROM pg_options_to_table(options) WHERE option_name = '" name "')"
#define PARAMETER_OR_SETTING(name)	"coalesce(" PARAMETER(name) ", current_setting('" name "'))"

/*
 * Tells whether a row of a catalog was written after the promotion, whose first transaction ID is $3.  A frozen
 * row keeps its xmin, which after a wraparound can seem to lie in the future.
 */
#define IS_NEW_ROW	"age(xmin) BETWEEN 0 AND age($3)"

/*
 * Describes the first permanent table that has a higher OID than $1.  $2 is the time of the promotion.  A TOAST
 * table without storage parameters has those of its main table, as in autovacuum.
 *
 * A table is new if the rows of all of its system columns are.  Unlike its row in pg_class, they stay as they
 * are when the table is altered, truncated or rewritten.
 *
 * The inserted rows are taken to be those on the pages that are not all-visible.  Each dead row may explain
 * one such page, and is autovacuum's business, so a page is subtracted for each.
 */
#define TABLE_QUERY \
	"SELECT oid, relkind = 't', relpages," \
	" relkind <> 'p' AND coalesce(" PARAMETER("autovacuum_enabled") "::bool, true)," \
	" greatest(pg_stat_get_last_analyze_time(oid), pg_stat_get_last_autoanalyze_time(oid)) >= $2," \
	" greatest(pg_stat_get_last_vacuum_time(oid), pg_stat_get_last_autovacuum_time(oid)) >= $2," \
	" (relpages - relallvisible - pg_stat_get_dead_tuples(oid)) * greatest(reltuples, 0) / greatest(relpages, 1) >" \
	"  nullif(" PARAMETER_OR_SETTING("autovacuum_vacuum_insert_threshold") "::float8, -1) +" \
	"  " PARAMETER_OR_SETTING("autovacuum_vacuum_insert_scale_factor") "::float8 * greatest(reltuples, 0)," \
	" " PARAMETER_OR_SETTING("autovacuum_vacuum_cost_delay") "," \
	" " PARAMETER_OR_SETTING("autovacuum_vacuum_cost_limit") "," \
	" (SELECT bool_and(" IS_NEW_ROW ") FROM pg_attribute WHERE attrelid = next.oid AND attnum < 0)," \
	" relhassubclass, NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = next.oid) OR" \
	"  EXISTS (SELECT FROM pg_statistic_ext AS e WHERE stxrelid = next.oid AND" \
	"   NOT EXISTS (SELECT FROM pg_statistic_ext_data WHERE stxoid = e.oid))" \
	" FROM (SELECT oid, relkind, relpages, relallvisible, reltuples, relhassubclass, coalesce(reloptions," \
	"   (SELECT m.reloptions FROM pg_depend AS d JOIN pg_class AS m ON m.oid = d.refobjid" \
	"    WHERE c.relkind = 't' AND d.classid = c.tableoid AND d.objid = c.oid AND d.deptype = 'i')) AS options" \
	"  FROM pg_class AS c WHERE oid > $1 AND relkind IN ('r', 'm', 't', 'p') AND relpersistence = 'p'" \
	"  ORDER BY oid LIMIT 1) AS next"

/* Returns the name and the present number of pages of table $1, which has to be locked. */
#define SIZE_QUERY	"SELECT $1::regclass, pg_relation_size($1) / " CppAsString2(BLCKSZ)

/*
 * Returns the database that follows $1.  It leaves out template0, which never changes, and databases with a
 * datconnlimit of -2, which marks an interrupted DROP DATABASE.
 */
#define DATABASE_QUERY \
	"SELECT min(oid) FROM pg_database WHERE oid > $1 AND datname <> 'template0' AND datconnlimit <> -2"

/* Returns whether the row of database $1 was written after the promotion, and the database's tablespace. */
#define NEW_DATABASE_QUERY	"SELECT " IS_NEW_ROW ", dattablespace FROM pg_database WHERE oid = $1"

/* A row of TABLE_QUERY. */
typedef struct TableFacts
{
	Oid			oid;			/* InvalidOid: no table is left */
	bool		is_toast;
	long		recorded_pages;
	bool		is_enabled;		/* autovacuum may process the table */
	bool		is_analyzed;	/* since the promotion */
	bool		is_vacuumed;	/* since the promotion */
	bool		has_many_inserts;	/* enough for autovacuum to vacuum it */
	const char *cost_delay;
	const char *cost_limit;
	bool		is_new;			/* created after the promotion */
	bool		has_children;
	bool		lacks_statistics;	/* those of the planner */
} TableFacts;

/* The argument of a worker, in bgw_extra. */
typedef struct RenewalOrder
{
	RenewalPlace place;
	TimestampTz since;
	FullTransactionId first_xid;
	uint64		number;
	bool		is_upgraded;
} RenewalOrder;

static RenewalOrder order;
static RenewalReport report;

/* What belongs to one table, and has to outlast the transactions of its VACUUM. */
static MemoryContext table_memory;

/* The table that is being processed, in words for the server log, or NULL. */
static char *table_words = NULL;

/* ----------
 * Queries and commands
 * ----------
 */

static void
begin_transaction(void)
{
	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
}

/* Commits the current transaction.  VACUUM leaves a transaction that has no snapshot. */
static void
end_transaction(void)
{
	if (ActiveSnapshotSet())
		PopActiveSnapshot();
	CommitTransactionCommand();
}

/*
 * Runs a query with "oid" as $1, the time of the promotion as $2, and its first transaction ID as $3.  Stores the
 * first "count" columns of its first row in "values", with "" for a null, and for all columns if there is no row.
 * If the renewal has been put off for so long that the ID cannot be compared any more, $3 is null.
 */
static void
select_row(const char *query, Oid oid, const char **values, int count)
{
	Oid			types[] = {OIDOID, TIMESTAMPTZOID, XIDOID};
	Datum		arguments[] = {
		ObjectIdGetDatum(oid), TimestampTzGetDatum(order.since),
		TransactionIdGetDatum(XidFromFullTransactionId(order.first_xid))
	};
	const char *nulls = ReadNextFullTransactionId().value - order.first_xid.value > PG_INT32_MAX ? "  n" : NULL;

	SPI_connect();
	if (SPI_execute_with_args(query, lengthof(types), types, arguments, nulls, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not execute \"%s\"", query);
	for (int i = 0; i < count; i++)
	{
		const char *value = SPI_processed > 0 ?
		SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, i + 1) : NULL;

		values[i] = MemoryContextStrdup(table_memory, value != NULL ? value : "");
	}
	SPI_finish();
}

/* Returns the facts about the first table that has a higher OID than "after". */
static TableFacts
find_table(Oid after)
{
	const char *values[12];

	select_row(TABLE_QUERY, after, values, lengthof(values));
	return (TableFacts)
	{
		.oid = atooid(values[0]),
			.is_toast = values[1][0] == 't',
			.recorded_pages = strtol(values[2], NULL, 10),
			.is_enabled = values[3][0] == 't',
			.is_analyzed = values[4][0] == 't',
			.is_vacuumed = values[5][0] == 't',
			.has_many_inserts = values[6][0] == 't',
			.cost_delay = values[7],
			.cost_limit = values[8],
			.is_new = values[9][0] == 't',
			.has_children = values[10][0] == 't',
			.lacks_statistics = values[11][0] == 't'
	};
}

/*
 * Runs ANALYZE or VACUUM in the current transaction, with the cost-based delay that autovacuum would use for
 * the table.  SPI cannot be used, because VACUUM has to be a top-level command.
 */
static void
run_command(const char *command, const char *name, const TableFacts *table)
{
	PlannedStmt statement = {.type = T_PlannedStmt,.commandType = CMD_UTILITY};
	const char *text;
	const VacuumStmt *vacuum;

	/*
	 * VACUUM commits the transaction, and ProcessUtility() afterwards frees
	 * what it has allocated before.  So it must not run in the transaction's
	 * memory context.
	 */
	MemoryContextSwitchTo(table_memory);
	text = psprintf("%s %s", command, name);
	statement.utilityStmt = linitial_node(RawStmt, pg_parse_query(text))->stmt;

	/*
	 * From PostgreSQL 18 on, the command would also process the table's
	 * children, whatever their storage parameters say.  This has the effect
	 * of ONLY, which earlier versions do not accept.
	 */
	vacuum = castNode(VacuumStmt, statement.utilityStmt);
	linitial_node(VacuumRelation, vacuum->rels)->relation->inh = false;

	/* If autovacuum has no value of its own, NULL restores that of VACUUM. */
	SetConfigOption("vacuum_cost_delay", strtod(table->cost_delay, NULL) >= 0 ? table->cost_delay : NULL,
					PGC_USERSET, PGC_S_SESSION);
	SetConfigOption("vacuum_cost_limit", strtod(table->cost_limit, NULL) > 0 ? table->cost_limit : NULL,
					PGC_USERSET, PGC_S_SESSION);
	pgstat_report_activity(STATE_RUNNING, text);
	ProcessUtility(&statement, text, false, PROCESS_UTILITY_TOPLEVEL, NULL, NULL, CreateDestReceiver(DestNone), NULL);
}

/* ----------
 * Tables
 * ----------
 */

/* Returns whether a table is renewed by VACUUM rather than by ANALYZE: a TOAST table, or a system catalog. */
static bool
is_system_table(const TableFacts *table)
{
	return table->is_toast || table->oid < FirstNormalObjectId;
}

/* Returns whether autovacuum looks after a table, and may lack counters of it. */
static bool
has_lost_counters(const TableFacts *table)
{
	return table->is_enabled && !table->is_new;
}

/* Returns whether a major upgrade may have dropped the planner's statistics of a table. */
static bool
has_lost_statistics(const TableFacts *table)
{
	return order.is_upgraded && table->lacks_statistics && !table->is_new;
}

static bool
needs_analyze(const TableFacts *table)
{
	return (has_lost_counters(table) || has_lost_statistics(table)) && !table->is_analyzed && !is_system_table(table);
}

static bool
needs_vacuum(const TableFacts *table)
{
	return has_lost_counters(table) && !table->is_vacuumed && (is_system_table(table) || table->has_many_inserts);
}

/* Adds the table that is being processed to the context of a message. */
static void
describe_table(void *argument)
{
	if (table_words != NULL)
		errcontext("renewal of the statistics of %s", table_words);
}

/*
 * Locks a table without waiting, and analyzes or vacuums it in the current transaction.  Returns false if the
 * table is locked, empty or gone.
 */
static bool
process_table(const TableFacts *table, bool analyzes)
{
	bool		is_ours = ConditionalLockRelationOid(table->oid, ShareUpdateExclusiveLock);
	const char *values[2];
	MemoryContext previous;
	long		pages;

	select_row(is_ours ? SIZE_QUERY : "SELECT $1::regclass, 0", table->oid, values, lengthof(values));
	previous = MemoryContextSwitchTo(table_memory);
	table_words = psprintf("table %s in database \"%s\"", values[0], get_database_name(MyDatabaseId));
	MemoryContextSwitchTo(previous);
	if (!is_ours)
	{
		ereport(LOG,
				(errmsg("postponing the renewal of statistics because a lock is not available")));
		report.skipped_count++;
		return false;
	}
	pages = strtol(values[1], NULL, 10);
	if (pages == 0 && !(table->has_children && has_lost_statistics(table)))
		return false;

	/*
	 * A system catalog that has grown or shrunk is analyzed as well, for the
	 * sake of the planner.
	 */
	if (analyzes)
		run_command("ANALYZE", values[0], table);
	else if (is_system_table(table) && !table->is_toast && pages != table->recorded_pages)
		run_command("VACUUM (ANALYZE, " VACUUM_OPTIONS ")", values[0], table);
	else
		run_command("VACUUM (" VACUUM_OPTIONS ")", values[0], table);
	return true;
}

/* Postpones a table that is suspected of crashing the server, and warns of that. */
static void
postpone_suspect(Oid table)
{
	const char *name;

	select_row("SELECT $1::regclass", table, &name, 1);
	ereport(WARNING,
			(errmsg("not renewing the statistics of table %s in database \"%s\"",
					name, get_database_name(MyDatabaseId)),
			 errdetail("This server has crashed during each of the last attempts."),
			 errhint("Check the table for corruption, and then run VACUUM (ANALYZE) on it.")));
	report.skipped_count++;
}

/*
 * Renews the statistics of the next table, if it needs that.  Returns false if the database has no further
 * table.  What a table needs follows from the times of its last ANALYZE and VACUUM, so no work is repeated
 * that an earlier worker, autovacuum or a user has done since the promotion.
 */
static bool
renew_next_table(void)
{
	TableFacts	table;
	bool		is_renewed = false;
	bool		is_suspect;

	begin_transaction();
	table = find_table(report.done_through);
	report.table = table.oid;
	is_suspect = (needs_analyze(&table) || needs_vacuum(&table)) && !crash_count_begin(table.oid);
	if (is_suspect)
		postpone_suspect(table.oid);
	else if (!needs_analyze(&table))
		is_renewed = needs_vacuum(&table) && process_table(&table, false);
	else if (process_table(&table, true))
	{
		/* Only the ANALYZE has revealed how many rows were inserted. */
		is_renewed = true;
		end_transaction();
		begin_transaction();
		table = find_table(report.done_through);
		if (table.oid == report.table && needs_vacuum(&table))
			(void) process_table(&table, false);
	}
	end_transaction();
	table_words = NULL;
	MemoryContextReset(table_memory);
	if (!OidIsValid(report.table))
		return false;
	if (!is_suspect)
		crash_count_clear(report.table);
	report.done_through = report.table;
	report.table = InvalidOid;

	/*
	 * Each command counts its cost from zero, so small tables would never
	 * cause a delay.  Sleep once for each.
	 */
	if (is_renewed)
	{
		report.renewed_count++;
		pg_usleep((long) (1000 * strtod(GetConfigOption("vacuum_cost_delay", false, false), NULL)));
	}
	return true;
}

/* ----------
 * The worker
 * ----------
 */

/*
 * Enters this worker's process ID in shared memory.  Returns false instead if another worker has been ordered
 * meanwhile, as by a failover worker that has restarted.
 */
static bool
announce(void)
{
	bool		is_wanted;

	(void) lifecycle_lock();
	is_wanted = shared_state->renewal.worker_number == order.number;
	if (is_wanted)
		shared_state->renewal.worker_pid = MyProcPid;
	shared_state_unlock();
	return is_wanted;
}

/*
 * Copies this worker's report to shared memory as it exits, and removes its process ID from there.  It first
 * releases the lock on the database, which PostgreSQL does at an exit only if a transaction is aborted.
 */
static void
hand_over(void)
{
	LockReleaseSession(DEFAULT_LOCKMETHOD);
	crash_count_withdraw();
	(void) lifecycle_lock();
	if (shared_state->renewal.worker_number == order.number)
		shared_state->renewal.report = report;
	if (shared_state->renewal.worker_pid == MyProcPid)
		shared_state->renewal.worker_pid = 0;
	shared_state_unlock();
}

/*
 * Returns whether the worker's database was created after the promotion.  Its catalogs cannot show that, as they
 * are copies of the template's.  Its row in pg_database is new after any ALTER DATABASE, and the time of a file
 * may come from another host's clock, so both have to be new.
 */
static bool
is_new_database(void)
{
	const char *values[2];
	struct stat file;
	bool		is_new;

	begin_transaction();
	select_row(NEW_DATABASE_QUERY, MyDatabaseId, values, lengthof(values));
	is_new = values[0][0] == 't' &&
		stat(psprintf("%s/PG_VERSION", GetDatabasePath(MyDatabaseId, atooid(values[1]))), &file) == 0 &&
		time_t_to_timestamptz(file.st_mtim.tv_sec) + file.st_mtim.tv_nsec / 1000 > order.since;
	end_transaction();
	return is_new;
}

/* Overrides the settings that an autovacuum worker overrides, too. */
static void
adopt_settings_of_autovacuum(void)
{
	const char *memory = GetConfigOption("autovacuum_work_mem", false, false);

	if (strcmp(memory, "-1") != 0)
		SetConfigOption("maintenance_work_mem", pstrdup(memory), PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("synchronous_commit", "local", PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("stats_fetch_consistency", "none", PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("zero_damaged_pages", "off", PGC_SUSET, PGC_S_OVERRIDE);
}

/*
 * The main function of the background worker that renews autovacuum's statistics in one database, and then
 * finds the next database.  hand_over() publishes the result when the worker exits.
 */
void
pg_leader_renewal_main(Datum main_arg)
{
	static ErrorContextCallback context = {.callback = describe_table};
	uint64		end_ns = clock_now_ns() + WORKER_TIME_NS;
	const char *next_database;
	bool		has_work;

	memcpy(&order, MyBgworkerEntry->bgw_extra, sizeof(order));
	report.done_through = order.place.done_through;
	adopt_settings_of_autovacuum();
	database_worker_connect(order.place.seeks_next ? InvalidOid : order.place.database, order.place.entrance,
							hand_over);
	if (!announce())
		proc_exit(0);
	table_memory = AllocSetContextCreate(TopMemoryContext, "pg_leader renewal of a table", ALLOCSET_DEFAULT_SIZES);
	error_context_stack = &context;

	/*
	 * DROP DATABASE, and CREATE DATABASE with this one as its template, fail
	 * if another process stays connected.  With this lock they wait for it
	 * first, which the failover worker notices, and answers by ending this
	 * worker.  Sessions can still connect, as they take the same lock.
	 */
	begin_transaction();
	LockSharedObjectForSession(DatabaseRelationId, MyDatabaseId, 0, RowExclusiveLock);
	end_transaction();

	has_work = !order.place.seeks_next && !is_new_database();
	while (has_work && renew_next_table())
	{
		if (clock_now_ns() >= end_ns)
		{
			report.outcome = RENEWAL_TO_BE_CONTINUED;
			proc_exit(0);
		}
	}
	begin_transaction();
	select_row(DATABASE_QUERY, order.place.database, &next_database, 1);
	end_transaction();
	report.next_database = atooid(next_database);
	report.outcome = RENEWAL_DATABASE_DONE;
	proc_exit(0);
}

BackgroundWorkerHandle *
renewal_worker_start(RenewalPlace place)
{
	RenewalState *state = &shared_state->renewal;
	RenewalOrder next = {.place = place};

	(void) lifecycle_lock();
	next.since = state->since;
	next.first_xid = state->first_xid;
	next.is_upgraded = state->is_upgraded;
	next.number = ++state->worker_number;
	memset(&state->report, 0, sizeof(state->report));
	state->report.done_through = place.done_through;
	shared_state_unlock();
	return database_worker_start(WORKER_TYPE, "pg_leader_renewal_main", &next, sizeof(next));
}
