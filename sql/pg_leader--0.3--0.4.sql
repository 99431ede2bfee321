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

CREATE FUNCTION pg_leader_get_primary_changes(
	OUT term bigint,
	OUT changed_at timestamptz,
	OUT old_primary_id integer,
	OUT old_primary_name text,
	OUT primary_id integer,
	OUT primary_name text,
	OUT reason text,
	OUT requested_by text,
	OUT writes_stopped interval)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_primary_changes'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE ROWS 100;
REVOKE ALL ON FUNCTION pg_leader_get_primary_changes() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_primary_changes() TO pg_monitor;

CREATE VIEW pg_leader_primary_changes AS
	SELECT * FROM pg_leader_get_primary_changes() ORDER BY term;
COMMENT ON VIEW pg_leader_primary_changes IS
'the last 100 changes of primary, oldest first';
GRANT SELECT ON pg_leader_primary_changes TO pg_monitor;

CREATE FUNCTION pg_leader_get_next_failover(
	OUT after_crash interval,
	OUT after_host_loss interval,
	OUT paced_commits bigint,
	OUT paced_time interval,
	OUT successor_id integer,
	OUT slowest_id integer,
	OUT replay_backlog bigint,
	OUT replay_rate bigint)
RETURNS record
AS 'MODULE_PATHNAME', 'pg_leader_get_next_failover'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE;
REVOKE ALL ON FUNCTION pg_leader_get_next_failover() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_next_failover() TO pg_monitor;

CREATE VIEW pg_leader_next_failover AS
	SELECT after_crash, after_host_loss, successor_id, slowest_id, replay_backlog, replay_rate, paced_commits, paced_time
	FROM pg_leader_get_next_failover();
COMMENT ON VIEW pg_leader_next_failover IS
'for how long writes would stop if this primary were lost now';
GRANT SELECT ON pg_leader_next_failover TO pg_monitor;

CREATE FUNCTION pg_leader_commit_outcome(term bigint, lsn pg_lsn, id xid8)
RETURNS text
AS 'MODULE_PATHNAME', 'pg_leader_commit_outcome'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION pg_leader_commit_outcome(bigint, pg_lsn, xid8) IS
'like pg_xact_status(), but also correct after a failover';

