/*-------------------------------------------------------------------------
 *
 * ticket.c
 *		Queues the runs of a command that began on several hosts at once.
 *
 * An announcement has the form "pg_leaderctl QUEUE TICKET ID PURPOSE LEADER
 * BEGAN".  The number is the run's position in the queue, and is 0 while the
 * run chooses one.  BEGAN is in milliseconds by the clock of the server that
 * shows the announcement, so the clocks of the hosts need not agree.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/cluster/ticket.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "common/logging.h"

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
" " CTL_RUN_MEMO("NULL::text") ", to_hex(" NOW_MS ")" \
" FROM (SELECT (1000 * extract(epoch FROM now()))::bigint, 'pg_leaderctl %s ') AS given(now_ms, prefix)," \
" set_config('application_name', prefix || '%x %08x %04x %d ' || to_hex(now_ms - " INT64_FORMAT "), false) AS own"

/*
 * The query that writes the run's memo and withdraws its announcement.  The
 * memo is written first here, and read last in ANNOUNCE, so a run that finds
 * the announcement gone is sure to find the memo.
 */
#define FAREWELL \
"SELECT " CTL_RUN_MEMO("%s") ", set_config('application_name', 'pg_leaderctl', false)" \
" FROM (SELECT " NOW_MS ") AS given(now_ms)"

enum
{
	OWN_LEADER_ID, OWN_TERM, OWN_NOW, OTHERS, MEMO, MEMO_READ_AT
};

/*
 * A summary of the other runs in the queue: their highest number, and whether
 * one is ahead of this run.
 */
typedef struct Others
{
	uint32		last_number;
	bool		is_one_ahead;
} Others;

static CtlTicket *tickets = NULL;

/*
 * Returns the leader's ID as reported by the node with the highest term among
 * those that know a leader, or -1.
 */
static int
find_leader(const CtlTicket *ticket)
{
	const CtlNode *latest = ticket->nodes;

	for (const CtlNode *node = ticket->nodes; node < ticket->nodes + ticket->count; node++)
	{
		if (ctl_view_field(node, OWN_LEADER_ID) &&
			(!ctl_view_field(latest, OWN_LEADER_ID) ||
			 ctl_view_number(node, OWN_TERM, 0) > ctl_view_number(latest, OWN_TERM, 0)))
			latest = node;
	}
	return (int) ctl_view_number(latest, OWN_LEADER_ID, -1);
}

/*
 * Runs of a command on several hosts queue by numbers, and each
 * announces at the servers its number, its "purpose" (a digest of its
 * arguments), when it began and which node led then.  This parses the other
 * runs' announcements in one server's answer, and updates *others.
 *
 * From runs with the same purpose that are ahead in the queue, this run
 * adopts the earliest start and the leader at that time.  Another run's age
 * is counted back from the present instead of from the server's answer, so
 * that an age never grows by being passed from run to run.
 */
