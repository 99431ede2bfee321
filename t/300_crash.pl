# The failover after a crash of the primary.
#
# If this broke, a database of three servers would stop permanently with one of them,
# or would lose what clients were told to be committed.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/lib";
use PgLeader::Assert;
use PgLeader::Cluster;
use PgLeader::Writer;
use PostgreSQL::Test::Utils;
use Test::More;

my $database = PgLeader::Cluster->new;
my $primary  = $database->start_database;
my $term     = $database->status($primary)->{term};

$database->status_is($primary, 'database_role', 'primary',
	'status: the primary');
$database->status_is($primary, 'timeline', $term, 'its timeline is its term');
foreach my $id (grep { $_ != $primary } $database->ids)
{
	my $status = $database->wait_for(
		sub {
			my $status = $database->status($id);
			return defined $status->{streams_from} ? $status : undef;
		},
		"node $id to follow");
	is($status->{database_role}, 'standby', "status: node $id is a standby");
	is($status->{streams_from},  $primary,  '... of the primary');
	my ($error, $sqlstate) =
	  $database->error($id, 'INSERT INTO written VALUES (0)');
	is($sqlstate, '25006', '... and accepts no writes');
}

# What the tests with random faults rely on
{
	no warnings 'once';
	local *PgLeader::Cluster::processes = sub { return };
	$database->revive($primary);
	unlike_now(
		$database->log_of($primary),
		qr/could not bind|already exists|still in use/,
		'a server that is not seen in its directory is not started again');
}

# Each way to lose the server that accepts the writes
foreach my $way (qw(postmaster process immediate power))
{
	my $writer = PgLeader::Writer->start($database);
	my $former = $database->wait_for_primary;

	$writer->wait_for_rows(20);
	if ($way eq 'postmaster')
	{
		$database->kill9($former);
	}
	elsif ($way eq 'process')
	{
		my $starts = $database->starts($former);
		kill 'KILL', $database->wal_writer($former);
		$database->wait_for_restart($former, $starts);
	}
	elsif ($way eq 'immediate')
	{
		$database->stop('immediate', $former);
	}
	else
	{
		$database->power_off($former);
	}

	# Its restart in place may be quicker than another one's election.
	my $next =
	  $database->wait_for_primary($way eq 'process' ? () : (not => $former));
	$writer->wait_for_rows(20);
	$writer->check("end of the $way");

	$database->start($former) if $way ne 'process';
	$database->wait_for_standbys($next);
}

done_testing();
