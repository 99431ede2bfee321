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
 * What a visit finds is *ranked*, so that it counts in the node's misfit, only if an administrator has made it
 * necessary.  Any other role could otherwise choose the next primary, or hide a real fault behind invented ones:
 * it takes no privilege to create a collation with any version.  So what those roles have made is only reported.
 * The comment of each query says which of its rows are ranked.  Those come first, so that a visit which runs out
 * of time has seen them.
 *
 * Whether collations differ from the last primary's is another matter (collations.c).  There the use by any role
 * counts, since no role can invent a difference between the hosts' libraries, and its indexes are at stake too.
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
#include "failover/fit/collations.h"
#include "failover/fit/fit_list.h"
#include "failover/slots/slot_plugins.h"
#include "internals/compat.h"
#include "internals/log_hook.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#define WORKER_TYPE		"pg_leader database check"

/*
 * The columns of DATABASES_QUERY and COLLATIONS_QUERY, numbered from 1 as SPI does.  Only
 * DATABASES_QUERY has the last column.
 */
typedef enum LocaleColumn
{
	LOCALE_OID = 1,
	LOCALE_OBJECT,
	LOCALE_COLLATE,
	LOCALE_CTYPE,
	LOCALE_RECORDED_VERSION,
	LOCALE_PROVIDER,
	LOCALE_IS_RANKED,
	LOCALE_IS_VERSION_RANKED,
	LOCALE_IS_VISITED
} LocaleColumn;

#define USERS_OID			CppAsString2(FirstNormalObjectId)
#define IS_SUPERUSER(role)	"(" role " IN (SELECT oid FROM pg_authid WHERE rolsuper))"

/*
 * Tells whether an object belongs to an extension that an ordinary role has installed.  The objects of such a
 * trusted extension are owned by a superuser nevertheless.
 */
#define IS_OF_USERS_EXTENSION(class, object) \
	"EXISTS (SELECT FROM pg_depend AS member JOIN pg_extension AS e ON e.oid = member.refobjid" \
	" WHERE member.classid = " class " AND member.objid = " object " AND member.deptype = 'e'" \
	" AND NOT " IS_SUPERUSER("e.extowner") ")"

/*
 * Lists the databases with their locales.  It leaves out those with a datconnlimit of -2, which marks
 * a database whose DROP DATABASE was interrupted.
 *
 * A database is ranked unless an ordinary role with CREATEDB could have created it, with any locale and version.
 * Any owner can refresh the version.  So the version in an ordinary role's database is ranked only if no
 * superuser's database has recorded one of the same provider.
 *
 * An owner can also make a database a template, or close it.  So only a superuser's database is spared the visit
 * for those reasons.
 */
#define DATABASES_QUERY \
	"SELECT oid, format('database \"%%s\"', datname), datcollate, datctype, datcollversion, datlocprovider," \
	" is_ranked, is_superusers OR (is_ranked AND datlocprovider NOT IN" \
	"  (SELECT datlocprovider FROM pg_database WHERE datcollversion IS NOT NULL AND " IS_SUPERUSER("datdba") "))," \
	" NOT is_superusers OR (datallowconn AND (%s OR NOT datistemplate))" \
	" FROM pg_database, LATERAL (SELECT " IS_SUPERUSER("datdba") ") AS owner (is_superusers)," \
	" LATERAL (SELECT is_superusers OR NOT EXISTS (SELECT FROM pg_authid AS r" \
	"  WHERE rolcreatedb AND NOT rolsuper AND pg_has_role(r.oid, datdba, 'MEMBER'))) AS creator (is_ranked)" \
	" WHERE datconnlimit <> -2 AND oid > '%u' ORDER BY oid"

/*
 * Lists the objects that use a collation.  The collation "unicode", which is built in since version 16, has no
 * rows in pg_depend, so pg_index is searched for it if its version differs, or if the SQL condition "always" holds.
 */
#define COLLATION_USES(always) \
	"WITH outdated AS MATERIALIZED (SELECT oid FROM pg_collation WHERE collname = 'unicode' AND" \
	"  CASE WHEN oid < " USERS_OID " THEN " always " OR collversion <> pg_collation_actual_version(oid) END)" \
	" SELECT refobjid, classid, objid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass" \
	" UNION ALL SELECT (TABLE outdated), 'pg_class'::regclass, indexrelid FROM pg_index" \
	" WHERE EXISTS (TABLE outdated) AND (TABLE outdated) = ANY (indcollation)"

/* The owner of the object in a row of COLLATION_USES.  It is null for the rarer kinds, such as triggers. */
#define OWNER_OF_USE \
	"CASE u.classid WHEN 'pg_type'::regclass THEN (SELECT typowner FROM pg_type WHERE oid = u.objid)" \
	" WHEN 'pg_proc'::regclass THEN (SELECT proowner FROM pg_proc WHERE oid = u.objid)" \
	" ELSE (SELECT relowner FROM pg_class WHERE oid = CASE u.classid WHEN 'pg_class'::regclass THEN u.objid" \
	"  WHEN 'pg_rewrite'::regclass THEN (SELECT ev_class FROM pg_rewrite WHERE oid = u.objid)" \
	"  WHEN 'pg_constraint'::regclass THEN (SELECT conrelid FROM pg_constraint WHERE oid = u.objid) END) END"

