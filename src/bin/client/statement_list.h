/*-------------------------------------------------------------------------
 *
 * statement_list.h
 *		The statements of the commands that set up a node, replace its data, or take it out of the cluster.
 *
 * A row has the name of a statement, and its text in the notation of extension.h.  These are the kinds of row:
 *
 *	GUARD			a query whose answer decides whether a command refuses, or what it removes or replaces
 *	QUERY			any other query
 *	CHANGE			a statement that changes the database or the cluster, and that a dry run must not send
 *	GUARDED_CHANGE	a change whose text has a condition of its own
 *	SESSION			a statement that affects only its session
 *
 * Each guard and each guarded change needs rows in t/623_guard_queries.pl, which runs it on real servers.
 *
 * There is no include guard: the including file defines STATEMENT().
 *
 *-------------------------------------------------------------------------
 */

#define GUARD(name, text)			STATEMENT(name, text, true, false)
#define QUERY(name, text)			STATEMENT(name, text, false, false)
#define CHANGE(name, text)			STATEMENT(name, text, false, true)
#define GUARDED_CHANGE(name, text)	STATEMENT(name, text, true, true)
#define SESSION(name, text)			STATEMENT(name, text, false, false)

/* ----------
 * Any command
 * ----------
 */

/* Shows that a connection still works. */
QUERY(ping, "SELECT")

SESSION(hide_notices, "SET client_min_messages = warning")
SESSION(show_notices, "RESET client_min_messages")
SESSION(begin_transaction, "BEGIN")
SESSION(commit_transaction, "COMMIT")
SESSION(commit_locally, "SET synchronous_commit = local")
GUARD(is_standby, "SELECT pg_is_in_recovery() AS is_standby")
GUARD(is_primary, "SELECT " CTL_IS_PRIMARY " FROM pg_leader_status s")
GUARD(is_promoted, "SELECT " CTL_IS_PROMOTED " FROM pg_leader_status AS s")
GUARD(is_leader, "SELECT is_leader FROM pg_leader_status")

/* How a standby holds WAL back, and the limits for whose sake PostgreSQL may have paused it. */
GUARD(held_replay,
	  "SELECT CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END AS is_paused,"
	  " current_setting('recovery_min_apply_delay') <> '0' AS is_delayed,"
	  " EXISTS (SELECT FROM pg_settings"
	  "  WHERE name ~ '^recovery_target(_lsn|_name|_time|_xid)?$' AND setting <> '') AS has_target,"
	  " current_setting('max_connections') AS connections, current_setting('max_worker_processes') AS workers,"
	  " current_setting('max_wal_senders') AS senders, current_setting('max_prepared_transactions') AS prepared,"
	  " current_setting('max_locks_per_transaction') AS locks")

/* ----------
 * The members
 * ----------
 */

/*
 * Returns one row for each member, or a single row whose member columns are
 * NULL.  The first columns describe the server that answers.
 */
GUARD(members,
	  "SELECT pg_leader_node_id(), pg_leader_leader_id(), current_setting('pg_leader.witness', true),"
	  " current_setting('pg_leader.cluster_name', true),"
	  " member.* FROM (SELECT) AS one LEFT JOIN ("
	  CTL_IF_MAY_CALL("pg_leader_get_servers()", SERVERS,
					  CTL_IF_MAY_CALL("pg_leader_get_peers()",
									  CTL_IF_MAY_CALL("pg_leader_get_status()", PEERS, NOBODY), NOBODY))
	  ") AS member ON true ORDER BY member.node_id")

GUARD(any_member, "SELECT FROM pg_leader_nodes")
GUARD(member_by_id, NODES_QUERY " WHERE node_id = $1::integer")
GUARD(member_at_address, NODES_QUERY " WHERE lower(n.address) = lower($1)")
GUARD(member_address, "SELECT address FROM pg_leader_nodes WHERE node_id = $1::integer")
GUARD(members_with_data, "SELECT node_id, address FROM pg_leader_nodes WHERE wanted_role <> 'witness'")

