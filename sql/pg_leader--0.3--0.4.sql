/* sql/pg_leader--0.3--0.4.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.4'" to load this file. \quit

CREATE FUNCTION pg_leader_get_findings(
	OUT code text,
	OUT severity text,
	OUT node_id integer,
	OUT finding text,
	OUT detail text,
	OUT remedy text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_findings'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE ROWS 4;
REVOKE ALL ON FUNCTION pg_leader_get_findings() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_findings() TO pg_monitor;

CREATE VIEW pg_leader_findings AS
	SELECT * FROM pg_leader_get_findings();
COMMENT ON VIEW pg_leader_findings IS
'what this node finds wrong with itself or its cluster, a row for each finding';
GRANT SELECT ON pg_leader_findings TO pg_monitor;

CREATE FUNCTION pg_leader_get_layout(
	OUT kind text,
	OUT name text,
	OUT value text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_layout'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION pg_leader_get_layout() IS
'the configuration files of this server and their modes, for a joining node';
REVOKE ALL ON FUNCTION pg_leader_get_layout() FROM PUBLIC;

---
--- Shared configuration
---

-- The options of its user mapping hold the configuration; src/sql/sql_config.c says why.
CREATE FOREIGN DATA WRAPPER pg_leader;
CREATE SERVER pg_leader FOREIGN DATA WRAPPER pg_leader;
COMMENT ON SERVER pg_leader IS 'holds what all nodes of the cluster share';
