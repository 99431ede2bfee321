/*-------------------------------------------------------------------------
 *
 * privilege_queries.h
 *		The queries of "check" for roles that have too many rights on the extension.
 *
 * Each returns a row for each such role, with the columns that check_queries.c describes.  The argument of the remedy
 * is the statements that take those rights away.  The catalogs are the same on all standbys, so these return nothing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PRIVILEGE_QUERIES_H
#define CTL_PRIVILEGE_QUERIES_H

#include "common/open_functions.h"
#include "common/server_files.h"

/* Matches the names, after "pg_leader_", of the restricted functions that a version has granted to pg_monitor. */
#define FOR_MONITOR		"'^(get_(?!configuration|layout)|check|probe|awaits_restart|run_note)'"

/*
 * Begins a query with "restricted", the extension's views and the functions that are not for everybody.  "initial" is
 * the ACL with which the scripts have left an object, and "for_monitor" is what they grant to pg_monitor.  The step to
 * 0.6 has made four functions forget their initial ACL, and has given three of them to the roles that had another.
 */
#define WITH_RESTRICTED \
"WITH member AS (SELECT classid, objid FROM pg_extension e, pg_depend" \
"  WHERE extname = 'pg_leader' AND refclassid = e.tableoid AND refobjid = e.oid AND deptype = 'e')," \
" function AS (SELECT p.oid, classid, substr(proname, 11) AS short, proowner, pronamespace, proacl, initprivs" \
"  FROM member JOIN pg_proc p ON classid = p.tableoid AND objid = p.oid" \
"  JOIN pg_init_privs ON classoid = classid AND objoid = objid" \
"  WHERE NOT EXISTS (SELECT FROM aclexplode(initprivs) WHERE grantee = 0))," \
" restricted (kind, type, name, short, owner, schema, acl, initial, for_monitor) AS (" \
"  SELECT 'FUNCTION', 'f', f.oid::regprocedure::text, f.short, f.proowner, f.pronamespace, f.proacl," \
"   coalesce(model.initprivs, f.initprivs)," \
"   CASE WHEN f.short ~ " FOR_MONITOR " THEN 'EXECUTE' END" \
"  FROM function f LEFT JOIN function model ON (f.short, model.short) IN (('propose_config', 'alter_config')," \
"   ('confirm_config', 'alter_config'), ('note_zone_move', 'alter_node'))" \
"  UNION ALL SELECT 'TABLE', 'r', c.oid::regclass::text, '', relowner, relnamespace, relacl, initprivs, 'SELECT'" \
"  FROM member JOIN pg_class c ON classid = c.tableoid AND objid = c.oid" \
"  JOIN pg_init_privs ON classoid = classid AND objoid = objid AND objsubid = 0)"

/*
 * Goes on to "revocation", which is what default privileges have given to a role before version 0.8.  The initial ACLs
 * show that, even if the default has been dropped since, and so does a default that still exists.  Either counts only
 * if the role holds most of what it would explain, since a few privileges are rather deliberate grants.  A deliberate
 * grant of pg_leader_init() is also in its initial ACL if it was made before the step to 0.5.
 */
#define WITH_REVOCATION \
WITH_RESTRICTED ", explained AS (" \
"  SELECT DISTINCT source, kind, name, short, grantee, privilege_type, EXISTS (SELECT FROM aclexplode(acl) h" \
"   WHERE (h.grantor, h.grantee, h.privilege_type) = (owner, a.grantee, a.privilege_type)) AS is_held" \
"  FROM restricted, LATERAL (SELECT 'initial', initial UNION ALL SELECT 'default', defaclacl" \
"   FROM pg_default_acl WHERE defaclrole = owner AND defaclnamespace IN (0, schema)" \
"   AND defaclobjtype::text = type) AS s (source, items), aclexplode(items) AS a" \
"  WHERE grantee <> owner AND (grantee <> 0 OR kind = 'TABLE')" \
"  AND grantee NOT IN (SELECT oid FROM pg_roles WHERE rolsuper OR rolname = '" NODE_ROLE "')" \
"  AND (grantee, privilege_type) IS DISTINCT FROM ('pg_monitor'::regrole::oid, for_monitor))," \
" weighed AS (SELECT *, avg(is_held::int) OVER w > 0.5 AND bool_or(short <> 'init') OVER w AS counts" \
"  FROM explained WINDOW w AS (PARTITION BY source, kind, grantee))," \
" revocation AS (SELECT grantee, kind, count(DISTINCT name) AS objects," \
"  format('REVOKE %s ON %s %s FROM %s CASCADE;', string_agg(DISTINCT privilege_type, ', '), kind," \
"   string_agg(DISTINCT name, ', '), CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END) AS sql" \
"  FROM weighed WHERE is_held AND counts GROUP BY grantee, kind)"

