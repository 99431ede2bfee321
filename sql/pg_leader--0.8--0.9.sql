/* sql/pg_leader--0.8--0.9.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.9'" to load this file. \quit

---
--- What GRANT ... ON ALL ... IN SCHEMA has given
---

-- The library now leaves the restricted objects out of such a grant.  An earlier one shows in a role that has every
-- function of 0.1 in its own name, even those that PUBLIC may call anyway, or else every view of 0.1.  The views are
-- of no use without their functions, so a role that may call those keeps them.
DO $$
DECLARE
	script_path text := pg_catalog.current_setting('search_path'::text);
	extension oid;
	catalog regclass;
	holder record;
	object record;
	open_functions name[] := '{pg_leader_node_id, pg_leader_term, pg_leader_leader_id, pg_leader_is_leader,
		pg_leader_wait, pg_leader_fencing_token, pg_leader_commit_outcome, pg_leader_version, pg_leader_get_database,
		pg_leader_get_server_state, pg_leader_get_membership, pg_leader_get_proposal}';
	first_functions oid[] := '{pg_leader_get_status(), pg_leader_get_peers(), pg_leader_get_history(),
		pg_leader_get_statistics(), pg_leader_get_messages(), pg_leader_get_drops(), pg_leader_get_refusals(),
		pg_leader_node_id(), pg_leader_term(), pg_leader_leader_id(), pg_leader_is_leader(), pg_leader_fencing_token(),
		pg_leader_wait(interval), pg_leader_step_down(), pg_leader_transfer(integer), pg_leader_forget_state(),
		pg_leader_stat_reset()}'::regprocedure[];
	first_views oid[] := '{pg_leader_status, pg_leader_peers, pg_leader_history, pg_stat_leader,
		pg_stat_leader_messages, pg_stat_leader_drops, pg_stat_leader_refusals}'::regclass[];
BEGIN
	-- Other roles may have functions and operators in the script's schema.
	SET LOCAL search_path = pg_catalog, pg_temp;
	extension := (SELECT oid FROM pg_extension WHERE extname = 'pg_leader');

	FOREACH catalog IN ARRAY '{pg_proc, pg_class}'::regclass[] LOOP
		FOR holder IN
			SELECT grantee, kind, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS name
			FROM (SELECT tableoid, 'FUNCTION', oid, proowner, proacl, cardinality(first_functions)
				  FROM pg_proc WHERE oid = ANY (first_functions)
				  UNION ALL
				  SELECT tableoid, 'TABLE', oid, relowner, relacl, cardinality(first_views)
				  FROM pg_class WHERE oid = ANY (first_views)) AS o (class, kind, id, owner, acl, total),
				aclexplode(acl)
			WHERE class = catalog AND grantor = owner AND grantee <> owner
				AND grantee IS DISTINCT FROM to_regrole('pgleader')
				AND (kind = 'FUNCTION' OR NOT (grantee = 'pg_monitor'::regrole OR
					has_function_privilege(grantee, first_functions[1], 'EXECUTE')))
			GROUP BY grantee, kind, total HAVING count(DISTINCT id) = total
			ORDER BY name
		LOOP
			FOR object IN
				SELECT objid, initprivs, format('REVOKE ALL ON %s %s FROM %s CASCADE', holder.kind,
					(pg_identify_object(classid, objid, 0)).identity, holder.name) AS revocation
				FROM pg_depend AS d
					LEFT JOIN pg_proc AS p ON (p.tableoid, p.oid) = (classid, objid)
					LEFT JOIN pg_init_privs AS i ON (classoid, objoid, i.objsubid) = (classid, objid, 0)
				WHERE refclassid = 'pg_extension'::regclass AND refobjid = extension AND deptype = 'e'
					AND classid = catalog
					AND (proname = ANY (open_functions) OR holder.grantee = 'pg_monitor'::regrole AND proname ~
						'^pg_leader_(get_(?!configuration|layout)|check|probe|awaits_restart)') IS NOT TRUE
			LOOP
				-- Event triggers expect the script's path.
				PERFORM set_config('search_path', script_path, true);
				EXECUTE object.revocation;
				SET LOCAL search_path = pg_catalog, pg_temp;

				-- That has recorded all remaining grants as the extension's own.  A dump would lack them, and would
				-- name their roles even after these have been dropped.
				UPDATE pg_init_privs
				SET initprivs = ARRAY(
					SELECT item FROM unnest(object.initprivs) AS item
					WHERE NOT EXISTS (SELECT FROM aclexplode(ARRAY[item]) WHERE holder.grantee IN (grantee, grantor)))
				WHERE (classoid, objoid, objsubid) = (catalog, object.objid, 0) AND object.initprivs IS NOT NULL;
				DELETE FROM pg_shdepend
				WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
					AND (classid, objid, objsubid) = (catalog, object.objid, 0) AND deptype = 'i'
					AND NOT EXISTS (SELECT FROM aclexplode(object.initprivs) WHERE refobjid IN (grantee, grantor));
			END LOOP;
			RAISE WARNING 'revoked the % of extension "pg_leader" from %',
				CASE holder.kind WHEN 'TABLE' THEN 'views' ELSE 'restricted functions' END, holder.name
				USING DETAIL = 'They seem to have come from a grant on all objects of the schema.',
					HINT = 'Grant those that the role is meant to have by name.';
		END LOOP;
	END LOOP;
	PERFORM set_config('search_path', script_path, true);
END
$$;
