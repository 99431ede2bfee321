# What "pg_leaderctl list" and "check" report during an incident: its cause, and a remedy that works.
#
# If this broke, "list" and "check" would bury the cause of an incident under its consequences,
# name a command that fails in that state, or not say that the database takes no writes.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Cluster;
use PgLeader::Ctl;
use PgLeader::Hosts;
use PgLeader::Remedies;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(conf => "listen_addresses = '*'\n");
my $hosts    = PgLeader::Hosts->new($database);
$hosts->introduce($database);
$hosts->enter;
$database->start_database;
$database->ask_primary("SELECT pg_leader_rename_node($_, 'db$_')")
  foreach $database->ids;

# The short time limit ends the probes of a blocked port.  A command that runs only once keeps the long one.
my @patient = ('-d', $database->connstr($database->ids));
my @all     = ('-t', 3, @patient);
my ($primary, $one, $other);

my $at_risk   = qr/might not survive a failover/;
my $no_writes = qr/\AThe database takes no writes\.\z/;

sub settle
{
	$primary = $database->wait_until_healthy;
	($one, $other) = $database->others($primary);
	return;
}

sub run_in_network
{
	my ($id, $command) = @_;

	return system_or_bail(qw(ip netns exec),
		"host$id", split ' ', $command =~ s/\bdb(\d)/10.9.0.1$1/gr);
}

sub run_ctl
{
	my (undef, @words) = split ' ', $_[0];
	my ($status) = ctl(@words, @patient);

	return is($status, 0, "$_[0] works");
}

#
# A firewall
#
settle();
run_in_network($one, "iptables -A INPUT -p tcp -s db$_ --syn -j DROP")
  foreach $primary, $other;
causes_ok(
	[ 'check', @all ],
	'cannot_stream',
	$at_risk,
	'a blocked TCP port is one finding',
	qr/(db\d): it could not stream.*Remedy: Open TCP port \d+ on db$one for \1 (?!.*pg_hba)/s,
	'... whose remedy fits the error, and names both nodes');
remedy_ok(
	'cannot_stream',
	\@all,
	qr/Open TCP port/,
	sub {
		my ($command) = @_;
		my ($named)   = $command =~ /-s db(\d) /
		  or die "the command names no host: $command";

		# The remedy is for one of the two nodes that are blocked.
		run_in_network($one, $command);
		run_in_network($one, "iptables -D INPUT -p tcp -s db$_ --syn -j DROP")
		  foreach grep { $_ != $named } $primary, $other;
	});

# "list" tries no login, but it has what the servers found.  A firewall may also answer with an error.
foreach
  my $verdict ('DROP', 'REJECT', 'REJECT --reject-with icmp-host-prohibited')
{
	my $rule = "INPUT -p tcp -s db$one --syn -j $verdict";

	settle();
	run_in_network($primary, "iptables -A $rule");
	$database->ask($primary,
		'SELECT pg_terminate_backend(pid) FROM pg_stat_replication');
	causes_ok(
		[ 'list', @all ],
		'stream_failed',
		qr/failover/,
		"$verdict: a standby that cannot reach the primary is one finding",
		qr/db$one: connecting to db$primary failed, as its TCP port is blocked .*\n  Remedy: .*db$primary.* firewall/,
		'... which names the cause, and where to repair it');
	run_in_network($primary, "iptables -D $rule");
}

settle();
run_in_network($one, "iptables -A INPUT -p tcp -s db$other --syn -j DROP");
$database->reload($one);
causes_ok(
	[ 'list', @all ],
	'login_failed',
	qr/failover/,
	'so is a blocked port between two standbys',
	qr/db$other: it cannot log in at db$one for replication, as its TCP port is blocked /,
	'... which names the cause too');
run_in_network($one, "iptables -D INPUT -p tcp -s db$other --syn -j DROP");
$database->reload($one);

run_in_network($one, "iptables -A INPUT -p udp -s db$other -j DROP");
remedy_ok(
	'udp_blocked', \@all,
	qr/Open UDP port \d+ on db$one /,
	sub { run_in_network($one, $_[0]) });

# A slow server is not behind a firewall.
settle();
$database->ask($one, $_)
  foreach 'ALTER SYSTEM SET post_auth_delay = 1', 'SELECT pg_reload_conf()';
$database->wait_for_sql(
	$primary, qq{SELECT count(*) > 0 FROM pg_leader_check('0.5 s')
	WHERE peer = $one AND finding ~ 'accepted the connection'
	AND remedy ~ 'is slow.*--node-timeout' AND remedy !~ 'firewall'});
$database->ask($one, $_)
  foreach 'ALTER SYSTEM RESET post_auth_delay', 'SELECT pg_reload_conf()';

$database->ask($primary, $_)
  foreach 'ALTER SYSTEM SET post_auth_delay = 1', 'SELECT pg_reload_conf()';
like(
	(ctl('min-copies', 9, @patient))[2],
	qr/error: \S+ \(db$primary\): /,
	"a server's error has the name of its node, even if it is slow");
