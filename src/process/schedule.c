/*-------------------------------------------------------------------------
 *
 * schedule.c
 *		The rules by which a worker's child is due, is overdue, and has a stale result.
 *
 *-------------------------------------------------------------------------
 */
#include "process/schedule.h"

#define NS_PER_MS			UINT64_C(1000000)

/*
 * A check may take this many times pg_leader.stall_timeout, which makes five minutes by default.  That exceeds the
 * limits of the programs and logins within a check, which report a more specific error.
 */
#define STALL_TIMEOUTS		30
#define USUAL_LIMIT_MS		300000
#define LEAST_LIMIT_MS		5000

static bool
has_lasted(uint64_t since_ns, uint64_t duration_ns, uint64_t now_ns)
{
	return now_ns >= since_ns && now_ns - since_ns >= duration_ns;
}

ScheduleVerdict
schedule_judge(const Schedule *schedule, ScheduleChild child, bool was_stale, uint64_t limit_ns, uint64_t now_ns)
{
	uint64_t	allowed_ns = limit_ns << schedule->doublings;
	ScheduleVerdict verdict = {
		.is_due = child == SCHEDULE_NO_CHILD && now_ns >= schedule->due_ns,
		.is_overdue = child == SCHEDULE_CHILD_RUNS && has_lasted(schedule->stepped_ns, allowed_ns, now_ns),
		.is_stale = was_stale
	};

	if (schedule->awaited_ns != 0 && has_lasted(schedule->awaited_ns, allowed_ns, now_ns))
		verdict.is_stale = true;
	if (child == SCHEDULE_CHILD_LINGERS && has_lasted(schedule->stepped_ns, limit_ns, now_ns))
		verdict.is_stale = true;
	return verdict;
}

uint64_t
schedule_limit_ns(int stall_timeout_ms)
{
	uint64_t	limit_ms = stall_timeout_ms > 0 ? (uint64_t) stall_timeout_ms * STALL_TIMEOUTS : USUAL_LIMIT_MS;

	return (limit_ms > LEAST_LIMIT_MS ? limit_ms : LEAST_LIMIT_MS) * NS_PER_MS;
}

void
schedule_ask(Schedule *schedule, uint64_t at_ns)
{
	if (at_ns < schedule->due_ns)
		schedule->due_ns = at_ns;
}

void
schedule_begin(Schedule *schedule, uint64_t now_ns)
{
	schedule->due_ns = SCHEDULE_NEVER;
	schedule->began_ns = schedule->stepped_ns = now_ns;
	if (schedule->awaited_ns == 0)
		schedule->awaited_ns = now_ns;
}

void
schedule_deliver(Schedule *schedule, uint64_t limit_ns, uint64_t now_ns)
{
	schedule->awaited_ns = 0;
	if (!has_lasted(schedule->began_ns, limit_ns, now_ns))
		schedule->doublings = 0;
}

void
schedule_allow_more(Schedule *schedule)
{
	if (schedule->doublings < SCHEDULE_MOST_DOUBLINGS)
		schedule->doublings++;
}

void
schedule_repeat(Schedule *schedule, uint64_t interval_ns, uint64_t now_ns)
{
	schedule->stepped_ns = now_ns;
	schedule->pause_ns = 0;
	if (interval_ns != SCHEDULE_NEVER)
		schedule_ask(schedule, now_ns + interval_ns);
}

void
schedule_back_off(Schedule *schedule, uint64_t first_pause_ns, uint64_t longest_pause_ns, uint64_t now_ns)
{
	uint64_t	pause_ns = schedule->pause_ns == 0 ? first_pause_ns : 2 * schedule->pause_ns;

	schedule->stepped_ns = now_ns;
	schedule->pause_ns = pause_ns < longest_pause_ns ? pause_ns : longest_pause_ns;
	schedule_ask(schedule, now_ns + schedule->pause_ns);
}
