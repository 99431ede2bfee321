# round.pl: one system meets one fault of sick.pl, on hosts in a network of its own.
#
# SICK_SYSTEM and SICK_FAULT name them, and SICK_ROUND is the number of the round.  The program
# prints a line when the cluster is ready, and begins when it has read one.  It then prints its
# result as JSON, and stops the cluster at the end of its input.

use strict;
use warnings;

use PgLeader::Hosts;

# PostgreSQL's test modules name logs and data directories after the program.
BEGIN { $0 = join '_', 'sick', @ENV{qw(SICK_SYSTEM SICK_FAULT SICK_ROUND)}; }

use JSON::PP;
use PgLeaderBench qw(report run_or_die);
use PgLeaderOutage;
use PgLeaderSystems;
use PostgreSQL::Test::Utils;

use constant SYNC_MS      => 700;
use constant LOSS_PERCENT => 40;

# Each transaction waits for so long, which leaves the processors to the other clusters.
use constant WORK_SECONDS => 0.02;

# For "base", sick.pl has put the programs of that commit first in PATH.
my %systems = PgLeaderSystems::all();
my $system =
  $systems{ $ENV{SICK_SYSTEM} eq 'base' ? 'pg_leader' : $ENV{SICK_SYSTEM} };
my $database =
  $system->{new}->(shared_buffers => '128MB', listen_addresses => '*');
my $hosts  = PgLeader::Hosts->new($database);
my $folder = PostgreSQL::Test::Utils::tempdir();

# Packets are dropped where they arrive, as a sender would be told of a drop on its own host.
sub lose_packets
{
	my ($percent, $sick) = @_;
	my $chance = $percent < 100 ? "numgen random mod 100 < $percent" : '';

	foreach my $pair (map { ([ $sick, $_ ], [ $_, $sick ]) }
		$database->others($sick))
	{
		my ($from, $to) = @$pair;

		run_or_die(qw(ip netns exec), "host$to", 'nft',
				'add table inet loss;'
			  . ' add chain inet loss input { type filter hook input priority 0; };'
			  . " add rule inet loss input ip saddr 10.9.0.1$from $chance drop"
		);
	}
	return;
}

my %faults = (
	disk => sub { append_to_file("$folder/slow$_[0]", '') },
	loss => sub { lose_packets(LOSS_PERCENT, @_) },
	cut  => sub { lose_packets(100,          @_) });

# The rows are verified on the primary, so a former one must have given up first.
sub end_fault
{
	my ($sick) = @_;

	unlink "$folder/slow$sick";
	$hosts->mend;
	$database->wait_for(
		sub {
			1 == grep { $database->takes_writes($_) } $database->ids;
		},
		'one primary');
	return;
}

# Returns the primary.
sub start_on_hosts
{
	run_or_die(
		$ENV{CC} // 'cc',    qw(-O2 -D_GNU_SOURCE -o),
		"$folder/slow_sync", 'bench/sick/slow_sync.c');
	push @{ $database->{launchers}[$_] }, "$folder/slow_sync",
	  "$folder/slow$_", SYNC_MS
	  foreach $database->ids;
	$hosts->enter;
	if ($database->isa('PgLeaderManaged'))
	{
		$hosts->name($_, '127.0.0.1 localhost') foreach $database->ids;
	}
	else
	{
		$hosts->introduce($database);
	}
	$database->start_database;
	$database->ask_primary($_)
	  foreach 'CREATE FUNCTION work() RETURNS trigger LANGUAGE plpgsql AS'
	  . sprintf(" 'BEGIN PERFORM pg_sleep(%s); RETURN NEW; END'",
		WORK_SECONDS),
	  'CREATE TRIGGER work BEFORE INSERT ON written FOR EACH ROW EXECUTE FUNCTION work()';
	return $system->{settle}->($database);
}

# The connection string of the manual, with these nodes in this order.
sub connection
{
	my (@ids) = @_;

	return join ' ', 'dbname=postgres target_session_attrs=read-write',
	  'connect_timeout=2 tcp_user_timeout=5000',
	  'keepalives_idle=2 keepalives_interval=1 keepalives_count=3',
	  'host=' . join(',', map { "10.9.0.1$_" } @ids),
	  'port=' . join(',', map { $database->node($_)->port } @ids);
}

my $primary = start_on_hosts();
my @ids     = ($primary, $database->others($primary));
my $remark  = '';

# By chance, the leader of etcd would be on the primary's host in one round of three.
if ($database->can('move_etcd_leader'))
{
	my $leader = $ids[ $ENV{SICK_ROUND} % @ids ];

	$database->move_etcd_leader($leader);
	$remark = ", etcd's leader on the sick host" if $leader == $primary;
}
report 'ready';
exit 1 if !defined readline STDIN;

my $result = PgLeaderOutage::measure_recovery(
	$database,
	connection(@ids),
	sub {
		die "node $primary is not the primary any more\n"
		  if !$database->takes_writes($primary);
		$faults{ $ENV{SICK_FAULT} }->($primary);
	},
	limit => $ENV{SICK_LIMIT},
	then  => sub { end_fault($primary) });
report encode_json({ %$result, remark => $remark });

readline STDIN;
$system->{end}->($database);
run_or_die('rm', '-rf', map { $database->node($_)->basedir } @ids);
