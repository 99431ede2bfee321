# If this broke, a rewind from a node with data checksums would leave a node without
# them unable to read its pages.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

my @nodes = set_up_cluster([qw(voter voter voter)], '--set=wal_log_hints=on');

sub stop
{
	system_or_bail(qw(pg_ctl stop -s -m fast -D), $_->data_dir) foreach @_;
	return;
}

# No node has checksums when the table is written.
stop(reverse @nodes);
system_or_bail(qw(pg_checksums --disable --no-sync -D), $_->data_dir)
  foreach @nodes;
start_server($_) foreach @nodes;
my $former = primary_among(@nodes);
my @others = grep { $_ != $former } @nodes;
$former->safe_psql('postgres',
	'CREATE TABLE account AS SELECT generate_series(1, 1000); VACUUM FREEZE account; CHECKPOINT'
);
wait_until($_, 'SELECT count(*) = 1000 FROM account') foreach @others;

# The standbys get them, and the primary fails before its turn, with WAL of its own.
stop(@others);
$former->safe_psql('postgres', 'CHECKPOINT');
crash_server($former);
system_or_bail(qw(pg_checksums --enable --no-sync -D), $_->data_dir)
  foreach @others;
start_server($_) foreach @others;
primary_among(@others)->safe_psql('postgres', 'CREATE TABLE later ()');

start_server($former, '-W');
wait_until($former, 'SELECT count(*) = 0 FROM later');
is($former->safe_psql('postgres', 'SELECT count(*) FROM account'),
	1000, 'the former primary reads all rows');
like(
	server_log($former),
	qr/cannot be rewound\n.*differs from this server in the use of data checksums/,
	'... and says why it was cloned');

done_testing();
