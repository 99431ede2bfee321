/*-------------------------------------------------------------------------
 *
 * catalog_round.c
 *		Runs a round: a visit to the shared catalogs and to each database, one at a time.
 *
 * Each visit has a time limit, but the round has none, so it works with any number of databases.  A
 * round occupies one slot of max_worker_processes, and makes no progress while none is free.
 *
 * The owner of a database can make visits to it fail, by a setting or a lock.  That must neither hide what
 * the host lacks nor keep a repair from being noticed.  So a visit that is not finished inherits the ranked
 * results and the sources of collations that the last round had for its own database, and has no effect on those
 * of the others.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/fit/catalog_round.h"
#include "failover/fit/catalog_visit.h"
#include "failover/fit/collations.h"
#include "failover/fit/fit_list.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

/*
 * The time limit of a visit to one database.  A visit takes milliseconds, unless a session has locked
 * a catalog.
 */
#define VISIT_LIMIT_NS	(10 * CLOCK_NS_PER_S)

/*
 * The interval between two rounds is one of these times multiplied by the number of databases, which
 * counts as at least LEAST_DATABASES.  The first time applies while something is lacking or unknown,
 * the second while transactions write, and the third otherwise.  The first also replaces the second on a host whose
 * libraries sort differently from the primary's.  For comparison, a visit to one database takes about 10 ms.
 */
#define LACKING_PER_DATABASE_NS	(2 * CLOCK_NS_PER_S)
#define WRITING_PER_DATABASE_NS	(12 * CLOCK_NS_PER_S)
#define IDLE_PER_DATABASE_NS	(120 * CLOCK_NS_PER_S)
#define LEAST_DATABASES			5

/* A lack of worker slots is reported after this time.  Parallel queries may hold all slots for a while. */
#define SLOT_LIMIT_NS	(60 * CLOCK_NS_PER_S)

/* What one visit has found. */
typedef struct VisitResult
{
	struct VisitResult *next;
	Oid			database;		/* InvalidOid: the shared catalogs */
	uint32		collation_sources;
	FitList		found;			/* allocated only up to its last item */
} VisitResult;

static void
free_results(VisitResult **results)
{
	while (*results != NULL)
	{
		VisitResult *first = *results;

		*results = first->next;
		pfree(first);
	}
}

/* Adds what was found in a database, or in the shared catalogs, to the result of the round. */
static void
add_result(CatalogRound *round, Oid database, const FitList *found, uint32 collation_sources)
{
	VisitResult *result;

	fit_list_merge(&round->found, found);
	round->collation_sources |= collation_sources;
	result = MemoryContextAlloc(TopMemoryContext, offsetof(VisitResult, found) + fit_list_size(found));
	result->next = round->results;
	result->database = database;
	result->collation_sources = collation_sources;
	memcpy(&result->found, found, fit_list_size(found));
	round->results = result;
}

/*
 * Returns whether all listed databases have been checked, so that the current worker reads the shared
 * catalogs in order to list further databases.
 */
static bool
is_listing(const CatalogRound *round)
{
	return round->next == round->listed;
}

/* Returns the OID of the last database that this round has listed, or InvalidOid. */
static Oid
last_listed(const CatalogRound *round)
{
	return round->listed > 0 ? round->databases[round->listed - 1] : InvalidOid;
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

	if (round->found.count > 0 || round->progress.missed_count > 0 ||
		(collations_have_other_source() && may_be_stale(round)))
		return count * LACKING_PER_DATABASE_NS;
	return count * (may_be_stale(round) ? WRITING_PER_DATABASE_NS : IDLE_PER_DATABASE_NS);
}

