# The election of a standby whose WAL is damaged.
#
# If this broke, one damaged byte on a standby would cost the whole cluster every
# commit after it.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Files;
use PgLeader::Process;
use Test::More;

my $database = PgLeader::Cluster->new(conf => 'autovacuum = off');
$database->start_database;

# Hint bits would add page images to the end of WAL.
$database->ask_primary('VACUUM FREEZE');

sub wait_until
{
	my ($id, $condition) = @_;

	$database->wait_for(
		sub { $database->value($id, "SELECT $condition") eq 't' },
		"$condition on node $id");
	return;
}

# The size of a record, where in it the damage is, and what.  A greater length makes
# a record near the end of WAL look incomplete.
my %damage = (
	'a changed byte'   => [ 40000, 10000, '?' ],
	'a zeroed page'    => [ 40000, 10000, "\0" x 16384 ],
	'a greater length' => [ 10,    0,     pack 'L', 70000 ]);

my $row = 0;
foreach my $kind (sort keys %damage)
{
	my $primary = $database->wait_until_healthy;
	my $victim  = ($primary + 1) % 3;
	my $other   = ($primary + 2) % 3;
	my $from    = $database->log_size($victim);

	# A priority would only make the victim likely to win.  But it votes for no node
	# that lacks some of its WAL, so the other standby receives no more.
	my $receiver =
	  $database->value($other, 'SELECT pid FROM pg_stat_wal_receiver');
	PgLeader::Process::suspend($receiver);
	$database->ask($primary,
		'SELECT pg_terminate_backend(pid, 180000) FROM pg_stat_replication'
		  . " WHERE application_name = 'pg_leader_$other'");

	$database->ask($victim, 'SELECT pg_wal_replay_pause()');
	wait_until($victim, "pg_get_wal_replay_pause_state() = 'paused'");

	# Further ahead than recovery prefetches.
	$database->ask_primary(
		"SELECT pg_logical_emit_message(false, '', repeat('x', 1000)) FROM generate_series(1, 2000)"
	);
	my ($size, $place, $bytes) = @{ $damage{$kind} };
	$database->ask_primary('SELECT pg_switch_wal()');
	my ($segment, $offset) = @{
		$database->ask_primary(
			"SELECT *, pg_logical_emit_message(true, '', repeat('x', $size))"
			  . ' FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())'
		)->[0]
	};
	$database->ask_primary('INSERT INTO written VALUES (' . ++$row . ')');
	my $end = $database->value($primary, 'SELECT pg_current_wal_flush_lsn()');
	wait_until($victim, "pg_last_wal_receive_lsn() >= '$end'");

	overwrite($database->node($victim)->data_dir . "/pg_wal/$segment",
		$offset + $place, $bytes);

	# It is elected before it replays, which a switchover would not allow.
	my %titles = $database->processes($victim);
	my ($startup) = grep { $titles{$_} =~ /: startup/ } keys %titles;
	PgLeader::Process::suspend($startup);
	$database->stop('fast', $primary);
	$database->wait_for_log($victim, qr/to "draining"/, $from);
	$database->wait_for_heartbeats($victim, 3);
	kill 'CONT', $startup;
	$database->wait_for_log($victim,
		qr/is not promoted because|selected new timeline/, $from);
	unlike_now(
		$database->log_of($victim, $from),
		qr/selected new timeline/,
		"$kind: the elected node is not promoted") or last;

	# A damaged length must not pass for part of a record, and so clear the mark.
	$database->wait_for_log($victim,
		qr/is not promoted because.*Its data has passed the check/s, $from);
	my (undef, $position) = split ' ', $database->wait_for(
		sub {
			eval { $database->value($victim, 'SHOW pg_leader.wal_position') }
		},
		'the restarted node to answer');
	cmp_ok(
		hex $position,
		'<',
		hex($end =~ s{.*/}{}r),
		"$kind: the restarted node does not claim the damaged WAL");
	kill 'CONT', $receiver;
	$database->start($primary);
	$database->wait_until_healthy;

	is($database->value($_, 'SELECT count(*) FROM written'),
		$row, "$kind: node $_ has every acknowledged row")
	  foreach $database->ids;
	$database->log_ok(
		$victim,
		qr/node $victim is not promoted because its WAL is damaged\n.*DETAIL:  It has received WAL up to/,
		'... and the log says why the elected node gave up',
		$from);
}

done_testing();
