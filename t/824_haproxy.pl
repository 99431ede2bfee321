# HAProxy routes writes and reads by the HTTP endpoint, through failovers and partitions.
#
# If this broke, HAProxy would not lead writes to the primary and reads to the standbys
# after a fault, with the shipped configuration or with one that was written for Patroni;
# or two nodes would answer 200 to /primary at once.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IPC::Run;
use PgLeader::Cluster;
use PgLeader::HAProxy;
use PgLeader::Hosts;
use PgLeader::Poller;
use PgLeader::Runbook;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

$ENV{PATH} .= ':/usr/sbin:/sbin';
plan
  skip_all => 'haproxy is not installed'
  unless grep { -x "$_/haproxy" } split /:/,
  $ENV{PATH};

my $database = PgLeader::Cluster->new(
	settings => { http_address => '*:8008' },
	conf     => "listen_addresses = '*'\n");
my $hosts = PgLeader::Hosts->new($database);
$hosts->enter;
$hosts->introduce($database);
my @endpoints = map { "10.9.0.1$_:8008" } $database->ids;
my $poller    = PgLeader::Poller->start('/primary', @endpoints);
$database->start_database;

# Writers need not take all the processor.
$database->ask_primary(
	'ALTER TABLE written ADD pause text DEFAULT pg_sleep(0.02)');

#
# Two proxies.  The manual's command installs the shipped file.
#
my $scratch = PostgreSQL::Test::Utils::tempdir();
append_to_file(
	"$scratch/hosts", join '',
	"127.0.0.1 localhost\n",
	map { "10.9.0.1$_ db$_\n" } $database->ids);
system_or_bail('mount', '--bind', "$scratch/hosts", '/etc/hosts');
my ($install) = PgLeader::Runbook::blocks('clients.md', 'HAProxy');
$install = $install->{text} =~ s/^sudo //mgr;
$install =~ s{/usr/share/pg_leader}{$FindBin::RealBin/..};
$install =~ s{/etc/haproxy}{$scratch}g;
ok(run_log([ 'bash', '-ec', $install ]), "the manual's commands work");

is( join(' ',
		grep  { slurp_file($_) =~ /^ +bind (?!127\.0\.0\.1:)/m }
		  map { glob "$FindBin::RealBin/../$_" }
		  qw(config/*.cfg docs/*/*.md)),
	'',
	"no proxy for an application's host lets other hosts in");

my $for_patroni = PgLeader::Runbook::example('variants.md', 'haproxy');
my %proxies     = (
	shipped => {
		port => 5000,
		text =>
		  PgLeader::HAProxy::for_test(slurp_file("$scratch/haproxy.cfg")) =~
		  s/lag=256MB/lag=1MB/r
	},

	# Its checks are more frequent here, to save a minute.
	Patroni => {
		port => 6000,
		text => $for_patroni =~ s/:500/:600/gr =~
		  s/inter 3s/inter 1s fastinter 200ms downinter 200ms/gr
	});

sub conninfo
{
	return "host=127.0.0.1 port=$_[0] dbname=postgres connect_timeout=5";
}

foreach my $name (sort keys %proxies)
{
	my $proxy = $proxies{$name};

	append_to_file("$scratch/$name.cfg",
		"$proxy->{text}\n" =~
		  s/db(\d):5432/"db$1:" . $database->node($1)->port/ger);
	$proxy->{run} = IPC::Run::start(
		[ qw(setpriv --pdeathsig KILL haproxy -db -f), "$scratch/$name.cfg" ],
		'<',
		'/dev/null',
		'>&',
		($PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r)
		  . "_$name.log");
	$proxy->{writer} = PgLeader::Writer->start(
		$database,
		conninfo($proxy->{port}),
		$proxy->{port} * 10**6, 100);
}

