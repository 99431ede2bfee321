# https.pl ROUNDS: what do the shipped checks cost with TLS, and what do clients that stall?
#
# One HAProxy with config/haproxy.cfg checks three nodes with the default timings, for ROUNDS times 3 s in each
# case.  The table has the processor time of each node's HTTP worker and of HAProxy, in percent of a core.  In the last
# case, 200 clients stall in their handshakes at the primary and 200 speak plain HTTP, and all are replaced every
# 3 s.  Fails if a check fails, or if there is an election.

use strict;
use warnings;

use IPC::Run;
use List::Util    qw(sum);
use PgLeaderBench qw(report);
use PgLeader::Cluster;
use PgLeader::HAProxy;
use PgLeader::Http;
use PgLeader::Https;
use PostgreSQL::Test::Utils;
use Time::HiRes qw(sleep time);

use constant ROUND_SECONDS => 3;

my ($rounds) = @ARGV;

$ENV{PATH} .= ':/usr/sbin:/sbin';
my $scratch = PostgreSQL::Test::Utils::tempdir_short();
my $https   = PgLeader::Https->new;
$https->issue('ec',     $PgLeader::Https::for_nodes);
$https->issue('rsa',    $PgLeader::Https::for_nodes, key => 'rsa:2048');
$https->issue('client', $PgLeader::Https::for_clients);
append_to_file($https->path('client.pem'),
	join '', map { slurp_file($https->path("client.$_")) } qw(crt key));
my $hello = PgLeader::Https::client_hello();

my $database = PgLeader::Cluster->new(
	steady   => 0,
	settings => { PgLeaderBench::default_timings() },
	conf     => <<"END");
ssl_cert_file = '$scratch/server.crt'
ssl_key_file = '$scratch/server.key'
ssl_ca_file = '@{[ $https->path('root.crt') ]}'
END
my $http = PgLeader::Http->new($database);
$database->start_database;
my $primary = $database->wait_until_healthy;
my $term    = $database->status($primary)->{term};

# Starts HAProxy, which appends its warnings to $$log.
sub start_proxy
{
	my ($mode, $log) = @_;
	local $_ = PgLeader::HAProxy::for_test(slurp_file('config/haproxy.cfg'),
		PostgreSQL::Test::Cluster::get_free_port());

	s{#(.*) /etc/haproxy/ca.crt}{"$1 " . $https->path('root.crt')}e
	  if $mode ne 'off';
	s{#(.*) /etc/haproxy/(client.pem)}{"$1 " . $https->path($2)}e
	  if $mode eq 'verify-ca';
	s{\*:(500\d)}{$scratch/$1}g;
	s/^defaults$/defaults\n    option log-health-checks/m;
	s/ db(\d):5432( verifyhost)?/
		' 127.0.0.1:' . $database->node($1)->port . ($2 ? ' port ' . $http->port($1) . $2 : '')/ge;
	unlink "$scratch/haproxy.cfg";
	append_to_file("$scratch/haproxy.cfg", $_);
	return IPC::Run::start(
		[
			qw(setpriv --pdeathsig KILL haproxy -db -f),
			"$scratch/haproxy.cfg"
		],
		'<',
		'/dev/null',
		'>&', $log);
}

my $format   = '%-28s %8s %8s %8s %14s';
my $failures = 0;
report sprintf $format, '', qw(primary standby HAProxy), 'failed checks';
foreach my $case (
	[ 'plain text',          'off',       'ec' ],
	[ 'P-256',               'on',        'ec' ],
	[ 'RSA 2048',            'on',        'rsa' ],
	[ 'P-256, verify-ca',    'verify-ca', 'ec' ],
	[ 'P-256, with a crowd', 'on',        'ec', 200 ])
{
	my ($name, $mode, $key, $crowd) = @$case;
	my @sockets;

	$https->install($key, $scratch);
	$database->reload($_, http_ssl => $mode) foreach $database->ids;
	my $proxy = start_proxy($mode, \my $log);

	# Only a change of a check's result is logged, so each of the nine has one line at first.
	$proxy->pump until (() = ($log // '') =~ /Health check/g) >= 9;
	my @pids = (
		map({ $http->worker($_) } $primary, $database->others($primary)),
		$proxy->{KIDS}[0]{PID});
	my @before = map { (PgLeaderBench::usage($_))[0] } @pids;
	my $began  = time;

	foreach (1 .. $rounds)
	{
		@sockets = map {
			PgLeader::Https::crowd($http->address($primary), $crowd, @$_)
		  }[ '', "\x16", substr($hello, 0, 50), $hello ],
		  ["GET / HTTP/1.0\r\n\r\n"]
		  if $crowd;
		sleep ROUND_SECONDS;
	}
	my @percents = map {
		100 * ((PgLeaderBench::usage($pids[$_]))[0] - $before[$_]) /
		  (time - $began)
	} 0 .. $#pids;
	$proxy->pump_nb;

	# The arbiter's checks do not reach a node.  Each node has to fail one of the others, by the code 503.
	my @failed = grep {
		my ($backend, $id) =
		  m{Health check for server (candidates|standbys)/db(\d) failed};
		defined $id
		  && (!/code: 503/
			|| ($backend eq 'candidates') == ($id == $primary));
	} split /\n/, $log;
	$proxy->kill_kill;
	$failures += @failed;
	report sprintf $format, $name,
	  map({ sprintf '%.2f', $_ } $percents[0],
		sum(@percents[ 1, 2 ]) / 2,
		$percents[3]),
	  scalar @failed;
	report $_ foreach @failed;
}
my $last_term = $database->status($primary)->{term};
report "term: $term before, $last_term after";

$database->stop_all;
die "the cluster was disturbed\n" if $failures || $term != $last_term;
