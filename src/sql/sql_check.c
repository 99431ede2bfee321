/*-------------------------------------------------------------------------
 *
 * sql_check.c
 *		pg_leader_check(): the obstacles to a failover that no view can show.
 *
 * pg_leader_probe() also returns the findings' codes, and is given the primary's output plugins.
 * pg_leader_probe_evidence(), for pg_leaderctl, returns all their fields.  These run in any backend, and
 * change nothing.  What the host lacks is found by its own assessment (sql_assessment.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "common/exposure.h"
#include "common/finding.h"
#include "common/remedy.h"
#include "common/server_files.h"
#include "executor/spi.h"
#include "failover/archive/archive_command.h"
#include "failover/files/file_obstacles.h"
#include "failover/guard/essentials.h"
#include "failover/peer/peer_probe.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/server/note_text.h"
#include "failover/slots/slot_plugins.h"
#include "guc_values.h"
#include "internals/archiver.h"
#include "internals/compat.h"
#include "internals/process_table.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/bgworker.h"
#include "process/program.h"
#include "process/worker.h"
#include "replication/logicallauncher.h"
#include "replication/walsender.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_assessment.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#define TEXT_SIZE			1024
#define TIMEOUT_MAX_MS		(24 * 3600 * 1000)
#define MOST_TIMEOUTS		2

/* A connection that fails after this long has met silence, and not a missing route. */
#define SILENCE_MS			1000

/*
 * Finds the line that sets pg_leader.initial_state to "new".  This reads the files instead of the
 * value in effect, because users remove the setting without a restart.
 */
#define INITIAL_STATE_QUERY \
	"SELECT format('line %s of \"%s\"', sourceline, sourcefile) FROM" \
	" (SELECT * FROM pg_file_settings WHERE lower(name) = 'pg_leader.initial_state'" \
	"  ORDER BY seqno DESC LIMIT 1) AS last WHERE lower(setting) = 'new'"

/*
 * Finds the lines that a reload could not apply, which include valid changes that need a restart.
 * Only the place of a line is reported, because the line itself may hold a password.
 */
#define FILE_ERROR_QUERY \
	"SELECT format('line %s of \"%s\"', sourceline, sourcefile), name, setting FROM pg_file_settings" \
	" WHERE error IS NOT NULL AND sourcefile IS NOT NULL ORDER BY seqno"

/*
 * Returns the server's max_parallel_workers_per_gather.  A value that the client has set is
 * ignored, because pg_leaderctl turns off parallel queries for its own session.
 */
#define WORKERS_PER_GATHER_QUERY \
	"SELECT CASE WHEN source <> 'client' THEN setting ELSE coalesce((SELECT f.setting FROM pg_file_settings AS f" \
	"  WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1), boot_val) END" \
	" FROM pg_settings AS s WHERE name = 'max_parallel_workers_per_gather'"

/* Counts the walsenders that serve neither a node of the cluster nor a base backup. */
#define CONSUMERS_QUERY \
	"SELECT count(*) FROM pg_stat_replication WHERE state IN ('catchup', 'streaming')" \
	" AND application_name !~ '^(pg_leader|pg_basebackup)'"

PG_FUNCTION_INFO_V1(pg_leader_check);
PG_FUNCTION_INFO_V1(pg_leader_probe);
PG_FUNCTION_INFO_V1(pg_leader_probe_evidence);

/* The columns that a function returns. */
typedef enum CheckColumns
{
	COLUMNS_OF_CHECK,
	COLUMNS_OF_PROBE,
	COLUMNS_OF_EVIDENCE
} CheckColumns;

/* Adds a finding that a login at "peer" has failed. */
static Finding *
add_failed_login(Findings *findings, FindingCode code, int peer, const char *text, LoginFailure seen,
				 FindingAction action)
{
	Finding    *finding = findings_add(findings, code, peer, text);

	finding->other_id = peer;
	finding->seen = seen;
	finding->action = action;

	/* The user who runs the check has chosen the login's timeout. */
	if (seen == LOGIN_FAILURE_SLOW)
		finding->next_action = ACTION_ALLOW_PROBE_MORE_TIME;
	return finding;
}

/* Adds a finding that the named check could not be made. */
static void
add_unknown(Findings *findings, const char *check, int peer, const char *text, FindingAction action)
{
	Finding    *finding = findings_add(findings, FINDING_NOT_CHECKED, peer, text);

	finding->check = check;
	finding->action = action;
}

/*
 * Runs a query, and returns its first value, or NULL if there is none.  The value lasts until
 * SPI_finish().
 */
