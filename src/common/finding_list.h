/*-------------------------------------------------------------------------
 *
 * finding_list.h
 *		Every kind of finding, with its code, its severity and its remedy.
 *
 * To add one, add an entry here, run "make format", and give the new row in docs/monitoring.md
 * an example.  Scripts depend on the codes, so a released one keeps its meaning.  The order
 * matters to the manual only.
 *
 * There is no include guard: the including file defines FINDING().
 *
 *-------------------------------------------------------------------------
 */

/* This node's processes and settings */
FINDING(FINDING_ADDRESS_UNUSABLE, "address_unusable", SEVERITY_WARNING,
		"Check DNS, /etc/hosts, pg_leader.port, and the address that pg_leader_nodes has for this node.")
FINDING(FINDING_TICKER_DOWN, "ticker_down", SEVERITY_WARNING,
		"If this lasts more than a few seconds, see the server log.")
FINDING(FINDING_WORKER_DOWN, "worker_down", SEVERITY_WARNING,
		"A worker restarts after a second.  If this lasts, see the server log, and check max_worker_processes.")
FINDING(FINDING_HTTP_NOT_LISTENING, "http_not_listening", SEVERITY_WARNING,
		"Correct pg_leader.http_address, or free the port.")
FINDING(FINDING_SETTINGS_CONFLICT, "settings_conflict", SEVERITY_WARNING,
		"Correct the settings, and reload.")
FINDING(FINDING_CONFIGURATION_LOST, "configuration_lost", SEVERITY_CRITICAL,
		"Restore the settings that a member must keep, and reload.")
FINDING(FINDING_LIMITS_DIFFER, "limits_differ", SEVERITY_WARNING,
		"Give all nodes the same value, and restart them.")

/* This node's part in the cluster */
FINDING(FINDING_NOT_A_MEMBER, "not_a_member", SEVERITY_WARNING,
		"Stop the server, or add the node to a cluster.")
FINDING(FINDING_NOT_ADMITTED, "not_admitted", SEVERITY_WARNING,
		"None if there is a leader.  Otherwise, start the other nodes.")
FINDING(FINDING_STATE_LOST, "state_lost", SEVERITY_WARNING,
		"Start the nodes that are down; the node then rejoins.")
FINDING(FINDING_STATE_PROBLEM, "state_problem", SEVERITY_WARNING,
		"See the server log of the last start.")
FINDING(FINDING_STATE_NOT_WRITABLE, "state_not_writable", SEVERITY_WARNING,
		"Repair the disk of the state directory, or free space on it.")
FINDING(FINDING_STATE_DISK_FULL, "state_disk_full", SEVERITY_CRITICAL,
		"Free space there, as a failover may have to store a new membership.")
FINDING(FINDING_BOOTSTRAP_WAITING, "bootstrap_waiting", SEVERITY_WARNING,
		"Start all nodes with pg_leader.initial_state = 'new'.")
FINDING(FINDING_BOOTSTRAP_CONFLICT, "bootstrap_conflict", SEVERITY_WARNING,
		"Decide whose data to keep, and replace the other nodes' data by base backups of it.")
FINDING(FINDING_FAILOVER_DIFFERS, "failover_differs", SEVERITY_WARNING,
		"Give all nodes the same pg_leader.failover.")
FINDING(FINDING_DATAGRAMS_DROPPED, "datagrams_dropped", SEVERITY_NOTICE,
		"Give both nodes the same secret, pg_leader.cluster and pg_leader.cluster_name.")

/* Elections */
FINDING(FINDING_NOT_VOTING_YET, "not_voting_yet", SEVERITY_WARNING,
		"None.")
FINDING(FINDING_AWAITING_LEADER, "awaiting_leader", SEVERITY_WARNING,
		"If this lasts more than a few seconds, see the findings of the other nodes.")
FINDING(FINDING_CANNOT_LEAD, "cannot_lead", SEVERITY_WARNING,
		"Start a node that can lead, or raise pg_leader.priority.")
FINDING(FINDING_LEADER_NOT_HEARD, "leader_not_heard", SEVERITY_WARNING,
		"Check the network (UDP) from the leader to this node.")
FINDING(FINDING_NO_LEADER, "no_leader", SEVERITY_WARNING,
		"If this lasts more than a few seconds, start the nodes that are down, and check the network (UDP).")
FINDING(FINDING_ISOLATED, "isolated", SEVERITY_WARNING,
		"Check the network (UDP), and the other nodes.  Do not force a new cluster while they have a leader.")
FINDING(FINDING_NO_MAJORITY, "no_majority", SEVERITY_WARNING,
		"Start the nodes that are down.  If they are permanently lost, force a new cluster.")
FINDING(FINDING_PAUSED, "paused", SEVERITY_CRITICAL,
		"Run pg_leaderctl resume.")
FINDING(FINDING_CLUSTER_GIVEN_UP, "cluster_given_up", SEVERITY_WARNING,
		"Run pg_leaderctl join with that node's join file.")
FINDING(FINDING_FORCE_WAITING, "force_waiting", SEVERITY_WARNING,
		"Stop the named node if it cannot write its state.")

/* Other nodes, and redundancy */
FINDING(FINDING_NODE_SILENT, "node_silent", SEVERITY_WARNING,
		"Start that node, or check the network (UDP).")
FINDING(FINDING_NODE_NOT_READY, "node_not_ready", SEVERITY_WARNING,
		"See that node's findings, and check its disk and the network (TCP).")
FINDING(FINDING_ROLE_NOT_WANTED, "role_not_wanted", SEVERITY_WARNING,
		"The node gets its role once it runs and has caught up.  If it is permanently lost, remove it.")
