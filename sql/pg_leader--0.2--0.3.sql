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

-- Everybody may call these two, like pg_leader_get_database().
CREATE FUNCTION pg_leader_get_server_state(
	OUT server_state text,
	OUT server_state_since timestamptz,
	OUT takes_writes boolean)
RETURNS record
AS 'MODULE_PATHNAME', 'pg_leader_get_server_state'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE;

CREATE FUNCTION pg_leader_get_membership(
	OUT node_role text,
	OUT copies integer,
	OUT min_copies integer,
	OUT paused boolean,
	OUT membership_version bigint)
RETURNS record
AS 'MODULE_PATHNAME', 'pg_leader_get_membership'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE;

CREATE OR REPLACE VIEW pg_leader_status AS
	SELECT s.*, d.*, l.*, m.*
	FROM pg_leader_get_status() AS s, pg_leader_get_database(s.node_id) AS d,
		pg_leader_get_server_state() AS l, pg_leader_get_membership() AS m;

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

---
--- Membership
---

CREATE FUNCTION pg_leader_get_nodes(
	OUT node_id integer,
	OUT address text,
	OUT role text,
	OUT wanted_role text,
	OUT is_self boolean,
	OUT is_leader boolean,
	OUT membership_version bigint,
	OUT note text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_nodes'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE ROWS 8;
REVOKE ALL ON FUNCTION pg_leader_get_nodes() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_nodes() TO pg_monitor;

CREATE VIEW pg_leader_nodes AS
	SELECT * FROM pg_leader_get_nodes();
COMMENT ON VIEW pg_leader_nodes IS
'the membership as this node knows it, a row for each node';
GRANT SELECT ON pg_leader_nodes TO pg_monitor;

CREATE FUNCTION pg_leader_init(
	address text,
	force boolean DEFAULT false)
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_init'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_init(text, boolean) IS
'create a cluster of this node alone; with force, leave its present cluster for that';
REVOKE ALL ON FUNCTION pg_leader_init(text, boolean) FROM PUBLIC;

CREATE FUNCTION pg_leader_store_membership()
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_store_membership'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_store_membership() IS
'store the nodes of pg_leader.cluster as the membership, so that it can be changed';
REVOKE ALL ON FUNCTION pg_leader_store_membership() FROM PUBLIC;

CREATE FUNCTION pg_leader_add_node(
	address text,
	role text DEFAULT 'voter')
RETURNS integer
AS 'MODULE_PATHNAME', 'pg_leader_add_node'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_add_node(text, text) IS
'add a voter, a witness or a replica; returns its node id';
REVOKE ALL ON FUNCTION pg_leader_add_node(text, text) FROM PUBLIC;

CREATE FUNCTION pg_leader_alter_node(
	node_id integer,
	address text DEFAULT NULL,
	role text DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_alter_node'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_alter_node(integer, text, text) IS
'change the address or the role of a node';
REVOKE ALL ON FUNCTION pg_leader_alter_node(integer, text, text) FROM PUBLIC;

CREATE FUNCTION pg_leader_remove_node(node_id integer)
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_remove_node'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_remove_node(integer) IS
'remove a node from the cluster';
REVOKE ALL ON FUNCTION pg_leader_remove_node(integer) FROM PUBLIC;

CREATE FUNCTION pg_leader_alter_cluster(
	paused boolean DEFAULT NULL,
	min_copies integer DEFAULT NULL)
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_alter_cluster'
LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_alter_cluster(boolean, integer) IS
'pause or resume failover, or set on how many voters a commit has to be';
REVOKE ALL ON FUNCTION pg_leader_alter_cluster(boolean, integer) FROM PUBLIC;

-- For "pg_leaderctl join": a base backup lacks files outside the data directory.
CREATE FUNCTION pg_leader_get_configuration(
	OUT kind text,
	OUT name text,
	OUT value text)
RETURNS SETOF record
AS $$
	SELECT 'setting', lower(s.name), (array_agg(s.setting ORDER BY s.seqno DESC))[1]
	FROM pg_file_settings AS s
	WHERE s.name IS NOT NULL
	GROUP BY lower(s.name)
	UNION ALL
	SELECT 'file', f.name, encode(pg_read_binary_file(f.path), 'hex')
	FROM (VALUES ('pg_hba.conf', current_setting('hba_file')),
		('pg_ident.conf', current_setting('ident_file'))) AS f (name, path)
	WHERE (pg_stat_file(f.path, true)).size IS NOT NULL
	UNION ALL
	SELECT 'checksum', 'secret',
		hashtext(encode(rtrim(pg_read_binary_file(f.path), decode('0d0a', 'hex')), 'hex'))::text
	FROM current_setting('pg_leader.secret_file', true) AS f (path)
	WHERE f.path <> ''
$$
LANGUAGE sql VOLATILE PARALLEL RESTRICTED
SECURITY DEFINER SET search_path = pg_catalog, pg_temp;
COMMENT ON FUNCTION pg_leader_get_configuration() IS
'the settings and authentication files that a joining node copies';
REVOKE ALL ON FUNCTION pg_leader_get_configuration() FROM PUBLIC;
