/*-------------------------------------------------------------------------
 *
 * turn.c
 *		Lets runs of a command that began on several hosts at once take turns.
 *
 * An announcement has the form "pg_leaderctl QUEUE TICKET ID PURPOSE LEADER
 * BEGAN".  The ticket is the run's position in the queue, and is 0 while the
 * run chooses one.  BEGAN is in milliseconds by the clock of the server that
 * shows the announcement, so the clocks of the hosts need not agree.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/cluster/turn.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "common/logging.h"

#define PAUSE_US		50000

/*
 * The time limit for a server's first answer.  It is short, because a hung
 * server may be the very reason for the command, and should not delay it.
 */
#define ANSWER_LIMIT_US	INT64CONST(1000000)

#define NOW_MS			"(1000 * extract(epoch FROM clock_timestamp()))::bigint"

/*
 * The query that sets this run's announcement, and returns those of the other
 * runs.  Since any role can choose its application_name, it counts only
 * sessions of roles that could run the command anyway.  It also ignores
 * sessions that have been idle for long, which may belong to a host that is
 * lost.
 */
#define ANNOUNCE \
"SELECT pg_leader_leader_id(), pg_leader_term(), to_hex(now_ms)," \
" (SELECT string_agg(substr(application_name, length(prefix) + 1), ',') FROM pg_stat_activity, pg_roles AS r" \
"  WHERE starts_with(application_name, prefix) AND application_name <> own AND r.oid = usesysid AND" \
"   (rolsuper OR rolreplication OR rolname = session_user) AND" \
"   (state_change < now() - interval '10 min') IS NOT TRUE)," \
" " CTL_RUN_NOTE("NULL::text") ", to_hex(" NOW_MS ")" \
" FROM (SELECT (1000 * extract(epoch FROM now()))::bigint, 'pg_leaderctl %s ') AS given(now_ms, prefix)," \
" set_config('application_name', prefix || '%x %08x %04x %d ' || to_hex(now_ms - " INT64_FORMAT "), false) AS own"

/*
 * The query that writes the run's note and withdraws its announcement.  The
 * note is written first here, and read last in ANNOUNCE, so a run that finds
 * the announcement gone is sure to find the note.
 */
#define FAREWELL \
"SELECT " CTL_RUN_NOTE("%s") ", set_config('application_name', 'pg_leaderctl', false)" \
" FROM (SELECT " NOW_MS ") AS given(now_ms)"

enum
{
	OWN_LEADER_ID, OWN_TERM, OWN_NOW, OTHERS, NOTE, NOTE_READ_AT
};

/*
 * A summary of the other runs in the queue: their highest ticket, and whether
 * one is ahead of this run.
 */
typedef struct Others
{
	uint32		last_ticket;
	bool		is_one_ahead;
} Others;

static CtlTurn *turns = NULL;

/*
 * Returns the leader's ID as reported by the node with the highest term among
 * those that know a leader, or -1.
 */
static int
find_leader(const CtlTurn *turn)
{
	const CtlNode *latest = turn->nodes;

	for (const CtlNode *node = turn->nodes; node < turn->nodes + turn->count; node++)
	{
		if (ctl_view_field(node, OWN_LEADER_ID) &&
			(!ctl_view_field(latest, OWN_LEADER_ID) ||
			 ctl_view_number(node, OWN_TERM, 0) > ctl_view_number(latest, OWN_TERM, 0)))
			latest = node;
	}
	return (int) ctl_view_number(latest, OWN_LEADER_ID, -1);
}

/*
 * Runs of a command on several hosts queue by ticket numbers, and each
 * announces at the servers its ticket, its "purpose" (a digest of its
 * arguments), when it began and which node led then.  This parses the other
 * runs' announcements in one server's answer, and updates *others.
 *
 * From runs with the same purpose that are ahead in the queue, this run
 * adopts the earliest start and the leader at that time.  Another run's age
 * is counted back from the present instead of from the server's answer, so
 * that an age never grows by being passed from run to run.
 */
static void
read_others(CtlTurn *turn, const CtlNode *node, Others *others)
{
	char	   *list = pg_strdup(ctl_view_field(node, OTHERS));
	int64		now_ms = strtoll(ctl_view_field(node, OWN_NOW), NULL, 16);

	for (char *rest = list; rest;)
	{
		char	   *place = strsep(&rest, ",");
		uint32		ticket = (uint32) strtoul(place, &place, 16);
		uint32		id = (uint32) strtoul(place, &place, 16);
		uint32		purpose = (uint32) strtoul(place, &place, 16);
		int			leader_id = (int) strtol(place, &place, 10);
		int64		age_ms = now_ms - strtoll(place, NULL, 16);
		bool		is_ahead = ticket < turn->ticket || (ticket == turn->ticket && id < turn->id);

		if (id == turn->id)
			continue;
		others->last_ticket = Max(others->last_ticket, ticket);
		others->is_one_ahead |= is_ahead;
		if (purpose != turn->purpose || ticket == 0 || (turn->ticket != 0 && !is_ahead) ||
			age_ms < 0 || age_ms > now_ms / 2)
			continue;
		turn->is_shared = true;
		turn->told_began_us = Min(turn->told_began_us, ctl_clock_now_us() - 1000 * age_ms);
		if (leader_id >= 0 && ticket < turn->adopted_ticket)
		{
			turn->told_leader_id = leader_id;
			turn->adopted_ticket = ticket;
		}
	}
	pg_free(list);
}