# The nodes that connections in a row reach
sub nodes_behind
{
	my ($port) = @_;
	my @ask = ('-c', 'SELECT pg_leader_node_id()');

	IPC::Run::run(
		[
			'psql', '-XAtq',
			'-d',   conninfo($port),
			@ask, ('-c', '\connect', @ask) x 3
		],
		'<',
		\undef,
		'>',
		\my $answers,
		'2>',
		\my $errors) or return 'an error';
	my %nodes = map { $_ => 1 } split /\n/, $answers;
	return join ' ', sort keys %nodes;
}

# The shipped file keeps a client at one standby, whereas that for Patroni gives them turns.
sub reads_from
{
	my ($name, @standbys) = @_;
	my $nodes = nodes_behind($proxies{$name}{port} + 1);

	return grep { $nodes eq $_ } $name eq 'shipped' ? @standbys : "@standbys";
}

# Of the primary and the standbys among these nodes.  Returns the primary.
sub check_routes
{
	my ($about, @ids) = @_;
	my $primary;

	foreach my $name (sort keys %proxies)
	{
		my $proxy = $proxies{$name};

		$database->wait_for(
			sub {
				($primary) = grep { $database->takes_writes($_) } @ids;
				return
					 defined $primary
				  && nodes_behind($proxy->{port}) eq $primary
				  && reads_from($name, grep { $_ != $primary } @ids);
			},
			"$name routes $about");
		$proxy->{writer}->wait_for_rows(3);
		pass("$name configuration: writes and reads are routed $about");
	}
	$database->wait_for(
		sub {
			grep {
				$_->{address} eq $endpoints[$primary] && $_->{status} == 200
			} $poller->answers;
		},
		'the poller to see the primary');
	return $primary;
}

my $primary = check_routes('at first', $database->ids);

# The workers import the snapshot of the first connection.
ok( run_log(
		[
			qw(pg_dump --jobs=2 --format=directory --file), "$scratch/dump",
			conninfo(5001)
		]),
	'shipped configuration: a parallel dump works on the read port');

# Every node says 200 to this path, so the check must not pass it.
my $control = PgLeader::Poller->start('/health', @endpoints);
$database->wait_for(sub { PgLeader::Poller::find_overlap($control->answers) },
	'an overlap on /health');
$control->stop;

#
# A kill
#
$database->kill9($primary);
check_routes('after a kill', $database->others($primary));
$database->start_without_waiting($primary);
$primary = check_routes('after the rejoin', $database->ids);

#
# A partition.  Proxies and poller still reach the former primary.
#
foreach my $other ($database->others($primary))
{
	$hosts->cut($primary, $other,   $_) foreach qw(udp tcp);
	$hosts->cut($other,   $primary, $_) foreach qw(udp tcp);
}
check_routes('during a partition', $database->others($primary));
is(PgLeader::Http::request($endpoints[$primary], '/primary')->{status},
	503, '... in which the former primary answers');
$hosts->mend;
$primary = check_routes('after the partition', $database->ids);

#
# A switchover.  It is refused until the node that has rejoined can vote.
#
$database->wait_for(
	sub {
		$database->session($primary)->query('SELECT pg_leader_step_down()');
		return
		  grep { $database->takes_writes($_) } $database->others($primary);
	},
	'a switchover');
$primary = check_routes('after a switchover', $database->ids);

#
# All standbys lag.
#
$database->ask($_, 'SELECT pg_wal_replay_pause()')
  foreach $database->others($primary);
$database->ask_primary(
	q{SELECT pg_logical_emit_message(true, 'lag', repeat('x', 2000000))});
$database->wait_for(sub { nodes_behind(5001) eq $primary },
	'reads to go to the primary');
pass('shipped configuration: the primary serves reads if no standby is fit');

$proxies{$_}{writer}->check("$_ configuration") foreach sort keys %proxies;
my @answers = $poller->stop;
is(PgLeader::Poller::find_overlap(@answers),
	undef,
	'no two nodes say 200 to /primary at once, in ' . @answers . ' answers');

$_->{run}->kill_kill foreach values %proxies;
done_testing();
