/*-------------------------------------------------------------------------
 *
 * worker_fixture.h
 *		The life of a worker, for unit tests that run without a server: each
 *		time it would wait, the test takes its next step.
 *
 * For one source file of a program only, behind cmocka.h.  Whatever the worker
 * waits with calls worker_fixture_wait(); its proc_exit() ends with
 * worker_fixture_exit().
 *
 *-------------------------------------------------------------------------
 */
#ifndef WORKER_FIXTURE_H
#define WORKER_FIXTURE_H

#include "internals/compat.h"
#include "postmaster/interrupt.h"
#include "storage/latch.h"
#include "utils/guc.h"

typedef void (*Step) (void);

static const Step *next_step;
static sigjmp_buf exit_point;

/* What every worker needs of the server. */
volatile sig_atomic_t ConfigReloadPending = false;
volatile sig_atomic_t ShutdownRequestPending = false;
struct Latch *MyLatch;

void
ResetLatch(Latch *latch)
{
}

void
ProcessConfigFile(GucContext context)
{
}

/* After the last step the server stops. */
static void
worker_fixture_wait(void)
{
	if (*next_step == NULL)
		ShutdownRequestPending = true;
	else
		(*next_step++) ();
}

pg_noreturn static void
worker_fixture_exit(int code)
{
	assert_int_equal(code, 0);
	siglongjmp(exit_point, 1);
}

/* The whole life of that worker; "steps" ends with NULL. */
static void
worker_fixture_run(void (*worker_main) (Datum), const Step *steps)
{
	next_step = steps;
	ShutdownRequestPending = false;
	if (sigsetjmp(exit_point, 0) == 0)
		worker_main((Datum) 0);
	assert_null(*next_step);
}

#endif							/* WORKER_FIXTURE_H */
