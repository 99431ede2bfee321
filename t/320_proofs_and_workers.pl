# If this broke, whoever has seen a standby's proof could confirm commits that no
# standby has; or an outage of the standbys would end other extensions' workers.

use strict;
use warnings;

use File::Basename;
use PgLeader::Build;
use PgLeader::Ctl;
use PgLeader::Setup;
use PostgreSQL::Test::Utils;
use Test::More;

# bystander.c stands for another extension.
my $module = PgLeader::Build::module('bystander');
my @nodes  = set_up_cluster(
	[qw(voter voter witness)],
	'--set=dynamic_library_path=$libdir:' . dirname($module),
	'--set=shared_preload_libraries=bystander',
	'--set=log_connections=on',
	'--set=log_replication_commands=on');
my ($primary, $standby, $witness) = @nodes;

#
# Proofs
#
sub last_name
{
	wait_until($primary,
		"SELECT count(*) = 1 FROM pg_stat_replication WHERE state = 'streaming'"
	);
	wait_until($standby,
			"SELECT conninfo ~ 'port="
		  . $primary->port
		  . " ' FROM pg_stat_wal_receiver");
	return (
		server_log($primary) =~ /bystander sees "(pg_leader_\d\S* \w{32})"/g)
	  [-1] // die 'no proof was seen';
}

sub check_hidden
{
	my ($when)  = @_;
	my ($proof) = last_name() =~ / (.*)/;
	my $views   = 'TABLE pg_stat_wal_receiver; TABLE pg_stat_replication;'
	  . 'TABLE pg_stat_activity; TABLE pg_settings; TABLE pg_leader_status';
	my $shown = join '',
	  map { $_->safe_psql('postgres', $views) } $primary, $standby;

	like(
		$shown,
		qr/application_name=pg_leader_\d/,
		"$when: the name is shown");
	unlike($shown, qr/$proof/, '... but not the proof');
	unlike(join('', map { server_log($_) =~ s/bystander sees.*//gr } @nodes),
		qr/$proof/, '... which no log has either');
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
			$primary->connstr . " replication=true application_name='$name'"
		]);

	like($errors, qr/connection does not prove to be that of node/, $about);
	return;
}

check_hidden('the first connection');
my $seen = last_name();
is_refused($seen, 'a proof is taken only once');
halt($standby);
is_refused($seen, '... also while its standby is down');
start_server($standby) or die 'the standby does not start';
wait_until($primary,
	'SELECT count(*) = 1 FROM pg_leader_peers WHERE rank = 0');
isnt(last_name(), $seen, 'the standby returns with another one');
is_refused($seen, '... and the former one stays void');

#
# Workers
#
$primary->safe_psql(
	'postgres', q{
	CREATE TABLE written (n integer);
	CREATE FUNCTION start_worker(cstring) RETURNS boolean LANGUAGE C AS 'bystander'}
);

sub start_worker_without_lease
{
	halt($_) foreach $standby, $witness;
	wait_until($primary,
		"SELECT server_state = 'read-only' FROM pg_leader_status");
	$primary->safe_psql('postgres', "SELECT start_worker('bystander')");
	wait_until($primary,
		"SELECT wait_event = 'SyncRep' FROM pg_stat_activity WHERE backend_type = 'bystander'"
	);
	return;
}

start_worker_without_lease();
start_server($_) or die 'a node does not start' foreach $standby, $witness;
ok( $standby->poll_query_until(
		'postgres', 'SELECT count(*) = 1 FROM written'),
	'a worker waits for the lease, and then commits');

start_worker_without_lease();
command_ok([ qw(pg_ctl stop -m fast -D), $primary->data_dir ],
	'a shutdown ends the wait');
like(
	server_log($primary),
	qr/cannot commit because this server does not hold the lease/,
	'... with an error');

done_testing();
