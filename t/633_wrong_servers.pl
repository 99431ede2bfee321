# pg_leaderctl is given a server that is not of the cluster.
#
# If this broke, one mistyped port would have a command act on another cluster, or on both.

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
		'-h' => join(',', map { $_->host } @servers),
		'-p' => join(',', map { $_->port } @servers));
}

my @own      = map { $clusters[0]->node($_) } $clusters[0]->ids;
my $foreign  = $clusters[1]->node($clusters[1]->wait_until_healthy);
my $primary  = $own[ $clusters[0]->wait_until_healthy ];
my @standbys = grep { $_ != $primary } @own;

# --- The primary of another cluster.  New clusters are alike in its node ID and its term.

my @before = leaderships();
note "the primaries and their terms: @before";
foreach my $case (
	[
		'switchover --zone=b --timeout=3600',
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
foreach my $command ('switchover', 'switchover --zone=b')
{
	like(
		join(
			' ',
			ctl(options_for(@standbys, $foreign),
				split(' ', $command),
				'--timeout=1')),
		qr/\A1 .*do not belong to one cluster/s,
		"$command refuses that primary in place of the right one");
}
foreach my $command ('step-down', 'transfer 1', 'remove 2', 'pause')
{
	foreach my $servers ([ $foreign, $primary ], [ $foreign, @standbys ])
	{
		like(
			join(' ',
				ctl(options_for(@$servers), '--json', split ' ', $command)),
			qr/\A1 \{"done":false.*do not belong to one cluster","changed":false\}/,
			"$command refuses that primary among ${\ scalar @$servers} servers"
		);
	}
}

# The delay is longer than the grace that a command gives to the remaining servers.
$primary->safe_psql('postgres', <<'END');
ALTER FUNCTION pg_leader_fencing_token RENAME TO real_token;
CREATE FUNCTION pg_leader_fencing_token() RETURNS bigint LANGUAGE sql
	AS 'SELECT public.real_token() FROM pg_sleep(0.5)';
END
like(
	join(' ', ctl(options_for($foreign, $primary), 'step-down')),
	qr/\A1 .*do not belong to one cluster/s,
	'the leader that answers first is not taken for the right one');
$primary->safe_psql('postgres', <<'END');
DROP FUNCTION pg_leader_fencing_token;
ALTER FUNCTION real_token RENAME TO pg_leader_fencing_token;
END
is_deeply([ leaderships() ], \@before, 'neither cluster has changed');

like(
	join(' ', ctl(options_for(@own, $primary), qw(switchover --dry-run))),
	qr/\A0 node \d can take over/,
	'a primary that is named twice counts once');
like(
	join(' ',
		ctl(options_for(@standbys, $standbys[0]), qw(switchover --dry-run))),
	qr/\A0 node \d can take over/,
	'... and so does a standby: the missing node is added');

# --- The same, if it fails to answer at first, and then seems to be ahead

$foreign->safe_psql('postgres', <<'END');
CREATE SEQUENCE questions MINVALUE 0;
CREATE FUNCTION late_answer() RETURNS bigint LANGUAGE sql
	AS $$ SELECT 1000 + 0 / nextval('public.questions') $$;
CREATE OR REPLACE FUNCTION pg_leader_fencing_token() RETURNS bigint LANGUAGE sql
	AS 'SELECT public.late_answer()';
ALTER FUNCTION pg_leader_fetch_config RENAME TO real_config;
CREATE FUNCTION pg_leader_fetch_config(OUT version bigint, OUT node_version bigint, OUT refusal text)
	LANGUAGE sql AS 'SELECT public.late_answer(), 0, NULL';
END

sub with_late_server
{
	my @arguments = @_;

	$foreign->safe_psql('postgres', 'ALTER SEQUENCE questions RESTART');
	return join ' ', ctl(options_for($foreign, @own), @arguments);
}

like(
	with_late_server(qw(config set work_mem=5MB)),
	qr/\A0 .*belongs to another cluster/s,
	'config keeps to the cluster with which it began');
like(
	with_late_server(qw(switchover 1)),
	qr/\A0 node 1 is the primary/,
	'... and so does switchover');
is((leaderships())[1], $before[1], 'the other cluster has not changed');
$foreign->safe_psql('postgres', <<'END');
CREATE OR REPLACE FUNCTION late_answer() RETURNS bigint LANGUAGE sql AS 'SELECT NULL::bigint';
END

# --- A cluster without a leader, as after a force.  Its node has the ID of the right leader.

my $leader   = $clusters[0]->wait_until_healthy;
my $survivor = $clusters[1]->node($leader);
$survivor->poll_query_until('postgres', 'SELECT late_answer() IS NULL')
  or die 'the other cluster does not answer';
$survivor->stop;
$clusters[1]->node($_)->stop('immediate')
  foreach grep { $_ != $leader } $clusters[1]->ids;
$survivor->start;
$survivor->poll_query_until('postgres',
	q{SELECT bool_or(cluster_id <> '0') FROM pg_leader_get_servers()})
  or die 'the survivor does not know its cluster';

foreach my $command (qw(resume step-down switchover))
{
	like(
		join(' ', ctl(options_for($own[$leader], $survivor), $command)),
		qr/\A1 .*do not belong to one cluster/s,
		"$command does not assume that the cluster with a leader is meant");
}
my ($standby) = grep { $_ != $leader } $clusters[0]->ids;
like(
	join(' ', ctl(options_for(@own, $survivor), 'pause')),
	qr/\A0 the cluster is paused/,
	'... unless several of its nodes are named');

$clusters[0]->stop('fast', $leader);
$own[$standby]
  ->poll_query_until('postgres', 'SELECT pg_leader_leader_id() IS NULL')
  or die 'the paused cluster still has a leader';
like(
	join(' ', ctl(options_for($own[$standby], $survivor), 'resume')),
	qr/\A1 .*do not belong to one cluster/s,
	'resume refuses two clusters without a leader');

# --- A port that accepts connections, and never answers

my $silent = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 16)
  or die "could not listen: $!";
like(
	(ctl(qw(check -t 0.1 -h 127.0.0.1 -p), $silent->sockport))[1],
	qr/allow more time with --node-timeout/,
	'check names the remedy for a time limit');

done_testing();
