/*-------------------------------------------------------------------------
 *
 * catalog_visit.c
 *		A background worker that compares what one database's catalogs name with what this host has.
 *
 * Replication copies the catalogs, but not the locales, libraries and directories that they name.
 * Functions and collations can be read only from within their database, and a process can connect to
 * one database only.  So each database gets a worker of its own, whose run is called a *visit*.
 * Another worker reads the shared catalogs, and lists the databases.
 *
 * A worker reads only catalogs, loads no library, and logs nothing.  It takes SharedState.lock once,
 * as it exits.
 *
 * A worker that has to wait for a lock soon exits (database_worker.h), and a new worker tries again.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <locale.h>
#include <unistd.h>

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_db_role_setting.h"
#include "common/relpath.h"
#include "executor/spi.h"
#include "failover/files/tablespace_place.h"
#include "failover/fit/catalog_visit.h"
#include "failover/fit/fit_list.h"
#include "failover/slots/slot_plugins.h"
#include "internals/compat.h"
#include "internals/log_hook.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

#define WORKER_TYPE		"pg_leader database check"

/*
 * The columns of DATABASES_QUERY and COLLATIONS_QUERY, numbered from 1 as SPI does.  Only
 * DATABASES_QUERY has the last column.
 */
typedef enum LocaleColumn
{
	LOCALE_OBJECT = 1,
	LOCALE_COLLATE,
	LOCALE_CTYPE,
	LOCALE_RECORDED_VERSION,
	LOCALE_ACTUAL_VERSION,
	LOCALE_DATABASE				/* the database's OID, or null if the database
								 * is not to be visited */
} LocaleColumn;

/*
 * Lists the databases with their locales.  It leaves out those with a datconnlimit of -2, which marks
 * a database whose DROP DATABASE was interrupted.
 */
#define DATABASES_QUERY \
	"SELECT format('database \"%%s\"', datname), datcollate, datctype, datcollversion," \
	" pg_database_collation_actual_version(oid), CASE WHEN datallowconn AND (%s OR NOT datistemplate) THEN oid END" \
	" FROM pg_database WHERE datconnlimit <> -2 AND oid > '%u' ORDER BY oid"

/*
 * Lists the collations that users have created or that an object depends on.  The others are left out,
 * because initdb has imported all locales of its host, and few of them are ever used.  The collation
 * "unicode", which is built in since version 16, has no rows in pg_depend, so pg_index is searched for
 * it.  The conditions on OIDs, here and in LIBRARIES_QUERY, save reading most pages of the catalogs.
 */
#define USERS_OID	CppAsString2(FirstNormalObjectId)
#define COLLATIONS_QUERY \
	"SELECT format('collation \"%s\" of database \"%s\"', collname, current_database())," \
	" collcollate, collctype, collversion, pg_collation_actual_version(oid) FROM pg_collation" \
	" WHERE (oid >= " USERS_OID " AND collnamespace <> 'pg_catalog'::regnamespace) OR oid = ANY" \
	" (ARRAY(SELECT DISTINCT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass" \
	"  UNION ALL SELECT oid FROM pg_collation AS c WHERE collname = 'unicode' AND CASE" \
	"  WHEN collversion <> pg_collation_actual_version(oid)" \
	"  THEN EXISTS (SELECT FROM pg_index WHERE c.oid = ANY (indcollation)) END)) ORDER BY collname"

/*
 * Lists the libraries that C functions and per-role or per-database values of
 * session_preload_libraries name.  The functions that initdb has created are the same in all
 * databases, so they are read only in the database "postgres".
 */
#define LIBRARIES_QUERY \
	"SELECT " COMPAT_FUNCTION_LIBRARY ", current_database() FROM pg_proc WHERE probin <> ''" \
	" AND oid >= CASE current_database() WHEN 'postgres' THEN 0 ELSE " USERS_OID " END::oid" \
	" AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c')" \
	" UNION SELECT btrim(item, ' \"'), current_database() FROM pg_db_role_setting, unnest(setconfig) AS setting," \
	"  string_to_table(substring(setting FROM '^session_preload_libraries=(.*)'), ',') AS item" \
	" WHERE btrim(item, ' \"') <> '' AND" \
	"  setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY 1"

