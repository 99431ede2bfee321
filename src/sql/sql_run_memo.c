/*-------------------------------------------------------------------------
 *
 * sql_run_memo.c
 *		Keeps the memo that one run of pg_leaderctl leaves for the next one.
 *
 * The server does not interpret the memo, and none of its decisions depend on it.  The memo is
 * never written to disk.  bin/cluster/run_memo.h explains what it is for.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/string.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "sql/sql_functions.h"
#include "utils/builtins.h"

#define MEMO_LIFE_NS	(600 * CLOCK_NS_PER_S)

PG_FUNCTION_INFO_V1(pg_leader_run_note);

/*
 * Checks a new memo, the text that one run of pg_leaderctl leaves for the next, and stores it in
 * shared memory, where it expires after MEMO_LIFE_NS.
 */
static void
replace_memo(const char *words)
{
	RunMemo		memo = {clock_now_ns() + MEMO_LIFE_NS};

	if (strlcpy(memo.words, words, sizeof(memo.words)) >= sizeof(memo.words))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("note must not be longer than %d bytes", RUN_MEMO_SIZE - 1)));

	/*
	 * Allow only ASCII, because the memo may be read in a database with
	 * another encoding.
	 */
	if (!pg_is_ascii(words))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("note must consist of ASCII characters")));
	(void) lifecycle_lock();
	shared_state->run_memo = memo;
	shared_state_unlock();
}

/*
 * SQL function that replaces the memo that one run of pg_leaderctl leaves for the next, unless its
 * argument is null, and returns the current memo, or NULL if there is none.
 */
Datum
pg_leader_run_note(PG_FUNCTION_ARGS)
{
	RunMemo		memo;

	sql_functions_check_running();

	/*
	 * A memo can keep a later run of pg_leaderctl from acting.  Version 0.5
	 * of the extension grants this function to pg_monitor, so there it also
	 * takes the REPLICATION attribute.
	 */
	if (!superuser() && !has_rolreplication(GetUserId()) && sql_functions_is_before(6))
		PG_RETURN_NULL();
	if (!PG_ARGISNULL(0))
		replace_memo(text_to_cstring(PG_GETARG_TEXT_PP(0)));
	shared_state_lock_shared();
	memo = shared_state->run_memo;
	shared_state_unlock();
	if (clock_now_ns() >= memo.until_ns)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(memo.words));
}
