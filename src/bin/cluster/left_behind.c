/*-------------------------------------------------------------------------
 *
 * left_behind.c
 *		Finds what a primary would lose in a planned change, where it does not refuse that by itself.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/client/query.h"
#include "bin/cluster/left_behind.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/output/hint.h"
#include "common/logging.h"

/* Each query returns one row, whose column "names" is NULL if nothing would be lost. */
#define SLOTS_QUERY \
"SELECT string_agg(format('\"%s\"', slot_name), ', ' ORDER BY slot_name) AS names FROM pg_replication_slots" \
" WHERE NOT temporary AND wal_status IS DISTINCT FROM 'lost' AND NOT pg_is_in_recovery() AND EXISTS" \
" (SELECT FROM pg_settings WHERE name = 'pg_leader.failover_slots' AND setting = 'off' AND source = 'default')"

/* An unlogged table has an empty initialization fork, unlike an index. */
#define FILES_QUERY \
"SELECT min(main) AS names FROM (SELECT 'base' UNION ALL SELECT format('pg_tblspc/%s/%s', oid, name)" \
"  FROM pg_tablespace, pg_ls_dir('pg_tblspc/' || oid, true, false) AS name" \
"  WHERE name ~ format('^PG_%s_', current_setting('server_version_num')::integer / 10000)) AS s (space)," \
" pg_ls_dir(space, true, false) AS db," \
" pg_ls_dir(CASE WHEN db ~ '^[0-9]+$' THEN space || '/' || db END, true, false) AS name," \
" format('%s/%s/%s', space, db, left(name, -5)) AS main" \
" WHERE CASE WHEN name ~ '^[0-9]+_init$'" \
"  THEN (pg_stat_file(main || '_init', true)).size = 0 AND (pg_stat_file(main, true)).size > 0 END"

#define NOTHING_QUERY	"SELECT NULL AS names"

/* A later server has this test in pg_leader_restart().  Superusers and the nodes' role may list files. */
#define UNLOGGED_QUERY \
CTL_SINCE("0.9", NOTHING_QUERY, \
		  CTL_IF_MAY_CALL("pg_catalog.pg_ls_dir(text, boolean, boolean)", FILES_QUERY, NOTHING_QUERY))

/* Returns a refusal with only the query's result as its detail, or a complete one if the query has failed. */
static CtlLeftBehind
ask(const Ctl *ctl, const CtlNode *primary, const char *query, const char *what, int64 end_us)
{
	CtlNode		answer = {0};
	CtlLeftBehind refusal = {.status = CTL_YES};

	ctl_query_ask_aside(ctl->servers, primary, &answer, 1, NULL, query,
						Max(end_us, ctl_clock_now_us() + ctl->limit_us));
	if (answer.state != CTL_ANSWERED)
	{
		refusal.status = answer.state == CTL_REFUSED ? CTL_NO : CTL_CANNOT_TELL;
		refusal.message = psprintf("could not ask the primary for its %s", what);
		refusal.detail = pg_strdup(answer.message ? answer.message : "It has not answered.");
	}
	else if (ctl_view_text(&answer, "names")[0] != '\0')
	{
		refusal.status = CTL_NO;
		refusal.detail = pg_strdup(ctl_view_text(&answer, "names"));
	}
	ctl_query_end(&answer, 1);
	return refusal;
}

CtlLeftBehind
ctl_left_behind_slots(const Ctl *ctl, const CtlNode *primary)
{
	CtlLeftBehind refusal = ask(ctl, primary, SLOTS_QUERY, "replication slots", 0);

	if (refusal.status == CTL_YES || refusal.message)
		return refusal;
	refusal.message = pg_strdup("the primary would leave its replication slots behind");
	refusal.detail = psprintf("Its version does not copy them by default, so the next primary would lack %s.",
							  refusal.detail);
	refusal.hint = ctl_hint(HINT_LET_SLOTS_FOLLOW);
	return refusal;
}

CtlLeftBehind
ctl_left_behind_unlogged(const Ctl *ctl, const CtlNode *primary, int64 end_us)
{
	CtlLeftBehind refusal = ask(ctl, primary, UNLOGGED_QUERY, "unlogged tables", end_us);

	if (refusal.status == CTL_YES || refusal.message)
		return refusal;
	refusal.message = pg_strdup("this restart of the primary would reset its unlogged tables and sequences");
	refusal.detail = psprintf("One that is in use has the file \"%s\".", refusal.detail);
	refusal.hint = ctl_hint(HINT_UPGRADE_IN_PAUSE);
	return refusal;
}

CtlExit
ctl_left_behind_report(CtlLeftBehind refusal)
{
	if (refusal.status == CTL_YES)
		return CTL_YES;
	pg_log_error("%s", refusal.message);
	pg_log_error_detail("%s", refusal.detail);
	if (refusal.hint)
		pg_log_error_hint("%s", refusal.hint);
	return refusal.status;
}
