/*-------------------------------------------------------------------------
 *
 * catalog_round.c
 *		Runs a round: a visit to the shared catalogs and to each database, one at a time.
 *
 * Each visit has a time limit, but the round has none, so it works with any number of databases.  A
 * round occupies one slot of max_worker_processes, and makes no progress while none is free.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/fit/catalog_round.h"
#include "failover/fit/catalog_visit.h"
#include "failover/fit/fit_list.h"
#include "port/clock.h"
#include "shared/shared_state.h"

/*
 * The time limit of a visit to one database.  A visit takes milliseconds, unless a session has locked
 * a catalog.
 */
#define VISIT_LIMIT_NS	(10 * CLOCK_NS_PER_S)

/*
 * The interval between two rounds is one of these times multiplied by the number of databases, which
 * counts as at least LEAST_DATABASES.  The first time applies while something is lacking or unknown,
 * the second while transactions write, and the third otherwise.  For comparison, a visit to one
 * database takes about 10 ms.
 */
#define LACKING_PER_DATABASE_NS	(2 * CLOCK_NS_PER_S)
#define WRITING_PER_DATABASE_NS	(12 * CLOCK_NS_PER_S)
#define IDLE_PER_DATABASE_NS	(120 * CLOCK_NS_PER_S)
#define LEAST_DATABASES			5

/*
 * Returns whether all listed databases have been checked, so that the current worker reads the shared
 * catalogs in order to list further databases.
 */
static bool
is_listing(const CatalogRound *round)
{
	return round->next == round->listed;
}

static XLogRecPtr
wal_position(void)
{
	return RecoveryInProgress() ? GetXLogReplayRecPtr(NULL) : GetFlushRecPtr(NULL);
}

/*
 * Returns whether a transaction may have changed a catalog since this round of checks of all databases
 * read it.
 *
 * A catalog is changed only by a transaction that has an ID and writes WAL, so both must have
 * advanced.  New WAL alone is not enough: the check of a database can write WAL itself, by setting
 * hint bits, and each round would then cause the next.
 */
static bool
may_be_stale(const CatalogRound *round)
{
	return wal_position() != round->wal_at_begin && ReadNextTransactionId() != round->oldest_unseen;
}

uint64
catalog_round_interval_ns(const CatalogRound *round)
{
	uint64		count = Max(round->progress.database_count, LEAST_DATABASES);

	if (round->found.count > 0 || round->progress.missed_count > 0)
		return count * LACKING_PER_DATABASE_NS;
	return count * (may_be_stale(round) ? WRITING_PER_DATABASE_NS : IDLE_PER_DATABASE_NS);
}

void
catalog_round_begin(CatalogRound *round, bool has_templates, uint64 now_ns)
{
	round->has_templates = has_templates;
	round->wal_at_begin = wal_position();
	round->oldest_unseen = InvalidTransactionId;
	round->progress = (FitProgress)
	{
		.began_ns = now_ns,.visit_ns = round->progress.visit_ns
	};
	round->found.count = round->listed = round->next = round->failures = 0;
	round->has_last_list = round->is_locked_out = false;
	round->is_worker_unwanted = round->worker != NULL;
}

/*
 * Finishes the current visit, which is one worker's check of a database or of the shared catalogs.
 * After a database, it moves on to the next one.
 */
static void
end_visit(CatalogRound *round)
{
	round->failures = 0;
	if (!is_listing(round))
	{
		round->next++;
		round->progress.database_count++;
	}
}

/*
 * Ends a visit, which is one worker's check of a database's catalogs, that has given no result.  It
 * records "obstacle" as the reason if this is the first such visit in this round over all databases.
 * If the visit was to list the databases, there is nothing more to visit, and the round ends.
 */
static void
miss_visit(CatalogRound *round, const char *obstacle)
{
	if (round->progress.missed_count++ == 0)
	{
		round->progress.missed = round->progress.database;
		strlcpy(round->progress.obstacle, obstacle, sizeof(round->progress.obstacle));
	}
	round->has_last_list |= is_listing(round);
	end_visit(round);
}

