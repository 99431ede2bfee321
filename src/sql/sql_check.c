/*-------------------------------------------------------------------------
 *
 * sql_check.c
 *		pg_leader_check(): the obstacles to a failover that no view can show.
 *
 * pg_leader_probe() is the same for pg_leaderctl: it also returns the codes, and is told the
 * output plugins of the primary.  Both run in any backend, on a standby too, and change nothing.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <locale.h>
#include <unistd.h>

#include "access/xact.h"
#include "clock.h"
#include "common/finding.h"
#include "common/relpath.h"
#include "compat.h"
#include "config.h"
#include "executor/spi.h"
#include "failover/data/tablespace_place.h"
#include "failover/rejoin/rejoin_checks.h"
#include "failover/settings/configuration.h"
#include "failover/slots/slot_table.h"
#include "failover/stream/conninfo.h"
#include "failover/stream/peer_probe.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "process/worker.h"
#include "replication/logicallauncher.h"
#include "replication/walsender.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "storage/dsm.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

/* ----------
 * What the databases need of this host
 *
 * Replication brings the catalogs, but not the locales, libraries and directories that they
 * name.  The calling backend checks what the shared catalogs name.  Functions and collations
 * can be read only from within their database, at which the caller may be unable to log in.
 * So a background worker visits one database after the other, and leaves its findings in a
 * segment of dynamic shared memory.  It reads only catalogs, and loads no library.
 * ----------
 */

pg_noreturn extern PGDLLEXPORT void pg_leader_visit_main(Datum main_arg);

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

/*
 * For a backend that is connected to SPI.  "plugins" lists output plugins, with commas.  A
 * database that has not been visited by the deadline is reported as not checked.
 */
static void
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

/* ----------
 * The checks of the server, and the SQL functions
 * ----------
 */

#define TEXT_SIZE			1024
#define TIMEOUT_MAX_MS		(24 * 3600 * 1000)

/* The files count, as the setting is removed without a restart. */
#define INITIAL_STATE_QUERY \
	"SELECT format('line %s of \"%s\"', sourceline, sourcefile) FROM" \
	" (SELECT * FROM pg_file_settings WHERE lower(name) = 'pg_leader.initial_state'" \
	"  ORDER BY seqno DESC LIMIT 1) AS last WHERE lower(setting) = 'new'"

/*
 * A change that needs a restart is an "error" too.  Reading pg_file_settings, as the
 * query above has, marks it as pending.  The line itself may hold a password.
 */
#define FILE_ERROR_QUERY \
	"SELECT format('line %s of \"%s\"', sourceline, sourcefile) FROM pg_file_settings AS f" \
	" WHERE error IS NOT NULL AND sourcefile IS NOT NULL AND NOT EXISTS" \
	" (SELECT FROM pg_settings AS s WHERE pending_restart AND lower(s.name) = lower(f.name))" \
	" ORDER BY seqno LIMIT 1"

/* pg_leaderctl turns off parallel queries for its own session. */
#define WORKERS_PER_GATHER_QUERY \
	"SELECT CASE WHEN source <> 'client' THEN setting ELSE coalesce((SELECT f.setting FROM pg_file_settings AS f" \
	"  WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1), boot_val) END" \
	" FROM pg_settings AS s WHERE name = 'max_parallel_workers_per_gather'"

/* The walsenders of others than nodes and base backups. */
#define CONSUMERS_QUERY \
	"SELECT count(*) FROM pg_stat_replication WHERE state IN ('catchup', 'streaming')" \
	" AND application_name !~ '^(pg_leader|pg_basebackup)'"

PG_FUNCTION_INFO_V1(pg_leader_check);
PG_FUNCTION_INFO_V1(pg_leader_probe);

static void
add_with_remedy(Findings *findings, FindingCode code, int peer, const char *text, const char *remedy)
{
	findings_add(findings, code, peer, text)->remedy = remedy;
}

static void
add_unknown(Findings *findings, const char *check, int peer, const char *text, const char *remedy)
{
	Finding    *finding = findings_add(findings, FINDING_NOT_CHECKED, peer, text);

	finding->check = check;
	finding->remedy = remedy;
}

