/* sql/pg_leader--0.6--0.5.sql */

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION pg_leader UPDATE TO '0.5'" to load this file. \quit
