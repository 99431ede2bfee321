# proxy.pl ROUNDS: how much longer does an application wait through HAProxy than the servers take no writes?
#
# Three nodes with the default timeouts run on hosts of their own (PgLeader::Hosts).  An application writes
# through config/haproxy.cfg, and three clients each try one server directly (PgLeaderOutage).  Each round has
# a crash, a switchover, and the loss of a host, which falls silent as it would behind a router.  Each fault
# meets each kind of t/programs/application.c in turn, and the slowest of its workers counts.
#
# Fails if an acknowledged row is lost.

use strict;
use warnings;

# PgLeader::Hosts runs this program again, without its arguments.
BEGIN { $ENV{PROXY_ROUNDS} //= $ARGV[0]; }

use PgLeader::Hosts;

use IPC::Run;
use List::Util    qw(max min pairkeys);
use PgLeaderBench qw(median report run_or_die);
use PgLeader::Cluster;
use PgLeader::HAProxy;
use PgLeaderOutage;
use PostgreSQL::Test::Utils;

$ENV{PATH} .= ':/usr/sbin:/sbin';
if (!grep { -x "$_/haproxy" } split /:/, $ENV{PATH})
{
	report 'Nothing is measured, as haproxy is not installed.';
	exit;
}

my $database = PgLeader::Cluster->new(
	steady   => 0,
	settings =>
	  { PgLeaderBench::default_timings(), http_address => '*:8008' },
	conf => "listen_addresses = '*'\nlog_statement = none\n");
my $hosts = PgLeader::Hosts->new($database);
$hosts->enter;
$hosts->introduce($database);
$database->start_database;

# The clients leave the processors to the failover.
$database->ask_primary(
	'ALTER TABLE written ADD pause text DEFAULT pg_sleep(0.01)');

# This host never asks for the Ethernet addresses, so nothing tells it of a host's loss.
foreach my $id ($database->ids)
{
	my ($ethernet) = `ip -n host$id link show eth0` =~ m{link/ether (\S+)};

	run_or_die(qw(ip neighbour replace),
		"10.9.0.1$id", 'lladdr', $ethernet, qw(nud permanent dev bridge0));
}

my $file = PostgreSQL::Test::Utils::tempdir() . '/haproxy.cfg';
append_to_file($file,
	PgLeader::HAProxy::for_test(slurp_file('config/haproxy.cfg')) =~
	  s/db(\d):5432/"10.9.0.1$1:" . $database->node($1)->port/ger);
my $proxy =
  IPC::Run::start([ qw(setpriv --pdeathsig KILL haproxy -db -f), $file ],
	'<', '/dev/null', '>&', '/dev/null');

my @connections = map { "dbname=postgres $_" } 'host=127.0.0.1 port=5000',
  map { "host=10.9.0.1$_ port=" . $database->node($_)->port } $database->ids;

# Each has what causes it, and what brings the former primary back.
my @faults = (
	crash => [
		sub { $database->kill_postmaster(@_) },
		sub {
			$database->wait_for_end(@_);
			$database->start_without_waiting(@_);
		}
	],
	switchover  => [ sub { $database->switch_away_from(@_) }, sub { } ],
	'lost host' => [
		sub { $hosts->unplug(@_); $database->power_off(@_); },
		sub {
			$hosts->plug_in_again(@_);
			$database->start_without_waiting(@_);
		}
	]);
my %faults = @faults;
my @kinds  = (
	session => 'keeps a connection',
	request => 'connects for each request',
	pool    => 'uses a pool');
my %kinds = @kinds;
my %ms;    # lists, by fault, kind and column

sub measure
{
	my ($name,  $kind) = @_;
	my ($cause, $undo) = @{ $faults{$name} };
	my $primary = $database->wait_until_healthy;
	my ($servers, $proxied, $lost) =
	  PgLeaderOutage::measure_proxy($database, $primary,
		sub { $cause->($primary) },
		$kind, @connections);

	report sprintf '%-10s  %-7s  servers %5.0f ms, through HAProxy %5.0f ms',
	  $name, $kind, $servers, $proxied;
	die "$lost acknowledged rows are lost\n" if $lost > 0;
	push @{ $ms{$name}{$kind}[0] }, $servers;
	push @{ $ms{$name}{$kind}[1] }, $proxied;
	push @{ $ms{$name}{$kind}[2] }, $proxied - $servers;
	$undo->($primary);
	return;
}

foreach my $round (1 .. $ENV{PROXY_ROUNDS})
{
	foreach my $name (pairkeys @faults)
	{
		measure($name, $_) foreach pairkeys @kinds;
	}
}

report '';
report
  "The longest pause between two commits: medians of $ENV{PROXY_ROUNDS}.";
report '';
report
  '| fault | client | servers, ms | through HAProxy, ms | difference, ms |';
report '|---|---|---|---|---|';
foreach my $name (pairkeys @faults)
{
	foreach my $kind (pairkeys @kinds)
	{
		report "| $name | $kinds{$kind} | ", join(
			' | ',
			map {
				sprintf '%.0f (%.0f to %.0f)', median(@$_), min(@$_),
				  max(@$_)
			} @{ $ms{$name}{$kind} }),
		  ' |';
	}
}

report '';
report 'The slowest kind of client:';
report '';
report '| ', join(' | ', pairkeys @faults), ' |';
report '|---|---|---|';
report '| ', join(
	' | ',
	map {
		sprintf '%.2f s',
		  max(map { median(@{ $_->[1] }) } values %{ $ms{$_} }) / 1000
	} pairkeys @faults),
  ' |';

$proxy->kill_kill;
$database->wait_until_healthy;
$database->stop_all;
