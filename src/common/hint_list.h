/*-------------------------------------------------------------------------
 *
 * hint_list.h
 *		The rows of the table of actions that pg_leaderctl prints as hints to its own errors and warnings.
 *
 * They have the notation of remedy.h, and no names, since no finding has them.  A hint says what to do next.  If that
 * is to make or repair a node, it names "setup" or "recover".  Several commands may share the code that prints a
 * hint, so an option that one of them lacks needs a condition.
 *
 * There is no include guard: action_list.h defines HINT().
 *
 *-------------------------------------------------------------------------
 */

/* For a hint to stop servers that the cluster cannot do without, whose turn would thus never come. */
#define WITHOUT_TURN	"If a stop by systemctl would wait for its turn, add \"--job-mode=ignore-requirements\"."

/* Any command */
HINT(HINT_SWITCH_OVER_FIRST, "Run \"pg_leaderctl switchover\" first.")
HINT(HINT_SWITCH_OVER_OR_LEAVE,
	 "Run \"pg_leaderctl switchover\" first.  If no other node can lead, \"pg_leaderctl leave\" ends the cluster.")
HINT(HINT_ADD_VOTER_OR_LOWER_COPIES, "Add a voter, or run \"pg_leaderctl min-copies\" with a lower number, first.")
HINT(HINT_NAME_ONE_CLUSTER, "Name the servers of one cluster only.")
HINT(HINT_ALLOW_MORE_TIME, "Allow more time with --timeout.")
HINT(HINT_CHECK_MTU,
	 "The server may hang, or the network may lose large packets.  Check the MTU of the path to that host.")
HINT(HINT_RETRY_OR_STOP_OWN_SERVER, "Run the command again.  If this node's server is damaged, stop it first.")
HINT(HINT_SET_TMPDIR, "Set TMPDIR to a directory that this user can write to.")
HINT(HINT_FINISH_SETUP,
	 "To finish it, repeat that command, or run \"pg_leaderctl setup\" without --nodes and --secret-file.")
HINT(HINT_FINISH_OR_REPAIR_LOGIN,
	 "If a command that made a cluster on this host was interrupted, run \"pg_leaderctl setup\" without --nodes and "
	 "--secret-file.  " REPAIR_ROLE_OR_PASSWORD)
HINT(HINT_SEE_LOG_FILE, "See \"{=FILE}\".")
HINT(HINT_RETRY, "Run the command again.")
HINT(HINT_CREATE_OR_UPDATE_EXTENSION,
	 "Run CREATE EXTENSION pg_leader, or ALTER EXTENSION pg_leader UPDATE, in database \"postgres\" of the primary.")
HINT(HINT_UPDATE_AND_SET_UP,
	 "On the primary, run ALTER EXTENSION pg_leader UPDATE[, and then \"pg_leaderctl setup\"|].")
HINT(HINT_GIVE_CERTIFICATE,
	 "Give this host a certificate and a key, and name them with --set=ssl=on, --set=ssl_cert_file and "
	 "--set=ssl_key_file.")
HINT(HINT_CORRECT_AND_RETRY, "Correct that, and run the command again.")
HINT(HINT_READ_LOG_AND_RETRY, "See its server log, and run the command again.")
HINT(HINT_NAME_UNIT, "Name the unit that runs this server with --unit.")
HINT(HINT_SEE_HELP, "Try \"pg_leaderctl {=}--help\" for more information.")

/* The command line */
HINT(HINT_SEE_NAMES, "\"pg_leaderctl list\" shows the names.")
HINT(HINT_NAMES_NEED_SERVER, "That takes a server that answers, and a member of pg_monitor.")
HINT(HINT_CHOOSE_GOAL,
	 "To wait for a leader, omit --for.  To wait for a server that accepts writes, use --for=writable.")
HINT(HINT_ACCEPT_RISK, "To accept that risk, add --yes.")

/* The commands of patronictl */
HINT(HINT_FOR_DEMOTE_CLUSTER,
	 "There are no standby clusters.  To move the primary to another site, use "
	 "\"pg_leaderctl switchover --zone\".")
HINT(HINT_FOR_DSN, "To print a connection string for the primary, use \"pg_leaderctl leader\".")
HINT(HINT_FOR_EDIT_CONFIG, "Use \"pg_leaderctl config edit\", or \"pg_leaderctl config set\".")
HINT(HINT_FOR_FAILOVER,
	 "Failover is automatic.  To move the primary, use \"pg_leaderctl switchover\".  "
	 "If there is none, \"pg_leaderctl check\" tells whether it takes \"pg_leaderctl recover\".")
HINT(HINT_FOR_FLUSH,
	 "Nothing is scheduled, since \"pg_leaderctl restart\" and \"pg_leaderctl switchover\" act at once.")
HINT(HINT_FOR_PROMOTE_CLUSTER,
	 "To make a cluster from plain standbys, use \"pg_leaderctl recover\" on one of them, and then "
	 "\"pg_leaderctl setup\" on the others.")
HINT(HINT_FOR_QUERY, "Use psql, with the connection string that \"pg_leaderctl leader\" prints.")
HINT(HINT_FOR_RELOAD,
	 "\"pg_leaderctl config\" reloads all nodes by itself.  "
	 "After a change of one node's own files, call pg_reload_conf() there.")
HINT(HINT_FOR_SHOW_CONFIG, "Use \"pg_leaderctl config show\", or \"pg_leaderctl config export\".")
HINT(HINT_FOR_TOPOLOGY, "Use \"pg_leaderctl list\".")
HINT(HINT_FOR_VERSION, "Use \"pg_leaderctl --version\".")

/* Asking the servers */
HINT(HINT_GRANT_SCHEMA, "GRANT USAGE ON SCHEMA {=SCHEMA TO ROLE}.")
HINT(HINT_CREATE_EXTENSION_OR_NAME_DATABASE, "CREATE EXTENSION pg_leader, or name another database.")
HINT(HINT_RENEW_GRANTS,
	 "After an upgrade, update the extension, and run \"pg_leaderctl setup\" on the primary to renew the grants of "
	 "the nodes' role.")
HINT(HINT_BRING_VOTERS_BACK, "Bring the other voters back; \"pg_leaderctl list\" shows what they lack.")
HINT(HINT_NEEDS_FAILOVER,
	 "The command needs pg_leader.failover, and version 0.4 of the extension in database \"postgres\".")

/* Changes of the leadership and the membership */
HINT(HINT_STEP_DOWN_FIRST, "Run \"pg_leaderctl step-down\" first.")
HINT(HINT_STORE_MEMBERSHIP_FOR_GOOD,
	 "Run \"pg_leaderctl store-membership\" first.  After that, the cluster cannot go back to pg_leader 0.2.")
HINT(HINT_RESUME_FOR_LEADER, "The cluster is paused and has no leader.  Run \"pg_leaderctl resume\".")
HINT(HINT_SEE_MEMBERSHIP, "\"pg_leaderctl nodes\" shows the membership.")
HINT(HINT_UPDATE_FOR_NAMES, "Names need version 0.4 of the extension.  Run ALTER EXTENSION pg_leader UPDATE.")
HINT(HINT_KEEP_UDP_PORT, "To keep its UDP port, run \"pg_leaderctl alter {=NODE --address=HOST:PORT}\".")
HINT(HINT_RETRY_WHEN_NODES_READY, "\"pg_leaderctl list\" shows which nodes are not ready.  Try again when they are.")
HINT(HINT_UPDATE_TO_0_5, "This needs version 0.5 of the extension.  Run ALTER EXTENSION pg_leader UPDATE.")
HINT(HINT_INCLUDE_LEADER, "Include the leader's server in the connection string.")

/* "switchover" */
HINT(HINT_RESUME_POOLER_LATER, "Somebody else has paused it.  Run RESUME on its console when that is over.")
HINT(HINT_ADMIT_POOLER_ADMIN, "The user must be in PgBouncer's admin_users.")
HINT(HINT_REPOINT_POOLER, "If it points at a former primary, repoint it: give the current primary as NODE.")
HINT(HINT_INCLUDE_POOLER_FILE, "Its configuration must have an %include of the file, and no errors: see its log.")
HINT(HINT_POOLER_AWAITS_SESSIONS,
	 "It waits for all transactions to end, and with pool_mode = session for all sessions.")
