# The handover of a primary that stops, restarts, transfers leadership or steps down.
#
# If this broke, each planned restart of a primary would cost a rewind or a base
# backup, or rows; or a server would accept writes that does not lead.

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
$database->start_database;

# The former primary is a standby again: by itself, with the data that it has.
sub check_return
{
	my ($former, $about) = @_;

	my $next = $database->wait_for_primary(not => $former);
	$database->wait_for_standbys($next);
	my $status = $database->wait_for(
		sub {
			my $status = $database->try_status($former);
			return defined $status
			  && defined $status->{streams_from} ? $status : undef;
		},
		"node $former to follow");
	is($status->{streams_from}, $next, "$about: the former primary follows");
	unlike_now($database->log_of($former),
		qr/diverged/, '... with the data that it has');
	return $next;
}

foreach my $way ('fast stop', 'restart', 'transfer', 'step down')
{
	my $former = $database->wait_until_healthy;
	my $writer = PgLeader::Writer->start($database);
	my $pid    = $database->node($former)->{_pid};
	my $starts = $database->starts($former);

	$writer->wait_for_rows(20);
	if ($way eq 'fast stop')
	{
		$database->stop('fast', $former);
		$writer->wait_for_rows(20);
		$database->start($former);
	}
	elsif ($way eq 'restart')
	{
		$database->stop('fast', $former);
		$database->start($former);
	}
	elsif ($way eq 'transfer')
	{
		my ($successor) = grep { $_ != $former } $database->ids;

		is( $database->value(
				$former, "SELECT pg_leader_transfer($successor)"),
			$successor,
			'transfer: the answer comes before the restart');
		is($database->wait_for_primary(not => $former),
			$successor, '... the node asked for is the primary');
	}
	else
	{
		$database->ask($former, 'SELECT pg_leader_step_down()');
	}
	$database->wait_for_restart($former, $starts);
	check_return($former, $way);
	$writer->wait_for_rows(20);
	$writer->check($way);
	like(slurp_file($database->node($former)->data_dir . '/postmaster.pid'),
		qr/\A$pid\n/, "$way: the server keeps its process id")
	  if $way =~ /transfer|step/;
}

done_testing();