static char *
select_text(const char *query)
{
	if (SPI_execute(query, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not execute \"%s\"", query);
	return SPI_processed == 0 ? NULL : SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
}

/*
 * Returns whether a start of the server would accept a value for which pg_file_settings shows an
 * error.  That view also objects to a change that needs a restart, and looks in this session's
 * database for an object that the value names, such as a text search configuration.  A start does
 * neither.
 */
static bool
is_good_for_start(const char *name, const char *value)
{
	int			level;
	bool		is_good;

	if (name == NULL || value == NULL || GetConfigOption(name, true, false) == NULL)
		return false;
	level = NewGUCNestLevel();
	(void) set_config_option("client_min_messages", "warning", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
	is_good = set_config_option(name, value, PGC_POSTMASTER, PGC_S_TEST, GUC_ACTION_SET, false, DEBUG3, false) != 0;
	AtEOXact_GUC(true, level);
	return is_good;
}

/*
 * Returns the place of the first line of the configuration files that would keep the server from
 * starting, or NULL.
 */
static char *
find_file_error(void)
{
	const SPITupleTable *rows;

	if (SPI_execute(FILE_ERROR_QUERY, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read pg_file_settings");
	rows = SPI_tuptable;
	for (uint64 i = 0; i < rows->numvals; i++)
	{
		HeapTuple	row = rows->vals[i];

		if (!is_good_for_start(SPI_getvalue(row, rows->tupdesc, 2), SPI_getvalue(row, rows->tupdesc, 3)))
			return SPI_getvalue(row, rows->tupdesc, 1);
	}
	return NULL;
}

/*
 * Adds findings for problems in the configuration files that would take effect at the next start.
 */
static void
check_configuration(Findings *findings, const PublishedState *state)
{
	const char *lost = guc_failover || guc_witness ? essentials_find_loss() : NULL;
	char	   *place;

	if (lost != NULL)
		findings_add(findings, FINDING_PARAMETER_LOST, FINDING_NO_NODE,
					 psprintf("it would start without pg_leader, as parameter \"%s\" is missing from its "
							  "configuration files, or has an unsuitable value", lost));
	place = select_text(INITIAL_STATE_QUERY);
	if (place != NULL && state->valid && state->raft.standing == RAFT_MEMBER)
		findings_add(findings, FINDING_INITIAL_STATE_NEW, FINDING_NO_NODE,
					 "pg_leader.initial_state is still \"new\", so a lost state file would be taken "
					 "for a first start")->argument = place;
	if ((place = find_file_error()) != NULL)
		findings_add(findings, FINDING_CONFIGURATION_ERROR, FINDING_NO_NODE,
					 psprintf("%s has an error, so the server might not restart", place));
}

/*
 * Adds a finding if the nodes' role or a base backup can read the secret, or a copy that an interrupted move has
 * left.  It is only a notice until the extension is updated, so that an upgrade raises no alarm before its end.
 */
static void
check_secret(Findings *findings)
{
	static const char *const copies[] = {NODE_SECRET_FILE, NODE_JOIN_FILE};
	char	   *path = is_absolute_path(guc_secret_file) ? pstrdup(guc_secret_file) :
	psprintf("%s/%s", DataDir, guc_secret_file);
	const char *exposure;
	Finding    *finding;

	if (guc_secret_file[0] == '\0')
		return;
	canonicalize_path(path);
	exposure = exposure_of(path, DataDir, GetConfigOption("log_directory", false, false));
	for (int i = 0; i < lengthof(copies) && exposure == NULL; i++)
	{
		path = psprintf("%s/" INNER_NODE_DIRECTORY "/%s", DataDir, copies[i]);
		if (access(path, F_OK) == 0)
			exposure = exposure_of(path, DataDir, "");
	}
	if (exposure == NULL)
		return;
	finding = findings_add(findings, FINDING_SECRET_EXPOSED, FINDING_NO_NODE,
						   psprintf("the nodes' role or a base backup can read the secret, as \"%s\" %s",
									path, exposure));
	if (sql_functions_is_before(6))
		finding->severity = SEVERITY_NOTICE;

	/* Only a node that pg_leaderctl has set up has a join file. */
	if (access(psprintf("%.*s/" NODE_JOIN_FILE, (int) (last_dir_separator(path) - path), path), F_OK) != 0 &&
		strstr(path, "/" INNER_NODE_DIRECTORY "/") == NULL)
		finding->action = ACTION_MOVE_SECRET;
	else if (guc_witness)
		finding->action = ACTION_MOVE_SECRET_BY_JOIN;
}

/*
 * On a primary, adds a finding if the archive may refuse a file that it has, and nothing could fetch its copy for
 * a comparison.  The standbys would repeat the finding, and their differences in settings are reported anyway.
 */
static void
check_archive(Findings *findings)
{
	DuplicateOutcome outcome;
	Finding    *finding;

	if (RecoveryInProgress() || !XLogArchivingActive() || archiver_has_library() ||
		archive_command_for_comparison() != NULL ||
		(outcome = archive_command_judge(XLogArchiveCommand)) == DUPLICATE_SETTLED)
		return;
	finding = findings_add(findings, FINDING_RESTORE_COMMAND_MISSING, FINDING_NO_NODE,
						   archive_command_advice(outcome));
	if (outcome == DUPLICATE_UNKNOWN)
		finding->severity = SEVERITY_NOTICE;
}

/*
 * Counts the running background workers other than pg_leader's and those of parallel queries.  The
 * launcher of logical replication is counted even on a standby, where it does not run but holds its
 * slot.
 */
static int
count_other_workers(void)
{
	int			count = max_logical_replication_workers > 0;

	for (int i = 0; i < process_table_size(); i++)
	{
		pid_t		pid = process_table_read(i).pid;
		const char *type = pid != 0 ? GetBackgroundWorkerTypeByPid(pid) : NULL;

		count += type != NULL && strncmp(type, "pg_leader ", strlen("pg_leader ")) != 0 &&
			strcmp(type, "parallel worker") != 0 && strcmp(type, "logical replication launcher") != 0;
	}
	return count;
}

/* Adds a finding if too few background worker slots are left for one parallel query. */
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
						   psprintf("%d of %d worker slots %s left for parallel queries, each of which may use %d; "
									"pg_leader takes %d",
									left, max_worker_processes, left == 1 ? "is" : "are", wanted, own));
	finding->argument = psprintf("%d", used + max_parallel_workers);
	if (left > 0)
		finding->severity = SEVERITY_NOTICE;
}

/*
 * Adds a finding for each of the primary's logical decoding output plugins, given as a
 * comma-separated list, that would not work here.  A name with a path is refused, because the
 * caller could use it to find out which files exist.
 */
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
						 psprintf("a logical replication slot of the primary would not work here, as %s",
								  problem))->argument = pstrdup(NameStr(slot.plugin));
	}
}