HINT(HINT_FINISH_ZONE_MOVE, "Run the command again, with the same zone or the former one.")
HINT(HINT_CONFIRM_ZONE_MOVE, "Run the command again with --yes, and with the same zone or the former one.")
HINT(HINT_SEE_STATUS, "Check \"status\".")
HINT(HINT_CHANGE_LEADER, "Use \"transfer\" or \"step-down\" to change the leader.")
HINT(HINT_RETRY_HANDOVER, "Run the command again if that server is to hand over.")
HINT(HINT_SEE_WHY_NO_PRIMARY, "\"pg_leaderctl list\" shows why there is no primary.")
HINT(HINT_NAME_ALL_SERVERS_FOR_PRIMARY, "Name the servers of all nodes.  \"status\" shows whether there is a primary.")
HINT(HINT_RESUME_POOLER, "It may still be paused.  Run RESUME on its console.")
HINT(HINT_SEE_STATUS_AND_POOLER, "Check \"status\", and where PgBouncer points.")
HINT(HINT_RETRY_WHEN_ADMITTED, "Try again when it accepts this login.")
HINT(HINT_NAME_ALL_SERVERS, "Name the servers of all nodes.")
HINT(HINT_ALTER_EXTENSION, "Run ALTER EXTENSION pg_leader UPDATE.")
HINT(HINT_SEE_PEERS, "\"peers\" shows what the primary knows about the others.")
HINT(HINT_SEE_STATUS_FOR_PRIMARY, "\"status\" shows whether there is a primary.")
HINT(HINT_START_OR_MAKE_REPLICA,
	 "Start it, and see that this user can log in there.  To go on without it, make it a replica with \"pg_leaderctl "
	 "alter\".")
HINT(HINT_EXTEND_ZONE_OR_LOWER_COPIES, "Add nodes to the zone, or lower that with \"pg_leaderctl min-copies\".")
HINT(HINT_EXTEND_ZONE, "Add a node to the zone.")
HINT(HINT_EXTEND_ZONE_OR_CONFIRM, "Start or add further nodes of the zone, or accept that with --yes.")
HINT(HINT_NAME_ZONES_OR_CONFIRM, "Name further zones, or accept that with --yes.")
HINT(HINT_SEE_TAGS, "\"pg_leaderctl list\" shows the tags.")

/* "restart" */
HINT(HINT_REPAIR_UNREADY_NODES, "Start or repair the nodes that are not ready first; \"pg_leaderctl list\" shows them.")
HINT(HINT_RESTART_ENDS_AT_NODE, "See its server log.  No further node is restarted.")
HINT(HINT_RESTART_ENDS_AT_VALUE, "Correct the value with \"pg_leaderctl config\".  No further node is restarted.")
HINT(HINT_CORRECT_VALUE_OR_NAME_NODE,
	 "Correct the value with \"pg_leaderctl config\", or name the node that is to restart.")
HINT(HINT_CORRECT_TLS_OR_NAME_NODE,
	 "Correct the file or the setting and reload, or name the node that is to restart.")
HINT(HINT_RESTART_ON_HOST, "A witness, or a node that is down, has to be restarted on its host.")
HINT(HINT_LET_SLOTS_FOLLOW,
	 "Run \"pg_leaderctl config set pg_leader.failover_slots=on\", and then this command again.  To give the slots "
	 "up, drop them, or set that to off.")
HINT(HINT_UPGRADE_IN_PAUSE,
	 "Restart each standby by \"pg_leaderctl restart NODE\".  With the new pg_leader installed, then run "
	 "\"pg_leaderctl pause\", stop and start the primary on its host, and run \"pg_leaderctl resume\".  If their "
	 "contents may be lost, run \"pg_leaderctl switchover\" instead of these steps on the primary.")
HINT(HINT_CHECK_LEFT_OUT, "\"pg_leaderctl check\" shows what that node needs.")
HINT(HINT_SEE_SHARED_CONFIG, "See \"pg_leaderctl config show\".")
HINT(HINT_RESUME_RESTART, "Run the command again.  After a change of settings, --pending leaves out what is done.")

/* "config" */
HINT(HINT_CONFIRM_EMPTY_CONFIG, "To remove all shared settings and rules, add --yes.")
HINT(HINT_KEEP_RULES_OR_CONFIRM,
	 "Add the rules that \"pg_leaderctl config export\" prints, or end their sharing with --yes.")
HINT(HINT_REMOVE_OWN_VALUES,
	 "If the shared value is to apply, remove each node's own, as by ALTER SYSTEM RESET {=NAME}, and reload.")
HINT(HINT_NEEDS_NODE_OR_SUPERUSER, "Run the command on the host of a node that is up, or name a superuser with -U.")
HINT(HINT_RETRY_AFTER_EXPIRY, "An unconfirmed change expires after {=some} seconds.  Run the command again.")
HINT(HINT_KEEP_ARCHIVING, "To go on archiving, keep archive_mode, and archive_command or archive_library.")
HINT(HINT_SAVE_IN_UTF8, "Save the file in UTF-8.")
HINT(HINT_NOT_A_TEXT_FILE, "The file may be damaged, or may not be a text file.")
HINT(HINT_SAVE_WITH_LINE_ENDS, "Save the file with Unix or Windows line ends.")
HINT(HINT_CONVERT_RULES, "Convert the file.  If a name needs another encoding, make its rule each node's own.")
HINT(HINT_RETYPE_LINE, "Type the line again in a plain text editor.  If the character is meant, quote it.")
HINT(HINT_PUT_RULES_IN_SECTION, "Rules belong between the lines {=that begin and end their section}.")
HINT(HINT_COPY_INCLUDED_SETTINGS, "Copy its settings into this file.")
HINT(HINT_QUOTE_EMPTY_VALUE, "Write an empty value as ''.")
HINT(HINT_FILE_CUT_OFF, "The file may have been cut off.")
HINT(HINT_QUOTE_VALUE, "Put the whole value in single quotes, and double any quote within it.")
HINT(HINT_DOUBLE_BACKSLASH, "Double each backslash that is meant as such.")
HINT(HINT_REMOVE_REPEATED_LINE, "Remove one of the two lines.")
HINT(HINT_MERGE_SECTIONS, "Put all rules into one section.")
HINT(HINT_END_SECTION, "The file may have been cut off.  If it is complete, add that line.")
HINT(HINT_CORRECT_SHARED_CONFIG, "Correct that with \"pg_leaderctl config set\" or \"pg_leaderctl config hba\".")
HINT(HINT_APPLY_FILE, "To make the shared configuration equal to a file, use \"pg_leaderctl config apply\".")
HINT(HINT_CONTINUE_EDIT_AS_OWNER, "Run the command as the user who began the edit.")
HINT(HINT_CHOOSE_EDITOR, "To choose an editor, set VISUAL or EDITOR.")
HINT(HINT_MERGE_EDIT, "Merge that change, which is now shown at the end of your edit.")
HINT(HINT_EDIT_IN_SCRIPT,
	 "In a script, use \"pg_leaderctl config set\" or \"pg_leaderctl config apply\", or set EDITOR and add --yes.")
HINT(HINT_KEEP_OWN_RULES, "Add those rules to the file, or correct them on their nodes; or accept that with --yes.")
HINT(HINT_RETRY_WHEN_ALL_ANSWER, "Run the command again when all nodes answer, or accept that with --yes.")

/* "secret" */
HINT(HINT_REPLACE_SECRET_FILE,
	 "Create the new secret in another file, replace this file on every node, and restart the nodes.")
HINT(HINT_DROP_SECRET_FIRST, "Use \"secret drop\" first.")
HINT(HINT_ADD_SECRET_FIRST,
	 "Run \"pg_leaderctl secret add\" on every node first, with the same --secret-file.  If the nodes have added "
	 "different secrets, \"secret drop\" takes them back.")
HINT(HINT_USE_SECRET_FIRST, "Run \"pg_leaderctl secret use\" on every node first.")
HINT(HINT_USE_SECRET_ON_PRIMARY,
	 "Run \"pg_leaderctl secret use\" on the primary's host, and try again when this node has caught up.")
