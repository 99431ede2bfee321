# How the DBA who comes after the careless operator reads hints.
#
# If this broke, t/696 would repair a cluster by its own knowledge, and pass although a hint is
# missing or leads astray.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Operator::Hints;
use Test::More;

my %hosts = (
	primary =>
	  { is_node => 1, has_data => 1, is_running => 1, is_primary => 1 },
	standby  => { is_node    => 1, has_data         => 1, is_running => 1 },
	stopped  => { is_node    => 1, has_data         => 1 },
	hollow   => { is_node    => 1, has_data         => 1, lacks_secret => 1 },
	closed   => { has_data   => 1, rejects_standbys => 1 },
	locked   => { is_node    => 1, has_data => 1, is_unreadable => 1 },
	leads    => { is_node    => 1, state    => 'primary' },
	foreign  => { is_node    => 1, has_data => 1, is_stranger => 1 },
	waiting  => { has_waited => 1 },
	mistyped => { has_data   => 1, has_future_target => 1 },
	covered  => { is_node    => 1, has_data => 1, has_wrong_volume => 1 },
	lonely   => {
		is_node     => 1,
		has_data    => 1,
		is_stranger => 1,
		members     => { 2 => 'voter' }
	},
	former => {
		is_node    => 1,
		is_running => 1,
		members    => { 1 => 'voter', 2 => 'voter' }
	},
	gone => { is_node => 1, is_running => 1, members => { 2 => 'voter' } },
	head => {
		is_node     => 1,
		is_stranger => 1,
		is_primary  => 1,
		members     => { 1 => 'voter', 2 => 'voter' }
	},
	rival =>
	  { is_node => 1, has_data => 1, is_stranger => 1, is_primary => 1 },
	plain   => { has_data   => 1, is_running    => 1, is_primary => 1 },
	follows => { has_data   => 1, is_running    => 1 },
	moved   => { is_node    => 1, is_running    => 1, node_id => 2 },
	missing => { is_missing => 1, rows          => [1] },
	bereft  => { has_data   => 1, lacks_archive => 1 },
	empty   => {});

sub error { return "pg_leaderctl: error: $_[0]\npg_leaderctl: hint: $_[1]\n" }
sub finding { return "CRITICAL [node] $_[0] [code]\n  Remedy: $_[1]\n" }

my $no_data = error(
	'its data is missing',
	'Mount the volume with its data.  '
	  . 'If that data is lost, run the command once with --replace-data.');
my $former = error(
	'it has the data of a former node',
	'To make a new cluster from that data, run "pg_leaderctl recover".  '
	  . 'If it is not needed, stop its server, and move it away.');
my $down = finding(
	'db2 is down',
	'Start its server.  If that fails, see its server log.  '
	  . 'If it is permanently lost, run "pg_leaderctl remove db2".');
