# The proofs of standbys, and the commits of other extensions' workers without a lease.
#
# If this broke, whoever has seen a standby's proof could confirm commits that no
# standby has; or an outage of the standbys would end other extensions' workers.

use strict;
use warnings;

use File::Basename;
use PgLeader::Assert;
use PgLeader::Build;
use PgLeader::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

# bystander.c stands for another extension.
my $module   = PgLeader::Build::module('bystander');
my $database = PgLeader::Cluster->new(
	roles => [qw(voter voter witness)],
	conf  => <<"END");
dynamic_library_path = '\$libdir:@{[ dirname($module) ]}'
shared_preload_libraries = bystander
log_connections = on
log_replication_commands = on
END
my $primary   = $database->start_database;
my ($standby) = $database->standbys($primary);
my $witness   = 2;

#
# Proofs
#
sub last_name
{
	$database->wait_for_sql($primary,
		"SELECT count(*) = 1 FROM pg_stat_replication WHERE state = 'streaming'"
	);
	$database->wait_for_sql($standby,
			"SELECT conninfo ~ 'port="
		  . $database->node($primary)->port
		  . " ' FROM pg_stat_wal_receiver");
	return ($database->log_of($primary) =~
		  /bystander sees "(pg_leader_\d\S* \w{32})"/g)[-1]
	  // die 'no proof was seen';
}

sub check_hidden
{
	my ($when)  = @_;
	my ($proof) = last_name() =~ / (.*)/;
	my $views   = 'TABLE pg_stat_wal_receiver; TABLE pg_stat_replication;'
	  . 'TABLE pg_stat_activity; TABLE pg_settings; TABLE pg_leader_status';
	my $shown = join '',
	  map { $database->node($_)->safe_psql('postgres', $views) } $primary,
	  $standby;

	like(
		$shown,
		qr/application_name=pg_leader_\d/,
		"$when: the name is shown");
	unlike($shown, qr/$proof/, '... but not the proof');
	unlike_now(
		join('',
			map { $database->log_of($_) =~ s/bystander sees.*//gr }
			  $database->ids),
		qr/$proof/,
		'... which no log has either');
	return;
}

sub is_refused
{
	my ($name, $about)  = @_;
	my (undef, $errors) = run_command(
		[
			'psql',
			'-Xc',
			'IDENTIFY_SYSTEM',
			$database->node($primary)->connstr
			  . " replication=true application_name='$name'"
		]);

	like($errors, qr/connection does not prove to be that of node/, $about);
	return;
}

check_hidden('the first connection');
my $seen = last_name();
is_refused($seen, 'a proof is taken only once');
$database->stop('immediate', $standby);
is_refused($seen, '... also while its standby is down');
$database->start($standby);
$database->wait_for_sql($primary,
	'SELECT count(*) = 1 FROM pg_leader_peers WHERE rank = 0');
isnt(last_name(), $seen, 'the standby returns with another one');
is_refused($seen, '... and the former one stays void');

#
# Workers
#
$database->node($primary)->safe_psql('postgres',
	q{CREATE FUNCTION start_worker(cstring) RETURNS boolean LANGUAGE C AS 'bystander'}
);

sub start_worker_without_lease
{
	$database->stop('immediate', $standby, $witness);
	$database->wait_for_sql($primary,
		"SELECT server_state = 'read-only' FROM pg_leader_status");
	$database->node($primary)
	  ->safe_psql('postgres', "SELECT start_worker('bystander')");
	$database->wait_for_sql($primary,
		"SELECT wait_event = 'SyncRep' FROM pg_stat_activity WHERE backend_type = 'bystander'"
	);
	return;
}

start_worker_without_lease();
$database->start($standby, $witness);
ok( $database->node($standby)
	  ->poll_query_until('postgres', 'SELECT count(*) = 1 FROM written'),
	'a worker waits for the lease, and then commits');

start_worker_without_lease();
command_ok(
	[ qw(pg_ctl stop -m fast -D), $database->node($primary)->data_dir ],
	'a shutdown ends the wait');
$database->wait_for_end($primary);
$database->log_ok(
	$primary,
	qr/commit is not confirmed by a quorum/,
	'... and the log says that the commit is in doubt');

done_testing();