/* Returns each member's roles, and whether the queried server hears from it. */
GUARD(member_roles,
	  "SELECT node_id, n.role, wanted_role, n.is_self, n.is_self OR reachable, min_copies"
	  " FROM (SELECT min_copies FROM pg_leader_status) AS s, pg_leader_nodes AS n JOIN pg_leader_peers USING (node_id)")

GUARD(messages_of_member,
	  "SELECT reachable, is_self, messages_received FROM pg_leader_peers WHERE node_id = $1::integer")
CHANGE(add_node, "SELECT pg_leader_add_node($1::text, $2::text) AS node_id")
CHANGE(alter_node, "SELECT pg_leader_alter_node($1::integer, $2::text, $3::text)")
CHANGE(remove_node, "SELECT pg_leader_remove_node($1::integer)")
CHANGE(store_membership, "SELECT pg_leader_store_membership()")
GUARDED_CHANGE(require_two_copies,
			   "SELECT pg_leader_alter_cluster(min_copies => 2) FROM pg_leader_nodes WHERE wanted_role = 'voter'"
			   " HAVING count(*) >= 3")

/* ----------
 * The names of nodes
 * ----------
 */

/* Returns a row if the session may rename nodes.  An older version has not granted that privilege. */
GUARD(may_rename, "SELECT WHERE " CTL_MAY_CALL("pg_leader_rename_node(integer, text)"))

GUARD(is_unnamed, "SELECT FROM pg_leader_get_servers() WHERE node_id = $1::integer AND name IS NULL")
GUARD(has_name, "SELECT FROM pg_leader_get_servers() WHERE node_id = $1::integer AND name = $2")
QUERY(leadership, "SELECT is_leader, leader_host, leader_port FROM pg_leader_status")
CHANGE(rename_node, "SELECT pg_leader_rename_node($1::integer, $2::text)")

/* Returns the argument of drop_names, for all names but that in option $1. */
GUARD(stale_names,
	  "SELECT string_agg('DROP ' || option_name, ', ') AS list"
	  " FROM pg_foreign_server, pg_options_to_table(srvoptions)"
	  " WHERE srvname = 'pg_leader' AND option_name ~ '^(node|former)_[0-9]+$'"
	  " AND option_name <> $1")

CHANGE(drop_names, "ALTER SERVER pg_leader OPTIONS (%s)")

/* ----------
 * The search for the primary
 * ----------
 */

QUERY(leader_address, "SELECT leader_host, leader_port FROM pg_leader_status")
QUERY(other_servers,
	  "SELECT host, port FROM pg_leader_get_servers()"
	  " WHERE node_id <> pg_leader_node_id() AND port > 0")
QUERY(other_addresses, "SELECT address FROM pg_leader_nodes WHERE NOT is_self")
GUARD(cluster_id, "SELECT " CTL_STORED_CLUSTER_ID " AS cluster_id")
GUARD(status_for_join,
	  "SELECT " CTL_STORED_CLUSTER_ID " AS cluster_id, s.*, " CTL_IS_PROMOTED " FROM pg_leader_status AS s")

/* This has no row until "setup" has given the nodes' role its last privileges. */
GUARD(status_for_setup,
	  "SELECT is_leader, note, quorum,"
	  " (SELECT string_agg(address, ' ' ORDER BY node_id) FROM pg_leader_nodes WHERE role <> 'replica') AS voters,"
	  " leader_host, leader_port, node_role, " CTL_IS_PROMOTED ", " CTL_CLUSTER_ID " AS cluster_id"
	  " FROM pg_leader_status AS s WHERE " CTL_MAY_CALL("pg_leader_get_configuration()"))

QUERY(configuration, CONFIGURATION_QUERY)
QUERY(configuration_and_layout, CONFIGURATION_QUERY " UNION ALL SELECT * FROM pg_leader_get_layout()")
GUARD(read_file, "SELECT encode(pg_read_binary_file($1, 0, 1048576, true), 'hex') AS bytes")

/* ----------
 * Commands for a replication connection
 * ----------
 */

