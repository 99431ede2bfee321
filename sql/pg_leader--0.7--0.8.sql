/* sql/pg_leader--0.7--0.8.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.8'" to load this file. \quit

CREATE FUNCTION pg_leader_prepare_stop_until(is_first boolean, deadline timestamptz)
RETURNS text
AS 'MODULE_PATHNAME', 'pg_leader_prepare_stop_until'
LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION pg_leader_prepare_stop_until(boolean, timestamptz) IS
'as pg_leader_prepare_stop_in_turn(), for a server that is stopped at the deadline in any case';
REVOKE ALL ON FUNCTION pg_leader_prepare_stop_until(boolean, timestamptz) FROM PUBLIC;

-- The role that "pg_leaderctl init" or "join" has made, as which the command may log in.
DO $$
BEGIN
	IF pg_catalog.has_function_privilege(pg_catalog.to_regrole('pgleader')::pg_catalog.oid,
		'pg_leader_get_configuration()'::pg_catalog.text, 'EXECUTE'::pg_catalog.text) THEN
		GRANT EXECUTE ON FUNCTION pg_leader_prepare_stop_until(boolean, timestamptz) TO pgleader;
	END IF;
END
$$;