#define TABLESPACES_QUERY \
	"SELECT oid, spcname FROM pg_tablespace WHERE spcname NOT IN ('pg_default', 'pg_global') ORDER BY 2"

/* The argument of a worker, in bgw_extra.  "number" identifies the visit; see hand_over(). */
typedef struct VisitOrder
{
	VisitPlan	plan;
	uint64		number;
} VisitOrder;

static VisitOrder order;
static FitVisit visit;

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

/*
 * Checks the locales and the collation version in one row of DATABASES_QUERY or COLLATIONS_QUERY, and
 * records a finding if this host lacks a locale or has another version.  Returns false if a locale is
 * missing.  An ICU locale is never missing: ICU falls back to another locale, which shows as another
 * version.
 */
static bool
check_collation(const SPITupleTable *rows, uint64 row)
{
	const char *object = field(rows, row, LOCALE_OBJECT);
	const char *collate = field(rows, row, LOCALE_COLLATE);
	const char *ctype = field(rows, row, LOCALE_CTYPE);
	const char *recorded = field(rows, row, LOCALE_RECORDED_VERSION);
	const char *actual = field(rows, row, LOCALE_ACTUAL_VERSION);
	const char *missing = !has_locale(LC_COLLATE_MASK, collate) ? collate :
	!has_locale(LC_CTYPE_MASK, ctype) ? ctype : NULL;

	if (missing != NULL)
		fit_list_add(&visit.found, FINDING_LOCALE_MISSING, missing,
					 psprintf("%s needs locale \"%s\", which is not installed", object, missing));
	else if (recorded != NULL && (actual == NULL || strcmp(recorded, actual) != 0))
		fit_list_add(&visit.found, FINDING_COLLATION_VERSION, recorded,
					 psprintf("%s has collation version %s, but this host provides %s,"
							  " so indexes may give wrong results",
							  object, recorded, actual != NULL ? actual : "none"));
	return missing == NULL;
}

/* Records the libraries and collations that the current database needs and this host lacks. */
static void
check_database(void)
{
	const SPITupleTable *rows = select_rows(LIBRARIES_QUERY);

	for (uint64 row = 0; row < rows->numvals; row++)
	{
		const char *library = field(rows, row, 1);

		if (!slot_plugins_is_installed(library))
			fit_list_add(&visit.found, FINDING_LIBRARY_MISSING, library,
						 psprintf("database \"%s\" needs library \"%s\", which is not installed",
								  field(rows, row, 2), library));
	}
	rows = select_rows(COLLATIONS_QUERY);
	for (uint64 row = 0; row < rows->numvals; row++)
		(void) check_collation(rows, row);
}

/*
 * Records a finding for each tablespace whose directory cannot be accessed.  A tablespace that this
 * host keeps in a substitute folder of the data directory passes this check, and is reported elsewhere
 * (tablespace_place.h).
 */
static void
check_tablespaces(void)
{
	const SPITupleTable *rows = select_rows(TABLESPACES_QUERY);

	for (uint64 row = 0; row < rows->numvals; row++)
	{
		const char *path = psprintf(TABLESPACE_LINKS "/%s/" TABLESPACE_VERSION_DIRECTORY, field(rows, row, 1));
		const char *name = field(rows, row, 2);

		if (access(path, R_OK | W_OK | X_OK) != 0)
			fit_list_add(&visit.found, FINDING_TABLESPACE_UNUSABLE, name,
						 psprintf("directory \"%s\" of tablespace \"%s\" cannot be used: %m", path, name));
	}
}

/*
 * Checks the locales of the databases and the tablespaces' directories, and lists the databases whose
 * own catalogs are to be checked in visit.databases.  If that list fills up, a later worker continues
 * after its last OID; the tablespaces are checked only by the first worker.
 */
static void
check_shared_catalogs(VisitPlan plan)
{
	const char *query = psprintf(DATABASES_QUERY, plan.lists_templates ? "true" : "false", plan.after);
	const SPITupleTable *rows = select_rows(query);

	for (uint64 row = 0; row < rows->numvals && visit.database_count < FIT_DATABASES_MAX; row++)
	{
		if (check_collation(rows, row) && field(rows, row, LOCALE_DATABASE) != NULL)
			visit.databases[visit.database_count++] = atooid(field(rows, row, LOCALE_DATABASE));
	}
	if (!OidIsValid(plan.after))
		check_tablespaces();
}