HINT(HINT_DROP_WHEN_STARTED, "Take this step when the server has started.")
HINT(HINT_ROTATE_ON_RETURN, "Take all three steps on each of them when it is back.  Until then, it is shut out.")
HINT(HINT_FINISH_ROTATION_THERE, "Run \"pg_leaderctl secret use\" on that node too, and later \"secret drop\".")
HINT(HINT_AWAIT_OR_END_COPY,
	 "Try again when that has ended.  If the rotation cannot wait, or no node is at that address, add --yes to end the "
	 "session.")
HINT(HINT_NAME_NODE_OF_SECRET, "Name the node with -D or --cluster, and leave out the file.")
HINT(HINT_STEPS_OF_SECRET, "The steps are add, use and drop.  Only add takes the new secret.")

/* A server of this host */
HINT(HINT_GIVE_ACCESS,
	 "Give the server's user access to it, and to the directories above it.  Run the command as that user, or as root.")
HINT(HINT_FREE_SPACE_AND_RETRY, "Free space on that volume, or enlarge it, and run the command again.")
HINT(HINT_CHECK_VOLUME_AND_RETRY,
	 "See the kernel's log for a fault of that volume, repair it, and run the command again.")
HINT(HINT_FREE_UDP_PORT,
	 "Stop the program that has it[--udp-port:, or choose another one with --udp-port|][--nodes:, or give this host "
	 "another port in --nodes, on all hosts|].")
HINT(HINT_RUN_AS_USER, "Run the command as that user.")
HINT(HINT_INSTALL_NSS_WRAPPER,
	 "Install nss_wrapper, which is Debian's package libnss-wrapper, or add the ID to /etc/passwd.")
HINT(HINT_CHANGE_LINES, "Change those lines, or remove them.")
HINT(HINT_DO_WITHOUT_TLS,
	 "Install a build with OpenSSL.  In a network that you trust, you can give --sslmode=disable on all hosts.")
HINT(HINT_USE_SCRAM_OR_DECLINE,
	 "Use that method.  To keep another, give --set=primary_conninfo=channel_binding=disable on all hosts.")
HINT(HINT_UPGRADE_OR_DECLINE,
	 "If that server is a member, finish the cluster's upgrade first.  If the cluster does without channel binding, "
	 "give this host the same options for TLS as the others.")
HINT(HINT_REQUIRE_TLS, "Use --sslmode=require, or write the line for role \"" NODE_ROLE "\" yourself.")
HINT(HINT_USE_PLAIN_PATH, "Use a path without dollar signs, double quotes, backquotes and double backslashes.")
HINT(HINT_FINISH_OR_UNDO_UPGRADE,
	 "Run \"pg_leaderctl upgrade\" to finish it, or \"pg_leaderctl upgrade --undo\" to go back.")
HINT(HINT_RUN_AS_ROOT, "Run the command as root.  It changes files as the server's user.")
HINT(HINT_MOUNT_OR_PERMIT, "If a volume belongs there, mount it.  Otherwise let the server's user write there.")
HINT(HINT_INSTALL_PROGRAMS, "Install them, or add their directory to PATH.")
HINT(HINT_INSTALL_WALDUMP,
	 "Make sure that pg_waldump is installed beside \"postgres\".  If the file is damaged, restore a backup.")
HINT(HINT_INSTALL_EXTENSION,
	 "Install it for PostgreSQL {=VERSION}.  Its package for Debian is postgresql-{=VERSION}-pg-leader.")
HINT(HINT_COPY_JOIN_FILE, "Copy the file \"" NODE_JOIN_FILE "\" from the node directory of any node.")
HINT(HINT_NAME_LOCAL_SERVER,
	 "[Name a data directory with -D, or a Debian cluster with --cluster, such as " PG_MAJORVERSION "/main|Set "
	 "PGDATA, or name a data directory with -D].")
HINT(HINT_FINISH_LEAVE, "Run \"pg_leaderctl leave\" again to finish, unless that is still running.")
HINT(HINT_CHOOSE_LOCAL_SERVER, "Choose one with -D, --cluster or -p.")
HINT(HINT_NAME_TLS_FILES,
	 "[--sslrootcert:Options --sslrootcert, --sslcert and --sslkey name the files of this host|"
	 "Check the TLS parameters in primary_conninfo].")
HINT(HINT_READ_LOG_ON_TLS,
	 "Its log says why.[--sslrootcert:  Options --sslrootcert, --sslcert and --sslkey name the files of this host.|]")
HINT(HINT_ADMIT_NODES,
	 "Add a line \"host replication,postgres " NODE_ROLE " ADDRESS scram-sha-256\" on every node, and reload.")
HINT(HINT_RENEW_PASSWORD,
	 "[Run \"pg_leaderctl setup\" on a node to renew its join file, and copy that|Copy the join file of a node, and "
	 "name it in PG_LEADER_SECRET_FILE].[--secret-file:  Give --secret-file that copy.|]  If the role was changed by "
	 "mistake, run \"pg_leaderctl repair-login\" on the leader's host.")
HINT(HINT_REPAIR_LOGIN, "Run \"pg_leaderctl repair-login\" on the leader's host.")
HINT(HINT_FREE_CONNECTION, "All of its connections are in use.  End some sessions there, and try again.")
HINT(HINT_NAME_OTHER_NODE, "[--host:Option -h names another node|See the log of that server].")
HINT(HINT_REACH_OR_NAME_OTHER_NODE,
	 "Check that the server runs, and that its TCP port is open.[--host:  Option -h names another node.|]")
HINT(HINT_MOUNT_OR_CREATE,
	 "If a volume belongs there, mount it.  Otherwise create the directory, and give it to the user that is to run "
	 "the server.")
HINT(HINT_RUN_AS_USER_OR_ROOT, "Run the command as that user, or as root.")
HINT(HINT_PERMIT_WRITING, "The server's user must be able to write the file and its directory.")
HINT(HINT_RUN_IN_CONTAINER, "Run the command in the server's container, or stop that server.")
HINT(HINT_CORRECT_CAUSE_AND_RETRY, "Correct the cause, and run the command again.")
HINT(HINT_START_OR_RUN_FOR_REAL, "Start it, or leave out --dry-run.")
HINT(HINT_CLONE_CONTAINER, "To clone a node of \"pg_leaderctl run\" again, start it with an empty volume.")
HINT(HINT_NAME_INTENDED_CLUSTER,
	 "[--host:Name only servers of the intended cluster with -h and -p|List only hosts of the intended cluster].")
HINT(HINT_RENEW_SECRET,
	 "[Run \"pg_leaderctl setup\" on a node to renew its join file, and copy that|Copy the join file of a node, and "
	 "name it in PG_LEADER_SECRET_FILE].[--secret-file:  Name the copy with --secret-file.|]")
HINT(HINT_SHARE_OR_RENEW_SECRET,
	 "For a member, give both nodes the same secret, as by finishing the rotation.  Otherwise run \"pg_leaderctl "
	 "setup\" on a node to renew its join file, and copy that.  Name the copy with --secret-file.")
HINT(HINT_STOP_OTHER_PRIMARIES,
	 "Stop all but one.[  " WITHOUT_TURN "|][--host:  If both names mean one server, give one of them with -h and "
	 "-p.|]")
HINT(HINT_RETRIED_AT_START, "Its log says why.  It tries again at its next start.")
HINT(HINT_NAME_CONFIG_DIRECTORY,
	 "Name the directory of that file with -D, if it is a postgresql.conf that sets data_directory.  Otherwise make "
	 "it the only content of postgresql.conf, by \"include\", and start the server once without the option.")
HINT(HINT_MOVE_OPTION_TO_FILE, "Put that setting into postgresql.conf.")
HINT(HINT_REMOVE_DAMAGED_FILE,
	 "Make sure that the command is meant for this host.  Then remove the file, and run the command again.")
HINT(HINT_INSTALL_VERSION, "Install that version.")
HINT(HINT_NEEDS_SUPERUSER,
	 "The command needs a superuser in the database \"postgres\".[--username:  Name one with -U, and put any password "
	 "in a password file.|]")