/*
 * Adds findings if this server lacks the walsenders or the replication slot to serve a clone, that
 * is, a base backup for another node.  A clone takes two walsenders.  Counting one for each node
 * with data covers that, because neither the cloned node nor this one streams from this server.
 */
static void
check_room_for_clone(Findings *findings, const PublishedState *state)
{
	int			needed = (int) strtol(select_text(CONSUMERS_QUERY), NULL, 10);

	for (int id = 0; id < members_count(); id++)
		needed += id == guc_node_id || members_other_has_data(state, id);
	if (max_wal_senders < needed)
		findings_add(findings, FINDING_NO_WALSENDER_FOR_CLONE, FINDING_NO_NODE,
					 psprintf("no node could be cloned from this one, as that would take %d walsenders in all, "
							  "and max_wal_senders is %d",
							  needed, max_wal_senders));
	sql_findings_add_clone_slot(findings);
}

/*
 * Adds a finding if a file would make pg_basebackup or pg_rewind from this server fail.  Every node
 * is checked, because any may be the next primary, and so the source from which other nodes are
 * copied or rewound.
 */
static void
check_files(Findings *findings)
{
	char	   *problem;

	if ((problem = file_obstacles_clone_source()) != NULL)
		findings_add(findings, FINDING_REWIND_FILE, FINDING_NO_NODE,
					 psprintf("no node could be cloned or rewound from this one, as %s", problem));
	else if ((problem = file_obstacles_rewind_source()) != NULL)
		findings_add(findings, FINDING_REWIND_FILE, FINDING_NO_NODE,
					 psprintf("no node could be rewound from this one, as %s", problem));
}

/*
 * Adds findings for what would keep this server itself from being rewound.  A file that a clone would keep is only
 * worth a notice, since it may be there on purpose, as the former data is after "pg_leaderctl setup".
 */
