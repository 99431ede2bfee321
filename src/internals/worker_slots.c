/*-------------------------------------------------------------------------
 *
 * worker_slots.c
 *		Finds out what RegisterBackgroundWorker() does not return: whether a slot was free.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/wait.h>
#include <unistd.h>

#include "internals/log_hook.h"
#include "internals/worker_slots.h"
#include "miscadmin.h"

/* No server preloads more workers than this, which is the greatest exit status. */
#define MOST_COUNTED_SLOTS	255

/* Set by observe_refusal(). */
static bool is_refused;

/*
 * Log handler that takes any message as the refusal of a worker, and keeps it
 * out of the server log.
 */
static void
observe_refusal(ErrorData *message)
{
	is_refused = true;
	message->output_to_server = false;
}

/*
 * Registers a static worker, and returns false if the server refuses it.  The
 * server reports that only by a message of level LOG, so all such messages are
 * caught meanwhile.
 */
bool
worker_slots_register(BackgroundWorker *worker)
{
	LogHandler	previous = log_hook_replace(observe_refusal);
	int			level = log_hook_replace_level(LOG);

	is_refused = false;
	RegisterBackgroundWorker(worker);
	(void) log_hook_replace_level(level);
	(void) log_hook_replace(previous);
	return !is_refused;
}

/*
 * Counts the background worker slots that are taken, by raising max_worker_processes and registering workers
 * until no more fit.  These belong to the library "postgres", the only one that the server accepts once the
 * libraries are loaded.
 */
static int
fill_slots(const BackgroundWorker *model)
{
	BackgroundWorker filler = *model;
	int			taken = MOST_COUNTED_SLOTS;

	strlcpy(filler.bgw_library_name, "postgres", sizeof(filler.bgw_library_name));
	max_worker_processes = MOST_COUNTED_SLOTS;
	while (taken > 0 && worker_slots_register(&filler))
		taken--;
	return taken;
}

/* A registration cannot be undone, so a child does the counting. */
int
worker_slots_count_taken(const BackgroundWorker *model)
{
	pid_t		child = fork();
	pid_t		ended = -1;
	int			status = 0;

	if (child == 0)
		_exit(fill_slots(model));
	while (child > 0 && (ended = waitpid(child, &status, 0)) < 0 && errno == EINTR)
		;
	if (ended > 0 && WIFEXITED(status))
		return WEXITSTATUS(status);
	ereport(LOG,
			(errmsg("could not count the background workers of other libraries")));
	return -1;
}