#define DEFAULT_PRIVILEGES_QUERY \
WITH_REVOCATION \
" SELECT NULL, format('%s seems to have got rights on %s of the extension by default privileges'," \
"  CASE grantee WHEN 0 THEN 'PUBLIC' ELSE 'role \"' || pg_get_userbyid(grantee) || '\"' END," \
"  string_agg(objects || CASE kind WHEN 'TABLE' THEN ' view(s)' ELSE ' restricted function(s)' END," \
"  ' and ' ORDER BY kind)), NULL, string_agg(sql, ' ' ORDER BY kind)" \
" FROM revocation WHERE NOT pg_is_in_recovery() GROUP BY grantee ORDER BY 2"

/* Has the first role the rights of the second, if only after SET ROLE?  0 is PUBLIC. */
#define IS_MEMBER(role, group) \
"CASE WHEN " group " = 0 THEN true WHEN " role " = 0 THEN false ELSE pg_has_role(" role ", " group ", 'MEMBER') END"

/*
 * The roles that can call more than two thirds of the functions which control the cluster, that is, of the restricted
 * ones that are not for pg_monitor.  That takes in a member of the nodes' role, and one of any superuser.  A member of
 * a role that is reported is named in that role's finding.  A role is left out if default privileges explain its
 * rights, since the other query reports it.
 */
#define BROAD_PRIVILEGES_QUERY \
WITH_REVOCATION "," \
" granted AS (SELECT p.oid AS id, grantee, substr(proname, 11) !~ " FOR_MONITOR " AS controls" \
"  FROM member JOIN pg_proc p ON classid = p.tableoid AND objid = p.oid," \
"  aclexplode(coalesce(proacl, acldefault('f', proowner))) WHERE proname NOT IN " OPEN_FUNCTIONS ")," \
" control AS (SELECT array_agg(DISTINCT id) AS ids FROM granted WHERE controls)," \
" holder (oid, ids) AS (SELECT grantee, array_agg(id) FROM granted WHERE controls GROUP BY grantee" \
"  UNION ALL SELECT oid, ids FROM pg_roles, control WHERE rolsuper)," \
" broad AS (SELECT r.oid, rolname, held, cardinality(control.ids) AS total" \
"  FROM (SELECT oid, rolname FROM pg_roles WHERE NOT rolsuper AND rolname <> '" NODE_ROLE "'" \
"   UNION ALL SELECT 0, NULL) AS r, control, LATERAL (SELECT count(DISTINCT id) AS held" \
"   FROM holder h, unnest(h.ids) AS id WHERE " IS_MEMBER("r.oid", "h.oid") ") AS counted" \
"  WHERE 3 * held > 2 * cardinality(control.ids))" \
" SELECT NULL, concat(coalesce('role \"' || rolname || '\"', 'PUBLIC'), ' can call ', held, ' of the ', total," \
"  ' functions that control the cluster'," \
"  (SELECT ', and so can its member(s) ' || string_agg('\"' || m.rolname || '\"', ', ' ORDER BY m.rolname)" \
"   FROM broad m WHERE b.oid NOT IN (0, m.oid) AND " IS_MEMBER("m.oid", "b.oid") ")), NULL, concat_ws(' '," \
"  (SELECT 'REVOKE EXECUTE ON FUNCTION ' || string_agg(DISTINCT id::regprocedure::text, ', ') || ' FROM ' ||" \
"   coalesce(quote_ident(b.rolname), 'PUBLIC') || ' CASCADE;'" \
"   FROM granted WHERE grantee = b.oid AND (controls OR grantee <> 'pg_monitor'::regrole))," \
"  (SELECT string_agg(format('REVOKE %s FROM %I%s CASCADE;', roleid::regrole, b.rolname," \
"   ' GRANTED BY ' || quote_ident(g.rolname)), ' ' ORDER BY roleid)" \
"   FROM pg_auth_members a LEFT JOIN pg_roles g ON g.oid = grantor WHERE a.member = b.oid AND" \
"   EXISTS (SELECT FROM holder h WHERE h.oid <> 0 AND " IS_MEMBER("roleid", "h.oid") ")))" \
" FROM broad b WHERE NOT pg_is_in_recovery() AND oid NOT IN (SELECT grantee FROM revocation)" \
" AND NOT EXISTS (SELECT FROM broad g WHERE g.oid <> b.oid AND " IS_MEMBER("b.oid", "g.oid") ") ORDER BY 2"

#endif							/* CTL_PRIVILEGE_QUERIES_H */