my $unfinished = finding(
	'could not check',
	q{The recovery of this host's data is unfinished.  To make a new cluster from it, run "pg_leaderctl recover" }
	  . 'again with the same options, unless it still runs.  Otherwise start the other nodes.'
);
my $set_same =
  'Set the same value on all nodes, as with "pg_leaderctl config set".';
my $streams = error(
	'server 10.9.0.10:5432 still streams to this standby',
	'Stop that server, or run "pg_leaderctl recover" there if it is a standby too.  '
	  . 'For a planned move, allow enough time with --timeout=SECS, and stop that server while the command waits.  '
	  . 'For a drill, stop this standby first.');
my $harms = error(
	'server 10.9.0.10:5432 of the former cluster is still running',
	'For a drill beside it, add --set=archive_mode=off.  '
	  . 'To take the place of that cluster, stop all its servers, including any witness.'
);
my $not_meant =
  'If that host does not belong in this cluster, run "pg_leaderctl remove id3".';
my $two_clusters = error(
	'two clusters',
	'If a node is to move, first remove it from its cluster.  '
	  . 'If it is the last node of that cluster, run "pg_leaderctl leave" on its host.'
);
my $wrong_volume =
  error('other data', 'If the wrong volume is mounted, mount the right one.');
my $join_new =
  'Run "pg_leaderctl setup --secret-file=FILE" with the new cluster\'s join file.';
my $no_primary = error(
	'gave up waiting for a primary',
	'Start the other nodes; "pg_leaderctl list" on a node shows what they lack.'
);
my $pledged = error(
	'gave up waiting for 10.9.0.10:5432',
	'If it waits too, and lacks a volume, mount it.  '
	  . 'Only if it waits with all its volumes, remove "run.pledge" on each host.'
);
my $no_target = error(
	'the target is not in the WAL of 10.9.0.10',
	'Make sure that the target is written correctly.  '
	  . 'If the source is lost, remove the target, which replays all that the standby has.'
);
my $unknown_data = error(
	'node 2 (db2) does not know its own data',
	'If node 2 (db2) is replaying its WAL, wait for that.  If its data is foreign or incomplete, as its note would '
	  . 'say, waiting does not help.  To go on without its data, stop it.');
my $unlisted = error(
	'This node follows 10.9.0.12:5432, which is not in option --nodes.',
	'If this node is to stay in its cluster, add that primary to --nodes, on all hosts.  '
	  . 'Otherwise start the nodes that are down, and give --secret-file the join file of a node.'
);
my $refused = error(
	'The server at 10.9.0.10:5432, which may be a plain one, refuses the login.',
	'If the server that refuses the login is a node of the right cluster, give --secret-file a copy of its join file.'
);
my $no_archive = error(
	'the archive has none of the WAL of this data',
	'Repair the archive or restore_command, and make sure that any volume is mounted.  '
	  . 'To give up the commits that only the archive has, add --set=restore_command=.'
);
my $gap = error(
	'the recovery has stopped at a gap in the archive',
	'Repair the archive, and run the command again.  '
	  . 'To give up the commits after the gap, set recovery_target_lsn to "0/3A0" in postgresql.auto.conf.'
);
my $timeline_taken = error(
	'the archive has got another timeline 3 since this cluster was recovered',
	'Restore the backup, and run "pg_leaderctl recover" again, or give this cluster an archive of its own.'
);
my $former_sends = finding(
	'db1: a server of the former cluster on 10.9.0.12 sends',
	'Stop the server on 10.9.0.12.  To discard what only that server has, run '
	  . q{"pg_leaderctl setup --replace-data" there, with this cluster's join file.}
);
my $unpublished = error(
	'this cluster is not published',
	'If this cluster is to replace the former one, run "pg_leaderctl publish" on the primary.  '
	  . 'If it is not needed, run "pg_leaderctl setup --replace-data".');
my $no_start = 'Correct the cause, and run the command again.';

# Host 1 prints the output.  A row has a title, the output, the hosts with a star at the keeper, and the result,
# in which a bar divides the branches.  With a question mark before the hosts, the reader may want anything.
#<<<
my @rows = (
	[ 'the first sentence that applies counts', $no_data, '*primary missing', 'mount 1' ],
	[ '... which may add an option', $no_data, '*primary empty', 'add 1 --replace-data' ],
	[ 'a purpose is answered from the truth', $former, 'empty *plain', 'run 1 pg_leaderctl recover' ],
	[ '... and so is a condition', $former, '*plain plain', 'stop 1; move away 1 data' ],
	[ 'a remedy is for the host that its finding names', $down, 'standby *primary stopped', 'start 2' ],
	[ '... and its command for this one', $down, 'standby *primary empty', 'run 1 pg_leaderctl remove db2' ],
	[ 'an unfinished recovery is repeated if its data is wanted', $unfinished, 'stopped *plain',
		'run 1 pg_leaderctl recover' ],
	[ '... and otherwise the former nodes are started', $unfinished, '*stopped plain', 'start 0' ],
	[ 'a node that is to move is removed',
		error('another cluster', 'If this node is really to move, first take it out of its cluster with '
		  . '"pg_leaderctl remove".'),
		'*primary foreign', 'run 1 pg_leaderctl remove db1' ],
	[ 'a command may have a place', error('no primary', 'Run "pg_leaderctl recover" on the newest standby.'),
		'*plain plain', 'run 0 pg_leaderctl recover' ],
	[ 'a sentence may ask for two steps',
		error('no', 'Run "pg_leaderctl setup" on a node to renew its join file, and copy that.'),
		'*primary empty', 'run 0 pg_leaderctl setup; secret 0' ],
	[ 'of differing numbers, the highest is set',
		finding('n differs: "9" on db0, "9" on db1, "30" on db2', $set_same),
		'*primary standby', 'run 1 pg_leaderctl config set n=30' ],
	[ '... and of other values the usual one',
		finding('a.b differs: "1500ms" on db2, "4s" on db0, "4s" on db1', $set_same),
		'*primary standby', 'run 1 pg_leaderctl config set a.b=4s' ],
	[ 'all differing settings are corrected at once, but nothing else',
		finding('m differs: "1" on db0, "2" on db1 [setting_differs]', $set_same) . $down
		  . finding('n differs: "3" on db0, "4" on db1 [setting_differs]', $set_same),
		'*primary standby stopped', 'run 1 pg_leaderctl config set m=2; run 1 pg_leaderctl config set n=4' ],
	[ 'a wrong command is not corrected', error('no primary', 'Run "pg_leaderctl pause".'),
		'*plain plain', 'run 1 pg_leaderctl pause' ],
	[ '"Otherwise" is for a condition that does not hold',
		error('no', 'If it is not needed, empty it.  Otherwise run "pg_leaderctl recover".'),
		'empty *plain', 'run 1 pg_leaderctl recover' ],
	[ 'a cause is corrected if the message names it', error('Permission denied', $no_start),
		'*primary locked', 'permit 1; repeat 1' ],
	[ '... and not otherwise', error('could not start', $no_start), '*primary locked', 'repeat 1' ],
	[ 'a finding whose remedy does not apply is passed over', finding('db0 is down', 'Start its server.') . $down,
		'standby *primary stopped', 'start 2' ],
	[ 'a host that the playbook does not list does not belong',
		finding('id3 is down (10.9.0.13)', $not_meant), '*primary standby', 'run 1 pg_leaderctl remove id3' ],
	[ '... but a listed one does', finding('db2 is down', $not_meant), '*primary standby plain', '' ],
	[ 'a node of another cluster is removed from that',
		$two_clusters, '*primary standby foreign', 'run 2 pg_leaderctl remove db2' ],
	[ '... a standby before its primary', $two_clusters, '*primary rival foreign', 'run 2 pg_leaderctl remove db2' ],
	[ '... and the last one leaves', $two_clusters, '*primary standby lonely', 'run 2 pg_leaderctl leave' ],
	[ 'pledges are removed if their creator waits too', $pledged, 'waiting *plain',
		'remove 0 run.pledge; remove 1 run.pledge' ],
	[ '... and not otherwise', $pledged, 'empty *plain', '' ],
	[ 'a target in the future is corrected', $no_target, 'plain *mistyped', 'set a target 1' ],
	[ '... and one that is out of reach is removed', $no_target, 'empty *follows', 'unset 1 recovery_target' ],
	[ 'an archive is mounted or given up', $no_archive, 'empty *bereft',
		'repair archive 1 | add 1 --set=restore_command=' ],
	[ '... but not repaired if it is in order', $no_archive, 'empty *plain', 'add 1 --set=restore_command=' ],
	[ 'a gap is closed, or the recovery ends there', $gap, 'empty *bereft',
		'repair archive 1; repeat 1 | end at 1 0/3A0' ],
	[ 'a cluster whose timeline is taken gets its own archive', $timeline_taken, 'empty *leads',
		'use archive 1 separate_settings' ],
	[ '... or is recovered again, if its rows may go', $timeline_taken, '?empty *leads',
		'restore 1; run 1 pg_leaderctl recover | use archive 1 separate_settings' ],
	[ 'a recovered cluster is published if it is wanted', $unpublished, 'empty *leads', 'run 1 pg_leaderctl publish' ],
	[ '... and otherwise discarded', $unpublished, '*primary lonely', 'run 1 pg_leaderctl setup --replace-data' ],
	[ 'held WAL gets the archive that its finding names',
		finding('db2: it holds 1 WAL segment: turn on archive_mode', 'If this lasts, repair the archive.'),
		'*primary standby standby', 'use archive 0 settings' ],
	[ 'a server of the former cluster is stopped or cloned', $former_sends, 'empty *leads foreign',
		'stop 2 | run 2 pg_leaderctl setup --replace-data' ],
	[ '... unless its data is wanted', $former_sends, 'empty leads *foreign', '' ],
	[ 'a volume that covers the data of the node is wrong', $wrong_volume, '*primary covered', 'mount 1' ],
	[ '... unless it has the wanted data', $wrong_volume, 'primary *covered', '' ],
	[ 'the join file of a new cluster is that of the node which has made it',
		finding('db2 forced a new one', $join_new),
		'standby *standby leads', 'run 1 pg_leaderctl setup --secret-file=FILE2' ],
	[ '... even if that is not named', error('given up', $join_new), 'standby *standby leads',
		'run 1 pg_leaderctl setup --secret-file=FILE2' ],
	[ '... and it is used on the host that was given up',
		finding('db2: it belongs to another cluster, which was given up', $join_new),
		'standby *leads foreign', 'run 2 pg_leaderctl setup --secret-file=FILE1' ],
	[ 'the nodes that a command has awaited are started', $no_primary, '*leads standby stopped', 'start 2' ],
	[ '... except one that has lost its secret', $no_primary, '*standby hollow stopped', 'start 2' ],
	[ '... and it is repeated if they have come up since', $no_primary, '*leads standby standby', 'repeat 1' ],
	[ '... but not while they have no primary', $no_primary, '*standby standby standby', '' ],
	[ 'a standby is admitted by the server that refuses it',
		error('no stream from db0',
			'If the standby\'s log says that its login is refused, let it log in at the primary.'),
		'*closed follows', 'admit 0' ],
	[ '... also where its rule only differs from those of the others',
		error('rules', 'Give all nodes the same rules with "pg_leaderctl config hba FILE".  '
			. 'A rule outside the marks is its own: remove it from that file, and reload.'),
		'*closed follows', 'admit 0' ],
	[ 'of several primaries, the wanted one stays', error('two', 'Stop all but one.'),
		'primary standby *primary', 'stop 0' ],
	[ 'a command may have to be run elsewhere', error('no', 'Run the command on the host of the leader.'),
		'*primary standby', 'try on 0 1' ],
	[ '... such as on a node that has a name', error('newer data', 'Force node 0 (db2) instead.'),
		'standby standby *standby', 'try on 2 1' ],
	[ 'the cluster of such a node is joined with its file',
		error('forced', 'Join the cluster of node 2 (db2) with "pg_leaderctl setup --secret-file=FILE".'),
		'*standby standby leads', 'run 1 pg_leaderctl setup --secret-file=FILE2' ],
	[ 'a node that replays is awaited if its data is wanted', $unknown_data, 'standby standby *standby', 'wait 1' ],
	[ '... and otherwise it is stopped', $unknown_data, 'standby *standby standby', 'stop 2' ],
	[ 'the primary of a node that is to stay gets listed', $unlisted, 'empty standby *leads', 'list 2' ],
	[ '... but not that of another cluster', $unlisted, '*stopped foreign leads', 'start 0; start 1; secret 0' ],
	[ 'a node that refuses the login has the right file', $refused, '*primary foreign', 'secret 0' ],
	[ '... unless it is of another cluster', $refused, 'foreign *standby', '' ],
	[ 'a member that has gone to another cluster is removed',
		error('too few', 'First start or remove the nodes that are down.'),
		'*primary former gone', 'run 1 pg_leaderctl remove db2' ],
	[ 'another cluster is taken apart in one go',
		error('different clusters', 'If a node is to move, first remove it from its cluster.'),
		'*primary head foreign', 'run 2 pg_leaderctl remove db2; run 1 pg_leaderctl leave' ],
	[ 'what a command needs is left to the findings',
		error('no primary', 'The command needs pg_leader.failover, and version 0.4 of the extension.'),
		'*primary standby', '' ],
	[ 'several options may be left out',
		error('server does not support SSL',
			'If that server does not support SSL yet, leave out the options for TLS.'),
		'*primary standby', 'omit 1 --ssl\w+' ],
	[ 'a server that needs TLS gets its certificate',
		error('ssl is off', 'Give this host a certificate and a key, and name them with --set=ssl=on, and others.'),
		'*primary follows', 'name certificate 1' ],
	[ 'a login that holds up a shared setting is repaired',
		error('cannot fetch', 'If rights are missing, run "pg_leaderctl setup" on the primary.  '
			. 'Otherwise repair the login in that node\'s own files.'),
		'*primary standby', 'repair logins 0' ],
	[ 'a target that a node ignores is removed',
		finding('db2: it ignores recovery_target_time',
			'Correct or remove each such value, and reload.  pg_file_settings shows where it is set.'),
		'*primary standby standby', 'unset 2 recovery_target_time; reload 2' ],
	[ 'a node that has moved gets the address of its host',
		error('this node is set up with address 10.9.0.12:5433', 'Use "pg_leaderctl alter" to change it.'),
		'empty *moved', 'run 1 pg_leaderctl alter 2 --address=10.9.0.11:5433 --name=db1' ],
	[ '... and so does a command', error('not local', 'Name an address of this host with --address.'),
		'empty *moved', 'add 1 --address=10.9.0.11' ],
	[ 'of two clusters, the wanted one is named',
		error('different clusters', 'Name only servers of the intended cluster with -h and -p.'),
		'*primary empty', 'add 1 --host=10.9.0.10' ],
	[ 'a server may name the leader', error('no', 'Connect to node 0 (10.9.0.12, port 5432), the current leader.'),
		'standby standby *primary', 'try on 2 1' ],
	[ '... or know of none yet', error('no', 'No leader is known.'), '*standby standby', 'wait 1' ],
	[ 'a node may have any name', finding('id3 is down (10.9.0.12)', 'Start id3\'s server.'),
		'*primary standby stopped', 'start 2' ],
	[ 'several replicas may get a vote',
		finding('few', 'Add a third node, which may be a witness, or run "pg_leaderctl a" and "pg_leaderctl b".'),
		'*primary standby', 'run 1 pg_leaderctl a; run 1 pg_leaderctl b' ],
	[ 'a sentence may begin with the name of a view',
		error('no', 'Node 0 (db0) still leads.  pg_leader_peers.rank shows which nodes can take over.'),
		'*primary standby', '' ],
	[ 'the truth alone repairs nothing', error('no', 'If it is not needed, empty it.'), 'empty *missing', '' ],
	[ 'the hint of a server counts', "pg_leaderctl: error: the server refuses: ERROR:  no\nHINT:  Mount it.\n",
		'*primary missing', 'mount 1' ],
	[ 'each sentence that applies is a branch', $streams, '?*plain follows', 'stop 0 | hand over 1 0 | stop 1' ],
	[ '... and so is each alternative', $streams, '?*follows follows',
		'stop 0 | run 0 pg_leaderctl recover | hand over 1 0 | stop 1' ],
	[ '... but a drill is not for one who wants the cluster back', $streams, '*plain follows', 'stop 0' ],
	[ '... even if it comes first', $harms, 'plain *follows', 'stop 0' ],
	[ '... and a further sentence without a condition is none', error('no', 'Mount it.  Stop it.'),
		'*primary missing', 'mount 1' ],
	[ '... nor is one with unknown words', error('no', 'Mount it.  If it rains, pray.'),
		'*primary missing', 'mount 1' ],
	[ 'the broken lines of "list" are joined',
		"WARNING [node] db2 is\n  down [code]\n  Remedy: If that fails, pray. Start its\n  server.\nNo writes.\n",
		'standby *primary stopped', 'start 2' ],
	[ 'an error needs a hint', "pg_leaderctl: error: no\n", '*primary missing', 'there is no hint for: no' ],
	[ '... of its own', "pg_leaderctl: warning: odd\npg_leaderctl: hint: Mount it.\npg_leaderctl: error: no\n",
		'*primary missing', 'there is no hint for: no' ],
	[ '... but the hint of a warning counts if there is no error',
		"pg_leaderctl: warning: odd\npg_leaderctl: hint: Mount it.\ndone\n", '*primary missing', 'mount 1' ],
	[ '... and a finding a remedy', "WARNING odd\n", '*primary missing', 'there is no hint for: odd' ],
	[ 'an action has to be understood', error('no', 'Mount it, and pray.'),
		'*primary missing', 'the words "pray" are not understood' ],
	[ '... and a condition too', error('no', 'If it rains, mount it.'),
		'*primary missing', 'the words "if it rains, mount it" are not understood' ]);
#>>>

foreach my $row (@rows)
{
	my ($title, $output, $hosts, $expected) = @$row;
	my @names = split ' ', $hosts =~ s/^\?//r;
	my %truth = (
		hosts          => [ map { $hosts{s/\*//r} } @names ],
		list           => [ keys @names ],
		wants_anything => scalar($hosts =~ /^\?/),
		keeper         => grep { $names[$_] =~ /\*/ } keys @names);
	my $run = { host => 1, status => 1, output => $output };
	my ($count, @results) = 1;

	for (my $index = 0; $index < $count; $index++)
	{
		push @results, eval {
			join '; ',
			  map { "@$_" }
			  PgLeader::Operator::Hints::steps($run, \%truth,
				sub { $count = $_[0]; $index });
		} // $@ =~ s/\n\z//r;
	}
	is(join(' | ', @results), $expected, $title);
}

done_testing();
