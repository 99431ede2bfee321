# If this broke, one damaged byte on a standby would cost the whole cluster every
# commit after it; or a record that the primary had only half sent would prevent
# the failover.

use strict;
use warnings;

use FindBin;
use lib $FindBin::RealBin;
use PgLeaderDatabase;
use Test::More;

my $database = PgLeaderDatabase->new(nodes => 3, wal_segment_mb => 1);
$database->start_database;

sub wait_until
{
	my ($id, $condition) = @_;

	$database->wait_for(
		sub { $database->value($id, "SELECT $condition") eq 't' },
		"$condition on node $id");
	return;
}

sub overwrite
{
	my ($path, $offset, $bytes) = @_;

	open my $file, '+<:raw', $path or die "could not open $path: $!";
	seek $file, $offset, 0;
	print {$file} $bytes;
	close $file or die "could not write $path: $!";
	return;
}

# Where in a page, and what.
my %damage = (
	'a changed byte' => [ 100, '?' ],
	'a zeroed page'  => [ 0,   "\0" x 8192 ]);

my $row = 0;
foreach my $kind (sort keys %damage)
{
	my $primary = $database->wait_until_whole;
	my $victim  = ($primary + 1) % 3;
	my $from    = $database->log_size($victim);
	my $term    = $database->status($primary)->{term};

	$database->ask($victim, 'SELECT pg_wal_replay_pause()');
	wait_until($victim, "pg_get_wal_replay_pause_state() = 'paused'");

	# Further ahead than recovery prefetches.
	$database->ask_primary(
		"SELECT pg_logical_emit_message(false, '', repeat('x', 1000)) FROM generate_series(1, 2000)"
	);
	my ($segment, $offset) = @{
		$database->ask_primary(
			"SELECT * FROM pg_walfile_name_offset(pg_logical_emit_message(true, '', repeat('x', 40000)) - 20000)"
		)->[0]
	};
	$database->ask_primary('INSERT INTO written VALUES (' . ++$row . ')');
	my $end = $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
	wait_until($victim, "pg_last_wal_receive_lsn() >= '$end'");

	my ($place, $bytes) = @{ $damage{$kind} };
	overwrite($database->node($victim)->data_dir . "/pg_wal/$segment",
		$offset - $offset % 8192 + $place, $bytes);
	$database->ask($primary, "SELECT pg_leader_transfer($victim)");
	$database->wait_for_leader(above => $term);
	$database->wait_until_whole;

	is($database->value($_, 'SELECT count(*) FROM written'),
		$row, "$kind: node $_ has every acknowledged row")
	  foreach $database->ids;
	like(
		$database->log_of($victim, $from),
		qr/node $victim is not promoted because its WAL is damaged\n.*DETAIL:  It has received WAL up to/,
		'... and the log says why the elected node gave up');
}

#
# A record that the primary has not finished sending is no damage
#

my $primary  = $database->wait_until_whole;
my @standbys = grep { $_ != $primary } $database->ids;
my %from     = map  { $_ => $database->log_size($_) } @standbys;

# The WAL writer flushes whole pages only, so the end of this record stays behind
# unless something else is flushed after it.
$database->wait_for(
	sub {
		$database->ask($primary,
			"SELECT pg_logical_emit_message(false, '', repeat('x', 1500000))"
		);
		return !grep {
			$database->value($_,
				'SELECT pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()')
			  ne 't'
		} @standbys;
	},
	'the standbys to have part of a record');
$database->power_off($primary);
my $next = $database->wait_for_primary;
unlike($database->log_of($next, $from{$next}),
	qr/is damaged/, 'an incomplete last record does not prevent a promotion');

done_testing();
