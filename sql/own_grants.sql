-- Four functions checked their callers by themselves in 0.5.  The update gives
-- them ordinary grants, for the roles that passed those checks.
CREATE EXTENSION pg_leader VERSION '0.5';
CREATE ROLE regress_pg_leader_owner IN ROLE pg_monitor;
CREATE ROLE regress_pg_leader_mover;
CREATE ROLE regress_pg_leader_courier REPLICATION IN ROLE pg_monitor;
CREATE ROLE regress_pg_leader_backup REPLICATION;
GRANT EXECUTE ON FUNCTION pg_leader_alter_node TO regress_pg_leader_mover WITH GRANT OPTION;
GRANT EXECUTE ON FUNCTION pg_leader_alter_config TO regress_pg_leader_courier;
-- This grant has no effect in 0.5, and gets none by the update.
GRANT EXECUTE ON FUNCTION pg_leader_note_zone_move TO regress_pg_leader_backup;

CREATE VIEW regress_pg_leader_grants AS
SELECT proname, CASE WHEN grantee = 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS grantee, is_grantable,
	   EXISTS (SELECT FROM pg_init_privs, aclexplode(initprivs) i
			   WHERE classoid = 'pg_proc'::regclass AND objoid = p.oid AND i.grantee = a.grantee) AS is_initial
FROM pg_proc p, aclexplode(proacl) a
WHERE proname ~ '^pg_leader_(propose_config|confirm_config|note_zone_move|run_note)$' AND grantee <> proowner
ORDER BY 1, 2;

-- A superuser's maintenance command runs this function as the table's owner.
CREATE FUNCTION regress_pg_leader_note(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql
	AS $$BEGIN PERFORM public.pg_leader_note_zone_move('42'); RETURN i; END$$;
CREATE TABLE regress_pg_leader_visits AS SELECT 1 AS i;
ALTER TABLE regress_pg_leader_visits OWNER TO regress_pg_leader_owner;
\set VERBOSITY terse

CREATE INDEX ON regress_pg_leader_visits (regress_pg_leader_note(i));
SET ROLE regress_pg_leader_owner;
SELECT pg_leader_note_zone_move('42');
SELECT pg_leader_propose_config('{}');
SELECT pg_leader_confirm_config(1);
SELECT pg_leader_run_note('mine');
SET ROLE regress_pg_leader_mover;
SELECT pg_leader_note_zone_move('1');
RESET ROLE;

ALTER EXTENSION pg_leader UPDATE;
TABLE regress_pg_leader_grants;
CREATE INDEX ON regress_pg_leader_visits (regress_pg_leader_note(i));
SELECT srvoptions FROM pg_foreign_server WHERE srvname = 'pg_leader';

-- Now the grant alone decides.
GRANT EXECUTE ON FUNCTION pg_leader_note_zone_move, pg_leader_run_note, pg_leader_propose_config,
	pg_leader_confirm_config TO regress_pg_leader_owner;
SET ROLE regress_pg_leader_owner;
SELECT pg_leader_note_zone_move('');
SELECT pg_leader_propose_config('{}');
SELECT pg_leader_confirm_config(1);
SELECT pg_leader_run_note('mine');
RESET ROLE;

-- Nothing remembers a role that has lost its grants.
REVOKE ALL ON FUNCTION pg_leader_alter_node, pg_leader_note_zone_move FROM regress_pg_leader_mover;
DROP ROLE regress_pg_leader_mover;

ALTER EXTENSION pg_leader UPDATE TO '0.5';
TABLE regress_pg_leader_grants;

DROP VIEW regress_pg_leader_grants;
DROP TABLE regress_pg_leader_visits;
DROP FUNCTION regress_pg_leader_note;
DROP EXTENSION pg_leader;
DROP ROLE regress_pg_leader_owner, regress_pg_leader_courier, regress_pg_leader_backup;