static void
check_own_rewind(Findings *findings)
{
	Program		rewind;
	char	   *problem;

	if ((problem = rejoin_files_check_replace()) != NULL)
		findings_add(findings, FINDING_REWIND_FILE, FINDING_NO_NODE,
					 psprintf("it could be neither rewound nor cloned, as %s", problem));
	else if ((problem = rejoin_files_check_rewind()) != NULL)
		findings_add(findings, FINDING_REWIND_FILE, FINDING_NO_NODE,
					 psprintf("it would be cloned instead of rewound, as %s", problem))->severity = SEVERITY_NOTICE;

	/* A primary has this in its note; see rejoin_watch.h. */
	program_begin(&rewind, "pg_rewind");
	if (RecoveryInProgress() && access(linitial(rewind.arguments), X_OK) != 0)
		findings_add(findings, FINDING_REJOIN_AT_RISK, FINDING_NO_NODE,
					 psprintf("it would be cloned instead of rewound, as program \"%s\" is missing or does not run",
							  (char *) linitial(rewind.arguments)))->check = "rewind";
}

/*
 * Adds a finding if pg_rewind could not log in at node probe->node_id, or lacks privileges there.
 * Returns why the login has failed, if it has.
 */
static LoginFailure
check_rewind_login(Findings *findings, const PeerProbe *probe)
{
	int			peer = probe->node_id;
	PeerRewindResult result;

	peer_probe_rewind(probe, &result);
	if (result.error != NULL)
		add_failed_login(findings, FINDING_REWIND_LOGIN, peer,
						 psprintf("pg_rewind could not log in at node %d: %s", peer, result.error),
						 result.failure, remedy_for_rewind(result.failure));
	else if (result.missing == NULL)
		add_unknown(findings, "rewind", peer,
					psprintf("could not check the rights of pg_rewind at node %d", peer), ACTION_READ_OTHER_LOG);
	else if (result.missing[0] != '\0')
		findings_add(findings, FINDING_REWIND_RIGHTS, peer,
					 psprintf("pg_rewind would fail at node %d, as role \"%s\" may not execute all "
							  "functions that it needs", peer, result.role))->argument =
			psprintf("%s TO %s", result.missing, quote_identifier(result.role));
	return result.failure;
}

/*
 * Tries this node's logins at a peer, for streaming and for pg_rewind, and adds a finding if one
 * fails.  Returns why it has failed, or LOGIN_FAILURE_NONE.
 */
static LoginFailure
check_login(Findings *findings, const PublishedState *state, int peer, int timeout_ms)
{
	PeerProbe	probe;
	PeerProbeResult result;

	peer_probe_prepare(&probe, state, peer);
	if (probe.port == 0 || probe.address[0] == '\0')
	{
		add_unknown(findings, "login", peer,
					psprintf("could not check the login at node %d, which has not told its port", peer),
					ACTION_START_NODE_FOR_PORT);
		return LOGIN_FAILURE_NONE;
	}
	probe.timeout_ms = timeout_ms;
	probe.wants_limits = false;
	peer_probe_run(&probe, state, &result);

	if (!result.works)
	{
		bool		is_closed = result.failure == LOGIN_FAILURE_NOT_LISTENING;
		const char *text = psprintf("it could not stream from node %d: %s", peer, result.error);

		if (is_closed)
			add_failed_login(findings, FINDING_NOT_LISTENING, peer, text, result.failure,
							 ACTION_OF(FINDING_NOT_LISTENING))->argument = pstrdup(probe.address);
		else
			add_failed_login(findings, FINDING_CANNOT_STREAM, peer, text, result.failure,
							 remedy_for_replication(result.failure));
	}
	else if (guc_rejoin)
		return check_rewind_login(findings, &probe);
	return result.failure;
}

/*
 * Returns whether "peer" is another node that may become the primary, so that this one might have
 * to stream from it.
 */
static bool
may_become_primary(int peer)
{
	return peer != guc_node_id && members_current()->membership.members[peer].wanted == RAFT_NODE_VOTER &&
		members_role(guc_node_id) != RAFT_NODE_NONE;
}

/*
 * Tries the logins at all nodes that may become the primary, one after the other.  The loop passes
 * over the node IDs twice, so that reachable nodes come first.  It begins after this node's own ID,
 * so that the checks of all nodes do not compete for the walsenders of one.
 *
 * Each node that answers gets its time, however many there are.  But no login begins after
 * MOST_TIMEOUTS nodes have not answered in time, or one that is not heard either.  So two silent
 * hosts take no longer than one.
 */