$database->ask($primary, $_)
  foreach 'ALTER SYSTEM RESET post_auth_delay', 'SELECT pg_reload_conf()';

#
# The primary is cut off, and the others elect a new one.
#
settle();
$hosts->drop($primary, 'udp');
$database->wait_for(
	sub {
		grep { $database->takes_writes($_) } $one, $other;
	},
	'a new primary');
causes_ok(
	[ $_, @all ],
	'udp_blocked',
	qr/failover/,
	"$_: a primary that is cut off is one finding",
	qr/^CRITICAL \S+ db$primary: .* it is cut off(?!.*force)/ms,
	'... which names it, and no force') foreach qw(list check);
like((ctl('list', '--verbose', @patient))[1],
	qr/\[isolated\]/, '--verbose has the consequences');
$hosts->drop($primary);

#
# A pause keeps the others from taking over.
#
settle();
run_ctl('pg_leaderctl pause');
$database->stop('immediate', $primary);
causes_ok(
	[ 'list', @all ],
	'paused',
	$no_writes,
	'a pause is why nobody is elected',
	qr/no leader: .*paused.*\n  Remedy: Run "pg_leaderctl resume"/,
	'... and "list" has the command');
$database->wait_for_log($one,
	qr/no leader for .*paused, and elects no other than node $primary \(db$primary\)/
);
remedy_ok('paused leader_missing', \@all, qr/resume/, \&run_ctl);

#
# One node is down, and then two.
#
my $lost = $primary;
$primary = $database->wait_for_primary;
my ($standby) = grep { $_ != $primary } $one, $other;
causes_ok(
	[ 'check', @all ],
	'node_down',
	$at_risk,
	'a node that is down is one finding',
	qr/setup --secret-file=FILE --replace=db$lost"/,
	'... and is to be replaced if it is lost');
{
	local $ENV{PG_LEADER_NODES} = 'db0,db1,db2';
	causes_ok(
		[ 'list', @all ],
		'node_down',
		qr/failover/,
		'the same in a container',
		qr/Remedy: Start its container\.(?!.*pg_).* with an empty one\.$/m,
		'... with no command for a host');
}
$database->stop('immediate', $standby);
causes_ok(
	[ $_, @all ],
	'leader_missing',
	$no_writes,
	"$_: so are two",
	qr/db\d and db\d are down(?!.*(?:remove|--replace)).*"pg_leaderctl recover" on db$primary/s,
	'... with no command that needs a leader') foreach qw(list check);
remedy_ok(
	'leader_missing', \@all,
	qr/\AStart the servers.*If that fails, see their server logs/,
	sub { start_as_listed($database, $standby, $_[0]) });
remedy_ok(
	'node_down too_few_standbys',
	\@all,
	qr/\AStart its server.*If that fails, see its server log/,
	sub { start_as_listed($database, $lost, $_[0]) },
	also => sub {
		map { @$_ }
		  @{ $database->ask($standby, 'SELECT code FROM pg_leader_findings')
		  };
	});

#
# The primary leads, but its transactions are read-only.
#
settle();
$database->ask($primary,
	'ALTER SYSTEM SET default_transaction_read_only = on');
my $administrator = $database->open_session($primary);
$administrator->query('SET default_transaction_read_only = off');
$database->reload($primary);
causes_ok(
	[ 'list', @all ],
	'read_only',
	qr/takes no writes: transactions are read-only/,
	'a primary that is read-only by default');
$administrator->query('ALTER SYSTEM RESET default_transaction_read_only');
$administrator->close;
$database->reload($primary);

#
# No session can start, or not for this user.
#
settle();
causes_ok(
	[ 'list', @all, '-U', 'dba' ],
	'not_checked',
	qr//,
	'a role that does not exist is one finding',
	qr/role "dba" does not exist.*\n  Remedy: .*sudo.* -U/,
	'... with a hint');

my $session = $database->open_session($primary);
my $pid     = $session->query('SELECT pg_backend_pid()')->[0][0];

# A worker that checks the databases after the reload may hold some locks at first, and free them later.
$database->wait_for(
	sub {
		$session->query(
			'SELECT count(pg_advisory_lock(n)) FROM (SELECT generate_series(1, 10000000)) AS numbers (n)'
		);
		return $database->node($primary)->psql('postgres', 'SELECT') != 0;
	},
	'the lock table to be full');
causes_ok(
	[ $_, @all ],
	'resource_exhausted',
	qr/takes no writes from new sessions/,
	"$_: a full lock table") foreach qw(list check);
remedy_ok(
	'resource_exhausted',
	\@all,
	qr/kill -TERM/,
	sub {
		system_or_bail('sh', '-c', $_[0] =~ s/PID/$pid/r);
	});

$database->stop('immediate', $database->ids);
like(
	(ctl('list', @all))[1],
	qr/takes no writes from this host\.\n\z/,
	'no server answers');

done_testing();