/*
 * Ends a visit, which is one worker's check of a database's catalogs, that has failed through a fault
 * of this host.  The error is recorded as a problem to report, since a client would get the same
 * error.
 */
static void
fail_visit(CatalogRound *round, const char *error)
{
	fit_list_add(&round->found, FINDING_DATABASE_UNUSABLE, "",
				 is_listing(round) ? psprintf("the shared catalogs cannot be read: %s", error) :
				 psprintf("the database with OID %u cannot be used: %s", round->progress.database, error));
	round->has_last_list |= is_listing(round);
	end_visit(round);
}

/*
 * Reads the result of a visit, which is one worker's check of a database or of the shared catalogs,
 * after that worker has exited.  It updates the round, the pass over all databases, with the result.
 * A failed visit is repeated, up to DATABASE_WORKER_ENTRANCES attempts in all, because DROP DATABASE
 * or a conflict with recovery may have ended it.
 */
static void
take_result(CatalogRound *round)
{
	FitVisit   *visit = palloc(sizeof(FitVisit));
	bool		was_listing = is_listing(round);

	shared_state_lock_shared();
	*visit = shared_state->fit.visit;
	shared_state_unlock();

	if (visit->outcome == VISIT_DONE)
	{
		fit_list_merge(&round->found, &visit->found);
		end_visit(round);
		if (!was_listing)
			return;
		if (!TransactionIdIsValid(round->oldest_unseen))
			round->oldest_unseen = visit->oldest_unseen;
		memcpy(round->databases, visit->databases, sizeof(round->databases));
		round->listed = visit->database_count;
		round->next = 0;
		round->has_last_list = round->listed < FIT_DATABASES_MAX;
	}
	else if (visit->outcome == VISIT_NO_DATABASE && !was_listing)
		end_visit(round);
	else if (visit->outcome == VISIT_LOCKED_OUT)
		round->is_locked_out = true;
	else if (++round->failures < DATABASE_WORKER_ENTRANCES)
		return;
	else if (visit->outcome == VISIT_FAILED)
		fail_visit(round, visit->error);
	else
		miss_visit(round, visit->outcome == VISIT_UNFINISHED ? "the worker has failed" :
				   psprintf("the worker has failed: %s", visit->error));
}

/*
 * Takes the result of the background worker that checks one database's catalogs if it has exited, and
 * terminates it if its time is up.  Returns whether the worker has exited.  A worker that is blocked
 * on a device keeps its slot even after termination, so no other is started until it has gone.
 */
static bool
watch_worker(CatalogRound *round, uint64 now_ns)
{
	pid_t		pid;

	if (GetBackgroundWorkerPid(round->worker, &pid) == BGWH_STOPPED)
	{
		if (!round->is_worker_unwanted)
			take_result(round);
		pfree(round->worker);
		round->worker = NULL;
		return true;
	}
	if (now_ns - round->progress.visit_ns >= VISIT_LIMIT_NS)
	{
		TerminateBackgroundWorker(round->worker);
		if (!round->is_worker_unwanted)
			miss_visit(round, "the time was up");
		round->is_worker_unwanted = true;
	}
	return false;
}

void
catalog_round_advance(CatalogRound *round, uint64 now_ns)
{
	VisitPlan	plan = {.lists_templates = round->has_templates};

	if (round->worker != NULL && !watch_worker(round, now_ns))
		return;
	round->progress.is_complete = is_listing(round) && round->has_last_list;
	if (round->progress.is_complete)
		return;

	if (!is_listing(round))
		plan.database = round->databases[round->next];
	else if (round->listed > 0)
		plan.after = round->databases[round->listed - 1];
	plan.entrance = round->failures;

	round->worker = catalog_visit_start(plan);
	if (round->worker != NULL && !round->is_locked_out)
		round->progress.visit_ns = now_ns;
	round->is_worker_unwanted = round->is_locked_out = false;
	round->progress.database = plan.database;
	round->progress.lacks_slot = round->worker == NULL;
}
