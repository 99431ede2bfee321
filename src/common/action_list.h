/*-------------------------------------------------------------------------
 *
 * action_list.h
 *		The actions that a finding has in place of the usual remedy of its kind, if what was seen calls for one;
 *		and at the end, those of the hints of pg_leaderctl.
 *
 * A row has the name of the action, and its words in the notation of remedy.h.  Further members of ActionKind may
 * follow by name.  Scripts depend on the names, so a released one keeps its meaning.  No name may be a finding's code.
 *
 * There is no include guard: the including file defines ACTION().
 *
 *-------------------------------------------------------------------------
 */

/* For any finding */
ACTION(ACTION_TOLD, "told",
	   "{=See the server log.}")
ACTION(ACTION_WAIT, "wait",
	   "Wait a few seconds.  If this lasts, see the other findings.")
ACTION(ACTION_READ_LOG, "read_log",
	   "See the server log of {this node}.")

/* A node cannot log in at another */
ACTION(ACTION_OPEN_TCP_PORT, "open_tcp_port",
	   "Open {PostgreSQL's TCP port} on {that node} for {this node} in the firewall, as with \"iptables -I INPUT -p "
	   "tcp -s {THIS_HOST} --dport {OTHER_PORT} -j ACCEPT\" or by a rule for nftables.  If it is open, see "
	   "whether that server hangs.")
ACTION(ACTION_OPEN_TCP_PORT_OR_CHECK_TLS, "open_tcp_port_or_check_tls",
	   "Open {PostgreSQL's TCP port} on {that node} for {this node} in the firewall, as with \"iptables -I INPUT -p "
	   "tcp -s {THIS_HOST} --dport {OTHER_PORT} -j ACCEPT\" or by a rule for nftables.  If it is open, see "
	   "what {this node}'s primary_conninfo demands of TLS.")
ACTION(ACTION_RELIEVE_SERVER, "relieve_server",
	   "{That server} is slow or hangs: see whether its processes are suspended or wait for a disk, and see its "
	   "server log and the load of its host.")
ACTION(ACTION_ALLOW_PROBE_MORE_TIME, "allow_probe_more_time",
	   "To allow more time, use --node-timeout of pg_leaderctl, or the function's timeout.")
ACTION(ACTION_START_OR_LISTEN, "start_or_listen",
	   "Start {that node}'s [server {with the command that \"pg_leaderctl list\" prints} on its host|container], "
	   "or have it listen on {PostgreSQL's TCP port} with listen_addresses.  If it does, open that port in the "
	   "firewall.")
ACTION(ACTION_AWAIT_SERVER, "await_server",
	   "{That server} is starting or stopping.  Wait, or see its server log.")
ACTION(ACTION_END_GREEDY_SESSIONS, "end_greedy_sessions",
	   "End the sessions that hold many locks or much memory on {that node}.")
ACTION(ACTION_END_SESSIONS, "end_sessions",
	   "End some sessions on {that node}, or raise max_connections on all nodes.")
ACTION(ACTION_RAISE_WAL_SENDERS, "raise_wal_senders",
	   "Raise max_wal_senders on all nodes, and restart them: run \"pg_leaderctl config set max_wal_senders=N\" and "
	   "\"pg_leaderctl restart --pending\".")
ACTION(ACTION_ADMIT_NODE, "admit_node",
	   "Admit {this node} for replication in pg_hba.conf of {that node}, and run \"SELECT pg_reload_conf()\" there.")
ACTION(ACTION_REPAIR_ROLE, "repair_role",
	   "Run \"pg_leaderctl repair-login\" on the leader's host.  If primary_conninfo has a role of your own, run "
	   "\"ALTER ROLE NAME LOGIN\" on the primary instead.")
ACTION(ACTION_RENEW_PASSWORD, "renew_password",
	   "If only {this node} fails, correct its password file: [run \"pg_leaderctl setup --secret-file=FILE\" {here}, "
	   "with another node's join file|copy pgpass from another node's volume].  If the role's password was changed or "
	   "has expired, run \"pg_leaderctl repair-login\" on the leader's host.")
ACTION(ACTION_RESTORE_PASSWORD, "restore_password",
	   "Several nodes are rejected, so the password of their role was changed or has expired.  Run \"pg_leaderctl "
	   "repair-login\" on the leader's host.")
ACTION(ACTION_CHECK_REJECTING, "check_rejecting",
	   "A server with another cluster's data rejects the login too; \"pg_leaderctl check\" [on its host|in its "
	   "container] shows that.")
