# pg_leaderctl is given a server that is not of the cluster.  If this broke, one mistyped
# port would have a command act on another cluster, or on both.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::INET;
use PgLeader::Cluster;
use PgLeader::Ctl;
use PostgreSQL::Test::Utils;
use Test::More;

my @clusters = map { PgLeader::Cluster->new } 1, 2;
$_->start_database foreach @clusters;

sub leaderships
{
	return map {
		$_->value($_->wait_for_primary,
			'SELECT (pg_leader_node_id(), pg_leader_term())')
	} @clusters;
}

sub options_for
{
	my @servers = @_;

	return (
		'-d' => 'postgres',
		'-t' => $PostgreSQL::Test::Utils::timeout_default,
		'-h' => join(',', map { $_->host } @servers),
		'-p' => join(',', map { $_->port } @servers));
}

my @own     = map { $clusters[0]->node($_) } $clusters[0]->ids;
my $foreign = $clusters[1]->node($clusters[1]->wait_until_healthy);
my $primary = $own[ $clusters[0]->wait_until_healthy ];

# --- The primary of another cluster.  New clusters are alike in its node ID and its term.

my @before = leaderships();
note "the primaries and their terms: @before";
foreach my $case (
	[
		'switchover --zone=b --timeout=0.1',
		'more than one server accepts writes'
	],
	[ 'restart --dry-run', 'do not belong to one cluster' ],
	[ 'switchover',        'more than one server accepts writes' ])
{
	my ($command, $message) = @$case;

	like(
		join(' ', ctl(options_for(@own, $foreign), split ' ', $command)),
		qr/\A1 .*$message/s,
		"$command refuses two primaries");
}
is_deeply([ leaderships() ], \@before, 'neither cluster has changed');

like(
	join(' ', ctl(options_for(@own, $primary), qw(switchover --dry-run))),
	qr/\A0 node \d can take over/,
	'a primary that is named twice counts once');

# --- A port that accepts connections, and never answers

my $silent = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 16)
  or die "could not listen: $!";
like(
	(ctl(qw(check -t 0.1 -h 127.0.0.1 -p), $silent->sockport))[1],
	qr/allow more time with --node-timeout/,
	'check names the remedy for a time limit');

done_testing();
