/* sql/pg_leader--0.2--0.3.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.3'" to load this file. \quit

CREATE FUNCTION pg_leader_prepare_switchover(
	node_id integer DEFAULT NULL,
	check_only boolean DEFAULT false)
RETURNS integer
AS 'MODULE_PATHNAME', 'pg_leader_prepare_switchover'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_prepare_switchover(integer, boolean) IS
'check and prepare a switchover without ending a session; returns the id of the successor';
REVOKE ALL ON FUNCTION pg_leader_prepare_switchover(integer, boolean) FROM PUBLIC;

-- Everybody may call it, like pg_leader_get_database().
CREATE FUNCTION pg_leader_get_server_state(
	OUT server_state text,
	OUT server_state_since timestamptz,
	OUT takes_writes boolean)
RETURNS record
AS 'MODULE_PATHNAME', 'pg_leader_get_server_state'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE;

CREATE OR REPLACE VIEW pg_leader_status AS
	SELECT s.*, d.*, l.*
	FROM pg_leader_get_status() AS s, pg_leader_get_database(s.node_id) AS d,
		pg_leader_get_server_state() AS l;

-- It reads pg_file_settings with its owner's rights, and returns no value of it.
CREATE FUNCTION pg_leader_check(
	timeout interval DEFAULT '2 s',
	OUT check_name text,
	OUT severity text,
	OUT peer integer,
	OUT finding text,
	OUT remedy text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_check'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED
SECURITY DEFINER SET search_path = pg_catalog, pg_temp;
COMMENT ON FUNCTION pg_leader_check(interval) IS
'tries this node''s logins at the other nodes, and checks its files and worker slots; a row for each finding';
REVOKE ALL ON FUNCTION pg_leader_check(interval) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_check(interval) TO pg_monitor;
