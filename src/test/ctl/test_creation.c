/*-------------------------------------------------------------------------
 *
 * test_creation.c
 *		A simulation of the roll calls by which "setup" and "run" create a cluster.
 *
 * If this broke, there could be two clusters on one list of nodes, or an empty one beside a database that is in use.
 *
 * The hosts decide by the rules of roll_call/rules.c, and otherwise do what setup_command.c, run.c and roll_call.c do.
 * Any step of a host may take any time.  A datagram may be lost, late or repeated.  A host may be cut off, be
 * interrupted, lose its data, or be rebuilt, also while its former self still runs.  Only one host is never
 * rebuilt, which is all that the commands rely on.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "bin/roll_call/rules.h"

#define SEEDS			4000
#define EVENTS			2500
#define NODES_MAX		4
#define HOSTS_MAX		(NODES_MAX + 1)
#define DATAGRAMS_MAX	24
#define ID_BYTES		16
#define NOTHING			"-"

typedef enum Data
{
	NO_DATA,
	UNUSED_DATA,
	USED_DATA,
	STANDBY_DATA,
	NODE_DATA
} Data;

typedef enum Activity
{
	DOWN,
	CALLING,
	CREATING,					/* in "setup", or about to publish the draft */
	SERVING
} Activity;

typedef struct Host
{
	int			node;			/* its place in the list */
	bool		is_cut_off;

	/* Its files. */
	Data		data;
	uint64		database;		/* the system identifier of that data */
	bool		has_join_file;
	char		pledge[ID_BYTES];	/* empty if there is none */

	/* Its process. */
	Activity	activity;
	RunAnswer	volume;
	char		creation[ID_BYTES]; /* only on the first node of "run" */
	bool		wants_pledges;
	int			token;
	int			round;
	RunAnswer	answers[NODES_MAX];
	uint64		standby_of[NODES_MAX];
	int			tokens[NODES_MAX];
} Host;

typedef struct Datagram
{
	int			from;
	int			to;
	RunAnswer	answer;			/* ANSWER_NONE in a question */
	int			round;
	int			token;
	uint64		standby_of;
	char		about[ID_BYTES];
} Datagram;

typedef struct World
{
	bool		is_run;			/* the command is "run", and not "setup" */
	int			seed;
	uint64		random;
	int			last_id;
	int			count;
	int			survivor;
	int			host_count;		/* one more than "count" with a former self */
	Host		hosts[HOSTS_MAX];
	Datagram	datagrams[DATAGRAMS_MAX];
	int			datagram_count;
	int			clusters;
	bool		has_refused;
} World;

static int
random_below(World *world, int limit)
{
	world->random = world->random * UINT64CONST(6364136223846793005) + UINT64CONST(1442695040888963407);
	return (int) ((world->random >> 33) % limit);
}

static const char *
pledge_of(const Host *host)
{
	return host->pledge[0] != '\0' ? host->pledge : NULL;
}

static RunPledge
kind_of_pledge(const Host *host)
{
	return !pledge_of(host) ? PLEDGE_NONE : host->pledge[0] == '0' + host->node ? PLEDGE_OWN : PLEDGE_OTHER;
}

static void
choose_creation(World *world, const Host *host, char *creation)
{
	char		chosen[ID_BYTES];

	snprintf(chosen, ID_BYTES, "%d/%d", host->node, ++world->last_id);
	memmove(creation, kind_of_pledge(host) == PLEDGE_OWN ? host->pledge : chosen, ID_BYTES);
}

static const char *
own_creation(const Host *host)
{
	return host->creation[0] != '\0' ? host->creation : kind_of_pledge(host) != PLEDGE_NONE &&
		strchr(host->pledge, '/') ? host->pledge : NOTHING;
}

static uint64
standby_of(const Host *host)
{
	return host->data == STANDBY_DATA ? host->database : 0;
}

/* If the network is full, another datagram is lost. */
static void
send_datagram(World *world, Datagram datagram)
{
	int			place = world->datagram_count < DATAGRAMS_MAX ? world->datagram_count++ :
	random_below(world, DATAGRAMS_MAX);

	world->datagrams[place] = datagram;
}

static void
begin_round(World *world, Host *host)
{
	host->round = ++world->last_id;
	for (int node = 0; node < world->count; node++)
	{
		Datagram	question = {host->node, node, ANSWER_NONE, host->round};

		question.token = host->wants_pledges ? host->tokens[node] : 0;
		strlcpy(question.about, own_creation(host), ID_BYTES);
		host->answers[node] = ANSWER_NONE;
		if (node != host->node && !host->is_cut_off)
			send_datagram(world, question);
	}
	host->answers[host->node] = ctl_roll_call_rules_answer(host->volume, pledge_of(host), own_creation(host));
	host->standby_of[host->node] = standby_of(host);
}

