# The authentication of standbys: certificates, and the names that only nodes may use.
#
# If this broke, a client that may replicate could confirm commits in the name of a
# node that is down, and the next failover would lose them; or a cluster whose
# connections need certificates could not follow its leader.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Certificates;
use PgLeader::Cluster;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

#
# A cluster that replicates with certificates alone
#
my ($conf, $connection) = PgLeader::Certificates::make('IP:127.0.0.1');
$conf .= "log_connections = on\n";
my $database = PgLeader::Cluster->new(
	secret => 1,
	conf   => $conf);
my $primary = $database->start_database;
$database->ask_primary('CREATE ROLE rep LOGIN REPLICATION');
$primary = $database->wait_for_standbys($primary);

foreach my $id ($database->ids)
{
	my $node = $database->node($id);
	my $hba  = $node->data_dir . '/pg_hba.conf';
	my $old  = slurp_file($hba);

	unlink $hba;
	append_to_file($hba,
			"hostssl replication all 127.0.0.1/32 cert\n"
		  . "host replication all all reject\n$old");
	$node->append_conf('postgresql.conf', "primary_conninfo = '$connection'");
	$database->reload($id);
}

# Each standby gets there, and the next leader too.
sub followers
{
	my ($leader) = @_;

	return $database->records($leader, <<'END');
SELECT application_name, ssl, client_dn, usename
  FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)
 WHERE state = 'streaming' AND application_name LIKE 'pg\_leader\_%' ORDER BY application_name
END
}

sub check_followers
{
	my ($leader, $about, @ids) = @_;
	my $expected = [
		map {
			{
				application_name => "pg_leader_$_",
				ssl              => 't',
				client_dn        => '/CN=rep',
				usename          => 'rep'
			}
		} @ids
	];

	my $found;
	$database->wait_for(
		sub {
			$found = followers($leader);
			return @$found == @ids && !grep { $_->{usename} ne 'rep' }
			  @$found;
		},
		'standbys with certificates');
	is_deeply($found, $expected, $about);
	return;
}

check_followers(
	$primary,
	'standbys follow with their certificate',
	grep { $_ != $primary } $database->ids);

my $writer = PgLeader::Writer->start($database);
$database->kill9($primary);
my $next = $database->wait_for_primary(not => $primary);
my ($other) = grep { $_ != $primary && $_ != $next } $database->ids;
check_followers($next, '... also the next primary', $other);

#
# The name of the node that is down
#
sub replicate
{
	my ($parameters, $command) = @_;
	my $port = $database->node($next)->port;

	return join "\n",
	  run_command(
		[
			'env',
			'-u',
			'PGAPPNAME',
			'psql',
			'-XAtc',
			$command // 'SHOW application_name',
			'-d',
			"$connection host=127.0.0.1 port=$port replication=true $parameters"
		]);
}

my $name    = "pg_leader_$primary";
my $refusal = qr/connection does not prove to be that of node $primary\b/;
my $no_name = "application_name=''";
my $logical = 'replication=database dbname=postgres';

is(replicate("application_name='a backup'"),
	"a backup\n", 'others may replicate, too');
like(replicate("application_name='$_'"), $refusal, "... but not as \"$_\"")
  foreach $name, uc $name, "$name " . 'a' x 32;

# There are more ways to a name.
like(replicate("$no_name options='-c application_name=$name'"),
	$refusal, '... nor by options');
like(replicate($logical, "SET application_name = $name"),
	$refusal, '... nor by SET');
like(
	replicate(
		$logical, "SELECT set_config('application_name', '$name', false)"),
	$refusal,
	'... nor by a function');
is(replicate($logical, 'SET application_name = other'),
	"SET\n", 'other names can be set');
$database->ask($next,
	"ALTER ROLE rep IN DATABASE postgres SET application_name = $name");
unlike(replicate("$logical $no_name"),
	qr/^$name$/m, 'a role does not bring the name along');

# It may stream for a moment before it finds that it has diverged.
$next = $database->rejoin($primary);
check_followers(
	$next,
	'the node itself does',
	grep { $_ != $next } $database->ids);
$writer->check('all the time');

unlike_now(
	join('', map { $database->log_of($_) } $database->ids),
	qr/pg_leader_\d [0-9a-f]{32}/,
	'no log has a proof');

$database->stop_all;
done_testing();
