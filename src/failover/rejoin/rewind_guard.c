/*-------------------------------------------------------------------------
 *
 * rewind_guard.c
 *		Refuses to be the source of a rewind that would fail or hang.
 *
 * pg_rewind reads files by SQL, to which a named pipe looks like an empty file.  A backend
 * that opens one cannot be terminated, and the server can then neither stop nor hand over.
 * Only the source itself can tell the difference.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "catalog/objectaccess.h"
#include "failover/rejoin/rewind_guard.h"
#include "failover/stream/conninfo.h"
#include "failover/rejoin/rejoin_checks.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"

static object_access_hook_type previous_object_access = NULL;

/* The privilege to call the function has been checked by now. */
static void
access_object(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	static bool has_passed = false;
	char	   *obstacle;

	if (previous_object_access != NULL)
		previous_object_access(access, class_id, object_id, sub_id, arg);
	if (access != OAT_FUNCTION_EXECUTE || object_id != F_PG_READ_BINARY_FILE_TEXT_INT8_INT8_BOOL ||
		has_passed || strcmp(application_name, REJOIN_APPLICATION_NAME) != 0)
		return;
	obstacle = rejoin_checks_rewind_source();
	if (obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot be the source of a rewind because %s", obstacle)));
	has_passed = true;
}

void
rewind_guard_install(void)
{
	previous_object_access = object_access_hook;
	object_access_hook = access_object;
}
