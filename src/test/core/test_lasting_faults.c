/*-------------------------------------------------------------------------
 *
 * test_lasting_faults.c
 *		Whole clusters in which some standbys cannot stream from some leaders, for a long time.
 *
 * If this broke, an outage would fill the disks with the timelines of vain promotions, or would
 * outlast its cause.
 *
 *-------------------------------------------------------------------------
 */
#include "membership_fixture.h"

#define RETRIES				50

/* How long a leader waits whose server knows that it refuses the standbys' logins. */
#define GIVE_WAY_MS			1200

/* The first successor resigns, and the second stays.  A third is needed if that has only just restarted. */
#define MOST_PROMOTIONS		3

#define STEP_MS				400

/* Counts a promotion of the node if it is a new one, and returns for how many steps the node has waited since. */
static int
watch_promotion(int32_t id, uint64_t *last_term, int *promotions)
{
	static int	steps;

	if (cluster->nodes[id].state != RAFT_DATA_PROMOTING || VIEW(id).role != RAFT_LEADER)
		return 0;
	if (VIEW(id).term != *last_term)
	{
		*last_term = VIEW(id).term;
		++*promotions;
		steps = 0;
	}
	return steps++;
}

/*
 * Restarts the primary while no standby gets the WAL of the nodes in "refusing", and returns the number of
 * promotions that have led to no commit.  With "gives_way", such a leader resigns early if the core agrees.
 */
static int
hold_fault(unsigned refusing, bool gives_way)
{
	uint64_t	end_ns = cluster->now_ns +
	RETRIES * (gives_way ? GIVE_WAY_MS * SMALL_MS : cluster->nodes[A].config.promotion_timeout_ns);
	uint64_t	last_term = 0;
	int			promotions = 0;

	for (int32_t id = 0; id < SMALL_NODES; id++)
		cluster->cut_from[id] = refusing;
	small_start(cluster, A);
	while (cluster->now_ns < end_ns && cluster->broken == NULL && !small_commits(cluster, STEP_MS))
	{
		for (int32_t id = 0; id < SMALL_NODES; id++)
		{
			RaftInput	input = {.type = RAFT_INPUT_STEP_DOWN,.of.reason = RAFT_REASON_UNHEALTHY};

			if (watch_promotion(id, &last_term, &promotions) * STEP_MS > GIVE_WAY_MS && gives_way &&
				raft_is_worth_another_promotion(cluster->nodes[id].raft))
				assert_int_equal(small_feed(cluster, id, &input), RAFT_OK);
		}
	}
	return promotions;
}

/* Holds that fault, and ends it.  The cluster then commits again without another election. */
static void
try_fault(const SmallCluster *healthy, unsigned refusing, bool gives_way)
{
	uint64_t	term;

	small_free(cluster);
	cluster = small_copy(healthy);
	assert_in_range(hold_fault(refusing, gives_way), 0, MOST_PROMOTIONS);
	term = VIEW(A).term;
	small_heal(cluster);
	assert_true(small_commits(cluster, 1000));
	assert_int_equal(VIEW(A).term, term);
}

static void
test_promotions_end_whichever_nodes_refuse(void **state)
{
	static const char *const layouts[] = {"vvv", "vvvl", "vvvvv", "vvvvw"};

	cluster = small_create(0, 0);
	for (size_t i = 0; i < sizeof(layouts) / sizeof(layouts[0]); i++)
	{
		SmallCluster *healthy = small_create_stored(layouts[i]);

		for (unsigned refusing = 1; refusing < SMALL_BIT(strlen(layouts[i])); refusing++)
			try_fault(healthy, refusing, true);
		try_fault(healthy, SMALL_ALL, false);
		small_free(healthy);
	}
}

/* The limit must not keep a cluster from getting past one bad node. */
static void
test_one_refusing_node_is_passed_over(void **state)
{
	int			vain = 0;

	cluster = small_create(0, 0);
	for (int32_t id = A; id <= C; id++)
	{
		small_free(cluster);
		cluster = small_create_stored("vvv");
		vain += hold_fault(SMALL_BIT(id), false);
		assert_true(small_commits(cluster, 1000));
	}
	assert_true(vain > 0);
}

#define TEST(function)	cmocka_unit_test_teardown(function, check_and_free)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_promotions_end_whichever_nodes_refuse),
		TEST(test_one_refusing_node_is_passed_over),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
