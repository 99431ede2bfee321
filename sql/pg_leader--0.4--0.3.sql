/* sql/pg_leader--0.4--0.3.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.3'" to load this file. \quit

-- Before a return to the library of 0.3, which lacks these functions.
DROP FUNCTION pg_leader_probe(interval, text);
DROP FUNCTION pg_leader_get_access();
DROP VIEW pg_leader_findings;
DROP FUNCTION pg_leader_get_findings();
DROP VIEW pg_leader_primary_changes;
DROP FUNCTION pg_leader_get_primary_changes();
DROP VIEW pg_leader_next_failover;
DROP FUNCTION pg_leader_get_next_failover();
DROP FUNCTION pg_leader_commit_outcome(bigint, pg_lsn, xid8);
DROP FUNCTION pg_leader_get_layout();

-- Each node keeps the shared configuration that it has in its files.
DROP VIEW pg_leader_config;
DROP FUNCTION pg_leader_set_hba(text), pg_leader_set_config(text, text), pg_leader_reset_config(text),
	pg_leader_alter_config(json, boolean, text), pg_leader_get_config(), pg_leader_fetch_config(),
	pg_leader_sign_config(json, bigint), pg_leader_undo_config(bigint, text), pg_leader_restart(boolean);
DROP FUNCTION pg_leader_awaits_restart(text);
DROP USER MAPPING IF EXISTS FOR PUBLIC SERVER pg_leader;
DROP SERVER pg_leader;
DROP FOREIGN DATA WRAPPER pg_leader;
DROP FUNCTION pg_leader_get_servers();
DROP FUNCTION pg_leader_rename_node(integer, text);