GUARD(identify_system, "IDENTIFY_SYSTEM")
GUARD(timeline_history, "TIMELINE_HISTORY %s")
GUARD(show, "SHOW %s")
GUARD(start_replication, "START_REPLICATION %s TIMELINE %s")

/* ----------
 * Taking over an existing server
 * ----------
 */

GUARD(config_file, "SHOW config_file")
GUARD(command_line_settings, "SELECT name, current_setting(name) FROM pg_settings WHERE source = 'command line'")
GUARD(user_objects,
	  "SELECT FROM pg_database WHERE oid" IS_NEW_OID " UNION SELECT FROM pg_authid WHERE oid" IS_NEW_OID
	  " UNION SELECT FROM pg_tablespace WHERE oid" IS_NEW_OID " UNION SELECT FROM pg_namespace WHERE oid" IS_NEW_OID
	  " UNION SELECT FROM pg_depend WHERE objid" IS_NEW_OID " UNION SELECT FROM pg_largeobject_metadata")
GUARD(patroni_sessions, "SELECT FROM pg_stat_activity WHERE application_name ~ '^Patroni( heartbeat| restapi)?$'")
GUARD(inactive_slots,
	  "SELECT slot_name FROM pg_replication_slots"
	  " WHERE slot_type = 'physical' AND NOT active AND NOT temporary")
GUARDED_CHANGE(drop_inactive_slots,
			   "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
			   " WHERE slot_name::text = ANY (string_to_array($1, ',')) AND NOT active")
GUARD(synchronous_commits,
	  "SELECT current_setting('synchronous_standby_names') AS names,"
	  " current_setting('synchronous_commit') = 'remote_apply' OR EXISTS (SELECT FROM pg_db_role_setting,"
	  "  unnest(setconfig) AS item WHERE lower(item) = 'synchronous_commit=remote_apply') AS awaits_replay")
GUARD(synchronous_standbys,
	  "SELECT application_name AS name, host(client_addr) AS client FROM pg_stat_replication WHERE sync_priority > 0")
GUARD(replaying_standbys, "SELECT FROM pg_stat_replication WHERE replay_lsn IS NOT NULL")

/* ----------
 * The first node
 * ----------
 */

GUARD(has_extension, "SELECT FROM pg_extension WHERE extname = 'pg_leader'")
GUARD(primary_lacks_extension,
	  "SELECT WHERE NOT pg_is_in_recovery() AND current_setting('pg_leader.failover', true) = 'on'"
	  " AND NOT EXISTS (SELECT FROM pg_extension WHERE extname = 'pg_leader')")
GUARD(has_recent_extension, "SELECT to_regclass(" CTL_NAMES("pg_leader_nodes") ") IS NOT NULL AS is_there")
CHANGE(create_schema, "CREATE SCHEMA IF NOT EXISTS public")
CHANGE(create_extension, "CREATE EXTENSION pg_leader SCHEMA public")
CHANGE(update_extension, "ALTER EXTENSION pg_leader UPDATE")
CHANGE(drop_extension, "DROP EXTENSION IF EXISTS pg_leader")
CHANGE(drop_shared_config, SHARED_CONFIG_DROP)
GUARD(own_standing,
	  "SELECT n.address, " CTL_IS_PRIMARY ", s.leader_host, s.leader_port,"
	  " n.address IS NOT NULL AND s.node_role IS NULL AND s.leader_id IS NULL AS is_lost,"
	  " n.address IS NOT NULL AND s.node_role IS NOT NULL AND s.node_count = 1"
	  " AND s.membership_version > 0 AS is_alone"
	  " FROM pg_leader_status s LEFT JOIN pg_leader_nodes n ON n.is_self")
CHANGE(create_cluster, "SELECT pg_leader_init($1::text, $2::boolean)")
GUARD(needs_of_joins,
	  "SELECT node_count, membership_version,"
	  " NOT EXISTS (SELECT FROM pg_authid WHERE rolname = '" NODE_ROLE
	  "' AND rolcanlogin) AS lacks_role FROM pg_leader_status")