/*
 * Announces this run of the command, and its place in the queue of runs, in
 * the application_name of a session at each server.  Summarizes in *others
 * what the runs on other hosts have announced.  Returns the number of servers
 * that have answered.
 */
static int
announce(CtlTurn *turn, int64 limit_us, Others *others)
{
	char	   *query = psprintf(ANNOUNCE, turn->queue, turn->ticket, turn->id, turn->purpose,
								 turn->told_leader_id, (ctl_clock_now_us() - turn->told_began_us) / 1000);
	int			answered = 0;

	memset(others, 0, sizeof(*others));
	ctl_query_ask_some(&turn->servers, turn->nodes, turn->count, turn->is_asked, query, ctl_clock_now_us() + limit_us);
	pg_free(query);
	for (int i = 0; i < turn->count; i++)
	{
		CtlNode    *node = &turn->nodes[i];

		/*
		 * Stop using a server that has timed out or refused.  Do not use a
		 * connection pooler either, which would give the session, with the
		 * application_name that announces our run, to another client.
		 */
		turn->is_asked[i] &= !node->is_pooler && !node->has_timed_out && node->state != CTL_REFUSED;
		answered += node->state == CTL_ANSWERED;
		if (ctl_view_field(node, OTHERS))
			read_others(turn, node, others);
	}
	return answered;
}

/*
 * Returns the run's "purpose": a digest that is the same for runs with the
 * same command and arguments.
 */
static uint32
digest_purpose(const Ctl *ctl)
{
	const char *text = psprintf("%s %d %d %d", ctl->command, ctl->node_id, ctl->only_pending,
								ctl->replaced_primary_id);
	uint32		digest = 0;

	for (const SimpleStringListCell *cell = ctl->zones.head; cell; cell = cell->next)
		text = psprintf("%s %s", text, cell->val);
	for (; *text != '\0'; text++)
		digest = (digest * 31 + (unsigned char) *text) % 65521;
	return digest;
}

/*
 * The atexit() handler, which leaves all queues in which this program has
 * lined up with its runs on other hosts.
 */
static void
end_all(void)
{
	for (CtlTurn *turn = turns; turn; turn = turn->next)
		(void) ctl_turn_end(turn);
}

/*
 * Allocates a CtlTurn, the state with which this run of a command queues with
 * its runs on other hosts.  It has its own connections to the servers.  Also
 * arranges to leave the queue at exit.
 */
static CtlTurn *
make_turn(const Ctl *ctl, const char *queue)
{
	CtlTurn    *turn = pg_malloc0(sizeof(CtlTurn));

	turn->began_us = turn->told_began_us = turn->own_began_us = ctl->began_us;
	turn->leader_id = turn->told_leader_id = -1;
	turn->is_silent = ctl->quiet || ctl->json;
	turn->answer_us = ctl->limit_us;
	turn->adopted_ticket = PG_UINT32_MAX;
	turn->queue = queue;
	turn->purpose = digest_purpose(ctl);
	turn->owner = getpid();
	turn->count = ctl->dry_run ? 0 : ctl->count;
	turn->nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	turn->is_asked = pg_malloc0(ctl->count * sizeof(bool));
	for (int i = 0; i < turn->count; i++)
	{
		turn->nodes[i].server = ctl->nodes[i].server;
		turn->is_asked[i] = !ctl->nodes[i].is_pooler && !ctl->nodes[i].has_timed_out;
		turn->nodes[i].is_pooler = ctl->nodes[i].is_pooler;
		turn->nodes[i].changes_session = true;
		if (ctl->nodes[i].known_failure)
			ctl_query_exclude(&turn->nodes[i], ctl->nodes[i].known_failure);
	}

	/*
	 * Keep query.c from setting application_name in each query, which would
	 * for a moment hide the name by which other runs see this one in the
	 * queue.
	 */
	turn->servers = *ctl->servers;
	turn->servers.has_application_name = true;
	if (getentropy(&turn->id, sizeof(turn->id)) != 0)
		turn->id = (uint32) (turn->owner ^ turn->began_us);
	if (!turns)
		atexit(end_all);
	turn->next = turns;
	return turns = turn;
}

/*
 * Records in *turn when the first of the runs of this command on several
 * hosts began, which node led then, and the data ("memo") that the previous
 * run has left.  The sources are what the runs ahead in the queue have
 * announced, and the newest of the notes that finished runs leave at the
 * servers.  The note's start and leader are used only if this run is a
 * latecomer that still belongs to those runs (run_note.h).
 */
