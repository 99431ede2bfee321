# A standby that has lost WAL which it had confirmed.
#
# If this broke, a node that has lost WAL which it had confirmed would help to
# elect a primary that lacks acknowledged commits.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Files;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => 'autovacuum = off');
$database->start_database;


# As rsync --inplace or the rollback of a volume: files keep their identity.
sub restore_in_place
{
	my ($id, $copy) = @_;
	my $data = $database->node($id)->data_dir;

	unlink glob("$data/pg_wal/0*"), "$copy/postgresql.conf";
	system_or_bail('cp', '-a', "$copy/.", $data);
	system_or_bail('rm', '-rf', $copy);
	return;
}

# The standby receives a record, but does not replay it.  Returns a function that
# damages it.
sub send_unreplayed_record
{
	my ($id) = @_;

	$database->ask($id, 'SELECT pg_wal_replay_pause()');
	$database->wait_for(
		sub {
			$database->value($id, 'SELECT pg_get_wal_replay_pause_state()')
			  eq 'paused';
		},
		'replay to pause');

	# Further ahead than recovery prefetches.
	$database->ask_primary(
		"SELECT pg_logical_emit_message(false, '', repeat('x', 1000)) FROM generate_series(1, 2000)"
	);
	$database->ask_primary('SELECT pg_switch_wal()');
	my ($segment, $offset) = @{
		$database->ask_primary(
			"SELECT *, pg_logical_emit_message(true, '', repeat('x', 40000))"
			  . ' FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())'
		)->[0]
	};
	my $end = $database->ask_primary('SELECT pg_current_wal_flush_lsn()');
	$database->wait_for(
		sub {
			$database->value($id,
				"SELECT pg_last_wal_receive_lsn() >= '$end->[0][0]'") eq 't';
		},
		'the record to arrive');

	return sub {
		my $path = $database->node($id)->data_dir . "/pg_wal/$segment";

		overwrite($path, $offset + 10000, '?');
	};
}

sub check_rows
{
	$database->wait_until_healthy;
	is($database->value($_, 'SELECT count(*) FROM written'),
		$database->committed_rows, "... node $_ has every acknowledged row")
	  foreach $database->ids;
	return;
}

# Each prepares a running standby, and returns what makes it lose WAL later.
my $less   = qr/has less WAL than it has confirmed/;
my @faults = (
	[
		'a snapshot',
		$less,
		sub {
			my ($id, $copy) = @_;
			$database->stop('fast', $id);
			system_or_bail('cp', '-a', $database->node($id)->data_dir, $copy);
			$database->start($id);
			$database->wait_until_healthy;
			return sub { restore_in_place($id, $copy) };
		}
	],
	[ 'damaged WAL', $less, \&send_unreplayed_record ],
	[
		'a base backup',
		qr/data directory of node \d was replaced/,
		sub {
			my ($id, $copy) = @_;
			system_or_bail('pg_basebackup', '-D', $copy, '-c', 'fast', '-N',
				'-d', $database->node($id)->connstr);

			# The backup alone has to show it.
			return sub {
				restore_in_place($id, $copy);
				unlink $database->state_directory($id) . '/progress'
				  or die $!;
			};
		}
	]);

# The primary and the victim alone have the last row.
foreach my $fault (@faults)
{
	my ($about, $message, $prepare) = @$fault;
	my $victim = ($database->wait_until_healthy + 1) % 3;
	my $lose =
	  $prepare->($victim, $database->node($victim)->basedir . '/old');
	my $primary = $database->wait_for_primary;
	my ($lagging) = grep { $_ != $victim && $_ != $primary } $database->ids;

	$database->stop('fast', $lagging);
	$database->commit_row;
	$database->power_off($_) foreach $victim, $primary;
	$lose->();

	my $from = $database->log_size($victim);
	$database->start($victim, $lagging);
	$database->wait_for(
		sub {
			my $own   = $database->try_status($victim)  // return 0;
			my $other = $database->try_status($lagging) // return 0;
			return defined $own->{leader_id}
			  || ($own->{note}   // '') =~ /before its data has caught up/
			  && ($other->{note} // '') =~
			  /node $victim refuses: does not know/;
		},
		'the node to refuse its vote');
	is_now($database->status($victim)->{leader_id},
		undef, "$about: nobody is elected")
	  or die "the test cannot go on without that row";
	$database->log_ok($victim, $message, '... the log says why', $from);
	$database->start($primary);
	check_rows();
}

{
	my $victim = ($database->wait_until_healthy + 1) % 3;
	my $from   = $database->log_size($victim);

	send_unreplayed_record($victim)->();
	$database->commit_row;
	$database->ask($victim, 'SELECT pg_wal_replay_resume()');
	ok( $database->wait_for_log(
			$victim, qr/WAL of node $victim is damaged/, $from),
		'a standby that meets a damaged record fetches it again');
	check_rows();
}

done_testing();