HINT(HINT_NAME_SUPERUSER, "[--username:Name one with -U|Name one in PGUSER].")
HINT(HINT_CORRECT_CONFIGURATION,
	 "Correct that, and run the command again.  Line numbers count the lines that the command would add.")
HINT(HINT_MATCH_CERTIFICATE,
	 "Give a name that is in the certificate [with --address|in PG_LEADER_NODES], and its authority with "
	 "--sslrootcert.[--nodes:  Use that address in --nodes too, on all hosts.|]")
HINT(HINT_CLEAN_UP_IN_UNIT, "To start the server after any power failure, add this line to its unit: {=LINE}")
HINT(HINT_LEAVE_UNIT_ALONE, "With --auto-restart=off, the unit is left as it is.")
HINT(HINT_OMIT_STOP_IN_TURN, "Leave out --stop-in-turn.")
HINT(HINT_FREE_TCP_PORT,
	 "Stop the program that has it[--pg-port:, or choose another one with --pg-port|][--nodes:, or give this host "
	 "another port in --nodes, on all hosts|].")

/* Making a node */
HINT(HINT_MOVE_OUT_OF_DATA,
	 "Move it out of the data directory, and run the command again.[  For a member, \"pg_leaderctl reinit\" leaves "
	 "other files where they are.|]")
HINT(HINT_REINIT_OR_EMPTY,
	 "[For a member, use \"pg_leaderctl reinit\".  Otherwise stop the server, move the directory's contents away, and "
	 "run the command again|Start the container with an empty volume].")
HINT(HINT_MOUNT_OR_UNLINK, "Mount its volume, or remove the link.")
HINT(HINT_MAP_TABLESPACE,
	 "[--tablespace-mapping:Choose another directory with --tablespace-mapping|Move the contents of that directory "
	 "away].")
HINT(HINT_MOUNT_OR_DELETE, "Mount its volume.  If that is lost, delete \"{=DIRECTORY}\".")
HINT(HINT_STOP_STARTER, "Stop whatever has started it, and run the command again.")
#define OR_KEEP_THAT_DATA \
"To make a new cluster from that data instead, give up the present one: stop the servers of all other nodes, move " \
"their data away, and run \"pg_leaderctl recover\" here.  " WITHOUT_TURN
HINT(HINT_REPLACE_DATA,
	 "[--replace-data:With --replace-data, the directory is renamed, and the node begins with new data.  "
	 OR_KEEP_THAT_DATA "|If that data is not needed, start the container with an empty volume.]")
HINT(HINT_EMPTY_OR_NAME_DIRECTORY,
	 "If its contents are not needed, stop any server that uses it, and empty it.  Otherwise name another directory "
	 "with -D.")
HINT(HINT_REMOVE_DELAY, "To replay everything, remove recovery_min_apply_delay first, and restart.")
HINT(HINT_RESUME_REPLAY, "To replay everything, call pg_wal_replay_resume() first.")
HINT(HINT_REMOVE_TARGET, "To replay everything, remove the target first, and restart the server if it has loaded it.")
HINT(HINT_WRITE_TARGET, "Put the target into the files, and stop the server.")
HINT(HINT_WRITE_UTC_OFFSET, "Write it with an offset from UTC, as in \"2027-01-31 12:00:00+01\".")
HINT(HINT_STREAM_TO_TARGET,
	 "Make sure that the target is written correctly.  Then start the source of this standby, remove the delay, and "
	 "restart the standby.  When it has paused at the target, stop the source, and run the command again.  "
	 "If the source is lost, remove the target, which replays all that the standby has.")
HINT(HINT_RESTORE_EARLIER_BACKUP,
	 "Restore a backup from before the target.  To keep the data as it is, set recovery_target to \"immediate\" "
	 "instead.")
HINT(HINT_REPAIR_RESTORE_COMMAND,
	 "Repair the archive or restore_command, which has to fail alike for all missing files, or print nothing.  To give "
	 "up the commits that only the archive has, add --set=restore_command=.")
HINT(HINT_MOUNT_ARCHIVE,
	 "Repair the archive or restore_command, and make sure that any volume is mounted.  To give up the commits that "
	 "only the archive has, add --set=restore_command=.")
HINT(HINT_CLOSE_GAP,
	 "Repair the archive, and run the command again.  To give up the commits after the gap, set recovery_target_lsn "
	 "to \"{=LSN}\" in postgresql.auto.conf.")
HINT(HINT_RESTORE_BACKUP_OR_FORGO_ARCHIVE,
	 "Restore a backup, and run the command again.  To give up the commits that only the archive has, add "
	 "--set=restore_command=.")
HINT(HINT_RECOVER_IN_IDLE_CONTAINER,
	 "Stop all containers, start this one with \"sleep infinity\" as its entry point, and run the command in it.")
HINT(HINT_RECOVER_ALONE, "Stop the servers of the other nodes, and run the command on node {=ID}.")
HINT(HINT_RESTORE_TARGET,
	 "To stop before a mistake, set a recovery target, such as recovery_target_time.  To replay everything, empty the "
	 "file recovery.signal, and set restore_command.")
HINT(HINT_ARCHIVE_HELD_WAL,
	 "Repair the archive, and let this node run until it has archived them.  Or move them out of that directory, and "
	 "then archive them by hand or take a new base backup.")
HINT(HINT_KEEP_FORMER_DATA, "Keep the former data directory until the archive has that WAL, or take a new base backup.")
HINT(HINT_OPEN_OR_MOVE_DIRECTORY, "Let this user read that directory, or move it out of the volume.")
HINT(HINT_MOUNT_REPLACE_OR_START_OVER,
	 "Mount the volume with its data.  If that data is lost, [--replace-data:run the command once with "
	 "--replace-data|run \"pg_leaderctl setup --replace-data\"].  If the whole cluster is permanently lost, remove "
	 "the node directory and pg_leader's settings.")
HINT(HINT_NAME_SERVER_AT_PORT,
	 "[If that server is meant, name it with -D or --cluster.  Otherwise stop it, or give this host another port in "
	 "--nodes, on all hosts|Give this node another port in PG_LEADER_NODES, on all nodes].")
HINT(HINT_BUILD_WITH_HTTP, "Build it again with that library, or use --http-address=off.")
HINT(HINT_WRITE_HOST_AND_PORT, "Write it as HOST:PORT.")
HINT(HINT_NAME_HTTP_HOST, "Name an address of this host, or \"*\", with --http-address.")
HINT(HINT_CHOOSE_HTTP_PORT, "Choose another one with --http-address.")
HINT(HINT_RETRY_WHEN_WRITABLE, "Run the command again when the primary accepts writes.")
HINT(HINT_CHOOSE_WAL_DIRECTORY,
	 "[--waldir:Option --waldir names another directory|Move the contents of that directory away].")
HINT(HINT_CORRECT_OR_MAP_TABLESPACE,
	 "Correct that[--tablespace-mapping:, or choose another directory with --tablespace-mapping|].")
HINT(HINT_CLONE_AGAIN, "With --replace-data, a node with data is cloned again.")
HINT(HINT_START_AT_BOOT, "Write \"auto\" into \"{=FILE}\".")
HINT(HINT_START_BY_SERVICE, "Have a service of the host start it.  Option --unit names a systemd unit.")
HINT(HINT_STOP_PATRONI,
	 "Run \"patronictl pause --wait\", then stop and disable Patroni on all hosts.  PostgreSQL keeps running.")
HINT(HINT_RETRY_ROOM_CHECK, "Run the command again.  To clone without that check, turn pg_leader.clone_check_room off.")
HINT(HINT_MAKE_ROOM_FOR_CLONE,
	 "Enlarge that volume, or free space on it; any old data stays until the clone is complete.  If the file system "
	 "compresses the data, turn pg_leader.clone_check_room off.")
HINT(HINT_MOVE_NODE_DIRECTORY,
	 "[--node-directory:Name a directory elsewhere with --node-directory|Mount the volume one level above PGDATA].")
HINT(HINT_MOVE_NODE_DIRECTORY_OR_DATA,
	 "[--node-directory:Name a directory elsewhere with --node-directory|Mount the volume one level above PGDATA].  "
	 "Or move the data into its subdirectory \"{=NAME}\".")