FINDING(FINDING_THIRD_NODE_NEEDED, "third_node_needed", SEVERITY_WARNING,
		"Add a third node, which may be a witness.")
FINDING(FINDING_TOO_FEW_NODES, "too_few_nodes", SEVERITY_CRITICAL,
		"Add nodes until there are three, of which one may be a witness.")
FINDING(FINDING_ONLY_VOTER, "only_voter", SEVERITY_CRITICAL,
		"Bring back the other voters, or add one.")
FINDING(FINDING_TOO_FEW_STANDBYS, "too_few_standbys", SEVERITY_CRITICAL,
		"Bring back the nodes that are down or not ready.")
FINDING(FINDING_STANDBYS_PRIORITY_0, "standbys_priority_0", SEVERITY_WARNING,
		"Raise pg_leader.priority on one of them, as a failover would promote one nevertheless.")
FINDING(FINDING_ONE_COPY, "one_copy", SEVERITY_CRITICAL,
		"Bring back the missing voters, or add one.")
FINDING(FINDING_FEWER_COPIES, "fewer_copies", SEVERITY_WARNING,
		"Bring back the nodes that do not have their wanted roles.")
FINDING(FINDING_COMMIT_QUORUM_OFF, "commit_quorum_off", SEVERITY_WARNING,
		"Set pg_leader.commit_quorum to on, and reload.")

/* Writes */
FINDING(FINDING_NO_LEASE, "no_lease", SEVERITY_WARNING,
		"Check the network (UDP) to the other nodes.  Another one may be the primary by now.")
FINDING(FINDING_NO_PRIMARY_YET, "no_primary_yet", SEVERITY_WARNING,
		"If this lasts, see that node's findings.")
FINDING(FINDING_TOO_FEW_VOTERS, "too_few_voters", SEVERITY_CRITICAL,
		"Start the other voters, or run pg_leaderctl min-copies with a lower number.")
FINDING(FINDING_COMMITS_WAITING, "commits_waiting", SEVERITY_CRITICAL,
		"See the findings of the standbys.")
FINDING(FINDING_CANCELED_COMMITS, "canceled_commits", SEVERITY_WARNING,
		"Bring back enough standbys to confirm the commit.")
FINDING(FINDING_READ_ONLY, "read_only", SEVERITY_WARNING,
		"Turn that setting off on the leader, and reload.")
FINDING(FINDING_CONSUMERS_WAITING, "consumers_waiting", SEVERITY_WARNING,
		"Check the standbys, or on a standby its contact with the leader.")

/* This server */
FINDING(FINDING_SERVER_WAITING, "server_waiting", SEVERITY_WARNING,
		"If this lasts, see the other findings, and what that state waits for.")
FINDING(FINDING_SHUTTING_DOWN, "shutting_down", SEVERITY_WARNING,
		"End the sessions that delay the shutdown, or use its fast mode.")
FINDING(FINDING_CANNOT_SERVE, "cannot_serve", SEVERITY_WARNING,
		"See the server log, and repair the fault on this host or on any standby.")
FINDING(FINDING_SWITCHOVER_WAITING, "switchover_waiting", SEVERITY_WARNING,
		"See the findings of the successor.")
FINDING(FINDING_LOGIN_FAILED, "login_failed", SEVERITY_WARNING,
		"Check this node's password file, and pg_hba.conf on that node.")
FINDING(FINDING_NOT_FOLLOWING, "not_following", SEVERITY_WARNING,
		"Do what the finding says, if anything.  The server log has more.")
FINDING(FINDING_STREAM_FAILED, "stream_failed", SEVERITY_WARNING,
		"Check the network (TCP), this node's password file, and pg_hba.conf on that node.")
FINDING(FINDING_REJOIN_FAILED, "rejoin_failed", SEVERITY_WARNING,
		"Remove the cause; the rejoin is then retried automatically.")
FINDING(FINDING_REJOIN_REFUSED, "rejoin_refused", SEVERITY_WARNING,
		"Make a new cluster from this node, or accept the loss with pg_leader.allow_discard.")
FINDING(FINDING_REJOIN_AT_RISK, "rejoin_at_risk", SEVERITY_WARNING,
		"Remove the cause before the next failover.")
FINDING(FINDING_DATA_BEHIND, "data_behind", SEVERITY_WARNING,
		"None while it rejoins or streams.")
FINDING(FINDING_TABLESPACE_MOVED, "tablespace_moved", SEVERITY_WARNING,
		"Make the location usable on this host.")
FINDING(FINDING_WAL_NOT_KEPT, "wal_not_kept", SEVERITY_WARNING,
		"Bring that node back, or remove it.")
FINDING(FINDING_WAL_HELD, "wal_held", SEVERITY_WARNING,
		"Keep this node until the segments are archived.  If this lasts, repair the archive.")
FINDING(FINDING_ARCHIVE_PROBLEM, "archive_problem", SEVERITY_WARNING,
		"See the server log, and the archive notes in the manual.")
FINDING(FINDING_SLOT_NOT_COPIED, "slot_not_copied", SEVERITY_CRITICAL,
		"Remove the cause that the finding names, on this standby.")
FINDING(FINDING_SLOTS_NOT_LOGGED, "slots_not_logged", SEVERITY_WARNING,
		"Remove the cause that the finding names, on this primary.")
FINDING(FINDING_SLOT_LACKS_WAL, "slot_lacks_wal", SEVERITY_WARNING,
		"Do not switch over to this standby meanwhile.  If this lasts, see the server log.")
FINDING(FINDING_SLOT_UNUSED, "slot_unused", SEVERITY_WARNING,
		"Drop the slot if no consumer needs it.")
