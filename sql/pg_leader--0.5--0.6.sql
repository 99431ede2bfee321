/* sql/pg_leader--0.5--0.6.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.6'" to load this file. \quit

---
--- Grants for the functions that checked their callers by themselves
---

-- Each role that has passed a function's own check gets a grant for it.
DO $$
DECLARE
	target record;
	heir text;
	heirs text[];
BEGIN
	FOR target IN
		SELECT p.oid, p.oid::regprocedure AS name, p.proowner, f.model
		FROM pg_proc AS p, (VALUES
			('pg_leader_propose_config(json, interval, boolean, text)'::regprocedure,
				'pg_leader_alter_config(json, boolean, text)'::regprocedure),
			('pg_leader_confirm_config(bigint, text)', 'pg_leader_alter_config(json, boolean, text)'),
			('pg_leader_note_zone_move(text)', 'pg_leader_alter_node(integer, text, text)'),
			('pg_leader_run_note(text)', NULL)) AS f (function, model)
		WHERE p.oid = f.function::oid
	LOOP
		heirs := ARRAY(
			SELECT pg_catalog.concat(CASE WHEN grantee = 0::oid THEN 'PUBLIC' ELSE grantee::regrole::text END,
				CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END)
			FROM (SELECT grantee, is_grantable FROM pg_proc, aclexplode(proacl) WHERE oid = target.model::oid
				  UNION
				  SELECT oid, false FROM pg_roles WHERE target.model IS NULL AND rolreplication AND NOT rolsuper) AS r
			WHERE grantee <> target.proowner AND has_function_privilege(grantee, target.oid, 'EXECUTE'::text));

		-- Any other grant has had no effect, and must not get one now.
		FOREACH heir IN ARRAY ARRAY(
			SELECT DISTINCT CASE WHEN grantee = 0::oid THEN 'PUBLIC' ELSE grantee::regrole::text END
			FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f'::"char", proowner)))
			WHERE oid = target.oid AND grantee <> proowner)
		LOOP
			EXECUTE pg_catalog.concat('REVOKE ALL ON FUNCTION ', target.name, ' FROM ', heir, ' CASCADE');
		END LOOP;
		FOREACH heir IN ARRAY heirs LOOP
			EXECUTE pg_catalog.concat('GRANT EXECUTE ON FUNCTION ', target.name, ' TO ', heir);
		END LOOP;

		-- These grants are the administrator's, and not the extension's.  Otherwise a dump would lack them,
		-- and would name such a role even after it has been dropped.
		UPDATE pg_init_privs
		SET initprivs = ARRAY[makeaclitem(target.proowner, target.proowner, 'EXECUTE'::text, false)]
		WHERE classoid = 'pg_proc'::regclass::oid AND objoid = target.oid;
		DELETE FROM pg_shdepend
		WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
			AND classid = 'pg_proc'::regclass::oid AND objid = target.oid AND deptype = 'i'::"char"
			AND refobjid <> target.proowner;
	END LOOP;
END
$$;

---
--- Findings with all their fields
---

CREATE FUNCTION pg_leader_get_evidence(
	OUT code text,
	OUT check_name text,
	OUT severity text,
	OUT node_id integer,
	OUT other_node_id integer,
	OUT seen text,
	OUT action text,
	OUT next_action text,
	OUT argument text,
	OUT finding text,
	OUT detail text,
	OUT remedy text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_evidence'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE ROWS 4;
COMMENT ON FUNCTION pg_leader_get_evidence() IS
'as pg_leader_findings, but also returns what was seen, and the action that follows from it';
REVOKE ALL ON FUNCTION pg_leader_get_evidence() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_evidence() TO pg_monitor;

CREATE FUNCTION pg_leader_probe_evidence(
	timeout interval,
	plugins text,
	OUT code text,
	OUT check_name text,
	OUT severity text,
	OUT node_id integer,
	OUT other_node_id integer,
	OUT seen text,
	OUT action text,
	OUT next_action text,
	OUT argument text,
	OUT finding text,
	OUT detail text,
	OUT remedy text)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_probe_evidence'
LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED
SECURITY DEFINER SET search_path = pg_catalog, pg_temp;
COMMENT ON FUNCTION pg_leader_probe_evidence(interval, text) IS
'as pg_leader_probe(), but with the columns of pg_leader_get_evidence()';
REVOKE ALL ON FUNCTION pg_leader_probe_evidence(interval, text) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_probe_evidence(interval, text) TO pg_monitor;

---
--- Times without writes within a term
---

CREATE FUNCTION pg_leader_get_write_pauses(
	OUT term bigint,
	OUT resumed_at timestamptz,
	OUT primary_id integer,
	OUT primary_name text,
	OUT reason text,
	OUT writes_stopped interval)
RETURNS SETOF record
AS 'MODULE_PATHNAME', 'pg_leader_get_write_pauses'
LANGUAGE C STRICT VOLATILE PARALLEL SAFE ROWS 100;
REVOKE ALL ON FUNCTION pg_leader_get_write_pauses() FROM PUBLIC;
GRANT EXECUTE ON FUNCTION pg_leader_get_write_pauses() TO pg_monitor;

CREATE VIEW pg_leader_write_pauses AS
	SELECT * FROM pg_leader_get_write_pauses() ORDER BY term, resumed_at;
COMMENT ON VIEW pg_leader_write_pauses IS
'the last 100 times that a primary has refused writes and then resumed, oldest first';
GRANT SELECT ON pg_leader_write_pauses TO pg_monitor;

---
--- Stops in turn
---

CREATE FUNCTION pg_leader_prepare_stop_in_turn(is_first boolean)
RETURNS text
AS 'MODULE_PATHNAME', 'pg_leader_prepare_stop_in_turn'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_prepare_stop_in_turn(boolean) IS
'as pg_leader_prepare_stop(), but the nodes take turns even if all of them ask';
REVOKE ALL ON FUNCTION pg_leader_prepare_stop_in_turn(boolean) FROM PUBLIC;

-- The role that "pg_leaderctl init" or "join" has made, as which the command may log in.
DO $$
BEGIN
	IF pg_catalog.has_function_privilege(pg_catalog.to_regrole('pgleader')::pg_catalog.oid,
		'pg_leader_get_configuration()'::pg_catalog.text, 'EXECUTE'::pg_catalog.text) THEN
		GRANT EXECUTE ON FUNCTION pg_leader_prepare_stop_in_turn(boolean) TO pgleader;
	END IF;
END
$$;