GUARD(can_reload_secret,
	  "SELECT FROM pg_settings WHERE name = 'pg_leader.secret_file'"
	  " AND context = 'sighup' AND source <> 'command line'")
GUARD(secrets_in_use,
	  "SELECT current_setting('pg_leader.secret_file') AS secret_file,"
	  " current_setting('primary_conninfo') AS conninfo")

/* ----------
 * "recover"
 * ----------
 */

/* Changes nothing, but fails if the server would refuse the force. */
GUARD(try_force, "SELECT pg_leader_init(NULL::text, true)")

GUARD(node_id, "SELECT node_id, is_leader FROM pg_leader_status WHERE node_id >= 0")
GUARD(is_rival, "SELECT NOT pg_is_in_recovery() AND system_identifier::text = $1 AS is_rival FROM pg_control_system()")
QUERY(wal_position, "SELECT node_id, timeline, lsn FROM pg_leader_status")
GUARD(other_peers, "SELECT node_id, host, reachable FROM pg_leader_peers WHERE NOT is_self")
GUARD(reached_nodes,
	  "SELECT node_id, host FROM pg_leader_peers"
	  " WHERE reachable AND NOT is_self"
	  " UNION ALL SELECT node_id, '' FROM pg_leader_status")
QUERY(shared_settings, "SELECT settings FROM pg_leader_fetch_config() WHERE version <> 0")
QUERY(any_finding, "SELECT FROM pg_leader_findings")
QUERY(cluster_given_up, "SELECT FROM pg_leader_findings WHERE code = 'cluster_given_up'")
QUERY(nodes_are_restored, "SELECT FROM pg_leader_findings WHERE code = 'nodes_restored'")
GUARD(restore_state,
	  "SELECT f.code IS NOT NULL AS needs_force, f.node_id AS newest, s.leader_id IS NOT NULL AS has_leader,"
	  " EXISTS (SELECT FROM pg_leader_findings WHERE code = 'force_waiting') AS is_forcing,"
	  " s.node_role IS NULL AS is_unadmitted, (SELECT min(cluster_id) FROM pg_leader_get_servers()) AS cluster_id,"
	  " pg_postmaster_start_time() > now() - interval '" START_INTERVAL "' AS is_young,"
	  " (SELECT string_agg('node ' || node_id, ', ') FROM pg_leader_peers WHERE NOT is_self"
	  " AND NOT reachable) AS silent,"
	  " EXISTS (SELECT FROM pg_leader_peers WHERE NOT is_self AND reachable) AS hears_others"
	  " FROM pg_leader_status s LEFT JOIN pg_leader_findings f ON f.code = 'nodes_restored'")
QUERY(restore_progress,
	  "SELECT s.leader_id, s.leader_host, s.leader_port, s.note,"
	  " (SELECT string_agg(finding, '; ') FROM pg_leader_findings"
	  "  WHERE code IN ('not_admitted', 'role_not_wanted')) AS pending"
	  " FROM pg_leader_status s")
QUERY(own_peer, "SELECT host, port FROM pg_leader_peers WHERE is_self")
QUERY(server_by_id, "SELECT * FROM pg_leader_get_servers() WHERE node_id = $1::integer")

/* Returns a row if the server is node $1 of cluster $2, was restored from a backup, and hears node $3. */
GUARD(awaits_force,
	  "SELECT " CTL_MAY_CALL("pg_leader_init(text, boolean)") " AS may_force"
	  " FROM pg_leader_status s JOIN pg_leader_get_servers() USING (node_id),"
	  " pg_leader_peers p, pg_leader_findings"
	  " WHERE s.node_id = $1::integer AND cluster_id = $2 AND p.node_id = $3::integer"
	  " AND p.reachable AND code = 'nodes_restored'")

QUERY(last_replayed_commit, "SELECT pg_last_xact_replay_timestamp() AS last, pg_last_wal_replay_lsn() AS lsn")
GUARD(replay_and_time,
	  "SELECT pg_last_wal_replay_lsn() - '0/0' AS replayed,"
	  " (extract(epoch FROM nullif($1, '')::timestamptz) * 1000000)::bigint AS time_us")