static void
adopt(CtlTurn *turn)
{
	CtlRunNote	newest = {.ended_us = PG_INT64_MIN};
	bool		is_same;

	for (const CtlNode *node = turn->nodes; node < turn->nodes + turn->count; node++)
	{
		const char *text = ctl_view_field(node, NOTE);
		CtlRunNote	note;

		if (text && ctl_run_note_read(text, strtoll(ctl_view_field(node, NOTE_READ_AT), NULL, 16), &note) &&
			note.ended_us > newest.ended_us)
			newest = note;
	}
	is_same = newest.ended_us > PG_INT64_MIN && newest.purpose == turn->purpose;
	strlcpy(turn->memo, is_same ? newest.memo : "", sizeof(turn->memo));
	turn->began_us = turn->told_began_us;
	turn->leader_id = turn->told_leader_id;
	turn->note.hosts[0] = '\0';
	if (!is_same || !ctl_run_note_is_late(&newest, turn->own_began_us))
		return;
	turn->is_late |= !turn->is_shared;
	turn->is_shared = true;
	turn->began_us = Min(turn->began_us, newest.began_us);
	if (newest.leader_id >= 0)
		turn->leader_id = newest.leader_id;
	turn->note = newest;
}

CtlTurn *
ctl_turn_take(const Ctl *ctl, const char *queue, int64 limit_us, bool (*is_interrupted) (void))
{
	CtlTurn    *turn = make_turn(ctl, queue);
	int64		end_us = ctl_clock_now_us() + limit_us;
	int64		answer_us = Min(ANSWER_LIMIT_US, ctl->limit_us);
	bool		has_told = turn->is_silent;
	Others		others;

	if (turn->count == 0)
		return turn;

	/*
	 * If no majority of the servers answers within ANSWER_LIMIT_US, they may
	 * all be slow rather than hung.  Try again with ctl->limit_us.
	 */
	if (2 * announce(turn, answer_us, &others) <= turn->count)
	{
		for (int i = 0; i < turn->count; i++)
			turn->is_asked[i] |= turn->nodes[i].has_timed_out;
		answer_us = ctl->limit_us;
		(void) announce(turn, answer_us, &others);
	}
	if (turn->told_leader_id < 0)
		turn->told_leader_id = find_leader(turn);
	turn->ticket = others.last_ticket + 1;
	while (announce(turn, answer_us, &others) > 0 && others.is_one_ahead && ctl_clock_now_us() < end_us &&
		   !(is_interrupted && is_interrupted()))
	{
		if (!has_told)
			pg_log_info("waiting for another run of \"%s\"", queue);
		has_told = true;
		pg_usleep(PAUSE_US);
		answer_us = ctl->limit_us;
	}
	adopt(turn);
	return turn;
}

void
ctl_turn_yield(CtlTurn *turn, int64 limit_us)
{
	int64		end_us = ctl_clock_now_us() + limit_us;
	Others		others;

	turn->ticket = 0;
	(void) announce(turn, turn->answer_us, &others);
	turn->ticket = others.last_ticket + 1;
	do
		pg_usleep(PAUSE_US);
	while (announce(turn, turn->answer_us, &others) > 0 && others.is_one_ahead && ctl_clock_now_us() < end_us);
	adopt(turn);
}

void
ctl_turn_explain(const CtlTurn *turn)
{
	if (turn->is_late && !turn->is_silent)
		pg_log_info("another host has just run this command; to repeat it, run it here again");
}

void
ctl_turn_renew(CtlTurn *turn)
{
	Others		others;

	for (int i = 0; i < turn->count; i++)
		turn->is_asked[i] = !turn->nodes[i].is_pooler;
	if (turn->count > 0)
		(void) announce(turn, ANSWER_LIMIT_US, &others);
}

/*
 * Leaves the queue of runs of this command: stores a note about this run at
 * the servers, for later runs, resets the application_name by which other
 * runs see this one, and closes the connections.  Returns how many servers
 * have stored the note.  Closing alone would not do: a session outlives its
 * connection by a moment, in which the next command could mistake itself for
 * part of this run.
 */
int
ctl_turn_end(CtlTurn *turn)
{
	int			noted = 0;

	if (turn->count == 0 || turn->owner != getpid())
		return 0;
	turn->note.began_us = turn->began_us;
	turn->note.purpose = turn->purpose;
	turn->note.leader_id = turn->leader_id;
	strlcpy(turn->note.memo, turn->memo, sizeof(turn->note.memo));
	for (int i = 0; i < turn->count; i++)
		turn->is_asked[i] = turn->nodes[i].state == CTL_ANSWERED;
	ctl_query_ask_some(&turn->servers, turn->nodes, turn->count, turn->is_asked,
					   psprintf(FAREWELL, ctl_run_note_compose(&turn->note)),
					   ctl_clock_now_us() + (turn->memo[0] != '\0' ? turn->answer_us : ANSWER_LIMIT_US));
	for (int i = 0; i < turn->count; i++)
		noted += ctl_view_field(&turn->nodes[i], 0) != NULL;
	ctl_query_end(turn->nodes, turn->count);
	turn->count = 0;
	return noted;
}