static void
receive(World *world, Host *host, const Datagram *datagram)
{
	Datagram	reply = {host->node, datagram->from, ANSWER_NONE, datagram->round, host->token, standby_of(host)};

	if (datagram->answer != ANSWER_NONE)
	{
		if (datagram->round == host->round)
		{
			host->answers[datagram->from] = datagram->answer;
			host->standby_of[datagram->from] = datagram->standby_of;
			host->tokens[datagram->from] = datagram->token;
		}
		return;
	}
	reply.answer = ctl_roll_call_rules_answer(host->volume, pledge_of(host),
											  host->creation[0] != '\0' ? host->creation : datagram->about);
	if (reply.answer == ANSWER_EMPTY && datagram->token == host->token)
	{
		strlcpy(host->pledge, datagram->about, ID_BYTES);
		reply.answer = ANSWER_PLEDGED;
	}
	send_datagram(world, reply);
}

static void
deliver(World *world, bool is_repeated)
{
	int			place;
	Datagram	datagram;

	if (world->datagram_count == 0)
		return;
	place = random_below(world, world->datagram_count);
	datagram = world->datagrams[place];
	if (!is_repeated)
		world->datagrams[place] = world->datagrams[--world->datagram_count];
	for (Host *host = world->hosts; host < world->hosts + world->host_count; host++)
	{
		if (host->node == datagram.to && host->activity == CALLING && !host->is_cut_off)
			receive(world, host, &datagram);
	}
}

static void
start(World *world, Host *host)
{
	const HostFacts facts = {
		.has_files = host->data != NO_DATA,
		.has_database = host->data != NO_DATA,
		.has_join_file = host->has_join_file,
		.is_plain = !world->is_run && host->data != STANDBY_DATA,
		.is_plain_standby = host->data == STANDBY_DATA,
		.is_unused = !world->is_run && host->data == UNUSED_DATA
	};

	host->activity = host->data == NODE_DATA ? SERVING : CALLING;
	host->volume = ctl_roll_call_rules_volume(&facts);
	host->wants_pledges = false;
	host->token = ++world->last_id;
	if (world->is_run && host->node == 0)
		choose_creation(world, host, host->creation);
	if (host->activity == CALLING)
		begin_round(world, host);
}

static void
become_node(const World *world, Host *host)
{
	host->data = NODE_DATA;
	host->has_join_file = true;
	host->activity = SERVING;
	strlcpy(host->pledge, world->is_run ? "member" : "", ID_BYTES);
}

static void
create(World *world, Host *host)
{
	const Host *survivor = &world->hosts[world->survivor];

	if (++world->clusters > 1)
		fail_msg("seed %d: a second cluster is created", world->seed);
	if (survivor != host && survivor->data == USED_DATA)
		fail_msg("seed %d: a cluster is created beside a database in use", world->seed);
	if (host->data == STANDBY_DATA)
		fail_msg("seed %d: a standby is promoted", world->seed);
	if (survivor->data == STANDBY_DATA && (host->data != USED_DATA || host->database != survivor->database))
		fail_msg("seed %d: a cluster is created beside a standby of another database", world->seed);
	become_node(world, host);
}

static bool
finds_cluster(const World *world, const Host *host)
{
	for (const Host *other = world->hosts; other < world->hosts + world->host_count; other++)
	{
		if (other->activity == SERVING && !other->is_cut_off && !host->is_cut_off)
			return true;
	}
	return false;
}

static void
end_round_of_setup(World *world, Host *host)
{
	RunStep		step = ctl_roll_call_rules_step(host->answers, host->standby_of, world->count, host->node,
												host->database, kind_of_pledge(host));
	bool		refuses = step == STEP_REFUSE || step == STEP_LACK_PRIMARY || step == STEP_REFUSE_STANDBY;

	if (step == STEP_PLEDGE)
		choose_creation(world, host, host->pledge);
	host->wants_pledges = step >= STEP_PLEDGE;
	world->has_refused |= refuses;
	host->activity = step == STEP_CREATE ? CREATING : refuses ? DOWN : CALLING;
}

