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
#include "bin/setup/room_check.h"
#include "common/clone_room.h"
#include "common/logging.h"

/*
 * Returns the rows of CLONE_SIZES_QUERY, or warns and returns NULL.  With very many files the query may take
 * longer than this program waits for an answer, so the server is told to cancel it before that.
 */
static PGresult *
ask_sizes(PGconn *source)
{
	int64		limit_ms = Min(ctl_answer_limit_us(source) / 1000 * 3 / 4, PG_INT32_MAX);
	PGresult   *rows;

	PQclear(ctl_sql_command(source, psprintf("SET statement_timeout = %d", (int) limit_ms)));
	if ((rows = ctl_sql_try(source, CLONE_SIZES_QUERY, NULL)) == NULL)
		pg_log_warning("could not check whether there is room for the clone: %s", ctl_answer_error(source));
	PQclear(ctl_sql_command(source, "RESET statement_timeout"));
	return rows;
}

/* Returns the directory for a row of CLONE_SIZES_QUERY, or NULL if none is known. */
static const char *
directory_for(const CtlLocal *local, const CtlClonePlaces *places, const char *oid)
{
	for (const SimpleStringListCell *cell = places->tablespaces.head; cell; cell = cell->next->next)
	{
		if (strcmp(cell->val, oid) == 0)
			return cell->next->val;
	}
	return strcmp(oid, "0") == 0 ? local->data_directory : NULL;
}

void
ctl_room_check(PGconn *source, const CtlLocal *local, const CtlClonePlaces *places)
{
	PGresult   *sizes = ask_sizes(source);
	const PGresult *segment = !sizes ? NULL :
	ctl_sql_try(source, "SELECT setting FROM pg_settings WHERE name = 'wal_segment_size'", NULL);
	ClonePlace *measured;
	CloneShortage shortage;
	int			count = 0;

	if (!segment)
		return;
	measured = pg_malloc0((PQntuples(sizes) + 1) * sizeof(ClonePlace));
	for (int row = 0; row < PQntuples(sizes); row++)
	{
		const char *directory = directory_for(local, places, PQgetvalue(sizes, row, 0));

		if (directory)
			measured[count++] = clone_room_measure(directory, strtou64(PQgetvalue(sizes, row, 1), NULL, 10));
	}
	measured[count++] = clone_room_measure(places->wal ? places->wal : local->data_directory,
										   clone_rules_wal_bytes(ctl_sql_integer(segment, "setting")));
	if (clone_rules_lacks_room(measured, count, &shortage))
		ctl_fail("there is no room for a clone", psprintf("%s.", clone_rules_describe_shortage(&shortage)),
				 "Enlarge that volume, or free space on it; any old data stays until the clone is complete.  "
				 "If the file system compresses the data, turn pg_leader.clone_check_room off.");
	pg_free(measured);
	PQclear(sizes);
}
