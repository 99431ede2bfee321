/* sql/pg_leader--0.3--0.2.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.2'" to load this file. \quit

-- Before a return to the library of 0.2, which lacks these functions.
DROP FUNCTION pg_leader_get_configuration();
DROP VIEW pg_leader_nodes;
DROP FUNCTION pg_leader_get_nodes();
DROP FUNCTION pg_leader_init(text, boolean);
DROP FUNCTION pg_leader_store_membership();
DROP FUNCTION pg_leader_add_node(text, text);
DROP FUNCTION pg_leader_alter_node(integer, text, text);
DROP FUNCTION pg_leader_remove_node(integer);
DROP FUNCTION pg_leader_alter_cluster(boolean, integer);
DROP FUNCTION pg_leader_check(interval);
DROP FUNCTION pg_leader_prepare_switchover(integer, boolean);
DROP VIEW pg_leader_status;
DROP FUNCTION pg_leader_get_server_state();
DROP FUNCTION pg_leader_get_membership();

CREATE VIEW pg_leader_status AS
	SELECT s.*, d.*
	FROM pg_leader_get_status() AS s, pg_leader_get_database(s.node_id) AS d;
COMMENT ON VIEW pg_leader_status IS
'this node''s view of the cluster, one row; leader means primary only with pg_leader.failover';
GRANT SELECT ON pg_leader_status TO pg_monitor;
