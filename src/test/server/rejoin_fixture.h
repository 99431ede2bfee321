/*-------------------------------------------------------------------------
 *
 * rejoin_fixture.h
 *		Stand-ins for the other servers, the programs and the files with which a rejoin
 *		works.
 *
 * For one source file of a program only, behind shared_fixture.h.  That file defines
 * the three functions that are declared here.
 *
 *-------------------------------------------------------------------------
 */
#ifndef REJOIN_FIXTURE_H
#define REJOIN_FIXTURE_H

#include "access/xlogrecovery.h"
#include "failover/archive/archive_held.h"
#include "failover/fetch/archive_restore.h"
#include "failover/rejoin/rejoin.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_loss.h"
#include "failover/rejoin/rejoin_save.h"
#include "failover/rejoin/rejoin_tools.h"
#include "failover/wal/wal_scan.h"
#include "failover/server/restart.h"
#include "process/program.h"
#include "failover/wal/progress.h"
#include "failover/rejoin/rejoin_counts.h"
#include "failover/server/transition.h"

/* A letter for each thing that a rejoin does; capitals change or remove data. */
typedef enum Deed
{
	CHECK_FILES = 'f',
	CHECK_VOLUMES = 'v',
	CHECK_PROGRAM = 'g',
	EVACUATE = 'e',
	CHECK_SOURCE = '?',
	CHECK_COMMITS = 'c',
	CHECK_FORK = 'k',			/* the rewound data has the WAL that follows */
	SAVE_WAL = 'w',
	SET_ASIDE = 'A',
	RECOVER = 'S',
	START_REWIND = 'r',
	REWIND = 'R',
	COPY_PRIMARY = 'b',
	COPY_STANDBY = 's',
	CLEAR = 'X',
	DROP_FORMER = 'D',
	RETURN_FORMER = 'F',
	RETURN_COPY = 'C',
	PAUSE = 'p'
} Deed;

static bool succeeds(Deed deed);

/* Sets is_primary and position; false: that node is down. */
static bool answers(RejoinSource *source);

static void check_loss(TimeLineID own_timeline, bool is_foreign);

/* A history that ends with this timeline lacks acknowledged commits. */
#define LOSING_TIMELINE	99

#define FORK			0xA28

static bool is_copy_losing;
static RaftPosition known_committed;
static TimeLineID replayed_timeline;
static char *holding_error;
static HeldOccasion held_occasion;
static bool is_source_busy;
static bool was_source_awaited;
static char *source_obstacle;
static int	near_id = -1;		/* the standby for which the primary vouches */
static bool is_primary_watched;
static int64 copy_s;			/* how long each copy takes */
static CloneShortage lack;		/* needed_bytes 0: there is room */
static bool former_takes_room;
static int	outcomes[REJOIN_OUTCOMES];
static XLogRecPtr checked_fork;
static RaftPosition recovered_to;
static bool has_archive;
static bool is_inconsistent;	/* replay has not reached a consistent state */
static int	copied_id;			/* the source of the last base backup */
static bool has_copy_files;		/* a base backup has left files */
static bool has_tablespaces;	/* the data that is set aside has all of the
								 * source's */

void
rejoin_counts_load(void)
{
}

void
rejoin_counts_add(RejoinOutcome outcome)
{
	outcomes[outcome]++;
}

static char *
error_of(Deed deed)
{
	return succeeds(deed) ? NULL : psprintf("error\nof %c", deed);
}

char *
program_check(const char *name)
{
	return error_of(CHECK_PROGRAM);
}

char *
rejoin_files_check_replace(void)
{
	return error_of(CHECK_VOLUMES);
}

char *
rejoin_files_check_rewind(void)
{
	return error_of(CHECK_FILES);
}

char *
rejoin_files_check_former(void)
{
	return error_of(CHECK_FILES);
}

void
rejoin_files_set_aside(void)
{
	has_tablespaces = false;
	(void) succeeds(SET_ASIDE);
}

void
rejoin_files_add_tablespaces(List *leaders_places)
{
	has_tablespaces = true;
}

void
rejoin_files_prepare_copy(List *leaders_places)
{
	has_copy_files = false;
}

void
rejoin_files_clear(void)
{
	(void) succeeds(CLEAR);
}

