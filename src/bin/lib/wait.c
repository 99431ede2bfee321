/*-------------------------------------------------------------------------
 *
 * wait.c
 *		The one way in which a command waits for something.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/say.h"
#include "common/hashfn.h"
#include "common/logging.h"

/* A pause is longer than the first one by this fraction of the time that the wait has taken, up to a bound. */
#define FIRST_PAUSE_US		50000
#define PAUSE_DIVISOR		200
#define LONGEST_PAUSE_US	500000

/*
 * How long a wait takes before it is announced.  A notice that no person reads at once comes much later, since a
 * scheduler such as cron mails any output.
 */
#define QUIET_US			(3 * US_PER_S)
#define QUIET_UNATTENDED_US	(25 * US_PER_S)

/* How often a line is repeated that has not changed. */
#define REPETITION_US		(60 * US_PER_S)

/* A server keeps this fraction of its time for an answer when a wait is over. */
#define ANSWER_DIVISOR		3

static int64 option_us = -1;
static int64 progress_us;
static bool is_remainder_given_up;	/* a backdated wait has failed since then */
static CtlWaitVoice chosen_voice = CTL_WAIT_AS_PROGRESS;

void
ctl_wait_set_timeout(int64 timeout_us)
{
	option_us = timeout_us;
	ctl_wait_note_progress();
}

bool
ctl_wait_has_timeout(void)
{
	return option_us >= 0;
}

void
ctl_wait_set_voice(CtlWaitVoice voice)
{
	chosen_voice = voice;
}

int64
ctl_wait_limit_us(int64 default_us)
{
	return ctl_wait_has_timeout() ? option_us : default_us;
}

/* Texts are remembered by their digests, so that a wait has nothing to free.  That of an empty text is 0. */
static uint64
digest_of_text(const char *text)
{
	return text[0] == '\0' ? 0 : hash_bytes_extended((const unsigned char *) text, (int) strlen(text), 0);
}

CtlWait
ctl_wait_begin_fixed(int64 limit_us)
{
	CtlWait		wait = {.interval_us = FIRST_PAUSE_US,.limit_us = limit_us};

	wait.began_us = wait.renewed_us = wait.said_us = ctl_clock_now_us();
	wait.quiet_us = chosen_voice == CTL_WAIT_AS_NOTICE && !isatty(STDERR_FILENO) ? QUIET_UNATTENDED_US : QUIET_US;
	return wait;
}

CtlWait
ctl_wait_begin(int64 default_us)
{
	CtlWait		wait = ctl_wait_begin_fixed(ctl_wait_limit_us(default_us));

	wait.is_needed = true;
	return wait;
}

CtlWait
ctl_wait_begin_optional(int64 limit_us)
{
	CtlWait		wait = ctl_wait_begin_fixed(Min(limit_us, ctl_wait_limit_us(limit_us)));

	wait.is_optional = true;
	return wait;
}

CtlWait
ctl_wait_backdate(CtlWait wait)
{
	if (ctl_wait_has_timeout() && progress_us + option_us < ctl_wait_end_us(&wait))
	{
		wait.began_us = wait.renewed_us = progress_us;
		wait.limit_us = option_us;
		wait.is_backdated = true;
	}
	return wait;
}

CtlWait
ctl_wait_remainder(void)
{
	return ctl_wait_backdate(ctl_wait_begin(CTL_WAIT_FOREVER));
}

void
ctl_wait_note_progress(void)
{
	progress_us = ctl_clock_now_us();
	is_remainder_given_up = false;
}

void
ctl_wait_conclude(const CtlWait *wait)
{
	if (wait->has_paused)
		ctl_wait_note_progress();
}

int64
ctl_wait_least_answer_us(int64 limit_us)
{
	return option_us > 0 ? limit_us / ANSWER_DIVISOR : limit_us;
}

int64
ctl_wait_shortened_us(int64 limit_us)
{
	const CtlWait remainder = ctl_wait_remainder();

	return Min(limit_us, Max(ctl_wait_left_us(&remainder), ctl_wait_least_answer_us(limit_us)));
}

