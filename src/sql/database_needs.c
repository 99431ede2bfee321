/*-------------------------------------------------------------------------
 *
 * database_needs.c
 *		Does this host have what the databases need?
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <locale.h>
#include <unistd.h>

#include "access/xact.h"
#include "clock.h"
#include "common/relpath.h"
#include "executor/spi.h"
#include "failover/data/tablespace_place.h"
#include "failover/slots/slot_plugins.h"
#include "failover/stream/conninfo.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "sql/database_needs.h"
#include "storage/dsm.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/wait_event.h"

/* Further findings of a database appear once these are remedied. */
#define VISIT_FINDINGS_MAX	16
#define VISIT_TEXT_SIZE		512
#define POLL_MS				20
#define SLOT_WAIT_NS		(5 * CLOCK_NS_PER_S)

/* Of the next two queries, as SPI counts them.  Only the first query has the last one. */
typedef enum LocaleColumn
{
	LOCALE_OBJECT = 1,
	LOCALE_COLLATE,
	LOCALE_CTYPE,
	LOCALE_RECORDED_VERSION,
	LOCALE_ACTUAL_VERSION,
	LOCALE_DATABASE				/* NULL: nobody can connect to it */
} LocaleColumn;

/* A limit of -2 marks a database that is half dropped. */
#define DATABASES_QUERY \
	"SELECT format('database \"%s\"', datname), datcollate, datctype, datcollversion," \
	" pg_database_collation_actual_version(oid), CASE WHEN datallowconn THEN oid END" \
	" FROM pg_database WHERE datconnlimit <> -2 ORDER BY datname"

/* initdb has imported all locales of its host, of which few are ever used. */
#define COLLATIONS_QUERY \
	"SELECT format('collation \"%s\" of database \"%s\"', collname, current_database())," \
	" collcollate, collctype, collversion, pg_collation_actual_version(oid) FROM pg_collation" \
	" WHERE collnamespace <> 'pg_catalog'::regnamespace OR oid IN" \
	" (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass) ORDER BY collname"

/* Since version 18, a function's library is looked for in all of dynamic_library_path. */
#if PG_VERSION_NUM >= 180000
#define FUNCTION_LIBRARY	"regexp_replace(probin, '^[$]libdir/([^/]*)$', E'\\\\1')"
#else
#define FUNCTION_LIBRARY	"probin"
#endif

#define LIBRARIES_QUERY \
	"SELECT " FUNCTION_LIBRARY ", current_database() FROM pg_proc WHERE probin <> ''" \
	" AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c')" \
	" UNION SELECT btrim(item, ' \"'), current_database() FROM pg_db_role_setting, unnest(setconfig) AS setting," \
	"  string_to_table(substring(setting FROM '^session_preload_libraries=(.*)'), ',') AS item" \
	" WHERE btrim(item, ' \"') <> '' AND" \
	"  setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY 1"

#define TABLESPACES_QUERY \
	"SELECT oid, spcname FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global') ORDER BY 2"

/* The backend reads it only after the worker has exited. */
typedef struct DatabaseVisit
{
	Oid			database;
	bool		is_complete;
	int			count;
	FindingCode codes[VISIT_FINDINGS_MAX];
	char		texts[VISIT_FINDINGS_MAX][VISIT_TEXT_SIZE];
} DatabaseVisit;

/* ----------
 * The checks
 * ----------
 */

