-- The membership of a cluster that pg_leader.cluster defines.  Nothing here changes it.
CREATE EXTENSION pg_leader;
SELECT pg_leader_wait('60 s');

SELECT node_role, copies, min_copies, paused, membership_version FROM pg_leader_status;
SELECT node_id, address = current_setting('pg_leader.cluster') AS address, role,
	   wanted_role, is_self, is_leader, membership_version, note
FROM pg_leader_nodes;

-- It has to be stored first, and that takes the end of the bootstrap.
SELECT pg_leader_remove_node(0);
SELECT pg_leader_alter_cluster(paused => true);
SELECT pg_leader_alter_cluster(min_copies => 1);
SELECT pg_leader_store_membership();

-- Bad arguments
SELECT pg_leader_init(NULL);
SELECT pg_leader_add_node(' ');
SELECT pg_leader_add_node(current_setting('pg_leader.cluster'), 'removed');
SELECT pg_leader_add_node(current_setting('pg_leader.cluster'), NULL);
SELECT pg_leader_alter_node(0);
SELECT pg_leader_alter_node(NULL, role => 'voter');
SELECT pg_leader_remove_node(NULL);
SELECT pg_leader_alter_cluster();
SELECT pg_leader_alter_cluster(min_copies => 0);

DROP EXTENSION pg_leader;
