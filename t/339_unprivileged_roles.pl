# What roles without privileges do must not count against the primary's host.
#
# If this broke, a role without privileges could depose the primary, or make it tell the
# operator to repair a host that is well.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use IO::Socket::UNIX;
use PgLeader::Assert;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new(
	settings => { stall_timeout => '3s' },
	conf     => 'log_min_messages = debug1');
my $primary = $database->start_database;
my $node    = $database->node($primary);
$database->wait_until_healthy;
my $term = $database->status($primary)->{term};

# Repeats logins, which fail, until the condition holds.
sub try_until
{
	my ($condition, $what, @options) = @_;

	$database->wait_for(
		sub {
			run_command(
				[
					qw(psql -XAtc SELECT -d),
					$node->connstr('postgres') . " $_"
				]) foreach @options;
			return $condition->();
		},
		$what);
	return;
}

#
# A setting that is valid in one database makes sessions fail in all others.  A role can
# give that to itself, and an owner to a database.
#
$database->ask($primary, $_)
  foreach 'CREATE DATABASE shop', 'CREATE DATABASE store';
foreach my $object ('DATABASE store', 'ROLE CURRENT_USER IN DATABASE shop')
{
	my ($name) = $object =~ /(\w+)$/;
	my $from = $database->log_size($primary);

	$database->ask($primary,
		"ALTER $object SET default_text_search_config = 'postgres.pg_catalog.english'"
	);

	# So many trials take longer than stall_timeout.
	try_until(
		sub {
			$database->log_of($primary, $from) =~
			  /\A(?>.*?trial session[^\n]*exit code 1){7}|resigns/s;
		},
		'seven trials to fail',
		"dbname=$name");
	unlike_now(
		$database->log_of($primary, $from),
		qr/cannot serve/,
		"a setting of $object does not count against the host");
}
is_now(
	$database->value(
		$primary,
		q{SELECT count(*) FROM pg_leader_probe('60 s', '') WHERE code = 'database_unusable'}
	),
	0,
	'... nor in its assessment of itself');
$database->ask($primary, "ALTER $_ RESET ALL")
  foreach 'DATABASE store', 'ROLE CURRENT_USER IN DATABASE shop';

#
# The lock table is full.
#
my $worker     = $database->open_session($primary);
my $worker_pid = $worker->query('SELECT pg_backend_pid()')->[0][0];
$worker->query(
	'SELECT count(pg_advisory_lock(id)) FROM generate_series(1, 1000000) AS id'
);
is($worker->sqlstate, '53200', 'a session has filled the lock table');
try_until(
	sub {
		$database->log_of($primary) =~
		  /used up a resource.*the workload would do the same|resigns/;
	},
	'the log to blame the workload',
	'');
$worker->close;
$database->wait_for(sub { !kill 0, $worker_pid }, 'that session to end');
is_now($database->status($primary)->{term}, $term, 'the primary has stayed');

try_until(sub { !defined $database->status($primary)->{note} },
	'the finding to end', '');
pass('the finding ends with the locks');

#
# Connections that never say a word take all of the postmaster's places for children, so
# that up to PostgreSQL 17 it cannot start a trial either.
#
{
	my $from = $database->log_size($primary);
	my @silent;

	try_until(
		sub {
			push @silent,
			  IO::Socket::UNIX->new(
				Peer => $node->host . '/.s.PGSQL.' . $node->port)
			  // die "could not connect: $!"
			  foreach 1 .. 20;
			return $database->log_of($primary, $from) =~ /too many clients/;
		},
		'connections to be refused',
		'');
	try_until(
		sub {
			$database->log_of($primary, $from) =~
			  /the workload would do the same|resigns|\A(?>.*?trial session[^\n]*exit code 0){7}/s;
		},
		'the trials to outlast stall_timeout',
		'');
	is_now($database->status($primary)->{term},
		$term, 'silent connections do not depose the primary');
}

done_testing();