GUARD(streaming_source,
	  "SELECT sender_host AS host, sender_port AS port FROM pg_stat_wal_receiver WHERE status = 'streaming'")

/* ----------
 * A further node
 * ----------
 */

GUARD(known_leader, "SELECT leader_id, node_count FROM pg_leader_status")
QUERY(lower_ids_are_taken,
	  "SELECT count(*) = $1::integer AS are_taken FROM pg_leader_nodes WHERE node_id < $1::integer")
QUERY(next_node_id, "SELECT least(max(node_id) + 1, 127) AS id FROM pg_leader_nodes")

/*
 * Counts the nodes that count for majorities, and the other reachable nodes that are about to.  $1 is this
 * node's ID.
 */
QUERY(rising_nodes,
	  "SELECT count(*) FILTER (WHERE role <> 'replica') AS counting,"
	  " count(*) FILTER (WHERE role = 'replica' AND wanted_role <> 'replica' AND reachable"
	  " AND node_id <> $1::integer) AS rising"
	  " FROM (" NODES_QUERY ") AS nodes")

GUARD(is_synchronized_slot,
	  "SELECT FROM regexp_split_to_table(current_setting('synchronized_standby_slots', true),"
	  " '[ ,\"]+') AS name"
	  " WHERE lower(name) = $1 AND name <> ''")
GUARDED_CHANGE(drop_former_slot,
			   "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
			   " WHERE slot_name = $1 AND slot_type = 'physical' AND NOT temporary")
GUARD(wal_segment_size, "SELECT setting FROM pg_settings WHERE name = 'wal_segment_size'")

/* ----------
 * Clones
 * ----------
 */

GUARD(outer_tablespaces,
	  "SELECT oid, path FROM pg_tablespace, pg_tablespace_location(oid) AS path"
	  " WHERE path LIKE '/%'")
GUARD(tablespace_path,
	  "SELECT pg_tablespace_location(oid) AS path FROM pg_tablespace"
	  " WHERE oid = $1::oid")
GUARD(room_check_is_off, "SELECT " CHOSEN_VALUE "::boolean IS FALSE AS is_off")
QUERY(clone_rate,
	  "SELECT CASE WHEN value ~ 'B' THEN pg_size_bytes(value) / 1024 ELSE value::numeric::bigint END AS rate"
	  " FROM " CHOSEN_VALUE " AS value")
GUARD(slots_are_taken,
	  "SELECT count(*) >= current_setting('max_replication_slots')::integer AS are_taken"
	  " FROM pg_replication_slots WHERE NOT temporary OR starts_with(slot_name, 'pg_leader')")
GUARD(clone_sizes, CLONE_SIZES_QUERY)
SESSION(set_time_limit, "SET statement_timeout = %s")
SESSION(reset_time_limit, "RESET statement_timeout")
GUARD(tablespaces, "SELECT oid, path FROM pg_tablespace, pg_tablespace_location(oid) AS path WHERE path <> ''")

/* An older version of pg_leader lacks these settings, and then their defaults apply. */
GUARD(clone_settings,
	  "SELECT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_leader.clone_check_room'"
	  " AND setting = 'off') AS is_off,"
	  " coalesce((SELECT setting FROM pg_settings WHERE name = 'pg_leader.clone_max_rate'), '0') AS rate")

/* ----------
 * "reinit"
 * ----------
 */

GUARD(permit_restart, "SELECT " CTL_IF_MAY_CALL("pg_leader_prepare_restart()", "pg_leader_prepare_restart()", ""))

/*
 * A query for the primary, whose result keeps changing as long as another node restarts with the primary's
 * permission, or its clone advances.  If neither is the case, the result is empty.
 */
QUERY(progress_of_others,
	  "SELECT concat((SELECT sum(backup_streamed) FROM pg_stat_progress_basebackup JOIN pg_stat_activity USING (pid)"
	  "  WHERE application_name ~ '^pg_leader rejoin'), (SELECT max(query_start) FROM pg_stat_activity"
	  " WHERE " IS_WATCH ")"
	  CTL_IF_MAY_CALL("pg_leader_get_findings()",
					  ", (SELECT max(now()) FROM pg_leader_findings WHERE code = 'restart_in_progress')", "")
	  ") AS progress")