/*
 * Lists the collations that an object uses or that a superuser has created.  The others are left out,
 * because initdb has imported all locales of its host, and few of them are ever used.
 *
 * A collation that a superuser has created is ranked whether it is used or not, as any role can begin or cease to
 * use it.  One in pg_catalog is ranked if a superuser's object uses it.  The conditions on OIDs, here and in
 * LIBRARIES_QUERY, save reading most pages of the catalogs.
 */
#define COLLATIONS_QUERY(always) \
	"WITH uses AS (" COLLATION_USES(always) ")" \
	" SELECT oid, format('collation \"%s\" of database \"%s\"', collname, current_database())," \
	" collcollate, collctype, collversion, collprovider, is_ranked, is_ranked FROM (SELECT *," \
	"  CASE WHEN collnamespace <> 'pg_catalog'::regnamespace" \
	"  THEN " IS_SUPERUSER("collowner") " AND NOT " IS_OF_USERS_EXTENSION("c.tableoid", "c.oid") \
	"  ELSE oid IN (SELECT refobjid FROM uses AS u" \
	"   WHERE " IS_SUPERUSER(OWNER_OF_USE) " AND NOT " IS_OF_USERS_EXTENSION("u.classid", "u.objid") ")" \
	"  END AS is_ranked" \
	"  FROM pg_collation AS c WHERE (oid >= " USERS_OID " AND collnamespace <> 'pg_catalog'::regnamespace)" \
	"  OR oid = ANY (ARRAY(SELECT DISTINCT refobjid FROM uses)) OFFSET 0) AS candidate" \
	" WHERE is_ranked OR oid IN (SELECT refobjid FROM uses) ORDER BY is_ranked DESC, collname"

/*
 * Lists the libraries that C functions and per-role or per-database values of session_preload_libraries name.
 * They are ranked, unless only the extensions of ordinary roles need them.
 *
 * The functions that initdb has created are the same in all databases, so they are read only in the database
 * "postgres".  Any role can store settings of any length and encoding, so the wanted ones are selected by
 * comparing bytes, which cannot fail.
 */
#define LIBRARIES_QUERY \
	"SELECT library, current_database(), bool_or(is_ranked) FROM" \
	" (SELECT " COMPAT_FUNCTION_LIBRARY ", NOT " IS_OF_USERS_EXTENSION("p.tableoid", "p.oid") \
	"  FROM pg_proc AS p WHERE probin <> ''" \
	"  AND oid >= CASE current_database() WHEN 'postgres' THEN 0 ELSE " USERS_OID " END::oid" \
	"  AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c')" \
	"  UNION ALL SELECT btrim(item, ' \"'), true FROM pg_db_role_setting, unnest(setconfig) AS setting," \
	"   string_to_table(substring(setting FROM '=(.*)'), ',') AS item" \
	"  WHERE setting ~>=~ 'session_preload_libraries=' AND setting ~<~ 'session_preload_libraries>'" \
	"  AND btrim(item, ' \"') <> ''" \
	"  AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))" \
	" AS need (library, is_ranked) GROUP BY 1 ORDER BY 3 DESC, 1"

/* Lists the tablespaces, which only a superuser can create.  All are ranked. */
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

/* True once the worker has connected to its database, and has applied the database's settings. */
static bool is_connected = false;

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
is_true(const SPITupleTable *rows, uint64 row, int column)
{
	return field(rows, row, column)[0] == 't';
}

static FitWeight
weight_of(const SPITupleTable *rows, uint64 row, int column)
{
	return is_true(rows, row, column) ? FIT_RANKED : FIT_REPORTED;
}

/* Returns whether an error with this SQLSTATE is caused by other sessions or by recovery, and not by this host. */
static bool
is_disturbance(int code)
{
	int			class = ERRCODE_TO_CATEGORY(code);

	return class == ERRCODE_INSUFFICIENT_RESOURCES || class == ERRCODE_OPERATOR_INTERVENTION ||
		class == ERRCODE_TRANSACTION_ROLLBACK || code == ERRCODE_LOCK_NOT_AVAILABLE;
}

/*
 * Calls the SQL function that returns this host's collation version for the object with the given OID, and sets
 * *version to its result, which may be NULL.  Returns NULL, or else the error that the function has raised.  Such
 * an error must not end the visit, since the object may belong to any role.
 */
