/*-------------------------------------------------------------------------
 *
 * fuzz_log.c
 *		An algorithm log, line by line, and the core that is fed with what it says:
 *		records and messages of any values within their types.
 *
 * A core may refuse what it is given, but is never left in a state that raft_check()
 * does not allow.
 *
 *-------------------------------------------------------------------------
 */
#include "fuzz.h"
#include "test/replay/replay.h"

/* How session.c begins to tell what raft_check() has found. */
static const char inconsistent[] = "the core's state is inconsistent";

static void
take_event(Session *session, const LogEvent *event, const char *text)
{
	static char reason[REPLAY_REASON_SIZE];

	reason[0] = '\0';
	if (event->type == LOG_EVENT_IN_INIT)
	{
		if (!session_begin(session, event, reason) || session->result != RAFT_OK)
			session_end(session);
	}
	else if (session->node != NULL && event->type >= LOG_EVENT_OUT_RESULT)
		(void) session_compare(session, event, text, reason);
	else if (session->node != NULL && event->type > LOG_EVENT_IN_INIT)
		(void) session_feed(session, event, reason);
	FUZZ_CHECK(strncmp(reason, inconsistent, strlen(inconsistent)) != 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	Session		session = {NULL};

	while (input.size > 0)
	{
		char	   *line = fuzz_line(&input);
		const char *text = line;
		LogEvent	event;

		if (log_reader_parse(line, &text, &event) == LINE_EVENT)
			take_event(&session, &event, text);
		free(line);
	}
	session_end(&session);
	return 0;
}
