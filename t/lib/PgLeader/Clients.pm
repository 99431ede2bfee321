
=head1 NAME

PgLeader::Clients - clients of a primary whose standbys confirm nothing

=head1 SYNOPSIS

  my $clients = PgLeader::Clients->new($database, $primary);
  $clients->hold_standbys;
  my $client = $clients->start('INSERT INTO written VALUES (1)');
  is($clients->outcome($client), 'waits');
  $clients->release_standbys;
  is($clients->finish($client), '');

=cut

package PgLeader::Clients;

use strict;
use warnings;

use IPC::Run;
use PgLeader::Process;

my @held;
my $started = 0;

END { kill 'CONT', @held; }

=head1 METHODS

=over

=item PgLeader::Clients->new($database, $primary)

=cut

sub new
{
	my ($class, $database, $primary) = @_;
	return bless { database => $database, primary => $primary }, $class;
}

=item $clients->hold_standbys, $clients->release_standbys

Stops the walsenders, and lets them go on.  The primary keeps its lease.  If it
crashes meanwhile, the standbys never get what it has written.

=cut

sub hold_standbys
{
	my ($self) = @_;
	my $database = $self->{database};

	$database->wait_for_standbys($self->{primary});
	@held = map { $_->[0] } @{
		$database->ask($self->{primary},
			'SELECT pid FROM pg_stat_replication')
	};
	PgLeader::Process::suspend(@held);
	return;
}

sub release_standbys
{
	kill 'CONT', splice @held;
	return;
}

=item $clients->start(@commands)

Starts psql, which sends the commands one by one, up to the first error.

=cut

sub start
{
	my ($self, @commands) = @_;
	my $client = { name => 'client' . ++$started, heard => '' };
	my $where =
	  $self->{database}->node($self->{primary})->connstr('postgres');

	$client->{run} = IPC::Run::start(
		[
			qw(setpriv --pdeathsig KILL psql -XAtq -v ON_ERROR_STOP=1 -d),
			"$where application_name=$client->{name}",
			map { ('-c', $_) } @commands
		],
		'<',
		\undef,
		'>&',
		\$client->{heard});
	return $client;
}

=item $clients->of_process($client, $expression)

Evaluates an expression on the row of pg_stat_activity of the client's process.
Undef if there is none.

=cut

sub of_process
{
	my ($self, $client, $expression) = @_;
	my $rows = $self->{database}->ask($self->{primary},
		"SELECT $expression FROM pg_stat_activity WHERE application_name = '$client->{name}'"
	);

	return @$rows ? $rows->[0][0] : undef;
}

=item $clients->outcome($client)

"waits" once its process waits for standbys or for a lock; or all that it has heard,
if it ends first.

=item $clients->finish($client)

Waits for its end, and returns all that it has heard.

=cut

sub outcome
{
	my ($self, $client) = @_;

	$self->{database}->wait_for(
		sub {
			PgLeader::Process::has_ended($client->{run})
			  || (
				$self->of_process($client,
					q{wait_event = 'SyncRep' OR wait_event_type = 'Lock'})
				// '') eq 't';
		},
		"$client->{name} to wait or to end");
	return PgLeader::Process::has_ended($client->{run})
	  ? $self->finish($client)
	  : 'waits';
}

sub finish
{
	my ($self, $client) = @_;

	$self->{database}
	  ->wait_for(sub { PgLeader::Process::has_ended($client->{run}) },
		"$client->{name} to end");
	$client->{run}->finish;
	return $client->{heard} =~ s/\n\z//r;
}

=back

=cut

1;
