/* sql/pg_leader--0.8--0.7.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.7'" to load this file. \quit

DROP FUNCTION pg_leader_prepare_stop_until(boolean, timestamptz);
