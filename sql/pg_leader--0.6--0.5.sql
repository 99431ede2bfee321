/* sql/pg_leader--0.6--0.5.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.5'" to load this file. \quit

DROP VIEW pg_leader_write_pauses;
DROP FUNCTION pg_leader_get_write_pauses();
DROP FUNCTION pg_leader_get_evidence(), pg_leader_probe_evidence(interval, text);
DROP FUNCTION pg_leader_prepare_stop_in_turn(boolean);

-- In 0.5, these functions have no grants of their own, and check their callers by themselves.
DO $$
DECLARE
	entry record;
BEGIN
	FOR entry IN
		SELECT DISTINCT p.oid::pg_catalog.regprocedure AS function, a.grantee::pg_catalog.regrole AS role
		FROM pg_catalog.pg_proc AS p, pg_catalog.aclexplode(p.proacl) AS a
		WHERE p.oid = ANY (ARRAY['pg_leader_propose_config(json, interval, boolean, text)',
			'pg_leader_confirm_config(bigint, text)', 'pg_leader_note_zone_move(text)',
			'pg_leader_run_note(text)']::pg_catalog.regprocedure[]::pg_catalog.oid[])
			AND a.grantee <> p.proowner AND a.grantee <> 0::pg_catalog.oid
	LOOP
		EXECUTE pg_catalog.concat('REVOKE ALL ON FUNCTION ', entry.function, ' FROM ', entry.role, ' CASCADE');
	END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION pg_leader_propose_config(json, interval, boolean, text),
	pg_leader_confirm_config(bigint, text), pg_leader_note_zone_move(text) TO PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_run_note(text) TO pg_monitor;