/* The first value that the query returns, or NULL.  It lasts until SPI_finish(). */
static char *
select_text(const char *query)
{
	if (SPI_execute(query, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not execute \"%s\"", query);
	return SPI_processed == 0 ? NULL : SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
}

static void
check_configuration(Findings *findings, const PublishedState *state)
{
	const char *lost = config_failover || config_witness ? configuration_find_loss() : NULL;
	char	   *place;

	if (lost != NULL)
		findings_add(findings, FINDING_PARAMETER_LOST, FINDING_NO_NODE,
					 psprintf("it would start without pg_leader, as parameter \"%s\" is missing from its configuration files, or has an unsuitable value", lost));
	place = select_text(INITIAL_STATE_QUERY);
	if (place != NULL && state->valid && state->raft.standing == RAFT_MEMBER)
		add_with_remedy(findings, FINDING_INITIAL_STATE_NEW, FINDING_NO_NODE,
						"pg_leader.initial_state is still \"new\", so a lost state file would be taken for a first start",
						psprintf("Remove %s.  No restart is needed.", place));
	if ((place = select_text(FILE_ERROR_QUERY)) != NULL)
		findings_add(findings, FINDING_CONFIGURATION_ERROR, FINDING_NO_NODE,
					 psprintf("%s has an error, so the server might not restart", place));
}

/*
 * Background workers that run, other than pg_leader's and those of queries.  The launcher
 * of logical replication holds its slot on a standby too, where it does not run.
 */
static int
count_other_workers(void)
{
	int			count = max_logical_replication_workers > 0;

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		int			pid = ProcGlobal->allProcs[i].pid;
		const char *type = pid != 0 ? GetBackgroundWorkerTypeByPid(pid) : NULL;

		count += type != NULL && strncmp(type, "pg_leader ", strlen("pg_leader ")) != 0 &&
			strcmp(type, "parallel worker") != 0 && strcmp(type, "logical replication launcher") != 0;
	}
	return count;
}

static void
check_worker_slots(Findings *findings)
{
	int			own = worker_count();
	int			used = own + count_other_workers();
	int			left = Max(max_worker_processes - used, 0);
	int			per_gather = (int) strtol(select_text(WORKERS_PER_GATHER_QUERY), NULL, 10);
	int			wanted = Min(max_parallel_workers, per_gather);
	Finding    *finding;

	if (left >= wanted)
		return;
	finding = findings_add(findings, FINDING_TOO_FEW_WORKERS, FINDING_NO_NODE,
						   psprintf("%d of %d worker slots %s left for parallel queries, each of which may use %d; pg_leader takes %d",
									left, max_worker_processes, left == 1 ? "is" : "are", wanted, own));
	finding->remedy = psprintf("Set max_worker_processes to %d on all nodes, and restart them.",
							   used + max_parallel_workers);
	if (left > 0)
		finding->severity = SEVERITY_NOTICE;
}

/* A clone takes two walsenders, but its node does not stream meanwhile, and neither does this one. */
static void
check_room_for_clone(Findings *findings, const PublishedState *state)
{
	int			needed = (int) strtol(select_text(CONSUMERS_QUERY), NULL, 10);

	for (int id = 0; id < members_count(); id++)
		needed += id == config_node_id || members_other_has_data(state, id);
	if (max_wal_senders < needed)
		findings_add(findings, FINDING_NO_WALSENDER_FOR_CLONE, FINDING_NO_NODE,
					 psprintf("no node could be cloned from this one, as that would take %d walsenders in all, and max_wal_senders is %d",
							  needed, max_wal_senders));
	sql_findings_add_clone_slot(findings);
}

/* Any node may be the next primary, and so the source of a rejoin. */
static void
check_files(Findings *findings)
{
	char	   *problem;

	if ((problem = rejoin_checks_clone_source()) != NULL)
		findings_add(findings, FINDING_REWIND_FILE, FINDING_NO_NODE,
					 psprintf("no node could be cloned or rewound from this one, as %s", problem));
	else if ((problem = rejoin_checks_rewind_source()) != NULL)
		findings_add(findings, FINDING_REWIND_FILE, FINDING_NO_NODE,
					 psprintf("no node could be rewound from this one, as %s", problem));
}

static void
check_rewind_login(Findings *findings, const PeerProbe *probe)
{
	int			peer = probe->node_id;
	PeerRewindResult result;

	peer_probe_rewind(probe, &result);
	if (result.error != NULL)
		add_with_remedy(findings, FINDING_REWIND_LOGIN, peer,
						psprintf("pg_rewind could not log in at node %d: %s", peer, result.error),
						psprintf("Admit the role of primary_conninfo to database \"postgres\", in pg_hba.conf of node %d and in this node's password file.",
								 peer));
	else if (result.missing == NULL)
		add_unknown(findings, "rewind", peer,
					psprintf("could not check the rights of pg_rewind at node %d", peer),
					psprintf("See the server log of node %d, or allow more time.", peer));
	else if (result.missing[0] != '\0')
		add_with_remedy(findings, FINDING_REWIND_RIGHTS, peer,
						psprintf("pg_rewind would fail at node %d, as role \"%s\" may not execute all functions that it needs",
								 peer, result.role),
						psprintf("On the primary, in database \"postgres\": GRANT EXECUTE ON FUNCTION %s TO %s;",
								 result.missing, quote_identifier(result.role)));
}