HINT(HINT_CORRECT_AND_RESTART, "Correct that, and restart the server.")
HINT(HINT_RESTART_AND_RETRY, "Restart the server, and run the command again.")
HINT(HINT_START_WITH_EMPTY_VOLUME, "Start this container with an empty volume.")
HINT(HINT_REMOVE_LINK, "Remove that link.")
HINT(HINT_CHANGE_EXPOSED_SECRET,
	 "When no node exposes it any longer, change the secret and the password with \"pg_leaderctl secret\", as the "
	 "manual's page \"Security\" describes.")
HINT(HINT_RESTORE_INCLUDE, "Put the line \"include '" OWN_CONFIG_FILE "'\" back at its end, and reload.")
HINT(HINT_RETRY_WITHOUT_DRY_RUN, "Run the command without --dry-run.")
HINT(HINT_RENAME_CLUSTER,
	 "For another name, [run \"pg_leaderctl leave\" on all nodes, and set the cluster up again|set up a new cluster].")
HINT(HINT_NAME_OWN_ADDRESS,
	 "Name an address of this host [with --address|in PG_LEADER_NODES].[--nodes:  Use that address in --nodes too, on "
	 "all hosts.|]  If a router translates the given address, add --set=pg_leader.listen_addresses=ADDRESS instead, "
	 "with the address to which it forwards.")
HINT(HINT_OMIT_REPLACED_OPTION,
	 "Leave that option out.  If its value is the right one, use \"pg_leaderctl config set\" for {=NAME}.")
HINT(HINT_END_OVERRIDE, "If the shared value is to apply, leave that option out, and run ALTER SYSTEM RESET {=NAME}.")
HINT(HINT_DEMAND_TLS_EVERYWHERE,
	 "First run \"pg_leaderctl setup {=OPTIONS}\" on each node, beginning with the primary.")
HINT(HINT_NAME_SERVICE_OR_MODE,
	 "Give its values with --sslmode and --sslrootcert, or give --sslmode=prefer if it verifies nothing.")
HINT(HINT_SPELL_OUT_SERVICE, "Write that parameter into primary_conninfo, or remove it from the service.")
HINT(HINT_COPY_FILE_OF_STANDBYS,
	 "Copy that file from a standby, and run the command again on all hosts.  If this host has the authority "
	 "elsewhere, name it with --sslrootcert.")
HINT(HINT_LIST_LISTEN_ADDRESSES,
	 "Add --set=listen_addresses=..., with localhost, the node's name and that address in the list.")
HINT(HINT_CHANGE_PORT_BY_HAND,
	 "Change its configuration, and restart it.  \"pg_leaderctl alter\" tells the cluster of a new UDP address.")
HINT(HINT_STOP_ONE_IN_TURN, "Leave it out here, or give that server --stop-in-turn=0 first.")
HINT(HINT_SAVE_AND_REPLACE_DATA,
	 "Save what you need.  To discard what only this server has, [--replace-data:run the command with "
	 "--replace-data|run \"pg_leaderctl setup --replace-data\"].  A setting that is named above can be corrected with "
	 "--set.  "
	 OR_KEEP_THAT_DATA)
HINT(HINT_SAVE_AND_REINIT,
	 "Save what you need.  To discard what only this server has, run \"pg_leaderctl reinit\".  " OR_KEEP_THAT_DATA)
HINT(HINT_OPEN_UDP_PORTS, "Open the UDP ports of all nodes in the firewalls between them.")
HINT(HINT_OPEN_UDP_PORTS_OR_READDRESS,
	 "Open the UDP ports of all nodes in the firewalls between them, or name another address [with --address|in "
	 "PG_LEADER_NODES].[--nodes:  Use that address in --nodes too, on all hosts.|]")
HINT(HINT_TAKE_PLACE_OF_MEMBER,
	 "To take the place of that member, run \"pg_leaderctl setup --secret-file=FILE\" with the join file of a running "
	 "node.  If that cluster has been given up, stop its remaining servers permanently instead.")
HINT(HINT_SET_TARGET, "To stop before a mistake, set a recovery target, such as recovery_target_time.  {=}")

/* The first node, and "recover" */
HINT(HINT_RESTORE_OR_UPDATE_EXTENSION,
	 "If the extension was dropped, run \"pg_leaderctl setup\" on the primary's host.  If it is older, run ALTER "
	 "EXTENSION pg_leader UPDATE there.")
HINT(HINT_REACH_OR_STOP_SERVER,
	 "Wait until it has started, or fix the network.  To go on without it, stop it.  For a drill on copies, give them "
	 "their own archive, turn off their hook and their subscriptions, and block its port on this host.")
HINT(HINT_NEEDS_NO_FORCE, "A cluster with a leader needs no force.  If this node is cut off, fix the network.")
HINT(HINT_RESTART_IT, "Restart it.")
HINT(HINT_OVERRIDE_SHARED_SETTINGS,
	 "Override any that must not apply here, such as archive_command, with --set or ALTER SYSTEM.")
HINT(HINT_FENCE_AND_CONFIRM, "Make sure that {=the former cluster} cannot start again, then add --yes.")
HINT(HINT_RUN_ON_NODE, "Run the command on node {=ID}.")
HINT(HINT_NODES_GO_ON, "The nodes go on by themselves.  \"pg_leaderctl list\" shows what they wait for.")
HINT(HINT_ALLOW_TIME_TO_LISTEN, "Allow at least that much time with --timeout, or leave out the option.")
HINT(HINT_STOP_FORMER_CLUSTER,
	 "Stop all its servers, including any witness.[  " WITHOUT_TURN "|]  To restore only this node, restore it as a "
	 "standby, and run \"pg_leaderctl setup --secret-file=FILE\" with a node's join file.")
HINT(HINT_JOIN_OR_RECOVER,
	 "If that cluster still runs, run \"pg_leaderctl setup --secret-file=FILE\" with a node's join file.  If it is "
	 "permanently lost, use \"pg_leaderctl recover\".")
HINT(HINT_MOUNT_JOIN_OR_START_OVER,
	 "Mount the volume with its data, or run \"pg_leaderctl setup --secret-file=FILE\" with a node's join file.  If "
	 "that cluster is permanently lost, remove the node directory, the state directory and pg_leader's settings.")
HINT(HINT_KEEP_OR_DISCARD_UNLOGGED, "Copy out what must be kept on a plain server, and add --discard-unlogged.")
HINT(HINT_SET_UP_WITH_PRIMARY,
	 "To make a cluster of the primary and its standbys, run \"pg_leaderctl setup --nodes=HOSTS --secret-file=FILE\" "
	 "on all their hosts.  If the primary is permanently lost, use \"pg_leaderctl recover\".")
HINT(HINT_ALTER_ADDRESS, "Use \"pg_leaderctl alter\" to change it.")
HINT(HINT_RENEW_JOIN_FILE_FIRST,
	 "Run \"pg_leaderctl setup\" on the primary, and then \"pg_leaderctl setup --secret-file=FILE\" on each other "
	 "node, with the primary's join file.")
HINT(HINT_MOUNT_OR_RESTORE,
	 "Mount its volume, or restore a backup there.  For an empty database, use \"pg_leaderctl setup\".")
HINT(HINT_MOUNT_OR_KEEP_THAT_DATA, "If the wrong volume is mounted, mount the right one.  " OR_KEEP_THAT_DATA)
HINT(HINT_RECOVER_BACKUP,
	 "If its cluster still runs, restore it as a standby, and run \"pg_leaderctl setup --secret-file=FILE\" with a "
	 "node's join file.  To make a new cluster from that data, run \"pg_leaderctl recover\".  If it is not needed, "
	 "move it away.")
HINT(HINT_CONFIRM_SERVERS_DOWN, "Make sure that its servers are down, then add --yes.")
HINT(HINT_STOP_BEFORE_PUBLISHING,
	 "To take the place of that cluster, stop all its servers, including any witness.[  " WITHOUT_TURN "|]")
HINT(HINT_RECOVER_AGAIN,
	 "Restore the backup, and run \"pg_leaderctl recover\" again, or give this cluster an archive of its own.")
