/*-------------------------------------------------------------------------
 *
 * test_force_restored.c
 *		Unit tests of which node is forced after all nodes were restored.
 *
 * If this broke, the new cluster would lack commits that a restored node has, or would never accept writes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/force.h"
#include "force_fixture.h"

#define RESTORED(newest, rest) \
	"answer restore_state with needs_force=t,has_leader=f,is_forcing=f,is_unadmitted=f,cluster_id=7,newest=" newest \
	"," rest
#define SETTLED(has_leader, is_forcing, is_unadmitted, cluster) \
	"answer restore_state with needs_force=f,newest=,has_leader=" has_leader ",is_forcing=" is_forcing \
	",is_unadmitted=" is_unadmitted ",cluster_id=" cluster "," ALL_HEARD
#define ALL_HEARD		"is_young=f,silent=,hears_others=t"
#define NEW_CLUSTER		SETTLED("t", "f", "f", "8")
#define PROGRESS(leader, pending) \
	"answer restore_progress with leader_id=" leader ",leader_host=h2,leader_port=5432,note=,pending=" pending
#define MARKER			"node/restoring"
#define REFUSES			"answer try_force on own with an error"
#define NO_FORCE		"expect no output <force"
#define ONLY_THIS_NODE	"done: only this node"

static CtlExit
force_restored(Ctl *ctl)
{
	if (!ctl_force_restored(begin(ctl)))
		puts("only this node");
	return CTL_YES;
}

static const char *const restored[] = {
	"--yes", "h2=running", RESTORED("2", ALL_HEARD), PROGRESS("2", ""), "answer is_primary on h2 with is_primary=t",
	"answer own_peer with host=h1,port=5433", "answer server_by_id(2) with host=h2,port=5432,cluster_id=7",
	"answer member_address(1) with address=h1:5433", "answer member_address(2) with address=h2:5433",
	"answer awaits_force(2, 7, 1) on h2 with may_force=t", "report create_cluster(h1:5433, t) on own as force here",
	"report create_cluster(h2:5433, t) on h2 as force there", "report create_cluster as force", NULL
};

static void
test_node_with_the_newest_data_is_forced(void **state)
{
	static const Case cases[] = {
		CASE("another node is forced if it has the newest data",
			 "done: *<force there>*node 2 is the primary", "expect no file " MARKER),
		CASE("this node is forced if it has the newest data",
			 "done: *<force here>", RESTORED("1", ALL_HEARD)),
		CASE("no node is forced if the archive has more",
			 "refused: *node 2 has the newest data, but lacks WAL", "archive has more"),
		CASE("the force needs --yes",
			 "refused: *not confirmed", "no --yes"),
		CASE("a dry run forces nobody",
			 "done: *nothing was changed", "no --yes", "--dry-run", NO_FORCE, "expect no file " MARKER),
		CASE("no other node is forced in place of the newest, if that is down",
			 "refused: *could not connect to node 2", "h2=down"),
		CASE("the newest node is not forced unless it hears this one",
			 "refused: *cannot force node 2*does not hear", "answer awaits_force with no rows"),
		CASE("the newest node is not forced without the privilege for that",
			 "refused: *cannot force node 2*from here", "answer awaits_force with may_force=f"),
		CASE("the newest node's own refusal counts",
			 "refused: *the server refuses", "answer try_force on h2 with an error"),
		CASE("a running node that is not heard prevents the force",
			 UNREACHED("h0"), "h0=running"),
		CASE("a failed force leaves its marker for the next run",
			 "failed: *could not create the cluster", "answer create_cluster with an error", "expect file " MARKER),

		/* The nodes have not compared their data yet. */
		CASE("shortly after the start, a silent node is awaited",
			 "done: waiting for node 0 to start*<force there>",
			 RESTORED("1", "is_young=t,silent=node 0,hears_others=t"), "at pause: " RESTORED("2", ALL_HEARD)),
		CASE("a node that is heard during the query takes part in the comparison",
			 "done: *<force there>", RESTORED("1", "is_young=t,silent=node 2,hears_others=f"),
			 "report restore_state as look", "at pause: " RESTORED("1", ALL_HEARD),
			 "at pause: at look: at look: " RESTORED("2", ALL_HEARD)),
		CASE("long after the start, a silent node is not awaited",
			 "done: *<force there>", RESTORED("2", "is_young=f,silent=node 0,hears_others=t"),
			 "expect no output waiting"),
		CASE("the command waits until it is known who has the newest data",
			 "done: waiting for all*<force there>", RESTORED("", ALL_HEARD), "at pause: " RESTORED("2", ALL_HEARD)),
		CASE("if the newest node never becomes known, the server's refusal is shown",
			 "refused: *the server refuses", RESTORED("", ALL_HEARD), REFUSES),
		CASE("nodes that turn out to be restored during the check are treated so",
			 "done: *<force there>", SETTLED("f", "f", "f", "7"), "report try_force on own as listen",
			 "at listen: " RESTORED("2", ALL_HEARD)),

		/* A command on another host is faster. */
		CASE("a refusal does not matter if the new cluster appears after it",
			 "done: *node 2 is the primary", "answer try_force on h2 with an error", "at pause: " NEW_CLUSTER,
			 NO_FORCE),
		CASE("a failed force does not matter if the new cluster exists by then",
			 "done: *node 2 is the primary", "answer create_cluster with an error", "at force: " NEW_CLUSTER),

		/* Each wait ends at --timeout. */
		CASE("the wait for another node's force ends",
			 "done: *waited 3.0 s for another node to finish its force", "--timeout=3", SETTLED("f", "t", "t", "7")),
		CASE("the wait for the replay of WAL ends",
			 "refused: *waited 3.0 s for all nodes to replay their WAL", "--timeout=3", RESTORED("", ALL_HEARD),
			 REFUSES),
		CASE("the wait for the newest node to hear this one ends",
			 "refused: *waited 3.0 s for node 2 to hear from this node", "--timeout=3",
			 "answer awaits_force with no rows"),
		CASE("the wait for writes ends with a failure",
			 "failed: *waited 3.0 s for the new cluster to accept writes", "--timeout=3",
			 "answer is_primary with no rows"),
		CASE("the wait for the other nodes ends without a failure",
			 "done: *waited 3.0 s for the other nodes to follow", "--timeout=3", PROGRESS("2", "node 0")),

		/* The command succeeds only with a primary. */
		CASE("a leader that is not promoted is a failure, and the marker stays",
			 "failed: *accepts no writes yet", "answer is_primary with is_primary=f", "expect file " MARKER),
		CASE("a new cluster without a leader is a failure",
			 "failed: *accepts no writes yet", PROGRESS("", "")),
		CASE("a node that still lacks its role is only reported",
			 "done: *not all nodes have their roles", PROGRESS("2", "node 0"))
	};

	RUN_CASES(force_restored, node, restored, cases);
}

