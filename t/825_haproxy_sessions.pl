# When the shipped files of HAProxy end a session, and when they leave it alone.
#
# If this broke, a hiccup of the primary, a long statement, an idle LISTEN, a lag or a reload would
# cost an application its connection; or its connections to a former primary would hang.
#
# The nodes are mocks, so that each fault lasts exactly until the test ends it.  They are 100 ms
# away in each direction.  Each case has a proxy and nodes of its own, so the cases wait side by
# side.  t/824_haproxy.pl has real servers.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Select;
use IO::Socket::INET;
use IPC::Run;
use List::Util qw(uniq);
use PgLeader::DelayLine;
use PgLeader::HAProxy;
use PgLeader::Hosts;
use PgLeader::Http;
use PgLeader::Process;
use PgLeader::Runbook;
use PostgreSQL::Test::Utils;
use Test::More;

# In place of each thousand of maxconn, in a proxy that is to be filled
use constant FEW_CONNECTIONS => 30;

$ENV{PATH} .= ':/usr/sbin:/sbin';
plan
  skip_all => 'haproxy is not installed'
  unless grep { -x "$_/haproxy" } split /:/,
  $ENV{PATH};

# Only some versions have the faults that the files avoid, so a run can insist on its version.
like(
	(run_command([ 'haproxy', '-v' ]))[0],
	qr/^HAProxy version \Q$ENV{HAPROXY_VERSION}\E\b/,
	'HAProxy has the version that was asked for') if $ENV{HAPROXY_VERSION};

my $scratch = PostgreSQL::Test::Utils::tempdir();
my $logs    = $PostgreSQL::Test::Utils::test_logfile =~ s/regress_log_//r;
my @files = qw(haproxy.cfg container/haproxy.cfg haproxy_external_check.cfg);
my %texts =
  map { $_ => slurp_file("$FindBin::RealBin/../config/$_") } @files;

$texts{'hook.md'} = PgLeader::Runbook::example('hook.md', 'haproxy')
  . "\nbackend postgresql_leader\n    server node0 db0:5432\n";

local $SIG{PIPE} = 'IGNORE';

my @processes;
END { $_->signal('KILL') foreach @processes }

sub start
{
	my ($name, @command) = @_;

	push @processes,
	  IPC::Run::start([ qw(setpriv --pdeathsig KILL), @command ],
		'<', '/dev/null', '>&', "${logs}_$name.log");
	return $processes[-1];
}

sub wait_for
{
	my ($condition, $what) = @_;

	return PgLeader::Process::poll($condition)
	  // die "waited in vain for $what\n";
}

#
# The network, and the nodes.  Node N of case C has the address 10.8.C.1N.
#

system_or_bail('sh', '-ec', <<'END');
ip netns add far
ip link add end0 up arp off type veth peer name near
ip link add end1 up arp off type veth peer name eth0 netns far
ip address add 10.9.0.1/24 dev near
ip link set near up
ip route add local 10.7.0.0/24 dev lo
ip route add 10.8.0.0/16 via 10.9.0.2
ip -n far address add 10.9.0.2/24 dev eth0
ip -n far link set eth0 up
ip -n far link set lo up
ip -n far route add local 10.8.0.0/16 dev lo
nft 'add table ip lossy; add chain ip lossy input { type filter hook input priority 0; }'
END
PgLeader::DelayLine::start(0.1, sub { $_[0] eq 'end0' ? 'end1' : 'end0' },
	qw(end0 end1));
start('nodes', qw(ip netns exec far),
	$^X, "$FindBin::RealBin/programs/mock_nodes.pl", $scratch);
wait_for(sub { -e "$scratch/ended" }, 'the nodes');

# In place of the check by a login, and with its time limit
append_to_file("$scratch/check", <<'END');
#!/bin/bash
exec 3<>"/dev/tcp/$3/8008" && echo >&3 && read -r -t 2 _ status _ <&3 && [ "$status" = 200 ]
END
chmod 0755, "$scratch/check";

sub address
{
	my ($case, $id) = @_;
	return "10.8.$case->{number}.1$id";
}

sub set_status
{
	my ($case, $id, $status) = @_;

	append_to_file("$scratch/new", $status);
	rename "$scratch/new", "$scratch/" . address($case, $id)
	  or die "could not rename a file: $!";
	return;
}

# The proxies' host loses the packets that meet this condition of nft.
sub lose
{
	return system_or_bail('nft', "add rule ip lossy input $_[0] drop");
}

#
# The proxies.  Their limits on silence are shortened, so that a minute takes 20 ms.
#

my %minutes = (m => 1, h => 60, d => 24 * 60);
my $cases   = 0;