static const ErrorData *
read_version(const char *function, const char *oid, const char **version)
{
	MemoryContext memory = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData  *volatile error = NULL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(memory);
	PG_TRY();
	{
		SPITupleTable *rows = select_rows(psprintf("SELECT %s('%s')", function, oid));

		*version = field(rows, 0, 1);
		SPI_freetuptable(rows);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(memory);
		error = CopyErrorData();
		if (is_disturbance(error->sqlerrcode))
			PG_RE_THROW();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(memory);
	CurrentResourceOwner = owner;
	return error;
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
 * records a finding if this host lacks a locale or has another version.  "function" is for read_version().
 * Returns false if a locale cannot be used, or if the object has been dropped.  An ICU locale is rarely
 * missing: ICU falls back to another locale, which shows as another version.
 */
static bool
check_collation(const SPITupleTable *rows, uint64 row, const char *function)
{
	const char *object = field(rows, row, LOCALE_OBJECT);
	const char *collate = field(rows, row, LOCALE_COLLATE);
	const char *ctype = field(rows, row, LOCALE_CTYPE);
	const char *recorded = field(rows, row, LOCALE_RECORDED_VERSION);
	const char *missing = !has_locale(LC_COLLATE_MASK, collate) ? collate :
	!has_locale(LC_CTYPE_MASK, ctype) ? ctype : NULL;
	FitWeight	weight = weight_of(rows, row, LOCALE_IS_RANKED);
	char		provider = field(rows, row, LOCALE_PROVIDER)[0];
	const char *actual = NULL;
	const ErrorData *error;

	/* A locale that does not work here may use any source of its provider. */
	if (missing != NULL)
	{
		visit.collation_sources |= collations_sources_of_provider(provider);
		fit_list_add(&visit.found, FINDING_LOCALE_MISSING, weight, missing,
					 psprintf("%s needs locale \"%s\", which is not installed", object, missing));
		return false;
	}
	error = read_version(function, field(rows, row, LOCALE_OID), &actual);
	if (error != NULL)
	{
		if (error->sqlerrcode == ERRCODE_UNDEFINED_OBJECT)
			return false;
		visit.collation_sources |= collations_sources_of_provider(provider);
		fit_list_add(&visit.found, FINDING_LOCALE_MISSING, weight, error->message,
					 psprintf("%s needs a locale that cannot be used: %s", object, error->message));
		return false;
	}
	visit.collation_sources |= collations_sources_of(provider, recorded, actual);
	if (recorded != NULL && (actual == NULL || strcmp(recorded, actual) != 0))
		fit_list_add(&visit.found, FINDING_COLLATION_VERSION, weight_of(rows, row, LOCALE_IS_VERSION_RANKED),
					 psprintf("%s %s", recorded, actual != NULL ? actual : ""),
					 psprintf("%s has collation version %s, but this host provides %s,"
							  " so indexes may give wrong results",
							  object, recorded, actual != NULL ? actual : "none"));
	return true;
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
			fit_list_add(&visit.found, FINDING_LIBRARY_MISSING, weight_of(rows, row, 3), library,
						 psprintf("database \"%s\" needs library \"%s\", which is not installed",
								  field(rows, row, 2), library));
	}
	rows = select_rows(collations_have_other_source() ? COLLATIONS_QUERY("true") : COLLATIONS_QUERY("false"));
	for (uint64 row = 0; row < rows->numvals; row++)
		(void) check_collation(rows, row, "pg_collation_actual_version");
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
			fit_list_add(&visit.found, FINDING_TABLESPACE_UNUSABLE, FIT_RANKED, name,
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
		if (check_collation(rows, row, "pg_database_collation_actual_version") && is_true(rows, row, LOCALE_IS_VISITED))
			visit.databases[visit.database_count++] = atooid(field(rows, row, LOCALE_OID));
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
 * Once the worker is connected, it runs only its own queries.  So any error but a disturbance is a fault of
 * this host, even if the hook of an extension raises it: the queries of clients would fail as well.
 */
static VisitOutcome
classify_error(int code)
{
	if (code == ERRCODE_LOCK_NOT_AVAILABLE)
		return VISIT_LOCKED_OUT;
	if (is_disturbance(code))
		return VISIT_DISTURBED;
	if (is_connected)
		return VISIT_FAILED;

	/*
	 * Connecting to a database that is being dropped raises "object not in
	 * prerequisite state".
	 */
	if (!OidIsValid(MyDatabaseId) &&
		(code == ERRCODE_UNDEFINED_DATABASE || code == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE))
		return VISIT_NO_DATABASE;
	if (ERRCODE_TO_CATEGORY(code) == ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE)
		return VISIT_DISTURBED;

	/*
	 * While the worker connects, pg_db_role_setting is locked only to apply
	 * the settings, which the database's owner can choose.
	 */
	if (IsTransactionState() && compat_holds_shared_catalog(DbRoleSettingRelationId, AccessShareLock))
		return VISIT_BAD_SETTING;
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

	/*
	 * With these settings, the owner of a database could make any error end
	 * the visit, make its queries depend on a tablespace, or make them too
	 * slow to finish.
	 */
	SetConfigOption("exit_on_error", "off", PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("temp_tablespaces", "", PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("work_mem", "4MB", PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("enable_indexscan", "on", PGC_USERSET, PGC_S_OVERRIDE);
	(void) log_hook_replace(take_error);
	database_worker_connect(order.plan.database, order.plan.entrance, hand_over);
	is_connected = true;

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
	shared_state->fit.visit.collation_sources = 0;
	shared_state->fit.visit.found.count = shared_state->fit.visit.found.cause_count = 0;
	shared_state_unlock();
	return database_worker_start(WORKER_TYPE, "pg_leader_visit_main", &next, sizeof(next));
}