static SPITupleTable *
select_rows(const char *query)
{
	if (SPI_execute(query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not execute \"%s\"", query);
	return SPI_tuptable;
}

static char *
field(const SPITupleTable *rows, uint64 row, int column)
{
	return SPI_getvalue(rows->vals[row], rows->tupdesc, column);
}

static bool
has_locale(int category_mask, const char *name)
{
	locale_t	locale = newlocale(category_mask, name != NULL ? name : "C", (locale_t) 0);

	if (locale == (locale_t) 0)
		return false;
	freelocale(locale);
	return true;
}

/* False: a locale is missing.  ICU lacks none, as it falls back to another, with another version. */
static bool
check_collation(Findings *findings, const SPITupleTable *rows, uint64 row)
{
	const char *object = field(rows, row, LOCALE_OBJECT);
	const char *collate = field(rows, row, LOCALE_COLLATE);
	const char *ctype = field(rows, row, LOCALE_CTYPE);
	const char *recorded = field(rows, row, LOCALE_RECORDED_VERSION);
	const char *actual = field(rows, row, LOCALE_ACTUAL_VERSION);
	const char *missing = !has_locale(LC_COLLATE_MASK, collate) ? collate : !has_locale(LC_CTYPE_MASK, ctype) ? ctype : NULL;

	if (missing != NULL)
		findings_add(findings, FINDING_LOCALE_MISSING, FINDING_NO_NODE,
					 psprintf("%s needs locale \"%s\", which is not installed", object, missing));
	else if (recorded != NULL && (actual == NULL || strcmp(recorded, actual) != 0))
		findings_add(findings, FINDING_COLLATION_VERSION, FINDING_NO_NODE,
					 psprintf("%s has collation version %s, but this host provides %s, so indexes may give wrong results",
							  object, recorded, actual != NULL ? actual : "none"));
	return missing == NULL;
}

static void
check_own_database(Findings *findings)
{
	const SPITupleTable *rows = select_rows(LIBRARIES_QUERY);

	for (uint64 row = 0; row < rows->numvals; row++)
	{
		if (!slot_plugins_is_installed(field(rows, row, 1)))
			findings_add(findings, FINDING_LIBRARY_MISSING, FINDING_NO_NODE,
						 psprintf("database \"%s\" needs library \"%s\", which is not installed",
								  field(rows, row, 2), field(rows, row, 1)));
	}
	rows = select_rows(COLLATIONS_QUERY);
	for (uint64 row = 0; row < rows->numvals; row++)
		(void) check_collation(findings, rows, row);
}

/* A tablespace in a stand-in works, and has a finding of its own (tablespace_place.h). */
static void
check_tablespaces(Findings *findings)
{
	const SPITupleTable *rows = select_rows(TABLESPACES_QUERY);

	for (uint64 row = 0; row < rows->numvals; row++)
	{
		const char *path = psprintf(TABLESPACE_LINKS "/%s/" TABLESPACE_VERSION_DIRECTORY, field(rows, row, 1));
		const char *name = field(rows, row, 2);

		if (access(path, R_OK | W_OK | X_OK) != 0)
			findings_add(findings, FINDING_TABLESPACE_UNUSABLE, FINDING_NO_NODE,
						 psprintf("directory \"%s\" of tablespace \"%s\" cannot be used: %m", path, name));
	}
}

/* Paths are refused, or the caller could find out which files exist. */
static void
check_plugins(Findings *findings, const char *plugins)
{
	if (strchr(plugins, '/') != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("names of output plugins must not contain directory separators")));
	for (char *rest = pstrdup(plugins); rest != NULL && rest[0] != '\0';)
	{
		SlotEntry	slot = {.database = MyDatabaseId};
		const char *problem;

		strlcpy(NameStr(slot.plugin), strsep(&rest, ","), NAMEDATALEN);
		if ((problem = slot_plugins_compare(&slot)) != NULL)
			findings_add(findings, FINDING_PLUGIN_MISSING, FINDING_NO_NODE,
						 psprintf("a logical replication slot of the primary would not work here, as %s", problem));
	}
}

/* ----------
 * The visit of a database
 * ----------
 */

void
pg_leader_visit_main(Datum main_arg)
{
	Findings	findings = {0};
	dsm_segment *segment;
	DatabaseVisit *visit;

	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	if ((segment = dsm_attach(DatumGetUInt32(main_arg))) == NULL)
		proc_exit(0);			/* the backend has given up */
	visit = dsm_segment_address(segment);

	for (const ConninfoItem *setting = conninfo_session_settings; setting->keyword != NULL; setting++)
		SetConfigOption(setting->keyword, setting->value, PGC_USERSET, PGC_S_OVERRIDE);
	BackgroundWorkerInitializeConnectionByOid(visit->database, InvalidOid, 0);
	StartTransactionCommand();
	SPI_connect();
	PushActiveSnapshot(GetTransactionSnapshot());
	check_own_database(&findings);

	visit->count = Min(findings.count, VISIT_FINDINGS_MAX);
	for (int i = 0; i < visit->count; i++)
	{
		visit->codes[i] = findings.items[i].code;
		strlcpy(visit->texts[i], findings.items[i].text, VISIT_TEXT_SIZE);
	}
	visit->is_complete = true;

	/* Monitoring would count a rollback. */
	PopActiveSnapshot();
	SPI_finish();
	CommitTransactionCommand();
	proc_exit(0);
}

