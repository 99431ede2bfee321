/*-------------------------------------------------------------------------
 *
 * session_wait.c
 *		Lets a session wait for a condition, for as long as its client does.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>

#include "failover/commit/session_wait.h"
#include "internals/client_output.h"
#include "internals/client_port.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/wait_event.h"

bool
session_wait_has_client_left(void)
{
	struct pollfd client = {.events = POLLRDHUP};

	if (!client_port_exists() || proc_exit_inprogress)
		return false;
	client.fd = client_port_socket();
	return poll(&client, 1, 0) > 0;
}

void
session_wait_for_event(bool (*condition) (void), ConditionVariable *event)
{
	while (!condition())
	{
		ConditionVariablePrepareToSleep(event);
		if (!condition())
			(void) ConditionVariableTimedSleep(event, SESSION_WAIT_INTERVAL_MS, WAIT_EVENT_SYNC_REP);
		ConditionVariableCancelSleep();
		CHECK_FOR_INTERRUPTS();
		if (!condition() && session_wait_has_client_left())
		{
			client_output_stop();
			ereport(FATAL,
					(errcode(ERRCODE_CONNECTION_FAILURE),
					 errmsg("connection to client lost")));
		}
	}
}

void
session_wait_until(bool (*condition) (void))
{
	session_wait_for_event(condition, &shared_state->changed);
}
