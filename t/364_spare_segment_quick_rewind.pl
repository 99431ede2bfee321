# Two savings in a failover: the spare WAL segment, and the rewind without a second replay.
#
# If this broke, a failover would wait for WAL segments to be filled with zeros, or a
# rewind for a needless replay; or, worse, a rewind would skip a replay that it needs, and
# leave a standby with outdated rows.

use strict;
use warnings;

use File::Copy qw(copy);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

use constant SEGMENT_MB => 4;
use constant ROWS       => 5000;

# Pages stay in the buffers, and only the test makes checkpoints and restartpoints.
my $database = PgLeader::Cluster->new(
	wal_segment_mb => SEGMENT_MB,
	conf           => <<'END_OF_CONF');
shared_buffers = 32MB
bgwriter_lru_maxpages = 0
checkpoint_timeout = 1h
max_wal_size = 1GB
autovacuum = off
END_OF_CONF
$database->start_database;
$database->ask_primary(
		'CREATE TABLE counters AS SELECT 0 AS n FROM generate_series(1, '
	  . ROWS
	  . ')');

my $single_user = qr/replaying WAL in single-user mode/;

sub spare_of
{
	my ($id) = @_;
	return $database->node($id)->data_dir
	  . '/pg_wal/pgsql_tmp.pg_leader_spare';
}

sub await_spare
{
	my ($id) = @_;

	$database->wait_for(sub { -e spare_of($id) }, "the spare of node $id");
	return;
}

# Starts a diverged node, checks its rows, and returns what it has logged.
sub rewind
{
	my ($id, $updates, $about) = @_;
	my $from = $database->log_size($id);

	$database->rejoin($id);
	$database->wait_for_log($id, qr/can follow its leader again\n.* took /,
		$from);
	$database->log_ok(
		$id,
		qr/Rewinding its data took/,
		"$about: rewound", $from);
	is( $database->value(
			$id, "SELECT count(*) FROM counters WHERE n = $updates"),
		ROWS,
		'... with every update');
	is($database->value($id, 'SELECT count(*) FROM written'),
		0, '... and without the rows that only it had');
	return $database->log_of($id, $from);
}

#
# A failover late in a segment, when promotion creates the next one too
#

my $former   = $database->wait_until_healthy;
my @standbys = grep { $_ != $former } $database->ids;

# The link keeps the inode's number from being used again.
my %inodes;
foreach my $id (@standbys)
{
	my $link = $database->node($id)->basedir . '/spare';

	await_spare($id);
	link spare_of($id), $link or die "could not create \"$link\": $!";
	$inodes{$id} = (stat $link)[1];
	ok( slurp_file($link) eq "\0" x (SEGMENT_MB << 20),
		"node $id has a spare segment of zeros");
}

$database->ask($former, $_)
  foreach 'CHECKPOINT', 'UPDATE counters SET n = n + 1',
  'SELECT pg_switch_wal()',
  "SELECT pg_logical_emit_message(true, '', repeat('x', "
  . int(0.8 * (SEGMENT_MB << 20)) . '))';
$database->wait_for_standbys($former);
my $primary = $database->wait_for_standbys($database->let_diverge($former));

foreach my $id (@standbys)
{
	my @segments = grep { m{/[0-9A-F]{24}$} }
	  glob $database->node($id)->data_dir . '/pg_wal/*';

	is( scalar(grep { ((stat)[1] // 0) == $inodes{$id} } @segments),
		1,
		($id == $primary ? 'the new primary' : 'its standby')
		  . ' has used its spare');
}
await_spare(grep { $_ != $primary } @standbys);

unlike(rewind($former, 1, 'a former primary'),
	$single_user, '... and no second replay');

#
# Data files that are older than the last checkpoint, as a standby's are
#

$former = $database->wait_until_healthy;
my $node  = $database->node($former);
my @files = (
	'global/pg_control',
	$database->value($former, "SELECT pg_relation_filepath('counters')"));

sub copy_files
{
	my ($from, $to) = @_;

	copy($from->($_), $to->($_))
	  or die "could not copy \"$files[$_]\": $!"
	  foreach 0 .. $#files;
	return;
}
my $in_place = sub { $node->data_dir . "/$files[$_[0]]" };
my $aside    = sub { $node->basedir . "/old_$_[0]" };

$database->ask($former, 'CHECKPOINT');
copy_files($in_place, $aside);
$database->ask($former, $_)
  foreach 'UPDATE counters SET n = n + 1', 'CHECKPOINT';
$database->wait_for_standbys($former);
$database->let_diverge($former);
copy_files($aside, $in_place);

# As after an interrupted replay, whose process ID another process has got.
mkdir $node->data_dir . '/pg_leader.former', 0700
  or die "could not create a directory: $!";
append_to_file($node->data_dir . '/pg_leader.former/postmaster.pid', "-$$\n");

# The replay must not ask for the server's shared memory a second time.  It does not read
# postgresql.auto.conf, so these lines stand for a host that has nothing left.
$node->append_conf('postgresql.conf', <<'END_OF_CONF');
huge_pages = on
shared_buffers = 8000GB
wal_buffers = 2000MB
min_dynamic_shared_memory = 1000TB
END_OF_CONF
$node->append_conf('postgresql.auto.conf', <<'END_OF_CONF');
huge_pages = off
shared_buffers = 32MB
wal_buffers = 1MB
min_dynamic_shared_memory = 0
END_OF_CONF

like(rewind($former, 2, 'a node behind its last checkpoint'),
	$single_user, '... after a second replay');

done_testing();