/* ----------
 * The worker
 * ----------
 */

/*
 * Maps the SQLSTATE of an error in this worker to the outcome of its check of a database, the "visit".
 *
 * Connecting to a database that is being dropped raises "object not in prerequisite state".
 * "Undefined object" is raised if an object is dropped while a query asks for its collation version.
 * Neither is a fault of this host.
 */
static VisitOutcome
classify_error(int code)
{
	int			class = ERRCODE_TO_CATEGORY(code);

	if (!OidIsValid(MyDatabaseId) &&
		(code == ERRCODE_UNDEFINED_DATABASE || code == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE))
		return VISIT_NO_DATABASE;
	if (code == ERRCODE_LOCK_NOT_AVAILABLE)
		return VISIT_LOCKED_OUT;
	if (class == ERRCODE_INSUFFICIENT_RESOURCES || class == ERRCODE_OPERATOR_INTERVENTION ||
		class == ERRCODE_TRANSACTION_ROLLBACK || class == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE ||
		code == ERRCODE_UNDEFINED_OBJECT)
		return VISIT_DISTURBED;

	/*
	 * If pg_db_role_setting is locked, the error came from applying a
	 * database's or role's settings.  A user has chosen those, and they make
	 * the database unusable on all hosts alike, so the database is skipped.
	 */
	if (IsTransactionState() && compat_holds_shared_catalog(DbRoleSettingRelationId, AccessShareLock))
		return VISIT_NO_DATABASE;
	return VISIT_FAILED;
}

/*
 * The log hook of the worker that checks a database's catalogs: records the first error as the outcome
 * of that check, and keeps all messages but a PANIC out of the server log.  The error is reported in
 * the node's status instead.  In the log it would be repeated with each periodic check, as would the
 * plans and audit lines that other extensions write.
 */
static void
take_error(ErrorData *error)
{
	error->output_to_server = error->elevel == PANIC;
	if (error->elevel < ERROR || visit.outcome != VISIT_UNFINISHED)
		return;
	visit.outcome = classify_error(error->sqlerrcode);
	strlcpy(visit.error, error->message != NULL ? error->message : "", sizeof(visit.error));
}

/*
 * Copies the result of this worker's check of a database to shared memory as the worker exits, unless
 * the worker for a later check has been started.  It runs after the transaction has ended, so the
 * worker holds no other lock when it takes SharedState.lock.
 */
static void
hand_over(void)
{
	(void) lifecycle_lock();
	if (shared_state->fit.visit_number == order.number)
		shared_state->fit.visit = visit;
	shared_state_unlock();
}

/*
 * The main function of the background worker that checks whether this host has what one database's
 * catalogs, or the shared catalogs, name.  hand_over() publishes the result when the worker exits.
 */
void
pg_leader_visit_main(Datum main_arg)
{
	memcpy(&order, MyBgworkerEntry->bgw_extra, sizeof(order));
	SetConfigOption("log_min_messages", "error", PGC_SUSET, PGC_S_OVERRIDE);
	SetConfigOption("track_counts", "off", PGC_SUSET, PGC_S_OVERRIDE);
	(void) log_hook_replace(take_error);
	database_worker_connect(order.plan.database, order.plan.entrance, hand_over);

	StartTransactionCommand();
	SPI_connect();
	PushActiveSnapshot(GetTransactionSnapshot());
	visit.oldest_unseen = GetActiveSnapshot()->xmin;
	if (OidIsValid(order.plan.database))
		check_database();
	else
		check_shared_catalogs(order.plan);
	PopActiveSnapshot();
	SPI_finish();
	CommitTransactionCommand();
	visit.outcome = VISIT_DONE;
	proc_exit(0);
}

BackgroundWorkerHandle *
catalog_visit_start(VisitPlan plan)
{
	VisitOrder	next = {.plan = plan};

	(void) lifecycle_lock();
	next.number = ++shared_state->fit.visit_number;
	shared_state->fit.visit.outcome = VISIT_UNFINISHED;
	shared_state_unlock();
	return database_worker_start(WORKER_TYPE, "pg_leader_visit_main", &next, sizeof(next));
}
