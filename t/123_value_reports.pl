# Reports of keyed values go only to nodes that read them, and unknown keys do no harm.
#
# If this broke, the nodes would drop each other's datagrams during an upgrade.  The test takes the
# port of a stopped member, first as a node of version 0.5, and then as one of a later version.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Datagram;
use PgLeader::Peer;
use PostgreSQL::Test::Utils;
use Test::More;

use constant {
	EARLIER        => 41,
	LATER          => 42,
	CLEAR_PASSWORD => 1,
	NEVER          => "\2",
};

my $database  = PgLeader::Cluster->new(roles => [qw(voter voter witness)]);
my $primary   = $database->start_database;
my ($absent)  = grep { $_ != $primary } $database->voters;
my ($witness) = $database->witnesses;
my $secret =
  slurp_file($database->node_directory($witness) . '/secret') =~ s/\s+\z//r;

$database->stop('fast', $absent);
my $peer = PgLeader::Peer->new(
	cluster => $database,
	id      => $absent,
	to      => $witness,
	secret  => $secret);

# Returns when the node has answered a probe, and so has handled all that was sent before it.
sub probe
{
	my ($session, %fields) = @_;
	my $nonce = 1 + int rand 1e9;

	$peer->receive(
		sub {
			$_[0]{type} == PgLeader::Datagram::PROBE_REPLY
			  && $_[0]{nonce} == $nonce;
		},
		'the reply to a probe',
		sub {
			$peer->send($peer->message($session, nonce => $nonce, %fields));
		});
}

sub drops
{
	my $counters = $database->counters($witness);
	return {
		map  { $_ => $counters->{$_} }
		grep { /^dropped_/ } keys %$counters
	};
}

$peer->open_session(EARLIER);
my %reply = probe(EARLIER);
ok($reply{reads_reports}, 'a node announces that it reads reports');
probe(EARLIER) foreach 1 .. 3;
is(scalar $peer->reports(EARLIER),
	0, 'a node that does not announce that is sent none, and so drops none');

$peer->open_session(LATER);
my $report = $database->wait_for(
	sub {
		probe(LATER, reads_reports => 1);
		return ($peer->reports(LATER))[0];
	},
	'a report');
is_deeply(
	$report->{values},
	{ CLEAR_PASSWORD, NEVER },
	'one that announces it learns that the other never asks in clear');

my $before   = drops();
my $datagram = $peer->report(
	LATER,
	999 => 'of a later version',
	CLEAR_PASSWORD, NEVER);
$peer->send($datagram) foreach 1 .. 2;
probe(LATER, reads_reports => 1);
$before->{dropped_replay}++;
is_deeply_now(drops(), $before,
	'a report with an unknown key is taken, but not a second time');

$peer->close;
$database->start($absent);
$database->commit_row;
$database->value_is(
	$absent, 'SELECT count(*) FROM written',
	1,       'the cluster goes on working');

$database->stop_all('immediate');

done_testing();
