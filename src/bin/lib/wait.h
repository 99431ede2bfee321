/*-------------------------------------------------------------------------
 *
 * wait.h
 *		The one way in which a command waits for something.
 *
 * A command looks for its event in a loop, and calls ctl_wait_for() each time that the event is missing:
 *
 *	CtlWait		wait = ctl_wait_begin(LIMIT_US);
 *
 *	while (!has_primary())
 *	{
 *		wait.detail = describe_servers();
 *		if (!ctl_wait_for(&wait, "a primary"))
 *			ctl_fail("could not find a primary", NULL, NULL);
 *	}
 *
 * A line that says what is awaited has to give the reason, so each function that names it also sets "detail".  An
 * obstacle that cannot pass is no reason to wait, but to fail.
 *
 * The last pause ends at the time limit, so the command looks once more at that moment, and never later.  If a
 * server does the waiting instead, its statement gets ctl_wait_end_us() as the deadline.
 *
 * Only this module applies option --timeout to a wait.  The three functions that begin one differ in how they do so.
 *
 * A command may come to a wait after it has lost time already, to a silent server or to a wait that was in vain.  So
 * that such times do not add up, a wait for a state of the cluster can be backdated to the command's last progress.
 * A wait for the result of a request is not, because the server needs the whole time to carry that out.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_WAIT_H
#define CTL_WAIT_H

#define US_PER_S	INT64CONST(1000000)

/* A limit that is never reached, and that can still be added to the time of the clock. */
#define CTL_WAIT_FOREVER	(PG_INT64_MAX / 4)

/* Where the lines that say what is awaited are printed. */
typedef enum CtlWaitVoice
{
	CTL_WAIT_SILENT,
	CTL_WAIT_AS_PROGRESS,		/* among the command's lines of progress */
	CTL_WAIT_AS_NOTICE			/* on the standard error, as the standard
								 * output has the command's result */
} CtlWaitVoice;

typedef struct CtlWait
{
	/* The caller may change these. */
	int64		interval_us;	/* the first pause; later ones are longer */
	int64		quiet_us;		/* the least time before a line, and between
								 * two lines */
	const char *detail;			/* sentences on why the event is missing */

	/* These are private to wait.c. */
	int64		began_us;
	int64		renewed_us;		/* when the limit began to count */
	int64		limit_us;
	int64		said_us;
	uint64		said;			/* digest of the last line */
	uint64		progress;		/* digest of the last sign of progress */
	bool		is_needed;		/* it was begun by ctl_wait_begin() */
	bool		is_optional;
	bool		is_backdated;
	bool		has_paused;
	bool		is_given_up;
} CtlWait;

/* Sets the value of --timeout, which is negative if the option was not given.  This counts as progress. */
extern void ctl_wait_set_timeout(int64 timeout_us);
extern bool ctl_wait_has_timeout(void);

extern void ctl_wait_set_voice(CtlWaitVoice voice);

/* Returns the value of --timeout, or default_us if the option was not given. */
extern int64 ctl_wait_limit_us(int64 default_us);

/* Begins a wait for something that the command needs of the cluster.  --timeout replaces the limit. */
extern CtlWait ctl_wait_begin(int64 default_us);

/* Begins a wait after which the command goes on in any case.  --timeout can only shorten it, and its end is silent. */
extern CtlWait ctl_wait_begin_optional(int64 limit_us);

/*
 * Begins a wait that --timeout does not change.  This is for processes and files of this host, and for steps that it
 * would do harm to leave half done.
 */
extern CtlWait ctl_wait_begin_fixed(int64 limit_us);

/*
 * Returns the new wait, changed so that it ends no later than --timeout after the command's last progress.  Of the
 * waits that share their time in this way, only the first that fails says so.
 */
extern CtlWait ctl_wait_backdate(CtlWait wait);

/* Returns a wait for what is left of --timeout since the last progress, to limit a search that does not pause. */
extern CtlWait ctl_wait_remainder(void);

/* Records that the command has made progress. */
extern void ctl_wait_note_progress(void);

/* Does the same if the wait has had to pause.  Otherwise its event was no news. */
extern void ctl_wait_conclude(const CtlWait *wait);

/*
 * Returns the time that a server has for an answer during a wait, if it normally has limit_us.  In a wait of
 * ctl_wait_begin(), that is no more than --timeout for the first look, and than what is left for a later one.  So a
 * command that is not blocked does not take a slow server for a silent one only because of the time that it has lost.
 * A part of limit_us always remains for the last look.  A timeout of 0 asks for one look, with the whole limit.
 */
extern int64 ctl_wait_answer_limit_us(const CtlWait *wait, int64 limit_us);

/* Returns the part of a server's limit for an answer that no --timeout takes away. */
extern int64 ctl_wait_least_answer_us(int64 limit_us);

/* Returns that limit, cut down to what is left of --timeout since the last progress, but not below that part. */
extern int64 ctl_wait_shortened_us(int64 limit_us);

/*
 * Pauses, and returns true, or returns false if the time is up.  "awaited" completes the phrase "waiting for".  It is
 * printed if the wait takes long, and when the time is up.  NULL prints nothing.
 */
extern bool ctl_wait_for(CtlWait *wait, const char *awaited);

/* These are the two kinds of line of ctl_wait_for(), for a caller that pauses in another way. */
extern void ctl_wait_announce(CtlWait *wait, const char *awaited);
extern void ctl_wait_give_up(CtlWait *wait, const char *awaited);

/* Lets the limit count from now. */
extern void ctl_wait_renew(CtlWait *wait);

/* Renews the wait, and returns true, if "sign" differs from that of the last call.  At first, that is "". */
extern bool ctl_wait_observe_progress(CtlWait *wait, const char *sign);

/* Changes the limit with which ctl_wait_begin() has begun the wait. */
extern void ctl_wait_set_default(CtlWait *wait, int64 default_us);

/* Returns when the time is up, by ctl_clock_now_us(). */
extern int64 ctl_wait_end_us(const CtlWait *wait);

/* Returns the time that is left, which is never negative. */
extern int64 ctl_wait_left_us(const CtlWait *wait);

extern bool ctl_wait_is_over(const CtlWait *wait);

#endif							/* CTL_WAIT_H */