void
catalog_round_begin(CatalogRound *round, bool has_templates, uint64 now_ns)
{
	round->has_templates = has_templates;
	round->wal_at_begin = wal_position();
	round->oldest_unseen = InvalidTransactionId;
	round->collation_sources = 0;
	round->progress = (FitProgress)
	{
		.began_ns = now_ns,.visit_ns = round->progress.visit_ns
	};
	round->found.count = round->found.cause_count = round->listed = round->next = round->failures = 0;
	free_results(&round->results);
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

/* Counts the current visit as missed.  "obstacle" is recorded as the reason if it is the round's first. */
static void
count_miss(CatalogRound *round, const char *obstacle)
{
	if (round->progress.missed_count++ == 0)
	{
		round->progress.missed = round->progress.database;
		strlcpy(round->progress.obstacle, obstacle, sizeof(round->progress.obstacle));
	}
}

/*
 * Ends a visit that could not be finished.  Its result is what the worker has got so far, together
 * with the ranked results of the last round for the same database.  If the visit was to list the databases,
 * the round ends, and the databases that it has not reached keep their ranked results too.
 *
 * The same goes for the sources of collations.  A database that the last round has not seen may use any.
 */
static void
give_up_visit(CatalogRound *round, FitVisit *visit)
{
	FitList    *kept = palloc(sizeof(FitList));
	uint32		sources = visit->collation_sources;
	bool		was_seen = false;

	for (const VisitResult *former = round->settled_results; former != NULL; former = former->next)
	{
		if (former->database == round->progress.database)
		{
			fit_list_keep_ranked(&visit->found, &former->found);
			sources |= former->collation_sources;
			was_seen = true;
		}
		else if (is_listing(round) && former->database > last_listed(round))
		{
			kept->count = kept->cause_count = 0;
			fit_list_keep_ranked(kept, &former->found);
			add_result(round, former->database, kept, former->collation_sources);
		}
	}
	pfree(kept);
	add_result(round, round->progress.database, &visit->found, was_seen ? sources : ALL_COLLATION_SOURCES);
	round->has_last_list |= is_listing(round);
	end_visit(round);
}

/*
 * Records why a visit has failed in all of its attempts.  A fault of this host is added to what the visit has
 * found, since a client would get the same error.  Any other failure says nothing about the host.
 */
static void
record_failure(CatalogRound *round, FitVisit *visit)
{
	if (visit->outcome == VISIT_FAILED)
		fit_list_add(&visit->found, FINDING_DATABASE_UNUSABLE, FIT_RANKED, visit->error,
					 is_listing(round) ? psprintf("the shared catalogs cannot be read: %s", visit->error) :
					 psprintf("the database with OID %u cannot be used: %s", round->progress.database, visit->error));
	else if (visit->outcome == VISIT_BAD_SETTING)
		count_miss(round, psprintf("a setting of the database cannot be applied: %s", visit->error));
	else if (visit->outcome == VISIT_UNFINISHED)
		count_miss(round, "the worker has failed");
	else
		count_miss(round, psprintf("the worker has failed: %s", visit->error));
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

	if (round->is_worker_late)
		give_up_visit(round, visit);
	else if (visit->outcome == VISIT_DONE)
	{
		add_result(round, round->progress.database, &visit->found, visit->collation_sources);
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
	else if (++round->failures == DATABASE_WORKER_ENTRANCES)
	{
		record_failure(round, visit);
		give_up_visit(round, visit);
	}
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
		if (!round->is_worker_unwanted && !round->is_worker_late)
			count_miss(round, "the time was up");
		round->is_worker_late = true;
	}
	return false;
}

/* Ends a round that has no more visits to make.  Its result replaces that of the previous round. */
static void
settle(CatalogRound *round)
{
	round->progress.is_complete = true;
	round->settled = round->found;
	round->settled_progress = round->progress;
	free_results(&round->settled_results);
	round->settled_results = round->results;
	round->results = NULL;
}

void
catalog_round_advance(CatalogRound *round, uint64 now_ns)
{
	VisitPlan	plan = {.lists_templates = round->has_templates};

	if (round->worker != NULL && !watch_worker(round, now_ns))
		return;
	if (is_listing(round) && round->has_last_list)
	{
		settle(round);
		return;
	}

	if (!is_listing(round))
		plan.database = round->databases[round->next];
	else
		plan.after = last_listed(round);
	plan.entrance = round->failures;

	round->worker = catalog_visit_start(plan);
	if (round->worker != NULL && !round->is_locked_out)
		round->progress.visit_ns = now_ns;
	round->is_worker_unwanted = round->is_worker_late = round->is_locked_out = false;
	round->progress.database = plan.database;
	round->progress.lacks_slot = round->worker == NULL;
	if (!round->progress.lacks_slot)
		round->slot_lacked_ns = 0;
	else if (round->slot_lacked_ns == 0)
		round->slot_lacked_ns = now_ns;
}

/* Returns the message about the visits that a round has missed. */
static const char *
describe_misses(const FitProgress *progress)
{
	const char *first = OidIsValid(progress->missed) ?
	psprintf("the database with OID %u was not checked, as %s", progress->missed, progress->obstacle) :
	psprintf("the databases were not checked, as %s", progress->obstacle);

	return progress->missed_count == 1 ? first : psprintf("%s (and %d more)", first, progress->missed_count - 1);
}

void
catalog_round_summarize(const CatalogRound *round, FitList *summary, uint64 now_ns)
{
	const FitProgress *settled = &round->settled_progress;
	const FitProgress *progress = settled->missed_count > 0 ? settled : &round->progress;

	fit_list_summarize(summary, &round->settled);
	fit_list_supplement(summary, &round->found);
	if (round->slot_lacked_ns != 0 && now_ns - round->slot_lacked_ns >= SLOT_LIMIT_NS)
		fit_list_add(summary, FINDING_DATABASE_NOT_CHECKED, FIT_REPORTED, "",
					 "the databases were not checked, as no worker slot was free");
	else if (progress->missed_count > 0)
		fit_list_add(summary, FINDING_DATABASE_NOT_CHECKED, FIT_REPORTED, "", describe_misses(progress));
}
