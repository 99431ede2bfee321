# Where a standby finds the missing WAL of a replication slot, and what it reports if no source has it.
#
# Copies that are made late, as pg_leader.failover_slots is turned on: the standbys have
# removed the slot's WAL, and the other sources may have lost it too.

use strict;
use warnings;

use File::Copy qw(copy);
use PgLeader::Cluster;
use PgLeader::Http;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	settings       => { failover_slots => 'off', member_wal_keep_size => 0 },
	conf           => "wal_keep_size = 0\nautovacuum = off\n");
my $http    = PgLeader::Http->new($database);
my $primary = $database->start_database;
my ($one, $other) = grep { $_ != $primary } $database->ids;
my $archive = PostgreSQL::Test::Utils::tempdir();

sub wait_for_note
{
	my ($id, $pattern, $about) = @_;

	$database->wait_for(
		sub {
			my $status = $database->try_status($id) // return 0;
			return $status->{server_state} eq 'streaming'
			  && ($status->{note} // '') =~ $pattern;
		},
		"the note of node $id to match $pattern");
	pass($about);
	return;
}

my $oldest = $database->ask_primary(
	"SELECT pg_walfile_name(lsn + 1) FROM pg_create_physical_replication_slot('late', true)"
)->[0][0];
$database->wait_for(
	sub {
		$database->ask_primary($_)
		  foreach 'INSERT INTO written VALUES (1)', 'SELECT pg_switch_wal()',
		  'CHECKPOINT';
		$database->wait_for_standbys($primary);
		$database->ask($_, 'CHECKPOINT') foreach $one, $other;
		return !grep { -e $database->wal_file($_, $oldest) } $one, $other;
	},
	"the standbys to remove $oldest");

# Nobody has the oldest segment.
my $segment = slurp_file($database->wal_file($primary, $oldest));
unlink $database->wal_file($primary, $oldest)
  or die "could not remove $oldest: $!";
$database->reload($_, failover_slots => 'on') foreach $database->ids;
wait_for_note(
	$one,
	qr/lacks WAL for replication slot "late": no other node supplies segment $oldest \(.*node $primary: removed/,
	'a standby says that nobody has the WAL');
my $public_note = $database->wait_for(
	sub {
		my $note = $http->json($one, '/patroni')->{pg_leader}{note};
		return $note =~ /lacks WAL for replication slot "late"/
		  ? $note
		  : undef;
	},
	'the note by HTTP');
unlike($public_note, qr/removed/,
	'HTTP does not quote the errors of its connections');

$database->reload_with($one, 'max_slot_wal_keep_size = 0');
wait_for_note(
	$one,
	qr/"late": the slot is further behind than max_slot_wal_keep_size/,
	'it does not fetch beyond max_slot_wal_keep_size');

# The archive has another file under that name, and then the right one.
copy($database->wal_file($primary, $database->current_segment),
	"$archive/$oldest")
  or die "could not copy a segment: $!";
$database->reload_with($one,
	"max_slot_wal_keep_size = -1\nrestore_command = 'cp $archive/%f %p'");
wait_for_note(
	$one,
	qr/archive: the file is not that segment/,
	'it checks what it gets');
ok(!-e $database->wal_file($one, $oldest), 'and does not keep a wrong file');

append_to_file("$archive/right", $segment);
rename "$archive/right", "$archive/$oldest" or die "could not rename: $!";
$database->reload($one);
wait_for_note(
	$one,
	qr/has to be restarted before it can send the WAL .* slot "late"/,
	'it asks for a restart, as it had removed that WAL itself');
ok(slurp_file($database->wal_file($one, $oldest)) eq $segment,
	'the segment has come from the archive');

# Only the restart lets it be a source for the other standby.
$database->stop('fast', $one);
$database->rejoin($one);
wait_for_note($one, qr/^(?!.*slot)/, 'the restart ends the note');
$database->reload($other);
wait_for_note(
	$other,
	qr/has to be restarted/,
	'a standby fetches from another standby');

$database->ask_primary(
	"SELECT pg_replication_slot_advance('late', pg_current_wal_lsn())");
wait_for_note($other, qr/^(?!.*slot)/,
	'the note also ends when the consumer has moved on');

done_testing();