static void
check_logins(Findings *findings, const PublishedState *state, int timeout_ms)
{
	uint64		start_ns = clock_now_ns();
	int			timeouts = 0;

	for (int turn = 0; turn < 2 * RAFT_MAX_NODES; turn++)
	{
		int			peer = (guc_node_id + turn) % RAFT_MAX_NODES;

		if (!may_become_primary(peer) ||
			diagnosis_reachable(&state->raft, &state->peers[peer], start_ns) != (turn < RAFT_MAX_NODES))
			continue;
		if (timeouts < MOST_TIMEOUTS)
		{
			uint64		silent_ns = clock_now_ns() + Min(timeout_ms / 2, SILENCE_MS) * CLOCK_NS_PER_MS;
			LoginFailure failure = check_login(findings, state, peer, timeout_ms);

			/* The kernel may give up on a silent host before we do. */
			if (failure == LOGIN_FAILURE_TIMEOUT || failure == LOGIN_FAILURE_SLOW ||
				(failure == LOGIN_FAILURE_UNREACHED && clock_now_ns() > silent_ns))
				timeouts += turn < RAFT_MAX_NODES ? 1 : MOST_TIMEOUTS;
		}
		else
			add_unknown(findings, "login", peer,
						psprintf("could not check the login at node %d, as the time was up", peer),
						ACTION_REPAIR_OTHER_LOGINS);
	}
}

/*
 * Converts the timeout argument to milliseconds, at most a day.  Raises an error if it is below 1
 * ms.
 */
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

/*
 * Adds a finding as a result row.  Its texts are sanitized, because names of files and objects, and
 * the messages of other servers, may be in any encoding.
 */
static void
put_finding(SqlRow *row, Finding finding, const PublishedState *state, CheckColumns columns)
{
	char		text[TEXT_SIZE];
	char		remedy[TEXT_SIZE];
	RemedyPlace place = {0};

	if (finding.node_id == guc_node_id)
		finding.node_id = FINDING_NO_NODE;
	if (finding.node_id != FINDING_NO_NODE)
	{
		PeerProbe	probe;

		peer_probe_prepare(&probe, state, finding.node_id);
		place.other.mention = psprintf("node %d", finding.node_id);
		place.other.port = probe.port;
	}
	note_text_copy(text, finding.text, sizeof(text));
	note_text_copy(remedy, remedy_text(&finding, &place), sizeof(remedy));
	if (columns == COLUMNS_OF_EVIDENCE)
	{
		finding.text = text;
		finding.detail = NULL;
		sql_findings_put_evidence(row, &finding, remedy);
		return;
	}
	sql_row_add_text(row, finding.check);
	sql_row_add_text(row, severity_names[finding.severity]);
	sql_row_add_id(row, finding.node_id);
	sql_row_add_text(row, text);
	sql_row_add_text(row, remedy);
	if (columns == COLUMNS_OF_PROBE)
		sql_row_add_text(row, finding_kinds[finding.code].name);
	sql_row_put(row);
}

/*
 * Runs all checks, and returns their findings as the function's rows.  The check of this host's
 * files, libraries and collations runs in the background during the other checks.  It gets three and
 * a half timeouts, or as long as the logins take.
 */
static void
check_server(FunctionCallInfo fcinfo, const char *plugins, CheckColumns columns)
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
	if (guc_failover)
	{
		check_plugins(&findings, plugins);
		sql_assessment_ask();
		check_logins(&findings, state, timeout_ms);
		check_room_for_clone(&findings, state);
		check_archive(&findings);
	}
	if (guc_failover && guc_rejoin && !membership_is_only(&members_current()->membership, guc_node_id))
	{
		check_files(&findings);
		check_own_rewind(&findings);
	}
	check_configuration(&findings, state);
	check_secret(&findings);
	check_worker_slots(&findings);
	if (guc_failover)
		sql_assessment_await(&findings, deadline_ns);
	for (int i = 0; i < findings.count; i++)
		put_finding(&row, findings.items[i], state, columns);
	SPI_finish();
}

Datum
pg_leader_check(PG_FUNCTION_ARGS)
{
	check_server(fcinfo, "", COLUMNS_OF_CHECK);
	return (Datum) 0;
}

Datum
pg_leader_probe(PG_FUNCTION_ARGS)
{
	check_server(fcinfo, text_to_cstring(PG_GETARG_TEXT_PP(1)), COLUMNS_OF_PROBE);
	return (Datum) 0;
}

Datum
pg_leader_probe_evidence(PG_FUNCTION_ARGS)
{
	check_server(fcinfo, text_to_cstring(PG_GETARG_TEXT_PP(1)), COLUMNS_OF_EVIDENCE);
	return (Datum) 0;
}