CREATE FUNCTION pg_leader_probe(
	timeout interval,
	plugins text,
	OUT check_name text,
	OUT severity text,
	OUT peer integer,
	OUT finding text,
	OUT remedy text,
	OUT code text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_probe'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED
SECURITY DEFINER SET search_path = pg_catalog, pg_temp;
COMMENT ON FUNCTION pg_leader_probe(interval, text) IS
'as pg_leader_check(), but also looks for these output plugins, and returns the code of each finding';
REVOKE ALL ON FUNCTION pg_leader_probe(interval, text) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_probe(interval, text) TO pg_monitor;

-- The debug messages about a wrong line of pg_hba.conf may quote a password.
CREATE FUNCTION pg_leader_get_access(
	OUT kind text,
	OUT place text,
	OUT value text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_access'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED
SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET client_min_messages = error;
COMMENT ON FUNCTION pg_leader_get_access() IS
'digests of the rules of client authentication, and the state of the certificate, for a comparison of nodes';
REVOKE ALL ON FUNCTION pg_leader_get_access() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_access() TO pg_monitor;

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

CREATE FUNCTION pg_leader_get_servers(
	OUT node_id integer,
	OUT name text,
	OUT host text,
	OUT port integer,
	OUT udp_port integer,
	OUT cluster_id text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_servers'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE ROWS 3;
COMMENT ON FUNCTION pg_leader_get_servers() IS
'the name of each node, and where its server is';
REVOKE ALL ON FUNCTION pg_leader_get_servers() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_servers() TO pg_monitor;

CREATE FUNCTION pg_leader_rename_node(node_id integer, name text)
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_rename_node'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE SECURITY DEFINER;
COMMENT ON FUNCTION pg_leader_rename_node(integer, text) IS
'give a node a name';
REVOKE ALL ON FUNCTION pg_leader_rename_node(integer, text) FROM PUBLIC;

CREATE FUNCTION pg_leader_alter_config(
	changes json,
	check_only boolean DEFAULT false,
	signature text DEFAULT '')
RETURNS bigint
AS 'MODULE_PATHNAME', 'pg_leader_alter_config'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE
SET search_path = pg_catalog, pg_temp SET client_min_messages = warning;
COMMENT ON FUNCTION pg_leader_alter_config(json, boolean, text) IS
'change several shared settings at once; returns the new version';
REVOKE ALL ON FUNCTION pg_leader_alter_config(json, boolean, text) FROM PUBLIC;

CREATE FUNCTION pg_leader_set_config(name text, value text)
RETURNS bigint LANGUAGE sql STRICT
RETURN pg_leader_alter_config(pg_catalog.json_build_object(name, value), false, ''::text);
COMMENT ON FUNCTION pg_leader_set_config(text, text) IS
'give a setting that value on all nodes';
REVOKE ALL ON FUNCTION pg_leader_set_config(text, text) FROM PUBLIC;

CREATE FUNCTION pg_leader_reset_config(name text)
RETURNS bigint LANGUAGE sql STRICT
RETURN pg_leader_alter_config(pg_catalog.json_build_object(name, NULL), false, ''::text);
COMMENT ON FUNCTION pg_leader_reset_config(text) IS
'let each node use its own value of a setting again';
REVOKE ALL ON FUNCTION pg_leader_reset_config(text) FROM PUBLIC;

CREATE FUNCTION pg_leader_set_hba(rules text)
RETURNS bigint LANGUAGE sql STRICT
RETURN pg_leader_set_config('pg_hba.conf'::text, rules);
COMMENT ON FUNCTION pg_leader_set_hba(text) IS
'replace the rules of pg_hba.conf on all nodes';
REVOKE ALL ON FUNCTION pg_leader_set_hba(text) FROM PUBLIC;

CREATE FUNCTION pg_leader_get_config(
	OUT name text,
	OUT value text,
	OUT state text,
	OUT detail text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_config'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
REVOKE ALL ON FUNCTION pg_leader_get_config() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_config() TO pg_monitor;

CREATE VIEW pg_leader_config AS
	SELECT * FROM pg_leader_get_config();
COMMENT ON VIEW pg_leader_config IS
'the shared settings, and what has become of each on this node';
GRANT SELECT ON pg_leader_config TO pg_monitor;

CREATE FUNCTION pg_leader_awaits_restart(name text)
RETURNS boolean
AS 'MODULE_PATHNAME', 'pg_leader_awaits_restart'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION pg_leader_awaits_restart(text) IS
'whether a change of that setting waits for a restart of this server';
REVOKE ALL ON FUNCTION pg_leader_awaits_restart(text) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_awaits_restart(text) TO pg_monitor;

CREATE FUNCTION pg_leader_fetch_config(
	OUT version bigint,
	OUT settings text,
	OUT hba text,
	OUT may_undo boolean,
	OUT refusal text,
	OUT changed_at timestamptz,
	OUT node_version bigint)
RETURNS record
AS 'MODULE_PATHNAME', 'pg_leader_fetch_config'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED;
COMMENT ON FUNCTION pg_leader_fetch_config() IS
'the shared configuration as the nodes fetch it';
REVOKE ALL ON FUNCTION pg_leader_fetch_config() FROM PUBLIC;

CREATE FUNCTION pg_leader_sign_config(changes json, version bigint)
RETURNS text
AS 'MODULE_PATHNAME', 'pg_leader_sign_config'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_sign_config(json, bigint) IS
'allow another role to make that change to that version of the shared configuration';
REVOKE ALL ON FUNCTION pg_leader_sign_config(json, bigint) FROM PUBLIC;

CREATE FUNCTION pg_leader_undo_config(version bigint, reason text)
RETURNS boolean
AS 'MODULE_PATHNAME', 'pg_leader_undo_config'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE
SECURITY DEFINER SET search_path = pg_catalog, pg_temp;
COMMENT ON FUNCTION pg_leader_undo_config(bigint, text) IS
'take back a change of the last minute that a node has refused';
REVOKE ALL ON FUNCTION pg_leader_undo_config(bigint, text) FROM PUBLIC;

CREATE FUNCTION pg_leader_restart(check_only boolean DEFAULT false)
RETURNS void
AS 'MODULE_PATHNAME', 'pg_leader_restart'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_restart(boolean) IS
'restart this server in place, after a trial of its configuration';
REVOKE ALL ON FUNCTION pg_leader_restart(boolean) FROM PUBLIC;

-- The role that "pg_leaderctl init" or "join" of 0.3 has made.  No "init" renews its grants on a witness.
DO $$
BEGIN
	IF pg_catalog.has_function_privilege(pg_catalog.to_regrole('pgleader')::pg_catalog.oid,
		'pg_leader_get_configuration()'::pg_catalog.text, 'EXECUTE'::pg_catalog.text) THEN
		GRANT pg_monitor TO pgleader;
		GRANT EXECUTE ON FUNCTION pg_leader_fetch_config() TO pgleader;
	END IF;
END
$$;