HINT(HINT_PUBLISH_OR_DISCARD,
	 "If this cluster is to replace the former one, run \"pg_leaderctl publish\" on the primary.  If it is not needed, "
	 "stop this server, and run \"pg_leaderctl setup --secret-file=FILE --replace-data\" with a node's join file.")
HINT(HINT_PUBLISH_ON_PRIMARY, "Run \"pg_leaderctl publish\" on the primary.")
HINT(HINT_NAME_SOURCES, "Write their hosts and ports into primary_conninfo.")
#define OR_DRILL	"For a drill, stop this standby first."
HINT(HINT_STOP_SOURCE,
	 "Stop that server, or run \"pg_leaderctl recover\" there if it is a standby too.  For a planned move, allow "
	 "enough time with --timeout=SECS, and stop that server while the command waits.  " OR_DRILL)
HINT(HINT_PAUSE_AND_STOP_SOURCES,
	 "Run \"pg_leaderctl pause\" there, stop all servers of that cluster, beginning with the primary, and run the "
	 "command again.  " OR_DRILL)
HINT(HINT_STOP_ALL_SOURCES,
	 "Stop all servers of that cluster, and run the command again.  For a planned move, first let this standby stream, "
	 "pause any failover, and begin with the primary.  " OR_DRILL)

/* A further node */
HINT(HINT_OMIT_REPLACE,
	 "Run the command again without --replace, or with one of the nodes that \"pg_leaderctl list\" shows.")
HINT(HINT_KEEP_SETTING, "If it is meant to last, give it with --set, or set it on this node later.")
HINT(HINT_NAME_OWN_CERTIFICATE, "Name one with --set=ssl=on, --set=ssl_cert_file and --set=ssl_key_file.")
HINT(HINT_FORMER_FILE_KEPT, "The former file is kept as \"{=FILE}.orig\".")
HINT(HINT_ALTER_ROLE, "Use \"pg_leaderctl alter\" to change its role.")
HINT(HINT_STOP_REPLACED_NODE, "Stop its server permanently, and run the command again.")
HINT(HINT_REPAIR_NODES_FIRST, "First start, replace or remove the nodes that are down.")
HINT(HINT_DISCARD_OWN_CLUSTER,
	 "Check that the join file is that of the right cluster.  This server is the only node of its own; only if nobody "
	 "needs its data, [--replace-data:stop it, and run the command with --replace-data|start it with an empty volume].")
HINT(HINT_LEAVE_OWN_CLUSTER,
	 "Check that the join file is that of the right cluster.  If this node is really to move, [first take it out of "
	 "its cluster with \"pg_leaderctl remove\"|start it with an empty volume].")
HINT(HINT_RELEASE_SLOT, "Take the slot out of that setting, and reload.")
HINT(HINT_INSTALL_PRIMARY_VERSION,
	 "[Install the packages postgresql-{=VERSION} and postgresql-{=VERSION}-pg-leader.  Run \"pg_createcluster "
	 "{=VERSION} main\" unless that cluster exists, and add --cluster={=VERSION}/main|Use an image with PostgreSQL "
	 "{=VERSION}].")
HINT(HINT_REPLACE_OR_REMOVE,
	 "[--replace:If this host takes its place, add --replace={=NODE}.  Otherwise remove|Remove] it with "
	 "\"pg_leaderctl remove {=NODE}\".")
HINT(HINT_REPLACE_REMOVE_OR_RENAME,
	 "[--replace:If this host takes its place, add --replace={=NODE}.  Otherwise remove|Remove] it with "
	 "\"pg_leaderctl remove {=NODE}\"[--name:, or give this node another name with --name|].")

/* "setup", while it finds no primary */
HINT(HINT_MOUNT_OR_RECOVER,
	 "If volumes are missing on those hosts, mount them, and run the command again.  If their data is permanently "
	 "lost, first run \"pg_leaderctl recover\" on the remaining node with the newest data, or on a restored backup.")
#define START_NODES_OR_RECOVER(between) \
"Start the other nodes; \"pg_leaderctl list\" on a node shows what they lack.  " between "Only if a majority of " \
"them is permanently lost, run \"pg_leaderctl recover\" on the remaining node with the newest data."
HINT(HINT_START_NODES_OR_RECOVER, START_NODES_OR_RECOVER("") "[--host:  Option -h names another node.|]")
HINT(HINT_MOUNT_OR_START_NODES, "If the wrong volume is mounted, mount the right one.  " START_NODES_OR_RECOVER(""))
HINT(HINT_MOUNT_START_OR_KEEP,
	 "If the wrong volume is mounted, mount the right one.  " START_NODES_OR_RECOVER("") "  " OR_KEEP_THAT_DATA)
HINT(HINT_START_NODES_OR_NAME_JOIN_FILE,
	 START_NODES_OR_RECOVER("If the server that refuses the login is a node of the right cluster, give --secret-file "
							"a copy of its join file.  "))
HINT(HINT_LIST_OWN_PRIMARY,
	 "If this node is to stay in its cluster, add that primary to --nodes, on all hosts.  Otherwise start the nodes "
	 "that are down, and give --secret-file the join file of a node.")
HINT(HINT_RUN_ON_ALL_HOSTS_OR_NAME_JOIN_FILE,
	 "If that server is a node, give --secret-file a copy of its join file.  Otherwise run the command on all listed "
	 "hosts, with the same list and secret, and open their ports to each other.")

/* "setup" */
HINT(HINT_CREATE_OR_JOIN,
	 "To create a cluster, run \"pg_leaderctl setup --nodes=HOSTS --secret-file=FILE\" on all its hosts.  To add this "
	 "host to one, give --secret-file the join file of a node.")
HINT(HINT_NAME_POSTGRES_PORT, "Both name the port of PostgreSQL.  For that of pg_leader, use --udp-port.")
HINT(HINT_JOIN_SUCCESSOR_OR_START,
	 "Run \"pg_leaderctl setup --secret-file=FILE\" with a node's join file.  If that server is no node, stop it.")
HINT(HINT_JOIN_NEW_CLUSTER,
	 "Run \"pg_leaderctl setup --secret-file=FILE\" with the new cluster's join file.")
HINT(HINT_ALLOW_ALL_NODES, "Give --allow the networks of all nodes.")
HINT(HINT_LIST_NODES_OR_COPY_JOIN_FILE,
	 "List all nodes with --nodes, or copy the file \"" NODE_JOIN_FILE "\" from the node directory of any node.")
HINT(HINT_LIST_PRIMARY_OR_RECOVER,
	 "List the primary's host too, and start its server.  If that primary is lost or given up, run \"pg_leaderctl "
	 "recover\" on the newest standby.")
HINT(HINT_LIST_MEMBERS_OR_RECOVER,
	 "List the hosts of that cluster's present members too, and start their servers.  Only if the whole cluster is "
	 "permanently lost, run \"pg_leaderctl recover\" on the host with the newest data.")
HINT(HINT_CORRECT_LIST_OF_STANDBYS,
	 "Correct the list.  If that standby is not needed, stop it, and move its data away.")
HINT(HINT_LIST_SOURCE_OR_RECOVER,
	 "List its primary's host, and start both servers.  If primary_conninfo names a virtual address or a proxy, change "
	 "it to the listed address, and reload.  If the standby's log says that its login is refused, let it log in at the "
	 "primary.  If that primary is lost or given up, run \"pg_leaderctl recover\" on the newest standby.")
HINT(HINT_REMOVE_PLEDGES, "To let the hosts choose again, remove \"{=FILE}\" on each host, and run the command again.")
HINT(HINT_PRESENT_CERTIFICATES_FIRST,
	 "First have all servers present their certificates, with \"pg_leaderctl config set ssl=on ssl_cert_file=FILE "
	 "ssl_key_file=FILE\", and run the command again.  If they do already, correct --sslrootcert, or the names in the "
	 "certificates.")
HINT(HINT_RECOVER_OR_MOVE_AWAY,
	 "To make a new cluster from that data, run \"pg_leaderctl recover\".  If it is not needed, stop its server, and "
	 "move it away.")
HINT(HINT_MOUNT_OR_START_OVER,
	 "If a volume with that cluster's data is missing, mount it.  To start over, remove the node directory on each "
	 "host, and run \"pg_leaderctl setup\" again.")