static void
read_others(CtlTicket *ticket, const CtlNode *node, Others *others)
{
	char	   *list = pg_strdup(ctl_view_field(node, OTHERS));
	int64		now_ms = strtoll(ctl_view_field(node, OWN_NOW), NULL, 16);

	for (char *rest = list; rest;)
	{
		char	   *place = strsep(&rest, ",");
		uint32		number = (uint32) strtoul(place, &place, 16);
		uint32		id = (uint32) strtoul(place, &place, 16);
		uint32		purpose = (uint32) strtoul(place, &place, 16);
		int			leader_id = (int) strtol(place, &place, 10);
		int64		age_ms = now_ms - strtoll(place, NULL, 16);
		bool		is_ahead = number < ticket->number || (number == ticket->number && id < ticket->id);

		if (id == ticket->id)
			continue;
		others->last_number = Max(others->last_number, number);
		others->is_one_ahead |= is_ahead;
		if (purpose != ticket->purpose || number == 0 || (ticket->number != 0 && !is_ahead) ||
			age_ms < 0 || age_ms > now_ms / 2)
			continue;
		ticket->is_shared = true;
		ticket->told_began_us = Min(ticket->told_began_us, ctl_clock_now_us() - 1000 * age_ms);
		if (leader_id >= 0 && number < ticket->adopted_number)
		{
			ticket->told_leader_id = leader_id;
			ticket->adopted_number = number;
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
announce(CtlTicket *ticket, int64 limit_us, Others *others)
{
	char	   *query = psprintf(ANNOUNCE, ticket->queue, ticket->number, ticket->id, ticket->purpose,
								 ticket->told_leader_id, (ctl_clock_now_us() - ticket->told_began_us) / 1000);
	int			answered = 0;

	memset(others, 0, sizeof(*others));
	ctl_query_ask_some(&ticket->servers, ticket->nodes, ticket->count, ticket->is_asked, query,
					   ctl_clock_now_us() + limit_us);
	pg_free(query);
	for (int i = 0; i < ticket->count; i++)
	{
		CtlNode    *node = &ticket->nodes[i];

		/*
		 * Stop using a server that has timed out or refused.  Do not use a
		 * connection pooler either, which would give the session, with the
		 * application_name that announces our run, to another client.
		 */
		ticket->is_asked[i] &= !node->is_pooler && !node->has_timed_out && node->state != CTL_REFUSED;
		answered += node->state == CTL_ANSWERED;
		if (ctl_view_field(node, OTHERS))
			read_others(ticket, node, others);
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
	for (CtlTicket *ticket = tickets; ticket; ticket = ticket->next)
		ctl_ticket_end(ticket);
}

/*
 * Allocates a CtlTicket, the state with which this run of a command queues with
 * its runs on other hosts.  It has its own connections to the servers.  Also
 * arranges to leave the queue at exit.
 */
static CtlTicket *
make_ticket(const Ctl *ctl, const char *queue)
{
	CtlTicket  *ticket = pg_malloc0(sizeof(CtlTicket));

	ticket->began_us = ticket->told_began_us = ticket->own_began_us = ctl->began_us;
	ticket->leader_id = ticket->told_leader_id = -1;
	ticket->is_silent = ctl->quiet || ctl->json;
	ticket->answer_us = ctl->limit_us;
	ticket->adopted_number = PG_UINT32_MAX;
	ticket->queue = queue;
	ticket->purpose = digest_purpose(ctl);
	ticket->owner = getpid();
	ticket->count = ctl->dry_run ? 0 : ctl->count;
	ticket->nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	ticket->is_asked = pg_malloc0(ctl->count * sizeof(bool));
	for (int i = 0; i < ticket->count; i++)
	{
		ticket->nodes[i].server = ctl->nodes[i].server;
		ticket->is_asked[i] = !ctl->nodes[i].is_pooler && !ctl->nodes[i].has_timed_out;
		ticket->nodes[i].is_pooler = ctl->nodes[i].is_pooler;
		ticket->nodes[i].changes_session = true;
		if (ctl->nodes[i].known_failure)
			ctl_query_exclude(&ticket->nodes[i], ctl->nodes[i].known_failure);
	}

	/*
	 * Keep query.c from setting application_name in each query, which would
	 * for a moment hide the name by which other runs see this one in the
	 * queue.
	 */
	ticket->servers = *ctl->servers;
	ticket->servers.has_application_name = true;
	if (getentropy(&ticket->id, sizeof(ticket->id)) != 0)
		ticket->id = (uint32) (ticket->owner ^ ticket->began_us);
	if (!tickets)
		atexit(end_all);
	ticket->next = tickets;
	return tickets = ticket;
}

/*
 * Records in *ticket when the first of the runs of this command on several
 * hosts began, which node led then, and the data that the previous
 * run has left.  The sources are what the runs ahead in the queue have
 * announced, and the newest of the memos that finished runs leave at the
 * servers.  The memo's start and leader are used only if this run is a
 * latecomer that still belongs to those runs (run_memo.h).
 */
static void
adopt(CtlTicket *ticket)
{
	CtlRunMemo	newest = {.ended_us = PG_INT64_MIN};
	bool		is_same;

	for (const CtlNode *node = ticket->nodes; node < ticket->nodes + ticket->count; node++)
	{
		const char *text = ctl_view_field(node, MEMO);
		CtlRunMemo	memo;

		if (text && ctl_run_memo_read(text, strtoll(ctl_view_field(node, MEMO_READ_AT), NULL, 16), &memo) &&
			memo.ended_us > newest.ended_us)
			newest = memo;
	}
	is_same = newest.ended_us > PG_INT64_MIN && newest.purpose == ticket->purpose;
	strlcpy(ticket->payload, is_same ? newest.payload : "", sizeof(ticket->payload));
	ticket->began_us = ticket->told_began_us;
	ticket->leader_id = ticket->told_leader_id;
	ticket->memo.hosts[0] = '\0';
	if (!is_same || !ctl_run_memo_is_late(&newest, ticket->own_began_us))
		return;
	ticket->is_late |= !ticket->is_shared;
	ticket->is_shared = true;
	ticket->began_us = Min(ticket->began_us, newest.began_us);
	if (newest.leader_id >= 0)
		ticket->leader_id = newest.leader_id;
	ticket->memo = newest;
}

/* Keeps a server that has missed the first announcement from getting all of a short --timeout once more. */
static void
charge_silence(const CtlTicket *ticket, const Ctl *ctl)
{
	int64		limit_us = ctl_wait_shortened_us(ctl->limit_us);

	for (int i = 0; i < ticket->count; i++)
	{
		if (ticket->nodes[i].has_timed_out && limit_us < ctl->limit_us)
			ctl->nodes[i].short_limit_us = limit_us;
	}
}

CtlTicket *
ctl_ticket_take(const Ctl *ctl, const char *queue, int64 limit_us, bool (*is_interrupted) (void))
{
	CtlTicket  *ticket = make_ticket(ctl, queue);
	CtlWait		wait = ctl_wait_begin_fixed(limit_us);
	int64		answer_us = Min(ANSWER_LIMIT_US, ctl->limit_us);
	char		awaited[NAMEDATALEN];
	Others		others;

	if (ticket->count == 0)
		return ticket;

	/*
	 * If no majority of the servers answers within ANSWER_LIMIT_US, they may
	 * all be slow rather than hung.  Try again with ctl->limit_us.
	 */
	if (2 * announce(ticket, answer_us, &others) <= ticket->count)
	{
		const CtlWait search = ctl_wait_remainder();

		for (int i = 0; i < ticket->count; i++)
			ticket->is_asked[i] |= ticket->nodes[i].has_timed_out;
		answer_us = ctl_wait_answer_limit_us(&search, ctl->limit_us);
		(void) announce(ticket, answer_us, &others);

		/* The command need not find this out again. */
		for (int i = 0; i < ticket->count; i++)
			ctl_query_share_silence(&ticket->nodes[i], &ctl->nodes[i]);
	}
	else
	{
		charge_silence(ticket, ctl);

		/*
		 * The servers that have not timed out get the usual time from now on,
		 * because one that misses it is given up, even if no majority
		 * remains.
		 */
		answer_us = Max(answer_us, ctl_wait_shortened_us(ctl->limit_us));
	}
	if (ticket->told_leader_id < 0)
		ticket->told_leader_id = find_leader(ticket);
	ticket->number = others.last_number + 1;
	snprintf(awaited, sizeof(awaited), "another run of \"%s\"", queue);
	wait.detail = "It has begun earlier, and such runs take turns.";
	wait.quiet_us = 0;
	while (announce(ticket, answer_us, &others) > 0 && others.is_one_ahead &&
		   !(is_interrupted && is_interrupted()) && ctl_wait_for(&wait, ticket->is_silent ? NULL : awaited))
		answer_us = ctl->limit_us;
	ctl_wait_conclude(&wait);
	adopt(ticket);
	return ticket;
}

void
ctl_ticket_yield(CtlTicket *ticket, int64 limit_us)
{
	CtlWait		wait = ctl_wait_begin_fixed(limit_us);
	Others		others;

	ticket->number = 0;
	(void) announce(ticket, ticket->answer_us, &others);
	ticket->number = others.last_number + 1;
	(void) ctl_wait_for(&wait, NULL);
	while (announce(ticket, ticket->answer_us, &others) > 0 && others.is_one_ahead && ctl_wait_for(&wait, NULL))
		;
	adopt(ticket);
}

void
ctl_ticket_explain(const CtlTicket *ticket)
{
	if (ticket->is_late && !ticket->is_silent)
		pg_log_info("another host has just run this command; to repeat it, run it here again");
}

void
ctl_ticket_renew(CtlTicket *ticket, const Ctl *ctl)
{
	Others		others;

	for (int i = 0; i < ticket->count; i++)
		ticket->is_asked[i] = !ticket->nodes[i].is_pooler && !ctl->nodes[i].has_timed_out;
	if (ticket->count > 0)
		(void) announce(ticket, ANSWER_LIMIT_US, &others);
}

/*
 * Leaves the queue of runs of this command: stores a memo about this run at
 * the servers, for later runs, resets the application_name by which other
 * runs see this one, and closes the connections.  Returns how many servers
 * have stored the memo.  Closing alone would not do: a session outlives its
 * connection by a moment, in which the next command could mistake itself for
 * part of this run.
 */
void
ctl_ticket_end(CtlTicket *ticket)
{
	if (ticket->count == 0 || ticket->owner != getpid())
		return;
	ticket->memo.began_us = ticket->began_us;
	ticket->memo.purpose = ticket->purpose;
	ticket->memo.leader_id = ticket->leader_id;
	strlcpy(ticket->memo.payload, ticket->payload, sizeof(ticket->memo.payload));
	for (int i = 0; i < ticket->count; i++)
		ticket->is_asked[i] = ticket->nodes[i].state == CTL_ANSWERED;
	ctl_query_ask_some(&ticket->servers, ticket->nodes, ticket->count, ticket->is_asked,
					   psprintf(FAREWELL, ctl_run_memo_compose(&ticket->memo)),
					   ctl_clock_now_us() + (ticket->payload[0] != '\0' ? ticket->answer_us : ANSWER_LIMIT_US));
	ctl_query_end(ticket->nodes, ticket->count);
	ticket->count = 0;
}