static void
test_force_of_restored_nodes_has_to_apply(void **state)
{
	static const Case cases[] = {
		CASE("without the nodes' password, only this node can be forced",
			 ONLY_THIS_NODE, "no password"),
		CASE("a node without failover is forced alone",
			 ONLY_THIS_NODE, "configure pg_leader.failover = off"),
		CASE("a witness has the node with the newest data forced",
			 "done: *<force there>", "configure pg_leader.failover = off", "configure pg_leader.witness = on"),
		CASE("a failed query does not make a restored node force itself alone",
			 "done: *<force there>", "answer any_finding on own with an error"),
		CASE("a node whose extension has no findings is forced alone",
			 ONLY_THIS_NODE, "answer any_finding on own with an error", NO_SUCH_VIEW),
		CASE("the error of an earlier query is not taken for a missing extension",
			 "done: *<force there>", NO_SUCH_VIEW),
		CASE("a node that hears no other is forced alone",
			 ONLY_THIS_NODE, RESTORED("1", "is_young=f,silent=node 0,hears_others=f")),
		CASE("an ordinary leader is not taken for the result of a force",
			 ONLY_THIS_NODE, SETTLED("t", "f", "f", "7")),
		CASE("a marker means nothing without a leader",
			 ONLY_THIS_NODE, SETTLED("f", "f", "f", "7"), "create " MARKER),
		CASE("with a marker and a leader, an interrupted run is finished",
			 "done: node 2 is the primary", SETTLED("t", "f", "f", "7"), "create " MARKER, "expect no file " MARKER),
		CASE("a dry run keeps the marker of an interrupted run",
			 ONLY_THIS_NODE, SETTLED("t", "f", "f", "7"), "create " MARKER, "--dry-run", "expect file " MARKER),
		CASE("a node that the new leader has yet to admit follows it",
			 "done: node 2 is the primary", SETTLED("t", "f", "t", "7")),
		CASE("another node's force that never ends is awaited first",
			 "done: waiting for another*only this node", SETTLED("f", "t", "t", "7"), NO_FORCE),
		CASE("another node's force is awaited, and not repeated",
			 "done: waiting for another*is the primary", SETTLED("f", "t", "t", "7"), "at pause: " NEW_CLUSTER,
			 NO_FORCE),

		/* Another node would become the primary without these changes. */
		CASE("a new setting limits the force to this node",
			 ONLY_THIS_NODE, "--set=archive_command=own"),
		CASE("a changed setting limits the force to this node",
			 ONLY_THIS_NODE, "--set=archive_command=own", "configure archive_command = 'theirs'"),
		CASE("a setting that is in effect already limits nothing",
			 "done: *<force there>", "--set=archive_command=own", "configure archive_command = 'own'"),
		CASE("another host in --address limits the force to this node",
			 ONLY_THIS_NODE, "--address=h3"),
		CASE("another port in --address limits the force to this node",
			 ONLY_THIS_NODE, "--address=h1:6433"),
		CASE("another --udp-port limits the force to this node",
			 ONLY_THIS_NODE, "--udp-port=6433"),
		CASE("another --pg-port limits the force to this node",
			 ONLY_THIS_NODE, "--pg-port=6432"),
		CASE("--name limits the force to this node",
			 ONLY_THIS_NODE, "--name=other"),
		CASE("new options for TLS limit the force to this node",
			 ONLY_THIS_NODE, "--tls=sslmode=require"),
		CASE("options that repeat the present address limit nothing",
			 "done: *<force there>", "--address=H1", "--udp-port=5433", "--pg-port=5432"),
		CASE("--allow limits the force to this node",
			 ONLY_THIS_NODE, "--allow=10.0.0.0/8"),
		CASE("--http-address limits the force to this node",
			 ONLY_THIS_NODE, "--http-address=8008"),
		CASE("--auto-restart limits the force to this node",
			 ONLY_THIS_NODE, "--auto-restart=on"),
		CASE("--stop-in-turn limits the force to this node",
			 ONLY_THIS_NODE, "--stop-in-turn=60"),
		CASE("a node that is admitted does not wait for another's force",
			 ONLY_THIS_NODE, SETTLED("f", "t", "f", "7"), "expect no output waiting for another"),
		CASE("a failed query is not taken to mean that nothing was restored",
			 "refused: *could not ask the local server", "answer restore_state with an error")
	};

	RUN_CASES(force_restored, node, restored, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_node_with_the_newest_data_is_forced),
		TEST(test_force_of_restored_nodes_has_to_apply),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