void
rejoin_files_return(const char *directory)
{
	(void) succeeds(strcmp(directory, REJOIN_COPY) == 0 ? RETURN_COPY : RETURN_FORMER);
}

char *
rejoin_source_identify(RejoinSource *source)
{
	source->history = wal_history_parse(8, "");
	return answers(source) ? NULL : pstrdup("no answer");
}

char *
rejoin_source_check_rewind(RejoinSource *source, XLogRecPtr fork)
{
	checked_fork = fork;
	source->is_busy = is_source_busy;
	was_source_awaited = source->is_awaited;
	return error_of(CHECK_SOURCE);
}

void
rejoin_source_inspect(RejoinSource *source)
{
	source->obstacle = source_obstacle;
}

bool
rejoin_source_is_near(const RejoinSource *standby, const RejoinSource *primary)
{
	return standby->node_id == near_id;
}

bool
rejoin_tools_prepare_copy(RejoinCopy *copy, CloneShortage *shortage)
{
	*shortage = lack;
	return lack.needed_bytes == 0;
}

void
rejoin_files_drop_former(void)
{
	(void) succeeds(DROP_FORMER);
	if (former_takes_room)
		lack.needed_bytes = 0;
}

void
rejoin_loss_assess(TimeLineID own_timeline, bool is_foreign, List *other,
				   RejoinLoss *loss)
{
	check_loss(own_timeline, is_foreign);
	loss->fork = FORK;
	loss->is_acknowledged = !succeeds(CHECK_COMMITS) || wal_history_timeline(other) == LOSING_TIMELINE;
	loss->acknowledged = 90;
}

/* What the old data has that the cluster has not written. */
static OutsideLoss outside_loss;

static OutsideLoss
assess_outside(const RejoinLoss *loss)
{
	return outside_loss;
}

bool
rejoin_save_wal(const RejoinLoss *loss, int64 planned_at_s)
{
	return succeeds(SAVE_WAL);
}

WalScan
wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to)
{
	WalScan		scan = {.end = succeeds(CHECK_FORK) ? to : from};

	return scan;
}

char *
rejoin_tools_recover(const char *directory, TimeLineID timeline, XLogRecPtr fork)
{
	assert_string_equal(directory, REJOIN_FORMER);
	recovered_to.timeline = timeline;
	recovered_to.lsn = fork;
	return error_of(RECOVER);
}

char *
rejoin_tools_rewind(const char *directory, RejoinSource *source, bool *is_untouched)
{
	char	   *problem = error_of(START_REWIND);

	assert_true(strcmp(directory, REJOIN_FORMER) == 0 && has_tablespaces);
	*is_untouched = source->may_stay_busy = problem != NULL;
	return problem != NULL ? problem : error_of(REWIND);
}

char *
rejoin_tools_copy(RejoinCopy *copy)
{
	copy->history = is_copy_losing ? wal_history_parse(LOSING_TIMELINE, "") : copy->source->history;
	assert_false(has_copy_files);
	has_copy_files = true;
	copied_id = copy->source->node_id;
	copy->busy_s = copy_s;
	is_primary_watched = copy->watched != NULL;
	return error_of(copy->source->is_primary ? COPY_PRIMARY : COPY_STANDBY);
}

char *
archive_held_collect(HeldOccasion occasion)
{
	if (occasion != HELD_AT_START)
		held_occasion = occasion;
	return holding_error;
}

char *
archive_held_evacuate(void)
{
	return error_of(EVACUATE);
}

bool
archive_restore_is_configured(void)
{
	return has_archive;
}

void
rejoin_tools_pause(int seconds)
{
	now_ns += seconds * CLOCK_NS_PER_S;
	(void) succeeds(PAUSE);
}

void
restart_suspend_service(void)
{
}

void
restart_tell_state(ServerState state)
{
}

bool
restart_is_reload_pending(void)
{
	return false;
}

void
restart_server(void)
{
	elog(ERROR, "restart");
}

bool
transition_make(ServerSet events)
{
	return true;
}

RaftPosition
progress_read_committed(void)
{
	return known_committed;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	*replayTLI = replayed_timeline;
	return 1;
}

bool
HotStandbyActive(void)
{
	return replayed_timeline != 0 && !is_inconsistent;
}

#endif							/* REJOIN_FIXTURE_H */
