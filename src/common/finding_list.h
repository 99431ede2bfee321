/*-------------------------------------------------------------------------
 *
 * finding_list.h
 *		Every kind of finding, with all of its properties.
 *
 * A row has the code, the check, the severity and the usual remedy, in the notation of remedy.h.  Further members of
 * FindingKind (finding.h) may follow by name.
 *
 * To add a kind, add a row here, run "make format", and describe the new finding in
 * docs/reference/findings.md.  Scripts depend on codes and checks, so a released one
 * keeps its meaning.  The check is "note" if "pg_leaderctl check" only passes on what a server
 * has found.
 *
 * There is no include guard: the including file defines FINDING().
 *
 *-------------------------------------------------------------------------
 */

/* This node's processes and settings */
FINDING(FINDING_ADDRESS_UNUSABLE, "address_unusable", "note", SEVERITY_WARNING,
		"Check DNS, /etc/hosts, pg_leader.port, and the address that pg_leader_nodes has for this node.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_BREAKS_CONTACT)
FINDING(FINDING_TICKER_DOWN, "ticker_down", "note", SEVERITY_WARNING,
		"If this lasts more than a few seconds, see the server log.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_BREAKS_CONTACT)
FINDING(FINDING_WORKER_DOWN, "worker_down", "note", SEVERITY_WARNING,
		"A worker restarts after a second.  If this lasts, see the server log, and check max_worker_processes.")
FINDING(FINDING_RESULT_UNKNOWN, "result_unknown", "note", SEVERITY_WARNING,
		"Look for a volume or a name server that does not respond, and check that the host can start processes.  "
		"The server log names the process.")
FINDING(FINDING_HTTP_NOT_LISTENING, "http_not_listening", "note", SEVERITY_WARNING,
		"Correct pg_leader.http_address, or free the port.  "
		"If a new address awaits a restart, run \"pg_leaderctl restart --pending\".",
		.topics = TOPIC(NOTE_HTTP))
FINDING(FINDING_HTTP_SSL_FAILED, "http_ssl_failed", "note", SEVERITY_WARNING,
		"Correct the file or the setting that the error names, and reload.  "
		"If ssl is on, the server itself may be unable to start until then.")
FINDING(FINDING_SETTINGS_CONFLICT, "settings_conflict", "note", SEVERITY_WARNING,
		"Correct the settings, and reload.")
FINDING(FINDING_CONFIGURATION_LOST, "configuration_lost", "note", SEVERITY_CRITICAL,
		"Restore the settings that a member must keep, and run \"SELECT pg_reload_conf()\".",
		.twin = FINDING_PARAMETER_LOST,
		.topics = TOPIC(NOTE_CONFIGURATION))
FINDING(FINDING_SETTING_CORRECTED, "setting_corrected", "note", SEVERITY_WARNING,
		"Correct or remove each such value, and reload.  pg_file_settings shows where it is set.",
		.topics = TOPIC(NOTE_NEEDED_SETTINGS))
FINDING(FINDING_LIBRARY_IGNORED, "library_ignored", "note", SEVERITY_WARNING,
		"Give the whole list to \"pg_leaderctl config set shared_preload_libraries=...\", and run "
		"\"pg_leaderctl restart --pending\".  If the library is not wanted, remove it from that line.")
FINDING(FINDING_START_PREVENTED, "start_prevented", "note", SEVERITY_CRITICAL,
		"Correct that file or setting on this host, and run \"SELECT pg_reload_conf()\".",
		.topics = TOPIC(NOTE_START))
FINDING(FINDING_LIMITS_DIFFER, "limits_differ", "note", SEVERITY_WARNING,
		"Give all nodes the same value, and restart them.",
		.coverage = COVERED_BY_COMPARISON,
		.topics = TOPIC(NOTE_DIFFERENCE))
FINDING(FINDING_CONFIG_REFUSED, "config_refused", "note", SEVERITY_WARNING,
		"Correct the value with \"pg_leaderctl config set\" or \"reset\", or repair the host and set it again.",
		.topics = TOPIC(NOTE_SHARED_CONFIG))
FINDING(FINDING_CONFIG_NOT_FETCHED, "config_not_fetched", "note", SEVERITY_WARNING,
		"Correct what the error names; the node tries again by itself.",
		.depth = DEPTH_REMARK)
FINDING(FINDING_CONFIG_UNCONFIRMED, "config_unconfirmed", "note", SEVERITY_WARNING,
		"None if its command is still running.  "
		"Otherwise, wait until the change is undone, and make it again if you want it.",
		.topics = TOPIC(NOTE_PROPOSAL))
FINDING(FINDING_SSLMODE_PENDING, "sslmode_pending", "note", SEVERITY_WARNING,
		"Give all nodes the same options for TLS.  If they have them, see this node's log.")
FINDING(FINDING_LOGIN_UNBOUND, "login_unbound", "note", SEVERITY_NOTICE,
		"Upgrade and start all members, admit role \"pgleader\" by scram-sha-256, and do not disable TLS or channel "
		"binding in primary_conninfo.",
		.traits = TRAIT_ALWAYS_LISTED)
FINDING(FINDING_LIBRARY_REPLACED, "library_replaced", "note", SEVERITY_NOTICE,
		"Restart the server.  With failover, \"pg_leaderctl restart --pending\" does that for all such nodes.",
		.traits = TRAIT_ALWAYS_LISTED)

/* This node's part in the cluster */
FINDING(FINDING_NOT_A_MEMBER, "not_a_member", "note", SEVERITY_WARNING,
		"Stop the server, or add the node to a cluster.")
FINDING(FINDING_NOT_ADMITTED, "not_admitted", "note", SEVERITY_WARNING,
		"None if there is a leader.  Otherwise, start the other nodes.",
		.depth = DEPTH_WAIT)
FINDING(FINDING_STATE_LOST, "state_lost", "note", SEVERITY_WARNING,
		"Start the nodes that are down; the node is then readmitted.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_STATE_PROBLEM, "state_problem", "note", SEVERITY_WARNING,
		"See the server log of the last start.")
FINDING(FINDING_STATE_NOT_WRITABLE, "state_not_writable", "note", SEVERITY_WARNING,
		"Repair the disk of the state directory, or free space on it.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_STATE_DISK_FULL, "state_disk_full", "note", SEVERITY_CRITICAL,
		"Free space there, as a failover may have to store a new membership.  On that host, \"[sudo |]du -xh -d 2 "
		"$([sudo |]stat -c %m {=DIRECTORY})\" shows what takes it.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_FULL_DISK)
FINDING(FINDING_STATE_DISK_SLOW, "state_disk_slow", "note", SEVERITY_WARNING,
		"Find out what slows that disk down.  A failover needs about 35 syncs in a row.")
FINDING(FINDING_BOOTSTRAP_WAITING, "bootstrap_waiting", "note", SEVERITY_WARNING,
		"Start all nodes with pg_leader.initial_state = 'new'.")
FINDING(FINDING_BOOTSTRAP_CONFLICT, "bootstrap_conflict", "note", SEVERITY_WARNING,
		"Decide whose data to keep, and replace the other nodes' data by base backups of it.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_FAILOVER_DIFFERS, "failover_differs", "note", SEVERITY_WARNING,
		"Give all nodes the same pg_leader.failover.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_DATAGRAMS_DROPPED, "datagrams_dropped", "note", SEVERITY_NOTICE,
		"Give both nodes the same secret, pg_leader.cluster and pg_leader.cluster_name.")
FINDING(FINDING_OTHER_CLUSTER_SENDS, "other_cluster_sends", "note", SEVERITY_NOTICE,
		"Run \"pg_leaderctl list\" on {=that host}.  If this host is a member of that cluster, keep the clients "
		"away from this server, and follow the remedy that is shown there.",
		.traits = TRAIT_ALWAYS_LISTED | TRAIT_LISTED_FIRST)
FINDING(FINDING_FORMER_CLUSTER_SENDS, "former_cluster_sends", "note", SEVERITY_CRITICAL,
		"Stop the server on {=that host}.  To discard what only that server has, [run "
		"\"pg_leaderctl setup --secret-file=FILE --replace-data\" there, with this cluster's join file|start it with "
		"an empty volume].",
		.traits = TRAIT_LISTED_FIRST)

/* Elections */
FINDING(FINDING_NOT_VOTING_YET, "not_voting_yet", "note", SEVERITY_WARNING,
		"None.",
		.depth = DEPTH_WAIT,
		.traits = TRAIT_BRIEF)
FINDING(FINDING_AWAITING_LEADER, "awaiting_leader", "note", SEVERITY_WARNING,
		"If this lasts more than a few seconds, see the findings of the other nodes.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_CANNOT_LEAD, "cannot_lead", "note", SEVERITY_WARNING,
		"Start a node that can lead, or raise pg_leader.priority.")
FINDING(FINDING_LEADER_NOT_HEARD, "leader_not_heard", "note", SEVERITY_WARNING,
		"Check the network (UDP) from the leader to this node.",
		.depth = DEPTH_WAIT,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_NO_LEADER, "no_leader", "note", SEVERITY_WARNING,
		"If this lasts more than a few seconds, start the nodes that are down, and check the network (UDP).",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_ISOLATED, "isolated", "note", SEVERITY_WARNING,
		"Check the network (UDP), and the other nodes.  Do not force a new cluster while they have a leader.",
		.depth = DEPTH_WAIT)
FINDING(FINDING_NO_MAJORITY, "no_majority", "note", SEVERITY_WARNING,
		"Start the nodes that are down.  If they are permanently lost, discard any commits that only they have, "
		"and force a new cluster.",
		.depth = DEPTH_CLUSTER)
FINDING(FINDING_NODES_RESTORED, "nodes_restored", "note", SEVERITY_WARNING,
		"Start all nodes that you have.  If no leader is elected then, make sure that the originals cannot run.  "
		"To discard any commits that only they have, run \"pg_leaderctl recover --yes\" on any node.",
		.depth = DEPTH_CLUSTER)
FINDING(FINDING_PAUSED, "paused", "pause", SEVERITY_CRITICAL,
		"Run \"pg_leaderctl resume\", unless a major upgrade is unfinished.",
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_CLUSTER_GIVEN_UP, "cluster_given_up", "note", SEVERITY_WARNING,
		"[Run \"pg_leaderctl setup --secret-file=FILE\" with the new cluster's join file|Let this node join the new "
		"cluster].  If this node has commits that are missing there, which that would discard, save them first[, and "
		"add --replace-data|.  It joins when it is started with an empty volume].")
FINDING(FINDING_FORCE_WAITING, "force_waiting", "note", SEVERITY_WARNING,
		"Stop the named node if it cannot write its state file.")

/* Other nodes, and redundancy */
FINDING(FINDING_NODE_SILENT, "node_silent", "note", SEVERITY_WARNING,
		"Start that node, or check the network (UDP).",
		.depth = DEPTH_REPORTED,
		.coverage = COVERED_FOR_REPLICA)
FINDING(FINDING_NODE_NOT_READY, "node_not_ready", "note", SEVERITY_WARNING,
		"See that node's findings, and check its disk and the network (TCP).",
		.depth = DEPTH_REPORTED,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_NODE_REJOINING, "node_rejoining", "note", SEVERITY_NOTICE,
		"None while its server runs.")
FINDING(FINDING_REJOIN_UNKNOWN, "rejoin_unknown", "note", SEVERITY_NOTICE,
		"Run \"pg_leaderctl list\" [on its host|in its container], which tells whether its server still runs.")
FINDING(FINDING_ROLE_NOT_WANTED, "role_not_wanted", "role", SEVERITY_WARNING,
		"The node gets its role once it runs and has caught up.  If it is permanently lost, replace it.",
		.depth = DEPTH_REPORTED,
		.traits = TRAIT_OF_TRANSITION,
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_THIRD_NODE_NEEDED, "third_node_needed", "role", SEVERITY_WARNING,
		"Add a third node, which may be a witness.",
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_TOO_FEW_NODES, "too_few_nodes", "quorum", SEVERITY_CRITICAL,
		"Add nodes [with \"pg_leaderctl setup --secret-file=FILE\"|by extending PG_LEADER_NODES] until there are "
		"three, of which one may be a witness.",
		.depth = DEPTH_CLUSTER,
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_ONLY_VOTER, "only_voter", "note", SEVERITY_CRITICAL,
		"Bring back the other voters {with the command that \"pg_leaderctl list\" prints}[ on their hosts|], or add "
		"one [with \"pg_leaderctl setup --secret-file=FILE\"|by extending PG_LEADER_NODES].",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION,
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_TOO_FEW_STANDBYS, "too_few_standbys", "quorum", SEVERITY_CRITICAL,
		"Bring back the nodes that are down {with the command that \"pg_leaderctl list\" prints}[ on their "
		"hosts|].  \"pg_leaderctl check\" shows why others are not ready.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_SHORTAGE | TRAIT_OF_TRANSITION,
		.coverage = COVERED_BY_QUORUM)
FINDING(FINDING_STANDBYS_PRIORITY_0, "standbys_priority_0", "note", SEVERITY_WARNING,
		"Raise pg_leader.priority on one of them, as a failover would promote one nevertheless.")
FINDING(FINDING_ONE_COPY, "one_copy", "copies", SEVERITY_CRITICAL,
		"Bring back the missing voters {with the command that \"pg_leaderctl list\" prints}[ on their hosts|], or add "
		"one [with \"pg_leaderctl setup --secret-file=FILE\"|by extending PG_LEADER_NODES].",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_SHORTAGE | TRAIT_OF_TRANSITION,
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_FEWER_COPIES, "fewer_copies", "copies", SEVERITY_WARNING,
		"Bring back the nodes that do not have their wanted roles.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_SHORTAGE | TRAIT_OF_TRANSITION,
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_CRASH_LOOP, "crash_loop", "note", SEVERITY_WARNING,
		"\"pg_leaderctl history\" lists the failures.  Find their cause in the logs of the former primaries, and stop "
		"the client whose statement they name, if any.",
		.traits = TRAIT_OF_PAST)
FINDING(FINDING_COMMIT_QUORUM_OFF, "commit_quorum_off", "note", SEVERITY_WARNING,
		"Set pg_leader.commit_quorum to on, and reload.",
		.twin = FINDING_COMMITS_UNPROTECTED)

/* Writes */
FINDING(FINDING_NO_LEASE, "no_lease", "note", SEVERITY_WARNING,
		"Check the network (UDP) to the other nodes.  Another one may be the primary by now.",
		.depth = DEPTH_WAIT,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_NO_PRIMARY_YET, "no_primary_yet", "note", SEVERITY_WARNING,
		"If this lasts, see that node's findings.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_TOO_FEW_VOTERS, "too_few_voters", "copies", SEVERITY_CRITICAL,
		"Start the other voters, or run \"pg_leaderctl min-copies N\" with a lower number.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_SHORTAGE,
		.coverage = COVERED_BY_MEMBERSHIP)
FINDING(FINDING_COMMITS_WAITING, "commits_waiting", "note", SEVERITY_CRITICAL,
		"\"pg_leaderctl check\" shows why the standbys do not confirm, and what to run.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_SHORTAGE | TRAIT_OF_TRANSITION | TRAIT_STOPS_WRITES)
FINDING(FINDING_CANCELED_COMMITS, "canceled_commits", "note", SEVERITY_WARNING,
		"Bring back enough standbys to confirm the commit.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_READ_ONLY, "read_only", "note", SEVERITY_WARNING,
		"Turn that setting off on the leader, and reload.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_CONSUMERS_WAITING, "consumers_waiting", "note", SEVERITY_WARNING,
		"Check the standbys, or on a standby its contact with the leader.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION)

/* Disk space, and IDs */
FINDING(FINDING_DISK_SPACE_LOW, "disk_space_low", "note", SEVERITY_WARNING,
		"Free space on that disk, or enlarge it.")
FINDING(FINDING_DISK_FULL, "disk_full", "note", SEVERITY_CRITICAL,
		"Free space on that disk, or enlarge it.  Never delete files in pg_wal.  On that host, \"[sudo |]du -xh -d 2 "
		"$([sudo |]stat -c %m {=DIRECTORY})\" shows what takes the space.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_FULL_DISK)
FINDING(FINDING_DISK_FILLED_BY_SESSIONS, "disk_filled_by_sessions", "note", SEVERITY_CRITICAL,
		"End the sessions or drop the tables that take the space, and set temp_file_limit.  To end all sessions, run "
		"\"SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
		"WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()\".",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_FULL_DISK)
FINDING(FINDING_DISK_SPACE_UNKNOWN, "disk_space_unknown", "note", SEVERITY_WARNING,
		"Look for a volume that does not respond, and check that the host can start processes.")
FINDING(FINDING_WRAPAROUND_NEAR, "wraparound_near", "note", SEVERITY_WARNING,
		"Remove what holds back VACUUM, and vacuum the oldest databases on the primary.")
FINDING(FINDING_WRAPAROUND_STOP, "wraparound_stop", "note", SEVERITY_CRITICAL,
		"Remove what holds back VACUUM, and run \"vacuumdb --all --no-truncate\" on the primary.  "
		"Do not use single-user mode.",
		.depth = DEPTH_FAULT)

/* The duration of a failover */
FINDING(FINDING_REPLAY_HALTED, "replay_halted", "note", SEVERITY_WARNING,
		"Call pg_wal_replay_resume() on that node, or see its findings, its server log and its disk.",
		.depth = DEPTH_REMARK)
FINDING(FINDING_FAILOVER_SLOW, "failover_slow", "note", SEVERITY_WARNING,
		"Set pg_leader.max_replay_lag.  If it is set, look for large statements, and at that node's link and disk.",
		.depth = DEPTH_REMARK)
FINDING(FINDING_COMMITS_PACED, "commits_paced", "note", SEVERITY_WARNING,
		"None during a peak of load.  Otherwise, give that node a faster link, a faster disk or more memory.")

/* This server */
FINDING(FINDING_SERVER_WAITING, "server_waiting", "note", SEVERITY_WARNING,
		"If this lasts, see the other findings, and what that state waits for.",
		.depth = DEPTH_WAIT)
FINDING(FINDING_SHUTTING_DOWN, "shutting_down", "note", SEVERITY_WARNING,
		"End the sessions that delay the shutdown, or use its fast mode.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_BREAKS_CONTACT | TRAIT_NO_SESSION | TRAIT_OF_TRANSITION)
FINDING(FINDING_CANNOT_SERVE, "cannot_serve", "note", SEVERITY_WARNING,
		"See the server log, and repair the fault on this host or on any standby.",
		.depth = DEPTH_FAULT,
		.topics = TOPIC(NOTE_SERVICE))
FINDING(FINDING_COMMITS_STALLED, "commits_stalled", "note", SEVERITY_WARNING,
		"If no load explains it, check the volume of the WAL, and stop that server in immediate mode.",
		.topics = TOPIC(NOTE_STANDSTILL))
FINDING(FINDING_SESSIONS_WAITING, "sessions_waiting", "note", SEVERITY_WARNING,
		"See the wait events in pg_stat_activity.  If no load explains them, check the disks of all nodes.",
		.depth = DEPTH_CLUSTER,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_COMMITS_SLOW, "commits_slow", "note", SEVERITY_WARNING,
		"Check the disk or the network that the finding names.  Reduce the load, or make a switchover.",
		.topics = TOPIC(NOTE_SLOW_SERVICE))
FINDING(FINDING_SESSIONS_SLOW, "sessions_slow", "note", SEVERITY_WARNING,
		"See the server log.  Reduce the load, or make a switchover.")
FINDING(FINDING_VOLUME_SLOW, "volume_slow", "note", SEVERITY_WARNING,
		"If no backup or other load explains it, check that volume, and make a switchover.",
		.topics = TOPIC(NOTE_SLOW_VOLUMES))
FINDING(FINDING_RESOURCE_EXHAUSTED, "resource_exhausted", "note", SEVERITY_WARNING,
		"See the server log for the resource, and end the sessions that hold it.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_BREAKS_CONTACT | TRAIT_NO_SESSION)
FINDING(FINDING_CONNECTIONS_EXHAUSTED, "connections_exhausted", "note", SEVERITY_WARNING,
		"End some sessions, or run \"pg_leaderctl config set max_connections=N\" and "
		"\"pg_leaderctl restart --pending\".")
FINDING(FINDING_SWITCHOVER_WAITING, "switchover_waiting", "note", SEVERITY_WARNING,
		"See the findings of the successor.",
		.topics = TOPIC(NOTE_SWITCHOVER))
FINDING(FINDING_RESTART_IN_PROGRESS, "restart_in_progress", "note", SEVERITY_WARNING,
		"Wait.  If the node does not return, see its server log.",
		.topics = TOPIC(NOTE_RESTART))
FINDING(FINDING_LOGIN_FAILED, "login_failed", "note", SEVERITY_WARNING,
		"Correct what the error names.  {This node} logs in with its primary_conninfo.  If role pgleader was "
		"changed, run \"pg_leaderctl repair-login\" on the leader's host.",
		.depth = DEPTH_LOGIN,
		.topics = TOPIC(NOTE_LOGIN))
FINDING(FINDING_NOT_FOLLOWING, "not_following", "note", SEVERITY_WARNING,
		"Do what the finding says, if anything.  The server log has more.",
		.depth = DEPTH_DATA,
		.topics = TOPIC(NOTE_STANDBY))
FINDING(FINDING_STREAM_FAILED, "stream_failed", "note", SEVERITY_WARNING,
		"Correct what the error names.  \"pg_leaderctl check\" tries that login, and gives a remedy for its error.  "
		"If no node can log in as pgleader, run \"pg_leaderctl repair-login\" on the leader's host.",
		.depth = DEPTH_LOGIN)
FINDING(FINDING_REJOIN_FAILED, "rejoin_failed", "note", SEVERITY_WARNING,
		"Remove the cause; the rejoin is then retried automatically.",
		.depth = DEPTH_LOGIN)
FINDING(FINDING_REJOIN_REFUSED, "rejoin_refused", "note", SEVERITY_WARNING,
		"Compare this node's data with the primary's, and save what you need.  To discard what only this node has, "
		"set pg_leader.allow_discard if the finding names a value, and otherwise [run pg_leaderctl reinit there|"
		"start its container with an empty volume].  To discard the primary's later commits instead, "
		"make a new cluster from this node.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_NO_ROOM_FOR_CLONE, "no_room_for_clone", "note", SEVERITY_WARNING,
		"Enlarge that volume, or free space on it; the clone then begins automatically.  Otherwise [stop the server, "
		"delete its data, and run \"pg_leaderctl setup --secret-file=FILE\"|start its container with an empty "
		"volume].  If the file system compresses the data, turn pg_leader.clone_check_room off.",
		.depth = DEPTH_FAULT)
FINDING(FINDING_REJOIN_AT_RISK, "rejoin_at_risk", "note", SEVERITY_WARNING,
		"Remove the cause before the next failover.",
		.topics = TOPIC(NOTE_REJOIN))
FINDING(FINDING_DATA_BEHIND, "data_behind", "note", SEVERITY_WARNING,
		"None while it rejoins or streams.",
		.depth = DEPTH_DATA,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_TABLESPACE_MOVED, "tablespace_moved", "note", SEVERITY_WARNING,
		"Make the location usable on this host.  Then move the files there, or clone this node again from a primary "
		"that uses the location.",
		.topics = TOPIC(NOTE_TABLESPACES))
FINDING(FINDING_STATISTICS_NOT_RENEWED, "statistics_not_renewed", "note", SEVERITY_NOTICE,
		"None while it advances.  Otherwise, remove the cause that the server log names, or free a worker slot.",
		.topics = TOPIC(NOTE_STATISTICS))
FINDING(FINDING_WAL_NOT_KEPT, "wal_not_kept", "note", SEVERITY_WARNING,
		"Bring that node back, or remove it.",
		.topics = TOPIC(NOTE_KEPT_WAL))
FINDING(FINDING_WAL_HELD, "wal_held", "note", SEVERITY_WARNING,
		"Keep this node until the segments are archived.  If this lasts, repair the archive.",
		.topics = TOPIC(NOTE_HELD_WAL))
FINDING(FINDING_UNPUBLISHED, "unpublished", "note", SEVERITY_CRITICAL,
		"If this cluster is to replace the former one, run \"pg_leaderctl publish\" on the primary.")
FINDING(FINDING_ARCHIVE_PROBLEM, "archive_problem", "note", SEVERITY_WARNING,
		"See the server log, and the archive notes in the manual.",
		.topics = TOPIC(NOTE_ARCHIVE))
FINDING(FINDING_SLOT_NOT_COPIED, "slot_not_copied", "note", SEVERITY_CRITICAL,
		"Remove the cause that the finding names, on this standby.  If it is a setting, run \"ALTER SYSTEM SET NAME "
		"= VALUE\" there, and then \"pg_leaderctl restart {NODE}\".",
		.topics = TOPIC(NOTE_SLOT_COPIES))
FINDING(FINDING_SLOTS_NOT_LOGGED, "slots_not_logged", "note", SEVERITY_WARNING,
		"Remove the cause that the finding names, on this primary.")
FINDING(FINDING_SLOT_LACKS_WAL, "slot_lacks_wal", "note", SEVERITY_WARNING,
		"Do not switch over to this standby meanwhile.  If this lasts, see the server log.",
		.topics = TOPIC(NOTE_SLOT_WAL))
FINDING(FINDING_SLOT_UNUSED, "slot_unused", "note", SEVERITY_WARNING,
		"Drop the slot if no consumer needs it.",
		.topics = TOPIC(NOTE_UNUSED_SLOTS))
FINDING(FINDING_NO_SLOT_FOR_CLONE, "no_slot_for_clone", "clone", SEVERITY_WARNING,
		"Drop a replication slot that no consumer needs, or raise max_replication_slots on all nodes and restart them.",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)

/* What this host lacks */
FINDING(FINDING_LOCALE_MISSING, "locale_missing", "locale", SEVERITY_CRITICAL,
		"Install that locale on this host, as with \"localedef -i de_DE -f UTF-8 de_DE.UTF-8\", "
		"and restart the server.",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_COLLATION_VERSION, "collation_version", "locale", SEVERITY_CRITICAL,
		"Give all hosts the same version of the C library and of ICU.  If they have it, rebuild the affected indexes "
		"with \"reindexdb --all\", and refresh the collation version with \"ALTER COLLATION NAME REFRESH VERSION\" "
		"or \"ALTER DATABASE NAME REFRESH COLLATION VERSION\".",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_COLLATIONS_DIFFER, "collations_differ", "note", SEVERITY_WARNING,
		"Start a node that has the last primary's versions of the C library and of ICU, or give them to this host.  "
		"To go on with this host's versions, stop the applications, run \"pg_leaderctl switchover {NODE}\", "
		"and then \"reindexdb --all\".",
		.depth = DEPTH_FAULT)
FINDING(FINDING_LIBRARY_MISSING, "library_missing", "library", SEVERITY_CRITICAL,
		"Install the package that has it on this host, as with \"apt install PACKAGE\".",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_TABLESPACE_UNUSABLE, "tablespace_unusable", "tablespace", SEVERITY_CRITICAL,
		"Mount its volume, as with \"mount --all\", or correct the owner and mode of the directory.",
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_DATABASE_UNUSABLE, "database_unusable", "library", SEVERITY_WARNING,
		"Repair what the error names on this host.  To discard its copy of the data if that is damaged, [run "
		"pg_leaderctl reinit there|start its container with an empty volume].",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_DATABASE_NOT_CHECKED, "database_not_checked", "library", SEVERITY_WARNING,
		"Correct the database's setting, end the session that locks its catalogs, or raise max_worker_processes.",
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_PROGRAM_MISSING, "program_missing", "files", SEVERITY_WARNING,
		"Install that program on this host.  If it is installed, give its full path in the setting.",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_FILE_MISSING, "file_missing", "files", SEVERITY_WARNING,
		"Create or mount it on this host, and let the server's user use it.  Otherwise, correct the setting.",
		.traits = TRAIT_OF_HOST,
		.coverage = COVERED_BY_PROBE)

/* Credentials */
FINDING(FINDING_CERTIFICATE_INVALID, "certificate_invalid", "certificate", SEVERITY_WARNING,
		"Install a valid certificate, and reload.",
		.coverage = COVERED_BY_PROBE)
FINDING(FINDING_CERTIFICATE_EXPIRY, "certificate_expiry", "note", SEVERITY_WARNING,
		"Install a new certificate, and reload.")
FINDING(FINDING_PASSWORD_EXPIRY, "password_expiry", "note", SEVERITY_WARNING,
		"On the primary: ALTER ROLE {=NAME} VALID UNTIL 'infinity';")

/*
 * The remaining kinds are found only by a check.  FINDING_NOT_CHECKED has to be the first.
 */

/* Nodes and leader */
FINDING(FINDING_NOT_CHECKED, "not_checked", "server", SEVERITY_UNKNOWN,
		"Connect as a member of pg_monitor.",
		.depth = DEPTH_REMARK)
FINDING(FINDING_NODE_NOT_ASKED, "node_not_asked", "node", SEVERITY_UNKNOWN,
		"Name the servers of all nodes.",
		.depth = DEPTH_REMARK,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_NODE_DOWN, "node_down", "node", SEVERITY_WARNING,
		"Start [its server, {with the command that \"pg_leaderctl list\" prints} on its host|its container].  If "
		"that fails, see its server log.  If it runs, open UDP port {OTHER_UDP_PORT} on {OTHER_HOST} in the "
		"firewall.",
		.depth = DEPTH_DOWN,
		.traits = TRAIT_DETAIL_APART)
FINDING(FINDING_NODE_UNFIT, "node_unfit", "node", SEVERITY_WARNING,
		"Its note and its server log say what it waits for.",
		.depth = DEPTH_UNFIT,
		.traits = TRAIT_OF_TRANSITION)
FINDING(FINDING_NODE_PRIORITY_0, "node_priority_0", "node", SEVERITY_NOTICE,
		"If that is not intended, raise its pg_leader.priority.")
FINDING(FINDING_NODE_LAST_RESORT, "node_last_resort", "node", SEVERITY_NOTICE,
		"Correct what the other findings of that node name.  If it has only given way, this ends by itself.",
		.traits = TRAIT_ALWAYS_LISTED)
FINDING(FINDING_NODE_ID_SHARED, "node_id_shared", "node", SEVERITY_CRITICAL,
		"Stop one of them {with \"pg_ctl stop -D DATADIR\"}, or correct its pg_leader.node_id.",
		.depth = DEPTH_FAULT,
		.traits = TRAIT_BREAKS_CONTACT)
FINDING(FINDING_SERVER_REMOVED, "server_removed", "node", SEVERITY_WARNING,
		"Stop it and take it out of the clients' lists of hosts, or let it join.[  If pg_leader.failover is on, "
		"\"pg_leaderctl leave\" on its host makes it an ordinary standby.|]")
FINDING(FINDING_OTHER_CLUSTER, "other_cluster", "node", SEVERITY_WARNING,
		"Name the servers of one cluster.  If it is a member, correct pg_leader.cluster and pg_leader.cluster_name.")
FINDING(FINDING_LEADER_MISSING, "leader_missing", "leader", SEVERITY_CRITICAL,
		"If this lasts more than a few seconds, start the nodes that are down {with the command that \"pg_leaderctl "
		"list\" prints}[ on their hosts|], and see the notes.",
		.depth = DEPTH_LEADER,
		.traits = TRAIT_OF_TRANSITION | TRAIT_STOPS_WRITES | TRAIT_DETAIL_APART)
FINDING(FINDING_SEVERAL_PRIMARIES, "several_primaries", "leader", SEVERITY_CRITICAL,
		"\"pg_leaderctl status\" names them.  Stop all but one {with \"pg_ctl stop -D DATADIR\"}.  Save the commits "
		"that only the others have, and then discard their data, and rebuild them from it.")
FINDING(FINDING_NO_SUCCESSOR, "no_successor", "quorum", SEVERITY_CRITICAL,
		"On one of them, run \"ALTER SYSTEM SET pg_leader.priority = 100\", and then \"SELECT pg_reload_conf()\".")
FINDING(FINDING_ZONE_NEEDED, "zone_needed", "zone", SEVERITY_WARNING,
		"Spread the voters and witnesses over three zones, so that any two have a majority, and min_copies voters.")
FINDING(FINDING_ZONE_HOLDS_COMMITS, "zone_holds_commits", "zone", SEVERITY_WARNING,
		"Have voters in other zones, and fewer in this one than a commit waits for.")
FINDING(FINDING_ZONE_UNKNOWN, "zone_unknown", "zone", SEVERITY_WARNING,
		"Give each voter and witness a zone in pg_leader.tags, and see that it answers.",
		.depth = DEPTH_REMARK)

/* Connections between the nodes */
FINDING(FINDING_UDP_BLOCKED, "udp_blocked", "udp", SEVERITY_CRITICAL,
		"Open UDP port {THIS_UDP_PORT} on {THIS_HOST} for {OTHER_HOST} in the firewall, as with \"iptables -I INPUT "
		"-p udp -s {OTHER_HOST} --dport {THIS_UDP_PORT} -j ACCEPT\" or by a rule for nftables, and port "
		"{OTHER_UDP_PORT} in the other direction.",
		.depth = DEPTH_DATAGRAMS)
FINDING(FINDING_UDP_REJECTED, "udp_rejected", "udp", SEVERITY_CRITICAL,
		"Give both nodes the same secret, pg_leader.cluster and pg_leader.cluster_name, "
		"and run \"SELECT pg_reload_conf()\".",
		.depth = DEPTH_DATAGRAMS)
FINDING(FINDING_NOT_LISTENING, "not_listening", "login", SEVERITY_CRITICAL,
		"{That server} is not running, or not listening on that address and TCP port.  Start it {with the command "
		"that \"pg_leaderctl list\" prints}[ on its host|].  If it runs, run \"ALTER SYSTEM SET listen_addresses = "
		"'localhost,{=ADDRESS}'\" there, with any other addresses that it needs, and then \"pg_leaderctl restart "
		"{NODE}\".  If a router translates that address, name the one to which it forwards.",
		.depth = DEPTH_TEST_LOGIN)
FINDING(FINDING_CANNOT_STREAM, "cannot_stream", "login", SEVERITY_CRITICAL,
		"Correct what the error names.  {This node} logs in with its primary_conninfo.  [\"pg_leaderctl setup "
		"--secret-file=FILE\" renews its password and|The arguments of its container give] its options for TLS.",
		.depth = DEPTH_TEST_LOGIN)
FINDING(FINDING_REWIND_LOGIN, "rewind_login", "rewind", SEVERITY_WARNING,
		"Admit the role of primary_conninfo to database \"postgres\".",
		.depth = DEPTH_REMARK)
FINDING(FINDING_REWIND_RIGHTS, "rewind_rights", "rewind", SEVERITY_WARNING,
		"On the primary, in database \"postgres\": GRANT EXECUTE ON FUNCTION {=NAME TO ROLE};")
FINDING(FINDING_REWIND_FILE, "rewind_file", "rewind", SEVERITY_WARNING,
		"Move it away from the database, or let the server's user read and write it.  To move the server's socket, "
		"change unix_socket_directories, and restart.")
FINDING(FINDING_NO_WALSENDER_FOR_CLONE, "no_walsender_for_clone", "clone", SEVERITY_WARNING,
		"Raise max_wal_senders on all nodes, and restart them.",
		.traits = TRAIT_OF_HOST)

/* Configuration */
FINDING(FINDING_SETTING_DIFFERS, "setting_differs", "settings", SEVERITY_WARNING,
		"Set the same value on all nodes, as with \"pg_leaderctl config set\".  "
		"If a node overrides it, run ALTER SYSTEM RESET there.")
FINDING(FINDING_RESTART_PENDING, "restart_pending", "settings", SEVERITY_WARNING,
		"Run \"pg_leaderctl restart --pending\" if failover is on, or else restart the server.  Or undo the change, "
		"which would otherwise take effect unattended, at the next restart.")
FINDING(FINDING_PARAMETER_LOST, "parameter_lost", "configuration", SEVERITY_CRITICAL,
		"Restore that parameter, or the line that includes pg_leader.conf, and run \"SELECT pg_reload_conf()\".")
FINDING(FINDING_CONFIGURATION_ERROR, "configuration_error", "configuration", SEVERITY_WARNING,
		"Correct it: pg_file_settings shows the error.")
FINDING(FINDING_INITIAL_STATE_NEW, "initial_state_new", "initial_state", SEVERITY_WARNING,
		"Remove {=the setting}.  No restart is needed.")
FINDING(FINDING_SECRET_EXPOSED, "secret_exposed", "secret", SEVERITY_WARNING,
		"[Run \"pg_leaderctl setup\" on that host, which moves the secret without a restart|Give it an empty "
		"volume].  Then change the password and the secret.")
FINDING(FINDING_DEFAULT_PRIVILEGES, "default_privileges", "privileges", SEVERITY_WARNING,
		"Revoke them, and then grant what the role is meant to have.  As a superuser, in the database that was checked "
		"on that node, run: {=REVOKE}")
FINDING(FINDING_BROAD_PRIVILEGES, "broad_privileges", "privileges", SEVERITY_WARNING,
		"Revoke them, and then grant what the role is meant to have.  As a superuser, in the database that was checked "
		"on that node, run: {=REVOKE}")
FINDING(FINDING_COMMITS_UNPROTECTED, "commits_unprotected", "commit_quorum", SEVERITY_CRITICAL,
		"On that node, run \"ALTER SYSTEM SET pg_leader.commit_quorum = on\", and then \"SELECT pg_reload_conf()\".")
FINDING(FINDING_UNCONFIRMED_COMMITS, "unconfirmed_commits", "commit_quorum", SEVERITY_NOTICE,
		"None if that is intended.  Otherwise, reset pg_leader.max_unconfirmed_wal, or revoke the privilege to set "
		"it.  Then end the sessions and the subscription workers that have it.")
FINDING(FINDING_TOO_FEW_WORKERS, "too_few_workers", "workers", SEVERITY_WARNING,
		"Set max_worker_processes to {=a higher value} on all nodes, and restart them.")

/* WAL */
FINDING(FINDING_RECEIVE_LAG, "receive_lag", "receive_lag", SEVERITY_WARNING,
		"Check the network to that node, and its disk.",
		.depth = DEPTH_REMARK)
FINDING(FINDING_REPLAY_LAG, "replay_lag", "replay_lag", SEVERITY_WARNING,
		"End the queries that hold up replay, lower max_standby_streaming_delay, or check the disk.")
FINDING(FINDING_ARCHIVE_BACKLOG, "archive_backlog", "archive", SEVERITY_WARNING,
		"Fix archive_command or archive_library, or the archive: see the server log and pg_stat_archiver.")
FINDING(FINDING_RESTORE_COMMAND_MISSING, "restore_command_missing", "archive", SEVERITY_WARNING,
		"Set restore_command with \"pg_leaderctl config set\", so that the two files can be compared.")
FINDING(FINDING_SLOT_HOLDS_WAL, "slot_holds_wal", "slot", SEVERITY_WARNING,
		"Let its consumer catch up.  To discard the changes that it has not received, call pg_drop_replication_slot().")

/* What applications need */
FINDING(FINDING_HBA_DIFFERS, "hba_differs", "hba", SEVERITY_WARNING,
		"Give all nodes the same rules with \"pg_leaderctl config hba FILE\".  "
		"A rule outside the marks of the shared rules is a node's own, and stays: remove it from that file, "
		"or add it to the others, and reload.")
FINDING(FINDING_IDENT_DIFFERS, "ident_differs", "hba", SEVERITY_WARNING,
		"Give all nodes the same pg_ident.conf, and reload.")
FINDING(FINDING_HBA_ERROR, "hba_error", "hba", SEVERITY_WARNING,
		"Correct it: pg_hba_file_rules or pg_ident_file_mappings shows the error.")
FINDING(FINDING_HBA_NOT_LOADED, "hba_not_loaded", "hba", SEVERITY_WARNING,
		"Reload the server's configuration.")
FINDING(FINDING_AUTHORITIES_DIFFER, "authorities_differ", "certificate", SEVERITY_WARNING,
		"Give all nodes the same contents in ssl_ca_file, ssl_crl_file and ssl_crl_dir, and reload.")
FINDING(FINDING_CERTIFICATE_NOT_LOADED, "certificate_not_loaded", "certificate", SEVERITY_WARNING,
		"Reload the server's configuration.  If the finding stays, see the server log.")
FINDING(FINDING_CERTIFICATE_NAME, "certificate_name", "certificate", SEVERITY_WARNING,
		"If clients verify this host's name, install a certificate for it, and reload.")
FINDING(FINDING_STILL_CHECKING, "still_checking", "library", SEVERITY_UNKNOWN,
		"Call the function again at once, in the same session, or allow more time.")
FINDING(FINDING_PLUGIN_MISSING, "plugin_missing", "library", SEVERITY_WARNING,
		"Install the plugin on this host, and allow it as on the primary.",
		.traits = TRAIT_OF_HOST | TRAIT_NOTICE_AT_PRIMARY)