ACTION(ACTION_CHECK_CERTIFICATES, "check_certificates",
	   "Check the certificates of both nodes, and the TLS parameters in primary_conninfo on {this node}.  Channel "
	   "binding also needs the method scram-sha-256 in pg_hba.conf.")
ACTION(ACTION_ADMIT_REWIND, "admit_rewind",
	   "Admit the role of primary_conninfo to database \"postgres\" in pg_hba.conf of {that node}, and run \"SELECT "
	   "pg_reload_conf()\" there.")
ACTION(ACTION_EXTEND_PASSWORD_FILE, "extend_password_file",
	   "Give the password file of {this node} a line for database \"postgres\", with the password for replication.")
ACTION(ACTION_RESTORE_DATABASE, "restore_database",
	   "If a restore has dropped database \"postgres\", finish it, or create that database on the primary.  Then [run "
	   "\"pg_leaderctl setup\" on the primary's host|run \"CREATE EXTENSION pg_leader\" in it].")
ACTION(ACTION_START_NODE_FOR_PORT, "start_node_for_port",
	   "Start that node, and open its UDP port in the firewall.")
ACTION(ACTION_REPAIR_OTHER_LOGINS, "repair_other_logins",
	   "Fix the other logins first, or allow more time.")
ACTION(ACTION_READ_OTHER_LOG, "read_other_log",
	   "See the server log of {that node}, or allow more time.")

/* A node drops the datagrams of another */
ACTION(ACTION_SHARE_SECRET, "share_secret",
	   "Give both nodes the same secret, and run \"SELECT pg_reload_conf()\".")
ACTION(ACTION_SHARE_CLUSTER_NAME, "share_cluster_name",
	   "Give both nodes the same pg_leader.cluster_name and pg_leader.cluster, and restart the one that you change.")
ACTION(ACTION_SHARE_VERSION, "share_version",
	   "Install the same version of pg_leader on both nodes.")
ACTION(ACTION_CORRECT_HOST_NAME, "correct_host_name",
	   "Confirm on the host of {that node} that it has moved to that address.  Only then make {its host name} lead "
	   "there, in DNS or in /etc/hosts of every host.")
ACTION(ACTION_ALTER_ADDRESS, "alter_address",
	   "Confirm on the host of {that node} that it has moved to that address.  Only then run \"pg_leaderctl alter "
	   "{NODE} --address={=ADDRESS}\".")
ACTION(ACTION_CORRECT_LIST, "correct_list",
	   "Confirm on the host of {that node} that it has moved to that address.  Only then correct pg_leader.cluster "
	   "on all nodes, and restart them.")

/* No node hears a node */
#define START_SERVER \
"Start [its server, {with the command that \"pg_leaderctl list\" prints} on its host|its container].  If that " \
"fails, see its server log."
#define REMOVE_UNWANTED \
"If that [host|container] does not belong in this cluster, run \"pg_leaderctl remove {NODE}\"."
ACTION(ACTION_START_SERVER, "start_server", START_SERVER)
ACTION(ACTION_START_OR_REMOVE, "start_or_remove", START_SERVER "  " REMOVE_UNWANTED)
ACTION(ACTION_REACH_HOST, "reach_host",
	   "Start its [host|container], or repair the network to it.  If it runs and can be reached, see whether its "
	   "server hangs.")
ACTION(ACTION_OPEN_UDP_PORT, "open_udp_port",
	   "Its server runs, so open UDP port {OTHER_UDP_PORT} on {OTHER_HOST} in the firewall.  If that is open, see "
	   "its server log.")
#define REPLACE_OR_REMOVE_STRANGER \
"Only if that server is in another cluster or in none, and its [host|container] is meant to be {that node}, keep " \
"the clients away from it, save what was written there, and discard its data: [stop its server, and run " \
"\"pg_leaderctl setup --secret-file=FILE --replace={NODE} --replace-data\" there|start it with an empty volume].  " \
REMOVE_UNWANTED
ACTION(ACTION_REPLACE_STRANGER, "replace_stranger", REPLACE_OR_REMOVE_STRANGER)
ACTION(ACTION_IDENTIFY_STRANGER, "identify_stranger",
	   "Make sure that {its address} leads to the right host.  Run \"pg_leaderctl list\" there, to find out which "
	   "node of which cluster it is, and whether it has data that you need.")