# The function may change the file in $_.  Unless statuses are given, node 0 is the primary at first.
sub prepare_case
{
	my ($file, $about, $change, @statuses) = @_;
	my $number = ++$cases;
	my $case   = {
		number => $number,
		port   => 6000 + $number,
		name   => "$file, $about",
		file   => "$scratch/$number.cfg"
	};
	local $_ = PgLeader::HAProxy::for_test($texts{$file}, 7000 + $number);

	s/(?:db|\$\{DB)(\d)\}?:5432/address($case, $1) . ':5432'/ge;
	s/\$\{DB(\d)\}/db$1/g;
	s/\S+:5000/127.0.0.1:$case->{port}/;
	s/\S+:5001/127.0.0.2:$case->{port}/;
	s/\*:8404/127.0.0.3:$case->{port}/;
	s/^ *parse-resolv-conf$/    nameserver none 127.0.0.1:53/m;
	s{/usr/share/pg_leader/\S+}{$scratch/check};
	s/(timeout (?:client|server)) (\d+)([mhd])$/"$1 " . 20 * $2 * $minutes{$3}/gme;
	$change->() if $change;
	append_to_file($case->{file}, $_);
	set_status($case, $_, $statuses[$_] // 200) foreach 0, 1 .. $#statuses;
	return $case;
}

# The arguments are options for HAProxy.  Its host has the name in $case->{hostname}.
sub start_proxy
{
	my ($case, @options) = @_;

	return start(
		$case->{number},
		qw(unshare --uts sh -c),
		'hostname "$0" && exec "$@"',
		$case->{hostname} // 'app',
		qw(haproxy -db -f),
		$case->{file},
		@options);
}

sub new_case
{
	my (@arguments) = @_;
	my $case = prepare_case(@arguments);

	start_proxy($case);
	return $case;
}

sub proxy_log
{
	return slurp_file("${logs}_$_[0]{number}.log");
}

# The cases that are over leave the processors to the next ones.  The first process has the nodes.
sub stop_proxies
{
	$_->kill_kill(grace => 1) foreach splice @processes, 1;
	return;
}

sub with_long_election_timeout
{
	return s/(# ADAPT.*\n.*)\b1\b/${1}3600/;
}

sub with_quick_keepalives
{
	return s/(tcpka-(?:idle|intvl)) \w+/$1 1s/g,
	  s/(timeout client-fin) \w+/$1 1s/;
}

sub with_endless_connect
{
	return s/timeout connect \d+s/timeout connect 1h/g;
}

sub with_few_connections
{
	return
	  s/maxconn (\d)0(\d\d)$/'maxconn ' . (FEW_CONNECTIONS * $1 + $2)/gme;
}

#
# The clients
#

sub open_session
{
	my ($case) = @_;
	my $host = $case->{host} // '127.0.0.1';

	return IO::Socket::INET->new(
		PeerAddr  => "$host:$case->{port}",
		LocalAddr => $case->{from});
}

# Returns the number of the node that has answered, or "closed".
sub answer
{
	my ($session) = @_;

	IO::Select->new($session)
	  ->can_read($PostgreSQL::Test::Utils::timeout_default)
	  or die "waited in vain for an answer\n";
	sysread $session, my $answer, 100;
	return ($answer // '') =~ /(\d)$/ ? $1 : 'closed';
}

sub ask
{
	my ($session, $line) = @_;

	syswrite $session, ($line // 'hello') . "\n";
	return answer($session);
}

# Gives each case a session of that name with that node, once its proxy leads there.
sub connect_all
{
	my ($name, $id, @cases) = @_;

	wait_for(
		sub {
			foreach my $case (@cases)
			{
				$case->{$name} = open_session($case) // next;
				syswrite $case->{$name}, "$name $case->{number}\n";
			}
			@cases =
			  grep { !$_->{$name} || answer($_->{$name}) ne $id } @cases;
			return !@cases;
		},
		"sessions with node $id");
	return;
}

# The proxy's ports of its sessions with node 0
sub ports_to_server
{
	my $address = address($_[0], 0);

	return `ss -Htn state established dst $address:5432` =~
	  /10\.9\.0\.1:(\d+)/g;
}

sub is_closed
{
	return scalar IO::Select->new($_[0])->can_read(0);
}

sub closes_ok
{
	my ($case, $what) = @_;

	return ok(PgLeader::Process::poll(sub { is_closed($case->{session}) }),
		"$case->{name}: $what");
}

# The statuses of /liveness and /readiness
sub probes
{
	my ($case) = @_;

	return join ' ',
	  map { PgLeader::Http::request("127.0.0.3:$case->{port}", $_)->{status} }
	  qw(/liveness /readiness);
}

# A connection that the proxy has passed on to a silent node is neither answered nor closed.
sub wait_for_refusal
{
	my ($case) = @_;
	my @sessions;

	wait_for(
		sub {
			push @sessions, open_session($case);
			return grep { is_closed($_) } @sessions;
		},
		"$case->{name}: a refusal");
	return;
}

#
# The cases.  A primary without a lease answers 503, one on a saturated host answers late, and one
# that the proxy cannot reach is silent.
#

my %faults = (
	'no lease'  => sub { set_status($_[0], 0, 503) },
	'no answer' => sub { set_status($_[0], 0, 'hang') },
	'silence'   => sub { lose('ip saddr ' . address($_[0], 0)) });
my (@short, @lasting, @adapted, @replaced, @idle);

# HAProxy takes each server for healthy until its first check has ended.
foreach my $file (grep { $texts{$_} =~ /port 8008/ } @files)
{
	my $case = new_case($file, 'at the start', undef, ('hang') x 3);

	is(ask(wait_for(sub { open_session($case) }, 'the proxy')),
		'closed', "$case->{name}: no session goes to an unchecked node");
	next unless $file =~ /container/;

	is(probes($case), '200 503', '... and the proxy is alive, but not ready');
}

foreach my $file (@files)
{
	push @short,   new_case($file, 'a short loss of the lease');
	push @lasting, new_case($file, 'a lasting loss of the lease');
	foreach my $fault (sort keys %faults)
	{
		push @adapted,
		  new_case($file, "adapted, $fault", \&with_long_election_timeout);
		$adapted[-1]{fault} = $faults{$fault};
	}
	push @replaced,
	  new_case($file, 'a full proxy',
		sub { with_long_election_timeout(); with_few_connections(); });
}
foreach my $file (sort keys %texts)
{
	push @idle,
	  new_case($file, 'keepalives',
		sub { with_long_election_timeout(); with_quick_keepalives(); });
}
connect_all('session', 0, @short, @lasting, @adapted, @replaced, @idle);
$_->{fault}->($_) foreach @adapted;

# Peers vanish without a word, while the checks succeed.  Another client ignores the end of its session.
foreach my $case (@idle)
{
	lose('ip saddr ' . address($case, 0) . " tcp sport 5432 tcp dport $_")
	  foreach ports_to_server($case);
}
connect_all($_, 0, @idle) foreach qw(vanished careless live);
foreach my $case (@idle)
{
	lose("tcp dport $case->{port} tcp sport " . $case->{vanished}->sockport);
	is(ask($case->{careless}, 'quit'),
		'closed', "$case->{name}: a server ends a session");
}

set_status($_, 0, 503) foreach @lasting;

# These go one by one, so that each loss lasts only until the proxy has noticed it.
foreach my $case (@short)
{
	set_status($case, 0, 503);
	wait_for_refusal($case);
	set_status($case, 0, 200);
}
connect_all('later', 0, @short);
is(ask($_->{session}), 0, "$_->{name}: the session stays") foreach @short;

# Clients use up the proxy's connections, and then the primary is lost.
foreach my $case (@replaced)
{
	my @crowd = map { open_session($case) } 1 .. 2 * FEW_CONNECTIONS;

	syswrite $_, "hello\n" foreach @crowd;
	answer($_) foreach @crowd[ 0 .. FEW_CONNECTIONS - 2 ];
	$case->{crowd} = \@crowd;
	$faults{silence}->($case);
	set_status($case, 1, 200);
}
foreach my $case (@replaced)
{
	closes_ok($case, 'the session ends when another node is the primary');
	delete $case->{crowd};
}
connect_all('later', 1, @replaced);

closes_ok($_, 'the session ends') foreach @lasting;
is(probes($_), '200 200', "$_->{name}: the proxy stays ready")
  foreach grep { $_->{name} =~ /container/ } @lasting;

# The adapted proxies have had their faults for longer than that.
wait_for_refusal($_) foreach @adapted;
ok(!is_closed($_->{session}), "$_->{name}: the session stays")
  foreach @adapted;
set_status($_, 2, 200) foreach @adapted;
closes_ok($_, 'it ends when another node is the primary') foreach @adapted;

foreach my $case (@idle)
{
	my $careless = $case->{careless}->sockport;

	closes_ok($case, 'a session ends if its server has vanished');
	ok( PgLeader::Process::poll(
			sub {
				slurp_file("$scratch/ended") =~ /^vanished $case->{number}$/m;
			}),
		'... or its client');
	ok( PgLeader::Process::poll(
			sub {
				`ss -Htnp src 127.0.0.1:$case->{port} dst 127.0.0.1:$careless`
				  !~ /haproxy/;
			}),
		'... or if only the client keeps it open');
	is(ask($case->{live}),
		0, '... but not if it is silent for more than 30 minutes');
}

stop_proxies();

# Only a proxy that has yet to find a primary lets a client wait.  Later, that would lengthen a failover.
my @refusing = map {
	new_case($_, 'no primary',
		sub { s/inspect-delay 500ms/inspect-delay 1h/ or die })
} @files;
foreach my $case (@refusing)
{
	wait_for(sub { proxy_log($case) =~ m{primary/\w+1 is DOWN} },
		'a primary');
	set_status($case, 0, 503);
}
foreach my $case (@refusing)
{
	wait_for_refusal($case);
	pass("$case->{name}: a client is refused at once");
}
stop_proxies();

# A client is still connecting when its node goes down, and has no timeout of its own.
my @connecting;
foreach my $file (@files)
{
	push @connecting,
	  new_case($file, 'a writer connects', \&with_endless_connect);
	next unless $texts{$file} =~ /:5001/;
	push @connecting, new_case($file, 'a reader connects');
	$connecting[-1]{host} = '127.0.0.2';
}
connect_all('session', 0, @connecting);

# Before that, a driver sends a cancel request, and hangs up before the proxy has reached the node.
foreach my $case (@connecting)
{
	my $cancel = open_session($case);

	syswrite $cancel, pack('NN', 16, 80877102) . "cancel $case->{number}\n";
	close $cancel;
}
foreach my $case (@connecting)
{
	ok( PgLeader::Process::poll(
			sub { slurp_file("$scratch/ended") =~ /cancel $case->{number}$/m }
		),
		"$case->{name}: a cancel request arrives");
}
foreach my $case (@connecting)
{
	my $address = address($case, 0);

	lose("ip saddr $address tcp sport 5432");
	$case->{session} = open_session($case);
	syswrite $case->{session}, "hello\n";
	wait_for(sub { `ss -Htn state syn-sent dst $address:5432` },
		'an attempt to connect');
	set_status($case, 0, 503);
	set_status($case, 1, 200) unless $case->{host};
}
closes_ok($_, 'the attempt ends') foreach @connecting;
stop_proxies();

#
# Reloads.  One that fails has a further listener, whose port is taken.
#

my $squatter = IO::Socket::INET->new(LocalPort => 8405, Listen => 1)
  or die "could not listen: $!";
my @reloaded;

foreach my $file (@files)
{
	foreach my $way ('by the master', 'by -sf')
	{
		foreach my $outcome (qw(good failed))
		{
			my $case = prepare_case(
				$file,
				"a $outcome reload $way",
				\&with_long_election_timeout);

			$case->{has_master} = $way eq 'by the master';
			$case->{fails}      = $outcome eq 'failed';
			$case->{proxy} =
			  start_proxy($case, $case->{has_master} ? '-W' : ());
			push @reloaded, $case;
		}
	}
}
connect_all('older', 0, @reloaded);
foreach my $case (@reloaded)
{
	append_to_file($case->{file}, "frontend other\n    bind *:8405\n")
	  if $case->{fails};
	if ($case->{has_master})
	{
		$case->{proxy}->signal('USR2');
		next;
	}
	$case->{successor} = start("$case->{number}_next", qw(haproxy -db -f),
		$case->{file}, '-sf', $case->{proxy}{KIDS}[0]{PID});
}
foreach my $case (@reloaded)
{
	my $sign =
	  !$case->{fails} ? qr/Proxy writes stopped/ : qr/Loading failure/;

	if ($case->{fails} && $case->{successor})
	{
		$case->{successor}->finish;
		next;
	}
	wait_for(sub { proxy_log($case) =~ $sign }, "$case->{name}: its end");
}
connect_all('session', 0, @reloaded);
foreach my $case (@reloaded)
{
	is(ask($case->{older}), 0, "$case->{name}: the session stays");
	set_status($case, 0, 503);
	set_status($case, 1, 200);
}
closes_ok($_, 'a later one ends when another node is the primary')
  foreach @reloaded;
connect_all('later', 1, @reloaded);
stop_proxies();

#
# Two clusters in one proxy, with the changes that the file asks for
#

my @pairs;
foreach my $file (@files)
{
	my ($advice)  = $texts{$file} =~ /^(# A second cluster.*)/m;
	my @variables = $advice =~ /proc\.\w+/g;
	my $first     = prepare_case(
		$file,
		'the first of two clusters',
		\&with_long_election_timeout);
	my $second = prepare_case(
		$file,
		'the second of two clusters',
		sub {
			s/\A.*?^(?=frontend)//ms;
			s/\b(?:writes|reads|candidates|standbys|arbiter|probes)\b|(?:backend |nbsrv\()primary/$&_2/g;
			foreach my $variable (@variables) { s/\Q$variable\E/$&_2/g; }
		});
	append_to_file($first->{file}, slurp_file($second->{file}));
	start_proxy($first);
	push @pairs, [ $first, $second ];
}
connect_all('session', 0, map { @$_ } @pairs);
foreach my $second (map { $_->[1] } @pairs)
{
	set_status($second, 0, 503);
	set_status($second, 1, 200);
}
foreach my $pair (@pairs)
{
	my ($first, $second) = @$pair;

	closes_ok($second, 'the session ends when another node is the primary');
	connect_all('later', 1, $second);
	is(ask($first->{session}), 0, "$first->{name}: the session stays");
}
stop_proxies();

#
# The read port, with two standbys
#

# For each client, returns the standbys that four connections reach, once the proxies have checked the nodes.
sub standbys_behind
{
	my (@clients) = @_;

	return wait_for(
		sub {
			my @sessions =
			  map { open_session($_) // return } map { ($_) x 4 } @clients;
			my @reached;

			syswrite $_, "hello\n" foreach @sessions;
			push @reached, join '', uniq map { answer($_) } splice @sessions,
			  0, 4
			  while @sessions;
			return "@reached" !~ /0|closed/ && "@reached";
		},
		'the standbys');
}

my @readers;
foreach my $file (grep { $texts{$_} =~ /:5001/ } @files)
{
	my @cases =
	  map { prepare_case($file, 'a reader', undef, 503, ('standby') x 2) }
	  0 .. 4;

	# The last has the host name of the first, as after a reload.
	foreach my $i (0 .. $#cases)
	{
		@{ $cases[$i] }{qw(host hostname)} =
		  ('127.0.0.2', 'app' . $i % $#cases);
		start_proxy($cases[$i]);
	}

	my $chosen = standbys_behind(@cases);
	like(
		$chosen,
		qr/^\d( \d){4}$/,
		"$file: all connections of a client go to one standby");
	like(
		$chosen,
		qr/^(\d) .* \1$/,
		'... also through the next proxy of its host');
	like($chosen, qr/1 2|2 1/,
		'... but hosts with proxies of their own use both');
	push @readers, { %{ $cases[0] }, id => substr $chosen, 0, 1 };

	my @remote = map {
		my $case = $_;
		standbys_behind(map { +{ %$case, from => "10.7.0.$_" } } 1 .. 8)
	} @cases[ 0, 1 ];
	like($remote[0], qr/1 2|2 1/,
		'... and so do the remote clients of one proxy');
	is($remote[1], $remote[0], '... on which all proxies agree')
	  if $file =~ /container/;
}

connect_all('session', $_->{id}, $_)   foreach @readers;
set_status($_, $_->{id}, 'lagging')    foreach @readers;
connect_all('later', 3 - $_->{id}, $_) foreach @readers;

# By the time that the other standby is down, the first has lagged for more checks than that takes.
set_status($_, 3 - $_->{id}, 503) foreach @readers;
foreach my $case (@readers)
{
	wait_for(sub { is_closed($case->{later}) }, 'a standby to go down');
	is(ask($case->{session}),
		$case->{id}, "$case->{name}: a lag keeps only new sessions away");
	set_status($case, $case->{id}, 503);
}
closes_ok($_, 'the session ends if the standby is cut off') foreach @readers;
stop_proxies();

#
# An ordinary user cannot become the user haproxy, so HAProxy's complaint shows that it would give up root.
#

foreach my $file (@files)
{
	foreach my $kind ([ group => 'gid' ], [ user => 'uid' ])
	{
		my ($name, $id) = @$kind;
		local $texts{$file} =
		  $texts{$file} =~ s/^    $name haproxy$/$& # kept/mr;
		my $case = prepare_case($file, $name);

		delete local $ENV{PGDATA};
		start_proxy($case);
		ok( PgLeader::Process::poll(
				sub {
					proxy_log($case) =~ /Cannot set $id/;
				}),
			"$file: HAProxy changes its $name");
		next unless $file =~ /container/;

		local $ENV{PGDATA} = '/var/lib/postgresql/data';
		start_proxy($case);
		connect_all('session', 0, $case);
		is(ask($case->{session}), 0, '... except in the image');
	}
}

done_testing();