HINT(HINT_KEEP_ONE_DATABASE,
	 "A cluster has one database.  If a server refuses the superuser, name one with -U, and put any password in a "
	 "password file.  Start the servers that have never been used.  On other hosts whose data is not needed, stop the "
	 "server, and move the data away.")
HINT(HINT_CREATE_WITHOUT_OPTION,
	 "Correct the list.  To create a cluster, leave out {=--replace-data}, and run the command again on all hosts.")
HINT(HINT_OMIT_ROLE, "Leave out --role here.")
HINT(HINT_LIST_WITH_PORT, "Write its entry of --nodes as HOST:PORT, on all hosts.")
HINT(HINT_LIST_SYNCHRONOUS_STANDBYS,
	 "List each such standby as a voter, by the address from which it connects.  If commits need not wait for it, "
	 "change synchronous_standby_names first.")
HINT(HINT_AWAIT_ALL_OR_ANY,
	 "Let synchronous_standby_names wait for all other voters, or make the further hosts replicas.  If no reader "
	 "depends on a certain standby, stop using remote_apply until the cluster exists.")
HINT(HINT_CORRECT_CREATOR, "Correct what the command reports on that host, and run it again on all hosts.")
HINT(HINT_REPEAT_WITH_FORMER_LIST,
	 "If that server is a node by now, give --secret-file a copy of its join file.  Otherwise run the command on all "
	 "hosts with the list that they had then, in the same order, and see what that host reports.  If it waits too, "
	 "and lacks a volume, mount it.  Only if it waits with all its volumes, remove \"{=FILE}\" on each host.")
HINT(HINT_RUN_ON_ALL_HOSTS,
	 "Run the command on all listed hosts, with the same list and secret, and open their ports to each other.")
HINT(HINT_MOUNT_OR_RUN_ON_ALL_HOSTS,
	 "If the volume with this node's data is missing, mount that volume.  Otherwise run the command on all listed "
	 "hosts, with the same list and secret, and open their ports to each other.")
HINT(HINT_NAME_OR_CHANGE_SECRET,
	 "With that file, a rebuilt host cannot join.  Name a copy of \"{=FILE}\" instead, or change the cluster's secret "
	 "with \"pg_leaderctl secret\".")
HINT(HINT_NAME_JOIN_FILE, "With that file, a rebuilt host cannot join.  Name a copy of \"{=FILE}\" instead.")
HINT(HINT_CHANGE_ROLE_AND_DATA,
	 "To change that, and its data, run \"pg_leaderctl setup --replace-data --role={=ROLE}\" here.")
HINT(HINT_ALTER_AS_DECLARED, "To change that, run \"pg_leaderctl alter {=NODE OPTION}\".")
HINT(HINT_CHANGE_PORT, "Correct the list, or run \"ALTER SYSTEM SET port = {=PORT}\" on this server, and restart it.")
HINT(HINT_LIST_ONE_CLUSTER,
	 "List the hosts of only one cluster.  If a node is to move, first remove it from its cluster.  "
	 "If it is the last node of that cluster, run \"pg_leaderctl leave\" on its host.")

/* "run", and the list and the secret that "setup" has too */
HINT(HINT_SET_POSTGRES_PASSWORD, "Set POSTGRES_PASSWORD or POSTGRES_PASSWORD_FILE.")
HINT(HINT_SAVE_AND_EMPTY_VOLUME, "Save that, and empty the volume.")
HINT(HINT_LIST_ALL_NODES,
	 "List all nodes, as HOST or HOST:PORT, with commas between them, and in the same order on each.")
HINT(HINT_LIST_OWN_ENTRY,
	 "List every node.  If the host name does not tell which entry is this node, [name it with --address|set "
	 "PG_LEADER_ADDRESS].")
HINT(HINT_LIST_VOTER_FIRST, "Put another node first.")
HINT(HINT_LIST_PORT, "Use PGPORT, or HOST:PORT in [option --nodes|PG_LEADER_NODES].")
HINT(HINT_WRITE_ONE_LINE, "Write it in one line.")
HINT(HINT_GIVE_SECRET, "Give all nodes the same file, such as the output of \"openssl rand -hex 32\".")
HINT(HINT_CORRECT_FOR_NEXT_START, "Correct the cause.  The next start tries again.")
HINT(HINT_MOUNT_OWN_VOLUME, "Mount the node's own volume or an empty one, or correct its name and port.")
HINT(HINT_STOP_IT_FIRST, "Stop it first.")
HINT(HINT_NEST_DATA,
	 "Mount the volume one level above PGDATA, or move the files into its subdirectory \"{=NAME}\".")
HINT(HINT_SET_PGDATA, "Set PGDATA to a directory in the volume.")
HINT(HINT_USE_OTHER_USER, "Start the container under any other user ID.")
HINT(HINT_RESTORE_OWNER,
	 "Go back to the former user ID, give the files to the new one with \"chown -R\", or in Kubernetes change fsGroup "
	 "too.")
HINT(HINT_GIVE_TO_USER, "Give it to this user with \"chown -R\", or mount a writable volume one level above it.")
HINT(HINT_USE_OWNER, "Start the container under the user ID that owns the directory.")

/* "reinit" */
HINT(HINT_STOP_HANGING_PRIMARY,
	 "If \"pg_leaderctl list\" shows another primary, stop this server, and run the command again.  If it hangs, kill "
	 "its postmaster, process {=PID}, and the children of that.")
HINT(HINT_RETRY_OR_STOP_PRIMARY,
	 "Run the command again when it has.  If \"pg_leaderctl list\" shows another primary, you can also stop this "
	 "server first.")
HINT(HINT_NAME_PRIMARY, "If there is one, name it with -h and -p.")
HINT(HINT_START_NODES_OR_CONFIRM, "Start the other nodes, or add --yes.")
HINT(HINT_AWAIT_NODES_OR_CONFIRM, "Run the command again when the other nodes are ready, or add --yes.")
HINT(HINT_AWAIT_REPLAY_OR_CONFIRM, "Run the command again when this node has caught up, or add --yes.")
HINT(HINT_FREE_SLOT,
	 "Drop a replication slot that no consumer needs, or raise max_replication_slots on all nodes and restart them.")
HINT(HINT_DATA_KEPT, "The server keeps its data.  See \"{=FILE}\".")
HINT(HINT_REPLACE_DAMAGED_DATA,
	 "If that file is lost or damaged, run \"pg_leaderctl setup --secret-file=FILE --replace-data\" here, with the "
	 "primary's join file.")
HINT(HINT_MAKE_NEW_NODE, "To make a new node, use \"pg_leaderctl setup\".")

/* "repair-login" */
HINT(HINT_REPAIR_ON_LEADER_OR_RENEW,
	 "Run the command on host {=HOST}.  If only this node fails, run \"pg_leaderctl setup --secret-file=FILE\" here, "
	 "with the leader's join file.")
HINT(HINT_RESTART_FOR_VERSION, "Restart the server, so that it loads the installed version.")
HINT(HINT_END_CHANGE_OF_ROLE,
	 "Another transaction has changed the role.  End it.  If its commit is waiting for the standbys, restart this "
	 "server, and run the command on the host of the next leader.")
HINT(HINT_TAKE_PASSWORD_OF_STANDBY,
	 "If the standbys have the right password, run \"pg_leaderctl setup --secret-file=FILE\" here, with the join file "
	 "of one of them.")
HINT(HINT_GIVE_PASSWORD_TO_NODE,
	 "Run \"pg_leaderctl setup --secret-file=FILE\" on that node, with this node's join file.")
HINT(HINT_RUN_ON_LEADER, "Run the command on the host of the leader.")
HINT(HINT_SET_UP_OR_RENEW_PASSWORD,
	 "\"pg_leaderctl setup --secret-file=FILE\" with a node's join file sets up a node, and renews its password file.")
HINT(HINT_START_AND_RUN_ON_LEADER, "Start it, and run the command on the host of the leader.")
HINT(HINT_SEE_NODES_OR_RENEW_PASSWORD,
	 "\"pg_leaderctl list\" on the other hosts shows what their nodes lack.  One that has another password needs "
	 "\"pg_leaderctl setup --secret-file=FILE\", with the leader's join file.")

