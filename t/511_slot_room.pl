# A standby gives up its copy of a replication slot before that fills its disk.
#
# If this broke, a forgotten slot would stop all nodes together, or its consumer would
# miss changes after a failover, without an error.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Files;
use PgLeader::Slots;
use PostgreSQL::Test::Utils;
use Test::More;

BEGIN { allow_mounts() }

my $database = PgLeader::Cluster->new(
	wal_segment_mb => 1,
	settings       => { member_wal_keep_size => 0 },
	conf           => "wal_level = logical\nautovacuum = off\n"
	  . "wal_keep_size = 0\nmin_wal_size = 2MB\nmax_wal_size = 6MB\n");
my $primary = $database->start_database;
my ($standby, $other) = $database->standbys($primary);
my $rows = 0;

# Each node removes the WAL that it does not need.  Only the slot "read" has a consumer.
sub write_segments
{
	my ($count) = @_;

	foreach (1 .. $count)
	{
		$database->ask($primary, $_)
		  foreach 'INSERT INTO written VALUES (' . ++$rows . ')',
		  'SELECT pg_switch_wal()';
	}
	my $position = $database->value($primary,
		q{SELECT end_lsn FROM pg_replication_slot_advance('read', pg_current_wal_flush_lsn())}
	);
	$database->ask($primary, 'CHECKPOINT');
	$database->wait_for_standbys($primary);
	$database->wait_for_sql($standby,
		"SELECT restart_lsn = '$position' FROM pg_replication_slots WHERE slot_name = 'read'"
	);
	$database->ask($_, 'CHECKPOINT') foreach $standby, $other;
	return;
}

sub states
{
	return slots($database, $_[0], 'slot_name, restart_lsn IS NULL');
}

$database->ask($primary,
	q{SELECT pg_create_physical_replication_slot('read', true)});
write_segments(1);

# On a disk of 20 MB, the standby has to leave max_wal_size and 2 MB free.
my $disk = PostgreSQL::Test::Utils::tempdir();
my $wal  = $database->node($standby)->data_dir . '/pg_wal';
$database->stop('fast', $standby);
system_or_bail(qw(mount -t tmpfs -o), 'size=20m,mode=700', 'none', $disk);
system_or_bail('mv', $wal, $disk);
symlink "$disk/pg_wal", $wal or die "could not create a link: $!";
$database->rejoin($standby);

sub free_megabytes
{
	my ($blocks, $size) = split ' ', `stat -f -c '%a %S' '$disk'`;
	return $blocks * $size / 1024 / 1024;
}

sub write_until_given_up
{
	my ($about) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	write_segments(2)
	  while free_megabytes() >= 6 && states($standby) !~ /forgotten:t/;
	$database->note_ok(
		$standby,
		qr/slot "forgotten" would not survive .*: the copy was given up .* on the primary/,
		$about);
	return;
}

$database->ask($primary,
	q{SELECT pg_create_logical_replication_slot('forgotten', 'test_decoding')}
);
wait_for_copies($database, $primary);
my $first = $rows + 1;
write_until_given_up('a standby gives up its copy, and says so');

write_segments(3) foreach 1 .. 4;
is( states($standby),
	'forgotten:t read:f',
	'... only that one, and later lists do not bring it back');
is(states($_), 'forgotten:f read:f', "... while node $_ keeps the slot")
  foreach $primary, $other;
unlike_now(
	$database->log_of($standby),
	qr/No space left on device/,
	'... and its disk never fills');

is( consume($database, $primary, 'forgotten'),
	join(' ', $first .. $rows),
	'the consumer returns, and gets every row');
$database->wait_for(
	sub {
		write_segments(0);
		consume($database, $primary, 'forgotten');
		return states($standby) eq 'forgotten:f read:f';
	},
	'the copy to be valid');
$database->note_ok($standby, qr/^(?!.*slot)/, '... and the copy comes back');

write_until_given_up('the slot is forgotten again');

# The other standby would be preferred, so it has to miss a commit.
$database->stop('fast', $other);
$database->commit_row;
$database->power_off($primary);
$database->start($other);
$database->wait_for(sub { $database->takes_writes($standby) },
	'the standby to take over');
like(
	(   $database->error(
			$standby,
			q{SELECT pg_logical_slot_get_changes('forgotten', NULL, NULL)})
	)[0],
	qr/can no longer (?:get changes from|access) replication slot/,
	'after a promotion of that standby, the consumer gets an error');
is( states($standby),
	'forgotten:t read:f',
	'... and cannot take the slot for one that it has yet to create');

$database->stop_all('immediate');
system_or_bail('umount', '--lazy', $disk);

done_testing();
