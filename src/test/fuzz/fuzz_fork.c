/*-------------------------------------------------------------------------
 *
 * fuzz_fork.c
 *		Two timeline histories, as a rejoin compares them.
 *
 * A byte for each timeline's number, then the two texts, each on one line with ";" in
 * place of newlines.  The order of the two does not matter, and a history does not fork
 * from itself.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "failover/wal/wal_history.h"
#include "test/server/error_fixture.h"
#include "fuzz_files.h"

static List *
parse(FuzzInput *input, TimeLineID timeline)
{
	char	   *text = fuzz_line(input);
	List	   *history;

	for (char *place = text; (place = strchr(place, ';')) != NULL;)
		*place = '\n';
	history = wal_history_parse(timeline, text);
	free(text);
	return history;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	TimeLineID	one_timeline = fuzz_byte(&input);
	TimeLineID	other_timeline = fuzz_byte(&input);
	List	   *one = parse(&input, one_timeline);
	List	   *other = parse(&input, other_timeline);

	if (one != NIL && other != NIL)
	{
		WalFork		fork = wal_history_fork(one, other);

		FUZZ_CHECK(fork.lsn == wal_history_fork(other, one).lsn);
		FUZZ_CHECK(fork.timeline == 0 || wal_history_find(other, fork.timeline) != NULL);
		FUZZ_CHECK(wal_history_fork(one, one).lsn == HISTORY_NO_END);
	}
	list_free_deep(one);
	list_free_deep(other);
	return 0;
}