#define FINISH_JOIN_OR_LEAVE \
"[If a command such as \"pg_leaderctl setup\" or \"pg_leaderctl leave\" was interrupted on its host, only repeat " \
"that command|If its container is still being set up, only wait]."
ACTION(ACTION_FINISH_JOIN_OR_LEAVE, "finish_join_or_leave", FINISH_JOIN_OR_LEAVE)
ACTION(ACTION_FINISH_OR_REPLACE, "finish_or_replace", FINISH_JOIN_OR_LEAVE "  " REPLACE_OR_REMOVE_STRANGER)
ACTION(ACTION_RESTORE_PRELOAD, "restore_preload",
	   "Otherwise, restore the line that includes pg_leader.conf, and restart that server.[  If it has other "
	   "data by now, run \"pg_leaderctl setup --secret-file=FILE\" there, with another node's join file.|]")
ACTION(ACTION_AWAIT_CLONE, "await_clone",
	   "Wait.  \"pg_leaderctl list\" shows the progress.")
ACTION(ACTION_AWAIT_REJOIN, "await_rejoin",
	   "Wait, as it returns by itself.  If this lasts, see its server log, or run \"pg_leaderctl list\" [on its "
	   "host|in its container], which tells if the server has ended.")
ACTION(ACTION_AWAIT_COMMAND, "await_command",
	   "Wait, as a command of pg_leaderctl is working on its data directory.")
ACTION(ACTION_AWAIT_RESTART, "await_restart",
	   "Wait, as the primary has granted it a stop or restart within the last minutes, and an update may be at work "
	   "on its [host|container].")
ACTION(ACTION_RESTORE_DATA, "restore_data",
	   "[If a command is setting it up, wait for that, or repeat it if it was interrupted.  Otherwise, mount the "
	   "volume with its data, and start its server.  If that data is lost, run \"pg_leaderctl setup "
	   "--secret-file=FILE --replace={NODE}\" on its host, with another node's join file|Wait, as its container "
	   "clones the data.  If this lasts, see its log].")
ACTION(ACTION_REPLACE_LOST_NODE, "replace_lost_node",
	   "If its [host is permanently lost, run \"pg_leaderctl setup --secret-file=FILE --replace={NODE}\" on a new "
	   "one|volume is permanently lost, start it with an empty one].")
ACTION(ACTION_REMOVE_LOST_NODE, "remove_lost_node",
	   "If it is permanently lost, run \"pg_leaderctl remove {NODE}\".")
ACTION(ACTION_REPAIR_HOST_NETWORK, "repair_host_network",
	   "Do so for each other node, or repair that host's network.")

/* There is no leader */
ACTION(ACTION_START_SERVERS, "start_servers",
	   "Start the [servers that are down, {with the command that \"pg_leaderctl list\" prints} on their "
	   "hosts|containers that are down].  If that fails, see their server logs.  If they run, repair the network "
	   "(UDP); they may have a leader.")
ACTION(ACTION_REACH_HOSTS, "reach_hosts",
	   "Repair the network to those nodes, or start their [hosts|containers].  They may have a leader, so do not "
	   "force a new cluster with \"pg_leaderctl recover\" unless you know that they are permanently lost.")
ACTION(ACTION_FORCE_BY_FUNCTION, "force_by_function",
	   "Only if they are permanently lost, call pg_leader_init() with force on one node.")
ACTION(ACTION_FORCE_BY_COMMAND, "force_by_command",
	   "Only if they are permanently lost, run \"pg_leaderctl recover\" on {=a node with data}, which may lose "
	   "commits.")
ACTION(ACTION_RESTORE_BACKUP, "restore_backup",
	   "If they are permanently lost, restore a backup.")
ACTION(ACTION_RESUME, "resume",
	   "Run \"pg_leaderctl resume\".")
ACTION(ACTION_FINISH_LEAVE, "finish_leave",
	   "If the cluster is being taken apart, [run \"pg_leaderctl leave\" on each host on which that has not "
	   "finished|take the other servers out of it too].")
ACTION(ACTION_FINISH_RECOVERY, "finish_recovery",
	   "The recovery of this host's data is unfinished.  To make a new cluster from it, run \"pg_leaderctl recover\" "
	   "again with the same options, unless it still runs.  Otherwise start the other nodes.")
ACTION(ACTION_FINISH_UPGRADE, "finish_upgrade",
	   "Wait if \"pg_leaderctl upgrade\" still runs on all hosts.  Otherwise, run it again to finish, or run "
	   "\"pg_leaderctl upgrade --undo\" on each host to keep the old version.")
ACTION(ACTION_KEEP_PAUSE, "keep_pause",
	   "End the pause yourself only if the primary's host is lost.")