/* "leave" */
HINT(HINT_PROMOTE_PLAIN_SERVER, "If no other server was made the primary, promote this one.")
HINT(HINT_REMOVE_BY_HAND, "Run \"pg_leaderctl remove\", and take pg_leader out of shared_preload_libraries.")
HINT(HINT_USE_OWN_ADDRESS, "Give applications the server's own address.")
HINT(HINT_RESTORE_SETTINGS, "Restore its settings, and run the command again.")
HINT(HINT_CONFIRM_END_OF_FAILOVER, "Add --yes.  To take out only one node, run \"pg_leaderctl remove\" first.")
HINT(HINT_RESTORE_MIN_COPIES, "Run \"pg_leaderctl min-copies {=N}\" when the other nodes vote again.")
HINT(HINT_CONFIRM_PRIMARY_LEFT, "If the primary has left already, add --yes.")
HINT(HINT_LEAVE_WITNESS_LAST,
	 "Run \"pg_leaderctl leave\" on a node with data first, or \"pg_leaderctl remove\" for this one.")
HINT(HINT_REPAIR_OR_LEAVE_PRIMARY, "Repair the network, or run \"pg_leaderctl leave\" on the primary first.")
HINT(HINT_LEAVE_PRIMARY_FIRST, "Run \"pg_leaderctl leave\" on the host of the primary, {=HOST}, first.")
HINT(HINT_REINIT_FIRST, "Run \"pg_leaderctl reinit\" first.")
HINT(HINT_ELECT_OR_NAME_PRIMARY,
	 "Start enough nodes to elect one.  If the primary has left already, name it with -h and -p.")

/* "upgrade" */
HINT(HINT_DROP_CLUSTER_AND_CLONE,
	 "Remove this node's Debian cluster, and run \"pg_leaderctl setup --secret-file=FILE\" of the new version, with a "
	 "node's join file.")
HINT(HINT_REINDEX_IF_CHANGED, "If their versions change, rebuild the indexes that use them after the upgrade.")
HINT(HINT_REINDEX, "Rebuild the indexes that use it after the upgrade.  Until then, they may give wrong results.")
HINT(HINT_CORRECT_IN_OLD_VERSION,
	 "Correct that in the old version, and run the command again.  Use the latest minor release of the new version, "
	 "since an earlier one may not know all that the old version stores.")
HINT(HINT_DROP_EMPTY_CLUSTER,
	 "If Debian has created an empty cluster, remove it with \"pg_dropcluster --stop {=VERSION NAME}\".")
HINT(HINT_USE_PATH_WITHOUT_VERSION, "Use a path without PostgreSQL's version, and set it with \"pg_leaderctl config\".")
HINT(HINT_FREE_DEBIAN_DIRECTORY,
	 "It must be reached without symbolic links, and the server's user must be able to write to the two directories "
	 "above it.")
HINT(HINT_DROP_DEPENDENT_OBJECTS,
	 "If objects of your own depend on it, drop them, and create them again after the upgrade.")
HINT(HINT_MOVE_AND_REMOVE, "Move that elsewhere, and then remove the directory yourself.")
HINT(HINT_RESTORE_OR_CLONE,
	 "Restore its own data directory.  Or empty this one, and run \"pg_leaderctl setup --secret-file=FILE\" with a "
	 "node's join file.")
HINT(HINT_SAVE_AND_CLONE,
	 "Save what you need of it.  Then empty the data directory, and run \"pg_leaderctl setup --secret-file=FILE\" "
	 "with a node's join file.")
HINT(HINT_REPAIR_ARCHIVE, "Repair the archive, or turn archive_mode off.")
HINT(HINT_START_NODES_AND_RETRY, "Start the other nodes, and run the command again.")
HINT(HINT_DISABLE_STARTER, "Turn off whatever starts it, and run the command again.")
HINT(HINT_READ_CONTAINER_LOG, "See the log of the container.")
HINT(HINT_REINIT_IN_OLD_VERSION, "Clone it with \"pg_leaderctl reinit\" of the old version, and run the command again.")
HINT(HINT_REMOVE_LEFTOVER, "Nothing needs it any more.  Remove it yourself.")
HINT(HINT_DROP_IT, "Drop it.")
HINT(HINT_LET_CONSUMER_CATCH_UP,
	 "Let the consumer catch up, if need be with the applications stopped, or drop the slot.")
HINT(HINT_UPDATE_TO_0_4,
	 "The database \"postgres\" needs version 0.4 or later of the extension.  Run \"ALTER EXTENSION pg_leader "
	 "UPDATE\" there.")
HINT(HINT_SEE_LIST, "See \"pg_leaderctl list\".")
HINT(HINT_USE_THAT_VERSION, "Use the pg_leaderctl of that version.")
HINT(HINT_USE_PG_UPGRADE, "Use pg_upgrade for it.")
HINT(HINT_USE_NEW_VERSION, "Use the pg_leaderctl of the version that the node is to get.")
HINT(HINT_MOVE_INTO_DATA, "Move that into the data directory, and run the command again.")
HINT(HINT_FINISH_UPGRADE, "Run \"pg_leaderctl upgrade\" to finish.")
HINT(HINT_UPGRADE_ALL_HOSTS,
	 "Run the command on all hosts at the same time.  Each needs PostgreSQL " PG_MAJORVERSION ", and pg_leader built "
	 "for it.")
HINT(HINT_CLONE_AFTER_UPGRADE,
	 "This node cannot go back.  Empty its data directory, and run \"pg_leaderctl setup --secret-file=FILE\" with a "
	 "node's join file.")
HINT(HINT_UNDO_AND_BEGIN_ANEW, "Run \"pg_leaderctl upgrade --undo\" on this host, and then begin anew on all.")
HINT(HINT_NEEDS_MAJORITY, "That takes a majority of the voters.  \"pg_leaderctl list\" shows their state.")
HINT(HINT_READ_BOTH_LOGS, "See the logs of both, and run the command again.")
HINT(HINT_UNDO_AND_UPGRADE, "Stop its server, run \"pg_leaderctl upgrade --undo\", and then \"pg_leaderctl upgrade\".")
HINT(HINT_ANALYZE, "Run \"vacuumdb --all --analyze-only\" on the primary.")
HINT(HINT_INSTALL_NEW_VERSION,
	 "Install the new version of PostgreSQL on this host, with pg_leader built for it, and run that pg_leaderctl.")
HINT(HINT_MOVE_CONTENTS_INTO_DATA,
	 "Only pg_wal and the tablespaces can lie outside the data directory.  Move its contents there.")
HINT(HINT_UPGRADE_WITHOUT_UNIT,
	 "Start the server with pg_ctl, run the command without --unit, and then adapt the unit.")
HINT(HINT_AWAIT_OR_CLONE,
	 "Wait until that is done.  If the cluster has the new version already, empty the data directory, and run "
	 "\"pg_leaderctl setup --secret-file=FILE\" with a node's join file.")
HINT(HINT_MOVE_OUT_OF_DATABASE,
	 "Move it out of the database.  Only pg_wal and the tablespaces can lie elsewhere, and have other files beside "
	 "them.")
HINT(HINT_MOVE_DATA_DIRECTORY, "Move the data directory, or upgrade without this command.")
HINT(HINT_REMOVE_UNLESS_USED, "Remove it, unless another server uses it.")
HINT(HINT_INSTALL_OR_DROP, "Install it for that version, or drop what uses it.")
HINT(HINT_DROP_FOR_UPGRADE, "Drop it, and create it again after the upgrade.")
HINT(HINT_STORE_MEMBERSHIP, "Run \"pg_leaderctl store-membership\" first.")
HINT(HINT_REPAIR_ARCHIVE_BY_CHECK, "Repair the archive, or turn archive_mode off.  \"pg_leaderctl check\" says more.")
HINT(HINT_DETACH_SUBSCRIPTION,
	 "Let it catch up, and drop it without its slot.  After the upgrade, create it with that slot and copy_data = "
	 "false.")
HINT(HINT_RECREATE_SLOT,
	 "Stop what uses it, note its position, and drop it.  Create and advance it again after the upgrade.")
