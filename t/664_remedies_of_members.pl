# The remedies of "pg_leaderctl check" for critical faults of the membership are carried out.
#
# If this broke, the command that "check" names for a cluster with too few nodes, or with one too
# many, would fail or change nothing.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Process;
use PgLeader::Remedies;
use PostgreSQL::Test::Utils;
use Test::More;

my $cluster = PgLeader::Cluster->new;
my $primary = $cluster->start_database;
my ($one, $other) = $cluster->standbys($primary);
my $all = [ '-d', $cluster->connstr($cluster->ids) ];

sub run_ctl
{
	foreach my $command (@_)
	{
		my (undef, @words) = split ' ', $command;

		is((ctl(@words, @$all))[0], 0, "$command works");
	}
	return;
}

sub own_codes
{
	return
	  map { @$_ }
	  @{ $cluster->ask($primary, 'SELECT code FROM pg_leader_findings') };
}

run_ctl(map { "pg_leaderctl alter $_ --role=replica" } $one, $other);
remedy_ok(
	'one_copy',
	$all,
	qr/--role=voter.*leave.*interrupted/,
	sub {
		run_ctl(grep { /alter/ } @_);
	});

run_ctl('pg_leaderctl min-copies 2',
	"pg_leaderctl alter $other --role=replica");
remedy_ok('too_few_nodes', $all, qr/third node.*--role=voter/, \&run_ctl);

#
# A host is lost, and a new one takes its place.
#
$cluster->wait_until_healthy;
$cluster->stop('immediate', $one);
$cluster->make_server(3, role => 'voter');
$cluster->empty_data(3);
remedy_ok(
	'node_down',
	$all,
	qr/permanently lost/,
	sub {
		my (undef, @words) = split ' ',
		  $_[1] =~ s/FILE/$cluster->join_file($primary)/er;
		is(($cluster->try_set_up(3, @words))[0], 0, "$_[1] works");
	});
is($cluster->value(3, 'SELECT pg_leader_node_id()'),
	$one, '... and the new host has the ID of the lost one');

$cluster->stop('immediate', $primary, $other, 3);

#
# Two voters and a witness.  The leader suspends a voter that is down.
#
$cluster = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
$primary = $cluster->start_database;
($one) = grep { $_ != $primary } $cluster->voters;
$all = [ '-d', $cluster->connstr($cluster->ids) ];

$cluster->stop('immediate', $one);
$cluster->wait_for(
	sub {
		grep { $_ eq 'only_voter' } own_codes();
	},
	'a suspension');
run_ctl('pg_leaderctl min-copies 2');
causes_ok(
	[ 'list', @$all ],
	'node_down',
	qr/takes no writes: commits wait/,
	'commits wait for a voter that is down');
remedy_ok('too_few_voters', $all, qr/min-copies 1/, \&run_ctl, own => 1);
remedy_ok(
	'node_down only_voter one_copy',
	$all,
	qr/\AStart its server/,
	sub { start_as_listed($cluster, $one, $_[0]) },
	also => \&own_codes);

#
# Without a majority, a new cluster is forced, and a node of the former one joins it.
#
$primary = $cluster->wait_until_healthy;
($one) = grep { $_ != $primary } $cluster->voters;
$cluster->stop('immediate', $primary, 2);
remedy_ok(
	'leader_missing',
	[ '-d', $cluster->connstr($one) ],
	qr/pg_leaderctl recover/,
	sub {
		my (undef, @words) = split ' ', $_[1];
		is(($cluster->try_set_up($one, @words, '--yes'))[0], 0,
			"$_[1] works");
	});
$cluster->start(2);
remedy_ok(
	'cluster_given_up',
	[ '-d', $cluster->connstr(2) ],
	qr/pg_leaderctl setup/,
	sub {
		my (undef, @words) = split ' ',
		  $_[0] =~ s/FILE/$cluster->join_file($one)/er;
		like(
			($cluster->try_set_up(2, 'setup'))[2],
			qr/has been given up.*--secret-file=FILE/s,
			'without a join file, setup leads there too');
		is(($cluster->try_set_up(2, @words, '--role=witness'))[0],
			0, "$_[0] works");
	});
$cluster->stop('immediate', $one, 2);

#
# Servers that only elect a leader, and a copy of one.  They have a fixed list, as a stored
# membership would make the copy a node of another cluster.
#
my ($original, $copy) = map {
	PgLeader::Cluster->new(
		failover      => 0,
		fixed_list    => 1,
		settings      => { cluster_name => 'twins' },
		node_settings => { map { $_ => { priority => 0 } } 1, 2 })
} 1, 2;
$original->separate_databases;
$original->start_all;
$original->wait_for_leader;
$all = [ '-d', $original->connstr($original->ids) ];
remedy_ok(
	'no_successor', $all,
	qr/ALTER SYSTEM/,
	sub { $original->ask(1, $_) foreach @_ });

my @servers = ((map { $original->node($_) } $original->ids), $copy->node(0));
$all = [
	'-d', 'postgres',
	'-h', join(',', map { $_->host } @servers),
	'-p', join(',', map { $_->port } @servers)
];

# Debian's tools name a server like this, and leave no pg_ctl in the path.
sub name_server
{
	my ($name) = @_;

	$original->stop('fast', 2);
	$original->node(2)
	  ->append_conf('postgresql.conf', "cluster_name = '$name'");
	system_or_bail(
		qw(pg_ctl start -D),
		$original->node(2)->data_dir,
		'-l', $original->node(2)->logfile);
	$original->note_whether_running(2);
	return;
}

$copy->start(0);
name_server('15/main');
ok( PgLeader::Process::poll(
		sub {
			(ctl('check', @$all))[1] =~
			  /Stop one of them with "sudo systemctl stop --job-mode=ignore-requirements postgresql\@15-main"/;
		}),
	'on Debian, a remedy stops a server through systemd');
name_server('');
remedy_ok(
	'node_id_shared several_primaries',
	$all,
	qr/Stop one of them/,
	sub {
		system_or_bail(
			map { $_ eq 'DATADIR' ? $copy->node(0)->data_dir : $_ } split ' ',
			$_[0]);
		$copy->note_whether_running(0);
	});

done_testing();