/* The cluster lacks nodes */
ACTION(ACTION_AWAIT_ROLE, "await_role",
	   "It gets the role once it runs and has caught up.")
ACTION(ACTION_RESTORE_VOTERS, "restore_voters",
	   "Bring back the nodes that do not have their wanted roles.  Or run \"pg_leaderctl min-copies {=N}\".")
ACTION(ACTION_RESTORE_NODES, "restore_nodes",
	   "Bring back the nodes that are down or not ready, and check again.")
ACTION(ACTION_WITHDRAW_STOP, "withdraw_stop",
	   "Bring back the nodes that are down or not ready before then.[  Interrupting systemctl does not withdraw the "
	   "stop; to do that, run \"sudo systemctl start {UNIT} && sudo systemctl kill '" TURN_UNIT_PREFIX "*'\" {here}.|]")
ACTION(ACTION_PROMOTE_TO_VOTER, "promote_to_voter",
	   "Add a voter, or run {=COMMANDS}.",
	   .changes_plan = true)
ACTION(ACTION_PROMOTE_TO_THIRD_NODE, "promote_to_third_node",
	   "Add a third node, which may be a witness, or run {=COMMANDS}.",
	   .changes_plan = true)
ACTION(ACTION_ADD_VOTER, "add_voter",
	   "Add a voter: [run \"pg_leaderctl setup --secret-file=FILE\" on its host|append it to PG_LEADER_NODES, and "
	   "start its container].",
	   .changes_plan = true)
ACTION(ACTION_ADD_THIRD_NODE, "add_third_node",
	   "Add a third node, which may be a witness: [run \"pg_leaderctl setup --secret-file=FILE\" on its host|append "
	   "it to PG_LEADER_NODES, and start its container].",
	   .changes_plan = true)
ACTION(ACTION_USE_THREE_NODES, "use_three_nodes",
	   "Use at least three nodes.",
	   .changes_plan = true)
ACTION(ACTION_REPEAT_LEAVE, "repeat_leave",
	   "[If \"pg_leaderctl leave\" has taken their votes, and was interrupted, repeat that command instead|A "
	   "replica never takes over].")
ACTION(ACTION_ADD_TWO, "add_two",
	   "It takes two of them.")
ACTION(ACTION_LOWER_MIN_COPIES, "lower_min_copies",
	   "Or lower min_copies.")

/* pg_leaderctl cannot ask a server */
ACTION(ACTION_CHECK_CONNECTION, "check_connection",
	   "Check that the server runs and admits this client.")
ACTION(ACTION_START_OR_CORRECT_ADDRESS, "start_or_correct_address",
	   "The server is not running, or not listening there.  Start it, or check the host, the port and "
	   "listen_addresses.  If it does not start, see its server log.")
ACTION(ACTION_REACH_SERVER, "reach_server",
	   "Check that the server runs and can be reached, or allow more time with --node-timeout.")
ACTION(ACTION_AWAIT_START, "await_start",
	   "The server is starting or stopping.  Wait, or see its server log.")
ACTION(ACTION_KILL_GREEDY_SESSIONS, "kill_greedy_sessions",
	   "End the sessions that hold many locks or much memory, from the application or with \"kill -TERM PID\" on "
	   "that host.")
ACTION(ACTION_FREE_CONNECTION, "free_connection",
	   "All of its connections are in use.  End some sessions, or connect as a superuser.")
ACTION(ACTION_ADMIT_CLIENT, "admit_client",
	   "Admit this client in that server's pg_hba.conf, or run the command [with sudo |]on a node.")
ACTION(ACTION_CHOOSE_ROLE, "choose_role",
	   "Run the command [with sudo |]on a node, or name a role that is a member of pg_monitor with -U.")
ACTION(ACTION_CORRECT_CLIENT_PASSWORD, "correct_client_password",
	   "Check this client's user name, and its password in the password file or PGPASSWORD.")
ACTION(ACTION_CHECK_CLIENT_TLS, "check_client_tls",
	   "Check this client's sslmode and certificates, and the server's certificate.")
#define REPAIR_ROLE_OR_PASSWORD \
"If role pgleader was changed, run \"pg_leaderctl repair-login\" on the leader's host.  If only this node has " \
"a wrong password file, [run \"pg_leaderctl setup --secret-file=FILE\" here, with another node's join " \
"file|copy pgpass from another node's volume]."
ACTION(ACTION_REPAIR_LOGIN, "repair_login", REPAIR_ROLE_OR_PASSWORD)
ACTION(ACTION_NAME_SERVER, "name_server",
	   "Name an address that leads to that node from this host, with -h.")