/* False: the time is up. */
static bool
wait_briefly(uint64 deadline_ns)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	return clock_now_ns() < deadline_ns;
}

static void
end_worker(int code, Datum handle)
{
	TerminateBackgroundWorker((BackgroundWorkerHandle *) DatumGetPointer(handle));
}

/* Returns why no worker has run to its end, or NULL.  Without a slot, the time is up for all. */
static const char *
run_worker(dsm_segment *segment, uint64 *deadline_ns)
{
	BackgroundWorker worker = {
		.bgw_name = "pg_leader database check",
		.bgw_type = "pg_leader database check",
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_ConsistentState,
		.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "pg_leader",
		.bgw_function_name = "pg_leader_visit_main",
		.bgw_main_arg = UInt32GetDatum(dsm_segment_handle(segment)),
		.bgw_notify_pid = MyProcPid
	};
	BackgroundWorkerHandle *handle;
	uint64		slot_deadline_ns = clock_now_ns() + SLOT_WAIT_NS;
	pid_t		pid;

	/* Parallel queries may hold all slots for a while. */
	while (!RegisterDynamicBackgroundWorker(&worker, &handle))
	{
		if (!wait_briefly(Min(*deadline_ns, slot_deadline_ns)))
		{
			*deadline_ns = 0;
			return "no worker slot was free";
		}
	}
	PG_ENSURE_ERROR_CLEANUP(end_worker, PointerGetDatum(handle));
	{
		while (GetBackgroundWorkerPid(handle, &pid) != BGWH_STOPPED && wait_briefly(*deadline_ns))
			continue;
	}
	PG_END_ENSURE_ERROR_CLEANUP(end_worker, PointerGetDatum(handle));
	if (GetBackgroundWorkerPid(handle, &pid) == BGWH_STOPPED)
		return NULL;
	TerminateBackgroundWorker(handle);
	return "the time was up";
}

/* Returns why the database was not checked, or NULL.  One that was dropped meanwhile needs nothing. */
static const char *
visit_database(Findings *findings, Oid database, uint64 *deadline_ns)
{
	dsm_segment *segment = dsm_create(sizeof(DatabaseVisit), 0);
	DatabaseVisit *visit = memset(dsm_segment_address(segment), 0, sizeof(DatabaseVisit));
	const char *obstacle;

	visit->database = database;
	obstacle = clock_now_ns() < *deadline_ns ? run_worker(segment, deadline_ns) : "the time was up";
	if (obstacle == NULL && !visit->is_complete)
		obstacle = "the worker has failed";
	for (int i = 0; obstacle == NULL && i < visit->count; i++)
		findings_add(findings, visit->codes[i], FINDING_NO_NODE, pstrdup(visit->texts[i]));
	dsm_detach(segment);
	AcceptInvalidationMessages();
	return SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database)) ? obstacle : NULL;
}

void
database_needs_check(Findings *findings, const char *plugins, uint64 deadline_ns)
{
	const SPITupleTable *rows = select_rows(DATABASES_QUERY);
	Finding		unknown = finding_make(FINDING_NOT_CHECKED, FINDING_NO_NODE, NULL);
	int			missed = 0;

	check_plugins(findings, plugins);
	check_tablespaces(findings);
	for (uint64 row = 0; row < rows->numvals; row++)
	{
		const char *oid = field(rows, row, LOCALE_DATABASE);
		const char *obstacle;

		if (!check_collation(findings, rows, row) || oid == NULL)
			continue;
		if (atooid(oid) == MyDatabaseId)
			check_own_database(findings);
		else if ((obstacle = visit_database(findings, atooid(oid), &deadline_ns)) != NULL && missed++ == 0)
			unknown.text = psprintf("could not check the libraries and collations of %s, as %s",
									field(rows, row, LOCALE_OBJECT), obstacle);
	}
	if (missed > 1)
		unknown.text = psprintf("%s; %d databases in all were not checked", unknown.text, missed);
	unknown.check = finding_kinds[FINDING_LIBRARY_MISSING].check;
	unknown.remedy = "Allow more time, raise max_worker_processes, or see the server log.";
	if (missed > 0)
		findings_append(findings, unknown);
}
