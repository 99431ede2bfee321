/*-------------------------------------------------------------------------
 *
 * room_check.c
 *		Checks that the volumes of this host have room for a clone.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/lib/steps.h"
#include "bin/node/room_check.h"
#include "bin/output/hint.h"
#include "common/logging.h"

#define INSUFFICIENT_PRIVILEGE	"42501"
#define QUERY_CANCELED			"57014"

/* Ends the command after an error of the query, unless the source lacks the time or the role a privilege for it. */
static void
report_unmeasured(PGconn *source)
{
	const char *sqlstate = ctl_sql_error_field(PG_DIAG_SQLSTATE);

	if (strcmp(sqlstate, INSUFFICIENT_PRIVILEGE) != 0 && strcmp(sqlstate, QUERY_CANCELED) != 0)
		ctl_fail("could not check whether there is room for the clone", ctl_answer_error(source),
				 ctl_hint(HINT_RETRY_ROOM_CHECK));
	pg_log_warning("could not check whether there is room for the clone: %s", ctl_answer_error(source));
}

/*
 * With very many files the query may take longer than this program waits for an answer, so the server is told to
 * cancel it before that.
 */
CloneSizes
ctl_room_ask_sizes(PGconn *source)
{
	int64		limit_ms = Min(ctl_answer_limit_us(source) / 1000 * 3 / 4, PG_INT32_MAX);
	PGresult   *rows;
	CloneSizes	sizes;

	PQclear(ctl_sql_command(source, ctl_statement_fill(CTL_SQL(set_time_limit), psprintf("%d", (int) limit_ms), NULL)));
	ctl_answer_expect_work(true);
	rows = ctl_sql_try(source, CTL_SQL(clone_sizes), NULL);
	ctl_answer_expect_work(false);
	if (rows == NULL)
		report_unmeasured(source);
	PQclear(ctl_sql_command(source, CTL_SQL(reset_time_limit)));
	sizes = clone_room_read_sizes(rows);
	PQclear(rows);
	return sizes;
}

void
ctl_room_measure(PGconn *source, CloneRequest *request)
{
	CloneSizes	sizes;

	if (!request->checks_room)
		return;
	sizes = ctl_room_ask_sizes(source);
	clone_room_assess(request, &sizes);
}

void
ctl_room_refuse(const CloneShortage *shortage)
{
	ctl_fail("there is no room for a clone", psprintf("%s.", clone_rules_describe_shortage(shortage)),
			 ctl_hint(HINT_MAKE_ROOM_FOR_CLONE));
}

void
ctl_room_add_tablespace(CtlClonePlaces *places, const char *oid, const char *directory)
{
	const CtlTablespacePlace added = {.oid = oid,.directory = directory};

	places->tablespaces = pg_realloc(places->tablespaces, (places->tablespace_count + 1) * sizeof(added));
	places->tablespaces[places->tablespace_count++] = added;
}

void
ctl_room_check(PGconn *source, const CtlLocal *local, const CtlClonePlaces *places)
{
	const CloneSizes sizes = ctl_room_ask_sizes(source);

	ctl_room_check_sizes(&sizes, local, places);
}

void
ctl_room_check_sizes(const CloneSizes *sizes, const CtlLocal *local, const CtlClonePlaces *places)
{
	CloneRequest request = {
		.data.place.directory = local->data_directory,
		.wal.place.directory = places->wal ? places->wal : local->data_directory,
		.checks_room = true
	};
	CloneShortage shortage;

	for (int i = 0; i < places->tablespace_count; i++)
		clone_command_add_tablespace(&request, atooid(places->tablespaces[i].oid), NULL,
									 places->tablespaces[i].directory, NULL);
	clone_room_assess(&request, sizes);
	if (clone_command_lacks_room(&request, &shortage))
		ctl_room_refuse(&shortage);
}
