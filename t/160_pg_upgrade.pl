# The state directory across pg_upgrade, without failover.
#
# If this broke, a cluster would have no leader after PostgreSQL's next major
# version: pg_upgrade leaves pg_leader's state in the old data directory.

use strict;
use warnings;

use File::Path qw(rmtree);
use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new(failover => 0);
$cluster->start_all;

# A term that nobody would come to by chance.
my ($leader, $term) = $cluster->wait_for_leader;
foreach (1 .. 4)
{
	$cluster->session($leader)->query('SELECT pg_leader_step_down()');
	($leader, $term) = $cluster->wait_for_leader(above => $term);
}
$cluster->stop_all;
my %before = map { $_ => $cluster->state_of($_) } $cluster->ids;
my %old    = map { $_ => $cluster->state_directory($_) } $cluster->ids;

#
# Node 0 by pg_upgrade, from this version to itself; the others from a copy of
# it, as standbys are
#

sub configure
{
	my ($servers, $id, $upgraded) = @_;

	$servers->adopt($id, $upgraded);
	$servers->configure($id);
	return;
}

sub upgrade
{
	my ($servers, $first, $name) = @_;

	my $former   = $servers->node($first);
	my $upgraded = PostgreSQL::Test::Cluster->new("$name$first");
	$servers->initdb($upgraded, allows_streaming => 1);
	configure($servers, $first, $upgraded);

	my ($bindir) = run_command([ 'pg_config', '--bindir' ]);
	chdir $upgraded->basedir or die "could not change directory: $!";
	command_ok(
		[
			'pg_upgrade',        '--no-sync',
			'--link',            '-b',
			$bindir,             '-B',
			$bindir,             '-d',
			$former->data_dir,   '-D',
			$upgraded->data_dir, '-s',
			$upgraded->host,     '-p',
			$former->port,       '-P',
			$upgraded->port
		],
		"$name: pg_upgrade, with pg_leader in both configurations");

	$upgraded->backup_fs_cold('cold');
	foreach my $id (grep { $_ != $first } $servers->ids)
	{
		my $rebuilt = PostgreSQL::Test::Cluster->new("$name$id");
		$rebuilt->init_from_backup($upgraded, 'cold');
		configure($servers, $id, $rebuilt);
	}
	return;
}

upgrade($cluster, 0, 'upgraded');
ok(!-e $cluster->state_directory(0), 'it leaves the state directory behind');

#
# The servers are started without their state: nobody leads, and each node says
# what has to be done
#

$cluster->start_all;
foreach my $id ($cluster->ids)
{
	$cluster->wait_for(
		sub { $cluster->status($id)->{standing} eq 'amnesiac' },
		"node $id to have lost its state");
	ok( $cluster->wait_for_log($id, qr/pg_upgrade/),
		"node $id: the log names pg_upgrade");
}
is( $cluster->value(
		0, q{SELECT extversion = pg_leader_version() FROM pg_extension
			 WHERE extname = 'pg_leader'}),
	't',
	'the extension has come along');
$cluster->stop_all;

#
# With the old directories in place, everybody is a member at once
#

foreach my $id ($cluster->ids)
{
	rmtree($cluster->state_directory($id));
	system_or_bail('mv', $old{$id}, $cluster->state_directory($id));
}
$cluster->start_all;
foreach my $id ($cluster->ids)
{
	$cluster->wait_for(sub { defined $cluster->status($id)->{standing} },
		"node $id to have read its state");
	is_now($cluster->status($id)->{standing}, 'member', "node $id: a member");
	cmp_ok_now(
		$cluster->status($id)->{term},
		'>=',
		$before{$id}{term},
		"node $id: knows its term");
}
my (undef, $new_term) = $cluster->wait_for_leader;
cmp_ok($new_term, '>', $before{0}{term}, 'the next leader has a greater one');

$cluster->stop_all;
done_testing();