ACTION(ACTION_NAME_DATA_DIRECTORY, "name_data_directory",
	   "[If this server is not a node yet, run \"pg_leaderctl setup\".  Otherwise, name|Name] its data directory with "
	   "-D, or a role that is a member of pg_monitor with -U.")
ACTION(ACTION_NAME_NODE, "name_node",
	   "Run the command on the host of a node, or name a node with -h.[  To make this server a node, run "
	   "\"pg_leaderctl setup\".|]")
ACTION(ACTION_RESTORE_EXTENSION, "restore_extension",
	   "If a restore has dropped the extension, run [\"pg_leaderctl setup\" on the primary's host, or |]\"CREATE "
	   "EXTENSION pg_leader\" on the primary.")
ACTION(ACTION_MONITOR_OR_UPDATE, "monitor_or_update",
	   "Connect as a member of pg_monitor.  If an upgrade is under way, finish it on all nodes, and run ALTER "
	   "EXTENSION pg_leader UPDATE.")
ACTION(ACTION_MONITOR_OR_ALLOW_TIME, "monitor_or_allow_time",
	   "Connect as a member of pg_monitor, or allow more time with --node-timeout.")
ACTION(ACTION_UPDATE_EXTENSION, "update_extension",
	   "Upgrade pg_leader on all nodes, then run ALTER EXTENSION pg_leader UPDATE.")
ACTION(ACTION_NAME_AND_CHECK_SERVERS, "name_and_check_servers",
	   "Name the servers of all nodes, and check those that give no answer.")
ACTION(ACTION_CHECK_SERVERS, "check_servers",
	   "Check the servers that give no answer.")
ACTION(ACTION_READ_LOGS, "read_logs",
	   "See the server logs of this node and of those that are named, and the manual's page \"Troubleshooting\" "
	   "(troubleshooting.md).")

/* The host and its files */
ACTION(ACTION_USE_OTHER_TABLESPACE, "use_other_tablespace",
	   "Meanwhile, new data can go into another tablespace.")
ACTION(ACTION_ALLOW_ASSESSMENT, "allow_assessment",
	   "Allow more time, raise max_worker_processes, or see the server log.")
ACTION(ACTION_LISTEN_FOR_TLS, "listen_for_tls",
	   "Let the server listen at its node's address.")
ACTION(ACTION_RENEW_REVOCATION_LIST, "renew_revocation_list",
	   "Install a current list, and reload.")
ACTION(ACTION_RENEW_LOGIN_CERTIFICATE, "renew_login_certificate",
	   "Renew the file that sslcert in primary_conninfo names.")
ACTION(ACTION_RENEW_LOGIN_AUTHORITY, "renew_login_authority",
	   "Renew the file that sslrootcert in primary_conninfo names.")
ACTION(ACTION_MOVE_SECRET, "move_secret",
	   "Copy the file to a place that they cannot read, name the copy in pg_leader.secret_file, reload, and remove "
	   "the original.  Then change the secret.")
ACTION(ACTION_MOVE_SECRET_BY_JOIN, "move_secret_by_join",
	   "[Run \"pg_leaderctl setup\" on its host, which moves the secret without a restart|Give it an empty volume].  "
	   "Then change the password and the secret.")
ACTION(ACTION_SET_ON_EACH_NODE, "set_on_each_node",
	   "This setting cannot be shared, so correct it on each node, as with ALTER SYSTEM.")
ACTION(ACTION_RESET_SHARED_QUORUM, "reset_shared_quorum",
	   "Run \"pg_leaderctl config reset pg_leader.commit_quorum\".")
ACTION(ACTION_RESUME_REPLAY, "resume_replay",
	   "Find the reason in the server log, then call pg_wal_replay_resume().")
ACTION(ACTION_END_CONFLICTING_QUERIES, "end_conflicting_queries",
	   "End the queries that hold it up (see pg_stat_activity), or lower max_standby_streaming_delay.")
ACTION(ACTION_UPDATE_WAL_CONSUMERS, "update_wal_consumers",
	   "It keeps WAL for nodes that do not stream, and for the archive: bring these up to date.")

/* The server has no use for the hints of pg_leaderctl. */
#ifdef FRONTEND
#define HINT(symbol, words)	ACTION(symbol, NULL, words)
#include "common/hint_list.h"
#undef HINT
#endif