int64
ctl_wait_answer_limit_us(const CtlWait *wait, int64 limit_us)
{
	int64		left_us = wait->has_paused ? ctl_wait_left_us(wait) : option_us;

	return wait->is_needed ? Min(limit_us, Max(left_us, ctl_wait_least_answer_us(limit_us))) : limit_us;
}

void
ctl_wait_set_default(CtlWait *wait, int64 default_us)
{
	wait->limit_us = ctl_wait_limit_us(default_us);
}

void
ctl_wait_renew(CtlWait *wait)
{
	wait->renewed_us = ctl_clock_now_us();
	wait->is_given_up = wait->is_backdated = false;
}

bool
ctl_wait_observe_progress(CtlWait *wait, const char *sign)
{
	uint64		progress = digest_of_text(sign);

	if (progress == wait->progress)
		return false;
	wait->progress = progress;
	ctl_wait_renew(wait);
	return true;
}

int64
ctl_wait_end_us(const CtlWait *wait)
{
	return wait->renewed_us + wait->limit_us;
}

int64
ctl_wait_left_us(const CtlWait *wait)
{
	int64		left_us = ctl_wait_end_us(wait) - ctl_clock_now_us();

	return Max(left_us, 0);
}

bool
ctl_wait_is_over(const CtlWait *wait)
{
	return ctl_wait_left_us(wait) == 0;
}

/* Prints a line, and frees it. */
static void
print_line(char *line)
{
	if (chosen_voice == CTL_WAIT_AS_PROGRESS)
		ctl_say("%s", line);
	else if (chosen_voice == CTL_WAIT_AS_NOTICE)
		pg_log_info("%s", line);
	pfree(line);
}

/* A reason may be a message of libpq's, which has several lines, so each break and its indentation become blanks. */
static char *
compose_line(const char *awaited, const char *reason)
{
	bool		has_reason = reason && reason[0] != '\0';
	char	   *line = psprintf("waiting for %s%s%s", awaited, has_reason ? ".  " : "", has_reason ? reason : "");
	char	   *end = line;

	for (const char *place = line; *place != '\0'; place++)
		*end++ = *place == '\n' || *place == '\t' ? ' ' : *place;
	while (end[-1] == ' ')
		end--;
	*end = '\0';
	return line;
}

void
ctl_wait_announce(CtlWait *wait, const char *awaited)
{
	int64		now_us = ctl_clock_now_us();
	char	   *line;

	if (!awaited || now_us - wait->said_us < wait->quiet_us)
		return;
	line = compose_line(awaited, wait->detail);
	if (digest_of_text(line) == wait->said && now_us - wait->said_us < REPETITION_US)
	{
		pfree(line);
		return;
	}
	wait->said = digest_of_text(line);
	wait->said_us = now_us;
	print_line(line);
}

void
ctl_wait_give_up(CtlWait *wait, const char *awaited)
{
	if (!awaited || wait->is_given_up || wait->limit_us == 0 || wait->is_optional ||
		(wait->is_backdated && is_remainder_given_up))
		return;
	wait->is_given_up = true;
	is_remainder_given_up |= wait->is_backdated;
	print_line(psprintf("waited %.1f s for %s", (ctl_clock_now_us() - wait->began_us) / 1e6, awaited));
}

bool
ctl_wait_for(CtlWait *wait, const char *awaited)
{
	int64		pause_us = wait->interval_us + (ctl_clock_now_us() - wait->began_us) / PAUSE_DIVISOR;
	int64		left_us = ctl_wait_left_us(wait);

	if (left_us == 0)
	{
		ctl_wait_give_up(wait, awaited);
		return false;
	}
	ctl_wait_announce(wait, awaited);
	pause_us = Min(pause_us, Max(wait->interval_us, LONGEST_PAUSE_US));
	ctl_clock_pause(Min(pause_us, left_us));
	wait->has_paused = true;
	return true;
}