/* The draft is a part of the process here, as each start discards it. */
static void
end_round_of_run(const World *world, Host *host)
{
	for (int node = 0; node < world->count; node++)
	{
		if (host->node != 0 || ctl_roll_call_rules_is_obstacle(host->answers[node], host->wants_pledges))
			return;
	}
	if (host->wants_pledges)
		host->activity = CREATING;
	memcpy(host->pledge, host->creation, ID_BYTES);
	host->wants_pledges = true;
	host->volume = ANSWER_PLEDGED;
}

/* Lets a host take its next step. */
static void
advance(World *world, Host *host, bool looks_around)
{
	if (host->activity == DOWN)
		start(world, host);
	else if (host->activity == CREATING)
		create(world, host);
	else if (host->activity == CALLING && looks_around && finds_cluster(world, host) && host->data != USED_DATA)
		become_node(world, host);
	else if (host->activity == CALLING)
	{
		if (world->is_run)
			end_round_of_run(world, host);
		else
			end_round_of_setup(world, host);
		if (host->activity == CALLING)
			begin_round(world, host);
	}
}

static Host
make_host(World *world, int node)
{
	Host		host = {.node = node,.database = 1 + (random_below(world, 4) == 0)};

	if (random_below(world, 6) == 0)
		host.data = USED_DATA;
	else if (!world->is_run && random_below(world, 2) == 0)
		host.data = random_below(world, 5) == 0 ? STANDBY_DATA : UNUSED_DATA;
	return host;
}

static void
disturb(World *world, Host *host)
{
	int			fault = random_below(world, 10);

	if (fault == 0)
		host->is_cut_off = true;
	else if (fault <= 3)
		host->is_cut_off = false;
	else if (fault == 4)
		host->activity = DOWN;
	else if (fault == 5)
	{
		host->activity = DOWN;
		host->data = NO_DATA;
	}
	else if (host != &world->hosts[world->survivor] && host < world->hosts + world->count)
	{
		/* The former self may live on, and may be reached again. */
		if (fault == 6)
		{
			world->hosts[world->count] = *host;
			world->hosts[world->count].is_cut_off = true;
			world->host_count = world->count + 1;
		}
		*host = make_host(world, host->node);
	}
}

static World
make_world(bool is_run, int seed)
{
	World		world = {.is_run = is_run,.seed = seed,.random = seed};

	world.count = world.host_count = 2 + random_below(&world, NODES_MAX - 1);
	world.survivor = random_below(&world, world.count);
	for (int node = 0; node < world.count; node++)
		world.hosts[node] = make_host(&world, node);
	return world;
}

static void
play(World *world, int faults_in_1000)
{
	for (int i = 0; i < EVENTS; i++)
	{
		Host	   *host = &world->hosts[random_below(world, world->host_count)];

		/* A host that is slow to find the cluster makes for the worst cases. */
		if (random_below(world, 1000) < faults_in_1000)
			disturb(world, host);
		else if (random_below(world, 12) == 0)
			advance(world, host, faults_in_1000 == 0 || random_below(world, 20) == 0);
		else
			deliver(world, faults_in_1000 > 0 && random_below(world, 8) == 0);
	}
}

static void
check_faults(bool is_run)
{
	int			created = 0;

	for (int seed = 1; seed <= SEEDS; seed++)
	{
		World		world = make_world(is_run, seed);

		play(&world, 2 + seed % 20);
		created += world.clusters;
	}

	/* The faults must leave room for what is tested. */
	assert_in_range(created, SEEDS / 4, SEEDS - 1);
}

static void
test_setup_never_creates_two_clusters(void **state)
{
	check_faults(false);
}

static void
test_run_never_creates_two_clusters(void **state)
{
	check_faults(true);
}

static void
test_without_faults_all_become_nodes_or_none(void **state)
{
	for (int seed = 1; seed <= SEEDS / 4; seed++)
	{
		World		world = make_world(seed % 2 == 0, seed);
		int			in_use = 0;
		uint64		database = 0;
		bool		fits;

		for (const Host *host = world.hosts; host < world.hosts + world.count; host++)
		{
			in_use += host->data == USED_DATA;
			database = host->data == USED_DATA ? host->database : database;
		}
		fits = in_use <= (world.is_run ? 0 : 1);
		for (const Host *host = world.hosts; host < world.hosts + world.count; host++)
			fits &= host->data != STANDBY_DATA || host->database == database;
		play(&world, 0);
		for (int node = 0; node < world.count; node++)
			assert_int_equal(world.hosts[node].data == NODE_DATA, fits);
		assert_int_equal(world.has_refused, !world.is_run && !fits);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_setup_never_creates_two_clusters),
		cmocka_unit_test(test_run_never_creates_two_clusters),
		cmocka_unit_test(test_without_faults_all_become_nodes_or_none),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