QUERY(own_clone_progress,
	  "SELECT concat(phase, ': ', pg_size_pretty(backup_streamed), ' of ' || pg_size_pretty(backup_total)) AS progress"
	  " FROM pg_stat_progress_basebackup JOIN pg_stat_activity USING (pid)"
	  " WHERE application_name ~ '^pg_leader rejoin' AND client_addr = inet_client_addr()")
QUERY(own_clone_watch, "SELECT FROM pg_stat_activity WHERE " IS_WATCH " AND client_addr = inet_client_addr()")
QUERY(server_state, "SELECT server_state FROM pg_leader_status")

/* ----------
 * "leave"
 * ----------
 */

/*
 * The local server's state.  The position is limited to what has been replayed, since received WAL beyond that
 * may be an incomplete record, before which the primary's timeline forks.
 */
GUARD(status_for_leave,
	  "SELECT server_state, node_role, leader_id, timeline,"
	  " least(lsn, pg_last_wal_replay_lsn()) AS lsn, note FROM pg_leader_status")

GUARD(own_member, "SELECT node_id, address FROM pg_leader_nodes WHERE is_self")
GUARD(is_member, "SELECT FROM pg_leader_nodes WHERE node_id = $1::integer AND lower(address) = lower($2)")
GUARD(state_directory, "SELECT current_setting('pg_leader.state_directory') AS path")
GUARD(is_primary_node,
	  "SELECT WHERE NOT pg_is_in_recovery() AND"
	  " current_setting('pg_leader.failover', true) = 'on'")

/* The nodes that have a vote or are to get one, including witnesses. */
GUARD(voters, "SELECT node_id FROM pg_leader_nodes WHERE wanted_role <> 'replica'")

/*
 * The nodes that have to become replicas.  Those that are down come first, because each change needs a majority
 * of the remaining nodes.
 */
GUARD(other_voters,
	  "SELECT node_id, reachable, wanted_role FROM pg_leader_nodes AS n JOIN pg_leader_peers AS p USING (node_id)"
	  " WHERE NOT n.is_self AND wanted_role <> 'replica' ORDER BY reachable, n.role = 'voter', node_id")

GUARD(may_end_failover,
	  "SELECT FROM pg_leader_status AS s, pg_leader_nodes, pg_leader_peers"
	  " WHERE has_function_privilege(" CTL_NAMES("pg_leader_alter_node(integer, text, text)")
	  ", 'EXECUTE')"
	  " AND (s.membership_version > 0 OR has_function_privilege("
	  CTL_NAMES("pg_leader_store_membership()") ", 'EXECUTE'))"
	  " AND (min_copies = 1 OR has_function_privilege("
	  CTL_NAMES("pg_leader_alter_cluster(boolean, integer)") ", 'EXECUTE'))")
QUERY(status, "SELECT * FROM pg_leader_status")
CHANGE(make_replica, "SELECT pg_leader_alter_node($1::integer, NULL::text, 'replica'::text)")
CHANGE(restore_role, "SELECT pg_leader_alter_node($1::integer, NULL::text, $2::text)")
CHANGE(require_one_copy, "SELECT pg_leader_alter_cluster(NULL::boolean, 1)")
CHANGE(restore_min_copies, "SELECT pg_leader_alter_cluster(NULL::boolean, $1::integer)")
GUARD(logical_slots, "SELECT FROM pg_replication_slots WHERE database = current_database()")
GUARD(stream_progress,
	  "SELECT pg_last_wal_replay_lsn() AS replayed, (SELECT status = 'streaming'"
	  " FROM pg_stat_wal_receiver) AS is_streaming")

#undef GUARD
#undef QUERY
#undef CHANGE
#undef GUARDED_CHANGE
#undef SESSION
#undef STATEMENT