static void
check_login(Findings *findings, const PublishedState *state, int peer, int timeout_ms)
{
	PeerProbe	probe;
	PeerProbeResult result;

	peer_probe_prepare(&probe, state, peer);
	if (probe.port == 0 || probe.address[0] == '\0')
	{
		add_unknown(findings, "login", peer,
					psprintf("could not check the login at node %d, which has not told its port", peer),
					"Start that node, and open its UDP port in the firewall.");
		return;
	}
	probe.timeout_ms = timeout_ms;
	probe.wants_limits = false;
	peer_probe_run(&probe, state, &result);

	/* libpq gives no code for a connection that fails, only a text. */
	if (!result.works && strstr(result.error, strerror(ECONNREFUSED)) != NULL)
		findings_add(findings, FINDING_NOT_LISTENING, peer,
					 psprintf("it could not stream from node %d: %s", peer, result.error));
	else if (!result.works)
		add_with_remedy(findings, FINDING_CANNOT_STREAM, peer,
						psprintf("it could not stream from node %d: %s", peer, result.error),
						result.is_full ? "Raise max_wal_senders on all nodes, and restart them." :
						psprintf("Check primary_conninfo and the password file on this node; on node %d, pg_hba.conf, listen_addresses, and TCP port %d in the firewall.",
								 peer, probe.port));
	else if (config_rejoin)
		check_rewind_login(findings, &probe);
}

/* Is it another node, from which this one might have to stream? */
static bool
may_become_primary(int peer)
{
	return peer != config_node_id && members_current()->membership.members[peer].wanted == RAFT_NODE_VOTER &&
		members_role(config_node_id) != RAFT_NODE_NONE;
}

/*
 * The logins are tried in turn, first at the nodes that are heard.  None begins after one
 * and a half timeouts, however many nodes hang.
 */
static void
check_logins(Findings *findings, const PublishedState *state, int timeout_ms)
{
	uint64		start_ns = clock_now_ns();
	uint64		end_ns = start_ns + timeout_ms * CLOCK_NS_PER_MS * 3 / 2;

	for (int turn = 0; turn < 2 * RAFT_MAX_NODES; turn++)
	{
		int			peer = turn % RAFT_MAX_NODES;

		if (!may_become_primary(peer) ||
			diagnosis_reachable(&state->raft, &state->peers[peer], start_ns) != (turn == peer))
			continue;
		if (clock_now_ns() < end_ns)
			check_login(findings, state, peer, timeout_ms);
		else
			add_unknown(findings, "login", peer,
						psprintf("could not check the login at node %d, as the time was up", peer),
						"Fix the other logins first, or allow more time.");
	}
}

static int
read_timeout_ms(const Interval *timeout)
{
	double		days = (double) timeout->month * DAYS_PER_MONTH + timeout->day;
	double		timeout_ms = ((double) timeout->time + days * (double) USECS_PER_DAY) / 1000;

	if (timeout_ms < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("timeout must be at least 1 ms")));
	return (int) Min(timeout_ms, TIMEOUT_MAX_MS);
}

/* Names of files and objects, and the messages of other servers, may be in any encoding. */
static void
put_finding(SqlRow *row, const Finding *finding, bool with_code)
{
	char		text[TEXT_SIZE];

	sql_row_add_text(row, finding->check);
	sql_row_add_text(row, severity_names[finding->severity]);
	sql_row_add_id(row, finding->node_id == config_node_id ? FINDING_NO_NODE : finding->node_id);
	rejoin_checks_copy_text(text, finding->text, sizeof(text));
	sql_row_add_text(row, text);
	rejoin_checks_copy_text(text, finding->remedy, sizeof(text));
	sql_row_add_text(row, text);
	if (with_code)
		sql_row_add_text(row, finding_kinds[finding->code].name);
	sql_row_put(row);
}

/* The databases get what is left of the time that the logins may take at worst. */
static void
check_server(FunctionCallInfo fcinfo, const char *plugins, bool with_code)
{
	PublishedState *state = palloc0(sizeof(PublishedState));
	int			timeout_ms = read_timeout_ms(PG_GETARG_INTERVAL_P(0));
	uint64		deadline_ns = clock_now_ns() + timeout_ms * CLOCK_NS_PER_MS * 7 / 2;
	Findings	findings = {0};
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);
	(void) shared_state_read(state);

	SPI_connect();
	if (config_failover)
	{
		check_logins(&findings, state, timeout_ms);
		check_room_for_clone(&findings, state);
		database_needs_check(&findings, plugins, deadline_ns);
	}
	if (config_failover && config_rejoin && !membership_is_only(&members_current()->membership, config_node_id))
		check_files(&findings);
	check_configuration(&findings, state);
	check_worker_slots(&findings);
	for (int i = 0; i < findings.count; i++)
		put_finding(&row, &findings.items[i], with_code);
	SPI_finish();
}

Datum
pg_leader_check(PG_FUNCTION_ARGS)
{
	check_server(fcinfo, "", false);
	return (Datum) 0;
}

Datum
pg_leader_probe(PG_FUNCTION_ARGS)
{
	check_server(fcinfo, text_to_cstring(PG_GETARG_TEXT_PP(1)), true);
	return (Datum) 0;
}
